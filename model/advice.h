/* Static texts that advise a statement, in the words of the server that is to run it (model/words.h). PURE.
 *
 *     return ADVICE(facts, "its receiver is stopped: ", ADVICE_START, " there");
 *
 * A text that is written into a buffer takes words_for() instead. */
#ifndef REGENT_MODEL_ADVICE_H
#define REGENT_MODEL_ADVICE_H

#include "model/words.h"

#define ADVICE(facts, before, phrase, after) ADVICE_CHOOSE(facts, before, after, phrase)
#define ADVICE_CHOOSE(facts, before, after, word, mariadb, older, newer)                                              \
    words_choose(facts, word, before mariadb after, before older after, before newer after)

/* A phrase: the word whose version decides, then its text for MariaDB, older MySQL and newer MySQL. */
#define ADVICE_RENAMED(word, older, newer) word, older, older, newer
#define ADVICE_BY_FLAVOUR(mariadb, mysql) WORD_READ_ONLY, mariadb, mysql, mysql

#define ADVICE_REPLICA ADVICE_RENAMED(WORD_REPLICA, "SLAVE", "REPLICA")
#define ADVICE_START ADVICE_RENAMED(WORD_REPLICA, "START SLAVE", "START REPLICA")
#define ADVICE_SOURCE ADVICE_RENAMED(WORD_SOURCE, "MASTER", "SOURCE")
#define ADVICE_SEMI_SYNC ADVICE_RENAMED(WORD_SOURCE_PLUGIN, "rpl_semi_sync_master", "rpl_semi_sync_source")
#define ADVICE_ACKS ADVICE_RENAMED(WORD_REPLICA_PLUGIN, "rpl_semi_sync_slave", "rpl_semi_sync_replica")
#define ADVICE_WAIT_ALONE                                                                                             \
    ADVICE_RENAMED(WORD_WAIT_NO_REPLICA, "rpl_semi_sync_master_wait_no_slave", "rpl_semi_sync_source_wait_no_replica")
#define ADVICE_LOG_UPDATES ADVICE_RENAMED(WORD_LOG_REPLICA_UPDATES, "log_slave_updates", "log_replica_updates")
#define ADVICE_PARKED ADVICE_RENAMED(WORD_PARKED, "SLAVESIDE_DISABLED", "REPLICA_SIDE_DISABLED")
#define ADVICE_READ_ONLY ADVICE_BY_FLAVOUR("read_only", "super_read_only")
#define ADVICE_USE_GTID WORD_USE_GTID, "MASTER_USE_GTID=slave_pos", "MASTER_AUTO_POSITION=1", "SOURCE_AUTO_POSITION=1"

/* STOP, 'between', START or RESET. */
#define ADVICE_STOP_AND(between)                                                                                      \
    ADVICE_RENAMED(WORD_REPLICA, "STOP SLAVE" between " SLAVE", "STOP REPLICA" between " REPLICA")

/* Changes an option of the channel, such as "DELAY = 0"; 'then' separates the statements. */
#define ADVICE_CHANGE(option, then)                                                                                   \
    ADVICE_RENAMED(WORD_CHANGE_SOURCE, "STOP SLAVE" then "CHANGE MASTER TO MASTER_" option then "START SLAVE",        \
                   "STOP REPLICA" then "CHANGE REPLICATION SOURCE TO SOURCE_" option then "START REPLICA")
#define ADVICE_CHANGE_TO_GTID                                                                                         \
    WORD_CHANGE_SOURCE, "STOP SLAVE, CHANGE MASTER TO MASTER_USE_GTID = slave_pos, START SLAVE",                      \
        "STOP SLAVE, CHANGE MASTER TO MASTER_AUTO_POSITION = 1, START SLAVE",                                         \
        "STOP REPLICA, CHANGE REPLICATION SOURCE TO SOURCE_AUTO_POSITION = 1, START REPLICA"
#define ADVICE_REPOINT                                                                                                \
    ADVICE_RENAMED(WORD_CHANGE_SOURCE, "STOP SLAVE, CHANGE MASTER, START SLAVE",                                      \
                   "STOP REPLICA, CHANGE REPLICATION SOURCE, START REPLICA")
#define ADVICE_MAKE_CHANNEL                                                                                           \
    ADVICE_RENAMED(WORD_CHANGE_SOURCE, "CHANGE MASTER and START SLAVE", "CHANGE REPLICATION SOURCE and START REPLICA")

/* A write on a closed server: MySQL refuses it to administrators too. */
#define ADVICE_WRITE(statements)                                                                                      \
    ADVICE_BY_FLAVOUR(statements, "SET GLOBAL super_read_only = 0, " statements ", SET GLOBAL super_read_only = 1")
#define ADVICE_DROP_FENCE ADVICE_WRITE("SET sql_log_bin = 0, DROP TABLE regent.fence")

/* A whole text: 'before', then how a replica stops acknowledging. The plugin names the flag, the version the rest. */
#define ADVICE_END_ACKS(facts, before, thread)                                                                        \
    words_choose(facts, WORD_REPLICA_ENABLED, ADVICE_FLAG_OFF(facts, before, "slave", thread),                        \
                 ADVICE_FLAG_OFF(facts, before, "slave", thread), ADVICE_FLAG_OFF(facts, before, "replica", thread))
#define ADVICE_FLAG_OFF(facts, before, plugin, thread)                                                                \
    ADVICE(facts, before "SET GLOBAL rpl_semi_sync_" plugin "_enabled = 0, ", ADVICE_STOP_AND(thread ", START"),      \
           thread " there")

/* For a server with facts.mysql.drops_relay_log. */
#define ADVICE_KEEP_RELAY_LOG "put relay_log_recovery = 0 into its option file, and restart it"

/* ALTER TABLE converts the rows that each server has, and a restarted replica has lost some. */
#define ADVICE_CONVERT_MEMORY                                                                                         \
    "stop the writes to the table, dump it on the master, and load it there with ENGINE=InnoDB (ALTER TABLE would "   \
    "not bring its rows to the replicas)"

#endif
