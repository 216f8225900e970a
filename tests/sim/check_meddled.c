/* The checker of changes that operators make on a master behind Regent's back: S2. See check.h.
 *
 * With semi-sync off, or a stranger that acknowledges, writes that are answered with OK may be lost with the master,
 * and so may the proof that its reign has ended (A3, A6, A7). The rules do not cover the writes of that time, but
 * require that the change is noticed and reported: the proof of the reign is withdrawn. From then on all rules hold
 * again. Failure mode: the proof is not withdrawn, although all managers could see the change for half a minute. */
#include "lib/base/mark.h"
#include "tests/sim/check_private.h"

enum { TOLD_US = 30 * SIM_S };

static struct sim *sim_of(const struct check_site *cs)
{
    return cs->site->world->sim;
}

bool check_meddle(struct check *check, struct site *site, const struct mysqld *stranger)
{
    struct check_site *cs = &check->sites[site->index];
    unsigned i = 0;
    if (cs->master >= site->servers_n || !cs->is_lossless || cs->plan != 0) return false;
    if (check_is_meddled(cs, cs->master)) return false; /* One at a time is noted. */
    while (i < site->servers_n && site->servers[i] != stranger) i++;
    if (stranger && (i == site->servers_n || fsm_set_has(cs->ackers, (uint8_t)i))) return false; /* It is none. */
    if (stranger) cs->flagged_by_hand |= FSM_BIT(i);
    const struct mysqld *master = site->servers[cs->master];
    cs->meddled[cs->master] = (struct meddling){.is_on = true, .is_source = stranger == NULL, .stranger = (uint8_t)i,
                                                .incarnation = sim_incarnation(sim_of(cs), mysqld_node(master)),
                                                .since_us = sim_now_us(sim_of(cs))};
    return true;
}

static bool is_in_force(const struct check_site *cs, const struct meddling *m, unsigned server)
{
    const struct mysqld *master = cs->site->servers[server];
    if (sim_incarnation(sim_of(cs), mysqld_node(master)) != m->incarnation) return false;
    if (m->is_source) return !mysqld_has_source_flag(master);
    if (fsm_set_has(cs->ackers, m->stranger)) return false; /* It has joined A since, so S2 covers it. */
    return m->stranger < cs->site->servers_n &&
           mysqld_acknowledges(cs->site->servers[m->stranger], mysqld_node(master));
}

bool check_is_meddled(struct check_site *cs, unsigned server)
{
    struct meddling *m = &cs->meddled[server];
    bool is_new = m->is_on && sim_now_us(sim_of(cs)) - m->since_us < SIM_S; /* It is just being done. */
    if (m->is_on && !is_new && !is_in_force(cs, m, server)) m->is_on = false;
    if (m->is_on) m->seen_us = sim_now_us(sim_of(cs));
    return m->is_on;
}

/* What was logged while semi-sync was off waits for no acker, also when it is on again before the answer. */
bool check_is_write_meddled(struct check_site *cs, unsigned server, const struct mysqld_trx *trx)
{
    const struct meddling *m = &cs->meddled[server];
    if (check_is_meddled(cs, server)) return true;
    int64_t logged_us = mysqld_logged_us(trx);
    if (!m->is_source || logged_us < m->since_us || logged_us > m->seen_us) return false;
    MARK(sim_write_outlasts_meddling);
    return true;
}

void check_meddle_reported(struct check_site *cs, unsigned server)
{
    cs->meddled[server].is_on = false;
}

void check_meddle_end(struct check_site *cs)
{
    unsigned master = cs->master;
    struct world *w = cs->site->world;
    if (master >= cs->site->servers_n || !check_is_meddled(cs, master) || cs->plan != 0 || !world_leader(w)) return;
    const struct mysqld *m = cs->site->servers[master];
    bool is_seen = sim_now_us(sim_of(cs)) - cs->meddled[master].since_us > TOLD_US && mysqld_is_open(m);
    /* A server outside the core may be seen by no manager, or by too few to count. */
    if (!is_seen || !world_in_core(w, mysqld_node(m)) || sim_host(sim_of(cs), mysqld_node(m)) != SIM_HOST_UP) return;
    /* A frozen replica has not noticed that the master has ended its connection. No commit rests on it. */
    if (!cs->meddled[master].is_source && !mysqld_has_acker(m, cs->site->servers[cs->meddled[master].stranger])) return;
    world_break(w, WORLD_SAFETY, "S2: commits of %s %s, and its reign is still called lossless",
                sim_node_name(sim_of(cs), mysqld_node(m)),
                cs->meddled[master].is_source ? "do not wait for an acker" : "are acknowledged by a stranger");
}
