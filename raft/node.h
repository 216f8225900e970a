/* One member of the Raft group. The only interface of raft/: nothing outside this folder includes <raft.h>.
 *
 * Everything runs on the loop thread. 'apply', 'restore', 'fatal' and the 'done' functions are called from
 * raft_node_run() only (and, with -EIO, while raft_node_stop() closes), never from inside libraft's own callbacks, so
 * they may call anything here. 'snapshot' and 'wake' are called from inside libraft: 'snapshot' only
 * reads the state, 'wake' only makes a note, and neither calls anything here. */
#ifndef REGENT_RAFT_NODE_H
#define REGENT_RAFT_NODE_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/err.h"

struct uv_loop_s;
struct conn;
struct conn_net;
struct raft_node;

enum { RAFT_NODE_MEMBERS_MAX = 7, RAFT_NODE_COMMAND_MAX = 2 << 20, RAFT_NODE_QUEUE_MAX = 1024 };
enum { RAFT_NODE_ELECTION_MS = 500 }; /* The default, which alone grows with the distance between the voters. */

struct raft_node_member {
    uint64_t id; /* Never 0, never reused. */
    char name[64];
    char address[128]; /* host:port of its manager's listener. */
};

/* The newest snapshot, or a command of the log, committed or not. Borrowed. */
struct raft_node_stored {
    bool is_snapshot;
    uint64_t index;
    const void *data;
    size_t size;
};

struct raft_node_hooks {
    void *arg;
    /* Applies a committed command. 'size' is what was proposed (padding removed). Must be total and deterministic. */
    void (*apply)(void *arg, uint64_t index, const void *data, size_t size);
    /* Gives the whole state as bytes (at least 1), malloc'd; the node frees it. Returns 0; -ENOMEM; -EBUSY not now.
     * Called when all that was committed has been given to 'apply'. */
    int (*snapshot)(void *arg, void **data, size_t *size);
    /* Replaces the state. Returns 0; else the old state is whole and 'e' says why. */
    int (*restore)(void *arg, const void *data, size_t size, struct err *e);
    /* Looks at what is stored, before the node starts; NULL: at nothing. Returns 0; else the start fails with that code
     * and the text in 'e', and all is left as it is. */
    int (*stored)(void *arg, const struct raft_node_stored *stored, struct err *e);
    /* raft_node_run() has work to do: the shell makes sure that it is called this turn (or the next, without sleeping
     * in between). Also called within raft_node_start(). */
    void (*wake)(void *arg);
    /* True when 'id' belonged to a member that was removed: its connections and messages are refused. False for an id
     * that is not known. Optional. Only reads. */
    bool (*is_removed)(void *arg, uint64_t id);
    /* The current address of 'id', when it differs from that in libraft's configuration, which keeps the address with
     * which a member was added. False: use libraft's. Optional. Only reads. */
    bool (*address_of)(void *arg, uint64_t id, char address[128]);
    /* The node can not continue (corrupt log, disk failure, removed from the group): the process must end with this
     * text. */
    void (*fatal)(void *arg, const char *text);
};

struct raft_node_config {
    const char *data_dir; /* Copied. Its sub-directory raft/ holds log and snapshots. Locked while the node lives. */
    struct conn_net *net; /* Borrowed; connections to the others are made with it. Not needed by the bootstrap. */
    uint64_t id;          /* With TLS, that of the certificate. */
    char address[128];
    uint32_t heartbeat_ms;          /* 0: 100. At least 20. */
    uint32_t election_timeout_ms;   /* 0: RAFT_NODE_ELECTION_MS. At least twice heartbeat_ms. */
    uint32_t snapshot_threshold;    /* Entries; 0: 1024. */
    uint32_t snapshot_trailing;     /* Entries; 0: 2048 (libraft takes 0 for something else). */
};

/* Writes the first configuration into an empty data directory (created when missing), so that raft_node_start() will
 * form the group of 'members' (the same list, names and addresses too, on every first member: it makes the group id).
 * Only data_dir, id and address of 'config' count. Returns 0; -EEXIST when the directory holds a node already or
 * anything else; -EBUSY in use; -EINVAL the list has no such node, or a bad entry; -ENOSPC. Runs a loop of its own. */
int raft_node_bootstrap(const struct raft_node_config *config, const struct raft_node_member *members, unsigned n,
                        const char *group_name, struct err *e) MUST_CHECK;

/* The identity of the node to which a data directory belongs. */
struct raft_node_identity {
    char group_name[64];
    uint64_t group_id;   /* A hash of the first configuration; stays when members change. */
    uint64_t generation; /* That of its last raft_node_recover(); 0: it has had none. */
    bool recovering;     /* That was interrupted: raft/ may still be of the old group. */
    bool joining;        /* Made by a join, and nothing of the group's log is on disk yet. */
    uint64_t id;
    char address[128];
    unsigned members_n;
    struct raft_node_member members[RAFT_NODE_MEMBERS_MAX]; /* As of bootstrap or join: gives names to ids. */
};

/* Reads it without a lock. Returns 0; -ENOENT no node's directory; -EBADMSG damaged. */
int raft_node_identity(const char *data_dir, struct raft_node_identity *out, struct err *e) MUST_CHECK;

/* Returns 0 when this directory is empty enough for raft_node_join(). */
int raft_node_may_join(const char *data_dir, struct err *e) MUST_CHECK;

/* Makes an empty data directory (created when missing) that of a node that joined the group of 'identity', whose
 * members contain the node itself. raft_node_start() will then wait for the group's leader. Returns 0; -EEXIST and
 * others as raft_node_bootstrap(). Files named "join..." in it are left alone: they belong to the caller. */
int raft_node_join(const struct raft_node_config *config, const struct raft_node_identity *identity,
                   struct err *e) MUST_CHECK;

/* Makes a group of one voter from the log of this node, which does not run, when the majority of its old group is lost
 * for ever. The log stays, and all its entries count as committed; the group id becomes 'group_id' (another one, so
 * that the old members and the new group refuse each other). 'generation' is one more than that of its state. A copy of
 * all as it was lies in DATA_DIR/before-recovery-GENERATION then ('backup', at least 900 bytes). After an interruption
 * the directory is unchanged, or raft_node_start() refuses it until this is called again. Returns 0; -EBUSY it runs;
 * -EBADMSG its log is damaged, so that it is no survivor; -ENOSPC. Runs a loop of its own. */
int raft_node_recover(const char *data_dir, uint64_t group_id, uint64_t generation, char *backup,
                      struct err *e) MUST_CHECK;

/* The node, which does not run, will listen at config->address from now on. Returns 0; -EBUSY it runs; -EPERM it is
 * another node. */
int raft_node_move(const struct raft_node_config *config, struct err *e) MUST_CHECK;

/* Opens the data directory, checks that it belongs to this node, and starts. Each failure has one clear text and code
 * in 'e': not bootstrapped (-ENOENT), of another node or certificate (-EPERM), in use (-EBUSY), corrupt (-EBADMSG: wipe
 * and re-add under a new id), disk full (-ENOSPC). Keeps 'loop' and hooks->arg. After a failure (NULL) handles may
 * still be closing: run 'loop' until it is empty before it is closed. The stored state is passed to the hooks by the
 * first raft_node_run() (a snapshot) and when a leader reports that it is committed (the log after it). */
struct raft_node *raft_node_start(struct uv_loop_s *loop, const struct raft_node_config *config,
                                  const struct raft_node_hooks *hooks, struct err *e);

/* Takes over an accepted connection that is ready and speaks FRAME_RAFT (lib/net/conn.h). From now on the connection
 * belongs to the node, even after a failure. */
void raft_node_accept(struct raft_node *node, struct conn *conn);

/* Handles everything that libraft recorded since the last call: calls hooks and 'done' functions. */
void raft_node_run(struct raft_node *node);

/* status 0: applied at 'index'. -ENOTCONN: not leader, certainly not applied. -EIO (leadership lost, shutting down):
 * unknown, propose again with the same request id. -ENOSPC, -EAGAIN (queue full): not applied. */
typedef void raft_node_done_fn(void *arg, int status, uint64_t index);

/* Proposes a command (copied; padded as libraft needs). 'done' runs once, from a later raft_node_run(), after
 * hooks->apply of that index. Returns 0, or -ENOTCONN, -EAGAIN, -E2BIG (over RAFT_NODE_COMMAND_MAX), -EINVAL (size 0)
 * at once (then 'done' never runs). */
int raft_node_propose(struct raft_node *node, const void *data, size_t size, raft_node_done_fn *done,
                      void *arg) MUST_CHECK;

/* A barrier: when 'done' gets 0, this node was leader after the call and has applied all that was committed before it.
 * Barriers asked for while one is under way share the next one. Returns and statuses as for raft_node_propose(). */
int raft_node_barrier(struct raft_node *node, raft_node_done_fn *done, void *arg) MUST_CHECK;

enum raft_node_role { RAFT_NODE_FOLLOWER, RAFT_NODE_CANDIDATE, RAFT_NODE_LEADER, RAFT_NODE_UNAVAILABLE };

struct raft_node_status {
    enum raft_node_role role;
    bool established; /* Leader, and a barrier of this term has been applied: only then it may act. */
    bool was_handed;  /* Leader by a hand-over, not by an election of its own. */
    uint32_t election_ms; /* The timeout in use. */
    uint64_t id, term, last_index, commit_index, applied_index;
    uint64_t leader_id; /* 0: unknown. */
    char leader_address[128];
    unsigned members_n;
    /* Current configuration (voters). Names are those of the bootstrap; empty for a member added since. */
    struct raft_node_member members[RAFT_NODE_MEMBERS_MAX];
    bool is_behind; /* It hears its leader, but has not applied what that had committed a second ago. */
    bool cannot_commit; /* It leads, and has waited seconds for a majority to store an entry, or its barrier. */
    bool disk_full; /* No log segment can be prepared: new commands will be refused when the last one is used up. */
};

/* Fills 'out' as of now. Cheap; the loop thread, any time between raft_node_start() and raft_node_stop(). */
void raft_node_status(const struct raft_node *node, struct raft_node_status *out);

/* True when the node has failed because it was removed from the group. Also inside the hook 'fatal'. */
bool raft_node_is_removed(const struct raft_node *node);

/* The most used part of the status: true when this node is leader and established. '*term' is always set. */
bool raft_node_is_established(const struct raft_node *node, uint64_t *term);

/* True when a majority of the voters has just been heard, so that a proposal will probably be committed. No proof of
 * leadership: that is a barrier. */
bool raft_node_hears_majority(struct raft_node *node);

/* Asks for an orderly hand-over of leadership to 'id' (0: the voter that answered, has disk space and has most of the
 * log). 'done' gets 0 when another node is leader (that one, when 'id' was given), -ETIMEDOUT when not, after at most
 * three election timeouts. Proposals get -ENOTCONN meanwhile. Returns 0; -ENOTCONN not leader; -EBUSY one, or a change,
 * is under way; -EINVAL no such voter, or this node itself; -EAGAIN. */
int raft_node_transfer(struct raft_node *node, uint64_t id, raft_node_done_fn *done, void *arg) MUST_CHECK;

enum raft_node_member_role { RAFT_NODE_SPARE, RAFT_NODE_STANDBY, RAFT_NODE_VOTER };

/* A server of the current configuration, also one that is not committed yet. */
struct raft_node_peer {
    uint64_t id;
    enum raft_node_member_role role;
    char address[128];    /* With which it was added. */
    uint64_t match_index; /* Leader: the last entry that it certainly has. Else 0. */
    int64_t contact_ms;   /* Since the last message of it came; 0: this node; -1: none came yet. */
    bool is_stuck;        /* Leader: it has answered for seconds without storing an entry that it lacks. */
    int64_t round_trip_ms; /* From this node to it (lib/net/round_trip.h); -1: not known. */
};

/* Fills 'out' (RAFT_NODE_MEMBERS_MAX entries) with the whole configuration. Returns how many. '*settled' is true when
 * that configuration is committed and no change is under way. */
unsigned raft_node_peers(const struct raft_node *node, struct raft_node_peer *out, bool *settled);

/* One change of the configuration. ADD: as a spare, to which nothing is sent. STANDBY: gets the log, does not vote;
 * also what demotes a voter. VOTER: a standby that has caught up; libraft waits for that, within bounds. REMOVE. */
enum raft_node_change { RAFT_NODE_ADD, RAFT_NODE_TO_STANDBY, RAFT_NODE_TO_VOTER, RAFT_NODE_REMOVE };

/* Asks for one change; 'address' is for ADD. 'done' gets 0 when it is committed, and with it a barrier behind it, so
 * that each other member sees it committed before it sees the next one (libraft forgets all but the last of two);
 * -ETIMEDOUT: the member does not catch up, nothing was changed; -EIO: unknown, look at raft_node_peers(). Returns 0;
 * -ENOTCONN not an established leader; -EBUSY another change or a transfer is under way; -EINVAL there is no such
 * member, or it is that already, or it is this node (hand over first); -ENOSPC the configuration is full; -EAGAIN. */
int raft_node_change(struct raft_node *node, const struct raft_node_peer *what, enum raft_node_change change,
                     raft_node_done_fn *done, void *arg) MUST_CHECK;

/* Closes everything. Outstanding 'done' functions get -EIO, then 'closed' runs once on the loop when the last handle is
 * gone, the directory is unlocked and 'node' is freed. No hook is called any more. May be called from a hook or a
 * 'done' function; 'node' must not be given to any function after it. */
void raft_node_stop(struct raft_node *node, void (*closed)(void *arg), void *arg);

#endif
