/* Four NDB clusters, a to d, of two SQL nodes each: their state, and what the leader sees of them. */
#ifndef REGENT_TEST_NDB_WORLD_H
#define REGENT_TEST_NDB_WORLD_H

#include <stdio.h>

#include "config/config.h"
#include "fsm/kind.h"
#include "fsm/version.h"
#include "plan/ndb/ndb.h"
#include "plan/rules/kind.h"
#include "tests/unit/proto_fixture.h"

enum { CLUSTERS_N = 4 };

static struct fixture *x;
static struct view *views[CLUSTERS_N];
static struct plan_input in;
static struct work w;

static inline struct view_observation *seen(uint8_t cluster, uint8_t server)
{
    return &views[cluster]->managers[0].servers[server];
}

static inline const struct work *at(uint8_t cluster)
{
    in = (struct plan_input){.state = x->state, .cluster = cluster, .view = views[cluster]};
    for (uint8_t c = 0; c < CLUSTERS_N; c++) in.others[c] = views[c];
    w = (struct work){.in = &in, .cluster = &x->state->clusters[cluster]};
    return &w;
}

/* The command passes its encoding, and the state a snapshot. */
static inline enum fsm_code apply(void)
{
    static struct fsm_command decoded;
    static struct fsm_state restored;
    struct err e = {0};
    void *data;
    size_t size;
    x->command.id.client = 7;
    assert_int_equal(proto_command_encode(&x->command, &data, &size), 0);
    assert_int_equal(proto_command_decode(&decoded, data, size, &e), 0);
    free(data);
    assert_memory_equal(&decoded.u, &x->command.u, sizeof(decoded.u));
    enum fsm_code code = fixture_apply(x);
    assert_int_equal(proto_snapshot_encode(x->state, &data, &size), 0);
    assert_int_equal(proto_snapshot_decode(&restored, data, size, &e), 0);
    free(data);
    assert_memory_equal(restored.clusters, x->state->clusters, CLUSTERS_N * sizeof(restored.clusters[0]));
    assert_true(memcmp(restored.plans, x->state->plans, sizeof(restored.plans)) == 0);
    return code;
}

static inline void add_cluster(uint8_t c)
{
    char file[512];
    struct err e = {0};
    snprintf(file, sizeof(file), "cluster: %c\nflavour: ndb\ncredentials: {defaults_file: /f}\n"
             "servers: [{name: s1, address: 'h:%u1'}, {name: s2, address: 'h:%u2'}]\n"
             "nodes: [{name: d, role: data, id: 2}]\n", 'a' + c, c + 1u, c + 1u);
    x->command.kind = CMD_CLUSTER_SET;
    x->command.u.cluster_set.create = true;
    assert_int_equal(config_parse_cluster(&x->command.u.cluster_set.spec, file, &e), 0);
    assert_int_equal(apply(), FSM_OK);
    views[c] = calloc(1, sizeof(*views[c]));
    views[c]->managers_n = 1;
    for (uint8_t i = 0; i < 2; i++) {
        struct fsm_server *s = &x->state->clusters[c].servers[i];
        s->state = SERVER_MEMBER;
        s->identity[0] = 'i';
        s->server_id = 10u * (c + 1u) + i + 1;
        seen(c, i)->outcome = VIEW_OK;
        seen(c, i)->facts = (struct view_facts){
            .set = true, .identity = "i", .server_id = s->server_id, .log_replica_updates = true,
            .ndb = {.incarnation = 1, .logged = 5, .logs = true, .logs_orig = true, .attached_n = 2,
                    .attached = {10u * (c + 1u) + 1, 10u * (c + 1u) + 2}}};
    }
}

/* 'arrows': "ab bc". */
static inline void set_up_ring(const char *arrows, bool logs_status)
{
    x->state->version = 2;
    x->state->version_since = x->state->index = x->index = 1;
    for (uint8_t c = 0; c < CLUSTERS_N; c++) add_cluster(c);
    for (unsigned i = 0; i < 2 * CLUSTERS_N; i++) seen((uint8_t)(i / 2), i % 2)->facts.ndb.logs_status = logs_status;
    for (const char *a = arrows; a < arrows + strlen(arrows); a += 3) {
        /* Member by member: apply() compares the padding too. */
        struct fsm_channel_spec *spec = &x->command.u.channels.specs[x->command.u.channels.specs_n++];
        spec->name[0] = spec->from[0] = a[0];
        spec->name[1] = spec->to[0] = a[1];
        spec->position = POSITIONING_EPOCH;
        (void)TEXT_COPY(spec->source, FSM_END_ANY);
        (void)TEXT_COPY(spec->sink, FSM_END_ANY);
        spec->timeout_ms = 2000;
    }
    x->command.kind = CMD_CHANNELS;
    assert_int_equal(apply(), FSM_OK);
}

static inline int tear_down(void **state)
{
    for (uint8_t c = 0; c < CLUSTERS_N; c++) free(views[c]);
    memset(views, 0, sizeof(views));
    return fixture_teardown(state);
}

static inline int set_up(void **state)
{
    int rv = fixture_setup(state);
    x = *state;
    return rv;
}

static inline struct ndb_choice choose(const char *name)
{
    const struct fsm_cluster *to;
    const struct fsm_channel *channel = fsm_channel_find(x->state, name, &to);
    struct ndb_choice choice;
    ndb_choose(at(fsm_cluster_index(x->state, to)), channel, &choice);
    return choice;
}

static inline enum fsm_code step(enum fsm_step done, enum fsm_step next, uint64_t has)
{
    x->command.kind = CMD_PLAN_STEP;
    x->command.u.plan_step.token = w.cluster->plan;
    x->command.u.plan_step.done = done;
    x->command.u.plan_step.next = next;
    x->command.u.plan_step.started_s[0] = x->command.u.plan_step.started_s[1] = 1;
    x->command.u.plan_step.route = (struct fsm_route){.has = has, .has_at = has != 0, .until = 70};
    return apply();
}

static inline void begin(const struct ndb_choice *choice)
{
    struct fsm_cmd_plan_begin *b = &x->command.u.plan_begin;
    x->command.kind = CMD_PLAN_BEGIN;
    b->kind = PLAN_ROUTE;
    b->from = choice->from;
    b->to = choice->to;
    b->link = choice->link;
    (void)TEXT_COPY(b->cluster, w.cluster->name);
    (void)TEXT_COPY(b->verdict, choice->verdict);
    assert_int_equal(apply(), FSM_OK);
}

/* Lets the next plan of a channel happen. 'has': what its sink then has of a lost source. */
static inline struct ndb_choice route(const char *name, const char *verdict, uint64_t has)
{
    struct ndb_choice choice = choose(name);
    assert_string_equal(choice.verdict != NULL ? choice.verdict : choice.problem, verdict);
    begin(&choice);
    if (choice.from != FSM_SERVER_NONE) seen(in.cluster, choice.from)->facts.channels_n = 0;
    assert_int_equal(step(STEP_REVOKE, choice.to != FSM_SERVER_NONE ? STEP_REPOINT : STEP_DONE, has), FSM_OK);
    if (choice.to == FSM_SERVER_NONE) return choice;
    struct view_facts *f = &seen(in.cluster, choice.to)->facts;
    f->channels_n = 1;
    f->channels[0] = (struct view_channel){.source_host = "h", .source_port = (uint16_t)choice.link.source.server_id,
                                           .io = VIEW_IO_YES, .applier = true};
    assert_int_equal(step(STEP_REPOINT, STEP_DONE, 0), FSM_OK);
    return choice;
}

#define TOO_SHORT "s1 cannot read s2: its binary log does not reach back to epoch 0/40 of a"

/* Lets the next plan of a channel fail in that step. */
static inline struct ndb_choice fail_route(const char *name, const char *verdict, enum fsm_step last,
                                           const char *reason)
{
    struct ndb_choice choice = choose(name);
    assert_string_equal(choice.verdict != NULL ? choice.verdict : choice.problem, verdict);
    begin(&choice);
    if (last == STEP_REPOINT) assert_int_equal(step(STEP_REVOKE, STEP_REPOINT, 0), FSM_OK);
    x->command.kind = CMD_PLAN_END;
    x->command.u.plan_end.token = w.cluster->plan;
    x->command.u.plan_end.state = PLAN_STATE_FAILED;
    (void)TEXT_COPY(x->command.u.plan_end.reason, reason);
    assert_int_equal(apply(), FSM_OK);
    return choice;
}

static inline void lose(const char *name)
{
    x->command.kind = CMD_RING;
    x->command.u.ring.act = RING_ACT_MOVE;
    x->command.u.ring.absence = ABSENCE_LOST;
    (void)TEXT_COPY(x->command.u.ring.cluster, name);
    assert_int_equal(apply(), FSM_OK);
}

static inline void applied(uint8_t cluster, uint32_t id, uint64_t epoch)
{
    for (uint8_t i = 0; i < 2; i++) {
        struct view_ndb *ndb = &seen(cluster, i)->facts.ndb;
        ndb->applied_ids[ndb->applied_n] = id;
        ndb->applied[ndb->applied_n++] = epoch;
    }
}

static inline struct channel_report report_of(const char *name)
{
    const struct fsm_cluster *to;
    const struct fsm_channel *channel = fsm_channel_find(x->state, name, &to);
    struct channel_report report = {0};
    ndb_channel_report(at(fsm_cluster_index(x->state, to)), channel, &report);
    return report;
}

static inline const char *state_of(const char *name)
{
    return report_of(name).state;
}

static inline const struct plan_update *take_step(void)
{
    static struct plan_update update;
    static struct verb_outcome outcomes[FSM_SERVERS_MAX];
    update.verbs_n = 0;
    w.plan = fsm_plan_find(x->state, w.cluster->plan);
    w.update = &update;
    in.outcomes = outcomes;
    plan_kind_route.step(&w);
    return &update;
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

#endif
