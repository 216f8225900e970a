/* The properties in which the flavours differ. plan/ asks for these, and names no flavour. PURE. */
#ifndef REGENT_MODEL_TRAITS_H
#define REGENT_MODEL_TRAITS_H

#include "fsm/state.h"

struct traits {
    /* The servers are SQL nodes that share their data, so none is master. */
    bool has_sql_nodes;
    /* A position is the last GTID of each domain, and hides what lies before that. A server has one position for
     * what it has replicated, and another for its binary log. */
    bool has_gtid_domains;
    /* A position lists each transaction by the server_uuid of its author, so it shows what is missing or surplus. */
    bool has_gtid_sets;

    bool start_discards_relay_log; /* When a thread is started while both are stopped. */
    bool restart_keeps_relay_log;  /* The receiver appends to it, also behind a torn event. */
    bool restart_forgets_received; /* The received position is empty then. */
    bool repoints_with_backlog;    /* A change of the source keeps the relay log while the applier runs. */
    bool can_cut_binlog_at_start;  /* Crash recovery can drop the transactions that were not acknowledged. */
    bool leaves_torn_binlog;       /* A crash can leave half an event in a log. A replica stops there once. */
    bool refuses_replica_ahead;    /* A source does, unless the replica has gtid_ignore_duplicates. */
    bool keeps_stopped_receiver;   /* A source keeps its connection until there is something to send. */

    bool has_ack_count;         /* A commit can wait for more than one acknowledgement. */
    bool hears_new_acker_late;  /* By up to a second. */
    bool counts_acker_twice;    /* Its old connection beside its new one, for up to two seconds. */
    bool ack_thread_deadlocks;  /* When the only acker leaves right after it came, until another one connects. */
    bool stop_waits_for_master; /* The receiver of an acker connects to its master once more as it stops. */

    bool has_super_read_only;
    bool has_instance_lock;     /* LOCK INSTANCE FOR BACKUP: the applier runs on, but cannot be stopped. */
    bool has_extra_port;        /* For logins beyond max_connections. */
    bool has_filter_statement;  /* CHANGE REPLICATION FILTER. Else filters are variables. */
    bool applier_keeps_format;  /* It logs in its own binlog_format, which cannot be set while it runs. */
    bool sigterm_ends_ack_wait; /* Commits that no replica has are answered with OK then. */
    bool kill_ends_ack_wait;    /* So is the rest of a commit group whose leader was killed. */
    bool has_clone; /* A server fetches a copy over SQL. Else the agents stream a backup. */

    const char *product;
    const char *tested_versions;
    const char *hides_skip_start; /* Which versions do not show skip_slave_start. */
    const char *status_table;
    const char *copy_method;
    const char *for_channel;  /* Between a statement and the name of its channel. */
    const char *gtid_problem; /* Of a server that does not enforce GTIDs. */
    const char *boot_lines;   /* The options by which a server starts read-only, and not replicating. */
};

/* Never NULL. An unknown flavour (none) has no property and no text. */
const struct traits *traits_of_flavour(enum fsm_flavour flavour);
/* The product that has printed this version. */
const char *traits_product(const char *version);

static inline const struct traits *traits_of(const struct fsm_cluster *cluster)
{
    return traits_of_flavour(cluster->flavour);
}

#endif
