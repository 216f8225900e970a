/* Following a binary log (mysql/conn/local_log.h), with events that are made here. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/base/bytes.h"
#include "mysql/binlog/tail_copy.h"
#include "mysql/conn/local_log.h"

#define UUID "00000000-0000-0000-0000-000000000007"
#define LIMIT(position) ((struct local_log_limit){position, {NOW_S * INT64_C(1000000)}})
enum { NOW_S = 1800000000 };
enum { PACKET_MAX = 0xffffff, OVERHEAD = TAIL_EVENT_HEAD + TAIL_CHECKSUM_SIZE, FORMAT_BODY = 100 };
enum { INTVAR = 5, INCIDENT = 26, XA_PREPARE = 38, COMPRESSED_QUERY = 165, STANDALONE = 1 };

static uint8_t sent[PACKET_MAX + 4096], message[PACKET_MAX + 64];
static size_t sent_n, heartbeat_at;
static uint32_t event_time_s;
static int ends[2];
static pthread_t server;
static struct local_log *reader;
static struct local_log_copy copied;
static struct err e;

static void packets(size_t size)
{
    for (size_t at = 0; at <= size; at += PACKET_MAX) {
        size_t part = size - at < PACKET_MAX ? size - at : PACKET_MAX;
        bytes_put_u32(sent + sent_n, (uint32_t)part);
        memcpy(sent + sent_n + 4, message + at, part);
        sent_n += 4 + part;
    }
}

/* A NULL 'body' is all zeros. */
static void event(uint8_t type, const void *body, size_t size)
{
    uint8_t *head = message + 1;
    memset(message, 0, 1 + OVERHEAD + size);
    bytes_put_u32(head, event_time_s);
    head[TAIL_EVENT_TYPE] = type;
    head[TAIL_EVENT_SERVER] = 1;
    bytes_put_u32(head + TAIL_EVENT_LENGTH, (uint32_t)(OVERHEAD + size));
    if (body != NULL) memcpy(head + TAIL_EVENT_HEAD, body, size);
    tail_copy_sign(head, OVERHEAD + size);
    packets(1 + OVERHEAD + size);
}

static void format(void)
{
    event(TAIL_FORMAT, (uint8_t[FORMAT_BODY]){[FORMAT_BODY - 1] = 1}, FORMAT_BODY);
}

static void query(const char *sql)
{
    char body[64] = {0};
    event(TAIL_QUERY, body, (size_t)(stpcpy(body + 14, sql) - body));
}

static void gtid(uint8_t domain, uint8_t seq, uint8_t flags)
{
    event(TAIL_GTID, (uint8_t[19]){[0] = seq, [8] = domain, [12] = flags}, 19);
}

static void uuid_gtid(uint8_t number)
{
    event(TAIL_UUID_GTID, (uint8_t[42]){[16] = 7, [17] = number}, 42);
}

static void transaction(uint8_t domain, uint8_t seq)
{
    gtid(domain, seq, 0);
    event(TAIL_XID, NULL, 8);
}

/* Sends all, then heartbeats until the reader has gone. */
static void *serve(void *arg)
{
    for (size_t from = 0; send(ends[1], sent + from, sent_n - from, MSG_NOSIGNAL) > 0; from = heartbeat_at)
        usleep(5000);
    return arg;
}

static int attach(bool is_master, const char *position)
{
    const struct local_log_start start = {strchr(position, ':') == NULL, is_master, position};
    heartbeat_at = sent_n;
    event(TAIL_HEARTBEAT, NULL, 4);
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
    assert_int_equal(pthread_create(&server, NULL, serve, NULL), 0);
    return local_log_attach(&reader, ends[0], &start, &e);
}

static int begin(void **state)
{
    (void)state;
    sent_n = event_time_s = 0;
    format();
    return 0;
}

static void detach(void)
{
    local_log_close(reader);
    assert_int_equal(close(ends[0]) | pthread_join(server, NULL), 0);
    assert_int_equal(close(ends[1]) | begin(NULL), 0);
}

static int copy(const char *limit)
{
    FILE *to = tmpfile();
    int rv = local_log_copy(reader, LIMIT(limit), to, &copied, &e);
    if (rv == 0) assert_int_equal(ftell(to), copied.bytes);
    assert_int_equal(fclose(to), 0);
    return rv;
}

static void copies(const char *limit, const char *end)
{
    assert_int_equal(copy(limit), 0);
    assert_string_equal(copied.end, end);
    assert_int_equal(copied.is_at_limit, strcmp(limit, end) == 0);
}

static void passes(bool is_master, const char *position, const char *limit)
{
    assert_int_equal(attach(is_master, position), 0);
    copies(limit, limit);
    detach();
}

static void fails(bool is_master, const char *limit, int code, const char *words)
{
    int rv = attach(is_master, "0-1-1");
    assert_int_equal(rv != 0 ? rv : copy(limit), code);
    if (strstr(e.text, words) == NULL) fail_msg("%s", e.text);
    detach();
}

/* A wrong end makes the next event a change without a GTID, or a GTID within a transaction. */
static void transactions_of_mariadb_end(void **state)
{
    (void)state;
    gtid(0, 2, STANDALONE), event(INTVAR, NULL, 9), query("CREATE TABLE t SELECT 1");
    gtid(0, 3, STANDALONE), event(COMPRESSED_QUERY, NULL, 30);
    gtid(0, 4, 0), query("CREATE TABLE u (a INT)"), event(COMPRESSED_QUERY, NULL, 30), query("COMMIT");
    gtid(0, 5, 0), query("ROLLBACK TO `a`"), query("ROLLBACK");
    gtid(0, 6, 0), query("XA END X'61',X'',1"), event(XA_PREPARE, NULL, 14);
    gtid(0, 7, 0), query("XA COMMIT X'61',X'',1");
    passes(false, "0-1-1", "0-1-7");
}

static void transactions_of_mysql_end(void **state)
{
    (void)state;
    uuid_gtid(2), query("DROP TABLE t");
    uuid_gtid(4), query("BEGIN"), query("SAVEPOINT `a`"), event(TAIL_XID, NULL, 8);
    uuid_gtid(3), query("XA START X'61',X'',1"), query("XA END X'61',X'',1"), event(XA_PREPARE, NULL, 14);
    uuid_gtid(5), query("XA ROLLBACK X'61',X'',1");
    uuid_gtid(6), event(TAIL_COMPRESSED, NULL, 30);
    passes(false, UUID ":1", UUID ":1-6");
}

/* A restore to a time passes over each transaction that is far ahead of the date of its segment. */
static void a_backlog_is_dated_by_its_latest_transaction(void **state)
{
    (void)state;
    event_time_s = NOW_S - 600, transaction(0, 2);
    event_time_s = NOW_S + 86400, transaction(0, 3); /* After SET timestamp. */
    event_time_s = NOW_S - 9000, transaction(0, 4);  /* A long ALTER. */
    passes(false, "0-1-1", "0-1-4");
    assert_int_equal(copied.latest_time.us, (NOW_S - 600) * INT64_C(1000000));
}

static void nothing_beyond_the_limit_is_copied(void **state)
{
    (void)state;
    transaction(0, 2), transaction(5, 1), transaction(0, 3), format(), transaction(0, 4), transaction(0, 5);
    assert_int_equal(attach(false, "0-1-1"), 0);
    copies("0-1-1", "0-1-1");
    assert_int_equal(copied.bytes, 0);
    copies("0-1-3", "0-1-2");
    assert_false(copied.has_more);
    copies("0-1-4,5-1-1", "0-1-3,5-1-1");
    assert_true(copied.has_more);
    copies("0-1-4,5-1-1", "0-1-4,5-1-1");
    detach();
}

static void an_event_may_fill_a_packet_or_more(void **state)
{
    (void)state;
    for (size_t size = PACKET_MAX - 2; size <= PACKET_MAX; size++) {
        uuid_gtid(2), event(TAIL_COMPRESSED, NULL, size - OVERHEAD), uuid_gtid(3), query("DROP TABLE t");
        passes(false, UUID ":1", UUID ":1-3");
        assert_in_range(copied.bytes, size, size + 400);
    }
}

static void only_a_master_may_leave_out_a_number(void **state)
{
    (void)state;
    transaction(0, 2), transaction(0, 9), transaction(5, 9);
    passes(true, "0-1-1", "0-1-9,5-1-9");
    event(TAIL_GTID_LIST, (uint8_t[20]){[0] = 1, [8] = 1, [12] = 1}, 20), transaction(0, 9);
    passes(true, "0-1-1", "0-1-9");
    transaction(0, 9); /* Its log begins behind the position. */
    fails(true, "0-1-9", -ENODATA, "lacks the next");
    transaction(0, 2), transaction(0, 9);
    assert_int_equal(attach(false, "0-1-1"), 0);
    copies("0-1-9", "0-1-2");
    assert_int_equal(copy("0-1-9"), -ENODATA);
    detach();
}

static void a_log_that_does_not_continue_is_refused(void **state)
{
    (void)state;
    fails(true, "0-1-2", -ENODATA, "that its server has executed");
    transaction(0, 1);
    fails(true, "0-1-2", -ENODATA, "twice");
    gtid(0, 2, 0), transaction(0, 3);
    fails(true, "0-1-3", -ENODATA, "without an end");
    query("DROP TABLE t");
    fails(true, "0-1-2", -ENODATA, "without a GTID");
    event(INCIDENT, NULL, 3);
    fails(true, "0-1-2", -ENODATA, "not logged");
    event(TAIL_GTID, NULL, 12);
    fails(true, "0-1-2", -ENODATA, "damaged");
    transaction(0, 2);
    sent[sent_n - 6] ^= 1;
    fails(true, "0-1-2", -ENODATA, "damaged");
    memcpy(message, "\xff\xd4\x04#HY000purged", 15), packets(15);
    fails(true, "0-1-2", -ENODATA, "error 1236: purged");
}

static void other_errors_are_no_gap(void **state)
{
    (void)state;
    memcpy(message, "\xff\xcb\x04#42000denied", 15), packets(15);
    fails(true, "0-1-2", -EIO, "error 1227: denied");
    message[0] = 0xfe, packets(5);
    fails(true, "0-1-2", -ECONNRESET, "stopped");
    message[0] = 0, packets(5);
    fails(true, "0-1-2", -EPROTO, "malformed");
    fails(true, "0-1", -EINVAL, "position");
    FILE *full = fopen("/dev/full", "w");
    transaction(0, 2);
    assert_int_equal(attach(true, "0-1-1"), 0);
    assert_int_equal(local_log_copy(reader, LIMIT("0-1-2"), full, &copied, &e), -ENOSPC);
    (void)fclose(full);
    detach();
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup(name, begin)
    const struct CMUnitTest tests[] = {
        TEST(transactions_of_mariadb_end),
        TEST(transactions_of_mysql_end),
        TEST(a_backlog_is_dated_by_its_latest_transaction),
        TEST(nothing_beyond_the_limit_is_copied),
        TEST(an_event_may_fill_a_packet_or_more),
        TEST(only_a_master_may_leave_out_a_number),
        TEST(a_log_that_does_not_continue_is_refused),
        TEST(other_errors_are_no_gap),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
