/* More causes than there is room for alarms. The causes are made up, so manager/alarms/alarms.c is compiled into this
 * test. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#define causes_of_group made_up_causes
#include "cmd/regent/render/render_monitor.c"
#include "cmd/regent/render/render_text.c"
#include "manager/alarms/alarms.c"

static struct fsm_state empty;
static unsigned warnings_n, critical_n;

void made_up_causes(const struct causes *causes, const struct answer_world *world)
{
    (void)world;
    for (unsigned i = 0; i < warnings_n + critical_n; i++) {
        struct alarm alarm = {.cause = i < warnings_n ? ALARM_MANAGER : ALARM_NO_WRITES};
        snprintf(alarm.name, sizeof alarm.name, "n%u", i);
        causes->found(causes->arg, &alarm);
    }
}

static void fill_world(void *arg, struct answer_world *world)
{
    (void)arg;
    world->state = &empty;
}

static void assert_search(struct alarms *a, unsigned open_n, unsigned waiting_n)
{
    search(a, GROUP);
    assert_non_null(alarms_at(a, open_n - 1));
    assert_null(alarms_at(a, open_n));
    assert_int_equal(alarms_waiting(a, &empty), waiting_n);
}

/* The numbers are those of docs/operate/hooks.md and docs/reference/limits.md. */
static void those_without_room_are_counted(void **state)
{
    (void)state;
    static struct config config;
    struct alarms *a = alarms_new(&config, NULL, &(struct serve_hooks){NULL, fill_world, NULL});
    warnings_n = 200;
    assert_search(a, 192, 8);
    critical_n = 70;
    assert_search(a, 256, 14);
    warnings_n = 10;
    critical_n = 0;
    assert_search(a, 10, 0);
    alarms_free(a);
}

static void list_says_that_more_wait(void **state)
{
    (void)state;
    for (int waiting_n = 0; waiting_n <= 8; waiting_n += 8) {
        char text[512] = "";
        struct style style = {.out = fmemopen(text, sizeof text, "w")};
        json_t *answer = json_pack("{s:[{s:s}], s:i}", "alarms", "text", "down", "waiting", waiting_n);
        render_alarms(&style, answer);
        fclose(style.out);
        json_decref(answer);
        assert_int_equal(strstr(text, waiting_n > 0 ? "8 more wait" : "wait") != NULL, waiting_n > 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(those_without_room_are_counted),
        cmocka_unit_test(list_says_that_more_wait),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
