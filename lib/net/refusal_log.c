/* See refusal_log.h. */
#include "lib/net/refusal_log.h"

#include <stddef.h>
#include <string.h>

static bool is_free(const struct refusal_log_entry *t)
{
    return t->who == 0 && t->what == 0;
}

/* A free entry, or else the one that was logged longest ago. */
static struct refusal_log_entry *place_for_one(struct refusal_log *refusals)
{
    struct refusal_log_entry *best = &refusals->entries[0];
    for (unsigned i = 1; i < REFUSAL_LOG_MAX && !is_free(best); i++) {
        struct refusal_log_entry *t = &refusals->entries[i];
        if (is_free(t) || t->at_ms < best->at_ms) best = t;
    }
    return best;
}

bool refusal_log_is_due(struct refusal_log *refusals, uint64_t who, uint64_t what, uint64_t now_ms, uint32_t *again_n)
{
    struct refusal_log_entry *t = NULL;
    *again_n = 0;
    for (unsigned i = 0; i < REFUSAL_LOG_MAX && t == NULL; i++)
        if (refusals->entries[i].who == who && refusals->entries[i].what == what) t = &refusals->entries[i];
    if (t != NULL && now_ms - t->at_ms < REFUSAL_LOG_AGAIN_MS) {
        t->since_n++;
        return false;
    }
    if (t != NULL) *again_n = t->since_n;
    else t = place_for_one(refusals);
    *t = (struct refusal_log_entry){.who = who, .what = what, .at_ms = now_ms};
    return true;
}

void refusal_log_forget(struct refusal_log *refusals, uint64_t who)
{
    for (unsigned i = 0; i < REFUSAL_LOG_MAX; i++)
        if (refusals->entries[i].who == who) memset(&refusals->entries[i], 0, sizeof refusals->entries[i]);
}
