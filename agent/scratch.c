/* The private mysqld: scratch.h. */
#include "agent/scratch.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agent/scratch_options.h"
#include "lib/base/text.h"
#include "lib/clock.h"
#include "lib/file.h"

enum { POLL_US = 20000, START_MS = 300000 };

#define USER "regent_restore"

void scratch_init(struct scratch *s, const struct site *site, const struct manifest *m, const char *dir,
                  const char *data)
{
    *s = (struct scratch){.site = site, .m = m, .login = {.user = "root"}};
    (void)path_fill(&s->dir, "%s", dir);
    (void)path_fill(&s->data, "%s", data != NULL ? data : PATH("%s/data", dir));
    (void)TEXT_COPY(s->login.host, SCRATCH_SOCKET(dir));
}

int scratch_create(const struct scratch *s, const char *name, struct err *e)
{
    const char *path = PATH("%s/%s", s->dir.text, name);
    (void)unlink(path); /* The agent may be root, so it follows no link in a directory of mysqld. */
    int fd = open(path, O_RDWR | O_CREAT | O_EXCL | O_APPEND | O_CLOEXEC, 0600);
    if (fd >= 0 && fchown(fd, s->site->owner.uid, s->site->owner.gid) == 0) return fd;
    int rv = err_errno(e, -errno, "cannot create %s", path);
    if (fd >= 0) close(fd);
    return rv;
}

static int write_file(const struct scratch *s, const char *name, const char *text, struct err *e)
{
    int fd = scratch_create(s, name, e);
    if (fd < 0) return fd;
    int rv = file_write_all(fd, text, strlen(text));
    close(fd);
    return rv == 0 ? 0 : err_errno(e, rv, "cannot write %s/%s", s->dir.text, name);
}

/* --- options --- */

static void add_data_options(const struct scratch *s, struct tool *t)
{
    static const char *const mysql[] = {"--skip-log-bin",
                                        "--secure-file-priv=NULL",
                                        "--loose-auto-generate-certs=OFF",
                                        "--loose-caching-sha2-password-auto-generate-rsa-keys=OFF",
                                        "--loose-sha256-password-auto-generate-rsa-keys=OFF",
                                        "--skip-innodb-doublewrite",
                                        "--event-scheduler=OFF"};
    const struct site *site = s->site;
    const char *plugins = site_option(site, "plugin_dir");
    t->owner = &site->owner;
    if (site->owner.uid == 0) tool_add(t, "--user=root");
    tool_add(t, "--datadir=%s", s->data.text);
    tool_add(t, "--tmpdir=%s", s->dir.text);
    tool_add(t, "--innodb-page-size=%llu", (unsigned long long)s->m->page_size);
    tool_add(t, "--lower-case-table-names=%llu", (unsigned long long)s->m->lower_case_names);
    tool_add(t, "--innodb-flush-log-at-trx-commit=0");
    if (plugins != NULL && strlen(plugins) < FSM_PATH_SIZE) tool_add(t, "--plugin-dir=%s", plugins);
    for (unsigned i = 0; !site->is_mariadb && i < ARRAY_LEN(mysql); i++) tool_add(t, "%s", mysql[i]);
}

static void add_server_options(const struct scratch *s, struct tool *t)
{
    tool_add(t, "--skip-networking");
    tool_add(t, "--socket=%s", SCRATCH_SOCKET(s->dir.text));
    tool_add(t, "--pid-file=%s/pid", s->dir.text);
    tool_add(t, "--max-allowed-packet=1G");
    tool_add(t, "--character-set-server=%s", s->m->charset);
    tool_add(t, "--collation-server=%s", s->m->collation);
    /* Early versions of CLONE want each plugin of the donor here, also the built-in X plugin. It has no port. */
    if (!s->site->is_mariadb) tool_add(t, "--loose-mysqlx-socket=%s/x", s->dir.text);
}

static void add_empty_options(const struct scratch *s, struct tool *t)
{
    tool_add(t, "--no-defaults");
    add_data_options(s, t);
    if (!s->site->is_mariadb) tool_add(t, "--loose-innodb-redo-log-capacity=32M");
}

/* A file, because a command line is public, and an inherited option may be a key. */
static int write_restored_options(const struct scratch *s, struct err *e)
{
    static char lines[2 * SITE_OPTIONS_SIZE];
    struct text t = TEXT_ON(lines);
    scratch_add_option_file(s->site, s->m, &t);
    if (t.cut) return err_set(e, -E2BIG, "mysqld has too many options");
    return write_file(s, "my.cnf", lines, e);
}

static void add_restored_command(const struct scratch *s, struct tool *t)
{
    tool_add(t, "%s", s->site->program);
    tool_add(t, "--defaults-file=%s/my.cnf", s->dir.text);
    add_data_options(s, t);
    add_server_options(s, t);
    tool_add(t, "--relay-log=%s/" SCRATCH_RELAY, s->dir.text);
    if (!s->site->is_mariadb) tool_add(t, "--persisted-globals-load=OFF");
}

void scratch_add_read_only(const struct scratch *s, struct tool *t)
{
    add_restored_command(s, t);
    tool_add(t, "--read-only");
    /* MariaDB's read_only lets administrators write. */
    tool_add(t, s->site->is_mariadb ? "--innodb-read-only" : "--super-read-only");
}

/* --- starting --- */

int scratch_sql(const struct scratch *s, const char *sql, struct err *e)
{
    return local_run(&s->login, &(struct local_request){.sql = sql}, e);
}

int scratch_check_runs(struct scratch *s, struct err *e)
{
    if (!subprocess_poll(&s->mysqld.process)) return 0;
    if (s->mysqld.errors != 0 && tool_wait(&s->mysqld, 0, e) != 0) return e->code;
    return err_set(e, -EIO, "the temporary mysqld has ended");
}

static int start(struct scratch *s, struct mono deadline, struct err *e)
{
    if (tool_start(&s->mysqld, e) != 0) return e->code;
    for (;; (void)usleep(POLL_US)) {
        int rv = scratch_sql(s, "DO 0", e);
        if (rv == 0 || rv == -EACCES) return rv;
        if (scratch_check_runs(s, e) != 0) return e->code;
        if (mono_is_set(deadline) && !mono_before(clock_mono(), deadline)) return rv;
    }
}

static int initialise(const struct scratch *s, struct err *e)
{
    const struct site *site = s->site;
    struct tool t = {0};
    if (site->is_mariadb) site_add_program(site, &t, "mariadb-install-db");
    else tool_add(&t, "%s", site->program);
    add_empty_options(s, &t);
    tool_add(&t, site->is_mariadb ? "--auth-root-authentication-method=normal" : "--initialize-insecure");
    if (site->is_mariadb) tool_add(&t, "--skip-test-db");
    if (site->is_mariadb) tool_add(&t, "--skip-name-resolve");
    int rv = tree_remove(s->dir.text, e);
    if (rv == 0) rv = tree_make(s->dir.text, &site->owner, e);
    return rv != 0 ? rv : tool_run(&t, 0, e);
}

/* A dump builds its FULLTEXT indexes here, and the host's server would search them with other rules. */
static void add_fulltext_options(const struct site *site, struct tool *t)
{
    static const char *const keys[] = {"ft_min_word_len", "ft_max_word_len", "ft_stopword_file", "ngram_token_size",
                                       "innodb_ft_min_token_size", "innodb_ft_max_token_size",
                                       "innodb_ft_enable_stopword"};
    for (unsigned i = 0; i < ARRAY_LEN(keys); i++) {
        const char *value = site_option(site, keys[i]);
        bool is_bare_switch = value != NULL && value[0] == '\0' && !text_equal(keys[i], "ft_stopword_file");
        if (value == NULL || is_bare_switch || strlen(value) >= FSM_PATH_SIZE) continue;
        tool_add(t, "--loose-%s=%s", keys[i], value);
    }
}

int scratch_start_empty(struct scratch *s, const char *plugins, struct err *e)
{
    tool_add(&s->mysqld, "%s", s->site->program);
    add_empty_options(s, &s->mysqld);
    add_server_options(s, &s->mysqld);
    add_fulltext_options(s->site, &s->mysqld);
    if (plugins != NULL) tool_add(&s->mysqld, "--plugin-load=%s", plugins);
    int rv = initialise(s, e);
    return rv != 0 ? rv : start(s, mono_add_ms(clock_mono(), START_MS), e);
}

/* The agent's login may be younger than the backup, and a replayed statement may change or drop any other account.
 * With skip_grant_tables such a statement would fail. */
static int prepare_account(struct scratch *s, struct err *e)
{
    char sql[512];
    (void)TEXT_COPY(s->login.user, USER);
    /* It has each class of characters, for a plugin that validates passwords. */
    TEXT_FORMAT(s->login.password, "Rg-7%016llx%016llX", (unsigned long long)clock_random(),
                (unsigned long long)clock_random());
    TEXT_FORMAT(sql, "CREATE USER " USER "@localhost IDENTIFIED BY '%s';\nGRANT ALL ON *.* TO " USER "@localhost;\n",
                s->login.password);
    int rv = write_file(s, "password", s->login.password, e);
    return rv != 0 ? rv : write_file(s, "init.sql", sql, e);
}

int scratch_read_login(const char *dir, struct db_endpoint *login, struct err *e)
{
    char *password;
    size_t size;
    int rv = file_read(PATH("%s/password", dir), sizeof(login->password) - 1, &password, &size, e);
    if (rv != 0) return rv;
    *login = (struct db_endpoint){.user = USER};
    (void)TEXT_COPY(login->host, SCRATCH_SOCKET(dir));
    (void)TEXT_COPY(login->password, password);
    free(password);
    return 0;
}

/* mariadb-backup also copies the prepared transactions of parallel appliers, and mysqld does not start with them. They
 * come after the position of the backup. */
static void roll_back_prepared(const struct scratch *s)
{
    struct tool t = {0};
    add_restored_command(s, &t);
    tool_add(&t, "--tc-heuristic-recover=ROLLBACK");
    (void)!tool_run(&t, 0, NULL); /* With that option it always ends with an error. */
}

int scratch_start_restored(struct scratch *s, struct err *e)
{
    if (write_restored_options(s, e) != 0 || prepare_account(s, e) != 0) return e->code;
    memset(&s->mysqld, 0, sizeof(s->mysqld)); /* It may have run on another backup. */
    add_restored_command(s, &s->mysqld);
    tool_add(&s->mysqld, "--init-file=%s/init.sql", s->dir.text);
    int rv = start(s, MONO_NEVER, e); /* The recovery of a clone takes its time. */
    if (rv != -EIO || !s->site->is_mariadb) return rv;
    roll_back_prepared(s);
    return start(s, MONO_NEVER, e);
}

/* --- ending --- */

int scratch_stop(struct scratch *s, struct err *e)
{
    int rv = scratch_check_runs(s, e);
    if (rv == 0 && text_equal(s->login.user, USER)) rv = scratch_sql(s, "DROP USER " USER "@localhost", e);
    if (rv == 0 && kill(s->mysqld.process.pid, SIGTERM) != 0) rv = err_errno(e, -errno, "mysqld");
    return rv != 0 ? rv : tool_wait(&s->mysqld, 0, e);
}

void scratch_remove(struct scratch *s)
{
    tool_kill(&s->mysqld);
    (void)!tree_remove(s->dir.text, NULL);
}
