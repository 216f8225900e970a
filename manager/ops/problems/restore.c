/* A cluster that is being restored, and a server that still has the data from before. */
#include "manager/ops/problems/private.h"
#include "plan/restore.h"

void problem_of_restore(const struct report_cluster *c, struct problem *p, struct text *detail)
{
    bool has_failed = fsm_restore_has_failed(c->cluster);
    text_add(detail, has_failed ? "its restore has failed: " : "it is being restored: ");
    if (c->input == NULL || c->view == NULL || !restore_waits(c->input, detail)) {
        text_addf(detail, "%s is not writable yet", p->subject);
    }
    problem_is(p, PROBLEM_RESTORE, "%s takes no writes, because %s.", c->cluster->name, detail->base);
    problem_doing(p, "Regent keeps the old data of all servers.");
    if (c->cluster->paused) {
        problem_advise_resume(p, "Resume it: the restore waits while it is paused.", c->cluster);
    } else {
        problem_next(p, has_failed ? "Correct that, and restore it again." : "Watch the jobs of its agents.");
        problem_offer(p, "agent list", c->cluster);
    }
}

void problem_of_abandoned(const struct report_cluster *c, uint8_t server, struct problem *p)
{
    problem_doing(p, "Regent keeps it stopped until its agent has rebuilt it. Its old data is kept.");
    problem_next(p, observed_has_agent(c, server) ? "Watch the jobs of its agent."
                                                  : "Start its agent, or remove the server.");
    problem_offer(p, "agent list", c->cluster);
}
