/* Decides whether a restarted master is opened again in its epoch. See restarted.h. PURE. A4.
 *
 * An obstacle makes that unsafe: then only a failover helps, perhaps to the master itself (plan/failover/reopen.c). A
 * master that keeps restarting, or that could not be opened, is better replaced; but it is better open than closed, so
 * it is opened when no failover begins. */
#include "plan/restarted.h"

#include "fsm/kind.h"
#include "fsm/restore.h"
#include "lib/base/mark.h"
#include "lib/base/mutant.h"
#include "model/position.h"
#include "plan/doubt.h"
#include "plan/due/repair.h"
#include "plan/evidence.h"
#include "plan/rules/ackers.h"
#include "plan/rules/choose.h"
#include "plan/rules/head.h"
#include "plan/rules/ring.h"
#include "plan/rules/stopped.h"

enum {
    RESTARTS_N = 3,     /* So many restarts */
    LATELY_MS = 600000, /* within this time call for a failover. */
    RETRY_MS = 2000,    /* After the first plan that failed; then it doubles. */
};

static const char planned[] = "restarted-in-maintenance", returned[] = "back-in-ring";

static bool is_planned(const struct work *w)
{
    return fsm_is_in_place(w->cluster) || w->cluster->servers[w->cluster->master].window.phase == WINDOW_RETURNING;
}

bool restarted_lacks(const struct work *w, uint8_t server, const char *position)
{
    const struct view_facts *m = facts_of(w, w->cluster->master);
    enum fsm_flavour flavour = w->cluster->flavour;
    /* A closed master that reads other clusters moves on, and may have been read before the replica. */
    bool has_others = facts_of(w, server)->outside_n > 0 || (w->cluster->channels_n > 0 && view_first_link(m) != NULL);
    bool is_idle = view_first_link(m) == NULL || !view_first_link(m)->applier;
    if (fsm_site_stays_closed(w->cluster) && is_idle) return !head_has(w, position);
    if (has_others) return position_has_own(flavour, position, m->binlog, m);
    char logged[FSM_GTID_SIZE];
    position_of_binlog(flavour, m, logged);
    return !position_contains(flavour, logged, position);
}

fsm_set restarted_followers(const struct work *w)
{
    fsm_set replicas = work_select(w, ~fsm_set_one(w->cluster->master), work_may_touch);
    return (choose_ackers(w->cluster) | replicas) & choose_reached(w);
}

/* One that a discard has left behind still has what the master has undone on purpose. */
static bool has_same_history(const struct work *w, uint8_t server)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    return s->state != SERVER_QUARANTINED || !phrase_has(s->reason, PHRASE_has_discarded);
}

fsm_set restarted_ahead(const struct work *w)
{
    fsm_set followers = work_select(w, restarted_followers(w), has_same_history), ahead = 0;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (fsm_set_has(followers, i) && restarted_lacks(w, i, choose_received(w, i))) ahead |= FSM_BIT(i);
    }
    return ahead;
}

/* The last attempt in this epoch, if it did not succeed; else NULL. */
static const struct fsm_plan *find_failed(const struct work *w)
{
    const struct fsm_plan *p = work_newest_ended(w, PLAN_REOPEN);
    return p != NULL && p->epoch == w->cluster->epoch && p->state != PLAN_STATE_FINISHED ? p : NULL;
}

/* The backup, if possible. One that has just failed comes last, and only where the cluster cannot do without. */
static uint8_t find_acker(const struct work *w)
{
    const struct fsm_cluster *c = w->cluster;
    const struct fsm_plan *failed = find_failed(w);
    fsm_set except = failed != NULL ? fsm_set_one(failed->acker) : 0;
    if (c->durability == DURABILITY_ASYNC) return FSM_SERVER_NONE;
    if (MUTANT(reopen_behind)) except |= restarted_ahead(w);
    uint8_t acker = choose_acker(w, c->master, except | ~fsm_set_one(c->backup));
    if (acker == FSM_SERVER_NONE) acker = choose_acker(w, c->master, except);
    bool is_needed = fsm_durability_now(c) == DURABILITY_LOSSLESS;
    return acker == FSM_SERVER_NONE && is_needed ? choose_acker(w, c->master, 0) : acker;
}

/* It is not known which acker made the last attempt fail. So where the cluster allows it, one is enough then. */
static fsm_set find_partners(const struct work *w, uint8_t acker)
{
    const struct fsm_plan *failed = find_failed(w);
    if (failed != NULL && fsm_durability_now(w->cluster) != DURABILITY_LOSSLESS) return 0;
    fsm_set partners = ackers_choose_partners(w, w->cluster->master, acker, failed != NULL ? failed->partners : 0);
    bool are_enough = fsm_set_count(partners) + 1 >= w->cluster->acks_n;
    return are_enough ? partners : ackers_choose_partners(w, w->cluster->master, acker, 0);
}

/* A maintenance begins under a working master, so a failover that failed before it has left nothing to finish. */
bool restarted_is_taken_over(const struct work *w)
{
    const struct fsm_plan *last = work_newest_ended(w, PLAN_FAILOVER);
    if (w->cluster->reigns_n != 1) return true;
    if (last != NULL && last->epoch == w->cluster->epoch_undone) return false; /* It began early, and did nothing. */
    if (last == NULL || last->epoch <= w->cluster->epoch || fsm_is_in_place(w->cluster)) return false;
    /* The return to a ring that began in such a maintenance may outlast it, and no failover begins during a return. */
    const struct fsm_ring *ring = &w->cluster->ring;
    bool is_returning = ring->absence == ABSENCE_CATCHING_UP || ring->absence == ABSENCE_OPENING;
    if (!is_returning || ring->is_open || last->token > ring->since) return true;
    MARK(return_outlasts_maintenance);
    return false;
}

/* Replicas are repaired only beside a writable master, so waiting for that would not help. */
static const char *find_lack_of_ackers(const struct work *w)
{
    const struct fsm_cluster *c = w->cluster;
    if (fsm_site_stays_closed(c)) return NULL; /* It needs its ackers only to open. */
    if (c->acks_n > 1 && ackers_are_too_few(w, c->master, 0)) {
        return "too few replicas can acknowledge, and the cluster is lossless: bring one back, or lower `ackers`";
    }
    if (fsm_durability_now(c) != DURABILITY_LOSSLESS || find_acker(w) != FSM_SERVER_NONE) return NULL;
    return "no replica can acknowledge for it, and the cluster is lossless: bring one back, or apply "
           "prefer-lossless until one is repaired";
}

/* Why the master must not be opened in its epoch: a static text, or NULL. */
const char *restarted_obstacle(const struct work *w)
{
    const struct fsm_cluster *c = w->cluster;
    const struct view_facts *f = facts_of(w, c->master);
    uint64_t started_s = c->reigns[0].started_s[c->master];
    if (restarted_is_taken_over(w)) return "a failover did not finish, or an old master is not fenced";
    if (!work_reads(w, c->master)) return "the leader cannot reach it";
    if (choose_may_have_missed_failover(w)) return "the lost managers may have replaced it";
    bool has_run_on = started_s == f->started_s && c->ring.absence == fsm_absence_none && !fsm_is_opening(c);
    if (!f->read_only || started_s == 0 || has_run_on) return "the leader has seen no restart";
    if (!f->supported || !f->binlog_on) return "its version is not supported, or its binary log is off";
    if (evidence_has_other_id(c, c->master, f)) return EVIDENCE_OTHER_ID;
    if (ring_would_write_in_other_domain(w, f)) return RING_WRONG_DOMAIN;
    if (diagnose_circle(f) != NULL) return "it replicates from another server of the cluster";
    if (!f->durable && (c->reigns[0].lossless || !is_planned(w))) {
        return "its settings let it lose transactions in a crash (sync_binlog, innodb_flush_log_at_trx_commit)";
    }
    if (!doubt_has_all_commits(w, c->master)) return "it was not durable before its restart, and may have lost rows";
    if (restarted_ahead(w) != 0 && !MUTANT(reopen_behind)) {
        MARK(restarted_behind);
        return "a replica has transactions that it lacks, so do not make it writable by hand";
    }
    return find_lack_of_ackers(w);
}

bool restarted_too_often(const struct work *w)
{
    unsigned n = 1;
    FOR_EACH_PLAN(w, p) {
        if (p->kind != PLAN_REOPEN || p->to != w->cluster->master) continue;
        bool is_restart = text_equal(p->verdict, diagnosis_name(DIAGNOSIS_RESTARTED));
        n += p->state == PLAN_STATE_FINISHED && is_restart && work_since_ms(w, p) < LATELY_MS;
    }
    return n >= RESTARTS_N && !is_planned(w);
}

static bool is_restarted(const struct work *w)
{
    const struct fsm_ring *ring = &w->cluster->ring;
    if (ring->absence != fsm_absence_none && !ring->is_open) return false; /* restarted_return() opens it. */
    return w->in->state->version >= 2 && w->update->diagnosis.row == DIAGNOSIS_RESTARTED && !w->cluster->paused;
}

/* The same wait as that of a failover, so that the order of the two holds. */
static bool is_early(const struct work *w)
{
    return work_is_settling(w, work_decided_ms(w));
}

/* After its start, or a new declaration, a manager would take a replica that it has not probed for a lost one. */
static bool has_unprobed(const struct work *w)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct view_observation *o = evidence_self(w->in->view, i);
        if (evidence_is_untried(o)) return true;
        if (o->outcome == VIEW_NONE && w->in->led_ms < evidence_fresh_ms(w->cluster)) return true;
    }
    return false;
}

/* True when all managers that read the new incarnation did so after the leader's last attempt. */
static bool is_leader_late(const struct work *w)
{
    const struct view_observation *own = evidence_self(w->in->view, w->cluster->master);
    if (own->age_ms > evidence_fresh_ms(w->cluster)) return false;
    for (uint8_t m = 0; m < w->in->view->managers_n; m++) {
        const struct view_observation *o = &w->in->view->managers[m].servers[w->cluster->master];
        bool is_read = evidence_heard(w->in->view, m) && evidence_ok(w->cluster, o) && o->facts.read_only;
        if (is_read && o->age_ms >= own->age_ms) return false;
    }
    return true;
}

static void propose(struct work *w)
{
    struct diagnosis *d = &w->update->diagnosis;
    const char *verdict = is_planned(w) ? planned : diagnosis_name(d->row);
    if (fsm_site_stays_closed(w->cluster)) verdict = FSM_STAYS_CLOSED;
    if (fsm_is_restoring(w->cluster)) verdict = FSM_RESTORED;
    struct fsm_cmd_plan_begin *b = work_begin(w, PLAN_REOPEN, w->cluster->master, w->cluster->master, verdict);
    MARK(restarted_reopens);
    b->acker = find_acker(w);
    b->partners = find_partners(w, b->acker);
    bool is_lossless = fsm_durability_now(w->cluster) == DURABILITY_LOSSLESS;
    if (is_lossless && b->acker == FSM_SERVER_NONE) MARK(restarted_head_alone);
    diagnose_describe(w->cluster, w->in->view, d);
    struct text evidence = diagnose_begin_evidence(w->in->state, w->cluster, w->in->view, b->evidence);
    text_add(&evidence, d->evidence);
    WORK_WHY(w, "%s was restarted, and no other server took over: it %s", work_name(w, b->to),
             fsm_site_stays_closed(w->cluster) ? "stays the head" : "is made writable again");
}

/* Records an incarnation that is open without a plan: when an operator closes it later, that is no restart. In a proven
 * reign the withdrawal of the proof does so. True when it proposed. */
static bool note_open(struct work *w)
{
    if (w->in->state->version < 2 || w->update->diagnosis.row != DIAGNOSIS_OK) return false;
    const struct fsm_reign *reign = fsm_reign_current(w->cluster);
    const struct view_facts *f = facts_of(w, reign->master);
    if (reign->lossless || f->read_only || f->started_s == 0) return false;
    if (f->started_s == reign->started_s[reign->master] || !follow_has_master(w) || is_early(w)) return false;
    struct fsm_cmd_reign_proof *c = &work_propose(w, CMD_REIGN_PROOF)->u.reign_proof;
    *c = (struct fsm_cmd_reign_proof){.epoch = reign->epoch, .no_tx = f->no_tx, .reason = "the master was restarted"};
    (void)TEXT_COPY(c->cluster, w->cluster->name);
    c->started_s[reign->master] = f->started_s;
    WORK_WHY(w, "%s was restarted, and is writable", work_name(w, reign->master));
    return true;
}

bool restarted_begin(struct work *w)
{
    if (note_open(w)) return true;
    if (!is_restarted(w) || restarted_is_taken_over(w)) return false;
    if (is_early(w) || has_unprobed(w) || is_leader_late(w)) {
        WORK_WHY(w, "%s was restarted: waiting for the next probe", work_name(w, w->cluster->master));
        work_look_again(w);
        return true;
    }
    const struct fsm_plan *failed = find_failed(w);
    if (restarted_obstacle(w) != NULL || (failed != NULL && work_since_ms(w, failed) < LATELY_MS)) return false;
    if (restarted_too_often(w)) return false;
    propose(w);
    return true;
}

void restarted_begin_anyway(struct work *w)
{
    if (w->update->propose || !is_restarted(w) || is_early(w) || has_unprobed(w)) return;
    if (restarted_obstacle(w) != NULL) return;
    if (!repair_pauses(w, PLAN_REOPEN, w->cluster->master, RETRY_MS, true)) propose(w);
}

/* An acker whose applier has stopped on an error still acknowledges, but sends the readers nothing. */
static bool has_better_acker(const struct work *w)
{
    if (ackers_working(w) == 0 || attach_sound_ackers(w) != 0) return false;
    if (fsm_set_has(ackers_working(w), find_acker(w)) || find_acker(w) == FSM_SERVER_NONE) return false;
    MARK(return_replaces_broken_acker);
    return true;
}

bool restarted_lacks_acker(const struct work *w)
{
    const struct view_facts *f = facts_of(w, w->cluster->master);
    if (f->source_enabled && has_better_acker(w)) return true;
    if (f->source_enabled) return f->source_clients == 0 || f->source_clients < f->mysql.acks_n;
    if (find_acker(w) != FSM_SERVER_NONE) return true;
    /* Its readers turn to the master only once it is committed that no replica acknowledges. */
    return w->cluster->ring.absence == ABSENCE_OPENING && fsm_reign_awaited(w->cluster, work_reign(w)) != 0;
}

void restarted_return(struct work *w, bool opens)
{
    work_look_again(w);
    if (restarted_obstacle(w) != NULL || has_unprobed(w) || !work_is_read_since(w, w->cluster->master)) return;
    if (repair_pauses(w, PLAN_REOPEN, w->cluster->master, RETRY_MS, true)) return;
    propose(w);
    (void)TEXT_COPY(w->update->command.u.plan_begin.verdict, opens ? returned : FSM_STAYS_CLOSED);
}

const char *restarted_site_obstacle(const struct plan_input *in)
{
    const struct work *w = &(struct work){.in = in, .cluster = &in->state->clusters[in->cluster]};
    const struct fsm_cluster *c = w->cluster;
    const struct view_facts *f = facts_of(w, c->master);
    if (!work_reads(w, c->master)) return "the leader cannot reach it";
    if (!f->read_only) return "it was made writable by hand, and is made read-only first";
    if (!evidence_is_serving(c, f) || c->reigns_n != 1) return "it was restarted, or a failover did not finish";
    if (!head_has(w, c->site.due)) return "it has not executed all transactions of the former primary site";
    if (fsm_durability_now(c) != DURABILITY_LOSSLESS) return NULL;
    uint8_t acker = find_acker(w);
    if (fsm_set_count(fsm_set_one(acker) | find_partners(w, acker)) >= fsm_acks(c->acks_n)) return NULL;
    return "too few replicas can acknowledge for it, and the cluster is lossless: bring one back";
}

bool restarted_open_site(struct work *w)
{
    uint8_t head = w->cluster->master;
    if (w->cluster->site.stage != SITE_CATCHING_UP || w->cluster->paused) return false;
    w->update->diagnosis.suspicious = true; /* Clients wait for the next probe. */
    w->update->wake_ms = WORK_WAKE_MS;
    if (restarted_site_obstacle(w->in) != NULL || has_unprobed(w)) return false;
    if (find_failed(w) != NULL && repair_pauses(w, PLAN_REOPEN, head, RETRY_MS, true)) return false;
    struct fsm_cmd_plan_begin *b = work_begin(w, PLAN_REOPEN, head, head, FSM_SITE_PRIMARY);
    b->acker = find_acker(w);
    b->partners = find_partners(w, b->acker);
    WORK_WHY(w, "%s has become the primary site: %s is made writable", w->cluster->name, work_name(w, head));
    return true;
}

void restarted_report(const struct fsm_state *state, uint8_t cluster, const struct view *view, struct text *t)
{
    const struct plan_input in = {.state = state, .cluster = cluster, .view = view};
    const struct work w = {.in = &in, .cluster = &state->clusters[cluster]};
    if (state->version < 2 || view == NULL || fsm_site_stays_closed(w.cluster)) return;
    const char *obstacle = restarted_obstacle(&w);
    const char *lack = find_lack_of_ackers(&w);
    if (obstacle != NULL) text_addf(t, "; it is not made writable again in its epoch: %s", obstacle);
    else text_add(t, "; Regent makes it writable again, or replaces it if that fails or it keeps restarting");
    if (lack != NULL && lack != obstacle) text_addf(t, "; and %s", lack); /* It holds up a new epoch too. */
    if (obstacle != NULL) stopped_add_needed(&w, t);
}

bool restarted_has_forgotten(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    const struct view_channel *ch = f->channels_n > 0 ? &f->channels[0] : NULL;
    return ch != NULL && ch->io == VIEW_IO_NO && ch->received[0] == '\0' && f->executed[0] != '\0';
}
