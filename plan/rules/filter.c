/* Which servers leave data out, and their quarantine. See filter.h. PURE.
 *
 * Happy path: no server has such a setting. Failure modes: a setting that came and went between two probes is not seen.
 * For the master only binary log filters count, because it has no source. */
#include "plan/rules/filter.h"

#include <string.h>

#include "fsm/filters.h"
#include "fsm/kind.h"
#include "lib/base/mark.h"
#include "model/advice.h"
#include "model/position.h"
#include "plan/binlog.h"
#include "plan/doubt.h"
#include "plan/evidence.h"
#include "plan/rules/ahead.h"
#include "plan/rules/choose.h"

static void add(struct text *t, const char *filters)
{
    if (filters[0] != '\0') text_addf(t, "%s%s", t->len > 0 ? ", " : "", filters);
}

/* A channel from outside of the cluster brings other data: its filters leave out nothing of this cluster. */
static bool is_of_cluster(const struct fsm_cluster *cluster, const struct view_facts *f, const struct view_channel *ch)
{
    if (f->channels_n == 1) return true;
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        if (evidence_channel_from(cluster, f, i) == ch) return true;
    }
    return false;
}

bool filter_is_unlogged(const struct fsm_cluster *cluster, const struct view_facts *facts)
{
    return !fsm_filters_allow(cluster->filters, facts->unlogged.filters);
}

const char *filter_logging_problem(const struct view_facts *f)
{
    if (f->has_binlog_failed) return NULL; /* No option is wrong: plan/binlog.h. */
    if (!f->binlog_on) return "its binary log is off: restart it with log_bin";
    if (f->log_replica_updates) return NULL;
    return ADVICE(f, "it does not log what it replicates: restart it with ", ADVICE_LOG_UPDATES, " = 1");
}

/* Its rows are right, but its binary log gets a gap, which a later reader on MariaDB passes without an error. A server
 * that is not registered yet only waits for the setting. */
static bool applies_unlogged(const struct fsm_cluster *cluster, uint8_t server, const struct view_facts *f)
{
    if (server == cluster->master || cluster->servers[server].identity[0] == '\0') return false;
    return f->channels_n > 0 && f->channels[0].applier && filter_logging_problem(f) != NULL;
}

bool filter_list(const struct fsm_cluster *cluster, uint8_t server, const struct view_facts *facts, struct text *t)
{
    char buffer[VIEW_FILTERS_SIZE * 2];
    struct text filters = TEXT_ON(buffer);
    if (!facts->set) return false;
    if (filter_is_unlogged(cluster, facts)) add(&filters, facts->unlogged.filters);
    for (uint8_t c = 0; server != cluster->master && c < facts->channels_n && c < VIEW_CHANNELS_MAX; c++) {
        const struct view_channel *ch = &facts->channels[c];
        if (fsm_filters_allow(cluster->filters, ch->filters)) continue;
        if (is_of_cluster(cluster, facts, ch)) add(&filters, ch->filters);
    }
    if (server != cluster->master) add(&filters, facts->filters);
    if (applies_unlogged(cluster, server, facts)) {
        add(&filters, facts->binlog_on ? ADVICE(facts, "", ADVICE_LOG_UPDATES, "=OFF") : "log_bin=OFF");
    }
    text_add(t, buffer);
    return filters.len > 0;
}

/* Recent facts of the server, if it is the one that was enrolled or is to be; NULL: there are none. */
static const struct view_facts *best_facts(const struct work *w, uint8_t server)
{
    const struct view_observation *o = evidence_best(w->cluster, w->in->view, server);
    return o == NULL || evidence_is_foreign(w->cluster, server, &o->facts) ? NULL : &o->facts;
}

const char *filter_problem(const struct work *w, uint8_t server)
{
    char filters[VIEW_FILTERS_SIZE];
    struct text t = TEXT_ON(filters);
    const struct view_facts *f = best_facts(w, server);
    if (binlog_has_failed(w->in->view, server)) return BINLOG_FAILED;
    if (f == NULL || !filter_list(w->cluster, server, f, &t)) return NULL;
    if (applies_unlogged(w->cluster, server, f)) return filter_logging_problem(f);
    return "it leaves data out by a replication filter or a skip setting";
}

uint64_t filter_last_reign(const struct view_facts *f)
{
    uint64_t highest = 0, epoch = 0;
    for (const char *p = f->reigns; *p != '\0'; p++) {
        epoch = *p >= '0' && *p <= '9' ? 10 * epoch + (uint64_t)(*p - '0') : 0;
        if (epoch > highest) highest = epoch;
    }
    return highest;
}

bool filter_has_reign(const struct view_facts *f, uint64_t epoch)
{
    const char *epochs = f->reigns;
    char wanted[24];
    struct text t = TEXT_ON(wanted);
    text_addf(&t, "%llu", (unsigned long long)epoch);
    for (const char *p = epochs; (p = strstr(p, wanted)) != NULL; p += t.len) {
        if ((p == epochs || p[-1] == ',') && (p[t.len] == ',' || p[t.len] == '\0')) return true;
    }
    return false;
}

bool filter_lacks_reign(const struct work *w, const struct view_facts *f, uint64_t epoch)
{
    const struct view_observation *m = evidence_best(w->cluster, w->in->view, w->cluster->master);
    return m != NULL && filter_has_reign(&m->facts, epoch) && !filter_has_reign(f, epoch);
}

bool filter_lacks_earlier_reign(const struct work *w, uint8_t server)
{
    FOR_EACH_PLAN(w, p) {
        if (p == w->plan || !fsm_plan_is_promotion(p) || filter_has_reign(facts_of(w, server), p->epoch)) continue;
        for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
            if (filter_has_reign(facts_of(w, i), p->epoch)) return true;
        }
    }
    return false;
}

/* MySQL's probe reads no reign rows of a server without a fence row, such as a new copy. But what a MySQL replica
 * skips is missing in its GTID set, so it has skipped nothing if it has all with which the later masters began. */
static bool has_all_until_successors(const struct work *w, const struct fsm_plan *own, const struct view_facts *f)
{
    const struct view_observation *m = evidence_best(w->cluster, w->in->view, w->cluster->master);
    bool has_any = false;
    if (!traits_of(w->cluster)->has_gtid_sets || f->identity[0] != '\0' || m == NULL) return false;
    FOR_EACH_PLAN(w, p) {
        if (p->token <= own->token || !fsm_plan_is_promotion(p)) continue;
        char kept[FSM_GTID_SIZE]; /* A part may have been lost or undone since. */
        if (p->target[0] == '\0' || !TEXT_COPY(kept, p->target)) continue;
        if (!position_intersect(w->cluster->flavour, kept, m->facts.binlog)) continue;
        if (!position_contains(w->cluster->flavour, f->executed, kept)) return false;
        if (!position_contains(w->cluster->flavour, kept, p->target)) MARK(copy_lacks_only_undone);
        has_any = true;
    }
    return has_any;
}

/* True when the server was restored from a copy that is older than a reign in which it was master. It never gets its
 * writes of that reign back, because a replica skips events with its own server_id. The sign: the master has the row of
 * that reign, this server lacks it. */
static bool lacks_own_reign(const struct work *w, uint8_t server, const struct view_facts *f)
{
    FOR_EACH_PLAN(w, p) {
        bool is_own = fsm_plan_is_promotion(p) && p->to == server;
        if (is_own && filter_lacks_reign(w, f, p->epoch) && !has_all_until_successors(w, p, f)) return true;
    }
    return false;
}

const char *filter_distrust(const struct work *w, uint8_t server)
{
    const struct view_observation *o = evidence_best(w->cluster, w->in->view, server);
    if (w->cluster->servers[server].identity[0] == '\0') { /* It is new: plan/members/kind_admit.c judges it. */
        return w->in->state->version >= 2 ? NULL : "it was never registered: upgrade all managers first";
    }
    if (o == NULL) return "no manager can read it: bring it back first";
    if (evidence_is_foreign(w->cluster, server, &o->facts)) {
        return ADVICE(&o->facts, "it carries the identity of another server (a copy?): ",
                      ADVICE_WRITE("SET sql_log_bin=0, DROP TABLE regent.fence"), " there");
    }
    if (!o->facts.read_only) return ADVICE(&o->facts, "it is writable: SET GLOBAL ", ADVICE_READ_ONLY, "=1 there");
    if (evidence_feed(w->cluster, &o->facts) == NULL) {
        return "it does not replicate from the master: make it a replica first";
    }
    /* Without a master errant transactions have no cure, and only a member can be adopted with them. */
    bool is_last_resort = fsm_server_is_errant(&w->cluster->servers[server]) &&
                          evidence_best(w->cluster, w->in->view, w->cluster->master) == NULL;
    if (!is_last_resort && (choose_is_errant(w, o->facts.executed) || choose_is_errant(w, o->facts.binlog))) {
        return "it has a transaction that is not its master's: rebuild it";
    }
    if (ahead_seems(w, server)) {
        return "it has received transactions that the master's binary log lacks: try again in some seconds, and if it "
               "still has them, rebuild it";
    }
    if (lacks_own_reign(w, server, &o->facts)) {
        return "it lacks transactions that it wrote as master, and a replica skips events with its own server_id: "
               "rebuild it from a copy that was taken after them";
    }
    if (o->facts.channels_n > 1) {
        return "it has a second channel from a server of this cluster, for which it may still acknowledge: remove that";
    }
    if (o->facts.channels[0].sql_errno != 0) {
        return ADVICE(&o->facts, "its SQL thread is stopped by an error: correct the cause, then ", ADVICE_START,
                      " SQL_THREAD there");
    }
    return filter_problem(w, server);
}

bool plan_operator_trust(const struct plan_input *input, uint8_t server, struct text *t)
{
    const struct work w = {.in = input, .cluster = &input->state->clusters[input->cluster]};
    const struct fsm_server *s = &w.cluster->servers[server];
    bool is_in_doubt = (s->doubt.causes & ~(uint32_t)DOUBT_BY_RESTART) != 0 || s->doubt.state == DOUBT_NOT_COMPARED ||
                       doubt_problem(&w, server) != NULL;
    is_in_doubt |= server == w.cluster->master && w.cluster->site.is_unverified;
    const char *problem = is_in_doubt ? NULL : "it is not quarantined";
    if (fsm_doubt_is_shared(w.cluster, server) && s->doubt.causes == 0) problem = FSM_DOUBT_SHARED;
    if (s->state == SERVER_QUARANTINED) problem = filter_distrust(&w, server);
    if (problem != NULL) text_addf(t, "%s: %s", work_name(&w, server), problem);
    return problem == NULL;
}

/* Its rows are right. But a restart would leave a gap in its binary log, which a reader passes without an error. */
static bool set_aside_for_binlog(struct work *w, uint8_t server)
{
    struct text reason = work_set_state(w, server, SERVER_QUARANTINED);
    WORK_SAY(w, &reason, binlog_failed);
    WORK_WHY(w, "%s is quarantined: %s", work_name(w, server), PHRASE_SHOWN(reason.base));
    return true;
}

/* A member that was put back to a snapshot keeps its identity. While a dump is loaded, a replica lacks all reign rows
 * for a moment; so it must be stopped, as after its start, or have the row of a later reign. */
static bool was_put_back(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    const struct view_observation *master = evidence_self(w->in->view, w->cluster->master);
    if (!work_reads(w, server) || f->reigns_denied || f->mysql.lacks_guards || f->channels_n != 1) return false;
    if (!evidence_ok(w->cluster, master) || !work_is_read_since(w, server)) return false;
    /* An older reading of the master may have rows that were dropped since. */
    if (evidence_asked_ms(master) > evidence_asked_ms(evidence_self(w->in->view, server))) return false;
    bool is_stopped = !f->channels[0].applier && f->channels[0].io == VIEW_IO_NO;
    FOR_EACH_PLAN(w, p) {
        if (!fsm_plan_is_promotion(p) || p->to != server) continue;
        /* Else it has written no row, and the master's may be that of a cluster that was linked until just now. */
        if (p->fence == FENCE_NOT_NEEDED || p->step_at[STEP_OPEN].us == 0) continue;
        if (p->epoch + FILTER_EPOCHS_SEEN <= w->cluster->epoch) continue;
        if (!filter_has_reign(&master->facts, p->epoch) || filter_has_reign(f, p->epoch)) continue;
        if (is_stopped || filter_last_reign(f) > p->epoch) return true;
    }
    return false;
}

static bool set_aside_as_put_back(struct work *w, uint8_t server)
{
    struct text reason = work_set_state(w, server, SERVER_QUARANTINED);
    WORK_SAY(w, &reason, lacks_own_writes);
    WORK_WHY(w, "%s is quarantined: %s", work_name(w, server), PHRASE_SHOWN(reason.base));
    return true;
}

bool filter_set_aside(struct work *w)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct fsm_server *s = &w->cluster->servers[i];
        const struct view_facts *f = best_facts(w, i);
        char filters[VIEW_FILTERS_SIZE];
        struct text t = TEXT_ON(filters);
        if (s->state != SERVER_MEMBER || i == w->cluster->master || f == NULL) continue;
        if (binlog_has_failed(w->in->view, i)) return set_aside_for_binlog(w, i);
        /* Only the leader's own probe shows why a binary log is off. */
        if (!f->binlog_on && work_reads(w, i) && facts_of(w, i)->binlog_on) continue;
        if (was_put_back(w, i)) return set_aside_as_put_back(w, i);
        if (!filter_list(w->cluster, i, f, &t)) continue;
        MARK(filter_sets_aside);
        struct text reason = work_set_state(w, i, SERVER_QUARANTINED);
        WORK_SAY(w, &reason, leaves_data_out, w->cluster->name, s->name, filters); /* Those may be cut off. */
        WORK_WHY(w, "%s leaves data out (%s): it no longer acknowledges commits, and is not promoted",
                 s->name, filters);
        return true;
    }
    return false;
}
