/* One simulated mysqld: the statements that Regent sends in, struct db_result out, as MariaDB or MySQL would answer.
 *
 * It is a node of the world (tests/sim/env.h) that listens (tests/sim/net.h) and speaks the session protocol
 * (tests/sim/wire.h); servers replicate from each other over streams of their own. It models the behaviour that decides
 * whether data is lost, and each such fact is a line of tests/sim/FACTS.md that a script of tests/sim/conform/ compares
 * with the real server. It is no SQL engine: text is parsed strictly, and an unknown statement ends the process with
 * that text (a statement that production sends and the model does not understand must be noticed).
 *
 * Happy path: mysqld_new() adds a dead node with an empty, durable disk; mysqld_start() boots it; some time later it
 * listens; sessions log in and query; a commit goes through queue, binlog, fsync, the wait for an ack, the engine, OK.
 * Failure modes come from the world: sim_kill(), sim_host_off(), sim_pause(), links that are cut; and from here:
 * mysqld_stop(), mysqld_refuse_logins(), mysqld_break_applier(), ... A crash leaves the data that was written and
 * fsynced; random draws come from the server's own stream.
 *
 * Names: MASTER_HOST of CHANGE MASTER is the name of a node; ports are remembered, and not looked at. */
#ifndef REGENT_TESTS_SIM_MYSQLD_H
#define REGENT_TESTS_SIM_MYSQLD_H

#include <stdint.h>

#include "fsm/state.h"
#include "model/gtid/gtid.h"
#include "tests/sim/env.h"

struct mysqld;

/* On MySQL each server writes in a domain of its own, whose number is the end of its UUID. */
enum { MYSQLD_DOMAINS_MAX = 12, MYSQLD_WRITE_IDS_MIN = 1 };

/* The settings of its option file, and the behaviour of its host. mysqld_options() returns those that
 * docs/reference/servers.md recommends. */
struct mysqld_options {
    enum fsm_flavour flavour;
    const char *version;      /* Static. */
    uint32_t server_id, domain_id;
    uint16_t port;
    /* At every boot: */
    bool read_only, replica_flag, source_flag;
    bool skip_slave_start; /* False: both threads start by themselves. */
    bool init_role_slave;  /* --init-rpl-role=SLAVE: recovery cuts off what was not committed in the engine. */
    bool relay_log_recovery; /* MySQL: a boot discards the relay log. */
    bool binlog, log_replica_updates, gtid_strict, wait_no_slave, after_sync;
    bool ignores_duplicates; /* MariaDB: gtid_ignore_duplicates. */
    bool resolves_names;     /* skip_name_resolve is off. */
    int64_t lag_us;          /* Its appliers execute nothing sooner than this after its arrival. */
    bool filters_binlog, filters_channels; /* binlog_ignore_db, replicate_ignore_db: a schema that no client writes. */
    uint64_t source_timeout_ms;
    uint32_t kill_conn_timeout_s, slave_net_timeout_s;
    uint32_t sync_binlog, flush_log, sync_relay_log; /* 1: durable. */
    uint32_t max_connections;
    uint32_t trx_bytes; /* Of each transaction of a tail that is saved. */
    /* The host: */
    bool stops_by_kill; /* Its unit has KillSignal=SIGKILL. */
    bool has_foreign;   /* It shows an idle channel from outside, of which only the receiver may be restarted. */
    uint32_t fsync_us, fsync_jitter_us, statement_us, boot_ms;
};

/* The recommended settings for a server of that id: boots read-only, lossless, durable. */
struct mysqld_options mysqld_options(uint32_t server_id);
/* The same for either flavour; mysqld_options() is that of MariaDB. */
struct mysqld_options mysqld_options_of(enum fsm_flavour flavour, uint32_t server_id);

/* Adds the server's node to the world under 'name' (at most SIM_NAME_SIZE - 1 characters, unique). Dead; start it.
 * 'sim' must outlive it; free it before the world. Never NULL. */
struct mysqld *mysqld_new(struct sim *sim, const char *name, const struct mysqld_options *options);
/* NULL is accepted. Ends its process first, if it lives. */
void mysqld_free(struct mysqld *m);

sim_node mysqld_node(const struct mysqld *m); /* Its node. */
/* The server that lives on 'node'; NULL: none does. */
struct mysqld *mysqld_at(struct sim *sim, sim_node node);

/* --- life (kill, freeze, power: tests/sim/env.h)
 * ---------------------------------------------------------------------- */

/* Boots the dead process on its disk; it listens when recovery is done. The host must be up. */
void mysqld_start(struct mysqld *m);
/* The option file, to be changed while it is down (or for the next boot). */
struct mysqld_options *mysqld_file(struct mysqld *m);
/* Its unit stops it. On SIGTERM waiting commits become local: MariaDB ends their sessions, MySQL answers OK. A paused
 * process gets that signal when it is resumed. */
void mysqld_stop(struct mysqld *m);
/* That has begun, and its process has not ended yet. */
bool mysqld_is_stopping(const struct mysqld *m);
/* Before its first start: it replicates from 'source' (a declaration made by hand, as an operator does), as acker or
 * not, and holds what the source holds; its threads start at boot in spite of skip_slave_start, once. */
void mysqld_set_up_replica(struct mysqld *m, const struct mysqld *source, bool is_acker);
/* Before its first start: it has written one row; it holds what 'source' holds, and has no channel. */
void mysqld_set_up_row(struct mysqld *m, uint64_t write_id);
void mysqld_set_up_copy(struct mysqld *m, const struct mysqld *source);
/* Before its first start: an open master, semi-sync on, once. */
void mysqld_set_up_master(struct mysqld *m, bool is_lossless);

/* --- faults of its own ------------------------------------------------------------------------------------------ */

/* While set, new logins of 'user' (NULL: of all) are answered with error 'code' (1045, 1040, ...); 0 lifts it. */
void mysqld_refuse_logins(struct mysqld *m, const char *user, unsigned code);
bool mysqld_refuses_logins(const struct mysqld *m);
/* The applier stops at the next transaction with this error (1062, 1032, ...) until mysqld_break_applier(m, 0). */
void mysqld_break_applier(struct mysqld *m, unsigned code);
/* While true, nothing is applied: a long transaction or a table lock holds the applier; it runs. */
void mysqld_hold_applier(struct mysqld *m, bool is_held);
bool mysqld_is_applier_held(const struct mysqld *m);
/* Storage: each fsync takes 'extra_us' longer. */
void mysqld_slow_disk(struct mysqld *m, uint32_t extra_us);
bool mysqld_has_slow_disk(const struct mysqld *m);
/* The disk of the binary log stalls, or is full, for so long: commits take their GTIDs and hang. */
void mysqld_hang_log(struct mysqld *m, int64_t for_us, bool is_full);
/* For how long a commit has hung there; 0: none does. */
int64_t mysqld_hung_us(const struct mysqld *m);
/* A person writes here as root, read-only or not: an errant transaction when it is a replica. 'write_id' as in a
 * client's INSERT. Nothing when it does not run. */
void mysqld_write_errant(struct mysqld *m, uint64_t write_id);
/* A person types FLUSH PRIVILEGES. It is logged between two transactions, and interrupts none. */
void mysqld_flush(struct mysqld *m);
/* A person drops stored procedures of Regent; 'which' has a bit for each. */
void mysqld_drop_procedures(struct mysqld *m, uint32_t which);
/* A person switches semi-sync off on a master, or on again: SET GLOBAL rpl_semi_sync_master_enabled. */
void mysqld_set_source_flag(struct mysqld *m, bool on);
/* A person sets the replica flag, and restarts the receiver if it runs (the applier runs on). */
void mysqld_set_replica_flag(struct mysqld *m, bool on);
/* A person promotes a running replica: STOP SLAVE, read_only off. False, and nothing is done, while it applies. */
bool mysqld_promote(struct mysqld *m);
/* The disk of the dead server has lost the last writes of its clients, 'n' at most, although they were fsynced. */
void mysqld_lose_writes(struct mysqld *m, unsigned n);
/* True when it acknowledges transactions that its applier can never reach. */
bool mysqld_acknowledges_behind_tear(const struct mysqld *m);
/* True when it is an open semi-sync master whose binary log a loss of power would shorten. */
bool mysqld_promises_unsynced(const struct mysqld *m);
/* FLUSH BINARY LOGS, and all files but the last 'keep_n' transactions' are purged. */
void mysqld_purge(struct mysqld *m, uint64_t keep_n);
/* Reports to 'source', in the name of 'acker', how far the acker has received its binlog (FACTS.md SS-21). */
void mysqld_acknowledge(struct mysqld *source, const struct mysqld *acker);

/* --- by people, and by its surroundings (mysqld_meddle.c) ------------------------------------------------------- */

/* KILL of all sessions of 'user'; NULL: of all but the clients. */
void mysqld_end_sessions(struct mysqld *m, const char *user);
/* Its name server is silent for so long. A server that resolves names greets no new session until then. */
void mysqld_delay_names(struct mysqld *m, int64_t for_us);
/* replicate_ignore_db, at once and in the option file. */
void mysqld_filter_channels(struct mysqld *m);
/* True when it leaves data out of its binlog, or of what it applies. */
bool mysqld_has_filter(const struct mysqld *m);
/* Another group of managers stores its token; a person drops the table that has it. */
void mysqld_store_token(struct mysqld *m, uint64_t token);
void mysqld_drop_fence(struct mysqld *m);
/* regent.reign loses the rows that it has now; the positions stay. */
void mysqld_drop_reigns(struct mysqld *m);
/* STOP SLAVE, then RESET SLAVE ALL. */
void mysqld_remove_channel(struct mysqld *m);
/* SET GLOBAL read_only = 0, which on MySQL also ends super_read_only. */
void mysqld_open(struct mysqld *m);
void mysqld_allow_more_connections(struct mysqld *m); /* Half as many again as its option file has. */
void mysqld_start_applier(struct mysqld *m, bool with_receiver); /* START REPLICA [SQL_THREAD] */
void mysqld_start_link_appliers(struct mysqld *m); /* The same for the named channels that have met a duplicate key. */

/* --- by its agent (mysqld_copy.c) ------------------------------------------------------------------------------- */

struct mysqld_copy;

/* The committed data of a running server. Never NULL; mysqld_copy_free() accepts NULL. */
struct mysqld_copy *mysqld_copy_new(const struct mysqld *donor);
void mysqld_copy_free(struct mysqld_copy *copy);
/* Kills the server, and gives it that data, without identity and channel. */
void mysqld_take_copy(struct mysqld *m, const struct mysqld_copy *copy);
/* The running server gets a channel from 'source', and starts it. */
void mysqld_follow_copy(struct mysqld *m, const struct mysqld *source);
/* The dead server loses what it has after 'target', unless its engine has committed some of that. */
void mysqld_drop_tail(struct mysqld *m, const char *target);

/* --- for the checkers (true at this instant, at no cost to the server) ------------------------------------- */

enum mysqld_trx_kind { MYSQLD_TRX_WRITE = 1, MYSQLD_TRX_REIGN, MYSQLD_TRX_SCHEMA, MYSQLD_TRX_NO_ROWS };

struct mysqld_trx {
    uint32_t domain, server;
    uint64_t seq;
    uint64_t id;     /* WRITE: the client's number. REIGN: the epoch. */
    uint64_t token;  /* REIGN */
    char cluster[6]; /* REIGN: the beginning of its name. */
    uint8_t kind;
    uint8_t flags;   /* Private. */
};

/* The process lives (paused or not) and read_only is off. */
bool mysqld_is_open(const struct mysqld *m);
/* It is open, and a write begun now would be acknowledged to its client as things stand: semi-sync off, or enough
 * living receivers acknowledge to it (a network that is cut between them does not count: it may heal). */
bool mysqld_can_acknowledge(const struct mysqld *m);
/* Its connections are all taken: error 1040. */
bool mysqld_is_full(const struct mysqld *m);
/* Commits that wait for an acker now. */
unsigned mysqld_waiting_n(const struct mysqld *m);
/* Its commits wait for an ack, or would without a fallback of its own: semi-sync is on. */
bool mysqld_has_source_flag(const struct mysqld *m);
/* The acknowledgements that its commits are set to wait for. */
unsigned mysqld_acks_n(const struct mysqld *m);
/* It lives, and what it receives from 'source' it acknowledges. */
bool mysqld_acknowledges(const struct mysqld *m, sim_node source);
/* True when both ends hold the connection over which 'acker' acknowledges. */
bool mysqld_has_acker(const struct mysqld *source, const struct mysqld *acker);
/* Life or death aside: process lives and listens. */
bool mysqld_is_up(const struct mysqld *m);
/* Transactions of its binlog, oldest first, in all: also purged ones. */
uint64_t mysqld_trx_n(const struct mysqld *m);
/* Number 'i' < mysqld_trx_n(). '*is_visible' (may be NULL): committed in the engine, so that others read it. */
const struct mysqld_trx *mysqld_trx(const struct mysqld *m, uint64_t i, bool *is_visible);
/* True when the engine holds the write: it is visible to readers (of a dead server: what recovery will bring). */
bool mysqld_has_write(const struct mysqld *m, uint64_t write_id);
/* gtid_binlog_pos; gtid_slave_pos; what its relay logs hold beyond (whole transactions; by true knowledge, also when
 * the server itself has forgotten). */
void mysqld_binlog_pos(const struct mysqld *m, struct gtid_pos *pos);
void mysqld_applied_pos(const struct mysqld *m, struct gtid_pos *pos);
void mysqld_received_pos(const struct mysqld *m, struct gtid_pos *pos);
/* Node of the server that its receiver is set to; SIM_WORLD: none. '*is_receiving': the receiver is not stopped. */
sim_node mysqld_source(const struct mysqld *m, bool *is_receiving);
/* The source of a named channel whose threads both work; SIM_WORLD: it has no such channel. */
sim_node mysqld_link_source(const struct mysqld *m);
/* True when a source has refused one of those channels for its position. */
bool mysqld_link_is_refused(const struct mysqld *m);
/* True when the write waits in the relay log of a named channel whose applier runs. */
bool mysqld_link_has_write(const struct mysqld *m, uint64_t write_id);
/* True when one of its named channels acknowledges what it receives. */
bool mysqld_link_acknowledges(const struct mysqld *m);
/* When its receiver last heard anything of its source, or was started; 0: never. */
int64_t mysqld_heard_us(const struct mysqld *m);
bool mysqld_is_connected(const struct mysqld *m);
/* It lives, its receiver is connected to 'source', and its applier runs. */
bool mysqld_follows(const struct mysqld *m, sim_node source);
/* Errno with which the applier stopped; 0: none. */
unsigned mysqld_applier_error(const struct mysqld *m); /* But for one that a FLUSH has caused. */
bool mysqld_changes_no_row(const struct mysqld *m, const struct gtid_domain *gtid);
/* It can say how far it has received: it has forgotten after a restart, and its relay log is not empty. */
bool mysqld_knows_received(const struct mysqld *m);
/* It has written nothing of its own since it follows, what it received is executed or will be, 'source' has all that it
 * has, and has not purged what it lacks. */
bool mysqld_can_follow(const struct mysqld *m, const struct mysqld *source);
/* It lacks a transaction that is in no binary log of 'source' any more. */
bool mysqld_needs_purged(const struct mysqld *m, const struct mysqld *source);
/* It has executed all that 'other' holds, or will: its applier continues. */
bool mysqld_has_all(const struct mysqld *m, const struct mysqld *other);
/* The rows of its last transaction are undone, and its binlog and positions are still to be reset. */
bool mysqld_has_undone_tail(const struct mysqld *m);
/* When it was started, seconds since 1970 by its own clock: its incarnation, as it reports it. */
uint64_t mysqld_started_s(const struct mysqld *m);
/* The same by the time of the simulator, which never jumps. */
int64_t mysqld_started_at_us(const struct mysqld *m);
/* Its binlog or its relay log has the transaction, visible or not. */
bool mysqld_holds(const struct mysqld *m, const struct mysqld_trx *trx);
/* The i-th transaction that it has received and not executed; NULL: there are no more. */
const struct mysqld_trx *mysqld_pending_trx(const struct mysqld *m, uint64_t i);
/* True when the position, as text of the server's flavour, contains the transaction. */
bool mysqld_is_within(const struct mysqld *m, const char *position, const struct mysqld_trx *trx);
/* Stored in regent.fence; identity is "" before it is enrolled. */
struct mysqld_fence {
    char identity[FSM_NAME_SIZE];
    uint64_t token, term, epoch;
};
const struct mysqld_fence *mysqld_fence(const struct mysqld *m);

/* Called when a statement of Regent's control account has changed the server (read_only, threads, channel, flags, fence
 * row), after the change: for S3. 'token' and 'term' are those that the guard before it was asked for. */
typedef void mysqld_changed_fn(void *arg, struct mysqld *m, uint64_t token, uint64_t term);
void mysqld_on_change(struct mysqld *m, mysqld_changed_fn *fn, void *arg);
/* Called when a client's write is answered with OK. FALSE: no acker had it and semi-sync was on (KILL QUERY, semi-sync
 * switched off, ...). OF_KILLED: the same, of a group whose leader's session was killed (FACTS.md SS-6, a limit).
 * AT_END: the same, from a MySQL that got SIGTERM. */
enum mysqld_ok { MYSQLD_OK, MYSQLD_OK_OF_KILLED, MYSQLD_OK_AT_END, MYSQLD_OK_FALSE };
typedef void mysqld_ok_fn(void *arg, struct mysqld *m, const struct mysqld_trx *trx, enum mysqld_ok ok);
void mysqld_on_ok(struct mysqld *m, mysqld_ok_fn *fn, void *arg);
/* When the transaction that such a call names was written to the binary log. */
int64_t mysqld_logged_us(const struct mysqld_trx *trx);
/* Called for each received and not executed transaction, before a statement (CHANGE, START, RESET) throws it away with
 * the relay log: for S5. */
typedef void mysqld_dropped_fn(void *arg, struct mysqld *m, const struct mysqld_trx *trx);
void mysqld_on_drop(struct mysqld *m, mysqld_dropped_fn *fn, void *arg);
/* The same for a transaction at the end of the binary log that Regent undoes. */
void mysqld_on_undo(struct mysqld *m, mysqld_dropped_fn *fn, void *arg);
/* The same for a transaction that Regent's control account is about to log. */
void mysqld_on_log(struct mysqld *m, mysqld_dropped_fn *fn, void *arg);

#endif
