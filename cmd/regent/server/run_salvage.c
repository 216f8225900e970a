/* regent salvage list, show, export: the saved transactions that only a former master had (fsm/salvage.h).
 *
 * The managers store a binary log file; the SQL is made from it here. Without a leader the commands show what one
 * manager has, with exit code 3. */
#include <openssl/evp.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cmd/regent/render/render.h"
#include "cmd/regent/run.h"
#include "lib/file.h"
#include "mysql/binlog/tail_sql.h"

struct salvage {
    json_t *json; /* NULL: the error was reported. */
    uint8_t *file;
    size_t size;
};

void render_salvages(const struct style *style, json_t *answer)
{
    static const char *const columns[] = {">ID", "CLUSTER", "SERVER", "TIME", "STATE", ">TRANSACTIONS", ">BYTES", NULL};
    json_t *list = field_array(answer, "salvages"), *s;
    size_t i;
    if (json_array_size(list) == 0) {
        puts("no transactions are saved");
        return;
    }
    struct libscols_table *table = table_new(style, columns);
    json_array_foreach(list, i, s)
    {
        const char *cells[] = {field(s, "id"), field(s, "cluster"), field(s, "server"), short_time(field(s, "time")),
                               field(s, "state"), field(s, "transactions"), field(s, "bytes"), NULL};
        (void)table_line(table, NULL, cells);
    }
    table_print(style, table, 0);
}

/* Each piece is base64 of its own; its padding gives up to two bytes, which the next piece overwrites. */
static bool join_pieces(struct salvage *s)
{
    json_t *pieces = field_array(s->json, "pieces");
    s->size = (size_t)json_integer_value(json_object_get(s->json, "bytes"));
    s->file = malloc(TAIL_BYTES_MAX + 2);
    MUST(s->file != NULL);
    if (s->size == 0 || s->size > TAIL_BYTES_MAX) return false;
    for (size_t at = 0; at < s->size; at += FSM_PIECE_BYTES) {
        const char *piece = json_string_value(json_array_get(pieces, at / FSM_PIECE_BYTES));
        size_t bytes = s->size - at < FSM_PIECE_BYTES ? s->size - at : FSM_PIECE_BYTES, length = (bytes + 2) / 3 * 4;
        if (piece == NULL || strlen(piece) != length) return false;
        if (EVP_DecodeBlock(s->file + at, (const unsigned char *)piece, (int)length) < (int)bytes) return false;
    }
    return json_object_del(s->json, "pieces") == 0;
}

static enum client_code fetch(const struct cli *cli, struct salvage *s)
{
    struct client_request r = {.op = CLIENT_SALVAGE_SHOW};
    if (!text_to_u64(cli->args[0], &r.number)) {
        return refuse(CLIENT_USAGE, "\"%s\" is not the number of a salvage: `regent salvage list`", cli->args[0]);
    }
    enum client_code code = ask_read(cli, &r, &s->json);
    if (s->json == NULL || join_pieces(s)) return code;
    complain("the managers do not have all of salvage %s (%s): read the binary log of %s after %s with "
                     "mariadb-binlog or mysqlbinlog", cli->args[0], field(s->json, "state"),
             field(s->json, "server"), field(s->json, "after"));
    json_decref(s->json);
    s->json = NULL;
    return CLIENT_FAILED;
}

static void print_head(json_t *json)
{
    static const char *const keys[] = {"id", "cluster", "server", "time", "state", "after", "until", "obstacle",
                                       "doubt"};
    for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
        if (field(json, keys[i])[0] == '\0') continue;
        printf("-- %-9s ", keys[i]);
        put_safe_line(stdout, "", field(json, keys[i]));
    }
}

static void show(const struct cli *cli, const struct salvage *s)
{
    enum { UNPACKED_BYTES = 16 << 20 }; /* For COMPRESSED values. */
    size_t size = (size_t)s->size * TAIL_SQL_GROWTH + UNPACKED_BYTES;
    char *sql = malloc(size);
    MUST(sql != NULL);
    struct text text = text_on(sql, size);
    tail_sql(s->file, s->size, &text);
    /* JSON takes no half of a character. */
    while (text.cut && text.len > 0 && (unsigned char)sql[text.len - 1] > 0x7f) sql[--text.len] = '\0';
    if (cli->json) {
        MUST(json_object_set_new(s->json, "sql", json_string(sql)) == 0);
        print_json(s->json);
    } else {
        print_head(s->json);
        fputs(sql, stdout);
    }
    if (text.cut) fputs("regent: the SQL is cut off: `regent salvage export` has all\n", stderr);
    free(sql);
}

enum client_code run_salvage_show(const struct cli *cli)
{
    struct salvage s = {0};
    enum client_code code = fetch(cli, &s);
    if (s.json != NULL) show(cli, &s);
    json_decref(s.json);
    free(s.file);
    return code;
}

static bool write_file(const struct cli *cli, const struct salvage *s)
{
    const char *path = cli->args[1];
    struct err e = {0};
    if (access(path, F_OK) == 0) {
        complain("%s exists: name a new file", path);
        return false;
    }
    if (file_write_atomic(path, s->file, s->size, 0600, &e) != 0) {
        complain("%s", e.text);
        return false;
    }
    if (cli->json) print_json(s->json);
    else printf("%zu bytes are written: %s -v %s\n", s->size, tail_tool(s->file, s->size), path);
    return true;
}

enum client_code run_salvage_export(const struct cli *cli)
{
    struct salvage s = {0};
    enum client_code code = fetch(cli, &s);
    if (s.json != NULL && !write_file(cli, &s)) code = CLIENT_FAILED;
    json_decref(s.json);
    free(s.file);
    return code;
}
