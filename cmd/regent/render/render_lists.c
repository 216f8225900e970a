/* regent cluster list and server list: a status, with one line for each. */
#include "cmd/regent/commands.h"
#include "cmd/regent/render/render.h"

static void warn_if_stale(const struct style *s, json_t *status)
{
    if (!flag_at(status, "stale")) return;
    fprintf(s->out, "No quorum: this is what %s remembers. See `regent status`.\n", field(status, "from"));
}

void render_cluster_list(const struct style *s, json_t *status)
{
    static const char *const columns[] = {"CLUSTER", "STATE", "MASTER", ">SERVERS", "FLAVOUR", "FAILOVER", NULL};
    struct libscols_table *table = table_new(s, columns);
    json_t *cluster;
    size_t i;
    warn_if_stale(s, status);
    json_array_foreach(field_array(status, "clusters"), i, cluster)
    {
        json_t *failover = json_object_get(cluster, "failover");
        const char *possible = flag_at(failover, "possible") ? "possible" : "not possible";
        if (json_object_get(cluster, "watch") != NULL) possible = "only watched";
        char servers_n[24];
        TEXT_FORMAT(servers_n, "%zu", json_array_size(field_array(cluster, "servers")));
        const char *cells[] = {field(cluster, "name"), field(cluster, "state"), cell_of(cluster, "master"), servers_n,
                               cell_of(cluster, "flavour"), json_is_object(failover) ? possible : "-", NULL};
        colour_cell(s, table_line(table, NULL, cells), 1, field(cluster, "state"));
    }
    table_print(s, table, 0);
}

void render_server_list(const struct style *s, json_t *status)
{
    static const char *const columns[] = {"CLUSTER", "SERVER", "ADDRESS", "ROLE", "STATE", ">LAG ms", "VERSION", NULL};
    struct libscols_table *table = table_new(s, columns);
    json_t *cluster, *server;
    size_t i, k;
    warn_if_stale(s, status);
    json_array_foreach(field_array(status, "clusters"), i, cluster)
    {
        json_array_foreach(field_array(cluster, "servers"), k, server)
        {
            const char *role = text_equal(field(server, "role"), "backup") ? "backup master" : field(server, "role");
            const char *cells[] = {field(cluster, "name"), field(server, "name"), field(server, "address"), role,
                                   field(server, "health"), cell_of(server, "lag_ms"), cell_of(server, "version"),
                                   NULL};
            colour_cell(s, table_line(table, NULL, cells), 4, field(server, "health"));
        }
    }
    table_print(s, table, 0);
}
