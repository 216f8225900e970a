/* Events of the leader's own: record.h. */
#include "manager/alarms/record.h"

#include <stdlib.h>

#include "lib/clock.h"

bool record_event(struct consensus *consensus, const struct fsm_cmd_event *event, port_proposed_fn *done, void *arg)
{
    const struct fsm_state *state = consensus_state(consensus);
    struct fsm_command *command = calloc(1, sizeof *command);
    if (command == NULL) return false;
    command->kind = CMD_EVENT;
    command->id = (struct fsm_request_id){.client = clock_random(), .seq = 1, .since = state->index};
    command->time = clock_wall();
    command->u.event = *event;
    if (fsm_cluster_find(state, event->cluster) == NULL) command->u.event.cluster[0] = '\0';
    bool is_proposed = consensus_propose(consensus, command, done, arg) == 0;
    free(command);
    return is_proposed;
}
