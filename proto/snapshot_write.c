/* The records of a snapshot, written: only used slots, rings from the oldest entry to the youngest. */
#include <errno.h>
#include <string.h>

#include "fsm/positions.h"
#include "lib/base/mutant.h"
#include "proto/snapshot_record.h"

/* --- fields that have another shape in their struct --- */

void write_later_blocks(struct fields_room *room, Regent__Snapshot__Head *m, const struct fsm_state *s)
{
    FIELDS_LIST(room, m->later_plans_next, FSM_BLOCKS_MAX - 1);
    for (size_t i = 1; i < FSM_BLOCKS_MAX; i++) {
        m->later_plans_next[i - 1] = s->plans_next[i];
        if (s->plans_next[i] != 0) m->n_later_plans_next = i;
    }
}

void write_head_limits(struct fields_room *room, Regent__Snapshot__Head *m, const struct fsm_state *s)
{
    struct fsm_cmd_limits limits;

    memcpy(limits.values, s->limits, sizeof(limits.values));
    m->limits = write_command_limits(room, &limits);
    if (fields_is_empty(&m->limits->base)) m->limits = NULL;
}

void write_server_difference(struct fields_room *room, Regent__Snapshot__Server *m, const struct fsm_server *s)
{
    if (!s->difference.is_found) return;
    struct fsm_server_difference *unnamed = fields_take(room, sizeof(*unnamed)); /* The message borrows its texts. */
    *unnamed = (struct fsm_server_difference){.difference = s->difference};
    m->difference = write_command_difference(room, unnamed);
}

void write_step_times(struct fields_room *room, Regent__Snapshot__Plan *m, const struct fsm_plan *s)
{
    FIELDS_LIST(room, m->step_at_us, ARRAY_LEN(s->step_at));
    for (size_t i = 0; i < ARRAY_LEN(s->step_at); i++) {
        m->step_at_us[i] = s->step_at[i].us;
        if (s->step_at[i].us != 0 || i == STEP_DONE) m->n_step_at_us = i + 1; /* Version 1 has all up to DONE. */
    }
}

void write_member_join(struct fields_room *room, Regent__Snapshot__Member *m, const struct fsm_member *s)
{
    static const uint8_t zeros[FSM_HASH_SIZE];

    (void)room;
    if (memcmp(s->hash, zeros, sizeof(s->hash)) == 0) return;
    m->hash = fields_raw(s->hash, sizeof(s->hash));
    m->nonce = fields_raw(s->nonce, sizeof(s->nonce));
}

void write_salvage_pieces(struct fields_room *room, Regent__Snapshot__Salvage *m, const struct fsm_salvage *s)
{
    FIELDS_LIST(room, m->pieces, s->pieces_n);
    for (uint32_t i = 0; i < s->pieces_n; i++) m->pieces[m->n_pieces++] = fields_bytes(s->pieces[i]);
}

/* --- records --- */

struct writer {
    int (*add)(void *arg, const Regent__Snapshot__Record *record);
    void *arg;
    int rc;                          /* The first error; nothing is added after it. */
    Regent__Snapshot__Record record; /* The next one, */
    struct long_texts texts;         /* the texts that its fields name, */
    struct fields_room room;         /* and its parts. */
};

static void end_record(struct writer *w)
{
    w->record.n_texts = w->texts.n;
    w->record.texts = w->texts.texts;
    if (w->rc == 0) w->rc = w->texts.missing ? -ENOENT : w->add(w->arg, &w->record);
    regent__snapshot__record__init(&w->record);
    w->texts.n = 0;
    w->room.used_n = 0;
}

static void write_cluster(struct writer *w, const struct fsm_cluster *cluster, uint32_t slot)
{
    if (!cluster->used) return;
    w->record.cluster = write_snapshot_cluster(&w->room, cluster);
    w->record.cluster->slot = slot;
    fsm_cluster_positions(cluster, long_texts_each, &w->texts);
    end_record(w);
}

static void write_plan(struct writer *w, const struct fsm_plan *plan, uint32_t slot)
{
    if (plan->token == 0) return;
    w->record.plan = write_snapshot_plan(&w->room, plan);
    w->record.plan->slot = slot;
    if (MUTANT(snapshot_lacks)) w->record.plan->revoked = 0;
    fsm_plan_positions(plan, long_texts_each, &w->texts);
    end_record(w);
}

static void write_salvage(struct writer *w, const struct fsm_salvage *salvage)
{
    w->record.salvage = write_snapshot_salvage(&w->room, salvage);
    for (uint32_t i = 0; i < salvage->pieces_n; i++) long_texts_add(&w->texts, salvage->pieces[i]);
    fsm_tail_positions(&salvage->tail, long_texts_each, &w->texts);
    end_record(w);
}

int snapshot_write_records(const struct fsm_state *state, int (*add)(void *arg, const Regent__Snapshot__Record *record),
                           void *arg)
{
    struct writer w = {.add = add, .arg = arg, .record = REGENT__SNAPSHOT__RECORD__INIT};
    uint64_t dedup_n = state->dedup_n < FSM_DEDUP_MAX ? state->dedup_n : FSM_DEDUP_MAX;

    w.record.head = write_snapshot_head(&w.room, state);
    if (MUTANT(dedup_lost)) dedup_n = w.record.head->dedup_n = w.record.head->dedup_floor = 0;
    end_record(&w);
    for (uint32_t i = 0; i < fsm_places_end(state); i++) write_cluster(&w, &state->clusters[i], i);
    for (uint32_t i = 0; i < fsm_plans_end(state); i++) write_plan(&w, &state->plans[i], i);
    if (state->members_next != 0) {
        w.record.members = write_snapshot_members(&w.room, state);
        end_record(&w);
    }
    for (uint32_t i = 0; i < state->salvages_n; i++) write_salvage(&w, &state->salvages[i]);
    for (uint64_t i = fsm_events_first(state); i < state->events_n; i++) {
        w.record.event = write_snapshot_event(&w.room, fsm_event_at(state, i));
        end_record(&w);
    }
    for (uint64_t i = state->dedup_n - dedup_n; i < state->dedup_n; i++) {
        w.record.dedup = write_snapshot_dedup(&w.room, &state->dedup[i % FSM_DEDUP_MAX]);
        end_record(&w);
    }
    return w.rc;
}
