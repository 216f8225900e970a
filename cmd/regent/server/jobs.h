/* Shared by the commands that give jobs to agents: run_job.c and run_script.c. */
#ifndef REGENT_CMD_JOBS_H
#define REGENT_CMD_JOBS_H

#include "cmd/regent/run.h"
#include "fsm/job.h"

/* One server, and the connection by which it is asked about. */
struct target {
    const struct cli *cli;
    struct asker asker;
    char cluster[FSM_NAME_SIZE];
    char server[FSM_NAME_SIZE];
    bool is_quiet; /* No steps and no result go to stdout. */
    json_t *status; /* Of its cluster, after target_read(). */
};

/* False after an error on stderr. Else target_close(). */
bool target_open(struct target *t, const struct cli *cli, const char *cluster, const char *server);
void target_close(struct target *t);

/* Reads the status again. Fails, with an error on stderr, unless cluster and server exist. */
enum client_code target_read(struct target *t);
/* Parts of that status; borrowed. NULL: there is no such server. */
json_t *target_cluster(const struct target *t);
json_t *target_server(const struct target *t, const char *name);

/* Begins the job, and follows it to its end. */
enum client_code target_run(struct target *t, const struct fsm_cmd_job *job);

/* As question_ask(), before target_stop(). Only about a master there is a question. */
enum client_code target_ask_to_stop(struct target *t, bool restarts);
/* The server gives up its duties, as by `maintenance on`, and then gets the job STOP or PAUSE. */
enum client_code target_stop(struct target *t, enum fsm_job_kind kind);
/* Starts mysqld; then ends a maintenance that target_stop() began, and waits until the server is back. */
enum client_code target_start(struct target *t);
/* The second half of that. 'is_forced': also for a server that is not in maintenance, but was stopped by hand. */
enum client_code target_resume(struct target *t, bool is_forced);

/* Runs another command, whose stdout goes to stderr. */
enum client_code run_aside(command_fn *run, const struct cli *cli);

#endif
