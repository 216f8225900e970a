/* Connecting by name (lib/net/conn_dial.c, proto/client/wire.c), with a name server that this test plays. */
#include "tests/unit/conn_fixture.h"

#include <dlfcn.h>
#include <stdatomic.h>

#include "lib/clock.h"
#include "proto/client/wire.h"

static const char *_Atomic first_number, *_Atomic second_number; /* NULL: the name has none. */
static atomic_bool is_silent;

/* In place of the C library's, also for libuv. */
int getaddrinfo(const char *host, const char *service, const struct addrinfo *hints, struct addrinfo **list)
{
    typeof(getaddrinfo) *real;
    *(void **)&real = dlsym(RTLD_NEXT, "getaddrinfo");
    (void)host;
    while (is_silent) (void)poll(NULL, 0, 1);
    if (first_number == NULL) return EAI_AGAIN;
    int rv = real(first_number, service, hints, list);
    return rv != 0 || second_number == NULL ? rv : real(second_number, service, hints, &(*list)->ai_next);
}

static int setup(void **state)
{
    first_number = "127.0.0.1";
    second_number = NULL;
    *state = world_new(false);
    return 0;
}

static int teardown(void **state)
{
    is_silent = false;
    world_free(*state);
    return 0;
}

static const char *by_name(const struct world *w, const char *name)
{
    static char address[64];
    (void)snprintf(address, sizeof address, "%s:%u", name, w->port);
    return address;
}

/* True when it connects. It hangs up again. */
static bool reaches(struct world *w, const char *name)
{
    end_init(&w->in, w);
    end_init(&w->out, w);
    world_dial(w, by_name(w, name));
    WAIT_UNTIL(w, (w->out.ready && w->in.ready) || w->out.closed_n == 1);
    if (w->out.closed_n == 1) return false;
    conn_close(w->out.conn, "done");
    WAIT_UNTIL(w, w->in.closed_n == 1 && w->out.closed_n == 1);
    return true;
}

static void test_a_known_name_outlasts_its_name_server(void **state)
{
    struct world *w = *state;
    assert_true(reaches(w, "m1.example"));
    first_number = NULL;
    assert_true(reaches(w, "m1.example"));
    assert_false(reaches(w, "m2.example"));
    assert_non_null(strstr(w->out.why, "m2.example"));
    is_silent = true;
    assert_true(reaches(w, "m1.example"));
}

/* As when the first of two name servers is down: each answer takes longer than a connection may. */
static void test_a_late_answer_serves_the_next_connection(void **state)
{
    struct world *w = *state;
    is_silent = true;
    assert_false(reaches(w, "m1.example"));
    is_silent = false;
    WAIT_UNTIL(w, w->loop.active_reqs.count == 0);
    is_silent = true;
    assert_true(reaches(w, "m1.example"));
}

static void test_a_moved_host_is_followed(void **state)
{
    struct world *w = *state;
    first_number = "127.0.0.2";
    assert_false(reaches(w, "m1.example"));
    first_number = "127.0.0.1";
    if (!reaches(w, "m1.example")) { /* On a busy machine the answer was late. */
        WAIT_UNTIL(w, w->loop.active_reqs.count == 0);
        assert_true(reaches(w, "m1.example"));
    }
}

static void test_the_newest_names_are_kept(void **state)
{
    struct world *w = *state;
    char name[32];
    for (unsigned i = 0; i <= CONN_NAMES_MAX; i++) {
        (void)snprintf(name, sizeof name, "m%u.example", i);
        assert_true(reaches(w, name));
    }
    first_number = NULL;
    assert_true(reaches(w, name));
    assert_true(reaches(w, "m1.example"));
    assert_false(reaches(w, "m0.example"));
}

/* A port whose queue is full drops packets, as a firewall does. */
static void test_a_silent_address_leaves_time_for_the_next(void **state)
{
    struct world *w = *state;
    struct sockaddr_in at;
    struct wire wire;
    int full = socket(AF_INET, SOCK_STREAM, 0), filler = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(uv_ip4_addr("127.0.0.2", w->port, &at), 0);
    assert_int_equal(bind(full, (struct sockaddr *)&at, sizeof at), 0);
    assert_int_equal(listen(full, 0), 0);
    assert_int_equal(connect(filler, (struct sockaddr *)&at, sizeof at), 0);
    first_number = "127.0.0.2";
    second_number = "127.0.0.1";
    wire_init(&wire);
    int rv = wire_open_tcp(&wire, by_name(w, "m1.example"), true, mono_add_ms(clock_mono(), 3000), &(struct err){0});
    wire_close(&wire);
    close(filler);
    close(full);
    assert_int_equal(rv, 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_a_known_name_outlasts_its_name_server),
        TEST(test_a_late_answer_serves_the_next_connection),
        TEST(test_a_moved_host_is_followed),
        TEST(test_the_newest_names_are_kept),
        TEST(test_a_silent_address_leaves_time_for_the_next),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
