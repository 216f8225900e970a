/* The wordings of each format version: see the header. PURE. */
#include "fsm/phrase.h"

#include "fsm/version.h"

static const char *const current[PHRASES_N] = {
    [PHRASE_NONE] = "none",
    [PHRASE_NO_ACKER] = "there is no acker",
    [PHRASE_WITHOUT_ACKER] = "without an acker",
    [PHRASE_NOT_ACKNOWLEDGED] = "were not acknowledged",
    [PHRASE_CONTINUES] = "continues",
    [PHRASE_NOT_TRACKED] = "no longer tracked: the reign list is full;",
    [PHRASE_RECOVERED] = "recovered",
    [PHRASE_PLAN_INTERRUPTED] = ("the group of managers was recovered from one survivor: the progress of this plan is "
                                 "not known"),
};

/* As the first release writes them. */
static const char *const version_1[PHRASES_N] = {
    [PHRASE_NONE] = "nobody",
    [PHRASE_NO_ACKER] = "nobody acknowledges",
    [PHRASE_WITHOUT_ACKER] = "with nobody to acknowledge",
    [PHRASE_NOT_ACKNOWLEDGED] = "nobody acknowledged",
    [PHRASE_CONTINUES] = "goes on",
    [PHRASE_NOT_TRACKED] = "watched no longer, a newer reign needs its place:",
    [PHRASE_RECOVERED] = "made anew",
    [PHRASE_PLAN_INTERRUPTED] = ("the group of managers was made anew from one survivor: what this plan had done by "
                                 "then is not known"),
};

const char *fsm_phrase(const struct fsm_state *state, enum fsm_phrase phrase)
{
    return state->version == FSM_VERSION_FIRST ? version_1[phrase] : current[phrase];
}
