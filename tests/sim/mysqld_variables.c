/* The variables of a simulated server: their names in both flavours, and their values. See mysqld_program.h. */
#include <string.h>
#include <strings.h>

#include "tests/sim/mysqld_program.h"

enum { OWNED_ITEM_SIZE = 64 };

/* By enum speaker; "": that flavour has none. */
static const char *const names[SYSTEM_IGNORED][OF_BOTH] = {
    [SYSTEM_SERVER_ID] = {"server_id", "server_id"},
    [SYSTEM_READ_ONLY] = {"read_only", "read_only"},
    [SYSTEM_SLAVE_POS] = {"gtid_slave_pos", ""},
    [SYSTEM_CURRENT_POS] = {"gtid_current_pos", ""},
    [SYSTEM_BINLOG_POS] = {"gtid_binlog_pos", ""},
    [SYSTEM_BINLOG_STATE] = {"gtid_binlog_state", ""},
    [SYSTEM_STRICT] = {"gtid_strict_mode", ""},
    [SYSTEM_LOG_BIN] = {"log_bin", "log_bin"},
    [SYSTEM_LOG_UPDATES] = {"log_slave_updates", "log_replica_updates"},
    [SYSTEM_SYNC_BINLOG] = {"sync_binlog", "sync_binlog"},
    [SYSTEM_FLUSH_LOG] = {"innodb_flush_log_at_trx_commit", "innodb_flush_log_at_trx_commit"},
    [SYSTEM_SYNC_RELAY] = {"sync_relay_log", "sync_relay_log"},
    [SYSTEM_WORKERS] = {"slave_parallel_threads", "replica_parallel_workers"},
    [SYSTEM_SOURCE_ENABLED] = {"rpl_semi_sync_master_enabled", "rpl_semi_sync_source_enabled"},
    [SYSTEM_REPLICA_ENABLED] = {"rpl_semi_sync_slave_enabled", "rpl_semi_sync_replica_enabled"},
    [SYSTEM_SOURCE_TIMEOUT] = {"rpl_semi_sync_master_timeout", "rpl_semi_sync_source_timeout"},
    [SYSTEM_WAIT_POINT] = {"rpl_semi_sync_master_wait_point", "rpl_semi_sync_source_wait_point"},
    [SYSTEM_WAIT_NO_SLAVE] = {"rpl_semi_sync_master_wait_no_slave", "rpl_semi_sync_source_wait_no_replica"},
    [SYSTEM_KILL_CONN] = {"rpl_semi_sync_slave_kill_conn_timeout", ""},
    [SYSTEM_NET_TIMEOUT] = {"slave_net_timeout", "replica_net_timeout"},
    [SYSTEM_SQL_LOG_BIN] = {"sql_log_bin", "sql_log_bin"},
    [SYSTEM_LOCK_WAIT] = {"lock_wait_timeout", "lock_wait_timeout"},
    [SYSTEM_WAIT_TIMEOUT] = {"wait_timeout", "wait_timeout"},
    [SYSTEM_MAX_CONNECTIONS] = {"max_connections", "max_connections"},
    [SYSTEM_SKIP_NAMES] = {"skip_name_resolve", "skip_name_resolve"},
    [SYSTEM_SKIP_ERRORS] = {"slave_skip_errors", "replica_skip_errors"},
    [SYSTEM_SKIP_MARKED] = {"replicate_events_marked_for_skip", ""},
    [SYSTEM_HAVE_SSL] = {"have_ssl", ""},
    [SYSTEM_SUPER_READ_ONLY] = {"", "super_read_only"},
    [SYSTEM_UUID] = {"", "server_uuid"},
    [SYSTEM_EXECUTED] = {"", "gtid_executed"},
    [SYSTEM_OWNED] = {"", "gtid_owned"},
    [SYSTEM_PURGED] = {"", "gtid_purged"},
    [SYSTEM_GTID_MODE] = {"", "gtid_mode"},
    [SYSTEM_RELAY_RECOVERY] = {"", "relay_log_recovery"},
    [SYSTEM_OFFLINE] = {"", "offline_mode"},
    [SYSTEM_WAIT_COUNT] = {"", "rpl_semi_sync_source_wait_for_replica_count"},
    [SYSTEM_SCHEDULER] = {"", "event_scheduler"},
    [SYSTEM_DOMAIN] = {"gtid_domain_id", ""},
    [SYSTEM_IGNORE_DUPLICATES] = {"gtid_ignore_duplicates", ""},
    [SYSTEM_INCREMENT] = {"auto_increment_increment", "auto_increment_increment"},
    [SYSTEM_OFFSET] = {"auto_increment_offset", "auto_increment_offset"},
    [SYSTEM_EXEC_MODE] = {"slave_exec_mode", "replica_exec_mode"},
};

static const enum system settings[] = {
    SYSTEM_READ_ONLY, SYSTEM_SUPER_READ_ONLY, SYSTEM_REPLICA_ENABLED, SYSTEM_SOURCE_ENABLED, SYSTEM_SOURCE_TIMEOUT,
    SYSTEM_WAIT_COUNT, SYSTEM_WAIT_NO_SLAVE, SYSTEM_WAIT_POINT};

bool system_find(const char *name, enum system *system, enum speaker *speaker)
{
    static const char *const ignored[] = {
        "sql_mode", "time_zone", "autocommit", "innodb_lock_wait_timeout", "character_set_client",
        "character_set_results", "collation_connection", "sql_select_limit", "sql_big_selects", "sql_safe_updates",
        "group_concat_max_len", "max_error_count", "max_statement_time", "net_read_timeout", "net_write_timeout",
        "binlog_format", "max_execution_time", "completion_type", "max_session_mem_used", "tmp_disk_table_size"};
    for (unsigned i = 0; i < SYSTEM_IGNORED; i++) {
        bool is_mariadbs = strcasecmp(names[i][OF_MARIADB], name) == 0;
        bool is_mysqls = strcasecmp(names[i][OF_MYSQL], name) == 0;
        *system = (enum system)i;
        *speaker = is_mariadbs == is_mysqls ? OF_BOTH : is_mysqls ? OF_MYSQL : OF_MARIADB;
        if (is_mariadbs || is_mysqls) return true;
    }
    *system = SYSTEM_IGNORED;
    for (unsigned i = 0; i < ARRAY_LEN(ignored); i++)
        if (strcasecmp(ignored[i], name) == 0) return true;
    return false;
}

const char *set_text(struct session *s, const struct pos *after, const struct pos *pos)
{
    char room[POS_TEXT_SIZE];
    struct text t = TEXT_ON(room);
    set_print(after, pos, &t);
    return memcpy(reply_text(s, t.len + 1), room, t.len + 1);
}

const char *uuid_text(struct session *s, uint32_t server_id)
{
    char *room = reply_text(s, OWNED_ITEM_SIZE);
    struct text t = text_on(room, OWNED_ITEM_SIZE);
    if (server_id != 0) uuid_print(server_id, &t);
    return room;
}

/* gtid_owned: "uuid:5#11:6#12", each logged commit with its session. */
static struct value owned(struct session *s)
{
    const struct commits *cs = &s->m->commits;
    const struct committer *const groups[] = {cs->waiting.first, cs->synced.first, cs->logged.first};
    size_t size = 1 + (size_t)cs->active_n * OWNED_ITEM_SIZE;
    char *room = reply_text(s, size);
    struct text t = text_on(room, size);
    uint32_t domain = 0;
    for (size_t g = 0; g < ARRAY_LEN(groups); g++) {
        for (const struct committer *c = groups[g]; c; domain = c->t.domain, c = c->next) {
            if (c->t.domain != domain) text_addf(&t, "%s%s", t.len > 0 ? "," : "", uuid_text(s, c->t.domain));
            text_add(&t, ":");
            text_add_u64(&t, c->t.seq, 0);
            text_add(&t, "#");
            text_add_u64(&t, c->session ? c->session->id : 0, 0);
        }
    }
    return text_value(room);
}

const char *pos_text(struct mysqld *m, unsigned slot, const struct pos *pos)
{
    MUST(slot < ARRAY_LEN(m->shown));
    if (m->shown[slot].pos.n != pos->n || memcmp(m->shown[slot].pos.d, pos->d, pos->n * sizeof(pos->d[0])) != 0) {
        m->shown[slot].pos = *pos;
        struct text t = TEXT_ON(m->shown[slot].text);
        if (is_mysql(m)) set_print(NULL, pos, &t);
        else pos_print(pos, m->shown[slot].text, sizeof(m->shown[slot].text));
    }
    return m->shown[slot].text;
}

static struct value boolean(bool is)
{
    return number(is);
}

struct value system_value(struct session *s, enum system name)
{
    struct mysqld *m = s->m;
    struct pos pos;
    switch (name) {
    case SYSTEM_SERVER_ID: return number(m->now.server_id);
    case SYSTEM_READ_ONLY: return boolean(m->read_only);
    case SYSTEM_SLAVE_POS: return text_value(pos_text(m, 0, &m->log.applied));
    case SYSTEM_CURRENT_POS:
        current_pos(m, &pos);
        return text_value(pos_text(m, 1, &pos));
    case SYSTEM_BINLOG_STATE: /* Its earlier entries matter only with parallel workers. */
    case SYSTEM_BINLOG_POS: return text_value(pos_text(m, 2, &m->log.last));
    case SYSTEM_STRICT: return boolean(m->gtid_strict);
    case SYSTEM_LOG_BIN: return boolean(m->now.binlog);
    case SYSTEM_LOG_UPDATES: return boolean(m->now.log_replica_updates);
    case SYSTEM_SYNC_BINLOG: return number(m->now.sync_binlog);
    case SYSTEM_FLUSH_LOG: return number(m->now.flush_log);
    case SYSTEM_WORKERS: return number(0);
    case SYSTEM_SYNC_RELAY: return number(m->now.sync_relay_log);
    case SYSTEM_SOURCE_ENABLED: return boolean(m->source_flag);
    case SYSTEM_REPLICA_ENABLED: return boolean(m->replica_flag);
    case SYSTEM_SOURCE_TIMEOUT: return number((int64_t)m->source_timeout_ms);
    case SYSTEM_WAIT_POINT: return text_value(m->after_sync ? "AFTER_SYNC" : "AFTER_COMMIT");
    case SYSTEM_WAIT_NO_SLAVE: return boolean(m->wait_no_slave);
    case SYSTEM_KILL_CONN: return number(m->kill_conn_timeout_s);
    case SYSTEM_NET_TIMEOUT: return number(m->now.slave_net_timeout_s);
    case SYSTEM_MAX_CONNECTIONS: return number(m->now.max_connections);
    case SYSTEM_SKIP_NAMES: return boolean(!m->now.resolves_names);
    case SYSTEM_EXEC_MODE: return text_value("STRICT");
    case SYSTEM_SKIP_ERRORS: return text_value("OFF");
    case SYSTEM_SKIP_MARKED: return text_value("REPLICATE");
    case SYSTEM_HAVE_SSL: return text_value("DISABLED");
    case SYSTEM_SQL_LOG_BIN: return boolean(s->log_bin);
    case SYSTEM_LOCK_WAIT: return number(s->lock_wait_s);
    case SYSTEM_WAIT_TIMEOUT: return number(s->wait_timeout_s);
    case SYSTEM_SUPER_READ_ONLY: return boolean(m->read_only ? m->super_read_only : read_only_shows_super(m));
    case SYSTEM_UUID: return text_value(uuid_text(s, m->now.server_id));
    case SYSTEM_EXECUTED: return text_value(pos_text(m, 0, &m->log.executed));
    case SYSTEM_OWNED: return owned(s);
    case SYSTEM_GTID_MODE: return text_value("ON");
    case SYSTEM_RELAY_RECOVERY: return boolean(m->now.relay_log_recovery);
    case SYSTEM_WAIT_COUNT: return number(m->acks_n);
    case SYSTEM_DOMAIN: return number(m->now.domain_id);
    case SYSTEM_IGNORE_DUPLICATES: return boolean(m->now.ignores_duplicates);
    case SYSTEM_INCREMENT: case SYSTEM_OFFSET: return number(1); /* Clients choose their keys. */
    case SYSTEM_OFFLINE: return boolean(false);
    case SYSTEM_SCHEDULER: return text_value("OFF");
    case SYSTEM_PURGED: case SYSTEM_IGNORED: break;
    }
    not_understood("a variable that has no value in the model", "", "");
}

uint32_t settings_n(void)
{
    return ARRAY_LEN(settings);
}

struct value setting_cell(struct session *s, uint32_t row, enum column column)
{
    enum system name = settings[row];
    if (column == COLUMN_VARIABLE_NAME) return text_value(names[name][OF_MYSQL]);
    struct value v = system_value(s, name);
    bool is_switch = v.kind == VALUE_NUMBER && name != SYSTEM_SOURCE_TIMEOUT && name != SYSTEM_WAIT_COUNT;
    return is_switch ? text_value(v.number ? "ON" : "OFF") : v;
}
