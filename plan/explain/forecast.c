/* The duration of a failover: forecast.h. PURE. */
#include "plan/forecast.h"

#include "plan/failover/failover.h"
#include "plan/rules/choose.h"

enum {
    STEPS_MS = 200,  /* A failover without a backlog. */
    SHORT_MS = 1000, /* Below this, no precision is claimed. */
    SPREAD_MAX = 3,  /* The middle of such bounds is within a factor of 2 of both. */
};

enum bound { LEAST, MOST };

struct wait {
    int64_t ms;
    uint8_t server;
};

static const struct view_backlog *backlog_of(const struct work *w, uint8_t server)
{
    return &facts_of(w, server)->backlog;
}

static struct wait wait_of(const struct work *w, uint8_t server, enum bound bound)
{
    const struct view_backlog *b = backlog_of(w, server);
    return (struct wait){bound == LEAST ? b->least_ms : b->most_ms, server};
}

static struct wait longer(struct wait a, struct wait b)
{
    return b.ms > a.ms ? b : a;
}

static struct wait find_shortest(const struct work *w, fsm_set among, enum bound bound)
{
    struct wait best = {INT64_MAX, FSM_SERVER_NONE};
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (fsm_set_has(among, i) && wait_of(w, i, bound).ms < best.ms) best = wait_of(w, i, bound);
    }
    return best;
}

/* All replicas execute their backlogs at the same time. An acker may attach only when it is done; a late one gives
 * way to the next, and only a lossless cluster waits when none is left (failover_replace_acker()). */
static struct wait wait_until_open(const struct work *w, uint8_t to, enum bound bound)
{
    unsigned needed_n = w->cluster->durability != DURABILITY_ASYNC ? fsm_acks(w->cluster->acks_n) : 0;
    struct wait all = wait_of(w, to, bound);
    fsm_set tried = 0, late = 0, holders = fsm_reign_awaited(w->cluster, fsm_reign_current(w->cluster));
    /* A candidate that is no acker may lack the last commit, which an acker can send only once it has executed it. */
    if (bound == MOST && holders != 0 && !fsm_set_has(holders, to)) all = longer(all, find_shortest(w, holders, bound));
    for (uint8_t acker; needed_n > 0 && (acker = choose_acker(w, to, tried)) != FSM_SERVER_NONE;) {
        struct wait one = choose_follows_at_once(w, acker) ? (struct wait){0, acker} : wait_of(w, acker, bound);
        tried |= FSM_BIT(acker);
        if (one.ms > all.ms + FAILOVER_ACKER_MS) {
            late |= FSM_BIT(acker);
            if (all.ms < FAILOVER_ACKER_MS) all.server = acker;
            all.ms += FAILOVER_ACKER_MS;
        } else {
            all = longer(all, one);
            needed_n--;
        }
    }
    for (; fsm_durability_now(w->cluster) == DURABILITY_LOSSLESS && needed_n > 0 && late != 0; needed_n--) {
        struct wait one = find_shortest(w, late, bound);
        late &= ~fsm_set_one(one.server);
        all = longer(all, one);
    }
    all.ms += STEPS_MS + diagnose_refused_ms(w->cluster, w->in->view);
    if (all.ms > VIEW_UNBOUNDED_MS) all.ms = VIEW_UNBOUNDED_MS;
    return all;
}

struct forecast forecast_failover(const struct plan_input *input, uint8_t to)
{
    const struct work w = {.in = input, .cluster = &input->state->clusters[input->cluster]};
    struct wait least = wait_until_open(&w, to, LEAST), most = longer(wait_until_open(&w, to, MOST), least);
    struct forecast f = {-1, least.ms, most.ms, most.server, *backlog_of(&w, most.server), false};
    int64_t budget_ms = fsm_failover_budget_ms(w.cluster->failover_budget_ms);
    if (most.ms < VIEW_UNBOUNDED_MS && (most.ms < SHORT_MS || most.ms <= SPREAD_MAX * least.ms)) {
        f.outage_ms = (least.ms + most.ms) / 2;
        f.is_over_budget = f.outage_ms > budget_ms;
    } else {
        /* A failover that had begun when the oldest transaction arrived would still be waiting for it. */
        f.is_over_budget = least.ms > budget_ms || (most.ms > budget_ms && f.backlog.age_ms > budget_ms);
    }
    return f;
}

static long long rounded_s(int64_t ms)
{
    return (ms + 500) / 1000;
}

void forecast_describe(const struct fsm_cluster *cluster, const struct forecast *f, struct text *t)
{
    static const char *const why_unknown[] = {
        [BASIS_MEASURED] = "the measured speed may not hold for them",
        [BASIS_UNMEASURED] = "its SQL thread was not seen at full speed lately",
        [BASIS_STALLED] = "its SQL thread is in a long transaction or waits for a lock",
    };
    if (f->outage_ms >= 0 && f->outage_ms < SHORT_MS) {
        text_add(t, "under 1 s");
        return;
    }
    if (f->outage_ms >= 0) text_addf(t, "about %lld s", rounded_s(f->outage_ms));
    else if (f->most_ms == VIEW_UNBOUNDED_MS) text_add(t, "unknown");
    else text_addf(t, "unknown, %lld to %lld s", rounded_s(f->least_ms), rounded_s(f->most_ms));
    if (f->backlog.transactions_n == 0) return;
    text_addf(t, ": %s has %llu transaction%s to execute", cluster->servers[f->server].name,
              (unsigned long long)f->backlog.transactions_n, f->backlog.transactions_n == 1 ? "" : "s");
    if (f->outage_ms < 0) text_addf(t, ", and %s", why_unknown[f->backlog.basis]);
}
