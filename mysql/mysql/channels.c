/* MySQL's statements about channels, and the script that gives a channel auto-position and heartbeats. PURE.
 *
 * Any CHANGE discards the relay log when both threads are stopped. With the applier running it keeps it, and takes all
 * options of the receiver but auto-position. */
#include "model/relay_log.h"
#include "mysql/mysql/module.h"
#include "mysql/mysql/verbs.h"

enum { STAGE_CHANGED = 1u << 4, STAGE_STOPPED = 1u << 5, STAGE_GIVEN_UP = 1u << 6 }; /* Above those of ENROL. */

enum { APPLY_MS = 2000 };

#define WORKERS MY_SINCE(80026, "replica_parallel_workers", "slave_parallel_workers")
#define WORKERS_NOW MY_SINCE(80026, "@@GLOBAL.replica_parallel_workers", "@@GLOBAL.slave_parallel_workers")
#define RESTORE_WORKERS "SET GLOBAL " WORKERS " = @parallel;\nSET @parallel = NULL"

static void end_statement(struct text *sql, const char *channel)
{
    text_add(sql, " FOR CHANNEL ");
    text_add_sql(sql, channel);
    text_add(sql, ";\n");
}

static void add_on_channel(struct text *sql, const struct view_facts *facts, const char *action, const char *channel,
                           const char *part)
{
    text_addf(sql, "%s %s%s%s", action, words_for(facts, WORD_REPLICA), part[0] != '\0' ? " " : "", part);
    end_statement(sql, channel);
}

static void add_guarded(struct script *s, const char *action, const char *channel, const char *part)
{
    script_guard(s);
    add_on_channel(&s->sql, s->facts, action, channel, part);
}

void my_end_half(struct script *s, const char *channel)
{
    script_statement(s, "CALL regent.end_half_2(");
    text_add_sql(&s->sql, channel);
    text_addf(&s->sql, ", %d, ", s->facts->channels_n + s->facts->outside_n == 1);
    my_add_deadline(s);
    text_add(&s->sql, ");\n");
}

/* The relay log may end within a transaction. Only a connected receiver brings its rest, for which STOP waits. */
static void prepare_stop(struct script *s, const char *name)
{
    for (unsigned c = 0; c < script_channels(s->facts); c++) {
        const struct view_channel *channel = &s->facts->channels[c];
        if (!text_equal(channel->name, name) || !channel->applier || channel->io == VIEW_IO_YES) continue;
        if (channel->io != VIEW_IO_NO) add_guarded(s, "STOP", name, "IO_THREAD");
        my_end_half(s, name);
    }
}

/* An applier reads the setting as it starts. One guard, so that no deadline leaves the setting lowered. A server
 * without workers gets none: its other settings may not allow them. */
void my_start_with_workers(struct script *s, const char *channel, const char *part, unsigned workers_n)
{
    script_statement(s, "SET @parallel = " WORKERS_NOW ";\n");
    text_addf(&s->sql, "SET GLOBAL " WORKERS " = IF(@parallel > 0, %u, 0);\n", workers_n);
    add_on_channel(&s->sql, s->facts, "START", channel, part);
    text_add(&s->sql, RESTORE_WORKERS ";\n");
    s->run->mysql.lowers_workers = true;
}

/* An error ends a request, so a START that fails leaves the setting lowered. If another statement has failed, @parallel
 * is NULL: the server refuses that value, and the setting stays as it is. */
enum verb_next my_restore_workers(struct script *s)
{
    struct mysql_run *run = &s->run->mysql;

    run->start_code = s->result->code;
    (void)TEXT_COPY(run->start_error, s->result->error);
    run->awaited = MY_REQUEST_RESTORE_WORKERS;
    script_statement(s, RESTORE_WORKERS);
    return VERB_SEND;
}

/* The verb continues with the error that came first. */
enum verb_next my_workers_restored(struct script *s)
{
    struct mysql_run *run = &s->run->mysql;
    struct db_result failure = {.status = DB_ERROR, .code = run->start_code};
    struct script failed = *s;

    (void)TEXT_COPY(failure.error, run->start_error);
    failed.result = &failure;
    run->awaited = MY_REQUEST_NONE;
    return script_refused(&failed, failure.code);
}

/* A worker owns its GTID while it waits for its turn to commit. So two channels that bring the same transactions in
 * different orders wait for each other for ever, if both have several workers. Only a link that starts alone may. */
static bool needs_one_worker(const struct script *s, const char *channel)
{
    bool is_link = strncmp(channel, VIEW_LINK, strlen(VIEW_LINK)) == 0;
    int others_n = s->facts->channels_n + s->facts->outside_n - (view_find_link(s->facts, channel) != NULL);

    return is_link && others_n > 0;
}

void my_on_channel(struct script *s, const char *action, const char *channel, const char *part)
{
    bool starts_applier = text_equal(action, "START") && !text_equal(part, "IO_THREAD");

    if (text_equal(action, "STOP") && part[0] == '\0') prepare_stop(s, channel);
    if (starts_applier && needs_one_worker(s, channel)) my_start_with_workers(s, channel, part, 1);
    else add_guarded(s, action, channel, part);
}

void my_start_applier(struct script *s, const char *channel)
{
    my_on_channel(s, "START", channel, "SQL_THREAD");
}

/* The diagnosis judges by missing heartbeats, so they are frequent. Since 8.1 a receiver gives up after ten tries by
 * default; these last a year. Without TLS, caching_sha2_password needs the source's public key. A file with
 * the key of the last source would count more than the key that the new one sends. */
void my_end_change(struct script *s, const char *channel, bool keeps_positioning)
{
    const char *source = words_for(s->facts, WORD_SOURCE);

    if (!keeps_positioning) text_addf(&s->sql, " %s_AUTO_POSITION=1,", source);
    text_addf(&s->sql, " %s_HEARTBEAT_PERIOD=0.25, %s_CONNECT_RETRY=1, %s_RETRY_COUNT=31536000, GET_%s_PUBLIC_KEY=1",
              source, source, source, source);
    text_addf(&s->sql, ", %s_PUBLIC_KEY_PATH=''", source);
    end_statement(&s->sql, channel);
}

/* A new channel has no TLS settings that could stay. It uses TLS if its server offers TLS itself. */
void my_begin_change(struct script *s, const char *user, const char *password, bool is_new)
{
    bool offers_tls = my_status(s, "Ssl_server_not_after")[0] != '\0';
    const char *source = words_for(s->facts, WORD_SOURCE);

    script_guard(s);
    text_addf(&s->sql, "%s TO %s_HOST=", words_for(s->facts, WORD_CHANGE_SOURCE), source);
    text_add_sql(&s->sql, s->run->verb.source_host);
    text_addf(&s->sql, ", %s_PORT=%u, %s_USER=", source, (unsigned)s->run->verb.source_port, source);
    text_add_sql(&s->sql, user);
    text_addf(&s->sql, ", %s_PASSWORD=", source);
    text_add_sql(&s->sql, password);
    text_add(&s->sql, ",");
    if (is_new) text_addf(&s->sql, " %s_SSL=%d,", source, (int)offers_tls);
}

/* After a crash, older versions refuse a CHANGE until they have found their workers' places in the relay log. */
static bool needs_reset(const struct view_facts *facts)
{
    return facts->channels_n == 1 && relay_log_may_be_torn(&facts->channels[0]) &&
           words_version(facts->version) < 80028;
}

void my_change_source(struct script *s, const char *channel, const char *user, const char *password)
{
    /* Behind a busy applier super_read_only takes up to a second. Commits wait for an acker: TUNE sets it later. */
    bool is_urgent = s->run->verb.is_acker && !script_has_all_received(s);
    if (s->facts->mysql.admins_write && !is_urgent) script_statement(s, "SET @regent_lifted = 1;\n" MY_RESTORE);
    bool resets = needs_reset(s->facts);
    if (resets) add_guarded(s, "RESET", channel, "");
    my_begin_change(s, user, password, s->facts->channels_n == 0);
    if (resets) text_addf(&s->sql, " %s=%u,", words_for(s->facts, WORD_DELAY), s->facts->channels[0].delay_s);
    my_end_change(s, channel, s->facts->channels_n > 0 && s->facts->channels[0].gtid);
}

void my_stop_link(struct script *s, const struct view_channel *link)
{
    if (link->applier) my_end_half(s, link->name);
    add_guarded(s, "STOP", link->name, "");
}

/* MySQL has no way to leave the transactions of a server out, so verb.until limits nothing. */
void my_point_link(struct script *s, const struct view_channel *link)
{
    const char *name = s->run->verb.link;

    if (link != NULL && (!link->gtid || (link->applier && relay_log_may_be_torn(link)))) my_stop_link(s, link);
    my_begin_change(s, s->run->repl_user, s->run->repl_password, link == NULL);
    my_end_change(s, name, link != NULL && link->gtid);
    my_on_channel(s, "START", name, "");
}

/* --- adjusting --- */

static enum verb_next change_channel(struct script *s, const struct view_channel *channel)
{
    s->run->stage |= STAGE_CHANGED;
    my_on_channel(s, "STOP", channel->name, channel->gtid ? "IO_THREAD" : "");
    script_guard(s);
    text_addf(&s->sql, "%s TO", words_for(s->facts, WORD_CHANGE_SOURCE));
    my_end_change(s, channel->name, channel->gtid);
    if (s->facts->net_timeout_s > VIEW_NET_TIMEOUT_S) script_set_net_timeout(s); /* A receiver reads it as it starts. */
    my_on_channel(s, "START", channel->name, "");
    return script_send(s);
}

/* A replica that was set up by file and position may lack the GTIDs of its copy. Auto-position would then fetch those
 * transactions again, so it must have the target first. */
enum verb_next my_adjust(struct script *s)
{
    const struct view_channel *channel = &s->facts->channels[0];

    if (s->facts->channels_n != 1 || s->facts->outside_n > 0) {
        return script_fail(s, "it has several channels, so set auto-position and a heartbeat period of 0.25 yourself "
                              "(docs/reference/servers.md)");
    }
    if ((s->run->stage & STAGE_GIVEN_UP) != 0) return script_refused(s, GUARD_APPLIES);
    if ((s->run->stage & STAGE_CHANGED) != 0) {
        return channel->io == VIEW_IO_YES ? script_done(s) : script_poll(s, "the IO thread to connect with GTID");
    }
    if (!script_has_executed(s)) {
        return script_poll(s, "its gtid_executed to contain that of the master (a copy needs gtid_purged)");
    }
    /* Only an acker's relay log must be executed first: auto-position fetches that of another replica again. */
    bool is_plain = !s->facts->replica_enabled && !s->facts->replica_on && channel->io == VIEW_IO_YES;
    if (channel->applier && (channel->gtid || is_plain)) return change_channel(s, channel);
    if (script_once(s, STAGE_STOPPED)) return script_send_on_channel(s, "STOP", channel->name, "IO_THREAD");
    if (script_has_all_received(s)) return change_channel(s, channel);
    bool has_time = script_waited_ms(s) < APPLY_MS && s->run->left_ms > APPLY_MS / 4;
    if (has_time) return script_poll_applier(s, "the SQL thread to execute what was received");
    s->run->stage |= STAGE_GIVEN_UP;
    return script_send_on_channel(s, "START", channel->name, "IO_THREAD");
}
