/* The words of SQL and the names of settings that differ between flavours and versions. PURE.
 *
 * Regent's own statements and those that it advises take them from this one table. */
#ifndef REGENT_MODEL_WORDS_H
#define REGENT_MODEL_WORDS_H

#include "model/view.h"

/* SQL for 1 or 0. Since MariaDB 12 the variable is a word, such as ON or NO_LOCK, which as a number is always 0. */
#define WORDS_IS_READ_ONLY "(CONCAT(@@GLOBAL.read_only) NOT IN ('0', 'OFF'))"

/* X(id, MariaDB, older MySQL, newer MySQL, first version with the newer word, plugin). The names of semi-sync also
 * depend on the plugin that is loaded: 8.0.26 to 8.4 have the older ones too. "": the flavour has no such thing. */
#define WORDS(X)                                                                                                      \
    X(REPLICA, "SLAVE", "SLAVE", "REPLICA", 80022, NONE)                                                              \
    X(SHOW_REPLICAS, "SHOW SLAVE HOSTS", "SHOW SLAVE HOSTS", "SHOW REPLICAS", 80022, NONE)                            \
    X(CHANGE_SOURCE, "CHANGE MASTER", "CHANGE MASTER", "CHANGE REPLICATION SOURCE", 80023, NONE)                      \
    X(SOURCE, "MASTER", "MASTER", "SOURCE", 80023, NONE)                                                              \
    X(USE_GTID, "MASTER_USE_GTID = slave_pos", "MASTER_AUTO_POSITION = 1", "SOURCE_AUTO_POSITION = 1", 80023, NONE)   \
    X(GTID_OPTION, "MASTER_USE_GTID", "MASTER_AUTO_POSITION", "SOURCE_AUTO_POSITION", 80023, NONE)                    \
    X(HEARTBEAT, "MASTER_HEARTBEAT_PERIOD", "MASTER_HEARTBEAT_PERIOD", "SOURCE_HEARTBEAT_PERIOD", 80023, NONE)        \
    X(DELAY, "MASTER_DELAY", "MASTER_DELAY", "SOURCE_DELAY", 80023, NONE)                                             \
    X(GTID_MODE, "gtid_strict_mode", "gtid_mode", "gtid_mode", 0, NONE)                                               \
    X(BINLOG_REPLAY, "BINLOG REPLAY", "BINLOG_ADMIN", "BINLOG_ADMIN", 0, NONE)                                        \
    X(SOURCE_PLUGIN, "", "rpl_semi_sync_master", "rpl_semi_sync_source", 80026, SOURCE)                               \
    X(SOURCE_LIBRARY, "", "semisync_master.so", "semisync_source.so", 80026, SOURCE)                                  \
    X(SOURCE_ENABLED, "rpl_semi_sync_master_enabled", "rpl_semi_sync_master_enabled", "rpl_semi_sync_source_enabled", \
      80026, SOURCE)                                                                                                  \
    X(SOURCE_TIMEOUT, "rpl_semi_sync_master_timeout", "rpl_semi_sync_master_timeout", "rpl_semi_sync_source_timeout", \
      80026, SOURCE)                                                                                                  \
    X(WAIT_POINT, "rpl_semi_sync_master_wait_point", "rpl_semi_sync_master_wait_point",                               \
      "rpl_semi_sync_source_wait_point", 80026, SOURCE)                                                               \
    X(WAIT_NO_REPLICA, "rpl_semi_sync_master_wait_no_slave", "rpl_semi_sync_master_wait_no_slave",                    \
      "rpl_semi_sync_source_wait_no_replica", 80026, SOURCE)                                                          \
    X(WAIT_COUNT, "", "rpl_semi_sync_master_wait_for_slave_count", "rpl_semi_sync_source_wait_for_replica_count",     \
      80026, SOURCE)                                                                                                  \
    X(SOURCE_STATUS, "RPL_SEMI_SYNC_MASTER_STATUS", "RPL_SEMI_SYNC_MASTER_STATUS", "RPL_SEMI_SYNC_SOURCE_STATUS",     \
      80026, SOURCE)                                                                                                  \
    X(SOURCE_CLIENTS, "RPL_SEMI_SYNC_MASTER_CLIENTS", "RPL_SEMI_SYNC_MASTER_CLIENTS", "RPL_SEMI_SYNC_SOURCE_CLIENTS", \
      80026, SOURCE)                                                                                                  \
    X(REPLICA_PLUGIN, "", "rpl_semi_sync_slave", "rpl_semi_sync_replica", 80026, REPLICA)                             \
    X(REPLICA_LIBRARY, "", "semisync_slave.so", "semisync_replica.so", 80026, REPLICA)                                \
    X(REPLICA_ENABLED, "rpl_semi_sync_slave_enabled", "rpl_semi_sync_slave_enabled", "rpl_semi_sync_replica_enabled", \
      80026, REPLICA)                                                                                                 \
    X(NET_TIMEOUT, "slave_net_timeout", "slave_net_timeout", "replica_net_timeout", 80026, NONE)                      \
    X(LOG_REPLICA_UPDATES, "log_slave_updates", "log_slave_updates", "log_replica_updates", 80026, NONE)              \
    X(EXEC_MODE, "slave_exec_mode", "slave_exec_mode", "replica_exec_mode", 80026, NONE)                              \
    X(SKIP_REPLICA_START, "skip_slave_start", "skip_slave_start", "skip_replica_start", 80026, NONE)                  \
    X(WORKERS, "slave_parallel_threads", "slave_parallel_workers", "replica_parallel_workers", 80026, NONE)           \
    X(PARALLEL_TYPE, "slave_parallel_type", "slave_parallel_type", "replica_parallel_type", 80026, NONE)              \
    X(COMMIT_ORDER, "slave_preserve_commit_order", "slave_preserve_commit_order", "replica_preserve_commit_order",    \
      80026, NONE)                                                                                                    \
    X(SHOW_BINLOG_STATUS, "SHOW MASTER STATUS", "SHOW MASTER STATUS", "SHOW BINARY LOG STATUS", 80200, NONE)          \
    X(RESET_BINLOGS, "RESET MASTER", "RESET MASTER", "RESET BINARY LOGS AND GTIDS", 80200, NONE)                      \
    X(DISABLE_ON_REPLICA, "DISABLE ON SLAVE", "DISABLE ON SLAVE", "DISABLE ON REPLICA", 80200, NONE)                  \
    X(PARKED, "SLAVESIDE_DISABLED", "SLAVESIDE_DISABLED", "REPLICA_SIDE_DISABLED", 80200, NONE)                       \
    X(SET_DEFINER, "SET USER", "SET_USER_ID", "SET_ANY_DEFINER", 80200, NONE)                                         \
    X(BINLOG_MONITOR, "BINLOG MONITOR", "REPLICATION CLIENT", "REPLICATION CLIENT", 0, NONE)                          \
    X(READ_ONLY, "read_only", "super_read_only", "super_read_only", 0, NONE)

enum word {
#define X(id, mariadb, older, newer, since, plugin) WORD_##id,
    WORDS(X)
#undef X
    WORDS_N
};

/* "8.0.22-log" as 80022; 0: it does not begin with three numbers. */
unsigned words_version(const char *version);

/* True when a server that reports this version is MySQL. */
bool words_is_mysql(const char *version);

/* The word of the server with these facts. MariaDB's for NULL, and for facts without a version. */
const char *words_for(const struct view_facts *facts, enum word word);

/* MySQL's newer or older word. */
const char *words_of_mysql(enum word word, bool is_newer);

/* For tables in MariaDB's words: this server's word for 'name', or 'name' itself. "read_only" stays: MySQL has it. */
const char *words_rename(const struct view_facts *facts, const char *name);
const char *words_rename_for_mysql(const char *name, bool is_newer);

/* Of three texts, the one for the column from which this server takes 'word'. */
const char *words_choose(const struct view_facts *facts, enum word word, const char *mariadb, const char *older,
                         const char *newer);

/* The facts that decide the words of a server that may not have been read: its last ones, else those of another server
 * of the cluster, else of the flavour's current version. 'view' may be NULL. Only for the functions above. */
const struct view_facts *words_speaker(const struct fsm_cluster *cluster, const struct view *view, uint8_t server);

/* What this server wants between a statement and the name of its channel; may be empty. */
const char *words_for_channel(const struct view_facts *facts);

#endif
