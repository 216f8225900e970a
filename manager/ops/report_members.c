/* JSON of the group's members: the table of members, and this manager's view of each. */
#include <inttypes.h>
#include <stdio.h>

#include "lib/base/text.h"
#include "lib/json.h"
#include "manager/group/members.h"
#include "manager/group/upgrade.h"
#include "manager/ops/report.h"

enum { SILENT_MS = 2000 }; /* Beyond the time for which a manager counts as live. */

static bool is_heard(const struct report_node *node, uint64_t id)
{
    const struct raft_node_peer *peer = members_find_peer(node->peers, node->peers_n, id);
    return peer == NULL || (peer->contact_ms >= 0 && peer->contact_ms < node->live_ms + SILENT_MS);
}

bool report_has_quorum(const struct report_node *node)
{
    return node->established || (node->leader_id != 0 && is_heard(node, node->leader_id));
}

bool report_manager_answers(const struct report_node *node, uint64_t id)
{
    bool is_follower = report_has_quorum(node) && node->leader_id != node->id; /* It hears the leader alone. */
    return is_follower || is_heard(node, id);
}

json_t *report_managers(const struct report_node *node)
{
    json_t *list = json_array();
    for (const struct raft_node_member *m = node->members; m < node->members + node->members_n; m++) {
        json_t *one = json_pack("{s:s, s:b}", "name", m->name, "answers", report_manager_answers(node, m->id));
        MUST(json_array_append_new(list, one) == 0);
    }
    return list;
}

void report_node_name(struct report_node *node, const struct fsm_state *state)
{
    for (unsigned i = 0; i < node->members_n; i++) {
        const struct fsm_member *row = fsm_member_find(state, node->members[i].id);
        if (row == NULL) continue;
        TEXT_COPY(node->members[i].name, row->name);
        TEXT_COPY(node->members[i].address, row->address);
    }
}

bool report_awaited_version(const struct report_node *node, const struct fsm_state *state, uint32_t needed,
                            struct text *text)
{
    for (unsigned i = 0; i < node->hellos_n; i++)
        if (node->hellos[i].version_max < needed) return false;
    text_addf(text, "the command needs version %u, and the group still runs at version %u: ", needed, state->version);
    for (const struct fsm_member *m = state->members; m < state->members + state->members_n; m++) {
        if (upgrade_find_hello(node->hellos, node->hellos_n, m->id) != NULL) continue;
        text_addf(text, "%s has not connected to the leader, so its version is not known. Start it, or, if it is gone "
                        "for good: regent member remove %s", m->name, m->name);
        return true;
    }
    text_add(text, "the managers are about to raise it; try again");
    return true;
}

/* Only the leader hears all members and knows how far each log is. */
static void put_seen(json_t *out, const struct report_node *node, uint64_t id)
{
    const struct raft_node_peer *peer = members_find_peer(node->peers, node->peers_n, id);
    bool knows = peer != NULL && node->established && node->leader_id == node->id;
    uint64_t lag = knows && peer->match_index < node->last_index ? node->last_index - peer->match_index : 0;
    set_at(out, "match_index", knows ? json_integer((json_int_t)peer->match_index) : json_null());
    set_at(out, "lag", knows ? json_integer((json_int_t)lag) : json_null());
    set_at(out, "contact_ms", knows && peer->contact_ms >= 0 ? json_integer(peer->contact_ms) : json_null());
    set_at(out, "round_trip_ms", knows && peer->round_trip_ms >= 0 ? json_integer(peer->round_trip_ms) : json_null());
    set_at(out, "version", id == node->id ? json_string(REGENT_VERSION) : json_null());
    set_at(out, "certificate_expires", json_null());
    const struct hello *hello = upgrade_find_hello(node->hellos, node->hellos_n, id);
    if (hello == NULL) return;
    set_at(out, "version", json_string(hello->program));
    if (hello->zone[0] != '\0') set_at(out, "zone", report_string(hello->zone));
    set_at(out, "certificate_expires", report_time((struct wall){hello->not_after_s * 1000000}));
}

static json_t *row_of(const struct report_node *node, const struct fsm_member *row)
{
    json_t *out = json_pack("{s:I, s:s, s:s, s:b, s:b}", "id", (json_int_t)row->id, "name", row->name, "address",
                            row->address, "leader", row->id == node->leader_id, "self", row->id == node->id);
    MUST(out != NULL);
    set_at(out, "role", json_string(row->want == MEMBER_GONE ? "leaving" : fsm_member_role_name(row->role)));
    set_at(out, "want", json_string(fsm_member_role_name(row->want)));
    set_at(out, "answers", json_boolean(report_manager_answers(node, row->id)));
    put_seen(out, node, row->id);
    return out;
}

/* Before the first leader has recorded the table: the voters. */
static json_t *voter_of(const struct report_node *node, const struct raft_node_member *m)
{
    struct fsm_member row = {.id = m->id, .role = MEMBER_VOTER, .want = MEMBER_VOTER};
    TEXT_COPY(row.name, m->name);
    TEXT_COPY(row.address, m->address);
    return row_of(node, &row);
}

/* Without the hashes, which stay secret. */
static json_t *tokens_of(const struct fsm_state *state)
{
    json_t *list = json_array();
    for (uint8_t i = 0; i < state->tokens_n; i++) {
        const struct fsm_token *t = &state->tokens[i];
        json_t *one = json_pack("{s:I, s:s, s:s, s:o}", "id", (json_int_t)t->id, "name", t->name, "address",
                                t->address, "expires", report_time(t->expires));
        MUST(one != NULL && json_array_append_new(list, one) == 0);
    }
    return list;
}

json_t *report_members(const struct report_node *node, const struct fsm_state *state)
{
    json_t *out = report_group_head(node);
    json_t *members = json_array();
    char group[24];
    snprintf(group, sizeof group, "%016" PRIx64, node->group);
    set_at(out, "group", json_string(group));
    set_at(out, "election_ms", json_integer(node->election_ms));
    for (uint8_t i = 0; i < state->members_n; i++)
        MUST(json_array_append_new(members, row_of(node, &state->members[i])) == 0);
    for (unsigned i = 0; state->members_n == 0 && i < node->members_n; i++)
        MUST(json_array_append_new(members, voter_of(node, &node->members[i])) == 0);
    set_at(out, "members", members);
    set_at(out, "tokens", tokens_of(state));
    return out;
}
