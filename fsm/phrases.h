/* All phrases of events and reasons: PHRASE(code, kind, wording, fields...). Included several times: fsm/phrase.h.
 *
 * 'kind' is that of the events which have the phrase, or how those kinds begin. Codes and the order of fields are
 * stored, and are in JSON, so they stay. A wording may change: its former one then moves to fsm/phrase_old.c.
 * {step:done} shows an identifier in the words of fsm/words.h. A wording need not show all of its fields. */

/* Before the detail of any message. */
PHRASE(why, "", ": ")

/* The beginning of a plan, and its aim. 'server' is the one that it is about. */
PHRASE(plan_begins, "plan.begin", "{plan} {token} begins", plan, token)
PHRASE(asked_by_operator, "plan.begin", ", asked for by an operator")
PHRASE(loss_accepted, "plan.begin", ", loss of acknowledged writes accepted")
PHRASE(with_verdict, "plan.begin", "; cause: {verdict:cause}", verdict)
PHRASE(aim_master, "plan.begin", ": {server} to be master of epoch {epoch}", server, epoch)
PHRASE(aim_again, "plan.begin", " again")
PHRASE(aim_in_place_of, "plan.begin", " in place of {replaced}", replaced)
PHRASE(aim_reopen, "plan.begin", ": making {server} writable again in epoch {epoch}", server, epoch)
PHRASE(aim_stay_closed, "plan.begin", ": connecting the semi-sync replicas of {server}, which stays read-only", server)
PHRASE(aim_open_site, "plan.begin", ": making {server} writable, since its site has become primary", server)
PHRASE(aim_open_restored, "plan.begin", ": making {server} writable after the restore", server)
PHRASE(aim_site, "plan.begin", ": {site} to be the primary site", site)
PHRASE(aim_close, "plan.begin", ": make {server} read-only", server)
PHRASE(aim_acker, "plan.begin", ": making {server} a semi-sync replica of {master}", server, master)
PHRASE(aim_backup, "plan.begin", ": making {server} the backup master of {master}", server, master)
PHRASE(aim_protect, "plan.begin", ": switching semi-sync on between {master} and {server}", server, master)
PHRASE(aim_detach, "plan.begin", ": switching semi-sync off on {server}, a replica of {master}", server, master)
PHRASE(aim_count, "plan.begin",
       ": making commits on {master} wait for {count} of its semi-sync replicas", master, count)
PHRASE(aim_degrade, "plan.begin", ": letting {server} commit without a semi-sync replica", server)
PHRASE(aim_member, "plan.begin", ": registering {server}", server)
PHRASE(aim_pulse, "plan.begin", ": {server} writes a heartbeat row", server)
PHRASE(aim_account, "plan.begin", ": giving {server} its own replication account", server)
PHRASE(aim_follow, "plan.begin", ": reconnecting {server} to {master}", server, master)
PHRASE(aim_as_acker, "plan.begin", ", as a semi-sync replica")
PHRASE(aim_shape, "plan.begin", ": repointing {server} to the {role:role} {source}", server, role, source)
PHRASE(aim_halt, "plan.begin", ": stopping replication on {server}", server)
PHRASE(aim_tune, "plan.begin", ": correcting a setting of {server}", server)
PHRASE(aim_neutralise, "plan.begin", ": examining transactions on {server} that {master} never had", server, master)
PHRASE(aim_rejoin, "plan.begin", ": making {server}, a former master, a replica of {master}", server, master)
PHRASE(aim_rejoin_replica, "plan.begin", ": making {server} a replica of {master}", server, master)
PHRASE(aim_discard, "plan.begin", ": saving and undoing the transactions that {cluster} had not sent", cluster)
PHRASE(aim_check_fork, "plan.begin", ": checking {server} for transactions that the primary site lacks", server)
PHRASE(aim_link, "plan.begin", ": connecting channel {channel} from {from} to {sink}", channel, from, sink)
PHRASE(aim_cut, "plan.begin", ": stopping channel {channel}", channel)
PHRASE(aim_cut_on, "plan.begin", ": stopping channel {channel} on {sink}", channel, sink)
PHRASE(aim_drop_links, "plan.begin", ": dropping unused replication channels on {server}", server)
PHRASE(aim_drop_link, "plan.begin", ": dropping an unused replication channel on {server}", server)

/* Its steps, and what they have found. */
PHRASE(in_plan, "plan.", "{plan} {token}: ", plan, token)
PHRASE(head_set_up, "plan.step", "the new head is set up", step, next)
PHRASE(step_done, "plan.step", "{step:done}", step, next)
PHRASE(step_continues, "plan.step", "still {step:doing}", step)
PHRASE(step_failed, "plan.step", "failed while {step:doing}, and is being undone; ", step)
PHRASE(plan_done, "plan.done", "done")
PHRASE(fence, "plan.", "; {fence:fence}", fence)
PHRASE(revoked, "plan.", " (semi-sync IO thread stopped on {revoked})", revoked)
PHRASE(candidate, "plan.", "; promoting {candidate}", candidate)
PHRASE(fetches_rest, "plan.", ", which first fetches missing transactions from {holder}", holder)
PHRASE(promoted, "plan.", ", which has applied its relay log")
PHRASE(not_proven, "plan.", "; NOT LOSSLESS: acknowledged writes may be lost, an operator accepted that")
PHRASE(may_lose, "plan.", "; the old master was not protected by semi-sync: writes may be lost")
PHRASE(fetched_from_ring, "plan.", "; {candidate} has fetched what only other clusters had", candidate)
PHRASE(choice, "plan.", "; master {master}, semi-sync replica: {ackers}", master, ackers)
PHRASE(acker, "plan.", "; semi-sync replica: {ackers}", ackers)
PHRASE(ackers, "plan.", "; semi-sync replicas: {ackers}", ackers)
PHRASE(is_master, "plan.", "; {candidate} is master of epoch {epoch}", candidate, epoch)
PHRASE(stated_down, "plan.", "; down by an operator's word, and not fenced: {unfenced}", unfenced)
PHRASE(still_master, "plan.", "; {master} is still the master", master)
PHRASE(same_position, "plan.", "; both servers are at {position}", position)
PHRASE(lossless, "plan.", "; lossless since {position}", position)
PHRASE(not_lossless, "plan.", "; not lossless: there is no semi-sync replica")
PHRASE(not_lossless_yet, "plan.", "; not lossless yet")
PHRASE(is_acker, "plan.", "; {acker} acknowledges commits", acker)
PHRASE(is_backup, "plan.", "; {acker} is the backup master", acker)
PHRASE(commits_wait, "plan.", "; commits on {master} wait for {acker}", master, acker)
PHRASE(commits_do_not_wait, "plan.", "; commits on {master} no longer wait for a replica", master)
PHRASE(is_head, "plan.", "; {master} is the head in epoch {epoch}, and stays read-only", master, epoch)
PHRASE(channel_cut, "plan.", "; channel {channel} is stopped", channel)
PHRASE(channel_reads, "plan.",
       "; channel {channel} reads {source} of {from}, in its epoch {epoch}", channel, source, from, epoch)
PHRASE(sink_reads, "plan.", "; channel {channel}: {sink} reads {source} of {from}", channel, sink, source, from)

/* Its failure, and reasons for it. */
PHRASE(plan_failed, "plan.failed", "{plan} {token} failed (last step: {step:doing})", plan, token, step)
PHRASE(plan_aborted, "plan.aborted", "{plan} {token} was aborted (last step: {step:doing})", plan, token, step)
PHRASE(by_operator, "plan.", " by an operator")
PHRASE(no_reason, "plan.", "no reason given")
PHRASE(interrupted, "plan.",
       "the group of managers was recovered from one survivor: the progress of this plan is not known")
PHRASE(stays_master, "plan.", "{master} stays master. ", master)
PHRASE(still_closed, "plan.", "{master} is still read-only: see regent status. ", master)
PHRASE(not_opened, "plan.", "{master} could not be made writable again: see regent status. ", master)
PHRASE(cannot_read, "plan.", "{sink} cannot read {source}: ", sink, source)
PHRASE(link_not_dropped, "plan.", "the link of {sink} is not dropped: ", sink)
PHRASE(not_attached, "plan.",
       "{replica} does not become {role} of {master}; Regent retries later: {error}", replica, role, master, error)
PHRASE(not_counted, "plan.", "commits on {master} could not be made to wait for {count} of its semi-sync replicas; "
       "Regent retries later: {error}", master, count, error)
PHRASE(not_degraded, "plan.", "semi-sync could not be switched off on {master}, so its commits still wait: SET GLOBAL "
       "{variable} = 0 there ({error})", master, variable, error)
PHRASE(not_detached, "plan.", "{acker} stays a semi-sync replica, so a failover needs it; Regent retries "
       "later: {error}", acker, error)
PHRASE(not_protected, "plan.", "{acker} does not acknowledge for {master}, which continues without it; Regent retries "
       "later ({acker_error}; {error})", acker, master, acker_error, error)
PHRASE(still_stalled, "plan.", "{acker} is attached to {master} again, but commits still wait: check its disk, and the "
       "network to it ({error})", acker, master, error)
PHRASE(not_reset, "plan.",
       "{replica} keeps its binary log, or too few servers could follow it: bring back {master}", replica, master)
PHRASE(failover_first, "plan.", "the master {master} must be replaced first", master)
PHRASE(backup_first, "plan.", "{master} has lost its backup master, which is replaced first", master)
PHRASE(not_collected, "plan.", "{master} stays read-only: {other} may have transactions of {old} that it lacks "
       "({error}). Bring back {old} (last resort: regent failover {cluster} "
       "--accept-loss)", master, other, old, cluster, error)
PHRASE(no_acker, "plan.",
       "{lack} can acknowledge for {master}, and the cluster is lossless: bring one back", lack, master)
PHRASE(candidate_restarted, "plan.",
       "the candidate {master} was restarted during the failover, so it must be promoted again", master, step)
PHRASE(none_attaches, "plan.", "no semi-sync replica connects to {master} ({acker}: {error})", master, acker, error)
PHRASE(other_is_ready, "plan.", "{master} has applied nothing for {idle_s} s; {other} has executed all of it and is "
       "tried next: {error}", master, idle_s, other, error)
PHRASE(master_is_back, "plan.",
       "{master} has applied nothing for {idle_s} s, and {old} is back: {error}", master, idle_s, old, error)
PHRASE(candidate_is_slow, "plan.",
       "{master} needs at least {backlog_s} s more for its backlog; {old} is back, and is tried next", master,
       backlog_s, old)
PHRASE(cannot_fetch, "plan.",
       "{master} cannot fetch what only {holder} has: {advice} ({error})", master, holder, advice, error)
PHRASE(fetched_other, "plan.", "{master} fetched {position} from {holder}, which was written to by hand, not the "
       "acknowledged {target}: bring back the old master {old}, rebuild "
       "{master}", master, position, holder, target, old)
PHRASE(candidate_gone, "plan.", "the candidate {master} went down while it was made writable: bring it back", master)
PHRASE(does_not_open, "plan.", "{master} cannot be made writable: {error}", master, error)
PHRASE(candidate_lost, "plan.", "the candidate {master} stopped answering: bring it back", master, step)
PHRASE(verb_fails, "plan.", "{verb:verb} on {subject} fails: {error}", verb, subject, error)
PHRASE(not_adopted, "plan.", "the promotion of {master} is not accepted: {error}", master, error)
PHRASE(other_leader, "plan.", "another leader began it")
PHRASE(lost_again, "plan.", "the master {master} is lost again", master)
PHRASE(not_reopened, "plan.", "{master} was not made writable; check {subject}: {error}", master, subject, error)
PHRASE(opened_by_hand, "plan.", "{master} was made writable by hand meanwhile", master)
PHRASE(lost_transactions, "plan.", "{master} lost transactions and must be replaced; they are on ", master)
PHRASE(works_again, "plan.", "the master works again: {count} of {total} managers reach {master}", count, total, master)
PHRASE(evidence_gone, "plan.", "it is no longer certain that {master} is down ({diagnosis}); no server shows a "
       "change so far; another failover begins when it is certain: see regent status", master, diagnosis)
PHRASE(cannot_resume, "plan.", "{master} cannot resume as master: a semi-sync replica has transactions that it lacks. "
       "Bring back another replica, or the server that was master since", master)
PHRASE(not_stopped, "plan.", "{master} was not stopped: {error}. Last resort: stop its host, then regent failover "
       "{cluster} --accept-loss", master, error, cluster)
PHRASE(answers_open, "plan.", "{master} answers, but could not be made read-only: {error}", master, error)
PHRASE(failed_on, "plan.", "{subject}: {error}", subject, error)
PHRASE(not_as_declared, "plan.", "the cluster is declared lossless, but {error}", error)
PHRASE(greater_token, "plan.", "{subject} has taken orders from another group of managers: stop the other group, then "
       "drop the table regent.fence there, with sql_log_bin = 0", subject)
PHRASE(no_account, "plan.",
       "{replica} does not get its own replication account; Regent retries later: {error}", replica, error)
PHRASE(not_closed, "plan.", "{subject} could not be made read-only: {error}", subject, error)
PHRASE(replica_lost, "plan.", "{replica} does not answer any more: bring it back", replica)
PHRASE(does_not_follow, "plan.",
       "{replica} does not follow {source}; Regent retries later: {error}", replica, source, error)
PHRASE(commits_first, "plan.", "commits on {master} wait: releasing them comes first", master)
PHRASE(not_halted, "plan.", "{replica} still replicates; Regent retries later: {error}", replica, error)
PHRASE(not_rejoined, "plan.", "{subject} cannot rejoin: {error}", subject, error)
PHRASE(not_tuned, "plan.", "a setting of {subject} is not corrected; Regent retries later: {error}", subject, error)
PHRASE(keeps_links, "plan.", "{sink} keeps its links; Regent retries: {error}", sink, error)
PHRASE(lacks_due, "plan.",
       "{server} lacks transactions of the former primary site, so it stays read-only: see regent status", server)
PHRASE(not_linked, "plan.", "channel {channel} is not changed; Regent retries: {error}", channel, error)
PHRASE(lags, "plan.", "{subject} does not keep up with the master", subject)
PHRASE(too_far, "plan.", "{subject} is {distance_ms} ms from the leader, too far for a switchover: `regent member "
       "transfer` to a nearer manager", subject, distance_ms, step)
PHRASE(site_lags, "plan.", "{site} or its semi-sync replica does not keep up: see regent site status", site)
PHRASE(site_first, "plan.", "a site failover comes first")
PHRASE(site_not_fenced, "plan.", "the primary site stays, since {subject} is not fenced: {error}", subject, error)
PHRASE(site_not_open, "plan.",
       "{site} is the primary site now, but not writable yet; Regent continues: regent explain {site}", site)
PHRASE(site_replaced, "plan.", "{site} became the primary site, and was replaced again", site)
PHRASE(too_slow, "plan.", "{subject} was too slow; try again when it has less load", subject, step)
PHRASE(written_to, "plan.", "{master} was written to by an account that read_only does not stop", master)
PHRASE(stays_closed, "plan.",
       "{master} is the master now, but is not writable yet; regent status shows what follows. ", master)
PHRASE(sessions_late, "plan.", "{master} did not list its sessions in time; try again when it has less load", master)
PHRASE(needed_lost, "plan.", "{subject} does not answer any more: try again when regent status shows it as ok", subject)
PHRASE(semi_sync_changed, "plan.", "semi-sync has changed meanwhile: see regent status")
PHRASE(holder_unfit, "plan.", "the acknowledged transactions cannot be fetched from {holder}: ", holder)
PHRASE(positions_contradict, "plan.", "no replica has all that the others received, so no server can be promoted "
       "without loss: bring back the old master (last resort: regent failover {cluster} --accept-loss)", cluster)
PHRASE(master_is_apart, "plan.", "{master} and its replicas each have transactions that the other lacks. To continue "
       "without those of {master}, which are saved: regent failover {cluster} --accept-loss", master, cluster)
PHRASE(same_gtids, "plan.", "{master} and {holder} have different transactions under the same GTIDs. To continue "
       "without those of {master}: regent failover {cluster} --to {holder} --accept-loss", master, holder, cluster)
PHRASE(no_proof, "plan.", "a failover could lose writes, because a semi-sync replica was restarted since it "
       "acknowledged, or writes were not protected: bring back the old master {old}", old)
PHRASE(candidate_unfit, "plan.", "the semi-sync replicas are stopped, but {master} cannot be promoted: ", master)
PHRASE(last_copy, "plan.",
       "{acker} may have the last copy of acknowledged writes, but {error}. Or bring back {old}", acker, error, old)
PHRASE(applier_stopped, "plan.", "correct the error that stops the SQL thread of {acker}, and Regent continues: only "
       "its relay log may have all that was acknowledged, so do not start its replication ({error})", acker, old, error)
PHRASE(ackers_missing, "plan.", "bring back the semi-sync replicas that have the acknowledged writes: ")
PHRASE(discard_unfinished, "plan.", "the discard is not finished, and Regent retries: {error}", error)
PHRASE(discard_given_up, "plan.", "the discard is given up: {error}", error)
PHRASE(not_discarded, "plan.", "nothing was discarded: {error}", error)
PHRASE(candidate_errant, "plan.", "{subject} has errant transactions, which its master never had: ", subject)
PHRASE(needed_stopped, "plan.", "{subject} was stopped by hand a moment ago, and stays so: try again", subject)
PHRASE(needed_unlogged, "plan.", "{subject} has turned its binary log off after an error: see regent status", subject)
PHRASE(needed_silent, "plan.", "{subject} does not answer: try again", subject)

/* Causes of a failed verb. They need no words, since its error follows. */
PHRASE(held_up, "plan.", "")
PHRASE(would_mix, "plan.", "")
PHRASE(would_repeat, "plan.", "")
PHRASE(log_too_short, "plan.", "")

/* A quarantine, and its reasons. They state the fact: the next step depends on the present, so status adds it. */
PHRASE(quarantined, OF_QUARANTINE, "{server} is quarantined: ", server)
PHRASE(replaced, OF_QUARANTINE, "replaced by {successor} in epoch {epoch}", successor, epoch)
PHRASE(may_hold_unacknowledged, OF_QUARANTINE, "; it may hold transactions that were not acknowledged")
PHRASE(may_hold_own, OF_QUARANTINE, "; it may hold transactions that no other server has: ")
PHRASE(last_seen, OF_QUARANTINE,
       "it was last seen at {position}, and {successor} took over at {target}", position, successor, target)
PHRASE(last_seen_in_plan, OF_QUARANTINE, "regent plan show {token} says where it was last seen", token)
PHRASE(promoted_by_hand, OF_QUARANTINE, "its successor was promoted by hand at {target}", target)
PHRASE(could_not_follow, OF_QUARANTINE, ", and could not follow it")
PHRASE(overrun, OF_QUARANTINE,
       "it has missed failover {token}, and has transactions of the old master that the new one lacks", token)
PHRASE(has_skipped, OF_QUARANTINE, "it has transactions that were undone on {master}, and has skipped new ones with "
       "the same GTIDs", master, cluster, server)
PHRASE(has_undone, OF_QUARANTINE, "it has transactions that were undone on {master}, and would skip new ones with the "
       "same GTIDs", master, cluster, server)
PHRASE(acker_of_given_up, OF_QUARANTINE,
       "may still acknowledge commits of the old master {master} (epoch {epoch}), which was not fenced", master, epoch)
PHRASE(set_aside, OF_QUARANTINE, "plan {token} had to continue without it", token, step)
PHRASE(errant, OF_QUARANTINE, "has errant transactions, which its master never had")
PHRASE(would_skip, OF_QUARANTINE, "has GTIDs that another server is still to use, and would skip those transactions")
PHRASE(being_rebuilt, OF_QUARANTINE, "it is being rebuilt")
PHRASE(not_fetched, OF_QUARANTINE, "has transactions that {master} could not fetch from it", master)
PHRASE(ahead_of_successor, OF_QUARANTINE, "{server} has transactions that {master} lacks. ", server, master)
PHRASE(ahead_of_adopted, OF_QUARANTINE, "may have transactions that {master} lacks, which was promoted by hand", master)
PHRASE(ahead_of_master, OF_QUARANTINE, "has transactions that the master lacks")
PHRASE(ahead_of_ackers, OF_QUARANTINE, "has transactions that no semi-sync replica has")
PHRASE(ahead_of_log, OF_QUARANTINE, "has received transactions that the binary log of {master} lacks: the log was "
       "reset ({statement}) or restored, so it would skip new ones", master, statement, cluster, server)
PHRASE(relay_log_unsaved, OF_QUARANTINE,
       "its relay log may hold acknowledged transactions that no other server has, and could not be executed")
PHRASE(not_accepted, OF_QUARANTINE, "could not be registered; nothing was written to it. ")
PHRASE(has_discarded, OF_QUARANTINE, "it may have transactions that were discarded when its cluster returned")
PHRASE(not_checked, OF_QUARANTINE, "it may have transactions that the primary site lacks")
PHRASE(data_differs, OF_QUARANTINE, "its data differs from the master's")
PHRASE(may_lack_rows, OF_QUARANTINE, "it may have lost rows")
PHRASE(leaves_data_out, OF_QUARANTINE, "leaves out data that the master has ({settings})", cluster, server, settings)
PHRASE(binlog_failed, OF_QUARANTINE, "its binary log was turned off after an error, and lacks transactions")
PHRASE(skipped_own, OF_QUARANTINE, "lost transactions that it wrote as master have come back from another server, and "
       "it has skipped them for their server_id")
PHRASE(lacks_own_writes, OF_QUARANTINE, "its data is from before a time in which it was master, and a replica skips "
       "transactions with its own server_id")
PHRASE(missed_without_fence, OF_QUARANTINE, "it has missed a change of master while its table regent.fence was "
       "missing, so it may have transactions that its site has lost")
PHRASE(abandoned, OF_QUARANTINE, "it has the data from before the restore")

/* Servers. */
PHRASE(member_again, "server.cleared", "{server} is back in service", server)
PHRASE(new_again, "server.cleared", "{server} is waiting to be registered again", server)
PHRASE(rebuilt_by_hand, "server.cleared", "{server} is back in service after its rebuild", server)
PHRASE(rejoined, "server.cleared", "{server} is back in service: it replicates from {master}", server, master)
PHRASE(server_declared, "server.declared", "{server} at {address} is declared, and will be registered", server, address)
PHRASE(examined_again, "server.declared", "{server} was never registered, and is examined again", server)
PHRASE(server_renamed, "server.renamed", "{server} is called {name} now", server, name)
PHRASE(server_moved, "server.moved", "{server} has moved from {from} to {address}", server, from, address)
PHRASE(server_leaves, "server.leaving", "{server} is to be removed", server)
PHRASE(gone_for_good, "server.leaving", "; an operator states that it is gone for good")
PHRASE(leaves_anyway, "server.leaving", "; even if no semi-sync replica is left")
PHRASE(server_stays, "server.stays", "the removal of {server} is cancelled", server)
PHRASE(server_removed, "server.removed", "{server} at {address} is no longer managed", server, address)
PHRASE(errant_reset, "server.neutralised",
       "the errant transactions of {server} change no row, so its binary log was reset: {statement}", server, statement)
PHRASE(errant_taken, "server.neutralised", "the errant transactions of {server} change no row, so the master has taken "
       "their GTIDs: {statement}", server, statement)
PHRASE(replica_stopped, "replica.stopped",
       "{server} was stopped by hand, and stays stopped, also after a restart", server)
PHRASE(replica_started, "replica.started", "{server} was started again", server)
PHRASE(ended, "session.ended", "{server}: ", server)

/* Doubts and verifications. */
PHRASE(not_durable, "server.not_durable", "{server} runs without sync_binlog=1 or innodb_flush_log_at_trx_commit=1: "
       "after a crash it is not trusted", server)
PHRASE(crashed, "server.crashed", "{server} counts as crashed", server)
PHRASE(durable_again, "server.durable",
       "{server} has all its commits on its disk: its settings are durable again", server)
PHRASE(shut_down, "server.durable", "{server} has all its commits on its disk: it has shut down cleanly", server)
PHRASE(in_doubt, "doubt.begin", "{server} is in doubt until it is compared with the master, because of ", server)
PHRASE(crash, "doubt.begin", "a crash while it was not durable")
PHRASE(source, "doubt.begin", "replication that may have given it wrong data")
PHRASE(channel_error, "doubt.begin", "an error of its channel")
PHRASE(dump, "doubt.begin", "a rebuild from a dump")
PHRASE(manual_rebuild, "doubt.begin", "a copy by hand")
PHRASE(copy, "doubt.begin", "a rebuild from a copy of files")
PHRASE(undo, "doubt.begin", "an undo of its last transactions")
PHRASE(missed_undo, "doubt.begin", "an undo in its cluster that it has missed")
PHRASE(cut, "doubt.begin", "a start that may have cut its binary log")
PHRASE(replication_error, "doubt.begin", "a replication error")
PHRASE(repeat, "doubt.begin", "an errant statement that may have made it execute a transaction twice")
PHRASE(restart, "doubt.begin", "a restart")
PHRASE(compared, "doubt.cleared", "{server} was compared with the master", server)
PHRASE(trusted, "doubt.cleared", "{server} is in no doubt any more", server)
PHRASE(differs, "doubt.differs", "{server} differs from the master", server)
PHRASE(master_differs, "doubt.differs", "{server} differs from a replica, which has", server)
PHRASE(not_compared, "doubt.not_compared", "{server} was not compared with the master", server)
PHRASE(verify_asked, "verify.begin", "a verification")
PHRASE(verify_scheduled, "verify.begin", "the scheduled verification")
PHRASE(across_channel, "verify.begin", " of channel {channel}", channel)
PHRASE(with_repair, "verify.begin", " with repair")
PHRASE(of_all_tables, "verify.begin", " begins: all tables")
PHRASE(of_table, "verify.begin", " begins: {table}", table)
PHRASE(verify_cancelled, "verify.cancelled", "an operator has cancelled the verification")
PHRASE(differed, "verify.promoted",
       "{server} is master although its data differed from its predecessor's: see regent status; in ", server)
PHRASE(several_tables, "verify.promoted", "several tables")
PHRASE(one_table, "verify.promoted", "{table}", table)

/* Reigns. */
PHRASE(begins_degraded, "reign.degraded", "epoch {epoch} of {cluster} begins without a semi-sync replica: a write may "
       "be lost if {master} fails", epoch, cluster, master)
PHRASE(degraded, "reign.degraded", "epoch {epoch} of {cluster} continues without a semi-sync replica: a write may be "
       "lost if {master} fails", epoch, cluster, master)
PHRASE(lowered, "reign.lowered", "commits on {master} wait for {count} of the {declared} declared acknowledgements: a "
       "write has fewer copies", master, count, declared)
PHRASE(forgotten, "reign.forgotten", "too many old masters are not fenced, so {master} (epoch {epoch}) is no longer "
       "watched: stop it for good; its semi-sync replicas: {ackers}", epoch, master, ackers)
PHRASE(proven, "reign.proven", "epoch {epoch} of {master} is lossless since {position}", epoch, master, position)
PHRASE(unproven, "reign.unproven", "epoch {epoch} of {master} is not lossless: ", epoch, master)
PHRASE(is_async, "reign.unproven", "the cluster is async")
PHRASE(no_position, "reign.unproven", "no position was acknowledged")
PHRASE(master_start_unknown, "reign.unproven", "it is not known when the master was started")
PHRASE(acker_start_unknown, "reign.unproven", "it is not known when its semi-sync replica was started")
PHRASE(acker_removed, "reign.unproven",
       "a semi-sync replica was removed that may have had the only second copy of a write")

/* Salvages. */
PHRASE(salvage_saved, "salvage.saved", "the transactions that only {server} has are saved ({count}, in {bytes} bytes): "
       "regent salvage show {salvage}", server, count, bytes, salvage)
PHRASE(salvage_undone, "salvage.undone",
       "the transactions that only {server} had are undone: regent salvage show {salvage}", server, salvage)
PHRASE(forked_undone, "salvage.undone", "the transactions of {subject} that the primary site lacks are undone: regent "
       "salvage show {salvage}", subject, salvage)
PHRASE(unsent_undone, "salvage.undone",
       "the transactions that {cluster} had not sent are undone: regent salvage show {salvage}", cluster, salvage)
PHRASE(salvage_dropped, "salvage.dropped",
       "the saved transactions of {server} (salvage {salvage}) are dropped: newer ones need the room", salvage, server)
PHRASE(has_copy, "salvage.dropped", "; that server has a copy in regent.undone")

/* Maintenance. 'name' is that of a server, or of the cluster. */
PHRASE(maintenance_asked, "maintenance.asked", "{name} is prepared for maintenance", name)
PHRASE(maintenance_on, "maintenance.on", "{name} is in maintenance", name)
PHRASE(maintenance_of_all, "maintenance.on", "{name} is in maintenance with all its servers", name)
PHRASE(maintenance_in_place, "maintenance.on", "{name} is in maintenance, and stays master", name)
PHRASE(maintenance_renewed, "maintenance.on", "{name} stays in maintenance", name)
PHRASE(maintenance_off, "maintenance.off", "{name} is no longer in maintenance", name)
PHRASE(maintenance_expired, "maintenance.off", "{name} is no longer in maintenance: its time is over", name)
PHRASE(maintenance_back, "maintenance.back", "{name} is back from maintenance", name)

/* Begins the reason of a window that a stop asks for. Released clients write and read it, so it stays a sentence. */
PHRASE(for_stop, "maintenance.", "stopped by regent ")

/* Rolling restarts. */
PHRASE(roll_begins, "restart.begin", "a rolling restart begins")
PHRASE(roll_resumed, "restart.begin", "the rolling restart is resumed")
PHRASE(roll_program, "restart.begin", ", with the program {program}", program)
PHRASE(roll_warns, "restart.warning", "the rolling restart is an upgrade")
PHRASE(roll_cancelled, "restart.cancelled", "the rolling restart is cancelled, and ends when no server is down")
PHRASE(roll_done, "restart.finished", "the rolling restart is done")
PHRASE(roll_halted, "restart.failed", "the rolling restart is halted")
PHRASE(roll_given_up, "restart.aborted", "the rolling restart is given up")

/* Options of the servers. */
PHRASE(options_begin, "options.begin", "options of the servers are being set")
PHRASE(options_done, "options.finished", "options of the servers are set")
PHRASE(options_undone, "options.failed", "the change of options is taken back")

/* Jobs, leases and devices. */
PHRASE(job_begins, "job.begin", "{job:job} of {server} begins", job, server)
PHRASE(job_ordered, "job.begin", "")
PHRASE(job_retried, "job.begin", "")
PHRASE(new_server, "job.begin", "") /* Put first, it makes the events of a rebuild read as those of a setup. */
PHRASE(job_step, "job.step", "{job:job} of {server}: {step:job_step}", job, server, step)
PHRASE(job_done, "job.finished", "{job:job} of {server} is done", job, server)
PHRASE(job_failed, "job.failed", "{job:job} of {server} failed", job, server)
PHRASE(job_cancelled, "job.aborted", "{job:job} of {server} is cancelled", job, server)
PHRASE(unit_found, "unit.confirmed",
       "the agent of {server} has found KillSignal=SIGKILL and Restart=no in its unit", server)
PHRASE(agent_forgotten, "agent.forgotten", "{server} is managed without an agent from now on", server)
PHRASE(units_confirmed, "units.confirmed",
       "an operator confirms KillSignal=SIGKILL and Restart=no in the units of {servers}", servers)
PHRASE(lease_held, "lease.held", "the lease of {master} is enforced by its host: {length_ms} ms", master, length_ms)
PHRASE(lease_confirmed, "lease.held", "; without a leader it is confirmed by {servers}", servers)
PHRASE(lease_not_renewed, "lease.held", "; without a leader it is not renewed")
PHRASE(lease_ended, "lease.ended",
       "the lease of {master} is not renewed any more: its host closes its ports, and ends mysqld", master)
PHRASE(lease_dropped, "lease.dropped", "the lease of {master} is lifted", master)
PHRASE(device_off, "device.off",
       "manager {manager} powers off {server} by its device {device}", manager, server, device)
PHRASE(device_dropped, "device.dropped", "{server} has no device any more, since {device} may power off its former "
       "host: regent cluster apply gives it one", server, device)

/* Clusters. */
PHRASE(cluster_added, "cluster.add", "cluster {cluster} is declared with {count} servers", cluster, count)
PHRASE(cluster_changed, "cluster.apply",
       "the declaration of {cluster} has changed: {count} servers, durability {durability}", cluster, count, durability)
PHRASE(with_ackers, "cluster.apply", ", semi-sync replicas: {declared}", declared)
PHRASE(cluster_confirmed, "cluster.confirmed", "an operator confirms that all servers start read-only, not replicating")
PHRASE(cluster_removed, "cluster.remove", "the cluster is no longer managed")
PHRASE(paused, "cluster.paused", "paused: automatic failover and repairs are off")
PHRASE(stays_paused, "cluster.paused", "paused, also after its maintenance")
PHRASE(paused_by_recovery, "cluster.paused", "paused: the group of managers was recovered, and may not know the last "
       "master; compare `regent status {cluster}` with the servers, then resume it", cluster)
PHRASE(resumed, "cluster.resumed", "resumed: automatic failover and repairs are on again")
PHRASE(brake_set, "brake.set", "automatic failover is off, because three masters were replaced within 30 minutes: find "
       "the cause, then regent brake release {cluster}", cluster)
PHRASE(held_by_brake, "brake.refused", "", brake)
PHRASE(brake_released, "brake.released", "the brake is released: earlier failovers no longer count")
PHRASE(restore_begun, "cluster.restoring",
       "{cluster} goes back to the restored data of {server}; the old data of all servers is kept", cluster, server)
PHRASE(restore_done, "cluster.restored", "{cluster} is restored, and {server} is its master", cluster, server)

/* Standby sites. */
PHRASE(site_joined, "site.standby", "{cluster} is a standby site of {primary}", cluster, primary)
PHRASE(site_primary, "site.primary",
       "{cluster} is the primary site in place of {replaced}, in site epoch {epoch}", cluster, replaced, epoch)
PHRASE(site_forked, "site.forked",
       "{cluster} may have transactions that {primary} lacks: it is checked before it replicates again", cluster,
       primary)
PHRASE(site_checked, "site.checked", "{subject} has no transaction that the primary site lacks", subject)
PHRASE(site_diverged, "site.diverged", "{subject} cannot follow the primary site, and needs a rebuild", subject)
PHRASE(keeps_own_writes, "site.diverged", "a failover of the primary site began without writes of this site; they "
       "are not undone, since they may come again and would then be skipped")
PHRASE(site_rebuilt, "site.rebuild",
       "all servers of {cluster} get the data of {primary}, and are then registered", cluster, primary)
PHRASE(head_closed, "site.head_was_writable",
       "{server}, the head of a standby site, was writable, and is read-only again", server)
PHRASE(site_opened, "site.writable", "{cluster}, the new primary site, is writable", cluster)

/* Channels and rings. */
PHRASE(channel_added, "channel.add",
       "channel {channel} is declared: from {from} ({source}) to {to}", channel, from, source, to)
PHRASE(channel_changed, "channel.apply",
       "channel {channel} is declared: from {from} ({source}) to {to}", channel, from, source, to)
PHRASE(channel_removed, "channel.remove", "channel {channel} is removed", channel)
PHRASE(ring_lost, "ring.lost",
       "{cluster} is lost to its ring: its readers get other sources, until regent channel return", cluster)
PHRASE(ring_heal, "ring.heal", "an operator has asked to heal the ring")
PHRASE(ring_open, "ring.open", "{cluster} takes writes outside its ring, and keeps its failover", cluster)
PHRASE(ring_silent, "ring.silent", "{cluster} takes no more writes, and stays read-only until it returns", cluster)
PHRASE(channel_down, "channel.down",
       "channel {channel} has ended with its server; it got no more than {from} has now", channel, from)
PHRASE(ring_discarding, "ring.discarding",
       "{cluster} returns to its ring: what it had not sent is saved and undone", cluster)
PHRASE(ring_catching_up, "ring.catching_up", "{cluster} returns to its ring: it fetches what it has missed", cluster)
PHRASE(ring_opening, "ring.opening", "{cluster} has caught up with its ring: its readers return to it", cluster)
PHRASE(ring_returned, "ring.returned", "{cluster} is back in its ring, and writable", cluster)

/* The group of managers. */
PHRASE(group_begins, "member.first", "the group begins with {count} managers: {managers}", count, managers)
PHRASE(member_joins, "member.joined",
       "{manager} at {address} joins with the id {id}, to become a {role:role}", manager, address, id, role)
PHRASE(member_wanted, "member.", "{manager} is to become a {role:role}", manager, role)
PHRASE(member_is, "member.", "{manager} is a {role:role}", manager, role)
PHRASE(member_kept, "member.kept", "{manager} stays a {role:role}: ", manager, role)
PHRASE(member_moved, "member.moved", "{manager} moves from {from} to {address}", manager, from, address)
PHRASE(member_leaves, "member.remove", "{manager} (id {id}) is to be removed", manager, id)
PHRASE(member_removed, "member.removed", "{manager} (id {id}) is removed from the group", manager, id)
PHRASE(token_created, "token.created", "a join token reserves the id {id} for {manager}", id, manager)
PHRASE(token_revoked, "token.revoked",
       "the join token of {manager} is revoked, and its id {id} is not given again", manager, id)
PHRASE(recovered, "group.recovered", "recovered from the log of {manager}, as generation {generation} with the group "
       "id {group}", manager, generation, group)
PHRASE(version_raised, "version.raised",
       "the group runs at version {version} now: managers that do not speak it cannot come back", version)
PHRASE(limit, "limits.changed", "limits have changed: {limit} from {from} to {to}", limit, from, to)
PHRASE(next_limit, "limits.changed", ", {limit} from {from} to {to}", limit, from, to)
PHRASE(is_default, "limits.changed", " (default)")

/* A cluster that is only watched. */
PHRASE(only_watched, "cluster.add", ", to be only watched")
PHRASE(cluster_managed, "cluster.manage", "the watch ends: Regent manages the cluster")
PHRASE(would_promote, "watch.opinion", "Regent would promote {server} in place of {master}", server, master)
PHRASE(would_reopen, "watch.opinion", "Regent would make {master} writable again", master)
PHRASE(would_refuse, "watch.opinion", "Regent would refuse to replace {master}", master)
PHRASE(would_keep, "watch.opinion", "Regent would not replace {master} so far", master)
PHRASE(master_works_again, "watch.master", "{master} works again, and was not replaced", master)
PHRASE(master_followed, "watch.master", "{master} is seen as the master, in place of {replaced}", master, replaced)

/* What the leader records. 'subject' is a cluster or a manager; 'name' a server or a channel. */
PHRASE(verdict, "verdict", "{verdict}: ", verdict)
PHRASE(alarm, "alarm.", "{severity} {cause} {subject}: ", severity, cause, subject)
PHRASE(alarm_in, "alarm.", "{severity} {cause} {subject}/{name}: ", severity, cause, subject, name)
PHRASE(alarm_problem, "alarm.", "", problem)
PHRASE(hook, "hook.", "{hook} at {point} of {cluster}, for {source} {cause}: ", hook, point, cluster, source, cause)
PHRASE(group_hook, "hook.", "{hook} at {point} of the managers, for {source} {cause}: ", hook, point, source, cause)
PHRASE(hook_vetoes, "hook.veto", "the {point} hook {hook} vetoes ", point, hook)
PHRASE(no_veto, "hook.failed", "the {point} hook {hook} has failed, which is no veto: ", point, hook)

/* These begin the evidence about a master. 'silence_ms': how long most managers have had no answer from it. */
PHRASE(probed, OF_EVIDENCE, "", master, silence_ms)
PHRASE(braked, OF_EVIDENCE, "diagnosis: {verdict:cause}\n", verdict)
