/* What the state keeps about a cluster that is only watched (fsm/watch.c). PURE. Since version 3. */
#ifndef REGENT_FSM_WATCH_STATE_H
#define REGENT_FSM_WATCH_STATE_H

#include "fsm/types.h"

enum { FSM_OPINIONS_MAX = 16 };

/* What Regent would have done. Within an incident a choice only gives way to a later one of this list. */
#define FSM_CHOICES(X)                                                                                                \
    X(KEEP, keep)     /* the evidence does not call for another master */                                            \
    X(REFUSE, refuse) /* it does, and no failover is safe */                                                         \
    X(REOPEN, reopen) /* a restarted master is made writable again */                                                \
    X(PROMOTE, promote)
#define FSM_ENUM_ITEM_fsm_choice(id, text) CHOICE_##id,
FSM_ENUM(fsm_choice, FSM_CHOICES);

/* One incident. It may outlive its servers, so it has their names. */
struct fsm_opinion {
    struct wall began, decided, ended;
    char master[FSM_NAME_SIZE];
    char verdict[FSM_NAME_SIZE];
    enum fsm_choice choice;
    char candidate[FSM_NAME_SIZE]; /* PROMOTE */
    char why[3 * FSM_TEXT_SIZE];
    char successor[FSM_NAME_SIZE]; /* The master afterwards, which may be the same; "": the incident lasts. */
};

/* The cluster as it was when its master last worked. An incident is judged against this, also by a new leader. */
struct fsm_baseline {
    uint32_t server_id; /* Of the master; 0: it was never seen to work. */
    uint64_t started_s; /* Its incarnation. */
    fsm_set ackers;     /* Those that Regent would have chosen. */
    fsm_set replicas;   /* The servers that replicated from it, also indirectly, */
    fsm_set closed;     /* and those that were read-only. */
};

struct fsm_watch {
    uint64_t changed; /* Raft index of the last change of this, or of the declaration. */
    struct fsm_baseline baseline;
    uint8_t opinions_n;
    struct fsm_opinion opinions[FSM_OPINIONS_MAX]; /* The oldest first. They stay when the cluster becomes managed. */
};

/* Of the incident that lasts; or NULL. */
static inline const struct fsm_opinion *fsm_open_opinion(const struct fsm_watch *watch)
{
    const struct fsm_opinion *last = watch->opinions_n > 0 ? &watch->opinions[watch->opinions_n - 1] : NULL;
    return last != NULL && last->successor[0] == '\0' ? last : NULL;
}

#endif
