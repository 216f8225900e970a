/* Fail-stop around libraft's disk back end.
 *
 * libraft 0.22.1 continues when its disk fails: a term or vote that was not written counts in memory (after a restart
 * this node could vote twice), errors of ticks and received messages are dropped, and a failed log write is retried by
 * a timer with the wrong argument (uv_append.c: memory corruption after disk_retry). So each method of raft_io goes
 * through here: the first failure stops the node: nothing goes in or out any more, and the process ends with the text.
 *
 * It keeps the seal (seal.h): a vote is in it before it is sent, the log's end before it is acknowledged. And it writes
 * each term only once: libraft sets the term again before each vote, and raft_uv writes "no vote" with it, so that a
 * crash at this moment would lose the vote that was given in that term before (the seal would show it, and the node
 * could not start any more).
 *
 * It also drops an InstallSnapshot that comes while a snapshot is being taken (legacy.c takeSnapshotCb would follow a
 * null pointer) or installed (libraft would leak it); the leader sends it again.
 *
 * It sends a snapshot with its own term. When a newer one is written while a follower asks for it, libraft sends that
 * with the term of the older one (legacy.c legacyLoadSnapshotCb). The follower stores it, and fits no leader's log any
 * more. A node that has such a snapshot stops, and so does a leader that cannot read its own.
 *
 * It cuts a received batch of entries before each configuration in it: libraft notes the index of the batch's first new
 * entry for every configuration (replication.c, replicationAppend), so it would never treat that one as committed,
 * never allow another change, and put a stale configuration into its snapshots. The leader sends the rest again.
 *
 * It answers AppendEntries and InstallSnapshot of an older term itself: libraft's answer carries a last_log_index (and,
 * to a snapshot, rejected = 0) that was never set. A leader that meanwhile leads in the answer's term would treat that
 * garbage as the end of this node's log, and could commit by it (fixed in libraft after 0.22.1: e0928710).
 *
 * It drops votes that arrive when this node is no longer a candidate: libraft then reads candidate_state.in_pre_vote,
 * which shares its memory with follower_state (a pointer). Depending on that memory, a late answer to a pre-vote, whose
 * term is the next one, raises the term and so deposes a healthy leader.
 *
 * It notes that this node leads when libraft forgot to: a member with a full disk that is elected gets "no space" for
 * the barrier that libraft submits then, and libraft leaves with that error before it has noted the new state. When
 * such a leader steps down, its pending requests are not ended: they stay, and the first entry of another leader at
 * their index ends them with success, an OK for a command that is not in the log (convert.c, legacy.c; the simulator's
 * seed 837).
 *
 * And it improves the timing of libraft; safety does not depend on any of this.
 * - Commands after an idle time: at a tick, libraft treats a peer that did not answer since the last tick as lost,
 *   sends it entries only once per heartbeat from then on, and sends no heartbeat when it sent an entry just before. A
 *   quarter of all single commands took up to 100 ms (measured). Here a leader's tick always sends a heartbeat.
 * - Elections: libraft checks its timer only once per heartbeat, and a follower refuses votes until its own random
 *   timeout has run out: the longer of two timeouts. Here non-leaders check it every GUARD_TICK_MS, and a vote is not
 *   refused for a leader that was silent for the election timeout less one heartbeat (Raft thesis 9.6: the baseline
 *   timeout).
 * - Between regions (guard_set_round_trip()): with jitter a tick often finds no answer of a healthy peer, so there a
 *   peer that is taken for lost gets each command at once, too. Elections after a lost leader allow for the round trip.
 * - Elections after a partition: guard_with_term(). */
#ifndef REGENT_RAFT_GUARD_H
#define REGENT_RAFT_GUARD_H

#include <stdatomic.h>

#include "raft/compat.h"
#include "raft/seal.h"

enum {
    GUARD_TICK_MS = 20,
    GUARD_ANSWER_TICKS = 3, /* So many turns of the loop send a heartbeat through its bridge, and read the answer. */
    GUARD_PEERS_MAX = 16,
    GUARD_BEHIND_MS = 1000,
    GUARD_STUCK_MS = 3000,
};

/* An entry that a node lacks, and since when that is known. */
struct guard_due {
    raft_index index;
    raft_time at;
};

/* When the last message of a peer came. */
struct guard_contact {
    raft_id id; /* 0: unused. */
    raft_time at;
    bool is_lost; /* Its connection has ended since. */
    struct guard_due due; /* Of this leader's log. */
    unsigned reserved_kb; /* On its disk for further entries, by its last answer to this node as leader. */
};

struct append;

struct guard {
    struct raft_io io;    /* Used by libraft. */
    struct raft_io inner; /* The methods of raft_uv. */
    struct raft *raft;
    struct seal seal;
    uint64_t append_next; /* Index of the next entry that is appended. */
    unsigned cuts;        /* Counts truncations and installed snapshots: appends from before raise no seal. */
    bool holds_append;    /* Until guard_release_append(): */
    struct append *held;  /* this one, if any, has not begun. */
    struct raft_tracer tracer;
    raft_io_tick_cb tick;
    unsigned ticks, heartbeat_ms;
    raft_time heartbeat_at;  /* When this node last sent its heartbeats. */
    unsigned round_trip_ms;  /* The longest one to a voter; 0: within a site. */
    raft_time hurried_start; /* libraft's election timer has this start while the lost leader is not heard again. */
    uint64_t handed_term;    /* The last term for which a leader has handed over to this node. */
    struct guard_due due;    /* A leader has committed it, and this node had not applied it. */
    raft_io_recv_cb recv;
    struct raft_io_snapshot_put put;      /* Ours, in place of put_req: at most one snapshot is written at a time. */
    struct raft_io_snapshot_put *put_req; /* libraft's. */
    uint64_t install_index, install_term; /* Of a leader's snapshot that is being written; 0: none is. */
    uint64_t loaded_term;                 /* Of the snapshot that libraft is sending at this moment; else 0. */
    bool closing;
    bool failed;              /* Loop thread: nothing goes in or out. */
    bool is_corrupt;          /* The failure is in the data, so another start does not help. */
    atomic_bool trace_claimed;
    atomic_bool trace_failed; /* Set by the tracer, maybe on a worker thread, after trace_text. */
    char text[300];           /* The first failure. */
    char trace_text[200];
    struct guard_contact contacts[GUARD_PEERS_MAX];
    void *arg;
    bool (*is_removed)(void *arg, uint64_t id); /* Messages of these are dropped. NULL: none. */
    void (*on_tick)(void *arg); /* Each GUARD_TICK_MS, also when failed; only records and wakes. */
};

/* Wraps g->io between raft_uv_init() and raft_init(); g->seal is open. 'g' must stay until libraft is closed. libraft's
 * own heartbeat timeout must be set to GUARD_TICK_MS: it is the least time between two messages to a peer that is taken
 * for lost. */
void guard_wrap(struct guard *g, struct raft *raft, unsigned heartbeat_ms);

/* libraft begins a leader's write before it sends the entry, and the beginning alone takes half of the time of a fast
 * disk. Between these two calls, around one call of libraft, an append waits. It counts only when it is durable, as
 * ever, and every later use of the disk comes behind it. */
void guard_hold_append(struct guard *g);
void guard_release_append(struct guard *g);

/* 'ms': the longest round trip to a voter; 0: all are within one site. */
void guard_set_round_trip(struct guard *g, unsigned ms);

/* Makes libraft connect to a peer, and stay connected, by a message that every member ignores. */
void guard_touch(struct guard *g, raft_id id, const char *address);

/* The connection to a peer has ended: makes libraft drop it and connect again for its next message, and, when the peer
 * is our leader, makes the next election come soon: the first remaining voter at once, each further one three ticks
 * and two round trips later, so that they do not split the vote. With pre-vote a false alarm changes nothing: the
 * others still hear the leader and refuse. */
void guard_peer_lost(struct guard *g, raft_id id);

/* Milliseconds since the last message of 'id' came; -1: none came yet. */
int64_t guard_contact_ms(struct guard *g, raft_id id);

/* True when 'id' has answered one of the last two heartbeats, and is still connected. */
bool guard_hears(struct guard *g, raft_id id);

/* True when this node has known of a commit for GUARD_BEHIND_MS, and still lacks it, as with a full disk. */
bool guard_is_behind(struct guard *g);
/* True when that follower has answered this leader for GUARD_STUCK_MS without storing an entry that it lacks. */
bool guard_is_stuck(struct guard *g, raft_id id);
/* The disk space that this follower has for further entries; 0 also when it has not answered. */
unsigned guard_reserved_kb(struct guard *g, raft_id id);

/* Makes libraft close its connection to a peer and connect again for its next message. */
void guard_drop_connection(struct guard *g, raft_id id);

/* A vote that comes when 'r' is no candidate any more: it must not reach libraft (see above). Borrows both. */
bool guard_is_late_vote(struct raft *r, const struct raft_message *message);

/* Called when libraft has handled a message: see above. True when the state had to be noted. */
bool guard_note_lead(struct raft *r);

/* The message to send in place of 'message': itself, or '*copy' (the caller's), in which a refused pre-vote names our
 * term. libraft answers a pre-vote with the term of the request, so a member that is two or more terms behind never
 * learns of it. When it has the longest log, the others cannot win without its vote, nor it without theirs: a majority
 * runs, but never gets a leader (recv_request_vote.c; tests/unit/test_raft_safety.c plays it). Borrows all. */
const struct raft_message *guard_with_term(const struct raft *r, const struct raft_message *message,
                                           struct raft_message *copy);

/* True when the disk failed; g->text says how. Loop thread. */
bool guard_failed(struct guard *g);

/* Call it right before raft_close(): from now on cancelled writes are no failures. */
void guard_closing(struct guard *g);

#endif
