/* Observation: what this manager sees of every server, and what the other managers report to the leader.
 *
 * Its only interface to the outside is manager/ports.h, so that the simulator links the same object. Happy path: in
 * every probe period each server gets one probe (mysql/probe.h); its answer, or the way it failed, becomes this
 * manager's view_observation; a manager that does not lead pushes its observations to the leader. Failure modes:
 * - The server closes an idle probe session: it is probed at once, and again 20 ms later, so the death of a process is
 *   known within milliseconds.
 * - The state of a master looks wrong: all servers of the cluster are probed every 20 ms for at most 10 s, then five
 *   times a second until the cause is clear.
 * - Reports of another manager stop: its observations age, and it counts as not heard after VIEW_HEARD_MS
 *   (plan/diagnose.h judges that).
 * All functions run on the loop thread. */
#ifndef REGENT_MANAGER_OBSERVE_H
#define REGENT_MANAGER_OBSERVE_H

#include "fsm/positions.h"
#include "manager/ports.h"
#include "model/view.h"
#include "proto/convert.h"

struct observe;

/* Called with the index of a cluster whose observations changed in a way that a decision may rest on. */
typedef void observe_changed_fn(void *arg, uint8_t cluster);

/* Makes an observer. Borrows 'ports' for its life. Returns NULL when memory is out. */
struct observe *observe_new(const struct ports *ports, observe_changed_fn *changed, void *arg);
void observe_free(struct observe *observe);

/* One round: follows changed declarations, starts due probes, pushes changed observations, sets the next wake time. */
void observe_run(struct observe *observe);

/* When a routine with this period is due that was last done at 'from'. Waking up costs as much as a probe, so in a
 * large group long periods end a little early, on a beat that they share. */
struct mono observe_due_at(const struct observe *observe, struct mono from, int64_t period_ms);

/* To be called when the idle probe session with a server has ended: probes the server at once. */
void observe_hangup(struct observe *observe, uint8_t cluster, uint8_t server);

/* Takes the report of another manager. Ignores it when manager, cluster or servers are unknown, or when it was made
 * under another declaration. Ages count from the time at which it was sent. Borrows 'report'. */
void observe_receive(struct observe *observe, const struct proto_observation *report);

/* Pushes everything in the next round: to be called when another manager leads. */
void observe_push_all(struct observe *observe);

/* Keeps in 'refused' which accounts a server refuses; "": none. 'is_control': it refuses the control account. */
void observe_note_accounts(struct observe *observe, uint8_t cluster, uint8_t server, const char *refused,
                           bool is_control);
void observe_note_connections(struct observe *observe, uint8_t cluster, uint8_t server, bool do_fail);
/* Keeps what will lock an account out of a server some day. */
void observe_note_passwords(struct observe *observe, uint8_t cluster, uint8_t server, struct view_password passwords);

/* Keeps what this manager knows of a server's device, and tells the leader. */
void observe_note_device(struct observe *observe, uint8_t cluster, uint8_t server, const struct view_device *device);

/* Records the answer to a proxy's check of a master: send new connections, or hold them. Changes go to the leader. */
void observe_note_proxy(struct observe *observe, uint8_t cluster, uint8_t server, bool holds);

/* Takes the facts that a verb read at its end, unless it read none or newer ones are known. They stay in the view
 * until the next verb has read the server, or the declaration changes, which it cannot while a plan runs. */
void observe_note_reading(struct observe *observe, uint8_t cluster, uint8_t server, const struct view_reading *reading);

/* The answer to the last probe of a replica, if it has just arrived and the master is suspected; else NULL. The caller
 * frees it. */
struct db_result *observe_take_answer(struct observe *observe, uint8_t cluster, uint8_t server);

/* That part of a cluster's view, to be filled in; NULL when the cluster is not observed. */
struct view_writers *observe_writers(struct observe *observe, uint8_t cluster);

/* Probes fast while the leader's diagnosis finds the cluster suspicious. */
void observe_suspect(struct observe *observe, uint8_t cluster, bool suspicious);

/* True for some seconds after a master in another region was lost: a far leader hands over then (plan/nearest.h). */
bool observe_has_lost_far_master(const struct observe *observe);

/* All managers' observations of a cluster with ages as of now; borrowed until the next call of this module. NULL when
 * the cluster is not observed yet under its current declaration: older observations may be of other servers. */
const struct view *observe_view(struct observe *observe, uint8_t cluster);

/* Calls 'each' for each position that observations hold (manager/sweep.h). */
void observe_positions(const struct observe *observe, fsm_position_fn *each, void *arg);

#endif
