/* /throttle, for gh-ost and batch jobs. Like the checks it needs no leader and no login. plan/throttle.h judges. */
#ifndef REGENT_MANAGER_HTTP_THROTTLE_H
#define REGENT_MANAGER_HTTP_THROTTLE_H

#include "manager/http/checks.h"

/* Answers the request if it has that path. */
bool throttle_answer(const struct checks_world *world, struct http *http, const struct http_request *request);

#endif
