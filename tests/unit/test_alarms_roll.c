/* The alarm for a rolling restart that does not advance. manager/alarms/alarms.c is compiled into this test. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "manager/alarms/alarms.c"
#include "tests/unit/handmade.h"

static void fill_world(void *arg, struct answer_world *world)
{
    *world = ((struct handmade *)arg)->world;
}

static bool is_open_after_search(struct alarms *a)
{
    search(a, 0);
    for (unsigned i = 0; alarms_at(a, i) != NULL; i++) {
        if (alarms_at(a, i)->problem == PROBLEM_RESTART_STUCK) return true;
    }
    return false;
}

static void server_that_is_out_for_half_an_hour_raises_it(void **state)
{
    static struct config config;
    struct handmade *h = handmade_new();
    struct alarms *a = alarms_new(&config, NULL, &(struct serve_hooks){h, fill_world, NULL});
    struct fsm_cluster *c = &h->state.clusters[0];
    (void)state;
    c->roll.state = PLAN_STATE_RUNNING;
    c->servers[2].maintenance = true;
    c->servers[2].roll_step = ROLL_START;
    c->roll.changed.us = HANDMADE_TIME - 1799 * INT64_C(1000000);
    assert_false(is_open_after_search(a));
    c->roll.changed.us -= 1000000;
    assert_true(is_open_after_search(a));
    c->servers[2].roll_step = ROLL_PROGRAM; /* That has its own time limit. */
    assert_false(is_open_after_search(a));
    c->servers[2].roll_step = ROLL_RETURN;
    c->servers[2].maintenance = false;
    assert_true(is_open_after_search(a));
    alarms_free(a);
    free(h);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(server_that_is_out_for_half_an_hour_raises_it)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
