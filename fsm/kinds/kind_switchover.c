/* SWITCHOVER: a working master hands over to a replica. PURE.
 *
 * Up to PROMOTE the old reign stays as it is, so UNDO only has to open its master again. The commit of OPEN is the
 * point of no return, and changes master and epoch at once: the old master is closed (F2), its ackers are revoked (F1),
 * and the candidate and its acker have all that it wrote (A4). A failure after that is one of the new master.
 *
 * plan->acker is a replica that follows the candidate from PREPARE on, or the old master itself. Partners are ackers
 * of the old reign, which needs them to its end: they attach at OPEN, with the old master.
 *
 * A standby site skips OPEN (G1): there the commit of REPOINT changes the head. */
#include "fsm/kinds/kind_parts.h"
#include "fsm/version.h"

static enum fsm_code check(struct fsm_apply *a, const struct fsm_cluster *cluster)
{
    const struct fsm_cmd_plan_begin *c = &a->command->u.plan_begin;
    enum fsm_code code = fsm_check_replica(a, cluster, c->to);

    if (code == FSM_OK && c->acker != c->from) code = fsm_check_replica(a, cluster, c->acker);
    if (code != FSM_OK) return code;
    if (c->from != cluster->master || c->accept_loss) {
        return FSM_REFUSE(a, FSM_INVALID, "a switchover begins at the master of %s, and loses nothing", cluster->name);
    }
    if (cluster->reigns_n != 1) return FSM_REFUSE(a, FSM_UNSAFE, "another epoch of %s has not ended", cluster->name);
    /* For `ackers_in` an acker of the old reign may be kept. It attaches at OPEN, as partners do. */
    bool is_kept = fsm_set_has(cluster->reigns[0].ackers, c->acker);
    if (c->acker == c->to || (is_kept && !cluster->ackers_in_other_zone)) {
        return FSM_REFUSE(a, FSM_INVALID, "%s cannot be the next semi-sync replica",
                          fsm_server_name(cluster, c->acker));
    }
    if (c->partners != 0 && (c->acker != c->from || (c->partners & ~cluster->reigns[0].ackers) != 0)) {
        return FSM_REFUSE(a, FSM_INVALID, "several next semi-sync replicas are the old master and semi-sync replicas "
                                          "of its epoch");
    }
    return fsm_check_partners(a, cluster, c->to, c->acker, c->partners);
}

static bool may_follow(const struct fsm_plan *plan, const struct fsm_cmd_plan_step *c)
{
    switch ((int)plan->step) {
    case STEP_VERIFY: return c->next == STEP_PREPARE || c->next == STEP_UNDO;
    case STEP_PREPARE: return c->next == STEP_HOLD || c->next == STEP_FREEZE || c->next == STEP_UNDO;
    case STEP_HOLD: return c->next == STEP_FREEZE || c->next == STEP_UNDO;
    case STEP_FREEZE: return c->next == STEP_PROMOTE || c->next == STEP_UNDO;
    case STEP_PROMOTE: return c->next == STEP_OPEN || c->next == STEP_REPOINT || c->next == STEP_UNDO;
    case STEP_OPEN: return c->next == STEP_REPOINT;
    case STEP_REPOINT: return c->next == STEP_DONE;
    case STEP_UNDO: return c->next == STEP_UNDO || c->next == STEP_VERIFY;
    default: return false;
    }
}

/* --- before the point of no return --- */

static bool changes_master(const struct fsm_cmd_plan_step *c)
{
    return c->next == STEP_OPEN || c->next == STEP_REPOINT;
}

static enum fsm_code check_forward(const struct fsm_step_context *s)
{
    const struct fsm_cmd_plan_step *c = s->c;
    fsm_set needed = fsm_reign_current(s->cluster)->ackers | fsm_set_one(s->plan->to);

    if (c->next == STEP_UNDO) {
        return c->reason[0] != '\0' ? FSM_OK : FSM_REFUSE(s->a, FSM_INVALID, "an undo needs a reason");
    }
    if (!changes_master(c)) return FSM_OK;
    if (c->target[0] == '\0' || !text_equal(c->target, s->plan->target) || c->revoked != needed) {
        return FSM_REFUSE(s->a, FSM_UNSAFE, "%s is not confirmed frozen at the target, with all its semi-sync replicas "
                                            "stopped",
                          fsm_server_name(s->cluster, s->plan->from));
    }
    return FSM_OK;
}

/* A8: the next reign is listed before a receiver with the semi-sync flag points at its master. */
static void begin_prepare(const struct fsm_step_context *s)
{
    s->plan->from_started_s = s->c->started_s[s->plan->from];
    /* A replica that is slow is left out. It has not been pointed at the candidate, and no reign lists it yet. */
    if (s->a->state->version >= FSM_VERSION_SPARE_ACKER && s->c->acker == s->plan->from) s->plan->acker = s->plan->from;
    if (!fsm_plan_attaches_early(s->cluster, s->plan)) return;
    fsm_reign_begin(s, s->plan->acker);
    fsm_step_reign(s)->is_prepared = true;
}

static void change_master(const struct fsm_step_context *s)
{
    struct fsm_plan *plan = s->plan;

    plan->fence = s->c->next == STEP_OPEN ? FENCE_F2_CLOSED : FENCE_NOT_NEEDED;
    plan->revoked = s->c->revoked;
    FSM_TEXT_SET(plan->reason, "");
    fsm_reigns_drop_prepared(s->cluster, plan->acker);
    fsm_reigns_end(s->cluster, plan);
    fsm_strays_note(s->cluster, plan);
    fsm_reign_begin(s, plan->acker);
    fsm_strays_list(s->cluster, plan);
    fsm_reign_prove(s);
    fsm_step_reign(s)->opened = true;
    fsm_reign_take_over(s);
    fsm_roles_set(s->cluster);
}

static void enact_forward(const struct fsm_step_context *s)
{
    if (s->c->next == STEP_UNDO) FSM_TEXT_SET(s->plan->reason, s->c->reason);
    if (s->c->next == STEP_PREPARE) begin_prepare(s);
    if (s->c->next == STEP_PROMOTE) FSM_TEXT_SET(s->plan->target, s->c->target);
    if (changes_master(s->c)) change_master(s);
}

static void describe_forward(const struct fsm_step_context *s)
{
    if (s->c->next == STEP_UNDO) text_add(&s->a->event, s->plan->reason);
    if (s->c->next == STEP_PROMOTE) FSM_SAY(s->a, same_position, s->plan->target);
    if (changes_master(s->c)) fsm_describe_master(s);
}

/* UNDO is committed a second time when the old master is open again. 'revoked' has the next acker if it is back. */
static void enact_undo(const struct fsm_step_context *s)
{
    if (fsm_set_has(s->c->revoked, s->plan->acker)) fsm_reigns_drop_prepared(s->cluster, s->plan->acker);
    if (s->c->next == STEP_UNDO) s->cluster->epoch_undone = s->plan->epoch;
}

static void describe_undo(const struct fsm_step_context *s)
{
    FSM_SAY(s->a, still_master, FSM_NAME_OF(s, from));
}

/* A stray acker of the new master follows as a plain replica now (A2). */
static void enact_repoint(const struct fsm_step_context *s)
{
    fsm_reign_release(fsm_step_reign(s), s->c->revoked & ~fsm_plan_ackers(s->plan));
}

static const struct fsm_kind_step steps[] = {
    {STEP_VERIFY, NULL, check_forward, enact_forward, describe_forward},
    {STEP_PREPARE, NULL, check_forward, enact_forward, describe_forward},
    {STEP_HOLD, NULL, check_forward, enact_forward, describe_forward},
    {STEP_FREEZE, NULL, check_forward, enact_forward, describe_forward},
    {STEP_PROMOTE, NULL, check_forward, enact_forward, describe_forward},
    {STEP_OPEN, NULL, NULL, NULL, NULL},
    {STEP_REPOINT, NULL, NULL, enact_repoint, NULL},
    {STEP_UNDO, NULL, NULL, enact_undo, describe_undo},
};

/* --- its end --- */

static bool must_go_on(const struct fsm_plan *plan)
{
    return plan->step != STEP_VERIFY && plan->step != STEP_PREPARE && plan->step != STEP_HOLD;
}

bool fsm_plan_holds_writes(const struct fsm_plan *plan)
{
    return fsm_plan_switches_over(plan) &&
           (plan->step == STEP_FREEZE || plan->step == STEP_PROMOTE || plan->step == STEP_OPEN);
}

bool fsm_plan_attaches_early(const struct fsm_cluster *cluster, const struct fsm_plan *plan)
{
    fsm_set old_ackers = cluster->master == plan->to ? plan->revoked : fsm_reign_current(cluster)->ackers;

    return plan->acker != plan->from && !fsm_set_has(old_ackers, plan->acker);
}

bool fsm_plan_switches_back(const struct fsm_plan *plan)
{
    return text_equal(plan->verdict, FSM_SWITCH_BACK);
}

/* A master that this plan leaves closed must not look closed by hand: fsm_has_unfinished_move(). */
static void undo(const struct fsm_state *state, struct fsm_cluster *cluster, struct fsm_plan *plan)
{
    (void)state;
    if (!must_go_on(plan) && !fsm_plan_switches_back(plan)) cluster->epoch_undone = plan->epoch;
    if (plan->step == STEP_OPEN) cluster->epoch_used++;
}

static const char *invariant(const struct fsm_cluster *cluster, const struct fsm_plan *plan)
{
    bool has_moved = plan->step == STEP_OPEN || plan->step == STEP_REPOINT;

    HOLDS(cluster->master == (has_moved ? plan->to : plan->from), "the master changes with the commit of open");
    HOLDS(!has_moved || cluster->reigns_n == 1, "a switchover ended the older reign (S1, A8)");
    return NULL;
}

const struct fsm_kind fsm_kind_switchover = {
    .version = 2,
    .locks = FSM_LOCK_REIGN | FSM_LOCK_CHANNEL,
    .stops_receivers = true,
    .servers = FSM_PLAN_FROM | FSM_PLAN_TO | FSM_PLAN_ACKER | FSM_PLAN_PARTNERS,
    .required = FSM_PLAN_FROM | FSM_PLAN_TO | FSM_PLAN_ACKER,
    .has_epoch = true,
    .moves_mode = true,
    .steps = steps,
    .steps_n = ARRAY_LEN(steps),
    .check = check,
    .describe = fsm_describe_aim,
    .may_follow = may_follow,
    .undo = undo,
    .must_go_on = must_go_on,
    .invariant = invariant,
};
