/* delay_line: the distance between regions, for kernels without netem. Stands alone: no code of Regent.
 *
 *   delay_line JITTER_MS LOSS_PPM NAMESPACE... -- ROUND_TRIP_MS...
 *
 * It makes a TUN device "wan" in each network namespace (a path), prints "ready", and carries IPv4 packets between
 * them: one for x.x.N.x goes to the N-th namespace, counted from 0. The caller gives the devices their addresses. The
 * round trips are those of the pairs 0-1, 0-2, ..., 1-2, ... Each packet waits half of one, and up to JITTER_MS more;
 * as on one route, none overtakes another. Handshakes, refusals and acknowledgements of TCP are packets like any other.
 *
 * A packet that finds its queue full is lost. The devices end with the program. */
#include <errno.h>
#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <poll.h>
#include <sched.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

enum { REGIONS_MAX = 5, QUEUE_MAX = 1024, PACKET_SIZE = 1500, HEADER_SIZE = 20, REGION_AT = 18, MILLION = 1000000 };

struct packet {
    int64_t due_us;
    size_t size;
    uint8_t data[PACKET_SIZE];
};

/* One direction between two regions. */
struct route {
    int64_t delay_us;
    unsigned first, packets_n;
    struct packet packets[QUEUE_MAX];
};

static struct route routes[REGIONS_MAX][REGIONS_MAX];
static struct pollfd devices[REGIONS_MAX];
static unsigned regions_n;
static long jitter_ms, loss_ppm;

static int64_t now_us(void)
{
    struct timespec t;

    clock_gettime(CLOCK_MONOTONIC, &t);
    return (int64_t)t.tv_sec * MILLION + t.tv_nsec / 1000;
}

static bool read_number(const char *text, long *out)
{
    char *end;

    *out = strtol(text, &end, 10);
    return end != text && *end == '\0' && *out >= 0 && *out <= MILLION;
}

/* Returns the device's descriptor, or -1 with errno. */
static int make_device(const char *namespace)
{
    struct ifreq request = {.ifr_name = "wan", .ifr_flags = IFF_TUN | IFF_NO_PI};
    int fd = open(namespace, O_RDONLY | O_CLOEXEC);

    if (fd < 0) return -1;
    int rv = setns(fd, CLONE_NEWNET);
    close(fd);
    fd = rv == 0 ? open("/dev/net/tun", O_RDWR | O_NONBLOCK | O_CLOEXEC) : -1;
    if (fd < 0 || ioctl(fd, TUNSETIFF, &request) == 0) return fd;
    close(fd);
    return -1;
}

static void take_packets(unsigned from)
{
    struct packet p;
    ssize_t n;

    while ((n = read(devices[from].fd, p.data, sizeof p.data)) > 0) {
        if (n < HEADER_SIZE || p.data[0] >> 4 != 4 || p.data[REGION_AT] >= regions_n) continue;
        struct route *r = &routes[from][p.data[REGION_AT]];
        if (r->packets_n == QUEUE_MAX || random() % MILLION < loss_ppm) continue;
        p.size = (size_t)n;
        p.due_us = now_us() + r->delay_us + random() % (jitter_ms * 1000 + 1);
        r->packets[(r->first + r->packets_n++) % QUEUE_MAX] = p;
    }
}

/* Returns when the next packet of the route is due; INT64_MAX: none waits. */
static int64_t deliver(struct route *r, unsigned to)
{
    for (; r->packets_n > 0; r->packets_n--, r->first = (r->first + 1) % QUEUE_MAX) {
        const struct packet *p = &r->packets[r->first];
        if (p->due_us > now_us()) return p->due_us;
        (void)!write(devices[to].fd, p->data, p->size); /* A device that is down loses it. */
    }
    return INT64_MAX;
}

/* Returns when a device has failed. */
static void carry(void)
{
    for (;;) {
        int64_t next_us = now_us() + MILLION;
        for (unsigned from = 0; from < regions_n; from++) {
            if ((devices[from].revents & (POLLERR | POLLNVAL)) != 0) return;
            if (devices[from].revents != 0) take_packets(from);
            for (unsigned to = 0; to < regions_n; to++) {
                int64_t due_us = deliver(&routes[from][to], to);
                if (due_us < next_us) next_us = due_us;
            }
        }
        int64_t wait_us = next_us - now_us();
        if (wait_us < 0) wait_us = 0;
        struct timespec wait = {.tv_sec = wait_us / MILLION, .tv_nsec = wait_us % MILLION * 1000};
        if (ppoll(devices, regions_n, &wait, NULL) < 0 && errno != EINTR) return;
    }
}

static bool read_arguments(int argc, char **argv)
{
    int at = 3;
    long ms;

    if (argc < at || !read_number(argv[1], &jitter_ms) || !read_number(argv[2], &loss_ppm)) return false;
    for (; at < argc && strcmp(argv[at], "--") != 0; at++) regions_n++;
    if (regions_n < 2 || regions_n > REGIONS_MAX) return false;
    for (unsigned a = 0; a < regions_n; a++) {
        for (unsigned b = a + 1; b < regions_n; b++) {
            if (++at >= argc || !read_number(argv[at], &ms)) return false;
            routes[a][b].delay_us = routes[b][a].delay_us = (int64_t)ms * 500;
        }
    }
    return at + 1 == argc;
}

int main(int argc, char **argv)
{
    if (!read_arguments(argc, argv)) {
        (void)fputs("usage: delay_line JITTER_MS LOSS_PPM NAMESPACE... -- ROUND_TRIP_MS...\n", stderr);
        return 2;
    }
    srandom((unsigned)now_us());
    for (unsigned i = 0; i < regions_n; i++) {
        devices[i] = (struct pollfd){.fd = make_device(argv[3 + i]), .events = POLLIN};
        if (devices[i].fd >= 0) continue;
        (void)fprintf(stderr, "delay_line: no device in %s: %s\n", argv[3 + i], strerror(errno));
        return 1;
    }
    (void)puts("ready");
    (void)fflush(stdout);
    carry();
    (void)fputs("delay_line: a device has failed\n", stderr);
    return 1;
}
