/* The list of `regent cluster check` as JSON and as text. */
#ifndef REGENT_CMD_FINDINGS_H
#define REGENT_CMD_FINDINGS_H

#include "cmd/regent/render/render.h"
#include "cmd/regent/survey.h"

/* All findings, those that hinder a failover first: "findings" of `cluster check --json`. */
json_t *findings_json(const struct looked *looked);

/* How many need an operator; 'only_hindering': and hinder a failover. */
unsigned findings_count(json_t *findings, bool only_hindering);
/* True when the master would accept writes after a restart. */
bool findings_boot_open(json_t *findings);

/* As text, each line behind 'prefix' ("# " inside a cluster file). 'only_hindering': those that need an operator and
 * hinder a failover, no others. */
void render_findings(const struct style *s, json_t *findings, const char *prefix, bool only_hindering);

#endif
