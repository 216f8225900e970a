/* A declaration in JSON as a struct: shape and sizes are checked here, everything else by the group. */
#include "cmd/regent/cluster/declaration.h"

#include <string.h>

#include "cmd/regent/render/render.h"
#include "config/config.h"
#include "lib/base/text.h"

static bool read_servers(json_t *servers, struct fsm_cluster_spec *spec)
{
    size_t n = json_array_size(servers);
    if (n > FSM_SERVERS_MAX) return false;
    spec->servers_n = (uint8_t)n;
    for (size_t i = 0; i < n; i++) {
        json_t *from = json_array_get(servers, i);
        spec->servers[i].role = fsm_role_parse(field(from, "role"));
        if (!TEXT_COPY(spec->servers[i].name, field(from, "name")) ||
            !TEXT_COPY(spec->servers[i].address, field(from, "address")) ||
            !TEXT_COPY(spec->servers[i].device, field(from, "device")) ||
            spec->servers[i].role == fsm_role_none)
            return false;
    }
    return true;
}

static bool read_nodes(json_t *list, struct fsm_nodes *nodes)
{
    for (; nodes->n < json_array_size(list) && nodes->n < FSM_NODES_MAX; nodes->n++) {
        json_t *from = json_array_get(list, nodes->n);
        struct fsm_node *node = &nodes->list[nodes->n];
        json_int_t id = json_integer_value(json_object_get(from, "id"));
        node->role = fsm_node_role_parse(field(from, "role"));
        node->id = id > 0 && id <= FSM_NODE_ID_MAX ? (uint32_t)id : 0;
        if (!TEXT_COPY(node->name, field(from, "name")) || !TEXT_COPY(node->address, field(from, "address")))
            return false;
    }
    return nodes->n == json_array_size(list);
}

bool declaration_read(json_t *declaration, struct fsm_cluster_spec *spec)
{
    if (!config_settings_from_json(spec, declaration)) return false;
    spec->untested_version = field_is_true(declaration, "untested_version");
    return spec->name[0] != '\0' && spec->flavour != fsm_flavour_none && spec->durability != fsm_durability_none &&
           spec->probe_ms != 0 && spec->timeout_ms != 0 &&
           read_nodes(json_object_get(declaration, "nodes"), &spec->nodes) &&
           read_servers(json_object_get(declaration, "servers"), spec);
}

void declaration_apply(const struct fsm_cluster_spec *spec, struct fsm_cluster *cluster)
{
    memset(cluster, 0, sizeof *cluster);
    cluster->used = true;
    cluster->master = cluster->backup = FSM_SERVER_NONE;
    fsm_settings_set(cluster, spec);
    cluster->untested_version = spec->untested_version;
    cluster->nodes = spec->nodes;
    cluster->servers_n = spec->servers_n;
    for (uint8_t i = 0; i < spec->servers_n; i++) {
        (void)TEXT_COPY(cluster->servers[i].name, spec->servers[i].name);
        (void)TEXT_COPY(cluster->servers[i].address, spec->servers[i].address);
        cluster->servers[i].declared = spec->servers[i].role;
        cluster->servers[i].state = SERVER_NEW;
    }
}
