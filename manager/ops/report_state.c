/* The state of a cluster and the health of a server, each in one word. PURE: functions of state, view and diagnosis.
 *
 * Operators read these words first, and monitoring compares them. So each has one meaning, and each but "ok" comes with
 * a text: the problem, the server, and what happens next or has to be done. */
#include "manager/ops/report.h"

#include <inttypes.h>
#include <string.h>

#include "fsm/channel.h"
#include "fsm/kind.h"
#include "fsm/phrase_old.h"
#include "manager/ops/maintenance.h"
#include "model/advice.h"
#include "model/traits.h"
#include "plan/broken.h"
#include "plan/channels.h"
#include "plan/errant.h"
#include "plan/foresee.h"
#include "plan/lease.h"
#include "plan/outside.h"
#include "plan/promoted.h"
#include "plan/restarted.h"
#include "plan/servers.h"
#include "plan/sick.h"
#include "plan/stop_device.h"
#include "plan/unit.h"

enum { STANDING_MS = 10000 };

const char *report_state_name(enum report_state state)
{
    switch (state) {
#define X(id, name)                                                                                                   \
    case REPORT_##id: return #name;
        REPORT_STATES(X)
#undef X
    }
    return "?";
}

/* The observation of a server to show: this manager's own if it got an answer; else that of a manager that did, so that
 * a manager that is cut off does not show a healthy server as down; else this manager's. NULL: no manager has tried
 * yet. */
static const struct view_observation *best_observation(const struct view *view, uint8_t server)
{
    const struct view_observation *own = NULL;
    if (view == NULL || server >= FSM_SERVERS_MAX) return NULL; /* A cluster may have no master. */
    if (view->self < VIEW_MANAGERS_MAX) own = &view->managers[view->self].servers[server];
    if (own != NULL && own->outcome == VIEW_OK) return own;
    for (uint8_t m = 0; m < view->managers_n && m < VIEW_MANAGERS_MAX; m++) {
        const struct view_manager *manager = &view->managers[m];
        if (manager->heard && manager->servers[server].outcome == VIEW_OK) return &manager->servers[server];
    }
    return own != NULL && (own->outcome != VIEW_NONE || own->error[0] != '\0') ? own : NULL;
}

const struct view_facts *report_facts(const struct view *view, uint8_t server)
{
    const struct view_observation *o = best_observation(view, server);
    return o != NULL && o->outcome == VIEW_OK && o->facts.set ? &o->facts : NULL;
}

static bool add_offline(const struct report_cluster *c, uint8_t server, struct text *text)
{
    const struct view_observation *o = best_observation(c->view, server);
    if (o == NULL || !view_is_offline(o)) return false;
    text_addf(text, VIEW_OFFLINE ", so %s refuses applications and replicas. Regent takes that as intended, and %s: "
                    "SET GLOBAL offline_mode = OFF there", c->cluster->servers[server].name,
              server == c->cluster->master ? "does not replace it" : "does not promote it");
    return true;
}

/* How long an attempt has failed: "for 12.3 s". */
static void add_failing(const struct view_observation *o, struct text *text)
{
    text_add(text, view_outcome_text(o->outcome));
    if (o->failing_ms > 0)
        text_addf(text, " for %" PRId64 ".%" PRId64 " s", o->failing_ms / 1000, o->failing_ms % 1000 / 100);
    if (o->error[0] != '\0') text_addf(text, " (%s)", o->error);
}

/* The health of a server whose last probe brought no facts. */
static const char *health_without_facts(const struct report_cluster *c, const struct view_observation *o,
                                        struct text *text)
{
    if (o == NULL || o->outcome == VIEW_NONE) {
        if (o == NULL) text_add(text, "not probed yet");
        else text_addf(text, "this manager cannot log in to it: %s", o->error);
        return "unknown";
    }
    add_failing(o, text);
    switch (o->outcome) {
    case VIEW_REFUSED:
    case VIEW_LOST: return "down";
    case VIEW_TIMED_OUT:
    case VIEW_UNREACHABLE: return "unreachable";
    case VIEW_LOGIN_REFUSED:
        if (o->says_expired) {
            /* Unlogged, because nothing is replicated if the replication account has expired, too. */
            text_addf(text, ": on each server SET sql_log_bin = 0, then ALTER USER ... IDENTIFIED BY (its password) "
                            "PASSWORD EXPIRE NEVER for the accounts in %s", c->cluster->defaults_file);
            if (c->cluster->flavour == FLAVOUR_MYSQL) text_add(text, "; lift super_read_only for that");
            return "login-refused";
        }
        text_addf(text, ": check group [%s] of %s on the managers", c->cluster->group, c->cluster->defaults_file);
        return "login-refused";
    case VIEW_TOO_MANY: return "too-many-connections";
    case VIEW_UNSUPPORTED: return "unsupported";
    case VIEW_DETACHED: return "no-data-nodes";
    case VIEW_NONE:
    case VIEW_OK:
    case VIEW_FAILED:
    case VIEW_OUTCOMES_N: break;
    }
    return "failing";
}

static const char *health_of_replica(const struct view_facts *f, struct text *text)
{
    if (f->channels_n == 0) {
        text_add(text, "does not replicate: it has no channel");
        return "stopped";
    }
    const struct view_channel *ch = &f->channels[0];
    if (ch->sql_errno != 0 || ch->io_errno != 0) {
        if (ch->sql_errno != 0) text_addf(text, "applier stopped by error %" PRIu32, ch->sql_errno);
        else text_addf(text, "receiver has error %" PRIu32, ch->io_errno);
        if (ch->error[0] != '\0') text_addf(text, ": %s", ch->error);
        return "broken";
    }
    if (ch->io == VIEW_IO_NO || !ch->applier) {
        const char *who = ch->io != VIEW_IO_NO ? "applier" : ch->applier ? "receiver" : "receiver and applier";
        text_addf(text, "%s stopped", who);
        return "stopped";
    }
    if (ch->io == VIEW_IO_CONNECTING) {
        text_addf(text, "receiver cannot connect to %s:%u", ch->source_host, ch->source_port);
        return "broken";
    }
    if (!f->read_only) {
        text_add(text, "accepts writes, but is not the master");
        return "writable";
    }
    return "ok";
}

/* What Regent does about a stopped replica, or why it does nothing. */
static void add_stopped(const struct report_cluster *c, uint8_t server, struct text *text)
{
    char buffer[REPORT_TEXT_SIZE];
    struct text t = TEXT_ON(buffer);
    if (c->view == NULL || server == c->cluster->master) return;
    plan_report_stopped(c->state, fsm_cluster_index(c->state, c->cluster), c->view, server, &t);
    if (t.len > 0) text_addf(text, "; %s", buffer);
}

/* Why a former master that is back stays quarantined. */
static void add_returning(const struct report_cluster *c, uint8_t server, struct text *text)
{
    char buffer[REPORT_TEXT_SIZE];
    struct text t = TEXT_ON(buffer);
    plan_report_returning(c->state, fsm_cluster_index(c->state, c->cluster), c->view, server, &t);
    if (t.len > 0) text_addf(text, "; %s", buffer);
}

/* Some reasons only say "rebuild it", but the server may have the last copy of a transaction. */
static void add_saving(const struct fsm_server *s, struct text *text)
{
    static const enum phrase terse[] = {PHRASE_may_hold_unacknowledged, PHRASE_may_hold_own, PHRASE_acker_of_given_up,
                                        PHRASE_has_skipped, PHRASE_has_undone, PHRASE_would_skip, PHRASE_ahead_of_log,
                                        PHRASE_has_discarded, PHRASE_leaves_data_out};
    bool is_advised = phrase_old_omits_saving(s->reason);
    for (size_t i = 0; i < ARRAY_LEN(terse) && !phrase_is_sentence(s->reason); i++) {
        is_advised |= phrase_has(s->reason, terse[i]);
    }
    if (is_advised) text_add(text, "; save its data directory first: it may have transactions that no other server "
                                   "has");
}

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
                    "session left open there (SHOW PROCESSLIST; its applier: %s)", f->held_up_ms / 1000,
              ch->doing[0] != '\0' ? ch->doing : "no state");
}

static bool has_promoted(const struct report_cluster *c)
{
    return c->diagnosis != NULL && c->diagnosis->row == DIAGNOSIS_PROMOTED;
}

static const char *health_of_staying(const struct report_cluster *c, uint8_t server, struct text *text)
{
    const struct fsm_server *s = &c->cluster->servers[server];
    if (!has_promoted(c) && errant_report(c->state, c->cluster, c->view, server, text)) {
        return s->state == SERVER_QUARANTINED ? "quarantined" : "attention";
    }
    if (s->state == SERVER_QUARANTINED) {
        text_add(text, PHRASE_SHOWN(s->reason));
        add_returning(c, server, text);
        add_saving(s, text);
        text_add(text, " (how it returns: docs/reference/limits.md, \"Return a quarantined server\")");
        return "quarantined";
    }
    if (s->maintenance || (server == c->cluster->master && fsm_is_in_place(c->cluster))) return "maintenance";
    if (add_offline(c, server, text)) return "failing";
    const struct view_facts *facts = report_facts(c->view, server);
    if (facts == NULL) return health_without_facts(c, best_observation(c->view, server), text);
    if (c->cluster->flavour == FLAVOUR_NDB) return report_sql_node_health(c, server, facts, text);
    if (s->state == SERVER_NEW) {
        size_t before = text->len;
        plan_report_waiting(c->state, fsm_cluster_index(c->state, c->cluster), c->view, server, text);
        if (text->len == before) text_add(text, "declared, not enrolled yet: nothing is written to it");
        else text_add(text, "; it is waiting, and becomes a member when that is done");
        return "new";
    }
    if (has_promoted(c) && server != c->cluster->master) return promoted_health(c->cluster, c->view, server, text);
    const char *health = "ok";
    if (server == c->cluster->master) {
        if (facts->read_only) {
            text_add(text, "is master, but read-only");
            health = "read-only";
        }
    } else {
        bool is_behind = plan_report_backlog(c->cluster, c->view, server, text);
        health = is_behind ? "applying" : health_of_replica(facts, text);
    }
    const char *more = diagnose_server(c->cluster, c->view, server);
    bool is_ok = strcmp(health, "ok") == 0;
    if (is_ok && more != NULL) text_add(text, more);
    if (!is_ok || more != NULL) add_stopped(c, server, text);
    if (!is_ok || more != NULL) return is_ok ? "attention" : health;
    if (server == c->cluster->master && report_stranger(c, text)) return "attention";
    if (report_refused_manager(c, server, text) || add_refused_accounts(c, server, text)) return "attention";
    if (device_add_trouble(c->cluster, c->view, server, text)) return "attention";
    size_t before = text->len;
    add_idle_applier(c, server, text);
    outside_add_trouble(facts, text);
    outside_add_missing(c->cluster, c->view, server, text);
    plan_report_events(c->cluster, c->view, server, text);
    return text->len > before ? "attention" : health;
}

static const char *health_with_window(const struct report_cluster *c, uint8_t server, struct text *text)
{
    size_t before = text->len;
    const char *health = health_of_staying(c, server, text);
    bool needs_attention = report_add_doubt(c, server, text);
    needs_attention |= report_difference(c, server, text);
    needs_attention |= report_add_durability(c, server, text);
    if (needs_attention && strcmp(health, "ok") == 0) health = "attention";
    if (c->cluster->servers[server].window.phase == fsm_window_phase_none) return health;
    if (text->len > before) text_add(text, "; ");
    (void)report_window(c, server, text);
    return strcmp(health, "ok") == 0 ? "attention" : health;
}

/* Only what is seen: no plan will repair anything, and the planner's reports rest on the invariants. */
static const char *health_in_broken_cluster(const struct report_cluster *c, uint8_t server, struct text *text)
{
    const struct fsm_server *s = &c->cluster->servers[server];
    const struct view_facts *facts = report_facts(c->view, server);
    if (s->state == SERVER_QUARANTINED) {
        text_add(text, PHRASE_SHOWN(s->reason));
        return "quarantined";
    }
    if (s->maintenance) return "maintenance";
    if (facts == NULL) return health_without_facts(c, best_observation(c->view, server), text);
    if (c->cluster->flavour == FLAVOUR_NDB) return report_sql_node_health(c, server, facts, text);
    if (server != c->cluster->master) return health_of_replica(facts, text);
    if (!facts->read_only) return "ok";
    text_add(text, "is master, but read-only");
    return "read-only";
}

const char *report_server_health(const struct report_cluster *c, uint8_t server, struct text *text)
{
    if (c->broken != NULL) return health_in_broken_cluster(c, server, text);
    if (c->cluster->servers[server].leaving == 0) return health_with_window(c, server, text);
    servers_report_leaving(c->state, fsm_cluster_index(c->state, c->cluster), c->view, server, text);
    return "leaving";
}

static const char *name_of(const struct fsm_cluster *cluster, uint8_t server)
{
    return server < cluster->servers_n ? cluster->servers[server].name : "none";
}

/* The master, or the one declared as such before enrolment. */
static uint8_t master_or_declared(const struct fsm_cluster *cluster)
{
    if (cluster->master != FSM_SERVER_NONE) return cluster->master;
    for (uint8_t i = 0; i < cluster->servers_n; i++)
        if (cluster->servers[i].declared == ROLE_MASTER) return i;
    return FSM_SERVER_NONE;
}

/* The youngest plan of the cluster, when it failed; else NULL. Its reason says why nothing more happens. */
static const struct fsm_plan *last_failed(const struct report_cluster *c)
{
    uint8_t slot = fsm_cluster_index(c->state, c->cluster);
    const struct fsm_plan *last = NULL;
    for (unsigned i = 0; i < FSM_PLANS_MAX; i++) {
        const struct fsm_plan *p = &fsm_plans_of(c->state, slot)[i];
        if (p->token != 0 && p->cluster == slot && (last == NULL || p->token > last->token)) last = p;
    }
    return last != NULL && last->state == PLAN_STATE_FAILED ? last : NULL;
}

static void add_last_failed(const struct report_cluster *c, struct text *text)
{
    const struct fsm_plan *p = last_failed(c);
    if (p == NULL) return;
    text_addf(text, "; the last plan (%s %" PRIu64 ") failed: %s", fsm_plan_kind_name(p->kind), p->token,
              p->reason[0] != '\0' ? PHRASE_SHOWN(p->reason) : "no reason was recorded");
}

/* True when some manager got an answer from the master; unknown counts as yes. */
static bool master_answers(const struct report_cluster *c)
{
    if (c->view == NULL || c->cluster->master >= FSM_SERVERS_MAX) return true;
    bool tried = false;
    for (uint8_t m = 0; m < c->view->managers_n && m < VIEW_MANAGERS_MAX; m++) {
        const struct view_manager *manager = &c->view->managers[m];
        enum view_outcome outcome = manager->servers[c->cluster->master].outcome;
        if (!manager->heard && m != c->view->self) continue;
        if (view_outcome_is_alive(outcome)) return true;
        if (outcome != VIEW_NONE) tried = true;
    }
    return !tried;
}

/* True when the master seems dead but is not replaced, because no follower is left to confirm that it is not just cut
 * off. */
static bool is_given_no_verdict(const struct report_cluster *c)
{
    const struct view_observation *o = best_observation(c->view, c->cluster->master);
    bool is_long = o != NULL && o->failing_ms > 2 * (int64_t)c->cluster->timeout_ms;
    return c->diagnosis->row == DIAGNOSIS_WAITING && is_long && !master_answers(c);
}

/* True when a majority cannot read the master, and a manager that can reads it as closed. */
static bool is_seen_closed(const struct report_cluster *c)
{
    const struct view_observation *o = best_observation(c->view, c->cluster->master);
    enum diagnosis_row row = c->diagnosis->row;
    if (row == DIAGNOSIS_OK || row == DIAGNOSIS_BLOCKED || o == NULL) return false;
    return o->outcome == VIEW_OK && o->facts.set && o->facts.read_only;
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
    for (uint8_t i = 0; c->view != NULL && i < c->cluster->servers_n; i++) {
        const struct view_observation *o = best_observation(c->view, i);
        if (o == NULL || report_facts(c->view, i) != NULL) continue;
        text_addf(text, "; %s: ", c->cluster->servers[i].name);
        (void)health_without_facts(c, o, text);
        return;
    }
}

static bool has_no_master(const struct report_cluster *c, struct text *text)
{
    const struct fsm_cluster *cluster = c->cluster;
    const char *name = name_of(cluster, cluster->master);
    if (cluster->epoch == 0 || cluster->master == FSM_SERVER_NONE) {
        text_add(text, "not enrolled yet: ");
        size_t begun = text->len;
        plan_report_unenrolled(c->state, fsm_cluster_index(c->state, c->cluster), c->view, text);
        if (text->len == begun) text_add(text, "its servers are being examined, and there is no failover");
        add_unread(c, text);
        add_last_failed(c, text);
        return true;
    }
    if (c->diagnosis == NULL) return false;
    enum diagnosis_row row = c->diagnosis->row;
    bool is_closed = row == DIAGNOSIS_RESTARTED || row == DIAGNOSIS_CLOSED;
    if (row == DIAGNOSIS_GONE || row == DIAGNOSIS_SILENT || is_closed) {
        text_addf(text, "%s: %s", name, diagnosis_text(row));
        if (row == DIAGNOSIS_CLOSED) text_addf(text, "; it stays so until %s", c->diagnosis->change);
        if (row == DIAGNOSIS_RESTARTED) restarted_report(c->state, fsm_cluster_index(c->state, cluster), c->view, text);
        if (row == DIAGNOSIS_SILENT) add_silent(c, text);
        if (!is_closed && unit_prevents_fence(cluster, fsm_reign_current(cluster))) {
            text_add(text, "; ");
            unit_add_unfenced(cluster, cluster->master, text);
        }
        add_last_failed(c, text);
        return true;
    }
    if (add_offline(c, cluster->master, text)) return true;
    if (is_given_no_verdict(c)) {
        text_addf(text, "%s answers no manager, and no follower is there to confirm its death, so it is not replaced "
                        "automatically: bring it back, or regent failover %s", name, cluster->name);
        return true;
    }
    if (is_seen_closed(c)) {
        text_addf(text, "%s is read-only for the managers that read it (%s)", name, diagnosis_text(row));
        add_last_failed(c, text);
        return true;
    }
    if (cluster->paused && !master_answers(c)) {
        text_addf(text, "%s answers no manager, and the cluster is paused: no failover begins automatically", name);
        return true;
    }
    return false;
}

/* Counts problems; the first one goes into 'text'. */
struct findings {
    unsigned n;
    struct text *text;
};

static void found(struct findings *f, const char *who, const char *what)
{
    if (f->n++ == 0) text_addf(f->text, "%s%s%s", who, who[0] != '\0' ? ": " : "", what);
}

/* A setting that an operator has to change on the master. In a reign without ackers Regent itself keeps semi-sync off:
 * otherwise commits would wait for ever. */
static const char *source_problem(const struct report_cluster *c, const struct fsm_reign *reign)
{
    const struct view_facts *seen = report_facts(c->view, c->cluster->master);
    if (seen == NULL) return NULL;
    struct view_facts facts = *seen;
    if (fsm_reign_awaited(c->cluster, reign) == 0) facts.source_enabled = facts.source_on = true;
    return proof_master_problem(&facts, reign != NULL ? reign->k : 0);
}

static void find_reign(const struct report_cluster *c, struct findings *f)
{
    const struct fsm_cluster *cluster = c->cluster;
    const struct fsm_reign *reign = fsm_reign_current(cluster);
    const char *problem = source_problem(c, reign);
    if (cluster->durability == DURABILITY_ASYNC) return;
    if (problem != NULL)
        found(f, name_of(cluster, cluster->master), problem);
    else if (reign == NULL || !reign->lossless || reign->ackers == 0)
        found(f, "", "commits are not acknowledged by a backup: a failover now may lose writes");
    else if (cluster->backup == FSM_SERVER_NONE)
        found(f, "", "there is no backup master");
    else if (reign->k < cluster->acks_n)
        found(f, "", "commits wait for fewer acknowledgements than `ackers` in the cluster file, so a write has fewer "
                     "copies: Regent raises the count when enough replicas acknowledge");
}

static void find_servers(const struct report_cluster *c, struct findings *f)
{
    for (uint8_t i = 0; i < c->cluster->servers_n; i++) {
        char buffer[REPORT_TEXT_SIZE];
        struct text why = TEXT_ON(buffer);
        const char *health = report_server_health(c, i, &why);
        if (strcmp(health, "ok") == 0) continue;
        if (c->view == NULL && strcmp(health, "unknown") == 0) continue; /* Nothing was observed yet. */
        char line[REPORT_TEXT_SIZE];
        TEXT_FORMAT(line, "%s: %s", health, buffer);
        found(f, c->cluster->servers[i].name, line);
    }
}

static void find_nodes(const struct report_cluster *c, struct findings *f)
{
    for (uint8_t i = 0; i < c->cluster->nodes.n; i++) {
        char buffer[REPORT_TEXT_SIZE];
        struct text why = TEXT_ON(buffer);
        const struct fsm_node *node = &c->cluster->nodes.list[i];
        if (text_equal(report_node_health(c, node, &why), "down")) found(f, node->name, buffer);
    }
}

/* An operator switched semi-sync on: Regent leaves it as it is. */
static void find_unwanted_semi_sync(const struct report_cluster *c, struct findings *f)
{
    const struct view_facts *master = report_facts(c->view, c->cluster->master);
    if (c->cluster->durability != DURABILITY_ASYNC || master == NULL || !master->source_enabled) return;
    found(f, name_of(c->cluster, c->cluster->master),
          ADVICE(master, "semi-sync is on, though the cluster is async: SET GLOBAL ", ADVICE_SEMI_SYNC,
                 "_enabled = 0, or declare another durability"));
}

static void find_unconfirmed(const struct fsm_cluster *cluster, struct findings *f)
{
    char line[REPORT_TEXT_SIZE];
    struct text t = TEXT_ON(line);
    if (!fsm_awaits_confirmation(cluster)) return;
    text_addf(&t, "it would accept writes after a restart, so failovers begin on command only: put %s into the option "
                  "file of every server (no restart is needed), then: regent cluster confirm %s",
              traits_of(cluster)->boot_lines, cluster->name);
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        if (fsm_set_has(cluster->boots_open, i)) found(f, cluster->servers[i].name, line);
    }
}

static void find_units(const struct fsm_cluster *cluster, struct findings *f)
{
    if (unit_unconfirmed(cluster) != 0 && f->n++ == 0) unit_add_advice(cluster, f->text);
}

static void find_lease(const struct report_cluster *c, struct findings *f)
{
    char line[REPORT_TEXT_SIZE];
    struct text t = TEXT_ON(line);
    if (c->input != NULL) lease_report(c->input, &t);
    if (t.len > 0) found(f, name_of(c->cluster, c->cluster->master), line);
}

/* A setting that a restart has lost would show only after the next failover. */
static void add_ring_finding(void *arg, const struct ring_finding *finding)
{
    struct findings *f = arg;
    if (finding->level != RING_REFUSAL || text_equal(finding->point, "unread") || f->n++ > 0) return;
    text_addf(f->text, "%s: %s; regent channel check has the repair", finding->server, finding->why);
}

static void find_channels(const struct report_cluster *c, struct findings *f)
{
    for (uint8_t i = 0; c->input != NULL && i < c->cluster->channels_n; i++) {
        struct channel_report report;
        channel_report(c->input, &c->cluster->channels[i], &report);
        if (report.is_well || f->n++ > 0) continue;
        text_addf(f->text, "channel %s: %s: %s", c->cluster->channels[i].spec.name, report.state, report.problem);
    }
    if (c->input != NULL && fsm_cluster_is_linked(c->state, c->cluster)) ring_check(c->input, add_ring_finding, f);
}

static bool verdict_is_good(const struct report_cluster *c)
{
    return c->diagnosis == NULL || c->diagnosis->row == DIAGNOSIS_OK || c->diagnosis->row == DIAGNOSIS_PAUSED;
}

static void find_all(const struct report_cluster *c, struct findings *f)
{
    if (!verdict_is_good(c)) {
        char line[FSM_TEXT_SIZE];
        TEXT_FORMAT(line, "%s (verdict %s)", diagnosis_text(c->diagnosis->row), diagnosis_name(c->diagnosis->row));
        found(f, name_of(c->cluster, c->cluster->master), line);
    }
    find_unconfirmed(c->cluster, f);
    find_servers(c, f);
    find_nodes(c, f);
    find_reign(c, f);
    find_lease(c, f);
    find_channels(c, f);
    find_unwanted_semi_sync(c, f);
    find_units(c->cluster, f);
}

static bool is_degraded(const struct report_cluster *c, struct text *text)
{
    struct findings f = {.text = text};
    find_all(c, &f);
    if (f.n > 1) text_addf(text, "; and %u more", f.n - 1);
    return f.n > 0;
}

/* Commits wait: names the ackers and their health. */
static void add_stalled(const struct report_cluster *c, struct text *text)
{
    const struct fsm_reign *reign = fsm_reign_current(c->cluster);
    text_addf(text, "commits on %s wait for an acknowledgement", name_of(c->cluster, c->cluster->master));
    for (uint8_t i = 0; reign != NULL && i < c->cluster->servers_n; i++) {
        if (!fsm_set_has(reign->ackers, i)) continue;
        text_addf(text, "; acker %s is ", c->cluster->servers[i].name);
        char buffer[REPORT_TEXT_SIZE];
        struct text why = TEXT_ON(buffer);
        text_add(text, report_server_health(c, i, &why));
        if (why.len > 0) text_addf(text, " (%s)", buffer);
    }
    text_add(text, "; ");
    plan_report_stalled(c->state, fsm_cluster_index(c->state, c->cluster), c->view, text);
}

static void add_locked(const struct view_commits *commits, const char *name, struct text *text)
{
    text_addf(text, "a lock blocks all writes on %s (a backup job, FLUSH TABLES WITH READ LOCK)", name);
    if (commits->holder[0] == '\0') {
        text_add(text, ": SHOW PROCESSLIST there shows the sessions, one of which holds it");
        return;
    }
    text_addf(text, ", most likely that of session %s: end that job, or KILL %.*s there", commits->holder,
              (int)strcspn(commits->holder, " "), commits->holder);
}

/* Commits hang on the master itself. */
static void add_unusable(const struct report_cluster *c, struct text *text)
{
    const struct view_facts *facts = report_facts(c->view, c->cluster->master);
    const char *name = name_of(c->cluster, c->cluster->master);
    if (facts != NULL && facts->commits.space_n > 0) {
        text_addf(text, "no commit ends on %s, because a disk is full there: free space on the disk of its binary log "
                        "and its data; then it resumes within a minute", name);
        return;
    }
    if (facts != NULL && facts->commits.locked_n > 0) {
        add_locked(&facts->commits, name, text);
        return;
    }
    text_addf(text, "no commit has ended on %s", name);
    int64_t hung_ms = facts != NULL ? facts->commits.hung_ms : 0;
    if (hung_ms > 0) text_addf(text, " for %" PRId64 " s", hung_ms / 1000);
    text_add(text, ", though no acknowledgement is missing: check its disk and its error log");
}

static void add_outlook(const struct report_cluster *c, struct text *text)
{
    if (c->view == NULL || c->state->version < 2) return;
    text_add(text, "; ");
    sick_add_outlook(c->cluster, c->view, text);
}

static enum report_state state_of_ndb(const struct report_cluster *c, struct text *text)
{
    char buffer[REPORT_TEXT_SIZE];
    struct text ring = TEXT_ON(buffer);
    bool is_down = report_ndb_is_down(c, text), is_out = c->input != NULL && ring_report(c->input, &ring);
    if (is_out) text_addf(text, "%s%s", is_down ? "; " : "", buffer);
    if (is_down || is_out) return is_down ? REPORT_DOWN : REPORT_DEGRADED;
    if (!c->cluster->paused) return is_degraded(c, text) ? REPORT_DEGRADED : REPORT_OK;
    text_add(text, "paused by an operator: the channels into it are not moved");
    return REPORT_PAUSED;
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

enum report_state report_cluster_state(const struct report_cluster *c, struct text *text)
{
    const struct fsm_cluster *cluster = c->cluster;
    const struct fsm_plan *plan = cluster->plan != 0 ? fsm_plan_find(c->state, cluster->plan) : NULL;
    if (c->broken != NULL) {
        enum report_state state = state_of_broken(c, plan, text);
        if (state != REPORT_DEGRADED) text_add(text, "; ");
        broken_report(c->state, cluster, c->broken, text);
        return state;
    }
    if (plan != NULL && fsm_plan_moves_master(plan) && plan->state == PLAN_STATE_RUNNING) {
        if (plan->from == plan->to) {
            text_addf(text, "plan %" PRIu64 " opens %s again, now at step %s; `regent plan show %"
                            PRIu64 "` shows more", plan->token, name_of(cluster, plan->to), fsm_step_name(plan->step),
                      plan->token);
            return REPORT_FAILING_OVER;
        }
        text_addf(text, "plan %" PRIu64 " replaces %s by %s, now at step %s; `regent plan show %" PRIu64 "` shows more",
                  plan->token, name_of(cluster, plan->from), name_of(cluster, plan->to), fsm_step_name(plan->step),
                  plan->token);
        return REPORT_FAILING_OVER;
    }
    uint8_t master = master_or_declared(cluster);
    if (master < cluster->servers_n && cluster->servers[master].state == SERVER_QUARANTINED) {
        text_addf(text, "%s, the %smaster, is quarantined: %s", cluster->servers[master].name,
                  cluster->epoch == 0 ? "declared " : "", PHRASE_SHOWN(cluster->servers[master].reason));
        return REPORT_QUARANTINED;
    }
    if (has_promoted(c)) {
        promoted_report(cluster, c->view, text);
        return REPORT_PROMOTED;
    }
    if (cluster->flavour == FLAVOUR_NDB) return state_of_ndb(c, text);
    if (c->input != NULL && ring_report(c->input, text)) {
        const struct view_facts *facts = report_facts(c->view, cluster->master);
        return facts != NULL && !facts->read_only ? REPORT_DEGRADED : REPORT_NO_MASTER;
    }
    if (has_no_master(c, text)) return REPORT_NO_MASTER;
    if (c->diagnosis != NULL && c->diagnosis->row == DIAGNOSIS_BLOCKED) {
        add_stalled(c, text);
        return REPORT_STALLED;
    }
    if (c->diagnosis != NULL && c->diagnosis->row == DIAGNOSIS_UNUSABLE) {
        add_unusable(c, text);
        add_outlook(c, text);
        return REPORT_UNUSABLE;
    }
    if (cluster->paused) {
        if (report_window(c, FSM_SERVER_NONE, text) == NULL)
            text_add(text, "paused by an operator: no failover begins automatically");
        return REPORT_PAUSED;
    }
    return is_degraded(c, text) ? REPORT_DEGRADED : REPORT_OK;
}
