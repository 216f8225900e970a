/* Fuzz: a server's answer to SQL. It means the same in whatever pieces it arrives. */
#include "mysql/conn/db_packets.h"
#include "tests/fuzz/fuzz.h"

struct reading {
    struct db_reply *reply;
    size_t taken;
    bool is_complete;
};

static struct reading read_in_pieces(const uint8_t *data, size_t size, size_t piece)
{
    struct db_packets packets = {0};
    struct reading r = {.reply = db_reply_new()};
    while (r.taken < size && !r.is_complete) {
        r.taken += db_packets_take(&packets, r.reply, data + r.taken, size - r.taken < piece ? size - r.taken : piece);
        r.is_complete = packets.awaited == DB_AWAITS_NOTHING;
    }
    db_packets_free(&packets);
    return r;
}

static void compare_texts(const char *const *a, const char *const *b, size_t n)
{
    for (size_t i = 0; i < n; i++) MUST(a[i] == NULL ? b[i] == NULL : b[i] != NULL && strcmp(a[i], b[i]) == 0);
}

static void compare(const struct db_result *a, const struct db_result *b)
{
    MUST(a->status == b->status && a->code == b->code && a->cut == b->cut && a->sets_n == b->sets_n);
    MUST(FUZZ_IS_TEXT(a->error) && strcmp(a->error, b->error) == 0 && a->session_lost == b->session_lost);
    for (const struct db_set *x = a->sets, *y = b->sets; x < a->sets + a->sets_n; x++, y++) {
        MUST(x->rows_n == y->rows_n && x->columns_n == y->columns_n && x->affected == y->affected);
        MUST(x->rows_n <= DB_ROWS_MAX && x->columns_n <= DB_COLUMNS_MAX);
        compare_texts(x->names, y->names, x->columns_n);
        compare_texts(x->cells, y->cells, (size_t)x->rows_n * x->columns_n);
    }
}

static bool run(const uint8_t *data, size_t size)
{
    size_t piece = fuzz_take(&data, &size) + 1u;
    struct reading whole = read_in_pieces(data, size, size), pieces = read_in_pieces(data, size, piece);
    MUST(whole.taken == pieces.taken && whole.is_complete == pieces.is_complete);
    compare(&whole.reply->result, &pieces.reply->result);
    bool is_good = whole.is_complete && whole.reply->result.status != DB_LOST;
    db_reply_free(whole.reply);
    db_reply_free(pieces.reply);
    return is_good;
}

#define PUT(bytes) fuzz_put(bytes, sizeof(bytes) - 1)
#define ONE_COLUMN "\1\0\0\1\1" "\x0a\0\0\2\3def\0\0\0\1x\0" "\5\0\0\3\xfe\0\0\2\0"

static void seed(void)
{
    PUT("\0" "\7\0\0\1\0\3\0\2\0\0\0");
    PUT("\2" "\x0d\0\0\1\xff\x7a\4#42S02none");
    PUT("\0" "\x09\0\0\1\xff\xff\xff\1\1\2\0\0\0" "\7\0\0\2\0\0\0\2\0\0\0");
    PUT("\6" ONE_COLUMN "\3\0\0\4\2ab" "\1\0\0\5\xfb" "\4\0\0\6\xfc\1\0c" "\5\0\0\7\xfe\0\0\x0a\0"
        "\7\0\0\x08\0\0\0\2\0\0\0");
    PUT("\4" ONE_COLUMN "\2\0\0\4\1a" "\7\0\0\5\xff\x25\5gone");
}

FUZZ_TARGET(packets, run, seed)
