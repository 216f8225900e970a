/* A state and a view for a cluster file that is not applied: plan/whatif.h. PURE.
 *
 * The cluster stands alone, without channels or other sites. All its positions are empty, and so equal. The planner's
 * own rules choose the ackers. */
#include "plan/explain/whatif_model.h"

#include "fsm/apply.h"
#include "fsm/version.h"
#include "plan/due/admit.h"
#include "plan/due/repair.h"
#include "plan/rules/choose.h"

enum { EPOCH = 1, STARTED_S = 1 };

static bool declare(const struct fsm_state *present, const struct fsm_cluster_spec *spec, struct whatif_model *m,
                    struct fsm_result *result)
{
    struct fsm_command *command = &m->update.command;
    fsm_init_zeroed(&m->state);
    m->state.version = FSM_VERSION_MAX;
    m->state.limits[LIMIT_SERVERS] = present->limits[LIMIT_SERVERS];
    command->kind = CMD_CLUSTER_SET;
    command->id.client = 1;
    command->u.cluster_set.create = true;
    command->u.cluster_set.spec = *spec;
    command->u.cluster_set.spec.standby_of[0] = '\0';
    command->u.cluster_set.spec.watch_only = false;
    fsm_try(&m->state, command, result);
    return result->code == FSM_OK;
}

/* --- the servers --- */

static void assume_healthy(struct fsm_server *s, struct view_observation *o)
{
    struct view_facts *f = &o->facts;
    s->state = SERVER_MEMBER;
    s->ends_by_kill = true;
    o->outcome = VIEW_OK;
    f->set = f->supported = f->gtid_strict = f->binlog_on = f->log_replica_updates = true;
    f->durable = f->relay_durable = true;
    f->channels[0].io = VIEW_IO_YES;
    f->channels[0].applier = f->channels[0].gtid = true;
    memset(f->ndb.nodes, 0xff, sizeof f->ndb.nodes);
}

static void keep_health(const struct fsm_server *old, const struct view_observation *seen, struct fsm_server *s,
                        struct view_observation *o)
{
    const struct view_channel *channel = &seen->facts.channels[0];
    s->state = old->state;
    s->maintenance = old->maintenance;
    s->window = old->window;
    s->ends_by_kill = old->ends_by_kill;
    s->stopped = old->stopped;
    s->difference = old->difference;
    s->doubt = old->doubt;
    o->outcome = seen->outcome;
    o->far_ms = seen->far_ms;
    o->refuses_control = seen->refuses_control;
    (void)TEXT_COPY(o->facts.version, seen->facts.version);
    o->facts.log_replica_updates = seen->facts.log_replica_updates;
    o->facts.mysql.drops_relay_log = seen->facts.mysql.drops_relay_log;
    if (seen->facts.channels_n == 0) return;
    o->facts.channels[0].io = channel->io;
    o->facts.channels[0].applier = channel->applier;
    o->facts.channels[0].sql_errno = channel->sql_errno;
    o->facts.channels[0].delay_s = channel->delay_s;
    o->facts.stopped_ms = seen->facts.stopped_ms;
}

static void add_server(const struct plan_input *present, struct whatif_model *m, uint8_t server)
{
    const struct fsm_cluster *old = &present->state->clusters[present->cluster];
    struct fsm_cluster *c = &m->state.clusters[0];
    struct fsm_server *s = &c->servers[server];
    struct view_observation *o = &m->view.managers[0].servers[server];
    uint8_t known = present->view != NULL ? fsm_server_find(old, s->name) : FSM_SERVER_NONE;
    assume_healthy(s, o);
    if (known != FSM_SERVER_NONE && old->servers[known].state != SERVER_NEW) {
        keep_health(&old->servers[known], evidence_self(present->view, known), s, o);
    }
    (void)TEXT_COPY(s->identity, s->name);
    (void)TEXT_COPY(o->facts.identity, s->name);
    s->server_id = o->facts.server_id = server + 1u;
    s->started_s = o->facts.started_s = STARTED_S;
    o->facts.read_only = server != c->master;
    o->facts.channels_n = server != c->master;
    o->facts.channels[0].source_server_id = c->master + 1u;
}

/* A file moves no master, and releases no brake. */
static void keep_roles(const struct fsm_cluster *old, struct fsm_cluster *c)
{
    if (old->epoch == 0 && !old->watch_only) return;
    uint8_t master = fsm_server_find(c, old->servers[old->master].name);
    if (master != FSM_SERVER_NONE) c->master = master;
    if (old->backup != FSM_SERVER_NONE) c->backup = fsm_server_find(c, old->servers[old->backup].name);
    c->paused = old->paused;
    c->is_braked = old->is_braked;
    memcpy(c->replaced_at, old->replaced_at, sizeof c->replaced_at);
    if (fsm_awaits_confirmation(old)) c->boots_open = FSM_BIT(c->master);
}

/* --- the reign --- */

/* Where the plans ATTACH would end. */
static uint8_t settle_backup(const struct work *w, fsm_set unfit)
{
    uint8_t master = w->cluster->master, best = choose_acker(w, master, unfit | ~fsm_set_one(w->cluster->backup));
    for (uint8_t next; (next = choose_acker(w, master, unfit)) != FSM_SERVER_NONE; unfit |= FSM_BIT(next)) {
        if (best == FSM_SERVER_NONE || attach_has_claim(w, next, best)) best = next;
    }
    return best;
}

fsm_set whatif_model_choose_ackers(struct whatif_model *m, uint8_t *backup)
{
    const struct fsm_cluster *c = &m->state.clusters[0];
    const struct work w = {.in = &m->input, .cluster = c, .update = &m->update};
    fsm_set unfit = ~work_select(&w, ~(fsm_set)0, attach_is_fit);
    *backup = settle_backup(&w, unfit);
    fsm_set ackers = fsm_set_one(*backup);
    for (unsigned n = 0; c->acks_n > 1 && n < c->acks_n; n++) {
        uint8_t kept = choose_acker(&w, c->master, unfit | ackers | ~c->reigns[0].ackers);
        ackers |= fsm_set_one(kept != FSM_SERVER_NONE ? kept : choose_acker(&w, c->master, unfit | ackers));
    }
    return ackers;
}

static void begin_reign(struct fsm_cluster *c, fsm_set ackers)
{
    struct fsm_reign *reign = &c->reigns[0];
    c->reigns_n = 1;
    c->epoch = c->epoch_used = EPOCH;
    *reign = (struct fsm_reign){.epoch = EPOCH, .master = c->master, .ackers = ackers, .opened = true};
    for (uint8_t i = 0; i < c->servers_n; i++) reign->started_s[i] = c->servers[i].started_s;
    if (c->durability == DURABILITY_ASYNC) return;
    reign->k = fsm_acks(c->acks_n);
    if (fsm_set_count(reign->ackers) < reign->k) reign->k = (uint8_t)fsm_set_count(reign->ackers);
    reign->lossless = reign->k > 0;
}

static void set_semi_sync(const struct fsm_cluster *c, struct view_manager *manager)
{
    fsm_set awaited = fsm_reign_awaited(c, &c->reigns[0]);
    struct view_facts *master = &manager->servers[c->master].facts;
    master->source_enabled = master->source_on = awaited != 0;
    master->after_sync = master->wait_no_replica = true;
    master->source_timeout_ms = UINT32_MAX;
    master->source_clients = fsm_set_count(awaited);
    master->mysql.acks_n = c->reigns[0].k;
    for (uint8_t i = 0; i < c->servers_n; i++) {
        manager->servers[i].facts.replica_enabled = manager->servers[i].facts.replica_on = fsm_set_has(awaited, i);
    }
}

static void grant_lease(struct fsm_cluster *c)
{
    c->lease = (struct fsm_lease){.phase = LEASE_HELD, .epoch = EPOCH, .length_ms = c->fence.lease_ms};
    for (uint8_t i = 0; i < c->servers_n && !c->fence.is_strict; i++) c->lease.ports[i] = i != c->master;
}

void whatif_model_set_reign(struct whatif_model *m, fsm_set ackers)
{
    struct fsm_cluster *c = &m->state.clusters[0];
    begin_reign(c, ackers);
    for (uint8_t i = 0; i < m->view.managers_n; i++) set_semi_sync(c, &m->view.managers[i]);
    if (c->fence.lease_ms != 0) grant_lease(c);
}

bool whatif_model_build(const struct plan_input *present, const struct fsm_cluster_spec *spec, uint8_t managers_n,
                        struct whatif_model *m, struct fsm_result *refusal)
{
    struct fsm_cluster *c = &m->state.clusters[0];
    const struct view_manager *own = &m->view.managers[0];
    MUST(managers_n <= VIEW_MANAGERS_MAX);
    if (!declare(present->state, spec, m, refusal)) return false;
    m->input = (struct plan_input){.state = &m->state, .view = &m->view, .outcomes = m->outcomes};
    m->input.wall = present->wall;
    m->view.managers_n = managers_n;
    c->master = admit_with_role(c, ROLE_MASTER);
    if (present->view != NULL) keep_roles(&present->state->clusters[present->cluster], c);
    for (uint8_t i = 0; i < c->servers_n; i++) add_server(present, m, i);
    if (!traits_of(c)->has_sql_nodes) {
        begin_reign(c, 0);
        whatif_model_set_reign(m, whatif_model_choose_ackers(m, &c->backup));
    }
    for (uint8_t i = 1; i < managers_n; i++) {
        m->view.managers[i].heard = true;
        memcpy(m->view.managers[i].servers, own->servers, c->servers_n * sizeof own->servers[0]);
    }
    return true;
}
