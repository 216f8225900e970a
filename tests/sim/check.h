/* The checkers: properties that must always be true (docs/internals/design.md), checked after every event, and
 * properties that must be true at the end.
 *
 * Cheap and incremental: only state that an event can have changed is checked. Each violation is reported by
 * world_break(), the rule's number first. */
#ifndef REGENT_TESTS_SIM_CHECK_H
#define REGENT_TESTS_SIM_CHECK_H

#include "tests/sim/world.h"

/* After the sites are made. */
struct check *check_new(struct world *world);
void check_free(struct check *check);

/* After each event of the world. */
void check_after_event(struct check *check);
/* A manager applied a command, or restored a snapshot (S4, the invariants of fsm/). */
void check_applied(struct check *check, const struct manager *manager);
/* A command that was made at index 'since' has its answer: it took effect after that, and once (S4). */
void check_answer(struct check *check, const struct manager *manager, uint64_t since, const struct fsm_result *result);
/* The same command was asked twice, and both had an answer (S4). */
void check_repeated(struct check *check, const struct fsm_result *first, const struct fsm_result *again);
/* A client of the site got OK for the row 'id' from server 'server'. */
void check_acked(struct check *check, struct site *site, unsigned server, uint64_t id);
/* A manager's leadership is established: one a term. */
void check_leader(struct check *check, const struct manager *manager);
/* As committed: the master of the site, one of its ackers; FSM_SERVER_NONE: none. */
uint8_t check_master(const struct check *check, const struct site *site);
uint8_t check_acker(const struct check *check, const struct site *site);
/* As committed, in a set of sites. */
struct site *check_primary(const struct check *check);
/* A person is about to change what commits of the site's master wait for: switches semi-sync off there ('stranger'
 * NULL), or lets 'stranger', which is no acker, acknowledge. False: no proof rests on it at present, so the change
 * would test nothing. */
bool check_meddle(struct check *check, struct site *site, const struct mysqld *stranger);
/* An operator has just opened 'server': it must have all rows, and stay open from now on. */
void check_promoted(struct check *check, struct site *site, uint8_t server);
/* A person has just made a replica writable; has dropped the table in which a server keeps its greatest token. */
void check_replica_opened(struct check *check, struct site *site, uint8_t server);
void check_fence_dropped(struct check *check, struct site *site, uint8_t server);
/* A person is about to write on a server that is not the master. */
void check_before_errant(struct check *check, const struct site *site, const struct mysqld *m);
/* An agent is about to cut the binary log of 'server' after 'target'; to replace its data (true: that has the last copy
 * of an acknowledged write); to delete that old data. */
void check_agent_cuts(struct check *check, struct site *site, uint8_t server, const char *target);
bool check_agent_swaps(struct check *check, struct site *site, uint8_t server);
void check_agent_deletes(struct check *check, struct site *site, uint8_t server, bool has_own_rows);
/* Again and again, of each host: 'lease' is that of its rules, or NULL. Its agent is about to kill mysqld. */
void check_lease_look(struct check *check, struct site *site, uint8_t server, const struct host_lease *lease);
void check_lease_kills(struct check *check, struct site *site, uint8_t server, uint64_t token, bool is_refused);
/* Before the first fault: the declared clusters are enrolled, and acknowledge as their durability requires (L1). */
void check_calm(struct check *check);
/* At the end of a trial: clients get OK again (L1). */
void check_writes_flow(struct check *check, const struct site *site);
/* Each second of the liveness phase: L1, L2, L3. */
void check_live(struct check *check);
/* L4, of clusters with channels. False, with the reason, unless writes and channels flow; unless rows are equal. */
bool check_linked_works(const struct check *check, struct text *why);
bool check_linked_is_equal(const struct check *check, struct text *why);
/* True when neither can come without a person. */
bool check_linked_is_excused(const struct check *check);
/* At the end of the liveness phase. */
void check_end(struct check *check);

#endif
