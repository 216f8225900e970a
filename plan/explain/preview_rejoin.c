/* The steps of a rejoin, for its dry run: preview.h. PURE. */
#include "plan/dry_run.h"
#include "plan/due/returning.h"
#include "plan/preview.h"

static void add_tail(const struct returning *r, const char *name, bool discards, struct text *t)
{
    if (r->is_to_save) {
        text_addf(t, "the transactions that only %s has are saved in the managers\n", name);
        if (r->needs > (discards ? RETURNING_DISCARD : RETURNING_COMMAND)) return;
        text_addf(t, "their rows are undone on %s; if that is impossible%s, they stay, and the rejoin ends there\n",
                  name, discards ? "" : ", or a client may have received OK for them");
        return;
    }
    unsigned n = r->saved->tail.transactions;
    text_addf(t, "%u %s that only %s has %s saved: regent salvage show %llu\n", n,
              n == 1 ? "transaction" : "transactions", name, n == 1 ? "is" : "are", (unsigned long long)r->saved->id);
    text_addf(t, "the saved rows are undone on %s, and leave its binary log\n", name);
    if (r->saved->tail.doubt[0] != '\0')
        text_addf(t, DRY_LOSS_ACCEPTED "a client may have received OK for them: %s\n", r->saved->tail.doubt);
}

void preview_rejoin(const struct plan_input *input, const struct fsm_cmd_plan_begin *begin, struct text *t)
{
    const struct work w = {.in = input, .cluster = &input->state->clusters[input->cluster]};
    const char *name = work_name(&w, begin->from);
    struct returning r;
    returning_judge(&w, begin->from, &r);
    if (r.has_old_channel) text_addf(t, "the old channel of %s is dropped\n", name);
    if (r.has_tail) add_tail(&r, name, begin->accept_loss, t);
    else text_addf(t, "%s has no transaction of its own, so nothing is undone\n", name);
    if (r.needs > (begin->accept_loss ? RETURNING_DISCARD : RETURNING_COMMAND)) {
        text_addf(t, DRY_WARNING "the rejoin ends there, because %s%s\n", r.obstacle, PHRASE_SHOWN(r.detail));
        return;
    }
    text_addf(t, "%s replicates from %s, and is back in service\n", name, work_name(&w, begin->to));
}
