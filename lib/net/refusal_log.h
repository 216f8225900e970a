/* Remembers which refusals were logged. A peer that is refused for the same reason at each attempt (an old member that
 * retries for days) is logged once, then every REFUSAL_LOG_AGAIN_MS with the number of times, and at once when the
 * reason changes or when it was admitted meanwhile.
 *
 * Pure: no clock, no memory of its own. At most REFUSAL_LOG_MAX pairs are known; the one logged longest ago is replaced
 * by a new one. */
#ifndef REGENT_REFUSAL_LOG_H
#define REGENT_REFUSAL_LOG_H

#include <stdint.h>

enum { REFUSAL_LOG_MAX = 64, REFUSAL_LOG_AGAIN_MS = 600 * 1000 };

/* All zeros: nothing was logged. Times are those of one clock that never goes back. */
struct refusal_log {
    struct refusal_log_entry {
        uint64_t who, what; /* Digests. Both 0: this entry is free. */
        uint64_t at_ms;     /* When it was logged. */
        uint32_t since_n;   /* How often it happened since. */
    } entries[REFUSAL_LOG_MAX];
};

/* 'what' has happened with 'who' (digests that are not both 0). True: log it; '*again_n' is how often it has happened
 * since it was last logged. */
bool refusal_log_is_due(struct refusal_log *refusals, uint64_t who, uint64_t what, uint64_t now_ms, uint32_t *again_n);

/* 'who' was admitted: its next refusal is logged. */
void refusal_log_forget(struct refusal_log *refusals, uint64_t who);

#endif
