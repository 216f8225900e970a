/* Which site may become primary, and the commit that makes it so: site_move.h. PURE. G3, G4. */
#include "fsm/site_move.h"

#include "fsm/doubt.h"
#include "fsm/fork.h"
#include "fsm/kinds/kind_parts.h"
#include "fsm/version.h"
#include "lib/base/mark.h"

bool fsm_site_has_moved(const struct fsm_plan *plan)
{
    return plan->step == STEP_OPEN || plan->step == STEP_DONE;
}

const struct fsm_plan *fsm_site_running_move(const struct fsm_state *state, const struct fsm_cluster *cluster)
{
    const struct fsm_plan *newest = NULL;

    for (uint8_t c = 0; fsm_site_is_in_set(cluster) && c < fsm_places_end(state); c++) {
        if (state->clusters[c].plan == 0 || !fsm_site_is_same_set(cluster, &state->clusters[c])) continue;
        const struct fsm_plan *plan = fsm_plan_running(state, c);
        if (fsm_plan_moves_site(plan) && (newest == NULL || plan->token > newest->token)) newest = plan;
    }
    return newest;
}

fsm_set fsm_site_to_fence(const struct fsm_cluster *cluster)
{
    fsm_set servers = fsm_set_one(cluster->master);

    for (uint8_t i = 0; i < cluster->reigns_n; i++) servers |= FSM_BIT(cluster->reigns[i].master);
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        if (cluster->servers[i].state == SERVER_MEMBER && !cluster->servers[i].maintenance) servers |= FSM_BIT(i);
    }
    return servers;
}

/* G5. A site that has diverged for good is still better than none. */
static bool awaits_check(const struct fsm_cluster *site, const struct fsm_cluster *primary)
{
    if (site->fork.at[0] == '\0') return false; /* No other history has begun. */
    /* The check waits until the primary has caught up, which a lost one never does. */
    if (site->fork.stage == FORK_UNCHECKED && primary->site.stage == SITE_CATCHING_UP) return false;
    return fsm_is_forked(site) && site->fork.stage != FORK_DIVERGED;
}

enum fsm_code fsm_site_check_move(const struct fsm_state *state, const struct fsm_cluster *primary, const char *site,
                                  enum fsm_plan_kind kind, struct text *why)
{
    const struct fsm_cluster *to = fsm_cluster_find(state, site);

    if (to == NULL || !fsm_site_is_standby(to) || fsm_site_primary(state, to) != primary) {
        text_addf(why, "%s is no standby site of %s: see regent site status", site, primary->name);
        return FSM_STALE;
    }
    if (to->epoch == 0) {
        text_addf(why, "%s is not registered yet: see regent status %s", site, site);
    } else if (fsm_window_runs(&to->window) || fsm_is_in_place(to)) {
        text_addf(why, "%s or its head is in maintenance, and would stay read-only: regent maintenance off", site);
    } else if (to->paused) {
        text_addf(why, "%s is paused, and would stay read-only: regent cluster resume %s", site, site);
    } else if (!text_equal(to->filters, primary->filters)) {
        text_addf(why, "%s needs the same `filters` as %s, to take its place: regent cluster apply", site,
                  primary->name);
    } else if (kind == PLAN_SITE_SWITCHOVER ? fsm_is_forked(to) : awaits_check(to, primary)) {
        text_addf(why, "%s may have transactions that %s has lost in a failover: see regent status %s", site,
                  primary->name, site);
    } else if (kind == PLAN_SITE_SWITCHOVER && fsm_doubt_keeps_out(&to->servers[to->master].doubt)) {
        text_addf(why, "the data of %s is in doubt until it was compared: see regent status %s", site, site);
    } else {
        return FSM_OK;
    }
    return FSM_UNSAFE;
}

enum fsm_code fsm_site_check_begin(struct fsm_apply *a, const struct fsm_cluster *cluster)
{
    const struct fsm_cmd_plan_begin *c = &a->command->u.plan_begin;
    struct text why = TEXT_ON(a->result->text);

    if (!c->by_operator) return FSM_REFUSE(a, FSM_INVALID, "only an operator changes the primary site");
    return fsm_site_check_move(a->state, cluster, c->site, c->kind, &why);
}

enum fsm_code fsm_site_check_commit(const struct fsm_step_context *s)
{
    const struct fsm_cluster *donor = fsm_cluster_find(s->a->state, s->c->donor);
    bool is_in_set = donor != NULL && fsm_site_is_same_set(donor, s->cluster);
    struct text why = TEXT_ON(s->a->result->text);

    if (s->c->donor[0] != '\0' && (!is_in_set || text_equal(s->c->donor, s->plan->site))) {
        return FSM_REFUSE(s->a, FSM_STALE, "%s is no other standby site of %s", s->c->donor, s->cluster->name);
    }
    return fsm_site_check_move(s->a->state, s->cluster, s->plan->site, s->plan->kind, &why);
}

void fsm_site_commit(const struct fsm_step_context *s)
{
    struct fsm_cluster *to = fsm_apply_cluster(s->a, s->plan->site);

    FSM_TEXT_SET(s->plan->target, s->c->target);
    FSM_TEXT_SET(s->plan->reason, "");
    s->cluster->site.failover = s->plan->kind == PLAN_SITE_FAILOVER ? s->plan->token : 0;
    fsm_site_set_primary(s->a, to, s->plan->target, fsm_cluster_find(s->a->state, s->c->donor));
    if (s->plan->kind == PLAN_SITE_FAILOVER) {
        fsm_fork_site(s->a, s->cluster, to);
    } else if (s->a->state->version >= FSM_VERSION_HANDED_OVER) {
        /* The head that is linked first may lag, and get the rest of these writes later. */
        MARK(site_notes_handed_over);
        FSM_TEXT_SET(s->cluster->site.brought, s->plan->target);
    }
}

void fsm_site_describe_aim(const struct fsm_step_context *s)
{
    FSM_SAY(s->a, aim_site, s->plan->site);
}
