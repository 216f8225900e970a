/* The rule of agent/reject.c in the kernel, in a network namespace of this test. It needs root and nft. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <sched.h>
#include <stdlib.h>

#include "agent/nft.c"
#include "agent/reject.c"
#include "agent/tool.c"
#include "agent/tree.c"

enum { MYSQLD_USER = 65534, OTHER_USER = 65533, PORT = 3306, OTHER_PORT = 3307 };

#define MASTER_V4 "10.9.0.1"
#define MASTER_V6 "fd00::1"

static struct agent_config config = {.cluster = "my-shop.1", .server = "2nd_db", .reject_silent_master = true};
static struct agent agent;
static bool has_namespace;

pid_t agent_fork(struct agent *a)
{
    (void)a;
    return fork();
}

static int open_socket(const char *host, unsigned port, int (*use)(int, const struct sockaddr *, socklen_t))
{
    struct addrinfo *at;
    assert_int_equal(getaddrinfo(host, PATH("%u", port), &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &at), 0);
    int fd = socket(at->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    int rv = use(fd, at->ai_addr, at->ai_addrlen) == 0 ? fd : -errno;
    if (rv < 0) close(fd);
    freeaddrinfo(at);
    return rv;
}

static int listen_at(int fd, const struct sockaddr *address, socklen_t size)
{
    return bind(fd, address, size) == 0 ? listen(fd, SOMAXCONN) : -1;
}

static int connect_to(int fd, const struct sockaddr *address, socklen_t size)
{
    return connect(fd, address, size);
}

static int connect_as(uid_t user, const char *host, unsigned port)
{
    assert_int_equal(seteuid(user), 0);
    int fd = open_socket(host, port, connect_to);
    assert_int_equal(seteuid(0), 0);
    return fd;
}

static bool is_rejected(uid_t user, const char *host, unsigned port)
{
    int fd = connect_as(user, host, port);
    if (fd >= 0) close(fd);
    else assert_int_equal(fd, -ECONNREFUSED);
    return fd < 0;
}

static bool has_table(void)
{
    return system("nft list tables | grep -q .") == 0;
}

/* It stands for mysqld. */
static pid_t start_process_of(uid_t user)
{
    uid_t seen = 0;
    pid_t pid = fork();
    if (pid == 0) _exit(setuid(user) != 0 || sleep(60) != 0);
    while (find_user(pid, &seen, NULL) != 0 && kill(pid, 0) == 0) (void)usleep(1000);
    return pid;
}

static void turn(void)
{
    int status = 0;
    reject_run(&agent);
    if (agent.reject.pid != 0 && waitpid(agent.reject.pid, &status, 0) > 0) reject_ended(&agent, status);
}

static void order(uint64_t token, const char *host, int64_t age_ms)
{
    agent.order.reject_token = token;
    agent.order.reject_port = PORT;
    (void)TEXT_COPY(agent.order.reject_host, host);
    agent.heard_at = mono_add_ms(clock_mono(), -age_ms);
    turn();
}

static int setup(void **state)
{
    (void)state;
    has_namespace = unshare(CLONE_NEWNET) == 0 &&
                    system("nft list tables && ip link set lo up && ip address add " MASTER_V4 " dev lo &&"
                           " ip address add " MASTER_V6 " dev lo nodad") == 0;
    if (!has_namespace) return 0;
    agent = (struct agent){.config = &config, .is_led = true, .mysqld.pid = start_process_of(MYSQLD_USER),
                           .order = {.flavour = FLAVOUR_MARIADB, .address = "10.9.0.2:3306"}};
    if (open_socket("::", PORT, listen_at) < 0 || open_socket("::", OTHER_PORT, listen_at) < 0) return -1;
    turn();
    return agent.report.can_reject && !has_table() ? 0 : -1;
}

static int teardown(void **state)
{
    (void)state;
    if (has_namespace && kill(agent.mysqld.pid, SIGKILL) == 0) (void)waitpid(agent.mysqld.pid, NULL, 0);
    return 0;
}

static void only_new_connections_of_mysqld_to_the_master_are_rejected(void **state)
{
    (void)state;
    if (!has_namespace) skip();
    const char *const hosts[] = {MASTER_V4, MASTER_V6};
    for (unsigned i = 0; i < ARRAY_LEN(hosts); i++) {
        int receiver = connect_as(MYSQLD_USER, hosts[i], PORT);
        order(7 + i, hosts[i], 0);
        assert_int_equal(agent.report.reject_token, 7 + i);
        assert_true(is_rejected(MYSQLD_USER, hosts[i], PORT));
        assert_false(is_rejected(MYSQLD_USER, hosts[i], OTHER_PORT));
        assert_false(is_rejected(OTHER_USER, hosts[i], PORT));
        assert_false(is_rejected(0, hosts[i], PORT));
        for (unsigned n = 0; n < 2; n++) assert_int_equal(send(receiver, "ack", 3, MSG_NOSIGNAL), 3);
        close(receiver);
    }
    reject_stop(&agent);
    assert_false(has_table());
}

static void the_kernel_ends_it_without_the_agent(void **state)
{
    (void)state;
    if (!has_namespace) skip();
    order(7, MASTER_V4, 0);
    assert_true(is_rejected(MYSQLD_USER, MASTER_V4, PORT));
    struct mono deadline = mono_add_ms(clock_mono(), 10000);
    while (is_rejected(MYSQLD_USER, MASTER_V4, PORT) && mono_before(clock_mono(), deadline)) (void)usleep(50000);
    order(7, MASTER_V4, 0); /* A repeated order does not renew it. */
    assert_false(is_rejected(MYSQLD_USER, MASTER_V4, PORT));
    while (has_table() && mono_before(clock_mono(), deadline)) turn();
    assert_false(has_table());
}

static void old_orders_and_loopback_leave_the_firewall_alone(void **state)
{
    (void)state;
    if (!has_namespace) skip();
    order(7, MASTER_V4, 1000);
    assert_int_equal(agent.report.reject_token, 0);
    order(8, "localhost", 0);
    order(9, "::ffff:127.0.0.1", 0);
    assert_int_equal(agent.report.reject_token, 9);
    assert_false(has_table());
}

static void it_is_not_offered_where_it_cannot_be_done(void **state)
{
    (void)state;
    if (!has_namespace) skip();
    (void)TEXT_COPY(agent.order.address, "localhost:3306");
    agent.reject.tried_for = 0;
    turn();
    assert_false(agent.report.can_reject || agent.reject.has_advised);

    struct err e = {0};
    assert_int_not_equal(try_out(&config, getpid(), &e), 0);
    assert_non_null(strstr(e.text, "mysqld runs as root"));

    (void)TEXT_COPY(agent.order.address, "10.9.0.2:3306");
    agent.reject.tried_for = 0;
    assert_int_equal(seteuid(OTHER_USER), 0);
    turn();
    assert_int_equal(seteuid(0), 0);
    assert_true(agent.reject.has_advised);
    order(7, MASTER_V4, 0);
    assert_false(agent.report.can_reject || has_table());
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(only_new_connections_of_mysqld_to_the_master_are_rejected),
        T(the_kernel_ends_it_without_the_agent),
        T(old_orders_and_loopback_leave_the_firewall_alone),
        T(it_is_not_offered_where_it_cannot_be_done),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
