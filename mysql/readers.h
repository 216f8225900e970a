/* The readers of a master's binary log, whether the account may see other sessions at all, and whether a proxy is in
 * between. PURE. */
#ifndef REGENT_MYSQL_READERS_H
#define REGENT_MYSQL_READERS_H

#include "model/view.h"
#include "mysql/result.h"

/* Without PROCESS the list is only shorter, but the second statement fails. A host without a port is the socket,
 * through which only the archiver reads. */
#define READERS_QUESTION                                                                                              \
    "SELECT ID AS reader_id, USER, HOST, ID = CONNECTION_ID() AS is_own FROM information_schema.PROCESSLIST"          \
    " WHERE (COMMAND LIKE 'Binlog Dump%' AND HOST <> 'localhost') OR ID = CONNECTION_ID() ORDER BY ID DESC;"          \
    " SELECT SUM(trx_rows_modified) AS open_rows FROM information_schema.INNODB_TRX"

/* Leaves '*readers' as it is when the result has no answer to the question. */
void readers_read(const struct db_result *result, uint8_t server, struct view_readers *readers);

#endif
