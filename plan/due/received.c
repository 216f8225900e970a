/* See received.h. A restarted server has lost its received position, so it first executes its relay log. PURE. */
#include "plan/due/received.h"

#include "lib/base/mark.h"
#include "model/relay_log.h"
#include "plan/due/repair.h"
#include "plan/rules/filter.h"

const struct view_reading *received_ask(struct work *w, uint8_t server)
{
    const struct verb_outcome *revoked = work_outcome(w, server, VERB_REVOKE);
    const struct verb_outcome *salvaged = work_outcome(w, server, VERB_SALVAGE);
    const struct view_reading *reading = work_reading(w, server, VERB_REVOKE);
    if (work_is_done(w, server, VERB_REVOKE)) return reading->set ? reading : NULL;
    bool has_forgotten = revoked != NULL && revoked->state == VERB_STATE_FAILED && revoked->forgotten;
    bool is_salvaging = salvaged != NULL && salvaged->state != VERB_STATE_DONE;
    (void)work_ask(w, server, has_forgotten || is_salvaging ? VERB_SALVAGE : VERB_REVOKE);
    return NULL;
}

const char *received_error(const struct work *w, uint8_t server)
{
    return repair_error(w, server, work_outcome(w, server, VERB_SALVAGE) != NULL ? VERB_SALVAGE : VERB_REVOKE);
}

bool received_before_restart(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    if (!traits_of(w->cluster)->restart_keeps_relay_log) return false;
    return f->channels_n == 1 && relay_log_may_be_torn(&f->channels[0]);
}

void received_allow_refetch(const struct work *w, struct verb *verb)
{
    if (verb == NULL || !received_before_restart(w, verb->server)) return;
    const struct fsm_reign *reign = fsm_reign_current(w->cluster);
    uint64_t started_s = facts_of(w, verb->server)->started_s;
    /* A CHANGE by hand looks like a restart, and the proof would still count on that relay log. */
    if (reign->lossless && reign->started_s[verb->server] == started_s) return;
    /* It was repointed with a backlog from the old master, and the new one may lack those binary logs. */
    const struct view_facts *f = facts_of(w, verb->server);
    if (f->fence_epoch >= w->cluster->epoch && filter_lacks_reign(w, f, w->cluster->epoch)) {
        MARK(restarted_keeps_old_backlog);
        return;
    }
    verb->may_refetch = true;
    work_target(verb, facts_of(w, w->cluster->master)->binlog);
}
