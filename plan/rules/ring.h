/* Channels between clusters: what the files of plan/ share about them. PURE. Private to plan/. R1 to R4.
 *
 * Each cluster is planned by itself, and a plan changes only servers of its own cluster. The clusters of a ring work
 * together through the replicated state: a failover waits until its readers have committed that they are cut. */
#ifndef REGENT_PLAN_RULES_RING_H
#define REGENT_PLAN_RULES_RING_H

#include "fsm/version.h"
#include "plan/ring_graph.h"
#include "plan/rules/work.h"

/* Ends all advice to replace a cluster, after the words on what it would lose. */
#define RING_SAVE_FIRST "first save that by a dump of its master (docs/operate/channels.md#replace-a-cluster)"

/* --- ring_position.c --- */

/* These write a part of 'position'; false when it cannot be read. The transactions that servers of 'clusters' wrote
 * (on MariaDB: the domains in which one of them wrote last); all others. */
bool ring_part(const struct fsm_state *state, ring_set clusters, const char *position, char part[FSM_GTID_SIZE]);
bool ring_rest(const struct fsm_state *state, ring_set clusters, const char *position, char rest[FSM_GTID_SIZE]);
/* What a server that was removed from w's cluster may have written: the state does not know its author, and 'history',
 * a position of that cluster, has the same domain or UUID. */
bool ring_removed_part(const struct work *w, const char *position, const char *history, char part[FSM_GTID_SIZE]);
/* That, and what its present servers have written. */
bool ring_own_part(const struct work *w, const char *position, const char *history, char part[FSM_GTID_SIZE]);
/* All that a server has executed; and that with the relay logs of its links that it can still execute. */
void ring_executed(const struct fsm_cluster *cluster, const struct view_facts *facts, char all[FSM_GTID_SIZE]);
void ring_received(const struct fsm_cluster *cluster, const struct view_facts *facts, char all[FSM_GTID_SIZE]);
/* All that the source of a channel has executed; it may be a replica. */
void ring_executed_by_source(const struct fsm_cluster *cluster, const struct view_facts *facts,
                             char all[FSM_GTID_SIZE]);
/* Reduces 'offered' to what 'sink', which 'has' so much, lacks and is declared to get. False when it would lack more of
 * 'offered' than that: MySQL cannot fetch one without the other. */
bool ring_want(const struct fsm_state *state, uint8_t sink, const char *has, char offered[FSM_GTID_SIZE]);

/* --- ring_other.c --- */

/* Another cluster of the ring, for the questions that take a struct work. It proposes and asks nothing. */
struct ring_other {
    struct plan_input in;
    struct work w;
};

/* Returns o->w; NULL when that cluster is not observed. It may be w's own. */
const struct work *ring_other(const struct work *w, uint8_t cluster, struct ring_other *o);
/* The same for the primary of a standby site, with its agents. */
const struct work *ring_primary_site(const struct work *w, struct ring_other *o);
/* The leader's fresh reading of that cluster's master; NULL: there is none. */
const struct view_facts *ring_master(const struct work *w, uint8_t cluster);
/* The leader's observation of that master, with facts of any age; NULL: it has never read it. */
const struct view_observation *ring_master_seen(const struct work *w, uint8_t cluster);
/* For a server of w's cluster with the facts 'f' that has the GTID domain of a linked cluster by mistake: the facts of
 * a server of w's cluster that has not. Otherwise NULL, also when all its servers have that domain. */
const struct view_facts *ring_find_own_domain(const struct work *w, const struct view_facts *f);
/* True when that server would write in such a domain as the master of w's cluster. A head writes nothing. */
bool ring_would_write_in_other_domain(const struct work *w, const struct view_facts *f);
#define RING_WRONG_DOMAIN                                                                                             \
    "it has the gtid_domain_id of a linked cluster, which would skip its transactions: see regent channel check"
/* Why a server with the facts 'f' cannot be registered beside the linked clusters; NULL: it can. */
const char *ring_twin_problem(const struct work *w, const struct view_facts *f);
/* True when the leader reads any server of that cluster. */
bool ring_answers(const struct work *w, uint8_t cluster);
/* For how long no replica of that master has heard it. 0: one is connected; INT64_MAX: none can tell. */
int64_t ring_master_unheard_ms(const struct work *w, uint8_t cluster);
/* True when that master refuses all managers that are heard, they are a majority, and no replica contradicts them. */
bool ring_master_is_gone(const struct work *w, uint8_t cluster);
/* Appends what a new copy of w's cluster would lose, and how to save that. Its master is read. */
void ring_add_only_here(const struct work *w, struct text *t);
/* True when w's master has transactions that a failover of 'from' has lost, so that it can never follow that
 * cluster again. 't' gets that, and what to do. */
bool ring_has_lost_tail(const struct work *w, const struct work *from, struct text *t);
/* True when that replica has transactions which a failover of another cluster has lost, and w's master has none of
 * them. Their numbers are used again, so its position seems to be a part of the master's. */
bool ring_replica_has_lost_tail(const struct work *w, uint8_t server);
/* The same of a former master, which 'has' that position once its own tail is undone. */
bool ring_would_keep_lost_tail(const struct work *w, uint8_t server, const char *has);
/* A server of a cluster that gets w's updates which may have more of them than 'kept', as a former master may; or NULL.
 * Nothing would undo them there, and their GTIDs are used again. */
const struct fsm_server *ring_find_holder(const struct work *w, const char *kept);
#define RING_LOST_TAIL "it has transactions that another cluster has lost: save its data directory, then rebuild it"
/* Proposes that act on 'cluster', and returns it to be filled. */
struct fsm_cmd_ring *ring_propose(struct work *w, enum fsm_ring_act act, const struct fsm_cluster *cluster);
/* The whole name of a channel's link. */
void ring_link_name(const char *channel, char name[FSM_NAME_SIZE]);
/* The link of 'channel' in 'facts' (may be NULL), or NULL. */
const struct view_channel *ring_link(const struct view_facts *facts, const struct fsm_channel *channel);
/* Makes 'verb' (may be NULL) read from that server of that cluster. */
void ring_source(const struct work *w, struct verb *verb, uint8_t cluster, uint8_t server);
/* Records the UUID of a MySQL server of a cluster with channels. True when it proposed. */
bool ring_identify(struct work *w);
/* ring_is_bounded() by what any replica of w's cluster has received. */
bool ring_replica_has_all(const struct work *w, uint8_t reader, const struct fsm_channel *channel);
/* False when a failover of w's cluster would wait for a reader that cannot be read; 't' gets what to do. */
bool collect_is_possible(const struct work *w, struct text *t);
/* MariaDB: true when a reader that is no standby site may have the test write of that reign of w's cluster, or more. */
bool ring_may_have_read(const struct work *w, const struct fsm_reign *reign);

/* --- ring_bound.c --- */

/* Records fsm_channel.at_most for a dead reader of w's cluster, or withdraws it. True when it proposed. */
bool ring_note_bound(struct work *w);
/* True when 'channel' of cluster 'reader' has provably got nothing of w's cluster that 'position' lacks. */
bool ring_is_bounded(const struct work *w, uint8_t reader, const struct fsm_channel *channel, const char *position);

/* --- ring_fetch.c --- */

/* True when the log says that this server of w's cluster may still read another cluster as a candidate. */
bool ring_is_fetching(const struct work *w, uint8_t server);
/* True while that link of it has a backlog, which its applier executes. The server is read. */
bool ring_executes_tail(const struct work *w, uint8_t server);
/* A failover of cluster 'reader' by which that may have got more of w's cluster than 'position', and than its channels
 * show; the newest such, or NULL. */
const struct fsm_plan *ring_find_fetch(const struct work *w, uint8_t reader, const char *position);

/* --- ring_kept.c --- */

/* True when a relay log of w's master may have the last copy of a cluster's updates: one whose master the leader does
 * not read may be lost before any verdict says so. */
bool ring_master_has_last_copy(const struct work *w);
/* A link of that former master whose relay log shows the last copy of a lost cluster's updates; or NULL. */
const struct view_channel *ring_find_kept_link(const struct work *w, uint8_t server);

/* --- ring_missed.c --- */

/* These add to an empty position, for the members of struct fsm_ring with their names. */
void ring_find_before(const struct work *w, char before[FSM_GTID_SIZE]);
void ring_find_due(const struct work *w, char due[FSM_GTID_SIZE]);
/* True when the channels of w's lost cluster would not bring it all that others wrote meanwhile; 't' gets what to do.
 * For this and the next its master is read. */
bool ring_would_miss(const struct work *w, struct text *t);
/* A cluster whose part of fsm_ring.due the master has not executed; RING_NONE: it has all. */
uint8_t ring_find_awaited(const struct work *w);

/* --- link_choice.c, kind_link.c --- */

/* Where a channel is to read now. */
struct link_choice {
    uint8_t cluster, server;    /* RING_NONE: nowhere. */
    const char *verdict;        /* Why that differs from what is; NULL: it does not, or nothing can be done. */
    bool may_refetch;           /* Its relay log may be discarded. */
    char until[FSM_GTID_SIZE];  /* It only catches up, to there; empty: it stays. */
    char problem[FSM_TEXT_SIZE * 3]; /* What keeps it from its route, and what to do; empty: nothing. */
};

#define LINK_SOURCE_REFUSES "source-refuses" /* The verdict of a plan that begins while link_is_stuck(). */

/* What a channel has tried in its source cluster, at the position of its last try. The arrays go by those servers. */
struct link_tries {
    bool has_received;                    /* Since that try, so none of the refusals holds any more. */
    unsigned refusals_n[FSM_SERVERS_MAX]; /* For lack of logs, with the present one. */
    uint64_t tokens[FSM_SERVERS_MAX];     /* Of the last try of each; 0: there was none. */
    unsigned moves_n;                     /* From one server to another. */
    unsigned in_a_row_n;                  /* Tries of the present source since the last move, */
    unsigned refused_n;                   /* those of them that have followed a refusal, */
    const struct fsm_plan *arrival;       /* and the first. NULL: no try is kept. */
};

/* From the plans that are kept. */
void link_count_tries(const struct work *w, const struct fsm_channel *channel, struct link_tries *tries);
/* For a channel that reads 'from' now: 'best', or one of 'senders' while that lacks the binary log which it needs. */
uint8_t link_find_stand_in(const struct work *w, const struct fsm_channel *channel, const struct work *from,
                           uint8_t best, fsm_set senders);
static inline bool link_is_plan_of(const struct fsm_plan *p, const struct fsm_channel *channel)
{
    return p->kind == PLAN_LINK && text_equal(p->link.channel, channel->spec.name);
}
/* True when the link has the address of that server. */
bool link_is_at(const struct view_channel *link, const struct fsm_server *server);
/* True when the present source of the channel has refused its link for the position. */
bool link_is_refused(const struct work *w, const struct fsm_channel *channel);
/* True when that source also has all that the reader has of its cluster: the likely cause is a purged binary log. */
bool link_lacks_logs(const struct work *w, const struct fsm_channel *channel);
/* True when it has also received nothing since its last plan. */
bool link_is_stuck(const struct work *w, const struct fsm_channel *channel);
/* For a refused channel: another server of its source cluster that may still have the logs; NULL: there is none. */
const struct fsm_server *link_find_unasked(const struct work *w, const struct fsm_channel *channel);

/* True when the running failover of 'from' waits until 'channel' is cut. */
bool collect_awaits(const struct fsm_state *state, const struct fsm_cluster *from, const struct fsm_channel *channel);
/* For a channel of w's cluster. */
void link_choose(const struct work *w, const struct fsm_channel *channel, struct link_choice *choice);
bool link_begin(struct work *w); /* True when it proposed. */
/* While the master is lost, and no failover begins: drops the link of a candidate whose fetch has failed. */
void link_begin_after_fetch(struct work *w);
/* When no other plan begins: cuts a channel for a failover of another cluster, also on a closed or failing master. */
void link_begin_awaited_cut(struct work *w);

/* --- failover_collect.c --- */

/* First in step PROMOTE. True while the candidate is not ready for it. */
bool collect_step(struct work *w);
/* Writes into the evidence of that step what an operator has given up. */
void collect_add_missed(const struct work *w, char evidence[FSM_EVIDENCE_SIZE]);

/* --- ring_lost.c, ring_return.c --- */

/* Fills the zeroed command that moves w's cluster to that stage. */
struct fsm_cmd_ring *ring_move(const struct work *w, enum fsm_absence to, struct fsm_command *command);
/* Proposes that w's cluster is lost, when it is, and the file says heal. True when it proposed. */
bool ring_lose(struct work *w);
/* True when all evidence for that is there, but for its duration if 'timeout_ms' is 0. 't' gets the evidence, or what
 * is missing. */
bool ring_is_lost(const struct work *w, uint32_t timeout_ms, struct text *t);
/* The same for as long as its channels declare. '*asks': only an operator declares it. */
bool ring_has_timed_out(const struct work *w, bool *asks, struct text *t);
/* ring_operator_return() for a lost cluster with GTIDs. With 'command' NULL it only judges. */
enum fsm_code ring_begin_return(const struct work *w, enum fsm_policy policy, bool anyway, struct fsm_command *command,
                                struct text *t);
/* Plans for a cluster that is out of its ring. False: it takes writes, and the usual plans come. */
bool ring_return(struct work *w);
/* Appends what a cluster that is out of its ring waits for. */
void ring_add_return(const struct work *w, struct text *t);
/* Writes the position to which a discard takes the master back. Returns NULL, or why it cannot be known. */
const char *ring_sent(const struct work *w, const char *binlog, char kept[FSM_GTID_SIZE]);
/* A cluster that gets its updates, and is out of the ring too; or NULL. ring_sent() does not count what that has. */
const struct fsm_cluster *ring_find_absent_reader(const struct work *w);
void discard_begin(struct work *w);

#endif
