/* Diagnosis: from evidence to verdict. PURE. The table of docs/internals/design.md, one row a rule, one test a row. */
#ifndef REGENT_PLAN_DIAGNOSE_H
#define REGENT_PLAN_DIAGNOSE_H

#include "lib/base/text.h"
#include "model/view.h"

/* A master is gone when a majority of the managers was refused twice, so far apart; or all of them. */
enum { DIAGNOSE_REFUSED_MS = 20, DIAGNOSE_ALL_REFUSED_MS = 3 };
/* What takes the place of both: detect.refused, or its default behind a proxy. 0: nothing does. */
uint32_t diagnose_refused_ms(const struct fsm_cluster *cluster, const struct view *view);

/* Rows in the order in which they are tried; the first that matches is the verdict.
 * X(id, name, acts, what it means) -- 'acts': the verdict calls for a plan. BLOCKED and UNUSABLE do so only when
 * they last (plan/sick.h). */
#define DIAGNOSIS_ROWS(X)                                                                                             \
    X(NOT_ENROLLED, not-enrolled, false, "the cluster is declared, but its servers are not registered yet")           \
    X(PROMOTED, promoted-by-hand, false, "another server was promoted by hand, and is not accepted yet")              \
    X(PAUSED, paused, false, "an operator paused the cluster")                                                        \
    X(RESTARTED, restarted, true, "the master answers, but is read-only after a restart or an unfinished failover")   \
    X(CLOSED, closed, false, "the master was made read-only by hand, not by a restart, so it is not replaced")        \
    X(BLOCKED, blocked, false, "commits wait, and no acknowledgement comes; the master is healthy")                   \
    X(UNUSABLE, unusable, false, "no commit ends on the master, and no acknowledgement is missing")                   \
    X(ALARM, alarm, false, "the master answers, but only with errors: it is alive, so it is not replaced")            \
    X(OK, ok, false, "the master is healthy: a majority of the managers reaches it")                                  \
    X(GONE, gone, true, "the master's process is gone")                                                               \
    X(SILENT, silent, true, "the master answers no manager and sends nothing to any replica")                         \
    X(MINORITY, minority-view, false, "fewer than a majority of the managers see the master fail")                    \
    X(RECEIVERS_ALIVE, receivers-alive, false, "managers cannot reach the master, but replicas still hear it")        \
    X(WAITING, waiting, false, "evidence against the master is not complete yet")                                     \
    X(BLIND, blind, false, "too few managers report to judge the master")

enum diagnosis_row {
#define X(id, name, acts, text) DIAGNOSIS_##id,
    DIAGNOSIS_ROWS(X)
#undef X
    DIAGNOSIS_ROWS_N
};

struct diagnosis {
    enum diagnosis_row row;
    bool acts;
    bool suspicious; /* Something is wrong with the master: probe faster until it is clear (20 ms, bounded). */
    char evidence[FSM_EVIDENCE_SIZE]; /* One "key: value" a line, per manager and per follower. */
    char change[FSM_TEXT_SIZE];       /* Evidence that would change the verdict. */
};

/* "gone", "minority-view", ...; "?" outside the enum. */
const char *diagnosis_name(enum diagnosis_row row);
/* The meaning of the verdict as text. */
const char *diagnosis_text(enum diagnosis_row row);

/* Judges the master of 'cluster' by 'view'. Always fills '*out'. */
void diagnose(const struct fsm_cluster *cluster, const struct view *view, struct diagnosis *out);
/* The two halves of diagnose(), for callers that judge often and report rarely: the verdict with empty texts, then its
 * texts. */
void diagnose_verdict(const struct fsm_cluster *cluster, const struct view *view, struct diagnosis *out);
void diagnose_describe(const struct fsm_cluster *cluster, const struct view *view, struct diagnosis *out);
/* True when "gone" lacks only the refusals of far managers, whose sessions have just ended too. That is no verdict: a
 * failover may be committed meanwhile, and must not change anything. */
bool diagnose_expects_gone(const struct fsm_cluster *cluster, const struct view *view);
/* Begins the evidence of an event about the master, in 'evidence', with the phrase "probed". */
struct text diagnose_begin_evidence(const struct fsm_state *state, const struct fsm_cluster *cluster,
                                    const struct view *view, char evidence[FSM_EVIDENCE_SIZE]);

/* Why the master with these facts replicates from its own cluster, and what to do: a static text; NULL: it does not. */
const char *diagnose_circle(const struct view_facts *master);

/* Checks whether a server that is not the master needs attention: returns NULL, or a static text of what is wrong. */
const char *diagnose_server(const struct fsm_cluster *cluster, const struct view *view, uint8_t server);

#endif
