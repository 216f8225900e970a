/* Keeps the list from letting commits wait for an acker that is missing, or that the list itself takes away. Before the
 * enrolment no manager would release them. See findings.h. PURE. */
#include "model/words.h"
#include "plan/check/findings.h"

enum {
    SHORT_WAIT_MS = 1000, /* For an acker that the operator works on. */
    BEHIND_MS = 5000,     /* The first commit would wait until such a backup has caught up. */
};

static bool has_problem(const struct checked *c, uint8_t server, enum admit_point point)
{
    return admit_problem(c->w, point, server, c->master) != NULL;
}

/* The list asks to restart or to rebuild this replica. */
static bool is_to_restart(const struct checked *c, uint8_t server)
{
    bool keeps_relay_log = c->w->cluster->durability != DURABILITY_ASYNC;
    if (keeps_relay_log && findings_facts(c, server)->mysql.drops_relay_log) return true;
    return has_problem(c, server, ADMIT_BINLOG) || has_problem(c, server, ADMIT_LOG_UPDATES) ||
           has_problem(c, server, ADMIT_UUID) || has_problem(c, server, ADMIT_FILTER) || findings_has_own(c, server);
}

/* The list stops its receiver for a change. That may fail half-way, or lose the last acknowledgement. */
static bool is_to_reconnect(const struct checked *c, uint8_t server)
{
    if (!admit_may_adjust(c->w, server) && admit_first(c->w, ADMIT_OF_CHANNEL, server, c->master) != NULL) return true;
    return has_problem(c, server, ADMIT_SERVER_ID) || (server == c->backup && has_problem(c, server, ADMIT_DELAY));
}

static bool acknowledges(const struct checked *c, uint8_t server)
{
    const struct view_facts *f = findings_facts(c, server);
    const struct view_channel *ch = f != NULL ? admit_channel(c->w, server, c->master) : NULL;
    return ch != NULL && ch->io == VIEW_IO_YES && f->replica_on;
}

static bool interrupts_an_acker(const struct checked *c)
{
    for (uint8_t i = 0; i < c->w->cluster->servers_n; i++) {
        if (acknowledges(c, i) && (is_to_restart(c, i) || is_to_reconnect(c, i))) return true;
    }
    return false;
}

uint32_t findings_acks_n(const struct checked *c)
{
    uint32_t now = fsm_acks(findings_facts(c, c->master)->mysql.acks_n), declared = fsm_acks(c->w->cluster->acks_n);
    return now < declared ? now : declared;
}

bool findings_may_drop_ackers(const struct checked *c)
{
    const struct view_facts *m = findings_facts(c, c->master);
    return m != NULL && (!m->source_enabled || acknowledges(c, c->backup));
}

bool findings_may_wait(const struct checked *c)
{
    const struct view_facts *m = findings_facts(c, c->master), *b = findings_facts(c, c->backup);
    const struct view_channel *ch = b != NULL ? admit_channel(c->w, c->backup, c->master) : NULL;
    if (ch == NULL || ch->io != VIEW_IO_YES || ch->lag_ms > BEHIND_MS) return false; /* It would not answer. */
    if (is_to_restart(c, c->backup) || interrupts_an_acker(c)) return false;         /* It is about to leave. */
    if (traits_of(c->w->cluster)->has_gtid_sets && !b->gtid_strict) return false;    /* A later list reconnects it. */
    if (!m->source_enabled) return true; /* The statement that enables it counts the ackers itself. */
    return acknowledges(c, c->backup) && m->source_clients >= findings_acks_n(c);
}

static void lower(const struct checked *c, enum word setting, uint64_t is, uint64_t should, const char *why)
{
    if (is <= should) return;
    struct check_finding f = {.server = c->master, .level = CHECK_YOU, .hinders = true, .why = why,
                              .point = words_for(findings_facts(c, c->master), setting)};
    struct text is_text = TEXT_ON(f.is), should_text = TEXT_ON(f.should), sql = TEXT_ON(f.sql);
    text_add_u64(&is_text, is, 0);
    text_add_u64(&should_text, should, 0);
    text_addf(&sql, "SET GLOBAL %s = %s;", f.point, f.should);
    c->each(c->arg, &f);
}

static void ask_for_maintenance(const struct checked *c, uint8_t server)
{
    struct check_finding f = {.server = server, .level = CHECK_YOU, .hinders = true, .point = "maintenance",
                              .is = "off", .why = "commits wait for this server, and a line below takes it away"};
    TEXT_FORMAT(f.should, "on (regent maintenance on %s %s --reason restart)", c->w->cluster->name,
                work_name(c->w, server));
    c->each(c->arg, &f);
}

void findings_prepare_waits(const struct checked *c)
{
    const struct view_facts *m = findings_facts(c, c->master);
    for (uint8_t i = 0; c->is_managed && i < c->w->cluster->servers_n; i++) {
        if (acknowledges(c, i) && is_to_restart(c, i)) ask_for_maintenance(c, i);
    }
    if (m == NULL || c->is_managed) return;
    if (m->source_enabled && interrupts_an_acker(c)) {
        lower(c, WORD_SOURCE_TIMEOUT, m->source_timeout_ms, SHORT_WAIT_MS,
              "lines below interrupt a replica that commits wait for. The limit (ms) is for that time only");
    }
    if (c->is_free || c->w->cluster->durability == DURABILITY_ASYNC) return;
    lower(c, WORD_WAIT_COUNT, m->mysql.acks_n, findings_acks_n(c),
          "else commits wait for more replicas than the cluster file lets acknowledge (ackers)");
}
