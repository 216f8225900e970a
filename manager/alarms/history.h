/* The last 24 hours of each server, a minute a value: lag, commits, connections, free space.
 *
 * Each manager keeps what it has seen itself, and only the leader hears the agents. It is no part of the replicated
 * state: the file is a cache, and one that cannot be read is replaced. Loop thread only. */
#ifndef REGENT_MANAGER_ALARMS_HISTORY_H
#define REGENT_MANAGER_ALARMS_HISTORY_H

#include <jansson.h>

#include "fsm/state.h"

enum { HISTORY_MINUTES = 24 * 60 };

/* One look at a server. -1: not known. */
struct history_sample {
    int64_t lag_ms, connections, free_bytes;
    int64_t transactions; /* All that it has executed. */
};

struct history;

/* NULL when memory is out. */
struct history *history_new(void);
void history_free(struct history *history);

/* Adds a sample to the minute of 'now'. */
void history_add(struct history *history, const char *cluster, const char *server, struct wall now,
                 const struct history_sample *sample);
/* Forgets the servers that are not declared. */
void history_sweep(struct history *history, const struct fsm_state *state);
/* {cluster, server, start, step_s, lag_ms:[], commits:[], connections:[], free_mb:[]}, up to the minute of 'now'. */
json_t *history_json(const struct history *history, const char *cluster, const char *server, struct wall now);

/* All of it as the bytes of a file, to be freed. NULL: it is empty, or memory is out. */
void *history_pack(const struct history *history, size_t *size);
/* Takes such bytes into an empty history. False when they are none. */
bool history_unpack(struct history *history, const void *data, size_t size);
/* The greatest size of such a file. */
size_t history_file_max(void);

#endif
