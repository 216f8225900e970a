/* regent whatif: a line for the loss of each host and each zone. */
#include "cmd/regent/render/render.h"

enum { CELL_SIZE = 512, WRITES_COLUMN = 2 };

/* "zone a (db1, db3, m1)". A host has the name of its first server. */
static void describe_loss(json_t *one, struct text *t)
{
    static const char *const keys[] = {"servers", "managers"};
    bool is_zone = text_equal(field(one, "kind"), "zone");
    const char *separator = "";
    if (is_zone) text_addf(t, "zone %s (", field(one, "name"));
    for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
        if (json_array_size(field_array(one, keys[i])) == 0) continue;
        text_addf(t, "%s%s", separator, field_names(one, keys[i]));
        separator = ", ";
    }
    if (is_zone) text_add(t, ")");
}

static void add_line(const struct style *s, struct libscols_table *table, json_t *cluster, json_t *one)
{
    char lost[CELL_SIZE], managers[CELL_SIZE];
    struct text t = TEXT_ON(lost);
    const char *writes = field(one, "writes");
    describe_loss(one, &t);
    TEXT_FORMAT(managers, "%s (%s of %s)", flag_at(one, "majority") ? "kept" : "LOST", field(one, "voters_left"),
                field(cluster, "voters"));
    const char *cells[] = {lost, cell_of(one, "master"), writes, flag_at(one, "may_lose") ? "POSSIBLE" : "none",
                           managers, field(one, "text"), NULL};
    struct libscols_line *line = table_line(table, NULL, cells);
    if (text_equal(writes, "stop") || text_equal(writes, "stall")) colour_cell(s, line, WRITES_COLUMN, "no_master");
}

static void render_cluster(const struct style *s, json_t *cluster)
{
    bool is_standby = flag_at(cluster, "standby");
    const char *columns[] = {"WITHOUT", is_standby ? "HEAD" : "MASTER", is_standby ? "REPLICATION" : "WRITES",
                             "DATA LOSS", "MAJORITY", "DETAILS", NULL};
    struct libscols_table *table = table_new(s, columns);
    json_t *one;
    size_t i;
    fprintf(s->out, "%s%s\n", field(cluster, "cluster"), is_standby ? " (standby site)" : "");
    json_array_foreach(field_array(cluster, "cases"), i, one) add_line(s, table, cluster, one);
    table_print(s, table, 2);
    print_lines(s->out, "  ", field_array(cluster, "notes"));
}

void render_whatif(const struct style *s, json_t *answer)
{
    json_t *clusters = field_array(answer, "clusters"), *cluster;
    size_t i;
    if (json_array_size(clusters) == 0) fputs("No cluster is declared. regent whatif FILE judges a file.\n", s->out);
    json_array_foreach(clusters, i, cluster)
    {
        if (i > 0) fputc('\n', s->out);
        render_cluster(s, cluster);
    }
}
