/* The programs that the agent runs: their words, and why they have failed.
 * A tool ends when the process that started it does. */
#ifndef REGENT_AGENT_TOOL_H
#define REGENT_AGENT_TOOL_H

#include "lib/subprocess.h"

enum { TOOL_WORDS_MAX = 40, TOOL_TEXT_SIZE = 8192 };

struct tool {
    const char *words[TOOL_WORDS_MAX + 1];
    char text[TOOL_TEXT_SIZE]; /* Holds the words of tool_add(). */
    size_t text_len;
    const struct owner *owner; /* It runs as that user; NULL: as the agent. */
    const char *password;      /* For MYSQL_PWD: a command line is public. May be NULL. */
    int in, out;               /* Descriptors; 0: nothing to read, and output with the errors. */
    struct subprocess process;
    int errors; /* A file without a name, from the start until tool_wait(); else 0. */
};

/* A tool with these words, which it borrows. */
#define TOOL(...) (&(struct tool){.words = {__VA_ARGS__}})

/* Appends one printf-formatted word; the first is the program, a path or a name in PATH. */
void tool_add(struct tool *t, const char *format, ...) REGENT_PRINTF(2, 3);

/* Starts it; then tool_wait(). */
int tool_start(struct tool *t, struct err *e) MUST_CHECK;
/* Starts it with a pipe to its input, or from its output. Returns our end, or negative errno. */
int tool_start_piped(struct tool *t, bool is_input, struct err *e) MUST_CHECK;
/* Waits for its end; after 'seconds' (0: never) it is killed. Unless it has succeeded, 'e' gets its first error. */
int tool_wait(struct tool *t, unsigned seconds, struct err *e) MUST_CHECK;
/* Kills it, and waits. Harmless when it does not run. */
void tool_kill(struct tool *t);

/* Start and wait. */
int tool_run(struct tool *t, unsigned seconds, struct err *e) MUST_CHECK;
/* The same; the first 'size' - 1 bytes of its output go to 'to'. */
int tool_read(struct tool *t, char *to, size_t size, struct err *e) MUST_CHECK;

/* The line of a log that best says why its program has failed. 'to' has ERR_TEXT_SIZE bytes. */
void tool_find_error(int fd, off_t from, char *to);

#endif
