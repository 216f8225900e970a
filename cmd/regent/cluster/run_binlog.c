/* `regent binlog find`: asks for one page after the other, and prints each as it comes. */
#include <string.h>

#include "cmd/regent/follow.h"
#include "cmd/regent/render/render.h"

enum { GTID_GROWTH = 3 }; /* Columns to spare for longer numbers. */

struct listing {
    bool is_json;
    uint64_t shown_n;
    int gtid_width;
    bool has_uncounted;
};

/* In the form that --table takes. */
static void put_name(const char *name)
{
    char quoted[2 * SEARCH_TABLE_SIZE];
    struct text t = TEXT_ON(quoted);
    text_add(&t, "`");
    for (const char *c = name; *c != '\0'; c++) text_addf(&t, "%c%s", *c, *c == '`' ? "`" : "");
    text_add(&t, "`");
    put_safe(stdout, strpbrk(name, "`'\". \t\n") != NULL ? quoted : name);
}

static void print_line(const struct listing *l, json_t *transaction, const char *kind, json_t *change)
{
    char start[256];
    TEXT_FORMAT(start, "%-23s  %-*s  %-16s  %8s  ", time_to_second(text_at(transaction, "time")), l->gtid_width,
                text_at(transaction, "gtid"), kind, cell_of(change, "rows"));
    put_safe(stdout, start);
    put_name(text_at(change, "database")[0] != '\0' ? text_at(change, "database") : "-");
    if (text_at(change, "table")[0] != '\0') putchar('.');
    put_name(text_at(change, "table"));
    putchar('\n');
}

/* Each line has time and GTID, for grep. */
static void print_transaction(struct listing *l, json_t *transaction)
{
    json_t *changes = field_array(transaction, "changes"), *change;
    size_t i;
    if (l->shown_n == 0) {
        l->gtid_width = (int)strlen(text_at(transaction, "gtid")) + GTID_GROWTH;
        printf("%-23s  %-*s  %-16s  %8s  %s\n", "TIME", l->gtid_width, "GTID", "STATEMENT", "ROWS", "TABLE");
    }
    json_array_foreach(changes, i, change)
    {
        bool changes_rows = !flag_at(change, "ddl") && text_at(change, "table")[0] != '\0';
        l->has_uncounted |= changes_rows && json_is_null(json_object_get(change, "rows"));
        print_line(l, transaction, text_at(change, "kind"), change);
    }
    if (json_array_size(changes) == 0) print_line(l, transaction, "(empty)", NULL);
    if (flag_at(transaction, "more_changes")) print_line(l, transaction, "(and more)", NULL);
}

static void print_page(struct listing *l, json_t *page)
{
    json_t *transaction;
    size_t i;
    json_array_foreach(field_array(page, "transactions"), i, transaction)
    {
        if (!l->is_json) print_transaction(l, transaction);
        else if (json_dumpf(transaction, stdout, JSON_COMPACT) == 0) putchar('\n');
        l->shown_n++;
    }
}

/* A short list must not be taken for proof that nothing else has happened. */
static void print_extent(const struct listing *l, json_t *page)
{
    const char *from = text_at(page, "archived_from");
    if (!l->is_json) {
        printf("%llu transaction%s found; the archive ends at %s\n", (unsigned long long)l->shown_n,
               l->shown_n == 1 ? "" : "s", time_to_second(text_at(page, "archived_to")));
    }
    (void)fflush(stdout);
    if (from[0] != '\0') {
        fprintf(stderr, "note: the archive begins only at %s; if it has a gap there, an earlier --until searches "
                        "before that\n",
                time_to_second(from));
    }
    if (l->has_uncounted)
        fputs("note: a change that is logged as a statement has no number of rows; set binlog_format=ROW\n", stderr);
}

enum client_code run_binlog_find(const struct cli *cli)
{
    struct listing listing = {.is_json = cli->json};
    struct client_request r;
    struct client_answer a;
    struct asker k;
    if (cli->since == NULL) return refuse(CLIENT_USAGE, "`binlog find` needs --since, such as --since 1h");
    if (cli->table != NULL && cli->table[0] == '\0') return refuse(CLIENT_USAGE, "--table wants DATABASE.TABLE");
    enum client_code code = take_request(cli, &r);
    if (code != CLIENT_OK) return code;
    if (!start_asker(cli, &k)) return CLIENT_USAGE;
    json_t *first = NULL;
    bool has_more;
    do {
        json_t *page = ask_patiently(&k, END_AT_ONCE, &r, &a);
        if (first == NULL) first = json_incref(page);
        r.search.page = number_at(page, "next");
        /* A busy cluster may add transactions faster than they are listed. */
        has_more = r.search.page != 0 && r.search.page < number_at(first, "end");
        print_page(&listing, page);
        json_decref(page);
    } while (a.code == CLIENT_OK && has_more && fflush(stdout) == 0);
    if (a.code == CLIENT_OK && !has_more) print_extent(&listing, first);
    json_decref(first);
    asker_fini(&k);
    return print_failure(&a);
}
