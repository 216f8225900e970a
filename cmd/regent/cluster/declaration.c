/* A declaration in JSON as a struct: shape and sizes are checked here, everything else by the group. */
#include "cmd/regent/cluster/declaration.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>

#include "cmd/regent/render/render.h"
#include "config/config.h"
#include "config/types.h"
#include "manager/ops/report.h"

bool declaration_read(json_t *declaration, struct fsm_cluster_spec *spec)
{
    if (!config_settings_from_json(spec, declaration)) return false;
    spec->untested_version = flag_at(declaration, "untested_version");
    spec->watch_only = flag_at(declaration, "watch_only");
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

void declaration_begin(struct fsm_cluster_spec *spec, const char *path)
{
    const char *slash = path != NULL ? strrchr(path, '/') : NULL, *name = slash != NULL ? slash + 1 : path;
    size_t n = name != NULL ? strcspn(name, ".") : 0;

    memset(spec, 0, sizeof *spec);
    if (n > 0 && n < sizeof spec->name) (void)text_copy(spec->name, n + 1, name);
    if (!config_type_name.check(spec->name)) (void)TEXT_COPY(spec->name, "cluster1");
    spec->durability = DURABILITY_PREFER_LOSSLESS;
    spec->probe_ms = 500;
    spec->timeout_ms = 1000;
    (void)TEXT_COPY(spec->defaults_file, "/etc/regent/my.cnf");
    (void)TEXT_COPY(spec->group, "regent");
}

json_t *declaration_json(const struct fsm_cluster_spec *spec)
{
    static struct fsm_cluster cluster;
    json_t *json;

    declaration_apply(spec, &cluster);
    json = report_declaration(&cluster);
    (void)json_object_del(json, "epoch");
    (void)json_object_del(json, "master");
    (void)json_object_del(json, "version");
    return json;
}

int declaration_write(const struct fsm_cluster_spec *spec, const char *path, struct err *e)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
    FILE *out = fd >= 0 ? fdopen(fd, "w") : NULL;

    if (out != NULL) config_print_cluster(spec, out);
    if (out != NULL && fclose(out) == 0) return 0;
    if (errno != EEXIST) return err_errno(e, -errno, "--write %s", path);
    return err_set(e, -EEXIST, "--write %s: it exists, and is not replaced: remove it, or choose another name", path);
}

void declaration_print_written(const struct fsm_cluster_spec *spec, const char *path)
{
    printf("%s is written", path);
    for (uint8_t i = 0; i < spec->servers_n; i++) {
        const struct fsm_server_spec *s = &spec->servers[i];

        printf("%s%s is %s%s", i > 0 ? ", " : ": ", s->name, s->address, s->role == ROLE_MASTER ? " (master)" : "");
    }
    puts(".");
}
