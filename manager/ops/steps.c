/* The codes of the steps of a dry run: steps.h. The API adds them last, so also for an older leader. */
#include "manager/ops/steps.h"

#include <string.h>

#include "lib/base/text.h"
#include "plan/dry_run.h"

static const struct {
    const char *code, *label;
} labels[] = {
    {"warning", DRY_WARNING},
    {"loss_accepted", DRY_LOSS_ACCEPTED},
    {"refused", DRY_REFUSED},
#define X(name) {#name, DRY_STEP(name)}, {#name, #name ": "}, /* An older leader writes the code itself. */
    DRY_STEPS(X)
#undef X
};

static json_t *describe(const char *line)
{
    for (size_t i = 0; i < ARRAY_LEN(labels); i++) {
        size_t len = strlen(labels[i].label);
        if (strncmp(line, labels[i].label, len) != 0) continue;
        return json_pack("{s:s, s:s, s:s}", "code", labels[i].code, "label", labels[i].label, "text", line + len);
    }
    return json_pack("{s:n, s:s, s:s}", "code", "label", "", "text", line);
}

void steps_add_details(json_t *answer)
{
    if (!json_is_true(json_object_get(answer, "dry_run"))) return;
    json_t *details = json_array(), *step;
    size_t i;
    json_array_foreach(json_object_get(answer, "steps"), i, step)
    {
        if (json_is_string(step)) MUST(json_array_append_new(details, describe(json_string_value(step))) == 0);
    }
    MUST(json_object_set_new(answer, "step_details", details) == 0);
}
