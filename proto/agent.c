/* What the tags of agent.proto cannot check. The functions of agent.h are made from those tags. */
#include <errno.h>

#include "proto/agent.fields.h"

/* To nftables a time-out of 0 means none. */
void check_lease_grant(struct fields *f, const Regent__Agent__Lease *m, struct host_lease *s)
{
    if (s->verdict == HOST_LEASE_GRANTED && (m->token == 0 || m->length_ms < FSM_LEASE_MIN_MS))
        fields_fail(f, -EPROTO, "a grant", "has no token or no length");
}
