/* Executor: execute.h. */
#include "manager/execute.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/mark.h"
#include "lib/base/text.h"
#include "manager/execute_party.h"
#include "manager/observe.h"
#include "manager/sparse.h"
#include "plan/plan.h"

enum { EXECUTE_PAUSE_MIN_MS = 20, EXECUTE_PAUSE_MAX_MS = 500 };

/* One server's slot: the verb that runs there, or the outcome of the last one. */
struct verb_slot {
    char coordinates[FSM_COORDINATES_SIZE]; /* Of the last reading. */
    struct execute *owner;
    struct party_task task; /* With the last verb that was begun. */
    struct sql_party *sql;
    struct mono ended_at;
    struct verb_outcome *outcome; /* In cluster_slots.outcomes. */
};

struct cluster_slots {
    struct verb_slot slots[FSM_SERVERS_MAX];
    struct verb_outcome outcomes[FSM_SERVERS_MAX]; /* Read by the planner. */
    uint8_t slots_n; /* The later ones have never had a verb, and their memory is not touched. */
    fsm_set busy;    /* Servers where a verb runs. */
};

struct execute {
    const struct ports *ports;
    struct observe *observe;
    execute_changed_fn *changed;
    void *changed_arg;
    struct cluster_slots *clusters[FSM_CLUSTERS_MAX];
    unsigned places_end; /* No later cluster has slots. */
};

struct execute *execute_new(const struct ports *ports, struct observe *observe, execute_changed_fn *changed, void *arg)
{
    struct execute *x = calloc(1, sizeof *x);
    if (!x) return NULL;
    x->ports = ports;
    x->observe = observe;
    x->changed = changed;
    x->changed_arg = arg;
    return x;
}

static void slots_free(struct cluster_slots *slots)
{
    for (uint8_t i = 0; slots && i < slots->slots_n; i++)
        party_sql_free(slots->slots[i].sql);
    free(slots);
}

void execute_free(struct execute *execute)
{
    if (!execute) return;
    for (uint8_t c = 0; c < FSM_CLUSTERS_MAX; c++) slots_free(execute->clusters[c]);
    free(execute);
}

static struct mono now_of(const struct execute *x)
{
    return x->ports->clock.now(x->ports->ctx);
}

static void wake_now(const struct execute *x)
{
    x->ports->clock.wake_at(x->ports->ctx, now_of(x));
}

static fsm_set *busy_of(const struct verb_slot *s)
{
    return &s->owner->clusters[s->task.cluster]->busy;
}

static bool slot_is_busy(const struct verb_slot *s)
{
    return fsm_set_has(*busy_of(s), s->task.server);
}

/* Called by the party when the verb's outcome is complete. */
static void slot_ended(void *slot, const struct verb_outcome *outcome, const struct view_reading *reading)
{
    struct verb_slot *s = slot;
    uint32_t attempts = s->outcome->attempts;
    sparse_copy(s->outcome, outcome, sizeof *outcome);
    s->outcome->kind = s->task.verb.kind;
    s->outcome->token = s->task.verb.token;
    s->outcome->step = s->task.verb.step;
    s->outcome->attempts = attempts;
    s->outcome->began_at = s->task.began_at;
    struct view_reading kept = *reading;
    /* ATTACHED only waits, and a switchover needs what PROMOTE has read before it. */
    if (s->task.verb.kind == VERB_ATTACHED) (void)TEXT_COPY(kept.coordinates, s->coordinates);
    (void)TEXT_COPY(s->coordinates, kept.coordinates);
    observe_note_reading(s->owner->observe, s->task.cluster, s->task.server, &kept);
    s->ended_at = now_of(s->owner);
    *busy_of(s) &= (fsm_set)~FSM_BIT(s->task.server);
    s->owner->changed(s->owner->changed_arg, s->task.cluster);
}

static void slot_init(struct verb_slot *s, struct execute *owner, uint8_t cluster, uint8_t server)
{
    s->owner = owner;
    struct party_task task = {.ports = owner->ports, .cluster = cluster, .server = server, .ended = slot_ended,
                              .slot = s};
    sparse_copy(&s->task, &task, sizeof task);
    s->sql = party_sql_new(&s->task);
}

static struct cluster_slots *slots_of(struct execute *x, uint8_t cluster)
{
    MUST(cluster < FSM_CLUSTERS_MAX);
    if (x->clusters[cluster]) return x->clusters[cluster];
    struct cluster_slots *slots = calloc(1, sizeof *slots);
    MUST(slots); /* Without them the manager could not act. */
    x->clusters[cluster] = slots;
    if (cluster >= x->places_end) x->places_end = cluster + 1u;
    return slots;
}

static bool verb_is_same(const struct verb *a, const struct verb *b)
{
    return a->kind == b->kind && a->token == b->token && a->step == b->step && a->k == b->k &&
           a->is_acker == b->is_acker && a->is_async == b->is_async && a->source_port == b->source_port &&
           text_equal(a->source_host, b->source_host) && text_equal(a->target, b->target) &&
           a->source_log_pos == b->source_log_pos;
}

static void slot_cancel(struct verb_slot *s)
{
    if (s->task.verb.kind == VERB_POWER_OFF) party_device_cancel(&s->task);
    else party_sql_cancel(s->sql);
    *busy_of(s) &= (fsm_set)~FSM_BIT(s->task.server);
}

static void begin_sql(struct verb_slot *s)
{
    bool is_awaited = s->task.verb.kind == VERB_REVOKE; /* Clients wait for it, and it needs no more than a probe. */
    struct db_result *probed = NULL;
    if (is_awaited) probed = observe_take_answer(s->owner->observe, s->task.cluster, s->task.server);
    party_sql_begin(s->sql, probed);
    free(probed);
}

static void slot_begin(struct verb_slot *s, const struct verb *verb)
{
    const struct ports *p = s->owner->ports;
    if (!verb_is_same(&s->task.verb, verb)) s->outcome->attempts = 0;
    sparse_copy(&s->task.verb, verb, sizeof *verb);
    (void)p->consensus.is_established(p->ctx, &s->task.verb.term);
    s->outcome->began_at = s->task.began_at = now_of(s->owner);
    s->outcome->attempts++;
    s->outcome->kind = verb->kind;
    s->outcome->token = verb->token;
    s->outcome->step = verb->step;
    s->outcome->state = VERB_STATE_RUNNING;
    s->outcome->stale = false;
    *busy_of(s) |= FSM_BIT(s->task.server);
    if (s->task.verb.kind == VERB_POWER_OFF) party_device_begin(&s->task);
    else begin_sql(s);
}

/* True during the pause after a failed attempt. It doubles each time, to spare a dead server a flood of retries. */
static bool is_pausing(const struct verb_slot *s, struct mono now)
{
    uint32_t shift = s->outcome->attempts > 5 ? 5 : s->outcome->attempts;
    int64_t pause_ms = (int64_t)EXECUTE_PAUSE_MIN_MS << shift;
    if (pause_ms > EXECUTE_PAUSE_MAX_MS) pause_ms = EXECUTE_PAUSE_MAX_MS;
    return mono_since_ms(now, s->ended_at) < pause_ms;
}

void execute_verb(struct execute *execute, const struct verb *verb)
{
    MUST(verb->server < FSM_SERVERS_MAX && verb->kind != VERB_none);
    struct cluster_slots *slots = slots_of(execute, verb->cluster);
    for (; slots->slots_n <= verb->server; slots->slots_n++) {
        slots->slots[slots->slots_n].outcome = &slots->outcomes[slots->slots_n];
        slot_init(&slots->slots[slots->slots_n], execute, verb->cluster, slots->slots_n);
    }
    struct verb_slot *s = &slots->slots[verb->server];
    bool same = verb_is_same(&s->task.verb, verb);
    if (slot_is_busy(s) && same) return;
    if (slot_is_busy(s)) {
        MARK(verb_superseded);
        slot_cancel(s);
    }
    if (party_sql_is_ending(s->sql)) { /* The planner asks again in a moment. */
        MARK(verb_session_ends);
        execute->ports->clock.wake_at(execute->ports->ctx, mono_add_ms(now_of(execute), 5));
        return;
    }
    if (same && s->outcome->state == VERB_STATE_DONE) return;
    if (same && is_pausing(s, now_of(execute))) return;
    slot_begin(s, verb);
    wake_now(execute);
}

void execute_run(struct execute *execute)
{
    struct mono now = now_of(execute);
    for (uint8_t c = 0; c < execute->places_end; c++) {
        struct cluster_slots *slots = execute->clusters[c];
        for (uint8_t i = 0; slots && slots->busy != 0 && i < slots->slots_n; i++) {
            const struct verb_slot *s = &slots->slots[i];
            if (!slot_is_busy(s)) continue;
            if (s->task.verb.kind == VERB_POWER_OFF) party_device_run(&s->task, now);
            else party_sql_run(s->sql, now);
        }
    }
}

void execute_hangup(struct execute *execute, uint8_t cluster, uint8_t server)
{
    const struct cluster_slots *slots = execute->clusters[cluster];
    if (slots && server < slots->slots_n) party_sql_hangup(slots->slots[server].sql);
}

static void slot_forget(struct verb_slot *s)
{
    if (slot_is_busy(s)) slot_cancel(s);
    party_sql_leave(s->sql);
    memset(s->outcome, 0, sizeof *s->outcome);
    memset(&s->task.verb, 0, sizeof s->task.verb);
}

void execute_cancel_cluster(struct execute *execute, uint8_t cluster)
{
    struct cluster_slots *slots = execute->clusters[cluster];
    for (uint8_t i = 0; slots && i < slots->slots_n; i++) slot_forget(&slots->slots[i]);
}

void execute_cancel_overtaken(struct execute *execute, uint8_t cluster, const struct fsm_plan *plan)
{
    struct cluster_slots *slots = execute->clusters[cluster];
    for (uint8_t i = 0; slots && i < slots->slots_n; i++) {
        if (!slot_is_busy(&slots->slots[i]) || !plan_overtakes(plan, &slots->slots[i].task.verb)) continue;
        MARK(verb_is_overtaken);
        slot_forget(&slots->slots[i]);
    }
}

void execute_cancel_all(struct execute *execute)
{
    for (uint8_t c = 0; c < FSM_CLUSTERS_MAX; c++) execute_cancel_cluster(execute, c);
}

const struct verb_outcome *execute_outcomes(struct execute *execute, uint8_t cluster)
{
    struct cluster_slots *slots = slots_of(execute, cluster);
    struct mono now = now_of(execute);
    for (uint8_t i = 0; i < slots->slots_n; i++) {
        const struct verb_slot *s = &slots->slots[i];
        s->outcome->age_ms = slot_is_busy(s) ? mono_since_ms(now, s->task.began_at)
                             : mono_is_set(s->ended_at) ? mono_since_ms(now, s->ended_at) : 0;
    }
    return slots->outcomes;
}

void execute_positions(const struct execute *execute, fsm_position_fn *each, void *arg)
{
    for (uint8_t c = 0; c < FSM_CLUSTERS_MAX; c++) {
        for (uint8_t i = 0; execute->clusters[c] && i < execute->clusters[c]->slots_n; i++) {
            const struct verb_slot *s = &execute->clusters[c]->slots[i];
            each(arg, s->task.verb.target);
            each(arg, s->task.verb.until);
            fsm_tail_positions(&s->outcome->tail, each, arg);
            for (size_t p = 0; p < FSM_PIECES_MAX; p++) each(arg, s->outcome->pieces[p]);
            party_sql_positions(s->sql, each, arg);
        }
    }
}
