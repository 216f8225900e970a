/* Requests through the Unix socket: local.h. */
#include "mysql/conn/local.h"

#include <errmsg.h>
#include <errno.h>
#include <mysql.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "lib/base/text.h"
#include "mysql/conn/db.h"

enum { CONNECT_S = 5, TICK_MS = 200 };

/* Defaults for sessions may have any value. */
#define SETTINGS "SET NAMES utf8mb4, SESSION sql_mode = '', autocommit = 1, sql_safe_updates = 0"

int local_login_read(struct local_login *login, const char *path, struct err *e)
{
    struct db_endpoint endpoint = {0};
    int rv = db_endpoint_read(&endpoint, path, "client", e);
    (void)TEXT_COPY(login->user, endpoint.user);
    (void)TEXT_COPY(login->password, endpoint.password);
    explicit_bzero(&endpoint, sizeof endpoint);
    return rv;
}

void local_row_fini(struct local_row *row)
{
    for (unsigned i = 0; i < row->columns_n; i++) {
        free(row->names[i]);
        free(row->cells[i]);
    }
    row->columns_n = 0;
}

const char *local_cell(const struct local_row *row, const char *name)
{
    for (unsigned i = 0; i < row->columns_n; i++) {
        if (strcasecmp(row->names[i], name) == 0) return row->cells[i];
    }
    return "";
}

static void keep_row(MYSQL_RES *result, struct local_row *row)
{
    MYSQL_ROW cells = mysql_fetch_row(result);
    local_row_fini(row);
    for (unsigned i = 0; cells != NULL && i < mysql_num_fields(result) && i < LOCAL_COLUMNS_MAX; i++) {
        row->names[i] = strdup(mysql_fetch_field_direct(result, i)->name);
        row->cells[i] = strdup(cells[i] != NULL ? cells[i] : "");
        MUST(row->names[i] != NULL && row->cells[i] != NULL);
        row->columns_n++;
    }
}

static bool ask(MYSQL *mysql, const struct local_request *request, struct local_row *row)
{
    struct pollfd answer = {.fd = mysql_get_socket(mysql), .events = POLLIN};
    if (mysql_send_query(mysql, request->sql, strlen(request->sql)) != 0) return false;
    while (request->tick != NULL && poll(&answer, 1, TICK_MS) == 0) request->tick(request->arg);
    int next = mysql_read_query_result(mysql) != 0 ? 1 : 0;
    while (next == 0) {
        MYSQL_RES *result = mysql_store_result(mysql);
        if (result == NULL && mysql_field_count(mysql) != 0) return false;
        if (result != NULL && row != NULL) keep_row(result, row);
        mysql_free_result(result);
        next = mysql_next_result(mysql);
    }
    return next < 0;
}

int local_run(const struct local_login *login, const struct local_request *request, struct local_row *row,
              struct err *e)
{
    MYSQL *mysql = mysql_init(NULL);
    const unsigned connect_s = CONNECT_S, local_infile = 0;
    int rv = 0;
    if (row != NULL) row->columns_n = 0;
    if (mysql == NULL) return err_set(e, -ENOMEM, "out of memory");
    MUST(mysql_optionsv(mysql, MYSQL_OPT_CONNECT_TIMEOUT, &connect_s) == 0);
    MUST(mysql_optionsv(mysql, MYSQL_OPT_LOCAL_INFILE, &local_infile) == 0);
    if (request->timeout_s > 0) MUST(mysql_optionsv(mysql, MYSQL_OPT_READ_TIMEOUT, &request->timeout_s) == 0);
    if (mysql_real_connect(mysql, "localhost", login->user, login->password, NULL, 0, login->socket,
                           CLIENT_MULTI_STATEMENTS) == NULL) {
        bool is_away = mysql_errno(mysql) >= CR_MIN_ERROR && mysql_errno(mysql) <= CR_SERVER_LOST;
        rv = is_away ? err_set(e, -ECONNREFUSED, "mysqld does not answer on %s", login->socket)
                     : err_set(e, -EACCES, "mysqld refuses the agent (%s): set mysqld.login", mysql_error(mysql));
    } else if (mysql_query(mysql, SETTINGS) != 0 || !ask(mysql, request, row)) {
        rv = err_set(e, -EIO, "error %u: %s", mysql_errno(mysql), mysql_error(mysql));
    }
    mysql_close(mysql);
    return rv;
}
