/* Observations between bytes and structs: see proto/convert.h. They come from another manager and are treated as
 * hostile; fields of a newer version are passed over, since an observation is not part of what the group agrees on. */
#include <errno.h>
#include <string.h>

#include "proto/convert.h"
#include "proto/observation.fields.h"

enum { OBSERVATION_SIZE_MAX = 4 << 20 };

static uint8_t described(uint8_t channels_n)
{
    return channels_n < VIEW_CHANNELS_MAX ? channels_n : VIEW_CHANNELS_MAX;
}

/* All are sent: the receiving manager itself separates those from outside of the cluster. */
static uint8_t all_channels(const struct view_facts *f)
{
    return (uint8_t)(f->channels_n + f->outside_n);
}

void write_facts_channels(struct fields_room *room, Regent__Observation__Facts *m, const struct view_facts *s)
{
    m->channels_n = all_channels(s);
    m->n_channels = described(all_channels(s));
    FIELDS_LIST(room, m->channels, m->n_channels);
    for (size_t i = 0; i < m->n_channels; i++) m->channels[i] = write_observation_channel(room, &s->channels[i]);
}

void read_facts_channels(struct fields *f, const Regent__Observation__Facts *m, struct view_facts *s)
{
    s->channels_n = (uint8_t)fields_below(f, "channels_n", m->channels_n, UINT8_MAX + 1u);
    if (m->n_channels != described(s->channels_n)) {
        fields_fail(f, -EPROTO, "channels", "are not as many as said");
        return;
    }
    for (size_t i = 0; i < m->n_channels; i++) read_observation_channel(f, m->channels[i], &s->channels[i]);
}

void write_facts_unlogged(struct fields_room *room, Regent__Observation__Facts *m, const struct view_facts *s)
{
    (void)room;
    m->unlogged = s->unlogged.known ? 1 : s->unlogged.denied ? 2 : 0;
}

void read_facts_unlogged(struct fields *f, const Regent__Observation__Facts *m, struct view_facts *s)
{
    (void)f;
    s->unlogged.known = m->unlogged == 1;
    s->unlogged.denied = m->unlogged == 2;
}

/* A manager of an older version cannot tell. */
void mark_unknown_facts(struct fields *f, const Regent__Observation__Facts *m, struct view_facts *s)
{
    (void)f;
    if (m->flow == NULL) s->stalled_ms = s->acked_ms = -1;
    if (m->commits == NULL) s->commits.hung_ms = -1;
}

static void add_texts(struct long_texts *texts, const struct view_facts *f)
{
    if (!f->set) return;
    long_texts_add(texts, f->executed);
    long_texts_add(texts, f->binlog);
    for (uint8_t i = 0; i < described(all_channels(f)); i++) {
        long_texts_add(texts, f->channels[i].received);
        long_texts_add(texts, f->channels[i].retrieved);
    }
}

int proto_observation_encode(const struct proto_observation *o, void **data, size_t *size)
{
    FIELDS_ROOM(room);
    Regent__Observation__Observation *m = write_observation_observation(&room, o);
    struct long_texts texts = {.n = 0};

    for (uint8_t i = 0; i < o->servers_n; i++) {
        m->servers[i]->name = fields_bytes(o->names[i]);
        add_texts(&texts, &o->servers[i].facts);
    }
    if (texts.missing) return -ENOENT;
    m->n_texts = texts.n;
    m->texts = texts.texts;
    return fields_pack(&m->base, data, size);
}

static void read_whole(struct fields *f, const Regent__Observation__Observation *m, struct proto_observation *o)
{
    struct long_texts texts;

    memset(o, 0, proto_observation_size((uint8_t)fields_count(f, "servers", m->n_servers, FSM_SERVERS_MAX)));
    long_texts_read(f, &texts, m->texts, m->n_texts);
    read_observation_observation(f, m, o);
    for (uint8_t i = 0; i < o->servers_n; i++) FIELDS_TEXT(f, m->servers[i]->name, o->names[i]);
    f->texts = NULL;
}

int proto_observation_decode(struct proto_observation *o, const void *data, size_t size, struct err *e)
{
    struct fields f = {.e = e, .what = "observation", .is_lenient = true};
    ProtobufCMessage *m;

    m = fields_unpack(&f, &regent__observation__observation__descriptor, data, size, OBSERVATION_SIZE_MAX);
    if (m != NULL) read_whole(&f, (const Regent__Observation__Observation *)m, o);
    return fields_end(&f, m, o, sizeof(*o));
}
