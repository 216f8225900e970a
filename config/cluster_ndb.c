/* The cluster file of an NDB cluster: SQL nodes without roles, and the data and management nodes. */
#include "config/cluster_ndb.h"

#include "config/config.h"
#include "config/types.h"
#include "lib/base/text.h"

/* The schema has no kind for numbers. */
struct ndb_file {
    struct fsm_cluster_spec spec;
    uint8_t nodes_n;
    struct entry {
        struct fsm_node node;
        char id[8];
    } nodes[FSM_NODES_MAX];
};

static bool is_node_id(const char *text)
{
    uint64_t id;

    return text_to_u64(text, &id) && id >= 1 && id <= FSM_NODE_ID_MAX;
}

#define NAME_OF(id, text) #text,
static const char *const flavours[] = {FSM_FLAVOURS(NAME_OF)};
static const char *const roles[] = {FSM_NODE_ROLES(NAME_OF)};
#undef NAME_OF

static const struct schema_type type_flavour = {
    .kind = SCHEMA_ENUM, .choices = flavours, .choices_n = ARRAY_LEN(flavours)};
static const struct schema_type type_role = {.kind = SCHEMA_ENUM, .choices = roles, .choices_n = ARRAY_LEN(roles)};
static const struct schema_type type_id = {
    .kind = SCHEMA_TEXT, .expected = "its NodeId in config.ini, from 1 to 255", .check = is_node_id};

#define SIZE_OF(member) sizeof(((struct ndb_file *)0)->member)
#define ROW(section, key, type, member, fallback)                                                                     \
    {section, key, &type, offsetof(struct ndb_file, member), SIZE_OF(member), fallback}
#define ITEM_ROW(list, key, type, member, fallback)                                                                   \
    {"", key, &type, offsetof(struct ndb_file, list[0].member) - offsetof(struct ndb_file, list), \
     SIZE_OF(list[0].member), fallback}

static const struct schema_key file_keys[] = {
    ROW("", "cluster", config_type_name, spec.name, NULL),
    ROW("", "flavour", type_flavour, spec.flavour, NULL),
    ROW("credentials", "defaults_file", config_type_path, spec.defaults_file, NULL),
    ROW("credentials", "group", config_type_name, spec.group, "regent"),
    ROW("detect", "probe", config_type_probe, spec.probe_ms, "500ms"),
    ROW("detect", "timeout", config_type_timeout, spec.timeout_ms, "1s"),
};

static const struct schema_key server_keys[] = {
    ITEM_ROW(spec.servers, "name", config_type_name, name, NULL),
    ITEM_ROW(spec.servers, "address", config_type_address, address, NULL),
};

static const struct schema_key node_keys[] = {
    ITEM_ROW(nodes, "name", config_type_name, node.name, NULL),
    ITEM_ROW(nodes, "role", type_role, node.role, NULL),
    ITEM_ROW(nodes, "id", type_id, id, NULL),
    ITEM_ROW(nodes, "address", config_type_address, node.address, ""),
};

static const struct schema_list node_list = {
    .key = "nodes",
    .keys = node_keys,
    .keys_n = ARRAY_LEN(node_keys),
    .offset = offsetof(struct ndb_file, nodes),
    .item_size = sizeof(struct entry),
    .count_offset = offsetof(struct ndb_file, nodes_n),
    .count_size = sizeof(uint8_t),
    .max = FSM_NODES_MAX,
};

static const struct schema_list server_list = {
    .key = "servers",
    .keys = server_keys,
    .keys_n = ARRAY_LEN(server_keys),
    .offset = offsetof(struct ndb_file, spec.servers),
    .item_size = SIZE_OF(spec.servers[0]),
    .count_offset = offsetof(struct ndb_file, spec.servers_n),
    .count_size = sizeof(uint8_t),
    .max = FSM_SERVERS_MAX,
    .next = &node_list,
};

static const struct schema file_schema = {.keys = file_keys, .keys_n = ARRAY_LEN(file_keys), .list = &server_list};

bool config_is_ndb(const struct yaml_file *file)
{
    const struct yaml_node *flavour = file->root != NULL ? yaml_node_find(file->root, "flavour") : NULL;

    return flavour != NULL && flavour->text != NULL && text_equal(flavour->text, fsm_flavour_name(FLAVOUR_NDB));
}

int config_take_ndb(struct fsm_cluster_spec *to, const struct yaml_file *file, struct err *e)
{
    struct ndb_file read = {0};
    int rv = schema_read(&file_schema, file, &read, e);

    if (rv != 0) return rv;
    *to = read.spec;
    to->durability = DURABILITY_ASYNC;
    for (uint8_t i = 0; i < to->servers_n; i++) to->servers[i].role = ROLE_SQL;
    for (; to->nodes.n < read.nodes_n; to->nodes.n++) {
        uint64_t id = 0;

        MUST(text_to_u64(read.nodes[to->nodes.n].id, &id));
        to->nodes.list[to->nodes.n] = read.nodes[to->nodes.n].node;
        to->nodes.list[to->nodes.n].id = (uint32_t)id;
    }
    char buffer[FSM_TEXT_SIZE];
    struct text why = TEXT_ON(buffer);
    if (fsm_nodes_are_valid(&to->nodes, &why)) return 0;
    return yaml_file_error(e, file->path, config_line_of(file, NULL, "nodes"), "%s", buffer);
}

void config_print_ndb(const struct fsm_cluster_spec *from, FILE *out)
{
    struct ndb_file shown = {.spec = *from, .nodes_n = from->nodes.n};

    for (uint8_t i = 0; i < from->nodes.n; i++) {
        struct text id = TEXT_ON(shown.nodes[i].id);

        shown.nodes[i].node = from->nodes.list[i];
        text_addf(&id, "%u", from->nodes.list[i].id);
    }
    schema_print(&file_schema, &shown, out);
}
