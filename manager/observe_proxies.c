/* Observation: this manager's answers to proxies that check with hold=on. */
#include "manager/observe_private.h"

enum {
    ALL_TOLD_MS = 45, /* Checks do not say which proxy asks. Each asks every 25 ms, so by then all have. */
    GONE_MS = 2000,
};

enum view_proxies observe_proxies(const struct observe_server *s, struct mono now)
{
    if (!mono_is_set(s->proxy_told_at) || mono_since_ms(now, s->proxy_told_at) >= GONE_MS) return VIEW_PROXIES_NONE;
    bool are_told = mono_is_set(s->proxy_held_at) && mono_since_ms(s->proxy_told_at, s->proxy_held_at) >= ALL_TOLD_MS;
    return are_told ? VIEW_PROXIES_HOLD : VIEW_PROXIES_SEND;
}

void observe_note_proxy(struct observe *observe, uint8_t cluster, uint8_t server, bool holds)
{
    struct observe_cluster *cl = observe->clusters[cluster];
    if (!cl || server >= cl->servers_n) return;
    struct observe_server *s = &cl->servers[server];
    struct mono now = observe->ports->clock.now(observe->ports->ctx);
    enum view_proxies before = observe_proxies(s, now);
    s->proxy_told_at = now;
    if (!holds) s->proxy_held_at = MONO_NEVER;
    else if (!mono_is_set(s->proxy_held_at)) s->proxy_held_at = now;
    if (observe_proxies(s, now) == before) return;
    cl->dirty = true;
    observe_end_rest(observe, cluster);
    observe->changed(observe->changed_arg, cluster);
    observe->ports->clock.wake_at(observe->ports->ctx, now);
}
