/* CLUSTER_SET: declares a cluster, or changes a declaration. PURE.
 *
 * A declaration states what an operator wants; it never changes the current master, epochs or reigns. */
#include <string.h>

#include "fsm/fencing.h"
#include "fsm/filters.h"
#include "fsm/history.h"
#include "fsm/internal.h"
#include "fsm/options_list.h"
#include "fsm/site.h"
#include "fsm/version.h"

enum { PERIOD_MIN_MS = 10, PERIOD_MAX_MS = 600000 };

static bool is_name_char(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
}

bool fsm_name_is_valid(const char *name)
{
    if (!is_name_char(name[0])) return false;
    for (size_t i = 1; name[i] != '\0'; i++) {
        if (!is_name_char(name[i]) && name[i] != '.' && name[i] != '_' && name[i] != '-') return false;
    }
    return true;
}

bool fsm_address_is_valid(const char *address)
{
    const char *colon = strrchr(address, ':');
    uint64_t port;

    return colon != NULL && colon != address && text_to_u64(colon + 1, &port) && port >= 1 && port <= 65535;
}

bool fsm_store_is_valid(const char *store)
{
    const char *p = store;

    for (; *p != '\0'; p++) {
        if ((unsigned char)*p < ' ' || *p == 0x7f) return false;
    }
    if (store[0] == '/') return true;
    if (!is_name_char(store[0])) return false;
    for (p = store; is_name_char(*p) || *p == '.' || *p == '_' || *p == '-'; p++) continue;
    return *p == ':';
}

/* The place of the server with that name in 'spec', or FSM_SERVER_NONE. */
static uint8_t spec_find(const struct fsm_cluster_spec *spec, const char *name)
{
    for (uint8_t i = 0; i < spec->servers_n; i++) {
        if (text_equal(spec->servers[i].name, name)) return i;
    }
    return FSM_SERVER_NONE;
}

static enum fsm_code check_server(struct fsm_apply *a, const struct fsm_cluster_spec *spec, uint8_t i)
{
    const char *name = spec->servers[i].name, *device = spec->servers[i].device;

    if (!fsm_name_is_valid(name)) return FSM_REFUSE(a, FSM_INVALID, "server %d: \"%s\" is not a name", i + 1, name);
    if (!fsm_address_is_valid(spec->servers[i].address)) {
        return FSM_REFUSE(a, FSM_INVALID, "server %s: \"%s\" is not host:port", name, spec->servers[i].address);
    }
    if (spec->servers[i].role <= fsm_role_none || spec->servers[i].role >= fsm_role_count) {
        return FSM_REFUSE(a, FSM_INVALID, "server %s: no such role", name);
    }
    if (device[0] != '\0' && (!fsm_name_is_valid(device) || spec->flavour == FLAVOUR_NDB)) {
        return FSM_REFUSE(a, FSM_INVALID, "server %s: \"%s\" cannot be its device", name, device);
    }
    for (uint8_t j = 0; j < i; j++) {
        if (device[0] != '\0' && text_equal(spec->servers[j].device, device)) {
            return FSM_REFUSE(a, FSM_INVALID, "servers %s and %s have the same device %s, which would power off a "
                              "master together with its successor", spec->servers[j].name, name, device);
        }
        if (text_equal(spec->servers[j].name, name)) {
            return FSM_REFUSE(a, FSM_INVALID, "server %s is declared twice", name);
        }
        if (text_equal(spec->servers[j].address, spec->servers[i].address)) {
            return FSM_REFUSE(a, FSM_INVALID, "servers %s and %s have the same address", spec->servers[j].name, name);
        }
    }
    return FSM_OK;
}

static enum fsm_code check_servers(struct fsm_apply *a, const struct fsm_cluster_spec *spec)
{
    unsigned masters = 0;
    unsigned backups = 0;
    unsigned sql_n = 0;
    struct text why = TEXT_ON(a->result->text);

    if (spec->servers_n < 1 || spec->servers_n > FSM_SERVERS_MAX) {
        return FSM_REFUSE(a, FSM_INVALID, "a cluster has 1 to %d servers, not %d", FSM_SERVERS_MAX, spec->servers_n);
    }
    for (uint8_t i = 0; i < spec->servers_n; i++) {
        enum fsm_code code = check_server(a, spec, i);
        if (code != FSM_OK) return code;
        masters += spec->servers[i].role == ROLE_MASTER;
        backups += spec->servers[i].role == ROLE_BACKUP;
        sql_n += spec->servers[i].role == ROLE_SQL;
    }
    if (spec->flavour == FLAVOUR_NDB && sql_n == spec->servers_n) {
        return fsm_nodes_are_valid(&spec->nodes, &why) ? FSM_OK : FSM_INVALID;
    }
    if (sql_n + spec->nodes.n > 0) return FSM_REFUSE(a, FSM_INVALID, "only NDB has nodes, and it has no roles");
    if (masters != 1) return FSM_REFUSE(a, FSM_INVALID, "a cluster declares one master, not %u", masters);
    if (backups > 1) return FSM_REFUSE(a, FSM_INVALID, "a cluster declares at most one backup master, not %u", backups);
    return FSM_OK;
}

const char *fsm_spec_acks_problem(const struct fsm_cluster_spec *spec)
{
    if (spec->acks_n <= 1) return NULL;
    if (spec->acks_n > FSM_ACKS_MAX) return "a number from 1 to 7";
    if (spec->flavour != FLAVOUR_MYSQL) return "1: only MySQL can wait for several acknowledgements";
    if (spec->durability == DURABILITY_ASYNC) return "1: the commits of an async cluster wait for no acknowledgement";
    return spec->acks_n < spec->servers_n ? NULL : "at most the number of servers beside the master";
}

static const char *find_backups_problem(const struct fsm_cluster_spec *spec)
{
    if (spec->backup_store[0] == '\0') return NULL;
    if (spec->flavour == FLAVOUR_NDB) return "NDB has backups of its own";
    if (!fsm_store_is_valid(spec->backup_store)) return "the store is neither an absolute path nor remote:path";
    return spec->backup_keep_s == 0 ? "they must be kept for some time" : NULL;
}

static enum fsm_code check_spec(struct fsm_apply *a, const struct fsm_cluster_spec *spec)
{
    if (!fsm_name_is_valid(spec->name)) {
        return FSM_REFUSE(a, FSM_INVALID, "\"%s\" is not a name: letters, digits, then also . _ -", spec->name);
    }
    if (spec->flavour <= fsm_flavour_none || spec->flavour >= fsm_flavour_count) {
        return FSM_REFUSE(a, FSM_INVALID, "cluster %s: no such flavour", spec->name);
    }
    if (spec->durability <= fsm_durability_none || spec->durability >= fsm_durability_count) {
        return FSM_REFUSE(a, FSM_INVALID, "cluster %s: no such durability", spec->name);
    }
    if (spec->probe_ms < PERIOD_MIN_MS || spec->probe_ms > PERIOD_MAX_MS || spec->timeout_ms < PERIOD_MIN_MS ||
        spec->timeout_ms > PERIOD_MAX_MS) {
        return FSM_REFUSE(a, FSM_INVALID, "cluster %s: probe and timeout are %d ms to %d ms", spec->name,
                          PERIOD_MIN_MS, PERIOD_MAX_MS);
    }
    uint32_t write_ms = fsm_write_timeout_ms(spec->write_timeout_ms);
    if (write_ms < FSM_WRITE_TIMEOUT_MIN_MS || write_ms > FSM_WRITE_TIMEOUT_MAX_MS) {
        return FSM_REFUSE(a, FSM_INVALID, "cluster %s: write_timeout is %d ms to %d ms", spec->name,
                          FSM_WRITE_TIMEOUT_MIN_MS, FSM_WRITE_TIMEOUT_MAX_MS);
    }
    if (spec->refused_ms != 0 && (spec->refused_ms < FSM_REFUSED_MIN_MS || spec->refused_ms > spec->timeout_ms)) {
        return FSM_REFUSE(a, FSM_INVALID, "cluster %s: refused is %d ms to timeout", spec->name, FSM_REFUSED_MIN_MS);
    }
    uint32_t budget_ms = fsm_failover_budget_ms(spec->failover_budget_ms);
    if (budget_ms < FSM_BUDGET_MIN_MS || budget_ms > FSM_BUDGET_MAX_MS) {
        return FSM_REFUSE(a, FSM_INVALID, "cluster %s: failover_budget is %d ms to %d ms", spec->name,
                          FSM_BUDGET_MIN_MS, FSM_BUDGET_MAX_MS);
    }
    if (fsm_fence_policy_problem(&spec->fence) != NULL) {
        return FSM_REFUSE(a, FSM_INVALID, "cluster %s: %s", spec->name, fsm_fence_policy_problem(&spec->fence));
    }
    if (fsm_spec_acks_problem(spec) != NULL) {
        return FSM_REFUSE(a, FSM_INVALID, "cluster %s: ackers is %u, expected %s", spec->name, spec->acks_n,
                          fsm_spec_acks_problem(spec));
    }
    if (fsm_filters_problem(spec->filters, spec->flavour, spec->replicas_from_backup) != NULL) {
        return FSM_REFUSE(a, FSM_INVALID, "cluster %s: filters: expected %s", spec->name,
                          fsm_filters_problem(spec->filters, spec->flavour, spec->replicas_from_backup));
    }
    if (!fsm_options_are_valid(spec->server_options)) {
        return FSM_REFUSE(a, FSM_INVALID, "cluster %s: server_options is no list of options", spec->name);
    }
    if (find_backups_problem(spec) != NULL) {
        return FSM_REFUSE(a, FSM_INVALID, "cluster %s: backups: %s", spec->name, find_backups_problem(spec));
    }
    return check_servers(a, spec);
}

static void set_settings(struct fsm_apply *a, struct fsm_cluster *cluster, const struct fsm_cluster_spec *spec)
{
    fsm_settings_set(cluster, spec);
    cluster->untested_version |= spec->untested_version;
    cluster->version = a->index;
}

/* Appends server 'i' of 'spec'. Before enrolment it has the role in the file; later only committed decisions change
 * roles. */
static void add_server(struct fsm_cluster *cluster, const struct fsm_cluster_spec *spec, uint8_t i)
{
    struct fsm_server *s = &cluster->servers[cluster->servers_n++];

    memset(s, 0, sizeof(*s));
    fsm_server_settings_set(s, &spec->servers[i]);
    s->role = cluster->epoch == 0 ? s->declared : ROLE_REPLICA;
    s->state = SERVER_NEW;
}

static enum fsm_code create(struct fsm_apply *a, const struct fsm_cluster_spec *spec)
{
    unsigned place = 0;

    if (fsm_cluster_find(a->state, spec->name) != NULL) {
        return FSM_REFUSE(a, FSM_EXISTS, "cluster %s exists: use apply to change it", spec->name);
    }
    while (place < FSM_CLUSTERS_MAX && a->state->clusters[place].used) place++;
    if (fsm_limits_check_cluster(a, place) != FSM_OK) return FSM_FULL;
    if (spec->flavour == FLAVOUR_NDB && place >= FSM_BLOCK_PLACES && a->state->version < FSM_VERSION_ANY_PLACE) {
        return FSM_REFUSE(a, FSM_FULL, "only the first %d clusters of a group can be of NDB until all managers are "
                          "upgraded", FSM_BLOCK_PLACES);
    }
    /* A free place is all zero, and clearing it would make the room of all its servers resident. */
    struct fsm_cluster *cluster = &a->state->clusters[place];
    cluster->used = true;
    a->state->last_block = fsm_find_last_block(a->state);
    cluster->master = FSM_SERVER_NONE;
    cluster->backup = FSM_SERVER_NONE;
    set_settings(a, cluster, spec);
    for (uint8_t i = 0; i < spec->servers_n; i++) add_server(cluster, spec, i);
    (void)fsm_nodes_set(&cluster->nodes, &spec->nodes);
    fsm_take_over(a->state, cluster, spec);
    FSM_RECORD(a, cluster, cluster_added, cluster->name, PHRASE_NUMBER(cluster->servers_n));
    cluster->watch_only = spec->watch_only;
    if (cluster->watch_only) {
        FSM_SAY(a, only_watched);
        fsm_watch_declared(a, cluster);
    }
    fsm_site_join(a, cluster);
    return FSM_OK;
}

/* A file may be out of date, so it neither removes a server nor moves a member: fsm/apply_server.c does. */
static enum fsm_code check_change(struct fsm_apply *a, const struct fsm_cluster *cluster,
                                  const struct fsm_cluster_spec *spec)
{
    if (spec->flavour != cluster->flavour) {
        return FSM_REFUSE(a, FSM_INVALID, "the flavour of %s cannot change", cluster->name);
    }
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        const struct fsm_server *s = &cluster->servers[i];
        uint8_t at = spec_find(spec, s->name);

        if (at == FSM_SERVER_NONE && cluster->watch_only) { /* No duty has to be moved first. */
            if (i != cluster->master) continue;
            return FSM_REFUSE(a, FSM_INVALID, "%s, the master of %s, is missing: keep it in the file until regent "
                              "status shows another master", s->name, cluster->name);
        }
        if (at == FSM_SERVER_NONE) {
            return FSM_REFUSE(a, FSM_INVALID, "server %s of %s is missing, so nothing of the file is applied: add it "
                              "there, or take it out by regent server remove", s->name, cluster->name);
        }
        if (s->state == SERVER_MEMBER && !text_equal(s->address, spec->servers[at].address)) {
            return FSM_REFUSE(a, FSM_INVALID, "%s is managed, and keeps its address: regent server move changes it",
                              s->name);
        }
    }
    return FSM_OK;
}

/* True when 'spec' changes nothing that Regent acts on. After the enrolment, roles only say which two
 * servers are preferred as the backup. */
static bool is_in_force(const struct fsm_cluster *cluster, const struct fsm_cluster_spec *spec)
{
    for (uint8_t i = 0; i < spec->servers_n; i++) {
        uint8_t at = fsm_server_find(cluster, spec->servers[i].name);

        if (at == FSM_SERVER_NONE || !fsm_server_settings_equal(&cluster->servers[at], &spec->servers[i])) return false;
        if (cluster->epoch == 0 && cluster->servers[at].declared != spec->servers[i].role) return false;
        if ((cluster->servers[at].declared == ROLE_REPLICA) != (spec->servers[i].role == ROLE_REPLICA)) return false;
    }
    return fsm_settings_equal(cluster, spec) && (cluster->untested_version || !spec->untested_version);
}

static bool is_declared(const struct fsm_cluster *cluster, const struct fsm_cluster_spec *spec)
{
    struct fsm_nodes nodes = cluster->nodes;

    if (spec->servers_n != cluster->servers_n) return false;
    if (!is_in_force(cluster, spec) || fsm_nodes_set(&nodes, &spec->nodes)) return false;
    for (uint8_t i = 0; i < spec->servers_n; i++) {
        uint8_t at = fsm_server_find(cluster, spec->servers[i].name);

        if (cluster->servers[at].declared != spec->servers[i].role) return false;
    }
    return true;
}

/* A lossless failover waits for an acker, which may be gone for good. It cannot be aborted then, and to end it would
 * cost the proof of the old reign. So a file that only gives up that wait is accepted while the plan runs. */
static bool ends_wait_for_acker(const struct fsm_apply *a, const struct fsm_cluster *cluster,
                                struct fsm_cluster_spec *spec)
{
    const struct fsm_plan *plan = fsm_plan_find(a->state, cluster->plan);

    if (a->state->version < 3 || plan == NULL || plan->kind != PLAN_FAILOVER) return false;
    if (plan->step != STEP_ESTABLISH || cluster->durability != DURABILITY_LOSSLESS) return false;
    if (spec->durability != DURABILITY_PREFER_LOSSLESS) return false;
    spec->durability = DURABILITY_LOSSLESS;
    bool is_all = is_declared(cluster, spec);
    spec->durability = DURABILITY_PREFER_LOSSLESS;
    return is_all;
}

static enum fsm_code change(struct fsm_apply *a, const struct fsm_cluster_spec *file)
{
    struct fsm_cluster_spec copy = *file, *spec = &copy;
    struct fsm_cluster *cluster = fsm_apply_cluster(a, spec->name);
    enum fsm_code code;

    if (cluster == NULL) return FSM_NOT_FOUND;
    /* The file may be older than they are, and new ones have to be tried on the servers: fsm/options.c. */
    FSM_TEXT_SET(spec->server_options, cluster->server_options);
    /* A new version would end all sessions and readings of the cluster. */
    if (a->state->version >= FSM_VERSION_SAME_FILE && is_declared(cluster, spec)) {
        FSM_TEXT_SET(a->result->text, "nothing is new");
        return FSM_OK;
    }
    if (cluster->plan != 0 && !ends_wait_for_acker(a, cluster, spec)) return fsm_refuse_busy(a, cluster);
    code = check_change(a, cluster, spec);
    if (code != FSM_OK) return code;
    bool is_same = is_in_force(cluster, spec), has_new_roles = false;
    bool names_other_site = !text_equal(cluster->standby_of, spec->standby_of);
    if (fsm_nodes_set(&cluster->nodes, &spec->nodes)) is_same = false;
    for (uint8_t i = cluster->servers_n; cluster->watch_only && i-- > 0;) {
        if (spec_find(spec, cluster->servers[i].name) != FSM_SERVER_NONE) continue;
        fsm_server_delete(a->state, cluster, i);
        is_same = false;
    }
    set_settings(a, cluster, spec);
    /* One that an older release has enrolled has no id, by which a store could tell it from another of its name. */
    if (fsm_has_store(cluster) && cluster->epoch != 0 && cluster->history.id == 0) fsm_history_begin(a, cluster);
    for (uint8_t i = 0; i < spec->servers_n; i++) {
        uint8_t at = fsm_server_find(cluster, spec->servers[i].name);

        if (at == FSM_SERVER_NONE) {
            add_server(cluster, spec, i);
            continue;
        }
        cluster->servers[at].ends_by_kill &= text_equal(cluster->servers[at].address, spec->servers[i].address);
        has_new_roles |= cluster->servers[at].declared != spec->servers[i].role;
        fsm_server_settings_set(&cluster->servers[at], &spec->servers[i]);
        if (cluster->epoch == 0) cluster->servers[at].role = spec->servers[i].role;
    }
    if (cluster->watch_only) fsm_watch_declared(a, cluster);
    if (is_same) FSM_TEXT_SET(a->result->text, has_new_roles ? "the roles of the file are recorded" : "nothing is new");
    if (is_same && !has_new_roles && a->state->version >= 2) return FSM_OK;
    FSM_RECORD(a, cluster, cluster_changed, cluster->name, PHRASE_NUMBER(cluster->servers_n),
               fsm_durability_name(cluster->durability));
    if (cluster->acks_n > 1) FSM_SAY(a, with_ackers, PHRASE_NUMBER(cluster->acks_n));
    if (names_other_site) fsm_site_join(a, cluster);
    return FSM_OK;
}

enum fsm_code fsm_apply_cluster_set(struct fsm_apply *a)
{
    const struct fsm_cmd_cluster_set *c = &a->command->u.cluster_set;
    struct text why = TEXT_ON(a->result->text);
    enum fsm_code code = check_spec(a, &c->spec);

    if (code == FSM_OK) code = fsm_watch_check_spec(a, &c->spec);
    if (code == FSM_OK) code = fsm_site_check_spec(a->state, &c->spec, &why);
    if (code == FSM_OK) code = fsm_limits_check_servers(a, c->spec.name, c->spec.servers_n);
    if (code != FSM_OK) return code;
    return c->create ? create(a, &c->spec) : change(a, &c->spec);
}

/* The statement is about the hosts of today: a server that is declared, rebuilt or moved later needs another one. */
static void confirm_units(struct fsm_apply *a, struct fsm_cluster *cluster)
{
    fsm_set confirmed = 0;

    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        if (fsm_fences_by_acks(cluster, i)) continue;
        cluster->servers[i].ends_by_kill = true;
        confirmed |= FSM_BIT(i);
    }
    if (confirmed != 0) FSM_RECORD(a, cluster, units_confirmed, FSM_NAMES(a, cluster, confirmed));
}

/* Also before the enrolment has ended: a script confirms right after it has declared the cluster. */
enum fsm_code fsm_apply_cluster_confirm(struct fsm_apply *a)
{
    struct fsm_cluster *cluster = fsm_apply_cluster(a, a->command->u.cluster_confirm.cluster);

    if (cluster == NULL) return FSM_NOT_FOUND;
    confirm_units(a, cluster);
    if (cluster->is_confirmed) return FSM_OK;
    cluster->is_confirmed = true;
    FSM_RECORD(a, cluster, cluster_confirmed);
    return FSM_OK;
}

enum fsm_code fsm_apply_cluster_remove(struct fsm_apply *a)
{
    struct fsm_cluster *cluster = fsm_apply_cluster(a, a->command->u.cluster_remove.cluster);

    if (cluster == NULL) return FSM_NOT_FOUND;
    if (cluster->plan != 0) return fsm_refuse_busy(a, cluster);
    enum fsm_code code = fsm_site_leave(a, cluster);
    if (code != FSM_OK) return code;
    if (fsm_channels_check_removal(a, cluster) != FSM_OK) return FSM_UNSAFE;
    FSM_RECORD(a, cluster, cluster_removed);
    a->result->value = fsm_token_at(a->state, a->index); /* The settings of its servers are restored under it (S3). */
    /* Its plans name it by its place, which the next cluster gets. */
    for (size_t i = 0; i < fsm_plans_end(a->state); i++) {
        struct fsm_plan *plan = &a->state->plans[i];
        if (plan->token != 0 && plan->cluster == cluster - a->state->clusters) memset(plan, 0, sizeof(*plan));
    }
    memset(cluster, 0, sizeof(*cluster));
    a->state->last_block = fsm_find_last_block(a->state);
    return FSM_OK;
}
