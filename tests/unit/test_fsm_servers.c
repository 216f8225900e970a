/* Servers are added, renamed, moved and removed: fsm/apply_server.c, fsm/renumber.c. */
#include "fsm/channel.h"
#include "fsm_fixture.h"
#include "proto/convert.h"

enum { GONE = FSM_LEAVE_ASKED | FSM_LEAVE_GONE };

static void raise_version(struct fixture *x)
{
    x->command.kind = CMD_VERSION;
    x->command.u.version = (struct fsm_cmd_version){1, 2};
    fixture_ok(x);
}

static struct fixture *enrolled(void **arg)
{
    fixture_enrolled(*arg);
    raise_version(*arg);
    return *arg;
}

static struct fixture *change(struct fixture *x, enum fsm_server_act act, const char *server, const char *to)
{
    x->command.kind = CMD_SERVER_CHANGE;
    x->command.u.server_change = (struct fsm_cmd_server_change){.cluster = "shop", .act = act};
    (void)TEXT_COPY(x->command.u.server_change.server, server);
    (void)TEXT_COPY(x->command.u.server_change.to, to);
    return x;
}

static struct fixture *leave(struct fixture *x, const char *server, uint32_t leaving)
{
    change(x, SERVER_ACT_LEAVE, server, "")->command.u.server_change.leaving = leaving;
    return x;
}

static struct fixture *rebuilt(struct fixture *x, const char *server, uint32_t server_id)
{
    change(x, SERVER_ACT_ENROL, server, "")->command.u.server_change.server_id = server_id;
    return x;
}

/* A manager that starts from a snapshot has the same bytes (S4). */
static void assert_snapshot_is_equal(struct fixture *x)
{
    struct err e = {0};
    void *data;
    size_t size;
    assert_int_equal(proto_snapshot_encode(x->state, &data, &size), 0);
    assert_int_equal(proto_snapshot_decode(x->before, data, size, &e), 0);
    assert_true(memcmp(x->before, x->state, sizeof(*x->state)) == 0);
    free(data);
}

static void remove_server(struct fixture *x, const char *server, uint32_t leaving)
{
    fixture_ok(leave(x, server, leaving));
    assert_snapshot_is_equal(x);
    fixture_ok(change(x, SERVER_ACT_DROP, server, ""));
    assert_int_equal(fsm_server_find(fixture_shop(x), server), FSM_SERVER_NONE);
    assert_snapshot_is_equal(x);
}

static struct fixture *give_devices(struct fixture *x, const char *of_db3, const char *of_db4)
{
    struct fsm_cluster_spec *spec = fixture_spec(x, false);
    (void)TEXT_COPY(spec->servers[DB3].device, of_db3);
    (void)TEXT_COPY(spec->servers[DB4].device, of_db4);
    return x;
}

static void device_belongs_to_one_server_and_one_address(void **arg)
{
    struct fixture *x = *arg;
    fixture_enrolled(x);
    fixture_refused(give_devices(x, "bmc-3", ""), FSM_UNKNOWN, "needs version 2");
    raise_version(x);
    fixture_refused(give_devices(x, "../bmc", ""), FSM_INVALID, "cannot be its device");
    fixture_refused(give_devices(x, "bmc", "bmc"), FSM_INVALID, "the same device");
    fixture_ok(give_devices(x, "bmc-3", "bmc-4"));
    assert_string_equal(fixture_last_event(x)->kind, "cluster.apply");
    assert_snapshot_is_equal(x);
    fixture_ok(change(x, SERVER_ACT_MOVE, "db3", "elsewhere:3306"));
    assert_string_equal(fixture_last_event(x)->kind, "device.dropped");
    assert_string_equal(fixture_shop(x)->servers[DB3].device, "");
    assert_string_equal(fixture_shop(x)->servers[DB4].device, "bmc-4");
}

static void changes_need_an_enrolled_idle_cluster(void **arg)
{
    struct fixture *x = *arg;
    fixture_refused(leave(x, "db4", GONE), FSM_UNKNOWN, "needs version 2");
    raise_version(x);
    fixture_refused(leave(x, "db4", GONE), FSM_NOT_FOUND, "no cluster");
    fixture_spec(x, true);
    fixture_ok(x);
    fixture_refused(leave(x, "db4", GONE), FSM_INVALID, "not registered yet");
    fixture_begin(x, PLAN_ENROL);
    fixture_ok(x);
    fixture_refused(leave(x, "db4", GONE), FSM_BUSY, "wait until it ends");
}

static void removed_server_frees_its_place(void **arg)
{
    struct fixture *x = enrolled(arg);
    fixture_refused(change(x, fsm_server_act_none, "db4", ""), FSM_INVALID, "no such change");
    fixture_refused(change(x, SERVER_ACT_ENROL, "new", ""), FSM_NOT_FOUND, "needs its address");
    fixture_refused(change(x, SERVER_ACT_ENROL, "a b", "h:1"), FSM_INVALID, "not a name");
    fixture_refused(change(x, SERVER_ACT_ENROL, "new", "h"), FSM_INVALID, "not host:port");
    fixture_refused(change(x, SERVER_ACT_ENROL, "new", "127.0.0.1:3302"), FSM_EXISTS, "address of db2");
    fixture_refused(change(x, SERVER_ACT_ENROL, "db4", "h:1"), FSM_EXISTS, "server move");
    for (char c = 'a'; fixture_shop(x)->servers_n < FSM_SERVERS_MAX; c++) {
        fixture_ok(change(x, SERVER_ACT_ENROL, (char[]){c, 0}, (char[]){c, ':', '1', 0}));
    }
    fixture_refused(change(x, SERVER_ACT_ENROL, "new", "new:1"), FSM_FULL, "server remove");
    remove_server(x, "db3", FSM_LEAVE_ASKED);
    fixture_ok(change(x, SERVER_ACT_ENROL, "new", "new:1"));
    assert_int_equal(fixture_shop(x)->servers[FSM_SERVERS_MAX - 1].state, SERVER_NEW);
    remove_server(x, "new", FSM_LEAVE_ASKED);
}

static void only_a_rebuilt_server_leaves_quarantine_by_enrol(void **arg)
{
    struct fixture *x = enrolled(arg);
    fixture_server_state(x, "db3", SERVER_QUARANTINED, "diverged");
    fixture_ok(x);
    fixture_ok(leave(x, "db3", GONE));
    fixture_ok(change(x, SERVER_ACT_ENROL, "db3", ""));
    fixture_refused(change(x, SERVER_ACT_DROP, "db3", ""), FSM_INVALID, "no operator has asked");
    fixture_refused(rebuilt(x, "db3", 0), FSM_UNSAFE, "rebuild it");
    fixture_refused(rebuilt(x, "db3", 4), FSM_UNSAFE, "server_id of db4");
    fixture_refused(rebuilt(x, "db1", 9), FSM_UNSAFE, "is the master");
    fixture_ok(rebuilt(x, "db3", 9));
    assert_int_equal(fixture_shop(x)->servers[DB3].state, SERVER_MEMBER);
    assert_int_equal(fixture_shop(x)->servers[DB3].server_id, 9);
}

static void name_and_address_change_and_identity_stays(void **arg)
{
    struct fixture *x = enrolled(arg);
    char too_long[FSM_NAME_SIZE + 1] = "";
    memset(too_long, 'n', FSM_NAME_SIZE);
    fixture_refused(change(x, SERVER_ACT_RENAME, "db1", too_long), FSM_INVALID, "not a name");
    fixture_refused(change(x, SERVER_ACT_RENAME, "db1", "db2"), FSM_EXISTS, "another name");
    fixture_ok(change(x, SERVER_ACT_RENAME, "db1", "a"));
    fixture_refused(change(x, SERVER_ACT_MOVE, "db1", "h:1"), FSM_NOT_FOUND, "no server");
    fixture_refused(change(x, SERVER_ACT_MOVE, "db2", "127.0.0.1:3301"), FSM_EXISTS, "address of a");
    fixture_refused(change(x, SERVER_ACT_MOVE, "a", "h:1"), FSM_UNSAFE, "cluster pause");
    x->state->clusters[0].paused = true;
    fixture_ok(change(x, SERVER_ACT_MOVE, "a", "h:1"));
    assert_string_equal(fixture_shop(x)->servers[DB1].identity, "identity-1");
    assert_int_equal(fixture_shop(x)->version, x->index);
    assert_snapshot_is_equal(x);
}

static void source_of_a_channel_stays_a_server_that_exists(void **arg)
{
    struct fixture *x = enrolled(arg);
    x->command.kind = CMD_VERSION;
    x->command.u.version = (struct fsm_cmd_version){2, 3};
    fixture_ok(x);
    struct fsm_cluster *reader = &x->state->clusters[1];
    *reader = *fixture_shop(x);
    (void)TEXT_COPY(reader->name, "reports");
    reader->channels[reader->channels_n++].spec =
        (struct fsm_channel_spec){"feed", "shop", "reports", POSITIONING_GTID, "db4", .timeout_ms = FSM_LOST_MAX_MS};
    fsm_graph_update(x->state);
    fixture_ok(change(x, SERVER_ACT_RENAME, "db3", "other"));
    fixture_ok(change(x, SERVER_ACT_RENAME, "db4", "feeder"));
    assert_string_equal(reader->channels[0].spec.source, "feeder");
    fixture_ok(leave(x, "feeder", GONE));
    fixture_ok(change(x, SERVER_ACT_DROP, "feeder", ""));
    assert_string_equal(reader->channels[0].spec.source, FSM_SOURCE_ACKER);
}

static void acker_is_deleted_only_when_gone_and_replaced(void **arg)
{
    struct fixture *x = enrolled(arg);
    const struct fsm_reign *reign = fsm_reign_current(fixture_shop(x));
    fixture_refused(leave(x, "db1", GONE), FSM_UNSAFE, "it is the master");
    fixture_refused(leave(x, "db2", 0xff), FSM_INVALID, "no operator has asked");
    fixture_ok(leave(x, "db2", GONE));
    fixture_refused(change(x, SERVER_ACT_DROP, "db2", ""), FSM_UNSAFE, "no other server acknowledges");
    fixture_begin(x, PLAN_ATTACH)->acker = DB4;
    fixture_ok(x);
    fixture_all_started(fixture_step(x, STEP_ESTABLISH)->started_s);
    fixture_ok(x);
    fixture_step(x, STEP_DONE);
    fixture_ok(x);
    fixture_ok(leave(x, "db2", FSM_LEAVE_ASKED));
    fixture_refused(change(x, SERVER_ACT_DROP, "db2", ""), FSM_UNSAFE, "may still acknowledge");
    assert_true(reign->lossless);
    remove_server(x, "db2", GONE);
    assert_false(reign->lossless); /* A7 */
    assert_non_null(fixture_event(x, "reign.unproven"));
    assert_int_equal(reign->k, 1);
    assert_int_equal(reign->ackers, FSM_BIT(fsm_server_find(fixture_shop(x), "db4")));
}

static void servers_of_other_reigns_stay(void **arg)
{
    struct fixture *x = enrolled(arg);
    fixture_failover_until(x, STEP_OPEN);
    fixture_end(x, PLAN_STATE_FAILED);
    fixture_ok(x);
    fixture_refused(leave(x, "db2", GONE), FSM_UNSAFE, "did not finish");
    fixture_refused(leave(x, "db3", GONE), FSM_UNSAFE, "did not finish");
}

static void given_up_reign_ends_with_its_master(void **arg)
{
    struct fixture *x = enrolled(arg);
    struct fsm_cluster *shop = &x->state->clusters[0];
    fixture_failover_until(x, STEP_DONE);
    shop->reigns[shop->reigns_n].epoch = 1;
    shop->reigns[shop->reigns_n++].loss_accepted = true;
    fixture_refused(leave(x, "db1", FSM_LEAVE_ASKED), FSM_UNSAFE, "--gone");
    remove_server(x, "db1", GONE);
    assert_int_equal(shop->reigns_n, 1);
}

static void places_follow_their_servers(void **arg)
{
    struct fixture *x = enrolled(arg);
    const struct fsm_cluster *shop = fixture_shop(x);
    const struct fsm_plan *failover = &x->state->plans[1];
    fixture_ok(leave(x, "db2", FSM_LEAVE_ASKED));
    fixture_failover_until(x, STEP_DONE);
    assert_int_equal(shop->servers[DB2].leaving, 0);
    x->state->clusters[0].boots_open = FSM_BIT(DB1) | FSM_BIT(DB4);
    remove_server(x, "db1", GONE);
    assert_int_equal(shop->boots_open, FSM_BIT(2));
    assert_true(shop->master == 0 && shop->backup == 1 && shop->servers[0].declared == ROLE_MASTER);
    assert_true(shop->reigns[0].lossless && shop->reigns[0].ackers == FSM_BIT(1));
    assert_int_equal(shop->reigns[0].started_s[1], 1000 + DB3);
    assert_true(failover->from == FSM_SERVER_NONE && failover->to == 0 && failover->acker == 1);
    assert_true(failover->found[0].set && failover->revoked == FSM_BIT(0));
    fixture_begin(x, PLAN_FAILOVER)->to = DB3; /* Made before the removal: it would promote db4. */
    fixture_refused(x, FSM_STALE, "removed just now");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        FSM_TEST(changes_need_an_enrolled_idle_cluster),
        FSM_TEST(removed_server_frees_its_place),
        FSM_TEST(only_a_rebuilt_server_leaves_quarantine_by_enrol),
        FSM_TEST(name_and_address_change_and_identity_stays),
        FSM_TEST(device_belongs_to_one_server_and_one_address),
        FSM_TEST(source_of_a_channel_stays_a_server_that_exists),
        FSM_TEST(acker_is_deleted_only_when_gone_and_replaced),
        FSM_TEST(servers_of_other_reigns_stay),
        FSM_TEST(given_up_reign_ends_with_its_master),
        FSM_TEST(places_follow_their_servers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
