/* The proof of the current reign: checked against the managers' observations in every round without a plan. PURE.
 *
 * Happy path: nothing differs. When semi-sync was switched off, a commit skipped the acknowledgement, master or acker
 * were restarted, or a server that is no acker may acknowledge, a commit withdraws the proof (F1 no longer counts, A7);
 * when all is well again and the ackers have received what was committed meanwhile, another commit restores it.
 * Failure modes: readings from before the last change prove nothing, so both commits wait for younger ones; one manager
 * alone is not enough. An acker that is away is no reason: commits wait for it (BLOCKED), in whichever incarnation it
 * had. */
#include "plan/rules/proof.h"

#include <string.h>

#include "fsm/kind.h"
#include "fsm/recover.h"
#include "lib/base/mark.h"
#include "lib/base/mutant.h"
#include "model/advice.h"
#include "model/passing.h"
#include "model/position.h"
#include "model/relay_log.h"
#include "plan/binlog.h"
#include "plan/evidence.h"
#include "plan/rules/ackers.h"
#include "plan/rules/filter.h"

enum {
    WITNESSES_N = 2,           /* Managers that must have seen the change. */
    TIMEOUT_MIN_MS = 86400000, /* A semi-sync time-out below a day does not count as "wait for ever". */
};

const char *proof_setting_problem(const struct view_facts *m, enum proof_setting setting)
{
    switch (setting) {
    case PROOF_ENABLED:
        if (m->source_enabled) return NULL;
        return ADVICE(m, "semi-sync is off on the master: SET GLOBAL ", ADVICE_SEMI_SYNC, "_enabled = 1");
    case PROOF_ON:
        if (m->source_on || !m->source_enabled) return NULL;
        return "semi-sync has fallen back to asynchronous on the master: bring the semi-sync replica back";
    case PROOF_WAIT_POINT:
        if (m->after_sync) return NULL;
        return ADVICE(m, "the wait point is not AFTER_SYNC: SET GLOBAL ", ADVICE_SEMI_SYNC, "_wait_point = AFTER_SYNC");
    case PROOF_WAIT_ALONE:
        if (m->wait_no_replica) return NULL;
        return ADVICE(m, "the master does not wait when no replica is there: SET GLOBAL ", ADVICE_WAIT_ALONE, " = 1");
    case PROOF_TIMEOUT:
        if (m->source_timeout_ms >= TIMEOUT_MIN_MS) return NULL;
        return ADVICE(m, "the master's semi-sync time-out is too short: SET GLOBAL ", ADVICE_SEMI_SYNC,
                      "_timeout = 4294967295");
    case PROOF_SETTINGS_N: break;
    }
    return NULL;
}

const char *proof_source_problem(const struct view_facts *m)
{
    const char *problem = NULL;
    for (unsigned s = 0; s < PROOF_SETTINGS_N && problem == NULL; s++) {
        problem = proof_setting_problem(m, (enum proof_setting)s);
    }
    return problem;
}

const char *proof_count_problem(const struct view_facts *m, uint8_t k)
{
    if (k < 2 || m->mysql.acks_n >= k) return NULL;
    return "its commits wait for fewer acknowledgements than Regent has set: raise the count again, or lower `ackers` "
           "in the cluster file";
}

const char *proof_master_problem(const struct view_facts *m, uint8_t k)
{
    const char *problem = proof_source_problem(m);
    return problem != NULL ? problem : proof_count_problem(m, k);
}

static const struct fsm_reign *reign_of(const struct work *w, uint8_t master)
{
    static const struct fsm_reign none;
    for (uint8_t i = 0; i < w->cluster->reigns_n; i++) {
        if (w->cluster->reigns[i].master == master) return &w->cluster->reigns[i];
    }
    return &none;
}

static bool is_ours(const struct work *w, uint8_t server, const struct view_facts *f)
{
    const char *identity = w->cluster->servers[server].identity;
    return identity[0] == '\0' || text_equal(identity, f->identity);
}

/* A recent reading of 'server' by manager 'm', or NULL. */
static const struct view_observation *reading(const struct work *w, uint8_t m, uint8_t server)
{
    const struct view_observation *o = &w->in->view->managers[m].servers[server];
    bool is_usable = evidence_heard(w->in->view, m) && evidence_ok(w->cluster, o) && is_ours(w, server, &o->facts);
    return is_usable ? o : NULL;
}

static const struct view_observation *best_reading(const struct work *w, uint8_t server)
{
    const struct view_observation *best = evidence_asked_last(w->cluster, w->in->view, server);
    return best != NULL && is_ours(w, server, &best->facts) ? best : NULL;
}

/* --- servers that may acknowledge --- */

/* A failover with k above 1 does without an acker that is away. That one still asks for its old master. */
static bool is_left_behind(const struct work *w, const struct view_facts *f)
{
    for (uint8_t i = 0; traits_of(w->cluster)->has_ack_count && i < w->cluster->servers_n; i++) {
        bool is_source = f->channels_n == 1 && evidence_channel_from(w->cluster, f, i) != NULL;
        if (is_source) return w->cluster->servers[i].stray_ackers != 0;
    }
    return false;
}

/* The flag takes effect when a receiver starts, which may happen at any moment on a server with a channel from the
 * master. */
bool proof_may_acknowledge(const struct work *w, const struct view_facts *f, uint8_t master)
{
    if (MUTANT(ignore_strangers)) return false;
    const struct view_channel *ch = evidence_channel_from(w->cluster, f, master);
    if (ch != NULL && ch->io != VIEW_IO_YES && passing_is_account_locked(ch->io_errno)) return false; /* A2 */
    if (ch == NULL && is_left_behind(w, f)) return false;
    return f->replica_on || (f->replica_enabled && ch != NULL);
}

uint8_t proof_find_unread(const struct fsm_cluster *cluster, const struct view *view, fsm_set replicas)
{
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        if (!fsm_set_has(replicas, i) || evidence_best(cluster, view, i) != NULL) continue;
        if (evidence_self(view, i)->outcome == VIEW_REFUSED) continue; /* It starts with its flag off. */
        return i;
    }
    return FSM_SERVER_NONE;
}

const char *proof_stranger(const struct work *w, uint8_t master, fsm_set ackers)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct view_observation *best = evidence_best(w->cluster, w->in->view, i);
        if (i == master || fsm_set_has(ackers, i)) continue;
        if (best != NULL && proof_may_acknowledge(w, &best->facts, master)) {
            return "another server may acknowledge, too";
        }
        /* An enrolled server acknowledges only when Regent makes it an acker. */
        if (best == NULL && w->cluster->servers[i].identity[0] == '\0') {
            return "a server that is not registered cannot be read, and might acknowledge: bring it back, or remove it "
                   "from the declaration";
        }
    }
    return NULL;
}

bool proof_sees_other(const struct work *w, uint8_t master, fsm_set ackers)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct view_observation *best = evidence_best(w->cluster, w->in->view, i);
        if (i == master || fsm_set_has(ackers, i) || best == NULL) continue;
        const struct view_channel *ch = evidence_channel_from(w->cluster, &best->facts, master);
        bool is_attached = ch != NULL && ch->io == VIEW_IO_YES && ch->idle_ms < w->cluster->timeout_ms;
        if (is_attached && proof_may_acknowledge(w, &best->facts, master)) return true;
    }
    return false;
}

/* --- proving --- */

/* The managers' oldest and newest recent readings of the master. False when one of them shows trouble. */
static bool read_twice(const struct work *w, uint8_t master, unsigned ackers_n, const struct view_observation *out[2])
{
    out[0] = out[1] = NULL;
    for (uint8_t m = 0; m < w->in->view->managers_n; m++) {
        const struct view_observation *o = reading(w, m, master);
        if (o == NULL) continue;
        if (proof_master_problem(&o->facts, reign_of(w, master)->k) != NULL) return false;
        if (o->facts.source_clients != ackers_n) return false;
        if (filter_is_unlogged(w->cluster, &o->facts) || binlog_has_failed(w->in->view, master)) return false;
        if (out[0] == NULL || evidence_asked_ms(o) > evidence_asked_ms(out[0])) out[0] = o;
        if (out[1] == NULL || evidence_asked_ms(o) < evidence_asked_ms(out[1])) out[1] = o;
    }
    /* One manager alone has one reading: the master's own status then replaces the second one. */
    if (out[0] == NULL || (out[0] == out[1] && w->in->view->managers_n > 1)) return false;
    const struct view_facts *oldest = &out[0]->facts, *newest = &out[1]->facts;
    return oldest->no_tx == newest->no_tx && oldest->started_s == newest->started_s && oldest->binlog[0] != '\0';
}

static bool has_received(const struct work *w, uint8_t master, const struct view_facts *f, const char *position)
{
    const struct view_channel *ch = evidence_channel_from(w->cluster, f, master);
    return ch != NULL && position_contains(w->cluster->flavour, ch->received, position);
}

/* The newest reading of 'acker' that lies between the oldest and the newest one of the master. The newest of all may
 * always be too young: managers probe all servers at once, and on an idle cluster always in the same order. */
static const struct view_observation *reading_between(const struct work *w, uint8_t acker,
                                                      const struct view_observation *const master[2])
{
    const struct view_observation *best = NULL;
    bool is_alone = w->in->view->managers_n == 1;
    for (uint8_t m = 0; m < w->in->view->managers_n; m++) {
        const struct view_observation *o = reading(w, m, acker);
        if (o == NULL || evidence_asked_ms(o) > evidence_asked_ms(master[0])) continue;
        if (!is_alone && o->age_ms < evidence_asked_ms(master[1])) continue;
        if (best == NULL || evidence_asked_ms(o) < evidence_asked_ms(best)) best = o;
    }
    return best;
}

/* A position of the master, then what each acker has received, then the master again. */
struct sequence {
    const char *since;
    const char *received[FSM_SERVERS_MAX]; /* NULL: it was not read in between, in its present incarnation. */
    const struct view_facts *again;
};

/* From the last readings of all managers, of which 'm' are the oldest and the newest one of the master. */
static void order_last(const struct work *w, uint8_t master, const struct view_observation *const m[2],
                       struct sequence *q)
{
    *q = (struct sequence){.since = m[0]->facts.binlog, .again = &m[1]->facts};
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct view_observation *last = best_reading(w, i), *o = reading_between(w, i, m);
        if (last == NULL || o == NULL || last->facts.started_s != o->facts.started_s || !o->facts.replica_on) continue;
        const struct view_channel *ch = evidence_channel_from(w->cluster, &o->facts, master);
        q->received[i] = ch != NULL ? ch->received : "";
    }
}

/* How long ago a plan ended, or the proof was withdrawn: the later of the two. INT64_MAX: neither. */
static int64_t calm_ms(const struct work *w)
{
    int64_t plan_ms = work_ended_ms(w), event_ms = work_event_ms(w, "reign.unproven");
    if (plan_ms < 0) plan_ms = INT64_MAX;
    return event_ms >= 0 && event_ms < plan_ms ? event_ms : plan_ms;
}

/* From three successive probes of the leader, for a busy master that all managers read at the same moments. 'newest' is
 * the newest reading of the master. False when there are no such probes. */
static bool order_earlier(const struct work *w, uint8_t master, const struct view_facts *newest, struct sequence *q)
{
    const struct view *view = w->in->view;
    const struct view_observation *again = reading(w, view->self, master);
    const struct view_earlier *first = evidence_earlier(w->cluster, view, master, 1, calm_ms(w));
    if (again == NULL || first == NULL || first->binlog[0] == '\0') return false;
    if (first->no_tx != newest->no_tx || again->facts.no_tx != newest->no_tx) return false;
    if (again->facts.started_s != newest->started_s) return false;
    *q = (struct sequence){.since = first->binlog, .again = &again->facts};
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct view_observation *last = best_reading(w, i), *own = reading(w, view->self, i);
        const struct view_earlier *between = evidence_earlier(w->cluster, view, i, 0, first->age_ms);
        if (last == NULL || own == NULL || between == NULL || !evidence_is_after(again, between->age_ms)) continue;
        if (last->facts.started_s != own->facts.started_s || !own->facts.replica_on) continue;
        const struct view_channel *ch = evidence_channel_from(w->cluster, &own->facts, master);
        if (ch != &own->facts.channels[0] || ch->io != VIEW_IO_YES) continue;
        /* Else another server, or another incarnation, may have acknowledged what came after that position. */
        if (view->trails[i].steady_ms < first->asked_ms) continue;
        q->received[i] = between->received;
    }
    return true;
}

/* Fills the ackers' part of 'proof'. */
static bool shows_proof(const struct work *w, const struct sequence *q, fsm_set ackers, unsigned spares_n,
                        struct proof *proof)
{
    unsigned lagging_n = 0;
    *proof = (struct proof){.since = q->since, .no_tx = q->again->no_tx};
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!fsm_set_has(ackers, i)) continue;
        if (w->cluster->servers[i].state == SERVER_QUARANTINED || q->received[i] == NULL) return false;
        const struct view_facts *last = &best_reading(w, i)->facts;
        if (!last->replica_enabled || !last->replica_on) return false;
        /* It skips what the master commits now, and still acknowledges it (plan/rules/ahead.h). */
        if (position_is_ahead_of(w->cluster->flavour, q->received[i], q->again)) return false;
        /* It was started by hand after a power cut, and cannot execute what it acknowledges (A10). */
        if (last->channels[0].sql_errno == RELAY_LOG_MYSQL_UNREADABLE) return false;
        if (position_contains(w->cluster->flavour, q->received[i], q->since)) proof->started_s[i] = last->started_s;
        else lagging_n++;
    }
    return lagging_n <= spares_n;
}

bool proof_find(const struct work *w, uint8_t master, fsm_set ackers, unsigned spares_n, struct proof *proof)
{
    const struct view_observation *m[2];
    struct sequence q;
    if (ackers == 0 || !read_twice(w, master, fsm_set_count(ackers), m)) return false;
    const struct fsm_reign *reign = reign_of(w, master);
    if (proof_stranger(w, master, reign->k > 1 ? reign->ackers : ackers) != NULL) return false;
    order_last(w, master, m, &q);
    if (!shows_proof(w, &q, ackers, spares_n, proof)) {
        if (!order_earlier(w, master, &m[1]->facts, &q) || !shows_proof(w, &q, ackers, spares_n, proof)) return false;
        MARK(proof_by_earlier_probes);
    }
    proof->started_s[master] = q.again->started_s;
    return true;
}

bool proof_has_caught_up(const struct work *w, uint8_t master, fsm_set ackers, int64_t within_ms)
{
    /* Only the leader's own readings: the age of another manager's reading is known only roughly. */
    const struct view_observation *m = reading(w, w->in->view->self, master);
    if (m == NULL || !evidence_is_after(m, within_ms)) return false;
    const struct view_earlier *earlier = evidence_earlier(w->cluster, w->in->view, master, 0, within_ms);
    const char *position = earlier != NULL ? earlier->binlog : m->facts.binlog;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!fsm_set_has(ackers, i)) continue;
        const struct view_observation *o = best_reading(w, i);
        /* The age of this reading does not matter: an incarnation never loses what it received. */
        if (o == NULL || !o->facts.replica_on || !has_received(w, master, &o->facts, position)) return false;
    }
    return true;
}

/* --- withdrawing --- */

/* How the master's 'facts' contradict the proof; NULL: they do not. */
static const char *master_trouble(const struct work *w, const struct fsm_reign *reign, const struct view_facts *f)
{
    uint64_t started_s = reign->started_s[reign->master];
    if (started_s != 0 && f->started_s != started_s) {
        MARK(proof_master_restarted);
        return "it was restarted: its commits since then may not have been acknowledged";
    }
    const char *problem = proof_master_problem(f, reign->k);
    if (problem != NULL) {
        MARK(proof_source_problem);
        return problem;
    }
    if (filter_is_unlogged(w->cluster, f)) {
        MARK(proof_master_filters);
        return "it does not log all data (binlog_do_db, binlog_ignore_db): the rest reaches no replica";
    }
    if (started_s != 0 && f->no_tx != reign->no_tx) {
        MARK(proof_no_tx_moved);
        return "it committed without an acknowledgement: semi-sync was off, or timed out, for a while";
    }
    bool may_count_twice = evidence_may_count_twice(w->cluster, w->in->view, reign->master, f);
    if (f->source_clients > fsm_set_count(reign->ackers) && !may_count_twice &&
        !MUTANT(ignore_strangers)) {
        MARK(proof_too_many_clients);
        return "more semi-sync replicas are connected than Regent has set up: find the extra one in SHOW PROCESSLIST";
    }
    return NULL;
}

static const char *acker_trouble(const struct work *w, const struct fsm_reign *reign, uint8_t server,
                                 const struct view_facts *f)
{
    if (w->cluster->servers[server].state != SERVER_MEMBER) {
        MARK(proof_acker_quarantined);
        return "the semi-sync replica is quarantined: its acknowledgements do not count";
    }
    if (reign->started_s[server] == FSM_ANY_INCARNATION) return NULL;
    if (!ackers_restart_ends_proof(w, server, f) || MUTANT(trust_restarted)) return NULL;
    MARK(proof_acker_restarted);
    return "the semi-sync replica was restarted: what it had acknowledged may be lost with its relay log";
}

/* True when its flag is on for the candidate of a switchover or of a failed failover, not for the master. */
static bool is_next_acker(const struct work *w, uint8_t server, const struct view_facts *f)
{
    const struct view_channel *ch = evidence_channel_from(w->cluster, f, w->cluster->master);
    for (const struct fsm_reign *r = w->cluster->reigns; r < w->cluster->reigns + w->cluster->reigns_n; r++) {
        bool is_its_acker = r->epoch > w->cluster->epoch && fsm_set_has(r->ackers, server);
        if (is_its_acker && ch == NULL && evidence_channel_from(w->cluster, f, r->master) != NULL) return true;
    }
    return fsm_set_has(fsm_prepared_ackers(w->cluster), server) && (ch == NULL || ch->io != VIEW_IO_YES);
}

static const char *trouble(const struct work *w, const struct fsm_reign *reign, uint8_t server,
                           const struct view_facts *f)
{
    if (server == reign->master) return master_trouble(w, reign, f);
    if (fsm_set_has(reign->ackers, server)) return acker_trouble(w, reign, server, f);
    if (!proof_may_acknowledge(w, f, reign->master) || is_next_acker(w, server, f)) return NULL;
    MARK(proof_stranger);
    return ADVICE_END_ACKS(f, "it may acknowledge, but is not a semi-sync replica: ", " IO_THREAD");
}

/* As reading(). A replica that has lost its row in regent.fence proves nothing, but it can still acknowledge. */
static const struct view_observation *reading_for_trouble(const struct work *w, const struct fsm_reign *reign,
                                                          uint8_t m, uint8_t server)
{
    const struct view_observation *o = &w->in->view->managers[m].servers[server];
    bool is_listed = server == reign->master || fsm_set_has(reign->ackers, server);
    bool lacks_row = o->facts.identity[0] == '\0' && o->facts.server_id == w->cluster->servers[server].server_id;
    if (is_listed || !lacks_row) return reading(w, m, server);
    return evidence_heard(w->in->view, m) && evidence_ok(w->cluster, o) ? o : NULL;
}

/* A problem of 'server' that enough managers see, the one with the newest reading among them; NULL: there is none. */
static const char *agreed_trouble(const struct work *w, const struct fsm_reign *reign, uint8_t server)
{
    const struct view_observation *newest = NULL;
    unsigned n = 0, managers_n = w->in->view->managers_n;
    /* One manager is enough: that lasts until the restart. */
    if (server == reign->master && binlog_has_failed(w->in->view, server)) return BINLOG_FAILED;
    for (uint8_t m = 0; m < managers_n; m++) {
        const struct view_observation *o = reading_for_trouble(w, reign, m, server);
        if (o == NULL) continue;
        n += trouble(w, reign, server, &o->facts) != NULL;
        if (newest == NULL || evidence_asked_ms(o) < evidence_asked_ms(newest)) newest = o;
    }
    if (newest == NULL || n < (managers_n < WITNESSES_N ? managers_n : WITNESSES_N)) return NULL;
    return trouble(w, reign, server, &newest->facts);
}

static struct fsm_cmd_reign_proof *propose_proof(struct work *w, bool is_lossless)
{
    struct fsm_cmd_reign_proof *c = &work_propose(w, CMD_REIGN_PROOF)->u.reign_proof;
    (void)TEXT_COPY(c->cluster, w->cluster->name);
    c->epoch = w->cluster->epoch;
    c->lossless = is_lossless;
    return c;
}

/* True when the last readings may be older than the last such event, or than a plan that ended 'plan_ms' ago. */
static bool is_settling(const struct work *w, const char *event_kind, int64_t plan_ms)
{
    int64_t event_ms = work_event_ms(w, event_kind);
    bool is_plan_newer = event_ms < 0 || (plan_ms >= 0 && plan_ms < event_ms);
    return work_is_settling(w, is_plan_newer ? plan_ms : event_ms);
}

/* How long ago a plan may have changed what is wrong with 'server'. Repairs of replicas, which may follow each other
 * for a long time, leave the master's settings alone: they must not keep a false proof alive. */
static int64_t changed_ms(const struct work *w, const struct fsm_reign *reign, uint8_t server)
{
    const struct view_observation *o = best_reading(w, server);
    bool is_setting = server == reign->master && o != NULL &&
                      (proof_source_problem(&o->facts) != NULL || o->facts.no_tx != reign->no_tx);
    bool is_count = server == reign->master && o != NULL && proof_count_problem(&o->facts, reign->k) != NULL;
    const struct fsm_plan *counted = is_count && !is_setting ? work_newest_ended(w, PLAN_COUNT) : NULL;
    if (counted != NULL && counted->token > reign->token) return work_since_ms(w, counted);
    return is_setting || is_count ? work_since_ms(w, fsm_plan_find(w->in->state, reign->token)) : work_ended_ms(w);
}

bool proof_withdraw(struct work *w)
{
    const struct fsm_reign *reign = fsm_reign_current(w->cluster);
    if (reign == NULL || !reign->lossless || MUTANT(keep_proof)) return false;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const char *what = agreed_trouble(w, reign, i);
        if (what == NULL) continue;
        if (is_settling(w, "reign.proven", changed_ms(w, reign, i))) {
            MARK(proof_settles);
            continue;
        }
        MARK(proof_withdrawn);
        struct fsm_cmd_reign_proof *c = propose_proof(w, false);
        const struct view_observation *m = best_reading(w, reign->master);
        if (m != NULL && !m->facts.read_only) {
            /* The master's present incarnation, so that a later restart can be recognised. */
            c->started_s[reign->master] = m->facts.started_s;
            c->no_tx = m->facts.no_tx;
        }
        TEXT_FORMAT(c->reason, "%s: %s", work_name(w, i), what);
        WORK_WHY(w, "no longer lossless. %s: %s", work_name(w, i), what);
        return true;
    }
    return false;
}

/* An acker that is listed since an earlier reign has no incarnation in the proof, also after it was attached again. */
bool proof_withdraw_before_leaving(struct work *w, uint8_t leaving)
{
    const struct fsm_reign *reign = fsm_reign_current(w->cluster);
    if (reign == NULL || !reign->lossless || MUTANT(leaves_proven)) return false;
    fsm_set known = fsm_reign_intact(reign, reign->started_s);
    if (fsm_set_count(known & ~FSM_BIT(leaving)) >= reign->k) return false;
    MARK(proof_acker_leaves);
    struct text reason = TEXT_ON(propose_proof(w, false)->reason);
    text_addf(&reason, "%s stops acknowledging commits; Regent checks that the others have all commits",
              work_name(w, leaving));
    WORK_WHY(w, "%s stops acknowledging commits, and protection depended on it", work_name(w, leaving));
    return true;
}

/* One that was away when the proof was given has no incarnation in it. A single acker is detached then; one of several
 * stays, and a failover would need it. */
static bool has_unknown_acker(const struct work *w, const struct fsm_reign *reign)
{
    if (!ackers_are_several(w) || ackers_attached(w) != reign->ackers) return false;
    if (fsm_reign_intact(reign, reign->started_s) == reign->ackers) return false;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (agreed_trouble(w, reign, i) != NULL) return false; /* The proof is withdrawn first. */
    }
    MARK(proof_has_unknown_acker);
    return true;
}

/* The ackers for a new proof; none: no proof is due. Where k is above 1, k of them are enough, and a proof that has
 * outlasted the restart of one is renewed, so that this one counts again. */
static fsm_set find_provers(const struct work *w, const struct fsm_reign *reign)
{
    if (reign->k < 2) return !reign->lossless || has_unknown_acker(w, reign) ? reign->ackers : 0;
    fsm_set attached = ackers_attached(w);
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (fsm_set_has(reign->ackers, i) && w->cluster->servers[i].state != SERVER_MEMBER) return 0;
        if (reign->lossless && agreed_trouble(w, reign, i) != NULL) return 0;
    }
    bool is_due = !reign->lossless || (attached & ~ackers_intact(w)) != 0;
    return is_due && fsm_set_count(attached) >= reign->k ? attached : 0;
}

bool proof_restore(struct work *w)
{
    const struct fsm_reign *reign = fsm_reign_current(w->cluster);
    struct proof proof;
    if (reign == NULL || reign->k == 0 || w->cluster->durability == DURABILITY_ASYNC) return false;
    fsm_set provers = find_provers(w, reign);
    if (provers == 0 || is_settling(w, "reign.unproven", work_ended_ms(w))) return false;
    fsm_set doubted = fsm_doubted_replicas(w->in->state, w->cluster);
    if (proof_find_unread(w->cluster, w->in->view, doubted) != FSM_SERVER_NONE) return false; /* A6 */
    /* No commit waits for a spare acker, so it may lag for good. It joins the proof when that is renewed. */
    unsigned spares_n = reign->k > 1 && !reign->lossless ? fsm_set_count(provers) - reign->k : 0;
    if (!proof_find(w, reign->master, provers, spares_n, &proof)) return false;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (proof.started_s[i] == 0) provers &= ~FSM_BIT(i);
    }
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        /* The proof would be withdrawn at once, for restarted ackers that are not attached yet. */
        const struct view_observation *o = fsm_set_has(reign->ackers & ~provers, i) ? best_reading(w, i) : NULL;
        bool are_too_few = fsm_set_count(provers) + reign->k <= fsm_set_count(reign->ackers);
        if (o != NULL && are_too_few && o->facts.started_s != reign->started_s[i]) return false;
    }
    MARK(proof_restored);
    struct fsm_cmd_reign_proof *c = propose_proof(w, true);
    (void)TEXT_COPY(c->since, proof.since);
    memcpy(c->started_s, proof.started_s, sizeof(c->started_s));
    c->no_tx = proof.no_tx;
    WORK_WHY(w, "every commit is acknowledged, since %s", proof.since);
    return true;
}

bool proof_is_still_fenced(const struct work *w, const struct fsm_plan *failed)
{
    if (failed->fence == fsm_fence_none || failed->fence == FENCE_UNFENCED) return false;
    if (!fsm_keeps_plans_after(w->in->state, failed)) return false; /* The plans below may not be all. */
    FOR_EACH_PLAN(w, p) {
        if (p->token <= failed->token || p->kind == PLAN_LINK) continue;
        if (p->kind != PLAN_FAILOVER) return false;
        if (p->from == p->to && p->step != STEP_REVOKE) return false; /* It was to continue. */
    }
    return true;
}
