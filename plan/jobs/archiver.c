/* The leader's part in archiving: archiver.h. PURE. */
#include "plan/archiver.h"

#include <limits.h>
#include <string.h>

#include "fsm/doubt.h"
#include "fsm/fork.h"
#include "model/position.h"
#include "plan/doubt.h"
#include "plan/jobs/jobs_private.h"
#include "plan/rules/choose.h"

enum {
    NEW_LEADER_MS = 2000,    /* By then the agents have found a new leader. */
    LAG_TO_BEGIN_MS = 1000,
    LAG_TO_GO_ON_MS = 3000,
    GAP_PATIENCE_MS = 30000, /* For a member that cannot be asked now. */
    /* Each move adds a timeline to the catalogue, for as long as `keep`. A replica's lag may come and go all day. */
    MASTER_STAYS_MS = 300000,
};

/* The best first. */
enum rank {
    RANK_KEEPS_UP,
    RANK_MASTER,
    RANK_LAGS,
    RANK_FAILED_EARLIER, /* It has not tried since another found that it cannot continue the archive's present end. */
    RANK_LACKS,
    RANK_FAILS,
    RANK_NO_SOURCE, /* Its agent can still say what the store has. */
};

static const struct host_archiver *archiver_of(const struct work *w, uint8_t server)
{
    const struct host_report *r = jobs_agent(w, server);
    return r != NULL && r->can_use_store ? &r->archiver : NULL;
}

/* Not through another replica, which would pass on its errant transactions. */
static const struct view_channel *channel_of(const struct work *w, uint8_t server)
{
    return evidence_channel_from(w->cluster, facts_of(w, server), w->cluster->master);
}

/* False while servers may have, or get, transactions of another branch than the committed one. */
static bool is_on_one_branch(const struct work *w)
{
    const struct fsm_cluster *c = w->cluster;
    if (c->epoch == 0 || c->restore.stage != fsm_restore_stage_none) return false;
    if (fsm_reign_current(c) == NULL || fsm_reign_is_superseded(c)) return false;
    if (fsm_is_forked(c) || c->ring.absence == ABSENCE_DISCARDING) return false;
    return w->plan == NULL || w->plan->epoch <= c->epoch || w->plan->kind == PLAN_SWITCHOVER;
}

/* True when its binary log has the master's transactions, whole, and no others. */
static bool is_source(const struct work *w, uint8_t server)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    const struct view_facts *f = facts_of(w, server);
    if (!is_on_one_branch(w) || s->state != SERVER_MEMBER || !work_reads(w, server)) return false;
    if (server == w->cluster->master) return true;
    const struct view_channel *channel = channel_of(w, server);
    if (channel == NULL || s->maintenance || !f->binlog_on || !f->log_replica_updates) return false;
    if (f->filters[0] != '\0' || channel->filters[0] != '\0' || f->unlogged.filters[0] != '\0') return false;
    if (fsm_doubt_keeps_out(&s->doubt) || s->difference.is_found) return false; /* It logs the rows that it has. */
    if (channel->sql_errno == POSITION_OUT_OF_ORDER) return false;              /* Another has taken a number. */
    if (position_has_hole(f)) return false;                                     /* Likewise, with another error. */
    if (doubt_has_wrong_log(w, server)) return false;
    if (w->plan != NULL && w->plan->kind == PLAN_NEUTRALISE && w->plan->from == server) return false;
    return !choose_is_errant(w, f->binlog);
}

/* --- which agent --- */

/* The agent that was the last to find that its server cannot continue the archive; NULL: none has. */
static const struct host_archiver *find_last_lacking(const struct work *w)
{
    const struct host_archiver *last = NULL;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct host_archiver *a = archiver_of(w, i);
        if (a != NULL && a->lacks != 0 && (last == NULL || a->failing_ms < last->failing_ms)) last = a;
    }
    return last;
}

static enum rank rank_of(const struct work *w, uint8_t server)
{
    const struct host_archiver *a = archiver_of(w, server);
    if (a == NULL || !is_source(w, server)) return RANK_NO_SOURCE;
    const struct host_archiver *last = find_last_lacking(w);
    if (last != NULL && a->lacks != 0) return a->lacks == last->lacks ? RANK_LACKS : RANK_FAILED_EARLIER;
    if (a->is_failing) return last != NULL && a->failing_ms > last->failing_ms ? RANK_FAILED_EARLIER : RANK_FAILS;
    if (server == w->cluster->master) return a->runs && a->running_ms < MASTER_STAYS_MS ? RANK_KEEPS_UP : RANK_MASTER;
    const struct view_channel *channel = channel_of(w, server);
    if (channel->io != VIEW_IO_YES || !channel->applier || channel->delay_s > 0) return RANK_LAGS;
    return channel->lag_ms <= (a->runs ? LAG_TO_GO_ON_MS : LAG_TO_BEGIN_MS) ? RANK_KEEPS_UP : RANK_LAGS;
}

/* Else the server that answers first would be chosen, after each change of the cluster file. */
static bool knows_all_servers(const struct work *w)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (work_may_touch(w, i) && evidence_self(w->in->view, i)->outcome == VIEW_NONE) return false;
    }
    return w->in->led_ms >= NEW_LEADER_MS;
}

/* Among equals the one that archives already, then one that commits do not wait for. */
static uint8_t choose(const struct work *w)
{
    fsm_set ackers = fsm_reign_awaited(w->cluster, fsm_reign_current(w->cluster));
    uint8_t best = FSM_SERVER_NONE;
    unsigned least = UINT_MAX;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct host_archiver *a = archiver_of(w, i);
        if (a == NULL || (!a->runs && !knows_all_servers(w))) continue;
        unsigned cost = 4 * (unsigned)rank_of(w, i) + (a->runs ? 0u : 2u) + (fsm_set_has(ackers, i) ? 1u : 0u);
        if (cost >= least) continue;
        least = cost;
        best = i;
    }
    return best;
}

/* For the chosen server: since none ranks better, all that can be asked have tried. */
static bool is_gap_due(const struct work *w, uint8_t server)
{
    if (rank_of(w, server) != RANK_LACKS) return false;
    if (find_last_lacking(w)->failing_ms >= GAP_PATIENCE_MS) return true;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (w->cluster->servers[i].state == SERVER_MEMBER && rank_of(w, i) != RANK_LACKS) return false;
    }
    return true;
}

/* --- how far --- */

static bool find_received(const struct work *w, uint8_t acker, char received[FSM_GTID_SIZE])
{
    const struct view_channel *channel = work_reads(w, acker) ? channel_of(w, acker) : NULL;
    if (channel == NULL) return false; /* What it has from an earlier master says nothing. */
    (void)text_copy(received, FSM_GTID_SIZE, channel->received);
    return position_add(w->cluster->flavour, received, facts_of(w, acker)->executed);
}

/* The one of 'among' that has received most of 'position'; FSM_SERVER_NONE: none can be read. */
static uint8_t find_furthest(const struct work *w, fsm_set among, const char *position)
{
    char received[FSM_GTID_SIZE];
    uint8_t best = FSM_SERVER_NONE;
    uint64_t least_n = UINT64_MAX;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!fsm_set_has(among, i) || !find_received(w, i, received)) continue;
        uint64_t lacks_n = position_lacks(w->cluster->flavour, received, position);
        if (lacks_n >= least_n) continue;
        least_n = lacks_n;
        best = i;
    }
    return best;
}

/* A4: no failover with a proof loses what k ackers have received. False: too few can be read. */
static bool keep_acknowledged(const struct work *w, char position[FSM_GTID_SIZE])
{
    char received[FSM_GTID_SIZE];
    fsm_set ackers = fsm_reign_awaited(w->cluster, work_reign(w));
    for (unsigned left_n = ackers != 0 ? work_reign(w)->k : 0; left_n > 0; left_n--) {
        uint8_t acker = find_furthest(w, ackers, position);
        if (acker == FSM_SERVER_NONE || !find_received(w, acker, received)) return false;
        if (!position_intersect(w->cluster->flavour, position, received)) return false;
        ackers &= ~FSM_BIT(acker);
    }
    return true;
}

static bool add_limit(const struct work *w, uint8_t server, struct host_archiver_order *order)
{
    enum fsm_flavour flavour = w->cluster->flavour;
    const struct view_observation *master = evidence_self(w->in->view, w->cluster->master);
    if (!master->facts.set || evidence_is_foreign(w->cluster, w->cluster->master, &master->facts)) return false;
    if (!work_is_read_since(w, server)) return false; /* A plan may have undone what the reading shows. */
    (void)TEXT_COPY(order->limit, master->facts.binlog);
    if (!position_add(flavour, order->limit, master->facts.executed) || !keep_acknowledged(w, order->limit))
        return false;
    if (!order->is_master && !position_intersect(flavour, order->limit, facts_of(w, server)->executed)) return false;
    order->has_all = position_contains(flavour, order->limit, master->facts.binlog);
    order->time.us = w->in->wall.us - (master->ok_age_ms + master->took_ms) * 1000;
    return true;
}

/* What all branches since the archive's last one have kept. False: the state has forgotten one of them. */
static bool add_kept(const struct work *w, struct host_archiver_order *order)
{
    const struct fsm_history *h = &w->cluster->history;
    if (order->kept_since_n >= h->branches_n || h->branches_n - order->kept_since_n > h->kept_n) return false;
    (void)TEXT_COPY(order->kept, h->kept[0].at);
    for (uint64_t i = 1; i < h->branches_n - order->kept_since_n; i++) {
        if (!position_intersect(w->cluster->flavour, order->kept, h->kept[i].at)) return false;
    }
    return true;
}

static bool is_store_being_read(const struct fsm_cluster *cluster)
{
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        const struct fsm_job *job = &cluster->servers[i].job;
        bool restores = (job->flags & JOB_FROM_STORE) != 0 || (job->kind == JOB_REBUILD && job->backup[0] != '\0');
        if (fsm_job_runs(job) && (restores || job->kind == JOB_BESIDE || job->kind == JOB_PROVE)) return true;
    }
    return false;
}

bool archiver_order(const struct plan_input *input, uint8_t server, struct host_archiver_order *order)
{
    const struct fsm_cluster *c = &input->state->clusters[input->cluster];
    struct work w = {.in = input, .cluster = c};
    if (!fsm_has_store(c)) return false;
    w.plan = c->plan != 0 ? work_find_plan(&w, c->plan) : NULL;
    if (choose(&w) != server) return false;
    memset(order, 0, sizeof(*order));
    (void)TEXT_COPY(order->store, c->backup_store);
    for (uint8_t i = 0; i < c->servers_n; i++) {
        if (c->servers[i].job.token > order->job_token) order->job_token = c->servers[i].job.token;
    }
    order->flavour = c->flavour;
    order->history_id = c->history.id;
    order->branches_n = c->history.branches_n;
    order->epoch = c->epoch;
    order->is_source = is_source(&w, server);
    if (!order->is_source) return true;
    order->is_master = server == c->master;
    order->server_token = facts_of(&w, server)->token;
    order->has_limit = add_limit(&w, server, order);
    order->kept_since_n = archiver_of(&w, server)->branches_n;
    order->has_kept = add_kept(&w, order);
    if (is_gap_due(&w, server)) order->gap_after = archiver_of(&w, server)->lacks;
    if (!is_store_being_read(c)) order->keep_s = c->backup_keep_s;
    return true;
}
