/* The healing: a core becomes whole, and the rest stays broken. See nemesis.h.
 * Each node outside has a fault "stays"; with --heal-all none is drawn.
 *
 * The core is a majority of the managers and, of each cluster, any set of servers; clients belong to it. Its processes
 * run, its disks and clocks are well, and the links within it carry everything at once. The others stay as broken as
 * they were, or are broken again: dead, frozen, cut off from all of the core or from some of it, in one direction or
 * both, behind links that lose, on a disk that is slow or full, with an applier that goes no further. That lasts to the
 * end of the world: the repairs that faults had scheduled for themselves come to nothing. Clients reach all servers, so
 * that one outside that is open is open for them. */
#include "tests/sim/nemesis_private.h"
#include "tests/sim/topology.h"

enum {
    LOSS_MIN_PPM = 20000,
    LOSS_MAX_PPM = 400000,
    LATENCY_US = 100, /* Of a good link. */
    JITTER_US = 50,
};

struct healing {
    struct nemesis *n;
    struct line *stays[SIM_NODES_MAX]; /* Of each node outside. */
    uint64_t core;  /* Managers and servers of it. */
    uint64_t peers; /* All managers and servers. */
};

static uint64_t bit(sim_node node)
{
    return UINT64_C(1) << node;
}

static bool is_in(uint64_t set, sim_node node)
{
    return set >> node & 1;
}

/* --- who ---------------------------------------------------------------------------------------------------------- */

static void add_stays(struct nemesis *n, sim_node node)
{
    (void)scenario_add(n->world->scenario, "fault stays on=healing who=%s", sim_node_name(n->sim, node));
}

static void draw_managers(struct nemesis *n)
{
    struct world *w = n->world;
    struct rng rng;
    rng_init(&rng, w->seed, "core", 0);
    unsigned left = w->managers_n, wanted = (unsigned)rng_between(&rng, w->managers_n / 2 + 1, w->managers_n);
    for (unsigned i = 0; !w->options.heals_all && i < w->managers_n; i++, left--) {
        if (rng_below(&rng, left) < wanted) wanted--;
        else add_stays(n, w->managers[i].node);
    }
}

static void add_late(struct nemesis *n, const struct site *site, const char *name, int64_t after_s)
{
    (void)scenario_add(n->world->scenario, "fault %s on=healing delay=%llds cluster=%s", name, (long long)after_s,
                       site->name);
}

static void draw_site(struct nemesis *n, const struct site *site)
{
    struct rng rng = nemesis_rng(site, "core");
    bool is_whole = rng_chance(&rng, 250000) || n->world->options.heals_all;
    for (unsigned i = 0; !is_whole && i < site->servers_n; i++)
        if (rng_chance(&rng, 300000)) add_stays(n, mysqld_node(site->servers[i]));
    if (!n->world->options.has_plots || topology_is_linked(n->world)) return;
    rng = nemesis_rng(site, "healed");
    if (rng_chance(&rng, 150000)) add_late(n, site, "meddle-late", rng_between(&rng, 5, 20));
    else if (rng_chance(&rng, 500000)) add_late(n, site, "restart-master", 35);
    else if (rng_chance(&rng, 500000)) add_late(n, site, "promote-by-hand", 35);
}

static void find_core(struct healing *h)
{
    struct world *w = h->n->world;
    uint64_t managers = nemesis_all_managers(h->n);
    h->peers = managers;
    for (const struct site *site = w->sites; site < w->sites + w->sites_n; site++)
        for (unsigned i = 0; i < site->servers_n; i++) h->peers |= bit(mysqld_node(site->servers[i]));
    h->core = h->peers;
    for (struct line *line = w->scenario->lines; line < w->scenario->lines + w->scenario->lines_n; line++) {
        if (!line_is(line, "fault stays")) continue;
        sim_node node = nemesis_node(h->n, line, "who");
        h->stays[node] = line;
        h->core &= ~bit(node);
        bool has_majority = (unsigned)__builtin_popcountll(h->core & managers) > w->managers_n / 2;
        if (!has_majority || !is_in(h->peers, node)) line_refuse(line, "who", "a server, or a minority of managers");
    }
}

/* --- the core ----------------------------------------------------------------------------------------------------- */

static void go_on(struct sim *sim, sim_node node)
{
    sim_resume(sim, node);
    sim_host_thaw(sim, node);
}

static void heal_manager(struct manager *m)
{
    m->is_held = false;
    go_on(m->sim, m->node);
    sim_clock_drift(m->sim, m->node, 0);
    disk_mend(&m->disk);
    m->disk.crash_in = 0;
    sim_host_on(m->sim, m->node);
    if (sim_process(m->sim, m->node) == SIM_DEAD) (void)manager_boot(m);
}

static void heal_server(struct sim *sim, struct mysqld *m)
{
    go_on(sim, mysqld_node(m));
    nemesis_relieve(m);
    if (mysqld_is_stopping(m)) sim_kill(sim, mysqld_node(m)); /* It would end after the repair, and stay down. */
    nemesis_start_server(sim, m);
}

static void heal_link(struct sim *sim, sim_node from, sim_node to)
{
    *sim_link(sim, from, to) = (struct sim_link){.latency_us = LATENCY_US, .jitter_us = JITTER_US};
}

/* Within the core, and of the clients. */
static void heal_links(struct healing *h)
{
    struct sim *sim = h->n->sim;
    uint64_t outside = h->peers & ~h->core;
    for (sim_node a = 1; a < sim_nodes_n(sim); a++) {
        for (sim_node b = 1; b < sim_nodes_n(sim); b++) {
            bool is_clients = !is_in(h->peers, a) || !is_in(h->peers, b);
            if (is_clients || (!is_in(outside, a) && !is_in(outside, b))) heal_link(sim, a, b);
        }
    }
}

/* --- outside ------------------------------------------------------------------------------------------------------ */

enum way { WAY_BOTH, WAY_IN, WAY_OUT };

static void cut_off(struct healing *h, sim_node node, uint64_t from)
{
    struct sim *sim = h->n->sim;
    enum way way = (enum way)draw_word(h->stays[node], "way", "both,in,out");
    SIM_TRACE(sim, node, "FAULT stays cut off from %llx (%d)", (unsigned long long)from, (int)way);
    for (sim_node other = 1; other < sim_nodes_n(sim); other++) {
        if (!is_in(from, other)) continue;
        if (way != WAY_OUT) sim_link(sim, other, node)->cut = true;
        if (way != WAY_IN) sim_link(sim, node, other)->cut = true;
    }
}

static void lose(struct healing *h, sim_node node)
{
    struct sim *sim = h->n->sim;
    uint32_t loss_ppm = (uint32_t)draw_log_number(h->stays[node], "loss_ppm", LOSS_MIN_PPM, LOSS_MAX_PPM);
    uint32_t latency_us = (uint32_t)draw_log_number(h->stays[node], "latency_us", LATENCY_US, 50 * SIM_MS);
    SIM_TRACE(sim, node, "FAULT stays behind links that lose %u ppm", loss_ppm);
    for (sim_node other = 1; other < sim_nodes_n(sim); other++) {
        if (!is_in(h->core, other)) continue;
        struct sim_link *to = sim_link(sim, node, other), *from = sim_link(sim, other, node);
        to->loss_ppm = from->loss_ppm = loss_ppm;
        to->latency_us = from->latency_us = latency_us;
    }
}

static void stop(struct healing *h, sim_node node, bool is_dead)
{
    struct sim *sim = h->n->sim;
    bool is_host = draw_flag(h->stays[node], "host", 500000);
    SIM_TRACE(sim, node, "FAULT stays %s", is_dead ? "dead" : is_host ? "frozen" : "paused");
    if (is_dead && is_host) sim_host_off(sim, node);
    else if (is_dead) sim_kill(sim, node);
    else if (is_host) sim_host_freeze(sim, node);
    else sim_pause(sim, node);
}

enum breaking { BREAK_DEAD, BREAK_STANDS_STILL, BREAK_CUT_ALL, BREAK_CUT_SOME, BREAK_LOSES, BREAK_DISK, BREAK_OTHER };

/* Breaks 'node' by cuts, losses or its end; false: in another way, by the caller. */
static bool break_node(struct healing *h, sim_node node, enum breaking how)
{
    switch (how) {
    case BREAK_DEAD:
    case BREAK_STANDS_STILL: stop(h, node, how == BREAK_DEAD); return true;
    case BREAK_CUT_ALL: cut_off(h, node, h->core); return true;
    case BREAK_CUT_SOME: cut_off(h, node, nemesis_some(h->n, h->stays[node], "from", h->core, 500000)); return true;
    case BREAK_LOSES: lose(h, node); return true;
    case BREAK_DISK:
    case BREAK_OTHER: break;
    }
    return false;
}

static void break_manager(struct healing *h, struct manager *m)
{
    struct line *fault = h->stays[m->node];
    enum breaking how = (enum breaking)draw_word(fault, "how", "dead,still,cut,partly-cut,lossy,disk-full,disk-slow");
    if (how != BREAK_DEAD) heal_manager(m);
    if (break_node(h, m->node, how)) {
        m->is_held = sim_process(m->sim, m->node) == SIM_PAUSED;
        return;
    }
    SIM_TRACE(m->sim, m->node, "FAULT disk stays %s", how == BREAK_DISK ? "full" : "slow");
    if (how == BREAK_DISK) m->disk.is_full = true;
    else m->disk.extra_us = (uint32_t)draw_log_time(fault, "slower_by", 5 * SIM_MS, 2 * SIM_S);
}

static void break_server(struct healing *h, struct mysqld *m)
{
    struct sim *sim = h->n->sim;
    sim_node node = mysqld_node(m);
    struct line *fault = h->stays[node];
    enum breaking how = (enum breaking)draw_word(fault, "how", "dead,still,cut,partly-cut,lossy,disk-slow,held");
    if (how != BREAK_DEAD) heal_server(sim, m);
    if (break_node(h, node, how)) return;
    SIM_TRACE(sim, node, "FAULT stays with %s", how == BREAK_DISK ? "a slow disk" : "its applier held");
    if (how == BREAK_DISK) mysqld_slow_disk(m, (uint32_t)draw_log_time(fault, "slower_by", 5 * SIM_MS, 1 * SIM_S));
    else mysqld_hold_applier(m, true);
}

/* True when it is neither dead nor frozen, and the core reaches it: unchanged, it would be healthy. */
static bool is_well(const struct healing *h, sim_node node)
{
    struct sim *sim = h->n->sim;
    if (sim_process(sim, node) != SIM_RUNNING || sim_host(sim, node) != SIM_HOST_UP) return false;
    for (sim_node other = 1; other < sim_nodes_n(sim); other++)
        if (is_in(h->core, other) && (sim_link(sim, node, other)->cut || sim_link(sim, other, node)->cut)) return false;
    return true;
}

static bool breaks_anew(const struct healing *h, sim_node node)
{
    return is_well(h, node) || !draw_flag(h->stays[node], "as_it_is", 300000);
}

/* --- the whole ---------------------------------------------------------------------------------------------------- */

static void heal_managers(struct healing *h)
{
    struct world *w = h->n->world;
    for (unsigned i = 0; i < w->managers_n; i++) {
        struct manager *m = &w->managers[i];
        if (is_in(h->core, m->node)) heal_manager(m);
        else if (breaks_anew(h, m->node)) break_manager(h, m);
    }
}

static void heal_site(struct healing *h, struct site *site)
{
    for (unsigned i = 0; i < site->servers_n; i++) {
        sim_node node = mysqld_node(site->servers[i]);
        if (is_in(h->core, node)) heal_server(h->n->sim, site->servers[i]);
        else if (breaks_anew(h, node)) break_server(h, site->servers[i]);
    }
}

void nemesis_heal(struct nemesis *nemesis)
{
    struct world *w = nemesis->world;
    struct healing h = {.n = nemesis};
    nemesis->is_over = true;
    if (nemesis->is_drawing) draw_managers(nemesis);
    for (unsigned i = 0; nemesis->is_drawing && i < w->sites_n; i++) draw_site(nemesis, &w->sites[i]);
    find_core(&h);
    w->core = h.core;
    w->is_all_healed = h.core == h.peers;
    SIM_TRACE(w->sim, SIM_WORLD, "the core heals: %llx of %llx", (unsigned long long)h.core,
              (unsigned long long)h.peers);
    heal_links(&h);
    heal_managers(&h);
    for (unsigned i = 0; i < w->sites_n; i++) heal_site(&h, &w->sites[i]);
    nemesis_meet(nemesis, &(struct moment){"healing", NULL, NULL, FSM_SERVER_NONE, FSM_SERVER_NONE, FSM_SERVER_NONE});
}
