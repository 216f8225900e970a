/* The texts of a diagnosis: evidence line by line, and what would change the verdict. PURE. */
#include "plan/rules/diagnose_text.h"

#include "fsm/phrase.h"
#include "plan/evidence.h"
#include "plan/promoted.h"

static const char *io_text(enum view_io io)
{
    switch (io) {
    case VIEW_IO_NO: return "stopped";
    case VIEW_IO_CONNECTING: return "connecting";
    case VIEW_IO_YES: return "connected";
    }
    return "?";
}

static void add_age(struct text *t, int64_t age_ms)
{
    if (age_ms < 0) text_add(t, " (never)");
    else text_addf(t, " (age %lld ms)", (long long)age_ms);
}

static void add_commits(struct text *t, const struct view_commits *c)
{
    if (c->space_n > 0) text_addf(t, ", %u sessions wait for disk space", c->space_n);
    if (c->locked_n > 0) text_addf(t, ", %u wait for a lock", c->locked_n);
    if (c->stuck_ms <= 0) return;
    text_addf(t, ", %u commits hang for %lld ms, %u rows are uncommitted", c->pending_n, (long long)c->stuck_ms,
              c->open_rows);
}

static void add_manager(struct text *t, const struct fsm_cluster *cluster, const struct view *view, uint8_t m,
                        uint8_t server)
{
    const struct view_manager *manager = &view->managers[m];
    const struct view_observation *o = &manager->servers[server];
    text_addf(t, "%s -> %s: ", manager->name, cluster->servers[server].name);
    if (!evidence_heard(view, m)) {
        text_add(t, "not heard from\n");
        return;
    }
    if (o->outcome == VIEW_REFUSED) {
        text_addf(t, "refused %ux in %lld ms", o->refused_n, (long long)o->refused_span_ms);
    } else if (o->outcome == VIEW_NONE && o->error[0] != '\0') {
        text_add(t, o->error);
    } else {
        text_add(t, view_outcome_text(o->outcome));
    }
    if (o->outcome == VIEW_OK && o->facts.set) text_add(t, o->facts.read_only ? ", read-only" : ", writable");
    if (o->outcome == VIEW_OK && evidence_is_foreign(cluster, server, &o->facts)) {
        text_add(t, ", another server than the one registered");
    }
    if (o->outcome == VIEW_OK && o->facts.wait_sessions > 0) {
        text_addf(t, ", %u commits wait, %u semi-sync replicas", o->facts.wait_sessions, o->facts.source_clients);
        if (o->facts.stalled_ms > 0)
            text_addf(t, ", none acknowledged for %lld ms", (long long)o->facts.stalled_ms);
    }
    if (o->outcome == VIEW_OK) add_commits(t, &o->facts.commits);
    if (!view_outcome_is_alive(o->outcome) && o->failing_ms > 0) {
        text_addf(t, ", no answer for %lld ms", (long long)o->failing_ms);
    }
    add_age(t, o->age_ms);
    text_add(t, "\n");
}

static void add_channel(struct text *t, const char *name, const struct view_channel *ch, int64_t age_ms)
{
    text_addf(t, "%s IO thread: %s", name, io_text(ch->io));
    if (ch->io != VIEW_IO_YES && ch->io_errno != 0) text_addf(t, ", errno %u", ch->io_errno);
    if (ch->idle_ms >= 0) text_addf(t, ", idle %lld ms", (long long)ch->idle_ms);
    add_age(t, age_ms);
    text_add(t, "\n");
    if (ch->applier) return;
    text_addf(t, "%s SQL thread: stopped", name);
    if (ch->sql_errno != 0) text_addf(t, ", errno %u", ch->sql_errno);
    text_add(t, " (no reason to replace the master)\n");
}

static void add_follower(struct text *t, const struct fsm_cluster *cluster, const struct view *view, uint8_t server,
                         uint8_t master)
{
    const char *name = cluster->servers[server].name;
    const struct view_observation *best = evidence_best(cluster, view, server);
    if (best == NULL) {
        const struct view_observation *o = evidence_self(view, server);
        text_addf(t, "%s: cannot be read, %s", name, view_outcome_text(o->outcome));
        add_age(t, o->age_ms);
        text_add(t, "\n");
        return;
    }
    const struct view_channel *ch = evidence_channel_from(cluster, &best->facts, master);
    if (ch != NULL) add_channel(t, name, ch, best->age_ms);
    else text_addf(t, "%s: no channel from %s\n", name, cluster->servers[master].name);
}

void diagnosis_evidence(const struct fsm_cluster *cluster, const struct view *view, uint8_t master, struct text *t)
{
    if (master >= cluster->servers_n) return;
    for (uint8_t m = 0; m < view->managers_n; m++) add_manager(t, cluster, view, m, master);
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        if (i != master) add_follower(t, cluster, view, i, master);
    }
}

struct text diagnose_begin_evidence(const struct fsm_state *state, const struct fsm_cluster *cluster,
                                    const struct view *view, char evidence[FSM_EVIDENCE_SIZE])
{
    struct text t = text_on(evidence, FSM_EVIDENCE_SIZE);
    int64_t least_ms = INT64_MAX;
    unsigned silent_n = 0;
    if (cluster->master >= cluster->servers_n) return t;
    for (uint8_t m = 0; m < view->managers_n; m++) {
        const struct view_observation *o = &view->managers[m].servers[cluster->master];
        if (!evidence_heard(view, m) || view_outcome_is_alive(o->outcome) || o->failing_ms <= 0) continue;
        if (o->failing_ms < least_ms) least_ms = o->failing_ms;
        silent_n++;
    }
    uint64_t silence_ms = 2 * silent_n > view->managers_n ? (uint64_t)least_ms : 0;
    PHRASE_ADD(&t, state->version, probed, cluster->servers[cluster->master].name, PHRASE_NUMBER(silence_ms));
    return t;
}

static const char *change_of_row(enum diagnosis_row row)
{
    switch (row) {
    case DIAGNOSIS_NOT_ENROLLED: return "a readable, writable declared master whose replicas follow it";
    case DIAGNOSIS_PAUSED: return "an operator resumes the cluster";
    case DIAGNOSIS_RESTARTED:
        return "a majority of the managers reads it writable; a replica that is ahead of it, settings that are not "
               "durable, or the third restart in ten minutes call for a failover";
    case DIAGNOSIS_BLOCKED:
        return "a semi-sync replica attaches to the master, a commit is acknowledged, or the waiting commits end";
    case DIAGNOSIS_UNUSABLE:
        return "a commit ends on the master: space was freed on its disk, the disk works again, or the lock is gone";
    case DIAGNOSIS_ALARM: return "the error is corrected (account, connection limit), or the master stops answering";
    case DIAGNOSIS_GONE: return "a replica is connected to the master, or a majority of the managers reaches it";
    case DIAGNOSIS_SILENT: return "a replica hears from the master, or a majority of the managers reaches it";
    case DIAGNOSIS_RECEIVERS_ALIVE: return "all reachable replicas lose the master, or hear nothing for the timeout";
    case DIAGNOSIS_BLIND: return "a majority of the managers reports on the master";
    case DIAGNOSIS_OK:
    case DIAGNOSIS_CLOSED:
    case DIAGNOSIS_PROMOTED:
    case DIAGNOSIS_MINORITY:
    case DIAGNOSIS_WAITING:
    case DIAGNOSIS_ROWS_N: break;
    }
    return NULL;
}

void diagnosis_change(const struct fsm_cluster *cluster, const struct view *view, enum diagnosis_row row,
                      struct text *t)
{
    const char *text = change_of_row(row);
    if (row == DIAGNOSIS_ALARM && view_is_offline(evidence_self(view, cluster->master))) {
        text_add(t, "an operator switches offline_mode off, or the master stops answering");
    } else if (text != NULL) {
        text_add(t, text);
    } else if (row == DIAGNOSIS_CLOSED) {
        text_addf(t, "an operator makes it writable (SET GLOBAL read_only = 0), or replaces it: regent failover %s",
                  cluster->name);
    } else if (row == DIAGNOSIS_PROMOTED) {
        promoted_report_change(cluster, view, t);
    } else if (row == DIAGNOSIS_WAITING) {
        uint32_t refused_ms = diagnose_refused_ms(cluster, view);
        text_addf(t, "%u managers are refused twice, %u ms apart, or get no answer for %u ms; and a replica confirms "
                     "that it has lost the master", evidence_majority(view),
                  refused_ms != 0 ? refused_ms : DIAGNOSE_REFUSED_MS, cluster->timeout_ms);
    } else {
        text_addf(t, "%u of %u managers are refused by the master or cannot reach it for %u ms, and no replica still "
                     "hears it", evidence_majority(view), view->managers_n, cluster->timeout_ms);
    }
}

const char *diagnosis_name(enum diagnosis_row row)
{
    static const char *const names[] = {
#define X(id, name, acts, text) #name,
        DIAGNOSIS_ROWS(X)
#undef X
    };
    return (size_t)row < ARRAY_LEN(names) ? names[row] : "?";
}

const char *diagnosis_text(enum diagnosis_row row)
{
    static const char *const texts[] = {
#define X(id, name, acts, text) text,
        DIAGNOSIS_ROWS(X)
#undef X
    };
    return (size_t)row < ARRAY_LEN(texts) ? texts[row] : "?";
}
