/* Reads the servers of a cluster from this host, all at once: a probe, a survey, and the accounts of Regent.
 *
 * Reads only, with time limits; a server that cannot be read keeps its reason in the view, and stops no other. For
 * `regent cluster check` and `cluster add`: the managers are not asked. */
#ifndef REGENT_CMD_SURVEY_H
#define REGENT_CMD_SURVEY_H

#include "fsm/command.h"
#include "lib/base/err.h"
#include "mysql/conn/db.h"
#include "plan/check.h"

struct looked {
    struct fsm_state *state; /* clusters[0] is the cluster, as declared. */
    struct view *view;       /* As read by this host: managers[0]. */
    struct survey surveys[FSM_SERVERS_MAX];
    unsigned read_n;         /* Servers that were read. */
};

/* Reads the servers that 'spec' declares, with the account 'reader'; those of its credentials file are tried, too, when
 * 'has_accounts'. The result ends with looked_free(). */
struct looked *look_at_cluster(const struct fsm_cluster_spec *spec, const struct db_endpoint *reader,
                               bool has_accounts);

/* Finds master and replicas from one server, and declares them in '*spec', which has name, credentials and settings.
 * NULL, with an error, when the server at 'address' cannot be read. */
struct looked *look_around(struct fsm_cluster_spec *spec, const char *address, const struct db_endpoint *reader,
                           struct err *e);

/* The account of group 'group', else of [client]. */
int look_read_account(struct db_endpoint *reader, const char *path, const char *group, struct err *e) MUST_CHECK;

/* Harmless for NULL. */
void looked_free(struct looked *looked);

/* ---- for discover.c ---- */

/* Nothing was read yet. */
struct looked *looked_new(const struct fsm_cluster_spec *spec);
struct fsm_cluster *looked_cluster(const struct looked *looked);
struct view_observation *looked_server(const struct looked *looked, uint8_t server);
/* Reads the servers from number 'first' on. */
void looked_read(struct looked *l, uint8_t first, const struct db_endpoint *reader, bool has_accounts);
/* When all are read: counts them, and separates channels from outside of the cluster. */
void looked_finish(struct looked *l);

#endif
