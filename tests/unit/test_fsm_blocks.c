/* A group with more clusters than one block has places. */
#include "config/config.h"
#include "fsm/version.h"
#include "plan/ring_graph.h"
#include "proto/convert.h"
#include "tests/unit/fsm_fixture.h"

static void name_cluster(char name[FSM_NAME_SIZE], unsigned place)
{
    struct text t = text_on(name, FSM_NAME_SIZE);
    text_addf(&t, "c%u", place);
}

/* Without the fixture's copy of the state, which takes long. */
static void apply(struct fixture *x)
{
    x->command.id = (struct fsm_request_id){7, ++x->seq, x->state->index};
    fsm_apply(x->state, ++x->index, &x->command, &x->result);
    if (x->result.code != FSM_OK) fail_msg("%s", x->result.text);
    memset(&x->command, 0, sizeof x->command);
}

static struct fixture *declare(void **arg, unsigned clusters_n)
{
    struct fixture *x = *arg;
    x->command.kind = CMD_VERSION;
    x->command.u.version = (struct fsm_cmd_version){1, 2};
    apply(x);
    for (unsigned i = 0; i < clusters_n; i++) {
        name_cluster(fixture_spec(x, true)->name, i);
        apply(x);
    }
    return x;
}

static void assert_snapshot_is_whole(struct fixture *x)
{
    struct err e = {0};
    void *data;
    size_t size;
    assert_null(fsm_invariant(x->state));
    assert_int_equal(proto_snapshot_encode(x->state, &data, &size), 0);
    if (proto_snapshot_decode(x->before, data, size, &e) != 0) fail_msg("%s", e.text);
    assert_true(memcmp(x->before, x->state, sizeof *x->state) == 0);
    free(data);
}

static void each_cluster_can_run_a_plan(void **arg)
{
    struct fixture *x = declare(arg, FSM_CLUSTERS_MAX);
    for (uint8_t i = 0; i < FSM_CLUSTERS_MAX; i++) {
        x->command.kind = CMD_PLAN_BEGIN;
        x->command.u.plan_begin =
            (struct fsm_cmd_plan_begin){.kind = PLAN_ENROL, .from = FSM_SERVER_NONE, .to = DB1, .acker = DB2};
        name_cluster(x->command.u.plan_begin.cluster, i);
        apply(x);
    }
    for (uint8_t i = 0; i < FSM_CLUSTERS_MAX; i++) {
        assert_int_equal(fsm_plan_running(x->state, i)->cluster, i);
        assert_ptr_equal(fsm_plan_running(x->state, i), fsm_plan_find(x->state, x->state->clusters[i].plan));
    }
    assert_snapshot_is_whole(x);
    fixture_spec(x, true);
    fixture_refused(x, FSM_FULL, "255 clusters");
}

static void block_ends_with_its_last_cluster(void **arg)
{
    struct fixture *x = declare(arg, FSM_BLOCK_PLACES + 1);
    assert_int_equal(fsm_places_end(x->state), 2 * FSM_BLOCK_PLACES);
    x->command.kind = CMD_CLUSTER_REMOVE;
    name_cluster(x->command.u.cluster_remove.cluster, FSM_BLOCK_PLACES);
    fixture_ok(x);
    assert_int_equal(fsm_places_end(x->state), FSM_BLOCK_PLACES);
    assert_snapshot_is_whole(x);
}

static void later_cluster_gets_no_channel_at_version_2(void **arg)
{
    struct fixture *x = declare(arg, FSM_BLOCK_PLACES + 1);
    struct fsm_cmd_channels *c = &x->command.u.channels;
    x->command.kind = CMD_CHANNELS;
    *c = (struct fsm_cmd_channels){.create = true, .specs_n = 1, .specs = {{.name = "late", .to = "c0"}}};
    name_cluster(c->specs[0].from, FSM_BLOCK_PLACES);
    fixture_refused(x, FSM_FULL, "only the first 64 clusters of a group can have channels");
}

static void declare_ndb(struct fixture *x, unsigned place)
{
    x->command.kind = CMD_CLUSTER_REMOVE;
    name_cluster(x->command.u.cluster_remove.cluster, place);
    apply(x);
    char file[256];
    struct err e = {0};
    TEXT_FORMAT(file, "cluster: c%u\nflavour: ndb\ncredentials: {defaults_file: /f}\n"
                "nodes: [{name: d, role: data, id: 2}]\n"
                "servers: [{name: s1, address: 'h:%u1'}, {name: s2, address: 'h:%u2'}]\n", place, place, place);
    x->command.kind = CMD_CLUSTER_SET;
    x->command.u.cluster_set.create = true;
    if (config_parse_cluster(&x->command.u.cluster_set.spec, file, &e) != 0) fail_msg("%s", e.text);
    apply(x);
}

static void ring_spans_all_blocks(void **arg)
{
    static const uint8_t places[] = {63, 64, 191, 254};
    struct fixture *x = declare(arg, FSM_CLUSTERS_MAX);
    struct ring_routes routes;
    ring_set ring = RING_EMPTY;
    x->command.kind = CMD_VERSION;
    x->command.u.version = (struct fsm_cmd_version){2, FSM_VERSION_ANY_PLACE};
    apply(x);
    for (size_t i = 0; i < ARRAY_LEN(places); i++) declare_ndb(x, places[i]);
    for (size_t i = 0; i < ARRAY_LEN(places); i++) {
        struct fsm_channel_spec *s = &x->command.u.channels.specs[x->command.u.channels.specs_n++];
        *s = (struct fsm_channel_spec){
            .position = POSITIONING_EPOCH, .source = FSM_END_ANY, .sink = FSM_END_ANY, .timeout_ms = 2000};
        name_cluster(s->name, places[i]);
        name_cluster(s->from, places[i]);
        name_cluster(s->to, places[(i + 1) % ARRAY_LEN(places)]);
        ring_add(&ring, places[i]);
    }
    x->command.kind = CMD_CHANNELS;
    apply(x);
    assert_int_equal(ring_count(ring), ARRAY_LEN(places));
    assert_true(ring_equal(ring_around(x->state, 254), ring));
    assert_true(ring_is_empty(ring_others(x->state, 0)));
    x->state->clusters[63].channels[0].route.carried = ring;
    x->state->clusters[63].channels[0].verify.id = x->state->former_generations_n = 1;
    x->state->clusters[63].channels[0].difference = (struct fsm_difference){true, false, "table", "row"};
    assert_snapshot_is_whole(x);

    x->state->clusters[254].ring.absence = ABSENCE_LOST;
    ring_route(x->state, 63, &routes);
    assert_int_equal(routes.feeders[63][0], 191);

    x->command.kind = CMD_PLAN_STEP;
    x->command.u.plan_step.route.carries = ring_one(63);
    assert_int_equal(fsm_command_needs(&x->command), 2);
    x->command.u.plan_step.route.carries = ring_one(64);
    assert_int_equal(fsm_command_needs(&x->command), FSM_VERSION_ANY_PLACE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        FSM_TEST(each_cluster_can_run_a_plan),
        FSM_TEST(block_ends_with_its_last_cluster),
        FSM_TEST(later_cluster_gets_no_channel_at_version_2),
        FSM_TEST(ring_spans_all_blocks),
    };
    return cmocka_run_group_tests_name("fsm blocks", tests, NULL, NULL);
}
