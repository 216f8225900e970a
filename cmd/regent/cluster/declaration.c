/* A declaration in JSON as a struct: shape and sizes are checked here, everything else by the group. */
#include "cmd/regent/cluster/declaration.h"

#include <string.h>

#include "cmd/regent/render/render.h"
#include "config/config.h"

bool declaration_read(json_t *declaration, struct fsm_cluster_spec *spec)
{
    if (!config_settings_from_json(spec, declaration)) return false;
    spec->untested_version = flag_at(declaration, "untested_version");
    return spec->name[0] != '\0' && spec->flavour != fsm_flavour_none && spec->durability != fsm_durability_none &&
           spec->probe_ms != 0 && spec->timeout_ms != 0;
}

void declaration_apply(const struct fsm_cluster_spec *spec, struct fsm_cluster *cluster)
{
    memset(cluster, 0, sizeof *cluster);
    cluster->used = true;
    cluster->master = cluster->backup = FSM_SERVER_NONE;
    fsm_settings_set(cluster, spec);
    (void)TEXT_COPY(cluster->site.primary, spec->standby_of);
    cluster->untested_version = spec->untested_version;
    cluster->nodes = spec->nodes;
    cluster->servers_n = spec->servers_n;
    for (uint8_t i = 0; i < spec->servers_n; i++) {
        fsm_server_settings_set(&cluster->servers[i], &spec->servers[i]);
        cluster->servers[i].state = SERVER_NEW;
    }
}

static bool give_role(struct fsm_cluster_spec *spec, const char *name, enum fsm_role role)
{
    struct fsm_server_spec *named = NULL, *holder = NULL;
    for (struct fsm_server_spec *s = spec->servers; s < spec->servers + spec->servers_n; s++) {
        if (text_equal(s->name, name)) named = s;
        if (s->role == role) holder = s;
    }
    if (named == NULL || named == holder) return false;
    if (holder != NULL) holder->role = named->role;
    named->role = role;
    return true;
}

bool declaration_take_present_roles(json_t *declaration, struct fsm_cluster_spec *spec)
{
    bool has_other_backup = give_role(spec, text_at(declaration, "backup"), ROLE_BACKUP);
    bool has_other_master = give_role(spec, text_at(declaration, "master"), ROLE_MASTER);
    return has_other_backup || has_other_master;
}
