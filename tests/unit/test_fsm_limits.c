/* The limits of a group: set, reached, and lowered. */
#include "tests/unit/limits_fixture.h"

/* A manager that has restored a snapshot must have the bytes of one that has applied each command (S4). */
static void assert_restores(struct fixture *x)
{
    struct err e = {0};
    void *data;
    size_t size;
    assert_int_equal(proto_snapshot_encode(x->state, &data, &size), 0);
    if (proto_snapshot_decode(x->before, data, size, &e) != 0) fail_msg("%s", e.text);
    assert_true(memcmp(x->before, x->state, sizeof *x->state) == 0);
    free(data);
}

static void assert_events(struct fixture *x, unsigned kept_n)
{
    const struct fsm_state *s = x->state;
    assert_int_equal(s->events_n - fsm_events_first(s), kept_n);
    for (uint64_t n = fsm_events_first(s); n < s->events_n; n++) {
        const struct fsm_event *event = fsm_event_at(s, n);
        if (text_equal(event->kind, "note")) assert_int_equal(strtoull(PHRASE_SHOWN(event->text), NULL, 10), n);
        assert_int_equal(fsm_events_from(s, event->index), n);
    }
    assert_int_equal(fsm_events_from(s, 0), fsm_events_first(s));
    assert_int_equal(fsm_events_from(s, s->index + 1), s->events_n);
    assert_restores(x);
}

static void version_1_has_fixed_limits(void **arg)
{
    struct fixture *x = *arg;
    fixture_refused(limit(x, LIMIT_EVENTS, 2048), FSM_UNKNOWN, "needs version 2");
    grow_to(x, FSM_BLOCK_PLACES);
    assert_false(fsm_events_need_room(x->state));
    fixture_refused(further_cluster(x), FSM_FULL, "\"clusters\" is 64 until all managers are upgraded");
    assert_true(fsm_events_need_room(upgraded(x)->state));
}

static void values_lie_between_what_exists_and_the_ceiling(void **arg)
{
    struct fixture *x = upgraded(*arg);
    grow_to(x, 40);
    fixture_refused(limit(x, LIMIT_CLUSTERS, 39), FSM_INVALID, "\"clusters\" cannot be below 40: the group has");
    fixture_refused(limit(x, LIMIT_SERVERS, 3), FSM_INVALID, "\"servers\" cannot be below 4");
    fixture_refused(limit(x, LIMIT_EVENTS, 1023), FSM_INVALID, "\"events\" cannot be below 1024");
    fixture_refused(limit(x, LIMIT_PLANS, 79), FSM_INVALID, "\"plans\" cannot be below 80");
    fixture_refused(limit(x, LIMIT_PLANS, 79), FSM_INVALID, "40 clusters share it, and each needs room for 2 plans");
    for (enum fsm_limit i = 0; i < FSM_LIMITS_N; i++) {
        fixture_refused(limit(x, i, fsm_limit_ceiling(i) + 1), FSM_INVALID, "its ceiling");
        fixture_ok(limit(x, i, fsm_limit_ceiling(i)));
        fixture_ok(limit(x, i, fsm_limit_lowest(x->state, i)));
    }
    fixture_refused(limit(limit(x, LIMIT_CLUSTERS, 100), LIMIT_PLANS, 1), FSM_INVALID, "plans"); /* Sets neither. */
    assert_restores(x);
    fixture_ok(limit(limit(x, LIMIT_CLUSTERS, FSM_LIMIT_DEFAULT), LIMIT_SERVERS, 8));
    assert_string_equal(PHRASE_SHOWN(fixture_last_event(x)->text),
                        "limits have changed: clusters from 40 to 255 (default), servers from 4 to 8");
    uint64_t events_n = x->state->events_n;
    fixture_ok(limit(x, LIMIT_SERVERS, 8));
    assert_int_equal(x->state->events_n, events_n);
}

static void cluster_beyond_a_limit_is_refused(void **arg)
{
    struct fixture *x = upgraded(*arg);
    fixture_ok(limit(limit(x, LIMIT_CLUSTERS, 1), LIMIT_PLANS, 64));
    grow_to(x, 1);
    fixture_refused(further_cluster(x), FSM_FULL, "the group has 1 cluster already, and the limit \"clusters\" is 1: "
                                                  "raise it with `regent limits set clusters=2` (at most 255)");
    fixture_ok(limit(x, LIMIT_CLUSTERS, FSM_LIMIT_DEFAULT));
    grow_to(x, 32);
    fixture_refused(further_cluster(x), FSM_FULL, "\"plans\" is 64: raise it with `regent limits set plans=default`");
    fixture_ok(limit(x, LIMIT_PLANS, FSM_LIMIT_DEFAULT));
    grow_to(x, FSM_CLUSTERS_MAX);
    fixture_refused(further_cluster(x), FSM_FULL, "is 255, which is its ceiling: remove a cluster, or use another");
}

static void enrol_fifth(struct fixture *x)
{
    x->command.kind = CMD_SERVER_CHANGE;
    x->command.u.server_change =
        (struct fsm_cmd_server_change){.cluster = "shop", .server = "db5", .act = SERVER_ACT_ENROL, .to = "db5:1"};
}

static void server_beyond_the_limit_is_refused(void **arg)
{
    static const char said[] = "shop would have 5 servers, and the limit \"servers\" is 4: raise it with `regent "
                               "limits set servers=5` (at most 16)";
    struct fixture *x = upgraded(*arg);
    fixture_ok(limit(x, LIMIT_SERVERS, 4));
    fixture_server(fixture_spec(x, true), "db5", "db5:1", ROLE_REPLICA);
    fixture_refused(x, FSM_FULL, said);
    fixture_enrolled(x);
    fixture_server(fixture_spec(x, false), "db5", "db5:1", ROLE_REPLICA);
    fixture_refused(x, FSM_FULL, said);
    enrol_fifth(x);
    fixture_refused(x, FSM_FULL, said);
    fixture_ok(limit(x, LIMIT_SERVERS, 5));
    enrol_fifth(x);
    fixture_ok(x);
}

/* Each change adds an event itself. */
static void youngest_events_outlast_each_change_of_size(void **arg)
{
    static const struct {
        unsigned added_n, room, kept_n;
    } steps[] = {{10, 1500, 12},   {1700, 2000, 1501}, {100, 1024, 1024}, {700, 1025, 1025},
                 {1024, 16384, 1026}, {16000, 3001, 3001}, {0, 1024, 1024},   {1023, 4096, 1025}};
    struct fixture *x = upgraded(*arg);
    for (size_t i = 0; i < ARRAY_LEN(steps); i++) {
        add_events(x, steps[i].added_n);
        fixture_ok(limit(x, LIMIT_EVENTS, steps[i].room));
        assert_string_equal(fixture_last_event(x)->kind, "limits.changed");
        assert_events(x, steps[i].kept_n);
    }
}

static void room_of_events_follows_the_clusters_unless_it_is_set(void **arg)
{
    struct fixture *x = upgraded(*arg);
    grow_to(x, 32);
    assert_false(fsm_events_need_room(x->state));
    grow_to(x, 250);
    assert_int_equal(fsm_events_room(x->state), 1024); /* Logs from before there were limits replay as they did. */
    assert_true(fsm_events_need_room(x->state));
    fixture_ok(limit(x, LIMIT_EVENTS, 0));
    assert_string_equal(PHRASE_SHOWN(fixture_last_event(x)->text),
                        "limits have changed: events from 1024 to 8192 (default)");
    assert_false(fsm_events_need_room(x->state));
    for (unsigned i = 0; i < 40; i++) {
        x->command.kind = CMD_CLUSTER_REMOVE;
        (void)TEXT_COPY(x->command.u.cluster_remove.cluster, x->state->clusters[i].name);
        quickly(x);
    }
    fixture_ok(limit(x, LIMIT_SERVERS, 8));
    assert_int_equal(fsm_events_room(x->state), 8192);
    fixture_ok(limit(x, LIMIT_EVENTS, 1024));
    assert_false(fsm_events_need_room(x->state));
    fixture_ok(limit(x, LIMIT_EVENTS, FSM_LIMIT_DEFAULT));
    assert_int_equal(fsm_events_room(x->state), 7168);
}

static uint64_t begin_enrolment(struct fixture *x, const char *cluster)
{
    struct fsm_cmd_plan_begin *c = fixture_begin(x, PLAN_ENROL);
    (void)TEXT_COPY(c->cluster, cluster);
    c->epoch = 0;
    quickly(x);
    return x->result.value;
}

static void fail_enrolments(struct fixture *x, uint64_t *tokens, unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        tokens[i] = begin_enrolment(x, "c001");
        fixture_end(x, PLAN_STATE_FAILED)->token = tokens[i];
        quickly(x);
    }
}

static void oldest_plans_are_dropped_but_no_proof_and_none_that_runs(void **arg)
{
    struct fixture *x = upgraded(*arg);
    uint64_t tokens[100];
    fixture_enrolled(x);
    fixture_failover_until(x, STEP_DONE);
    const struct fsm_plan *failover = &x->state->plans[1];
    grow_to(x, 3);
    uint64_t running = begin_enrolment(x, "c002");
    fail_enrolments(x, tokens, 100);
    fixture_ok(limit(x, LIMIT_PLANS, 64));
    assert_int_equal(x->result.dropped_plans_n, 37);
    for (unsigned round = 0; round < 3; round++) {
        for (unsigned i = 0; i < 100; i++) assert_int_equal(fsm_plan_find(x->state, tokens[i]) != NULL, i >= 36);
        assert_non_null(fsm_plan_find(x->state, running));
        assert_int_equal(failover->kind, PLAN_FAILOVER);
        assert_int_equal(fsm_limit_used(x->state, LIMIT_PLANS), 66);
        assert_restores(x);
        fail_enrolments(x, tokens, 100);
    }
    fixture_ok(limit(x, LIMIT_PLANS, FSM_LIMIT_DEFAULT));
    fail_enrolments(x, tokens, 62);
    assert_int_equal(fsm_limit_used(x->state, LIMIT_PLANS), FSM_PLANS_MAX);
}

static void assert_unreadable(struct fixture *x, const char *text)
{
    struct err e = {0};
    void *data;
    size_t size;
    assert_int_equal(proto_snapshot_encode(x->state, &data, &size), 0);
    assert_int_not_equal(proto_snapshot_decode(x->before, data, size, &e), 0);
    if (strstr(e.text, text) == NULL) fail_msg("%s", e.text);
    free(data);
}

static void assert_readable_but_broken(struct fixture *x, const char *text)
{
    assert_restores(x);
    assert_non_null(strstr(fsm_invariant(x->state), text));
}

static void snapshot_with_impossible_limits_is_refused(void **arg)
{
    struct fixture *x = *arg;
    struct fsm_state *s = x->state;
    grow_to(x, 2);
    s->limits[LIMIT_CLUSTERS] = 5;
    assert_unreadable(x, "version 1 has no limits");
    s->limits[LIMIT_CLUSTERS] = 0;
    s->events_room = 2000;
    assert_unreadable(x, "version 1 has no limits");
    s->events_room = 0;
    upgraded(x)->state->limits[LIMIT_CLUSTERS] = 1;
    assert_readable_but_broken(x, "not below what exists");
    s->limits[LIMIT_CLUSTERS] = FSM_CLUSTERS_MAX + 1;
    assert_unreadable(x, "ceiling");
    s->limits[LIMIT_CLUSTERS] = 0;
    s->limits[LIMIT_EVENTS] = 2000;
    assert_readable_but_broken(x, "the room of their limit");
    s->events_room = 5;
    assert_unreadable(x, "the ring of events has its size");
    s->events_room = FSM_EVENTS_CEILING + 1;
    assert_unreadable(x, "room of events");
    s->events_room = 2000;
    s->events_base = s->events_n + 1;
    assert_non_null(strstr(fsm_invariant(s), "begins with one that was recorded"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        FSM_TEST(version_1_has_fixed_limits),
        FSM_TEST(values_lie_between_what_exists_and_the_ceiling),
        FSM_TEST(cluster_beyond_a_limit_is_refused),
        FSM_TEST(server_beyond_the_limit_is_refused),
        FSM_TEST(youngest_events_outlast_each_change_of_size),
        FSM_TEST(room_of_events_follows_the_clusters_unless_it_is_set),
        FSM_TEST(oldest_plans_are_dropped_but_no_proof_and_none_that_runs),
        FSM_TEST(snapshot_with_impossible_limits_is_refused),
    };
    return cmocka_run_group_tests_name("fsm limits", tests, NULL, NULL);
}
