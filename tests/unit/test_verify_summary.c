/* What the end of a verification says about each server (manager/verify/summary.c). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "manager/verify/run.h"

enum { DB1, DB2, DB3, SERVERS_N };

static struct run run;
static json_t *line;

static int setup(void **state)
{
    static const char *const names[SERVERS_N] = {"db1", "db2", "db3"};
    (void)state;
    run = (struct run){.only = "", .servers_n = SERVERS_N, .left_out = json_array(), .notes = json_array()};
    for (unsigned i = 0; i < SERVERS_N; i++) run.servers[i] = (struct server){.name = names[i], .differed_in = ""};
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    json_decref(line);
    json_decref(run.left_out);
    json_decref(run.notes);
    return 0;
}

static const char *state_of_replica(unsigned server)
{
    json_t *servers = json_object_get(json_object_get(line, "report"), "servers");
    return json_string_value(json_object_get(json_array_get(servers, server - 1), "state"));
}

/* The check of a doubt runs beside a verification, and may have marked any other server meanwhile. */
static void it_clears_only_a_difference_that_it_began_with(void **state)
{
    (void)state;
    run.servers[DB2].differed = true;
    run.servers[DB3].is_out = run.servers[DB3].has_gap = true;
    run.is_by_operator = true;
    line = summary_line(&run, true);
    json_t *marks = json_object_get(line, "marks");
    assert_int_equal(json_array_size(marks), 1);
    assert_string_equal(json_string_value(json_object_get(json_array_get(marks, 0), "server")), "db2");
    assert_true(json_is_false(json_object_get(json_array_get(marks, 0), "differs")));
    assert_string_equal(state_of_replica(DB2), "same");
}

static void a_run_that_has_failed_calls_no_replica_the_same(void **state)
{
    (void)state;
    (void)TEXT_COPY(run.failure, "the master cannot be read");
    line = summary_line(&run, true);
    assert_string_equal(state_of_replica(DB2), "left_out");
    assert_string_equal(state_of_replica(DB3), "left_out");
}

/* The doubt ends there, and a verification of the table that is named would clear the server. */
static void a_check_that_was_cut_short_names_no_single_table(void **state)
{
    static struct table orders = {.label = "shop.orders"};
    struct difference found = {.table = &orders, .kind = DIFFERENCE_NO_TABLE, .text = (char[]){""}};
    (void)state;
    run.check = CHECK_ALL;
    run.servers[DB3].differences = &found;
    run.servers[DB3].differences_n = 1;
    line = check_line(&run);
    assert_string_equal(json_string_value(json_object_get(line, "table")), "shop.orders");
    json_decref(line);
    run.servers[DB3].is_out = true;
    line = check_line(&run);
    assert_string_equal(json_string_value(json_object_get(line, "outcome")), "differs");
    assert_string_equal(json_string_value(json_object_get(line, "table")), "");
}

/* Its rows may be among those that were lost. */
static void a_check_does_not_pass_over_an_unknown_engine(void **state)
{
    static const struct table remote = {.label = "shop.remote", .engine = "FEDERATED"};
    static const struct table texts = {.label = "shop.texts", .engine = "Mroonga"};
    (void)state;
    run.check = CHECK_ALL;
    result_leave_engine(&run, &remote);
    line = check_line(&run);
    assert_string_equal(json_string_value(json_object_get(line, "outcome")), fsm_outcome_name(OUTCOME_PASSED));
    json_decref(line);
    result_leave_engine(&run, &texts);
    line = check_line(&run);
    assert_string_equal(json_string_value(json_object_get(line, "text")),
                        "shop.texts: the rows of the engine Mroonga are not compared");
    assert_string_equal(json_string_value(json_object_get(line, "outcome")), fsm_outcome_name(OUTCOME_IMPOSSIBLE));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(it_clears_only_a_difference_that_it_began_with, setup, teardown),
        cmocka_unit_test_setup_teardown(a_run_that_has_failed_calls_no_replica_the_same, setup, teardown),
        cmocka_unit_test_setup_teardown(a_check_that_was_cut_short_names_no_single_table, setup, teardown),
        cmocka_unit_test_setup_teardown(a_check_does_not_pass_over_an_unknown_engine, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
