/* regent-agent: reads its configuration, then hands over to agent/agent.c. */
#include <stdio.h>

#include "agent/agent.h"
#include "lib/log.h"
#include "lib/options.h"

#define CONFIG_DEFAULT "/etc/regent/agent.yaml"

static void print_help(FILE *out)
{
    fputs("regent-agent: starts, stops, rebuilds and backs up one mysqld, as the managers of Regent decide\n\n"
          "usage: regent-agent [--config FILE] [--check | --print-config | --stop-replica]\n\n"
          "  --config FILE   run the agent of this configuration in the foreground; default " CONFIG_DEFAULT "\n"
          "  --check         check configuration, certificates and server, change nothing, and exit\n"
          "  --print-config  print the configuration in normal form, with defaults, and exit\n"
          "  --stop-replica  shut mysqld down if it is read-only and no commit waits; for the ExecStop of its unit\n"
          "  --version       print the version and exit\n"
          "  --help          print this help and exit\n\n"
          "See `man regent-agent`, and `regent agent list` for what the managers know of it.\n", out);
}

static int fail(const struct err *e)
{
    fprintf(stderr, "regent-agent: %s\n", e->text);
    return 1;
}

int main(int argc, char **argv)
{
    enum { CONFIG = OPTIONS_FIRST, CHECK, PRINT, STOP, VERSION };
    static const struct option known[] = {
        {"config", required_argument, NULL, CONFIG}, {"check", no_argument, NULL, CHECK},
        {"print-config", no_argument, NULL, PRINT},  {"stop-replica", no_argument, NULL, STOP},
        {"version", no_argument, NULL, VERSION},     {"help", no_argument, NULL, 'h'}, {0}};
    struct options o = {.argc = argc, .argv = argv, .known = known, .letters = "h"};
    static struct agent_config config;
    const char *path = CONFIG_DEFAULT;
    bool checks = false, prints = false, stops = false;
    struct err e = {0};
    for (int found; (found = options_next(&o, &e)) != OPTIONS_END;) {
        switch (found) {
        case CONFIG: path = o.value; break;
        case CHECK: checks = true; break;
        case PRINT: prints = true; break;
        case STOP: stops = true; break;
        case VERSION: return puts("regent-agent " REGENT_VERSION) < 0;
        case 'h': print_help(stdout); return 0;
        default:
            fprintf(stderr, "regent-agent: unexpected argument '%s' (see regent-agent --help)\n", o.word);
            return 2;
        }
    }
    if (config_read_agent(&config, path, &e) != 0) return fail(&e);
    if (prints) {
        config_print_agent(&config, stdout);
        return 0;
    }
    if (checks) return agent_check(&config, stdout, &e) != 0 ? fail(&e) : printf("%s: ok\n", path) < 0;
    if (stops) return agent_stop_replica(&config, &e) != 0 ? fail(&e) : 0;
    log_init((enum log_level)log_level_parse(config.log_level), config.log_journal, config.server);
    return agent_run(&config, &e) != 0 ? fail(&e) : 0;
}
