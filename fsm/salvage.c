/* CMD_SALVAGE, and the list of salvages. See salvage.h. PURE. */
#include "fsm/salvage.h"

#include <string.h>

#include "fsm/fork.h"
#include "fsm/kinds/kind_parts.h"

bool fsm_server_has_overrun(const struct fsm_server *server)
{
    return server->state == SERVER_QUARANTINED && phrase_has(server->reason, PHRASE_overrun);
}

bool fsm_server_is_replaced(const struct fsm_server *server)
{
    if (fsm_server_has_overrun(server)) return true;
    return server->state == SERVER_QUARANTINED && phrase_has(server->reason, PHRASE_replaced);
}

const struct fsm_salvage *fsm_salvage_find(const struct fsm_state *state, uint64_t id)
{
    for (uint32_t i = 0; i < state->salvages_n; i++) {
        if (state->salvages[i].id == id) return &state->salvages[i];
    }
    return NULL;
}

const struct fsm_salvage *fsm_salvage_newest(const struct fsm_state *state, const struct fsm_cluster *cluster,
                                             uint8_t server)
{
    for (uint32_t i = state->salvages_n; i-- > 0;) {
        const struct fsm_salvage *s = &state->salvages[i];
        if (text_equal(s->cluster, cluster->name) && text_equal(s->server, cluster->servers[server].name)) return s;
    }
    return NULL;
}

const struct fsm_salvage *fsm_salvage_of_discard(const struct fsm_state *state, const struct fsm_cluster *cluster,
                                                 uint8_t server)
{
    bool is_returning = cluster->ring.absence == ABSENCE_DISCARDING && server == cluster->master;
    uint64_t since = is_returning ? cluster->ring.since : fsm_fork_of(cluster, server)->since;
    const struct fsm_salvage *s = fsm_salvage_newest(state, cluster, server);

    return since != 0 && s != NULL && s->id > since ? s : NULL;
}

/* --- room --- */

static bool is_needed(const struct fsm_state *state, const struct fsm_salvage *s)
{
    const struct fsm_cluster *cluster = fsm_cluster_find(state, s->cluster);
    uint8_t server = cluster != NULL ? fsm_server_find(cluster, s->server) : FSM_SERVER_NONE;

    if (server != FSM_SERVER_NONE && fsm_salvage_of_discard(state, cluster, server) == s) return true;
    return server != FSM_SERVER_NONE && fsm_server_is_replaced(&cluster->servers[server]) &&
           fsm_salvage_newest(state, cluster, server) == s;
}

static bool fits_beside(const struct fsm_state *state, uint64_t size, bool only_needed)
{
    unsigned n = 1;

    for (uint32_t i = 0; i < state->salvages_n; i++) {
        if (only_needed && !is_needed(state, &state->salvages[i])) continue;
        n++;
        size += state->salvages[i].tail.size;
    }
    return n <= FSM_SALVAGES_MAX && size <= FSM_SALVAGES_BYTES;
}

bool fsm_salvage_fits(const struct fsm_state *state, uint32_t size)
{
    return fits_beside(state, size, true);
}

static void drop(struct fsm_state *state, size_t i)
{
    struct fsm_salvage *all = state->salvages;

    state->salvages_n--;
    memmove(all + i, all + i + 1, (state->salvages_n - i) * sizeof(*all));
    memset(all + state->salvages_n, 0, sizeof(*all));
}

static void make_room(struct fsm_apply *a, uint32_t size)
{
    for (uint32_t i = 0; i < a->state->salvages_n && !fits_beside(a->state, size, false);) {
        const struct fsm_salvage *s = &a->state->salvages[i];

        if (is_needed(a->state, s)) {
            i++;
            continue;
        }
        FSM_RECORD(a, fsm_cluster_find(a->state, s->cluster), salvage_dropped, PHRASE_NUMBER(s->id), s->server);
        if (s->is_undone) FSM_SAY(a, has_copy);
        drop(a->state, i);
    }
}

/* --- the command --- */

static struct fsm_salvage *add(struct fsm_apply *a, const struct fsm_cluster *cluster, uint8_t server)
{
    const struct fsm_tail *tail = &a->command->u.salvage.tail;

    make_room(a, tail->size);
    const struct fsm_salvage *before = fsm_salvage_newest(a->state, cluster, server);
    if (before != NULL && !fsm_salvage_is_whole(before)) drop(a->state, (size_t)(before - a->state->salvages));
    MUST(a->state->salvages_n < FSM_SALVAGES_MAX);
    struct fsm_salvage *s = &a->state->salvages[a->state->salvages_n++];
    s->id = fsm_token_at(a->state, a->index);
    s->time = a->command->time;
    FSM_TEXT_SET(s->cluster, cluster->name);
    FSM_TEXT_SET(s->server, cluster->servers[server].name);
    s->tail.size = tail->size;
    s->tail.transactions = tail->transactions;
    FSM_TEXT_SET(s->tail.after, tail->after);
    FSM_TEXT_SET(s->tail.until, tail->until);
    FSM_TEXT_SET(s->tail.obstacle, tail->obstacle);
    FSM_TEXT_SET(s->tail.doubt, tail->doubt);
    return s;
}

static void add_piece(struct fsm_apply *a, const struct fsm_cluster *cluster, struct fsm_salvage *s)
{
    if (s->tail.size == 0) return;
    FSM_TEXT_SET(s->pieces[s->pieces_n], a->command->u.salvage.piece);
    s->pieces_n++;
    if (!fsm_salvage_is_whole(s)) return;
    FSM_RECORD(a, cluster, salvage_saved, s->server, PHRASE_NUMBER(s->tail.transactions), PHRASE_NUMBER(s->tail.size),
               PHRASE_NUMBER(s->id));
}

enum fsm_code fsm_apply_salvage(struct fsm_apply *a)
{
    const struct fsm_cmd_salvage *c = &a->command->u.salvage;
    const struct fsm_plan *plan = fsm_plan_find(a->state, c->token);
    bool saves = plan != NULL && (plan->kind == PLAN_REJOIN || plan->kind == PLAN_DISCARD);

    if (!saves || plan->state != PLAN_STATE_RUNNING || plan->step != STEP_PREPARE) {
        return FSM_REFUSE(a, FSM_STALE, "plan %llu saves no transactions", (unsigned long long)c->token);
    }
    if (fsm_tail_pieces(&c->tail) > FSM_PIECES_MAX || (c->tail.size == 0) != (c->piece[0] == '\0')) {
        return FSM_REFUSE(a, FSM_INVALID, "the piece does not fit the size of the salvage");
    }
    const struct fsm_cluster *cluster = &a->state->clusters[plan->cluster];
    if (c->number == 0) {
        if (!fsm_salvage_fits(a->state, c->tail.size)) return FSM_REFUSE(a, FSM_FULL, "no room for another salvage");
        add_piece(a, cluster, add(a, cluster, plan->from));
        return FSM_OK;
    }
    const struct fsm_salvage *s = fsm_salvage_newest(a->state, cluster, plan->from);
    if (s == NULL || fsm_salvage_is_whole(s) || s->pieces_n != c->number || s->tail.size != c->tail.size ||
        !text_equal(s->tail.until, c->tail.until)) {
        return FSM_REFUSE(a, FSM_STALE, "piece %u is not the next one of the salvage", c->number);
    }
    add_piece(a, cluster, &a->state->salvages[s - a->state->salvages]);
    return FSM_OK;
}

const char *fsm_salvage_invariant(const struct fsm_state *state)
{
    uint64_t size = 0;

    for (uint32_t i = 0; i < state->salvages_n; i++) {
        const struct fsm_salvage *s = &state->salvages[i];
        uint32_t pieces = fsm_tail_pieces(&s->tail);

        HOLDS(!s->is_undone || (pieces > 0 && s->pieces_n == pieces), "only saved transactions are undone (S5)");
        size += s->tail.size;
    }
    HOLDS(size <= FSM_SALVAGES_BYTES, "the salvages fit their room");
    return NULL;
}
