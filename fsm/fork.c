/* Which standby sites and servers have to be checked against a fork: fork.h. PURE. G5. */
#include "fsm/fork.h"

#include <string.h>

#include "fsm/channel.h"
#include "fsm/job.h"
#include "fsm/kinds/kind_parts.h"
#include "fsm/salvage.h"
#include "fsm/site_move.h"
#include "fsm/version.h"
#include "lib/base/mark.h"

static struct fsm_cluster *writable(const struct fsm_apply *a, const struct fsm_cluster *cluster)
{
    return &a->state->clusters[fsm_cluster_index(a->state, cluster)];
}

struct fsm_fork *fsm_fork_change(struct fsm_cluster *cluster, uint8_t server)
{
    return server == cluster->master ? &cluster->fork : &cluster->servers[server].fork;
}

bool fsm_fork_is_settled(const struct fsm_state *state, const struct fsm_cluster *cluster)
{
    const struct fsm_cluster *primary = fsm_site_primary(state, cluster);

    if (primary == NULL) return true;
    return primary->site.stage != SITE_CATCHING_UP && !fsm_plan_holds_reigns(fsm_plan_find(state, primary->plan));
}

/* --- marking --- */

/* The first fork stays: GTIDs are used again, so a later one would hide what lies beyond the first. */
static bool mark(const struct fsm_apply *a, struct fsm_fork *fork, const char *position)
{
    if (fork->stage != fsm_fork_stage_none) return false;
    fork->stage = FORK_UNCHECKED;
    fork->since = fsm_token_at(a->state, a->index);
    FSM_TEXT_SET(fork->at, position);
    return true;
}

static void mark_site(struct fsm_apply *a, struct fsm_cluster *standby, const char *position)
{
    if (mark(a, &standby->fork, position)) FSM_RECORD(a, standby, site_forked, standby->name, standby->site.primary);
}

static void mark_server(struct fsm_apply *a, struct fsm_cluster *cluster, uint8_t server, const char *position)
{
    struct fsm_server *s = &cluster->servers[server];
    char reason[FSM_TEXT_SIZE];
    struct text text = TEXT_ON(reason);

    if (!mark(a, &s->fork, position)) return;
    s->fork.was_primary = cluster->fork.was_primary;
    PHRASE_ADD(&text, a->state->version, not_checked);
    if (!text_equal(s->reason, reason)) fsm_quarantine(a, cluster, server, reason);
}

/* The plan that has replaced the server as master or head; NULL: there is none. */
static const struct fsm_plan *find_end(const struct fsm_state *state, const struct fsm_cluster *cluster, uint8_t server)
{
    uint8_t place = fsm_cluster_index(state, cluster);
    const struct fsm_plan *plans = fsm_plans_of(state, place), *end = NULL;

    if (fsm_server_has_overrun(&cluster->servers[server])) return NULL;
    for (const struct fsm_plan *p = plans; p < plans + FSM_PLANS_MAX; p++) {
        if (p->token == 0 || p->cluster != place || p->from != server || fsm_plan_moves_site(p)) continue;
        if (fsm_plan_moves_master(p) && (end == NULL || p->token > end->token)) end = p;
    }
    return end;
}

/* Plan REJOIN would take it back only to where its successor began, which may be beyond the fork. */
static void mark_replaced(struct fsm_apply *a, struct fsm_cluster *cluster, uint8_t server, const char *position)
{
    const struct fsm_plan *end = find_end(a->state, cluster, server), *now = fsm_plan_find(a->state, cluster->plan);
    bool was_head = end != NULL && end->kind == PLAN_FAILOVER && end->step_at[STEP_OPEN].us == 0;

    if (now != NULL && now->kind == PLAN_REJOIN && now->from == server) return; /* It is checked as a member. */
    if (was_head) {
        mark_server(a, cluster, server, position); /* It may have received more than its successor. */
    } else if (fsm_is_forked(cluster)) {
        mark_server(a, cluster, server, end != NULL ? end->target : ""); /* Its first fork, which may move back. */
        cluster->servers[server].fork.was_primary = true;
    }
}

void fsm_fork_leave_behind(struct fsm_apply *a, struct fsm_cluster *cluster, fsm_set servers)
{
    const char *position = fsm_is_forked(cluster) ? cluster->fork.at : cluster->last_fork;

    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        if (fsm_set_has(servers, i)) mark_server(a, cluster, i, position);
        else if (fsm_server_is_replaced(&cluster->servers[i])) mark_replaced(a, cluster, i, position);
    }
}

static void diverge(struct fsm_apply *a, struct fsm_cluster *cluster, uint8_t server, const char *why)
{
    struct fsm_fork *fork = fsm_fork_change(cluster, server);

    fork->stage = FORK_DIVERGED;
    FSM_TEXT_SET(fork->why, why);
    FSM_RECORD(a, cluster, site_diverged, server == cluster->master ? cluster->name : cluster->servers[server].name);
    if (phrase_has(why, PHRASE_keeps_own_writes)) {
        FSM_SAY(a, why);
        FSM_SAY(a, keeps_own_writes);
    } else {
        fsm_say_why(a, why);
    }
}

const char *fsm_fork_show_cause(const struct fsm_fork *fork)
{
    return phrase_has(fork->why, PHRASE_keeps_own_writes) ? phrase_rows[PHRASE_keeps_own_writes].wording : fork->why;
}

/* The copy outlasts its job. Only a member is compared, so its doubt stays open until then. */
bool fsm_has_unused_copy(const struct fsm_server *server)
{
    if (fsm_job_is_unfinished_rebuild(&server->job)) return true;
    return server->doubt.state == DOUBT_OPEN && (server->doubt.causes & (DOUBT_BY_COPY | DOUBT_BY_DUMP)) != 0;
}

/* True when it had such a copy, and no fork yet. */
static bool outdate_copy(struct fsm_apply *a, struct fsm_cluster *cluster, uint8_t server, const char *position)
{
    struct fsm_server *s = &cluster->servers[server];

    if (a->state->version < FSM_VERSION_OUTDATED_COPY) return false;
    if (s->state != SERVER_QUARANTINED || !phrase_has(s->reason, PHRASE_being_rebuilt)) return false;
    if (!fsm_has_unused_copy(s) || !mark(a, &s->fork, position)) return false;
    diverge(a, cluster, server, "its copy may have transactions that the primary site has lost");
    return true;
}

void fsm_fork_outdate_copies(struct fsm_apply *a, struct fsm_cluster *cluster)
{
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        if (outdate_copy(a, cluster, i, cluster->fork.at)) MARK(fork_outdates_copy);
    }
}

/* True when a head was replaced after the copy of that server began, and is no member since. */
static bool has_outlasted_head(const struct fsm_state *state, const struct fsm_cluster *cluster, uint8_t server)
{
    uint8_t place = fsm_cluster_index(state, cluster);
    const struct fsm_plan *plans = fsm_plans_of(state, place);
    const struct fsm_job *job = &cluster->servers[server].job;
    uint64_t began = job->kind == JOB_REBUILD ? job->id : 0; /* Else a later job has overwritten it. */

    for (const struct fsm_plan *p = plans; p < plans + FSM_PLANS_MAX; p++) {
        if (p->token <= began || p->cluster != place || p->kind != PLAN_FAILOVER) continue;
        if (p->from == p->to || p->step_at[STEP_REPOINT].us == 0) continue;
        if (p->from == FSM_SERVER_NONE || cluster->servers[p->from].state != SERVER_MEMBER) return true;
    }
    return false;
}

void fsm_fork_outdate_copies_of_former_head(struct fsm_apply *a, struct fsm_cluster *cluster, const char *position)
{
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        if (!has_outlasted_head(a->state, cluster, i) || !outdate_copy(a, cluster, i, position)) continue;
        MARK(fork_outdates_copy_of_former_head);
    }
}

/* --- failovers --- */

void fsm_fork_site(struct fsm_apply *a, const struct fsm_cluster *old, struct fsm_cluster *primary)
{
    /* Then the other sites are on another branch, and no position of the new primary says where that begins. */
    bool has_other_history = fsm_has_other_history(primary);

    memset(&primary->fork, 0, sizeof(primary->fork));
    FOR_EACH_STANDBY(a->state, primary, each) {
        struct fsm_cluster *standby = writable(a, each);

        fsm_job_cancel_discards(a, standby);
        mark_site(a, standby, "");
        standby->fork.was_primary |= standby == old;
        if (has_other_history) diverge(a, standby, standby->master, "the primary site continues another history");
    }
}

static void note_last(const struct fsm_apply *a, struct fsm_cluster *cluster, const char *position)
{
    FSM_TEXT_SET(cluster->last_fork, position);
    cluster->last_forked = fsm_token_at(a->state, a->index);
}

void fsm_fork_note(struct fsm_apply *a, const struct fsm_cluster *primary, const char *position)
{
    if (!fsm_site_is_in_set(primary) || fsm_site_stays_closed(primary)) return;
    note_last(a, writable(a, primary), position); /* It may have servers that are away since it was a standby. */
    FOR_EACH_STANDBY(a->state, primary, each) {
        struct fsm_cluster *standby = writable(a, each);

        fsm_job_cancel_discards(a, standby);
        note_last(a, standby, position);
        if (standby->epoch == 0) mark_site(a, standby, position); /* It is a copy, of any server. */
        if (fsm_is_forked(standby) && standby->fork.at[0] == '\0') FSM_TEXT_SET(standby->fork.at, position);
        fsm_fork_leave_behind(a, standby, 0);
        fsm_fork_outdate_copies_of_former_head(a, standby, position);
    }
}

void fsm_fork_note_adopted(struct fsm_apply *a, const struct fsm_cluster *primary, const struct fsm_plan *plan)
{
    if (fsm_site_stays_closed(primary)) return;
    FOR_EACH_STANDBY(a->state, primary, standby) {
        const struct fsm_channel *channel = fsm_site_channel(standby);
        bool reads_it = channel != NULL && channel->source.server_id == primary->servers[plan->to].server_id;

        if (!reads_it) mark_site(a, writable(a, standby), plan->target);
    }
    fsm_fork_note(a, primary, plan->target);
}

/* --- a failover that did not finish --- */

/* True when the failover that has set the fork began in a reign which only 'next' has ended: no other master opened. */
static bool follows_fork(const struct fsm_state *state, const struct fsm_plan *next, const struct fsm_fork *fork)
{
    const struct fsm_plan *plans = fsm_plans_of(state, next->cluster);

    for (const struct fsm_plan *p = plans; p < plans + FSM_PLANS_MAX; p++) {
        if (p->token == 0 || p->cluster != next->cluster || p->kind != PLAN_FAILOVER) continue;
        if (p->token > fork->since || !text_equal(p->target, fork->at)) continue;
        for (const struct fsm_reign *r = next->ended_reigns; r < next->ended_reigns + next->ended_reigns_n; r++) {
            if (!r->loss_accepted && r->epoch < p->epoch) return true;
        }
    }
    return false;
}

const struct fsm_plan *fsm_fork_find_continuation(const struct fsm_state *state, const struct fsm_cluster *cluster)
{
    const struct fsm_fork *fork = &cluster->fork;

    /* With another cause its data may be wrong, or half undone. */
    if (fork->stage != FORK_DIVERGED || !phrase_has(fork->why, PHRASE_keeps_own_writes)) return NULL;
    if (cluster->plan != 0) return NULL; /* The check that has saved the tail must not undo it after all. */
    if (fsm_job_runs(&cluster->servers[cluster->master].job)) return NULL; /* Its rebuild has begun. */
    const struct fsm_cluster *primary = fsm_site_primary(state, cluster);
    if (primary == NULL || !fsm_fork_is_settled(state, cluster)) return NULL;
    uint8_t place = fsm_cluster_index(state, primary);
    const struct fsm_plan *plans = fsm_plans_of(state, place);
    for (const struct fsm_plan *p = plans; p < plans + FSM_PLANS_MAX; p++) {
        if (p->cluster != place || p->kind != PLAN_FAILOVER || p->token <= fork->since) continue;
        if (p->from != p->to || p->to != primary->master || p->step_at[STEP_REPOINT].us == 0) continue;
        if (p->token < cluster->last_forked) continue; /* A later master may lack some of its target. */
        if (follows_fork(state, p, fork)) return p;
    }
    return NULL;
}

/* --- commands --- */

/* The state cannot compare positions, so the leader says who is concerned, and when a fork moves back. */
enum fsm_code fsm_fork_apply(struct fsm_apply *a, struct fsm_cluster *cluster)
{
    const struct fsm_cmd_ring *c = &a->command->u.ring;
    bool is_site = c->name[0] == '\0';
    uint8_t server = is_site ? cluster->master : fsm_server_find(cluster, c->name);

    if (!is_site && server == FSM_SERVER_NONE) {
        return FSM_REFUSE(a, FSM_NOT_FOUND, "%s has no server \"%s\"", cluster->name, c->name);
    }
    struct fsm_fork *fork = fsm_fork_change(cluster, server);
    if (fork->stage == fsm_fork_stage_none) {
        if (!is_site || c->act != RING_ACT_FORK || !fsm_site_is_standby(cluster)) {
            return FSM_REFUSE(a, FSM_STALE, "nothing of %s waits for that check", cluster->name);
        }
        mark_site(a, cluster, c->due);
        note_last(a, cluster, c->due);
    } else if (c->act == RING_ACT_FORK) {
        FSM_TEXT_SET(fork->at, c->due);
    } else {
        diverge(a, cluster, server, c->evidence);
    }
    return FSM_OK;
}

/* It is a new fork: the site is checked again, and what was saved for the old one is not undone. */
enum fsm_code fsm_fork_lift(struct fsm_apply *a, struct fsm_cluster *cluster)
{
    const struct fsm_plan *next = fsm_fork_find_continuation(a->state, cluster);

    if (next == NULL) return FSM_REFUSE(a, FSM_STALE, "%s cannot be checked again", cluster->name);
    cluster->fork = (struct fsm_fork){.was_primary = cluster->fork.was_primary};
    mark_site(a, cluster, next->target);
    FSM_TEXT_SET(cluster->last_fork, next->target); /* Else the fork would move back. */
    return FSM_OK;
}

enum fsm_code fsm_fork_check_plan(struct fsm_apply *a, const struct fsm_cluster *cluster)
{
    enum fsm_plan_kind kind = a->command->u.plan_begin.kind;

    if (cluster->fork.stage != FORK_UNDOING || kind == PLAN_DISCARD || kind == PLAN_CLOSE) return FSM_OK;
    return FSM_REFUSE(a, FSM_UNSAFE, "transactions are being undone on %s, so its positions do not show its data: see "
                      "regent status", cluster->name);
}
