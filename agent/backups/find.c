/* One page of a search: find.h. It ends when it is full or has taken some seconds, and says where the next begins. */
#include "agent/backups/find.h"

#include <errno.h>
#include <unistd.h>

#include "agent/backups/stored.h"
#include "archive/log.h"
#include "archive/target.h"
#include "lib/clock.h"
#include "lib/json.h"
#include "mysql/binlog/digest.h"

enum {
    PAGE_MS = 5000,
    FRAME_BYTES = 1024, /* Of a page, for all but its transactions. */
    PLACE_BITS = 24,    /* The number of a page is that of a segment, and the place of a transaction in it. */
    SECOND_US = 1000000,
};

struct finder {
    const struct binlog_search *search;
    enum fsm_flavour flavour;
    struct mono deadline;
    const struct archive_segment *segment;
    int read_error;
    json_t *found;
    size_t found_bytes;
    uint64_t next; /* Where to continue. */
    bool is_page_over;
};

static json_t *time_json(struct wall time)
{
    char text[32];
    clock_print(time, text);
    return time.us != 0 ? json_string(text) : json_null();
}

/* JSON has only UTF-8. */
static json_t *text_json(const char *text)
{
    char ascii[ERR_TEXT_SIZE];
    json_t *json = text[0] != '\0' ? json_string(text) : json_null();
    if (json != NULL) return json;
    (void)TEXT_COPY(ascii, text);
    for (char *c = ascii; *c != '\0'; c++)
        if ((*c & 0x80) != 0) *c = '?';
    return json_string(ascii);
}

static json_t *transaction_json(const struct digest_transaction *t)
{
    json_t *changes = json_array();
    for (const struct statement_change *c = t->changes; c < t->changes + t->changes_n; c++) {
        json_t *change = json_pack("{s:s, s:b, s:o, s:o, s:o}", "kind", c->kind, "ddl", c->is_ddl, "database",
                                   text_json(c->table.schema), "table", text_json(c->table.name), "rows",
                                   c->is_counted ? json_integer((json_int_t)c->rows_n) : json_null());
        MUST(json_array_append_new(changes, change) == 0);
    }
    return json_pack("{s:o, s:o, s:o, s:b}", "time", time_json(t->time), "gtid", text_json(t->gtid), "changes", changes,
                     "more_changes", t->has_more);
}

/* By whole seconds, as times are shown, and as MariaDB logs them. */
static bool is_too_late(const struct finder *f, struct wall time)
{
    return f->search->until.us != 0 && time.us / SECOND_US > f->search->until.us / SECOND_US;
}

static bool take_transaction(void *arg, const struct digest_transaction *t)
{
    struct finder *f = arg;
    uint64_t place = f->segment->place.segment << PLACE_BITS | t->place;
    if (place < f->search->page) return true;
    if (t->time.us / SECOND_US < f->search->since.us / SECOND_US || is_too_late(f, t->time)) return true;
    if (f->segment->limit != NULL && !position_contains(f->flavour, f->segment->limit, t->gtid)) return true;
    json_t *json = transaction_json(t);
    f->found_bytes += json_dumpb(json, NULL, 0, JSON_COMPACT) + 1;
    f->is_page_over = f->found_bytes > SEARCH_PAGE_MAX - FRAME_BYTES;
    f->next = f->is_page_over ? place : place + 1;
    if (f->is_page_over) json_decref(json);
    else MUST(json_array_append_new(f->found, json) == 0);
    return !f->is_page_over;
}

static size_t read_segment(void *arg, uint8_t *to, size_t size)
{
    struct finder *f = arg;
    ssize_t n = read(f->segment->fd, to, size);
    if (n < 0) f->read_error = -errno;
    return n > 0 ? (size_t)n : 0;
}

static int take_segment(void *arg, const struct archive_segment *segment, struct err *e)
{
    struct finder *f = arg;
    const struct digest_filter filter = {f->search->table, f->search->is_ddl};
    f->segment = segment;
    bool is_whole = digest_read(&filter, read_segment, take_transaction, f);
    if (f->read_error != 0) return err_errno(e, f->read_error, "cannot read %s", segment->name);
    if (f->is_page_over) return ARCHIVE_STOP;
    if (!is_whole) return err_set(e, -EBADMSG, "%s has an event that Regent cannot read", segment->name);
    if (is_too_late(f, segment->until)) return ARCHIVE_STOP;
    f->next = (segment->place.segment + 1) << PLACE_BITS;
    f->is_page_over = mono_before(f->deadline, clock_mono());
    return f->is_page_over ? ARCHIVE_STOP : 0;
}

/* NULL after a failure. */
static json_t *read_page(struct finder *f, struct archive *archive, struct err *e)
{
    struct archive_extent extent;
    const struct archive_period period = {f->search->since, f->search->until};
    if (archive_find_since(archive, period, f->search->page >> PLACE_BITS, &extent, e) != 0) return NULL;
    f->deadline = mono_add_ms(clock_mono(), PAGE_MS);
    if (archive_read(archive, &extent.span, take_segment, f, e) != 0) {
        if (json_array_size(f->found) == 0) return NULL;
        f->is_page_over = true; /* What lies before a damaged file is shown; the next page names it. */
    }
    uint64_t end = (extent.span.last.segment + 1) << PLACE_BITS;
    json_t *next = f->is_page_over ? json_integer((json_int_t)f->next) : json_null();
    return json_pack("{s:O, s:o, s:o, s:o, s:I}", "transactions", f->found, "archived_from", time_json(extent.from),
                     "archived_to", time_json(extent.to), "next", next, "end", (json_int_t)end);
}

void find_page(const struct site *site, const char *store, const struct binlog_search *search,
               char page[SEARCH_PAGE_MAX])
{
    struct finder f = {.search = search, .found = json_array()};
    struct archive *archive = NULL;
    struct err e = {0};
    f.flavour = site->is_mariadb ? FLAVOUR_MARIADB : FLAVOUR_MYSQL;
    json_t *json = stored_open(&archive, site, store, &e) == 0 ? read_page(&f, archive, &e) : NULL;
    if (json == NULL) json = json_pack("{s:o}", "error", text_json(e.text));
    size_t size = json_dumpb(json, page, SEARCH_PAGE_MAX, JSON_COMPACT);
    MUST(size < SEARCH_PAGE_MAX);
    page[size] = '\0';
    json_decref(json);
    json_decref(f.found);
    archive_close(archive);
}
