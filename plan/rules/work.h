/* Shared by the files of plan/ while one update is made: the input, the update, verbs and findings. PURE. Private. */
#ifndef REGENT_PLAN_RULES_WORK_H
#define REGENT_PLAN_RULES_WORK_H

#include "model/traits.h"
#include "plan/evidence.h"
#include "plan/plan.h"

struct work {
    const struct plan_input *in;
    const struct fsm_cluster *cluster;
    const struct fsm_plan *plan; /* The running one, or NULL. */
    struct plan_update *update;
};

enum {
    WORK_WAKE_MS = 20,          /* While something is under way. */
    WORK_LOOK_MS = 250,         /* While only time can bring what is awaited. */
    WORK_GIVE_UP_MS = 10000,    /* A step that cannot be done ends the plan. */
    WORK_BACKOFF_MS = 5000,     /* Between a plan that failed and the next one. */
    /* ENROL on MySQL sets super_read_only four times, and each waits a second when parallel appliers are busy. */
    WORK_MYSQL_ENROL_MS = 20000,
};

/* Empties update->why, and what is known about it. */
struct text work_why(struct work *w);
/* Says, printf-formatted, why this (or nothing) is done. The last call counts. */
#define WORK_WHY(w, ...)                                                                                              \
    do {                                                                                                              \
        struct text why_ = work_why(w);                                                                               \
        text_addf(&why_, __VA_ARGS__);                                                                                \
    } while (0)

/* From this manager's last complete probe of 'server', however old. */
static inline const struct view_facts *facts_of(const struct work *w, uint8_t server)
{
    return &evidence_self(w->in->view, server)->facts;
}

/* The reign of the master, for rules that apply only while it has one: not before the enrolment, nor in a failover. */
static inline const struct fsm_reign *work_reign(const struct work *w)
{
    const struct fsm_reign *reign = fsm_reign_current(w->cluster);
    MUST(reign != NULL);
    return reign;
}

/* True for a member that is not in maintenance (S7). */
bool work_may_touch(const struct work *w, uint8_t server);
/* True when the leader's newest probe shows the enrolled server. */
bool work_reads(const struct work *w, uint8_t server);
/* True when the leader has recent facts of 'server', which it asked for after an event 'since_ms' ago. */
bool work_is_read_after(const struct work *w, uint8_t server, int64_t since_ms);
/* True when the leader has had no answer from 'server' for so long, within this step. */
bool work_is_lost(const struct work *w, uint8_t server, int64_t after_ms);
/* True when its last probe has failed, but it was read within 3 s. A busy server does that. */
bool work_has_missed_probe(const struct work *w, uint8_t server);
/* True after a missed probe, and before the first has ended. No final decision may treat the server as gone. */
bool work_may_answer_soon(const struct work *w, uint8_t server);
/* Those of 'among' for which the test is true. */
fsm_set work_select(const struct work *w, fsm_set among, bool (*test)(const struct work *w, uint8_t server));
/* True when the leader's newest probe shows the enrolled server, read-only, with one channel. */
bool work_reads_replica(const struct work *w, uint8_t server);

/* The outcome of 'kind' on 'server' under the running plan's current step, or NULL: nothing is known of it. */
const struct verb_outcome *work_outcome(const struct work *w, uint8_t server, enum verb_kind kind);
bool work_is_done(const struct work *w, uint8_t server, enum verb_kind kind);
bool work_has_failed(const struct work *w, uint8_t server, enum verb_kind kind);
/* The facts that this verb read at its end. Never NULL: empty and not 'set' while it runs, or if it read nothing. */
const struct view_reading *work_reading(const struct work *w, uint8_t server, enum verb_kind kind);

/* Asks for a verb, unless it runs or is done. Returns it for its other fields to be filled, or NULL when it is not
 * asked. Verbs of every kind carry token, step, epoch, identity and names. */
struct verb *work_ask(struct work *w, uint8_t server, enum verb_kind kind);
/* The same, also when it is done. It is performed once more only with other arguments. */
struct verb *work_ask_again(struct work *w, uint8_t server, enum verb_kind kind);
/* work_ask() for FOLLOW. */
struct verb *work_ask_follow(struct work *w, uint8_t server, uint8_t source, bool is_acker);
/* Asks 'server' for these verbs, one after the other; the list ends with VERB_none. 'fill' completes each. True when
 * all are done. */
bool work_perform(struct work *w, uint8_t server, const enum verb_kind *verbs,
                  void (*fill)(const struct work *w, struct verb *verb));
/* Lets 'verb' (may be NULL) receive from server 'source'. */
void work_source(const struct work *w, struct verb *verb, uint8_t source);
void work_target(struct verb *verb, const char *target);

/* How long ago the current step began, also when it was committed again since. Milliseconds. */
int64_t work_step_ms(const struct work *w);
/* True when an earlier leader has begun the step, by the wall clocks of both at least 'limit_ms' ago. */
bool work_has_outlasted_leaders(const struct work *w, int64_t limit_ms);
/* True when the step has taken 'limit_ms', also under several leaders. This one has tried for WORK_GIVE_UP_MS. */
bool work_is_overdue(const struct work *w, int64_t limit_ms);

/* An empty command of 'kind', to be proposed. */
struct fsm_command *work_propose(struct work *w, enum fsm_command_kind kind);
/* Proposes to begin a plan under the cluster's epoch. The caller adds its ackers and evidence. */
struct fsm_cmd_plan_begin *work_begin(struct work *w, enum fsm_plan_kind kind, uint8_t from, uint8_t to,
                                      const char *verdict);
/* Proposes to end the current step and to continue with 'next', with the plan's choices as they are. */
struct fsm_cmd_plan_step *work_advance(struct work *w, enum fsm_step next);
/* Proposes to end the running plan as failed. Returns the empty reason, to be filled with what to do. */
struct text work_fail(struct work *w);
/* Proposes that state for a server. Returns the empty reason. */
struct text work_set_state(struct work *w, uint8_t server, enum fsm_server_state state);
/* Appends a phrase to a reason or an event (fsm/phrase.h). */
#define WORK_SAY(w, t, ...) PHRASE_ADD((t), (w)->in->state->version, __VA_ARGS__)
/* work_fail() with one phrase as its reason. */
void work_fail_with(struct work *w, const struct phrase_use *use);
#define WORK_FAIL(w, ...) work_fail_with((w), PHRASE_OF(__VA_ARGS__))
/* True while a verb of this leader may still change 'server', or may have since it was read, although its plan may
 * have finished. */
bool work_may_be_in_verb(const struct work *w, uint8_t server);
/* True when the last verb of this step on 'server' has found another incarnation than it expected. */
bool work_has_met_restart(const struct work *w, uint8_t server);
/* Begins a reason with the cause of the last verb on 'server', if that has failed with one. */
void work_say_cause(const struct work *w, uint8_t server, struct text *reason);

/* The newest ended plan of this cluster, of 'kind' (none: of any); NULL when there is none. */
const struct fsm_plan *work_newest_ended(const struct work *w, enum fsm_plan_kind kind);
/* How long ago 'ended' (may be NULL: -1) ended, by the wall clock. Milliseconds. */
int64_t work_since_ms(const struct work *w, const struct fsm_plan *ended);
/* How long ago the newest plan of this cluster ended, by the wall clock; -1: there is none. Milliseconds. */
int64_t work_ended_ms(const struct work *w);
/* True when 'server' was read after the newest plan ended: the reading does not show a state that this plan has
 * repaired. */
bool work_is_read_since(const struct work *w, uint8_t server);
/* The same as work_ended_ms(), for plans that open or close servers. */
int64_t work_decided_ms(const struct work *w);
/* True while readings may show the state before an event 'since_ms' ago (-1: there was none). */
bool work_is_settling(const struct work *w, int64_t since_ms);
/* How long ago the newest event of 'kind' of this cluster was recorded, likewise. */
int64_t work_event_ms(const struct work *w, const char *kind);
/* True while a plan of 'kind' that failed or was aborted is so young that the next one has to wait; says so. */
bool work_backs_off(struct work *w, enum fsm_plan_kind kind);

/* Lets the next round come soon, also when no probe brings news. */
static inline void work_look_again(struct work *w)
{
    if (w->update->wake_ms == 0) w->update->wake_ms = WORK_LOOK_MS;
}

/* Appends names of servers: "db2, db3". */
void work_names(struct text *t, const struct fsm_cluster *cluster, fsm_set servers);
/* For evidence about a master that is at work. */
static inline const char *work_master_mode(const struct work *w)
{
    return fsm_site_stays_closed(w->cluster) ? "the head" : "writable";
}
/* Name of a server, or "none". */
const char *work_name(const struct work *w, uint8_t server);

/* The kept plan of this cluster that follows 'after' (NULL: the first), in no order; NULL: there is no more. */
const struct fsm_plan *work_next_plan(const struct work *w, const struct fsm_plan *after);
#define FOR_EACH_PLAN(w, p) for (const struct fsm_plan *p = NULL; (p = work_next_plan(w, p)) != NULL;)
/* The plan of this cluster with the token that a server holds; NULL: it is not kept, or is another cluster's. */
const struct fsm_plan *work_find_plan(const struct work *w, uint64_t token);

/* For plan_kind.servers: the plan's master, acker and holder; or the one server that it works on. */
fsm_set plan_kind_servers(const struct fsm_cluster *cluster, const struct fsm_plan *plan);
fsm_set plan_kind_from(const struct fsm_cluster *cluster, const struct fsm_plan *plan);

/* The last error of 'kind' on 'server', or "no answer yet". */
const char *work_error(const struct work *w, uint8_t server, enum verb_kind kind);
/* Says what the step waits for. */
void work_wait_for(struct work *w, uint8_t server, enum verb_kind kind);
/* The step of the running plan, in an operator's words. */
const char *work_doing(const struct work *w);

/* FSM_OK, or why an operator can begin no plan at all; 'dry' gets the text. */
enum fsm_code operator_check_cluster(const struct work *w, struct text *dry);

/* --- one a kind of plan --- */
void enrol_begin(struct work *w);
void failover_begin(struct work *w);
/* Proposes a failover while the verdict is on its way from far managers. False: it did nothing. */
bool failover_begin_early(struct work *w);
/* Proposes a failover to 'to', for which 'acker' is to acknowledge (FSM_SERVER_NONE: none). */
void failover_propose(struct work *w, uint8_t to, uint8_t acker);
bool reopen_is_due(const struct work *w); /* A restarted master is to continue itself; other servers come later. */
bool reopen_begin(struct work *w); /* True when it can: proposed. */
bool close_begin(struct work *w); /* True when there is something to close. */
bool close_begin_or_repair(struct work *w); /* The same; in its back-off it begins what is safe meanwhile. */
/* True when the master may be given an acker between two attempts to close another server. */
bool close_yields_to_commits(const struct work *w);
void close_begin_replaced(struct work *w); /* While the master is lost, and no failover begins. */
void rejoin_begin_for_failover(struct work *w); /* The same, when a former master could be the missing acker. */
bool follow_begin(struct work *w); /* True when it proposed. */
/* True when the master was read, open, a moment ago, and no other server may be open. */
bool follow_has_master(const struct work *w);
/* True when a replica has stopped on a lasting error, or cannot continue from where its restart has left it. */
bool follow_is_hopeless(const struct work *w, uint8_t server);
/* True while a replica that its source has refused gets one more attempt. */
bool follow_tries_again(const struct work *w, uint8_t server);
/* True when 'server' is an acker of the current reign, and without it too few are attached. */
bool follow_is_to_acknowledge(const struct work *w, uint8_t server);
bool stall_begin(struct work *w); /* True when an acker that is there is to be attached again: proposed. */
/* True when the running plan is to end, since commits wait for a plan FOLLOW of an acker. */
bool stall_comes_first(const struct work *w);
/* In a plan FOLLOW, once an acker follows: true while waiting commits still have to be released. */
bool stall_step(struct work *w);

/* The switchover that ended the last reign of 'server'; NULL: another plan did, or none. */
const struct fsm_plan *work_demotion(const struct work *w, uint8_t server);

/* True while a manager's last probe of the master has failed, and may be older than an event 'since_ms' ago. */
bool work_has_older_failure(const struct work *w, int64_t since_ms);
/* S1, S6: the same for the opening of that master. The verbs may reach a server that is back before any probe does. */
bool work_has_failure_before_opening(const struct work *w);

#endif
