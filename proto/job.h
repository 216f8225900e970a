/* Jobs of agents, in commands, requests and snapshots. Private to proto/. */
#ifndef REGENT_PROTO_JOB_H
#define REGENT_PROTO_JOB_H

#include "fsm/command.h"
#include "proto/command.pb-c.h"
#include "proto/snapshot_record.h"

/* The message borrows from 'c'. */
Regent__Command__Job job_message(const struct fsm_cmd_job *c);
/* Packs 'm' with 'c' as its part, as fields_pack(). */
int job_encode(const Regent__Command__Command *m, const struct fsm_cmd_job *c, void **data, size_t *size);
void job_decode(struct fields *f, const Regent__Command__Job *m, struct fsm_cmd_job *c);

/* Fills 'm', which borrows from 'job', and returns it. NULL without a job, as in all states of version 1. */
Regent__Snapshot__Job *job_write(Regent__Snapshot__Job *m, const struct fsm_job *job);
/* 'm' may be NULL. */
void job_read(struct fields *f, const Regent__Snapshot__Job *m, struct fsm_job *job);

#endif
