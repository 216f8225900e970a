/* Reading a view: freshness, majorities, and the channel between two servers. PURE. */
#include "plan/evidence.h"

#include <string.h>

#include "lib/base/text.h"
#include "model/traits.h"

enum { FRESH_SLACK_MS = 200, APART_MS = 10 };

unsigned evidence_majority(const struct view *view)
{
    return view->managers_n / 2u + 1u;
}

int64_t evidence_fresh_ms(const struct fsm_cluster *cluster)
{
    int64_t two_probes_ms = 2 * (int64_t)cluster->probe_ms + FRESH_SLACK_MS;
    return two_probes_ms > cluster->timeout_ms ? two_probes_ms : cluster->timeout_ms;
}

static bool is_fresh(const struct fsm_cluster *cluster, const struct view_observation *o)
{
    return o->outcome != VIEW_NONE && o->age_ms >= 0 && o->age_ms <= evidence_fresh_ms(cluster);
}

bool evidence_ok(const struct fsm_cluster *cluster, const struct view_observation *o)
{
    return is_fresh(cluster, o) && o->outcome == VIEW_OK && o->facts.set;
}

bool evidence_fails(const struct fsm_cluster *cluster, const struct view_observation *o)
{
    return is_fresh(cluster, o) && !view_outcome_is_alive(o->outcome);
}

bool evidence_is_untried(const struct view_observation *o)
{
    return o->outcome == VIEW_NONE && o->error[0] == '\0'; /* With an error it cannot try, and may never. */
}

int64_t evidence_asked_ms(const struct view_observation *o)
{
    return o->age_ms < 0 ? INT64_MAX : o->age_ms + o->took_ms;
}

bool evidence_is_after(const struct view_observation *o, int64_t since_ms)
{
    return evidence_asked_ms(o) < since_ms;
}

bool evidence_heard(const struct view *view, uint8_t manager)
{
    return manager < view->managers_n && (manager == view->self || view->managers[manager].heard);
}

bool evidence_stores_log(const struct view *view, uint8_t manager)
{
    return evidence_heard(view, manager) && !view->managers[manager].is_stuck;
}

const struct view_observation *evidence_self(const struct view *view, uint8_t server)
{
    MUST(server < FSM_SERVERS_MAX);
    return &view->managers[view->self].servers[server];
}

bool evidence_reached(const struct fsm_cluster *cluster, const struct view *view, uint8_t server)
{
    return server < cluster->servers_n && evidence_ok(cluster, evidence_self(view, server));
}

bool evidence_may_count_twice(const struct fsm_cluster *cluster, const struct view *view, uint8_t master,
                              const struct view_facts *facts)
{
    enum { LEAVING_MS = 2500 };
    const struct view_observation *own = evidence_self(view, master);
    if (!traits_of(cluster)->counts_acker_twice || !own->facts.set || own->ok_age_ms >= LEAVING_MS) return false;
    return own->facts.source_clients != facts->source_clients || own->facts.mysql.clients_ms < LEAVING_MS;
}

bool evidence_are_apart(const struct view *view, uint8_t a, uint8_t b)
{
    uint32_t a_ms = evidence_self(view, a)->far_ms, b_ms = evidence_self(view, b)->far_ms;
    return (a_ms > b_ms ? a_ms - b_ms : b_ms - a_ms) >= APART_MS;
}

typedef int64_t time_fn(const struct view_observation *o);

static int64_t answered_ms(const struct view_observation *o)
{
    return o->age_ms;
}

static const struct view_observation *last(const struct fsm_cluster *cluster, const struct view *view, uint8_t server,
                                           time_fn *ago_ms)
{
    const struct view_observation *best = NULL;
    for (uint8_t m = 0; m < view->managers_n; m++) {
        const struct view_observation *o = &view->managers[m].servers[server];
        if (!evidence_heard(view, m) || !evidence_ok(cluster, o)) continue;
        if (best == NULL || ago_ms(o) < ago_ms(best)) best = o;
    }
    return best;
}

const struct view_observation *evidence_best(const struct fsm_cluster *cluster, const struct view *view, uint8_t server)
{
    return last(cluster, view, server, answered_ms);
}

const struct view_observation *evidence_asked_last(const struct fsm_cluster *cluster, const struct view *view,
                                                   uint8_t server)
{
    return last(cluster, view, server, evidence_asked_ms);
}

const struct view_earlier *evidence_earlier(const struct fsm_cluster *cluster, const struct view *view, uint8_t server,
                                            unsigned nth, int64_t since_ms)
{
    if (!evidence_reached(cluster, view, server) || nth >= view->trails[server].n) return NULL;
    const struct view_earlier *e = &view->trails[server].earlier[nth];
    return e->age_ms <= (nth + 1) * evidence_fresh_ms(cluster) && e->asked_ms < since_ms ? e : NULL;
}

bool evidence_has_older(const struct fsm_cluster *cluster, const struct view *view, int64_t since_ms)
{
    for (uint8_t m = 0; m < view->managers_n; m++) {
        for (uint8_t i = 0; i < cluster->servers_n; i++) {
            const struct view_observation *o = &view->managers[m].servers[i];
            if (evidence_heard(view, m) && evidence_ok(cluster, o) && !evidence_is_after(o, since_ms)) return true;
        }
    }
    return false;
}

const struct view_facts *evidence_last_facts(const struct view *view, uint8_t server)
{
    const struct view_observation *last = evidence_self(view, server);
    for (uint8_t m = 0; m < view->managers_n; m++) {
        const struct view_observation *o = &view->managers[m].servers[server];
        if (!evidence_heard(view, m) || !o->facts.set || o->ok_age_ms < 0) continue;
        if (!last->facts.set || o->ok_age_ms < last->ok_age_ms) last = o;
    }
    return &last->facts;
}

bool evidence_failed_within(const struct fsm_cluster *cluster, const struct view *view, uint8_t server,
                            int64_t within_ms)
{
    for (uint8_t m = 0; m < view->managers_n; m++) {
        const struct view_observation *o = &view->managers[m].servers[server];
        if (evidence_heard(view, m) && evidence_fails(cluster, o) && o->age_ms <= within_ms) return true;
    }
    return false;
}

bool evidence_is_foreign(const struct fsm_cluster *cluster, uint8_t server, const struct view_facts *facts)
{
    const char *enrolled = cluster->servers[server].identity;
    return facts->set && enrolled[0] != '\0' && facts->identity[0] != '\0' && !text_equal(facts->identity, enrolled);
}

bool evidence_has_loaded_identity(const struct fsm_cluster *cluster, uint8_t server, const struct view_facts *facts)
{
    const struct fsm_server *s = &cluster->servers[server];
    if (!evidence_is_foreign(cluster, server, facts) || facts->server_id != s->server_id) return false;
    return s->started_s != 0 && facts->started_s == s->started_s;
}

bool evidence_has_other_id(const struct fsm_cluster *cluster, uint8_t server, const struct view_facts *facts)
{
    const struct fsm_server *s = &cluster->servers[server];
    if (s->identity[0] == '\0' || !text_equal(facts->identity, s->identity)) return false; /* It may be rebuilt. */
    return s->server_id != 0 && facts->server_id != 0 && facts->server_id != s->server_id;
}

bool evidence_address(const char *address, char host[FSM_ADDRESS_SIZE], uint16_t *port)
{
    uint64_t number = 0;
    const char *colon = strrchr(address, ':');
    host[0] = '\0';
    *port = 0;
    if (colon == NULL || !text_to_u64(colon + 1, &number) || number == 0 || number > UINT16_MAX) return false;

    size_t len = (size_t)(colon - address);
    bool is_bracketed = len >= 2 && address[0] == '[' && colon[-1] == ']';
    const char *start = is_bracketed ? address + 1 : address;
    if (is_bracketed) len -= 2;
    if (len == 0 || len >= FSM_ADDRESS_SIZE) return false;
    memcpy(host, start, len);
    host[len] = '\0';
    *port = (uint16_t)number;
    return true;
}

const struct view_channel *evidence_channel(const struct view_facts *facts, const char *address, uint32_t server_id)
{
    char host[FSM_ADDRESS_SIZE];
    uint16_t port;
    bool has_address = evidence_address(address, host, &port);
    for (uint8_t i = 0; i < facts->channels_n && i < VIEW_CHANNELS_MAX; i++) {
        const struct view_channel *ch = &facts->channels[i];
        bool ids_known = server_id != 0 && ch->source_server_id != 0;
        if (ids_known && ch->source_server_id == server_id) return ch;
        if (!ids_known && has_address && ch->source_port == port && text_equal(ch->source_host, host)) return ch;
    }
    return NULL;
}

const struct view_channel *evidence_channel_from(const struct fsm_cluster *cluster, const struct view_facts *facts,
                                                 uint8_t source)
{
    const struct fsm_server *s = &cluster->servers[source];
    return evidence_channel(facts, s->address, s->server_id);
}

int64_t evidence_idle_ms(const struct view_observation *o, const struct view_channel *ch)
{
    return ch->idle_ms < 0 ? -1 : ch->idle_ms - o->age_ms;
}

bool evidence_reports_silence(const struct fsm_cluster *cluster, const struct view_channel *ch)
{
    return ch->heartbeat_period_ms > 0 && ch->heartbeat_period_ms <= cluster->timeout_ms / 4;
}

const struct view_channel *evidence_feed(const struct fsm_cluster *cluster, const struct view_facts *facts)
{
    const struct view_channel *ch = evidence_channel_from(cluster, facts, cluster->master);
    if (ch != NULL || !cluster->replicas_from_backup || cluster->backup == FSM_SERVER_NONE) return ch;
    return evidence_channel_from(cluster, facts, cluster->backup);
}

int64_t evidence_lag_ms(const struct fsm_cluster *cluster, const struct view *view, const struct view_facts *facts)
{
    int64_t lag_ms = facts->channels_n > 0 ? facts->channels[0].lag_ms : -1;
    if (lag_ms < 0 || cluster->backup == FSM_SERVER_NONE || cluster->backup == cluster->master) return lag_ms;
    if (evidence_channel_from(cluster, facts, cluster->backup) != &facts->channels[0]) return lag_ms;
    const struct view_observation *o = evidence_asked_last(cluster, view, cluster->backup);
    if (o == NULL || o->facts.channels_n == 0) return lag_ms;
    int64_t source_ms = o->facts.channels[0].lag_ms;
    const struct view_backlog *backlog = &evidence_self(view, cluster->backup)->facts.backlog;
    if (source_ms < 0 && backlog->transactions_n > 0) source_ms = backlog->age_ms; /* Its applier is stopped. */
    return source_ms > lag_ms ? source_ms : lag_ms;
}

bool evidence_is_serving(const struct fsm_cluster *cluster, const struct view_facts *master)
{
    if (!master->read_only) return true;
    if (!fsm_site_stays_closed(cluster)) return false;
    const struct fsm_reign *reign = fsm_reign_current(cluster);
    return reign != NULL && reign->started_s[reign->master] == master->started_s;
}

bool evidence_is_restarted(const struct fsm_cluster *cluster, const struct view_facts *master)
{
    const struct fsm_reign *reign = fsm_reign_current(cluster);
    return reign == NULL || reign->started_s[cluster->master] != master->started_s;
}
