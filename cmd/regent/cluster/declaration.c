/* A declaration in JSON as a struct: shape and sizes are checked here, everything else by the group. */
#include "cmd/regent/cluster/declaration.h"

#include <string.h>

#include "cmd/regent/render/render.h"
#include "fsm/fencing.h"
#include "fsm/verify.h"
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

static bool read_ms(json_t *object, const char *key, uint32_t *ms)
{
    json_int_t value = json_integer_value(json_object_get(object, key));
    *ms = value > 0 && value <= UINT32_MAX ? (uint32_t)value : 0;
    return *ms != 0;
}

static void read_fence(json_t *fence, struct fsm_fence_policy *policy)
{
    json_t *layer;
    size_t at;
    if (fence == NULL) return;
    policy->ruled_out = (1u << FSM_LAYERS_N) - 1;
    json_array_foreach(json_object_get(fence, "suffice"), at, layer)
    {
        for (unsigned i = 0; json_is_string(layer) && i < FSM_LAYERS_N; i++) {
            if (text_equal(json_string_value(layer), fsm_fence_layers[i])) policy->ruled_out &= ~(1u << i);
        }
    }
    (void)read_ms(fence, "lease_ms", &policy->lease_ms);
    policy->is_strict = text_equal(field(fence, "lease_mode"), "strict");
    policy->assumes_no_pause = field_is_true(fence, "assume_no_pause");
}

bool declaration_read(json_t *declaration, struct fsm_cluster_spec *spec)
{
    json_t *credentials = json_object_get(declaration, "credentials"), *detect = json_object_get(declaration, "detect");
    memset(spec, 0, sizeof *spec);
    spec->flavour = fsm_flavour_parse(field(declaration, "flavour"));
    spec->durability = fsm_durability_parse(field(declaration, "durability"));
    spec->allow_unfenced = field_is_true(declaration, "allow_unfenced"); /* Older managers do not send it. */
    spec->replicas_from_backup = text_equal(field(declaration, "replicas_from"), "backup");
    spec->untested_version = field_is_true(declaration, "untested_version");
    read_fence(json_object_get(declaration, "fence"), &spec->fence);
    (void)read_ms(detect, "write_timeout_ms", &spec->write_timeout_ms);
    if (spec->write_timeout_ms == FSM_WRITE_TIMEOUT_MS) spec->write_timeout_ms = 0;
    (void)read_ms(detect, "refused_ms", &spec->refused_ms);
    (void)read_ms(declaration, "failover_budget_ms", &spec->failover_budget_ms);
    (void)read_ms(json_object_get(declaration, "verify"), "every_ms", &spec->verify.every_ms);
    spec->verify.policy = fsm_remedy_parse(field(json_object_get(declaration, "verify"), "policy"));
    json_int_t acks_n = json_integer_value(json_object_get(declaration, "ackers"));
    spec->acks_n = acks_n > 1 && acks_n <= FSM_ACKS_MAX ? (uint32_t)acks_n : 0;
    return spec->flavour != fsm_flavour_none && spec->durability != fsm_durability_none &&
           TEXT_COPY(spec->name, field(declaration, "cluster")) && spec->name[0] != '\0' &&
           TEXT_COPY(spec->defaults_file, field(credentials, "defaults_file")) &&
           TEXT_COPY(spec->group, field(credentials, "group")) && read_ms(detect, "probe_ms", &spec->probe_ms) &&
           read_ms(detect, "timeout_ms", &spec->timeout_ms) &&
           TEXT_COPY(spec->filters, field(declaration, "filters")) &&
           read_nodes(json_object_get(declaration, "nodes"), &spec->nodes) &&
           read_servers(json_object_get(declaration, "servers"), spec);
}

void declaration_apply(const struct fsm_cluster_spec *spec, struct fsm_cluster *cluster)
{
    memset(cluster, 0, sizeof *cluster);
    cluster->used = true;
    cluster->master = cluster->backup = FSM_SERVER_NONE;
    (void)TEXT_COPY(cluster->name, spec->name);
    (void)TEXT_COPY(cluster->defaults_file, spec->defaults_file);
    (void)TEXT_COPY(cluster->group, spec->group);
    (void)TEXT_COPY(cluster->filters, spec->filters);
    cluster->flavour = spec->flavour;
    cluster->durability = spec->durability;
    cluster->allow_unfenced = spec->allow_unfenced;
    cluster->replicas_from_backup = spec->replicas_from_backup;
    cluster->untested_version = spec->untested_version;
    cluster->probe_ms = spec->probe_ms;
    cluster->timeout_ms = spec->timeout_ms;
    cluster->write_timeout_ms = spec->write_timeout_ms;
    cluster->refused_ms = spec->refused_ms;
    cluster->failover_budget_ms = spec->failover_budget_ms;
    cluster->acks_n = spec->acks_n;
    cluster->fence = spec->fence;
    cluster->verify_spec = spec->verify;
    cluster->nodes = spec->nodes;
    cluster->servers_n = spec->servers_n;
    for (uint8_t i = 0; i < spec->servers_n; i++) {
        (void)TEXT_COPY(cluster->servers[i].name, spec->servers[i].name);
        (void)TEXT_COPY(cluster->servers[i].address, spec->servers[i].address);
        cluster->servers[i].declared = spec->servers[i].role;
        cluster->servers[i].state = SERVER_NEW;
    }
}
