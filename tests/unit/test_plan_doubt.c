/* Servers in doubt: what the state records and refuses (fsm/doubt.c), and what the plans do with them
 * (plan/rules/doubt.c). The checks themselves need servers: tests/integ/test_doubt.py. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "plan/doubt.h"
#include "plan/rules/choose.h"
#include "plan/traffic.h"
#include "plan/verify.h"
#include "plan_world.h"
#include "proto/convert.h"

enum { DB1, DB2, DB3, DB4, SERVERS_N };

static struct world *w;
static struct fsm_cluster *shop;
static struct plan_input in;
static struct verb_outcome outcomes[FSM_SERVERS_MAX];

static int setup(void **state)
{
    (void)state;
    w = world_begin(SERVERS_N, DURABILITY_LOSSLESS);
    w->state->version = 3;
    w->state->version_since = w->state->index;
    shop = world_cluster(w);
    return 0;
}

/* Whatever a test leaves is in a snapshot. */
static int teardown(void **state)
{
    struct fsm_state *back = malloc(sizeof(*back));
    void *data;
    size_t size;
    (void)state;
    assert_int_equal(proto_snapshot_encode(w->state, &data, &size), 0);
    assert_int_equal(proto_snapshot_decode(back, data, size, NULL), 0);
    assert_memory_equal(&back->clusters[0], shop, sizeof(*shop));
    free(data);
    free(back);
    return world_end_clean(w);
}

static struct work look(void)
{
    world_tick(w);
    world_input(w, &in, outcomes);
    return (struct work){.in = &in, .cluster = shop};
}

static enum fsm_code ask(uint8_t server, const struct fsm_cmd_doubt *doubt)
{
    static struct fsm_command c;
    c = (struct fsm_command){.kind = CMD_DOUBT, .u.doubt = *doubt};
    (void)TEXT_COPY(c.u.doubt.cluster, "shop");
    (void)TEXT_COPY(c.u.doubt.server, world_name(w, server));
    enum fsm_code code = world_propose(w, &c);
    w->refused_n -= code != FSM_OK;
    return code;
}

#define ASK(server, ...) ask(server, &(struct fsm_cmd_doubt){__VA_ARGS__})

/* As the leader's worker does. */
static void end_check(uint8_t server, enum fsm_check check, enum fsm_outcome outcome)
{
    const struct fsm_server *s = &shop->servers[server];
    uint64_t id = check == CHECK_FLUSH || check == CHECK_SHUTDOWN ? s->relaxed_s : s->doubt.id;
    (void)look();
    assert_int_equal(doubt_find_check(&in, server), check);
    assert_int_equal(ASK(server, .act = DOUBT_ACT_RESULT, .id = id, .epoch = shop->epoch, .check = check,
                         .outcome = outcome, .text = "why"), FSM_OK);
}

static void put_in_doubt(uint8_t server, uint32_t causes)
{
    shop->servers[server].doubt = (struct fsm_doubt){.id = 7, .state = DOUBT_OPEN, .causes = causes};
}

static bool gets_readers(uint8_t server)
{
    struct traffic_question q = {w->state, shop, w->view, true, server, TRAFFIC_REPLICA, -1};
    return traffic_judge(&q).answer == TRAFFIC_YES;
}

/* Its option file is durable. */
static void crash_relaxed(uint8_t server)
{
    w->servers[server].not_durable = true;
    world_run(w, 1500);
    assert_int_equal(shop->servers[server].relaxed_s, w->servers[server].started);
    world_restart_and_forget(&w->servers[server]);
    w->servers[server].not_durable = false;
}

static void kill_master(void)
{
    w->servers[DB1].alive = false;
    w->servers[DB1].down_at = w->now;
    world_run(w, 8000);
}

static void a_result_counts_for_its_doubt_its_check_and_its_master_only(void **state)
{
    (void)state;
    put_in_doubt(DB3, DOUBT_BY_UNDO);
#define PASSED .act = DOUBT_ACT_RESULT, .outcome = OUTCOME_PASSED
    assert_int_equal(ASK(DB3, PASSED, .check = CHECK_PART, .id = 6, .epoch = shop->epoch), FSM_STALE);
    assert_int_equal(ASK(DB3, PASSED, .check = CHECK_ACCESS, .id = 7, .epoch = shop->epoch), FSM_STALE);
    assert_int_equal(ASK(DB3, PASSED, .check = CHECK_PART, .id = 7, .epoch = shop->epoch + 1), FSM_STALE);
    assert_int_equal(ASK(DB3, PASSED, .check = CHECK_SHUTDOWN), FSM_STALE);
    assert_int_equal(ASK(DB3, PASSED, .id = 7), FSM_INVALID);
    assert_int_equal(ASK(DB3, .act = fsm_doubt_act_none), FSM_INVALID);
    assert_int_equal(ASK(DB3, .act = DOUBT_ACT_REBUILT), FSM_STALE);
    end_check(DB3, CHECK_PART, OUTCOME_RETRY);
    assert_false(gets_readers(DB3));
    end_check(DB3, CHECK_PART, OUTCOME_PASSED);
    assert_true(gets_readers(DB3));
    assert_int_equal(shop->servers[DB3].doubt.state, fsm_doubt_state_none);
}

static void a_copy_counts_after_its_first_part_and_a_dump_after_all(void **state)
{
    (void)state;
    put_in_doubt(DB3, DOUBT_BY_COPY);
    put_in_doubt(DB4, DOUBT_BY_DUMP);
    end_check(DB3, CHECK_PART, OUTCOME_PASSED);
    assert_true(gets_readers(DB3));
    assert_false(gets_readers(DB4));
    end_check(DB3, CHECK_ALL, OUTCOME_DIFFERS);
    end_check(DB4, CHECK_ALL, OUTCOME_IMPOSSIBLE);
    world_run(w, 1500);
    assert_int_equal(shop->servers[DB3].state, SERVER_QUARANTINED);
    assert_true(shop->servers[DB3].difference.is_found);
    assert_int_equal(shop->servers[DB4].doubt.state, DOUBT_NOT_COMPARED);
    assert_true(gets_readers(DB4));
}

static void a_backup_in_doubt_gives_way_and_returns(void **state)
{
    (void)state;
    put_in_doubt(DB2, DOUBT_BY_UNDO);
    world_run(w, 5000);
    assert_int_not_equal(shop->backup, DB2);
    assert_false(fsm_set_has(fsm_reign_current(shop)->ackers, DB2));
    end_check(DB2, CHECK_PART, OUTCOME_PASSED);
    world_run(w, 8000);
    assert_int_equal(shop->backup, DB2);
}

static void a_copy_that_is_promoted_early_is_still_compared(void **state)
{
    bool is_lasting;
    (void)state;
    put_in_doubt(DB2, DOUBT_BY_COPY);
    end_check(DB2, CHECK_PART, OUTCOME_PASSED);
    kill_master();
    assert_int_equal(shop->master, DB2);
    (void)look();
    assert_null(doubt_check_problem(&in, DB2, CHECK_ALL, &is_lasting));
    end_check(DB2, CHECK_ALL, OUTCOME_DIFFERS);
    assert_true(shop->servers[DB2].difference.is_found);
}

static void a_skip_in_a_chain_is_not_hidden_by_a_failover(void **state)
{
    (void)state;
    shop->replicas_from_backup = true;
    assert_int_equal(ASK(DB2, .act = DOUBT_ACT_ERROR), FSM_OK);
    kill_master();
    uint8_t master = shop->master;
    assert_int_not_equal(master, DB1);
    assert_int_equal(fsm_doubt_next_check(&shop->servers[DB1].doubt), CHECK_ALL);
    assert_false(fsm_doubt_keeps_out(&shop->servers[DB1].doubt));
    if (master == DB2) end_check(master, CHECK_ALL, OUTCOME_PASSED); /* Its replicas lack the same transaction. */
    assert_true(fsm_doubt_lacks_reference(shop, master));
    assert_non_null(verify_policy_hindrance(shop));
}

static void a_copy_displaces_no_backup_before_all_is_compared(void **state)
{
    (void)state;
    put_in_doubt(DB2, DOUBT_BY_COPY);
    world_run(w, 5000);
    end_check(DB2, CHECK_PART, OUTCOME_PASSED);
    world_run(w, 8000);
    assert_int_not_equal(shop->backup, DB2);
}

static void only_an_operator_promotes_a_server_in_doubt(void **state)
{
    (void)state;
    for (uint8_t i = DB2; i < SERVERS_N; i++) put_in_doubt(i, DOUBT_BY_UNDO);
    kill_master();
    assert_int_equal(shop->master, DB1);
    struct work work = look();
    assert_non_null(choose_problem_of_named(&work, DB3, false));
    assert_null(choose_problem_of_named(&work, DB3, true));
    assert_int_equal(ASK(DB3, .act = DOUBT_ACT_TRUST), FSM_OK);
    world_run(w, 8000);
    assert_int_equal(shop->master, DB3);
    assert_false(w->servers[DB3].read_only); /* One in doubt acknowledges for it. */
}

static void trust_after_errant_transactions_leaves_another_doubt(void **state)
{
    struct fsm_server *s = &shop->servers[DB3];
    struct text reason = TEXT_ON(s->reason);
    (void)state;
    put_in_doubt(DB3, DOUBT_BY_MISSED_UNDO);
    s->state = SERVER_QUARANTINED;
    PHRASE_ADD(&reason, w->state->version, errant);
    assert_int_equal(ASK(DB3, .act = DOUBT_ACT_TRUST), FSM_OK);
    assert_int_equal(s->state, SERVER_MEMBER);
    assert_true(fsm_doubt_keeps_out(&s->doubt));
    assert_int_equal(ASK(DB3, .act = DOUBT_ACT_TRUST), FSM_OK);
    assert_false(fsm_doubt_keeps_out(&s->doubt));
}

static void one_that_read_wrong_data_stays_out_until_all_is_compared(void **state)
{
    (void)state;
    for (uint8_t i = DB3; i < SERVERS_N; i++) assert_int_equal(ASK(i, .act = DOUBT_ACT_SOURCE), FSM_OK);
    assert_false(gets_readers(DB3));
    end_check(DB3, CHECK_ALL, OUTCOME_PASSED);
    end_check(DB4, CHECK_ALL, OUTCOME_DIFFERS);
    world_run(w, 1500);
    assert_true(gets_readers(DB3));
    assert_int_equal(shop->servers[DB4].state, SERVER_QUARANTINED);
}

static void nothing_is_fetched_from_it(void **state)
{
    (void)state;
    assert_int_equal(ASK(DB2, .act = DOUBT_ACT_SOURCE), FSM_OK);
    world_write(&w->servers[DB1], 1);
    w->servers[DB2].received++;
    kill_master();
    assert_int_equal(shop->master, DB1);
    assert_int_equal(ASK(DB2, .act = DOUBT_ACT_TRUST), FSM_OK);
    world_run(w, 40000);
    assert_int_not_equal(shop->master, DB1);
}

static void a_master_that_was_not_durable_is_replaced_and_not_taken_back(void **state)
{
    (void)state;
    crash_relaxed(DB1);
    world_run(w, 10000);
    assert_int_equal(shop->master, DB2);
    end_check(DB1, CHECK_SHUTDOWN, OUTCOME_IMPOSSIBLE);
    world_run(w, 3000);
    end_check(DB1, CHECK_ACCESS, OUTCOME_IMPOSSIBLE);
    world_run(w, 3000);
    assert_int_equal(shop->servers[DB1].state, SERVER_QUARANTINED);
    assert_int_equal(w->servers[DB1].source, -1);
}

static void such_a_master_proves_nothing(void **state)
{
    (void)state;
    crash_relaxed(DB1);
    world_restart_and_forget(&w->servers[DB2]);
    world_run(w, 10000);
    for (uint8_t i = DB1; i < SERVERS_N; i++) assert_true(w->servers[i].read_only);
    end_check(DB1, CHECK_SHUTDOWN, OUTCOME_PASSED);
    world_run(w, 10000);
    assert_false(w->servers[shop->master].read_only);
}

static void nobody_is_told_to_bring_back_such_a_master(void **state)
{
    (void)state;
    crash_relaxed(DB1);
    world_restart_and_forget(&w->servers[DB2]);
    world_run(w, 10000);
    assert_non_null(strstr(w->update->why, "db2 was restarted, and db1 was not durable: wait until"));
    end_check(DB1, CHECK_SHUTDOWN, OUTCOME_IMPOSSIBLE);
    world_run(w, 3000);
    assert_non_null(strstr(w->update->why, "db1 has crashed while it was not durable"));
    assert_non_null(strstr(w->update->why, "regent failover shop --accept-loss)"));
    assert_null(strstr(w->update->why, "bring back"));
}

static void weak_settings_after_a_durable_run_are_named(void **state)
{
    (void)state;
    world_restart_and_forget(&w->servers[DB1]);
    world_restart_and_forget(&w->servers[DB2]);
    w->servers[DB1].not_durable = true;
    world_run(w, 10000);
    assert_non_null(strstr(w->update->why, "db1 is not durable: set sync_binlog"));
    w->servers[DB1].not_durable = false;
    world_run(w, 10000);
    assert_false(w->servers[shop->master].read_only);
}

static void a_replica_that_has_crashed_so_follows_once_it_can_be_compared(void **state)
{
    (void)state;
    crash_relaxed(DB3);
    world_run(w, 3000);
    end_check(DB3, CHECK_SHUTDOWN, OUTCOME_IMPOSSIBLE);
    world_run(w, 3000);
    assert_false(w->servers[DB3].receiving);
    end_check(DB3, CHECK_ACCESS, OUTCOME_PASSED);
    world_run(w, 3000);
    assert_true(w->servers[DB3].receiving);
    assert_false(gets_readers(DB3));
    end_check(DB3, CHECK_ALL, OUTCOME_IMPOSSIBLE);
    world_run(w, 1500);
    assert_int_equal(shop->servers[DB3].state, SERVER_QUARANTINED);
    world_run(w, 20000);
    assert_false(w->servers[DB3].receiving);
    assert_true(w->servers[DB2].receiving && w->servers[DB4].receiving);
    assert_int_equal(ASK(DB3, .act = DOUBT_ACT_TRUST, .text = "it is right"), FSM_OK);
    world_run(w, 5000);
    assert_true(w->servers[DB3].receiving);
}

static void only_such_a_server_is_halted_and_never_an_acker(void **state)
{
    (void)state;
    shop->servers[DB2].state = shop->servers[DB3].state = SERVER_QUARANTINED;
    assert_false(fsm_doubt_halts(shop, DB3));
    shop->servers[DB2].doubt.state = shop->servers[DB3].doubt.state = DOUBT_IMPOSSIBLE;
    assert_true(fsm_doubt_halts(shop, DB3));
    assert_false(fsm_doubt_halts(shop, DB2));
    shop->servers[DB2].state = shop->servers[DB3].state = SERVER_MEMBER;
    shop->servers[DB2].doubt.state = shop->servers[DB3].doubt.state = fsm_doubt_state_none;
}

static void one_that_cannot_follow_after_such_a_crash_is_not_waited_for(void **state)
{
    bool is_lasting = false;
    (void)state;
    crash_relaxed(DB3);
    world_run(w, 1500);
    end_check(DB3, CHECK_SHUTDOWN, OUTCOME_IMPOSSIBLE);
    assert_null(doubt_check_problem(&in, DB3, CHECK_ACCESS, &is_lasting));
    w->servers[DB3].received = --w->servers[DB3].applied; /* Its engine has lost what its binary log has. */
    world_run(w, 1500);
    (void)look();
    assert_non_null(doubt_check_problem(&in, DB3, CHECK_ACCESS, &is_lasting));
    assert_true(is_lasting);
}

static void a_run_is_durable_again_only_after_a_flush(void **state)
{
    (void)state;
    w->servers[DB1].not_durable = true;
    world_run(w, 1500);
    w->servers[DB1].not_durable = false;
    world_run(w, 1500);
    assert_int_not_equal(shop->servers[DB1].relaxed_s, 0);
    end_check(DB1, CHECK_FLUSH, OUTCOME_PASSED);
    assert_int_equal(shop->servers[DB1].relaxed_s, 0);
}

static void a_restart_keeps_no_server_out(void **state)
{
    (void)state;
    world_run(w, 1500);
    for (uint8_t i = DB3; i <= DB4; i++) world_restart_and_forget(&w->servers[i]);
    world_run(w, 5000);
    assert_true(gets_readers(DB3));
    end_check(DB3, CHECK_PART, OUTCOME_DIFFERS);
    end_check(DB4, CHECK_PART, OUTCOME_NOT_BEGUN);
    world_run(w, 1500);
    assert_true(shop->servers[DB3].difference.is_found);
    assert_int_equal(shop->servers[DB3].state, SERVER_MEMBER);
    assert_int_equal(shop->servers[DB4].doubt.state, fsm_doubt_state_none);
}

static void stop_on_error(uint8_t server, uint32_t error)
{
    w->servers[server].applier = false;
    w->servers[server].sql_errno = error;
    world_run(w, 1500);
}

static void skip_error(uint8_t server)
{
    w->servers[server].applier = true;
    w->servers[server].sql_errno = 0;
    world_run(w, 1500);
}

static void each_error_begins_a_comparison(void **state)
{
    static const uint32_t errors[] = {1451, 1452, 1677}; /* Of foreign keys, and of a column's type. */
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(errors); i++) {
        stop_on_error(DB3, errors[i]);
        skip_error(DB3);
        end_check(DB3, CHECK_ALL, OUTCOME_IMPOSSIBLE);
        world_run(w, 1500);
        assert_int_equal(shop->servers[DB3].doubt.state, DOUBT_NOT_COMPARED);
    }
}

static void a_second_start_does_not_hide_what_the_first_has_cut(void **state)
{
    static struct fsm_command c;
    const struct fsm_server *s = &shop->servers[DB1];
    uint64_t first = 0;
    (void)state;
    w->servers[DB1].alive = false;
    world_run(w, 5000);
    for (unsigned i = 0; i < 2; i++) {
        c = (struct fsm_command){.kind = CMD_JOB, .u.job = {.cluster = "shop", .server = "db1", .token = s->job.token,
                                 .act = JOB_ACT_BEGIN, .kind = JOB_START, .flags = JOB_DROPS_TAIL}};
        assert_int_equal(world_propose(w, &c), FSM_OK);
        if (first == 0) first = s->job.id;
        c.u.job = (struct fsm_cmd_job){.cluster = "shop", .server = "db1", .token = s->job.token, .act = JOB_ACT_END,
                                       .state = PLAN_STATE_FINISHED};
        assert_int_equal(world_propose(w, &c), FSM_OK);
    }
    assert_int_not_equal(s->job.id, first);
    assert_int_equal(s->doubt.cut_job, first);
}

static void its_replica_does_not_clear_a_master_of_what_it_has_replicated(void **state)
{
    static const enum fsm_outcome results[] = {OUTCOME_PASSED, OUTCOME_DIFFERS};
    struct fsm_doubt *doubt = &shop->servers[DB1].doubt;
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(results); i++) {
        *doubt = (struct fsm_doubt){.id = 7, .state = DOUBT_COUNTS, .causes = DOUBT_BY_LINK | DOUBT_BY_RESTART};
        end_check(DB1, CHECK_ALL, results[i]);
        assert_true(fsm_doubt_lacks_reference(shop, DB1));
        assert_int_equal(doubt->state, DOUBT_NOT_COMPARED);
    }
}

static void the_error_of_a_delayed_replica_is_noted_once(void **state)
{
    (void)state;
    stop_on_error(DB3, 1062);
    end_check(DB3, CHECK_ALL, OUTCOME_NOT_BEGUN);
    struct work work = {.in = &in, .cluster = shop, .update = w->update};
    w->view->managers[w->view->self].servers[DB3].facts.channels[0].delay_s = 3600;
    assert_false(doubt_note_error(&work));
}

static void version_two_has_no_doubts(void **state)
{
    (void)state;
    w->state->version = 2;
    w->servers[DB3].not_durable = true;
    world_run(w, 1500);
    assert_int_equal(shop->servers[DB3].relaxed_s, 0);
    assert_int_equal(ASK(DB3, .act = DOUBT_ACT_RELAX, .id = 1), FSM_UNKNOWN);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(a_result_counts_for_its_doubt_its_check_and_its_master_only),
        TEST(a_copy_counts_after_its_first_part_and_a_dump_after_all),
        TEST(a_backup_in_doubt_gives_way_and_returns),
        TEST(a_copy_that_is_promoted_early_is_still_compared),
        TEST(a_skip_in_a_chain_is_not_hidden_by_a_failover),
        TEST(a_copy_displaces_no_backup_before_all_is_compared),
        TEST(only_an_operator_promotes_a_server_in_doubt),
        TEST(trust_after_errant_transactions_leaves_another_doubt),
        TEST(one_that_read_wrong_data_stays_out_until_all_is_compared),
        TEST(nothing_is_fetched_from_it),
        TEST(a_master_that_was_not_durable_is_replaced_and_not_taken_back),
        TEST(such_a_master_proves_nothing),
        TEST(nobody_is_told_to_bring_back_such_a_master),
        TEST(weak_settings_after_a_durable_run_are_named),
        TEST(a_replica_that_has_crashed_so_follows_once_it_can_be_compared),
        TEST(only_such_a_server_is_halted_and_never_an_acker),
        TEST(one_that_cannot_follow_after_such_a_crash_is_not_waited_for),
        TEST(a_run_is_durable_again_only_after_a_flush),
        TEST(a_restart_keeps_no_server_out),
        TEST(each_error_begins_a_comparison),
        TEST(a_second_start_does_not_hide_what_the_first_has_cut),
        TEST(its_replica_does_not_clear_a_master_of_what_it_has_replicated),
        TEST(the_error_of_a_delayed_replica_is_noted_once),
        TEST(version_two_has_no_doubts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
