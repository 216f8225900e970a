/* `regent limits set`. The managers judge the values: their ceilings may be other than those of this program. */
#include <string.h>

#include "cmd/regent/run.h"
#include "fsm/limits.h"

/* NULL, or what is wrong with it. */
static const char *take_setting(struct fsm_cmd_limits *limits, const char *setting)
{
    size_t len = strcspn(setting, "=");
    if (setting[len] == '\0') return "is not NAME=VALUE, like events=8192";
    for (enum fsm_limit limit = 0; limit < FSM_LIMITS_N; limit++) {
        const char *name = fsm_limit_name(limit);
        if (strlen(name) != len || strncmp(name, setting, len) != 0) continue;
        if (limits->values[limit] != 0) return "names its limit a second time";
        return fsm_limit_parse(setting + len + 1, &limits->values[limit])
                   ? NULL
                   : "wants a whole number from 1 to the ceiling of that limit, or default";
    }
    return "names no limit: there are clusters, servers, events and plans";
}

enum client_code run_limits_set(const struct cli *cli)
{
    struct client_request r = {.op = CLIENT_LIMITS_SET};
    for (unsigned i = 0; i < cli->args_n; i++) {
        const char *problem = take_setting(&r.limits, cli->args[i]);
        if (problem == NULL) continue;
        fprintf(stderr, "regent: \"%s\" %s\nSee `regent limits set --help`.\n", cli->args[i], problem);
        return CLIENT_USAGE;
    }
    return ask_change(cli, &r);
}
