/* Routes and parameters: routes.h. */
#include "manager/http/routes.h"

#include <errno.h>
#include <string.h>

void route_add_path(const struct command *route, struct text *t)
{
    size_t len = strcspn(route->words, " ");
    text_addf(t, "/v1/%.*s", (int)len, route->words);
    if (route->words[len] != '\0') text_addf(t, "/%s", route->words + len + 1);
}

const struct command *route_find(const char *path)
{
    for (unsigned i = 0; i < commands_n; i++) {
        char own[64];
        struct text t = TEXT_ON(own);
        if (commands[i].role == config_role_none) continue;
        route_add_path(&commands[i], &t);
        if (text_equal(own, path)) return &commands[i];
    }
    return NULL;
}

/* A misspelt dry_run must not become a failover. */
static int check_names(const struct command *route, json_t *given, struct err *e)
{
    char names[256];
    struct text known = TEXT_ON(names);
    const char *key;
    json_t *value;
    for (enum param p = 0; p < PARAMS_N; p++)
        if (route_has(route, p)) text_addf(&known, "%s%s", known.len > 0 ? ", " : "", params[p].key);
    json_object_foreach(given, key, value)
    {
        enum param p = 0;
        while (p < PARAMS_N && !(route_has(route, p) && text_equal(params[p].key, key))) p++;
        if (p < PARAMS_N) continue;
        return err_set(e, -EINVAL, "`%s` has no parameter \"%.60s\"; it takes %s", route->words, key,
                       known.len > 0 ? names : "none");
    }
    return 0;
}

static int take(struct route_order *order, enum param p, json_t *json, struct err *e)
{
    enum param_type type = params[p].type;
    const char *text = json_string_value(json);
    char number[24];
    snprintf(number, sizeof number, "%lld", (long long)json_integer_value(json));
    if (json_is_integer(json) && (type == TYPE_NUMBER || type == TYPE_LIMIT)) text = number;
    if (json_is_boolean(json) && type == TYPE_FLAG) text = json_is_true(json) ? "true" : "false";
    /* An unset variable of a script must not choose a server, or mean the whole cluster. */
    if (text == NULL || text[0] == '\0' || (type == TYPE_NAME && strlen(text) >= FSM_NAME_SIZE))
        return err_set(e, -EINVAL, "\"%s\" wants %s", params[p].key, param_expected(type));
    if (p == P_WAIT) order->waits = text_equal(text, "true");
    return param_put(p, text, false, &order->request, e);
}

int route_read(const struct command *route, json_t *given, struct route_order *order, struct err *e)
{
    command_begin_request(route, &order->request);
    order->waits = true;
    if (check_names(route, given, e) != 0) return -EINVAL;
    for (enum param p = 0; p < PARAMS_N; p++) {
        if (!route_has(route, p)) continue;
        json_t *json = json_object_get(given, params[p].key);
        if (json == NULL && command_needs(route, p))
            return err_set(e, -EINVAL, "`%s` wants the parameter \"%s\"", route->words, params[p].key);
        if (json != NULL && take(order, p, json, e) != 0) return -EINVAL;
    }
    return 0;
}
