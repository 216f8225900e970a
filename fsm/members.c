/* MEMBER and TOKEN: the table of managers, and which managers may join. PURE.
 *
 * Raft's own configuration decides which members vote; it has no names, no intended roles and only one change at a
 * time. This table holds the intended roles; the leader (manager/group/members.c) compares the two, makes one change of
 * Raft's configuration at a time and records what it found (IS). So the next leader sees everything that a leader left
 * unfinished. An id is used once: members_next only grows, also over snapshots, and an id below it without a row or
 * token is that of a removed member for ever. */
#include <string.h>

#include "fsm/internal.h"

typedef enum fsm_code change_fn(struct fsm_apply *a, const struct fsm_cmd_member *c, struct fsm_member *m);

/* Changes the row that the command names, or refuses. */
static enum fsm_code change_row(struct fsm_apply *a, const struct fsm_cmd_member *c, change_fn *change)
{
    const struct fsm_member *m = fsm_member_find(a->state, c->id);

    if (m != NULL) return change(a, c, &a->state->members[m - a->state->members]);
    return FSM_REFUSE(a, FSM_NOT_FOUND, "the group has no manager with the id %llu", (unsigned long long)c->id);
}

static void drop_row(struct fsm_state *state, const struct fsm_member *row)
{
    size_t at = (size_t)(row - state->members);

    state->members_n--;
    memmove(&state->members[at], &state->members[at + 1], (state->members_n - at) * sizeof(*row));
    memset(&state->members[state->members_n], 0, sizeof(*row));
}

static void drop_token(struct fsm_state *state, const struct fsm_token *token)
{
    size_t at = (size_t)(token - state->tokens);

    state->tokens_n--;
    memmove(&state->tokens[at], &state->tokens[at + 1], (state->tokens_n - at) * sizeof(*token));
    memset(&state->tokens[state->tokens_n], 0, sizeof(*token));
}

/* Appends before the first row with a greater id. */
static struct fsm_member *add_row(struct fsm_state *state, uint64_t id, const char *name, const char *address)
{
    size_t at = state->members_n;

    while (at > 0 && state->members[at - 1].id > id) at--;
    memmove(&state->members[at + 1], &state->members[at], (state->members_n - at) * sizeof(state->members[0]));
    state->members_n++;
    memset(&state->members[at], 0, sizeof(state->members[at]));
    state->members[at].id = id;
    FSM_TEXT_SET(state->members[at].name, name);
    FSM_TEXT_SET(state->members[at].address, address);
    return &state->members[at];
}

static enum fsm_code check_place(struct fsm_apply *a, const char *name, const char *address)
{
    if (!fsm_name_is_valid(name)) {
        return FSM_REFUSE(a, FSM_INVALID, "\"%s\" is not a name: letters, digits, then also . _ -", name);
    }
    if (!fsm_address_is_valid(address)) return FSM_REFUSE(a, FSM_INVALID, "\"%s\" is not host:port", address);
    return FSM_OK;
}

/* No other member than 'id' listens at 'address'. */
static enum fsm_code check_free(struct fsm_apply *a, uint64_t id, const char *address)
{
    for (uint8_t i = 0; i < a->state->members_n; i++) {
        const struct fsm_member *m = &a->state->members[i];

        if (m->id == id || !text_equal(m->address, address)) continue;
        return FSM_REFUSE(a, FSM_EXISTS, "manager %s has the address %s", m->name, address);
    }
    return FSM_OK;
}

/* --- FIRST --- */

static enum fsm_code check_first(struct fsm_apply *a, const struct fsm_cmd_member *c)
{
    if (a->state->members_next != 0) return FSM_REFUSE(a, FSM_EXISTS, "the first managers are recorded already");
    if (c->members_n < 1 || c->members_n > FSM_MEMBERS_MAX) return FSM_REFUSE(a, FSM_INVALID, "no managers");
    for (uint8_t i = 0; i < c->members_n; i++) {
        enum fsm_code code = check_place(a, c->members[i].name, c->members[i].address);

        if (code != FSM_OK) return code;
        if (c->members[i].id == 0 || c->members[i].id == UINT64_MAX) {
            return FSM_REFUSE(a, FSM_INVALID, "manager %s has no id", c->members[i].name);
        }
        for (uint8_t j = 0; j < i; j++) {
            if (c->members[j].id == c->members[i].id || text_equal(c->members[j].name, c->members[i].name) ||
                text_equal(c->members[j].address, c->members[i].address)) {
                return FSM_REFUSE(a, FSM_INVALID, "manager %s is there twice", c->members[i].name);
            }
        }
    }
    return FSM_OK;
}

static enum fsm_code apply_first(struct fsm_apply *a, const struct fsm_cmd_member *c)
{
    char buffer[FSM_TEXT_SIZE];
    struct text text = TEXT_ON(buffer);
    enum fsm_code code = check_first(a, c);

    if (code != FSM_OK) return code;
    for (uint8_t i = 0; i < c->members_n; i++) {
        struct fsm_member *m = add_row(a->state, c->members[i].id, c->members[i].name, c->members[i].address);

        m->role = MEMBER_VOTER;
        m->want = MEMBER_VOTER;
        if (m->id >= a->state->members_next) a->state->members_next = m->id + 1;
        text_addf(&text, "%s%s", i > 0 ? " " : "", m->name);
    }
    FSM_RECORD(a, NULL, group_begins, PHRASE_NUMBER(c->members_n), buffer);
    return FSM_OK;
}

/* --- JOIN --- */

static enum fsm_code repeat_join(struct fsm_apply *a, const struct fsm_cmd_member *c, struct fsm_member *m)
{
    if (memcmp(m->nonce, c->nonce, sizeof(m->nonce)) != 0 || memcmp(m->hash, c->hash, sizeof(m->hash)) != 0) {
        return FSM_REFUSE(a, FSM_EXISTS, "the join token of %s was used by another data directory: if that one is "
                                         "lost, remove %s and create another under a new name or id", m->name, m->name);
    }
    if (!text_equal(m->address, c->address)) {
        return FSM_REFUSE(a, FSM_EXISTS, "%s joined with the address %s: start it there, or change it by `regent member"
                          " set-address`", m->name, m->address);
    }
    a->result->value = m->id;
    return FSM_OK;
}

static enum fsm_code check_token(struct fsm_apply *a, const struct fsm_cmd_member *c, const struct fsm_token *t)
{
    if (t == NULL || memcmp(t->hash, c->hash, sizeof(t->hash)) != 0) {
        return FSM_REFUSE(a, FSM_NOT_FOUND, "the join token is not valid: it was used, replaced, revoked or never "
                                            "made: `regent token create %s` makes one", c->name);
    }
    if (a->command->time.us >= t->expires.us) {
        return FSM_REFUSE(a, FSM_STALE, "the join token of %s has expired: `regent token create %s` makes another",
                          t->name, t->name);
    }
    if (!text_equal(t->name, c->name)) {
        return FSM_REFUSE(a, FSM_INVALID, "the join token was made for %s, not for %s", t->name, c->name);
    }
    if (t->address[0] != '\0' && !text_equal(t->address, c->address)) {
        return FSM_REFUSE(a, FSM_INVALID, "the join token was made for the address %s, not for %s",
                          t->address, c->address);
    }
    return FSM_OK;
}

static enum fsm_code apply_join(struct fsm_apply *a, const struct fsm_cmd_member *c)
{
    const struct fsm_member *known = fsm_member_find(a->state, c->id);
    const struct fsm_token *token = fsm_token_find(a->state, c->id);
    enum fsm_code code;
    struct fsm_member *m;

    if (known != NULL) return repeat_join(a, c, &a->state->members[known - a->state->members]);
    code = check_place(a, c->name, c->address);
    if (code == FSM_OK) code = check_token(a, c, token);
    if (code == FSM_OK) code = check_free(a, c->id, c->address);
    if (code != FSM_OK) return code;
    if (c->role != MEMBER_STANDBY && c->role != MEMBER_VOTER) {
        return FSM_REFUSE(a, FSM_INVALID, "a manager joins to become a non-voter or a voter");
    }
    if (a->state->members_n == FSM_MEMBERS_MAX) {
        return FSM_REFUSE(a, FSM_FULL, "the group has %d managers: that is the limit; remove one first",
                          FSM_MEMBERS_MAX);
    }
    m = add_row(a->state, c->id, c->name, c->address);
    m->role = MEMBER_JOINING;
    m->want = c->role;
    memcpy(m->hash, c->hash, sizeof(m->hash));
    memcpy(m->nonce, c->nonce, sizeof(m->nonce));
    drop_token(a->state, token);
    a->result->value = m->id;
    FSM_RECORD(a, NULL, member_joins, m->name, m->address, PHRASE_NUMBER(m->id), fsm_member_role_name(m->want));
    return FSM_OK;
}

/* --- WANT, KEEP, IS, MOVE --- */

/* A group without a voter could never decide again. */
static bool is_last_voter(const struct fsm_state *state, const struct fsm_member *m)
{
    for (uint8_t i = 0; i < state->members_n; i++) {
        const struct fsm_member *other = &state->members[i];

        if (other != m && other->want == MEMBER_VOTER && other->role == MEMBER_VOTER) return false;
    }
    return true;
}

static const char *want_kind(enum fsm_member_role role)
{
    return role == MEMBER_VOTER ? "member.promote" : role == MEMBER_STANDBY ? "member.demote" : "member.remove";
}

static enum fsm_code apply_want(struct fsm_apply *a, const struct fsm_cmd_member *c, struct fsm_member *m)
{
    if (c->role != MEMBER_STANDBY && c->role != MEMBER_VOTER && c->role != MEMBER_GONE) {
        return FSM_REFUSE(a, FSM_INVALID, "a manager can be a non-voter, a voter or be removed");
    }
    if (m->want == c->role) return FSM_OK;
    if (m->want == MEMBER_GONE) return FSM_REFUSE(a, FSM_BUSY, "%s is being removed", m->name);
    if (c->role != MEMBER_VOTER && m->role == MEMBER_VOTER && is_last_voter(a->state, m)) {
        return FSM_REFUSE(a, FSM_UNSAFE, "%s is the last voter: without it the group can decide nothing", m->name);
    }
    m->want = c->role;
    fsm_event_add(a, NULL, want_kind(c->role));
    if (c->role == MEMBER_GONE) FSM_SAY(a, member_leaves, m->name, PHRASE_NUMBER(m->id));
    else FSM_SAY(a, member_wanted, m->name, fsm_member_role_name(c->role));
    return FSM_OK;
}

static enum fsm_code apply_keep(struct fsm_apply *a, const struct fsm_cmd_member *c, struct fsm_member *m)
{
    if (m->role == MEMBER_JOINING) return FSM_REFUSE(a, FSM_INVALID, "%s is not in the group yet", m->name);
    if (m->want == m->role) return FSM_OK;
    m->want = m->role;
    FSM_RECORD(a, NULL, member_kept, m->name, fsm_member_role_name(m->role));
    text_add(&a->event, c->reason);
    return FSM_OK;
}

static enum fsm_code found_gone(struct fsm_apply *a, struct fsm_member *m)
{
    if (m->want != MEMBER_GONE) return FSM_REFUSE(a, FSM_STALE, "%s is not to be removed", m->name);
    FSM_RECORD(a, NULL, member_removed, m->name, PHRASE_NUMBER(m->id));
    drop_row(a->state, m);
    return FSM_OK;
}

static enum fsm_code apply_is(struct fsm_apply *a, const struct fsm_cmd_member *c, struct fsm_member *m)
{
    const char *kind = "member.added";

    if (c->role == MEMBER_GONE) return found_gone(a, m);
    if (c->role != MEMBER_STANDBY && c->role != MEMBER_VOTER) return FSM_REFUSE(a, FSM_INVALID, "no such role");
    if (m->role == c->role) return FSM_OK;
    if (m->role == MEMBER_VOTER && is_last_voter(a->state, m)) {
        return FSM_REFUSE(a, FSM_UNSAFE, "%s is the last voter", m->name);
    }
    if (m->role != MEMBER_JOINING) kind = c->role == MEMBER_VOTER ? "member.promoted" : "member.demoted";
    m->role = c->role;
    fsm_event_add(a, NULL, kind);
    FSM_SAY(a, member_is, m->name, fsm_member_role_name(m->role));
    return FSM_OK;
}

static enum fsm_code apply_move(struct fsm_apply *a, const struct fsm_cmd_member *c, struct fsm_member *m)
{
    enum fsm_code code = check_place(a, m->name, c->address);

    if (code == FSM_OK) code = check_free(a, m->id, c->address);
    if (code != FSM_OK) return code;
    if (text_equal(m->address, c->address)) return FSM_OK;
    FSM_RECORD(a, NULL, member_moved, m->name, m->address, c->address);
    FSM_TEXT_SET(m->address, c->address);
    return FSM_OK;
}

static enum fsm_code apply_revoke(struct fsm_apply *a, const struct fsm_cmd_member *c)
{
    for (uint8_t i = 0; i < a->state->tokens_n; i++) {
        const struct fsm_token *t = &a->state->tokens[i];

        if (!text_equal(t->name, c->name)) continue;
        a->result->value = t->id;
        FSM_RECORD(a, NULL, token_revoked, t->name, PHRASE_NUMBER(t->id));
        drop_token(a->state, t);
        return FSM_OK;
    }
    if (fsm_member_named(a->state, c->name) == NULL)
        return FSM_REFUSE(a, FSM_NOT_FOUND, "there is no join token of %s", c->name);
    return FSM_REFUSE(a, FSM_NOT_FOUND, "the join token of %s was used: %s is in the group, `regent member remove %s` "
                                        "removes it", c->name, c->name, c->name);
}

enum fsm_code fsm_apply_member(struct fsm_apply *a)
{
    const struct fsm_cmd_member *c = &a->command->u.member;

    switch (c->act) {
    case MEMBER_ACT_FIRST: return apply_first(a, c);
    case MEMBER_ACT_JOIN: return apply_join(a, c);
    case MEMBER_ACT_WANT: return change_row(a, c, apply_want);
    case MEMBER_ACT_KEEP: return change_row(a, c, apply_keep);
    case MEMBER_ACT_IS: return change_row(a, c, apply_is);
    case MEMBER_ACT_MOVE: return change_row(a, c, apply_move);
    case MEMBER_ACT_REVOKE: return apply_revoke(a, c);
    case fsm_member_act_none:
    case fsm_member_act_count: break;
    }
    return FSM_REFUSE(a, FSM_INVALID, "no such change of a manager");
}

/* --- TOKEN --- */

/* Removes useless tokens: expired ones, and an older one of the same name. */
static void drop_void_tokens(struct fsm_state *state, const char *name, struct wall now)
{
    for (size_t i = state->tokens_n; i-- > 0;) {
        const struct fsm_token *t = &state->tokens[i];

        if (t->expires.us <= now.us || text_equal(t->name, name)) drop_token(state, t);
    }
}

enum fsm_code fsm_apply_token(struct fsm_apply *a)
{
    const struct fsm_cmd_token *c = &a->command->u.token;
    const char *address = c->address[0] != '\0' ? c->address : "any.host:1";
    enum fsm_code code = check_place(a, c->name, address);
    struct fsm_token *t;

    if (code != FSM_OK) return code;
    if (a->state->members_next == 0) {
        return FSM_REFUSE(a, FSM_BUSY, "the leader has not recorded the first managers yet: try again");
    }
    if (fsm_member_named(a->state, c->name) != NULL) {
        return FSM_REFUSE(a, FSM_EXISTS, "the group has a manager %s: remove it first, or choose another name",
                          c->name);
    }
    if (c->address[0] != '\0') code = check_free(a, 0, c->address);
    if (code != FSM_OK) return code;
    if (c->expires.us <= a->command->time.us)
        return FSM_REFUSE(a, FSM_INVALID, "the join token would have expired already");
    if (a->state->members_next == UINT64_MAX) return FSM_REFUSE(a, FSM_FULL, "all ids were given");
    drop_void_tokens(a->state, c->name, a->command->time);
    if (a->state->tokens_n == FSM_TOKENS_MAX) {
        return FSM_REFUSE(a, FSM_FULL, "%d unused join tokens are the limit: wait until one expires", FSM_TOKENS_MAX);
    }
    t = &a->state->tokens[a->state->tokens_n++];
    t->id = a->state->members_next++;
    FSM_TEXT_SET(t->name, c->name);
    FSM_TEXT_SET(t->address, c->address);
    memcpy(t->hash, c->hash, sizeof(t->hash));
    t->expires = c->expires;
    a->result->value = t->id;
    FSM_RECORD(a, NULL, token_created, PHRASE_NUMBER(t->id), t->name);
    return FSM_OK;
}

/* --- what always holds --- */

static const char *check_member(const struct fsm_state *state, uint8_t i)
{
    const struct fsm_member *m = &state->members[i];

    HOLDS(m->id > 0 && m->id < state->members_next, "a member's id was given to it");
    HOLDS(i == 0 || state->members[i - 1].id < m->id, "members are in the order of their ids");
    HOLDS(fsm_member_named(state, m->name) == m, "names of members are unique");
    HOLDS(m->role == MEMBER_JOINING || m->role == MEMBER_STANDBY || m->role == MEMBER_VOTER, "a member has a role");
    HOLDS(m->want == MEMBER_STANDBY || m->want == MEMBER_VOTER || m->want == MEMBER_GONE, "a member has an aim");
    for (uint8_t j = 0; j < i; j++) {
        HOLDS(!text_equal(state->members[j].address, m->address), "addresses of members are unique");
    }
    return NULL;
}

static const char *check_tokens(const struct fsm_state *state)
{
    for (uint8_t i = 0; i < state->tokens_n; i++) {
        const struct fsm_token *t = &state->tokens[i];

        HOLDS(t->id > 0 && t->id < state->members_next, "a token's id was given to it");
        HOLDS(i == 0 || state->tokens[i - 1].id < t->id, "tokens are in the order of their ids");
        HOLDS(fsm_member_find(state, t->id) == NULL, "an id has one owner");
    }
    return NULL;
}

const char *fsm_members_invariant(const struct fsm_state *state)
{
    unsigned voters = 0;

    HOLDS(state->members_next > 0 || state->members_n + state->tokens_n == 0, "ids are given by the table");
    for (uint8_t i = 0; i < state->members_n; i++) {
        const char *broken = check_member(state, i);

        if (broken != NULL) return broken;
        voters += state->members[i].role == MEMBER_VOTER && state->members[i].want == MEMBER_VOTER;
    }
    HOLDS(state->members_n == 0 || voters > 0, "the group keeps a voter");
    return check_tokens(state);
}
