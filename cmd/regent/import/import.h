/* `regent cluster import`: a cluster file from the configuration of orchestrator or MHA. Changes no server. */
#ifndef REGENT_CMD_IMPORT_H
#define REGENT_CMD_IMPORT_H

#include "cmd/regent/survey.h"
#include "config/foreign/file.h"

struct import {
    const char *path;
    struct foreign file;
    const struct db_endpoint *reader; /* NULL: no server is asked. */
    struct fsm_cluster_spec spec;
    bool is_named;                    /* By the operator. */
    fsm_set unread;
    char domain[FSM_ADDRESS_SIZE];    /* For orchestrator's scripts. */
    bool has_scripts;
    json_t *warnings;
    /* By the place of a key in 'file'. */
    bool is_taken[FOREIGN_KEYS_MAX];
    char why_not[FOREIGN_KEYS_MAX][ERR_TEXT_SIZE];
};

/* from_orchestrator.c, from_mha.c */
int import_orchestrator(struct import *im, const char *address, struct err *e) MUST_CHECK;
int import_mha(struct import *im, struct err *e) MUST_CHECK;

/* keys.c. Counts a key as taken, and returns its value; NULL when it is missing or empty. */
json_t *import_take(struct import *im, const char *section, const char *name);
/* Says why a key of orchestrator was not taken after all. The first reason stays. */
void import_leave(struct import *im, const char *name, const char *format, ...) REGENT_PRINTF(3, 4);
void import_warn(struct import *im, const char *format, ...) REGENT_PRINTF(2, 3);
/* Notes the servers that did not answer, and a master that hides its replicas. */
void import_note_unread(struct import *im, const struct looked *looked);
/* Puts "taken" and "not_taken": each key of the files is in one of them. */
void import_list_keys(const struct import *im, json_t *report);

/* report.c */
json_t *import_report(struct import *im);
/* Each line stands behind 'prefix'. */
void import_print(json_t *report, const char *prefix);

#endif
