/* LIMITS, and what happens when a limit is reached: fsm/limits.h. PURE. */
#include "fsm/limits.h"

#include <string.h>

#include "fsm/internal.h"
#include "fsm/kinds/kind_parts.h"

enum {
    /* A failover writes 8. The rest is for the return of the old master, repairs of replicas, alarms and hooks. */
    EVENTS_PER_CLUSTER = 32,
    /* The planner counts ended plans to pause between its tries, so no cluster gets fewer than in a full block. */
    PLANS_PER_CLUSTER = FSM_PLANS_MAX / FSM_BLOCK_PLACES,
    PLANS_MIN = 64,
};

static const struct {
    const char *name;
    uint32_t ceiling;
    const char *floor; /* Why it cannot be lower. */
} rows[FSM_LIMITS_N] = {
    [LIMIT_CLUSTERS] = {"clusters", FSM_CLUSTERS_MAX, "the group has so many; remove clusters first"},
    [LIMIT_SERVERS] = {"servers", FSM_SERVERS_MAX, "its largest cluster has so many; remove servers first"},
    [LIMIT_EVENTS] = {"events", FSM_EVENTS_CEILING, "open alarms and the runs of hooks are remembered as events"},
    [LIMIT_PLANS] = {"plans", FSM_PLANS_MAX, "Regent decides its next steps by the plans that have ended"},
};

static uint32_t larger(uint32_t a, uint32_t b)
{
    return a > b ? a : b;
}

const char *fsm_limit_name(enum fsm_limit limit)
{
    return rows[limit].name;
}

uint32_t fsm_limit_ceiling(enum fsm_limit limit)
{
    return rows[limit].ceiling;
}

uint32_t fsm_limit(const struct fsm_state *state, enum fsm_limit limit)
{
    if (limit == LIMIT_EVENTS) return fsm_events_room(state);
    if (limit == LIMIT_CLUSTERS && state->version < 2) return FSM_BLOCK_PLACES;
    return state->limits[limit] != 0 ? state->limits[limit] : rows[limit].ceiling;
}

bool fsm_limit_parse(const char *text, uint32_t *value)
{
    uint64_t number = FSM_LIMIT_DEFAULT;

    if (!text_equal(text, "default") && (!text_to_u64(text, &number) || number == 0 || number > INT32_MAX)) {
        return false;
    }
    *value = (uint32_t)number;
    return true;
}

/* --- what exists --- */

static uint32_t count_clusters(const struct fsm_state *state, unsigned block)
{
    uint32_t n = 0;

    for (unsigned i = block * FSM_BLOCK_PLACES; i < (block + 1) * FSM_BLOCK_PLACES && i < FSM_CLUSTERS_MAX; i++) {
        n += state->clusters[i].used;
    }
    return n;
}

static uint32_t count_plans_after(const struct fsm_state *state, unsigned block, uint64_t token)
{
    uint32_t n = 0;

    for (unsigned i = 0; i < FSM_PLANS_MAX; i++) n += state->plans[block * FSM_PLANS_MAX + i].token > token;
    return n;
}

uint32_t fsm_limit_used(const struct fsm_state *state, enum fsm_limit limit)
{
    uint32_t n = 0;

    if (limit == LIMIT_EVENTS) return (uint32_t)(state->events_n - fsm_events_first(state));
    for (unsigned i = 0; limit == LIMIT_SERVERS && i < fsm_places_end(state); i++) {
        n = larger(n, state->clusters[i].servers_n);
    }
    for (unsigned block = 0; block <= state->last_block; block++) {
        if (limit == LIMIT_CLUSTERS) n += count_clusters(state, block);
        if (limit == LIMIT_PLANS) n = larger(n, count_plans_after(state, block, 0));
    }
    return n;
}

uint32_t fsm_limit_lowest(const struct fsm_state *state, enum fsm_limit limit)
{
    uint32_t plans_n = PLANS_MIN;

    if (limit == LIMIT_EVENTS) return FSM_EVENTS_MIN;
    if (limit != LIMIT_PLANS) return larger(fsm_limit_used(state, limit), 1);
    for (unsigned block = 0; block <= state->last_block; block++) {
        plans_n = larger(plans_n, PLANS_PER_CLUSTER * count_clusters(state, block));
    }
    return plans_n;
}

/* In steps, so that few new clusters change it. */
static uint32_t default_events(const struct fsm_state *state)
{
    uint32_t wanted_n = larger(EVENTS_PER_CLUSTER * fsm_limit_used(state, LIMIT_CLUSTERS), 1);

    return (wanted_n + FSM_EVENTS_MIN - 1) / FSM_EVENTS_MIN * FSM_EVENTS_MIN;
}

bool fsm_events_need_room(const struct fsm_state *state)
{
    return state->version >= 2 && state->limits[LIMIT_EVENTS] == 0 && default_events(state) > fsm_events_room(state);
}

/* --- reaching a limit --- */

static enum fsm_code refuse_more(struct fsm_apply *a, enum fsm_limit limit, uint32_t wanted_n, const char *what)
{
    struct text text = TEXT_ON(a->result->text);
    const char *name = rows[limit].name;

    text_addf(&text, "%s, and the limit \"%s\" is %u", what, name, fsm_limit(a->state, limit));
    if (wanted_n > rows[limit].ceiling) {
        text_addf(&text, ", which is its ceiling: %s",
                  limit == LIMIT_CLUSTERS ? "remove a cluster, or use another group"
                                          : "regent server remove frees a place");
    } else if (a->state->version < 2) {
        text_add(&text, " until all managers are upgraded: see regent version");
    } else if (limit == LIMIT_PLANS) { /* The least that would do is too little for the next cluster. */
        text_addf(&text, ": raise it with `regent limits set plans=default` (%u)", rows[limit].ceiling);
    } else {
        text_addf(&text, ": raise it with `regent limits set %s=%u` (at most %u)", name, wanted_n, rows[limit].ceiling);
    }
    return FSM_FULL;
}

enum fsm_code fsm_limits_check_servers(struct fsm_apply *a, const char *cluster, uint32_t servers_n)
{
    char what[FSM_TEXT_SIZE];
    struct text text = TEXT_ON(what);

    if (servers_n <= fsm_limit(a->state, LIMIT_SERVERS)) return FSM_OK;
    text_addf(&text, "%s would have %u servers", cluster, servers_n);
    return refuse_more(a, LIMIT_SERVERS, servers_n, what);
}

enum fsm_code fsm_limits_check_cluster(struct fsm_apply *a, unsigned place)
{
    uint32_t clusters_n = fsm_limit_used(a->state, LIMIT_CLUSTERS);
    uint32_t plans_n = PLANS_PER_CLUSTER * (count_clusters(a->state, place / FSM_BLOCK_PLACES) + 1);
    char what[FSM_TEXT_SIZE];
    struct text text = TEXT_ON(what);

    text_addf(&text, "the group has %u cluster%s already", clusters_n, clusters_n == 1 ? "" : "s");
    if (clusters_n >= fsm_limit(a->state, LIMIT_CLUSTERS)) return refuse_more(a, LIMIT_CLUSTERS, clusters_n + 1, what);
    text_addf(&text, ", each needs room for %d plans", PLANS_PER_CLUSTER);
    return plans_n > fsm_limit(a->state, LIMIT_PLANS) ? refuse_more(a, LIMIT_PLANS, plans_n, what) : FSM_OK;
}

/* Plans that moved a master, or tried to, are the proof of where a reign began and ended, so they stay until the ring
 * needs their slot. No plan changes its slot: hooks and metrics know them by it. */
void fsm_limits_drop_plans(struct fsm_state *state, unsigned block)
{
    uint32_t kept_n = fsm_limit(state, LIMIT_PLANS);
    bool is_kept[FSM_PLANS_MAX];

    if (kept_n >= FSM_PLANS_MAX) return;
    fsm_find_kept_plans(state, block, is_kept);
    for (unsigned i = 0; i < FSM_PLANS_MAX; i++) {
        struct fsm_plan *plan = &state->plans[block * FSM_PLANS_MAX + i];

        if (plan->token == 0 || is_kept[i] || fsm_plan_moves_writes(plan)) continue;
        if (count_plans_after(state, block, plan->token) >= kept_n) memset(plan, 0, sizeof(*plan));
    }
}

/* --- setting limits --- */

static enum fsm_code check_value(struct fsm_apply *a, enum fsm_limit limit, uint32_t value)
{
    uint32_t lowest = fsm_limit_lowest(a->state, limit);

    if (value == 0 || value == FSM_LIMIT_DEFAULT) return FSM_OK;
    if (value > rows[limit].ceiling) {
        return FSM_REFUSE(a, FSM_INVALID, "the limit \"%s\" cannot be %u: its ceiling in this version of Regent is %u",
                          rows[limit].name, value, rows[limit].ceiling);
    }
    if (value >= lowest) return FSM_OK;
    if (limit == LIMIT_PLANS && lowest > PLANS_MIN) {
        return FSM_REFUSE(a, FSM_INVALID, "the limit \"plans\" cannot be below %u: %u clusters share it, and each "
                          "needs room for %d plans", lowest, lowest / PLANS_PER_CLUSTER, PLANS_PER_CLUSTER);
    }
    return FSM_REFUSE(a, FSM_INVALID, "the limit \"%s\" cannot be below %u: %s", rows[limit].name, lowest,
                      rows[limit].floor);
}

static void set_value(struct fsm_state *state, enum fsm_limit limit, uint32_t value)
{
    if (value != 0) state->limits[limit] = value != FSM_LIMIT_DEFAULT ? value : 0;
    /* Unasked the room only grows: removing a cluster must not cost the history of the others. */
    if (limit == LIMIT_EVENTS && (value != 0 || fsm_events_need_room(state))) {
        fsm_events_resize(state, state->limits[limit] != 0 ? state->limits[limit] : default_events(state));
    }
    for (unsigned block = 0; limit == LIMIT_PLANS && block <= state->last_block; block++) {
        fsm_limits_drop_plans(state, block);
    }
}

static uint32_t count_plans(const struct fsm_state *state)
{
    uint32_t n = 0;

    for (unsigned block = 0; block <= state->last_block; block++) n += count_plans_after(state, block, 0);
    return n;
}

enum fsm_code fsm_apply_limits(struct fsm_apply *a)
{
    const uint32_t *values = a->command->u.limits.values;
    uint64_t first_event = fsm_events_first(a->state);
    uint32_t room = fsm_events_room(a->state), plans_n = count_plans(a->state);
    char buffer[FSM_TEXT_SIZE];
    struct text text = TEXT_ON(buffer); /* The event comes last: a new limit may move all events. */

    for (enum fsm_limit limit = 0; limit < FSM_LIMITS_N; limit++) {
        if (check_value(a, limit, values[limit]) != FSM_OK) return FSM_INVALID;
    }
    for (enum fsm_limit limit = 0; limit < FSM_LIMITS_N; limit++) {
        uint32_t was = fsm_limit(a->state, limit), was_set = a->state->limits[limit];

        set_value(a->state, limit, values[limit]);
        if (fsm_limit(a->state, limit) == was && a->state->limits[limit] == was_set) continue;
        const char *from = PHRASE_NUMBER(was), *to = PHRASE_NUMBER(fsm_limit(a->state, limit));
        if (text.len == 0) PHRASE_ADD(&text, a->state->version, limit, rows[limit].name, from, to);
        else PHRASE_ADD(&text, a->state->version, next_limit, rows[limit].name, from, to);
        if (a->state->limits[limit] == 0) PHRASE_ADD(&text, a->state->version, is_default);
    }
    if (text.len > 0) {
        fsm_event_add(a, NULL, "limits.changed");
        text_add(&a->event, buffer);
    }
    if (fsm_events_room(a->state) < room) {
        a->result->dropped_events_n = (uint32_t)(fsm_events_first(a->state) - first_event);
    }
    a->result->dropped_plans_n = plans_n - count_plans(a->state);
    return FSM_OK;
}

const char *fsm_limits_structure_problem(const struct fsm_state *state)
{
    for (enum fsm_limit limit = 0; limit < FSM_LIMITS_N; limit++) {
        HOLDS(state->limits[limit] == 0 || state->version >= 2, "version 1 has no limits");
        HOLDS(state->limits[limit] <= rows[limit].ceiling, "a limit is not above its ceiling");
    }
    HOLDS(state->version >= 2 || (state->events_room == 0 && state->events_base == 0), "version 1 has no limits");
    return NULL;
}

const char *fsm_limits_invariant(const struct fsm_state *state)
{
    for (enum fsm_limit limit = 0; limit < FSM_LIMITS_N; limit++) {
        uint32_t value = state->limits[limit];

        HOLDS(value == 0 || value >= fsm_limit_lowest(state, limit), "a limit is not below what exists");
    }
    HOLDS(state->limits[LIMIT_EVENTS] == 0 || state->limits[LIMIT_EVENTS] == fsm_events_room(state),
          "events have the room of their limit");
    return NULL;
}
