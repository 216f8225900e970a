/* regent actions: what an operator could do with a cluster now. */
#include "cmd/regent/line/line.h"
#include "cmd/regent/render/render.h"

/* The answer keeps the older names of commands, for programs. */
static const char *current_name(const char *words)
{
    const struct command *command = command_named(words);
    return command != NULL && command->new_words != NULL ? command->new_words : words;
}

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
        const char *cells[] = {current_name(field(action, "command")), field(action, "server"), possible,
                               field(action, "reason"), NULL};
        (void)table_line(table, NULL, cells);
    }
    table_print(s, table, 0);
}
