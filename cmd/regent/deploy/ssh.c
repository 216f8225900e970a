/* See ssh.h. The far side prints one mark when it is logged in and one when it is root: an exit code alone can not
 * tell ssh's failure from sudo's or the script's. What a login prints before the marks is dropped. */
#include "cmd/regent/deploy/ssh.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <ifaddrs.h>
#include <netdb.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lib/base/text.h"
#include "lib/clock.h"
#include "lib/net/address.h"

enum { LINE_SIZE = 65536, HOST_LENGTH_MAX = 253, LIMIT_DEFAULT_S = 60, POLL_MS = 20, SSH_FAILED = 255 };
enum { CHUNK_SIZE = 2048, CHUNKS_MAX = 64 }; /* Together more than a pipe holds. */

#define LOGGED_IN "regent: logged in"
#define IS_ROOT "regent: is root"
#define SYSTEM_PATH "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

/* After the user's own options, because ssh keeps the first value that it gets. */
static const char *const our_options[] = {
    "-T", "-o", "BatchMode=yes", "-o", "ConnectTimeout=10", "-o", "ServerAliveInterval=5", "-o",
    "ServerAliveCountMax=6", "--",
};
enum { OUR_OPTIONS_N = sizeof our_options / sizeof *our_options };

struct child {
    pid_t pid;
    struct pollfd pipes[2]; /* Its output and its errors; -1 when closed. */
    int status;
    bool is_late;
    struct ssh_result *result;
};

/* ---- the command line ---- */

/* Copies the word at 'from' without its quotes. Returns what follows it; NULL when a quote is not closed. */
static const char *take_word(const char *from, char **to)
{
    char quote = '\0';
    for (; *from != '\0' && (quote != '\0' || !isspace((unsigned char)*from)); from++) {
        if (quote == '\0' && (*from == '\'' || *from == '"')) quote = *from;
        else if (*from == quote) quote = '\0';
        else *(*to)++ = *from;
    }
    *(*to)++ = '\0';
    return quote == '\0' ? from : NULL;
}

int ssh_init(struct ssh *ssh, const char *command, struct err *e)
{
    const char *source = command != NULL ? "--ssh" : "REGENT_SSH", *variable = getenv("REGENT_SSH");
    char *to = ssh->words;
    *ssh = (struct ssh){0};
    if (command == NULL) command = variable != NULL && variable[0] != '\0' ? variable : "ssh";
    if (strlen(command) >= SSH_WORDS_SIZE) return err_set(e, -EINVAL, "%s is too long: use ~/.ssh/config", source);
    while (*(command += strspn(command, " \t\n\v\f\r")) != '\0') {
        if (++ssh->words_n > SSH_WORDS_MAX) return err_set(e, -EINVAL, "%s is too long: use ~/.ssh/config", source);
        command = take_word(command, &to);
        if (command == NULL) return err_set(e, -EINVAL, "%s has a quote that is not closed", source);
    }
    if (ssh->words[0] != '\0' && ssh->words[0] != '-') return 0;
    return err_set(e, -EINVAL, "%s must begin with a program, like 'ssh -l admin -i KEY'", source);
}

static bool is_host(const char *host)
{
    size_t length = strlen(host);
    for (const char *c = host; *c != '\0'; c++) {
        if (!isalnum((unsigned char)*c) && strchr(".-_:", *c) == NULL) return false;
    }
    return length > 0 && length <= HOST_LENGTH_MAX && host[0] != '-';
}

static void add_quoted(struct text *t, const char *word)
{
    text_add(t, " '");
    for (; *word != '\0'; word++) text_add(t, *word == '\'' ? "'\\''" : (char[]){*word, '\0'});
    text_add(t, "'");
}

/* What the shell of the login gets. */
static void write_line(struct text *t, const struct ssh_command *command)
{
    text_add(t, "echo '" LOGGED_IN "'; if [ \"$(id -u)\" = 0 ]; then set --; else set -- sudo -n --; fi; "
                "exec \"$@\" /bin/sh -c");
    add_quoted(t, "echo '" IS_ROOT "'; cd /; export LC_ALL=C PATH=" SYSTEM_PATH "; /bin/sh -c -- \"$@\"; "
                  "code=$?; exit $((code == 255 ? 254 : code))");
    add_quoted(t, "sh");
    add_quoted(t, command->script);
    add_quoted(t, "sh");
    for (const char *const *word = command->arguments; word != NULL && *word != NULL; word++) add_quoted(t, *word);
}

/* ---- this machine ---- */

static bool is_same_address(const struct sockaddr *a, const struct sockaddr *b)
{
    const struct sockaddr_in *a4 = (const void *)a, *b4 = (const void *)b;
    const struct sockaddr_in6 *a6 = (const void *)a, *b6 = (const void *)b;
    if (b == NULL || a->sa_family != b->sa_family) return false;
    if (a->sa_family == AF_INET) return a4->sin_addr.s_addr == b4->sin_addr.s_addr;
    return a->sa_family == AF_INET6 && IN6_ARE_ADDR_EQUAL(&a6->sin6_addr, &b6->sin6_addr);
}

bool ssh_is_this_machine(const char *host)
{
    struct addrinfo *found = NULL;
    struct ifaddrs *ours = NULL;
    if (getaddrinfo(host, NULL, &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &found) != 0) return false;
    bool is_ours = getifaddrs(&ours) == 0;
    for (const struct addrinfo *a = found; a != NULL && is_ours; a = a->ai_next) {
        is_ours = address_is_loopback(a->ai_addr);
        for (const struct ifaddrs *i = ours; i != NULL && !is_ours; i = i->ifa_next) {
            is_ours = is_same_address(a->ai_addr, i->ifa_addr);
        }
    }
    if (ours != NULL) freeifaddrs(ours);
    freeaddrinfo(found);
    return is_ours;
}

/* ---- the child ---- */

/* Memory becomes a file too: then no pipe has to be fed while the output is read. Returns the descriptor. */
static int open_input(const struct ssh_command *command, struct err *e)
{
    if (command->input == NULL) {
        const char *path = command->input_path != NULL ? command->input_path : "/dev/null";
        int fd = open(path, O_RDONLY | O_CLOEXEC);
        return fd >= 0 ? fd : err_set(e, -EINVAL, "can not read %s for %s: %m", path, command->host);
    }
    int fd = memfd_create("input", MFD_CLOEXEC);
    if (fd >= 0 && pwrite(fd, command->input, command->input_size, 0) == (ssize_t)command->input_size) return fd;
    if (fd >= 0) (void)close(fd);
    return err_set(e, -EINVAL, "no memory for the input for %s", command->host);
}

/* Returns 0 or a positive errno. */
static int spawn(struct child *child, const char *const *argv, char *const *environment, int input)
{
    posix_spawn_file_actions_t actions;
    int out[2], errors[2];
    MUST(pipe2(out, O_CLOEXEC) == 0 && pipe2(errors, O_CLOEXEC) == 0);
    MUST(posix_spawn_file_actions_init(&actions) == 0);
    MUST(posix_spawn_file_actions_adddup2(&actions, input, STDIN_FILENO) == 0);
    MUST(posix_spawn_file_actions_adddup2(&actions, out[1], STDOUT_FILENO) == 0);
    MUST(posix_spawn_file_actions_adddup2(&actions, errors[1], STDERR_FILENO) == 0);
    int rv = posix_spawnp(&child->pid, argv[0], &actions, NULL, (char *const *)(uintptr_t)argv, environment);
    (void)posix_spawn_file_actions_destroy(&actions);
    (void)close(out[1]);
    (void)close(errors[1]);
    child->pipes[0] = (struct pollfd){.fd = out[0], .events = POLLIN};
    child->pipes[1] = (struct pollfd){.fd = errors[0], .events = POLLIN};
    return rv;
}

static int start(struct child *child, const struct ssh *ssh, const struct ssh_command *command, struct err *e)
{
    /* As after a login: our own variables, like REGENT_CONNECT, are not the script's. */
    static const char *const of_root[] = {"HOME=/root", "PATH=" SYSTEM_PATH, NULL};
    char line[LINE_SIZE];
    struct text t = TEXT_ON(line);
    const char *argv[SSH_WORDS_MAX + OUR_OPTIONS_N + 3] = {"/bin/sh", "-c", line};
    write_line(&t, command);
    if (t.cut) return err_set(e, -EINVAL, "the command for %s is too long", command->host);
    bool is_direct = geteuid() == 0 && ssh_is_this_machine(command->host);
    if (!is_direct) {
        size_t n = 0;
        for (const char *word = ssh->words; n < ssh->words_n; word += strlen(word) + 1) argv[n++] = word;
        for (size_t i = 0; i < OUR_OPTIONS_N; i++) argv[n++] = our_options[i];
        argv[n++] = command->host;
        argv[n] = line;
    }
    int input = open_input(command, e);
    if (input < 0) return input;
    int rv = spawn(child, argv, is_direct ? (char *const *)(uintptr_t)of_root : environ, input);
    (void)close(input);
    if (rv == 0) return 0;
    return err_set(e, -EINVAL, "can not run %s to log in to %s: %s; install openssh-client, or correct --ssh", argv[0],
                   command->host, strerror(rv));
}

static void keep_beginning(struct ssh_result *result, const char *chunk, size_t size)
{
    size_t length = strlen(result->out), room = sizeof result->out - 1 - length;
    if (size > room) result->is_cut = true;
    (void)text_copy(result->out + length, room + 1, chunk);
}

static void keep_end(struct ssh_result *result, const char *chunk, size_t size)
{
    size_t length = strlen(result->errors), room = sizeof result->errors - 1 - length;
    size_t dropped = size > room ? size - room : 0;
    memmove(result->errors, result->errors + dropped, length - dropped);
    memcpy(result->errors + length - dropped, chunk, size + 1);
}

/* False when nothing came within that time. */
static bool read_some(struct child *child, int wait_ms)
{
    if (poll(child->pipes, 2, wait_ms) <= 0) return false;
    for (unsigned i = 0; i < 2; i++) {
        char chunk[CHUNK_SIZE + 1];
        if (child->pipes[i].revents == 0) continue;
        ssize_t size = read(child->pipes[i].fd, chunk, CHUNK_SIZE);
        if (size > 0) {
            chunk[size] = '\0';
            (i == 0 ? keep_beginning : keep_end)(child->result, chunk, (size_t)size);
        } else if (size == 0 || errno != EINTR) {
            (void)close(child->pipes[i].fd);
            child->pipes[i].fd = -1;
        }
    }
    return true;
}

/* Waits for the process, not for the end of its pipes: a ControlMaster of ssh, or a daemon, keeps those open. */
static void await_end(struct child *child, uint32_t limit_s)
{
    struct mono end = mono_add_ms(clock_mono(), (int64_t)limit_s * 1000);
    pid_t ended;
    while ((ended = waitpid(child->pid, &child->status, WNOHANG)) == 0) {
        if (!mono_before(clock_mono(), end)) {
            child->is_late = true;
            (void)kill(child->pid, SIGKILL);
        }
        (void)read_some(child, POLL_MS);
    }
    if (ended < 0) child->status = W_EXITCODE(SSH_FAILED, 0);
    for (unsigned i = 0; i < CHUNKS_MAX && read_some(child, 0); i++) continue;
}

/* ---- the outcome ---- */

/* Drops all up to the end of 'mark'. False when it is not there. */
static bool pass_mark(char *out, const char *mark)
{
    const char *at = strstr(out, mark);
    if (at != NULL) memmove(out, at + strlen(mark), strlen(at) - strlen(mark) + 1);
    return at != NULL;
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

static int judge(const struct child *child, const char *host, uint32_t limit_s, struct err *e)
{
    struct ssh_result *result = child->result;
    char why[ERR_TEXT_SIZE / 2];
    bool is_logged_in = pass_mark(result->out, LOGGED_IN "\n"), is_root = pass_mark(result->out, IS_ROOT "\n");
    bool is_broken = !WIFEXITED(child->status) || WEXITSTATUS(child->status) == SSH_FAILED;
    copy_last_line(why, sizeof why, result->errors);
    if (!is_logged_in) {
        return err_set(e, -EHOSTUNREACH, "can not log in to %s: %s; ssh must get there without a question, by a key "
                       "and with a known host key (see --ssh)", host, child->is_late ? "no answer in time" : why);
    }
    if (child->is_late) {
        return err_set(e, -ETIMEDOUT, "the command on %s has not ended within %u s, and may still run", host, limit_s);
    }
    if (is_broken) {
        return err_set(e, -ECONNRESET, "the connection to %s broke, and the command may still run: %s", host, why);
    }
    if (!is_root) {
        return err_set(e, -EPERM, "can not become root on %s: %s; log in as root, or as a user whom sudo asks for no "
                       "password (see --ssh)", host, why);
    }
    result->exit_code = WEXITSTATUS(child->status);
    if (result->exit_code == 0) return 0;
    return err_set(e, -EIO, "the command on %s has failed with exit code %d: %s", host, result->exit_code, why);
}

int ssh_run(const struct ssh *ssh, const struct ssh_command *command, struct ssh_result *result, struct err *e)
{
    struct child child = {.result = result, .pipes = {{.fd = -1}, {.fd = -1}}};
    uint32_t limit_s = command->limit_s != 0 ? command->limit_s : LIMIT_DEFAULT_S;
    *result = (struct ssh_result){.exit_code = -1};
    if (!is_host(command->host)) return err_set(e, -EINVAL, "\"%.100s\" is no host name or address", command->host);
    int rv = start(&child, ssh, command, e);
    if (rv == 0) await_end(&child, limit_s);
    for (unsigned i = 0; i < 2; i++) {
        if (child.pipes[i].fd >= 0) (void)close(child.pipes[i].fd);
    }
    return rv != 0 ? rv : judge(&child, command->host, limit_s, e);
}
