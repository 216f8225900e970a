/* Lists of options, and which of them are refused. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "config/config.h"
#include "model/settable.h"
#include "model/settings.h"
#include "model/words.h"

static char made[FSM_OPTIONS_SIZE], said[FSM_OPTIONS_SIZE];

static const char *merge(const char *list, const char *changes)
{
    struct text to = TEXT_ON(made), why = TEXT_ON(said);
    return fsm_options_merge(list, changes, &to, &why) ? made : said;
}

static const char *refusal(const char *list)
{
    struct text why = TEXT_ON(said);
    return settable_check(list, &why) ? "allowed" : said;
}

static void assert_has(const char *text, const char *part)
{
    if (strstr(text, part) == NULL) fail_msg("\"%s\" lacks \"%s\"", text, part);
}

static void changes_are_merged(void **state)
{
    (void)state;
    assert_string_equal(merge("b=1\nc=2\nd=3\n", "D=DEFAULT\nA-a=x=Y #'\nb="), "a_a=x=Y #'\nb=\nc=2\n");
    assert_true(fsm_options_are_valid(made));
    assert_false(fsm_options_are_valid("b=1\na=1\n"));
    struct text t = TEXT_ON(said);
    fsm_options_add_changes("b=1\nc=2\nd=3\n", made, &t);
    assert_string_equal(said, "a_a='x=Y #'\\''' b= d=default");
}

static void values_stay_in_their_line(void **state)
{
    (void)state;
    const char *values[] = {"a=\"", "a=\\n", "a=x\ry", "a= x", "a=x ", "a=x --datadir=y", "a=\xc3\xa4"};
    const char *names[] = {"a", "=1", "a=1\n!include x", "a b=1", "a.b=1", "--a=1", "\n"};
    for (size_t i = 0; i < ARRAY_LEN(values); i++) assert_has(merge("", values[i]), "printable ASCII");
    for (size_t i = 0; i < ARRAY_LEN(names); i++) assert_has(merge("", names[i]), "expected NAME=VALUE");
    assert_has(merge("", "a-b=1\nA_B=2"), "a_b is named twice");
}

static void lists_are_bounded(void **state)
{
    (void)state;
    char changes[2 * FSM_OPTIONS_SIZE];
    TEXT_FORMAT(changes, "a=%0256d", 1);
    assert_has(merge("", changes), "more than 255");
    TEXT_FORMAT(changes, "a%063d=1", 1);
    assert_has(merge("", changes), "expected NAME=VALUE");
    struct text t = TEXT_ON(changes);
    for (int i = 0; i < 8; i++) text_addf(&t, "a%d=%0255d\n", i, i);
    assert_has(merge("", changes), "2047 characters");
}

static void what_regent_relies_on_is_refused(void **state)
{
    (void)state;
    const char *cases[][2] = {
        {"binlog_format=MIXED", "relies on it being ROW (statements may"}, {"replica_net_timeout=60", "silent master"},
        {"init_file=x", "run code"}, {"early_plugin_load=x", "run code"}, {"datadir=x", "files of the host"},
        {"slow_query_log_file=x", "files of the host"}, {"report_password=x", "secret"},
        {"replica_skip_errors=all", "does not keep"}, {"max_connections=5", "at least 30"},
        {"max_connections=-1", "at least 30"}, {"max_allowed_packet=1023K", "at least"},
        {"innodb_flush_method=nosync", "power failure"}, {"slave_max_allowed_packet=1K", "all commits"},
        {"relay_log_space_limit=1", "all commits"}, {"auto_increment_offset=1", "channel check"},
        {"max_binlog_total_size=1G", "of any age"}, {"binlog_space_limit=1G", "of any age"},
        {"slave_max_statement_time=1", "all commits"}, {"log_bin_compress=ON", "undoes rows"},
        {"sql_select_limit=1000", "lack rows"}, {"max_binlog_cache_size=1M", "all commits"},
        {"max_user_connections=0\nmax_allowed_packet=1m\ninnodb_log_file_size=1G\ninnodb_file_per_table=1\n"
         "replica_parallel_workers=4\ninnodb_flush_method=O_DIRECT\ninnodb_ft_min_token_size=2", "allowed"}};
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) assert_has(refusal(cases[i][0]), cases[i][1]);
    for (const struct server_setting *s = server_settings; s->name != NULL; s++) {
        if ((s->flags & AGENT_WRITES) == 0) continue;
        assert_non_null(settable_find_refusal(s->name));
        assert_non_null(settable_find_refusal(words_rename_for_mysql(s->name, true)));
    }
}

static const char *parse(const char *options)
{
    static struct fsm_cluster_spec spec;
    static struct err e;
    TEXT_FORMAT(made, "cluster: c\nflavour: mysql\ncredentials: {defaults_file: /f}\nserver_options: %s\n"
                      "servers: [{name: a, address: h, role: master}]\n", options);
    return config_parse_cluster(&spec, made, &e) == 0 ? spec.server_options : e.text;
}

static void cluster_file_has_them(void **state)
{
    (void)state;
    assert_string_equal(parse("{sql-mode: '', back_log: 9}"), "back_log=9\nsql_mode=\n");
    assert_has(parse("{a: \"1\\nb=2\"}"), "file:4: server_options has a wrong entry");
    assert_has(parse("{sql_mode: ANSI_QUOTES,NO_ZERO_DATE}"), "has no value for \"NO_ZERO_DATE\" (a value that");
    assert_string_equal(parse("{sql_mode: 'ANSI_QUOTES,NO_ZERO_DATE'}"), "sql_mode=ANSI_QUOTES,NO_ZERO_DATE\n");
    assert_has(parse("{a: [1]}"), "wrong entry");
    assert_has(parse("{a-b: 1, a_b: 2}"), "wrong entry");
    assert_has(parse("a=1"), "expected a map");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(changes_are_merged), cmocka_unit_test(values_stay_in_their_line),
        cmocka_unit_test(lists_are_bounded), cmocka_unit_test(what_regent_relies_on_is_refused),
        cmocka_unit_test(cluster_file_has_them),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
