/* The list: which conditions and recommendations concern which server, in the order in which they are to be repaired.
 * See check.h. PURE.
 *
 * Happy path: each condition of plan/due/admit.h that concerns a server becomes a finding (plan/check/describe.c).
 * Failure modes: a server that was not read has one finding, with the reason; conditions that rest on its master are
 * then judged by the address alone. */
#include "plan/check.h"

#include <string.h>

#include "model/words.h"
#include "plan/check/findings.h"
#include "plan/errant.h"
#include "plan/evidence.h"
#include "plan/zones.h"

const struct view_facts *findings_facts(const struct checked *c, uint8_t server)
{
    if (server == FSM_SERVER_NONE) return NULL;
    const struct view_observation *o = evidence_self(c->w->in->view, server);
    return evidence_ok(c->w->cluster, o) ? &o->facts : NULL;
}

const struct survey *findings_survey(const struct checked *c, uint8_t server)
{
    return findings_facts(c, server) != NULL && c->surveys[server].set ? &c->surveys[server] : NULL;
}

void findings_add_option(struct check_finding *f, const char *name, const char *value)
{
    struct text t = text_on(f->option + strlen(f->option), sizeof(f->option) - strlen(f->option));
    text_addf(&t, "%s%s = %s", f->option[0] != '\0' ? "\n" : "", name, value);
}

void findings_set(struct check_finding *f, const char *name, const char *value)
{
    struct text t = text_on(f->sql + strlen(f->sql), sizeof(f->sql) - strlen(f->sql));
    text_addf(&t, "%sSET GLOBAL %s = %s;", f->sql[0] != '\0' ? " " : "", name, value);
    findings_add_option(f, name, value);
}

void findings_correct(struct check_finding *f, const struct view_facts *facts, enum setting_id id)
{
    const struct server_setting *s = setting_of(id);
    MUST(s->value != NULL);
    if ((s->flags & NEEDS_RESTART) != 0) findings_add_option(f, setting_name(facts, id), s->value);
    else findings_set(f, setting_name(facts, id), s->value);
}

void findings_grant(struct check_finding *f, const char *privileges, const char *on, const char *account)
{
    TEXT_FORMAT(f->sql, "GRANT %s ON %s TO %s;", privileges, on[0] != '\0' ? on : "*.*", account);
}

void findings_withhold(struct check_finding *f, const char *why)
{
    f->sql[0] = f->option[0] = '\0';
    f->why = why;
}

bool findings_is_managed(const struct checked *c, uint8_t server)
{
    return c->is_managed && c->surveys[server].is_managed;
}

/* --- conditions --- */

/* Acknowledgements matter unless the cluster does without them. */
static bool has_proof(const struct checked *c)
{
    return c->w->cluster->durability != DURABILITY_ASYNC;
}

/* What ENROL (mysql/mariadb/verb_adjust.c) and PROTECT (plan/ackers/kind_protect.c) set, and later plans keep. */
static bool is_set_by_regent(const struct checked *c, uint8_t server, enum admit_point point)
{
    const struct view_facts *f = findings_facts(c, server);
    if (admit_parts(point) == ADMIT_OF_CHANNEL) {
        if (findings_is_managed(c, server)) return f->outside_n == 0;
        return f->identity[0] == '\0' && admit_may_adjust(c->w, server);
    }
    const uint64_t points = UINT64_C(1) << ADMIT_SOURCE_ON | UINT64_C(1) << ADMIT_FALLEN_BACK |
                            UINT64_C(1) << ADMIT_WAIT_POINT | UINT64_C(1) << ADMIT_WAIT_ALONE |
                            UINT64_C(1) << ADMIT_TIMEOUT | UINT64_C(1) << ADMIT_NO_ACKER |
                            UINT64_C(1) << ADMIT_ACKNOWLEDGES;
    static_assert(ADMIT_POINTS_N <= 64, "one bit each");
    return (c->is_free || c->is_managed) && (points >> point & 1) != 0;
}

/* Only the managers know why a member is closed, stopped or pointed elsewhere: that may be a fence. */
static bool is_for_managers(enum admit_point point)
{
    return point == ADMIT_OPEN || point == ADMIT_CLOSED || point == ADMIT_NO_SOURCE || point == ADMIT_SOURCE ||
           point == ADMIT_RECEIVER || point == ADMIT_APPLIER || point == ADMIT_ACKERS;
}

static void add(const struct checked *c, struct check_finding *f, bool hinders, bool is_regents)
{
    f->hinders = hinders;
    if (f->level == CHECK_YOU && is_regents) {
        f->level = CHECK_REGENT;
        f->sql[0] = f->option[0] = '\0';
    }
    c->each(c->arg, f);
}

/* After a site switchover the file of a standby lacks `standby_of`. Then its link shows what it is. */
static bool is_head(const struct checked *c, uint8_t server)
{
    const struct view_channel *link = view_first_link(findings_facts(c, server));
    return fsm_site_is_standby(c->w->cluster) || (link != NULL && findings_is_managed(c, server));
}

static void judge(const struct checked *c, uint8_t server, enum admit_point point, bool hinders)
{
    struct check_finding f;
    if ((point == ADMIT_OPEN || point == ADMIT_WRITES) && is_head(c, server)) return;
    if (point == ADMIT_LOG_UPDATES && admit_problem(c->w, point, server, c->master) == NULL) hinders = false;
    if (!findings_describe(c, server, point, &f)) return;
    if (f.level == CHECK_YOU && findings_is_managed(c, server) && is_for_managers(point)) {
        findings_withhold(&f, "Regent manages this server: `regent status` says what it does, or needs from you");
    }
    add(c, &f, hinders, is_set_by_regent(c, server, point));
}

static bool is_acker(const struct checked *c, uint8_t server)
{
    return server == c->backup || (c->w->cluster->acks_n > 1 && findings_facts(c, server)->replica_on);
}

static void judge_stranger(const struct checked *c, uint8_t server)
{
    struct check_finding f;
    if (server == c->master || findings_facts(c, server) == NULL || is_acker(c, server)) return;
    findings_describe_stranger(c, server, &f);
    add(c, &f, true, c->is_free || findings_is_managed(c, server));
}

static void judge_part(const struct checked *c, uint8_t server, unsigned parts, bool hinders)
{
    for (unsigned p = 0; p < ADMIT_POINTS_N; p++) {
        if ((admit_parts((enum admit_point)p) & parts) != 0) judge(c, server, (enum admit_point)p, hinders);
    }
}

static bool has_answer(const struct checked *c)
{
    bool has_any = false;
    for (uint8_t i = 0; i < c->w->cluster->servers_n; i++) {
        has_any |= view_outcome_is_alive(evidence_self(c->w->in->view, i)->outcome);
    }
    return has_any;
}

/* When no server answers, this host may not be allowed to reach them, and nothing is known. */
static void report_unread(const struct checked *c, uint8_t server)
{
    const struct view_observation *o = evidence_self(c->w->in->view, server);
    bool has_any = has_answer(c);
    struct check_finding f = {.server = server, .level = has_any ? CHECK_YOU : CHECK_UNKNOWN, .hinders = has_any,
                              .is_from_here = o->outcome != VIEW_UNSUPPORTED,
                              .point = o->outcome == VIEW_UNSUPPORTED ? "version" : "connection",
                              .why = admit_unread_advice(c->w->cluster->flavour, o->outcome)};
    struct text is = TEXT_ON(f.is);
    (void)TEXT_COPY(f.should, "answers");
    text_add(&is, view_outcome_text(o->outcome));
    if (o->error[0] != '\0') text_addf(&is, " (%s)", o->error);
    const struct survey *s = &c->surveys[server];
    /* Accounts replicate: a statement on a replica would be a transaction of its own. */
    bool takes_writes = server == c->master && !fsm_site_is_standby(c->w->cluster);
    bool may_grant = takes_writes && s->reader[0] != '\0' && s->reader_missing[0] != '\0';
    if (may_grant) findings_grant(&f, s->reader_missing, s->reader_missing_on, s->reader);
    c->each(c->arg, &f);
}

/* What Regent does itself: its own tables at the enrolment (mysql/mariadb/verb_enrol.c), and a former master that is a
 * replica now stops waiting for acknowledgements (plan/repair/kind_follow.c). */
static void report_regent(const struct checked *c, uint8_t server, const struct view_facts *facts)
{
    struct check_finding f = {.server = server, .level = CHECK_REGENT, .point = "schema regent", .is = "missing",
                              .should = "there", .why = "its tables keep deposed managers out"};
    if (facts->identity[0] == '\0') c->each(c->arg, &f);
    if (server == c->master || !facts->source_enabled) return;
    f.point = words_for(facts, WORD_SOURCE_ENABLED);
    f.why = "the SQL thread of a replica would wait for acknowledgements";
    (void)TEXT_COPY(f.is, "ON");
    (void)TEXT_COPY(f.should, "OFF");
    c->each(c->arg, &f);
}

static void judge_own(const struct checked *c, uint8_t server)
{
    bool is_bad = findings_has_own(c, server);
    struct check_finding f = {.server = server, .level = is_bad ? CHECK_YOU : CHECK_OK, .hinders = true,
                              .point = "transactions of its own", .should = "none",
                              .why = "no other server has them, so it is not promoted: rebuild it from a copy of the "
                                     "master"};
    struct text is = TEXT_ON(f.is);
    if (!is_bad) text_add(&is, "none");
    else if (!errant_check(c->w, server, c->master, &is)) text_addf(&is, "up to %s", findings_facts(c, server)->binlog);
    if (findings_is_managed(c, server)) f.why = "no other server has them: `regent status` shows the way out";
    c->each(c->arg, &f);
}

static void judge_replica(const struct checked *c, uint8_t server)
{
    bool is_strict = has_proof(c) && !c->w->cluster->allow_unfenced;
    judge_part(c, server, ADMIT_OF_REPLICA | ADMIT_OF_CHANNEL, true);
    judge_own(c, server);
    judge(c, server, ADMIT_FILTER, true);
    if (!is_acker(c, server) || !has_proof(c)) return;
    judge(c, server, ADMIT_DELAY, is_strict);
    judge(c, server, ADMIT_RELAY_DURABLE, is_strict);
    judge(c, server, ADMIT_ACKNOWLEDGES, is_strict);
}

/* Called after the replicas were judged: an acker must be attached before the master waits for one. */
static void judge_source(const struct checked *c)
{
    const struct view_facts *b = findings_facts(c, c->backup);
    bool is_strict = !c->w->cluster->allow_unfenced;
    if (findings_facts(c, c->master)->mysql.lacks_semi_sync) return; /* It has no such settings yet. */
    for (unsigned p = 0; p < ADMIT_POINTS_N; p++) {
        enum admit_point point = (enum admit_point)p;
        if ((admit_parts(point) & ADMIT_OF_SOURCE) == 0 || point == ADMIT_SOURCE_ON) continue;
        /* The backup's own finding says more. */
        if (point == ADMIT_NO_ACKER && (b == NULL || !b->replica_on)) continue;
        judge(c, c->master, point, is_strict);
    }
    judge(c, c->master, ADMIT_SOURCE_ON, is_strict); /* Last: the others say how commits wait. */
}

/* After a failover the roles of a cluster file are old: statements for these roles would close the real master. So the
 * servers are judged by the roles that they have. */
static void judge_roles(struct checked *c)
{
    const struct fsm_cluster *cluster = c->w->cluster;
    const struct view *view = c->w->in->view;
    uint8_t master, backup, declared = c->master;
    check_find_roles(cluster, view, &master, &backup);
    const struct view_facts *f = findings_facts(c, master);
    if (findings_rank_master(cluster, view, master) <= findings_rank_master(cluster, view, declared)) return;
    if (f == NULL || (f->read_only && !is_head(c, master))) return;
    struct check_finding finding = {.server = master, .level = CHECK_YOU, .hinders = f->identity[0] == '\0',
                                    .point = "role", .should = "master",
                                    .why = "the others replicate from this server: correct the roles in the cluster "
                                           "file. The list goes by the roles that the servers have"};
    struct text is = TEXT_ON(finding.is);
    text_addf(&is, "%s in the cluster file", fsm_role_name(cluster->servers[master].declared));
    if (c->surveys[master].is_managed) {
        finding.level = CHECK_OK;
        finding.why = "Regent has moved the master. The list goes by the roles that the servers have";
        text_add(&is, ", and master now");
    }
    c->each(c->arg, &finding);
    c->master = master;
    if (c->backup == master) c->backup = backup;
}

/* The other lines would close all masters of a ring but one. */
static bool report_circle(const struct checked *c)
{
    struct check_finding f = {.server = c->master, .level = CHECK_YOU, .hinders = true, .point = "writable servers",
                              .is = "several, in a circle", .should = "one",
                              .why = "if applications write on several, give each a cluster file with its replicas "
                                     "(docs/operate/channels.md). If not, make the others read-only, and check again"};
    if (!findings_is_in_writable_circle(c->w->cluster, c->w->in->view, c->master)) return false;
    c->each(c->arg, &f);
    return true;
}

/* A server that was away at `cluster remove` still seems managed, so the master decides where it answers. */
static bool is_managed(const struct checked *c)
{
    bool has_member = false;
    if (findings_facts(c, c->master) != NULL) return c->surveys[c->master].is_managed;
    for (uint8_t i = 0; i < c->w->cluster->servers_n; i++) has_member |= c->surveys[i].is_managed;
    return has_member;
}

static bool is_managed_acker(const struct checked *c, uint8_t server)
{
    const struct view_facts *f = findings_facts(c, server);
    return f != NULL && server != c->master && findings_is_managed(c, server) && f->replica_on;
}

/* Regent moves the backup, and the cluster file stays as it was. */
static void follow_backup(struct checked *c)
{
    for (uint8_t i = 0; i < c->w->cluster->servers_n && !is_managed_acker(c, c->backup); i++) {
        if (is_managed_acker(c, i)) c->backup = i;
    }
}

/* Where none is declared, Regent chooses the replica that is most fit, unless the cluster is declared lossless. */
static void judge_backup(struct checked *c)
{
    struct check_finding f = {.server = FSM_SERVER_NONE, .level = CHECK_YOU, .hinders = true, .point = CHECK_BACKUP,
                              .is = "none", .should = "one replica with role: backup in the cluster file",
                              .why = "the backup master acknowledges writes, and is promoted first"};
    bool is_lossless = fsm_durability_now(c->w->cluster) == DURABILITY_LOSSLESS;
    uint8_t master;
    if (c->backup != FSM_SERVER_NONE) return;
    if (!is_lossless) check_find_roles(c->w->cluster, c->w->in->view, &master, &c->backup);
    if (c->backup != FSM_SERVER_NONE) f.level = CHECK_REGENT;
    c->each(c->arg, &f);
}

static void judge_zones(const struct checked *c)
{
    struct zones_finding found[ZONES_FAULTS_N];
    unsigned found_n = zones_check(c->w->cluster, c->master, found);
    for (const struct zones_finding *z = found; z < found + found_n; z++) {
        struct check_finding f = {.server = FSM_SERVER_NONE, .level = CHECK_YOU, .point = z->key, .why = z->what,
                                  .hinders = z->fault == ZONES_NO_CANDIDATE, .is = "not met",
                                  .should = "met by the servers of the cluster file"};
        c->each(c->arg, &f);
    }
}

/* As plan/members/kind_enrol.c begins: without an acker, when none is declared or no commit waits for one yet. */
static bool has_free_choice(const struct checked *c, bool is_declared)
{
    const struct view_facts *m = findings_facts(c, c->master);
    bool is_open = fsm_durability_now(c->w->cluster) == DURABILITY_PREFER_LOSSLESS && c->backup != FSM_SERVER_NONE;
    return is_open && m != NULL && m->identity[0] == '\0' && (!is_declared || !m->source_enabled);
}

void check_cluster(const struct plan_input *input, const struct survey surveys[FSM_SERVERS_MAX], check_fn *each,
                   void *arg)
{
    const struct fsm_cluster *cluster = &input->state->clusters[input->cluster];
    const struct work w = {.in = input, .cluster = cluster};
    struct checked c = {.w = &w, .surveys = surveys, .each = each, .arg = arg};
    c.master = admit_with_role(cluster, ROLE_MASTER);
    c.backup = admit_with_role(cluster, ROLE_BACKUP);
    MUST(c.master != FSM_SERVER_NONE);
    if (findings_report_unfit(&c)) return; /* The other lines would close its writers, or could not work. */
    if (report_circle(&c)) return;
    judge_roles(&c);
    c.is_managed = is_managed(&c);
    follow_backup(&c);
    bool has_backup = c.backup != FSM_SERVER_NONE;
    judge_backup(&c);
    judge_zones(&c);
    c.is_free = has_free_choice(&c, has_backup);
    findings_prepare_waits(&c);
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        const struct view_facts *f = findings_facts(&c, i);
        if (f == NULL) report_unread(&c, i);
        else if (i == c.master) judge_part(&c, i, ADMIT_OF_MASTER, true);
        else judge_replica(&c, i);
        if (f != NULL) recommend_boot(&c, i);
        if (f != NULL) recommend_accounts(&c, i);
    }
    for (uint8_t i = 0; i < cluster->servers_n && has_proof(&c); i++) judge_stranger(&c, i);
    if (findings_facts(&c, c.master) != NULL && has_proof(&c)) judge_source(&c);
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        if (findings_facts(&c, i) == NULL) continue;
        report_regent(&c, i, findings_facts(&c, i));
        recommend_settings(&c, i);
    }
    recommend_passwords(&c);
    recommend_tables(&c);
    recommend_replicas(&c);
    recommend_privileged(&c);
    if (traits_of(cluster)->sigterm_ends_ack_wait) recommend_unit(&c);
}
