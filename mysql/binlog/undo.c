/* Writes and reads the request to undo a tail. PURE. Each field has its length before it, since a password may contain
 * any character. */
#include "mysql/binlog/undo.h"

#include <string.h>

enum { NUMBER_DIGITS = 20 };

static const char head[] = "UNDO\n", mixed[] = "MIXED\n", by_set[] = "SET\n", own[] = "OWN\n";

const char undo_table[] = "CREATE TABLE IF NOT EXISTS regent.undone (id BIGINT UNSIGNED NOT NULL AUTO_INCREMENT PRIMARY"
                          " KEY, at DATETIME(6) NOT NULL, after_position TEXT NOT NULL, until_position TEXT NOT NULL,"
                          " events LONGBLOB NOT NULL) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4";

const char *const undo_columns[UNDO_COLUMNS_N] = {"tail_piece", "tail_size", "tail_transactions", "tail_obstacle",
                                                  "tail_doubt"};
const char *const undo_own_columns[UNDO_OWN_COLUMNS_N] = {"own_statement", "own_is_harmless"};

void undo_add_after(const struct undo *u, struct text *sql)
{
    if (!undo_is_mysql(u)) {
        text_add_sql(sql, u->after);
        return;
    }
    text_add(sql, "GTID_SUBTRACT(@@GLOBAL.gtid_executed, ");
    text_add_sql(sql, u->gtids);
    text_add(sql, ")");
}

static void add_field(struct text *to, const char *field)
{
    text_addf(to, "%zu\n%s", strlen(field), field);
}

static void add_number(struct text *to, uint64_t number)
{
    text_addf(to, "%d\n", NUMBER_DIGITS);
    text_add_u64(to, number, NUMBER_DIGITS);
}

void undo_write(const struct undo *u, struct text *to)
{
    text_add(to, head);
    add_field(to, u->only_fetches ? "fetch" : "");
    if (u->own_n > 0) {
        text_add(to, own);
        add_number(to, u->own_n);
        add_number(to, u->own_domain);
        add_number(to, u->own_author);
    }
    if (u->is_mixed) text_add(to, mixed);
    if (undo_is_mysql(u)) text_add(to, by_set);
    add_field(to, undo_is_mysql(u) ? u->gtids : u->after);
    add_field(to, u->user);
    add_field(to, u->password);
}

static bool take_field(const char **at, char *to, size_t size)
{
    size_t length = 0;
    for (; **at >= '0' && **at <= '9' && length < size; (*at)++) length = length * 10 + (size_t)(**at - '0');
    if (*(*at)++ != '\n' || length >= size || strnlen(*at, length) != length) return false;
    memcpy(to, *at, length);
    to[length] = '\0';
    *at += length;
    return true;
}

static bool take_number(const char **at, uint64_t *number)
{
    char digits[NUMBER_DIGITS + 1];
    return take_field(at, digits, sizeof(digits)) && text_to_u64(digits, number);
}

bool undo_read(const char *text, struct undo *u)
{
    if (strncmp(text, head, sizeof(head) - 1) != 0) return false;
    u->sql = text + sizeof(head) - 1;
    char mode[sizeof("fetch")];
    if (!take_field(&u->sql, mode, sizeof(mode))) return false;
    u->only_fetches = mode[0] != '\0';
    u->own_n = u->own_domain = u->own_author = 0;
    if (strncmp(u->sql, own, sizeof(own) - 1) == 0) {
        u->sql += sizeof(own) - 1;
        if (!take_number(&u->sql, &u->own_n) || !take_number(&u->sql, &u->own_domain)) return false;
        if (!take_number(&u->sql, &u->own_author)) return false;
    }
    u->is_mixed = strncmp(u->sql, mixed, sizeof(mixed) - 1) == 0;
    if (u->is_mixed) u->sql += sizeof(mixed) - 1;
    bool is_set = strncmp(u->sql, by_set, sizeof(by_set) - 1) == 0;
    if (is_set) u->sql += sizeof(by_set) - 1;
    u->after[0] = u->gtids[0] = '\0';
    return take_field(&u->sql, is_set ? u->gtids : u->after, FSM_GTID_SIZE) &&
           take_field(&u->sql, u->user, sizeof(u->user)) && take_field(&u->sql, u->password, sizeof(u->password));
}
