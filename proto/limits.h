/* Limits between arrays and messages. Private to proto/. */
#ifndef REGENT_PROTO_LIMITS_H
#define REGENT_PROTO_LIMITS_H

#include "fsm/command.h"
#include "proto/command.pb-c.h"
#include "proto/fields.h"

/* For a command, a request or the head of a snapshot. */
Regent__Command__Limits limits_message(const uint32_t values[FSM_LIMITS_N]);
/* As proto_command_encode(), for a head 'm'. */
int limits_encode(const Regent__Command__Command *m, const struct fsm_cmd_limits *c, void **data, size_t *size);
/* 'm' may be NULL. The state machine judges the values. */
void limits_read(struct fields *f, const Regent__Command__Limits *m, uint32_t values[FSM_LIMITS_N]);

#endif
