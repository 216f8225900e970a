/* The process of a verification's worker, and the lines that pass between it and the leader (manager/verify/worker.h).
 * Nothing here blocks. Private to manager/verifier.c. */
#ifndef REGENT_MANAGER_VERIFIER_CHILD_H
#define REGENT_MANAGER_VERIFIER_CHILD_H

#include <jansson.h>

#include "fsm/command.h"
#include "lib/subprocess.h"
#include "plan/plan.h"
#include "manager/relays.h"
#include "manager/verify/worker.h"

/* All zero: there is none. */
struct child {
    struct subprocess process;
    int fd;        /* Closed once it is killed. */
    bool is_killed;
    bool is_lost;  /* It has ended by itself, or does not keep to the protocol. */
    size_t used;
    char line[WORKER_LINE_SIZE];
};

/* Releases 'order'. */
int child_start(struct child *c, json_t *order, struct relays *relays, struct err *e) MUST_CHECK;
/* Its next line, to be released; NULL: there is none yet. */
json_t *child_read(struct child *c);
/* Releases 'line'. */
void child_write(struct child *c, json_t *line);
/* Kills it. True once it is gone, and '*c' is free for the next one. */
bool child_end(struct child *c, bool may_wait);

#endif
