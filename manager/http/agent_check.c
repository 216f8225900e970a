/* One connection of HAProxy's agent check: a line comes, a line goes back. */
#include <stdlib.h>
#include <string.h>

#include "manager/http/api_private.h"

struct agent_check {
    struct api_port *port;
    size_t len;
    bool is_answered;
    char line[CHECKS_LINE_SIZE];
};

static void answer(struct agent_check *a, struct conn *conn)
{
    const struct api_hooks *hooks = &a->port->api->hooks;
    struct checks_world world;
    char reply[CHECKS_LINE_SIZE];
    hooks->checks_world(hooks->serve.arg, &world);
    checks_reply(&world, a->line, reply);
    a->is_answered = true;
    if (conn_write(conn, reply, strlen(reply)) == 0) conn_finish(conn, "it was answered");
}

static void on_bytes(void *arg, struct conn *conn, const uint8_t *data, size_t size)
{
    struct agent_check *a = arg;
    for (size_t i = 0; i < size && !a->is_answered; i++) {
        if (data[i] == '\n' || data[i] == '\r' || a->len == sizeof a->line - 1) answer(a, conn);
        else a->line[a->len++] = (char)data[i];
    }
}

static void on_closed(void *arg, struct conn *conn, const char *why)
{
    struct agent_check *a = arg;
    (void)conn;
    (void)why;
    if (!a->is_answered && a->len > 0)
        checks_log_wrong("an agent check has sent no whole line: end agent-send with \\n");
    a->port->clients_n--;
    free(a);
}

void api_take_agent_check(struct api_port *port, struct conn *conn)
{
    struct agent_check *a = calloc(1, sizeof *a);
    if (a == NULL) {
        conn_close(conn, "out of memory");
        return;
    }
    a->port = port;
    port->clients_n++;
    conn_set_hooks(conn, &(struct conn_hooks){.arg = a, .bytes = on_bytes, .closed = on_closed});
    conn_set_deadline(conn, CONN_HANDSHAKE_MS, CONN_NOT_REFUSED, "no whole line came");
}
