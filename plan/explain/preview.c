/* The details of a dry run: preview.h. PURE. */
#include "plan/preview.h"

#include "plan/evidence.h"
#include "plan/rules/choose.h"
#include "plan/rules/stopped.h"
#include "plan/switchover/switchover.h"

/* --- candidates --- */

static const char *find_problem(const struct work *w, enum fsm_plan_kind kind, uint8_t server, uint8_t named)
{
    if (kind == PLAN_SWITCHOVER) return switchover_problem(w, server, server == named);
    return server == named ? choose_problem_of_named(w, server, false) : choose_problem(w, server);
}

static uint8_t find_best(const struct work *w, enum fsm_plan_kind kind, fsm_set among, uint8_t named)
{
    if (fsm_set_has(among, named) && find_problem(w, kind, named, named) == NULL) return named;
    return kind == PLAN_SWITCHOVER ? switchover_choose(w, among) : choose_candidate(w, w->cluster->backup, among);
}

static void describe(const struct work *w, uint8_t named, struct preview_candidate *c)
{
    const struct view_facts *f = facts_of(w, c->server);
    struct text t = TEXT_ON(c->reason);
    if (c->server == named) text_add(&t, "named by --to; ");
    text_add(&t, c->server == w->cluster->backup ? "the backup master" : "a replica");
    if (fsm_set_has(choose_ackers(w->cluster), c->server)) text_add(&t, ", acknowledges the commits");
    enum fsm_promotion promote = w->cluster->servers[c->server].promote;
    if (promote != fsm_promotion_none) text_addf(&t, ", promote: %s", fsm_promotion_name(promote));
    if (f->channels_n > 0 && f->channels[0].lag_ms > 0) {
        text_addf(&t, ", lags by %lld s", (long long)f->channels[0].lag_ms / 1000);
    }
    text_addf(&t, ", has received %s", choose_received(w, c->server));
}

unsigned preview_candidates(const struct plan_input *input, enum fsm_plan_kind kind, uint8_t named,
                            struct preview_candidate out[FSM_SERVERS_MAX])
{
    const struct work w = {.in = input, .cluster = &input->state->clusters[input->cluster]};
    fsm_set left = w.cluster->epoch != 0 ? ~fsm_set_one(w.cluster->master) : 0;
    uint8_t n = 0;
    for (uint8_t best; (best = find_best(&w, kind, left, named)) != FSM_SERVER_NONE; n++) {
        left &= ~FSM_BIT(best);
        out[n] = (struct preview_candidate){.server = best, .rank = (uint8_t)(n + 1)};
        describe(&w, named, &out[n]);
    }
    for (uint8_t i = 0; i < w.cluster->servers_n; i++) {
        if (!fsm_set_has(left, i)) continue;
        const char *problem = find_problem(&w, kind, i, named);
        out[n] = (struct preview_candidate){.server = i};
        (void)TEXT_COPY(out[n].reason, problem != NULL ? problem : "an earlier failover may have made another one "
                        "writable");
        n++;
    }
    return n;
}

/* --- verbs --- */

static const enum verb_kind *find_verbs(const struct work *w, const struct fsm_cmd_plan_begin *b, uint8_t server)
{
    static const enum verb_kind
        promoted[] = {VERB_REVOKE, VERB_PROMOTE, VERB_REIGN_ROW, VERB_OPEN, VERB_CLEAR, VERB_none},
        made_head[] = {VERB_REVOKE, VERB_PROMOTE, VERB_CLEAR, VERB_none},
        repointed[] = {VERB_FOLLOW, VERB_none}, closed[] = {VERB_CLOSE, VERB_none},
        demoted[] = {VERB_FREEZE, VERB_EVICT, VERB_FOLLOW, VERB_none}, frozen[] = {VERB_FREEZE, VERB_EVICT, VERB_none},
        untouched[] = {VERB_none};
    if (!work_reads(w, server)) return untouched;
    if (server == b->to) return fsm_site_stays_closed(w->cluster) ? made_head : promoted;
    if (stopped_is_spared(w, server)) return untouched;
    if (server != b->from) return work_may_touch(w, server) ? repointed : untouched;
    if (b->kind == PLAN_FAILOVER) return closed;
    return facts_of(w, server)->log_replica_updates ? demoted : frozen;
}

void preview_verbs(const struct plan_input *input, const struct fsm_cmd_plan_begin *begin, uint8_t server,
                   preview_verb_fn *each, void *arg)
{
    const struct work w = {.in = input, .cluster = &input->state->clusters[input->cluster]};
    struct verb v = {.is_async = w.cluster->durability == DURABILITY_ASYNC};
    fsm_set ackers = v.is_async ? 0 : fsm_set_one(begin->acker) | begin->partners;
    v.k = (uint8_t)fsm_set_count(ackers);
    v.is_acker = fsm_set_has(ackers, server);
    work_source(&w, &v, begin->to);
    v.kind = VERB_ROTATE;
    if (begin->kind == PLAN_SWITCHOVER && (server == begin->from || server == begin->to)) {
        each(arg, &v, &evidence_self(input->view, server)->facts);
    }
    for (const enum verb_kind *kind = find_verbs(&w, begin, server); *kind != VERB_none; kind++) {
        v.kind = *kind;
        each(arg, &v, &evidence_self(input->view, server)->facts);
    }
}
