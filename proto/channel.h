/* Channels between clusters in commands, snapshots and requests. Private to proto/. */
#ifndef REGENT_PROTO_CHANNEL_H
#define REGENT_PROTO_CHANNEL_H

#include "fsm/command.h"
#include "proto/command.pb-c.h"
#include "proto/ndb.h"
#include "proto/snapshot_record.h"

/* The beginning of a plan and its record have the fields of a struct fsm_link under the same names. */
#define LINK_PUT(m, link)                                                                                             \
    do {                                                                                                              \
        (m)->channel = fields_bytes((link)->channel);                                                                 \
        (m)->source_cluster = fields_bytes((link)->source.cluster);                                                   \
        (m)->source_id = (link)->source.server_id;                                                                    \
    } while (0)

#define LINK_TAKE(f, m, link)                                                                                         \
    do {                                                                                                              \
        FIELDS_TEXT(f, (m)->channel, (link)->channel);                                                                \
        FIELDS_TEXT(f, (m)->source_cluster, (link)->source.cluster);                                                  \
        (link)->source.server_id = (m)->source_id;                                                                    \
        ndb_route_read(f, (m)->route, &(link)->route);                                                                \
    } while (0)

/* Room for the parts of a message. Each borrows the texts of the struct that it was written from. */
struct channels_message {
    Regent__Command__Channels body;
    Regent__Command__ChannelSpec specs[FSM_CHANNEL_SPECS_MAX], *pointers[FSM_CHANNEL_SPECS_MAX];
};

struct channel_records {
    Regent__Snapshot__Channel channels[FSM_CHANNELS_MAX], *pointers[FSM_CHANNELS_MAX];
    Regent__Command__ChannelSpec specs[FSM_CHANNELS_MAX];
    Regent__Command__Route routes[FSM_CHANNELS_MAX];
    struct nodes_message nodes;
};

/* The content of a channel file, for a command or a request. */
Regent__Command__Channels *channels_write(struct channels_message *room, const struct fsm_cmd_channels *c);
void channels_read(struct fields *f, const Regent__Command__Channels *m, struct fsm_cmd_channels *c);

/* These pack 'm' with 'c' as its part, as fields_pack(). */
int channels_encode(const Regent__Command__Command *m, const struct fsm_cmd_channels *c, void **data, size_t *size);
int ring_encode(const Regent__Command__Command *m, const struct fsm_cmd_ring *c, void **data, size_t *size);
void ring_decode(struct fields *f, const Regent__Command__Ring *m, struct fsm_cmd_ring *c);

/* The channels of a cluster, its part in the ring, and its NDB nodes. */
void cluster_channels_write(Regent__Snapshot__Cluster *m, struct channel_records *room, const struct fsm_cluster *c);
void cluster_channels_read(struct fields *f, const Regent__Snapshot__Cluster *m, struct fsm_cluster *c);

#endif
