/* Other programs: tool.h. */
#include "agent/tool.h"

#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "lib/base/text.h"
#include "lib/clock.h"

enum { READ_S = 10, PIPE_BYTES = 1 << 20, LOG_TAIL_BYTES = 32 << 10, VARIABLE_SIZE = 512 };

void tool_add(struct tool *t, const char *format, ...)
{
    va_list args;
    size_t room = sizeof(t->text) - t->text_len, n = 0;
    while (t->words[n] != NULL) n++;
    va_start(args, format);
    int len = vsnprintf(t->text + t->text_len, room, format, args);
    va_end(args);
    MUST(len >= 0 && (size_t)len < room && n < TOOL_WORDS_MAX); /* Paths and settings have limits. */
    t->words[n] = t->text + t->text_len;
    t->text_len += (size_t)len + 1;
}

int tool_start(struct tool *t, struct err *e)
{
    char variable[VARIABLE_SIZE];
    int errors = memfd_create("errors", MFD_CLOEXEC);
    if (errors < 0) return err_errno(e, -errno, "cannot run %s", t->words[0]);
    struct subprocess_options options = {.argv = t->words, .in = t->in, .out = t->out != 0 ? t->out : errors,
                                         .errors = errors, .ends_with_parent = true, .owner = t->owner};
    if (t->password != NULL && t->password[0] != '\0') {
        snprintf(variable, sizeof variable, "MYSQL_PWD=%s", t->password);
        options.variable = variable;
    }
    int rv = subprocess_start(&t->process, &options, e);
    if (rv == 0) t->errors = errors;
    else close(errors);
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
    const char *slash = strrchr(t->words[0], '/'), *name = slash != NULL ? slash + 1 : t->words[0];
    char said[ERR_TEXT_SIZE];
    if (seconds > 0) t->process.deadline = mono_add_ms(clock_mono(), seconds * 1000LL);
    int code = subprocess_wait(&t->process);
    tool_find_error(t->errors, 0, said);
    close(t->errors);
    t->errors = 0;
    if (t->process.is_late) return err_set(e, -ETIMEDOUT, "%s has not ended within %u s", name, seconds);
    if (code == SUBPROCESS_NO_EXIT) return err_set(e, -EIO, "%s was ended by signal %d", name, t->process.signal);
    if (code == 0) return 0;
    return err_set(e, code == SUBPROCESS_EXIT_NOT_RUN ? -ENOEXEC : -EIO, "%s: %s", name, said);
}

void tool_kill(struct tool *t)
{
    if (t->errors == 0) return;
    subprocess_kill(&t->process);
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
