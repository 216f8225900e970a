/* NEUTRALISE on MariaDB: the replicas that are behind the one whose binary log is to be reset. PURE. A4, A5.
 *
 * After the reset it cannot serve them, and it may be promoted. An open master sends them the rest. Without one they
 * fetch it from this replica first, up to its errant transactions. Their relay logs hold nothing that it lacks. */
#include "lib/base/mark.h"
#include "model/position.h"
#include "plan/due/neutralise.h"
#include "plan/due/repair.h"
#include "plan/evidence.h"
#include "plan/restarted.h"
#include "plan/rules/choose.h"
#include "plan/rules/stopped.h"

enum {
    RECEIVE_MS = 1500,
    FETCH_MS = 3000,
    FETCH_MAX_MS = 15000, /* For one that is needed as acker. The next plan continues. */
};

bool neutralise_awaits_others(const struct work *w)
{
    MUST(traits_of(w->cluster)->has_gtid_domains);
    for (uint8_t i = 0; work_step_ms(w) < RECEIVE_MS && i < w->cluster->servers_n; i++) {
        const struct view_channel *ch = evidence_feed(w->cluster, facts_of(w, i));
        if (ch == NULL || ch->io != VIEW_IO_YES) continue;
        if (!position_contains(w->cluster->flavour, ch->received, w->plan->target)) return true;
    }
    return false;
}

static fsm_set find_others(const struct work *w, uint8_t server)
{
    return work_select(w, choose_reached(w) & ~FSM_BIT(server), work_may_touch);
}

static bool are_enough(const struct work *w, fsm_set others)
{
    if (fsm_durability_now(w->cluster) != DURABILITY_LOSSLESS) return true;
    return fsm_set_count(others) >= fsm_acks(w->cluster->acks_n);
}

bool neutralise_has_others(const struct work *w, uint8_t server)
{
    return are_enough(w, find_others(w, server));
}

static bool is_behind(const struct work *w, uint8_t server)
{
    /* What it has only received would be lost with the next change of its source. */
    if (work_outcome(w, server, VERB_CATCH_UP) != NULL) return !work_is_done(w, server, VERB_CATCH_UP);
    return !position_contains(w->cluster->flavour, choose_received(w, server), w->plan->target);
}

static bool may_fetch(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    if (!w->update->diagnosis.acts) return false; /* S6: a master that may work keeps its replicas. */
    if (work_outcome(w, server, VERB_CATCH_UP) != NULL) return true;
    if (server == w->cluster->master || choose_was_promoted(w, server) || !f->read_only) return false;
    if (f->channels_n != 1 || f->channels[0].delay_s > 0 || f->channels[0].sql_errno != 0) return false;
    if (stopped_by_hand(w, server)) return false;
    if (restarted_has_forgotten(w, server)) return false; /* S5: its relay log may go further than it says. */
    return position_contains(w->cluster->flavour, facts_of(w, w->plan->from)->executed, choose_received(w, server));
}

/* True for one that is behind, as far as is known, and has only missed a probe. */
static bool may_fetch_soon(const struct work *w, uint8_t server)
{
    if (server == w->cluster->master || server == w->plan->from || !work_may_touch(w, server)) return false;
    if (!work_has_missed_probe(w, server) || !is_behind(w, server)) return false;
    MARK(neutralise_awaits_missed_probe);
    return true;
}

static void fetch(struct work *w, uint8_t server)
{
    struct verb *v = work_ask(w, server, VERB_CATCH_UP);
    MARK(neutralise_serves_other);
    work_source(w, v, w->plan->from);
    work_target(v, facts_of(w, w->plan->from)->executed);
    if (v != NULL) (void)TEXT_COPY(v->until, v->target);
    WORK_WHY(w, "%s fetches from %s, whose binary log is then reset", work_name(w, server),
             work_name(w, w->plan->from));
}

static void keep_log(struct work *w, fsm_set behind)
{
    struct text reason = work_fail(w);
    WORK_SAY(w, &reason, not_reset, work_name(w, w->plan->from), work_name(w, w->cluster->master));
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!fsm_set_has(behind, i)) continue;
        const char *problem = choose_problem_of_holder(w, i);
        if (work_outcome(w, i, VERB_CATCH_UP) != NULL) problem = repair_error(w, i, VERB_CATCH_UP);
        text_addf(&reason, "; %s is behind", work_name(w, i));
        if (problem != NULL) text_addf(&reason, ": %s", problem);
    }
}

bool neutralise_serves_others(struct work *w)
{
    MUST(traits_of(w->cluster)->has_gtid_domains);
    fsm_set others = find_others(w, w->plan->from);
    fsm_set behind = work_select(w, others, is_behind);
    bool is_fetching = false;
    bool is_needed = !are_enough(w, others & ~behind);
    for (uint8_t i = 0; work_step_ms(w) < (is_needed ? FETCH_MAX_MS : FETCH_MS) && i < w->cluster->servers_n; i++) {
        if (!fsm_set_has(behind, i) || !may_fetch(w, i)) continue;
        fetch(w, i);
        is_fetching = true;
    }
    for (uint8_t i = 0; !is_fetching && work_step_ms(w) < FETCH_MS && i < w->cluster->servers_n; i++) {
        if (!may_fetch_soon(w, i)) continue;
        WORK_WHY(w, "waiting for %s, which needs the binary log of %s", work_name(w, i), work_name(w, w->plan->from));
        return true;
    }
    if (is_needed && !is_fetching) keep_log(w, behind);
    return is_needed || is_fetching;
}
