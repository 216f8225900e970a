/* Procedures in the leader: leader.h. */
#include "manager/ops/procedure/leader.h"

#include <stdlib.h>

#include "fsm/version.h"
#include "lib/clock.h"
#include "lib/log.h"
#include "manager/ops/answer_private.h"
#include "manager/ops/procedure/procedure.h"

enum {
    HAND_OVER_MS = 30000,       /* So long after its last step a procedure may still continue. */
    KEEP_MS = 2 * HAND_OVER_MS, /* So long its end is kept: a late hand-over must not begin it again. */
};

struct led_procedure {
    struct procedure procedure;
    struct ask ask;
    uint64_t term;      /* In which this manager runs it; 0: it is being handed over. */
    struct mono led_at; /* Its last step here. */
};

static bool has_ended(const struct led_procedure *led)
{
    return led->procedure.code != CLIENT_MORE;
}

static void drop(struct procedures *ps, unsigned i)
{
    client_answer_fini(&ps->all[i]->ask.answer);
    procedure_fini(&ps->all[i]->procedure);
    free(ps->all[i]);
    ps->all[i] = ps->all[--ps->all_n];
}

/* 0: this manager does not lead. */
static uint64_t leading_term(const struct procedures *ps)
{
    uint64_t term;
    return consensus_is_established(ps->serve.consensus, &term) ? term : 0;
}

/* At first, and whenever the lead has changed. Only the whole order is forwarded: one manager runs it at a time. */
static void begin(struct procedures *ps, struct led_procedure *led)
{
    led->term = leading_term(ps);
    led->ask.forward = led->term == 0 ? &ps->forward : NULL;
    if (led->term == 0) procedure_begin(&led->procedure, clock_mono());
    else procedure_lead(&led->procedure, consensus_state(ps->serve.consensus), clock_mono());
    client_answer_fini(&led->ask.answer);
    ask_begin(&led->ask, &led->procedure.next, 0);
}

/* A repeated call joins the first one while that runs. Later it is judged again, as a single request is. */
static struct led_procedure *find(const struct procedures *ps, struct fsm_request_id id)
{
    struct led_procedure *running = NULL;
    for (unsigned i = 0; i < ps->all_n; i++) {
        const struct fsm_request_id *own = &ps->all[i]->procedure.order.id;
        if (own->client == id.client && own->seq == id.seq) return ps->all[i];
        if (own->client == id.client && !has_ended(ps->all[i])) running = ps->all[i];
    }
    return running;
}

/* NULL after a refusal. */
static struct led_procedure *add(struct procedures *ps, const struct client_request *order, struct client_answer *a)
{
    for (unsigned i = 0; i < ps->all_n && ps->all_n == PROCEDURES_MAX; i++) {
        if (ps->all[i]->procedure.code == CLIENT_OK) drop(ps, i); /* The state remembers all its changes. */
    }
    struct led_procedure *led = ps->all_n < PROCEDURES_MAX ? calloc(1, sizeof *led) : NULL;
    if (led == NULL) {
        say(a, CLIENT_FAILED, "the leader is busy with %u other operations: try again in a minute", ps->all_n);
        return NULL;
    }
    led->procedure = (struct procedure){.end = order->end, .order = *order, .skips_wait = true};
    led->procedure.order.end = END_AT_ONCE;
    led->procedure.order.follow = false;
    led->procedure.has_changed = order->follow;
    led->ask.call.serve = &ps->serve;
    led->led_at = clock_mono();
    ps->all[ps->all_n++] = led;
    begin(ps, led);
    return led;
}

void procedures_answer(struct procedures *ps, const struct answer_world *w, const struct client_request *order,
                       struct client_answer *a)
{
    *a = (struct client_answer){0};
    if (!w->node->established) {
        answer_not_leader(w, a);
    } else if (w->state->version < FSM_VERSION_PROCEDURES) { /* Its successor might be of an older release. */
        say(a, CLIENT_USAGE, "the group is of a version in which the client sends each step");
    } else if (!procedure_is_for_leader(order->end, order)) {
        say(a, CLIENT_USAGE, "this request begins no operation of several steps");
    } else {
        struct led_procedure *led = find(ps, order->id);
        if (led == NULL) led = add(ps, order, a);
        if (led != NULL) attach(a, procedure_report(&led->procedure));
    }
}

/* False: it is to be dropped. */
static bool run(struct procedures *ps, struct led_procedure *led)
{
    struct procedure *p = &led->procedure;
    int64_t idle_ms = mono_since_ms(clock_mono(), led->led_at);
    if (led->ask.is_running) return true;
    if (has_ended(led)) return idle_ms < KEEP_MS;
    if (idle_ms > HAND_OVER_MS) {
        log_warn("operation.dropped", "cluster=\"%s\" server=\"%s\" text=\"no leader has taken its remaining steps\"",
                 p->order.cluster, p->order.server);
        return false;
    }
    if (led->term != leading_term(ps)) begin(ps, led);
    if (led->ask.is_answered && led->term == 0) {
        if (led->ask.answer.code == CLIENT_OK) return false;
        client_answer_fini(&led->ask.answer);
        ask_begin(&led->ask, &p->next, ASK_PAUSE_MS);
    } else if (led->ask.is_answered) {
        led->led_at = clock_mono();
        procedure_take(p, &led->ask.answer, led->led_at);
        ask_begin(&led->ask, &p->next, p->delay_ms);
    }
    if (!has_ended(led)) ask_run(&led->ask);
    else if (p->code != CLIENT_OK)
        log_warn("operation.failed", "cluster=\"%s\" text=\"%s\"", p->order.cluster, p->text);
    return true;
}

struct mono procedures_run(struct procedures *ps)
{
    struct mono next = MONO_NEVER;
    for (unsigned i = ps->all_n; i-- > 0;) {
        struct led_procedure *led = ps->all[i];
        if (!run(ps, led)) drop(ps, i);
        else if (!has_ended(led) && !led->ask.is_running) next = mono_earlier(next, led->ask.due_at);
    }
    return next;
}

void procedures_stop(struct procedures *ps)
{
    for (unsigned i = 0; i < ps->all_n; i++) ps->all[i]->ask.call.is_abandoned = true;
    forward_stop(&ps->forward);
}

void procedures_fini(struct procedures *ps)
{
    while (ps->all_n > 0) drop(ps, 0);
}
