/* The cause of a replica's stop: plan/stopped.h. PURE.
 *
 * A server does not say who stopped its threads. But each verb first stores the token of its plan there, and a spared
 * replica gets no verb. So every leader reads the same answer from the server and the list of plans. */
#include "plan/stopped.h"

#include "fsm/kind.h"
#include "fsm/salvage.h"
#include "plan/ackers.h"
#include "plan/choose.h"
#include "plan/evidence.h"
#include "plan/kind.h"
#include "plan/position.h"

static const struct view_facts *facts_of(const struct work *w, uint8_t server)
{
    return &evidence_self(w->in->view, server)->facts;
}

/* A restart takes MariaDB's received position, and MySQL's Source_Server_Id. */
bool stopped_by_restart(enum fsm_flavour flavour, const struct view_channel *channel)
{
    bool has_forgotten = flavour == FLAVOUR_MARIADB ? channel->received[0] == '\0' : channel->source_server_id == 0;
    return channel->io == VIEW_IO_NO && !channel->applier && has_forgotten;
}

bool stopped_by_plan(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    const struct fsm_plan *p = fsm_plan_find(w->in->state, f->token);
    if (p == NULL || p->cluster != w->in->cluster || f->has_resumed) return false;
    if (text_equal(p->verdict, STOPPED_APPLIER_VERDICT)) return f->channels[0].applier;
    return plan_kind_find(p->kind)->stops_receivers && (p->state != PLAN_STATE_FINISHED || p->kind == PLAN_HALT);
}

/* A backlog may outlast the record of that plan; the epoch on the server stays. */
bool stopped_awaits_repointing(const struct work *w, uint8_t server)
{
    const struct fsm_cluster *c = w->cluster;
    const struct view_facts *f = facts_of(w, server);
    if (server == c->master || f->channels_n != 1 || f->channels[0].io != VIEW_IO_NO || f->has_resumed) return false;
    const struct fsm_plan *p = fsm_plan_find(w->in->state, f->token);
    if (p == NULL || p->cluster != w->in->cluster) return f->fence_epoch >= c->epoch && evidence_feed(c, f) == NULL;
    if (!fsm_plan_moves_master(p) && p->kind != PLAN_ADOPT) return false;
    return p->to < c->servers_n && evidence_channel_from(c, f, p->to) == NULL;
}

/* Regent stops an applier only after the receiver, and when all is executed. Only SALVAGE differs: GTID is off. */
static bool is_applier_interrupted(const struct work *w, const struct view_facts *f)
{
    const struct view_channel *ch = &f->channels[0];
    if (ch->applier || !ch->gtid) return false;
    return ch->io != VIEW_IO_NO || !position_contains(w->cluster->flavour, f->executed, ch->received);
}

bool stopped_by_hand(const struct work *w, uint8_t server)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    const struct view_facts *f = facts_of(w, server);
    const struct view_channel *ch = &f->channels[0];
    if (server == w->cluster->master || s->state == SERVER_NEW || fsm_server_is_replaced(s)) return false;
    if (f->channels_n != 1 || !f->read_only) return false;
    if (ch->applier ? ch->io != VIEW_IO_NO || ch->io_errno != 0 : ch->sql_errno != 0) return false;
    if (s->window.phase == WINDOW_RETURNING) return false; /* The operator has handed it back. */
    if (stopped_by_restart(w->cluster->flavour, ch)) return false;
    return is_applier_interrupted(w, f) || (!stopped_by_plan(w, server) && !stopped_awaits_repointing(w, server));
}

bool stopped_applier_by_hand(const struct work *w, uint8_t server)
{
    return !facts_of(w, server)->channels[0].applier && stopped_by_hand(w, server);
}

bool stopped_is_spared(const struct work *w, uint8_t server)
{
    const struct fsm_plan *p = w->plan;
    if (!stopped_by_hand(w, server)) return false;
    if (p != NULL && fsm_plan_moves_master(p) && (server == p->to || server == p->from)) return false;
    if (p != NULL && p->kind != PLAN_FAILOVER && p->kind != PLAN_ADOPT) return true;
    /* A4: the relay log of an acker may have the only copy of acknowledged writes. */
    return !fsm_set_has(choose_ackers(w->cluster) | (p != NULL ? p->revoked : 0), server);
}

bool stopped_has_acker(const struct work *w)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (fsm_set_has(choose_ackers(w->cluster), i) && stopped_by_hand(w, i)) return true;
    }
    return false;
}

void stopped_add_ackers(const struct work *w, struct text *t)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!fsm_set_has(choose_ackers(w->cluster), i) || !stopped_by_hand(w, i)) continue;
        text_addf(t, "%s: stopped by hand, but an acker: its relay log has acknowledged writes, and is executed\n",
                  work_name(w, i));
    }
}

void stopped_add_warning(const struct work *w, uint8_t server, struct text *t)
{
    const struct fsm_cluster *c = w->cluster;
    if (!stopped_by_hand(w, server)) return;
    if (!stopped_is_spared(w, server)) {
        text_add(t, "; until another replica replaces it as acker, a failover would execute its relay log");
        return;
    }
    uint8_t to = choose_candidate(w, c->backup, choose_reached(w));
    if (to == FSM_SERVER_NONE || c->durability == DURABILITY_ASYNC) return;
    if (facts_of(w, server)->channels[0].delay_s > 0) return; /* It would be no acker if it ran. */
    if (choose_acker(w, to, 0) != FSM_SERVER_NONE && !ackers_are_too_few(w, to, 0)) return;
    text_addf(t, "; it is the only possible acker of the successor %s, so until then %s", work_name(w, to),
              c->durability == DURABILITY_LOSSLESS ? "no failover is possible" : "that one would open unprotected");
}
