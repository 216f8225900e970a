/* The declaration of a kind of plan: its steps, their rules and effects, and its texts. PURE.
 *
 * Each kind is declared once, in fsm/kinds/; the verbs of its steps are below plan/. All code that applies
 * plans uses this declaration, and finds it by the list in fsm/types.h. Numbers of kinds and steps are in the
 * log, so they never change. */
#ifndef REGENT_FSM_KIND_H
#define REGENT_FSM_KIND_H

#include "fsm/command.h"
#include "fsm/phrase.h"

struct fsm_apply;

/* The part of a cluster that a plan locks while it runs. Today a cluster runs one plan at a time in any case. */
enum fsm_lock {
    FSM_LOCK_REIGN = 1 << 0,   /* Which server is master, and the proof of its reign. */
    FSM_LOCK_CHANNEL = 1 << 1, /* The replication channel of 'from'. */
};

/* What must hold for a plan to begin, before the check of its kind. */
enum fsm_precondition {
    FSM_NEEDS_ENROLMENT = 0, /* The cluster is managed. */
    FSM_NEEDS_MASTER,        /* Also, 'to' is its master. */
    FSM_NEEDS_REIGN,         /* Also, the reign of that master is listed. */
    FSM_NEEDS_NOTHING,
};

enum fsm_plan_server { FSM_PLAN_FROM = 1 << 0, FSM_PLAN_TO = 1 << 1, FSM_PLAN_ACKER = 1 << 2,
                       FSM_PLAN_PARTNERS = 1 << 3 };

/* The end of a step: the plan as it was, and the command that ends it. */
struct fsm_step_context {
    struct fsm_apply *a;
    const struct fsm_cmd_plan_step *c;
    struct fsm_plan *plan;
    struct fsm_cluster *cluster;
};

struct fsm_kind_step {
    enum fsm_step step;
    /* Servers that the plan needs after this step, besides the master: none of them can be quarantined by it. NULL: the
     * step quarantines no server. */
    fsm_set (*needs)(const struct fsm_step_context *s);
    /* Checks the findings of the ended step; changes nothing but the result's text. NULL: no check. */
    enum fsm_code (*check)(const struct fsm_step_context *s);
    void (*enact)(const struct fsm_step_context *s); /* NULL: it changes nothing but the step. */
    /* Appends what the step found, for the event's text; after enact. NULL: nothing. */
    void (*describe)(const struct fsm_step_context *s);
};

struct fsm_kind {
    uint32_t version; /* The first format version that has it. */
    bool is_for_ndb;  /* NDB clusters have these kinds, and no others. */
    uint8_t locks;    /* enum fsm_lock */
    uint8_t servers;  /* enum fsm_plan_server: those that it has, out of the command that begins it. */
    uint8_t required; /* Those of them without which a stored running plan is refused. */
    bool has_epoch;   /* It begins a reign, and so takes an epoch of its own. */
    bool moves_mode;  /* It opens a server for writes, or closes it. */
    bool interrupts;  /* It ends the plan that runs, since a lost site may never be without one. */
    /* It may leave a receiver stopped when it fails: a plan FOLLOW starts that one again. */
    bool stops_receivers;
    const struct fsm_kind_step *steps; /* In the order in which the plan walks through them. */
    uint8_t steps_n;

    enum fsm_precondition precondition;
    /* Checks whether it may begin. Called when that holds, and no other plan runs on the cluster. */
    enum fsm_code (*check)(struct fsm_apply *a, const struct fsm_cluster *cluster);
    /* Changes the cluster as the plan begins. NULL: nothing. */
    void (*begin)(struct fsm_apply *a, struct fsm_cluster *cluster, const struct fsm_plan *plan);
    /* Appends what the plan will do, for the event's text. s->c is NULL. */
    void (*describe)(const struct fsm_step_context *s);
    enum phrase aim; /* In place of that function: a phrase that names only 'from'. */
    /* Checks whether the command's next step may follow the current one. NULL: only the next of 'steps', or DONE after
     * the last one. */
    bool (*may_follow)(const struct fsm_plan *plan, const struct fsm_cmd_plan_step *c);
    /* True while the cluster's older reigns are in plan->ended_reigns. NULL: never. */
    bool (*holds_reigns)(const struct fsm_plan *plan);
    /* Called when the plan fails or is aborted: undoes changes that must not stay after an unfinished plan. NULL: there
     * are none. */
    void (*undo)(const struct fsm_state *state, struct fsm_cluster *cluster, struct fsm_plan *plan);
    /* True while only continuing is safe, so that the plan cannot be aborted. NULL: never. */
    bool (*must_go_on)(const struct fsm_plan *plan);
    /* Checks its invariants while it runs: returns NULL, or the broken rule. */
    const char *(*invariant)(const struct fsm_cluster *cluster, const struct fsm_plan *plan);
};

/* The declaration of a kind, or NULL: there is no such kind. */
const struct fsm_kind *fsm_kind_find(enum fsm_plan_kind kind);
/* The declaration of a plan's kind, which was checked when the plan began. */
const struct fsm_kind *fsm_kind_of(const struct fsm_plan *plan);
/* True when the plan replaces the master, or lets it continue under a new reign. */
bool fsm_plan_moves_master(const struct fsm_plan *plan);
/* The same for the record of an earlier plan, whose old master may have been removed since: 'from' is then NONE. */
bool fsm_plan_is_promotion(const struct fsm_plan *plan);
/* The same, or it changes the primary site. */
bool fsm_plan_moves_writes(const struct fsm_plan *plan);
/* The newest failover since the master was opened that ended while 'server' fetched from a holder; NULL: none. */
const struct fsm_plan *fsm_plan_failed_fetch(const struct fsm_state *state, uint8_t cluster, uint8_t server);
/* False when a later plan may have been dropped: by a lower limit, or while this one was kept. In version 2 not for
 * a finished failover or a failed fetch, which are kept without a trace. */
bool fsm_keeps_plans_after(const struct fsm_state *state, const struct fsm_plan *plan);
/* The token of the newest plan that may have opened the present master, and is past that step; 0: none is kept. */
uint64_t fsm_find_opening(const struct fsm_state *state, uint8_t cluster);
/* True when 'plan' (may be NULL) has taken the older reigns off the cluster's list, until it opens the new one. */
bool fsm_plan_holds_reigns(const struct fsm_plan *plan);
/* The verdict of a plan ATTACH that adds an acker beside the backup. */
#define FSM_ACKER_JOINS "acker-joins"
/* The verdict of a switchover that leads back from a master which the switchover before it could not open. */
#define FSM_SWITCH_BACK "switch-back"
bool fsm_plan_switches_back(const struct fsm_plan *plan);
/* True when the next acker of a running switchover follows its candidate from PREPARE on. */
bool fsm_plan_attaches_early(const struct fsm_cluster *cluster, const struct fsm_plan *plan);
/* The verdict of a plan REOPEN that only attaches the ackers of a cluster that is catching up with its ring. */
#define FSM_STAYS_CLOSED "stays-closed"
/* The verdict of a plan LINK or ROUTE that drops the link of a channel, and deletes the channel. */
#define FSM_CHANNEL_REMOVED "channel-removed"
/* The verdict of a plan DISCARD that checks a standby site, or one of its servers, against a fork. */
#define FSM_FORKED "forked"
/* The verdict of a plan ROUTE that cuts a channel which has fetched what was due of a lost cluster. */
#define FSM_CAUGHT_UP "caught-up"
/* True while it is quarantined for errant transactions. */
bool fsm_server_is_errant(const struct fsm_server *server);
/* The verdict with which CLOSE may make the present master read-only. Since version 3. */
#define FSM_BINLOG_FAILED "binlog-failed"
/* A switchover of the master, or of the primary site. */
bool fsm_plan_switches_over(const struct fsm_plan *plan);
/* A switchover between its freeze and the opening of the new master. */
bool fsm_plan_holds_writes(const struct fsm_plan *plan);
/* The short cut of a failover whose candidate has executed all: one command ends REVOKE, and begins PROMOTE and
 * ESTABLISH together. The plan is at ESTABLISH then. Since version 2. */
bool fsm_step_is_short_cut(const struct fsm_cmd_plan_step *step);
/* True when this failover went that way. */
bool fsm_plan_took_short_cut(const struct fsm_plan *plan);
/* The row of 'step', or NULL: the kind has no such step (DONE has no row). */
const struct fsm_kind_step *fsm_kind_step(const struct fsm_kind *kind, enum fsm_step step);

#define X(id, name) extern const struct fsm_kind fsm_kind_##name;
FSM_PLAN_KINDS(X)
#undef X

#endif
