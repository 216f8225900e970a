/* Measures the applier of one replica from successive probes, and derives the time that its backlog needs. PURE.
 *
 * An applier shows its full speed only while it is behind. One that keeps up shows a lower bound. */
#ifndef REGENT_PLAN_BACKLOG_H
#define REGENT_PLAN_BACKLOG_H

#include "model/view.h"

enum { BACKLOG_MARKS_MAX = 32 };

/* A point in the stream of transactions, and when the receiver or the applier was seen there. */
struct backlog_mark {
    struct mono at;
    double transactions;
    double bytes; /* -1: it was received before the first probe. */
};

/* Sums of work and of its time, in which older samples fade. */
struct backlog_speed {
    struct mono at; /* Of the last sample. */
    double transactions, ms;
    double bytes, bytes_ms; /* Of the samples whose size is known. */
};

/* Begins zeroed. */
struct backlog_meter {
    double received_bytes;
    unsigned marks_n;
    struct backlog_mark marks[BACKLOG_MARKS_MAX]; /* Of the receiver, the oldest first. */
    struct backlog_mark applier;                  /* The beginning of the next sample. */
    struct backlog_speed full, light;             /* While it was behind; while it kept up. */
    bool is_paused;                               /* It has work, and has committed nothing for a while. */
    struct mono resumed_at;                       /* The end of the last pause. */
    int64_t usual_pause_ms;                       /* Its length, if pauses recur. */
};

/* Takes the probe 'is', which follows 'was', and fills is->backlog. */
void backlog_note(struct backlog_meter *meter, enum fsm_flavour flavour, const struct view_facts *was,
                  struct view_facts *is, struct mono now);

#endif
