/* Runs one command of another program's configuration: adapter.h. */
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "cmd/regent-notify/adapter.h"
#include "lib/file.h"
#include "lib/subprocess.h"

enum { ARGUMENTS_MAX = 32, DETACHED_MS = 600000 };

struct err *adapter_failure(struct adapter *a)
{
    return a->failure.code == 0 ? &a->failure : NULL;
}

static void keep_end(void *arg, const char *bytes, size_t size)
{
    struct adapter *a = arg;
    size_t had = strlen(a->output), room = sizeof a->output - 1 - size, kept = had < room ? had : room;
    memmove(a->output, a->output + had - kept, kept);
    memcpy(a->output + kept, bytes, size + 1);
}

static void discard(void *arg, const char *bytes, size_t size)
{
    (void)arg, (void)bytes, (void)size;
}

/* Backslashes do not count: MHA's scripts get a password with more of them. */
static bool shows(const char *line, const char *secret)
{
    for (; *line != '\0'; line++) {
        for (const char *l = line, *s = secret;; l++, s++) {
            l += strspn(l, "\\");
            s += strspn(s, "\\");
            if (*s == '\0') return true;
            if (*l != *s) break;
        }
    }
    return false;
}

/* It becomes an event, which every viewer reads; and a script that fails often repeats its arguments. */
static const char *last_line(struct adapter *a)
{
    size_t n = strlen(a->output);
    while (n > 0 && strchr("\r\n", a->output[n - 1]) != NULL) a->output[--n] = '\0';
    while (n > 0 && a->output[n - 1] != '\n') n--;
    /* bash quotes the whole command. */
    if (fnmatch("/dev/fd/3: *: `*'", a->output + n, 0) == 0) return "the shell finds a syntax error";
    for (const struct foreign_key *key = a->file.keys; key < a->file.keys + a->file.keys_n; key++) {
        bool is_secret = fnmatch("*@(password|secret|token)*", key->name, FNM_EXTMATCH | FNM_CASEFOLD) == 0;
        if (!is_secret || json_string_length(key->value) == 0) continue;
        if (shows(a->output + n, json_string_value(key->value))) return "(a line with a password)";
    }
    return a->output + n;
}

/* The shell gets a file, as from orchestrator, so that the list of processes does not show the command. */
static int run_shell(struct adapter *a, const struct adapter_command *c, bool is_detached, struct err *e)
{
    const char *argv[ARGUMENTS_MAX + 3] = {c->shell, "/dev/fd/3"};
    MUST(json_array_size(c->arguments) <= ARGUMENTS_MAX);
    for (size_t i = 0; i < json_array_size(c->arguments); i++)
        argv[2 + i] = json_string_value(json_array_get(c->arguments, i));
    a->output[0] = '\0';
    int fd = memfd_create("command", 0);
    int rv = fd < 0 ? -errno : file_write_all(fd, c->text, strlen(c->text));
    const struct subprocess_options options = {
        .argv = argv, .extra = fd, .on_output = keep_end, .on_errors = c->is_secret ? discard : NULL, .arg = a,
        .limit_ms = is_detached ? DETACHED_MS : 0, .has_own_group = is_detached};
    rv = rv != 0 ? err_errno(e, rv, "cannot store the command") : subprocess_run(&options, e);
    if (fd >= 0) close(fd);
    return rv;
}

int adapter_run(struct adapter *a, const struct adapter_command *command)
{
    struct err e = {0};
    printf("running %s\n", command->label); /* The manager reports this line after a timeout. */
    (void)fflush(stdout);
    a->started_n++;
    int rv = run_shell(a, command, false, &e);
    if (rv < 0) (void)err_set(adapter_failure(a), rv, "%s: %s", command->label, e.text);
    if (rv <= 0) return rv;
    const char *line = command->is_secret ? "" : last_line(a);
    (void)err_set(adapter_failure(a), -EIO, "%s ended with %d%s%s", command->label, rv, line[0] ? ": " : "", line);
    return rv;
}

void adapter_detach(struct adapter *a, const struct adapter_command *command)
{
    int left[2] = {-1, -1};
    char none;
    pid_t pid = pipe2(left, O_CLOEXEC) == 0 ? subprocess_fork(SUBPROCESS_DETACHED) : -1;
    if (pid < 0) perror(command->label);
    close(left[1]);
    if (pid == 0) {
        bool is_silent = freopen("/dev/null", "w", stdout) != NULL && freopen("/dev/null", "w", stderr) != NULL;
        _exit(!is_silent || run_shell(a, command, true, NULL) != 0);
    }
    /* The manager kills our process group when we end, so the copy must have left it by then. */
    if (pid > 0 && file_read_all(left[0], &none, 1) == 0) a->started_n++;
    close(left[0]);
}
