/* A cluster of simulated servers. See site.h. */
#include "tests/sim/site.h"

#include <stdio.h>
#include <string.h>

#include "fsm/version.h"
#include "lib/base/text.h"
#include "tests/sim/client.h"
#include "tests/sim/doubts.h"
#include "tests/sim/topology.h"

enum { DECLARE_RETRY_US = 100 * SIM_MS };

/* --- declaring ---------------------------------------------------------------------------------------------------- */

static bool begins_as_standby(const struct site *site)
{
    return site->world->options.topology == TOPOLOGY_SITES && site->index > 0;
}

static void fill_spec(const struct site *site, struct fsm_cluster_spec *spec)
{
    (void)TEXT_COPY(spec->name, site->name);
    (void)TEXT_COPY(spec->defaults_file, "/etc/regent/my.cnf");
    (void)TEXT_COPY(spec->group, "regent");
    spec->flavour = site->flavour;
    spec->durability = site->durability;
    spec->acks_n = site->acks_n > 1 ? site->acks_n : 0;
    spec->replicas_from_backup = site->is_chained;
    spec->probe_ms = site->probe_ms;
    spec->timeout_ms = site->timeout_ms;
    spec->write_timeout_ms = 6000;
    spec->fence = site->fence;
    spec->ackers_in_other_zone = site->ackers_in_other_zone;
    spec->failover_to_same_zone = site->failover_to_same_zone;
    if (begins_as_standby(site)) (void)TEXT_COPY(spec->standby_of, site->world->sites[0].name);
    spec->servers_n = (uint8_t)site->servers_n;
    for (unsigned i = 0; i < site->servers_n; i++) {
        const char *name = sim_node_name(site->world->sim, mysqld_node(site->servers[i]));
        (void)TEXT_COPY(spec->servers[i].name, name);
        (void)snprintf(spec->servers[i].address, FSM_ADDRESS_SIZE, "%s:3306", name);
        spec->servers[i].role = i == 0 ? ROLE_MASTER : i == 1 ? ROLE_BACKUP : ROLE_REPLICA;
        spec->servers[i].zone[0] = site->zones[i];
        spec->servers[i].promote = site->promotions[i];
    }
}

static void declare(void *arg);

static void declared(void *arg, int status, const struct fsm_result *result)
{
    struct site *site = arg;
    if (status == 0 && (result->code == FSM_OK || result->code == FSM_EXISTS)) site->is_declared = true;
}

static void ignore_result(void *arg, int status, const struct fsm_result *result)
{
    (void)arg, (void)status, (void)result; /* Its sender looks at the state. */
}

/* A group of real managers does so by itself (manager/group/upgrade.h); simulated ones all run this program. */
static void raise_version(struct manager *leader)
{
    static struct fsm_command command;
    uint32_t active = manager_state(leader)->version;
    if (active >= FSM_VERSION_MAX) return;
    memset(&command, 0, sizeof command);
    command.id = driver_request_id(leader->driver);
    command.time = sim_wall(leader->sim, leader->node);
    command.kind = CMD_VERSION;
    command.u.version = (struct fsm_cmd_version){active, FSM_VERSION_MAX};
    (void)manager_propose(leader, &command, ignore_result, NULL);
}

static void confirmed(void *arg, int status, const struct fsm_result *result)
{
    struct site *site = arg;
    if (status == 0 && result->code == FSM_OK) site->is_confirmed = true;
}

static void confirm_units(void *arg)
{
    static struct fsm_command command;
    struct site *site = arg;
    struct manager *leader = world_leader(site->world);
    if (!site->stops_by_kill || site->is_confirmed) return;
    if (leader && site->is_declared) {
        command.id = driver_request_id(leader->driver);
        command.time = sim_wall(leader->sim, leader->node);
        command.kind = CMD_CLUSTER_CONFIRM;
        (void)TEXT_COPY(command.u.cluster_confirm.cluster, site->name);
        (void)manager_propose(leader, &command, confirmed, site);
    }
    sim_after(site->world->sim, SIM_WORLD, DECLARE_RETRY_US, confirm_units, site);
}

static void declare(void *arg)
{
    static struct fsm_command command;
    struct site *site = arg;
    struct world *w = site->world;
    if (site->is_declared) return;
    struct manager *leader = world_leader(w);
    if (leader) {
        raise_version(leader);
        memset(&command, 0, sizeof command);
        command.id = driver_request_id(leader->driver);
        command.time = sim_wall(w->sim, leader->node);
        command.kind = CMD_CLUSTER_SET;
        command.u.cluster_set.create = true;
        fill_spec(site, &command.u.cluster_set.spec);
        int rc = manager_propose(leader, &command, declared, site);
        SIM_TRACE(w->sim, leader->node, "an operator declares cluster %s: %d", site->name, rc);
    }
    sim_after(w->sim, SIM_WORLD, DECLARE_RETRY_US, declare, site);
}

const struct fsm_cluster *site_cluster(const struct site *site)
{
    const struct manager *leader = world_leader(site->world);
    return leader ? fsm_cluster_find(manager_state(leader), site->name) : NULL;
}

void site_send(struct site *site, struct fsm_command *command)
{
    struct manager *leader = world_leader(site->world);
    if (!leader) return;
    command->id = driver_request_id(leader->driver);
    command->time = sim_wall(leader->sim, leader->node);
    (void)manager_propose(leader, command, ignore_result, NULL);
}

void site_apply(struct site *site)
{
    static struct fsm_command command;
    memset(&command, 0, sizeof command);
    command.kind = CMD_CLUSTER_SET;
    fill_spec(site, &command.u.cluster_set.spec);
    SIM_TRACE(site->world->sim, SIM_WORLD, "an operator gives %s a lease of %u ms%s", site->name, site->fence.lease_ms,
              site->fence.is_strict ? ", strict" : "");
    site_send(site, &command);
}

/* A leader that was paused still believes that it leads. */
static bool is_behind(const struct world *world, const struct manager *leader)
{
    for (unsigned i = 0; i < world->managers_n; i++) {
        const struct fsm_state *state = manager_state(&world->managers[i]);
        if (state && state->index > manager_state(leader)->index) return true;
    }
    return false;
}

bool site_pause(struct site *site, bool is_paused)
{
    static struct fsm_command command;
    const struct manager *leader = world_leader(site->world);
    const struct fsm_cluster *c = leader ? fsm_cluster_find(manager_state(leader), site->name) : NULL;
    if (c && c->paused == is_paused) return !is_behind(site->world, leader);
    memset(&command, 0, sizeof command);
    command.kind = CMD_CLUSTER_PAUSE;
    (void)TEXT_COPY(command.u.cluster_pause.cluster, site->name);
    command.u.cluster_pause.paused = is_paused;
    site_send(site, &command);
    return false;
}

void site_start(struct site *site)
{
    struct world *w = site->world;
    const struct line *line = scenario_line(w->scenario, "cluster", site->name);
    if (site->is_late) sim_at(w->sim, SIM_WORLD, w->faults_begin_us + line_get_time(line, "declared"), declare, site);
    else declare(site);
    confirm_units(site);
    doubts_start(site);
    for (unsigned i = 0; i < site->clients_n; i++) client_start(site->clients[i]);
}

/* --- making it ---------------------------------------------------------------------------------------------------- */

unsigned site_id(const struct site *site, unsigned i)
{
    return (unsigned)(site->name[0] - 'a') * 16 + i + 1;
}

bool site_has_id(const struct site *site, uint32_t server_id)
{
    return server_id >= site_id(site, 0) && server_id < site_id(site, site->servers_n);
}

/* A ring needs both settings; the sites of a set may have them or not. */
static void take_domain(const struct site *site, struct mysqld_options *options)
{
    struct line *cluster = scenario_line(site->world->scenario, "cluster", site->name);
    bool is_ring = site->world->options.topology == TOPOLOGY_RING;
    options->domain_id = is_ring || draw_flag(cluster, "own_domain", 400000) ? site->index + 1 : 0;
    options->ignores_duplicates = is_ring || draw_flag(cluster, "ignores_duplicates", 500000);
}

/* Master and backup begin in different zones, and may be promoted: a cluster file that says otherwise is wrong. */
static void take_rules(struct site *site, unsigned i, struct line *line)
{
    static const enum fsm_promotion ranks[] = {PROMOTION_PREFER, PROMOTION_NEUTRAL, PROMOTION_LAST, PROMOTION_NEVER};
    struct line *cluster = scenario_line(site->world->scenario, "cluster", site->name);
    struct rng rng = line_rng(line, "promote");
    if (!draw_flag(cluster, "zones", 400000)) return;
    site->ackers_in_other_zone = site->durability != DURABILITY_ASYNC && draw_flag(cluster, "other_zone", 500000);
    site->failover_to_same_zone = draw_flag(cluster, "same_zone", 200000);
    site->zones[i] = (char)('x' + (i < 2 ? i : draw_word(line, "zone", "x,y,z")));
    unsigned drawn = i >= 2 && rng_chance(&rng, 500000) ? 3 : (unsigned)rng_below(&rng, 3);
    site->promotions[i] = ranks[line_word(line, "promote", "prefer,neutral,last,never", drawn)];
}

static void make_server(struct site *site, unsigned i)
{
    struct mysqld_options options = mysqld_options_of(site->flavour, site_id(site, i));
    char name[SIM_NAME_SIZE];
    (void)snprintf(name, sizeof name, "%c%u", site->name[0], i + 1);
    struct line *line = scenario_line(site->world->scenario, "server", name);
    if (topology_is_linked(site->world) && site->flavour == FLAVOUR_MARIADB) take_domain(site, &options);
    bool names_zones = line_has(scenario_line(site->world->scenario, "cluster", site->name), "zones");
    if (topology_is_linked(site->world) || names_zones) take_rules(site, i, line);
    if (site->world->options.topology == TOPOLOGY_SITES) options.trx_bytes = 300; /* A site loses longer tails. */
    options.stops_by_kill = site->stops_by_kill;
    options.has_foreign = site->world->options.has_foreign;
    options.fsync_us = (uint32_t)draw_log_number(line, "fsync_us", 100, 3000);
    options.fsync_jitter_us = options.fsync_us / 2;
    options.boot_ms = (uint32_t)draw_log_number(line, "boot_ms", 200, 4000);
    options.sync_relay_log = draw_flag(line, "syncs_relay_log", 200000) ? 1 : 10000;
    if (line_has(line, "durable") && !line_flag(line, "durable", true)) options.sync_binlog = 0;
    if (line_has(line, "lags")) options.lag_us = line_get_time(line, "lags");
    options.resolves_names = line_has(line, "resolves_names") && line_flag(line, "resolves_names", false);
    site->servers[i] = mysqld_new(site->world->sim, name, &options);
}

static void take_flavour(struct site *site, struct line *line)
{
    const struct world_options *options = &site->world->options;
    struct rng rng = line_rng(line, "flavour");
    bool is_mysql = options->has_flavour ? options->flavour == FLAVOUR_MYSQL : rng_chance(&rng, 333333);
    if (options->is_mixed && !options->has_flavour) is_mysql = site->world->seed % 2 == 1;
    if (topology_is_linked(site->world) && site->index > 0) is_mysql = site->world->sites[0].flavour == FLAVOUR_MYSQL;
    site->flavour = line_word(line, "flavour", "mariadb,mysql", is_mysql) == 1 ? FLAVOUR_MYSQL : FLAVOUR_MARIADB;
    site->stops_by_kill = site->flavour == FLAVOUR_MYSQL && draw_flag(line, "stops_by_kill", 800000);
}

/* With leases async clusters, which need a lease most, become half of all. */
static void take_durability(struct site *site, struct line *line)
{
    static const enum fsm_durability modes[] = {DURABILITY_LOSSLESS, DURABILITY_PREFER_LOSSLESS, DURABILITY_ASYNC};
    struct rng rng = line_rng(line, "durability");
    uint64_t tenth = rng_below(&rng, 10);
    unsigned drawn = tenth < 6 ? 0 : tenth < 9 ? 1 : 2;
    if (site->world->options.has_leases && rng_chance(&rng, 450000)) drawn = 2;
    site->durability = modes[line_word(line, "durability", "lossless,prefer-lossless,async", drawn)];
}

/* A cluster with several ackers gets the servers that a failover needs. */
static void take_sizes(struct site *site, struct line *line)
{
    const struct world_options *options = &site->world->options;
    struct rng rng = line_rng(line, "ackers");
    unsigned acks_n = !options->has_flavour && rng_chance(&rng, 250000) ? 2 : 1;
    if (options->acks_n != 0) acks_n = options->acks_n;
    bool is_linked = topology_is_linked(site->world);
    int64_t most_n = is_linked ? LINKED_SERVERS_MAX : CLUSTER_SERVERS_MAX;
    bool has_choice = site->flavour == FLAVOUR_MYSQL && site->durability != DURABILITY_ASYNC;
    site->acks_n = has_choice ? (unsigned)line_number(line, "ackers", 1, most_n - 2, acks_n) : 1;
    int64_t least_n = site->acks_n == 1 ? 2 : site->acks_n + (site->durability == DURABILITY_LOSSLESS ? 2 : 1);
    rng = line_rng(line, "servers");
    int64_t drawn_n = rng_log_between(&rng, 2, most_n);
    if (drawn_n < least_n) drawn_n = least_n;
    site->servers_n = (unsigned)line_number(line, "servers", least_n, most_n, drawn_n);
    site->clients_n = (unsigned)draw_number(line, "clients", 1, is_linked ? 2 : CLUSTER_CLIENTS_MAX);
}

/* A second, the default, with the chance 'usual_ppm'. */
static uint32_t take_period_ms(struct line *line, const char *key, uint32_t usual_ppm, int64_t low_ms, int64_t high_ms)
{
    struct rng rng = line_rng(line, key);
    int64_t drawn_ms = rng_chance(&rng, usual_ppm) ? 1000 : rng_log_between(&rng, low_ms, high_ms);
    return (uint32_t)line_number(line, key, low_ms, high_ms, drawn_ms);
}

void site_take_lease(struct site *site, struct line *line)
{
    static const uint32_t lengths_ms[] = {2000, 3000, 5000, 10000};
    site->fence.lease_ms = lengths_ms[draw_word(line, "lease", "2s,3s,5s,10s")];
    site->fence.is_strict = draw_flag(line, "strict", 300000);
}

void site_init(struct site *site, struct world *world, unsigned index, char letter)
{
    memset(site, 0, sizeof *site);
    site->world = world;
    site->index = index;
    site->name[0] = letter;
    struct line *line = scenario_line(world->scenario, "cluster", site->name);
    take_flavour(site, line);
    take_durability(site, line);
    take_sizes(site, line);
    site->is_late = line_has(line, "declared");
    if (site->is_late && topology_is_linked(world)) line_refuse(line, "declared", "topology=separate");
    site->is_chained = draw_flag(line, "chained", 143000);
    site->probe_ms = take_period_ms(line, "probe_ms", topology_is_linked(world) ? 900000 : 600000, 100, 1000);
    site->timeout_ms = take_period_ms(line, "timeout_ms", 700000, 1000, 4000);
    if (world->options.has_leases) {
        site_take_lease(site, line);
        site->fence.assumes_no_pause = true; /* The clock of a frozen host runs on. */
        site->fence.ruled_out = draw_flag(line, "acks_suffice", 400000) ? 0 : FSM_LAYER_ACKS;
    }
    for (unsigned i = 0; i < site->servers_n; i++) make_server(site, i);
    bool has_acker = site->durability != DURABILITY_ASYNC && !begins_as_standby(site);
    if (world->options.topology == TOPOLOGY_SITES && index == 0) mysqld_set_up_row(site->servers[0], 1);
    if (begins_as_standby(site)) mysqld_set_up_copy(site->servers[0], world->sites[0].servers[0]);
    else mysqld_set_up_master(site->servers[0], has_acker);
    for (unsigned i = 1; i < site->servers_n; i++)
        mysqld_set_up_replica(site->servers[i], site->servers[0], i == 1 && has_acker);
    for (unsigned i = 0; i < site->servers_n; i++) mysqld_start(site->servers[i]);
    for (unsigned i = 0; i < site->clients_n; i++) site->clients[i] = client_new(site, i);
}

void site_free(struct site *site)
{
    for (unsigned i = 0; i < site->clients_n; i++) client_free(site->clients[i]);
    for (unsigned i = 0; i < site->servers_n; i++) mysqld_free(site->servers[i]);
}

uint8_t site_server_at(const struct site *site, sim_node node)
{
    for (unsigned i = 0; i < site->servers_n; i++)
        if (mysqld_node(site->servers[i]) == node) return (uint8_t)i;
    return FSM_SERVER_NONE;
}
