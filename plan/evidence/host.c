/* The rules of a copy, which the agent follows and the leader foresees: host.h. PURE. */
#include "plan/host.h"

#include "lib/base/mutant.h"
#include "lib/base/text.h"

enum { SPARE_PERCENT = 10, SPARE_BYTES = 128 << 20 };

unsigned host_release(const char *version)
{
    unsigned release = 0;
    for (int part = 0; part < 3; part++) {
        unsigned n = 0;
        for (; *version >= '0' && *version <= '9'; version++) n = (n * 10 + (unsigned)(*version - '0')) % 100;
        release = release * 100 + n;
        if (*version == '.') version++;
    }
    return release;
}

bool host_files_fit(bool is_by_backup, unsigned from_release, unsigned to_release)
{
    /* MySQL clones between the patch levels of a series since 8.0.37. */
    if (!is_by_backup && (from_release < 80037 || to_release < 80037)) return from_release == to_release;
    return from_release / 100 == to_release / 100;
}

uint64_t host_copy_needs(uint64_t data_bytes)
{
    return data_bytes + data_bytes / 100 * SPARE_PERCENT + SPARE_BYTES;
}

bool host_lease_is_confirmed(const struct host_lease *lease, uint32_t agreed_n)
{
    /* Without a confirmer a leader would have no agent to tell that the lease has ended. */
    return (lease->confirmers_n > 0 || MUTANT(failsafe_empty)) && agreed_n == lease->confirmers_n;
}

bool host_is_named(const char *name, const char *cluster, const char *server)
{
    char both[2 * FSM_NAME_SIZE];
    TEXT_FORMAT(both, "%s.%s", cluster, server);
    return text_equal(name, server) || text_equal(name, both);
}
