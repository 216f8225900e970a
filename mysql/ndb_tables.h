/* The tables in which an NDB cluster keeps its positions, for the verbs and for an operator's commands. */
#ifndef REGENT_MYSQL_NDB_TABLES_H
#define REGENT_MYSQL_NDB_TABLES_H

#define NDB_INDEX "mysql.ndb_binlog_index"
#define NDB_STATUS "mysql.ndb_apply_status"
#define NDB_CREATE_PULSE                                                                                              \
    "CREATE TABLE IF NOT EXISTS regent.pulse (server_id INT UNSIGNED NOT NULL PRIMARY KEY, beats BIGINT UNSIGNED"     \
    " NOT NULL) ENGINE=NDB"

#endif
