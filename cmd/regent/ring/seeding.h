/* The steps of regent channel seed, which regent channel replace takes too. Each returns 0, or negative errno with 'e'
 * set; -EBUSY is a refusal. */
#ifndef REGENT_CMD_SEEDING_H
#define REGENT_CMD_SEEDING_H

#include "cmd/regent/ring/sql_nodes.h"
#include "mysql/seed.h"

struct seeding {
    const struct cli *cli;
    struct sql_nodes source, target;
    uint8_t donor;              /* The SQL node of the source that is asked. */
    struct seed_survey offered; /* By that one. */
    struct seed_survey found;   /* By an SQL node of the target. */
    fsm_set checking;           /* Those that had ndb_metadata_check on. */
    bool replaces;              /* The target may have tables, which are dropped before it is filled. */
    uint64_t backup, epoch;
    struct err e;
};

#define SAY(s, ...) (fprintf((s)->cli->json ? stderr : stdout, __VA_ARGS__), (void)fflush(stdout))

/* CLIENT_OK, or the exit code after a complaint about missing options. */
enum client_code seeding_check_options(const struct cli *cli);
int seeding_check_source(struct seeding *s) MUST_CHECK;
int seeding_check_target(struct seeding *s) MUST_CHECK;
int seeding_back_up(struct seeding *s) MUST_CHECK;
int seeding_fill(struct seeding *s) MUST_CHECK;

#endif
