/* The records of a snapshot, written: only used slots, rings from the oldest entry to the youngest. */
#include <errno.h>
#include <string.h>

#include "fsm/positions.h"
#include "lib/base/mutant.h"
#include "proto/channel.h"
#include "proto/doubt.h"
#include "proto/fencing.h"
#include "proto/job.h"
#include "proto/limits.h"
#include "proto/long_texts.h"
#include "proto/maintenance.h"
#include "proto/salvage.h"
#include "proto/snapshot_record.h"
#include "proto/verify.h"

struct writer {
    const struct fsm_state *state;
    int (*add)(void *arg, const Regent__Snapshot__Record *record);
    void *arg;
};

static int write_head(const struct writer *w)
{
    Regent__Snapshot__Record record = REGENT__SNAPSHOT__RECORD__INIT;
    Regent__Snapshot__Head m = REGENT__SNAPSHOT__HEAD__INIT;
    Regent__Command__Limits limits = limits_message(w->state->limits);
    uint32_t later[FSM_BLOCKS_MAX - 1];

    m.index = w->state->index;
    m.plans_next = w->state->plans_next[0];
    m.later_plans_next = later;
    for (size_t i = 0; i < ARRAY_LEN(later); i++) {
        later[i] = w->state->plans_next[i + 1];
        if (later[i] != 0) m.n_later_plans_next = i + 1;
    }
    if (protobuf_c_message_get_packed_size(&limits.base) > 0) m.limits = &limits;
    m.events_room = w->state->events_room;
    m.events_base = w->state->events_base;
    m.events_n = w->state->events_n;
    m.dedup_n = MUTANT(dedup_lost) ? 0 : w->state->dedup_n;
    m.dedup_floor = MUTANT(dedup_lost) ? 0 : w->state->dedup_floor;
    m.version_since = w->state->version_since;
    m.generation = w->state->generation;
    record.head = &m;
    return w->add(w->arg, &record);
}

static void fill_server(Regent__Snapshot__Server *m, const struct fsm_server *s)
{
    regent__snapshot__server__init(m);
    m->name = fields_bytes(s->name);
    m->address = fields_bytes(s->address);
    m->role = (uint32_t)s->role;
    m->declared = (uint32_t)s->declared;
    m->state = (uint32_t)s->state;
    m->reason = fields_bytes(s->reason);
    m->identity = fields_bytes(s->identity);
    m->server_id = s->server_id;
    m->maintenance = s->maintenance;
    m->stopped = (uint32_t)s->stopped;
    m->has_moved = s->has_moved;
    m->is_errant = s->is_errant;
    m->is_judged = s->is_judged;
    m->ends_by_kill = s->ends_by_kill;
    m->leaving = s->leaving;
    m->stray_ackers = s->stray_ackers;
    m->uuid = fields_bytes(s->uuid);
    m->device = fields_bytes(s->device);
}

/* 'm' borrows the numbers of 'r', which protobuf-c does not change. */
static void fill_reign(Regent__Snapshot__Reign *m, const struct fsm_reign *r)
{
    regent__snapshot__reign__init(m);
    m->epoch = r->epoch;
    m->master = r->master;
    m->k = r->k;
    m->ackers = r->ackers;
    m->lossless = r->lossless;
    m->since = fields_bytes(r->since);
    m->token = r->token;
    m->n_started_s = fields_started_n(r->started_s);
    m->started_s = (uint64_t *)(uintptr_t)r->started_s;
    m->no_tx = r->no_tx;
    m->opened = r->opened;
    m->loss_accepted = r->loss_accepted;
    m->is_prepared = r->is_prepared;
}

static void fill_cluster(Regent__Snapshot__Cluster *m, const struct fsm_cluster *c)
{
    m->name = fields_bytes(c->name);
    m->flavour = (uint32_t)c->flavour;
    m->durability = (uint32_t)c->durability;
    m->defaults_file = fields_bytes(c->defaults_file);
    m->group = fields_bytes(c->group);
    m->probe_ms = c->probe_ms;
    m->timeout_ms = c->timeout_ms;
    m->write_timeout_ms = c->write_timeout_ms;
    m->refused_ms = c->refused_ms;
    m->failover_budget_ms = c->failover_budget_ms;
    m->filters = fields_bytes(c->filters);
    m->acks_n = c->acks_n;
    m->verify_every_ms = c->verify_spec.every_ms;
    m->verify_policy = (uint32_t)c->verify_spec.policy;
    m->paused = c->paused;
    m->stays_paused = c->stays_paused;
    m->counted = c->counted;
    m->replaced_last_us = c->replaced_at[0].us;
    m->replaced_before_us = c->replaced_at[1].us;
    m->is_braked = c->is_braked;
    m->master = c->master;
    m->backup = c->backup;
    m->epoch = c->epoch;
    m->epoch_used = c->epoch_used;
    m->epoch_undone = c->epoch_undone;
    m->removals = c->removals;
    m->plan = c->plan;
    m->version = c->version;
    m->allow_unfenced = c->allow_unfenced;
    m->replicas_from_backup = c->replicas_from_backup;
    m->untested_version = c->untested_version;
    m->boots_open = c->boots_open;
    m->is_confirmed = c->is_confirmed;
}

/* With the texts that its fields name. */
static int add_with_texts(const struct writer *w, Regent__Snapshot__Record *record, struct long_texts *texts)
{
    if (texts->missing) return -ENOENT;
    record->n_texts = texts->n;
    record->texts = texts->texts;
    return w->add(w->arg, record);
}

static int write_cluster(const struct writer *w, uint32_t slot)
{
    const struct fsm_cluster *c = &w->state->clusters[slot];
    Regent__Snapshot__Record record = REGENT__SNAPSHOT__RECORD__INIT;
    Regent__Snapshot__Cluster m = REGENT__SNAPSHOT__CLUSTER__INIT;
    struct long_texts texts = {.n = 0};
    Regent__Snapshot__Server servers[FSM_SERVERS_MAX], *server_pointers[FSM_SERVERS_MAX];
    Regent__Snapshot__Window windows[FSM_SERVERS_MAX], window;
    Regent__Snapshot__Job jobs[FSM_SERVERS_MAX];
    Regent__Command__Difference differences[FSM_SERVERS_MAX];
    Regent__Snapshot__Doubt doubts[FSM_SERVERS_MAX];
    Regent__Snapshot__Verify verify;
    Regent__Snapshot__Reign reigns[FSM_REIGNS_MAX], *reign_pointers[FSM_REIGNS_MAX];
    struct channel_records channels;
    Regent__Command__FencePolicy fence;
    Regent__Snapshot__Lease lease;

    if (!c->used) return 0;
    MUST(c->servers_n <= FSM_SERVERS_MAX && c->reigns_n <= FSM_REIGNS_MAX);
    m.slot = slot;
    fill_cluster(&m, c);
    cluster_channels_write(&m, &channels, c);
    m.window = window_write(&window, &c->window);
    m.fence = policy_write(&fence, &c->fence);
    m.lease = lease_write(&lease, &c->lease);
    m.verify = verify_write(&verify, &c->verify);
    for (uint8_t i = 0; i < c->servers_n; i++) {
        fill_server(&servers[i], &c->servers[i]);
        servers[i].window = window_write(&windows[i], &c->servers[i].window);
        servers[i].job = job_write(&jobs[i], &c->servers[i].job);
        servers[i].difference = difference_write(&differences[i], &c->servers[i].difference);
        servers[i].doubt = doubt_write(&doubts[i], &c->servers[i].doubt);
        servers[i].started_s = c->servers[i].started_s;
        servers[i].relaxed_s = c->servers[i].relaxed_s;
        server_pointers[i] = &servers[i];
    }
    m.n_servers = c->servers_n;
    m.servers = server_pointers;
    for (uint8_t i = 0; i < c->reigns_n; i++) {
        fill_reign(&reigns[i], &c->reigns[i]);
        reign_pointers[i] = &reigns[i];
    }
    m.n_reigns = c->reigns_n;
    m.reigns = reign_pointers;
    record.cluster = &m;
    fsm_cluster_positions(c, long_texts_each, &texts);
    return add_with_texts(w, &record, &texts);
}

static void fill_plan(Regent__Snapshot__Plan *m, const struct fsm_plan *p)
{
    m->token = p->token;
    m->kind = (uint32_t)p->kind;
    m->state = (uint32_t)p->state;
    m->step = (uint32_t)p->step;
    m->cluster = p->cluster;
    m->from = p->from;
    m->to = p->to;
    m->acker = p->acker;
    m->partners = p->partners;
    m->k = p->k;
    LINK_PUT(m, &p->link);
    m->holder = p->holder;
    m->epoch = p->epoch;
    m->fence = (uint32_t)p->fence;
    m->accept_loss = p->accept_loss;
    m->by_operator = p->by_operator;
    m->kill_after_s = p->kill_after_s;
    m->from_started_s = p->from_started_s;
    m->revoked = MUTANT(snapshot_lacks) ? 0 : p->revoked;
    m->unproven = p->unproven;
    m->target = fields_bytes(p->target);
    m->started_us = p->started.us;
    m->ended_us = p->ended.us;
    m->verdict = fields_bytes(p->verdict);
    m->reason = fields_bytes(p->reason);
}

/* Fills 'found' with what is set in 'p' and returns how many. */
static size_t fill_found(const struct fsm_plan *p, Regent__Snapshot__Finding *found,
                         Regent__Snapshot__Finding **pointers)
{
    size_t n = 0;

    for (uint32_t i = 0; i < FSM_SERVERS_MAX; i++) {
        if (!p->found[i].set) continue;
        regent__snapshot__finding__init(&found[n]);
        found[n].server = i;
        found[n].received = fields_bytes(p->found[i].received);
        found[n].executed = fields_bytes(p->found[i].executed);
        pointers[n] = &found[n];
        n++;
    }
    return n;
}

static int write_plan(const struct writer *w, uint32_t slot)
{
    const struct fsm_plan *p = &w->state->plans[slot];
    Regent__Snapshot__Record record = REGENT__SNAPSHOT__RECORD__INIT;
    Regent__Snapshot__Plan m = REGENT__SNAPSHOT__PLAN__INIT;
    struct long_texts texts = {.n = 0};
    Regent__Snapshot__Reign past[FSM_REIGNS_MAX], *past_pointers[FSM_REIGNS_MAX];
    Regent__Snapshot__Finding found[FSM_SERVERS_MAX], *found_pointers[FSM_SERVERS_MAX];
    int64_t step_at[fsm_step_count];
    Regent__Command__Route route;

    if (p->token == 0) return 0;
    MUST(p->ended_reigns_n <= FSM_REIGNS_MAX);
    m.slot = slot;
    fill_plan(&m, p);
    m.route = ndb_route_write(&route, &p->link.route);
    for (uint8_t i = 0; i < p->ended_reigns_n; i++) {
        fill_reign(&past[i], &p->ended_reigns[i]);
        past_pointers[i] = &past[i];
    }
    m.n_ended_reigns = p->ended_reigns_n;
    m.ended_reigns = past_pointers;
    m.n_found = fill_found(p, found, found_pointers);
    m.found = found_pointers;
    for (size_t i = 0; i < ARRAY_LEN(step_at); i++) step_at[i] = p->step_at[i].us;
    m.n_step_at_us = ARRAY_LEN(step_at);
    while (m.n_step_at_us != STEP_DONE + 1 && step_at[m.n_step_at_us - 1] == 0) m.n_step_at_us--; /* As version 1. */
    m.step_at_us = step_at;
    record.plan = &m;
    fsm_plan_positions(p, long_texts_each, &texts);
    return add_with_texts(w, &record, &texts);
}

static void fill_member(Regent__Snapshot__Member *m, const struct fsm_member *from)
{
    static const uint8_t zeros[FSM_HASH_SIZE];
    bool joined = memcmp(from->hash, zeros, sizeof(from->hash)) != 0;

    regent__snapshot__member__init(m);
    m->id = from->id;
    m->name = fields_bytes(from->name);
    m->address = fields_bytes(from->address);
    m->role = (uint32_t)from->role;
    m->want = (uint32_t)from->want;
    m->hash = fields_raw(from->hash, joined ? sizeof(from->hash) : 0);
    m->nonce = fields_raw(from->nonce, joined ? sizeof(from->nonce) : 0);
}

static void fill_token(Regent__Snapshot__Token *m, const struct fsm_token *from)
{
    regent__snapshot__token__init(m);
    m->id = from->id;
    m->name = fields_bytes(from->name);
    m->address = fields_bytes(from->address);
    m->hash = fields_raw(from->hash, sizeof(from->hash));
    m->expires_us = from->expires.us;
}

static int write_members(const struct writer *w)
{
    const struct fsm_state *s = w->state;
    Regent__Snapshot__Record record = REGENT__SNAPSHOT__RECORD__INIT;
    Regent__Snapshot__Members m = REGENT__SNAPSHOT__MEMBERS__INIT;
    Regent__Snapshot__Member members[FSM_MEMBERS_MAX], *member_pointers[FSM_MEMBERS_MAX];
    Regent__Snapshot__Token tokens[FSM_TOKENS_MAX], *token_pointers[FSM_TOKENS_MAX];

    if (s->members_next == 0) return 0;
    MUST(s->members_n <= FSM_MEMBERS_MAX && s->tokens_n <= FSM_TOKENS_MAX);
    for (uint8_t i = 0; i < s->members_n; i++) {
        fill_member(&members[i], &s->members[i]);
        member_pointers[i] = &members[i];
    }
    for (uint8_t i = 0; i < s->tokens_n; i++) {
        fill_token(&tokens[i], &s->tokens[i]);
        token_pointers[i] = &tokens[i];
    }
    m.next = s->members_next;
    m.n_members = s->members_n;
    m.members = member_pointers;
    m.n_tokens = s->tokens_n;
    m.tokens = token_pointers;
    record.members = &m;
    return w->add(w->arg, &record);
}

static int write_event(const struct writer *w, const struct fsm_event *event)
{
    Regent__Snapshot__Record record = REGENT__SNAPSHOT__RECORD__INIT;
    Regent__Snapshot__Event m = REGENT__SNAPSHOT__EVENT__INIT;

    m.index = event->index;
    m.time_us = event->time.us;
    m.cluster = fields_bytes(event->cluster);
    m.epoch = event->epoch;
    m.kind = fields_bytes(event->kind);
    m.text = fields_bytes(event->text);
    m.evidence = fields_bytes(event->evidence);
    record.event = &m;
    return w->add(w->arg, &record);
}

static int write_dedup(const struct writer *w, const struct fsm_dedup *entry)
{
    Regent__Snapshot__Record record = REGENT__SNAPSHOT__RECORD__INIT;
    Regent__Snapshot__Dedup m = REGENT__SNAPSHOT__DEDUP__INIT;

    m.client = entry->client;
    m.seq = entry->seq;
    m.index = entry->index;
    m.code = (uint32_t)entry->code;
    m.value = entry->value;
    record.dedup = &m;
    return w->add(w->arg, &record);
}

static uint64_t kept(uint64_t n, uint64_t max)
{
    return n < max ? n : max;
}

int snapshot_write_records(const struct fsm_state *state, int (*add)(void *arg, const Regent__Snapshot__Record *record),
                           void *arg)
{
    struct writer w = {state, add, arg};
    uint64_t dedup = MUTANT(dedup_lost) ? 0 : kept(state->dedup_n, FSM_DEDUP_MAX);
    int rc = write_head(&w);

    for (uint32_t i = 0; i < fsm_places_end(state) && rc == 0; i++) rc = write_cluster(&w, i);
    for (uint32_t i = 0; i < fsm_plans_end(state) && rc == 0; i++) rc = write_plan(&w, i);
    if (rc == 0) rc = write_members(&w);
    for (uint32_t i = 0; i < state->salvages_n && rc == 0; i++) rc = salvage_write(&state->salvages[i], add, arg);
    for (uint64_t i = fsm_events_first(state); i < state->events_n && rc == 0; i++) {
        rc = write_event(&w, fsm_event_at(state, i));
    }
    for (uint64_t i = state->dedup_n - dedup; i < state->dedup_n && rc == 0; i++) {
        rc = write_dedup(&w, &state->dedup[i % FSM_DEDUP_MAX]);
    }
    return rc;
}
