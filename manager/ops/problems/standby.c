/* The problems of a standby site, and of one that is becoming primary: private.h. */
#include "plan/standby.h"

#include "manager/ops/problems/private.h"
#include "model/position.h"
#include "plan/evidence.h"
#include "plan/restarted.h"

void problem_of_head(const struct report_cluster *c, struct problem *p)
{
    if (!fsm_site_is_standby(c->cluster) || p->code == PROBLEM_none) return;
    if (p->code == PROBLEM_MASTER_READ_ONLY) {
        problem_is(p, PROBLEM_STANDBY_DOWN, "The head %s was restarted, so this standby site falls behind.",
                   p->subject);
        problem_doing(p, "Regent connects or replaces it%s.", c->cluster->paused ? " when the cluster is resumed" : "");
        problem_refer(p, "Leave it read-only. If this lasts, read what Regent waits for.", c->cluster);
    } else if (p->code == PROBLEM_MASTER_DOWN) {
        TEXT_FORMAT(p->what, "The head %s does not answer, so this standby site falls behind.", p->subject);
    }
    if (problem_rows[p->code].severity == SEVERITY_CRITICAL) p->code = PROBLEM_STANDBY_DOWN;
}

static bool find_stranded(const struct report_cluster *c, struct problem *p)
{
    const struct view_channel *link = standby_stranded_link(c->input);
    if (link == NULL) return false;
    problem_doing(p, "Regent first executes its relay log, which may have the last copy of writes, and retries after "
                     "an error.");
    problem_next(p, "If this lasts, look for a lock or an SQL error on %s. Correct rows with sql_log_bin = 0, and do "
                    "not start its replication. To give those writes up, copy its relay log files, then: STOP SLAVE "
                    "'%s'; RESET SLAVE '%s' ALL;", p->subject, link->name, link->name);
    TEXT_FORMAT(p->command, "SHOW SLAVE '%s' STATUS;", link->name);
    return true;
}

bool problem_of_new_primary(const struct report_cluster *c, struct problem *p)
{
    if (c->cluster->site.stage != SITE_CATCHING_UP) return false;
    const char *obstacle = c->input != NULL && c->view != NULL ? restarted_site_obstacle(c->input) : NULL;
    problem_is(p, PROBLEM_MASTER_READ_ONLY, "The site has become primary, and its master %s is still read-only%s%s.",
               p->subject, obstacle != NULL ? ": " : "", obstacle != NULL ? obstacle : "");
    problem_doing(p, "Regent makes it writable as soon as that is safe.");
    problem_next(p, "Do not make it writable by hand. If this lasts, see what it still lacks.");
    (void)TEXT_COPY(p->command, "regent site status");
    if (c->input == NULL || c->view == NULL || find_stranded(c, p) || !standby_is_refused(c->input)) return true;
    const char *source = fsm_site_channel(c->cluster)->spec.from;
    problem_doing(p, "Regent keeps asking %s, whose servers lack the binary logs that it needs.", source);
    problem_next(p, "Open it only if you can do without those transactions. %s keeps them, or a saved copy.", source);
    TEXT_FORMAT(p->command, "regent site failover --to %s --accept-loss", c->cluster->name);
    return true;
}

static void find_written_to(const struct problem_search *s, const struct report_cluster *c)
{
    char own[FSM_GTID_SIZE];
    struct problem p;
    if (!standby_was_written_to(c->input, own)) return;
    problem_clear(&p, name_of(c->cluster, c->cluster->master));
    problem_is(&p, PROBLEM_STANDBY_WRITTEN_TO, "This standby site was written to, and %s lacks those writes (%s).",
               c->cluster->site.primary, gtid_brief(own, c->cluster->site.brought).text);
    problem_doing(&p, "Regent keeps the site read-only, and undoes nothing.");
    problem_next(&p, "Read those transactions in the binary log of %s, then follow the runbook.", p.subject);
    s->found(s->arg, &p);
}

bool problems_of_standby(const struct problem_search *s, const struct report_cluster *c)
{
    struct problem p;
    if (c->input == NULL || c->view == NULL) return false;
    find_written_to(s, c);
    if (!standby_has_lost_primary(c->input)) return false;
    problem_clear(&p, c->cluster->channels[0].spec.name);
    problem_is(&p, PROBLEM_PRIMARY_SITE_DOWN, "No server of the primary site %s answers.", c->cluster->site.primary);
    problem_doing(&p, "Regent makes this standby site writable only on your command.");
    problem_next(&p, "Bring the primary site back: that loses nothing. If you cannot, see what a failover would lose.");
    TEXT_FORMAT(p.command, "regent site failover --to %s --dry-run", c->cluster->name);
    s->found(s->arg, &p);
    return true;
}
