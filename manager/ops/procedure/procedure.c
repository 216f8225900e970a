/* Goes through the stages of a procedure: procedure.h. */
#include <string.h>
#include <sys/param.h>

#include "fsm/apply.h"
#include "manager/ops/procedure/stages.h"
#include "manager/ops/report.h"

enum {
    RETRY_MS = 100,
    POLL_SHARE = 20,      /* A pause between readings is this part of the wait so far, */
    POLL_MAX_MS = 500,    /* and at most so long. */
    REPAIR_MS = 5000,     /* For a plan that is in the way. */
    STAGE_SEQS = 1 << 20, /* Request ids of one stage. */
    KILLING_STEPS_N = 4,  /* So many steps of a switchover wait for kill_after_s. */
};

static enum procedure_stage stage_of(const struct procedure *p)
{
    return procedure_stage_at(p, p->at);
}

static bool is_change(enum procedure_stage stage)
{
    return stage_changes[stage].fill != NULL;
}

static bool has_change_left(const struct procedure *p)
{
    for (unsigned i = p->at; i < PROCEDURE_STAGES_MAX; i++) {
        if (is_change(procedure_stage_at(p, i))) return true;
    }
    return false;
}

/* A later change is made already. So this stage is only repeated for its note, and decides nothing. */
static bool is_past(const struct procedure *p)
{
    for (unsigned i = p->at + 1; i < PROCEDURE_STAGES_MAX; i++) {
        if (p->applied_n[i] > 0) return true;
    }
    return false;
}

static struct fsm_request_id make_id(const struct procedure *p, enum procedure_stage stage, uint32_t attempt)
{
    return (struct fsm_request_id){p->order.id.client, (uint64_t)stage_changes[stage].ids * STAGE_SEQS + attempt, 0};
}

/* --- notes --- */

static void note(struct procedure *p, const char *text, json_t *json, bool is_done)
{
    while (json_array_size(p->notes) <= p->at) MUST(json_array_append_new(p->notes, json_null()) == 0);
    json_t *made = json_pack("{s:o, s:O*, s:b}", "text", report_string(text), "json", json, "done", is_done);
    MUST(json_array_set_new(p->notes, p->at, made) == 0);
}

json_t *stage_before(const struct procedure *p)
{
    return json_object_get(json_array_get(p->notes, p->at - 1), "json");
}

void stage_set_result(struct procedure *p, json_t *result)
{
    json_decref(p->result);
    p->result = result;
}

/* Only the API sets 'limit_ms', which is not sent. So the leader recognises such a call by who has asked. */
bool stage_is_for_api(const struct procedure *p)
{
    return p->limit_ms != 0 || strncmp(p->order.by, "api:", strlen("api:")) == 0;
}

/* The order of a maintenance may name only a server; its answer has the cluster too. */
static void resolve_names(struct procedure *p)
{
    if (p->end != END_OF_PREPARATION && p->end != END_OF_RETURN) return;
    if (text_at(p->result, "cluster")[0] == '\0') return;
    (void)TEXT_COPY(p->order.cluster, text_at(p->result, "cluster"));
    (void)TEXT_COPY(p->order.server, text_at(p->result, "server"));
}

/* --- from stage to stage --- */

static void make_request(struct procedure *p)
{
    enum procedure_stage stage = stage_of(p);
    struct client_request *r = &p->next;
    *r = (struct client_request){.op = stage_waits[stage].read};
    (void)TEXT_COPY(r->cluster, p->order.cluster);
    if (stage == STAGE_PLAN) r->number = number_at(stage_before(p), "token");
    if (stage == STAGE_VERIFICATION) (void)TEXT_COPY(r->server, p->order.server); /* Its channel. */
    if (!is_change(stage)) return;
    (void)TEXT_COPY(r->server, p->order.server);
    (void)TEXT_COPY(r->by, p->order.by);
    r->dry_run = p->order.dry_run;
    stage_changes[stage].fill(p, r);
    if (client_op_is(r->op, OP_NEEDS_READING)) r->number = 1;
    /* A leader of the first release would carry out a dry run that has an id. */
    if (client_request_changes(r)) r->id = make_id(p, stage, p->applied_n[p->at] > 0 ? p->applied_n[p->at] : 1);
    else r->id = (struct fsm_request_id){0};
}

static void enter(struct procedure *p, unsigned at)
{
    p->at = at;
    while (is_past(p) && is_change(stage_of(p)) && p->applied_n[p->at] == 0) p->at++; /* It was left out. */
    p->stage_at = p->progress_at = p->well_at = p->now;
    p->delay_ms = 0;
    resolve_names(p);
    if (stage_of(p) == STAGE_END || (p->skips_wait && !has_change_left(p))) p->code = CLIENT_OK;
    else make_request(p);
}

static void begin(struct procedure *p, struct mono now)
{
    json_decref(p->notes);
    p->notes = json_array();
    p->code = CLIENT_MORE;
    p->is_handed_over = false;
    p->now = now;
    enter(p, 0);
}

static void skip_to(struct procedure *p, enum procedure_stage stage)
{
    unsigned at = p->at + 1;
    while (procedure_stage_at(p, at) != stage) MUST(++at < PROCEDURE_STAGES_MAX);
    enter(p, at);
}

static void fail(struct procedure *p, enum client_code code, const char *why)
{
    struct text t = TEXT_ON(p->text);
    bool is_switching = stage_of(p) == STAGE_SWITCHOVER || (stage_of(p) == STAGE_PLAN && p->end != END_OF_PLAN);
    /* These two codes would say that nothing has changed. Of a verification, CLIENT_UNKNOWN says "nothing differs". */
    if (code == CLIENT_NO_LEADER && p->has_changed && stage_of(p) != STAGE_VERIFICATION) code = CLIENT_UNKNOWN;
    bool is_halfway = code == CLIENT_REFUSED && p->has_changed && is_change(stage_of(p)) && !is_switching;
    if (is_halfway || (code == CLIENT_REFUSED && stage_of(p) == STAGE_COPY)) code = CLIENT_FAILED;
    if (code == CLIENT_UNKNOWN) p->refusal = REFUSAL_none;
    if (is_switching) text_addf(&t, "%s may still be the master, so do not stop it: ", p->order.server);
    text_add(&t, why);
    if (p->end == END_OF_ADDITION && p->has_changed && (code == CLIENT_FAILED || stage_of(p) == STAGE_COPY)) {
        text_addf(&t, "; %s stays declared: repeat this command, or regent server remove %s %s", p->order.server,
                  p->order.cluster, p->order.server);
    }
    if (is_halfway && (stage_of(p) == STAGE_REQUEST || stage_of(p) == STAGE_START)) {
        text_addf(&t, "; %s stays in maintenance: regent server start %s %s brings it back", p->order.server,
                  p->order.cluster, p->order.server);
    }
    if (is_switching && code != CLIENT_UNKNOWN) { /* A master that stays must not keep its maintenance. */
        p->switchover_code = stage_of(p) == STAGE_SWITCHOVER && stage_is_for_api(p) ? CLIENT_REFUSED : code;
        skip_to(p, STAGE_WITHDRAWAL);
    } else {
        p->code = code;
    }
}

/* --- changes --- */

/* Repeats a request that has come too early. False: its answer is final. */
static bool retry(struct procedure *p, json_t *json)
{
    struct client_request *r = &p->next;
    bool needs_reading = client_op_is(r->op, OP_NEEDS_READING);
    bool awaits_reading = needs_reading && text_equal(text_at(json, "result"), fsm_code_name(FSM_BUSY));
    bool awaits_repair = number_at(json, "retry_epoch") != 0 || flag_at(json, "awaits_version");
    if (!awaits_reading && !awaits_repair) return false;
    /* These have time limits of their own. */
    if (flag_at(json, "awaits_hook") || flag_at(json, "awaits_watch") || flag_at(json, "awaits_search") ||
        flag_at(json, "awaits_start")) {
        p->progress_at = p->now;
    }
    if (mono_since_ms(p->now, p->progress_at) > (awaits_reading ? PATIENCE_MS : REPAIR_MS)) return false;
    if (needs_reading) r->number = (uint64_t)mono_since_ms(p->now, p->stage_at) + RETRY_MS;
    else if (r->number == 0) r->number = number_at(json, "retry_epoch");
    /* A refusal in the log has used up its id. Else the id stays, so that a repeated call comes to the same one. */
    if (json_object_get(json, "repeated") != NULL) r->id.seq++;
    p->delay_ms = RETRY_MS;
    return true;
}

static void end_withdrawal(struct procedure *p, const struct client_answer *a)
{
    size_t len = strlen(p->text);
    struct text t = text_on(p->text + len, sizeof p->text - len);
    bool knows_cause = p->switchover_code != CLIENT_OK; /* Not after a new beginning. */
    if (!knows_cause) text_addf(&t, "%s was not switched over, so do not stop it: see the events", p->order.server);
    if (a->code != CLIENT_OK) text_addf(&t, "; its maintenance was not ended: %s", a->text);
    p->code = knows_cause ? p->switchover_code : CLIENT_REFUSED;
    stage_set_result(p, json_pack("{s:s, s:n}", "result", fsm_code_name(FSM_UNSAFE), "maintenance"));
}

static void take_change(struct procedure *p, const struct client_answer *a, json_t *json)
{
    enum procedure_stage stage = stage_of(p);
    bool is_done = a->code == CLIENT_OK;
    note(p, a->text, json, is_done);
    if (!is_done && !is_past(p) && retry(p, json)) return;
    /* The dry run of a stop has its own steps already, which follow those of the maintenance. */
    if (is_done) (void)json_array_extend(json_object_get(json, "steps"), json_object_get(p->result, "steps"));
    if (stage != STAGE_SWITCHOVER && stage != STAGE_RETURN) stage_set_result(p, json_copy(json));
    p->has_changed |= is_done;
    if (stage == STAGE_WITHDRAWAL) {
        end_withdrawal(p, a);
    } else if (!is_done && !is_past(p)) {
        p->refusal = client_refusal_of(a);
        fail(p, a->code, a->text);
    } else if (p->order.dry_run) {
        p->code = CLIENT_OK;
    } else {
        enter(p, p->at + 1);
    }
}

/* --- waits --- */

/* Each reading adds a barrier to the log of the group, so a long wait asks less often. */
static int64_t pause_ms(const struct procedure *p, int64_t least_ms)
{
    return MAX(least_ms, MIN(mono_since_ms(p->now, p->stage_at) / POLL_SHARE, POLL_MAX_MS));
}

static bool is_leaderless(const struct client_answer *a)
{
    return a->code == CLIENT_NO_LEADER || a->code == CLIENT_UNKNOWN;
}

static bool is_over_limit(const struct procedure *p)
{
    return stage_of(p) == STAGE_JOB && p->limit_ms != 0 && mono_since_ms(p->now, p->stage_at) > p->limit_ms;
}

static bool is_overdue(const struct procedure *p)
{
    int64_t patience_ms = stage_waits[stage_of(p)].patience_ms;
    if (stage_of(p) == STAGE_PLAN) patience_ms += (int64_t)p->order.kill_after_s * 1000 * KILLING_STEPS_N;
    if (stage_of(p) == STAGE_JOB && stage_is_for_api(p)) patience_ms *= 2; /* It promises two minutes. */
    return mono_since_ms(p->now, p->progress_at) > patience_ms || is_over_limit(p);
}

static enum client_code judge_silence(struct look *l, const struct client_answer *a)
{
    if (!l->p->has_changed) {
        l->p->refusal = client_refusal_of(a);
        text_add(&l->text, a->text);
        return a->code;
    }
    text_addf(&l->text, "the change has begun, but no leader tells how it has ended: %s", a->text);
    if (stage_of(l->p) == STAGE_VERIFICATION && (!is_leaderless(a) || is_overdue(l->p))) return a->code;
    /* An operator who moves a master must learn at once that the managers are gone. */
    return is_leaderless(a) && stage_of(l->p) != STAGE_PLAN ? CLIENT_MORE : CLIENT_UNKNOWN;
}

static void take_reading(struct procedure *p, const struct client_answer *a, json_t *json)
{
    const struct stage_wait *wait = &stage_waits[stage_of(p)];
    char text[PROCEDURE_TEXT_SIZE];
    struct look l = {.p = p, .answer = json, .text = TEXT_ON(text), .then = procedure_stage_at(p, p->at + 1)};
    l.cluster = json_array_get(json_object_get(json, "clusters"), 0);
    l.subject = p->order.server[0] != '\0' ? find_named(l.cluster, "servers", p->order.server) : l.cluster;
    enum client_code code = a->code == CLIENT_OK ? wait->judge(&l) : judge_silence(&l, a);
    note(p, text, l.seen, code == CLIENT_OK);
    if (is_past(p)) enter(p, p->at + 1);
    else if (code == CLIENT_OK) skip_to(p, l.then);
    else if (code != CLIENT_MORE) fail(p, code, text);
    else if (is_overdue(p)) fail(p, CLIENT_UNKNOWN, text);
    else p->delay_ms = pause_ms(p, wait->poll_ms);
}

/* --- in the leader --- */

void procedure_lead(struct procedure *p, const struct fsm_state *state, struct mono now)
{
    bool is_remembered = false;
    for (unsigned i = 0; i < PROCEDURE_STAGES_MAX; i++) {
        enum procedure_stage stage = procedure_stage_at(p, i);
        p->applied_n[i] = 0;
        while (is_change(stage) && fsm_dedup_find(state, make_id(p, stage, p->applied_n[i] + 1)) != NULL)
            p->applied_n[i]++;
        is_remembered |= p->applied_n[i] > 0;
    }
    begin(p, now);
    if (is_remembered || !p->has_changed) return;
    /* It would make its first changes a second time. */
    fail(p, CLIENT_UNKNOWN, "the change has begun, and the leader does not know how far it is: see `regent status`");
}

json_t *procedure_report(const struct procedure *p)
{
    return json_pack("{s:i, s:s*, s:o, s:i, s:b, s:O, s:O*}", "code", p->code, "refusal",
                     client_refusal_name(p->refusal), "text", report_string(p->text), "at", p->at, "changed",
                     p->has_changed, "notes", p->notes, "result", p->result);
}

static void take_report(struct procedure *p, json_t *report)
{
    enum client_code code = (enum client_code)number_at(report, "code");
    uint64_t at = number_at(report, "at");
    if (json_object_get(report, "code") == NULL || at >= PROCEDURE_STAGES_MAX) {
        fail(p, CLIENT_UNKNOWN, "the leader's report cannot be read: see `regent status`");
        return;
    }
    if (at != p->at) p->stage_at = p->now;
    p->at = (unsigned)at;
    p->progress_at = p->now;
    p->is_taken = true;
    p->has_changed |= flag_at(report, "changed");
    p->next.follow = p->has_changed;
    json_array_clear(p->notes);
    (void)json_array_extend(p->notes, json_object_get(report, "notes"));
    stage_set_result(p, json_incref(json_object_get(report, "result")));
    resolve_names(p);
    if (code == CLIENT_OK) { /* Only waits are left. */
        p->is_handed_over = false;
        enter(p, p->at);
    } else if (code != CLIENT_MORE) {
        p->code = code;
        p->refusal = client_refusal_named(text_at(report, "refusal"));
        (void)TEXT_COPY(p->text, text_at(report, "text"));
    } else if (is_over_limit(p)) {
        fail(p, CLIENT_UNKNOWN, "the job has not ended yet, and the managers continue it");
    }
}

static void take_from_leader(struct procedure *p, const struct client_answer *a, json_t *json)
{
    p->delay_ms = pause_ms(p, RETRY_MS);
    if (a->code == CLIENT_OK) {
        take_report(p, json);
    } else if (a->code == CLIENT_USAGE && !p->is_taken) { /* It takes no procedures. */
        begin(p, p->now);
    } else if (!p->is_taken) {
        fail(p, a->code, a->text);
    } else if (!is_leaderless(a)) {
        fail(p, CLIENT_UNKNOWN, a->text);
    } else if (mono_since_ms(p->now, p->progress_at) > PATIENCE_MS) {
        fail(p, CLIENT_UNKNOWN, "the change has begun, and the managers have lost their leader since: when they have "
                                "one, see `regent status`, and repeat this command");
    }
}

/* --- for the owner --- */

void procedure_begin(struct procedure *p, struct mono now)
{
    begin(p, now);
    p->is_handed_over = procedure_is_for_leader(p->end, &p->order);
    if (!p->is_handed_over) return;
    p->next = p->order;
    p->next.end = p->end;
    p->next.follow = p->has_changed;
}

static void add_failure_to_result(struct procedure *p)
{
    const struct client_answer end = {.code = p->code, .refusal = p->refusal};
    p->refusal = client_refusal_of(&end);
    if (!json_is_object(p->result) || p->text[0] == '\0') return;
    report_add_failure(p->result, p->refusal, p->text);
    bool shows_window = (p->end == END_OF_PREPARATION || p->end == END_OF_RETURN) && !p->order.dry_run;
    if (shows_window && json_object_get(p->result, "maintenance") == NULL)
        MUST(json_object_set(p->result, "maintenance", json_null()) == 0);
}

void procedure_take(struct procedure *p, struct client_answer *a, struct mono now)
{
    MUST(p->code == CLIENT_MORE);
    json_t *loaded = a->json != NULL ? json_loads(a->json, 0, NULL) : NULL;
    json_t *json = json_is_object(loaded) ? loaded : NULL;
    bool needs_json = !p->is_handed_over && !is_change(stage_of(p));
    if (a->code == CLIENT_MORE || (a->code == CLIENT_OK && needs_json && json == NULL)) {
        a->code = CLIENT_FAILED;
        (void)TEXT_COPY(a->text, "the manager's answer cannot be read");
    }
    p->now = now;
    if (p->is_handed_over) take_from_leader(p, a, json);
    else if (is_change(stage_of(p))) take_change(p, a, json);
    else take_reading(p, a, json);
    if (p->code != CLIENT_OK && p->code != CLIENT_MORE) add_failure_to_result(p);
    json_decref(loaded);
    client_answer_fini(a);
}

void procedure_fini(struct procedure *p)
{
    json_decref(p->notes);
    json_decref(p->result);
}
