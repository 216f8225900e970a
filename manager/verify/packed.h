/* Queries and their answers as the bodies of frames: texts, each with its NUL. The readers take hostile bytes. */
#ifndef REGENT_MANAGER_VERIFY_PACKED_H
#define REGENT_MANAGER_VERIFY_PACKED_H

#include "manager/verify/query.h"

/* It borrows the bytes. The reader has to find 'query.t'. */
struct packed_query {
    struct query query;
    const char *schema, *name;
    uint64_t fingerprint;
    uint32_t deadline_ms;
    const char *keys[QUERY_KEYS_MAX];
};

/* The body has 'to->len' bytes, unless 'to' is cut. */
void packed_write_query(const struct query *q, uint32_t deadline_ms, struct text *to);
bool packed_read_query(struct packed_query *to, const char *body, size_t size);
/* The outcome of the session's last request. */
void packed_write_answer(const struct session *s, struct text *to);
bool packed_read_answer(struct session *s, const char *body, size_t size);

#endif
