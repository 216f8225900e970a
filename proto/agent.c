/* Reports and orders between bytes and structs: agent.h. */
#include "proto/agent.h"

#include <errno.h>
#include <string.h>

#include "proto/agent.pb-c.h"
#include "proto/fields.h"

/* So that sums and differences of two do not overflow. */
static uint64_t read_size(struct fields *f, uint64_t value)
{
    if (value < UINT64_C(1) << 61) return value;
    fields_fail(f, -EPROTO, "a size or a time", "is out of range");
    return 0;
}

static Regent__Agent__Gauges gauges_message(const struct host_gauges *g)
{
    Regent__Agent__Gauges m = REGENT__AGENT__GAUGES__INIT;

    m.free_bytes = g->free_bytes;
    m.disk_bytes = g->disk_bytes;
    m.data_bytes = g->data_bytes;
    m.sync_us = g->sync_us;
    m.has_data = g->has_data;
    m.ends_by_kill = g->ends_by_kill;
    m.server_id = g->server_id;
    m.problem = fields_bytes(g->problem);
    m.log = fields_bytes(g->positions.log);
    m.log_pos = g->positions.log_pos;
    m.source_log = fields_bytes(g->positions.source_log);
    m.received_pos = g->positions.received_pos;
    m.executed_pos = g->positions.executed_pos;
    m.is_error_read = g->positions.is_error_read;
    m.memory_table = fields_bytes(g->positions.memory_table);
    return m;
}

int agent_report_encode(const struct host_report *r, void **data, size_t *size)
{
    Regent__Agent__Report m = REGENT__AGENT__REPORT__INIT;
    Regent__Agent__Gauges gauges = gauges_message(&r->gauges);
    Regent__Agent__Backup backups[HOST_BACKUPS_MAX], *pointers[HOST_BACKUPS_MAX];

    MUST(r->gauges.backups_n <= HOST_BACKUPS_MAX);
    for (uint32_t i = 0; i < r->gauges.backups_n; i++) {
        regent__agent__backup__init(&backups[i]);
        backups[i].name = fields_bytes(r->gauges.backups[i].name);
        backups[i].time_us = (uint64_t)r->gauges.backups[i].time.us;
        backups[i].size = r->gauges.backups[i].bytes;
        pointers[i] = &backups[i];
    }
    gauges.n_backups = r->gauges.backups_n;
    gauges.backups = pointers;
    m.gauges = &gauges;
    m.cluster = fields_bytes(r->cluster);
    m.server = fields_bytes(r->server);
    m.program = fields_bytes(r->program);
    m.version = fields_bytes(r->version);
    m.unit = fields_bytes(r->unit);
    m.option_file = fields_bytes(r->option_file);
    m.time_us = r->time.us;
    m.is_running = r->is_running;
    m.may_rebuild = r->may_rebuild;
    m.has_vip = r->has_vip;
    m.vip_left_ms = r->vip_left_ms;
    m.can_reject = r->can_reject;
    m.reject_token = r->reject_token;
    m.copy_port = r->copy_port;
    m.lease_port = r->lease_port;
    m.lease_token = r->lease_token;
    m.lease_ended = r->lease_ended;
    m.package_problem = fields_bytes(r->package_problem);
    m.lease_problem = fields_bytes(r->lease_problem);
    m.token = r->token;
    m.state = (uint32_t)r->state;
    m.is_final = r->is_final;
    m.text = fields_bytes(r->text);
    m.done_bytes = r->progress.done_bytes;
    m.total_bytes = r->progress.total_bytes;
    m.left_s = r->progress.left_s;
    m.can_read_error = r->can_read_error;
    m.can_answer = r->can_answer;
    m.answer_question = r->answer.question;
    m.answer_is_refused = r->answer.is_refused;
    m.answer_text = fields_bytes(r->answer.text);
    return fields_pack(&m.base, data, size);
}

static void read_gauges(struct fields *f, const Regent__Agent__Gauges *m, struct host_gauges *g)
{
    g->free_bytes = read_size(f, m->free_bytes);
    g->disk_bytes = read_size(f, m->disk_bytes);
    g->data_bytes = read_size(f, m->data_bytes);
    g->sync_us = read_size(f, m->sync_us);
    g->has_data = m->has_data != 0;
    g->ends_by_kill = m->ends_by_kill != 0;
    g->server_id = m->server_id;
    FIELDS_TEXT(f, m->problem, g->problem);
    FIELDS_TEXT(f, m->log, g->positions.log);
    g->positions.log_pos = read_size(f, m->log_pos);
    FIELDS_TEXT(f, m->source_log, g->positions.source_log);
    g->positions.received_pos = read_size(f, m->received_pos);
    g->positions.executed_pos = read_size(f, m->executed_pos);
    g->positions.is_error_read = m->is_error_read != 0;
    FIELDS_TEXT(f, m->memory_table, g->positions.memory_table);
    g->backups_n = (uint32_t)fields_count(f, "backups", m->n_backups, HOST_BACKUPS_MAX);
    for (uint32_t i = 0; i < g->backups_n; i++) {
        FIELDS_TEXT(f, m->backups[i]->name, g->backups[i].name);
        g->backups[i].time.us = (int64_t)read_size(f, m->backups[i]->time_us);
        g->backups[i].bytes = read_size(f, m->backups[i]->size);
    }
}

static void read_report(struct fields *f, const Regent__Agent__Report *m, struct host_report *r)
{
    FIELDS_TEXT(f, m->cluster, r->cluster);
    FIELDS_TEXT(f, m->server, r->server);
    FIELDS_TEXT(f, m->program, r->program);
    FIELDS_TEXT(f, m->version, r->version);
    FIELDS_TEXT(f, m->unit, r->unit);
    FIELDS_TEXT(f, m->option_file, r->option_file);
    r->time.us = (int64_t)read_size(f, (uint64_t)m->time_us);
    r->is_running = m->is_running != 0;
    r->may_rebuild = m->may_rebuild != 0;
    r->has_vip = m->has_vip != 0;
    r->vip_left_ms = m->vip_left_ms;
    r->can_reject = m->can_reject != 0;
    r->reject_token = m->reject_token;
    r->copy_port = fields_below(f, "port", m->copy_port, UINT16_MAX + 1);
    r->lease_port = fields_below(f, "port", m->lease_port, UINT16_MAX + 1);
    r->lease_token = m->lease_token;
    r->lease_ended = m->lease_ended;
    FIELDS_TEXT(f, m->package_problem, r->package_problem);
    FIELDS_TEXT(f, m->lease_problem, r->lease_problem);
    r->token = m->token;
    r->state = FIELDS_ENUM(f, m->state, fsm_plan_state);
    r->is_final = m->is_final != 0;
    FIELDS_TEXT(f, m->text, r->text);
    r->progress.done_bytes = read_size(f, m->done_bytes);
    r->progress.total_bytes = read_size(f, m->total_bytes);
    r->progress.left_s = read_size(f, m->left_s);
    r->can_read_error = m->can_read_error != 0;
    r->can_answer = m->can_answer != 0;
    r->answer.question = m->answer_question;
    r->answer.is_refused = m->answer_is_refused != 0;
    FIELDS_TEXT(f, m->answer_text, r->answer.text);
    if (m->gauges != NULL) read_gauges(f, m->gauges, &r->gauges);
}

int agent_report_decode(struct host_report *r, const void *data, size_t size, struct err *e)
{
    struct fields f = {.e = e, .what = "report"};
    ProtobufCMessage *m = fields_unpack(&f, &regent__agent__report__descriptor, data, size, AGENT_MESSAGE_MAX);

    memset(r, 0, sizeof(*r));
    if (m == NULL) return f.code;
    read_report(&f, (const Regent__Agent__Report *)m, r);
    protobuf_c_message_free_unpacked(m, NULL);
    if (f.code != 0) memset(r, 0, sizeof(*r));
    return f.code;
}

int agent_order_encode(const struct host_order *o, void **data, size_t *size)
{
    Regent__Agent__Order m = REGENT__AGENT__ORDER__INIT;

    m.is_redirect = o->is_redirect;
    m.leader = fields_bytes(o->leader);
    m.flavour = (uint32_t)o->flavour;
    m.is_master = o->is_master;
    m.wants_positions = o->wants_positions;
    m.writes = (uint32_t)o->writes;
    m.has_leases = o->has_leases;
    m.lease_token = o->lease_token;
    m.lease_ended = o->lease_ended;
    m.address = fields_bytes(o->address);
    m.reject_token = o->reject_token;
    m.reject_host = fields_bytes(o->reject_host);
    m.reject_port = o->reject_port;
    m.token = o->token;
    m.id = o->id;
    m.kind = (uint32_t)o->kind;
    m.step = (uint32_t)o->step;
    m.flags = o->flags;
    m.server_id = o->server_id;
    m.delay_s = o->delay_s;
    m.peer = fields_bytes(o->peer);
    m.peer_address = fields_bytes(o->peer_address);
    m.peer_port = o->peer_port;
    m.backup = fields_bytes(o->backup);
    m.target = fields_bytes(o->target);
    m.question = o->question;
    m.user = fields_bytes(o->user);
    m.password = fields_bytes(o->password);
    return fields_pack(&m.base, data, size);
}

static void read_order(struct fields *f, const Regent__Agent__Order *m, struct host_order *o)
{
    o->is_redirect = m->is_redirect != 0;
    FIELDS_TEXT(f, m->leader, o->leader);
    o->flavour = FIELDS_ENUM(f, m->flavour, fsm_flavour);
    o->is_master = m->is_master != 0;
    o->wants_positions = m->wants_positions != 0;
    o->writes = (enum traffic_answer)fields_below(f, "writes", m->writes, TRAFFIC_ANSWERS_N);
    FIELDS_TEXT(f, m->address, o->address);
    o->reject_token = m->reject_token;
    FIELDS_TEXT(f, m->reject_host, o->reject_host);
    o->reject_port = fields_below(f, "port", m->reject_port, UINT16_MAX + 1);
    o->has_leases = m->has_leases != 0;
    o->lease_token = m->lease_token;
    o->lease_ended = m->lease_ended;
    o->token = m->token;
    o->id = m->id;
    o->kind = FIELDS_ENUM(f, m->kind, fsm_job_kind);
    o->step = FIELDS_ENUM(f, m->step, fsm_job_step);
    o->flags = m->flags;
    o->server_id = m->server_id;
    o->delay_s = m->delay_s;
    FIELDS_TEXT(f, m->peer, o->peer);
    FIELDS_TEXT(f, m->peer_address, o->peer_address);
    o->peer_port = fields_below(f, "port", m->peer_port, UINT16_MAX + 1);
    FIELDS_TEXT(f, m->backup, o->backup);
    FIELDS_TEXT(f, m->target, o->target);
    o->question = m->question;
    FIELDS_TEXT(f, m->user, o->user);
    FIELDS_TEXT(f, m->password, o->password);
}

int agent_order_decode(struct host_order *o, const void *data, size_t size, struct err *e)
{
    struct fields f = {.e = e, .what = "order"};
    ProtobufCMessage *m = fields_unpack(&f, &regent__agent__order__descriptor, data, size, AGENT_MESSAGE_MAX);

    memset(o, 0, sizeof(*o));
    if (m == NULL) return f.code;
    read_order(&f, (const Regent__Agent__Order *)m, o);
    protobuf_c_message_free_unpacked(m, NULL);
    if (f.code != 0) memset(o, 0, sizeof(*o));
    return f.code;
}
