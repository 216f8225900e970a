/* MariaDB's statements about channels and their sources. PURE. */
#include <string.h>

#include "lib/longtext.h"
#include "model/position.h"
#include "mysql/mariadb/verbs.h"

void maria_add_statement(struct text *sql, const char *head, const char *channel, const char *tail)
{
    text_addf(sql, "%s ", head);
    text_add_sql(sql, channel);
    text_addf(sql, "%s%s", tail[0] != '\0' ? " " : "", tail);
}

void maria_on_channel(struct script *s, const char *action, const char *channel, const char *part)
{
    script_guard(s);
    text_addf(&s->sql, "%s ", action);
    maria_add_statement(&s->sql, "SLAVE", channel, part);
    text_add(&s->sql, ";\n");
}

void maria_change_channel(struct script *s, const char *channel, const char *options)
{
    script_guard(s);
    maria_add_statement(&s->sql, "CHANGE MASTER", channel, "TO");
    text_addf(&s->sql, " %s;\n", options);
}

/* Starts the applier only while a receiver runs, which the server itself checks: otherwise the start would discard the
 * relay log. With channels from outside nothing is started: the server does not show which channel a receiver has. */
void maria_start_applier(struct script *s, const char *channel)
{
    if (s->facts->outside_n > 0) return;
    if (position_may_have_hole(s->facts)) return; /* Its error is all that shows the missing transaction. */
    script_guard(s);
    text_add(&s->sql, "IF EXISTS (SELECT 1 FROM information_schema.PROCESSLIST WHERE STATE = 'Connecting to master'"
                      " OR COMMAND = 'Slave_IO') THEN\n"); /* It has that name only after its first connection. */
    maria_add_statement(&s->sql, "START SLAVE", channel, "SQL_THREAD");
    text_add(&s->sql, ";\nEND IF;\n");
}

void maria_start_until(struct script *s, const char *channel)
{
    const struct verb *verb = &s->run->verb;
    const char *until = longtext_get(verb->until);

    script_guard(s);
    maria_add_statement(&s->sql, "START SLAVE", channel, verb->until[0] != '\0' ? "UNTIL master_gtid_pos = " : "");
    if (verb->until[0] != '\0') text_add_sql(&s->sql, until != NULL ? until : verb->until);
    text_add(&s->sql, ";\n");
}

const char *maria_status_of(const struct script *s, const char *channel, const char *column)
{
    struct db_reader in = db_reader_of(s->result, "Relay_Log_Space");

    for (uint32_t r = 0; in.set != NULL && r < in.set->rows_n; r++) {
        if (text_equal(db_text(&in, r, "Connection_name"), channel)) return db_text(&in, r, column);
    }
    return "";
}

/* After a power cut relay-log.info may be empty, or name a file that is deleted. An open relay log has a header. */
bool maria_cannot_open_relay_log(const struct script *s, const struct view_channel *channel)
{
    if (channel->io != VIEW_IO_NO || channel->applier || channel->received[0] != '\0') return false;
    return text_equal(maria_status_of(s, channel->name, "Relay_Log_Space"), "0");
}

/* Such a channel refuses each CHANGE and START until it is reset. One guard: no deadline loses what a reset clears. */
static void reset_if_unopened(struct script *s, const struct view_channel *channel)
{
    if (!maria_cannot_open_relay_log(s, channel)) return;
    bool verifies = text_equal(maria_status_of(s, channel->name, "Master_SSL_Verify_Server_Cert"), "Yes");
    maria_on_channel(s, "RESET", channel->name, "");
    maria_add_statement(&s->sql, "CHANGE MASTER", channel->name, "TO");
    text_addf(&s->sql, " MASTER_DELAY=%u, MASTER_SSL_VERIFY_SERVER_CERT=%d;\n", channel->delay_s, (int)verifies);
}

/* 'options' begins with the value of MASTER_USE_GTID. */
static void change_source(struct script *s, const char *name, const char *user, const char *password,
                          const char *options)
{
    script_guard(s);
    maria_add_statement(&s->sql, "CHANGE MASTER", name, "TO");
    text_add(&s->sql, " MASTER_HOST=");
    text_add_sql(&s->sql, s->run->verb.source_host);
    text_addf(&s->sql, ", MASTER_PORT=%u, MASTER_USER=", (unsigned)s->run->verb.source_port);
    text_add_sql(&s->sql, user);
    text_add(&s->sql, ", MASTER_PASSWORD=");
    text_add_sql(&s->sql, password);
    /* The diagnosis judges by missing heartbeats (docs/internals/design.md), so they are frequent. */
    text_addf(&s->sql, ", MASTER_USE_GTID=%s, MASTER_HEARTBEAT_PERIOD=0.25, MASTER_CONNECT_RETRY=1;\n", options);
}

/* A former master has no channel whose settings could stay, and the default differs between versions. It uses TLS if it
 * offers TLS itself: the servers of a cluster are set up alike. One statement does all, since a later verb could not
 * tell a channel that was left half made. 'position': slave_pos or current_pos. */
static void make_channel(struct script *s, const char *name, const char *user, const char *password,
                         const char *position)
{
    char options[64];

    for (int has_tls = 1; has_tls >= 0; has_tls--) {
        TEXT_FORMAT(options, "%s, MASTER_SSL=%d", position, has_tls);
        text_addf(&s->sql, "IF @@GLOBAL.have_ssl %s 'YES' THEN\n", has_tls ? "=" : "<>");
        change_source(s, name, user, password, options);
        text_add(&s->sql, "END IF;\n");
    }
}

void maria_change_source(struct script *s, const char *name, const char *user, const char *password)
{
    if (s->facts->channels_n == 1) reset_if_unopened(s, &s->facts->channels[0]);
    if (s->facts->channels_n == 0) make_channel(s, name, user, password, "slave_pos");
    else change_source(s, name, user, password, "slave_pos");
}

void maria_stop_link(struct script *s, const struct view_channel *link)
{
    maria_on_channel(s, "STOP", link->name, "");
}

/* A master's own transactions are not in gtid_slave_pos, which cannot be set while it writes. With current_pos its
 * source sends none of them back. UNTIL leaves out every domain that it does not name. */
void maria_point_link(struct script *s, const struct view_channel *link)
{
    const struct verb *verb = &s->run->verb;

    if (link != NULL) maria_stop_link(s, link);
    if (link != NULL) reset_if_unopened(s, link);
    if (link == NULL) make_channel(s, verb->link, s->run->repl_user, s->run->repl_password, "current_pos");
    else change_source(s, verb->link, s->run->repl_user, s->run->repl_password, "current_pos");
    maria_start_until(s, verb->link);
}

/* MariaDB 10 searches the current file of its binary log for the position of the acker, some 3 s for 1 GB, while the
 * clients wait. In a new file it finds an acker that has all at once. Later versions have an index. */
void maria_rotate_long_log(struct script *s)
{
    enum { LONG_LOG_BYTES = 2000000 };
    const char *position = script_status(s->result, "BINLOG_SNAPSHOT_POSITION");
    uint64_t bytes = 0;

    if (s->run->verb.is_async || strncmp(s->facts->version, "10.", 3) != 0) return;
    if (position == NULL || !text_to_u64(position, &bytes) || bytes <= LONG_LOG_BYTES) return;
    script_statement(s, "FLUSH NO_WRITE_TO_BINLOG BINARY LOGS;\n");
}
