/* Problems of a cluster that is only watched: private.h. PURE.
 *
 * Its settings are another tool's business, so only what does not work counts, and no step is a change by Regent. */
#include "manager/ops/problems/private.h"
#include "plan/evidence.h"

#define ONLY_WATCHES "Regent only watches this cluster, and changes nothing."

static enum report_state find_state(const struct report_cluster *c, struct problem *p)
{
    const char *finding = diagnosis_text(c->diagnosis->row);
    if (observed_is(c, DIAGNOSIS_CLOSED) || observed_is(c, DIAGNOSIS_RESTARTED)) {
        problem_is(p, PROBLEM_MASTER_READ_ONLY, "The master %s is read-only, and no other is seen.", p->subject);
        return REPORT_NO_MASTER;
    }
    bool is_unconfirmed = observed_is(c, DIAGNOSIS_WAITING) && !observed_master_answers(c);
    if (observed_is(c, DIAGNOSIS_GONE) || observed_is(c, DIAGNOSIS_SILENT) || is_unconfirmed) {
        problem_is(p, PROBLEM_MASTER_DOWN, "The master %s does not answer, and no other is seen.", p->subject);
        return REPORT_NO_MASTER;
    }
    if (observed_is(c, DIAGNOSIS_BLOCKED)) {
        problem_is(p, PROBLEM_STALLED, "%s: %s.", p->subject, finding);
        return REPORT_STALLED;
    }
    if (!observed_is(c, DIAGNOSIS_UNUSABLE)) return REPORT_OK;
    problem_is(p, PROBLEM_CANNOT_COMMIT, "%s: %s.", p->subject, finding);
    return REPORT_UNUSABLE;
}

enum report_state problem_of_watched_master(const struct report_cluster *c, struct problem *p)
{
    enum report_state state = c->diagnosis != NULL ? find_state(c, p) : REPORT_OK;
    if (state == REPORT_OK) return state;
    problem_doing(p, ONLY_WATCHES);
    problem_next(p, "Repair or replace the master as you would without Regent. Then read what Regent would have done.");
    TEXT_FORMAT(p->command, "regent cluster opinions %s", c->cluster->name);
    return state;
}

/* FSM_SERVER_NONE: it has several, none, or one that cannot be read. */
static uint8_t find_source(const struct report_cluster *c, uint8_t server)
{
    const struct view_facts *f = report_facts(c->view, server);
    for (uint8_t i = 0; f != NULL && f->channels_n == 1 && i < c->cluster->servers_n; i++) {
        const struct view_facts *source = i != server ? report_facts(c->view, i) : NULL;
        if (source != NULL && evidence_channel(f, c->cluster->servers[i].address, source->server_id) != NULL) return i;
    }
    return FSM_SERVER_NONE;
}

/* Any other chain that misses the master ends in a server with a problem of its own. */
bool problem_of_circle(const struct report_cluster *c, uint8_t server, struct problem *p, struct text *detail)
{
    const char *master = name_of(c->cluster, c->cluster->master);
    uint8_t at = find_source(c, server);
    for (unsigned n = 0; at != server; n++, at = find_source(c, at)) {
        if (at == FSM_SERVER_NONE || at == c->cluster->master || n == c->cluster->servers_n) return false;
    }
    text_addf(detail, "it replicates in a circle without the master %s", master);
    problem_is(p, PROBLEM_ATTENTION, "%s replicates in a circle without the master %s, and gets none of its writes.",
               p->subject, master);
    problem_next(p, "Find out where applications write, and let the other servers replicate from there.");
    return true;
}

void problem_leave_to_others(const struct report_cluster *c, uint8_t server, struct problem *p)
{
    const struct view_facts *f = report_facts(c->view, server);
    if (p->code == PROBLEM_SERVER_DOWN || p->code == PROBLEM_MASTER_UNREAD) {
        problem_next(p, "Check the host of %s, its mysqld and the network to it.", p->subject);
    } else if (p->code == PROBLEM_STOPPED && f->channels_n == 0 && f->outside_n > 0) {
        problem_is(p, PROBLEM_STOPPED, "%s replicates from a server that is not declared.", p->subject);
        problem_next(p, "Add its source to the cluster file, and apply that.");
    } else if (p->code == PROBLEM_STOPPED && f->channels_n == 0 && !f->read_only) {
        problem_is(p, PROBLEM_ATTENTION, "%s is writable, and is neither the master nor a replica.", p->subject);
        problem_next(p, "Unless it has just been promoted, keep applications away from it.");
    }
    problem_doing(p, ONLY_WATCHES);
}

void problem_of_watch(const struct report_cluster *c, struct problem *p)
{
    problem_clear(p, "");
    problem_is(p, PROBLEM_WATCHED, "Regent does not protect this cluster.");
    problem_doing(p, "Regent only watches it, and records what it would have done.");
    problem_next(p, "Before you let Regent take over, see what that needs.");
    TEXT_FORMAT(p->command, "regent cluster manage %s --dry-run", c->cluster->name);
}
