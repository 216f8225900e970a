/* Frames over mutual TLS: line.h. */
#include "agent/line.h"

#include <errno.h>
#include <netdb.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "agent/tree.h"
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
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_PASSIVE};
    struct addrinfo *found;
    char host[FSM_ADDRESS_SIZE];
    uint16_t port;
    int one = 1;
    MUST(address_split(address, host, sizeof host, &port) == 0);
    if (getaddrinfo(host, PATH("%u", port), &hints, &found) != 0) {
        return err_set(e, -EINVAL, "%s %s is no address of this host", key, address);
    }
    int fd = socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    bool listens = fd >= 0 && setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof one) == 0 &&
                   bind(fd, found->ai_addr, found->ai_addrlen) == 0 && listen(fd, 8) == 0;
    int rv = listens ? fd : err_errno(e, -errno, "cannot listen on %s (%s)", address, key);
    if (!listens && fd >= 0) close(fd);
    freeaddrinfo(found);
    return rv;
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
