/* Metrics: metrics.h. */
#include "manager/alarms/metrics.h"

#include <math.h>
#include <stdlib.h>

#include "fsm/restore.h"
#include "manager/alarms/causes.h"
#include "manager/alarms/metric_table.h"
#include "manager/ops/seen.h"
#include "model/position.h"
#include "plan/backups.h"
#include "plan/channels.h"
#include "plan/errant.h"
#include "plan/evidence.h"

#define LIST(...) {__VA_ARGS__}
#define ROW(name, type, scope, labels, help) {"regent_" #name, #type, scope, LIST labels, help},
const struct metric_row metric_table[METRICS_N] = {METRICS(ROW)};

/* --- the format --- */

/* The values of a metric's labels, in the order of the table. */
#define LABELS(...) ((const char *const[METRIC_LABELS_MAX]){__VA_ARGS__})
#define NO_LABELS LABELS(NULL)

static void put_family(FILE *out, enum metric m)
{
    const struct metric_row *row = &metric_table[m];
    fprintf(out, "# HELP %s %s\n# TYPE %s %s\n", row->name, row->help, row->name, row->type);
}

/* Versions come from servers and peers: any bytes. */
static void put_escaped(FILE *out, const char *s)
{
    for (; *s != '\0'; s++) {
        if (*s == '"' || *s == '\\') fputc('\\', out);
        fputc(*s >= ' ' && *s <= '~' ? *s : '?', out);
    }
}

/* The beginning of a line, up to its value. 'bound': that of a histogram's bucket, else NULL. */
static void put_series(FILE *out, enum metric m, const char *suffix, const char *bound, const char *const *labels)
{
    const struct metric_row *row = &metric_table[m];
    bool has_label = bound != NULL;
    fprintf(out, "%s%s", row->name, suffix);
    if (bound != NULL) fprintf(out, "{le=\"%s\"", bound);
    for (unsigned i = 0; row->labels[i] != NULL; i++) {
        MUST(labels[i] != NULL);
        fprintf(out, "%c%s=\"", has_label ? ',' : '{', row->labels[i]);
        put_escaped(out, labels[i]);
        fputc('"', out);
        has_label = true;
    }
    if (has_label) fputc('}', out);
}

static void put_value(FILE *out, double value)
{
    fprintf(out, " %.15g\n", value);
}

/* A value that is NAN is left out. */
static void put(FILE *out, enum metric m, const char *const *labels, double value)
{
    if (isnan(value)) return;
    put_series(out, m, "", NULL, labels);
    put_value(out, value);
}

static void put_gauge(FILE *out, enum metric m, double value)
{
    put_family(out, m);
    put(out, m, NO_LABELS, value);
}

static void put_histogram(FILE *out, enum metric m, const char *const *labels, const struct tally_histogram *h)
{
    for (unsigned i = 0; i < TALLY_BUCKETS_N; i++) {
        char bound[24];
        (void)snprintf(bound, sizeof bound, "%g", (double)tally_bounds_us[i] / 1e6);
        put_series(out, m, "_bucket", bound, labels);
        put_value(out, (double)h->at_most_n[i]);
    }
    put_series(out, m, "_bucket", "+Inf", labels);
    put_value(out, (double)h->all_n);
    put_series(out, m, "_sum", NULL, labels);
    put_value(out, (double)h->sum_us / 1e6);
    put_series(out, m, "_count", NULL, labels);
    put_value(out, (double)h->all_n);
}

/* --- the manager --- */

static void put_manager(FILE *out, const struct report_node *node, const struct tally *t)
{
    put_family(out, METRIC_build_info);
    put(out, METRIC_build_info, LABELS(REGENT_VERSION, node->name), 1);
    put_gauge(out, METRIC_raft_is_leader, node->established);
    put_gauge(out, METRIC_raft_has_leader, node->leader_id != 0);
    put_gauge(out, METRIC_raft_term, (double)node->term);
    put_gauge(out, METRIC_raft_commit_index, (double)node->commit_index);
    put_gauge(out, METRIC_raft_apply_index, (double)node->index);
    put_family(out, METRIC_raft_apply_duration_seconds);
    put_histogram(out, METRIC_raft_apply_duration_seconds, NO_LABELS, &t->commits);
    put_gauge(out, METRIC_loop_stall_seconds_max,
              (double)(t->stalls_us[0] > t->stalls_us[1] ? t->stalls_us[0] : t->stalls_us[1]) / 1e6);
    int64_t ends_s = node->hellos[node->hellos_n - 1].not_after_s; /* The last one is its own. */
    put_gauge(out, METRIC_certificate_expiry_timestamp_seconds, ends_s != 0 ? (double)ends_s : NAN);
}

static void put_moves(FILE *out, const struct tally_cluster *c)
{
    for (unsigned move = 0; move < TALLY_MOVES_N; move++) {
        for (enum fsm_plan_state s = PLAN_STATE_FINISHED; s < fsm_plan_state_count; s++) {
            put(out, METRIC_failover_total,
                LABELS(c->name, fsm_plan_kind_name(tally_kinds[move]), fsm_plan_state_name(s)),
                (double)c->moves_n[move][s]);
        }
    }
}

static void put_plans(FILE *out, const struct fsm_state *state, const struct tally *t)
{
    put_family(out, METRIC_failover_total);
    for (unsigned i = 0; i < FSM_CLUSTERS_MAX; i++)
        if (state->clusters[i].used) put_moves(out, &t->clusters[i]);
    put_family(out, METRIC_failover_duration_seconds);
    for (unsigned move = 0; move < TALLY_MOVES_N; move++) {
        for (enum fsm_step step = fsm_step_none; step < fsm_step_count; step++) {
            if (step != fsm_step_none && t->steps[move][step].all_n == 0) continue;
            const char *phase = step == fsm_step_none ? "total" : fsm_step_name(step);
            put_histogram(out, METRIC_failover_duration_seconds, LABELS(fsm_plan_kind_name(tally_kinds[move]), phase),
                          &t->steps[move][step]);
        }
    }
    put_family(out, METRIC_fence_total);
    for (enum fsm_fence f = fsm_fence_none; f < fsm_fence_count; f++) {
        const char *result = f == fsm_fence_none ? "failed" : f == FENCE_UNFENCED ? "skipped" : "confirmed";
        put(out, METRIC_fence_total, LABELS(fsm_fence_name(f), result), (double)t->fences_n[f]);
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
    if (c->cluster->watch_only) return NAN;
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
    enum metric id;
    double (*value)(const struct server *s);
} server_metrics[] = {
    {METRIC_instance_up, is_up},
    {METRIC_instance_read_only, is_read_only},
    {METRIC_instance_lag_seconds, lag_s},
    {METRIC_instance_delay_seconds, delay_s},
    {METRIC_instance_transactions_total, transactions_n},
    {METRIC_instance_maintenance, is_in_maintenance},
    {METRIC_probe_duration_seconds, probe_s},
    {METRIC_instance_healthy, is_healthy},
    {METRIC_errant_transactions, errant_n},
    {METRIC_instance_disk_free_bytes, free_bytes},
    {METRIC_instance_disk_size_bytes, disk_bytes},
    {METRIC_lease_remaining_seconds, lease_s},
};

static void put_server_metric(FILE *out, unsigned metric, const struct report_cluster *c)
{
    for (uint8_t i = 0; c->view != NULL && i < c->cluster->servers_n; i++) {
        const struct view_observation *own = evidence_self(c->view, i);
        const struct server s = {c, i, own, evidence_ok(c->cluster, own) ? &own->facts : NULL, c->input->hosts[i]};
        put(out, server_metrics[metric].id, LABELS(c->cluster->name, c->cluster->servers[i].name),
            server_metrics[metric].value(&s));
    }
}

static void put_roles(FILE *out, const struct fsm_cluster *c)
{
    bool is_ndb = c->flavour == FLAVOUR_NDB;
    for (const struct fsm_server *s = c->servers; s < c->servers + c->servers_n; s++) {
        for (enum fsm_role role = is_ndb ? ROLE_SQL : ROLE_MASTER; role <= (is_ndb ? ROLE_SQL : ROLE_REPLICA); role++)
            put(out, METRIC_instance_role, LABELS(c->name, s->name, fsm_role_name(role)), s->role == role);
    }
}

static void put_servers(FILE *out, const struct seen *all, unsigned n, bool leads)
{
    for (unsigned m = 0; m < ARRAY_LEN(server_metrics); m++) {
        if (metric_table[server_metrics[m].id].scope == ON_LEADER && !leads) continue;
        put_family(out, server_metrics[m].id);
        for (unsigned i = 0; i < n; i++) put_server_metric(out, m, &all[i].report);
    }
    put_family(out, METRIC_instance_role);
    for (unsigned i = 0; i < n; i++) put_roles(out, all[i].report.cluster);
}

/* --- the leader's verdicts --- */

static void put_state(FILE *out, const struct report_cluster *c)
{
    char unused[REPORT_TEXT_SIZE];
    struct text t = TEXT_ON(unused);
    enum report_state now = report_cluster_state(c, &t);
    for (enum report_state s = 0; s <= REPORT_OK; s++)
        put(out, METRIC_cluster_state, LABELS(c->cluster->name, report_state_name(s)), s == now);
}

static double takes_writes(const struct report_cluster *c)
{
    char unused[REPORT_TEXT_SIZE];
    struct text t = TEXT_ON(unused);
    if (fsm_site_is_standby(c->cluster)) return NAN;
    if (fsm_is_restoring(c->cluster) && c->cluster->epoch == 0) return 0;
    if (!fsm_cluster_is_managed(c->cluster) && !c->cluster->watch_only) return NAN;
    return (double)!causes_stop_writes(report_cluster_state(c, &t));
}

static void put_clusters(FILE *out, const struct seen *all, unsigned n)
{
    put_family(out, METRIC_cluster_state);
    for (unsigned i = 0; i < n; i++) put_state(out, &all[i].report);
    put_family(out, METRIC_cluster_writable);
    for (unsigned i = 0; i < n; i++) {
        const struct report_cluster *c = &all[i].report;
        if (causes_are_judged(c)) put(out, METRIC_cluster_writable, LABELS(c->cluster->name), takes_writes(c));
    }
    put_family(out, METRIC_cluster_standby);
    for (unsigned i = 0; i < n; i++) {
        const struct fsm_cluster *c = all[i].report.cluster;
        if (fsm_site_is_in_set(c)) put(out, METRIC_cluster_standby, LABELS(c->name), fsm_site_is_standby(c));
    }
    put_family(out, METRIC_cluster_watch_only);
    for (unsigned i = 0; i < n; i++) {
        put(out, METRIC_cluster_watch_only, LABELS(all[i].report.cluster->name), all[i].report.cluster->watch_only);
    }
    put_family(out, METRIC_cluster_failover_possible);
    for (unsigned i = 0; i < n; i++) {
        put(out, METRIC_cluster_failover_possible, LABELS(all[i].report.cluster->name),
            all[i].foresight.is_known ? (double)all[i].foresight.is_possible : NAN);
    }
    put_family(out, METRIC_cluster_lossless);
    for (unsigned i = 0; i < n; i++) {
        const struct fsm_cluster *c = all[i].report.cluster;
        const struct fsm_reign *reign = fsm_reign_current(c);
        bool is_lossless = reign != NULL && reign->lossless && all[i].report.broken == NULL;
        if (c->durability != DURABILITY_ASYNC) put(out, METRIC_cluster_lossless, LABELS(c->name), is_lossless);
    }
}

static void put_forecasts(FILE *out, const struct seen *all, unsigned n)
{
    put_family(out, METRIC_cluster_failover_forecast_seconds);
    for (const struct seen *s = all; s < all + n; s++) {
        if (!s->foresight.is_possible || s->foresight.forecast.outage_ms < 0) continue;
        put(out, METRIC_cluster_failover_forecast_seconds, LABELS(s->report.cluster->name),
            (double)s->foresight.forecast.outage_ms / 1000);
    }
    put_family(out, METRIC_cluster_failover_budget_seconds);
    for (const struct seen *s = all; s < all + n; s++) {
        if (s->report.cluster->flavour == FLAVOUR_NDB) continue;
        put(out, METRIC_cluster_failover_budget_seconds, LABELS(s->report.cluster->name),
            fsm_failover_budget_ms(s->report.cluster->failover_budget_ms) / 1000.0);
    }
}

static double archive_value(const struct host_archive *a, enum metric m)
{
    if (m == METRIC_backup_recoverable_from_timestamp_seconds) return (double)a->from.us / 1e6;
    if (m == METRIC_backup_recoverable_to_timestamp_seconds) return a->from.us != 0 ? (double)a->to.us / 1e6 : 0;
    if (m == METRIC_backup_taken_timestamp_seconds) return (double)a->backed_up.us / 1e6;
    if (m == METRIC_backup_proven_timestamp_seconds) return (double)a->proven.us / 1e6;
    if (m == METRIC_backup_restore_duration_seconds) return a->proven.us != 0 ? (double)a->restore_ms / 1000 : NAN;
    MUST(m == METRIC_archive_lag_seconds);
    return a->to.us != 0 ? (double)a->lag_ms / 1000 : NAN;
}

static void put_archives(FILE *out, const struct seen *all, unsigned n)
{
    for (enum metric m = METRIC_backup_recoverable_from_timestamp_seconds; m <= METRIC_archive_lag_seconds; m++) {
        put_family(out, m);
        for (const struct seen *s = all; s < all + n; s++) {
            const struct host_archive *a = s->report.input != NULL ? backups_archive(s->report.input) : NULL;
            if (a != NULL) put(out, m, LABELS(s->report.cluster->name), archive_value(a, m));
        }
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

static void put_channels(FILE *out, const struct report_cluster *c, enum metric m,
                         double (*value)(const struct channel_report *r))
{
    for (uint8_t i = 0; c->input != NULL && i < c->cluster->channels_n; i++) {
        const struct fsm_channel *channel = &c->cluster->channels[i];
        struct channel_report report;
        channel_report(c->input, channel, &report);
        put(out, m, LABELS(c->cluster->name, channel->spec.name), value(&report));
    }
}

static void put_rings(FILE *out, const struct seen *all, unsigned n)
{
    put_family(out, METRIC_channel_healthy);
    for (unsigned i = 0; i < n; i++) put_channels(out, &all[i].report, METRIC_channel_healthy, is_well);
    put_family(out, METRIC_channel_lag_seconds);
    for (unsigned i = 0; i < n; i++) put_channels(out, &all[i].report, METRIC_channel_lag_seconds, channel_lag_s);
}

static void put_alarms(FILE *out, const struct alarms *alarms)
{
    const struct alarm *a;
    put_family(out, METRIC_alarm);
    for (unsigned i = 0; (a = alarms_at(alarms, i)) != NULL; i++) {
        put(out, METRIC_alarm, LABELS(alarm_severity(a->cause), alarm_cause_name(a->cause), a->cluster, a->name), 1);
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
        put_archives(out, all, n);
        put_rings(out, all, n);
        put_alarms(out, alarms);
    }
    free(all);
}
