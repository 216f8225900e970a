/* Shared by the parts of the agent's loop: agent.c, and the files that are named below. */
#ifndef REGENT_AGENT_AGENT_PRIVATE_H
#define REGENT_AGENT_AGENT_PRIVATE_H

#include "agent/backups/archiver.h"
#include "agent/line.h"
#include "agent/mysqld.h"
#include "agent/reject.h"
#include "agent/task.h"
#include "agent/vip.h"
#include "proto/search.h"

enum { AGENT_TICK_MS = 20, AGENT_REPORTS_KEPT = 64, AGENT_READERS_MAX = 16 };

/* The commits of a master, at the last look without a leader. */
struct vip_look {
    uint64_t waiting_n, acknowledged_n;
    unsigned stalled_n; /* Looks in a row that found none acknowledged. */
};

/* Between the loop and the holder of the lease, while both run. */
struct lease_shared {
    _Atomic uint64_t wanted; /* The token that the last order has named. */
    _Atomic uint64_t token;  /* That the kernel enforces. */
    _Atomic bool is_leaving; /* Set by a loop that ends; cleared by the holder after one more round. */
    char problem[FSM_TEXT_SIZE];
};

struct lease_processes {
    bool is_used, confirms;
    pid_t holder, confirmer;
    struct mono start_at;
    struct err error;
};

struct options_watch {
    struct json_t *kept;  /* options/kept.h */
    struct mysqld mysqld; /* That the report is about. */
    struct host_options_order order; /* That the updater works on. */
    pid_t updater, comparer;
    struct mono compare_at, retry_at;
};

/* Memory that the agent's processes share. The loop reads a part when the process that fills it has ended; only the
 * progress earlier. */
struct shared {
    struct task_result result, answer;
    struct host_options options;
    struct host_answer wanted; /* Of compare_wanted(). */
    char page[SEARCH_PAGE_MAX];
    struct host_gauges gauges;
    struct host_positions positions;
    struct vip_look vip_look;
    struct lease_shared lease;
};

struct agent {
    const struct agent_config *config;
    struct tls *tls;
    struct site site;
    struct shared *shared;
    struct host_report report;
    bool has_news; /* A report is due now. */
    /* leader.c */
    struct line line;
    unsigned next_manager;
    char leader[FSM_ADDRESS_SIZE]; /* To try next; empty: the next manager. */
    char dialled[FSM_ADDRESS_SIZE];
    bool is_led;                   /* The manager on the line has sent an order. */
    struct mono dial_at, heard_at, complained_at;
    uint64_t number; /* Of the last report. */
    struct mono sent_at[AGENT_REPORTS_KEPT];
    /* lease.c */
    struct lease_processes lease;
    /* orders.c */
    struct host_order order; /* The last one, without its password. */
    pid_t worker;
    struct err store_error; /* Of the last write of STATE_DIR/job. */
    bool is_placed; /* The option file is that of the order's role. */
    struct mono place_at; /* It is not written before. */
    struct err place_error;
    /* options/options.c */
    struct options_watch options;
    /* question.c */
    uint64_t question; /* The last one that was taken. */
    pid_t answerer;
    /* readers.c */
    pid_t readers[AGENT_READERS_MAX];
    /* search.c */
    uint64_t search; /* The leader's number for the last one. */
    pid_t searcher;
    /* traffic.c */
    struct vip vip;
    enum traffic_answer writes; /* As last acted on. */
    struct mono vip_at, vip_until;
    unsigned vip_renewals_n;
    struct err vip_error;
    pid_t keeper;
    struct reject reject;
    struct archiver archiver;
    /* watch.c */
    struct mysqld mysqld;
    struct mono find_at, site_at, package_at, disk_at, files_at, positions_at, programs_at, gauging_since;
    struct mono positioner_since, positions_read_at; /* When the running reading began, and the reported one. */
    int64_t package_changed_at_ns; /* Its value when dpkg was last asked. */
    pid_t gauger, positioner;
    bool is_gauging_files;
    pid_t limiter; /* Puts lifted limits back; never beside a worker. */
    struct mono limits_at;
};

/* agent.c: forks a process that ends with the agent, and leads its own process group. As fork(). */
pid_t agent_fork(struct agent *a);

/* leader.c: one turn of the loop; waits up to AGENT_TICK_MS. */
void leader_run(struct agent *a);

/* lease.c */
int lease_load(struct agent *a, struct err *e) MUST_CHECK;
void lease_take(struct agent *a, const struct host_order *order);
void lease_run(struct agent *a);              /* Once in a turn. */
void lease_stop(struct agent *a);             /* Waits for a last renewal, or for the lease to be lifted. */
bool lease_ended(struct agent *a, pid_t pid); /* True when that process was one of its own. */
/* The greatest token of a lease that is not confirmed any more. */
int lease_read_ended(const struct agent_config *config, uint64_t *ended, struct err *e) MUST_CHECK;

/* lease_holder.c: the whole life of that process. */
[[noreturn]] void lease_hold(struct agent *a);

/* lease_confirm.c: likewise, with its listening socket. */
[[noreturn]] void lease_confirm_serve(struct agent *a, int port);
/* Asks the confirmers one after the other, until one does not agree; then 'e' says why. Returns how many did. */
uint32_t lease_confirm_ask(struct agent *a, const struct host_lease *lease, int64_t patience_ms, struct err *e);

/* orders.c */
int orders_load(struct agent *a, struct err *e) MUST_CHECK;
void orders_take(struct agent *a, const struct host_order *order);
void orders_ended(struct agent *a, int status); /* The worker has ended. */
void orders_cancel(struct agent *a);
/* True while STATE_DIR/job cannot be written, so that every job would fail. Each call tries it again. */
bool orders_have_problem(struct agent *a, char why[FSM_TEXT_SIZE]);

/* options/options.c */
void options_load(struct agent *a); /* Again after each job: a start may have taken options back. */
void options_take(struct agent *a, const struct host_order *order);
void options_run(struct agent *a); /* Once in a turn. */
bool options_ended(struct agent *a, pid_t pid, int status); /* True when that process was one of its own. */

/* question.c */
void question_take(struct agent *a, const struct host_order *order);
void question_ended(struct agent *a, int status);

/* readers.c */
void readers_start(struct agent *a, const struct frame_header *call);
bool readers_ended(struct agent *a, pid_t pid); /* True when that process was one of its own. */

/* search.c */
void search_start(struct agent *a, const struct frame_header *call, const void *body);
void search_ended(struct agent *a, int status);

/* traffic.c: once in a turn. */
void traffic_run(struct agent *a);

/* watch.c */
void watch_run(struct agent *a);
void watch_ended(struct agent *a, pid_t pid, int status); /* Any other process has ended. */
/* Reads all again, because a job may have changed it. */
void watch_refresh(struct agent *a);

#endif
