/* Doubts between structs and messages. Private to proto/. */
#ifndef REGENT_PROTO_DOUBT_H
#define REGENT_PROTO_DOUBT_H

#include "fsm/command.h"
#include "proto/command.pb-c.h"
#include "proto/fields.h"
#include "proto/snapshot.pb-c.h"

/* Packs the command whose other fields are in 'm'. */
int doubt_encode(const Regent__Command__Command *m, const struct fsm_cmd_doubt *c, void **data, size_t *size);
void doubt_decode(struct fields *f, const Regent__Command__Doubt *m, struct fsm_cmd_doubt *c);

/* Fills 'm', which borrows the text, and returns it; NULL when there is no doubt. */
Regent__Snapshot__Doubt *doubt_write(Regent__Snapshot__Doubt *m, const struct fsm_doubt *d);
/* 'm' may be NULL. */
void doubt_read(struct fields *f, const Regent__Snapshot__Doubt *m, struct fsm_doubt *d);

#endif
