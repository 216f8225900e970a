/* Bytes of observations: round trips, and bytes that are damaged, cut off or hostile. */
#include "proto/observation.pb-c.h"
#include "tests/unit/proto_fixture.h"

static void fill_channel(struct view_channel *c)
{
    FILL(c->name);
    FILL(c->source_host);
    c->source_port = 65535;
    c->source_server_id = 1;
    c->io = VIEW_IO_YES;
    c->applier = true;
    c->io_errno = 2;
    c->sql_errno = 3;
    FILL(c->error);
    FILL(c->received);
    FILL(c->retrieved);
    FILL(c->source_uuid);
    c->heartbeats = 4;
    c->heartbeat_period_ms = 5;
    c->receive_mark = UINT64_MAX;
    (void)TEXT_COPY(c->source_log, "binlog.000001");
    c->source_log_pos = UINT64_MAX;
    c->gtid = true;
    c->lag_ms = -1;
    c->idle_ms = 6;
    TEXT_COPY(c->filters, "replicate_do_db=shop");
}

static void fill_facts(struct view_facts *f)
{
    f->set = true;
    FILL(f->version);
    f->supported = true;
    f->server_id = 1;
    FILL(f->identity);
    f->token = 2;
    f->fence_epoch = 3;
    f->started_s = 4;
    f->read_only = true;
    FILL(f->executed);
    FILL(f->binlog);
    f->source_enabled = f->replica_enabled = f->source_on = f->replica_on = true;
    f->source_clients = 5;
    f->no_tx = 6;
    f->wait_sessions = 7;
    f->yes_tx = UINT64_MAX;
    f->stalled_ms = 9;
    f->acked_ms = -1;
    f->source_timeout_ms = 4294967295;
    f->after_sync = f->wait_no_replica = true;
    f->kill_conn_timeout_s = 8;
    f->durable = f->relay_durable = f->log_replica_updates = f->gtid_strict = f->binlog_on = true;
    f->resolves_names = true;
    f->mysql = (struct view_mysql){"3e11fa47-71ca-11e1-9e33-c80aa9429562", 2, 0, true, true, true, true, true,
                                   true, false, true};
    f->commits = (struct view_commits){.space_n = 3, .pending_n = 4, .hung_ms = 5, .locked_n = 6, .holder = "17",
                                       .open_rows = 7, .stuck_ms = 8};
    FILL(f->reigns);
    f->events = (struct view_events){.known = true, .scheduler = true, .on_n = 1, .off_n = 2, .parked_n = 3};
    FILL(f->events.off);
    TEXT_COPY(f->filters, "slave_skip_errors=1062");
    f->unlogged.known = true;
    TEXT_COPY(f->unlogged.filters, "binlog_ignore_db=billing");
    f->channels_n = VIEW_CHANNELS_MAX + 3;
    for (int i = 0; i < VIEW_CHANNELS_MAX; i++) fill_channel(&f->channels[i]);
}

static void fill_observation(struct proto_observation *o)
{
    memset(o, 0, sizeof(*o));
    o->manager_id = 3;
    o->term = 9;
    FILL(o->manager);
    FILL(o->cluster);
    o->declaration = 7;
    o->sent.us = 123456789;
    o->servers_n = FSM_SERVERS_MAX;
    for (int i = 0; i < FSM_SERVERS_MAX; i++) {
        struct view_observation *v = &o->servers[i];
        FILL(o->names[i]);
        v->outcome = VIEW_UNSUPPORTED;
        v->age_ms = -1;
        v->ok_age_ms = 0;
        v->alive_age_ms = INT32_MAX;
        v->took_ms = 700;
        v->refused_n = 2;
        v->refused_span_ms = 20;
        v->failing_ms = 30;
        FILL(v->error);
        FILL(v->device.error);
        v->device.shares_host = true;
        v->proxies = VIEW_PROXIES_HOLD;
        v->refuses_control = true;
        if (i != 5) fill_facts(&v->facts);
    }
}

/* Ages are added to one another: no manager means years by them. */
static void ages_of_observations_are_bounded(void **arg)
{
    struct proto_observation *o = calloc(1, sizeof(*o));
    struct err e = {0};
    void *data;
    size_t size;

    (void)arg;
    o->servers_n = 1;
    o->servers[0].age_ms = INT64_MAX;
    o->servers[0].ok_age_ms = INT64_MIN;
    o->servers[0].alive_age_ms = INT32_MAX;
    o->servers[0].took_ms = INT64_MAX;
    o->servers[0].facts.set = true;
    o->servers[0].facts.acked_ms = INT64_MAX;
    o->servers[0].facts.stalled_ms = INT64_MIN;
    assert_int_equal(proto_observation_encode(o, &data, &size), 0);
    assert_int_equal(proto_observation_decode(o, data, size, &e), 0);
    assert_int_equal(o->servers[0].age_ms, INT32_MAX);
    assert_int_equal(o->servers[0].ok_age_ms, -1);
    assert_int_equal(o->servers[0].alive_age_ms, INT32_MAX);
    assert_int_equal(o->servers[0].took_ms, INT32_MAX);
    assert_int_equal(o->servers[0].facts.acked_ms, INT32_MAX);
    assert_int_equal(o->servers[0].facts.stalled_ms, -1);
    free(data);
    free(o);
}

static void observations_round_trip(void **arg)
{
    struct proto_observation *o = malloc(sizeof(*o)), *back = malloc(sizeof(*back));
    struct err e = {0};
    void *data;
    size_t size;

    (void)arg;
    fill_observation(o);
    assert_int_equal(proto_observation_encode(o, &data, &size), 0);
    memset(back, 0xa5, sizeof(*back));
    if (proto_observation_decode(back, data, size, &e) != 0) fail_msg("%s", e.text);
    assert_memory_equal(back, o, sizeof(*o));
    free(data);
    free(o);
    free(back);
}

/* A field that is added to a struct has to be carried here, too: then change the number. */
static void no_field_was_added_without_its_bytes(void **arg)
{
    (void)arg;
    assert_int_equal(sizeof(struct view_channel), 1952);
    assert_int_equal(sizeof(struct view_facts), 13184);
    assert_int_equal(sizeof(struct view_observation), 14232);
    assert_int_equal(sizeof(struct fsm_server), 3112);
    assert_int_equal(sizeof(struct fsm_reign), 688);
    assert_int_equal(sizeof(struct fsm_cluster), 152920);
    assert_int_equal(sizeof(struct fsm_plan), 20712);
    assert_int_equal(sizeof(struct fsm_event), 2128);
    assert_int_equal(sizeof(struct fsm_dedup), 40);
    assert_int_equal(sizeof(struct fsm_cmd_plan_step), 20336);
    assert_int_equal(sizeof(struct fsm_cmd_plan_begin), 2080);
    assert_int_equal(sizeof(struct fsm_cluster_spec), 25144);
}

static void damaged_observations_never_pass_unchecked(void **arg)
{
    struct proto_observation *o = malloc(sizeof(*o));
    uint8_t *data;
    size_t size;

    (void)arg;
    memset(o, 0, sizeof(*o));
    o->servers_n = 1;
    (void)TEXT_COPY(o->names[0], "db1");
    o->servers[0].outcome = VIEW_OK;
    o->servers[0].facts.set = true;
    o->servers[0].facts.read_only = true;
    o->servers[0].facts.channels_n = 1;
    o->servers[0].facts.channels[0].io = VIEW_IO_YES;
    (void)TEXT_COPY(o->servers[0].facts.channels[0].received, "0-1-9");
    assert_int_equal(proto_observation_encode(o, (void **)&data, &size), 0);
    for (size_t n = 0; n < size; n++) {
        void *exact = malloc(n + (n == 0));
        memcpy(exact, data, n);
        (void)!proto_observation_decode(o, exact, n, NULL);
        free(exact);
    }
    for (size_t bit = 0; bit < 8 * size; bit++) {
        data[bit / 8] ^= (uint8_t)(1u << bit % 8);
        if (proto_observation_decode(o, data, size, NULL) != 0) {
            assert_true(all_zero(o, sizeof(*o)));
        } else {
            assert_true(o->servers[0].outcome < VIEW_OUTCOMES_N);
            assert_true(o->servers[0].facts.channels[0].io <= VIEW_IO_YES);
        }
        data[bit / 8] ^= (uint8_t)(1u << bit % 8);
    }
    free(data);
    free(o);
}

/* It sends no message about the flow of commits. That must not read as "they flow", nor as "none was acknowledged". */
static void a_manager_of_an_older_version_cannot_tell_of_the_flow(void **arg)
{
    Regent__Observation__Observation m = REGENT__OBSERVATION__OBSERVATION__INIT;
    Regent__Observation__Server server = REGENT__OBSERVATION__SERVER__INIT, *servers[1] = {&server};
    Regent__Observation__Facts facts = REGENT__OBSERVATION__FACTS__INIT;
    struct proto_observation *o = malloc(sizeof(*o));
    uint8_t data[1024];

    (void)arg;
    m.n_servers = 1;
    m.servers = servers;
    server.facts = &facts;
    facts.wait_sessions = 3;
    size_t size = regent__observation__observation__pack(&m, data);
    assert_int_equal(proto_observation_decode(o, data, size, NULL), 0);
    assert_int_equal(o->servers[0].facts.wait_sessions, 3);
    assert_int_equal(o->servers[0].facts.stalled_ms, -1);
    assert_int_equal(o->servers[0].facts.acked_ms, -1);
    free(o);
}

static void refused_observation(const Regent__Observation__Observation *m, const char *text)
{
    struct proto_observation *o = malloc(sizeof(*o));
    struct err e = {0};
    uint8_t data[1024];
    size_t size = regent__observation__observation__get_packed_size(m);

    assert_true(size <= sizeof(data));
    regent__observation__observation__pack(m, data);
    assert_int_equal(proto_observation_decode(o, data, size, &e), -EPROTO);
    if (strstr(e.text, text) == NULL) fail_msg("expected \"%s\", got \"%s\"", text, e.text);
    free(o);
}

static void hostile_observations_are_refused(void **arg)
{
    Regent__Observation__Observation m = REGENT__OBSERVATION__OBSERVATION__INIT;
    Regent__Observation__Server server = REGENT__OBSERVATION__SERVER__INIT;
    Regent__Observation__Server *servers[FSM_SERVERS_MAX + 1];
    Regent__Observation__Facts facts = REGENT__OBSERVATION__FACTS__INIT;
    Regent__Observation__Channel channel = REGENT__OBSERVATION__CHANNEL__INIT;
    Regent__Observation__Channel *channels[VIEW_CHANNELS_MAX + 1];

    (void)arg;
    for (size_t i = 0; i < ARRAY_LEN(servers); i++) servers[i] = &server;
    for (size_t i = 0; i < ARRAY_LEN(channels); i++) channels[i] = &channel;
    m.servers = servers;
    m.n_servers = FSM_SERVERS_MAX + 1;
    refused_observation(&m, "servers are too many");
    m.n_servers = 1;
    server.outcome = VIEW_OUTCOMES_N;
    refused_observation(&m, "outcome");
    server.outcome = VIEW_OK;
    server.facts = &facts;
    facts.channels = channels;
    facts.channels_n = 2;
    facts.n_channels = 1;
    refused_observation(&m, "not as many as said");
    facts.channels_n = VIEW_CHANNELS_MAX + 1;
    facts.n_channels = VIEW_CHANNELS_MAX + 1;
    refused_observation(&m, "not as many as said");
    facts.channels_n = 256;
    refused_observation(&m, "channels_n");
    facts.channels_n = 1;
    facts.n_channels = 1;
    channel.io = VIEW_IO_YES + 1;
    refused_observation(&m, "io is out of range");
    channel.io = 0;
    channel.source_port = 65536;
    refused_observation(&m, "source_port");
    channel.source_port = 0;
    server.name = bytes("a\0b", 3);
    refused_observation(&m, "NUL inside");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(observations_round_trip),
        cmocka_unit_test(ages_of_observations_are_bounded),
        cmocka_unit_test(no_field_was_added_without_its_bytes),
        cmocka_unit_test(damaged_observations_never_pass_unchecked),
        cmocka_unit_test(hostile_observations_are_refused),
        cmocka_unit_test(a_manager_of_an_older_version_cannot_tell_of_the_flow),
    };

    return cmocka_run_group_tests_name("proto_observation", tests, NULL, NULL);
}
