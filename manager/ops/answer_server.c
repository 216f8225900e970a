/* Requests about one server: enrol, remove, rename, move. No sockets. */
#include "lib/net/address.h"
#include "manager/ops/answer_private.h"
#include "plan/servers.h"

bool answer_awaits_reading(const struct answer_world *w, const struct client_request *r, struct plan_input *input,
                           struct client_answer *a)
{
    const struct fsm_cluster *cluster = fsm_cluster_find(w->state, r->cluster);
    const char *next = NULL;
    *input = (struct plan_input){0};
    bool is_seen = w->plan_input(w->ctx, fsm_cluster_index(w->state, cluster), input, &next) && input->view != NULL;
    int64_t since_ms = r->number < INT32_MAX ? (int64_t)r->number : INT32_MAX;
    if (is_seen && (since_ms == 0 || servers_are_read(input, fsm_server_find(cluster, r->server), since_ms)))
        return false;
    attach(a, json_pack("{s:s}", "result", fsm_code_name(FSM_BUSY)));
    SAY_UNCHANGED(a, CLIENT_FAILED, "%s has not read the servers of %s since this command began; see "
                                    "`regent status`, and try again", w->node->name, r->cluster);
    return true;
}

/* Stricter than the rule of the state: each manager must be able to connect to it. */
static bool is_address(const char *address)
{
    char host[FSM_ADDRESS_SIZE];
    uint16_t port;
    return address_split(address, host, sizeof(host), &port) == 0;
}

enum answer_kind answer_server(const struct answer_world *w, const struct client_request *r,
                               struct fsm_command *command, struct client_answer *a)
{
    const struct fsm_cluster *cluster = fsm_cluster_find(w->state, r->cluster);
    struct fsm_cmd_server_change *c = &command->u.server_change;
    bool has_address = r->act == SERVER_ACT_MOVE || (r->act == SERVER_ACT_ENROL && r->text[0] != '\0');
    if (r->act == SERVER_ACT_DROP) return say(a, CLIENT_FAILED, "only the leader ends a removal");
    if (!TEXT_COPY(c->to, r->text)) return say(a, CLIENT_FAILED, "\"%.40s...\" is too long", r->text);
    if (has_address && !is_address(c->to)) return say(a, CLIENT_FAILED, "\"%s\" is no address: HOST:PORT", c->to);
    command->kind = CMD_SERVER_CHANGE;
    TEXT_COPY(c->cluster, r->cluster);
    TEXT_COPY(c->server, r->server);
    c->act = r->act;
    c->leaving = r->leaving;
    TEXT_COPY(c->zone, r->zone);
    c->promote = fsm_promotion_parse(r->promote);
    if (r->promote[0] != '\0' && c->promote == fsm_promotion_none)
        return say(a, CLIENT_FAILED, "promote is \"%s\", expected prefer, neutral, last or never", r->promote);

    /* The rules of the state alone decide these. */
    uint8_t server = fsm_server_find(cluster, r->server);
    if (r->act != SERVER_ACT_LEAVE && r->act != SERVER_ACT_ENROL) return ANSWER_PROPOSE;
    if (server == FSM_SERVER_NONE || !fsm_cluster_is_managed(cluster)) return ANSWER_PROPOSE;
    if (has_address && !text_equal(c->to, cluster->servers[server].address)) return ANSWER_PROPOSE;

    struct plan_input input;
    if (answer_awaits_reading(w, r, &input, a)) return ANSWER_NOW;
    const char *problem = servers_judge(&input, server, c);
    if (problem == NULL) return ANSWER_PROPOSE;
    /* A running plan may be the cause: it restarts receivers. */
    attach(a, json_pack("{s:s}", "result", fsm_code_name(cluster->plan != 0 ? FSM_BUSY : FSM_UNSAFE)));
    return SAY_UNSAFE(a, "%s: %s", r->server, problem);
}

void say_server_changed(const struct answer_world *w, const struct client_request *r, const struct fsm_result *result,
                        struct client_answer *a)
{
    const struct fsm_cluster *cluster = fsm_cluster_find(w->state, r->cluster);
    const char *group = cluster != NULL ? cluster->group : "regent";
    (void)result;
    if (r->act == SERVER_ACT_ENROL || r->op == CLIENT_SERVER_ADD)
        say(a, CLIENT_OK, "%s is declared in %s; keep it in the cluster file. Its own replication account is read from "
            "[%s-replication-%s] of each manager's credentials file (`regent cluster accounts`); without one it "
            "cannot be locked out when it is lost.", r->server, r->cluster, group, r->server);
    else if (r->act == SERVER_ACT_RENAME)
        say(a, CLIENT_OK, "%s is called %s now; rename it in the cluster file too. Its own replication account is "
            "found by its name: rename [%s-replication-%s] to [%s-replication-%s] in each manager's credentials file, "
            "or it cannot be locked out when it is lost.", r->server, r->text, group, r->server, group, r->text);
    else if (r->act == SERVER_ACT_MOVE)
        say(a, CLIENT_OK, "%s is expected at %s now; change the cluster file too. `regent status %s` shows whether it "
            "answers there. Its replicas are repointed%s.", r->server, r->text, r->cluster,
            cluster != NULL && cluster->paused ? " after `regent cluster resume`" : "");
    else
        say(a, CLIENT_OK, "%s is being removed from %s; delete it from the cluster file, or `regent cluster apply` "
            "registers it again.", r->server, r->cluster);
    answer_add_units(cluster, " ", a);
}
