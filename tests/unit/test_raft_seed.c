/* Members whose libraft has drawn the same seed still elect a leader (raft/election_seed.h). */
#include "tests/unit/raft_fixture.h"

/* In place of the C library's, from which libraft takes its seed. */
int rand(void)
{
    return 4;
}

static int setup(void **state)
{
    *state = fixture_new(3);
    return 0;
}

static int teardown(void **state)
{
    fixture_free(*state);
    return 0;
}

static void test_split_vote_is_not_repeated_for_ever(void **state)
{
    struct fixture *f = *state;
    fixture_bootstrap(f);
    member_stop(&f->members[0]); /* So each of the others needs the other's vote. */
    member_start(&f->members[1]);
    member_start(&f->members[2]);
    (void)poll(NULL, 0, 2 * RAFT_NODE_ELECTION_MS); /* A stall of the host: both timers run out in one turn. */
    fixture_elect(f);
    fixture_propose(f, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_split_vote_is_not_repeated_for_ever, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
