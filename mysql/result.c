/* Lookup in results by column name. PURE. */
#include "mysql/result.h"

#include <string.h>
#include <strings.h>

#include "lib/base/text.h"

inline bool db_is_name(const char *a, const char *b)
{
    /* Most different names differ in their first two letters. */
    if (((a[0] ^ b[0]) & ~0x20) != 0) return false;
    if (a[0] != '\0' && b[0] != '\0' && ((a[1] ^ b[1]) & ~0x20) != 0) return false;
    return strcasecmp(a, b) == 0;
}

const char *db_read(struct db_reader *reader, unsigned r, const char *name)
{
    const struct db_set *set = reader->set;
    if (set == NULL || r >= set->rows_n) return NULL;
    for (size_t i = 0, c = reader->next; i < set->columns_n; i++, c++) {
        if (c >= set->columns_n) c = 0;
        if (!db_is_name(set->names[c], name)) continue;
        reader->next = c + 1;
        return set->cells[(size_t)r * set->columns_n + c];
    }
    return NULL;
}

uint64_t db_read_u64(struct db_reader *reader, unsigned r, const char *name, uint64_t missing)
{
    uint64_t value = 0;
    return text_to_u64(db_text(reader, r, name), &value) ? value : missing;
}

const char *db_text(struct db_reader *reader, unsigned r, const char *name)
{
    const char *text = db_read(reader, r, name);
    return text != NULL ? text : "";
}

uint32_t db_read_u32(struct db_reader *reader, unsigned r, const char *name)
{
    uint64_t value = db_read_u64(reader, r, name, 0);
    return value > UINT32_MAX ? UINT32_MAX : (uint32_t)value;
}

struct db_reader db_reader_of(const struct db_result *result, const char *name)
{
    for (unsigned s = 0; s < result->sets_n; s++) {
        const struct db_set *set = &result->sets[s];
        for (size_t c = 0; c < set->columns_n; c++)
            if (db_is_name(set->names[c], name)) return (struct db_reader){set, c};
    }
    return (struct db_reader){NULL, 0};
}

const char *db_cell(const struct db_result *result, unsigned s, unsigned r, const char *name)
{
    if (s >= result->sets_n) return NULL;
    struct db_reader reader = {&result->sets[s], 0};
    return db_read(&reader, r, name);
}

void db_result_add(struct db_result *result, const struct db_set *set)
{
    if (result->sets_n == DB_SETS_MAX) {
        result->sets_n = 0;
        for (unsigned i = 0; i < DB_SETS_MAX; i++) {
            if (result->sets[i].columns_n > 0) result->sets[result->sets_n++] = result->sets[i];
        }
    }
    if (result->sets_n < DB_SETS_MAX) result->sets[result->sets_n++] = *set;
    else result->cut = true;
}
