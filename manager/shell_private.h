/* Private to shell.c, shell_outside.c, shell_ports.c and shell_tls.c. */
#ifndef REGENT_MANAGER_SHELL_PRIVATE_H
#define REGENT_MANAGER_SHELL_PRIVATE_H

#include <uv.h>

#include "lib/base/text.h"
#include "lib/clock.h"
#include "lib/net/listen.h"
#include "manager/accounts.h"
#include "manager/agents.h"
#include "manager/alarms/alarms.h"
#include "manager/alarms/sampler.h"
#include "manager/alarms/tally.h"
#include "manager/device_checks.h"
#include "manager/devices.h"
#include "manager/driver.h"
#include "manager/group/consensus.h"
#include "manager/group/members.h"
#include "manager/group/peers.h"
#include "manager/group/recovery.h"
#include "manager/group/upgrade.h"
#include "manager/hand_over.h"
#include "manager/hooks/deliveries.h"
#include "manager/hooks/gates.h"
#include "manager/http/api.h"
#include "manager/keep_alive.h"
#include "manager/leases.h"
#include "manager/ops/clients.h"
#include "manager/ops/procedure/leader.h"
#include "manager/relays.h"
#include "manager/service.h"
#include "manager/sessions.h"
#include "manager/shell.h"
#include "manager/sweep.h"
#include "manager/verifier.h"
#include "manager/writers.h"

struct shell {
    uv_loop_t loop;
    uv_idle_t idle;
    uv_check_t check;
    uv_timer_t timer, last_resort;
    uv_signal_t sigint, sigterm, sighup;
    uv_timer_t tls_timer;
    unsigned tls_looks;
    struct service service;
    const struct config *config;
    struct ports ports;
    struct conn_net net; /* Owns its 'tls'. */
    struct listen *listen;
    struct consensus *consensus;
    struct sessions *sessions;
    struct peers *peers;
    struct observe *observe;
    struct accounts *accounts;
    struct writers *writers;
    struct device_checks *device_checks;
    struct devices *devices;
    struct execute *execute;
    struct keep_alive *keep_alive;
    struct driver *driver;
    struct clients *clients;
    struct procedures procedures;
    struct agents *agents;
    struct leases *leases;
    struct relays *relays;
    struct verifier *verifier;
    struct api *api;
    struct alarms *alarms;
    struct gates *gates;
    struct deliveries *deliveries;
    struct sampler sampler;
    struct tally tally;
    struct members members;
    struct hand_over *hand_over;
    struct raft_node_identity identity;
    struct upgrade upgrade;
    struct recovery recovery;
    struct report_node node; /* As of the last shell_world(). */
    struct mono wake_at;
    uint64_t randoms[512];
    size_t randoms_n; /* Not given out yet. */
    bool in_round, applied, stopping, fatal, removed;
    char fatal_text[ERR_TEXT_SIZE];
    uint64_t logged_term, logged_leader;
    uint64_t sent_digest; /* Index of the last digest that was sent to the current leader. */
    bool logged_established;
};

/* Makes a round follow in this turn of the loop or the next. */
void shell_wake(void *shell);
/* Makes a round follow at s->wake_at at the latest. */
void shell_arm(struct shell *s);
/* Ends everything in order; the loop ends when the last handle is closed. */
void shell_stop(struct shell *s);
void shell_fill_ports(struct shell *s);
/* The node's status, with the leader's address from the table of members. */
void shell_status(struct shell *s, struct raft_node_status *status);

/* On the leader: checks whether the group can switch to a higher version. */
void shell_upgrade(struct shell *s, const struct raft_node_status *status);

/* Certificates (shell_tls.c): shell_tls_init() prepares the handles, which need no files; shell_tls_open() reads the
 * files and begins to watch them; shell_tls_stop() closes the handles. */
void shell_tls_init(struct shell *s);
int shell_tls_open(struct shell *s, struct err *e) MUST_CHECK;
void shell_tls_stop(struct shell *s);
int shell_offer_renewal(void *ctx, const struct client_request *r, struct tls_identity *used, struct err *e) MUST_CHECK;

/* API, alarms, history and hooks (shell_outside.c). They are freed after the loop has ended. */
int shell_outside_start(struct shell *s, struct err *e) MUST_CHECK;
void shell_outside_run(struct shell *s, const struct raft_node_status *status);
void shell_outside_free(struct shell *s);

/* Hooks of the modules. */
const struct fsm_state *shell_state(void *arg);
void shell_hangup(void *arg, uint8_t cluster, uint8_t server, enum port_session session);
void shell_observed(void *arg, const struct proto_observation *observation);
void shell_digest(void *arg, uint64_t id, const struct agreement_digest *digest);
void shell_leader_connected(void *arg);
void shell_changed(void *arg, uint8_t cluster);
void shell_leader(void *arg, char address[FSM_ADDRESS_SIZE]);
void shell_world(void *arg, struct answer_world *world);
void shell_applied(void *arg);
void shell_committed(void *arg, int64_t took_us);
void shell_hosts(void *arg, uint8_t cluster, const struct host_view **out);
gate_fn shell_gate;
json_t *shell_alarms(void *arg);
json_t *shell_history(void *arg, const char *cluster, const char *server);
void shell_fatal(void *arg, const char *text);
void shell_accept(void *arg, enum frame_protocol protocol, struct conn *conn);

#endif
