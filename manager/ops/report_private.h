/* What the writers of reports share. Private to manager/ops/. */
#ifndef REGENT_MANAGER_OPS_REPORT_PRIVATE_H
#define REGENT_MANAGER_OPS_REPORT_PRIVATE_H

#include "lib/json.h"
#include "lib/longtext.h"
#include "manager/ops/report.h"

/* Adds those of a message to "codes" and "fields". Of two fields with one name the first stays. */
void report_add_codes(json_t *out, const char *kind, const char *message);

static inline void push(json_t *array, json_t *value)
{
    MUST(json_array_append_new(array, value) == 0);
}

static inline void put_string(json_t *object, const char *key, const char *value)
{
    set_at(object, key, report_string(value));
}

/* null instead of an empty text. */
static inline void put_name(json_t *object, const char *key, const char *value)
{
    set_at(object, key, value == NULL || value[0] == '\0' ? json_null() : report_string(value));
}

/* The whole of a long position (lib/longtext.h); its name when the text is no longer stored. */
static inline void put_position(json_t *object, const char *key, const char *field)
{
    const char *whole = longtext_get(field);
    put_string(object, key, whole != NULL ? whole : field);
}

static inline void put_number(json_t *object, const char *key, uint64_t value)
{
    set_at(object, key, json_integer((json_int_t)value));
}

/* NULL for FSM_SERVER_NONE. */
static inline const char *server_name(const struct fsm_cluster *c, uint8_t server)
{
    return server < c->servers_n ? c->servers[server].name : NULL;
}

static inline json_t *names_of_set(const struct fsm_cluster *c, fsm_set set)
{
    json_t *names = json_array();
    for (uint8_t i = 0; i < c->servers_n; i++)
        if (fsm_set_has(set, i)) push(names, report_string(c->servers[i].name));
    return names;
}

#endif
