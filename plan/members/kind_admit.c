/* ADMIT: a declared server that is no member yet becomes one, as soon as it is a replica of the master and configured
 * as required. PURE.
 *
 * Happy path: PREPARE creates Regent's own table on the server, which gives it an identity; DONE. Failure modes: a
 * server that is not ready is looked at with each round and is written to by nothing, `regent status` says what is
 * missing; ENROL finds more that is missing (a privilege, a line of the option file): the plan fails with that reason
 * and is repeated after five minutes, or when an operator declares the server again. */
#include "fsm/version.h"
#include "lib/base/mark.h"
#include "model/advice.h"
#include "plan/due/admit.h"
#include "plan/due/returning.h"
#include "plan/members/enrolled.h"
#include "plan/rules/filter.h"
#include "plan/rules/kind.h"
#include "plan/rules/proof.h"
#include "plan/rules/ring.h"

/* Between two plans for a server that ENROL refused. What was missing may stay so for days, and the group remembers a
 * limited number of plans, failovers among them. */
enum { REFUSED_AGAIN_MS = 300000 };
enum { ADJUST_LAG_MS = 2000 };

/* By the state, since the other server may be down: a replacement often gets the option file of a dead one. */
static const char *twin_problem(const struct work *w, uint8_t server, const struct view_facts *f)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct fsm_server *other = &w->cluster->servers[i];
        if (i == server || other->identity[0] == '\0') continue;
        if (text_equal(other->identity, f->identity)) {
            return ADVICE(f, "it carries the identity of another server (a copy?): ", ADVICE_DROP_FENCE, " there");
        }
        if (other->server_id == f->server_id) return "it has the server_id of another server: give it one of its own";
    }
    return ring_twin_problem(w, f);
}

/* The epoch on a server never falls, and one that this cluster has not given is taken for the work of other managers: a
 * promotion or a stop by hand would not be recognised there. If the master has it too, there are such managers. */
static const char *epoch_problem(const struct work *w, const struct view_facts *f)
{
    if (f->fence_epoch <= w->cluster->epoch_used) return NULL;
    if (f->fence_epoch <= facts_of(w, w->cluster->master)->fence_epoch) return NULL;
    return ADVICE(f, "it remembers an epoch of a cluster that it was in before: ", ADVICE_DROP_FENCE, " there");
}

/* A plan would only wait for it, fail, and pause for minutes. */
static bool catches_up(const struct work *w, uint8_t server, const struct view_facts *f)
{
    return f->channels_n > 0 && f->channels[0].lag_ms > ADJUST_LAG_MS &&
           admit_first(w, ADMIT_OF_CHANNEL, server, w->cluster->master) != NULL;
}

/* A reign without an acker gets none while a new server acknowledges (A6). So that server comes in as a member of A,
 * and plan PROTECT makes it the acker or switches its flag off. */
static bool may_come_as_acker(const struct work *w)
{
    const struct fsm_reign *reign = fsm_reign_current(w->cluster);
    if (w->in->state->version < FSM_VERSION_ADMIT_ACKER || w->cluster->durability == DURABILITY_ASYNC) return false;
    return reign != NULL && reign->k == 0;
}

/* Why it is not ready; NULL: it is. */
static const char *find_problem(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    const char *problem = enrolled_problem(w, server, w->cluster->master);
    if (problem == NULL) problem = twin_problem(w, server, f);
    if (problem == NULL) problem = epoch_problem(w, f);
    if (problem == NULL) problem = filter_problem(w, server);
    if (problem == NULL && catches_up(w, server, f)) {
        return "it lags, and Regent gives its channel GTID and heartbeats only when it has caught up "
               "(docs/reference/servers.md "
               "has the statements, for a delayed replica)";
    }
    if (problem == NULL && proof_may_acknowledge(w, f, w->cluster->master) && !may_come_as_acker(w)) {
        return ADVICE_END_ACKS(f, "it would acknowledge beside the semi-sync replica: ", "");
    }
    return problem;
}

static bool is_waiting(const struct work *w, uint8_t server)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    return s->state == SERVER_NEW && !s->maintenance && s->leaving == 0 && w->cluster->epoch != 0;
}

/* The newest plan for this server, when it failed under the current master and declaration; else NULL. */
static const struct fsm_plan *find_refusal(const struct work *w, uint8_t server)
{
    const struct fsm_plan *newest = NULL;
    FOR_EACH_PLAN(w, p) {
        bool is_one = p->kind == PLAN_ADMIT && p->from == server;
        if (is_one && (newest == NULL || p->token > newest->token)) newest = p;
    }
    bool is_refusal = newest != NULL && newest->state == PLAN_STATE_FAILED && newest->epoch == w->cluster->epoch;
    return is_refusal && newest->token % FSM_TOKEN_STEP > w->cluster->version ? newest : NULL;
}

static bool is_pausing(const struct work *w, uint8_t server)
{
    const struct fsm_plan *refusal = find_refusal(w, server);
    return refusal != NULL && work_since_ms(w, refusal) < REFUSED_AGAIN_MS;
}

static bool begin(struct work *w)
{
    enum diagnosis_row row = w->update->diagnosis.row;
    /* Also while commits wait: the new server may be the only one that can acknowledge them. */
    if (w->in->state->version < 2 || (row != DIAGNOSIS_OK && row != DIAGNOSIS_BLOCKED)) return false;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!is_waiting(w, i) || returning_is_held(w->in, i)) continue;
        if (find_problem(w, i) != NULL || is_pausing(w, i)) continue;
        MARK(admit_begins);
        struct fsm_cmd_plan_begin *b = work_begin(w, PLAN_ADMIT, i, w->cluster->master, "new-server");
        if (proof_may_acknowledge(w, facts_of(w, i), w->cluster->master)) b->acker = i;
        WORK_WHY(w, "%s replicates from %s and is configured as required: it goes into service", work_name(w, i),
                 work_name(w, w->cluster->master));
        return true;
    }
    return false;
}

static void step(struct work *w)
{
    uint8_t from = w->plan->from;
    enrolled_ask(w, from, false);
    if (work_is_done(w, from, VERB_ENROL)) {
        enrolled_note(w, from, work_advance(w, STEP_DONE));
        return;
    }
    const char *error = work_error(w, from, VERB_ENROL);
    bool is_refused = work_has_failed(w, from, VERB_ENROL);
    bool is_late = work_step_ms(w) >= WORK_GIVE_UP_MS && !enrolled_is_busy(w, FSM_BIT(from));
    if (w->update->diagnosis.acts || is_refused || is_late) {
        WORK_FAIL(w, failed_on, work_name(w, from),
                  w->update->diagnosis.acts ? "the master must be replaced first" : error);
        return;
    }
    WORK_WHY(w, "creating Regent's table on %s (%s)", work_name(w, from), error);
}

const struct plan_kind plan_kind_admit = {.begin = begin, .step = step, .servers = plan_kind_from};

void plan_report_waiting(const struct fsm_state *state, uint8_t cluster, const struct view *view, uint8_t server,
                         struct text *t)
{
    struct plan_input in = {.state = state, .cluster = cluster, .view = view};
    struct work w = {.in = &in, .cluster = &state->clusters[cluster]};
    if (view == NULL || !is_waiting(&w, server)) return;
    const char *problem = find_problem(&w, server);
    const struct fsm_plan *refusal = find_refusal(&w, server);
    if (problem != NULL) text_add(t, problem);
    else if (refusal != NULL) text_addf(t, "%s (Regent tries it again every 5 minutes)", PHRASE_SHOWN(refusal->reason));
}
