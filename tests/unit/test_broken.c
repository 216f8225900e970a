/* A state with a broken invariant: it loads, and its cluster alone stops (plan/broken.h). */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "fsm/fencing.h"
#include "fsm/invariant.h"
#include "manager/alarms/causes.h"
#include "manager/ops/seen.h"
#include "plan/broken.h"
#include "plan/jobs.h"
#include "plan/lease.h"
#include "proto/convert.h"
#include "tests/unit/plan_world.h"

enum { DB1, DB2, DB3, DB4 };

static struct world *w;
static struct fsm_cluster *c;
static struct host_view hosts[4];
static struct report_node node = {.name = "m1", .id = 1, .leader_id = 1, .established = true, .version = 2};
static struct answer_world asked;
static struct fsm_command command;
static struct client_answer answer;
static struct alarm alarms[ALARM_CAUSES_N]; /* The last one of each cause; without text: there was none. */

static bool give_input(void *ctx, uint8_t cluster, struct plan_input *out, const char **next)
{
    static struct verb_outcome outcomes[FSM_SERVERS_MAX];
    (void)ctx;
    (void)next;
    world_input(w, out, outcomes);
    out->cluster = cluster;
    for (size_t i = 0; i < ARRAY_LEN(hosts); i++) out->hosts[i] = &hosts[i];
    return true;
}

static const struct host_view *no_agent(void *ctx, unsigned i)
{
    (void)ctx;
    (void)i;
    return NULL;
}

static int setup(void **state)
{
    (void)state;
    w = world_begin(4, DURABILITY_LOSSLESS);
    w->state->version = 2;
    w->state->version_since = w->state->index;
    c = world_cluster(w);
    for (uint8_t i = 0; i < ARRAY_LEN(hosts); i++) {
        hosts[i] = (struct host_view){.is_connected = true};
        hosts[i].report = (struct host_report){.version = "10.11-MariaDB", .is_running = true, .lease_port = 7406};
    }
    asked = (struct answer_world){.state = w->state, .node = &node, .plan_input = give_input, .agent_at = no_agent};
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    client_answer_fini(&answer);
    world_free(w);
    return 0;
}

static const char *rule(void)
{
    return fsm_cluster_invariant(w->state, c);
}

static void break_proof(void)
{
    c->reigns[0].started_s[DB2] = 0;
}

static void lose(uint8_t server)
{
    w->servers[server].alive = hosts[server].report.is_running = false;
    w->servers[server].down_at = w->now;
}

/* Time passes, and no leader acts. */
static void watch(int64_t ms)
{
    for (int64_t end = w->now + ms; w->now < end;) {
        w->now += WORLD_TICK_MS;
        world_replicate(w);
        world_look(w);
    }
}

/* As manager/driver.c. */
static void run_broken(int64_t ms)
{
    for (int64_t end = w->now + ms; w->now < end && rule() != NULL;) {
        struct plan_input in;
        watch(WORLD_TICK_MS);
        (void)give_input(NULL, 0, &in, NULL);
        plan_step_broken(&in, rule(), w->update);
        assert_false(w->update->propose);
        assert_int_equal(w->update->verbs_n, 0);
        jobs_step_broken(&in, w->update);
        if (!w->update->propose) continue;
        assert_int_equal(w->update->command.kind, CMD_LEASE);
        assert_int_equal(world_propose(w, &w->update->command), FSM_OK);
    }
}

static enum answer_kind ask(struct client_request r)
{
    uint64_t next_index = 0;
    r.id = (struct fsm_request_id){9, 1, w->state->index};
    client_answer_fini(&answer);
    return answer_request(&asked, &r, &command, &answer, &next_index);
}

static void on_alarm(void *arg, const struct alarm *alarm)
{
    (void)arg;
    alarms[alarm->cause] = *alarm;
}

static void find_alarms(void)
{
    static struct seen seen;
    const struct causes causes = {.lag_ms = 60000, .found = on_alarm};
    memset(alarms, 0, sizeof(alarms));
    seen_fill(&asked, c, &seen);
    (void)causes_of_cluster(&causes, &seen.report);
    causes_of_group(&causes, &asked);
}

static int reload(void)
{
    struct fsm_state *loaded = calloc(1, sizeof(*loaded));
    void *data;
    size_t size;
    assert_int_equal(proto_snapshot_encode(w->state, &data, &size), 0);
    int rc = proto_snapshot_decode_zeroed(loaded, data, size, NULL);
    if (rc == 0) assert_ptr_equal(fsm_invariant(loaded), fsm_invariant(w->state));
    free(data);
    free(loaded);
    return rc;
}

/* All that reads a cluster does so without harm. */
static void assert_stopped(void)
{
    static const enum client_op reads[] = {CLIENT_STATUS, CLIENT_EXPLAIN, CLIENT_ACTIONS};
    struct plan_input in;
    struct host_order order;
    assert_non_null(rule());
    assert_int_equal(reload(), 0);
    run_broken(2 * WORLD_TICK_MS);
    for (size_t i = 0; i < ARRAY_LEN(reads); i++) {
        assert_int_equal(ask((struct client_request){.op = reads[i], .cluster = "shop"}), ANSWER_NOW);
        assert_non_null(strstr(answer.json, rule()));
    }
    (void)ask((struct client_request){.op = CLIENT_PLAN_SHOW, .number = c->plan});
    (void)ask((struct client_request){.op = CLIENT_CLUSTER_SHOW, .cluster = "shop"});
    (void)give_input(NULL, 0, &in, NULL);
    for (uint8_t i = 0; i < c->servers_n; i++) jobs_order(&in, i, &order);
    find_alarms();
    assert_non_null(strstr(alarms[ALARM_AT_RISK].text, rule()));
}

#define STOPS(change)                                                                                                 \
    do {                                                                                                              \
        static struct fsm_cluster kept;                                                                               \
        kept = *c;                                                                                                    \
        change;                                                                                                       \
        assert_stopped();                                                                                             \
        *c = kept;                                                                                                    \
    } while (0)

static void break_in_many_ways(void)
{
    STOPS(break_proof());
    STOPS(c->reigns_n = 0);
    STOPS(c->reigns[0].k = 3);
    STOPS(c->reigns[0].master = DB3);
    STOPS(c->reigns[0].opened = false);
    STOPS(c->reigns[0].loss_accepted = true);
    STOPS(c->reigns[c->reigns_n++] = c->reigns[0]);
    STOPS(c->epoch = 7);
    STOPS(c->backup = c->master);
    STOPS(c->servers[DB1].state = SERVER_NEW);
    STOPS(c->servers[DB1].leaving = FSM_LEAVE_ASKED);
    STOPS(c->reigns_n = 0; c->servers[DB2].leaving = FSM_LEAVE_ASKED);
    STOPS(c->reigns_n = 0; c->servers[DB2].window.phase = WINDOW_ASKED);
    STOPS(c->servers[DB3].state = SERVER_QUARANTINED);
    STOPS(c->servers[DB3].role = ROLE_MASTER);
    STOPS(c->window.phase = WINDOW_ON);
}

static void each_broken_rule_loads_and_stops_the_cluster(void **state)
{
    (void)state;
    break_in_many_ways();
    lose(DB2);
    w->servers[DB1].is_busy = true;
    watch(5000);
    break_in_many_ways();
    lose(DB1);
    watch(5000);
    break_in_many_ways();
}

static void what_is_unsafe_to_read_is_still_refused(void **state)
{
    (void)state;
    c->master = FSM_SERVER_NONE;
    assert_int_equal(reload(), -EPROTO);
    c->master = DB1;
    c->plan = 77;
    assert_int_equal(reload(), -EPROTO);
    c->plan = 0;
    c->reigns[0].ackers |= FSM_BIT(9);
    assert_int_equal(reload(), -EPROTO);
}

static void lost_master_is_neither_replaced_nor_started_and_is_critical(void **state)
{
    (void)state;
    break_proof();
    find_alarms();
    assert_string_equal(alarms[ALARM_NO_WRITES].text, "");
    lose(DB1);
    hosts[DB1].down_ms = 60000;
    run_broken(5000);
    find_alarms();
    assert_non_null(strstr(alarms[ALARM_NO_WRITES].text, "the master's process is gone. Regent cannot help"));
}

static void master_keeps_its_lease(void **state)
{
    (void)state;
    struct host_lease_request request = {.cluster = "shop", .server = "db1"};
    struct host_lease lease;
    c->fence = (struct fsm_fence_policy){.lease_ms = 4000, .assumes_no_pause = true};
    break_proof();
    run_broken(100);
    request.token = hosts[DB1].report.lease_token = c->lease.token;
    run_broken(10000);
    assert_int_equal(fsm_lease_phase(c), LEASE_HELD);
    lease_answer(w->state, &request, &lease);
    assert_int_equal(lease.verdict, HOST_LEASE_GRANTED);
}

static void operators_are_refused_but_on_the_way_out(void **state)
{
    (void)state;
    static const enum client_op refused[] = {CLIENT_FAILOVER,      CLIENT_SWITCHOVER,     CLIENT_ADOPT,
                                             CLIENT_SERVER_TRUST,  CLIENT_SERVER_CHANGE,  CLIENT_SERVER_REJOIN,
                                             CLIENT_VERIFY,        CLIENT_MAINTENANCE_ON, CLIENT_CHANNEL_RETURN};
    break_proof();
    for (size_t i = 0; i < ARRAY_LEN(refused); i++) {
        struct client_request r = {.op = refused[i], .cluster = "shop", .server = "db2"};
        assert_int_equal(ask(r), ANSWER_NOW);
        assert_int_equal(answer.code, CLIENT_REFUSED);
        assert_non_null(strstr(answer.text, "regent cluster remove shop"));
    }
    (void)ask((struct client_request){.op = CLIENT_MAINTENANCE_ON, .cluster = "db2"});
    assert_non_null(strstr(answer.text, rule()));
    (void)ask((struct client_request){.op = CLIENT_CLUSTER_SET, .spec.name = "shop"});
    assert_non_null(strstr(answer.text, rule()));
    assert_int_equal(ask((struct client_request){.op = CLIENT_CLUSTER_PAUSE, .cluster = "shop"}), ANSWER_PROPOSE);
    assert_int_equal(ask((struct client_request){.op = CLIENT_CLUSTER_REMOVE, .cluster = "shop"}), ANSWER_PROPOSE);
    assert_int_equal(world_propose(w, &command), FSM_OK);
    assert_null(fsm_invariant(w->state));
}

/* At step open a failover cannot be aborted otherwise. */
static void running_plan_stands_until_an_operator_ends_it(void **state)
{
    (void)state;
    lose(DB1);
    for (int i = 0; c->plan == 0 || fsm_plan_running(w->state, 0)->step != STEP_OPEN; i++) {
        assert_true(i < 2000);
        world_tick(w);
    }
    assert_int_equal(ask((struct client_request){.op = CLIENT_PLAN_ABORT, .number = c->plan}), ANSWER_PROPOSE);
    assert_int_equal(world_propose(w, &command), FSM_UNSAFE);
    STOPS(c->reigns_n = 0);
    c->servers[DB4].identity[0] = '\0';
    assert_stopped();
    run_broken(20000);
    assert_non_null(strstr(alarms[ALARM_AT_RISK].text, "regent plan abort"));
    assert_int_equal(ask((struct client_request){.op = CLIENT_PLAN_ABORT, .number = c->plan}), ANSWER_PROPOSE);
    assert_int_equal(world_propose(w, &command), FSM_OK);
    assert_int_equal(c->reigns_n, 2); /* The candidate may be open (A8). */
    find_alarms();
    assert_non_null(strstr(alarms[ALARM_AT_RISK].text, "regent cluster remove shop"));
}

static void broken_rule_of_the_group_loads_and_stops_no_cluster(void **state)
{
    (void)state;
    find_alarms();
    assert_string_equal(alarms[ALARM_MANAGER].text, "");
    w->state->events[0].index = w->state->index;
    assert_int_equal(reload(), 0);
    assert_null(rule());
    find_alarms();
    assert_non_null(strstr(alarms[ALARM_MANAGER].text, "events are in order"));
    assert_string_equal(alarms[ALARM_MANAGER].name, "m1");
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(each_broken_rule_loads_and_stops_the_cluster),
        T(what_is_unsafe_to_read_is_still_refused),
        T(lost_master_is_neither_replaced_nor_started_and_is_critical),
        T(master_keeps_its_lease),
        T(operators_are_refused_but_on_the_way_out),
        T(running_plan_stands_until_an_operator_ends_it),
        T(broken_rule_of_the_group_loads_and_stops_no_cluster),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
