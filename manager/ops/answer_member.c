/* Answers about members and tokens: which managers may join or leave. No sockets. */
#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "lib/clock.h"
#include "lib/tls/token.h"
#include "manager/group/members.h"
#include "manager/ops/answer_private.h"

enum { TTL_MAX_S = 30 * 24 * 3600 };

static const struct fsm_member *find_member(const struct answer_world *w, const struct client_request *r,
                                            struct client_answer *a)
{
    const struct fsm_member *m = fsm_member_named(w->state, r->server);
    if (m != NULL) return m;
    struct text t = TEXT_ON(a->text);
    a->code = CLIENT_FAILED;
    a->refusal = REFUSAL_NO_MEMBER;
    text_addf(&t, "the group has no member \"%s\"; it has", r->server);
    for (uint8_t i = 0; i < w->state->members_n; i++)
        text_addf(&t, "%s %s", i > 0 ? "," : "", w->state->members[i].name);
    return NULL;
}

/* ---- tokens ---- */

enum answer_kind answer_token_create(const struct answer_world *w, const struct client_request *r,
                                     struct fsm_command *command, struct client_answer *a)
{
    struct fsm_cmd_token *c = &command->u.token;
    uint64_t ttl_s = r->member.ttl_s;
    if (ttl_s == 0 || ttl_s > TTL_MAX_S) return say(a, CLIENT_FAILED, "a join token lives 1 s to 30 days");
    command->kind = CMD_TOKEN;
    TEXT_COPY(c->name, r->server);
    TEXT_COPY(c->address, r->member.address);
    memcpy(c->hash, r->member.hash, sizeof(c->hash));
    c->expires.us = w->wall.us + (int64_t)ttl_s * 1000000;
    return ANSWER_PROPOSE;
}

enum answer_kind answer_token_revoke(const struct answer_world *w, const struct client_request *r,
                                     struct fsm_command *command, struct client_answer *a)
{
    (void)w;
    (void)a;
    command->kind = CMD_MEMBER;
    command->u.member.act = MEMBER_ACT_REVOKE;
    TEXT_COPY(command->u.member.name, r->server);
    return ANSWER_PROPOSE;
}

/* ---- changes ---- */

enum answer_kind answer_member_set(const struct answer_world *w, const struct client_request *r,
                                   struct fsm_command *command, struct client_answer *a)
{
    const struct fsm_member *m = find_member(w, r, a);
    struct fsm_cmd_member *c = &command->u.member;
    if (m == NULL) return ANSWER_NOW;
    command->kind = CMD_MEMBER;
    c->id = m->id;
    if (r->member.role == fsm_member_role_none) {
        c->act = MEMBER_ACT_MOVE;
        TEXT_COPY(c->address, r->member.address);
        return ANSWER_PROPOSE;
    }
    c->act = MEMBER_ACT_WANT;
    c->role = r->member.role;
    if (c->role == MEMBER_VOTER || m->want == c->role) return ANSWER_PROPOSE;
    struct members_view view = {.state = w->state, .peers = w->node->peers, .peers_n = w->node->peers_n,
                                  .live_ms = w->node->live_ms};
    char why[FSM_TEXT_SIZE];
    struct text text = TEXT_ON(why);
    if (members_may_leave(&view, m->id, &text)) return ANSWER_PROPOSE;
    return say(a, CLIENT_REFUSED, "%s is not %s, because the group would lose its majority: %s", m->name,
               c->role == MEMBER_GONE ? "removed" : "demoted", why);
}

/* ---- joins ---- */

/* The stored hash of the token of 'id', used or not. */
static const uint8_t *stored_hash(const struct fsm_state *s, uint64_t id)
{
    const struct fsm_token *token = fsm_token_find(s, id);
    const struct fsm_member *m = fsm_member_find(s, id);
    return token != NULL ? token->hash : m != NULL ? m->hash : NULL;
}

static const struct fsm_member *find_moved_from(const struct answer_world *w, const char *address)
{
    for (const struct raft_node_peer *p = w->node->peers; p < w->node->peers + w->node->peers_n; p++) {
        const struct fsm_member *m = fsm_member_find(w->state, p->id);
        if (m != NULL && text_equal(p->address, address) && !text_equal(m->address, address)) return m;
    }
    return NULL;
}

/* The secret is checked here, in constant time, and goes no further. */
enum answer_kind answer_member_join(const struct answer_world *w, const struct client_request *r,
                                    struct fsm_command *command, struct client_answer *a)
{
    static const uint8_t nobodys[FSM_HASH_SIZE];
    struct fsm_cmd_member *c = &command->u.member;
    uint8_t hash[FSM_HASH_SIZE];
    const uint8_t *stored = stored_hash(w->state, r->number);
    if (r->member.group != w->node->group)
        return say(a, CLIENT_FAILED, "the join token is of group %016" PRIx64 ", this is group %016" PRIx64
                   ": give --join an address of the group that made it", r->member.group, w->node->group);
    token_hash(r->member.secret, hash);
    /* The first member never joined with a token: its zeros are no hash. */
    bool known = token_equal(hash, stored != NULL ? stored : nobodys, sizeof(hash));
    if (!known)
        return say(a, CLIENT_FAILED, "the join token of %s is not valid: it was replaced or revoked, has expired, or "
                   "its manager was removed; `regent token create %s` makes one", r->server, r->server);
    const struct fsm_member *former = find_moved_from(w, r->member.address);
    if (former != NULL && former->id != r->number) {
        return say(a, CLIENT_FAILED, "%s has joined at %s, and Raft keeps that address for it though it has moved: "
                   "give %s another port", former->name, r->member.address, r->server);
    }
    command->kind = CMD_MEMBER;
    c->act = MEMBER_ACT_JOIN;
    c->id = r->number;
    c->role = r->member.role;
    TEXT_COPY(c->name, r->server);
    TEXT_COPY(c->address, r->member.address);
    memcpy(c->hash, hash, sizeof(c->hash));
    memcpy(c->nonce, r->member.nonce, sizeof(c->nonce));
    return ANSWER_PROPOSE;
}

/* ---- results ---- */

static void print_group(uint64_t group, char text[24])
{
    snprintf(text, 24, "%016" PRIx64, group);
}

void say_token_created(const struct answer_world *w, const struct client_request *r, const struct fsm_result *result,
                       struct client_answer *a)
{
    uint64_t id = result->value;
    const struct fsm_token *token = fsm_token_find(w->state, id);
    char group[24], expires[32] = "";
    print_group(w->node->group, group);
    if (token != NULL) clock_print(token->expires, expires);
    say(a, CLIENT_OK, "id %" PRIu64 " is reserved for %s", id, r->server);
    attach(a, json_pack("{s:s, s:I, s:s, s:s, s:s}", "name", r->server, "id", (json_int_t)id, "group", group,
                        "group_name", w->node->group_name, "expires", expires));
}

void say_joined(const struct answer_world *w, const struct client_request *r, const struct fsm_result *result,
                struct client_answer *a)
{
    uint64_t id = result->value;
    json_t *members = json_array();
    char group[24];
    print_group(w->node->group, group);
    for (uint8_t i = 0; i < w->state->members_n; i++) {
        const struct fsm_member *m = &w->state->members[i];
        json_t *one = json_pack("{s:I, s:s, s:s}", "id", (json_int_t)m->id, "name", m->name, "address", m->address);
        MUST(json_array_append_new(members, one) == 0);
    }
    say(a, CLIENT_OK, "%s has joined with the id %" PRIu64, r->server, id);
    attach(a, json_pack("{s:I, s:s, s:s, s:o}", "id", (json_int_t)id, "group", group, "group_name",
                        w->node->group_name, "members", members));
}

void say_token_revoked(const struct answer_world *w, const struct client_request *r, const struct fsm_result *result,
                       struct client_answer *a)
{
    (void)w;
    say(a, CLIENT_OK, "the join token of %s is revoked", r->server);
    attach(a, json_pack("{s:s, s:I, s:I}", "name", r->server, "id", (json_int_t)result->value, "index",
                        (json_int_t)result->index));
}

void say_member_set(const struct answer_world *w, const struct client_request *r, const struct fsm_result *result,
                    struct client_answer *a)
{
    const char *role = fsm_member_role_name(r->member.role);
    (void)w;
    if (r->member.role == fsm_member_role_none) say(a, CLIENT_OK, "%s listens at %s", r->server, r->member.address);
    else if (r->member.role == MEMBER_GONE) say(a, CLIENT_OK, "%s is being removed", r->server);
    else say(a, CLIENT_OK, "%s becomes a %s", r->server, r->member.role == MEMBER_STANDBY ? "non-voter" : role);
    attach(a, json_pack("{s:s, s:s, s:I}", "name", r->server, "want", role, "index", (json_int_t)result->index));
}

/* ---- hand-over ---- */

static const char *leader_of(const struct answer_world *w)
{
    const char *name = report_leader_name(w->node);
    return name[0] != '\0' ? name : "no manager";
}

enum answer_kind answer_member_transfer(const struct answer_world *w, const struct client_request *r,
                                        struct client_answer *a, uint64_t *target)
{
    *target = 0;
    if (r->server[0] == '\0') return ANSWER_TRANSFER;
    const struct fsm_member *m = find_member(w, r, a);
    if (m == NULL) return ANSWER_NOW;
    *target = m->id;
    if (m->id != w->node->id) return ANSWER_TRANSFER;
    attach(a, json_pack("{s:s}", "leader", m->name));
    return say(a, CLIENT_OK, "%s leads already", m->name);
}

void answer_transferred(const struct answer_world *w, const struct client_request *r, int status,
                        struct client_answer *a)
{
    const char *to = r->server[0] != '\0' ? r->server : "another voter";
    memset(a, 0, sizeof(*a));
    switch (status) {
    case 0:
        say(a, CLIENT_OK, "%s leads now", leader_of(w));
        attach(a, json_pack("{s:s}", "leader", leader_of(w)));
        return;
    case -ENOTCONN: answer_not_leader(w, a); return;
    case -EINVAL:
        say(a, CLIENT_REFUSED, "%s is no voter that answers, and only such a voter can lead; %s stays leader", to,
            leader_of(w));
        return;
    case -EBUSY: say(a, CLIENT_FAILED, "a hand-over or a change of the managers is under way: try again"); return;
    case -ETIMEDOUT: say(a, CLIENT_FAILED, "%s did not take over in time; %s leads", to, leader_of(w)); return;
    default: say(a, CLIENT_UNKNOWN, "the hand-over was cut short; see `regent member list`");
    }
}
