/* Salvages (fsm/salvage.h) in commands and snapshots. Private to proto/. */
#ifndef REGENT_PROTO_SALVAGE_H
#define REGENT_PROTO_SALVAGE_H

#include "fsm/command.h"
#include "proto/command.pb-c.h"
#include "proto/snapshot_record.h"

/* Packs 'm' with 'c' as its part, as fields_pack(). */
int salvage_encode(const Regent__Command__Command *m, const struct fsm_cmd_salvage *c, void **data, size_t *size);
void salvage_decode(struct fields *f, const Regent__Command__Salvage *m, struct fsm_cmd_salvage *c);

/* Gives its record to 'add', and returns the result; -ENOENT: the text of a piece is not stored. */
int salvage_write(const struct fsm_salvage *s, int (*add)(void *arg, const Regent__Snapshot__Record *record),
                  void *arg);
/* Appends it to the state. */
void salvage_read(struct snapshot_reader *r, const Regent__Snapshot__Salvage *m);

#endif
