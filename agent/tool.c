/* Other programs: tool.h. */
#include "agent/tool.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lib/base/text.h"
#include "lib/clock.h"

enum { POLL_US = 2000, READ_S = 10, PIPE_BYTES = 1 << 20, LOG_TAIL_BYTES = 32 << 10, EXIT_NOT_RUN = 127 };

void tool_add(struct tool *t, const char *format, ...)
{
    va_list args;
    size_t room = sizeof(t->text) - t->text_len;
    va_start(args, format);
    int len = vsnprintf(t->text + t->text_len, room, format, args);
    va_end(args);
    MUST(len >= 0 && (size_t)len < room && t->words_n < TOOL_WORDS_MAX); /* Paths and settings have limits. */
    t->words[t->words_n++] = t->text + t->text_len;
    t->text_len += (size_t)len + 1;
}

static _Noreturn void become(const struct tool *t, pid_t parent)
{
    int in = t->in != 0 ? t->in : open("/dev/null", O_RDONLY | O_CLOEXEC);
    bool is_ready = dup2(in, 0) == 0 && dup2(t->out != 0 ? t->out : t->errors, 1) == 1 && dup2(t->errors, 2) == 2;
    if (is_ready && t->owner != NULL && t->owner->uid != geteuid()) {
        is_ready = setgroups(0, NULL) == 0 && setgid(t->owner->gid) == 0 && setuid(t->owner->uid) == 0;
    }
    /* After setuid(), which clears it. */
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != parent) _exit(EXIT_NOT_RUN);
    if (t->password != NULL && t->password[0] != '\0') setenv("MYSQL_PWD", t->password, 1);
    signal(SIGPIPE, SIG_DFL);
    if (is_ready) execvp(t->words[0], t->words);
    dprintf(2, "ERROR: %s\n", errno == ENOENT ? "it is not installed" : strerror(errno));
    _exit(EXIT_NOT_RUN);
}

int tool_start(struct tool *t, struct err *e)
{
    pid_t parent = getpid();
    t->errors = memfd_create("errors", MFD_CLOEXEC);
    t->pid = t->errors >= 0 ? fork() : -1;
    if (t->pid == 0) become(t, parent);
    if (t->pid > 0) return 0;
    int rv = err_errno(e, -errno, "cannot run %s", t->words[0]);
    if (t->errors >= 0) close(t->errors);
    t->pid = 0;
    return rv;
}

int tool_start_piped(struct tool *t, bool is_input, struct err *e)
{
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0) return err_errno(e, -errno, "cannot make a pipe");
    (void)fcntl(ends[0], F_SETPIPE_SZ, PIPE_BYTES); /* Only a matter of speed. */
    if (is_input) t->in = ends[0];
    else t->out = ends[1];
    int rv = tool_start(t, e);
    close(ends[!is_input]);
    if (rv != 0) close(ends[is_input]);
    return rv != 0 ? rv : ends[is_input];
}

bool tool_has_ended(const struct tool *t)
{
    siginfo_t info = {0};
    return waitid(P_PID, (id_t)t->pid, &info, WEXITED | WNOHANG | WNOWAIT) != 0 || info.si_pid != 0;
}

void tool_find_error(int fd, off_t from, char *to)
{
    static char tail[LOG_TAIL_BYTES + 1];
    static const char *const marks[] = {"[ERROR]", "ERROR", "rror:", "ailed"};
    off_t end = lseek(fd, 0, SEEK_END);
    if (end - from > LOG_TAIL_BYTES) from = end - LOG_TAIL_BYTES;
    ssize_t n = pread(fd, tail, LOG_TAIL_BYTES, from);
    while (n > 0 && tail[n - 1] == '\n') n--;
    tail[n > 0 ? n : 0] = '\0';
    const char *found = NULL;
    for (unsigned i = 0; i < ARRAY_LEN(marks) && found == NULL; i++) found = strstr(tail, marks[i]);
    if (found == NULL) found = tail + strlen(tail);
    while (found > tail && found[-1] != '\n' && *found != '[') found--; /* Without the time before "[ERROR]". */
    snprintf(to, ERR_TEXT_SIZE, "%.*s", (int)strcspn(found, "\n"), found);
}

int tool_wait(struct tool *t, unsigned seconds, struct err *e)
{
    struct mono deadline = mono_add_ms(clock_mono(), seconds * 1000LL);
    const char *slash = strrchr(t->words[0], '/'), *name = slash != NULL ? slash + 1 : t->words[0];
    char said[ERR_TEXT_SIZE];
    int status = 0;
    while (seconds > 0 && !tool_has_ended(t) && mono_before(clock_mono(), deadline)) (void)usleep(POLL_US);
    bool is_late = seconds > 0 && !tool_has_ended(t);
    if (is_late) (void)kill(t->pid, SIGKILL);
    while (waitpid(t->pid, &status, 0) < 0 && errno == EINTR) continue;
    tool_find_error(t->errors, 0, said);
    close(t->errors);
    t->pid = 0;
    if (is_late) return err_set(e, -ETIMEDOUT, "%s has not ended within %u s", name, seconds);
    if (WIFSIGNALED(status)) return err_set(e, -EIO, "%s was ended by signal %d", name, WTERMSIG(status));
    if (WEXITSTATUS(status) == 0) return 0;
    return err_set(e, WEXITSTATUS(status) == EXIT_NOT_RUN ? -ENOEXEC : -EIO, "%s: %s", name, said);
}

void tool_kill(struct tool *t)
{
    if (t->pid == 0) return;
    (void)kill(t->pid, SIGKILL);
    (void)!tool_wait(t, 0, NULL);
}

int tool_run(struct tool *t, unsigned seconds, struct err *e)
{
    int rv = tool_start(t, e);
    return rv != 0 ? rv : tool_wait(t, seconds, e);
}

int tool_read(struct tool *t, char *to, size_t size, struct err *e)
{
    to[0] = '\0';
    t->out = memfd_create("output", MFD_CLOEXEC);
    if (t->out < 0) return err_errno(e, -errno, "cannot run %s", t->words[0]);
    int rv = tool_run(t, READ_S, e);
    ssize_t n = pread(t->out, to, size - 1, 0);
    to[n > 0 ? n : 0] = '\0';
    close(t->out);
    return rv;
}
