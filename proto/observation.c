/* Observations between bytes and structs: see proto/convert.h. They come from another manager and are treated as
 * hostile; fields of a newer version are passed over, since an observation is not part of what the group agrees on. */
#include <errno.h>
#include <string.h>

#include "proto/convert.h"
#include "proto/fields.h"
#include "proto/long_texts.h"
#include "proto/observation.pb-c.h"

enum { OBSERVATION_SIZE_MAX = 4 << 20, MS_MAX = INT32_MAX };

/* --- encoding --- */

struct parts { /* The messages of one server; they borrow the texts. */
    Regent__Observation__Server server;
    Regent__Observation__Facts facts;
    Regent__Observation__Flow flow;
    Regent__Observation__Events events;
    Regent__Observation__Commits commits;
    Regent__Observation__Mysql mysql;
    Regent__Observation__Channel channels[VIEW_CHANNELS_MAX];
    Regent__Observation__Channel *pointers[VIEW_CHANNELS_MAX];
};

static uint8_t described(uint8_t channels_n)
{
    return channels_n < VIEW_CHANNELS_MAX ? channels_n : VIEW_CHANNELS_MAX;
}

/* All are sent: the receiving manager itself separates those from outside of the cluster. */
static uint8_t all_channels(const struct view_facts *f)
{
    return (uint8_t)(f->channels_n + f->outside_n);
}

static void fill_channel(Regent__Observation__Channel *m, const struct view_channel *c)
{
    regent__observation__channel__init(m);
    m->name = fields_bytes(c->name);
    m->source_host = fields_bytes(c->source_host);
    m->source_port = c->source_port;
    m->source_server_id = c->source_server_id;
    m->io = (uint32_t)c->io;
    m->applier = c->applier;
    m->io_errno = c->io_errno;
    m->sql_errno = c->sql_errno;
    m->error = fields_bytes(c->error);
    m->received = fields_bytes(c->received);
    m->retrieved = fields_bytes(c->retrieved);
    m->source_uuid = fields_bytes(c->source_uuid);
    m->heartbeats = c->heartbeats;
    m->heartbeat_period_ms = c->heartbeat_period_ms;
    m->receive_mark = c->receive_mark;
    m->source_log = fields_bytes(c->source_log);
    m->source_log_pos = c->source_log_pos;
    m->gtid = c->gtid;
    m->lag_ms = c->lag_ms;
    m->idle_ms = c->idle_ms;
    m->delay_s = c->delay_s;
    m->doing = fields_bytes(c->doing);
    m->filters = fields_bytes(c->filters);
}

static void fill_commits(Regent__Observation__Commits *m, const struct view_commits *c)
{
    regent__observation__commits__init(m);
    m->space_n = c->space_n;
    m->pending_n = c->pending_n;
    m->hung_ms = c->hung_ms;
    m->locked_n = c->locked_n;
    m->holder = fields_bytes(c->holder);
    m->open_rows = c->open_rows;
    m->stuck_ms = c->stuck_ms;
}

static void fill_flow(Regent__Observation__Flow *m, const struct view_facts *f)
{
    regent__observation__flow__init(m);
    m->yes_tx = f->yes_tx;
    m->stalled_ms = f->stalled_ms;
    m->acked_ms = f->acked_ms;
}

static void fill_events(Regent__Observation__Events *m, const struct view_events *e)
{
    regent__observation__events__init(m);
    m->scheduler = e->scheduler;
    m->on_n = e->on_n;
    m->off_n = e->off_n;
    m->parked_n = e->parked_n;
    m->off = fields_bytes(e->off);
}

static void fill_mysql(Regent__Observation__Mysql *m, const struct view_mysql *mysql)
{
    regent__observation__mysql__init(m);
    m->uuid = fields_bytes(mysql->uuid);
    m->acks_n = mysql->acks_n;
    m->admins_write = mysql->admins_write;
    m->drops_relay_log = mysql->drops_relay_log;
    m->lacks_semi_sync = mysql->lacks_semi_sync;
    m->has_master_plugin = mysql->has_master_plugin;
    m->has_slave_plugin = mysql->has_slave_plugin;
    m->lacks_guards = mysql->lacks_guards;
    m->is_offline = mysql->is_offline;
}

static void fill_facts(struct parts *p, const struct view_facts *f)
{
    Regent__Observation__Facts *m = &p->facts;

    regent__observation__facts__init(m);
    m->version = fields_bytes(f->version);
    m->supported = f->supported;
    m->server_id = f->server_id;
    m->identity = fields_bytes(f->identity);
    m->token = f->token;
    m->fence_epoch = f->fence_epoch;
    m->started_s = f->started_s;
    m->read_only = f->read_only;
    m->executed = fields_bytes(f->executed);
    m->binlog = fields_bytes(f->binlog);
    m->source_enabled = f->source_enabled;
    m->replica_enabled = f->replica_enabled;
    m->source_on = f->source_on;
    m->replica_on = f->replica_on;
    m->source_clients = f->source_clients;
    m->no_tx = f->no_tx;
    m->wait_sessions = f->wait_sessions;
    m->source_timeout_ms = f->source_timeout_ms;
    m->after_sync = f->after_sync;
    m->wait_no_replica = f->wait_no_replica;
    m->kill_conn_timeout_s = f->kill_conn_timeout_s;
    m->durable = f->durable;
    m->relay_durable = f->relay_durable;
    m->log_replica_updates = f->log_replica_updates;
    m->gtid_strict = f->gtid_strict;
    m->binlog_on = f->binlog_on;
    m->resolves_names = f->resolves_names;
    m->filters = fields_bytes(f->filters);
    m->unlogged = f->unlogged.known ? 1 : f->unlogged.denied ? 2 : 0;
    m->unlogged_filters = fields_bytes(f->unlogged.filters);
    m->channels_n = all_channels(f);
    fill_flow(&p->flow, f);
    m->flow = &p->flow;
    fill_commits(&p->commits, &f->commits);
    m->commits = &p->commits;
    m->reigns = fields_bytes(f->reigns);
    fill_events(&p->events, &f->events);
    if (f->events.known) m->events = &p->events;
    fill_mysql(&p->mysql, &f->mysql);
    if (f->mysql.uuid[0] != '\0') m->mysql = &p->mysql;
    m->n_channels = described(all_channels(f));
    m->channels = p->pointers;
    for (uint8_t i = 0; i < m->n_channels; i++) {
        fill_channel(&p->channels[i], &f->channels[i]);
        p->pointers[i] = &p->channels[i];
    }
}

static void fill_server(struct parts *p, const char *name, const struct view_observation *o)
{
    Regent__Observation__Server *m = &p->server;

    regent__observation__server__init(m);
    m->name = fields_bytes(name);
    m->outcome = (uint32_t)o->outcome;
    m->age_ms = o->age_ms;
    m->ok_age_ms = o->ok_age_ms;
    m->alive_age_ms = o->alive_age_ms;
    m->refused_n = o->refused_n;
    m->refused_span_ms = o->refused_span_ms;
    m->failing_ms = o->failing_ms;
    m->took_ms = o->took_ms;
    m->error = fields_bytes(o->error);
    m->device_error = fields_bytes(o->device.error);
    m->shares_host = o->device.shares_host;
    m->proxies = o->proxies;
    if (!o->facts.set) return;
    fill_facts(p, &o->facts);
    m->facts = &p->facts;
}

static void add_texts(struct long_texts *texts, const struct view_facts *f)
{
    if (!f->set) return;
    long_texts_add(texts, f->executed);
    long_texts_add(texts, f->binlog);
    for (uint8_t i = 0; i < described(all_channels(f)); i++) {
        long_texts_add(texts, f->channels[i].received);
        long_texts_add(texts, f->channels[i].retrieved);
    }
}

int proto_observation_encode(const struct proto_observation *o, void **data, size_t *size)
{
    Regent__Observation__Observation m = REGENT__OBSERVATION__OBSERVATION__INIT;
    Regent__Observation__Server *servers[FSM_SERVERS_MAX];
    struct parts parts[FSM_SERVERS_MAX];
    struct long_texts texts = {.n = 0};

    MUST(o->servers_n <= FSM_SERVERS_MAX);
    m.manager_id = o->manager_id;
    m.term = o->term;
    m.manager = fields_bytes(o->manager);
    m.cluster = fields_bytes(o->cluster);
    m.declaration = o->declaration;
    m.sent_us = o->sent.us;
    for (uint8_t i = 0; i < o->servers_n; i++) {
        fill_server(&parts[i], o->names[i], &o->servers[i]);
        servers[i] = &parts[i].server;
    }
    m.n_servers = o->servers_n;
    m.servers = servers;
    for (uint8_t i = 0; i < o->servers_n; i++) add_texts(&texts, &o->servers[i].facts);
    if (texts.missing) return -ENOENT;
    m.n_texts = texts.n;
    m.texts = texts.texts;
    return fields_pack(&m.base, data, size);
}

/* --- decoding --- */

/* Ages are added to one another: an impossible value becomes the greatest age, or unknown. */
static int64_t read_ms(int64_t ms)
{
    return ms < 0 ? -1 : ms < MS_MAX ? ms : MS_MAX;
}

static void read_channel(struct fields *f, const Regent__Observation__Channel *m, struct view_channel *c)
{
    FIELDS_TEXT(f, m->name, c->name);
    FIELDS_TEXT(f, m->source_host, c->source_host);
    c->source_port = (uint16_t)fields_below(f, "source_port", m->source_port, UINT16_MAX + 1u);
    c->source_server_id = m->source_server_id;
    c->io = (enum view_io)fields_below(f, "io", m->io, VIEW_IO_YES + 1);
    c->applier = m->applier;
    c->io_errno = m->io_errno;
    c->sql_errno = m->sql_errno;
    FIELDS_TEXT(f, m->error, c->error);
    FIELDS_POSITION(f, m->received, c->received);
    FIELDS_POSITION(f, m->retrieved, c->retrieved);
    FIELDS_TEXT(f, m->source_uuid, c->source_uuid);
    c->heartbeats = m->heartbeats;
    c->heartbeat_period_ms = m->heartbeat_period_ms;
    c->receive_mark = m->receive_mark;
    FIELDS_TEXT(f, m->source_log, c->source_log);
    c->source_log_pos = m->source_log_pos;
    c->gtid = m->gtid;
    c->lag_ms = m->lag_ms;
    c->idle_ms = read_ms(m->idle_ms);
    c->delay_s = m->delay_s;
    FIELDS_TEXT(f, m->doing, c->doing);
    FIELDS_TEXT(f, m->filters, c->filters);
}

static void read_channels(struct fields *f, const Regent__Observation__Facts *m, struct view_facts *facts)
{
    facts->channels_n = (uint8_t)fields_below(f, "channels_n", m->channels_n, UINT8_MAX + 1u);
    if (m->n_channels != described(facts->channels_n)) {
        fields_fail(f, -EPROTO, "channels", "are not as many as said");
        facts->channels_n = 0;
        return;
    }
    for (size_t i = 0; i < m->n_channels; i++) read_channel(f, m->channels[i], &facts->channels[i]);
}

/* A manager of an older version cannot tell. */
static void read_flow(const Regent__Observation__Flow *m, struct view_facts *facts)
{
    facts->yes_tx = m != NULL ? m->yes_tx : 0;
    facts->stalled_ms = m != NULL ? read_ms(m->stalled_ms) : -1;
    facts->acked_ms = m != NULL ? read_ms(m->acked_ms) : -1;
}

static void read_events(struct fields *f, const Regent__Observation__Events *m, struct view_events *events)
{
    if (m == NULL) return;
    events->known = true;
    events->scheduler = m->scheduler;
    events->on_n = m->on_n;
    events->off_n = m->off_n;
    events->parked_n = m->parked_n;
    FIELDS_TEXT(f, m->off, events->off);
}

static void read_mysql(struct fields *f, const Regent__Observation__Mysql *m, struct view_mysql *mysql)
{
    if (m == NULL) return;
    FIELDS_TEXT(f, m->uuid, mysql->uuid);
    mysql->acks_n = m->acks_n;
    mysql->admins_write = m->admins_write;
    mysql->drops_relay_log = m->drops_relay_log;
    mysql->lacks_semi_sync = m->lacks_semi_sync;
    mysql->has_master_plugin = m->has_master_plugin;
    mysql->has_slave_plugin = m->has_slave_plugin;
    mysql->lacks_guards = m->lacks_guards;
    mysql->is_offline = m->is_offline;
}

static void read_facts(struct fields *f, const Regent__Observation__Facts *m, struct view_facts *facts)
{
    facts->set = true;
    FIELDS_TEXT(f, m->version, facts->version);
    facts->supported = m->supported;
    facts->server_id = m->server_id;
    FIELDS_TEXT(f, m->identity, facts->identity);
    facts->token = m->token;
    facts->fence_epoch = m->fence_epoch;
    facts->started_s = m->started_s;
    facts->read_only = m->read_only;
    FIELDS_POSITION(f, m->executed, facts->executed);
    FIELDS_POSITION(f, m->binlog, facts->binlog);
    facts->source_enabled = m->source_enabled;
    facts->replica_enabled = m->replica_enabled;
    facts->source_on = m->source_on;
    facts->replica_on = m->replica_on;
    facts->source_clients = m->source_clients;
    facts->no_tx = m->no_tx;
    facts->wait_sessions = m->wait_sessions;
    facts->source_timeout_ms = m->source_timeout_ms;
    facts->after_sync = m->after_sync;
    facts->wait_no_replica = m->wait_no_replica;
    facts->kill_conn_timeout_s = m->kill_conn_timeout_s;
    facts->durable = m->durable;
    facts->relay_durable = m->relay_durable;
    facts->log_replica_updates = m->log_replica_updates;
    facts->gtid_strict = m->gtid_strict;
    facts->binlog_on = m->binlog_on;
    facts->resolves_names = m->resolves_names;
    FIELDS_TEXT(f, m->filters, facts->filters);
    facts->unlogged.known = m->unlogged == 1;
    facts->unlogged.denied = m->unlogged == 2;
    FIELDS_TEXT(f, m->unlogged_filters, facts->unlogged.filters);
    read_flow(m->flow, facts);
    read_mysql(f, m->mysql, &facts->mysql);
    read_events(f, m->events, &facts->events);
    FIELDS_TEXT(f, m->reigns, facts->reigns);
    facts->commits = (struct view_commits){.hung_ms = -1};
    if (m->commits != NULL) {
        const Regent__Observation__Commits *c = m->commits;
        facts->commits = (struct view_commits){.space_n = c->space_n, .pending_n = c->pending_n,
                                               .hung_ms = read_ms(c->hung_ms), .locked_n = c->locked_n,
                                               .open_rows = c->open_rows, .stuck_ms = read_ms(c->stuck_ms)};
        FIELDS_TEXT(f, c->holder, facts->commits.holder);
    }
    read_channels(f, m, facts);
}

static void read_server(struct fields *f, const Regent__Observation__Server *m, struct view_observation *o)
{
    o->outcome = (enum view_outcome)fields_below(f, "outcome", m->outcome, VIEW_OUTCOMES_N);
    o->age_ms = read_ms(m->age_ms);
    o->ok_age_ms = read_ms(m->ok_age_ms);
    o->alive_age_ms = read_ms(m->alive_age_ms);
    o->took_ms = read_ms(m->took_ms);
    o->refused_n = m->refused_n;
    o->refused_span_ms = read_ms(m->refused_span_ms);
    o->failing_ms = read_ms(m->failing_ms);
    FIELDS_TEXT(f, m->error, o->error);
    FIELDS_TEXT(f, m->device_error, o->device.error);
    o->device.shares_host = m->shares_host;
    o->proxies = (enum view_proxies)fields_below(f, "proxies", m->proxies, VIEW_PROXIES_N);
    if (m->facts != NULL) read_facts(f, m->facts, &o->facts);
}

static void read_observation(struct fields *f, const Regent__Observation__Observation *m, struct proto_observation *o)
{
    struct long_texts texts;

    long_texts_read(f, &texts, m->texts, m->n_texts);
    o->manager_id = m->manager_id;
    o->term = m->term;
    FIELDS_TEXT(f, m->manager, o->manager);
    FIELDS_TEXT(f, m->cluster, o->cluster);
    o->declaration = m->declaration;
    o->sent = fields_mono(m->sent_us);
    o->servers_n = (uint8_t)fields_count(f, "servers", m->n_servers, FSM_SERVERS_MAX);
    for (uint8_t i = 0; i < o->servers_n; i++) {
        memset(&o->servers[i], 0, sizeof(o->servers[i]));
        FIELDS_TEXT(f, m->servers[i]->name, o->names[i]);
        read_server(f, m->servers[i], &o->servers[i]);
    }
    f->texts = NULL;
}

int proto_observation_decode(struct proto_observation *o, const void *data, size_t size, struct err *e)
{
    struct fields f = {.e = e, .what = "observation"};
    ProtobufCMessage *m;

    memset(o, 0, proto_observation_size(0));
    m = fields_unpack(&f, &regent__observation__observation__descriptor, data, size, OBSERVATION_SIZE_MAX);
    if (m != NULL) read_observation(&f, (const Regent__Observation__Observation *)m, o);
    if (f.code != 0) memset(o, 0, sizeof(*o));
    if (m == NULL) return f.code;
    protobuf_c_message_free_unpacked(m, NULL);
    return f.code;
}
