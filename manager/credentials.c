/* See credentials.h. The copy of /etc/regent/my.cnf is DATA_DIR/credentials%2Fetc%2Fregent%2Fmy.cnf: the escapes give
 * each path a file of its own, and let none leave the directory. */
#include "manager/credentials.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/text.h"
#include "lib/file.h"
#include "mysql/accounts.h"

enum { COPY_SIZE = 60 << 10 }; /* Less than db_endpoint_read() takes. */

static const char plain[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-";
static const char *directory;

void credentials_init(const char *data_dir)
{
    directory = data_dir;
}

bool credentials_find_copy(const char *path, char copy[PATH_MAX])
{
    struct text t = text_on(copy, PATH_MAX);
    if (directory == NULL || path[0] != '/') return false;
    text_addf(&t, "%s/credentials", directory);
    for (const char *c = path; *c != '\0'; c++) {
        if (strchr(plain, *c) != NULL) text_addf(&t, "%c", *c);
        else text_addf(&t, "%%%02X", (unsigned)(unsigned char)*c);
    }
    return !t.cut;
}

bool credentials_find_seed(const char *path, const char *group, char seed[PATH_MAX])
{
    char copy[PATH_MAX];
    struct text t = text_on(seed, PATH_MAX);
    if (!credentials_find_copy(path, copy)) return false;
    text_addf(&t, "%s.%s.next", copy, group);
    return !t.cut;
}

bool credentials_are_rotating(const char *path, const char *group)
{
    char seed[PATH_MAX];
    return credentials_find_seed(path, group, seed) && access(seed, F_OK) == 0;
}

int credentials_read(struct db_endpoint *to, const char *path, const char *group, struct err *e)
{
    char copy[PATH_MAX];
    struct err of_copy = {0};
    int rv = db_endpoint_read(to, path, group, e);
    if ((rv != -ENOENT && rv != -EACCES) || !credentials_find_copy(path, copy)) return rv;
    if (db_endpoint_read(to, copy, group, &of_copy) != 0) return rv;
    *e = (struct err){0};
    return 0;
}

int credentials_read_for(struct db_endpoint *to, const char *path, const char *group, const char *suffix, struct err *e)
{
    char own[FSM_NAME_SIZE + 32];
    (void)snprintf(own, sizeof own, "%s%s", group, suffix);
    *e = (struct err){0};
    return credentials_read(to, path, own, e);
}

static void list_group(const char *path, const char *group, struct text *to)
{
    struct db_endpoint known = {0};
    struct err e = {0};
    bool is_there = credentials_read(&known, path, group, &e) == 0 && known.password[0] != '\0';
    if (is_there && strchr(known.user, '\n') == NULL && strchr(known.password, '\n') == NULL)
        text_addf(to, "%s\n%s\n", known.user, known.password);
    explicit_bzero(&known, sizeof known);
}

void credentials_list(const struct fsm_cluster *cluster, struct text *to)
{
    static const char *const suffixes[] = {"", "-control", "-replication"};
    char group[ACCOUNTS_GROUP_SIZE];
    for (size_t i = 0; i < ARRAY_LEN(suffixes); i++) {
        TEXT_FORMAT(group, "%s%s", cluster->group, suffixes[i]);
        list_group(cluster->defaults_file, group, to);
    }
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        accounts_replication_group(group, cluster->group, cluster->servers[i].name);
        list_group(cluster->defaults_file, group, to);
    }
}

/* 0 when 'path' has this account, -EEXIST when it has another one; else as db_endpoint_read(). */
static int compare(const char *path, const struct client_account *account, struct err *e)
{
    struct db_endpoint known = {0};
    int rv = db_endpoint_read(&known, path, account->group, e);
    bool is_same = text_equal(known.user, account->user) && text_equal(known.password, account->password);
    explicit_bzero(&known, sizeof known);
    if (rv != 0 || is_same) return rv;
    return err_set(e, -EEXIST, "%s has another account in [%s], which may be in use: correct or remove it there", path,
                   account->group);
}

/* False for a value with a control character: it could begin another line. */
static bool add_value(struct text *t, const char *key, const char *value)
{
    text_addf(t, "%s = \"", key);
    for (const char *c = value; *c != '\0'; c++) {
        if ((unsigned char)*c < ' ') return false;
        text_addf(t, "%s%c", *c == '"' || *c == '\\' ? "\\" : "", *c);
    }
    text_add(t, "\"\n");
    return true;
}

static int append(const char *copy, const struct client_account *account, struct err *e)
{
    static char content[COPY_SIZE];
    struct text t = TEXT_ON(content);
    char *old = NULL;
    size_t size = 0;
    int rv = file_read(copy, COPY_SIZE, &old, &size, e);
    if (rv != 0 && rv != -ENOENT) return rv;
    if (rv == 0) {
        text_addf(&t, "%s\n", old);
        explicit_bzero(old, size);
        free(old);
    }
    text_addf(&t, "[%s]\n", account->group);
    if (!add_value(&t, "user", account->user) || !add_value(&t, "password", account->password)) {
        rv = err_set(e, -EINVAL, "[%s] has a control character: copy the file by hand", account->group);
    } else if (t.cut) {
        rv = err_set(e, -EFBIG, "%s is full: remove the groups that no cluster uses", copy);
    } else {
        rv = file_write_atomic(copy, content, t.len, 0600, e);
    }
    explicit_bzero(content, sizeof content);
    return rv;
}

int credentials_store(const struct client_account *account, struct err *e)
{
    char copy[PATH_MAX];
    const char *group = account->group;
    bool is_named = group[0] != '\0' && group[strspn(group, plain)] == '\0' && account->user[0] != '\0';
    if (!is_named || !credentials_find_copy(account->file, copy)) {
        return err_set(e, -EINVAL, "an account needs an absolute path, the name of a group, and a user");
    }
    int rv = compare(account->file, account, e);
    if (rv != 0 && rv != -ENOENT && rv != -EACCES) return rv; /* That file would hide the copy. */
    rv = compare(copy, account, e);
    return rv == -ENOENT ? append(copy, account, e) : rv;
}
