/* Clusters that are only watched: the commands that they refuse, and WATCH. PURE. W1.
 *
 * Such a cluster has no epoch and no members. Its master is the one that the leader has last seen at work. */
#include <string.h>

#include "fsm/internal.h"

/* --- refusals --- */

/* The cluster on whose servers a command may have an effect; "": none. */
static const char *find_subject(const struct fsm_command *c)
{
    switch (c->kind) {
    case CMD_SERVER_STATE: return c->u.server_state.cluster;
    case CMD_SERVER_CHANGE: return c->u.server_change.cluster;
    case CMD_MAINTENANCE: return c->u.maintenance.cluster;
    case CMD_ACK: return c->u.ack.cluster;
    case CMD_JOB: return c->u.job.cluster;
    case CMD_LEASE: return c->u.lease.cluster;
    case CMD_VERIFY: return c->u.verify.cluster;
    case CMD_DOUBT: return c->u.doubt.cluster;
    case CMD_STOPPED: return c->u.stopped.cluster;
    case CMD_ROLL: return c->u.roll.cluster;
    case CMD_OPTIONS: return c->u.options.cluster;
    case CMD_RING: return c->u.ring.cluster;
    case CMD_PLAN_BEGIN: return c->u.plan_begin.cluster;
    case CMD_CLUSTER_PAUSE: return c->u.cluster_pause.cluster;
    case CMD_CLUSTER_CONFIRM: return c->u.cluster_confirm.cluster;
    case CMD_REIGN_PROOF: return c->u.reign_proof.cluster;
    case CMD_CHANNELS:  /* Both ends must be managed. */
    case CMD_PLAN_STEP: /* This and the next two need a running plan. */
    case CMD_PLAN_END:
    case CMD_SALVAGE:
    case CMD_CLUSTER_SET:
    case CMD_CLUSTER_REMOVE:
    case CMD_WATCH:
    case CMD_EVENT:
    case CMD_LIMITS:
    case CMD_MEMBER:
    case CMD_TOKEN:
    case CMD_VERSION:
    case CMD_DIGEST:
    case CMD_RECOVERED:
    case CMD_NONE: break;
    }
    return "";
}

enum fsm_code fsm_watch_check_command(struct fsm_apply *a)
{
    const struct fsm_cluster *cluster = fsm_cluster_find(a->state, find_subject(a->command));

    if (cluster == NULL || !cluster->watch_only) return FSM_OK;
    return FSM_REFUSE(a, FSM_UNSAFE, FSM_ONLY_WATCHED, cluster->name, cluster->name);
}

enum fsm_code fsm_watch_check_spec(struct fsm_apply *a, const struct fsm_cluster_spec *spec)
{
    const struct fsm_cluster *now = fsm_cluster_find(a->state, spec->name);

    if (now != NULL && !now->watch_only && spec->watch_only) {
        return FSM_REFUSE(a, FSM_EXISTS, "%s is managed: to only watch it, regent cluster remove %s first", spec->name,
                          spec->name);
    }
    bool is_watched = now != NULL ? now->watch_only : spec->watch_only;
    if (!is_watched || (spec->flavour != FLAVOUR_NDB && spec->standby_of[0] == '\0')) return FSM_OK;
    return FSM_REFUSE(a, FSM_INVALID, "%s cannot be only watched: that needs a writable master, which neither NDB nor "
                      "a standby site has", spec->name);
}

void fsm_watch_declared(struct fsm_apply *a, struct fsm_cluster *cluster)
{
    for (uint8_t i = 0; i < cluster->servers_n && cluster->watch.baseline.server_id == 0; i++) {
        if (cluster->servers[i].declared == ROLE_MASTER) cluster->master = i;
    }
    fsm_roles_set(cluster);
    cluster->watch.changed = a->index;
}

/* --- incidents --- */

/* A flapping network must not push the failovers out. */
static void drop_one(struct fsm_watch *watch)
{
    struct fsm_opinion *end = watch->opinions + watch->opinions_n, *o = watch->opinions;

    while (o < end && (o->choice != CHOICE_KEEP || !text_equal(o->successor, o->master))) o++;
    if (o == end) o = watch->opinions;
    memmove(o, o + 1, (size_t)(end - o - 1) * sizeof(*o));
    memset(end - 1, 0, sizeof(*o));
    watch->opinions_n--;
}

static void note_opinion(struct fsm_apply *a, struct fsm_cluster *cluster)
{
    const struct fsm_opinion *given = &a->command->u.watch.opinion;
    struct fsm_watch *watch = &cluster->watch;

    if (fsm_open_opinion(watch) == NULL) {
        if (watch->opinions_n == FSM_OPINIONS_MAX) drop_one(watch);
        watch->opinions[watch->opinions_n++].began = given->began;
    }
    struct fsm_opinion *o = &watch->opinions[watch->opinions_n - 1];
    o->decided = given->decided;
    o->choice = given->choice;
    FSM_TEXT_SET(o->master, cluster->servers[cluster->master].name);
    FSM_TEXT_SET(o->verdict, given->verdict);
    FSM_TEXT_SET(o->candidate, given->candidate);
    FSM_TEXT_SET(o->why, given->why);
    if (o->choice == CHOICE_PROMOTE) FSM_RECORD(a, cluster, would_promote, o->candidate, o->master);
    else if (o->choice == CHOICE_REOPEN) FSM_RECORD(a, cluster, would_reopen, o->master);
    else if (o->choice == CHOICE_REFUSE) FSM_RECORD(a, cluster, would_refuse, o->master);
    else FSM_RECORD(a, cluster, would_keep, o->master);
    fsm_say_why(a, o->why);
    fsm_say_evidence(a, a->command->u.watch.evidence);
}

static enum fsm_code judge(struct fsm_apply *a, struct fsm_cluster *cluster)
{
    const struct fsm_opinion *open = fsm_open_opinion(&cluster->watch);

    if (a->command->u.watch.opinion.choice <= (open != NULL ? open->choice : fsm_choice_none)) {
        return FSM_REFUSE(a, FSM_INVALID, "that opinion on %s says nothing new", cluster->name);
    }
    note_opinion(a, cluster);
    return FSM_OK;
}

static enum fsm_code settle(struct fsm_apply *a, struct fsm_cluster *cluster)
{
    const struct fsm_cmd_watch *c = &a->command->u.watch;
    struct fsm_watch *watch = &cluster->watch;
    bool has_backup = c->backup == FSM_SERVER_NONE || (c->backup < cluster->servers_n && c->backup != c->master);

    if (c->master >= cluster->servers_n || !has_backup || c->baseline.server_id == 0 ||
        (c->baseline.ackers & ~fsm_set_all(cluster)) != 0) {
        return FSM_REFUSE(a, FSM_INVALID, "those are no roles of the servers of %s", cluster->name);
    }
    const char *before = cluster->servers[cluster->master].name, *master = cluster->servers[c->master].name;
    if (fsm_open_opinion(watch) == NULL && c->opinion.choice != fsm_choice_none) note_opinion(a, cluster);
    if (fsm_open_opinion(watch) != NULL) {
        watch->opinions[watch->opinions_n - 1].ended = c->opinion.ended;
        FSM_TEXT_SET(watch->opinions[watch->opinions_n - 1].successor, master);
        if (c->master == cluster->master) FSM_RECORD(a, cluster, master_works_again, master);
    }
    if (c->master != cluster->master) FSM_RECORD(a, cluster, master_followed, master, before);
    cluster->master = c->master;
    cluster->backup = c->backup;
    fsm_roles_set(cluster);
    watch->baseline.server_id = c->baseline.server_id; /* One by one: equal states have equal padding. */
    watch->baseline.started_s = c->baseline.started_s;
    watch->baseline.ackers = c->baseline.ackers;
    watch->baseline.replicas = c->baseline.replicas;
    watch->baseline.closed = c->baseline.closed;
    return FSM_OK;
}

/* --- the end of the watch --- */

static void declare_as(struct fsm_cluster *cluster, uint8_t server, enum fsm_role role)
{
    if (server == FSM_SERVER_NONE) return;
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        if (cluster->servers[i].declared == role) cluster->servers[i].declared = cluster->servers[server].declared;
    }
    cluster->servers[server].declared = role;
}

/* It becomes a cluster that was just declared with its present roles, so the usual enrolment follows. */
static enum fsm_code manage(struct fsm_apply *a, struct fsm_cluster *cluster)
{
    if (fsm_open_opinion(&cluster->watch) != NULL) {
        return FSM_REFUSE(a, FSM_UNSAFE, "an incident of %s lasts: wait until it has a master that works",
                          cluster->name);
    }
    declare_as(cluster, cluster->backup, ROLE_BACKUP);
    declare_as(cluster, cluster->master, ROLE_MASTER);
    for (uint8_t i = 0; i < cluster->servers_n; i++) cluster->servers[i].role = cluster->servers[i].declared;
    cluster->master = cluster->backup = FSM_SERVER_NONE;
    cluster->watch_only = false;
    cluster->version = a->index;
    memset(&cluster->watch.baseline, 0, sizeof(cluster->watch.baseline));
    FSM_RECORD(a, cluster, cluster_managed);
    return FSM_OK;
}

enum fsm_code fsm_apply_watch(struct fsm_apply *a)
{
    const struct fsm_cmd_watch *c = &a->command->u.watch;
    struct fsm_cluster *cluster = fsm_apply_cluster(a, c->cluster);
    enum fsm_code code;

    if (cluster == NULL) return FSM_NOT_FOUND;
    if (!cluster->watch_only) return FSM_REFUSE(a, FSM_INVALID, "%s is managed already", cluster->name);
    if (c->changed != cluster->watch.changed) {
        return FSM_REFUSE(a, FSM_STALE, "%s has changed meanwhile: see regent status", cluster->name);
    }
    if (c->act == WATCH_JUDGE) code = judge(a, cluster);
    else if (c->act == WATCH_SETTLE) code = settle(a, cluster);
    else if (c->act == WATCH_MANAGE) code = manage(a, cluster);
    else code = FSM_REFUSE(a, FSM_INVALID, "no such change of a watched cluster");
    if (code == FSM_OK) cluster->watch.changed = a->index;
    return code;
}
