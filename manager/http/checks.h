/* The health checks of proxies: HTTP with the paths of Patroni, and HAProxy's agent check. plan/traffic.h judges.
 *
 * They need no leader and no login, and are answered at once from this manager's memory. */
#ifndef REGENT_MANAGER_HTTP_CHECKS_H
#define REGENT_MANAGER_HTTP_CHECKS_H

#include "manager/http/http.h"
#include "model/view.h"

enum { CHECKS_LINE_SIZE = 256 };

struct checks_world {
    const struct fsm_state *state;
    bool has_leader;
    void *ctx;
    const struct view *(*view)(void *ctx, uint8_t cluster); /* As observe_view(). */
    void (*note_proxy)(void *ctx, uint8_t cluster, uint8_t server, bool holds); /* As observe_note_proxy(). */
};

/* Answers the request if its path is that of a check. */
bool checks_answer(const struct checks_world *world, struct http *http, const struct http_request *request);

/* The reply, with its newline, to the line of an agent check: "CLUSTER/SERVER/primary", ".../replica?lag=10s". */
void checks_reply(const struct checks_world *world, const char *line, char reply[CHECKS_LINE_SIZE]);

/* Logs what is wrong with a check, twice a minute at most: a proxy shows its operator no more than "down". */
void checks_log_wrong(const char *text);

#endif
