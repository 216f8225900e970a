/* S5: nothing is deleted silently. See check.h.
 *
 * A server keeps its binlog and its position while it lives; a relay log that a statement discards holds no transaction
 * that no other server has; and a replaced master with transactions that the present master lacks is quarantined, so
 * that an operator is informed. */
#include "fsm/salvage.h"
#include "lib/base/mark.h"
#include "tests/sim/check_private.h"
#include "tests/sim/site.h"
#include "tests/sim/topology.h"

static const char *name_of(const struct check_site *cs, unsigned server)
{
    return sim_node_name(cs->site->world->sim, mysqld_node(cs->site->servers[server]));
}

/* A whole salvage of the server that wrote it has it. */
static bool is_saved_at_origin(const struct check *check, const struct mysqld_trx *trx)
{
    for (const struct check_site *cs = check->sites; cs < check->sites + check->world->sites_n; cs++) {
        unsigned origin = trx->server - site_id(cs->site, 0);
        if (site_has_id(cs->site, trx->server)) return mysqld_is_within(cs->site->servers[0], cs->saved[origin], trx);
    }
    return false;
}

static bool ends_behind(const struct gtid_pos *log, const struct mysqld_trx *trx)
{
    const struct gtid_domain *last = gtid_pos_last(log, trx->domain);
    return last && last->server == trx->server && last->seq >= trx->seq;
}

/* The server that wrote it was rebuilt, and its old data stays for the operator. */
static bool is_in_old_data(const struct check *check, const struct mysqld_trx *trx)
{
    for (const struct check_site *cs = check->sites; cs < check->sites + check->world->sites_n; cs++) {
        if (!site_has_id(cs->site, trx->server)) continue;
        unsigned author = trx->server - site_id(cs->site, 0);
        return ends_behind(&cs->old_data[author], trx) || ends_behind(&cs->older_data[author], trx);
    }
    return false;
}

/* on_undo() has found it saved, and not acknowledged. */
static bool was_undone(const struct check_site *cs, const struct mysqld_trx *trx)
{
    for (const struct mysqld_trx *u = cs->undone; u < cs->undone + cs->undone_n; u++) {
        if (u->domain != trx->domain || u->server != trx->server || u->seq != trx->seq || u->id != trx->id) continue;
        MARK(sim_drops_undone);
        return true;
    }
    return false;
}

static void on_drop(void *arg, struct mysqld *m, const struct mysqld_trx *trx)
{
    struct check_site *cs = arg;
    struct world *w = cs->site->world;
    for (const struct site *site = w->sites; site < w->sites + w->sites_n; site++)
        for (unsigned i = 0; i < site->servers_n; i++)
            if (site->servers[i] != m && mysqld_holds(site->servers[i], trx)) return;
    if (topology_is_linked(w) && (is_saved_at_origin(cs->check, trx) || is_in_old_data(cs->check, trx))) return;
    for (unsigned i = 0; i < w->sites_n; i++)
        if (was_undone(&cs->check->sites[i], trx)) return; /* A former head has it from the site that has saved it. */
    world_break(w, WORLD_SAFETY, "S5: %s discarded the only copy of %u-%u-%llu with its relay log",
                sim_node_name(w->sim, mysqld_node(m)), trx->domain, trx->server, (unsigned long long)trx->seq);
}

static bool is_rewound(const struct gtid_pos *before, const struct gtid_pos *now)
{
    for (unsigned i = 0; i < before->n; i++) {
        unsigned k = 0;
        while (k < now->n && now->d[k].domain != before->d[i].domain) k++;
        if (k == now->n || now->d[k].seq < before->d[i].seq) return true;
    }
    return false;
}

void check_kept(struct check_site *cs, unsigned server)
{
    const struct mysqld *m = cs->site->servers[server];
    struct world *w = cs->site->world;
    uint32_t life = sim_incarnation(w->sim, mysqld_node(m));
    uint64_t logged_n = mysqld_trx_n(m);
    struct gtid_pos applied;
    if (!mysqld_is_up(m)) return;
    if (mysqld_promises_unsynced(m))
        world_break(w, WORLD_SAFETY, "S2: %s is open with semi-sync, and does not sync commits", name_of(cs, server));
    if (mysqld_link_acknowledges(m))
        world_break(w, WORLD_SAFETY, "S2: %s acknowledges for another cluster", name_of(cs, server));
    mysqld_applied_pos(m, &applied);
    /* Only with channels, or on a replica, does a tail hold replicated transactions: its removal sets that back. */
    bool is_undoing = (topology_is_linked(w) || !cs->was_master[server]) && mysqld_has_undone_tail(m);
    bool is_same = cs->lives[server] == life && !is_undoing;
    if (is_same && (logged_n < cs->logged_n[server] || is_rewound(&cs->applied[server], &applied)))
        world_break(w, WORLD_SAFETY, "S5: %s lost transactions while it ran", name_of(cs, server));
    cs->lives[server] = life;
    cs->logged_n[server] = logged_n;
    cs->applied[server] = applied;
}

/* True for a client's write that 'master' has not, not even waiting for its acknowledgement. */
static bool lacks(const struct mysqld *master, const struct mysqld_trx *trx)
{
    return trx->kind == MYSQLD_TRX_WRITE && !mysqld_has_write(master, trx->id) && !mysqld_holds(master, trx);
}

/* Such a write that 'server' shows, or will execute from its relay log; NULL: none. */
static const struct mysqld_trx *errant_of(const struct mysqld *server, const struct mysqld *master)
{
    for (uint64_t i = mysqld_trx_n(server); i-- > 0;) {
        bool is_visible = false;
        const struct mysqld_trx *trx = mysqld_trx(server, i, &is_visible);
        if (is_visible && lacks(master, trx)) return trx;
    }
    const struct mysqld_trx *pending = NULL;
    for (uint64_t i = 0; (pending = mysqld_pending_trx(server, i)) != NULL; i++) {
        if (lacks(master, pending)) return pending;
    }
    return NULL;
}

static void judge_demoted(struct check_site *cs, unsigned server)
{
    const struct mysqld_trx *trx = errant_of(cs->site->servers[server], cs->site->servers[cs->master]);
    if (!trx) return;
    world_break(cs->site->world, WORLD_SAFETY, "S5: %s was master, has %u-%u-%llu, which %s lacks, and is not "
                "quarantined", name_of(cs, server), trx->domain, trx->server, (unsigned long long)trx->seq,
                name_of(cs, cs->master));
}

/* A former master that receives from the master, or from the source of its rejoin, and has nothing of its own, is a
 * replica. The commit that says so may come much later, and no manager can see a write in between, on it or on that
 * source. */
void check_before_errant(struct check *check, const struct site *site, const struct mysqld *m)
{
    struct check_site *cs = &check->sites[site->index];
    check_received_errant(cs, m);
    if (cs->master >= site->servers_n) return;
    const struct mysqld *master = site->servers[cs->master];
    for (unsigned i = 0; i < site->servers_n; i++) {
        bool is_receiving = false;
        sim_node source = mysqld_source(site->servers[i], &is_receiving);
        if (!cs->was_master[i] || !is_receiving || errant_of(site->servers[i], master)) continue;
        if (site->servers[i] != m && source != mysqld_node(m)) continue; /* The write does not reach it. */
        bool is_rejoining = fsm_set_has(cs->rejoining, (uint8_t)i) &&
                            source == mysqld_node(site->servers[cs->rejoin_source]);
        if (source != mysqld_node(master) && !is_rejoining) continue;
        if (site->servers[i] != m) MARK(sim_write_on_source_of_rejoin);
        cs->was_master[i] = false;
    }
}

/* S6: that quarantine costs a rebuild, and may leave the cluster without an acker. */
static void judge_skipped(const struct check_site *cs, const struct fsm_cluster *c, unsigned server)
{
    const struct mysqld *m = cs->site->servers[server], *master = cs->site->servers[c->master];
    if (!phrase_has(c->servers[server].reason, PHRASE_has_skipped)) return;
    for (uint64_t i = mysqld_trx_n(m); i-- > 0;) {
        const struct mysqld_trx *trx = mysqld_trx(m, i, NULL);
        if (!mysqld_holds(master, trx) || (trx->kind == MYSQLD_TRX_WRITE && !mysqld_has_write(master, trx->id))) return;
    }
    world_break(cs->site->world, WORLD_SAFETY, "S6: %s is said to have undone transactions, and has none",
                c->servers[server].name);
}

void check_kept_follow(struct check_site *cs, const struct fsm_state *state, const struct fsm_cluster *c)
{
    const struct fsm_plan *plan = fsm_plan_find(state, c->plan);
    bool is_repointing = plan && plan->kind == PLAN_REJOIN && plan->step == STEP_REPOINT;
    cs->rejoining = is_repointing && plan->to != FSM_SERVER_NONE ? FSM_BIT(plan->from) : 0;
    if (cs->rejoining != 0) cs->rejoin_source = plan->to;
    bool has_moved = plan && (plan->step == STEP_OPEN || plan->step == STEP_REPOINT); /* A new head is not opened. */
    if (has_moved && plan->kind == PLAN_SWITCHOVER && cs->was_master[plan->from]) {
        judge_demoted(cs, plan->from);
        cs->was_master[plan->from] = false;
    }
    for (unsigned i = 0; i < c->servers_n && c->master < c->servers_n; i++) { /* A removal ends no quarantine. */
        const struct fsm_salvage *s = fsm_salvage_newest(state, c, (uint8_t)i);
        if (s && s->tail.size > 0 && fsm_salvage_is_whole(s)) (void)TEXT_COPY(cs->saved[i], s->tail.until);
        bool was_out = cs->is_out[i] || cs->is_new[i]; /* Those of a site that is rebuilt wait for their copies. */
        cs->is_out[i] = i != c->master && c->servers[i].state == SERVER_QUARANTINED;
        cs->is_new[i] = i != c->master && c->servers[i].state == SERVER_NEW;
        /* A first try that fails after its swap has ended the fork, and is repeated. */
        cs->awaits_copy[i] = cs->is_new[i] && (cs->awaits_copy[i] || c->servers[i].fork.stage == FORK_DIVERGED);
        if (!was_out && cs->is_out[i]) judge_skipped(cs, c, i);
        cs->has_returned[i] |= !cs->is_out[i];
        if (!was_out || cs->is_out[i] || cs->is_new[i] || i == c->master || !cs->was_master[i]) continue;
        judge_demoted(cs, i);
        cs->was_master[i] = false; /* A replica from now on, which an operator may write to by mistake. */
    }
}

void check_kept_demoted(struct check_site *cs, const struct fsm_cluster *c)
{
    if (cs->master >= cs->site->servers_n || c->master != cs->master) return;
    if (!mysqld_is_open(cs->site->servers[cs->master])) return;
    for (unsigned i = 0; i < cs->site->servers_n; i++) {
        if (cs->was_master[i] && i != cs->master && c->servers[i].state == SERVER_MEMBER) judge_demoted(cs, i);
    }
}

/* The servers of a standby site undo the same tail, which is saved once. */
static bool is_saved(const struct check_site *cs, unsigned server, const struct mysqld_trx *trx)
{
    for (unsigned i = 0; i < cs->site->servers_n; i++) {
        bool counts = i == server || cs->site->world->options.topology == TOPOLOGY_SITES;
        if (counts && mysqld_is_within(cs->site->servers[i], cs->saved[i], trx)) return true;
    }
    return false;
}

/* A transaction may be undone when it is saved, and no client received OK for it or a site failover has lost it. */
static void on_undo(void *arg, struct mysqld *m, const struct mysqld_trx *trx)
{
    struct check_site *cs = arg;
    unsigned server = 0;
    while (cs->site->servers[server] != m) server++;
    cs->lives[server] = 0; /* It has less than before, as it should. */
    if (trx->kind == MYSQLD_TRX_NO_ROWS) return;
    if (!is_saved(cs, server, trx))
        world_break(cs->site->world, WORLD_SAFETY, "S5: %u-%u-%llu was undone on %s before it was saved", trx->domain,
                    trx->server, (unsigned long long)trx->seq, name_of(cs, server));
    if (cs->undone_n < ARRAY_LEN(cs->undone)) cs->undone[cs->undone_n++] = *trx;
    if (trx->kind != MYSQLD_TRX_WRITE || !check_was_answered(cs, trx->id) || check_is_given_up(cs, trx->id)) return;
    if (check_is_lost_by_next_primary(cs, trx->id)) return;
    /* A returning server may go back further than it must: its master sends again what it had only replicated. */
    bool is_copy = topology_is_linked(cs->site->world) && cs->is_out[server] &&
                   trx->server != site_id(cs->site, server);
    if (is_copy && mysqld_has_write(cs->site->servers[cs->master], trx->id)) return;
    world_break(cs->site->world, WORLD_SAFETY, "S5: %u-%u-%llu was undone on %s, and a client received OK for it",
                trx->domain, trx->server, (unsigned long long)trx->seq, name_of(cs, server));
}

void check_kept_init(struct check_site *cs)
{
    for (unsigned i = 0; i < cs->site->servers_n; i++) mysqld_on_undo(cs->site->servers[i], on_undo, cs);
    for (unsigned i = 0; i < cs->site->servers_n; i++) mysqld_on_drop(cs->site->servers[i], on_drop, cs);
}
