/* regent server show: the facts of one server, by groups. */
#include <inttypes.h>

#include "cmd/regent/commands.h"
#include "cmd/regent/render/render.h"

void render_server(const struct style *s, json_t *answer)
{
    const char *group = "";
    json_t *fact;
    size_t i;
    if (!flag_at(answer, "answers") && json_is_integer(json_object_get(answer, "age_ms"))) {
        fprintf(s->out, "%s cannot be read now. These facts are %" PRIu64 " s old.\n", field(answer, "server"),
                number_at(answer, "age_ms") / 1000);
    }
    json_array_foreach(field_array(answer, "facts"), i, fact)
    {
        if (!text_equal(group, text_at(fact, "group"))) put_safe_line(s->out, "", text_at(fact, "group"));
        group = text_at(fact, "group");
        fprintf(s->out, "  %-22s", text_at(fact, "label"));
        put_safe_line(s->out, "  ", text_at(fact, "text"));
    }
}
