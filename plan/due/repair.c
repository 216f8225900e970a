/* Questions and exits that the plans of repair share: repair.h. PURE. */
#include "plan/due/repair.h"

#include "fsm/kind.h"
#include "lib/base/mark.h"
#include "model/position.h"
#include "plan/due/protect.h"
#include "plan/evidence.h"
#include "plan/rules/proof.h"

enum {
    CURRENT_MS = 1000, /* MariaDB counts the lag in whole seconds. */
    LATELY_MS = 1800000,
    DOUBLINGS_MAX = 6,
};

const struct view_channel *repair_receiver(const struct work *w, uint8_t server)
{
    if (!work_reads(w, server)) return NULL;
    const struct view_facts *f = facts_of(w, server);
    const struct view_channel *ch = evidence_channel_from(w->cluster, f, w->cluster->master);
    if (f->channels_n != 1 || !f->read_only) return NULL;
    return ch != NULL && ch->io == VIEW_IO_YES && ch->gtid ? ch : NULL;
}

bool repair_has_no_lag(const struct view_facts *facts)
{
    const struct view_channel *ch = &facts->channels[0];
    if (!ch->applier || ch->delay_s > 0 || ch->lag_ms < 0 || ch->lag_ms > CURRENT_MS) return false;
    return facts->held_up_ms < CURRENT_MS;
}

bool repair_is_current(const struct work *w, uint8_t server)
{
    return repair_has_received(w, server, INT64_MAX) && repair_has_no_lag(facts_of(w, server));
}

bool repair_has_received(const struct work *w, uint8_t server, int64_t within_ms)
{
    if (repair_receiver(w, server) == NULL) return false;
    const char *received = evidence_asked_last(w->cluster, w->in->view, server)->facts.channels[0].received;
    for (uint8_t m = 0; m < w->in->view->managers_n; m++) {
        const struct view_observation *o = &w->in->view->managers[m].servers[w->cluster->master];
        if (!evidence_heard(w->in->view, m) || !evidence_ok(w->cluster, o)) continue;
        if (evidence_is_after(o, within_ms) && position_contains(w->cluster->flavour, received, o->facts.binlog)) {
            return true;
        }
    }
    const struct view_earlier *e = evidence_earlier(w->cluster, w->in->view, w->cluster->master, 0, within_ms);
    if (e == NULL || !position_contains(w->cluster->flavour, received, e->binlog)) return false;
    MARK(received_by_earlier_probe);
    return true;
}

/* The binary log of a restored server lacks the domains that have been idle since. */
bool repair_can_serve(const struct work *w, uint8_t source, const char *position)
{
    const struct view_facts *f = facts_of(w, source);
    return position_contains(w->cluster->flavour, f->binlog, position) ||
           position_contains(w->cluster->flavour, f->executed, position);
}

bool repair_is_attached(const struct work *w, uint8_t server)
{
    return repair_receiver(w, server) != NULL && w->cluster->servers[server].state == SERVER_MEMBER &&
           facts_of(w, server)->replica_on;
}

bool repair_is_lost(const struct work *w, uint8_t server)
{
    int64_t back_ms = evidence_self(w->in->view, server)->back_ms;
    bool is_just_back = back_ms >= 0 && back_ms < evidence_fresh_ms(w->cluster);
    unsigned n = 0;
    for (uint8_t m = 0; m < w->in->view->managers_n; m++) {
        const struct view_observation *o = &w->in->view->managers[m].servers[server];
        if (!evidence_heard(w->in->view, m) || !evidence_fails(w->cluster, o)) continue;
        if (is_just_back && work_is_read_after(w, server, o->failing_ms)) { /* The leader has seen that first. */
            MARK(repair_sees_return_first);
            continue;
        }
        n += o->outcome == VIEW_REFUSED || o->failing_ms >= w->cluster->timeout_ms;
    }
    return n >= evidence_majority(w->in->view);
}

bool repair_is_cut_off(const struct work *w, uint8_t server)
{
    enum { CONNECT_MS = 2000 }; /* A receiver gives its connection up before a long timeout is over. */
    const struct view_observation *o = evidence_self(w->in->view, server);
    const struct view_channel *ch = evidence_channel_from(w->cluster, &o->facts, w->cluster->master);
    if (ch == NULL || ch->io == VIEW_IO_NO || !work_reads(w, server)) return false;
    bool is_overdue = evidence_idle_ms(o, ch) >= (int64_t)w->cluster->timeout_ms;
    if (ch->io == VIEW_IO_YES) return is_overdue && evidence_reports_silence(w->cluster, ch);
    return is_overdue || evidence_idle_ms(o, ch) >= CONNECT_MS;
}

bool repair_stays_cut_off(const struct work *w, uint8_t server)
{
    enum { RECONNECT_MS = 5000 };
    const struct view_observation *o = evidence_self(w->in->view, server);
    if (!repair_is_cut_off(w, server)) return false;
    return evidence_idle_ms(o, evidence_channel_from(w->cluster, &o->facts, w->cluster->master)) >= RECONNECT_MS;
}

bool repair_has_old_channel(const struct work *w)
{
    const struct fsm_plan *promotion = work_find_plan(w, w->cluster->reigns[0].token);
    if (promotion == NULL || !fsm_plan_is_promotion(promotion) || promotion->to != w->cluster->master) return false;
    const struct view_facts *f = facts_of(w, w->cluster->master);
    for (uint8_t i = 0; f->channels_n == 1 && i < w->cluster->servers_n; i++) {
        if (evidence_channel_from(w->cluster, f, i) != NULL) return true;
    }
    return false;
}

bool repair_pauses(const struct work *w, enum fsm_plan_kind kind, uint8_t server, int64_t first_ms, bool only_failed)
{
    int64_t newest_ms = LATELY_MS;
    unsigned n = 0;
    FOR_EACH_PLAN(w, p) {
        if (p->kind != kind || p->epoch != w->cluster->epoch) continue;
        if (p->state == PLAN_STATE_RUNNING || (only_failed && p->state == PLAN_STATE_FINISHED)) continue;
        int64_t ms = work_since_ms(w, p);
        if ((p->from != server && p->acker != server) || ms >= LATELY_MS) continue;
        if (n <= DOUBLINGS_MAX) n++;
        if (ms < newest_ms) newest_ms = ms;
    }
    return n > 0 && newest_ms < first_ms << (n - 1);
}

bool repair_yields_to_replacement(struct work *w)
{
    if (protect_ends_for_failover(w)) return true;
    /* A plan with an acker is itself the one that commits wait for. */
    if (w->plan->acker != FSM_SERVER_NONE || (!attach_is_urgent(w) && !degrade_is_due(w))) return false;
    WORK_FAIL(w, backup_first, work_name(w, w->cluster->master));
    return true;
}

/* The plan's own time limit is not enough, since each new leader starts it again. */
bool repair_yields(struct work *w)
{
    if (repair_yields_to_replacement(w)) return true;
    if (w->plan->acker != FSM_SERVER_NONE || w->update->diagnosis.row != DIAGNOSIS_BLOCKED) return false;
    if (follow_has_master(w) && proof_withdraw(w)) return true; /* A restarted acker is reconnected only after that. */
    if (!stall_comes_first(w)) return false;
    MARK(repair_yields_to_acker);
    WORK_FAIL(w, commits_first, work_name(w, w->cluster->master));
    return true;
}

bool repair_may_act(struct work *w)
{
    if (follow_has_master(w)) return !proof_withdraw(w);
    WORK_WHY(w, "waiting until the master %s is reachable and writable", work_name(w, w->cluster->master));
    return false;
}

const char *repair_error(const struct work *w, uint8_t server, enum verb_kind kind)
{
    const struct verb_outcome *o = work_outcome(w, server, kind);
    return o != NULL && o->error[0] != '\0' ? o->error : "no answer";
}

bool repair_lacks_fence(const struct work *w, uint8_t server)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    const struct view_observation *o = evidence_self(w->in->view, server);
    if (!work_may_touch(w, server) || !evidence_ok(w->cluster, o)) return false;
    if (s->identity[0] == '\0' || o->facts.identity[0] != '\0') return false;
    if (s->server_id == 0 || o->facts.server_id != s->server_id) return false; /* It may be another server. */
    if (server == w->cluster->master) return evidence_is_serving(w->cluster, &o->facts);
    return o->facts.read_only;
}

static bool has_missed_failover_without_fence(const struct work *w, uint8_t server)
{
    if (server == w->cluster->master || !repair_lacks_fence(w, server)) return false;
    if (evidence_feed(w->cluster, facts_of(w, server)) != NULL) return false; /* That is for a plan FOLLOW. */
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (i != server && evidence_channel_from(w->cluster, facts_of(w, server), i) != NULL) return true;
    }
    return false;
}

bool repair_lacks_fence_elsewhere(const struct work *w, uint8_t server)
{
    return w->cluster->last_forked == 0 && has_missed_failover_without_fence(w, server);
}

bool repair_lacks_fence_after_fork(const struct work *w, uint8_t server)
{
    return w->cluster->last_forked != 0 && has_missed_failover_without_fence(w, server);
}
