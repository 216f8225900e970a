/* The protocol of a copy between two agents, over mutual TLS. The receiver connects to the donor:
 *
 *     receiver: ASK (the job's id as the frame's number)      donor: OFFER (a manifest), or ERROR (a text)
 *     receiver: SEND_FILES or SEND_DUMP                       donor: DATA ..., then END, or ERROR
 *
 * TLS has a checksum in each record, and a frame's number counts the bytes before it, so nothing is changed or missing
 * unnoticed. END comes only when the donor's tool has succeeded. MySQL's files do not pass here: it clones them. */
#ifndef REGENT_AGENT_COPY_H
#define REGENT_AGENT_COPY_H

#include "agent/line.h"
#include "agent/manifest.h"
#include "agent/task.h"

enum copy_frame { COPY_ASK = 1, COPY_OFFER, COPY_ERROR, COPY_SEND_FILES, COPY_SEND_DUMP, COPY_DATA, COPY_END };

/* Of ASK: the offer need not say what a dump would lose, for which the donor would read its whole catalogue. */
enum { COPY_FLAG_NO_DUMP = 1 };

enum {
    COPY_DATA_BYTES = 256 << 10,
    COPY_SILENT_MS = 60000, /* A donor sends an empty DATA every second while its tool says nothing. */
};

/* True when the certificate of 'line' is that of the order's peer. */
bool copy_is_peer(const struct task *task, const struct line *line);
/* Sleeps while 'bytes' since task->began are more than copy.limit allows. */
void copy_keep_limit(const struct task *task, uint64_t bytes);
/* The receiver's side of the stream: asks for it by 'ask', and writes it to 'fd'. */
int copy_receive(struct task *task, struct line *line, enum copy_frame ask, int fd, struct err *e) MUST_CHECK;

/* Reads a whole backup of this host, and compares its checksum. One in the store passes. */
int copy_check_backup(const struct task *task, const struct manifest *m, struct err *e) MUST_CHECK;

/* These fill the new directory 'to', and for MariaDB the position in '*m'. */
int copy_clone(struct task *task, const struct manifest *m, const char *to, struct err *e) MUST_CHECK;
int copy_dump(struct task *task, struct line *line, struct manifest *m, const char *to, struct err *e) MUST_CHECK;
int copy_restore(struct task *task, const struct manifest *m, const char *to, struct err *e) MUST_CHECK;

/* The manifest of the order's backup. 'warning', unless NULL, gets a line if the store says that it is suspect. */
int copy_find_backup(const struct task *task, struct manifest *m, struct text *warning, struct err *e) MUST_CHECK;
/* Adds the command that takes a backup of the running MariaDB. */
void copy_add_backup_tool(const struct site *site, struct tool *t);
/* Applies the redo log to such a backup. 'owner' as in struct tool. */
int copy_prepare(const struct site *site, const char *dir, const struct owner *owner, struct err *e) MUST_CHECK;
/* Installs MySQL's clone plugin on the running server, unless it has it. */
int copy_install_clone(const struct site *site, struct err *e) MUST_CHECK;

#endif
