/* The steps of a rotation on a manager's host: rotation.h. Each may be repeated, and is a short process of its own.
 *
 * It prints {error}, or {seed, accounts, fingerprint}. The seed, from which the new passwords follow, is the only state
 * of a rotation. It lies beside the manager's copy of the credentials file. */
#include <errno.h>
#include <glob.h>
#include <stdlib.h>
#include <unistd.h>

#include "cmd/regent/cluster/password.h"
#include "cmd/regent/cluster/rotation.h"
#include "cmd/regent/render/render.h"
#include "config/config.h"
#include "lib/file.h"
#include "manager/credentials.h"
#include "manager/ops/report.h"

static struct rotation_accounts known;

/* --- the accounts --- */

static int read_group(json_t *order, const char *group, struct rotation_accounts *a, struct err *e)
{
    for (unsigned i = 0; i < a->n; i++) {
        if (text_equal(a->groups[i], group)) return 0; /* Two clusters may each have a db1. */
    }
    if (a->n == ROTATION_ACCOUNTS_MAX) return err_set(e, -E2BIG, "there are more than %u accounts", a->n);
    int rv = credentials_read(&a->logins[a->n], text_at(order, "file"), group, e);
    if (rv != 0) return rv == -ENOENT ? 0 : rv;
    struct account *old = &a->old[a->n], *next = &a->next[a->n];
    (void)TEXT_COPY(a->groups[a->n], group);
    (void)TEXT_COPY(old->user, a->logins[a->n].user);
    (void)TEXT_COPY(old->password, a->logins[a->n].password);
    *next = *old;
    password_derive(text_at(order, "seed"), next->user, next->password);
    password_hash(old);
    password_hash(next);
    a->n++;
    return 0;
}

static int read_accounts(json_t *order, struct rotation_accounts *a, struct err *e)
{
    static const char *const suffixes[] = {"-control", "", "-replication"}; /* The first that exists controls. */
    char group[ACCOUNTS_GROUP_SIZE];
    json_t *cluster, *server;
    size_t c, i;
    a->n = 0;
    for (i = 0; i < ARRAY_LEN(suffixes); i++) {
        TEXT_FORMAT(group, "%s%s", text_at(order, "group"), suffixes[i]);
        if (read_group(order, group, a, e) != 0) return e->code;
    }
    if (a->n == 0) return e->code;
    json_array_foreach(field_array(order, "clusters"), c, cluster)
    {
        json_array_foreach(field_array(cluster, "servers"), i, server)
        {
            accounts_replication_group(group, text_at(order, "group"), text_at(server, "name"));
            if (read_group(order, group, a, e) != 0) return e->code;
        }
    }
    return 0;
}

static void take_fingerprint(const struct rotation_accounts *a, char fingerprint[ACCOUNTS_PASSWORD_SIZE])
{
    password_derive(a->old[0].password, "fingerprint", fingerprint);
}

/* A cluster that reaches the file by another path, or includes it, would get passwords that its servers do not have. */
static int check_other_files(json_t *order, const char *group, struct err *e)
{
    const char *file = text_at(order, "file"), *cluster;
    json_t *path;
    json_object_foreach(json_object_get(order, "other_files"), cluster, path)
    {
        int rv = db_password_is_from(json_string_value(path), group, file, e);
        if (rv == 0 || rv == -ENOENT || rv == -EACCES) continue; /* Then the manager takes a copy, which is per path. */
        if (rv < 0) return err_wrap(e, rv, "the credentials of %s may include %s, and cannot be read", cluster, file);
        return err_set(e, -EINVAL, "the credentials of %s are the same file under another path, or include it, and "
                       "would not fit its servers afterwards: declare %s for it too", cluster, file);
    }
    return 0;
}

/* The first account comes last: a file that is half done still has its fingerprint. */
static int write_files(json_t *order, const struct rotation_accounts *a, bool only_checks, struct err *e)
{
    const char *file = text_at(order, "file");
    char copy[PATH_MAX];
    int rv = 0;
    for (unsigned i = 0; i < a->n && rv == 0; i++) rv = check_other_files(order, a->groups[i], e);
    for (unsigned i = a->n; i > 0 && rv == 0; i--) {
        const char *group = a->groups[i - 1], *password = only_checks ? NULL : a->next[i - 1].password;
        rv = password_write(file, group, password, e);
        if (rv == 0 && credentials_find_copy(file, copy)) rv = password_write(copy, group, password, e);
    }
    return rv;
}

int rotation_switch_here(json_t *order, const char *fingerprint, struct err *e)
{
    char own[ACCOUNTS_PASSWORD_SIZE] = "";
    if (read_accounts(order, &known, e) == 0) take_fingerprint(&known, own);
    int rv = text_equal(own, fingerprint) ? write_files(order, &known, false, e) : 0;
    explicit_bzero(&known, sizeof known);
    return rv;
}

/* --- the seed --- */

static const char *seed_path(json_t *order)
{
    static char path[PATH_MAX];
    MUST(credentials_find_seed(text_at(order, "file"), text_at(order, "group"), path));
    return path;
}

/* Empty: no rotation is under way. */
static int read_seed(json_t *order, char seed[ACCOUNTS_PASSWORD_SIZE], struct err *e)
{
    char *text = NULL;
    size_t size;
    int rv = file_read(seed_path(order), ACCOUNTS_PASSWORD_SIZE - 1, &text, &size, e);
    (void)text_copy(seed, ACCOUNTS_PASSWORD_SIZE, rv == 0 ? text : "");
    free(text);
    return rv == -ENOENT ? 0 : rv;
}

/* --- the steps --- */

static int check(json_t *order, const struct rotation_accounts *a, struct err *e)
{
    int rv = write_files(order, a, true, e);
    return rv != 0 ? rv : rotation_check_old(order, a, e);
}

/* Of two runs that begin together, the seed of the first one stays. */
static int begin(json_t *order, const struct rotation_accounts *a, struct err *e)
{
    const char *path = seed_path(order), *seed = text_at(order, "seed");
    (void)a;
    int lock = password_lock(path, e);
    if (lock < 0) return lock;
    int rv = access(path, F_OK) == 0 ? 0 : file_write_atomic(path, seed, strlen(seed), 0600, e);
    (void)close(lock);
    return rv;
}

static int switch_files(json_t *order, const struct rotation_accounts *a, struct err *e)
{
    return write_files(order, a, false, e);
}

/* An included file may hide a password, and configuration management may have put the old one back. */
static int confirm(json_t *order, const struct rotation_accounts *a, struct err *e)
{
    for (unsigned i = 0; i < a->n; i++) {
        if (text_equal(a->old[i].password, a->next[i].password)) continue;
        return err_set(e, -EINVAL, "%s does not have the new password in [%s]", text_at(order, "file"), a->groups[i]);
    }
    return 0;
}

static int end(json_t *order, const struct rotation_accounts *a, struct err *e)
{
    (void)a;
    return unlink(seed_path(order)) == 0 || errno == ENOENT ? 0 : err_errno(e, -errno, "%s", seed_path(order));
}

static int perform(json_t *order, const char *seed, struct err *e)
{
    static const struct {
        const char *name;
        rotation_fn *run;
        bool needs_seed;
    } steps[] = {{"look", NULL, false},       {"check", check, false},        {"begin", begin, false},
                 {"add", rotation_add, true}, {"switch", switch_files, true}, {"confirm", confirm, true},
                 {"discard", rotation_discard, true}, {"end", end, false}};
    for (size_t i = 0; i < ARRAY_LEN(steps); i++) {
        if (!text_equal(steps[i].name, text_at(order, "step"))) continue;
        if (steps[i].run == NULL) return 0;
        bool is_ours = seed[0] == '\0' ? !steps[i].needs_seed : text_equal(seed, text_at(order, "seed"));
        if (!is_ours) return err_set(e, -EBUSY, "another run has begun or ended a rotation meanwhile");
        return steps[i].run(order, &known, e);
    }
    return err_set(e, -EINVAL, "this version (%s) does not know the step", REGENT_VERSION);
}

static int find_manager(json_t *order, struct config *config, struct err *e)
{
    const char *pattern = text_at(order, "config"), *name = text_at(order, "manager");
    glob_t files = {0};
    bool is_found = false;
    (void)glob(pattern, 0, NULL, &files);
    for (size_t i = 0; i < files.gl_pathc && !is_found; i++) {
        is_found = config_read(config, files.gl_pathv[i], e) == 0 && text_equal(config->node, name);
    }
    globfree(&files);
    return is_found ? 0 : err_set(e, -ENOENT, "%s is not its configuration: name that with --config", pattern);
}

int rotation_run_step(void)
{
    static struct config config;
    char seed[ACCOUNTS_PASSWORD_SIZE], fingerprint[ACCOUNTS_PASSWORD_SIZE];
    struct err e = {0};
    json_t *order = json_loadf(stdin, 0, NULL), *answer;
    int rv = find_manager(order, &config, &e);
    credentials_init(config.data_dir);
    if (rv == 0) rv = read_accounts(order, &known, &e);
    if (rv == 0) rv = read_seed(order, seed, &e);
    if (rv == 0) rv = perform(order, seed, &e);
    if (rv == 0) rv = read_seed(order, seed, &e);
    take_fingerprint(&known, fingerprint);
    if (rv != 0) answer = json_pack("{s:o}", "error", report_string(e.text));
    else answer = json_pack("{s:s, s:i, s:s}", "seed", seed, "accounts", (int)known.n, "fingerprint", fingerprint);
    print_json(answer);
    json_decref(answer);
    json_decref(order);
    return 0;
}
