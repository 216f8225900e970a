/* Copies an answer: answer.h. */
#include "manager/answer.h"

#include <stdlib.h>
#include <string.h>

/* The free parts of the block. */
struct room {
    const char **pointers;
    char *texts;
};

static size_t cells_n(const struct db_set *set)
{
    return (size_t)set->rows_n * set->columns_n;
}

static size_t size_of(const char *const *texts, size_t n)
{
    size_t size = 0;
    for (size_t i = 0; i < n; i++) size += texts[i] != NULL ? strlen(texts[i]) + 1 : 0;
    return size;
}

static const char *const *copy_texts(struct room *room, const char *const *texts, size_t n)
{
    const char **copy = room->pointers;
    room->pointers += n;
    for (size_t i = 0; i < n; i++) {
        size_t size = size_of(&texts[i], 1);
        copy[i] = texts[i] != NULL ? memcpy(room->texts, texts[i], size) : NULL;
        room->texts += size;
    }
    return copy;
}

struct db_result *answer_copy(const struct db_result *result)
{
    size_t pointers_n = 0, texts_size = 0;
    if (result->status != DB_OK || result->cut) return NULL;
    for (const struct db_set *set = result->sets; set < result->sets + result->sets_n; set++) {
        pointers_n += set->columns_n + cells_n(set);
        texts_size += size_of(set->names, set->columns_n) + size_of(set->cells, cells_n(set));
    }
    struct db_result *copy = calloc(1, sizeof *copy + pointers_n * sizeof(char *) + texts_size);
    if (copy == NULL) return NULL;
    struct room room = {.pointers = (const char **)(copy + 1)};
    room.texts = (char *)(room.pointers + pointers_n);
    for (; copy->sets_n < result->sets_n; copy->sets_n++) {
        struct db_set *set = &copy->sets[copy->sets_n];
        *set = result->sets[copy->sets_n];
        set->names = copy_texts(&room, set->names, set->columns_n);
        set->cells = copy_texts(&room, set->cells, cells_n(set));
    }
    return copy;
}
