/* Whether a message is one for the scripts of another program, and how the hook ends: adapter.h. */
#include "cmd/regent-notify/adapter.h"

#include <glob.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>

#include "config/foreign/placeholders.h"
#include "lib/subprocess.h"

bool adapter_is_listed(const char *list, const char *name)
{
    for (const char *p = list; *p != '\0'; p += strspn(p, ",")) {
        size_t n = strcspn(p, ",");
        if (n == strlen(name) && strncmp(p, name, n) == 0) return true;
        p += n;
    }
    return false;
}

static enum notify_exit pass_over(const char *why)
{
    printf("nothing is run: %s\n", why);
    return NOTIFY_SENT;
}

/* Only a path at the start can be judged without running the command. */
static bool can_start(const char *key, json_t *command)
{
    char program[PATH_MAX];
    struct err e = {0};
    const char *text = json_is_string(command) ? json_string_value(command) : "";
    text += strspn(text, " \t\n");
    TEXT_FORMAT(program, "%.*s", (int)strcspn(text, " \t\n;&|<>"), text);
    if (program[0] != '/' || !placeholders_is_plain(program) || subprocess_check(program, true, &e) == 0) return true;
    (void)notify_fail(NOTIFY_USAGE, "%s: %s", key, e.text);
    return false;
}

static enum notify_exit list_scripts(const struct foreign *f)
{
    bool is_mha = f->tool == FOREIGN_MHA;
    const struct foreign_key *runs_first = foreign_find(f, is_mha ? MHA_DEFAULTS : "",
                                                        is_mha ? "init_conf_load_script" : "ProcessesShellCommand");
    bool is_well = runs_first == NULL || can_start(runs_first->name, runs_first->value);
    for (const char *const *name = foreign_script_keys(f->tool); *name != NULL; name++) {
        bool is_set = false;
        for (const struct foreign_key *key = f->keys; key < f->keys + f->keys_n; key++) {
            if (foreign_find(f, key->section, *name) != key) continue;
            is_set |= json_array_size(key->value) + json_string_length(key->value) > 0;
            is_well &= can_start(*name, key->value);
            for (size_t i = 0; i < json_array_size(key->value); i++)
                is_well &= can_start(*name, json_array_get(key->value, i));
        }
        printf("%s: %s\n", *name, is_set ? "set" : "not set");
    }
    return is_well ? pass_over("this is a test") : NOTIFY_USAGE;
}

static enum notify_exit run_scripts(struct adapter *a)
{
    const char *at = text_at(a->message, "at"), *old_host = text_at(a->message, "old_master_host");
    const char *host = text_at(a->message, "master_host");
    a->is_before = text_equal(at, "pre-failover") || text_equal(at, "pre-switchover");
    a->is_switchover = text_equal(at, "pre-switchover") || text_equal(at, "post-switchover");
    a->is_done = text_equal(text_at(a->message, "result"), "done");
    bool is_after = text_equal(at, "post-failover") || text_equal(at, "post-switchover");
    if (!is_after && (!a->is_before || a->file.tool == FOREIGN_MHA)) {
        return notify_fail(NOTIFY_USAGE, "%s has no scripts at \"%s\": regent cluster import prints the right hooks",
                           foreign_tool_name(a->file.tool), at);
    }
    if (old_host[0] == '\0' || (a->is_done && host[0] == '\0'))
        return notify_fail(NOTIFY_USAGE, "the old or the new master is not known: move the clients yourself");
    /* A late run: the scripts would take the present master out of service. */
    bool has_same_port = number_at(a->message, "old_master_port") == number_at(a->message, "master_port");
    a->has_other_master = host[0] != '\0' && !(text_equal(old_host, host) && has_same_port);
    if (a->is_done && !a->has_other_master) return pass_over("the old master is master again");
    if (a->file.tool == FOREIGN_MHA) adapt_mha(a);
    else adapt_orchestrator(a);
    if (a->failure.code != 0)
        return notify_fail(a->is_before && !a->is_veto ? NOTIFY_NO_VETO : NOTIFY_FAILED, "%s", a->failure.text);
    printf("commands run: %u", a->started_n);
    if (a->spared != NULL) printf("; the old master is not shut down: %s", a->spared);
    putchar('\n');
    return NOTIFY_SENT;
}

/* A file that cannot be read ends with NOTIFY_USAGE, because NOTIFY_FAILED would veto every failover. */
static enum notify_exit adapt_file(enum foreign_tool tool, const struct notify_options *o, json_t *message,
                                   const char *path)
{
    static struct adapter a;
    struct err e = {0};
    a.path = path;
    a.domain = o->domain != NULL ? o->domain : "";
    a.message = message;
    enum notify_exit code;
    if (foreign_read(&a.file, a.path, o->global, &e) != 0) code = notify_fail(NOTIFY_USAGE, "%s", e.text);
    else if (a.file.tool == tool) code = o->test ? list_scripts(&a.file) : run_scripts(&a);
    else code = notify_fail(NOTIFY_USAGE, "%s is for regent-notify %s", a.path, foreign_tool_name(a.file.tool));
    foreign_free(&a.file);
    return code;
}

static bool try_file(const struct notify_options *o, json_t *message, const char *path)
{
    printf("%s:\n", path);
    return adapt_file(FOREIGN_MHA, o, message, path) == NOTIFY_SENT;
}

/* The files of the clusters that are named; without names, all. */
static enum notify_exit try_folder(const struct notify_options *o, json_t *message)
{
    char path[PATH_MAX];
    glob_t found;
    bool is_well = true;
    TEXT_FORMAT(path, "%s/*.cnf", o->config);
    if (o->cluster == NULL) {
        if (glob(path, 0, NULL, &found) != 0) return notify_fail(NOTIFY_USAGE, "%s has no file *.cnf", o->config);
        for (size_t i = 0; i < found.gl_pathc; i++) is_well &= try_file(o, message, found.gl_pathv[i]);
        globfree(&found);
    }
    for (const char *p = o->cluster; p != NULL && *p != '\0'; p += strspn(p, ",")) {
        size_t n = strcspn(p, ",");
        TEXT_FORMAT(path, "%s/%.*s.cnf", o->config, (int)n, p);
        is_well &= try_file(o, message, path);
        p += n;
    }
    return is_well ? NOTIFY_SENT : NOTIFY_USAGE;
}

enum notify_exit notify_adapt(enum foreign_tool tool, const struct notify_options *o, json_t *message)
{
    char in_folder[PATH_MAX];
    const char *cluster = text_at(message, "cluster");
    struct stat st;
    if (o->config == NULL) return notify_fail(NOTIFY_USAGE, "--config FILE is missing");
    bool is_folder = tool == FOREIGN_MHA && stat(o->config, &st) == 0 && S_ISDIR(st.st_mode);
    if (o->test) return is_folder ? try_folder(o, message) : adapt_file(tool, o, message, o->config);
    if (tool == FOREIGN_MHA && !is_folder && o->cluster == NULL)
        return notify_fail(NOTIFY_USAGE, "--cluster NAME is missing: a file of MHA is for one cluster");
    if (o->cluster != NULL && !adapter_is_listed(o->cluster, cluster)) return pass_over("it is another cluster");
    TEXT_FORMAT(in_folder, "%s/%s.cnf", o->config, cluster);
    return adapt_file(tool, o, message, is_folder ? in_folder : o->config);
}
