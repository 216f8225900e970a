/* The agent's line to the leader: finds it, reports, and takes its orders. S3.
 *
 * A leader that was frozen may send an order that its successor has ended. So an order counts only while the report
 * that it answers is young. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agent/agent_private.h"
#include "agent/lookup.h"
#include "lib/base/text.h"
#include "lib/clock.h"
#include "lib/log.h"
#include "lib/tls/renewal.h"
#include "proto/agent.h"

enum { REPORT_MS = 1000, BUSY_REPORT_MS = 250, YOUNG_MS = 3000, REDIAL_MS = 100, COMPLAIN_MS = 30000 };

static void hang_up(struct agent *a, const char *why)
{
    struct mono now = clock_mono();
    bool is_due = a->is_led || mono_since_ms(now, a->complained_at) > COMPLAIN_MS || !mono_is_set(a->complained_at);
    if (why != NULL && is_due) {
        log_warn("agent.no_leader", "text=\"%s; %s\"", why,
                 a->report.lease_token != 0 ? "mysqld is ended if its lease runs out"
                                            : "mysqld is left as it is until a leader answers");
        a->complained_at = now;
    }
    line_close(&a->line);
    a->is_led = false;
    a->order.wants_positions = false;
    a->dial_at = mono_add_ms(now, REDIAL_MS);
}

static void dial(struct agent *a)
{
    struct err e = {0};
    if (tls_files_changed(a->tls) && tls_reload(a->tls, &e) != 0) log_err("tls.reload", "text=\"%s\"", e.text);
    if (a->leader[0] != '\0') (void)TEXT_COPY(a->dialled, a->leader);
    else (void)TEXT_COPY(a->dialled, a->config->group[a->next_manager++ % a->config->group_n].address);
    a->leader[0] = '\0';
    /* A slow name server is worth the wait, unless this loop has a virtual IP to renew. */
    if (!a->report.has_vip || !vip_is_held(&a->vip)) lookup_refresh(a->dialled);
    if (lookup_dial(&a->line, a->tls, a->dialled, FRAME_AGENT, &e) != 0) hang_up(a, e.text);
    a->heard_at = clock_mono();
    a->has_news = true;
}

static void report(struct agent *a)
{
    struct err e = {.text = "out of memory"};
    void *data;
    size_t size;
    a->has_news = false;
    a->report.time = clock_wall();
    a->report.progress = a->worker != 0 ? a->shared->result.progress : (struct host_progress){0};
    a->sent_at[++a->number % AGENT_REPORTS_KEPT] = clock_mono();
    struct host_report sent = a->report;
    struct host_positions *positions = &sent.gauges.positions;
    if (positions->log[0] != '\0') positions->age_ms = (uint64_t)mono_since_ms(clock_mono(), a->positions_read_at);
    if (a->vip_error.code != 0) (void)TEXT_COPY(sent.gauges.problem, a->vip_error.text);
    int rv = agent_report_encode(&sent, &data, &size);
    if (rv == 0) {
        const struct frame_header h = {(uint32_t)size, AGENT_FRAME_REPORT, AGENT_FLAG_READS | AGENT_FLAG_RENEWS,
                                       a->number};
        rv = line_send(&a->line, &h, data, &e);
        free(data);
    }
    if (rv != 0) hang_up(a, e.text);
}

static bool is_young(const struct agent *a, uint64_t number)
{
    if (number == 0 || number > a->number || a->number - number >= AGENT_REPORTS_KEPT) return false;
    return mono_since_ms(clock_mono(), a->sent_at[number % AGENT_REPORTS_KEPT]) < YOUNG_MS;
}

/* is_outdated() then finds the new file. */
static void take_renewal(const struct agent *a, const char *pem, size_t size)
{
    struct err e = {.text = "it is no text"};
    if (size > 0 && pem[size - 1] == '\0' && renewal_install(&a->config->tls, pem, &e) == 0) return;
    log_limited(LOG_LEVEL_ERR, "tls.renewal", "text=\"%s: the previous certificate stays in force\"", e.text);
}

static void take(struct agent *a, const struct frame_header *h, const void *body)
{
    struct host_order order;
    struct err e = {.text = "the manager sends no order"};
    if (h->type == AGENT_FRAME_READER) {
        readers_start(a, h);
    } else if (h->type == AGENT_FRAME_RENEWAL) {
        take_renewal(a, body, h->body_size);
    } else if (h->type == AGENT_FRAME_SEARCH) {
        search_start(a, h, body);
    } else if (h->type == AGENT_FRAME_ARCHIVER) {
        if (is_young(a, h->request) && archiver_take(a, body, h->body_size, &e) != 0) hang_up(a, e.text);
    } else if (h->type != AGENT_FRAME_ORDER || agent_order_decode(&order, body, h->body_size, &e) != 0) {
        hang_up(a, e.text);
    } else if (order.is_redirect) {
        (void)TEXT_COPY(a->leader, order.leader);
        hang_up(a, order.leader[0] != '\0' ? NULL : "the managers have no leader");
    } else if (is_young(a, h->request)) {
        if (!a->is_led) log_info("agent.connected", "leader=%s", a->line.peer.name);
        a->is_led = true;
        lease_take(a, &order);
        if (!order.is_archiver) archiver_stop(a);
        orders_take(a, &order);
        question_take(a, &order);
        a->heard_at = clock_mono();
    }
    explicit_bzero(&order, sizeof order);
}

/* New files are used at once: the managers end a connection whose certificate has expired. */
static bool is_outdated(struct agent *a, struct err *e)
{
    if (!tls_files_changed(a->tls)) return tls_check_again(a->tls, &a->line.peer, e) != 0;
    if (tls_reload(a->tls, e) == 0) return err_set(e, -EAGAIN, "the certificates have changed") != 0;
    log_err("tls.reload", "text=\"%s: the previous certificates stay in force\"", e->text);
    return false;
}

void leader_run(struct agent *a)
{
    static uint8_t body[AGENT_ARCHIVER_MAX];
    struct frame_header h = {.body_size = sizeof body};
    struct err e = {0};
    if (!line_is_open(&a->line) && !mono_before(clock_mono(), a->dial_at)) dial(a);
    int64_t since_ms = mono_since_ms(clock_mono(), a->sent_at[a->number % AGENT_REPORTS_KEPT]);
    if (line_is_open(&a->line) && (a->has_news || since_ms >= (a->worker != 0 ? BUSY_REPORT_MS : REPORT_MS))) {
        if (is_outdated(a, &e)) hang_up(a, e.text);
        else report(a);
    }
    if (!line_is_open(&a->line)) {
        (void)usleep(AGENT_TICK_MS * 1000);
        return;
    }
    int rv = line_receive(&a->line, AGENT_TICK_MS, &h, body, &e);
    if (rv == 0) take(a, &h, body);
    else if (rv != -ETIMEDOUT) hang_up(a, PATH("%s: %s (its log says why)", a->line.peer.name, e.text));
    if (rv == 0) explicit_bzero(body, h.body_size);
    if (line_is_open(&a->line) && mono_since_ms(clock_mono(), a->heard_at) > YOUNG_MS) {
        hang_up(a, PATH("%s does not answer", a->line.peer.name));
    }
}
