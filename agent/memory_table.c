/* The MEMORY table in an applier's error: memory_table.h. */
#include "agent/memory_table.h"

#include <string.h>

#include "lib/base/text.h"

enum { TIMEOUT_S = 5, NAME_SIZE = 2 * 64 * 3 + 2 }; /* "schema.table" in UTF-8. */

/* MySQL's channel only says that a worker has failed. */
static const char ask_worker[] =
    "SELECT LAST_ERROR_MESSAGE AS Last_SQL_Error FROM performance_schema.replication_applier_status_by_worker WHERE"
    " LAST_ERROR_NUMBER IN (1032, 1062) LIMIT 1";

static bool ask(const struct site *site, const char *sql)
{
    return local_run(&site->login, &(struct local_request){.sql = sql, .timeout_s = TIMEOUT_S}, NULL) == 0;
}

/* No column has that name. This part of the error is English in every language. */
static bool read_name(char name[NAME_SIZE])
{
    static const char mark[] = " event on table ";
    const char *begin = strstr(local_cell("Last_SQL_Error"), mark);
    if (begin == NULL) return false;
    begin += strlen(mark);
    const char *end = strstr(begin, "; ");
    if (end == NULL || end - begin >= NAME_SIZE) return false;
    (void)text_copy(name, (size_t)(end - begin) + 1, begin);
    return true;
}

/* With both names as constants the server reads one definition, not all. */
static bool ask_engine(const struct site *site, const char *name, const char *dot, struct host_positions *p)
{
    char schema[NAME_SIZE], buffer[4 * NAME_SIZE];
    struct text sql = TEXT_ON(buffer);
    (void)text_copy(schema, (size_t)(dot - name) + 1, name);
    text_add(&sql, "SET sql_mode = ''; SELECT ENGINE AS engine FROM information_schema.TABLES WHERE TABLE_SCHEMA = ");
    text_add_sql(&sql, schema);
    text_add(&sql, " AND TABLE_NAME = ");
    text_add_sql(&sql, dot + 1);
    bool is_answered = ask(site, buffer);
    if (text_equal(local_cell("engine"), "MEMORY")) (void)TEXT_COPY(p->memory_table, name);
    return is_answered;
}

void memory_table_find(const struct site *site, struct host_positions *p)
{
    char name[NAME_SIZE] = "";
    bool is_answered = true;
    if (!read_name(name) && !site->is_mariadb) {
        is_answered = ask(site, ask_worker);
        (void)read_name(name);
    }
    /* Either name may have dots. */
    for (const char *dot = strchr(name, '.'); is_answered && dot != NULL; dot = strchr(dot + 1, '.')) {
        is_answered = ask_engine(site, name, dot, p);
    }
    p->is_error_read = is_answered;
}
