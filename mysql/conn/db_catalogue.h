/* What an undo must know of a table. In a connection's thread; blocks. Private to mysql/.
 *
 * It comes from InnoDB's own catalogue, which the privilege PROCESS shows: the rest of information_schema hides the
 * tables that the control account may not read. */
#ifndef REGENT_MYSQL_CONN_DB_CATALOGUE_H
#define REGENT_MYSQL_CONN_DB_CATALOGUE_H

#include "mysql/binlog/row_image.h"
#include "mysql/conn/db_impl.h"

struct catalogue_table {
    struct row_table name;
    bool is_innodb;
    bool is_sequence;
    bool cascades_delete;               /* A foreign key passes a delete on to other rows, */
    struct row_columns cascades_update; /* or an update of one of these columns. */
};

/* Fills '*table', whose name is set. False: the session has the error. */
bool db_catalogue_read(const struct db_session *session, bool is_mysql, struct catalogue_table *table);

#endif
