/* Text for people, made of the managers' JSON. Each function writes to one stream and needs no network, so that tests
 * call it with JSON by hand. JSON of another version may lack a key: then its field stays empty. */
#ifndef REGENT_CMD_RENDER_H
#define REGENT_CMD_RENDER_H

#include <jansson.h>
#include <stdio.h>

#include "lib/base/text.h"
#include "lib/json.h"

#define RUNBOOK_PAGE "docs/operate/runbook.md"

struct style {
    FILE *out;
    bool colour;
};

/* stdout; colours on a terminal, unless NO_COLOR is set. */
struct style style_stdout(void);

/* Every cluster with its servers as tables; the answer of `regent --json status`. */
void render_status(const struct style *s, json_t *status);
void render_topology(const struct style *s, json_t *status);
void render_event(const struct style *s, json_t *event, bool is_verbose);
void render_explain(const struct style *s, json_t *explain);
void render_whatif(const struct style *s, json_t *answer);
void render_plans(const struct style *s, json_t *plans);
void render_plan(const struct style *s, json_t *plan);
void render_members(const struct style *s, json_t *members);
/* The unused tokens in the same answer; 'now' (ISO, as the managers write times) decides which have expired. */
void render_tokens(const struct style *s, json_t *members, const char *now);
/* The certificates that a CA issued, as in `regent --json pki show`. */
void render_pki(const struct style *s, json_t *pki);
/* As a cluster file. Returns false when the JSON is no declaration. */
bool render_declaration(const struct style *s, json_t *declaration);
/* The answer of `regent --json ring status`, as a table and as a drawing; one of its channels as a channel file. */
void render_channels(const struct style *s, json_t *ring);
void render_ring(const struct style *s, json_t *ring);
void render_channel(const struct style *s, json_t *channel);
/* The parts of a dry run of `regent channel`. */
void render_ring_findings(const struct style *s, json_t *dry);
void render_ring_steps(const struct style *s, json_t *dry, bool with_sql);
/* The answer of `regent --json agent list`. */
void render_agents(const struct style *s, json_t *agents);
void render_backups(const struct style *s, json_t *agents);
/* The job and the problems of one server of that answer, or of a status. */
void render_agent_lines(const struct style *s, json_t *server, const char *name);
/* Only the job. */
void render_job_line(const struct style *s, json_t *server, const char *name);
/* What a store can restore. 'store' may be NULL. */
void render_store_lines(const struct style *s, json_t *store);
/* Appends a job under that name, with its step and, behind a comma, its progress. */
void describe_job(json_t *job, const char *name, struct text *t);
/* The answers of `regent --json alarm list` and `history`. */
void render_alarms(const struct style *s, json_t *alarms);
void render_history(const struct style *s, json_t *history);
/* The answer of `regent --json limits show`. */
void render_limits(const struct style *s, json_t *limits);
/* The answer of `regent --json verification show`. */
void render_verification(const struct style *s, json_t *verification);
/* A status as the old scripts repl-status and status print it. */
void render_repl_status(const struct style *s, json_t *status);
void render_host_status(const struct style *s, json_t *status);

/* ---- for the renderers ---- */

/* The text, number as text or "" at 'key'; borrowed from the JSON or from a small ring of static buffers (16). */
const char *field(json_t *object, const char *key);
const char *cell_of(json_t *object, const char *key); /* As field(); "-" for what is not known. */
json_t *field_array(json_t *object, const char *key); /* Borrowed; an empty array when missing. */
/* Names of an array with commas, or "none". In the same ring. */
const char *field_names(json_t *object, const char *key);
/* Writes 's' without control characters, which a server's error text could smuggle to the terminal. */
void put_safe(FILE *out, const char *s);
/* One line: 'first' is ours, 'text' may be a server's. */
void put_safe_line(FILE *out, const char *first, const char *text);
/* Prints each string of an array behind 'first'. */
void print_lines(FILE *out, const char *first, json_t *lines);
/* A GTID position for a table: a long one is cut behind its first domains, and says how many more. Of a MySQL set the
 * part that moves is shown: that of the master of 'cluster'. In the same ring. */
const char *field_position(json_t *object, const char *key, json_t *cluster);
/* "2026-11-21 02:08:03.123 UTC" of an ISO time; "" of "". In the same ring. */
const char *short_time(const char *iso);
const char *time_to_second(const char *iso);
/* The escape sequence for a state or health word, and the one that ends it; "" without colours. */
const char *colour_of(const struct style *s, const char *word);
const char *colour_end(const struct style *s);
/* The name that libsmartcols knows for it, or NULL. */
const char *colour_name(const struct style *s, const char *word);

struct libscols_table;
struct libscols_line;
/* A table with these column names (NULL-terminated list; one that begins with '>' is aligned right; one that begins
 * with '|' carries a tree). Memory failure is MUST. */
struct libscols_table *table_new(const struct style *s, const char *const *columns);
struct libscols_line *table_line(struct libscols_table *t, struct libscols_line *parent, const char *const *cells);
/* Appends a column with the value at 'key' of each of 'rows', one for each line of the table, if any row has one. */
void table_add_optional(struct libscols_table *t, const char *column, json_t *rows, const char *key);
/* Gives a cell the colour of a state or health word. */
void colour_cell(const struct style *s, struct libscols_line *line, size_t column, const char *word);
/* Prints with 'indent' spaces before each line, and releases the table. */
void table_print(const struct style *s, struct libscols_table *t, unsigned indent);

#endif
