/* The table of problems: PROBLEM(id, code, severity, alarm, runbook, title). Included several times.
 *
 * Programs compare the code, so it stays. 'alarm' is the cause that it raises when it lasts (manager/alarms/alarm.h).
 * 'runbook' is a heading of the runbook. The title is the subject of a mail. */

/* The cluster takes no writes. */
PROBLEM(MASTER_DOWN, "master_down", CRITICAL, NO_WRITES, "master-is-down", "master is down")
PROBLEM(MASTER_READ_ONLY, "master_read_only", CRITICAL, NO_WRITES, "master-is-down", "master is read-only")
PROBLEM(FAILOVER, "failover", CRITICAL, NO_WRITES, "failover-in-progress", "failover in progress")
PROBLEM(SWITCHOVER, "switchover", INFO, NO_WRITES, "failover-in-progress", "change of master in progress")
PROBLEM(PROMOTED, "promoted_by_hand", CRITICAL, NO_WRITES, "promoted-by-hand", "a server was promoted by hand")
PROBLEM(STALLED, "commits_stalled", CRITICAL, NO_WRITES, "commits-are-stalled", "commits are stalled")
PROBLEM(CANNOT_COMMIT, "master_cannot_commit", CRITICAL, NO_WRITES, "master-cannot-commit", "master cannot commit")
PROBLEM(DISK_FULL, "disk_full", CRITICAL, NO_WRITES, "disk-is-full", "disk of the master is full")
PROBLEM(NDB_DOWN, "ndb_down", CRITICAL, NO_WRITES, "ndb-cluster-is-down", "NDB cluster is down")
PROBLEM(LOST_TO_RING, "lost_to_ring", CRITICAL, NO_WRITES, "channel-is-broken", "cluster is lost to its ring")
PROBLEM(RESTORE, "restore", CRITICAL, NO_WRITES, "cluster-is-being-restored", "cluster is being restored")
PROBLEM(NO_WRITES, "no_writes", CRITICAL, NO_WRITES, "no-writes", "no writes")

/* It takes writes. */
PROBLEM(NO_VIP, "no_virtual_ip", CRITICAL, NO_WRITES, "no-writes", "master may lack the virtual IP")
PROBLEM(BINLOG_FAILED, "binlog_failed", CRITICAL, NO_WRITES, "binary-log-has-failed", "binary log has failed")
PROBLEM(INTERNAL_FAULT, "internal_fault", WARNING, AT_RISK, "internal-fault", "internal fault")
PROBLEM(PAUSED, "paused", WARNING, AT_RISK, "cluster-is-paused", "cluster is paused")
PROBLEM(BRAKE, "brake_set", WARNING, AT_RISK, "brake-is-set", "brake is set")
PROBLEM(UNCONFIRMED, "unconfirmed", WARNING, AT_RISK, "no-failover-possible", "settings are not confirmed")
PROBLEM(NO_FAILOVER, "no_failover", WARNING, AT_RISK, "no-failover-possible", "no safe failover possible")
PROBLEM(NO_CANDIDATE, "no_candidate", WARNING, AT_RISK, "rule-is-not-met", "rules leave no server to promote")
PROBLEM(RULE_NOT_MET, "rule_not_met", WARNING, DEGRADED, "rule-is-not-met", "zone or promotion rule is not met")
PROBLEM(UNPROTECTED, "unprotected", WARNING, AT_RISK, "writes-are-not-protected", "writes are not protected")
PROBLEM(NOT_REGISTERED, "not_registered", WARNING, DEGRADED, "cluster-is-degraded", "cluster is not registered")
PROBLEM(MASTER_SUSPECT, "master_suspect", WARNING, DEGRADED, "master-is-down", "master may be failing")
PROBLEM(DEGRADED, "degraded", WARNING, DEGRADED, "cluster-is-degraded", "cluster is degraded")
PROBLEM(SLOW_FAILOVER, "slow_failover", WARNING, FAILOVER_BUDGET, "failover-would-be-slow", "failover would be slow")
PROBLEM(CHANNEL, "channel", WARNING, CHANNEL, "channel-is-broken", "channel is broken or lags")
PROBLEM(CLUSTERS_DIFFER, "clusters_differ", WARNING, CHANNEL_DATA, "clusters-differ", "data of two clusters differs")
PROBLEM(SITE_FORKED, "site_forked", WARNING, DEGRADED, "standby-site-cannot-follow", "standby site is not checked yet")
PROBLEM(SITE_DIVERGED, "site_diverged", WARNING, DEGRADED, "standby-site-cannot-follow", "standby site needs a rebuild")
PROBLEM(SITE_COPY, "site_copy", INFO, DEGRADED, "standby-site-cannot-follow", "standby site is being copied")
PROBLEM(HOOK, "hook_failed", WARNING, HOOK, "hook-has-failed", "hook has failed")
PROBLEM(VERIFY, "verification_failed", WARNING, VERIFY, "verification-has-failed", "verification has failed")
PROBLEM(PASSWORD, "password_expires", WARNING, PASSWORD, "password-expires", "password expires")
PROBLEM(ROTATION, "rotation_unfinished", WARNING, NONE, "password-expires", "change of passwords is unfinished")
PROBLEM(AGENT_GROUP, "agent_lacks_manager", WARNING, NONE, "server-needs-attention", "agents do not know a manager")
PROBLEM(RESTART_HALTED, "restart_halted", WARNING, DEGRADED, "cluster-is-degraded", "rolling restart is halted")
PROBLEM(RESTART_STUCK, "restart_stuck", WARNING, DEGRADED, "cluster-is-degraded", "rolling restart does not advance")
PROBLEM(RESTART, "restart", INFO, NONE, "cluster-is-degraded", "rolling restart in progress")
PROBLEM(WATCHED, "watched", INFO, NONE, "cluster-is-only-watched", "cluster is only watched")
PROBLEM(MAINTENANCE, "maintenance", INFO, NONE, "cluster-is-degraded", "maintenance")

/* Its backups. */
PROBLEM(ARCHIVE_STOPPED, "archive_stopped", WARNING, ARCHIVE, "archive-is-behind", "binary log is not archived")
PROBLEM(ARCHIVE_LAG, "archive_lag", WARNING, ARCHIVE, "archive-is-behind", "archive is behind")
PROBLEM(ARCHIVE_GAP, "archive_gap", WARNING, ARCHIVE_GAP, "archive-has-a-gap", "archive has a gap")
PROBLEM(STORE_DAMAGED, "store_damaged", WARNING, STORE, "store-is-damaged", "store needs attention")
PROBLEM(BACKUP_FAILED, "backup_failed", WARNING, BACKUP, "backup-is-missing", "backup has failed")
PROBLEM(BACKUP_MISSING, "backup_missing", WARNING, BACKUP, "backup-is-missing", "backup is missing")
PROBLEM(PROOF_FAILED, "proof_failed", WARNING, PROOF, "backup-is-not-proven", "proof of a backup has failed")
PROBLEM(PROOF_OVERDUE, "proof_overdue", WARNING, PROOF, "backup-is-not-proven", "proof of a backup is overdue")

/* A standby site. */
PROBLEM(PRIMARY_SITE_DOWN, "primary_site_down", WARNING, CHANNEL, "primary-site-is-lost", "primary site is down")
PROBLEM(STANDBY_DOWN, "standby_down", WARNING, DEGRADED, "standby-site-needs-attention", "standby site does not follow")
PROBLEM(STANDBY_WRITTEN_TO, "standby_written_to", WARNING, SERVER, "standby-site-needs-attention",
        "standby site was written to")

/* One server. */
PROBLEM(MASTER_UNREAD, "master_unreachable", WARNING, SERVER, "master-is-down", "master does not answer")
PROBLEM(SERVER_DOWN, "server_down", WARNING, SERVER, "replica-is-down", "server is down")
PROBLEM(STOPPED, "replication_stopped", WARNING, SERVER, "replication-is-stopped", "replication stopped")
PROBLEM(OLD_MASTER, "old_master", WARNING, SERVER, "old-master-after-a-failover", "old master has not rejoined")
PROBLEM(QUARANTINED, "quarantined", WARNING, SERVER, "replica-is-quarantined", "replica is quarantined")
PROBLEM(DIFFERS, "data_differs", WARNING, SERVER, "data-differs", "data differs")
PROBLEM(WRITTEN_TO, "written_to", WARNING, SERVER, "server-needs-attention", "a client wrote on a replica")
PROBLEM(ATTENTION, "attention", WARNING, SERVER, "server-needs-attention", "server needs attention")
PROBLEM(AGENT, "agent", WARNING, NONE, "server-needs-attention", "agent needs attention")
PROBLEM(AGENT_DOWN, "agent_down", WARNING, AGENT, "server-needs-attention", "agent does not report")
PROBLEM(AGENT_CERTIFICATE, "agent_certificate", WARNING, AGENT_CERTIFICATE, "certificate-expires",
        "certificate of an agent expires")
PROBLEM(OPTIONS, "options_differ", WARNING, NONE, "server-needs-attention", "options are not as declared")
PROBLEM(SHARED_ACCOUNT, "shared_account", INFO, NONE, "server-needs-attention", "replica lacks its own account")
PROBLEM(LAG, "lag", WARNING, LAG, "replica-is-lagging", "replica is lagging")
PROBLEM(DISK_LOW, "disk_low", WARNING, DISK, "disk-is-full", "disk is nearly full")
PROBLEM(REBUILDING, "rebuilding", INFO, SERVER, "replica-is-quarantined", "rebuild in progress")
PROBLEM(LEAVING, "leaving", INFO, NONE, "cluster-is-degraded", "removal in progress")
PROBLEM(NOT_COMPARED, "not_compared", INFO, NONE, "data-differs", "data is not compared")

/* The managers. */
PROBLEM(NO_QUORUM, "no_quorum", CRITICAL, NO_LEADER, "no-quorum", "no quorum")
PROBLEM(MANAGER_DOWN, "manager_down", WARNING, MANAGER, "manager-is-down", "manager is down")
PROBLEM(MANAGER_FAULT, "manager_fault", WARNING, MANAGER, "manager-is-down", "manager needs attention")
PROBLEM(ALARM_HOOK, "alarm_hook_failed", WARNING, NONE, "hook-has-failed", "alarm was not sent")
PROBLEM(GROUP_FAULT, "group_fault", WARNING, MANAGER, "internal-fault", "internal fault")
PROBLEM(CERTIFICATE, "certificate_expires", WARNING, CERTIFICATE, "certificate-expires", "certificate expires")

#undef PROBLEM
