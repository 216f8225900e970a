/* The scripts of MHA, with the arguments of its version 0.58: adapter.h.
 *
 * Unlike MHA, this calls "stop" only when the master has moved. Regent fences the old master itself, and may still call
 * a move off after its pre- hooks; no script would then give that master its address back, or make it writable.
 * The same holds for shutdown_script, which could also take the only copy of the last writes from a failover. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <netdb.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "cmd/regent-notify/adapter.h"
#include "lib/net/address.h"

enum { EXIT_CONTINUE = 10, HOST_SIZE = 256, LIST_SIZE = 4096, GREETING_S = 2, TURN_MS = 60000, TURN_POLL_MS = 50 };

struct server {
    const struct foreign *file;
    const char *section; /* Only the defaults hold for a server that was added after the import. */
    const char *prefix;  /* Of its options. */
    const char *host;
    char ip[HOST_SIZE], port[8];
    bool is_host_down;
};

static const char *setting(const struct server *s, const char *name, const char *otherwise)
{
    return foreign_text(s->file, s->section, name, otherwise);
}

/* A lost host may have left DNS: then its name has to do. */
static void resolve(const char *host, char ip[HOST_SIZE])
{
    struct addrinfo *found = NULL;
    (void)text_copy(ip, HOST_SIZE, host);
    if (getaddrinfo(host, NULL, &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &found) != 0) return;
    const struct addrinfo *best = found;
    while (best->ai_family != AF_INET && best->ai_next != NULL) best = best->ai_next;
    (void)getnameinfo(best->ai_addr, best->ai_addrlen, ip, HOST_SIZE, NULL, 0, NI_NUMERICHOST);
    freeaddrinfo(found);
}

static struct server find_server(const struct foreign *f, const char *prefix, const char *host, uint64_t port)
{
    struct server s = {.file = f, .prefix = prefix};
    TEXT_FORMAT(s.port, "%" PRIu64, port);
    for (unsigned i = 0; i < f->servers_n; i++) {
        s.section = f->servers[i];
        s.host = setting(&s, "hostname", "");
        bool is_host = text_equal(s.host, host) || text_equal(setting(&s, "ip", s.host), host);
        if (is_host && text_equal(setting(&s, "port", "3306"), s.port)) return s;
    }
    s.section = "";
    s.host = host;
    return s;
}

static void add(json_t *arguments, const char *prefix, const char *name, const char *value)
{
    char *option;
    MUST(asprintf(&option, "--%s%s=%s", prefix, name, value) > 0);
    MUST(json_array_append_new(arguments, json_string_nocheck(option)) == 0);
    free(option);
}

static void add_place(json_t *arguments, const struct server *s)
{
    add(arguments, s->prefix, "host", s->host);
    add(arguments, s->prefix, "ip", s->ip);
    add(arguments, s->prefix, "port", s->port);
}

/* MHA's backslashes reach the script, which either removes them or relies on them in a command of its own. */
static void add_login(json_t *arguments, const struct server *s, const char *name, const char *otherwise)
{
    const char *value = setting(s, name, otherwise);
    char *escaped = calloc(strlen(value) + 1, 2);
    MUST(escaped != NULL);
    for (size_t n = 0; *value != '\0'; value++) {
        if (strchr(" !\"#$&()*,;<>?[\\]^`{|}~", *value) != NULL) escaped[n++] = '\\';
        escaped[n++] = *value;
    }
    add(arguments, s->prefix, name, escaped);
    free(escaped);
}

/* MHA puts its own first. Without them ssh refuses a host that is new to the user regent, and waits for a dead one. */
static void add_ssh_options(json_t *arguments, const struct server *s, const char *own)
{
    const char *limits = s->is_host_down ? "ConnectTimeout="
                                         : "ServerAliveInterval=60 -o ServerAliveCountMax=20 -o ConnectionAttempts=5";
    char *all;
    size_t n = 0;
    MUST(asprintf(&all, "-o StrictHostKeyChecking=no -o PasswordAuthentication=no -o BatchMode=yes -o %s%s %s", limits,
                  s->is_host_down ? setting(s, "ssh_connection_timeout", "5") : "", own) > 0);
    for (const char *p = all; *p != '\0'; p++)
        if (*p != '"' && *p != '\'') all[n++] = *p;
    all[n] = '\0';
    add(arguments, "", "ssh_options", all);
    free(all);
}

/* Only what is unusual: many scripts refuse options that they do not know. */
static void add_ssh(json_t *arguments, const struct server *s, bool has_options)
{
    const char *host = setting(s, "ssh_host", s->host), *port = setting(s, "ssh_port", "22");
    const char *options = setting(s, "ssh_options", NULL);
    if (!text_equal(host, s->host)) {
        char ip[HOST_SIZE];
        resolve(host, ip);
        add(arguments, s->prefix, "ssh_host", host);
        add(arguments, s->prefix, "ssh_ip", ip);
    }
    if (!text_equal(port, "22")) add(arguments, s->prefix, "ssh_port", port);
    if (has_options && options != NULL) add_ssh_options(arguments, s, options);
}

/* Releases 'arguments'. True when MHA would continue. The key may have options of its own, so a shell reads it. */
static bool call(struct adapter *a, const struct server *s, const char *key, const char *step, json_t *arguments)
{
    const char *script = setting(s, key, NULL);
    int code = 0;
    if (script != NULL) {
        char label[HOST_SIZE], *text;
        TEXT_FORMAT(label, "%s (%s)", key, step);
        MUST(asprintf(&text, "%s \"$@\"", script) > 0);
        code = adapter_run(a, &(struct adapter_command){label, "/bin/sh", text, arguments, false});
        free(text);
    }
    json_decref(arguments);
    return code == 0 || code == EXIT_CONTINUE;
}

static void change_online(struct adapter *a, const char *step, const struct server *old, const struct server *new)
{
    const struct server *both[] = {old, new};
    json_t *arguments = json_array();
    add(arguments, "", "command", step);
    for (unsigned i = 0; i < 2; i++) {
        add_place(arguments, both[i]);
        add_login(arguments, both[i], "user", "root");
    }
    for (unsigned i = 0; i < 2; i++) add(arguments, both[i]->prefix, "ssh_user", setting(both[i], "ssh_user", "root"));
    for (unsigned i = 0; i < 2; i++) add_ssh(arguments, both[i], i == 0);
    MUST(json_array_append_new(arguments, json_string("--orig_master_is_new_slave")) == 0);
    for (unsigned i = 0; i < 2; i++) add_login(arguments, both[i], "password", "");
    (void)call(a, text_equal(step, "stop") ? old : new, "master_ip_online_change_script", step, arguments);
}

/* A mysqld that hangs is as silent as a dead host, but its host still has the address. MHA too asks SSH. */
static bool ssh_greets(const struct server *s)
{
    const struct timeval limit = {.tv_sec = GREETING_S};
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICHOST};
    const char *host = setting(s, "ssh_host", s->host);
    struct addrinfo *found = NULL;
    char ip[HOST_SIZE], first;
    resolve(text_equal(host, s->host) ? s->ip : host, ip);
    if (getaddrinfo(ip, setting(s, "ssh_port", "22"), &hints, &found) != 0) return false;
    int fd = socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    bool greets = fd >= 0 && setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit) == 0 &&
                  setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit) == 0 &&
                  connect(fd, found->ai_addr, found->ai_addrlen) == 0 && recv(fd, &first, 1, 0) == 1;
    if (fd >= 0) close(fd);
    freeaddrinfo(found);
    return greets;
}

static bool stop_address(struct adapter *a, const struct server *old)
{
    const char *step = old->is_host_down ? "stop" : "stopssh";
    json_t *arguments = json_array();
    add_place(arguments, old);
    add(arguments, "", "command", step);
    if (!old->is_host_down) add(arguments, "", "ssh_user", setting(old, "ssh_user", "root"));
    add_ssh(arguments, old, true);
    return call(a, old, "master_ip_failover_script", step, arguments);
}

/* Only the manager's explicit null allows it. */
static bool shut_down(struct adapter *a, const struct server *old)
{
    const char *step = old->is_host_down ? "stop" : "stopssh", *pid_file = setting(old, "master_pid_file", NULL);
    json_t *why = json_object_get(a->message, "spare_old_master");
    if (setting(old, "shutdown_script", NULL) == NULL) return true;
    if (!json_is_null(why)) {
        a->spared = json_is_string(why) ? json_string_value(why) : "this manager is too old to allow it";
        return true;
    }
    struct server plain = *old;
    json_t *arguments = json_array();
    plain.prefix = "";
    add(arguments, "", "command", step);
    if (!old->is_host_down) add(arguments, "", "ssh_user", setting(old, "ssh_user", "root"));
    add_place(arguments, &plain);
    if (pid_file != NULL) add(arguments, "", "pid_file", pid_file);
    add_ssh(arguments, &plain, true);
    struct err before = a->failure;
    if (!call(a, old, "shutdown_script", step, arguments)) return false;
    a->failure = before; /* Here 10 is a success: mysqld was killed, and the host stays on. */
    return true;
}

static bool start_address(struct adapter *a, const struct server *old, const struct server *new)
{
    json_t *arguments = json_array();
    add(arguments, "", "command", "start");
    add(arguments, "", "ssh_user", setting(new, "ssh_user", "root"));
    add_place(arguments, old);
    add_place(arguments, new);
    add_login(arguments, new, "user", "root");
    add_ssh(arguments, old, true);
    add_ssh(arguments, new, false);
    add_login(arguments, new, "password", "");
    return call(a, new, "master_ip_failover_script", "start", arguments);
}

static void add_replicas(json_t *arguments, const struct adapter *a, const struct server *new)
{
    char all[LIST_SIZE], hosts[LIST_SIZE], host[HOST_SIZE], *rest = all;
    struct text t = TEXT_ON(hosts);
    (void)TEXT_COPY(all, text_at(a->message, "replicas"));
    while (rest != NULL) {
        const char *address = strsep(&rest, ",");
        uint16_t port;
        if (adapter_is_listed(text_at(a->message, "lost_replicas"), address)) continue;
        if (address_split(address, host, sizeof host, &port) != 0) continue;
        struct server s = find_server(&a->file, "", host, port);
        if (text_equal(s.host, new->host) && text_equal(s.port, new->port)) continue;
        text_addf(&t, "%s%s", t.len > 0 ? "," : "", s.host);
    }
    add(arguments, "", "new_slave_hosts", hosts);
}

/* 'new' is NULL unless the clients were sent to it. Filters of mail rely on the form of the subject. */
static void report(struct adapter *a, const struct server *old, const struct server *new)
{
    char subject[LIST_SIZE], body[LIST_SIZE];
    struct text t = TEXT_ON(subject);
    json_t *arguments = json_array();
    text_addf(&t, "%s: MySQL Master failover %s(%s:%s)", text_at(a->message, "cluster"), old->host, old->ip, old->port);
    add(arguments, old->prefix, "host", old->host);
    if (new != NULL) {
        text_addf(&t, " to %s(%s:%s) succeeded", new->host, new->ip, new->port);
        add(arguments, new->prefix, "host", new->host);
        add_replicas(arguments, a, new);
    }
    TEXT_FORMAT(body, "%s\n%s", text_at(a->message, "text"), a->failure.text);
    add(arguments, "", "conf", a->path);
    add(arguments, "", "subject", subject);
    add(arguments, "", "body", body);
    (void)call(a, old, "report_script", new != NULL ? "success" : "failure", arguments);
}

static bool load_defaults(struct adapter *a)
{
    const char *key = "init_conf_load_script", *script = foreign_text(&a->file, MHA_DEFAULTS, key, NULL);
    if (script == NULL) return true;
    /* MHA ignores its exit code, and most scripts move an address without a password. */
    (void)adapter_run(a, &(struct adapter_command){key, "/bin/sh", script, NULL, true});
    return foreign_add_defaults(&a->file, a->output, &a->failure) == 0;
}

static void call_scripts(struct adapter *a)
{
    json_t *m = a->message;
    /* A switchover that fails after its point of no return has moved the master too. */
    if ((a->is_switchover && !a->has_other_master) || !load_defaults(a)) return;
    struct server old = find_server(&a->file, "orig_master_", text_at(m, "old_master_host"),
                                    number_at(m, "old_master_port"));
    struct server new = find_server(&a->file, "new_master_", text_at(m, "master_host"), number_at(m, "master_port"));
    resolve(setting(&old, "ip", old.host), old.ip);
    resolve(setting(&new, "ip", new.host), new.ip);
    if (a->is_switchover) {
        change_online(a, "stop", &old, &new);
        change_online(a, "start", &old, &new); /* Also after a failure: "stop" may have made 'new' read-only. */
        return;
    }
    old.is_host_down = a->is_done && json_is_false(json_object_get(m, "old_host_answers")) && !ssh_greets(&old);
    bool has_moved = a->is_done && stop_address(a, &old) && shut_down(a, &old) && start_address(a, &old, &new);
    report(a, &old, has_moved ? &new : NULL);
}

/* The hooks of a switchover and of a failover run side by side, and the older "start" must not have the last word.
 * A script that hangs must not keep the clients from their master either. */
void adapt_mha(struct adapter *a)
{
    int fd = open(a->path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    for (int ms = 0; fd >= 0 && ms < TURN_MS; ms += TURN_POLL_MS) {
        if (flock(fd, LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK) break;
        (void)poll(NULL, 0, TURN_POLL_MS);
    }
    call_scripts(a);
    if (fd >= 0) close(fd);
}
