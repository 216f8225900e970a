/* Which transactions a restore applies (mysql/binlog/excerpt.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

#include "lib/base/bytes.h"
#include "mysql/binlog/excerpt.h"

#define UUID "ab000000-0000-0000-0000-000000000000"

enum { SECOND_US = 1000000, END_S = 200 };

static struct excerpt x;

static void begin(enum fsm_flavour flavour, const char *start, struct fsm_target target)
{
    assert_true(excerpt_begin(&x, flavour, start, &target));
    assert_true(excerpt_begin_log(&x, NULL, (struct wall){(int64_t)END_S * SECOND_US}));
}

/* The rest of a transaction goes the way of its first event. */
static enum excerpt_verdict judge(const uint8_t *event, size_t size)
{
    const uint8_t commit[TAIL_EVENT_HEAD] = {[TAIL_EVENT_TYPE] = TAIL_XID};
    enum excerpt_verdict verdict = excerpt_judge(&x, event, size);
    if (verdict != EXCERPT_STOP) assert_int_equal(excerpt_judge(&x, commit, sizeof commit), verdict);
    return verdict;
}

static enum excerpt_verdict mariadb(uint8_t domain, uint8_t server, uint8_t number, uint32_t time_s)
{
    uint8_t event[38] = {[TAIL_EVENT_TYPE] = TAIL_GTID, server, [TAIL_EVENT_HEAD] = number, [27] = domain};
    bytes_put_u32(event, time_s);
    return judge(event, sizeof event);
}

/* 'original_us': 0 on the server that wrote it. */
static enum excerpt_verdict mysql(uint8_t number, uint64_t immediate_us, uint64_t original_us)
{
    uint8_t event[80] = {[TAIL_EVENT_TYPE] = TAIL_UUID_GTID, [20] = 0xab, [36] = number};
    bytes_put_u64(event + 61, immediate_us | (uint64_t)(original_us != 0) << 55);
    bytes_put_u64(event + 68, original_us);
    return judge(event, sizeof event);
}

static void assert_reached(const char *expected)
{
    char position[FSM_GTID_SIZE];
    assert_true(excerpt_print(&x, position, sizeof position));
    assert_string_equal(position, expected);
}

static void what_the_backup_has_or_a_branch_has_left_is_skipped(void **state)
{
    (void)state;
    begin(FLAVOUR_MARIADB, "0-1-5,1-1-2", (struct fsm_target){0});
    assert_true(excerpt_begin_log(&x, "0-1-6,1-1-3", (struct wall){0}));
    assert_int_equal(mariadb(1, 1, 3, 1), EXCERPT_KEEP);
    assert_int_equal(mariadb(0, 1, 5, 1), EXCERPT_SKIP);
    assert_int_equal(mariadb(0, 1, 6, 1), EXCERPT_KEEP);
    assert_int_equal(mariadb(0, 1, 7, 1), EXCERPT_SKIP);
    assert_false(excerpt_has(&x, "0-1-7"));
    assert_true(excerpt_begin_log(&x, NULL, (struct wall){0}));
    assert_int_equal(mariadb(0, 2, 7, 1), EXCERPT_KEEP);
    assert_reached("0-2-7,1-1-3");
}

static void only_the_very_gtid_stops_it(void **state)
{
    (void)state;
    begin(FLAVOUR_MARIADB, "0-1-5", (struct fsm_target){.before_gtid = "0-1-6"});
    assert_int_equal(mariadb(0, 2, 6, 1), EXCERPT_KEEP);
    assert_false(x.is_stopped);
    begin(FLAVOUR_MYSQL, UUID ":1:3", (struct fsm_target){.before_gtid = "AB000000-0000-0000-0000-000000000000:4"});
    assert_int_equal(mysql(2, 1, 0), EXCERPT_KEEP);
    assert_int_equal(mysql(3, 1, 0), EXCERPT_SKIP);
    assert_int_equal(mysql(4, 1, 0), EXCERPT_STOP);
    assert_reached(UUID ":1-3");
}

static void mariadb_stops_before_the_second_of_the_target(void **state)
{
    (void)state;
    for (int64_t us = (int64_t)100 * SECOND_US; us < (int64_t)101 * SECOND_US; us += SECOND_US - 1) {
        begin(FLAVOUR_MARIADB, "", (struct fsm_target){.time.us = us});
        assert_int_equal(mariadb(0, 1, 1, 99), EXCERPT_KEEP);
        assert_int_equal(mariadb(0, 1, 2, END_S + 86400), EXCERPT_KEEP); /* After SET timestamp. */
        assert_int_equal(mariadb(0, 1, 3, 100), EXCERPT_STOP);
    }
}

static void mysql_goes_by_the_commit_on_the_master(void **state)
{
    static const char tagged[] = "\x02\x6e\0\0\0\x02\xb9\x03\x98\x3c\xe1\x03\0\x96\x22\xc9\x03\x89\x02\xc9\x03\x04\xf1"
                                 "\x03\0\0\0\x02\x04\x04\x06\x06\x61\x62\x63\x08\0\x0a\x04\x0c\x7f\x4b\x1a\x33\x96\x72"
                                 "\x63\x06\x10\x7d\x04\x12\x83\x12\x0b";
    uint8_t event[TAIL_EVENT_HEAD + sizeof tagged] = {[TAIL_EVENT_TYPE] = TAIL_TAGGED_GTID};
    (void)state;
    begin(FLAVOUR_MYSQL, "", (struct fsm_target){.time.us = 500});
    assert_int_equal(mysql(1, 500, 0), EXCERPT_KEEP);
    assert_int_equal(mysql(2, 900, 500), EXCERPT_KEEP);
    assert_int_equal(mysql(3, 501, 0), EXCERPT_STOP);
    begin(FLAVOUR_MYSQL, "", (struct fsm_target){.before_gtid = "ee4c1ef8-004b-11f2-a2f2-02fc00000001:abc:1"});
    memcpy(event + TAIL_EVENT_HEAD, tagged, sizeof tagged);
    assert_int_equal(judge(event, sizeof event), EXCERPT_STOP);
    assert_int_equal(x.stop_time.us, 0x06637296331a4b);
}

static void what_cannot_be_read_is_refused(void **state)
{
    const uint8_t cut[TAIL_EVENT_HEAD + 1] = {[TAIL_EVENT_TYPE] = TAIL_GTID};
    (void)state;
    assert_false(excerpt_begin(&x, FLAVOUR_MYSQL, "0-1-5", &(struct fsm_target){0}));
    begin(FLAVOUR_MARIADB, "", (struct fsm_target){0});
    assert_int_equal(excerpt_judge(&x, cut, sizeof cut), EXCERPT_DAMAGED);
    assert_int_equal(excerpt_judge(&x, cut, 1), EXCERPT_DAMAGED);
    assert_false(excerpt_begin_log(&x, UUID ":1", (struct wall){0}));
}

static void the_last_log_of_mysql_has_a_rotation_and_no_transaction(void **state)
{
    static const uint8_t types[] = {TAIL_FORMAT, TAIL_PREVIOUS_GTIDS, TAIL_ROTATE};
    const uint8_t format[100] = {[TAIL_EVENT_TYPE] = TAIL_FORMAT, [TAIL_EVENT_LENGTH] = 100, [95] = 1};
    uint8_t log[EXCERPT_LAST_LOG_MAX];
    (void)state;
    begin(FLAVOUR_MYSQL, "", (struct fsm_target){0});
    assert_int_equal(excerpt_judge(&x, format, sizeof format), EXCERPT_KEEP);
    size_t size = excerpt_write_last_log(&x, log), at = 0;
    for (size_t i = 0; i < sizeof types; i++, at += bytes_u32(log + at + TAIL_EVENT_LENGTH))
        assert_int_equal(log[at + TAIL_EVENT_TYPE], types[i]);
    assert_int_equal(at, size);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_last_log_of_mysql_has_a_rotation_and_no_transaction),
        cmocka_unit_test(what_the_backup_has_or_a_branch_has_left_is_skipped),
        cmocka_unit_test(only_the_very_gtid_stops_it),
        cmocka_unit_test(mariadb_stops_before_the_second_of_the_target),
        cmocka_unit_test(mysql_goes_by_the_commit_on_the_master),
        cmocka_unit_test(what_cannot_be_read_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
