/* Bytes of commands: round trips, and bytes that are damaged, cut off or hostile. */
#include "fsm/version.h"
#include "proto/command.pb-c.h"
#include "proto/command_text.h"
#include "tests/unit/proto_fixture.h"

static void fill_server_state(struct fsm_cmd_server_state *c)
{
    FILL(c->cluster);
    FILL(c->server);
    c->state = SERVER_QUARANTINED;
    FILL(c->reason);
}

static void fill_cluster_set(struct fsm_cmd_cluster_set *c)
{
    FILL(c->spec.name);
    c->spec.flavour = FLAVOUR_NDB;
    c->spec.durability = DURABILITY_ASYNC;
    FILL(c->spec.defaults_file);
    FILL(c->spec.group);
    c->spec.probe_ms = UINT32_MAX;
    c->spec.timeout_ms = c->spec.refused_ms = 1;
    c->spec.write_timeout_ms = c->spec.acks_n = c->spec.fence.ruled_out = c->spec.fence.lease_ms = 2;
    c->spec.fence.is_strict = c->spec.fence.assumes_no_pause = true;
    c->spec.verify_spec = (struct fsm_verify_spec){UINT32_MAX, REMEDY_REBUILD};
    c->spec.untested_version = true;
    c->spec.servers_n = FSM_SERVERS_MAX;
    for (int i = 0; i < FSM_SERVERS_MAX; i++) {
        FILL(c->spec.servers[i].name);
        FILL(c->spec.servers[i].address);
        FILL(c->spec.servers[i].device);
        c->spec.servers[i].role = ROLE_REPLICA;
    }
    c->create = true;
}

static void fill_started(uint64_t *started_s)
{
    for (int i = 0; i < FSM_SERVERS_MAX; i++) started_s[i] = UINT64_MAX - (uint64_t)i;
}

static void fill_step(struct fsm_cmd_plan_step *c)
{
    c->token = UINT64_MAX;
    c->done = STEP_REVOKE;
    c->next = STEP_DONE;
    c->revoked = 0xffff;
    c->fence = FENCE_F2_CLOSED;
    c->to = 15;
    c->holder = FSM_SERVER_NONE;
    c->acker = 0;
    c->partners = 0x0180;
    FILL(c->target);
    for (int i = 0; i < FSM_SERVERS_MAX; i++) {
        c->found[i].set = i != 3;
        if (i == 3) continue;
        FILL(c->found[i].received);
        FILL(c->found[i].executed);
        FILL(c->identity[i]);
        c->server_id[i] = UINT32_MAX - (uint32_t)i;
    }
    fill_started(c->started_s);
    c->no_tx = 12;
    c->set_aside = 0x8001;
    c->boots_open = 0x4002;
    c->flagged = 0x2004;
    FILL(c->reason);
    FILL(c->evidence);
}

static const struct fsm_cmd_maintenance maintenance = {"c", "s", MAINTENANCE_BACK, 9, true, true, "why", 8, 7};

static void fill_salvage(struct fsm_cmd_salvage *c)
{
    c->token = UINT64_MAX;
    c->tail = (struct fsm_tail){1, 2, "after", "until", "obstacle", "doubt"};
    c->number = UINT32_MAX;
    FILL(c->piece);
}

static void fill_member(struct fsm_cmd_member *c)
{
    c->act = MEMBER_ACT_JOIN;
    c->id = UINT64_MAX;
    c->role = MEMBER_GONE;
    FILL(c->name);
    FILL(c->address);
    memset(c->hash, 0xff, sizeof(c->hash));
    c->nonce[3] = 1;
    FILL(c->reason);
    c->members_n = FSM_MEMBERS_MAX;
    for (int i = 0; i < FSM_MEMBERS_MAX; i++) {
        c->members[i].id = UINT64_MAX - (uint64_t)i;
        FILL(c->members[i].name);
        FILL(c->members[i].address);
    }
}

static void fill_channels(struct fsm_cmd_channels *c)
{
    c->create = true;
    for (; c->specs_n < FSM_CHANNEL_SPECS_MAX; c->specs_n++) {
        struct fsm_channel_spec *s = &c->specs[c->specs_n];
        FILL(s->name);
        FILL(s->from);
        FILL(s->to);
        FILL(s->source);
        s->position = POSITIONING_EPOCH;
        s->timeout_ms = UINT32_MAX;
        s->asks = true;
    }
}

static void fill_ring(struct fsm_cmd_ring *c)
{
    c->act = RING_ACT_REMOVE;
    c->was = ABSENCE_LOST;
    c->absence = ABSENCE_OPENING;
    c->may_drop = c->may_mix = true;
    FILL(c->cluster);
    FILL(c->name);
    FILL(c->uuid);
    FILL(c->due);
    FILL(c->evidence);
}

static void fill_lease(struct fsm_cmd_lease *c)
{
    FILL(c->cluster);
    c->act = LEASE_ACT_DROP;
    c->epoch = c->token = c->removals = c->ports[3] = UINT64_MAX;
}

static void fill_job(struct fsm_cmd_job *c)
{
    c->act = JOB_ACT_CONFIRM;
    c->token = UINT64_MAX;
    c->kind = JOB_BACKUP;
    c->step = JOB_STEP_CLEAN;
    c->state = PLAN_STATE_ABORTED;
    c->flags = JOB_FLAGS_OF_VERSION_2;
    c->server_id = UINT32_MAX;
    c->delay_s = UINT32_MAX - 1;
    FILL(c->cluster);
    FILL(c->server);
    FILL(c->peer);
    FILL(c->backup);
    FILL(c->text);
}

static void fill_token(struct fsm_cmd_token *c)
{
    FILL(c->name);
    FILL(c->address);
    c->expires.us = INT64_MIN;
}

/* The fullest command of a kind. */
static void fill_doubt(struct fsm_cmd_doubt *c)
{
    FILL(c->cluster);
    FILL(c->server);
    FILL(c->table);
    FILL(c->text);
    c->act = DOUBT_ACT_REBUILT;
    c->check = CHECK_ALL;
    c->outcome = OUTCOME_RETRY;
    c->id = c->epoch = UINT64_MAX;
}

static void fill_verify(struct fsm_cmd_verify *c)
{
    FILL(c->cluster);
    FILL(c->table);
    FILL(c->text);
    FILL(c->report);
    c->act = VERIFY_ACT_CANCEL;
    c->state = VERIFY_CANCELLED;
    c->is_scheduled = c->repairs = true;
    c->id = c->epoch = UINT64_MAX;
    c->servers_n = FSM_SERVERS_MAX;
    for (unsigned i = 0; i < FSM_SERVERS_MAX; i++) {
        FILL(c->servers[i].name);
        FILL(c->servers[i].difference.table);
        FILL(c->servers[i].difference.first);
        c->servers[i].difference.is_found = i % 2 == 0;
        c->servers[i].difference.needs_rebuild = i % 4 == 0;
    }
}

static void fill_command(struct fsm_command *c, enum fsm_command_kind kind)
{
    /* tidy: long-switch */
    memset(c, 0, sizeof(*c));
    c->id = (struct fsm_request_id){UINT64_MAX, UINT64_MAX - 1, UINT64_MAX - 2};
    c->time.us = -5;
    c->version = 1;
    c->kind = kind;
    switch (kind) {
    case CMD_CLUSTER_SET: fill_cluster_set(&c->u.cluster_set); return;
    case CMD_SERVER_CHANGE:
        c->u.server_change = (struct fsm_cmd_server_change){"c", "s", 2, "to", 9, 7, "rack", PROMOTION_NEVER};
        return;
    case CMD_SERVER_STATE: fill_server_state(&c->u.server_state); return;
    case CMD_PLAN_BEGIN:
        FILL(c->u.plan_begin.cluster);
        c->u.plan_begin.kind = PLAN_CLOSE;
        c->u.plan_begin.partners = c->u.plan_begin.k = FSM_ACKS_MAX;
        c->u.plan_begin.epoch = UINT64_MAX;
        c->u.plan_begin.from = 1;
        c->u.plan_begin.to = FSM_SERVER_NONE;
        c->u.plan_begin.acker = 15;
        c->u.plan_begin.accept_loss = true;
        c->u.plan_begin.by_operator = true;
        FILL(c->u.plan_begin.verdict);
        FILL(c->u.plan_begin.evidence);
        return;
    case CMD_PLAN_STEP: fill_step(&c->u.plan_step); return;
    case CMD_PLAN_END:
        c->u.plan_end.token = 9;
        c->u.plan_end.state = PLAN_STATE_ABORTED;
        c->u.plan_end.by_operator = true;
        FILL(c->u.plan_end.reason);
        return;
    case CMD_CLUSTER_PAUSE:
        FILL(c->u.cluster_pause.cluster);
        c->u.cluster_pause.paused = true;
        return;
    case CMD_EVENT:
        FILL(c->u.event.cluster);
        FILL(c->u.event.kind);
        FILL(c->u.event.text);
        FILL(c->u.event.evidence);
        return;
    case CMD_REIGN_PROOF:
        FILL(c->u.reign_proof.cluster);
        c->u.reign_proof.epoch = UINT64_MAX;
        c->u.reign_proof.lossless = true;
        FILL(c->u.reign_proof.since);
        fill_started(c->u.reign_proof.started_s);
        c->u.reign_proof.no_tx = UINT64_MAX;
        FILL(c->u.reign_proof.reason);
        return;
    case CMD_DIGEST: c->u.digest = (struct fsm_cmd_digest){UINT64_MAX, {0x5a, 1}}; return;
    case CMD_VERSION: c->u.version = (struct fsm_cmd_version){1, UINT32_MAX}; return;
    case CMD_RECOVERED: c->u.recovered = (struct fsm_cmd_recovered){UINT64_MAX, UINT64_MAX, UINT64_MAX}; return;
    case CMD_SALVAGE: fill_salvage(&c->u.salvage); return;
    case CMD_MAINTENANCE: memcpy(&c->u.maintenance, &maintenance, sizeof(maintenance)); return;
    case CMD_CHANNELS: fill_channels(&c->u.channels); return;
    case CMD_RING: fill_ring(&c->u.ring); return;
    case CMD_JOB: fill_job(&c->u.job); return;
    case CMD_LEASE: fill_lease(&c->u.lease); return;
    case CMD_DOUBT: fill_doubt(&c->u.doubt); return;
    case CMD_VERIFY: fill_verify(&c->u.verify); return;
    case CMD_LIMITS: c->u.limits = (struct fsm_cmd_limits){{200, 8, FSM_LIMIT_DEFAULT, 100}}; return;
    case CMD_ACK: FILL(c->u.ack.cluster); return;
    case CMD_OPTIONS:
        c->u.options = (struct fsm_cmd_options){"c", 1, OPTIONS_UNDO, "a=1\n", {"p", true, true, 1}, "s", "w"};
        return;
    case CMD_ROLL:
        c->u.roll = (struct fsm_cmd_roll){"c", ROLL_ACT_END, {"p", true, true, 1}, true, 2, 3, "s", ROLL_DONE,
                                          PLAN_STATE_FAILED, "t"};
        return;
    case CMD_WATCH:
        c->u.watch = (struct fsm_cmd_watch){"c", WATCH_SETTLE, 1, 2, 3, {4, 5, 6, 7, 8},
                                            {{1}, {2}, {3}, "m", "v", CHOICE_PROMOTE, "c", "w", "s"}, "e"};
        return;
    case CMD_STOPPED: c->u.stopped = (struct fsm_cmd_stopped){"c", "s", THREAD_APPLIER}; return;
    case CMD_CLUSTER_REMOVE: FILL(c->u.cluster_remove.cluster); return;
    case CMD_CLUSTER_CONFIRM: FILL(c->u.cluster_confirm.cluster); return;
    case CMD_MEMBER: fill_member(&c->u.member); return;
    case CMD_TOKEN: fill_token(&c->u.token); return;
    case CMD_NONE: return;
    }
}

static void round_trip(const struct fsm_command *c)
{
    struct fsm_command back;
    struct err e = {0};
    void *data;
    size_t size;

    memset(&back, 0xa5, sizeof(back));
    assert_int_equal(proto_command_encode(c, &data, &size), 0);
    if (proto_command_decode(&back, data, size, &e) != 0) fail_msg("kind %d: %s", (int)c->kind, e.text);
    assert_memory_equal(&back, c, sizeof(back));
    free(data);
}

static void commands_round_trip(void **arg)
{
    struct fsm_command c;

    (void)arg;
    for (int kind = CMD_CLUSTER_SET; kind <= UINT8_MAX; kind++) {
        if (fsm_kind_needs((uint32_t)kind) == 0) continue; /* The numbers have gaps. */
        fill_command(&c, (enum fsm_command_kind)kind);
        round_trip(&c);
        memset(&c.u, 0, sizeof(c.u)); /* All defaults: the part is there though it is empty. */
        round_trip(&c);
    }
}

/* Decodes 'size' bytes from a block of exactly that size, so that reading past them is seen. */
static int decode_command(struct fsm_command *c, const void *data, size_t size, struct err *e)
{
    void *exact = malloc(size + (size == 0));
    int rc;

    memcpy(exact, data, size);
    memset(c, 0xa5, sizeof(*c));
    rc = proto_command_decode(c, exact, size, e);
    free(exact);
    return rc;
}

/* What may come out of damaged bytes: a command within all enums, or an error and zeros. */
static void check_decoded(int rc, struct fsm_command *c)
{
    void *data;
    size_t size;

    if (rc == -ENOTSUP) {
        c->id = (struct fsm_request_id){0};
        c->time.us = 0;
        c->version = 0;
    }
    if (rc != 0) {
        assert_true(rc == -EPROTO || rc == -ENOTSUP);
        assert_true(all_zero(c, sizeof(*c)));
        return;
    }
    assert_in_range(fsm_command_needs(c), FSM_VERSION_FIRST, FSM_VERSION_MAX);
    if (c->kind == CMD_PLAN_STEP) {
        assert_true(c->u.plan_step.done < fsm_step_count && c->u.plan_step.next < fsm_step_count);
        assert_true(c->u.plan_step.fence < fsm_fence_count);
        assert_true(c->u.plan_step.to < FSM_SERVERS_MAX || c->u.plan_step.to == FSM_SERVER_NONE);
        assert_true((c->u.plan_step.revoked >> FSM_SERVERS_MAX) == 0);
    }
    if (c->kind == CMD_CLUSTER_SET) {
        assert_true(c->u.cluster_set.spec.servers_n <= FSM_SERVERS_MAX);
        assert_true(c->u.cluster_set.spec.flavour < fsm_flavour_count);
        assert_true(c->u.cluster_set.spec.servers[0].role < fsm_role_count);
    }
    /* It can be encoded again: every text ends, every count is in range. */
    assert_int_equal(proto_command_encode(c, &data, &size), 0);
    free(data);
}

/* A command with something in every field, but short. */
static void fill_short(struct fsm_command *c, enum fsm_command_kind kind)
{
    memset(c, 0, sizeof(*c));
    c->id = (struct fsm_request_id){0x1122334455667788, 300, 200};
    c->time.us = 1700000000000000;
    c->kind = kind;
    if (kind == CMD_CLUSTER_SET) {
        (void)TEXT_COPY(c->u.cluster_set.spec.name, "shop");
        c->u.cluster_set.spec.flavour = FLAVOUR_MARIADB;
        c->u.cluster_set.spec.durability = DURABILITY_LOSSLESS;
        c->u.cluster_set.spec.probe_ms = 500;
        fixture_server(&c->u.cluster_set.spec, "db1", "h:1", ROLE_MASTER);
        fixture_server(&c->u.cluster_set.spec, "db2", "h:2", ROLE_BACKUP);
        return;
    }
    c->u.plan_step.token = 12;
    c->u.plan_step.done = STEP_REVOKE;
    c->u.plan_step.next = STEP_APPLY;
    c->u.plan_step.revoked = 2;
    c->u.plan_step.fence = FENCE_F1_ACKS_REVOKED;
    c->u.plan_step.to = 1;
    c->u.plan_step.holder = FSM_SERVER_NONE;
    c->u.plan_step.acker = 2;
    (void)TEXT_COPY(c->u.plan_step.target, "0-1-9");
    fixture_found(&c->u.plan_step, 1, "0-1-9");
    fixture_found(&c->u.plan_step, 2, "0-1-8");
    (void)TEXT_COPY(c->u.plan_step.identity[1], "id");
    c->u.plan_step.server_id[1] = 7;
    c->u.plan_step.started_s[1] = 1700000000;
    c->u.plan_step.no_tx = 3;
    c->u.plan_step.set_aside = 8;
    (void)TEXT_COPY(c->u.plan_step.reason, "why");
}

static void damaged_commands_never_pass_unchecked(void **arg)
{
    static const enum fsm_command_kind kinds[] = {CMD_CLUSTER_SET, CMD_PLAN_STEP};

    (void)arg;
    for (size_t k = 0; k < ARRAY_LEN(kinds); k++) {
        struct fsm_command c, back;
        struct err e;
        uint8_t *data;
        size_t size;

        fill_short(&c, kinds[k]);
        assert_int_equal(proto_command_encode(&c, (void **)&data, &size), 0);
        for (size_t n = 0; n < size; n++) check_decoded(decode_command(&back, data, n, &e), &back);
        for (size_t bit = 0; bit < 8 * size; bit++) {
            data[bit / 8] ^= (uint8_t)(1u << bit % 8);
            check_decoded(decode_command(&back, data, size, &e), &back);
            data[bit / 8] ^= (uint8_t)(1u << bit % 8);
        }
        free(data);
    }
}

/* Packs a hand-made message and expects its refusal. */
static void refused_command(const Regent__Command__Command *m, int expected, const char *text)
{
    struct fsm_command c;
    struct err e = {0};
    uint8_t data[4096];
    size_t size = regent__command__command__get_packed_size(m);

    assert_true(size <= sizeof(data));
    regent__command__command__pack(m, data);
    assert_int_equal(decode_command(&c, data, size, &e), expected);
    if (strstr(e.text, text) == NULL) fail_msg("expected \"%s\", got \"%s\"", text, e.text);
    assert_int_equal(c.kind, CMD_NONE);
    if (expected == -ENOTSUP) assert_int_equal(c.id.client, m->client);
    if (expected == -EPROTO) assert_true(all_zero(&c, sizeof(c)));
}

static void hostile_kinds_are_refused(void **arg)
{
    Regent__Command__Command m = REGENT__COMMAND__COMMAND__INIT;
    Regent__Command__PlanEnd end = REGENT__COMMAND__PLAN_END__INIT;
    Regent__Command__Event event = REGENT__COMMAND__EVENT__INIT;

    (void)arg;
    m.client = 5;
    refused_command(&m, -ENOTSUP, "kind");
    m.kind = 200;
    refused_command(&m, -ENOTSUP, "kind");
    m.kind = CMD_PLAN_END;
    refused_command(&m, -EPROTO, "missing");
    m.event = &event;
    refused_command(&m, -EPROTO, "another kind");
    m.plan_end = &end;
    refused_command(&m, -EPROTO, "another kind");
    m.event = NULL;
    end.state = (uint32_t)fsm_plan_state_count;
    refused_command(&m, -EPROTO, "fsm_plan_state");
    end.state = UINT32_MAX;
    refused_command(&m, -EPROTO, "fsm_plan_state");
    end.state = 1;
    end.reason = bytes("a\0b", 3);
    refused_command(&m, -EPROTO, "NUL inside");
    end.reason = bytes("a\0", 2);
    refused_command(&m, -EPROTO, "NUL inside");
}

static void hostile_texts_and_counts_are_refused(void **arg)
{
    Regent__Command__Command m = REGENT__COMMAND__COMMAND__INIT;
    Regent__Command__ClusterSet set = REGENT__COMMAND__CLUSTER_SET__INIT;
    Regent__Command__ClusterSet__Server server = REGENT__COMMAND__CLUSTER_SET__SERVER__INIT;
    Regent__Command__ClusterSet__Server *servers[FSM_SERVERS_MAX + 1];
    char name[FSM_NAME_SIZE];

    (void)arg;
    memset(name, 'x', sizeof(name));
    for (size_t i = 0; i < ARRAY_LEN(servers); i++) servers[i] = &server;
    m.kind = CMD_CLUSTER_SET;
    m.cluster_set = &set;
    set.servers = servers;
    set.n_servers = FSM_SERVERS_MAX + 1;
    refused_command(&m, -EPROTO, "servers are too many");
    set.n_servers = 1;
    set.name = bytes(name, FSM_NAME_SIZE); /* No room for its NUL. */
    refused_command(&m, -EPROTO, "name is too long");
    set.name = bytes(NULL, 0);
    server.role = (uint32_t)fsm_role_count;
    refused_command(&m, -EPROTO, "fsm_role");
    server.role = 1;
    set.durability = 4;
    refused_command(&m, -EPROTO, "fsm_durability");
}

static void hostile_incarnations_are_refused(void **arg)
{
    Regent__Command__Command m = REGENT__COMMAND__COMMAND__INIT;
    Regent__Command__ReignProof proof = REGENT__COMMAND__REIGN_PROOF__INIT;
    uint64_t started_s[FSM_SERVERS_MAX + 1];

    (void)arg;
    for (size_t i = 0; i < ARRAY_LEN(started_s); i++) started_s[i] = i + 1;
    m.kind = CMD_REIGN_PROOF;
    m.reign_proof = &proof;
    proof.started_s = started_s;
    proof.n_started_s = ARRAY_LEN(started_s);
    refused_command(&m, -EPROTO, "started_s are too many");
    proof.n_started_s = 2;
    started_s[1] = 0; /* Equal numbers are equal bytes. */
    refused_command(&m, -EPROTO, "started_s ends with 0");
}

static void hostile_steps_are_refused(void **arg)
{
    Regent__Command__Command m = REGENT__COMMAND__COMMAND__INIT;
    Regent__Command__PlanStep step = REGENT__COMMAND__PLAN_STEP__INIT;
    Regent__Command__PlanStep__Finding finding = REGENT__COMMAND__PLAN_STEP__FINDING__INIT;
    Regent__Command__PlanStep__Finding *found[] = {&finding, &finding};
    Regent__Command__PlanStep__Identity identity = REGENT__COMMAND__PLAN_STEP__IDENTITY__INIT;
    Regent__Command__PlanStep__Identity *identities[] = {&identity, &identity};

    (void)arg;
    m.kind = CMD_PLAN_STEP;
    m.plan_step = &step;
    step.to = FSM_SERVERS_MAX;
    refused_command(&m, -EPROTO, "to is out of range");
    step.to = 1;
    step.acker = 256 + 1; /* 1 in eight bits */
    refused_command(&m, -EPROTO, "acker");
    step.acker = 1;
    step.revoked = 0x10000;
    refused_command(&m, -EPROTO, "revoked");
    step.revoked = 0;
    step.fence = (uint32_t)fsm_fence_count;
    refused_command(&m, -EPROTO, "fsm_fence");
    step.fence = 0;
    step.found = found;
    step.n_found = 2;
    refused_command(&m, -EPROTO, "finding is there twice");
    step.n_found = 1;
    finding.server = FSM_SERVERS_MAX;
    refused_command(&m, -EPROTO, "finding's server");
    step.n_found = 0;
    step.identities = identities;
    step.n_identities = 1;
    refused_command(&m, -EPROTO, "identity is there twice or empty");
    identity.identity = bytes("x", 1);
    step.n_identities = 2;
    refused_command(&m, -EPROTO, "identity is there twice");
}

static void unknown_fields_are_not_passed_over(void **arg)
{
    struct fsm_command c, back;
    struct err e = {0};
    uint8_t data[64], *encoded;
    size_t size;

    (void)arg;
    memset(&c, 0, sizeof(c));
    c.id.client = 5;
    c.kind = CMD_PLAN_END;
    assert_int_equal(proto_command_encode(&c, (void **)&encoded, &size), 0);
    memcpy(data, encoded, size);
    free(encoded);
    data[size++] = 0xa0; /* Field 100 (varint), from a version to come. */
    data[size++] = 0x06;
    data[size++] = 1;
    assert_int_equal(decode_command(&back, data, size, &e), -ENOTSUP);
    assert_int_equal(back.id.client, 5);
    assert_int_equal(back.kind, CMD_NONE);
    assert_non_null(strstr(e.text, "newer version"));
}

static void huge_commands_are_refused(void **arg)
{
    struct fsm_command c;
    struct err e = {0};
    uint8_t *data = calloc(1, PROTO_COMMAND_SIZE_MAX + 1);

    (void)arg;
    assert_int_equal(proto_command_decode(&c, data, PROTO_COMMAND_SIZE_MAX + 1, &e), -EPROTO);
    assert_non_null(strstr(e.text, "too long"));
    free(data);
}

static void a_plan_needs_the_newer_of_its_kind_and_its_fields(void **arg)
{
    struct fsm_command c = {.kind = CMD_PLAN_BEGIN, .u.plan_begin = {.kind = PLAN_FAILOVER, .removals = 1}};

    (void)arg;
    assert_int_equal(fsm_command_needs(&c), 2);
    c.u.plan_begin.kind = PLAN_HALT;
    assert_int_equal(fsm_command_needs(&c), 3);
}

static void list_field(void *text, const struct proto_field *f)
{
    if (f->type == PROTO_FIELD_TEXT) text_addf(text, " %s=%s", f->path, f->text);
    if (f->type == PROTO_FIELD_NUMBER) text_addf(text, " %s=%u", f->path, (unsigned)f->number);
}

static void expect_described(const struct fsm_command *c, const char *expected)
{
    char buffer[FSM_TEXT_SIZE];
    struct text text = TEXT_ON(buffer);
    struct proto_command_head head;
    void *data;
    size_t size;

    assert_int_equal(proto_command_encode(c, &data, &size), 0);
    assert_int_equal(proto_command_describe(data, size, &head, &(struct proto_visitor){list_field, &text}, NULL), 0);
    assert_string_equal(buffer, expected);
    free(data);
}

static void nested_messages_are_described(void **arg)
{
    const struct fsm_cluster_spec spec = {.name = "a", .servers_n = 1, .servers[0].name = "db1", .fence.lease_ms = 2000,
                                          .nodes = {2, {{.id = 7}, {.role = NODE_DATA}}}};

    (void)arg;
    expect_described(&(struct fsm_command){.kind = CMD_CLUSTER_SET, .u.cluster_set.spec = spec},
                     " name=a servers.0.name=db1 fence.lease_ms=2000 nodes.list.0.id=7 nodes.list.1.role=data");
    expect_described(&(struct fsm_command){.kind = CMD_PLAN_STEP, .u.plan_step.route.due = 5}, " route.due=5");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(commands_round_trip),
        cmocka_unit_test(damaged_commands_never_pass_unchecked),
        cmocka_unit_test(hostile_kinds_are_refused),
        cmocka_unit_test(hostile_texts_and_counts_are_refused),
        cmocka_unit_test(hostile_incarnations_are_refused),
        cmocka_unit_test(hostile_steps_are_refused),
        cmocka_unit_test(unknown_fields_are_not_passed_over),
        cmocka_unit_test(huge_commands_are_refused),
        cmocka_unit_test(a_plan_needs_the_newer_of_its_kind_and_its_fields),
        cmocka_unit_test(nested_messages_are_described),
    };

    return cmocka_run_group_tests_name("proto_command", tests, NULL, NULL);
}
