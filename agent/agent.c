/* The agent's loop: agent.h. One thread; all that may take long runs in a process of its own. */
#include "agent/agent.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "agent/agent_private.h"
#include "agent/confined.h"
#include "agent/lookup.h"
#include "lib/base/text.h"
#include "lib/file.h"
#include "lib/log.h"
#include "lib/net/address.h"
#include "lib/notify.h"

enum { PATIENCE_MS = 1000 };

static volatile sig_atomic_t is_stopping;
static int lock = -1;

static void on_signal(int number)
{
    (void)number;
    is_stopping = 1;
}

/* People send SIGHUP after replacing certificates, as to a manager. With SIG_IGN, mysqld would ignore it too. */
static void on_hangup(int number)
{
    (void)number;
}

pid_t agent_fork(struct agent *a)
{
    pid_t pid = subprocess_fork(SUBPROCESS_WORKER);
    if (pid != 0) return pid;
    signal(SIGTERM, SIG_DFL);
    signal(SIGINT, SIG_DFL);
    line_close(&a->line);
    close(lock);
    return 0;
}

static struct tls *open_tls(const struct agent_config *config, struct err *e)
{
    struct tls *tls = tls_open(&config->tls, e);
    if (tls == NULL) return NULL;
    const struct tls_identity *self = tls_self(tls);
    if (self->role == TLS_AGENT && host_is_named(self->name, config->cluster, config->server)) return tls;
    (void)err_set(e, -EACCES, "%s is not the certificate of the agent of %s: make one with `regent pki issue agent %s`",
                  config->tls.cert, config->server, config->server);
    tls_close(tls);
    return NULL;
}

int agent_check(const struct agent_config *config, FILE *out, struct err *e)
{
    static struct site site;
    static struct host_gauges gauges;
    struct vip vip;
    struct tls *tls = open_tls(config, e);
    tls_close(tls);
    if (tls == NULL || site_read(&site, config, e) != 0) return e->code;
    pid_t mysqld = mysqld_find(&site).pid;
    bool runs = mysqld != 0;
    mysqld_check_unit(&site, &gauges);
    fprintf(out, "mysqld: %s %s, run by %s; it %s\ndata: %s\noption file: %s\n", site.program, site.version,
            config->runs_mysqld ? "the agent" : site.unit, runs ? "runs" : "does not run", site.datadir,
            site.option_file);
    if (gauges.problem[0] != '\0') fprintf(out, "advice: %s\n", gauges.problem);
    if (site.lacks_include[0] != '\0') {
        fprintf(out, "advice: mysqld must read that option file: create its directory, and end %s with the line "
                     "!includedir %.*s\n", site.lacks_include, (int)(strrchr(site.option_file, '/') - site.option_file),
                site.option_file);
    }
    confined_check(&site, mysqld, out);
    if (site.is_mariadb && mysqld > 0) reject_check(config, mysqld, out);
    if (config->vip_address[0] != '\0' && vip_init(&vip, config, e) != 0) return e->code;
    if (config->vip_address[0] != '\0') fprintf(out, "virtual IP: %s on %s\n", vip.text, vip.interface);
    return runs ? site_sql(&site, "DO 0", e) : 0;
}

int agent_stop_replica(const struct agent_config *config, struct err *e)
{
    static struct site site;
    int rv = site_read_or_recall(&site, config, e);
    if (rv == 0) rv = mysqld_stop_if_closed(&site, e);
    return rv == 0 ? 0 : err_wrap(e, rv, "mysqld gets no clean shutdown");
}

static int start(struct agent *a, struct err *e)
{
    const struct agent_config *c = a->config;
    char host[FSM_ADDRESS_SIZE];
    uint16_t port;
    a->tls = open_tls(c, e);
    if (a->tls == NULL || site_read_or_recall(&a->site, c, e) != 0) return e->code;
    if (file_make_dirs(c->state_dir, 0700, e) != 0) return e->code;
    /* The lease and the virtual IP of a healthy master need no write. */
    lock = file_lock_even_read_only(PATH("%s/lock", c->state_dir), e);
    if (lock < 0 || orders_load(a, e) != 0 || lease_load(a, e) != 0) return e->code;
    a->shared = mmap(NULL, sizeof(*a->shared), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (a->shared == MAP_FAILED) return err_errno(e, -errno, "cannot map memory");
    MUST(address_split(c->listen, host, sizeof host, &port) == 0);
    (void)TEXT_COPY(a->report.cluster, c->cluster);
    (void)TEXT_COPY(a->report.server, c->server);
    (void)TEXT_COPY(a->report.program, REGENT_VERSION);
    a->report.may_rebuild = c->auto_rebuild;
    a->report.can_answer = true;
    a->report.can_use_store = true;
    a->report.can_read_error = true;
    a->report.can_set_options = true;
    options_load(a);
    a->report.copy_port = port;
    static_assert(ARRAY_LEN(c->group) <= ARRAY_LEN(a->report.managers), "each manager of the file is reported");
    a->report.managers_n = c->group_n;
    for (unsigned i = 0; i < c->group_n; i++) {
        (void)TEXT_COPY(a->report.managers[i].name, c->group[i].name);
        (void)TEXT_COPY(a->report.managers[i].address, c->group[i].address);
    }
    a->report.has_vip = c->vip_address[0] != '\0';
    if (a->report.has_vip && vip_init(&a->vip, c, e) != 0) return e->code;
    (void)prctl(PR_SET_CHILD_SUBREAPER, 1); /* So that a mysqld that it has started is reaped at once. */
    lease_run(a); /* First: the lease of the last agent is running out. */
    watch_refresh(a);
    return 0;
}

static void reap(struct agent *a)
{
    int status;
    for (pid_t pid; (pid = waitpid(-1, &status, WNOHANG)) > 0;) {
        archiver_ended(a, pid);
        if (options_ended(a, pid, status)) continue;
        if (pid == a->worker) orders_ended(a, status);
        else if (pid == a->answerer) question_ended(a, status);
        else if (pid == a->searcher) search_ended(a, status);
        else if (pid == a->keeper) a->keeper = 0;
        else if (pid == a->reject.pid) reject_ended(a, status);
        else if (!lease_ended(a, pid) && !readers_ended(a, pid)) watch_ended(a, pid, status);
    }
}

int agent_run(const struct agent_config *config, struct err *e)
{
    static struct agent a;
    a.config = config;
    line_init(&a.line, PATIENCE_MS);
    signal(SIGPIPE, SIG_IGN);
    signal(SIGTERM, on_signal);
    signal(SIGINT, on_signal);
    signal(SIGHUP, on_hangup);
    /* Not for the tools: systemctl would write to it, and systemd complain each time. */
    char supervisor[PATH_MAX] = "";
    if (getenv("NOTIFY_SOCKET") != NULL) (void)TEXT_COPY(supervisor, getenv("NOTIFY_SOCKET"));
    (void)unsetenv("NOTIFY_SOCKET");
    int rv = start(&a, e);
    if (rv == 0) {
        log_info("agent.start", "cluster=%s mysqld=%s data=%s", config->cluster, a.site.version, a.site.datadir);
        if (supervisor[0] != '\0' && setenv("NOTIFY_SOCKET", supervisor, 1) == 0) (void)notify_send("READY=1");
        (void)unsetenv("NOTIFY_SOCKET");
        lookup_managers(config);
    }
    while (rv == 0 && !is_stopping) {
        reap(&a);
        reject_run(&a);
        lease_run(&a);
        watch_run(&a);
        options_run(&a);
        traffic_run(&a);
        archiver_run(&a);
        leader_run(&a);
    }
    if (rv == 0) lease_stop(&a);
    archiver_stop(&a);
    orders_cancel(&a);
    reject_stop(&a);
    line_close(&a.line);
    tls_close(a.tls);
    return rv;
}
