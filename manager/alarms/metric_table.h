/* The table of the metrics. `make docs` writes docs/reference/metrics.md from it. */
#ifndef REGENT_MANAGER_ALARMS_METRIC_TABLE_H
#define REGENT_MANAGER_ALARMS_METRIC_TABLE_H

#define METRIC_LABELS_MAX 4

/* Every manager has its own probes and counters. Verdicts need the probes of all, so only the leader has those. */
enum metric_scope { ON_EACH, ON_LEADER };

/* X(name without "regent_", type, scope, (labels), help) */
#define METRICS(X) \
    X(build_info, gauge, ON_EACH, ("version", "manager"), "This manager's version and name.") \
    X(raft_is_leader, gauge, ON_EACH, (NULL), "1 on the leader.") \
    X(raft_has_leader, gauge, ON_EACH, (NULL), "1 while it knows a leader.") \
    X(raft_term, gauge, ON_EACH, (NULL), "The current term.") \
    X(raft_commit_index, gauge, ON_EACH, (NULL), "The last entry committed.") \
    X(raft_apply_index, gauge, ON_EACH, (NULL), "The last entry applied.") \
    X(raft_apply_duration_seconds, histogram, ON_EACH, (NULL), "From a proposal until it is applied.") \
    X(loop_stall_seconds_max, gauge, ON_EACH, (NULL), \
      "The longest delay of the event loop in the last one to two minutes.") \
    X(certificate_expiry_timestamp_seconds, gauge, ON_EACH, (NULL), "When this manager's certificate ends.") \
    X(failover_total, counter, ON_EACH, ("cluster", "kind", "result"), \
      "Plans to move the master, since this manager started.") \
    X(failover_duration_seconds, histogram, ON_EACH, ("kind", "phase"), \
      "Each step; total lasts until the new master is writable, without detection and hooks.") \
    X(fence_total, counter, ON_EACH, ("method", "result"), "How old masters were fenced.") \
    X(instance_up, gauge, ON_EACH, ("cluster", "server"), "1 when it answered the last probe.") \
    X(instance_role, gauge, ON_EACH, ("cluster", "server", "role"), "1 for its role.") \
    X(instance_read_only, gauge, ON_EACH, ("cluster", "server"), "1 when it is read-only.") \
    X(instance_lag_seconds, gauge, ON_EACH, ("cluster", "server"), "How far it is behind its source.") \
    X(instance_delay_seconds, gauge, ON_EACH, ("cluster", "server"), "The intended lag of a delayed replica.") \
    X(instance_transactions_total, counter, ON_EACH, ("cluster", "server"), "The transactions in its GTID position.") \
    X(instance_maintenance, gauge, ON_EACH, ("cluster", "server"), "1 while it or its cluster is in maintenance.") \
    X(probe_duration_seconds, gauge, ON_EACH, ("cluster", "server"), "How long the last probe took.") \
    X(instance_healthy, gauge, ON_LEADER, ("cluster", "server"), "1 when regent status shows it as ok.") \
    X(errant_transactions, gauge, ON_LEADER, ("cluster", "server"), \
      "Transactions of a MySQL replica that its master never had.") \
    X(instance_disk_free_bytes, gauge, ON_LEADER, ("cluster", "server"), "Free space for its data; needs an agent.") \
    X(instance_disk_size_bytes, gauge, ON_LEADER, ("cluster", "server"), "The size of that file system.") \
    X(lease_remaining_seconds, gauge, ON_LEADER, ("cluster", "server"), \
      "The lifetime left of the virtual IP on its host.") \
    X(cluster_state, gauge, ON_LEADER, ("cluster", "state"), "1 for the state that regent status shows.") \
    X(cluster_writable, gauge, ON_LEADER, ("cluster"), \
      "0 when commits fail or hang. Absent in maintenance, and for a standby site.") \
    X(cluster_standby, gauge, ON_LEADER, ("cluster"), "1 for a standby site, 0 for its primary site.") \
    X(cluster_watch_only, gauge, ON_LEADER, ("cluster"), "1 when Regent only watches it, and does not protect it.") \
    X(cluster_failover_possible, gauge, ON_LEADER, ("cluster"), \
      "1 when the master would be replaced if it failed now.") \
    X(cluster_lossless, gauge, ON_LEADER, ("cluster"), \
      "1 when a failover loses no acknowledged write. Absent for async.") \
    X(cluster_failover_forecast_seconds, gauge, ON_LEADER, ("cluster"), \
      "How long writes would stop if the master died now.") \
    X(cluster_failover_budget_seconds, gauge, ON_LEADER, ("cluster"), "The longest forecast that raises no alarm.") \
    X(backup_recoverable_from_timestamp_seconds, gauge, ON_LEADER, ("cluster"), \
      "The earliest moment that a restore reaches; 0: none.") \
    X(backup_recoverable_to_timestamp_seconds, gauge, ON_LEADER, ("cluster"), \
      "The latest moment that a restore reaches; 0: none.") \
    X(backup_taken_timestamp_seconds, gauge, ON_LEADER, ("cluster"), "The newest backup in the store; 0: none.") \
    X(backup_proven_timestamp_seconds, gauge, ON_LEADER, ("cluster"), "When a backup was last proven; 0: never.") \
    X(backup_restore_duration_seconds, gauge, ON_LEADER, ("cluster"), "How long the restore of that proof took.") \
    X(archive_lag_seconds, gauge, ON_LEADER, ("cluster"), "How far the archived binary log is behind.") \
    X(channel_healthy, gauge, ON_LEADER, ("cluster", "channel"), "1 when the channel into this cluster is ok.") \
    X(channel_lag_seconds, gauge, ON_LEADER, ("cluster", "channel"), \
      "How far this cluster is behind that channel's source, or the source behind its own master.") \
    X(alarm, gauge, ON_LEADER, ("severity", "cause", "cluster", "name"), "1 for each open alarm.")

#define METRIC_ID(name, ...) METRIC_##name,
enum metric { METRICS(METRIC_ID) METRICS_N };

struct metric_row {
    const char *name, *type;
    enum metric_scope scope;
    const char *labels[METRIC_LABELS_MAX + 1]; /* NULL ends them. */
    const char *help;
};

extern const struct metric_row metric_table[METRICS_N];

#endif
