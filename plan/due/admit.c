/* The conditions of an enrolment, one function each. See admit.h. PURE. */
#include "plan/due/admit.h"

#include "fsm/restore.h"
#include "fsm/site_copy.h"
#include "model/advice.h"
#include "model/position.h"
#include "model/settings.h"
#include "model/traits.h"
#include "plan/evidence.h"
#include "plan/outside.h"
#include "plan/rules/ackers.h"
#include "plan/rules/filter.h"
#include "plan/rules/proof.h"

/* One server under judgement. */
struct judged {
    const struct work *w;
    uint8_t server;
    const struct view_facts *f, *m;
    const struct view_channel *ch; /* From the master; NULL: there is none. */
};

typedef const char *judge_fn(const struct judged *j);

uint8_t admit_with_role(const struct fsm_cluster *cluster, enum fsm_role declared)
{
    if (cluster->watch_only) return declared == ROLE_MASTER ? cluster->master : cluster->backup;
    /* The server that has got the data may not be the declared master. */
    if (fsm_site_is_copied(cluster) || fsm_is_restoring(cluster)) {
        if (declared == ROLE_MASTER) return cluster->master;
        if (declared == cluster->servers[cluster->master].declared) declared = ROLE_MASTER;
    }
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        if (cluster->servers[i].declared == declared) return i;
    }
    return FSM_SERVER_NONE;
}

const char *admit_unread_advice(enum fsm_flavour flavour, enum view_outcome outcome)
{
    switch (outcome) {
    case VIEW_NONE: return "wait for the first probe";
    case VIEW_REFUSED: return "start it, or correct its address";
    case VIEW_TIMED_OUT:
    case VIEW_LOST: return "check the server and the network";
    case VIEW_UNREACHABLE: return "correct its address, or the network";
    case VIEW_LOGIN_REFUSED: return "correct user and password in the credentials file, or the account's grants";
    case VIEW_TOO_MANY:
        if (traits_of_flavour(flavour)->has_extra_port) return "raise max_connections, or set extra_port";
        return "raise max_connections";
    case VIEW_DETACHED:
    case VIEW_FAILED: return "see the error";
    case VIEW_UNSUPPORTED: return "install a supported version";
    case VIEW_OK:
    case VIEW_OUTCOMES_N: break;
    }
    return "try again";
}

/* --- every server --- */

static const char *judge_version(const struct judged *j)
{
    if (j->f->untested && !j->w->cluster->untested_version) return "its version is untested: see --untested-version";
    return j->f->supported ? NULL : "its version is not supported: install a supported one";
}

static const char *judge_binlog(const struct judged *j)
{
    return j->f->binlog_on ? NULL : setting_of(SETTING_LOG_BIN)->refusal;
}

static const char *judge_gtid_strict(const struct judged *j)
{
    if (j->f->gtid_strict) return NULL;
    return setting_of(traits_of(j->w->cluster)->has_gtid_domains ? SETTING_GTID_STRICT : SETTING_GTID_MODE)->refusal;
}

static const char *judge_plugins(const struct judged *j)
{
    return j->f->mysql.lacks_semi_sync ? "it " EVIDENCE_NO_PLUGIN : NULL;
}

/* Two clusters that manage one server would each close what the other opens. */
static const char *judge_owner(const struct judged *j)
{
    const struct plan_input *in = j->w->in;
    for (uint8_t c = 0; c < fsm_places_end(in->state); c++) {
        const struct fsm_cluster *other = &in->state->clusters[c];
        if (!other->used || c == in->cluster || j->f->identity[0] == '\0') continue;
        for (uint8_t i = 0; i < other->servers_n; i++) {
            if (!text_equal(other->servers[i].identity, j->f->identity)) continue;
            return ADVICE(j->f, "it is a server of another cluster of this group: remove it from this declaration (if "
                                "it is a copy of that server: ", ADVICE_DROP_FENCE, " there)");
        }
    }
    return NULL;
}

/* --- the master --- */

static const char *judge_unlogged(const struct judged *j)
{
    if (!filter_is_unlogged(j->w->cluster, j->f)) return NULL;
    return "binlog_do_db or binlog_ignore_db keeps data out of its binary log, so that no replica has it: remove "
           "the setting, restart it, and rebuild the replicas; or declare it under `filters`";
}

static const char *judge_open(const struct judged *j)
{
    if (!j->f->read_only || fsm_site_is_standby(j->w->cluster) || fsm_is_restoring(j->w->cluster)) return NULL;
    if (view_first_link(j->f) != NULL) {
        return "it is read-only, and may have missed writes of other clusters: make it writable, but keep "
               "applications away until its channels are declared and have caught up";
    }
    if (j->f->channels_n > 0 && j->f->channels[0].io == VIEW_IO_YES) {
        return "it is read-only, and receives from another server, which may be the master: correct the declared roles";
    }
    return "it is read-only: is it the master? Make it writable, or correct the declared roles";
}

static const char *judge_no_source(const struct judged *j)
{
    if (j->f->channels_n == 0) return NULL;
    return ADVICE(j->f, "it replicates from another server: correct the declared roles, or, when it has executed all "
                        "that it received, ", ADVICE_STOP_AND(", RESET"), " ALL there");
}

static const char *judge_writes(const struct judged *j)
{
    bool is_own = position_has_own(j->w->cluster->flavour, j->f->binlog, "", j->f);
    if (fsm_site_is_standby(j->w->cluster)) return NULL;
    if (j->f->outside_n == 0 || j->f->channels_n > 0 || is_own) return NULL;
    return "it replicates from a server outside of this cluster, and has written nothing itself: is it the master?"
           " Correct the declared roles, or declare its source";
}

/* --- replicas --- */

static const char *judge_log_updates(const struct judged *j)
{
    /* A master that replicates nothing has nothing to log, and the setting would cost it a restart. */
    bool replicates = j->f->outside_n > 0 || fsm_site_is_standby(j->w->cluster);
    if (j->f == j->m && !replicates && j->w->in->state->version >= 2) return NULL;
    if (j->f->log_replica_updates) return NULL;
    return ADVICE(j->f, "it does not log what it replicates: ", ADVICE_LOG_UPDATES, "");
}

static const char *judge_source(const struct judged *j)
{
    if (j->ch != NULL) return NULL;
    return "it is not a replica of the declared master: make it one, or remove it from the declaration";
}

static const char *judge_channels(const struct judged *j)
{
    if (j->ch == NULL || j->f->channels_n <= 1) return NULL;
    return "it has more than one channel from servers of this cluster: drop the others";
}

static const char *judge_gtid(const struct judged *j)
{
    return j->ch == NULL || j->ch->gtid ? NULL : ADVICE(j->f, "it replicates without GTID: use ", ADVICE_USE_GTID, "");
}

static const char *judge_heartbeat(const struct judged *j)
{
    if (j->ch == NULL) return NULL;
    /* On MariaDB the change would discard hours of relay log, which the master may have purged. */
    if (j->ch->delay_s > 0) return NULL;
    uint32_t period_ms = j->ch->heartbeat_period_ms;
    if (period_ms > 0 && period_ms <= j->w->cluster->timeout_ms / 4) return NULL;
    return ADVICE(j->f, "its heartbeats are too rare to detect a silent master: set ", ADVICE_SOURCE,
                  "_HEARTBEAT_PERIOD to a quarter of the timeout");
}

static const char *judge_receiver(const struct judged *j)
{
    if (j->ch == NULL || j->ch->io == VIEW_IO_YES) return NULL;
    if (j->ch->io == VIEW_IO_NO && j->ch->io_errno == 0) {
        return ADVICE(j->f, "its IO thread is stopped: ", ADVICE_START, " there");
    }
    return "its IO thread is not connected to the master: see its last error";
}

static const char *judge_applier(const struct judged *j)
{
    return j->ch == NULL || j->ch->applier ? NULL : "its SQL thread is stopped: see its last error";
}

static const char *judge_outside(const struct judged *j)
{
    return outside_problem(j->f, j->m);
}

static const char *judge_closed(const struct judged *j)
{
    if (j->f->read_only) return NULL;
    return ADVICE(j->f, "it is writable: set ", ADVICE_READ_ONLY, ", and check it for writes of its own");
}

/* A copy of a data directory carries identity and server_id of its origin: the older server keeps them. */
static const struct view_facts *find_twin(const struct judged *j, bool (*is_twin)(const struct view_facts *a,
                                                                                  const struct view_facts *b))
{
    for (uint8_t i = 0; i < j->w->cluster->servers_n; i++) {
        const struct view_observation *o = evidence_self(j->w->in->view, i);
        if (i == j->server || !evidence_ok(j->w->cluster, o)) continue;
        bool is_older = i == admit_with_role(j->w->cluster, ROLE_MASTER) || i < j->server;
        if (is_older && is_twin(j->f, &o->facts)) return &o->facts;
    }
    return NULL;
}

static bool has_same_id(const struct view_facts *a, const struct view_facts *b)
{
    return a->server_id == b->server_id;
}

static bool has_same_uuid(const struct view_facts *a, const struct view_facts *b)
{
    return a->mysql.uuid[0] != '\0' && text_equal(a->mysql.uuid, b->mysql.uuid);
}

static bool has_same_identity(const struct view_facts *a, const struct view_facts *b)
{
    return a->identity[0] != '\0' && text_equal(a->identity, b->identity);
}

static const char *judge_server_id(const struct judged *j)
{
    if (find_twin(j, has_same_id) == NULL) return NULL;
    return "it has the server_id of another server: give it one of its own";
}

static const char *judge_uuid(const struct judged *j)
{
    if (find_twin(j, has_same_uuid) == NULL) return NULL;
    return "it has the server_uuid of another server: delete auto.cnf in its data directory, and restart it";
}

static const char *judge_identity(const struct judged *j)
{
    if (find_twin(j, has_same_identity) == NULL) return NULL;
    return ADVICE(j->f, "it carries the identity of another server (a copy?): ", ADVICE_DROP_FENCE, " there");
}

/* --- commits wait for the backup, and only for it (A6) --- */

static const char *judge_no_acker(const struct judged *j)
{
    return j->f->source_clients < 1 ? "no replica is attached for semi-sync" : NULL;
}

static const char *judge_ackers(const struct judged *j)
{
    if (j->w->cluster->acks_n > 1 && j->f->source_clients < j->w->cluster->servers_n) return NULL;
    if (j->f->source_clients <= 1) return NULL;
    return "more than one replica is attached for semi-sync: only the backup master may be";
}

static const char *judge_durable(const struct judged *j)
{
    return j->f->durable ? NULL : setting_of(SETTING_SYNC_BINLOG)->refusal;
}

static const char *judge_acknowledges(const struct judged *j)
{
    return j->f->replica_enabled && j->f->replica_on ? NULL : "the backup master does not acknowledge";
}

static const char *judge_delay(const struct judged *j)
{
    if (j->f->channels[0].delay_s == 0) return NULL;
    return ADVICE(j->f, "the backup master is a delayed replica: ", ADVICE_SOURCE, "_DELAY=0");
}

static const char *judge_relay_durable(const struct judged *j)
{
    if (j->f->mysql.drops_relay_log) {
        return "a restart would discard the backup master's relay log: " ADVICE_KEEP_RELAY_LOG;
    }
    if (ackers_keeps_relay_log(j->w, j->f)) return NULL;
    return "the backup master needs sync_relay_log=1 until all managers are upgraded";
}

static const char *judge_filter(const struct judged *j)
{
    return filter_problem(j->w, j->server);
}

/* --- all of them --- */

enum { EVERY = ADMIT_OF_MASTER | ADMIT_OF_REPLICA };

static const struct rule {
    judge_fn *judge;
    unsigned parts;
    enum proof_setting proof; /* Without a judge: the condition is this one of the proof. */
} rules[ADMIT_POINTS_N] = {
    [ADMIT_VERSION] = {judge_version, .parts = EVERY},
    [ADMIT_BINLOG] = {judge_binlog, .parts = EVERY},
    [ADMIT_GTID_STRICT] = {judge_gtid_strict, .parts = EVERY},
    [ADMIT_PLUGINS] = {judge_plugins, .parts = EVERY},
    [ADMIT_OWNER] = {judge_owner, .parts = EVERY},
    [ADMIT_UNLOGGED] = {judge_unlogged, .parts = ADMIT_OF_MASTER},
    [ADMIT_OPEN] = {judge_open, .parts = ADMIT_OF_MASTER},
    [ADMIT_NO_SOURCE] = {judge_no_source, .parts = ADMIT_OF_MASTER},
    [ADMIT_WRITES] = {judge_writes, .parts = ADMIT_OF_MASTER},
    [ADMIT_LOG_UPDATES] = {judge_log_updates, .parts = EVERY},
    [ADMIT_SOURCE] = {judge_source, .parts = ADMIT_OF_REPLICA},
    [ADMIT_CHANNELS] = {judge_channels, .parts = ADMIT_OF_REPLICA},
    [ADMIT_GTID] = {judge_gtid, .parts = ADMIT_OF_CHANNEL},
    [ADMIT_HEARTBEAT] = {judge_heartbeat, .parts = ADMIT_OF_CHANNEL},
    [ADMIT_RECEIVER] = {judge_receiver, .parts = ADMIT_OF_REPLICA},
    [ADMIT_APPLIER] = {judge_applier, .parts = ADMIT_OF_REPLICA},
    [ADMIT_OUTSIDE] = {judge_outside, .parts = ADMIT_OF_REPLICA},
    [ADMIT_CLOSED] = {judge_closed, .parts = ADMIT_OF_REPLICA},
    [ADMIT_SERVER_ID] = {judge_server_id, .parts = ADMIT_OF_REPLICA},
    [ADMIT_UUID] = {judge_uuid, .parts = ADMIT_OF_REPLICA},
    [ADMIT_IDENTITY] = {judge_identity, .parts = ADMIT_OF_REPLICA},
    [ADMIT_SOURCE_ON] = {.parts = ADMIT_OF_SOURCE, .proof = PROOF_ENABLED},
    [ADMIT_FALLEN_BACK] = {.parts = ADMIT_OF_SOURCE, .proof = PROOF_ON},
    [ADMIT_WAIT_POINT] = {.parts = ADMIT_OF_SOURCE, .proof = PROOF_WAIT_POINT},
    [ADMIT_WAIT_ALONE] = {.parts = ADMIT_OF_SOURCE, .proof = PROOF_WAIT_ALONE},
    [ADMIT_TIMEOUT] = {.parts = ADMIT_OF_SOURCE, .proof = PROOF_TIMEOUT},
    [ADMIT_NO_ACKER] = {judge_no_acker, .parts = ADMIT_OF_SOURCE},
    [ADMIT_ACKERS] = {judge_ackers, .parts = ADMIT_OF_SOURCE},
    [ADMIT_DURABLE] = {judge_durable, .parts = ADMIT_OF_SOURCE},
    [ADMIT_ACKNOWLEDGES] = {judge_acknowledges, .parts = ADMIT_OF_ACKER},
    [ADMIT_DELAY] = {judge_delay, .parts = ADMIT_OF_ACKER},
    [ADMIT_RELAY_DURABLE] = {judge_relay_durable, .parts = ADMIT_OF_ACKER},
    [ADMIT_FILTER] = {judge_filter, .parts = ADMIT_OF_ACKER},
};

unsigned admit_parts(enum admit_point point)
{
    return rules[point].parts;
}

static const struct view_channel *channel_between(const struct work *w, uint8_t source, uint8_t server)
{
    return evidence_channel(facts_of(w, server), w->cluster->servers[source].address,
                            facts_of(w, source)->server_id);
}

const struct view_channel *admit_channel(const struct work *w, uint8_t server, uint8_t master)
{
    const struct view_channel *ch = channel_between(w, master, server);
    for (uint8_t i = 0; ch == NULL && w->cluster->replicas_from_backup && i < w->cluster->servers_n; i++) {
        bool may_feed = w->cluster->servers[server].declared == ROLE_REPLICA && channel_between(w, master, i) != NULL;
        if (may_feed) ch = channel_between(w, i, server);
    }
    return ch;
}

const char *admit_problem(const struct work *w, enum admit_point point, uint8_t server, uint8_t master)
{
    MUST(point < ADMIT_POINTS_N);
    struct judged j = {.w = w, .server = server};
    j.f = facts_of(w, server);
    j.m = facts_of(w, master);
    j.ch = admit_channel(w, server, master);
    if (rules[point].judge == NULL) return proof_setting_problem(j.f, rules[point].proof);
    return rules[point].judge(&j);
}

bool admit_may_adjust(const struct work *w, uint8_t server)
{
    bool is_waited_for = fsm_durability_now(w->cluster) == DURABILITY_LOSSLESS &&
                         w->cluster->servers[server].declared == ROLE_BACKUP;
    return !is_waited_for && facts_of(w, server)->outside_n == 0;
}

const char *admit_first(const struct work *w, unsigned parts, uint8_t server, uint8_t master)
{
    const char *problem = NULL;
    for (unsigned p = 0; p < ADMIT_POINTS_N && problem == NULL; p++) {
        if ((rules[p].parts & parts) != 0) problem = admit_problem(w, (enum admit_point)p, server, master);
    }
    return problem;
}
