/* Which server a roll restarts next, and whether the cluster can do without it. PURE. Private to plan/roll/. */
#ifndef REGENT_PLAN_ROLL_READY_H
#define REGENT_PLAN_ROLL_READY_H

#include "plan/roll.h"
#include "plan/rules/work.h"

enum readiness {
    READY,
    READY_LATER, /* Work is under way that may take hours, such as a backup or a catch-up. */
    NOT_READY,
};

/* By their present roles: replicas, then ackers, the backup, the master. FSM_SERVER_NONE for an empty set. */
uint8_t ready_choose(const struct work *w, fsm_set among);

/* Unless they return READY, these append the reason to 'why'. */
/* The server is in service, and has caught up. */
enum readiness ready_server(const struct work *w, uint8_t server, struct text *why);
/* So are all but 'except', and writes are protected. */
enum readiness ready_cluster(const struct work *w, uint8_t except, struct text *why);
/* Its agent can restart it, and has the program. */
enum readiness ready_agent(const struct work *w, uint8_t server, const char *program, struct text *why);
/* The managers keep their majority if the program reboots its host. */
enum readiness ready_managers(const struct work *w, uint8_t server, const struct fsm_roll_options *options,
                              struct text *why);
/* Its maintenance would be granted. '*on' gets the command for that. */
enum readiness ready_maintenance(const struct work *w, uint8_t server, struct fsm_cmd_maintenance *on,
                                 struct text *why);

/* Appends that there is no way back once 'successor' is the master; nothing unless it is of a newer series. */
void ready_warn_of_upgrade(const struct work *w, uint8_t successor, struct text *t);

#endif
