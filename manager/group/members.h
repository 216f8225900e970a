/* The members of the group, on its leader: carries out the table of members (fsm/members.c), one change of Raft's
 * configuration at a time.
 *
 * Happy path of a new member: its join is committed (row "joining") -> added to the configuration as a spare ->
 * standby, gets the log -> caught up -> voter; each state reached is recorded in the table. Of a leaving member:
 * removed from the configuration -> its row is deleted; a leader that leaves hands over first, and the next leader
 * removes it. Failure modes:
 * - leadership lost at any point: the next leader compares table and configuration, and continues;
 * - a removal or demotion that would leave too few live voters: given up, recorded as "member.kept" with the numbers;
 * - a member that does not answer is not promoted: it stays a standby until it answers;
 * - a change that libraft gives up or loses: again after a pause.
 * Loop thread only. */
#ifndef REGENT_MANAGER_GROUP_MEMBERS_H
#define REGENT_MANAGER_GROUP_MEMBERS_H

#include "lib/base/text.h"
#include "manager/group/consensus.h"

enum { MEMBERS_LIVE_MIN_MS = 1000, MEMBERS_LAG_MAX = 1000 };

/* The leader's view of the members. */
struct members_view {
    const struct fsm_state *state;
    const struct raft_node_peer *peers;
    unsigned peers_n;
    int64_t live_ms; /* A member that was heard within this time is live. */
    bool is_new;     /* This leader has led for less than that: members may just not have answered yet. */
};

/* True when the group keeps a majority of live voters without 'id' as a voter. Else 'why' gets the numbers and what to
 * do. PURE. */
bool members_may_leave(const struct members_view *view, uint64_t id, struct text *why);

/* NULL: none has that id. PURE. */
const struct raft_node_peer *members_find_peer(const struct raft_node_peer *peers, unsigned peers_n, uint64_t id);

/* The next thing to do about the table and the configuration. PURE: filled by members_next(). */
enum members_step {
    MEMBERS_NOTHING, /* ... or to wait for something. */
    MEMBERS_RECORD,  /* Propose 'command'. */
    MEMBERS_CHANGE,  /* Make 'change' of 'peer'. */
    MEMBERS_HAND_OVER,
};
struct members_todo {
    enum members_step step;
    bool waiting; /* A change can not be made yet: call again soon. */
    struct fsm_cmd_member command;
    struct raft_node_peer peer;
    enum raft_node_change change;
};
void members_next(const struct members_view *view, const struct raft_node_status *status, struct members_todo *out);

struct members {
    struct consensus *consensus;
    bool busy; /* A proposal, a change or a hand-over is under way. */
    struct mono not_before;
    uint64_t term;         /* Led now, */
    struct mono led_since; /* since then. */
    struct fsm_request_id id;
    struct members_todo todo;
};

/* How long ago a live member was heard at most. */
int64_t members_live_ms(uint32_t election_ms);

/* Borrows 'consensus'. '*m' must outlive its proposals. */
void members_init(struct members *m, struct consensus *consensus);
/* Once a round. Returns in how many ms to call again; -1: only when something changes. */
int64_t members_run(struct members *m, const struct raft_node_status *status);

#endif
