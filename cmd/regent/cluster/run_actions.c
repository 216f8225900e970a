/* regent actions: what an operator could do with a cluster now. */
#include "cmd/regent/render/render.h"
#include "cmd/regent/run.h"

static void print_actions(json_t *list)
{
    static const char *const columns[] = {"COMMAND", "SERVER", "POSSIBLE", "REASON", NULL};
    const struct style style = style_stdout();
    struct libscols_table *table = table_new(&style, columns);
    json_t *action;
    size_t i;
    json_array_foreach(list, i, action)
    {
        const char *possible = field_is_true(action, "possible") ? "yes" : "no", *needs = field(action, "needs");
        if (needs[0] != '\0') possible = text_equal(needs, "discard") ? "with --discard" : "with --accept-loss";
        if (text_equal(needs, "anyway")) possible = "with --anyway";
        const char *cells[] = {field(action, "command"), field(action, "server"), possible, field(action, "reason"),
                               NULL};
        (void)table_line(table, NULL, cells);
    }
    table_print(&style, table, 0);
}

enum client_code run_actions(const struct cli *cli)
{
    char cluster[FSM_NAME_SIZE];
    struct asker k;
    struct client_answer a;
    if (!take_name(cluster, cli->args[0]) || !start_asker(cli, &k)) return CLIENT_USAGE;
    json_t *json = ask_about(&k, CLIENT_ACTIONS, cluster, &a);
    asker_fini(&k);
    if (json == NULL) return a.code == CLIENT_OK ? CLIENT_FAILED : print_failure(&a);
    if (cli->json) print_json(json);
    else print_actions(field_array(json, "actions"));
    json_decref(json);
    return print_failure(&a);
}
