/* Recognises a member that was promoted by hand, and keeps Regent from undoing that. See promoted.h. PURE. S1.
 *
 * Such a server is writable and has no receiver. That is enough while the master is not known to be open. Beside an
 * open master it is a mistake (plan/repair/kind_close.c), unless it has taken the master's work: a replica follows it,
 * or it was the acker, has dropped its channel and is written to. The verdict only holds Regent back, so the reading of
 * one manager is enough. */
#include "plan/promoted.h"

#include "fsm/kind.h"
#include "fsm/site_move.h"
#include "lib/base/mark.h"
#include "lib/base/mutant.h"
#include "model/position.h"
#include "model/words.h"
#include "plan/evidence.h"
#include "plan/rules/work.h"

static fsm_set find_opened(const struct fsm_reign *reigns, uint8_t n)
{
    fsm_set opened = 0;
    for (uint8_t i = 0; i < n; i++) opened |= reigns[i].opened ? FSM_BIT(reigns[i].master) : 0;
    return opened;
}

/* A failover stops the receiver of a replica that is writable by mistake too, but never its applier. */
static bool is_revoked(const struct fsm_cluster *cluster, const struct view_facts *f)
{
    bool would_apply = f->channels_n > 0 && (f->channels[0].applier || f->channels[0].sql_errno != 0);
    return would_apply && f->fence_epoch > cluster->epoch;
}

static bool looks_promoted(const struct fsm_cluster *cluster, uint8_t server, const struct view_facts *f)
{
    const struct fsm_server *s = &cluster->servers[server];
    if (f->read_only || s->state != SERVER_MEMBER || s->maintenance) return false;
    if (!text_equal(f->identity, s->identity) || diagnose_circle(f) != NULL || is_revoked(cluster, f)) return false;
    if (f->fence_epoch > cluster->epoch_used) return false; /* By another group of managers: its token shows that. */
    /* The candidate of a failover that did not finish was opened by Regent, also if a later one has ended its reign. */
    if (f->fence_epoch < cluster->epoch && f->source_enabled && f->channels_n > 0) return false;
    return !fsm_set_has(find_opened(cluster->reigns, cluster->reigns_n), server);
}

/* Those that were requested last, or else the last ones. */
static const struct view_facts *newest_facts(const struct fsm_cluster *cluster, const struct view *view, uint8_t server)
{
    const struct view_observation *o = evidence_asked_last(cluster, view, server);
    return o != NULL ? &o->facts : evidence_last_facts(view, server);
}

static bool has_written(const struct fsm_cluster *cluster, const struct view *view, const struct view_facts *f)
{
    return position_has_own(cluster->flavour, f->binlog, evidence_last_facts(view, cluster->master)->binlog, f);
}

bool promoted_is_followed(const struct fsm_cluster *cluster, const struct view *view, uint8_t source, uint8_t server)
{
    const struct view_observation *o = evidence_asked_last(cluster, view, server);
    const struct view_channel *ch = o != NULL ? evidence_channel_from(cluster, &o->facts, source) : NULL;
    return ch != NULL && ch->io == VIEW_IO_YES;
}

static fsm_set find_followers(const struct fsm_cluster *cluster, const struct view *view, uint8_t source)
{
    fsm_set followers = 0;
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        if (promoted_is_followed(cluster, view, source, i)) followers |= FSM_BIT(i);
    }
    return followers;
}

static bool is_master_open(const struct fsm_cluster *cluster, const struct view *view)
{
    const struct view_observation *m = evidence_asked_last(cluster, view, cluster->master);
    if (m == NULL || m->facts.read_only) return false;
    /* A manager's reading stays fresh for a while after the others have lost the master. */
    unsigned fails = 0;
    for (uint8_t i = 0; i < view->managers_n; i++) {
        fails += evidence_heard(view, i) && evidence_fails(cluster, &view->managers[i].servers[cluster->master]);
    }
    return fails < evidence_majority(view);
}

static bool is_promoted(const struct fsm_cluster *cluster, const struct view *view, uint8_t server)
{
    const struct view_observation *o = evidence_asked_last(cluster, view, server);
    const struct view_facts *f = newest_facts(cluster, view, server);
    if (!f->set || !looks_promoted(cluster, server, f)) return false;
    /* One that took writes in this epoch is not forgotten because it stops answering. */
    if (!is_master_open(cluster, view)) {
        return o != NULL || (f->fence_epoch == cluster->epoch && has_written(cluster, view, f));
    }
    if (o == NULL) return false;
    if (server == cluster->backup && f->channels_n == 0 && has_written(cluster, view, f)) return true;
    return !(cluster->replicas_from_backup && server == cluster->backup) && find_followers(cluster, view, server) != 0;
}

fsm_set promoted_find(const struct fsm_cluster *cluster, const struct view *view)
{
    fsm_set promoted = 0;
    if (cluster->epoch == 0 || cluster->servers[cluster->master].role != ROLE_MASTER) return 0; /* choose_row() */
    if (fsm_site_stays_closed(cluster)) return 0; /* G1: such a server is closed. */
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        if (i != cluster->master && is_promoted(cluster, view, i)) promoted |= FSM_BIT(i);
    }
    return MUTANT(ignore_promoted) ? 0 : promoted;
}

/* --- holding back --- */

/* Plans that have closed the master themselves, or may have opened its successor, only go forward. */
static bool may_end(const struct fsm_cluster *cluster, const struct fsm_plan *plan)
{
    if (fsm_plan_moves_site(plan) || text_equal(plan->verdict, FSM_OLD_PRIMARY)) return false;
    if (!fsm_plan_moves_master(plan)) return true;
    bool may_be_open = cluster->reigns_n > 0 && cluster->reigns[0].epoch == plan->epoch && cluster->reigns[0].opened;
    if (plan->from == plan->to) may_be_open = false; /* A restarted master that continues has no successor. */
    return plan->kind == PLAN_FAILOVER && !plan->by_operator && !may_be_open;
}

/* Each verb stores the plan's token. A reading without it is older than the verb, and may show the server as the master
 * that it was before a switchover. */
static bool is_outdated(const struct work *w, uint8_t server)
{
    const struct view_facts *f = newest_facts(w->cluster, w->in->view, server);
    if (w->plan->kind != PLAN_FAILOVER || f->token >= w->plan->token) return false;
    if (server == w->plan->to && w->plan->step == STEP_ESTABLISH) return true; /* PROMOTE has found it read-only. */
    if (!w->plan->found[server].set) return false; /* REVOKE has not reached it, so the reading may be its latest. */
    return f->fence_epoch < w->cluster->epoch;
}

/* A new leader may have last read it in the middle of a switchover, with the epoch of its successor and still open. */
static bool awaits_probe(const struct work *w, uint8_t server)
{
    const struct fsm_plan *demotion = work_demotion(w, server);
    uint64_t token = newest_facts(w->cluster, w->in->view, server)->token;
    bool may_be_from_before = demotion != NULL && token <= demotion->token;
    if (w->plan->kind != PLAN_FAILOVER || (!w->plan->found[server].set && !may_be_from_before)) return false;
    if (token >= w->plan->token) return false;
    return work_step_ms(w) < evidence_fresh_ms(w->cluster);
}

bool promoted_holds(struct work *w)
{
    if (w->update->diagnosis.row != DIAGNOSIS_PROMOTED) return false;
    if (w->plan != NULL && !may_end(w->cluster, w->plan)) return false;
    fsm_set promoted = promoted_find(w->cluster, w->in->view);
    if (w->plan != NULL) {
        fsm_set outdated = work_select(w, promoted, is_outdated);
        if (outdated != 0) MARK(promoted_reading_outdated);
        promoted &= ~find_opened(w->plan->ended_reigns, w->plan->ended_reigns_n) & ~outdated;
    }
    if (promoted == 0) return false;
    if (w->plan != NULL && work_select(w, promoted, awaits_probe) == promoted) {
        MARK(promoted_awaits_probe);
        WORK_WHY(w, "a replica was writable when it was last read: waiting for a new probe");
        return true;
    }
    struct text t = w->plan != NULL ? work_fail(w) : work_why(w);
    work_names(&t, w->cluster, promoted);
    text_addf(&t, ": promoted by hand, so Regent changes nothing until regent accept-promotion %s", w->cluster->name);
    return true;
}

bool promoted_is_undecided(const struct work *w, uint8_t server)
{
    const struct view_observation *m = evidence_asked_last(w->cluster, w->in->view, w->cluster->master);
    if (text_equal(w->plan->verdict, FSM_OLD_PRIMARY)) return false; /* Its whole site is replaced. */
    if (!looks_promoted(w->cluster, server, facts_of(w, server))) return false;
    return m == NULL || !evidence_is_after(m, work_step_ms(w));
}

bool promoted_refuses(const struct work *w, bool accept_loss, struct text *t)
{
    fsm_set promoted = promoted_find(w->cluster, w->in->view);
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!fsm_set_has(promoted, i) || (accept_loss && evidence_best(w->cluster, w->in->view, i) == NULL)) continue;
        promoted_report(w->cluster, w->in->view, t);
        return true;
    }
    return false;
}

/* --- texts --- */

void promoted_report(const struct fsm_cluster *cluster, const struct view *view, struct text *t)
{
    const struct view_observation *m = evidence_asked_last(cluster, view, cluster->master);
    fsm_set promoted = promoted_find(cluster, view);
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        if (!fsm_set_has(promoted, i)) continue;
        fsm_set followers = find_followers(cluster, view, i);
        text_addf(t, "%s was promoted by hand: ", cluster->servers[i].name);
        if (evidence_best(cluster, view, i) != NULL) text_add(t, "it is writable and does not replicate");
        else text_addf(t, "it took writes, and answers no more (bring it back, or give them up: regent failover %s "
                          "--accept-loss)", cluster->name);
        if (followers != 0) text_add(t, ", and is the source of ");
        work_names(t, cluster, followers);
        text_add(t, "; ");
    }
    text_addf(t, "the master %s %s. Regent changes nothing, and no failover begins, until: regent "
                 "accept-promotion %s%s",
              cluster->servers[cluster->master].name,
              m == NULL ? "cannot be read" : m->facts.read_only ? "is read-only" : "is writable too", cluster->name,
              fsm_set_count(promoted) > 1 ? " SERVER" : "");
}

void promoted_report_change(const struct fsm_cluster *cluster, const struct view *view, struct text *t)
{
    text_addf(t, "regent accept-promotion %s; or, if that was a mistake and nothing was written there, SET GLOBAL %s = "
                 "1 on ",
              cluster->name, words_for(words_speaker(cluster, view, cluster->master), WORD_READ_ONLY));
    work_names(t, cluster, promoted_find(cluster, view));
}

const char *promoted_health(const struct fsm_cluster *cluster, const struct view *view, uint8_t server, struct text *t)
{
    fsm_set promoted = promoted_find(cluster, view);
    if (fsm_set_has(promoted, server)) {
        text_addf(t, "promoted by hand: regent accept-promotion %s %s", cluster->name, cluster->servers[server].name);
        return "writable";
    }
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        if (!fsm_set_has(promoted, i) || !promoted_is_followed(cluster, view, i, server)) continue;
        text_addf(t, "follows %s, which was promoted by hand", cluster->servers[i].name);
        return "attention";
    }
    text_addf(t, "does not follow the server that was promoted by hand: regent accept-promotion %s repoints it",
              cluster->name);
    return "attention";
}
