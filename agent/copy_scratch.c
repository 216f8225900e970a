/* Copies that need a mysqld of their own: MySQL's clone, and a dump. See copy.h.
 *
 * That server has no network and reads no option file, so it meets neither clients nor the old data, which may be
 * damaged. It ends with the step. */
#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "agent/copy.h"
#include "lib/base/text.h"
#include "lib/clock.h"
#include "lib/net/address.h"

enum { POLL_US = 20000, START_MS = 300000, SQL_SIZE = 2048 };

struct scratch {
    const struct task *task;
    const struct manifest *m;
    struct path dir, data;
    struct db_endpoint login;
    struct tool mysqld;
};

static void add_options(const struct scratch *s, struct tool *t)
{
    static const char *const mysql[] = {"--skip-log-bin",
                                        "--secure-file-priv=NULL",
                                        "--loose-auto-generate-certs=OFF",
                                        "--loose-caching-sha2-password-auto-generate-rsa-keys=OFF",
                                        "--loose-sha256-password-auto-generate-rsa-keys=OFF",
                                        "--skip-innodb-doublewrite",
                                        "--event-scheduler=OFF",
                                        "--loose-innodb-redo-log-capacity=32M"};
    const struct site *site = s->task->site;
    const char *plugins = site_option(site, "plugin_dir");
    t->owner = &site->owner;
    tool_add(t, "--no-defaults");
    if (site->owner.uid == 0) tool_add(t, "--user=root");
    tool_add(t, "--datadir=%s", s->data.text);
    tool_add(t, "--tmpdir=%s", s->dir.text);
    tool_add(t, "--innodb-page-size=%llu", (unsigned long long)s->m->page_size);
    tool_add(t, "--lower-case-table-names=%llu", (unsigned long long)s->m->lower_case_names);
    tool_add(t, "--innodb-flush-log-at-trx-commit=0");
    if (plugins != NULL && strlen(plugins) < FSM_PATH_SIZE) tool_add(t, "--plugin-dir=%s", plugins);
    for (unsigned i = 0; !site->is_mariadb && i < ARRAY_LEN(mysql); i++) tool_add(t, "%s", mysql[i]);
}

static int initialise(struct scratch *s, struct err *e)
{
    const struct site *site = s->task->site;
    struct tool t = {0};
    if (site->is_mariadb) site_add_program(site, &t, "mariadb-install-db");
    else tool_add(&t, "%s", site->program);
    add_options(s, &t);
    tool_add(&t, site->is_mariadb ? "--auth-root-authentication-method=normal" : "--initialize-insecure");
    if (site->is_mariadb) tool_add(&t, "--skip-test-db");
    if (site->is_mariadb) tool_add(&t, "--skip-name-resolve");
    int rv = tree_remove(s->dir.text, e);
    if (rv == 0) rv = tree_make(s->dir.text, &site->owner, e);
    return rv != 0 ? rv : tool_run(&t, 0, e);
}

/* 'data': its data directory; NULL: one that is deleted with it. */
static int start(struct scratch *s, const char *data, struct err *e)
{
    const struct site *site = s->task->site;
    struct mono deadline = mono_add_ms(clock_mono(), START_MS);
    (void)path_fill(&s->dir, "%s/scratch", site->work);
    (void)path_fill(&s->data, "%s", data != NULL ? data : PATH("%s/data", s->dir.text));
    s->login = (struct db_endpoint){.user = "root"};
    (void)TEXT_COPY(s->login.host, PATH("%s/s", s->dir.text));
    tool_add(&s->mysqld, "%s", site->program);
    add_options(s, &s->mysqld);
    tool_add(&s->mysqld, "--skip-networking");
    tool_add(&s->mysqld, "--socket=%s", s->login.host);
    tool_add(&s->mysqld, "--pid-file=%s/pid", s->dir.text);
    tool_add(&s->mysqld, "--max-allowed-packet=1G");
    tool_add(&s->mysqld, "--character-set-server=%s", s->m->charset);
    tool_add(&s->mysqld, "--collation-server=%s", s->m->collation);
    if (data == NULL) tool_add(&s->mysqld, "--plugin-load=%s", s->m->plugins);
    /* Early versions of CLONE want each plugin of the donor here, also the built-in X plugin. It has no port. */
    if (!site->is_mariadb) tool_add(&s->mysqld, "--loose-mysqlx-socket=%s/x", s->dir.text);
    int rv = initialise(s, e);
    if (rv == 0) rv = tool_start(&s->mysqld, e);
    while (rv == 0 && local_run(&s->login, &(struct local_request){.sql = "DO 0"}, e) != 0) {
        if (subprocess_poll(&s->mysqld.process) || !mono_before(clock_mono(), deadline)) {
            return tool_wait(&s->mysqld, 1, e) != 0 ? e->code : err_set(e, -EIO, "the temporary mysqld has ended");
        }
        (void)usleep(POLL_US);
    }
    return rv;
}

static void end(struct scratch *s)
{
    tool_kill(&s->mysqld);
    (void)!tree_remove(s->dir.text, NULL);
}

/* --- clone --- */

static void note_progress(void *arg)
{
    const struct scratch *s = arg;
    const struct local_request ask = {.sql = "SELECT SUM(DATA) AS n FROM performance_schema.clone_progress",
                                      .timeout_s = 5};
    uint64_t bytes;
    if (local_run(&s->login, &ask, NULL) == 0 && text_to_u64(local_cell("n"), &bytes)) {
        task_progress(s->task, bytes);
    }
}

static int run_clone(struct scratch *s, const char *to, struct err *e)
{
    const struct host_order *o = s->task->order;
    uint64_t limit = config_agent_limit(s->task->site->config);
    char sql[SQL_SIZE], host[FSM_ADDRESS_SIZE];
    struct text t = TEXT_ON(sql);
    uint16_t port;
    MUST(address_split(o->peer_address, host, sizeof host, &port) == 0); /* The donor's agent was reached by it. */
    text_addf(&t, "SET GLOBAL clone_max_data_bandwidth = %llu, GLOBAL clone_valid_donor_list = ",
              (unsigned long long)(limit > 0 && limit < 1 << 20 ? 1 : limit >> 20));
    text_add_sql(&t, o->peer_address);
    int rv = local_run(&s->login, &(struct local_request){.sql = sql}, e);
    t = TEXT_ON(sql);
    text_add(&t, "CLONE INSTANCE FROM ");
    text_add_sql(&t, o->user);
    text_add(&t, "@");
    text_add_sql(&t, host);
    text_addf(&t, ":%u IDENTIFIED BY ", port);
    text_add_sql(&t, o->password);
    text_add(&t, " DATA DIRECTORY = ");
    text_add_sql(&t, to);
    text_add(&t, " REQUIRE SSL");
    MUST(!t.cut);
    if (rv == 0) rv = local_run(&s->login, &(struct local_request){sql, 0, note_progress, s}, e);
    explicit_bzero(sql, sizeof sql);
    if (rv == 0 || strstr(e->text, "BACKUP_ADMIN") == NULL) return rv;
    return task_refuse(s->task, e, "the replication account may not clone: on the master, GRANT BACKUP_ADMIN ON *.* TO "
                                   "'%s'@'%%'", o->user);
}

int copy_clone(struct task *task, const struct manifest *m, const char *to, struct err *e)
{
    static struct scratch s;
    s = (struct scratch){.task = task, .m = m};
    int rv = start(&s, NULL, e);
    task->began = clock_mono();
    if (rv == 0) rv = run_clone(&s, to, e);
    end(&s);
    return rv;
}

/* --- dump --- */

/* The dump replaces the accounts, so the position is read in its own session. */
static int load(struct task *task, struct scratch *s, struct line *line, int output, struct err *e)
{
    static const char last[] = "\nSELECT 'position', @@global.gtid_slave_pos;\n";
    struct tool client = {.out = output};
    site_add_program(task->site, &client, task->site->is_mariadb ? "mariadb" : "mysql");
    tool_add(&client, "--no-defaults");
    site_add_login(task->site, &s->login, &client);
    tool_add(&client, "--binary-mode");
    tool_add(&client, "--skip-column-names");
    tool_add(&client, "--max-allowed-packet=1G");
    int fd = tool_start_piped(&client, true, e);
    if (fd < 0) return fd;
    int rv = copy_receive(task, line, COPY_SEND_DUMP, fd, e);
    if (rv == 0 && task->site->is_mariadb && write(fd, last, strlen(last)) < 0) rv = -EPIPE;
    close(fd);
    if (rv == 0 || rv == -EPIPE) rv = tool_wait(&client, 0, e) != 0 ? -EIO : rv;
    tool_kill(&client);
    return rv;
}

static int take_position(int output, struct manifest *m, struct err *e)
{
    static char said[MANIFEST_POSITION_SIZE];
    ssize_t n = pread(output, said, sizeof said - 1, 0);
    said[n > 0 ? n : 0] = '\0';
    char *position = strstr(said, "position\t");
    if (position != NULL) position += strlen("position\t");
    size_t len = position != NULL ? strspn(position, "0123456789-,") : 0;
    if (len == 0 || position[len] != '\n') return err_set(e, -EINVAL, "the dump has no GTID position");
    if (len >= LOSSES_DUMP_POSITION_MAX) return err_set(e, -EINVAL, "mariadb-dump has cut the GTID position");
    snprintf(m->position, sizeof(m->position), "%.*s", (int)len, position);
    return 0;
}

int copy_dump(struct task *task, struct line *line, struct manifest *m, const char *to, struct err *e)
{
    static struct scratch s;
    int output = memfd_create("output", MFD_CLOEXEC);
    if (output < 0) return err_errno(e, -errno, "cannot load a dump");
    s = (struct scratch){.task = task, .m = m};
    int rv = start(&s, to, e);
    if (rv == 0) rv = load(task, &s, line, output, e);
    if (rv == 0 && task->site->is_mariadb) rv = take_position(output, m, e);
    close(output);
    if (rv == 0 && kill(s.mysqld.process.pid, SIGTERM) != 0) rv = err_errno(e, -errno, "mysqld");
    if (rv == 0) rv = tool_wait(&s.mysqld, 0, e);
    end(&s);
    return rv;
}
