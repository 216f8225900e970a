/* Sessions with several servers at once, each a series of requests. Blocks, with a time limit for each request. */
#ifndef REGENT_CMD_TALK_H
#define REGENT_CMD_TALK_H

#include "fsm/state.h"
#include "lib/base/text.h"
#include "mysql/conn/db.h"

enum { TALKS_MAX = FSM_SERVERS_MAX };

struct talk {
    const struct db_endpoint *account;
    const char *address;
    /* Takes the answer to request number 'step' - 1 (NULL at step 0), and writes the next one; none ends the talk. */
    void (*next)(void *arg, unsigned step, const struct db_result *answer, struct text *sql);
    void *arg;
};

/* Returns when all have ended. */
void talks_run(enum fsm_flavour flavour, const struct talk *talks, unsigned n, uint32_t answer_ms);

#endif
