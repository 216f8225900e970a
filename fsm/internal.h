/* Shared by the files of fsm/: the command being applied, events, refusals, the reigns. PURE. Private to fsm/. */
#ifndef REGENT_FSM_INTERNAL_H
#define REGENT_FSM_INTERNAL_H

#include "fsm/command.h"
#include "fsm/phrase.h"
#include "lib/base/text.h"

/* The command that is being applied. Each rule checks first, then changes: a refusal changes nothing. */
struct fsm_apply {
    struct fsm_state *state;
    uint64_t index;
    const struct fsm_command *command;
    struct fsm_result *result;
    struct text event; /* The text of its newest event. */
};

/* Refuses: puts a printf-formatted text for the operator into the result; its value is 'code'. */
#define FSM_REFUSE(a, code, ...)                                                                                      \
    ({                                                                                                                \
        struct text refusal_ = TEXT_ON((a)->result->text);                                                            \
        text_addf(&refusal_, __VA_ARGS__);                                                                            \
        (enum fsm_code)(code);                                                                                        \
    })

/* Returns from the calling check when 'condition' is broken. */
#define HOLDS(condition, what)                                                                                        \
    do {                                                                                                              \
        if (!(condition)) return (what);                                                                              \
    } while (0)

/* Copies 's' and fills the rest of 'to' with zeros, so that equal texts are equal bytes (S4). */
void fsm_text_set(char *to, size_t size, const char *s);
#define FSM_TEXT_SET(array, s) fsm_text_set((array), sizeof(array), (s))

/* Records an event of 'cluster' (NULL: of the group), still without text. */
void fsm_event_add(struct fsm_apply *a, const struct fsm_cluster *cluster, const char *kind);
/* Records an event that begins with that phrase, and has its kind. */
void fsm_record(struct fsm_apply *a, const struct fsm_cluster *cluster, const struct phrase_use *use);
#define FSM_RECORD(a, cluster, ...) fsm_record((a), (cluster), PHRASE_OF(__VA_ARGS__))
/* These add to the newest event: a phrase, a detail that may be "", and its evidence. */
void fsm_say(struct fsm_apply *a, const struct phrase_use *use);
#define FSM_SAY(a, ...) fsm_say((a), PHRASE_OF(__VA_ARGS__))
void fsm_say_why(struct fsm_apply *a, const char *reason);
void fsm_say_evidence(struct fsm_apply *a, const char *evidence);

/* Remembers a result; the oldest one leaves a full window. */
void fsm_dedup_add(struct fsm_state *state, struct fsm_request_id id, const struct fsm_result *result);

/* The writable form of fsm_cluster_find(), or NULL with a text in the result. */
struct fsm_cluster *fsm_apply_cluster(struct fsm_apply *a, const char *name);
/* The same for a cluster and the place of one of its servers. */
struct fsm_cluster *fsm_apply_server(struct fsm_apply *a, const char *cluster_name, const char *name, uint8_t *server);
/* Refuses because a plan runs on 'cluster'. */
enum fsm_code fsm_refuse_busy(struct fsm_apply *a, const struct fsm_cluster *cluster);
/* The plan that runs on 'cluster', or NULL. */
struct fsm_plan *fsm_apply_running(struct fsm_state *state, const struct fsm_cluster *cluster);
/* Ends that plan as failed, if there is one. */
void fsm_plan_interrupt(struct fsm_apply *a, struct fsm_cluster *cluster, enum phrase why);
/* "db1", or "(none)" for FSM_SERVER_NONE. An event that may name no server uses FSM_NAMES(). */
const char *fsm_server_name(const struct fsm_cluster *cluster, uint8_t server);
static inline bool fsm_server_is(const struct fsm_cluster *cluster, uint8_t server, enum fsm_server_state state)
{
    /* Both bounds: the compiler of Debian 13 does not know that the first implies the second. */
    return server < FSM_SERVERS_MAX && server < cluster->servers_n && cluster->servers[server].state == state;
}
/* All servers of 'cluster'. */
static inline fsm_set fsm_set_all(const struct fsm_cluster *cluster)
{
    return (fsm_set)((1u << cluster->servers_n) - 1u);
}
/* "db1, db2", or "none". It lives until the end of its block. */
const char *fsm_names(const struct fsm_apply *a, const struct fsm_cluster *cluster, fsm_set servers,
                      char buffer[FSM_TEXT_SIZE]);
#define FSM_NAMES(a, cluster, servers) fsm_names((a), (cluster), (servers), (char[FSM_TEXT_SIZE]){""})

/* Quarantines 'server' and records it. 'reason' says why and what to do. */
void fsm_quarantine(struct fsm_apply *a, struct fsm_cluster *cluster, uint8_t server, const char *reason);
void fsm_quarantine_set(struct fsm_apply *a, struct fsm_cluster *cluster, fsm_set servers, const char *reason);

/* Deletes a server that is in no listed reign, while no plan runs. */
void fsm_server_delete(struct fsm_state *state, struct fsm_cluster *cluster, uint8_t server);

/* Gives master, backup and all others their current roles. */
void fsm_roles_set(struct fsm_cluster *cluster);

/* --- reigns (A8) --- */
/* Keeps the incarnations of the reign's master and ackers, and with the master's the counter; 0 keeps what is there. */
void fsm_reign_started_set(struct fsm_reign *reign, const uint64_t *started_s, uint64_t no_tx);
/* The servers that have an incarnation in 'started_s'. */
fsm_set fsm_started_known(const uint64_t started_s[FSM_SERVERS_MAX]);
/* Records "reign.unproven" without its reason, which the caller adds. */
void fsm_note_unproven(struct fsm_apply *a, const struct fsm_cluster *cluster, const struct fsm_reign *reign);
/* True when a reign of 'master' fits into the list, also after the ended ones of 'plan' were put back. */
bool fsm_reign_fits(const struct fsm_cluster *cluster, const struct fsm_plan *plan, uint8_t master);
/* Lists a reign. An earlier reign of the same server is absorbed: its ackers may still acknowledge for that server. */
void fsm_reign_list(struct fsm_cluster *cluster, const struct fsm_reign *reign);
/* Absorbs into 'reign' the ackers of its master's earlier reign, which 'plan' took off the list, except for the revoked
 * ones: the others were never stopped, so they may attach again by themselves. */
void fsm_reign_absorb_past(struct fsm_reign *reign, const struct fsm_plan *plan);
/* Takes 'servers' out of its ackers: they acknowledge for it no more (A2). */
void fsm_reign_release(struct fsm_reign *reign, fsm_set servers);
/* The same for a reign that continues: its proof ends when it knows the incarnations of fewer than k others. */
void fsm_reign_shrink(const struct fsm_state *state, struct fsm_reign *reign, fsm_set servers);
/* The same without a confirmation: the reign is no longer proven (A7). */
void fsm_reign_lose_acker(struct fsm_reign *reign, uint8_t server);
/* Moves the whole list into 'plan'. */
void fsm_reigns_end(struct fsm_cluster *cluster, struct fsm_plan *plan);
/* Puts what fsm_reigns_end() took back into the list. */
void fsm_reigns_restore(struct fsm_cluster *cluster, struct fsm_plan *plan);
/* OPEN is done: lists the unproven ended reigns of 'plan' as given up, without the ackers that follow no more. */
void fsm_reigns_keep_given_up(struct fsm_cluster *cluster, const struct fsm_plan *plan);
/* Takes 'confirmed' out of the ackers of every given-up reign, and off the list those that cannot acknowledge then. */
void fsm_reigns_shrink_given_up(struct fsm_cluster *cluster, fsm_set confirmed);
/* Takes the given-up reign of 'master' off the list: it is closed (F2). */
void fsm_reigns_drop_given_up(struct fsm_cluster *cluster, uint8_t master);
/* 'server' was seen closed, following the current master: it takes part in no reign that was given up. */
void fsm_reigns_clear(struct fsm_cluster *cluster, uint8_t server);
/* Takes the prepared reign off the list whose acker is confirmed detached, or gone for good. */
void fsm_reigns_drop_prepared(struct fsm_cluster *cluster, uint8_t acker);
/* Takes the oldest given-up reign off the list. False when there is none. */
bool fsm_reigns_forget(struct fsm_cluster *cluster, struct fsm_reign *forgotten);
/* The listed reign of 'epoch', or NULL. */
struct fsm_reign *fsm_reign_find(struct fsm_cluster *cluster, uint64_t epoch);

/* --- brakes and maintenance (S7) --- */
/* Refuses a PLAN_BEGIN that a brake forbids. */
enum fsm_code fsm_brake_check(struct fsm_apply *a, const struct fsm_cluster *cluster);
/* Counts an automatic replacement of the master. */
void fsm_brake_count(struct fsm_apply *a, struct fsm_cluster *cluster);
/* CLUSTER_PAUSE of a cluster that is in maintenance. */
enum fsm_code fsm_maintenance_pause(struct fsm_apply *a, struct fsm_cluster *cluster);

/* --- jobs of agents (job.c) --- */
/* Refuses to make a member of a server whose data is being replaced (S8). */
enum fsm_code fsm_job_check_release(struct fsm_apply *a, const struct fsm_server *server);
/* S5: the old data of a server that is being rebuilt may have transactions that the new master lacks. */
void fsm_job_note_failover(struct fsm_apply *a, struct fsm_cluster *cluster);
/* S5: with --discard an operator gave up the data as it was then, not the last copy of later writes. */
void fsm_job_cancel_discards(struct fsm_apply *a, struct fsm_cluster *cluster);

/* --- verifications (verify.c) --- */
/* Records it when the server that has just become master is known to differ. */
void fsm_verify_note_promoted(struct fsm_apply *a, const struct fsm_cluster *cluster);
/* Ends the verification of its replicas, if one runs. */
void fsm_verify_cancel(struct fsm_apply *a, struct fsm_cluster *cluster);

/* --- channels between clusters (channel.c, ring.c) --- */
/* Refuses a PLAN_BEGIN that would open a cluster before it is back in its ring. */
enum fsm_code fsm_ring_check(struct fsm_apply *a, const struct fsm_cluster *cluster);
/* Refuses the removal of a cluster that has channels. */
enum fsm_code fsm_channels_check_removal(struct fsm_apply *a, const struct fsm_cluster *cluster);
enum fsm_code fsm_channel_remove(struct fsm_apply *a, const char *name);
void fsm_channel_delete(struct fsm_apply *a, struct fsm_cluster *to, struct fsm_channel *channel);
/* Leaves it without source and sink. */
void fsm_channel_cut(struct fsm_channel *channel);
void fsm_channel_note_finished(const struct fsm_apply *a, struct fsm_cluster *cluster, const struct fsm_plan *plan);
void fsm_ring_set(struct fsm_apply *a, struct fsm_cluster *cluster, enum fsm_absence absence, const char *evidence);
/* The link by which 'server' has fetched as a candidate is dropped. 'executed' ("": no news) becomes the target of the
 * failovers that name it. */
void fsm_ring_end_fetch(struct fsm_state *state, uint8_t cluster, uint8_t server, const char *executed);
const char *fsm_channels_invariant(const struct fsm_state *state, const struct fsm_cluster *cluster);

/* --- ackers that outlast their reign (strays.c) --- */
/* Remembers the ackers of the reigns that 'plan' has ended, but for those that it has stopped. */
void fsm_strays_note(struct fsm_cluster *cluster, const struct fsm_plan *plan);
void fsm_strays_forget(struct fsm_cluster *cluster, fsm_set stopped);
/* Adds those of the plan's new master to its listed reign. */
void fsm_strays_list(struct fsm_cluster *cluster, const struct fsm_plan *plan);

/* --- texts of declarations and members --- */
/* Letters, digits, and inside also '.', '_' and '-': safe in file names, metrics and SQL. */
bool fsm_name_is_valid(const char *name);
/* host:port */
bool fsm_address_is_valid(const char *address);
/* Returns whether they have changed. */
bool fsm_nodes_set(struct fsm_nodes *to, const struct fsm_nodes *from);
/* Checks the invariants of members and tokens: returns NULL, or the broken rule. */
const char *fsm_members_invariant(const struct fsm_state *state);

/* FSM_OK, or UNKNOWN with a text for a command that is not of the active version. */
enum fsm_code fsm_version_check(struct fsm_apply *a);

/* --- one a command --- */
enum fsm_code fsm_apply_cluster_set(struct fsm_apply *a);
enum fsm_code fsm_apply_cluster_remove(struct fsm_apply *a);
enum fsm_code fsm_apply_cluster_confirm(struct fsm_apply *a);
enum fsm_code fsm_apply_version(struct fsm_apply *a);
enum fsm_code fsm_apply_server_state(struct fsm_apply *a);
enum fsm_code fsm_apply_server_change(struct fsm_apply *a);
enum fsm_code fsm_apply_maintenance(struct fsm_apply *a);
enum fsm_code fsm_apply_ack(struct fsm_apply *a);

/* event.c. Keeps the youngest events that fit. */
void fsm_events_resize(struct fsm_state *state, uint32_t room);

/* limits.c */
enum fsm_code fsm_apply_limits(struct fsm_apply *a);
/* FSM_OK, or FULL with a text: for one more cluster, at the first free place, and for a cluster of so many servers. */
enum fsm_code fsm_limits_check_cluster(struct fsm_apply *a, unsigned place);
enum fsm_code fsm_limits_check_servers(struct fsm_apply *a, const char *cluster, uint32_t servers_n);
/* By slot: the plans of a block that run, or stay when a new one needs room (fsm/keep.c). */
void fsm_find_kept_plans(const struct fsm_state *state, unsigned block, bool is_kept[FSM_PLANS_MAX]);
/* Empties the next slot whose plan is not kept; if all are, the next one whose plan has ended. */
struct fsm_plan *fsm_take_plan_slot(struct fsm_state *state, uint8_t cluster);
/* Drops the plans of a block that are beyond the limit. */
void fsm_limits_drop_plans(struct fsm_state *state, unsigned block);
const char *fsm_limits_structure_problem(const struct fsm_state *state);
const char *fsm_limits_invariant(const struct fsm_state *state);

/* fencing.c */
enum fsm_code fsm_apply_lease(struct fsm_apply *a);
/* The lease does not count until the agent has reported it again. */
void fsm_lease_ask_again(const struct fsm_apply *a, struct fsm_cluster *cluster);
/* The same, if that plan may open a process which the lease does not guard. */
void fsm_lease_note_begun(const struct fsm_apply *a, struct fsm_cluster *cluster, const struct fsm_plan *plan);
/* The same, before the present reign takes 'started_s' as the incarnation of its master, if that is another one. */
void fsm_lease_note_started(const struct fsm_apply *a, struct fsm_cluster *cluster, const struct fsm_reign *reign,
                            uint64_t started_s);
/* Before the epoch changes: a master that a failover has not closed loses its lease, and so its process. */
void fsm_lease_replace(struct fsm_cluster *cluster, enum fsm_fence fence);
enum fsm_code fsm_apply_job(struct fsm_apply *a);
enum fsm_code fsm_apply_verify(struct fsm_apply *a);
enum fsm_code fsm_apply_channels(struct fsm_apply *a);
enum fsm_code fsm_apply_ring(struct fsm_apply *a);
enum fsm_code fsm_apply_plan_begin(struct fsm_apply *a);
enum fsm_code fsm_apply_plan_step(struct fsm_apply *a);
enum fsm_code fsm_apply_plan_end(struct fsm_apply *a);
enum fsm_code fsm_apply_reign_proof(struct fsm_apply *a);
enum fsm_code fsm_apply_member(struct fsm_apply *a);
enum fsm_code fsm_apply_token(struct fsm_apply *a);
enum fsm_code fsm_apply_salvage(struct fsm_apply *a);
void fsm_take_over(struct fsm_state *state, struct fsm_cluster *cluster, const struct fsm_cluster_spec *spec);
enum fsm_code fsm_apply_recovered(struct fsm_apply *a);

/* Ends a quarantine, or refuses. 'reason' may be "". */
enum fsm_code fsm_server_release(struct fsm_apply *a, struct fsm_cluster *cluster, uint8_t server, const char *reason);

/* --- doubt.c. Before version 3 no doubt begins. --- */

/* CMD_ROLL */
enum fsm_code fsm_apply_roll(struct fsm_apply *a);
/* Ends the maintenance of a server. A replication that was stopped by hand stays so. */
void fsm_maintenance_end(struct fsm_apply *a, struct fsm_cluster *cluster, uint8_t server);

/* CMD_OPTIONS */
enum fsm_code fsm_apply_options(struct fsm_apply *a);

/* CMD_WATCH */
enum fsm_code fsm_apply_watch(struct fsm_apply *a);
/* Refuses each command that could lead to a change on the servers of a watched cluster (W1). */
enum fsm_code fsm_watch_check_command(struct fsm_apply *a);
enum fsm_code fsm_watch_check_spec(struct fsm_apply *a, const struct fsm_cluster_spec *spec);
/* After each declaration of a watched cluster. Its file names the master only until one was seen to work. */
void fsm_watch_declared(struct fsm_apply *a, struct fsm_cluster *cluster);

/* CMD_STOPPED */
enum fsm_code fsm_apply_stopped(struct fsm_apply *a);

/* Sets whether the data of the server is known to differ from the master's. */
void fsm_difference_set(struct fsm_cluster *cluster, uint8_t server, bool is_found);

/* CMD_DOUBT */
enum fsm_code fsm_apply_doubt(struct fsm_apply *a);
/* The data of the server is about to be changed by 'cause', one of DOUBT_BY_*. */
void fsm_doubt_add(struct fsm_apply *a, struct fsm_cluster *cluster, uint8_t server, uint32_t cause);
/* It has other data now, of which only 'cause' is known. */
void fsm_doubt_replace(struct fsm_apply *a, struct fsm_cluster *cluster, uint8_t server, uint32_t cause);
/* The master was 'old'. In a standby site the new one has replicated whatever the channel brought. Elsewhere the old
 * one may have rows that never reached the new one. */
void fsm_doubt_note_new_master(struct fsm_apply *a, struct fsm_cluster *cluster, uint8_t old);
/* The cluster's verification has found all tables the same on all servers. */
void fsm_doubt_note_verified(struct fsm_cluster *cluster);
/* The same for the verification of a channel that leads to it. */
void fsm_doubt_note_channel_verified(struct fsm_cluster *cluster, const struct fsm_channel *channel);
/* The standby site takes over, so its head can no longer be compared. After a mere error it is used as it is. */
void fsm_doubt_note_new_primary(struct fsm_apply *a, struct fsm_cluster *cluster);

#endif
