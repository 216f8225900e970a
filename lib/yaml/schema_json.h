/* The keys of a schema as JSON, without its lists. A section is an object, and a duration is a number whose key ends
 * in "_ms". A key that is unset is left out; but a section of only such keys is there with all of them, or not at
 * all. */
#ifndef REGENT_SCHEMA_JSON_H
#define REGENT_SCHEMA_JSON_H

#include <jansson.h>

#include "lib/yaml/schema.h"

/* A new object from the struct at 'from'. 'string' makes the value of a text, which need not be UTF-8. */
json_t *schema_to_json(const struct schema *schema, const void *from, json_t *(*string)(const char *text));

/* Fills the zeroed struct at 'to'. What is missing or not understood stays zero, since 'json' may come from another
 * version. False: a text is too long. */
bool schema_from_json(const struct schema *schema, const json_t *json, void *to) MUST_CHECK;

#endif
