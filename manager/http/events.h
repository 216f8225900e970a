/* The live stream of events, as server-sent events.
 *
 * Each manager sends what it has applied, so a stream outlasts its leader. Streams are written ten times a second at
 * most, and an event is put into words once for all of them: a failover must not wait for its audience. */
#ifndef REGENT_MANAGER_HTTP_EVENTS_H
#define REGENT_MANAGER_HTTP_EVENTS_H

#include "fsm/state.h"
#include "manager/http/http.h"

enum { EVENTS_PERIOD_MS = 100, EVENTS_KEPT = 64 };

struct events_stream {
    char cluster[FSM_NAME_SIZE]; /* Empty: all. */
    uint64_t from_index;
    uint64_t next;               /* The next event to look at, counted as state->events_n. */
    char leader[FSM_NAME_SIZE];  /* As last sent. */
    struct mono written_at;
};

/* What the streams of one pass share. All zero at first. */
struct events_pass {
    const struct fsm_state *state;
    const char *leader; /* Empty: none. */
    unsigned budget;    /* Events that may still be put into words. */
    uint64_t numbers[EVENTS_KEPT];
    char *texts[EVENTS_KEPT];
};

/* Begins a pass over the streams, and ends it. */
void events_begin(struct events_pass *pass, const struct fsm_state *state, const char *leader);
void events_end(struct events_pass *pass);
/* Sends what is new, as far as the client takes it. */
void events_send(struct events_pass *pass, struct events_stream *stream, struct http *http);

#endif
