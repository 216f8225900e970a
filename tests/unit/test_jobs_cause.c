/* Why a replica that no longer follows is rebuilt, and whether its old data stays (plan/jobs/jobs_rebuild.c). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "jobs_world.h"
#include "plan/jobs.h"

/* What the planner sees of a healthy cluster, with a state that a test may change. */
static struct fsm_state judged;
static struct view_observation *seen;

static struct work healthy_work(void)
{
    static struct plan_input in;
    static struct verb_outcome outcomes[FSM_SERVERS_MAX];
    run(1000);
    world_input(w, &in, outcomes);
    judged = *w->state;
    in.state = &judged;
    for (uint8_t i = 0; i < SERVERS_N; i++) in.hosts[i] = &hosts[i];
    seen = w->view->managers[w->view->self].servers;
    return (struct work){.in = &in, .cluster = &judged.clusters[0], .update = w->update};
}

/* The flags of the rebuild of db4, which the master refuses. The master was promoted at 'target'. */
static uint32_t flags_when_refused(const char *target)
{
    const struct work work = healthy_work();
    struct fsm_plan *promotion = &judged.plans[0];
    *promotion = (struct fsm_plan){.token = 1, .kind = PLAN_FAILOVER, .state = PLAN_STATE_FINISHED, .step = STEP_DONE,
                                   .from = DB2, .to = DB1, .epoch = work.cluster->epoch};
    (void)TEXT_COPY(promotion->target, target);
    char own[FSM_GTID_SIZE];
    TEXT_FORMAT(own, "0-%u-472", work.cluster->servers[DB1].server_id);
    TEXT_FORMAT(seen[DB1].facts.binlog, "0-%u-900", work.cluster->servers[DB1].server_id);
    (void)TEXT_COPY(seen[DB4].facts.executed, own);
    (void)TEXT_COPY(seen[DB4].facts.binlog, own);
    seen[DB4].facts.channels[0].io = VIEW_IO_NO;
    seen[DB4].facts.channels[0].io_errno = 1236;
    seen[DB4].facts.channels[0].source_log[0] = '\0'; /* GT-4 */
    uint32_t flags = 0;
    assert_string_equal(rebuild_find_cause(&work, DB4, &flags), "the binary logs that it needs are gone");
    return flags;
}

static void a_replica_at_a_torn_log_is_not_rebuilt_at_once(void **state)
{
    const struct work work = healthy_work();
    struct view_channel *ch = &seen[DB4].facts.channels[0];
    uint32_t flags = 0;
    (void)state;
    ch->io = VIEW_IO_NO;
    ch->io_errno = 1236;
    assert_null(rebuild_find_cause(&work, DB4, &flags));
    ch->source_log[0] = '\0'; /* GT-4 */
    assert_non_null(rebuild_find_cause(&work, DB4, &flags));
}

/* db4 has executed a write that was made on db3. In a domain that no master uses, that stops neither of them. */
static void an_inherited_write_is_a_cause_only_when_it_stops_replication(void **state)
{
    const struct work work = healthy_work();
    struct fsm_server *author = &judged.clusters[0].servers[DB3];
    struct text reason = TEXT_ON(author->reason);
    uint32_t flags = 0;
    (void)state;
    PHRASE_ADD(&reason, w->state->version, errant);
    author->state = SERVER_QUARANTINED;
    author->is_judged = true;
    TEXT_FORMAT(seen[DB4].facts.executed, "0-%u-99999", author->server_id);
    assert_null(rebuild_find_cause(&work, DB4, &flags));
    seen[DB3].facts.channels[0].sql_errno = 1950;
    flags = 0;
    assert_non_null(rebuild_find_cause(&work, DB4, &flags));
    assert_true(flags & JOB_KEEPS_OLD);
}

/* The master wrote them in an earlier reign, and they were undone there before it was promoted again. */
static void a_refused_replica_keeps_what_it_has_from_before_the_reign(void **state)
{
    (void)state;
    assert_false(flags_when_refused("0-99-400") & JOB_KEEPS_OLD);
    assert_true(flags_when_refused("0-99-856") & JOB_KEEPS_OLD);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_replica_at_a_torn_log_is_not_rebuilt_at_once),
        TEST(an_inherited_write_is_a_cause_only_when_it_stops_replication),
        TEST(a_refused_replica_keeps_what_it_has_from_before_the_reign),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
