/* Which hosts an upgrade visits, and in which order: upgrade.h. */
#include <errno.h>
#include <string.h>

#include "cmd/regent/deploy/upgrade.h"
#include "cmd/regent/render/render.h"
#include "lib/net/address.h"

void upgrade_describe_host(const struct upgrade_host *host, struct text *t)
{
    bool has_manager = host->manager[0] != '\0', has_agent = host->server[0] != '\0';
    text_addf(t, "%s (%s%s%s%s%s)", host->address, has_manager ? "manager " : "", host->manager,
              has_manager && has_agent ? ", " : "", has_agent ? "agent of " : "", host->server);
}

/* The package restarts one unit of each kind. */
static int join(struct upgrade_host *to, const struct upgrade_host *from, struct err *e)
{
    bool are_managers = to->manager[0] != '\0' && from->manager[0] != '\0';
    if (are_managers || (to->server[0] != '\0' && from->server[0] != '\0')) {
        return err_set(e, -EINVAL, "the %s %s and %s are both on %s, and the package restarts only one: upgrade this "
                       "group by hand (docs/operate/upgrade.md)", are_managers ? "managers" : "agents of",
                       are_managers ? to->manager : to->server, are_managers ? from->manager : from->server,
                       to->address);
    }
    if (from->manager[0] != '\0') (void)TEXT_COPY(to->manager, from->manager);
    if (from->server[0] == '\0') return 0;
    (void)TEXT_COPY(to->cluster, from->cluster);
    (void)TEXT_COPY(to->server, from->server);
    return 0;
}

static int add(struct upgrade_hosts *hosts, struct upgrade_host *host, const char *address, struct err *e)
{
    uint16_t port;
    if (address_split(address, host->address, sizeof host->address, &port) != 0) {
        return err_set(e, -EINVAL, "the group has the address \"%s\", which names no host", address);
    }
    for (unsigned i = 0; i < hosts->n; i++) {
        if (text_equal(hosts->list[i].address, host->address)) return join(&hosts->list[i], host, e);
    }
    if (hosts->n == UPGRADE_HOSTS_MAX) return err_set(e, -EINVAL, "the group has more hosts than this program takes");
    hosts->list[hosts->n++] = *host;
    return 0;
}

static int add_agents(struct upgrade_hosts *hosts, json_t *cluster, struct err *e)
{
    json_t *server;
    size_t i;
    json_array_foreach(field_array(cluster, "servers"), i, server)
    {
        struct upgrade_host host = {0};
        if (!json_is_object(json_object_get(server, "agent"))) continue;
        (void)TEXT_COPY(host.cluster, field(cluster, "name"));
        (void)TEXT_COPY(host.server, field(server, "name"));
        if (add(hosts, &host, field(server, "address"), e) != 0) return e->code;
    }
    return 0;
}

int upgrade_find_hosts(struct upgrade_hosts *hosts, const struct upgrade_look *look, struct err *e)
{
    json_t *entry;
    size_t i;
    hosts->n = 0;
    json_array_foreach(field_array(look->members, "members"), i, entry)
    {
        struct upgrade_host host = {0};
        (void)TEXT_COPY(host.manager, field(entry, "name"));
        if (add(hosts, &host, field(entry, "address"), e) != 0) return e->code;
    }
    if (hosts->n == 0) return err_set(e, -EINVAL, "the leader names no manager: see `regent member list`");
    json_array_foreach(field_array(look->status, "clusters"), i, entry)
    {
        if (add_agents(hosts, entry, e) != 0) return e->code;
    }
    return 0;
}

/* A program that the group does not know there would be restarted without a check. */
static int check_unit(const struct upgrade_host *host, bool is_manager, struct err *e)
{
    const char *unit = is_manager ? "regentd" : "regent-agent", *list = is_manager ? "member" : "agent";
    const char *state = is_manager ? host->manager_unit : host->agent_unit;
    bool is_expected = (is_manager ? host->manager : host->server)[0] != '\0', is_down = text_equal(state, "down");
    if (is_expected && text_equal(state, "foreign")) {
        return err_set(e, -EINVAL, "on %s the service %s does not start the program of the package, so that would not "
                       "upgrade it: see `systemctl cat %s` there", host->address, unit, unit);
    }
    if (is_expected != is_down || host->is_unfinished) return 0;
    if (is_expected) {
        return err_set(e, -EINVAL, "the service %s does not run on %s, where `regent %s list` expects it: see "
                       "`systemctl status %s` there", unit, host->address, list, unit);
    }
    return err_set(e, -EINVAL, "%s runs a %s that the group does not have at this host, so its restart could not be "
                   "checked: see `regent %s list`, or upgrade by hand (docs/operate/upgrade.md)", host->address, unit,
                   list);
}

/* What follows a hyphen is the number of the build, which only an .rpm must have. */
static int check_release(const struct upgrade_host *a, const struct upgrade_host *b, struct err *e)
{
    size_t len = strcspn(a->offered, "-");
    if (len == strcspn(b->offered, "-") && strncmp(a->offered, b->offered, len) == 0) return 0;
    return err_set(e, -EINVAL, "%s would get %s, and %s %s: name files of one release", a->address, a->offered,
                   b->address, b->offered);
}

int upgrade_match_hosts(struct upgrade_hosts *hosts, struct err *e)
{
    unsigned kept_n = 0;
    for (unsigned i = 0; i < hosts->n; i++) {
        unsigned same = 0;
        while (same < kept_n && !text_equal(hosts->list[same].machine, hosts->list[i].machine)) same++;
        if (same == kept_n) hosts->list[kept_n++] = hosts->list[i];
        else if (join(&hosts->list[same], &hosts->list[i], e) != 0) return e->code;
    }
    hosts->n = kept_n;
    for (struct upgrade_host *host = hosts->list; host < hosts->list + hosts->n; host++) {
        if (check_unit(host, true, e) != 0 || check_unit(host, false, e) != 0) return e->code;
        if (check_release(hosts->list, host, e) != 0) return e->code;
        host->is_done = host->has_package && !host->is_unfinished && !text_equal(host->manager_unit, "old") &&
                        !text_equal(host->agent_unit, "old");
    }
    return 0;
}

/* A bad package should show where it hurts least: not beside a master, and not where the operator is logged in. */
static unsigned rank_of(const struct upgrade_host *host, const struct upgrade_look *look)
{
    enum { DONE, UNFINISHED, FOLLOWER, LEADER, AGENT };
    if (host->is_done) return DONE;
    unsigned kind = text_equal(host->manager, field(look->members, "leader")) ? LEADER : FOLLOWER;
    if (host->manager[0] == '\0') kind = AGENT;
    if (host->is_unfinished) kind = UNFINISHED;
    return 4 * kind + (upgrade_mastered_by(look, host) != NULL ? 2 : 0) + (host->is_here ? 1 : 0);
}

void upgrade_sort_hosts(struct upgrade_hosts *hosts, const struct upgrade_look *look)
{
    for (unsigned i = 1; i < hosts->n; i++) {
        struct upgrade_host host = hosts->list[i];
        unsigned to = i, rank = rank_of(&host, look);
        for (; to > 0 && rank_of(&hosts->list[to - 1], look) > rank; to--) hosts->list[to] = hosts->list[to - 1];
        hosts->list[to] = host;
    }
}
