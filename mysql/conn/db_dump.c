/* Requests for a binary log: db_dump.h. */
#include "mysql/conn/db_dump.h"

#include <mysql.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "fsm/state.h"
#include "lib/base/bytes.h"
#include "lib/longtext.h"
#include "mysql/binlog/tail.h"

enum {
    HEAD_SIZE = 10,      /* Position, flags, server id. */
    DUMP_NON_BLOCK = 1,  /* The master stops sending at the end of the binary log. */
    DUMP_STATEMENTS = 2, /* Row events come with the statement that caused them. */
    DUMP_BY_SET = 30,    /* COM_BINLOG_DUMP_GTID. Its flags, server id and file name are followed by: */
    DUMP_POSITION = 10, DUMP_SET_SIZE = 18, DUMP_SET = 22,
};

/* A server waits at the end of its log only for a reader with an id, and ends any other reader with that id. */
#define FOLLOWER_ID (UINT32_MAX - 100)

static bool ask_by_file(MYSQL *mysql, const char *log, uint32_t pos, uint32_t server_id, uint16_t flags)
{
    char packet[HEAD_SIZE + FSM_NAME_SIZE] = {0};
    size_t length = strnlen(log, FSM_NAME_SIZE);
    bytes_put_u32((uint8_t *)packet, pos);
    bytes_put_u16((uint8_t *)packet + 4, flags);
    bytes_put_u32((uint8_t *)packet + 6, server_id);
    memcpy(packet + HEAD_SIZE, log, length);
    return mysql->methods->db_command(mysql, COM_BINLOG_DUMP, packet, HEAD_SIZE + length, 1, NULL) == 0;
}

bool db_ask_for_log(MYSQL *mysql, const char *log, uint32_t pos, uint32_t server_id)
{
    return ask_by_file(mysql, log, pos, server_id, DUMP_NON_BLOCK | DUMP_STATEMENTS);
}

bool db_follow_log(MYSQL *mysql, const char *log, uint32_t pos)
{
    uint32_t unique_id = FOLLOWER_ID - 1 - (uint32_t)(mysql_thread_id(mysql) % UINT16_MAX);
    return ask_by_file(mysql, log, pos, unique_id, 0);
}

/* Not in strict mode, in which a rebuilt server refuses the very position at which its log begins. */
bool db_follow_position(MYSQL *mysql, const struct gtid_pos *after)
{
    char position[LONGTEXT_MAX + 1], *sql;
    if (!gtid_pos_print(after, position, sizeof position)) return false;
    MUST(asprintf(&sql, "SET @master_binlog_checksum = @@GLOBAL.binlog_checksum, @mariadb_slave_capability = 4,"
                        " @master_heartbeat_period = 1000000000, @slave_connect_state = '%s'", position) > 0);
    bool is_good = mysql_query(mysql, sql) == 0 && ask_by_file(mysql, "", TAIL_MAGIC_SIZE, FOLLOWER_ID, 0);
    free(sql);
    return is_good;
}

static uint8_t *put_number(uint8_t *to, uint64_t n)
{
    bytes_put_u64(to, n);
    return to + sizeof(n);
}

/* Returns the end. Servers before 8.3 know only the form without tags; the other has a 1 at both ends of its count. */
static uint8_t *put_set(uint8_t *to, const struct gtid_set *set)
{
    bool has_tags = gtid_set_has_tags(set);
    to = put_number(to, has_tags ? 1ull << 56 | (uint64_t)set->sids_n << 8 | 1 : set->sids_n);
    for (const struct gtid_sid *sid = set->sids; sid < set->sids + set->sids_n; sid++) {
        size_t tag_n = strlen(sid->tag);
        to = mempcpy(to, sid->uuid, sizeof(sid->uuid));
        if (has_tags) *to++ = (uint8_t)(tag_n << 1);
        to = put_number(mempcpy(to, sid->tag, tag_n), sid->n);
        for (const struct gtid_interval *iv = set->iv + sid->start; iv < set->iv + sid->start + sid->n; iv++) {
            to = put_number(put_number(to, iv->first), iv->last + 1);
        }
    }
    return to;
}

/* Without a period the server sends a heartbeat for each event that it leaves out. */
static bool ask_by_set(MYSQL *mysql, const struct gtid_set *kept, uint32_t server_id, uint16_t flags)
{
    static const char settings[] = "SET @master_binlog_checksum = @@GLOBAL.binlog_checksum,"
                                   " @source_binlog_checksum = @@GLOBAL.binlog_checksum,"
                                   " @master_heartbeat_period = 1000000000, @source_heartbeat_period = 1000000000";
    uint8_t *packet = calloc(1, DUMP_SET + sizeof(*kept) + (GTID_SIDS_MAX + 1) * sizeof(uint64_t));
    MUST(packet != NULL);
    size_t size = (size_t)(put_set(packet + DUMP_SET, kept) - packet);
    bytes_put_u16(packet, flags);
    bytes_put_u32(packet + sizeof(flags), server_id);
    bytes_put_u64(packet + DUMP_POSITION, TAIL_MAGIC_SIZE);
    bytes_put_u32(packet + DUMP_SET_SIZE, (uint32_t)(size - DUMP_SET));
    enum enum_server_command command = (enum enum_server_command)DUMP_BY_SET;
    bool is_good = mysql_query(mysql, settings) == 0 &&
                   mysql->methods->db_command(mysql, command, (const char *)packet, size, 1, NULL) == 0;
    free(packet);
    return is_good;
}

bool db_ask_for_rest(MYSQL *mysql, const struct gtid_set *kept)
{
    return ask_by_set(mysql, kept, 0, DUMP_NON_BLOCK);
}

bool db_follow_set(MYSQL *mysql, const struct gtid_set *after)
{
    return ask_by_set(mysql, after, FOLLOWER_ID, 0);
}
