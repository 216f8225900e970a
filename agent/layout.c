/* The places of the server's files: layout.h. */
#include "agent/layout.h"

#include <errno.h>
#include <glob.h>
#include <limits.h>
#include <mntent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "agent/bounded.h"
#include "lib/base/text.h"

enum { RESOLVE_STORE_MS = 5000 }; /* Well within the patience of a dry run. */

static const char *const log_options[] = {"log_bin", "relay_log", "log_bin_index", "relay_log_index"};

/* What follows the data directory and a slash in 'path'; NULL: it is outside. */
static const char *below_real_datadir(const struct site *site, const char *path)
{
    size_t len = strlen(site->datadir);
    return strncmp(path, site->datadir, len) == 0 && path[len] == '/' ? path + len + strspn(path + len, "/") : NULL;
}

/* The same for a path that may lead there through a link, as /var/lib/mysql often is. */
static const char *below_datadir(const struct site *site, const char *path)
{
    const char *below = below_real_datadir(site, path);
    for (const char *slash = strchr(path + 1, '/'); below == NULL && slash != NULL; slash = strchr(slash + 1, '/')) {
        char real[PATH_MAX];
        bool is_found = realpath(PATH("%.*s", (int)(slash - path), path), real) != NULL;
        if (is_found && text_equal(real, site->datadir)) below = slash + strspn(slash, "/");
    }
    return below;
}

/* --- what is refused --- */

/* 'below': what follows the data directory in the path of 'dir'; NULL: it is outside. */
static bool goes_with_data(const char *dir, const char *below, struct err *e)
{
    if (below == NULL || below[0] == '.') return false; /* What is hidden is not moved. */
    (void)err_set(e, -ENOTSUP, "%.120s is inside its data directory, and would be deleted with it: move it", dir);
    return true;
}

static bool would_lose(const struct site *site, const char *dir, struct err *e)
{
    char real[PATH_MAX];
    if (dir[0] != '/') return false;
    const char *path = PATH("%.*s/", FSM_PATH_SIZE, realpath(dir, real) != NULL ? real : dir);
    return goes_with_data(dir, below_datadir(site, path), e);
}

struct store_place {
    const struct site *site;
    const char *store;
};

static int check_store_place(const void *arg, struct err *e)
{
    const struct store_place *place = arg;
    return would_lose(place->site, place->store, e) ? e->code : 0;
}

/* A rebuild from a donor needs no store, so a mount that hangs must not hold it up. */
static bool would_lose_store(const struct site *site, const char *store, struct err *e)
{
    if (store[0] != '/') return false;
    int rv = bounded_run(check_store_place, &(struct store_place){site, store}, RESOLVE_STORE_MS, e);
    if (rv != -ETIMEDOUT) return rv != 0;
    /* What hangs is on another file system than the data, unless its very name says otherwise. */
    return goes_with_data(store, below_real_datadir(site, PATH("%s/", store)), e);
}

/* A copy has these files in its own directory, and mysqld would take the old ones. */
static bool has_data_outside(const struct site *site, struct err *e)
{
    static const char *const keys[] = {"innodb_data_home_dir", "innodb_log_group_home_dir", "innodb_undo_directory",
                                       "aria_log_dir_path", "innodb_doublewrite_dir", "innodb_directories"};
    const char *files = site_option(site, "innodb_data_file_path"), *found = NULL;
    size_t len = strlen(site->datadir);
    if (files != NULL && strchr(files, '/') != NULL) found = "innodb_data_file_path";
    for (unsigned i = 0; i < ARRAY_LEN(keys); i++) {
        const char *dir = site_option(site, keys[i]);
        if (dir == NULL || dir[strspn(dir, "./")] == '\0') continue;
        if (strncmp(dir, site->datadir, len) != 0 || dir[len + strspn(dir + len, "/")] != '\0') found = keys[i];
    }
    if (found == NULL) return false;
    (void)err_set(e, -ENOTSUP, "its option %s names another directory than datadir: remove it, or rebuild the server "
                               "by hand", found);
    return true;
}

/* A mount point cannot be moved aside. */
static bool has_mount_inside(const struct site *site, struct err *e)
{
    FILE *mounts = setmntent("/proc/self/mounts", "re");
    bool is_found = false;
    if (mounts == NULL) return false; /* Then the swap finds it, and puts the old data back. */
    for (const struct mntent *mount; !is_found && (mount = getmntent(mounts)) != NULL;) {
        is_found = below_real_datadir(site, mount->mnt_dir) != NULL;
        if (is_found) {
            (void)err_set(e, -ENOTSUP, "%.120s is a mount point inside its data directory: mount it elsewhere, or "
                                       "rebuild the server by hand", mount->mnt_dir);
        }
    }
    (void)endmntent(mounts);
    return is_found;
}

bool layout_has_problem(const struct site *site, const char *store, struct err *e)
{
    if (strstr(site->service.options, "--datadir") != NULL) { /* No option file could block its start on half a copy. */
        (void)err_set(e, -ENOTSUP, "the command of %s has --datadir: move that into an option file, or rebuild the "
                                   "server by hand", site->unit);
        return true;
    }
    if (would_lose(site, site->config->backup_dir, e) || would_lose(site, site->config->state_dir, e)) return true;
    return would_lose_store(site, store, e) || has_data_outside(site, e) || has_mount_inside(site, e);
}

/* --- what stays --- */

static int keep_entry(const struct site *site, const char *below, const char *to, struct err *e)
{
    int len = (int)strcspn(below, "/"); /* With the whole directory that it is in. */
    const char *from = PATH("%s/%.*s", site->datadir, len, below);
    if (len == 0 || below[0] == '.' || !tree_exists(from)) return 0; /* What is hidden is not moved. */
    return tree_copy(from, PATH("%s/%.*s", to, len, below), &site->owner, e);
}

int layout_keep_own(const struct site *site, const char *to, struct err *e)
{
    /* MySQL's keys and its SET PERSIST, the marks of Debian's package. */
    static const char *const patterns[] = {"*.pem", "mysqld-auto.cnf", "debian-*.flag", "*_upgrade_info", "mysqld.my",
                                           "component_keyring_*"};
    static const char *const keys[] = {
        "ssl_ca", "ssl_capath", "ssl_cert", "ssl_key", "ssl_crl", "ssl_crlpath", "admin_ssl_ca", "admin_ssl_cert",
        "admin_ssl_key", "mysqlx_ssl_ca", "mysqlx_ssl_cert", "mysqlx_ssl_key", "init_file",
        "caching_sha2_password_private_key_path", "caching_sha2_password_public_key_path",
        "file_key_management_filename", "file_key_management_filekey", "keyring_file_data",
        "keyring_encrypted_file_data"};
    glob_t files = {0};
    int rv = tree_make(to, &site->owner, e);
    for (unsigned i = 0; i < ARRAY_LEN(patterns); i++) {
        (void)glob(PATH("%s/%s", site->datadir, patterns[i]), i > 0 ? GLOB_APPEND : 0, NULL, &files);
    }
    for (size_t i = 0; rv == 0 && i < files.gl_pathc; i++) {
        rv = keep_entry(site, strrchr(files.gl_pathv[i], '/') + 1, to, e);
    }
    globfree(&files);
    for (unsigned i = 0; rv == 0 && i < ARRAY_LEN(keys); i++) {
        struct path path;
        const char *below = site_path(site, keys[i], &path) ? below_datadir(site, path.text) : NULL;
        if (below != NULL) rv = keep_entry(site, below, to, e);
    }
    return rv != 0 ? rv : tree_sync(to, e);
}

static int make_parent(const struct site *site, struct path *path, struct err *e)
{
    *strrchr(path->text, '/') = '\0';
    return path->text[0] != '\0' ? tree_make(path->text, &site->owner, e) : 0;
}

int layout_make_directories(const struct site *site, struct err *e)
{
    static const char *const files[] = {"log_error", "slow_query_log_file", "general_log_file", "pid_file", "socket"};
    static const char *const dirs[] = {"tmpdir", "innodb_tmpdir", "slave_load_tmpdir", "replica_load_tmpdir"};
    struct path path;
    int rv = 0;
    for (unsigned i = 0; rv == 0 && i < ARRAY_LEN(log_options); i++) {
        if (site_path(site, log_options[i], &path)) rv = make_parent(site, &path, e);
    }
    for (unsigned i = 0; rv == 0 && i < ARRAY_LEN(files); i++) {
        if (!site_path(site, files[i], &path) || below_datadir(site, path.text) == NULL) continue;
        rv = make_parent(site, &path, e);
    }
    for (unsigned i = 0; rv == 0 && i < ARRAY_LEN(dirs); i++) {
        if (!site_path(site, dirs[i], &path) || below_datadir(site, path.text) == NULL) continue;
        rv = tree_make(path.text, &site->owner, e);
    }
    return rv;
}

/* --- logs outside of the data directory --- */

/* The directory of an option's logs, and the last part of the option. False: they are inside, or there are none. */
static bool find_outside(const struct site *site, const char *key, struct path *dir, const char **file)
{
    if (!site_path(site, key, dir)) return false;
    const char *below = below_datadir(site, dir->text);
    /* A directory that is hidden, or "..", is not moved with the data. */
    if (below != NULL && (below[0] != '.' || strchr(below, '/') == NULL)) return false;
    char *slash = strrchr(dir->text, '/');
    *slash = '\0';
    *file = slash + 1;
    return tree_exists(dir->text);
}

/* mysqld drops the extension of a log's name, and takes that of an index as it is, but for MySQL's relay index. */
static int move_logs_of(const struct site *site, const char *key, const char *name, struct err *e)
{
    static const char *const endings[] = {".[0-9]*", ".index", ".state"};
    struct path dir, base;
    const char *file;
    if (!find_outside(site, key, &dir, &file) || !site_log_base(site, key, &base)) return 0;
    const char *to = PATH("%s/%s", dir.text, name), *stem = strrchr(base.text, '/') + 1;
    int rv = tree_make(to, &site->owner, e);
    for (unsigned i = 0; rv == 0 && i < ARRAY_LEN(endings); i++) {
        rv = tree_move(dir.text, PATH("%s%s", stem, endings[i]), to, e);
    }
    if (rv == 0 && strstr(key, "_index") != NULL) rv = tree_move(dir.text, file, to, e);
    if (rv == 0 && !site->is_mariadb && text_equal(key, "relay_log_index")) rv = tree_move(dir.text, stem, to, e);
    return rv != 0 ? rv : tree_sync(dir.text, e);
}

int layout_move_logs(const struct site *site, const char *name, struct err *e)
{
    int rv = 0;
    for (unsigned i = 0; rv == 0 && i < ARRAY_LEN(log_options); i++) rv = move_logs_of(site, log_options[i], name, e);
    return rv;
}

int layout_return_logs(const struct site *site, const char *name, struct err *e)
{
    int rv = 0;
    for (unsigned i = 0; rv == 0 && i < ARRAY_LEN(log_options); i++) {
        struct path dir;
        const char *file;
        if (!find_outside(site, log_options[i], &dir, &file) || !tree_exists(PATH("%s/%s", dir.text, name))) continue;
        rv = tree_move(PATH("%s/%s", dir.text, name), "*", dir.text, e);
        if (rv == 0) rv = tree_sync(dir.text, e);
    }
    return rv != 0 ? rv : layout_remove_logs(site, name, e);
}

bool layout_find_logs(const struct site *site, const char *name, struct path *found)
{
    for (unsigned i = 0; i < ARRAY_LEN(log_options); i++) {
        struct path dir;
        const char *file;
        if (!find_outside(site, log_options[i], &dir, &file)) continue;
        if (tree_bytes(path_fill(found, "%s/%s", dir.text, name)->text, false) > 0) return true;
    }
    return false;
}

int layout_remove_logs(const struct site *site, const char *name, struct err *e)
{
    int rv = 0;
    for (unsigned i = 0; rv == 0 && i < ARRAY_LEN(log_options); i++) {
        struct path dir;
        const char *file;
        if (find_outside(site, log_options[i], &dir, &file)) rv = tree_remove(PATH("%s/%s", dir.text, name), e);
    }
    return rv;
}
