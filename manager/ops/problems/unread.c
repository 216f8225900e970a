/* Problems of a server whose last probe brought no facts: private.h. PURE. */
#include <inttypes.h>

#include "fsm/site.h"
#include "manager/ops/problems/private.h"
#include "model/traits.h"
#include "plan/jobs.h"

bool problem_of_offline(const struct report_cluster *c, uint8_t server, struct problem *p)
{
    const struct view_observation *o = observed_best(c->view, server);
    const char *name = c->cluster->servers[server].name;
    bool is_master = server == c->cluster->master;
    if (o == NULL || !view_is_offline(o)) return false;
    problem_is(p, is_master ? PROBLEM_NO_WRITES : PROBLEM_ATTENTION,
               VIEW_OFFLINE ", so %s refuses applications and replicas.", name);
    problem_doing(p, "Regent takes that as intended, and does not %s it.", is_master ? "replace" : "promote");
    problem_next(p, "Switch it off on %s when the work there is done.", name);
    (void)TEXT_COPY(p->command, "SET GLOBAL offline_mode = OFF;");
    return true;
}

static void advise_start_by_agent(const struct report_cluster *c, uint8_t server, const char *then, struct problem *p)
{
    const struct fsm_server *s = &c->cluster->servers[server];
    if (s->job.kind != JOB_START || s->job.failures_n == 0) {
        problem_doing(p, "Its agent is starting it. Then Regent %s.", then);
        return;
    }
    problem_doing(p, "Its agent could not start it, and tries again.");
    problem_next(p, "Read the error log of mysqld on %s, and correct the cause.", s->name);
}

/* F4: a move that has failed may be finished by another plan, so it is over only when the new master is open. */
static bool may_rest_on_fence(const struct report_cluster *c)
{
    if (!fsm_site_is_standby(c->cluster)) return !observed_master_is_writable(c);
    const struct fsm_cluster *primary = fsm_site_primary(c->state, c->cluster);
    return primary != NULL && primary->site.stage == SITE_CATCHING_UP;
}

/* Without its agent the lease of a master ends, which blocks the ports of a mysqld that runs. */
static bool may_be_blocked_by_lease(const struct report_cluster *c, uint8_t server)
{
    const struct fsm_server *s = &c->cluster->servers[server];
    if (c->cluster->fence.lease_ms == 0 || s->agent != AGENT_KNOWN || c->input == NULL) return false;
    if (server != c->cluster->master && !fsm_server_is_replaced(s)) return false;
    return c->input->hosts[server] == NULL || !c->input->hosts[server]->is_connected;
}

void problem_advise_start(const struct report_cluster *c, uint8_t server, const char *then, struct problem *p)
{
    const struct view_observation *o = observed_best(c->view, server);
    const char *name = c->cluster->servers[server].name;
    bool has_agent = observed_has_agent(c, server);
    bool has_ended = o != NULL && (o->outcome == VIEW_REFUSED || o->outcome == VIEW_LOST);
    if (has_agent && jobs_starts_server(c->input, server)) {
        advise_start_by_agent(c, server, then, p);
        return;
    }
    problem_doing(p, "Once it answers%s, Regent %s.", c->cluster->paused ? " and the cluster is resumed" : "", then);
    const struct fsm_event *off = has_ended ? NULL : observed_since_failure(c, server, "device.off", "server", name);
    if (off != NULL && may_rest_on_fence(c)) {
        problem_next(p, "Leave the host of %s off until a master takes writes: a failover may rely on that.", name);
    } else if (off != NULL) {
        problem_next(p, "Power the host of %s on: Regent has used the device %s to power it off.", name,
                     EVENT_FIELD(off, "device"));
    } else if (!has_ended || (has_agent && c->input->hosts[server]->report.is_running)) {
        problem_next(p, "Check the host of %s, its mysqld and the network to it.", name);
    } else if (may_be_blocked_by_lease(c, server)) {
        problem_next(p, "Start regent-agent on the host of %s. Its mysqld may still run, blocked by its lease.", name);
    } else if (traits_of(c->cluster)->has_sql_nodes) {
        problem_next(p, "Start mysqld on %s.", name);
    } else {
        /* Without these an old master would take writes, and a replica could discard its relay log. */
        problem_next(p, "Start mysqld on %s, with %s in its option file.", name, traits_of(c->cluster)->boot_lines);
    }
}

static void find_down(const struct report_cluster *c, uint8_t server, const char *how, struct problem *p)
{
    bool is_master = server == c->cluster->master;
    const char *then = is_master || traits_of(c->cluster)->has_sql_nodes ? "uses it again" : "lets it replicate again";
    problem_is(p, is_master ? PROBLEM_MASTER_UNREAD : PROBLEM_SERVER_DOWN, "%s is %s (%s).", p->subject, how,
               view_outcome_text(observed_best(c->view, server)->outcome));
    problem_advise_start(c, server, then, p);
}

static void advise_login(const struct fsm_cluster *cluster, const struct view_observation *o, struct problem *p)
{
    if (!o->says_expired) {
        problem_next(p, "Check group [%s] of %s on the managers.", cluster->group, cluster->defaults_file);
        return;
    }
    /* Unlogged, because nothing is replicated if the replication account has expired, too. */
    problem_next(p, "On each server SET sql_log_bin = 0, then ALTER USER ... IDENTIFIED BY (its password) PASSWORD "
                    "EXPIRE NEVER for the accounts in %s%s.", cluster->defaults_file,
                 cluster->flavour == FLAVOUR_MYSQL ? "; lift super_read_only for that" : "");
}

/* How long an attempt has failed: "for 12.3 s". */
static void add_failing(const struct view_observation *o, struct text *text)
{
    text_add(text, view_outcome_text(o->outcome));
    if (o->failing_ms > 0)
        text_addf(text, " for %" PRId64 ".%" PRId64 " s", o->failing_ms / 1000, o->failing_ms % 1000 / 100);
    if (o->error[0] != '\0') text_addf(text, " (%s)", o->error);
}

const char *problem_of_unread(const struct report_cluster *c, uint8_t server, struct problem *p, struct text *detail)
{
    const struct view_observation *o = observed_best(c->view, server);
    if (o == NULL) {
        text_add(detail, "not probed yet");
        return "unknown";
    }
    if (o->outcome == VIEW_NONE) text_addf(detail, "this manager cannot log in to it: %s", o->error);
    else add_failing(o, detail);
    problem_is(p, PROBLEM_ATTENTION, "Regent cannot read %s: %s.", p->subject, detail->base);
    problem_doing(p, "Regent keeps trying, and changes nothing there meanwhile.");
    problem_next(p, "Correct the cause of that error.");
    switch (o->outcome) {
    case VIEW_NONE: return "unknown";
    case VIEW_REFUSED:
    case VIEW_LOST: find_down(c, server, "down", p); return "down";
    case VIEW_TIMED_OUT:
    case VIEW_UNREACHABLE: find_down(c, server, "unreachable", p); return "unreachable";
    case VIEW_LOGIN_REFUSED:
        advise_login(c->cluster, o, p);
        text_addf(detail, ". %s", p->next);
        return "login-refused";
    case VIEW_TOO_MANY:
        problem_next(p, "End idle sessions on %s, or raise max_connections.", p->subject);
        return "too-many-connections";
    case VIEW_UNSUPPORTED: return "unsupported";
    case VIEW_DETACHED: return "no-data-nodes";
    case VIEW_OK:
    case VIEW_FAILED:
    case VIEW_OUTCOMES_N: break;
    }
    return "failing";
}
