/* Phrases of events and reasons whose wording depends on the format version. PURE. Private to fsm/.
 *
 * Events and reasons are part of the replicated state, so all programs must write the same bytes at one version (S4):
 * a released wording changes only with a new version. The text of a refusal is not replicated, and may change. */
#ifndef REGENT_FSM_PHRASE_H
#define REGENT_FSM_PHRASE_H

#include "fsm/state.h"

enum fsm_phrase {
    PHRASE_NONE,
    PHRASE_NO_ACKER,
    PHRASE_WITHOUT_ACKER,
    PHRASE_NOT_ACKNOWLEDGED,
    PHRASE_CONTINUES,
    PHRASE_NOT_TRACKED,
    PHRASE_RECOVERED,
    PHRASE_PLAN_INTERRUPTED,
    PHRASES_N,
};

/* The wording at the active version of 'state'. Static. */
const char *fsm_phrase(const struct fsm_state *state, enum fsm_phrase phrase);

#endif
