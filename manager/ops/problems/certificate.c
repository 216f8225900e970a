/* Certificates that expire soon: private.h. */
#include "manager/ops/problems/private.h"

enum { WARNING_DAYS = 30, DAY_S = 86400 };

static bool ends_soon(int64_t not_after_s, struct wall now)
{
    return not_after_s != 0 && not_after_s - now.us / 1000000 < WARNING_DAYS * DAY_S;
}

/* 'owner' and 'refusers' are parts of sentences: "manager", "The others". */
static void describe(struct problem *p, enum problem_code code, const char *owner, const char *refusers, int64_t left_s)
{
    long long days = left_s / DAY_S;
    char when[32] = "within a day";
    if (left_s < 0) {
        problem_is(p, code, "The certificate of %s %s has expired.", owner, p->subject);
        problem_doing(p, "%s refuse it.", refusers);
        problem_next(p, "Issue a new one on the CA's host with regent pki renew, and copy it there: see "
                        "docs/operate/tls.md.");
        return;
    }
    if (days > 0) TEXT_FORMAT(when, "in %lld day%s", days, days == 1 ? "" : "s");
    problem_is(p, code, "The certificate of %s %s expires %s. %s refuse it then.", owner, p->subject, when, refusers);
    problem_doing(p, "regent-pki-refresh.timer on the CA's host is not enabled, or has not renewed it.");
    /* An alarm keeps this text when the owner can no longer connect. */
    problem_next(p, "Renew it there, with the directory that has ca.key as CA_DIR. No restart is needed.%s",
                 days == 0 ? " Once it has expired, use regent pki renew instead." : "");
    (void)TEXT_COPY(p->command, "regent pki refresh --dir CA_DIR");
}

void problems_of_manager_certificate(const struct problem_search *s, const char *manager, int64_t not_after_s,
                                     struct wall now)
{
    struct problem p;
    if (!ends_soon(not_after_s, now)) return;
    problem_clear(&p, manager);
    describe(&p, PROBLEM_CERTIFICATE, "manager", "The others", not_after_s - now.us / 1000000);
    s->found(s->arg, &p);
}

void problems_of_agent_certificate(const struct problem_search *s, const struct report_cluster *c, uint8_t server)
{
    const struct host_view *host = c->input != NULL ? c->input->hosts[server] : NULL;
    struct problem p;
    if (host == NULL || !ends_soon(host->not_after_s, c->input->wall)) return;
    problem_clear(&p, name_of(c->cluster, server));
    describe(&p, PROBLEM_AGENT_CERTIFICATE, "the agent of", "The managers",
             host->not_after_s - c->input->wall.us / 1000000);
    s->found(s->arg, &p);
}
