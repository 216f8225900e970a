/* Raises the group's active version (fsm/version.h) when all managers speak a higher one.
 *
 * Runs on the leader. Happy path: the last manager was upgraded, connects and says hello; CMD_VERSION is proposed
 * within a second. Failure modes: a manager is away or sends no hello -> the group keeps its version; a manager returns
 * to the older program at that very moment -> it stops at CMD_VERSION with a text; the proposal's outcome is unknown ->
 * checked again a second later (the command names the version that it starts from: a second one is refused). */
#ifndef REGENT_MANAGER_GROUP_UPGRADE_H
#define REGENT_MANAGER_GROUP_UPGRADE_H

#include "manager/ports.h"
#include "proto/hello.h"

enum { UPGRADE_PAUSE_MS = 1000, UPGRADE_MEMBERS_MAX = 24 };

/* The managers that must speak a version, and their hellos. */
struct upgrade_view {
    uint32_t active;
    unsigned members_n;
    uint64_t members[UPGRADE_MEMBERS_MAX]; /* Ids of all managers of the group, voters or not. */
    unsigned hellos_n;
    struct hello hellos[UPGRADE_MEMBERS_MAX]; /* Of those that are connected, and of this manager. */
};

/* PURE. NULL: that manager has not said hello. */
const struct hello *upgrade_find_hello(const struct hello *hellos, unsigned hellos_n, uint64_t id);
/* PURE. The version to raise the group to: the highest that all members speak; or 0 when that is not above the active
 * one, or a member has not said hello. */
uint32_t upgrade_target(const struct upgrade_view *view);

/* All zero at first. It must outlive its proposal. */
struct upgrade {
    bool proposing;
    struct mono next_at;
    struct fsm_command command;
};

/* Once a round of a leader. 'view' is filled but for 'active'. */
void upgrade_run(struct upgrade *u, const struct ports *p, struct upgrade_view *view);

#endif
