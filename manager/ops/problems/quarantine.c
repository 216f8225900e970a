/* Problems of quarantined servers, among them the old master after each failover: private.h. PURE. */
#include "fsm/doubt.h"
#include "fsm/salvage.h"
#include "manager/ops/problems/private.h"
#include "model/words.h"
#include "plan/errant.h"
#include "plan/evidence.h"
#include "plan/outlook.h"
#include "plan/standby.h"

#define KEPT_OUT "Regent neither promotes it nor sends it readers."

/* The difference of a head from its primary site is no such case: that one is in its doubt. */
static bool may_be_right(const struct fsm_cluster *cluster, uint8_t server)
{
    const struct fsm_server *master = &cluster->servers[cluster->master];
    return server != cluster->master && master->difference.is_found && !fsm_doubt_is_final(&master->doubt);
}

void problem_advise_rebuild(const struct report_cluster *c, uint8_t server, struct problem *p)
{
    if (!observed_master_is_writable(c)) {
        problem_next(p, "Leave %s as it is until there is a master: it may have the last copy of writes.", p->subject);
    } else if (c->state->version < 2) {
        problem_next(p, "Upgrade all managers: only then can Regent take it back.");
    } else if (observed_has_agent(c, server)) {
        problem_next(p, "Let its agent rebuild it. Data that only this server may have is moved aside and kept.");
        problem_offer_on_subject(p, "server rebuild", c->cluster);
    } else {
        problem_next(p, "It has no agent, so rebuild it by hand, and keep its old data. The command prints the steps.");
        TEXT_FORMAT(p->command, "regent server rejoin %s %s --rebuild", c->cluster->name, p->subject);
    }
    if (observed_master_is_writable(c) && p->command[0] != '\0' && may_be_right(c->cluster, server)) {
        TEXT_FORMAT(p->next, "The master's own data is known to differ. If its rows are right, rebuild %s, and keep "
                             "its old data.", p->subject);
    }
}

static void add_step(const struct problem *p, struct text *detail)
{
    text_addf(detail, ". %s", p->next[0] != '\0' ? p->next : p->doing);
    if (p->command[0] != '\0') text_addf(detail, " Run: %s", p->command);
}

static void name_errant(const struct report_cluster *c, uint8_t server, struct problem *p)
{
    const struct fsm_server *s = &c->cluster->servers[server];
    char buffer[REPORT_TEXT_SIZE];
    struct text gtids = TEXT_ON(buffer);
    errant_report_gtids(c->state, c->cluster, c->view, server, &gtids);
    const char *label = gtids.len > 0 ? ". Their GTIDs: " : "";
    if (s->state == SERVER_QUARANTINED) {
        problem_is(p, PROBLEM_QUARANTINED, "%s is quarantined (%s)%s%s.", s->name, PHRASE_SHOWN(s->reason), label,
                   buffer);
    } else {
        problem_is(p, PROBLEM_QUARANTINED, "%s %s%s%s.", s->name, ERRANT_REASON, label, buffer);
    }
}

static void find_undone(const struct report_cluster *c, struct problem *p)
{
    problem_is(p, PROBLEM_QUARANTINED, "%s is still quarantined, though its GTIDs no longer show errant transactions.",
               p->subject);
    problem_doing(p, "Regent cannot tell from GTIDs whether their changes were undone.");
    problem_next(p, "Only if you have undone all their changes, end the quarantine. Otherwise it needs a rebuild.");
    problem_offer_on_subject(p, "server trust", c->cluster);
}

static void find_errant(const struct report_cluster *c, uint8_t server, struct problem *p)
{
    const struct fsm_plan *failed;
    name_errant(c, server, p);
    if (outlook_reads_errant(c->state, c->cluster, c->view, server, &failed)) {
        problem_doing(p, "Regent reads them%s, and neutralises them if they change no row.",
                      c->cluster->paused ? " when the cluster is resumed" : "");
        if (failed != NULL) problem_next(p, "Correct why its last attempt failed: %s.", PHRASE_SHOWN(failed->reason));
        return;
    }
    if (errant_awaits_trust(c->state, c->cluster, c->view, server)) {
        find_undone(c, p);
        return;
    }
    problem_doing(p, KEPT_OUT);
    problem_advise_rebuild(c, server, p);
}

static void find_returned(const struct report_cluster *c, uint8_t server, const struct outlook_return *r,
                          struct problem *p)
{
    const char *role = fsm_server_has_overrun(&c->cluster->servers[server]) ? "which missed a failover"
                                                                            : "the old master";
    if (r->needs == RETURNING_NOTHING) {
        problem_is(p, PROBLEM_OLD_MASTER, "%s, %s, is back and read-only.", p->subject, role);
        const struct fsm_plan *plan = fsm_plan_find(c->state, c->cluster->plan);
        bool is_rejoining = plan != NULL && plan->kind == PLAN_REJOIN && plan->from == server;
        const char *when = is_rejoining || observed_master_is_writable(c) ? "" : " once there is a writable master";
        problem_doing(p, "Regent makes it a replica%s.", c->cluster->paused ? " when the cluster is resumed" : when);
        if (r->has_failed) problem_refer(p, "Its last attempt has failed: read why.", c->cluster);
        return;
    }
    problem_is(p, PROBLEM_OLD_MASTER, "%s, %s, cannot rejoin: %s.", p->subject, role, r->obstacle);
    problem_doing(p, "Regent keeps it read-only and quarantined.");
    if (r->needs == RETURNING_REBUILD) {
        problem_advise_rebuild(c, server, p);
    } else if (r->needs == RETURNING_DISCARD) {
        problem_next(p, "Read those transactions. To discard them, run regent server rejoin %s %s --discard.",
                     c->cluster->name, p->subject);
        TEXT_FORMAT(p->command, "regent salvage show %llu", (unsigned long long)r->salvage);
    } else if (r->needs == RETURNING_COMMAND) {
        problem_next(p, "When the cause is corrected, let it rejoin.");
        problem_offer_on_subject(p, "server rejoin", c->cluster);
    } else {
        problem_next(p, "Correct that; then it rejoins by itself.");
    }
}

/* It runs, read-only, but this manager or its agent has not seen that yet. */
static bool is_just_back(const struct report_cluster *c, uint8_t server)
{
    const struct view_facts *f = report_facts(c->view, server);
    if (f == NULL || !f->read_only) return false;
    return evidence_self(c->view, server)->outcome == VIEW_REFUSED || fsm_job_runs(&c->cluster->servers[server].job);
}

static void find_old_master(const struct report_cluster *c, uint8_t server, struct problem *p, struct text *detail)
{
    const struct view_observation *o = observed_best(c->view, server);
    const struct view_facts *f = report_facts(c->view, server);
    struct outlook_return r;
    if (o != NULL && !view_outcome_is_alive(o->outcome)) {
        bool was_master = !fsm_server_has_overrun(&c->cluster->servers[server]);
        problem_is(p, PROBLEM_OLD_MASTER, "%s%s is down. %s has taken over.", p->subject,
                   was_master ? ", the old master," : "", name_of(c->cluster, c->cluster->master));
        problem_advise_start(c, server, "makes it a replica", p);
        add_step(p, detail);
    } else if (outlook_of_return(c->state, c->cluster, c->view, server, &r)) {
        find_returned(c, server, &r, p);
        text_add(detail, "; ");
        plan_report_returning(c->state, fsm_cluster_index(c->state, c->cluster), c->view, server, detail);
    } else if (is_just_back(c, server)) {
        find_returned(c, server, &(struct outlook_return){.needs = RETURNING_NOTHING}, p);
        add_step(p, detail);
    } else if (f != NULL && !f->read_only && observed_master_is_writable(c)) {
        problem_is(p, PROBLEM_OLD_MASTER, "%s is still writable, although %s has taken over.", p->subject,
                   name_of(c->cluster, c->cluster->master));
        problem_doing(p, "Regent is making it read-only, which waits for commits that hang there.");
        problem_next(p, "Send it no clients. If it is still writable in two minutes, end its mysqld with SIGKILL.");
        add_step(p, detail);
    } else {
        problem_is(p, PROBLEM_OLD_MASTER, "%s has not rejoined after the failover.", p->subject);
        problem_doing(p, "Regent makes it a replica once it can read it, and finds it read-only.");
        problem_next(p, "Keep applications away from it, and check it if that lasts.");
        problem_offer_on_subject(p, "server show", c->cluster);
        add_step(p, detail);
    }
}

static void advise_left_behind(const struct report_cluster *c, uint8_t server, struct problem *p)
{
    uint8_t old = outlook_rejoins_after(c->state, c->cluster, c->view, server);
    if (old == FSM_SERVER_NONE || !observed_master_is_writable(c)) {
        problem_advise_rebuild(c, server, p);
        return;
    }
    problem_doing(p, "Regent makes it a replica again once it has applied its relay log and %s has rejoined.",
                  name_of(c->cluster, old));
    if (!fsm_server_is_replaced(&c->cluster->servers[old])) return;
    problem_next(p, "Bring back %s. Only if that server is lost, rebuild %s.", name_of(c->cluster, old), p->subject);
}

static void find_other(const struct report_cluster *c, uint8_t server, struct problem *p)
{
    const struct fsm_server *s = &c->cluster->servers[server];
    problem_is(p, PROBLEM_QUARANTINED, "%s is quarantined (%s).", s->name, PHRASE_SHOWN(s->reason));
    problem_doing(p, KEPT_OUT);
    if (s->is_abandoned) {
        problem_of_abandoned(c, server, p);
    } else if (s->identity[0] == '\0') { /* It was refused, so nothing is known against its data. */
        problem_next(p, "Correct that, then register it again.");
        problem_offer_on_subject(p, "server register", c->cluster);
        p->operation = "server enrol"; /* As the list of actions names it. */
    } else if (phrase_has(s->reason, PHRASE_being_rebuilt) && !observed_has_agent(c, server) &&
               observed_master_is_writable(c)) {
        problem_doing(p, "Regent takes it back when it replicates from the master, has its former server_id, and no "
                         "table regent.fence.");
        const struct view_facts *f = report_facts(c->view, server);
        bool is_refused = f != NULL && f->channels_n > 0 && f->channels[0].io_errno != 0;
        problem_next(p, "Finish its rebuild%s. The command prints the steps again.",
                     is_refused ? ", with the shared replication account, as its own may be locked" : "");
        TEXT_FORMAT(p->command, "regent server rejoin %s %s --rebuild", c->cluster->name, s->name);
    } else if (phrase_has(s->reason, PHRASE_not_fetched)) {
        advise_left_behind(c, server, p);
    } else if (phrase_has(s->reason, PHRASE_not_checked)) {
        problem_of_latecomer(c, server, p);
    } else if (phrase_has(s->reason, PHRASE_leaves_data_out)) {
        problem_advise_rebuild(c, server, p);
        if (p->command[0] == '\0') return; /* No rebuild is safe now. */
        TEXT_FORMAT(p->next, "On %s correct the setting, then rebuild it, and keep its old data.", s->name);
    } else if (phrase_has(s->reason, PHRASE_binlog_failed)) {
        problem_advise_rebuild(c, server, p);
        if (p->command[0] == '\0') return; /* Likewise. */
        TEXT_FORMAT(p->next, "On %s correct the cause that the error log names, then rebuild it.", s->name);
    } else {
        problem_advise_rebuild(c, server, p);
    }
}

static bool is_in_ring(const struct report_cluster *c)
{
    return c->cluster->channels_n > 0 && !fsm_site_is_in_set(c->cluster);
}

static const char *name_lost(const struct report_cluster *c)
{
    return is_in_ring(c) ? "cluster" : "site";
}

static bool find_kept_link(const struct report_cluster *c, uint8_t server, struct problem *p)
{
    const struct view_channel *link = c->input != NULL && c->view != NULL ? standby_kept_link(c->input, server) : NULL;
    if (link == NULL) return false;
    const struct view_facts *f = &evidence_self(c->view, server)->facts;
    if (!f->read_only) return false; /* The advice below would answer its waiting clients with OK. */
    const char *replica = words_for(f, WORD_REPLICA), *channel = words_for_channel(f);
    const char *lost = name_lost(c);
    problem_is(p, PROBLEM_OLD_MASTER, "The relay log of the former %s %s may have the last copy of writes of a lost "
               "%s (from %s:%u).", is_in_ring(c) ? "master" : "head", p->subject, lost, link->source_host,
               (unsigned)link->source_port);
    problem_doing(p, "Regent keeps that log, and makes the server a replica once that %s answers.", lost);
    if (link->applier && f->wait_sessions > 0) { /* A STOP would hang. */
        problem_next(p, "Bring that %s back. Or let %s execute the log without a semi-sync replica. It then has "
                        "those writes, and may need a rebuild.", lost, p->subject);
        TEXT_FORMAT(p->command, "SET GLOBAL %s = 0;", words_for(f, WORD_SOURCE_ENABLED));
        return true;
    }
    problem_next(p, "Bring that %s back. If you cannot, first copy the relay log files of %s, then delete them with "
                    "this statement.", lost, p->subject);
    if (channel[0] == '\0') {
        TEXT_FORMAT(p->command, "STOP %s '%s'; RESET %s '%s' ALL;", replica, link->name, replica, link->name);
    } else {
        TEXT_FORMAT(p->command, "STOP %s FOR CHANNEL '%s'; RESET %s ALL FOR CHANNEL '%s';", replica, link->name,
                    replica, link->name);
    }
    return true;
}

static const char *find_quarantine(const struct report_cluster *c, uint8_t server, struct problem *p,
                                   struct text *detail)
{
    const struct fsm_server *s = &c->cluster->servers[server];
    if (!observed_is(c, DIAGNOSIS_PROMOTED) && errant_report(c->state, c->cluster, c->view, server, detail)) {
        find_errant(c, server, p);
        return s->state == SERVER_QUARANTINED ? "quarantined" : "attention";
    }
    if (s->state != SERVER_QUARANTINED) return NULL;
    text_add(detail, PHRASE_SHOWN(s->reason));
    if (find_kept_link(c, server, p)) {
        text_addf(detail, "; its relay log may have the last copy of writes of a lost %s",
                  name_lost(c));
        add_step(p, detail);
        return "quarantined";
    }
    if (fsm_server_is_replaced(s) && c->state->version >= 2) {
        find_old_master(c, server, p, detail);
        return "quarantined";
    }
    find_other(c, server, p);
    if (!fsm_job_runs(&s->job)) add_step(p, detail);
    return "quarantined";
}

static bool stays_writable(const struct report_cluster *c, uint8_t server)
{
    const struct view_facts *f = report_facts(c->view, server);
    if (f == NULL || f->read_only || server == c->cluster->master) return false;
    if (!c->cluster->paused) return false;                            /* Regent makes it read-only. */
    if (fsm_job_runs(&c->cluster->servers[server].job)) return false; /* Its agent may be loading data. */
    return observed_master_is_writable(c);                            /* Else it may be the only one that serves. */
}

const char *problem_of_quarantine(const struct report_cluster *c, uint8_t server, struct problem *p,
                                  struct text *detail)
{
    const char *health = find_quarantine(c, server, p, detail);
    if (health == NULL || !stays_writable(c, server)) return health;
    problem_is(p, p->code, "%s is writable beside the master, and its data may differ.", p->subject);
    problem_doing(p, "Regent does not make it read-only while the cluster is paused.");
    problem_next(p, "Make %s read-only: what clients write there reaches no other server.", p->subject);
    TEXT_FORMAT(p->command, "SET GLOBAL %s = 1;", words_for(report_facts(c->view, server), WORD_READ_ONLY));
    return health;
}
