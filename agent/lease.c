/* The agent's loop and leases: stores which ones have ended, and keeps two processes running. F3.
 *
 * The holder (lease_holder.c) renews the lease of this server; the confirmer (lease_confirm.c) answers the holder of
 * another one. Neither waits for this loop, which waits for disks and tools. Both run once STATE_DIR/lease-ended
 * exists, so after a restart they need no leader. */
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agent/agent_private.h"
#include "lib/base/text.h"
#include "lib/clock.h"
#include "lib/file.h"
#include "lib/log.h"
#include "lib/net/address.h"

enum { RETRY_MS = 1000, LEAVE_MS = 2000, NUMBER_SIZE = 32 };

#define ENDED_PATH(config) PATH("%s/lease-ended", (config)->state_dir)

int lease_read_ended(const struct agent_config *config, uint64_t *ended, struct err *e)
{
    char *text;
    size_t size;
    int rv = file_read(ENDED_PATH(config), NUMBER_SIZE, &text, &size, e);
    if (rv != 0) return rv;
    text[strcspn(text, "\n")] = '\0';
    if (!text_to_u64(text, ended)) {
        rv = err_set(e, -EINVAL, "%s is damaged: delete it while no failover runs", ENDED_PATH(config));
    }
    free(text);
    return rv;
}

int lease_load(struct agent *a, struct err *e)
{
    a->lease.is_used = a->lease.confirms = tree_exists(ENDED_PATH(a->config));
    if (a->lease.is_used) file_keep_spare(ENDED_PATH(a->config), 0600);
    return a->lease.is_used ? lease_read_ended(a->config, &a->report.lease_ended, e) : 0;
}

static void complain(struct agent *a, const struct err *e)
{
    log_limited(LOG_LEVEL_ERR, "agent.lease", "text=\"%s\"", e->text);
    a->lease.error = *e;
}

/* The leader counts on the report, so the file comes first. A failover waits for it, also on a full disk. */
static void store_ended(struct agent *a, uint64_t ended)
{
    char text[NUMBER_SIZE];
    struct err e = {0};
    int len = snprintf(text, sizeof text, "%llu\n", (unsigned long long)ended);
    if (file_write_with_spare(ENDED_PATH(a->config), text, (size_t)len, 0600, &e) != 0) {
        complain(a, &e);
        return;
    }
    a->lease.is_used = true;
    a->lease.error = (struct err){0};
    a->report.lease_ended = ended;
    a->has_news = true;
}

void lease_take(struct agent *a, const struct host_order *order)
{
    if (order->flavour != fsm_flavour_none) a->lease.confirms = order->has_leases;
    if (a->lease.is_used ? order->lease_ended > a->report.lease_ended : order->has_leases) {
        store_ended(a, order->lease_ended);
    }
    a->shared->lease.wanted = order->lease_token;
}

static void start_confirmer(struct agent *a)
{
    char host[FSM_ADDRESS_SIZE];
    struct err e = {0};
    uint16_t port;
    int fd = line_listen(a->config->lease_listen, "lease.listen", &e);
    if (fd < 0) {
        complain(a, &e);
        return;
    }
    pid_t pid = agent_fork(a);
    if (pid == 0) lease_confirm_serve(a, fd);
    close(fd);
    if (pid < 0) return;
    MUST(address_split(a->config->lease_listen, host, sizeof host, &port) == 0);
    a->lease.confirmer = pid;
    a->lease.error = (struct err){0};
    a->report.lease_port = port;
    a->has_news = true;
}

static void start_holder(struct agent *a)
{
    pid_t pid = agent_fork(a);
    if (pid == 0) lease_hold(a);
    if (pid > 0) a->lease.holder = pid;
}

void lease_run(struct agent *a)
{
    const struct lease_shared *shared = &a->shared->lease;
    if (!a->lease.confirms && a->lease.confirmer != 0) (void)kill(-a->lease.confirmer, SIGKILL);
    if (a->lease.is_used && !mono_before(clock_mono(), a->lease.start_at)) {
        a->lease.start_at = mono_add_ms(clock_mono(), RETRY_MS);
        if (a->lease.holder == 0) start_holder(a);
        if (a->lease.confirmer == 0 && a->lease.confirms) start_confirmer(a);
    }
    uint64_t token = shared->token;
    a->has_news |= token != a->report.lease_token;
    a->report.lease_token = token;
    /* The holder may be writing it; then the next report has it whole. */
    memcpy(a->report.lease_problem, shared->problem, sizeof(a->report.lease_problem) - 1);
    if (a->report.lease_problem[0] == '\0') (void)TEXT_COPY(a->report.lease_problem, a->lease.error.text);
}

/* The leader may have lifted the lease a moment ago. Rules that stayed would close a paused master. */
void lease_stop(struct agent *a)
{
    struct mono until = mono_add_ms(clock_mono(), LEAVE_MS);
    struct lease_shared *shared = &a->shared->lease;
    if (a->lease.holder == 0) return;
    shared->is_leaving = true;
    while (shared->is_leaving && mono_before(clock_mono(), until)) (void)usleep(AGENT_TICK_MS * 1000);
    if (shared->token != 0) {
        log_warn("agent.lease", "text=\"the agent stops while mysqld has a lease: unless it is started again before "
                                "that runs out, the ports of mysqld are blocked\"");
    }
}

bool lease_ended(struct agent *a, pid_t pid)
{
    if (pid == a->lease.holder) {
        a->lease.holder = 0;
        log_err("agent.lease", "text=\"the process that renews the lease has ended, and is started again\"");
    } else if (pid == a->lease.confirmer) {
        a->lease.confirmer = 0;
        a->report.lease_port = 0;
    } else {
        return false;
    }
    return true;
}
