/* regent actions: what an operator could do with a cluster now. */
#include "cmd/regent/commands.h"
#include "cmd/regent/render/render.h"

void render_actions(const struct style *s, json_t *answer)
{
    static const char *const columns[] = {"COMMAND", "SERVER", "POSSIBLE", "REASON", NULL};
    struct libscols_table *table = table_new(s, columns);
    json_t *action;
    size_t i;
    json_array_foreach(field_array(answer, "actions"), i, action)
    {
        const char *possible = flag_at(action, "possible") ? "yes" : "no", *needs = field(action, "needs");
        if (needs[0] != '\0') possible = text_equal(needs, "discard") ? "with --discard" : "with --accept-loss";
        if (text_equal(needs, "anyway")) possible = "with --anyway";
        const char *cells[] = {field(action, "command"), field(action, "server"), possible, field(action, "reason"),
                               NULL};
        (void)table_line(table, NULL, cells);
    }
    table_print(s, table, 0);
}
