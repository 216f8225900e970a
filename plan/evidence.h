/* Reading a view: which observation to believe, and how old it may be. PURE. */
#ifndef REGENT_PLAN_EVIDENCE_H
#define REGENT_PLAN_EVIDENCE_H

#include "fsm/site.h"
#include "model/view.h"

/* How many of the configured managers are a majority. */
unsigned evidence_majority(const struct view *view);

/* The age, in milliseconds, up to which an attempt counts as fresh for a server of 'cluster': a little more than two
 * probe periods, and never less than the cluster's timeout. */
int64_t evidence_fresh_ms(const struct fsm_cluster *cluster);

/* The manager's newest attempt is recent and: brought facts; or got no answer of any kind. */
bool evidence_ok(const struct fsm_cluster *cluster, const struct view_observation *o);
bool evidence_fails(const struct fsm_cluster *cluster, const struct view_observation *o);

/* The manager's first attempt has not ended: it has just started, or the cluster was declared again. */
bool evidence_is_untried(const struct view_observation *o);

/* How long ago the request of the newest attempt was sent; INT64_MAX: never. The server answered at some moment between
 * then and age_ms ago: age_ms is the least age of the answer, this is the greatest. */
int64_t evidence_asked_ms(const struct view_observation *o);
/* True when 'o' was requested after an event 'since_ms' ago (a verb ended, a step began), so it shows the state after
 * it. The same millisecond does not count as after. */
bool evidence_is_after(const struct view_observation *o, int64_t since_ms);
/* True when a recent answer of a server of 'cluster' may have been read before an event 'since_ms' ago. */
bool evidence_has_older(const struct fsm_cluster *cluster, const struct view *view, int64_t since_ms);

/* True for the leader itself and for every manager whose observations are valid. */
bool evidence_heard(const struct view *view, uint8_t manager);
/* True when it is heard, and stores the Raft log: only then can it lead, or count for a commit. */
bool evidence_stores_log(const struct view *view, uint8_t manager);

/* The leader's own observation of 'server'. The leader performs the verbs, so this observation decides whether a server
 * is reached. */
const struct view_observation *evidence_self(const struct view *view, uint8_t server);
/* True when the leader's newest attempt at 'server' brought facts. */
bool evidence_reached(const struct fsm_cluster *cluster, const struct view *view, uint8_t server);
/* True when 'facts' of the master may count the old connection of an acker beside its new one, as MySQL does for up to
 * two seconds. */
bool evidence_may_count_twice(const struct fsm_cluster *cluster, const struct view *view, uint8_t master,
                              const struct view_facts *facts);
/* True when this manager's round trips show that the two servers are in different regions. */
bool evidence_are_apart(const struct view *view, uint8_t a, uint8_t b);

/* The newest observation with facts of 'server' by any heard manager, or NULL when none is recent. 'best' takes the one
 * that was answered last; 'asked_last' the one that was requested last, which surely shows the newest state. */
const struct view_observation *evidence_best(const struct fsm_cluster *cluster, const struct view *view,
                                             uint8_t server);
const struct view_observation *evidence_asked_last(const struct fsm_cluster *cluster, const struct view *view,
                                                   uint8_t server);

/* The positions of 'server' in the leader's earlier probe (nth: 0), or in the one before (1): see view_trail. NULL:
 * there is no recent one that was requested after an event 'since_ms' ago, or the server is not reached now. */
const struct view_earlier *evidence_earlier(const struct fsm_cluster *cluster, const struct view *view, uint8_t server,
                                            unsigned nth, int64_t since_ms);

/* The newest facts of any heard manager, however old; not 'set' when there are none. Use them for a server that is
 * lost: the leader may have restarted since, or have been cut off from it long before. */
const struct view_facts *evidence_last_facts(const struct view *view, uint8_t server);

/* True when a heard manager failed to reach 'server' within the last 'within_ms'. */
bool evidence_failed_within(const struct fsm_cluster *cluster, const struct view *view, uint8_t server,
                            int64_t within_ms);

/* True when 'facts' carry the identity of another server than the one enrolled as 'server'. A missing identity proves
 * nothing. */
bool evidence_is_foreign(const struct fsm_cluster *cluster, uint8_t server, const struct view_facts *facts);
/* True when that identity is on the very process that was enrolled: a dump of another server was loaded. */
bool evidence_has_loaded_identity(const struct fsm_cluster *cluster, uint8_t server, const struct view_facts *facts);
/* True when the enrolled server has not the server_id that was recorded. Its transactions would count as errant,
 * and a twin would drop them. */
bool evidence_has_other_id(const struct fsm_cluster *cluster, uint8_t server, const struct view_facts *facts);
#define EVIDENCE_OTHER_ID "its server_id has changed since it was registered: set it back, also in its option file"

/* The channel of a server with these 'facts' that comes from the server with 'address' (host:port) and 'server_id' (0:
 * unknown), or NULL. Server ids decide where both are known; before the first connection only the address is. */
const struct view_channel *evidence_channel(const struct view_facts *facts, const char *address, uint32_t server_id);
/* The same for a server of 'cluster'. */
const struct view_channel *evidence_channel_from(const struct fsm_cluster *cluster, const struct view_facts *facts,
                                                 uint8_t source);
/* For how long nothing had arrived on 'ch' when its server was probed; -1: not known. The time since the probe does not
 * count as silence. */
int64_t evidence_idle_ms(const struct view_observation *o, const struct view_channel *ch);
/* False when heartbeats come rarely or never: then an idle connection may be healthy. */
bool evidence_reports_silence(const struct fsm_cluster *cluster, const struct view_channel *ch);
/* The channel by which a replica gets the master's writes: from the master, or from the backup if that is declared. */
const struct view_channel *evidence_feed(const struct fsm_cluster *cluster, const struct view_facts *facts);
/* How far a replica is behind the master; -1: not known. Behind a backup that lags, the server itself reports none. */
int64_t evidence_lag_ms(const struct fsm_cluster *cluster, const struct view *view, const struct view_facts *facts);

/* Splits "host:port" ("[v6]:port" too). Returns false, with host empty and port 0, when it has another shape. */
bool evidence_address(const char *address, char host[FSM_ADDRESS_SIZE], uint16_t *port);

/* True when a server with these facts can neither acknowledge nor wait for an acker, and its cluster needs that. */
static inline bool evidence_lacks_plugin(const struct fsm_cluster *cluster, const struct view_facts *facts)
{
    return facts->mysql.lacks_semi_sync && cluster->durability != DURABILITY_ASYNC;
}
#define EVIDENCE_NO_PLUGIN "lacks a semi-sync plugin: regent cluster check has the statements"

/* True when a master with these facts is at work: it is open, or it is a head that has not restarted since a plan set
 * it up. A head is always read-only, so that says nothing about it. */
bool evidence_is_serving(const struct fsm_cluster *cluster, const struct view_facts *master);

/* True when the master runs in another incarnation than the recorded one, or when none was recorded. */
bool evidence_is_restarted(const struct fsm_cluster *cluster, const struct view_facts *master);

#endif
