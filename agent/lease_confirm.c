/* The failsafe of a lease, on both sides: while no leader answers, the agents of other servers confirm it. F3.
 *
 * The question is a frame with the token of the lease and the name of the cluster. A confirmer agrees unless it has
 * stored the end of that lease; it reads that file after the question has come. */
#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "agent/agent_private.h"
#include "agent/lookup.h"
#include "lib/base/text.h"

enum { CONFIRM_ASK = 1, CONFIRM_YES = 2, CONFIRM_NO = 3 };
enum { PATIENCE_MS = 2000, CALLERS_MAX = 16, LIFE_S = 10, PAUSE_US = 20000 };

static void answer(struct agent *a, int fd)
{
    char cluster[FSM_NAME_SIZE] = "";
    struct frame_header h = {.body_size = sizeof cluster - 1};
    struct err e = {0};
    struct line line;
    uint64_t ended;
    line_init(&line, PATIENCE_MS);
    if (line_accept(&line, a->tls, fd, &e) != 0 || line_receive(&line, PATIENCE_MS, &h, cluster, &e) != 0) return;
    bool agrees = h.type == CONFIRM_ASK && text_equal(cluster, a->config->cluster) &&
                  lease_read_ended(a->config, &ended, &e) == 0 && h.request > ended;
    h = (struct frame_header){.type = agrees ? CONFIRM_YES : CONFIRM_NO, .request = h.request};
    (void)!line_send(&line, &h, NULL, &e);
    line_close(&line);
}

/* A process for each caller, so that one that stalls keeps no master waiting. */
[[noreturn]] void lease_confirm_serve(struct agent *a, int port)
{
    for (unsigned callers_n = 0;;) {
        int fd = accept4(port, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
        while (callers_n > 0 && waitpid(-1, NULL, callers_n < CALLERS_MAX ? WNOHANG : 0) > 0) callers_n--;
        if (fd < 0) {
            (void)usleep(PAUSE_US);
            continue;
        }
        if (tls_files_changed(a->tls)) (void)!tls_reload(a->tls, NULL); /* The agent's loop reports a failure. */
        pid_t pid = subprocess_fork(SUBPROCESS_PLAIN);
        if (pid == 0) {
            close(port);
            (void)alarm(LIFE_S);
            answer(a, fd);
            _exit(0);
        }
        callers_n += pid > 0;
        close(fd);
    }
}

static int ask(struct agent *a, struct line *line, const struct host_confirmer *c, uint64_t token, struct err *e)
{
    const char *cluster = a->config->cluster;
    struct frame_header h = {.type = CONFIRM_ASK, .body_size = (uint32_t)strlen(cluster), .request = token};
    if (lookup_dial(line, a->tls, c->address, FRAME_CONFIRM, e) != 0) return e->code;
    if (!host_is_named(line->peer.name, cluster, c->name)) {
        return err_set(e, -EACCES, "%s is the agent of %s", c->address, line->peer.name);
    }
    if (line_send(line, &h, cluster, e) != 0) return e->code;
    h.body_size = 0;
    if (line_receive(line, line->patience_ms, &h, NULL, e) != 0) return e->code;
    return h.type == CONFIRM_YES && h.request == token ? 0 : err_set(e, -EPERM, "it says that the lease has ended");
}

uint32_t lease_confirm_ask(struct agent *a, const struct host_lease *lease, int64_t patience_ms, struct err *e)
{
    for (uint32_t i = 0; i < lease->confirmers_n; i++) {
        struct line line;
        line_init(&line, patience_ms);
        int rv = ask(a, &line, &lease->confirmers[i], lease->token, e);
        line_close(&line);
        if (rv == 0) continue;
        (void)err_wrap(e, rv, "the agent of %s does not confirm it", lease->confirmers[i].name);
        return i;
    }
    return lease->confirmers_n;
}
