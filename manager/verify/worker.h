/* The worker of a verification: a child process of the leader that compares and repairs (docs/operate/verify.md).
 *
 * It is regentd itself, started with WORKER_ARGUMENT. It may block and take memory, and the leader ends all its
 * sessions at once by killing it. Both write one JSON object a line, over the worker's standard input:
 *
 *   leader  {id, flavour, table, remedy, by_operator, hindrance, control, led_ms,
 *            servers: [{cluster, name, address, identity, probe, problem, differs, differs_in}]}
 *                                     the order; the master comes first, a password is a list of bytes
 *   worker  {progress}
 *   worker  {ask, cluster, repairs}   before it waits longer for that server, or changes it
 *   leader  {problem, token, term}    once no plan runs
 *   worker  {state, text, report, marks: [{server, differs, table, needs_rebuild}]}
 *                                     with the state "running" before a repair; else its last line
 *   leader  {}                        when that is committed
 *
 * The order for a check of one server in doubt (fsm/doubt.h) has {check, copy, undo, cut_job, replication} in place of
 * the first five keys but the flavour, and that server comes last. Its result is {outcome, text, table}.
 *
 * That for the proof of a backup is a check of all tables, with {proof}.
 *
 * That for a channel has the masters of its two clusters, and {id, table, channel, reader, origins}; run.h says what
 * the last two mean.
 *
 * A second socket leads to the agents: frames.h. */
#ifndef REGENT_MANAGER_VERIFY_WORKER_H
#define REGENT_MANAGER_VERIFY_WORKER_H

#define WORKER_ARGUMENT "--verification-worker"

/* What the cluster at the end of a channel is to the one at its start. */
enum reader_kind {
    READER_NONE,    /* No channel is verified. */
    READER_STANDBY, /* It takes no writes. */
    READER_ONE_WAY, /* It keeps its writes to itself. */
    READER_MUTUAL,  /* Each gets all that the other has. */
};

enum { WORKER_LINE_SIZE = 64 << 10 };

/* The whole life of the process. */
[[noreturn]] void worker_main(void);

#endif
