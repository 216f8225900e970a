/* How long a report of another manager was under way. PURE.
 *
 * A report contains the age of each observation at the time of sending. A report that was delayed in the network, or in
 * a socket whose reader was paused, must not count as fresh: a master that was lost then may work again (S6). The
 * clocks of two hosts cannot be compared, but their difference is the same for all reports of one connection, up to
 * their drift: the least recent difference belongs to a report that arrived at once, and a greater one shows the delay.
 * The first message has nothing to be compared with; it was sent after the connection began, so its delay counts from
 * there (with TLS its sender needs our answer before it can send). That is the hello, which is sent at once: the first
 * report may be sent hours later, and would seem to have been under way for as long.
 *
 * Failure modes: a clock that jumps, or drifts, counts as delay for two REPORT_DELAY_WINDOW_MS at most. */
#ifndef REGENT_MANAGER_GROUP_REPORT_DELAY_H
#define REGENT_MANAGER_GROUP_REPORT_DELAY_H

#include "lib/base/mtime.h"

enum { REPORT_DELAY_WINDOW_MS = 5000 };

/* Of one connection. */
struct report_delay {
    struct mono begun; /* The connection, by our clock. */
    struct mono since; /* The window; not set: nothing came yet. */
    int64_t least_us[2]; /* Our clock less the sender's: in this window, and in the one before. */
};

/* The connection began at 'begun'. */
void report_delay_begin(struct report_delay *delay, struct mono begun);

/* The greatest possible delay, in ms, of a report that was sent at 'sent' by its sender's clock and arrived 'now'. 0
 * when 'sent' is not set (from a manager that does not send it). */
int64_t report_delay_late_ms(struct report_delay *delay, struct mono sent, struct mono now);

#endif
