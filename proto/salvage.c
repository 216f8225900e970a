/* Salvages in commands and snapshots: see the header. */
#include "proto/salvage.h"

#include <errno.h>

#include "fsm/positions.h"
#include "lib/base/text.h"
#include "proto/long_texts.h"

/* Both messages have the fields of a tail under the same names. */
#define PUT_TAIL(m, tail)                                                                                             \
    do {                                                                                                              \
        (m).size = (tail).size;                                                                                       \
        (m).transactions = (tail).transactions;                                                                       \
        (m).after = fields_bytes((tail).after);                                                                       \
        (m).until = fields_bytes((tail).until);                                                                       \
        (m).obstacle = fields_bytes((tail).obstacle);                                                                 \
        (m).doubt = fields_bytes((tail).doubt);                                                                       \
    } while (0)

#define TAKE_TAIL(f, m, tail)                                                                                         \
    do {                                                                                                              \
        (tail).size = (m)->size;                                                                                      \
        (tail).transactions = (m)->transactions;                                                                      \
        FIELDS_POSITION(f, (m)->after, (tail).after);                                                                 \
        FIELDS_POSITION(f, (m)->until, (tail).until);                                                                 \
        FIELDS_TEXT(f, (m)->obstacle, (tail).obstacle);                                                               \
        FIELDS_TEXT(f, (m)->doubt, (tail).doubt);                                                                     \
    } while (0)

static void take_piece(struct fields *f, const ProtobufCBinaryData *from, char to[FSM_PIECE_SIZE])
{
    char field[FSM_GTID_SIZE] = "";

    long_texts_field(f, from, field);
    if (!text_copy(to, FSM_PIECE_SIZE, field)) fields_fail(f, -EPROTO, "a piece", "is too long");
}

int salvage_encode(const Regent__Command__Command *m, const struct fsm_cmd_salvage *c, void **data, size_t *size)
{
    Regent__Command__Salvage body = REGENT__COMMAND__SALVAGE__INIT;
    Regent__Command__Command whole = *m;

    PUT_TAIL(body, c->tail);
    body.token = c->token;
    body.number = c->number;
    body.piece = fields_bytes(c->piece);
    whole.salvage = &body;
    return fields_pack(&whole.base, data, size);
}

void salvage_decode(struct fields *f, const Regent__Command__Salvage *m, struct fsm_cmd_salvage *c)
{
    TAKE_TAIL(f, m, c->tail);
    c->token = m->token;
    c->number = m->number;
    take_piece(f, &m->piece, c->piece);
}

int salvage_write(const struct fsm_salvage *s, int (*add)(void *arg, const Regent__Snapshot__Record *record),
                  void *arg)
{
    Regent__Snapshot__Record record = REGENT__SNAPSHOT__RECORD__INIT;
    Regent__Snapshot__Salvage m = REGENT__SNAPSHOT__SALVAGE__INIT;
    ProtobufCBinaryData pieces[FSM_PIECES_MAX];
    struct long_texts texts = {.n = 0};

    PUT_TAIL(m, s->tail);
    m.id = s->id;
    m.time_us = s->time.us;
    m.cluster = fields_bytes(s->cluster);
    m.server = fields_bytes(s->server);
    m.undone = s->is_undone;
    for (uint32_t i = 0; i < s->pieces_n; i++) {
        pieces[i] = fields_bytes(s->pieces[i]);
        long_texts_add(&texts, s->pieces[i]);
    }
    fsm_tail_positions(&s->tail, long_texts_each, &texts);
    m.n_pieces = s->pieces_n;
    m.pieces = pieces;
    record.salvage = &m;
    record.n_texts = texts.n;
    record.texts = texts.texts;
    return texts.missing ? -ENOENT : add(arg, &record);
}

void salvage_read(struct snapshot_reader *r, const Regent__Snapshot__Salvage *m)
{
    struct fields *f = &r->f;

    if (!fields_message(f, "salvage", &m->base)) return;
    if (fields_count(f, "salvages", r->state->salvages_n + 1, FSM_SALVAGES_MAX) == 0) return;
    struct fsm_salvage *s = &r->state->salvages[r->state->salvages_n++];
    TAKE_TAIL(f, m, s->tail);
    s->id = m->id;
    s->time.us = m->time_us;
    FIELDS_TEXT(f, m->cluster, s->cluster);
    FIELDS_TEXT(f, m->server, s->server);
    s->is_undone = m->undone;
    s->pieces_n = (uint32_t)fields_count(f, "pieces", m->n_pieces, FSM_PIECES_MAX);
    for (uint32_t i = 0; i < s->pieces_n; i++) take_piece(f, &m->pieces[i], s->pieces[i]);
}
