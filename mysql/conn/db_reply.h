/* The answer of a server, collected piece by piece within the bounds of mysql/result.h.
 *
 * What lies beyond the bounds costs time (until the request's deadline) but no memory: it is discarded, and 'cut' is
 * set. */
#ifndef REGENT_MYSQL_CONN_DB_REPLY_H
#define REGENT_MYSQL_CONN_DB_REPLY_H

#include "lib/arena.h"
#include "mysql/result.h"

/* A result together with the memory that its names and cells live in. */
struct db_reply {
    struct db_result result;
    struct arena arena; /* Holds what 'result' points to. */
    size_t bytes;       /* Counted against DB_BYTES_MAX. */
    struct db_set set;  /* The one that arrives. Its arrays: */
    const char **names, **cells;
    uint32_t room_rows;
};

/* Never NULL. */
struct db_reply *db_reply_new(void);
/* NULL is accepted. */
void db_reply_free(struct db_reply *reply);

/* A set with columns is: its beginning, the name of each column, for each row its beginning and each cell, its end. */
void db_reply_begin_set(struct db_reply *reply, size_t columns_n);
void db_reply_name(struct db_reply *reply, size_t column, const char *text, size_t length);
/* False: the row is not kept, and takes no cells. */
bool db_reply_begin_row(struct db_reply *reply);
/* 'text' NULL: SQL NULL. */
void db_reply_cell(struct db_reply *reply, size_t column, const char *text, size_t length);
void db_reply_end_set(struct db_reply *reply);

/* Ends a result with an error of the server or of the client library. */
void db_result_fail(struct db_result *result, unsigned code, const char *text);
/* True when the error number is the client library's own, false when a server sent it. */
bool db_is_client_error(unsigned code);

#endif
