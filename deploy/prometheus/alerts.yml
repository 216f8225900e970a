# Alerts for Regent. All managers are scraped, and a rule folds them into one alert, which stays when the leader changes.

groups:
  - name: regent-managers
    rules:
      - alert: RegentNoLeader
        expr: max by (job) (up{job=~"regent.*"}) unless on (job) (regent_raft_is_leader == 1)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The managers of {{ $labels.job }} have no leader, so no master is replaced"
          action: "Start a majority of the managers, or repair the network between them."
          runbook: "docs/operate/runbook.md#no-quorum"
      - alert: RegentManagerDown
        expr: up{job=~"regent.*"} == 0 or regent_raft_has_leader == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The manager at {{ $labels.instance }} is down, or cut off from the others"
          action: "See regent member list, and the journal of regentd there."
          runbook: "docs/operate/runbook.md#manager-is-down"
      - alert: RegentManagerStalls
        expr: regent_loop_stall_seconds_max > 0.5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The manager at {{ $labels.instance }} stalls, so failovers are late"
          action: "Check its host for swapping and for a lack of CPU."
          runbook: "docs/operate/runbook.md#manager-is-down"
      - alert: RegentCertificateEnds
        expr: regent_certificate_expiry_timestamp_seconds - time() < 30 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The certificate of the manager at {{ $labels.instance }} expires within 30 days"
          action: "Run regent pki refresh on the host of the CA."
          runbook: "docs/operate/runbook.md#certificate-expires"

  - name: regent-clusters
    rules:
      - alert: RegentNoWrites
        # The alarm also covers a writable master that lacks the virtual IP.
        expr: >-
          max by (job, cluster) (regent_cluster_writable) == 0
          or max by (job, cluster) (regent_alarm{cause="no_writes"}) == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "The cluster {{ $labels.cluster }} takes no writes"
          action: "See regent status {{ $labels.cluster }}."
          runbook: "docs/operate/runbook.md#no-writes"
      - alert: RegentMasterReplaced
        expr: >
          max by (job, cluster) (increase(regent_failover_total{kind="failover", result="finished"}[10m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "The master of {{ $labels.cluster }} was replaced"
          action: "See regent events {{ $labels.cluster }} for the cause."
          runbook: "docs/operate/runbook.md#old-master-after-a-failover"
      - alert: RegentNoFailover
        expr: >-
          max by (job, cluster) (regent_cluster_failover_possible) == 0
          unless on (job, cluster) regent_cluster_watch_only == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The master of {{ $labels.cluster }} would not be replaced if it failed now"
          action: "See regent status {{ $labels.cluster }}."
          runbook: "docs/operate/runbook.md#no-failover-possible"
      - alert: RegentSlowFailover
        # The alarm also covers a stalled SQL thread, for which there is no forecast.
        expr: max by (job, cluster) (regent_alarm{cause="failover_budget"}) == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "A failover of {{ $labels.cluster }} would take longer than its failover_budget"
          action: "Pause batch jobs; regent status {{ $labels.cluster }} names the replica with the backlog."
          runbook: "docs/operate/runbook.md#failover-would-be-slow"
      - alert: RegentNotLossless
        expr: >-
          max by (job, cluster) (regent_cluster_lossless) == 0
          unless on (job, cluster) regent_cluster_watch_only == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "A failover of {{ $labels.cluster }} may lose acknowledged writes"
          action: "Bring a replica back; see regent status {{ $labels.cluster }}."
          runbook: "docs/operate/runbook.md#writes-are-not-protected"
      - alert: RegentBackupsAtRisk
        expr: max by (job, cluster, cause) (regent_alarm{cause=~"archive|archive_gap|store|backup|backup_proof"}) == 1
        labels: {severity: warning}
        annotations:
          summary: "The backups of {{ $labels.cluster }} have the alarm {{ $labels.cause }}"
          action: "See regent status {{ $labels.cluster }}."
          runbook: "docs/operate/runbook.md#index"
      - alert: RegentChannelUnhealthy
        expr: max by (job, cluster, channel) (regent_channel_healthy) == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The channel {{ $labels.channel }} into {{ $labels.cluster }} has a problem"
          action: "See regent ring status."
          runbook: "docs/operate/runbook.md#channel-is-broken"
      - alert: RegentOtherAlarm
        expr: >-
          max by (job, cluster, cause)
          (regent_alarm{cause=~"agent|agent_certificate|channel_data|degraded|verify|password|hook|manager"}) == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Regent has the alarm {{ $labels.cause }} {{ $labels.cluster }}"
          action: "See regent alarm list."
          runbook: "docs/operate/runbook.md#index"

  - name: regent-servers
    rules:
      - alert: RegentServerUnhealthy
        expr: >
          max by (job, cluster, server) (regent_instance_healthy) == 0
          unless on (job, cluster, server) regent_instance_maintenance == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The server {{ $labels.server }} of {{ $labels.cluster }} has a problem"
          action: "See regent status {{ $labels.cluster }}."
          runbook: "docs/operate/runbook.md#server-needs-attention"
      - alert: RegentReplicaLags
        expr: min by (job, cluster, server) (regent_instance_lag_seconds - regent_instance_delay_seconds) > 300
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The replica {{ $labels.server }} of {{ $labels.cluster }} is more than 5 minutes behind"
          action: "SHOW PROCESSLIST there shows what its SQL thread does."
          runbook: "docs/operate/runbook.md#replica-is-lagging"
      - alert: RegentErrantTransactions
        expr: max by (job, cluster, server) (regent_errant_transactions) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The replica {{ $labels.server }} of {{ $labels.cluster }} has transactions of its own"
          action: "regent explain {{ $labels.cluster }} lists them, and the ways out."
          runbook: "docs/operate/runbook.md#replica-is-quarantined"
      - alert: RegentDiskFills
        expr: min by (job, cluster, server) (regent_instance_disk_free_bytes / regent_instance_disk_size_bytes) < 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.server }} of {{ $labels.cluster }} has less than 10 % free"
          action: "Add space, or delete files that are not the server's."
          runbook: "docs/operate/runbook.md#disk-is-full"
