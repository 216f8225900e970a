/* The virtual IP of a cluster on this host. The kernel removes it HOST_VIP_LIFETIME_S after its last renewal, so it
 * ends with an agent that is dead or frozen. It guides clients; it fences nothing. */
#ifndef REGENT_AGENT_VIP_H
#define REGENT_AGENT_VIP_H

#include <net/if.h>
#include <netinet/in.h>

#include "config/agent.h"
#include "plan/host_times.h"

struct vip {
    const char *text; /* Borrowed from the configuration. */
    struct in_addr address;
    char interface[IF_NAMESIZE];
};

/* Finds its interface. Fails when there is none, or the host has the address for another reason. */
int vip_init(struct vip *vip, const struct agent_config *config, struct err *e) MUST_CHECK;
/* True while the host has it. */
bool vip_is_held(const struct vip *vip);
/* True when the host has it, and it is not seen to have a lifetime: so another program has set it. */
bool vip_may_be_foreign(const struct vip *vip);
/* Adds it, or gives it a new lifetime. */
int vip_renew(const struct vip *vip, struct err *e) MUST_CHECK;
/* Removes it. */
int vip_drop(const struct vip *vip, struct err *e) MUST_CHECK;
/* Tells the neighbours, which may remember another host for it (gratuitous ARP). */
int vip_announce(const struct vip *vip, struct err *e) MUST_CHECK;

#endif
