/* Sessions with servers, where two callers share one. The server accepts connections and never greets. */
#include <errno.h>
#include <netinet/in.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include <uv.h>

#include <cmocka.h>

#include "lib/base/text.h"
#include "manager/sessions.h"
#include "mysql/conn/db.h"

static struct fsm_state declared;

static const struct fsm_state *state_of(void *arg)
{
    (void)arg;
    return &declared;
}

static void count_answer(void *arg, const struct db_result *result)
{
    (void)result;
    ++*(unsigned *)arg;
}

static void closed(void *arg)
{
    (void)arg;
}

/* Returns its socket. */
static int declare_mute_server(struct fsm_cluster *cluster)
{
    static const char accounts[] = "[regent]\nuser=regent\npassword=secret\n";
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof address;
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(bind(fd, (struct sockaddr *)&address, size), 0);
    assert_int_equal(listen(fd, 4), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&address, &size), 0);
    cluster->used = true;
    cluster->flavour = FLAVOUR_MARIADB;
    cluster->timeout_ms = 1000;
    cluster->servers_n = 1;
    TEXT_FORMAT(cluster->servers[0].address, "127.0.0.1:%u", ntohs(address.sin_port));
    assert_true(TEXT_COPY(cluster->group, "regent") && TEXT_COPY(cluster->defaults_file, "/tmp/regent-XXXXXX"));
    int file = mkstemp(cluster->defaults_file);
    assert_int_equal(write(file, accounts, sizeof accounts - 1), sizeof accounts - 1);
    close(file);
    return fd;
}

/* A new declaration closes the connection, and the request on it ends only in the next turn of the loop. */
static void test_each_caller_gets_its_own_answer_after_a_new_declaration(void **state)
{
    (void)state;
    uv_loop_t loop;
    unsigned first_n = 0, second_n = 0;
    char error[VIEW_ERROR_SIZE] = "";
    const struct port_request first = {0, 0, PORT_CONTROL, "SELECT 1", 100, count_answer, &first_n, error};
    const struct port_request second = {0, 0, PORT_CONTROL, "SELECT 2", 100, count_answer, &second_n, error};
    int server = declare_mute_server(&declared.clusters[0]);
    assert_int_equal(uv_loop_init(&loop), 0);
    struct sessions *sessions = sessions_new(&loop, &(struct sessions_hooks){.state = state_of});

    assert_int_equal(sessions_query(sessions, &first), 0);
    declared.clusters[0].version++;
    for (unsigned turns_n = 0; sessions_query(sessions, &second) == -EBUSY && turns_n < 100; turns_n++) {
        (void)uv_run(&loop, UV_RUN_ONCE);
    }
    sessions_stop(sessions, closed, NULL);
    (void)uv_run(&loop, UV_RUN_DEFAULT);

    assert_int_equal(uv_loop_close(&loop), 0);
    close(server);
    unlink(declared.clusters[0].defaults_file);
    assert_int_equal(first_n, 1);
    assert_int_equal(second_n, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_caller_gets_its_own_answer_after_a_new_declaration),
    };
    db_library_init();
    int failed_n = cmocka_run_group_tests(tests, NULL, NULL);
    db_library_end();
    return failed_n;
}
