/* Hooks before a plan: gates.h. */
#include "manager/hooks/gates.h"

#include <stdlib.h>

#include "fsm/kind.h"
#include "fsm/site_move.h"
#include "lib/clock.h"
#include "lib/log.h"
#include "manager/alarms/record.h"
#include "manager/hooks/message.h"
#include "manager/hooks/process.h"

enum {
    OPEN_MS = 10000,  /* For so long the plan may begin after its hooks. */
    REMIND_MS = 600000,
    GATES_N = 2 * FSM_CLUSTERS_MAX, /* An operator has another one than the leader itself. */
};

/* What was asked. The leader's candidate may change with each probe, so only an operator's counts. */
struct question {
    uint64_t version, epoch_used, site_epoch; /* Of the cluster. */
    enum config_point point;
    uint8_t to, to_cluster;
};

struct gate {
    struct question question;
    uint8_t cluster;
    bool by_operator;
    bool is_void; /* Its hook was killed, and is waited for. */
    json_t *message;
    unsigned hook; /* The one that runs. */
    struct process process;
    enum gate_answer answer;
    struct mono until; /* Of that answer. */
    char why[2 * FSM_TEXT_SIZE];
};

struct gates {
    const struct config *config;
    struct consensus *consensus;
    void (*decided)(void *arg, uint8_t cluster);
    void *arg;
    struct gate *all[GATES_N];
    unsigned all_n;
    struct records records;
    struct mono vetoed_at[FSM_CLUSTERS_MAX]; /* When the veto of an automatic failover was recorded. */
};

struct gates *gates_new(const struct config *config, struct consensus *consensus,
                        void (*decided)(void *arg, uint8_t cluster), void *arg)
{
    struct gates *g = calloc(1, sizeof *g);
    if (g != NULL) *g = (struct gates){.config = config, .consensus = consensus, .decided = decided, .arg = arg};
    return g;
}

static void drop(struct gates *g, unsigned i)
{
    subprocess_kill(&g->all[i]->process.child);
    json_decref(g->all[i]->message);
    free(g->all[i]);
    g->all[i] = NULL;
    g->all_n--;
}

void gates_free(struct gates *g)
{
    for (unsigned i = 0; g != NULL && i < GATES_N; i++)
        if (g->all[i] != NULL) drop(g, i);
    if (g != NULL) records_free(&g->records);
    free(g);
}

/* The first hook at that point from 'from' on; hooks_n: none. */
static unsigned find_hook(const struct config *config, enum config_point point, unsigned from)
{
    while (from < config->hooks_n && config->hooks[from].point != point) from++;
    return from;
}

static void decide(struct gates *g, struct gate *gate, enum gate_answer answer)
{
    gate->answer = answer;
    gate->until = mono_add_ms(clock_mono(), answer == GATE_OPEN ? OPEN_MS : GATES_VETO_MS);
    g->decided(g->arg, gate->cluster);
}

static void start_hook(struct gates *g, struct gate *gate, unsigned from)
{
    gate->hook = find_hook(g->config, gate->question.point, from);
    if (gate->hook == g->config->hooks_n) {
        g->vetoed_at[gate->cluster] = MONO_NEVER;
        decide(g, gate, GATE_OPEN);
        return;
    }
    const struct config_hook *hook = &g->config->hooks[gate->hook];
    message_complete(gate->message, hook, g->config->node, consensus_state(g->consensus));
    process_start(&gate->process, hook, gate->message, 0);
    (void)snprintf(gate->why, sizeof gate->why, "the %s hook %s runs", config_point_name(hook->point), hook->name);
}

static void record(struct gates *g, const struct gate *gate, enum phrase what, const char *detail)
{
    const struct fsm_state *state = consensus_state(g->consensus);
    const struct config_hook *hook = &g->config->hooks[gate->hook];
    const char *kind = phrase_rows[what].kind;
    struct fsm_cmd_event event = {0};
    struct text t = TEXT_ON(event.text);
    (void)TEXT_COPY(event.cluster, state->clusters[gate->cluster].name);
    (void)TEXT_COPY(event.kind, kind);
    phrase_add(&t, state->version, &(struct phrase_use){what, {config_point_name(hook->point), hook->name}});
    text_add(&t, detail);
    if (t.cut) (void)TEXT_COPY(event.evidence, gate->why);
    log_warn(kind, "cluster=%s text=\"%s\"", event.cluster, gate->why);
    records_add(&g->records, g->consensus, &event);
}

/* An operator's command may override it; then it is only recorded. */
static void take_veto(struct gates *g, struct gate *gate, const struct config_hook *hook)
{
    bool is_overridden = hook->veto == VETO_AUTOMATIC && gate->by_operator;
    struct mono *recorded_at = &g->vetoed_at[gate->cluster];
    struct text t = TEXT_ON(gate->why);
    PHRASE_ADD(&t, PHRASE_AS_SHOWN, hook_vetoes, config_point_name(hook->point), hook->name);
    const char *detail = gate->why + t.len;
    text_addf(&t, "(%s)", gate->process.result);
    if (!gate->by_operator) text_addf(&t, "; it is asked again every %d s", GATES_VETO_MS / 1000);
    if (is_overridden) text_add(&t, ", and an operator's command overrides it");
    else if (hook->veto == VETO_AUTOMATIC) text_add(&t, "; regent failover overrides it");
    if (gate->by_operator || !mono_is_set(*recorded_at) || mono_since_ms(clock_mono(), *recorded_at) > REMIND_MS) {
        record(g, gate, PHRASE_hook_vetoes, detail);
        if (!is_overridden) *recorded_at = clock_mono();
    }
    if (is_overridden) start_hook(g, gate, gate->hook + 1);
    else decide(g, gate, GATE_VETOED);
}

static void take_end(struct gates *g, struct gate *gate)
{
    const struct config_hook *hook = &g->config->hooks[gate->hook];
    bool may_veto = hook->veto == VETO_ALWAYS || hook->veto == VETO_AUTOMATIC;
    if (gate->process.child.exit_code == PROCESS_EXIT_VETO && may_veto) {
        take_veto(g, gate, hook);
        return;
    }
    if (gate->process.child.exit_code != 0) {
        struct text why = TEXT_ON(gate->why);
        PHRASE_ADD(&why, PHRASE_AS_SHOWN, no_veto, config_point_name(hook->point), hook->name);
        text_add(&why, gate->process.result);
        record(g, gate, PHRASE_no_veto, gate->process.result);
    }
    start_hook(g, gate, gate->hook + 1);
}

/* A move that is half done is finished whatever a hook says: else the cluster would stay between two masters. */
static bool is_gated(const struct fsm_cluster *c, const struct fsm_cmd_plan_begin *b)
{
    if (b->site[0] != '\0') return !text_equal(b->verdict, FSM_SITE_STOPS_WAITING);
    if (b->kind == PLAN_SWITCHOVER) return !text_equal(b->verdict, FSM_SWITCH_BACK);
    if (fsm_reign_is_superseded(c)) return false; /* Also while the verdict is still that the old master is gone. */
    return b->kind == PLAN_FAILOVER && b->from != b->to && !text_equal(b->verdict, GATE_OPEN_SUCCESSOR);
}

static bool is_same(const struct question *a, const struct question *b)
{
    if (a->site_epoch != b->site_epoch || a->to_cluster != b->to_cluster) return false;
    return a->version == b->version && a->epoch_used == b->epoch_used && a->point == b->point && a->to == b->to;
}

enum gate_answer gates_ask(struct gates *g, const struct fsm_command *command, struct text *why)
{
    const struct fsm_state *state = consensus_state(g->consensus);
    const struct fsm_cmd_plan_begin *b = &command->u.plan_begin;
    const struct fsm_cluster *c = command->kind == CMD_PLAN_BEGIN ? fsm_cluster_find(state, b->cluster) : NULL;
    if (c == NULL || !is_gated(c, b)) return GATE_OPEN;
    const struct fsm_cluster *site = fsm_cluster_find(state, b->site);
    if (site == NULL && fsm_site_stays_closed(c)) return GATE_OPEN; /* These hooks move writers, and a head has none. */
    bool is_failover = b->kind == PLAN_FAILOVER || b->kind == PLAN_SITE_FAILOVER;
    const struct question q = {c->version, c->epoch_used, c->site.epoch,
                               is_failover ? POINT_PRE_FAILOVER : POINT_PRE_SWITCHOVER, b->by_operator ? b->to : 0,
                               fsm_cluster_index(state, site != NULL ? site : c)};
    if (find_hook(g->config, q.point, 0) == g->config->hooks_n) return GATE_OPEN;
    if (b->is_early) { /* A hook may fence the master, or move its clients (S6). */
        text_add(why, "the hooks before a failover wait until it is certain that the master is down");
        return GATE_WAITING;
    }
    uint8_t slot = fsm_cluster_index(state, c);
    unsigned i = 2u * slot + b->by_operator;
    if (g->all[i] != NULL && g->all[i]->answer != GATE_WAITING && !is_same(&g->all[i]->question, &q)) drop(g, i);
    if (g->all[i] == NULL) {
        g->all[i] = calloc(1, sizeof(struct gate));
        MUST(g->all[i] != NULL);
        g->all_n++;
        *g->all[i] = (struct gate){.question = q, .cluster = slot, .by_operator = b->by_operator,
                                   .message = site != NULL ? message_before_site(c, site, b) : message_before(c, b),
                                   .answer = GATE_WAITING};
        start_hook(g, g->all[i], 0);
    }
    enum gate_answer answer = g->all[i]->answer;
    if (answer != GATE_OPEN) text_add(why, g->all[i]->why);
    if (answer == GATE_VETOED && b->by_operator) drop(g, i); /* The operator's next command asks again. */
    return answer;
}

/* False when the gate is over. */
static bool run_gate(struct gates *g, struct gate *gate, bool leads)
{
    gate->is_void |= !leads;
    if (gate->is_void) subprocess_kill(&gate->process.child);
    while (gate->answer == GATE_WAITING && process_poll(&gate->process)) {
        if (gate->is_void) return false;
        take_end(g, gate);
    }
    return gate->answer == GATE_WAITING || (!gate->is_void && mono_before(clock_mono(), gate->until));
}

bool gates_run(struct gates *g, bool leads)
{
    bool runs = false;
    records_run(&g->records, g->consensus);
    for (unsigned i = 0; i < GATES_N && g->all_n > 0; i++) {
        if (g->all[i] == NULL) continue;
        if (run_gate(g, g->all[i], leads)) runs |= g->all[i]->answer == GATE_WAITING;
        else drop(g, i);
    }
    return runs;
}
