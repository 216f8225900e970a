/* When a plan NEUTRALISE is due, and for which servers. Its steps are in plan/repair/kind_neutralise.c. PURE. */
#include "fsm/kind.h"
#include "fsm/version.h"
#include "model/passing.h"
#include "model/position.h"
#include "plan/due/neutralise.h"
#include "plan/due/repair.h"
#include "plan/errant.h"
#include "plan/evidence.h"
#include "plan/rules/choose.h"
#include "plan/rules/stopped.h"

enum {
    BACKLOG_MS = 20000, /* After a plan, a failover waits this long for relay logs, */
    READINGS_MS = 1000, /* and this long for the next probes. */
    RETRY_MS = 2000,
    PRECEDING_MAX = 3, /* Plans for one replica that a failover waits for, */
    LATELY_MS = 60000, /* within this time. */
};

/* The verdict keeps that, and whether the master is lost. */
static const char *const verdicts[2][RESUME_N] = {
    {"errant-and-stopped", "errant-transactions", "errant-and-left"},
    {"no-master-errant-and-stopped", "no-master-errant", "no-master-errant-and-left"},
};

bool neutralise_resumes(const struct fsm_plan *p, enum resume what)
{
    return text_equal(p->verdict, verdicts[false][what]) || text_equal(p->verdict, verdicts[true][what]);
}

bool neutralise_lacks_master(const struct fsm_plan *p)
{
    for (int i = 0; p != NULL && i < RESUME_N; i++) {
        if (text_equal(p->verdict, verdicts[true][i])) return true;
    }
    return false;
}

bool neutralise_leaves_stopped(const struct fsm_plan *p, uint8_t server)
{
    return server != p->from ? neutralise_lacks_master(p) : neutralise_resumes(p, RESUME_BOTH);
}

static bool has_domains(const struct work *w)
{
    return traits_of(w->cluster)->has_gtid_domains;
}

/* The newest ended one for 'server' in this reign; NULL: none. */
static const struct fsm_plan *last_plan(const struct work *w, uint8_t server)
{
    const struct fsm_plan *last = NULL;
    FOR_EACH_PLAN(w, p) {
        if (p->kind != PLAN_NEUTRALISE || p->from != server) continue;
        if (p->state == PLAN_STATE_RUNNING || p->epoch != w->cluster->epoch) continue;
        if (last == NULL || p->token > last->token) last = p;
    }
    return last;
}

const struct fsm_plan *neutralise_last_failure(const struct work *w, uint8_t server)
{
    const struct fsm_plan *last = last_plan(w, server);
    return last != NULL && last->state != PLAN_STATE_FINISHED ? last : NULL;
}

/* True when such a plan has stopped its applier, and did not get to start it again. */
bool neutralise_has_left(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    if ((f->channels[0].applier && f->channels[0].gtid) || f->has_resumed) return false;
    const struct fsm_plan *p = work_find_plan(w, f->token);
    if (p == NULL || p->kind != PLAN_NEUTRALISE || p->from != server) return false;
    return p->state != PLAN_STATE_FINISHED && !neutralise_resumes(p, RESUME_NOTHING);
}

const char *neutralise_judged(const struct work *w, uint8_t server)
{
    const struct fsm_plan *p = last_plan(w, server);
    /* After a rebuild it may use those numbers again. */
    return p != NULL && w->cluster->servers[server].job.id < p->token ? p->target : "";
}

const char *neutralise_harmless(const struct work *w, uint8_t server)
{
    return neutralise_lacks_master(last_plan(w, server)) ? neutralise_judged(w, server) : "";
}

/* MariaDB: it has received the transactions that its source has forgotten since, and that has stopped it. Returns the
 * last GTID before them, or NULL. An acker must keep its relay log, and has the master as its source. */
const char *neutralise_find_inherited(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    const struct view_channel *ch = &f->channels[0];
    bool is_broken = passing_source_refuses(ch->io_errno) || ch->sql_errno == POSITION_OUT_OF_ORDER;
    if (!has_domains(w) || (!is_broken && ch->io == VIEW_IO_YES)) return NULL;
    if (fsm_set_has(choose_ackers(w->cluster), server)) return NULL;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct fsm_plan *p = i != server ? last_plan(w, i) : NULL;
        uint32_t author = w->cluster->servers[i].server_id;
        if (p == NULL || !position_is_ahead(w->cluster->flavour, f->executed, p->target, author)) continue;
        if (is_broken) return p->target;
        /* The error may be still to come, or SALVAGE has cleared it. */
        bool is_forgotten = !position_is_ahead(w->cluster->flavour, facts_of(w, i)->binlog, p->target, author);
        if (is_forgotten && !choose_was_promoted(w, i) && !stopped_by_hand(w, server)) return p->target;
    }
    return NULL;
}

/* MariaDB: its relay log has more, and is executed soon. */
static bool has_backlog(const struct work *w, const struct view_facts *f)
{
    MUST(traits_of(w->cluster)->has_gtid_domains);
    const struct view_channel *ch = &f->channels[0];
    if (ch->delay_s > 0 || (!ch->applier && ch->sql_errno != POSITION_OUT_OF_ORDER)) return false;
    return !position_contains(w->cluster->flavour, f->executed, ch->received);
}

/* MariaDB: its source is a replica that has reset its binary log, and refuses it since. The master can serve it. */
static bool has_lost_source(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    if (!has_domains(w) || !passing_source_refuses(f->channels[0].io_errno)) return false;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct fsm_plan *p = evidence_channel_from(w->cluster, f, i) != NULL ? last_plan(w, i) : NULL;
        if (p != NULL && p->step_at[STEP_APPLY].us != 0) return !fsm_set_has(choose_ackers(w->cluster), server);
    }
    return false;
}

/* Not before it has executed its relay log: only the master could send that again, and it may be lost. */
bool neutralise_needs_other_source(const struct work *w, uint8_t server)
{
    return has_lost_source(w, server) && !has_backlog(w, facts_of(w, server));
}

/* MariaDB: it is cured, but its applier had failed meanwhile, and a plan DETACH has stopped its receiver for that. */
static bool was_detached_after_cure(const struct work *w, const struct view_facts *f)
{
    const struct fsm_plan *p = f->has_resumed ? NULL : fsm_plan_find(w->in->state, f->token);
    return p != NULL && p->kind == PLAN_DETACH && f->channels[0].io == VIEW_IO_NO && position_is_in_order_again(f);
}

static bool may_judge(const struct work *w, uint8_t server)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    if (w->in->state->version < FSM_VERSION_NEUTRALISE || traits_of(w->cluster)->has_sql_nodes) return false;
    if (server == w->cluster->master) return false;
    if (s->maintenance || fsm_job_holds(&s->job)) return false; /* An operator, or its agent, works on it. */
    if (s->state != SERVER_MEMBER && !fsm_server_is_errant(s)) return false; /* A verdict would not bring it back. */
    if (s->state != SERVER_MEMBER && s->is_judged) return false;
    return work_reads_replica(w, server);
}

bool neutralise_is_pending(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    if (!may_judge(w, server)) return false;
    if (neutralise_has_left(w, server)) return true;
    if (!has_domains(w)) return errant_is_certain(w, server);
    /* A candidate has written the row of its reign. */
    if (!f->channels[0].gtid || choose_was_promoted(w, server)) return false;
    if (neutralise_find_inherited(w, server) != NULL || neutralise_needs_other_source(w, server)) return true;
    if (position_has_hole(f)) return true;
    if (was_detached_after_cure(w, f)) return true;
    return !text_equal(f->binlog, f->executed) && position_has_own(w->cluster->flavour, f->binlog, f->executed, f);
}

bool neutralise_is_near(const struct work *w, uint8_t server)
{
    return !w->cluster->paused && neutralise_last_failure(w, server) == NULL && neutralise_is_pending(w, server);
}

/* What it has may have come from there. */
static bool awaits_source(const struct work *w, uint8_t server)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (i == server || evidence_channel_from(w->cluster, facts_of(w, server), i) == NULL) continue;
        if (neutralise_is_pending(w, i)) return true;
        if (i == w->cluster->master || !work_reads(w, i)) continue;
        if (!has_domains(w) && !may_judge(w, i)) continue;
        if (!has_domains(w) && errant_is_in(w, facts_of(w, i)->executed)) return true; /* It is pending soon. */
        if (!has_domains(w) && errant_has_unread(w, server)) continue; /* Those have its own UUID. */
        /* Only the next probe of the source may show them. A reset before that would make them unreadable, and on MySQL
         * it would be quarantined for GTIDs that are not its own. */
        const struct view_observation *o = evidence_self(w->in->view, server);
        int64_t had_ms = o->facts.unmoved_ms > o->age_ms ? o->facts.unmoved_ms : o->age_ms;
        bool is_older = !evidence_is_after(evidence_self(w->in->view, i), had_ms);
        if (is_older && choose_is_errant(w, o->facts.executed)) return true;
    }
    return false;
}

bool neutralise_spares(const struct work *w, uint8_t server)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    const struct view_facts *f = facts_of(w, server);
    if (w->in->state->version < FSM_VERSION_NEUTRALISE || !evidence_reached(w->cluster, w->in->view, server)) {
        return false;
    }
    if (neutralise_is_pending(w, server) || awaits_source(w, server) || has_lost_source(w, server)) return true;
    if (position_is_logged_twice(&f->channels[0])) return false; /* No reset cures that. */
    /* The error stays until an operator starts a replica that was stopped as a whole. */
    const struct fsm_plan *last = f->channels[0].sql_errno == POSITION_OUT_OF_ORDER ? last_plan(w, server) : NULL;
    return s->state == SERVER_MEMBER && last != NULL && last->token == f->token;
}

void neutralise_add_outlook(const struct work *w, uint8_t server, struct text *t)
{
    const struct fsm_plan *failed = neutralise_last_failure(w, server);
    text_add(t, "Regent reads them, and neutralises them if they change no row");
    if (w->cluster->paused) text_addf(t, ", after regent cluster resume %s", w->cluster->name);
    else if (failed != NULL) text_addf(t, "; it tries again, check why it could not: %s", PHRASE_SHOWN(failed->reason));
    else text_add(t, ": check regent events");
}

static bool is_due(const struct work *w, uint8_t server)
{
    if (!work_is_read_since(w, server) || !work_is_read_since(w, w->cluster->master)) return false;
    if (awaits_source(w, server)) return false;
    if (stopped_is_pending(w)) return false; /* Its token would make an earlier plan explain an operator's stop. */
    const struct fsm_plan *failed = neutralise_last_failure(w, server);
    if (failed == NULL || neutralise_lacks_master(failed)) return true;
    return !repair_pauses(w, PLAN_NEUTRALISE, server, RETRY_MS, true);
}

/* True when no operator has stopped its receiver. The token that shows it is replaced by that of this plan. */
static bool is_to_receive(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    const struct view_channel *ch = &f->channels[0];
    const struct fsm_plan *p = f->has_resumed ? NULL : fsm_plan_find(w->in->state, f->token);
    if (stopped_by_hand(w, server)) return false;
    if (ch->io_errno != 0 && ch->sql_errno == POSITION_OUT_OF_ORDER) return true;
    if (p != NULL && p->kind == PLAN_DETACH && ch->sql_errno == POSITION_OUT_OF_ORDER) return true;
    return stopped_by_plan(w, server) || stopped_awaits_repointing(w, server);
}

static enum resume find_resume(const struct work *w, uint8_t server, bool is_lost)
{
    const struct view_channel *ch = &facts_of(w, server)->channels[0];
    /* A4: a failover executes the relay log of an acker, also one that was stopped by hand. */
    bool is_needed = is_lost && ch->sql_errno != 0 && fsm_set_has(choose_ackers(w->cluster), server);
    if (ch->io == VIEW_IO_NO && (is_needed || is_to_receive(w, server))) return RESUME_BOTH;
    return ch->applier || ch->sql_errno != 0 || neutralise_has_left(w, server) ? RESUME_APPLIER : RESUME_NOTHING;
}

static void propose(struct work *w, uint8_t server, bool is_lost)
{
    const char *verdict = verdicts[is_lost][find_resume(w, server, is_lost)];
    struct fsm_cmd_plan_begin *b = work_begin(w, PLAN_NEUTRALISE, server, w->cluster->master, verdict);
    struct text evidence = TEXT_ON(b->evidence);
    text_addf(&evidence, "%s: ", work_name(w, server));
    errant_add_of(w, server, &evidence);
    WORK_WHY(w, "%s has errant transactions: checking whether they change rows", work_name(w, server));
}

bool neutralise_begin(struct work *w)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!neutralise_is_pending(w, i)) continue;
        work_look_again(w);
        if (!follow_has_master(w) || !is_due(w, i)) continue;
        propose(w, i, false);
        return true;
    }
    return false;
}

/* --- when the master must be replaced --- */

bool neutralise_helps_failover(const struct work *w, uint8_t server)
{
    if (!may_judge(w, server)) return false;
    if (has_domains(w) ? !neutralise_is_pending(w, server) : !errant_has_unread(w, server)) return false;
    if (stopped_is_spared(w, server) && !neutralise_has_left(w, server)) return false;
    if (has_domains(w) && !neutralise_has_others(w, server)) return false;
    const struct fsm_plan *p = last_plan(w, server);
    bool was_read = neutralise_lacks_master(p) && p->state == PLAN_STATE_FINISHED;
    return !was_read || p->step_at[STEP_APPLY].us != 0 || p->target[0] != '\0'; /* Else they may change rows. */
}

/* L1: a replica that cannot be read, or keeps writing, does not hold up a failover that can do without it. */
bool neutralise_may_precede(const struct work *w, uint8_t server)
{
    unsigned n = 0;
    FOR_EACH_PLAN(w, p) {
        if (p->kind != PLAN_NEUTRALISE || p->from != server) continue;
        if (p->epoch != w->cluster->epoch || !neutralise_lacks_master(p) || work_since_ms(w, p) >= LATELY_MS) continue;
        n += p->state == PLAN_STATE_FINISHED ? 1 : PRECEDING_MAX;
    }
    return n < PRECEDING_MAX;
}

/* The one that has executed least comes first: once it is cured, it can fetch from the others. */
static uint8_t find_next(const struct work *w, bool is_retry)
{
    uint8_t next = FSM_SERVER_NONE;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!neutralise_helps_failover(w, i)) continue;
        if (is_retry ? work_since_ms(w, last_plan(w, i)) < WORK_BACKOFF_MS : !neutralise_may_precede(w, i)) continue;
        if (next == FSM_SERVER_NONE) next = i;
        if (!position_contains(w->cluster->flavour, facts_of(w, i)->executed, facts_of(w, next)->executed)) next = i;
    }
    return next;
}

/* Older readings show the errors that the last plan has cured. And a relay log may still hold what it has removed. */
static bool awaits_readings(const struct work *w)
{
    const struct fsm_plan *last = work_newest_ended(w, fsm_plan_kind_none);
    if (!has_domains(w) || last == NULL || last->kind != PLAN_NEUTRALISE) return false;
    for (uint8_t i = 0; work_since_ms(w, last) < BACKLOG_MS && i < w->cluster->servers_n; i++) {
        const struct view_facts *f = facts_of(w, i);
        if (i == w->cluster->master || !work_reads(w, i)) continue;
        if (!work_is_read_since(w, i) && work_since_ms(w, last) < READINGS_MS) return true;
        if (f->channels[0].applier && has_backlog(w, f) && has_lost_source(w, i)) return true;
    }
    return false;
}

bool neutralise_precedes_failover(struct work *w)
{
    if (awaits_readings(w)) {
        WORK_WHY(w, "the replicas are read again before %s is replaced", work_name(w, w->cluster->master));
        return true;
    }
    uint8_t next = find_next(w, false);
    if (next == FSM_SERVER_NONE) return errant_release_harmless(w);
    propose(w, next, true);
    return true;
}

bool neutralise_may_precede_failover(const struct work *w)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (fsm_server_is_errant(&w->cluster->servers[i])) return true;
    }
    return awaits_readings(w) || find_next(w, false) != FSM_SERVER_NONE;
}

void neutralise_retry(struct work *w)
{
    uint8_t next = find_next(w, true);
    if (next != FSM_SERVER_NONE) propose(w, next, true);
}
