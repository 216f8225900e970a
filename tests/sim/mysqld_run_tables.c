/* What a simulated server tells about itself: virtual tables, status, channels. See mysqld_program.h. */
#include <string.h>

#include "lib/base/mark.h"
#include "tests/sim/mysqld_program.h"

/* --- tables ----------------------------------------------------------------------------------------------------- */

enum status { STATUS_CLIENTS, STATUS_NO_TX, STATUS_SOURCE, STATUS_WAITING, STATUS_YES_TX, STATUS_REPLICA, STATUS_UPTIME,
              STATUS_RUNNING, STATUS_CONNECTED, STATUS_N };

static const char *const status_names[STATUS_N] = {
    "RPL_SEMI_SYNC_MASTER_CLIENTS", "RPL_SEMI_SYNC_MASTER_NO_TX", "RPL_SEMI_SYNC_MASTER_STATUS",
    "RPL_SEMI_SYNC_MASTER_WAIT_SESSIONS", "RPL_SEMI_SYNC_MASTER_YES_TX", "RPL_SEMI_SYNC_SLAVE_STATUS", "UPTIME",
    "THREADS_RUNNING", "THREADS_CONNECTED"};

static const char *const mysql_status_names[STATUS_N] = {
    "Rpl_semi_sync_source_clients", "Rpl_semi_sync_source_no_tx", "Rpl_semi_sync_source_status",
    "Rpl_semi_sync_source_wait_sessions", "Rpl_semi_sync_source_yes_tx", "Rpl_semi_sync_replica_status", "Uptime",
    "Threads_running", "Threads_connected"};

static unsigned running_n(const struct mysqld *m)
{
    unsigned n = 0;
    for (const struct session *s = m->sessions; s; s = s->next) n += s->is_busy || s->dump;
    return n;
}

static struct value status_cell(const struct mysqld *m, uint32_t row, enum column column)
{
    if (column == COLUMN_VARIABLE_NAME) return text_value(is_mysql(m) ? mysql_status_names[row] : status_names[row]);
    bool is_semi = is_mysql(m) ? m->channels[DEFAULT].was_semi : m->channels[DEFAULT].is_semi;
    switch ((enum status)row) {
    case STATUS_CLIENTS: return number(source_clients(m));
    case STATUS_NO_TX: return number((int64_t)m->commits.no_tx);
    case STATUS_SOURCE: return text_value(m->source_flag && m->commits.is_on ? "ON" : "OFF");
    case STATUS_WAITING: return number(m->commits.waiting.first && m->commits.is_waiting);
    case STATUS_YES_TX: return number((int64_t)m->commits.yes_tx);
    case STATUS_REPLICA: return text_value(m->channels[DEFAULT].io != IO_NO && is_semi ? "ON" : "OFF");
    case STATUS_UPTIME: /* Of a clock that was set back before the start, too: it wraps. */
        if (sim_wall(m->sim, m->node).us / SIM_S < m->started_wall_s) MARK(sim_uptime_wraps);
        return (struct value){VALUE_UNSIGNED, 0, sim_wall(m->sim, m->node).us / SIM_S - m->started_wall_s, NULL};
    case STATUS_RUNNING: return number(running_n(m));
    case STATUS_CONNECTED: return number(m->sessions_n);
    case STATUS_N: break;
    }
    MUST_NOT_REACH();
}

static struct value variable_cell(const struct mysqld *m, uint32_t row, enum column column)
{
    bool is_read_only = row == 0, is_on = is_read_only ? m->read_only : m->replica_flag;
    const char *flag = is_mysql(m) ? "rpl_semi_sync_replica_enabled" : "RPL_SEMI_SYNC_SLAVE_ENABLED";
    if (column == COLUMN_VARIABLE_NAME) return text_value(is_read_only ? "READ_ONLY" : flag);
    if (column == COLUMN_ORIGIN && is_mysql(m)) return text_value(m->set_at_run_time[row] ? "DYNAMIC" : "EXPLICIT");
    if (column == COLUMN_ORIGIN) return text_value(m->set_at_run_time[row] ? "SQL" : "CONFIG");
    return text_value(is_on ? "ON" : "OFF");
}

static const struct session *nth_session(const struct mysqld *m, uint32_t row)
{
    const struct session *s = m->sessions;
    while (s && row-- > 0) s = s->next;
    return s;
}

static const char *command_of(const struct session *s)
{
    if (s->kill == KILL_SESSION) return "Killed";
    if (s->dump) return is_mysql(s->m) ? "Binlog Dump GTID" : "Binlog Dump";
    return !s->is_in ? "Connect" : s->is_busy ? "Query" : "Sleep";
}

struct states {
    const char *commit, *space, *lock, *ack, *idle;
};

static const struct states *states_of(const struct mysqld *m)
{
    static const struct states mariadb = {
        "Commit", "Waiting for someone to free space", "Waiting for backup lock",
        "Waiting for semi-sync ACK from slave", "Slave has read all relay log; waiting for more updates"};
    static const struct states mysql = {
        "waiting for handler commit", "Waiting for disk space", "Waiting for global read lock",
        "Waiting for semi-sync ACK from replica", "Replica has read all relay log; waiting for more updates"};
    return is_mysql(m) ? &mysql : &mariadb;
}

static const char *hung_state(const struct mysqld *m)
{
    return m->is_log_full ? states_of(m)->space : states_of(m)->commit;
}

static const char *state_of(const struct session *s)
{
    const struct commits *c = &s->m->commits;
    if (s->wait == WAIT_READ_ONLY || s->wait == WAIT_WRITE) return states_of(s->m)->lock;
    if (s->wait != WAIT_COMMIT) return "";
    if (mysqld_hung_us(s->m) > 0 && c->logged.first->session == s) return hung_state(s->m);
    bool is_leader = c->waiting.first && c->waiting.first->session == s;
    return is_leader ? states_of(s->m)->ack : states_of(s->m)->commit;
}

/* The channel of that thread; NULL: behind the last. Each has its receiver, then its applier. */
static const struct channel *nth_thread(const struct mysqld *m, uint32_t n, bool *is_io)
{
    for (const struct channel *c = m->channels; c < m->channels + CHANNELS_MAX; c++) {
        *is_io = c->io != IO_NO && n-- == 0;
        if (*is_io || (c->sql && n-- == 0)) return c;
    }
    return NULL;
}

/* NULL: behind the last. */
static const struct channel *nth_channel(const struct mysqld *m, uint32_t row)
{
    for (const struct channel *c = m->channels; c < m->channels + CHANNELS_MAX; c++)
        if (c->exists && row-- == 0) return c;
    return NULL;
}

static struct value heartbeat_cell(const struct channel *c, enum column column)
{
    if (column == COLUMN_AUTO_FAILOVER) return text_value("0");
    if (column == COLUMN_PERIOD) return (struct value){VALUE_NUMBER, 6, c->heartbeat_us, NULL};
    return column == COLUMN_HEARTBEATS ? number((int64_t)c->heartbeats) : text_value(c->name);
}

/* Threads of replication are rows behind the sessions. */
static struct value thread_cell(const struct mysqld *m, uint32_t row, enum column column)
{
    bool is_io = false;
    const struct channel *c = nth_thread(m, row - m->sessions_n, &is_io);
    const struct committer *leader = m->commits.waiting.first;
    if (column == COLUMN_ID) return number(replica_thread_id(c, is_io));
    if (column == COLUMN_USER) return text_value("system user");
    if (column == COLUMN_COMMAND) return text_value(is_io ? "Slave_IO" : c->is_killed ? "Killed" : "Slave_SQL");
    bool waits = column == COLUMN_STATE && !is_io && leader && leader->channel == c;
    return text_value(waits ? states_of(m)->ack : "");
}

static struct value session_cell(const struct mysqld *m, uint32_t row, enum column column)
{
    const struct session *s = nth_session(m, row);
    if (!s) return thread_cell(m, row, column);
    if (column == COLUMN_ID) return number((int64_t)s->id);
    if (column == COLUMN_USER) return text_value(s->is_in ? s->user : "unauthenticated user");
    if (column == COLUMN_COMMAND) return text_value(command_of(s));
    if (column == COLUMN_STATE) return text_value(state_of(s));
    return text_value(s->is_busy ? s->statement : "");
}

static uint32_t tables_n(const struct mysqld *m)
{
    return (m->has_fence ? 1u : 0u) + (m->has_reign ? 1u : 0u);
}

bool table_has_row(const struct mysqld *m, enum table table, uint32_t row)
{
    switch (table) {
    case TABLE_FENCE: return row == 0 && m->has_fence_row;
    case TABLE_SESSIONS: return row < m->sessions_n || nth_thread(m, row - m->sessions_n, &(bool){false});
    case TABLE_STATUS: return row < STATUS_N;
    case TABLE_VARIABLES: return row < 2;
    case TABLE_COLUMNS: return row < (m->has_fence && m->has_term ? 1u : 0u);
    case TABLE_TABLES: return row < tables_n(m);
    case TABLE_SCHEMAS: return row < (m->has_schema ? 2u : 1u);
    case TABLE_SETTINGS: return row < settings_n();
    case TABLE_PERSISTED: return false;
    case TABLE_HEARTBEATS: return nth_channel(m, row) != NULL;
    case TABLE_ROUTINES: return row < PROCEDURES_MAX && m->procedures[row].name;
    case TABLE_UNDONE: return row == 0 && m->undone_after.n > 0;
    case TABLES_N: break;
    }
    MUST_NOT_REACH();
}

static struct value fence_cell(const struct mysqld *m, enum column column)
{
    if (column == COLUMN_ID) return number(1);
    if (column == COLUMN_IDENTITY) return text_value(m->fence.identity);
    return number((int64_t)(column == COLUMN_TOKEN ? m->fence.token : column == COLUMN_EPOCH ? m->fence.epoch
                                                                                             : m->fence.term));
}

struct value table_cell(struct session *s, enum table table, uint32_t row, enum column column)
{
    const struct mysqld *m = s->m;
    switch (table) {
    case TABLE_FENCE: return fence_cell(m, column);
    case TABLE_SESSIONS: return session_cell(m, row, column);
    case TABLE_STATUS: return status_cell(m, row, column);
    case TABLE_VARIABLES: return variable_cell(m, row, column);
    case TABLE_COLUMNS:
        return text_value(column == COLUMN_TABLE_SCHEMA ? "regent" : column == COLUMN_TABLE_NAME ? "fence" : "term");
    case TABLE_TABLES:
        if (column == COLUMN_TABLE_SCHEMA) return text_value("regent");
        return text_value(row == 0 && m->has_fence ? "fence" : "reign");
    case TABLE_SCHEMAS: return text_value(row == 0 ? "t" : "regent");
    case TABLE_SETTINGS: return setting_cell(s, row, column);
    case TABLE_HEARTBEATS: return heartbeat_cell(nth_channel(m, row), column);
    case TABLE_ROUTINES: return text_value(column == COLUMN_ROUTINE_NAME ? m->procedures[row].name : "regent");
    case TABLE_UNDONE:
        return text_value(set_text(s, NULL, column == COLUMN_AFTER ? &m->undone_after : &m->undone_until));
    case TABLE_PERSISTED: case TABLES_N: break;
    }
    MUST_NOT_REACH();
}

unsigned table_error(const struct mysqld *m, enum table table)
{
    if (table != TABLE_FENCE || m->has_fence) return 0;
    return is_mysql(m) && !m->has_schema ? 1049 : 1146;
}

/* --- channels --------------------------------------------------------------------------------------------------- */

enum { CHANNEL_COLUMNS_N = 32 };

/* Those that Regent reads (mysql/mariadb/), and who is connected to. */
static const char *const channel_names[CHANNEL_COLUMNS_N] = {
    "Connection_name", "Master_Host", "Master_User", "Master_Port", "Master_Log_File", "Read_Master_Log_Pos",
    "Slave_IO_Running", "Slave_SQL_Running", "Relay_Log_Space", "Seconds_Behind_Master", "Last_IO_Errno",
    "Last_IO_Error", "Last_SQL_Errno", "Last_SQL_Error", "Master_Server_Id", "Using_Gtid", "Gtid_IO_Pos",
    "Slave_received_heartbeats", "Slave_heartbeat_period", "SQL_Delay", "Slave_SQL_Running_State",
    "Replicate_Do_DB", "Replicate_Ignore_DB", "Replicate_Do_Table",
    "Replicate_Ignore_Table", "Replicate_Wild_Do_Table", "Replicate_Wild_Ignore_Table",
    "Replicate_Rewrite_DB", "Replicate_Do_Domain_Ids", "Replicate_Ignore_Domain_Ids", "Replicate_Ignore_Server_Ids",
    "Skip_Counter"};

/* In the same places, as far as MySQL has them. */
enum { AT_GTID_MODE = 15, AT_RECEIVED, AT_EXECUTED, AT_UUID, AT_IGNORE_DB = 22, MYSQL_COLUMNS_N = 28 };
static const char *const mysql_channel_names[MYSQL_COLUMNS_N] = {
    "Channel_Name", "Source_Host", "Source_User", "Source_Port", "Source_Log_File", "Read_Source_Log_Pos",
    "Replica_IO_Running", "Replica_SQL_Running", "Relay_Log_Space", "Seconds_Behind_Source", "Last_IO_Errno",
    "Last_IO_Error", "Last_SQL_Errno", "Last_SQL_Error", "Source_Server_Id", "Auto_Position", "Retrieved_Gtid_Set",
    "Executed_Gtid_Set", "Source_UUID", "SQL_Delay", "Replica_SQL_Running_State", "Replicate_Do_DB",
    "Replicate_Ignore_DB", "Replicate_Do_Table", "Replicate_Ignore_Table", "Replicate_Wild_Do_Table",
    "Replicate_Wild_Ignore_Table", "Replicate_Rewrite_DB"};

static const char *number_text(struct session *s, uint64_t n)
{
    struct value v = number((int64_t)n);
    return text_of_number(s, &v);
}

static const char *copy(struct session *s, const char *text)
{
    size_t size = strlen(text) + 1;
    return memcpy(reply_text(s, size), text, size);
}

static const char *file_text(struct session *s, const struct channel *c)
{
    char name[32];
    struct text t = TEXT_ON(name);
    if (c->file_n > 0) {
        text_add(&t, "binlog.");
        text_add_u64(&t, c->file_n, 6);
    }
    return copy(s, name);
}

static const char *period_text(struct session *s, const struct channel *c)
{
    char period[32];
    struct text t = TEXT_ON(period);
    text_add_u64(&t, c->heartbeat_us / SIM_S, 0);
    text_add(&t, ".");
    text_add_u64(&t, c->heartbeat_us % SIM_S / 1000, 3);
    return copy(s, period);
}

/* Whole seconds since the oldest transaction that is received and not executed; 0 with none; NULL when not known. */
static const char *lag_text(struct session *s, const struct channel *c)
{
    const struct relay *r = &c->relay;
    if (!c->sql || c->io != IO_YES) return NULL;
    if (r->head == r->n) return "0";
    return number_text(s, (uint64_t)((sim_now_us(s->m->sim) - r->e[r->head].at_us) / SIM_S));
}

static const char *doing_text(const struct channel *c)
{
    const struct mysqld *m = c->m;
    if (!c->sql) return "";
    if (mysqld_hung_us(m) > 0) return hung_state(m);
    return c->relay.head == c->relay.n ? states_of(m)->idle : "Reading event from the relay log";
}

void show_binlog(struct session *s)
{
    static const char *const names[] = {"File", "Position", "Binlog_Do_DB", "Binlog_Ignore_DB"};
    struct db_set *set = reply_set(s);
    *set = (struct db_set){.rows_n = 1, .columns_n = ARRAY_LEN(names), .names = names};
    char file[32];
    struct text t = TEXT_ON(file);
    text_add(&t, "binlog.");
    text_add_u64(&t, s->m->log.file_n, 6);
    const char *cells[] = {copy(s, file), number_text(s, s->m->log.file_pos), "",
                           s->m->now.filters_binlog ? "billing" : ""};
    set->cells = memcpy(reply_text(s, sizeof(cells)), cells, sizeof(cells));
}

/* Only the sessions at their commit, and the columns that say for what they wait. */
void show_sessions(struct session *s)
{
    enum { ROWS_MAX = 16 }; /* The oldest. */
    static const char *const names[] = {"Time", "State", "Command"};
    const struct commits *cs = &s->m->commits;
    const struct committer *const groups[] = {cs->waiting.first, cs->synced.first, cs->logged.first, cs->queue.first};
    const char *cells[ROWS_MAX][ARRAY_LEN(names)] = {{NULL}};
    struct db_set *set = reply_set(s);
    *set = (struct db_set){.columns_n = ARRAY_LEN(names), .names = names};
    for (size_t g = 0; g < ARRAY_LEN(groups); g++) {
        for (const struct committer *c = groups[g]; c && set->rows_n < ROWS_MAX; c = c->next) {
            if (!c->session) continue;
            cells[set->rows_n][0] = number_text(s, (uint64_t)((sim_now_us(s->m->sim) - c->began_us) / SIM_S));
            cells[set->rows_n++][1] = state_of(c->session);
        }
    }
    set->cells = memcpy(reply_text(s, sizeof(cells)), cells, sizeof(cells));
}

static void show_channel(struct session *s, const struct channel *c, const char **row)
{
    static const char *const io_texts[] = {"No", "Connecting", "Yes"};
    struct mysqld *m = s->m;
    const char *mode = !c->gtid ? "No" : c->uses_current_pos ? "Current_Pos" : "Slave_Pos";
    const char *cells[CHANNEL_COLUMNS_N] = {
        copy(s, c->name), copy(s, c->host), copy(s, c->user), number_text(s, c->port),
        file_text(s, c), number_text(s, c->file_pos),
        io_texts[c->io], c->sql ? "Yes" : "No", number_text(s, c->relay.space), lag_text(s, c),
        number_text(s, c->io_errno), copy(s, c->io_error), number_text(s, c->sql_errno), copy(s, c->sql_error),
        number_text(s, c->source_id), mode,
        is_mysql(m) ? set_text(s, &c->before, &c->received) : copy(s, pos_text(m, 3, &c->received)),
        number_text(s, c->heartbeats), period_text(s, c), "0", doing_text(c), "", "", "", "", "", "", "", "", "", "",
        "0"};
    if (m->now.filters_channels) cells[AT_IGNORE_DB] = "billing";
    if (is_mysql(m)) {
        cells[AT_GTID_MODE] = c->gtid ? "1" : "0";
        cells[AT_EXECUTED] = copy(s, pos_text(m, 0, &m->log.executed));
        cells[AT_UUID] = uuid_text(s, c->uuid_id);
    }
    memcpy((void *)row, (const void *)cells, sizeof(cells));
}

static void show_foreign(struct session *s, const char **row)
{
    const char *cells[CHANNEL_COLUMNS_N] = {
        "billing", "billing", "repl", "3306", "binlog.000001", "4", "Yes", "Yes", "0", "0", "0", "", "0", "", "9999",
        "Slave_Pos", "", "0", "0.250", "0", "", "", "", "", "", "", "", "", "", "", "", "0"};
    if (is_mysql(s->m)) {
        cells[AT_GTID_MODE] = "1";
        cells[AT_EXECUTED] = copy(s, pos_text(s->m, 0, &s->m->log.executed));
        cells[AT_UUID] = "99999999-9999-9999-9999-999999999999";
    }
    memcpy((void *)row, (const void *)cells, sizeof(cells));
}

/* Each row is written at the width of MariaDB's; on MySQL the next one overwrites the surplus. */
void show_channels(struct session *s)
{
    const struct mysqld *m = s->m;
    struct db_set *set = reply_set(s);
    uint32_t n = 0;
    while (nth_channel(m, n)) n++;
    *set = (struct db_set){.rows_n = n + m->file.has_foreign, .columns_n = CHANNEL_COLUMNS_N, .names = channel_names};
    if (is_mysql(m)) set->columns_n = MYSQL_COLUMNS_N, set->names = mysql_channel_names;
    if (set->rows_n == 0) return;
    const char **cells = (const char **)reply_text(s, sizeof(*cells) * set->rows_n * CHANNEL_COLUMNS_N);
    set->cells = cells;
    for (uint32_t i = 0; i < n; i++, cells += set->columns_n) show_channel(s, nth_channel(m, i), cells);
    if (m->file.has_foreign) show_foreign(s, cells);
}
