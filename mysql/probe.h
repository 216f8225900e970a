/* The probe: one round trip that reads the whole state of a server. PURE: writes text, reads results. */
#ifndef REGENT_MYSQL_PROBE_H
#define REGENT_MYSQL_PROBE_H

#include "lib/base/text.h"
#include "model/view.h"
#include "mysql/result.h"

enum { PROBE_SQL_SIZE = 8192 };

/* The beginning of every flavour's probe: the version shows whether the server is supported. */
#define PROBE_VERSION "SET SESSION sql_mode = '', time_zone = '+00:00';\nSELECT VERSION() AS version;\n"
/* The end of every flavour's question about struct view_ring. */
#define PROBE_AUTO_INCREMENT                                                                                          \
    "@@GLOBAL.auto_increment_increment AS ring_increment, @@GLOBAL.auto_increment_offset AS ring_offset;\n"
/* In a ring regent.reign has the rows of all clusters. A probe reads those of the one that probe_write_name() names. */
#define PROBE_OWN_REIGNS " WHERE @regent_cluster IS NULL OR CAST(cluster AS BINARY) = CAST(@regent_cluster AS BINARY)"

/* Writes the statement that precedes the probe in a cluster with channels. */
void probe_write_name(const char *cluster, struct text *sql);
/* Writes the statements that precede it until the cluster is adopted: they read the last epoch in regent.reign where
 * regent.fence was dropped. */
void probe_write_reigns(enum fsm_flavour flavour, struct text *sql);

/* Writes the probe for 'flavour' (several statements, one request). Needs no privilege but SLAVE MONITOR /
 * REPLICA MONITOR and SELECT on regent.*, and writes nothing. Works on a server on which regent's schema is absent. */
void probe_write(enum fsm_flavour flavour, struct text *sql);

/* Writes a cheaper probe with the same answers, which relies on the plugins that the server had at the 'last' one.
 * False: the flavour has none. */
bool probe_write_again(enum fsm_flavour flavour, const struct view_facts *last, struct text *sql);
/* True when that probe has failed because the plugins have changed. */
bool probe_is_outdated(const struct db_result *result);

/* Writes the probe and appends a question: what does the server leave out of its binary log? The answer cannot change
 * while the server runs, so it is asked once, and not while commits are stalled: the answer waits while a commit group
 * waits behind another one (measured). Needs BINLOG MONITOR; without it the server still answers the rest. */
void probe_write_binlog(enum fsm_flavour flavour, struct text *sql);

/* Writes the probe and appends another question: do commits hang on the server itself? The answer may be long, so it is
 * asked only when sessions run and the binary log does not grow (manager/observe.c). */
void probe_write_commits(enum fsm_flavour flavour, struct text *sql);

/* Writes the probe and appends the question of mysql/readers.h. */
void probe_write_readers(enum fsm_flavour flavour, struct text *sql);

/* True when the result has all that probe_read() needs. It may end with an error: MySQL cannot catch the one about a
 * missing table outside of a stored procedure. */
bool probe_is_answered(enum fsm_flavour flavour, const struct db_result *result);

/* Reads the probe's answer into '*facts' (facts->set true). Returns VIEW_OK, VIEW_UNSUPPORTED (with facts->version and
 * 'error'), or VIEW_FAILED with 'error' when the answer does not have the expected shape. idle_ms, stalled_ms and
 * acked_ms are left at -1: only several probes show them (manager/observe.c). */
enum view_outcome probe_read(enum fsm_flavour flavour, const struct db_result *result, struct view_facts *facts,
                             struct text *error);

/* Maps a failed request to an outcome, and appends the text of its alarm to 'error'. */
enum view_outcome probe_failure(const struct db_result *result, struct text *error);
/* Sets 'says_offline' and 'says_expired' by the result of a probe. */
void probe_note_refusal(const struct db_result *result, struct view_observation *o);

#endif
