/* Results of SQL requests, as plain data. PURE: needs no client library, so the simulator builds them, too. */
#ifndef REGENT_MYSQL_RESULT_H
#define REGENT_MYSQL_RESULT_H

#include <stddef.h>
#include <stdint.h>

enum {
    DB_SETS_MAX = 16,
    DB_ROWS_MAX = 2048,     /* Of one set. */
    DB_COLUMNS_MAX = 128,
    DB_BYTES_MAX = 1 << 20, /* Of one request, over all sets. */
    DB_ERROR_SIZE = 256,
    DB_NO_FILES = 2001, /* Code of DB_CANCELED: this process had no file descriptor for the session. */
};

enum db_status {
    DB_OK = 0,
    DB_ERROR,       /* The server answered with an error; 'code' is its number (1045, 1205, ...). The session remains
                       usable unless session_lost. */
    DB_REFUSED,     /* No session: connection refused. */
    DB_UNREACHABLE, /* No session: host unknown, no route, ... */
    DB_LOST,        /* The session ended while the request ran: outcome unknown. */
    DB_TIMED_OUT,   /* The request's deadline passed: outcome unknown. */
    DB_CANCELED,    /* db_drop() or db_close(). */
};

struct db_set {
    uint32_t rows_n;
    uint16_t columns_n; /* 0: the statement returned no rows (an OK packet). */
    const char *const *names;  /* [columns_n] */
    const char *const *cells;  /* [rows_n * columns_n], NUL-terminated; NULL: SQL NULL. */
    uint64_t affected;
};

struct db_result {
    enum db_status status;
    unsigned code; /* Server's or client library's error number; 0 when OK. */
    bool session_lost; /* The session is gone: user locks and session variables with it. */
    bool connected;    /* A new session was made for this request. */
    bool is_mute;      /* DB_TIMED_OUT: the server has accepted a new connection and not greeted yet. It is frozen, or
                          waits for a name server that does not answer. */
    bool cut;          /* A bound was hit: the result is incomplete and must not be trusted. */
    uint32_t far_ms;   /* Round trip of the session to a server in another region (lib/net/round_trip.h), else 0. */
    uint16_t own_port; /* Of this end of the session's TCP connection; 0: not known. */
    char error[DB_ERROR_SIZE]; /* For people; never to be parsed. */
    uint16_t sets_n; /* Sets of the statements that succeeded; with DB_ERROR: those before the failing one. */
    struct db_set sets[DB_SETS_MAX]; /* The last field: the simulator clears only what is before it. */
};

/* Appends a set. A full result drops its sets without columns, since MySQL answers each guard and each statement with
 * one; if it has none, it is cut. */
void db_result_add(struct db_result *result, const struct db_set *set);

/* Cell of set 's', row 'r', by column name (case-insensitive); NULL when absent or SQL NULL. */
const char *db_cell(const struct db_result *result, unsigned s, unsigned r, const char *name);
/* True when both name the same column or variable. */
bool db_is_name(const char *a, const char *b);

/* Reads cells of one set. Each search begins behind the column that was found last, so a caller that asks in about the
 * order of the columns needs few comparisons. */
struct db_reader {
    const struct db_set *set; /* NULL: every cell is absent. */
    size_t next;              /* Column. */
};
/* As db_cell(). */
const char *db_read(struct db_reader *reader, unsigned r, const char *name);
/* As number; 'missing' when absent, NULL or not an unsigned decimal. */
uint64_t db_read_u64(struct db_reader *reader, unsigned r, const char *name, uint64_t missing);
/* The same, with "" or 0 for a missing cell; a number beyond 32 bits becomes UINT32_MAX. */
const char *db_text(struct db_reader *reader, unsigned r, const char *name);
uint32_t db_read_u32(struct db_reader *reader, unsigned r, const char *name);
/* A reader of the first set that has a column of that name. */
struct db_reader db_reader_of(const struct db_result *result, const char *name);

#endif
