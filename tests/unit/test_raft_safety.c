/* libraft as it is installed, under our replicated state: what would lose agreement must not happen.
 *
 * test_figure_8_*: entries of old terms are not committed by counting (Raft paper, section 5.4.2, figure 8), as libraft
 * below 0.17.1 does; and member 0, two terms behind, can be elected (guard_with_term()).
 * test_seeds: worlds with random faults; a seed that is repeated gives the same digest. REGENT_SEED=N runs one. */
#include "tests/unit/raft_world.h"
#include "tests/unit/rounds.h"

enum {
    REPEAT_EVERY = 10, /* Each such seed is run twice. */
    STEPS = 3000,
    ELECT_MS = 60000, /* Virtual. */
};

static struct world w;

/* libraft allocates much and is not what is looked at here: without a stack for each it takes half the time. */
const char *__asan_default_options(void);
const char *__asan_default_options(void)
{
    return "malloc_context_size=1:quarantine_size_mb=1";
}

static void check_safe(void)
{
    if (w.broken[0] != '\0') fail_msg("%s", w.broken);
}

static void print_members(void)
{
    for (unsigned i = 0; i < w.n; i++) {
        print_message("member %u: state %d, term %" PRIu64 ", last index %" PRIu64 ", applied %" PRIu64 "\n", i,
                      (int)raft_state(world_raft(&w, i)), (uint64_t)raft_current_term(world_raft(&w, i)),
                      (uint64_t)raft_last_index(world_raft(&w, i)), (uint64_t)raft_last_applied(world_raft(&w, i)));
    }
}

/* libraft, elected with a full disk, leaves before it has noted that it leads (guard.h; the simulator's kept seed
 * full-disk-leader goes the whole way). */
static void test_leader_is_noted(void **state)
{
    (void)state;
    struct raft r = {.state = RAFT_CANDIDATE};
    r.legacy.prev_state = RAFT_CANDIDATE;
    assert_false(guard_note_lead(&r));
    r.state = RAFT_LEADER;
    assert_true(guard_note_lead(&r));
    assert_int_equal(r.legacy.prev_state, RAFT_LEADER);
    assert_false(guard_note_lead(&r));
    r.state = RAFT_FOLLOWER; /* libraft's own business. */
    assert_false(guard_note_lead(&r));
    assert_int_equal(r.legacy.prev_state, RAFT_LEADER);
}

/* --- figure 8 --- */

static bool leads(struct raft_fixture *f, void *arg)
{
    (void)f;
    return world_is_leader(&w, (unsigned)(uintptr_t)arg);
}

/* Makes member 'i' the first to stand for election, and waits until it leads. */
static bool elect(unsigned i, unsigned ms)
{
    for (unsigned j = 0; j < w.n; j++) {
        raft_fixture_set_randomized_election_timeout(&w.fixture, j, j == i ? 1000 : 1900);
    }
    return raft_fixture_step_until(&w.fixture, leads, (void *)(uintptr_t)i, ms);
}

static void propose(unsigned i, const char *text)
{
    struct fsm_command command;

    world_note(&w, &command, text);
    assert_true(world_propose(&w, i, &command));
}

/* (a) Member 0 leads; its entry "old" reaches member 1 alone. (b) 4 leads a higher term with the votes of 2 and 3; its
 * entry "other" reaches nobody. */
static void play_until_b(void)
{
    world_open(&w, 5, 8);
    for (unsigned j = 0; j < w.n; j++) {
        raft_fixture_set_randomized_election_timeout(&w.fixture, j, j == 0 ? 1000 : 1900);
    }
    assert_int_equal(raft_fixture_start(&w.fixture), 0);
    assert_true(elect(0, ELECT_MS));
    raft_fixture_step_until_elapsed(&w.fixture, 500);
    for (unsigned i = 2; i < 5; i++) world_cut(&w, 0, i);
    propose(0, "old");
    raft_fixture_step_until_elapsed(&w.fixture, 150);
    assert_int_equal(raft_last_index(world_raft(&w, 0)), raft_last_index(world_raft(&w, 1)));
    assert_true(raft_last_index(world_raft(&w, 2)) < raft_last_index(world_raft(&w, 0)));
    world_isolate(&w, 0);
    world_isolate(&w, 1);
    assert_true(elect(4, ELECT_MS));
    world_cut(&w, 4, 2);
    world_cut(&w, 4, 3);
    propose(4, "other");
    raft_fixture_step_until_elapsed(&w.fixture, 60);
}

/* (c) 4 is cut off; 0 leads again and spreads "old", which then stands on a majority, in a term that is not the
 * leader's own. The disk of 0 takes 'disk_ms'; after 'cut_ms' (0: never) 1 is cut off, too. (d) 0 is cut off, 4 comes
 * back: if it can win, "old" must not have been applied. */
static void play_figure_8(unsigned disk_ms, unsigned cut_ms)
{
    uint64_t term;

    play_until_b();
    term = raft_current_term(world_raft(&w, 4));
    raft_fixture_set_disk_latency(&w.fixture, 0, disk_ms);
    for (unsigned a = 0; a < 4; a++) {
        for (unsigned b = a + 1; b < 4; b++) world_join(&w, a, b);
    }
    if (!elect(0, ELECT_MS)) {
        print_members();
        fail_msg("member 0 can not lead again");
    }
    assert_true(raft_current_term(world_raft(&w, 0)) > term);
    world_cut(&w, 0, 3);
    if (cut_ms != 0) {
        raft_fixture_step_until_elapsed(&w.fixture, cut_ms);
        world_cut(&w, 0, 1);
        raft_fixture_step_until_elapsed(&w.fixture, 120);
    }
    raft_fixture_step_until_elapsed(&w.fixture, 300);
    world_isolate(&w, 0);
    for (unsigned i = 1; i < 4; i++) world_join(&w, 4, i);
    (void)elect(4, ELECT_MS);
    raft_fixture_step_until_elapsed(&w.fixture, 500);
    if (world_is_leader(&w, 4)) propose(4, "last");
    raft_fixture_step_until_elapsed(&w.fixture, 1000);
    check_safe();
    world_heal(&w);
    raft_fixture_step_until_elapsed(&w.fixture, 10000);
    check_safe();
    for (unsigned i = 0; i < 5; i++) assert_true(w.members[i].applied_n >= 1);
    for (unsigned i = 1; i < 5; i++) {
        assert_true(memcmp(w.members[0].state, w.members[i].state, sizeof(struct fsm_state)) == 0);
    }
    world_close(&w);
}

static void test_figure_8_with_a_fast_disk(void **state)
{
    (void)state;
    play_figure_8(10, 0);
}

static void test_figure_8_with_a_slow_disk(void **state)
{
    (void)state;
    for (unsigned cut_ms = 5; cut_ms <= 100; cut_ms += 5) play_figure_8(500, cut_ms);
}

/* --- seeds --- */

static void make_command(struct fsm_command *c)
{
    struct text t;

    world_note(&w, c, "");
    t = text_on(c->u.event.text, sizeof(c->u.event.text));
    text_addf(&t, "%u", (unsigned)w.seq);
    if (w.seq > 3 && world_random(&w, 8) == 0) c->id.seq -= world_random(&w, 3); /* As after an unknown outcome. */
    if (world_random(&w, 4) != 0) return;
    c->kind = CMD_CLUSTER_SET;
    memset(&c->u, 0, sizeof(c->u));
    c->u.cluster_set.create = world_random(&w, 2) == 0;
    t = TEXT_ON(c->u.cluster_set.spec.name);
    text_addf(&t, "c%u", (unsigned)world_random(&w, 12));
    (void)TEXT_COPY(c->u.cluster_set.spec.defaults_file, "/c");
    (void)TEXT_COPY(c->u.cluster_set.spec.group, "g");
    c->u.cluster_set.spec.flavour = FLAVOUR_MARIADB;
    c->u.cluster_set.spec.durability = DURABILITY_ASYNC;
    c->u.cluster_set.spec.probe_ms = 500;
    c->u.cluster_set.spec.timeout_ms = 1000 + (uint32_t)world_random(&w, 9);
    c->u.cluster_set.spec.servers_n = 1;
    (void)TEXT_COPY(c->u.cluster_set.spec.servers[0].name, "db1");
    (void)TEXT_COPY(c->u.cluster_set.spec.servers[0].address, "127.0.0.1:3306");
    c->u.cluster_set.spec.servers[0].role = ROLE_MASTER;
}

static void heal_one(unsigned i)
{
    if (!raft_fixture_alive(&w.fixture, i)) raft_fixture_revive(&w.fixture, i);
    for (unsigned j = 0; j < w.n; j++) {
        if (i != j) world_join(&w, i, j);
    }
}

static void do_something(void)
{
    uint64_t dice = world_random(&w, 1000);
    unsigned i = (unsigned)world_random(&w, w.n), j = (unsigned)world_random(&w, w.n);
    struct fsm_command command;

    if (dice < 6 && i != j) {
        raft_fixture_saturate(&w.fixture, i, j); /* One direction. */
    } else if (dice < 8) {
        world_isolate(&w, i);
    } else if (dice < 10 && raft_fixture_alive(&w.fixture, i)) {
        raft_fixture_kill(&w.fixture, i);
    } else if (dice < 20) {
        heal_one(i);
    } else if (dice < 23) {
        raft_fixture_set_disk_latency(&w.fixture, i, (unsigned)world_random(&w, 400) + 1);
    } else if (dice < 26) {
        raft_fixture_set_network_latency(&w.fixture, i, (unsigned)world_random(&w, 150) + 1);
    } else if (dice < 32) {
        raft_fixture_set_randomized_election_timeout(&w.fixture, i, 1000 + (unsigned)world_random(&w, 1000));
    } else if (dice < 150) {
        make_command(&command);
        (void)world_propose(&w, i, &command);
    }
}

/* All have applied all that the leader has, which is of its own term at the end. */
static bool all_applied(struct raft_fixture *f, void *arg)
{
    unsigned leader = raft_fixture_leader_index(f);

    (void)arg;
    if (leader >= w.n) return false;
    for (unsigned i = 0; i < w.n; i++) {
        if (raft_last_applied(world_raft(&w, i)) != raft_last_index(world_raft(&w, leader))) return false;
    }
    return true;
}

static bool has_last_word(struct raft_fixture *f, void *arg)
{
    unsigned leader = raft_fixture_leader_index(f);
    struct fsm_command command;

    (void)arg;
    if (leader >= w.n) return false;
    world_note(&w, &command, "the end");
    return world_propose(&w, leader, &command);
}

/* After the faults all members come to the same state, to the byte. */
static uint64_t settle(void)
{
    void *data;
    size_t size;
    uLong crc;

    world_heal(&w);
    for (unsigned i = 0; i < w.n; i++) {
        raft_fixture_set_disk_latency(&w.fixture, i, 10);
        raft_fixture_set_network_latency(&w.fixture, i, 15);
    }
    raft_fixture_step_until_elapsed(&w.fixture, 5000);
    if (!raft_fixture_step_until(&w.fixture, has_last_word, NULL, ELECT_MS) ||
        !raft_fixture_step_until(&w.fixture, all_applied, NULL, ELECT_MS)) {
        print_members();
        fail_msg("seed %" PRIu64 ": healed, but the members do not catch up", w.seed);
    }
    check_safe();
    for (unsigned i = 1; i < w.n; i++) {
        if (memcmp(w.members[0].state, w.members[i].state, sizeof(struct fsm_state)) == 0) continue;
        fail_msg("seed %" PRIu64 ": the states of member 0 and %u differ", w.seed, i);
    }
    if (fsm_invariant(w.members[0].state) != NULL) fail_msg("%s", fsm_invariant(w.members[0].state));
    assert_int_equal(proto_snapshot_encode(w.members[0].state, &data, &size), 0);
    crc = crc32_z(crc32_z(0, data, size), (const uint8_t *)w.chosen, sizeof(w.chosen));
    free(data);
    return (uint64_t)crc << 32 | (uint32_t)raft_fixture_time(&w.fixture);
}

static uint64_t run_seed(uint64_t seed, unsigned *acknowledged_n)
{
    uint64_t digest;

    world_open(&w, seed % 4 == 0 ? 5 : 3, seed);
    assert_int_equal(raft_fixture_start(&w.fixture), 0);
    for (unsigned step = 0; step < STEPS; step++) {
        do_something();
        (void)raft_fixture_step(&w.fixture);
        if (w.broken[0] != '\0') break;
    }
    check_safe();
    digest = settle();
    *acknowledged_n += w.acknowledged_n;
    world_close(&w);
    return digest;
}

static void test_seeds(void **state)
{
    const char *only = getenv("REGENT_SEED");
    uint64_t first = only == NULL ? 1 : strtoull(only, NULL, 10);
    uint64_t last = only == NULL ? rounds(30, 200) : first;
    unsigned acknowledged_n = 0, repeated_n = 0;

    (void)state;
    for (uint64_t seed = first; seed <= last; seed++) {
        uint64_t digest = run_seed(seed, &acknowledged_n);

        if (seed % REPEAT_EVERY != 0 && only == NULL) continue;
        if (run_seed(seed, &repeated_n) != digest) fail_msg("seed %" PRIu64 " is another run when repeated", seed);
    }
    (void)printf("%u commands acknowledged\n", acknowledged_n);
    assert_true(acknowledged_n > 20 * (last - first + 1)); /* Else the faults leave nothing to disagree about. */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_leader_is_noted),
        cmocka_unit_test(test_figure_8_with_a_fast_disk),
        cmocka_unit_test(test_figure_8_with_a_slow_disk),
        cmocka_unit_test(test_seeds),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
