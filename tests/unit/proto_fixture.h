/* What the tests of commands, snapshots and observations as bytes share. */
#ifndef REGENT_TESTS_PROTO_FIXTURE_H
#define REGENT_TESTS_PROTO_FIXTURE_H

#include <errno.h>
#include <protobuf-c/protobuf-c.h>
#include <string.h>

#include "proto/convert.h"
#include "tests/unit/fsm_fixture.h"

/* Fills a text to its end, so that a copy that is one short or one long shows. */
#define FILL(array) fill_text((array), sizeof(array))
static inline void fill_text(char *to, size_t size)
{
    for (size_t i = 0; i + 1 < size; i++) to[i] = (char)('a' + i % 26);
    to[size - 1] = '\0';
}

static inline bool all_zero(const void *data, size_t size)
{
    const uint8_t *p = data;

    /* Each byte equals the next. A state has megabytes, and a loop under the sanitizers takes seconds for them. */
    return size == 0 || (p[0] == 0 && memcmp(p, p + 1, size - 1) == 0);
}

static inline ProtobufCBinaryData bytes(const void *data, size_t size)
{
    return (ProtobufCBinaryData){.len = size, .data = (uint8_t *)(uintptr_t)data};
}

#endif
