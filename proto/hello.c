/* The managers' hello: see the header. Its encoder and decoder are made from the tags of hello.proto. */
#include "proto/hello.h"

#include <errno.h>

#include "fsm/version.h"
#include "lib/base/text.h"
#include "proto/hello.fields.h"

struct hello hello_own(uint64_t id)
{
    struct hello hello = {.manager_id = id, .version_min = FSM_VERSION_MIN, .version_max = FSM_VERSION_MAX};

    (void)TEXT_COPY(hello.program, REGENT_VERSION);
    return hello;
}

void check_hello_versions(struct fields *f, const Regent__Hello__Hello *m, struct hello *s)
{
    (void)m;
    if (s->version_min < FSM_VERSION_FIRST || s->version_max < s->version_min) {
        fields_fail(f, -EPROTO, "the range of versions", "is none");
    }
}
