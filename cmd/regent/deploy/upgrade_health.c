/* Whether the group and its clusters are well enough for the next step of an upgrade: upgrade.h. */
#include "cmd/regent/deploy/upgrade.h"
#include "cmd/regent/render/render.h"

enum { CONTACT_MS = 1000, REPORT_MS = 2500 }; /* An agent reports every second. */

json_t *upgrade_mastered_by(const struct upgrade_look *look, const struct upgrade_host *host)
{
    json_t *cluster = find_named(look->status, "clusters", host->cluster);
    return cluster != NULL && text_equal(field(cluster, "master"), host->server) ? cluster : NULL;
}

json_t *upgrade_master_of(json_t *cluster)
{
    return find_named(cluster, "servers", field(cluster, "master"));
}

static bool is_at_most(json_t *object, const char *key, json_int_t most)
{
    json_t *value = json_object_get(object, key);
    return json_is_integer(value) && json_integer_value(value) <= most;
}

static bool is_running(json_t *object, const char *key)
{
    return text_equal(field(json_object_get(object, key), "state"), "running");
}

/* Our own question adds an entry to the log, and is answered when a majority has it. So one is often just behind. */
static bool keeps_up(json_t *member, json_int_t earlier_index)
{
    json_int_t match_index = json_integer_value(json_object_get(member, "match_index"));
    return is_at_most(member, "lag", 0) || (earlier_index > 0 && match_index >= earlier_index);
}

static bool is_member_whole(json_t *member, json_int_t earlier_index, struct text *why)
{
    const char *trouble = NULL;
    bool follows = !flag_at(member, "leader");
    if (!text_equal(field(member, "role"), field(member, "want"))) trouble = "is joining, leaving or changing its role";
    else if (follows && !is_at_most(member, "contact_ms", CONTACT_MS)) trouble = "does not answer the leader";
    else if (follows && !keeps_up(member, earlier_index)) trouble = "lags behind the leader";
    if (trouble != NULL) text_addf(why, "manager %s %s: see `regent member list`", field(member, "name"), trouble);
    return trouble == NULL;
}

static bool does_agent_report(const struct upgrade_look *look, const struct upgrade_host *host, struct text *why)
{
    json_t *server = find_named(find_named(look->status, "clusters", host->cluster), "servers", host->server);
    json_t *agent = json_object_get(server, "agent");
    if (flag_at(agent, "connected") && is_at_most(agent, "age_ms", REPORT_MS)) return true;
    text_addf(why, "the agent of %s does not report: see `systemctl status regent-agent` on %s", host->server,
              host->address);
    return false;
}

static bool is_server_calm(json_t *cluster, json_t *server, struct text *why)
{
    const char *health = field(server, "health"), *name = field(server, "name");
    if (is_running(server, "job")) {
        text_addf(why, "a job runs on %s (%s): wait for its end, see `regent agent list`", name,
                  field(json_object_get(server, "job"), "kind"));
        return false;
    }
    if (text_equal(health, "ok") || text_equal(health, "attention") || text_equal(health, "applying") ||
        text_equal(health, "maintenance")) {
        return true;
    }
    text_addf(why, "%s of %s is %s (%s): see `regent status`", name, field(cluster, "name"), health,
              field(server, "reason"));
    return false;
}

/* "degraded" alone is no reason to refuse: a cluster without a backup is so for ever. */
static bool is_cluster_calm(json_t *cluster, struct text *why)
{
    const char *state = field(cluster, "state"), *name = field(cluster, "name");
    json_t *plan = json_object_get(cluster, "plan"), *server;
    size_t i;
    if (!text_equal(state, "ok") && !text_equal(state, "degraded") && !text_equal(state, "paused")) {
        text_addf(why, "cluster %s is %s (%s): see `regent status`", name, state, field(cluster, "text"));
        return false;
    }
    if (is_running(cluster, "plan")) {
        text_addf(why, "a plan runs on %s (%s): wait for its end, see `regent plan show %s`", name, field(plan, "kind"),
                  field(plan, "token"));
        return false;
    }
    if (is_running(cluster, "verification")) {
        text_addf(why, "a verification of %s runs: wait for its end, see `regent verification show %s`", name, name);
        return false;
    }
    json_array_foreach(field_array(cluster, "servers"), i, server)
    {
        if (!is_server_calm(cluster, server, why)) return false;
    }
    return true;
}

bool upgrade_is_calm(const struct upgrade_look *look, const struct upgrade_hosts *hosts,
                     const struct upgrade_host *excused, struct text *why)
{
    json_t *entry;
    size_t i;
    json_array_foreach(field_array(look->members, "members"), i, entry)
    {
        bool is_excused = excused != NULL && text_equal(excused->manager, field(entry, "name"));
        if (!is_excused && !is_member_whole(entry, look->earlier_index, why)) return false;
    }
    for (const struct upgrade_host *host = hosts->list; host < hosts->list + hosts->n; host++) {
        if (host != excused && host->server[0] != '\0' && !does_agent_report(look, host, why)) return false;
    }
    json_array_foreach(field_array(look->status, "clusters"), i, entry)
    {
        if (!is_cluster_calm(entry, why)) return false;
    }
    return true;
}

bool upgrade_has_same_masters(const struct upgrade_look *before, const struct upgrade_look *now, struct text *why)
{
    json_t *old;
    size_t i;
    json_array_foreach(field_array(before->status, "clusters"), i, old)
    {
        json_t *cluster = find_named(now->status, "clusters", field(old, "name"));
        if (cluster == NULL || text_equal(field(old, "master"), field(cluster, "master"))) continue;
        text_addf(why, "the master of %s has changed from %s to %s: see `regent events`", field(old, "name"),
                  field(old, "master"), field(cluster, "master"));
        return false;
    }
    return true;
}

static bool has_lease(json_t *cluster)
{
    return text_equal(field(json_object_get(cluster, "lease"), "state"), "held");
}

static bool can_fail_over(json_t *cluster)
{
    return flag_at(json_object_get(cluster, "failover"), "possible");
}

/* NULL: nothing is worse. */
static const char *find_loss(json_t *old, json_t *cluster, bool is_same_judge)
{
    if (flag_at(old, "lossless") && !flag_at(cluster, "lossless")) return "is no longer lossless";
    if (has_lease(old) && !has_lease(cluster)) return "no longer has its lease";
    if (!is_same_judge) return NULL;
    if (text_equal(field(old, "state"), "ok") && !text_equal(field(cluster, "state"), "ok")) return "is no longer ok";
    return can_fail_over(old) && !can_fail_over(cluster) ? "can no longer fail over" : NULL;
}

bool upgrade_is_no_worse(const struct upgrade_look *before, const struct upgrade_look *now, bool is_same_judge,
                         struct text *why)
{
    json_t *old;
    size_t i;
    json_array_foreach(field_array(before->status, "clusters"), i, old)
    {
        json_t *cluster = find_named(now->status, "clusters", field(old, "name"));
        const char *loss = cluster != NULL ? find_loss(old, cluster, is_same_judge) : NULL;
        if (loss == NULL) continue;
        text_addf(why, "cluster %s %s", field(old, "name"), loss);
        if (field(cluster, "text")[0] != '\0') text_addf(why, " (%s)", field(cluster, "text"));
        text_add(why, ": see `regent status`");
        return false;
    }
    return true;
}
