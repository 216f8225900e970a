/* See upgrade_group.h. */
#include "cmd/regent/deploy/upgrade_group.h"

#include <limits.h>
#include <unistd.h>

#include "cmd/regent/follow.h"
#include "cmd/regent/render/render.h"
#include "cmd/regent/run.h"
#include "lib/clock.h"

enum { POLL_US = 200000, LIFT_LIMIT_MS = 30000, VERSION_LIMIT_MS = 30000, RENEWALS_N = 5, MAJORITY_SPARES_ONE = 3 };

static void keep(struct upgrade_look *to, const struct upgrade_look *from)
{
    json_decref(to->members);
    json_decref(to->status);
    *to = (struct upgrade_look){json_incref(from->members), json_incref(from->status), from->earlier_index};
}

void upgrade_group_fini(struct upgrade_group *g)
{
    keep(&g->now, &(struct upgrade_look){0});
    keep(&g->before, &(struct upgrade_look){0});
    asker_fini(&g->asker);
}

static json_t *ask(struct upgrade_group *g, enum client_op op)
{
    struct client_answer a;
    json_t *json = ask_about(&g->asker, op, "", &a);
    g->code = a.code;
    if (json == NULL) (void)TEXT_COPY(g->why, a.text);
    return json;
}

/* The manager that we were told to ask will be restarted too, and may not come back. */
static void learn_addresses(struct asker *k, json_t *members)
{
    json_t *member;
    size_t i;
    k->members_n = 0;
    json_array_foreach(field_array(members, "members"), i, member)
    {
        if (i < ASK_MEMBERS_MAX && TEXT_COPY(k->members[k->members_n], field(member, "address"))) k->members_n++;
    }
}

bool upgrade_read(struct upgrade_group *g)
{
    struct upgrade_look look = {.members = ask(g, CLIENT_MEMBER_LIST)};
    look.earlier_index = json_integer_value(json_object_get(g->now.members, "index"));
    if (look.members != NULL) look.status = ask(g, CLIENT_STATUS);
    bool is_read = look.status != NULL;
    if (is_read) keep(&g->now, &look);
    if (is_read) learn_addresses(&g->asker, look.members);
    keep(&look, &(struct upgrade_look){0});
    return is_read;
}

static bool is_well(struct upgrade_group *g, const struct upgrade_wait *wait)
{
    struct text why = TEXT_ON(g->why);
    bool is_same_version = text_equal(field(g->before.status, "group_version"), field(g->now.status, "group_version"));
    if (!upgrade_is_calm(&g->now, &g->hosts, wait->excused, &why)) return false;
    return wait->is_lifted || upgrade_is_no_worse(&g->before, &g->now, is_same_version && !wait->has_new_judge, &why);
}

/* One bad look begins the steady time again: a program that crashes in a loop is there most of the time. */
bool upgrade_await(struct upgrade_group *g, struct upgrade_wait wait)
{
    struct mono began = clock_mono(), well_since = {0};
    for (;; (void)usleep(POLL_US)) {
        bool is_read = upgrade_read(g);
        if (is_read) {
            struct text why = TEXT_ON(g->why);
            if (!upgrade_has_same_masters(&g->before, &g->now, &why)) return false;
        }
        if (!is_read || !is_well(g, &wait)) {
            if (mono_since_ms(clock_mono(), began) >= wait.limit_ms) return false;
            well_since = (struct mono){0};
            continue;
        }
        if (!mono_is_set(well_since)) well_since = clock_mono();
        if (mono_since_ms(clock_mono(), well_since) >= wait.steady_ms) break;
    }
    if (!wait.is_lifted) keep(&g->before, &g->now);
    return true;
}

static bool change(struct upgrade_group *g, struct client_request *r, const char *what)
{
    struct client_answer a;
    json_decref(ask_patiently(&g->asker, END_AT_ONCE, r, &a));
    g->code = a.code;
    TEXT_FORMAT(g->why, "%s %s has failed: %s", what, r->server, a.text);
    return g->code == CLIENT_OK;
}

static bool is_voter(const struct upgrade_group *g, const struct upgrade_host *host)
{
    return text_equal(field(find_named(g->now.members, "members", host->manager), "role"), "voter");
}

/* The hosts are sorted, so the first other voter is one that is upgraded, if any is. */
bool upgrade_hand_over(struct upgrade_group *g, const struct upgrade_host *host)
{
    struct client_request r = {.op = CLIENT_MEMBER_TRANSFER};
    if (!text_equal(host->manager, field(g->now.members, "leader"))) return true;
    for (const struct upgrade_host *other = g->hosts.list; other < g->hosts.list + g->hosts.n; other++) {
        if (other == host || !is_voter(g, other)) continue;
        printf("  handing the leadership over to %s\n", other->manager);
        (void)TEXT_COPY(r.server, other->manager);
        return change(g, &r, "the handover to");
    }
    return true;
}

/* ---- leases ---- */

bool upgrade_is_lifted(json_t *cluster)
{
    return text_equal(field(json_object_get(upgrade_master_of(cluster), "maintenance"), "reason"), UPGRADE_REASON);
}

static bool set_window(struct upgrade_group *g, json_t *cluster, bool is_on)
{
    struct client_request r = {.op = is_on ? CLIENT_MAINTENANCE_ON : CLIENT_MAINTENANCE_OFF, .in_place = is_on};
    (void)TEXT_COPY(r.cluster, field(cluster, "name"));
    (void)TEXT_COPY(r.server, field(cluster, "master"));
    if (is_on) (void)TEXT_COPY(r.text, UPGRADE_REASON);
    if (is_on) r.for_s = UPGRADE_WINDOW_S;
    return change(g, &r, is_on ? "the maintenance of" : "ending the maintenance of");
}

static bool is_majority_at_risk(const struct upgrade_group *g, const struct upgrade_host *host)
{
    unsigned voters_n = 0;
    for (unsigned i = 0; i < g->hosts.n; i++) voters_n += is_voter(g, &g->hosts.list[i]);
    return is_voter(g, host) && voters_n < MAJORITY_SPARES_ONE;
}

/* An operator's own pause or maintenance has lifted it already, and is not ours to end. */
static bool wants_lease(json_t *cluster)
{
    const char *phase = field(json_object_get(upgrade_master_of(cluster), "maintenance"), "phase");
    if (!json_is_object(json_object_get(cluster, "lease")) || flag_at(cluster, "paused")) return false;
    return phase[0] == '\0' || text_equal(phase, "returning") || upgrade_is_lifted(cluster);
}

static bool await_lifted(struct upgrade_group *g, const char *name)
{
    struct mono end = mono_add_ms(clock_mono(), LIFT_LIMIT_MS);
    for (; mono_before(clock_mono(), end); (void)usleep(POLL_US)) {
        json_t *cluster = upgrade_read(g) ? find_named(g->now.status, "clusters", name) : NULL;
        const char *state = field(json_object_get(cluster, "lease"), "state");
        if (upgrade_is_lifted(cluster) && !text_equal(state, "asked") && !text_equal(state, "held")) return true;
    }
    TEXT_FORMAT(g->why, "the lease in %s is not lifted: see `regent status`", name);
    return false;
}

/* A maintenance in place, not a pause: repairs continue, and it ends by itself if this command dies. An agent that is
 * stopped asks the leader at once; any other learns it with its next renewal. */
static bool lift(struct upgrade_group *g, json_t *cluster, bool is_agent_stopped)
{
    char name[FSM_NAME_SIZE];
    json_int_t length_ms = json_integer_value(json_object_get(json_object_get(cluster, "lease"), "length_ms"));
    (void)TEXT_COPY(name, field(cluster, "name"));
    printf("  lifting the lease of the master %s; %s has no automatic failover meanwhile\n", field(cluster, "master"),
           name);
    if (!set_window(g, cluster, true) || !await_lifted(g, name)) return false;
    if (!is_agent_stopped && length_ms <= FSM_LEASE_MAX_MS) (void)sleep((unsigned)(length_ms / RENEWALS_N / 1000 + 2));
    return true;
}

bool upgrade_lift_leases(struct upgrade_group *g, const struct upgrade_host *host)
{
    bool loses_leader = is_majority_at_risk(g, host);
    json_t *cluster;
    size_t i;
    json_array_foreach(field_array(g->before.status, "clusters"), i, cluster)
    {
        bool is_at_risk = loses_leader || cluster == upgrade_mastered_by(&g->before, host);
        if (is_at_risk && wants_lease(cluster) && !lift(g, cluster, !loses_leader)) return false;
    }
    return true;
}

bool upgrade_restore_leases(struct upgrade_group *g)
{
    json_t *cluster;
    size_t i;
    json_array_foreach(field_array(g->now.status, "clusters"), i, cluster)
    {
        if (!upgrade_is_lifted(cluster)) continue;
        printf("  giving %s its lease and its failover back\n", field(cluster, "name"));
        if (!set_window(g, cluster, false)) return false;
    }
    return true;
}

/* ---- the version ---- */

/* LLONG_MAX: not all managers have told the leader yet. */
static long long highest_common(const struct upgrade_group *g, json_t *versions)
{
    long long common = LLONG_MAX;
    json_t *managers = field_array(versions, "managers"), *manager;
    size_t i;
    if (json_array_size(managers) < json_array_size(field_array(g->now.members, "members"))) return common;
    json_array_foreach(managers, i, manager)
    {
        long long highest = json_integer_value(json_array_get(json_object_get(manager, "speaks"), 1));
        if (highest < common) common = highest;
    }
    return common;
}

bool upgrade_await_version(struct upgrade_group *g, long long *version)
{
    struct mono end = mono_add_ms(clock_mono(), VERSION_LIMIT_MS);
    for (; mono_before(clock_mono(), end); (void)usleep(POLL_US)) {
        json_t *versions = upgrade_read(g) ? ask(g, CLIENT_VERSION) : NULL; /* The look leads us to the leader. */
        *version = json_integer_value(json_object_get(versions, "group_version"));
        bool is_raised = *version >= highest_common(g, versions);
        json_decref(versions);
        if (is_raised) return true;
    }
    (void)TEXT_COPY(g->why, "the group has not raised its version: `regent version` on the leader shows why");
    return false;
}
