/* Shared by the files of procedure.h. */
#ifndef REGENT_MANAGER_OPS_PROCEDURE_STAGES_H
#define REGENT_MANAGER_OPS_PROCEDURE_STAGES_H

#include "lib/json.h"
#include "manager/ops/procedure/procedure.h"

enum { PATIENCE_MS = 30000 };

struct stage_change {
    /* Its range of request ids. It stays the same in all releases: a repeated call must get its first results. */
    unsigned ids;
    /* '*r' has the names of cluster and server. */
    void (*fill)(const struct procedure *p, struct client_request *r);
};

/* One answer to the read of a wait. */
struct look {
    struct procedure *p;
    json_t *answer;
    json_t *cluster, *subject; /* Of a status. The subject is the server of the order, or else the cluster. */
    /* The judge may set these. */
    struct text text;          /* What is done, or why it is not. */
    json_t *seen;              /* For the note; borrowed. */
    enum procedure_stage then; /* Where to continue after success; by default the next stage. */
};

struct stage_wait {
    enum client_op read;
    int64_t poll_ms;
    int64_t patience_ms; /* Since p->progress_at. */
    enum client_code (*judge)(struct look *l); /* CLIENT_MORE: not yet. */
};

/* Each stage is in one of these. */
extern const struct stage_change stage_changes[STAGES_N];
extern const struct stage_wait stage_waits[STAGES_N];

/* The JSON of the note before the current stage; borrowed. */
json_t *stage_before(const struct procedure *p);
/* Takes the reference. */
void stage_set_result(struct procedure *p, json_t *result);
/* True when the API has ordered it. Some of its statuses differ from the exit codes of the command line. */
bool stage_is_for_api(const struct procedure *p);
/* False: open temporary tables of the server do not hold the procedure up. */
bool stage_minds_temporary_tables(const struct procedure *p);

#endif
