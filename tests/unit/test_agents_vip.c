/* What the leader tells an undeclared agent about the virtual IP. This test includes manager/agents.c, and uses no
 * sockets. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "manager/agents.c"
#include "tests/unit/handmade.h"

static struct handmade *h;
static struct agents *agents;

static const struct fsm_state *give_state(void *ctx)
{
    (void)ctx;
    return &h->state;
}

static struct wall give_wall(void *ctx)
{
    (void)ctx;
    return (struct wall){HANDMADE_TIME};
}

static void ignore_news(void *arg, uint8_t cluster)
{
    (void)arg, (void)cluster;
}

static int begin(void **state)
{
    static const struct ports ports = {.clock.wall = give_wall, .consensus.state = give_state};
    (void)state;
    h = handmade_new();
    agents = agents_new(&ports, NULL, &(struct agents_hooks){.changed = ignore_news});
    return 0;
}

static int end(void **state)
{
    (void)state;
    free(agents);
    free(h);
    return 0;
}

static void report(struct agent *agent, const char *server, uint32_t vip_left_ms)
{
    struct host_report r = {.cluster = "shop", .has_vip = true, .vip_left_ms = vip_left_ms};
    (void)TEXT_COPY(r.server, server);
    agent->owner = agents;
    agent->stream = (struct stream *)agent; /* Only compared with NULL. */
    take_report(agent, agent->number + 1, &r);
}

static enum traffic_answer order_of(struct agent *agent)
{
    struct host_order order = {0};
    assert_true(make_order(agent, &order));
    return order.writes;
}

static void a_master_whose_agent_is_renamed_first_keeps_the_address(void **state)
{
    static struct agent before, renamed;
    (void)state;
    report(&before, "db1", 60000);
    on_closed(&before, before.stream, "it restarts");
    report(&renamed, "first", 60000);
    assert_int_equal(order_of(&renamed), TRAFFIC_UNSURE);
}

static void a_removed_master_loses_the_address_once_the_master_has_it(void **state)
{
    static struct agent removed, master;
    (void)state;
    report(&removed, "db0", 60000);
    assert_int_equal(order_of(&removed), TRAFFIC_UNSURE);
    report(&master, "db1", 0);
    assert_int_equal(order_of(&removed), TRAFFIC_UNSURE);
    report(&master, "db1", 60000);
    assert_int_equal(order_of(&removed), TRAFFIC_NO);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)
    const struct CMUnitTest tests[] = {
        TEST(a_master_whose_agent_is_renamed_first_keeps_the_address),
        TEST(a_removed_master_loses_the_address_once_the_master_has_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
