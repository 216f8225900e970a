/* Problems of a standby site that has to be checked against a fork, or needs a copy: private.h. PURE. */
#include "plan/fork.h"

#include "fsm/job.h"
#include "fsm/salvage.h"
#include "manager/ops/problems/private.h"
#include "plan/jobs.h"

static void find_copy(const struct report_cluster *c, struct problem *p)
{
    problem_is(p, PROBLEM_SITE_COPY, "%s gets the data of the primary site %s.", c->cluster->name,
               c->cluster->site.primary);
    problem_doing(p, "Regent copies it to the head, and from there to the other servers. Old data is kept.");
    problem_next(p, "Watch the copies; the list also says what one waits for.");
    problem_offer(p, "agent list", c->cluster);
}

static void find_diverged(const struct report_cluster *c, const char *cause, struct problem *p)
{
    const struct fsm_salvage *saved = fsm_salvage_of_discard(c->state, c->cluster, c->cluster->master);
    problem_is(p, PROBLEM_SITE_DIVERGED, "%s cannot follow %s: %s.", c->cluster->name, c->cluster->site.primary, cause);
    problem_doing(p, "Regent keeps it read-only, and deletes nothing.");
    if (saved != NULL && saved->tail.size > 0) {
        problem_doing(p, "Regent keeps it read-only, and has saved them: regent salvage show %llu.",
                      (unsigned long long)saved->id);
    }
    const struct fsm_server *unasked = fork_report_unasked(c->input);
    if (unasked != NULL) {
        problem_next(p, "Bring %s back into service: it may have those logs, and %s then follows by itself. If it is "
                        "lost for good, %s needs a rebuild.", unasked->name, c->cluster->name, c->cluster->name);
    } else if (observed_has_agent(c, c->cluster->master)) {
        problem_next(p, "Let the agents rebuild all its servers. Their old data is moved aside and kept.");
        problem_offer_on_subject(p, "server rebuild", c->cluster);
    } else {
        problem_next(p, "Start agents on both sites, which rebuild it. Or remove the cluster, keep its data "
                        "directories, copy %s to its servers, and add it again.", c->cluster->site.primary);
    }
}

static void find_unchecked(const struct report_cluster *c, struct problem *p)
{
    const struct fsm_plan *failed = observed_failed_plan(c);
    problem_is(p, PROBLEM_SITE_FORKED, "%s may have transactions that %s lacks since a failover.", c->cluster->name,
               c->cluster->site.primary);
    problem_doing(p, "Regent saves and undoes those, then lets it replicate again.");
    if (c->cluster->paused) {
        problem_advise_resume(p, "Resume it when the reason for the pause is over.", c->cluster);
    } else if (!observed_master_answers(c)) {
        problem_next(p, "Start its servers, above all %s. They stay read-only.", p->subject);
    } else if (failed != NULL) {
        problem_next(p, "Correct why its last attempt failed: %s.", PHRASE_SHOWN(failed->reason));
    }
}

static bool is_being_copied(const struct report_cluster *c)
{
    if (c->cluster->epoch == 0) return c->input != NULL && jobs_find_site_copies(c->input) != 0;
    return fsm_job_has_donor(&c->cluster->servers[c->cluster->master].job);
}

bool problem_of_fork(const struct report_cluster *c, struct problem *p, struct text *detail)
{
    if (!fsm_site_is_standby(c->cluster)) return false;
    const char *cause = c->input != NULL ? fork_report_rebuild_cause(c->input) : NULL;
    if (is_being_copied(c)) find_copy(c, p);
    else if (cause != NULL) find_diverged(c, cause, p);
    else if (fsm_is_forked(c->cluster) && c->cluster->epoch != 0) find_unchecked(c, p);
    else return false;
    text_add(detail, p->what);
    return true;
}

void problem_of_latecomer(const struct report_cluster *c, uint8_t server, struct problem *p)
{
    const struct fsm_server *s = &c->cluster->servers[server];
    const struct view_observation *o = observed_best(c->view, server);
    if (s->fork.stage == FORK_DIVERGED) {
        problem_is(p, PROBLEM_QUARANTINED, "%s is quarantined (%s).", s->name, fsm_fork_show_cause(&s->fork));
        problem_doing(p, "Regent neither promotes it nor sends it readers.");
        problem_advise_rebuild(c, server, p);
    } else if (o != NULL && !view_outcome_is_alive(o->outcome)) {
        problem_advise_start(c, server, "checks it, and makes it a replica", p);
    } else if (s->maintenance || s->stopped != fsm_thread_none) {
        problem_next(p, "Regent checks it when you end its maintenance, or start its replication.");
    } else {
        problem_doing(p, "Regent checks it once %s has caught up.", name_of(c->cluster, c->cluster->master));
        problem_refer(p, "If that lasts, read why.", c->cluster);
    }
}
