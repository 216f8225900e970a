/* Shared by the parts of the agent's loop: agent.c, leader.c, orders.c, traffic.c and watch.c. */
#ifndef REGENT_AGENT_AGENT_PRIVATE_H
#define REGENT_AGENT_AGENT_PRIVATE_H

#include "agent/line.h"
#include "agent/mysqld.h"
#include "agent/reject.h"
#include "agent/task.h"
#include "agent/vip.h"

enum { AGENT_TICK_MS = 20, AGENT_REPORTS_KEPT = 64 };

/* The commits of a master, at the last look without a leader. */
struct vip_look {
    uint64_t waiting_n, acknowledged_n;
    unsigned stalled_n; /* Looks in a row that found none acknowledged. */
};

/* Memory that the agent's processes share. The loop reads a part when the process that fills it has ended; only the
 * progress earlier. */
struct shared {
    struct task_result result;
    struct host_gauges gauges;
    struct host_positions positions;
    struct vip_look vip_look;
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
    bool is_led;                   /* The manager on the line has sent an order. */
    struct mono dial_at, heard_at, complained_at;
    uint64_t number; /* Of the last report. */
    struct mono sent_at[AGENT_REPORTS_KEPT];
    /* orders.c */
    struct host_order order; /* The last one, without its password. */
    pid_t worker;
    bool is_placed; /* The option file is that of the order's role. */
    struct err place_error;
    /* traffic.c */
    struct vip vip;
    enum traffic_answer writes; /* As last acted on. */
    struct mono vip_at, vip_until;
    unsigned vip_renewals_n;
    struct err vip_error;
    pid_t keeper;
    struct reject reject;
    /* watch.c */
    struct mysqld mysqld;
    struct mono find_at, site_at, disk_at, files_at, positions_at, gauging_since;
    pid_t gauger, positioner;
    bool is_gauging_files;
};

/* agent.c: forks a process that ends with the agent, and leads its own process group. As fork(). */
pid_t agent_fork(struct agent *a);

/* leader.c: one turn of the loop; waits up to AGENT_TICK_MS. */
void leader_run(struct agent *a);

/* orders.c */
int orders_load(struct agent *a, struct err *e) MUST_CHECK;
void orders_take(struct agent *a, const struct host_order *order);
void orders_ended(struct agent *a, int status); /* The worker has ended. */
void orders_cancel(struct agent *a);

/* traffic.c: once in a turn. */
void traffic_run(struct agent *a);

/* watch.c */
void watch_run(struct agent *a);
void watch_ended(struct agent *a, pid_t pid, int status); /* Any other process has ended. */
/* Reads all again, because a job may have changed it. */
void watch_refresh(struct agent *a);

#endif
