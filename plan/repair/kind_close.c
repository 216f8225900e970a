/* CLOSE: a server that another reign has replaced answers and is writable: end its clients, make it read-only (F2).
 * So is the master of a lossless cluster whose binary log has failed. PURE.
 *
 * Happy path: SHUT asks CLOSE of the server, DONE. Failure modes: it vanishes again, or its clients do not end: the
 * plan fails after a while and is repeated after the back-off, as long as the server is seen open. Meanwhile the
 * master keeps its replicas and its protection. */
#include "fsm/kind.h"
#include "fsm/salvage.h"
#include "fsm/site_move.h"
#include "fsm/version.h"
#include "lib/base/mark.h"
#include "plan/binlog.h"
#include "plan/due/protect.h"
#include "plan/due/returning.h"
#include "plan/evidence.h"
#include "plan/promoted.h"
#include "plan/rules/choose.h"
#include "plan/rules/kind.h"
#include "plan/rules/proof.h"
#include "plan/sick.h"

enum {
    BEFORE_FAILOVER_MS = 1000, /* A busy master is closed in 0.3 s. */
    BEFORE_COMMITS_MS = 2500,  /* Of attempts that fail, while commits wait on the master. */
    TRY_MS = 1000,             /* What each leader spends on it at least. */
};

/* G1. That of a new primary site is opened by a plan, which may have to be repeated. */
static bool is_head(const struct work *w, uint8_t server)
{
    if (server != w->cluster->master) return false;
    return fsm_site_stays_closed(w->cluster) || fsm_is_opening(w->cluster);
}

/* No replica can get what it commits. */
static bool loses_writes(const struct work *w, uint8_t server)
{
    if (server != w->cluster->master || w->in->state->version < FSM_VERSION_DOUBTS) return false;
    return w->cluster->durability == DURABILITY_LOSSLESS && binlog_has_failed(w->in->view, server);
}

/* Open, and known to be ours: nothing is written to a server that is not understood. */
static bool is_open_stranger(const struct work *w, uint8_t server)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    if (server == w->cluster->master && !is_head(w, server) && !loses_writes(w, server)) return false;
    if (s->maintenance || s->identity[0] == '\0') return false;
    if (choose_was_promoted(w, server)) return false; /* No stranger: the failover to it continues. */
    if (!work_reads(w, server)) return false;
    return !facts_of(w, server)->read_only;
}

/* It boots closed, and its scheduled events run all the same, under accounts that read_only does not stop. CLOSE parks
 * them; where it could not (its token is the last one there), asking again would only end sessions. */
static bool runs_events(const struct work *w, uint8_t server)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    const struct view_observation *o = evidence_self(w->in->view, server);
    const struct view_events *events = &o->facts.events;
    if ((s->state != SERVER_QUARANTINED && !fsm_site_stays_closed(w->cluster)) || s->maintenance) return false;
    if (!evidence_ok(w->cluster, o) || !text_equal(o->facts.identity, s->identity)) return false;
    const struct fsm_plan *last = fsm_plan_find(w->in->state, o->facts.token);
    bool is_tried = last != NULL && last->kind == PLAN_CLOSE && last->from == server;
    return events->known && events->scheduler && events->on_n > 0 && s->identity[0] != '\0' && !is_tried;
}

static void propose(struct work *w, uint8_t server, bool is_open)
{
    const char *name = work_name(w, server);
    MARK(close_begins);
    if (is_head(w, server)) {
        (void)work_begin(w, PLAN_CLOSE, server, FSM_SERVER_NONE, is_open ? FSM_HEAD_WRITABLE : "events-run");
        WORK_WHY(w, "%s must take no writes: making it read-only, and disabling its events", name);
        return;
    }
    if (loses_writes(w, server)) {
        (void)work_begin(w, PLAN_CLOSE, server, FSM_SERVER_NONE, FSM_BINLOG_FAILED);
        WORK_WHY(w, "%s: %s, and the cluster is lossless: making it read-only", name, BINLOG_FAILED);
        return;
    }
    const char *verdict = is_open ? "open-stranger" : "events-run";
    if (is_open && returning_has_unacknowledged(w, server)) verdict = RETURNING_UNACKNOWLEDGED;
    struct fsm_cmd_plan_begin *b = work_begin(w, PLAN_CLOSE, server, FSM_SERVER_NONE, verdict);
    TEXT_FORMAT(b->evidence, "%s: %s, but %s is the master of epoch %llu\n", name,
                is_open ? "answers and is writable" : "runs scheduled events", work_name(w, w->cluster->master),
                (unsigned long long)w->cluster->epoch);
    WORK_WHY(w, "%s %s, but is not the master: making it read-only", name,
             is_open ? "is writable" : "runs scheduled events");
}

/* A reading from before the last plan ended may show a server as open that this plan has closed. Clients wait on a
 * replaced master, or read old rows there, so for that one the leader's next reading is enough. */
static bool is_settled(const struct work *w, uint8_t server)
{
    int64_t decided_ms = work_decided_ms(w);
    if (!work_is_settling(w, decided_ms)) return true;
    if (!fsm_server_is_replaced(&w->cluster->servers[server]) || !is_open_stranger(w, server)) return false;
    if (!work_is_read_after(w, server, decided_ms)) return false;
    MARK(close_follows_failover);
    return true;
}

static bool is_to_close(const struct work *w, uint8_t server)
{
    if (!is_open_stranger(w, server) && !runs_events(w, server)) return false;
    return !sick_cannot_close(w->cluster, w->in->view, server);
}

static bool is_due(const struct work *w, uint8_t server)
{
    return is_to_close(w, server) && is_settled(w, server);
}

/* A reading that is too early to close a server by does not show that it is closed, either. */
static bool awaits_reading(struct work *w)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!is_to_close(w, i)) continue;
        WORK_WHY(w, "%s may still take writes: reading it again", work_name(w, i));
        work_look_again(w);
        return true;
    }
    return false;
}

bool close_begin(struct work *w)
{
    const struct fsm_plan *last = work_newest_ended(w, PLAN_CLOSE);
    /* The server that has just failed comes last, or it would keep all others open. */
    bool has_failed = last != NULL && last->state == PLAN_STATE_FAILED && last->from < w->cluster->servers_n;
    for (unsigned n = 0, first = has_failed ? last->from + 1u : 0; n < w->cluster->servers_n; n++) {
        uint8_t i = (uint8_t)((first + n) % w->cluster->servers_n);
        if (!is_due(w, i)) continue;
        if (work_backs_off(w, PLAN_CLOSE)) return true;
        if (has_failed && last->from < i && is_due(w, last->from)) MARK(close_takes_turns);
        propose(w, i, is_open_stranger(w, i));
        return true;
    }
    return awaits_reading(w);
}

/* Between two attempts the master still needs its replicas and its proof. These plans touch only read-only replicas,
 * and judge them by the master alone. Those that compare, admit or remove servers, or choose a source, wait. */
bool close_begin_or_repair(struct work *w)
{
    if (!close_begin(w)) return false;
    if (w->update->propose) return true;
    if (is_to_close(w, w->cluster->master)) return true; /* Its binary log may lack what a replica would fetch again. */
    if (follow_begin(w) || protect_begin(w) || proof_restore(w)) MARK(close_lets_others_repair);
    return true;
}

bool close_yields_to_commits(const struct work *w)
{
    if (w->update->diagnosis.row != DIAGNOSIS_BLOCKED) return false;
    if (is_to_close(w, w->cluster->master)) return false; /* It is to take no commits. */
    return work_select(w, ~(fsm_set)0, runs_events) == 0; /* Such a one is read-only, and could rejoin as it writes. */
}

/* Only a replaced master: any other server may have been opened by an operator who needs a master now. */
void close_begin_replaced(struct work *w)
{
    const struct fsm_plan *last = work_newest_ended(w, PLAN_CLOSE);
    /* Without a word: the operator has to see why there is no failover. */
    if (last != NULL && last->state != PLAN_STATE_FINISHED && work_since_ms(w, last) < WORK_BACKOFF_MS) return;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!fsm_server_is_replaced(&w->cluster->servers[i]) || !is_open_stranger(w, i)) continue;
        if (!is_settled(w, i) || sick_cannot_close(w->cluster, w->in->view, i)) continue;
        MARK(close_without_master);
        propose(w, i, true);
        return;
    }
}

static bool yields_to_failover(const struct work *w)
{
    if (!w->update->diagnosis.acts || text_equal(w->plan->verdict, FSM_OLD_PRIMARY)) return false;
    /* That failover may be impossible, and the old master must not stay open for so long. */
    return !fsm_server_is_replaced(&w->cluster->servers[w->plan->from]) || work_step_ms(w) >= BEFORE_FAILOVER_MS;
}

/* Only another plan can give the master an acker. */
static bool holds_up_commits(const struct work *w, const struct verb_outcome *o)
{
    if (w->update->diagnosis.row != DIAGNOSIS_BLOCKED || w->plan->from == w->cluster->master) return false;
    /* Each new leader starts the time limit again, and may be replaced before its own attempt has ended. */
    if (work_step_ms(w) >= TRY_MS && work_has_outlasted_leaders(w, WORK_GIVE_UP_MS)) {
        MARK(close_outlasts_leaders);
        return true;
    }
    if (o == NULL || o->state == VERB_STATE_RUNNING || work_step_ms(w) < BEFORE_COMMITS_MS) return false;
    MARK(close_gives_up_for_commits);
    return true;
}

static void step(struct work *w)
{
    uint8_t from = w->plan->from;
    struct verb *v = promoted_is_undecided(w, from) ? NULL : work_ask(w, from, VERB_CLOSE);
    /* An applier that is killed within a transaction stops with an error, and its server is then in doubt. But
     * a long statement of it holds up read_only, so only the first attempt spares it. */
    bool is_first = work_outcome(w, from, VERB_CLOSE) == NULL;
    if (v != NULL) v->keeps_link = is_first && is_head(w, from) && !text_equal(w->plan->verdict, FSM_OLD_PRIMARY);
    if (work_is_done(w, from, VERB_CLOSE)) {
        (void)work_advance(w, STEP_DONE);
        return;
    }
    if (yields_to_failover(w)) {
        MARK(close_master_first);
        WORK_FAIL(w, failover_first, work_name(w, w->cluster->master));
        return;
    }
    const struct verb_outcome *o = work_outcome(w, from, VERB_CLOSE);
    if (work_step_ms(w) >= WORK_GIVE_UP_MS || holds_up_commits(w, o)) {
        MARK(close_given_up);
        WORK_FAIL(w, not_closed, work_name(w, from), o != NULL ? o->error : "no answer");
        return;
    }
    WORK_WHY(w, "ending the clients of %s and making it read-only", work_name(w, from));
}

const struct plan_kind plan_kind_close = {.step = step, .servers = plan_kind_from};
