/* The process of mysqld: mysqld.h. */
#include "agent/mysqld.h"

#include <errno.h>
#include <fcntl.h>
#include <pwd.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/text.h"
#include "lib/clock.h"
#include "lib/file.h"
#include "model/words.h"
#include "proto/client/wire.h"

enum { POLL_US = 20000, KILL_MS = 60000, JOB_ANSWER_S = 120, UNIT_ANSWER_S = 5, STAT_THREADS = 20, STAT_STARTED = 22 };

#define PID_FILE(site) PATH("%s/mysqld.pid", (site)->config->state_dir)

/* --- finding it --- */

static uint64_t read_number(const char *text, unsigned skipped_n)
{
    for (; text != NULL && skipped_n > 0; skipped_n--) text = strchr(text + 1, ' ');
    return text != NULL ? strtoull(text, NULL, 10) : 0;
}

static bool read_text(const char *path, char *to, size_t size)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t n = fd >= 0 ? read(fd, to, size - 1) : -1;
    if (fd >= 0) close(fd);
    to[n > 0 ? n : 0] = '\0';
    return n > 0;
}

/* A killed process keeps its ports and locks until its last thread has ended. */
static struct mysqld process_of(pid_t pid)
{
    char stat[1024];
    if (pid <= 0 || !read_text(PATH("/proc/%d/stat", (int)pid), stat, sizeof stat)) return (struct mysqld){0};
    const char *name_end = strrchr(stat, ')'); /* The second field. */
    if (name_end == NULL) return (struct mysqld){0};
    bool has_ended = name_end[2] == 'Z' && read_number(name_end, STAT_THREADS - 2) <= 1;
    return has_ended ? (struct mysqld){0} : (struct mysqld){pid, read_number(name_end, STAT_STARTED - 2)};
}

bool mysqld_runs(struct mysqld process)
{
    struct mysqld now = process_of(process.pid);
    return now.pid != 0 && now.started == process.started;
}

/* Start times count from the boot. */
static void describe(struct mysqld process, char to[128])
{
    char boot[64];
    (void)read_text("/proc/sys/kernel/random/boot_id", boot, sizeof boot);
    snprintf(to, 128, "%d %llu %s", (int)process.pid, (unsigned long long)process.started, boot);
}

void mysqld_name_boot(char to[MYSQLD_BOOT_SIZE])
{
    describe(process_of(1), to);
}

static struct mysqld find_noted(const char *pid_file)
{
    char noted[128], now[128];
    if (!read_text(pid_file, noted, sizeof noted)) return (struct mysqld){0};
    struct mysqld process = process_of((pid_t)read_number(noted, 0));
    describe(process, now);
    return text_equal(noted, now) ? process : (struct mysqld){0};
}

static int show_unit(const struct site *site, char *to, size_t size, struct err *e)
{
    const char *asked = "--property=MainPID,ActiveState,SubState,LoadState,KillSignal,Restart";
    return tool_read(TOOL("systemctl", "show", site->unit, asked), to, size, e);
}

static struct mysqld find_in_unit(const struct site *site)
{
    char said[512];
    const char *pid = show_unit(site, said, sizeof said, NULL) == 0 ? strstr(said, "MainPID=") : NULL;
    if (pid == NULL) return (struct mysqld){0};
    struct mysqld process = process_of((pid_t)read_number(pid + strlen("MainPID="), 0));
    if (process.pid == 0 && strstr(said, "SubState=start") != NULL) process.pid = -1;
    return process;
}

static struct mysqld find_at_socket(const struct site *site)
{
    struct wire wire;
    struct ucred peer = {0};
    socklen_t size = sizeof peer;
    wire_init(&wire);
    if (wire_open_unix(&wire, site->login.host, mono_add_ms(clock_mono(), 200), NULL) == 0) {
        (void)getsockopt(wire.fd, SOL_SOCKET, SO_PEERCRED, &peer, &size);
    }
    wire_close(&wire);
    return process_of(peer.pid > 1 ? peer.pid : 0); /* 1: systemd holds the socket. */
}

struct mysqld mysqld_find(const struct site *site)
{
    struct mysqld process = site->config->runs_mysqld ? find_noted(PID_FILE(site)) : find_in_unit(site);
    return process.pid != 0 ? process : find_at_socket(site);
}

/* --- starting --- */

[[noreturn]] static void become_mysqld(const struct tool *t, const char *pid_file, int log)
{
    const struct subprocess_options options = {.argv = t->words, .out = log, .errors = log, .owner = t->owner};
    char noted[128];
    describe(process_of(getpid()), noted);
    /* First, so that an agent that starts now finds it. */
    int rv = file_write_atomic(pid_file, noted, strlen(noted), 0644, NULL);
    if (rv == 0) subprocess_exec(&options);
    dprintf(log, "[ERROR] cannot run %s: %s\n", t->words[0], strerror(-rv));
    _exit(1);
}

/* A refused login is an answer, too. */
static bool answers(const struct db_endpoint *login)
{
    return local_run(login, &(struct local_request){.sql = "DO 0", .timeout_s = 5}, NULL) != -ECONNREFUSED;
}

static bool await_answer(const struct site *site, struct mysqld process)
{
    while (!answers(&site->login)) {
        (void)usleep(POLL_US);
        if (process.pid < 0) process = mysqld_find(site);
        if (process.pid >= 0 && !mysqld_runs(process)) return false;
    }
    return true;
}

/* MySQL takes a killed process that its parent has not reaped for one that runs. */
static void remove_stale_lock(const struct site *site)
{
    const char *lock = PATH("%s.lock", site->login.host);
    char holder[32];
    if (read_text(lock, holder, sizeof holder) && process_of((pid_t)read_number(holder, 0)).pid == 0)
        (void)unlink(lock);
}

static bool start_own(const struct site *site, int log)
{
    struct tool t = {.words = {site->program}};
    const struct passwd *user = getpwuid(site->owner.uid);
    site_add_defaults(site, &t);
    if (geteuid() == 0 && user != NULL) tool_add(&t, "--user=%s", user->pw_name);
    remove_stale_lock(site);
    pid_t pid = subprocess_fork(SUBPROCESS_DETACHED);
    if (pid == 0) become_mysqld(&t, PID_FILE(site), log);
    if (pid < 0) return false;
    bool is_up = await_answer(site, process_of(pid));
    if (!is_up) (void)subprocess_reap(pid, SUBPROCESS_FOREVER, NULL);
    return is_up;
}

static bool start_unit(const struct site *site, int log)
{
    struct tool journal = {.words = {"journalctl", "--output=cat"}, .out = log};
    struct err e = {0};
    long long began_s = clock_wall().us / 1000000;
    /* The leader paces the starts, not the unit's limit. */
    (void)!tool_run(TOOL("systemctl", "reset-failed", site->unit), 10, NULL);
    int rv = tool_run(TOOL("systemctl", "start", site->unit), 0, &e);
    if (rv == 0 && await_answer(site, mysqld_find(site))) return true;
    tool_add(&journal, "--unit=%s", site->unit);
    tool_add(&journal, "--since=@%lld", began_s);
    (void)!tool_run(&journal, 10, NULL);
    dprintf(log, "%s\n", e.text);
    return false;
}

static int open_error_log(const struct site *site)
{
    struct path path;
    return site_path(site, "log_error", &path) ? open(path.text, O_RDONLY | O_NOFOLLOW | O_CLOEXEC) : -1;
}

static off_t size_of(int fd)
{
    return fd >= 0 ? lseek(fd, 0, SEEK_END) : 0;
}

int mysqld_start(const struct site *site, struct err *e)
{
    const char *own_log = PATH("%s/mysqld.log", site->config->state_dir);
    struct mysqld process = mysqld_find(site);
    char said[ERR_TEXT_SIZE] = "";
    if (process.pid != 0 && await_answer(site, process)) return 0;
    int log = site->config->runs_mysqld ? open(own_log, O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0640)
                                        : memfd_create("journal", MFD_CLOEXEC);
    if (log < 0) return err_errno(e, -errno, "cannot write %s", own_log);
    int errors = open_error_log(site);
    off_t log_from = size_of(log), errors_from = size_of(errors);
    bool is_up = site->config->runs_mysqld ? start_own(site, log) : start_unit(site, log);
    if (errors < 0) errors = open_error_log(site);
    if (size_of(errors) > errors_from) tool_find_error(errors, errors_from, said);
    else tool_find_error(log, log_from, said);
    if (errors >= 0) close(errors);
    close(log);
    return is_up ? 0 : err_set(e, -EIO, "mysqld does not start: %s", said);
}

/* --- ending --- */

static void await_end(struct mysqld process, struct mono deadline)
{
    while (mysqld_runs(process) && (!mono_is_set(deadline) || mono_before(clock_mono(), deadline))) {
        (void)usleep(POLL_US);
    }
    (void)subprocess_reap(process.pid, 0, NULL);
}

/* Also cancels a restart that the unit has planned. */
static int stop_unit(const struct site *site, struct err *e)
{
    if (site->config->runs_mysqld) return 0;
    return tool_run(TOOL("systemctl", "stop", site->unit), 0, e);
}

int mysqld_kill(const struct site *site, struct err *e)
{
    struct mysqld process = mysqld_find(site);
    if (process.pid > 0) (void)kill(process.pid, SIGKILL);
    await_end(process, mono_add_ms(clock_mono(), KILL_MS));
    int rv = stop_unit(site, e);
    if (rv != 0 || mysqld_find(site).pid == 0) return rv;
    return err_set(e, -EBUSY, "mysqld has not ended after SIGKILL: its storage hangs, or another program restarts it");
}

static int read_waiters(const struct site *site, unsigned timeout_s, bool *has_waiters, struct err *e)
{
    const char *sql = "SHOW GLOBAL STATUS LIKE 'Rpl_semi_sync_%_wait_sessions'";
    int rv = local_run(&site->login, &(struct local_request){.sql = sql, .timeout_s = timeout_s}, e);
    *has_waiters = strtoul(local_cell("Value"), NULL, 10) > 0;
    return rv;
}

static int read_closed(const struct site *site, unsigned timeout_s, bool *is_closed, struct err *e)
{
    const char *sql = "SELECT " WORDS_IS_READ_ONLY " AS closed";
    int rv = local_run(&site->login, &(struct local_request){.sql = sql, .timeout_s = timeout_s}, e);
    *is_closed = text_equal(local_cell("closed"), "1");
    return rv;
}

/* MySQL: waits for the commits that run, and lets no other begin. False when they do not end in time. */
static bool ends_writes(const struct site *site)
{
    const char *sql = "SET SESSION lock_wait_timeout = 10; SET GLOBAL super_read_only = 1";
    return local_run(&site->login, &(struct local_request){.sql = sql, .timeout_s = JOB_ANSWER_S}, NULL) == 0;
}

int mysqld_stop(const struct site *site, struct err *e)
{
    struct mysqld process = mysqld_find(site);
    bool has_waiters, is_closed = false;
    if (process.pid <= 0) return stop_unit(site, e);
    int rv = read_waiters(site, JOB_ANSWER_S, &has_waiters, e);
    if (has_waiters) return mysqld_kill(site, e);
    if (rv == 0) rv = read_closed(site, JOB_ANSWER_S, &is_closed, e);
    if (rv != 0) return err_wrap(e, rv, "mysqld was not stopped");
    /* A commit could begin to wait in the shutdown, and MySQL would answer it with OK. */
    if (!site->is_mariadb && !is_closed && !ends_writes(site)) return mysqld_kill(site, e);
    (void)kill(process.pid, SIGTERM); /* Not by its unit, which may send SIGKILL. */
    await_end(process, MONO_NEVER);
    return stop_unit(site, e);
}

int mysqld_stop_if_closed(const struct site *site, struct err *e)
{
    struct mysqld process = mysqld_find(site);
    bool has_waiters = false, is_closed;
    if (process.pid <= 0) return 0;
    int rv = read_closed(site, UNIT_ANSWER_S, &is_closed, e);
    if (rv == 0) rv = read_waiters(site, UNIT_ANSWER_S, &has_waiters, e);
    if (rv != 0) return rv;
    if (!is_closed) return err_set(e, -EBUSY, "it takes writes"); /* A commit could begin to wait in the shutdown. */
    /* MySQL would answer them with OK. */
    if (has_waiters) return err_set(e, -EBUSY, "commits wait for a semi-sync replica");
    (void)kill(process.pid, SIGTERM);
    await_end(process, MONO_NEVER); /* The unit has the time limit. */
    return 0;
}

/* --- another one --- */

int mysqld_start_other(const struct tool *t, const char *pid_file, const struct db_endpoint *login, int log,
                       struct err *e)
{
    char said[ERR_TEXT_SIZE];
    pid_t pid = subprocess_fork(SUBPROCESS_DETACHED);
    if (pid == 0) become_mysqld(t, pid_file, log);
    if (pid < 0) return err_errno(e, -errno, "cannot run %s", t->words[0]);
    while (!subprocess_reap(pid, POLL_US / 1000, NULL)) {
        if (answers(login)) return 0;
    }
    tool_find_error(log, 0, said);
    return err_set(e, -EIO, "mysqld does not start: %s", said);
}

int mysqld_kill_other(const char *pid_file, struct err *e)
{
    struct mysqld process = find_noted(pid_file);
    if (process.pid > 0) (void)kill(process.pid, SIGKILL);
    await_end(process, mono_add_ms(clock_mono(), KILL_MS));
    if (mysqld_runs(process)) return err_set(e, -EBUSY, "mysqld has not ended after SIGKILL: its storage hangs");
    return tree_remove(pid_file, e);
}

/* --- its unit --- */

bool mysqld_is_masked(const struct site *site)
{
    char said[512];
    if (site->config->runs_mysqld || show_unit(site, said, sizeof said, NULL) != 0) return false;
    return strstr(said, "LoadState=masked\n") != NULL;
}

void mysqld_check_unit(const struct site *site, struct host_gauges *g)
{
    char said[512];
    struct err e = {0};
    struct text t = TEXT_ON(g->problem);
    g->ends_by_kill = false;
    if (site->config->runs_mysqld) return;
    if (show_unit(site, said, sizeof said, &e) != 0) {
        text_addf(&t, "its unit cannot be read (%.100s): without systemd set mysqld.run_by: agent", e.text);
    } else if (strstr(said, "LoadState=loaded\n") == NULL) {
        text_addf(&t, "the unit %s is missing or masked, so mysqld cannot be started: set mysqld.unit", site->unit);
    } else if (strstr(said, "KillSignal=9\n") != NULL && strstr(said, "Restart=no\n") != NULL) {
        g->ends_by_kill = true;
    } else if (site->is_mariadb) { /* On SIGTERM it answers no waiting commit with OK. */
        if (strstr(said, "Restart=no\n") != NULL) return;
        text_addf(&t, "its unit may restart a master in its failover: systemctl edit %s, and add Restart=no under "
                      "[Service]", site->unit);
    } else {
        text_addf(&t, "its unit may end a master gently while commits wait, or restart it in its failover: systemctl "
                      "edit %s, and add KillSignal=SIGKILL and Restart=no under [Service]", site->unit);
    }
}
