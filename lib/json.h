/* Reads JSON in which any key may be missing, or of another type; and adds to JSON. */
#ifndef REGENT_LIB_JSON_H
#define REGENT_LIB_JSON_H

#include <jansson.h>

#include "lib/base/text.h"

/* Else "". */
static inline const char *text_at(json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text != NULL ? text : "";
}

/* Else 0. */
static inline uint64_t number_at(json_t *object, const char *key)
{
    return (uint64_t)json_integer_value(json_object_get(object, key));
}

/* Else false. */
static inline bool flag_at(json_t *object, const char *key)
{
    return json_is_true(json_object_get(object, key));
}

/* The item with this "name" in the array object[list], or NULL. */
static inline json_t *find_named(json_t *object, const char *list, const char *name)
{
    json_t *item;
    size_t i;
    json_array_foreach(json_object_get(object, list), i, item)
    {
        if (text_equal(text_at(item, "name"), name)) return item;
    }
    return NULL;
}

/* Takes 'value'. Fails only when memory is out. */
static inline void set_at(json_t *object, const char *key, json_t *value)
{
    MUST(json_object_set_new(object, key, value) == 0);
}

#endif
