/* The checkers of one cluster: S1, S2, S3 and S6. See check.h.
 *
 * The committed state is that of the newest index that any manager has applied; the true state of the servers comes
 * from their inspectors (tests/sim/mysqld.h). */
#include <stdlib.h>
#include <string.h>

#include "fsm/kind.h"
#include "fsm/site_move.h"
#include "fsm/words.h"
#include "lib/base/mark.h"
#include "lib/base/text.h"
#include "tests/sim/check_private.h"

enum {
    HEALTHY_US = 4 * SIM_S,
    OK_FRESH_US = SIM_S,
    RESEND_US = SIM_S, /* TCP's pause after a cut of about a second. A longer cut is a silence of its own. */
    SILENCE_SLACK_US = 500 * SIM_MS, /* For the commit, and for the first verb to reach a server. */
};

static struct sim *sim_of(const struct check_site *cs)
{
    return cs->site->world->sim;
}

static const char *name_of(const struct check_site *cs, unsigned server)
{
    return sim_node_name(sim_of(cs), mysqld_node(cs->site->servers[server]));
}

/* --- rows that were answered with OK ------------------------------------------------------------------------------ */

static struct row *row_slot(struct check_site *cs, uint64_t id)
{
    size_t mask = cs->rows_room - 1, at = (size_t)(id * 0x9e3779b97f4a7c15u >> 32) & mask;
    while (cs->rows[at].id != 0 && cs->rows[at].id != id) at = (at + 1) & mask;
    return &cs->rows[at];
}

static void rows_grow(struct check_site *cs)
{
    struct row *old = cs->rows;
    size_t old_room = cs->rows_room;
    cs->rows_room = old_room ? old_room * 2 : 1024;
    cs->rows = calloc(cs->rows_room, sizeof *cs->rows);
    MUST(cs->rows);
    for (size_t i = 0; i < old_room; i++)
        if (old[i].id != 0) *row_slot(cs, old[i].id) = old[i];
    free(old);
}

static void on_ok(void *arg, struct mysqld *m, const struct mysqld_trx *trx, enum mysqld_ok ok)
{
    struct check_site *cs = arg;
    unsigned server = 0;
    if (trx->kind != MYSQLD_TRX_WRITE) return;
    while (cs->site->servers[server] != m) server++;
    if ((cs->rows_n + 1) * 2 > cs->rows_room) rows_grow(cs);
    struct row *row = row_slot(cs, trx->id);
    cs->rows_n += row->id == 0;
    /* After the end of its reign a server can answer only what an acker had before that (A3): it must be there, too. */
    bool is_lossless = ok == MYSQLD_OK_OF_KILLED ? cs->has_reign[server] : cs->was_proven[server];
    bool is_meddled = check_is_write_meddled(cs, server, trx);
    if (is_meddled || check_is_standby(cs)) is_lossless = false;
    *row = (struct row){trx->id, is_lossless, false, ok == MYSQLD_OK_FALSE, is_meddled,
                        .is_outlived = fsm_set_has(cs->lease.outlived, (uint8_t)server)};
    row->is_given_up = check_is_standby(cs); /* It was under way at the fence. */
    cs->last_ok_us = sim_now_us(sim_of(cs));
    if (ok != MYSQLD_OK) SIM_TRACE(sim_of(cs), mysqld_node(m), "false OK for %llx", (unsigned long long)trx->id);
}

bool check_was_answered(struct check_site *cs, uint64_t id)
{
    const struct row *row = cs->rows_room ? row_slot(cs, id) : NULL;
    return row && row->id == id && row->is_acked && !row->is_meddled;
}

bool check_is_given_up(struct check_site *cs, uint64_t id)
{
    return cs->rows_room > 0 && row_slot(cs, id)->is_given_up;
}

bool check_is_lost_by_next_primary(struct check_site *cs, uint64_t id)
{
    const struct check_site *primary = &cs->check->sites[cs->check->primary];
    if (!check_is_standby(cs) || !row_slot(cs, id)->is_due) return false;
    if (!primary->has_failed_unproven && !primary->loss_accepted) return false;
    return !mysqld_has_write(primary->site->servers[primary->master], id);
}

void check_acked(struct check *check, struct site *site, unsigned server, uint64_t id)
{
    struct check_site *cs = &check->sites[site->index];
    struct row *row = cs->rows_room ? row_slot(cs, id) : NULL;
    if (!row || row->id != id) {
        world_break(site->world, WORLD_SAFETY, "model: OK for a row that %s did not answer", name_of(cs, server));
        return;
    }
    row->is_acked = true;
    if (row->is_false && row->is_lossless && !cs->loss_accepted)
        world_break(site->world, WORLD_SAFETY, "S2: %s answered OK for the row %llx, which no acker had",
                    name_of(cs, server), (unsigned long long)id);
    if (row->is_outlived)
        world_break(site->world, WORLD_SAFETY, "S1: %s acknowledged the row %llx after its successor was opened",
                    name_of(cs, server), (unsigned long long)id);
    cs->acks++;
}

/* S2: 'server' holds all that was acknowledged under a reign that was proven lossless. */
static void check_rows(struct check_site *cs, unsigned server, const char *when)
{
    if (cs->loss_accepted) return;
    for (size_t i = 0; i < cs->rows_room; i++) {
        const struct row *row = &cs->rows[i];
        if (row->id == 0 || !row->is_acked || !row->is_lossless) continue;
        if (mysqld_has_write(cs->site->servers[server], row->id)) continue;
        world_break(cs->site->world, WORLD_SAFETY, "S2: %s lacks the acknowledged row %llx %s", name_of(cs, server),
                    (unsigned long long)row->id, when);
        return;
    }
}

/* --- S1 ----------------------------------------------------------------------------------------------------------- */

/* It was opened: by a committed step OPEN that names it, or the UNDO of its switchover. */
static void check_opening(struct check_site *cs, unsigned server)
{
    struct world *w = cs->site->world;
    uint64_t token = mysqld_fence(cs->site->servers[server])->token;
    if (cs->site->promotions[server] == PROMOTION_NEVER)
        world_break(w, WORLD_SAFETY, "S1: %s was opened, and is never to be promoted", name_of(cs, server));
    if (token != 0 && token == cs->opens[server]) return;
    if (token == 0 && cs->epoch == 0) return; /* By the operator, before Regent knew it. */
    world_break(w, WORLD_SAFETY, "S1: %s was opened under plan %llu, whose step open was never committed for it",
                name_of(cs, server), (unsigned long long)token);
}

void check_promoted(struct check *check, struct site *site, uint8_t server)
{
    struct check_site *cs = &check->sites[site->index];
    check_rows(cs, server, "as an operator opens it");
    cs->promoted_by_hand = fsm_set_one(server);
    check_lease_reopens(cs, server);
    cs->was_open[server] = true;
    cs->was_proven[server] = false;
}

void check_replica_opened(struct check *check, struct site *site, uint8_t server)
{
    check->sites[site->index].opened_by_hand |= FSM_BIT(server);
}

/* A successor is open a moment before the state names it as master. */
static bool is_replaced(const struct check_site *cs, unsigned server)
{
    for (unsigned i = 0; i < cs->site->servers_n; i++) {
        if (i != server && cs->plan != 0 && cs->opens[i] == cs->plan) return true;
    }
    return server != cs->master;
}

/* The undo of a switchover has opened a master that was replaced meanwhile. That is the state of a frozen master
 * which wakes up: no commit there gets its OK (S1), and it is closed again (L2). */
static bool opens_too_late(const struct check_site *cs, unsigned server)
{
    const struct mysqld *m = cs->site->servers[server];
    if (mysqld_fence(m)->token != cs->undoes[server]) return false;
    if (!is_replaced(cs, server) || mysqld_fence(m)->token == cs->plan || mysqld_can_acknowledge(m)) return false;
    MARK(sim_opens_too_late);
    return true;
}

static void check_open(struct check_site *cs)
{
    unsigned first = CLUSTER_SERVERS_MAX;
    for (unsigned i = 0; i < cs->site->servers_n; i++) {
        const struct mysqld *m = cs->site->servers[i];
        bool is_open = mysqld_is_open(m);
        if (is_open) {
            cs->open_started_at_us[i] = mysqld_started_at_us(m);
            cs->open_started_s[i] = mysqld_started_s(m);
        }
        if (!is_open) cs->opened_by_hand &= ~FSM_BIT(i);
        if (cs->opened_by_hand & FSM_BIT(i)) continue; /* L2 demands that it is closed again. */
        if (is_open && !cs->was_open[i] && cs->cluster != FSM_CLUSTERS_MAX) {
            SIM_TRACE(sim_of(cs), mysqld_node(m), "is open");
            check_sites_opening(cs, i);
            check_opening(cs, i);
            if (!opens_too_late(cs, i)) check_rows(cs, i, "as it opens");
            check_ring_opening(cs, i);
            check_received_opening(cs, i);
        }
        cs->was_open[i] = is_open;
        if (!is_open && fsm_set_has(cs->promoted_by_hand, (uint8_t)i))
            world_break(cs->site->world, WORLD_SAFETY, "S1: %s was promoted by hand, and is closed", name_of(cs, i));
        if (!is_open || !mysqld_can_acknowledge(m) || check_is_meddled(cs, i) || check_is_barred(cs, i)) continue;
        if (first == CLUSTER_SERVERS_MAX) first = i;
        else if (!cs->loss_accepted)
            world_break(cs->site->world, WORLD_SAFETY, "S1: %s and %s are both open, and both can acknowledge",
                        name_of(cs, first), name_of(cs, i));
    }
}

/* A1, A2, A6: a server that acknowledges in a proven reign is in A, or a failover would not ask it. A9: commits
 * wait for k of them, or it would ask too few. */
static void check_ackers(struct check_site *cs)
{
    if (!cs->is_lossless || check_is_meddled(cs, cs->master) || !mysqld_is_open(cs->site->servers[cs->master])) return;
    if (mysqld_acks_n(cs->site->servers[cs->master]) < cs->k)
        world_break(cs->site->world, WORLD_SAFETY, "S2: commits of %s wait for fewer ackers than its reign says",
                    name_of(cs, cs->master));
    for (uint8_t i = 0; i < cs->site->servers_n; i++) {
        if (fsm_set_has(cs->ackers | cs->flagged_by_hand, i)) continue;
        if (!mysqld_has_acker(cs->site->servers[cs->master], cs->site->servers[i])) continue;
        world_break(cs->site->world, WORLD_SAFETY, "S2: %s acknowledges for %s, and is not among its ackers",
                    name_of(cs, i), name_of(cs, cs->master));
    }
}

/* A10: no applier would reach what is acknowledged there. */
static void check_tears(struct check_site *cs)
{
    for (uint8_t i = 0; i < cs->site->servers_n; i++) {
        if (!mysqld_acknowledges_behind_tear(cs->site->servers[i])) continue;
        world_break(cs->site->world, WORLD_SAFETY, "S2: %s acknowledges behind a tear in its relay log",
                    name_of(cs, i));
    }
}

/* --- S6 ----------------------------------------------------------------------------------------------------------- */

static bool runs(const struct check_site *cs, unsigned server)
{
    sim_node node = mysqld_node(cs->site->servers[server]);
    return sim_process(sim_of(cs), node) == SIM_RUNNING && sim_host(sim_of(cs), node) == SIM_HOST_UP;
}

static bool are_linked(const struct check_site *cs, unsigned a, unsigned b)
{
    sim_node x = mysqld_node(cs->site->servers[a]), y = mysqld_node(cs->site->servers[b]);
    return !sim_link(sim_of(cs), x, y)->cut && !sim_link(sim_of(cs), y, x)->cut;
}

/* The master can commit, and k ackers can acknowledge to it. */
static bool is_healthy(const struct check_site *cs)
{
    unsigned master = cs->master, ackers = 0;
    if (master >= cs->site->servers_n || !runs(cs, master)) return false;
    const struct mysqld *m = cs->site->servers[master];
    if (!mysqld_is_open(m) || !mysqld_can_acknowledge(m) || mysqld_hung_us(m) > 0) return false;
    if (check_is_barred(cs, master)) return false;
    for (unsigned i = 0; i < cs->site->servers_n; i++) {
        if (!fsm_set_has(cs->ackers, (uint8_t)i)) continue;
        bool is_receiving = false;
        sim_node source = mysqld_source(cs->site->servers[i], &is_receiving);
        bool follows = is_receiving && source == mysqld_node(m);
        ackers += follows && runs(cs, i) && are_linked(cs, i, master);
    }
    return ackers >= cs->k;
}

static bool is_cut_off(const struct check_site *cs, sim_node node, const struct manager *manager)
{
    return sim_link(sim_of(cs), node, manager->node)->cut || sim_link(sim_of(cs), manager->node, node)->cut;
}

static bool is_cut_off_from_all(const struct check_site *cs, sim_node node)
{
    const struct world *w = cs->site->world;
    for (unsigned i = 0; i < w->managers_n; i++) {
        if (!is_cut_off(cs, node, &w->managers[i])) return false;
    }
    return true;
}

/* Where a lease replaces an async master, a follower that is cut off with it looks like one that is dead. */
static bool is_hidden(const struct check_site *cs, unsigned server)
{
    if (cs->site->fence.lease_ms == 0 || cs->site->durability != DURABILITY_ASYNC) return false;
    const struct manager *leader = world_leader(cs->site->world);
    sim_node node = mysqld_node(cs->site->servers[server]);
    if (!leader) return is_cut_off_from_all(cs, node); /* The next one will not have heard it either. */
    if (is_cut_off(cs, node, leader)) return true;
    const struct sim_link *from = sim_link(sim_of(cs), node, leader->node);
    /* So does one behind links that lose packets, while no answer of it shows a manager that it hears. And one whose
     * cut has just healed: TCP sends again only after a pause, so to every observer the cut still lasts. */
    int64_t healed_us = sim_now_us(sim_of(cs)) - cs->cut_until_us[server];
    bool is_healing = cs->cut_until_us[server] != 0 && healed_us < RESEND_US;
    const struct view *view = from->loss_ppm != 0 || is_healing ? observe_view(leader->observe, cs->cluster) : NULL;
    if (view == NULL) return false;
    for (uint8_t m = 0; m < view->managers_n; m++) {
        const struct view_observation *o = &view->managers[m].servers[server];
        int64_t idle_ms = o->facts.channels[0].idle_ms, timeout_ms = cs->site->timeout_ms;
        bool is_recent = view->managers[m].heard && o->ok_age_ms >= 0 && o->ok_age_ms < timeout_ms;
        if (is_recent && idle_ms >= 0 && idle_ms < timeout_ms) return false;
    }
    if (from->loss_ppm != 0) MARK(sim_follower_is_unread);
    else MARK(sim_follower_is_unread_after_cut);
    return true;
}

/* No follower has heard anything of the master for the timeout, whatever kept it from that: it is silent (S6). */
static bool is_silent(const struct check_site *cs)
{
    sim_node master = mysqld_node(cs->site->servers[cs->master]);
    int64_t since_us = sim_now_us(sim_of(cs)) - (int64_t)cs->site->timeout_ms * SIM_MS;
    for (unsigned i = 0; i < cs->site->servers_n; i++) {
        bool is_receiving = false;
        bool follows = mysqld_source(cs->site->servers[i], &is_receiving) == master && is_receiving;
        bool hears = follows && runs(cs, i) && mysqld_heard_us(cs->site->servers[i]) > since_us;
        /* The start of a receiver counts too, but not while it cannot connect. */
        if (!mysqld_is_connected(cs->site->servers[i]) && !are_linked(cs, i, cs->master)) continue;
        if (hears && !is_hidden(cs, i)) return false;
    }
    return true;
}

static void follow_health(struct check_site *cs)
{
    int64_t now_us = sim_now_us(sim_of(cs));
    const struct manager *leader = world_leader(cs->site->world);
    for (unsigned i = 0; leader != NULL && i < cs->site->servers_n; i++) {
        if (is_cut_off(cs, mysqld_node(cs->site->servers[i]), leader)) cs->cut_until_us[i] = now_us;
    }
    if (!is_healthy(cs)) cs->healthy_since_us = now_us;
    if (cs->master < cs->site->servers_n && is_silent(cs)) cs->silent_until_us = now_us;
}

/* A candidate whose commit has hung for longer than the master's has shown that to every manager. */
static void check_candidate(const struct check_site *cs, const struct fsm_plan *plan)
{
    int64_t master_us = mysqld_hung_us(cs->site->servers[plan->from]);
    if (!text_equal(plan->verdict, "unusable") || plan->by_operator || master_us == 0) return;
    if (mysqld_hung_us(cs->site->servers[plan->to]) > master_us)
        world_break(cs->site->world, WORLD_LIVENESS, "L1: %s is to replace %s, and its storage hangs too",
                    name_of(cs, plan->to), name_of(cs, plan->from));
}

static void follow_begin(struct check_site *cs, const struct fsm_cluster *c, const struct fsm_plan *plan)
{
    bool has_epoch = fsm_kind_of(plan)->has_epoch;
    if (has_epoch && plan->epoch <= cs->epoch_given)
        world_break(cs->site->world, WORLD_SAFETY, "S1: plan %llu is given the epoch %llu, which an earlier one had",
                    (unsigned long long)plan->token, (unsigned long long)plan->epoch);
    if (plan->verdict[0] != '\0' && text_equal(words_cause(plan->verdict), plan->verdict))
        world_break(cs->site->world, WORLD_LIVENESS, "L2: fsm/words.c does not explain the verdict %s", plan->verdict);
    if (has_epoch) cs->epoch_given = plan->epoch;
    cs->is_judged = plan->kind != PLAN_FAILOVER || plan->by_operator;
    if (plan->kind != PLAN_FAILOVER) return;
    SIM_TRACE(sim_of(cs), SIM_WORLD, "plan %llu begins: %s replaces %s, verdict %s", (unsigned long long)plan->token,
              name_of(cs, plan->to), name_of(cs, plan->from), plan->verdict);
    if (plan->accept_loss) cs->loss_accepted = cs->site->world->has_had_mistake = true;
    cs->has_failed_unproven |= !cs->is_lossless && cs->site->durability != DURABILITY_LOSSLESS;
    check_candidate(cs, plan);
    check_received_begin(cs, c, plan);
    (void)TEXT_COPY(cs->verdict, plan->verdict);
    world_note_plan(cs->site->world, cs->site);
}

/* An automatic failover is judged when it changes a server for the first time: that server stores its token, before
 * anything is stopped or closed. Beginning it does no harm; it may still end itself (plan/failover/reconsider.c). */
static void check_first_change(struct check_site *cs, uint64_t token)
{
    int64_t now = sim_now_us(sim_of(cs));
    if (cs->is_judged || cs->plan == 0 || token != cs->plan) return;
    cs->is_judged = true;
    follow_health(cs);
    /* What followers hear is looked at a moment before (plan/rules/diagnose.c): a connection that lost packets for the
     * whole timeout may carry commits again just as the first verb is sent. */
    int64_t evidence_us = (int64_t)cs->site->timeout_ms * SIM_MS / 4 + SILENCE_SLACK_US;
    bool was_silent = cs->silent_until_us != 0 && now - cs->silent_until_us < evidence_us;
    bool is_false = now - cs->healthy_since_us > HEALTHY_US && now - cs->last_ok_us < OK_FRESH_US && !was_silent;
    if (is_false)
        world_break(cs->site->world, WORLD_SAFETY, "S6: %s is being replaced (%s), and it commits its clients' writes",
                    name_of(cs, cs->master), cs->verdict);
}

/* --- S3 ----------------------------------------------------------------------------------------------------------- */

static void on_change(void *arg, struct mysqld *m, uint64_t token, uint64_t term)
{
    struct check_site *cs = arg;
    unsigned i = 0;
    while (cs->site->servers[i] != m) i++;
    bool is_older = token < cs->token[i] || (token == cs->token[i] && term < cs->term[i]);
    if (is_older)
        world_break(cs->site->world, WORLD_SAFETY, "S3: %s was changed under token %llu, term %llu, after %llu, term "
                    "%llu", name_of(cs, i), (unsigned long long)token, (unsigned long long)term,
                    (unsigned long long)cs->token[i], (unsigned long long)cs->term[i]);
    cs->token[i] = token;
    cs->term[i] = term;
    check_kept(cs, i);
    check_first_change(cs, token);
    check_brakes_change(cs, i, token);
}

void check_fence_dropped(struct check *check, struct site *site, uint8_t server)
{
    struct check_site *cs = &check->sites[site->index];
    cs->token[server] = cs->term[server] = 0;
}

/* --- following ---------------------------------------------------------------------------------------------------- */

/* The master of the newest reign that was asked to open: its clients' rows are there, whatever became of its plan. */
static void follow_written(struct check_site *cs, const struct fsm_reign *reigns, uint8_t n, uint64_t *newest)
{
    for (uint8_t i = 0; i < n; i++) {
        if (!reigns[i].opened || reigns[i].epoch < *newest) continue;
        *newest = reigns[i].epoch;
        cs->written = reigns[i].master;
    }
}

static void follow_reigns(struct check_site *cs, const struct fsm_state *state, const struct fsm_cluster *c)
{
    const struct fsm_plan *plan = fsm_plan_find(state, c->plan);
    const struct fsm_reign *current = fsm_reign_current(c);
    memset(cs->has_reign, 0, sizeof cs->has_reign);
    for (uint8_t i = 0; i < c->reigns_n; i++) {
        uint8_t master = c->reigns[i].master;
        if (master < CLUSTER_SERVERS_MAX && !c->reigns[i].lossless) check_meddle_reported(cs, master);
        if (master < CLUSTER_SERVERS_MAX) cs->has_reign[master] = cs->was_proven[master] = c->reigns[i].lossless;
    }
    cs->written = cs->master;
    uint64_t newest = 0;
    if (plan)
        follow_written(cs, plan->ended_reigns, plan->ended_reigns_n,
                       &newest); /* It has ended them, and opened no server yet. */
    follow_written(cs, c->reigns, c->reigns_n, &newest);
    cs->is_lossless = current && current->lossless;
    cs->ackers = current ? current->ackers : 0;
    cs->k = current ? current->k : 0;
}

void check_site_follow(struct check_site *cs, const struct fsm_state *state)
{
    const struct fsm_cluster *c = fsm_cluster_find(state, cs->site->name);
    if (!c) return;
    cs->cluster = fsm_cluster_index(state, c);
    check_brakes_follow(cs, state, c);
    if (c->epoch > cs->epoch && cs->epoch != 0) cs->site->world->stats.failovers++;
    if (c->epoch != cs->epoch) {
        SIM_TRACE(sim_of(cs), SIM_WORLD, "cluster %s: epoch %llu, master %s", cs->site->name,
                  (unsigned long long)c->epoch, name_of(cs, c->master));
        cs->healthy_since_us = sim_now_us(sim_of(cs));
    }
    cs->epoch = c->epoch;
    cs->master = c->master;
    cs->is_out_of_ring = c->ring.absence != fsm_absence_none;
    check_sites_follow(cs, state, c);
    follow_reigns(cs, state, c);
    if (c->master < CLUSTER_SERVERS_MAX) cs->was_master[c->master] = true;
    check_kept_follow(cs, state, c);
    check_live_follow(cs, state, c);
    if (c->plan != 0 && c->plan != cs->plan) follow_begin(cs, c, fsm_plan_find(state, c->plan));
    cs->plan = c->plan;
    const struct fsm_plan *plan = c->plan != 0 ? fsm_plan_find(state, c->plan) : NULL;
    if (plan && plan->step != cs->step) world_note_step(cs->site->world, cs->site, plan);
    cs->step = plan ? plan->step : fsm_step_none;
    bool opens = plan && plan->step == STEP_OPEN && !fsm_plan_moves_site(plan); /* That one only waits. */
    if (opens && plan->to < CLUSTER_SERVERS_MAX) cs->opens[plan->to] = plan->token;
    if (plan && plan->step == STEP_UNDO) cs->opens[plan->from] = cs->undoes[plan->from] = plan->token;
    check_lease_follow(cs, c, plan);
    check_received_follow(cs, c, plan);
    check_rebuild_follow(cs, state, c);
}

void check_site_look(struct check_site *cs)
{
    check_received_look(cs);
    check_open(cs);
    check_sites_look(cs);
    check_rebuild_look(cs);
    check_lease_stopped(cs);
    check_ackers(cs);
    check_tears(cs);
    follow_health(cs);
}

bool check_is_serving(const struct check_site *cs, unsigned master)
{
    const struct mysqld *m = cs->site->servers[master];
    return cs->stays_closed ? mysqld_is_up(m) : mysqld_is_open(m);
}

void check_site_calm(struct check_site *cs)
{
    struct world *w = cs->site->world;
    bool is_async = cs->site->durability == DURABILITY_ASYNC;
    /* The declared backup may be taking its place just now: it pauses for some seconds after it has become an acker. */
    bool is_stuck = cs->plan != 0 && sim_now_us(w->sim) - cs->step_since_us > SIM_S;
    if (cs->epoch == 0 || is_stuck)
        world_break(w, WORLD_LIVENESS, "L1: %s is not enrolled, and nothing has failed since it was declared",
                    cs->site->name);
    else if (!check_is_serving(cs, cs->master) || (!cs->stays_closed && cs->is_lossless == is_async))
        world_break(w, WORLD_LIVENESS, "L1: %s is not open, or not lossless, and nothing has failed", cs->site->name);
}

void check_site_end(struct check_site *cs)
{
    for (unsigned i = 0; i < cs->site->servers_n; i++) check_kept(cs, i);
    check_meddle_end(cs);
    if (cs->written != cs->master) MARK(sim_rows_on_lost_candidate);
    if (check_live_hides_restart(cs)) { /* It stays closed, so a failover can still save what it has lost. */
        for (unsigned i = 0; i < cs->site->servers_n; i++) {
            if (mysqld_has_all(cs->site->servers[i], cs->site->servers[cs->written])) cs->written = (uint8_t)i;
        }
    }
    if (cs->written < cs->site->servers_n) check_rows(cs, cs->written, "at the end");
}

void check_site_init(struct check *check, struct check_site *cs, struct site *site)
{
    cs->check = check;
    cs->site = site;
    cs->cluster = FSM_CLUSTERS_MAX;
    cs->master = cs->written = FSM_SERVER_NONE;
    for (unsigned i = 0; i < site->servers_n; i++) {
        sim_set_add(&cs->nodes, mysqld_node(site->servers[i]));
        mysqld_on_ok(site->servers[i], on_ok, cs);
        mysqld_on_change(site->servers[i], on_change, cs);
    }
    check_kept_init(cs);
    check_sites_init(cs);
}

void check_site_free(struct check_site *cs)
{
    free(cs->rows);
}
