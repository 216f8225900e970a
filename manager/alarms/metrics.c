/* Metrics: metrics.h. */
#include "manager/alarms/metrics.h"

#include <math.h>
#include <stdlib.h>

#include "manager/alarms/causes.h"
#include "manager/ops/seen.h"
#include "model/position.h"
#include "plan/channels.h"
#include "plan/errant.h"
#include "plan/evidence.h"

/* --- the format --- */

#define LABELS(...) ((const char *const[]){__VA_ARGS__, NULL})

static void put_family(FILE *out, const char *name, const char *type, const char *help)
{
    fprintf(out, "# HELP regent_%s %s\n# TYPE regent_%s %s\n", name, help, name, type);
}

/* Versions come from servers and peers: any bytes. */
static void put_escaped(FILE *out, const char *s)
{
    for (; *s != '\0'; s++) {
        if (*s == '"' || *s == '\\') fputc('\\', out);
        fputc(*s >= ' ' && *s <= '~' ? *s : '?', out);
    }
}

/* 'labels': names and values in turn; may be NULL. A value that is NAN is left out. */
static void put(FILE *out, const char *name, const char *const *labels, double value)
{
    if (isnan(value)) return;
    fprintf(out, "regent_%s", name);
    for (unsigned i = 0; labels != NULL && labels[i] != NULL; i += 2) {
        fprintf(out, "%c%s=\"", i == 0 ? '{' : ',', labels[i]);
        put_escaped(out, labels[i + 1]);
        fputs(labels[i + 2] == NULL ? "\"}" : "\"", out);
    }
    fprintf(out, " %.15g\n", value);
}

static void put_gauge(FILE *out, const char *name, const char *help, double value)
{
    put_family(out, name, "gauge", help);
    put(out, name, NULL, value);
}

/* 'kind' and 'phase' may be NULL, both. */
static void put_histogram(FILE *out, const char *name, const char *kind, const char *phase,
                          const struct tally_histogram *h)
{
    char series[64], bound[24];
    const char *labels[] = {"le", bound, kind != NULL ? "kind" : NULL, kind, "phase", phase, NULL};
    (void)snprintf(series, sizeof series, "%s_bucket", name);
    for (unsigned i = 0; i <= TALLY_BUCKETS_N; i++) {
        if (i < TALLY_BUCKETS_N) (void)snprintf(bound, sizeof bound, "%g", (double)tally_bounds_us[i] / 1e6);
        else (void)TEXT_COPY(bound, "+Inf");
        put(out, series, labels, (double)(i < TALLY_BUCKETS_N ? h->at_most_n[i] : h->all_n));
    }
    (void)snprintf(series, sizeof series, "%s_sum", name);
    put(out, series, labels + 2, (double)h->sum_us / 1e6);
    (void)snprintf(series, sizeof series, "%s_count", name);
    put(out, series, labels + 2, (double)h->all_n);
}

/* --- the manager --- */

static void put_manager(FILE *out, const struct report_node *node, const struct tally *t)
{
    put_family(out, "build_info", "gauge", "The version and the name of this manager.");
    put(out, "build_info", LABELS("version", REGENT_VERSION, "manager", node->name), 1);
    put_gauge(out, "raft_is_leader", "1 on the leader.", node->established);
    put_gauge(out, "raft_has_leader", "1 while this manager knows a leader.", node->leader_id != 0);
    put_gauge(out, "raft_term", "The current term.", (double)node->term);
    put_gauge(out, "raft_commit_index", "The last entry known to be committed.", (double)node->commit_index);
    put_gauge(out, "raft_apply_index", "The last entry applied.", (double)node->index);
    put_family(out, "raft_apply_duration_seconds", "histogram", "From a proposal of this manager until it is applied.");
    put_histogram(out, "raft_apply_duration_seconds", NULL, NULL, &t->commits);
    put_gauge(out, "loop_stall_seconds_max", "The longest delay of the event loop in the last one to two minutes.",
              (double)(t->stalls_us[0] > t->stalls_us[1] ? t->stalls_us[0] : t->stalls_us[1]) / 1e6);
    int64_t ends_s = node->hellos[node->hellos_n - 1].not_after_s; /* The last one is its own. */
    put_gauge(out, "certificate_expiry_timestamp_seconds", "When the certificate of this manager ends.",
              ends_s != 0 ? (double)ends_s : NAN);
}

static void put_moves(FILE *out, const struct tally_cluster *c)
{
    for (unsigned move = 0; move < TALLY_MOVES_N; move++) {
        for (enum fsm_plan_state s = PLAN_STATE_FINISHED; s < fsm_plan_state_count; s++) {
            put(out, "failover_total", LABELS("cluster", c->name, "kind", fsm_plan_kind_name(tally_kinds[move]),
                                              "result", fsm_plan_state_name(s)), (double)c->moves_n[move][s]);
        }
    }
}

static void put_plans(FILE *out, const struct fsm_state *state, const struct tally *t)
{
    put_family(out, "failover_total", "counter", "Plans that were to move the master, by their end.");
    for (unsigned i = 0; i < FSM_CLUSTERS_MAX; i++)
        if (state->clusters[i].used) put_moves(out, &t->clusters[i]);
    put_family(out, "failover_duration_seconds", "histogram",
               "The steps of finished plans. The phase total lasts until the new master is open.");
    for (unsigned move = 0; move < TALLY_MOVES_N; move++) {
        for (enum fsm_step step = fsm_step_none; step < fsm_step_count; step++) {
            if (step != fsm_step_none && t->steps[move][step].all_n == 0) continue;
            put_histogram(out, "failover_duration_seconds", fsm_plan_kind_name(tally_kinds[move]),
                          step == fsm_step_none ? "total" : fsm_step_name(step), &t->steps[move][step]);
        }
    }
    put_family(out, "fence_total", "counter", "How old masters were fenced.");
    for (enum fsm_fence f = fsm_fence_none; f < fsm_fence_count; f++) {
        const char *result = f == fsm_fence_none ? "failed" : f == FENCE_UNFENCED ? "skipped" : "confirmed";
        put(out, "fence_total", LABELS("method", fsm_fence_name(f), "result", result), (double)t->fences_n[f]);
    }
}

/* --- servers --- */

struct server {
    const struct report_cluster *c;
    uint8_t i;
    const struct view_observation *own;
    const struct view_facts *facts; /* Of this manager's last probe; NULL: that has failed. */
    const struct host_view *host;   /* NULL: no agent reports here. */
};

static double is_up(const struct server *s)
{
    return s->own->outcome == VIEW_NONE ? NAN : (double)(s->facts != NULL);
}

static double is_read_only(const struct server *s)
{
    return s->facts != NULL ? (double)s->facts->read_only : NAN;
}

static double lag_s(const struct server *s)
{
    if (s->facts != NULL && s->i == s->c->cluster->master) return 0;
    if (s->facts == NULL || s->facts->channels_n == 0 || s->facts->channels[0].lag_ms < 0) return NAN;
    return (double)s->facts->channels[0].lag_ms / 1000;
}

static double delay_s(const struct server *s)
{
    return s->facts != NULL && s->facts->channels_n > 0 ? (double)s->facts->channels[0].delay_s : NAN;
}

static double probe_s(const struct server *s)
{
    return s->facts != NULL ? (double)s->own->took_ms / 1000 : NAN;
}

static double transactions_n(const struct server *s)
{
    uint64_t n = s->facts != NULL ? position_lacks(s->c->cluster->flavour, "", s->facts->executed) : UINT64_MAX;
    return n != UINT64_MAX ? (double)n : NAN;
}

static double is_in_maintenance(const struct server *s)
{
    return fsm_window_runs(&s->c->cluster->servers[s->i].window) || fsm_window_runs(&s->c->cluster->window);
}

static double is_healthy(const struct server *s)
{
    char unused[REPORT_TEXT_SIZE];
    struct text t = TEXT_ON(unused);
    return text_equal(report_server_health(s->c, s->i, &t), "ok");
}

static double errant_n(const struct server *s)
{
    const struct report_cluster *c = s->c;
    return c->cluster->flavour != FLAVOUR_MYSQL ? NAN : (double)errant_count(c->state, c->cluster, c->view, s->i);
}

static double free_bytes(const struct server *s)
{
    return s->host != NULL && s->host->report.gauges.disk_bytes > 0 ? (double)s->host->report.gauges.free_bytes : NAN;
}

static double disk_bytes(const struct server *s)
{
    return s->host != NULL && s->host->report.gauges.disk_bytes > 0 ? (double)s->host->report.gauges.disk_bytes : NAN;
}

static double lease_s(const struct server *s)
{
    if (s->host == NULL || !s->host->report.has_vip) return NAN;
    int64_t left_ms = (int64_t)s->host->report.vip_left_ms - s->host->age_ms;
    return left_ms > 0 ? (double)left_ms / 1000 : 0;
}

static const struct {
    const char *name, *type;
    double (*value)(const struct server *s);
    bool is_of_leader;
    const char *help;
} server_metrics[] = {
    {"instance_up", "gauge", is_up, false, "1 when the server has answered the last probe of this manager."},
    {"instance_read_only", "gauge", is_read_only, false, "1 when the server is read-only."},
    {"instance_lag_seconds", "gauge", lag_s, false, "How far the server is behind its source."},
    {"instance_delay_seconds", "gauge", delay_s, false, "The lag that a delayed replica is meant to have."},
    {"instance_transactions_total", "counter", transactions_n, false, "The transactions in its GTID position."},
    {"instance_maintenance", "gauge", is_in_maintenance, false, "1 while the server or its cluster is in maintenance."},
    {"probe_duration_seconds", "gauge", probe_s, false, "How long the last probe took."},
    {"instance_healthy", "gauge", is_healthy, true, "1 when regent status shows the server as ok."},
    {"errant_transactions", "gauge", errant_n, true, "Transactions of a MySQL replica that its master never had."},
    {"instance_disk_free_bytes", "gauge", free_bytes, true, "Free space for its data, as its agent reports."},
    {"instance_disk_size_bytes", "gauge", disk_bytes, true, "The size of that file system."},
    {"lease_remaining_seconds", "gauge", lease_s, true, "For how long its host has the virtual IP without a renewal."},
};

static void put_server_metric(FILE *out, unsigned metric, const struct report_cluster *c)
{
    for (uint8_t i = 0; c->view != NULL && i < c->cluster->servers_n; i++) {
        const struct view_observation *own = evidence_self(c->view, i);
        const struct server s = {c, i, own, evidence_ok(c->cluster, own) ? &own->facts : NULL, c->input->hosts[i]};
        put(out, server_metrics[metric].name,
            LABELS("cluster", c->cluster->name, "server", c->cluster->servers[i].name),
            server_metrics[metric].value(&s));
    }
}

static void put_roles(FILE *out, const struct fsm_cluster *c)
{
    bool is_ndb = c->flavour == FLAVOUR_NDB;
    for (const struct fsm_server *s = c->servers; s < c->servers + c->servers_n; s++) {
        for (enum fsm_role role = is_ndb ? ROLE_SQL : ROLE_MASTER; role <= (is_ndb ? ROLE_SQL : ROLE_REPLICA); role++)
            put(out, "instance_role", LABELS("cluster", c->name, "server", s->name, "role", fsm_role_name(role)),
                s->role == role);
    }
}

static void put_servers(FILE *out, const struct seen *all, unsigned n, bool leads)
{
    for (unsigned m = 0; m < ARRAY_LEN(server_metrics); m++) {
        if (server_metrics[m].is_of_leader && !leads) continue;
        put_family(out, server_metrics[m].name, server_metrics[m].type, server_metrics[m].help);
        for (unsigned i = 0; i < n; i++) put_server_metric(out, m, &all[i].report);
    }
    put_family(out, "instance_role", "gauge", "1 for the role that the server has.");
    for (unsigned i = 0; i < n; i++) put_roles(out, all[i].report.cluster);
}

/* --- the leader's verdicts --- */

static void put_state(FILE *out, const struct report_cluster *c)
{
    char unused[REPORT_TEXT_SIZE];
    struct text t = TEXT_ON(unused);
    enum report_state now = report_cluster_state(c, &t);
    for (enum report_state s = 0; s <= REPORT_OK; s++)
        put(out, "cluster_state", LABELS("cluster", c->cluster->name, "state", report_state_name(s)), s == now);
}

static double takes_writes(const struct report_cluster *c)
{
    char unused[REPORT_TEXT_SIZE];
    struct text t = TEXT_ON(unused);
    return c->cluster->epoch == 0 ? NAN : (double)!causes_stop_writes(report_cluster_state(c, &t));
}

static void put_clusters(FILE *out, const struct seen *all, unsigned n)
{
    put_family(out, "cluster_state", "gauge", "1 for the state that regent status shows.");
    for (unsigned i = 0; i < n; i++) put_state(out, &all[i].report);
    put_family(out, "cluster_writable", "gauge", "0 when commits fail or hang. Not in maintenance.");
    for (unsigned i = 0; i < n; i++) {
        const struct report_cluster *c = &all[i].report;
        if (causes_are_judged(c)) put(out, "cluster_writable", LABELS("cluster", c->cluster->name), takes_writes(c));
    }
    put_family(out, "cluster_failover_possible", "gauge", "1 when the master would be replaced if it failed now.");
    for (unsigned i = 0; i < n; i++) {
        put(out, "cluster_failover_possible", LABELS("cluster", all[i].report.cluster->name),
            all[i].foresight.is_known ? (double)all[i].foresight.is_possible : NAN);
    }
    put_family(out, "cluster_lossless", "gauge", "1 when a failover loses no acknowledged write. Not for async.");
    for (unsigned i = 0; i < n; i++) {
        const struct fsm_cluster *c = all[i].report.cluster;
        const struct fsm_reign *reign = fsm_reign_current(c);
        bool is_lossless = reign != NULL && reign->lossless && all[i].report.broken == NULL;
        if (c->durability != DURABILITY_ASYNC) put(out, "cluster_lossless", LABELS("cluster", c->name), is_lossless);
    }
}

static void put_forecasts(FILE *out, const struct seen *all, unsigned n)
{
    put_family(out, "cluster_failover_forecast_seconds", "gauge", "How long writes would stop if the master died now.");
    for (const struct seen *s = all; s < all + n; s++) {
        if (!s->foresight.is_possible || s->foresight.forecast.outage_ms < 0) continue;
        put(out, "cluster_failover_forecast_seconds", LABELS("cluster", s->report.cluster->name),
            (double)s->foresight.forecast.outage_ms / 1000);
    }
    put_family(out, "cluster_failover_budget_seconds", "gauge", "The longest forecast that raises no alarm.");
    for (const struct seen *s = all; s < all + n; s++) {
        if (s->report.cluster->flavour == FLAVOUR_NDB) continue;
        put(out, "cluster_failover_budget_seconds", LABELS("cluster", s->report.cluster->name),
            fsm_failover_budget_ms(s->report.cluster->failover_budget_ms) / 1000.0);
    }
}

static double is_well(const struct channel_report *r)
{
    return r->is_well;
}

static double channel_lag_s(const struct channel_report *r)
{
    return r->lag_ms >= 0 ? (double)r->lag_ms / 1000 : NAN;
}

static void put_channels(FILE *out, const struct report_cluster *c, const char *name,
                         double (*value)(const struct channel_report *r))
{
    for (uint8_t i = 0; c->input != NULL && i < c->cluster->channels_n; i++) {
        const struct fsm_channel *channel = &c->cluster->channels[i];
        struct channel_report report;
        channel_report(c->input, channel, &report);
        put(out, name, LABELS("cluster", c->cluster->name, "channel", channel->spec.name), value(&report));
    }
}

static void put_rings(FILE *out, const struct seen *all, unsigned n)
{
    put_family(out, "channel_healthy", "gauge", "1 when the channel into this cluster is ok.");
    for (unsigned i = 0; i < n; i++) put_channels(out, &all[i].report, "channel_healthy", is_well);
    put_family(out, "channel_lag_seconds", "gauge", "How far this cluster is behind the source of that channel.");
    for (unsigned i = 0; i < n; i++) put_channels(out, &all[i].report, "channel_lag_seconds", channel_lag_s);
}

static void put_alarms(FILE *out, const struct alarms *alarms)
{
    const struct alarm *a;
    put_family(out, "alarm", "gauge", "1 for each open alarm.");
    for (unsigned i = 0; (a = alarms_at(alarms, i)) != NULL; i++) {
        put(out, "alarm", LABELS("severity", alarm_severity(a->cause), "cause", alarm_cause_name(a->cause), "cluster",
                                 a->cluster, "name", a->name), 1);
    }
}

void metrics_write(const struct answer_world *w, const struct tally *tally, const struct alarms *alarms, FILE *out)
{
    struct seen *all = calloc(FSM_CLUSTERS_MAX, sizeof *all);
    unsigned n = 0;
    MUST(all != NULL);
    for (const struct fsm_cluster *c = w->state->clusters; c < w->state->clusters + FSM_CLUSTERS_MAX; c++)
        if (c->used) seen_fill(w, c, &all[n++]);
    put_manager(out, w->node, tally);
    put_plans(out, w->state, tally);
    put_servers(out, all, n, w->node->established);
    if (w->node->established) {
        put_clusters(out, all, n);
        put_forecasts(out, all, n);
        put_rings(out, all, n);
        put_alarms(out, alarms);
    }
    free(all);
}
