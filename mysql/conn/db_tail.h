/* Fetches the tail of a server's binary log (mysql/binlog/tail.h). In a connection's thread; blocks. Private to
 * mysql/. */
#ifndef REGENT_MYSQL_CONN_DB_TAIL_H
#define REGENT_MYSQL_CONN_DB_TAIL_H

#include "mysql/binlog/tail_copy.h"
#include "mysql/binlog/undo.h"
#include "mysql/conn/db_impl.h"

/* Fills '*tail', in a session of the replication account. False: 'result' has the error. */
bool db_tail_fetch(const struct db_session *session, const struct undo *u, struct tail_copy *tail,
                   struct db_result *result);
/* Answers a request with 'own_n'. */
void db_tail_judge(struct db_session *session, const struct undo *u, struct db_reply *reply);

#endif
