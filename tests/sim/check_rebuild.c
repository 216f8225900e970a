/* G5: a standby site is not copied again for binary logs that the primary site still has. See check.h.
 *
 * Such a copy ends with equal rows, so L4 does not notice it. But it takes hours, and ends the site's enrolment. */
#include "fsm/job.h"
#include "fsm/salvage.h"
#include "tests/sim/check_private.h"
#include "tests/sim/site.h"

enum {
    LOOK_US = SIM_S / 4,
    FOUND_US = 10 * SIM_S, /* Until the managers have read a server that is back, and the channel has tried it. */
    AWAITED_US = 90 * SIM_S, /* "About two minutes" for one that is away (docs/operate/sites.md). */
};

/* A head with transactions that the server lacks is refused too, and needs the copy. */
static bool has_logs(const struct check_site *primary, uint8_t server, const struct mysqld *head)
{
    const struct mysqld *m = primary->site->servers[server];
    return mysqld_has_all(m, head) && !mysqld_needs_purged(head, m);
}

static bool can_send(const struct check_site *primary, uint8_t server, const struct mysqld *head)
{
    struct world *w = primary->site->world;
    const struct mysqld *m = primary->site->servers[server];
    sim_node node = mysqld_node(m), reader = mysqld_node(head);
    if (primary->is_out[server] || primary->is_new[server] || mysqld_refuses_logins(m)) return false;
    if (!mysqld_is_up(m) || sim_process(w->sim, node) != SIM_RUNNING) return false;
    if (sim_host(w->sim, node) != SIM_HOST_UP || check_is_cut_off(w, node)) return false;
    if (sim_link(w->sim, node, reader)->cut || sim_link(w->sim, reader, node)->cut) return false;
    bool is_receiving = false;
    return server == primary->master || mysqld_follows(m, mysqld_source(m, &is_receiving));
}

void check_rebuild_look(struct check_site *cs)
{
    struct check_rebuild *r = &cs->rebuild;
    const struct check_site *primary = &cs->check->sites[cs->check->primary];
    int64_t now_us = sim_now_us(cs->site->world->sim);
    if (!check_is_standby(cs) || cs->epoch == 0 || now_us - r->looked_us < LOOK_US) return;
    const struct mysqld *head = cs->site->servers[cs->master];
    if (mysqld_trx_n(head) != r->trx_n) r->refused_us = 0;
    if (r->refused_us == 0 && mysqld_link_is_refused(head)) r->refused_us = now_us;
    r->trx_n = mysqld_trx_n(head);
    r->looked_us = now_us;
    for (uint8_t i = 0; i < primary->site->servers_n; i++) {
        if (!can_send(primary, i, head) || !has_logs(primary, i, head)) r->unable_us[i] = now_us;
    }
}

static void judge_copy(const struct check_site *cs, const struct fsm_cluster *source)
{
    struct world *w = cs->site->world;
    const struct check_site *primary = &cs->check->sites[cs->check->primary];
    int64_t now_us = sim_now_us(w->sim);
    for (uint8_t i = 0; i < primary->site->servers_n; i++) {
        const char *name = sim_node_name(w->sim, mysqld_node(primary->site->servers[i]));
        const struct fsm_server *s = &source->servers[i];
        if (s->state != SERVER_MEMBER && !fsm_server_is_replaced(s)) continue;
        if (!has_logs(primary, i, cs->site->servers[cs->master])) continue;
        if (!s->maintenance && now_us - cs->rebuild.unable_us[i] > FOUND_US)
            world_break(w, WORLD_LIVENESS, "G5: %s is copied again, and %s can send its logs", cs->site->name, name);
        if (cs->rebuild.refused_us == 0 || now_us - cs->rebuild.refused_us < AWAITED_US)
            world_break(w, WORLD_LIVENESS, "G5: %s is copied again without a wait for %s, which has its logs",
                        cs->site->name, name);
    }
}

void check_rebuild_follow(struct check_site *cs, const struct fsm_state *state, const struct fsm_cluster *c)
{
    if (!check_is_standby(cs) || c->epoch == 0) return;
    const struct fsm_server *head = &c->servers[c->master];
    fsm_set before = cs->rebuild.copying;
    cs->rebuild.copying = 0;
    for (uint8_t i = 0; i < c->servers_n; i++) {
        const struct fsm_job *job = &c->servers[i].job;
        if (job->kind == JOB_REBUILD && fsm_job_runs(job)) cs->rebuild.copying |= FSM_BIT(i);
    }
    /* A replica that is promoted before its own rebuild has ended was copied within its site. */
    if (!fsm_set_has(cs->rebuild.copying & ~before, c->master) || (head->job.flags & JOB_BY_OPERATOR) != 0) return;
    if (c->fork.stage == FORK_DIVERGED || head->doubt.state == DOUBT_DIFFERS) return; /* No log would help. */
    judge_copy(cs, &state->clusters[cs->check->sites[cs->check->primary].cluster]);
}
