/* The process of a hook or a device: process.h. posix_spawn(), because a fork of the manager would stall its loop. */
#include "manager/hooks/process.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lib/base/text.h"
#include "lib/clock.h"
#include "lib/yaml/schema.h"

enum { VARIABLES_MAX = 48, VARIABLES_SIZE = 8192, READ_SIZE = 64 << 10 };

struct words {
    char text[CONFIG_RUN_SIZE];
    char *all[CONFIG_RUN_WORDS_MAX + 1];
};

struct variables {
    char text[VARIABLES_SIZE];
    size_t used;
    char *all[VARIABLES_MAX + 1];
    unsigned n;
};

static void split(const char *run, struct words *w)
{
    char *rest = NULL;
    *w = (struct words){0};
    (void)TEXT_COPY(w->text, run);
    for (unsigned i = 0; i < CONFIG_RUN_WORDS_MAX; i++) w->all[i] = strtok_r(i == 0 ? w->text : NULL, " ", &rest);
}

static const char NO_SCRIPT[] = "its first line must be #! and an interpreter, without a carriage return";

/* True too for a file that may only be executed. */
static bool begins_well(const char *path)
{
    char start[256] = "";
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0) return true;
    ssize_t n = read(fd, start, sizeof start - 1);
    close(fd);
    if (n >= 4 && memcmp(start, "\177ELF", 4) == 0) return true;
    if (n < 2 || memcmp(start, "#!", 2) != 0 || start[strcspn(start, "\r\n")] == '\r') return false;
    char *interpreter = start + 2 + strspn(start + 2, " \t");
    interpreter[strcspn(interpreter, " \t\n")] = '\0';
    return access(interpreter, X_OK) == 0;
}

int process_check(const struct config_hook *hook, struct err *e)
{
    struct words w;
    struct stat st;
    split(hook->run, &w);
    if (access(w.text, X_OK) != 0) return err_errno(e, -errno, "hook %s: cannot execute %s", hook->name, w.text);
    if (stat(w.text, &st) != 0 || !S_ISREG(st.st_mode))
        return err_set(e, -EINVAL, "hook %s: %s is no program", hook->name, w.text);
    if (begins_well(w.text)) return 0;
    return err_set(e, -ENOEXEC, "hook %s: cannot execute %s: %s", hook->name, w.text, NO_SCRIPT);
}

/* --- starting --- */

static void add_variable(struct variables *v, const char *prefix, const char *key, const char *value)
{
    struct text t = text_on(v->text + v->used, sizeof v->text - v->used);
    text_addf(&t, "%s%s=%s", prefix, key, value);
    MUST(!t.cut && v->n < VARIABLES_MAX && t.len + 1 < t.size); /* Each text of a message has its limit. */
    for (char *p = t.base; prefix[0] != '\0' && *p != '='; p++) *p = (char)toupper((unsigned char)*p);
    v->all[v->n++] = t.base;
    v->used += t.len + 1;
}

/* Of the manager's own variables only a few are passed on: with NOTIFY_SOCKET a hook could speak for it. */
static void fill_variables(struct variables *v, json_t *message)
{
    static const char *const kept[] = {"PATH", "HOME", "LANG", "TZ", "https_proxy", "http_proxy", "no_proxy"};
    const char *key;
    json_t *value;
    for (unsigned i = 0; i < ARRAY_LEN(kept); i++) {
        const char *own = getenv(kept[i]);
        if (own != NULL && strlen(own) < VARIABLES_SIZE / 16) add_variable(v, "", kept[i], own);
    }
    json_object_foreach(message, key, value)
    {
        char *text = json_is_string(value) || json_is_null(value) ? NULL : json_dumps(value, JSON_ENCODE_ANY);
        add_variable(v, "REGENT_", key, text != NULL ? text : json_is_string(value) ? json_string_value(value) : "");
        free(text);
    }
}

/* A file, not a pipe: a program need not read it. Returns a descriptor, or -1. */
static int make_input(const char *text)
{
    int fd = memfd_create("message", MFD_CLOEXEC);
    bool is_written = fd >= 0 && text != NULL && dprintf(fd, "%s\n", text) > 0 && lseek(fd, 0, SEEK_SET) == 0;
    if (!is_written && fd >= 0) close(fd);
    return is_written ? fd : -1;
}

/* Returns 0 or errno. The hook gets no other descriptor: a session with a server would live on in it, with its lock. */
static int spawn(pid_t *pid, const struct words *w, const struct variables *v, int in, int out)
{
    posix_spawn_file_actions_t files;
    posix_spawnattr_t attributes;
    sigset_t all, none;
    (void)sigfillset(&all);
    (void)sigemptyset(&none);
    MUST(posix_spawn_file_actions_init(&files) == 0 && posix_spawnattr_init(&attributes) == 0);
    int rv = posix_spawn_file_actions_adddup2(&files, in, STDIN_FILENO);
    if (rv == 0) rv = posix_spawn_file_actions_adddup2(&files, out, STDOUT_FILENO);
    if (rv == 0) rv = posix_spawn_file_actions_adddup2(&files, out, STDERR_FILENO);
    if (rv == 0) rv = posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
    (void)posix_spawnattr_setsigdefault(&attributes, &all);
    (void)posix_spawnattr_setsigmask(&attributes, &none);
    (void)posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSID | POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSIGMASK);
    if (rv == 0) rv = posix_spawn(pid, w->text, &files, &attributes, w->all, v->all);
    (void)posix_spawnattr_destroy(&attributes);
    (void)posix_spawn_file_actions_destroy(&files);
    return rv;
}

/* 'message' goes into its environment, and may be NULL. */
static void start(struct process *p, const struct words *words, const char *input, json_t *message)
{
    struct variables variables = {0};
    int ends[2] = {-1, -1}, in = make_input(input);
    fill_variables(&variables, message);
    bool is_ready = in >= 0 && pipe2(ends, O_CLOEXEC) == 0 && fcntl(ends[0], F_SETFL, O_NONBLOCK) == 0;
    int rv = is_ready ? spawn(&p->pid, words, &variables, in, ends[1]) : errno;
    if (in >= 0) close(in);
    if (ends[1] >= 0) close(ends[1]);
    p->output = ends[0];
    p->deadline = mono_add_ms(clock_mono(), p->timeout_ms);
    if (is_ready && rv == 0) return;
    if (ends[0] >= 0) close(ends[0]);
    p->pid = 0;
    bool is_script = rv == ENOEXEC || (rv == ENOENT && access(words->text, F_OK) == 0);
    struct text result = TEXT_ON(p->result);
    text_addf(&result, "cannot execute %s: %s", words->text, is_script ? NO_SCRIPT : strerror(rv));
}

void process_start(struct process *p, const struct config_hook *hook, json_t *message)
{
    struct words words;
    char *input = json_dumps(message, JSON_COMPACT);
    *p = (struct process){.exit_code = PROCESS_NO_EXIT, .timeout_ms = hook->timeout_ms};
    split(hook->run, &words);
    start(p, &words, input, message);
    free(input);
}

void process_start_plain(struct process *p, const char *program, const char *input, uint32_t timeout_ms)
{
    struct words words = {.all = {words.text}};
    *p = (struct process){.exit_code = PROCESS_NO_EXIT, .timeout_ms = timeout_ms};
    (void)TEXT_COPY(words.text, program);
    start(p, &words, input, NULL);
}

/* --- ending --- */

/* One pipe's worth at most: a program that writes more has to wait. */
static void read_output(struct process *p)
{
    static char buffer[READ_SIZE];
    ssize_t n = read(p->output, buffer, sizeof buffer);
    size_t len = strlen(p->line);
    for (ssize_t i = 0; i < n; i++) {
        bool is_end = buffer[i] == '\n' || buffer[i] == '\r';
        if (p->is_line_over && !is_end) {
            memcpy(p->line_before, p->line, len);
            p->line_before[len] = '\0';
            len = 0;
        }
        p->is_line_over = is_end;
        if (!is_end && len < sizeof p->line - 1) p->line[len++] = (unsigned char)buffer[i] < ' ' ? ' ' : buffer[i];
    }
    p->line[len] = '\0';
}

void process_kill(struct process *p)
{
    if (p->pid != 0) (void)kill(-p->pid, SIGKILL);
}

static void take_end(struct process *p, const siginfo_t *end)
{
    char limit[16];
    struct text result = TEXT_ON(p->result);
    schema_print_duration(p->timeout_ms, limit);
    if (end->si_code == CLD_EXITED) p->exit_code = end->si_status;
    if (end->si_code == CLD_EXITED) text_addf(&result, "exit code %d", end->si_status);
    else if (p->is_late) text_addf(&result, "killed after its timeout of %s", limit);
    else text_addf(&result, "ended by signal %d", end->si_status);
    if (p->line[0] != '\0') text_addf(&result, ": %s", p->line);
}

bool process_poll(struct process *p)
{
    siginfo_t end = {0};
    if (p->pid == 0) return true;
    /* It stays a zombie until its group is killed, so that no other process can get that number. */
    MUST(waitid(P_PID, (id_t)p->pid, &end, WEXITED | WNOHANG | WNOWAIT) == 0);
    read_output(p);
    if (end.si_pid == 0) p->is_late = !mono_before(clock_mono(), p->deadline);
    if (end.si_pid != 0 || p->is_late) process_kill(p);
    if (end.si_pid == 0) return false;
    (void)waitpid(p->pid, NULL, 0);
    close(p->output);
    p->pid = 0;
    take_end(p, &end);
    return true;
}
