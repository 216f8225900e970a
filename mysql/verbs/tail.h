/* What the flavours share in the verbs for a replaced master, whose successor began at the verb's target. PURE. */
#ifndef REGENT_MYSQL_VERBS_TAIL_H
#define REGENT_MYSQL_VERBS_TAIL_H

#include "mysql/verbs/verbs.h"

enum { TAIL_STAGE_FREE = 1u << 12 }; /* The first bit of run->stage that is left for a flavour. */

struct tail_dialect {
    script_fn *before_fetch, *before_undo; /* One request that prepares the other. May be NULL. */
    bool (*name_tail)(const struct script *s, struct undo *u); /* False: it does not fit. */
    void (*add_unchanged)(struct script *s); /* Refuses when the server has written since 'facts' was read. */
};

/* FETCH_TAIL reads what the binary log has after the target, and UNDO takes those rows back (mysql/binlog/undo.h). */
enum verb_next script_tail(struct script *s, const struct tail_dialect *tail);
/* REJOIN: dialect.rewind_log ends with one of these two. */
script_fn script_follow_from_target, script_fail_off_target;
script_fn script_cut_off_replicas;
/* True when 'position' has the transactions of the target, and no others. */
bool script_is_target(const struct script *s, const char *position);

#endif
