/* Release series of servers: series.h. PURE. */
#include "plan/series.h"

#include "model/passing.h"
#include "model/words.h"
#include "plan/evidence.h"

/* 804 for 8.4.2; 0: not known. */
unsigned series_of(const struct view *view, uint8_t server)
{
    return server < FSM_SERVERS_MAX ? words_version(evidence_self(view, server)->facts.version) / 100 : 0;
}

bool series_is_older(const struct view *view, uint8_t server, uint8_t than)
{
    unsigned series = series_of(view, server);
    return series != 0 && series < series_of(view, than);
}

fsm_set series_find_oldest(const struct fsm_cluster *cluster, const struct view *view, fsm_set among)
{
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        if (!fsm_set_has(among, i) || cluster->servers[i].difference.is_found) continue;
        for (uint8_t newer = 0; newer < cluster->servers_n; newer++) {
            if (series_is_older(view, i, newer)) among &= ~FSM_BIT(newer);
        }
    }
    return among;
}

static void add_server(const struct fsm_cluster *cluster, const struct view *view, uint8_t server, struct text *t)
{
    unsigned series = series_of(view, server);
    text_addf(t, "%s (%u.%u)", cluster->servers[server].name, series / 100, series % 100);
}

void series_warn(const struct fsm_cluster *cluster, const struct view *view, uint8_t master, struct text *t)
{
    unsigned n = 0;
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        if (cluster->servers[i].state != SERVER_MEMBER || !series_is_older(view, i, master)) continue;
        if (n == 0) add_server(cluster, view, master, t);
        text_add(t, n++ == 0 ? " as master has a newer version than " : ", ");
        add_server(cluster, view, i, t);
    }
    if (n == 0) return;
    text_addf(t, ": replication to an older version is not supported, and may stop at any statement. Upgrade %s next\n",
              n == 1 ? "that server" : "those servers");
}

bool series_needs_upgrade(const struct fsm_cluster *cluster, const struct view *view, uint8_t server)
{
    const struct fsm_server *s = &cluster->servers[server];
    if (s->state != SERVER_MEMBER || s->maintenance || !evidence_reached(cluster, view, server)) return false;
    if (!series_is_older(view, server, cluster->master)) return false;
    const struct view_channel *channel = evidence_feed(cluster, &evidence_self(view, server)->facts);
    return channel != NULL && passing_is_lasting(channel);
}

void series_add_difference(const struct fsm_cluster *cluster, const struct view *view, uint8_t server, struct text *t)
{
    add_server(cluster, view, server, t);
    text_add(t, " has an older version than its master ");
    add_server(cluster, view, cluster->master, t);
}
