/* The text of `regent cluster check` says each point once, and keeps the order that makes its statements safe. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cmd/regent/cluster/findings.c"
#include "cmd/regent/cluster/findings_text.c"
#include "cmd/regent/render/render_text.c"

/* "1a 2a" is the point a on the servers 1 and 2. Said together they are "12a". */
static void expect_order(const char *findings, const char *expected)
{
    char order[64];
    struct text t = TEXT_ON(order);
    json_t *rest = json_array(), *f;
    size_t i;
    for (i = 0; i < strlen(findings); i += 3) {
        json_array_append_new(rest, json_pack("{s:s#, s:s#}", "server", findings + i, 1, "point", findings + i + 1, 1));
    }
    while (first_of(rest) != NULL) {
        json_t *point = take_next_point(rest);
        json_array_foreach(point, i, f) text_add(&t, field(f, "server"));
        text_addf(&t, "%s%s", field(first_of(point), "point"), first_of(rest) != NULL ? " " : "");
        json_decref(point);
    }
    json_decref(rest);
    assert_string_equal(order, expected);
}

static void each_server_keeps_its_order(void **state)
{
    (void)state;
    expect_order("1a 1b 2a 2b", "12a 12b");
    expect_order("1b 2a 2b", "2a 12b");
    expect_order("1a 1b 2b 2a", "1a 12b 2a");
}

/* The master limits its wait (l) first, and waits (w) last: after 2 acknowledges (k), and 3 does so no more (n). */
static void the_stages_keep_their_order(void **state)
{
    (void)state;
    expect_order("1l 1b 2b 2k 3a 3b 3n 1w", "1l 3a 123b 2k 3n 1w");
}

static json_t *blocking(const char *server, const char *is, const char *sql)
{
    return json_pack("{s:s, s:s, s:b, s:s, s:s, s:s, s:s, s:s}", "server", server, "level", "needs_you", "hinders", 1,
                     "point", CHECK_SQL_THREAD, "is", is, "should", "running", "why", "it lags", "sql", sql);
}

static void a_statement_is_not_offered_to_a_server_that_it_would_harm(void **state)
{
    char text[512] = "";
    struct style s = {.out = fmemopen(text, sizeof text, "w")};
    json_t *findings = json_pack("[oo]", blocking("db2", "error\n1062", ""), blocking("db3", "off", "START SLAVE;"));
    (void)state;
    render_findings(&s, findings, "# ", false);
    fclose(s.out);
    json_decref(findings);
    assert_string_equal(text, "# These block a failover. Correct them in this order:\n"
                              "#   db2, db3: SQL thread: error 1062 (db2), off (db3), should be running. It lags.\n"
                              "#       db3> START SLAVE;\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_server_keeps_its_order),
        cmocka_unit_test(the_stages_keep_their_order),
        cmocka_unit_test(a_statement_is_not_offered_to_a_server_that_it_would_harm),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
