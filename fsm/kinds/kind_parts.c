/* Shared by several kinds of plans. PURE. */
#include "fsm/kinds/kind_parts.h"

#include <string.h>

enum fsm_code fsm_check_enrolled(struct fsm_apply *a, const struct fsm_cluster *cluster)
{
    return cluster->epoch != 0 ? FSM_OK : FSM_REFUSE(a, FSM_INVALID, "cluster %s is not enrolled yet", cluster->name);
}

enum fsm_code fsm_check_replica(struct fsm_apply *a, const struct fsm_cluster *cluster, uint8_t server)
{
    const char *name = fsm_server_name(cluster, server);

    if (!fsm_server_is(cluster, server, SERVER_MEMBER) || server == cluster->master ||
        cluster->servers[server].maintenance) {
        return FSM_REFUSE(a, FSM_INVALID, "%s is not a replica of %s", name, cluster->name);
    }
    if (!fsm_set_has(fsm_given_up_ackers(cluster, NULL, 0), server)) return FSM_OK;
    return FSM_REFUSE(a, FSM_UNSAFE, "%s may still acknowledge for a reign that was given up", name);
}

bool fsm_acker_is_possible(const struct fsm_cluster *cluster, const struct fsm_cmd_plan_begin *c)
{
    return c->acker == FSM_SERVER_NONE || (c->acker < cluster->servers_n && c->acker != c->to);
}

enum fsm_code fsm_check_partners(struct fsm_apply *a, const struct fsm_cluster *cluster, uint8_t to, uint8_t acker,
                                 fsm_set partners)
{
    unsigned k = fsm_set_count(partners) + 1, declared = fsm_acks(cluster->acks_n);
    fsm_set possible = 0;

    for (uint8_t i = 0; acker != FSM_SERVER_NONE && i < cluster->servers_n; i++) {
        bool is_other = i != to && i != acker && i != cluster->master;
        if (is_other && fsm_server_is(cluster, i, SERVER_MEMBER) && !cluster->servers[i].maintenance) {
            possible |= FSM_BIT(i);
        }
    }
    if ((partners & ~possible) != 0 || k > declared) {
        return FSM_REFUSE(a, FSM_INVALID, "these servers cannot all acknowledge for %s", fsm_server_name(cluster, to));
    }
    if (k == declared || cluster->durability != DURABILITY_LOSSLESS) return FSM_OK;
    return FSM_REFUSE(a, FSM_UNSAFE, "%s is lossless and needs %u ackers: bring a replica back", cluster->name,
                      declared);
}

void fsm_note_lowered(struct fsm_apply *a, const struct fsm_cluster *cluster, const struct fsm_reign *reign)
{
    char buffer[FSM_TEXT_SIZE];
    struct text text = TEXT_ON(buffer);

    if (reign->k == 0 || reign->k >= cluster->acks_n) return;
    text_addf(&text, "commits on %s wait for %u of the %u declared acknowledgements: a write has fewer copies",
              fsm_server_name(cluster, reign->master), (unsigned)reign->k, cluster->acks_n);
    fsm_event_add(a, &(struct fsm_note){cluster, "reign.lowered", buffer, ""});
}

enum fsm_code fsm_check_acker(const struct fsm_step_context *s, uint8_t to)
{
    uint8_t acker = s->c->acker;
    fsm_set revoked = s->plan->step == STEP_REVOKE ? s->c->revoked : s->plan->revoked;
    fsm_set taken = fsm_given_up_ackers(s->cluster, s->plan, revoked) & (fsm_set_one(acker) | s->c->partners);

    if (acker == FSM_SERVER_NONE) return FSM_OK;
    if (!fsm_server_is(s->cluster, acker, SERVER_MEMBER) || acker == to || acker == s->plan->from ||
        s->cluster->servers[acker].maintenance) {
        return FSM_REFUSE(s->a, FSM_INVALID, "%s cannot acknowledge for %s", fsm_server_name(s->cluster, acker),
                          fsm_server_name(s->cluster, to));
    }
    return taken != 0 ? fsm_refuse_taken(s, taken) : FSM_OK;
}

enum fsm_code fsm_refuse_taken(const struct fsm_step_context *s, fsm_set taken)
{
    char buffer[FSM_TEXT_SIZE];
    struct text text = TEXT_ON(buffer);

    fsm_text_servers(&text, s->a->state, s->cluster, taken);
    return FSM_REFUSE(s->a, FSM_UNSAFE, "may still acknowledge for a reign that was given up, revoke it first: %s",
                      buffer);
}

bool fsm_has_no_ackers(const struct fsm_step_context *s)
{
    return s->a->state->version >= 2 && s->cluster->durability == DURABILITY_ASYNC;
}

void fsm_reign_begin(const struct fsm_step_context *s, uint8_t acker)
{
    struct fsm_reign reign;

    memset(&reign, 0, sizeof(reign)); /* Padding too. */
    reign.epoch = s->plan->epoch;
    reign.master = s->plan->to;
    reign.token = s->plan->token;
    reign.ackers = fsm_has_no_ackers(s) ? 0 : fsm_set_one(acker) | s->plan->partners;
    reign.k = (uint8_t)fsm_set_count(reign.ackers);
    /* A running master may have more ackers than it waits for. */
    if (s->plan->kind == PLAN_ENROL && reign.k > fsm_acks(s->plan->k)) reign.k = fsm_acks(s->plan->k);
    reign.opened = s->plan->kind == PLAN_ENROL;
    fsm_reign_absorb_past(&reign, s->plan);
    fsm_reign_list(s->cluster, &reign);
    if (acker == FSM_SERVER_NONE && !fsm_has_no_ackers(s)) fsm_note_degraded(s);
    fsm_note_lowered(s->a, s->cluster, &reign);
}

void fsm_note_degraded(const struct fsm_step_context *s)
{
    char buffer[FSM_TEXT_SIZE];
    struct text text = TEXT_ON(buffer);

    text_addf(&text, "epoch %llu of %s begins %s: a write may be lost if %s fails", (unsigned long long)s->plan->epoch,
              s->cluster->name, fsm_phrase(s->a->state, PHRASE_WITHOUT_ACKER),
              fsm_server_name(s->cluster, s->plan->to));
    fsm_event_add(s->a, &(struct fsm_note){s->cluster, "reign.degraded", buffer, ""});
}

static bool is_started_known(const struct fsm_step_context *s, uint8_t server)
{
    return server < FSM_SERVERS_MAX && s->c->started_s[server] != 0;
}

/* Why the reign is not lossless from the given position on, or NULL. */
static const char *find_unproven(const struct fsm_step_context *s, const struct fsm_reign *reign)
{
    if (s->cluster->durability == DURABILITY_ASYNC) return "the cluster is async";
    if (reign->k == 0) return fsm_phrase(s->a->state, PHRASE_NO_ACKER);
    if (s->c->target[0] == '\0') return s->c->reason[0] != '\0' ? s->c->reason : "no position was acknowledged";
    if (!is_started_known(s, reign->master)) return "it is not known when the master was started";
    if (!is_started_known(s, s->plan->acker) || (s->plan->partners & ~fsm_started_known(s->c->started_s)) != 0) {
        return "it is not known when its acker was started";
    }
    return NULL;
}

void fsm_reign_prove(const struct fsm_step_context *s)
{
    struct fsm_reign *reign = fsm_reign_find(s->cluster, s->plan->epoch);
    const char *why;

    MUST(reign != NULL);
    why = find_unproven(s, reign);
    fsm_reign_started_set(reign, s->c->started_s, s->c->no_tx);
    reign->lossless = why == NULL;
    FSM_TEXT_SET(reign->since, why == NULL ? s->c->target : "");
    /* The missing acker was reported when the reign was listed. */
    if (why != NULL && reign->k > 0) fsm_note_unproven(s->a, s->cluster, reign, why);
}

void fsm_describe_choice(const struct fsm_step_context *s, struct text *text)
{
    text_addf(text, "; master %s, acker ", fsm_server_name(s->cluster, s->plan->to));
    fsm_text_servers(text, s->a->state, s->cluster, fsm_plan_ackers(s->plan));
}

void fsm_describe_ackers(const struct fsm_step_context *s, struct text *text)
{
    const struct fsm_reign *reign = fsm_reign_current(s->cluster);

    if (reign == NULL || reign->ackers == 0) return;
    text_add(text, "; ackers: ");
    fsm_text_servers(text, s->a->state, s->cluster, reign->ackers);
}

void fsm_describe_proof(const struct fsm_step_context *s, struct text *text)
{
    const struct fsm_reign *reign = fsm_reign_find(s->cluster, s->plan->epoch);

    if (reign == NULL) return;
    if (reign->lossless) {
        text_addf(text, "; lossless since %s", reign->since);
    } else if (reign->k == 0) {
        text_addf(text, "; not lossless: %s", fsm_phrase(s->a->state, PHRASE_NO_ACKER));
    } else {
        text_add(text, "; not lossless yet");
    }
}

void fsm_describe_master(const struct fsm_step_context *s, struct text *text)
{
    text_addf(text, "; %s is master of epoch %llu", fsm_server_name(s->cluster, s->plan->to),
              (unsigned long long)s->plan->epoch);
    fsm_describe_proof(s, text);
}

struct fsm_channel *fsm_step_channel(const struct fsm_step_context *s)
{
    for (uint8_t i = 0; i < s->cluster->channels_n; i++) {
        if (text_equal(s->cluster->channels[i].spec.name, s->plan->link.channel)) return &s->cluster->channels[i];
    }
    return NULL;
}
