/* SERVER_CHANGE: one server of an enrolled cluster is added, renamed, moved or removed. PURE. A2, A7, A8.
 *
 * A removal is two commands. LEAVE records the operator's request; the server keeps its state, so its acknowledgements
 * still count while plans replace it. DROP, proposed by the leader, deletes it once no listed reign needs it. */
#include "fsm/channel.h"
#include "fsm/internal.h"
#include "fsm/job.h"

struct change {
    struct fsm_apply *a;
    const struct fsm_cmd_server_change *c;
    struct fsm_cluster *cluster;
    uint8_t server;
    struct fsm_server *s; /* NULL: the name is new. */
};

/* Records an event; its value is FSM_OK. */
#define RECORD(x, ...) (FSM_RECORD((x)->a, (x)->cluster, __VA_ARGS__), FSM_OK)

/* Every manager then forgets its readings and sessions of this cluster, and reads the credentials file again. */
static void redeclare(const struct change *x)
{
    x->cluster->version = x->a->index;
}

static enum fsm_code check_address(const struct change *x)
{
    if (!fsm_address_is_valid(x->c->to)) return FSM_REFUSE(x->a, FSM_INVALID, "\"%s\" is not host:port", x->c->to);
    for (uint8_t i = 0; i < x->cluster->servers_n; i++) {
        if (i == x->server || !text_equal(x->cluster->servers[i].address, x->c->to)) continue;
        return FSM_REFUSE(x->a, FSM_EXISTS, "%s is the address of %s: move or remove that server first", x->c->to,
                          x->cluster->servers[i].name);
    }
    return FSM_OK;
}

static enum fsm_code check_name(const struct change *x, const char *name)
{
    char fitted[FSM_NAME_SIZE];

    if (!fsm_name_is_valid(name) || !TEXT_COPY(fitted, name)) {
        return FSM_REFUSE(x->a, FSM_INVALID, "\"%s\" is not a name: up to %d letters and digits, inside also . _ -",
                          name, FSM_NAME_SIZE - 1);
    }
    if (fsm_server_find(x->cluster, name) == FSM_SERVER_NONE) return FSM_OK;
    return FSM_REFUSE(x->a, FSM_EXISTS, "%s has a server %s already: choose another name", x->cluster->name, name);
}

/* --- enrol, rename, move --- */

static enum fsm_code add(const struct change *x)
{
    enum fsm_code code = check_name(x, x->c->server);

    if (code == FSM_OK) code = check_address(x);
    if (code == FSM_OK) code = fsm_limits_check_servers(x->a, x->cluster->name, x->cluster->servers_n + 1u);
    if (code != FSM_OK) return code;
    if (x->c->zone[0] != '\0' && !fsm_name_is_valid(x->c->zone)) {
        return FSM_REFUSE(x->a, FSM_INVALID, "the zone \"%s\" is not a name: letters and digits, inside also . _ -",
                          x->c->zone);
    }
    struct fsm_server *s = &x->cluster->servers[x->cluster->servers_n++];
    FSM_TEXT_SET(s->name, x->c->server);
    FSM_TEXT_SET(s->address, x->c->to);
    FSM_TEXT_SET(s->zone, x->c->zone);
    s->promote = x->c->promote;
    s->role = s->declared = ROLE_REPLICA;
    s->state = SERVER_NEW;
    redeclare(x);
    return RECORD(x, server_declared, s->name, s->address);
}

/* It keeps its identity, which plan/members/fence.c stores on it again. If it is in A, its new incarnation proves
 * nothing (A4). */
static enum fsm_code take_rebuilt(const struct change *x)
{
    if (x->server == x->cluster->master) {
        return FSM_REFUSE(x->a, FSM_UNSAFE, "%s is the master: run regent switchover first", x->s->name);
    }
    if (fsm_job_check_release(x->a, x->s) != FSM_OK) return FSM_UNSAFE;
    for (uint8_t i = 0; i < x->cluster->servers_n; i++) {
        if (i == x->server || x->cluster->servers[i].server_id != x->c->server_id) continue;
        return FSM_REFUSE(x->a, FSM_UNSAFE, "%s has the server_id of %s, whose transactions it would skip: give it one "
                          "of its own", x->s->name, x->cluster->servers[i].name);
    }
    x->s->server_id = x->c->server_id;
    x->s->ends_by_kill = false;
    x->s->state = SERVER_MEMBER;
    FSM_TEXT_SET(x->s->reason, "");
    fsm_reigns_clear(x->cluster, x->server);
    fsm_doubt_replace(x->a, x->cluster, x->server, DOUBT_BY_HAND);
    fsm_job_forget_failure(x->a->state, &x->s->job);
    return RECORD(x, rebuilt_by_hand, x->s->name);
}

static enum fsm_code enrol(const struct change *x)
{
    if (x->c->to[0] != '\0' && !text_equal(x->c->to, x->s->address)) {
        return FSM_REFUSE(x->a, FSM_EXISTS, "%s is declared at %s: regent server move changes its address", x->s->name,
                          x->s->address);
    }
    bool has_other_zone = x->c->zone[0] != '\0' && !text_equal(x->c->zone, x->s->zone);
    if (has_other_zone || (x->c->promote != fsm_promotion_none && x->c->promote != x->s->promote)) {
        return FSM_REFUSE(x->a, FSM_EXISTS, "%s is declared already: regent cluster apply changes zone and promote",
                          x->s->name);
    }
    if (x->s->leaving != 0) {
        x->s->leaving = 0;
        return RECORD(x, server_stays, x->s->name);
    }
    if (x->s->identity[0] == '\0') {
        x->s->state = SERVER_NEW;
        FSM_TEXT_SET(x->s->reason, "");
        redeclare(x);
        return RECORD(x, examined_again, x->s->name);
    }
    if (x->c->server_id != 0) return take_rebuilt(x);
    if (x->s->state == SERVER_MEMBER) return FSM_OK;
    return FSM_REFUSE(x->a, FSM_UNSAFE, "%s is quarantined, and was not rebuilt (it has its table regent.fence): "
                                        "rebuild it (last resort: regent server trust)", x->s->name);
}

/* A declaration that names an unknown server could not be imported again. */
static void replace_as_source(const struct change *x, const char *by)
{
    struct fsm_state *state = x->a->state;

    if (state->version < 3) return;
    if (text_equal(x->s->name, FSM_SOURCE_ACKER) || text_equal(x->s->name, FSM_SOURCE_MASTER)) return; /* A role. */
    for (struct fsm_cluster *reader = state->clusters; reader < state->clusters + fsm_places_end(state); reader++) {
        for (uint8_t i = 0; i < reader->channels_n; i++) {
            struct fsm_channel_spec *spec = &reader->channels[i].spec;

            if (!text_equal(spec->from, x->cluster->name) || !text_equal(spec->source, x->s->name)) continue;
            FSM_TEXT_SET(spec->source, by);
        }
    }
}

static enum fsm_code give_name(const struct change *x)
{
    enum fsm_code code = check_name(x, x->c->to);

    if (code != FSM_OK) return code;
    for (uint32_t i = 0; i < x->a->state->salvages_n; i++) {
        struct fsm_salvage *s = &x->a->state->salvages[i];

        if (!text_equal(s->cluster, x->cluster->name) || !text_equal(s->server, x->s->name)) continue;
        FSM_TEXT_SET(s->server, x->c->to);
    }
    replace_as_source(x, x->c->to);
    FSM_TEXT_SET(x->s->name, x->c->to);
    /* Its agent is no longer known as that of the master, so it is told to remove the rules of its lease. */
    if (x->server == x->cluster->master) fsm_lease_ask_again(x->a, x->cluster);
    redeclare(x);
    return RECORD(x, server_renamed, x->c->server, x->s->name);
}

static enum fsm_code move(const struct change *x)
{
    enum fsm_code code = check_address(x);

    if (code != FSM_OK) return code;
    if (x->server == x->cluster->master && !x->cluster->paused) {
        return FSM_REFUSE(x->a, FSM_UNSAFE, "%s is the master, and a wrong address would look like its death: regent "
                          "cluster pause %s first", x->s->name, x->cluster->name);
    }
    (void)RECORD(x, server_moved, x->s->name, x->s->address, x->c->to);
    FSM_TEXT_SET(x->s->address, x->c->to);
    x->s->has_moved = true;
    x->s->ends_by_kill = false;
    if (x->s->device[0] != '\0') {
        (void)RECORD(x, device_dropped, x->s->name, x->s->device);
        FSM_TEXT_SET(x->s->device, "");
    }
    redeclare(x);
    return FSM_OK;
}

/* --- remove --- */

const char *fsm_removal_problem(const struct fsm_cluster *cluster, uint8_t server, uint32_t leaving)
{
    if (server == cluster->master) return "it is the master: regent switchover replaces it";
    if (cluster->acks_n > 1 && cluster->servers_n <= cluster->acks_n + 1) {
        return "fewer replicas would be left than commits wait for: lower `ackers` in the cluster file first";
    }
    for (uint8_t i = 0; i < cluster->reigns_n; i++) {
        const struct fsm_reign *r = &cluster->reigns[i];

        if (r->epoch == cluster->epoch || (r->master != server && !fsm_set_has(r->ackers, server))) continue;
        if (r->is_prepared && r->master != server && (leaving & FSM_LEAVE_GONE) != 0) continue;
        if (r->is_prepared)
            return "a switchover has lost its next semi-sync replica: bring that back (if it will never run again: "
                   "--gone)";
        if (!r->loss_accepted) return "it has a part in a failover that did not finish: regent failover ends that";
        if ((leaving & FSM_LEAVE_GONE) != 0) continue;
        return "it may still answer or acknowledge for an old master that was not fenced: stop it for good, then use "
               "--gone";
    }
    return NULL;
}

static enum fsm_code check_removal(const struct change *x, uint32_t leaving)
{
    const char *problem = x->cluster->flavour == FLAVOUR_NDB
                              ? fsm_sql_node_removal_problem(x->a->state, x->cluster, x->server)
                              : fsm_removal_problem(x->cluster, x->server, leaving);

    if ((leaving & FSM_LEAVE_ASKED) == 0 || leaving > FSM_LEAVE_ALL) {
        return FSM_REFUSE(x->a, FSM_INVALID, "no operator has asked to remove %s", x->s->name);
    }
    return problem == NULL ? FSM_OK : FSM_REFUSE(x->a, FSM_UNSAFE, "%s: %s", x->s->name, problem);
}

static enum fsm_code leave(const struct change *x)
{
    enum fsm_code code = check_removal(x, x->c->leaving);

    if (code != FSM_OK) return code;
    x->s->leaving = x->c->leaving;
    (void)RECORD(x, server_leaves, x->s->name);
    if ((x->s->leaving & FSM_LEAVE_GONE) != 0) FSM_SAY(x->a, gone_for_good);
    if ((x->s->leaving & FSM_LEAVE_ANYWAY) != 0) FSM_SAY(x->a, leaves_anyway);
    return FSM_OK;
}

static enum fsm_code check_acker(const struct change *x, const struct fsm_reign *reign)
{
    if (!fsm_set_has(reign->ackers, x->server) || x->cluster->durability == DURABILITY_ASYNC) return FSM_OK;
    if ((x->s->leaving & FSM_LEAVE_GONE) == 0) {
        return FSM_REFUSE(x->a, FSM_UNSAFE, "%s may still acknowledge", x->s->name);
    }
    if (fsm_reign_can_spare(x->cluster, reign, x->server)) return FSM_OK;
    return FSM_REFUSE(x->a, FSM_UNSAFE, "no other server acknowledges in place of %s", x->s->name);
}

/* No plan has confirmed that the other ackers have what this one acknowledged. So the proof ends with the same commit
 * (A2, A7), and plan/rules/proof.c makes a new one without it. */
static void release(const struct change *x, struct fsm_reign *reign)
{
    if (!fsm_set_has(reign->ackers, x->server)) return;
    if (reign->lossless) {
        fsm_note_unproven(x->a, x->cluster, reign);
        FSM_SAY(x->a, acker_removed);
    }
    fsm_reign_lose_acker(reign, x->server);
}

static enum fsm_code drop(const struct change *x)
{
    struct fsm_reign *reign = fsm_reign_find(x->cluster, x->cluster->epoch);
    enum fsm_code code = check_removal(x, x->s->leaving);

    MUST(reign != NULL);
    if (code == FSM_OK) code = check_acker(x, reign);
    if (code != FSM_OK) return code;
    release(x, reign);
    fsm_reigns_drop_prepared(x->cluster, x->server);
    fsm_reigns_clear(x->cluster, x->server);
    /* The declaration must stay a valid cluster file. */
    if (x->s->declared == ROLE_MASTER) x->cluster->servers[x->cluster->master].declared = ROLE_MASTER;
    replace_as_source(x, FSM_SOURCE_ACKER);
    (void)RECORD(x, server_removed, x->s->name, x->s->address);
    fsm_server_delete(x->a->state, x->cluster, x->server);
    redeclare(x);
    return FSM_OK;
}

static enum fsm_code drop_sql_node(const struct change *x)
{
    enum fsm_code code = check_removal(x, x->s->leaving);

    if (code != FSM_OK) return code;
    if (fsm_sql_node_channel(x->a->state, x->cluster, x->server) != NULL) {
        return FSM_REFUSE(x->a, FSM_UNSAFE, "a channel still uses %s", x->s->name);
    }
    fsm_removed_ids_replace(x->cluster, 0, x->s->server_id);
    (void)RECORD(x, server_removed, x->s->name, x->s->address);
    fsm_server_delete(x->a->state, x->cluster, x->server);
    redeclare(x);
    return FSM_OK;
}

/* SQL nodes are added by the cluster file, so ENROL only cancels a removal. */
static bool is_for_sql_node(const struct change *x)
{
    if (x->c->act == SERVER_ACT_MOVE) return x->cluster->flavour == FLAVOUR_NDB;
    if (!fsm_sql_nodes_may_depart(x->a->state, x->cluster) || x->c->act == SERVER_ACT_RENAME) return false;
    return x->c->to[0] == '\0' && x->c->server_id == 0;
}

enum fsm_code fsm_apply_server_change(struct fsm_apply *a)
{
    const struct fsm_cmd_server_change *c = &a->command->u.server_change;
    struct change x = {.a = a, .c = c, .cluster = fsm_apply_cluster(a, c->cluster)};

    if (x.cluster == NULL) return FSM_NOT_FOUND;
    if (x.cluster->plan != 0) return fsm_refuse_busy(a, x.cluster);
    if (x.cluster->epoch == 0 && !is_for_sql_node(&x)) {
        return FSM_REFUSE(a, FSM_INVALID, "%s is not registered yet, and regent status says why. If its file is wrong, "
                                          "correct it, then regent cluster remove and regent cluster add", c->cluster);
    }
    x.server = fsm_server_find(x.cluster, c->server);
    if (x.server == FSM_SERVER_NONE) {
        if (c->act == SERVER_ACT_ENROL && c->to[0] != '\0') return add(&x);
        return FSM_REFUSE(a, FSM_NOT_FOUND, "cluster %s has no server \"%s\"%s", c->cluster, c->server,
                          c->act == SERVER_ACT_ENROL ? ": a new one needs its address" : "");
    }
    x.s = &x.cluster->servers[x.server];
    switch (c->act) {
    case SERVER_ACT_ENROL: return enrol(&x);
    case SERVER_ACT_RENAME: return give_name(&x);
    case SERVER_ACT_MOVE: return move(&x);
    case SERVER_ACT_LEAVE: return leave(&x);
    case SERVER_ACT_DROP: return x.cluster->flavour == FLAVOUR_NDB ? drop_sql_node(&x) : drop(&x);
    case fsm_server_act_none:
    case fsm_server_act_count: break;
    }
    return FSM_REFUSE(a, FSM_INVALID, "no such change of a server");
}
