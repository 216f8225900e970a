/* What a way of copying would leave out of a server's data, or change in it. The server is asked before the first byte,
 * because the tools say nothing. */
#ifndef REGENT_AGENT_LOSSES_H
#define REGENT_AGENT_LOSSES_H

#include "agent/site.h"

/* mariadb-backup and mariadb-dump cut a GTID position to so many characters, without a word. */
enum { LOSSES_BACKUP_POSITION_MAX = 4096, LOSSES_DUMP_POSITION_MAX = 1023 };

/* Each is empty, or a refusal with the tables and what to do. */
struct losses {
    char of_files[FSM_TEXT_SIZE]; /* By mariadb-backup or CLONE. */
    char of_dump[FSM_TEXT_SIZE];
};

/* 'may_dump': false leaves 'of_dump' empty, and saves its questions. */
int losses_find(const struct site *site, bool may_dump, struct losses *losses, struct err *e) MUST_CHECK;
/* True in '*needs_lock' when a dump must lock all tables, because a snapshot does not cover some. */
int losses_dump_needs_lock(const struct site *site, bool *needs_lock, struct err *e) MUST_CHECK;

/* A SELECT of the tables whose rows CLONE leaves out. */
extern const char losses_not_innodb[];

#endif
