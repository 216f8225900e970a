/* ACCOUNT: a replica gets the account that the credentials file has for it alone, so that A2 can lock it out. PURE.
 *
 * Happy path: PREPARE unlocks that account on the master, which also proves that it exists and that Regent may lock it.
 * That is safe: no channel uses the account. REPOINT changes the channel once the replica has executed all that it
 * received; commits wait that long if it is the acker, so the plan begins only while the replica is up to date.
 * Failure modes: the account is missing, or a privilege: the replica is not touched. The password is wrong: the
 * replica continues with the shared account. The next plan begins after a pause that doubles.
 *
 * An operator's plan gives the channel a new password (plan/relink.h). It unlocks nothing, and keeps the source. */
#include "lib/base/mark.h"
#include "plan/due/repair.h"
#include "plan/evidence.h"
#include "plan/relink.h"
#include "plan/rules/choose.h"
#include "plan/rules/kind.h"

enum { STEP_MS = 3000, RETRY_MS = 10000 };

static bool is_due(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    const char *own = w->in->view->own_users[server];
    if (own[0] == '\0' || text_equal(f->channels[0].user, own) || server == w->cluster->master) return false;
    if (!work_may_touch(w, server) || fsm_set_has(choose_given_up(w), server)) return false;
    if (!repair_is_current(w, server) || choose_is_errant(w, f->binlog)) return false;
    /* The plan leaves the flag as it is. */
    if (f->replica_on != follow_is_to_acknowledge(w, server)) return false;
    return !repair_pauses(w, PLAN_ACCOUNT, server, RETRY_MS, true);
}

static bool begin(struct work *w)
{
    if (w->in->state->version < 2 || w->update->diagnosis.row != DIAGNOSIS_OK || !follow_has_master(w)) return false;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!is_due(w, i)) continue;
        MARK(account_begins);
        struct fsm_cmd_plan_begin *b = work_begin(w, PLAN_ACCOUNT, i, w->cluster->master, "shared-account");
        if (follow_is_to_acknowledge(w, i)) b->acker = i;
        WORK_WHY(w, "%s is to replicate as %s", work_name(w, i), w->in->view->own_users[i]);
        return true;
    }
    return false;
}

static void give_up(struct work *w, const char *cause)
{
    WORK_FAIL(w, no_account, work_name(w, w->plan->from), cause);
}

static void prepare(struct work *w)
{
    const char *own = w->in->view->own_users[w->plan->from];
    if (work_is_done(w, w->plan->to, VERB_UNLOCK)) {
        (void)work_advance(w, STEP_REPOINT);
    } else if (own[0] == '\0') {
        give_up(w, "the credentials file of the leading manager has none");
    } else if (work_has_failed(w, w->plan->to, VERB_UNLOCK) || work_step_ms(w) >= STEP_MS) {
        give_up(w, repair_error(w, w->plan->to, VERB_UNLOCK));
    } else if (repair_may_act(w)) {
        struct verb *v = work_ask(w, w->plan->to, VERB_UNLOCK);
        if (v != NULL) (void)TEXT_COPY(v->account, own);
    }
}

static void repoint(struct work *w)
{
    uint8_t server = w->plan->from;
    const struct view_observation *seen = evidence_self(w->in->view, server);
    bool is_done = work_is_done(w, server, VERB_FOLLOW);
    if (stall_step(w)) return;
    if (is_done && evidence_is_after(seen, work_outcome(w, server, VERB_FOLLOW)->age_ms)) {
        if (text_equal(seen->facts.channels[0].user, w->in->view->own_users[server])) (void)work_advance(w, STEP_DONE);
        else give_up(w, "the master refuses it: compare its password with the credentials file, and check its grant");
    } else if (work_step_ms(w) >= STEP_MS || repair_is_lost(w, server)) {
        give_up(w, repair_error(w, server, VERB_FOLLOW));
    } else if (repair_may_act(w)) {
        struct verb *v = work_ask_follow(w, server, w->plan->to, w->plan->acker == server);
        if (v != NULL) (void)TEXT_COPY(v->account, w->in->view->own_users[server]);
    }
}

/* --- a new password --- */

static uint8_t find_source(const struct work *w, uint8_t server)
{
    const struct fsm_cluster *c = w->cluster;
    const struct view_channel *feed = evidence_feed(c, facts_of(w, server));
    return feed == evidence_channel_from(c, facts_of(w, server), c->master) ? c->master : c->backup;
}

/* MariaDB discards the relay log. No acknowledged write may depend on it (A4). */
static bool may_skip_delay(const struct work *w, uint8_t server)
{
    const struct fsm_reign *reign = fsm_reign_current(w->cluster);
    if (reign == NULL || fsm_set_has(reign->ackers, server)) return false;
    return facts_of(w, server)->channels[0].delay_s > 0 && work_reads(w, find_source(w, server));
}

const char *relink_server(const struct plan_input *input, uint8_t server, struct fsm_cmd_plan_begin *begin)
{
    const struct work w = {.in = input, .cluster = &input->state->clusters[input->cluster]};
    const struct view_facts *f = facts_of(&w, server);
    if (!work_may_touch(&w, server)) return "it is in maintenance, or no member";
    if (!work_reads(&w, server)) return "it does not answer";
    const struct view_channel *ch = f->channels_n == 1 ? evidence_feed(w.cluster, f) : NULL;
    if (ch == NULL || ch->io != VIEW_IO_YES || !ch->applier || !ch->gtid) return "it does not replicate as declared";
    /* Its receiver could not be started again. */
    if (!f->read_only || choose_is_errant(&w, f->binlog)) return "it is writable, or has transactions of its own";
    bool is_acker = follow_is_to_acknowledge(&w, server);
    if (f->replica_on != is_acker) return "its part in semi-sync is changing";
    /* It receives nothing until its backlog is applied, and commits may wait for it. */
    if (!repair_has_no_lag(f) && !may_skip_delay(&w, server)) return "it lags";
    begin->kind = PLAN_ACCOUNT;
    begin->from = server;
    begin->to = w.cluster->master;
    begin->acker = is_acker ? server : FSM_SERVER_NONE;
    return NULL;
}

static void relink(struct work *w)
{
    uint8_t server = w->plan->from, source = find_source(w, server);
    if (stall_step(w)) return;
    if (w->plan->step == STEP_PREPARE) {
        (void)work_advance(w, STEP_REPOINT);
    } else if (work_is_done(w, server, VERB_FOLLOW)) {
        (void)work_advance(w, STEP_DONE);
    } else if (work_step_ms(w) >= STEP_MS || repair_is_lost(w, server)) {
        WORK_FAIL(w, does_not_follow, work_name(w, server), work_name(w, source), repair_error(w, server, VERB_FOLLOW));
    } else if (work_reads(w, server) && repair_may_act(w)) {
        struct verb *v = work_ask_follow(w, server, source, w->plan->acker == server);
        if (v == NULL) return;
        v->has_new_password = true;
        v->may_refetch = may_skip_delay(w, server);
    }
}

static void step(struct work *w)
{
    WORK_WHY(w, "%s is to replicate with its %s", work_name(w, w->plan->from),
             w->plan->by_operator ? "new password" : "own account");
    if (repair_yields(w)) return;
    if (w->plan->by_operator) relink(w);
    else if (w->plan->step == STEP_PREPARE) prepare(w);
    else repoint(w);
}

const struct plan_kind plan_kind_account = {.begin = begin, .step = step, .servers = plan_kind_from};
