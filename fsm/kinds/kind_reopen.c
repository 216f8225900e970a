/* REOPEN: a restarted master is opened again in its epoch. PURE.
 *
 * Its reign never ends, so nothing is fenced and nothing has to be undone. REVOKE compares it with its followers (A4),
 * and its end lists the acker (A1) or commits that there is none (A7); PROMOTE sets semi-sync; ESTABLISH renews the
 * proof (A5); OPEN lets clients write (S1). It also opens the head of a site that has become primary, whose REVOKE
 * drops the link from the other site (G1). */
#include "fsm/kinds/kind_parts.h"
#include "fsm/recover.h"
#include "fsm/restore.h"
#include "fsm/site.h"

static enum fsm_code check(struct fsm_apply *a, const struct fsm_cluster *cluster)
{
    const struct fsm_cmd_plan_begin *c = &a->command->u.plan_begin;

    if (c->from != c->to || cluster->reigns_n != 1 || cluster->reigns[0].started_s[c->to] == 0) {
        return FSM_REFUSE(a, FSM_UNSAFE, "reopen: only a failover can make %s writable",
                          fsm_server_name(cluster, c->to));
    }
    if (text_equal(c->verdict, FSM_SITE_PRIMARY) && cluster->site.stage != SITE_CATCHING_UP) {
        return FSM_REFUSE(a, FSM_STALE, "reopen: %s is not becoming the primary site", cluster->name);
    }
    bool is_head = fsm_site_stays_closed(cluster), stays_head = is_head && text_equal(c->verdict, FSM_STAYS_CLOSED);
    bool needs_ackers = fsm_durability_now(cluster) == DURABILITY_LOSSLESS && !stays_head;
    if (c->acker == FSM_SERVER_NONE ? needs_ackers : cluster->durability == DURABILITY_ASYNC) {
        return FSM_REFUSE(a, FSM_UNSAFE, "reopen: %s is %s, and becomes writable %s a semi-sync replica", cluster->name,
                          fsm_durability_name(cluster->durability), c->acker == FSM_SERVER_NONE ? "with" : "without");
    }
    if (is_head && needs_ackers && fsm_set_count(c->partners) + 1 < fsm_acks(cluster->acks_n)) {
        return FSM_REFUSE(a, FSM_UNSAFE, "reopen: %s is lossless, and has too few semi-sync replicas", cluster->name);
    }
    enum fsm_code code = c->acker != FSM_SERVER_NONE ? fsm_check_replica(a, cluster, c->acker) : FSM_OK;
    return code == FSM_OK ? fsm_check_partners(a, cluster, c->to, c->acker, c->partners) : code;
}

static void describe(const struct fsm_step_context *s)
{
    if (text_equal(s->plan->verdict, FSM_STAYS_CLOSED)) FSM_SAY(s->a, aim_stay_closed, FSM_NAME_OF(s, to));
    else if (text_equal(s->plan->verdict, FSM_SITE_PRIMARY)) FSM_SAY(s->a, aim_open_site, FSM_NAME_OF(s, to));
    else if (text_equal(s->plan->verdict, FSM_RESTORED)) FSM_SAY(s->a, aim_open_restored, FSM_NAME_OF(s, to));
    else FSM_SAY(s->a, aim_reopen, FSM_NAME_OF(s, to), PHRASE_NUMBER(s->plan->epoch));
}

static bool may_follow(const struct fsm_plan *plan, const struct fsm_cmd_plan_step *c)
{
    switch ((int)plan->step) {
    case STEP_REVOKE: return c->next == STEP_PROMOTE;
    case STEP_PROMOTE: return c->next == STEP_ESTABLISH;
    case STEP_ESTABLISH: return c->next == (text_equal(plan->verdict, FSM_STAYS_CLOSED) ? STEP_DONE : STEP_OPEN);
    default: return c->next == STEP_DONE;
    }
}

static void note_started(const struct fsm_step_context *s, fsm_set servers)
{
    for (uint8_t i = 0; i < s->cluster->servers_n; i++) {
        if (fsm_set_has(servers, i)) s->cluster->reigns[0].started_s[i] = s->c->started_s[i];
    }
}

static void enact_revoke(const struct fsm_step_context *s)
{
    struct fsm_reign *reign = &s->cluster->reigns[0];
    fsm_set ackers = fsm_plan_ackers(s->plan);
    bool has_caught_up = text_equal(s->plan->verdict, FSM_SITE_PRIMARY) && s->cluster->site.stage == SITE_CATCHING_UP;

    if (has_caught_up) fsm_site_note_caught_up(s->a, s->cluster, s->c->target);
    if (ackers == 0) fsm_kind_degrade.begin(s->a, s->cluster, s->plan);
    note_started(s, ackers & ~reign->ackers);
    reign->ackers |= ackers;
    if (reign->k <= fsm_set_count(ackers)) return;
    reign->k = (uint8_t)fsm_set_count(ackers); /* A9 */
    fsm_note_lowered(s->a, s->cluster, reign);
}

static enum fsm_code check_establish(const struct fsm_step_context *s)
{
    fsm_set ackers = fsm_plan_ackers(s->plan);
    bool has_position = s->c->target[0] != '\0' || fsm_site_stays_closed(s->cluster); /* A copy's log begins empty. */

    if (ackers == 0 || (has_position && (ackers & ~fsm_started_known(s->c->started_s)) == 0)) return FSM_OK;
    return FSM_REFUSE(s->a, FSM_INVALID, "the acknowledged position, or the start time of the semi-sync replica, is "
                                         "missing");
}

/* The master's incarnation comes last: after a plan that failed it must not look like one that was closed by hand. */
static void note_master(const struct fsm_step_context *s)
{
    struct fsm_reign *reign = &s->cluster->reigns[0];

    if (s->c->started_s[reign->master] != 0) reign->started_s[reign->master] = s->c->started_s[reign->master];
    reign->token = s->plan->token;
}

static void enact_establish(const struct fsm_step_context *s)
{
    struct fsm_reign *reign = &s->cluster->reigns[0];
    uint8_t acker = s->plan->acker;

    if (fsm_site_stays_closed(s->cluster)) note_master(s);
    if (acker == FSM_SERVER_NONE) return;
    reign->k = (uint8_t)fsm_set_count(fsm_plan_ackers(s->plan));
    /* A6: this plan does not wait for doubted replicas, so it leaves the proof to plan/rules/proof.c. */
    reign->lossless = s->c->target[0] != '\0' && fsm_doubted_replicas(s->a->state, s->cluster) == 0;
    FSM_TEXT_SET(reign->since, reign->lossless ? s->c->target : "");
    note_started(s, fsm_plan_ackers(s->plan));
    reign->no_tx = s->c->no_tx;
    s->cluster->backup = acker;
    fsm_roles_set(s->cluster);
}

static bool must_go_on(const struct fsm_plan *plan)
{
    return plan->step >= STEP_ESTABLISH;
}

static const char *invariant(const struct fsm_cluster *cluster, const struct fsm_plan *plan)
{
    const struct fsm_reign *reign = &cluster->reigns[0];

    HOLDS(plan->to == cluster->master && plan->epoch == cluster->epoch && cluster->reigns_n == 1,
          "a master is opened again only while its reign is the only one (S1, A8)");
    if (plan->step == STEP_REVOKE) return NULL;
    HOLDS(plan->acker == FSM_SERVER_NONE ? reign->k == 0 : (fsm_plan_ackers(plan) & ~reign->ackers) == 0,
          "the acker, or that there is none, is committed first (A1, A7)");
    return NULL;
}

static const struct fsm_kind_step steps[] = {
    {STEP_REVOKE, NULL, NULL, enact_revoke, fsm_describe_choice},
    {STEP_PROMOTE, NULL, NULL, fsm_note_candidate, NULL},
    {STEP_ESTABLISH, NULL, check_establish, enact_establish, fsm_describe_proof},
    {STEP_OPEN, NULL, NULL, note_master, fsm_describe_master},
};

const struct fsm_kind fsm_kind_reopen = {
    .version = 2,
    .locks = FSM_LOCK_REIGN,
    .stops_receivers = true,
    .servers = FSM_PLAN_FROM | FSM_PLAN_TO | FSM_PLAN_ACKER | FSM_PLAN_PARTNERS,
    .moves_mode = true,
    .steps = steps,
    .steps_n = ARRAY_LEN(steps),
    .precondition = FSM_NEEDS_REIGN,
    .check = check,
    .describe = describe,
    .may_follow = may_follow,
    .must_go_on = must_go_on,
    .invariant = invariant,
};
