/* Verifications between structs and messages. Private to proto/. */
#ifndef REGENT_PROTO_VERIFY_H
#define REGENT_PROTO_VERIFY_H

#include "fsm/command.h"
#include "proto/command.pb-c.h"
#include "proto/fields.h"
#include "proto/snapshot.pb-c.h"

/* Packs the command whose other fields are in 'm'. */
int verify_encode(const Regent__Command__Command *m, const struct fsm_cmd_verify *c, void **data, size_t *size);
void verify_decode(struct fields *f, const Regent__Command__Verify *m, struct fsm_cmd_verify *c);

/* Each fills 'm', which borrows the texts, and returns it; NULL when the struct is all zero. */
Regent__Snapshot__Verify *verify_write(Regent__Snapshot__Verify *m, const struct fsm_verify *v);
Regent__Command__Difference *difference_write(Regent__Command__Difference *m, const struct fsm_difference *d);
/* 'm' may be NULL. */
void verify_read(struct fields *f, const Regent__Snapshot__Verify *m, struct fsm_verify *v);
void difference_read(struct fields *f, const Regent__Command__Difference *m, struct fsm_difference *d);

#endif
