/* Finds errant transactions: errant.h. PURE.
 *
 * The master may be dead, and its last reading is older than what it sent. So a transaction counts as the master's when
 * any of this shows it: that reading; a position in the state; the Retrieved_Gtid_Set of a channel from the master; the
 * master's UUID with a number that follows its earlier ones without a gap. The author alone decides nothing: a replica
 * was master once, and gtid_next lets any server write under any UUID. */
#include "plan/errant.h"

#include "fsm/job.h"
#include "fsm/kind.h"
#include "fsm/version.h"
#include "lib/base/mark.h"
#include "model/gtid/gtid.h"
#include "model/passing.h"
#include "model/position.h"
#include "plan/due/neutralise.h"
#include "plan/evidence.h"
#include "plan/rules/choose.h"
#include "plan/rules/filter.h"
#include "plan/rules/overrun.h"
#include "plan/rules/ring.h"

/* --- finding --- */

/* A text that cannot be read explains nothing, and neither does one that would split the set beyond its bounds. */
static void explain(struct gtid_set *rest, const char *position)
{
    struct gtid_set known;
    if (rest->sids_n == 0 || gtid_set_parse(&known, position) != 0) return;
    if (gtid_set_subtract(rest, &known) != 0) return;
}

/* A server gives its transactions the lowest free number. */
static void explain_by_author(struct gtid_set *rest, const char *position, const char *uuid)
{
    struct gtid_set run;
    if (rest->sids_n == 0 || gtid_set_parse(&run, position) != 0) return;
    gtid_set_keep_run(&run, uuid);
    if (gtid_set_subtract(rest, &run) != 0) return;
}

/* The newest facts of any manager, however old; NULL: there are none. */
static const struct view_facts *last_facts(const struct work *w, uint8_t server)
{
    const struct view_observation *last = NULL;
    for (uint8_t m = 0; m < w->in->view->managers_n; m++) {
        const struct view_observation *o = &w->in->view->managers[m].servers[server];
        if (!o->facts.set || evidence_is_foreign(w->cluster, server, &o->facts)) continue;
        if (last == NULL || o->ok_age_ms < last->ok_age_ms) last = o;
    }
    return last != NULL ? &last->facts : NULL;
}

static void explain_by_master(const struct work *w, struct gtid_set *rest, const char *position, uint8_t master)
{
    const struct view_facts *m = last_facts(w, master);
    const struct view_observation *newest = evidence_asked_last(w->cluster, w->in->view, master);
    const char *uuid = m != NULL ? m->mysql.uuid : "";
    if (m != NULL) explain(rest, m->binlog);
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct view_channel *ch = evidence_channel_from(w->cluster, facts_of(w, i), master);
        if (ch != NULL && uuid[0] == '\0') uuid = ch->source_uuid;
    }
    explain_by_author(rest, position, uuid);
    /* Parallel appliers leave gaps in what is executed. */
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) explain_by_author(rest, choose_received(w, i), uuid);
    if (newest != NULL && !evidence_is_foreign(w->cluster, master, &newest->facts)) explain(rest, newest->facts.binlog);
}

static void explain_by_channels(const struct work *w, struct gtid_set *rest, uint8_t master)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct view_channel *ch = evidence_channel_from(w->cluster, facts_of(w, i), master);
        bool counts = w->cluster->servers[i].state != SERVER_QUARANTINED || fsm_set_has(choose_ackers(w->cluster), i);
        if (ch != NULL && counts) explain(rest, ch->retrieved);
    }
}

static bool may_write(const struct fsm_reign *reign)
{
    return !reign->is_prepared && !reign->loss_accepted;
}

/* The master began at the target of its promotion, and a failover that did not finish has spread its own target. */
static bool explain_by_targets(const struct work *w, struct gtid_set *rest)
{
    bool has_position = false;
    FOR_EACH_PLAN(w, p) {
        if (!fsm_plan_is_promotion(p)) continue;
        if (p->epoch < w->cluster->epoch) continue;
        explain(rest, p->target);
        has_position |= p->target[0] != '\0';
    }
    return has_position;
}

/* A candidate may have fetched transactions of other clusters that its master had not received yet (R2). */
static void explain_by_ring(const struct work *w, struct gtid_set *rest, const char *position)
{
    char theirs[FSM_GTID_SIZE];
    ring_set others = ring_upstream(w->in->state, w->in->cluster);
    if (!ring_is_empty(others) && ring_part(w->in->state, others, position, theirs)) explain(rest, theirs);
}

/* A server that does not follow a master may have its transactions from the replica that wrote them, so it is no second
 * witness of those. Unless a position says where the master began, they may also be from before its reign.
 * A member in its declared place behind the backup counts: nothing else shows that the master has cured a write on the
 * backup, and all servers of the chain would seem errant. */
static void explain_by_witness(const struct work *w, struct gtid_set *rest, uint8_t witness, bool has_position)
{
    const struct fsm_cluster *c = w->cluster;
    struct gtid_set has, author;
    fsm_set masters = 0;
    bool is_in_place = c->servers[witness].state == SERVER_MEMBER && evidence_feed(c, facts_of(w, witness)) != NULL;
    bool is_second_hand = has_position && !is_in_place;
    if (gtid_set_parse(&has, choose_received(w, witness)) != 0) return;
    for (const struct fsm_reign *r = c->reigns; r < c->reigns + c->reigns_n; r++) {
        if (!may_write(r)) continue;
        masters |= FSM_BIT(r->master);
        if (evidence_channel_from(c, facts_of(w, witness), r->master) != NULL) is_second_hand = false;
    }
    for (uint8_t i = 0; i < c->servers_n && is_second_hand; i++) {
        const struct view_facts *f = last_facts(w, i);
        if (f == NULL || fsm_set_has(masters, i)) continue;
        gtid_set_first_of(&author, f->mysql.uuid);
        gtid_set_drop_uuids(&has, &author);
    }
    if (gtid_set_subtract(rest, &has) != 0) return;
}

/* No manager has ever read the master: what two replicas have is taken as its work. False: there are no two. */
static bool explain_by_replicas(const struct work *w, struct gtid_set *rest, bool has_position)
{
    struct gtid_set first, second;
    bool has_two = false;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        for (uint8_t k = 0; k < i && facts_of(w, i)->set; k++) {
            if (!facts_of(w, k)->set) continue;
            has_two = true;
            gtid_set_copy(&first, rest);
            gtid_set_copy(&second, rest);
            explain_by_witness(w, &first, i, has_position);
            explain_by_witness(w, &second, k, has_position);
            if (gtid_set_union(&first, &second) == 0) gtid_set_copy(rest, &first);
        }
    }
    return has_two;
}

/* Those that the master is not known to have. After REVOKE only the target speaks for the reigns that it has ended. */
static bool find_unknown(const struct work *w, const char *position, struct gtid_set *rest)
{
    const struct fsm_cluster *c = w->cluster;
    bool has_position = false;
    if (traits_of(c)->has_gtid_domains || c->epoch == 0 || gtid_set_parse(rest, position) != 0) return false;
    for (const struct fsm_reign *r = c->reigns; r < c->reigns + c->reigns_n; r++) {
        if (!may_write(r)) continue;
        explain_by_master(w, rest, position, r->master);
        explain(rest, r->since);
        has_position |= r->since[0] != '\0';
    }
    if (rest->sids_n == 0) return false;
    has_position |= explain_by_targets(w, rest);
    explain_by_ring(w, rest, position);
    bool can_compare = last_facts(w, c->master) != NULL || explain_by_replicas(w, rest, has_position) || has_position;
    return can_compare && rest->sids_n > 0;
}

/* Those of them that no channel from the master has brought. */
static bool find(const struct work *w, const char *position, struct gtid_set *rest)
{
    if (!find_unknown(w, position, rest)) return false;
    for (const struct fsm_reign *r = w->cluster->reigns; r < w->cluster->reigns + w->cluster->reigns_n; r++) {
        if (may_write(r)) explain_by_channels(w, rest, r->master);
    }
    return rest->sids_n > 0;
}

static bool has_unknown(const struct work *w, const char *position)
{
    struct gtid_set unknown;
    return find_unknown(w, position, &unknown);
}

/* For a position that is known to have some. */
static bool find_any(const struct work *w, const char *position, struct gtid_set *rest)
{
    return find(w, position, rest) || find_unknown(w, position, rest);
}

bool errant_is_in(const struct work *w, const char *position)
{
    struct gtid_set errant;
    return find(w, position, &errant);
}

static bool find_hindering(const struct work *w, const char *position, struct gtid_set *rest)
{
    if (!find(w, position, rest)) return false;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) explain(rest, neutralise_harmless(w, i));
    return rest->sids_n > 0;
}

bool errant_hinders(const struct work *w, const char *position)
{
    struct gtid_set errant;
    return find_hindering(w, position, &errant);
}

bool errant_has_unread(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    struct gtid_set errant;
    return find_hindering(w, f->executed, &errant) && gtid_set_has_uuid(&errant, f->mysql.uuid);
}

void errant_leave_out(const struct work *w, char position[FSM_GTID_SIZE])
{
    struct gtid_set errant, all;
    char kept[FSM_GTID_SIZE];
    if (!find(w, position, &errant) || gtid_set_parse(&all, position) != 0) return;
    if (gtid_set_subtract(&all, &errant) != 0 || !gtid_set_set(&all, kept, sizeof(kept))) return;
    (void)text_copy(position, FSM_GTID_SIZE, kept);
}

void errant_add(const struct work *w, const char *position, struct text *t)
{
    struct gtid_set errant;
    if (find_any(w, position, &errant)) gtid_set_add_brief(&errant, t);
}

void errant_add_of(const struct work *w, uint8_t server, struct text *t)
{
    if (traits_of(w->cluster)->has_gtid_domains) text_addf(t, "up to %.100s", facts_of(w, server)->binlog);
    else errant_add(w, choose_received(w, server), t);
}

/* Removes those that it has numbered itself: not a GTID with a tag, or behind a gap, which a client has chosen. */
static void explain_by_server(struct gtid_set *rest, const struct view_facts *author)
{
    explain_by_author(rest, author->executed, author->mysql.uuid);
}

bool errant_name(const struct work *w, uint8_t server, char gtids[FSM_GTID_SIZE])
{
    struct gtid_set own, others;
    if (!find_any(w, facts_of(w, server)->executed, &own)) return false;
    gtid_set_copy(&others, &own);
    explain_by_server(&others, facts_of(w, server));
    bool has_own = gtid_set_subtract(&own, &others) == 0 && own.sids_n > 0;
    return gtid_set_set(has_own ? &own : &others, gtids, FSM_GTID_SIZE);
}

bool errant_is_of(const char *gtids, const struct view_facts *author)
{
    struct gtid_set rest;
    if (gtid_set_parse(&rest, gtids) != 0) return false;
    explain_by_server(&rest, author);
    return rest.sids_n == 0;
}

bool errant_check(const struct work *w, uint8_t server, uint8_t master, struct text *t)
{
    const struct view_facts *f = facts_of(w, server);
    struct gtid_set rest;
    if (traits_of(w->cluster)->has_gtid_domains || gtid_set_parse(&rest, f->executed) != 0) return false;
    explain_by_master(w, &rest, f->executed, master);
    explain_by_channels(w, &rest, master);
    for (uint8_t i = f->channels_n; i < f->channels_n + f->outside_n; i++) {
        explain(&rest, f->channels[i].retrieved);
        explain_by_author(&rest, f->executed, f->channels[i].source_uuid);
    }
    if (rest.sids_n > 0 && t != NULL) gtid_set_add_brief(&rest, t);
    return rest.sids_n > 0;
}

/* --- beside an open master --- */

static bool has_written(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    struct gtid_set errant;
    return find(w, f->executed, &errant) && gtid_set_has_uuid(&errant, f->mysql.uuid);
}

/* True when it has GTIDs that another server is still to use: once that one has, it would look like a cure. */
static bool would_skip(const struct work *w, uint8_t server)
{
    struct gtid_set errant;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (i == server || !find_any(w, choose_received(w, server), &errant)) continue;
        explain(&errant, facts_of(w, i)->binlog);
        /* Its source may have sent them after its last probe. */
        const struct view_channel *ch = evidence_channel_from(w->cluster, facts_of(w, server), i);
        if (ch != NULL) explain(&errant, ch->retrieved);
        if (gtid_set_has_uuid(&errant, facts_of(w, i)->mysql.uuid)) return true;
    }
    return false;
}

void errant_add_reason(const struct work *w, fsm_set servers, struct text *t)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!fsm_set_has(servers, i) || !would_skip(w, i)) continue;
        WORK_SAY(w, t, would_skip);
        return;
    }
    WORK_SAY(w, t, errant);
}

static const struct view_observation *read_master(const struct work *w)
{
    const struct view_observation *m = evidence_asked_last(w->cluster, w->in->view, w->cluster->master);
    return m != NULL && !evidence_is_foreign(w->cluster, w->cluster->master, &m->facts) ? m : NULL;
}

/* Retrieved_Gtid_Set outlives a change of the source, so it may hide what another server of the cluster wrote. No
 * server need have that UUID any more: a rebuild gives a new one. */
static bool has_brought_along(const struct work *w, const char *position, const struct view_facts *master)
{
    struct gtid_set unknown;
    if (!find_unknown(w, position, &unknown)) return false;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (i != w->cluster->master && gtid_set_has_uuid(&unknown, facts_of(w, i)->mysql.uuid)) return true;
    }
    return !gtid_set_has_uuid(&unknown, master->mysql.uuid);
}

/* A replica of the backup may be ahead of every older reading. So the master must have been read after the replica had
 * them, unless they have the replica's own UUID. */
static bool is_certain(const struct work *w, uint8_t server, const struct view_observation *master)
{
    for (uint8_t m = 0; m < w->in->view->managers_n; m++) {
        const struct view_observation *o = &w->in->view->managers[m].servers[server];
        if (!evidence_heard(w->in->view, m) || !evidence_ok(w->cluster, o)) continue;
        int64_t had_ms = o->facts.unmoved_ms > o->age_ms ? o->facts.unmoved_ms : o->age_ms;
        if (!evidence_is_after(master, had_ms)) continue;
        /* A commit under another UUID shows on the master only when it no longer waits. */
        int64_t acked_ms = master->facts.acked_ms;
        bool shows_all = master->facts.wait_sessions == 0 || (acked_ms >= 0 && acked_ms < had_ms);
        if (errant_is_in(w, o->facts.executed)) return true;
        if (shows_all && has_brought_along(w, o->facts.executed, &master->facts)) return true;
    }
    return has_written(w, server);
}

/* A writable server may have been promoted by hand, and one without a channel may be a former master: other plans judge
 * those. */
static bool is_replica(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    if (traits_of(w->cluster)->has_gtid_domains || server == w->cluster->master) return false;
    if (w->cluster->servers[server].maintenance || !work_reads(w, server)) return false;
    if (view_has_too_many_channels(f)) return false; /* What came from outside of the cluster is not set apart. */
    return f->read_only && f->channels_n > 0;
}

/* The tail of a former master can be undone (plan/rules/overrun.h). */
static bool is_suspect(const struct work *w, uint8_t server)
{
    if (w->cluster->servers[server].state != SERVER_MEMBER || !is_replica(w, server)) return false;
    return has_unknown(w, facts_of(w, server)->executed) && overrun_find(w, server) == NULL;
}

bool errant_is_certain(const struct work *w, uint8_t server)
{
    const struct view_observation *master = read_master(w);
    if (master == NULL || !is_replica(w, server) || !has_unknown(w, facts_of(w, server)->executed)) return false;
    if (fsm_server_is_errant(&w->cluster->servers[server])) return true;
    return overrun_find(w, server) == NULL && is_certain(w, server, master) && !would_skip(w, server);
}

bool errant_set_aside(struct work *w)
{
    const struct view_observation *master = read_master(w);
    for (uint8_t i = 0; master != NULL && i < w->cluster->servers_n; i++) {
        if (!is_suspect(w, i)) continue;
        work_look_again(w);
        if (!work_is_read_since(w, i) || !is_certain(w, i, master) || neutralise_is_near(w, i)) continue;
        struct text reason = work_set_state(w, i, SERVER_QUARANTINED);
        errant_add_reason(w, FSM_BIT(i), &reason);
        text_add(&reason, " (");
        errant_add(w, facts_of(w, i)->executed, &reason);
        text_add(&reason, ")");
        WORK_WHY(w, "%s has errant transactions: it no longer acknowledges commits, and is not promoted",
                 work_name(w, i));
        return true;
    }
    return false;
}

bool errant_wants_rebuild(const struct work *w, uint8_t server)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    const struct view_facts *f = facts_of(w, server);
    /* Before that version nothing judges them. */
    if (!fsm_server_is_errant(s) || (!s->is_judged && w->in->state->version >= FSM_VERSION_NEUTRALISE)) return false;
    /* In a domain of its own a replica of MariaDB may be written to on purpose, and still follows. */
    return !traits_of(w->cluster)->has_gtid_domains || f->channels[0].sql_errno != 0 ||
           passing_source_refuses(f->channels[0].io_errno);
}

bool errant_release(struct work *w)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!fsm_server_is_errant(&w->cluster->servers[i]) || !is_replica(w, i)) continue;
        work_look_again(w); /* No event reports a cure. */
        if (!follow_has_master(w) || !work_is_read_since(w, i) || fsm_set_has(choose_given_up(w), i)) continue;
        if (facts_of(w, i)->executed[0] == '\0') continue; /* A reset has not set its position again. */
        if (has_unknown(w, choose_received(w, i)) || filter_problem(w, i) != NULL) continue;
        struct text reason = work_set_state(w, i, SERVER_MEMBER);
        text_add(&reason, "the master has all its transactions now");
        WORK_WHY(w, "%s has no errant transaction any more: it is back in service", work_name(w, i));
        return true;
    }
    return false;
}

/* True when the master was lost between cure and release. A channel alone shows no cure: has_brought_along(). */
static bool is_cured(const struct work *w, uint8_t server)
{
    const char *judged = neutralise_judged(w, server);
    struct gtid_set unknown;
    if (judged[0] == '\0') return false;
    if (facts_of(w, server)->executed[0] == '\0') return false; /* A reset has not set its position again. */
    if (find_unknown(w, choose_received(w, server), &unknown)) {
        explain(&unknown, judged);
        if (unknown.sids_n > 0) return false;
    }
    MARK(errant_is_cured_without_master);
    return true;
}

bool errant_release_harmless(struct work *w)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct fsm_server *s = &w->cluster->servers[i];
        if (!fsm_server_is_errant(s) || s->is_judged || fsm_job_runs(&s->job) || !is_replica(w, i)) continue;
        if (fsm_set_has(choose_given_up(w), i) || filter_problem(w, i) != NULL) continue;
        if (errant_hinders(w, choose_received(w, i))) continue;
        if (!errant_is_in(w, choose_received(w, i)) && !is_cured(w, i)) continue;
        struct text reason = work_set_state(w, i, SERVER_MEMBER);
        text_add(&reason, "its errant transactions change no row");
        WORK_WHY(w, "the errant transactions of %s change no row: it is back in service", s->name);
        return true;
    }
    return false;
}

/* --- telling --- */

/* A pause hides it. */
static enum diagnosis_row verdict_on_master(const struct work *w)
{
    struct fsm_cluster resumed = *w->cluster;
    struct diagnosis d;
    resumed.paused = false;
    diagnose_verdict(&resumed, w->in->view, &d);
    return d.row;
}

/* A master that replicas still hear, or that answers with errors, may be taking writes. While too few managers read it,
 * no plan reads or cures them, and none replaces it. False: it is read, or lost. */
static bool add_unread_master(const struct work *w, struct text *t)
{
    enum diagnosis_row row = verdict_on_master(w);
    if (row == DIAGNOSIS_GONE || row == DIAGNOSIS_SILENT || row == DIAGNOSIS_WAITING) return false;
    bool is_disputed = row == DIAGNOSIS_RECEIVERS_ALIVE || row == DIAGNOSIS_MINORITY;
    if (read_master(w) != NULL && !is_disputed) return false;
    MARK(errant_awaits_unread_master);
    text_addf(t, "leave it as it is, and find out why the managers cannot read %s", work_name(w, w->cluster->master));
    return true;
}

static void add_ways(const struct work *w, uint8_t server, struct text *t)
{
    const char *cluster = w->cluster->name, *name = work_name(w, server), *master = work_name(w, w->cluster->master);
    if (add_unread_master(w, t)) return;
    if (read_master(w) == NULL) {
        if (neutralise_helps_failover(w, server)) {
            neutralise_add_outlook(w, server, t);
            text_add(t, ". Else ");
        }
        text_addf(t, "bring back %s; or, to keep them: make sure that it stays down, ", master);
        if (w->cluster->servers[server].state != SERVER_MEMBER) {
            text_addf(t, "regent server trust %s %s, ", cluster, name);
        }
        text_addf(t, "promote %s by hand, then regent accept-promotion %s", name, cluster);
        return;
    }
    if (neutralise_is_pending(w, server)) {
        neutralise_add_outlook(w, server, t);
        return;
    }
    text_addf(t, "read them with mysqlbinlog --include-gtids, and take their changes back there with sql_log_bin = 0. "
                 "Then on %s, for each: SET gtid_next = 'GTID'; BEGIN; COMMIT; and it returns by itself. Or rebuild it:"
                 " regent server rejoin %s %s --rebuild", master, cluster, name);
}

static bool report_by_domains(const struct work *w, uint8_t server, struct text *t)
{
    MUST(traits_of(w->cluster)->has_gtid_domains);
    const struct fsm_server *s = &w->cluster->servers[server];
    if (!fsm_server_is_errant(s) && !neutralise_is_pending(w, server)) return false;
    if (s->state == SERVER_MEMBER && position_has_hole(facts_of(w, server))) return false; /* Nothing cures that. */
    /* Without a master the relay log must stay, and the advice for that comes first. */
    if (s->state == SERVER_MEMBER && read_master(w) == NULL && !neutralise_helps_failover(w, server)) return false;
    text_addf(t, "%s (", s->state == SERVER_MEMBER ? ERRANT_REASON : PHRASE_SHOWN(s->reason));
    errant_add_of(w, server, t);
    text_add(t, "): ");
    if (add_unread_master(w, t)) return true;
    if (s->state == SERVER_MEMBER) {
        neutralise_add_outlook(w, server, t);
    } else if (read_master(w) == NULL) {
        text_addf(t, "leave it as it is, and bring back %s", work_name(w, w->cluster->master));
    } else {
        text_addf(t, "rebuild it: regent server rejoin %s %s --rebuild", w->cluster->name, s->name);
        const struct view_facts *f = facts_of(w, server);
        if (choose_is_errant(w, f->executed) || position_may_have_hole(f)) return true; /* A reset cures neither. */
        if (!position_has_own(w->cluster->flavour, f->binlog, f->executed, f)) {
            text_addf(t, ". Or, if its rows are the master's: regent server trust %s %s", w->cluster->name, s->name);
            return true;
        }
        text_addf(t, ". Or read them with mariadb-binlog, and take their changes back with sql_log_bin = 0. Then "
                     "there: STOP SLAVE SQL_THREAD; " ERRANT_RESET " START SLAVE; and regent server trust %s %s",
                  w->cluster->name, s->name);
    }
    return true;
}

bool errant_report(const struct fsm_state *state, const struct fsm_cluster *cluster, const struct view *view,
                   uint8_t server, struct text *t)
{
    const struct plan_input in = {.state = state, .cluster = fsm_cluster_index(state, cluster), .view = view};
    const struct work w = {.in = &in, .cluster = cluster};
    if (view == NULL || cluster->epoch == 0) return false;
    if (traits_of(cluster)->has_gtid_domains) return report_by_domains(&w, server, t);
    if (!fsm_server_is_errant(&cluster->servers[server])) {
        if (cluster->plan != 0 || !is_suspect(&w, server)) return false;
        if (!errant_hinders(&w, choose_received(&w, server))) return false;
        if (read_master(&w) != NULL && !is_certain(&w, server, read_master(&w))) return false;
    }
    if (!has_unknown(&w, choose_received(&w, server))) {
        if (!fsm_server_is_errant(&cluster->servers[server]) || is_replica(&w, server)) return false;
        text_addf(t, "%s, and the leader does not read it as a replica now: bring it back, or rebuild it",
                  PHRASE_SHOWN(cluster->servers[server].reason));
        return true;
    }
    const struct fsm_server *s = &cluster->servers[server];
    text_addf(t, "%s (", fsm_server_is_errant(s) && s->is_judged ? PHRASE_SHOWN(s->reason) : ERRANT_REASON);
    errant_add(&w, choose_received(&w, server), t);
    text_add(t, "), so it is neither promoted nor made a semi-sync replica: ");
    add_ways(&w, server, t);
    return true;
}

void errant_report_gtids(const struct fsm_state *state, const struct fsm_cluster *cluster, const struct view *view,
                         uint8_t server, struct text *t)
{
    const struct plan_input in = {.state = state, .cluster = fsm_cluster_index(state, cluster), .view = view};
    const struct work w = {.in = &in, .cluster = cluster};
    if (work_reads(&w, server)) errant_add_of(&w, server, t);
}

bool errant_awaits_trust(const struct fsm_state *state, const struct fsm_cluster *cluster, const struct view *view,
                         uint8_t server)
{
    const struct plan_input in = {.state = state, .cluster = fsm_cluster_index(state, cluster), .view = view};
    const struct work w = {.in = &in, .cluster = cluster};
    const struct view_facts *f = facts_of(&w, server);
    if (!traits_of(cluster)->has_gtid_domains || !fsm_server_is_errant(&cluster->servers[server])) return false;
    if (read_master(&w) == NULL || !work_reads(&w, server)) return false;
    if (position_has_hole(f)) return false; /* It lacks a transaction of the master. */
    if (position_has_own(cluster->flavour, f->binlog, f->executed, f)) return false;
    return filter_distrust(&w, server) == NULL;
}

uint64_t errant_count(const struct fsm_state *state, const struct fsm_cluster *cluster, const struct view *view,
                      uint8_t server)
{
    const struct plan_input in = {.state = state, .cluster = fsm_cluster_index(state, cluster), .view = view};
    const struct work w = {.in = &in, .cluster = cluster};
    struct gtid_set errant;
    char unused[1];
    struct text t = TEXT_ON(unused);
    if (!errant_report(state, cluster, view, server, &t)) return 0;
    return find_any(&w, choose_received(&w, server), &errant) ? gtid_set_count(&errant) : 0;
}
