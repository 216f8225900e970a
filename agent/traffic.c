/* Keeps the virtual IP on the host of the master.
 *
 * Only a leader gives it to a host. While none answers, a host keeps it as long as its server is writable and its
 * commits are acknowledged: lost managers take no healthy master offline, and a master that they have replaced
 * meanwhile has lost its ackers. */
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "agent/agent_private.h"
#include "lib/base/text.h"
#include "lib/clock.h"
#include "lib/log.h"
#include "model/words.h"

enum {
    RENEW_MS = 1000,
    STALLED_LOOKS = 4,   /* Only a leader could give the address back, so a short stall must not cost it. */
    ORDER_MS = 1500,     /* An order comes every second. */
    ANNOUNCE_EVERY = 10, /* Renewals; and each of the first ones, while the old master may still answer ARP. */
};

static void complain(struct agent *a, const struct err *e)
{
    log_limited(LOG_LEVEL_ERR, "agent.vip", "text=\"%s\"", e->text);
    (void)err_set(&a->vip_error, e->code, "the virtual IP: %s", e->text);
}

static void hold(struct agent *a)
{
    struct err e = {0};
    bool is_new = !vip_is_held(&a->vip);
    if (is_new) a->vip_renewals_n = 0;
    if (vip_renew(&a->vip, &e) != 0) {
        complain(a, &e);
        return;
    }
    a->vip_until = mono_add_ms(clock_mono(), HOST_VIP_LIFETIME_S * 1000);
    a->vip_error = (struct err){0};
    a->has_news |= is_new;
    if (is_new) log_info("agent.vip", "text=\"%s is on %s now\"", a->vip.text, a->vip.interface);
    unsigned n = a->vip_renewals_n++;
    if ((n < ANNOUNCE_EVERY || n % ANNOUNCE_EVERY == 0) && vip_announce(&a->vip, &e) != 0) complain(a, &e);
}

static void release(struct agent *a, const char *why)
{
    struct err e = {0};
    a->vip_until = MONO_NEVER;
    a->vip_error = (struct err){0};
    if (!vip_is_held(&a->vip)) return;
    if (vip_drop(&a->vip, &e) != 0) complain(a, &e);
    else log_info("agent.vip", "text=\"%s is given up: %s\"", a->vip.text, why);
}

static bool read_number(const struct site *site, const char *sql, const char *column, uint64_t *value)
{
    int rv = local_run(&site->login, &(struct local_request){.sql = sql, .timeout_s = 1}, NULL);
    *value = 0; /* A server without semi-sync has no such row. */
    if (rv == 0) (void)text_to_u64(local_cell(column), value);
    return rv == 0;
}

/* In a process of its own. A server that does not answer gets no renewal. */
static void keep_alone(struct agent *a)
{
    struct vip_look now, before = a->shared->vip_look;
    uint64_t is_closed;
    struct err e = {0};
    if (!read_number(&a->site, "SELECT " WORDS_IS_READ_ONLY " AS closed", "closed", &is_closed) ||
        !read_number(&a->site, "SHOW GLOBAL STATUS LIKE 'Rpl_semi_sync_%_wait_sessions'", "Value", &now.waiting_n) ||
        !read_number(&a->site, "SHOW GLOBAL STATUS LIKE 'Rpl_semi_sync_%_yes_tx'", "Value", &now.acknowledged_n))
        return;
    bool is_stalled = before.waiting_n > 0 && now.waiting_n > 0 && before.acknowledged_n == now.acknowledged_n;
    now.stalled_n = is_stalled ? before.stalled_n + 1 : 0;
    a->shared->vip_look = now;
    if (is_closed != 0) release(a, "no leader answers, and mysqld is read-only");
    else if (now.stalled_n >= STALLED_LOOKS) release(a, "no leader answers, and no commit is acknowledged");
    else if (vip_renew(&a->vip, &e) != 0) complain(a, &e);
}

static void begin_keeping(struct agent *a)
{
    if (a->keeper != 0 || !vip_is_held(&a->vip)) return;
    pid_t pid = agent_fork(a);
    if (pid > 0) a->keeper = pid;
    if (pid != 0) return;
    keep_alone(a);
    _exit(0);
}

static enum traffic_answer judge(const struct agent *a)
{
    if (!a->report.is_running) return TRAFFIC_NO;
    return a->is_led && mono_since_ms(clock_mono(), a->heard_at) < ORDER_MS ? a->order.writes : TRAFFIC_UNSURE;
}

/* Giving it up would cut the host off. */
static bool is_own_address(const struct agent *a)
{
    size_t len = strlen(a->vip.text);
    return strncmp(a->order.address, a->vip.text, len) == 0 && a->order.address[len] == ':';
}

/* W1: until Regent manages the server, the address may be that of keepalived or of a failover script. */
static bool is_left_to_others(const struct agent *a)
{
    return a->order.flavour == fsm_flavour_none && vip_may_be_foreign(&a->vip);
}

void traffic_run(struct agent *a)
{
    if (!a->report.has_vip) return;
    enum traffic_answer writes = judge(a);
    struct mono now = clock_mono();
    if (writes != a->writes || !mono_before(now, a->vip_at)) {
        a->writes = writes;
        a->vip_at = mono_add_ms(now, RENEW_MS);
        if (writes != TRAFFIC_UNSURE && a->keeper != 0) (void)kill(-a->keeper, SIGKILL);
        if (writes != TRAFFIC_UNSURE) a->shared->vip_look = (struct vip_look){0};
        if (is_own_address(a))
            complain(a, &(struct err){.code = -1, .text = "vip.address is the server's own: choose a free one"});
        else if (writes == TRAFFIC_YES) hold(a);
        else if (is_left_to_others(a)) a->vip_until = MONO_NEVER;
        else if (writes == TRAFFIC_NO) release(a, a->report.is_running ? "mysqld takes no writes" : "mysqld has ended");
        else begin_keeping(a);
    }
    a->report.vip_left_ms = mono_before(now, a->vip_until) ? (uint32_t)mono_since_ms(a->vip_until, now) : 0;
}
