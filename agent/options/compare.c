/* The running server and its declared options: compare.h.
 *
 * STATE_DIR/options-set has what the server cannot tell:
 *   done     for which order and which process the values were last set
 *   rounded  for "NAME=VALUE", what the server has made of that
 *   before   the values that the trial 'change' has found; they may have been set by hand, so no file has them
 *   pending  those that any trial has failed to put back into this process, since they need a restart */
#include "agent/options/compare.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "agent/options/help.h"
#include "agent/options/kept.h"
#include "agent/options/variable.h"
#include "agent/role.h"
#include "fsm/options_list.h"
#include "model/settable.h"

#define NOTES "options-set"

/* A value may be limited by one that is set after it, as innodb_io_capacity is by innodb_io_capacity_max. */
enum { PASSES_N = 2, ROUNDED_MAX = 256 };

struct comparison {
    struct session session;
    struct variable v;
    struct mysqld mysqld;
    const char *lines;
    json_t *notes, *rounded, *before, *pending;
    bool has_started_with_lines;
    bool is_first; /* Of this process. Later, what overrode an option at its start may be gone. */
    bool has_set;  /* A value was sent to the server. */
    bool needs_restart;
    struct text text;
};

static json_t *part_of(json_t *notes, const char *key)
{
    if (!json_is_object(json_object_get(notes, key))) set_at(notes, key, json_object());
    return json_object_get(notes, key);
}

static int begin(struct comparison *c, const struct site *site, struct err *e)
{
    c->v = (struct variable){.site = site, .session = &c->session};
    c->notes = kept_read(site, NOTES);
    c->rounded = part_of(c->notes, "rounded");
    c->before = part_of(c->notes, "before");
    c->pending = part_of(c->notes, "pending");
    return local_open(&c->session, &site->login, e);
}

static void end(struct comparison *c)
{
    text_mark_cut(&c->text);
    session_close(&c->session);
    session_forget(&c->session);
    json_decref(c->notes);
}

/* Valid until the next call. */
static const char *rounded_key(const struct comparison *c, const char *value)
{
    static char key[FSM_NAME_SIZE + VARIABLE_VALUE_SIZE];
    TEXT_FORMAT(key, "%s=%s", c->v.option, value != NULL ? value : "");
    return key;
}

static bool has_value(const struct comparison *c, const char *value)
{
    const char *rounded = json_string_value(json_object_get(c->rounded, rounded_key(c, value)));
    return variable_is(&c->v, value) || (rounded != NULL && variable_is(&c->v, rounded));
}

/* The server has just been given 'value'. */
static int note_result(struct comparison *c, const char *value, struct err *e)
{
    if (variable_is(&c->v, value)) return 0;
    if (value != NULL && fsm_options_has(c->lines, c->v.option) && help_is_cut(value, c->v.value)) {
        return err_set(e, -ERANGE, "the server limits %s to %.40s", c->v.option, c->v.value);
    }
    if (json_object_size(c->rounded) >= ROUNDED_MAX) json_object_clear(c->rounded);
    (void)json_object_set_new(c->rounded, rounded_key(c, value), json_string(c->v.value));
    return 0;
}

static void add_finding(struct comparison *c, const char *finding)
{
    text_addf(&c->text, "%s%s", c->text.len > 0 ? "; " : "", finding);
}

static const char *spell(const char *value)
{
    return value == NULL ? "its default" : value[0] != '\0' ? value : "empty";
}

static void add_restart(struct comparison *c, const char *value)
{
    if (!variable_needs_restart(&c->v, value)) return;
    c->needs_restart = true;
    text_add(&c->text, " (by a restart)");
}

/* For the status, where all share one sentence. */
static void add_difference(struct comparison *c, const char *value)
{
    char now[48], wanted[48];
    TEXT_COPY_MARKED(now, spell(c->v.value));
    TEXT_COPY_MARKED(wanted, spell(value));
    add_finding(c, PATH("%s is %s, and should be %s", c->v.option, now, wanted));
    add_restart(c, value);
}

static int read_variable(struct comparison *c, const char *option, struct err *e)
{
    c->v.option = option;
    int rv = variable_read(&c->v, e);
    return rv != 0 || !fsm_options_has(c->lines, option) ? rv : variable_check_origin(&c->v, c->mysqld.pid, e);
}

/* The server would take it, and be killed when it has filled the memory. */
static int check_memory(const char *option, const char *value, struct err *e)
{
    unsigned long long bytes = (unsigned long long)sysconf(_SC_PHYS_PAGES) * (unsigned long long)getpagesize();
    if (!text_equal(option, "innodb_buffer_pool_size") || value == NULL || strtoull(value, NULL, 10) < bytes) return 0;
    return err_set(e, -ENOMEM, "innodb_buffer_pool_size is more than the %llu MiB of its host", bytes >> 20);
}

/* Appliers and open sessions keep the old value, and a relay log has statements from before: no order is safe. */
static int check_log_format(const struct comparison *c, struct err *e)
{
    struct variable format = {.site = c->v.site, .session = c->v.session, .option = "binlog_format"};
    if (!settable_changes_statements(c->v.option)) return 0;
    int rv = variable_read(&format, e);
    if (rv != 0 || variable_is(&format, "ROW")) return rv;
    return err_set(e, -EPERM, "with binlog_format %s, a change of %s can give replicas other rows than the master: "
                              "use ROW first, and let the clients reconnect", format.value, c->v.option);
}

/* --- what is kept --- */

static int note_before(struct comparison *c, json_t *kept, struct err *e)
{
    json_t *value;
    if (json_equal(json_object_get(c->notes, "change"), json_object_get(kept, "change"))) return 0;
    json_object_clear(c->before);
    json_object_foreach(json_object_get(kept, "values"), c->v.option, value)
    {
        if (variable_read(&c->v, e) != 0) return e->code;
        (void)json_object_set_new(c->before, c->v.option, json_string(c->v.value));
    }
    set_at(c->notes, "change", json_incref(json_object_get(kept, "change")));
    return kept_write(c->v.site, NOTES, c->notes, e);
}

static int set_one(struct comparison *c, const char *value, struct err *e)
{
    if (variable_is(&c->v, value)) return 0;
    if (variable_is_of_appliers(&c->v)) return 0; /* A plan may have changed it for a moment. */
    if (variable_needs_restart(&c->v, value))
        return c->has_started_with_lines && c->is_first ? note_result(c, value, e) : 0;
    int rv = check_memory(c->v.option, value, e);
    if (rv != 0) return rv;
    c->has_set = true;
    rv = variable_set(&c->v, value, e);
    return rv != 0 ? rv : note_result(c, value, e);
}

/* 'e' gets the last failure of the last pass. */
static void set_all(struct comparison *c, json_t *values, struct err *e)
{
    const char *option;
    json_t *value;
    for (unsigned pass = 0; pass < PASSES_N; pass++) {
        *e = (struct err){0};
        json_object_foreach(values, option, value)
        {
            if (read_variable(c, option, e) == 0) (void)set_one(c, json_string_value(value), e);
            /* It may have crashed of that value, and must not get it again. */
            if (!mysqld_runs(c->mysqld)) return;
        }
    }
}

/* Only those are left in 'before' that wait for a restart. */
static void undo(struct comparison *c, json_t *before)
{
    struct err unused = {0};
    json_t *value;
    void *next;
    for (unsigned pass = 0; pass <= PASSES_N; pass++) {
        json_object_foreach_safe(before, next, c->v.option, value)
        {
            const char *old = json_string_value(value);
            if (variable_read(&c->v, &unused) != 0) continue;
            if (variable_is(&c->v, old)) (void)json_object_del(before, c->v.option);
            else if (!variable_needs_restart(&c->v, old)) (void)!variable_set(&c->v, old, &unused);
        }
    }
}

/* A value may let no one in, as max_connections does below the number of clients. Only the session that has set it can
 * take it back then, so that cannot wait for the leader's order. */
static void undo_if_locked_out(struct comparison *c, struct err *e)
{
    struct session other;
    struct err unused = {0};
    if (local_open(&other, &c->v.site->login, &unused) != 0) {
        json_t *before = json_copy(c->before); /* A restarted agent repeats the trial, and needs them again. */
        (void)err_set(e, -EBUSY, "it takes no new session with these values: %s", other.error);
        undo(c, before);
        json_decref(before);
    }
    session_close(&other);
    session_forget(&other);
}

static void find_differences(struct comparison *c, json_t *values)
{
    const char *option;
    json_t *value;
    json_object_foreach(values, option, value)
    {
        struct err e = {0};
        if (read_variable(c, option, &e) != 0) add_finding(c, e.text);
        else if (!has_value(c, json_string_value(value))) add_difference(c, json_string_value(value));
    }
}

static void set_kept(struct comparison *c, json_t *kept, struct err *e)
{
    uint64_t phase = number_at(kept, "phase");
    bool has_tried = json_equal(json_object_get(c->notes, "change"), json_object_get(kept, "change"));
    if (c->is_first) json_object_clear(c->pending);
    if (phase == HOST_OPTIONS_UNDO && has_tried && !c->has_started_with_lines) {
        undo(c, c->before);
        (void)json_object_update_missing(c->pending, c->before);
        return;
    }
    if (phase != HOST_OPTIONS_TRIAL) json_object_clear(c->before);
    else if (note_before(c, kept, e) != 0) return;
    set_all(c, json_object_get(kept, "values"), e);
    if (phase == HOST_OPTIONS_TRIAL && c->has_set && mysqld_runs(c->mysqld)) undo_if_locked_out(c, e);
}

bool compare_kept(const struct site *site, struct mysqld mysqld, json_t *kept, struct host_options *found)
{
    *found = (struct host_options){0};
    struct comparison c = {.mysqld = mysqld, .lines = text_at(kept, "lines"), .text = TEXT_ON(found->text)};
    struct err e = {0};
    json_t *done = json_pack("[O, I]", kept, (json_int_t)mysqld.started);
    json_t *values = json_object();
    c.has_started_with_lines = number_at(kept, "older_mysqld") != mysqld.started;
    bool is_read = begin(&c, site, &e) == 0;
    c.is_first = !json_equal(json_array_get(done, 1), json_array_get(json_object_get(c.notes, "done"), 1));
    if (is_read && !json_equal(done, json_object_get(c.notes, "done"))) {
        set_kept(&c, kept, &e);
        found->has_failed = e.code != 0 && number_at(kept, "phase") == HOST_OPTIONS_TRIAL;
        if (!found->has_failed) set_at(c.notes, "done", json_incref(done));
        if (kept_write(site, NOTES, c.notes, &e) != 0 || found->has_failed) add_finding(&c, e.text);
    }
    /* In a trial they would cause a restart that its dry run has not announced. */
    if (number_at(kept, "phase") != HOST_OPTIONS_TRIAL) (void)json_object_update(values, c.pending);
    (void)json_object_update(values, json_object_get(kept, "values"));
    if (is_read && !found->has_failed) {
        find_differences(&c, values);
        found->needs_restart = c.needs_restart;
        is_read = session_askf(&c.session, "DO 0"); /* Else the findings are those of a server that has ended. */
    }
    json_decref(values);
    json_decref(done);
    end(&c);
    return is_read;
}

/* --- what is wanted --- */

static void add_change(struct comparison *c, const char *value)
{
    text_addf(&c->text, "%s is %s, and becomes %s", c->v.option, spell(c->v.value), spell(value));
    add_restart(c, value);
    text_add(&c->text, "\n");
}

int compare_wanted(const struct site *site, const char *wanted, struct host_answer *answer, struct err *e)
{
    struct comparison c = {.mysqld = mysqld_find(site), .lines = wanted, .text = TEXT_ON(answer->outcome)};
    const char *option;
    if (role_has_problem(site, false, e)) return e->code;
    json_t *value, *kept = kept_load(site), *values = help_evaluate(site, text_at(kept, "lines"), wanted, true, e);
    json_decref(kept);
    if (values == NULL) return e->code;
    int rv = begin(&c, site, e);
    json_object_foreach(values, option, value)
    {
        const char *text = json_string_value(value);
        if (rv == 0) rv = check_memory(option, text, e);
        if (rv == 0) rv = read_variable(&c, option, e);
        if (rv != 0 || has_value(&c, text)) continue;
        rv = check_log_format(&c, e);
        if (rv == 0) add_change(&c, text);
    }
    answer->needs_restart = c.needs_restart;
    json_decref(values);
    end(&c);
    return rv;
}
