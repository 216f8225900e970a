/* Runs a shell script as root on a host, through the user's own ssh. Blocks, with a time limit.
 *
 * ~/.ssh/config and known_hosts hold, and no password is asked for. A user other than root needs `sudo -n`.
 * When the host is this machine and we are root, no ssh is used. */
#ifndef REGENT_CMD_SSH_H
#define REGENT_CMD_SSH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/base/err.h"

enum { SSH_WORDS_MAX = 32, SSH_WORDS_SIZE = 2048, SSH_OUT_SIZE = 32768, SSH_ERRORS_SIZE = 4096 };

/* How to log in: a program and its options. */
struct ssh {
    char words[SSH_WORDS_SIZE]; /* Each ends with a NUL. */
    unsigned words_n;
};

struct ssh_command {
    const char *host;             /* A name or an address, without user and port. */
    const char *script;           /* For /bin/sh, in / and with LC_ALL=C. A constant: what varies is an argument. */
    const char *const *arguments; /* $1, $2 ..., ended by NULL; may be NULL. `ps` shows them: no secrets. */
    const void *input;            /* The standard input, 'input_size' bytes; or the file 'input_path'; or nothing. */
    size_t input_size;
    const char *input_path;
    uint32_t limit_s; /* 0: 60 s. */
};

struct ssh_result {
    int exit_code;                /* Of the script (its 255 becomes 254); -1 when that is not known. */
    char out[SSH_OUT_SIZE];       /* The beginning of its standard output. */
    bool is_cut;                  /* There was more of that. */
    char errors[SSH_ERRORS_SIZE]; /* The end of its standard error, and of ssh's. */
};

/* Takes 'command' (--ssh), else the variable REGENT_SSH, else "ssh". As with rsync's -e, spaces separate words, and
 * single or double quotes keep them together. Returns 0 or -EINVAL, an error of usage. */
int ssh_init(struct ssh *ssh, const char *command, struct err *e) MUST_CHECK;

/* Returns 0 when the script has ended with 0. Else the text of 'e' names the host, and the result is:
 *   -EHOSTUNREACH  no login; nothing was run
 *   -EPERM         a login, but no root; nothing was run
 *   -EIO           the script has failed: see 'exit_code'; 'e' has the last line of its errors
 *   -ETIMEDOUT     no end within the time limit; the script may still run
 *   -ECONNRESET    the connection broke; the script may still run
 *   -EINVAL        a bad host name, an input that can not be read, no such ssh program; nothing was run */
int ssh_run(const struct ssh *ssh, const struct ssh_command *command, struct ssh_result *result,
            struct err *e) MUST_CHECK;

/* True when 'host' resolves, and only to addresses of this machine. */
bool ssh_is_this_machine(const char *host);

#endif
