/* Tails of a binary log: which can be undone, and how (mysql/binlog/tail.h, mysql/binlog/row_image.h,
 * mysql/binlog/tail_sql.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/bytes.h"
#include "mysql/binlog/row_image.h"
#include "mysql/binlog/tail_sql.h"

static uint8_t file[512];
static size_t size;
static uint8_t *gtid, *rows;

static uint8_t *add(uint8_t type, const char *body, size_t n)
{
    uint8_t *event = file + size;
    event[TAIL_EVENT_TYPE] = type;
    bytes_put_u32(event + TAIL_EVENT_LENGTH, (uint32_t)(TAIL_EVENT_HEAD + n));
    memcpy(event + TAIL_EVENT_HEAD, body, n);
    size += TAIL_EVENT_HEAD + n;
    return event;
}
#define ADD(type, body) add(type, body, sizeof(body) - 1)

/* One update of two rows of s.t (TINYINT, VARCHAR(9)). */
static void make(void)
{
    size = TAIL_MAGIC_SIZE;
    (void)ADD(TAIL_FORMAT, "\0\0\0\0\0\0");
    gtid = ADD(TAIL_GTID, "\7\0\0\0\0\0\0\0" "\0\0\0\0" "\4");
    (void)ADD(TAIL_MAP, "\1\0\0\0\0\0\0\0" "\1s\0\1t\0" "\2\1\17" "\2\11\0");
    rows = ADD(TAIL_UPDATE, "\1\0\0\0\0\0\0\0" "\2\3\3" "\0\1\1a" "\2\2" "\0\3\2b\n" "\0\4\0");
    (void)ADD(TAIL_XID, "");
}

static void an_update_is_done_backwards(void **state)
{
    static const char images[] = "\0\4\0" "\0\3\2b\n" "\2\2" "\0\1\1a";
    struct tail_reader r;
    uint8_t reversed[sizeof(file)];
    char sql[512];
    struct text text = TEXT_ON(sql);
    (void)state;
    make();
    assert_null(tail_obstacle(file, size));
    for (tail_begin(&r, file, size); r.type != TAIL_UPDATE;) assert_true(tail_next(&r));
    assert_null(row_image_reverse(&r.map, &r.event, reversed));
    assert_memory_equal(reversed + r.event.size - (sizeof(images) - 1), images, sizeof(images) - 1);
    tail_sql(file, size, &text);
    assert_non_null(strstr(sql, "-- UPDATE s.t\n--   old (1, 'a')\n--   new (2, NULL)\n--   old (3, X'620A')\n"));
}

static void assert_shows(const char *part)
{
    char sql[1024];
    struct text text = TEXT_ON(sql);
    tail_sql(file, size, &text);
    if (strstr(sql, part) == NULL) fail_msg("%s", sql);
}

static void literals_keep_their_bytes(void **state)
{
    (void)state;
    make();
    size = (size_t)(rows - file);
    (void)ADD(TAIL_INSERT, "\1\0\0\0\0\0\0\0" "\2\3" "\0\1\5Zo\xc3\xab'" "\0\2\3Zo\xeb" "\0\3\2\xc2\x9b"
                           "\0\4\3\xe2\x80\xae" "\0\5\1\0");
    assert_shows("(1, _binary 'Zo\xc3\xab\\'')");
    assert_shows("(2, X'5A6FEB')");
    assert_shows("(3, X'C29B')");
    assert_shows("(4, X'E280AE')");
    assert_shows("(5, X'00')");
    (void)ADD(TAIL_MAP, "\2\0\0\0\0\0\0\0" "\1s\0\1u\0" "\2\365\214" "\2\1\1\0"); /* JSON, TINYBLOB COMPRESSED */
    (void)ADD(TAIL_INSERT, "\2\0\0\0\0\0\0\0" "\2\3" "\0" "\4\14\2\xc3\xab" "\2\0\33");
    assert_shows("(_utf8mb4 '\xc3\xab' /* as JSON */, X'1B')");
}

static void statements_keep_their_bytes(void **state)
{
    (void)state;
    make();
    (void)ADD(TAIL_ANNOTATE, "DO\n'Zo\xc3\xab'");
    assert_shows("\nDO\n'Zo\xc3\xab';\n");
    (void)ADD(TAIL_ANNOTATE, "DO\n'\33'");
    assert_shows("\n-- DO\\x0a\\'\\x1b\\'\nSET @saved = X'444F0A271B27'; PREPARE saved FROM @saved; EXECUTE saved;\n");
}

static void a_schema_is_quoted_and_not_used_before_it_exists(void **state)
{
    (void)state;
    make();
    (void)ADD(TAIL_QUERY, "\0\0\0\0\0\0\0\0" "\5\0\0\0\0" "`a;\33`\0" "DO 1");
    ADD(TAIL_QUERY, "\0\0\0\0\0\0\0\0" "\1\0\0\0\0" "b\0" "CREATE DATABASE b")[TAIL_EVENT_FLAGS] = 8;
    ADD(TAIL_QUERY, "\0\0\0\0\0\0\0\0" "\1\0\0\0\0" "b\0" "BEGIN")[TAIL_EVENT_FLAGS] = 8;
    assert_shows("\nUSE ```a;\\x1b```;\nDO 1;\nCREATE DATABASE b;\nUSE `b`;\nBEGIN;\n");
}

static void assert_obstacle(uint8_t *at, uint8_t value, const char *words)
{
    *at = value;
    const char *obstacle = tail_obstacle(file, size);
    assert_true(obstacle != NULL && strstr(obstacle, words) != NULL);
    make();
}

static void only_whole_rows_of_transactions_are_undone(void **state)
{
    (void)state;
    make();
    assert_obstacle(gtid + TAIL_GTID_FLAGS, 0x24, "definition");
    assert_obstacle(gtid + TAIL_GTID_FLAGS, 0x44, "XA");
    assert_obstacle(rows + TAIL_EVENT_TYPE, TAIL_QUERY, "binlog_format");
    assert_obstacle(rows + TAIL_EVENT_HEAD + 9, 1, "binlog_row_image");
    assert_obstacle(rows + TAIL_EVENT_HEAD + 10, 2, "binlog_row_image");
    assert_obstacle(rows + TAIL_EVENT_HEAD, 2, "cannot read");
    size -= TAIL_EVENT_HEAD; /* Without the XID. */
    assert_non_null(strstr(tail_obstacle(file, size), "only a part"));
    (void)ADD(TAIL_GTID, "\7\0\0\0\0\0\0\0" "\0\0\0\0" "\4");
    (void)ADD(TAIL_XID, "");
    assert_non_null(strstr(tail_obstacle(file, size), "only a part"));
}

/* Each value in each place, in a block of the exact size, for the sanitizers. */
static void damaged_files_are_read_within_their_bounds(void **state)
{
    char sql[2048];
    (void)state;
    make();
    uint8_t *copy = malloc(size);
    for (size_t i = 0; i < size * 256; i++) {
        struct text text = TEXT_ON(sql);
        memcpy(copy, file, size);
        copy[i / 256] = (uint8_t)i;
        (void)tail_obstacle(copy, size);
        tail_sql(copy, size, &text);
        assert_null(strchr(sql, '\33'));
    }
    free(copy);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_update_is_done_backwards),
        cmocka_unit_test(literals_keep_their_bytes),
        cmocka_unit_test(statements_keep_their_bytes),
        cmocka_unit_test(a_schema_is_quoted_and_not_used_before_it_exists),
        cmocka_unit_test(only_whole_rows_of_transactions_are_undone),
        cmocka_unit_test(damaged_files_are_read_within_their_bounds),
    };

    return cmocka_run_group_tests_name("tail", tests, NULL, NULL);
}
