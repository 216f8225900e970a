/* Fail-stop around libraft's disk back end: guard.h says which errors libraft forgets and what that costs.
 *
 * Happy path: each method passes through. Failure modes: a synchronous error of set_term, set_vote, append, truncate or
 * snapshot_put, a snapshot that was not written, or a failed log write that only the tracer reports, set 'failed';
 * from then on received messages are freed, ticks do nothing, sends complete as cancelled, and appends are accepted but
 * never reported as written. The memory of such an append leaks on purpose: the process ends. */
#include "raft/guard.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/mark.h"
#include "lib/base/mutant.h"
#include "lib/base/text.h"
#include "lib/log.h"
#include "raft/transport.h"

enum { RESULT_VERSION = 2, RESULT_FEATURES = 1 }; /* As libraft 0.22 fills them (message.h). */

static struct guard *guard_of(struct raft_io *io)
{
    return (struct guard *)((char *)io - offsetof(struct guard, io));
}

static void fail(struct guard *g, const char *what, int rv)
{
    if (g->failed || g->closing) return;
    g->failed = true;
    g->is_corrupt = rv == RAFT_CORRUPT || rv == RAFT_MALFORMED;
    const char *why = g->io.errmsg[0] != '\0' ? g->io.errmsg : raft_strerror(rv);
    (void)snprintf(g->text, sizeof g->text, "%s: %.200s", what, why);
    log_err("raft.disk_failed", "text=\"%s\"", g->text);
}

bool guard_failed(struct guard *g)
{
    if (!g->failed && !g->closing && atomic_load_explicit(&g->trace_failed, memory_order_acquire)) {
        g->failed = true;
        (void)snprintf(g->text, sizeof g->text, "write the log: %s", g->trace_text);
        log_err("raft.disk_failed", "text=\"%s\"", g->text);
    }
    return g->failed;
}

void guard_closing(struct guard *g)
{
    g->closing = true;
}

/* The least time between two messages to a peer that libraft takes for lost. */
static void pace_lost_peers(struct guard *g)
{
    raft_set_heartbeat_timeout(g->raft, g->round_trip_ms == 0 ? GUARD_TICK_MS : 0);
}

void guard_set_round_trip(struct guard *g, unsigned ms)
{
    g->round_trip_ms = ms;
    pace_lost_peers(g);
}

/* The timer does not make up for the ticks that a busy loop has missed, while the followers go by the clock. */
static bool is_heartbeat_due(struct guard *g)
{
    if (g->ticks * GUARD_TICK_MS >= g->heartbeat_ms) return true;
    /* With the last answers unread, the leader would take its followers for lost, and step down. */
    if (g->ticks < GUARD_ANSWER_TICKS) return false;
    return g->io.time(&g->io) - g->heartbeat_at >= g->heartbeat_ms;
}

/* A leader's tick treats peers that did not answer since the last tick as lost. So the tick runs once per heartbeat,
 * with a heartbeat timeout of 0, which makes it send to all peers, so that the next tick finds their answers. */
static void run_tick(struct guard *g)
{
    g->ticks++;
    if (raft_state(g->raft) != RAFT_LEADER) {
        g->tick(&g->io);
        return;
    }
    if (!is_heartbeat_due(g)) return;
    g->ticks = 0;
    g->heartbeat_at = g->io.time(&g->io);
    raft_set_heartbeat_timeout(g->raft, 0);
    g->tick(&g->io);
    pace_lost_peers(g);
}

static void on_tick(struct raft_io *io)
{
    struct guard *g = guard_of(io);
    if (!guard_failed(g)) run_tick(g);
    g->on_tick(g->arg);
}

/* Frees what libraft would have taken over from a received message. */
static void drop_message(struct raft_message *m)
{
    if (m->type == RAFT_INSTALL_SNAPSHOT) {
        raft_configuration_close(&m->install_snapshot.conf);
        raft_free(m->install_snapshot.data.base);
    }
    if (m->type == RAFT_APPEND_ENTRIES && m->append_entries.n_entries > 0) {
        raft_free(m->append_entries.entries[0].batch); /* One batch holds the data of all of a message's entries. */
        raft_free(m->append_entries.entries);
    }
}

/* True when this follower has not heard of its leader for the baseline election timeout; or has lost it, and
 * only leaves the first turn to another voter. */
static bool is_leader_silent(struct guard *g)
{
    const struct raft *r = g->raft;
    if (raft_state(g->raft) != RAFT_FOLLOWER) return false;
    if (g->round_trip_ms != 0 && r->election_timer_start == g->hurried_start) return true;
    return g->io.time(&g->io) >= r->election_timer_start + r->election_timeout - g->heartbeat_ms;
}

/* Notes the contact: in the entry of 'id', else in an unused one, else in the oldest. */
static void note_contact(struct guard *g, raft_id id)
{
    struct guard_contact *to = &g->contacts[0];
    for (struct guard_contact *c = g->contacts; c < g->contacts + GUARD_PEERS_MAX && to->id != id; c++) {
        if (c->id == id || c->at < to->at) to = c;
    }
    raft_time now = g->io.time(&g->io);
    /* One that was away gets time to catch up. */
    bool goes_on = to->id == id && !to->is_lost && now - to->at < GUARD_BEHIND_MS && raft_state(g->raft) == RAFT_LEADER;
    *to = (struct guard_contact){.id = id, .at = now, .due = goes_on ? to->due : (struct guard_due){0}};
}

static struct guard_contact *find_contact(struct guard *g, raft_id id)
{
    for (struct guard_contact *c = g->contacts; c < g->contacts + GUARD_PEERS_MAX; c++) {
        if (c->id == id && id != 0) return c;
    }
    return NULL;
}

int64_t guard_contact_ms(struct guard *g, raft_id id)
{
    const struct guard_contact *c = find_contact(g, id);
    return c == NULL ? -1 : (int64_t)(g->io.time(&g->io) - c->at);
}

bool guard_hears(struct guard *g, raft_id id)
{
    const struct guard_contact *c = find_contact(g, id);
    return c != NULL && !c->is_lost && g->io.time(&g->io) - c->at < 2 * (raft_time)g->heartbeat_ms;
}

static void note_due(struct guard *g, struct guard_due *due, raft_index has, raft_index newest)
{
    if (has >= due->index) *due = (struct guard_due){newest, g->io.time(&g->io)};
}

static void note_progress(struct guard *g, const struct raft_message *m)
{
    raft_index match = 0;
    if (m->type == RAFT_APPEND_ENTRIES) {
        note_due(g, &g->due, raft_last_applied(g->raft), m->append_entries.leader_commit);
    } else if (m->type == RAFT_APPEND_ENTRIES_RESULT && raft_match_index(g->raft, m->server_id, &match) == 0) {
        struct guard_contact *c = find_contact(g, m->server_id);
        if (c == NULL) return;
        note_due(g, &c->due, match, raft_last_index(g->raft));
        c->reserved_kb = m->append_entries_result.capacity;
    }
}

bool guard_is_behind(struct guard *g)
{
    return raft_last_applied(g->raft) < g->due.index && g->io.time(&g->io) > g->due.at + GUARD_BEHIND_MS;
}

bool guard_is_stuck(struct guard *g, raft_id id)
{
    const struct guard_contact *c = find_contact(g, id);
    raft_index match = 0;
    if (c == NULL || raft_match_index(g->raft, id, &match) != 0) return false;
    return match < c->due.index && c->at > c->due.at + GUARD_STUCK_MS;
}

unsigned guard_reserved_kb(struct guard *g, raft_id id)
{
    const struct guard_contact *c = find_contact(g, id);
    return c != NULL ? c->reserved_kb : 0;
}

/* guard.h says why. The entries that are cut off are in the same batch, which is freed as a whole. */
static void cut_before_configuration(struct raft_append_entries *m)
{
    for (unsigned i = 1; i < m->n_entries; i++) {
        if (m->entries[i].type != RAFT_CHANGE) continue;
        m->n_entries = i;
        return;
    }
}

/* libraft would lower its commit index to the end of a batch that comes again, as one that was cut may. A snapshot of
 * that moment would have a later state than its index says. */
static void keep_commit_index(struct guard *g, struct raft_append_entries *m)
{
    if (m->prev_log_index + m->n_entries < raft_commit_index(g->raft)) m->leader_commit = 0;
}

static void on_own_sent(struct raft_io_send *req, int status)
{
    (void)status;
    free(req);
}

/* Answers a leader of an older term in libraft's place: guard.h. */
static void refuse_old_term(struct guard *g, const struct raft_message *m)
{
    struct raft_message reply = {.type = RAFT_APPEND_ENTRIES_RESULT, .server_id = m->server_id,
                                 .server_address = m->server_address};
    reply.append_entries_result = (struct raft_append_entries_result){
        .version = RESULT_VERSION, .term = RAFT_COMPAT_TERM(g->raft), .rejected = 1, .last_log_index = 0,
        .features = RESULT_FEATURES, .capacity = g->io.capacity};
    struct raft_io_send *req = calloc(1, sizeof *req);
    if (req != NULL && g->io.send(&g->io, req, &reply, on_own_sent) != 0) free(req);
}

bool guard_note_lead(struct raft *r)
{
    if (raft_state(r) != RAFT_LEADER || RAFT_COMPAT_NOTED_STATE(r) == RAFT_LEADER) return false;
    MARK(guard_notes_lead);
    RAFT_COMPAT_NOTED_STATE(r) = RAFT_LEADER;
    return true;
}

bool guard_is_late_vote(struct raft *r, const struct raft_message *message)
{
    return message->type == RAFT_REQUEST_VOTE_RESULT && raft_state(r) != RAFT_CANDIDATE;
}

static bool is_of_old_term(struct guard *g, const struct raft_message *m)
{
    uint64_t term = RAFT_COMPAT_TERM(g->raft);
    if (m->type == RAFT_APPEND_ENTRIES) return m->append_entries.term < term;
    return m->type == RAFT_INSTALL_SNAPSHOT && m->install_snapshot.term < term;
}

/* A leader without io_snapshot_get() may have sent a snapshot with too low a term, to this node or to today's leader.
 * libraft would free the entries behind it twice, after each start. A snapshot is committed, so the logs do agree. */
static void check_snapshot_term(struct guard *g, struct raft_append_entries *entries)
{
    raft_term own = RAFT_COMPAT_SNAPSHOT(g->raft).term;
    if (entries->prev_log_index != RAFT_COMPAT_SNAPSHOT(g->raft).index) return;
    if (entries->prev_log_term > own) fail(g, "the snapshot has another term than the leader's log", RAFT_CORRUPT);
    else entries->prev_log_term = own;
}

static void on_recv(struct raft_io *io, struct raft_message *m)
{
    struct guard *g = guard_of(io);
    if (!g->closing && g->is_removed != NULL && g->is_removed(g->arg, m->server_id)) {
        drop_message(m);
        return;
    }
    note_contact(g, m->server_id);
    if (!g->closing) note_progress(g, m);
    if (m->type == RAFT_APPEND_ENTRIES) cut_before_configuration(&m->append_entries);
    if (m->type == RAFT_APPEND_ENTRIES) keep_commit_index(g, &m->append_entries);
    if (m->type == RAFT_APPEND_ENTRIES && !is_of_old_term(g, m)) check_snapshot_term(g, &m->append_entries);
    bool unsafe_snapshot = m->type == RAFT_INSTALL_SNAPSHOT && RAFT_COMPAT_SNAPSHOT_BUSY(g->raft);
    if (!g->closing && (guard_failed(g) || unsafe_snapshot)) {
        drop_message(m);
        return;
    }
    if (!g->closing && is_of_old_term(g, m)) {
        MARK(guard_old_term);
        refuse_old_term(g, m);
        drop_message(m);
        return;
    }
    if (guard_is_late_vote(g->raft, m)) {
        if (raft_state(g->raft) == RAFT_FOLLOWER) MARK(guard_late_vote);
        return;
    }
    if (m->type == RAFT_REQUEST_VOTE && is_leader_silent(g)) m->request_vote.disrupt_leader = true;
    if (m->type == RAFT_TIMEOUT_NOW) g->handed_term = m->timeout_now.term + 1;
    g->recv(io, m);
    (void)guard_note_lead(g->raft);
}

static int io_start(struct raft_io *io, unsigned msecs, raft_io_tick_cb tick, raft_io_recv_cb recv)
{
    struct guard *g = guard_of(io);
    g->tick = tick;
    g->recv = recv;
    return g->inner.start(io, msecs, on_tick, on_recv);
}

/* The code of libraft for an error of the seal. */
static int seal_code(int rc)
{
    if (rc == 0) return 0;
    return rc == -ENOSPC ? RAFT_NOSPACE : RAFT_IOERR;
}

/* libraft sets the term before each vote, also the one that is there, and raft_uv writes "no vote" with it: a crash
 * before the vote follows would lose one that was given before in that term. */
static int io_set_term(struct raft_io *io, raft_term term)
{
    struct guard *g = guard_of(io);
    if (term == g->seal.state.term && !guard_failed(g)) return 0;
    int rv = guard_failed(g) ? RAFT_IOERR : g->inner.set_term(io, term);
    if (rv == 0) rv = seal_code(seal_vote(&g->seal, term, 0));
    if (rv != 0) fail(g, "write the term", rv);
    return rv;
}

static int io_set_vote(struct raft_io *io, raft_id id)
{
    struct guard *g = guard_of(io);
    if (MUTANT(lose_vote)) return 0;
    int rv = guard_failed(g) ? RAFT_IOERR : g->inner.set_vote(io, id);
    if (rv == 0) rv = seal_code(seal_vote(&g->seal, g->seal.state.term, id));
    if (rv != 0) fail(g, "write the vote", rv);
    return rv;
}

/* An append on its way to the disk, in place of libraft's request. */
struct append {
    struct raft_io_append req; /* First. */
    struct guard *g;
    struct raft_io_append *orig;
    const struct raft_entry *entries; /* libraft keeps them until it is called back. */
    unsigned entries_n;
    uint64_t index, term; /* Of its last entry. */
    unsigned cuts;
};

static void on_append(struct raft_io_append *req, int status)
{
    struct append *a = (struct append *)req;
    struct raft_io_append *orig = a->orig;
    /* The entries were cut off meanwhile. */
    if (status == 0 && a->cuts == a->g->cuts) seal_raise(&a->g->seal, a->index, a->term);
    free(a);
    orig->cb(orig, status);
}

static void begin_held_append(struct guard *g)
{
    struct append *a = g->held;
    if (a == NULL) return;
    g->held = NULL;
    int rv = guard_failed(g) ? RAFT_IOERR : g->inner.append(&g->io, &a->req, a->entries, a->entries_n, on_append);
    if (rv == 0) return;
    free(a);
    fail(g, "append to the log", rv);
}

void guard_hold_append(struct guard *g)
{
    g->holds_append = true;
}

void guard_release_append(struct guard *g)
{
    g->holds_append = false;
    begin_held_append(g);
}

/* Never returns an error: libraft frees the entries twice when append or truncate fail. */
static int io_append(struct raft_io *io, struct raft_io_append *req, const struct raft_entry entries[], unsigned n,
                     raft_io_append_cb cb)
{
    struct guard *g = guard_of(io);
    req->cb = cb;
    begin_held_append(g);
    if (guard_failed(g)) return 0;
    g->held = calloc(1, sizeof *g->held);
    if (g->held == NULL) {
        fail(g, "append to the log", RAFT_NOMEM);
        return 0;
    }
    *g->held = (struct append){.g = g, .orig = req, .entries = entries, .entries_n = n, .cuts = g->cuts,
                               .index = g->append_next + n - 1, .term = entries[n - 1].term};
    g->append_next += n;
    if (!g->holds_append) begin_held_append(g);
    return 0;
}

/* libraft calls this before each append with its first index; mostly there is nothing to cut. */
static int io_truncate(struct raft_io *io, raft_index index)
{
    struct guard *g = guard_of(io);
    begin_held_append(g);
    if (guard_failed(g)) return 0;
    int rv = 0;
    if (index != g->append_next) {
        g->cuts++;
        rv = seal_code(seal_lower(&g->seal, index));
    }
    g->append_next = index;
    if (rv == 0) rv = g->inner.truncate(io, index);
    if (rv != 0) fail(g, "truncate the log", rv);
    return 0;
}

/* A refused vote of term 0, which is older than that of every candidate. */
void guard_touch(struct guard *g, raft_id id, const char *address)
{
    struct raft_message m = {.type = RAFT_REQUEST_VOTE_RESULT, .server_id = id, .server_address = address};
    if (g->closing || guard_failed(g)) return;
    struct raft_io_send *req = calloc(1, sizeof *req);
    if (req != NULL && g->inner.send(&g->io, req, &m, on_own_sent) != 0) free(req);
}

/* A message for another address of the same peer makes libraft close its connection; it stays queued for nowhere until
 * the next real message, for the real address, replaces that connection too, and connects. */
void guard_drop_connection(struct guard *g, raft_id id)
{
    guard_touch(g, id, TRANSPORT_NOWHERE);
}

const struct raft_message *guard_with_term(const struct raft *r, const struct raft_message *message,
                                           struct raft_message *copy)
{
    const struct raft_request_vote_result *vote = &message->request_vote_result;
    if (message->type != RAFT_REQUEST_VOTE_RESULT || !vote->pre_vote || vote->vote_granted) return message;
    if (vote->term >= r->current_term) return message;
    *copy = *message;
    copy->request_vote_result.term = r->current_term;
    return copy;
}

static const struct raft_message *with_snapshot_term(const struct guard *g, const struct raft_message *message,
                                                     struct raft_message *copy)
{
    if (message->type != RAFT_INSTALL_SNAPSHOT) return message;
    MUST(g->loaded_term != 0); /* libraft sends it from within on_snapshot_get(). */
    *copy = *message;
    copy->install_snapshot.last_term = g->loaded_term;
    return copy;
}

/* Never returns an error either: it would make libraft free received entries that it has already taken over. */
static int io_send(struct raft_io *io, struct raft_io_send *req, const struct raft_message *message,
                   raft_io_send_cb cb)
{
    struct guard *g = guard_of(io);
    struct raft_message copy;
    message = guard_with_term(g->raft, message, &copy);
    message = with_snapshot_term(g, message, &copy);
    req->cb = cb;
    int rv = guard_failed(g) ? RAFT_CANCELED : g->inner.send(io, req, message, cb);
    if (rv == RAFT_IOERR) guard_drop_connection(g, message->server_id); /* It would fail for ever. */
    if (rv != 0) cb(req, rv);
    return 0;
}

/* How many voters without 'lost' come before us in the configuration. */
static unsigned rank_without(const struct raft *r, raft_id lost)
{
    unsigned rank = 0;
    for (unsigned i = 0; i < r->configuration.n && r->configuration.servers[i].id != r->id; i++) {
        if (r->configuration.servers[i].role == RAFT_VOTER && r->configuration.servers[i].id != lost) rank++;
    }
    return rank;
}

/* Follower: the election timer runs out soon, as if the leader had been silent for that long. Between regions
 * even the first one waits a little: the others may learn of the loss later, and would refuse. */
static void hurry_election(struct guard *g, raft_id lost)
{
    struct raft *r = g->raft;
    raft_time now = g->io.time(&g->io);
    if (raft_state(r) != RAFT_FOLLOWER || r->follower_state.current_leader.id != lost) return;
    unsigned timeout = r->follower_state.randomized_election_timeout;
    unsigned wait = rank_without(r, lost) * (3 * GUARD_TICK_MS + 2 * g->round_trip_ms) + g->round_trip_ms / 4;
    if (g->round_trip_ms != 0 && wait > timeout) wait = timeout; /* libraft's timer cannot begin in the future. */
    if (now > timeout) g->hurried_start = r->election_timer_start = now + wait - timeout;
}

void guard_peer_lost(struct guard *g, raft_id id)
{
    if (g->closing || guard_failed(g)) return;
    struct guard_contact *contact = find_contact(g, id);
    if (contact != NULL) contact->is_lost = true;
    guard_drop_connection(g, id);
    hurry_election(g, id);
}

static void on_snapshot_put(struct raft_io_snapshot_put *put, int status)
{
    struct guard *g = put->data;
    struct raft_io_snapshot_put *req = g->put_req;
    if (status != 0 && status != RAFT_CANCELED) fail(g, "write a snapshot", status);
    if (status == 0 && g->install_index != 0) seal_raise(&g->seal, g->install_index, g->install_term);
    g->install_index = 0;
    g->put_req = NULL;
    req->cb(req, status);
}

/* A snapshot of the leader replaces the whole log, which may have gone on with other entries. */
static int begin_install(struct guard *g, const struct raft_snapshot *snapshot)
{
    g->cuts++;
    g->install_index = snapshot->index;
    g->install_term = snapshot->term;
    return g->seal.state.index < snapshot->index ? 0 : seal_code(seal_lower(&g->seal, 0));
}

static int io_snapshot_put(struct raft_io *io, unsigned trailing, struct raft_io_snapshot_put *req,
                           const struct raft_snapshot *snapshot, raft_io_snapshot_put_cb cb)
{
    struct guard *g = guard_of(io);
    begin_held_append(g);
    if (guard_failed(g)) return RAFT_IOERR;
    MUST(g->put_req == NULL);
    int rv = trailing == 0 ? begin_install(g, snapshot) : 0;
    if (rv != 0) {
        fail(g, "write a snapshot", rv);
        return rv;
    }
    g->put_req = req;
    g->put.data = g;
    req->cb = cb;
    rv = g->inner.snapshot_put(io, trailing, &g->put, snapshot, on_snapshot_put);
    if (rv == 0) return 0;
    g->put_req = NULL;
    fail(g, "write a snapshot", rv);
    return rv;
}

/* A snapshot on its way from the disk to a follower, in place of libraft's request. */
struct load {
    struct raft_io_snapshot_get req; /* First. */
    struct guard *g;
    struct raft_io_snapshot_get *orig;
};

static void on_snapshot_get(struct raft_io_snapshot_get *req, struct raft_snapshot *snapshot, int status)
{
    struct load load = *(struct load *)req;
    free(req);
    if (status != 0) {
        raft_free(snapshot);
        raft_free(load.orig->data); /* libraft's callback would also free what was never loaded. */
        fail(load.g, "read a snapshot", status);
        return;
    }
    load.g->loaded_term = snapshot->term;
    load.orig->cb(load.orig, snapshot, 0);
    load.g->loaded_term = 0;
}

static int io_snapshot_get(struct raft_io *io, struct raft_io_snapshot_get *req, raft_io_snapshot_get_cb cb)
{
    struct load *load = malloc(sizeof *load);
    if (load == NULL) return RAFT_NOMEM;
    *load = (struct load){.g = guard_of(io), .orig = req};
    req->cb = cb;
    int rv = load->g->inner.snapshot_get(io, &load->req, on_snapshot_get);
    if (rv != 0) free(load);
    return rv;
}

/* libraft has no other sign of these two. A message is in a static buffer of its call site: it is read at once. */
static void on_trace(struct raft_tracer *t, int type, const void *data)
{
    static const char *const bad[] = {"retry failed write", "truncate segment "};
    struct guard *g = t->impl;
    const struct raft_tracer_info *info = data;
    if (type != RAFT_TRACER_DIAGNOSTIC) return;
    const char *message = info->diagnostic.message;
    for (size_t i = 0; i < ARRAY_LEN(bad); i++) {
        if (strncmp(message, bad[i], strlen(bad[i])) != 0) continue;
        if (atomic_exchange(&g->trace_claimed, true)) return;
        (void)TEXT_COPY(g->trace_text, message);
        atomic_store_explicit(&g->trace_failed, true, memory_order_release);
    }
}

void guard_wrap(struct guard *g, struct raft *raft, unsigned heartbeat_ms)
{
    g->raft = raft;
    g->heartbeat_ms = heartbeat_ms;
    g->inner = g->io;
    g->io.start = io_start;
    g->io.set_term = io_set_term;
    g->io.set_vote = io_set_vote;
    g->io.append = io_append;
    g->io.truncate = io_truncate;
    g->io.send = io_send;
    g->io.snapshot_put = io_snapshot_put;
    g->io.snapshot_get = io_snapshot_get;
    g->tracer = (struct raft_tracer){.impl = g, .version = 2, .emit = on_trace};
    raft_uv_set_tracer(&g->io, &g->tracer);
}
