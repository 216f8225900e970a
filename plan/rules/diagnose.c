/* Diagnosis: the table of docs/internals/design.md as code, one function a row. PURE.
 *
 * Happy path: count what the managers saw of the master, ask each follower's receiver, take the first row that
 * matches. Failure modes: too few managers, stale or contradicting evidence; each ends in a row that does not act. A
 * row acts only on evidence that excludes a master which commits its clients' writes (S6). */
#include "plan/diagnose.h"

#include "fsm/recover.h"
#include "lib/base/mark.h"
#include "lib/base/mutant.h"
#include "model/advice.h"
#include "model/passing.h"
#include "model/traits.h"
#include "plan/due/admit.h"
#include "plan/evidence.h"
#include "plan/promoted.h"
#include "plan/rules/diagnose_text.h"
#include "plan/rules/filter.h"
#include "plan/sick.h"

enum {
    REFUSED_N = 2,
    /* An acknowledgement takes a round trip and one fsync. After this time without one, from a lost acker, none will
     * come. */
    BLOCKED_MS = 1000,
};

/* The managers' observations of the master. Counts are of managers, by their newest attempt. */
struct tally {
    unsigned majority;
    unsigned heard;
    unsigned alive;     /* Got an answer of any kind. */
    unsigned ok;        /* Read it. */
    unsigned read_only; /* Read it, and it was read-only. */
    unsigned restarted; /* The same, and in another incarnation than that of the reign, or closed by a late verb. */
    unsigned fails;     /* Got no answer. */
    unsigned refused;   /* Refused twice, far enough apart: refused_span_ms(). */
    unsigned silent;    /* No answer for the timeout, */
    unsigned long_silent; /* and for twice as long. */
    int64_t refused_since_ms;   /* How long ago a majority had been refused for the first time. */
    int64_t newest_alive_ms;    /* Age of the newest answer, which it may have given till then; INT64_MAX: none. */
    const struct view_facts *facts; /* Of the newest successful probe, or NULL. */
};

/* The followers' observations of the master. */
struct witnesses {
    unsigned lost;  /* Readable, and without the master. */
    unsigned hears; /* Readable, and the master is there. */
    unsigned stale; /* Readable, but their answer is too old to count. */
};

/* The age below which 'need' of the 'n' ages lie above or at it: when the need-th manager joined in. */
static int64_t nth_oldest(int64_t *ages, unsigned n, unsigned need)
{
    if (n < need || need == 0) return 0;
    for (unsigned i = 1; i < n; i++) {
        for (unsigned j = i; j > 0 && ages[j] > ages[j - 1]; j--) {
            int64_t swap = ages[j];
            ages[j] = ages[j - 1];
            ages[j - 1] = swap;
        }
    }
    return ages[need - 1];
}

static bool is_refused(const struct fsm_cluster *cluster, const struct view_observation *o, int64_t span_ms)
{
    if (!evidence_fails(cluster, o)) return false;
    return o->outcome == VIEW_REFUSED && o->refused_n >= REFUSED_N && o->refused_span_ms >= span_ms;
}

uint32_t diagnose_refused_ms(const struct fsm_cluster *cluster, const struct view *view)
{
    if (cluster->refused_ms != 0) return cluster->refused_ms;
    /* A proxy refuses while it restarts, and accepts for a dead master: its refusals say no more than silence. */
    return view->readers.has_proxy && view->readers.server == cluster->master ? cluster->timeout_ms : 0;
}

/* Time between the refusals that count. A majority waits for a manager that might contradict it. When all managers of
 * the group agree, no such report is left to wait for. */
static int64_t refused_span_ms(const struct fsm_cluster *cluster, const struct view *view)
{
    if (diagnose_refused_ms(cluster, view) != 0) return diagnose_refused_ms(cluster, view);
    for (uint8_t m = 0; m < view->managers_n; m++) {
        const struct view_observation *o = &view->managers[m].servers[cluster->master];
        if (!evidence_heard(view, m) || !is_refused(cluster, o, DIAGNOSE_ALL_REFUSED_MS)) return DIAGNOSE_REFUSED_MS;
    }
    return view->managers_n > 1 ? DIAGNOSE_ALL_REFUSED_MS : DIAGNOSE_REFUSED_MS;
}

/* For a head. Only a failover ends the other listed reigns: that of a candidate, which has taken its ackers, and one
 * that was given up, beside which no new primary site is opened (A8). */
static bool needs_new_reign(const struct fsm_cluster *cluster)
{
    for (const struct fsm_reign *r = cluster->reigns; r < cluster->reigns + cluster->reigns_n; r++) {
        if (r->epoch > cluster->epoch && !r->is_prepared) return true;
    }
    return cluster->site.stage == SITE_CATCHING_UP && cluster->reigns_n > 1;
}

static void count(struct tally *t, const struct fsm_cluster *cluster, const struct view_observation *o)
{
    if (evidence_fails(cluster, o)) {
        t->fails++;
        if (o->failing_ms >= cluster->timeout_ms) t->silent++;
        if (o->failing_ms >= 2 * (int64_t)cluster->timeout_ms) t->long_silent++;
        return;
    }
    if (o->age_ms < 0 || o->age_ms > evidence_fresh_ms(cluster) || !view_outcome_is_alive(o->outcome)) return;
    t->alive++;
    if (o->age_ms < t->newest_alive_ms) t->newest_alive_ms = o->age_ms;
    /* A server answers at that address, but it is not the master: an alarm, whatever state it reports. */
    if (!evidence_ok(cluster, o)) {
        MARK(diagnose_alive_unread);
        return;
    }
    if (evidence_is_foreign(cluster, cluster->master, &o->facts)) {
        MARK(diagnose_foreign_master);
        return;
    }
    t->ok++;
    if (!o->facts.read_only || (evidence_is_serving(cluster, &o->facts) && !needs_new_reign(cluster))) return;
    t->read_only++;
    t->restarted += evidence_is_restarted(cluster, &o->facts) || fsm_has_late_verb(cluster, o->facts.fence_epoch);
}

/* Managers that must have lost the master before it counts as lost. */
static unsigned needed(const struct tally *t)
{
    return MUTANT(one_view) ? 1 : t->majority;
}

static void tally_master(struct tally *t, const struct fsm_cluster *cluster, const struct view *view)
{
    int64_t refused[VIEW_MANAGERS_MAX], span_ms = refused_span_ms(cluster, view);
    *t = (struct tally){.majority = evidence_majority(view), .newest_alive_ms = INT64_MAX};
    for (uint8_t m = 0; m < view->managers_n; m++) {
        const struct view_observation *o = &view->managers[m].servers[cluster->master];
        if (!evidence_heard(view, m)) continue;
        t->heard++;
        count(t, cluster, o);
        if (is_refused(cluster, o, span_ms)) refused[t->refused++] = o->age_ms + o->refused_span_ms;
    }
    t->refused_since_ms = nth_oldest(refused, t->refused, needed(t));
    const struct view_observation *best = evidence_best(cluster, view, cluster->master);
    bool is_master = best != NULL && !evidence_is_foreign(cluster, cluster->master, &best->facts);
    t->facts = is_master ? &best->facts : NULL;
}

enum witness { WITNESS_NONE, WITNESS_STALE, WITNESS_LOST, WITNESS_HEARS };

/* True for an acker of a proven reign that has no channel from its master, as after a failover that did not finish: it
 * acknowledges no commit. For any other server a missing channel proves nothing. */
static bool is_idle_acker(const struct fsm_cluster *cluster, uint8_t server, const struct view_facts *facts)
{
    const struct fsm_reign *reign = fsm_reign_current(cluster);
    if (reign == NULL || !reign->lossless || !fsm_set_has(reign->ackers, server)) return false;
    return facts->channels_n <= VIEW_CHANNELS_MAX && text_equal(facts->identity, cluster->servers[server].identity);
}

/* The testimony of a follower that has no channel from the master. */
static enum witness apart_witness(const struct fsm_cluster *cluster, uint8_t server, const struct view_facts *facts)
{
    if (!is_idle_acker(cluster, server, facts)) return WITNESS_NONE;
    MARK(witness_idle_acker);
    return WITNESS_LOST;
}

/* The testimony of a follower whose newest answer is older than 'within_ms'. A follower that cannot be read any more is
 * no witness; one that could be read, but was not read since, is stale. */
static enum witness late_witness(const struct fsm_cluster *cluster, const struct view *view, uint8_t server,
                                 int64_t within_ms)
{
    return evidence_failed_within(cluster, view, server, within_ms) ? WITNESS_NONE : WITNESS_STALE;
}

/* The testimony of a follower of which there is no recent answer. Until a manager has tried to read it, it may well
 * hear the master. */
static enum witness unread_witness(const struct view *view, uint8_t server)
{
    for (uint8_t m = 0; m < view->managers_n; m++) {
        if (evidence_heard(view, m) && !evidence_is_untried(&view->managers[m].servers[server])) return WITNESS_NONE;
    }
    return WITNESS_STALE;
}

static bool is_connected(const struct fsm_cluster *cluster, const struct view_observation *o)
{
    const struct view_channel *ch = evidence_channel_from(cluster, &o->facts, cluster->master);
    return ch != NULL && ch->io == VIEW_IO_YES;
}

/* The master is gone for a follower when a probe that began after the refusals finds its receiver disconnected, and the
 * newest answer, whenever it was requested, does not show it connected either. */
static enum witness witness_of_death(const struct fsm_cluster *cluster, const struct view *view, uint8_t server,
                                     int64_t within_ms)
{
    const struct view_observation *o = evidence_asked_last(cluster, view, server);
    const struct view_observation *newest = evidence_best(cluster, view, server);
    if (o == NULL) return unread_witness(view, server);
    if (newest->age_ms <= within_ms && is_connected(cluster, newest)) return WITNESS_HEARS;
    if (!evidence_is_after(o, within_ms)) return late_witness(cluster, view, server, within_ms);
    const struct view_channel *ch = evidence_channel_from(cluster, &o->facts, cluster->master);
    if (ch == NULL) return apart_witness(cluster, server, &o->facts);
    return ch->io == VIEW_IO_YES ? WITNESS_HEARS : WITNESS_LOST;
}

/* Only a master that runs sends that error. When it stops, the next attempt ends with another one within seconds. */
static bool finds_master_full(const struct fsm_cluster *cluster, const struct view_channel *ch)
{
    if (ch->io != VIEW_IO_CONNECTING || ch->io_errno != PASSING_TOO_MANY_CONNECTIONS) return false;
    if (!evidence_reports_silence(cluster, ch)) return false; /* Regent has not set its timeouts. */
    if (fsm_reign_awaited(cluster, fsm_reign_current(cluster)) != 0) return false; /* It cannot commit alone. */
    MARK(witness_finds_master_full);
    return true;
}

static enum witness silence_by(const struct fsm_cluster *cluster, uint8_t server, const struct view_observation *o)
{
    const struct view_channel *ch = evidence_channel_from(cluster, &o->facts, cluster->master);
    if (ch == NULL) return apart_witness(cluster, server, &o->facts);
    if (finds_master_full(cluster, ch)) return WITNESS_HEARS;
    if (evidence_idle_ms(o, ch) >= cluster->timeout_ms) {
        if (ch->io != VIEW_IO_YES || evidence_reports_silence(cluster, ch)) return WITNESS_LOST;
        return ch->delay_s > 0 ? WITNESS_NONE : WITNESS_STALE; /* A delayed replica is enrolled without heartbeats. */
    }
    if (ch->io == VIEW_IO_YES) return ch->idle_ms >= 0 ? WITNESS_HEARS : WITNESS_STALE;
    return ch->idle_ms < 0 ? WITNESS_LOST : WITNESS_STALE;
}

/* True when an answer within the timeout shows that the master was heard within it. A probe that has failed since, as
 * on a network that loses packets, does not undo that. */
static bool has_heard_lately(const struct fsm_cluster *cluster, const struct view *view, uint8_t server)
{
    if (MUTANT(one_view) || MUTANT(acker_unread)) return false;
    for (uint8_t m = 0; m < view->managers_n; m++) {
        const struct view_observation *o = &view->managers[m].servers[server];
        if (!evidence_heard(view, m) || !o->facts.set) continue;
        if (o->ok_age_ms < 0 || o->ok_age_ms >= cluster->timeout_ms) continue;
        const struct view_channel *ch = evidence_channel_from(cluster, &o->facts, cluster->master);
        if (ch == NULL || ch->io != VIEW_IO_YES || ch->idle_ms < 0 || ch->idle_ms >= cluster->timeout_ms) continue;
        MARK(witness_has_heard_lately);
        return true;
    }
    return false;
}

/* The master is silent for a follower when nothing arrived for the timeout, whatever the state of the connection. The
 * time is counted up to the request, so that a slow answer counts too: otherwise a follower that is always slow would
 * veto for ever. But a manager that was paused reports answers from before its pause as the newest ones, so the answer
 * that was requested last counts as well. */
static enum witness witness_of_silence(const struct fsm_cluster *cluster, const struct view *view, uint8_t server,
                                       int64_t within_ms)
{
    const struct view_observation *o = evidence_best(cluster, view, server);
    if ((o == NULL || o->age_ms > within_ms) && has_heard_lately(cluster, view, server)) return WITNESS_STALE;
    if (o == NULL) return unread_witness(view, server);
    if (o->age_ms > within_ms) return late_witness(cluster, view, server, within_ms);
    enum witness newest = silence_by(cluster, server, o);
    if (silence_by(cluster, server, evidence_asked_last(cluster, view, server)) != WITNESS_HEARS) return newest;
    if (newest != WITNESS_HEARS) MARK(witness_asked_later_hears);
    return WITNESS_HEARS;
}

typedef enum witness witness_fn(const struct fsm_cluster *cluster, const struct view *view, uint8_t server,
                                int64_t within_ms);

static struct witnesses ask_followers(const struct fsm_cluster *cluster, const struct view *view, witness_fn *ask,
                                      int64_t within_ms)
{
    struct witnesses w = {0};
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        if (i == cluster->master) continue;
        switch (ask(cluster, view, i, within_ms)) {
        case WITNESS_LOST: w.lost++; break;
        case WITNESS_HEARS: w.hears++; break;
        case WITNESS_STALE: w.stale++; break;
        case WITNESS_NONE: break;
        }
    }
    return w;
}

static bool all_lost(struct witnesses w)
{
    if (MUTANT(ignore_followers)) return true;
    return w.lost > 0 && w.hears == 0 && w.stale == 0;
}

static bool is_gone(const struct fsm_cluster *cluster, const struct view *view, const struct tally *t)
{
    if (t->refused < needed(t)) return false;
    /* A manager got an answer after the others were refused: that is a contradiction, not a dead master. */
    if (t->newest_alive_ms <= t->refused_since_ms) {
        MARK(gone_veto_contradiction);
        return false;
    }
    struct witnesses w = ask_followers(cluster, view, witness_of_death, t->refused_since_ms);
    if (w.hears > 0) MARK(gone_veto_receiver);
    if (w.hears == 0 && w.stale > 0) MARK(gone_veto_stale);
    if (w.hears == 0 && w.stale == 0 && w.lost == 0) MARK(gone_veto_no_witness);
    return all_lost(w);
}

/* A report has no time of failing when it was sent in the same millisecond. */
static int64_t lost_ms(const struct view_observation *o)
{
    return o->failing_ms > o->age_ms ? o->failing_ms : o->age_ms;
}

/* True when a far manager has lost the master in the same way as this one, and at the same moment: its session was
 * ended, or it was refused. A firewall that has rejected one of the two for long says nothing about the other. */
static bool is_lost_alike(const struct fsm_cluster *cluster, const struct view *view, uint8_t m)
{
    const struct view_observation *o = &view->managers[m].servers[cluster->master];
    int64_t apart_ms = lost_ms(evidence_self(view, cluster->master)) - lost_ms(o);
    int64_t most_ms = 2 * (int64_t)view->managers[m].far_ms + DIAGNOSE_REFUSED_MS;
    if (!evidence_fails(cluster, o) || (o->outcome != VIEW_LOST && o->outcome != VIEW_REFUSED)) return false;
    return apart_ms <= most_ms && -apart_ms <= most_ms;
}

bool diagnose_expects_gone(const struct fsm_cluster *cluster, const struct view *view)
{
    const struct view_observation *own = evidence_self(view, cluster->master);
    if (!is_refused(cluster, own, DIAGNOSE_REFUSED_MS)) return false; /* KILL and wait_timeout end sessions too. */
    if (diagnose_refused_ms(cluster, view) != 0) return false;        /* A proxy that restarts looks the same. */
    int64_t lost[VIEW_MANAGERS_MAX];
    unsigned near_n = 0, n = 0;
    for (uint8_t m = 0; m < view->managers_n; m++) {
        const struct view_observation *o = &view->managers[m].servers[cluster->master];
        bool is_near = m == view->self || view->managers[m].far_ms == 0;
        if (!evidence_heard(view, m)) continue;
        near_n += is_near;
        if (is_near ? is_refused(cluster, o, DIAGNOSE_REFUSED_MS) : is_lost_alike(cluster, view, m))
            lost[n++] = lost_ms(o);
    }
    struct tally t;
    tally_master(&t, cluster, view);
    if (near_n >= t.majority) return false; /* The verdict comes as soon. */
    if (n < t.majority) return false;       /* A firewall may reject one region. */
    if (t.newest_alive_ms <= nth_oldest(lost, n, t.majority)) return false; /* It has answered a manager since. */
    return all_lost(ask_followers(cluster, view, witness_of_death, own->age_ms + own->refused_span_ms));
}

static bool is_silent(const struct fsm_cluster *cluster, const struct view *view, const struct tally *t)
{
    if (t->silent < needed(t)) return false;
    /* It answers another manager. The network may have healed just now, and TCP repeats lost packets only later. */
    if (t->newest_alive_ms < cluster->timeout_ms / 2 && t->long_silent < needed(t) && !MUTANT(one_view)) {
        MARK(silent_veto_answer);
        return false;
    }
    /* Testimony of followers must be recent compared with the timeout. */
    struct witnesses w = ask_followers(cluster, view, witness_of_silence, (int64_t)cluster->timeout_ms / 4);
    if (w.hears > 0) MARK(silent_veto_receiver);
    if (w.hears == 0 && w.stale > 0) MARK(silent_veto_stale);
    if (w.hears == 0 && w.stale == 0 && w.lost == 0) MARK(silent_veto_no_witness);
    return all_lost(w);
}

/* How many managers have lost the server. The age of their probes does not matter: the next failed attempt may take
 * longer than a probe counts as fresh. */
static unsigned failing(const struct view *view, uint8_t server)
{
    unsigned n = 0;
    for (uint8_t m = 0; m < view->managers_n; m++) {
        const struct view_observation *o = &view->managers[m].servers[server];
        n += evidence_heard(view, m) && o->outcome != VIEW_NONE && !view_outcome_is_alive(o->outcome);
    }
    return n;
}

/* True when the acker reports that it does not receive from the master, or does not acknowledge. */
static bool is_detached(const struct fsm_cluster *cluster, const struct view *view, uint8_t server)
{
    const struct view_observation *o = evidence_best(cluster, view, server);
    const struct view_channel *ch = o != NULL ? evidence_channel_from(cluster, &o->facts, cluster->master) : NULL;
    if (ch != NULL && ch->io == VIEW_IO_YES && !o->facts.replica_on) MARK(diagnose_acker_is_plain);
    return o != NULL && (ch == NULL || ch->io != VIEW_IO_YES || !o->facts.replica_on);
}

/* How many ackers are lost to a majority of the managers, have lost the master, or follow it as plain replicas. The
 * master's own count is no help: it includes an acker without power or network until its connection times out, minutes
 * later. */
static unsigned lost_ackers(const struct fsm_cluster *cluster, const struct view *view, fsm_set ackers)
{
    unsigned n = 0;
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        if (!fsm_set_has(ackers, i)) continue;
        n += failing(view, i) >= evidence_majority(view) || is_detached(cluster, view, i);
    }
    return n;
}

/* For how long commits waited and none was acknowledged: the longest time that any manager saw, unless the youngest
 * answer shows that the count of acknowledged commits has changed since. -1: the manager with the youngest answer does
 * not know. */
static int64_t stalled_ms(const struct fsm_cluster *cluster, const struct view *view, const struct view_facts *youngest)
{
    int64_t longest_ms = youngest->stalled_ms;
    if (longest_ms < 0) return -1;
    for (uint8_t m = 0; m < view->managers_n; m++) {
        const struct view_observation *o = &view->managers[m].servers[cluster->master];
        if (!evidence_heard(view, m) || !evidence_ok(cluster, o)) continue;
        bool is_same = o->facts.started_s == youngest->started_s && o->facts.yes_tx == youngest->yes_tx;
        if (is_same && o->facts.stalled_ms > longest_ms) longest_ms = o->facts.stalled_ms;
    }
    return longest_ms;
}

/* Waiting commits alone prove no stall: on a busy master some wait at nearly every moment, yet commits succeed, also
 * when the managers cannot reach an acker that the master reaches. */
static bool is_stalled(const struct fsm_cluster *cluster, const struct view *view, const struct tally *t)
{
    int64_t ms = stalled_ms(cluster, view, t->facts);
    return ms < 0 || ms >= BLOCKED_MS;
}

static bool is_blocked(const struct fsm_cluster *cluster, const struct view *view, const struct tally *t)
{
    const struct fsm_reign *reign = fsm_reign_current(cluster);
    if (t->alive < t->majority || t->facts == NULL) return false;
    if (!t->facts->source_enabled) return false;
    if (t->facts->wait_sessions == 0) { /* Its ackers have left for good, so its next commit would wait for ever. */
        bool is_left = fsm_reign_is_superseded(cluster) && reign != NULL && t->facts->source_clients < reign->k;
        if (is_left) MARK(diagnose_idle_and_superseded);
        return is_left;
    }
    /* Also in a reign without ackers: an operator switched semi-sync on there. */
    if (reign == NULL || reign->k == 0 || fsm_reign_awaited(cluster, reign) == 0) return t->facts->source_clients < 1;
    if (t->facts->source_clients < reign->k) return true;
    unsigned lost = lost_ackers(cluster, view, reign->ackers);
    if (fsm_set_count(reign->ackers) < reign->k + lost && is_stalled(cluster, view, t)) return true;
    /* Whatever the cause: the disk of an attached acker may be full, or its acknowledgement was lost. */
    return stalled_ms(cluster, view, t->facts) >= cluster->timeout_ms;
}

/* True when its disk is full or does not answer, or a lock blocks all writes. Such a master still serves reads and
 * sends heartbeats, so no other row matches. */
static bool is_unusable(const struct fsm_cluster *cluster, const struct tally *t)
{
    if (t->alive < t->majority || t->facts == NULL) return false;
    return t->facts->commits.space_n > 0 || t->facts->commits.hung_ms >= (int64_t)cluster->timeout_ms;
}

static bool is_heard_by_follower(const struct fsm_cluster *cluster, const struct view *view)
{
    return ask_followers(cluster, view, witness_of_silence, evidence_fresh_ms(cluster)).hears > 0;
}

/* A majority reads it, and it is read-only. */
static enum diagnosis_row match_closed(const struct fsm_cluster *cluster, const struct tally *t)
{
    if (t->restarted >= t->majority) return DIAGNOSIS_RESTARTED;
    if (fsm_site_stays_closed(cluster) || fsm_is_opening(cluster)) return DIAGNOSIS_RESTARTED;
    /* Not by hand: the lost managers may have closed it. */
    if (t->facts != NULL && fsm_may_have_missed_move(cluster, t->facts->fence_epoch)) return DIAGNOSIS_RESTARTED;
    if (!fsm_has_unfinished_move(cluster)) return DIAGNOSIS_CLOSED;
    MARK(closed_by_failover);
    return DIAGNOSIS_RESTARTED;
}

/* Some managers read it after its restart, or after a failover has closed it, the others have lost it, and only
 * together they are a majority. None of them sees a master that takes writes. */
static bool is_restarted_for_those_that_read(const struct fsm_cluster *cluster, const struct tally *t)
{
    unsigned closed_n = fsm_has_unfinished_move(cluster) ? t->read_only : t->restarted;
    if (closed_n == 0 || closed_n != t->alive) return false;
    if (t->fails >= t->majority || closed_n + t->long_silent < t->majority) return false;
    MARK(restarted_for_those_that_read);
    return true;
}

static enum diagnosis_row match(const struct fsm_cluster *cluster, const struct view *view, const struct tally *t)
{
    if (t->read_only >= t->majority) return match_closed(cluster, t);
    if (is_blocked(cluster, view, t)) return DIAGNOSIS_BLOCKED;
    bool seems_to_write = MUTANT(heartbeats_are_writes) && is_heard_by_follower(cluster, view);
    if (is_unusable(cluster, t) && !seems_to_write) return DIAGNOSIS_UNUSABLE;
    if (t->alive >= t->majority && t->ok < t->majority) return DIAGNOSIS_ALARM;
    if (t->ok >= t->majority && !(MUTANT(one_view) && t->fails > 0)) return DIAGNOSIS_OK;
    if (is_gone(cluster, view, t)) return DIAGNOSIS_GONE;
    if (is_silent(cluster, view, t)) return DIAGNOSIS_SILENT;
    if (is_restarted_for_those_that_read(cluster, t)) return DIAGNOSIS_RESTARTED;
    if (t->heard >= t->majority && t->fails > 0 && t->fails < t->majority) return DIAGNOSIS_MINORITY;
    if (t->fails >= t->majority && is_heard_by_follower(cluster, view)) return DIAGNOSIS_RECEIVERS_ALIVE;
    if (t->fails >= t->majority) return DIAGNOSIS_WAITING;
    return DIAGNOSIS_BLIND;
}

static bool row_acts(enum diagnosis_row row)
{
    static const bool acts[] = {
#define X(id, name, does_act, text) does_act,
        DIAGNOSIS_ROWS(X)
#undef X
    };
    MUST((size_t)row < ARRAY_LEN(acts));
    return acts[row];
}

/* A follower that tries to reconnect, or that misses heartbeats: the earliest signs there are. */
static bool has_lost_receiver(const struct fsm_cluster *cluster, const struct view *view)
{
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        if (i == cluster->master || cluster->servers[i].state != SERVER_MEMBER) continue;
        const struct view_observation *best = evidence_best(cluster, view, i);
        const struct view_channel *ch =
            best != NULL ? evidence_channel_from(cluster, &best->facts, cluster->master) : NULL;
        if (ch == NULL) continue;
        if (ch->io == VIEW_IO_CONNECTING) return true;
        bool misses_heartbeats = ch->io == VIEW_IO_YES && evidence_reports_silence(cluster, ch) &&
                                 evidence_idle_ms(best, ch) >= cluster->timeout_ms / 2;
        if (misses_heartbeats) return true;
    }
    return false;
}

/* True when a manager lost an acker: commits are about to wait for it. */
static bool has_lost_acker(const struct fsm_cluster *cluster, const struct view *view)
{
    fsm_set awaited = fsm_reign_awaited(cluster, fsm_reign_current(cluster));
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        if (fsm_set_has(awaited, i) && failing(view, i) > 0) return true;
    }
    return false;
}

/* Marks the rows that begin no plan, and that tests could easily miss. */
static void mark_row(enum diagnosis_row row)
{
    if (row == DIAGNOSIS_BLOCKED) MARK(diagnose_blocked);
    if (row == DIAGNOSIS_ALARM) MARK(diagnose_alarm);
    if (row == DIAGNOSIS_MINORITY) MARK(diagnose_minority);
    if (row == DIAGNOSIS_RECEIVERS_ALIVE) MARK(diagnose_receivers_alive);
    if (row == DIAGNOSIS_WAITING) MARK(diagnose_waiting);
    if (row == DIAGNOSIS_BLIND) MARK(diagnose_blind);
    if (row == DIAGNOSIS_PAUSED) MARK(diagnose_paused);
}

static bool is_enrolled(const struct fsm_cluster *cluster)
{
    return cluster->epoch > 0 && cluster->master < cluster->servers_n;
}

void diagnose_verdict(const struct fsm_cluster *cluster, const struct view *view, struct diagnosis *out)
{
    out->row = DIAGNOSIS_NOT_ENROLLED;
    out->suspicious = false;
    out->evidence[0] = out->change[0] = '\0';
    if (is_enrolled(cluster)) {
        struct tally t;
        tally_master(&t, cluster, view);
        out->row = match(cluster, view, &t);
        /* Waiting commits are reported even when the cluster is paused: then Regent does not help them. */
        if (cluster->paused && out->row != DIAGNOSIS_BLOCKED) out->row = DIAGNOSIS_PAUSED;
        if (promoted_find(cluster, view) != 0) out->row = DIAGNOSIS_PROMOTED;
        out->suspicious = t.fails > 0 || has_lost_receiver(cluster, view) || has_lost_acker(cluster, view);
    } else if (cluster->paused) {
        out->row = DIAGNOSIS_PAUSED;
    } else if (traits_of(cluster)->has_sql_nodes) { /* It has no master to judge. */
        out->row = DIAGNOSIS_OK;
    }
    mark_row(out->row);
    out->acts = row_acts(out->row) || sick_is_due(cluster, view, out->row);
}

void diagnose_describe(const struct fsm_cluster *cluster, const struct view *view, struct diagnosis *out)
{
    struct text evidence = TEXT_ON(out->evidence);
    struct text change = TEXT_ON(out->change);
    if (traits_of(cluster)->has_sql_nodes) return;
    uint8_t master = is_enrolled(cluster) ? cluster->master : admit_with_role(cluster, ROLE_MASTER);
    diagnosis_evidence(cluster, view, master, &evidence);
    diagnosis_change(cluster, view, out->row, &change);
}

void diagnose(const struct fsm_cluster *cluster, const struct view *view, struct diagnosis *out)
{
    diagnose_verdict(cluster, view, out);
    diagnose_describe(cluster, view, out);
}

/* The problem of a replica's channel from the master; the first one to repair, if there are several. */
static const char *channel_trouble(const struct view_channel *ch)
{
    if (ch == NULL) return "does not replicate from the master";
    if (ch->io == VIEW_IO_NO) return "IO thread stopped";
    if (ch->io == VIEW_IO_CONNECTING) return "IO thread cannot connect to the master";
    if (!ch->applier) return ch->sql_errno != 0 ? "SQL thread stopped on an error" : "SQL thread stopped";
    if (!ch->gtid) return "replicates without GTID";
    return NULL;
}

static const char *unread_trouble(const struct view_observation *o)
{
    switch (o->outcome) {
    case VIEW_NONE: return "not probed yet";
    case VIEW_LOGIN_REFUSED: return "login refused: check the account in the credentials file";
    case VIEW_TOO_MANY: return "too many connections";
    case VIEW_UNSUPPORTED: return "version not supported";
    case VIEW_UNREACHABLE: return "host unknown or unreachable";
    case VIEW_DETACHED:
    case VIEW_OK:
    case VIEW_REFUSED:
    case VIEW_TIMED_OUT:
    case VIEW_LOST:
    case VIEW_FAILED:
    case VIEW_OUTCOMES_N: break;
    }
    return "cannot be read";
}

const char *diagnose_circle(const struct view_facts *master)
{
    if (view_has_too_many_channels(master)) return "cannot be replaced while it runs: " VIEW_TOO_MANY_CHANNELS;
    for (uint8_t i = 0; i < master->channels_n && i < VIEW_CHANNELS_MAX; i++) {
        if (master->channels[i].io == VIEW_IO_NO) continue;
        return ADVICE(master, "is the master, and replicates from a server of its own cluster: ",
                      ADVICE_STOP_AND(", then RESET"), " ALL there");
    }
    return NULL;
}

/* True when commits may stall without the acknowledgements of servers outside of A. */
static bool may_need_strangers(const struct fsm_cluster *cluster, const struct view *view,
                               const struct fsm_reign *reign)
{
    const struct view_observation *master = reign != NULL ? evidence_best(cluster, view, reign->master) : NULL;
    unsigned working_n = 0;
    if (master == NULL) return true;
    if (!master->facts.source_enabled) return false;
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        const struct view_observation *o = evidence_best(cluster, view, i);
        if (!fsm_set_has(reign->ackers, i) || o == NULL || !o->facts.replica_on) continue;
        const struct view_channel *ch = evidence_channel_from(cluster, &o->facts, cluster->master);
        working_n += ch != NULL && ch->io == VIEW_IO_YES;
    }
    if (working_n == 0 || working_n < reign->k) return true;
    return working_n < master->facts.mysql.acks_n; /* Managers that were lost may have raised it. */
}

const char *diagnose_server(const struct fsm_cluster *cluster, const struct view *view, uint8_t server)
{
    if (server >= cluster->servers_n) return NULL;
    const struct view_observation *best = evidence_best(cluster, view, server);
    if (best != NULL && evidence_has_loaded_identity(cluster, server, &best->facts)) {
        return ADVICE(&best->facts, "its regent.fence was overwritten, as by a dump of another server: ",
                      ADVICE_DROP_FENCE, " there");
    }
    if (server == cluster->master) {
        bool leaves_out = best != NULL && filter_is_unlogged(cluster, &best->facts);
        if (leaves_out) return "does not log all data (binlog_do_db, binlog_ignore_db): no replica has the rest";
        if (best != NULL && evidence_has_other_id(cluster, server, &best->facts)) return EVIDENCE_OTHER_ID;
        return best != NULL ? diagnose_circle(&best->facts) : NULL;
    }
    if (best == NULL) return unread_trouble(evidence_self(view, server));
    if (cluster->epoch == 0) return NULL;

    const struct fsm_server *s = &cluster->servers[server];
    const struct view_facts *facts = &best->facts;
    const struct fsm_reign *reign = fsm_reign_current(cluster);
    if (!facts->read_only) return "writable, but not the master";
    if (s->identity[0] != '\0' && !text_equal(s->identity, facts->identity)) return "not the registered server";
    if (evidence_has_other_id(cluster, server, facts)) return EVIDENCE_OTHER_ID;
    if (s->state == SERVER_MEMBER && filter_logging_problem(facts) != NULL) return filter_logging_problem(facts);
    if (view_has_too_many_channels(facts)) return VIEW_TOO_MANY_CHANNELS;
    const char *trouble = channel_trouble(evidence_feed(cluster, facts));
    if (trouble != NULL) return trouble;
    if (evidence_lacks_plugin(cluster, facts)) return EVIDENCE_NO_PLUGIN;
    bool is_acker = fsm_set_has(fsm_reign_awaited(cluster, reign), server);
    if (is_acker && !facts->replica_on) return "a semi-sync replica that does not acknowledge";
    /* While semi-sync is off on the master, a listed one keeps its flag until it has caught up. */
    bool is_listed = reign != NULL && fsm_set_has(reign->ackers, server) && cluster->durability != DURABILITY_ASYNC;
    if (!is_listed && facts->replica_enabled && cluster->plan == 0) { /* A plan may be about to make it one. */
        if (facts->replica_on && may_need_strangers(cluster, view, reign)) {
            return "acknowledges, but is no semi-sync replica that Regent knows of: leave that on, since commits may "
                   "wait for it";
        }
        return ADVICE_END_ACKS(facts, "may acknowledge, but is no semi-sync replica: ", " IO_THREAD");
    }
    if (is_acker && facts->channels[0].delay_s > 0) {
        return ADVICE(facts, "a semi-sync replica that is delayed, so a failover would wait for it: while its master "
                             "runs, ", ADVICE_CHANGE("DELAY = 0", ", "), " there");
    }
    if (is_acker && facts->mysql.drops_relay_log) {
        return "a semi-sync replica with relay_log_recovery: " ADVICE_KEEP_RELAY_LOG;
    }
    char filters[VIEW_FILTERS_SIZE];
    struct text t = TEXT_ON(filters);
    if (filter_list(cluster, server, facts, &t)) return "leaves data out by a replication filter or a skip setting";
    return NULL;
}
