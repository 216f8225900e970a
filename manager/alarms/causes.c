/* The causes of alarms: causes.h. One fault is to make one alarm, so what follows from a lost master makes none. */
#include "manager/alarms/causes.h"

#include <stdarg.h>

#include "fsm/invariant.h"
#include "fsm/kind.h"
#include "plan/channels.h"
#include "plan/foresee.h"
#include "plan/privileged.h"

enum { DISK_FREE_PERCENT = 10, CERTIFICATE_DAYS = 30, DAY_S = 86400, HOOK_S = 3600, SILENT_MS = 2000 };

struct search {
    const struct causes *causes;
    const char *cluster;
    unsigned found_n;
};

static void found(struct search *s, enum alarm_cause cause, const char *name, const char *format, ...)
    REGENT_PRINTF(4, 5);

static void found(struct search *s, enum alarm_cause cause, const char *name, const char *format, ...)
{
    struct alarm alarm = {.cause = cause};
    va_list args;
    (void)TEXT_COPY(alarm.cluster, s->cluster);
    (void)TEXT_COPY(alarm.name, name);
    va_start(args, format);
    (void)vsnprintf(alarm.text, sizeof alarm.text, format, args);
    va_end(args);
    s->found_n++;
    s->causes->found(s->causes->arg, &alarm);
}

static void find_lag(struct search *s, const struct report_cluster *c, uint8_t server)
{
    const struct view_facts *f = report_facts(c->view, server);
    const char *name = c->cluster->servers[server].name;
    if (server == c->cluster->master || f == NULL || f->channels_n == 0 || c->cluster->flavour == FLAVOUR_NDB) return;
    int64_t lag_ms = f->channels[0].lag_ms - (int64_t)f->channels[0].delay_s * 1000;
    if (lag_ms <= s->causes->lag_ms) return;
    found(s, ALARM_LAG, name, "%s is %lld s behind: its readers get old data, and a failover to it would take long. "
          "SHOW PROCESSLIST there shows what its applier does", name, (long long)lag_ms / 1000);
}

static void find_disk(struct search *s, const struct report_cluster *c, uint8_t server)
{
    const struct host_view *host = c->input->hosts[server];
    const char *name = c->cluster->servers[server].name;
    if (host == NULL || host->report.gauges.free_bytes >= host->report.gauges.disk_bytes / 100 * DISK_FREE_PERCENT)
        return;
    found(s, ALARM_DISK, name, "%s has %llu MB left on the disk of its data, less than %d %%: commits hang when it is "
          "full. Add space, or delete files that are not the server's", name,
          (unsigned long long)host->report.gauges.free_bytes / 1000000, DISK_FREE_PERCENT);
}

/* Each on its own: the state of the cluster names only its first problem, and other alarms hide that. */
static void find_channels(struct search *s, const struct report_cluster *c)
{
    for (uint8_t i = 0; i < c->cluster->channels_n; i++) {
        const char *name = c->cluster->channels[i].spec.name;
        struct channel_report r;
        channel_report(c->input, &c->cluster->channels[i], &r);
        if (!r.is_well) {
            found(s, ALARM_CHANNEL, name, "channel %s: %s: %s", name, r.state, r.problem);
        } else if (r.lag_ms > s->causes->lag_ms) {
            found(s, ALARM_CHANNEL, name, "channel %s is %lld s behind: %s has old data of other clusters. SHOW "
                  "PROCESSLIST on its sink shows what the applier does", name, (long long)r.lag_ms / 1000,
                  s->cluster);
        }
    }
}

/* The client comes first, since an event has only the beginning of the text. */
static bool find_writer(struct search *s, const struct report_cluster *c, uint8_t server)
{
    char writer[REPORT_TEXT_SIZE], reason[REPORT_TEXT_SIZE];
    struct text who = TEXT_ON(writer), why = TEXT_ON(reason);
    const char *name = c->cluster->servers[server].name;
    if (!privileged_describe_writer(c->cluster, c->view, server, &who)) return false;
    const char *health = report_server_health(c, server, &why);
    found(s, ALARM_SERVER, name, "%s: %s: %s%s%s", name, health, writer, why.len > 0 ? "; " : "", reason);
    return true;
}

/* Returns whether an operator has taken a server out. */
static bool find_servers(struct search *s, const struct report_cluster *c)
{
    bool has_work = false;
    for (uint8_t i = 0; i < c->cluster->servers_n; i++) {
        const struct fsm_server *server = &c->cluster->servers[i];
        char buffer[REPORT_TEXT_SIZE];
        struct text why = TEXT_ON(buffer);
        find_disk(s, c, i);
        has_work |= fsm_window_runs(&server->window) || server->leaving != 0;
        if (find_writer(s, c, i)) continue; /* Also in maintenance, which is where an old master often is. */
        if (fsm_window_runs(&server->window) || server->leaving != 0) continue;
        const char *health = report_server_health(c, i, &why);
        if (text_equal(health, "ok")) find_lag(s, c, i);
        else found(s, ALARM_SERVER, server->name, "%s: %s: %s", server->name, health, buffer);
    }
    return has_work;
}

static void find_nodes(struct search *s, const struct report_cluster *c)
{
    for (uint8_t i = 0; i < c->cluster->nodes.n; i++) {
        const struct fsm_node *node = &c->cluster->nodes.list[i];
        char buffer[REPORT_TEXT_SIZE];
        struct text why = TEXT_ON(buffer);
        if (!text_equal(report_node_health(c, node, &why), "down")) continue;
        found(s, ALARM_SERVER, node->name, "%s: down: %s", node->name, buffer);
    }
}

static void find_risk(struct search *s, const struct report_cluster *c)
{
    const struct fsm_reign *reign = fsm_reign_current(c->cluster);
    if (c->foresight->is_known && !c->foresight->is_possible) {
        found(s, ALARM_AT_RISK, "", "the master would not be replaced if it failed now: %s", c->foresight->why);
    } else if (c->cluster->durability != DURABILITY_ASYNC && (reign == NULL || !reign->lossless)) {
        found(s, ALARM_AT_RISK, "", "commits are not acknowledged by a backup, so a failover now may lose writes: see "
              "regent status %s", c->cluster->name);
    }
}

/* An open alarm stays until the forecast is known to be well within the budget, so that it does not flap. */
static void find_slow_failover(struct search *s, const struct report_cluster *c)
{
    const struct forecast *f = &c->foresight->forecast;
    uint32_t budget_ms = fsm_failover_budget_ms(c->cluster->failover_budget_ms);
    bool is_near = (f->outage_ms >= 0 ? f->outage_ms : f->most_ms) > budget_ms / 4 * 3;
    if (!c->foresight->is_possible || !(f->is_over_budget || (s->causes->has_budget_alarm && is_near))) return;
    char buffer[REPORT_TEXT_SIZE];
    struct text outage = TEXT_ON(buffer);
    forecast_describe(c->cluster, f, &outage);
    found(s, ALARM_FAILOVER_BUDGET, "", "failover_budget is %g s, and the expected outage is %s. A failover would "
          "wait for that. Pause batch jobs; SHOW PROCESSLIST on %s shows what its applier does", budget_ms / 1000.0,
          buffer, c->cluster->servers[f->server].name);
}

/* A name that was not moved to the new master is an outage that no probe shows. */
static void find_failed_hook(struct search *s, const struct report_cluster *c)
{
    const struct fsm_state *state = c->state;
    for (uint64_t n = state->events_n - s->causes->quiet_events_n, first = fsm_events_first(state); n > first; n--) {
        const struct fsm_event *e = fsm_event_at(state, n - 1);
        if (c->input->wall.us - e->time.us > HOOK_S * INT64_C(1000000)) return;
        if (!text_equal(e->kind, "hook.failed") || !text_equal(e->cluster, s->cluster)) continue;
        if (text_equal(EVENT_FIELD(e, "point"), "alarm")) continue; /* That alarm would fail too, and be the next. */
        found(s, ALARM_HOOK, "", "a hook has failed within the last hour: %s", PHRASE_SHOWN(e->text));
        return;
    }
}

/* No operator waits for the result of a scheduled run. Differences are alarms of their servers. */
static void find_failed_verification(struct search *s, const struct fsm_cluster *cluster)
{
    const struct fsm_verify *v = &cluster->verify;
    if (!v->is_scheduled || v->state != VERIFY_FAILED || cluster->verify_spec.every_ms == 0) return;
    found(s, ALARM_VERIFY, "", "the scheduled verification has failed: %s; then: regent verify %s",
          PHRASE_SHOWN(v->text), s->cluster);
}

static void find_expiring_passwords(struct search *s, const struct report_cluster *c)
{
    char buffer[REPORT_TEXT_SIZE];
    struct text why = TEXT_ON(buffer);
    if (report_expiring_passwords(c, &why)) found(s, ALARM_PASSWORD, "", "%s", buffer);
}

/* True while a plan moves the master, and clients can write. */
static bool moves_while_open(const struct report_cluster *c)
{
    const struct fsm_plan *plan = fsm_plan_find(c->state, c->cluster->plan);
    if (plan == NULL || !fsm_plan_moves_master(plan)) return false;
    const struct view_facts *master = report_facts(c->view, c->cluster->master);
    return plan->step == STEP_REPOINT || (plan->kind != PLAN_FAILOVER && master != NULL && !master->read_only);
}

/* Also in maintenance, whose end would change nothing. Returns as causes_of_cluster(). */
static bool find_broken(struct search *s, const struct report_cluster *c)
{
    char buffer[REPORT_TEXT_SIZE];
    struct text why = TEXT_ON(buffer);
    enum report_state state = report_cluster_state(c, &why);
    bool is_judged = causes_are_judged(c);
    found(s, ALARM_AT_RISK, "", "%s", buffer);
    if (is_judged && causes_stop_writes(state)) {
        found(s, ALARM_NO_WRITES, "", "%s: %s", report_state_name(state), buffer);
        return false;
    }
    if (!is_judged || c->diagnosis->row == DIAGNOSIS_BLIND) return false;
    (void)find_servers(s, c);
    return true;
}

bool causes_are_judged(const struct report_cluster *c)
{
    return c->view != NULL && !fsm_window_runs(&c->cluster->window) && !fsm_is_in_place(c->cluster) &&
           !moves_while_open(c);
}

bool causes_of_cluster(const struct causes *causes, const struct report_cluster *c)
{
    struct search s = {.causes = causes, .cluster = c->cluster->name};
    char buffer[REPORT_TEXT_SIZE];
    struct text why = TEXT_ON(buffer);
    if (c->broken != NULL) return find_broken(&s, c);
    if (!causes_are_judged(c)) return false;
    enum report_state state = report_cluster_state(c, &why);
    if (!fsm_cluster_is_managed(c->cluster)) {
        found(&s, ALARM_DEGRADED, "", "%s", buffer);
        return true;
    }
    if (causes_stop_writes(state)) {
        found(&s, ALARM_NO_WRITES, "", "%s: %s", report_state_name(state), buffer);
        return false;
    }
    if (c->diagnosis->row == DIAGNOSIS_BLIND) { /* As each new leader is at first: that resolves nothing. */
        found(&s, ALARM_DEGRADED, "", "%s", buffer);
        return false;
    }
    find_expiring_passwords(&s, c);
    find_failed_hook(&s, c);
    find_slow_failover(&s, c);
    find_failed_verification(&s, c->cluster);
    s.found_n = 0; /* Those explain no state of the cluster. */
    find_channels(&s, c);
    find_nodes(&s, c);
    if (find_servers(&s, c)) return true;
    find_risk(&s, c);
    if (s.found_n == 0 && state != REPORT_OK) found(&s, ALARM_DEGRADED, "", "%s", buffer);
    return true;
}

static void find_silence(struct search *s, const struct report_node *node, const struct fsm_member *m)
{
    for (const struct raft_node_peer *p = node->peers; p < node->peers + node->peers_n; p++) {
        if (p->id != m->id || (p->contact_ms >= 0 && p->contact_ms < node->live_ms + SILENT_MS)) continue;
        found(s, ALARM_MANAGER, m->name, "manager %s does not answer the leader, and without a majority of the "
              "managers there is no failover: check regentd at %s", m->name, m->address);
    }
}

static void find_certificate(struct search *s, const struct answer_world *w, const struct fsm_member *m)
{
    for (const struct hello *h = w->node->hellos; h < w->node->hellos + w->node->hellos_n; h++) {
        int64_t days = (h->not_after_s - w->wall.us / 1000000) / DAY_S;
        if (h->manager_id != m->id || h->not_after_s == 0 || days >= CERTIFICATE_DAYS) continue;
        found(s, ALARM_CERTIFICATE, m->name, "the certificate of manager %s ends in %lld days, and the others refuse "
              "it then: regent pki renew %s, and copy the new files to its host", m->name, (long long)days, m->name);
    }
}

static void find_unread_users(struct search *s, const struct report_node *node, const struct fsm_member *m)
{
    for (const struct hello *h = node->hellos; h < node->hellos + node->hellos_n; h++) {
        if (h->manager_id != m->id || h->users_error[0] == '\0') continue;
        found(s, ALARM_MANAGER, m->name, "manager %s cannot read the users of its API, and the previous tokens stay "
              "valid. Correct the file, or empty it to lock all users out: %s", m->name, h->users_error);
    }
}

void causes_of_group(const struct causes *causes, const struct answer_world *w)
{
    struct search s = {.causes = causes, .cluster = ""};
    const char *rule = fsm_group_invariant(w->state);
    if (rule != NULL) {
        found(&s, ALARM_MANAGER, w->node->name, "by a fault of Regent the state of the group breaks the invariant "
              "\"%s\"; the clusters are managed as before: keep a copy of a data directory (docs/reference/limits.md, "
              "\"A "
              "broken invariant\")", rule);
    }
    for (const struct fsm_member *m = w->state->members; m < w->state->members + w->state->members_n; m++) {
        if (m->want == MEMBER_GONE) continue;
        find_unread_users(&s, w->node, m);
        find_silence(&s, w->node, m);
        find_certificate(&s, w, m);
    }
}
