/* The round trip of a TCP connection: round_trip.h. */
#include "lib/net/round_trip.h"

#include <linux/tcp.h>
#include <netinet/in.h>
#include <sys/socket.h>

enum { DELAYED_ACK_US = 50000 }; /* The receiver may hold an acknowledgement back for so long. */

/* The least one is steady, but is kept for minutes: a route that has become longer shows in the average first. */
int64_t round_trip_ms(int fd)
{
    struct tcp_info info = {0};
    socklen_t size = sizeof info;
    if (getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &size) != 0 || info.tcpi_min_rtt == UINT32_MAX) return -1;
    int64_t least_us = info.tcpi_min_rtt, lately_us = (int64_t)info.tcpi_rtt - DELAYED_ACK_US;
    return ((least_us > lately_us ? least_us : lately_us) + 500) / 1000;
}
