/* Draws which faults a seed has, and when. See nemesis.h.
 *
 * Strikes wait for a plan, and are drawn then (nemesis_strike.c); those of the healing in nemesis_core.c. */
#include "tests/sim/nemesis_private.h"
#include "tests/sim/topology.h"

enum { FAULTS_MIN = 5, OPERATOR_AFTER_US = 10 * SIM_S /* After the opening plot. */ };

struct line *nemesis_add(struct nemesis *n, const char *name, int64_t at_us, const struct site *site)
{
    /* The line is its own seed, so it must differ from others before anything is drawn from it. */
    struct line fault = {.text = "fault"};
    line_set_time(&fault, "at", at_us);
    if (site) line_set(&fault, "cluster", "%s", site->name);
    return scenario_add(n->world->scenario, "fault %s%s", name, fault.text + sizeof "fault" - 1);
}

struct rng nemesis_rng(const struct site *site, const char *kind)
{
    struct rng rng;
    rng_init(&rng, site->world->seed, kind, (unsigned char)site->name[0]);
    return rng;
}

/* In whole milliseconds; short ones are likelier. */
static int64_t pause_us(struct rng *rng, int64_t low_ms, int64_t high_ms)
{
    return rng_log_between(rng, low_ms, high_ms) * SIM_MS;
}

/* --- single faults ------------------------------------------------------------------------------------------------ */

static const char *const mix[] = {
    "kill-manager", "power-manager", "pause-manager", "crash-at-write", "manager-disk", "manager-clock", "transfer",
    "partition", "isolate", "cut-pair", "bad-network",
    /* SERVERS_FROM */
    "kill-server", "power-server", "pause-server", "stop-server", "server-disk", "server-applier", "server-logins",
    "server-clock", "purge", "errant", "operator-failover", "blow",
    /* PLOTS_FROM */
    "plot-lag", "plot-acker", "plot-deaf", "plot-wake", "plot-split", "plot-wait", "plot-hide", "meddle", "plot-alone",
};

enum { SERVERS_FROM = 11, PLOTS_FROM = 23 };

/* Returns their sum. */
static uint32_t draw_weights(const struct world *w, uint32_t weights[ARRAY_LEN(mix)])
{
    size_t kinds_n = w->sites_n == 0 ? SERVERS_FROM : w->options.has_plots ? ARRAY_LEN(mix) : PLOTS_FROM;
    uint32_t sum = 0;
    for (unsigned round = 0; sum == 0; round++) {
        for (size_t i = 0; i < kinds_n; i++) {
            struct rng rng;
            rng_init(&rng, w->seed, mix[i], round);
            weights[i] = rng_chance(&rng, 500000) ? (uint32_t)rng_log_between(&rng, 1, 64) : 0;
            if (!w->draws_mistakes && list_has("purge,errant,meddle", mix[i])) weights[i] = 0;
            sum += weights[i];
        }
    }
    return sum;
}

/* Continues beyond 'until_us' until there are 'least_n'. Returns the time behind the last one, if that is later. */
static int64_t draw_singles(struct nemesis *n, int64_t from_us, int64_t until_us, unsigned least_n)
{
    uint32_t weights[ARRAY_LEN(mix)] = {0};
    uint32_t sum = draw_weights(n->world, weights);
    struct rng rng;
    rng_init(&rng, n->world->seed, "pace", 0);
    int64_t pause_max_ms = rng_log_between(&rng, 4, 30) * 1000, at_us = from_us + pause_us(&rng, 1, 8000);
    for (unsigned drawn_n = 0; at_us < until_us || drawn_n < least_n; drawn_n++) {
        uint64_t draw = rng_below(&rng, sum);
        unsigned kind = 0;
        while (draw >= weights[kind]) draw -= weights[kind++];
        (void)nemesis_add(n, mix[kind], at_us, NULL);
        if (at_us >= until_us) until_us = at_us + SIM_S;
        at_us += pause_us(&rng, 10, pause_max_ms);
    }
    return until_us;
}

/* --- of each cluster ---------------------------------------------------------------------------------------------- */

/* Most seeds begin with a plot against clusters that are whole: later ones find less to break. */
static void draw_opening(struct nemesis *n, const struct site *site, int64_t at_us)
{
    static const char *const openings[] = {"blow", "plot-lag", "plot-acker", "plot-deaf", "plot-wake", "plot-split",
                                           "plot-wait", "plot-hide", "plot-alone"};
    struct rng rng = nemesis_rng(site, "opening");
    bool comes = rng_chance(&rng, n->world->options.has_plots ? 700000 : 500000);
    uint64_t kind = n->world->options.has_plots ? rng_below(&rng, ARRAY_LEN(openings)) : 0;
    bool is_deaf = site->durability == DURABILITY_ASYNC && kind > 0; /* Without an acker. */
    if (comes) (void)nemesis_add(n, is_deaf ? "plot-deaf" : openings[kind], at_us, site);
}

static void draw_switchovers(struct nemesis *n, const struct site *site, int64_t from_us, int64_t until_us)
{
    struct rng rng = nemesis_rng(site, "switchovers");
    if (!rng_chance(&rng, 333333)) return;
    for (int64_t at_us = from_us + pause_us(&rng, 1, 5000); at_us < until_us; at_us += pause_us(&rng, 1000, 25000))
        (void)nemesis_add(n, "switchover", at_us, site);
}

static void draw_operator(struct nemesis *n, const struct site *site, int64_t from_us, int64_t until_us)
{
    struct rng rng = nemesis_rng(site, "operator");
    uint64_t percent = rng_below(&rng, 100);
    if (percent >= 20 && percent < 35) (void)nemesis_add(n, "kill-masters", from_us, site);
    for (int64_t at_us = from_us; percent < 20 && at_us < until_us; at_us += pause_us(&rng, 2000, 16000))
        (void)nemesis_add(n, "maintenance", at_us, site);
}

static void draw_site_faults(struct nemesis *n, const struct site *site, int64_t from_us, int64_t until_us)
{
    struct rng rng = nemesis_rng(site, "whole site");
    for (int64_t at_us = from_us; (at_us += rng_between(&rng, 1, 150000) * SIM_MS) < until_us;)
        (void)nemesis_add(n, rng_chance(&rng, 500000) ? "lose-site" : "cut-site", at_us, site);
}

/* Without leases agents only die, each about once in two minutes. */
static void draw_agents(struct nemesis *n, const struct site *site, int64_t until_us)
{
    struct rng rng = nemesis_rng(site, "agents");
    for (int64_t at_us = 0;;) {
        at_us += rng_between(&rng, 1, 250000 / site->servers_n) * SIM_MS;
        if (at_us >= until_us) return;
        struct line *fault = nemesis_add(n, "agent", at_us, site);
        line_set(fault, "is", "dead");
        (void)draw_log_time(fault, "for", SIM_S, 30 * SIM_S);
    }
}

static void draw_leases(struct nemesis *n, const struct site *site, int64_t from_us, int64_t until_us)
{
    struct rng rng = nemesis_rng(site, "leases");
    int64_t at_us = from_us + rng_between(&rng, 0, 1000) * SIM_MS;
    (void)draw_word(nemesis_add(n, "lease", at_us, site), "kind", NEMESIS_LEASE_PLOTS);
    for (at_us += pause_us(&rng, 1000, 50000); at_us < until_us; at_us += pause_us(&rng, 1000, 50000))
        (void)nemesis_add(n, rng_chance(&rng, 270000) ? "agent" : "lease", at_us, site);
}

/* --- the whole ---------------------------------------------------------------------------------------------------- */

/* Most site failovers follow the loss of the primary site. Some are asked for while it works. */
static void draw_site_moves(struct nemesis *n, int64_t until_us)
{
    struct rng rng = nemesis_rng(n->world->sites, "site moves");
    for (int64_t at_us = pause_us(&rng, 1, 10000); at_us < until_us; at_us += pause_us(&rng, 2000, 30000)) {
        bool is_switchover = rng_chance(&rng, 600000);
        if (!is_switchover && rng_chance(&rng, 750000)) {
            const char *loss = rng_chance(&rng, 600000) ? "lose-site" : "cut-site";
            line_set(nemesis_add(n, loss, at_us, NULL), "site", "primary");
            at_us += pause_us(&rng, 200, 8000);
        }
        (void)nemesis_add(n, is_switchover ? "site-switchover" : "site-failover", at_us, NULL);
    }
}

/* Returns when other faults may begin. */
static int64_t draw_trials(struct nemesis *n, int64_t until_us)
{
    struct world *w = n->world;
    struct rng rng;
    rng_init(&rng, w->seed, "trial", 0);
    if (topology_is_linked(w)) return 0; /* One cluster's trial would disturb the other's. */
    for (unsigned i = 0; i < w->sites_n; i++)
        if (w->sites[i].is_late) return 0;
    if (until_us < NEMESIS_TRIAL_END_US || !rng_chance(&rng, 400000)) return 0;
    for (unsigned i = 0; i < w->sites_n; i++) (void)nemesis_add(n, "trial", 0, &w->sites[i]);
    return NEMESIS_TRIAL_END_US;
}

/* How long other faults wait, so that the first plot against a lease meets a whole cluster. */
static int64_t draw_lease_wait_us(const struct world *w)
{
    int64_t wait_us = 0;
    for (unsigned i = 0; w->options.has_leases && i < w->sites_n; i++) {
        struct rng rng = nemesis_rng(&w->sites[i], "lease first");
        if (rng_chance(&rng, 500000)) wait_us = w->sites[i].fence.lease_ms * (int64_t)SIM_MS + 5 * SIM_S;
    }
    return wait_us;
}

int64_t nemesis_draw(struct nemesis *n)
{
    struct world *w = n->world;
    struct line *world = scenario_line(w->scenario, "world", NULL);
    bool has_plots = w->options.has_plots && w->sites_n > 0, is_given = line_has(world, "heals");
    int64_t until_us = draw_time(world, "heals", 60 * SIM_S, 180 * SIM_S);
    int64_t leases_us = has_plots ? draw_trials(n, until_us) : 0;
    int64_t from_us = has_plots ? leases_us + draw_lease_wait_us(w) : 0;
    n->strikes_from_us = from_us;
    until_us = draw_singles(n, from_us, until_us, is_given ? 0 : FAULTS_MIN);
    line_set_time(world, "heals", until_us);
    if (w->options.topology == TOPOLOGY_SITES) draw_site_moves(n, until_us);
    for (const struct site *site = w->sites; site < w->sites + w->sites_n; site++) {
        /* The first move of the primary is to meet whole sites more often than not. */
        struct rng rng = nemesis_rng(site, "late opening");
        draw_opening(n, site, w->options.topology == TOPOLOGY_SITES ? pause_us(&rng, 1000, 60000) : from_us);
        if (topology_is_linked(w)) draw_site_faults(n, site, from_us, until_us);
        if (w->options.has_agents && !w->options.has_leases) draw_agents(n, site, until_us);
        if (!has_plots) continue;
        if (w->options.has_leases) draw_leases(n, site, leases_us, until_us);
        draw_switchovers(n, site, from_us, until_us);
        draw_operator(n, site, from_us + OPERATOR_AFTER_US, until_us);
    }
    return until_us;
}
