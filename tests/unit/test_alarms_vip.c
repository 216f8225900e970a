/* The alarm for the virtual IP, which only reports of agents can end. manager/alarms/alarms.c is compiled into this
 * test. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "manager/alarms/alarms.c"
#include "plan/host_times.h"
#include "tests/unit/handmade.h"

static const struct host_view *heard; /* The agent of the master. */
static int64_t led_ms;

static bool give_input(void *ctx, uint8_t cluster, struct plan_input *out, const char **next)
{
    bool is_given = handmade_input(ctx, cluster, out, next);
    out->hosts[0] = heard;
    out->led_ms = led_ms;
    return is_given;
}

static void fill_world(void *arg, struct answer_world *world)
{
    *world = ((struct handmade *)arg)->world;
    world->plan_input = give_input;
}

static bool is_open_after_search(struct alarms *a)
{
    search(a, 0);
    for (unsigned i = 0; alarms_at(a, i) != NULL; i++) {
        if (alarms_at(a, i)->problem == PROBLEM_NO_VIP) return true;
    }
    return false;
}

static void leader_that_hears_no_agent_does_not_end_it(void **state)
{
    static struct config config;
    static struct host_view agent = {.age_ms = 60000, .report.has_vip = true};
    struct handmade *h = handmade_new();
    struct alarms *a = alarms_new(&config, NULL, &(struct serve_hooks){h, fill_world, NULL});
    (void)state;
    assert_false(is_open_after_search(a));
    heard = &agent;
    assert_true(is_open_after_search(a));
    heard = NULL;
    assert_true(is_open_after_search(a));
    heard = &agent;
    agent = (struct host_view){.is_connected = true}; /* The cluster has no virtual IP any more. */
    assert_false(is_open_after_search(a));
    alarms_free(a);
    free(h);
}

static void agent_that_cannot_take_the_address_raises_it(void **state)
{
    static struct config config;
    static struct host_view agent = {.is_connected = true, .report.has_vip = true};
    struct handmade *h = handmade_new();
    struct alarms *a = alarms_new(&config, NULL, &(struct serve_hooks){h, fill_world, NULL});
    (void)state;
    heard = &agent;
    assert_false(is_open_after_search(a)); /* It has had no order of this leader. */
    led_ms = HOST_SEARCH_MS + 1;
    assert_true(is_open_after_search(a));
    agent.report.vip_left_ms = 2000;
    assert_false(is_open_after_search(a));
    alarms_free(a);
    free(h);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(leader_that_hears_no_agent_does_not_end_it),
                                       cmocka_unit_test(agent_that_cannot_take_the_address_raises_it)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
