/* A manager's hello to the leader: the version of its program, and the format versions that it speaks
 * (fsm/version.h). */
#ifndef REGENT_PROTO_HELLO_H
#define REGENT_PROTO_HELLO_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/err.h"
#include "lib/base/mtime.h"

enum { HELLO_PROGRAM_SIZE = 32, HELLO_ZONE_SIZE = 64, HELLO_ERROR_SIZE = 256, HELLO_SIZE_MAX = 4096 };

struct hello {
    uint64_t manager_id; /* 0: none. */
    char program[HELLO_PROGRAM_SIZE];
    uint32_t version_min, version_max;
    char users_error[HELLO_ERROR_SIZE]; /* Why it cannot read the users of its API; "": it can. */
    char zone[HELLO_ZONE_SIZE];         /* "": not given. */
    struct mono sent; /* By the sender's clock; not set: unknown. */
    int64_t not_after_s; /* End of the certificate of its connection; not part of the message. 0: no TLS. */
};

/* This program's, for manager 'id'. */
struct hello hello_own(uint64_t id);
/* Packs it; '*data' is malloc'd, the caller frees it. -ENOMEM. */
int hello_encode(const struct hello *hello, void **data, size_t *size) MUST_CHECK;
/* Hostile bytes: -EPROTO with a text, and the output is all zero. Refuses an id of 0 and a range that is none. */
int hello_decode(struct hello *hello, const void *data, size_t size, struct err *e) MUST_CHECK;

#endif
