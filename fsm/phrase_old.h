/* The sentences that versions 1 and 2 store: the only code that reads one. PURE. */
#ifndef REGENT_FSM_PHRASE_OLD_H
#define REGENT_FSM_PHRASE_OLD_H

#include "fsm/phrase.h"

/* The words that all managers of a group of that version write (S4). */
const char *phrase_old_wording(enum phrase code, uint32_t version);
/* phrase_has() and phrase_next() of a sentence. */
bool phrase_old_has(const char *sentence, enum phrase code);
bool phrase_old_next(struct phrase_reader *r);
/* Appends, as a message, what an event without codes says outside of its phrases. */
void phrase_old_complete(const struct fsm_event *event, struct text *t);

/* Of fsm/phrase.c: reads "{name}" at '*wording', and returns the place of that field. */
unsigned phrase_take_field(enum phrase code, const char **wording);

#endif
