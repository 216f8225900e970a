/* The lease on one database host: lease.h. */
#include "tests/sim/lease.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/mutant.h"
#include "lib/base/text.h"
#include "plan/lease.h"
#include "tests/sim/check.h"
#include "tests/sim/net.h"
#include "tests/sim/site.h"

enum { /* As in agent/lease_holder.c. */
    RENEWALS_N = 5,
    PATIENCE_SHARE = 8,
    PATIENCE_MS = 1000,
    RETRY_MS = 50,
    UNGUARDED_RETRY_MS = 500,
};
enum { TICK_US = 40 * SIM_MS, NFT_US = 30 * SIM_MS, RTO_US = 200 * SIM_MS, PORT = 7406, NO_MANAGER = MANAGERS_MAX };

enum stage {
    STAGE_IDLE,
    STAGE_ASKS,     /* A manager. */
    STAGE_CONFIRMS, /* The confirmers, in place of a leader. */
    STAGE_CHECKS,   /* The confirmers, before the first rules. */
    STAGE_SWITCHES, /* nft runs. */
};

/* A question on its way, and then its answer. */
struct letter {
    struct letter *next; /* All are kept to the end: a manager that dies drops its events. */
    struct holder *holder;
    struct manager *manager; /* NULL: it is for a confirmer. */
    sim_node to;
    struct host_lease_request request;
    struct host_lease answer; /* A confirmer that agrees says GRANTED. */
    unsigned leader;          /* The manager that the answer names. */
    bool is_back;
};

/* What dies with the agent. */
struct memory {
    bool has_begun, is_killed, is_killed_when_closed;
    uint64_t wanted, to_store;
    bool confirms;
    struct host_lease lease, offer;
    uint32_t length_ms, agreed_n;
    struct mono until, due_at, began, wait_until;
    enum stage stage;
    struct letter *letter;
    unsigned leader, next_manager, last_asked, tries_n;
    bool has_met_silence, asks_another; /* In the last round; so this one does not end with the first manager. */
};

struct holder {
    struct site *site;
    struct sim *sim;
    uint8_t server;
    sim_node node;
    struct agent_faults *faults;
    struct rng rng;
    struct memory m;
    uint64_t token;    /* In the kernel: of the rules, while the gate is set, */
    uint32_t process;  /* and the life of mysqld that they guard. */
    struct mono spare; /* The end of the timer that they do not use. */
    bool is_used;      /* On disk: the file lease-ended exists, */
    uint64_t ended;
    struct host_lease stored;
    struct letter *letters;
    struct {
        sim_fn *fn;
        void *arg;
    } watches[HOLDER_MOMENTS_N];
};

static void step(void *arg);

static struct mono now_of(const struct holder *h)
{
    return sim_mono(h->sim, h->node);
}

static bool runs(const struct holder *h)
{
    return sim_agent_process(h->sim, h->node, h->faults) == SIM_RUNNING;
}

static bool is_guarded(const struct holder *h)
{
    return sim_gate(h->sim, h->node)->is_set;
}

static bool has_run_out(const struct holder *h)
{
    return is_guarded(h) && !mono_before(now_of(h), h->m.until);
}

/* After a restart of the agent its own time may end later than the kernel's. */
static bool has_closed_ports(struct holder *h)
{
    if (sim_is_barred(h->sim, h->node) && !has_run_out(h)) h->m.until = now_of(h);
    return has_run_out(h);
}

static bool process_runs(const struct holder *h)
{
    return sim_process(h->sim, h->node) != SIM_DEAD && sim_incarnation(h->sim, h->node) == h->process;
}

static void tell_watch(struct holder *h, enum holder_moment moment)
{
    sim_fn *fn = h->watches[moment].fn;
    h->watches[moment].fn = NULL;
    if (fn) fn(h->watches[moment].arg);
}

/* --- the network --- */

static void carry(struct letter *l, sim_node from, sim_node to, sim_fn *arrives)
{
    struct holder *h = l->holder;
    const struct sim_link *link = sim_link(h->sim, from, to);
    if (link->cut || (l->manager && sim_now_us(h->sim) < h->faults->deaf_until_us)) return;
    int64_t delay_us = link->latency_us + (int64_t)rng_below(&h->rng, link->jitter_us + 1u);
    for (unsigned i = 0; i < 5 && rng_chance(&h->rng, link->loss_ppm); i++) delay_us += RTO_US << i;
    sim_after(h->sim, SIM_WORLD, delay_us, arrives, l);
}

static void answer_arrives(void *arg)
{
    struct letter *l = arg;
    struct holder *h = l->holder;
    l->is_back = true;
    if (l != h->m.letter) return;
    if (l->manager && l->answer.verdict == HOST_LEASE_GRANTED) tell_watch(h, HOLDER_IS_GRANTED);
    if (l->answer.verdict == HOST_LEASE_LIFTED) tell_watch(h, HOLDER_IS_LIFTED);
    step(h);
}

static void reply(struct letter *l)
{
    carry(l, l->to, l->holder->node, answer_arrives);
}

/* --- those who are asked --- */

static void on_barrier(void *arg, int status, uint64_t index)
{
    struct letter *l = arg;
    const struct manager *m = l->manager;
    (void)index;
    if (m->is_dying) return;
    if (status == 0) lease_answer(manager_state(m), &l->request, &l->answer);
    else if (m->status.leader_id != 0 && m->status.leader_id != m->id) l->leader = (unsigned)m->status.leader_id - 1;
    reply(l);
}

static void manager_reads(void *arg)
{
    struct letter *l = arg;
    if (!manager_lives(l->manager)) return;
    if (MUTANT(lease_no_barrier) && manager_leads(l->manager)) {
        on_barrier(l, 0, 0);
        return;
    }
    int rv = raft_node_barrier(consensus_node(l->manager->consensus), on_barrier, l);
    if (rv != 0) on_barrier(l, rv, 0);
    manager_wake(l->manager);
}

static void manager_is_asked(void *arg)
{
    struct letter *l = arg;
    struct sim *sim = l->holder->sim;
    if (manager_leads(l->manager)) tell_watch(l->holder, HOLDER_ASKS);
    if (sim_host(sim, l->to) != SIM_HOST_UP) return;
    if (sim_process(sim, l->to) == SIM_DEAD) reply(l); /* Refused. */
    else sim_after(sim, l->to, 0, manager_reads, l);
}

static void confirmer_is_asked(void *arg)
{
    struct letter *l = arg;
    const struct site *site = l->holder->site;
    const struct holder *c = sim_agent_holder(site, site_server_at(site, l->to));
    if (sim_host(c->sim, c->node) != SIM_HOST_UP) return;
    if (sim_agent_process(c->sim, c->node, c->faults) == SIM_PAUSED) return;
    bool listens = runs(c) && c->is_used && c->m.confirms;
    if (listens && l->request.token > c->ended) l->answer.verdict = HOST_LEASE_GRANTED;
    reply(l);
}

/* --- asking --- */

static int64_t patience_ms(const struct holder *h)
{
    return is_guarded(h) && h->m.lease.token != 0 ? h->m.lease.length_ms / PATIENCE_SHARE : PATIENCE_MS;
}

static void ask(struct holder *h, struct manager *manager, sim_node to, uint64_t token)
{
    struct letter *l = calloc(1, sizeof *l);
    MUST(l);
    *l = (struct letter){h->letters, h, manager, to, .request.token = token, .leader = NO_MANAGER};
    (void)TEXT_COPY(l->request.cluster, h->site->name);
    (void)TEXT_COPY(l->request.server, sim_node_name(h->sim, h->node));
    h->letters = h->m.letter = l;
    h->m.wait_until = mono_add_ms(now_of(h), patience_ms(h));
    carry(l, h->node, to, manager ? manager_is_asked : confirmer_is_asked);
}

static void ask_manager(struct holder *h)
{
    struct world *w = h->site->world;
    if (h->m.leader == NO_MANAGER && h->m.last_asked == h->m.next_manager % w->managers_n) h->m.next_manager++;
    if (h->m.leader == NO_MANAGER) h->m.leader = h->m.next_manager++ % w->managers_n;
    h->m.last_asked = h->m.leader;
    struct manager *m = &w->managers[h->m.leader];
    h->m.stage = STAGE_ASKS;
    h->m.tries_n++;
    ask(h, m, m->node, is_guarded(h) ? h->token : 0);
}

static void renew(struct holder *h)
{
    h->m.began = now_of(h);
    h->spare = mono_add_ms(h->m.began, h->m.length_ms);
    h->m.tries_n = 0;
    h->m.asks_another = h->m.has_met_silence;
    h->m.has_met_silence = false;
    ask_manager(h);
}

static void retry_later(struct holder *h)
{
    h->m.stage = STAGE_IDLE;
    h->m.has_met_silence = mono_since_ms(now_of(h), h->m.began) >= 2 * patience_ms(h);
    h->m.due_at = mono_add_ms(now_of(h), is_guarded(h) ? RETRY_MS : UNGUARDED_RETRY_MS);
}

/* --- the rules --- */

static void end_mysqld(struct holder *h, bool is_refused)
{
    h->m.is_killed = true;
    if (!process_runs(h)) return;
    h->m.is_killed_when_closed = has_run_out(h);
    SIM_TRACE(h->sim, h->node, "is ended by its agent: lease %llu %s", (unsigned long long)h->token,
              is_refused ? "is refused" : "has run out");
    check_lease_kills(h->site->world->check, h->site, h->server, h->token, is_refused);
    sim_kill(h->sim, h->node);
}

static void lift(struct holder *h)
{
    if (is_guarded(h)) SIM_TRACE(h->sim, h->node, "has no lease any more");
    sim_gate(h->sim, h->node)->is_set = false;
    h->m.lease.token = 0;
    h->m.is_killed = h->m.is_killed_when_closed = false;
}

static void enforce(struct holder *h)
{
    uint32_t length_ms = h->m.offer.length_ms;
    if (MUTANT(lease_from_receipt)) h->m.began = now_of(h), h->spare = mono_add_ms(h->m.began, length_ms);
    if (!is_guarded(h)) h->process = sim_incarnation(h->sim, h->node);
    bool is_late = !mono_before(mono_add_ms(now_of(h), length_ms / RENEWALS_N), mono_add_ms(h->m.began, length_ms));
    if (!process_runs(h) || has_closed_ports(h) || is_late) {
        retry_later(h);
        return;
    }
    h->m.stage = STAGE_SWITCHES;
    h->m.wait_until = (struct mono){now_of(h).us + rng_log_between(&h->rng, SIM_MS, NFT_US)};
    sim_at(h->sim, SIM_WORLD, sim_true_us(h->sim, h->node, h->m.wait_until), step, h);
}

static void switch_rules(struct holder *h)
{
    const struct host_lease *lease = &h->m.offer;
    if (lease->token != h->m.lease.token) {
        SIM_TRACE(h->sim, h->node, "has lease %llu: %u ms, %u confirmers", (unsigned long long)lease->token,
                  lease->length_ms, lease->confirmers_n);
    }
    *sim_gate(h->sim, h->node) = (struct sim_gate){true, h->spare};
    h->token = lease->token;
    h->stored = h->m.lease = *lease;
    h->m.until = mono_add_ms(h->m.began, lease->length_ms);
    h->m.due_at = mono_add_ms(h->m.began, lease->length_ms / RENEWALS_N);
    h->m.stage = STAGE_IDLE;
}

/* --- answers --- */

/* 'goes_on': none has refused so far. */
static void ask_confirmers(struct holder *h, bool goes_on)
{
    const struct host_lease *lease = &h->m.offer;
    if (goes_on && h->m.agreed_n < lease->confirmers_n) {
        ask(h, NULL, world_node_named(h->site->world, lease->confirmers[h->m.agreed_n].name), lease->token);
    } else if (h->m.stage == STAGE_CHECKS ? goes_on : host_lease_is_confirmed(lease, h->m.agreed_n)) {
        enforce(h);
    } else {
        retry_later(h);
    }
}

static void begin_confirmers(struct holder *h, enum stage stage, const struct host_lease *lease)
{
    h->m.offer = *lease;
    h->m.stage = stage;
    h->m.agreed_n = 0;
    ask_confirmers(h, true);
}

static void take_silence(struct holder *h, unsigned leader)
{
    bool has_its_timer = h->m.lease.token == h->token && h->m.length_ms == h->m.lease.length_ms;
    h->m.leader = leader;
    if (leader != NO_MANAGER && h->m.tries_n < 2) {
        ask_manager(h);
        return;
    }
    if (h->m.asks_another && mono_before(mono_add_ms(now_of(h), 2 * patience_ms(h)), h->m.until)) {
        h->m.asks_another = false;
        h->m.tries_n = 0;
        ask_manager(h);
        return;
    }
    if (h->m.lease.token != 0) h->m.length_ms = h->m.lease.length_ms;
    if (is_guarded(h) && has_its_timer) begin_confirmers(h, STAGE_CONFIRMS, &h->m.lease);
    else retry_later(h);
}

static void take_verdict(struct holder *h, const struct host_lease *answer)
{
    if (answer->verdict != HOST_LEASE_GRANTED) {
        if (answer->verdict == HOST_LEASE_REFUSED) end_mysqld(h, true);
        else if (!has_closed_ports(h)) lift(h);
        retry_later(h);
    } else if (answer->length_ms != h->m.length_ms) {
        h->m.length_ms = answer->length_ms;
        h->m.stage = STAGE_IDLE;
    } else if (!is_guarded(h)) {
        begin_confirmers(h, STAGE_CHECKS, answer);
    } else {
        h->m.offer = *answer;
        enforce(h);
    }
}

static void take_letter(struct holder *h)
{
    const struct letter *l = h->m.letter;
    bool has_verdict = l->is_back && l->answer.verdict != HOST_LEASE_UNKNOWN;
    h->m.letter = NULL;
    if (h->m.stage != STAGE_ASKS) {
        h->m.agreed_n += has_verdict;
        ask_confirmers(h, has_verdict);
    } else if (has_verdict) {
        take_verdict(h, &l->answer);
    } else {
        take_silence(h, l->is_back ? l->leader : NO_MANAGER);
    }
}

/* --- life --- */

static void take_over(struct holder *h)
{
    h->m = (struct memory){.has_begun = true, .confirms = h->is_used, .leader = NO_MANAGER};
    if (!is_guarded(h)) return;
    h->m.lease = h->stored;
    h->m.length_ms = h->stored.length_ms;
    h->m.until = mono_add_ms(now_of(h), sim_is_barred(h->sim, h->node) ? 0 : h->m.length_ms);
}

static void idle(struct holder *h)
{
    bool guards_later = !h->m.is_killed_when_closed && !process_runs(h) && has_closed_ports(h);
    if (guards_later) h->process = sim_incarnation(h->sim, h->node);
    if (is_guarded(h) && !process_runs(h)) {
        if (has_run_out(h) || h->m.is_killed) sim_reset_accepted(h->sim, h->node);
        lift(h);
    } else if (has_run_out(h) || h->m.is_killed) {
        end_mysqld(h, false);
    } else if (!mono_before(now_of(h), h->m.due_at) && (is_guarded(h) || h->m.wanted != 0)) {
        renew(h);
    }
}

static void step(void *arg)
{
    struct holder *h = arg;
    bool has_rebooted = h->m.lease.token != 0 && !is_guarded(h);
    if (has_rebooted || sim_agent_process(h->sim, h->node, h->faults) == SIM_DEAD) h->m = (struct memory){0};
    if (!runs(h)) return;
    if (!h->m.has_begun) take_over(h);
    bool is_due = !mono_before(now_of(h), h->m.wait_until);
    if (h->m.stage == STAGE_IDLE) idle(h);
    else if (h->m.stage == STAGE_SWITCHES && is_due) switch_rules(h);
    else if (h->m.stage != STAGE_SWITCHES && (is_due || h->m.letter->is_back)) take_letter(h);
}

static void tick(void *arg)
{
    struct holder *h = arg;
    sim_after(h->sim, SIM_WORLD, TICK_US, tick, h);
    step(h);
    check_lease_look(h->site->world->check, h->site, h->server, is_guarded(h) ? &h->stored : NULL);
}

void holder_take(struct holder *h, const struct host_order *order)
{
    if (order->flavour != fsm_flavour_none) h->m.confirms = order->has_leases;
    if (order->lease_ended > h->m.to_store) h->m.to_store = order->lease_ended;
    if (order->lease_token != h->m.wanted) h->m.due_at = now_of(h);
    h->m.wanted = order->lease_token;
}

void holder_report(struct holder *h, struct host_report *report)
{
    step(h);
    h->is_used |= h->m.confirms;
    if (h->is_used && h->m.to_store > h->ended) h->ended = h->m.to_store;
    report->lease_ended = h->ended;
    report->lease_port = h->m.confirms ? PORT : 0;
    report->lease_token = is_guarded(h) ? h->token : 0;
}

void holder_watch(struct holder *h, enum holder_moment moment, sim_fn *fn, void *arg)
{
    h->watches[moment].fn = fn;
    h->watches[moment].arg = arg;
}

struct holder *holder_new(struct site *site, uint8_t server, struct agent_faults *faults)
{
    struct holder *h = calloc(1, sizeof *h);
    MUST(h);
    h->site = site;
    h->sim = site->world->sim;
    h->server = server;
    h->node = mysqld_node(site->servers[server]);
    h->faults = faults;
    sim_node_rng(h->sim, h->node, "holder", &h->rng);
    sim_after(h->sim, SIM_WORLD, rng_between(&h->rng, 0, TICK_US), tick, h);
    return h;
}

void holder_free(struct holder *h)
{
    while (h && h->letters) {
        struct letter *l = h->letters;
        h->letters = l->next;
        free(l);
    }
    free(h);
}
