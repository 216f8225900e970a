/* Requests to the leader: forward.h. */
#include "manager/ops/forward.h"

#include <errno.h>
#include <stdlib.h>

#include "lib/base/text.h"
#include "lib/net/stream.h"

enum {
    CONNECT_MS = 700,
    ANSWER_MS = 1500, /* A leader that takes longer may be frozen, and have a successor. */
    IDLE_MS = 30000,  /* Shorter than the leader's, so that no request meets its close. */
};

static void end_line(struct forward_line *line)
{
    const struct forward_line was = *line;
    *line = (struct forward_line){0};
    free(was.unsent);
    if (was.done != NULL) was.done(was.arg, NULL, was.unsent == NULL);
}

static void close_line(struct forward_line *line)
{
    line->address[0] = '\0';
    conn_close(line->conn, "it is not needed any more");
}

static void on_frame(void *arg, struct stream *stream, const struct frame_header *header, const uint8_t *body)
{
    struct forward_line *line = arg;
    forward_done_fn *done = line->done;
    struct client_answer answer;
    struct err e = {0};
    if (done == NULL || header->type != CLIENT_FRAME_ANSWER || header->request != line->number ||
        client_answer_decode(&answer, body, header->body_size, &e) != 0) {
        close_line(line);
        return;
    }
    line->done = NULL;
    stream_set_idle(stream, IDLE_MS);
    done(line->arg, &answer, true);
}

static void on_stream_closed(void *arg, struct stream *stream, const char *why)
{
    (void)stream;
    (void)why;
    end_line(arg);
}

static void send_unsent(struct forward_line *line)
{
    const struct frame_header header = {
        .body_size = (uint32_t)line->unsent_size, .type = CLIENT_FRAME_FORWARDED, .request = ++line->number};
    stream_set_idle(line->stream, ANSWER_MS);
    if (stream_send(line->stream, &header, line->unsent) != 0) close_line(line);
    free(line->unsent);
    line->unsent = NULL;
}

static void on_ready(void *arg, struct conn *conn)
{
    struct forward_line *line = arg;
    line->stream = stream_take(conn, on_frame, on_stream_closed, line);
    if (line->stream != NULL) send_unsent(line);
}

static void on_closed(void *arg, struct conn *conn, const char *why)
{
    (void)conn;
    (void)why;
    end_line(arg);
}

/* An idle line to 'address', else an unused one. Idle lines to a former leader are closed. */
static struct forward_line *find_line(struct forward *f, const char *address)
{
    struct forward_line *unused = NULL;
    for (struct forward_line *line = f->lines; line < f->lines + FORWARD_LINES_MAX; line++) {
        if (line->conn == NULL) unused = line;
        else if (line->done == NULL && text_equal(line->address, address)) return line;
        else if (line->done == NULL) close_line(line);
    }
    return unused;
}

static int dial(struct forward *f, struct forward_line *line, const char *address)
{
    const struct conn_hooks hooks = {.arg = line, .ready = on_ready, .closed = on_closed};
    line->conn = conn_dial(f->net, address, FRAME_CLIENT, &hooks);
    if (line->conn == NULL) return -ENOMEM;
    conn_set_deadline(line->conn, CONNECT_MS, CONN_NOT_REFUSED, "the leader does not answer");
    (void)TEXT_COPY(line->address, address);
    return 0;
}

int forward_send(struct forward *f, const char *address, const struct client_request *request, forward_done_fn *done,
                 void *arg)
{
    struct forward_line *line = find_line(f, address);
    if (line == NULL) return -EAGAIN;
    int rc = client_request_encode(request, &line->unsent, &line->unsent_size);
    if (rc == 0 && line->conn == NULL) rc = dial(f, line, address);
    if (rc != 0) {
        free(line->unsent);
        line->unsent = NULL;
        return rc;
    }
    line->done = done;
    line->arg = arg;
    if (line->stream != NULL) send_unsent(line);
    return 0;
}

void forward_stop(struct forward *f)
{
    for (struct forward_line *line = f->lines; line < f->lines + FORWARD_LINES_MAX; line++)
        if (line->conn != NULL) close_line(line);
}
