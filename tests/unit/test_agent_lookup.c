/* agent/lookup.c with a name server that this test plays. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <netdb.h>

static int look_up_slowly(const char *host, const char *service, const struct addrinfo *hints, struct addrinfo **list);

#define getaddrinfo look_up_slowly
#include "agent/lookup.c"
#undef getaddrinfo

enum { LINE_MS = 20, SLOW_MS = 5 * LINE_MS, DEADLINE_MS = 10000 };

static const char *number_of_names = "127.0.0.7";
static char dialled[FSM_ADDRESS_SIZE];

static int look_up_slowly(const char *host, const char *service, const struct addrinfo *hints, struct addrinfo **list)
{
    if ((hints->ai_flags & AI_NUMERICHOST) != 0) return getaddrinfo(host, service, hints, list);
    (void)poll(NULL, 0, SLOW_MS);
    return getaddrinfo(number_of_names, service, hints, list);
}

int line_dial(struct line *line, struct tls *tls, const char *address, enum frame_protocol protocol, struct err *e)
{
    (void)line;
    (void)tls;
    (void)protocol;
    (void)e;
    TEXT_COPY(dialled, address);
    return 0;
}

static int dial(const char *address)
{
    return lookup_dial(&(struct line){.patience_ms = LINE_MS}, NULL, address, FRAME_AGENT, &(struct err){0});
}

static void late_answer_serves_a_later_call(void **state)
{
    struct mono deadline = mono_add_ms(clock_mono(), DEADLINE_MS);
    (void)state;
    while (dial("m1.example:7401") != 0) assert_true(mono_before(clock_mono(), deadline));
    assert_string_equal(dialled, "127.0.0.7:7401");
}

static void refresh_finds_a_moved_host_at_once(void **state)
{
    (void)state;
    lookup_refresh("m2.example:7401");
    assert_int_equal(dial("m2.example:7401"), 0);
    number_of_names = "127.0.0.8";
    assert_int_equal(dial("m2.example:7401"), 0);
    assert_string_equal(dialled, "127.0.0.7:7401");
    lookup_refresh("m2.example:7401");
    assert_int_equal(dial("m2.example:7401"), 0);
    assert_string_equal(dialled, "127.0.0.8:7401");
}

static void number_needs_no_name_server(void **state)
{
    (void)state;
    lookup_refresh("[::1]:7401");
    assert_int_equal(dial("[::1]:7401"), 0);
    assert_string_equal(dialled, "[::1]:7401");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(late_answer_serves_a_later_call),
        cmocka_unit_test(refresh_finds_a_moved_host_at_once),
        cmocka_unit_test(number_needs_no_name_server),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
