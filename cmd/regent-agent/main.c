/* regent-agent: reads its configuration, then hands over to agent/agent.c. */
#include <stdio.h>
#include <string.h>

#include "agent/agent.h"
#include "lib/log.h"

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
    static struct agent_config config;
    const char *path = CONFIG_DEFAULT;
    bool checks = false, prints = false, stops = false;
    struct err e = {0};
    for (int i = 1; i < argc; i++) {
        if (strcmp(argv[i], "--config") == 0 && i + 1 < argc) {
            path = argv[++i];
        } else if (strncmp(argv[i], "--config=", strlen("--config=")) == 0) {
            path = argv[i] + strlen("--config=");
        } else if (strcmp(argv[i], "--check") == 0) {
            checks = true;
        } else if (strcmp(argv[i], "--print-config") == 0) {
            prints = true;
        } else if (strcmp(argv[i], "--stop-replica") == 0) {
            stops = true;
        } else if (strcmp(argv[i], "--version") == 0) {
            return puts("regent-agent " REGENT_VERSION) < 0;
        } else if (strcmp(argv[i], "--help") == 0 || strcmp(argv[i], "-h") == 0) {
            print_help(stdout);
            return 0;
        } else {
            fprintf(stderr, "regent-agent: unexpected argument '%s' (see regent-agent --help)\n", argv[i]);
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
