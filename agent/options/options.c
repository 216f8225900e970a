/* The loop's part in the declared options: one process keeps an order, then the option file is placed, then another
 * compares the server, again and again. The loop waits for neither: it renews the virtual IP. A cluster that declares
 * no options costs nothing. */
#include <string.h>
#include <unistd.h>

#include "agent/agent_private.h"
#include "agent/options/compare.h"
#include "agent/options/kept.h"
#include "lib/clock.h"

enum { COMPARE_MS = 5000, UNREAD_MS = 500, RETRY_MS = 60000 };

static void report(struct agent *a, const struct host_options *found)
{
    struct host_options *r = &a->report.options;
    a->has_news |= !r->is_known || !text_equal(r->text, found->text);
    *r = *found;
    r->is_known = true;
    r->change = number_at(a->options.kept, "change");
    r->phase = (enum host_options_phase)number_at(a->options.kept, "phase");
}

static void begin_anew(struct agent *a)
{
    subprocess_cancel(a->options.comparer);
    a->options.comparer = 0;
    a->options.compare_at = MONO_NEVER;
    a->report.options = (struct host_options){0};
}

void options_load(struct agent *a)
{
    json_decref(a->options.kept);
    a->options.kept = kept_load(&a->site);
}

void options_take(struct agent *a, const struct host_order *order)
{
    struct options_watch *o = &a->options;
    bool may_retry = order->options.phase != HOST_OPTIONS_TRIAL && !mono_before(clock_mono(), o->retry_at);
    bool retries = may_retry && text_at(o->kept, "problem")[0] != '\0';
    if (order->flavour == fsm_flavour_none || o->updater != 0) return;
    if (kept_is_current(o->kept, &a->site, &order->options) && !retries) return;
    begin_anew(a);
    o->order = order->options;
    o->retry_at = mono_add_ms(clock_mono(), RETRY_MS);
    pid_t pid = agent_fork(a);
    if (pid == 0) _exit(!kept_update(o->kept, &a->site, &o->order));
    if (pid > 0) o->updater = pid;
}

static void end_update(struct agent *a, int status)
{
    struct options_watch *o = &a->options;
    o->updater = 0;
    options_load(a);
    if (status != 0) kept_note_order(o->kept, &a->site, &o->order, "the agent cannot keep them: see its log");
    a->site_at = MONO_NEVER; /* The updater may have found another version. */
    a->is_placed = false;
    a->has_news = true;
}

static const char *find_problem(const struct agent *a)
{
    const char *problem = text_at(a->options.kept, "problem");
    return problem[0] == '\0' && a->is_placed ? a->place_error.text : problem;
}

void options_run(struct agent *a)
{
    struct options_watch *o = &a->options;
    uint64_t phase = number_at(o->kept, "phase");
    if (o->updater != 0) return;
    if (a->report.options.has_failed) return; /* Until the leader has ended that trial. */
    if (phase == HOST_OPTIONS_DECLARED && text_at(o->kept, "asked")[0] == '\0') return;
    if (find_problem(a)[0] != '\0') {
        struct host_options found = {.has_failed = phase == HOST_OPTIONS_TRIAL};
        TEXT_COPY_MARKED(found.text, find_problem(a));
        report(a, &found);
        return;
    }
    if (o->comparer != 0) return;
    if (a->order.flavour == fsm_flavour_none) return; /* The server may have been removed, and is then its owner's. */
    if (o->mysqld.started != a->mysqld.started) begin_anew(a);
    o->mysqld = a->mysqld;
    /* These jobs stop the server, or start it with options of their own. */
    bool is_in_job = a->order.kind == JOB_START || a->order.kind == JOB_STOP || a->order.kind == JOB_REBUILD;
    if (!a->is_placed || is_in_job || a->mysqld.pid <= 0 || mono_before(clock_mono(), o->compare_at)) return;
    pid_t pid = agent_fork(a);
    if (pid == 0) _exit(!compare_kept(&a->site, a->mysqld, o->kept, &a->shared->options));
    if (pid > 0) o->comparer = pid;
}

static void end_comparison(struct agent *a, int status)
{
    a->options.comparer = 0;
    a->options.compare_at = mono_add_ms(clock_mono(), status == 0 ? COMPARE_MS : UNREAD_MS);
    if (status == 0) report(a, &a->shared->options);
}

bool options_ended(struct agent *a, pid_t pid, int status)
{
    if (pid == a->options.updater) end_update(a, status);
    else if (pid == a->options.comparer) end_comparison(a, status);
    else return false;
    return true;
}
