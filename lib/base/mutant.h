/* Mutants: places in the production code where a rule can be broken on purpose, so that the simulator proves that it
 * would notice (`make sim-mutants`).
 *
 * MUTANT(name) stands at the line that upholds the rule. It is 0 in every build but the one with MUTANTS=1 (`make
 * MUTANTS=1`), whose objects are never shipped; there it is true when regent-sim was started with --mutant NAME, or
 * regentd with REGENT_MUTANT=NAME. */
#ifndef REGENT_MUTANT_H
#define REGENT_MUTANT_H

/* Name, the property that must catch it (docs/internals/design.md), what is broken. */
#define MUTANTS(X)                                                                                                     \
    X(open_unapplied, "S2", "APPLY and PROMOTE do not wait for what was received (A4)")                                \
    X(choose_executed, "S2", "what counts is what a server executed, not what it received (A4)")                       \
    X(target_own, "S2", "the candidate's own position is the target, not the union (A4)")                              \
    X(skips_slow_replica, "S2", "an async failover does not wait for a slow replica that has received most")           \
    X(trust_restarted, "S2", "an acker that restarted proves what it held before, and forgot (A4)")                    \
    X(reopen_behind, "S2", "a restarted master is opened again although an acker is ahead of it (A4)")                \
    X(behind_tear, "S2", "a restarted acker receives behind the torn end of its relay log (A10)")                      \
    X(tear_is_error, "L1", "an applier that has reached a torn end counts as broken (A10)")                            \
    X(promotes_relaxed, "S2", "a candidate that does not sync its commits is promoted as it is (A10)")                 \
    X(ignore_promoted, "S1 L1", "a server that was promoted by hand is not recognised")                               \
    X(any_revoked, "S1 S2", "any revoked follower ends a reign, a member of A or not (A3)")                            \
    X(f1_unproven, "S1", "to stop the ackers of a reign ends it, also one that is not lossless (A7)")                  \
    X(open_unfenced, "S1 S2", "nothing proves that the older reigns ended (A8)")                                       \
    X(failsafe_empty, "S1", "a lease without confirmers counts as confirmed by all (F3)")                              \
    X(lease_unrefused, "S1", "a lease counts as ended before a confirmer has stored that (F3)")                        \
    X(lease_from_receipt, "S1", "a lease counts from the receipt of its grant (F3)")                                   \
    X(lease_no_barrier, "S1", "a manager that believes that it leads grants a lease without a barrier (F3)")           \
    X(start_both, "S2", "REVOKE stops both threads and starts the applier: the relay log is discarded")               \
    X(keep_receiving, "S2 L1 L3", "REVOKE reads the position and leaves the receiver running (A3)")                    \
    X(keep_proof, "S2", "the proof of a reign is never withdrawn, whatever becomes of semi-sync (A7)")                 \
    X(ignore_strangers, "S2", "no check for servers that acknowledge and are no ackers (A6)")                         \
    X(kill_query, "S2", "KILL QUERY in place of KILL CONNECTION: waiting commits get an OK")                           \
    X(close_semi_sync_off, "S2", "CLOSE switches semi-sync off first: waiting commits get an OK")                      \
    X(close_by_word, "S1", "CLOSE does nothing and says that it did (F2)")                                             \
    X(act_uncommitted, "S1", "verbs are performed before their intent is committed")                                   \
    X(epoch_again, "S1", "the epoch of a plan that failed is given again")                                             \
    X(resume_wrong_step, "S1", "a new leader continues with OPEN where ESTABLISH is committed (L3)")                  \
    X(ignore_token, "S3", "the greater token, or term, that a server holds is ignored")                                \
    X(no_lock, "S3", "a takeover neither ends the other control sessions nor takes the lock")                          \
    X(one_view, "S6", "one manager that has lost the master is enough")                                                \
    X(ignore_followers, "S6", "what followers hear of the master does not count")                                      \
    X(stale_begin, "S6", "a failover acts on the evidence of its proposal, however old that is when it is committed")  \
    X(brake_skipped, "S7", "a fourth master in 30 minutes is replaced without an operator")                            \
    X(in_place_replaced, "S7", "a master that restarts in maintenance is replaced")                                    \
    X(maintenance_at_once, "S7", "an acker is handed to the operator before it has left A")                            \
    X(swaps_member, "FSM S8", "an agent replaces the data of a server that may still be promoted")                     \
    X(deletes_own_rows, "S5", "old data is deleted although it may have transactions of its own")                      \
    X(cleans_early, "S5", "the old data of a rebuilt server is deleted before the new one replicates")                 \
    X(demote_unseen, "S5 L2", "a replaced master is not quarantined, whatever it alone has")                           \
    X(rejoin_ahead, "S5", "a former master becomes a member although it is ahead of its successor")                    \
    X(undo_acknowledged, "S5", "the tail of a reign that was not lossless is undone")                                  \
    X(never_again, "L1", "after a failover that failed none begins any more")                                          \
    X(unknown_is_done, "L1 L2 S2", "a verb without an answer counts as done")                                          \
    X(never_follows, "L2", "a server that was restarted, or left by a plan, is never made to follow again")            \
    X(begin_over, "L3", "a new leader gives up the failover that it finds, instead of carrying it on")                 \
    X(degrade_unsaid, "FSM S2", "a reign that continues without an acker is still called lossless (A7)")              \
    X(raise_unset, "S2", "a higher k is committed, but not set on that master (A9)")                                   \
    X(never_degrades, "L1", "a prefer-lossless cluster waits for an acker that is gone")                               \
    X(never_replaces, "L1", "a lossless cluster waits for a lost acker although a replica could take its place")       \
    X(heartbeats_are_writes, "L1", "a master whose heartbeats arrive counts as one that commits")                      \
    X(promotes_sick, "L1", "a replica whose storage hangs like the master's is chosen to replace it")                  \
    X(slow_is_stuck, "S6", "a master is replaced for a slow commit, before detect.write_timeout")                      \
    X(attach_uncommitted, "S2", "a replica's flag is switched on before it is committed into A (A1)")                  \
    X(detach_unconfirmed, "S2", "a server leaves A without a confirmation that it acknowledges no more (A2)")          \
    X(undo_after_open, "S1", "a switchover opens its old master again after the point of no return")                  \
    X(undo_leaves_closed, "L1", "a switchover that fails leaves its master frozen")                                   \
    X(acker_unread, "S6", "an acker that was read up to a second ago counts as one that can be stopped")               \
    X(leaves_proven, "FSM", "a reign stays proven when the acker leaves on which its proof rests (A4)")                \
    X(rejoins_with_lost, "S5", "a former master rejoins with transactions that were lost with its successor")          \
    X(rejoins_with_tail, "S5", "a former master rejoins that has replicated the tail of its successor")                \
    X(site_unfenced, "G1", "a site failover takes a server that does not answer for closed (G4)")                      \
    X(standby_opened, "G1", "the failover of a standby site opens its new head")                                       \
    X(no_stand_in, "G5", "a standby site is copied again although another server has the logs that its source lacks")  \
    X(lose_vote, "S4", "a vote is not written before it is given")                                                     \
    X(dedup_lost, "S4", "the dedup window is not in the snapshot")                                                     \
    X(dedup_half, "S4", "the dedup window knows requests by their number alone, of any client")                       \
    X(snapshot_lacks, "S4", "a snapshot does not say which followers a running plan has revoked")                      \
    X(apply_uncommitted, "S4", "the leader applies what it proposes at once")

enum mutant {
    MUTANT_none,
#define X(name, property, text) MUTANT_##name,
    MUTANTS(X)
#undef X
    MUTANTS_N
};

#ifdef REGENT_MUTANTS
extern unsigned regent_mutant; /* lib/base/mutant.c */
#define MUTANT(name) (regent_mutant == MUTANT_##name)
#else
#define MUTANT(name) 0
#endif

#endif
