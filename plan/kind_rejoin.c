/* REJOIN: a replaced master comes back, and becomes a replica by itself. PURE.
 *
 * Happy path: it was restarted, is closed, and its binary log ends exactly where its successor began (the failover's
 * target): REPOINT makes it a plain replica, DONE makes it a member. It may acknowledge, and be promoted, from then on.
 *
 * Exactly, because both differences are dangerous:
 * - It has more: transactions that no other server has. When its reign was lossless and its ackers were stopped, no
 *   client received OK for them: REJOIN undoes them first, and keeps them in a table. Otherwise it stays out.
 * - It has less: it lost transactions in a crash, or was restored from a copy. As a replica it skips all transactions
 *   with its own server_id, so it would never get them back.
 * Numbers alone do not prove that the transactions are the same. The new master does: it refuses a replica that begins
 * at a GTID which is not in its binary log (error 1236).
 *
 * Failure modes: the server is not ready: nothing is changed, and `regent status` says why; the master must be replaced
 * (it ends at once); the server is lost or does not connect: the plan fails, and the next one begins after a pause that
 * doubles. After error 1236 there is no next one. */
#include <string.h>

#include "lib/base/mark.h"
#include "plan/evidence.h"
#include "plan/filter.h"
#include "plan/kind.h"
#include "plan/position.h"

enum {
    GIVE_UP_MS = 6000,     /* Of the plan. */
    PAUSE_MS = 5000,       /* After the first plan that failed; then it doubles, */
    PAUSE_DOUBLINGS = 6,   /* up to this often: 5 min. */
    SOURCE_REFUSES = 1236, /* The source lacks the GTID, or has purged what follows it. */
};

static const struct view_facts *facts_of(const struct work *w, uint8_t server)
{
    return &evidence_self(w->in->view, server)->facts;
}

/* The failover that replaced 'server' last, and opened its successor; NULL: not known (any more), or the server has
 * been a member since, so that the position of that failover says nothing about it. */
static const struct fsm_plan *find_end(const struct work *w, uint8_t server)
{
    const struct fsm_plan *newest = NULL;
    if (strncmp(w->cluster->servers[server].reason, FSM_REPLACED, strlen(FSM_REPLACED)) != 0) return NULL;
    for (unsigned i = 0; i < FSM_PLANS_MAX; i++) {
        const struct fsm_plan *p = &w->in->state->plans[i];
        if (p->token == 0 || p->cluster != w->in->cluster || p->kind != PLAN_FAILOVER || p->from != server) continue;
        bool is_replaced = p->to != server && (p->step == STEP_REPOINT || p->step == STEP_DONE);
        if (is_replaced && (newest == NULL || p->token > newest->token)) newest = p;
    }
    return newest;
}

/* True when the last plan that changed the server was an earlier attempt. */
static bool was_tried(const struct work *w, uint8_t server)
{
    const struct fsm_plan *p = fsm_plan_find(w->in->state, facts_of(w, server)->token);
    return p != NULL && p->kind == PLAN_REJOIN && p->cluster == w->in->cluster && p->from == server;
}

/* The newest attempt of this reign that failed, and how many did; NULL: none. */
static const struct fsm_plan *find_failed(const struct work *w, uint8_t server, unsigned *n)
{
    const struct fsm_plan *newest = NULL;
    *n = 0;
    for (unsigned i = 0; i < FSM_PLANS_MAX; i++) {
        const struct fsm_plan *p = &w->in->state->plans[i];
        if (p->token == 0 || p->cluster != w->in->cluster || p->kind != PLAN_REJOIN || p->from != server) continue;
        bool has_failed = p->state == PLAN_STATE_FAILED || p->state == PLAN_STATE_ABORTED;
        if (!has_failed || p->epoch != w->cluster->epoch) continue;
        (*n)++;
        if (newest == NULL || p->token > newest->token) newest = p;
    }
    return newest;
}

static bool is_pausing(const struct work *w, uint8_t server)
{
    unsigned n = 0;
    int64_t pause_ms = PAUSE_MS;
    const struct fsm_plan *newest = find_failed(w, server, &n);
    for (unsigned i = 1; i < n && i <= PAUSE_DOUBLINGS; i++) pause_ms *= 2;
    return newest != NULL && work_since_ms(w, newest) < pause_ms;
}

/* True when no client received OK for what the server has beyond the position at which its successor began: its commits
 * waited for ackers, and those were stopped first (F1). */
static bool may_undo(const struct fsm_plan *end)
{
    bool is_lossless = end->fence == FENCE_F1_ACKS_REVOKED && !end->accept_loss && end->unproven == 0;
    bool is_listed = false;
    for (uint8_t i = 0; i < end->ended_reigns_n; i++) {
        if (end->ended_reigns[i].master != end->from) continue;
        is_listed = true;
        is_lossless = is_lossless && end->ended_reigns[i].lossless;
    }
    return is_lossless && is_listed;
}

/* True when its tail was undone: its binary log is empty, and it continues where its successor began. */
static bool is_reset(const struct work *w, const struct view_facts *f, const struct fsm_plan *end)
{
    enum fsm_flavour flavour = w->cluster->flavour;
    return f->binlog[0] == '\0' && position_contains(flavour, f->executed, end->target) &&
           position_contains(flavour, end->target, f->executed);
}

/* What is wrong with its data. */
static const char *judge_data(const struct work *w, uint8_t server, const struct fsm_plan *end)
{
    const struct view_facts *f = facts_of(w, server);
    enum fsm_flavour flavour = w->cluster->flavour;
    if (!f->log_replica_updates) { /* A master is adopted without it. */
        return "its binary log would lack what it replicates: put log_slave_updates = 1 into its option file, and "
               "restart it";
    }
    if (is_reset(w, f, end)) return NULL;
    if (!position_contains(flavour, end->target, f->binlog) && !may_undo(end)) {
        return "it has transactions that no other server has, and a client may have received OK for them";
    }
    if (!position_contains(flavour, f->binlog, end->target)) {
        return "it lost transactions that it wrote as master, and a replica skips those with its own server_id";
    }
    if (!f->durable) {
        return "its settings let it lose transactions in a crash (sync_binlog, innodb_flush_log_at_trx_commit), so its "
               "data may differ";
    }
    return NULL;
}

/* Why it does not return by itself; NULL: it does. */
static const char *find_obstacle(const struct work *w, uint8_t server, const struct fsm_plan *end)
{
    const struct view_facts *f = facts_of(w, server);
    bool is_own_channel = f->channels_n == 1 && was_tried(w, server);
    if (is_own_channel && f->channels[0].io_errno == SOURCE_REFUSES) {
        return "the master refuses it as a replica: it lacks the last transaction of this server, or has purged what "
               "came after it";
    }
    if (f->outside_n > 0 || (f->channels_n > 0 && !is_own_channel)) {
        return "it replicates already, by the hand of an operator: regent server trust makes it a member";
    }
    const char *problem = is_own_channel ? NULL : judge_data(w, server, end);
    return problem != NULL ? problem : filter_problem(w, server);
}

/* True when it is a former master that this manager reads, closed. */
static bool is_back(const struct work *w, uint8_t server)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    if (server == w->cluster->master || s->state != SERVER_QUARANTINED || s->maintenance) return false;
    if (s->identity[0] == '\0' || !evidence_reached(w->cluster, w->in->view, server)) return false;
    const struct view_facts *f = facts_of(w, server);
    return text_equal(f->identity, s->identity) && f->supported && f->read_only && f->wait_sessions == 0;
}

/* A8: it must not belong to a reign that has not ended. */
static bool is_listed(const struct fsm_cluster *cluster, uint8_t server)
{
    for (uint8_t i = 0; i < cluster->reigns_n; i++) {
        if (cluster->reigns[i].master == server || fsm_set_has(cluster->reigns[i].ackers, server)) return true;
    }
    return false;
}

static void propose(struct work *w, uint8_t server)
{
    struct fsm_cmd_plan_begin *b = work_begin(w, PLAN_REJOIN);
    b->from = server;
    b->to = w->cluster->master;
    (void)TEXT_COPY(b->verdict, "master-returns");
    struct text evidence = TEXT_ON(b->evidence);
    text_addf(&evidence, "%s: closed, its binary log ends at %s\n", work_name(w, server), facts_of(w, server)->binlog);
    WORK_WHY(w, "%s, a former master, is back: it becomes a replica of %s", work_name(w, server),
             work_name(w, w->cluster->master));
}

bool rejoin_begin(struct work *w)
{
    if (w->in->state->version < 2 || !follow_has_master(w)) return false;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct fsm_plan *end = is_back(w, i) ? find_end(w, i) : NULL;
        if (end == NULL || is_listed(w->cluster, i) || !work_is_read_since(w, i)) continue;
        if (find_obstacle(w, i, end) != NULL || is_pausing(w, i)) continue;
        MARK(rejoin_begins);
        propose(w, i);
        return true;
    }
    return false;
}

/* --- the step --- */

static void step(struct work *w)
{
    uint8_t server = w->plan->from;
    const struct fsm_plan *end = find_end(w, server);
    const struct verb_outcome *o = work_outcome(w, server, VERB_REJOIN);
    const char *error = o != NULL && o->error[0] != '\0' ? o->error : "no answer";
    if (work_is_done(w, server, VERB_REJOIN)) {
        (void)work_advance(w, STEP_DONE);
        return;
    }
    bool is_refused = o != NULL && o->state == VERB_STATE_FAILED && (o->refused || o->diverged);
    if (w->update->diagnosis.acts || is_refused || end == NULL || work_step_ms(w) >= GIVE_UP_MS) {
        if (is_refused) MARK(rejoin_refused);
        struct text reason = work_fail(w);
        text_addf(&reason, "%s does not return: %s", work_name(w, server),
                  w->update->diagnosis.acts ? "the master must be replaced first" : error);
        return;
    }
    if (!follow_has_master(w)) {
        WORK_WHY(w, "%s must be readable and open before %s follows it", work_name(w, w->plan->to),
                 work_name(w, server));
        return;
    }
    struct verb *v = work_ask(w, server, VERB_REJOIN);
    work_source(w, v, w->plan->to);
    if (v != NULL) work_target(v, end->target);
    if (v != NULL) v->is_to_undo = may_undo(end);
    WORK_WHY(w, "making %s a replica of %s (%s)", work_name(w, server), work_name(w, w->plan->to), error);
}

const struct plan_kind plan_kind_rejoin = {.step = step, .servers = plan_kind_from};

/* --- what status says --- */

void plan_report_returning(const struct fsm_state *state, uint8_t cluster, const struct view *view, uint8_t server,
                           struct text *t)
{
    const struct fsm_cluster *c = &state->clusters[cluster];
    struct plan_input in = {.state = state, .cluster = cluster, .view = view};
    struct work w = {.in = &in, .cluster = c};
    if (view == NULL || c->epoch == 0 || !is_back(&w, server)) return;
    const struct fsm_plan *end = find_end(&w, server);
    const char *obstacle = end != NULL ? find_obstacle(&w, server, end) : NULL;
    if (obstacle != NULL) {
        text_addf(t, "it is back, and does not become a replica by itself: %s (its binary log ends at %s, %s began at "
                     "%s)", obstacle, facts_of(&w, server)->binlog, work_name(&w, end->to), end->target);
    } else if (end != NULL && c->paused) {
        text_add(t, "it is back, and becomes a replica when the cluster is resumed");
    } else if (end != NULL && state->version >= 2) {
        unsigned n = 0;
        const struct fsm_plan *failed = find_failed(&w, server, &n);
        if (failed == NULL) text_addf(t, "it is back, and about to become a replica of %s", work_name(&w, c->master));
        else text_addf(t, "it is back (its binary log ends at %s), and Regent retries: %s",
                       facts_of(&w, server)->binlog, failed->reason);
    }
}
