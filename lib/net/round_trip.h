/* The round trip of a TCP connection, as the kernel has measured it. That needs nothing of the other side, and does not
 * count its disk or a pause of its process. Behind a proxy it is the round trip to that proxy.
 *
 * Time limits are chosen for one network; between regions they grow by some round trips. No safety rests on that. */
#ifndef REGENT_LIB_NET_ROUND_TRIP_H
#define REGENT_LIB_NET_ROUND_TRIP_H

#include <stdint.h>

enum {
    ROUND_TRIP_FAR_MS = 5,    /* A shorter one is within a site, and changes nothing. */
    ROUND_TRIP_MAX_MS = 1000, /* No time limit grows for more. */
};

/* In ms, rounded; -1: 'fd' is no TCP connection. */
int64_t round_trip_ms(int fd);

/* What a time limit has to allow for one round trip of 'ms': 0 within a site, and when it is not known. */
static inline uint32_t round_trip_allowance_ms(int64_t ms)
{
    if (ms < ROUND_TRIP_FAR_MS) return 0;
    return ms < ROUND_TRIP_MAX_MS ? (uint32_t)ms : ROUND_TRIP_MAX_MS;
}

#endif
