/* The tokens of an agent's orders (agent/orders.c, which is no part of libregent.a). No worker is started. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#undef fail /* Of cmocka; orders.c has its own. */
#include "agent/orders.c"
#include "agent/tool.c"
#include "agent/tree.c"

static struct agent_config config = {.state_dir = "/tmp/regent-orders-XXXXXX"};
static struct agent agent;
static struct shared shared;
static unsigned begun_n;

pid_t agent_fork(struct agent *a)
{
    (void)a;
    begun_n++;
    return -1;
}

void watch_refresh(struct agent *a)
{
    (void)a;
}

void options_load(struct agent *a)
{
    (void)a;
}

void options_take(struct agent *a, const struct host_order *order)
{
    (void)a, (void)order;
}

int role_place(struct site *site, bool is_master, const char *once, struct err *e)
{
    (void)site, (void)is_master, (void)once, (void)e;
    return 0;
}

int task_run(struct task *task, struct err *e)
{
    (void)task, (void)e;
    abort();
}

int task_end_clone(const struct site *site, struct err *e)
{
    (void)site, (void)e;
    abort();
}

void beside_report(const struct site *site, struct host_report *report)
{
    (void)site, (void)report;
}

static int restart(void)
{
    struct err e = {0};
    agent = (struct agent){.config = &config, .shared = &shared};
    return orders_load(&agent, &e);
}

static bool begins(uint64_t token)
{
    unsigned before_n = begun_n;
    orders_take(&agent, &(struct host_order){.token = token, .kind = JOB_STOP, .step = JOB_STEP_RUN});
    return begun_n > before_n;
}

static void an_older_token_is_refused_also_after_a_restart(void **state)
{
    (void)state;
    assert_non_null(mkdtemp(config.state_dir));
    assert_int_equal(restart(), 0);
    assert_true(begins(20));
    assert_false(begins(19));
    assert_int_equal(restart(), 0);
    assert_false(begins(19));
    assert_int_equal(agent.report.token, 20);
    assert_true(begins(20)); /* The restart has cut its step short. */
    assert_false(begins(20));
    assert_true(begins(21));

    /* A token that is not stored is not obeyed; a damaged one stops the agent. */
    assert_int_equal(file_write_atomic(STATE_PATH(&agent), "21", 2, 0600, NULL), 0);
    assert_int_equal(restart(), -EINVAL);
    assert_int_equal(tree_remove(config.state_dir, NULL), 0);
    assert_false(begins(22));
    assert_int_equal(agent.report.state, PLAN_STATE_FAILED);

    /* It asks for no further job until it can store one. */
    char why[FSM_TEXT_SIZE];
    assert_true(orders_have_problem(&agent, why));
    assert_non_null(strstr(why, config.state_dir));
    assert_int_equal(file_make_dirs(config.state_dir, 0700, NULL), 0);
    assert_false(orders_have_problem(&agent, why));
    assert_true(begins(23));
    assert_int_equal(tree_remove(config.state_dir, NULL), 0);
}

/* Its leader still answers, so the last "yes" would hold the virtual IP for ever, also on a read-only server. */
static void a_refused_order_leaves_the_virtual_ip_to_the_server(void **state)
{
    (void)state;
    agent = (struct agent){.config = &config, .shared = &shared, .report.token = 20, .order.writes = TRAFFIC_YES};
    orders_take(&agent, &(struct host_order){.token = 19, .writes = TRAFFIC_YES});
    assert_int_equal(agent.order.writes, TRAFFIC_UNSURE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(an_older_token_is_refused_also_after_a_restart),
                                       cmocka_unit_test(a_refused_order_leaves_the_virtual_ip_to_the_server)};
    log_init(LOG_LEVEL_ERR, false, "test");
    return cmocka_run_group_tests(tests, NULL, NULL);
}
