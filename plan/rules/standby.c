/* Compares a standby site with its primary: plan/standby.h. PURE. */
#include "plan/standby.h"

#include "model/advice.h"
#include "model/position.h"
#include "plan/rules/ring.h"

/* --- becoming one --- */

/* A server drops every transaction that has its own id, and MySQL numbers transactions by the UUID. */
static bool has_twin_in(const struct work *w, const struct fsm_cluster *other, struct text *t)
{
    const struct view *view = w->in->others[fsm_cluster_index(w->in->state, other)];
    for (uint8_t i = 0; other != w->cluster && i < w->cluster->servers_n; i++) {
        const struct view_facts *f = facts_of(w, i);
        for (uint8_t k = 0; f->set && k < other->servers_n; k++) {
            const char *uuid = view != NULL ? evidence_self(view, k)->facts.mysql.uuid : other->servers[k].uuid;
            bool has_same_id = f->server_id == other->servers[k].server_id;
            if (!has_same_id && (uuid[0] == '\0' || !text_equal(uuid, f->mysql.uuid))) continue;
            text_addf(t, "%s has the %s of %s in %s: %s", work_name(w, i), has_same_id ? "server_id" : "server_uuid",
                      other->servers[k].name, other->name,
                      has_same_id ? "give it one of its own" : "delete its auto.cnf, and restart it");
            return true;
        }
    }
    return false;
}

static bool has_channel_by_hand(const struct view_facts *head, struct text *t)
{
    for (unsigned i = head->channels_n; i < (unsigned)head->channels_n + head->outside_n; i++) {
        if (view_is_link(&head->channels[i])) continue;
        text_addf(t, "it has a channel '%s' that Regent would not move: %s", head->channels[i].name,
                  ADVICE(head, "drop that (", ADVICE_STOP_AND(", RESET"), " ALL), and Regent sets up its own"));
        return true;
    }
    return false;
}

/* MariaDB: true when the head itself has written last in the domain in which the primary writes. If it is read-only and
 * behind, it may be a former primary: then its source judges its position. */
static bool has_forked(const struct view_facts *head, const struct view_facts *primary)
{
    struct gtid_pos own, theirs;
    if (gtid_pos_parse(&own, head->binlog) != 0 || gtid_pos_parse(&theirs, primary->binlog) != 0) return false;
    const struct gtid_domain *last = gtid_pos_last(&own, primary->ring.domain);
    const struct gtid_domain *its = gtid_pos_last(&theirs, primary->ring.domain);
    if (last == NULL || last->server != head->server_id) return false;
    return !head->read_only || its == NULL || last->seq >= its->seq;
}

static bool has_other_history(const struct work *w, const struct view_facts *head, const struct fsm_cluster *primary,
                              struct text *t)
{
    const struct view_facts *master = ring_master(w, fsm_cluster_index(w->in->state, primary));
    char shared[FSM_GTID_SIZE];
    (void)TEXT_COPY(shared, head->executed);
    if (master == NULL) {
        text_addf(t, "it cannot be compared with the master of %s, which does not answer", primary->name);
    } else if (traits_of(primary)->has_gtid_domains && has_forked(head, master)) {
        text_addf(t, "it has written in GTID domain %u, as %s does: make it a new copy of %s", master->ring.domain,
                  primary->name, primary->name);
    } else if (position_intersect(primary->flavour, shared, master->executed) && shared[0] == '\0') {
        text_addf(t, "it shares no transaction with %s: make it a copy of %s, with its GTID position", primary->name,
                  primary->name);
    } else {
        return false;
    }
    return true;
}

bool standby_is_unfit(const struct plan_input *in, const struct fsm_cluster *primary, uint8_t head, struct text *t)
{
    const struct work w = {.in = in, .cluster = &in->state->clusters[in->cluster]};
    if (in->view == NULL || !evidence_reached(w.cluster, in->view, head)) {
        text_add(t, "it does not answer the leader");
        return true;
    }
    const struct view_facts *f = facts_of(&w, head);
    if (!f->log_replica_updates) {
        text_add(t, ADVICE(f, "its replicas would get nothing: restart it with ", ADVICE_LOG_UPDATES, " = 1"));
        return true;
    }
    FOR_EACH_STANDBY(in->state, primary, other) {
        if (has_twin_in(&w, other, t)) return true;
    }
    return has_twin_in(&w, primary, t) || has_channel_by_hand(f, t) || has_other_history(&w, f, primary, t);
}

/* --- being one --- */

bool standby_was_written_to(const struct plan_input *in, char own[FSM_GTID_SIZE])
{
    const struct work w = {.in = in, .cluster = &in->state->clusters[in->cluster]};
    const struct fsm_cluster *c = w.cluster;
    char known[FSM_GTID_SIZE];
    if (!fsm_site_is_standby(c) || c->epoch == 0 || c->site.brought[0] == '\0') return false;
    const struct view_facts *head = ring_master(&w, in->cluster);
    const struct view_facts *primary = ring_master(&w, ring_place(in->state, c->site.primary));
    if (head == NULL || !ring_part(in->state, ring_one(in->cluster), head->binlog, own)) return false;
    (void)TEXT_COPY(known, c->site.brought);
    /* An operator may have committed them on the primary too. MariaDB's numbers cannot show that. */
    if (primary != NULL && traits_of(c)->has_gtid_sets) (void)position_add(c->flavour, known, primary->binlog);
    return !position_contains(c->flavour, known, own);
}

bool standby_has_lost_primary(const struct plan_input *in)
{
    const struct fsm_cluster *standby = &in->state->clusters[in->cluster];
    if (!fsm_site_is_standby(standby)) return false;
    const struct fsm_cluster *primary = fsm_site_primary(in->state, standby);
    const struct view *view = in->others[fsm_cluster_index(in->state, primary)];
    for (uint8_t i = 0; view != NULL && i < primary->servers_n; i++) {
        const struct view_observation *own = evidence_self(view, i);
        if (view_outcome_is_alive(own->outcome) || own->failing_ms < primary->timeout_ms) return false;
        if (evidence_best(primary, view, i) != NULL) return false;
    }
    return view != NULL;
}
