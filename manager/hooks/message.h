/* What a hook is told: one flat JSON object (docs/operate/hooks.md). Each function returns a new one. */
#ifndef REGENT_MANAGER_HOOKS_MESSAGE_H
#define REGENT_MANAGER_HOOKS_MESSAGE_H

#include "manager/alarms/alarm.h"

/* Before a plan begins. */
json_t *message_before(const struct fsm_cluster *cluster, const struct fsm_cmd_plan_begin *begin);
json_t *message_before_site(const struct fsm_cluster *from, const struct fsm_cluster *to,
                            const struct fsm_cmd_plan_begin *b);
/* When a plan has opened the new master, or has ended without that. 'view' is that of its cluster, or NULL. */
json_t *message_after(const struct fsm_state *state, const struct fsm_plan *plan, const struct view *view);
/* 'is_raised': else it is resolved. */
json_t *message_alarm(const struct alarm *alarm, bool is_raised);

/* Adds what is known only when the hook starts: its name, this manager, and the present master of the cluster. */
void message_complete(json_t *message, const struct config_hook *hook, const char *manager,
                      const struct fsm_state *state);
/* The same for the message after a plan, which is NULL if it is no longer kept: how its old master is by now. */
void message_renew(json_t *message, const struct fsm_state *state, const struct fsm_plan *plan,
                   const struct view *view);

#endif
