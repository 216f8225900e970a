/* Maintenance: maintenance.h. PURE. A2, S7.
 *
 * Happy path: as for a removal (plan/members/servers.c), plans ATTACH, DETACH and SHAPE move the server's duties; then
 * it is granted. After its window, plans CLOSE and FOLLOW bring it back, also when it was stopped meanwhile.
 * Failure modes: its successor is lost on the way: it keeps its duties, and status says why. It comes back with other
 * data than the master's: it is not started, or is quarantined, like any such replica. */
#include "plan/maintenance.h"

#include "lib/base/mark.h"
#include "lib/base/mutant.h"
#include "model/advice.h"
#include "model/position.h"
#include "plan/due/repair.h"
#include "plan/evidence.h"
#include "plan/rules/ackers.h"
#include "plan/rules/choose.h"
#include "plan/rules/filter.h"
#include "plan/rules/ndb.h"
#include "plan/rules/stopped.h"

/* A manager that starts measures from then on. So a restart prolongs a window by this time at most. */
enum { COUNT_MS = 60000 };

/* --- before the window --- */

/* A6: in maintenance a stray acker is not listed when its former master is promoted again (fsm/strays.c). So it must
 * have stopped before. One that refuses connections has: it starts with its flag off. */
static bool may_acknowledge_as_stray(const struct work *w, uint8_t server)
{
    const struct view_observation *o = evidence_best(w->cluster, w->in->view, server);
    if (!fsm_set_has(fsm_stray_ackers(w->cluster), server)) return false;
    return o != NULL ? o->facts.replica_on : evidence_self(w->in->view, server)->outcome != VIEW_REFUSED;
}

static bool is_acker(const struct work *w, uint8_t server)
{
    return w->cluster->durability != DURABILITY_ASYNC && fsm_set_has(choose_ackers(w->cluster), server);
}

/* True when commits would have no acker without it. A master needs two replicas: its successor, and an acker. */
static bool leaves_no_acker(const struct work *w, uint8_t server)
{
    if (server != w->cluster->master) {
        fsm_set awaited = fsm_reign_awaited(w->cluster, fsm_reign_current(w->cluster));
        return fsm_set_has(awaited, server) && !attach_has_successor(w, server);
    }
    for (uint8_t i = 0; w->cluster->durability != DURABILITY_ASYNC && i < w->cluster->servers_n; i++) {
        if (!attach_has_successor(w, i)) return true;
    }
    return false;
}

static bool has_followers(const struct work *w, uint8_t server)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct view_observation *o = evidence_best(w->cluster, w->in->view, i);
        if (o == NULL || i == w->cluster->master || !work_may_touch(w, i)) continue;
        const struct view_channel *ch = evidence_channel_from(w->cluster, &o->facts, server);
        if (ch != NULL && ch->io == VIEW_IO_YES) return true;
    }
    return false;
}

static bool is_another_returning(const struct work *w, uint8_t server)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct fsm_server *s = &w->cluster->servers[i];
        if (i != server && s->state == SERVER_MEMBER && s->window.phase == WINDOW_RETURNING) return true;
    }
    return false;
}

/* An obstacle that no plan will clear. */
static const char *find_problem(const struct work *w, uint8_t server)
{
    const char *problem = fsm_maintenance_problem(w->cluster, server);
    if (problem != NULL || (!is_acker(w, server) && server != w->cluster->master)) return problem;
    if (w->cluster->paused) return "its cluster is paused or in maintenance, so no plan replaces it: end that first";
    if (is_acker(w, server) && !detach_is_possible(w, server)) {
        return "it cannot be reached, and may still acknowledge: bring it back first";
    }
    if (!leaves_no_acker(w, server)) return NULL;
    if (is_another_returning(w, server)) {
        return "no replica could acknowledge without it, until another server is back from maintenance: see regent "
               "status";
    }
    if (fsm_durability_now(w->cluster) != DURABILITY_LOSSLESS) return NULL;
    if (ackers_are_several(w)) return ACKERS_TOO_FEW_LEFT;
    return "no replica could acknowledge without it, so all commits would wait: add or repair a replica first";
}

bool maintenance_can_judge(const struct plan_input *input)
{
    const struct work w = {.in = input, .cluster = &input->state->clusters[input->cluster]};
    int64_t ended_ms = work_ended_ms(&w);
    for (uint8_t i = 0; ended_ms >= 0 && i < w.cluster->servers_n; i++) {
        const struct view_observation *o = evidence_self(input->view, i);
        if (o->outcome == VIEW_OK && !evidence_is_after(o, ended_ms)) return false;
    }
    return w.cluster->plan == 0 && (traits_of(w.cluster)->has_sql_nodes || !stopped_is_pending(&w));
}

/* Why the master could not be made writable after a restart; NULL: no reason is known. */
static const char *find_restart_problem(const struct work *w)
{
    const struct fsm_reign *reign = fsm_reign_current(w->cluster);
    if (ackers_are_too_few(w, w->cluster->master, 0)) {
        return "too few replicas could acknowledge after a restart, so it would stay read-only: repair one first, or "
               "apply prefer-lossless";
    }
    /* A6: it would reconnect by itself, and Regent could neither use nor stop it. */
    if (reign == NULL || work_select(w, reign->ackers, attach_is_refused) == 0) return NULL;
    return "a semi-sync replica refuses the control account, so the master would stay read-only after a restart: "
           "repair that account first (see regent status)";
}

const char *maintenance_judge(const struct plan_input *input, struct fsm_cmd_maintenance *command)
{
    const struct work w = {.in = input, .cluster = &input->state->clusters[input->cluster]};
    uint8_t server = fsm_server_find(w.cluster, command->server);
    command->counted = w.cluster->counted;
    command->passed_ms = input->uncounted_ms;
    if (server == FSM_SERVER_NONE) return NULL;
    command->may_degrade = w.cluster->servers[server].maintenance && w.cluster->servers[server].window.may_degrade;
    if (w.cluster->servers[server].maintenance) return NULL;
    if (traits_of(w.cluster)->has_sql_nodes) return ndb_departure_problem(&w, server);
    if (w.cluster->epoch == 0) return NULL;
    bool is_master = server == w.cluster->master;
    if (is_master && fsm_is_in_place(w.cluster)) return NULL;
    if (is_master && command->is_in_place) return work_reads(&w, server) ? find_restart_problem(&w) : NULL;
    if (!is_master && !w.cluster->replicas_from_backup && has_followers(&w, server)) {
        return "another server replicates from it: let that one follow the master, or put it into maintenance first";
    }
    command->may_degrade = leaves_no_acker(&w, server);
    return find_problem(&w, server);
}

/* True for the old master of a switchover whose successor is not open. It may have to acknowledge, or to take over. */
static bool awaits_successor(const struct work *w, uint8_t server)
{
    const struct view_observation *master = evidence_best(w->cluster, w->in->view, w->cluster->master);
    if (!fsm_has_unfinished_move(w->cluster) || work_demotion(w, server) == NULL) return false;
    return master == NULL || master->facts.read_only;
}

static const char *find_duty(const struct work *w, uint8_t server)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    const struct view_observation *o = evidence_best(w->cluster, w->in->view, server);
    if (traits_of(w->cluster)->has_sql_nodes) return ndb_departure_wait(w, server);
    if (server == w->cluster->master) return "it is the master: regent switchover replaces it";
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (evidence_self(w->in->view, i)->age_ms < 0) return "waiting for the next probe of the servers";
    }
    const char *problem = find_problem(w, server);
    if (problem != NULL || MUTANT(maintenance_at_once)) return problem;
    if (awaits_successor(w, server)) {
        MARK(maintenance_waits_for_successor);
        return "its successor is not writable yet, and may need it: see regent status";
    }
    if (leaves_no_acker(w, server) && !s->window.may_degrade) {
        return "no other replica can acknowledge now: repair one, or repeat the command to do without a semi-sync "
               "replica";
    }
    if (is_acker(w, server)) return "it stops acknowledging commits first";
    if (may_acknowledge_as_stray(w, server)) {
        MARK(maintenance_waits_for_stray);
        return "it may still acknowledge for a former master: bring it back, and Regent ends that; or stop its mysqld";
    }
    if (has_followers(w, server))
        return "another server still replicates from it, and is repointed first";
    /* It was replaced in its window. Once it is handed over, no plan would make it read-only. */
    if (s->window.is_in_place && o == NULL && evidence_self(w->in->view, server)->outcome != VIEW_REFUSED) {
        MARK(maintenance_waits_for_old_master);
        return "it may still be writable: bring it back, and Regent makes it read-only; or stop its mysqld";
    }
    if (o == NULL || s->identity[0] == '\0' || !text_equal(o->facts.identity, s->identity)) return NULL;
    return o->facts.read_only ? NULL : "it is writable, and is made read-only first";
}

/* --- after the window --- */

static const char *find_lack(const struct work *w, uint8_t server)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    const struct view_facts *f = facts_of(w, server);
    if (s->state != SERVER_MEMBER) return s->state == SERVER_NEW ? NULL : "it is quarantined";
    if (traits_of(w->cluster)->has_sql_nodes) return ndb_arrival_wait(w, server);
    if (!evidence_reached(w->cluster, w->in->view, server)) return "the leader cannot reach it: start it";
    if (!text_equal(f->identity, s->identity))
        return "it is not the server that was registered: regent server register";
    if (server == w->cluster->master) return evidence_is_serving(w->cluster, f) ? NULL : "it is not writable yet";
    if (!f->read_only) return "it is writable, and is made read-only first";
    if (filter_problem(w, server) != NULL) return filter_problem(w, server);
    if (f->channels_n == 0) return ADVICE(f, "its channel was removed: ", ADVICE_MAKE_CHANNEL, " there");
    if (choose_is_errant(w, f->binlog)) {
        return "it has a transaction that is not its master's: save its data directory, then rebuild it";
    }
    const struct view_channel *ch = evidence_feed(w->cluster, f);
    if (ch == NULL || ch->io != VIEW_IO_YES || !ch->applier) return "it does not follow the master yet";
    return ch->delay_s > 0 || repair_has_no_lag(f) ? NULL : "it catches up";
}

/* A reading from before the end of the window does not show how the operator has left it. */
static bool is_back(const struct work *w, uint8_t server)
{
    if (find_lack(w, server) != NULL) return false;
    int64_t ended_ms = work_event_ms(w, "maintenance.off");
    return ended_ms < 0 || evidence_is_after(evidence_self(w->in->view, server), ended_ms);
}

/* --- the leader's commands --- */

const char *maintenance_wait(const struct fsm_state *state, uint8_t cluster, const struct view *view, uint8_t server)
{
    const struct plan_input in = {.state = state, .cluster = cluster, .view = view};
    const struct work w = {.in = &in, .cluster = &state->clusters[cluster]};
    if (view == NULL) return NULL;
    return w.cluster->servers[server].window.phase == WINDOW_ASKED ? find_duty(&w, server) : find_lack(&w, server);
}

static bool is_to_count(const struct work *w, const struct fsm_window *window)
{
    return fsm_window_runs(window) && (w->in->uncounted_ms >= window->left_ms || w->in->uncounted_ms >= COUNT_MS);
}

static void propose(struct work *w, enum fsm_maintenance_act act, const char *server)
{
    struct fsm_cmd_maintenance *c = &work_propose(w, CMD_MAINTENANCE)->u.maintenance;
    (void)TEXT_COPY(c->cluster, w->cluster->name);
    (void)TEXT_COPY(c->server, server);
    c->act = act;
    c->counted = w->cluster->counted;
    c->passed_ms = w->in->uncounted_ms;
}

void maintenance_step(struct work *w)
{
    if (is_to_count(w, &w->cluster->window)) propose(w, MAINTENANCE_COUNT, "");
    for (uint8_t i = 0; i < w->cluster->servers_n && !w->update->propose; i++) {
        const struct fsm_server *s = &w->cluster->servers[i];
        if (is_to_count(w, &s->window)) {
            propose(w, MAINTENANCE_COUNT, "");
        } else if (s->window.phase == WINDOW_ASKED && find_duty(w, i) == NULL && !work_may_be_in_verb(w, i)) {
            MARK(maintenance_granted);
            propose(w, MAINTENANCE_GRANT, s->name);
        } else if (s->window.phase == WINDOW_RETURNING && is_back(w, i)) {
            MARK(maintenance_back);
            propose(w, MAINTENANCE_BACK, s->name);
        }
    }
}
