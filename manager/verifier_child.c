/* The worker's process: verifier_child.h. The passwords reach it through its socket, never by its arguments. */
#include "manager/verifier_child.h"

#include <errno.h>
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "fsm/verify.h"
#include "manager/credentials.h"
#include "plan/verify.h"
#include "request/report.h"

/* Without a group of its own, the probe account is the control account too. NULL: 'e' says why. */
static json_t *read_account(const struct fsm_cluster *cluster, const char *suffix, struct err *e)
{
    char group[2 * FSM_NAME_SIZE];
    struct text text = TEXT_ON(group);
    struct db_endpoint a = {0};
    text_addf(&text, "%s%s", cluster->group, suffix);
    int rv = credentials_read(&a, cluster->defaults_file, group, e);
    if (rv == -ENOENT && suffix[0] != '\0') rv = credentials_read(&a, cluster->defaults_file, cluster->group, e);
    if (rv != 0) return NULL;
    json_t *password = json_array(); /* It need not be UTF-8. */
    for (const char *p = a.password; *p != '\0'; p++) MUST(json_array_append_new(password, json_integer(*p)) == 0);
    json_t *out = json_pack("{s:o, s:o, s:o, s:o, s:o, s:b}", "user", report_string(a.user), "password", password,
                            "tls_ca", report_string(a.tls_ca), "tls_cert", report_string(a.tls_cert), "tls_key",
                            report_string(a.tls_key), "tls_verify_host", a.tls_verify_host);
    explicit_bzero(&a, sizeof a);
    return out;
}

static void add_server(json_t *list, const struct fsm_server *s, const char *problem)
{
    json_t *one = json_pack("{s:s, s:s, s:o, s:s?, s:b, s:o}", "name", s->name, "address", s->address, "identity",
                            report_string(s->identity), "problem", problem, "differs", s->difference.is_found,
                            "differs_in", report_string(s->difference.table));
    MUST(json_array_append_new(list, one) == 0);
}

static json_t *make_order(const struct plan_input *input, struct err *e)
{
    const struct fsm_cluster *c = &input->state->clusters[input->cluster];
    json_t *probe = read_account(c, "", e), *control = probe != NULL ? read_account(c, "-control", e) : NULL;
    if (control == NULL) {
        json_decref(probe);
        return NULL;
    }
    json_t *servers = json_array();
    add_server(servers, &c->servers[c->master], NULL);
    for (uint8_t i = 0; i < c->servers_n; i++)
        if (i != c->master) add_server(servers, &c->servers[i], verify_problem(input, i));
    bool has_policy = !c->verify.repairs && c->verify_spec.policy != REMEDY_REPORT;
    return json_pack("{s:I, s:s, s:o, s:s, s:b, s:s?, s:o, s:o, s:o}", "id", (json_int_t)c->verify.id, "flavour",
                     fsm_flavour_name(c->flavour), "table", report_string(c->verify.table), "remedy",
                     fsm_remedy_name(verify_remedy(c)), "by_operator", c->verify.repairs, "hindrance",
                     has_policy ? verify_policy_hindrance(c) : NULL, "probe", probe, "control", control, "servers",
                     servers);
}

/* Returns 0 or errno. The program is this one, also after an upgrade has replaced its file. The worker gets no other
 * descriptor: a session with a server would live on in it, with its lock. */
static int spawn(pid_t *pid, int fd)
{
    static char name[] = "regentd", argument[] = WORKER_ARGUMENT;
    posix_spawn_file_actions_t files;
    MUST(posix_spawn_file_actions_init(&files) == 0);
    int rv = posix_spawn_file_actions_adddup2(&files, fd, STDIN_FILENO);
    if (rv == 0) rv = posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
    if (rv == 0) rv = posix_spawn(pid, "/proc/self/exe", &files, NULL, (char *[]){name, argument, NULL}, environ);
    (void)posix_spawn_file_actions_destroy(&files);
    return rv;
}

int child_start(struct child *c, const struct plan_input *input, struct err *e)
{
    int pair[2];
    pid_t pid;
    json_t *order = make_order(input, e);
    if (order == NULL) return e->code;
    int rv = socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) == 0 ? 0 : errno;
    if (rv == 0) {
        rv = spawn(&pid, pair[1]);
        close(pair[1]);
        if (rv != 0) close(pair[0]);
    }
    if (rv != 0) {
        json_decref(order);
        return err_errno(e, -rv, "the leader cannot start a process");
    }
    c->pid = pid;
    c->fd = pair[0];
    child_write(c, order);
    return 0;
}

json_t *child_read(struct child *c)
{
    char *end = memchr(c->line, '\n', c->used);
    if (end == NULL) {
        ssize_t n = recv(c->fd, c->line + c->used, sizeof c->line - c->used, MSG_DONTWAIT);
        c->is_lost |= n == 0 || (n < 0 && errno != EAGAIN && errno != EINTR);
        if (n > 0) c->used += (size_t)n;
        end = memchr(c->line, '\n', c->used);
    }
    if (end == NULL) return NULL;
    size_t len = (size_t)(end - c->line) + 1;
    json_t *line = json_loadb(c->line, len, 0, NULL);
    c->used -= len;
    memmove(c->line, c->line + len, c->used);
    c->is_lost |= line == NULL;
    return line;
}

/* The worker reads each line before it gets the next, so the socket has room. */
void child_write(struct child *c, json_t *line)
{
    static char text[WORKER_LINE_SIZE];
    size_t len = json_dumpb(line, text, sizeof text - 1, JSON_COMPACT);
    json_decref(line);
    MUST(len > 0 && len < sizeof text - 1);
    text[len++] = '\n';
    c->is_lost |= send(c->fd, text, len, MSG_DONTWAIT | MSG_NOSIGNAL) != (ssize_t)len;
    explicit_bzero(text, len);
}

bool child_end(struct child *c, bool may_wait)
{
    if (c->pid == 0) return true;
    if (!c->is_killed) {
        (void)kill(c->pid, SIGKILL);
        close(c->fd);
        c->is_killed = true;
    }
    if (waitpid(c->pid, NULL, may_wait ? 0 : WNOHANG) == 0) return false;
    memset(c, 0, sizeof *c);
    return true;
}
