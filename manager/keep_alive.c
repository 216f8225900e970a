/* Keeps the leader logged in at the replicas: keep_alive.h. */
#include "manager/keep_alive.h"

#include <stdlib.h>

#include "lib/clock.h"
#include "mysql/accounts.h"

enum {
    PASS_MS = 20000,     /* Below the wait_timeout of a session that a verb has used. */
    DEADLINE_MS = 1000,  /* A verb for that server would wait behind the question. */
    LOGIN_PAUSE_MS = 20, /* A new leader of a large group has hundreds of logins to make. */
};

struct keep_alive {
    const struct ports *ports;
    struct sessions *sessions;
    struct observe *observe;
    struct execute *execute;
    uint8_t cluster, server;       /* Whose turn it is. */
    struct mono began_at, next_at; /* Of the pass; MONO_NEVER: none runs. Of the next question. */
    bool is_asking;
    bool is_outdated; /* The session of that server may lack privileges that the account has now. */
    uint64_t marks[FSM_CLUSTERS_MAX][FSM_SERVERS_MAX]; /* accounts_mark_session() of the last login from here. */
};

struct keep_alive *keep_alive_new(const struct ports *ports, struct sessions *sessions, struct observe *observe,
                                  struct execute *execute)
{
    struct keep_alive *k = calloc(1, sizeof *k);
    if (k == NULL) return NULL;
    k->ports = ports;
    k->sessions = sessions;
    k->observe = observe;
    k->execute = execute;
    return k;
}

void keep_alive_free(struct keep_alive *keep_alive)
{
    free(keep_alive);
}

static bool is_wanted(const struct keep_alive *k, const struct fsm_cluster *cluster)
{
    const struct fsm_server *s = &cluster->servers[k->server];
    if (cluster->epoch == 0 || cluster->plan != 0) return false; /* It has no failover, or a plan has its sessions. */
    if (k->server == cluster->master || s->state != SERVER_MEMBER || s->maintenance) return false;
    const struct view *view = observe_view(k->observe, k->cluster);
    if (view == NULL) return false;
    const struct view_observation *mine = &view->managers[view->self].servers[k->server];
    if (mine->outcome != VIEW_OK || mine->refuses_control) return false;
    /* A verb may outlive its plan. */
    if (execute_outcomes(k->execute, k->cluster)[k->server].state == VERB_STATE_RUNNING) return false;
    return sessions_has_room(k->sessions, k->cluster, k->server);
}

static void answered(void *arg, const struct db_result *result)
{
    struct keep_alive *k = arg;
    uint64_t *at_login = &k->marks[k->cluster][k->server], mark = accounts_mark_session(result);
    if (result->connected) *at_login = mark;
    k->is_outdated = result->status == DB_OK && *at_login != mark;
    if (!k->is_outdated) k->server++;
    k->is_asking = false;
    k->next_at = mono_add_ms(clock_mono(), result->connected ? LOGIN_PAUSE_MS : 0);
}

static void ask(struct keep_alive *k)
{
    char error[VIEW_ERROR_SIZE] = "";
    if (k->is_outdated) {
        sessions_drop(k->sessions, k->cluster, k->server, PORT_CONTROL);
        execute_hangup(k->execute, k->cluster, k->server);
    }
    struct port_request request = {k->cluster, k->server, PORT_CONTROL, accounts_session_question, DEADLINE_MS,
                                   answered, k, error};
    k->is_asking = sessions_query(k->sessions, &request) == 0;
}

static void end_pass(struct keep_alive *k, struct mono next_at)
{
    k->cluster = k->server = 0;
    k->is_outdated = false;
    k->began_at = MONO_NEVER;
    k->next_at = next_at;
}

/* No timer is set: Raft's brings 50 rounds a second. */
void keep_alive_run(struct keep_alive *k, bool leads)
{
    const struct fsm_state *state = k->ports->consensus.state(k->ports->ctx);
    struct mono now = clock_mono();
    if (k->is_asking) return;
    if (!leads) end_pass(k, now);
    if (!leads || mono_before(now, k->next_at)) return;
    if (!mono_is_set(k->began_at)) k->began_at = now;
    for (; k->cluster < fsm_places_end(state); k->cluster++, k->server = 0) {
        const struct fsm_cluster *cluster = &state->clusters[k->cluster];
        for (; cluster->used && k->server < cluster->servers_n; k->server++) {
            if (is_wanted(k, cluster)) ask(k);
            k->is_outdated = false;
            if (k->is_asking) return;
        }
    }
    end_pass(k, mono_add_ms(k->began_at, PASS_MS));
}
