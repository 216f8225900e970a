/* Writes binary JSON as SQL. See row_json.h. PURE.
 *
 * A document is a type and a value. An object or array has its count and size, then for each key its offset and length,
 * then for each value its type and offset; a value that fits stands in place of its offset. */
#include "mysql/binlog/row_json.h"

#include "mysql/binlog/cursor.h"

enum {
    SMALL_OBJECT, LARGE_OBJECT, SMALL_ARRAY, LARGE_ARRAY, LITERAL, INT16, UINT16, INT32, UINT32, INT64, UINT64, DOUBLE,
    STRING, OF_COLUMN = 15,
};
enum { DEPTH_MAX = 101, KEY_LENGTH_SIZE = 2 };

struct level {
    struct cursor whole, keys, values;
    bool is_object;
    size_t width, count, done_n; /* Width: of an offset. */
};

struct walk {
    struct text *to;
    row_scalar_fn *add_scalar;
    unsigned depth;
    struct level levels[DEPTH_MAX];
};

static bool add_as(struct walk *w, struct cursor *c, uint8_t type, uint16_t meta, size_t size)
{
    const uint8_t *bytes = cursor_skip(c, size);
    if (bytes == NULL) return false;
    w->add_scalar(w->to, &(struct row_value){.type = type, .meta = meta, .bytes = bytes, .size = size});
    return true;
}

/* Seven bits a byte; the eighth says that more follow. */
static size_t take_length(struct cursor *c)
{
    size_t length = 0, byte = 0x80;
    for (unsigned shift = 0; shift < 32 && byte >= 0x80; shift += 7) {
        byte = cursor_take(c, 1);
        length |= (byte & 0x7f) << shift;
    }
    return length;
}

static bool add_integer(struct walk *w, struct cursor *c, unsigned type)
{
    size_t size = 2u << (type - INT16) / 2;
    unsigned long long n = cursor_take(c, size), sign = 1ull << (8 * size - 1);
    bool is_negative = (type - INT16) % 2 == 0 && n >= sign;
    text_addf(w->to, "%s%llu", is_negative ? "-" : "", is_negative ? sign - (n - sign) : n);
    return !c->is_bad;
}

/* Of the types that JSON itself lacks, only decimals are stored as in a column. The others are shown as bytes. */
static bool add_of_column(struct walk *w, struct cursor *c)
{
    bool is_decimal = cursor_take(c, 1) == TYPE_NEWDECIMAL;
    size_t size = take_length(c);
    if (!is_decimal || size < sizeof(uint16_t)) return add_as(w, c, TYPE_BLOB, 0, size);
    return add_as(w, c, TYPE_NEWDECIMAL, (uint16_t)cursor_take(c, sizeof(uint16_t)), size - sizeof(uint16_t));
}

static bool open_level(struct walk *w, struct cursor *c, unsigned type)
{
    if (w->depth == DEPTH_MAX) return false;
    struct level *l = &w->levels[w->depth++];
    *l = (struct level){.whole = *c, .is_object = type <= LARGE_OBJECT, .width = type % 2 == 0 ? 2 : 4};
    l->count = cursor_take(c, l->width);
    (void)cursor_skip(c, l->width);
    l->keys = *c;
    if (l->is_object) (void)cursor_skip(c, l->count * (l->width + KEY_LENGTH_SIZE));
    l->values = *c;
    text_add(w->to, l->is_object ? "JSON_OBJECT(" : "JSON_ARRAY(");
    return !c->is_bad;
}

static bool begin_value(struct walk *w, struct cursor *c, unsigned type)
{
    if (type <= LARGE_ARRAY) return open_level(w, c, type);
    if (type >= INT16 && type <= UINT64) return add_integer(w, c, type);
    if (type == DOUBLE) return add_as(w, c, TYPE_DOUBLE, 0, sizeof(double));
    if (type == STRING) return add_as(w, c, TYPE_VARCHAR, 0, take_length(c));
    if (type == OF_COLUMN) return add_of_column(w, c);
    static const char *const literals[] = {"NULL", "TRUE", "FALSE"};
    uint64_t literal = cursor_take(c, 1);
    if (type != LITERAL || c->is_bad || literal >= ARRAY_LEN(literals)) return false;
    text_add(w->to, literals[literal]);
    return true;
}

static bool add_member(struct walk *w, struct level *l)
{
    struct cursor key = l->whole, value = l->whole;
    if (l->done_n++ > 0) text_add(w->to, ", ");
    if (l->is_object) {
        (void)cursor_skip(&key, cursor_take(&l->keys, l->width));
        if (!add_as(w, &key, TYPE_VARCHAR, 0, cursor_take(&l->keys, KEY_LENGTH_SIZE))) return false;
        text_add(w->to, ", ");
    }
    unsigned type = (unsigned)cursor_take(&l->values, 1);
    struct cursor in_place = l->values;
    (void)cursor_skip(&value, cursor_take(&l->values, l->width));
    bool fits = type >= LITERAL && type <= (l->width == 2 ? UINT16 : UINT32);
    return !l->values.is_bad && begin_value(w, fits ? &in_place : &value, type);
}

/* Offsets of a damaged document may lead in circles: each step writes, so the room of 'to' ends that. */
bool row_json_write(struct text *to, const struct row_value *document, row_scalar_fn *add_scalar)
{
    static const uint8_t null[] = {LITERAL, 0}; /* The server reads an empty value as this. */
    struct walk w = {.to = to, .add_scalar = add_scalar};
    struct cursor c = {.at = document->bytes, .end = document->bytes + document->size};
    if (document->size == 0) c = (struct cursor){.at = null, .end = null + sizeof(null)};
    if (!begin_value(&w, &c, (unsigned)cursor_take(&c, 1))) return false;
    if (w.depth == 0) text_add(to, " /* as JSON */");
    while (w.depth > 0 && !to->cut) {
        struct level *l = &w.levels[w.depth - 1];
        if (l->done_n == l->count) {
            text_add(to, ")");
            w.depth--;
        } else if (!add_member(&w, l)) {
            return false;
        }
    }
    return true;
}
