/* The list of `regent cluster check` as JSON and as text. */
#ifndef REGENT_CMD_FINDINGS_H
#define REGENT_CMD_FINDINGS_H

#include "cmd/regent/render/render.h"
#include "cmd/regent/survey.h"

enum findings_group {
    FINDINGS_BLOCKING,
    FINDINGS_ADVICE,
    FINDINGS_REGENT,
    FINDINGS_UNKNOWN,
    FINDINGS_OK,
    FINDINGS_GROUPS_N
};

/* All findings, in the order of their groups: "findings" of `cluster check --json`. */
json_t *findings_json(const struct looked *looked);

/* Those of one group, as a new array; their number. */
json_t *findings_of_group(json_t *findings, enum findings_group group);
unsigned findings_count(json_t *findings, enum findings_group group);
/* True when 'point' needs an operator on some server. */
bool findings_need(json_t *findings, const char *point);

/* As text, without what is in order. Each line stands behind 'prefix' ("# " inside a cluster file). */
void render_findings(const struct style *s, json_t *findings, const char *prefix, bool only_blocking);

#endif
