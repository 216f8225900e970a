/* Compares the position of older data with the master's history: history.h.
 *
 * Only the first events of a binary log are read, so the time does not grow with the age of the data. */
#include "mysql/conn/history.h"

#include <errmsg.h>
#include <errno.h>
#include <mysql.h>
#include <mysqld_error.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "fsm/state.h"
#include "lib/base/bytes.h"
#include "lib/net/address.h"
#include "model/words.h"
#include "mysql/binlog/tail.h"
#include "mysql/conn/db_dump.h"
#include "mysql/conn/db_handle.h"

enum {
    CONNECT_S = 5,
    READ_S = 120, /* The server is silent while it searches a file of 1 GiB for the position. */
    LIST_COUNT_MASK = 0x0fffffff, LIST_ENTRY_SIZE = 16,
};

#define MARIADB_SETTINGS "SET @master_binlog_checksum = @@GLOBAL.binlog_checksum, @mariadb_slave_capability = 4"

struct asking {
    const struct history_question *q;
    struct history_answer *answer;
    struct err *e;
    MYSQL *mysql; /* A request for the log ends its session, so each has a new one. */
    MYSQL_RES *rows;
    MYSQL_ROW row;
    const uint8_t *event; /* NULL: the log has ended. */
    size_t event_size;
    struct gtid_pos pos, master_pos, other_pos;
    struct gtid_set set, master_set, missing, other_set, kept;
};

static int fail(const struct asking *a)
{
    if (mysql_errno(a->mysql) == 0) return err_set(a->e, -EPROTO, "its GTIDs or those of the data cannot be read");
    return err_set(a->e, -EIO, "error %u: %s", mysql_errno(a->mysql), mysql_error(a->mysql));
}

static int decide(const struct asking *a, enum history_verdict verdict)
{
    a->answer->verdict = verdict;
    return 0;
}

/* The certificate is not verified, as by the channel that the server gets afterwards. */
static bool log_in_by(struct asking *a, const char *host, uint16_t port, my_bool wants_tls)
{
    const unsigned connect_s = CONNECT_S, read_s = READ_S, protocol = MYSQL_PROTOCOL_TCP, local_infile = 0;
    const my_bool verifies = 0;
    mysql_close(a->mysql);
    a->mysql = db_handle_new();
    MUST(mysql_optionsv(a->mysql, MYSQL_OPT_CONNECT_TIMEOUT, &connect_s) == 0);
    MUST(mysql_optionsv(a->mysql, MYSQL_OPT_READ_TIMEOUT, &read_s) == 0);
    MUST(mysql_optionsv(a->mysql, MYSQL_OPT_PROTOCOL, &protocol) == 0);
    MUST(mysql_optionsv(a->mysql, MYSQL_OPT_LOCAL_INFILE, &local_infile) == 0);
    MUST(mysql_optionsv(a->mysql, MYSQL_OPT_SSL_ENFORCE, &wants_tls) == 0);
    MUST(mysql_optionsv(a->mysql, MYSQL_OPT_SSL_VERIFY_SERVER_CERT, &verifies) == 0);
    return mysql_real_connect(a->mysql, host, a->q->user, a->q->password, NULL, port, NULL, 0) != NULL;
}

static bool log_in(struct asking *a)
{
    char host[FSM_ADDRESS_SIZE];
    uint16_t port;
    if (address_split(a->q->address, host, sizeof host, &port) != 0) return false;
    if (log_in_by(a, host, port, 1)) return true;
    return mysql_errno(a->mysql) == CR_SSL_CONNECTION_ERROR && log_in_by(a, host, port, 0);
}

/* 'sql' selects read_only and three texts. */
static bool read_row(struct asking *a, const char *sql)
{
    if (!log_in(a) || mysql_query(a->mysql, sql) != 0) return false;
    a->rows = mysql_store_result(a->mysql);
    a->row = a->rows != NULL && mysql_num_fields(a->rows) == 4 ? mysql_fetch_row(a->rows) : NULL;
    for (unsigned i = 0; i < 4; i++) {
        if (a->row == NULL || a->row[i] == NULL) return false;
    }
    a->answer->is_read_only = !text_equal(a->row[0], "0") && !text_equal(a->row[0], "OFF");
    return true;
}

/* Reads up to an event of one of these types, or to the end of the log. */
static bool find_event(struct asking *a, uint8_t type, uint8_t other_type)
{
    for (;;) {
        unsigned long size = mysql_net_read_packet(a->mysql);
        if (size == packet_error) return false;
        a->event = size > TAIL_EVENT_HEAD ? a->mysql->net.read_pos + 1 : NULL;
        a->event_size = size - 1;
        if (a->event == NULL) return true;
        if (a->event[TAIL_EVENT_TYPE] == type || a->event[TAIL_EVENT_TYPE] == other_type) return true;
    }
}

/* --- MariaDB --- */

static bool ask_from_position(struct asking *a)
{
    char *sql;
    /* The position was parsed, so it has no quote. */
    MUST(asprintf(&sql, MARIADB_SETTINGS ", @slave_gtid_strict_mode = 1, @slave_connect_state = '%s'",
                  a->q->position) > 0);
    bool is_good = mysql_query(a->mysql, sql) == 0 && db_ask_for_log(a->mysql, "", TAIL_MAGIC_SIZE, 0);
    free(sql);
    return is_good && find_event(a, TAIL_GTID, TAIL_GTID);
}

/* The master has one error for both causes. Its oldest log begins with the list of what was before it. */
static int explain_refusal(struct asking *a)
{
    bool is_read = log_in(a) && mysql_query(a->mysql, MARIADB_SETTINGS) == 0 &&
                   db_ask_for_log(a->mysql, "", TAIL_MAGIC_SIZE, 0) && find_event(a, TAIL_GTID_LIST, TAIL_GTID);
    if (!is_read || a->event == NULL || a->event[TAIL_EVENT_TYPE] != TAIL_GTID_LIST) return fail(a);
    size_t at = TAIL_EVENT_HEAD + sizeof(uint32_t);
    uint32_t left_n = a->event_size >= at ? bytes_u32(a->event + TAIL_EVENT_HEAD) & LIST_COUNT_MASK : 0;
    for (; left_n > 0 && at + LIST_ENTRY_SIZE <= a->event_size; left_n--, at += LIST_ENTRY_SIZE) {
        const struct gtid_domain *last = gtid_pos_last(&a->pos, bytes_u32(a->event + at));
        if (last == NULL || last->seq < bytes_u64(a->event + at + 8)) return decide(a, HISTORY_PURGED);
    }
    return decide(a, HISTORY_DIVERGED);
}

/* gtid_binlog_state has the last transaction of each server in each domain. */
static int find_own_in_state(struct asking *a, char *state)
{
    for (const char *gtid; (gtid = strsep(&state, ",")) != NULL;) {
        if (gtid_pos_parse(&a->other_pos, gtid) != 0) return fail(a);
        if (gtid_pos_has_own(&a->other_pos, &a->pos, a->q->server_id)) return decide(a, HISTORY_OWN);
    }
    return 0;
}

static int ask_mariadb(struct asking *a)
{
    bool is_read = read_row(a, "SELECT " WORDS_IS_READ_ONLY ", @@GLOBAL.gtid_binlog_pos, "
                               "@@GLOBAL.gtid_slave_pos, @@GLOBAL.gtid_binlog_state LIMIT 1");
    if (!is_read || gtid_pos_parse(&a->pos, a->q->position) != 0 || gtid_pos_parse(&a->master_pos, a->row[1]) != 0 ||
        gtid_pos_parse(&a->other_pos, a->row[2]) != 0 || gtid_pos_union(&a->master_pos, &a->other_pos) != 0) {
        return fail(a);
    }
    /* The master would pass over a domain that it has never seen. */
    if (!gtid_pos_contains(&a->master_pos, &a->pos)) return decide(a, HISTORY_DIVERGED);
    if (ask_from_position(a)) return find_own_in_state(a, a->row[3]);
    return mysql_errno(a->mysql) == ER_MASTER_FATAL_ERROR_READING_BINLOG ? explain_refusal(a) : fail(a);
}

/* --- MySQL --- */

/* Asks for the first missing transaction of 'sid' alone. */
static bool find_first_missing(struct asking *a, const struct gtid_sid *sid)
{
    uint64_t number = a->missing.iv[sid->start].first;
    a->other_set.sids_n = a->other_set.iv_n = 1;
    a->other_set.sids[0] = *sid;
    a->other_set.sids[0].start = 0;
    a->other_set.sids[0].n = 1;
    a->other_set.iv[0] = (struct gtid_interval){number, number};
    a->kept = a->master_set;
    return gtid_set_subtract(&a->kept, &a->other_set) == 0 && log_in(a) && db_ask_for_rest(a->mysql, &a->kept) &&
           find_event(a, TAIL_UUID_GTID, TAIL_TAGGED_GTID) && a->event != NULL;
}

/* A server keeps its server_id, but gets a new UUID with each copy. Only the events say whose a UUID was. */
static int find_own_in_log(struct asking *a)
{
    for (const struct gtid_sid *sid = a->missing.sids; sid < a->missing.sids + a->missing.sids_n; sid++) {
        if (sid > a->missing.sids && memcmp(sid->uuid, sid[-1].uuid, sizeof(sid->uuid)) == 0) continue;
        if (!find_first_missing(a, sid)) return fail(a);
        if (bytes_u32(a->event + TAIL_EVENT_SERVER) == a->q->server_id) return decide(a, HISTORY_OWN);
    }
    return 0;
}

static int ask_mysql(struct asking *a)
{
    bool is_read = read_row(a, "SELECT @@GLOBAL.read_only, @@GLOBAL.gtid_executed, @@GLOBAL.gtid_purged, "
                               "@@GLOBAL.server_uuid LIMIT 1");
    if (!is_read || gtid_set_parse(&a->set, a->q->position) != 0 || gtid_set_parse(&a->master_set, a->row[1]) != 0 ||
        gtid_set_parse(&a->other_set, a->row[2]) != 0) {
        return fail(a);
    }
    if (!gtid_set_contains(&a->master_set, &a->set)) return decide(a, HISTORY_DIVERGED);
    if (!gtid_set_contains(&a->set, &a->other_set)) return decide(a, HISTORY_PURGED);
    a->missing = a->master_set;
    if (gtid_set_subtract(&a->missing, &a->set) != 0) return fail(a);
    gtid_set_first_of(&a->other_set, a->row[3]);
    gtid_set_drop_uuids(&a->missing, &a->other_set); /* The master's own need no search. */
    return find_own_in_log(a);
}

int history_ask(const struct history_question *q, struct history_answer *answer, struct err *e)
{
    struct asking *a = calloc(1, sizeof(*a));
    MUST(a != NULL);
    *answer = (struct history_answer){.verdict = HISTORY_FITS};
    a->q = q;
    a->answer = answer;
    a->e = e;
    a->mysql = db_handle_new();
    int rv = q->is_mariadb ? ask_mariadb(a) : ask_mysql(a);
    mysql_free_result(a->rows);
    mysql_close(a->mysql);
    free(a);
    return rv;
}
