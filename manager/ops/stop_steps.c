/* The last steps of a stop: stop_steps.h. */
#include "manager/ops/stop_steps.h"

bool stop_needs_maintenance(json_t *cluster, json_t *server)
{
    json_t *window = json_object_get(server, "maintenance");
    const char *phase = json_string_value(json_object_get(window, "phase"));
    if (json_is_object(json_object_get(cluster, "maintenance"))) return false;
    if (phase == NULL || text_equal(phase, "returning")) return true;
    return !text_equal(phase, "on") && !json_is_true(json_object_get(window, "in_place"));
}

void stop_add_steps(json_t *cluster, json_t *server, bool restarts, struct text *t)
{
    json_t *name = json_object_get(server, "name");
    text_addf(t, "the agent of %s shuts mysqld down%s\n", json_string_value(name),
              restarts ? ", and starts it again" : ", until regent server start");
    if (stop_needs_maintenance(cluster, server)) return;
    if (json_equal(json_object_get(cluster, "master"), name))
        text_add(t, "WARNING: it stays master, so no server takes writes\n");
    if (json_integer_value(json_object_get(json_object_get(server, "maintenance"), "temporary_tables")) > 0)
        text_add(t, "WARNING: it has open temporary tables, so this is refused without --anyway\n");
}
