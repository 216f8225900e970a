/* Archiving, in the agent that the leader has chosen for it (docs/internals/archiver.md).
 *
 * The loop runs two processes, so that a store that hangs stops nothing else, and retention delays no segment. Each
 * answers the messages that it gets on a socket. */
#ifndef REGENT_AGENT_BACKUPS_ARCHIVER_H
#define REGENT_AGENT_BACKUPS_ARCHIVER_H

#include "agent/site.h"
#include "archive/summary.h"

/* From the process that writes segments. */
struct archiver_status {
    char timeline[ARCHIVE_TIMELINE_SIZE]; /* Its own; empty: it has none. */
    struct wall until;
    uint64_t branches_n, lacks; /* As in host_archiver. */
    int64_t patience_ms;        /* Its present step may take so much longer than a small write. */
    bool has_tried;             /* Since its last answer. Else the next says nothing. */
    char problem[FSM_TEXT_SIZE];
};

/* To the process that reads the catalogue. */
struct archiver_question {
    uint32_t keep_s; /* 0: nothing is to be deleted. */
    bool is_mariadb; /* The server that is installed now: the process may outlive an upgrade. */
    unsigned release;
    struct wall now; /* For retention. */
};

/* From that process. */
struct archiver_summary {
    char timeline[ARCHIVE_TIMELINE_SIZE]; /* The newest, */
    uint64_t history_id, branches_n;      /* and its place in a cluster's history. */
    struct host_archive archive;
};

struct archiver_process {
    pid_t pid; /* 0: none. */
    int socket;
    struct mono asked_at; /* Of the oldest message without an answer. */
};

struct archiver {
    char store[FSM_PATH_SIZE]; /* Empty: this agent does not archive. */
    struct archiver_process writer, reader;
    struct archiver_status status;
    struct archiver_summary summary;
    bool is_summary_stale; /* The store may have changed since it was asked for. */
    uint32_t keep_s;       /* This and the next three: of the last order. */
    uint64_t job_token, history_id, branches_n;
    struct mono began_at, ordered_at, summary_at, failed_at;
    struct archive_clock clock; /* It outlasts the processes. */
    unsigned doublings_n;
    char problem[FSM_TEXT_SIZE];
};

struct agent;

/* archiver.c, in the loop. */
int archiver_take(struct agent *a, const void *order, size_t size, struct err *e) MUST_CHECK;
void archiver_stop(struct agent *a);
void archiver_run(struct agent *a); /* Once in a turn. */
void archiver_ended(struct agent *a, pid_t pid); /* Any process has ended. */

/* The whole lives of the processes. The first gets encoded orders; the second questions. */
[[noreturn]] void archiver_write(const struct site *site, const char *store, int socket);
[[noreturn]] void archiver_read(const struct site *site, const char *store, int socket);

#endif
