/* Bytes of snapshots: round trips, and bytes that are damaged, cut off or hostile. */
#include <endian.h>
#include <zlib.h>

#include "fsm/invariant.h"
#include "proto/snapshot.pb-c.h"
#include "tests/unit/proto_fixture.h"
#include "tests/unit/rounds.h"

enum { HEADER = 24 };

static void set_crc(uint8_t *data, size_t size)
{
    uint32_t crc = htole32((uint32_t)crc32_z(0, data + HEADER, size - HEADER));
    uint64_t body = htole64(size - HEADER);

    memcpy(data + 12, &crc, sizeof(crc));
    memcpy(data + 16, &body, sizeof(body));
}

/* A state in which every kind of record occurs: enrolled, one failover failed, one in its midst, holder and all. */
static void busy_state(struct fixture *x)
{
    struct fsm_cmd_plan_step *c;

    fixture_enrolled(x);
    fixture_failover_until(x, STEP_OPEN);
    fixture_end(x, PLAN_STATE_FAILED);
    fixture_ok(x);
    fixture_server_state(x, "db4", SERVER_QUARANTINED, "disk is full");
    fixture_ok(x);
    fixture_failover(x, DB2, DB3);
    c = fixture_revoke(x, DB2, DB3);
    fixture_found(c, DB3, "0-1-101");
    c->holder = DB3;
    fixture_ok(x);
    x->state->clusters[0].servers[DB4].maintenance = true;
    x->state->clusters[0].paused = true;
    x->state->clusters[0].boots_open = FSM_BIT(DB2);
    x->state->clusters[0].servers[1].ends_by_kill = true;
    x->state->clusters[0].is_confirmed = x->state->clusters[0].untested_version = true;
}

static uint8_t *encode_state(const struct fixture *x, size_t *size)
{
    void *data;

    assert_int_equal(proto_snapshot_encode(x->state, &data, size), 0);
    return data;
}

static void snapshots_round_trip(void **arg)
{
    struct fixture *x = *arg;
    struct err e = {0};
    uint8_t *data, *again;
    size_t size, again_size;

    for (int i = 0; i < 2; i++) { /* The empty state, then a busy one. */
        data = encode_state(x, &size);
        memset(x->before, 0xa5, sizeof(*x->before));
        if (proto_snapshot_decode(x->before, data, size, &e) != 0) fail_msg("%s", e.text);
        assert_true(memcmp(x->before, x->state, sizeof(*x->state)) == 0);
        assert_int_equal(proto_snapshot_encode(x->before, (void **)&again, &again_size), 0);
        assert_int_equal(again_size, size);
        assert_memory_equal(again, data, size);
        free(data);
        free(again);
        if (i == 0) busy_state(x);
    }
}

static void refused_snapshot(struct fixture *x, const void *data, size_t size, int expected, const char *text)
{
    struct err e = {0};

    x->before->index = 77;
    assert_int_equal(proto_snapshot_decode(x->before, data, size, &e), expected);
    if (strstr(e.text, text) == NULL) fail_msg("expected \"%s\", got \"%s\"", text, e.text);
    assert_int_equal(x->before->version, 1);
    x->before->version = 0;
    assert_true(all_zero(x->before, sizeof(*x->before)));
}

static void the_header_is_checked(void **arg)
{
    struct fixture *x = *arg;
    uint8_t *data;
    size_t size;

    busy_state(x);
    data = encode_state(x, &size);
    assert_memory_equal(data, "RGNTSNAP\1\0\0\0", 12);
    for (size_t n = 0; n < HEADER; n++) refused_snapshot(x, data, n, -EPROTO, "shorter");
    refused_snapshot(x, data, size - 1, -EPROTO, "bytes instead of");
    data[0] ^= 1;
    refused_snapshot(x, data, size, -EPROTO, "not one of Regent");
    data[0] ^= 1;
    data[8] = 4;
    refused_snapshot(x, data, size, -ENOTSUP, "speaks versions 1 to 3");
    data[8] = 0;
    refused_snapshot(x, data, size, -EPROTO, "version 0");
    data[8] = 1;
    for (size_t i = 12; i < 16; i++) {
        data[i] ^= 0x10;
        refused_snapshot(x, data, size, -EPROTO, "CRC");
        data[i] ^= 0x10;
    }
    for (size_t i = HEADER; i < size; i += 97) {
        data[i] ^= 0x10;
        refused_snapshot(x, data, size, -EPROTO, "CRC");
        data[i] ^= 0x10;
    }
    free(data);
}

/* Bytes whose CRC fits, as a bug or an attacker would make them. */
static void damaged_snapshots_are_refused_or_safe_to_read(void **arg)
{
    struct fixture *x = *arg;
    uint8_t *data, *copy;
    size_t size;
    unsigned tried = 0, passed = 0, broken = 0;

    busy_state(x);
    data = encode_state(x, &size);
    copy = malloc(size);
    for (size_t i = HEADER; i < size; i += rounds(5, 1), tried++) {
        int rc;

        memcpy(copy, data, size);
        copy[i] ^= (uint8_t)(1u << i % 8);
        set_crc(copy, size);
        rc = proto_snapshot_decode(x->before, copy, size, NULL);
        assert_true(rc == 0 || rc == -EPROTO || rc == -ENOTSUP);
        if (rc == 0) assert_null(fsm_structure_problem(x->before));
        passed += rc == 0;
        broken += rc == 0 && fsm_invariant(x->before) != NULL;
    }
    assert_true(broken > 0 && broken < passed);
    assert_true(passed > 0 && passed < tried);
    free(copy);
    free(data);
}

static void snapshots_that_are_cut_off_are_refused(void **arg)
{
    struct fixture *x = *arg;
    uint8_t *data;
    size_t size;

    busy_state(x);
    data = encode_state(x, &size);
    for (size_t n = HEADER; n < size; n += rounds(11, 3)) {
        uint8_t *exact = malloc(n);

        memcpy(exact, data, n);
        set_crc(exact, n);
        assert_true(proto_snapshot_decode(x->before, exact, n, NULL) < 0); /* The head says how much follows. */
        free(exact);
    }
    free(data);
}

/* Appends a record to the snapshot of 'x' and expects its refusal. */
static void refused_record(struct fixture *x, const Regent__Snapshot__Record *m, const char *text)
{
    size_t size, more = regent__snapshot__record__get_packed_size(m);
    uint8_t *data = encode_state(x, &size);
    uint32_t length = htole32((uint32_t)more);

    uint8_t *longer = realloc(data, size + 4 + more);
    assert_non_null(longer);
    data = longer;
    memcpy(data + size, &length, 4);
    regent__snapshot__record__pack(m, data + size + 4);
    set_crc(data, size + 4 + more);
    refused_snapshot(x, data, size + 4 + more, -EPROTO, text);
    free(data);
}

static void hostile_records_are_refused(void **arg)
{
    struct fixture *x = *arg;
    Regent__Snapshot__Record m = REGENT__SNAPSHOT__RECORD__INIT;
    Regent__Snapshot__Head head = REGENT__SNAPSHOT__HEAD__INIT;
    Regent__Snapshot__Cluster cluster = REGENT__SNAPSHOT__CLUSTER__INIT;
    Regent__Snapshot__Event event = REGENT__SNAPSHOT__EVENT__INIT;
    Regent__Snapshot__Dedup dedup = REGENT__SNAPSHOT__DEDUP__INIT;
    Regent__Snapshot__Plan plan = REGENT__SNAPSHOT__PLAN__INIT;

    busy_state(x);
    refused_record(x, &m, "not one part");
    m.head = &head;
    refused_record(x, &m, "head is there twice");
    m.event = &event;
    refused_record(x, &m, "not one part");
    m.head = NULL;
    refused_record(x, &m, "events are too many");
    m.event = NULL;
    m.dedup = &dedup;
    refused_record(x, &m, "request ids are too many");
    m.dedup = NULL;
    m.cluster = &cluster;
    refused_record(x, &m, "cluster is there twice");
    cluster.slot = FSM_CLUSTERS_MAX;
    refused_record(x, &m, "slot is out of range");
    cluster.slot = 1;
    refused_record(x, &m, "broken rule");
    cluster.name = bytes("a\0b", 3);
    refused_record(x, &m, "NUL inside");
    m.cluster = NULL;
    m.plan = &plan;
    plan.token = 1;
    refused_record(x, &m, "plan is there twice");
    plan.slot = 9;
    plan.kind = (uint32_t)fsm_plan_kind_count;
    refused_record(x, &m, "fsm_plan_kind");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        FSM_TEST(snapshots_round_trip),
        FSM_TEST(the_header_is_checked),
        FSM_TEST(damaged_snapshots_are_refused_or_safe_to_read),
        FSM_TEST(snapshots_that_are_cut_off_are_refused),
        FSM_TEST(hostile_records_are_refused),
    };

    return cmocka_run_group_tests_name("proto_snapshot", tests, NULL, NULL);
}
