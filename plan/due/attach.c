/* When a plan ATTACH is due, and for which servers. Its steps are in plan/ackers/kind_attach.c. PURE. */
#include "fsm/job.h"
#include "fsm/kind.h"
#include "fsm/words.h"
#include "lib/base/mark.h"
#include "lib/base/mutant.h"
#include "model/passing.h"
#include "plan/doubt.h"
#include "plan/due/neutralise.h"
#include "plan/due/protect.h"
#include "plan/due/repair.h"
#include "plan/evidence.h"
#include "plan/rules/ackers.h"
#include "plan/rules/ahead.h"
#include "plan/rules/choose.h"
#include "plan/rules/stopped.h"
#include "plan/series.h"
#include "plan/zones.h"

enum {
    RETRY_MS = 1000,  /* First pause for a replica that did not attach. */
    RETURN_MS = 5000, /* First pause between two returns of a declared backup. */
};

static bool is_async(const struct work *w)
{
    return w->cluster->durability == DURABILITY_ASYNC;
}

/* A reign without an acker gets one by PROTECT. */
static bool may_change(const struct work *w)
{
    return w->in->state->version >= 2 && follow_has_master(w) && (is_async(w) || work_reign(w)->k > 0);
}

/* The channel of a replica that follows the backup, as declared; it may have lost that source just now. */
static const struct view_channel *channel_from_backup(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    const struct view_channel *ch = evidence_feed(w->cluster, f);
    if (ch == NULL || ch == evidence_channel_from(w->cluster, f, w->cluster->master)) return NULL;
    bool is_running = evidence_reached(w->cluster, w->in->view, server) && ch->io != VIEW_IO_NO;
    return is_running && f->channels_n == 1 && ch->gtid ? ch : NULL;
}

/* The applier may lag: a commit waits for the receiver only. */
bool attach_is_fit(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    const struct view_channel *ch = repair_receiver(w, server);
    if (ch == NULL) ch = channel_from_backup(w, server);
    if (ch == NULL || !ch->applier) return false;
    if (fsm_server_steps_down(&w->cluster->servers[server])) return false; /* It is about to leave. */
    if (ackers_must_leave_for_rebuild(w, server) || attach_is_barred(w, server)) return false;
    if (repair_is_lost(w, server)) { /* Only this leader reaches it, so no other could revoke it. */
        MARK(attach_needs_other_managers);
        return false;
    }
    if (repair_is_cut_off(w, server)) { /* Commits would wait for the attempt, and it would stay in A. */
        MARK(attach_passes_over_cut_off);
        return false;
    }
    if (evidence_lacks_plugin(w->cluster, f)) return false;
    /* A10: a restart would lose what it acknowledged. */
    if (!ackers_keeps_relay_log(w, f) && !is_async(w)) return false;
    if (choose_is_errant(w, f->executed) || choose_is_errant(w, f->binlog)) return false;
    if (ahead_of_master(w, server)) return false; /* It would acknowledge transactions that it skips. */
    return !fsm_set_has(choose_given_up(w), server); /* It may have the last copy of an earlier reign's writes. */
}

/* After an attach that failed late, the backup may have left A again as one acker too many. */
static bool is_backup_unlisted(const struct work *w)
{
    return !is_async(w) && !fsm_set_has(work_reign(w)->ackers, w->cluster->backup);
}

bool attach_is_refused(const struct work *w, uint8_t server)
{
    return evidence_self(w->in->view, server)->refuses_control;
}

bool attach_is_barred(const struct work *w, uint8_t server)
{
    if (fsm_set_has(work_reign(w)->ackers, server)) return false; /* It is in A already. */
    return attach_is_refused(w, server) && fsm_durability_now(w->cluster) != DURABILITY_LOSSLESS;
}

/* The best replica of 'among' to become the backup; FSM_SERVER_NONE: none can. */
static uint8_t choose_backup(const struct work *w, fsm_set among)
{
    fsm_set except = ~among | (is_backup_unlisted(w) ? 0 : fsm_set_one(w->cluster->backup)), copying = 0;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (fsm_set_has(except, i)) continue;
        if (!attach_is_fit(w, i) || repair_pauses(w, PLAN_ATTACH, i, RETRY_MS, true)) except |= FSM_BIT(i);
        const struct fsm_job *job = &w->cluster->servers[i].job;
        if (fsm_job_runs(job) && (job->kind == JOB_DONATE || job->kind == JOB_BACKUP)) copying |= FSM_BIT(i);
    }
    /* One that refuses the control account could join A and never leave it. But an open session may still work. */
    fsm_set refusing = work_select(w, ~except, attach_is_refused);
    bool do_commits_wait = w->update != NULL && w->update->diagnosis.row == DIAGNOSIS_BLOCKED;
    bool is_needed = do_commits_wait && choose_acker(w, w->cluster->master, except | refusing) == FSM_SERVER_NONE;
    if (!is_needed) except |= refusing;
    uint8_t idle = choose_acker(w, w->cluster->master, except | copying); /* A copy is given up, or slows it. */
    fsm_set allowed = zones_allowed_ackers(w->cluster, w->cluster->master);
    if (fsm_set_has(allowed, idle)) return idle;
    uint8_t any = choose_acker(w, w->cluster->master, except);
    return idle == FSM_SERVER_NONE || fsm_set_has(allowed, any) ? any : idle;
}

bool attach_has_successor(const struct work *w, uint8_t server)
{
    fsm_set except = ~work_select(w, ~FSM_BIT(server), attach_is_fit);
    except |= work_select(w, ~except, attach_is_refused); /* It is attached only when commits wait. */
    const struct fsm_reign *reign = fsm_reign_current(w->cluster);
    for (unsigned n = 1; reign != NULL && n < reign->k; n++) {
        except |= fsm_set_one(choose_acker(w, w->cluster->master, except));
    }
    return choose_acker(w, w->cluster->master, except) != FSM_SERVER_NONE;
}

uint8_t attach_find_successor(const struct work *w, uint8_t server)
{
    fsm_set listed = work_reign(w)->ackers, others = ~FSM_BIT(server);
    uint8_t next = ackers_are_several(w) ? FSM_SERVER_NONE : choose_backup(w, listed & others);
    return next != FSM_SERVER_NONE ? next : choose_backup(w, ~listed & others);
}

/* True when the master refuses it, and no plan will change that. */
static bool stays_refused(const struct work *w, uint8_t server, const struct view_channel *ch)
{
    if (!passing_source_refuses(ch->io_errno)) return false;
    if (follow_tries_again(w, server) || neutralise_spares(w, server)) return false;
    MARK(attach_replaces_refused);
    return true;
}

/* No waiting commit shows that on an idle master, or while the former backup still acknowledges. A receiver that was
 * restarted, or has failed otherwise, is left to plan FOLLOW. */
static bool has_stopped_receiving(const struct work *w, uint8_t backup)
{
    enum { RECONNECT_MS = 5000 };
    const struct view_facts *f = facts_of(w, backup);
    const struct view_channel *ch = evidence_channel_from(w->cluster, f, w->cluster->master);
    if (ch == NULL || !work_reads(w, backup) || !work_is_read_since(w, backup)) return false;
    if (ch->io == VIEW_IO_NO) {
        return w->cluster->servers[backup].stopped != fsm_thread_none || stays_refused(w, backup, ch);
    }
    if (ch->io == VIEW_IO_YES || ch->idle_ms < (int64_t)w->cluster->timeout_ms + RECONNECT_MS) return false;
    if (facts_of(w, w->cluster->master)->wait_sessions == 0) MARK(attach_replaces_on_idle_master);
    return true;
}

static bool is_backup_lost(const struct work *w)
{
    uint8_t backup = w->cluster->backup;
    if (backup == FSM_SERVER_NONE || w->cluster->servers[backup].state != SERVER_MEMBER) return true;
    if (fsm_server_steps_down(&w->cluster->servers[backup])) return true;
    if (ackers_must_leave_for_rebuild(w, backup)) return true;
    if (repair_is_lost(w, backup) || is_backup_unlisted(w)) return true;
    if (stopped_applier_by_hand(w, backup) && work_is_read_since(w, backup)) return true;
    if (ackers_are_several(w) && fsm_set_has(ackers_working(w), backup)) return false;
    if (is_async(w)) return false;
    if (w->update->diagnosis.row == DIAGNOSIS_OK) return has_stopped_receiving(w, backup);
    return degrade_is_hopeless(w) && work_is_read_since(w, w->cluster->master);
}

/* A prefer-lossless cluster lets its clients wait for one attempt, not for one with each replica. */
static bool has_had_its_attempt(const struct work *w)
{
    const struct fsm_plan *last = work_newest_ended(w, PLAN_ATTACH);
    if (fsm_durability_now(w->cluster) != DURABILITY_PREFER_LOSSLESS || last == NULL) return false;
    int64_t stalled_ms = facts_of(w, w->cluster->master)->stalled_ms;
    return degrade_is_due(w) && work_since_ms(w, last) < stalled_ms;
}

/* With allow_unfenced the operator prefers a failover to a proof. A proof that rests on a lost acker would prevent one,
 * so such a cluster degrades instead, and PROTECT attaches the replica. */
static bool would_block_failover(const struct work *w)
{
    if (!w->cluster->allow_unfenced || is_async(w) || is_backup_unlisted(w)) return false;
    if (work_reign(w)->k > 1) return false; /* The others prove it. */
    return !detach_is_possible(w, w->cluster->backup);
}

static uint8_t choose_replacement(const struct work *w)
{
    if (MUTANT(never_replaces) || !may_change(w) || !is_backup_lost(w) || has_had_its_attempt(w)) {
        return FSM_SERVER_NONE;
    }
    if (would_block_failover(w)) return FSM_SERVER_NONE;
    if (ackers_are_several(w)) {
        uint8_t working = choose_backup(w, ackers_working(w));
        return working != FSM_SERVER_NONE ? working : choose_backup(w, ~work_reign(w)->ackers);
    }
    /* A failover needs every member of A, so A grows only when it must. */
    uint8_t listed = choose_backup(w, work_reign(w)->ackers);
    return listed != FSM_SERVER_NONE ? listed : choose_backup(w, ~(fsm_set)0);
}

static bool is_untried(const struct work *w, uint8_t server)
{
    return evidence_is_untried(evidence_self(w->in->view, server));
}

/* What it acknowledges stays in its relay log, from which a failover cannot fetch it. */
static bool is_broken(const struct work *w, uint8_t server)
{
    const struct view_channel *ch = repair_receiver(w, server);
    if (ch == NULL || passing_applier_problem(facts_of(w, server), ch) == NULL) return false;
    return !neutralise_spares(w, server); /* That cures it in its place. */
}

fsm_set attach_sound_ackers(const struct work *w)
{
    fsm_set working = ackers_working(w);
    return working & ~work_select(w, working, is_broken);
}

/* A replica to join A while fewer than 'wanted' ackers work. Members of A are brought back by plans FOLLOW. */
static uint8_t choose_further(const struct work *w, unsigned wanted)
{
    if (fsm_set_count(attach_sound_ackers(w)) >= wanted) return FSM_SERVER_NONE;
    if (work_select(w, work_reign(w)->ackers, is_untried) != 0) return FSM_SERVER_NONE; /* It may work, too. */
    if (evidence_has_older(w->cluster, w->in->view, work_ended_ms(w))) return FSM_SERVER_NONE;
    return choose_backup(w, ~work_reign(w)->ackers);
}

static uint8_t choose_awaited(const struct work *w)
{
    if (w->cluster->acks_n < 2 || w->update->diagnosis.row != DIAGNOSIS_BLOCKED || !may_change(w)) {
        return FSM_SERVER_NONE;
    }
    return has_had_its_attempt(w) ? FSM_SERVER_NONE : choose_further(w, work_reign(w)->k);
}

bool attach_is_urgent(const struct work *w)
{
    return !w->cluster->paused && (choose_replacement(w) != FSM_SERVER_NONE || choose_awaited(w) != FSM_SERVER_NONE);
}

static void propose(struct work *w, uint8_t server, const char *verdict)
{
    uint8_t backup = w->cluster->backup;
    struct fsm_cmd_plan_begin *b = work_begin(w, PLAN_ATTACH, FSM_SERVER_NONE, w->cluster->master, verdict);
    b->acker = server;
    struct text evidence = TEXT_ON(b->evidence);
    if (backup != FSM_SERVER_NONE) {
        text_addf(&evidence, "%s: the backup master, %s\n", work_name(w, backup),
                  view_outcome_text(evidence_self(w->in->view, backup)->outcome));
    }
    text_addf(&evidence, "%s: has received %s\n%s: %s, at %s, %u commits wait\n", work_name(w, server),
              choose_received(w, server), work_name(w, b->to), work_master_mode(w), facts_of(w, b->to)->binlog,
              facts_of(w, b->to)->wait_sessions);
    WORK_WHY(w, "%s is to be the backup master (%s)", work_name(w, server), words_cause(verdict));
}

static bool propose_further(struct work *w, uint8_t server)
{
    if (server == FSM_SERVER_NONE) return false;
    propose(w, server, FSM_ACKER_JOINS);
    WORK_WHY(w, "%s is to be a further semi-sync replica", work_name(w, server));
    return true;
}

/* A replica in another zone joins A, so that DETACH can take a misplaced acker out. */
static uint8_t choose_for_misplaced(const struct work *w)
{
    fsm_set listed = work_reign(w)->ackers;
    if (ackers_misplaced(w) == 0 || fsm_set_count(ackers_working(w)) > ackers_wanted(w)) return FSM_SERVER_NONE;
    if (evidence_has_older(w->cluster, w->in->view, work_ended_ms(w))) return FSM_SERVER_NONE;
    fsm_set allowed = zones_allowed_ackers(w->cluster, w->cluster->master);
    return choose_backup(w, work_select(w, allowed & ~listed, repair_is_current));
}

bool attach_begin_further(struct work *w)
{
    if (w->cluster->acks_n < 2 || !may_change(w)) return false;
    return propose_further(w, choose_further(w, ackers_wanted(w))) || propose_further(w, choose_for_misplaced(w));
}

bool attach_begin_urgent(struct work *w)
{
    if (propose_further(w, choose_awaited(w))) return true;
    uint8_t server = choose_replacement(w);
    if (server == FSM_SERVER_NONE) return false;
    MARK(attach_replaces);
    uint8_t backup = w->cluster->backup;
    bool leaves = backup != FSM_SERVER_NONE && fsm_server_steps_down(&w->cluster->servers[backup]);
    bool is_stopped = backup != FSM_SERVER_NONE && stopped_applier_by_hand(w, backup);
    propose(w, server, leaves ? "backup-leaves" : is_stopped ? "backup-stopped" : "backup-lost");
    return true;
}

/* After a failover the declared master stands in for the declared backup; it becomes master by a command only. */
static int claim_of(const struct work *w, uint8_t server)
{
    enum fsm_role declared = w->cluster->servers[server].declared;
    return declared == ROLE_BACKUP ? 2 : declared == ROLE_MASTER;
}

/* False when it is older than the master, or when a failover would pass it over for an older replica. One in another
 * region does not count: each commit would wait for it. */
static bool has_fitting_series(const struct work *w, uint8_t server)
{
    const struct view *view = w->in->view;
    uint8_t master = w->cluster->master;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!series_is_older(view, i, server) || series_is_older(view, i, master)) continue;
        if (choose_problem(w, i) == NULL && !evidence_are_apart(view, master, i)) return false;
    }
    return !series_is_older(view, server, master);
}

/* True when `ackers_in` wants 'server' in place of 'other', and its version lets it follow the master. */
static bool has_better_zone(const struct work *w, uint8_t server, uint8_t other)
{
    fsm_set allowed = zones_allowed_ackers(w->cluster, w->cluster->master);
    if (!fsm_set_has(allowed, server) || fsm_set_has(allowed, other)) return false;
    return !series_is_older(w->in->view, server, w->cluster->master);
}

bool attach_has_claim(const struct work *w, uint8_t server, uint8_t other)
{
    if (has_better_zone(w, server, other)) return true;
    if (has_better_zone(w, other, server)) return false;
    bool fits = has_fitting_series(w, server);
    if (fits != has_fitting_series(w, other)) return fits;
    return claim_of(w, server) > claim_of(w, other);
}

static bool may_return(const struct work *w, uint8_t server)
{
    const struct fsm_doubt *doubt = &w->cluster->servers[server].doubt;
    if (!repair_is_current(w, server) || choose_fitness_problem(w, server) != NULL) return false;
    /* A copy that is still compared may be promoted, but does not displace a backup that is in no doubt. */
    if (fsm_doubt_next_check(doubt) == CHECK_ALL && doubt_problem(w, w->cluster->backup) == NULL) return false;
    return !repair_pauses(w, PLAN_ATTACH, server, RETURN_MS, false) && choose_backup(w, FSM_BIT(server)) == server;
}

static const char *find_verdict(const struct work *w, uint8_t next, uint8_t backup)
{
    if (!attach_has_claim(w, next, backup)) return is_broken(w, backup) ? "backup-broken" : "backup-in-doubt";
    if (has_better_zone(w, next, backup)) return "backup-zone";
    return claim_of(w, next) > claim_of(w, backup) ? "backup-returns" : "backup-version";
}

/* `promote` decides between two that could replace the backup. It is no reason to replace one. */
static bool wins_tie(const struct work *w, uint8_t server, uint8_t other)
{
    if (other == w->cluster->backup || !zones_is_preferred(w->cluster, server, other)) return false;
    return !attach_has_claim(w, other, server);
}

/* The plan may end a backup that has run for hours. A preference is not worth that; the rule of zones is. */
static bool waits_for_its_backup(const struct work *w, uint8_t server)
{
    const struct fsm_job *job = &w->cluster->servers[server].job;
    return fsm_job_runs(job) && job->kind == JOB_BACKUP && !has_better_zone(w, server, w->cluster->backup);
}

bool attach_begin_declared(struct work *w)
{
    uint8_t backup = w->cluster->backup, best = backup;
    if (!may_change(w) || backup == FSM_SERVER_NONE || w->update->diagnosis.row != DIAGNOSIS_OK) return false;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        bool is_sounder = doubt_problem(w, best) != NULL || is_broken(w, best); /* may_return() takes neither. */
        if (i == w->cluster->master || i == best) continue;
        if (!is_sounder && !attach_has_claim(w, i, best) && !wins_tie(w, i, best)) continue;
        if (!is_sounder && waits_for_its_backup(w, i)) continue;
        if (repair_receiver(w, i) != NULL) work_look_again(w); /* No event reports that it has caught up. */
        if (may_return(w, i)) best = i;
    }
    if (best == backup) return false;
    MARK(attach_returns);
    propose(w, best, find_verdict(w, best, backup));
    return true;
}
