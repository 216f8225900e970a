/* `regent cluster accounts`: the accounts that Regent needs on the servers, as SQL, or created on the master.
 *
 * Happy path: passwords are drawn, the file for the managers is written on this host, then the accounts are created on
 * the master, from which they replicate. Failure modes: the file is there already: its users and passwords are used,
 * and only accounts that are missing are created; an account exists and its password is not on this host: nothing is
 * changed, for the managers may be using it. */
#include <errno.h>
#include <fcntl.h>
#include <pwd.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

#include "cmd/regent/cluster/password.h"
#include "cmd/regent/cluster/rotation.h"
#include "cmd/regent/cluster/share.h"
#include "cmd/regent/query.h"
#include "cmd/regent/run.h"
#include "cmd/regent/survey.h"
#include "config/config.h"
#include "lib/base/text.h"
#include "lib/file.h"
#include "lib/net/address.h"
#include "mysql/accounts.h"

enum { ACCOUNTS_MAX = SURVEY_ACCOUNTS_N + FSM_SERVERS_MAX, FILE_SIZE = 512 * ACCOUNTS_MAX };

struct job {
    struct fsm_cluster_spec spec;
    unsigned accounts_n;
    struct account accounts[ACCOUNTS_MAX];
    char groups[ACCOUNTS_MAX][ACCOUNTS_GROUP_SIZE];
    bool is_drawn[ACCOUNTS_MAX]; /* Its password is not in the option file yet. */
    bool is_new;                 /* There is no option file yet. */
};

/* --- the option file --- */

/* Servers get accounts of their own when a replica could replace a lost acker: in a cluster of three or more. */
static void list_groups(struct job *job)
{
    static const char *const suffixes[SURVEY_ACCOUNTS_N] = {"", "-control", "-replication"};
    for (unsigned i = 0; i < SURVEY_ACCOUNTS_N; i++) {
        TEXT_FORMAT(job->groups[i], "%s%s", job->spec.group, suffixes[i]);
    }
    job->accounts_n = SURVEY_PROBE + 1;
    if (job->spec.watch_only) return;
    job->accounts_n = SURVEY_ACCOUNTS_N;
    bool has_ackers = job->spec.flavour != FLAVOUR_NDB;
    for (uint8_t i = 0; has_ackers && job->spec.servers_n >= 3 && i < job->spec.servers_n; i++) {
        accounts_replication_group(job->groups[job->accounts_n++], job->spec.group, job->spec.servers[i].name);
    }
}

static bool lacks_group(const struct job *job, enum survey_account kind)
{
    struct db_endpoint known = {0};
    struct err e = {0};
    int rv = db_endpoint_read(&known, job->spec.defaults_file, job->groups[kind], &e);
    explicit_bzero(&known, sizeof known);
    return rv == -ENOENT;
}

/* The users and passwords that the managers will use. */
static int take_accounts(struct job *job, struct err *e)
{
    job->is_new = access(job->spec.defaults_file, F_OK) != 0;
    list_groups(job);
    bool is_from_watch = lacks_group(job, SURVEY_CONTROL) && lacks_group(job, SURVEY_REPLICATION);
    unsigned needed_n = is_from_watch ? SURVEY_PROBE + 1 : SURVEY_ACCOUNTS_N;
    for (unsigned i = 0; i < job->accounts_n; i++) {
        struct account *a = &job->accounts[i];
        struct db_endpoint known = {0};
        int rv = job->is_new ? 0 : db_endpoint_read(&known, job->spec.defaults_file, job->groups[i], e);
        job->is_drawn[i] = job->is_new || (rv == -ENOENT && i >= needed_n);
        if (rv != 0 && !job->is_drawn[i]) return rv;
        *e = (struct err){0};
        (void)TEXT_COPY(a->user, known.user);
        (void)TEXT_COPY(a->password, known.password);
        explicit_bzero(&known, sizeof known);
        if (!job->is_drawn[i]) continue;
        accounts_name_user(job->spec.flavour, job->groups[i], a->user);
        password_draw(a->password);
    }
    for (unsigned i = 0; i < job->accounts_n; i++) password_hash(&job->accounts[i]);
    return 0;
}

/* The groups that the option file lacks. */
static void write_option_file(const struct job *job, const char *prefix, struct text *t)
{
    for (unsigned i = 0; i < job->accounts_n; i++) {
        const struct account *a = &job->accounts[i];
        if (!job->is_drawn[i]) continue;
        text_addf(t, "%s[%s]\n%suser = %s\n%spassword = %s\n", prefix, job->groups[i], prefix, a->user, prefix,
                  a->password);
    }
}

/* Appends, so that the file keeps its owner and its comments. */
static int extend_option_file(const struct job *job, struct err *e)
{
    const char *path = job->spec.defaults_file;
    char text[FILE_SIZE], head[4];
    struct text t = TEXT_ON(text);
    write_option_file(job, "", &t);
    if (t.len == 0) return 0;
    int rv = 0, fd = open(path, O_RDWR | O_APPEND | O_CLOEXEC);
    if (fd >= 0 && read(fd, head, sizeof head) == sizeof head && memchr(head, 0, sizeof head) != NULL) {
        rv = err_set(e, -EINVAL, "%s is UTF-16, so no account can be added to it: save it as UTF-8", path);
    } else if (fd < 0 || dprintf(fd, "\n%s", text) < 0 || fsync(fd) != 0) {
        rv = err_errno(e, -errno, "adding accounts to %s", path);
    }
    if (fd >= 0) (void)close(fd);
    explicit_bzero(text, sizeof text);
    return rv;
}

/* For the user of the service, when root writes it and there is one. */
static int save_option_file(const struct job *job, struct err *e)
{
    const char *path = job->spec.defaults_file;
    char text[FILE_SIZE], dir[FSM_PATH_SIZE];
    struct text t = TEXT_ON(text);
    write_option_file(job, "", &t);
    MUST(!t.cut);
    (void)TEXT_COPY(dir, path);
    char *slash = strrchr(dir, '/');
    if (slash != NULL && slash != dir) *slash = '\0';
    int rv = slash != NULL && slash != dir ? file_make_dirs(dir, 0755, e) : 0;
    if (rv == 0) rv = file_write_atomic(path, text, t.len, 0600, e);
    explicit_bzero(text, sizeof text);
    const struct passwd *user = geteuid() == 0 ? getpwnam("regent") : NULL;
    if (rv != 0 || user == NULL || chown(path, user->pw_uid, user->pw_gid) == 0) return rv;
    return err_errno(e, -errno, "%s", path);
}

/* --- the administrator --- */

/* Without an echo. False: there is no terminal, or nothing was typed. */
static bool ask_line(const char *question, bool is_secret, char *answer, size_t size)
{
    struct termios before, quiet;
    if (tcgetattr(STDIN_FILENO, &before) != 0) return false;
    quiet = before;
    quiet.c_lflag &= ~(tcflag_t)ECHO;
    fputs(question, stderr);
    if (is_secret) (void)tcsetattr(STDIN_FILENO, TCSAFLUSH, &quiet);
    bool is_there = fgets(answer, (int)size, stdin) != NULL;
    if (is_secret) (void)tcsetattr(STDIN_FILENO, TCSAFLUSH, &before);
    if (is_secret) fputc('\n', stderr);
    answer[is_there ? strcspn(answer, "\r\n") : 0] = '\0';
    return is_there;
}

/* From --credentials, or asked for; kept nowhere. */
static int take_administrator(const struct cli *cli, struct db_endpoint *admin, struct err *e)
{
    if (cli->credentials != NULL) return db_endpoint_read_client(admin, cli->credentials, e);
    if (!ask_line("Administrator of the servers [root]: ", false, admin->user, sizeof admin->user) ||
        !ask_line("Password: ", true, admin->password, sizeof admin->password)) {
        return err_set(e, -EINVAL, "--apply needs an administrator's login: from a terminal, or by --credentials FILE, "
                                   "an option file with user and password in [client]");
    }
    if (admin->user[0] == '\0') (void)TEXT_COPY(admin->user, "root");
    return 0;
}

/* --- the master --- */

static void set_one_series(struct job *job)
{
    for (unsigned i = 0; i < job->accounts_n; i++) job->accounts[i].is_for_one_series = true;
}

/* A server that was not read, or is not declared, may have any version. */
static bool has_one_series(const struct looked *looked)
{
    const char *first = looked_server(looked, 0)->facts.version;
    unsigned replicas_n = 0, servers_n = looked_cluster(looked)->servers_n;
    for (uint8_t i = 0; i < servers_n; i++) {
        if (!accounts_have_same_privileges(first, looked_server(looked, i)->facts.version)) return false;
        replicas_n += looked->surveys[i].replicas_n;
    }
    return replicas_n < servers_n;
}

/* What was written on a replica by hand would part it from its master. */
static int find_master(struct job *job, const struct db_endpoint *admin, const char **address, struct err *e)
{
    struct looked *looked = look_at_cluster(&job->spec, admin, false);
    int rv = err_set(e, -EINVAL, "no server is declared as master");
    for (uint8_t i = 0; i < job->spec.servers_n; i++) {
        if (job->spec.servers[i].role != ROLE_MASTER) continue;
        const char *name = job->spec.servers[i].name;
        const struct view_observation *o = looked_server(looked, i);
        *address = job->spec.servers[i].address;
        rv = 0;
        if (o->outcome != VIEW_OK) {
            rv = err_set(e, -EIO, "the master %s (%s): %s (%s)", name, *address, view_outcome_text(o->outcome),
                         o->error);
        } else if (job->spec.standby_of[0] != '\0' && o->facts.read_only) {
            rv = err_set(e, -EINVAL, "a standby site gets its accounts by replication: use the file of its primary");
        } else if (o->facts.read_only || o->facts.channels_n > 0) {
            rv = err_set(e, -EINVAL, "%s is declared as master, but is %s: correct the roles in the cluster file", name,
                         o->facts.read_only ? "read-only" : "a replica");
        }
    }
    if (has_one_series(looked)) set_one_series(job);
    looked_free(looked);
    return rv;
}

static bool read_accounts(void *arg, const struct db_result *result)
{
    struct job *job = arg;
    return accounts_read(result, job->accounts, job->accounts_n);
}

static int run_statements(const struct job *job, struct db_endpoint *admin, struct err *e)
{
    static char sql[ACCOUNTS_SQL_SIZE];
    struct text t = TEXT_ON(sql);
    accounts_write(job->spec.flavour, job->accounts, job->accounts_n, &t);
    MUST(!t.cut);
    int rv = t.len > 0 ? query_run(&(struct query){job->spec.flavour, admin, sql, NULL, NULL, 0}, e) : 0;
    explicit_bzero(sql, sizeof sql);
    return rv;
}

/* With a plugin that validates passwords MariaDB refuses a hash. */
static int create_accounts(struct job *job, struct db_endpoint *admin, struct err *e)
{
    int rv = run_statements(job, admin, e);
    if (rv == 0 || strstr(e->text, "strict-password-validation") == NULL) return rv;
    for (unsigned i = 0; i < job->accounts_n; i++) password_draw(job->accounts[i].stand_in);
    *e = (struct err){0};
    return run_statements(job, admin, e);
}

/* The next run would leave the last account that this one has created as it is, perhaps without its grants. */
static void name_unfinished(struct job *job, const struct query *question, struct err *e)
{
    bool existed[ACCOUNTS_MAX];
    for (unsigned i = 0; i < job->accounts_n; i++) existed[i] = job->accounts[i].exists;
    if (query_run(question, &(struct err){0}) != 0) return;
    for (unsigned i = job->accounts_n; i-- > 0;) {
        if (existed[i] || !job->accounts[i].exists) continue;
        (void)err_wrap(e, e->code, "the new account %s may lack its grants, so DROP USER it before you try again",
                       job->accounts[i].user);
        return;
    }
}

static int create(struct job *job, struct db_endpoint *admin, struct err *e)
{
    static char sql[ACCOUNTS_SQL_SIZE];
    struct text t = TEXT_ON(sql);
    const char *address = NULL;
    int rv = find_master(job, admin, &address, e);
    if (rv == 0) rv = address_split(address, admin->host, sizeof admin->host, &admin->port);
    accounts_write_question(job->accounts, job->accounts_n, &t);
    const struct query question = {job->spec.flavour, admin, sql, read_accounts, job, 0};
    if (rv == 0) rv = query_run(&question, e);
    for (unsigned i = 0; i < job->accounts_n && rv == 0; i++) {
        const struct account *a = &job->accounts[i];
        if (!a->exists || !job->is_drawn[i]) continue;
        return err_set(e, -EEXIST, "the account %s exists on %s, and its password is not on this host: copy %s from a "
                                   "manager's host, or, when neither a manager nor a replica uses it, DROP USER first",
                       a->user, address, job->spec.defaults_file);
    }
    if (rv == 0) rv = job->is_new ? save_option_file(job, e) : extend_option_file(job, e);
    if (rv != 0) return rv;
    rv = create_accounts(job, admin, e);
    if (rv != 0) name_unfinished(job, &question, e);
    return rv;
}

/* --- the command --- */

static void explain_super(const struct job *job, const char *prefix)
{
    const struct account *control = &job->accounts[SURVEY_CONTROL];
    if (job->spec.watch_only) return;
    if (job->spec.flavour != FLAVOUR_MYSQL || control->is_for_one_series || control->exists) return;
    printf("%sThe control account gets SUPER, since the servers may differ in their versions: see --one-series.\n",
           prefix);
}

static enum client_code apply(struct job *job, const struct cli *cli, struct err *e)
{
    static struct db_endpoint admin; /* Holds a secret. */
    int rv = job->is_drawn[SURVEY_PROBE] ? share_check_unused(cli, &job->spec, e) : 0;
    if (rv == 0) rv = take_administrator(cli, &admin, e);
    if (rv == 0) rv = create(job, &admin, e);
    explicit_bzero(&admin, sizeof admin);
    if (rv != 0) return rv == -EEXIST ? CLIENT_REFUSED : CLIENT_FAILED;
    for (unsigned i = 0; i < job->accounts_n; i++) {
        printf("%s: %s\n", job->accounts[i].user, job->accounts[i].exists ? "exists, and is left as it is" : "created");
    }
    explain_super(job, "");
    printf("%s %s their passwords\n", job->spec.defaults_file, job->is_new ? "was written with" : "has");
    return CLIENT_OK;
}

static enum client_code share(const struct job *job, const struct cli *cli)
{
    const char *suffixes[ACCOUNTS_MAX];
    for (unsigned i = 0; i < job->accounts_n; i++) suffixes[i] = job->groups[i] + strlen(job->spec.group);
    return share_accounts(cli, &job->spec, suffixes, job->accounts_n);
}

static void print_sql(const struct job *job)
{
    static char sql[ACCOUNTS_SQL_SIZE];
    char file[FILE_SIZE];
    struct text t = TEXT_ON(sql), f = TEXT_ON(file);
    accounts_write(job->spec.flavour, job->accounts, job->accounts_n, &t);
    write_option_file(job, "--   ", &f);
    if (f.len > 0) {
        printf("-- Keep these passwords, in %s on each manager's host (mode 0600, owned by\n-- the user of regentd):\n"
               "%s",
               job->spec.defaults_file, file);
    }
    explain_super(job, "-- ");
    if (job->spec.flavour == FLAVOUR_MARIADB) {
        if (f.len > 0) puts("-- A comment may be logged with the next statement, and this one is never logged:\nDO 0;");
        puts("-- The binary log gets only hashes. Where strict_password_validation refuses them, use --apply.");
    }
    bool is_ndb = job->spec.flavour == FLAVOUR_NDB;
    bool is_standby = job->spec.standby_of[0] != '\0';
    const char *master = is_standby ? "the master of the primary site, for the accounts that it lacks:" : "the master:";
    printf("-- On %s\n%s", is_ndb ? "each SQL node:\nSET sql_log_bin = 0;" : master, sql);
    explicit_bzero(sql, sizeof sql);
    explicit_bzero(file, sizeof file);
}

enum client_code create_accounts_of(const struct cli *cli, const struct fsm_cluster_spec *spec)
{
    static struct job job; /* Holds secrets. */
    struct err e = {0};
    job.spec = *spec;
    job.spec.watch_only = false;
    enum client_code code = take_accounts(&job, &e) == 0 ? apply(&job, cli, &e) : CLIENT_FAILED;
    if (code != CLIENT_OK) complain("%s", e.text);
    else code = share(&job, cli);
    explicit_bzero(&job, sizeof job);
    return code;
}

enum client_code run_cluster_accounts(const struct cli *cli)
{
    static struct job job; /* Holds secrets. */
    struct err e = {0};
    enum client_code code = CLIENT_FAILED;
    if (cli->rotate && (cli->sql || cli->apply || cli->one_series || cli->credentials != NULL))
        return refuse(CLIENT_USAGE, "--rotate does not go with --sql, --apply, --one-series or --credentials");
    if (cli->rotate && cli->watch_only) return refuse(CLIENT_USAGE, "--rotate does not go with --watch-only");
    if (cli->rotate) return run_rotation(cli);
    if (cli->dry_run) return refuse(CLIENT_USAGE, "--dry-run is for --rotate; --sql shows what --apply would do");
    if (cli->sql == cli->apply) {
        return refuse(CLIENT_USAGE, "`cluster accounts` wants --sql, to print the statements, or --apply, to run them");
    }
    int rv = config_read_cluster(&job.spec, cli->args[0], &e);
    if (rv == -ENOENT && strpbrk(cli->args[0], "/.") == NULL) {
        rv = err_set(&e, rv, "there is no file %s: --sql and --apply take a cluster file, and only --rotate the name "
                             "of a cluster. `regent cluster show %s` prints the file of a declared one", cli->args[0],
                     cli->args[0]);
    }
    if (rv == 0 && job.spec.flavour == FLAVOUR_NDB && cli->apply) {
        rv = err_set(&e, -EINVAL, "an NDB cluster has no master from which accounts replicate: run the statements of "
                                  "--sql on each SQL node");
    }
    job.spec.watch_only = cli->watch_only;
    if (rv == 0) rv = take_accounts(&job, &e);
    if (cli->one_series) set_one_series(&job);
    if (rv == 0 && cli->apply) code = apply(&job, cli, &e);
    if (rv == 0 && cli->sql) {
        print_sql(&job);
        code = CLIENT_OK;
    }
    if (code != CLIENT_OK) complain("%s", e.text);
    else if (cli->apply) code = share(&job, cli);
    explicit_bzero(&job, sizeof job);
    return code;
}
