/* Cluster files: an operator's declaration of one cluster. */
#include <string.h>
#include <strings.h>

#include "config/config.h"
#include "config/types.h"
#include "fsm/fencing.h"
#include "fsm/filters.h"
#include "fsm/options_list.h"
#include "fsm/verify.h"
#include "lib/base/text.h"
#include "lib/yaml/schema_json.h"
#include "lib/yaml/yaml.h"

static bool is_one_digit(const char *number)
{
    return strlen(number) == 1;
}

static const char *const roles[] = {FSM_ROLES(FSM_ENUM_TEXT)};
static const struct schema_type type_role = {
    .kind = SCHEMA_ENUM, .choices = roles, .choices_n = ROLE_REPLICA, .aliases = config_role_aliases};
static const struct schema_type type_acks = {
    .kind = SCHEMA_NUMBER, .expected = "a number from 1 to 7", .max = FSM_ACKS_MAX, .check = is_one_digit};
static const struct schema_type type_node_id = {
    .kind = SCHEMA_NUMBER, .expected = "its NodeId in config.ini, from 1 to 255", .max = FSM_NODE_ID_MAX};
static const struct schema_type type_layers = {.kind = SCHEMA_OMITTED, .choices = fsm_fence_layers,
                                               .choices_n = FSM_LAYERS_N,
                                               .expected = "some of [acks, lease, device] (a master that was made "
                                                           "read-only always suffices)"};

/* A probe cuts what is longer. */
static bool fits_one_line(const char *filters)
{
    for (const char *p = filters; *p != '\0'; p++) {
        if ((unsigned char)*p < ' ') return false;
    }
    return strlen(filters) < FSM_FILTERS_SIZE - 1;
}

static const struct schema_type type_filters = {
    .kind = SCHEMA_TEXT, .check = fits_one_line,
    .expected = "one line of at most 158 characters, like \"binlog_ignore_db=cache,scratch\""};

const struct schema_type config_type_store = {
    .kind = SCHEMA_TEXT, .check = fsm_store_is_valid, .noun = "path or remote", .enables_section = true,
    .expected = "an absolute path, or remote:path with a remote from rclone's own configuration"};

static void sort_options(const struct schema_type *type, const char *typed, struct text *to)
{
    char unused[1];
    struct text why = TEXT_ON(unused);

    (void)type;
    if (!fsm_options_merge("", typed, to, &why)) text_add(to, typed); /* The check refuses it. */
}

static const struct schema_type type_options = {
    .kind = SCHEMA_PAIRS, .normalise = sort_options, .check = fsm_options_are_valid,
    .expected = "a map like {max_connections: 500}, of up to 2047 characters of ASCII without \" and \\"};

static const struct schema_key spec_keys[] = {
#define SETTING(type, member, field, since, ...) SETTING_PART(member, __VA_ARGS__)
#define SETTING_PART(member, section, key, values, fallback, about)                                                   \
    SCHEMA_KEY(fsm_cluster_spec, section, key, values, member, fallback, about),
#include "fsm/settings.h"
};

#define SERVER_KEY(type, member, field, since, section, key, values, fallback, about)                                 \
    SCHEMA_KEY(fsm_server_spec, section, key, values, member, fallback, about),

static const struct schema_key server_keys[] = {
    SCHEMA_KEY(fsm_server_spec, "", "name", config_type_name, name, NULL, "Its name in commands."),
    SCHEMA_KEY(fsm_server_spec, "", "address", ADDRESS(3306), address, NULL,
               "Where managers and replicas reach it. Use an IP address, or a name in `/etc/hosts`: a failover "
               "cannot finish while a name is not found."),
    SCHEMA_KEY(fsm_server_spec, "", "role", type_role, role, NULL,
               "Exactly one master. At most one backup master, which acknowledges commits and is promoted first."),
#define SETTING SERVER_KEY
#include "fsm/server_settings.h"
};

static const struct schema_list servers_list = {
    .key = "servers",
    .about = "The master and its replicas.",
    SCHEMA_ENTRIES(server_keys, fsm_cluster_spec, servers, servers_n),
};

const struct schema config_cluster_schema = {
    .keys = spec_keys, .keys_n = ARRAY_LEN(spec_keys), .list = &servers_list};

/* An NDB cluster has few of those keys, SQL nodes without roles, and its data and management nodes. */
static const struct schema_key ndb_keys[] = {
    SCHEMA_KEY(fsm_cluster_spec, "", "cluster", config_type_name, name, NULL),
    SCHEMA_KEY(fsm_cluster_spec, "", "flavour", ONE_OF(FSM_FLAVOURS), flavour, NULL),
    SCHEMA_KEY(fsm_cluster_spec, "credentials", "defaults_file", config_type_path, defaults_file, NULL),
    SCHEMA_KEY(fsm_cluster_spec, "credentials", "group", config_type_name, group, "regent"),
    SCHEMA_KEY(fsm_cluster_spec, "detect", "probe", config_type_probe, probe_ms, "500ms"),
    SCHEMA_KEY(fsm_cluster_spec, "detect", "timeout", config_type_timeout, timeout_ms, "1s"),
};

static const struct schema_key sql_node_keys[] = {
    SCHEMA_KEY(fsm_server_spec, "", "name", config_type_name, name, NULL),
    SCHEMA_KEY(fsm_server_spec, "", "address", ADDRESS(3306), address, NULL),
    SCHEMA_KEY(fsm_server_spec, "", "zone", config_type_name, zone, ""),
};

static const struct schema_key node_keys[] = {
    SCHEMA_KEY(fsm_node, "", "name", config_type_name, name, NULL),
    SCHEMA_KEY(fsm_node, "", "role", ONE_OF(FSM_NODE_ROLES), role, NULL),
    SCHEMA_KEY(fsm_node, "", "id", type_node_id, id, NULL),
    SCHEMA_KEY(fsm_node, "", "address", ADDRESS(1186), address, ""),
    SCHEMA_KEY(fsm_node, "", "zone", config_type_name, zone, ""),
};

static const struct schema_list nodes_list = {
    .key = "nodes",
    SCHEMA_ENTRIES(node_keys, fsm_cluster_spec, nodes.list, nodes.n),
};

static const struct schema_list sql_nodes_list = {
    .key = "servers",
    SCHEMA_ENTRIES(sql_node_keys, fsm_cluster_spec, servers, servers_n),
    .next = &nodes_list,
};

static const struct schema ndb_schema = {.keys = ndb_keys, .keys_n = ARRAY_LEN(ndb_keys), .list = &sql_nodes_list};

static bool is_ndb(const struct yaml_file *file)
{
    const struct yaml_node *flavour = file->root != NULL ? yaml_node_find(file->root, "flavour") : NULL;

    return flavour != NULL && flavour->text != NULL && strcasecmp(flavour->text, fsm_flavour_name(FLAVOUR_NDB)) == 0;
}

static int take_ndb(struct fsm_cluster_spec *to, const struct yaml_file *file, struct err *e)
{
    char buffer[FSM_TEXT_SIZE];
    struct text why = TEXT_ON(buffer);
    int rv = schema_read(&ndb_schema, file, to, e);

    if (rv != 0) return rv;
    to->durability = DURABILITY_ASYNC;
    for (uint8_t i = 0; i < to->servers_n; i++) to->servers[i].role = ROLE_SQL;
    if (fsm_nodes_are_valid(&to->nodes, &why)) return 0;
    return yaml_file_error(e, file->path, config_line_of(file, NULL, "nodes"), "%s", buffer);
}

/* Some defaults are shown as values, and stored as 0, which version 1 can hold. */
static void store_defaults(struct fsm_cluster_spec *s)
{
    if (s->acks_n == 1) s->acks_n = 0;
    if (s->verify_spec.policy > 0) s->verify_spec.policy--; /* The schema counts from 1. */
    if (s->write_timeout_ms == FSM_WRITE_TIMEOUT_MS) s->write_timeout_ms = 0;
    if (s->backup_store[0] == '\0') s->backup_every_s = s->backup_keep_s = s->backup_prove_s = 0;
}

static void show_defaults(struct fsm_cluster_spec *s)
{
    s->acks_n = fsm_acks(s->acks_n);
    s->verify_spec.policy++;
    s->write_timeout_ms = fsm_write_timeout_ms(s->write_timeout_ms);
}

static unsigned role_line(const struct yaml_node *servers, int i)
{
    return yaml_node_find(yaml_node_child(servers, (unsigned)i), "role")->line;
}

/* Counts the servers of a role; the second one is refused. */
static int check_single(const struct fsm_cluster_spec *s, const struct yaml_file *file, enum fsm_role role,
                        struct err *e)
{
    const struct yaml_node *items = yaml_node_find(file->root, "servers");
    int first = -1;

    for (int i = 0; i < s->servers_n; i++) {
        if (s->servers[i].role != role) continue;
        if (first < 0) {
            first = i;
            continue;
        }
        return yaml_file_error(e, file->path, role_line(items, i),
                               "server \"%s\" is a second %s, expected one (\"%s\" on line %u)", s->servers[i].name,
                               roles[role - 1], s->servers[first].name, role_line(items, first));
    }
    if (role != ROLE_MASTER || first >= 0) return 0;
    return yaml_file_error(e, file->path, config_line_of(file, NULL, "servers"),
                           "no server has the role master, expected exactly one (the server that accepts writes now)");
}

static int check_detect(const struct fsm_cluster_spec *s, const struct yaml_file *file, struct err *e)
{
    char probe[16], timeout[16];

    schema_print_duration(s->timeout_ms, timeout);
    if (s->refused_ms > s->timeout_ms) {
        return yaml_file_error(e, file->path, config_line_of(file, "detect", "refused"),
                               "detect.refused is longer than detect.timeout (%s), after which the master counts as "
                               "silent: raise that too", timeout);
    }
    if (s->timeout_ms >= 2 * s->probe_ms) return 0;
    schema_print_duration(s->probe_ms, probe);
    return yaml_file_error(e, file->path, config_line_of(file, "detect", "timeout"),
                           "detect.timeout is %s, expected at least twice detect.probe (%s): one lost answer must not "
                           "count as silence", timeout, probe);
}

/* The two settings contradict each other, and an operator may rely on either. */
static int check_unfenced(const struct fsm_cluster_spec *s, const struct yaml_file *file, struct err *e)
{
    if (!s->allow_unfenced || s->durability != DURABILITY_LOSSLESS) return 0;
    return yaml_file_error(e, file->path, config_line_of(file, NULL, "allow_unfenced"),
                           "allow_unfenced is true, and durability is lossless, expected one of them: a lossless "
                           "cluster never continues where a write may be lost");
}

/* Else an operator would believe in backups that are never taken. */
static int check_backups(const struct fsm_cluster_spec *s, const struct yaml_file *file, struct err *e)
{
    if (s->backup_store[0] != '\0' || yaml_node_find(file->root, "backups") == NULL) return 0;
    return yaml_file_error(e, file->path, config_line_of(file, "backups", "store"),
                           "backups.store is missing, expected %s", config_type_store.expected);
}

/* The rules that the replicated state checks too. */
static int check_rules(const struct fsm_cluster_spec *s, const struct yaml_file *file, struct err *e)
{
    const char *acks = fsm_spec_acks_problem(s);
    const char *fence = fsm_fence_policy_problem(&s->fence);
    const char *filters = fsm_filters_problem(s->filters, s->flavour, s->replicas_from_backup);

    if (acks != NULL) {
        return yaml_file_error(e, file->path, config_line_of(file, NULL, "ackers"), "ackers is %u, expected %s",
                               s->acks_n, acks);
    }
    if (fence != NULL) return yaml_file_error(e, file->path, config_line_of(file, NULL, "fence"), "%s", fence);
    if (filters == NULL) return 0;
    return yaml_file_error(e, file->path, config_line_of(file, NULL, "filters"), "filters: expected %s", filters);
}

/* Frees the tree of 'file'. */
static int take_cluster(struct fsm_cluster_spec *to, struct yaml_file *file, struct err *e)
{
    int rv;

    memset(to, 0, sizeof *to); /* Padding too: equal files give equal bytes. */
    rv = is_ndb(file) ? take_ndb(to, file, e) : schema_read(&config_cluster_schema, file, to, e);
    if (rv == 0) rv = config_check_unique(file, &servers_list, e);
    if (rv == 0 && to->flavour != FLAVOUR_NDB) rv = check_single(to, file, ROLE_MASTER, e);
    if (rv == 0) rv = check_single(to, file, ROLE_BACKUP, e);
    if (rv == 0) rv = check_detect(to, file, e);
    if (rv == 0) rv = check_unfenced(to, file, e);
    if (rv == 0) rv = check_backups(to, file, e);
    if (rv == 0) rv = check_rules(to, file, e);
    store_defaults(to);
    yaml_file_free(file);
    return rv;
}

int config_read_cluster(struct fsm_cluster_spec *to, const char *path, struct err *e)
{
    struct yaml_file file;
    int rv = yaml_file_read(&file, path, e);

    return rv == 0 ? take_cluster(to, &file, e) : rv;
}

int config_parse_cluster(struct fsm_cluster_spec *to, const char *content, struct err *e)
{
    struct yaml_file file;
    int rv = yaml_file_parse(&file, "file", content, e);

    return rv == 0 ? take_cluster(to, &file, e) : rv;
}

void config_print_cluster(const struct fsm_cluster_spec *from, FILE *out)
{
    struct fsm_cluster_spec shown = *from;

    show_defaults(&shown);
    schema_print(from->flavour == FLAVOUR_NDB ? &ndb_schema : &config_cluster_schema, &shown, out);
}

json_t *config_settings_to_json(const struct fsm_cluster *cluster, json_t *(*string)(const char *text))
{
    struct fsm_cluster_spec shown = {0};

    fsm_settings_get(cluster, &shown);
    show_defaults(&shown);
    return schema_to_json(&config_cluster_schema, &shown, string);
}

/* JSON has one form for all flavours, so here a role may be "sql". */
static const struct schema_key json_server_keys[] = {
    SCHEMA_KEY(fsm_server_spec, "", "name", config_type_name, name, NULL),
    SCHEMA_KEY(fsm_server_spec, "", "address", ADDRESS(3306), address, NULL),
    SCHEMA_KEY(fsm_server_spec, "", "role", ONE_OF(FSM_ROLES), role, NULL),
#define SETTING SERVER_KEY
#include "fsm/server_settings.h"
};

static const struct schema server_schema = {.keys = json_server_keys, .keys_n = ARRAY_LEN(json_server_keys)};
static const struct schema node_schema = {.keys = node_keys, .keys_n = ARRAY_LEN(node_keys)};

json_t *config_server_to_json(const struct fsm_server *server, json_t *(*string)(const char *text))
{
    struct fsm_server_spec shown = {0};

    fsm_server_settings_get(server, &shown);
    return schema_to_json(&server_schema, &shown, string);
}

bool config_settings_from_json(struct fsm_cluster_spec *to, const json_t *json)
{
    const json_t *servers = json_object_get(json, "servers"), *nodes = json_object_get(json, "nodes");

    memset(to, 0, sizeof *to);
    if (json_array_size(servers) > FSM_SERVERS_MAX || json_array_size(nodes) > FSM_NODES_MAX) return false;
    if (!schema_from_json(&config_cluster_schema, json, to)) return false;
    store_defaults(to);
    to->servers_n = (uint8_t)json_array_size(servers);
    for (uint8_t i = 0; i < to->servers_n; i++) {
        if (!schema_from_json(&server_schema, json_array_get(servers, i), &to->servers[i])) return false;
        if (to->servers[i].role == fsm_role_none) return false;
    }
    to->nodes.n = (uint8_t)json_array_size(nodes);
    for (uint8_t i = 0; i < to->nodes.n; i++) {
        if (!schema_from_json(&node_schema, json_array_get(nodes, i), &to->nodes.list[i])) return false;
    }
    return true;
}
