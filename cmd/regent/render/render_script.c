/* The tables of the old scripts, from the JSON of `regent status`: render.h. */
#include "cmd/regent/render/render.h"

static void put_position(FILE *out, json_t *server, const char *key, const char *behind)
{
    put_safe(out, cell_of(json_object_get(json_object_get(server, "agent"), "positions"), key));
    fputs(behind, out);
}

static void render_pair(FILE *out, json_t *cluster, json_t *slave)
{
    json_t *master = find_named(cluster, "servers", field(slave, "source")), *lag = json_object_get(slave, "lag_ms");
    bool runs = text_equal(field(slave, "receiver"), "running") && text_equal(field(slave, "applier"), "running");
    const char *health = field(slave, "health");
    if (text_equal(health, "waiting")) health = "broken"; /* Scripts that read this column know no such word. */
    bool is_stopped = text_equal(field(slave, "receiver"), "stopped") && text_equal(health, "maintenance");
    put_safe(out, cell_of(slave, "source"));
    fprintf(out, "\t\t%s\t\t%s\t", field(slave, "name"), runs ? "ok" : is_stopped ? "stopped" : health);
    put_position(out, master, "log", ":");
    put_position(out, master, "log_pos", "\t");
    put_position(out, slave, "source_log", "| ");
    put_position(out, slave, "received_pos", "| ");
    put_position(out, slave, "executed_pos", "| ");
    if (json_is_integer(lag)) fprintf(out, "%lld\n", (long long)json_integer_value(lag) / 1000);
    else fputs("NULL\n", out);
}

/* The old scripts knew one cluster. */
static void name_cluster(FILE *out, json_t *status, size_t i)
{
    json_t *clusters = field_array(status, "clusters");
    if (json_array_size(clusters) > 1) fprintf(out, "cluster %s\n", field(json_array_get(clusters, i), "name"));
}

void render_repl_status(const struct style *s, json_t *status)
{
    json_t *cluster, *server;
    size_t i, j;
    json_array_foreach(field_array(status, "clusters"), i, cluster)
    {
        name_cluster(s->out, status, i);
        fputs("master_host -->\tslave_host\tstatus\tmaster_status\t\tslave_status [binlog|m_pos|exec_pos|lag]\n",
              s->out);
        json_array_foreach(field_array(cluster, "servers"), j, server)
            if (text_equal(field(server, "role"), "backup")) render_pair(s->out, cluster, server);
        fputs("--- slaves follows ---\n", s->out);
        json_array_foreach(field_array(cluster, "servers"), j, server)
            if (text_equal(field(server, "role"), "replica")) render_pair(s->out, cluster, server);
    }
}

static void render_hosts(FILE *out, json_t *cluster, const char *role)
{
    json_t *server;
    size_t i;
    json_array_foreach(field_array(cluster, "servers"), i, server)
    {
        json_t *ping = json_object_get(server, "ping");
        bool is_read = json_is_boolean(json_object_get(server, "read_only"));
        if (!text_equal(field(server, "role"), role)) continue;
        fprintf(out, "%s: %s", field(server, "name"), is_read ? "up" : "down");
        if (json_is_false(ping)) fputs(" (no answer to ping)", out);
        else if (!is_read && ping != NULL) fputs(" (the host answers ping, mysqld no login)", out);
        fputc('\n', out);
    }
}

void render_host_status(const struct style *s, json_t *status)
{
    json_t *cluster;
    size_t i;
    json_array_foreach(field_array(status, "clusters"), i, cluster)
    {
        name_cluster(s->out, status, i);
        fputs("Master hosts\n------------\n", s->out);
        render_hosts(s->out, cluster, "master");
        render_hosts(s->out, cluster, "backup");
        fputs("Slave hosts\n------------\n", s->out);
        render_hosts(s->out, cluster, "replica");
    }
}
