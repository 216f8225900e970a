/* STOPPED: the record that an operator has stopped a replica. PURE. L2.
 *
 * A restart takes all traces of the stop from the server, so the leader commits it (plan/rules/stopped.c). The record
 * ends when the replica runs again, is handed back by its name, gets new data, or becomes the master. */
#include "fsm/internal.h"

bool fsm_stopped_can_begin(const struct fsm_cluster *cluster, uint8_t server)
{
    const struct fsm_server *s = &cluster->servers[server];

    if (server == cluster->master || s->state == SERVER_NEW) return false;
    /* A stop in a maintenance is a part of that, and ends with it. */
    return s->window.phase == fsm_window_phase_none && !fsm_window_runs(&cluster->window);
}

enum fsm_code fsm_apply_stopped(struct fsm_apply *a)
{
    const struct fsm_cmd_stopped *c = &a->command->u.stopped;
    uint8_t server = FSM_SERVER_NONE;
    struct fsm_cluster *cluster = fsm_apply_server(a, c->cluster, c->server, &server);

    if (cluster == NULL) return FSM_NOT_FOUND;
    bool begins = c->thread != fsm_thread_none;
    if (begins && (cluster->plan != 0 || !fsm_stopped_can_begin(cluster, server))) {
        return FSM_REFUSE(a, FSM_STALE, "%s is no replica, or a plan or a maintenance has begun", c->server);
    }
    if (cluster->servers[server].stopped == c->thread) return FSM_OK;
    cluster->servers[server].stopped = c->thread;
    if (begins) FSM_RECORD(a, cluster, replica_stopped, c->server);
    else FSM_RECORD(a, cluster, replica_started, c->server);
    return FSM_OK;
}
