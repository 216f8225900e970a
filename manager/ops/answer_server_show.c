/* What a DBA looks up about one server. It is all from the probes and the agent, so it costs no query. */
#include <inttypes.h>

#include "lib/longtext.h"
#include "manager/ops/answer_private.h"
#include "model/words.h"
#include "plan/evidence.h"

struct sheet {
    json_t *facts;
    const char *group;
};

static void add(struct sheet *s, const char *key, const char *label, json_t *value, const char *text)
{
    json_t *fact = json_pack("{s:s, s:s, s:s, s:o, s:o}", "group", s->group, "key", key, "label", label, "value", value,
                             "text", report_string(text));
    MUST(json_array_append_new(s->facts, fact) == 0);
}

/* An empty text is left out. */
static void add_text(struct sheet *s, const char *key, const char *label, const char *text)
{
    if (text != NULL && text[0] != '\0') add(s, key, label, report_string(text), text);
}

static void add_number(struct sheet *s, const char *key, const char *label, uint64_t number, const char *unit)
{
    char text[32];
    (void)snprintf(text, sizeof text, "%" PRIu64 "%s", number, unit);
    /* MariaDB allows time-outs beyond what JSON's integers hold here. */
    add(s, key, label, json_integer(number > INT64_MAX ? INT64_MAX : (json_int_t)number), text);
}

static void add_switch(struct sheet *s, const char *key, const char *label, bool is_on)
{
    add(s, key, label, json_boolean(is_on), is_on ? "ON" : "OFF");
}

static void add_size(struct sheet *s, const char *key, const char *label, uint64_t bytes)
{
    char text[32];
    bool is_large = bytes >= 1000000000;
    (void)snprintf(text, sizeof text, "%.1f %s", (double)bytes / (is_large ? 1e9 : 1e6), is_large ? "GB" : "MB");
    add(s, key, label, json_integer((json_int_t)bytes), text);
}

static void add_log_position(struct sheet *s, const char *key, const char *label, const char *log, uint64_t offset)
{
    char text[FSM_NAME_SIZE + 32];
    (void)snprintf(text, sizeof text, "%s:%" PRIu64, log, offset);
    if (log[0] != '\0') add_text(s, key, label, text);
}

static void add_uptime(struct sheet *s, uint64_t started_s, int64_t read_at_s)
{
    char text[64];
    /* Two clocks: that of the server may be ahead. */
    uint64_t up_s = read_at_s > (int64_t)started_s ? (uint64_t)read_at_s - started_s : 0;
    (void)snprintf(text, sizeof text, "%" PRIu64 " d %" PRIu64 " h %" PRIu64 " min", up_s / 86400, up_s / 3600 % 24,
                   up_s / 60 % 60);
    if (started_s != 0) add(s, "uptime_s", "Uptime", json_integer((json_int_t)up_s), text);
}

static void add_server(struct sheet *s, const struct view_facts *f, int64_t read_at_s)
{
    add_text(s, "version", "Version", f->version);
    add_number(s, "server_id", "server_id", f->server_id, "");
    add_text(s, "uuid", "server_uuid", f->mysql.uuid);
    add_uptime(s, f->started_s, read_at_s);
    if (f->sessions_n == 0) return; /* Not read: the probe itself has one. */
    add_number(s, "connections", "Connections", f->sessions_n, "");
    add_number(s, "running", "Running statements", f->running_n, "");
}

static void add_positions(struct sheet *s, const struct view_facts *f, const struct host_view *host)
{
    s->group = "Positions";
    add_text(s, "executed", "Executed GTIDs", longtext_get(f->executed));
    if (f->channels_n > 0) {
        const struct view_channel *ch = &f->channels[0];
        add_text(s, "received", "Received GTIDs", longtext_get(ch->received));
        add_log_position(s, "source_log", "Read from its source", ch->source_log, ch->source_log_pos);
    }
    if (host == NULL || !host->is_connected) return;
    const struct host_positions *p = &host->report.gauges.positions;
    add_log_position(s, "binlog", "Binary log", p->log, p->log_pos);
    /* The agent reads it only while it is asked for. */
    bool is_awaited = p->log[0] == '\0' && host->report.is_running && f->binlog_on;
    if (is_awaited) add(s, "binlog", "Binary log", json_null(), "its agent is reading it: look again in a second");
}

static void add_replication(struct sheet *s, const struct view_channel *ch)
{
    static const char *const io_states[] = {
        [VIEW_IO_NO] = "stopped", [VIEW_IO_CONNECTING] = "connecting", [VIEW_IO_YES] = "running"};
    char source[FSM_ADDRESS_SIZE + 8];
    (void)snprintf(source, sizeof source, "%s:%u", ch->source_host, ch->source_port);

    s->group = "Replication";
    add_text(s, "source", "Source", source);
    add_text(s, "channel", "Channel", ch->name);
    add_text(s, "account", "Account", ch->user);
    add_text(s, "io_thread", "IO thread", io_states[ch->io]);
    add_text(s, "sql_thread", "SQL thread", ch->applier ? "running" : "stopped");
    add_text(s, "sql_state", "SQL thread's state", ch->doing);
    if (ch->lag_ms >= 0) add_number(s, "lag_ms", "Lag", (uint64_t)ch->lag_ms, " ms");
    if (ch->delay_s > 0) add_number(s, "delay_s", "Intended delay", ch->delay_s, " s");
    if (ch->io_errno != 0) add_number(s, "io_errno", "IO thread's error", ch->io_errno, "");
    if (ch->sql_errno != 0) add_number(s, "sql_errno", "SQL thread's error", ch->sql_errno, "");
    add_text(s, "error", "Last error", ch->error);
    add_text(s, "channel_filters", "Filters", ch->filters);
}

static void add_semi_sync(struct sheet *s, const struct view_facts *f)
{
    s->group = "Semi-sync";
    add_switch(s, "semi_sync_replica", "As replica", f->replica_on);
    add_switch(s, "semi_sync_master", "As master", f->source_on);
    if (!f->source_enabled) return;
    add_number(s, "semi_sync_replicas", "Semi-sync replicas", f->source_clients, "");
    add_number(s, "commits_waiting", "Commits that wait", f->wait_sessions, "");
    add_number(s, "commits_acknowledged", "Acknowledged", f->yes_tx, "");
    add_number(s, "commits_unacknowledged", "Not acknowledged", f->no_tx, "");
    add_text(s, "wait_point", "Wait point", f->after_sync ? "AFTER_SYNC" : "AFTER_COMMIT");
    add_number(s, "semi_sync_timeout_ms", "Time-out", f->source_timeout_ms, " ms");
}

static void add_settings(struct sheet *s, const struct view_facts *f)
{
    s->group = "Settings";
    add_switch(s, "read_only", words_for(f, WORD_READ_ONLY), f->read_only && !f->mysql.admins_write);
    add_switch(s, "log_bin", "log_bin", f->binlog_on);
    add_switch(s, "log_replica_updates", words_for(f, WORD_LOG_REPLICA_UPDATES), f->log_replica_updates);
    add_switch(s, "gtid_mode", words_for(f, WORD_GTID_MODE), f->gtid_strict);
    add(s, "durable", "sync_binlog, innodb_flush_log_at_trx_commit", json_boolean(f->durable),
        f->durable ? "both 1" : "not both 1");
    add(s, "relay_log_durable", "sync_relay_log", json_boolean(f->relay_durable), f->relay_durable ? "1" : "not 1");
    add_number(s, "net_timeout_s", words_for(f, WORD_NET_TIMEOUT), f->net_timeout_s, " s");
    add_text(s, "filters", "Replication filters", f->filters);
    add_text(s, "binlog_filters", "Binary log filters", f->unlogged.filters);
}

static void add_host(struct sheet *s, const struct host_view *host)
{
    s->group = "Host";
    add_text(s, "agent", "Agent", host == NULL ? "none" : host->is_connected ? "connected" : "not connected");
    if (host == NULL || !host->is_connected) return;
    const struct host_gauges *g = &host->report.gauges;
    add_text(s, "unit", "Unit", host->report.unit);
    if (g->disk_bytes == 0) return;
    add_size(s, "data_bytes", "Data", g->data_bytes);
    add_size(s, "free_bytes", "Free space", g->free_bytes);
    add_size(s, "disk_bytes", "Disk", g->disk_bytes);
}

static json_t *report_server(const struct fsm_cluster *cluster, uint8_t server, const struct plan_input *input)
{
    /* This manager's own probe has facts that the others do not send. */
    const struct view_observation *seen = evidence_self(input->view, server);
    const struct view_facts *f = &seen->facts;
    struct sheet s = {.facts = json_array(), .group = "Server"};

    add_text(&s, "address", "Address", cluster->servers[server].address);
    add_text(&s, "probe", "Last probe", view_outcome_text(seen->outcome));
    if (f->set) {
        add_server(&s, f, (input->wall.us / 1000 - seen->ok_age_ms) / 1000);
        add_positions(&s, f, input->hosts[server]);
        if (f->channels_n > 0) add_replication(&s, &f->channels[0]);
    }
    if (f->set && cluster->flavour != FLAVOUR_NDB) { /* The probe of an SQL node reads none of these. */
        add_semi_sync(&s, f);
        add_settings(&s, f);
    }
    add_host(&s, input->hosts[server]);
    return json_pack("{s:o, s:o, s:b, s:o, s:o}", "cluster", report_string(cluster->name), "server",
                     report_string(cluster->servers[server].name), "answers", seen->outcome == VIEW_OK, "age_ms",
                     f->set ? json_integer(seen->ok_age_ms) : json_null(), "facts", s.facts);
}

enum answer_kind answer_server_show(const struct answer_world *w, const struct client_request *r,
                                    struct client_answer *a)
{
    const struct fsm_cluster *cluster = fsm_cluster_find(w->state, r->cluster);
    struct plan_input input = {0};
    const char *next;
    if (!w->plan_input(w->ctx, fsm_cluster_index(w->state, cluster), &input, &next) || input.view == NULL) {
        return say(a, CLIENT_FAILED, "%s has not probed %s yet; ask again in a second", w->node->name, r->server);
    }
    uint8_t server = fsm_server_find(cluster, r->server);
    const struct host_view *host = input.hosts[server];
    if (host != NULL && host->is_connected) w->want_positions(w->ctx, host);
    return answer_give(w, a, report_server(cluster, server, &input));
}
