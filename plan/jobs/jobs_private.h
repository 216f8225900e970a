/* Shared by the files about jobs. PURE. Private to plan/. */
#ifndef REGENT_PLAN_JOBS_JOBS_PRIVATE_H
#define REGENT_PLAN_JOBS_JOBS_PRIVATE_H

#include "fsm/site_copy.h"
#include "plan/jobs.h"
#include "plan/restore.h"
#include "plan/rules/work.h"

/* Clears 'update', and diagnoses the cluster. */
struct work jobs_work(const struct plan_input *input, struct plan_update *update);

/* The report of the server's agent while that is connected, and fit for jobs; else NULL. */
const struct host_report *jobs_agent(const struct work *w, uint8_t server);
/* Why a connected agent gets no jobs: a static text, or NULL. */
const char *jobs_agent_problem(const struct work *w, uint8_t server);

/* True when its agent has had a later order from managers that were then lost, and `regent recover` lacks that. */
bool jobs_agent_is_ahead(const struct work *w, uint8_t server);

/* True when no job begins there by itself. */
bool jobs_is_left_alone(const struct fsm_cluster *cluster, const struct fsm_server *s, const struct host_report *r);

/* True when its agent has been missing for longer than a restart takes. */
bool jobs_is_away(const struct work *w, uint8_t server);

/* The agent of the donor that a job names; NULL: there is none. */
const struct host_view *jobs_donor_host(const struct plan_input *input, const char *peer_site, const char *peer);

/* Milliseconds since 'time', by the leader's wall clock. A time in the future counts as long ago. */
int64_t jobs_since_ms(const struct work *w, struct wall time);

/* How many starts in a row have just failed. The record stays when an operator then starts the server. */
uint32_t jobs_count_failed_starts(const struct work *w, uint8_t server);

/* True while a command may still wait for the result of the server's last job, which the next one would replace. */
bool jobs_may_be_watched(const struct work *w, uint8_t server);

/* Proposes 'act' on the job of 'server'. */
struct fsm_cmd_job *jobs_propose(struct work *w, uint8_t server, enum fsm_job_act act);

/* The failover that replaced 'server', when no client can have received OK for what only that server has; else NULL. */
const struct fsm_plan *jobs_find_lossless_end(const struct work *w, uint8_t server);

/* --- jobs_backup.c --- */

/* The best server for a backup, which may have another job; FSM_SERVER_NONE: none can take one. */
uint8_t backup_choose(const struct work *w);
/* Why 'server', which has an agent, cannot take a backup of that name: a static text, or NULL. */
const char *backup_judge(const struct work *w, uint8_t server, const char *name);
extern const char backup_lacks_server[], backup_lacks_archive[];
/* Proposes the backup that is due, if any. */
void backup_begin(struct work *w);

/* --- jobs_beside.c --- */

/* Why the agent of 'server' cannot begin that job, and why it has to give it up: a static text, or NULL. */
const char *beside_judge(const struct work *w, uint8_t server, struct fsm_cmd_job *job);
const char *beside_find_obstacle(const struct work *w, uint8_t server);

/* --- jobs_rebuild.c --- */

/* Why 'server' needs new data: a static text, or NULL. Adds JOB_KEEPS_OLD to '*flags' where that is due. */
const char *rebuild_find_cause(const struct work *w, uint8_t server, uint32_t *flags);
/* True when Regent has never managed the data on its host. */
static inline bool rebuild_is_stranger(const struct fsm_server *s)
{
    return s->identity[0] == '\0' && s->server_id == 0 && (s->job.token == 0 || s->job.kind == JOB_BESIDE);
}

/* Why the leader does not begin that rebuild by itself: a static text, or NULL. */
const char *rebuild_find_hindrance(const struct work *w, uint8_t server);
/* The MEMORY table at whose rows its applier has stopped, or NULL. */
const char *rebuild_find_memory_table(const struct work *w, uint8_t server);
/* Fills in donor, server_id and delay. Returns why it cannot begin now: a static text, or NULL. */
const char *rebuild_prepare(const struct work *w, uint8_t server, struct fsm_cmd_job *job);
extern const char rebuild_lacks_master[]; /* One of its results. */
/* True when it proposed a rebuild, or the retry of one. */
bool rebuild_begin(struct work *w, uint8_t server);
/* For a running rebuild: why its donor must be released; NULL: it need not. */
const char *rebuild_find_donor_problem(const struct work *w, uint8_t server);
/* Called when the agent has done the step. */
void rebuild_advance(struct work *w, uint8_t server);

/* Why a copy cannot be taken from 'server': a static text, or NULL. */
const char *rebuild_source_problem(const struct work *w, uint8_t server);
/* True when a server of the primary site has not yet executed all that other sites wrote while they were primary. */
bool rebuild_lacks_former_sites(const struct work *w, uint8_t donor);

/* True when 'server' could not start on the files of 'donor'. Both have an agent. */
bool rebuild_needs_dump(const struct work *w, uint8_t donor, uint8_t server);
/* The one that it has had, else a free one. */
uint32_t rebuild_choose_server_id(const struct work *w, uint8_t server);

/* --- jobs_restore.c --- */

/* True when its agent would stop and rebuild it now. */
bool restore_takes_part(const struct work *w, uint8_t server);
/* For any other server, why the restored master must not open beside it: a static text, or NULL. */
const char *restore_fence_problem(const struct work *w, uint8_t server, bool assumes_down);
/* So many replicas get their copy before the restored master opens. */
unsigned restore_count_needed_copies(const struct fsm_cluster *cluster);
/* The delay with which it has replicated. */
uint32_t restore_find_delay_s(const struct work *w, uint8_t server);
/* Stops a server with abandoned data. True while it is to get no other job. */
bool restore_stop(struct work *w, uint8_t server);
/* As rebuild_prepare(), while the cluster is being restored. */
const char *restore_prepare_copy(const struct work *w, uint8_t server, struct fsm_cmd_job *job);
/* As rebuild_advance(). False for a step that is no part of a restore. */
bool restore_advance(struct work *w, uint8_t server);

/* --- jobs_restore_operator.c --- */

/* True when an operator's request is about the whole cluster. restore_judge() then stands in for jobs_judge(). */
bool restore_is_meant(const struct work *w, const struct fsm_cmd_job *job);
enum fsm_code restore_judge(struct work *w, bool anyway, struct fsm_cmd_job *job);
/* False: 'why' names what is in the way of a restore on 'master', and what to do. */
bool restore_is_possible(const struct work *w, uint8_t master, uint32_t flags, struct text *why);

/* --- jobs_prove.c --- */

/* Why a proof has to make room for a job that 'server' needs: a static text, or NULL. */
const char *prove_find_obstacle(const struct work *w, uint8_t server);
/* FSM_SERVER_NONE: no replica is fit. The one that it returns may have a job. */
uint8_t prove_choose_server(const struct work *w);
/* Why there is none: a static text. */
const char *prove_lacks_server(const struct work *w);
/* For a server without a job: proposes the scheduled proof, if that is due and belongs there. */
void prove_begin(struct work *w, uint8_t server);

/* --- jobs_site.c --- */

/* True when a rebuild of 'server' is part of one of its whole standby site. The next two are only for such a server. */
bool site_copy_is_for(const struct work *w, uint8_t server);
const char *site_copy_find_cause(const struct work *w, uint8_t server);
/* Fills in the donor. Returns as rebuild_prepare(). */
const char *site_copy_prepare(const struct work *w, uint8_t server, struct fsm_cmd_job *job);
/* True when the data of the head may be taken away now. */
bool site_copy_may_swap(const struct work *w);

#endif
