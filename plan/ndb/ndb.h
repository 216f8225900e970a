/* NDB clusters and the channels between them: what the files of plan/ share. PURE. Private to plan/. N1 to N7.
 *
 * No plan moves a master here: every SQL node takes writes, and the data nodes look after themselves. The leader only
 * decides which SQL node reads which, and whose updates it lets through. Clusters are named by their places. */
#ifndef REGENT_PLAN_NDB_NDB_H
#define REGENT_PLAN_NDB_NDB_H

#include "plan/channels.h"
#include "plan/rules/ndb.h"

/* --- graph.c --- */

/* N1: for each channel of 'sink' the clusters whose updates it brings, as declared; and on 'routes'. */
void ndb_carries_declared(const struct fsm_state *state, uint8_t sink, ring_set carries[FSM_CHANNELS_MAX]);
void ndb_carries(const struct ring_routes *routes, uint8_t sink, ring_set carries[FSM_CHANNELS_MAX]);

struct ndb_shape {
    unsigned clusters_n, servers_n;
    bool is_mesh;      /* Some updates could reach a cluster on two of its channels. */
    bool has_indirect; /* Some reach a cluster only through another one. */
    bool has_echo;     /* A channel brings the updates of another reader of its source: see ndb_is_echo(). */
    ring_set relays;   /* The clusters that read others, and are read. */
};

/* Of the ring of 'cluster', as declared. */
struct ndb_shape ndb_shape(const struct fsm_state *state, uint8_t cluster);
/* As fsm_route.ids_mark; never 0. */
uint32_t ndb_ids_mark(const struct fsm_state *state, uint8_t cluster);

/* --- aim.c --- */

/* What a channel is to carry now, and from which cluster. */
struct ndb_aim {
    uint8_t cluster; /* RING_NONE: nothing. */
    ring_set carries, fetches;
    uint64_t due;
    bool only_fetches;
};

/* For a channel of w's cluster. */
struct ndb_aim ndb_aim(const struct work *w, const struct fsm_channel *channel);
/* The plan that has refused w's cluster the catch-up with 'lost', since a statement would be repeated or no log reaches
 * back far enough; or NULL. */
const struct fsm_plan *ndb_refused_catch_up(const struct work *w, uint8_t lost);
/* The channel of 'to' that is declared to come from 'from', or NULL. */
const struct fsm_channel *ndb_channel_from(const struct fsm_state *state, uint8_t to, uint8_t from);

/* --- choice.c, kind_route.c --- */

#define NDB_PASSES_GAP "pass-gap"
#define NDB_ECHO "echo"
#define NDB_ECHOES_PASSED "echoes-passed"
#define NDB_ROUTE_CHANGED "route-changed"
#define NDB_LEFTOVER "leftover-link"
#define NDB_LINK_FAILED "link-failed"
#define NDB_SOURCE_DOWN "source-down"
#define NDB_SOURCE_LOST "source-lost"

/* The next plan ROUTE for a channel. */
struct ndb_choice {
    const char *verdict; /* NULL: there is none, or nothing can be done. */
    uint8_t from, to;    /* The sink whose link is dropped, and the one to come. */
    struct fsm_link link;
    char problem[3 * FSM_TEXT_SIZE]; /* What keeps it from its route, and what to do; empty: nothing. */
};

/* For a channel of w's cluster. */
void ndb_choose(const struct work *w, const struct fsm_channel *channel, struct ndb_choice *choice);
/* True when the verdict says that something has failed. Many such plans in a row have to wait. */
bool ndb_is_retry(const char *verdict);
/* True when the verdict says that the source or the way to it has failed. */
bool ndb_is_source_failure(const char *verdict);
/* The newest plan ROUTE of that channel ("": for links without one) below 'token'; NULL: there is none. */
const struct fsm_plan *ndb_plan_before(const struct work *w, const char *channel, uint64_t token);
/* Completes a verb ROUTE that sets 'link' up for 'channel'. */
void ndb_fill_route(const struct work *w, const struct fsm_channel *channel, const struct fsm_link *link,
                    struct verb *verb);
/* An SQL node that is no sink, and may apply the updates of 'channel' too; FSM_SERVER_NONE: there is none. */
uint8_t ndb_second_applier(const struct work *w, const struct fsm_channel *channel);
bool route_begin(struct work *w); /* True when it proposed. */

/* --- kind_enlist.c --- */

/* Each is true when it proposed. */
bool enlist_begin(struct work *w);
bool enlist_begin_pulse(struct work *w);
/* Why an SQL node with these facts does not become a member, or is not the one that was: a static text, or NULL. */
const char *enlist_obstacle(const struct fsm_cluster *cluster, uint8_t server, const struct view_facts *facts);

/* --- return.c --- */

/* Appends the advice to replace w's cluster, with what only that has. */
void ndb_add_replacement(const struct work *w, struct text *t);
/* Moves a cluster that returns to its next stage. True when it proposed. */
bool ndb_return(struct work *w);
/* The epoch of a cluster at stage OPENING that its readers have to pass. */
uint64_t ndb_return_due(const struct fsm_cluster *cluster);
/* As ring_add_return() and ring_operator_return(). */
void ndb_add_return(const struct work *w, struct text *t);
enum fsm_code ndb_operator_return(const struct work *w, enum fsm_policy policy, struct fsm_command *command,
                                  struct text *t);

/* --- report.c, check.c --- */

/* As channel_report(), ring_preview() and ring_check(). */
void ndb_channel_report(const struct work *w, const struct fsm_channel *channel, struct channel_report *report);
void ndb_preview(const struct work *w, void (*each)(void *arg, const struct verb *, const struct view_facts *),
                 void *arg);
void ndb_check(const struct work *w, void (*each)(void *arg, const struct ring_finding *), void *arg);
/* Each gives the reason of a row of model/ndb_settings.h, or NULL, also for an SQL node that is not read. Why a link
 * that carries these updates from it loses or repeats rows; why no such link is set up; why none is set up on it. */
const char *ndb_source_damage(const struct work *w, uint8_t cluster, uint8_t server, ring_set carries);
const char *ndb_source_bar(const struct work *w, uint8_t cluster, uint8_t server, ring_set carries);
const char *ndb_sink_bar(const struct work *w, uint8_t server);

#endif
