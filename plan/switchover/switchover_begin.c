/* Whether a switchover can begin, with which candidate and which acker; and its description for operators. PURE. */
#include <string.h>

#include "fsm/filters.h"
#include "fsm/kind.h"
#include "lib/base/mark.h"
#include "model/advice.h"
#include "model/position.h"
#include "plan/dry_run.h"
#include "plan/due/repair.h"
#include "plan/evidence.h"
#include "plan/outside.h"
#include "plan/privileged.h"
#include "plan/promoted.h"
#include "plan/rules/ackers.h"
#include "plan/rules/choose.h"
#include "plan/rules/events.h"
#include "plan/rules/filter.h"
#include "plan/rules/stopped.h"
#include "plan/series.h"
#include "plan/sick.h"
#include "plan/switchover/switchover.h"
#include "plan/temporary.h"
#include "plan/traffic.h"
#include "plan/verify.h"
#include "plan/zones.h"

/* Why 'server' would not get the master's last writes. */
static const char *channel_problem(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    const struct view_channel *ch = evidence_feed(w->cluster, f);
    if (w->cluster->servers[server].leaving != 0) return "it is being removed";
    if (w->cluster->servers[server].window.phase == WINDOW_ASKED) return "it is prepared for maintenance";
    if (ch == NULL || f->channels_n != 1 || ch->io != VIEW_IO_YES) return "it does not receive from the master";
    if (!ch->applier) return "its SQL thread is stopped";
    if (stopped_has_acker(w))
        return "a semi-sync replica was stopped by hand: start it, or wait until Regent has replaced it";
    if (!ch->gtid) return "it replicates without GTID";
    if (!position_has_own(w->cluster->flavour, f->binlog, f->executed, f)) return NULL;
    return "it has a transaction that was written there, and that the master lacks";
}

/* An operator may name a server that is not meant to have the address, such as one in another network. */
static const char *vip_problem(const struct work *w, uint8_t server, bool is_named)
{
    const struct host_view *host = w->in->hosts[server];
    if (!traffic_lacks_vip(w->in, server)) return NULL;
    if (host != NULL && host->report.has_vip) return "its agent is away, so it would not get the virtual IP: start it";
    return is_named ? NULL : "no agent would give it the virtual IP: correct that, or choose it with --to";
}

const char *switchover_problem(const struct work *w, uint8_t server, bool is_named)
{
    const char *problem = choose_fitness_problem(w, server);
    if (problem == NULL) problem = choose_rule_problem(w, server, is_named);
    if (problem == NULL) problem = vip_problem(w, server, is_named);
    if (problem == NULL && view_is_full(facts_of(w, server))) problem = VIEW_FULL;
    if (problem == NULL && evidence_self(w->in->view, server)->accounts[0] != '\0') {
        problem = "it refuses an account of Regent: see regent status";
    }
    return problem != NULL ? problem : channel_problem(w, server);
}

uint8_t switchover_choose(const struct work *w, fsm_set among)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (switchover_problem(w, i, false) != NULL) among &= ~FSM_BIT(i);
    }
    among = series_find_oldest(w->cluster, w->in->view, among);
    uint8_t backup = w->cluster->backup;
    if (!fsm_set_has(among, backup)) return choose_candidate(w, FSM_SERVER_NONE, among);
    if (w->cluster->servers[backup].difference.is_found) return choose_candidate(w, backup, among);
    return choose_preferred(w, backup, among);
}

/* Servers that would not acknowledge at once. */
static fsm_set find_unready(const struct work *w)
{
    fsm_set except = 0;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct view_facts *f = facts_of(w, i);
        if (channel_problem(w, i) != NULL || !repair_has_no_lag(f)) except |= FSM_BIT(i);
        if (!ackers_keeps_relay_log(w, f)) except |= FSM_BIT(i);
    }
    return except;
}

/* The ackers of recent switchovers to that candidate that ended while they were to attach. */
static fsm_set find_unattached(const struct work *w, uint8_t to)
{
    enum { LATELY_MS = 600000 };
    fsm_set failed = 0;
    FOR_EACH_PLAN(w, p) {
        if (p->kind != PLAN_SWITCHOVER || p->state != PLAN_STATE_FAILED || p->to != to) continue;
        if (p->step_at[STEP_PREPARE].us == 0 || p->step_at[STEP_HOLD].us != 0) continue;
        if (p->step_at[STEP_FREEZE].us != 0 || work_since_ms(w, p) >= LATELY_MS) continue;
        MARK(switchover_passes_over_failed_acker);
        failed |= fsm_set_one(p->acker);
    }
    return failed;
}

/* A replica that the old reign can spare attaches in advance. Without one the old master does, while writes wait; so it
 * does beside partners, for which writes wait anyway. */
static uint8_t choose_next_acker(const struct work *w, uint8_t to)
{
    if (w->cluster->acks_n > 1) return w->cluster->master;
    if (w->cluster->durability == DURABILITY_ASYNC) return w->cluster->master;
    /* Below the candidate a replica would not get the positions of what that leaves out. */
    bool may_attach_early = !fsm_filters_leave_gaps(w->cluster->filters, w->cluster->flavour);
    fsm_set old = choose_ackers(w->cluster), unready = find_unready(w), allowed = zones_allowed_ackers(w->cluster, to);
    if (switchover_can_old_master_ack(w)) unready |= find_unattached(w, to);
    uint8_t spare = may_attach_early ? choose_acker(w, to, old | unready) : FSM_SERVER_NONE;
    if (fsm_set_has(allowed, spare)) return spare;
    if (fsm_set_has(allowed, w->cluster->master) && switchover_can_old_master_ack(w)) return w->cluster->master;
    /* Only an acker of the old reign may be in another zone. It attaches while writes wait. */
    uint8_t kept = w->cluster->ackers_in_other_zone ? choose_acker(w, to, ~(old & allowed) | unready) : FSM_SERVER_NONE;
    if (kept != FSM_SERVER_NONE) return kept;
    return spare != FSM_SERVER_NONE ? spare : w->cluster->master;
}

static const char *master_problem(const struct work *w)
{
    const struct view_facts *f = facts_of(w, w->cluster->master);
    if (!work_reads(w, w->cluster->master)) {
        return "does not answer the leader; regent failover replaces a master that is lost";
    }
    if (!evidence_is_serving(w->cluster, f) || w->cluster->site.stage != fsm_site_stage_none) {
        return "is read-only; regent failover replaces a master that does not work";
    }
    if (sick_cannot_close(w->cluster, w->in->view, w->cluster->master)) {
        return "cannot be made read-only while commits hang on its disk; regent explain says what replaces it";
    }
    if (outside_is_unmanaged(f)) {
        return "replicates from outside of the cluster, and that channel does not move: remove it, switch over, and "
               "set it up on the new master";
    }
    if (f->has_binlog_failed) return "has writes that are in no binary log: see regent status";
    if (filter_is_unlogged(w->cluster, f)) return "does not log all data (binlog_do_db, binlog_ignore_db)";
    if (events_are_parked(w)) {
        return ADVICE(f, "has ", ADVICE_PARKED,
                      " events, which would begin to run: ALTER EVENT ... ENABLE or DISABLE them");
    }
    if (events_count_unmovable(&f->events) > 0) return "has scheduled events that would stop: " EVENTS_TOO_MANY;
    return diagnose_circle(f);
}

static const char *acker_problem(const struct work *w, const struct view_facts *master)
{
    if (!master->log_replica_updates) {
        return ADVICE(master, "it lacks ", ADVICE_LOG_UPDATES, ": add a replica, or use regent failover");
    }
    if (evidence_lacks_plugin(w->cluster, master)) return "it " EVIDENCE_NO_PLUGIN;
    if (master->mysql.drops_relay_log) return "a restart would discard its relay log: " ADVICE_KEEP_RELAY_LOG;
    if (master->filters[0] != '\0') return "it would leave data out by a skip setting";
    return ackers_keeps_relay_log(w, master) ? NULL : "it needs sync_relay_log = 1 until all managers are upgraded";
}

bool switchover_can_old_master_ack(const struct work *w)
{
    return acker_problem(w, facts_of(w, w->cluster->master)) == NULL;
}

bool switchover_is_ready(const struct work *w, struct text *t)
{
    const struct fsm_cluster *c = w->cluster;
    fsm_set away = choose_ackers(c) & ~choose_reached(w);
    for (uint8_t i = 0; i < c->servers_n; i++) {
        bool is_missed = i == c->master ? !work_reads(w, i) : fsm_set_has(away, i);
        if (!is_missed || choose_refusal(w, i) == NULL) continue;
        text_addf(t, "%s is needed, and %s", work_name(w, i), choose_refusal(w, i));
        return false;
    }
    if (w->in->state->version < 2) {
        text_add(t, "a switchover needs all managers upgraded");
    } else if (master_problem(w) != NULL) {
        text_addf(t, "the master %s %s", work_name(w, c->master), master_problem(w));
    } else if (away != 0) {
        work_names(t, c, away);
        text_add(t, " may acknowledge writes, and does not answer: bring it back, or regent server remove it");
    } else if (c->reigns_n != 1) {
        text_addf(t, "an earlier change of the master has not ended: see regent status %s", c->name);
    } else {
        return true;
    }
    return false;
}

static bool choose_next_ackers(const struct work *w, struct fsm_cmd_plan_begin *b, struct text *t)
{
    b->acker = choose_next_acker(w, b->to);
    b->partners = ackers_choose_partners(w, b->to, b->acker, ~choose_ackers(w->cluster) | find_unready(w));
    if (fsm_durability_now(w->cluster) == DURABILITY_LOSSLESS && fsm_set_count(b->partners) + 1 < w->cluster->acks_n) {
        text_addf(t, "%s needs %u semi-sync replicas, and too few are attached and up to date: see regent status",
                  work_name(w, b->to), w->cluster->acks_n);
        return false;
    }
    bool needs_old = b->acker == b->from && w->cluster->durability != DURABILITY_ASYNC;
    if (!needs_old || acker_problem(w, facts_of(w, b->from)) == NULL) return true;
    text_addf(t, "only %s could acknowledge for %s, and %s", work_name(w, b->from), work_name(w, b->to),
              acker_problem(w, facts_of(w, b->from)));
    return false;
}

/* Completes 'b', in which 'to' is named or FSM_SERVER_NONE. False: 't' has the refusal. */
static bool choose(const struct work *w, struct fsm_cmd_plan_begin *b, struct text *t)
{
    if (!switchover_is_ready(w, t)) return false;
    if (b->to != FSM_SERVER_NONE && switchover_problem(w, b->to, true) != NULL) {
        text_addf(t, "%s cannot take over: %s", work_name(w, b->to), switchover_problem(w, b->to, true));
        return false;
    }
    if (b->to == FSM_SERVER_NONE) b->to = switchover_choose(w, ~(fsm_set)0);
    if (b->to == FSM_SERVER_NONE) {
        text_add(t, "no server can take over:");
        const char *separator = "";
        for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
            const char *problem = i != w->cluster->master ? switchover_problem(w, i, false) : NULL;
            if (problem == NULL) continue;
            text_addf(t, "%s %s: %s", separator, work_name(w, i), problem);
            separator = ";";
        }
        return false;
    }
    (void)TEXT_COPY(b->cluster, w->cluster->name);
    b->kind = PLAN_SWITCHOVER;
    b->epoch = w->cluster->epoch;
    b->from = w->cluster->master;
    return choose_next_ackers(w, b, t);
}

static bool is_closed_at(const struct work *w, uint8_t server, const char *target)
{
    const struct view_facts *f = facts_of(w, server);
    if (!work_reads(w, server)) return false; /* The facts may be old. */
    if (!f->read_only) return false; /* S1: it may take writes. */
    if (!position_contains(w->cluster->flavour, f->executed, target)) return false; /* It lacks acknowledged writes. */
    return !position_is_own(w->cluster->flavour, f->binlog, target, f->server_id); /* Only it would have those. */
}

/* A failover cannot do this: its acker is never the server that it replaces. */
bool switchover_begin_back(struct work *w)
{
    if (!fsm_has_unfinished_move(w->cluster) || w->cluster->reigns_n != 1) return false;
    const struct fsm_plan *last = work_newest_ended(w, fsm_plan_kind_none);
    if (last == NULL || last->kind != PLAN_SWITCHOVER || last->step != STEP_OPEN) return false;
    if (last->acker != last->from || fsm_plan_switches_back(last)) return false;
    if (choose_fitness_problem(w, last->from) != NULL) return false;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (fsm_set_has(last->partners, i) && choose_fitness_problem(w, i) != NULL) return false;
    }
    if (fsm_set_count(last->partners) + 1 != fsm_acks(w->cluster->acks_n)) return false;
    if (!is_closed_at(w, last->to, last->target) || !is_closed_at(w, last->from, last->target)) return false;
    struct fsm_cmd_plan_begin *b = work_begin(w, PLAN_SWITCHOVER, last->to, last->from, FSM_SWITCH_BACK);
    b->acker = last->to;
    b->partners = last->partners;
    b->by_operator = true; /* It ends what an operator began, so no brake holds it. */
    WORK_WHY(w, "%s could not be made writable: %s takes over again", work_name(w, b->from), work_name(w, b->to));
    return true;
}

static void describe(const struct work *w, const struct fsm_cmd_plan_begin *b, struct text *dry)
{
    const char *from = work_name(w, b->from), *to = work_name(w, b->to), *acker = work_name(w, b->acker);
    text_addf(dry, "%s: %s takes over from %s, epoch %llu becomes %llu\n", b->cluster, to, from,
              (unsigned long long)b->epoch, (unsigned long long)w->cluster->epoch_used + 1);
    verify_warn_of_promotion(w->cluster, b->to, dry);
    series_warn(w->cluster, w->in->view, b->to, dry);
    if (temporary_count(w->cluster, w->in->view, b->to) > 0) {
        text_addf(dry, DRY_WARNING "sessions on %s have temporary tables. Other replicas keep their copies until a "
                       "restart, which then needs --anyway\n", from);
    }
    if (traffic_lacks_vip(w->in, b->to)) {
        text_addf(dry, DRY_WARNING "no agent gives %s the virtual IP, so its clients will reach no master\n", to);
    }
    zones_warn_of_promotion(w->cluster, b->to, fsm_set_one(b->acker) | b->partners, dry);
    text_addf(dry, DRY_STEP(verify) "%s keeps up; look for long transactions, DDL and locks on %s; ", to, from);
    if (b->kill_after_s > 0) text_addf(dry, "wait %u s for them, then end their sessions\n", b->kill_after_s);
    else text_add(dry, "list them and stop if there are any\n");
    text_addf(dry, DRY_STEP(prepare) "%s and %s begin new binary log files", from, to);
    bool attaches_early = b->acker != b->from && !fsm_set_has(choose_ackers(w->cluster), b->acker);
    if (attaches_early) text_addf(dry, "; %s follows %s, ready to acknowledge", acker, to);
    text_addf(dry, "; running transactions get %d ms to end", SWITCHOVER_CLIENTS_MS);
    if (switchover_has_proxy(w))
        text_add(dry, "\n" DRY_STEP(hold) "new connections wait at the proxy; running requests end");
    text_addf(dry, "\n" DRY_STEP(freeze) "%s takes no write of any account; %s executes the rest\n", from, to);
    text_addf(dry, DRY_STEP(promote) "the positions are equal; %s stops replicating. A failure up to here is undone\n",
              to);
    if (fsm_site_stays_closed(w->cluster)) {
        text_addf(dry, DRY_STEP(repoint) "%s stays read-only, and reads the primary site; the others follow it\n", to);
        return;
    }
    text_addf(dry, DRY_STEP(open) "%s accepts writes", to);
    if (w->cluster->durability != DURABILITY_ASYNC) text_addf(dry, ", which %s acknowledges", acker);
    if (b->partners != 0) text_add(dry, " together with ");
    work_names(dry, w->cluster, b->partners);
    text_addf(dry, "\n" DRY_STEP(repoint) "all client sessions on %s are ended; scheduled events move; the "
                   "replicas follow %s", from, to);
    const char *log_updates = words_for(facts_of(w, b->from), WORD_LOG_REPLICA_UPDATES);
    if (facts_of(w, b->from)->log_replica_updates) text_addf(dry, ", and so does %s\n", from);
    else text_addf(dry, "; %s does after a restart with %s = 1\n", from, log_updates);
    privileged_add_warnings(w->in->view, dry);
    const struct view_events *events = &facts_of(w, b->from)->events;
    if (events->on_n > 0 && events->scheduler && !facts_of(w, b->to)->events.scheduler) {
        text_addf(dry, DRY_WARNING "the events will not run until you SET GLOBAL event_scheduler = ON on %s\n", to);
    }
}

enum fsm_code plan_operator_switchover(const struct plan_input *input, uint8_t to, uint32_t kill_after_s,
                                       struct fsm_command *command, struct text *dry)
{
    const struct work w = {.in = input, .cluster = &input->state->clusters[input->cluster]};
    struct fsm_cmd_plan_begin b = {.to = to, .kill_after_s = kill_after_s, .by_operator = true, .verdict = "operator"};
    memset(command, 0, sizeof(*command));
    enum fsm_code code = operator_check_cluster(&w, dry);
    if (code != FSM_OK) return code;
    if (promoted_refuses(&w, false, dry) || !choose(&w, &b, dry)) return FSM_UNSAFE;
    describe(&w, &b, dry);
    command->kind = CMD_PLAN_BEGIN;
    command->time = input->wall;
    command->u.plan_begin = b;
    return FSM_OK;
}
