/* Verifications, on the leader: verifier.h. */
#include "manager/verifier.h"

#include <stdlib.h>
#include <string.h>

#include "fsm/invariant.h"
#include "fsm/verify.h"
#include "manager/verifier_child.h"
#include "plan/verify.h"

enum {
    POLL_MS = 20,
    WORKERS_MAX = 4,     /* Further runs wait. */
    SETTLE_MS = 1500,    /* After a change of the master or the leader, until each replica was read again. */
    UNCALM_MS = 60000,   /* So long a run waits for its master. */
    DOUBT_MS = 2000,     /* And so long before it leaves a replica out. */
    PROPOSE_AGAIN_MS = 1000,
};

/* Of one cluster; made at its first verification. */
enum { SEARCH_MS = 100 };

struct task {
    struct verifier *owner;
    uint8_t cluster;
    uint64_t id, epoch, term; /* For which the worker runs, or is to. */
    struct wall began;        /* Of the worker. */
    struct mono start_at, calm_at, doubt_at, propose_at;
    struct child child;
    json_t *asked;  /* The worker's line that waits for an answer. */
    bool is_proposing;
    bool is_committed; /* That line. */
    char progress[FSM_TEXT_SIZE];
};

struct verifier {
    const struct ports *ports;
    verifier_input_fn *input;
    void *arg;
    struct task *tasks[FSM_CLUSTERS_MAX];
    uint64_t index;        /* Of the state at the last search for a verification that is due, */
    struct mono search_at; /* and the time of the next one. */
    struct fsm_command command;
};

struct verifier *verifier_new(const struct ports *ports, verifier_input_fn *input, void *arg)
{
    struct verifier *v = calloc(1, sizeof *v);
    if (v == NULL) return NULL;
    v->ports = ports;
    v->input = input;
    v->arg = arg;
    return v;
}

static struct mono now_of(const struct task *t)
{
    return t->owner->ports->clock.now(t->owner->ports->ctx);
}

static const struct fsm_state *state_of(const struct verifier *v)
{
    return v->ports->consensus.state(v->ports->ctx);
}

static const struct fsm_cluster *cluster_of(const struct task *t)
{
    return &state_of(t->owner)->clusters[t->cluster];
}

static const char *text_at(json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text != NULL ? text : "";
}

/* --- commands. One whose outcome is not known is proposed again while the state still asks for it. --- */

static void proposed(void *arg, int status, const struct fsm_result *result)
{
    struct task *t = arg;
    t->is_proposing = false;
    t->is_committed = status == 0 && result->code == FSM_OK && t->asked != NULL;
    t->propose_at = status == 0 && result->code == FSM_OK ? MONO_NEVER : mono_add_ms(now_of(t), PROPOSE_AGAIN_MS);
}

static struct fsm_cmd_verify *begin_command(const struct task *t, enum fsm_verify_act act)
{
    const struct ports *p = t->owner->ports;
    struct fsm_command *command = &t->owner->command;
    memset(command, 0, sizeof *command);
    command->kind = CMD_VERIFY;
    command->id = (struct fsm_request_id){p->clock.random(p->ctx), 1, state_of(t->owner)->index};
    command->time = p->clock.wall(p->ctx);
    (void)TEXT_COPY(command->u.verify.cluster, cluster_of(t)->name);
    command->u.verify.act = act;
    command->u.verify.id = t->id;
    command->u.verify.epoch = t->epoch;
    return &command->u.verify;
}

static void propose(struct task *t)
{
    const struct ports *p = t->owner->ports;
    t->propose_at = mono_add_ms(now_of(t), PROPOSE_AGAIN_MS);
    t->is_proposing = p->consensus.propose(p->ctx, &t->owner->command, proposed, t) == 0;
}

static void give_up(struct task *t, const char *why)
{
    struct fsm_cmd_verify *c = begin_command(t, VERIFY_ACT_END);
    c->state = VERIFY_FAILED;
    (void)TEXT_COPY(c->text, why);
    (void)TEXT_COPY(c->report, cluster_of(t)->verify.report); /* What was found before a repair. */
    propose(t);
}

static void add_mark(const struct task *t, json_t *mark, struct fsm_cmd_verify *c)
{
    const struct fsm_cluster *cluster = cluster_of(t);
    uint8_t server = fsm_server_find(cluster, text_at(mark, "server"));
    if (server == FSM_SERVER_NONE || c->servers_n == FSM_SERVERS_MAX) return;
    const struct fsm_job *job = &cluster->servers[server].job;
    if (job->rebuilt.us >= t->began.us && job->state != PLAN_STATE_FAILED) return; /* It has other data now. */
    struct fsm_difference *d = &c->servers[c->servers_n].difference;
    (void)TEXT_COPY(c->servers[c->servers_n++].name, cluster->servers[server].name);
    d->is_found = json_is_true(json_object_get(mark, "differs"));
    d->needs_rebuild = json_is_true(json_object_get(mark, "needs_rebuild"));
    (void)TEXT_COPY(d->table, text_at(mark, "table"));
}

static void propose_result(struct task *t)
{
    enum fsm_verify_state state = fsm_verify_state_parse(text_at(t->asked, "state"));
    struct fsm_cmd_verify *c = begin_command(t, state == VERIFY_RUNNING ? VERIFY_ACT_FOUND : VERIFY_ACT_END);
    json_t *marks = json_object_get(t->asked, "marks");
    c->state = state;
    (void)TEXT_COPY(c->text, text_at(t->asked, "text"));
    size_t len = json_dumpb(json_object_get(t->asked, "report"), c->report, sizeof c->report - 1, JSON_COMPACT);
    if (len >= sizeof c->report) c->report[0] = '\0';
    for (size_t i = 0; i < json_array_size(marks); i++) add_mark(t, json_array_get(marks, i), c);
    propose(t);
}

/* --- the worker --- */

static void answer(struct task *t, json_t *line)
{
    child_write(&t->child, line);
    json_decref(t->asked);
    t->asked = NULL;
    t->is_committed = false;
}

/* One slow probe, or a reading from the middle of a plan, is no reason to leave a server out. */
static bool waits_out(struct task *t, bool has_problem)
{
    if (has_problem && !mono_is_set(t->doubt_at)) t->doubt_at = now_of(t);
    if (has_problem && mono_since_ms(now_of(t), t->doubt_at) < DOUBT_MS) return true;
    t->doubt_at = MONO_NEVER;
    return false;
}

/* S3: the token is that of now, so every plan that begins later has a greater one. */
static void permit(struct task *t, const struct plan_input *input)
{
    const struct fsm_cluster *cluster = cluster_of(t);
    uint8_t server = fsm_server_find(cluster, text_at(t->asked, "ask"));
    const char *problem = NULL;
    if (server == FSM_SERVER_NONE) problem = "it was renamed or removed";
    else if (json_is_true(json_object_get(t->asked, "repairs"))) problem = verify_repair_problem(input, server);
    else if (server != cluster->master) problem = verify_problem(input, server);
    if (waits_out(t, problem != NULL)) return;
    answer(t, json_pack("{s:s, s:I, s:I}", "problem", problem != NULL ? problem : "", "token",
                        (json_int_t)fsm_token_at(input->state, input->state->index), "term", (json_int_t)t->term));
}

static void listen_to_worker(struct task *t)
{
    json_t *line;
    while (t->asked == NULL && (line = child_read(&t->child)) != NULL) {
        if (json_object_get(line, "progress") == NULL) {
            t->asked = line;
            return;
        }
        (void)TEXT_COPY(t->progress, text_at(line, "progress"));
        json_decref(line);
    }
}

static unsigned count_workers(const struct verifier *v)
{
    unsigned n = 0;
    for (unsigned i = 0; i < FSM_CLUSTERS_MAX; i++) n += v->tasks[i] != NULL && v->tasks[i]->child.pid != 0;
    return n;
}

static void start_worker(struct task *t, const struct plan_input *input)
{
    struct err e = {0};
    bool has_problem = false;
    if (mono_before(now_of(t), t->start_at)) return;
    bool has_room = count_workers(t->owner) < WORKERS_MAX;
    (void)TEXT_COPY(t->progress, has_room ? "begins" : "waits for the verifications of other clusters");
    if (!has_room) return;
    for (uint8_t i = 0; i < cluster_of(t)->servers_n; i++)
        has_problem |= i != cluster_of(t)->master && verify_problem(input, i) != NULL;
    if (waits_out(t, has_problem)) return;
    t->began = input->wall;
    if (child_start(&t->child, input, &e) != 0) give_up(t, e.text);
}

/* Also a result waits for calm: the master that it rests on may just have been lost. */
static void carry_on(struct task *t)
{
    struct plan_input input;
    if (t->child.pid != 0) listen_to_worker(t);
    if (t->is_proposing || mono_before(now_of(t), t->propose_at)) return;
    bool has_work = t->child.pid == 0 || t->asked != NULL;
    bool is_calm = has_work && t->owner->input(t->owner->arg, t->cluster, &input) && verify_is_calm(&input) &&
                   fsm_cluster_invariant(input.state, cluster_of(t)) == NULL;
    if (is_calm || !has_work) t->calm_at = now_of(t);
    if (t->child.is_lost) {
        give_up(t, "its process on the leader has ended: see the leader's log, and try again");
    } else if (mono_since_ms(now_of(t), t->calm_at) > UNCALM_MS) {
        give_up(t, "for a minute the master did not answer, or a plan ran: see regent status, and try again");
    } else if (!is_calm) {
        if (has_work) (void)TEXT_COPY(t->progress, "waits for the master, or for the end of a plan");
    } else if (t->child.pid == 0) {
        start_worker(t, &input);
    } else if (json_object_get(t->asked, "ask") != NULL) {
        permit(t, &input);
    } else if (t->is_committed) {
        answer(t, json_object());
    } else {
        propose_result(t);
    }
}

/* True when nothing of the last worker is left. */
static bool stop(struct task *t)
{
    json_decref(t->asked);
    t->asked = NULL;
    t->is_committed = false;
    return child_end(&t->child, false) && !t->is_proposing;
}

/* --- clusters --- */

static void begin_scheduled(struct task *t)
{
    if (mono_before(now_of(t), t->propose_at)) return;
    begin_command(t, VERIFY_ACT_BEGIN)->is_scheduled = true;
    propose(t);
}

/* 'term' is 0 unless this manager leads. Returns whether the task has to be looked at again soon. */
static bool run_task(struct task *t, uint64_t term, bool is_due)
{
    const struct fsm_cluster *c = cluster_of(t);
    bool runs = term != 0 && c->used && c->verify.state == VERIFY_RUNNING;
    bool is_same = t->id == c->verify.id && t->epoch == c->epoch && t->term == term;
    bool is_in_the_way = runs && verify_is_in_the_way(state_of(t->owner), c);
    if (runs && is_same && !is_in_the_way && !t->child.is_killed) {
        carry_on(t);
        return true;
    }
    if (!stop(t)) return true;
    if (is_due) begin_scheduled(t);
    if (!runs) return false;
    struct plan_input input;
    bool is_settled = !is_in_the_way && t->id != c->verify.id &&
                      t->owner->input(t->owner->arg, t->cluster, &input) && input.led_ms > SETTLE_MS;
    t->start_at = is_settled ? MONO_NEVER : mono_add_ms(now_of(t), SETTLE_MS);
    t->calm_at = now_of(t);
    t->doubt_at = MONO_NEVER;
    t->id = c->verify.id;
    t->epoch = c->epoch;
    t->term = term;
    (void)TEXT_COPY(t->progress, is_settled ? "begins" : "begins again after a change of the master or the leader");
    return true;
}

void verifier_run(struct verifier *v)
{
    const struct ports *p = v->ports;
    const struct fsm_state *state = state_of(v);
    struct wall wall = p->clock.wall(p->ctx);
    uint64_t term = 0;
    if (!p->consensus.is_established(p->ctx, &term)) term = 0;
    struct mono now = p->clock.now(p->ctx);
    bool searches = state->index != v->index || !mono_before(now, v->search_at);
    if (searches) v->search_at = mono_add_ms(now, SEARCH_MS);
    v->index = state->index;
    for (uint8_t i = 0; i < FSM_CLUSTERS_MAX; i++) {
        if (!searches && v->tasks[i] == NULL) continue;
        const struct fsm_cluster *c = &state->clusters[i];
        bool leads = term != 0 && c->used;
        bool is_due = leads && verify_is_due(c, wall) && fsm_cluster_invariant(state, c) == NULL;
        if (v->tasks[i] == NULL && (is_due || (leads && c->verify.state == VERIFY_RUNNING))) {
            v->tasks[i] = calloc(1, sizeof(struct task));
            if (v->tasks[i] == NULL) continue;
            v->tasks[i]->owner = v;
            v->tasks[i]->cluster = i;
        }
        if (v->tasks[i] == NULL || !run_task(v->tasks[i], term, is_due)) continue;
        p->clock.wake_at(p->ctx, mono_add_ms(p->clock.now(p->ctx), POLL_MS));
    }
}

const char *verifier_progress(const struct verifier *v, uint8_t cluster)
{
    return v->tasks[cluster] != NULL ? v->tasks[cluster]->progress : "";
}

void verifier_free(struct verifier *v)
{
    for (unsigned i = 0; v != NULL && i < FSM_CLUSTERS_MAX; i++) {
        if (v->tasks[i] == NULL) continue;
        (void)child_end(&v->tasks[i]->child, true);
        json_decref(v->tasks[i]->asked);
        free(v->tasks[i]);
    }
    free(v);
}
