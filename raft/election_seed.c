/* The seed of the election timeouts. See election_seed.h. */
#include "raft/election_seed.h"

#include "lib/clock.h"
#include "raft/compat.h"

void seed_elections(struct raft *r)
{
    raft_seed(r, (unsigned)clock_random());
}
