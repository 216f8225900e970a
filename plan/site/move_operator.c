/* Whether the primary site can be changed now, and what that would do: site_move.h. PURE. */
#include <string.h>

#include "fsm/doubt.h"
#include "fsm/fork.h"
#include "model/advice.h"
#include "plan/binlog.h"
#include "plan/channels.h"
#include "plan/dry_run.h"
#include "plan/due/repair.h"
#include "plan/privileged.h"
#include "plan/promoted.h"
#include "plan/rules/ackers.h"
#include "plan/rules/choose.h"
#include "plan/rules/events.h"
#include "plan/rules/filter.h"
#include "plan/series.h"
#include "plan/site/move.h"
#include "plan/switchover/switchover.h"

static struct fsm_cmd_plan_begin *fill(const struct plan_input *in, const struct fsm_cluster *from,
                                       enum fsm_plan_kind kind, const char *site, struct fsm_command *command)
{
    struct fsm_cmd_plan_begin *b = &command->u.plan_begin;
    memset(command, 0, sizeof(*command));
    command->kind = CMD_PLAN_BEGIN;
    command->time = in->wall;
    *b = (struct fsm_cmd_plan_begin){.kind = kind, .epoch = from->epoch, .removals = from->removals,
                                     .from = from->master, .to = from->master, .acker = FSM_SERVER_NONE,
                                     .by_operator = true, .verdict = "operator"};
    (void)TEXT_COPY(b->cluster, from->name);
    (void)TEXT_COPY(b->site, site);
    return b;
}

/* 'to' is NULL for a cluster that is not observed. */
static bool can_open(const struct work *to, const char *site, struct text *why)
{
    if (to == NULL || !work_reads(to, to->cluster->master)) {
        text_addf(why, "the head of %s does not answer the leader: see regent status %s", site, site);
        return false;
    }
    const struct view_channel *link = move_link(to, to->in->cluster);
    fsm_set cut_off = work_select(to, ~(fsm_set)0, repair_stays_cut_off);
    if (link != NULL && link->sql_errno != 0) {
        text_addf(why, "%s cannot execute what it has received (error %u): see regent site status", site,
                  link->sql_errno);
    } else if (binlog_has_failed(to->in->view, to->cluster->master)) {
        text_addf(why, "the head of %s has turned its binary log off after an error: see regent status %s", site, site);
    } else if (ackers_are_too_few_to_open(to, to->cluster->master, cut_off)) {
        text_addf(why, "%s is lossless, and too few of its replicas answer the leader and can acknowledge: bring one "
                       "back or repair it, or give it `durability: prefer-lossless`", site);
    } else {
        return true;
    }
    return false;
}

/* No verb reaches the head before its site is primary, and then there is no way back. NULL: no problem is known. */
static const char *head_problem(const struct work *to)
{
    const struct view_facts *f = facts_of(to, to->cluster->master);
    if (evidence_self(to->in->view, to->cluster->master)->accounts[0] != '\0') return "it refuses an account of Regent";
    if (view_is_full(f)) return VIEW_FULL;
    if (evidence_has_other_id(to->cluster, to->cluster->master, f)) return EVIDENCE_OTHER_ID;
    if (ring_find_own_domain(to, f) != NULL) return RING_WRONG_DOMAIN;
    if (filter_is_unlogged(to->cluster, f)) return "it does not log all data (binlog_do_db, binlog_ignore_db)";
    return choose_settings_problem(to, f);
}

static bool is_newer_than_primary(const struct work *to)
{
    const struct fsm_cluster *primary = fsm_site_primary(to->in->state, to->cluster);
    const struct view *view = to->in->others[fsm_cluster_index(to->in->state, primary)];
    for (uint8_t i = 0; view != NULL && i < primary->servers_n; i++) {
        if (series_of(view, i) != 0 && series_of(view, i) < series_of(to->in->view, to->cluster->master)) return true;
    }
    return false;
}

static void describe_opening(const struct work *to, struct text *dry)
{
    if (is_newer_than_primary(to)) {
        text_addf(dry, DRY_WARNING "%s has an older release series than %s, and may fail to replicate from it until "
                       "it is upgraded\n", to->cluster->site.primary, to->cluster->name);
    }
    if (fsm_site_channel(to->cluster)->difference.is_found) {
        text_addf(dry, DRY_WARNING "a verification has found that the data of %s differs\n", to->cluster->name);
    }
    if (fsm_doubt_keeps_out(&to->cluster->servers[to->cluster->master].doubt)) {
        text_addf(dry, DRY_WARNING "the data of %s is in doubt after %s, and will not be compared any more\n",
                  to->cluster->name, fsm_doubt_cause_text(&to->cluster->servers[to->cluster->master].doubt));
    }
    if (events_count_stopped_by_move(to) > 0) {
        text_addf(dry, DRY_WARNING "the scheduled events will not run until you SET GLOBAL event_scheduler = ON on "
                       "%s\n", work_name(to, to->cluster->master));
    }
    text_addf(dry, DRY_STEP(open) "%s becomes the primary site, in site epoch %llu; %s accepts writes\n",
              to->cluster->name, (unsigned long long)to->cluster->site.epoch + 1, work_name(to, to->cluster->master));
}

/* --- switchover --- */

static enum fsm_code check_follows(const struct work *to, struct text *why)
{
    struct channel_report channel;
    enum fsm_code code = operator_check_cluster(to, why);
    if (code != FSM_OK) return code;
    if (move_was_written_to(to, to->in->cluster)) {
        text_addf(why, "%s was written to, so its data may differ: see regent status", to->cluster->name);
        return FSM_UNSAFE;
    }
    if (head_problem(to) != NULL) {
        text_addf(why, "%s cannot be the master of %s: %s", work_name(to, to->cluster->master), to->cluster->name,
                  head_problem(to));
        return FSM_UNSAFE;
    }
    for (uint8_t i = 0; i < to->cluster->servers_n; i++) {
        if (!fsm_set_has(work_reign(to)->ackers, i) || evidence_self(to->in->view, i)->accounts[0] == '\0') continue;
        text_addf(why, "%s refuses an account of Regent, so %s could not be made writable with it: see regent status",
                  work_name(to, i), to->cluster->name);
        return FSM_UNSAFE;
    }
    channel_report(to->in, fsm_site_channel(to->cluster), &channel);
    if (!channel.is_well) {
        text_addf(why, "the channel to %s does not run: %s", to->cluster->name, channel.problem);
        return FSM_BUSY; /* A plan may be about to connect it, or have done so since the last probe. */
    }
    unsigned attached_n = fsm_set_count(work_select(to, work_reign(to)->ackers, repair_is_attached));
    if (attached_n >= move_needed_acks(to) && to->cluster->reigns_n == 1) return FSM_OK;
    text_addf(why, "%s needs a repair first: see regent status %s", to->cluster->name, to->cluster->name);
    return FSM_BUSY;
}

/* A master needs this setting only as a head. */
static bool can_become_head(const struct work *w, struct text *why)
{
    const struct view_facts *f = facts_of(w, w->cluster->master);
    if (f->log_replica_updates) return true;
    text_addf(why, "%s %s, so the replicas of %s would get nothing from the new primary site: regent switchover %s "
                   "first", work_name(w, w->cluster->master), ADVICE(f, "lacks ", ADVICE_LOG_UPDATES, ""),
              w->cluster->name, w->cluster->name);
    return false;
}

static void describe_switchover(const struct work *w, const struct work *to, uint32_t kill_after_s, struct text *dry)
{
    const char *master = work_name(w, w->cluster->master), *site = to->cluster->name;
    text_addf(dry, "%s takes over from %s as the primary site, and nothing is lost\n", site, w->cluster->name);
    text_addf(dry, DRY_STEP(verify) "look for long transactions, DDL and locks on %s; ", master);
    if (kill_after_s > 0) text_addf(dry, "wait %u s for them, then end their sessions\n", kill_after_s);
    else text_add(dry, "list them and stop if there are any\n");
    text_addf(dry, DRY_STEP(prepare) "wait until %s is close behind\n", site);
    if (switchover_has_proxy(w)) text_add(dry, DRY_STEP(hold) "new connections wait at the proxy\n");
    text_addf(dry, DRY_STEP(freeze) "%s takes no write of any account; %s executes the rest. A failure up to here is "
                   "undone\n", master, site);
    describe_opening(to, dry);
    text_addf(dry, DRY_STEP(repoint) "all client sessions on %s are ended; %s follows %s as a standby site\n", master,
              w->cluster->name, site);
    privileged_add_warnings(w->in->view, dry);
}

enum fsm_code plan_operator_site_switchover(const struct plan_input *in, uint8_t place, uint32_t kill_after_s,
                                            struct fsm_command *command, struct text *dry)
{
    const struct work w = {.in = in, .cluster = &in->state->clusters[in->cluster]};
    const char *site = in->state->clusters[place].name;
    struct ring_other room;
    const struct work *to = ring_other(&w, place, &room);
    enum fsm_code code = fsm_site_check_move(in->state, w.cluster, site, PLAN_SITE_SWITCHOVER, dry);
    if (code != FSM_OK) return code;
    if (!work_reads(&w, w.cluster->master)) {
        text_addf(dry, "the master of %s does not answer the leader; if that site is lost: regent site failover --to "
                       "%s", w.cluster->name, site);
        return FSM_UNSAFE;
    }
    code = operator_check_cluster(&w, dry);
    if (code != FSM_OK) return code;
    if (promoted_refuses(&w, false, dry) || !switchover_is_ready(&w, dry)) return FSM_UNSAFE;
    if (!can_become_head(&w, dry) || !can_open(to, site, dry)) return FSM_UNSAFE;
    code = check_follows(to, dry);
    if (code != FSM_OK) return code;
    describe_switchover(&w, to, kill_after_s, dry);
    fill(in, w.cluster, PLAN_SITE_SWITCHOVER, site, command)->kill_after_s = kill_after_s;
    return FSM_OK;
}

/* --- failover --- */

/* G5. A site with another history is the last resort, since all others are then rebuilt from it. */
static bool has_better_site(const struct work *w, const struct fsm_cluster *to, struct text *why)
{
    if (!fsm_has_other_history(to)) return false;
    if (to->fork.stage == FORK_UNCHECKED && work_reads(w, w->cluster->master)) {
        text_addf(why, "%s still answers, and %s is checked once that is writable: see regent site status",
                  w->cluster->name, to->name);
        return true;
    }
    FOR_EACH_STANDBY(w->in->state, w->cluster, other) {
        uint8_t place = fsm_cluster_index(w->in->state, other);
        if (other->epoch == 0 || fsm_has_other_history(other) || ring_master(w, place) == NULL) continue;
        const struct view_channel *link = move_link(w, place);
        if (link != NULL && link->sql_errno != 0) continue; /* It would be refused too. */
        text_addf(why, "%s has not followed %s since a failover, and %s has: regent site failover --to %s", to->name,
                  w->cluster->name, other->name, other->name);
        return true;
    }
    return false;
}

/* One missed probe must not hide a better site. The wait is bounded, since only the leader may be cut off from it. */
static bool may_have_better_site(const struct work *w, const struct fsm_cluster *to, struct text *why)
{
    if (!fsm_has_other_history(to)) return false;
    FOR_EACH_STANDBY(w->in->state, w->cluster, other) {
        struct ring_other room;
        const struct work *there = ring_other(w, fsm_cluster_index(w->in->state, other), &room);
        if (other->epoch == 0 || fsm_has_other_history(other) || there == NULL) continue;
        if (!work_may_answer_soon(there, other->master) || repair_is_lost(there, other->master)) continue;
        text_addf(why, "%s has not followed %s since a failover; %s has, and its head may answer in a moment: try "
                       "again in a few seconds", to->name, w->cluster->name, other->name);
        return true;
    }
    return false;
}

static void describe_gap(const struct work *w, const struct work *to, struct text *dry)
{
    const char *old = w->cluster->name, *site = to->cluster->name;
    struct site_gap gap = site_measure_gap(w->in, to->in->cluster);
    if (fsm_has_other_history(to->cluster)) {
        text_addf(dry, DRY_WARNING "%s has not followed %s since a failover: all later writes are lost, and all other "
                       "sites must be rebuilt from it\n", site, old);
    } else if (gap.seen_ms < 0) {
        text_addf(dry, "how far %s is behind is not known: these managers have not seen %s since they started\n", site,
                  old);
    } else if (gap.unreceived_n < 0) {
        text_addf(dry, "how far %s is behind is not known: its GTIDs cannot be compared with those of %s\n", site, old);
    } else {
        text_addf(dry, "%s is %lld transaction%s behind %s, as that was last seen %lld s ago\n", site,
                  (long long)gap.unreceived_n, gap.unreceived_n == 1 ? "" : "s", old, (long long)gap.seen_ms / 1000);
    }
    text_addf(dry, DRY_WARNING "writes of %s that reach no standby site are lost, acknowledged ones too\n", old);
    if (fsm_is_forked(to->cluster)) return; /* A switchover would be refused. */
    if (work_reads(w, w->cluster->master) && !facts_of(w, w->cluster->master)->read_only) {
        text_addf(dry, DRY_WARNING "%s still takes writes: regent site switchover --to %s loses none\n", old, site);
    }
}

/* Returns the servers without a fence. */
static fsm_set describe_fences(const struct work *w, bool is_down, struct text *dry)
{
    static const char *const ways[fsm_fence_count] = {
        [fsm_fence_none] = "cannot be fenced",
        [FENCE_F2_CLOSED] = "can be fenced: made read-only, with all client sessions ended",
        [FENCE_F3_LEASE] = "can be fenced if a confirmer stores the end of its lease",
        [FENCE_F4_DEVICE] = "can be fenced: powered off by a device",
    };
    fsm_set by_fence[fsm_fence_count] = {0};
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (fsm_set_has(move_to_fence(w), i)) by_fence[move_choose_fence(w, i, is_down)] |= FSM_BIT(i);
    }
    for (enum fsm_fence fence = fsm_fence_none; fence < fsm_fence_count; fence++) {
        if (by_fence[fence] == 0) continue;
        text_add(dry, DRY_STEP(revoke));
        work_names(dry, w->cluster, by_fence[fence]);
        text_addf(dry, " of %s %s\n", w->cluster->name,
                  fence == fsm_fence_none && is_down ? "will not be fenced: your word is recorded" : ways[fence]);
    }
    return by_fence[fsm_fence_none];
}

static enum fsm_code check_word(const struct work *w, fsm_set unfenced, bool is_down, struct text *dry)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const char *witness = fsm_set_has(unfenced, i) ? move_find_witness(w, i) : NULL;
        if (witness == NULL) continue;
        text_addf(dry, "%s still answers manager %s, and the leader cannot make it read-only: stop it first",
                  work_name(w, i), witness);
        return FSM_BUSY; /* That manager's next probe may fail too. */
    }
    if (unfenced == 0 || is_down) return FSM_OK;
    text_addf(dry, "%s may only be cut off, and still take writes: make sure that its servers%s are down or out of "
                   "reach of all clients, and stay so; then add --primary-is-down",
              w->cluster->name, w->in->state->generation > 0 ? " and the managers from before the recovery" : "");
    return FSM_UNSAFE;
}

static void describe_failover(const struct work *w, const struct work *to, struct text *dry)
{
    const char *site = to->cluster->name;
    uint8_t donor = move_find_donor(w, to->in->cluster);
    if (move_was_written_to(w, to->in->cluster)) text_addf(dry, DRY_WARNING "%s was written to as a standby\n", site);
    if (head_problem(to) != NULL) {
        text_addf(dry, DRY_WARNING "%s may fail as the master of %s: %s\n", work_name(to, to->cluster->master), site,
                  head_problem(to));
    }
    text_addf(dry, DRY_STEP(apply) "%s executes all that it has received", site);
    if (donor != RING_NONE) text_addf(dry, ", and fetches from %s, which has more", w->in->state->clusters[donor].name);
    text_add(dry, "\n");
    describe_opening(to, dry);
    text_addf(dry, DRY_STEP(repoint) "%s returns as a standby site; what it had not sent is saved and undone, or it is "
                   "rebuilt\n", w->cluster->name);
}

/* One late or failed probe must not send the operator away while no site takes writes. */
static bool may_answer_soon(const struct work *to)
{
    return to != NULL && !work_reads(to, to->cluster->master) && !repair_is_lost(to, to->cluster->master);
}

enum fsm_code plan_operator_site_failover(const struct plan_input *in, uint8_t place, bool is_down,
                                          struct fsm_command *command, struct text *dry)
{
    const struct work w = {.in = in, .cluster = &in->state->clusters[in->cluster]};
    const char *site = in->state->clusters[place].name;
    struct ring_other room;
    const struct work *to = ring_other(&w, place, &room);
    enum fsm_code code = fsm_site_check_move(in->state, w.cluster, site, PLAN_SITE_FAILOVER, dry);
    if (code != FSM_OK) return code;
    if (!can_open(to, site, dry)) return may_answer_soon(to) ? FSM_BUSY : FSM_UNSAFE;
    if (has_better_site(&w, to->cluster, dry)) return FSM_UNSAFE;
    if (may_have_better_site(&w, to->cluster, dry)) return FSM_BUSY;
    describe_gap(&w, to, dry);
    code = check_word(&w, describe_fences(&w, is_down, dry), is_down, dry);
    if (code != FSM_OK) return code;
    describe_failover(&w, to, dry);
    fill(in, w.cluster, PLAN_SITE_FAILOVER, site, command)->accept_loss = is_down;
    return FSM_OK;
}

/* The plan runs on the site that is waited for, since the primary needs its own plans to open. */
enum fsm_code plan_operator_site_stop_waiting(const struct plan_input *in, bool accept_loss,
                                              struct fsm_command *command, struct text *dry)
{
    const struct fsm_cluster *primary = &in->state->clusters[in->cluster];
    const struct fsm_cluster *source = fsm_cluster_find(in->state, fsm_site_channel(primary)->spec.from);
    if (!accept_loss) {
        text_addf(dry, "%s is the primary site already, and may wait for transactions of %s: to give them up, add "
                       "--accept-loss", primary->name, source->name);
        return FSM_UNSAFE;
    }
    text_addf(dry, DRY_LOSS_ACCEPTED "%s becomes writable without what it has not received from %s\n", primary->name,
              source->name);
    struct fsm_cmd_plan_begin *b = fill(in, source, PLAN_SITE_FAILOVER, primary->name, command);
    b->accept_loss = true;
    (void)TEXT_COPY(b->verdict, FSM_SITE_STOPS_WAITING);
    return FSM_OK;
}
