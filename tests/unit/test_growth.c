/* Snapshots, messages and memory grow with what exists, not with the limits. Prints what a large state costs. */
#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include "lib/clock.h"
#include "tests/unit/limits_fixture.h"

enum { PAGE_IS_OWN_BIT = 56 }; /* Of /proc/self/pagemap. A page that was only read is the kernel's page of zeros. */

struct cost {
    size_t snapshot_bytes, applied_bytes, restored_bytes;
};

static struct fsm_state *map_state(void)
{
    struct fsm_state *state = mmap(NULL, sizeof *state, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    assert_true(state != MAP_FAILED);
    (void)madvise(state, sizeof *state, MADV_NOHUGEPAGE);
    fsm_init_zeroed(state);
    return state;
}

static size_t resident_bytes(const struct fsm_state *state)
{
    size_t page_size = (size_t)sysconf(_SC_PAGESIZE), bytes = 0;
    int fd = open("/proc/self/pagemap", O_RDONLY | O_CLOEXEC);
    for (size_t at = 0; at < sizeof *state; at += page_size) {
        uint64_t entry = 0;
        assert_int_equal(pread(fd, &entry, sizeof entry, (off_t)(((uintptr_t)state + at) / page_size * 8)), 8);
        bytes += (entry >> PAGE_IS_OWN_BIT & 1) * page_size;
    }
    close(fd);
    return bytes;
}

static struct cost cost_of(const struct fsm_state *state)
{
    struct fsm_state *restored = map_state();
    uint8_t digest[PROTO_DIGEST_SIZE];
    struct cost cost;
    void *data;
    assert_true(proto_state_digest(state, digest));
    assert_int_equal(proto_snapshot_encode(state, &data, &cost.snapshot_bytes), 0);
    assert_int_equal(proto_snapshot_decode_zeroed(restored, data, cost.snapshot_bytes, NULL), 0);
    cost.applied_bytes = resident_bytes(state);
    cost.restored_bytes = resident_bytes(restored);
    free(data);
    munmap(restored, sizeof *restored);
    return cost;
}

static int setup(void **arg)
{
    struct fixture *x = *arg = calloc(1, sizeof *x);
    x->state = map_state();
    upgraded(x);
    return 0;
}

static int teardown(void **arg)
{
    struct fixture *x = *arg;
    munmap(x->state, sizeof *x->state);
    free(x);
    return 0;
}

static void assert_growth(struct cost from, struct cost to, size_t snapshot_bytes, size_t memory_bytes)
{
    assert_in_range(to.snapshot_bytes - from.snapshot_bytes, snapshot_bytes / 4, snapshot_bytes);
    assert_in_range(to.applied_bytes - from.applied_bytes, 0, memory_bytes);
    assert_in_range(to.restored_bytes - from.restored_bytes, 0, memory_bytes);
}

/* What it may cost is its own event. */
static void raising_all_limits_costs_nothing(void **arg)
{
    struct fixture *x = *arg;
    grow_to(x, 3);
    for (enum fsm_limit i = 0; i < FSM_LIMITS_N; i++) limit(x, i, fsm_limit_lowest(x->state, i));
    quickly(x);
    add_events(x, 1500);
    struct cost low = cost_of(x->state);
    for (enum fsm_limit i = 0; i < FSM_LIMITS_N; i++) limit(x, i, fsm_limit_ceiling(i));
    quickly(x);
    assert_growth(low, cost_of(x->state), 256, 2 * (size_t)sysconf(_SC_PAGESIZE));
}

static void cost_follows_clusters_and_events(void **arg)
{
    struct fixture *x = *arg;
    size_t page_size = (size_t)sysconf(_SC_PAGESIZE);
    quickly(limit(x, LIMIT_EVENTS, FSM_EVENTS_CEILING));
    struct cost empty = cost_of(x->state);
    assert_growth((struct cost){0}, empty, 400, 8 * page_size);
    grow_to(x, 100);
    struct cost clusters = cost_of(x->state);
    assert_growth(empty, clusters, (size_t)100 * 400, 100 * (4 * sizeof(struct fsm_server) + 5 * page_size));
    add_events(x, 5000);
    struct cost events = cost_of(x->state);
    assert_growth(clusters, events, (size_t)5000 * 50, 5000 * (sizeof(struct fsm_event) + 32) + 2 * page_size);
    assert_true(events.applied_bytes > 5000 * sizeof(struct fsm_event)); /* So pages are counted at all. */
    quickly(limit(x, LIMIT_EVENTS, FSM_EVENTS_MIN));
    struct cost lowered = cost_of(x->state);
    assert_true(lowered.snapshot_bytes < events.snapshot_bytes && lowered.restored_bytes < events.restored_bytes / 2);
}

static void observation_follows_its_servers(void **arg)
{
    static struct proto_observation o = {.manager_id = 1, .manager = "m1", .cluster = "shop"};
    size_t sizes[FSM_SERVERS_MAX + 1];
    (void)arg;
    for (o.servers_n = 1; o.servers_n <= FSM_SERVERS_MAX; o.servers_n++) {
        void *data;
        (void)snprintf(o.names[o.servers_n - 1], FSM_NAME_SIZE, "db%02u", o.servers_n);
        assert_int_equal(proto_observation_encode(&o, &data, &sizes[o.servers_n]), 0);
        free(data);
    }
    assert_in_range(sizes[1], 1, 100);
    for (unsigned n = 2; n <= FSM_SERVERS_MAX; n++) assert_int_equal(sizes[n] - sizes[n - 1], sizes[2] - sizes[1]);
}

static double lap_ms(struct mono *since)
{
    int64_t began_us = since->us;
    *since = clock_mono();
    return (double)(since->us - began_us) / 1000;
}

/* Each of these holds the loop of a manager. The texts are as long as those of failovers. */
static void print_times(struct fixture *x, uint32_t events_n)
{
    struct fsm_state *restored = map_state();
    uint8_t digest[PROTO_DIGEST_SIZE];
    void *data;
    size_t size;
    quickly(limit(x, LIMIT_EVENTS, events_n));
    for (unsigned i = 0; i < events_n + events_n / 2; i++) {
        x->command.kind = CMD_EVENT;
        (void)TEXT_COPY(x->command.u.event.kind, "plan.step");
        memset(x->command.u.event.text, 't', 100);
        memset(x->command.u.event.evidence, 'e', i % 4 == 0 ? 600 : 0);
        quickly(x);
    }
    struct mono at = clock_mono();
    assert_true(proto_state_digest(x->state, digest));
    double digest_ms = lap_ms(&at);
    assert_int_equal(proto_snapshot_encode(x->state, &data, &size), 0);
    double snapshot_ms = lap_ms(&at);
    assert_int_equal(proto_snapshot_decode_zeroed(restored, data, size, NULL), 0);
    double restore_ms = lap_ms(&at);
    quickly(limit(x, LIMIT_EVENTS, events_n - 1));
    double resize_ms = lap_ms(&at);
    print_message("state clusters=250 events=%u snapshot_kb=%zu resident_kb=%zu digest_ms=%.1f snapshot_ms=%.1f "
                  "restore_ms=%.1f resize_ms=%.1f\n", events_n, size >> 10, resident_bytes(restored) >> 10, digest_ms,
                  snapshot_ms, restore_ms, resize_ms);
    free(data);
    munmap(restored, sizeof *restored);
}

static void large_state_is_measured(void **arg)
{
    grow_to(*arg, 250);
    print_times(*arg, 8192);
    print_times(*arg, FSM_EVENTS_CEILING);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(raising_all_limits_costs_nothing, setup, teardown),
        cmocka_unit_test_setup_teardown(cost_follows_clusters_and_events, setup, teardown),
        cmocka_unit_test(observation_follows_its_servers),
        cmocka_unit_test_setup_teardown(large_state_is_measured, setup, teardown),
    };
    return cmocka_run_group_tests_name("growth", tests, NULL, NULL);
}
