/* The health of a server in one word, and its worst problem: private.h. PURE.
 *
 * Monitoring compares these words, so each has one meaning. */
#include <inttypes.h>

#include "fsm/roll.h"
#include "fsm/site.h"
#include "fsm/verify.h"
#include "manager/ops/maintenance.h"
#include "manager/ops/problems/private.h"
#include "plan/binlog.h"
#include "plan/doubt.h"
#include "plan/evidence.h"
#include "plan/outside.h"
#include "plan/promoted.h"
#include "plan/roll.h"
#include "plan/servers.h"
#include "plan/stop_device.h"

enum { STANDING_MS = 10000 };

/* Accounts that only a failover needs. */
static bool add_refused_accounts(const struct report_cluster *c, uint8_t server, struct text *text)
{
    if (c->view == NULL || c->view->self >= VIEW_MANAGERS_MAX) return false;
    const char *refused = c->view->managers[c->view->self].servers[server].accounts;
    if (refused[0] == '\0') return false;
    text_addf(text, "%s: a failover needs it; correct its group in %s on the managers, or the account on the servers"
                    " (the managers' hosts log in with it, too)", refused, c->cluster->defaults_file);
    return true;
}

/* Warns of an applier that runs but has executed nothing for STANDING_MS, though the server received more: a failover
 * to it would wait. Such a server has no error. */
static void add_idle_applier(const struct report_cluster *c, uint8_t server, struct text *text)
{
    const struct view_facts *f = report_facts(c->view, server);
    if (server == c->cluster->master || f == NULL || f->channels_n != 1) return;
    const struct view_channel *ch = &f->channels[0];
    if (!ch->applier || ch->delay_s > 0 || f->held_up_ms < STANDING_MS) return;
    text_addf(text, "it receives, but has executed nothing for %" PRId64 " s: a long transaction, or a lock that a "
                    "session left open there (SHOW PROCESSLIST; its SQL thread: %s)", f->held_up_ms / 1000,
              ch->doing[0] != '\0' ? ch->doing : "no state");
}

static bool add_undeclared_link(const struct report_cluster *c, struct text *text)
{
    const struct view_channel *link = outside_find_undeclared(c->cluster, report_facts(c->view, c->cluster->master));
    if (link == NULL) return false;
    text_addf(text, "its channel '%s' is not declared, so a failover would drop it: regent channel add, or repeat "
                    "regent state import", link->name);
    return true;
}

static bool add_network_fault(const struct report_cluster *c, uint8_t server, struct text *text)
{
    const struct view_observation *o = evidence_self(c->view, server);
    if (o->takes_no_connections) {
        text_add(text, "it answers on open connections, but this manager cannot make a new one: check its firewall and "
                       "its name server");
        return true;
    }
    /* The problem of a silent master says more. */
    if (server == c->cluster->master || !observed_is(c, DIAGNOSIS_OK) || !view_is_cut_off(o)) return false;
    text_add(text, "it seems connected, but receives nothing, or one very large event, so its lag is not known: "
                   "check its network");
    return true;
}

static bool add_own_failover(const struct report_cluster *c, uint8_t server, struct text *text)
{
    const struct view_facts *f = report_facts(c->view, server);
    if (f == NULL || f->channels_n == 0 || !f->channels[0].picks_source) return false;
    text_add(text, "with SOURCE_CONNECTION_AUTO_FAILOVER it could return to a replaced master, so it is not made a "
                   "semi-sync replica: regent cluster check FILE has the statements that end this");
    return true;
}

static bool add_denied_reigns(const struct report_cluster *c, uint8_t server, struct text *text)
{
    const struct view_facts *f = report_facts(c->view, server);
    if (f == NULL || !f->reigns_denied || c->cluster->watch_only) return false;
    text_addf(text, "Regent may not read its table regent.reign, so it finds no skipped transactions: on %s, "
                    "GRANT SELECT ON regent.* TO the probe account", place_for_writes(c->cluster));
    return true;
}

/* Of a server that does its work. '*alters_events': the only finding asks for ALTER EVENT. */
static bool add_findings(const struct report_cluster *c, uint8_t server, struct text *text, bool *alters_events)
{
    if (server == c->cluster->master && (report_stranger(c, text) || add_undeclared_link(c, text))) return true;
    if (report_refused_manager(c, server, text) || add_refused_accounts(c, server, text)) return true;
    if (device_add_trouble(c->cluster, c->view, server, text) || add_network_fault(c, server, text)) return true;
    if (add_own_failover(c, server, text) || add_denied_reigns(c, server, text)) return true;
    add_idle_applier(c, server, text);
    outside_add_trouble(report_facts(c->view, server), text);
    outside_add_missing(c->cluster, c->view, server, text);
    bool is_first = text->len == 0;
    *alters_events = plan_report_events(c->cluster, c->view, c->input, server, text) && is_first;
    return text->len > 0;
}

static const char *judge_master(const struct report_cluster *c, const struct view_facts *facts, struct text *detail)
{
    if (fsm_site_stays_closed(c->cluster) && !facts->read_only) {
        text_add(detail, "accepts writes, but is the head of a standby site: make it read-only, if Regent does not");
        return "writable";
    }
    if (facts->read_only && !fsm_site_stays_closed(c->cluster)) {
        text_add(detail, "is master, but read-only");
        return "read-only";
    }
    if (facts->commits.space_n > 0 || observed_is(c, DIAGNOSIS_UNUSABLE)) {
        text_add(detail, facts->commits.space_n > 0 ? "its disk is full" : "its commits hang");
        return "failing";
    }
    if (c->broken != NULL || c->cluster->watch_only) return "ok";
    const char *finding = diagnose_server(c->cluster, c->view, c->cluster->master);
    if (finding == NULL) return "ok";
    text_add(detail, finding);
    return "attention";
}

static void find_new(const struct report_cluster *c, uint8_t server, struct problem *p, struct text *detail)
{
    plan_report_waiting(c->state, fsm_cluster_index(c->state, c->cluster), c->view, server, detail);
    if (detail->len == 0) {
        text_add(detail, "declared, not registered yet: nothing is written to it");
        problem_is(p, PROBLEM_ATTENTION, "%s is not registered yet.", p->subject);
        problem_doing(p, "Regent examines it.");
        return;
    }
    problem_quote(p, PROBLEM_ATTENTION, detail->base);
    problem_doing(p, "Regent registers it when that is corrected.");
    text_add(detail, "; it is waiting, and is registered when that is done");
}

/* For a health that was judged with a finding alone. */
static const char *quoted(const char *health, struct problem *p, const struct text *finding)
{
    if (!text_equal(health, "ok")) problem_quote(p, PROBLEM_ATTENTION, finding->base);
    return health;
}

static const char *find_master(const struct report_cluster *c, const struct view_facts *facts, struct problem *p,
                               struct text *detail)
{
    if (!problem_of_binlog(c, p)) return quoted(judge_master(c, facts, detail), p, detail);
    text_add(detail, BINLOG_FAILED);
    return "failing";
}

static const char *find_full(const struct view_facts *facts, struct problem *p, struct text *detail)
{
    text_addf(detail, "%sall its connections are taken", detail->len > 0 ? "; " : "");
    problem_is(p, PROBLEM_ATTENTION, "%s refuses new clients: all its %u connections are taken.", p->subject,
               facts->sessions_max);
    problem_doing(p, "Regent ends no session for that, and does not replace the server.");
    problem_next(p, "End idle sessions on %s, or raise max_connections.", p->subject);
    return "too-many-connections";
}

static const char *judge(const struct report_cluster *c, uint8_t server, struct problem *p, struct text *detail)
{
    const struct fsm_server *s = &c->cluster->servers[server];
    const struct view_facts *facts = report_facts(c->view, server);
    bool is_master = server == c->cluster->master;
    const char *health = problem_of_quarantine(c, server, p, detail);
    if (health != NULL) return health;
    if (s->maintenance || (is_master && fsm_is_in_place(c->cluster))) return "maintenance";
    if (problem_of_offline(c, server, p)) {
        problem_describe(p, detail);
        return "failing";
    }
    if (facts == NULL) return problem_of_unread(c, server, p, detail);
    if (c->cluster->flavour == FLAVOUR_NDB) return quoted(report_sql_node_health(c, server, facts, detail), p, detail);
    if (s->state == SERVER_NEW) {
        find_new(c, server, p, detail);
        return "new";
    }
    if (observed_is(c, DIAGNOSIS_PROMOTED) && !is_master) return promoted_health(c->cluster, c->view, server, detail);
    health = is_master ? find_master(c, facts, p, detail) : problem_of_replica(c, server, p, detail);
    if (text_equal(health, "ok") && view_is_full(facts)) return find_full(facts, p, detail);
    bool alters_events = false;
    if (!text_equal(health, "ok") || !add_findings(c, server, detail, &alters_events)) return health;
    problem_quote(p, PROBLEM_ATTENTION, detail->base);
    if (alters_events) {
        problem_next(p, "List the events on %s: SELECT DEFINER, EVENT_SCHEMA, EVENT_NAME, STATUS FROM "
                        "information_schema.EVENTS. Then alter each as above, with its own definer: without one it "
                        "would run as you. If you have switched event_scheduler off, switch it on at the end.",
                     p->subject);
    }
    return "attention";
}

static void find_difference(const struct report_cluster *c, uint8_t server, struct problem *p)
{
    problem_is(p, PROBLEM_DIFFERS, "%s: its data differs from the master's, in %s.", p->subject,
               fsm_difference_place(&c->cluster->servers[server].difference));
    problem_doing(p, "Regent cannot tell which of the two is right.");
    problem_next(p, "Look at the rows that differ before you repair them.");
    problem_offer(p, "verify", c->cluster);
}

/* What is known against its data. True: it needs attention. */
static bool judge_data(const struct report_cluster *c, uint8_t server, struct problem *p, struct text *detail)
{
    const struct fsm_doubt *doubt = &c->cluster->servers[server].doubt;
    bool is_first = detail->len == 0, is_replica = server != c->cluster->master;
    bool is_doubted = report_add_doubt(c, server, detail);
    bool has_remark = detail->len > 0;
    bool differs = report_difference(c, server, detail);
    bool is_fragile = report_add_durability(c, server, detail);
    bool needs_attention = is_doubted || differs || is_fragile;
    bool is_compared = fsm_doubt_keeps_out(doubt) && !fsm_doubt_is_final(doubt);
    if (!is_first) return needs_attention;
    if (differs && is_replica) {
        find_difference(c, server, p);
    } else if (is_doubted && is_replica && !is_fragile && is_compared && doubt->text[0] == '\0') {
        problem_is(p, PROBLEM_ATTENTION, "%s is in doubt after %s.", p->subject, fsm_doubt_cause_text(doubt));
        problem_doing(p, "Regent compares it with the master before it promotes it or sends it readers.");
    } else if (needs_attention) {
        problem_quote(p, differs ? PROBLEM_DIFFERS : PROBLEM_ATTENTION, detail->base);
    } else if (doubt->state == DOUBT_NOT_COMPARED && !fsm_doubt_lacks_reference(c->cluster, server)) {
        const struct fsm_channel *channel = fsm_doubt_channel(c->cluster, server);
        problem_is(p, PROBLEM_NOT_COMPARED, "%s was not compared after %s.", p->subject, fsm_doubt_cause_text(doubt));
        problem_doing(p, "Regent knows of no difference, and uses it as usual.");
        problem_next(p, "This can wait until morning: compare the data. The command names any missing grant.");
        if (channel == NULL) problem_offer(p, "verify", c->cluster);
        else TEXT_FORMAT(p->command, "regent verify --channel %s", channel->spec.name);
    } else if (has_remark) {
        problem_is(p, PROBLEM_NOT_COMPARED, "%s: %s.", p->subject, detail->base);
        problem_doing(p, "Regent uses it as usual.");
    }
    return needs_attention;
}

/* An operator has the server, so no step is advised that would disturb the work. */
static void find_maintenance(const struct report_cluster *c, uint8_t server, struct problem *p, struct text *detail)
{
    char buffer[REPORT_TEXT_SIZE];
    struct text window = TEXT_ON(buffer);
    const char *phase = report_window(c, server, &window);
    text_addf(detail, "%s%s", detail->len > 0 ? "; " : "", buffer);
    if (text_equal(phase, "returning")) {
        if (p->code == PROBLEM_none || p->code == PROBLEM_NOT_COMPARED) problem_quote(p, PROBLEM_ATTENTION, buffer);
        return;
    }
    problem_is(p, PROBLEM_MAINTENANCE, "%s is %s.", p->subject, buffer);
    bool is_resumable = c->cluster->roll.state == PLAN_STATE_FAILED && roll_owns_window(&c->cluster->servers[server]);
    if (server == fsm_roll_find_current(c->cluster) && (fsm_roll_runs(c->cluster) || is_resumable)) {
        problem_doing(p, "The rolling restart takes it back%s.", fsm_roll_runs(c->cluster) ? "" : " once resumed");
        return;
    }
    problem_doing(p, "Regent takes it back at that time.");
    if (text_equal(phase, "preparing")) {
        problem_next(p, "Wait until it is ready.");
        return;
    }
    /* After a cancelled restart, only `server start` checks the host and upgrades the tables. */
    bool is_left_by_restart = roll_owns_window(&c->cluster->servers[server]) && observed_has_agent(c, server);
    if (is_left_by_restart) problem_next(p, "Start it when its host is in order.");
    else problem_next(p, "End the maintenance when the work is done.");
    problem_offer_on_subject(p, is_left_by_restart ? "server start" : "maintenance off", c->cluster);
}

/* Without that row a copy is not compared, so its rebuild cannot end. */
static bool find_refused_fence(const struct report_cluster *c, uint8_t server, struct problem *p)
{
    if (c->view == NULL) return false;
    uint8_t cluster = fsm_cluster_index(c->state, c->cluster);
    const struct fsm_plan *plan = plan_find_refused_fence(c->state, cluster, c->view, server);
    if (plan == NULL) return false;
    problem_is(p, PROBLEM_ATTENTION, "The rebuild of %s waits, since Regent cannot create its table regent.fence.",
               p->subject);
    problem_doing(p, "Regent keeps trying, and deletes no old data meanwhile.");
    problem_next(p, "Correct what the last attempt reported: %s.", PHRASE_SHOWN(plan->reason));
    return true;
}

/* A rebuild cures whatever else is wrong with the server. */
static void find_rebuild(const struct report_cluster *c, uint8_t server, struct problem *p)
{
    const struct fsm_job *job = &c->cluster->servers[server].job;
    if (job->kind != JOB_REBUILD || !fsm_job_runs(job) || p->code == PROBLEM_MAINTENANCE) return;
    bool has_new_data = job->step > JOB_STEP_SWAP && c->cluster->servers[server].state == SERVER_MEMBER;
    if (has_new_data && p->code == PROBLEM_STOPPED) return; /* The rebuild waits for that to end. */
    if (has_new_data && job->step == JOB_STEP_FOLLOW && find_refused_fence(c, server, p)) return;
    if (observed_has_agent(c, server)) {
        problem_is(p, PROBLEM_REBUILDING, "%s is being rebuilt.", p->subject);
        problem_doing(p, "Its agent replaces its data. Then it replicates again.");
        return;
    }
    problem_is(p, PROBLEM_ATTENTION, "The rebuild of %s is interrupted.", p->subject);
    problem_doing(p, "Regent waits for its agent.");
    problem_next(p, "Check regent-agent on %s.", p->subject);
}

static const char *judge_staying(const struct report_cluster *c, uint8_t server, struct problem *p, struct text *detail)
{
    const char *health = judge(c, server, p, detail);
    bool needs_attention = judge_data(c, server, p, detail);
    if (c->cluster->servers[server].window.phase != fsm_window_phase_none) {
        find_maintenance(c, server, p, detail);
        needs_attention = true;
    }
    find_rebuild(c, server, p);
    return needs_attention && text_equal(health, "ok") ? "attention" : health;
}

/* Only what is seen: no plan will repair anything, and the planner's reports rest on the invariants. */
static const char *judge_as_seen(const struct report_cluster *c, uint8_t server, struct problem *p, struct text *detail)
{
    const struct fsm_server *s = &c->cluster->servers[server];
    const struct view_facts *facts = report_facts(c->view, server);
    if (s->state == SERVER_QUARANTINED) {
        text_add(detail, PHRASE_SHOWN(s->reason));
        return quoted("quarantined", p, detail);
    }
    if (s->maintenance) return "maintenance";
    if (facts == NULL) return problem_of_unread(c, server, p, detail);
    if (c->cluster->flavour == FLAVOUR_NDB) return quoted(report_sql_node_health(c, server, facts, detail), p, detail);
    if (server != c->cluster->master) return problem_of_threads(c, server, p, detail);
    return find_master(c, facts, p, detail);
}

const char *problem_of_server(const struct report_cluster *c, uint8_t server, struct problem *p, struct text *detail)
{
    problem_clear(p, c->cluster->servers[server].name);
    if (c->broken != NULL || c->cluster->watch_only) {
        const char *health = judge_as_seen(c, server, p, detail);
        if (c->cluster->watch_only) problem_leave_to_others(c, server, p);
        else problem_doing(p, "Regent repairs nothing in this cluster.");
        return health;
    }
    if (c->cluster->servers[server].leaving == 0) return judge_staying(c, server, p, detail);
    servers_report_leaving(c->state, fsm_cluster_index(c->state, c->cluster), c->view, server, detail);
    problem_is(p, PROBLEM_LEAVING, "%s %s.", p->subject, detail->base);
    problem_doing(p, "Regent removes it as soon as that is safe.");
    problem_next(p, "If that lasts, correct what it waits for.");
    return "leaving";
}

const char *report_server_health(const struct report_cluster *c, uint8_t server, struct text *text)
{
    struct problem p;
    const char *health = problem_of_server(c, server, &p, text);
    text_mark_cut(text);
    return health;
}
