/* Shared by the verbs of all flavours: one decision of a verb, how it ends, and questions about the server's facts.
 * PURE. Only for the modules of flavours.
 *
 * A script is not a list of statements but a decision: it looks at the latest facts of the server and sends only what
 * is missing. So every verb is idempotent. */
#ifndef REGENT_MYSQL_SCRIPT_H
#define REGENT_MYSQL_SCRIPT_H

#include "model/view.h"
#include "mysql/verb.h"

/* One decision. */
struct script {
    const struct dialect *dialect; /* mysql/verbs/dialect.h */
    struct verb_run *run;
    const struct view_facts *facts;
    const struct db_result *result; /* The result that 'facts' was read from. */
    struct text sql;                /* On run->sql, empty. */
    struct text error;              /* On run->outcome.error, empty. */
};

typedef enum verb_next script_fn(struct script *s);

/* Returns false, and ends the verb as FAILED, when a newer plan or leader controls this server, or it is not the one
 * that was enrolled (S3). Needs run->stored_term. */
bool script_may_act(struct script *s);
/* Ends the verb as FAILED because a newer plan or leader controls the server. */
enum verb_next script_fail_stale(struct script *s);

/* Ends the verb as DONE: its effect was seen on the server. */
enum verb_next script_done(struct script *s);
/* Ends the verb as FAILED with the text of s->error; script_fail() writes that text first. */
enum verb_next script_failed(struct script *s);
#define script_fail(s, ...) (text_addf(&(s)->error, __VA_ARGS__), script_failed(s))
/* Looks again in 'ms', or at the deadline. */
enum verb_next script_pause(struct script *s, uint32_t ms);
/* Looks again soon. If the deadline passes, the error names 'awaited' and the channels' errors. */
enum verb_next script_poll(struct script *s, const char *awaited);
/* The same for a running applier: the error names its own error, or what it does at the moment. */
enum verb_next script_poll_applier(struct script *s, const char *awaited);
/* True once per bit and run: while the effect of a statement does not show, the verb waits and does not repeat it. */
bool script_once(struct script *s, unsigned bit);

/* Milliseconds since the first call in this run. Uses run->mark[0]. */
uint64_t script_waited_ms(struct script *s);

/* True when token and term on the server are those of this verb. */
bool script_is_stored(const struct script *s);
/* True when the next reading must have the scheduled events, which are a third of its cost. */
bool script_needs_events(const struct verb_run *run);
/* The cell in row 'row' of the first set that has the column and a value there; NULL when there is none. */
const char *script_cell(const struct db_result *result, unsigned row, const char *column);
/* The value of a status variable that the reading asks for; NULL when the answer lacks it. */
const char *script_status(const struct db_result *result, const char *name);
unsigned script_channels(const struct view_facts *facts); /* Number of channels that 'facts' describes. */
bool script_is_receiving(const struct view_facts *facts); /* True when the receiver of any channel is not stopped. */
bool script_is_applying(const struct view_facts *facts);  /* True when the applier of any channel runs. */

#endif
