/* regent cluster opinions: each incident of a watched cluster, with what Regent would have done. */
#include "cmd/regent/commands.h"
#include "cmd/regent/render/render.h"

void render_opinions(const struct style *s, json_t *answer)
{
    json_t *incidents = field_array(answer, "incidents"), *one;
    size_t i;
    if (!flag_at(answer, "watch_only")) {
        fprintf(s->out, "%s is managed: `regent events` has what Regent does.\n", field(answer, "cluster"));
    } else if (json_array_size(incidents) == 0) {
        fprintf(s->out, "%s has had no incident since it is watched.\n", field(answer, "cluster"));
    }
    json_array_foreach(incidents, i, one)
    {
        fprintf(s->out, "%s%s, master %s\n", i > 0 ? "\n" : "", short_time(field(one, "began")), field(one, "master"));
        put_safe_line(s->out, "  Regent:    ", field(one, "opinion"));
        put_safe_line(s->out, "  Why:       ", field(one, "why"));
        put_safe_line(s->out, "  Happened:  ", field(one, "outcome"));
    }
}
