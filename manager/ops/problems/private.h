/* What the finders of problems share. Private to this folder.
 *
 * Beside the problem, a finder may write a 'detail': the full account, with positions and all ways out. That is the
 * "text" of a cluster and the "reason" of a server. Where it writes none, the problem itself takes its place. */
#ifndef REGENT_MANAGER_OPS_PROBLEMS_PRIVATE_H
#define REGENT_MANAGER_OPS_PROBLEMS_PRIVATE_H

#include "fsm/site.h"
#include "manager/ops/problems/problem.h"

/* problem.c. Texts are whole sentences, and are marked when they are cut. */
void problem_clear(struct problem *p, const char *subject);
/* Replaces all but the subject. */
void problem_is(struct problem *p, enum problem_code code, const char *format, ...) REGENT_PRINTF(3, 4);
void problem_doing(struct problem *p, const char *format, ...) REGENT_PRINTF(2, 3);
/* Replaces the step, and drops its command. */
void problem_next(struct problem *p, const char *format, ...) REGENT_PRINTF(2, 3);
/* The step is `regent OPERATION CLUSTER`; or that with the subject behind it. */
void problem_offer(struct problem *p, const char *operation, const struct fsm_cluster *cluster);
void problem_offer_on_subject(struct problem *p, const char *operation, const struct fsm_cluster *cluster);
/* The step for a paused cluster: 'next' and `regent cluster resume`; in maintenance, which refuses that, its end. */
void problem_advise_resume(struct problem *p, const char *next, const struct fsm_cluster *cluster);
/* The step is to read `regent explain`. */
void problem_refer(struct problem *p, const char *next, const struct fsm_cluster *cluster);
/* For a finding of the planner, whose sentence mostly includes its repair. So the step only points to that. */
#define STEP_IS_IN_FINDING "Take the step named above. If none is named, follow the runbook."
void problem_quote(struct problem *p, enum problem_code code, const char *finding);

/* Where an operator may run a logged statement. */
static inline const char *place_for_writes(const struct fsm_cluster *cluster)
{
    return fsm_site_is_standby(cluster) ? "the master of the primary site" : "the master";
}

static inline const char *name_of(const struct fsm_cluster *cluster, uint8_t server)
{
    return server < cluster->servers_n ? cluster->servers[server].name : "none";
}

/* observed.c */
const struct view_observation *observed_best(const struct view *view, uint8_t server);
/* True when some manager got an answer from the master; unknown counts as yes. */
bool observed_master_answers(const struct report_cluster *c);
bool observed_master_is_writable(const struct report_cluster *c);
bool observed_is(const struct report_cluster *c, enum diagnosis_row row);
bool observed_has_agent(const struct report_cluster *c, uint8_t server);
/* NULL: none runs. */
const struct fsm_plan *observed_running_plan(const struct report_cluster *c);
/* The youngest plan of the cluster, when it failed; else NULL. Its reason says why nothing more happens. */
const struct fsm_plan *observed_failed_plan(const struct report_cluster *c);
/* The cluster's newest event of that kind since the server last answered, whose field 'name' is 'value'; or NULL. */
const struct fsm_event *observed_since_failure(const struct report_cluster *c, uint8_t server, const char *kind,
                                               const char *name, const char *value);
/* False: this manager hears neither the agents nor the other managers. */
bool observed_by_leader(const struct report_cluster *c);

/* Each of these returns the health of the server. 'detail' is empty at the call. */
const char *problem_of_server(const struct report_cluster *c, uint8_t server, struct problem *p, struct text *detail);
const char *problem_of_unread(const struct report_cluster *c, uint8_t server, struct problem *p, struct text *detail);
const char *problem_of_threads(const struct report_cluster *c, uint8_t server, struct problem *p, struct text *detail);
const char *problem_of_replica(const struct report_cluster *c, uint8_t server, struct problem *p, struct text *detail);
/* NULL: it is neither quarantined nor about to be. */
const char *problem_of_quarantine(const struct report_cluster *c, uint8_t server, struct problem *p,
                                  struct text *detail);
/* False: it is not in offline_mode. */
bool problem_of_offline(const struct report_cluster *c, uint8_t server, struct problem *p);

/* What Regent does about a server that does not answer, and the step. 'then': what it does once that runs. */
void problem_advise_start(const struct report_cluster *c, uint8_t server, const char *then, struct problem *p);
void problem_advise_rebuild(const struct report_cluster *c, uint8_t server, struct problem *p);
/* False: it is no replica that has stopped under a healthy master of a newer series, and 'p' is unchanged. */
bool problem_advise_upgrade(const struct report_cluster *c, uint8_t server, struct problem *p);

/* master.c. What keeps the cluster from taking writes, or from being managed. REPORT_OK: nothing. */
enum report_state problem_of_master(const struct report_cluster *c, struct problem *p, struct text *detail);
/* Appends ": " and a few words on why no failover is possible; nothing if only `regent explain` can tell. */
void problem_add_failover_obstacle(const struct report_cluster *c, struct text *t);
/* fork.c. False: the cluster is no standby site that waits for its check, or for a copy. */
bool problem_of_fork(const struct report_cluster *c, struct problem *p, struct text *detail);
/* restore.c */
void problem_of_restore(const struct report_cluster *c, struct problem *p, struct text *detail);
void problem_of_abandoned(const struct report_cluster *c, uint8_t server, struct problem *p);
/* Completes the problem of a server that is quarantined with a fork of its own. */
void problem_of_latecomer(const struct report_cluster *c, uint8_t server, struct problem *p);
/* commits.c. False: the binary log of the master has not failed. */
bool problem_of_binlog(const struct report_cluster *c, struct problem *p);
void problem_of_stall(const struct report_cluster *c, struct problem *p, struct text *detail);
void problem_of_hung_commits(const struct report_cluster *c, struct problem *p, struct text *detail);

/* standby.c. No client waits for a standby site: this turns the problem of its master into a warning. */
void problem_of_head(const struct report_cluster *c, struct problem *p);
/* False: it is not catching up to become the primary site. */
bool problem_of_new_primary(const struct report_cluster *c, struct problem *p);
/* True when one of them explains why its channel does not work. */
bool problems_of_standby(const struct problem_search *search, const struct report_cluster *c);

/* watched.c. In place of problem_of_master(). */
enum report_state problem_of_watched_master(const struct report_cluster *c, struct problem *p);
/* Takes out of a server's problem what holds only for a managed cluster. */
void problem_leave_to_others(const struct report_cluster *c, uint8_t server, struct problem *p);
/* True for a replica whose sources lead back to itself, and not to the master. */
bool problem_of_circle(const struct report_cluster *c, uint8_t server, struct problem *p, struct text *detail);
/* That it is only watched. */
void problem_of_watch(const struct report_cluster *c, struct problem *p);

/* brakes.c */
void problem_of_pause(const struct report_cluster *c, struct problem *p);
void problem_of_option_files(const struct fsm_cluster *cluster, struct problem *p);
void problem_of_brake(const struct report_cluster *c, struct problem *p);
/* For a master that has failed. False: no brake holds its failover back. */
bool problem_advise_braked(const struct report_cluster *c, struct problem *p);

/* degraded.c. What makes a cluster degraded, apart from its servers. */
void problems_of_degraded(const struct problem_search *search, const struct report_cluster *c);
/* False: the diagnosis has nothing against the master. */
bool problem_of_suspect(const struct report_cluster *c, struct problem *p);
/* warnings.c. What leaves the state of a cluster, or the health of a server, as it is. */
void problems_of_alarm_hooks(const struct problem_search *s, const struct answer_world *w);
void problems_of_warnings(const struct problem_search *search, const struct report_cluster *c);
void problems_of_disk(const struct problem_search *search, const struct report_cluster *c, uint8_t server);
void problems_of_lag(const struct problem_search *search, const struct report_cluster *c, uint8_t server);
void problems_of_options(const struct problem_search *search, const struct report_cluster *c, uint8_t server);
/* certificate.c. Likewise. 'not_after_s' is 0 without TLS. */
void problems_of_manager_certificate(const struct problem_search *search, const char *manager, int64_t not_after_s,
                                     struct wall now);
void problems_of_agent_certificate(const struct problem_search *search, const struct report_cluster *c, uint8_t server);
/* roll.c. Likewise. */
void problems_of_roll(const struct problem_search *search, const struct report_cluster *c);
/* backups.c. Likewise. */
void problems_of_backups(const struct problem_search *search, const struct report_cluster *c);

#endif
