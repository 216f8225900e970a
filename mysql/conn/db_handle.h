/* A handle of the client library that finds the library's plugins for logins, wherever Regent is unpacked. */
#ifndef REGENT_MYSQL_CONN_DB_HANDLE_H
#define REGENT_MYSQL_CONN_DB_HANDLE_H

/* Use it instead of mysql_init(). Never NULL; mysql_close() frees it. */
struct st_mysql *db_handle_new(void);

#endif
