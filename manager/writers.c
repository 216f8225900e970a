/* The watch for clients that write despite read_only: writers.h. */
#include "manager/writers.h"

#include <stdlib.h>
#include <string.h>

#include "fsm/kind.h"
#include "lib/clock.h"
#include "lib/log.h"
#include "lib/net/address.h"
#include "manager/credentials.h"
#include "mysql/conn/db.h"
#include "mysql/flavour.h"
#include "mysql/writers.h"
#include "plan/privileged.h"

enum {
    LOOKS_MAX = 4,     /* The first is for the routine, so that no command waits for that. */
    SEARCH_MS = 250,
    ACCOUNTS_MS = 10000,
    REPLICA_MS = 9000, /* The longest watch of a replica, */
    PAUSE_MS = 2500,   /* and the pause after it. */
    DEADLINE_MS = 2000,
    VALID_MS = 1000,   /* For so long the result for a switchover is given out. */
    KEPT_MS = 60000,   /* And for so long the list of actions shows it. */
    TRIES_MAX = 3,
};

enum purpose { FOR_ACCOUNTS, FOR_SWITCHOVER, FOR_REPLICA };

struct look {
    struct writers *owner;
    struct db_conn *conn; /* NULL: it has ended. */
    bool is_answered;     /* The next round continues it. */
    bool is_over;
    enum purpose purpose;
    uint8_t cluster, server, tries_n;
    uint64_t version, epoch; /* Of the cluster. */
    bool is_any;             /* Any client may be the one: the replica is writable, or privileges are unknown. */
    struct mono began_at, valid_until;
    struct view_privileged privileged;
    struct writers_watch watch;
};

struct writers {
    struct uv_loop_s *loop;
    const struct ports *ports;
    struct observe *observe;
    struct look looks[LOOKS_MAX];
    struct mono search_at;
    uint8_t searched; /* The last cluster. */
    bool stopping;
};

struct writers *writers_new(struct uv_loop_s *loop, const struct ports *ports, struct observe *observe)
{
    struct writers *w = calloc(1, sizeof *w);
    if (w == NULL) return NULL;
    w->loop = loop;
    w->ports = ports;
    w->observe = observe;
    return w;
}

void writers_free(struct writers *writers)
{
    free(writers);
}

static const struct fsm_state *state_of(const struct writers *w)
{
    return w->ports->consensus.state(w->ports->ctx);
}

/* --- one look --- */

/* Where its results belong. NULL: the cluster has other servers, or another master, by now. */
static struct view_writers *results_of(const struct look *l)
{
    const struct fsm_cluster *c = &state_of(l->owner)->clusters[l->cluster];
    if (!c->used || c->version != l->version || c->epoch != l->epoch) return NULL;
    return observe_writers(l->owner->observe, l->cluster);
}

static struct view_watch *new_result(const struct look *l, struct view_writers *results)
{
    results->watch = (struct view_watch){.epoch = l->epoch, .kept_until = mono_add_ms(clock_mono(), KEPT_MS)};
    return &results->watch;
}

/* Both return true when the look has seen enough. */
static bool judge_master(const struct look *l, struct view_writers *results, int64_t watched_ms)
{
    results->privileged = l->privileged;
    writers_note(&l->watch, clock_mono(), &results->activity);
    if (l->purpose == FOR_ACCOUNTS) return true;
    struct view_watch *result = new_result(l, results);
    struct text t = TEXT_ON(result->clients);
    result->is_seen = writers_name(&l->watch, &t);
    if (!result->is_seen) (void)writers_name_suspects(&l->watch, &t);
    return result->is_seen || watched_ms >= writers_watch_ms(&l->watch, results, l->began_at);
}

static bool judge_replica(const struct look *l, struct view_writer *result, int64_t watched_ms)
{
    char clients[VIEW_CLIENTS_SIZE];
    struct text t = TEXT_ON(clients);
    bool is_first = l->watch.samples_n == 1;
    if (is_first && l->watch.mark == result->mark) return true; /* Nothing was written since the last look. */
    result->mark = l->watch.mark;
    bool is_seen = writers_name(&l->watch, &t);
    bool is_new = is_first ? result->is_followed : l->watch.mark != l->watch.first_mark;
    if (is_seen || (is_new && !result->is_seen && writers_name_suspects(&l->watch, &t))) {
        (void)TEXT_COPY(result->clients, clients);
        result->is_seen = is_seen;
    }
    result->is_new |= is_new;
    result->is_followed = true;
    result->due_at = mono_add_ms(clock_mono(), PAUSE_MS);
    return is_seen || watched_ms >= REPLICA_MS;
}

static void note_failure(const struct look *l, const char *error)
{
    const struct fsm_cluster *c = &state_of(l->owner)->clusters[l->cluster];
    log_limited(LOG_LEVEL_INFO, "writers.unknown", "cluster=\"%s\" server=\"%s\" text=\"%s\"", c->name,
                c->servers[l->server].name, error);
    struct view_writers *results = results_of(l);
    if (l->purpose != FOR_SWITCHOVER || results == NULL) return;
    struct view_watch *result = new_result(l, results);
    (void)TEXT_COPY(result->error, error[0] != '\0' ? error : "its answer is incomplete");
}

static bool take_answer(struct look *l, const struct db_result *result)
{
    struct view_writers *results = results_of(l);
    if (results == NULL) return true;
    bool is_cut_off = result->status == DB_LOST || (result->status == DB_ERROR && result->session_lost) ||
                      (result->connected && l->watch.samples_n > 0);
    if (is_cut_off && l->purpose == FOR_SWITCHOVER && ++l->tries_n < TRIES_MAX) {
        l->watch = (struct writers_watch){0};
        return false;
    }
    if (!writers_read_sample(result, &l->watch)) {
        note_failure(l, result->error);
        return true;
    }
    if (l->watch.samples_n == 1) l->began_at = clock_mono();
    (void)writers_read_accounts(result, true, &l->privileged);
    int64_t watched_ms = mono_since_ms(clock_mono(), l->began_at);
    if (l->purpose == FOR_REPLICA) return judge_replica(l, &results->on[l->server], watched_ms);
    return judge_master(l, results, watched_ms);
}

static void answered(void *arg, const struct db_result *result)
{
    struct look *l = arg;
    if (l->owner->stopping) return;
    l->is_over = take_answer(l, result);
    l->is_answered = true;
    l->owner->ports->clock.wake_at(l->owner->ports->ctx, clock_mono());
}

static void end(struct look *l)
{
    if (l->conn != NULL) db_close(l->conn, NULL, NULL);
    l->conn = NULL;
    l->valid_until = mono_add_ms(clock_mono(), VALID_MS);
}

static void ask(struct look *l)
{
    enum fsm_flavour flavour = state_of(l->owner)->clusters[l->cluster].flavour;
    char buffer[WRITERS_SQL_SIZE];
    struct text sql = TEXT_ON(buffer);
    if (l->watch.samples_n == 0 && flavour == FLAVOUR_MARIADB) {
        writers_write_accounts(&sql);
        text_add(&sql, ";\n");
    }
    writers_write_sample(flavour, l->is_any, &l->watch, &sql);
    MUST(!sql.cut);
    l->is_answered = false;
    if (db_query(l->conn, buffer, DEADLINE_MS, answered, l) == 0) return;
    note_failure(l, "the request could not be sent");
    end(l);
}

static struct db_conn *open_session(const struct look *l, const struct fsm_cluster *c, struct err *e)
{
    struct db_endpoint endpoint = {0};
    if (credentials_read_for(&endpoint, c->defaults_file, c->group, "-control", e) != 0 &&
        credentials_read(&endpoint, c->defaults_file, c->group, e) != 0) { /* One account may serve for both. */
        return NULL;
    }
    MUST(address_split(c->servers[l->server].address, endpoint.host, sizeof endpoint.host, &endpoint.port) == 0);
    endpoint.connect_timeout_ms = DEADLINE_MS;
    endpoint.init_sql = flavour_find(c->flavour)->session_settings;
    (void)TEXT_COPY(endpoint.program, "regent-check");
    struct db_conn *conn = db_open(l->owner->loop, &endpoint, NULL, NULL, e);
    explicit_bzero(&endpoint, sizeof endpoint);
    return conn;
}

static void begin(struct writers *w, struct look *l)
{
    const struct fsm_cluster *c = &state_of(w)->clusters[l->cluster];
    struct err e = {0};
    l->owner = w;
    l->version = c->version;
    l->epoch = c->epoch;
    l->conn = open_session(l, c, &e);
    if (l->conn != NULL) {
        ask(l);
        return;
    }
    note_failure(l, e.text);
    end(l);
}

/* --- before a switchover --- */

bool writers_await(struct writers *w, uint8_t cluster, bool may_repeat)
{
    struct look *unused = NULL;
    for (struct look *l = &w->looks[1]; l < w->looks + LOOKS_MAX; l++) {
        if (l->conn == NULL && (!mono_is_set(l->valid_until) || !mono_before(clock_mono(), l->valid_until))) {
            unused = l;
        } else if (l->cluster == cluster && results_of(l) != NULL) {
            if (l->conn != NULL) return false;
            const struct view_watch *result = &results_of(l)->watch;
            /* The operator may stop the client, and ask again at once. */
            if (result->is_seen || result->error[0] != '\0' || !may_repeat) l->valid_until = MONO_NEVER;
            return true;
        }
    }
    if (unused == NULL || w->stopping) return false;
    *unused = (struct look){.purpose = FOR_SWITCHOVER, .cluster = cluster};
    unused->server = state_of(w)->clusters[cluster].master;
    begin(w, unused);
    return false;
}

/* --- the routine --- */

static bool is_due(const struct writers *w, struct mono *due_at, int64_t period_ms)
{
    if (w->looks[0].conn != NULL || (mono_is_set(*due_at) && mono_before(clock_mono(), *due_at))) return false;
    *due_at = mono_add_ms(clock_mono(), period_ms);
    return true;
}

static void search_cluster(struct writers *w, uint8_t cluster)
{
    const struct fsm_cluster *c = &state_of(w)->clusters[cluster];
    if (!c->used || c->epoch == 0 || c->flavour == FLAVOUR_NDB) return;
    const struct fsm_plan *plan = fsm_plan_running(state_of(w), cluster);
    const struct view *view = observe_view(w->observe, cluster);
    if (view == NULL || (plan != NULL && fsm_plan_moves_writes(plan))) return;
    struct view_writers *results = observe_writers(w->observe, cluster);
    bool is_kept = results->watch.epoch == c->epoch && mono_before(clock_mono(), results->watch.kept_until);
    if (!is_kept) results->watch = (struct view_watch){0};
    int64_t accounts_ms = ACCOUNTS_MS * (state_of(w)->last_block + INT64_C(1)); /* A large group asks more rarely. */
    for (uint8_t i = 0; i < c->servers_n; i++) {
        const struct view_observation *o = &view->managers[view->self].servers[i];
        bool has_written = privileged_has_written(c, view, i);
        if (!has_written) results->on[i] = (struct view_writer){.is_followed = o->facts.channels_n > 0};
        if (o->outcome != VIEW_OK || o->refuses_control) continue;
        bool is_any = !o->facts.read_only || results->privileged.denied_to[0] != '\0';
        bool has_accounts = i == c->master && c->flavour == FLAVOUR_MARIADB;
        if (has_written && is_due(w, &results->on[i].due_at, PAUSE_MS)) {
            w->looks[0] = (struct look){.purpose = FOR_REPLICA, .is_any = is_any};
        } else if (has_accounts && is_due(w, &results->due_at, accounts_ms)) {
            w->looks[0] = (struct look){.purpose = FOR_ACCOUNTS};
        } else {
            continue;
        }
        w->looks[0].cluster = cluster;
        w->looks[0].server = i;
        begin(w, &w->looks[0]);
    }
}

void writers_run(struct writers *w)
{
    uint64_t term;
    for (struct look *l = w->looks; l < w->looks + LOOKS_MAX; l++) {
        if (l->conn == NULL || !l->is_answered) continue;
        const struct fsm_plan *plan = fsm_plan_running(state_of(w), l->cluster);
        if (l->is_over) {
            end(l);
        } else if (plan != NULL && fsm_plan_moves_writes(plan)) {
            end(l);
            l->valid_until = MONO_NEVER; /* It has not seen enough. */
        } else {
            ask(l);
        }
    }
    if (w->stopping || (mono_is_set(w->search_at) && mono_before(clock_mono(), w->search_at))) return;
    w->search_at = mono_add_ms(clock_mono(), SEARCH_MS);
    if (!w->ports->consensus.is_established(w->ports->ctx, &term)) return;
    /* One block at a time, so that no round of a large group takes long. */
    unsigned places_n = fsm_places_end(state_of(w));
    for (unsigned i = 0; i < places_n && i < FSM_BLOCK_PLACES && w->looks[0].conn == NULL; i++) {
        w->searched = (uint8_t)((w->searched + 1u) % places_n);
        search_cluster(w, w->searched);
    }
}

void writers_stop(struct writers *w)
{
    w->stopping = true;
    for (struct look *l = w->looks; l < w->looks + LOOKS_MAX; l++) {
        if (l->conn != NULL) end(l);
    }
}
