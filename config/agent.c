/* agent.yaml: its keys. */
#include "config/agent.h"

#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>

#include "config/types.h"
#include "lib/base/text.h"

enum { LIMIT_DIGITS_MAX = 6 };

/* "100MB/s"; 0 for any other text. */
static uint64_t parse_limit(const char *text)
{
    size_t digits_n = strspn(text, "0123456789");
    if (digits_n > LIMIT_DIGITS_MAX || !text_equal(text + digits_n, "MB/s")) return 0;
    return strtoull(text, NULL, 10) * 1000000;
}

static bool limit_is_right(const char *text)
{
    return text_equal(text, "none") || parse_limit(text) > 0;
}

static bool unit_is_right(const char *text)
{
    size_t len = strlen(text);
    return len > 0 && len < FSM_NAME_SIZE && text[0] != '-' && strcspn(text, " \t\n/?[*") == len;
}

static bool vip_is_right(const char *text)
{
    struct in_addr address;
    return inet_pton(AF_INET, text, &address) == 1 && address.s_addr != 0 && ntohl(address.s_addr) >> 24 != 127 &&
           ntohl(address.s_addr) >> 24 < 224;
}

static bool interface_is_right(const char *text)
{
    return text[0] != '-' && strpbrk(text, " \t\n/:") == NULL;
}

static const char *const runners[] = {"systemd", "agent"};
static const struct schema_type type_runner = {.kind = SCHEMA_EITHER, .choices = runners, .choices_n = 2};
static const struct schema_type type_limit = {
    .kind = SCHEMA_TEXT, .expected = "none, or megabytes a second, like 100MB/s", .check = limit_is_right};
static const struct schema_type type_unit = {
    .kind = SCHEMA_TEXT, .expected = "the name of one unit, like mariadb.service", .check = unit_is_right};
const struct schema_type config_type_vip = {
    .kind = SCHEMA_TEXT, .expected = "an IPv4 address without a prefix, like 10.0.0.100", .check = vip_is_right};
const struct schema_type config_type_interface = {
    .kind = SCHEMA_TEXT, .expected = "the name of an interface, like eth0", .check = interface_is_right};

/* struct, section, key, type, destination, default (NULL: required; "": may be left out), text for the manual */
static const struct schema_key agent_keys[] = {
    SCHEMA_KEY(agent_config, "", "cluster", config_type_name, cluster, NULL, "This host's cluster."),
    SCHEMA_KEY(agent_config, "", "server", config_type_name, server, NULL, "Its server, as in the cluster file."),
    SCHEMA_KEY(agent_config, "", "state_dir", config_type_path, state_dir, "/var/lib/regent-agent",
               "The agent's state and saved binary logs."),
    SCHEMA_KEY(agent_config, "", "backup_dir", config_type_path, backup_dir, "/var/backups/regent",
               "Where backups are kept."),
    SCHEMA_KEY(agent_config, "", "auto_rebuild", config_type_bool, auto_rebuild, "true",
               "`false`: this server is rebuilt only on command."),
    SCHEMA_KEY(agent_config, "", "reject_silent_master", config_type_bool, reject_silent_master, "true",
               "Use the firewall to [leave a frozen master sooner](../operate/agent.md#a-frozen-or-cut-off-master)."),
    SCHEMA_KEY(agent_config, "tls", "ca", config_type_path, tls.ca, NULL, "The [CA](../operate/tls.md)."),
    SCHEMA_KEY(agent_config, "tls", "cert", config_type_path, tls.cert, NULL, "This agent's certificate."),
    SCHEMA_KEY(agent_config, "tls", "key", config_type_path, tls.key, NULL, "Its private key."),
    SCHEMA_KEY(agent_config, "tls", "crl", config_type_path, tls.crl, "", "The revoked certificates."),
    SCHEMA_KEY(agent_config, "mysqld", "run_by", type_runner, runs_mysqld, "systemd", "What starts mysqld."),
    SCHEMA_KEY(agent_config, "mysqld", "unit", type_unit, unit, "",
               "Its unit, if not `mariadb`, `mysql` or `mysqld`."),
    SCHEMA_KEY(agent_config, "mysqld", "program", config_type_path, program, "",
               "If not [that of the unit](systems.md#what-the-agent-finds). Tools are sought beside it, then in "
               "`PATH`."),
    SCHEMA_KEY(agent_config, "mysqld", "defaults_file", config_type_path, defaults_file, "",
               "The option file that it starts with, if its unit does not say so."),
    SCHEMA_KEY(agent_config, "mysqld", "option_file", config_type_path, option_file, "",
               "The file that the agent writes, if not `zz-regent.cnf` in the last `!includedir`. mysqld must read "
               "it last."),
    SCHEMA_KEY(agent_config, "mysqld", "templates", config_type_path, templates, "/etc/regent",
               "Has `my.cnf.master` and `my.cnf.slave`."),
    SCHEMA_KEY(agent_config, "mysqld", "login", config_type_path, login, "",
               "An [option file](#credentials) with the login, if not `root` through the socket."),
    SCHEMA_KEY(agent_config, "programs", "dir", config_type_path, programs_dir, "/etc/regent/programs",
               "Has the programs, 16 at most, that a [rolling restart](../operate/restart.md) may run."),
    SCHEMA_KEY(agent_config, "programs", "timeout", SECONDS(1, 86400), programs_timeout_s, "1h",
               "Then such a program is killed."),
    SCHEMA_KEY(agent_config, "copy", "listen", ADDRESS(7402), listen, "0.0.0.0:7402",
               "Where other agents fetch a copy."),
    SCHEMA_KEY(agent_config, "copy", "limit", type_limit, limit, "none",
               "Such as `100MB/s`, for copies that it receives; on MariaDB and for dumps also those it gives."),
    SCHEMA_KEY(agent_config, "lease", "listen", ADDRESS(7406), lease_listen, "0.0.0.0:7406",
               "Where it confirms a master's [lease](../operate/fencing.md#the-lease)."),
    SCHEMA_KEY(agent_config, "vip", "address", config_type_vip, vip_address, "",
               "The [virtual IPv4 address](../operate/traffic.md#a-virtual-ip) that follows the master."),
    SCHEMA_KEY(agent_config, "vip", "interface", config_type_interface, vip_interface, "",
               "Its interface, if not that of its network."),
    SCHEMA_KEY(agent_config, "log", "level", config_type_log_level, log_level, "info", "What is logged."),
    SCHEMA_KEY(agent_config, "log", "journal", config_type_bool, log_journal, "false", "To journald, not stderr."),
};

static const struct schema_list group_list = {
    .key = "group",
    .about = "The managers. One that answers is enough.",
    SCHEMA_ENTRIES(config_member_keys, agent_config, group, group_n),
};

const struct schema config_agent_schema = {
    .keys = agent_keys, .keys_n = ARRAY_LEN(agent_keys), .list = &group_list};

int config_read_agent(struct agent_config *config, const char *path, struct err *e)
{
    struct yaml_file file;
    int rv = yaml_file_read(&file, path, e);

    if (rv != 0) return rv;
    memset(config, 0, sizeof *config);
    rv = schema_read(&config_agent_schema, &file, config, e);
    if (rv == 0) rv = config_check_unique(&file, &group_list, e);
    if (rv == 0 && config->vip_interface[0] != '\0' && config->vip_address[0] == '\0') {
        rv = yaml_file_error(e, path, config_line_of(&file, "vip", "interface"), "key \"vip.address\" is missing");
    }
    yaml_file_free(&file);
    return rv;
}

void config_print_agent(const struct agent_config *config, FILE *out)
{
    schema_print(&config_agent_schema, config, out);
}

uint64_t config_agent_limit(const struct agent_config *config)
{
    return parse_limit(config->limit);
}
