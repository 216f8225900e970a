/* Findings that only MySQL has. See check.h and findings.h. PURE. */
#include "model/advice.h"
#include "plan/check/findings.h"
#include "plan/evidence.h"

enum {
    LAG_MS = 1000,     /* A replica with no more lag is past the previous step to gtid_mode. */
    RETRIES_MIN = 3600,
};

static const struct survey_value *value_of(const struct checked *c, uint8_t server, enum setting_id setting)
{
    return &c->surveys[server].settings[setting];
}

static bool has_value(const struct checked *c, uint8_t server, enum setting_id setting, const char *value)
{
    return text_equal(value_of(c, server, setting)->value, value);
}

/* --- gtid_mode --- */

#define AGAIN ". Each step is due on all servers, also undeclared replicas, before the next: then run the check again"

/* A server that is two steps ahead of another breaks their replication, so the list offers one step at a time. */
static const struct {
    enum setting_id setting;
    const char *value, *why;
} steps[] = {
    {SETTING_GTID_CONSISTENCY, "WARN", "a failover needs GTIDs. Step 1 of 5, none of which needs a restart" AGAIN},
    {SETTING_GTID_CONSISTENCY, "ON",
     "step 2 of 5, when a usual load has left no warning on GTID consistency in the master's error log: such "
     "statements will fail" AGAIN},
    {SETTING_GTID_MODE, "OFF_PERMISSIVE", "step 3 of 5" AGAIN},
    {SETTING_GTID_MODE, "ON_PERMISSIVE", "step 4 of 5" AGAIN},
    {SETTING_GTID_MODE, "ON", "step 5 of 5. Older binary logs cannot be replayed afterwards: take a new backup"},
};

enum { STEPS_N = ARRAY_LEN(steps), STEP_OF_MODE = 2 };

static unsigned count_steps(const struct checked *c, uint8_t server)
{
    unsigned n = has_value(c, server, SETTING_GTID_CONSISTENCY, "ON") ? STEPS_N : STEP_OF_MODE;
    while (n > 0 && !has_value(c, server, steps[n - 1].setting, steps[n - 1].value)) n--;
    return n;
}

/* With gtid_mode = ON an applier stops at a transaction without a GTID. */
static bool is_past_anonymous(const struct checked *c, uint8_t server)
{
    const struct view_facts *f = findings_facts(c, server);
    const struct view_channel *ch = &f->channels[0];
    if (c->surveys[server].anonymous_n > 0) return false;
    if (f->channels_n == 0) return true;
    if (ch->io != VIEW_IO_YES || !ch->applier || ch->lag_ms > LAG_MS + ch->delay_s * INT64_C(1000)) return false;
    return f->executed[0] != '\0' || (ch->lag_ms == 0 && findings_facts(c, c->master)->executed[0] == '\0');
}

/* Why 'step' is not safe now; NULL: it is. */
static const char *find_wait(const struct checked *c, unsigned step)
{
    for (uint8_t i = 0; i < c->w->cluster->servers_n; i++) {
        if (findings_survey(c, i) == NULL) return "the steps to GTIDs are listed when all servers answer";
        if (count_steps(c, i) < step) return "its next step is listed when the other servers have come as far";
    }
    for (uint8_t i = 0; step == STEPS_N - 1 && i < c->w->cluster->servers_n; i++) {
        if (is_past_anonymous(c, i)) continue;
        return "the last step is listed when all replicas run, and have executed the transactions without a GTID";
    }
    return NULL;
}

void findings_describe_gtid_mode(const struct checked *c, uint8_t server, struct check_finding *f)
{
    unsigned step = count_steps(c, server);
    findings_withhold(f, setting_of(SETTING_GTID_MODE)->finding);
    if (f->level == CHECK_OK || step == STEPS_N) return;
    const struct survey_value *mode = value_of(c, server, SETTING_GTID_MODE);
    if (mode->known) (void)TEXT_COPY(f->is, mode->value);
    f->why = find_wait(c, step);
    if (f->why != NULL) return;
    f->why = steps[step].why;
    findings_set(f, setting_name(NULL, steps[step].setting), steps[step].value);
    /* Each step goes into the option file: a replica that a restart sets back cannot read its master. */
    if (steps[step].setting == SETTING_GTID_MODE) findings_add_option(f, "enforce_gtid_consistency", "ON");
}

/* --- plugins --- */

/* INSTALL PLUGIN holds after a restart too. It writes to a table, and is not replicated. It fails when a dump has
 * brought the row of the plugin, so that row is deleted first. */
void findings_describe_plugins(const struct checked *c, uint8_t server, struct check_finding *f)
{
    static const struct {
        enum setting_id setting;
        enum word plugin, library;
    } plugins[] = {{SETTING_AWAITS_ACKS, WORD_SOURCE_PLUGIN, WORD_SOURCE_LIBRARY},
                   {SETTING_ACKS, WORD_REPLICA_PLUGIN, WORD_REPLICA_LIBRARY}};
    const struct view_facts *facts = findings_facts(c, server);
    bool is_closed = has_value(c, server, SETTING_SUPER_READ_ONLY, "ON");
    struct text sql = TEXT_ON(f->sql);
    if (findings_survey(c, server) == NULL) return;
    if (is_closed) text_add(&sql, "SET GLOBAL super_read_only = 0; ");
    text_add(&sql, "SET sql_log_bin = 0;");
    for (unsigned i = 0; i < ARRAY_LEN(plugins); i++) {
        if (value_of(c, server, plugins[i].setting)->known) continue;
        const char *name = words_for(facts, plugins[i].plugin);
        text_addf(&sql, " DELETE FROM mysql.plugin WHERE name = '%s'; INSTALL PLUGIN %s SONAME '%s';", name, name,
                  words_for(facts, plugins[i].library));
    }
    text_add(&sql, " SET sql_log_bin = 1;");
    if (is_closed) text_add(&sql, " SET GLOBAL super_read_only = 1;");
}

/* --- binlog_format --- */

static bool feeds_statement_replica(const struct checked *c, uint8_t server)
{
    const char *address = c->w->cluster->servers[server].address;
    for (uint8_t i = 0; i < c->w->cluster->servers_n; i++) {
        if (findings_survey(c, i) == NULL || !has_value(c, i, SETTING_BINLOG_FORMAT, "STATEMENT")) continue;
        if (evidence_channel(findings_facts(c, i), address, findings_facts(c, server)->server_id) != NULL) return true;
    }
    return false;
}

/* The setting is refused while an applier runs. With several channels the START might start one too many. */
void findings_describe_format(const struct checked *c, uint8_t server, struct check_finding *f)
{
    const struct view_facts *facts = findings_facts(c, server);
    const char *replica = words_for(facts, WORD_REPLICA);
    if (feeds_statement_replica(c, server)) {
        findings_withhold(f, "change its replicas first: with STATEMENT they stop at a change that is logged as rows");
        return;
    }
    if (facts->channels_n + facts->outside_n == 0) return;
    struct text sql = TEXT_ON(f->sql);
    if (facts->channels_n != 1 || facts->outside_n > 0) return;
    if (!facts->channels[0].applier && findings_is_managed(c, server)) return; /* It is to stay stopped. */
    text_addf(&sql, "STOP %s SQL_THREAD; SET GLOBAL binlog_format = ROW; START %s SQL_THREAD;", replica, replica);
}

/* --- one server --- */

static void judge_persisted(const struct checked *c, uint8_t server, const struct server_setting *s)
{
    MUST(s->id < SETTINGS_SURVEYED_N);
    const char *value = value_of(c, server, s->id)->persisted;
    const char *name = setting_name(findings_facts(c, server), s->id);
    if (value[0] == '\0' || text_equal(value, setting_shown(s))) return;
    struct check_finding f = {.server = server, .level = CHECK_YOU, .point = "SET PERSIST",
                              .hinders = (s->flags & PERSIST_HINDERS) != 0,
                              .why = "at the next start this value overrides the option file"};
    struct text is = TEXT_ON(f.is), should = TEXT_ON(f.should), sql = TEXT_ON(f.sql);
    text_addf(&is, "%s = %s", name, value);
    text_addf(&should, "%s, or not persisted", setting_shown(s));
    text_addf(&sql, "RESET PERSIST %s;", name);
    c->each(c->arg, &f);
}

static void judge_admins(const struct checked *c, uint8_t server)
{
    struct check_finding f = {.server = server, .level = CHECK_REGENT, .point = "super_read_only", .is = "OFF",
                              .should = "ON", .why = setting_of(SETTING_SUPER_READ_ONLY)->finding};
    if (server != c->master && findings_facts(c, server)->mysql.admins_write) c->each(c->arg, &f);
}

static void judge_retries(const struct checked *c, uint8_t server)
{
    const struct view_facts *facts = findings_facts(c, server);
    const struct view_channel *ch = admit_channel(c->w, server, c->master);
    uint32_t retries_n = c->surveys[server].retries_n;
    if (ch == NULL || retries_n == 0 || retries_n >= RETRIES_MIN) return;
    struct check_finding f = {.server = server, .level = CHECK_YOU, .should = "86400 or more",
                              .point = ADVICE(facts, "", ADVICE_SOURCE, "_RETRY_COUNT"),
                              .why = "its IO thread gives up after so many attempts to reach the master"};
    struct text is = TEXT_ON(f.is);
    text_add_u64(&is, retries_n, 0);
    bool is_adjusted = admit_first(c->w, ADMIT_OF_CHANNEL, server, c->master) != NULL && admit_may_adjust(c->w, server);
    is_adjusted |= findings_is_managed(c, server); /* When Regent next points the channel. */
    if (is_adjusted) f.level = CHECK_REGENT;
    /* The change discards the relay log, so the master must be there to send it again. */
    bool is_safe = !is_adjusted && ch->io == VIEW_IO_YES && ch->applier;
    if (is_safe) findings_change_channel(facts, ch, ADVICE(facts, "", ADVICE_SOURCE, "_RETRY_COUNT = 86400"), &f);
    c->each(c->arg, &f);
}

static void judge_own_failover(const struct checked *c, uint8_t server)
{
    const struct view_facts *facts = findings_facts(c, server);
    const struct view_channel *ch = &facts->channels[0];
    if (facts->channels_n == 0 || !ch->picks_source) return;
    struct check_finding f = {.server = server, .level = CHECK_YOU, .point = "SOURCE_CONNECTION_AUTO_FAILOVER",
                              .is = "1", .should = "0", .hinders = true,
                              .why = "it could return to a replaced master by itself, and acknowledge writes that the "
                                     "new one lacks"};
    /* The change discards the relay log, so the master must be there to send it again. */
    bool is_safe = ch->io == VIEW_IO_YES && ch->applier;
    if (is_safe) findings_change_channel(facts, ch, "SOURCE_CONNECTION_AUTO_FAILOVER = 0", &f);
    c->each(c->arg, &f);
}

/* The grants of that account are hidden from Regent. After the enrolment a missing one shows as an error. */
static void judge_applier_account(const struct checked *c, uint8_t server)
{
    struct check_finding f = {.server = server, .level = CHECK_YOU, .point = "PRIVILEGE_CHECKS_USER",
                              .should = "with CREATE ON *.* and INSERT ON regent.*",
                              .why = "its SQL thread runs as that account, and stops at `cluster add` unless that may "
                                     "write the schema regent. Regent cannot see whether it may"};
    if (c->surveys[server].applier_account[0] == '\0' || findings_facts(c, server)->identity[0] != '\0') return;
    (void)TEXT_COPY(f.is, c->surveys[server].applier_account);
    c->each(c->arg, &f);
}

static void judge_admin_client(const struct checked *c, uint8_t server)
{
    struct check_finding f = {.server = server, .level = CHECK_YOU, .point = "client with SUPER or CONNECTION_ADMIN",
                              .should = "no application",
                              .why = "Regent lifts super_read_only for its own local writes. Such an account can write "
                                     "on a replica or a replaced master in those moments, and the master never gets "
                                     "that row: revoke both privileges from applications"};
    if (c->surveys[server].admin_client[0] == '\0') return;
    (void)TEXT_COPY(f.is, c->surveys[server].admin_client);
    c->each(c->arg, &f);
}

/* Each rests on a fact that MariaDB never reports. */
void recommend_for_mysql(const struct checked *c, uint8_t server)
{
    for (const struct server_setting *s = server_settings; s->name != NULL; s++) {
        if ((s->flags & (PERSIST_WARNS | PERSIST_HINDERS)) != 0) judge_persisted(c, server, s);
    }
    judge_admins(c, server);
    judge_retries(c, server);
    judge_own_failover(c, server);
    judge_applier_account(c, server);
    judge_admin_client(c, server);
}

/* --- the cluster as a whole --- */

/* The check asks no manager, so after the enrolment it does not know whether the operator has confirmed. */
void recommend_unit(const struct checked *c)
{
    const struct view_facts *master = findings_facts(c, c->master);
    if (master == NULL) return;
    struct check_finding f = {.server = FSM_SERVER_NONE, .point = CHECK_UNIT, .is = "not visible to Regent",
                              .level = master->identity[0] == '\0' ? CHECK_YOU : CHECK_UNKNOWN,
                              .unit = "[Service]\nKillSignal=SIGKILL\nRestart=no",
                              .why = "on SIGTERM MySQL answers OK to commits that no replica has. Add these lines on "
                                     "every server (systemctl edit mysql); no restart is needed. Until you have "
                                     "confirmed them, a dead or silent master is not replaced automatically"};
    struct text should = TEXT_ON(f.should);
    text_addf(&should, "as below, confirmed after `cluster add` by `regent cluster confirm %s`", c->w->cluster->name);
    c->each(c->arg, &f);
}
