/* regent site status: a table for each set of sites. */
#include "cmd/regent/commands.h"
#include "cmd/regent/render/render.h"
#include "fsm/words.h"

static const char *mode_of(json_t *site)
{
    if (!json_is_boolean(json_object_get(site, "writable"))) return "unknown";
    return flag_at(site, "writable") ? "writable" : "read-only";
}

static const char *behind_of(json_t *site)
{
    bool is_unknown = text_equal(field(site, "role"), "standby") && field(site, "behind")[0] == '\0';
    return is_unknown ? "unknown" : cell_of(site, "behind");
}

static void render_notes(const struct style *s, json_t *site)
{
    const char *name = field(site, "name");
    if (field(site, "stage")[0] != '\0') fprintf(s->out, "%s: not writable yet: see regent explain %s\n", name, name);
    if (json_array_size(field_array(site, "unfenced")) > 0) {
        fprintf(s->out, "%s: keep clients away from %s: not seen read-only since the site failover\n", name,
                field_names(site, "unfenced"));
    }
    if (field(site, "problem")[0] == '\0') return;
    fprintf(s->out, "channel to %s: ", name);
    put_safe_line(s->out, "", field(site, "problem"));
}

static void render_set(const struct style *s, json_t *set)
{
    static const char *const columns[] = {"SITE", "ROLE", "MASTER", "MODE", "CHANNEL", ">LAG", ">NOT RECEIVED", NULL};
    json_t *plan = json_object_get(set, "plan"), *site;
    size_t i;
    fprintf(s->out, "%s is the primary site, in site epoch %s\n", field(set, "primary"), field(set, "epoch"));
    struct libscols_table *t = table_new(s, columns);
    json_array_foreach(field_array(set, "sites"), i, site)
    {
        char lag[32] = "-";
        json_t *lag_ms = json_object_get(site, "lag_ms");
        if (json_is_integer(lag_ms)) TEXT_FORMAT(lag, "%lld s", json_integer_value(lag_ms) / 1000);
        (void)table_line(t, NULL, (const char *const[]){field(site, "name"), field(site, "role"),
                                                        cell_of(site, "master"), mode_of(site),
                                                        cell_of(site, "channel"), lag, behind_of(site), NULL});
    }
    table_print(s, t, 2);
    if (json_is_object(plan)) {
        fprintf(s->out, "%s takes over (plan %s): %s\n", field(plan, "site"), field(plan, "token"),
                words_doing(field(plan, "kind"), field(plan, "step")));
    }
    json_array_foreach(field_array(set, "sites"), i, site) render_notes(s, site);
}

void render_sites(const struct style *s, json_t *answer)
{
    json_t *sets = field_array(answer, "sets"), *set;
    size_t i;
    if (json_array_size(sets) == 0) fputs("No standby site is declared: see docs/operate/sites.md\n", s->out);
    json_array_foreach(sets, i, set)
    {
        if (i > 0) fputc('\n', s->out);
        render_set(s, set);
    }
}
