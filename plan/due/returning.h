/* A former master that is back: what it has, and what keeps it from becoming a replica. PURE. Private to plan/. */
#ifndef REGENT_PLAN_DUE_RETURNING_H
#define REGENT_PLAN_DUE_RETURNING_H

#include "fsm/salvage.h"
#include "plan/outlook.h"
#include "plan/rules/work.h"

struct returning {
    uint8_t server;
    const struct view_facts *facts;
    const struct fsm_plan *end;      /* The failover that replaced it; NULL: not known any more. */
    const struct fsm_salvage *saved; /* Its newest salvage since then; NULL: none. */
    char base[FSM_GTID_SIZE];        /* Where it is to continue: the target of 'end', but in a ring. */
    bool is_replica;                 /* It was no master, but has followed one too far (plan/rules/overrun.h). */
    bool has_tail;                   /* It has all that its successor began with, and more. */
    bool has_old_channel;            /* It still has the channel from before its reign, which is dropped first. */
    bool is_to_save;                 /* That tail is not saved yet. */
    bool awaits_check;               /* It may have crashed while it was not durable (plan/doubt.h). */
    bool was_half_closed;            /* Its clients may have been killed while it stayed writable. */
    bool had_unacknowledged;         /* Commits had ended without an ack when a plan began to close it. */
    bool follows_accepted_loss;      /* An attempt before 'end' has given up writes of its reign. */
    enum returning_needs needs;
    const char *obstacle, *detail;   /* Why it needs that; the detail is a message, and may be empty. */
    const struct fsm_plan *failed;   /* The newest attempt of this reign that failed; NULL: none. */
    unsigned failed_n;
};

/* The group remembers a limited number of plans: attempts without end would displace the failover. */
enum { RETURNING_ATTEMPTS_MAX = 8 };

/* True when it is a former master that this manager reads, closed. */
bool returning_is_back(const struct work *w, uint8_t server);
/* Fills '*r' by the last reading of the server. */
void returning_judge(const struct work *w, uint8_t server, struct returning *r);
/* Quarantines the candidate of an unfinished failover as a former master, when it is back with transactions that
 * keep it from following. True when it proposed. */
bool returning_set_aside_candidate(struct work *w);
/* True when a plan is to begin for it without an operator. */
bool returning_is_due(const struct work *w, const struct returning *r);
/* Why the reign does not prove that the tail was never acknowledged; NULL: it does. Needs r->end. */
const char *returning_doubt(const struct returning *r);
/* True when commits of a replaced master have ended without an ack since its reign was proven. The plan that closes it
 * ends more of them, so it keeps that finding as its verdict. */
bool returning_has_unacknowledged(const struct work *w, uint8_t server);
#define RETURNING_UNACKNOWLEDGED "open-unacknowledged"
/* For a server that is down: its failover, if that leaves no such doubt; else NULL. */
const struct fsm_plan *returning_find_lossless_end(const struct work *w, uint8_t server);
/* True when a later master has got transactions that this former one wrote after 'base': from a replica that had them
 * alone, or from another cluster. */
bool returning_is_tail_back(const struct work *w, uint8_t server, const char *base);
#define RETURNING_TAIL_IS_BACK                                                                                        \
    "a later master has some of its last transactions, and after an undo it would skip those for their server_id"
/* True when it is quarantined for its rebuild, by an operator or by its agent. */
bool returning_is_being_rebuilt(const struct fsm_server *server);
/* Appends the obstacle, and the command that decides. */
void returning_explain(const struct work *w, const struct returning *r, struct text *t);
/* The server that would be opened in place of a lost master, or after its restart, if the cluster were not lossless, or
 * had one more replica to acknowledge; else FSM_SERVER_NONE. */
uint8_t returning_find_awaiting(const struct work *w);
/* True when that server has transactions that the master never had, and would pass them on. */
bool returning_is_source_errant(const struct work *w, uint8_t source);
/* Why the former master must not follow that server: a static text, or NULL. */
const char *returning_source_problem(const struct work *w, const struct returning *r, uint8_t source);
/* That server, if the former master can follow it now; else FSM_SERVER_NONE. */
uint8_t returning_find_source(const struct work *w, const struct returning *r);
/* In a failover by which the master continues: true when a former master would follow it once that plan has failed. */
bool returning_could_follow_master(const struct work *w);
/* Fills the beginning of its plan. */
void returning_fill(const struct work *w, const struct returning *r, struct fsm_cmd_plan_begin *b);
/* Ends the quarantine of a server that was rebuilt after regent server rejoin --rebuild. True when it proposed. */
bool returning_admit_rebuilt(struct work *w);

/* True while the agent of 'server' may change its data or its channel: it must not become a member yet (S8). */
bool returning_is_held(const struct plan_input *input, uint8_t server);

#endif
