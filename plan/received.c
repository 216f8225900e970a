/* See received.h. A restarted server has lost its received position, so it first executes its relay log. PURE. */
#include "plan/received.h"

#include "plan/repair.h"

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
