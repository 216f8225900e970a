/* The limits of the group, for people: render.h. */
#include "cmd/regent/render/render.h"

static const char *meaning_of(const char *name)
{
    if (text_equal(name, "clusters")) return "in the group";
    if (text_equal(name, "servers")) return "in each cluster";
    if (text_equal(name, "events")) return "kept in the group";
    return text_equal(name, "plans") ? "kept for each 64 clusters" : "";
}

void render_limits(const struct style *s, json_t *answer)
{
    static const char *const columns[] = {"LIMIT", ">USED", ">VALUE", "FROM", ">LOWEST", ">CEILING", "COUNTS", NULL};
    struct libscols_table *table = table_new(s, columns);
    json_t *row;
    size_t i;
    json_array_foreach(field_array(answer, "limits"), i, row)
    {
        const char *cells[] = {field(row, "name"), field(row, "used"), field(row, "value"),
                               flag_at(row, "default") ? "default" : "operator", field(row, "lowest"),
                               field(row, "ceiling"), meaning_of(field(row, "name")), NULL};
        (void)table_line(table, NULL, cells);
    }
    table_print(s, table, 0);
}
