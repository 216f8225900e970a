/* The records of a snapshot, read: each is checked field by field and put where it belongs. */
#include <errno.h>
#include <string.h>

#include "fsm/command.h"
#include "fsm/version.h"
#include "proto/snapshot_record.h"

enum { RECORD_SIZE_MAX = 4 << 20 };

/* --- fields that have another shape in their struct --- */

void read_later_blocks(struct fields *f, const Regent__Snapshot__Head *m, struct fsm_state *s)
{
    for (size_t i = 0; i < fields_count(f, "blocks", m->n_later_plans_next, FSM_BLOCKS_MAX - 1); i++) {
        s->plans_next[i + 1] = fields_below(f, "plans_next", m->later_plans_next[i], FSM_PLANS_MAX);
    }
}

void read_head_limits(struct fields *f, const Regent__Snapshot__Head *m, struct fsm_state *s)
{
    struct fsm_cmd_limits limits = {0};

    read_command_limits(f, m->limits, &limits);
    memcpy(s->limits, limits.values, sizeof(s->limits));
}

void read_server_difference(struct fields *f, const Regent__Snapshot__Server *m, struct fsm_server *s)
{
    struct fsm_server_difference named = {0};

    if (m->difference == NULL) return;
    read_command_difference(f, m->difference, &named);
    s->difference = named.difference;
    if (!s->difference.is_found || named.name[0] != '\0') {
        fields_fail(f, -EPROTO, "difference", "is none of a snapshot");
    }
}

void read_step_times(struct fields *f, const Regent__Snapshot__Plan *m, struct fsm_plan *s)
{
    size_t n = fields_count(f, "times of steps", m->n_step_at_us, ARRAY_LEN(s->step_at));

    for (size_t i = 0; i < n; i++) s->step_at[i].us = m->step_at_us[i];
}

void read_member_join(struct fields *f, const Regent__Snapshot__Member *m, struct fsm_member *s)
{
    if (m->hash.len + m->nonce.len == 0) return;
    FIELDS_RAW(f, m->hash, s->hash);
    FIELDS_RAW(f, m->nonce, s->nonce);
}

void read_salvage_pieces(struct fields *f, const Regent__Snapshot__Salvage *m, struct fsm_salvage *s)
{
    s->pieces_n = (uint32_t)fields_count(f, "pieces", m->n_pieces, FSM_PIECES_MAX);
    for (uint32_t i = 0; i < s->pieces_n; i++) {
        long_texts_field(f, "a piece", &m->pieces[i], s->pieces[i], sizeof(s->pieces[i]));
    }
}

/* --- records --- */

static void read_head(struct snapshot_reader *r, const Regent__Snapshot__Head *m)
{
    /* A second one must not change the room in which events were put. */
    if (r->has_head) fields_fail(&r->f, -EPROTO, "the head", "is there twice");
    else read_snapshot_head(&r->f, m, r->state);
    r->has_head = true;
}

static void read_cluster(struct snapshot_reader *r, const Regent__Snapshot__Cluster *m)
{
    struct fsm_cluster *c = &r->state->clusters[fields_below(&r->f, "cluster's slot", m->slot, FSM_CLUSTERS_MAX)];

    if (c->used) fields_fail(&r->f, -EPROTO, "cluster", "is there twice");
    c->used = true;
    read_snapshot_cluster(&r->f, m, c);
}

static void read_plan(struct snapshot_reader *r, const Regent__Snapshot__Plan *m)
{
    struct fields *f = &r->f;
    struct fsm_plan *p = &r->state->plans[fields_below(f, "plan's slot", m->slot, FSM_ALL_PLANS_MAX)];

    if (p->token != 0 || m->token == 0) fields_fail(f, -EPROTO, "plan", "is there twice or has no token");
    if (m->state != PLAN_STATE_RUNNING) { /* Only its target keeps its long text: fsm/positions.h. */
        long_texts_field(f, "target", &m->target, p->target, sizeof(p->target));
        f->texts = NULL;
    }
    read_snapshot_plan(f, m, p);
}

static void read_members(struct snapshot_reader *r, const Regent__Snapshot__Members *m)
{
    if (r->state->members_next != 0) fields_fail(&r->f, -EPROTO, "members", "are there twice");
    else read_snapshot_members(&r->f, m, r->state);
}

static void read_salvage(struct snapshot_reader *r, const Regent__Snapshot__Salvage *m)
{
    if (r->state->salvages_n == FSM_SALVAGES_MAX) fields_fail(&r->f, -EPROTO, "salvages", "are too many");
    else read_snapshot_salvage(&r->f, m, &r->state->salvages[r->state->salvages_n++]);
}

static void read_event(struct snapshot_reader *r, const Regent__Snapshot__Event *m)
{
    uint64_t n = r->state->events_n;
    uint64_t first = fsm_events_first(r->state);
    struct fsm_event *event = &r->state->events[fsm_event_slot(r->state, first + r->events)];

    if (r->events++ >= n - first) fields_fail(&r->f, -EPROTO, "events", "are too many");
    else read_snapshot_event(&r->f, m, event);
}

static void read_dedup(struct snapshot_reader *r, const Regent__Snapshot__Dedup *m)
{
    uint64_t n = r->state->dedup_n;
    uint64_t first = n < FSM_DEDUP_MAX ? 0 : n - FSM_DEDUP_MAX;
    struct fsm_dedup *entry = &r->state->dedup[(first + r->dedup) % FSM_DEDUP_MAX];

    if (r->dedup++ >= n - first) fields_fail(&r->f, -EPROTO, "request ids", "are too many");
    else read_snapshot_dedup(&r->f, m, entry);
}

static void read_part(struct snapshot_reader *r, const Regent__Snapshot__Record *m)
{
    int parts = (m->head != NULL) + (m->cluster != NULL) + (m->plan != NULL) + (m->event != NULL) + (m->dedup != NULL) +
                (m->members != NULL) + (m->salvage != NULL);
    struct long_texts texts;

    fields_known(&r->f, "record", &m->base);
    if (parts != 1) fields_fail(&r->f, -EPROTO, "record", "has not one part");
    if (m->head == NULL && !r->has_head) fields_fail(&r->f, -EPROTO, "the head", "is not the first record");
    if (m->n_texts > 0 && r->state->version < FSM_VERSION_LONG_TEXTS) {
        fields_fail(&r->f, -ENOTSUP, "a record", "has long texts");
    }
    long_texts_read(&r->f, &texts, m->texts, m->n_texts);
    if (r->f.code != 0) return;
    if (m->head != NULL) read_head(r, m->head);
    if (m->cluster != NULL) read_cluster(r, m->cluster);
    if (m->plan != NULL) read_plan(r, m->plan);
    if (m->members != NULL) read_members(r, m->members);
    if (m->salvage != NULL) read_salvage(r, m->salvage);
    if (m->event != NULL) read_event(r, m->event);
    if (m->dedup != NULL) read_dedup(r, m->dedup);
    r->f.texts = NULL;
}

void snapshot_read_record(struct snapshot_reader *r, const uint8_t *data, size_t size)
{
    ProtobufCMessage *m = fields_unpack(&r->f, &regent__snapshot__record__descriptor, data, size, RECORD_SIZE_MAX);

    if (m == NULL) return;
    read_part(r, (const Regent__Snapshot__Record *)m);
    protobuf_c_message_free_unpacked(m, NULL);
}

void snapshot_read_end(struct snapshot_reader *r)
{
    uint64_t events = r->state->events_n - fsm_events_first(r->state);
    uint64_t dedup = r->state->dedup_n < FSM_DEDUP_MAX ? r->state->dedup_n : FSM_DEDUP_MAX;

    r->state->last_block = fsm_find_last_block(r->state);
    fsm_graph_update(r->state);
    for (unsigned i = fsm_plans_end(r->state); i < FSM_ALL_PLANS_MAX; i++) {
        if (r->state->plans[i].token != 0) fields_fail(&r->f, -EPROTO, "plan", "is in a block without clusters");
    }
    if (!r->has_head) fields_fail(&r->f, -EPROTO, "the head", "is missing");
    if (r->events != events) fields_fail(&r->f, -EPROTO, "events", "are missing");
    if (r->dedup != dedup) fields_fail(&r->f, -EPROTO, "request ids", "are missing");
}
