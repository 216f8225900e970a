/* An operator's failover: checked like the leader's own, and described before it begins (--dry-run). PURE. */
#include <string.h>

#include "fsm/fencing.h"
#include "lib/base/mark.h"
#include "plan/dry_run.h"
#include "plan/evidence.h"
#include "plan/failover/failover.h"
#include "plan/promoted.h"
#include "plan/restarted.h"
#include "plan/rules/ackers.h"
#include "plan/rules/choose.h"
#include "plan/rules/stopped.h"
#include "plan/rules/work.h"
#include "plan/series.h"
#include "plan/stop_device.h"
#include "plan/verify.h"
#include "plan/zones.h"

struct failover_request {
    uint8_t to;
    uint8_t acker;
    fsm_set partners;
    bool accept_loss;
    bool is_proven;
    char missing[FSM_TEXT_SIZE]; /* The missing proof. */
};

static enum fsm_code refuse(struct text *dry, enum fsm_code code)
{
    text_addf(dry, "\n" DRY_REFUSED "%s\n", code == FSM_UNSAFE ? "by a safety rule" : fsm_code_text(code));
    return code;
}

enum fsm_code operator_check_cluster(const struct work *w, struct text *dry)
{
    const struct fsm_cluster *c = w->cluster;
    if (!c->used) {
        text_add(dry, "no such cluster");
        return refuse(dry, FSM_NOT_FOUND);
    }
    if (c->epoch == 0 || c->master >= c->servers_n) {
        text_addf(dry, "%s is not registered yet: see regent explain %s", c->name, c->name);
        return refuse(dry, FSM_INVALID);
    }
    if (c->plan != 0) {
        MARK(operator_busy);
        text_addf(dry, "plan %llu runs on %s: wait until it ends (regent plan show %llu)",
                  (unsigned long long)c->plan, c->name, (unsigned long long)c->plan);
        return refuse(dry, FSM_BUSY);
    }
    return FSM_OK;
}

/* Its applier would wait for an acknowledgement that no acker sends any more, and then it cannot be closed. The newest
 * reading counts, as in status: the leader's own may be from before the master began to replicate. */
static enum fsm_code check_master(const struct work *w, struct text *dry)
{
    const struct view_observation *o = evidence_best(w->cluster, w->in->view, w->cluster->master);
    const char *problem = o != NULL ? diagnose_circle(&o->facts) : NULL;
    if (problem == NULL) return FSM_OK;
    MARK(operator_circle);
    text_addf(dry, "%s %s", work_name(w, w->cluster->master), problem);
    return refuse(dry, FSM_UNSAFE);
}

static enum fsm_code check_candidate(const struct work *w, struct failover_request *request, struct text *dry)
{
    if (request->to != FSM_SERVER_NONE) {
        const char *problem = choose_problem_of_named(w, request->to, request->accept_loss);
        if (problem == NULL) return FSM_OK;
        MARK(operator_candidate_unfit);
        text_addf(dry, "%s cannot be promoted: %s", work_name(w, request->to), problem);
        return refuse(dry, FSM_UNSAFE);
    }
    request->to = choose_candidate(w, w->cluster->backup, choose_reached(w));
    if (request->to != FSM_SERVER_NONE) return FSM_OK;
    MARK(operator_nobody);
    text_add(dry, "no server can be promoted:");
    choose_add_problems(w, FSM_SERVER_NONE, dry);
    return refuse(dry, FSM_UNSAFE);
}

static enum fsm_code check_safety(const struct work *w, struct failover_request *request, struct text *dry)
{
    struct text missing = TEXT_ON(request->missing);
    request->is_proven = choose_is_provable(w, request->to, true, &missing);
    if (!request->is_proven && !request->accept_loss) {
        MARK(operator_unsafe);
        text_addf(dry, "an acknowledged write could be lost: %s", request->missing);
        return refuse(dry, FSM_UNSAFE);
    }
    request->acker = choose_acker(w, request->to, 0);
    request->partners = ackers_choose_partners(w, request->to, request->acker, 0);
    if (ackers_are_too_few(w, request->to, 0)) {
        MARK(operator_no_acker);
        text_addf(dry, "%s could acknowledge for %s, and %s is lossless: bring one back.", ackers_lack(w),
                  work_name(w, request->to), w->cluster->name);
        failover_add_lack(w, request->to, dry);
        return refuse(dry, FSM_UNSAFE);
    }
    return FSM_OK;
}

/* The content of a relay log is not lost until the replication of its server is started. */
static void describe_restarted(const struct work *w, struct text *dry)
{
    fsm_set restarted = 0;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        bool is_member = w->cluster->servers[i].state == SERVER_MEMBER && i != w->cluster->master;
        if (is_member && work_reads(w, i) && restarted_has_forgotten(w, i)) restarted |= FSM_BIT(i);
    }
    if (restarted == 0) return;
    text_add(dry, DRY_STEP(salvage) "the relay logs of restarted servers are executed first, by ");
    work_names(dry, w->cluster, restarted);
    text_add(dry, "\n");
}

static void describe(const struct work *w, const struct failover_request *request, struct text *dry)
{
    const char *from = work_name(w, w->cluster->master), *to = work_name(w, request->to);
    bool is_reached = evidence_reached(w->cluster, w->in->view, w->cluster->master);
    uint64_t epoch = w->cluster->epoch, used = w->cluster->epoch_used;
    text_addf(dry, "%s: %s replaces %s, epoch %llu becomes %llu\n", w->cluster->name, to, from,
              (unsigned long long)epoch, (unsigned long long)(used > epoch ? used : epoch) + 1);
    stopped_add_ackers(w, dry);
    verify_warn_of_promotion(w->cluster, request->to, dry);
    series_warn(w->cluster, w->in->view, request->to, dry);
    zones_warn_of_promotion(w->cluster, request->to, fsm_set_one(request->acker) | request->partners, dry);
    if (is_reached)
        text_addf(dry, DRY_STEP(close) "end all sessions of clients on %s, make it read-only; uncommitted work is "
                       "rolled back, an ALTER TABLE that runs there, too\n", from);
    else text_addf(dry, DRY_STEP(close) "%s cannot be reached, so it is not made read-only%s\n", from,
                   request->is_proven ? "" : "; stop its host first, or it may take writes beside the new master");
    text_add(dry, DRY_STEP(revoke) "stop the IO threads of ");
    work_names(dry, w->cluster, choose_ackers(w->cluster));
    text_add(dry, choose_ackers(w->cluster) != 0 ? " and of all other replicas" : "all replicas");
    text_add(dry, ", read what they received\n");
    describe_restarted(w, dry);
    if (!is_reached && fsm_lease_phase(w->cluster) == LEASE_HELD) {
        text_addf(dry, DRY_STEP(lease) "the lease of %s is not renewed, so its agent ends mysqld; where stopped "
                                       "semi-sync replicas are not enough, the failover waits for its %u ms\n",
                  from, w->cluster->lease.length_ms);
    }
    if (device_is_needed(w->cluster)) {
        text_addf(dry, DRY_STEP(device) "%s POWERS OFF the host of %s, unless that server answers or its process "
                       "has ended\n", w->cluster->servers[w->cluster->master].device, from);
    }
    if (!request->is_proven) text_addf(dry, DRY_LOSS_ACCEPTED "%s\n", request->missing);
    text_addf(dry, DRY_STEP(apply) "%s executes all that was received; it fetches the rest from a server that has it\n",
              to);
    text_addf(dry, DRY_STEP(promote) "%s stops replicating, still read-only\n", to);
    if (fsm_site_stays_closed(w->cluster)) {
        text_addf(dry, DRY_STEP(repoint) "%s stays read-only, and reads the primary site; the others follow it\n", to);
        return;
    }
    if (request->partners != 0) {
        text_add(dry, DRY_STEP(establish));
        work_names(dry, w->cluster, fsm_set_one(request->acker) | request->partners);
        text_addf(dry, " follow %s and acknowledge; a test write is committed\n", to);
    } else if (request->acker != FSM_SERVER_NONE) {
        text_addf(dry, DRY_STEP(establish) "%s follows %s and acknowledges; a test write is committed\n",
                  work_name(w, request->acker), to);
    } else {
        text_addf(dry, DRY_STEP(establish) "no replica can acknowledge for %s: its writes are not protected\n", to);
    }
    text_addf(dry, DRY_STEP(open) "%s accepts writes\n", to);
    text_addf(dry, DRY_STEP(repoint) "the other replicas follow %s, and so does %s if it has nothing that %s lacks\n",
              to, from, to);
}

static void fill(const struct work *w, const struct failover_request *request, struct fsm_command *command)
{
    memset(command, 0, sizeof(*command));
    command->kind = CMD_PLAN_BEGIN;
    command->time = w->in->wall;
    struct fsm_cmd_plan_begin *b = &command->u.plan_begin;
    (void)TEXT_COPY(b->cluster, w->cluster->name);
    b->kind = PLAN_FAILOVER;
    b->epoch = w->cluster->epoch;
    b->from = w->cluster->master;
    b->to = request->to;
    b->acker = request->acker;
    b->partners = request->partners;
    b->accept_loss = request->accept_loss;
    b->by_operator = true;
    (void)TEXT_COPY(b->verdict, "operator");
    struct diagnosis d;
    diagnose(w->cluster, w->in->view, &d);
    struct text evidence = diagnose_begin_evidence(w->in->state, w->cluster, w->in->view, b->evidence);
    stopped_add_ackers(w, &evidence);
    text_add(&evidence, d.evidence);
}

/* R3: out of its ring no failover begins by itself, so neither does that of a restarted master to itself. */
static bool must_continue(const struct work *w)
{
    struct diagnosis d;
    if (w->in->state->version < 3 || w->cluster->ring.absence == fsm_absence_none) return false;
    if (restarted_obstacle(w) == NULL) return false;
    uint8_t other = choose_candidate(w, w->cluster->backup, choose_reached(w));
    if (other != FSM_SERVER_NONE && !ackers_are_too_few(w, other, 0)) return false;
    diagnose_verdict(w->cluster, w->in->view, &d);
    return reopen_is_possible(w, d.row);
}

static enum fsm_code let_continue(const struct work *w, struct fsm_command *command, struct text *dry)
{
    uint8_t master = w->cluster->master;
    MARK(operator_master_continues);
    fill(w, &(struct failover_request){.to = master, .acker = choose_acker(w, master, choose_given_up(w))}, command);
    text_addf(dry, "%s: no other server can take over, so %s continues as master in a new epoch\n"
                   DRY_STEP(open) "it accepts writes, while it is still out of its ring\n",
              w->cluster->name, work_name(w, master));
    return FSM_OK;
}

enum fsm_code plan_operator_failover(const struct plan_input *input, uint8_t to, bool accept_loss,
                                     struct fsm_command *command, struct text *dry)
{
    MUST(input->cluster < FSM_CLUSTERS_MAX);
    const struct work w = {.in = input, .cluster = &input->state->clusters[input->cluster]};
    struct failover_request request = {.to = to, .acker = FSM_SERVER_NONE, .accept_loss = accept_loss};
    memset(command, 0, sizeof(*command));
    enum fsm_code code = operator_check_cluster(&w, dry);
    if (code == FSM_OK && promoted_refuses(&w, accept_loss, dry)) code = refuse(dry, FSM_UNSAFE);
    if (code == FSM_OK) code = check_master(&w, dry);
    if (code == FSM_OK && to == FSM_SERVER_NONE && must_continue(&w)) return let_continue(&w, command, dry);
    if (code == FSM_OK) code = check_candidate(&w, &request, dry);
    if (code == FSM_OK) code = check_safety(&w, &request, dry);
    if (code != FSM_OK) return code;
    describe(&w, &request, dry);
    fill(&w, &request, command);
    return FSM_OK;
}
