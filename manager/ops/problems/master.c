/* What keeps a cluster from taking writes, and the state that this gives it: private.h. */
#include <inttypes.h>

#include "fsm/kind.h"
#include "fsm/restore.h"
#include "fsm/site_move.h"
#include "fsm/words.h"
#include "lib/base/mark.h"
#include "manager/ops/problems/private.h"
#include "model/passing.h"
#include "model/position.h"
#include "plan/backups.h"
#include "plan/broken.h"
#include "plan/channels.h"
#include "plan/evidence.h"
#include "plan/foresee.h"
#include "plan/promoted.h"
#include "plan/restarted.h"
#include "plan/stop_device.h"
#include "plan/unit.h"

enum {
    OVERDUE_MS = 10000, /* A failover that has not begun by then is held up, by a hook for example. */
    SLOW_MS = 5000,     /* One that runs for so long waits for something. */
};

/* The master, or the one declared as such before enrolment. */
static uint8_t master_or_declared(const struct fsm_cluster *cluster)
{
    if (cluster->master != FSM_SERVER_NONE) return cluster->master;
    for (uint8_t i = 0; i < cluster->servers_n; i++)
        if (cluster->servers[i].declared == ROLE_MASTER) return i;
    return FSM_SERVER_NONE;
}

static void add_last_failed(const struct report_cluster *c, struct text *text)
{
    const struct fsm_plan *p = observed_failed_plan(c);
    if (p == NULL) return;
    text_addf(text, "; the last plan (%s %" PRIu64 ") failed: %s", fsm_plan_kind_name(p->kind), p->token,
              p->reason[0] != '\0' ? PHRASE_SHOWN(p->reason) : "no reason was recorded");
}

/* True when the master seems dead but is not replaced, because no follower is left to confirm that it is not just cut
 * off. */
static bool is_given_no_verdict(const struct report_cluster *c)
{
    const struct view_observation *o = observed_best(c->view, c->cluster->master);
    bool is_long = o != NULL && o->failing_ms > 2 * (int64_t)c->cluster->timeout_ms;
    return c->diagnosis->row == DIAGNOSIS_WAITING && is_long && !observed_master_answers(c);
}

/* True when a majority cannot read the master, and a manager that can reads it as closed. */
static bool is_seen_closed(const struct report_cluster *c)
{
    const struct view_observation *o = observed_best(c->view, c->cluster->master);
    enum diagnosis_row row = c->diagnosis->row;
    if (row == DIAGNOSIS_OK || row == DIAGNOSIS_BLOCKED || o == NULL) return false;
    return o->outcome == VIEW_OK && o->facts.set && !evidence_is_serving(c->cluster, &o->facts);
}

/* True when too few managers read the master for a verdict, and one of them sees that its commits wait. */
static bool is_seen_stalled(const struct report_cluster *c)
{
    const struct view_facts *f = report_facts(c->view, c->cluster->master);
    if (!observed_is(c, DIAGNOSIS_MINORITY) && !observed_is(c, DIAGNOSIS_RECEIVERS_ALIVE)) return false;
    return f != NULL && f->source_enabled && f->wait_sessions > 0 && f->stalled_ms >= c->cluster->timeout_ms;
}

static void find_unaided_stall(const struct report_cluster *c, struct problem *p, struct text *detail)
{
    MARK(status_stall_seen_by_few);
    text_addf(detail, "commits on %s wait for an acknowledgement, and too few managers reach it", p->subject);
    problem_is(p, PROBLEM_STALLED, "Commits on %s wait for an acknowledgement.", p->subject);
    problem_doing(p, "Regent cannot help them until a majority of the managers reaches it.");
    problem_refer(p, "See which managers and replicas reach it, and check the network.", c->cluster);
}

static void add_silent(const struct report_cluster *c, struct text *text)
{
    char buffer[REPORT_TEXT_SIZE];
    struct text why = TEXT_ON(buffer);
    if (device_is_needed(c->cluster)) (void)device_add_obstacle(c->cluster, c->view, &why);
    else plan_report_silent(c->cluster, &why);
    if (why.len > 0) text_addf(text, "; %s", buffer);
}

/* Names the first server that cannot be read: the enrolment waits for it. */
static void add_unread(const struct report_cluster *c, struct text *text)
{
    for (uint8_t i = 0; i < c->cluster->servers_n; i++) {
        char buffer[REPORT_TEXT_SIZE];
        struct text why = TEXT_ON(buffer);
        struct problem its;
        if (observed_best(c->view, i) == NULL || report_facts(c->view, i) != NULL) continue;
        problem_clear(&its, c->cluster->servers[i].name);
        (void)problem_of_unread(c, i, &its, &why);
        text_addf(text, "; %s: %s", its.subject, buffer);
        return;
    }
}

/* Replaces the next step when no server can be read, and a standby site or the store has the data. */
static void advise_other_copy(const struct report_cluster *c, struct problem *p)
{
    if (c->input == NULL || c->view == NULL || fsm_site_is_standby(c->cluster)) return;
    for (uint8_t i = 0; i < c->cluster->servers_n; i++) {
        if (report_facts(c->view, i) != NULL) return;
    }
    const struct fsm_cluster *standby = fsm_site_next_standby(c->state, c->cluster, NULL);
    if (standby != NULL && standby->epoch != 0) { /* It is newer than the store, and a restore would empty it. */
        problem_next(p, "Bring the servers back. If you cannot, see what a site failover would lose.");
        TEXT_FORMAT(p->command, "regent site failover --to %s --dry-run", standby->name);
        return;
    }
    const struct host_archive *archive = backups_archive(c->input);
    if (archive == NULL || archive->backed_up.us == 0) return;
    problem_next(p, "Bring the servers back. Only if all have lost their data, see what the store can restore.");
    TEXT_FORMAT(p->command, "regent restore %s --dry-run", c->cluster->name);
}

static void find_unregistered(const struct report_cluster *c, struct problem *p, struct text *detail)
{
    text_add(detail, "not registered yet: ");
    size_t begun = detail->len;
    struct plan_input alone = {.state = c->state, .cluster = fsm_cluster_index(c->state, c->cluster), .view = c->view};
    plan_report_unenrolled(c->input != NULL ? c->input : &alone, detail);
    bool is_refused = detail->len > begun;
    if (!is_refused) text_add(detail, "its servers are being examined, and there is no failover");
    begun = detail->len;
    add_unread(c, detail);
    add_last_failed(c, detail);
    problem_is(p, PROBLEM_NOT_REGISTERED, "The cluster is %s.", detail->base);
    problem_doing(p, "Regent registers it as soon as its servers are ready.");
    if (is_refused || detail->len > begun) problem_next(p, "Correct that.");
    advise_other_copy(c, p);
}

static bool is_failover_near(const struct report_cluster *c)
{
    const struct view_observation *o = observed_best(c->view, c->cluster->master);
    if (c->foresight == NULL || !c->foresight->is_possible || observed_failed_plan(c) != NULL) return false;
    return o == NULL || o->failing_ms < OVERDUE_MS + (int64_t)c->cluster->timeout_ms;
}

void problem_add_failover_obstacle(const struct report_cluster *c, struct text *t)
{
    const struct fsm_reign *reign = fsm_reign_current(c->cluster);
    const struct fsm_plan *failed = observed_failed_plan(c);
    if (c->foresight != NULL && c->foresight->brief != NULL) text_addf(t, ": %s", c->foresight->brief);
    else if (failed != NULL && failed->kind == PLAN_FAILOVER) text_add(t, ": its last attempt has failed");
    else if (observed_is(c, DIAGNOSIS_WAITING)) text_add(t, ": no replica confirms the master's death");
    for (uint8_t i = 0; reign != NULL && i < c->cluster->servers_n; i++) {
        if (!fsm_set_has(reign->ackers, i) || report_facts(c->view, i) != NULL) continue;
        text_addf(t, " (the semi-sync replica %s cannot be read)", name_of(c->cluster, i));
        return;
    }
}

static bool advise_vetoed(const struct report_cluster *c, struct problem *p)
{
    if (c->foresight == NULL || !c->foresight->is_possible) return false;
    const struct fsm_event *veto = observed_since_failure(c, c->cluster->master, "hook.veto", "point", "pre-failover");
    const struct fsm_plan *failed = observed_failed_plan(c);
    if (veto == NULL || (failed != NULL && failed->started.us > veto->time.us)) return false;
    problem_doing(p, "Regent could fail over, but %s.", PHRASE_SHOWN(veto->text));
    problem_refer(p, "Bring the master back, or remove the reason for the veto.", c->cluster);
    return true;
}

/* No start brings such a master back. */
static void advise_on_empty_master(const struct report_cluster *c, struct problem *p)
{
    char next[sizeof p->next];
    struct text t = TEXT_ON(next);
    if (!observed_has_agent(c, c->cluster->master)) return;
    if (!c->input->hosts[c->cluster->master]->report.gauges.is_empty) return;
    text_add(&t, "Its data directory is empty: check that its disk is mounted. If its data is lost, read what blocks "
                 "the failover.");
    if (fsm_has_store(c->cluster) && !fsm_site_is_in_set(c->cluster)) {
        text_addf(&t, " Only if no replica can take over, see regent restore %s --dry-run.", c->cluster->name);
    }
    problem_refer(p, next, c->cluster);
}

static void find_down(const struct report_cluster *c, struct problem *p)
{
    char buffer[FSM_TEXT_SIZE];
    struct text obstacle = TEXT_ON(buffer);
    problem_is(p, PROBLEM_MASTER_DOWN, "The master %s is down, so the cluster takes no writes.", p->subject);
    if (problem_advise_braked(c, p) || advise_vetoed(c, p)) return;
    if (is_failover_near(c)) {
        problem_doing(p, "Regent fails over to %s.", name_of(c->cluster, c->foresight->to));
        return;
    }
    problem_add_failover_obstacle(c, &obstacle);
    problem_doing(p, "Regent fails over as soon as that is safe, but cannot now%s.", buffer);
    problem_refer(p, "Bring the master back: that loses nothing. If you cannot, read what blocks the failover.",
                  c->cluster);
    advise_on_empty_master(c, p);
    advise_other_copy(c, p);
}

/* A replica that the master refuses, and that has more than it. A clock that is set back can hide a restart. */
static uint8_t find_replica_ahead(const struct report_cluster *c)
{
    const struct fsm_cluster *cluster = c->cluster;
    const struct view_facts *master = report_facts(c->view, cluster->master);
    for (uint8_t i = 0; master != NULL && i < cluster->servers_n; i++) {
        const struct view_facts *f = report_facts(c->view, i);
        const struct view_channel *ch = f != NULL ? evidence_channel_from(cluster, f, cluster->master) : NULL;
        if (ch == NULL || cluster->servers[i].state != SERVER_MEMBER || !passing_source_refuses(ch->io_errno)) continue;
        if (!position_contains(cluster->flavour, master->binlog, ch->received)) return i;
        if (!position_contains(cluster->flavour, master->binlog, f->executed)) return i;
    }
    return FSM_SERVER_NONE;
}

static void find_read_only(const struct report_cluster *c, struct problem *p)
{
    problem_is(p, PROBLEM_MASTER_READ_ONLY, "The master %s is read-only, so the cluster takes no writes.", p->subject);
    uint8_t ahead = observed_is(c, DIAGNOSIS_CLOSED) ? find_replica_ahead(c) : FSM_SERVER_NONE;
    if (ahead != FSM_SERVER_NONE) {
        MARK(report_closed_master_is_behind);
        problem_doing(p, "Regent has seen no restart, and leaves it so. But it lacks transactions that %s has.",
                      name_of(c->cluster, ahead));
        problem_next(p, "Do not make it writable: that may lose them. See whether a failover is possible.");
        TEXT_FORMAT(p->command, "regent failover %s --dry-run", c->cluster->name);
        return;
    }
    if (observed_is(c, DIAGNOSIS_CLOSED)) {
        problem_doing(p, "Regent leaves it so: it was made read-only by hand.");
        problem_next(p, "When the reason for that is over, make %s writable.", p->subject);
        (void)TEXT_COPY(p->command, "SET GLOBAL read_only = 0;");
        return;
    }
    /* After a restart it may lack transactions that a replica has. */
    problem_doing(p, "Regent makes it writable or replaces it as soon as that is safe.");
    problem_refer(p, "Do not make it writable by hand. If this lasts, read what Regent waits for.", c->cluster);
}

static void add_diagnosis(const struct report_cluster *c, bool is_closed, struct text *text)
{
    const struct fsm_cluster *cluster = c->cluster;
    enum diagnosis_row row = c->diagnosis->row;
    text_addf(text, "%s: %s", name_of(cluster, cluster->master), diagnosis_text(row));
    if (row == DIAGNOSIS_CLOSED && find_replica_ahead(c) != FSM_SERVER_NONE) {
        text_addf(text, "; it lacks transactions of a replica, so do not make it writable: see regent failover %s "
                        "--dry-run", cluster->name);
    } else if (row == DIAGNOSIS_CLOSED) {
        text_addf(text, "; it stays so until %s", c->diagnosis->change);
    }
    if (row == DIAGNOSIS_RESTARTED) restarted_report(c->state, fsm_cluster_index(c->state, cluster), c->view, text);
    if (row == DIAGNOSIS_SILENT) add_silent(c, text);
    if (!is_closed && unit_prevents_fence(cluster, fsm_reign_current(cluster))) {
        text_add(text, "; ");
        unit_add_unfenced(cluster, cluster->master, text);
    }
    add_last_failed(c, text);
}

/* The diagnosis of a paused cluster does not show whether its master is alive, or commits. */
static void diagnose_unpaused(const struct report_cluster *c, struct diagnosis *d)
{
    struct fsm_cluster resumed = *c->cluster;
    resumed.paused = false;
    diagnose_verdict(&resumed, c->view, d);
}

static void find_unread_in_pause(const struct report_cluster *c, struct problem *p)
{
    struct diagnosis d;
    diagnose_unpaused(c, &d);
    if (d.acts) {
        find_down(c, p);
        return;
    }
    problem_is(p, PROBLEM_MASTER_DOWN, "The master %s answers no manager, but it may be alive: %s.", p->subject,
               diagnosis_text(d.row));
    problem_doing(p, "Regent does not fail over, and the cluster is paused.");
    problem_refer(p, "Check the master, and the network between it and the managers.", c->cluster);
}

static bool has_no_master(const struct report_cluster *c, struct problem *p, struct text *detail)
{
    const struct fsm_cluster *cluster = c->cluster;
    enum diagnosis_row row = c->diagnosis->row;
    bool is_closed = row == DIAGNOSIS_RESTARTED || row == DIAGNOSIS_CLOSED;
    if ((row == DIAGNOSIS_CLOSED || is_seen_closed(c)) && problem_of_binlog(c, p)) return true;
    if (row == DIAGNOSIS_GONE || row == DIAGNOSIS_SILENT || is_closed) {
        add_diagnosis(c, is_closed, detail);
        (is_closed ? find_read_only : find_down)(c, p);
        return true;
    }
    if (problem_of_offline(c, cluster->master, p)) return true;
    if (is_given_no_verdict(c)) {
        text_addf(detail, "%s answers no manager, and no replica is there to confirm its death, so it is not replaced "
                          "automatically: bring it back, or regent failover %s", p->subject, cluster->name);
        find_down(c, p);
        if (observed_best(c->view, cluster->master)->outcome != VIEW_TIMED_OUT) return true;
        /* Overloaded hosts look the same, and so does a network fault between the managers and all servers. */
        TEXT_FORMAT(p->what, "The master %s answers no manager in time, and no replica can confirm that it is down. It "
                             "may still take writes.", p->subject);
        return true;
    }
    if (is_seen_closed(c)) {
        text_addf(detail, "%s is read-only for the managers that read it (%s)", p->subject, diagnosis_text(row));
        add_last_failed(c, detail);
        find_read_only(c, p);
        if (!cluster->paused) return true;
        problem_of_pause(c, p); /* Its end is the step. */
        p->code = PROBLEM_MASTER_READ_ONLY;
        p->subject = name_of(cluster, cluster->master);
        TEXT_FORMAT(p->what, "The master %s is read-only, and the cluster is paused.", p->subject);
        return true;
    }
    if (!cluster->paused || observed_master_answers(c)) return false;
    find_unread_in_pause(c, p);
    return true;
}

static void find_move(const struct report_cluster *c, const struct fsm_plan *plan, struct problem *p)
{
    const struct fsm_cluster *cluster = c->cluster;
    const char *from = name_of(cluster, plan->from), *to = name_of(cluster, plan->to);
    bool is_failover = plan->kind == PLAN_FAILOVER || plan->kind == PLAN_SITE_FAILOVER;
    enum problem_code code = is_failover ? PROBLEM_FAILOVER : PROBLEM_SWITCHOVER;
    if (fsm_plan_moves_site(plan)) problem_is(p, code, "%s is becoming the primary site.", plan->site);
    else if (plan->from == plan->to) problem_is(p, code, "The master %s is being made writable again.", to);
    else problem_is(p, code, "%s is replacing %s as master.", to, from);
    bool fetches = plan->kind == PLAN_FAILOVER && plan->step == STEP_CATCH_UP;
    problem_doing(p, "Regent is %s%s%s (plan %" PRIu64 ").",
                  words_doing(fsm_plan_kind_name(plan->kind), fsm_step_name(plan->step)), fetches ? " from " : "",
                  fetches ? name_of(cluster, plan->holder) : "", plan->token);
    if (c->input == NULL || (c->input->wall.us - plan->started.us) / 1000 < SLOW_MS) return;
    problem_refer(p, "It takes longer than usual. Change no server, and read what it waits for.", cluster);
}

static void find_promoted(const struct report_cluster *c, struct problem *p, struct text *detail)
{
    fsm_set promoted = promoted_find(c->cluster, c->view);
    uint8_t first = 0;
    while (first < c->cluster->servers_n && !fsm_set_has(promoted, first)) first++;
    promoted_report(c->cluster, c->view, detail);
    problem_is(p, PROBLEM_PROMOTED, "%s was promoted by hand, in place of %s.", name_of(c->cluster, first), p->subject);
    problem_doing(p, "Regent changes nothing, and does not fail over, until you decide.");
    if (fsm_set_count(promoted) != 1 || report_facts(c->view, first) == NULL) {
        problem_refer(p, "Read which servers have taken writes, before you choose the master.", c->cluster);
        return;
    }
    problem_next(p, "If that was intended, accept it as the master.");
    TEXT_FORMAT(p->command, "regent accept-promotion %s", c->cluster->name);
    p->operation = "adopt";
}

static void find_lost_to_ring(const struct report_cluster *c, enum problem_code code, struct problem *p)
{
    const char *master = "", *next = "Take it back. A dry run shows what becomes of writes that the ring lacks.";
    if (c->cluster->flavour == FLAVOUR_NDB) next = "Keep its applications away, and take it back.";
    else if (report_facts(c->view, c->cluster->master) == NULL) next = "When its servers run again, take it back.";
    else if (observed_master_is_writable(c)) master = " Its master takes writes, which no other cluster gets.";
    else master = " Its master answers again, and stays read-only.";
    problem_is(p, code, "The cluster was lost to its ring.%s", master);
    if (ring_returns_by_itself(c->input)) {
        problem_doing(p, "Regent leads the channels around it, and takes it back as soon as it can.");
        problem_next(p, "If that lasts, read what it waits for.");
        (void)TEXT_COPY(p->command, "regent ring status");
        return;
    }
    problem_doing(p, "Regent leads the channels around it, and takes it back only on your command.");
    problem_next(p, "%s", next);
    problem_offer(p, "channel return", c->cluster);
}

static void find_out_of_ring(const struct report_cluster *c, bool takes_writes, const char *account, struct problem *p)
{
    enum problem_code code = takes_writes ? PROBLEM_DEGRADED : PROBLEM_LOST_TO_RING;
    if (c->cluster->ring.absence == ABSENCE_LOST) {
        find_lost_to_ring(c, code, p);
    } else if (c->cluster->ring.absence == fsm_absence_none) {
        problem_is(p, code, "No server of the cluster answers, and its ring is interrupted.");
        problem_doing(p, "Regent leads the channels around it only on your command.");
        problem_next(p, "Unless it can come back soon, lead the channels around it.");
        problem_offer(p, "channel heal", c->cluster);
    } else if (c->cluster->flavour != FLAVOUR_NDB && ring_return_needs_failover(c->input)) {
        problem_is(p, code, "The cluster cannot return to its ring, because a failover did not finish.");
        problem_doing(p, "Regent repeats it only on your command, since the master may not have caught up.");
        problem_next(p, "Keep its applications away until it has returned, and repeat the failover.");
        problem_offer(p, "failover", c->cluster);
    } else {
        problem_is(p, code, "The cluster %s.", account);
        problem_doing(p, "Regent takes it back step by step.");
        problem_next(p, "If that lasts, look at the channels of the ring.");
        (void)TEXT_COPY(p->command, "regent ring status");
    }
}

static enum report_state state_of_ndb(const struct report_cluster *c, struct problem *p, struct text *detail)
{
    char buffer[REPORT_TEXT_SIZE];
    struct text ring = TEXT_ON(buffer);
    bool is_down = report_ndb_is_down(c, detail), is_out = c->input != NULL && ring_report(c->input, &ring);
    if (is_out) text_addf(detail, "%s%s", is_down ? "; " : "", buffer);
    if (is_down) {
        problem_is(p, PROBLEM_NDB_DOWN, "The NDB cluster is down: %s.", detail->base);
        problem_doing(p, "Regent does not start the nodes of NDB.");
        problem_next(p, "Start the nodes that are down: management nodes, then data nodes, then SQL nodes.");
        return REPORT_DOWN;
    }
    if (is_out) find_out_of_ring(c, true, buffer, p);
    return is_out ? REPORT_DEGRADED : REPORT_OK;
}

/* Whether clients can write; else 'text' gets why not. */
static enum report_state state_of_broken(const struct report_cluster *c, const struct fsm_plan *plan, struct text *text)
{
    enum diagnosis_row row = c->diagnosis != NULL ? c->diagnosis->row : DIAGNOSIS_BLIND;
    if (c->cluster->flavour == FLAVOUR_NDB) return report_ndb_is_down(c, text) ? REPORT_DOWN : REPORT_DEGRADED;
    if (plan != NULL && fsm_plan_holds_writes(plan)) {
        text_add(text, "a switchover holds the writes back");
        return REPORT_NO_MASTER;
    }
    bool is_lost = row == DIAGNOSIS_GONE || row == DIAGNOSIS_SILENT || row == DIAGNOSIS_RESTARTED ||
                   row == DIAGNOSIS_CLOSED || row == DIAGNOSIS_NOT_ENROLLED;
    if (!is_lost && row != DIAGNOSIS_BLOCKED && row != DIAGNOSIS_UNUSABLE && row != DIAGNOSIS_PROMOTED) {
        return REPORT_DEGRADED;
    }
    text_add(text, diagnosis_text(row));
    if (is_lost) return REPORT_NO_MASTER;
    return row == DIAGNOSIS_BLOCKED ? REPORT_STALLED : row == DIAGNOSIS_UNUSABLE ? REPORT_UNUSABLE : REPORT_PROMOTED;
}

static enum report_state find_broken(const struct report_cluster *c, const struct fsm_plan *plan, struct problem *p,
                                     struct text *detail)
{
    enum report_state state = state_of_broken(c, plan, detail);
    if (state != REPORT_DEGRADED) {
        problem_is(p, PROBLEM_NO_WRITES, "The cluster takes no writes: %s.", detail->base);
        problem_doing(p, "Regent cannot help, because of an internal fault.");
        problem_refer(p, "Read how to end that fault.", c->cluster);
        text_add(detail, "; ");
    }
    broken_report(c->state, c->cluster, c->broken, detail);
    return state;
}

static bool do_commits_hang(const struct report_cluster *c)
{
    struct diagnosis d;
    if (!observed_is(c, DIAGNOSIS_PAUSED)) return observed_is(c, DIAGNOSIS_UNUSABLE);
    diagnose_unpaused(c, &d);
    return d.row == DIAGNOSIS_UNUSABLE;
}

static enum report_state find_state(const struct report_cluster *c, struct problem *p, struct text *detail)
{
    const struct fsm_cluster *cluster = c->cluster;
    const struct fsm_plan *plan = observed_running_plan(c);
    uint8_t master = master_or_declared(cluster);
    problem_clear(p, master < cluster->servers_n ? cluster->servers[master].name : "");
    if (c->broken != NULL) return find_broken(c, plan, p, detail);
    if (cluster->watch_only) return problem_of_watched_master(c, p);
    if (fsm_is_restoring(cluster)) {
        problem_of_restore(c, p, detail);
        return REPORT_NO_MASTER;
    }
    if (plan != NULL && fsm_plan_moves_writes(plan) && plan->state == PLAN_STATE_RUNNING) {
        find_move(c, plan, p);
        return REPORT_FAILING_OVER;
    }
    if (master < cluster->servers_n && cluster->servers[master].state == SERVER_QUARANTINED) {
        problem_is(p, cluster->epoch == 0 ? PROBLEM_NOT_REGISTERED : PROBLEM_NO_WRITES,
                   "%s, the %smaster, is quarantined: %s.", p->subject, cluster->epoch == 0 ? "declared " : "",
                   PHRASE_SHOWN(cluster->servers[master].reason));
        problem_doing(p, "Regent does not use it as master.");
        problem_refer(p, "Read what Regent waits for.", cluster);
        return REPORT_QUARANTINED;
    }
    if (observed_is(c, DIAGNOSIS_PROMOTED)) {
        find_promoted(c, p, detail);
        return REPORT_PROMOTED;
    }
    if (problem_of_fork(c, p, detail)) return REPORT_NOT_FOLLOWING;
    if (cluster->flavour == FLAVOUR_NDB) return state_of_ndb(c, p, detail);
    /* A cluster that takes writes outside its ring has the problems of any other, and these come first. */
    bool has_trouble = cluster->ring.is_open && !observed_is(c, DIAGNOSIS_OK) && !observed_is(c, DIAGNOSIS_PAUSED);
    if (c->input != NULL && !has_trouble && ring_report(c->input, detail)) {
        find_out_of_ring(c, observed_master_is_writable(c), detail->base, p);
        return observed_master_is_writable(c) ? REPORT_DEGRADED : REPORT_NO_MASTER;
    }
    if (cluster->epoch == 0 || cluster->master == FSM_SERVER_NONE) {
        find_unregistered(c, p, detail);
        return REPORT_NO_MASTER;
    }
    if (c->diagnosis != NULL && has_no_master(c, p, detail)) return REPORT_NO_MASTER;
    if (problem_of_new_primary(c, p)) return REPORT_NO_MASTER;
    if (observed_is(c, DIAGNOSIS_BLOCKED)) {
        problem_of_stall(c, p, detail);
        return REPORT_STALLED;
    }
    if (is_seen_stalled(c)) {
        find_unaided_stall(c, p, detail);
        return REPORT_STALLED;
    }
    if (!do_commits_hang(c)) return REPORT_OK;
    problem_of_hung_commits(c, p, detail);
    return REPORT_UNUSABLE;
}

enum report_state problem_of_master(const struct report_cluster *c, struct problem *p, struct text *detail)
{
    enum report_state state = find_state(c, p, detail);
    problem_of_head(c, p);
    return state;
}
