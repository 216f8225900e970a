/* Dry runs and the list of actions: they change nothing, say what would happen, and agree with the real requests. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "fsm/version.h"
#include "tests/unit/handmade.h"

enum { DB1, DB2, DB3, DB4, STRAY, HOSTS_N, MB = 1000000 };

static struct handmade *h;
static struct fsm_cluster *shop;
static struct host_view hosts[HOSTS_N];
static struct client_answer answer;
static json_t *json;
static unsigned hooks_n;
static uint64_t seq;

static bool give_input(void *ctx, uint8_t cluster, struct plan_input *out, const char **next)
{
    if (!handmade_input(ctx, cluster, out, next)) return false;
    out->led_ms = 60000;
    for (uint8_t i = 0; i < shop->servers_n; i++) out->hosts[i] = &hosts[i];
    return true;
}

static const struct host_view *give_agent(void *ctx, unsigned i)
{
    (void)ctx;
    return i < HOSTS_N ? &hosts[i] : NULL;
}

static enum gate_answer count_hook(void *ctx, const struct fsm_command *command, struct text *why)
{
    (void)ctx, (void)command, (void)why;
    hooks_n++;
    return GATE_OPEN;
}

static int setup(void **state)
{
    (void)state;
    h = handmade_new();
    shop = &h->state.clusters[0];
    h->state.version = h->node.version = 2;
    h->state.version_since = 1;
    h->world.plan_input = give_input;
    h->world.agent_at = give_agent;
    h->world.gate = count_hook;
    for (unsigned i = 0; i < HOSTS_N; i++) {
        hosts[i] = (struct host_view){.is_connected = true,
                                      .report = {.cluster = "shop", .version = "10.11.14-MariaDB", .is_running = true}};
        hosts[i].report.gauges = (struct host_gauges){.data_bytes = 500 * MB, .free_bytes = 900 * MB,
                                                      .disk_bytes = 2000 * MB, .has_data = i != STRAY};
        snprintf(hosts[i].report.server, FSM_NAME_SIZE, "db%u", i + 1);
    }
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    client_answer_fini(&answer);
    json_decref(json);
    json = NULL;
    free(h);
    return 0;
}

static struct client_request request(enum client_op op, const char *server)
{
    struct client_request r = {.op = op, .cluster = "shop", .for_s = 7200, .text = "kernel"};
    (void)TEXT_COPY(r.server, server);
    if (op == CLIENT_SERVER_ADD) (void)TEXT_COPY(r.text, "127.0.0.1:3315");
    if (op == CLIENT_JOB) r.job = (struct fsm_cmd_job){.act = JOB_ACT_BEGIN, .kind = JOB_REBUILD};
    return r;
}

/* A request without an id, which must leave the state and the hooks alone. */
static enum client_code look(struct client_request r)
{
    static struct fsm_command command;
    static struct fsm_state before;
    uint64_t next;
    unsigned hooks_before = hooks_n;
    memcpy(&before, &h->state, sizeof before);
    client_answer_fini(&answer);
    assert_false(client_request_changes(&r));
    assert_int_equal(answer_request(&h->world, &r, &command, &answer, &next), ANSWER_NOW);
    assert_true(memcmp(&before, &h->state, sizeof before) == 0);
    assert_int_equal(hooks_n, hooks_before);
    json_decref(json);
    json = answer.json != NULL ? json_loads(answer.json, 0, NULL) : NULL;
    return answer.code;
}

static enum client_code dry(struct client_request r)
{
    r.dry_run = true;
    enum client_code code = look(r);
    assert_true(json_is_true(json_object_get(json, "dry_run")));
    assert_int_equal(text_equal(json_string_value(json_object_get(json, "result")), "ok"), code == CLIENT_OK);
    return code;
}

static enum client_code real(struct client_request r)
{
    static struct fsm_command command;
    struct fsm_result result;
    uint64_t next;
    seq++;
    r.id = (struct fsm_request_id){.client = 7, .seq = seq, .since = h->state.index};
    client_answer_fini(&answer);
    if (answer_request(&h->world, &r, &command, &answer, &next) != ANSWER_PROPOSE) return answer.code;
    fsm_apply(&h->state, h->state.index + 1, &command, &result);
    answer_result(&h->world, &r, 0, &result, &answer);
    return answer.code;
}

static void assert_has(const char *text, const char *part)
{
    if (strstr(text, part) == NULL) fail_msg("\"%s\" lacks \"%s\"", text, part);
}

static void assert_step(struct client_request r, const char *step)
{
    if (dry(r) != CLIENT_OK) fail_msg("refused: %s", answer.text);
    assert_has(answer.json, step);
}

static void assert_both_refused(struct client_request r, const char *why)
{
    char said[sizeof answer.text];
    enum client_code code = dry(r);
    assert_int_not_equal(code, CLIENT_OK);
    assert_has(answer.text, why);
    (void)TEXT_COPY(said, answer.text);
    assert_int_equal(real(r), code);
    assert_string_equal(answer.text, said);
}

static json_t *action(const char *command, const char *server)
{
    json_t *one;
    size_t i;
    assert_int_equal(look(request(CLIENT_ACTIONS, "")), CLIENT_OK);
    json_array_foreach(json_object_get(json, "actions"), i, one)
    {
        const char *name = json_string_value(json_object_get(one, "server"));
        bool is_command = text_equal(json_string_value(json_object_get(one, "command")), command);
        if (is_command && text_equal(name != NULL ? name : "", server)) return one;
    }
    fail_msg("no action %s %s", command, server);
    return NULL;
}

/* An empty reason: it is possible. */
static void assert_action(const char *command, const char *server, const char *reason, const char *needs)
{
    json_t *one = action(command, server);
    const char *said = json_string_value(json_object_get(one, "reason"));
    const char *option = json_string_value(json_object_get(one, "needs"));
    if (reason[0] == '\0') assert_string_equal(said, "");
    assert_has(said, reason);
    assert_null(strstr(said, "safety rule"));
    assert_int_equal(json_is_true(json_object_get(one, "possible")), reason[0] == '\0');
    assert_string_equal(option != NULL ? option : "", needs);
}

static void lose(uint8_t server)
{
    for (uint8_t m = 0; m < 3; m++) {
        h->view.managers[m].servers[server] = (struct view_observation){
            .outcome = VIEW_TIMED_OUT, .age_ms = 10, .ok_age_ms = 9000, .alive_age_ms = 9000};
    }
}

static void maintenance_names_its_steps(void **state)
{
    (void)state;
    struct client_request master = request(CLIENT_MAINTENANCE_ON, "db1");
    assert_step(request(CLIENT_MAINTENANCE_ON, "db2"), "db3 replaces db2 as the semi-sync replica");
    assert_has(answer.json, "db2 is in maintenance for 2 h");
    assert_step(request(CLIENT_MAINTENANCE_ON, ""), "shop is paused");
    assert_step(master, "switched over first: db2 takes over");
    master.in_place = true;
    assert_step(master, "db1 stays master");
    assert_step(request(CLIENT_MAINTENANCE_OFF, "db4"), "nothing changes");
    assert_int_equal(real(request(CLIENT_MAINTENANCE_ON, "db4")), CLIENT_OK);
    assert_step(request(CLIENT_MAINTENANCE_OFF, "db4"), "db4 follows db1");
    assert_int_equal(real(request(CLIENT_MAINTENANCE_OFF, "db4")), CLIENT_OK);
    assert_string_equal(answer.text, "the maintenance of db4 has ended; Regent checks db4 before it takes it back");
}

static void master_that_cannot_hand_over_is_refused(void **state)
{
    (void)state;
    lose(DB2);
    assert_int_equal(dry(request(CLIENT_MAINTENANCE_ON, "db1")), CLIENT_REFUSED);
    assert_has(answer.text, "db1 is the master, and cannot be switched over: db2 may acknowledge writes");
    assert_both_refused(request(CLIENT_MAINTENANCE_ON, "db2"), "it cannot be reached");
}

/* No judge of the leader knows these. */
static void rules_of_the_state_refuse(void **state)
{
    (void)state;
    assert_both_refused(request(CLIENT_MAINTENANCE_ON, "db9"), "has no server \"db9\"");
    assert_int_equal(real(request(CLIENT_JOB, "db4")), CLIENT_OK);
    assert_both_refused(request(CLIENT_JOB, "db4"), "db4 has a job already");
    assert_action("server cancel", "db4", "", "");
    assert_int_equal(real(request(CLIENT_MAINTENANCE_ON, "")), CLIENT_OK);
    assert_action("cluster resume", "", "shop is in maintenance", "");
}

static void rebuild_names_donor_method_and_space(void **state)
{
    (void)state;
    struct client_request r = request(CLIENT_JOB, "db2");
    assert_step(r, "db2 gets a copy of 500 MB from db3, by mariadb-backup");
    assert_has(answer.json, "the copy needs 684 MB, and db2 has 900 MB free");
    assert_has(answer.json, "the old data (500 MB) is deleted");
    (void)TEXT_COPY(hosts[DB2].report.version, "11.4.2-MariaDB");
    assert_step(r, "by a dump, because their versions differ");
    (void)TEXT_COPY(hosts[DB2].report.version, "10.6.2-MariaDB");
    assert_int_equal(dry(r), CLIENT_REFUSED);
    assert_has(answer.text, "install that version");
    assert_both_refused(request(CLIENT_JOB, "db1"), "it is the master");

    r = request(CLIENT_JOB, "db4");
    hosts[DB4].report.gauges.free_bytes = 300 * MB;
    assert_int_equal(dry(r), CLIENT_REFUSED);
    assert_action("server rebuild", "db4", "the copy needs 684 MB, and db4 has 300 MB free", "discard");
    r.job.flags = JOB_DISCARDS;
    assert_step(r, "the old data of db4 (500 MB) is deleted first");
}

static void add_is_checked_before_it_declares(void **state)
{
    (void)state;
    struct client_request r = request(CLIENT_SERVER_ADD, "db5"), other = r;
    assert_both_refused(request(CLIENT_SERVER_ADD, "db2"), "is a server of shop already");
    assert_both_refused(request(CLIENT_SERVER_ADD, "d b"), "is not a name");
    assert_both_refused(request(CLIENT_SERVER_ADD, "db6"), "no agent reports for db6");
    (void)TEXT_COPY(other.text, "127.0.0.1:3312");
    assert_both_refused(other, "is the address of db2");
    (void)TEXT_COPY(other.text, "nowhere:port");
    assert_both_refused(other, "is no address");
    other = r;
    (void)TEXT_COPY(other.job.peer, "db2");
    assert_both_refused(other, "is not its last semi-sync replica");
    hosts[STRAY].report.gauges.free_bytes = MB;
    assert_both_refused(r, "make room");
    assert_action("server add", "", "make room", "");
    hosts[STRAY].report.gauges.free_bytes = 900 * MB;
    assert_step(r, "db5 replicates from db1");
    assert_null(strstr(answer.json, "old data"));
    hosts[STRAY].report.gauges.has_data = true;
    assert_both_refused(r, "has databases");
    assert_int_equal(shop->servers_n, 4);

    r.anyway = true;
    assert_step(r, "db5 is declared in shop at 127.0.0.1:3315");
    assert_has(answer.json, "with server_id 1001");
    assert_has(answer.json, "the old data (500 MB) is kept");
    assert_action("server add", "", "", "");
    assert_int_equal(real(r), CLIENT_OK);
    assert_string_equal(shop->servers[STRAY].address, "127.0.0.1:3315");
}

static void assert_to_be_repeated(struct client_request r)
{
    assert_int_equal(dry(r), CLIENT_REFUSED);
    assert_has(answer.json, "\"result\":\"busy\"");
    assert_int_equal(real(r), CLIENT_REFUSED);
    assert_has(answer.json, "\"result\":\"busy\"");
}

/* Agents connect again when a file of their certificates changes: each `regent pki issue` writes the CRL. */
static void agent_between_two_connections_is_waited_for(void **state)
{
    (void)state;
    struct client_request add = request(CLIENT_SERVER_ADD, "db5");
    for (unsigned i = DB1; i <= DB4; i++) hosts[i].is_connected = false, hosts[i].age_ms = 1200;
    assert_to_be_repeated(add);
    assert_to_be_repeated(request(CLIENT_JOB, "db4"));
    for (unsigned i = DB1; i <= DB4; i++) hosts[i].age_ms = 6000;
    assert_both_refused(add, "there is no donor");
    assert_both_refused(request(CLIENT_JOB, "db4"), "it has no agent");
    assert_has(answer.text, "by hand: regent server rejoin shop db4 --rebuild");

    for (unsigned i = DB1; i <= DB4; i++) hosts[i].is_connected = true, hosts[i].age_ms = 0;
    hosts[STRAY].is_connected = false;
    add.number = 2000;
    assert_to_be_repeated(add);
    add.number = 4000;
    assert_both_refused(add, "no agent reports for db5");
    assert_int_equal(shop->servers_n, 4);
}

/* A host that was replaced has no data, so the managers keep starting its server. */
static void rebuild_waits_for_the_end_of_a_start(void **state)
{
    (void)state;
    struct client_request rebuild = request(CLIENT_JOB, "db4");
    assert_int_equal(real(rebuild), CLIENT_OK);
    shop->servers[DB4].job.kind = JOB_START;
    rebuild.number = 2000;
    assert_int_equal(real(rebuild), CLIENT_REFUSED);
    assert_has(answer.json, "\"result\":\"busy\"");
    rebuild.number = 20000;
    assert_int_equal(real(rebuild), CLIENT_REFUSED);
    assert_has(answer.json, "\"awaits_start\":true");
    rebuild.number = 30000;
    assert_both_refused(rebuild, "db4 has a job already (start)");
}

/* As right after `server add` has declared the server: the managers then restart their observation. */
static void rebuild_waits_for_an_open_master(void **state)
{
    (void)state;
    struct client_request rebuild = request(CLIENT_JOB, "db4");
    lose(DB1);
    rebuild.number = 2000;
    assert_int_not_equal(real(rebuild), CLIENT_OK);
    assert_has(answer.json, "\"result\":\"busy\"");
    rebuild.number = 4800;
    assert_both_refused(rebuild, "the leader reaches no writable master");
}

static void actions_of_a_healthy_cluster(void **state)
{
    (void)state;
    hosts[STRAY].is_connected = false;
    assert_action("switchover", "", "", "");
    assert_int_equal(json_array_size(json_object_get(json, "actions")), 15 + 4 * 15);
    assert_int_equal(json_integer_value(json_object_get(json, "epoch")), 1);
    assert_action("switchover", "db1", "it is the master", "");
    assert_action("switchover", "db4", "", ""); /* The plans that were tried before it are gone. */
    assert_action("maintenance on", "db1", "", "");
    assert_action("maintenance off", "db2", "db2 is not in maintenance", "");
    assert_action("cluster pause", "", "", "");
    assert_action("cluster resume", "", "shop is not paused", "");
    assert_action("ack", "", "shop is not braked", "");
    assert_action("server add", "", "no new host waits", "");
    assert_action("server rejoin", "db2", "db2: it is not quarantined", "");
    assert_action("server rebuild", "db1", "db1: it is the master", "");
    assert_action("server cancel", "db3", "no job runs on db3", "");
    shop->paused = shop->is_braked = true;
    assert_action("cluster pause", "", "shop is paused already", "");
    assert_action("cluster resume", "", "", "");
    assert_action("ack", "", "", "");
}

static void actions_of_an_agent(void **state)
{
    (void)state;
    assert_action("agent forget", "db4", "no agent of db4 is known", "");
    shop->servers[DB4].agent = AGENT_KNOWN;
    assert_action("agent forget", "db4", "its agent is connected", "");
    assert_action("server start", "db4", "db4 runs already", "");
    assert_action("server stop", "db4", "", "");
    assert_action("server restart", "db1", "", "");
    assert_action("backup take", "", "", "");
    assert_action("backup prove", "", "only a backup in a store is proven", "");
    assert_action("backup take", "db1", "a backup would delay commits", "");
    assert_action("backup restore", "db4", "has no backup", "");
    hosts[DB4].report.gauges.backups_n = 1;
    (void)TEXT_COPY(hosts[DB4].report.gauges.backups[0].name, "monday");
    assert_action("backup restore", "db4", "", "");
    hosts[DB4].report.is_running = false;
    assert_action("server start", "db4", "", "");
    hosts[DB4].is_connected = false;
    assert_action("server stop", "db4", "db4 has no agent", "");
    lose(DB2);
    assert_action("server stop", "db1", "cannot be switched over", "");
}

static void actions_that_end_something(void **state)
{
    (void)state;
    assert_action("server trust", "db3", "it is not quarantined", "");
    assert_action("server enrol", "db3", "db3 is registered already", "");
    assert_false(json_is_true(json_object_get(action("adopt", ""), "possible")));
    assert_action("verify", "", "", "");
    assert_action("verification cancel", "", "no verification of shop runs", "");
    assert_action("plan abort", "", "no plan runs", "");
    assert_int_equal(real(request(CLIENT_SWITCHOVER, "")), CLIENT_OK);
    assert_action("plan abort", "", "", "");
}

static void failover_names_its_option(void **state)
{
    (void)state;
    lose(DB1);
    assert_action("failover", "", "", "");
    assert_action("switchover", "", "does not answer", "");
    lose(DB2);
    assert_action("failover", "", "an acknowledged write could be lost", "accept_loss");
    assert_action("failover", "db2", "db2 cannot be promoted", "");
}

static void ndb_can_only_pause(void **state)
{
    json_t *one;
    size_t i;
    (void)state;
    shop->flavour = FLAVOUR_NDB;
    shop->master = shop->backup = FSM_SERVER_NONE;
    shop->epoch = shop->epoch_used = shop->reigns_n = 0;
    assert_action("server add", "", "is an NDB cluster", "");
    assert_action("maintenance on", "db1", "is an NDB cluster", "");
    json_array_foreach(json_object_get(json, "actions"), i, one)
    {
        bool is_pause = text_equal(json_string_value(json_object_get(one, "command")), "cluster pause");
        assert_int_equal(json_is_true(json_object_get(one, "possible")), is_pause);
    }
}

static void unseen_cluster_and_lost_leader(void **state)
{
    (void)state;
    struct client_request r = request(CLIENT_ACTIONS, "");
    h->blind = true;
    assert_action("switchover", "", "has seen nothing", "");
    assert_action("server add", "", "has not read the servers", "");
    assert_int_not_equal(dry(request(CLIENT_JOB, "db2")), CLIENT_OK);
    assert_has(answer.json, "\"result\":\"busy\"");
    h->node.established = false;
    r.stale_ok = true;
    assert_int_equal(look(r), CLIENT_NO_LEADER);
    assert_null(json);
}

static void removals_name_their_steps(void **state)
{
    (void)state;
    struct client_request r = {.op = CLIENT_SERVER_CHANGE, .cluster = "shop", .server = "db2",
                               .act = SERVER_ACT_LEAVE, .leaving = FSM_LEAVE_ASKED};
    assert_int_equal(dry(r), CLIENT_OK);
    assert_non_null(strstr(answer.json, "db2 stops being a semi-sync replica"));
    assert_null(strstr(answer.json, "WARNING"));
    (void)TEXT_COPY(r.server, "db1");
    assert_int_equal(dry(r), CLIENT_REFUSED);
    (void)TEXT_COPY(r.server, "db9");
    assert_int_equal(dry(r), CLIENT_FAILED);
    r = (struct client_request){.op = CLIENT_SERVER_CHANGE, .cluster = "shop", .server = "db3", .text = "reports",
                                .act = SERVER_ACT_RENAME, .dry_run = true};
    assert_int_equal(look(r), CLIENT_FAILED);
    assert_int_equal(dry(request(CLIENT_CLUSTER_REMOVE, "")), CLIENT_OK);
    assert_non_null(strstr(answer.json, "no failover happens"));
    struct fsm_job *job = &shop->servers[2].job, idle = *job;
    *job = (struct fsm_job){.kind = JOB_REBUILD, .state = PLAN_STATE_RUNNING, .token = 1};
    assert_int_equal(dry(request(CLIENT_CLUSTER_REMOVE, "")), CLIENT_REFUSED);
    assert_non_null(strstr(answer.text, "regent server cancel shop db3"));
    *job = idle;
}

static bool has_seed(const char *file, const char *group)
{
    return text_equal(file, shop->defaults_file) && text_equal(group, shop->group);
}

/* The restored master would take only the leader's passwords. */
static void restore_of_a_cluster_is_refused_during_a_rotation(void **state)
{
    (void)state;
    struct client_request r = request(CLIENT_JOB, "");
    r.job.flags = JOB_FROM_STORE | JOB_RESTORES_CLUSTER;
    h->state.version = h->node.version = FSM_VERSION_BACKUPS;
    (void)TEXT_COPY(shop->backup_store, "/backups");
    for (unsigned i = 0; i < HOSTS_N; i++) hosts[i].report.can_use_store = true;
    h->world.is_rotating = has_seed;
    assert_int_equal(real(r), CLIENT_REFUSED);
    assert_has(answer.text, "regent cluster accounts shop --rotate");
    r.anyway = true;
    assert_both_refused(r, "change of passwords is unfinished");
    assert_int_equal(dry(request(CLIENT_JOB, "db4")), CLIENT_OK);
    h->world.is_rotating = NULL;
    assert_int_equal(real(r), CLIENT_OK);
}

/* The undo cancels the restart that runs, so the command must not follow it as if it were its own. */
static void restart_is_refused_while_a_change_of_options_is_undone(void **state)
{
    (void)state;
    h->state.version = h->node.version = 3;
    shop->roll = (struct fsm_roll){.id = 9, .token = 9, .state = PLAN_STATE_RUNNING};
    shop->options_change = (struct fsm_options_change){.id = 7, .token = 10, .restart_token = 8, .step = OPTIONS_UNDO};
    assert_both_refused(request(CLIENT_CLUSTER_RESTART, ""), "the options of shop are being changed");
    shop->options_change.step = OPTIONS_UNDONE;
    assert_int_equal(real(request(CLIENT_CLUSTER_RESTART, "")), CLIENT_OK);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(maintenance_names_its_steps),
        TEST(master_that_cannot_hand_over_is_refused),
        TEST(rules_of_the_state_refuse),
        TEST(rebuild_names_donor_method_and_space),
        TEST(add_is_checked_before_it_declares),
        TEST(agent_between_two_connections_is_waited_for),
        TEST(rebuild_waits_for_the_end_of_a_start),
        TEST(rebuild_waits_for_an_open_master),
        TEST(restore_of_a_cluster_is_refused_during_a_rotation),
        TEST(restart_is_refused_while_a_change_of_options_is_undone),
        TEST(removals_name_their_steps),
        TEST(actions_of_a_healthy_cluster),
        TEST(actions_of_an_agent),
        TEST(actions_that_end_something),
        TEST(failover_names_its_option),
        TEST(ndb_can_only_pause),
        TEST(unseen_cluster_and_lost_leader),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
