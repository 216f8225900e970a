/* What a manager and the service regent-host-add say to each other on its socket.
 *
 * The manager sends one line, "check CLUSTER HOST" or "add CLUSTER HOST". The service sends what the command prints, as
 * lines of ASCII, then a NUL and one byte with its exit code. A line "@progress DONE TOTAL" counts the steps, and is
 * not shown. The command prints those when REGENT_REPORT_PROGRESS is set. */
#ifndef REGENT_MANAGER_HTTP_HOST_REQUEST_H
#define REGENT_MANAGER_HTTP_HOST_REQUEST_H

#include "deploy/configure/answers.h"

enum {
    HOST_WORD_SIZE = ANSWERS_NAME_MAX + 1 + FSM_ADDRESS_SIZE,
    HOST_LINE_SIZE = 8 + FSM_NAME_SIZE + HOST_WORD_SIZE,
};

/* Neither text can have a blank, or begin with "-". */
struct host_request {
    char cluster[FSM_NAME_SIZE];
    char host[HOST_WORD_SIZE]; /* [NAME=]ADDRESS */
    bool is_dry;
};

/* Checks and takes the two texts. -EINVAL: 'e' says which is wrong. */
int host_request_take(struct host_request *r, const char *cluster, const char *host, struct err *e) MUST_CHECK;
void host_request_print(const struct host_request *r, char line[HOST_LINE_SIZE]);
/* Likewise of a line, which is changed. */
int host_request_parse(struct host_request *r, char *line, struct err *e) MUST_CHECK;

#endif
