/* When the cause of an open alarm may last unseen: hidden.h. */
#include "manager/alarms/hidden.h"

#include "manager/alarms/causes.h"
#include "manager/group/upgrade.h"
#include "plan/backups.h"
#include "plan/host_times.h"
#include "plan/jobs.h"

/* The end of a certificate is known only from a connection, which an expired one no longer gets. */
bool hidden_in_group(const struct alarm *alarm, const struct answer_world *w)
{
    if (alarm->cause != ALARM_CERTIFICATE) return false;
    const struct fsm_member *m = fsm_member_named(w->state, alarm->name);
    if (m == NULL || m->want == MEMBER_GONE) return false;
    return upgrade_find_hello(w->node->hellos, w->node->hellos_n, m->id) == NULL;
}

/* Only agents report where the virtual IP is, and a new leader gives them some time to find it. */
static bool may_lack_vip(const struct report_cluster *c)
{
    if (c->input == NULL) return true;
    bool hears_agent = false;
    for (uint8_t i = 0; i < FSM_SERVERS_MAX; i++) hears_agent |= c->input->hosts[i] != NULL;
    if (!hears_agent) return true;
    if (c->input->led_ms > HOST_SEARCH_MS || c->cluster->master == FSM_SERVER_NONE) return false;
    const struct host_view *host = c->input->hosts[c->cluster->master];
    return host == NULL || (host->report.has_vip && host->report.vip_left_ms <= 0);
}

/* Only the agent that archives reads the store. While it has stopped, no backup is expected, but none is taken. */
static bool is_store_unread(const struct alarm *alarm, const struct report_cluster *c)
{
    if (!fsm_has_store(c->cluster)) return false;
    const struct host_archive *archive = backups_archive(c->input);
    return archive == NULL || (alarm->cause == ALARM_BACKUP && archive->problem[0] != '\0');
}

/* Lag is a problem only of a server that is ok otherwise, and a long transaction makes it need attention. */
static bool still_lags(const struct report_cluster *c, uint8_t server, uint32_t lag_max_ms)
{
    const struct view_facts *f = report_facts(c->view, server);
    if (server == c->cluster->master || c->cluster->servers[server].maintenance) return false;
    if (lag_max_ms == 0 || f == NULL || f->channels_n == 0) return false;
    return f->channels[0].lag_ms - (int64_t)f->channels[0].delay_s * 1000 > lag_max_ms;
}

static bool hidden_at_server(const struct alarm *alarm, const struct report_cluster *c, uint32_t lag_max_ms)
{
    uint8_t server = fsm_server_find(c->cluster, alarm->name);
    if (server == FSM_SERVER_NONE) return false;
    const struct fsm_server *s = &c->cluster->servers[server];
    const struct host_view *host = c->input->hosts[server];
    if (alarm->cause == ALARM_LAG) return still_lags(c, server, lag_max_ms);
    /* As for the certificate of a manager. */
    if (alarm->cause == ALARM_AGENT_CERTIFICATE) return s->agent == AGENT_KNOWN && host == NULL;
    /* A new leader does not report it at first, and no leader does while the server is down too. */
    if (alarm->cause == ALARM_AGENT) return causes_expect_agent(s) && (host == NULL || jobs_is_silent(host));
    return false;
}

bool hidden_in_cluster(const struct alarm *alarm, const struct report_cluster *c, uint32_t lag_max_ms)
{
    if (alarm->problem == PROBLEM_NO_VIP) return may_lack_vip(c);
    if (c->input == NULL || c->view == NULL) return false;
    bool is_of_store = alarm->cause == ALARM_BACKUP || alarm->cause == ALARM_STORE ||
                       alarm->cause == ALARM_ARCHIVE_GAP || alarm->problem == PROBLEM_PROOF_OVERDUE;
    return is_of_store ? is_store_unread(alarm, c) : hidden_at_server(alarm, c, lag_max_ms);
}
