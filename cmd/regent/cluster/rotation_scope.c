/* Which clusters a rotation concerns, and where its statements enter: rotation.h. */
#include "cmd/regent/cluster/declaration.h"
#include "cmd/regent/cluster/rotation.h"
#include "cmd/regent/render/render.h"
#include "fsm/filters.h"

#define REFUSE(a, ...) (TEXT_FORMAT((a)->text, __VA_ARGS__), (a)->code = CLIENT_REFUSED, false)

/* The first cluster names the file and the group; another one is added if it has the same. */
static bool add_cluster(struct asker *k, const char *name, json_t *scope, struct client_answer *a)
{
    struct fsm_cluster_spec spec = {0};
    char master[FSM_NAME_SIZE];
    json_t *declaration = ask_about(k, CLIENT_CLUSTER_SHOW, name, a);
    if (declaration == NULL) return false;
    bool is_read = declaration_read(declaration, &spec);
    (void)TEXT_COPY(master, text_at(declaration, "master"));
    json_decref(declaration);
    if (!is_read) return REFUSE(a, "the declaration of %s cannot be read", name);
    if (json_object_get(scope, "file") == NULL) {
        set_at(scope, "file", json_string(spec.defaults_file));
        set_at(scope, "group", json_string(spec.group));
    }
    if (!text_equal(spec.group, text_at(scope, "group"))) return true;
    if (!text_equal(spec.defaults_file, text_at(scope, "file"))) {
        /* Only a manager's host can tell whether that path leads to the same file. */
        set_at(json_object_get(scope, "other_files"), name, json_string(spec.defaults_file));
        return true;
    }
    if (spec.flavour == FLAVOUR_NDB)
        return REFUSE(a, "%s is an NDB cluster, whose accounts do not replicate: see docs/reference/accounts.md", name);
    if (fsm_filters_leave_out_accounts(spec.filters))
        return REFUSE(a, "the filters of %s leave out mysql, with the accounts: see docs/reference/accounts.md", name);
    if (spec.watch_only) return REFUSE(a, FSM_ONLY_WATCHED, name, name);
    if (master[0] == '\0') return REFUSE(a, "%s has no master: see regent status %s", name, name);

    json_t *servers = json_array();
    for (const struct fsm_server_spec *s = spec.servers; s < spec.servers + spec.servers_n; s++) {
        MUST(json_array_append_new(servers, json_pack("{s:s, s:s}", "name", s->name, "address", s->address)) == 0);
    }
    json_t *cluster = json_pack("{s:s, s:i, s:o, s:[]}", "name", name, "flavour", (int)spec.flavour, "servers", servers,
                                "channels");
    MUST(json_array_append_new(json_object_get(scope, "clusters"), cluster) == 0);
    set_at(json_object_get(scope, "masters"), name, json_string(master));
    return true;
}

/* While its backup is copied, only a job shows a restore. */
static bool is_being_restored(json_t *cluster)
{
    json_t *restore = json_object_get(cluster, "restore"), *server;
    size_t i;
    json_array_foreach(field_array(cluster, "servers"), i, server)
    {
        json_t *job = json_object_get(server, "job");
        if (flag_at(job, "restores_cluster") && text_equal(text_at(job, "state"), "running")) return true;
    }
    return json_is_object(restore) && !text_equal(text_at(restore, "state"), "finished");
}

/* The restored master gets the passwords that the leader has at one moment, and would refuse all others. Each stage
 * asks again, which finds a restore that began before the note that bars it was written. */
static bool check_no_restore(json_t *cluster, json_t *scope, struct client_answer *a)
{
    const char *name = text_at(cluster, "name");
    if (find_named(scope, "clusters", name) == NULL || !is_being_restored(cluster)) return true;
    return REFUSE(a, "%s is being restored, and could refuse new passwords afterwards: repeat the command when its "
                     "restore has succeeded, see regent status %s", name, name);
}

/* In the order of the group, so that a ring has the same origin whichever cluster is named. */
static bool add_clusters(struct asker *k, const char *named, json_t *scope, struct client_answer *a)
{
    json_t *status = add_cluster(k, named, scope, a) ? ask_about(k, CLIENT_STATUS, "", a) : NULL, *cluster;
    bool is_whole = status != NULL;
    size_t i;
    set_at(scope, "clusters", json_array());
    json_array_foreach(field_array(status, "clusters"), i, cluster)
    {
        is_whole = is_whole && add_cluster(k, text_at(cluster, "name"), scope, a);
        is_whole = is_whole && check_no_restore(cluster, scope, a);
    }
    json_decref(status);
    return is_whole;
}

static bool add_channels(json_t *channels, json_t *scope, struct client_answer *a)
{
    json_t *channel;
    size_t i;
    json_array_foreach(channels, i, channel)
    {
        json_t *from = find_named(scope, "clusters", text_at(channel, "from"));
        json_t *to = find_named(scope, "clusters", text_at(channel, "to"));
        if ((from == NULL) != (to == NULL)) {
            return REFUSE(a, "accounts replicate from %s to %s: declare the same credentials for both",
                          text_at(channel, "from"), text_at(channel, "to"));
        }
        if (to == NULL) continue;
        MUST(json_array_append(json_object_get(to, "channels"), json_object_get(channel, "name")) == 0);
    }
    return true;
}

/* The clusters whose statements arrive in 'name', itself among them, as the keys of a new object. */
static json_t *find_upstream(json_t *channels, const char *name)
{
    json_t *found = json_pack("{s:b}", name, true), *channel;
    for (size_t known_n = 0, i; known_n < json_object_size(found);) {
        known_n = json_object_size(found);
        json_array_foreach(channels, i, channel)
        {
            if (flag_at(found, text_at(channel, "to"))) set_at(found, text_at(channel, "from"), json_true());
        }
    }
    return found;
}

static unsigned count_other_origins(json_t *channels, json_t *clusters, json_t *of)
{
    json_t *upstream = find_upstream(channels, text_at(of, "name")), *cluster;
    unsigned n = 0;
    size_t i;
    json_array_foreach(clusters, i, cluster)
    {
        n += cluster != of && flag_at(cluster, "is_origin") && flag_at(upstream, text_at(cluster, "name"));
    }
    json_decref(upstream);
    return n;
}

/* Each cluster must get a statement exactly once: with a second one MySQL would forget the password in use. */
static bool choose_origins(json_t *channels, json_t *clusters, struct client_answer *a)
{
    json_t *cluster;
    size_t i;
    json_array_foreach(clusters, i, cluster) set_at(cluster, "is_origin", json_true());
    json_array_foreach(clusters, i, cluster)
    {
        if (count_other_origins(channels, clusters, cluster) > 0) set_at(cluster, "is_origin", json_false());
    }
    json_array_foreach(clusters, i, cluster)
    {
        if (count_other_origins(channels, clusters, cluster) <= 1) continue;
        return REFUSE(a, "%s replicates from clusters that do not reach each other, and would get each change twice: "
                         "see docs/reference/accounts.md", text_at(cluster, "name"));
    }
    return true;
}

static bool add_managers(struct asker *k, json_t *scope, struct client_answer *a)
{
    json_t *list = ask_about(k, CLIENT_MEMBER_LIST, "", a), *m;
    size_t i;
    if (list == NULL) return false;
    json_array_foreach(field_array(list, "members"), i, m)
    {
        json_t *manager = json_pack("{s:s, s:s}", "name", text_at(m, "name"), "address", text_at(m, "address"));
        MUST(json_array_append_new(json_object_get(scope, "managers"), manager) == 0);
    }
    json_decref(list);
    return true;
}

json_t *rotation_find_scope(struct asker *k, const char *cluster, struct client_answer *a)
{
    json_t *scope = json_pack("{s:[], s:{}, s:{}, s:[]}", "clusters", "masters", "other_files", "managers");
    json_t *ring = add_clusters(k, cluster, scope, a) ? ask_about(k, CLIENT_CHANNEL_LIST, "", a) : NULL;
    json_t *channels = field_array(ring, "channels");
    bool is_whole = ring != NULL && add_channels(channels, scope, a) &&
                    choose_origins(channels, field_array(scope, "clusters"), a) && add_managers(k, scope, a);
    json_decref(ring);
    if (is_whole) return scope;
    json_decref(scope);
    return NULL;
}
