/* Releases commits that wait although their acker is there, but none that it lacks (plan/due/stall.c). PURE.
 *
 * Failure modes: the master must be replaced (it ends at once); the acker lacks some of the waiting transactions and
 * receives nothing more (its disk is full): the plan fails and says so, and the next one begins after a pause. */
#include "plan/due/stall.h"

#include "lib/base/mark.h"
#include "model/passing.h"
#include "model/position.h"
#include "model/words.h"
#include "plan/due/repair.h"
#include "plan/evidence.h"
#include "plan/rules/ackers.h"

enum {
    GIVE_UP_MS = 5000, /* Of the plan. */
    UNHEARD_MS = 1000, /* MySQL's thread that reads acknowledgements looks for new ackers only so often. */
};

/* --- the plan ----------------------------------------------------------------------------------------------------- */

static void ask_acknowledge(struct work *w, uint8_t master, const struct view_channel *ch)
{
    MUST(master == w->plan->to);
    MUST(ch != NULL); /* Only what an acker has received is acknowledged in its name. */
    struct verb *v = work_ask_again(w, master, VERB_ACKNOWLEDGE);
    if (v == NULL) return;
    MARK(stall_acknowledges);
    (void)TEXT_COPY(v->source_log, ch->source_log);
    v->source_log_pos = ch->source_log_pos;
}

/* Of several ackers, one whose place in the master's binary log k have reached, beyond all that waits. NULL: there is
 * none, so commits wait for another acker, which needs the next plan. */
static const struct view_channel *find_common_place(const struct work *w)
{
    fsm_set having = ackers_having(w, facts_of(w, w->plan->to)->binlog);
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct view_channel *place = &facts_of(w, i)->channels[0];
        unsigned n = 0;
        for (uint8_t j = 0; fsm_set_has(having, i) && j < w->cluster->servers_n; j++) {
            const struct view_channel *ch = &facts_of(w, j)->channels[0];
            n += fsm_set_has(having, j) && text_equal(ch->source_log, place->source_log) &&
                 ch->source_log_pos >= place->source_log_pos;
        }
        if (n >= work_reign(w)->k) return place;
    }
    return NULL;
}

static void fail_waiting(struct work *w, uint8_t acker)
{
    MARK(stall_given_up);
    const struct verb_outcome *o = work_outcome(w, w->plan->to, VERB_ACKNOWLEDGE);
    const char *error = o != NULL && o->error[0] != '\0' ? o->error : "it receives nothing more";
    WORK_FAIL(w, still_stalled, work_name(w, acker), work_name(w, w->plan->to), error);
}

/* MySQL does not hear a new acker for up to a second, so the next commits would wait again. They are acknowledged in
 * its name too, until some are answered without that. False: that is over. */
static bool keeps_acknowledging(struct work *w, uint8_t acker, uint8_t master)
{
    const struct verb_outcome *last = work_outcome(w, master, VERB_ACKNOWLEDGE);
    if (!traits_of(w->cluster)->hears_new_acker_late || !last->was_needed) return false;
    if (work_reign(w)->k > 1) return false; /* One acker's position does not speak for k (A9). */
    if (work_outcome(w, acker, VERB_FOLLOW)->age_ms >= UNHEARD_MS) return false;

    const struct view_channel *ch = evidence_channel_from(w->cluster, facts_of(w, acker), master);
    WORK_WHY(w, "%s does not read the acknowledgements of %s yet", work_name(w, master), work_name(w, acker));
    if (!work_is_read_after(w, master, last->age_ms)) return true;
    if (!work_is_read_after(w, acker, last->age_ms)) return true;
    if (ch == NULL || ch->io != VIEW_IO_YES || ch->source_log[0] == '\0') return true;
    bool has_uncommitted = !position_contains(w->cluster->flavour, facts_of(w, master)->executed, ch->received);
    if (has_uncommitted) ask_acknowledge(w, master, ch);
    return true;
}

bool stall_step(struct work *w)
{
    uint8_t acker = w->plan->acker, master = w->plan->to;
    if (acker == FSM_SERVER_NONE || !work_is_done(w, acker, VERB_FOLLOW) || w->update->diagnosis.acts) return false;
    if (work_is_done(w, master, VERB_ACKNOWLEDGE)) return keeps_acknowledging(w, acker, master);
    int64_t since_ms = work_outcome(w, acker, VERB_FOLLOW)->age_ms;
    bool is_master_seen = work_is_read_after(w, master, since_ms);
    if (is_master_seen && facts_of(w, master)->wait_sessions == 0) return false;
    if (work_step_ms(w) >= GIVE_UP_MS) {
        if (!is_master_seen) return false;
        fail_waiting(w, acker);
        return true;
    }
    const struct view_channel *ch = evidence_channel_from(w->cluster, facts_of(w, acker), master);
    bool is_acker_seen = work_is_read_after(w, acker, since_ms) && ch != NULL;
    if (is_master_seen && is_acker_seen && work_reign(w)->k > 1) {
        ch = find_common_place(w);
        if (ch == NULL) return false;
    }
    if (is_master_seen && is_acker_seen && ch->io == VIEW_IO_YES && ch->source_log[0] != '\0') {
        ask_acknowledge(w, master, ch);
    }
    WORK_WHY(w, "%s is attached again; commits on %s wait for it", work_name(w, acker), work_name(w, master));
    return true;
}

/* --- telling ------------------------------------------------------------------------------------------------------ */

/* Reports an acker whose applier is stopped: its receiver stops as soon as the relay log reaches its limit. */
static bool describe_stopped_applier(const struct work *w, uint8_t server, struct text *t)
{
    const struct view_facts *f = facts_of(w, server);
    const struct view_channel *ch = evidence_channel_from(w->cluster, f, w->cluster->master);
    if (!evidence_reached(w->cluster, w->in->view, server) || ch == NULL) return false;
    if (ch->applier || ch->io == VIEW_IO_NO) return false;
    text_addf(t, "the SQL thread of %s is stopped, so that its relay log grows, up to relay_log_space_limit, where it "
                 "receives no more: ", work_name(w, server));
    if (ch->sql_errno != 0) text_addf(t, "correct the cause of error %u, then ", ch->sql_errno);
    text_addf(t, "START %s SQL_THREAD there", words_for(f, WORD_REPLICA));
    return true;
}

static bool is_being_fed(const struct view_facts *f)
{
    return f->unfed_ms >= 0 && f->unfed_ms < STALL_MS;
}

/* Reports an acker that is attached but has not received the waiting transactions. Unless it is receiving a large one,
 * an operator has to find out what holds up its receiver. */
static bool describe_late(const struct work *w, uint8_t server, struct text *t)
{
    const struct view_facts *f = facts_of(w, server), *m = facts_of(w, w->cluster->master);
    const struct view_channel *ch = evidence_channel_from(w->cluster, f, w->cluster->master);
    if (!f->replica_on || ch == NULL || position_contains(w->cluster->flavour, ch->received, m->binlog)) return false;
    if (is_being_fed(f)) {
        text_addf(t, "%s is receiving a large transaction; writes resume when it has all of it", work_name(w, server));
        return true;
    }
    text_addf(t, "%s is attached, but has not received the waiting transactions: check it for a full disk, "
                 "relay_log_space_limit or a slow network", work_name(w, server));
    if (ch->doing[0] != '\0') text_addf(t, " (its SQL thread: %s)", ch->doing);
    return true;
}

/* Each commit that waits keeps its connection, also when its client has left. */
static bool finds_master_full(const struct work *w, uint8_t server)
{
    const struct view_channel *ch = evidence_channel_from(w->cluster, facts_of(w, server), w->cluster->master);
    return work_reads(w, server) && ch != NULL && ch->io_errno == PASSING_TOO_MANY_CONNECTIONS;
}

bool plan_report_stalled(const struct fsm_state *state, uint8_t cluster, const struct view *view, struct text *t)
{
    const struct fsm_cluster *c = &state->clusters[cluster];
    struct plan_input in = {.state = state, .cluster = cluster, .view = view};
    struct work w = {.in = &in, .cluster = c};
    const struct fsm_reign *reign = fsm_reign_current(c);
    fsm_set awaited = fsm_reign_awaited(c, reign);
    fsm_set there = view != NULL ? work_select(&w, awaited, stall_is_receiving) : 0;
    for (uint8_t i = 0; !c->paused && i < c->servers_n; i++) {
        if (fsm_set_has(there, i) && describe_late(&w, i, t)) return is_being_fed(facts_of(&w, i));
        if (view != NULL && fsm_set_has(awaited, i) && describe_stopped_applier(&w, i, t)) return false;
    }
    if (c->paused) {
        text_addf(t, "Regent helps when the cluster is resumed: regent cluster resume %s", c->name);
    } else if (view != NULL && work_select(&w, awaited & ~there, finds_master_full) != 0) {
        text_addf(t, "no connection is left for the semi-sync replica: raise max_connections on %s",
                  work_name(&w, c->master));
    } else if (there != 0 && fsm_set_count(there) < reign->k) {
        text_addf(t, "each commit needs %u semi-sync replicas: lower `ackers` in the cluster file, or bring back ",
                  (unsigned)reign->k);
        work_names(t, c, awaited & ~there);
    } else if (there != 0) {
        text_add(t, "Regent reconnects the semi-sync replica, then writes resume");
        return true;
    } else if (awaited != 0) {
        text_add(t, "no semi-sync replica is connected: bring back ");
        work_names(t, c, awaited);
    } else {
        text_addf(t, "no semi-sync replica is listed: SET GLOBAL %s = 0 there",
                  words_for(words_speaker(c, view, c->master), WORD_SOURCE_ENABLED));
    }
    return false;
}
