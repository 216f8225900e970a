/* The answer of a server: db_reply.h. */
#include "mysql/conn/db_reply.h"

#include <errmsg.h>
#include <mysqld_error.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/text.h"

enum {
    ROWS_FIRST = 2, /* Initial room of a set, in rows; doubles. */
    MYSQL_SESSION_WAS_KILLED = 3169, /* This and the next are error numbers of MySQL 8, not in MariaDB's header. */
    MYSQL_CLIENT_INTERACTION_TIMEOUT = 4031,
};

struct db_reply *db_reply_new(void)
{
    struct db_reply *reply = calloc(1, sizeof(*reply));
    MUST(reply != NULL);
    return reply;
}

void db_reply_free(struct db_reply *reply)
{
    if (reply == NULL) return;
    arena_free(&reply->arena);
    free(reply);
}

static bool take_bytes(struct db_reply *reply, size_t bytes)
{
    if (bytes > DB_BYTES_MAX - reply->bytes) {
        reply->result.cut = true;
        return false;
    }
    reply->bytes += bytes;
    return true;
}

/* Copies a text of 'length' bytes. Returns NULL (with 'cut' set) when the request has reached DB_BYTES_MAX. A NUL
 * inside the text would hide the rest of the cell from its readers, so it counts as cut, too. */
static const char *copy_text(struct db_reply *reply, const char *text, size_t length)
{
    if (memchr(text, '\0', length) != NULL) {
        reply->result.cut = true;
        return NULL;
    }
    if (!take_bytes(reply, length + 1)) return NULL;
    char *copy = arena_alloc(&reply->arena, length + 1);
    memcpy(copy, text, length);
    copy[length] = '\0';
    return copy;
}

void db_reply_begin_set(struct db_reply *reply, size_t columns_n)
{
    if (columns_n > DB_COLUMNS_MAX) {
        columns_n = DB_COLUMNS_MAX;
        reply->result.cut = true;
    }
    /* Nothing is kept of a set for which the result has no room, so that endless sets cost no memory. */
    if (reply->result.cut && reply->result.sets_n == DB_SETS_MAX) columns_n = 0;
    reply->names = arena_alloc(&reply->arena, columns_n * sizeof(*reply->names));
    reply->cells = NULL;
    reply->room_rows = 0;
    reply->set = (struct db_set){.columns_n = (uint16_t)columns_n, .names = reply->names};
}

void db_reply_name(struct db_reply *reply, size_t column, const char *text, size_t length)
{
    if (column >= reply->set.columns_n) return;
    const char *name = copy_text(reply, text, strnlen(text, length));
    reply->names[column] = name != NULL ? name : "";
}

/* The array that was outgrown stays in the reply's memory until the reply is freed. */
static void grow(struct db_reply *reply)
{
    size_t row_bytes = reply->set.columns_n * sizeof(*reply->cells);
    reply->room_rows = reply->room_rows == 0 ? ROWS_FIRST : reply->room_rows * 2;
    const char **larger = arena_alloc(&reply->arena, reply->room_rows * row_bytes);
    if (reply->cells != NULL) memcpy(larger, reply->cells, reply->set.rows_n * row_bytes);
    reply->set.cells = reply->cells = larger;
}

bool db_reply_begin_row(struct db_reply *reply)
{
    if (reply->set.rows_n == DB_ROWS_MAX) reply->result.cut = true;
    if (reply->result.cut) return false;
    if (reply->set.rows_n == reply->room_rows) grow(reply);
    reply->set.rows_n++;
    return true;
}

void db_reply_cell(struct db_reply *reply, size_t column, const char *text, size_t length)
{
    size_t at = (size_t)(reply->set.rows_n - 1) * reply->set.columns_n + column;
    reply->cells[at] = text != NULL ? copy_text(reply, text, length) : NULL;
    if (text == NULL) (void)take_bytes(reply, 1); /* So that rows of NULLs are bounded, too. */
}

void db_reply_end_set(struct db_reply *reply)
{
    if (reply->set.columns_n > 0) db_result_add(&reply->result, &reply->set);
}

bool db_is_client_error(unsigned code)
{
    return (code >= CR_MIN_ERROR && code <= 2999) || (code >= 5000 && code <= 5999);
}

static bool ends_session(unsigned code)
{
    return code == ER_SERVER_SHUTDOWN || code == ER_CONNECTION_KILLED || code == MYSQL_SESSION_WAS_KILLED ||
           code == MYSQL_CLIENT_INTERACTION_TIMEOUT;
}

/* An error number of the client library means that the session broke, so the outcome of the statement is unknown. */
void db_result_fail(struct db_result *result, unsigned code, const char *text)
{
    bool is_broken = code == 0 || db_is_client_error(code);
    result->code = code;
    result->status = is_broken ? DB_LOST : DB_ERROR;
    result->session_lost = is_broken || ends_session(code);
    TEXT_COPY_MARKED(result->error, text);
}
