/* Problems of a replica's IO and SQL threads: private.h. PURE. */
#include <inttypes.h>

#include "fsm/kind.h"
#include "manager/ops/problems/private.h"
#include "model/advice.h"
#include "model/passing.h"
#include "model/relay_log.h"
#include "plan/evidence.h"
#include "plan/jobs.h"
#include "plan/outside.h"
#include "plan/series.h"

/* True when all that the replica lacks is a master that answers. */
static bool is_waiting(const struct report_cluster *c, const struct view_facts *f)
{
    const struct view_channel *ch = &f->channels[0];
    if (f->channels_n == 0 || observed_master_answers(c)) return false;
    if (ch->io != VIEW_IO_CONNECTING || !ch->applier || ch->sql_errno != 0) return false;
    if (c->cluster->watch_only) return ch->source_server_id == c->cluster->watch.baseline.server_id;
    return f->read_only && evidence_channel_from(c->cluster, f, c->cluster->master) == ch;
}

/* A failover stops the IO thread, which keeps the error of its lost connection until it gets the new master. */
static bool awaits_new_master(const struct report_cluster *c, const struct view_facts *f)
{
    const struct fsm_plan *plan = observed_running_plan(c);
    const struct view_channel *ch = &f->channels[0];
    if (plan == NULL || plan->kind != PLAN_FAILOVER || c->broken != NULL || f->channels_n == 0) return false;
    if (ch->sql_errno != 0 || passing_source_refuses(ch->io_errno)) return false; /* No failover cures these. */
    return ch->io_errno != 0 || ch->io == VIEW_IO_CONNECTING;
}

/* NULL: both run. */
static const char *judge_threads(const struct view_facts *f, struct text *text)
{
    const struct view_channel *ch = &f->channels[0];
    if (f->channels_n == 0) {
        text_add(text, outside_is_unmanaged(f) ? "it has no channel from its cluster" : "it has no channel");
        return "stopped";
    }
    if (ch->sql_errno != 0 || ch->io_errno != 0) {
        if (ch->sql_errno != 0) text_addf(text, "SQL thread stopped by error %" PRIu32, ch->sql_errno);
        else text_addf(text, "IO thread has error %" PRIu32, ch->io_errno);
        if (ch->error[0] != '\0') text_addf(text, ": %s", ch->error);
        return "broken";
    }
    if (ch->io == VIEW_IO_NO || !ch->applier) {
        text_addf(text, "%s thread stopped", ch->io != VIEW_IO_NO ? "SQL" : ch->applier ? "IO" : "IO and SQL");
        return "stopped";
    }
    if (ch->io != VIEW_IO_CONNECTING) return NULL;
    text_addf(text, "IO thread cannot connect to %s:%u", ch->source_host, ch->source_port);
    return "broken";
}

/* Only beside a healthy master: otherwise the relay log, which a new source discards, may have a last copy. */
static void advise_own_channel(const struct report_cluster *c, struct problem *p)
{
    problem_doing(p, "Regent does not change a channel from outside of the cluster.");
    if (!observed_is(c, DIAGNOSIS_OK) || observed_running_plan(c) != NULL) {
        problem_next(p, "Leave its replication as it is until the master is writable and no plan runs.");
        return;
    }
    problem_next(p, "Let %s replicate from %s again. The other source may stay, on a named channel of its own.",
                 p->subject, name_of(c->cluster, c->cluster->master));
}

const char *problem_of_threads(const struct report_cluster *c, uint8_t server, struct problem *p, struct text *detail)
{
    const struct view_facts *f = report_facts(c->view, server);
    if (is_waiting(c, f)) {
        text_addf(detail, "it waits for its master %s", c->cluster->servers[c->cluster->master].name);
        return "waiting";
    }
    if (awaits_new_master(c, f)) {
        text_add(detail, "it waits for the end of the failover");
        return "waiting";
    }
    const char *health = judge_threads(f, detail);
    if (health != NULL) {
        problem_is(p, PROBLEM_STOPPED, "%s does not replicate (%s).", p->subject, detail->base);
        problem_doing(p, "Regent keeps watching it.");
        problem_next(p, "If that lasts, look for the cause in the error log of %s.", p->subject);
        if (f->channels_n == 0 && outside_is_unmanaged(f) && !c->cluster->watch_only) advise_own_channel(c, p);
        return health;
    }
    if (c->cluster->watch_only) return problem_of_circle(c, server, p, detail) ? "attention" : "ok";
    if (f->read_only) return "ok";
    text_add(detail, "accepts writes, but is not the master");
    problem_is(p, PROBLEM_ATTENTION, "%s is writable, but is not the master.", p->subject);
    problem_doing(p, "Regent cannot protect what is written there.");
    problem_next(p, "Make %s read-only.", p->subject);
    (void)TEXT_COPY(p->command, ADVICE(f, "SET GLOBAL ", ADVICE_READ_ONLY, " = 1;"));
    return "writable";
}

/* Only beside a healthy master: otherwise commits or a failover may be waiting for this replica. */
static bool needs_new_data(const struct report_cluster *c, uint8_t server)
{
    const struct view_channel *ch = &report_facts(c->view, server)->channels[0];
    if (!observed_is(c, DIAGNOSIS_OK)) return false;
    return passing_is_divergence(ch->sql_errno) || passing_source_refuses(ch->io_errno);
}

bool problem_advise_upgrade(const struct report_cluster *c, uint8_t server, struct problem *p)
{
    const char *cluster = c->cluster->name, *name = name_of(c->cluster, server);
    if (c->view == NULL || !observed_is(c, DIAGNOSIS_OK) || !series_needs_upgrade(c->cluster, c->view, server))
        return false;
    if (observed_has_agent(c, server)) {
        problem_next(p, "Stop %s, install the master's version on its host, then run regent server start %s %s.", name,
                     cluster, name);
        TEXT_FORMAT(p->command, "regent server stop %s %s", cluster, name);
    } else {
        problem_next(p, "Upgrade %s to the master's version in maintenance, then run regent maintenance off %s %s.",
                     name, cluster, name);
        TEXT_FORMAT(p->command, "regent maintenance on %s %s --reason upgrade", cluster, name);
    }
    return true;
}

static void blame_version(const struct report_cluster *c, uint8_t server, struct problem *p, struct text *detail)
{
    char buffer[REPORT_TEXT_SIZE];
    struct text difference = TEXT_ON(buffer);
    series_add_difference(c->cluster, c->view, server, &difference);
    problem_doing(p, "Regent cannot repair it: %s, and may not know that statement.", buffer);
    text_addf(detail, "; %s: upgrade it", buffer);
}

/* Only while it receives from a healthy master: otherwise that log may have the last copy of a write. */
static bool advise_refetch(const struct report_cluster *c, uint8_t server, struct problem *p)
{
    const struct view_facts *f = report_facts(c->view, server);
    const struct view_channel *ch = &f->channels[0];
    if (!observed_is(c, DIAGNOSIS_OK) || ch->io != VIEW_IO_YES || !ch->gtid) return false;
    if (f->outside_n > 0 || ch->delay_s > 0) return false; /* MySQL's reset would hit those, too. */
    if (!relay_log_is_unreadable(ch)) return false;
    problem_doing(p, "Its relay log is damaged, so a start of its SQL thread would fail again.");
    problem_next(p, "While the master is writable, let %s fetch that log again. Then check its disk.", p->subject);
    const char *discard = words_is_mysql(f->version) ? ADVICE(f, "", ADVICE_STOP_AND("; RESET"), "") : "STOP SLAVE";
    TEXT_FORMAT(p->command, "%s; %s", discard, ADVICE(f, "", ADVICE_START, ";"));
    return true;
}

static void advise(const struct report_cluster *c, uint8_t server, struct problem *p, struct text *detail)
{
    char buffer[REPORT_TEXT_SIZE];
    struct text advice = TEXT_ON(buffer);
    enum replica_stop stop = plan_report_stopped(c->state, fsm_cluster_index(c->state, c->cluster), c->view, server,
                                              &advice);
    if (advice.len == 0 || advise_refetch(c, server, p)) return;
    text_addf(detail, "; %s", buffer);
    switch (stop) {
    case REPLICA_STOP_BY_HAND:
        problem_doing(p, "Regent does not start it, because it was stopped by hand.");
        problem_next(p, "Ask the person who stopped it. If they are done, start replication on %s.", p->subject);
        (void)TEXT_COPY(p->command, ADVICE(report_facts(c->view, server), "", ADVICE_START, ";"));
        break;
    case REPLICA_STOP_AWAITS_MASTER:
        problem_doing(p, "Regent leaves it as it is while it cannot read both it and the master.");
        problem_next(p, "Do not start or reset its replication now: its relay log may have the last copy of writes.");
        break;
    case REPLICA_STOP_IS_REPAIRED:
        problem_doing(p, "%s.", buffer);
        problem_next(p, "%s", "");
        break;
    case REPLICA_STOP_OTHER:
        if (needs_new_data(c, server)) {
            problem_doing(p, "Regent skips no transaction, so it cannot catch up with the data that it has.");
            problem_advise_rebuild(c, server, p);
            break;
        }
        problem_doing(p, "Regent has not been able to repair it.");
        problem_next(p, "Look at %s: %s.", p->subject, buffer);
        break;
    }
}

/* A plan restarts its IO thread, or has done so since the last probe may have been taken. */
static bool is_reconnected(const struct report_cluster *c, uint8_t server)
{
    enum { PROBED_MS = 1500 };
    const struct view_facts *f = report_facts(c->view, server);
    const struct view_channel *ch = &f->channels[0];
    if (c->input == NULL || c->broken != NULL || !f->read_only) return false;
    if (f->channels_n == 0 || ch->io_errno != 0 || ch->sql_errno != 0) return false;
    for (const struct fsm_plan *plan = c->state->plans; plan < c->state->plans + fsm_plans_end(c->state); plan++) {
        if (plan->token == 0 || plan->cluster != c->input->cluster) continue;
        if (plan->from != server && plan->acker != server && !fsm_plan_moves_master(plan)) continue;
        if (plan->state == PLAN_STATE_RUNNING) return true;
        int64_t ended_ms = (c->input->wall.us - plan->ended.us) / 1000;
        if (plan->state == PLAN_STATE_FINISHED && ended_ms >= 0 && ended_ms < PROBED_MS) return true;
    }
    return false;
}

const char *problem_of_replica(const struct report_cluster *c, uint8_t server, struct problem *p, struct text *detail)
{
    const char *health = "applying";
    if (plan_report_backlog(c->cluster, c->view, server, detail)) {
        problem_is(p, PROBLEM_ATTENTION, "%s still applies what it received from the old master.", p->subject);
        const struct view_facts *f = report_facts(c->view, server);
        uint32_t delay_s = f != NULL ? f->channels[0].delay_s : 0;
        if (delay_s == 0) problem_doing(p, "Regent waits for that.");
        else problem_doing(p, "Regent waits for that: its delay is %u s. Until then it gets no new writes.", delay_s);
    } else {
        health = problem_of_threads(c, server, p, detail);
    }
    if (text_equal(health, "ok")) {
        const char *finding = diagnose_server(c->cluster, c->view, server);
        if (finding == NULL) return health;
        text_add(detail, finding);
        problem_quote(p, PROBLEM_ATTENTION, finding);
        health = "attention";
    }
    if (p->next[0] != '\0' && is_reconnected(c, server)) {
        problem_doing(p, "Regent has just changed its replication, which takes a moment to connect.");
        problem_next(p, "Look again in a few seconds.");
    }
    if (problem_advise_upgrade(c, server, p)) blame_version(c, server, p, detail);
    else advise(c, server, p, detail);
    return health;
}
