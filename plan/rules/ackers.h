/* Several ackers: which of them work, and with which ones a reign begins. PURE. Private to plan/.
 *
 * A master opens with exactly k ackers. Where k is above 1, plan ATTACH then adds a spare one: commits do not wait
 * when one of the k + 1 is lost, and any two of them end the reign (A3). */
#ifndef REGENT_PLAN_RULES_ACKERS_H
#define REGENT_PLAN_RULES_ACKERS_H

#include "plan/rules/work.h"

#define ACKERS_TOO_FEW_LEFT                                                                                           \
    "fewer replicas could acknowledge without it than commits wait for: add or repair one, or lower `ackers` in "   \
    "the cluster file"

/* True when the settings of its relay log let a server with these facts become an acker. */
bool ackers_keeps_relay_log(const struct work *w, const struct view_facts *facts);

/* --- of the current reign --- */

/* True when the declared k, or that of the reign, is above 1. Otherwise A is to be the backup alone. */
bool ackers_are_several(const struct work *w);
/* How many are to be attached. */
unsigned ackers_wanted(const struct work *w);
/* The members of A that receive from the master, and acknowledge. */
fsm_set ackers_attached(const struct work *w);
/* The same without those that step down, or that commits have waited for too long. */
fsm_set ackers_working(const struct work *w);
/* The working ones that `ackers_in` does not allow, but for the backup: that is replaced, not taken out. */
fsm_set ackers_misplaced(const struct work *w);
/* Those that would acknowledge if 'server' stopped. Quarantined ones count while the reign is unproven. */
fsm_set ackers_left_without(const struct work *w, uint8_t server);
/* Those of the attached ones, or of 'among', that have received 'position'. */
fsm_set ackers_having(const struct work *w, const char *position);
fsm_set ackers_select_having(const struct work *w, fsm_set among, const char *position);
/* The members of A that were last seen in the incarnation of the proof. */
fsm_set ackers_intact(const struct work *w);
/* True when 'server' was restarted, and the others that were not are too few to end the reign (A3, A4). */
bool ackers_restart_ends_proof(const struct work *w, uint8_t server, const struct view_facts *facts);

/* --- of the reign to come --- */

/* The best replicas to acknowledge for 'to' beside 'acker', up to the declared k together; none of 'except'. */
fsm_set ackers_choose_partners(const struct work *w, uint8_t to, uint8_t acker, fsm_set except);
/* True when the cluster is lossless, and fewer than k replicas outside of 'except' could acknowledge for 'to'. */
bool ackers_are_too_few(const struct work *w, uint8_t to, fsm_set except);
/* The same, but also for a standby site, which needs them once it is primary. */
bool ackers_are_too_few_to_open(const struct work *w, uint8_t to, fsm_set except);
/* True when the copy for its rebuild is complete, so that the next step takes its data away. */
bool ackers_must_leave_for_rebuild(const struct work *w, uint8_t server);
/* The subject of a sentence that says so: "no replica". */
const char *ackers_lack(const struct work *w);

#endif
