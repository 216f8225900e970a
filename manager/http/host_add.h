/* `host add` in the API. It needs root's SSH key, so the manager only asks the service regent-host-add on its own host,
 * and keeps what the last run has printed (docs/operate/dashboard.md).
 *
 * Failure modes: the socket is off, or a run is under way (refused); the service ends without a result (the outcome is
 * unknown); the manager ends (the service continues). Nothing here waits. Loop thread only. */
#ifndef REGENT_MANAGER_HTTP_HOST_ADD_H
#define REGENT_MANAGER_HTTP_HOST_ADD_H

#include <jansson.h>

#include "lib/base/mtime.h"
#include "manager/http/host_request.h"

enum { HOST_OUTPUT_SIZE = 32 << 10 };

enum host_add_state { HOST_ADD_NONE, HOST_ADD_RUNNING, HOST_ADD_ENDED, HOST_ADD_UNKNOWN };

struct host_add {
    const char *socket; /* Its path. */
    enum host_add_state state;
    int fd; /* While it runs. */
    uint64_t id;
    struct host_request request;
    char user[FSM_NAME_SIZE];
    struct mono read_at, give_up_at;
    char output[HOST_OUTPUT_SIZE]; /* Its end, when it is longer. */
    size_t output_len;
    unsigned steps_done, steps_total;
    bool is_cut, is_code_next;
    int exit_code;
};

/* Begins a run, unless the last one has this 'id'. -EBUSY: another one runs. -ENOTCONN: the service is off. */
int host_add_begin(struct host_add *h, const struct host_request *request, const char *user, uint64_t id,
                   struct err *e) MUST_CHECK;
/* Whether the service is on, and the last run. */
json_t *host_add_report(const struct host_add *h);
/* Once a round. Returns when it wants the next one, or MONO_NEVER. */
struct mono host_add_run(struct host_add *h);
void host_add_fini(struct host_add *h);

#endif
