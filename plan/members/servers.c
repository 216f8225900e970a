/* Servers that come and go: servers.h. PURE. A2.
 *
 * Happy path of a removal: plan ATTACH replaces a leaving backup, plan DETACH takes it out of A, plans SHAPE and FOLLOW
 * move its replicas; then it is deleted. It acknowledges until its successor does, so no commit waits.
 * Failure modes: the successor or the server itself is lost on the way: the server stays, and status says why. */
#include "plan/servers.h"

#include "fsm/kind.h"
#include "lib/base/mark.h"
#include "model/advice.h"
#include "plan/due/repair.h"
#include "plan/evidence.h"
#include "plan/members/enrolled.h"
#include "plan/rules/ackers.h"
#include "plan/rules/ahead.h"
#include "plan/rules/filter.h"
#include "plan/rules/ndb.h"
#include "plan/rules/proof.h"
#include "plan/rules/ring.h"

enum {
    SEEMS_AHEAD_MS = 5000, /* So long a request waits for a reading of the master that follows the replica's. */
    LATE_MS = 5000,        /* So long after its last answer a server is waited for: a late probe refuses no command. */
};

static struct work work_of(const struct plan_input *input)
{
    return (struct work){.in = input, .cluster = &input->state->clusters[input->cluster]};
}

static bool is_late(const struct fsm_cluster *cluster, const struct view_observation *o)
{
    if (o->outcome == VIEW_OK) return !evidence_ok(cluster, o);
    return o->outcome == VIEW_TIMED_OUT && o->ok_age_ms >= 0 && o->ok_age_ms < LATE_MS;
}

bool servers_are_read(const struct plan_input *input, uint8_t server, int64_t since_ms)
{
    const struct work w = work_of(input);
    for (uint8_t i = 0; i < w.cluster->servers_n; i++) {
        const struct view_observation *o = evidence_self(input->view, i);
        if (!evidence_is_after(o, since_ms)) return false;
        if (is_late(w.cluster, o)) return false;
    }
    if (traits_of(w.cluster)->has_sql_nodes || server == FSM_SERVER_NONE) return true;
    const struct view_observation *best = evidence_best(w.cluster, input->view, server);
    if (best != NULL && !evidence_is_after(best, since_ms)) return false;
    return since_ms >= SEEMS_AHEAD_MS || !ahead_seems(&w, server) || ahead_of_master(&w, server);
}

/* --- removal --- */

static bool is_acker(const struct work *w, uint8_t server)
{
    const struct fsm_reign *reign = fsm_reign_current(w->cluster);
    return reign != NULL && w->cluster->durability != DURABILITY_ASYNC && fsm_set_has(reign->ackers, server);
}

/* True when commits wait for an acker, and no other backup has taken that over from 'server'. */
static bool is_needed(const struct work *w, uint8_t server)
{
    fsm_set awaited = fsm_reign_awaited(w->cluster, fsm_reign_current(w->cluster));
    uint8_t backup = w->cluster->backup;
    if (!fsm_set_has(awaited, server)) return false;
    if (fsm_set_count(ackers_attached(w) & ~FSM_BIT(server)) < work_reign(w)->k) return true;
    return backup == server || !fsm_set_has(awaited, backup) || !repair_is_attached(w, backup);
}

/* True when any manager gets an answer at its address, unless that comes from another server. */
static bool answers(const struct work *w, uint8_t server)
{
    for (uint8_t m = 0; m < w->in->view->managers_n; m++) {
        const struct view_observation *o = &w->in->view->managers[m].servers[server];
        if (!evidence_heard(w->in->view, m) || o->outcome == VIEW_NONE || !view_outcome_is_alive(o->outcome)) continue;
        if (o->outcome != VIEW_OK || !evidence_is_foreign(w->cluster, server, &o->facts)) return true;
    }
    return false;
}

/* A6: once it is deleted, no later reign of its former master lists it. */
static bool is_stray(const struct work *w, uint8_t server)
{
    return fsm_set_has(fsm_stray_ackers(w->cluster), server);
}

static bool may_keep_flag_unseen(const struct work *w, uint8_t server)
{
    if (evidence_best(w->cluster, w->in->view, server) != NULL) return false;
    return evidence_self(w->in->view, server)->outcome != VIEW_REFUSED; /* It starts with its flag off. */
}

static const char *absence_problem(const struct work *w, uint8_t server, uint32_t leaving)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    if ((leaving & FSM_LEAVE_GONE) != 0) {
        return answers(w, server) ? "it answers, so it is not gone: remove it without --gone" : NULL;
    }
    if (is_acker(w, server) && !work_reads(w, server)) {
        return "it cannot be reached, and may still acknowledge: bring it back (if it will never run again: --gone)";
    }
    if (is_stray(w, server) && may_keep_flag_unseen(w, server)) {
        MARK(removal_refused_for_stray);
        return "it cannot be reached, and may still acknowledge for a former master: bring it back (if it will never "
               "run again: --gone)";
    }
    if (s->state == SERVER_QUARANTINED && s->identity[0] != '\0' &&
        !evidence_reached(w->cluster, w->in->view, server)) {
        return "it cannot be reached, and Regent could not fence it if it came back writable: bring it back (if it "
               "will never run again: --gone)";
    }
    return NULL;
}

/* An obstacle that no plan will clear. */
static const char *removal_problem(const struct work *w, uint8_t server, uint32_t leaving)
{
    if (traits_of(w->cluster)->has_sql_nodes) return ndb_removal_problem(w, server, leaving);
    const char *problem = fsm_removal_problem(w->cluster, server, leaving);
    if (problem == NULL) problem = absence_problem(w, server, leaving);
    if (problem != NULL) return problem;
    if (w->cluster->paused) return "its cluster is paused, so no plan replaces it: regent cluster resume";
    if (!is_needed(w, server) || attach_has_successor(w, server)) return NULL;
    bool may_lower = w->cluster->durability != DURABILITY_LOSSLESS && (leaving & FSM_LEAVE_ANYWAY) != 0;
    if (work_reign(w)->k > 1 && !may_lower) return ACKERS_TOO_FEW_LEFT;
    if (w->cluster->durability == DURABILITY_LOSSLESS) {
        return "no other replica can acknowledge, so all commits would wait: add or repair a replica first";
    }
    if ((leaving & FSM_LEAVE_ANYWAY) != 0) return NULL;
    return "no other replica can acknowledge, so a failover could lose writes: add or repair a replica first (last "
           "resort: --anyway)";
}

/* A channel from a deleted server would count as one from outside of the cluster, which no plan changes. */
static bool has_followers(const struct work *w, uint8_t server)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct view_observation *o = evidence_best(w->cluster, w->in->view, i);
        if (i == server || i == w->cluster->master || w->cluster->servers[i].state != SERVER_MEMBER) continue;
        if (o != NULL && evidence_channel_from(w->cluster, &o->facts, server) != NULL) return true;
    }
    return false;
}

static bool may_have_been_master(const struct work *w, uint8_t server)
{
    FOR_EACH_PLAN(w, p) {
        if (fsm_plan_is_promotion(p) && (p->from == server || p->to == server)) return true;
    }
    return false;
}

/* A replica that is away may also have a part of its tail. After the deletion no plan in the history would show that,
 * and a failover could take the tail for the newest writes (A4). */
static bool may_have_absent_followers(const struct work *w, uint8_t server)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct fsm_server *s = &w->cluster->servers[i];
        const struct view_facts *last = evidence_last_facts(w->in->view, i);
        if (i == server || i == w->cluster->master || s->state != SERVER_MEMBER) continue;
        if (evidence_best(w->cluster, w->in->view, i) != NULL) continue;
        if (s->leaving != 0) continue; /* Else each of the two could wait for the other. */
        if (evidence_channel_from(w->cluster, last, server) != NULL) return true;
        /* The managers may never have read it, or have forgotten that. */
        if (evidence_feed(w->cluster, last) == NULL && may_have_been_master(w, server)) return true;
    }
    return false;
}

/* What the deletion of a leaving server waits for; NULL: nothing. */
static const char *find_wait(const struct work *w, uint8_t server)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    const struct view_observation *o = evidence_best(w->cluster, w->in->view, server);
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (evidence_self(w->in->view, i)->age_ms < 0) return "waiting for the next probe of the servers";
    }
    const char *problem = removal_problem(w, server, s->leaving);
    if (problem != NULL) return problem;
    if (traits_of(w->cluster)->has_sql_nodes) return ndb_departure_wait(w, server);
    if (is_needed(w, server)) return "commits still wait for its acknowledgement";
    if (is_acker(w, server) && (s->leaving & FSM_LEAVE_GONE) == 0) return "it is made unable to acknowledge first";
    if (has_followers(w, server)) return "another server still replicates from it, and must follow the master first";
    if (may_have_absent_followers(w, server)) {
        MARK(removal_waits_for_absent_follower);
        return "a server that cannot be reached may still replicate from it: bring that one back, or remove it too";
    }
    if (o == NULL || s->identity[0] == '\0') return NULL;
    /* A member acknowledges without its row in regent.fence, too. */
    if (!text_equal(o->facts.identity, s->identity) && !repair_lacks_fence(w, server)) return NULL;
    if (!o->facts.read_only) return "it is writable, and is made read-only first";
    bool may_acknowledge_later = is_stray(w, server) && (o->facts.replica_on || o->facts.replica_enabled);
    if (!may_acknowledge_later && !proof_may_acknowledge(w, &o->facts, w->cluster->master)) return NULL;
    return ADVICE_END_ACKS(&o->facts, "its semi-sync flag is on; if that stays so: ", " IO_THREAD");
}

static void propose(struct work *w, uint8_t server, enum fsm_server_act act)
{
    struct fsm_cmd_server_change *c = &work_propose(w, CMD_SERVER_CHANGE)->u.server_change;
    (void)TEXT_COPY(c->cluster, w->cluster->name);
    (void)TEXT_COPY(c->server, work_name(w, server));
    c->act = act;
}

/* Only under an open master: the managers forget their readings with this command, and a failover needs them. */
bool servers_drop(struct work *w)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (w->cluster->servers[i].leaving == 0) continue;
        if ((!traits_of(w->cluster)->has_sql_nodes && !follow_has_master(w)) || find_wait(w, i) != NULL) continue;
        propose(w, i, SERVER_ACT_DROP);
        WORK_WHY(w, "%s is removed", work_name(w, i));
        return true;
    }
    return false;
}

void servers_report_leaving(const struct fsm_state *state, uint8_t cluster, const struct view *view, uint8_t server,
                            struct text *t)
{
    const struct plan_input in = {.state = state, .cluster = cluster, .view = view};
    const struct work w = work_of(&in);
    const char *wait = view != NULL ? find_wait(&w, server) : NULL;
    if (wait == NULL && traits_of(w.cluster)->has_sql_nodes) wait = "that ends when no plan runs";
    text_addf(t, "is being removed (regent server register cancels that); %s",
              wait != NULL ? wait : "that ends when the master is writable and no plan runs");
}

/* --- enrolment --- */

/* A group of version 1 had no other state for a server that waits. One that left data out still lacks that data. */
bool servers_release(struct work *w)
{
    for (uint8_t i = 0; w->in->state->version >= 2 && i < w->cluster->servers_n; i++) {
        const struct fsm_server *s = &w->cluster->servers[i];
        if (s->state != SERVER_QUARANTINED || s->identity[0] != '\0' || s->leaving != 0) continue;
        if (!follow_has_master(w) || filter_problem(w, i) != NULL) continue;
        if (phrase_has(s->reason, PHRASE_leaves_data_out)) continue;
        propose(w, i, SERVER_ACT_ENROL);
        WORK_WHY(w, "%s was only not ready when the cluster was registered: its quarantine ends", s->name);
        return true;
    }
    return false;
}

static const char *enrolment_problem(const struct work *w, uint8_t server, uint32_t *server_id)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    const struct view_facts *f = facts_of(w, server);
    if (traits_of(w->cluster)->has_sql_nodes) return NULL;
    if (s->leaving != 0 || s->identity[0] == '\0' || server == w->cluster->master) return NULL;
    if (!evidence_reached(w->cluster, w->in->view, server)) return "the leader cannot reach it: bring it back first";
    if (text_equal(f->identity, s->identity)) return NULL;
    *server_id = f->server_id;
    const char *problem = filter_distrust(w, server);
    if (problem == NULL) problem = ring_twin_problem(w, f);
    return problem != NULL ? problem : enrolled_problem(w, server, w->cluster->master);
}

const char *servers_judge(const struct plan_input *input, uint8_t server, struct fsm_cmd_server_change *change)
{
    const struct work w = work_of(input);
    if (change->act == SERVER_ACT_ENROL) return enrolment_problem(&w, server, &change->server_id);
    return change->act == SERVER_ACT_LEAVE ? removal_problem(&w, server, change->leaving) : NULL;
}
