/* The differences between a cluster and its file that `cluster apply` does not carry out, each with the command that
 * does. A file may be older than the last failover, so applying it never moves the master. */
#include "fsm/options_list.h"
#include "manager/ops/answer_private.h"
#include "plan/zones.h"

/* Takes both texts. They are made of declared names, which are ASCII. */
static void add(json_t *list, json_t *difference, json_t *command)
{
    MUST(json_array_append_new(list, json_pack("{s:o, s:o}", "difference", difference, "command", command)) == 0);
}

static json_t *declare_again(const struct fsm_cluster *c)
{
    return json_sprintf("regent cluster remove %s && regent cluster add FILE    # no failover in between", c->name);
}

/* A server of the file that is new, and has the address of a missing one, was probably renamed. */
static json_t *command_for_missing(const struct fsm_cluster *c, const struct fsm_server *s,
                                   const struct fsm_cluster_spec *spec)
{
    if (c->epoch == 0) return declare_again(c);
    for (uint8_t i = 0; i < spec->servers_n; i++) {
        bool is_new = fsm_server_find(c, spec->servers[i].name) == FSM_SERVER_NONE;
        if (is_new && text_equal(spec->servers[i].address, s->address))
            return json_sprintf("regent server rename %s %s NAME", c->name, s->name);
    }
    return json_sprintf("regent server remove %s %s", c->name, s->name);
}

static void compare_role(const struct fsm_cluster *c, uint8_t server, enum fsm_role wanted, json_t *list)
{
    const char *name = c->servers[server].name;
    if (c->epoch == 0 || server == c->master) return; /* The line of the wanted master covers the present one. */
    if (wanted == ROLE_MASTER) {
        add(list, json_sprintf("%s is master in the file, but %s is the master", name, c->servers[c->master].name),
            json_sprintf("regent switchover %s --to %s", c->name, name));
    } else if (wanted == ROLE_BACKUP && server != c->backup && c->backup != FSM_SERVER_NONE) {
        if (!fsm_set_has(zones_allowed_ackers(c, c->master), server)) return; /* The file's own rule comes first. */
        add(list, json_sprintf("%s is backup master in the file, but %s has that role until it is ready", name,
                               c->servers[c->backup].name),
            json_sprintf("regent status %s    # Regent moves the role by itself", c->name));
    }
}

static void compare_server(const struct fsm_cluster *c, uint8_t server, const struct fsm_cluster_spec *spec,
                           json_t *list)
{
    const struct fsm_server *s = &c->servers[server];
    for (uint8_t i = 0; i < spec->servers_n; i++) {
        if (!text_equal(spec->servers[i].name, s->name)) continue;
        if (s->state == SERVER_MEMBER && !text_equal(spec->servers[i].address, s->address)) {
            add(list, json_sprintf("%s has another address in the file", s->name),
                c->epoch == 0 ? declare_again(c) : json_sprintf("regent server move %s %s ADDRESS", c->name, s->name));
        }
        compare_role(c, server, spec->servers[i].role, list);
        return;
    }
    add(list, json_sprintf("%s is not in the file, but stays in the cluster", s->name),
        command_for_missing(c, s, spec));
}

static void compare_options(const struct fsm_cluster *c, const struct fsm_cluster_spec *spec, json_t *list)
{
    char changes[3 * FSM_OPTIONS_SIZE];
    struct text t = TEXT_ON(changes);
    if (fsm_options_are_valid(spec->server_options))
        fsm_options_add_changes(c->server_options, spec->server_options, &t);
    if (t.len == 0) return;
    add(list, json_string("the file has other server_options, but the declared ones stay"),
        json_sprintf("regent cluster set %s %s", c->name, changes));
}

json_t *not_done_list(const struct fsm_cluster *cluster, const struct fsm_cluster_spec *spec)
{
    json_t *list = json_array();
    for (uint8_t i = 0; i < cluster->servers_n; i++) compare_server(cluster, i, spec, list);
    compare_options(cluster, spec, list);
    return list;
}
