/* `regent limits set`. The managers judge the values: their ceilings may be other than those of this program. */
#include <string.h>

#include "cmd/regent/render/render.h"
#include "cmd/regent/run.h"
#include "fsm/limits.h"

static enum client_code wrong(const char *setting, const char *problem)
{
    return refuse(CLIENT_USAGE, "\"%s\" %s\nSee `regent limits set --help`.", setting, problem);
}

/* As the managers have them now; without their answer, where to find them. */
static void add_bounds(struct text *t, const struct cli *cli, enum fsm_limit limit)
{
    struct client_answer a;
    json_t *answer = ask_once_about(cli, CLIENT_LIMITS, "", &a);
    json_t *row = find_named(answer, "limits", fsm_limit_name(limit));
    if (row != NULL) text_addf(t, "%s to %s", field(row, "lowest"), field(row, "ceiling"));
    else text_add(t, "LOWEST to CEILING of `regent limits show`");
    json_decref(answer);
}

/* A number that no request can carry is refused like any other outside the bounds; only other words are a wrong
 * command line. */
static enum client_code refuse_value(const struct cli *cli, enum fsm_limit limit, const char *setting)
{
    const char *value = strchr(setting, '=');
    MUST(value != NULL); /* By take_setting(). */
    value++;
    bool is_number = value[0] != '\0' && value[strspn(value, "0123456789")] == '\0';
    char problem[FSM_TEXT_SIZE];
    struct text t = TEXT_ON(problem);
    text_addf(&t, "%s a whole number from ", is_number ? "is refused: that limit takes" : "wants");
    add_bounds(&t, cli, limit);
    text_add(&t, ", or default");
    if (!is_number) return wrong(setting, problem);
    return refuse(CLIENT_FAILED, "\"%s\" %s", setting, problem);
}

static enum client_code take_setting(const struct cli *cli, struct fsm_cmd_limits *limits, const char *setting)
{
    size_t len = strcspn(setting, "=");
    if (setting[len] == '\0') return wrong(setting, "is not NAME=VALUE, like events=8192");
    for (enum fsm_limit limit = 0; limit < FSM_LIMITS_N; limit++) {
        const char *name = fsm_limit_name(limit);
        if (strlen(name) != len || strncmp(name, setting, len) != 0) continue;
        if (limits->values[limit] != 0) return wrong(setting, "names its limit a second time");
        if (fsm_limit_parse(setting + len + 1, &limits->values[limit])) return CLIENT_OK;
        return refuse_value(cli, limit, setting);
    }
    return wrong(setting, "names no limit: there are clusters, servers, events and plans");
}

enum client_code run_limits_set(const struct cli *cli)
{
    struct client_request r = {.op = CLIENT_LIMITS_SET};
    for (unsigned i = 0; i < cli->args_n; i++) {
        enum client_code code = take_setting(cli, &r.limits, cli->args[i]);
        if (code != CLIENT_OK) return code;
    }
    return ask_change(cli, &r);
}
