/* Channels between NDB clusters: who carries what, and the choice of ends. Real servers: tests/integ/test_ndb.py. */
#include "tests/unit/ndb_world.h"

/* --- the planner --- */

static void shapes_are_recognised(void **state)
{
    static const struct { const char *arrows; bool is_mesh, has_indirect, has_echo; } rows[] = {
        {"ab ba", false, false, false},       {"ab bc ca", false, true, false},
        {"ab bc bd", false, true, false},     {"ab ac bc", true, false, false},
        {"ab ba bc cb", false, true, true},   {"ab bc ca ad", false, true, true},
        {"ab bc cd da ac", true, true, true}, {"ab ba ac ca bc cb", true, false, false},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        set_up_ring(rows[i].arrows, false);
        struct ndb_shape shape = ndb_shape(x->state, 0);
        if (shape.is_mesh != rows[i].is_mesh || shape.has_indirect != rows[i].has_indirect ||
            (!shape.is_mesh && shape.has_echo != rows[i].has_echo)) {
            fail_msg("%s", rows[i].arrows);
        }
        assert_int_equal(tear_down(state) + set_up(state), 0);
    }
}

static void a_ring_passes_on_what_a_lost_cluster_has_sent_and_lets_nothing_circulate(void **state)
{
    (void)state;
    set_up_ring("ab bc cd da", true);
    assert_int_equal(route("ab", "no-link", 0).link.route.carries.words[0], 0xd);
    assert_int_equal(route("bc", "no-link", 0).link.route.carries.words[0], 0xb);
    lose("a");
    route("ab", NDB_SOURCE_LOST, 100);
    struct ndb_choice detour = route("ab", "no-link", 0);
    assert_string_equal(detour.link.source.cluster, "d");
    assert_int_equal(detour.link.route.carries.words[0], 0xc);
    assert_null(choose("bc").verdict);
}

static void a_verification_is_refused(void **state)
{
    (void)state;
    set_up_ring("ab", false);
    x->state->version = 3;
    x->command.kind = CMD_VERIFY;
    x->command.u.verify = (struct fsm_cmd_verify){.cluster = "b", .channel = "ab", .act = VERIFY_ACT_BEGIN};
    fixture_refused(x, FSM_INVALID, "cannot verify NDB");
    x->command.kind = CMD_VERIFY;
    x->command.u.verify = (struct fsm_cmd_verify){.cluster = "a", .channel = "ab", .act = VERIFY_ACT_BEGIN};
    fixture_refused(x, FSM_NOT_FOUND, "no channel");
    x->command.kind = CMD_CHANNELS;
    x->command.u.channels = (struct fsm_cmd_channels){.specs_n = 1, .specs = {x->state->clusters[1].channels[0].spec}};
    x->command.u.channels.specs[0].verify_every_ms = 1000;
    fixture_refused(x, FSM_INVALID, "cannot verify NDB");
}

static void the_reader_that_is_behind_fetches_once(void **state)
{
    (void)state;
    set_up_ring("ab ac bc", false);
    route("ab", "no-link", 0);
    assert_int_equal(route("ac", "no-link", 0).link.route.carries.words[0], 0x1);
    assert_int_equal(route("bc", "no-link", 0).link.route.carries.words[0], 0x2);
    lose("a");
    route("ac", NDB_SOURCE_LOST, 60);
    assert_null(choose("bc").verdict); /* b has not counted yet. */
    route("ab", NDB_SOURCE_LOST, 100);
    struct fsm_route fetch = route("bc", "catch-up", 0).link.route;
    assert_true(fetch.carries.words[0] == 0x3 && fetch.fetches.words[0] == 0x1 && fetch.due == 100);
    applied(2, 22, 69);
    assert_null(choose("bc").verdict);
    applied(2, 21, 70);
    route("bc", FSM_CAUGHT_UP, 1);
    assert_int_equal(fsm_channel_find(x->state, "ac", NULL)->route.has, 100);
    assert_int_equal(route("bc", "no-link", 0).link.route.carries.words[0], 0x2);
    assert_true(choose("ab").verdict == NULL && choose("ac").verdict == NULL && choose("bc").verdict == NULL);
}

static void the_state_refuses_a_second_route_and_other_plans(void **state)
{
    (void)state;
    set_up_ring("ab ac bc", false);
    struct ndb_choice first = route("ac", "no-link", 0), second = choose("bc");
    second.link.route.carries = ring_union(second.link.route.carries, first.link.route.carries);
    begin(&second);
    assert_int_equal(step(STEP_REVOKE, STEP_REPOINT, 0), FSM_UNSAFE);
    for (enum fsm_plan_kind kind = PLAN_ENROL; kind < PLAN_ENLIST; kind++) {
        x->command.kind = CMD_PLAN_BEGIN;
        x->command.u.plan_begin.kind = kind;
        (void)TEXT_COPY(x->command.u.plan_begin.cluster, "a");
        assert_int_equal(apply(), FSM_INVALID);
    }
}

static void a_sink_is_replaced_only_when_the_data_nodes_have_dropped_it(void **state)
{
    (void)state;
    set_up_ring("ab", false);
    assert_int_equal(route("ab", "no-link", 0).to, 0);
    seen(1, 0)->outcome = VIEW_REFUSED;
    seen(1, 0)->failing_ms = 5000;
    assert_non_null(strstr(choose("ab").problem, "may still apply"));
    seen(1, 1)->facts.ndb.attached[0] = 22;
    assert_int_equal(route("ab", "sink-gone", 0).to, 1);
}

static void a_sink_that_answers_as_another_server_is_not_replaced_while_it_may_apply(void **state)
{
    (void)state;
    set_up_ring("ab", false);
    assert_int_equal(route("ab", "no-link", 0).to, 0);
    struct view_facts *sink = &seen(1, 0)->facts;
    sink->identity[0] = '\0'; /* Its fence row was deleted. */
    assert_null(choose("ab").verdict);
    assert_non_null(strstr(choose("ab").problem, "may still apply"));
    sink->channels[0].applier = false;
    assert_string_equal(choose("ab").verdict, "sink-gone");

    *sink = seen(1, 1)->facts; /* Its address leads to the other SQL node. */
    sink->identity[0] = 'j';
    assert_null(choose("ab").verdict);
    assert_non_null(strstr(choose("ab").problem, "may still apply"));
    seen(1, 1)->facts.ndb.attached[0] = 22;
    assert_int_equal(route("ab", "sink-gone", 0).to, 1);
}

static void the_error_of_a_route_makes_no_code(void **state)
{
    static struct plan_update update;
    static struct verb_outcome outcomes[FSM_SERVERS_MAX];
    (void)state;
    set_up_ring("ab", false);
    struct ndb_choice choice = choose("ab");
    begin(&choice);
    assert_int_equal(step(STEP_REVOKE, STEP_REPOINT, 0), FSM_OK);
    x->state->version = FSM_VERSION_CODES;
    w.plan = fsm_plan_find(x->state, w.cluster->plan);
    w.update = &update;
    in.outcomes = outcomes;
    outcomes[choice.to] = (struct verb_outcome){.kind = VERB_ROUTE, .token = w.plan->token, .step = STEP_REPOINT,
                                                .state = VERB_STATE_FAILED, .error = "\036would_mix\035"};
    plan_kind_route.step(&w);
    assert_false(phrase_has(update.command.u.plan_end.reason, PHRASE_would_mix));
    assert_string_equal(phrase_detail(OF_PLAN, update.command.u.plan_end.reason), "?\036would_mix\035");
}

static void each_source_is_tried_once_at_a_gap(void **state)
{
    (void)state;
    set_up_ring("ab", false);
    assert_int_equal(route("ab", "no-link", 0).link.source.server_id, 11);
    applied(1, 11, 40);
    for (uint32_t id = 12; id >= 11; id--) {
        seen(1, 0)->facts.channels[0].sql_errno = VIEW_LOST_EVENTS;
        assert_int_equal(route("ab", "gap", 0).link.source.server_id, id);
    }
    seen(1, 0)->facts.channels[0].sql_errno = VIEW_LOST_EVENTS;
    assert_null(choose("ab").verdict);
    assert_non_null(strstr(choose("ab").problem, "after epoch 0/40"));
    seen(0, 0)->facts.started_s = 30;
    assert_int_equal(route("ab", "gap", 0).link.source.server_id, 12); /* It was back first. */
    seen(1, 0)->facts.channels[0].sql_errno = VIEW_LOST_EVENTS;
    assert_non_null(strstr(choose("ab").problem, "s2 the shortest"));
    applied(1, 11, 41);
    route("ab", "gap", 0);
}

static void stop_at_gap_of_s1(void)
{
    set_up_ring("ab", false);
    route("ab", "no-link", 0);
    applied(1, 11, 40);
    seen(1, 0)->facts.channels[0].sql_errno = VIEW_LOST_EVENTS;
}

static void a_failed_plan_says_nothing_of_a_gap_unless_the_log_is_too_short(void **state)
{
    (void)state;
    stop_at_gap_of_s1();
    assert_int_equal(fail_route("ab", "gap", STEP_REVOKE, "not in time").link.source.server_id, 12);
    assert_int_equal(fail_route("ab", "gap", STEP_REVOKE, TOO_SHORT).link.source.server_id, 12);
    assert_non_null(strstr(choose("ab").problem, "after epoch 0/40"));
}

static void no_gap_is_passed_while_an_unread_sql_node_may_have_the_rows(void **state)
{
    (void)state;
    stop_at_gap_of_s1();
    x->state->clusters[0].ring.absence = ABSENCE_OPENING;
    seen(0, 1)->outcome = VIEW_TIMED_OUT;
    seen(0, 1)->ok_age_ms = 5000;
    assert_null(choose("ab").verdict);
    assert_non_null(strstr(choose("ab").problem, "s2 of a does not answer"));
    seen(0, 0)->facts.ndb.attached_n = 1;
    assert_string_equal(choose("ab").verdict, NDB_PASSES_GAP);
}

static void a_return_says_that_read_only_holds_it_up(void **state)
{
    char said[2 * FSM_TEXT_SIZE];
    (void)state;
    set_up_ring("ab", false);
    x->state->clusters[0].ring.absence = ABSENCE_OPENING;
    for (uint8_t i = 0; i < 2; i++) {
        struct text t = TEXT_ON(said);
        seen(0, i)->facts.read_only = true;
        ndb_add_return(at(0), &t);
        assert_int_equal(strstr(said, "switch read_only off") != NULL, i == 1);
    }
}

static void lose_a_with_c_behind_b(void)
{
    set_up_ring("ab ac bc", false);
    route("ab", "no-link", 0);
    route("ac", "no-link", 0);
    lose("a");
    route("ac", NDB_SOURCE_LOST, 60);
    route("ab", NDB_SOURCE_LOST, 100);
}

/* b is returning itself, so the log in which c finds the last updates of a has the gap of its restart. */
static void a_catch_up_that_passes_a_gap_keeps_its_end(void **state)
{
    static struct plan_update update;
    static struct verb_outcome outcomes[FSM_SERVERS_MAX];
    (void)state;
    lose_a_with_c_behind_b();
    x->state->clusters[1].ring.absence = ABSENCE_OPENING;
    seen(1, 1)->facts.ndb.logs = false;
    applied(2, 21, 50);
    uint8_t sink = route("bc", "catch-up", 0).to;
    seen(2, sink)->facts.channels[0].sql_errno = VIEW_LOST_EVENTS;
    struct ndb_choice choice = choose("bc");
    assert_string_equal(choice.verdict, NDB_PASSES_GAP);
    begin(&choice);
    assert_int_equal(step(STEP_REVOKE, STEP_REPOINT, 0), FSM_OK);
    w.plan = fsm_plan_find(x->state, w.cluster->plan);
    w.update = &update;
    in.outcomes = outcomes;
    outcomes[sink] = (struct verb_outcome){.kind = VERB_ROUTE, .token = w.plan->token, .step = STEP_REPOINT,
                                           .state = VERB_STATE_DONE, .incarnation = 1};
    plan_kind_route.step(&w);
    x->command = update.command;
    assert_int_equal(apply(), FSM_OK);
    seen(2, sink)->facts.channels[0].sql_errno = 0;
    assert_null(choose("bc").verdict);
    applied(2, 22, 70);
    assert_string_equal(choose("bc").verdict, FSM_CAUGHT_UP);
}

static void a_catch_up_that_no_log_can_serve_leaves_the_channel_working(void **state)
{
    struct channel_report report = {0};
    (void)state;
    lose_a_with_c_behind_b();
    assert_int_equal(fail_route("bc", "catch-up", STEP_REPOINT, TOO_SHORT).link.source.server_id, 21);
    seen(1, 1)->outcome = VIEW_TIMED_OUT;
    seen(1, 1)->ok_age_ms = 5000;
    assert_null(ndb_refused_catch_up(at(2), 0)); /* That log may reach back. */
    seen(1, 1)->outcome = VIEW_OK;
    seen(1, 1)->ok_age_ms = 0;
    assert_int_equal(fail_route("bc", "retry", STEP_REPOINT, TOO_SHORT).link.source.server_id, 22);
    assert_int_equal(route("bc", NDB_ROUTE_CHANGED, 0).link.route.carries.words[0], 0x2);
    ndb_channel_report(at(2), fsm_channel_find(x->state, "ac", NULL), &report);
    assert_string_equal(report.state, "blocked");
    assert_non_null(strstr(report.problem, "They come when a returns"));
}

static void a_removal_says_what_holds_it_up(void **state)
{
    (void)state;
    set_up_ring("ab", false);
    route("ab", "no-link", 0);
    x->state->clusters[1].channels[0].is_leaving = true;
    assert_string_equal(report_of("ab").problem, "it is being removed");
    seen(1, 0)->facts.identity[0] = '\0';
    assert_string_equal(state_of("ab"), "leaving");
    assert_non_null(strstr(report_of("ab").problem, "may still apply"));
}

/* So regent channel replace must not take these states for harmless. */
static void a_reader_that_lacks_rows_may_be_waiting_or_stopped(void **state)
{
    (void)state;
    lose_a_with_c_behind_b();
    assert_string_equal(state_of("ac"), "cut");
    assert_string_equal(state_of("bc"), "waiting");
    seen(2, route("bc", "catch-up", 0).to)->facts.channels[0].applier = false;
    assert_string_equal(state_of("ac"), "cut");
    assert_string_equal(state_of("bc"), "stopped");
}

static void a_channel_whose_source_logs_nothing_is_not_ok(void **state)
{
    (void)state;
    set_up_ring("ab bc", true);
    assert_int_equal(route("bc", "no-link", 0).link.source.server_id, 21);
    applied(2, 11, 40);
    applied(2, 21, 50);
    struct view_observation *source = seen(1, 0);
    seen(1, 1)->facts.ndb.logs = false; /* So the channel cannot move. */
    assert_string_equal(state_of("bc"), "ok");
    source->facts.ndb.logs = false;
    assert_string_equal(state_of("bc"), "blocked");
    source->facts.ndb.logs = true;
    source->facts.log_replica_updates = false;
    assert_string_equal(state_of("bc"), "blocked");
    source->facts.log_replica_updates = true;
    source->facts.ndb.logs_orig = false; /* It still sends all rows. */
    assert_string_equal(state_of("bc"), "ok");
    source->outcome = VIEW_DETACHED;
    assert_string_equal(state_of("bc"), "blocked");
    source->outcome = VIEW_TIMED_OUT; /* Only the managers may be cut off from it. */
    source->failing_ms = 60000;
    assert_string_equal(state_of("bc"), "ok");
}

static void a_mesh_with_forwarded_epochs_is_not_moved(void **state)
{
    (void)state;
    set_up_ring("ab ac bc", false);
    route("ac", "no-link", 0);
    seen(1, 1)->facts.ndb.logs_status = true;
    seen(0, 0)->outcome = VIEW_REFUSED;
    assert_null(choose("ac").verdict);
    assert_non_null(strstr(choose("ac").problem, "ndb_log_apply_status"));
}

static void count_forwarding(void *arg, const struct ring_finding *finding)
{
    if (finding->level == RING_REFUSAL && strcmp(finding->option, "ndb_log_apply_status = OFF") == 0) ++*(int *)arg;
}

static void the_check_refuses_forwarded_epochs_in_a_mesh(void **state)
{
    (void)state;
    int refusals_n = 0;
    set_up_ring("ab ac bc", false);
    seen(1, 1)->facts.log_replica_updates = true;
    ndb_check(at(1), count_forwarding, &refusals_n);
    assert_int_equal(refusals_n, 0);
    seen(1, 1)->facts.ndb.logs_status = true;
    ndb_check(at(1), count_forwarding, &refusals_n);
    assert_int_equal(refusals_n, 1);
}

static void count_unseeded(void *arg, const struct ring_finding *finding)
{
    *(int *)arg += finding->level == RING_DOUBT && strcmp(finding->point, "position") == 0;
}

static void a_seeded_source_is_a_copy_only_of_a_cluster_whose_epoch_it_has(void **state)
{
    (void)state;
    int doubts_n = 0;
    set_up_ring("ab", false);
    for (uint8_t i = 0; i < 2; i++) {
        struct view_ndb *source = &seen(0, i)->facts.ndb;
        source->has_tables = seen(1, i)->facts.ndb.has_tables = true;
        source->applied_ids[0] = VIEW_NDB_SEED_ID;
        source->applied_ids[1] = 31;
        source->applied[0] = source->applied[1] = 7;
        source->applied_n = 2;
    }
    ndb_check(at(1), count_unseeded, &doubts_n);
    assert_int_equal(doubts_n, 1);
    seen(0, 0)->facts.ndb.applied_ids[1] = seen(0, 1)->facts.ndb.applied_ids[1] = 21;
    ndb_check(at(1), count_unseeded, &doubts_n);
    assert_int_equal(doubts_n, 1);
}

static void echoes_are_passed_in_place(void **state)
{
    (void)state;
    set_up_ring("ab", false);
    route("ab", "no-link", 0);
    struct view_facts *sink = &seen(1, 0)->facts;
    sink->channels[0].sql_errno = 1296;
    (void)TEXT_COPY(sink->channels[0].error, "on table mysql.ndb_apply_status; Got error 173");
    assert_int_equal(route("ab", NDB_ECHO, 0).from, FSM_SERVER_NONE);
    sink->ndb.skips_status = sink->ndb.is_before_until = true;
    x->state->clusters[1].servers[0].leaving = FSM_LEAVE_ASKED;
    assert_null(choose("ab").verdict);
    sink->ndb.is_before_until = false;
    assert_int_equal(route("ab", NDB_ECHOES_PASSED, 0).to, 0);
    lose("a");
    assert_non_null(strstr(choose("ab").problem, "cannot be executed without"));
}

static enum fsm_code change_server(const char *name, enum fsm_server_act act)
{
    x->command.kind = CMD_SERVER_CHANGE;
    x->command.u.server_change.act = act;
    x->command.u.server_change.leaving = FSM_LEAVE_ASKED;
    (void)TEXT_COPY(x->command.u.server_change.cluster, "a");
    (void)TEXT_COPY(x->command.u.server_change.server, name);
    return apply();
}

static void a_removed_sql_node_is_read_while_needed_and_leaves_its_id(void **state)
{
    (void)state;
    set_up_ring("ab", false);
    route("ab", "no-link", 0);
    assert_int_equal(change_server("s1", SERVER_ACT_LEAVE), FSM_INVALID);
    x->state->version = FSM_VERSION_SQL_NODES;
    assert_non_null(strstr(ndb_removal_problem(at(0), 0, FSM_LEAVE_GONE), "it is not gone"));
    seen(0, 1)->facts.ndb.logs = false;
    assert_non_null(strstr(ndb_removal_problem(at(0), 0, 0), "ndb_log_bin"));
    seen(0, 1)->facts.ndb.logs = true;
    seen(1, 0)->outcome = seen(1, 1)->outcome = VIEW_REFUSED;
    assert_non_null(ndb_removal_problem(at(0), 0, 0));
    assert_null(ndb_removal_problem(at(0), 0, FSM_LEAVE_ANYWAY));
    seen(1, 0)->outcome = seen(1, 1)->outcome = VIEW_OK;
    assert_int_equal(change_server("s1", SERVER_ACT_LEAVE), FSM_OK);
    assert_int_equal(change_server("s1", SERVER_ACT_DROP), FSM_UNSAFE);
    seen(0, 1)->facts.ndb.whole_since = 50;
    applied(1, 11, 49);
    assert_null(choose("ab").verdict);
    assert_non_null(strstr(ndb_arrival_wait(at(0), 1), "not past the gap"));
    applied(1, 11, 50);
    assert_int_equal(route("ab", "node-leaves", 0).link.source.server_id, 12);
    assert_int_equal(change_server("s1", SERVER_ACT_DROP), FSM_OK);
    assert_int_equal(ndb_has(at(1), &seen(1, 0)->facts, 0), 50);
    assert_int_equal(change_server("s2", SERVER_ACT_LEAVE), FSM_UNSAFE);
}

static void a_source_that_was_handed_over_during_the_plan_is_not_taken(void **state)
{
    static struct plan_update update;
    static struct verb_outcome outcomes[FSM_SERVERS_MAX];
    (void)state;
    set_up_ring("ab", false);
    struct ndb_choice choice = choose("ab");
    begin(&choice);
    x->state->clusters[0].servers[0].maintenance = true;
    assert_int_equal(step(STEP_REVOKE, STEP_REPOINT, 0), FSM_STALE);
    w.plan = fsm_plan_find(x->state, w.cluster->plan);
    w.update = &update;
    in.outcomes = outcomes;
    plan_kind_route.step(&w);
    assert_int_equal(update.command.u.plan_step.next, STEP_DONE);
}

/* Whether the running plan of b asks its sink to execute the relay log. */
static bool asks_to_drain(void)
{
    const struct plan_update *update = take_step();
    assert_int_equal(update->verbs_n, 1);
    assert_int_equal(update->verbs[0].kind, VERB_UNROUTE);
    return update->verbs[0].route.drains;
}

static void a_missed_probe_drops_no_relay_log_of_a_lost_cluster(void **state)
{
    (void)state;
    set_up_ring("ab", false);
    route("ab", "no-link", 0);
    lose("a");
    x->state->clusters[0].ring.may_drop = true;
    struct ndb_choice choice = choose("ab");
    assert_string_equal(choice.verdict, NDB_SOURCE_LOST);
    begin(&choice);
    assert_true(asks_to_drain());
    seen(1, 0)->outcome = VIEW_TIMED_OUT;
    assert_true(asks_to_drain());
    memset(seen(1, 0), 0, sizeof(*seen(1, 0)));
    assert_int_equal(take_step()->verbs_n, 0);
}

static void the_relay_log_of_a_failed_source_is_executed_before_the_move(void **state)
{
    (void)state;
    set_up_ring("ab", false);
    route("ab", "no-link", 0);
    struct view_facts *sink = &seen(1, 0)->facts;
    seen(0, 0)->facts.ndb.logs = false;
    struct ndb_choice choice = choose("ab");
    assert_string_equal(choice.verdict, "source-down");
    begin(&choice);
    assert_true(asks_to_drain());
    sink->ndb.skips_status = true;
    assert_false(asks_to_drain());
    sink->ndb.skips_status = false;

    /* A new leader has not read the sink yet. */
    static struct view_observation known;
    known = *seen(1, 0);
    memset(seen(1, 0), 0, sizeof(known));
    assert_int_equal(take_step()->verbs_n, 0);
    *seen(1, 0) = known;

    /* The backlog outlasts the plan, which has stopped the receiver, and the source returns. */
    x->command.kind = CMD_PLAN_END;
    x->command.u.plan_end.token = w.cluster->plan;
    x->command.u.plan_end.state = PLAN_STATE_FAILED;
    assert_int_equal(apply(), FSM_OK);
    sink->channels[0].io = VIEW_IO_NO;
    seen(0, 0)->facts.ndb.logs = true;
    choice = choose("ab");
    assert_non_null(choice.verdict);
    begin(&choice);
    assert_true(asks_to_drain());

    sink->channels[0].sql_errno = 1296;
    (void)TEXT_COPY(sink->channels[0].error, "on table mysql.ndb_apply_status; Got error 173");
    assert_false(asks_to_drain());
}

static void a_planned_move_executes_the_relay_log_of_a_failed_source_too(void **state)
{
    for (unsigned i = 0; i < 2; i++) {
        set_up_ring("ab", false);
        route("ab", "no-link", 0);
        if (i == 0) x->state->clusters[1].channels[0].route.ids_mark++; /* As after a new SQL node. */
        else x->state->clusters[1].servers[0].window.phase = WINDOW_ASKED;
        assert_string_equal(choose("ab").verdict, i == 0 ? NDB_ROUTE_CHANGED : "node-leaves");
        seen(0, 0)->outcome = VIEW_REFUSED;
        seen(0, 0)->failing_ms = 5000;
        struct ndb_choice choice = choose("ab");
        x->state->clusters[1].servers[0].window.phase = fsm_window_phase_none;
        begin(&choice);
        assert_true(asks_to_drain());
        assert_int_equal(tear_down(state) + set_up(state), 0);
    }
}

/* c has fetched epochs 61 to 100 of a from b, and its ndb_apply_status does not count them. */
static void the_loss_of_a_donor_lets_no_epoch_be_fetched_again(void **state)
{
    static struct plan_update update;
    static struct verb_outcome outcomes[FSM_SERVERS_MAX];
    (void)state;
    set_up_ring("ab ac ad bc", false);
    applied(2, 11, 60);
    lose("a");
    route("ac", NDB_SOURCE_LOST, 60);
    route("ab", NDB_SOURCE_LOST, 100);
    route("bc", "catch-up", 0);
    applied(2, 21, 70);
    route("bc", FSM_CAUGHT_UP, 1);
    route("bc", "no-link", 0);
    route("ad", NDB_SOURCE_LOST, 120);
    assert_string_equal(route("ac", "catch-up", 0).link.source.cluster, "d");

    lose("d");
    struct ndb_choice choice = choose("ac");
    assert_string_equal(choice.verdict, NDB_SOURCE_LOST);
    begin(&choice);
    w.plan = fsm_plan_find(x->state, w.cluster->plan);
    w.update = &update;
    in.outcomes = outcomes;
    outcomes[choice.from] = (struct verb_outcome){.kind = VERB_UNROUTE, .token = w.plan->token, .step = STEP_REVOKE,
                                                  .state = VERB_STATE_DONE, .age_ms = 100};
    plan_kind_route.step(&w);
    x->command = update.command;
    assert_int_equal(apply(), FSM_OK);
    assert_int_equal(fsm_channel_find(x->state, "ac", NULL)->route.has, 100);
    assert_true(ring_is_empty(choose("bc").link.route.fetches));
}

/* --- settings of the ends --- */

static void set_wrong(uint8_t cluster, uint8_t server, const char *setting)
{
    static const char *const names[] = {
#define SETTING(end, name, ...) name,
#include "model/ndb_settings.h"
#undef SETTING
    };
    uint32_t *unfit = &seen(cluster, server)->facts.ndb.unfit;
    *unfit = 0;
    for (unsigned i = 0; i < ARRAY_LEN(names); i++) *unfit |= (uint32_t)text_equal(names[i], setting) << i;
    assert_true(*unfit != 0 || setting[0] == '\0');
}

static void assert_blocked(const char *name, const char *words)
{
    struct ndb_choice choice = choose(name);
    assert_null(choice.verdict);
    if (strstr(choice.problem, words) == NULL) fail_msg("%s", choice.problem);
    assert_string_equal(state_of(name), "blocked");
}

static void a_setting_bars_an_sql_node_only_from_the_end_at_which_it_does_harm(void **state)
{
    static const struct { const char *setting; bool may_send, may_receive; } rows[] = {
        {"binlog_format", true, false},
        {"ndb_log_binlog_index", false, true},
        {"ndb_log_transaction_compression", false, true},
        {"ndb_log_row_slice_count", false, true},
        {"replica_parallel_workers", true, false},
        {"replica_preserve_commit_order", true, false},
        {"replica_max_allowed_packet", true, true},
        {"ndb_allow_copying_alter_table", true, true},
        {"ndb_use_transactions", true, false},
        {"replica_transaction_retries", true, true},
    };
    (void)state;
    set_up_ring("ab ba", false);
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        set_wrong(0, 0, rows[i].setting);
        assert_int_equal(choose("ab").link.source.server_id, rows[i].may_send ? 11 : 12);
        assert_int_equal(choose("ba").to, rows[i].may_receive ? 0 : 1);
    }
}

static void compression_bars_a_source_only_where_the_link_has_to_ignore_updates(void **state)
{
    (void)state;
    set_up_ring("ab bc", true);
    set_wrong(0, 0, "ndb_log_transaction_compression");
    set_wrong(1, 0, "ndb_log_transaction_compression");
    assert_int_equal(choose("ab").link.source.server_id, 11);
    assert_int_equal(choose("bc").link.source.server_id, 21);
    x->state->clusters[1].ring.absence = ABSENCE_OPENING; /* N5 */
    assert_int_equal(choose("bc").link.source.server_id, 22);
}

static void a_working_link_stays_on_ends_that_no_new_one_would_get(void **state)
{
    (void)state;
    set_up_ring("ab", false);
    route("ab", "no-link", 0);
    applied(1, 11, 40);
    set_wrong(0, 0, "ndb_log_binlog_index");
    set_wrong(1, 0, "replica_preserve_commit_order");
    assert_string_equal(state_of("ab"), "ok");
    set_wrong(0, 1, "ndb_log_row_slice_count");
    seen(0, 0)->outcome = VIEW_TIMED_OUT; /* Only the managers may be cut off from it. */
    seen(0, 0)->failing_ms = 60000;
    assert_string_equal(state_of("ab"), "ok");
    seen(1, 0)->facts.channels[0].io = VIEW_IO_CONNECTING;
    assert_blocked("ab", "s2 of a cannot send: it logs only a slice");
    set_wrong(0, 1, "");
    assert_int_equal(route("ab", NDB_SOURCE_DOWN, 0).to, 1);
}

static void a_link_that_gets_only_a_slice_of_the_rows_is_not_ok(void **state)
{
    (void)state;
    set_up_ring("ab", false);
    route("ab", "no-link", 0);
    applied(1, 11, 40);
    set_wrong(0, 0, "ndb_log_row_slice_count");
    set_wrong(0, 1, "ndb_log_binlog_index");
    assert_blocked("ab", "its source s1 of a damages");
    set_wrong(0, 1, "");
    assert_int_equal(route("ab", NDB_SOURCE_DOWN, 0).link.source.server_id, 12);
}

static void no_gap_is_passed_while_a_setting_keeps_a_log_from_being_tried(void **state)
{
    (void)state;
    stop_at_gap_of_s1();
    x->state->clusters[0].ring.absence = ABSENCE_OPENING;
    set_wrong(0, 1, "ndb_log_binlog_index");
    assert_blocked("ab", "s2 of a cannot send");
    set_wrong(0, 1, "");
    for (uint8_t i = 0; i < 2; i++) set_wrong(1, i, "replica_preserve_commit_order");
    assert_blocked("ab", "of b cannot receive");
}

static void a_barred_source_leaves_the_operator_a_way_past_a_gap(void **state)
{
    (void)state;
    stop_at_gap_of_s1();
    set_wrong(0, 1, "ndb_log_binlog_index");
    assert_blocked("ab", "regent channel check prints. Only if that cannot be done, replace b");
    assert_blocked("ab", "run on s1: SET GLOBAL sql_replica_skip_counter = 1; START REPLICA");
    set_wrong(0, 1, "ndb_log_row_slice_count");
    assert_blocked("ab", "no setting repairs that log. So replace b"); /* After a repair its slices would be read. */
    x->state->clusters[0].ring.absence = ABSENCE_OPENING;
    assert_blocked("ab", "no setting repairs that log. If nothing was written");
    x->state->clusters[0].servers[2] = x->state->clusters[0].servers[1];
    x->state->clusters[0].servers[2].server_id = seen(0, 0)->facts.ndb.attached[2] = 13;
    x->state->clusters[0].servers_n = seen(0, 0)->facts.ndb.attached_n = 3;
    x->state->clusters[1].channels[0].route.ids_mark = ndb_ids_mark(x->state, 1); /* As if s3 had always been there. */
    *seen(0, 2) = (struct view_observation){.outcome = VIEW_TIMED_OUT, .ok_age_ms = 5000};
    assert_blocked("ab", "does not answer, and may have logged");
}

static void a_catch_up_does_not_wait_for_the_log_of_a_barred_source(void **state)
{
    (void)state;
    lose_a_with_c_behind_b();
    set_wrong(1, 1, "ndb_log_binlog_index");
    fail_route("bc", "catch-up", STEP_REPOINT, TOO_SHORT);
    assert_int_equal(route("bc", NDB_ROUTE_CHANGED, 0).link.route.carries.words[0], 0x2);
}

/* --- others --- */

static void bad_files_get_one_clear_error(void **state)
{
    static const char *const rows[][2] = {
        {"servers: [{name: a, address: 'h:1', role: master}]\nnodes: [{name: d, role: data, id: 2}]", "servers.role"},
        {"servers: [{name: a, address: 'h:1'}]", "nodes"},
        {"servers: [{name: a, address: 'h:1'}]\nnodes: [{name: d, role: data, id: 256}]", "from 1 to 255"},
        {"servers: [{name: a, address: 'h:1'}]\nnodes: [{name: m, role: management, id: 1}]", "needs its address"},
        {"servers: [{name: a, address: 'h:1'}]\nnodes: [{name: d, role: data, id: 2}, {name: e, role: data, id: 2}]",
         "the id of another node"},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        char file[512];
        struct err e = {0};
        snprintf(file, sizeof(file), "cluster: c\nflavour: ndb\ncredentials: {defaults_file: /f}\n%s\n", rows[i][0]);
        assert_int_not_equal(config_parse_cluster(&x->command.u.cluster_set.spec, file, &e), 0);
        if (strstr(e.text, rows[i][1]) == NULL) fail_msg("%s", e.text);
    }
}

static const char *verdict_after(int64_t ended_ms, int64_t stopped_ms)
{
    struct ndb_choice choice;
    const struct fsm_plan *last = ndb_plan_before(at(1), "ab", UINT64_MAX);
    in.wall.us = last->ended.us + ended_ms * 1000;
    seen(1, 0)->facts.stopped_ms = stopped_ms;
    ndb_choose(&w, fsm_channel_find(x->state, "ab", NULL), &choice);
    return choice.verdict;
}

static void only_a_stop_by_a_failed_plan_is_ended(void **state)
{
    static const char *const verdicts[] = {NDB_ROUTE_CHANGED, NDB_SOURCE_DOWN};
    (void)state;
    set_up_ring("ab", false);
    struct ndb_choice choice = route("ab", "no-link", 0);
    struct view_channel *link = &seen(1, 0)->facts.channels[0];
    choice.from = choice.to;
    for (size_t i = 0; i < ARRAY_LEN(verdicts); i++) {
        choice.verdict = verdicts[i];
        begin(&choice);
        x->command.kind = CMD_PLAN_END;
        x->command.u.plan_end.token = w.cluster->plan;
        x->command.u.plan_end.state = PLAN_STATE_FAILED;
        assert_int_equal(apply(), FSM_OK);
        link->io = VIEW_IO_YES;
        link->applier = true;
        assert_null(verdict_after(100, 0));
        for (unsigned stopped = 1; stopped <= 3; stopped++) {
            link->io = (stopped & 1) != 0 ? VIEW_IO_NO : VIEW_IO_YES;
            link->applier = (stopped & 2) == 0;
            assert_non_null(verdict_after(100, 3000));
            assert_non_null(verdict_after(3600000, 3603000));
            assert_null(verdict_after(3600000, 3000)); /* An operator has stopped it. */
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(shapes_are_recognised),
        TEST(a_ring_passes_on_what_a_lost_cluster_has_sent_and_lets_nothing_circulate),
        TEST(the_reader_that_is_behind_fetches_once),
        TEST(a_verification_is_refused),
        TEST(the_state_refuses_a_second_route_and_other_plans),
        TEST(a_sink_is_replaced_only_when_the_data_nodes_have_dropped_it),
        TEST(a_sink_that_answers_as_another_server_is_not_replaced_while_it_may_apply),
        TEST(a_removal_says_what_holds_it_up),
        TEST(the_error_of_a_route_makes_no_code),
        TEST(each_source_is_tried_once_at_a_gap),
        TEST(a_failed_plan_says_nothing_of_a_gap_unless_the_log_is_too_short),
        TEST(no_gap_is_passed_while_an_unread_sql_node_may_have_the_rows),
        TEST(a_return_says_that_read_only_holds_it_up),
        TEST(a_catch_up_that_passes_a_gap_keeps_its_end),
        TEST(a_catch_up_that_no_log_can_serve_leaves_the_channel_working),
        TEST(a_reader_that_lacks_rows_may_be_waiting_or_stopped),
        TEST(a_channel_whose_source_logs_nothing_is_not_ok),
        TEST(a_mesh_with_forwarded_epochs_is_not_moved),
        TEST(the_check_refuses_forwarded_epochs_in_a_mesh),
        TEST(a_seeded_source_is_a_copy_only_of_a_cluster_whose_epoch_it_has),
        TEST(a_source_that_was_handed_over_during_the_plan_is_not_taken),
        TEST(the_relay_log_of_a_failed_source_is_executed_before_the_move),
        TEST(a_planned_move_executes_the_relay_log_of_a_failed_source_too),
        TEST(the_loss_of_a_donor_lets_no_epoch_be_fetched_again),
        TEST(echoes_are_passed_in_place),
        TEST(a_removed_sql_node_is_read_while_needed_and_leaves_its_id),
        TEST(a_missed_probe_drops_no_relay_log_of_a_lost_cluster),
        TEST(a_setting_bars_an_sql_node_only_from_the_end_at_which_it_does_harm),
        TEST(compression_bars_a_source_only_where_the_link_has_to_ignore_updates),
        TEST(a_working_link_stays_on_ends_that_no_new_one_would_get),
        TEST(a_link_that_gets_only_a_slice_of_the_rows_is_not_ok),
        TEST(no_gap_is_passed_while_a_setting_keeps_a_log_from_being_tried),
        TEST(a_barred_source_leaves_the_operator_a_way_past_a_gap),
        TEST(a_catch_up_does_not_wait_for_the_log_of_a_barred_source),
        TEST(bad_files_get_one_clear_error),
        TEST(only_a_stop_by_a_failed_plan_is_ended),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
