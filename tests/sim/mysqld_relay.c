/* SHOW RELAYLOG EVENTS of a simulated server. See mysqld_private.h, FACTS.md.
 *
 * The relay log is one file: its header, and two events for each transaction, at places that follow from its number. So
 * a position of the file names a transaction, and stays right when those before it are forgotten. */
#include <string.h>

#include "tests/sim/mysqld_program.h"

enum { HEADER_POS = 4, FIRST_POS = 256, TRX_BYTES = 205, END_BYTES = 31, COLUMNS_N = 6 };

static const char file_name[] = "relay.000001";

/* Events: 0 is the header; 2k + 1 begins the transaction 'k' of those that are kept, 2k + 2 ends it. */
static uint64_t pos_of(const struct relay *r, size_t event)
{
    if (event == 0) return HEADER_POS;
    uint64_t begin = FIRST_POS + (r->dropped + (event - 1) / 2) * TRX_BYTES;
    return event % 2 == 1 ? begin : begin + TRX_BYTES - END_BYTES;
}

static const char *print(struct session *s, const char *before, const struct mysqld_trx *t)
{
    char buffer[96];
    struct text text = TEXT_ON(buffer);
    text_addf(&text, "%s%u-%u-%llu", before, t->domain, t->server, (unsigned long long)t->seq);
    return memcpy(reply_text(s, text.len + 1), buffer, text.len + 1);
}

static void add_event(struct session *s, const struct relay *r, const char **cells, size_t event)
{
    struct value pos = number((int64_t)pos_of(r, event));
    cells[0] = file_name;
    cells[1] = text_of_number(s, &pos);
    cells[2] = event == 0 ? "Format_desc" : event % 2 == 1 ? "Gtid" : "Xid";
    cells[3] = cells[4] = "0";
    cells[5] = event == 0 ? "" : event % 2 == 0 ? "COMMIT" : print(s, "BEGIN GTID ", &r->e[(event - 1) / 2].t);
}

unsigned show_relay_log(struct session *s, const struct channel *c, const struct relay_page *page)
{
    static const char *const names[COLUMNS_N] = {"Log_name", "Pos", "Event_type", "Server_id", "End_log_pos", "Info"};
    struct db_result *result = &s->reply->result;
    const struct relay *r = &c->relay;
    size_t events_n = 1 + 2 * r->n, first = 0;
    if (!c->exists) return 1617;
    if (page->file != NULL && !text_equal(page->file, file_name)) return 1220;
    while (first < events_n && pos_of(r, first) < page->pos) first++;
    first = page->skip < events_n - first ? first + page->skip : events_n;
    size_t rows_n = events_n - first < page->rows ? events_n - first : page->rows;
    if (r->is_torn && rows_n < page->rows) return 1220;
    MUST(rows_n <= DB_ROWS_MAX && result->sets_n < DB_SETS_MAX);
    const char **cells = (const char **)reply_text(s, (rows_n * COLUMNS_N + 1) * sizeof(*cells));
    for (size_t i = 0; i < rows_n; i++) add_event(s, r, &cells[i * COLUMNS_N], first + i);
    result->sets[result->sets_n++] = (struct db_set){.rows_n = (uint32_t)rows_n, .columns_n = COLUMNS_N,
                                                     .names = names, .cells = cells};
    return 0;
}

void relay_go_to(struct relay *r, uint64_t pos)
{
    for (r->head = 0; r->head < r->n && pos_of(r, 2 * r->head + 1) < pos; r->head++) continue;
}
