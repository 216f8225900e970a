/* The virtual IP: vip.h. It has the prefix /32, so that removing it takes no other address or route along. */
#include "agent/vip.h"

#include <arpa/inet.h>
#include <errno.h>
#include <ifaddrs.h>
#include <netinet/if_ether.h>
#include <netpacket/packet.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "agent/tree.h"
#include "lib/base/text.h"

enum { IP_S = 1 };

/* What the addresses of this host say. */
struct survey {
    bool is_held;
    bool is_own;             /* It is there with another prefix. */
    char near[IF_NAMESIZE];  /* An interface whose network has it. */
};

static struct survey survey(const struct vip *vip)
{
    struct survey s = {0};
    struct ifaddrs *all = NULL;
    if (getifaddrs(&all) != 0) return s;
    for (const struct ifaddrs *a = all; a != NULL; a = a->ifa_next) {
        if (a->ifa_addr == NULL || a->ifa_addr->sa_family != AF_INET || a->ifa_netmask == NULL) continue;
        in_addr_t address = ((const struct sockaddr_in *)a->ifa_addr)->sin_addr.s_addr;
        in_addr_t mask = ((const struct sockaddr_in *)a->ifa_netmask)->sin_addr.s_addr;
        if (address == vip->address.s_addr && mask == INADDR_BROADCAST) s.is_held = true;
        else if (address == vip->address.s_addr) s.is_own = true;
        else if (((address ^ vip->address.s_addr) & mask) == 0) (void)TEXT_COPY(s.near, a->ifa_name);
    }
    freeifaddrs(all);
    s.near[strcspn(s.near, ":")] = '\0'; /* The label of an alias. */
    return s;
}

static int read_permanent(const struct vip *vip, bool *is_permanent, struct err *e)
{
    char said[64];
    int rv = tool_read(TOOL("ip", "-4", "address", "show", "to", vip->text, "permanent"), said, sizeof said, e);
    *is_permanent = rv == 0 && said[0] != '\0';
    return rv;
}

int vip_init(struct vip *vip, const struct agent_config *config, struct err *e)
{
    bool is_permanent;
    vip->text = config->vip_address;
    MUST(inet_pton(AF_INET, vip->text, &vip->address) == 1);
    struct survey s = survey(vip);
    (void)TEXT_COPY(vip->interface, config->vip_interface[0] != '\0' ? config->vip_interface : s.near);
    if (read_permanent(vip, &is_permanent, e) != 0) return err_wrap(e, e->code, "vip needs iproute2");
    if (s.is_own || is_permanent)
        return err_set(e, -EEXIST, "vip.address %s is an address of this host already, and would stay when the master "
                       "moves: choose a free one, or end what has set it (keepalived, the network's configuration)",
                       vip->text);
    if (vip->interface[0] == '\0')
        return err_set(e, -ENODEV, "vip.address %s is in no network of this host: name vip.interface", vip->text);
    if (if_nametoindex(vip->interface) == 0)
        return err_set(e, -ENODEV, "vip.interface: this host has no interface %s (ip link lists them)", vip->interface);
    return 0;
}

bool vip_is_held(const struct vip *vip)
{
    return survey(vip).is_held;
}

bool vip_may_be_foreign(const struct vip *vip)
{
    struct err e = {0};
    bool is_permanent;
    return vip_is_held(vip) && (read_permanent(vip, &is_permanent, &e) != 0 || is_permanent);
}

int vip_renew(const struct vip *vip, struct err *e)
{
    const char *lifetime = PATH("%d", HOST_VIP_LIFETIME_S);
    struct tool *t = TOOL("ip", "address", "replace", PATH("%s/32", vip->text), "dev", vip->interface,
                          "valid_lft", lifetime, "preferred_lft", lifetime);
    return tool_run(t, IP_S, e);
}

int vip_drop(const struct vip *vip, struct err *e)
{
    return tool_run(TOOL("ip", "address", "delete", PATH("%s/32", vip->text), "dev", vip->interface), IP_S, e);
}

static int send_arp(int fd, const struct vip *vip, const struct ifreq *own)
{
    struct sockaddr_ll all = {.sll_family = AF_PACKET, .sll_protocol = htons(ETH_P_ARP), .sll_halen = ETH_ALEN,
                              .sll_ifindex = (int)if_nametoindex(vip->interface)};
    struct ether_arp arp = {.ea_hdr = {htons(ARPHRD_ETHER), htons(ETH_P_IP), ETH_ALEN, sizeof vip->address,
                                       htons(ARPOP_REQUEST)}};
    memset(all.sll_addr, 0xff, ETH_ALEN);
    memcpy(arp.arp_sha, own->ifr_hwaddr.sa_data, ETH_ALEN);
    memcpy(arp.arp_spa, &vip->address, sizeof vip->address);
    memcpy(arp.arp_tpa, &vip->address, sizeof vip->address);
    return sendto(fd, &arp, sizeof arp, MSG_DONTWAIT, (struct sockaddr *)&all, sizeof all) < 0 ? -errno : 0;
}

int vip_announce(const struct vip *vip, struct err *e)
{
    struct ifreq own = {0};
    (void)TEXT_COPY(own.ifr_name, vip->interface);
    int fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    int rv = fd >= 0 && ioctl(fd, SIOCGIFHWADDR, &own) == 0 ? 0 : -errno;
    if (rv == 0 && own.ifr_hwaddr.sa_family == ARPHRD_ETHER) rv = send_arp(fd, vip, &own);
    if (fd >= 0) close(fd);
    return rv == 0 ? 0 : err_errno(e, rv, "cannot announce %s on %s", vip->text, vip->interface);
}
