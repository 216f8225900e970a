/* Renews the lease of this server, and ends mysqld when it has run out. A process of its own. F3.
 *
 * Happy path: it starts a timer, gets the grant of the leader, and switches the rules to that timer (guard.h).
 * Failure modes: no leader answers (the confirmers are asked); the leader refuses, or the time is over (SIGKILL; the
 * ports open again when that process is gone, for the next one starts read-only); this process is dead or frozen (the
 * kernel closes the ports). */
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agent/agent_private.h"
#include "agent/guard.h"
#include "agent/lookup.h"
#include "lib/base/text.h"
#include "lib/clock.h"
#include "lib/file.h"
#include "lib/log.h"
#include "proto/agent.h"

enum {
    RENEWALS_N = 5,     /* Within the length of a lease. */
    PATIENCE_SHARE = 8, /* Of that length, for one manager or agent. */
    PATIENCE_MS = 1000, /* While the length is not known. */
    RETRY_MS = 50,
    UNGUARDED_RETRY_MS = 500,
    CHECK_MS = 60000, /* Of the confirmers, while a leader answers. */
};

#define LEASE_PATH(h) PATH("%s/lease", (h)->a->config->state_dir)
#define GUARDED_PATH(h) PATH("%s/lease-guards", (h)->a->config->state_dir) /* Names the process of that lease. */
#define PROCESS_TEXT(p) PATH("%d %llu\n", (int)(p).pid, (unsigned long long)(p).started)

struct holder {
    struct agent *a;
    struct guard guard;
    struct host_lease lease; /* That the guard enforces; its token is 0 when that is not known. */
    uint32_t length_ms;      /* For the next timer; 0: not known. */
    struct mono until;       /* No later than the kernel's timer ends, */
    bool is_end_unknown;     /* unless an earlier agent has started that timer. */
    struct mono due_at, check_at;
    uint64_t wanted; /* As last acted on. */
    bool is_killed, is_alone;
    bool is_killed_when_closed; /* So no manager can have opened the next mysqld. */
    struct err unconfirmed; /* Of the last check. */
    struct line line;
    char leader[FSM_ADDRESS_SIZE]; /* To try next; empty: the next manager. */
    char dialled[FSM_ADDRESS_SIZE];
    unsigned next_manager;
    bool has_met_silence; /* In the last round, of a manager and of a confirmer. */
    uint64_t number; /* Of the last request. */
};

static void set_problem(struct holder *h, const char *text)
{
    if (text[0] != '\0') log_limited(LOG_LEVEL_WARN, "agent.lease", "text=\"%s\"", text);
    (void)TEXT_COPY(h->a->shared->lease.problem, text);
}

static bool is_guarded(const struct holder *h)
{
    return h->guard.token != 0;
}

static bool has_run_out(const struct holder *h)
{
    return is_guarded(h) && !mono_before(clock_mono(), h->until);
}

static int64_t patience_ms(const struct holder *h)
{
    return is_guarded(h) && h->lease.token != 0 ? h->lease.length_ms / PATIENCE_SHARE : PATIENCE_MS;
}

/* --- asking the leader --- */

static int dial(struct holder *h, struct err *e)
{
    const struct agent_config *c = h->a->config;
    if (tls_files_changed(h->a->tls)) (void)!tls_reload(h->a->tls, NULL); /* The agent's loop reports a failure. */
    if (text_equal(h->dialled, c->group[h->next_manager % c->group_n].address)) h->next_manager++; /* It has failed. */
    (void)TEXT_COPY(h->dialled, h->leader[0] != '\0' ? h->leader : c->group[h->next_manager++ % c->group_n].address);
    h->leader[0] = '\0';
    return lookup_dial(&h->line, h->a->tls, h->dialled, FRAME_LEASE, e);
}

static int exchange(struct holder *h, struct host_lease *answer, struct err *e)
{
    static uint8_t body[AGENT_MESSAGE_MAX];
    struct host_lease_request request = {.token = h->guard.token};
    void *data;
    size_t size;
    (void)TEXT_COPY(request.cluster, h->a->config->cluster);
    (void)TEXT_COPY(request.server, h->a->config->server);
    if (agent_lease_request_encode(&request, &data, &size) != 0) return err_set(e, -ENOMEM, "out of memory");
    struct frame_header header = {.type = LEASE_FRAME_REQUEST, .body_size = (uint32_t)size, .request = ++h->number};
    int rv = line_send(&h->line, &header, data, e);
    free(data);
    header.body_size = sizeof body;
    if (rv == 0) rv = line_receive(&h->line, h->line.patience_ms, &header, body, e);
    if (rv != 0) return rv;
    if (header.type != LEASE_FRAME_ANSWER || header.request != h->number) return err_set(e, -EPROTO, "a wrong answer");
    return agent_lease_decode(answer, body, header.body_size, e);
}

/* One manager, and the leader that it names. A line that has failed is closed, so no late answer is ever read. */
static void ask_leader(struct holder *h, struct host_lease *answer, struct err *e)
{
    h->line.patience_ms = patience_ms(h);
    for (unsigned tries = 0; tries < 2; tries++) {
        memset(answer, 0, sizeof(*answer));
        bool has_answer = (line_is_open(&h->line) || dial(h, e) == 0) && exchange(h, answer, e) == 0;
        if (answer->verdict != HOST_LEASE_UNKNOWN) return;
        line_close(&h->line);
        (void)TEXT_COPY(h->leader, answer->leader);
        if (has_answer) (void)err_set(e, -ENOTCONN, "the managers have no leader");
        if (h->leader[0] == '\0') return;
    }
}

/* --- the lease --- */

/* For the next agent, which may have to continue without a leader. It checks the token against that of the rules.
 * A slow sync would hold up the next renewal, and none is needed: the lease does not outlast a reboot. */
static void store(const struct holder *h)
{
    void *data;
    size_t size;
    struct err e = {0};
    if (agent_lease_encode(&h->lease, &data, &size) != 0) return;
    const char *process = PROCESS_TEXT(h->guard.process);
    if (file_write_unsynced(LEASE_PATH(h), data, size, 0600, &e) != 0 ||
        file_write_unsynced(GUARDED_PATH(h), process, strlen(process), 0600, &e) != 0) {
        log_warn("agent.lease", "text=\"%s\"", e.text);
    }
    free(data);
}

static void load(struct holder *h)
{
    char *data;
    size_t size;
    if (file_read(LEASE_PATH(h), AGENT_MESSAGE_MAX, &data, &size, NULL) != 0) return;
    bool is_read = agent_lease_decode(&h->lease, data, size, NULL) == 0;
    if (!is_read || (is_guarded(h) && h->lease.token != h->guard.token)) {
        memset(&h->lease, 0, sizeof(h->lease));
    }
    h->length_ms = h->lease.length_ms;
    free(data);
}

static void end_mysqld(struct holder *h, const char *why)
{
    if (!h->is_killed) log_err("agent.fenced", "text=\"mysqld is ended by SIGKILL: %s\"", why);
    h->is_killed = true;
    bool is_closed = has_run_out(h);
    if (!mysqld_runs(h->guard.process)) return;
    h->is_killed_when_closed = is_closed;
    (void)kill(h->guard.process.pid, SIGKILL);
}

static bool lift(struct holder *h, const char *why)
{
    struct err e = {0};
    bool was_guarded = is_guarded(h);
    h->a->shared->lease.token = 0;
    bool is_removed = guard_remove(&h->guard, &e) == 0;
    set_problem(h, e.text);
    if (!is_removed) return false;
    (void)unlink(GUARDED_PATH(h));
    if (was_guarded) log_info("agent.lease", "text=\"the lease is over, and the ports are not blocked: %s\"", why);
    line_close(&h->line);
    memset(&h->lease, 0, sizeof(h->lease));
    h->is_killed = h->is_killed_when_closed = h->is_alone = false;
    return true;
}

static void reset_connections(const struct holder *h)
{
    struct err e = {0};
    if (guard_reset_connections(&h->guard, &e) == 0) return;
    log_warn("agent.lease", "text=\"clients of the ended mysqld may still get its last answers: %s\"", e.text);
}

/* Before rules are renewed or removed: true when they have closed the ports. While the kernel cannot be asked this
 * waits, at most for the latest end of the lease. That is as safe as a frozen agent, which does neither. */
static bool has_closed_ports(struct holder *h)
{
    while (h->is_end_unknown && is_guarded(h) && !has_run_out(h)) {
        struct err e = {0};
        bool is_open;
        if (guard_read_open(&h->guard, &is_open, &e) == 0) {
            if (!is_open) h->until = clock_mono();
            break;
        }
        set_problem(h, PATH("its agent cannot read the lease's rules, and tries until it runs out; check nft: %s",
                            e.text));
        (void)usleep(RETRY_MS * 1000);
    }
    return has_run_out(h);
}

/* The rules close the ports of any mysqld. One that was started while no agent worked may have been opened before they
 * closed, and replaced as dead afterwards. So it takes the place of the leased one, and has to end as well. */
static void guard_later_mysqld(struct holder *h)
{
    if (!is_guarded(h) || h->is_killed_when_closed || mysqld_runs(h->guard.process) || !has_closed_ports(h)) return;
    struct mysqld later = mysqld_find(&h->a->site);
    if (mysqld_runs(later)) h->guard.process = later;
}

/* 'began': before the timer was started. */
static bool enforce(struct holder *h, const struct host_lease *lease, struct mono began, struct err *e)
{
    struct mono until = mono_add_ms(began, lease->length_ms);
    bool is_new = lease->token != h->lease.token;
    bool has_other_confirmers = memcmp(lease->confirmers, h->lease.confirmers, sizeof(lease->confirmers)) != 0;
    if (!is_guarded(h)) h->guard.process = mysqld_find(&h->a->site);
    if (!mysqld_runs(h->guard.process)) return err_set(e, -ESRCH, "its agent finds no mysqld") == 0;
    /* Confirmers do not know that a leader has dropped the lease, and may have taken mysqld for dead since. */
    if (has_closed_ports(h) || !mono_before(mono_add_ms(clock_mono(), lease->length_ms / RENEWALS_N), until)) {
        return err_set(e, -ETIMEDOUT, "its renewal has taken too long") == 0;
    }
    if (!is_guarded(h)) h->until = until; /* In case that nft fails after its commit. */
    if (guard_switch(&h->guard, lease->token, e) != 0) return false;
    if (lease != &h->lease) h->lease = *lease;
    h->until = until;
    h->is_end_unknown = false;
    h->due_at = mono_add_ms(began, lease->length_ms / RENEWALS_N);
    h->a->shared->lease.token = lease->token;
    if (is_new) {
        log_info("agent.lease", "token=%llu length_ms=%u confirmers=%u ports=\"%s\"", (unsigned long long)lease->token,
                 lease->length_ms, lease->confirmers_n, h->guard.ports);
    }
    if (is_new || has_other_confirmers) store(h); /* The move or the new name of a confirmer keeps the token. */
    return true;
}

/* A port that a firewall blocks must show before the managers are lost. */
static bool check_confirmers(struct holder *h, const struct host_lease *lease)
{
    bool is_well = lease_confirm_ask(h->a, lease, patience_ms(h), &h->unconfirmed) == lease->confirmers_n;
    if (is_well) h->unconfirmed = (struct err){0};
    h->check_at = mono_add_ms(clock_mono(), is_well ? CHECK_MS : 0);
    return is_well;
}

static bool take_grant(struct holder *h, const struct host_lease *grant, struct mono began, struct err *e)
{
    bool is_new = grant->token != h->lease.token, was_guarded = is_guarded(h);
    if (!was_guarded && !check_confirmers(h, grant)) {
        *e = h->unconfirmed;
        return false;
    }
    if (!enforce(h, grant, began, e)) return false;
    if (h->is_alone) log_info("agent.lease", "text=\"a leader renews the lease again\"");
    h->is_alone = false;
    if (was_guarded && (is_new || !mono_before(clock_mono(), h->check_at))) (void)check_confirmers(h, grant);
    return true;
}

static bool take_confirmations(struct holder *h, struct mono began, struct err *e)
{
    if (!is_guarded(h) || h->lease.token != h->guard.token || h->length_ms != h->lease.length_ms) return false;
    if (!host_lease_is_confirmed(&h->lease, lease_confirm_ask(h->a, &h->lease, patience_ms(h), e))) return false;
    if (!h->is_alone) log_warn("agent.lease", "text=\"no leader answers; other agents confirm the lease\"");
    h->is_alone = true;
    h->unconfirmed = (struct err){0};
    return enforce(h, &h->lease, began, e);
}

/* True when the lease has its whole length again. */
static bool renew(struct holder *h)
{
    struct host_lease answer;
    struct err e = {0};
    struct mono began = clock_mono();
    bool is_well = false;
    if (h->length_ms != 0 && guard_start_timer(&h->guard, h->length_ms, &e) != 0) {
        set_problem(h, e.text);
        h->due_at = mono_add_ms(began, UNGUARDED_RETRY_MS);
        return false;
    }
    ask_leader(h, &answer, &e);
    /* They may be lost with one zone, and the lease lasts for only a few such waits. The last is for the confirmers. */
    bool has_time = mono_before(mono_add_ms(clock_mono(), 2 * patience_ms(h)), h->until);
    if (answer.verdict == HOST_LEASE_UNKNOWN && h->has_met_silence && has_time) ask_leader(h, &answer, &e);
    if (answer.verdict == HOST_LEASE_GRANTED && answer.length_ms != h->length_ms) {
        h->length_ms = answer.length_ms; /* The timer has another length, so the next round follows at once. */
        h->due_at = began;
        return false;
    }
    if (answer.verdict == HOST_LEASE_UNKNOWN) (void)err_wrap(&e, e.code, "no leader grants the lease");
    if (answer.verdict == HOST_LEASE_GRANTED) is_well = take_grant(h, &answer, began, &e);
    else if (answer.verdict == HOST_LEASE_UNKNOWN) is_well = take_confirmations(h, began, &e);
    else if (answer.verdict == HOST_LEASE_REFUSED) end_mysqld(h, "the leader has ended its lease");
    /* Ports that were closed stay so: a leader that knows of no lease may have taken mysqld for dead. */
    else if (!has_closed_ports(h)) (void)lift(h, "the leader has lifted it");
    if (answer.verdict == HOST_LEASE_UNKNOWN && h->lease.token != 0) h->length_ms = h->lease.length_ms;
    if (answer.verdict <= HOST_LEASE_GRANTED) set_problem(h, is_well ? h->unconfirmed.text : e.text);
    h->has_met_silence = !is_well && mono_since_ms(clock_mono(), began) >= 2 * patience_ms(h);
    if (!is_well) h->due_at = mono_add_ms(clock_mono(), is_guarded(h) ? RETRY_MS : UNGUARDED_RETRY_MS);
    return is_well;
}

/* A reload of the firewall has removed the rules while no agent could put them back. A failover may count on that
 * lease, so this mysqld gets a renewal soon, or is ended. */
static void take_over_without_rules(struct holder *h)
{
    char *noted;
    size_t size;
    if (file_read(GUARDED_PATH(h), AGENT_MESSAGE_MAX, &noted, &size, NULL) != 0) return;
    struct mysqld process = mysqld_find(&h->a->site);
    if (text_equal(noted, PROCESS_TEXT(process))) load(h);
    free(noted);
    if (h->lease.token == 0) return;
    log_warn("agent.lease", "text=\"the rules of the lease are gone, as after a reload of the firewall\"");
    h->guard.token = h->lease.token;
    h->guard.process = process;
    h->until = mono_add_ms(clock_mono(), h->length_ms / 2);
}

static void take_over(struct holder *h)
{
    struct err e = {0};
    bool is_open;
    while (guard_find(&h->guard, h->a->config, &is_open, &e) != 0) {
        set_problem(h, PATH("the agent cannot use nftables, which needs root with CAP_NET_ADMIN: %s", e.text));
        (void)usleep(PATIENCE_MS * 1000);
    }
    set_problem(h, "");
    h->a->shared->lease.token = h->guard.token;
    if (!is_guarded(h)) {
        take_over_without_rules(h);
        return;
    }
    load(h);
    /* The kernel knows the true end, and may close the ports before this. */
    h->is_end_unknown = true;
    h->until = mono_add_ms(clock_mono(), !is_open ? 0 : h->length_ms != 0 ? h->length_ms : FSM_LEASE_MAX_MS);
}

[[noreturn]] void lease_hold(struct agent *a)
{
    static struct holder h;
    h.a = a;
    line_init(&h.line, PATIENCE_MS);
    lookup_managers(a->config);
    take_over(&h);
    for (;; (void)usleep(AGENT_TICK_MS * 1000)) {
        uint64_t wanted = a->shared->lease.wanted;
        bool is_last = a->shared->lease.is_leaving, is_renewed = false;
        bool is_due = is_last || wanted != h.wanted || !mono_before(clock_mono(), h.due_at);
        h.wanted = wanted;
        guard_later_mysqld(&h);
        if (is_guarded(&h) && !mysqld_runs(h.guard.process)) {
            if (has_run_out(&h) || h.is_killed) reset_connections(&h);
            if (!lift(&h, "mysqld has ended")) (void)usleep(PATIENCE_MS * 1000);
        } else if (has_run_out(&h) || h.is_killed) {
            end_mysqld(&h, "its lease has run out");
        } else if (is_due && (is_guarded(&h) || (wanted != 0 && !is_last))) {
            is_renewed = renew(&h);
        } else if (!is_guarded(&h) && wanted == 0) {
            set_problem(&h, "");
        }
        if (is_last && (is_renewed || !is_guarded(&h))) break;
    }
    a->shared->lease.is_leaving = false;
    for (;;) (void)pause(); /* It ends with the loop. */
}
