/* Requests for a server's binary log, as a replica makes them. They block. Private to mysql/.
 *
 * The server sends up to the end of its log. With server id 0 it ends no other replica's session. */
#ifndef REGENT_MYSQL_CONN_DB_DUMP_H
#define REGENT_MYSQL_CONN_DB_DUMP_H

#include "model/gtid/gtid.h"

struct st_mysql;

/* From file 'log' and position 'pos' on; "" is the oldest file. */
bool db_ask_for_log(struct st_mysql *mysql, const char *log, uint32_t pos, uint32_t server_id);
/* MySQL: all transactions but those of 'kept', with server id 0. */
bool db_ask_for_rest(struct st_mysql *mysql, const struct gtid_set *kept);

/* For MariaDB and for MySQL. The server waits at the end of its log, with a heartbeat each second. */
bool db_follow_position(struct st_mysql *mysql, const struct gtid_pos *after);
bool db_follow_set(struct st_mysql *mysql, const struct gtid_set *after);
/* From a file and position on, with the session's own heartbeats. Each session has another server id. */
bool db_follow_log(struct st_mysql *mysql, const char *log, uint32_t pos);

#endif
