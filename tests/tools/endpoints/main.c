/* endpoints PORT CLUSTERS [TLS_DIR]: simulated MariaDB servers on loopback, for managers that watch many.
 *
 * Cluster N has the servers 127.1.N.1 to 127.1.N.4. They are those of the simulator (tests/sim/mysqld.h), whose answers
 * are compared with a real server's; this program puts them behind TCP. They take the accounts of tests/sim/wire.h with
 * any password, and end the program at a statement that they do not know. With TLS_DIR (certificates.h) they offer TLS.
 *
 * It prints "ready", and takes lines on stdin until that ends:
 *     kill FIRST LAST     kills the masters of these clusters
 *     lag FIRST LAST      their last replicas apply nothing any more
 *     count FIRST LAST    prints "logins PLAIN TLS SERVERS": all so far, and how many servers have had one with TLS */
#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <unistd.h>

#include "lib/base/text.h"
#include "mysql/accounts.h"
#include "mysql/writers.h"
#include "tests/sim/wire.h"
#include "tests/tools/endpoints/certificates.h"
#include "tests/tools/endpoints/fleet.h"
#include "tests/tools/endpoints/packets.h"

enum { CLUSTERS_MAX = 255, EVENTS_N = 256 };

/* A listener, or a connection that it has accepted. */
struct socket {
    int fd; /* -1: closed; it is freed after the events that may still name it. */
    struct socket *listener; /* NULL: it is one, and has these: */
    X509 *certificate;
    unsigned plain_logins_n, tls_logins_n;
    bool has_logged_in;
    SSL *ssl;
    struct fleet_cluster *cluster;
    sim_node node;
    struct sim_stream *stream;
    struct packets in, out;
    struct socket *next_closed;
};

static struct fleet_cluster clusters[CLUSTERS_MAX];
static int64_t due_us[CLUSTERS_MAX];
static struct socket listeners[CLUSTERS_MAX][FLEET_SERVERS_N], *closed;
static unsigned clusters_n;
static int poller;
static int hellos; /* Polls the connections during their handshake. */

static void watch(int fd, void *s)
{
    MUST(epoll_ctl(poller, EPOLL_CTL_ADD, fd, &(struct epoll_event){.events = EPOLLIN, .data.ptr = s}) == 0);
}

static void end_connection(struct socket *s)
{
    if (s->stream != NULL) sim_stream_close(s->stream);
    (void)close(s->fd);
    s->fd = -1;
    s->next_closed = closed;
    closed = s;
}

/* The client waits for the answer, so the socket has room for it. */
static void flush(struct socket *s)
{
    if (s->ssl != NULL) (void)SSL_write(s->ssl, s->out.data, (int)s->out.size);
    else (void)send(s->fd, s->out.data, s->out.size, 0);
    s->out.size = 0;
}

static void on_opened(void *arg)
{
    struct socket *s = arg;
    packets_add_greeting(&s->out, "5.5.5-10.11.0-MariaDB", s->listener->certificate != NULL);
    flush(s);
}

static void on_received(void *arg, struct sim_blob *blob)
{
    struct socket *s = arg;
    packets_add_result(&s->out, &((const struct wire_reply *)blob)->result);
    flush(s);
}

static void on_closed(void *arg, enum sim_closed why)
{
    struct socket *s = arg;
    (void)why;
    s->stream = NULL;
    end_connection(s);
}

static void accept_connection(struct socket *listener)
{
    static const struct sim_stream_ops ops = {on_opened, on_received, on_closed};
    int on = 1, fd = accept4(listener->fd, NULL, NULL, SOCK_NONBLOCK);
    if (fd < 0) return;
    struct socket *s = malloc(sizeof *s);
    MUST(s != NULL && setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) == 0);
    *s = (struct socket){.fd = fd, .listener = listener, .cluster = listener->cluster};
    s->stream = sim_connect(s->cluster->sim, s->cluster->outside, listener->node, &ops, s);
    watch(fd, s);
}

/* The model has neither passwords nor privileges. A manager takes any other answer for "not known". */
static bool is_about_accounts(const char *sql)
{
    static char privileged[WRITERS_SQL_SIZE];
    if (privileged[0] == '\0') {
        struct text text = TEXT_ON(privileged);
        writers_write_accounts(&text);
    }
    if (text_equal(sql, accounts_password_question) || text_equal(sql, accounts_session_question)) return true;
    return strstr(sql, privileged) != NULL;
}

static void move(struct socket *s, int from, int to)
{
    struct epoll_event event = {.events = EPOLLIN, .data.ptr = s};
    MUST(epoll_ctl(from, EPOLL_CTL_DEL, s->fd, NULL) == 0 && epoll_ctl(to, EPOLL_CTL_ADD, s->fd, &event) == 0);
}

/* A client does that by a login that ends before the user's name. */
static bool may_ask_for_tls(const struct socket *s)
{
    return s->listener->certificate != NULL && s->ssl == NULL && !s->has_logged_in;
}

/* False for all but a login and a query, such as the client's goodbye. */
static bool pass_on(struct socket *s, size_t size)
{
    packets_add(&s->in, "", 1); /* The client sends one packet at a time, so this ends it. */
    const char *body = s->in.data + PACKET_HEAD;
    s->out.number = (uint8_t)(s->in.data[3] + 1);
    s->in.size = 0;
    if (s->has_logged_in) {
        if (size == 0 || body[0] != PACKET_QUERY) return false;
        const char *sql = is_about_accounts(body + 1) ? "SELECT 1" : body + 1;
        return sim_stream_send(s->stream, &wire_query_new(sql)->head.blob);
    }
    if (size == PACKET_LOGIN_USER_AT && may_ask_for_tls(s)) {
        s->ssl = certificates_accept(s->fd, s->listener->certificate);
        move(s, poller, hellos);
        return true;
    }
    s->has_logged_in = true;
    if (s->ssl != NULL) s->listener->tls_logins_n++;
    else s->listener->plain_logins_n++;
    return size > PACKET_LOGIN_USER_AT &&
           sim_stream_send(s->stream, &wire_login_new(body + PACKET_LOGIN_USER_AT, WIRE_PASSWORD, "")->head.blob);
}

/* False when the connection has ended. */
static bool read_bytes(struct socket *s)
{
    static char buffer[1 << 16];
    if (s->ssl == NULL) { /* The handshake stays in the socket. */
        ssize_t n = recv(s->fd, buffer, may_ask_for_tls(s) ? PACKET_HEAD + PACKET_LOGIN_USER_AT : sizeof buffer, 0);
        if (n > 0) packets_add(&s->in, buffer, (size_t)n);
        return n > 0;
    }
    do {
        ERR_clear_error();
        int n = SSL_read(s->ssl, buffer, sizeof buffer);
        if (n <= 0) return SSL_get_error(s->ssl, n) == SSL_ERROR_WANT_READ;
        packets_add(&s->in, buffer, (size_t)n);
    } while (SSL_has_pending(s->ssl));
    return true;
}

static void receive(struct socket *s)
{
    bool is_open = read_bytes(s);
    long size = packets_first_size(&s->in);
    if (!is_open || (size >= 0 && !pass_on(s, (size_t)size))) end_connection(s);
}

static void serve(struct socket *s)
{
    (void)fleet_run(s->cluster);
    if (s->fd >= 0 && s->listener == NULL) accept_connection(s);
    else if (s->fd >= 0) receive(s);
    due_us[s->cluster - clusters] = fleet_run(s->cluster);
}

/* One in a turn: on hosts of their own, servers would not wait with their answers for each other's signatures. */
static void answer_hello(void)
{
    struct epoll_event event;
    if (epoll_wait(hellos, &event, 1, 0) != 1) return;
    struct socket *s = event.data.ptr;
    serve(s);
    if (s->fd >= 0 && SSL_is_init_finished(s->ssl)) move(s, hellos, poller);
}

static void listen_at(struct socket *s, struct fleet_cluster *cluster, unsigned server, uint16_t port, bool has_tls)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(port)};
    *s = (struct socket){.fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0), .cluster = cluster};
    s->node = mysqld_node(cluster->servers[server]);
    const char *host = sim_node_name(cluster->sim, s->node);
    if (has_tls) s->certificate = certificates_issue(host);
    int on = 1;
    MUST(inet_pton(AF_INET, host, &address.sin_addr) == 1);
    if (setsockopt(s->fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) != 0 ||
        bind(s->fd, (struct sockaddr *)&address, sizeof address) != 0 || listen(s->fd, 64) != 0) {
        fprintf(stderr, "endpoints: cannot listen at %s:%u: %s\n", host, port, strerror(errno));
        exit(1);
    }
    watch(s->fd, s);
}

static void print_logins(unsigned long first, unsigned long last)
{
    unsigned plain_n = 0, tls_n = 0, servers_n = 0;
    for (unsigned long c = first - 1; c < last; c++) {
        for (unsigned i = 0; i < FLEET_SERVERS_N; i++) {
            plain_n += listeners[c][i].plain_logins_n;
            tls_n += listeners[c][i].tls_logins_n;
            servers_n += listeners[c][i].tls_logins_n > 0;
        }
    }
    printf("logins %u %u %u\n", plain_n, tls_n, servers_n);
}

/* False at the end of stdin. */
static bool obey(void)
{
    char line[64], *rest = line;
    if (fgets(line, sizeof line, stdin) == NULL) return false;
    const char *word = strsep(&rest, " ");
    unsigned long first = rest != NULL ? strtoul(rest, &rest, 10) : 0, last = first > 0 ? strtoul(rest, NULL, 10) : 0;
    MUST(first >= 1 && last <= clusters_n);
    if (text_equal(word, "count")) {
        print_logins(first, last);
        return true;
    }
    MUST(text_equal(word, "kill") || text_equal(word, "lag"));
    for (unsigned long i = first - 1; i < last; i++) {
        due_us[i] = 0;
        if (text_equal(word, "lag")) {
            mysqld_hold_applier(clusters[i].servers[FLEET_SERVERS_N - 1], true);
            continue;
        }
        (void)close(listeners[i][0].fd);
        listeners[i][0].fd = -1;
        fleet_kill_master(&clusters[i]);
    }
    return true;
}

/* Returns the milliseconds until the next cluster is due. */
static int run_due(void)
{
    int64_t now_us = fleet_now_us(), next_us = now_us + SIM_S;
    for (unsigned i = 0; i < clusters_n; i++) {
        if (due_us[i] <= now_us + SIM_MS) due_us[i] = fleet_run(&clusters[i]);
        if (due_us[i] < next_us) next_us = due_us[i];
    }
    for (struct socket *s; (s = closed) != NULL; free(s)) {
        closed = s->next_closed;
        SSL_free(s->ssl);
        free(s->in.data);
        free(s->out.data);
    }
    return (int)((next_us - now_us) / SIM_MS);
}

int main(int argc, char **argv)
{
    uint64_t port = 0, n = 0;
    struct rlimit files;
    if (argc < 3 || argc > 4 || !text_to_u64(argv[1], &port) || !text_to_u64(argv[2], &n) || n > CLUSTERS_MAX) {
        fputs("usage: endpoints PORT CLUSTERS [TLS_DIR]\n", stderr);
        return 2;
    }
    MUST(getrlimit(RLIMIT_NOFILE, &files) == 0);
    files.rlim_cur = files.rlim_max;
    MUST(setrlimit(RLIMIT_NOFILE, &files) == 0);
    MUST(setvbuf(stdout, NULL, _IOLBF, 0) == 0 && setvbuf(stdin, NULL, _IONBF, 0) == 0);
    (void)signal(SIGPIPE, SIG_IGN);
    if (argc == 4) certificates_open(argv[3]);
    poller = epoll_create1(0);
    hellos = epoll_create1(0);
    watch(hellos, &hellos);
    watch(STDIN_FILENO, NULL);
    for (clusters_n = 0; clusters_n < n; clusters_n++) {
        fleet_start(&clusters[clusters_n], clusters_n + 1, (uint16_t)port);
        for (unsigned i = 0; i < FLEET_SERVERS_N; i++) {
            listen_at(&listeners[clusters_n][i], &clusters[clusters_n], i, (uint16_t)port, argc == 4);
        }
    }
    puts("ready");
    for (;;) {
        struct epoll_event events[EVENTS_N];
        int events_n = epoll_wait(poller, events, EVENTS_N, run_due());
        for (int i = 0; i < events_n; i++) {
            if (events[i].data.ptr == &hellos) answer_hello();
            else if (events[i].data.ptr != NULL) serve(events[i].data.ptr);
            else if (!obey()) _exit(0); /* The worlds are not taken apart. */
        }
    }
}
