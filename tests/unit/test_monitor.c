/* The history of a server over days and jumps of the clock; alarms as events; the causes that need an agent or time. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "manager/alarms/causes.h"
#include "manager/alarms/history.h"
#include "manager/ops/seen.h"
#include "tests/unit/handmade.h"

static struct wall at(int64_t minute, int64_t second)
{
    return (struct wall){(HANDMADE_TIME / 60000000 + minute) * 60000000 + second * 1000000};
}

/* The value of the minute 'ago' before 'now'; -1: null. */
static long long value(const struct history *h, const char *key, int64_t now, size_t ago)
{
    json_t *all = history_json(h, "shop", "db2", at(now, 0));
    json_t *one = json_array_get(json_object_get(all, key), HISTORY_MINUTES - 1 - ago);
    long long n = json_is_null(one) ? -1 : json_integer_value(one);
    assert_non_null(one);
    json_decref(all);
    return n;
}

static void add(struct history *h, struct wall now, int64_t lag_ms, int64_t transactions)
{
    history_add(h, "shop", "db2", now, &(struct history_sample){lag_ms, 7, 9000000 - lag_ms, transactions});
}

static void minute_keeps_the_worst_and_the_sum(void **state)
{
    struct history *h = history_new();
    (void)state;
    add(h, at(0, 0), 0, 100);
    add(h, at(0, 1), 3000, 130);
    add(h, at(0, 2), 1000, 135);
    add(h, at(0, 3), 0, 20); /* Rebuilt. */
    add(h, at(2, 0), -1, 9000);
    assert_int_equal(value(h, "lag_ms", 2, 2), 3000);
    assert_int_equal(value(h, "commits", 2, 2), 35);
    assert_int_equal(value(h, "free_mb", 2, 2), 8);
    assert_int_equal(value(h, "connections", 2, 1), -1);
    assert_int_equal(value(h, "commits", 2, 0), -1);
    history_free(h);
}

static void day_is_kept_and_no_more(void **state)
{
    struct history *h = history_new(), *back = history_new();
    size_t size;
    (void)state;
    for (int64_t minute = 0; minute < 2000; minute++) add(h, at(minute, 0), minute, -1);
    void *bytes = history_pack(h, &size);
    assert_false(history_unpack(back, bytes, size - 1));
    assert_true(history_unpack(back, bytes, size));
    assert_int_equal(value(back, "lag_ms", 1999, HISTORY_MINUTES - 1), 560);
    assert_int_equal(value(back, "lag_ms", 2009, 0), -1);
    add(h, at(1900, 0), 1, -1); /* The clock was set back. */
    add(h, at(1950, 0), 1, -1);
    assert_int_equal(value(h, "lag_ms", 1950, 1), -1);
    assert_int_equal(value(h, "lag_ms", 1950, 51), 1899);
    struct handmade *made = handmade_new();
    history_sweep(h, &made->state);
    assert_int_equal(value(h, "lag_ms", 1950, 51), 1899);
    made->state.clusters[0].used = false;
    history_sweep(h, &made->state);
    assert_int_equal(value(h, "lag_ms", 1950, 51), -1);
    free(made);
    free(bytes);
    history_free(back);
    history_free(h);
}

static void alarm_is_read_back_from_its_event(void **state)
{
    struct alarm all[] = {{ALARM_NO_WRITES, "shop", "", "a: b/c", {0}, PROBLEM_STALLED},
                          {ALARM_LAG, "shop", "db.2", "", {0}, PROBLEM_LAG},
                          {ALARM_MANAGER, "", "m1", "x", {0}, PROBLEM_none}}, back;
    (void)state;
    memset(all[1].text, 'x', sizeof all[1].text - 1);
    for (unsigned n = 0; n < 2 * ARRAY_LEN(all); n++) {
        unsigned i = n / 2, version = 2 + n % 2;
        struct fsm_cmd_event written = {0};
        struct fsm_event event = {.kind = ALARM_RAISED};
        alarm_write(&all[i], version, &written);
        (void)TEXT_COPY(event.text, written.text);
        (void)TEXT_COPY(event.evidence, written.evidence);
        assert_true(alarm_read(&event, &back) && alarm_is_same(&back, &all[i]));
        assert_string_equal(back.text, all[i].text);
        assert_int_equal(back.problem, version == 2 ? PROBLEM_none : all[i].problem);
        (void)TEXT_COPY(event.kind, "note");
        assert_false(alarm_read(&event, &back));
    }
}

static void note(void *arg, const struct alarm *alarm)
{
    text_addf(arg, "%s %s;", alarm_cause_name(alarm->cause), alarm->name);
}

static const char *find_causes(struct handmade *h, const struct host_view *host)
{
    static char found[256];
    struct text t = TEXT_ON(found);
    const struct causes causes = {60000, note, &t, 0, false};
    struct seen seen;
    seen_fill(&h->world, &h->state.clusters[0], &seen);
    seen.input.hosts[2] = host;
    (void)causes_of_cluster(&causes, &seen.report);
    causes_of_group(&causes, &h->world);
    return found;
}

static void lag_disk_and_certificate_are_causes(void **state)
{
    struct handmade *h = handmade_new();
    struct view_channel *channel = &h->view.managers[h->view.self].servers[3].facts.channels[0];
    struct host_view host = {.report.gauges = {.free_bytes = 100, .disk_bytes = 1000}};
    (void)state;
    h->state.members_n = 1;
    h->state.members_next = 2;
    h->state.members[0] = (struct fsm_member){.id = 1, .name = "m1", .role = MEMBER_VOTER, .want = MEMBER_VOTER};
    h->node.hellos_n = 1;
    h->node.hellos[0] = (struct hello){.manager_id = 1, .not_after_s = h->world.wall.us / 1000000 + 31 * 86400};
    host.not_after_s = h->node.hellos[0].not_after_s;
    channel->lag_ms = 3660000;
    channel->delay_s = 3600;
    assert_string_equal(find_causes(h, &host), "");
    channel->lag_ms += 1000;
    host.report.gauges.free_bytes--;
    h->node.hellos[0].not_after_s -= 2 * 86400;
    host.not_after_s -= 2 * 86400;
    assert_string_equal(find_causes(h, &host), "disk db3;agent_certificate db3;lag db4;certificate m1;");
    h->state.clusters[0].servers[3].window.phase = WINDOW_ON;
    h->state.clusters[0].servers[3].maintenance = true;
    assert_string_equal(find_causes(h, NULL), "certificate m1;");
    free(h);
}

static void low_disk_does_not_explain_a_stuck_restart(void **state)
{
    struct handmade *h = handmade_new();
    struct host_view host = {.is_connected = true, .report.gauges = {.free_bytes = 1, .disk_bytes = 1000}};
    struct fsm_cluster *c = &h->state.clusters[0];
    (void)state;
    c->roll.state = PLAN_STATE_RUNNING;
    c->roll.changed.us = HANDMADE_TIME - 1800 * INT64_C(1000000);
    c->servers[3].roll_step = ROLL_RETURN;
    assert_string_equal(find_causes(h, &host), "disk db3;degraded ;");
    free(h);
}

static void lost_host_raises_no_second_alarm_for_its_agent(void **state)
{
    struct handmade *h = handmade_new();
    struct host_view host = {.age_ms = 60000};
    (void)state;
    assert_string_equal(find_causes(h, &host), ""); /* As in a watched cluster, which records no agents. */
    h->state.clusters[0].servers[2].agent = AGENT_KNOWN;
    assert_string_equal(find_causes(h, &host), "agent db3;");
    h->state.clusters[0].servers[2].window.phase = WINDOW_ON;
    h->state.clusters[0].servers[2].maintenance = true;
    assert_string_equal(find_causes(h, &host), "");
    h->state.clusters[0].servers[2].window = (struct fsm_window){0};
    h->state.clusters[0].servers[2].maintenance = false;
    handmade_fails(h, 2, VIEW_TIMED_OUT);
    assert_string_equal(find_causes(h, &host), "server db3;");
    free(h);
}

static void maintenance_hides_only_what_it_explains(void **state)
{
    struct handmade *h = handmade_new();
    struct fsm_cluster *shop = &h->state.clusters[0];
    (void)state;
    shop->servers[3].window.phase = WINDOW_ON;
    shop->servers[3].maintenance = true;
    assert_null(strstr(find_causes(h, NULL), "at_risk"));
    shop->paused = true;
    assert_non_null(strstr(find_causes(h, NULL), "at_risk"));
    shop->paused = false;
    shop->reigns[0].lossless = false;
    assert_non_null(strstr(find_causes(h, NULL), "at_risk"));
    shop->servers[3].window.may_degrade = true;
    assert_null(strstr(find_causes(h, NULL), "at_risk"));
    free(h);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(minute_keeps_the_worst_and_the_sum),
        cmocka_unit_test(day_is_kept_and_no_more),
        cmocka_unit_test(alarm_is_read_back_from_its_event),
        cmocka_unit_test(lag_disk_and_certificate_are_causes),
        cmocka_unit_test(low_disk_does_not_explain_a_stuck_restart),
        cmocka_unit_test(lost_host_raises_no_second_alarm_for_its_agent),
        cmocka_unit_test(maintenance_hides_only_what_it_explains),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
