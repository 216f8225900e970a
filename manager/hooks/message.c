/* The messages of hooks: message.h. */
#include "manager/hooks/message.h"

#include "fsm/restore.h"
#include "fsm/site_move.h"
#include "lib/clock.h"
#include "lib/json.h"
#include "manager/hooks/yield.h"
#include "plan/evidence.h"

/* Puts KEY, KEY_host and KEY_port; null without a server. */
static void put_server(json_t *message, const char *key, const struct fsm_cluster *c, uint8_t server)
{
    char name[32], host[FSM_ADDRESS_SIZE];
    uint16_t port = 0;
    bool exists = server < c->servers_n && evidence_address(c->servers[server].address, host, &port);
    set_at(message, key, exists ? report_string(c->servers[server].name) : json_null());
    (void)snprintf(name, sizeof name, "%s_host", key);
    set_at(message, name, exists ? report_string(host) : json_null());
    (void)snprintf(name, sizeof name, "%s_port", key);
    set_at(message, name, exists ? json_integer(port) : json_null());
}

/* As HOST:PORT with commas, which a shell can read from a variable. */
static void put_addresses(json_t *message, const char *key, const struct fsm_cluster *c, fsm_set servers)
{
    char list[FSM_SERVERS_MAX * FSM_ADDRESS_SIZE];
    struct text t = TEXT_ON(list);
    for (uint8_t i = 0; i < c->servers_n; i++)
        if (fsm_set_has(servers, i)) text_addf(&t, "%s%s", t.len > 0 ? "," : "", c->servers[i].address);
    set_at(message, key, report_string(list));
}

static void put_replicas(json_t *message, const struct fsm_cluster *c, uint8_t old_master)
{
    fsm_set replicas = 0;
    for (uint8_t i = 0; i < c->servers_n; i++)
        if (i != old_master && c->servers[i].state == SERVER_MEMBER) replicas |= FSM_BIT(i);
    put_addresses(message, "replicas", c, replicas);
}

/* The replicas are still being repointed, so this says only which of them cannot be. */
static void put_losses(json_t *message, const struct fsm_cluster *c, uint8_t old_master, const struct view *view)
{
    fsm_set lost = 0;
    bool has_answer = false;
    for (uint8_t i = 0; i < c->servers_n; i++) {
        enum view_outcome last = view != NULL ? evidence_self(view, i)->outcome : VIEW_NONE;
        bool is_away = last != VIEW_NONE && last != VIEW_OK && evidence_best(c, view, i) == NULL;
        if (i == old_master) has_answer = last != VIEW_TIMED_OUT && last != VIEW_UNREACHABLE;
        else if (i != c->master && (is_away || c->servers[i].state != SERVER_MEMBER)) lost |= FSM_BIT(i);
    }
    put_addresses(message, "lost_replicas", c, lost);
    set_at(message, "old_host_answers", json_boolean(has_answer));
}

static json_t *begin_move(const struct fsm_cluster *c, enum fsm_plan_kind kind, const char *verdict, bool by_operator,
                          struct wall time)
{
    json_t *message = json_pack("{s:o, s:s, s:o, s:b, s:o}", "cluster", report_string(c->name), "kind",
                                fsm_plan_kind_name(kind), "verdict", report_string(verdict), "by_operator", by_operator,
                                "time", report_time(time));
    MUST(message != NULL);
    return message;
}

json_t *message_before(const struct fsm_cluster *c, const struct fsm_cmd_plan_begin *b)
{
    char buffer[REPORT_TEXT_SIZE];
    struct text t = TEXT_ON(buffer);
    json_t *message = begin_move(c, b->kind, b->verdict, b->by_operator, clock_wall());
    put_server(message, "old_master", c, b->from);
    put_server(message, "candidate", c, b->to);
    put_replicas(message, c, b->from);
    set_at(message, "new_epoch", json_integer((json_int_t)c->epoch_used + 1));
    text_addf(&t, "%s: %s is about to replace %s as master (%s)", fsm_plan_kind_name(b->kind), c->servers[b->to].name,
              c->servers[b->from].name, b->verdict);
    set_at(message, "text", report_string(buffer));
    return message;
}

static void put_sites(json_t *message, const struct fsm_cluster *from, uint8_t old_master, const struct fsm_cluster *to)
{
    set_at(message, "old_site", report_string(from->name));
    put_server(message, "old_master", from, old_master);
    if (to == NULL) return; /* It was removed. */
    set_at(message, "site", report_string(to->name));
    put_server(message, "candidate", to, to->master);
}

json_t *message_before_site(const struct fsm_cluster *from, const struct fsm_cluster *to,
                            const struct fsm_cmd_plan_begin *b)
{
    char text[REPORT_TEXT_SIZE];
    json_t *message = begin_move(from, b->kind, b->verdict, b->by_operator, clock_wall());
    put_sites(message, from, b->from, to);
    TEXT_FORMAT(text, "%s is about to replace %s as the primary site", to->name, from->name);
    set_at(message, "text", report_string(text));
    return message;
}

/* It is about the cluster that is primary afterwards, so that a hook which sends writers to "master" is right. */
static json_t *message_after_site(const struct fsm_state *state, const struct fsm_plan *plan)
{
    const struct fsm_cluster *from = &state->clusters[plan->cluster], *primary = fsm_site_primary(state, from);
    char text[REPORT_TEXT_SIZE];
    json_t *message = begin_move(primary != NULL ? primary : from, plan->kind, plan->verdict, true, plan->ended);
    set_at(message, "plan", json_integer((json_int_t)plan->token));
    set_at(message, "result", json_string(fsm_site_has_moved(plan) ? "done" : "failed"));
    put_sites(message, from, plan->from, fsm_cluster_find(state, plan->site));
    if (fsm_site_has_moved(plan)) TEXT_FORMAT(text, "%s has replaced %s as the primary site", plan->site, from->name);
    else TEXT_FORMAT(text, "%s has not become the primary site: %s", plan->site, PHRASE_SHOWN(plan->reason));
    set_at(message, "text", report_string(text));
    return message;
}

static const char *name_of(const struct fsm_cluster *c, uint8_t server)
{
    return server < c->servers_n ? c->servers[server].name : "a removed server";
}

/* Its kind is "failover", so that a hook which was written for failovers acts on it. */
static json_t *message_after_restore(const struct fsm_cluster *c, const struct fsm_plan *plan)
{
    char text[REPORT_TEXT_SIZE];
    json_t *message = begin_move(c, PLAN_FAILOVER, plan->verdict, true, plan->ended);
    set_at(message, "plan", json_integer((json_int_t)plan->token));
    set_at(message, "result", json_string("done"));
    put_server(message, "old_master", c, fsm_server_find(c, c->restore.old_master));
    put_server(message, "candidate", c, plan->to);
    TEXT_FORMAT(text, "%s is restored, and %s is its master", c->name, name_of(c, plan->to));
    set_at(message, "text", report_string(text));
    return message;
}

json_t *message_after(const struct fsm_state *state, const struct fsm_plan *plan, const struct view *view)
{
    if (fsm_plan_moves_site(plan)) return message_after_site(state, plan);
    const struct fsm_cluster *c = &state->clusters[plan->cluster];
    if (fsm_restore_has_moved_master(c, plan)) return message_after_restore(c, plan);
    const char *kind = fsm_plan_kind_name(plan->kind);
    struct wall opened = plan->step_at[STEP_REPOINT];
    bool is_done = opened.us != 0;
    char buffer[REPORT_TEXT_SIZE];
    struct text t = TEXT_ON(buffer);
    json_t *message = begin_move(c, plan->kind, plan->verdict, plan->by_operator, is_done ? opened : plan->ended);
    set_at(message, "plan", json_integer((json_int_t)plan->token));
    set_at(message, "result", json_string(is_done ? "done" : "failed"));
    put_server(message, "old_master", c, plan->from);
    put_server(message, "candidate", c, plan->to);
    put_replicas(message, c, plan->from);
    put_losses(message, c, plan->from, view);
    set_at(message, "new_epoch", json_integer((json_int_t)plan->epoch));
    bool has_coordinates = is_done && plan->coordinates[0] != '\0';
    set_at(message, "candidate_coordinates", has_coordinates ? report_string(plan->coordinates) : json_null());
    if (is_done) text_addf(&t, "%s: %s has replaced %s as master (%s)", kind, name_of(c, plan->to),
                           name_of(c, plan->from), plan->verdict);
    else text_addf(&t, "%s to %s has failed: %s", kind, name_of(c, plan->to), PHRASE_SHOWN(plan->reason));
    set_at(message, "text", report_string(buffer));
    return message;
}

json_t *message_alarm(const struct alarm *alarm, bool is_raised)
{
    json_t *message = alarm_json(alarm);
    set_at(message, "state", json_string(is_raised ? "raised" : "resolved"));
    return message;
}

void message_complete(json_t *message, const struct config_hook *hook, const char *manager,
                      const struct fsm_state *state)
{
    const char *name = json_string_value(json_object_get(message, "cluster"));
    const struct fsm_cluster *c = name != NULL ? fsm_cluster_find(state, name) : NULL;
    set_at(message, "hook", json_string(hook->name));
    set_at(message, "at", json_string(config_point_name(hook->point)));
    set_at(message, "sender", json_string(manager));
    if (c == NULL) return;
    put_server(message, "master", c, c->master);
    set_at(message, "epoch", json_integer((json_int_t)c->epoch));
}

void message_renew(json_t *message, const struct fsm_state *state, const struct fsm_plan *plan,
                   const struct view *view)
{
    const char *why = yield_why_spare(state, plan, view, clock_wall());
    set_at(message, "spare_old_master", why != NULL ? json_string(why) : json_null());
    if (plan != NULL && json_object_get(message, "lost_replicas") != NULL)
        put_losses(message, &state->clusters[plan->cluster], plan->from, view);
}
