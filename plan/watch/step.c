/* One round of the leader for a watched cluster: plan/watch.h. PURE.
 *
 * While the master works, its baseline is kept current. When it does not, the opinion is recorded: a decision to act at
 * once, as its plan would be; any other when it has lasted. The incident ends when some master has worked for a while.
 * Failure modes: a new leader finds baseline and opinion in the state, and only counts these whiles again.
 * It does not know of a restart of an acker before it led. */
#include "plan/explain/whatif_model.h"
#include "plan/watch/private.h"

enum {
    KEEP_MS = 1000,  /* A shorter trouble is no incident. */
    REFUSE_MS = 300, /* A shorter refusal may only wait for the next probe. */
};

struct round {
    struct work real, model;
    struct watch_memory *memory;
    int64_t trouble_ms; /* For how long the master has not been well. */
};

/* Returns for how long the mark has been the same; 0 for no mark. */
static int64_t note_spell(const struct round *r, struct watch_spell *spell, uint64_t mark)
{
    if (mark != spell->mark || mark == 0) *spell = (struct watch_spell){mark, r->real.in->led_ms};
    return r->real.in->led_ms - spell->since_ms;
}

static struct wall ago(const struct round *r, int64_t ms)
{
    return (struct wall){r->real.in->wall.us - ms * 1000};
}

static struct fsm_cmd_watch *propose(struct round *r, enum fsm_watch_act act)
{
    struct fsm_cmd_watch *c = &work_propose(&r->real, CMD_WATCH)->u.watch;
    (void)TEXT_COPY(c->cluster, r->real.cluster->name);
    c->act = act;
    c->changed = r->real.cluster->watch.changed;
    return c;
}

/* A silent master has failed some time before a probe says so. One manager may have lost it long before. */
static int64_t incident_ms(const struct round *r, int64_t least_ms)
{
    int64_t ms = 0;
    for (uint8_t m = 0; m < r->real.in->view->managers_n; m++) {
        int64_t failing_ms = r->real.in->view->managers[m].servers[r->real.cluster->master].failing_ms;
        if (evidence_heard(r->real.in->view, m) && failing_ms > 0 && (ms == 0 || failing_ms < ms)) ms = failing_ms;
    }
    if (ms < r->trouble_ms || r->model.update->diagnosis.row == DIAGNOSIS_OK) ms = r->trouble_ms;
    return ms > least_ms ? ms : least_ms;
}

static void note_incarnations(struct round *r)
{
    for (uint8_t i = 0; i < r->real.cluster->servers_n; i++) {
        const struct view_observation *o = evidence_best(r->real.cluster, r->real.in->view, i);
        if (o != NULL) r->memory->started_s[i] = o->facts.started_s;
    }
}

/* A4: an acker that has restarted since the master failed proves nothing. */
static void recall_incarnations(const struct watch_memory *memory, struct fsm_reign *reign)
{
    for (uint8_t i = 0; i < FSM_SERVERS_MAX; i++) {
        if (fsm_set_has(reign->ackers, i) && memory->started_s[i] != 0) reign->started_s[i] = memory->started_s[i];
    }
}

static void judge(struct round *r)
{
    const struct fsm_opinion *open = fsm_open_opinion(&r->real.cluster->watch);
    struct fsm_opinion o;
    if (open != NULL && open->choice >= CHOICE_REOPEN) return; /* Under Regent the rest would not have happened. */
    plan_step(r->model.in, r->model.update);
    const struct fsm_command *would = &r->model.update->command;
    if (would->kind == CMD_PLAN_BEGIN && would->u.plan_begin.is_early) return; /* An opinion needs the verdict. */
    watch_form_opinion(&r->real, &r->model, &o);
    int64_t held_ms = note_spell(r, &r->memory->choice, o.choice);
    if (open != NULL && o.choice <= open->choice) return;
    if (held_ms < (o.choice == CHOICE_KEEP ? KEEP_MS : o.choice == CHOICE_REFUSE ? REFUSE_MS : 0)) return;
    struct fsm_cmd_watch *c = propose(r, WATCH_JUDGE);
    c->opinion = o;
    c->opinion.began = ago(r, incident_ms(r, held_ms));
    c->opinion.decided = ago(r, held_ms);
    diagnose_describe(r->model.cluster, r->real.in->view, &r->model.update->diagnosis);
    (void)TEXT_COPY(c->evidence, r->model.update->diagnosis.evidence);
}

/* --- a master that works --- */

/* Without its ackers. 'master' can be read. Under the same master, a replica that is away stays one. */
static struct fsm_baseline read_baseline(const struct work *w, uint8_t master)
{
    struct fsm_baseline b = {0};
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct view_observation *o = evidence_asked_last(w->cluster, w->in->view, i);
        if (o == NULL && master == w->cluster->master) b.replicas |= w->cluster->watch.baseline.replicas & FSM_BIT(i);
        if (o == NULL) continue;
        if (o->facts.read_only) b.closed |= FSM_BIT(i);
        if (i != master) continue;
        b.server_id = o->facts.server_id;
        b.started_s = o->facts.started_s;
    }
    b.replicas = watch_find_replicas(w, master, b.replicas);
    return b;
}

static uint64_t mark_of(uint8_t master, uint8_t backup, const struct fsm_baseline *b)
{
    static_assert(FSM_SERVERS_MAX <= 16, "each set has 16 bits");
    return (uint64_t)b->ackers << 48 | (uint64_t)b->replicas << 32 | (uint64_t)b->closed << 16 | (uint64_t)backup << 8 |
           (master + 1u);
}

static struct fsm_cmd_watch *settle(struct round *r, uint8_t master, const struct fsm_baseline *b, int64_t held_ms)
{
    struct fsm_cmd_watch *c = propose(r, WATCH_SETTLE);
    c->master = master;
    c->backup = FSM_SERVER_NONE;
    c->baseline = *b;
    c->opinion.ended = ago(r, held_ms);
    return c;
}

static bool is_unread(const struct work *w, uint8_t server)
{
    return !facts_of(w, server)->set;
}

/* Replicas lose a dying master before the managers do. So a change counts when the master has outlived it. */
static void keep_baseline(struct round *r, struct whatif_model *m)
{
    const struct fsm_cluster *c = r->real.cluster;
    const struct fsm_baseline *old = &c->watch.baseline;
    struct fsm_baseline b = read_baseline(&r->real, c->master);
    uint8_t backup;
    b.ackers = whatif_model_choose_ackers(m, &backup);
    uint64_t mark = mark_of(c->master, backup, &b);
    int64_t held_ms = note_spell(r, &r->memory->roles, mark);
    bool is_same_run = b.server_id == old->server_id && b.started_s == old->started_s;
    bool ends_incident = fsm_open_opinion(&c->watch) != NULL;
    if (old->server_id == 0 && held_ms < evidence_fresh_ms(c) && work_select(&r->real, ~(fsm_set)0, is_unread) != 0)
        return; /* The file may be out of date, and the server that shows it is still to be read. */
    if (b.server_id == 0 || (!ends_incident && is_same_run && mark == mark_of(c->master, c->backup, old))) return;
    bool is_first = old->server_id == 0 || (c->backup == FSM_SERVER_NONE && backup != FSM_SERVER_NONE);
    if (held_ms < evidence_fresh_ms(c) && (ends_incident || !is_first)) return;
    settle(r, c->master, &b, held_ms)->backup = backup;
}

/* It waits until no reading from before the promotion counts any more. */
static void follow(struct round *r, uint8_t successor)
{
    const struct fsm_cluster *c = r->real.cluster;
    struct fsm_baseline b = read_baseline(&r->real, successor);
    int64_t held_ms = note_spell(r, &r->memory->roles, successor + 1u);
    if (held_ms < evidence_fresh_ms(c) || b.server_id == 0) return;
    struct fsm_opinion *o = &settle(r, successor, &b, held_ms)->opinion;
    if (c->watch.baseline.server_id == 0) return; /* The cluster file was out of date: that is no incident. */
    bool answers = evidence_best(c, r->real.in->view, c->master) != NULL;
    o->choice = CHOICE_KEEP;
    o->began = o->decided = ago(r, incident_ms(r, held_ms));
    (void)TEXT_COPY(o->verdict, diagnosis_name(DIAGNOSIS_PROMOTED));
    (void)TEXT_COPY(o->why, answers ? "the master still answered when it was replaced, as in a switchover"
                                    : "the master was replaced before Regent had come to a decision");
}

void watch_step(const struct plan_input *real, struct watch_memory *memory, struct whatif_model *m,
                struct plan_update *update)
{
    const struct fsm_cluster *c = &real->state->clusters[real->cluster];
    struct round r = {{.in = real, .cluster = c, .update = update}, watch_work_on(m), memory, 0};
    MUST(c->watch_only);
    plan_step(real, update);
    watch_model_build(real, m);
    diagnose_verdict(r.model.cluster, &m->view, &m->update.diagnosis);
    enum diagnosis_row row = update->diagnosis.row = m->update.diagnosis.row;
    if (!real->may_act || row == DIAGNOSIS_BLIND) return;
    /* The model's own suspicion would never end: its replicas miss heartbeats that are only imagined. */
    update->diagnosis.suspicious = row != DIAGNOSIS_OK && evidence_fails(c, evidence_self(real->view, c->master));
    if (update->diagnosis.suspicious && fsm_open_opinion(&c->watch) == NULL) update->wake_ms = WORK_WAKE_MS;
    r.trouble_ms = note_spell(&r, &memory->trouble, row != DIAGNOSIS_OK ? c->master + 1u : 0);
    uint8_t successor = watch_find_successor(&r.real);
    if (successor == FSM_SERVER_NONE && row != DIAGNOSIS_OK) {
        memory->roles.mark = 0;
        recall_incarnations(memory, &m->state.clusters[0].reigns[0]);
        if (c->watch.baseline.server_id != 0) judge(&r);
        return;
    }
    memory->choice.mark = 0;
    note_incarnations(&r);
    if (successor != FSM_SERVER_NONE) follow(&r, successor);
    else keep_baseline(&r, m);
}

bool watch_can_enrol(const struct plan_input *real, struct plan_update *scratch)
{
    struct work w = {.in = real, .cluster = &real->state->clusters[real->cluster], .update = scratch};
    scratch->propose = false;
    for (uint8_t i = 0; i < w.cluster->servers_n; i++) { /* Of two masters, the recorded one is only a guess. */
        const struct view_observation *o = evidence_asked_last(w.cluster, real->view, i);
        if (i == w.cluster->master || o == NULL || o->facts.read_only) continue;
        if (o->facts.channels_n > 0 && o->facts.channels[0].io == VIEW_IO_YES) continue;
        WORK_WHY(&w, "%s is writable beside the master %s, and does not replicate: make the one read-only that "
                     "applications do not use", work_name(&w, i), work_name(&w, w.cluster->master));
        return false;
    }
    enrol_begin(&w);
    return scratch->propose;
}
