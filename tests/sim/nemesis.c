/* Begins each fault of the scenario at its time, or at the moment that it waits for. See nemesis.h. */
#include "tests/sim/nemesis_private.h"

#include <stdlib.h>

#include "lib/base/text.h"
#include "tests/sim/check.h"

/* --- values of faults --------------------------------------------------------------------------------------------- */

int64_t nemesis_time(struct nemesis *n, const char *key, int64_t low_us, int64_t high_us)
{
    return draw_log_time(n->fault, key, low_us, high_us);
}

bool nemesis_flag(struct nemesis *n, const char *key, uint32_t ppm)
{
    return draw_flag(n->fault, key, ppm);
}

uint64_t nemesis_some(struct nemesis *n, struct line *fault, const char *key, uint64_t among, uint32_t ppm)
{
    struct value drawn;
    struct text t = TEXT_ON(drawn.text);
    struct rng rng = line_rng(fault, key);
    for (sim_node a = 1; a < sim_nodes_n(n->sim); a++) {
        bool is_drawn = (among >> a & 1) && rng_chance(&rng, ppm);
        if (is_drawn) text_addf(&t, "%s%s", t.len ? "," : "", sim_node_name(n->sim, a));
    }
    struct value names = line_text(fault, key, t.len ? drawn.text : "none");
    uint64_t some = 0;
    for (sim_node a = 1; a < sim_nodes_n(n->sim); a++)
        if (list_has(names.text, sim_node_name(n->sim, a))) some |= UINT64_C(1) << a;
    return some & among;
}

struct site *nemesis_site_of(struct nemesis *n, const char *key)
{
    struct world *w = n->world;
    struct rng rng = line_rng(n->fault, key);
    struct value name = line_text(n->fault, key, w->sites_n ? w->sites[rng_below(&rng, w->sites_n)].name : "");
    if (text_equal(name.text, "primary") && w->options.topology == TOPOLOGY_SITES) return check_primary(w->check);
    for (unsigned i = 0; i < w->sites_n; i++)
        if (text_equal(w->sites[i].name, name.text)) return &w->sites[i];
    line_refuse(n->fault, key, "a cluster of this world");
}

struct site *nemesis_site(struct nemesis *n)
{
    return nemesis_site_of(n, "cluster");
}

sim_node nemesis_node(struct nemesis *n, const struct line *fault, const char *key)
{
    struct value name = line_get(fault, key);
    for (sim_node a = 1; a < sim_nodes_n(n->sim); a++)
        if (text_equal(sim_node_name(n->sim, a), name.text)) return a;
    line_refuse(fault, key, "a node of this world");
}

uint64_t nemesis_all_managers(const struct nemesis *n)
{
    uint64_t bits = 0;
    for (unsigned i = 0; i < n->world->managers_n; i++) bits |= UINT64_C(1) << n->world->managers[i].node;
    return bits;
}

uint64_t nemesis_all_nodes(const struct nemesis *n)
{
    return (UINT64_C(1) << sim_nodes_n(n->sim)) - 2; /* Without SIM_WORLD. */
}

/* --- beginning them ----------------------------------------------------------------------------------------------- */

/* nemesis_heal() has done it. */
static void stays(struct nemesis *n)
{
    (void)n;
}

static const struct {
    const char *head;
    fault_fn *fn;
} faults[] = {
    {"fault kill-manager", nemesis_kill_manager},
    {"fault power-manager", nemesis_power_manager},
    {"fault pause-manager", nemesis_pause_manager},
    {"fault crash-at-write", nemesis_crash_at_write},
    {"fault manager-disk", nemesis_manager_disk},
    {"fault manager-clock", nemesis_manager_clock},
    {"fault transfer", nemesis_transfer},
    {"fault partition", nemesis_partition},
    {"fault isolate", nemesis_isolate},
    {"fault cut-pair", nemesis_cut_pair},
    {"fault bad-network", nemesis_bad_network},
    {"fault regions", nemesis_regions},
    {"fault kill-server", nemesis_kill_server},
    {"fault power-server", nemesis_power_server},
    {"fault pause-server", nemesis_pause_server},
    {"fault stop-server", nemesis_stop_server},
    {"fault server-disk", nemesis_server_disk},
    {"fault server-applier", nemesis_server_applier},
    {"fault server-logins", nemesis_server_logins},
    {"fault server-clock", nemesis_server_clock},
    {"fault purge", nemesis_purge},
    {"fault errant", nemesis_errant},
    {"fault flush", nemesis_flush},
    {"fault operator-failover", nemesis_operator_failover},
    {"fault blow", nemesis_blow},
    {"fault meddle", nemesis_meddle},
    {"fault filter", nemesis_filter},
    {"fault name-server", nemesis_name_server},
    {"fault misdirect", nemesis_misdirect},
    {"fault other-group", nemesis_other_group},
    {"fault circle", nemesis_circle},
    {"fault open-replica", nemesis_open_replica},
    {"fault drop-reigns", nemesis_drop_reigns},
    {"fault plot-lag", nemesis_plot_lag},
    {"fault plot-acker", nemesis_plot_acker},
    {"fault plot-deaf", nemesis_plot_deaf},
    {"fault plot-wake", nemesis_plot_wake},
    {"fault plot-split", nemesis_plot_split},
    {"fault plot-wait", nemesis_plot_wait},
    {"fault plot-hide", nemesis_plot_hide},
    {"fault plot-alone", nemesis_plot_alone},
    {"fault trial", nemesis_trial},
    {"fault lose-site", nemesis_lose_site},
    {"fault cut-site", nemesis_cut_site},
    {"fault site-switchover", nemesis_site_switchover},
    {"fault site-failover", nemesis_site_failover},
    {"fault rebuild", nemesis_rebuild},
    {"fault switchover", nemesis_switchover},
    {"fault maintenance", nemesis_maintenance},
    {"fault remove-last", nemesis_remove_last},
    {"fault kill-masters", nemesis_kill_masters},
    {"fault agent", nemesis_agent},
    {"fault lease", nemesis_lease},
    {"fault part-managers", nemesis_part_managers},
    {"fault hit-leader", nemesis_hit_leader},
    {"fault isolate-leader", nemesis_isolate_leader},
    {"fault pause-leader", nemesis_pause_leader},
    {"fault kill-candidate", nemesis_kill_candidate},
    {"fault freeze-candidate", nemesis_freeze_candidate},
    {"fault hide-candidate", nemesis_hide_candidate},
    {"fault restart-acker", nemesis_restart_acker},
    {"fault return-master", nemesis_return_master},
    {"fault stays", stays},
    {"fault meddle-late", nemesis_meddle_late},
    {"fault restart-master", nemesis_restart_master},
    {"fault promote-by-hand", nemesis_promote_by_hand},
};

static fault_fn *find_fault(const struct line *fault)
{
    for (unsigned i = 0; i < ARRAY_LEN(faults); i++)
        if (line_is(fault, faults[i].head)) return faults[i].fn;
    line_refuse(fault, "the fault", "a name from tests/sim/nemesis.c");
}

struct due {
    struct nemesis *n;
    struct line *fault;
    struct moment moment;
    bool is_late; /* It is meant for the healed world. */
};

static void on_due(void *arg)
{
    struct due due = *(struct due *)arg;
    struct nemesis *n = due.n;
    free(arg);
    if (n->is_over && !due.is_late) return;
    n->fault = due.fault;
    n->moment = due.moment;
    n->fault->is_used = true;
    n->world->stats.faults++;
    find_fault(n->fault)(n);
    SIM_TRACE(n->sim, SIM_WORLD, "FAULT: %s", due.fault->text);
}

/* In an event of its own, also without a delay: a moment comes while the code of a manager runs. */
static void begin_after(const struct due *due, int64_t after_us)
{
    struct due *copy = malloc(sizeof *copy);
    MUST(copy);
    *copy = *due;
    sim_after(due->n->sim, SIM_WORLD, after_us, on_due, copy);
}

static bool waits_for(const struct nemesis *n, const struct line *fault, const struct moment *moment)
{
    if (fault->is_used || !line_is(fault, "fault") || !text_equal(line_get(fault, "on").text, moment->name))
        return false;
    if (line_has(fault, "at") && line_get_time(fault, "at") > world_time_us(n->world)) return false;
    return !moment->site || !line_has(fault, "cluster") ||
           text_equal(line_get(fault, "cluster").text, moment->site->name);
}

void nemesis_meet(struct nemesis *n, const struct moment *moment)
{
    struct scenario *s = n->world->scenario;
    for (struct line *fault = s->lines; fault < s->lines + s->lines_n; fault++) {
        if (!waits_for(n, fault, moment)) continue;
        struct due due = {n, fault, *moment, n->is_over};
        fault->is_used = true;
        begin_after(&due, line_has(fault, "delay") ? line_get_time(fault, "delay") : 0);
    }
}

int64_t nemesis_start(struct nemesis *nemesis)
{
    struct scenario *s = nemesis->world->scenario;
    struct line *world = scenario_line(s, "world", NULL);
    nemesis->has_begun = true;
    nemesis->is_drawing = line_word(world, "faults", "listed,drawn", 1) == 1;
    line_set(world, "faults", "listed"); /* When the run is over, they are. */
    int64_t heals_us = nemesis->is_drawing ? nemesis_draw(nemesis) : line_get_time(world, "heals");
    nemesis_operators_start(nemesis);
    for (struct line *fault = s->lines; fault < s->lines + s->lines_n; fault++) {
        if (!line_is(fault, "fault")) continue;
        struct due due = {nemesis, fault, {"", NULL, NULL, FSM_SERVER_NONE, FSM_SERVER_NONE, FSM_SERVER_NONE}, false};
        (void)find_fault(fault);
        if (!line_has(fault, "on")) begin_after(&due, line_get_time(fault, "at"));
    }
    return heals_us;
}

struct nemesis *nemesis_new(struct world *world)
{
    struct nemesis *n = calloc(1, sizeof *n);
    MUST(n);
    n->world = world;
    n->sim = world->sim;
    return n;
}

void nemesis_free(struct nemesis *nemesis)
{
    free(nemesis);
}
