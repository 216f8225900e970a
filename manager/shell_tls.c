/* The shell, part three: certificates that change while the manager runs.
 *
 * Happy path: the manager checks the files every second; SIGHUP makes it read them at once. New connections use the new
 * files, and existing connections are checked again. When this manager's own certificate has changed, the connections
 * that it opened are replaced. Failure modes:
 * - The files do not fit together: the old ones stay in force, which is logged.
 * - The new certificate belongs to another node: logged, since the other managers would refuse it.
 * - The certificate of a connection has expired or was revoked meanwhile: the connection is closed. */
#include <errno.h>
#include <libgen.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "lib/log.h"
#include "manager/shell_private.h"

enum {
    LOOK_MS = 1000,   /* Between two looks at the files. */
    CHECK_EVERY = 10, /* Looks between two checks of all connections. */
};

static void log_reloaded(const struct tls_identity *self)
{
    log_info("tls.reloaded", "name=%s id=%llu serial=%s valid_until_s=%lld", self->name,
             (unsigned long long)self->id, self->serial, (long long)self->not_after_s);
}

static void reload(struct shell *s)
{
    struct err e = {0};
    const struct tls_identity before = *tls_self(s->net.tls);
    if (tls_reload(s->net.tls, &e) != 0) {
        log_err("tls.reload", "text=\"%s: the previous certificates stay in force\"", e.text);
        return;
    }
    const struct tls_identity *self = tls_self(s->net.tls);
    log_reloaded(self);
    if (self->role != TLS_MANAGER || self->id != before.id)
        log_err("tls.wrong_id", "text=\"the new certificate is of %s with id %llu, this is node %llu: the other "
                "managers will refuse it; issue one with the id of this node\"", self->name,
                (unsigned long long)self->id, (unsigned long long)before.id);
    conn_net_check(&s->net);
    if (strcmp(self->serial, before.serial) != 0) conn_net_renew(&s->net);
}

static void on_look(uv_timer_t *timer)
{
    struct shell *s = timer->data;
    s->tls_looks++;
    if (tls_files_changed(s->net.tls)) reload(s);
    else if (s->tls_looks % CHECK_EVERY == 0) conn_net_check(&s->net);
}

static void on_hangup(uv_signal_t *handle, int number)
{
    struct shell *s = handle->data;
    (void)number;
    if (s->net.tls) reload(s);
    else log_info("regentd.hangup", "text=\"SIGHUP only reads certificates again, and this manager has none\"");
}

/* `regent init` and `regent deploy` put an operator's files beside those of the manager. */
static int offer_to_operator(const struct shell *s, const char *renewal, struct tls_identity *used, struct err *e)
{
    struct tls_files files, own = s->config->tls;
    tls_files_of_operator(dirname(own.cert), &files);
    if (access(files.cert, F_OK) != 0) return 0;
    int rv = renewal_read_owner(&files, used, e);
    if (rv != 0 || renewal[0] == '\0') return rv;
    rv = renewal_install(&files, renewal, e);
    return rv != 0 ? rv : renewal_read_owner(&files, used, e);
}

int shell_offer_renewal(void *ctx, const struct client_request *r, struct tls_identity *used, struct err *e)
{
    struct shell *s = ctx;
    if (!s->net.tls) return 0;
    if (r->op == CLIENT_OPERATOR_CERT) return offer_to_operator(s, r->renewal, used, e);
    if (r->op == CLIENT_AGENT_CERT) {
        int rv = agents_offer_renewal(s->agents, r->cluster, r->server, r->renewal, used);
        if (rv == -ENOTSUP) return err_set(e, rv, "its version takes no certificates: upgrade it");
        return rv == 0 ? 0 : err_set(e, rv, "it is not connected to the leader");
    }
    *used = *tls_self(s->net.tls); /* on_look() finds the new file. */
    return r->renewal[0] != '\0' ? renewal_install(&s->config->tls, r->renewal, e) : 0;
}

void shell_tls_init(struct shell *s)
{
    uv_timer_init(&s->loop, &s->tls_timer);
    uv_signal_init(&s->loop, &s->sighup);
    s->tls_timer.data = s->sighup.data = s;
    conn_net_init(&s->net, &s->loop, NULL);
    uv_signal_start(&s->sighup, on_hangup, SIGHUP);
}

int shell_tls_open(struct shell *s, struct err *e)
{
    if (s->config->tls.ca[0] == '\0') {
        log_warn("regentd.plaintext", "text=\"insecure_loopback: every process on this host can control this "
                 "manager\"");
        return 0;
    }
    s->net.tls = tls_open(&s->config->tls, e);
    if (!s->net.tls) return e->code;
    uv_timer_start(&s->tls_timer, on_look, LOOK_MS, LOOK_MS);
    return 0;
}

void shell_tls_stop(struct shell *s)
{
    uv_close((uv_handle_t *)&s->tls_timer, NULL);
    uv_close((uv_handle_t *)&s->sighup, NULL);
}
