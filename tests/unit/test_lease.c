/* The pure core of the lease (F3): fsm/fencing.c, plan/jobs/lease.c, plan/rules/stop_lease.c, and the key `fence` of a
 * cluster. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "config/config.h"
#include "fsm/fencing.h"
#include "fsm/internal.h"
#include "fsm/version.h"
#include "plan/jobs.h"
#include "plan/lease.h"
#include "proto/convert.h"
#include "tests/unit/plan_world.h"

static bool is_same_policy(const struct fsm_fence_policy *a, const struct fsm_fence_policy *b)
{
    return a->ruled_out == b->ruled_out && a->lease_ms == b->lease_ms && a->is_strict == b->is_strict &&
           a->assumes_no_pause == b->assumes_no_pause;
}

enum { DB1, DB2, DB3, SERVERS_N };
enum { LENGTH_MS = 4000, WAIT_MS = LENGTH_MS + LENGTH_MS / 50 + 100, PORT = 7406, LONG_MS = 20000 };

static struct world *w;
static struct fsm_cluster *c;
static struct host_view hosts[SERVERS_N];
static bool obeys[SERVERS_N]; /* Its agent does at once what its order says. */
static struct fsm_lease seen; /* By the leader, */
static int64_t seen_at;       /* since then. */

static void input(struct plan_input *in)
{
    static struct verb_outcome outcomes[FSM_SERVERS_MAX];
    world_input(w, in, outcomes);
    if (seen.token != c->lease.token || seen.phase != c->lease.phase) seen_at = w->now;
    seen = c->lease;
    in->lease_ms = w->now - seen_at;
    for (uint8_t i = 0; i < SERVERS_N; i++) in->hosts[i] = &hosts[i];
}

static void run_agents(const struct plan_input *in)
{
    for (uint8_t i = 0; i < c->servers_n; i++) {
        struct host_order order;
        hosts[i].ended_ms += WORLD_TICK_MS;
        if (!obeys[i]) continue;
        jobs_order(in, i, &order);
        if (order.lease_ended != hosts[i].report.lease_ended) hosts[i].ended_ms = 0;
        hosts[i].report.lease_ended = order.lease_ended;
        hosts[i].report.lease_token = order.lease_token;
    }
}

static void tick(void)
{
    struct plan_input in;
    w->now += WORLD_TICK_MS;
    world_replicate(w);
    world_verbs_run(w);
    world_look(w);
    input(&in);
    run_agents(&in);
    plan_step(&in, w->update);
    if (w->update->propose) (void)world_propose(w, &w->update->command);
    for (uint8_t i = 0; i < w->update->verbs_n; i++) world_ask(w, &w->update->verbs[i]);
    input(&in);
    jobs_step(&in, w->update);
    if (w->update->propose && w->update->command.kind == CMD_LEASE) (void)world_propose(w, &w->update->command);
}

static void run(int64_t ms)
{
    for (int64_t end = w->now + ms; w->now < end;) tick();
}

#define AWAIT(condition)                                                                                               \
    do {                                                                                                               \
        for (int64_t end = w->now + LONG_MS; w->now < end && !(condition);) tick();                                    \
        assert_true(condition);                                                                                        \
    } while (0)

static void begin(enum fsm_durability durability)
{
    w = world_new(NULL);
    c = world_cluster(w);
    world_declare(w, SERVERS_N, durability);
    if (durability == DURABILITY_ASYNC) w->servers[DB1].source_enabled = w->servers[DB2].replica_flag = false;
    world_enrol(w);
    w->state->version = 2;
    w->state->version_since = w->state->index;
    c->fence.lease_ms = LENGTH_MS;
    c->fence.assumes_no_pause = true;
    for (uint8_t i = 0; i < SERVERS_N; i++) {
        hosts[i] = (struct host_view){.is_connected = true};
        hosts[i].report = (struct host_report){.version = "10.11-MariaDB", .is_running = true, .lease_port = PORT + i};
        obeys[i] = true;
    }
}

static void begin_held(enum fsm_durability durability)
{
    begin(durability);
    AWAIT(fsm_lease_phase(c) == LEASE_HELD);
}

/* Whatever a test leaves is in a snapshot. */
static int end(void **state)
{
    struct fsm_state *back = calloc(1, sizeof(*back));
    void *data;
    size_t size;
    (void)state;
    assert_int_equal(proto_snapshot_encode(w->state, &data, &size), 0);
    assert_int_equal(proto_snapshot_decode_zeroed(back, data, size, NULL), 0);
    assert_memory_equal(&back->clusters[0].lease, &c->lease, sizeof(c->lease));
    assert_true(is_same_policy(&back->clusters[0].fence, &c->fence));
    free(data);
    free(back);
    return world_end_clean(w);
}

static void lose_agent(uint8_t server)
{
    obeys[server] = hosts[server].is_connected = false;
    hosts[server].age_ms = LONG_MS;
}

/* Its host answers nothing, or it refuses connections. */
static void lose_master(bool refuses)
{
    w->servers[DB1].frozen = !refuses;
    w->servers[DB1].alive = !refuses;
    w->servers[DB1].down_at = w->now;
    lose_agent(DB1);
}

static const struct fsm_plan *plan(void)
{
    return fsm_plan_find(w->state, c->plan);
}

static bool has_fence(void)
{
    return plan() != NULL && plan()->step != STEP_REVOKE;
}

static const struct host_lease *answer(const char *server, uint64_t token)
{
    static struct host_lease lease;
    struct host_lease_request request = {.cluster = "shop", .token = token};
    (void)TEXT_COPY(request.server, server);
    lease_answer(w->state, &request, &lease);
    return &lease;
}

static void pause_cluster(bool is_paused)
{
    static struct fsm_command command = {.kind = CMD_CLUSTER_PAUSE, .u.cluster_pause.cluster = "shop"};
    command.u.cluster_pause.paused = is_paused;
    assert_int_equal(world_propose(w, &command), FSM_OK);
}

/* --- phases --- */

static void a_lease_is_held_only_when_the_agent_reports_its_token(void **state)
{
    (void)state;
    begin(DURABILITY_LOSSLESS);
    obeys[DB1] = false;
    run(1000);
    assert_int_equal(fsm_lease_phase(c), LEASE_ASKED);
    hosts[DB1].report.lease_token = c->lease.token - 1;
    run(1000);
    assert_int_equal(fsm_lease_phase(c), LEASE_ASKED);
    hosts[DB1].report.lease_token = c->lease.token;
    tick();
    assert_int_equal(fsm_lease_phase(c), LEASE_HELD);
    assert_int_equal(fsm_lease_confirmers(&c->lease), FSM_BIT(DB2));
}

/* The host may have rebooted since, and the plan that has just ended may have opened the next process. */
static void an_old_report_does_not_make_it_held(void **state)
{
    (void)state;
    begin(DURABILITY_LOSSLESS);
    obeys[DB1] = false;
    AWAIT(fsm_lease_phase(c) == LEASE_ASKED);
    hosts[DB1].report.lease_token = c->lease.token;
    hosts[DB1].age_ms = 4000;
    run(100);
    assert_int_equal(fsm_lease_phase(c), LEASE_ASKED);
}

/* No plan has opened it: its host has rebooted, and it boots open or a person has opened it. */
static void a_lease_that_the_host_has_lost_does_not_count(void **state)
{
    (void)state;
    begin_held(DURABILITY_ASYNC);
    obeys[DB1] = false;
    hosts[DB1].report.lease_token = 0;
    run(100);
    lose_master(false);
    run(LONG_MS);
    assert_int_equal(c->master, DB1);
}

static void assert_asked_anew(fsm_set confirmers)
{
    uint64_t token = c->lease.token;
    AWAIT(c->lease.token > token);
    assert_int_equal(fsm_lease_phase(c), LEASE_ASKED);
    assert_int_equal(fsm_lease_confirmers(&c->lease), confirmers);
    assert_int_equal(c->lease.length_ms, c->fence.lease_ms);
    AWAIT(fsm_lease_phase(c) == LEASE_HELD);
}

static void each_change_makes_a_new_lease(void **state)
{
    (void)state;
    begin_held(DURABILITY_ASYNC);
    c->fence.lease_ms = 2 * LENGTH_MS;
    assert_asked_anew(FSM_BIT(DB2) | FSM_BIT(DB3));
    lose_agent(DB3);
    assert_asked_anew(FSM_BIT(DB2));
    c->fence.is_strict = true;
    assert_asked_anew(0);
}

static void a_new_leader_waits_for_the_agents(void **state)
{
    (void)state;
    begin_held(DURABILITY_ASYNC);
    uint64_t token = c->lease.token;
    world_lead(w, 1);
    lose_agent(DB3);
    run(4000);
    assert_int_equal(c->lease.token, token);
}

static void a_pause_lifts_it(void **state)
{
    (void)state;
    begin_held(DURABILITY_LOSSLESS);
    pause_cluster(true);
    tick();
    assert_int_equal(fsm_lease_phase(c), fsm_lease_phase_none);
    assert_int_equal(answer("db1", c->lease.token)->verdict, HOST_LEASE_LIFTED);
    pause_cluster(false);
    assert_asked_anew(FSM_BIT(DB2));
}

static void a_restarted_master_needs_a_new_lease(void **state)
{
    (void)state;
    begin_held(DURABILITY_LOSSLESS);
    uint64_t token = c->lease.token;
    obeys[DB1] = false;
    world_restart(&w->servers[DB1]);
    AWAIT(plan() != NULL);
    assert_int_equal(plan()->to, DB1);
    assert_int_equal(fsm_lease_phase(c), LEASE_ASKED);
    assert_true(c->lease.token > token);
}

static void a_switchover_ends_no_lease(void **state)
{
    static struct fsm_command command;
    char said[4096];
    struct text dry = TEXT_ON(said);
    struct plan_input in;
    (void)state;
    begin_held(DURABILITY_LOSSLESS);
    uint64_t token = c->lease.token;
    input(&in);
    assert_int_equal(plan_operator_switchover(&in, DB2, 0, &command, &dry), FSM_OK);
    assert_int_equal(world_propose(w, &command), FSM_OK);
    assert_int_equal(fsm_lease_phase(c), LEASE_ASKED);
    assert_int_equal(answer("db1", token)->verdict, HOST_LEASE_GRANTED);
}

static void the_removal_of_a_confirmer_voids_it(void **state)
{
    (void)state;
    begin_held(DURABILITY_ASYNC);
    fsm_server_delete(w->state, c, DB3);
    assert_int_equal(fsm_lease_phase(c), fsm_lease_phase_none);
    assert_int_equal(fsm_lease_confirmers(&c->lease), FSM_BIT(DB2));
}

/* --- refusals of the state --- */

static struct fsm_cmd_lease act(enum fsm_lease_act kind)
{
    return (struct fsm_cmd_lease){.cluster = "shop", .act = kind, .epoch = c->epoch, .token = c->lease.token,
                                  .removals = c->removals, .ports[DB2] = PORT};
}

static void assert_refused(struct fsm_cmd_lease lease, enum fsm_code code)
{
    static struct fsm_command command = {.kind = CMD_LEASE};
    struct fsm_lease before;
    memcpy(&before, &c->lease, sizeof before);
    command.u.lease = lease;
    assert_int_equal(world_propose(w, &command), code);
    assert_memory_equal(&c->lease, &before, sizeof before);
    w->refused_n--;
}

#define ASSERT_REFUSED_WITH(kind, member, value, code)                                                                 \
    do {                                                                                                               \
        struct fsm_cmd_lease lease = act(kind);                                                                        \
        lease.member = (value);                                                                                        \
        assert_refused(lease, code);                                                                                   \
    } while (0)

static void the_state_refuses_stale_and_wrong_commands(void **state)
{
    (void)state;
    begin_held(DURABILITY_LOSSLESS);
    ASSERT_REFUSED_WITH(LEASE_ACT_DROP, epoch, c->epoch + 1, FSM_STALE);
    ASSERT_REFUSED_WITH(LEASE_ACT_DROP, token, c->lease.token - 1, FSM_STALE);
    ASSERT_REFUSED_WITH(LEASE_ACT_DROP, cluster[0], 'x', FSM_NOT_FOUND);
    ASSERT_REFUSED_WITH(LEASE_ACT_ASK, removals, c->removals + 1, FSM_STALE);
    ASSERT_REFUSED_WITH(LEASE_ACT_ASK, ports[DB2], 0, FSM_STALE);
    ASSERT_REFUSED_WITH(LEASE_ACT_ASK, ports[DB1], PORT, FSM_INVALID);
    ASSERT_REFUSED_WITH(LEASE_ACT_ASK, ports[SERVERS_N], PORT, FSM_INVALID);
    assert_refused(act(LEASE_ACT_HOLD), FSM_INVALID);
    assert_refused(act(LEASE_ACT_END), FSM_INVALID);
    c->fence.is_strict = true;
    assert_refused(act(LEASE_ACT_ASK), FSM_STALE);
}

static void a_failover_that_waits_for_the_lease_keeps_it_ended(void **state)
{
    (void)state;
    begin_held(DURABILITY_ASYNC);
    lose_master(false);
    AWAIT(fsm_lease_phase(c) == LEASE_ENDED);
    assert_refused(act(LEASE_ACT_ASK), FSM_BUSY);
    assert_refused(act(LEASE_ACT_HOLD), FSM_BUSY);
    assert_refused(act(LEASE_ACT_DROP), FSM_BUSY);
}

static void assert_fence_refused(enum fsm_fence fence)
{
    static struct fsm_command command = {.kind = CMD_PLAN_STEP};
    command.u.plan_step = (struct fsm_cmd_plan_step){
        .token = c->plan, .done = STEP_REVOKE, .next = STEP_APPLY, .to = DB2, .fence = fence,
        .holder = FSM_SERVER_NONE, .acker = DB3, .revoked = FSM_BIT(DB2), .found[DB2].set = true, .started_s[DB2] = 1};
    assert_int_equal(world_propose(w, &command), FSM_UNSAFE);
    w->refused_n--;
}

static void the_state_refuses_a_fence_that_does_not_count(void **state)
{
    (void)state;
    begin_held(DURABILITY_LOSSLESS);
    c->fence.ruled_out = FSM_LAYER_ACKS;
    lose_master(false);
    AWAIT(plan() != NULL);
    assert_fence_refused(FENCE_F3_LEASE);
    assert_fence_refused(FENCE_F1_ACKS_REVOKED);
}

/* --- answers --- */

static void only_the_master_is_granted_it(void **state)
{
    (void)state;
    begin_held(DURABILITY_ASYNC);
    const struct host_lease *lease = answer("db1", 0);
    assert_int_equal(lease->verdict, HOST_LEASE_GRANTED);
    assert_int_equal(lease->token, c->lease.token);
    assert_int_equal(lease->length_ms, LENGTH_MS);
    assert_int_equal(lease->confirmers_n, 2);
    assert_string_equal(lease->confirmers[1].name, "db3");
    assert_string_equal(lease->confirmers[1].address, "127.0.0.1:7408");
    assert_false(host_lease_is_confirmed(lease, 1));
    assert_true(host_lease_is_confirmed(lease, 2));
    assert_false(host_lease_is_confirmed(&(struct host_lease){0}, 0));
    assert_int_equal(answer("db2", c->lease.token)->verdict, HOST_LEASE_LIFTED);
    assert_int_equal(answer("db9", 0)->verdict, HOST_LEASE_LIFTED);
}

static void a_master_that_acks_have_replaced_is_refused(void **state)
{
    (void)state;
    begin_held(DURABILITY_LOSSLESS);
    uint64_t token = c->lease.token;
    lose_master(false);
    AWAIT(has_fence());
    assert_int_equal(plan()->fence, FENCE_F1_ACKS_REVOKED);
    assert_int_equal(answer("db1", token)->verdict, HOST_LEASE_GRANTED);
    AWAIT(c->master == DB2);
    assert_int_equal(answer("db1", token)->verdict, HOST_LEASE_REFUSED);
    assert_int_equal(answer("db1", 0)->verdict, HOST_LEASE_LIFTED);
}

/* Its agent has missed that the lease of an earlier reign was lifted; and it has no new one yet. */
static void the_new_master_is_not_killed_for_an_old_lease(void **state)
{
    (void)state;
    begin_held(DURABILITY_LOSSLESS);
    uint64_t token = c->lease.token;
    lose_master(false);
    AWAIT(c->master == DB2);
    assert_int_equal(fsm_lease_phase(c), fsm_lease_phase_none);
    assert_int_equal(answer("db2", token - 1)->verdict, HOST_LEASE_LIFTED);
}

/* --- waits --- */

static void assert_waits_from_now(void)
{
    run(WAIT_MS - 2 * WORLD_TICK_MS);
    assert_false(has_fence());
    run(4 * WORLD_TICK_MS);
    assert_true(has_fence());
    assert_int_equal(plan()->fence, FENCE_F3_LEASE);
    AWAIT(c->master != DB1);
}

static void a_strict_lease_counts_from_its_end(void **state)
{
    (void)state;
    begin(DURABILITY_LOSSLESS);
    c->fence.is_strict = true;
    c->fence.ruled_out = FSM_LAYER_ACKS;
    AWAIT(fsm_lease_phase(c) == LEASE_HELD);
    lose_master(false);
    AWAIT(fsm_lease_phase(c) == LEASE_ENDED);
    assert_int_equal(answer("db1", c->lease.token)->verdict, HOST_LEASE_REFUSED);
    assert_waits_from_now();
}

static void a_failsafe_lease_counts_from_the_first_refusal(void **state)
{
    (void)state;
    begin_held(DURABILITY_ASYNC);
    obeys[DB2] = obeys[DB3] = false;
    lose_master(false);
    AWAIT(fsm_lease_phase(c) == LEASE_ENDED);
    run(WAIT_MS + 500);
    obeys[DB3] = true;
    assert_waits_from_now();
}

static void a_new_leader_waits_again(void **state)
{
    (void)state;
    begin_held(DURABILITY_ASYNC);
    lose_master(false);
    AWAIT(fsm_lease_phase(c) == LEASE_ENDED);
    run(LENGTH_MS);
    world_lead(w, 1);
    seen_at = w->now;
    assert_waits_from_now();
}

static void without_a_refusal_the_failover_fails(void **state)
{
    (void)state;
    begin_held(DURABILITY_ASYNC);
    obeys[DB2] = obeys[DB3] = false;
    lose_master(false);
    AWAIT(plan() != NULL);
    const struct fsm_plan *failover = plan();
    AWAIT(failover->state == PLAN_STATE_FAILED);
    assert_non_null(strstr(PHRASE_SHOWN(failover->reason), "one of them must reach the leader"));
    assert_int_equal(c->master, DB1);
}

static void a_confirmer_that_cannot_store_the_end_is_named(void **state)
{
    (void)state;
    begin_held(DURABILITY_ASYNC);
    obeys[DB2] = obeys[DB3] = false;
    (void)TEXT_COPY(hosts[DB3].report.lease_problem, "save /var/lib/regent-agent/lease-ended: create "
                                                     "/var/lib/regent-agent/lease-ended.new: Read-only file system");
    lose_master(false);
    AWAIT(plan() != NULL);
    const struct fsm_plan *failover = plan();
    AWAIT(failover->state == PLAN_STATE_FAILED);
    assert_non_null(strstr(PHRASE_SHOWN(failover->reason), "the agent of db3"));
    assert_non_null(strstr(PHRASE_SHOWN(failover->reason), "Read-only file system"));
    assert_int_equal(c->master, DB1);
    obeys[DB3] = true;
    run(3 * LONG_MS);
    assert_int_not_equal(c->master, DB1);
}

static void a_host_that_may_be_paused_must_refuse_connections(void **state)
{
    (void)state;
    begin_held(DURABILITY_ASYNC);
    c->fence.assumes_no_pause = false;
    lose_master(false);
    run(LONG_MS);
    assert_int_equal(fsm_lease_phase(c), LEASE_HELD);
    lose_master(true);
    AWAIT(fsm_lease_phase(c) == LEASE_ENDED);
    assert_waits_from_now();
}

static void a_process_that_its_agent_misses_needs_no_wait(void **state)
{
    (void)state;
    begin_held(DURABILITY_ASYNC);
    lose_master(true);
    hosts[DB1] = (struct host_view){.is_connected = true, .report.version = "10.11-MariaDB"};
    AWAIT(has_fence());
    assert_int_equal(plan()->fence, FENCE_F2_CLOSED);
    assert_int_equal(c->lease.ended, 0);
}

/* Its agent has not heard that the lease is lifted. So the ports close, and may open again when it hears. */
static void closed_ports_of_a_lifted_lease_are_no_dead_process(void **state)
{
    (void)state;
    begin_held(DURABILITY_ASYNC);
    lose_agent(DB1);
    pause_cluster(true);
    AWAIT(fsm_lease_phase(c) == fsm_lease_phase_none);
    pause_cluster(false);
    lose_master(true);
    run(LONG_MS);
    assert_int_equal(c->master, DB1);
    hosts[DB1].report.lease_token = 0;
    AWAIT(c->master != DB1);
}

/* No new one could be had from a host that is gone, and it is the only fence here. */
static void a_pause_in_an_outage_keeps_the_lease(void **state)
{
    (void)state;
    begin_held(DURABILITY_ASYNC);
    lose_master(false);
    run(600);
    assert_null(plan());
    pause_cluster(true);
    run(LONG_MS);
    assert_int_equal(c->master, DB1);
    pause_cluster(false);
    AWAIT(c->master != DB1);
}

static bool is_to_confirm(uint8_t server)
{
    static struct host_order order;
    struct plan_input in;
    input(&in);
    jobs_order(&in, server, &order);
    return order.has_leases;
}

/* An agent that does not reach the managers lives on its confirmers. */
static void a_removed_lease_is_confirmed_until_it_is_lifted(void **state)
{
    (void)state;
    begin_held(DURABILITY_LOSSLESS);
    lose_agent(DB1);
    c->fence = (struct fsm_fence_policy){0};
    AWAIT(fsm_lease_phase(c) == fsm_lease_phase_none);
    assert_true(is_to_confirm(DB2));
    hosts[DB1].report.lease_token = 0;
    assert_false(is_to_confirm(DB2));
}

/* --- reports --- */

static void assert_report(const char *expected)
{
    char said[FSM_TEXT_SIZE * 2];
    struct text t = TEXT_ON(said);
    struct plan_input in;
    input(&in);
    lease_report(&in, &t);
    if (expected[0] == '\0' || strstr(said, expected) == NULL) assert_string_equal(said, expected);
}

static void status_says_why_there_is_no_lease(void **state)
{
    (void)state;
    begin(DURABILITY_LOSSLESS);
    obeys[DB1] = hosts[DB1].is_connected = false;
    assert_report("no agent reports for it");
    hosts[DB1].is_connected = true;
    hosts[DB2].report.lease_port = hosts[DB3].report.lease_port = 0;
    run(100);
    assert_int_equal(fsm_lease_phase(c), fsm_lease_phase_none);
    assert_report("can confirm its lease, so it has none");
    hosts[DB3].report.lease_port = PORT;
    run(100);
    assert_report("");
    run(6000);
    assert_report("its agent has not taken the lease");
    (void)TEXT_COPY(hosts[DB1].report.lease_problem, "no nft");
    assert_report("it has no lease: no nft");
}

static void status_says_what_puts_it_at_risk(void **state)
{
    (void)state;
    begin_held(DURABILITY_LOSSLESS);
    assert_report("");
    hosts[DB2].is_connected = hosts[DB3].is_connected = false;
    assert_report("it stops if the managers are lost");
    (void)TEXT_COPY(hosts[DB1].report.lease_problem, "no nft");
    assert_report("its lease is at risk: no nft");
    lose_agent(DB1);
    assert_report("the lease runs out and the master is replaced");
    pause_cluster(true);
    assert_report("may not have lifted the lease");
    hosts[DB1].report.lease_token = 0;
    assert_report("");
}

/* --- the cluster file --- */

static struct fsm_cluster_spec spec;

/* Returns the error; empty: none. */
static const char *parse(const char *fence)
{
    static struct err e;
    char file[512];
    snprintf(file, sizeof file, "cluster: shop\nflavour: mariadb\nfence: {%s}\ncredentials: {defaults_file: /my.cnf}\n"
             "servers:\n  - {name: db1, address: \"db1:3306\", role: master}\n"
             "  - {name: db2, address: \"db2:3306\", role: backup}\n", fence);
    return config_parse_cluster(&spec, file, &e) == 0 ? "" : e.text;
}

static void the_file_gives_the_policy(void **state)
{
    (void)state;
    assert_string_equal(parse("suffice: [device, lease, acks]"), "");
    assert_true(is_same_policy(&spec.fence, &(struct fsm_fence_policy){0}));
    assert_string_equal(parse("lease: 2s"), "");
    assert_true(is_same_policy(&spec.fence, &(struct fsm_fence_policy){.lease_ms = 2000}));
    assert_string_equal(parse("suffice: [lease, device], lease: 5m, lease_mode: strict, assume_no_pause: true"), "");
    assert_true(is_same_policy(&spec.fence, &(struct fsm_fence_policy){FSM_LAYER_ACKS, 300000, true, true}));
}

static void a_wrong_policy_is_explained(void **state)
{
    static const char *const cases[][2] = {
        {"lease: 1999ms", "from 2s to 5m"},
        {"lease: 301s", "from 2s to 5m"},
        {"lease: 5s, lease_mode: safe", "failsafe"},
        {"lease_mode: strict", "need fence.lease"},
        {"assume_no_pause: true", "need fence.lease"},
        {"suffice: [lease]", "names only the lease, which needs fence.lease"},
        {"suffice: [acks, closed]", "read-only always suffices"},
        {"suffice: []", "some of [acks, lease, device]"},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        const char *said = parse(cases[i][0]);
        if (strstr(said, cases[i][1]) == NULL || strstr(said, "file:3") == NULL) fail_msg("%s: %s", cases[i][0], said);
    }
}

/* Its agent still asks under the old name, and so removes its rules. */
static void the_lease_of_a_renamed_master_does_not_count(void **state)
{
    struct fsm_command rename = {.kind = CMD_SERVER_CHANGE};
    (void)state;
    begin_held(DURABILITY_ASYNC);
    rename.u.server_change =
        (struct fsm_cmd_server_change){.cluster = "shop", .server = "db1", .act = SERVER_ACT_RENAME, .to = "main"};
    assert_int_equal(world_propose(w, &rename), FSM_OK);
    assert_int_equal(answer("db1", hosts[DB1].report.lease_token)->verdict, HOST_LEASE_LIFTED);
    assert_int_equal(fsm_lease_phase(c), LEASE_ASKED);
}

static void recover_group(void)
{
    static struct fsm_command first = {
        .kind = CMD_MEMBER,
        .u.member = {.act = MEMBER_ACT_FIRST, .members_n = 1, .members = {{1, "m1", "127.0.0.1:7401"}}}};
    static struct fsm_command recovered = {.kind = CMD_RECOVERED, .u.recovered = {.survivor = 1, .generation = 1}};
    assert_int_equal(world_propose(w, &first), FSM_OK);
    assert_int_equal(world_propose(w, &recovered), FSM_OK);
}

/* The lost managers may have lifted it, so the master may be serving its clients behind a partition. */
static void a_lease_from_before_a_recovery_does_not_count(void **state)
{
    (void)state;
    begin_held(DURABILITY_ASYNC);
    w->state->version = FSM_VERSION_MAX;
    lose_master(false);
    w->now += LONG_MS;
    recover_group();
    run(1000);
    pause_cluster(false);
    run(LONG_MS);
    assert_int_equal(c->master, DB1);
}

static void a_recovered_group_gets_a_lease_of_its_own(void **state)
{
    (void)state;
    begin_held(DURABILITY_ASYNC);
    w->state->version = FSM_VERSION_MAX;
    recover_group();
    pause_cluster(false);
    run(1000);
    lose_master(false);
    AWAIT(has_fence());
    assert_int_equal(plan()->fence, FENCE_F3_LEASE);
}

static void a_dry_run_names_the_lease(void **state)
{
    static struct fsm_command command;
    struct plan_input in;
    char buffer[4096];
    struct text dry = TEXT_ON(buffer);
    (void)state;
    begin_held(DURABILITY_ASYNC);
    lose_master(false);
    w->now += LONG_MS;
    world_look(w);
    input(&in);
    assert_int_equal(plan_operator_failover(&in, FSM_SERVER_NONE, false, &command, &dry), FSM_OK);
    assert_non_null(strstr(buffer, "lease: the lease of db1 is not renewed"));
}

#define IN_WORLD(test) cmocka_unit_test_teardown(test, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        IN_WORLD(a_lease_is_held_only_when_the_agent_reports_its_token),
        IN_WORLD(an_old_report_does_not_make_it_held),
        IN_WORLD(a_lease_that_the_host_has_lost_does_not_count),
        IN_WORLD(each_change_makes_a_new_lease),
        IN_WORLD(a_new_leader_waits_for_the_agents),
        IN_WORLD(a_pause_lifts_it),
        IN_WORLD(a_restarted_master_needs_a_new_lease),
        IN_WORLD(a_switchover_ends_no_lease),
        IN_WORLD(the_removal_of_a_confirmer_voids_it),
        IN_WORLD(the_state_refuses_stale_and_wrong_commands),
        IN_WORLD(a_failover_that_waits_for_the_lease_keeps_it_ended),
        IN_WORLD(the_state_refuses_a_fence_that_does_not_count),
        IN_WORLD(only_the_master_is_granted_it),
        IN_WORLD(a_master_that_acks_have_replaced_is_refused),
        IN_WORLD(the_new_master_is_not_killed_for_an_old_lease),
        IN_WORLD(a_strict_lease_counts_from_its_end),
        IN_WORLD(a_failsafe_lease_counts_from_the_first_refusal),
        IN_WORLD(a_new_leader_waits_again),
        IN_WORLD(without_a_refusal_the_failover_fails),
        IN_WORLD(a_confirmer_that_cannot_store_the_end_is_named),
        IN_WORLD(a_host_that_may_be_paused_must_refuse_connections),
        IN_WORLD(a_process_that_its_agent_misses_needs_no_wait),
        IN_WORLD(closed_ports_of_a_lifted_lease_are_no_dead_process),
        IN_WORLD(a_pause_in_an_outage_keeps_the_lease),
        IN_WORLD(a_removed_lease_is_confirmed_until_it_is_lifted),
        IN_WORLD(status_says_why_there_is_no_lease),
        IN_WORLD(status_says_what_puts_it_at_risk),
        IN_WORLD(the_lease_of_a_renamed_master_does_not_count),
        IN_WORLD(a_lease_from_before_a_recovery_does_not_count),
        IN_WORLD(a_recovered_group_gets_a_lease_of_its_own),
        IN_WORLD(a_dry_run_names_the_lease),
        cmocka_unit_test(the_file_gives_the_policy),
        cmocka_unit_test(a_wrong_policy_is_explained),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
