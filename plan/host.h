/* Between the leader and the agent of one server: its report, and its order. PURE data.
 *
 * Like observations, reports are not replicated. An order is made of the committed state alone, and is sent again and
 * again; the agent does the step of each token once. */
#ifndef REGENT_PLAN_HOST_H
#define REGENT_PLAN_HOST_H

#include "fsm/job.h"
#include "model/view.h"
#include "plan/traffic.h"

enum { HOST_BACKUPS_MAX = 32, HOST_PROGRAMS_MAX = 16, HOST_PASSWORD_SIZE = 256, HOST_ACCOUNTS_SIZE = 2048 };

struct host_backup {
    char name[FSM_NAME_SIZE];
    struct wall time;
    uint64_t bytes;
    bool is_proven; /* Only one in the store can be. */
    bool has_failed_proof;
};

/* What the store has of a cluster. Only the agent that archives reports it. */
struct host_archive {
    bool is_read;         /* Else only 'problem' is known. */
    struct wall from, to; /* A restore reaches each moment between them. 'from' is 0 while no backup leads to 'to'. */
    uint64_t lag_ms;
    bool has_gap;         /* Transactions are missing between the newest backup and 'to'. */
    struct wall backed_up; /* The time of the newest backup that leads to 'to'. */
    uint32_t release;      /* host_release() of that backup; 0: not known. */
    struct wall proven;    /* When a proof last passed, */
    uint64_t restore_ms;   /* and how long its restore took. */
    char problem[FSM_TEXT_SIZE]; /* Why the binary log is not archived now. */
    char damage[FSM_TEXT_SIZE];  /* Names a file that is damaged or missing, or says why retention fails. */
    uint32_t backups_n;
    struct host_backup backups[HOST_BACKUPS_MAX]; /* The newest, first. */
};

/* Files and offsets, for `regent repl-status`, and where the applier has failed. Read only while an order asks
 * for them. */
struct host_positions {
    char log[FSM_NAME_SIZE]; /* Its own binary log; empty: not read. */
    uint64_t log_pos;
    char source_log[FSM_NAME_SIZE];
    uint64_t received_pos, executed_pos;
    uint64_t age_ms;                  /* From the beginning of their reading to the report. Older agents send 0. */
    bool is_error_read;               /* The applier has an error, and 'memory_table' is known. */
    char memory_table[FSM_TEXT_SIZE]; /* Empty: the error is not about the rows of such a table. */
};

/* Measured apart from the agent's loop, because a disk may hang. */
struct host_gauges {
    uint64_t free_bytes, disk_bytes; /* Of the data directory's file system; 0: not measured. */
    uint64_t data_bytes;             /* Without binary and relay logs. */
    uint64_t sync_us;                /* Of the last small write there, or so far of one that hangs. */
    bool has_data;                   /* It has a database of users. */
    bool is_empty;                   /* It was found to have none. Both are false before the first look. */
    bool ends_by_kill;               /* Its unit has KillSignal=SIGKILL and Restart=no. */
    uint32_t server_id;              /* By its option files; 0: they have none. */
    char problem[FSM_TEXT_SIZE];     /* With its unit or its option files, and what to do. */
    struct host_positions positions;
    uint32_t backups_n;
    struct host_backup backups[HOST_BACKUPS_MAX]; /* The newest, first. */
};

struct host_progress {
    uint64_t done_bytes, total_bytes;
    uint64_t left_s; /* 0: not known. */
    bool awaits_comparison; /* PROVE: the restored backup replicates. */
};

/* For a dry run: would the agent restore this backup, or set these options? A question is no job, and is not
 * committed. */
struct host_question {
    uint64_t id; /* 0: none. */
    char backup[FSM_NAME_SIZE];
    uint32_t flags, server_id; /* As the job would have them. */
    struct fsm_target restore_to;
    bool is_about_options;
    char options[FSM_OPTIONS_SIZE];
};

enum { HOST_OUTCOME_SIZE = 4096 }; /* The fullest report has to fit into AGENT_MESSAGE_MAX. */

struct host_answer {
    uint64_t question;
    bool is_refused;
    char text[FSM_TEXT_SIZE]; /* The refusal, or why it is not known; empty: it would, and the backup can catch up. */
    char outcome[HOST_OUTCOME_SIZE]; /* What it would restore from the store, or a line for each changed option. */
    bool needs_restart;
};

/* TRIAL: the list is that of a running change. UNDO: that change has failed, and the list is the declared one. */
enum host_options_phase { HOST_OPTIONS_DECLARED, HOST_OPTIONS_TRIAL, HOST_OPTIONS_UNDO, HOST_OPTIONS_PHASES_N };

enum { HOST_OPTIONS_SET_MS = 600000 }; /* For one SET GLOBAL, which may resize a buffer pool. */

/* The options that a server is to have (fsm/options_list.h). */
struct host_options_order {
    uint64_t change; /* The last one in which it has had its turn. */
    enum host_options_phase phase;
    char list[FSM_OPTIONS_SIZE];
    uint64_t question; /* About the list 'asked'; 0: none. */
    char asked[FSM_OPTIONS_SIZE];
};

/* What an agent has found after it has carried out that order. */
struct host_options {
    bool is_known;
    uint64_t change;
    enum host_options_phase phase;
    bool has_failed; /* Only a trial can. */
    bool needs_restart;
    char text[FSM_TEXT_SIZE]; /* What has failed, or differs. */
};

/* By these the leader chooses the agent that archives (plan/archiver.h). A failure is reported for a while longer. */
struct host_archiver {
    bool runs, is_failing;
    uint64_t running_ms, failing_ms;
    uint64_t lacks;      /* Its server cannot continue the archive, whose end has this hash; else 0. */
    uint64_t branches_n; /* Of the cluster's history, when the archive's last timeline began. */
};

struct host_report {
    char cluster[FSM_NAME_SIZE];
    char server[FSM_NAME_SIZE];
    char program[FSM_NAME_SIZE];     /* The agent's version. */
    char version[VIEW_VERSION_SIZE]; /* Of the installed mysqld. */
    char unit[FSM_NAME_SIZE];        /* Empty: the agent runs mysqld itself. */
    char option_file[FSM_PATH_SIZE];
    struct wall time;
    bool is_running;  /* There is a process of mysqld. */
    bool may_rebuild; /* Without an operator's command. */
    char package_problem[FSM_TEXT_SIZE]; /* Why it is to get no job now: its package, or its disk; empty: it may. */
    bool has_vip;         /* It is to hold a virtual IP while its server takes the writes, */
    uint32_t vip_left_ms; /* and holds it for so long, unless it renews it. */
    bool can_reject;       /* Connections to a silent master (plan/reject.h). */
    uint64_t reject_token; /* Of the last failover for which it has done that, or has tried to. */
    uint32_t copy_port;
    uint32_t lease_port;  /* Where it confirms the lease of a master; 0: it does not. */
    uint64_t lease_token; /* Of the lease that its kernel enforces; 0: none. */
    uint64_t lease_ended; /* It has stored that it confirms no lease up to this token. */
    char lease_problem[FSM_TEXT_SIZE];
    uint64_t token;            /* The greatest that it has taken, */
    enum fsm_plan_state state; /* and how that step went; none: there was nothing to do. */
    bool is_final;             /* A retry would fail too. */
    char text[FSM_TEXT_SIZE];  /* Its result, or its error. */
    struct host_progress progress;
    struct host_gauges gauges;
    uint32_t programs_n;
    struct host_program {
        char name[FSM_NAME_SIZE];
    } programs[HOST_PROGRAMS_MAX]; /* Those that it allows a rolling restart to run. */
    uint32_t managers_n; /* 0: an older agent. */
    struct host_manager {
        char name[FSM_NAME_SIZE];
        char address[FSM_ADDRESS_SIZE];
    } managers[FSM_MEMBERS_MAX]; /* Those of its file, which it asks for the leader. */
    bool can_read_error; /* Older agents never set is_error_read. */
    bool can_answer; /* Older agents pass over a question. */
    struct host_answer answer;
    bool can_set_options;
    struct host_options options;
    bool can_use_store; /* Older agents know neither the store nor its jobs. */
    struct host_archive archive;
    struct host_archiver archiver;
    char beside_socket[FSM_PATH_SIZE]; /* Of the mysqld that a job BESIDE has left; empty: there is none. */
};

/* An agent that has reported to this leader. */
struct host_view {
    bool is_connected;
    int64_t age_ms;   /* Of the report. */
    int64_t down_ms;  /* For how long it has reported no mysqld. */
    int64_t ended_ms; /* For how long it has reported this lease_ended. */
    int64_t clock_ms; /* Its wall clock is so far ahead of the leader's. */
    int64_t gain_ms;  /* By how much its server's lag shrank in the last HOST_GAIN_MS; 0: not known. */
    uint64_t reject_token; /* Of the last order to reject, */
    int64_t reject_ms;     /* and how long ago that was first sent. */
    int64_t not_after_s;   /* End of the certificate of its last connection; 0: no TLS. */
    struct host_report report;
};

enum { HOST_GAIN_MS = 60000 };
enum { HOST_REJECT_WAIT_MS = 100 }; /* A failover waits so long for an agent, from its order to reject. */

#define HOST_EVENTS_UNKNOWN "unknown" /* As events_off: too many are off to be listed. */

struct host_order {
    bool is_redirect;              /* This manager does not lead. Only 'leader' is set, or empty. */
    char leader[FSM_ADDRESS_SIZE];
    enum fsm_flavour flavour;      /* None: the server is in no enrolled cluster, and only 'writes' may be set. */
    bool is_master;
    bool wants_positions;
    bool has_leases;      /* The masters of its cluster have one, so it is to confirm them, */
    uint64_t lease_ended; /* but not up to this token. */
    uint64_t lease_token; /* Its server is to have this lease; 0: none. */
    enum traffic_answer writes;     /* Whether clients may write to its server; only for an agent with a virtual IP. */
    char address[FSM_ADDRESS_SIZE]; /* As declared. */
    uint64_t reject_token;          /* Of the failover that awaits it; 0: no connection is to be rejected. */
    char reject_host[FSM_ADDRESS_SIZE];
    uint32_t reject_port;
    uint64_t token;                 /* 0: no order now. */
    uint64_t id;
    enum fsm_job_kind kind; /* None: the job has ended, and work on it stops. */
    enum fsm_job_step step;
    uint32_t flags, server_id, delay_s;
    char peer[FSM_NAME_SIZE];
    char peer_site[FSM_NAME_SIZE];       /* Its cluster, if that is another one. */
    char peer_address[FSM_ADDRESS_SIZE]; /* Of its mysqld. */
    uint32_t peer_port;                  /* Where the donor's agent listens. */
    char backup[FSM_NAME_SIZE];
    char program[FSM_NAME_SIZE]; /* PROGRAM. */
    char target[FSM_GTID_SIZE]; /* JOB_DROPS_TAIL: where its successor began. */
    struct fsm_target restore_to;
    char store[FSM_PATH_SIZE];         /* In each order of a cluster that has one, as the next. */
    uint64_t history_id;
    bool is_archiver;                  /* A host_archiver_order follows. */
    char verdict[FSM_TEXT_SIZE];       /* PROVE: what the comparison has found. */
    bool has_events;                   /* The next is known: */
    char events_off[VIEW_EVENTS_SIZE]; /* the scheduled events that are switched off on the master. */
    char events_on[FSM_EVENT_KEYS_SIZE]; /* Those that are known to be on there. */
    struct host_options_order options;
    uint64_t question;          /* Only without a job; then backup, flags, server_id and peer belong to it. */
    bool needs_account;         /* The next two are the replication account. Never logged. */
    char user[VIEW_USER_SIZE];
    char password[HOST_PASSWORD_SIZE];
    char accounts[HOST_ACCOUNTS_SIZE]; /* For a swap in or after a restore: credentials_list(). Never logged. */
};

enum { HOST_POSITION_SIZE = (48 << 10) + 1 }; /* For the whole text of the longest one. */

struct host_archiver_order {
    char store[FSM_PATH_SIZE];
    uint32_t keep_s;    /* 0: nothing is to be deleted now. */
    uint64_t job_token; /* The greatest of the cluster: a job may have added a backup or a proof. */
    enum fsm_flavour flavour;
    uint64_t history_id, branches_n, epoch;
    bool is_source; /* The binary log of its server may be read. Else nothing below is set. */
    bool is_master;
    uint64_t server_token; /* Of the last plan on that server, which may have reset its log. */
    uint64_t gap_after;    /* No server can continue the end with this hash; else 0. */
    bool has_limit;
    char limit[HOST_POSITION_SIZE]; /* What the ackers have received, and its server has executed. */
    bool has_all;                   /* That is all that the master had */
    struct wall time;               /* when it was last read. */
    uint64_t kept_since_n;          /* The branches_n that the agent has reported. */
    bool has_kept;
    char kept[HOST_POSITION_SIZE];  /* What no later branch has left behind. */
};

/* An agent asks the leader for the lease of its server, and the confirmers when no leader answers (F3). */
struct host_lease_request {
    char cluster[FSM_NAME_SIZE];
    char server[FSM_NAME_SIZE];
    uint64_t token; /* Of the lease that it has; 0: none. */
};

enum host_lease_verdict {
    HOST_LEASE_UNKNOWN, /* This manager does not lead. */
    HOST_LEASE_GRANTED,
    HOST_LEASE_REFUSED, /* mysqld is to be ended. */
    HOST_LEASE_LIFTED,  /* It may run without a lease. */
    HOST_LEASE_VERDICTS_N,
};

struct host_lease {
    enum host_lease_verdict verdict;
    char leader[FSM_ADDRESS_SIZE]; /* UNKNOWN: the manager to ask; may be empty. */
    uint64_t token;
    uint32_t length_ms;
    uint32_t confirmers_n;
    struct host_confirmer {
        char name[FSM_NAME_SIZE];
        char address[FSM_ADDRESS_SIZE];
    } confirmers[FSM_SERVERS_MAX];
};

/* True when a lease is renewed without a leader, because so many of its confirmers have agreed. */
bool host_lease_is_confirmed(const struct host_lease *lease, uint32_t agreed_n);

/* True when a certificate of this name is that of the server's agent: SERVER, or CLUSTER.SERVER. */
bool host_is_named(const char *name, const char *cluster, const char *server);

/* The number of a version: 101106 for "10.11.6-MariaDB". */
unsigned host_release(const char *version);
/* True when a server can start on the files of another one; else it needs a dump. */
bool host_files_fit(bool is_by_backup, unsigned from_release, unsigned to_release);
/* The free space that a copy of so much data needs. */
uint64_t host_copy_needs(uint64_t data_bytes);

#endif
