/* NDB clusters and the channels between them: what the files of plan/ share. PURE. Private to plan/. N1 to N4.
 *
 * No plan moves a master here: every SQL node takes writes, and the data nodes look after themselves. The leader only
 * decides which SQL node reads which, and whose updates it lets through. Clusters are named by their places. */
#ifndef REGENT_PLAN_NDB_NDB_H
#define REGENT_PLAN_NDB_NDB_H

#include "plan/channels.h"
#include "plan/rules/ring.h"

/* --- facts.c --- */

/* The leader's own observation of an SQL node; NULL: its cluster is not observed. */
const struct view_observation *ndb_observed(const struct work *w, uint8_t cluster, uint8_t server);
/* Its fresh facts, if it is the member that was enlisted; else NULL. */
const struct view_facts *ndb_facts(const struct work *w, uint8_t cluster, uint8_t server);
/* Those of the SQL node that was asked last. With 'within_ms' above 0: only if that was more recently. */
const struct view_facts *ndb_newest(const struct work *w, uint8_t cluster, int64_t within_ms);
/* The last epoch of 'origin' by these facts of another cluster (may be NULL); 0: none. */
uint64_t ndb_has(const struct work *w, const struct view_facts *facts, uint8_t origin);
/* The newest epoch that any SQL node of a cluster has reached, and that any has logged. */
uint64_t ndb_epoch(const struct work *w, uint8_t cluster);
uint64_t ndb_logged(const struct work *w, uint8_t cluster);
/* N1: true when an SQL node of w's cluster that cannot be read certainly applies nothing. */
bool ndb_is_gone(const struct work *w, uint8_t server);
/* The SQL node that a channel of 'to' is committed to, or FSM_SERVER_NONE. */
uint8_t ndb_sink(const struct fsm_cluster *to, const struct fsm_channel *channel);
/* The cluster of 'among' from one of whose SQL nodes 'link' (may be NULL) reads, or RING_NONE. */
uint8_t ndb_link_source(const struct fsm_state *state, const struct view_channel *link, ring_set among);
/* With ndb_log_apply_status each reader logs the epochs of its source, and in a ring they return there. True when
 * 'link' has stopped at such a row of another reader: its applier takes that for an epoch out of order. */
bool ndb_is_echo(const struct view_channel *link);
/* Appends "12/7". */
void ndb_add_epoch(struct text *t, uint64_t epoch);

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
/* The channel of 'to' that is declared to come from 'from', or NULL. */
const struct fsm_channel *ndb_channel_from(const struct fsm_state *state, uint8_t to, uint8_t from);

/* --- choice.c, kind_route.c --- */

#define NDB_PASSES_GAP "pass-gap"
#define NDB_LEFTOVER "leftover-link"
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
/* The newest plan ROUTE of that channel ("": for links without one) below 'token'; NULL: there is none. */
const struct fsm_plan *ndb_plan_before(const struct work *w, const char *channel, uint64_t token);
/* Completes a verb ROUTE that sets 'link' up for 'channel'. */
void ndb_fill_route(const struct work *w, const struct fsm_channel *channel, const struct fsm_link *link,
                    struct verb *verb);
bool route_begin(struct work *w); /* True when it proposed. */

/* --- kind_enlist.c --- */

/* Each is true when it proposed. */
bool enlist_begin(struct work *w);
bool enlist_begin_pulse(struct work *w);
/* Why an SQL node with these facts does not become a member, or is not the one that was: a static text, or NULL. */
const char *enlist_obstacle(const struct fsm_cluster *cluster, uint8_t server, const struct view_facts *facts);

/* --- return.c --- */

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

#endif
