/* Maintenance, stops by hand and the release of a brake, in commands and snapshots. Private to proto/. */
#ifndef REGENT_PROTO_MAINTENANCE_H
#define REGENT_PROTO_MAINTENANCE_H

#include "fsm/command.h"
#include "proto/command.pb-c.h"
#include "proto/snapshot_record.h"

/* These pack 'm' with 'c' as its part, as fields_pack(). */
int maintenance_encode(const Regent__Command__Command *m, const struct fsm_cmd_maintenance *c, void **data,
                       size_t *size);
int ack_encode(const Regent__Command__Command *m, const struct fsm_cmd_ack *c, void **data, size_t *size);
int stopped_encode(const Regent__Command__Command *m, const struct fsm_cmd_stopped *c, void **data, size_t *size);
void stopped_decode(struct fields *f, const Regent__Command__Stopped *m, struct fsm_cmd_stopped *c);
void maintenance_decode(struct fields *f, const Regent__Command__Maintenance *m, struct fsm_cmd_maintenance *c);

/* Fills 'm', which borrows from 'window', and returns it. NULL without a window, as in all states of version 1. */
Regent__Snapshot__Window *window_write(Regent__Snapshot__Window *m, const struct fsm_window *window);
/* 'm' may be NULL. */
void window_read(struct fields *f, const Regent__Snapshot__Window *m, struct fsm_window *window);

#endif
