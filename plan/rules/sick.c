/* Masters that answer and commit nothing: sick.h. PURE.
 *
 * The evidence is the clients' own commits, so an idle master is never suspected, unless a failover has taken its
 * ackers. A session that waits for a lock is not at its commit, and each commit that ends starts the count again
 * (manager/observe.c). Heartbeats are no veto: they need no disk. */
#include "plan/sick.h"

#include <string.h>

#include "lib/base/mark.h"
#include "lib/base/mutant.h"
#include "plan/evidence.h"
#include "plan/rules/async.h"
#include "plan/rules/work.h"
#include "plan/stop_device.h"
#include "plan/unit.h"

enum { ROW_MS = 1 }; /* Enough for a row of 100 kB on a disk that writes 100 MB/s. */

/* --- unusable --- */

/* MariaDB shows no progress while it copies a huge transaction into the binary log, so its size earns it time. */
static int64_t patience_ms(const struct fsm_cluster *cluster, const struct view_commits *commits)
{
    if (MUTANT(slow_is_stuck)) return 1;
    return fsm_write_timeout_ms(cluster->write_timeout_ms) +
           (commits->space_n > 0 ? 0 : (int64_t)commits->open_rows * ROW_MS);
}

static bool is_overdue(const struct fsm_cluster *cluster, const struct view_facts *f)
{
    return f->commits.stuck_ms >= patience_ms(cluster, &f->commits);
}

static bool is_unacknowledged(const struct fsm_cluster *cluster, const struct view_facts *f)
{
    return f->stalled_ms >= fsm_write_timeout_ms(cluster->write_timeout_ms);
}

/* How many managers find it so. A reading does not count when a newer one shows that a commit has moved since. */
static unsigned witnesses(const struct fsm_cluster *cluster, const struct view *view, uint8_t server,
                          bool (*is_so)(const struct fsm_cluster *, const struct view_facts *))
{
    const struct view_observation *newest = evidence_asked_last(cluster, view, server);
    unsigned n = 0;
    if (newest == NULL || evidence_is_foreign(cluster, server, &newest->facts)) return 0;
    for (uint8_t m = 0; m < view->managers_n; m++) {
        const struct view_observation *o = &view->managers[m].servers[server];
        if (!evidence_heard(view, m) || !evidence_ok(cluster, o) || !is_so(cluster, &o->facts)) continue;
        n += o->facts.started_s == newest->facts.started_s && o->facts.yes_tx == newest->facts.yes_tx &&
             text_equal(o->facts.binlog, newest->facts.binlog);
    }
    return n;
}

static bool is_full_or_overdue(const struct fsm_cluster *cluster, const struct view_facts *f)
{
    return is_overdue(cluster, f) || (f->commits.space_n > 0 && f->commits.pending_n > 0 && f->wait_sessions == 0);
}

bool sick_cannot_close(const struct fsm_cluster *cluster, const struct view *view, uint8_t server)
{
    return witnesses(cluster, view, server, is_full_or_overdue) > 0;
}

/* --- blocked --- */

/* A refused login is no such error: another master would refuse it too. */
static bool is_network_error(uint32_t io_errno)
{
    enum { NO_SOCKET = 2002, NO_CONNECTION = 2003, CONNECTION_LOST = 2013 };
    return io_errno == 0 || io_errno == NO_SOCKET || io_errno == NO_CONNECTION || io_errno == CONNECTION_LOST;
}

/* True when the managers read every acker, and every replica that they read fails to reach the master. Any
 * other replica may still be made its acker, which costs less than a failover. */
static bool is_cut_off(const struct fsm_cluster *cluster, const struct view *view)
{
    const struct fsm_reign *reign = fsm_reign_current(cluster);
    if (fsm_durability_now(cluster) != DURABILITY_LOSSLESS || reign == NULL || !reign->lossless) return false;
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        const struct view_observation *o = evidence_best(cluster, view, i);
        const struct view_channel *ch = o != NULL ? evidence_channel_from(cluster, &o->facts, cluster->master) : NULL;
        if (!fsm_set_has(reign->ackers, i) && (ch == NULL || cluster->servers[i].state != SERVER_MEMBER)) continue;
        if (ch == NULL || ch->io != VIEW_IO_CONNECTING || !is_network_error(ch->io_errno)) return false;
    }
    return true;
}

bool sick_is_due(const struct fsm_cluster *cluster, const struct view *view, enum diagnosis_row row)
{
    unsigned majority = evidence_majority(view);
    if (row == DIAGNOSIS_UNUSABLE) return witnesses(cluster, view, cluster->master, is_overdue) >= majority;
    /* The former ackers have transactions of the newer reign, so they never acknowledge for this master again. */
    if (row == DIAGNOSIS_BLOCKED && fsm_reign_is_superseded(cluster)) {
        MARK(sick_is_superseded);
        return true;
    }
    return row == DIAGNOSIS_BLOCKED && is_cut_off(cluster, view) &&
           witnesses(cluster, view, cluster->master, is_unacknowledged) >= majority;
}

/* --- the same trouble elsewhere --- */

/* A failover ends such a lock. */
static bool waits_for_lock(const char *state)
{
    static const char end[] = " lock";
    size_t length = strlen(state);
    return length >= strlen(end) && text_equal(state + length - strlen(end), end);
}

const char *sick_replica_problem(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    const struct view_channel *ch = &f->channels[0];
    if (MUTANT(promotes_sick) || f->channels_n == 0 || !ch->applier || ch->delay_s > 0) return NULL;
    bool is_full = text_equal(ch->doing, VIEW_WAITS_FOR_SPACE) || (f->held_up_ms > 0 && f->commits.space_n > 0);
    if (is_full) return "its disk is full: free space there";
    if (waits_for_lock(ch->doing) || f->commits.has_locked_worker) return NULL;
    /* Beside a dead master a long transaction is the likelier cause, and is waited for. */
    if (f->held_up_ms < fsm_write_timeout_ms(w->cluster->write_timeout_ms) / 2 ||
        !sick_cannot_close(w->cluster, w->in->view, w->cluster->master)) {
        return NULL;
    }
    return "it commits nothing either: check its disk";
}

/* --- telling --- */

static bool lacks_fence(const struct fsm_cluster *cluster)
{
    const struct fsm_reign *reign = fsm_reign_current(cluster);
    bool can_do_without = cluster->allow_unfenced || cluster->fence.assumes_no_pause || device_is_needed(cluster);
    return reign != NULL && !reign->lossless && !(async_is_unprotected(cluster) && can_do_without);
}

int64_t sick_replaced_after_ms(const struct fsm_cluster *cluster, const struct view *view)
{
    const struct view_observation *o = evidence_best(cluster, view, cluster->master);
    if (o == NULL || o->facts.commits.pending_n == 0) return -1;
    if (unit_prevents_fence(cluster, fsm_reign_current(cluster)) || lacks_fence(cluster)) return -1;
    return patience_ms(cluster, &o->facts.commits);
}

void sick_add_outlook(const struct fsm_cluster *cluster, const struct view *view, struct text *t)
{
    const struct view_observation *o = evidence_best(cluster, view, cluster->master);
    const struct fsm_reign *reign = fsm_reign_current(cluster);
    if (o == NULL || o->facts.commits.pending_n == 0) {
        text_add(t, "Regent replaces it only when commits queue for its disk, never for a lock");
    } else if (unit_prevents_fence(cluster, reign)) {
        unit_add_advice(cluster, t);
    } else if (lacks_fence(cluster)) {
        text_addf(t, "it cannot be made read-only, and no replica can fence it: repair its disk, or stop its host, "
                     "then regent failover %s --accept-loss", cluster->name);
    } else {
        const struct view_commits *c = &o->facts.commits;
        text_addf(t, "a failover is due when %u managers have seen a commit hang for %lld s (detect.write_timeout, "
                     "more for large transactions), so far %lld s", evidence_majority(view),
                  (long long)patience_ms(cluster, c) / 1000, (long long)c->stuck_ms / 1000);
    }
}

static void add_blocked_outlook(const struct work *w, struct text *t)
{
    if (is_cut_off(w->cluster, w->in->view)) {
        text_addf(t, "no replica reaches it, so a failover is due when commits have waited for %u s "
                     "(detect.write_timeout)", fsm_write_timeout_ms(w->cluster->write_timeout_ms) / 1000);
        return;
    }
    text_add(t, "after 2 s another replica acknowledges its commits; if none can, ");
    if (fsm_durability_now(w->cluster) == DURABILITY_LOSSLESS) text_add(t, "commits wait");
    else text_add(t, w->cluster->acks_n > 1 ? "it continues with fewer" : "it continues without one");
}

void sick_say_next(struct work *w)
{
    enum diagnosis_row row = w->update->diagnosis.row;
    if (w->in->state->version < 2 || (row != DIAGNOSIS_UNUSABLE && row != DIAGNOSIS_BLOCKED)) return;
    struct text why = work_why(w);
    if (row == DIAGNOSIS_UNUSABLE) sick_add_outlook(w->cluster, w->in->view, &why);
    else add_blocked_outlook(w, &why);
    work_look_again(w); /* No event reports that the time is over. */
}
