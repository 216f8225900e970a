/* Rejected connections to a silent master: reject.h. Names are resolved, and nft runs, in a process of its own. */
#include "agent/reject.h"

#include <errno.h>
#include <netdb.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "agent/agent_private.h"
#include "agent/nft.h"
#include "lib/base/text.h"
#include "lib/log.h"
#include "lib/net/address.h"

enum {
    LIFETIME_MS = 2000, /* Short: a master that wakes up may be needed as a source. */
    ADD_S = 1,          /* Later the receiver has stopped without help. */
    TRY_S = 30,
    ADDRESSES_MAX = 8,
    SCRIPT_SIZE = 4096,
};

#define ADVICE "the failover of a frozen or cut-off master takes a second longer, because %s. Correct that, or set " \
               "reject_silent_master: false in agent.yaml"

/* 'verb' is "add" or "delete". No name of a cluster has a slash. */
static void add_command(struct text *script, const char *verb, const struct agent_config *config, bool is_trial)
{
    text_addf(script, "%s table inet regent_%s/%s/%s", verb, is_trial ? "trial" : "reject", config->cluster,
              config->server);
}

static void add_removal(struct text *script, const struct agent_config *config, bool is_trial)
{
    add_command(script, "add", config, is_trial); /* So that it is no error if there is none. */
    text_add(script, "\n");
    add_command(script, "delete", config, is_trial);
    text_add(script, "\n");
}

/* Only the first packet of a connection: a receiver that runs, and its acknowledgements, are not touched. */
static void add_table(struct text *script, const struct agent_config *config, bool is_trial, uid_t user)
{
    add_command(script, "add", config, is_trial);
    text_addf(script,
              " {\n"
              "  set v4 { type ipv4_addr . inet_service; timeout %dms; }\n"
              "  set v6 { type ipv6_addr . inet_service; timeout %dms; }\n"
              "  chain out {\n"
              "    type filter hook output priority 0;\n"
              "    tcp flags syn / syn,ack meta skuid %u ip daddr . tcp dport @v4 reject with tcp reset\n"
              "    tcp flags syn / syn,ack meta skuid %u ip6 daddr . tcp dport @v6 reject with tcp reset\n"
              "  }\n"
              "}\n", LIFETIME_MS, LIFETIME_MS, (unsigned)user, (unsigned)user);
}

/* Appends an element for each address of 'host' that is no loopback address. Returns how many, or negative errno. */
static int add_elements(struct text *script, const struct agent_config *config, const char *host, unsigned port,
                        struct err *e)
{
    struct addrinfo *found;
    int n = 0, rv = getaddrinfo(host, NULL, &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &found);
    if (rv != 0) return err_set(e, -ENOENT, "%s has no address: %s", host, gai_strerror(rv));
    for (const struct addrinfo *at = found; at != NULL && n < ADDRESSES_MAX; at = at->ai_next) {
        char number[INET6_ADDRSTRLEN];
        if (address_is_loopback(at->ai_addr)) continue;
        if (getnameinfo(at->ai_addr, at->ai_addrlen, number, sizeof number, NULL, 0, NI_NUMERICHOST) != 0) continue;
        text_addf(script, "add element inet regent_reject/%s/%s %s { %s . %u }\n", config->cluster, config->server,
                  at->ai_family == AF_INET ? "v4" : "v6", number, port);
        n++;
    }
    freeaddrinfo(found);
    return n;
}

/* A manager on this host must not be rejected with mysqld: it would take the master for dead. */
static int find_user(pid_t mysqld, uid_t *user, struct err *e)
{
    struct stat st;
    if (stat(PATH("/proc/%d", (int)mysqld), &st) != 0) return err_errno(e, -errno, "the user of mysqld is not known");
    *user = st.st_uid;
    if (*user != 0) return 0;
    return err_set(e, -EPERM, "mysqld runs as root, so the firewall cannot tell its connections from others");
}

/* One transaction makes the table under another name, and deletes it. */
static int try_out(const struct agent_config *config, pid_t mysqld, struct err *e)
{
    char buffer[SCRIPT_SIZE];
    struct text script = TEXT_ON(buffer);
    struct err said = {0};
    uid_t user = 0;
    if (find_user(mysqld, &user, e) != 0) return e->code;
    add_table(&script, config, true, user);
    add_removal(&script, config, true);
    if (nft_run(buffer, &said) == 0) return 0;
    return err_set(e, said.code, "the agent cannot use nftables, which needs root and the package nftables (%s)",
                   said.text);
}

static int remove_table(const struct agent_config *config, struct err *e)
{
    char buffer[SCRIPT_SIZE];
    struct text script = TEXT_ON(buffer);
    add_removal(&script, config, false);
    return nft_run(buffer, e);
}

/* A server that is declared with a loopback address has its master on this host too. */
static bool is_on_loopback(const struct agent *a)
{
    char host[FSM_ADDRESS_SIZE], unused[SCRIPT_SIZE];
    struct text script = TEXT_ON(unused);
    uint16_t port;
    return address_split(a->order.address, host, sizeof host, &port) == 0 &&
           add_elements(&script, a->config, host, port, NULL) == 0;
}

/* How a process ends. */
enum { EXIT_DONE, EXIT_FAILED, EXIT_NOT_NEEDED };

static int run_try(const struct agent *a)
{
    struct err e = {0};
    if (is_on_loopback(a)) return EXIT_NOT_NEEDED;
    /* An agent that was killed may have left its table, which is empty by now. */
    if (try_out(a->config, a->mysqld.pid, &e) == 0 && remove_table(a->config, &e) == 0) return EXIT_DONE;
    if (!a->reject.has_advised) log_warn("agent.advice", "text=\"" ADVICE "\"", e.text);
    return EXIT_FAILED;
}

static int add(const struct agent *a, struct err *e)
{
    char buffer[SCRIPT_SIZE];
    struct text script = TEXT_ON(buffer);
    uid_t user = 0;
    if (find_user(a->mysqld.pid, &user, e) != 0) return e->code;
    add_table(&script, a->config, false, user);
    int n = add_elements(&script, a->config, a->order.reject_host, a->order.reject_port, e);
    if (n <= 0) return n;
    if (nft_run(buffer, e) != 0) return e->code;
    log_info("agent.reject", "token=%llu text=\"new connections of mysqld to %s, port %u, are rejected for %d ms\"",
             (unsigned long long)a->order.reject_token, a->order.reject_host, a->order.reject_port, LIFETIME_MS);
    return 0;
}

static int run(const struct agent *a, enum reject_task task)
{
    struct err e = {0};
    (void)alarm(task == REJECT_ADD ? ADD_S : TRY_S);
    if (task == REJECT_TRY) return run_try(a);
    if ((task == REJECT_ADD ? add(a, &e) : remove_table(a->config, &e)) == 0) return EXIT_DONE;
    log_warn("agent.reject", "text=\"%s; the failover does not depend on it\"", e.text);
    return EXIT_FAILED;
}

static void begin(struct agent *a, enum reject_task task)
{
    pid_t pid = agent_fork(a);
    if (pid == 0) _exit(run(a, task));
    a->reject.pid = pid > 0 ? pid : 0;
    a->reject.task = task;
}

void reject_ended(struct agent *a, int status)
{
    struct reject *r = &a->reject;
    r->pid = 0;
    if (r->task == REJECT_TRY) {
        a->report.can_reject = status == 0;
        r->has_advised |= WIFEXITED(status) && WEXITSTATUS(status) == EXIT_FAILED;
    } else if (r->task == REJECT_ADD) {
        a->report.reject_token = r->token; /* Also after a failure: the leader is not to wait. */
        r->remove_at = mono_add_ms(clock_mono(), LIFETIME_MS);
    }
    a->has_news = true;
}

/* The leader waits for it, and the next turn of the loop would come a tick later. */
static void await_end(struct agent *a)
{
    int status;
    if (subprocess_reap(a->reject.pid, HOST_REJECT_WAIT_MS, &status)) reject_ended(a, status);
}

/* The order is kept when the leader is lost, and must not be carried out long after that. */
static bool is_ordered(const struct agent *a)
{
    if (!a->report.can_reject || a->order.reject_token == 0 || a->order.reject_token == a->reject.token) return false;
    return a->is_led && mono_since_ms(clock_mono(), a->heard_at) < HOST_REJECT_WAIT_MS;
}

/* Once for each mysqld; not while a job starts it, because it may not have changed its user yet. */
static bool is_to_try(const struct agent *a)
{
    if (a->order.flavour != FLAVOUR_MARIADB || a->worker != 0) return false;
    return a->mysqld.pid > 0 && a->mysqld.pid != a->reject.tried_for;
}

void reject_run(struct agent *a)
{
    struct reject *r = &a->reject;
    if (!a->config->reject_silent_master || r->pid != 0) return;
    if (is_ordered(a)) {
        r->token = a->order.reject_token;
        begin(a, REJECT_ADD);
        await_end(a);
    } else if (mono_is_set(r->remove_at) && !mono_before(clock_mono(), r->remove_at)) {
        r->remove_at = MONO_NEVER;
        begin(a, REJECT_REMOVE);
    } else if (is_to_try(a)) {
        r->tried_for = a->mysqld.pid;
        begin(a, REJECT_TRY);
    }
}

void reject_stop(struct agent *a)
{
    struct reject *r = &a->reject;
    struct err e = {0};
    if (r->pid != 0) (void)kill(-r->pid, SIGKILL);
    if (!mono_is_set(r->remove_at) && (r->pid == 0 || r->task == REJECT_TRY)) return;
    if (remove_table(a->config, &e) != 0) log_warn("agent.reject", "text=\"%s\"", e.text);
}

void reject_check(const struct agent_config *config, pid_t mysqld, FILE *out)
{
    struct err e = {0};
    if (config->reject_silent_master && try_out(config, mysqld, &e) != 0) fprintf(out, "advice: " ADVICE "\n", e.text);
}
