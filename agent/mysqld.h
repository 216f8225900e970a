/* The process of mysqld: finds, starts and ends it, through systemd or directly. It never ends with the agent. */
#ifndef REGENT_AGENT_MYSQLD_H
#define REGENT_AGENT_MYSQLD_H

#include "agent/site.h"

/* A process. Its start time tells it from a later one with the same id. */
struct mysqld {
    pid_t pid; /* 0: none; -1: systemd is about to start one. */
    uint64_t started;
};

/* Also finds one that was started by hand, once it has its socket. */
struct mysqld mysqld_find(const struct site *site);
/* True while that process runs. Cheap. */
bool mysqld_runs(struct mysqld process);

enum { MYSQLD_BOOT_SIZE = 128 };
/* A text that changes with each boot of its host, or of its container. */
void mysqld_name_boot(char to[MYSQLD_BOOT_SIZE]);

/* Starts it unless it runs, and waits until it answers or has ended: a crash recovery may take hours. */
int mysqld_start(const struct site *site, struct err *e) MUST_CHECK;
/* A clean shutdown; SIGKILL while commits wait for an acker, since MySQL would answer them with OK. For that
 * reason a writable MySQL is made read-only first, and is killed if that fails. */
int mysqld_stop(const struct site *site, struct err *e) MUST_CHECK;
/* For the ExecStop of a unit that ends mysqld by SIGKILL: a clean shutdown of a read-only server on which no commit
 * waits. Any other is left running, and 'e' says why. */
int mysqld_stop_if_closed(const struct site *site, struct err *e) MUST_CHECK;
/* SIGKILL, and waits for its end. */
int mysqld_kill(const struct site *site, struct err *e) MUST_CHECK;

/* Another mysqld of this host, which also outlives the agent. Only 'pid_file' tells which process it is. Its output
 * goes to 'log'. As mysqld_start() and mysqld_kill(). */
int mysqld_start_other(const struct tool *t, const char *pid_file, const struct db_endpoint *login, int log,
                       struct err *e) MUST_CHECK;
int mysqld_kill_other(const char *pid_file, struct err *e) MUST_CHECK;

/* True when systemd would refuse to start it. */
bool mysqld_is_masked(const struct site *site);
/* Reads the kill and restart settings of its unit into '*g'. */
void mysqld_check_unit(const struct site *site, struct host_gauges *g);

#endif
