/* Commits a tail as a salvage: saving.h. PURE. */
#include "plan/due/saving.h"

#include "fsm/salvage.h"
#include "lib/base/mark.h"

/* True when 's' (may be NULL) is the tail that was fetched, or its beginning. */
static bool is_same(const struct fsm_salvage *s, const struct verb_outcome *fetched)
{
    if (s == NULL || s->tail.size != fetched->tail.size) return false;
    for (uint32_t i = 0; i < s->pieces_n; i++) {
        if (!text_equal(s->pieces[i], fetched->pieces[i])) return false;
    }
    return text_equal(s->tail.until, fetched->tail.until);
}

const char *saving_propose(struct work *w, const struct fsm_salvage *saved, const struct verb_outcome *fetched)
{
    bool is_begun = is_same(saved, fetched);
    if (is_begun && fsm_salvage_is_whole(saved)) return "it is written to";
    if (!is_begun && !fsm_salvage_fits(w->in->state, fetched->tail.size)) {
        return "there is no room to save the transactions that only it has: decide on the other servers of regent "
               "salvage list first";
    }
    if (is_begun) MARK(rejoin_saves_pieces);
    struct fsm_cmd_salvage *c = &work_propose(w, CMD_SALVAGE)->u.salvage;
    c->token = w->plan->token;
    c->tail = fetched->tail;
    c->number = is_begun ? saved->pieces_n : 0;
    (void)TEXT_COPY(c->piece, fetched->pieces[c->number]);
    WORK_WHY(w, "saving the transactions that only %s has", work_name(w, w->plan->from));
    return NULL;
}
