/* Calls deploy/script/ssh.sh, and puts its outcome into words. Blocks, with a time limit. */
#ifndef REGENT_CMD_SSH_H
#define REGENT_CMD_SSH_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/err.h"

enum { SSH_WORDS_MAX = 8, SSH_OUT_SIZE = 4096, SSH_ERRORS_SIZE = 4096 };

struct ssh_command {
    const char *login;                /* --ssh; NULL: the variable REGENT_SSH, else "ssh". */
    const char *host;                 /* A name or an address, without user and port. */
    const char *words[SSH_WORDS_MAX]; /* Run as root. `ps` shows them: no secrets. */
    const char *input;
    size_t input_size;
    uint32_t limit_s; /* 0: 60 s. */
};

struct ssh_result {
    int exit_code;                /* Of the command; -1 when that is not known. */
    char out[SSH_OUT_SIZE];       /* The beginning of its standard output. */
    char errors[SSH_ERRORS_SIZE]; /* The end of its standard error, and of ssh's. */
};

/* Returns 0, or a negative errno for a login that is no command. */
int ssh_check(const char *login, struct err *e) MUST_CHECK;

/* Returns 0 when the command has ended with 0. Else the text of 'e' names the host, and the result is:
 *   -EHOSTUNREACH  no login; nothing was run
 *   -EPERM         a login, but no root; nothing was run
 *   -EIO           the command has failed: see 'exit_code'; 'e' has the last line of its errors
 *   -ETIMEDOUT     no end within the time limit; the command may still run
 *   -ECONNRESET    the connection broke; the command may still run
 *   -EINVAL        a bad host name, no such ssh program; nothing was run */
int ssh_run(const struct ssh_command *command, struct ssh_result *result, struct err *e) MUST_CHECK;

/* True when 'host' resolves only to addresses of this machine. */
bool ssh_is_this_machine(const char *host);

#endif
