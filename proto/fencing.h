/* The policy for fencing and the lease, in commands, requests and snapshots. Private to proto/. */
#ifndef REGENT_PROTO_FENCING_H
#define REGENT_PROTO_FENCING_H

#include "fsm/command.h"
#include "proto/command.pb-c.h"
#include "proto/snapshot_record.h"

/* Fills 'm' and returns it. NULL for the default, as in all of version 1. */
Regent__Command__FencePolicy *policy_write(Regent__Command__FencePolicy *m, const struct fsm_fence_policy *policy);
/* 'm' may be NULL. */
void policy_read(struct fields *f, const Regent__Command__FencePolicy *m, struct fsm_fence_policy *policy);

/* Packs 'm' with 'c' as its part, as fields_pack(). */
int lease_encode(const Regent__Command__Command *m, const struct fsm_cmd_lease *c, void **data, size_t *size);
void lease_decode(struct fields *f, const Regent__Command__Lease *m, struct fsm_cmd_lease *c);

/* Fills 'm', which borrows from 'lease', and returns it. NULL when there never was one. */
Regent__Snapshot__Lease *lease_write(Regent__Snapshot__Lease *m, const struct fsm_lease *lease);
/* 'm' may be NULL. */
void lease_read(struct fields *f, const Regent__Snapshot__Lease *m, struct fsm_lease *lease);

#endif
