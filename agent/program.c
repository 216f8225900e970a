/* The operator's programs: program.h.
 *
 * A package update may restart the agent, and must not be killed half way. So a process that outlives the agent waits
 * for the program, holds a lock meanwhile, and records its end. The record is first written before the start, with the
 * boot of the host: a program that has rebooted it is done, and does not run again. */
#include "agent/program.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/mysqld.h"
#include "lib/base/text.h"
#include "lib/clock.h"
#include "lib/file.h"
#include "lib/log.h"

enum { POLL_US = 100000, SHUTDOWN_POLL_US = 500000, RECORD_SIZE = 256, SHELL_SIGNAL_CODE = 128 };

#define RECORD_PATH(config) PATH("%s/program", (config)->state_dir)
#define LOCK_PATH(config) PATH("%s/program.lock", (config)->state_dir)
#define UNCHECKED_PATH(config) PATH("%s/program.unchecked", (config)->state_dir)
#define LOG_PATH(config) PATH("%s/program.log", (config)->state_dir)

struct record {
    uint64_t job;
    int result; /* Of subprocess_run(); -EINPROGRESS before its end. */
    char boot[MYSQLD_BOOT_SIZE];
};

/* --- which ones may run --- */

/* A user who can change it could act as root. */
static bool is_trusted(const char *path, mode_t type)
{
    struct stat st;
    if (stat(path, &st) != 0 || (st.st_mode & S_IFMT) != type || access(path, X_OK) != 0) return false;
    return (st.st_uid == 0 || st.st_uid == geteuid()) && (st.st_mode & (S_IWGRP | S_IWOTH)) == 0;
}

static bool is_allowed(const struct agent_config *config, const char *name)
{
    if (strchr(name, '/') != NULL) return false; /* It could lead out of the directory. */
    return is_trusted(config->programs_dir, S_IFDIR) && is_trusted(PATH("%s/%s", config->programs_dir, name), S_IFREG);
}

void program_list(const struct agent_config *config, struct host_report *report)
{
    DIR *dir = opendir(config->programs_dir);
    report->programs_n = 0;
    if (dir == NULL) return;
    for (struct dirent *entry; report->programs_n < HOST_PROGRAMS_MAX && (entry = readdir(dir)) != NULL;) {
        struct host_program *program = &report->programs[report->programs_n];
        if (TEXT_COPY(program->name, entry->d_name) && is_allowed(config, program->name)) report->programs_n++;
    }
    closedir(dir);
}

/* --- the record --- */

static int write_record(const struct agent_config *config, const struct record *record, struct err *e)
{
    char text[RECORD_SIZE];
    TEXT_FORMAT(text, "%llu %d\n%s", (unsigned long long)record->job, record->result, record->boot);
    return file_write_atomic(RECORD_PATH(config), text, strlen(text), 0600, e);
}

static int read_record(const struct agent_config *config, struct record *record, struct err *e)
{
    char *text, *end;
    size_t size;
    *record = (struct record){0};
    if (!tree_exists(RECORD_PATH(config))) return 0;
    int rv = file_read(RECORD_PATH(config), RECORD_SIZE, &text, &size, e);
    if (rv != 0) return rv;
    record->job = strtoull(text, &end, 10);
    record->result = (int)strtol(end, &end, 10);
    if (*end == '\n') (void)TEXT_COPY(record->boot, end + 1);
    else rv = err_set(e, -EINVAL, "%s is damaged: delete it", RECORD_PATH(config));
    free(text);
    return rv;
}

/* Waits until no program runs, and reads the record of the last one. Returns the lock, or negative errno. */
static int await_record(const struct agent_config *config, struct record *record, struct err *e)
{
    int lock;
    while ((lock = file_lock(LOCK_PATH(config), e)) == -EBUSY) (void)usleep(POLL_US);
    int rv = lock >= 0 ? read_record(config, record, e) : 0;
    if (rv != 0) close(lock);
    return rv != 0 ? rv : lock;
}

/* --- running one --- */

[[noreturn]] static void supervise(const struct task *task, struct record *record, int lock)
{
    const struct agent_config *config = task->site->config;
    struct err e = {0};
    /* The agent's ports must be free for its successor. */
    lock = dup2(lock, SUBPROCESS_EXTRA_FD);
    MUST(lock == SUBPROCESS_EXTRA_FD);
    closefrom(SUBPROCESS_EXTRA_FD + 1);
    (void)umask(022); /* What a package's scripts expect. */
    int log = open(LOG_PATH(config), O_WRONLY | O_CREAT | O_TRUNC | O_APPEND | O_CLOEXEC, 0600);
    const struct subprocess_options options = {
        .argv = (const char *const[]){PATH("%s/%s", config->programs_dir, task->order->program), NULL},
        .out = log, .errors = log, .limit_ms = config->programs_timeout_s * INT64_C(1000),
        .closes_other_fds = true, .has_own_group = true};
    record->result = subprocess_run(&options, &e);
    if (record->result < 0) dprintf(log, "ERROR: %s\n", e.text);
    _exit(write_record(config, record, NULL) != 0);
}

static int start(const struct task *task, int lock, struct err *e)
{
    const struct agent_config *config = task->site->config;
    struct record record = {.job = task->order->id, .result = -EINPROGRESS};
    if (!is_allowed(config, task->order->program))
        return err_set(e, -EPERM, "%s has no program \"%s\" that may run", config->programs_dir, task->order->program);
    mysqld_name_boot(record.boot);
    int rv = file_write_atomic(UNCHECKED_PATH(config), "", 0, 0600, e);
    if (rv == 0) rv = write_record(config, &record, e);
    if (rv != 0) return rv;
    pid_t pid = subprocess_fork(SUBPROCESS_DETACHED);
    if (pid == 0) supervise(task, &record, lock);
    if (pid < 0) return err_errno(e, -errno, "cannot run %s", task->order->program);
    (void)subprocess_reap(pid, SUBPROCESS_FOREVER, NULL);
    return 0;
}

static bool prints(struct tool *t, const char *expected)
{
    char said[64];
    (void)!tool_read(t, said, sizeof said, NULL);
    return text_equal(said, expected);
}

/* The three stages of a shutdown, in their order: scheduled, delayed by a service, begun. */
static bool is_shutting_down(const struct agent_config *config)
{
    if (config->runs_mysqld) return false;
    return tree_exists("/run/systemd/shutdown/scheduled") ||
           prints(TOOL("busctl", "get-property", "org.freedesktop.login1", "/org/freedesktop/login1",
                       "org.freedesktop.login1.Manager", "PreparingForShutdown"), "b true\n") ||
           prints(TOOL("systemctl", "is-system-running"), "stopping\n");
}

/* `reboot` returns at once. The server must not be taken back into service just before its host goes down. */
static int await_shutdown(const struct agent_config *config, struct err *e)
{
    struct mono deadline = mono_add_ms(clock_mono(), config->programs_timeout_s * INT64_C(1000));
    for (; is_shutting_down(config); (void)usleep(SHUTDOWN_POLL_US)) {
        if (!mono_before(clock_mono(), deadline))
            return err_set(e, -ETIMEDOUT, "its host is to shut down, and has not done so within programs.timeout");
    }
    return 0;
}

/* Its output stays on this host: it may hold a secret, and this text is replicated and shown. */
static int explain(const struct task *task, int result, struct err *e)
{
    const char *name = task->order->program, *path = LOG_PATH(task->site->config);
    if (result == -ETIMEDOUT) return err_set(e, result, "%s was killed after programs.timeout: see %s", name, path);
    if (result == -EINPROGRESS) return err_set(e, result, "it is not known how %s has ended: see %s", name, path);
    if (result == -EIO) return err_set(e, result, "%s was ended by a signal: see %s", name, path);
    if (result < 0) return err_set(e, result, "%s could not be started: see %s", name, path);
    return err_set(e, -EIO, "%s has exit code %d: see %s", name, result, path);
}

static int judge(const struct task *task, const struct record *record, struct err *e)
{
    char boot[MYSQLD_BOOT_SIZE];
    mysqld_name_boot(boot);
    /* A shutdown ends it by SIGTERM, which the supervisor outlives. After a crash of the host no end is recorded. */
    bool was_killed = record->result == -EIO || record->result > SHELL_SIGNAL_CODE;
    if (!text_equal(boot, record->boot) && (record->result == 0 || was_killed)) {
        (void)TEXT_COPY(task->result->text, "its host has rebooted");
        return 0;
    }
    int rv = await_shutdown(task->site->config, e);
    return rv != 0 || record->result == 0 ? rv : explain(task, record->result, e);
}

int program_run(struct task *task, struct err *e)
{
    struct record record = {0};
    int lock = await_record(task->site->config, &record, e);
    if (lock < 0) return lock;
    int rv = record.job != task->order->id ? start(task, lock, e) : 0;
    if (rv == 0) rv = read_record(task->site->config, &record, e);
    close(lock);
    return rv != 0 ? rv : judge(task, &record, e);
}

/* --- the jobs after it --- */

bool program_needs_check(const struct task *task)
{
    /* An automatic start may be that of a master, long after the operator has started the server by hand. */
    return (task->order->flags & JOB_BY_OPERATOR) != 0 && tree_exists(UNCHECKED_PATH(task->site->config));
}

int program_note_checked(const struct agent_config *config, struct err *e)
{
    return tree_remove(UNCHECKED_PATH(config), e);
}

static bool is_running(const struct agent_config *config)
{
    int lock = file_lock(LOCK_PATH(config), NULL);
    if (lock >= 0) close(lock);
    return lock == -EBUSY;
}

int program_await(const struct task *task, struct err *e)
{
    const struct agent_config *config = task->site->config;
    bool was_running = is_running(config);
    if (was_running) log_info("agent.program", "text=\"the job waits for the program of a rolling restart\"");
    while (is_running(config)) (void)usleep(POLL_US); /* Its supervisor has the time limit. */
    /* A shutdown that was scheduled for another reason must not keep a server down. */
    return was_running || program_needs_check(task) ? await_shutdown(config, e) : 0;
}
