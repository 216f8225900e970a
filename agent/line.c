/* Frames over mutual TLS: line.h. */
#include "agent/line.h"

#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>

#include "fsm/state.h"
#include "lib/clock.h"
#include "lib/net/address.h"

static struct mono deadline_of(const struct line *line)
{
    return mono_add_ms(clock_mono(), line->patience_ms);
}

void line_init(struct line *line, int64_t patience_ms)
{
    *line = (struct line){.patience_ms = patience_ms};
    wire_init(&line->wire);
}

void line_close(struct line *line)
{
    wire_close(&line->wire);
}

int line_dial(struct line *line, struct tls *tls, const char *address, enum frame_protocol protocol, struct err *e)
{
    int rv = wire_open_tcp(&line->wire, address, false, deadline_of(line), e);
    if (rv != 0) return rv;
    rv = wire_shake_hands(&line->wire, tls_connect_new(tls, protocol), &line->peer, deadline_of(line), e);
    return rv == 0 ? 0 : err_wrap(e, rv, "%s", address);
}

int line_listen(const char *address, const char *key, struct err *e)
{
    int fd = address_listen(address, 8);
    MUST(fd != -EBADMSG);
    if (fd == -ENXIO) return err_set(e, -EINVAL, "%s %s is no address of this host", key, address);
    return fd >= 0 ? fd : err_errno(e, fd, "cannot listen on %s (%s)", address, key);
}

int line_accept(struct line *line, struct tls *tls, int fd, struct err *e)
{
    line_close(line);
    line->wire.fd = fd;
    return wire_shake_hands(&line->wire, tls_accept_new(tls), &line->peer, deadline_of(line), e);
}

int line_send(struct line *line, const struct frame_header *header, const void *body, struct err *e)
{
    uint8_t head[FRAME_HEADER_SIZE];
    frame_header_write(head, header);
    int rv = wire_send(&line->wire, head, sizeof head, deadline_of(line), e);
    return rv != 0 ? rv : wire_send(&line->wire, body, header->body_size, deadline_of(line), e);
}

static int receive_rest(struct line *line, uint8_t *to, size_t size, struct err *e)
{
    for (size_t done = 0; done < size;) {
        ssize_t n = wire_receive(&line->wire, to + done, size - done, deadline_of(line), e);
        if (n < 0) {
            line_close(line);
            return n == -ETIMEDOUT ? err_set(e, -ECONNRESET, "the other side has stalled") : (int)n;
        }
        done += (size_t)n;
    }
    return 0;
}

int line_receive(struct line *line, int64_t wait_ms, struct frame_header *header, void *body, struct err *e)
{
    uint8_t head[FRAME_HEADER_SIZE];
    uint32_t room = header->body_size;
    ssize_t n = wire_receive(&line->wire, head, sizeof head, mono_add_ms(clock_mono(), wait_ms), e);
    if (n < 0) return (int)n;
    int rv = receive_rest(line, head + n, sizeof head - (size_t)n, e);
    if (rv != 0) return rv;
    if (frame_header_read(header, head) == 0 && header->body_size <= room) {
        return receive_rest(line, body, header->body_size, e);
    }
    line_close(line);
    return err_set(e, -EPROTO, "the other side sends a frame that is too long");
}
