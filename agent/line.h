/* Frames over mutual TLS, blocking and with deadlines: to a manager, or to another agent. */
#ifndef REGENT_AGENT_LINE_H
#define REGENT_AGENT_LINE_H

#include "lib/net/frame.h"
#include "proto/client/wire.h"

struct line {
    struct wire wire;
    struct tls_identity peer;
    int64_t patience_ms; /* For a handshake, a send, and the rest of a frame that has begun. */
};

/* A closed line. */
void line_init(struct line *line, int64_t patience_ms);
void line_close(struct line *line);
static inline bool line_is_open(const struct line *line)
{
    return line->wire.fd >= 0;
}

/* Returns a listening socket, or negative errno. 'key': of that address in agent.yaml. */
int line_listen(const char *address, const char *key, struct err *e) MUST_CHECK;

/* These close the line when they fail. */
int line_dial(struct line *line, struct tls *tls, const char *address, enum frame_protocol protocol,
              struct err *e) MUST_CHECK;
/* Takes over an accepted socket that does not block. */
int line_accept(struct line *line, struct tls *tls, int fd, struct err *e) MUST_CHECK;
int line_send(struct line *line, const struct frame_header *header, const void *body, struct err *e) MUST_CHECK;

/* header->body_size says how much 'body' holds, and is then the size of the frame. -ETIMEDOUT: no frame has begun
 * within 'wait_ms', and the line stays open. */
int line_receive(struct line *line, int64_t wait_ms, struct frame_header *header, void *body, struct err *e) MUST_CHECK;

#endif
