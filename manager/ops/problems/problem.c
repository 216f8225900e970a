/* One problem: its texts, and lists of them as JSON. problem.h, private.h. */
#include <stdarg.h>
#include <stdio.h>

#include "manager/ops/problems/private.h"
#include "manager/ops/report_private.h"

const struct problem_row problem_rows[PROBLEM_CODES_N] = {
#define PROBLEM(id, code, severity, alarm, runbook, title) [PROBLEM_##id] = {code, runbook, title, SEVERITY_##severity},
#include "manager/ops/problems/codes.h"
};

static void format_marked(char *to, size_t size, const char *format, va_list args) REGENT_PRINTF(3, 0);

static void format_marked(char *to, size_t size, const char *format, va_list args)
{
    char whole[REPORT_TEXT_SIZE + 1];
    (void)vsnprintf(whole, sizeof(whole), format, args);
    text_copy_marked(to, size, whole);
}

void problem_clear(struct problem *p, const char *subject)
{
    p->code = PROBLEM_none;
    p->subject = subject;
    p->what[0] = p->doing[0] = p->next[0] = p->command[0] = '\0';
    p->operation = NULL;
    p->is_operation_on_subject = false;
}

void problem_is(struct problem *p, enum problem_code code, const char *format, ...)
{
    va_list args;
    problem_clear(p, p->subject);
    p->code = code;
    va_start(args, format);
    format_marked(p->what, sizeof(p->what), format, args);
    va_end(args);
}

void problem_doing(struct problem *p, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    format_marked(p->doing, sizeof(p->doing), format, args);
    va_end(args);
}

void problem_next(struct problem *p, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    format_marked(p->next, sizeof(p->next), format, args);
    va_end(args);
    p->command[0] = '\0';
    p->operation = NULL;
}

void problem_offer(struct problem *p, const char *operation, const struct fsm_cluster *cluster)
{
    TEXT_FORMAT(p->command, "regent %s %s", operation, cluster->name);
    p->operation = operation;
    p->is_operation_on_subject = false;
}

void problem_advise_resume(struct problem *p, const char *next, const struct fsm_cluster *cluster)
{
    bool is_in_maintenance = fsm_window_runs(&cluster->window);
    problem_next(p, "%s", is_in_maintenance ? "End the maintenance of the cluster when the work is done." : next);
    problem_offer(p, is_in_maintenance ? "maintenance off" : "cluster resume", cluster);
}

void problem_offer_on_subject(struct problem *p, const char *operation, const struct fsm_cluster *cluster)
{
    TEXT_FORMAT(p->command, "regent %s %s %s", operation, cluster->name, p->subject);
    p->operation = operation;
    p->is_operation_on_subject = true;
}

void problem_refer(struct problem *p, const char *next, const struct fsm_cluster *cluster)
{
    problem_next(p, "%s", next);
    problem_offer(p, "explain", cluster);
}

void problem_quote(struct problem *p, enum problem_code code, const char *finding)
{
    problem_is(p, code, "%s%s%s.", p->subject, p->subject[0] != '\0' ? ": " : "", finding);
    problem_doing(p, "Regent keeps checking, and notices when it is corrected.");
    problem_next(p, STEP_IS_IN_FINDING);
}

void problem_describe(const struct problem *p, struct text *text)
{
    text_addf(text, "%s %s ", p->what, p->doing);
    if (p->next[0] == '\0') text_add(text, "Nothing to do.");
    else text_addf(text, "Next: %s", p->next);
    if (p->command[0] != '\0') text_addf(text, " Run: %s", p->command);
    text_mark_cut(text);
}

/* ---- JSON ---- */

struct lists {
    const struct fsm_cluster *cluster; /* NULL: of the group. */
    json_t *by_severity[SEVERITIES_N];
};

static json_t *action_of(const struct problem *p)
{
    if (p->operation == NULL) return json_null();
    json_t *out = json_object();
    put_string(out, "operation", p->operation);
    put_name(out, "server", p->is_operation_on_subject ? p->subject : NULL);
    return out;
}

static void add_json(void *arg, const struct problem *p)
{
    static const char *const severities[SEVERITIES_N] = {"critical", "warning", "info"};
    struct lists *lists = arg;
    const struct problem_row *row = &problem_rows[p->code];
    bool is_of_server = lists->cluster != NULL && p->code != PROBLEM_CHANNEL;
    json_t *out = json_object();
    put_string(out, "code", row->code);
    put_string(out, "severity", severities[row->severity]);
    put_name(out, "server", is_of_server ? p->subject : NULL);
    put_string(out, "what", p->what);
    put_string(out, "doing", p->doing);
    put_name(out, "next", p->next);
    put_name(out, "command", p->command);
    set_at(out, "action", action_of(p));
    put_string(out, "runbook", row->runbook);
    if (lists->by_severity[row->severity] == NULL) lists->by_severity[row->severity] = json_array();
    push(lists->by_severity[row->severity], out);
}

static json_t *join(struct lists *lists)
{
    json_t *all = json_array();
    for (unsigned i = 0; i < SEVERITIES_N; i++) {
        if (lists->by_severity[i] != NULL) MUST(json_array_extend(all, lists->by_severity[i]) == 0);
        json_decref(lists->by_severity[i]);
    }
    return all;
}

json_t *problems_cluster_json(const struct report_cluster *c, uint64_t quiet_events_n)
{
    struct lists lists = {.cluster = c->cluster};
    const struct problem_search search = {.found = add_json, .arg = &lists, .quiet_events_n = quiet_events_n,
                                          .lag_max_ms = c->node != NULL ? c->node->lag_max_ms : 0};
    problems_of_cluster(&search, c);
    return join(&lists);
}

json_t *problems_group_json(const struct answer_world *w)
{
    struct lists lists = {0};
    problems_of_group(&(struct problem_search){.found = add_json, .arg = &lists}, w);
    return join(&lists);
}
