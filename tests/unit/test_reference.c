/* The routes and the metrics in the manual are those of their tables. With GOLDEN=write, as by `make docs`, this
 * writes them between the marks of their pages. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "manager/alarms/metric_table.h"
#include "manager/http/routes.h"
#include "tests/unit/handmade.h"

#define BEGIN_MARK "<!-- Written by `make docs`. -->\n"
#define END_MARK "<!-- End. -->\n"

static void add_routes_of(struct text *t, enum config_role role, bool is_post)
{
    unsigned n = 0;
    for (const struct command *route = commands; route < commands + commands_n; route++) {
        if (route->new_words != NULL) continue;
        if (route->role != role || route_is_post(route) != is_post) continue;
        if (n++ == 0) text_addf(t, "* **%s**, `%s`: `", config_role_name(role), is_post ? "POST" : "GET");
        else text_add(t, ", `");
        route_add_path(route, t);
        text_add(t, "`");
    }
    if (n > 0) text_add(t, "\n");
}

static void add_routes(struct text *t)
{
    text_add(t, "\n");
    for (enum config_role role = USER_VIEWER; role <= USER_ADMIN; role++) {
        add_routes_of(t, role, false);
        add_routes_of(t, role, true);
    }
}

static void add_metrics_of(struct text *t, enum metric_scope scope, const char *heading)
{
    text_addf(t, "\n## %s\n\n| metric and labels | meaning |\n|---|---|\n", heading);
    for (const struct metric_row *row = metric_table; row < metric_table + METRICS_N; row++) {
        if (row->scope != scope) continue;
        text_addf(t, "| `%s", row->name);
        for (unsigned i = 0; row->labels[i] != NULL; i++)
            text_addf(t, "%c%s%s", i == 0 ? '{' : ',', row->labels[i], row->labels[i + 1] == NULL ? "}" : "");
        text_addf(t, "` | %s%s |\n", text_equal(row->type, "histogram") ? "Histogram. " : "", row->help);
    }
}

static void add_metrics(struct text *t)
{
    add_metrics_of(t, ON_EACH, "On every manager");
    add_metrics_of(t, ON_LEADER, "On the leader");
}

static void assert_current(const char *path, void (*add)(struct text *t))
{
    static char current[65536];
    struct text t = TEXT_ON(current);
    char *page = NULL;
    size_t size;
    MUST(file_read(path, sizeof current, &page, &size, NULL) == 0);
    const char *begin = strstr(page, BEGIN_MARK), *end = strstr(page, END_MARK);
    MUST(begin != NULL && end != NULL && begin < end);
    text_addf(&t, "%.*s" BEGIN_MARK, (int)(begin - page), page);
    add(&t);
    text_addf(&t, "\n%s", end);
    free(page);
    assert_false(t.cut);
    if (!golden_equal(path, current)) fail_msg("%s is not current: run `make docs`", path);
}

static void test_routes(void **state)
{
    (void)state;
    assert_current("docs/reference/api.md", add_routes);
}

static void test_metrics(void **state)
{
    (void)state;
    assert_current("docs/reference/metrics.md", add_metrics);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_routes), cmocka_unit_test(test_metrics)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
