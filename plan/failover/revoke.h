/* What the step REVOKE has found, and the choice of its target (revoke_target.c). PURE. Private to that step. */
#ifndef REGENT_PLAN_FAILOVER_REVOKE_H
#define REGENT_PLAN_FAILOVER_REVOKE_H

#include "plan/rules/stop.h"
#include "plan/rules/work.h"

struct revoke {
    fsm_set ackers;  /* Of all listed reigns. */
    fsm_set asked;   /* Servers that a verb was asked of. */
    fsm_set done;    /* Followers that are revoked and reported what they received. */
    fsm_set errant;  /* Those of them that received foreign transactions; on MariaDB no ackers. */
    fsm_set suspect; /* Those whose next probe shows whether they are fit. */
    fsm_set given_up; /* Those of them that are quarantined, and whose own transactions are not needed any more. */
    fsm_set stuck;   /* Those of them whose applier has stopped, so that what they received is executed nowhere. */
    fsm_set quiet;   /* The old master, when it was seen to receive nothing after it was closed. */
    fsm_set partial; /* Others, whose received position is lost, and that reported what they executed. */
    fsm_set stopped; /* Others that are revoked, but lost their received position: that ends a reign never opened. */
    fsm_set unsaved; /* Those of them whose relay log could not be executed: it may be the last copy. */
    fsm_set overtaken; /* MariaDB: servers with transactions under whose numbers another master took writes. */
    uint64_t started_s[FSM_SERVERS_MAX]; /* Their incarnations. */
    bool is_closed;  /* The old master is closed. */
    bool is_apart;   /* It lacks transactions that the followers have, and they lack some of its own. */
    uint8_t tail_keeper; /* A replica with its tail, which the candidate cannot fetch; or FSM_SERVER_NONE. */
    struct stop stop; /* Of the old master, from outside. */
    bool is_spared;   /* It is not stopped, since no server could send the target. */
    int64_t last_ms; /* Age of the youngest outcome that is needed. */
    struct fsm_finding found[FSM_SERVERS_MAX];
    char target[FSM_GTID_SIZE];
    fsm_set set_aside;
    fsm_set too_slow; /* Those of them that are only not waited for. */
};

static inline uint8_t old_master(const struct work *w)
{
    return w->plan->from;
}

/* False for a delayed replica that is no acker: it keeps its delay. */
bool revoke_may_execute(const struct work *w, uint8_t server);
bool revoke_has_target(const struct work *w, const struct revoke *r, uint8_t server);
/* True when this follower was written to by hand: those writes would be fetched in place of the ones that it received
 * (A4). In a reign that was not lossless it is not known since when only the master wrote: then the follower's own last
 * write decides. */
bool revoke_has_written(const struct work *w, uint8_t server);
/* True when it may still acknowledge for a reign that was given up: nothing is fetched from it, and it is not promoted
 * (A8). */
bool revoke_is_taken(const struct work *w, const struct revoke *r, uint8_t server);
/* True when it will not execute its relay log in a time that clients can wait for. */
bool revoke_keeps_backlog(const struct work *w, const struct revoke *r, uint8_t server);
bool revoke_can_hold(const struct work *w, const struct revoke *r, uint8_t server);
/* For r->overtaken, once all findings are there. */
fsm_set revoke_find_overtaken(const struct work *w, const struct revoke *r);
/* Fills r->target and the holder ('*holder' FSM_SERVER_NONE: the candidate has it all). Returns false when the received
 * positions contradict, so that no server has the union. 'with_master': all that the closed master has counts. */
bool revoke_choose_target(const struct work *w, struct revoke *r, bool with_master, uint8_t to, uint8_t *holder);

#endif
