/* Reads the sets of a probe that all flavours have: facts.h. PURE. */
#include <string.h>
#include <strings.h>

#include "mysql/facts.h"

/* A column that shows a filter, which leaves data out, unless its value is empty or 'none'. */
struct filter {
    const char *column, *setting, *none;
};

/* Two settings are no filters: slave_exec_mode=IDEMPOTENT (a row of the master overwrites the existing one) and
 * gtid_ignore_duplicates (the transaction already came by another channel). With both, a server that has all rows of
 * its master keeps them. */
static const struct filter channel_filters[] = {
    {"Replicate_Do_DB", "replicate_do_db", ""},
    {"Replicate_Ignore_DB", "replicate_ignore_db", ""},
    {"Replicate_Do_Table", "replicate_do_table", ""},
    {"Replicate_Ignore_Table", "replicate_ignore_table", ""},
    {"Replicate_Wild_Do_Table", "replicate_wild_do_table", "%.%"},
    {"Replicate_Wild_Ignore_Table", "replicate_wild_ignore_table", ""},
    {"Replicate_Rewrite_DB", "replicate_rewrite_db", ""},
    {"Replicate_Do_Domain_Ids", "DO_DOMAIN_IDS", ""},
    {"Replicate_Ignore_Domain_Ids", "IGNORE_DOMAIN_IDS", ""},
    {"Replicate_Ignore_Server_Ids", "IGNORE_SERVER_IDS", ""},
    {"Skip_Counter", "sql_slave_skip_counter", "0"},
    {NULL, NULL, NULL},
};

static const struct filter binlog_filters[] = {
    {"Binlog_Do_DB", "binlog_do_db", ""},
    {"Binlog_Ignore_DB", "binlog_ignore_db", ""},
    {NULL, NULL, NULL},
};

const char *facts_of_source(const char *name)
{
    size_t n = strlen("rpl_semi_sync_master_");
    bool is_source = strncasecmp(name, "rpl_semi_sync_master_", n) == 0 ||
                     strncasecmp(name, "rpl_semi_sync_source_", n) == 0;

    return is_source ? name + n : "";
}

static void read_semi_sync(const char *name, const char *text, uint64_t value, struct view_facts *facts)
{
    const char *rest = facts_of_source(name);

    if (db_is_name(rest, "STATUS")) facts->source_on = facts_is_on(text);
    if (db_is_name(rest, "CLIENTS")) facts->source_clients = (uint32_t)value;
    if (db_is_name(rest, "NO_TX")) facts->no_tx = value;
    if (db_is_name(rest, "YES_TX")) facts->yes_tx = value;
    if (db_is_name(rest, "WAIT_SESSIONS")) facts->wait_sessions = (uint32_t)value;
    if (db_is_name(name, "RPL_SEMI_SYNC_SLAVE_STATUS") || db_is_name(name, "RPL_SEMI_SYNC_REPLICA_STATUS")) {
        facts->replica_on = facts_is_on(text);
    }
}

bool facts_read_status(const struct db_result *result, struct view_facts *facts)
{
    struct db_reader in = db_reader_of(result, "status_name");
    bool started = false;

    if (in.set == NULL) return false;
    for (uint32_t r = 0; r < in.set->rows_n; r++) {
        const char *name = db_text(&in, r, "status_name");
        const char *text = db_text(&in, r, "status_value");
        uint64_t value = 0; /* Also when the text is not a number. */
        (void)text_to_u64(text, &value);
        if (db_is_name(name, "UPTIME")) {
            facts->started_s = db_read_u64(&in, r, "at_s", 0) - value;
            started = true;
        }
        read_semi_sync(name, text, value, facts);
        if (db_is_name(name, "THREADS_RUNNING")) facts->running_n = value > UINT32_MAX ? UINT32_MAX : (uint32_t)value;
        if (db_is_name(name, "THREADS_CONNECTED")) facts->sessions_n = (uint32_t)value;
        if (db_is_name(name, "SLAVE_OPEN_TEMP_TABLES") || db_is_name(name, "REPLICA_OPEN_TEMP_TABLES")) {
            facts->temporary_n = (uint32_t)value;
        }
    }
    return started;
}

static void read_errors(struct db_reader *in, uint32_t r, struct view_channel *channel)
{
    channel->io_errno = db_read_u32(in, r, "Last_IO_Errno");
    const char *receiver_error = db_text(in, r, "Last_IO_Error");
    channel->sql_errno = db_read_u32(in, r, "Last_SQL_Errno");
    const char *applier_error = db_text(in, r, "Last_SQL_Error");
    TEXT_COPY_MARKED(channel->error, channel->sql_errno != 0 ? applier_error : receiver_error);
}

static void read_filters(struct db_reader *in, const struct filter *filter, uint32_t r, struct text *filters)
{
    for (; filter->column != NULL; filter++) {
        facts_add_filter(filters, filter->setting, db_text(in, r, filter->column), filter->none);
    }
}

/* Columns of a channel that MySQL has renamed. */
static const struct columns {
    const char *host, *user, *port, *log, *log_pos, *receiver, *applier, *lag, *doing, *server_id;
} older = {
    "Master_Host", "Master_User", "Master_Port", "Master_Log_File", "Read_Master_Log_Pos", "Slave_IO_Running",
    "Slave_SQL_Running", "Seconds_Behind_Master", "Slave_SQL_Running_State", "Master_Server_Id",
}, newer = {
    "Source_Host", "Source_User", "Source_Port", "Source_Log_File", "Read_Source_Log_Pos", "Replica_IO_Running",
    "Replica_SQL_Running", "Seconds_Behind_Source", "Replica_SQL_Running_State", "Source_Server_Id",
};

/* Reads in about the order of the server's columns, which is the fastest (struct db_reader). */
bool facts_read_channel(struct db_reader *in, uint32_t r, struct view_channel *channel)
{
    const struct columns *named = db_read(in, r, newer.host) != NULL ? &newer : &older;
    struct text filters = TEXT_ON(channel->filters);
    uint64_t lag_s = 0;

    bool is_whole = TEXT_COPY(channel->source_host, db_text(in, r, named->host));
    (void)TEXT_COPY(channel->user, db_text(in, r, named->user));
    channel->source_port = (uint16_t)db_read_u64(in, r, named->port, 0);
    const char *log = db_text(in, r, named->log), *log_pos = db_text(in, r, named->log_pos);
    if (!TEXT_COPY(channel->source_log, log) || !text_to_u64(log_pos, &channel->source_log_pos)) {
        channel->source_log[0] = '\0';
    }
    channel->io = facts_io(db_text(in, r, named->receiver));
    channel->applier = facts_is_on(db_text(in, r, named->applier));
    const char *lag = db_read(in, r, named->lag);
    channel->lag_ms = lag != NULL && text_to_u64(lag, &lag_s) ? (int64_t)lag_s * 1000 : -1;
    read_errors(in, r, channel);
    channel->delay_s = db_read_u32(in, r, "SQL_Delay");
    (void)TEXT_COPY(channel->doing, db_text(in, r, named->doing));
    channel->source_server_id = db_read_u32(in, r, named->server_id);
    read_filters(in, channel_filters, r, &filters);
    channel->idle_ms = -1;
    channel->receive_mark = facts_mark(facts_mark(14695981039346656037u, log), log_pos);
    return is_whole;
}

void facts_read_binlog(const struct db_result *result, struct view_binlog *binlog)
{
    struct db_reader in = db_reader_of(result, binlog_filters[0].column);
    struct db_reader asked = db_reader_of(result, "binlog_asked");
    struct text filters = TEXT_ON(binlog->filters);

    binlog->known = in.set != NULL && in.set->rows_n == 1;
    binlog->denied = asked.set != NULL && !binlog->known;
    if (binlog->known) read_filters(&in, binlog_filters, 0, &filters);
}

bool facts_read_fence(const struct db_result *result, struct view_facts *facts)
{
    struct db_reader in = db_reader_of(result, "fence_identity");

    if (in.set == NULL || in.set->rows_n != 1) return false;
    bool is_whole = TEXT_COPY(facts->identity, db_text(&in, 0, "fence_identity"));
    facts->token = db_read_u64(&in, 0, "fence_token", 0);
    facts->fence_epoch = db_read_u64(&in, 0, "fence_epoch", 0);
    return is_whole;
}

static uint32_t names_n(const char *set)
{
    uint32_t n = set[0] != '\0';

    for (; *set != '\0'; set++) n += *set == ',';
    return n;
}

/* False when the set is missing, as in the answer of an older procedure, or is not whole. */
static bool read_event_keys(const char *set, struct view_events *events)
{
    uint32_t n = 0;

    if (set == NULL || names_n(set) != (uint64_t)events->on_n + events->parked_n) return false;
    if (names_n(set) > VIEW_EVENT_KEYS_MAX) return false;
    for (; *set != '\0'; set++) {
        if (*set == ',') n++;
        else events->keys[n] = events->keys[n] << 4 | (uint32_t)(*set <= '9' ? *set - '0' : *set - 'A' + 10);
    }
    return true;
}

bool facts_read_events(const struct db_result *result, struct view_events *events)
{
    struct db_reader in = db_reader_of(result, "events_known");

    *events = (struct view_events){0};
    if (in.set == NULL) return true;
    if (in.set->rows_n != 1) return false;
    events->known = db_read_u64(&in, 0, "events_known", 0) == 1;
    events->on_n = db_read_u32(&in, 0, "events_on");
    events->parked_n = db_read_u32(&in, 0, "events_parked");
    events->off_n = db_read_u32(&in, 0, "events_off");
    const char *off = db_read(&in, 0, "events_off_set"), *scheduler = db_read(&in, 0, "event_scheduler");
    if (off == NULL || scheduler == NULL) return false;
    events->scheduler = text_equal(scheduler, "ON");
    /* With a set that is cut, here or by group_concat_max_len, a new master would run events that were switched off. */
    if (!TEXT_COPY(events->off, off) || names_n(off) != events->off_n) events->known = false;
    events->has_keys = events->known && read_event_keys(db_read(&in, 0, "events_keys"), events);
    return true;
}

void facts_read_reigns(const struct db_result *result, struct view_facts *facts)
{
    struct db_reader in = db_reader_of(result, "reign_epochs");
    const char *listed = in.set != NULL ? db_read(&in, 0, "reign_epochs") : NULL;

    facts->reigns_read = listed != NULL;
    facts->reigns_denied = in.set != NULL && listed == NULL;
    if (listed == NULL || !TEXT_COPY(facts->reigns, listed)) facts->reigns[0] = '\0';
}

void facts_read_ring(const struct db_result *result, struct view_ring *ring)
{
    struct db_reader in = db_reader_of(result, "ring_increment");

    if (in.set == NULL) return;
    ring->domain = db_read_u32(&in, 0, "ring_domain");
    ring->ignores_duplicates = facts_is_on(db_text(&in, 0, "ring_ignores"));
    ring->is_idempotent = text_equal(db_text(&in, 0, "ring_mode"), "IDEMPOTENT");
    ring->increment = db_read_u32(&in, 0, "ring_increment");
    ring->offset = db_read_u32(&in, 0, "ring_offset");
}
