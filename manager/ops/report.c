/* JSON for operators and programs. Shapes: cmd/regent/schemas.c; keys are added, none is changed. */
#include "manager/ops/report.h"

#include <string.h>

#include "config/config.h"
#include "fsm/brake.h"
#include "fsm/fencing.h"
#include "fsm/kind.h"
#include "fsm/site.h"
#include "lib/clock.h"
#include "lib/json.h"
#include "lib/longtext.h"
#include "manager/ops/maintenance.h"
#include "manager/ops/problems/problem.h"
#include "manager/ops/report_private.h"
#include "plan/channels.h"
#include "plan/evidence.h"
#include "plan/foresee.h"
#include "plan/privileged.h"
#include "plan/temporary.h"

/* Texts of servers, and texts cut to their field's size, may be invalid UTF-8: then all
 * bytes outside of ASCII are replaced, so that no report fails. */
json_t *report_string(const char *s)
{
    json_t *value = json_string(s);
    if (value != NULL) return value;
    char clean[FSM_EVIDENCE_SIZE];
    struct text t = TEXT_ON(clean);
    text_add(&t, s);
    for (char *p = clean; *p != '\0'; p++)
        if ((*p & 0x80) != 0) *p = '?';
    value = json_string(clean);
    MUST(value != NULL);
    return value;
}

void report_add_failure(json_t *object, enum client_refusal refusal, const char *text)
{
    put_string(object, "error", text);
    put_string(object, "code", client_refusal_name(refusal));
}

json_t *report_time(struct wall t)
{
    char text[32];
    if (t.us == 0) return json_null();
    clock_print(t, text);
    return json_string(text);
}

json_t *report_lines(const char *text)
{
    json_t *lines = json_array();
    while (*text != '\0') {
        size_t len = strcspn(text, "\n");
        char line[FSM_EVIDENCE_SIZE];
        TEXT_FORMAT(line, "%.*s", (int)len, text);
        if (len > 0) push(lines, report_string(line));
        text += len + (text[len] == '\n');
    }
    return lines;
}

/* ---- nodes ---- */

static const char *configured_name(const struct config *config, const struct raft_node_member *member)
{
    for (unsigned i = 0; i < config->group_n; i++)
        if (text_equal(config->group[i].address, member->address)) return config->group[i].name;
    if (member->id >= 1 && member->id <= config->group_n) return config->group[member->id - 1].name;
    return member->address;
}

void report_node_fill(struct report_node *out, const struct raft_node_status *status, const struct config *config)
{
    memset(out, 0, sizeof(*out));
    TEXT_COPY(out->name, config->node);
    out->id = status->id;
    out->term = status->term;
    out->index = status->applied_index;
    out->leader_id = status->leader_id;
    out->lag_max_ms = config->alarm_lag_ms;
    out->established = status->established;
    out->members_n = status->members_n <= RAFT_NODE_MEMBERS_MAX ? status->members_n : RAFT_NODE_MEMBERS_MAX;
    for (unsigned i = 0; i < out->members_n; i++) {
        out->members[i] = status->members[i];
        TEXT_COPY(out->members[i].name, configured_name(config, &status->members[i]));
    }
}

const char *report_leader_name(const struct report_node *node)
{
    for (unsigned i = 0; node->leader_id != 0 && i < node->members_n; i++)
        if (node->members[i].id == node->leader_id) return node->members[i].name;
    return "";
}

json_t *report_group_head(const struct report_node *node)
{
    json_t *head = json_object();
    put_name(head, "leader", report_leader_name(node));
    put_number(head, "term", node->term);
    put_number(head, "index", node->index);
    put_number(head, "group_version", node->version);
    set_at(head, "stale", json_boolean(!node->established));
    put_string(head, "from", node->name);
    return head;
}

static json_t *speaks(const struct hello *hello)
{
    json_t *range = json_pack("[i, i]", (int)hello->version_min, (int)hello->version_max);
    MUST(range != NULL);
    return range;
}

json_t *report_versions(const struct report_node *node)
{
    json_t *out = json_object(), *managers = json_array(), *addresses = json_array();
    put_string(out, "version", REGENT_VERSION);
    put_string(out, "node", node->name);
    put_number(out, "group_version", node->version);
    for (unsigned i = 0; i < node->hellos_n; i++) {
        json_t *manager = json_object();
        put_number(manager, "id", node->hellos[i].manager_id);
        put_string(manager, "version", node->hellos[i].program);
        set_at(manager, "speaks", speaks(&node->hellos[i]));
        push(managers, manager);
        if (node->hellos[i].manager_id == node->id) set_at(out, "speaks", speaks(&node->hellos[i]));
    }
    set_at(out, "managers", managers);
    for (unsigned i = 0; i < node->members_n; i++) push(addresses, report_string(node->members[i].address));
    set_at(out, "addresses", addresses);
    return out;
}

/* ---- status ---- */

/* Which server of the cluster a channel comes from: by server id where enrolled, else by address; else the address. */
static void put_source(json_t *object, const struct report_cluster *of, const struct view_channel *channel)
{
    const struct fsm_cluster *c = of->cluster;
    char address[FSM_ADDRESS_SIZE + 8];
    TEXT_FORMAT(address, "%s:%u", channel->source_host, channel->source_port);
    for (uint8_t i = 0; i < c->servers_n; i++) {
        const struct fsm_server *s = &c->servers[i];
        uint32_t id = c->watch_only ? of->view->managers[of->view->self].servers[i].facts.server_id : s->server_id;
        bool by_id = id != 0 && id == channel->source_server_id;
        if (!by_id && !text_equal(s->address, address)) continue;
        put_string(object, "source", s->name);
        return;
    }
    put_string(object, "source", address);
}

static const char *receiver_name(enum view_io io)
{
    switch (io) {
    case VIEW_IO_NO: return "stopped";
    case VIEW_IO_CONNECTING: return "connecting";
    case VIEW_IO_YES: return "running";
    }
    return "?";
}

static void put_facts(json_t *object, const struct report_cluster *c, uint8_t server, const struct view_facts *f)
{
    const struct view_channel *channel = f != NULL && f->channels_n > 0 ? &f->channels[0] : NULL;
    bool is_master = server == c->cluster->master;
    int64_t lag_ms = f == NULL ? -1 : is_master ? 0 : evidence_lag_ms(c->cluster, c->view, f);
    if (lag_ms >= 0) put_number(object, "lag_ms", (uint64_t)lag_ms);
    else set_at(object, "lag_ms", json_null());
    put_name(object, "gtid", f != NULL ? longtext_get(f->executed) : NULL);
    if (f != NULL && f->mysql.uuid[0] != '\0') put_string(object, "uuid", f->mysql.uuid);
    set_at(object, "read_only", f != NULL ? json_boolean(f->read_only) : json_null());
    put_name(object, "version", f != NULL ? f->version : NULL);
    if (channel == NULL || is_master) {
        set_at(object, "source", json_null());
        set_at(object, "receiver", json_null());
        set_at(object, "applier", json_null());
        return;
    }
    if (channel->delay_s > 0) put_number(object, "delay_s", channel->delay_s);
    put_source(object, c, channel);
    put_string(object, "receiver", receiver_name(channel->io));
    put_string(object, "applier", channel->applier ? "running" : "stopped");
}

/* Channels from outside of the cluster: they stay when their server becomes master. */
static json_t *other_channels(const struct report_cluster *c, const struct view_facts *f)
{
    json_t *all = json_array();
    for (uint8_t i = 0; f != NULL && i < f->outside_n; i++) {
        const struct view_channel *channel = &f->channels[f->channels_n + i];
        if (view_is_link(channel)) continue;
        json_t *one = json_object();
        put_string(one, "name", channel->name);
        put_source(one, c, channel);
        put_string(one, "receiver", receiver_name(channel->io));
        put_string(one, "applier", channel->applier ? "running" : "stopped");
        push(all, one);
    }
    return all;
}

static json_t *maintenance(const struct report_cluster *c, uint8_t server, const struct fsm_window *window)
{
    char buffer[REPORT_TEXT_SIZE];
    struct text text = TEXT_ON(buffer);
    const char *phase = report_window(c, server, &text);
    if (phase == NULL) return json_null();
    json_t *out = json_object();
    put_string(out, "phase", phase);
    set_at(out, "in_place", json_boolean(window->is_in_place));
    set_at(out, "temporary_tables", json_integer((json_int_t)temporary_count(c->cluster, c->view, server)));
    set_at(out, "until", report_time(window->until));
    put_name(out, "reason", window->reason);
    put_string(out, "text", buffer);
    return out;
}

static json_t *privileged(const struct report_cluster *c)
{
    char buffer[REPORT_TEXT_SIZE];
    struct text text = TEXT_ON(buffer);
    (void)privileged_describe(c->view, "", &text);
    text_mark_cut(&text);
    return report_lines(buffer);
}

static json_t *writers(const struct report_cluster *c)
{
    char buffer[REPORT_TEXT_SIZE];
    json_t *lines = privileged(c);
    for (uint8_t i = 0; i < c->cluster->servers_n; i++) {
        struct text text = TEXT_ON(buffer);
        text_addf(&text, "%s: ", c->cluster->servers[i].name);
        if (!privileged_describe_writer(c->cluster, c->view, i, &text)) continue;
        MUST(json_array_append_new(lines, report_string(buffer)) == 0);
    }
    return lines;
}

static json_t *brakes(const struct fsm_cluster *cluster)
{
    json_t *all = json_array();
    for (enum fsm_brake brake = BRAKE_MAINTENANCE; brake < BRAKES_N; brake++) {
        char buffer[REPORT_TEXT_SIZE];
        struct text text = TEXT_ON(buffer);
        if (!fsm_brake_is_on(cluster, brake)) continue;
        fsm_brake_describe(cluster, brake, &text);
        push(all, json_pack("{s:s, s:o}", "name", fsm_brake_name(brake), "text", report_string(buffer)));
    }
    return all;
}

/* Only the leader hears them. */
static const struct plan_input *input_with_agents(const struct report_cluster *c)
{
    return c->node == NULL || c->node->established ? c->input : NULL;
}

static json_t *status_server(const struct report_cluster *c, uint8_t i)
{
    const struct fsm_server *s = &c->cluster->servers[i];
    const struct fsm_reign *reign = fsm_reign_current(c->cluster);
    const struct view_facts *facts = report_facts(c->view, i);
    char buffer[REPORT_TEXT_SIZE];
    struct text reason = TEXT_ON(buffer);
    const char *health = report_server_health(c, i, &reason);

    json_t *out = json_object();
    put_string(out, "name", s->name);
    put_string(out, "address", s->address);
    put_string(out, "role", fsm_role_name(s->role));
    if (s->zone[0] != '\0') put_string(out, "zone", s->zone);
    if (s->promote != fsm_promotion_none) put_string(out, "promote", fsm_promotion_name(s->promote));
    put_string(out, "state", fsm_server_state_name(s->state));
    put_string(out, "identity", s->identity);
    put_string(out, "health", health);
    put_string(out, "reason", buffer);
    if (s->state == SERVER_QUARANTINED) report_add_codes(out, OF_QUARANTINE, s->reason);
    set_at(out, "maintenance", maintenance(c, i, &s->window));
    set_at(out, "differs", json_boolean(s->difference.is_found));
    set_at(out, "doubt", report_doubt(s));
    set_at(out, "durable", facts != NULL ? json_boolean(facts->durable && s->relaxed_s == 0) : json_null());
    put_facts(out, c, i, facts);
    set_at(out, "other_channels", other_channels(c, facts));
    set_at(out, "acker", json_boolean(fsm_set_has(fsm_reign_awaited(c->cluster, reign), i)));
    bool attached = facts != NULL && (i == c->cluster->master ? facts->source_on : facts->replica_on);
    set_at(out, "semi_sync", facts != NULL ? json_boolean(attached) : json_null());
    report_add_agent(out, c->cluster, i, input_with_agents(c));
    return out;
}

static json_t *plan_brief(const struct fsm_plan *plan)
{
    if (plan == NULL) return json_null();
    return json_pack("{s:I, s:s, s:s, s:s}", "token", (json_int_t)plan->token, "kind", fsm_plan_kind_name(plan->kind),
                     "state", fsm_plan_state_name(plan->state), "step", fsm_step_name(plan->step));
}

/* What a failover now may lose: null when no acknowledged write can be lost. */
static json_t *possible_loss(const struct report_cluster *c)
{
    struct plan_loss loss;
    if (c->cluster->flavour == FLAVOUR_NDB) return json_null();
    plan_possible_loss(c->cluster, c->view, &loss);
    if (!loss.is_possible) return json_null();
    json_t *out = json_object();
    bool is_known = loss.server != FSM_SERVER_NONE && loss.transactions != UINT64_MAX;
    put_name(out, "server", server_name(c->cluster, loss.server));
    set_at(out, "transactions", is_known ? json_integer((json_int_t)loss.transactions) : json_null());
    set_at(out, "age_ms", is_known ? json_integer((json_int_t)loss.age_ms) : json_null());
    return out;
}

/* The planner cuts its reasons to FSM_TEXT_SIZE, so one that fills it gets the mark. */
static void put_why(json_t *out, const char *key, const char *why)
{
    char marked[FSM_TEXT_SIZE - 1];
    TEXT_COPY_MARKED(marked, why);
    put_string(out, key, marked);
}

/* What would happen if the master failed now: null when not known. */
static json_t *failover_now(const struct report_cluster *c)
{
    if (c->foresight == NULL || !c->foresight->is_known) return json_null();
    json_t *out = json_object();
    set_at(out, "possible", json_boolean(c->foresight->is_possible));
    put_name(out, "to", server_name(c->cluster, c->foresight->to));
    put_why(out, "reason", c->foresight->why);
    set_at(out, "forecast", report_forecast(c));
    return out;
}

static json_t *site_role(const struct report_cluster *c)
{
    const struct fsm_channel *channel = fsm_site_channel(c->cluster);
    struct channel_report r = {.lag_ms = -1, .behind = -1};
    json_t *out = json_object();
    if (channel != NULL && c->input != NULL) channel_report(c->input, channel, &r);
    put_string(out, "role", fsm_site_is_standby(c->cluster) ? "standby" : "primary");
    put_string(out, "primary", c->cluster->site.primary);
    put_number(out, "epoch", c->cluster->site.epoch);
    set_at(out, "lag_ms", r.lag_ms >= 0 ? json_integer(r.lag_ms) : json_null());
    set_at(out, "behind", r.behind >= 0 ? json_integer(r.behind) : json_null());
    return out;
}

static json_t *status_cluster(const struct report_cluster *c, uint64_t quiet_events_n)
{
    const struct fsm_cluster *cluster = c->cluster;
    const struct fsm_reign *reign = fsm_reign_current(cluster);
    char buffer[REPORT_TEXT_SIZE];
    struct text why = TEXT_ON(buffer);
    enum report_state state = report_cluster_state(c, &why);
    bool is_bypassed = c->diagnosis != NULL && c->diagnosis->row == DIAGNOSIS_PROMOTED; /* Writes go elsewhere. */

    json_t *out = json_object();
    put_string(out, "name", cluster->name);
    put_string(out, "state", report_state_name(state));
    put_string(out, "text", buffer);
    set_at(out, "problems", problems_cluster_json(c, quiet_events_n));
    put_number(out, "epoch", cluster->epoch);
    put_name(out, "master", server_name(cluster, cluster->master));
    put_name(out, "backup", server_name(cluster, cluster->backup));
    put_string(out, "flavour", fsm_flavour_name(cluster->flavour));
    put_string(out, "durability", fsm_durability_name(cluster->durability));
    set_at(out, "lossless", json_boolean(reign != NULL && reign->lossless && !is_bypassed && c->broken == NULL));
    set_at(out, "caveats", report_caveats(c));
    set_at(out, "paused", json_boolean(cluster->paused));
    set_at(out, "maintenance", maintenance(c, FSM_SERVER_NONE, &cluster->window));
    set_at(out, "brakes", brakes(cluster));
    set_at(out, "ackers", names_of_set(cluster, fsm_reign_awaited(cluster, reign)));
    put_number(out, "acks", fsm_reign_awaited(cluster, reign) != 0 ? reign->k : 0);
    set_at(out, "possible_loss", possible_loss(c));
    set_at(out, "failover", failover_now(c));
    set_at(out, "verification", report_verification(&cluster->verify, false));
    set_at(out, "plan", plan_brief(cluster->plan != 0 ? fsm_plan_find(c->state, cluster->plan) : NULL));
    put_name(out, "verdict", c->diagnosis != NULL ? diagnosis_name(c->diagnosis->row) : NULL);
    json_t *servers = json_array();
    for (uint8_t i = 0; i < cluster->servers_n; i++) push(servers, status_server(c, i));
    set_at(out, "servers", servers);
    if (cluster->flavour == FLAVOUR_NDB) set_at(out, "nodes", report_nodes(cluster, c));
    if (cluster->fence.lease_ms != 0 || fsm_lease_phase(cluster) != fsm_lease_phase_none)
        set_at(out, "lease", report_lease(cluster));
    if (cluster->watch_only) set_at(out, "watch", report_watch(c));
    if (fsm_site_is_in_set(cluster)) set_at(out, "site", site_role(c));
    if (cluster->restore.job != 0) set_at(out, "restore", report_restore(cluster));
    if (cluster->roll.id != 0) set_at(out, "restart", report_roll(cluster, input_with_agents(c)));
    if (cluster->options_change.id != 0)
        set_at(out, "options_change", report_options_change(cluster, input_with_agents(c)));
    if (fsm_has_store(cluster)) set_at(out, "backups", report_store(cluster, input_with_agents(c), false));
    set_at(out, "privileged", privileged(c));
    set_at(out, "writers", writers(c));
    set_at(out, "advice", report_advice(c));
    return out;
}

json_t *report_status(const struct report_node *node, const struct report_cluster *clusters, unsigned clusters_n)
{
    json_t *out = report_group_head(node);
    json_t *list = json_array();
    uint64_t quiet_events_n = clusters_n > 0 ? problems_count_quiet_events(clusters[0].state) : 0;
    set_at(out, "quorum", json_boolean(report_has_quorum(node)));
    set_at(out, "managers", report_managers(node));
    for (unsigned i = 0; i < clusters_n; i++) push(list, status_cluster(&clusters[i], quiet_events_n));
    set_at(out, "clusters", list);
    return out;
}

/* ---- explain ---- */

json_t *report_explain(const struct report_cluster *c, const char *next)
{
    char buffer[REPORT_TEXT_SIZE];
    struct text why = TEXT_ON(buffer);
    enum report_state state = report_cluster_state(c, &why);

    json_t *out = json_object();
    put_string(out, "cluster", c->cluster->name);
    put_string(out, "state", report_state_name(state));
    put_string(out, "text", buffer);
    put_name(out, "master", server_name(c->cluster, c->cluster->master));
    put_string(out, "verdict", diagnosis_name(c->diagnosis->row));
    put_string(out, "means", diagnosis_text(c->diagnosis->row));
    set_at(out, "acts", json_boolean(c->diagnosis->acts));
    set_at(out, "evidence", report_lines(c->diagnosis->evidence));
    put_string(out, "change", c->diagnosis->change);
    put_why(out, "next", next);
    set_at(out, "problems", problems_cluster_json(c, 0));
    set_at(out, "failover", failover_now(c));
    if (c->cluster->watch_only) set_at(out, "watch", report_watch(c));
    set_at(out, "brakes", brakes(c->cluster));
    set_at(out, "plan", plan_brief(c->cluster->plan != 0 ? fsm_plan_find(c->state, c->cluster->plan) : NULL));
    json_t *servers = json_array();
    for (uint8_t i = 0; i < c->cluster->servers_n; i++) {
        char line[REPORT_TEXT_SIZE];
        struct text reason = TEXT_ON(line);
        json_t *server = json_object();
        put_string(server, "name", c->cluster->servers[i].name);
        put_string(server, "role", fsm_role_name(c->cluster->servers[i].role));
        put_string(server, "health", report_server_health(c, i, &reason));
        put_string(server, "reason", line);
        push(servers, server);
    }
    set_at(out, "servers", servers);
    set_at(out, "advice", report_advice(c));
    return out;
}

/* ---- salvages ---- */

static const char *salvage_state(const struct fsm_salvage *s)
{
    if (s->tail.size == 0) return "too_long";
    if (!fsm_salvage_is_whole(s)) return "incomplete";
    return s->is_undone ? "undone" : "saved";
}

json_t *report_salvage(const struct fsm_salvage *s, bool whole)
{
    json_t *out = json_object();
    put_number(out, "id", s->id);
    put_string(out, "cluster", s->cluster);
    put_string(out, "server", s->server);
    set_at(out, "time", report_time(s->time));
    put_string(out, "state", salvage_state(s));
    put_number(out, "transactions", s->tail.transactions);
    put_number(out, "bytes", s->tail.size);
    put_position(out, "after", s->tail.after);
    put_position(out, "until", s->tail.until);
    put_name(out, "obstacle", s->tail.obstacle);
    put_name(out, "doubt", s->tail.doubt);
    if (!whole) return out;
    json_t *pieces = json_array();
    for (uint32_t i = 0; i < s->pieces_n; i++) {
        const char *piece = longtext_get(s->pieces[i]);
        MUST(json_array_append_new(pieces, report_string(piece != NULL ? piece : "")) == 0);
    }
    set_at(out, "pieces", pieces);
    return out;
}

/* ---- declarations ---- */

json_t *report_declaration(const struct fsm_cluster *c)
{
    json_t *out = config_settings_to_json(c, report_string);
    if (c->watch_only) set_at(out, "watch_only", json_true());
    if (c->untested_version) set_at(out, "untested_version", json_true());
    json_t *servers = json_array();
    for (uint8_t i = 0; i < c->servers_n; i++) push(servers, config_server_to_json(&c->servers[i], report_string));
    set_at(out, "servers", servers);
    if (c->flavour == FLAVOUR_NDB) set_at(out, "nodes", report_nodes(c, NULL));
    put_number(out, "epoch", c->epoch);
    put_name(out, "master", server_name(c, c->master));
    put_number(out, "version", c->version);
    return out;
}
