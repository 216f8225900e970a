/* Verifications, on the leader: verifier.h. */
#include "manager/verifier.h"

#include <stdlib.h>
#include <string.h>

#include "fsm/invariant.h"
#include "fsm/verify.h"
#include "fsm/version.h"
#include "lib/clock.h"
#include "lib/json.h"
#include "lib/log.h"
#include "manager/verifier_child.h"
#include "manager/verifier_order.h"
#include "plan/doubt.h"
#include "plan/prove.h"
#include "plan/verify.h"

enum {
    POLL_MS = 20,
    WORKERS_MAX = 4,     /* Of each queue. Further tasks wait. */
    SETTLE_MS = 1500,    /* After a change of the master or the leader, until each replica was read again. */
    UNCALM_MS = 60000,   /* So long a run waits for its master. */
    DOUBT_MS = 2000,     /* And so long before it leaves a replica out. */
    PROPOSE_AGAIN_MS = 1000,
    SEARCH_MS = 100,
    LOG_MS = 10000,
    RETRY_MS = 1000,     /* After a check that did not finish; then it doubles, */
    DOUBLINGS_MAX = 6,   /* up to a minute. */
    PROOF_TRIES_MAX = 3,
    PROOF_WAIT_MS = 30000, /* In each of those tries, for the server beside which the backup is restored. */
    PROOF = FSM_SERVERS_MAX, /* The place of the proof of a backup, behind the checks of the servers. */
    WHOLE,                   /* Then comes the cluster's verification, */
    FIRST_CHANNEL,           /* and those of its channels. */
    PLACES_N = FIRST_CHANNEL + FSM_CHANNELS_MAX,
};

#define BEGINS_AGAIN "begins again after a change of the master or the leader, or a new difference"

/* The verification of one cluster or channel, the check of one server, or a proof; made when it is first needed. */
struct task {
    struct verifier *owner;
    uint8_t cluster, server;
    enum fsm_check check;     /* None: it is a verification or a proof. */
    uint64_t removals;        /* Of the cluster: after another one 'server' is another server. */
    unsigned tries_n;         /* Of this check, without a result. */
    uint64_t id, epoch, term; /* For which the worker runs, or is to. */
    struct wall began;        /* Of the worker. */
    fsm_set replaced;         /* Servers that have been given other data since. */
    struct mono start_at, calm_at, doubt_at, propose_at, logged_at;
    struct child child;
    json_t *asked;  /* The worker's line that waits for an answer. */
    bool is_proposing;
    bool is_committed; /* That line. */
    bool has_seen_error; /* The applier of 'server' has stopped while this worker ran. */
    char progress[FSM_TEXT_SIZE];
};

/* Each has its own workers. A server in doubt is of no use until it is checked, so it does not wait behind runs that
 * take hours; nor does a check that takes a moment wait behind one that reads all tables. */
enum queue_kind { QUEUE_RUNS, QUEUE_LONG_CHECKS, QUEUE_SHORT_CHECKS, QUEUES_N };

struct queue {
    unsigned workers_n;
    uint64_t first_id, next_first_id; /* The lowest of the tasks that had to wait in the last round, and in this one. */
};

struct verifier {
    const struct ports *ports;
    struct relays *relays;
    struct driver *driver;
    struct task *tasks[FSM_CLUSTERS_MAX][PLACES_N];
    bool is_busy[FSM_CLUSTERS_MAX]; /* One of its tasks has something to do. */
    struct queue queues[QUEUES_N];
    uint64_t index;        /* Of the state at the last search for a verification that is due, */
    struct mono search_at; /* and the time of the next one. */
    struct fsm_command command;
};

struct verifier *verifier_new(const struct ports *ports, struct relays *relays, struct driver *driver)
{
    struct verifier *v = calloc(1, sizeof *v);
    if (v == NULL) return NULL;
    v->ports = ports;
    v->relays = relays;
    v->driver = driver;
    return v;
}

static const struct fsm_state *state_of(const struct verifier *v)
{
    return v->ports->consensus.state(v->ports->ctx);
}

static const struct fsm_cluster *cluster_of(const struct task *t)
{
    return &state_of(t->owner)->clusters[t->cluster];
}

/* NULL: that is not the place of a channel. One that does not exist is all zero. */
static const struct fsm_channel *channel_at(const struct fsm_cluster *cluster, uint8_t place)
{
    return place >= FIRST_CHANNEL ? &cluster->channels[place - FIRST_CHANNEL] : NULL;
}

static const struct fsm_channel *channel_of(const struct task *t)
{
    return channel_at(cluster_of(t), t->server);
}

static const struct fsm_verify *verify_of(const struct task *t)
{
    return fsm_verify_of(cluster_of(t), channel_of(t));
}

/* True for the check of a head that is compared with the primary site. */
static bool is_with_primary(const struct task *t)
{
    return t->server < PROOF && cluster_of(t)->epoch != 0 && fsm_doubt_needs_primary(cluster_of(t), t->server);
}

/* --- commands. One whose outcome is not known is proposed again while the state still asks for it. --- */

static void proposed(void *arg, int status, const struct fsm_result *result)
{
    struct task *t = arg;
    t->is_proposing = false;
    t->is_committed = status == 0 && result->code == FSM_OK && t->asked != NULL;
    t->propose_at = status == 0 && result->code == FSM_OK ? MONO_NEVER : mono_add_ms(clock_mono(), PROPOSE_AGAIN_MS);
}

static struct fsm_command *new_command(const struct task *t, enum fsm_command_kind kind)
{
    const struct ports *p = t->owner->ports;
    struct fsm_command *command = &t->owner->command;
    memset(command, 0, sizeof *command);
    command->kind = kind;
    command->id = (struct fsm_request_id){p->clock.random(p->ctx), 1, state_of(t->owner)->index};
    command->time = p->clock.wall(p->ctx);
    return command;
}

static struct fsm_cmd_verify *begin_command(const struct task *t, enum fsm_verify_act act)
{
    struct fsm_command *command = new_command(t, CMD_VERIFY);
    (void)TEXT_COPY(command->u.verify.cluster, cluster_of(t)->name);
    if (channel_of(t) != NULL) (void)TEXT_COPY(command->u.verify.channel, channel_of(t)->spec.name);
    command->u.verify.act = act;
    command->u.verify.id = t->id;
    command->u.verify.epoch = t->epoch;
    return &command->u.verify;
}

static void propose(struct task *t)
{
    const struct ports *p = t->owner->ports;
    t->propose_at = mono_add_ms(clock_mono(), PROPOSE_AGAIN_MS);
    t->is_proposing = p->consensus.propose(p->ctx, &t->owner->command, proposed, t) == 0;
}

/* It may have passed that table before the fault came, or leave it out. Its end would then clear the server. */
static void repeat_verification(const struct task *check)
{
    struct task *whole = check->owner->tasks[check->cluster][WHOLE];
    if (whole != NULL) whole->term = 0; /* run_task() ends the worker of another term, and begins again. */
}

static void propose_outcome(struct task *t, enum fsm_outcome outcome, const char *text, const char *table)
{
    if (outcome == OUTCOME_DIFFERS) repeat_verification(t);
    struct fsm_cmd_doubt *c = &new_command(t, CMD_DOUBT)->u.doubt;
    *c = (struct fsm_cmd_doubt){.act = DOUBT_ACT_RESULT, .id = t->id, .epoch = t->epoch, .check = t->check,
                                .outcome = outcome};
    (void)TEXT_COPY(c->cluster, cluster_of(t)->name);
    (void)TEXT_COPY(c->server, cluster_of(t)->servers[t->server].name);
    (void)TEXT_COPY(c->text, text);
    (void)TEXT_COPY(c->table, table);
    propose(t);
}

/* A check is never given up. The reason is committed when it is news, so that the status has it. */
static void retry(struct task *t, const char *why)
{
    const struct fsm_server *s = &cluster_of(t)->servers[t->server];
    bool has_doubt = t->check != CHECK_FLUSH && t->check != CHECK_SHUTDOWN;
    log_warn("check.failed", "cluster=%s server=%s check=%s text=\"%s\"", cluster_of(t)->name, s->name,
             fsm_check_name(t->check), why);
    if (has_doubt && !text_equal(s->doubt.text, why)) propose_outcome(t, OUTCOME_RETRY, why, "");
    t->start_at = mono_add_ms(clock_mono(), (int64_t)RETRY_MS << t->tries_n);
    t->tries_n += t->tries_n < DOUBLINGS_MAX;
    json_decref(t->asked);
    t->asked = NULL;
    (void)child_end(&t->child, false);
}

static void give_up(struct task *t, const char *why)
{
    struct fsm_cmd_verify *c = begin_command(t, VERIFY_ACT_END);
    c->state = VERIFY_FAILED;
    (void)TEXT_COPY(c->text, why);
    (void)TEXT_COPY(c->report, verify_of(t)->report); /* What was found before a repair. */
    propose(t);
}

static void add_mark(const struct task *t, json_t *mark, struct fsm_cmd_verify *c)
{
    const struct fsm_cluster *cluster = cluster_of(t);
    uint8_t server = channel_of(t) != NULL ? cluster->master : fsm_server_find(cluster, text_at(mark, "server"));
    if (server == FSM_SERVER_NONE || c->servers_n == FSM_SERVERS_MAX) return;
    if (fsm_set_has(t->replaced, server)) return;
    struct fsm_difference *d = &c->servers[c->servers_n].difference;
    (void)TEXT_COPY(c->servers[c->servers_n++].name, cluster->servers[server].name);
    d->is_found = flag_at(mark, "differs");
    d->needs_rebuild = flag_at(mark, "needs_rebuild");
    (void)TEXT_COPY(d->table, text_at(mark, "table"));
    if (state_of(t->owner)->version >= FSM_VERSION_FIRST_ROW) (void)TEXT_COPY(d->first, text_at(mark, "first"));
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
    if (has_problem && !mono_is_set(t->doubt_at)) t->doubt_at = clock_mono();
    if (has_problem && mono_since_ms(clock_mono(), t->doubt_at) < DOUBT_MS) return true;
    t->doubt_at = MONO_NEVER;
    return false;
}

/* S3: the token is that of now, so every plan that begins later has a greater one. */
static void permit(struct task *t, const struct plan_input *input)
{
    const struct fsm_cluster *cluster = cluster_of(t);
    uint8_t server = fsm_server_find(cluster, text_at(t->asked, "ask"));
    const char *problem = NULL;
    bool is_own = text_equal(text_at(t->asked, "cluster"), cluster->name);
    if (!is_own) problem = channel_of(t) != NULL ? verify_source_problem(input, channel_of(t)) : NULL;
    else if (channel_of(t) != NULL) problem = verify_channel_problem(input, channel_of(t));
    else if (server == FSM_SERVER_NONE) problem = "it was renamed or removed";
    else if (flag_at(t->asked, "repairs")) problem = verify_repair_problem(input, server);
    else if (is_with_primary(t)) problem = verify_channel_problem(input, fsm_site_channel(cluster));
    else if (server != cluster->master && t->check != CHECK_ACCESS) problem = verify_problem(input, server);
    if (waits_out(t, problem != NULL)) return;
    answer(t, json_pack("{s:s, s:I, s:I}", "problem", problem != NULL ? problem : "", "token",
                        (json_int_t)fsm_token_at(input->state, input->state->index), "term", (json_int_t)t->term));
}

/* No operator watches a check, and the status has only what is committed. */
static void log_progress(struct task *t)
{
    if (!mono_is_set(t->logged_at)) t->logged_at = clock_mono();
    if (mono_since_ms(clock_mono(), t->logged_at) < LOG_MS) return;
    t->logged_at = clock_mono();
    log_info("check.progress", "cluster=%s server=%s text=\"%s\"", cluster_of(t)->name,
             cluster_of(t)->servers[t->server].name, t->progress);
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
        if (t->check != fsm_check_none) log_progress(t);
        json_decref(line);
    }
}

static struct queue *queue_of(const struct task *t)
{
    if (t->check == fsm_check_none) return &t->owner->queues[QUEUE_RUNS];
    return &t->owner->queues[t->check == CHECK_ALL ? QUEUE_LONG_CHECKS : QUEUE_SHORT_CHECKS];
}

/* Runs begin in the order of their ids: else schedules that keep all workers busy would starve the last clusters. One
 * that has its turn and cannot begin does not count as waiting, so it holds up no other. */
static bool has_turn(const struct task *t)
{
    struct queue *q = queue_of(t);
    bool is_first = t->check != fsm_check_none || t->id <= q->first_id;
    if (is_first && q->workers_n < WORKERS_MAX) return true;
    if (t->id < q->next_first_id) q->next_first_id = t->id;
    return false;
}

/* Takes 'order', which may be NULL. False: 'e' says why. */
static bool start_child(struct task *t, json_t *order, struct err *e)
{
    if (order == NULL || child_start(&t->child, order, t->owner->relays, e) != 0) return false;
    queue_of(t)->workers_n++;
    return true;
}

static void start_worker(struct task *t, const struct plan_input *input)
{
    struct err e = {0};
    const struct fsm_channel *channel = channel_of(t);
    bool has_problem = channel != NULL && verify_channel_problem(input, channel) != NULL;
    if (mono_before(clock_mono(), t->start_at)) return;
    (void)TEXT_COPY(t->progress, "begins");
    for (uint8_t i = 0; channel == NULL && i < cluster_of(t)->servers_n; i++)
        has_problem |= i != cluster_of(t)->master && verify_problem(input, i) != NULL;
    if (waits_out(t, has_problem)) return;
    t->began = input->wall;
    t->replaced = 0;
    json_t *order = channel != NULL ? order_for_channel(input, channel, &e) : order_for_verification(input, &e);
    if (!start_child(t, order, &e)) give_up(t, e.text);
}

static void note_replaced(struct task *t)
{
    const struct fsm_cluster *c = cluster_of(t);
    fsm_set before = t->removals == c->removals ? t->replaced : 0; /* A removal changes the places. */
    t->removals = c->removals;
    t->replaced = 0;
    for (uint8_t i = 0; i < c->servers_n; i++) {
        if (verify_has_other_data(&c->servers[i], t->began, fsm_set_has(before, i))) t->replaced |= FSM_BIT(i);
    }
}

/* Also a result waits for calm: the master that it rests on may just have been lost. */
static void carry_on(struct task *t)
{
    struct plan_input input;
    if (t->child.process.pid != 0) {
        note_replaced(t);
        listen_to_worker(t);
    }
    if (t->is_proposing || mono_before(clock_mono(), t->propose_at)) return;
    if (t->child.process.pid == 0 && !has_turn(t)) { /* Hundreds may wait, so this comes before the costly tests. */
        (void)TEXT_COPY(t->progress, "waits for the verifications of other clusters");
        t->calm_at = clock_mono();
        return;
    }
    bool has_work = t->child.process.pid == 0 || t->asked != NULL;
    bool is_calm = has_work && driver_input(t->owner->driver, t->cluster, &input) && verify_is_calm(&input) &&
                   fsm_cluster_invariant(input.state, cluster_of(t)) == NULL;
    if (is_calm || !has_work) t->calm_at = clock_mono();
    if (t->child.is_lost) {
        give_up(t, "its process on the leader has ended: see the leader's log, and try again");
    } else if (mono_since_ms(clock_mono(), t->calm_at) > UNCALM_MS) {
        give_up(t, "for a minute the master did not answer, or a plan ran: see regent status, and try again");
    } else if (!is_calm) {
        if (has_work) (void)TEXT_COPY(t->progress, "waits for the master, or for the end of a plan");
    } else if (t->child.process.pid == 0) {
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

/* --- verifications --- */

static void begin_scheduled(struct task *t)
{
    if (mono_before(clock_mono(), t->propose_at)) return;
    begin_command(t, VERIFY_ACT_BEGIN)->is_scheduled = true;
    propose(t);
}

static bool is_a_master_moved(const struct task *t)
{
    const struct fsm_state *state = state_of(t->owner);
    if (verify_is_in_the_way(state, cluster_of(t))) return true;
    if (is_with_primary(t)) return verify_is_in_the_way(state, fsm_site_primary(state, cluster_of(t)));
    return channel_of(t) != NULL && verify_is_in_the_way(state, fsm_cluster_find(state, channel_of(t)->spec.from));
}

/* 'term' is 0 unless this manager leads. Returns whether the task has to be looked at again soon. */
static bool run_task(struct task *t, uint64_t term, bool is_due)
{
    const struct fsm_cluster *c = cluster_of(t);
    bool runs = term != 0 && c->used && verify_of(t)->state == VERIFY_RUNNING;
    uint64_t epoch = runs ? fsm_verify_epoch(state_of(t->owner), c, channel_of(t)) : 0;
    bool is_same = t->id == verify_of(t)->id && t->epoch == epoch && t->term == term;
    bool is_in_the_way = runs && is_a_master_moved(t);
    if (runs && is_same && !is_in_the_way && !t->child.is_killed) {
        carry_on(t);
        return true;
    }
    if (!stop(t)) return true;
    if (is_due) begin_scheduled(t);
    if (!runs) return false;
    struct plan_input input;
    bool is_settled = !is_in_the_way && t->id != verify_of(t)->id &&
                      driver_input(t->owner->driver, t->cluster, &input) && input.led_ms > SETTLE_MS;
    t->start_at = is_settled ? MONO_NEVER : mono_add_ms(clock_mono(), SETTLE_MS);
    t->calm_at = clock_mono();
    t->doubt_at = MONO_NEVER;
    t->id = verify_of(t)->id;
    t->epoch = epoch;
    t->term = term;
    (void)TEXT_COPY(t->progress, is_settled ? "begins" : BEGINS_AGAIN);
    return true;
}

/* --- servers in doubt --- */

static bool awaits_access(const struct task *t)
{
    return t->check == CHECK_ALL && fsm_doubt_awaits_access(&cluster_of(t)->servers[t->server].doubt);
}

static void start_check(struct task *t, const struct plan_input *input)
{
    struct err e = {0};
    bool is_lasting;
    const char *problem = doubt_check_problem(input, t->server, t->check, &is_lasting);
    if (waits_out(t, is_lasting)) return;
    if (is_lasting && !awaits_access(t)) propose_outcome(t, OUTCOME_NOT_BEGUN, problem, "");
    if (mono_before(clock_mono(), t->start_at)) return;
    if (is_lasting && awaits_access(t)) retry(t, problem);
    if (problem != NULL || !has_turn(t)) return;
    t->has_seen_error = false;
    if (!start_child(t, order_for_check(input, t->server, t->check, &e), &e)) retry(t, e.text);
}

/* S9: it may be skipped at once, and in a table that the worker has passed. Only a difference still counts then. */
static bool has_new_error(const struct task *t, const struct plan_input *input)
{
    bool is_fed = t->server != cluster_of(t)->master || is_with_primary(t);
    return t->check == CHECK_ALL && t->child.process.pid != 0 && is_fed && doubt_has_error(input, t->server);
}

static void carry_on_check(struct task *t, const struct plan_input *input)
{
    t->has_seen_error |= has_new_error(t, input);
    if (t->child.process.pid != 0) listen_to_worker(t);
    if (t->is_proposing || mono_before(clock_mono(), t->propose_at)) return;
    enum fsm_outcome outcome = fsm_outcome_parse(text_at(t->asked, "outcome"));
    bool is_void = t->has_seen_error && (outcome == OUTCOME_PASSED || outcome == OUTCOME_IMPOSSIBLE);
    const char *table = t->has_seen_error ? "" : text_at(t->asked, "table"); /* Others may differ too. */
    /* How a run has ended does not depend on the master, and may decide whether there is one. */
    bool is_calm = t->check == CHECK_SHUTDOWN ? input->may_act : verify_is_calm(input);
    if (t->child.is_lost) retry(t, "its process on the leader has ended: see the leader's log");
    else if (!is_calm) return;
    else if (t->child.process.pid == 0) start_check(t, input);
    else if (json_object_get(t->asked, "ask") != NULL) permit(t, input);
    else if (outcome == OUTCOME_RETRY) retry(t, text_at(t->asked, "text"));
    else if (is_void) retry(t, "its replication has stopped on another error");
    else if (outcome == OUTCOME_NOT_BEGUN && awaits_access(t)) retry(t, text_at(t->asked, "text"));
    else if (t->asked != NULL) propose_outcome(t, outcome, text_at(t->asked, "text"), table);
}

/* As run_task(). 'input' is needed unless 'check' is none. */
static bool run_check(struct task *t, uint64_t term, enum fsm_check check, const struct plan_input *input)
{
    const struct fsm_cluster *c = cluster_of(t);
    const struct fsm_server *s = &c->servers[t->server];
    uint64_t id = check == CHECK_FLUSH || check == CHECK_SHUTDOWN ? s->relaxed_s : s->doubt.id;
    bool is_same = t->check == check && t->id == id && t->epoch == c->epoch && t->term == term &&
                   t->removals == c->removals;
    bool is_in_the_way = check != fsm_check_none && is_a_master_moved(t);
    if (check != fsm_check_none && is_same && !is_in_the_way && !t->child.is_killed) {
        carry_on_check(t, input);
        return true;
    }
    if (!stop(t)) return true;
    if (!is_same) {
        *t = (struct task){.owner = t->owner, .cluster = t->cluster, .server = t->server, .check = check,
                           .removals = c->removals, .id = id, .epoch = c->epoch, .term = term};
    }
    if (check != fsm_check_none && !is_in_the_way) carry_on_check(t, input);
    return check != fsm_check_none;
}

/* --- proofs of backups. Their result goes to their job, and says nothing about any server. --- */

static void propose_verdict(struct task *t, uint8_t server, enum fsm_outcome outcome, const char *text)
{
    prove_make_verdict(cluster_of(t), server, outcome, text, &new_command(t, CMD_JOB)->u.job);
    propose(t);
}

static void retry_proof(struct task *t, uint8_t server, const char *why)
{
    if (t->tries_n + 1 == PROOF_TRIES_MAX) {
        propose_verdict(t, server, OUTCOME_IMPOSSIBLE, why);
        return;
    }
    log_warn("proof.retry", "cluster=%s text=\"%s\"", cluster_of(t)->name, why);
    t->start_at = mono_add_ms(clock_mono(), (int64_t)RETRY_MS << ++t->tries_n);
    (void)stop(t);
}

static void start_proof(struct task *t, uint8_t server, const struct plan_input *input)
{
    struct err e = {0};
    if (mono_before(clock_mono(), t->start_at) || !has_turn(t)) return;
    const char *problem = verify_problem(input, server); /* The restored backup replicates from that server. */
    if (problem != NULL) {
        char why[FSM_TEXT_SIZE];
        TEXT_FORMAT(why, "%s: %s", cluster_of(t)->servers[server].name, problem);
        /* No end would mean no further proof, and no retention. */
        if (mono_since_ms(clock_mono(), t->start_at) > PROOF_WAIT_MS) retry_proof(t, server, why);
        return;
    }
    if (!start_child(t, order_for_proof(input, server, &e), &e)) retry_proof(t, server, e.text);
}

static void carry_on_proof(struct task *t, uint8_t server, const struct plan_input *input)
{
    if (t->child.process.pid != 0) listen_to_worker(t);
    if (t->is_proposing || mono_before(clock_mono(), t->propose_at)) return;
    enum fsm_outcome outcome = fsm_outcome_parse(text_at(t->asked, "outcome"));
    const char *text = text_at(t->asked, "text");
    if (t->child.is_lost) retry_proof(t, server, "its process on the leader has ended: see the leader's log");
    else if (!verify_is_calm(input)) return;
    else if (t->child.process.pid == 0) start_proof(t, server, input);
    else if (json_object_get(t->asked, "ask") != NULL) permit(t, input);
    else if (outcome == OUTCOME_PASSED || outcome == OUTCOME_DIFFERS) propose_verdict(t, server, outcome, text);
    else if (t->asked != NULL) retry_proof(t, server, text);
}

/* --- all clusters --- */

/* NULL: it is not needed and never was, or memory is out. */
static struct task *find_task(struct verifier *v, uint8_t cluster, uint8_t place, bool is_needed)
{
    struct task **t = &v->tasks[cluster][place];
    if (*t != NULL || !is_needed) return *t;
    *t = calloc(1, sizeof **t);
    if (*t == NULL) return NULL;
    (*t)->owner = v;
    (*t)->cluster = cluster;
    (*t)->server = place;
    return *t;
}

/* '*polls': one of them has a worker. A check may wait for its server for days, and each probe brings a round. */
static bool run_checks(struct verifier *v, uint8_t cluster, uint64_t term, bool *polls)
{
    const struct fsm_cluster *c = &state_of(v)->clusters[cluster];
    struct plan_input input;
    bool has_work = false, is_busy = false;
    for (uint8_t i = 0; term != 0 && c->used && i < c->servers_n; i++)
        has_work |= c->servers[i].relaxed_s != 0 || fsm_doubt_next_check(&c->servers[i].doubt) != fsm_check_none;
    has_work = has_work && fsm_cluster_invariant(state_of(v), c) == NULL && driver_input(v->driver, cluster, &input);
    for (uint8_t i = 0; i < FSM_SERVERS_MAX; i++) {
        enum fsm_check check = has_work && i < c->servers_n ? doubt_find_check(&input, i) : fsm_check_none;
        struct task *t = find_task(v, cluster, i, check != fsm_check_none);
        is_busy |= t != NULL && run_check(t, term, check, &input);
        *polls |= t != NULL && t->child.process.pid != 0;
    }
    return is_busy;
}

/* As run_task(). */
static bool run_proof(struct verifier *v, uint8_t cluster, uint64_t term)
{
    const struct fsm_cluster *c = &state_of(v)->clusters[cluster];
    uint8_t server = term != 0 && c->used ? fsm_job_find_proof(c) : FSM_SERVER_NONE;
    const struct task *known = v->tasks[cluster][PROOF];
    bool is_idle = server != FSM_SERVER_NONE && known != NULL && known->child.process.pid == 0;
    if (is_idle && known->id == c->servers[server].job.id && !has_turn(known)) return true; /* As in carry_on(). */
    struct plan_input input;
    bool is_due = server != FSM_SERVER_NONE && fsm_cluster_invariant(state_of(v), c) == NULL &&
                  driver_input(v->driver, cluster, &input) && prove_awaits_comparison(&input, server);
    struct task *t = find_task(v, cluster, PROOF, is_due);
    if (t == NULL) return false;
    uint64_t id = is_due ? c->servers[server].job.id : 0;
    bool is_same = t->id == id && t->epoch == c->epoch && t->term == term;
    if (is_due && is_same && !is_a_master_moved(t) && !t->child.is_killed) {
        carry_on_proof(t, server, &input);
        return true;
    }
    if (!stop(t)) return true;
    if (is_same) return is_due;
    *t = (struct task){.owner = v, .cluster = cluster, .server = PROOF, .id = id, .epoch = c->epoch, .term = term};
    return is_due;
}

/* A channel that does not run has its own alarm, and is compared as soon as it does. */
static bool is_scheduled_now(struct verifier *v, uint8_t cluster, const struct fsm_channel *channel)
{
    const struct fsm_cluster *c = &state_of(v)->clusters[cluster];
    struct wall now = v->ports->clock.wall(v->ports->ctx);
    struct plan_input input;
    if (!verify_is_due(c, channel, now) || fsm_cluster_invariant(state_of(v), c) != NULL) return false;
    if (channel == NULL) return true;
    return driver_input(v->driver, cluster, &input) && verify_source_problem(&input, channel) == NULL;
}

static bool run_verification(struct verifier *v, uint8_t cluster, uint8_t place, uint64_t term)
{
    const struct fsm_cluster *c = &state_of(v)->clusters[cluster];
    const struct fsm_channel *channel = channel_at(c, place);
    bool leads = term != 0 && c->used && place < FIRST_CHANNEL + c->channels_n;
    bool is_due = leads && is_scheduled_now(v, cluster, channel);
    bool runs = leads && fsm_verify_of(c, channel)->state == VERIFY_RUNNING;
    struct task *t = find_task(v, cluster, place, is_due || runs);
    return t != NULL && run_task(t, term, is_due);
}

static void renew_queues(struct verifier *v)
{
    for (struct queue *q = v->queues; q < v->queues + QUEUES_N; q++)
        *q = (struct queue){.first_id = q->next_first_id, .next_first_id = UINT64_MAX};
    for (unsigned i = 0; i < FSM_CLUSTERS_MAX; i++) {
        for (unsigned place = 0; v->is_busy[i] && place < PLACES_N; place++) {
            const struct task *t = v->tasks[i][place];
            if (t != NULL && t->child.process.pid != 0) queue_of(t)->workers_n++;
        }
    }
}

void verifier_run(struct verifier *v)
{
    const struct ports *p = v->ports;
    const struct fsm_state *state = state_of(v);
    uint64_t term = 0;
    if (!p->consensus.is_established(p->ctx, &term)) term = 0;
    struct mono now = p->clock.now(p->ctx);
    bool searches = state->index != v->index || !mono_before(now, v->search_at);
    if (searches) v->search_at = mono_add_ms(now, SEARCH_MS);
    v->index = state->index;
    renew_queues(v);
    for (uint8_t i = 0; i < FSM_CLUSTERS_MAX; i++) {
        if (!v->is_busy[i] && (!searches || !state->clusters[i].used)) continue;
        bool polls = run_proof(v, i, term);
        for (uint8_t place = WHOLE; place < PLACES_N; place++) polls |= run_verification(v, i, place, term);
        v->is_busy[i] = run_checks(v, i, term, &polls) || polls;
        if (polls) p->clock.wake_at(p->ctx, mono_add_ms(p->clock.now(p->ctx), POLL_MS));
    }
}

const char *verifier_progress(const struct verifier *v, uint8_t cluster, uint64_t id)
{
    for (unsigned place = WHOLE; place < PLACES_N; place++) {
        const struct task *t = v->tasks[cluster][place];
        if (t != NULL && t->id == id) return t->progress;
    }
    return "";
}

void verifier_free(struct verifier *v)
{
    for (unsigned i = 0; v != NULL && i < FSM_CLUSTERS_MAX; i++) {
        for (unsigned place = 0; place < PLACES_N; place++) {
            struct task *t = v->tasks[i][place];
            if (t == NULL) continue;
            (void)child_end(&t->child, true);
            json_decref(t->asked);
            free(t);
        }
    }
    free(v);
}
