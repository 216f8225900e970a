/* The points of `regent verify-deployment`, judged from one round. Asks no server and no manager.
 *
 * A point about a server that was not read fails, too: "ok" always means that it was seen. */
#include <inttypes.h>
#include <stdarg.h>
#include <string.h>

#include "cmd/regent/deploy/checkup.h"
#include "manager/ops/report.h"
#include "model/position.h"
#include "model/words.h"

enum { CONTACT_MS = 2000 }; /* A leader hears each manager several times a second. */

struct point {
    const struct checkup *c;
    json_t *failures;
    struct text text; /* What holds, or why it is not applicable. */
    bool is_not_applicable;
};

#define EACH_SERVER(s, c) for (const struct checkup_server *s = (c)->servers; s < (c)->servers + (c)->servers_n; s++)

/* 'node' is a server or a manager; NULL: the cluster as a whole. */
static void fail(struct point *p, const char *node, const char *format, ...) REGENT_PRINTF(3, 4);
static void fail(struct point *p, const char *node, const char *format, ...)
{
    char text[CHECKUP_TEXT_SIZE];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(text, sizeof text, format, args);
    va_end(args);
    json_t *failure = json_pack("{s:s?, s:o}", "node", node, "text", report_string(text));
    MUST(json_array_append_new(p->failures, failure) == 0);
}

static void not_applicable(struct point *p, const char *why)
{
    p->is_not_applicable = true;
    text_add(&p->text, why);
}

/* False, too, for a server in maintenance, which is no failure. */
static bool is_read(struct point *p, const struct checkup_server *s)
{
    if (s->facts == NULL && !s->is_left_out) fail(p, s->name, "not tested: see the point servers");
    return s->facts != NULL;
}

/* Calls 'judge' for each replica that was read, and ends the text with their names. */
static void judge_replicas(struct point *p, void (*judge)(struct point *p, const struct checkup_server *s),
                           const char *holds)
{
    unsigned n = 0;
    EACH_SERVER(s, p->c) {
        if (s == p->c->master || !is_read(p, s)) continue;
        text_addf(&p->text, "%s%s", n++ == 0 ? holds : ", ", s->name);
        judge(p, s);
    }
    if (n == 0) not_applicable(p, "there is no replica outside of maintenance");
}

static bool is_master_left_out(struct point *p)
{
    bool is_left_out = p->c->master != NULL && p->c->master->is_left_out;
    if (is_left_out) not_applicable(p, "the master is in maintenance, so nothing is written to it");
    return is_left_out;
}

bool checkup_is_standby(const struct checkup *c)
{
    return text_equal(field(json_object_get(c->cluster, "site"), "role"), "standby");
}

/* ---- nodes ---- */

/* The newest entries are always on their way to a distant manager. */
static bool lags(const struct checkup *c, json_t *manager)
{
    bool has_older = c->index_before != 0 && number_at(manager, "match_index") >= c->index_before;
    return number_at(manager, "lag") > 0 && !has_older;
}

static void judge_managers(struct point *p)
{
    json_t *members = field_array(p->c->members, "members"), *m;
    size_t i;
    json_array_foreach(members, i, m)
    {
        const char *name = field(m, "name");
        bool is_heard = json_is_integer(json_object_get(m, "contact_ms")) &&
                        number_at(m, "contact_ms") <= CONTACT_MS;
        if (flag_at(m, "leader")) continue;
        if (!is_heard) {
            fail(p, name, "the leader does not hear it, so the group can lose fewer others: check regentd at %s",
                 field(m, "address"));
        } else if (lags(p->c, m)) {
            fail(p, name, "it lacks %s entries of the group's log: check its disk and its log", field(m, "lag"));
        } else if (!text_equal(field(m, "role"), field(m, "want"))) {
            fail(p, name, "it is %s, and should be %s: see regent member list", field(m, "role"), field(m, "want"));
        }
    }
    text_addf(&p->text, "%zu present and without lag, %s leads", json_array_size(members),
              field(p->c->members, "leader"));
}

static void judge_agents(struct point *p)
{
    unsigned n = 0, without_n = 0;
    EACH_SERVER(s, p->c) {
        json_t *agent = json_object_get(s->status, "agent");
        const char *problem = json_string_value(json_array_get(field_array(agent, "problems"), 0));
        if (agent == NULL || s->is_left_out) continue;
        text_addf(&p->text, "%s%s", n++ == 0 ? "they report for " : ", ", s->name);
        if (problem != NULL) fail(p, s->name, "%s", problem);
    }
    if (n == 0) not_applicable(p, "no agent has reported to the leader");
    EACH_SERVER(s, p->c) {
        if (n == 0 || s->is_left_out || json_object_get(s->status, "agent") != NULL) continue;
        text_addf(&p->text, "%s%s", without_n++ == 0 ? "; without an agent: " : ", ", s->name);
    }
}

static void judge_server(struct point *p, const struct checkup_server *s)
{
    const struct view_facts *f = s->facts;
    const char *identity = field(s->status, "identity"), *health = field(s->status, "health");
    if (f == NULL) {
        fail(p, s->name, "this host cannot read it: %s (%s). Check the server at %s, and the probe account",
             view_outcome_text(s->seen->outcome), s->seen->error, s->address);
    } else if (identity[0] != '\0' && !text_equal(identity, f->identity)) {
        fail(p, s->name, "the server at %s is not the one that was registered: see regent status", s->address);
    } else if (s == p->c->master && f->read_only && !checkup_is_standby(p->c)) {
        fail(p, s->name, "it is the master, but read-only, so no client can write: see regent explain %s",
             p->c->spec.name);
    } else if (s == p->c->master && f->channels_n > 0) {
        fail(p, s->name, "it is the master, but has a channel from its own cluster: see regent status");
    } else if (!text_equal(health, "ok")) {
        fail(p, s->name, "the managers say %s: %s", health, field(s->status, "reason"));
    }
}

static void judge_servers(struct point *p)
{
    if (p->c->master == NULL) fail(p, NULL, "there is no master: %s", field(p->c->cluster, "text"));
    EACH_SERVER(s, p->c) {
        text_addf(&p->text, "%s%s %s", s == p->c->servers ? "" : ", ", s->name,
                  s->is_left_out ? "is in maintenance and left out" : field(s->status, "role"));
        if (!s->is_left_out) judge_server(p, s);
    }
}

/* ---- replication ---- */

/* A server that was not read is known by its address alone. */
static const struct checkup_server *find_source(const struct checkup *c, const struct view_channel *channel)
{
    char address[FSM_ADDRESS_SIZE + 8];
    TEXT_FORMAT(address, "%s:%u", channel->source_host, channel->source_port);
    EACH_SERVER(s, c) {
        if (text_equal(s->address, address)) return s;
    }
    EACH_SERVER(s, c) {
        if (s->facts != NULL && s->facts->server_id == channel->source_server_id) return s;
    }
    return NULL;
}

static void judge_channel(struct point *p, const struct checkup_server *s)
{
    const struct view_channel *ch = &s->facts->channels[0];
    const struct checkup_server *source = s->facts->channels_n == 1 ? find_source(p->c, ch) : NULL;
    const char *error = ch->error[0] != '\0' ? ch->error : "no error";
    if (source == NULL) {
        fail(p, s->name, "it needs one channel from a server of the cluster, and has %s: see regent status",
             s->facts->channels_n > 1 ? "several" : "none");
    } else if (ch->io != VIEW_IO_YES) {
        fail(p, s->name, "its IO thread %s (%s), so it gets no writes: see regent status",
             ch->io == VIEW_IO_NO ? "is stopped" : "cannot connect", error);
    } else if (!ch->applier) {
        fail(p, s->name, "its SQL thread is stopped (%s), so its data grows old: see regent status", error);
    } else {
        text_addf(&p->text, " from %s", source->name);
    }
}

static void judge_replication(struct point *p)
{
    judge_replicas(p, judge_channel, "it runs on ");
    if (!checkup_is_standby(p->c) || p->c->master == NULL || !is_read(p, p->c->master)) return;
    const struct view_channel *link = view_first_link(p->c->master->facts);
    if (link != NULL && link->io == VIEW_IO_YES && link->applier) return;
    fail(p, p->c->master->name, "it does not replicate from the primary site: see regent status");
}

static void judge_arrival(struct point *p, const struct checkup_server *s)
{
    const struct checkup_written *w = &p->c->written;
    if (s->row.id == w->row.id && s->row.count >= w->row.count) return;
    if (!checkup_is_delayed(s)) {
        fail(p, s->name, "the row that was written on %s has not arrived: it is stopped, lags, or leaves out the "
                         "schema regent; see regent status", p->c->master->name);
    } else if (w->position[0] != '\0' &&
               position_contains(p->c->spec.flavour, s->facts->channels[0].received, w->position)) {
        text_addf(&p->text, " (received; it executes %u s later)", s->facts->channels[0].delay_s);
    } else {
        fail(p, s->name, "this delayed replica has not received the row that was written on %s: see regent status",
             p->c->master->name);
    }
}

static void judge_row(struct point *p)
{
    const struct checkup *c = p->c;
    if (checkup_is_standby(c)) not_applicable(p, "nothing is written on a standby site");
    if (p->is_not_applicable || is_master_left_out(p)) return;
    if (c->written.row.id == 0 || c->master == NULL) {
        fail(p, c->master != NULL ? c->master->name : NULL, "no row is written: %s",
             c->written.why_not[0] != '\0' ? c->written.why_not : "the master has changed: try again");
        return;
    }
    text_addf(&p->text, "written on %s; ", c->master->name);
    judge_replicas(p, judge_arrival, "it is on ");
}

/* ---- semi-sync ---- */

static bool acknowledges(const struct checkup_server *s)
{
    const struct view_facts *f = s->facts;
    return f != NULL && f->replica_on && f->channels_n > 0 && f->channels[0].io == VIEW_IO_YES;
}

bool checkup_has_ackers(const struct checkup *c)
{
    const struct view_facts *m = c->master != NULL ? c->master->facts : NULL;
    unsigned n = 0, needed_n = m != NULL && m->mysql.acks_n > 1 ? m->mysql.acks_n : 1;
    EACH_SERVER(s, c) n += s != c->master && acknowledges(s);
    return m != NULL && m->source_enabled && m->source_clients >= needed_n && n >= needed_n;
}

static void judge_ackers(struct point *p)
{
    EACH_SERVER(s, p->c) {
        bool is_acker = flag_at(s->status, "acker");
        if (s == p->c->master) continue;
        if (is_acker && !acknowledges(s)) {
            fail(p, s->name, "this semi-sync replica does not acknowledge, so commits may wait: see regent status");
        } else if (!is_acker && acknowledges(s)) {
            fail(p, s->name, "it acknowledges, and should not, so a failover could lose writes: see regent status");
        }
    }
}

static void judge_semi_sync(struct point *p)
{
    const struct checkup *c = p->c;
    if (c->spec.durability == DURABILITY_ASYNC) not_applicable(p, "the cluster is declared async");
    else if (checkup_is_standby(c)) not_applicable(p, "nothing is written on a standby site");
    if (p->is_not_applicable || is_master_left_out(p)) return;
    if (c->master == NULL) fail(p, NULL, "not tested: see the point servers");
    if (c->master == NULL || !is_read(p, c->master)) return;
    const struct view_facts *m = c->master->facts;
    const char *name = c->master->name;
    judge_ackers(p);
    if (!m->source_enabled || !m->source_on) {
        fail(p, name, "its commits wait for no replica, so a failover could lose writes: see regent status");
    } else if (!checkup_has_ackers(c) || number_at(c->cluster, "acks") < fsm_acks(c->spec.acks_n)) {
        fail(p, name, "too few semi-sync replicas are attached to it: see regent status");
    } else if (c->written.row.id == 0) {
        fail(p, name, "not tested: see the point row");
    } else if (!c->written.was_acknowledged) {
        fail(p, name, "it has committed without an acknowledgement, so a failover could lose writes: see regent "
                      "status");
    } else if (!flag_at(c->cluster, "lossless")) {
        fail(p, name, "its writes are not yet known to be protected by semi-sync: see regent status");
    }
    text_addf(&p->text, "the row was acknowledged; semi-sync replicas: %s", field_names(c->cluster, "ackers"));
}

/* ---- the other points ---- */

static void judge_refusal(struct point *p, const struct checkup_server *s)
{
    if (!s->facts->read_only || s->facts->mysql.admins_write) {
        fail(p, s->name, "it accepts writes%s, which no other server would get. Unless it was promoted by hand: SET "
                         "GLOBAL %s = 1 there", s->facts->read_only ? " of administrators" : "",
             words_for(s->facts, WORD_READ_ONLY));
    } else if (!s->refuses) {
        fail(p, s->name, "read_only is on, but was not why it refused a write (%s): compare the probe and replication "
                         "accounts with docs/reference/accounts.md", s->write_error);
    }
}

static void judge_read_only(struct point *p)
{
    judge_replicas(p, judge_refusal, "a write is refused by ");
}

static void compare_ids(struct point *p, const struct checkup_server *s, const struct checkup_server *other)
{
    const struct view_facts *a = s->facts, *b = other->facts;
    if (a->server_id == b->server_id) {
        fail(p, s->name, "it has server_id %u, like %s, so one skips the writes of the other: correct it where it was "
                         "changed, also in the option file", a->server_id, other->name);
    } else if (a->mysql.uuid[0] != '\0' && text_equal(a->mysql.uuid, b->mysql.uuid)) {
        fail(p, s->name, "it has the server_uuid of %s, so their GTIDs collide: see regent cluster check", other->name);
    } else if (a->identity[0] != '\0' && text_equal(a->identity, b->identity)) {
        fail(p, s->name, "it has the identity of %s, so one is a copy of the other: see regent status", other->name);
    }
}

static void judge_ids(struct point *p)
{
    EACH_SERVER(s, p->c) {
        if (!is_read(p, s)) continue;
        text_addf(&p->text, "%s%u", p->text.len == 0 ? "all differ: server_id " : ", ", s->facts->server_id);
        for (const struct checkup_server *other = p->c->servers; other < s; other++) {
            if (other->facts != NULL) compare_ids(p, s, other);
        }
    }
}

/* Releases of one series understand each other. */
static unsigned series_of(const struct view_facts *f)
{
    return words_version(f->version) / 100;
}

static void judge_versions(struct point *p)
{
    const struct view_facts *m = p->c->master != NULL ? p->c->master->facts : NULL;
    EACH_SERVER(s, p->c) {
        if (s->seen->outcome == VIEW_UNSUPPORTED) fail(p, s->name, "%s", s->seen->error);
        if (s->seen->outcome == VIEW_UNSUPPORTED || !is_read(p, s)) continue;
        const char *version = s->facts->version;
        text_addf(&p->text, "%s%s %.*s", p->text.len == 0 ? "" : ", ", s->name, (int)strcspn(version, "-"), version);
        if (s->facts->untested && !p->c->spec.untested_version) {
            fail(p, s->name, "Regent was never run with %s: see --untested-version in docs/start/adopt.md", version);
        } else if (m != NULL && series_of(s->facts) < series_of(m)) {
            fail(p, s->name, "%s may not understand what its master, %s, sends: upgrade it", version, m->version);
        }
    }
}

static const char *first_candidate(json_t *dry_run)
{
    json_t *candidate;
    size_t i;
    json_array_foreach(field_array(dry_run, "candidates"), i, candidate)
    {
        if (number_at(candidate, "rank") == 1) return field(candidate, "server");
    }
    return "no server";
}

static void judge_failover(struct point *p)
{
    const struct checkup *c = p->c;
    json_t *foreseen = json_object_get(c->cluster, "failover");
    const char *refusal = json_string_value(json_array_get(field_array(c->dry_run, "steps"), 0));
    const char *backup = field(c->cluster, "backup"), *first = first_candidate(c->dry_run);
    if (!text_equal(field(c->dry_run, "result"), fsm_code_name(FSM_OK))) {
        fail(p, NULL, "its dry run is refused: %s", refusal != NULL ? refusal : c->dry_run_error);
    } else if (backup[0] == '\0') {
        fail(p, NULL, "there is no backup master, and its dry run names %s: see regent status", first);
    } else if (!text_equal(first, backup)) {
        fail(p, backup, "it is the backup master, but the dry run names %s: see regent failover %s --dry-run", first,
             c->spec.name);
    } else if (!flag_at(foreseen, "possible")) {
        fail(p, NULL, "it would not happen by itself: %s",
             foreseen != NULL && !json_is_null(foreseen) ? field(foreseen, "reason") : "see regent status");
    }
    text_addf(&p->text, "its dry run names the backup master, %s", backup);
}

/* Programs rely on the names. */
static const struct {
    const char *name;
    void (*judge)(struct point *p);
} points[] = {
    {"managers", judge_managers}, {"agents", judge_agents},       {"servers", judge_servers},
    {"replication", judge_replication}, {"row", judge_row},       {"semi_sync", judge_semi_sync},
    {"read_only", judge_read_only}, {"ids", judge_ids},           {"versions", judge_versions},
    {"failover", judge_failover},
};

json_t *checkup_judge(const struct checkup *c)
{
    json_t *list = json_array();
    for (size_t i = 0; i < ARRAY_LEN(points); i++) {
        char text[CHECKUP_TEXT_SIZE];
        struct point p = {.c = c, .failures = json_array(), .text = TEXT_ON(text)};
        points[i].judge(&p);
        bool has_failed = json_array_size(p.failures) > 0;
        const char *result = has_failed ? "failed" : p.is_not_applicable ? "not_applicable" : "ok";
        json_t *one = json_pack("{s:s, s:s, s:o, s:o}", "name", points[i].name, "result", result, "text",
                                report_string(has_failed ? "" : text), "failures", p.failures);
        MUST(json_array_append_new(list, one) == 0);
    }
    return list;
}
