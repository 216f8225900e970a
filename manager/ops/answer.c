/* Answers to clients: checks each request, answers it or refuses it with a reason. No sockets. */
#include "manager/ops/answer.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "fsm/apply.h"
#include "fsm/invariant.h"
#include "fsm/kind.h"
#include "fsm/limits.h"
#include "fsm/roll.h"
#include "fsm/site.h"
#include "fsm/version.h"
#include "lib/net/frame.h"
#include "manager/ops/answer_private.h"
#include "manager/ops/maintenance.h"
#include "manager/ops/problems/problem.h"
#include "manager/ops/seen.h"
#include "model/traits.h"
#include "model/settable.h"
#include "plan/adopt.h"
#include "plan/broken.h"
#include "plan/doubt.h"
#include "plan/standby.h"
#include "plan/unit.h"

/* Events of one answer: few enough that even texts full of control characters (six bytes each in JSON) fit a frame. */
enum { EVENTS_PAGE = 200, DRY_SIZE = 4096, JSON_MAX = FRAME_BODY_MAX - 8192 };

const struct operation operations[CLIENT_OPS_N] = {
#define READ(id, number, traits, answer) [CLIENT_##id] = {.read = (answer)},
#define BEGIN(id, number, traits, answer) [CLIENT_##id] = {.begin = (answer)},
#define CHANGE(id, number, traits, judge_, answer) [CLIENT_##id] = {.judge = (judge_), .applied = (answer)},
#define TRIAL(id, number, traits, judge_, answer, steps)                                                              \
    [CLIENT_##id] = {.judge = (judge_), .applied = (answer), .describe = (steps)},
#include "proto/operations.h"
};

bool answer_needs_barrier(const struct client_request *request)
{
    return !client_op_is(request->op, OP_LOCAL) && !request->stale_ok;
}

bool answer_is_plain_change(const struct client_request *request)
{
    return client_op_is(request->op, OP_PLAIN);
}

enum answer_kind answer_give(const struct answer_world *w, struct client_answer *a, json_t *json)
{
    attach(a, json);
    if (strlen(a->json) > JSON_MAX) {
        free(a->json);
        a->json = NULL;
        return say(a, CLIENT_FAILED, "the answer is too long; ask for one cluster");
    }
    if (w->node->established) return ANSWER_NOW;
    return say(a, CLIENT_NO_LEADER,
               "There is no leader: this is the last state that %s knows, and it may be out of date. No failover can "
               "happen until a majority of the managers reach each other again.", w->node->name);
}

void answer_not_leader(const struct answer_world *w, struct client_answer *a)
{
    memset(a, 0, sizeof(*a));
    for (unsigned i = 0; i < w->node->members_n; i++) {
        const struct raft_node_member *m = &w->node->members[i];
        if (w->node->leader_id == 0 || m->id != w->node->leader_id || m->id == w->node->id) continue;
        a->code = CLIENT_REDIRECT;
        TEXT_COPY(a->leader, m->address);
        return;
    }
    say(a, CLIENT_NO_LEADER,
        w->node->leader_id == w->node->id && w->node->id != 0
            ? "%s has just become leader and is not ready yet"
            : "%s knows no leader: fewer than a majority of the managers run or reach each other; start the others",
        w->node->name);
}

/* ---- finding what a request names ---- */

const struct fsm_cluster *answer_find_cluster(const struct answer_world *w, const struct client_request *r,
                                              struct client_answer *a)
{
    const struct fsm_cluster *cluster = fsm_cluster_find(w->state, r->cluster);
    if (cluster != NULL) return cluster;
    struct text t = TEXT_ON(a->text);
    a->code = CLIENT_FAILED;
    a->refusal = REFUSAL_NO_CLUSTER;
    text_addf(&t, "no cluster \"%s\"", r->cluster);
    unsigned n = 0;
    for (unsigned i = 0; i < FSM_CLUSTERS_MAX; i++) {
        const struct fsm_cluster *known = &w->state->clusters[i];
        if (known->used) text_addf(&t, "%s%s", n++ == 0 ? "; there is: " : ", ", known->name);
    }
    if (n == 0) text_add(&t, "; none is declared yet: `regent cluster add FILE`");
    return NULL;
}

static uint8_t find_server(const struct fsm_cluster *cluster, const struct client_request *r, struct client_answer *a)
{
    uint8_t server = fsm_server_find(cluster, r->server);
    if (server != FSM_SERVER_NONE) return server;
    struct text t = TEXT_ON(a->text);
    a->code = CLIENT_FAILED;
    a->refusal = REFUSAL_NO_SERVER;
    text_addf(&t, "cluster %s has no server \"%s\"; it has", cluster->name, r->server);
    for (uint8_t i = 0; i < cluster->servers_n; i++) text_addf(&t, "%s %s", i > 0 ? "," : "", cluster->servers[i].name);
    return FSM_SERVER_NONE;
}

/* False: '*a' says what is missing. */
static bool finds_names(const struct answer_world *w, const struct client_request *r, struct client_answer *a)
{
    if (!client_op_is(r->op, OP_CLUSTER | OP_ANY_CLUSTER | OP_SERVER)) return true;
    if (client_op_is(r->op, OP_ANY_CLUSTER) && r->cluster[0] == '\0') return true;
    const struct fsm_cluster *cluster = answer_find_cluster(w, r, a);
    if (cluster == NULL) return false;
    return !client_op_is(r->op, OP_SERVER) || find_server(cluster, r, a) != FSM_SERVER_NONE;
}

static bool input_of(const struct answer_world *w, const struct fsm_cluster *cluster, struct plan_input *input,
                     const char **next)
{
    *next = NULL;
    memset(input, 0, sizeof(*input));
    return w->plan_input(w->ctx, fsm_cluster_index(w->state, cluster), input, next) && input->view != NULL;
}

static enum answer_kind say_unseen(const struct answer_world *w, const struct fsm_cluster *c, struct client_answer *a)
{
    return say(a, CLIENT_FAILED, "%s has seen nothing of cluster %s yet; ask again in a second", w->node->name,
               c->name);
}

/* ---- reads ---- */

/* NULL: this manager has none. */
static const struct view *view_of(const struct answer_world *w, const struct fsm_cluster *cluster)
{
    struct plan_input input;
    const char *next;
    return input_of(w, cluster, &input, &next) ? input.view : NULL;
}

enum answer_kind answer_status(const struct answer_world *w, const struct client_request *r, struct client_answer *a)
{
    struct seen *seen = calloc(FSM_CLUSTERS_MAX, sizeof(*seen));
    struct report_cluster *reports = calloc(FSM_CLUSTERS_MAX, sizeof(*reports));
    MUST(seen != NULL && reports != NULL);
    unsigned n = 0;
    for (unsigned i = 0; i < FSM_CLUSTERS_MAX; i++) {
        const struct fsm_cluster *cluster = &w->state->clusters[i];
        if (!cluster->used || (r->cluster[0] != '\0' && !text_equal(r->cluster, cluster->name))) continue;
        seen_fill(w, cluster, &seen[n]);
        reports[n] = seen[n].report;
        n++;
    }
    json_t *json = report_status(w->node, reports, n);
    MUST(json_object_set_new(json, "problems", problems_group_json(w)) == 0);
    free(reports);
    free(seen);
    return answer_give(w, a, json);
}

enum answer_kind answer_explain(const struct answer_world *w, const struct client_request *r, struct client_answer *a)
{
    const struct fsm_cluster *cluster = fsm_cluster_find(w->state, r->cluster);
    struct plan_input input;
    struct seen seen;
    const char *next;
    if (!input_of(w, cluster, &input, &next)) return say_unseen(w, cluster, a);
    seen_fill(w, cluster, &seen);
    if (seen.report.broken != NULL) seen.diagnosis.acts = false;
    return answer_give(w, a, report_explain(&seen.report, next != NULL ? next : ""));
}

/* Collects events at '*next_index' and later; never splits those of one index. Returns how many. */
static unsigned collect_events(const struct answer_world *w, const struct client_request *r, uint64_t *next_index,
                               json_t *list, bool *more)
{
    const struct fsm_state *s = w->state;
    unsigned n = 0;
    *more = false;
    for (uint64_t i = fsm_events_from(s, *next_index); i < s->events_n; i++) {
        const struct fsm_event *event = fsm_event_at(s, i);
        if (r->cluster[0] != '\0' && !text_equal(event->cluster, r->cluster)) continue;
        if (n >= EVENTS_PAGE && event->index >= *next_index) {
            *more = true;
            break;
        }
        MUST(json_array_append_new(list, report_event(s, event)) == 0);
        *next_index = event->index + 1;
        n++;
    }
    return n;
}

static json_t *events_json(const struct answer_world *w, json_t *list, uint64_t next_index, bool more)
{
    return json_pack("{s:o, s:I, s:b, s:b}", "events", list, "next", (json_int_t)next_index, "more", more, "stale",
                     !w->node->established);
}

bool answer_events_since(const struct answer_world *w, const struct client_request *r, uint64_t *next_index,
                         struct client_answer *a)
{
    json_t *list = json_array();
    bool more;
    if (collect_events(w, r, next_index, list, &more) == 0) {
        json_decref(list);
        return false;
    }
    memset(a, 0, sizeof(*a));
    a->code = CLIENT_MORE;
    answer_give(w, a, events_json(w, list, *next_index, more));
    return true;
}

enum answer_kind answer_events(const struct answer_world *w, const struct client_request *r, struct client_answer *a,
                               uint64_t *next_index)
{
    json_t *list = json_array();
    bool more;
    *next_index = r->number;
    collect_events(w, r, next_index, list, &more);
    answer_give(w, a, events_json(w, list, *next_index, more));
    if (!r->follow || a->code != CLIENT_OK) return ANSWER_NOW;
    a->code = CLIENT_MORE;
    return ANSWER_FOLLOW;
}

static const struct fsm_plan *find_plan(const struct answer_world *w, const struct client_request *r,
                                        struct client_answer *a)
{
    const struct fsm_plan *plan = r->number != 0 ? fsm_plan_find(w->state, r->number) : NULL;
    if (plan != NULL) return plan;
    a->refusal = REFUSAL_NO_PLAN;
    say(a, CLIENT_FAILED, "no plan %" PRIu64 "; about %u plans are kept: `regent plan list`", r->number,
        fsm_limit(w->state, LIMIT_PLANS));
    return NULL;
}

enum answer_kind answer_plans(const struct answer_world *w, const struct client_request *r, struct client_answer *a)
{
    return answer_give(w, a, report_plans(w->state, fsm_cluster_find(w->state, r->cluster)));
}

enum answer_kind answer_plan(const struct answer_world *w, const struct client_request *r, struct client_answer *a)
{
    const struct fsm_plan *plan = find_plan(w, r, a);
    return plan == NULL ? ANSWER_NOW : answer_give(w, a, report_plan(w->state, plan, true));
}

/* Salvages outlive their cluster, so its name need not be declared when there are some. */
enum answer_kind answer_salvages(const struct answer_world *w, const struct client_request *r, struct client_answer *a)
{
    json_t *list = json_array();
    for (uint32_t i = w->state->salvages_n; i-- > 0;) {
        const struct fsm_salvage *s = &w->state->salvages[i];
        if (r->cluster[0] != '\0' && !text_equal(r->cluster, s->cluster)) continue;
        MUST(json_array_append_new(list, report_salvage(s, false)) == 0);
    }
    if (json_array_size(list) > 0 || r->cluster[0] == '\0' || answer_find_cluster(w, r, a) != NULL)
        return answer_give(w, a, json_pack("{s:o}", "salvages", list));
    json_decref(list);
    return ANSWER_NOW;
}

enum answer_kind answer_salvage(const struct answer_world *w, const struct client_request *r, struct client_answer *a)
{
    const struct fsm_salvage *s = fsm_salvage_find(w->state, r->number);
    if (s != NULL) return answer_give(w, a, report_salvage(s, true));
    a->refusal = REFUSAL_NOT_FOUND;
    return say(a, CLIENT_FAILED, "no salvage %" PRIu64 ": `regent salvage list`", r->number);
}

enum answer_kind answer_declaration(const struct answer_world *w, const struct client_request *r,
                                    struct client_answer *a)
{
    const struct fsm_cluster *c = fsm_cluster_find(w->state, r->cluster);
    json_t *out = report_declaration(c);
    /* What another group has to know to take the cluster over. */
    json_t *present = json_pack("{s:s?, s:s*, s:I}",
                                "backup", c->backup < c->servers_n ? c->servers[c->backup].name : NULL,
                                "primary_site", c->site.primary[0] != '\0' ? c->site.primary : NULL,
                                "generation", (json_int_t)w->state->generation + w->state->former_generations_n);
    MUST(json_object_update_new(out, present) == 0);
    /* The other sites were removed. Declared like this again, it would become a standby. */
    if (!fsm_site_is_in_set(c)) (void)json_object_del(out, "standby_of");
    return answer_give(w, a, out);
}

enum answer_kind answer_members(const struct answer_world *w, const struct client_request *r, struct client_answer *a)
{
    (void)r;
    return answer_give(w, a, report_members(w->node, w->state));
}

/* Only a leader knows them, and an empty list from a follower would mean that all is well. Without a quorum, that is
 * the alarm. */
enum answer_kind answer_alarms(const struct answer_world *w, const struct client_request *r, struct client_answer *a)
{
    (void)r;
    if (w->node->established || !report_has_quorum(w->node)) return answer_give(w, a, w->alarms(w->ctx));
    return say(a, CLIENT_NO_LEADER, "%s is not the leader, so it does not know the alarms", w->node->name);
}

enum answer_kind answer_history(const struct answer_world *w, const struct client_request *r, struct client_answer *a)
{
    return answer_give(w, a, w->history(w->ctx, r->cluster, r->server));
}

enum answer_kind answer_version(const struct answer_world *w, const struct client_request *r, struct client_answer *a)
{
    (void)r;
    json_t *json = report_versions(w->node);
    attach(a, json);
    return ANSWER_NOW;
}

/* Each manager answers for itself, leader or not: a password must not reach the Raft log. */
enum answer_kind answer_account(const struct answer_world *w, const struct client_request *r, struct client_answer *a)
{
    struct err e = {0};
    int rv = w->store_account(&r->account, &e);
    return rv == 0 ? ANSWER_NOW : say(a, rv == -EEXIST ? CLIENT_REFUSED : CLIENT_FAILED, "%s", e.text);
}

/* ---- changes ---- */

static enum fsm_code judge_move(const struct plan_input *input, const struct client_request *r, uint8_t to,
                                struct fsm_command *command, struct text *dry)
{
    if (r->op == CLIENT_FAILOVER) return plan_operator_failover(input, to, r->accept_loss, command, dry);
    if (r->op == CLIENT_ADOPT) return plan_operator_adopt(input, to, r->accept_loss, command, dry);
    return plan_operator_switchover(input, to, r->kill_after_s, command, dry);
}

enum answer_kind answer_failover(const struct answer_world *w, const struct client_request *r,
                                 struct fsm_command *command, struct client_answer *a)
{
    const struct fsm_cluster *cluster = fsm_cluster_find(w->state, r->cluster);
    if (r->number != 0 && r->number != cluster->epoch) {
        a->refusal = REFUSAL_STALE;
        return say(a, CLIENT_REFUSED, "the master of %s has changed meanwhile: see `regent status`", cluster->name);
    }
    uint8_t to = FSM_SERVER_NONE;
    if (r->server[0] != '\0' && (to = find_server(cluster, r, a)) == FSM_SERVER_NONE) return ANSWER_NOW;
    struct plan_input input;
    const char *next;
    if (!input_of(w, cluster, &input, &next)) return say_unseen(w, cluster, a);
    char buffer[DRY_SIZE];
    struct text dry = TEXT_ON(buffer);
    enum fsm_code code = judge_move(&input, r, to, command, &dry);
    if (code == FSM_OK && r->op == CLIENT_SWITCHOVER && answer_is_held_by_writer(w, r, cluster, input.view, a))
        return ANSWER_NOW;
    if (code == FSM_OK && !r->dry_run) return ANSWER_PROPOSE;
    if (r->dry_run) {
        json_t *steps = report_lines(buffer);
        attach(a, json_pack("{s:b, s:s, s:o}", "dry_run", 1, "result", fsm_code_name(code), "steps", steps));
    }
    buffer[strcspn(buffer, "\n")] = '\0'; /* The first line of a refusal has its cause. */
    if (code != FSM_OK) answer_refuse(a, code, buffer);
    if (r->dry_run) answer_add_preview(&input, r, command, a);
    /* A script adopts before the next probe has shown its promotion. */
    bool is_early = r->op == CLIENT_ADOPT && code == FSM_UNSAFE && !adopt_is_seen(cluster, input.view);
    if (code == FSM_BUSY || is_early) answer_offer_retry(w, r, a);
    return ANSWER_NOW;
}

enum answer_kind answer_trust(const struct answer_world *w, const struct client_request *r, struct fsm_command *command,
                              struct client_answer *a)
{
    const struct fsm_cluster *cluster = fsm_cluster_find(w->state, r->cluster);
    uint8_t server = fsm_server_find(cluster, r->server);
    struct plan_input input;
    char why[FSM_TEXT_SIZE];
    struct text t = TEXT_ON(why);
    if (answer_awaits_reading(w, r, &input, a)) return ANSWER_NOW;
    if (!plan_operator_trust(&input, server, &t)) {
        answer_refuse(a, FSM_UNSAFE, why);
        return ANSWER_NOW;
    }
    doubt_fill_release(&input, server, DOUBT_ACT_TRUST, command);
    return ANSWER_PROPOSE;
}

enum answer_kind answer_rejoin(const struct answer_world *w, const struct client_request *r,
                               struct fsm_command *command, struct client_answer *a)
{
    const struct fsm_cluster *cluster = fsm_cluster_find(w->state, r->cluster);
    uint8_t server = fsm_server_find(cluster, r->server);
    struct plan_input input;
    const char *next;
    char why[3 * FSM_TEXT_SIZE];
    struct text t = TEXT_ON(why);
    if (!input_of(w, cluster, &input, &next)) return say_unseen(w, cluster, a);
    text_addf(&t, "%s: ", r->server);
    if (r->op == CLIENT_SERVER_REBUILD && input.hosts[server] != NULL && input.hosts[server]->is_connected)
        return say(a, CLIENT_REFUSED, "%s has an agent, which does all steps: regent server rebuild %s %s", r->server,
                   cluster->name, r->server);
    if (r->op == CLIENT_SERVER_REBUILD ? plan_operator_rebuild(&input, server, command, &t)
                                       : plan_operator_rejoin(&input, server, r->accept_loss, command, &t))
        return ANSWER_PROPOSE;
    answer_refuse(a, FSM_UNSAFE, why);
    return ANSWER_NOW;
}

enum answer_kind answer_abort(const struct answer_world *w, const struct client_request *r, struct fsm_command *command,
                              struct client_answer *a)
{
    const struct fsm_plan *plan = find_plan(w, r, a);
    if (plan == NULL) return ANSWER_NOW;
    /* Late steps cannot be aborted, since they must continue; there they never would. Every step can fail. */
    bool is_stuck = fsm_cluster_invariant(w->state, &w->state->clusters[plan->cluster]) != NULL;
    command->kind = CMD_PLAN_END;
    command->u.plan_end.token = r->number;
    command->u.plan_end.state = is_stuck ? PLAN_STATE_FAILED : PLAN_STATE_ABORTED;
    command->u.plan_end.by_operator = true;
    TEXT_COPY(command->u.plan_end.reason, "aborted by an operator");
    return ANSWER_PROPOSE;
}

/* Answers a repeated request, whose answer was lost, with its first result, or says that this result is not remembered
 * any more; else returns false. Called before the request is judged again: its own plan would make it look refused. */
static bool find_repeated(const struct fsm_state *s, struct fsm_request_id id, struct fsm_result *result)
{
    const struct fsm_dedup *d = fsm_dedup_find(s, id), *next;
    /* After "busy" a procedure has tried again under the next id (procedure/procedure.c), and its last try counts. */
    while (d != NULL && d->code == FSM_BUSY &&
           (next = fsm_dedup_find(s, (struct fsm_request_id){d->client, d->seq + 1, 0})) != NULL)
        d = next;
    if (d != NULL) {
        *result = (struct fsm_result){
            .code = (enum fsm_code)d->code, .index = d->index, .value = d->value, .repeated = true};
        return true;
    }
    *result = (struct fsm_result){.code = FSM_EXPIRED};
    return fsm_dedup_is_expired(s, id);
}

enum answer_kind answer_note(const struct answer_world *w, const struct client_request *r, struct fsm_command *command,
                             struct client_answer *a)
{
    if (r->text[0] == '\0') return say(a, CLIENT_FAILED, "a note needs a text");
    if (r->cluster[0] == '\0' && fsm_cluster_find(w->state, r->text) != NULL)
        return say(a, CLIENT_FAILED, "%s is a cluster, and a note needs a text: regent note %s TEXT", r->text, r->text);
    command->kind = CMD_EVENT;
    TEXT_COPY(command->u.event.cluster, r->cluster);
    TEXT_COPY(command->u.event.kind, "note");
    TEXT_COPY(command->u.event.text, r->text);
    if (!phrase_is_sentence(r->text)) command->u.event.text[0] = '?';
    return ANSWER_PROPOSE;
}

enum answer_kind answer_pause(const struct answer_world *w, const struct client_request *r, struct fsm_command *command,
                              struct client_answer *a)
{
    (void)w;
    (void)a;
    command->kind = CMD_CLUSTER_PAUSE;
    TEXT_COPY(command->u.cluster_pause.cluster, r->cluster);
    command->u.cluster_pause.paused = r->op == CLIENT_CLUSTER_PAUSE;
    return ANSWER_PROPOSE;
}

/* The agents would end after their present step, perhaps with mysqld stopped, or its data deleted. */
static bool has_unfinished_work(const struct fsm_state *state, const struct fsm_cluster *c, struct text *why)
{
    if (c->paused) return false; /* The way out when that work hangs. */
    if (fsm_cluster_invariant(state, c) != NULL) return false; /* Then it never ends. */
    if (fsm_roll_runs(c)) {
        text_addf(why, "%s is being restarted: wait for that, or regent cluster cancel %s", c->name, c->name);
        return true;
    }
    if (fsm_options_change_runs(&c->options_change)) {
        text_addf(why, "options of %s are being set: wait for that (if it hangs: regent cluster pause)", c->name);
        return true;
    }
    for (const struct fsm_server *s = c->servers; s < c->servers + c->servers_n; s++) {
        if (s->job.kind != JOB_REBUILD || !fsm_job_runs(&s->job)) continue;
        text_addf(why, "%s is being rebuilt: wait for that, or regent server cancel %s %s", s->name, c->name, s->name);
        return true;
    }
    return false;
}

enum answer_kind answer_remove(const struct answer_world *w, const struct client_request *r,
                               struct fsm_command *command, struct client_answer *a)
{
    const struct fsm_cluster *cluster = fsm_cluster_find(w->state, r->cluster);
    char why[FSM_TEXT_SIZE];
    struct text t = TEXT_ON(why);
    if (cluster != NULL && has_unfinished_work(w->state, cluster, &t)) {
        answer_refuse(a, FSM_UNSAFE, why);
        return ANSWER_NOW;
    }
    command->kind = CMD_CLUSTER_REMOVE;
    TEXT_COPY(command->u.cluster_remove.cluster, r->cluster);
    return ANSWER_PROPOSE;
}

enum answer_kind answer_confirm(const struct answer_world *w, const struct client_request *r,
                                struct fsm_command *command, struct client_answer *a)
{
    const struct fsm_cluster *cluster = fsm_cluster_find(w->state, r->cluster);
    char why[FSM_TEXT_SIZE];
    struct text t = TEXT_ON(why);
    if (unit_is_too_late(cluster, view_of(w, cluster))) {
        text_add(&t, "confirm when there is a master again; ");
        unit_add_unfenced(cluster, cluster->master, &t);
        answer_refuse(a, FSM_UNSAFE, why);
        return ANSWER_NOW;
    }
    command->kind = CMD_CLUSTER_CONFIRM;
    TEXT_COPY(command->u.cluster_confirm.cluster, r->cluster);
    return ANSWER_PROPOSE;
}

/* For a declared cluster the credentials must work, or it could no longer be observed. A new cluster may be declared
 * before its file exists: status names what is missing. */
static bool would_be_blind(const struct answer_world *w, const struct fsm_cluster_spec *spec, struct err *e)
{
    const struct fsm_cluster *now = fsm_cluster_find(w->state, spec->name);
    if (now == NULL || (!fsm_cluster_is_managed(now) && !now->watch_only)) return false;
    if (text_equal(now->defaults_file, spec->defaults_file) && text_equal(now->group, spec->group)) return false;
    return !w->reads_account(spec->defaults_file, spec->group, e);
}

/* A registered cluster that becomes a standby site is made read-only at once, so its servers are judged before that. */
static bool is_unfit_standby(const struct answer_world *w, const struct fsm_cluster_spec *spec, struct text *why)
{
    const struct fsm_cluster *now = fsm_cluster_find(w->state, spec->name);
    if (now == NULL || now->epoch == 0 || spec->standby_of[0] == '\0' || fsm_site_is_in_set(now)) return false;
    if (text_equal(now->standby_of, spec->standby_of)) return false;
    if (fsm_site_check_spec(w->state, spec, why) != FSM_OK) return false; /* The state refuses it. */
    const struct fsm_cluster *primary = fsm_site_primary_named(w->state, spec->standby_of);
    struct plan_input in = {.state = w->state, .cluster = fsm_cluster_index(w->state, now), .view = view_of(w, now)};
    in.others[fsm_cluster_index(w->state, primary)] = view_of(w, primary);
    text_addf(why, "%s cannot be the head of a standby site: ", now->servers[now->master].name);
    return standby_is_unfit(&in, primary, now->master, why);
}

enum answer_kind answer_declare(const struct answer_world *w, const struct client_request *r,
                                struct fsm_command *command, struct client_answer *a)
{
    struct err e = {0};
    if (would_be_blind(w, &r->spec, &e))
        return say(a, CLIENT_FAILED, "cluster %s was not changed: %s could not log in to its servers: %s; each manager "
                                     "needs the file at this path", r->spec.name, w->node->name, e.text);
    if (r->spec.flavour == FLAVOUR_NDB && r->spec.servers_n > 0 && r->spec.servers[0].role != ROLE_SQL)
        return say(a, CLIENT_FAILED, "cluster %s was not declared: the SQL nodes of NDB have no roles; upgrade this "
                                     "client", r->spec.name);
    char why[2 * FSM_TEXT_SIZE];
    struct text t = TEXT_ON(why);
    if (r->create ? !settable_check(r->spec.server_options, &t) : is_unfit_standby(w, &r->spec, &t)) {
        answer_refuse(a, FSM_UNSAFE, why);
        return ANSWER_NOW;
    }
    command->kind = CMD_CLUSTER_SET;
    command->u.cluster_set.spec = r->spec;
    command->u.cluster_set.create = r->create;
    return ANSWER_PROPOSE;
}

enum answer_kind answer_named_job(const struct answer_world *w, const struct client_request *r,
                                  struct fsm_command *command, struct client_answer *a)
{
    const struct fsm_cluster *cluster = fsm_cluster_find(w->state, r->cluster);
    bool fits_any_replica = r->job.kind == JOB_BACKUP || r->job.kind == JOB_PROVE;
    bool may_choose = r->job.act == JOB_ACT_BEGIN && fits_any_replica && r->server[0] == '\0';
    may_choose |= client_request_restores(r) && r->server[0] == '\0';
    if (!may_choose && find_server(cluster, r, a) == FSM_SERVER_NONE) return ANSWER_NOW;
    return answer_job(w, r, command, a);
}

/* A new group leaves its first version a moment after its first election; proto/client/ask.c waits for that. */
static bool awaits_version(const struct answer_world *w, const struct fsm_command *command, struct client_answer *a)
{
    uint32_t needed = fsm_command_needs(command);
    if (needed <= w->state->version) return false;
    struct text text = TEXT_ON(a->text);
    if (!report_awaited_version(w->node, w->state, needed, &text)) return false;
    a->code = answer_code_of(FSM_UNKNOWN);
    attach(a, json_pack("{s:s, s:b}", "result", fsm_code_name(FSM_UNKNOWN), "awaits_version", 1));
    return true;
}

/* A client repeats its request while a hook runs. */
static bool is_held_by_hook(const struct answer_world *w, const struct client_request *r,
                            const struct fsm_command *command, struct client_answer *a)
{
    char buffer[sizeof a->text];
    struct text why = TEXT_ON(buffer);
    enum gate_answer gate = w->gate != NULL ? w->gate(w->ctx, command, &why) : GATE_OPEN;
    if (gate == GATE_OPEN) return false;
    SAY_UNCHANGED(a, CLIENT_REFUSED, "%s", buffer);
    if (gate == GATE_VETOED) {
        attach(a, json_pack("{s:s}", "result", fsm_code_name(FSM_UNSAFE)));
        return true;
    }
    attach(a, json_pack("{s:s, s:b}", "result", fsm_code_name(FSM_BUSY), "awaits_hook", 1));
    answer_offer_retry(w, r, a);
    return true;
}

/* The judges, and the rules of the state, rest on the invariants (plan/broken.h). */
static bool is_refused_as_broken(const struct answer_world *w, const struct client_request *r, struct client_answer *a)
{
    const struct fsm_cluster *cluster = fsm_cluster_find(w->state, client_request_cluster(r));
    if (client_op_is(r->op, OP_LEADS_OUT) || (r->op == CLIENT_JOB && r->job.act == JOB_ACT_END)) return false;
    if (r->op == CLIENT_CLUSTER_SET && r->create) return false;
    if (client_op_is(r->op, OP_ONE_NAME)) {
        struct client_request named = *r;
        struct client_answer unwanted = {0};
        cluster = answer_resolve(w->state, &named, &unwanted);
    }
    const char *rule = cluster != NULL ? fsm_cluster_invariant(w->state, cluster) : NULL;
    if (rule == NULL) return false;
    char buffer[REPORT_TEXT_SIZE];
    struct text why = TEXT_ON(buffer);
    text_addf(&why, "%s: ", cluster->name);
    broken_report(w->state, cluster, rule, &why);
    answer_refuse(a, FSM_UNSAFE, buffer);
    return true;
}

enum answer_kind answer_judge(const struct answer_world *w, const struct client_request *r,
                              struct fsm_command *command, struct client_answer *a)
{
    memset(command, 0, sizeof(*command));
    MUST(client_op_is(r->op, OP_CHANGES));
    if (is_refused_as_broken(w, r, a) || !finds_names(w, r, a)) return ANSWER_NOW;
    enum answer_kind kind = operations[r->op].judge(w, r, command, a);
    if (command->kind == CMD_PLAN_BEGIN) {
        const struct fsm_cluster *cluster = fsm_cluster_find(w->state, command->u.plan_begin.cluster);
        MUST(cluster != NULL);
        command->u.plan_begin.removals = cluster->removals;
    }
    command->id = r->id;
    command->time = w->wall;
    if (w->state->version >= FSM_VERSION_BY) TEXT_COPY(command->by, r->by);
    return kind == ANSWER_PROPOSE && awaits_version(w, command, a) ? ANSWER_NOW : kind;
}

static enum answer_kind answer_change(const struct answer_world *w, const struct client_request *r,
                                      struct fsm_command *command, struct client_answer *a)
{
    struct fsm_result before;
    if (r->id.client == 0) return say(a, CLIENT_FAILED, "the request has no id: it could not be repeated safely");
    if (find_repeated(w->state, r->id, &before)) {
        answer_result(w, r, 0, &before, a);
        return ANSWER_NOW;
    }
    enum answer_kind kind = answer_judge(w, r, command, a);
    return kind == ANSWER_PROPOSE && is_held_by_hook(w, r, command, a) ? ANSWER_NOW : kind;
}

/* ---- results ---- */

/* Defines the answer of a change that is one sentence. */
#define SAYS(name, ...)                                                                                               \
    void name(const struct answer_world *w, const struct client_request *r, const struct fsm_result *result,          \
              struct client_answer *a)                                                                                \
    {                                                                                                                 \
        (void)w, (void)r, (void)result;                                                                               \
        say(a, CLIENT_OK, __VA_ARGS__);                                                                               \
    }

SAYS(say_failover, "failover of %s began: plan %" PRIu64, r->cluster, result->value)
SAYS(say_switchover, "switchover of %s began: plan %" PRIu64, r->cluster, result->value)
SAYS(say_adoption, "accepting the promotion in %s began: plan %" PRIu64, r->cluster, result->value)
SAYS(say_rejoin, "rejoin of %s began: plan %" PRIu64, r->server, result->value)
SAYS(say_relink, "%s reconnects: plan %" PRIu64, r->server, result->value)
SAYS(say_rolling, "the managers restart %s, also if this command is interrupted", r->cluster)
SAYS(say_verifying, "verification %" PRIu64 " began", result->value)
SAYS(say_verify_cancelled, "verification %" PRIu64 " is cancelled", result->value)
SAYS(say_aborted, "plan %" PRIu64 " is aborted", r->number)
SAYS(say_removed, "%s is no longer managed: no failover happens", r->cluster)
SAYS(say_paused, "%s is paused: no plan begins automatically, even if its master dies", r->cluster)
SAYS(say_resumed, "%s is resumed: plans begin automatically again", r->cluster)
SAYS(say_trusted, "%s is a trusted replica of %s again: it may acknowledge, and be promoted", r->server, r->cluster)
SAYS(say_noted, "noted at index %" PRIu64 "; see `regent events`", result->index)
SAYS(say_channels_set, "the channels are declared")
SAYS(say_channel_removed, "channel %s is being removed", r->server)
SAYS(say_healed, "%s is lost to its ring, which closes around it", r->cluster)
SAYS(say_returning, "%s returns to its ring", r->cluster)

void say_job(const struct answer_world *w, const struct client_request *r, const struct fsm_result *result,
             struct client_answer *a)
{
    (void)w;
    if (r->job.act == JOB_ACT_FORGET) say(a, CLIENT_OK, "%s is managed without an agent, until one reports", r->server);
    else say(a, CLIENT_OK, "job %" PRIu64 " %s", result->value, r->job.act == JOB_ACT_END ? "is cancelled" : "began");
}

void answer_add_units(const struct fsm_cluster *c, const char *between, struct client_answer *a)
{
    if (c == NULL || c->watch_only || unit_unconfirmed(c) == 0) return;
    size_t length = strlen(a->text);
    struct text t = text_on(a->text + length, sizeof(a->text) - length);
    text_add(&t, between);
    unit_add_advice(c, &t);
}

void say_declared(const struct answer_world *w, const struct client_request *r, const struct fsm_result *result,
                  struct client_answer *a)
{
    if (result->text[0] != '\0')
        say(a, CLIENT_OK, "cluster %s stays as it is: %s", r->spec.name, result->text);
    else if (r->spec.watch_only)
        say(a, CLIENT_OK, "cluster %s is watched: Regent changes nothing there, and does not protect it; see `regent "
                          "status %s`", r->spec.name, r->spec.name);
    else if (!r->create && result->repeated)
        say(a, CLIENT_OK, "the file of cluster %s is applied", r->spec.name);
    else
        say(a, CLIENT_OK, "cluster %s is %s; its servers are examined now: `regent status %s`", r->spec.name,
            r->create ? "added" : "changed", r->spec.name);
    answer_add_units(fsm_cluster_find(w->state, r->spec.name), ". ", a);
}

void say_confirmed(const struct answer_world *w, const struct client_request *r, const struct fsm_result *result,
                   struct client_answer *a)
{
    const struct fsm_cluster *cluster = answer_find_cluster(w, r, a);
    (void)result;
    if (cluster == NULL) return;
    say(a, CLIENT_OK, "confirmed: every server of %s has %s in its option file%s, so a failover needs no command",
        r->cluster, traits_of(cluster)->boot_lines,
        cluster->flavour == FLAVOUR_MARIADB ? "" : ", and KillSignal=SIGKILL and Restart=no in its unit");
}

void say_rebuild(const struct answer_world *w, const struct client_request *r, const struct fsm_result *result,
                 struct client_answer *a)
{
    const struct fsm_cluster *cluster = answer_find_cluster(w, r, a);
    if (cluster == NULL) return;
    char steps[2 * sizeof(a->text)]; /* With long host names only the JSON has room for all. */
    struct text t = TEXT_ON(steps);
    plan_report_rebuild(cluster, view_of(w, cluster), r->server, &t);
    TEXT_COPY_MARKED(a->text, steps);
    attach(a, json_pack("{s:s, s:o}", "result", fsm_code_name(result->code), "steps", report_lines(steps)));
}

void answer_result(const struct answer_world *w, const struct client_request *r, int status,
                   const struct fsm_result *result, struct client_answer *a)
{
    memset(a, 0, sizeof(*a));
    if (status == -ENOTCONN) {
        answer_not_leader(w, a);
        return;
    }
    if (status == -EAGAIN || status == -ENOSPC) {
        SAY_UNCHANGED(a, CLIENT_FAILED, "%s", status == -ENOSPC ? "the leader's disk is full" :
                      "the leader is overloaded; try again");
        return;
    }
    if (status != 0) {
        say(a, CLIENT_UNKNOWN, "the leader was lost before it could say whether this was done; see `regent events`");
        return;
    }
    if (result->code == FSM_OK) operations[r->op].applied(w, r, result, a);
    else answer_refuse(a, result->code, result->text);
    answer_name_missing(w, r, a);
    if (a->json != NULL) return;
    json_t *json = json_pack("{s:s, s:I, s:I, s:b}", "result", fsm_code_name(result->code), "index",
                             (json_int_t)result->index, "token", (json_int_t)result->value, "repeated",
                             (int)result->repeated);
    const struct fsm_cluster *cluster = fsm_cluster_find(w->state, client_request_cluster(r));
    if (r->op == CLIENT_CLUSTER_SET && !r->create && cluster != NULL)
        MUST(json_object_set_new(json, "not_done", not_done_list(cluster, &r->spec)) == 0);
    if (result->code == FSM_OK && cluster != NULL) answer_add_warning(r, cluster, view_of(w, cluster), json);
    attach(a, json);
    if (result->code == FSM_BUSY) answer_offer_retry(w, r, a);
}

/* ---- entry ---- */

/* Also a dry run. */
static enum answer_kind answer_read(const struct answer_world *w, const struct client_request *r,
                                    struct client_answer *a, uint64_t *next_index)
{
    const struct operation *op = &operations[r->op];
    struct fsm_command unused;
    if (op->describe != NULL) return answer_dry_run(w, r, a);
    if (!finds_names(w, r, a)) return ANSWER_NOW;
    if (op->judge != NULL) return op->judge(w, r, &unused, a);
    return op->begin != NULL ? op->begin(w, r, a, next_index) : op->read(w, r, a);
}

/* What is about masters and replicas has no meaning there. */
static bool is_not_for_ndb(const struct answer_world *w, const struct client_request *r, struct client_answer *a)
{
    const struct fsm_cluster *cluster = fsm_cluster_find(w->state, r->cluster);
    bool is_naming = r->act == SERVER_ACT_RENAME || (r->act == SERVER_ACT_ENROL && r->text[0] != '\0');
    bool is_not = client_op_is(r->op, OP_NEEDS_MASTER) || (r->op == CLIENT_SERVER_CHANGE && is_naming);
    if (w->state->version < FSM_VERSION_SQL_NODES) {
        is_not |= r->op == CLIENT_MAINTENANCE_ON || (r->op == CLIENT_SERVER_CHANGE && r->act != SERVER_ACT_MOVE);
    }
    if (!is_not || cluster == NULL || cluster->flavour != FLAVOUR_NDB) return false;
    say(a, CLIENT_FAILED, "%s is an NDB cluster, and this command is for clusters with a master: Regent watches its "
                          "nodes and moves its channels; see docs/operate/ndb.md and `regent ring status`",
                          cluster->name);
    return true;
}

bool answer_is_ruled_out(const struct answer_world *w, const struct client_request *r, struct client_answer *a)
{
    return is_not_for_ndb(w, r, a) || answer_is_only_watched(w, r, a);
}

enum answer_kind answer_request(const struct answer_world *w, const struct client_request *r,
                                struct fsm_command *command, struct client_answer *a, uint64_t *next_index)
{
    memset(a, 0, sizeof(*a));
    *next_index = 0;
    if (r->op == CLIENT_none || r->op >= CLIENT_OPS_N)
        return say(a, CLIENT_FAILED, "this version (%s) does not know the request", REGENT_VERSION);
    if (client_op_is(r->op, OP_LOCAL)) return answer_read(w, r, a, next_index);
    bool is_change = client_request_changes(r);
    bool for_leader = is_change || r->dry_run || client_op_is(r->op, OP_FOR_LEADER);
    if (!w->node->established && (for_leader || !r->stale_ok)) {
        answer_not_leader(w, a);
        return ANSWER_NOW;
    }
    if (answer_is_ruled_out(w, r, a)) return ANSWER_NOW;
    enum answer_kind kind = is_change ? answer_change(w, r, command, a) : answer_read(w, r, a, next_index);
    answer_name_missing(w, r, a);
    return kind;
}
