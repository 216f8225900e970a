/* What a server has beyond a fork, and when plan DISCARD checks it: fork.h. PURE. G5. */
#include "plan/due/fork.h"

#include "fsm/job.h"
#include "fsm/kind.h"
#include "fsm/salvage.h"
#include "lib/base/mark.h"
#include "model/position.h"
#include "plan/doubt.h"
#include "plan/due/repair.h"
#include "plan/due/returning.h"
#include "plan/restarted.h"
#include "plan/rules/ackers.h"
#include "plan/rules/head.h"
#include "plan/rules/ring.h"
#include "plan/standby.h"

enum { RETRY_MS = 2000 };

/* --- positions --- */

/* A cluster that became a standby later has transactions of its own from before, which no failover has lost. */
static void find_limit(const struct work *w, const struct fsm_fork *fork, const char *position,
                       char limit[FSM_GTID_SIZE])
{
    char own[FSM_GTID_SIZE], shared[FSM_GTID_SIZE];
    (void)text_copy(limit, FSM_GTID_SIZE, fork->at);
    if (fork->was_primary || !ring_part(w->in->state, ring_one(w->in->cluster), position, own)) return;
    (void)TEXT_COPY(shared, own);
    if (!position_intersect(w->cluster->flavour, shared, fork->at)) return;
    /* It has been a primary, so they are part of the common history, and a later one may have lost some. */
    if (shared[0] != '\0' || w->cluster->site.failover != 0) {
        if (!position_contains(w->cluster->flavour, limit, own)) MARK(fork_before_own_writes);
        return;
    }
    (void)position_add(w->cluster->flavour, limit, own);
}

/* The primary's present position proves nothing: on MySQL too, a master whose tail was undone uses its GTIDs again. */
bool fork_admits(const struct work *w, uint8_t server, const char *position)
{
    char limit[FSM_GTID_SIZE];
    find_limit(w, fsm_fork_of(w->cluster, server), position, limit);
    return position_contains(w->cluster->flavour, limit, position) &&
           !position_conflicts(w->cluster->flavour, limit, position);
}

static const char *find_obstacle(const struct work *w, uint8_t server, const char *has, bool is_rewound)
{
    const struct fsm_fork *fork = fsm_fork_of(w->cluster, server);
    const struct view_facts *f = facts_of(w, server);
    enum fsm_flavour flavour = w->cluster->flavour;
    if (fork->at[0] == '\0') return "the position of the failover is not known";
    if (position_conflicts(flavour, fork->at, has)) return "it has another transaction under a number of the primary";
    if (position_has_own(flavour, fork->at, has, f)) {
        return "it has lost transactions that it wrote as master, and a replica skips those with its own server_id";
    }
    bool is_logged = f->binlog[0] != '\0' && position_contains(flavour, f->binlog, has);
    return is_rewound && !is_logged ? "its binary log lacks transactions that it has executed" : NULL;
}

/* S5: find_limit() takes all transactions of the site's own servers for old ones. The head has those that are. */
static bool is_written_latecomer(const struct work *w, uint8_t server, const char *kept)
{
    const struct fsm_cluster *c = w->cluster;
    const struct view_facts *f = facts_of(w, server);
    if (server == c->master || !facts_of(w, c->master)->set) return false;
    return position_has_own(c->flavour, kept, fsm_fork_of(c, server)->at, f) &&
           position_has_own(c->flavour, kept, facts_of(w, c->master)->binlog, f);
}

/* S5: in a site that has been primary they would pass for a part of the tail, and be undone. */
static bool was_written_as_standby(const struct work *w, uint8_t server, const char *has)
{
    const struct fsm_cluster *c = w->cluster;
    const struct fsm_fork *fork = fsm_fork_of(c, server);
    char known[FSM_GTID_SIZE];
    if (server == c->master || fork->was_primary || c->site.brought[0] == '\0') return false;
    if (!TEXT_COPY(known, fork->at) || !position_add(c->flavour, known, c->site.brought)) return false;
    if (!position_has_own(c->flavour, has, known, facts_of(w, server))) return false;
    MARK(fork_latecomer_written_as_standby);
    return true;
}

void fork_judge(const struct work *w, uint8_t server, struct fork_verdict *verdict)
{
    const struct view_facts *f = facts_of(w, server);
    char has[FSM_GTID_SIZE];
    (void)TEXT_COPY(has, f->binlog);
    bool is_read = position_add(w->cluster->flavour, has, f->executed);
    verdict->has_tail = !fork_admits(w, server, has);
    (void)TEXT_COPY(verdict->kept, f->binlog);
    if (verdict->has_tail) {
        find_limit(w, fsm_fork_of(w->cluster, server), has, verdict->kept);
        is_read &= position_intersect(w->cluster->flavour, verdict->kept, f->binlog);
    }
    bool is_rewound = verdict->has_tail || server != w->cluster->master;
    verdict->obstacle = is_read ? find_obstacle(w, server, has, is_rewound) : "its position cannot be read";
    if (verdict->obstacle != NULL) return;
    if (!is_written_latecomer(w, server, verdict->kept) && !was_written_as_standby(w, server, has)) return;
    MARK(fork_latecomer_written);
    verdict->obstacle = "it has transactions of its own that the head of its site lacks";
}

/* True when 'position' has writes beyond 'kept' by that server; for the head: by any server of its site. */
static bool has_own_writes(const struct work *w, uint8_t server, const char *position, const char *kept)
{
    const struct fsm_cluster *c = w->cluster;
    char own[FSM_GTID_SIZE];
    if (server != c->master) return position_has_own(c->flavour, position, kept, facts_of(w, server));
    if (traits_of(c)->has_gtid_sets) {
        return ring_part(w->in->state, ring_one(w->in->cluster), position, own) &&
               !position_contains(c->flavour, kept, own);
    }
    for (uint8_t i = 0; i < c->servers_n; i++) {
        if (position_is_own(c->flavour, position, kept, c->servers[i].server_id)) return true;
    }
    return false;
}

/* True when the failover of that fork, or a later one, has opened a new master without 'position'. */
static bool has_primary_lost(const struct work *w, const struct fsm_cluster *primary, const struct fsm_fork *fork,
                             const char *position)
{
    const struct fsm_plan *plans = fsm_plans_of(w->in->state, fsm_cluster_index(w->in->state, primary));
    for (const struct fsm_plan *p = plans; p < plans + FSM_PLANS_MAX; p++) {
        if (p->token == 0 || p->cluster != fsm_cluster_index(w->in->state, primary)) continue;
        if (p->kind != PLAN_FAILOVER && p->kind != PLAN_ADOPT) continue;
        if (p->from == p->to || p->step_at[STEP_REPOINT].us == 0) continue;
        if (p->token < fork->since && !text_equal(p->target, fork->at)) continue;
        if (!position_contains(primary->flavour, p->target, position)) return true;
    }
    return false;
}

bool fork_may_get_own_back(const struct work *w, uint8_t server, const char *kept)
{
    const struct fsm_cluster *primary = fsm_site_primary(w->in->state, w->cluster);
    char handed_over[FSM_GTID_SIZE];
    if (primary == NULL) return false;
    (void)TEXT_COPY(handed_over, primary->site.due);
    if (!position_intersect(primary->flavour, handed_over, facts_of(w, server)->binlog)) return false;
    if (!has_own_writes(w, server, handed_over, kept)) return false;
    if (has_primary_lost(w, primary, fsm_fork_of(w->cluster, server), handed_over)) {
        MARK(fork_undoes_own_lost_writes);
        return false;
    }
    MARK(fork_keeps_own_writes);
    return true;
}

/* --- the relay log of the head --- */

/* NULL: it has none, or it is not read. */
static const struct view_channel *find_link(const struct work *w)
{
    const struct fsm_channel *channel = fsm_site_channel(w->cluster);
    return channel != NULL ? ring_link(ring_master(w, w->in->cluster), channel) : NULL;
}

static bool has_unexecuted_tail(const struct work *w, const struct view_channel *link)
{
    return !head_has(w, link->received) && !fork_admits(w, w->cluster->master, link->received);
}

bool fork_needs_relay_log(const struct work *w)
{
    if (head_lacks_source(w)) return true;
    if (!fsm_is_forked(w->cluster)) return false;
    const struct view_channel *link = find_link(w);
    if (link == NULL || link->io != VIEW_IO_NO) return true; /* Its end is not known. */
    return has_unexecuted_tail(w, link);
}

bool fork_has_stuck_tail(const struct work *w)
{
    const struct view_channel *link = find_link(w);
    if (link == NULL || link->applier || link->io != VIEW_IO_NO) return false;
    bool can_start = link->sql_errno == 0 && !traits_of(w->cluster)->start_discards_relay_log;
    return !can_start && has_unexecuted_tail(w, link);
}

/* --- commands --- */

static struct fsm_cmd_ring *propose(struct work *w, enum fsm_ring_act act, const struct fsm_cluster *cluster,
                                    uint8_t server)
{
    struct fsm_cmd_ring *c = &work_propose(w, CMD_RING)->u.ring;
    c->act = act;
    (void)TEXT_COPY(c->cluster, cluster->name);
    if (server != cluster->master) (void)TEXT_COPY(c->name, cluster->servers[server].name);
    WORK_WHY(w, "recording that %s may have transactions which the primary site lacks", cluster->name);
    return c;
}

void fork_propose(struct work *w, const struct fsm_cluster *standby, const char *position)
{
    struct fsm_cmd_ring *c = propose(w, RING_ACT_FORK, standby, standby->master);
    (void)TEXT_COPY(c->due, position);
}

void fork_propose_diverged(struct work *w, uint8_t server, const char *why)
{
    struct fsm_cmd_ring *c = propose(w, RING_ACT_DIVERGE, w->cluster, server);
    (void)TEXT_COPY(c->evidence, why);
}

static bool move_back(struct work *w, uint8_t server)
{
    const struct fsm_fork *fork = fsm_fork_of(w->cluster, server);
    if (fork->at[0] == '\0' || fork->stage == FORK_DIVERGED) return false;
    if (position_contains(w->cluster->flavour, w->cluster->last_fork, fork->at)) return false;
    struct fsm_cmd_ring *c = propose(w, RING_ACT_FORK, w->cluster, server);
    (void)TEXT_COPY(c->due, fork->at);
    if (position_intersect(w->cluster->flavour, c->due, w->cluster->last_fork) && c->due[0] != '\0') return true;
    fork_propose_diverged(w, server, "it has no history in common with the primary site");
    return true;
}

bool fork_move_back(struct work *w)
{
    if (w->cluster->last_forked == 0) return false;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (i != w->cluster->master && move_back(w, i)) return true;
    }
    return move_back(w, w->cluster->master);
}

/* True when it proposed. */
static bool lift(struct work *w)
{
    const struct fsm_cluster *c = w->cluster;
    const struct fsm_plan *next = fsm_fork_find_continuation(w->in->state, c);
    if (next == NULL) return false;
    /* The check has dropped the link of this head, so that tail is all that it has. */
    const struct fsm_salvage *saved = fsm_salvage_of_discard(w->in->state, c, c->master);
    if (saved == NULL) return false;
    /* MariaDB: the candidate has used the same numbers. A head that has more from the old master has none of those. */
    uint32_t old_id = w->in->state->clusters[next->cluster].servers[next->to].server_id;
    if (traits_of(c)->has_gtid_domains && !position_is_ahead(c->flavour, saved->tail.until, c->fork.at, old_id)) {
        return false;
    }
    MARK(fork_is_lifted);
    (void)propose(w, RING_ACT_LIFT, c, c->master);
    WORK_WHY(w, "%s is to be checked again, since the old master of the primary site has continued", c->name);
    return true;
}

/* --- beginning --- */

static bool awaits_check(const struct fsm_fork *fork)
{
    return fork->stage == FORK_UNCHECKED || fork->stage == FORK_UNDOING;
}

static void begin(struct work *w, uint8_t server)
{
    work_look_again(w);
    /* A site that is half undone cannot take over. It is checked again if the fork may still move. */
    if (w->cluster->fork.stage != FORK_UNDOING && !fsm_fork_is_settled(w->in->state, w->cluster)) return;
    if (!work_is_read_since(w, server)) return;
    if (repair_pauses(w, PLAN_DISCARD, server, RETRY_MS, true)) return;
    (void)work_begin(w, PLAN_DISCARD, server, FSM_SERVER_NONE, FSM_FORKED);
}

/* Else a failover comes first. It executes the relay logs, so the next head has all that is to be saved. */
static bool has_head(const struct work *w)
{
    uint8_t head = w->cluster->master;
    return work_reads(w, head) && fsm_has_one_reign(w->cluster) && doubt_has_all_commits(w, head);
}

/* The check would wait for that applier, and keep out the plans that replace a lost acker, for which it may wait. */
static bool executes_last_copy(const struct work *w)
{
    const struct view_channel *link = find_link(w);
    if (link == NULL || !link->applier) return false;
    return head_lacks_source(w) ? !head_has(w, link->received) : has_unexecuted_tail(w, link);
}

bool fork_begin(struct work *w)
{
    const struct fsm_cluster *c = w->cluster;
    if (c->epoch == 0 || c->paused || fsm_is_in_place(c)) return false;
    if (!awaits_check(&c->fork)) return lift(w);
    bool is_undoing = c->fork.stage == FORK_UNDOING;
    if (!is_undoing && (!has_head(w) || !fsm_fork_is_settled(w->in->state, c))) return false;
    if (!is_undoing && executes_last_copy(w)) return false;
    WORK_WHY(w, "%s is to be checked for transactions that the primary site lacks", work_name(w, c->master));
    if (work_reads(w, c->master)) begin(w, c->master);
    return true;
}

/* An earlier attempt has undone its tail, so it may have got more from the head of that time. */
static bool has_followed_since_undo(const struct work *w, uint8_t server)
{
    const struct fsm_salvage *saved = fsm_salvage_newest(w->in->state, w->cluster, server);
    if (w->cluster->servers[server].fork.stage != FORK_UNDOING || saved == NULL) return false;
    return !text_equal(facts_of(w, server)->binlog, saved->tail.until);
}

/* The server's own fork may lie before the last one. What is between them is undone too, though it is not lost. */
bool fork_head_has_shared(const struct work *w, uint8_t server)
{
    char shared[FSM_GTID_SIZE];
    (void)TEXT_COPY(shared, w->cluster->last_fork);
    return position_intersect(w->cluster->flavour, shared, facts_of(w, server)->binlog) && head_has(w, shared);
}

static bool is_ready(const struct work *w, uint8_t server)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    if (!awaits_check(&s->fork) || !work_reads(w, server)) return false;
    if (s->maintenance || s->stopped != fsm_thread_none) return false; /* An operator wants it as it is. */
    if (fsm_job_holds(&s->job) || returning_is_being_rebuilt(s)) return false;
    if (doubt_follow_problem(w, server) != NULL || standby_kept_link(w->in, server) != NULL) return false;
    /* A replica that is ahead of its head would acknowledge what it has never received from there (A6). */
    if (has_followed_since_undo(w, server) && !head_has(w, facts_of(w, server)->binlog)) {
        MARK(fork_latecomer_followed_further);
        return false;
    }
    if (fork_head_has_shared(w, server)) return true;
    MARK(fork_latecomer_awaits_head);
    return false;
}

bool fork_head_comes_first(const struct work *w)
{
    const struct work *idle = &(struct work){.in = w->in, .cluster = w->cluster}; /* As after the running plan. */
    if (w->update->diagnosis.row != DIAGNOSIS_RESTARTED) return false;
    if (restarted_obstacle(idle) == NULL) return true;
    if (ackers_are_too_few(idle, w->cluster->master, 0)) return false; /* It may need the latecomer as its acker. */
    return returning_find_awaiting(w) == FSM_SERVER_NONE;              /* So may its successor. */
}

bool fork_proof_comes_first(const struct work *w)
{
    if (w->update->diagnosis.row != DIAGNOSIS_BLOCKED || !follow_has_master(w)) return false;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!work_reads(w, i) || !follow_is_to_acknowledge(w, i)) continue;
        if (ackers_restart_ends_proof(w, i, facts_of(w, i))) return true;
    }
    return false;
}

void fork_begin_latecomer(struct work *w)
{
    const struct fsm_cluster *c = w->cluster;
    if (c->last_forked == 0 || c->epoch == 0 || c->paused || fsm_is_forked(c) || !work_reads(w, c->master)) return;
    /* The plan for the head, and the withdrawal of a proof, wait that long after each check. */
    if (work_is_settling(w, work_decided_ms(w)) && (fork_head_comes_first(w) || fork_proof_comes_first(w))) return;
    for (uint8_t i = 0; i < c->servers_n && !w->update->propose; i++) {
        if (is_ready(w, i)) begin(w, i);
    }
}
