/* Filters that a cluster file declares (fsm/filters.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "config/config.h"
#include "fsm/filters.h"
#include "plan_world.h"
#include "proto/convert.h"

#define DECLARED "binlog_ignore_db=cache,scratch, replicate_wild_do_table=shop.%,regent.%"

static struct world *w;

static int setup(void **state)
{
    (void)state;
    w = world_begin(3, DURABILITY_LOSSLESS);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    return world_end_clean(w);
}

static void only_the_same_filters_are_allowed(void **state)
{
    (void)state;
    assert_true(fsm_filters_allow(DECLARED, ""));
    assert_true(fsm_filters_allow(DECLARED, "binlog_ignore_db=scratch,cache"));
    assert_true(fsm_filters_allow(DECLARED, "replicate_wild_do_table=regent.%,shop.%"));
    assert_false(fsm_filters_allow(DECLARED, "replicate_wild_do_table=regent.%"));
    assert_false(fsm_filters_allow(DECLARED, "binlog_ignore_db=cache,scratch,shop"));
    assert_false(fsm_filters_allow(DECLARED, "binlog_do_db=cache,scratch"));
    assert_false(fsm_filters_allow(DECLARED, "replicate_wild_do_table=shop.%,regent.%, sql_slave_skip_counter=1"));
    assert_false(fsm_filters_allow("", "binlog_ignore_db=cache"));
    char cut[FSM_FILTERS_SIZE] = "binlog_ignore_db=";
    memset(cut + strlen(cut), 'a', sizeof cut - 1 - strlen(cut));
    assert_false(fsm_filters_allow(cut, cut));
}

static void tables_are_left_out_as_the_servers_do_it(void **state)
{
    (void)state;
    const char *wild = "replicate_wild_ignore_table=%.tmp\\_%,log_.%";
    assert_false(fsm_filters_leave_out("", "shop", "t"));
    assert_false(fsm_filters_leave_out(DECLARED, "shop", "t"));
    assert_true(fsm_filters_leave_out(DECLARED, "other", "t"));
    assert_true(fsm_filters_leave_out(wild, "shop", "tmp_1"));
    assert_false(fsm_filters_leave_out(wild, "shop", "tmpl"));
    assert_true(fsm_filters_leave_out(wild, "logs", "t"));
    assert_false(fsm_filters_leave_out(wild, "log", "t"));
    assert_false(fsm_filters_leave_out("replicate_do_table=a.t, replicate_wild_ignore_table=a.%", "a", "t"));
    assert_true(fsm_filters_leave_out("replicate_ignore_table=a.t, replicate_wild_do_table=a.%", "a", "t"));
}

static int parse(const char *filters, struct fsm_cluster_spec *spec, struct err *e)
{
    char file[1024];
    struct text text = TEXT_ON(file);
    text_addf(&text, "cluster: shop\nflavour: mysql\nfilters: %s\ncredentials: {defaults_file: /my.cnf}\nservers:\n"
                     "  - {name: db1, address: 127.0.0.1:3311, role: master}\n", filters);
    return config_parse_cluster(spec, file, e);
}

static void wrong_filters_are_refused(void **state)
{
    (void)state;
    static const char *const wrong[][2] = {
        {"cache", "SETTING=NAME"},
        {"slave_skip_errors=1062", "SETTING=NAME"},
        {"binlog_ignore_db=", "SETTING=NAME"},
        {"binlog_ignore_db=a binlog_ignore_db=b", "SETTING=NAME"},
        {"replicate_ignore_table=t", "DATABASE.TABLE"},
        {"replicate_do_db=shop", "schema regent"},
        {"binlog_do_db=shop", "schema regent"},
        {"replicate_wild_ignore_table=re%.%", "schema regent"},
        {DECLARED DECLARED DECLARED, "158 characters"},
    };
    static struct fsm_cluster_spec spec;
    for (size_t i = 0; i < ARRAY_LEN(wrong); i++) {
        struct err e = {0};
        assert_int_not_equal(parse(wrong[i][0], &spec, &e), 0);
        assert_non_null(strstr(e.text, wrong[i][1]));
    }
    assert_null(fsm_filters_problem("replicate_do_db=shop,regent", FLAVOUR_MYSQL, true));
    assert_null(fsm_filters_problem("binlog_do_db=shop,regent", FLAVOUR_MARIADB, true));
    assert_non_null(fsm_filters_problem("binlog_ignore_db=cache", FLAVOUR_NDB, false));
    assert_null(fsm_filters_problem(DECLARED, FLAVOUR_MARIADB, false));
    assert_non_null(strstr(fsm_filters_problem(DECLARED, FLAVOUR_MARIADB, true), "replicas_from: master"));
}

static void filters_need_version_3(void **state)
{
    (void)state;
    static struct fsm_command command = {.kind = CMD_CLUSTER_SET};
    struct err e = {0};
    assert_int_equal(parse(DECLARED, &command.u.cluster_set.spec, &e), 0);
    assert_int_equal(fsm_command_needs(&command), 3);
}

static void snapshot_keeps_them(void **state)
{
    (void)state;
    void *data = NULL;
    size_t size = 0;
    struct err e = {0};
    w->state->version = 3;
    w->state->version_since = w->state->index;
    (void)TEXT_COPY(world_cluster(w)->filters, "binlog_ignore_db=cache");
    assert_int_equal(proto_snapshot_encode(w->state, &data, &size), 0);
    world_cluster(w)->filters[0] = '\0';
    assert_int_equal(proto_snapshot_decode(w->state, data, size, &e), 0);
    assert_string_equal(world_cluster(w)->filters, "binlog_ignore_db=cache");
    free(data);
}

static void declared_filters_end_neither_proof_nor_membership(void **state)
{
    (void)state;
    struct plan_input in;
    struct verb_outcome outcomes[FSM_SERVERS_MAX];
    for (unsigned m = 0; m < WORLD_MANAGERS; m++) {
        for (uint8_t i = 0; i < w->servers_n; i++) {
            (void)TEXT_COPY(w->view->managers[m].servers[i].facts.unlogged.filters, "binlog_ignore_db=cache");
        }
    }
    world_input(w, &in, outcomes);
    plan_step(&in, w->update);
    assert_true(w->update->propose);
    (void)TEXT_COPY(world_cluster(w)->filters, "binlog_ignore_db=cache");
    plan_step(&in, w->update);
    assert_false(w->update->propose);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(only_the_same_filters_are_allowed, setup, teardown),
        cmocka_unit_test_setup_teardown(tables_are_left_out_as_the_servers_do_it, setup, teardown),
        cmocka_unit_test_setup_teardown(wrong_filters_are_refused, setup, teardown),
        cmocka_unit_test_setup_teardown(filters_need_version_3, setup, teardown),
        cmocka_unit_test_setup_teardown(snapshot_keeps_them, setup, teardown),
        cmocka_unit_test_setup_teardown(declared_filters_end_neither_proof_nor_membership, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
