/* The manager's side of regent-host-add: host_add.h. */
#include "manager/http/host_add.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "lib/base/text.h"
#include "lib/clock.h"
#include "lib/log.h"
#include "manager/ops/report.h"

enum {
    READ_MS = 100,
    GIVE_UP_MS = 2 * 3600 * 1000, /* Long after the service's own limit. */
};

static const char *const states[] = {
    [HOST_ADD_RUNNING] = "running", [HOST_ADD_ENDED] = "ended", [HOST_ADD_UNKNOWN] = "unknown"};

static int explain(const struct host_add *h, int code, struct err *e)
{
    if (code == ENOENT || code == ECONNREFUSED)
        return err_set(e, -ENOTCONN, "regent-host-add.socket is off on the host of this manager");
    return err_set(e, -ENOTCONN, "this manager cannot use %s: %s", h->socket, strerror(code));
}

/* A local socket connects at once or not at all, and has room for one line. Returns it, or a negative errno. */
static int send_request(const char *path, const struct host_request *request)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    char line[HOST_LINE_SIZE];
    if (!TEXT_COPY(address.sun_path, path)) return -ENAMETOOLONG;
    host_request_print(request, line);
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0) return -errno;
    bool is_connected = connect(fd, (struct sockaddr *)&address, sizeof address) == 0;
    if (is_connected && send(fd, line, strlen(line), MSG_NOSIGNAL) >= 0) return fd;
    int rv = -errno;
    (void)close(fd);
    return rv;
}

int host_add_begin(struct host_add *h, const struct host_request *request, const char *user, uint64_t id,
                   struct err *e)
{
    if (h->state != HOST_ADD_NONE && h->id == id) return 0;
    if (h->state == HOST_ADD_RUNNING) {
        return err_set(e, -EBUSY, "%s is being %s for %s: wait until that has ended", h->request.host,
                       h->request.is_dry ? "checked" : "added", h->user);
    }
    int fd = send_request(h->socket, request);
    if (fd < 0) return explain(h, -fd, e);
    *h = (struct host_add){.socket = h->socket, .state = HOST_ADD_RUNNING, .fd = fd, .id = id, .request = *request,
                           .give_up_at = mono_add_ms(clock_mono(), GIVE_UP_MS)};
    (void)TEXT_COPY(h->user, user);
    /* Also a dry run: root connects to that address. */
    log_info("api.change", "user=%s command=\"host add\" cluster=\"%s\" host=\"%s\" dry_run=%d status=202", user,
             request->cluster, request->host, request->is_dry);
    return 0;
}

static void end(struct host_add *h, enum host_add_state state)
{
    (void)close(h->fd);
    h->state = state;
    log_info("api.host_add", "host=\"%s\" state=%s exit_code=%d", h->request.host, states[state],
             state == HOST_ADD_ENDED ? h->exit_code : -1);
}

/* Drops the older half, up to the end of a line. */
static void make_room(struct host_add *h)
{
    const char *half = h->output + h->output_len / 2, *over = h->output + h->output_len;
    const char *line_end = memchr(half, '\n', (size_t)(over - half)), *kept = line_end != NULL ? line_end + 1 : half;
    h->output_len = (size_t)(over - kept);
    memmove(h->output, kept, h->output_len);
    h->is_cut = true;
}

/* Takes the line that has just ended out of the output, if it counts the steps. */
static void take_progress(struct host_add *h)
{
    const char *before = memrchr(h->output, '\n', h->output_len - 1);
    size_t start = before != NULL ? (size_t)(before + 1 - h->output) : 0;
    char buffer[32];
    struct text line = TEXT_ON(buffer);
    unsigned done, total;
    text_add_bytes(&line, h->output + start, h->output_len - start);
    if (sscanf(buffer, "@progress %3u %3u", &done, &total) != 2) return;
    h->steps_done = done;
    h->steps_total = total;
    h->output_len = start;
}

static void take_byte(struct host_add *h, unsigned char byte)
{
    if (h->is_code_next) {
        h->exit_code = byte;
        end(h, HOST_ADD_ENDED);
    } else if (byte == '\0') {
        h->is_code_next = true;
    } else {
        if (h->output_len == sizeof h->output) make_room(h);
        h->output[h->output_len++] = byte < 0x80 ? (char)byte : '?';
        if (byte == '\n') take_progress(h);
    }
}

struct mono host_add_run(struct host_add *h)
{
    if (h->state != HOST_ADD_RUNNING) return MONO_NEVER;
    unsigned char bytes[HOST_OUTPUT_SIZE];
    struct mono now = clock_mono();
    if (mono_before(now, h->read_at)) return h->read_at;
    h->read_at = mono_add_ms(now, READ_MS);
    ssize_t n = recv(h->fd, bytes, sizeof bytes, 0);
    if (n == 0 || (n < 0 && errno != EAGAIN) || !mono_before(now, h->give_up_at)) end(h, HOST_ADD_UNKNOWN);
    for (ssize_t i = 0; i < n && h->state == HOST_ADD_RUNNING; i++) take_byte(h, bytes[i]);
    return h->read_at;
}

static json_t *report_run(const struct host_add *h)
{
    if (h->state == HOST_ADD_NONE) return json_null();
    return json_pack("{s:o, s:s, s:s, s:s, s:b, s:s, s:o, s:s%, s:b, s:i, s:i}",
                     "id", json_sprintf("%016" PRIx64, h->id),
                     "user", h->user, "cluster", h->request.cluster, "host", h->request.host, "dry_run",
                     h->request.is_dry, "state", states[h->state], "exit_code",
                     h->state == HOST_ADD_ENDED ? json_integer(h->exit_code) : json_null(), "output", h->output,
                     h->output_len, "cut", h->is_cut, "steps_done", (int)h->steps_done, "steps_total",
                     (int)h->steps_total);
}

/* It only looks at the file, for a connection would start a process of root. */
json_t *host_add_report(const struct host_add *h)
{
    struct err e = {0};
    bool is_on = access(h->socket, W_OK) == 0;
    if (!is_on) (void)explain(h, errno, &e);
    return json_pack("{s:b, s:o, s:o}", "possible", is_on, "reason", report_string(e.text), "run", report_run(h));
}

void host_add_fini(struct host_add *h)
{
    if (h->state == HOST_ADD_RUNNING) (void)close(h->fd);
}
