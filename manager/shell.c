/* The shell of regentd: shell.h. shell_ports.c fills the ports of driver, observer and executor. */
#include "manager/shell_private.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "lib/log.h"
#include "manager/credentials.h"
#include "manager/round.h"
#include "mysql/conn/db.h"

enum { STOP_MS = 5000 };

/* --- rounds ----------------------------------------------------------------------------------------------------- */

static void on_idle(uv_idle_t *idle)
{
    (void)idle; /* The idle handle only keeps poll from waiting: the round runs in on_check(). */
}

void shell_wake(void *shell)
{
    struct shell *s = shell;
    if (!s->stopping) uv_idle_start(&s->idle, on_idle);
}

static void on_timer(uv_timer_t *timer)
{
    shell_wake(timer->data);
}

void shell_arm(struct shell *s)
{
    if (s->stopping || !mono_is_set(s->wake_at)) return;
    int64_t in_us = s->wake_at.us - clock_mono().us;
    if (in_us <= 0) {
        shell_wake(s);
        return;
    }
    uv_update_time(&s->loop);
    uv_timer_start(&s->timer, on_timer, (uint64_t)((in_us + 999) / 1000), 0);
}

static void notify_service(const struct raft_node_status *status)
{
    char text[200];
    unsigned long long term = status->term;
    if (status->established) snprintf(text, sizeof text, "leads the group, term %llu", term);
    else if (status->leader_id == 0) (void)TEXT_COPY(text, "no leader: a majority of the managers must run");
    else snprintf(text, sizeof text, "follows %s, term %llu", status->leader_address, term);
    service_status(text);
}

/* Logs each change of the leader once. */
static void note_leader(struct shell *s, const struct raft_node_status *status)
{
    bool is_same = status->leader_id == s->logged_leader && status->established == s->logged_established;
    if (is_same && status->term == s->logged_term && s->service.is_ready) return;
    notify_service(status);
    bool gained = status->established && !s->logged_established;
    if (gained) log_info("raft.leader", "term=%llu text=\"this manager leads\"", (unsigned long long)status->term);
    else if (status->leader_id != s->logged_leader && status->leader_id != 0 && status->leader_id != status->id)
        log_info("raft.follower", "term=%llu leader=%s", (unsigned long long)status->term, status->leader_address);
    else if (s->logged_established && !status->established)
        log_warn("raft.deposed", "term=%llu text=\"this manager no longer leads\"", (unsigned long long)status->term);
    s->logged_term = status->term;
    s->logged_leader = status->leader_id;
    s->logged_established = status->established;
}

/* Checks at run time that all managers agree (S4): each sends its digest to the leader, which compares them. */
static void compare_states(struct shell *s)
{
    struct agreement_digest digest;
    consensus_run(s->consensus);
    if (!consensus_digest(s->consensus, &digest) || digest.index == s->sent_digest) return;
    if (peers_send_digest(s->peers, &digest)) s->sent_digest = digest.index;
}

static void shell_round(struct shell *s)
{
    struct raft_node_status status;
    struct mono due_at = mono_earlier(s->wake_at, clock_mono());
    s->wake_at = MONO_NEVER;
    s->in_round = true;
    raft_node_run(consensus_node(s->consensus));
    if (s->fatal || s->stopping) return;
    sweep_run(consensus_state(s->consensus), s->observe, s->execute);
    uint64_t term;
    recovery_run(&s->recovery, consensus_is_established(s->consensus, &term));
    shell_status(s, &status);
    note_leader(s, &status);
    peers_run(s->peers, &status);
    peers_expect_change(s->peers, &status, observe_has_lost_far_master(s->observe));
    compare_states(s);
    bool has_applied = s->applied;
    s->applied = false;
    round_run(&(struct round){s->observe, s->driver, s->execute, s->hand_over}, has_applied);
    accounts_run(s->accounts);
    keep_alive_run(s->keep_alive, status.established);
    writers_run(s->writers);
    device_checks_run(s->device_checks);
    devices_run(s->devices);
    agents_run(s->agents);
    verifier_run(s->verifier);
    int64_t wait_ms = members_run(&s->members, &status);
    if (wait_ms >= 0) s->ports.clock.wake_at(s, mono_add_ms(clock_mono(), wait_ms));
    if (status.established) shell_upgrade(s, &status);
    clients_run(s->clients);
    shell_outside_run(s, &status);
    struct mono now = clock_mono();
    tally_stall(&s->tally, now, now.us - due_at.us);
    s->in_round = false;
    shell_arm(s);
    service_turned(&s->service);
}

static void on_check(uv_check_t *check)
{
    struct shell *s = check->data;
    uv_idle_stop(&s->idle);
    if (!s->stopping) shell_round(s);
}

/* --- stopping --------------------------------------------------------------------------------------------------- */

static void sessions_closed(void *arg)
{
    struct shell *s = arg;
    s->sessions = NULL;
}

/* Ends the process although a thread still hangs, such as in a name look-up: all important data is on disk by then. */
static void on_last_resort(uv_timer_t *timer)
{
    struct shell *s = timer->data;
    log_warn("regentd.stop", "text=\"some connections did not close within %d s: ending anyway\"", STOP_MS / 1000);
    _exit(s->fatal ? 1 : 0);
}

void shell_stop(struct shell *s)
{
    if (s->stopping) return;
    s->stopping = true;
    service_stop(&s->service);
    uv_timer_start(&s->last_resort, on_last_resort, STOP_MS, 0);
    uv_unref((uv_handle_t *)&s->last_resort);
    if (s->listen) listen_stop(s->listen);
    if (s->clients) clients_stop(s->clients);
    procedures_stop(&s->procedures);
    if (s->api) api_stop(s->api);
    if (s->agents) agents_stop(s->agents);
    if (s->leases) leases_stop(s->leases);
    if (s->relays) relays_stop(s->relays);
    if (s->peers) peers_stop(s->peers);
    if (s->execute) execute_cancel_all(s->execute);
    if (s->accounts) accounts_stop(s->accounts);
    if (s->writers) writers_stop(s->writers);
    if (s->sessions) sessions_stop(s->sessions, sessions_closed, s);
    if (s->consensus) consensus_stop(s->consensus);
    /* These handles are members of the shell. The loop ends when no handle is left; free_all() follows. */
    uv_close((uv_handle_t *)&s->idle, NULL);
    uv_close((uv_handle_t *)&s->check, NULL);
    uv_close((uv_handle_t *)&s->timer, NULL);
    uv_close((uv_handle_t *)&s->sigint, NULL);
    uv_close((uv_handle_t *)&s->sigterm, NULL);
    shell_tls_stop(s);
}

static void on_signal(uv_signal_t *handle, int number)
{
    struct shell *s = handle->data;
    log_info("regentd.stop", "text=\"stopping after %s\"", number == SIGINT ? "SIGINT" : "SIGTERM");
    shell_stop(s);
}

/* --- starting --------------------------------------------------------------------------------------------------- */

static void init_handles(struct shell *s)
{
    uv_idle_init(&s->loop, &s->idle);
    uv_check_init(&s->loop, &s->check);
    uv_timer_init(&s->loop, &s->timer);
    uv_timer_init(&s->loop, &s->last_resort);
    s->last_resort.data = s;
    uv_signal_init(&s->loop, &s->sigint);
    uv_signal_init(&s->loop, &s->sigterm);
    s->idle.data = s->check.data = s->timer.data = s->sigint.data = s->sigterm.data = s;
    uv_check_start(&s->check, on_check);
    uv_signal_start(&s->sigint, on_signal, SIGINT);
    uv_signal_start(&s->sigterm, on_signal, SIGTERM);
    shell_tls_init(s);
    service_init(&s->service, &s->loop, shell_wake, s);
}

/* The id of a first member is its place in 'group'. Later the id comes from the data directory. */
static uint64_t place_in_group(const struct config *config)
{
    for (unsigned i = 0; i < config->group_n; i++)
        if (text_equal(config->group[i].name, config->node)) return i + 1;
    return 0;
}

static void fill_node_config(const struct config *config, struct raft_node_config *out)
{
    memset(out, 0, sizeof *out);
    out->data_dir = config->data_dir;
    out->id = place_in_group(config);
    TEXT_COPY(out->address, config_own_address(config));
    out->heartbeat_ms = config->heartbeat_ms;
    out->election_timeout_ms = config->election_ms;
}

/* Reads from the data directory the id of this manager, and the address under which the group knows it. */
static int identify(struct shell *s, struct raft_node_config *node, struct err *e)
{
    struct raft_node_identity *who = &s->identity;
    int rc = raft_node_identity(s->config->data_dir, who, e);
    if (rc != 0) return rc;
    for (unsigned i = 0; i < who->members_n; i++) {
        if (who->members[i].id != who->id || text_equal(who->members[i].name, s->config->node)) continue;
        return err_set(e, -EPERM, "data_dir %s belongs to node %s (id %llu), this configuration is node %s: set "
                       "data_dir to the directory of this node", s->config->data_dir, who->members[i].name,
                       (unsigned long long)who->id, s->config->node);
    }
    node->id = who->id;
    if (text_equal(who->address, node->address)) return 0;
    log_warn("regentd.moved", "from=%s to=%s text=\"this manager has another address than the group knows: run `regent "
             "member set-address %s %s`\"", who->address, node->address, s->config->node, node->address);
    return raft_node_move(node, e);
}

static unsigned files_max(void)
{
    struct rlimit limit;
    MUST(getrlimit(RLIMIT_NOFILE, &limit) == 0);
    return limit.rlim_cur < INT32_MAX ? (unsigned)limit.rlim_cur : INT32_MAX;
}

static int start_modules(struct shell *s, struct err *e)
{
    struct sessions_hooks sessions_hooks = {s, shell_state, shell_hangup};
    struct peers_hooks peers_hooks = {s, shell_observed, shell_digest, shell_leader_connected};
    struct serve_hooks clients_hooks = {s, shell_world, &s->procedures};
    s->procedures.serve = (struct serve){.consensus = s->consensus, .hooks = clients_hooks};
    s->procedures.forward.net = &s->net;
    shell_fill_ports(s);
    s->sessions = sessions_new(&s->loop, &sessions_hooks);
    if (s->sessions) sessions_limit_files(s->sessions, files_max());
    s->peers = peers_new(&s->net, s->config->node, s->config->zone, &peers_hooks);
    s->observe = observe_new(&s->ports, shell_changed, s);
    s->execute = execute_new(&s->ports, s->observe, shell_changed, s);
    if (s->observe) s->accounts = accounts_new(&s->loop, &s->ports, s->observe);
    if (s->observe) s->writers = writers_new(&s->loop, &s->ports, s->observe);
    s->device_checks = device_checks_new(s->config, &s->ports, s->observe);
    s->devices = devices_new(s->config, &s->ports, s->device_checks);
    if (s->observe && s->execute) s->driver = driver_new(&s->ports, s->observe, s->execute);
    s->keep_alive = keep_alive_new(&s->ports, s->sessions, s->observe, s->execute);
    s->clients = clients_new(s->consensus, &clients_hooks);
    const struct agents_hooks agents_hooks = {s, shell_changed, shell_leader};
    s->agents = agents_new(&s->ports, s->driver, &agents_hooks);
    s->leases = leases_new(s->consensus);
    s->hand_over = hand_over_new(s->consensus, s->observe, s->driver);
    members_init(&s->members, s->consensus);
    s->relays = relays_new(&s->net, s->agents);
    if (s->relays) s->verifier = verifier_new(&s->ports, s->relays, s->driver);
    bool has_servers = s->sessions && s->accounts && s->writers && s->driver && s->keep_alive;
    if (has_servers && s->peers && s->clients && s->agents && s->leases && s->hand_over && s->verifier) return 0;
    return err_set(e, -ENOMEM, "out of memory");
}

static int start_all(struct shell *s, struct err *e)
{
    struct raft_node_config node;
    struct consensus_hooks hooks = {s, shell_applied, shell_wake, shell_fatal, shell_committed};
    fill_node_config(s->config, &node);
    node.net = &s->net;
    int rc = shell_tls_open(s, e);
    if (rc != 0) return rc;
    s->listen = listen_start(&s->net, s->config->listen, s->config->socket, e);
    if (!s->listen) return e->code;
    if (identify(s, &node, e) != 0) return e->code;
    s->consensus = consensus_start(&s->loop, &node, &hooks, e);
    if (!s->consensus) return e->code;
    recovery_init(&s->recovery, s->consensus, &s->identity);
    rc = start_modules(s, e);
    if (rc == 0) rc = shell_outside_start(s, e);
    return rc == 0 ? listen_open(s->listen, shell_accept, s, e) : rc;
}

static void free_all(struct shell *s)
{
    shell_outside_free(s);
    if (s->driver) driver_free(s->driver);
    if (s->execute) execute_free(s->execute);
    accounts_free(s->accounts);
    keep_alive_free(s->keep_alive);
    writers_free(s->writers);
    devices_free(s->devices);
    device_checks_free(s->device_checks);
    if (s->observe) observe_free(s->observe);
    clients_free(s->clients);
    procedures_fini(&s->procedures);
    agents_free(s->agents);
    leases_free(s->leases);
    verifier_free(s->verifier);
    relays_free(s->relays);
    hand_over_free(s->hand_over);
    consensus_free(s->consensus);
    tls_close(s->net.tls);
}

int shell_run(const struct config *config, struct err *e)
{
    struct shell *s = calloc(1, sizeof *s);
    if (!s) return err_set(e, -ENOMEM, "out of memory");
    s->config = config;
    credentials_init(config->data_dir);
    signal(SIGPIPE, SIG_IGN);
    signal(SIGCHLD, SIG_DFL); /* If it came ignored, the exit codes of hooks would be lost. */
    int rc = uv_loop_init(&s->loop);
    if (rc != 0) {
        free(s);
        return err_set(e, rc, "cannot make an event loop: %s", uv_strerror(rc));
    }
    db_library_init();
    init_handles(s);
    rc = start_all(s, e);
    if (rc == 0) {
        log_info("regentd.start", "listen=%s data_dir=%s pid=%d", config->listen, config->data_dir, (int)getpid());
        shell_wake(s);
    } else {
        shell_stop(s);
    }
    uv_run(&s->loop, UV_RUN_DEFAULT);
    uv_close((uv_handle_t *)&s->last_resort, NULL);
    uv_run(&s->loop, UV_RUN_DEFAULT);
    if (rc == 0 && s->fatal) rc = err_set(e, s->removed ? -ESHUTDOWN : -EIO, "%s", s->fatal_text);
    free_all(s);
    MUST(uv_loop_close(&s->loop) == 0);
    db_library_end();
    free(s);
    return rc;
}

int shell_bootstrap(const struct config *config, struct err *e)
{
    struct raft_node_config node;
    struct raft_node_member members[CONFIG_GROUP_MAX];
    memset(members, 0, sizeof members);
    fill_node_config(config, &node);
    if (config->group_n == 0)
        return err_set(e, -EINVAL, "--bootstrap needs `group`, the list of the first managers; to join an existing "
                                   "group use --join");
    for (unsigned i = 0; i < config->group_n; i++) {
        members[i].id = i + 1;
        TEXT_COPY(members[i].name, config->group[i].name);
        TEXT_COPY(members[i].address, config->group[i].address);
    }
    return raft_node_bootstrap(&node, members, config->group_n, config->group[0].name, e);
}
