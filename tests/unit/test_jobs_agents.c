/* What the group records of its agents for the next leader, and what follows when one is gone (plan/jobs/jobs.c). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "fsm/version.h"
#include "jobs_world.h"
#include "plan/host_times.h"
#include "plan/traffic.h"

static void the_virtual_ip_is_recorded_for_the_next_leader(void **state)
{
    struct plan_input in;
    struct verb_outcome outcomes[FSM_SERVERS_MAX];
    (void)state;
    hosts[DB1].report.has_vip = true;
    run(WORLD_TICK_MS);
    assert_false(w->update->propose);
    assert_int_equal(fsm_command_needs(&(struct fsm_command){.kind = CMD_JOB, .u.job.act = JOB_ACT_VIP}), 3);
    w->state->version = FSM_VERSION_VIP;
    run(WORLD_TICK_MS);
    assert_true(world_cluster(w)->has_vip);
    run(1000); /* The agents are recorded after it. */

    world_input(w, &in, outcomes); /* It has no agents. */
    in.led_ms = HOST_SEARCH_MS;
    assert_false(traffic_master_lacks_vip(&in));
    in.led_ms++;
    assert_true(traffic_master_lacks_vip(&in));
    in.hosts[DB2] = &hosts[DB2];
    jobs_step(&in, w->update);
    assert_false(w->update->propose);

    hosts[DB1].report.has_vip = false;
    run(WORLD_TICK_MS);
    assert_false(traffic_master_lacks_vip(&in));
    hosts[DB2].report.has_vip = true;
    run(WORLD_TICK_MS);
    assert_true(world_cluster(w)->has_vip);
}

static bool switchover_warns_of_vip(const struct plan_input *in, uint8_t to)
{
    static struct fsm_command command;
    char buffer[4096];
    struct text dry = TEXT_ON(buffer);
    assert_int_equal(plan_operator_switchover(in, to, 0, &command, &dry), FSM_OK);
    return strstr(buffer, "the virtual IP, so its clients will reach no master") != NULL;
}

static void a_switchover_warns_of_a_server_without_the_virtual_ip(void **state)
{
    struct plan_input in;
    struct verb_outcome outcomes[FSM_SERVERS_MAX];
    (void)state;
    hosts[DB1].report.has_vip = hosts[DB2].report.has_vip = true;
    run(1000);
    world_input(w, &in, outcomes);
    for (uint8_t i = 0; i < SERVERS_N; i++) in.hosts[i] = &hosts[i];
    assert_false(switchover_warns_of_vip(&in, DB2));
    assert_true(switchover_warns_of_vip(&in, DB3));
}

static const char *find_agent_problem(const struct plan_input *in)
{
    static struct jobs_problems found;
    jobs_find_problems(in, DB3, w->update, &found);
    return found.host;
}

static void a_new_leader_misses_an_agent_until_it_is_forgotten(void **state)
{
    static struct fsm_command forget = {.kind = CMD_JOB, .u.job = {"shop", "db3", .act = JOB_ACT_FORGET}};
    struct plan_input in;
    struct verb_outcome outcomes[FSM_SERVERS_MAX];
    (void)state;
    run(1000);
    assert_int_equal(world_cluster(w)->servers[DB3].agent, fsm_agent_none);
    assert_int_equal(fsm_command_needs(&forget), 3);
    w->state->version = FSM_VERSION_AGENTS;
    run(1000);

    world_input(w, &in, outcomes); /* It has no agents. */
    in.led_ms = HOST_SEARCH_MS;
    assert_string_equal(find_agent_problem(&in), "");
    in.led_ms++;
    assert_non_null(strstr(find_agent_problem(&in), "no agent reports for it any more"));

    in.hosts[DB3] = &hosts[DB3];
    assert_int_equal(jobs_judge(&in, false, &forget.u.job, w->update), FSM_UNSAFE);
    in.hosts[DB3] = NULL;
    job_of(DB3)->state = PLAN_STATE_RUNNING; /* Its host may be rebooting. */
    assert_int_equal(jobs_judge(&in, false, &forget.u.job, w->update), FSM_UNSAFE);
    job_of(DB3)->state = fsm_plan_state_none;
    world_cluster(w)->has_vip = true;
    struct fsm_cmd_job of_master = {"shop", "db1", .act = JOB_ACT_FORGET};
    assert_int_equal(jobs_judge(&in, false, &of_master, w->update), FSM_UNSAFE);
    assert_int_equal(jobs_judge(&in, false, &forget.u.job, w->update), FSM_OK);
    assert_int_equal(world_propose(w, &forget), FSM_OK);
    assert_string_equal(find_agent_problem(&in), "");
    run(1000); /* It reports again. */
    assert_int_equal(world_cluster(w)->servers[DB3].agent, AGENT_KNOWN);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(the_virtual_ip_is_recorded_for_the_next_leader),
        TEST(a_switchover_warns_of_a_server_without_the_virtual_ip),
        TEST(a_new_leader_misses_an_agent_until_it_is_forgotten),
    };
    return cmocka_run_group_tests_name("jobs_agents", tests, NULL, NULL);
}
