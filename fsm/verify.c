/* VERIFY: begins and ends a verification, and marks the servers that differ: verify.h. PURE.
 *
 * A result counts only in the epoch in which it was found: what was compared with a replaced master proves nothing. */
#include "fsm/verify.h"

#include <string.h>

#include "fsm/internal.h"

static const char *const remedies[] = {FSM_REMEDY_NAMES};

const char *fsm_remedy_name(enum fsm_remedy v)
{
    return (size_t)v < ARRAY_LEN(remedies) ? remedies[v] : "?";
}

enum fsm_remedy fsm_remedy_parse(const char *name)
{
    for (enum fsm_remedy v = REMEDY_REPORT; v < fsm_remedy_count; v++) {
        if (text_equal(remedies[v], name)) return v;
    }
    return REMEDY_REPORT;
}

static enum fsm_code begin(struct fsm_apply *a, struct fsm_cluster *cluster)
{
    const struct fsm_cmd_verify *c = &a->command->u.verify;
    struct fsm_verify *v = &cluster->verify;
    struct wall all_ended = v->all_ended;

    if (cluster->epoch == 0) return FSM_REFUSE(a, FSM_INVALID, "%s is not registered yet", cluster->name);
    if (v->state == VERIFY_RUNNING) {
        return FSM_REFUSE(a, FSM_STALE, "a verification of %s runs already: wait, or regent verification cancel %s",
                          cluster->name, cluster->name);
    }
    memset(v, 0, sizeof(*v));
    a->result->value = v->id = fsm_token_at(a->state, a->index);
    v->state = VERIFY_RUNNING;
    v->is_scheduled = c->is_scheduled;
    v->repairs = c->repairs;
    v->began = a->command->time;
    v->all_ended = all_ended;
    FSM_TEXT_SET(v->table, c->table);
    fsm_record(a, cluster, c->is_scheduled ? PHRASE_OF(verify_scheduled) : PHRASE_OF(verify_asked));
    if (c->repairs) FSM_SAY(a, with_repair);
    fsm_say(a, c->table[0] != '\0' ? PHRASE_OF(of_table, c->table) : PHRASE_OF(of_all_tables));
    return FSM_OK;
}

static void end(struct fsm_apply *a, struct fsm_cluster *cluster, enum fsm_verify_state state, const char *why)
{
    struct fsm_verify *v = &cluster->verify;
    char kind[FSM_NAME_SIZE];

    v->state = state;
    v->ended = a->command->time;
    if (v->table[0] == '\0') v->all_ended = v->ended;
    FSM_TEXT_SET(v->text, why);
    TEXT_FORMAT(kind, "verify.%s", fsm_verify_state_name(state));
    fsm_event_add(a, cluster, kind);
    text_add(&a->event, why);
}

static void mark(struct fsm_cluster *cluster, const char *name, const struct fsm_difference *news)
{
    uint8_t server = fsm_server_find(cluster, name);

    if (server == FSM_SERVER_NONE) return; /* It was removed meanwhile. */
    struct fsm_difference *known = &cluster->servers[server].difference;
    known->is_found = news->is_found;
    known->needs_rebuild = news->is_found && news->needs_rebuild;
    FSM_TEXT_SET(known->table, news->is_found ? news->table : "");
    FSM_TEXT_SET(known->first, known->needs_rebuild ? news->first : "");
}

static enum fsm_code take_result(struct fsm_apply *a, struct fsm_cluster *cluster)
{
    const struct fsm_cmd_verify *c = &a->command->u.verify;
    bool is_end = c->act == VERIFY_ACT_END;

    if (c->id != cluster->verify.id || c->epoch != cluster->epoch) {
        return FSM_REFUSE(a, FSM_STALE, "%s has another verification, or another master", cluster->name);
    }
    if (is_end && (c->state == fsm_verify_state_none || c->state == VERIFY_RUNNING)) {
        return FSM_REFUSE(a, FSM_INVALID, "the end of a verification needs a result");
    }
    for (uint8_t i = 0; i < c->servers_n; i++) mark(cluster, c->servers[i].name, &c->servers[i].difference);
    FSM_TEXT_SET(cluster->verify.report, c->report);
    if (is_end && c->state == VERIFY_SAME && cluster->verify.table[0] == '\0') fsm_doubt_note_verified(cluster);
    char buffer[FSM_TEXT_SIZE];
    struct text result = TEXT_ON(buffer);
    phrase_add_detail(&result, a->state->version, c->text);
    if (is_end) {
        end(a, cluster, c->state, buffer);
    } else {
        fsm_event_add(a, cluster, "verify.found");
        text_add(&a->event, buffer);
    }
    return FSM_OK;
}

enum fsm_code fsm_apply_verify(struct fsm_apply *a)
{
    const struct fsm_cmd_verify *c = &a->command->u.verify;
    struct fsm_cluster *cluster = fsm_apply_cluster(a, c->cluster);

    if (cluster == NULL) return FSM_NOT_FOUND;
    if (c->act == fsm_verify_act_none) return FSM_REFUSE(a, FSM_INVALID, "no such change");
    if (c->act == VERIFY_ACT_BEGIN) return begin(a, cluster);
    if (cluster->verify.state != VERIFY_RUNNING) {
        return FSM_REFUSE(a, FSM_NOT_FOUND, "no verification of %s runs", cluster->name);
    }
    if (c->act != VERIFY_ACT_CANCEL) return take_result(a, cluster);
    a->result->value = cluster->verify.id;
    char buffer[FSM_TEXT_SIZE];
    struct text why = TEXT_ON(buffer);
    PHRASE_ADD(&why, a->state->version, verify_cancelled);
    end(a, cluster, VERIFY_CANCELLED, buffer);
    return FSM_OK;
}

void fsm_verify_note_promoted(struct fsm_apply *a, const struct fsm_cluster *cluster)
{
    const struct fsm_server *master = &cluster->servers[cluster->master];

    if (!master->difference.is_found) return;
    FSM_RECORD(a, cluster, differed, master->name);
    if (master->difference.table[0] == '\0') FSM_SAY(a, several_tables);
    else FSM_SAY(a, one_table, master->difference.table);
}
