/* Tails of MySQL: from the events that a server sends (mysql/binlog/tail_copy.h) to their judgement and their SQL. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/bytes.h"
#include "mysql/binlog/row_image.h"
#include "mysql/binlog/tail_copy.h"
#include "mysql/binlog/tail_sql.h"
#include "mysql/binlog/undo.h"

/* Bodies of events of MySQL 9.7, for s.t (id INT, j JSON). */
static const char tagged[] = "026e00000002b903983ce103009622c9038902c90304f103000000020404060661626308000a040c7f4b1a33"
                             "96726306107d041283120b";
static const char map[] = "55000000000001000173000174000203f5010402010100";
static const char insert[] =
    "5500000000001100020002ff00050000004800000000020047001200010013000100021400004300616207002f"
    "000501000719000b1d000401000400000c25000f290090eefeff000000000000044003782279f6040302813200000400";
static const char compressed[] =
    "0201000301ef0101b00028b52ffd20ef3d05002209202d6055930e01a513000000000024c01184a54359a7c772590bc15738e00e80ace642fc"
    "c2461d917a8b5562b74c01ffff6061800fba3e12057e0c1885be0a852b08270437f0e369a339f288bc5bf76ac939f9e131cf0f9dc66dc20248"
    "b9d7bb5ecf432c2ed3be0ce6b2553e56c7b131c8f13a69da443b3a636a6acbdfe432ed0b1000a004e2aae17c55660695bd9e56823e606c5306"
    "4073e04223ec60590f88064a1e8017";

static struct tail_copy tail;
static char sql[2048];

static void send_event(uint8_t type, const uint8_t *body, size_t n, uint8_t flags)
{
    size_t size = TAIL_EVENT_HEAD + n + TAIL_CHECKSUM_SIZE;
    uint8_t *event = calloc(1, size);
    event[TAIL_EVENT_TYPE] = type;
    event[TAIL_EVENT_FLAGS] = flags;
    bytes_put_u32(event + TAIL_EVENT_LENGTH, (uint32_t)size);
    memcpy(event + TAIL_EVENT_HEAD, body, n);
    tail_copy_add(&tail, event, size);
    free(event);
}

static void send_hex(uint8_t type, const char *hex)
{
    uint8_t body[256] = {0};
    for (size_t i = 0; hex[2 * i] != '\0'; i++) assert_int_equal(sscanf(hex + 2 * i, "%2hhx", &body[i]), 1);
    send_event(type, body, strlen(hex) / 2, 0);
}

static void send_query(uint8_t session, const char *text)
{
    uint8_t body[64] = {session};
    assert_true(text_copy((char *)body + 14, sizeof(body) - 14, text));
    send_event(TAIL_QUERY, body, 14 + strlen(text), 0);
}

static void send_gtid(uint8_t sequence, uint8_t last_committed)
{
    const uint8_t body[42] = {[1] = 0xab, [17] = 7, [26] = last_committed, [34] = sequence};
    send_event(TAIL_UUID_GTID, body, sizeof(body), 0);
}

static void send_rows(uint8_t type)
{
    send_hex(TAIL_MAP, map);
    send_hex(type, insert);
}

static void send_transaction(uint8_t session, uint8_t sequence, uint8_t last_committed)
{
    send_gtid(sequence, last_committed);
    send_query(session, "BEGIN");
    send_rows(TAIL_INSERT_2);
    send_hex(TAIL_XID, "");
}

static void begin_file(void)
{
    const uint8_t format[100] = {[99] = 1};
    send_event(TAIL_ROTATE, format, 0, 0x20);
    send_event(TAIL_FORMAT, format, sizeof(format), 0);
    send_hex(TAIL_PREVIOUS_GTIDS, "");
}

/* The file has four transactions that stay, and one that waits. */
static void begin(void)
{
    tail_copy_begin(&tail, true);
    begin_file();
    send_hex(TAIL_HEARTBEAT, "");
    send_transaction(1, 5, 4);
}

static const char *obstacle(void)
{
    return tail_obstacle(tail.file, tail.size);
}

static const char *shown(void)
{
    struct text text = TEXT_ON(sql);
    tail_sql(tail.file, tail.size, &text);
    return sql;
}

static void assert_says(const char *text, const char *words)
{
    if (text == NULL || strstr(text, words) == NULL) fail_msg("no \"%s\" in \"%s\"", words, text ? text : "");
}

static void rows_are_shown_and_reversed(void **state)
{
    struct tail_reader r;
    uint8_t reversed[256];
    (void)state;
    begin();
    assert_says(shown(), "GTID ab000000-0000-0000-0000-000000000000:7, at FROM_UNIXTIME(0)\nBEGIN;\n-- INSERT s.t\n"
                         "--   new (5, JSON_OBJECT('a', JSON_ARRAY(1, -70000, 2.5, TRUE, NULL, 'x\"y', 1.50), 'b', "
                         "JSON_OBJECT()))\nCOMMIT;\n");
    assert_string_equal(tail_tool(tail.file, tail.size), "mysqlbinlog");
    for (tail_begin(&r, tail.file, tail.size); r.type != TAIL_INSERT;) assert_true(tail_next(&r));
    assert_null(row_image_reverse(&r.map, &r.event, reversed));
    assert_int_equal(reversed[TAIL_EVENT_TYPE], TAIL_DELETE_2);
}

static void compressed_transactions_are_unpacked(void **state)
{
    (void)state;
    begin();
    send_hex(TAIL_TAGGED_GTID, tagged);
    send_hex(TAIL_COMPRESSED, compressed);
    assert_null(obstacle());
    assert_null(tail.doubt);
    assert_says(shown(), "GTID ee4c1ef8-004b-11f2-a2f2-02fc00000001:abc:1,");
    assert_says(shown(), "new (4, JSON_OBJECT('a', ");
    send_hex(TAIL_TAGGED_GTID, tagged);
    send_hex(TAIL_COMPRESSED, compressed); /* Of the same session. */
    assert_says(tail.doubt, "did not wait");
    for (unsigned i = 0; i < TAIL_BYTES_MAX / 200; i++) send_hex(TAIL_COMPRESSED, compressed);
    assert_true(tail.is_cut);
}

static void what_cannot_be_unpacked_is_not_undone(void **state)
{
    /* No field; no frame; a frame of one byte, which is no event. */
    static const char *const payloads[] = {"", "03011000ffff", "0301010028b52ffd200109000041"};
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(payloads); i++) {
        begin();
        send_hex(TAIL_COMPRESSED, payloads[i]);
        assert_says(obstacle(), "cannot read");
        assert_says(shown(), "mysqlbinlog -v shows this event, of type 40");
    }
    send_hex(TAIL_TAGGED_GTID, "026e0002");
    assert_says(tail.obstacle, "cannot read");
    send_hex(TAIL_COMPRESSED, "0309feffffffffffffffff00");
    assert_true(tail.is_cut);
}

static void any_number_of_sessions_can_wait(void **state)
{
    (void)state;
    begin();
    for (uint8_t i = 6; i < 200; i++) send_transaction(i, i, 4);
    assert_null(tail.doubt);
    send_transaction(77, 200, 4);
    assert_says(tail.doubt, "did not wait");
    begin();
    send_transaction(2, 6, 5);
    assert_says(tail.doubt, "did not wait");
}

static void only_the_shutdown_of_the_writer_answers(void **state)
{
    (void)state;
    begin();
    send_hex(TAIL_STOP, "");
    assert_says(tail.doubt, "shut down");
    begin();
    send_hex(TAIL_ROTATE, "");
    begin_file();
    send_hex(TAIL_STOP, "");
    assert_says(tail.doubt, "shut down");
    begin();
    size_t size = tail.size;
    begin_file(); /* After a crash. */
    send_hex(TAIL_STOP, "");
    begin_file();
    assert_null(tail.doubt);
    assert_int_equal(tail.size, size);
    send_transaction(2, 1, 0);
    assert_says(tail.doubt, "after a restart");
}

static const char *judge(const char *first, uint8_t rows, const char *last)
{
    begin();
    send_gtid(6, 4);
    send_query(2, first);
    if (rows != 0) send_rows(rows);
    if (last != NULL) send_query(2, last);
    assert_null(tail.doubt);
    return obstacle();
}

static void only_whole_rows_at_the_end_are_undone(void **state)
{
    (void)state;
    assert_null(judge("BEGIN", 0, "COMMIT"));
    assert_says(judge("BEGIN", TAIL_INSERT_2, "COMMIT"), "not transactional");
    assert_says(judge("DROP TABLE t", 0, NULL), "definition");
    assert_says(judge("BEGIN", 0, "CREATE TABLE u (n INT) START TRANSACTION"), "definition");
    assert_says(judge("XA START X'61'", TAIL_INSERT_2, NULL), "XA");
    assert_says(judge("BEGIN", 0, "DELETE FROM t"), "binlog_format");
    assert_says(judge("BEGIN", TAIL_PARTIAL_UPDATE, NULL), "binlog_row_value_options");
    assert_null(tail_copy_obstacle(&tail, false));
    send_hex(TAIL_HEARTBEAT, "");
    assert_says(tail_copy_obstacle(&tail, false), "later transactions");
    assert_null(tail_copy_obstacle(&tail, true));
}

/* In a block of the exact size, for the sanitizers. The small values are the types of JSON. */
static void damaged_files_are_read_within_their_bounds(void **state)
{
    (void)state;
    begin();
    send_hex(TAIL_TAGGED_GTID, tagged);
    uint8_t *copy = malloc(tail.size);
    for (size_t i = 0; i < tail.size * 64; i++) {
        struct text text = TEXT_ON(sql);
        memcpy(copy, tail.file, tail.size);
        copy[i / 64] = (uint8_t)(i % 64 - 16);
        (void)tail_obstacle(copy, tail.size);
        tail_sql(copy, tail.size, &text);
        assert_null(strchr(sql, '\33'));
    }
    free(copy);
}

static void a_request_names_the_tail_or_what_is_before_it(void **state)
{
    static const struct undo requests[] = {{.gtids = "ab:7-9", .user = "u"}, {.after = "0-1-6", .user = "u"}};
    struct undo back;
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(requests); i++) {
        struct text text = TEXT_ON(sql);
        undo_write(&requests[i], &text);
        assert_true(undo_read(sql, &back));
        assert_string_equal(back.gtids, requests[i].gtids);
        assert_string_equal(back.after, requests[i].after);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rows_are_shown_and_reversed),
        cmocka_unit_test(compressed_transactions_are_unpacked),
        cmocka_unit_test(what_cannot_be_unpacked_is_not_undone),
        cmocka_unit_test(any_number_of_sessions_can_wait),
        cmocka_unit_test(only_the_shutdown_of_the_writer_answers),
        cmocka_unit_test(only_whole_rows_at_the_end_are_undone),
        cmocka_unit_test(damaged_files_are_read_within_their_bounds),
        cmocka_unit_test(a_request_names_the_tail_or_what_is_before_it),
    };

    return cmocka_run_group_tests_name("tail_mysql", tests, NULL, NULL);
}
