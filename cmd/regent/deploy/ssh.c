/* See ssh.h. */
#include "cmd/regent/deploy/ssh.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "deploy/configure/script.h"
#include "lib/base/text.h"
#include "lib/subprocess.h"

enum { BAD_CALL = 251, NO_ROOT = 252, NO_LOGIN = 253, BROKEN = 255 }; /* The exit codes of ssh.sh. */
enum { LIMIT_DEFAULT_S = 60, OWN_WORDS_MAX = 10 };

static void keep_beginning(void *arg, const char *chunk, size_t size)
{
    struct ssh_result *result = arg;
    size_t length = strlen(result->out);
    (void)size;
    (void)text_copy(result->out + length, sizeof result->out - length, chunk);
}

static void keep_end(void *arg, const char *chunk, size_t size)
{
    struct ssh_result *result = arg;
    size_t length = strlen(result->errors), room = sizeof result->errors - 1 - length;
    size_t dropped = size > room ? size - room : 0;
    memmove(result->errors, result->errors + dropped, length - dropped);
    memcpy(result->errors + length - dropped, chunk, size + 1);
}

/* Without control characters, since it goes to a terminal. */
static void copy_last_line(char *to, size_t size, const char *lines)
{
    size_t end = strlen(lines), begin, n = 0;
    while (end > 0 && isspace((unsigned char)lines[end - 1])) end--;
    for (begin = end; begin > 0 && lines[begin - 1] != '\n';) begin--;
    for (; begin < end && n + 1 < size; begin++) to[n++] = iscntrl((unsigned char)lines[begin]) ? ' ' : lines[begin];
    if (n > 0 && to[n - 1] == '.') n--;
    to[n] = '\0';
    if (n == 0) (void)text_copy(to, size, "no reason was given");
}

static int judge(int code, const char *host, struct ssh_result *result, struct err *e)
{
    char why[ERR_TEXT_SIZE / 2];
    copy_last_line(why, sizeof why, result->errors);
    switch (code) {
    case BAD_CALL: return err_set(e, -EINVAL, "%s", why);
    case NO_LOGIN:
        return err_set(e, -EHOSTUNREACH, "can not log in to %s: %s; ssh must get there without a question, by a key "
                       "and with a known host key (see --ssh)", host, why);
    case NO_ROOT:
        return err_set(e, -EPERM, "can not become root on %s: %s; log in as root, or as a user whom sudo asks for no "
                       "password (see --ssh)", host, why);
    case BROKEN:
        return err_set(e, -ECONNRESET, "the connection to %s broke, and the command may still run: %s", host, why);
    default: break;
    }
    result->exit_code = code;
    return code == 0 ? 0 : err_set(e, -EIO, "the command on %s has failed with exit code %d: %s", host, code, why);
}

static int call(const char *function, const struct ssh_command *c, struct ssh_result *result, struct err *e)
{
    const char *argv[OWN_WORDS_MAX + SSH_WORDS_MAX + 1] = {"bash", "--norc", "-c", ssh_sh, "ssh.sh", "--ssh",
                                                           c->login};
    size_t n = c->login != NULL ? 7 : 5;
    uint32_t limit_s = c->limit_s != 0 ? c->limit_s : LIMIT_DEFAULT_S;
    char seconds[16];
    (void)snprintf(seconds, sizeof seconds, "%u", limit_s);
    argv[n++] = seconds;
    argv[n++] = function;
    argv[n++] = c->host;
    memcpy(argv + n, c->words, sizeof c->words);
    *result = (struct ssh_result){.exit_code = -1};
    int code = subprocess_run(&(struct subprocess_options){.argv = argv, .input = c->input, .input_size = c->input_size,
                                                           .on_output = keep_beginning, .on_errors = keep_end,
                                                           .arg = result, .limit_ms = limit_s * INT64_C(1000)}, e);
    if (code != -ETIMEDOUT) return code < 0 ? code : judge(code, c->host, result, e);
    return err_set(e, code, "the command on %s has not ended within %u s, and may still run", c->host, limit_s);
}

int ssh_run(const struct ssh_command *command, struct ssh_result *result, struct err *e)
{
    return call("as_root", command, result, e);
}

int ssh_check(const char *login, struct err *e)
{
    return call("true", &(struct ssh_command){.login = login, .host = "this machine"}, &(struct ssh_result){0}, e);
}

bool ssh_is_this_machine(const char *host)
{
    return call("is_here", &(struct ssh_command){.login = "ssh", .host = host}, &(struct ssh_result){0}, NULL) == 0;
}
