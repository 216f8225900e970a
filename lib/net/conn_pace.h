/* Limits how often one address may cause a TLS handshake, which costs the loop thread about a millisecond, in which no
 * command is committed. The API limits the guessing of tokens in the same way.
 *
 * Each failed handshake adds CONN_PACE_SLOT_MS to the debt of its address, and the debt shrinks with time. An address
 * with a small debt (up to CONN_PACE_BURST failures) is never delayed. An address with a greater debt may begin one
 * handshake each CONN_PACE_SLOT_MS: the others queue for at most CONN_PACE_WAIT_MS, and a handshake that would have to
 * wait longer is refused at once. Clients that share the address (one host, one NAT) wait in the same queue; other
 * addresses are not delayed at all. For IPv6 the first 64 bits count as the address: a host has all addresses behind
 * them.
 *
 * Pure: no clock, no memory of its own. At most CONN_PACE_ADDRESSES are known; the one with the least debt is replaced
 * by a new one. */
#ifndef REGENT_CONN_PACE_H
#define REGENT_CONN_PACE_H

#include <stdint.h>

enum {
    CONN_PACE_ADDRESSES = 64,
    CONN_PACE_SLOT_MS = 200,
    CONN_PACE_BURST = 8,
    CONN_PACE_WAIT_MS = 1600, /* Well within CONN_HANDSHAKE_MS, which runs meanwhile. */
};

struct sockaddr_storage;

/* All zeros: no handshake has failed. Times are those of one clock that never goes back. */
struct conn_pace {
    struct conn_pace_address {
        uint8_t key[9];    /* Family, then the address or its first 64 bits. Family 0: this entry is free. */
        uint64_t free_ms;  /* When the debt is zero. */
        uint64_t slot_ms;  /* When the next handshake may begin. */
    } addresses[CONN_PACE_ADDRESSES];
};

/* Asks for a handshake with 'from'. Returns in how many milliseconds it may begin (0: at once), or -EBUSY: not within
 * CONN_PACE_WAIT_MS. */
int conn_pace_take(struct conn_pace *pace, const struct sockaddr_storage *from, uint64_t now_ms);

/* Reports a failed handshake with 'from'. */
void conn_pace_failed(struct conn_pace *pace, const struct sockaddr_storage *from, uint64_t now_ms);

#endif
