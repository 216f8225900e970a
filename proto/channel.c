/* Channels between structs and messages: channel.h. */
#include "proto/channel.h"

#include "proto/long_texts.h"

static Regent__Command__ChannelSpec *write_spec(Regent__Command__ChannelSpec *m, const struct fsm_channel_spec *s)
{
    regent__command__channel_spec__init(m);
    m->name = fields_bytes(s->name);
    m->from = fields_bytes(s->from);
    m->to = fields_bytes(s->to);
    m->position = (uint32_t)s->position;
    m->source = fields_bytes(s->source);
    m->sink = fields_bytes(s->sink);
    m->timeout_ms = s->timeout_ms;
    m->asks = s->asks;
    return m;
}

static void read_spec(struct fields *f, const Regent__Command__ChannelSpec *m, struct fsm_channel_spec *s)
{
    if (!fields_message(f, "channel", (const ProtobufCMessage *)m)) return;
    FIELDS_TEXT(f, m->name, s->name);
    FIELDS_TEXT(f, m->from, s->from);
    FIELDS_TEXT(f, m->to, s->to);
    s->position = FIELDS_ENUM(f, m->position, fsm_positioning);
    FIELDS_TEXT(f, m->source, s->source);
    FIELDS_TEXT(f, m->sink, s->sink);
    s->timeout_ms = m->timeout_ms;
    s->asks = m->asks != 0;
}

Regent__Command__Channels *channels_write(struct channels_message *room, const struct fsm_cmd_channels *c)
{
    MUST(c->specs_n <= FSM_CHANNEL_SPECS_MAX);
    regent__command__channels__init(&room->body);
    for (uint8_t i = 0; i < c->specs_n; i++) room->pointers[i] = write_spec(&room->specs[i], &c->specs[i]);
    room->body.create = c->create;
    room->body.n_specs = c->specs_n;
    room->body.specs = room->pointers;
    return &room->body;
}

void channels_read(struct fields *f, const Regent__Command__Channels *m, struct fsm_cmd_channels *c)
{
    c->create = m->create != 0;
    c->specs_n = (uint8_t)fields_count(f, "channels", m->n_specs, FSM_CHANNEL_SPECS_MAX);
    for (uint8_t i = 0; i < c->specs_n; i++) read_spec(f, m->specs[i], &c->specs[i]);
}

int channels_encode(const Regent__Command__Command *m, const struct fsm_cmd_channels *c, void **data, size_t *size)
{
    Regent__Command__Command whole = *m;
    struct channels_message room;

    whole.channels = channels_write(&room, c);
    return fields_pack(&whole.base, data, size);
}

int ring_encode(const Regent__Command__Command *m, const struct fsm_cmd_ring *c, void **data, size_t *size)
{
    Regent__Command__Command whole = *m;
    Regent__Command__Ring body = REGENT__COMMAND__RING__INIT;

    body.act = (uint32_t)c->act;
    body.cluster = fields_bytes(c->cluster);
    body.name = fields_bytes(c->name);
    body.uuid = fields_bytes(c->uuid);
    body.was = (uint32_t)c->was;
    body.absence = (uint32_t)c->absence;
    body.may_drop = c->may_drop;
    body.may_mix = c->may_mix;
    body.due = fields_bytes(c->due);
    body.evidence = fields_bytes(c->evidence);
    whole.ring = &body;
    return fields_pack(&whole.base, data, size);
}

void ring_decode(struct fields *f, const Regent__Command__Ring *m, struct fsm_cmd_ring *c)
{
    c->act = FIELDS_ENUM(f, m->act, fsm_ring_act);
    FIELDS_TEXT(f, m->cluster, c->cluster);
    FIELDS_TEXT(f, m->name, c->name);
    FIELDS_TEXT(f, m->uuid, c->uuid);
    c->was = FIELDS_ENUM(f, m->was, fsm_absence);
    c->absence = FIELDS_ENUM(f, m->absence, fsm_absence);
    c->may_drop = m->may_drop != 0;
    c->may_mix = m->may_mix != 0;
    FIELDS_POSITION(f, m->due, c->due);
    FIELDS_TEXT(f, m->evidence, c->evidence);
}

void cluster_channels_write(Regent__Snapshot__Cluster *m, struct channel_records *room, const struct fsm_cluster *c)
{
    MUST(c->channels_n <= FSM_CHANNELS_MAX);
    for (uint8_t i = 0; i < c->channels_n; i++) {
        const struct fsm_channel *from = &c->channels[i];
        Regent__Snapshot__Channel *to = room->pointers[i] = &room->channels[i];

        regent__snapshot__channel__init(to);
        to->spec = write_spec(&room->specs[i], &from->spec);
        to->is_leaving = from->is_leaving;
        to->epoch = from->epoch;
        to->source_cluster = fields_bytes(from->source.cluster);
        to->source_id = from->source.server_id;
        to->linked_s = from->linked_s;
        to->received = fields_bytes(from->received);
        to->route = ndb_route_write(&room->routes[i], &from->route);
    }
    m->n_channels = c->channels_n;
    m->channels = room->pointers;
    m->absence = (uint32_t)c->ring.absence;
    m->absent_since = c->ring.since;
    m->may_drop = c->ring.may_drop;
    m->may_mix = c->ring.may_mix;
    m->due = fields_bytes(c->ring.due);
    m->is_undoing = c->ring.is_undoing;
    m->nodes = nodes_write(&room->nodes, &c->nodes);
}

void cluster_channels_read(struct fields *f, const Regent__Snapshot__Cluster *m, struct fsm_cluster *c)
{
    c->channels_n = (uint8_t)fields_count(f, "channels", m->n_channels, FSM_CHANNELS_MAX);
    for (uint8_t i = 0; i < c->channels_n; i++) {
        const Regent__Snapshot__Channel *from = m->channels[i];
        struct fsm_channel *to = &c->channels[i];

        if (!fields_message(f, "channel", &from->base)) return;
        read_spec(f, from->spec, &to->spec);
        to->is_leaving = from->is_leaving != 0;
        to->epoch = from->epoch;
        FIELDS_TEXT(f, from->source_cluster, to->source.cluster);
        to->source.server_id = from->source_id;
        to->linked_s = from->linked_s;
        FIELDS_POSITION(f, from->received, to->received);
        ndb_route_read(f, from->route, &to->route);
    }
    c->ring.absence = FIELDS_ENUM(f, m->absence, fsm_absence);
    c->ring.since = m->absent_since;
    c->ring.may_drop = m->may_drop != 0;
    c->ring.may_mix = m->may_mix != 0;
    FIELDS_POSITION(f, m->due, c->ring.due);
    c->ring.is_undoing = m->is_undoing != 0;
    nodes_read(f, m->nodes, &c->nodes);
}
