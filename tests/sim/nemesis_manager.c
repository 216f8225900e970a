/* Faults of managers and of the network. See nemesis.h. */
#include "tests/sim/nemesis_private.h"

#include <stdlib.h>

#include "lib/base/text.h"

/* "leader", or by its name. */
static struct manager *some_manager(struct nemesis *n)
{
    struct world *w = n->world;
    struct manager *leader = world_leader(w);
    struct rng rng = line_rng(n->fault, "who");
    struct manager *drawn = leader && rng_chance(&rng, 500000) ? leader : &w->managers[rng_below(&rng, w->managers_n)];
    struct value who = line_text(n->fault, "who", drawn == leader ? "leader" : drawn->name);
    if (text_equal(who.text, "leader")) return leader ? leader : &w->managers[0];
    for (unsigned i = 0; i < w->managers_n; i++)
        if (text_equal(who.text, w->managers[i].name)) return &w->managers[i];
    line_refuse(n->fault, "who", "a manager of this world, or leader");
}

/* --- managers ----------------------------------------------------------------------------------------------------- */

/* The core has healed: what outsiders would do for themselves is left. */
static bool is_over_for(const struct manager *m)
{
    return m->world->nemesis->is_over;
}

void nemesis_boot_manager(void *arg)
{
    struct manager *m = arg;
    if (is_over_for(m) || sim_process(m->sim, m->node) != SIM_DEAD) return;
    sim_host_on(m->sim, m->node);
    if (sim_host(m->sim, m->node) == SIM_HOST_UP) (void)manager_boot(m);
}

static void boot_later(struct nemesis *n, struct manager *m)
{
    sim_after(n->sim, SIM_WORLD, nemesis_time(n, "for", 20 * SIM_MS, 20 * SIM_S), nemesis_boot_manager, m);
}

void nemesis_kill_manager(struct nemesis *n)
{
    struct manager *m = some_manager(n);
    SIM_TRACE(n->sim, m->node, "FAULT killed");
    sim_kill(n->sim, m->node);
    boot_later(n, m);
}

void nemesis_power_manager(struct nemesis *n)
{
    struct manager *m = some_manager(n);
    SIM_TRACE(n->sim, m->node, "FAULT host loses power");
    sim_host_off(n->sim, m->node);
    boot_later(n, m);
}

void nemesis_resume_manager(void *arg)
{
    struct manager *m = arg;
    if (is_over_for(m)) return;
    m->is_held = false;
    sim_resume(m->sim, m->node);
    sim_host_thaw(m->sim, m->node);
    SIM_TRACE(m->sim, m->node, "resumes");
}

void nemesis_pause_manager(struct nemesis *n)
{
    struct manager *m = some_manager(n);
    bool is_host = nemesis_flag(n, "host", 300000);
    SIM_TRACE(n->sim, m->node, "FAULT %s", is_host ? "host frozen" : "paused");
    if (is_host) {
        sim_host_freeze(n->sim, m->node);
    } else {
        m->is_held = true;
        sim_pause(n->sim, m->node);
    }
    sim_after(n->sim, SIM_WORLD, nemesis_time(n, "for", 50 * SIM_MS, 20 * SIM_S), nemesis_resume_manager, m);
}

void nemesis_crash_at_write(struct nemesis *n)
{
    struct manager *m = some_manager(n);
    m->disk.crash_in = (unsigned)draw_log_number(n->fault, "write", 1, 30);
    SIM_TRACE(n->sim, m->node, "FAULT will crash at its write number %u", m->disk.crash_in);
    boot_later(n, m);
}

static void mend_disk(void *arg)
{
    struct manager *m = arg;
    if (is_over_for(m)) return;
    disk_mend(&m->disk);
    SIM_TRACE(m->sim, m->node, "disk is well again");
    if (m->consensus == NULL) nemesis_boot_manager(m);
}

void nemesis_manager_disk(struct nemesis *n)
{
    struct manager *m = some_manager(n);
    bool is_full = nemesis_flag(n, "full", 400000);
    SIM_TRACE(n->sim, m->node, "FAULT disk is %s", is_full ? "full" : "slow");
    if (is_full) m->disk.is_full = true;
    else m->disk.extra_us = (uint32_t)nemesis_time(n, "slower_by", 5 * SIM_MS, 2 * SIM_S);
    sim_after(n->sim, SIM_WORLD, nemesis_time(n, "for", 200 * SIM_MS, 20 * SIM_S), mend_disk, m);
}

void nemesis_manager_clock(struct nemesis *n)
{
    struct manager *m = some_manager(n);
    if (nemesis_flag(n, "jumps", 500000)) {
        int64_t by_us = nemesis_time(n, "by", SIM_MS, 3600 * (int64_t)SIM_S);
        if (nemesis_flag(n, "back", 500000)) by_us = -by_us;
        SIM_TRACE(n->sim, m->node, "FAULT wall clock jumps by %lld us", (long long)by_us);
        sim_clock_jump(n->sim, m->node, by_us);
    } else {
        int32_t ppm = (int32_t)draw_number(n->fault, "drift_ppm", -1000, 1000);
        SIM_TRACE(n->sim, m->node, "FAULT clocks drift by %d ppm", ppm);
        sim_clock_drift(n->sim, m->node, ppm);
    }
}

/* --- network ------------------------------------------------------------------------------------------------------ */

struct cut {
    struct nemesis *nemesis;
    uint64_t side[2]; /* Bits of nodes: from the first to the second. */
};

static void set_cut(struct nemesis *n, const struct cut *cut, bool is_cut)
{
    for (sim_node a = 1; a < sim_nodes_n(n->sim); a++)
        for (sim_node b = 1; b < sim_nodes_n(n->sim); b++)
            if ((cut->side[0] >> a & 1) && (cut->side[1] >> b & 1)) sim_link(n->sim, a, b)->cut = is_cut;
}

static void heal_cut(void *arg)
{
    struct cut *cut = arg;
    bool is_over = cut->nemesis->is_over;
    if (!is_over) SIM_TRACE(cut->nemesis->sim, SIM_WORLD, "network heals");
    if (!is_over) set_cut(cut->nemesis, cut, false);
    free(cut);
}

void nemesis_cut(struct nemesis *n, uint64_t from, uint64_t to, int64_t for_us)
{
    struct cut *cut = malloc(sizeof *cut);
    MUST(cut);
    *cut = (struct cut){n, {from, to}};
    SIM_TRACE(n->sim, SIM_WORLD, "FAULT cut from %llx to %llx", (unsigned long long)from, (unsigned long long)to);
    set_cut(n, cut, true);
    sim_after(n->sim, SIM_WORLD, for_us, heal_cut, cut);
}

void nemesis_cut_both(struct nemesis *n, uint64_t a, uint64_t b, int64_t for_us)
{
    nemesis_cut(n, a, b, for_us);
    nemesis_cut(n, b, a, for_us);
}

void nemesis_partition(struct nemesis *n)
{
    uint64_t all = nemesis_all_nodes(n), side = nemesis_some(n, n->fault, "side", all, 400000);
    int64_t for_us = nemesis_time(n, "for", 100 * SIM_MS, 30 * SIM_S);
    bool is_one_way = nemesis_flag(n, "one_way", 300000);
    nemesis_cut(n, side, all & ~side, for_us);
    if (!is_one_way) nemesis_cut(n, all & ~side, side, for_us);
}

static uint64_t some_node(struct nemesis *n, const char *key)
{
    struct rng rng = line_rng(n->fault, key);
    (void)line_text(n->fault, key, sim_node_name(n->sim, (sim_node)rng_between(&rng, 1, sim_nodes_n(n->sim) - 1)));
    return UINT64_C(1) << nemesis_node(n, n->fault, key);
}

void nemesis_isolate(struct nemesis *n)
{
    uint64_t all = nemesis_all_nodes(n), node = some_node(n, "who");
    int64_t for_us = nemesis_time(n, "for", 100 * SIM_MS, 30 * SIM_S);
    unsigned way = draw_word(n->fault, "way", "in,out,both");
    if (way != 0) nemesis_cut(n, node, all & ~node, for_us);
    if (way != 1) nemesis_cut(n, all & ~node, node, for_us);
}

void nemesis_cut_pair(struct nemesis *n)
{
    uint64_t a = some_node(n, "from");
    uint64_t b = some_node(n, "to");
    if (a == b) return;
    int64_t for_us = nemesis_time(n, "for", 100 * SIM_MS, 30 * SIM_S);
    nemesis_cut(n, a, b, for_us);
    if (!nemesis_flag(n, "one_way", 400000)) nemesis_cut(n, b, a, for_us);
}

static void calm_network(void *arg)
{
    struct nemesis *n = arg;
    if (n->is_over) return;
    for (sim_node a = 1; a < sim_nodes_n(n->sim); a++) {
        for (sim_node b = 1; b < sim_nodes_n(n->sim); b++) {
            struct sim_link *link = sim_link(n->sim, a, b);
            *link = (struct sim_link){.cut = link->cut, .latency_us = 100, .jitter_us = 50};
        }
    }
}

void nemesis_bad_network(struct nemesis *n)
{
    uint32_t loss_ppm = (uint32_t)draw_log_number(n->fault, "loss_ppm", 100, 200000);
    uint32_t dup_ppm = (uint32_t)draw_log_number(n->fault, "dup_ppm", 100, 200000);
    uint32_t latency_us = (uint32_t)draw_log_number(n->fault, "latency_us", 100, 50 * SIM_MS);
    uint32_t jitter_us = (uint32_t)draw_log_number(n->fault, "jitter_us", 50, 20 * SIM_MS);
    SIM_TRACE(n->sim, SIM_WORLD, "FAULT network: latency %u us, jitter %u us, loss %u ppm", latency_us, jitter_us,
              loss_ppm);
    for (sim_node a = 1; a < sim_nodes_n(n->sim); a++) {
        for (sim_node b = 1; b < sim_nodes_n(n->sim); b++) {
            struct sim_link *link = sim_link(n->sim, a, b);
            *link = (struct sim_link){link->cut, latency_us, jitter_us, loss_ppm, dup_ppm};
        }
    }
    sim_after(n->sim, SIM_WORLD, nemesis_time(n, "for", 500 * SIM_MS, 20 * SIM_S), calm_network, n);
}

void nemesis_regions(struct nemesis *n)
{
    struct manager *near = some_manager(n);
    for (struct manager *m = n->world->managers; m < n->world->managers + n->world->managers_n; m++) {
        if (m == near) continue;
        uint32_t latency_us = (uint32_t)draw_log_number(n->fault, m->name, 10 * SIM_MS, 50 * SIM_MS);
        SIM_TRACE(n->sim, m->node, "FAULT in another region: latency %u us", latency_us);
        for (sim_node other = 1; other < sim_nodes_n(n->sim); other++) {
            if (other == m->node) continue;
            sim_link(n->sim, m->node, other)->latency_us = sim_link(n->sim, other, m->node)->latency_us = latency_us;
        }
    }
}
