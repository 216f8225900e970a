/* A primary site and its standbys: G1 to G4, judged by what the servers hold. See check.h. */
#include "fsm/site.h"
#include "lib/base/mark.h"
#include "tests/sim/check_private.h"
#include "tests/sim/site.h"

static const char *name_of(const struct check_site *cs, unsigned server)
{
    return sim_node_name(cs->site->world->sim, mysqld_node(cs->site->servers[server]));
}

/* --- G1, G2 ------------------------------------------------------------------------------------------------------- */

/* As in S1. FSM_SERVER_NONE: no server of the site can have a write acknowledged. */
static uint8_t find_writable(struct check_site *cs)
{
    for (uint8_t i = 0; i < cs->site->servers_n; i++)
        if (mysqld_can_acknowledge(cs->site->servers[i]) && !check_is_barred(cs, i) && !check_is_meddled(cs, i))
            return i;
    return FSM_SERVER_NONE;
}

void check_sites_look(struct check_site *cs)
{
    struct world *w = cs->site->world;
    uint8_t here = w->options.topology == TOPOLOGY_SITES ? find_writable(cs) : FSM_SERVER_NONE;
    if (here == FSM_SERVER_NONE) return;
    for (struct check_site *other = cs->check->sites; other < cs->check->sites + w->sites_n; other++) {
        uint8_t there = other != cs ? find_writable(other) : FSM_SERVER_NONE;
        if (there == FSM_SERVER_NONE) continue;
        world_break(w, WORLD_SAFETY, "G1: two sites are writable, at %s and %s", name_of(cs, here),
                    name_of(other, there));
    }
}

/* A write of a client needs an open server, which G1 is about; a person's is not Regent's. */
static void on_log(void *arg, struct mysqld *m, const struct mysqld_trx *trx)
{
    const struct check_site *cs = arg;
    struct world *w = cs->site->world;
    if (!check_is_standby(cs)) return;
    /* It waited in a master that froze, and was replaced before its site stepped down: part of its tail (S5). */
    if (trx->kind == MYSQLD_TRX_REIGN && cs->is_out[site_server_at(cs->site, mysqld_node(m))]) return;
    world_break(w, WORLD_SAFETY, "G2: Regent logs a transaction of kind %u on %s, in a standby site", trx->kind,
                sim_node_name(w->sim, mysqld_node(m)));
}

/* --- G3, G4 ------------------------------------------------------------------------------------------------------- */

#define FOR_EACH_ROW(check, row)                                                                                       \
    for (struct check_site *of = (check)->sites; of < (check)->sites + (check)->world->sites_n; of++)                 \
        for (struct row *row = of->rows; row != NULL && row < of->rows + of->rows_room; row++)

static bool head_has(const struct check_site *cs, const struct row *row)
{
    return row->id != 0 && mysqld_has_write(cs->site->servers[cs->master], row->id);
}

/* Also what waits in a relay log has arrived, unless a person has broken the applier. */
static bool has_arrived(const struct check_site *cs, const struct row *row)
{
    if (row->id == 0 || head_has(cs, row)) return row->id != 0;
    return !cs->site->world->has_had_mistake && mysqld_link_has_write(cs->site->servers[cs->master], row->id);
}

/* The old primary answers for no row any more. The new one must open with those that are due. */
static void change_primary(struct check_site *to, bool is_switchover)
{
    struct check *check = to->check;
    const struct check_site *from = &check->sites[check->primary];
    FOR_EACH_ROW(check, row) {
        bool is_promised = row->is_lossless && row->is_acked && !of->loss_accepted;
        row->is_due = is_switchover ? is_promised || head_has(from, row) : has_arrived(to, row);
        row->is_lossless = false;
        row->is_given_up |= !is_switchover && !head_has(to, row);
    }
    check->primary = to->site->index;
    check->move = is_switchover ? PLAN_SITE_SWITCHOVER : PLAN_SITE_FAILOVER;
    SIM_TRACE(check->world->sim, SIM_WORLD, "site %s is primary", to->site->name);
}

void check_sites_follow(struct check_site *cs, const struct fsm_state *state, const struct fsm_cluster *c)
{
    const struct check_site *from = &cs->check->sites[cs->check->primary];
    cs->stays_closed = fsm_site_stays_closed(c);
    if (!fsm_site_is_in_set(c) || fsm_site_is_standby(c) || from == cs) return;
    const struct fsm_plan *plan = fsm_plan_find(state, state->clusters[from->cluster].plan);
    change_primary(cs, !plan || plan->kind != PLAN_SITE_FAILOVER);
}

void check_sites_opening(const struct check_site *cs, unsigned server)
{
    struct check *check = cs->check;
    bool is_switchover = check->move == PLAN_SITE_SWITCHOVER;
    if (check_is_standby(cs))
        world_break(check->world, WORLD_SAFETY, "G1: %s is opened in a standby site", name_of(cs, server));
    if (check->move == fsm_plan_kind_none) return;
    check->move = fsm_plan_kind_none;
    if (is_switchover) MARK(sim_site_switched_over);
    else MARK(sim_site_failed_over);
    FOR_EACH_ROW(check, row) {
        if (!row->is_due || cs->loss_accepted || mysqld_has_write(cs->site->servers[server], row->id)) continue;
        world_break(check->world, WORLD_SAFETY, "%s: %s opens without the row %llx, which %s",
                    is_switchover ? "G3" : "G4", name_of(cs, server), (unsigned long long)row->id,
                    is_switchover ? "the old primary had" : "had arrived in its site");
    }
}

/* --- the whole ---------------------------------------------------------------------------------------------------- */

bool check_is_standby(const struct check_site *cs)
{
    return cs->site->world->options.topology == TOPOLOGY_SITES && cs->site->index != cs->check->primary;
}

struct site *check_primary(const struct check *check)
{
    return &check->world->sites[check->primary];
}

void check_sites_init(struct check_site *cs)
{
    for (unsigned i = 0; i < cs->site->servers_n; i++) mysqld_on_log(cs->site->servers[i], on_log, cs);
}
