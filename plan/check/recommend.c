/* Findings that only a survey knows: what a server does by itself after a start (A3), the accounts, and settings that
 * are recommended, though no failover rests on them. See check.h and findings.h. PURE. */
#include "fsm/filters.h"
#include "model/advice.h"
#include "plan/check/findings.h"
#include "plan/evidence.h"

enum { CLOCK_MS = 1000 }; /* Clocks may differ by this much. */

static bool is_on(const struct survey_value *v)
{
    return text_equal(v->value, "ON") || text_equal(v->value, "1");
}

/* A probe sees filters only in a channel, and a master has none. */
static void judge_unused_filters(const struct checked *c, uint8_t server)
{
    struct check_finding f = {.server = server, .level = CHECK_YOU, .point = "replication filter", .should = "none",
                              .why = "as a replica, after a switchover or a failover, it would leave those rows out "
                                     "and need a rebuild: remove the filter from its option file, and restart it"};
    const char *filters = c->surveys[server].filters;
    if (findings_facts(c, server)->channels_n > 0 || fsm_filters_allow(c->w->cluster->filters, filters)) return;
    (void)TEXT_COPY(f.is, filters);
    c->each(c->arg, &f);
}

/* --- after a start (A3) --- */

static void describe_origin(const struct survey_value *v, struct check_finding *f)
{
    static const char *const origins[] = {
        [SURVEY_ORIGIN_DEFAULT] = "in no option file",
        [SURVEY_ORIGIN_FILE] = "in its option file",
        [SURVEY_ORIGIN_COMMAND_LINE] = "on its command line",
        [SURVEY_ORIGIN_RUN_TIME] = "set at run time",
    };
    TEXT_FORMAT(f->is, "%s (%s)", v->value, v->file[0] != '\0' ? v->file : origins[v->origin]);
}

/* Only a value that was not set at run time shows what the files say. The statement sets what is in force already, and
 * so shows the enrolment that the file was corrected. */
static void judge_boot(const struct checked *c, uint8_t server, enum setting_id setting, struct check_finding *f)
{
    const struct survey_value *v = &c->surveys[server].settings[setting];
    bool is_good = !is_on(v);
    if (!v->known || v->origin == SURVEY_ORIGIN_RUN_TIME) return;
    f->server = server;
    f->level = is_good ? CHECK_OK : CHECK_YOU;
    f->why = setting_of(setting)->finding;
    (void)TEXT_COPY(f->should, setting_shown(setting_of(setting)));
    describe_origin(v, f);
    if (!is_good) {
        struct text sql = TEXT_ON(f->sql);
        const char *name = setting_name(findings_facts(c, server), setting);
        findings_add_option(f, name, setting_of(setting)->value);
        if (!findings_is_managed(c, server)) text_addf(&sql, "SET GLOBAL %s = 1;", name);
        else f->why = "Regent sets it by the role that the server has then: correct the option file";
    }
    c->each(c->arg, f);
}

/* On MySQL super_read_only decides. A change of read_only moves it too, and leaves its origin as it was. */
static struct survey_value find_closed(const struct survey *s)
{
    const struct survey_value *plain = &s->settings[SETTING_READ_ONLY];
    struct survey_value v = s->settings[SETTING_SUPER_READ_ONLY];
    bool is_hidden = plain->origin == SURVEY_ORIGIN_RUN_TIME && v.origin != SURVEY_ORIGIN_DEFAULT && !is_on(&v);
    return !v.known || is_hidden ? *plain : v;
}

static void judge_boots_open(const struct checked *c, uint8_t server)
{
    const struct survey_value closed = find_closed(&c->surveys[server]), *v = &closed;
    struct check_finding f = {.server = server, .level = is_on(v) ? CHECK_OK : CHECK_YOU, .point = CHECK_BOOTS_OPEN,
                              .should = "ON",
                              .why = "a restarted master must not take writes. Correct my.cnf on every server, then "
                                     "allow automatic failovers by `regent cluster confirm CLUSTER`. This stays "
                                     "listed until a restart, but needs none"};
    if (!v->known) return;
    if (v->origin == SURVEY_ORIGIN_RUN_TIME) {
        f.level = CHECK_UNKNOWN;
        f.why = "it was set at run time, so Regent cannot see what my.cnf says; please check";
    } else if (server != c->master && !is_on(&c->surveys[server].settings[SETTING_READ_ONLY])) {
        return; /* A writable replica has a finding of its own. */
    }
    describe_origin(v, &f);
    if (f.level == CHECK_YOU && is_on(&c->surveys[server].settings[SETTING_READ_ONLY])) {
        (void)TEXT_COPY(f.is, "super_read_only is OFF");
    }
    if (f.level != CHECK_OK) {
        findings_add_option(&f, words_for(findings_facts(c, server), WORD_READ_ONLY), "1");
        findings_correct(&f, findings_facts(c, server), SETTING_SKIP_START);
    }
    c->each(c->arg, &f);
}

void recommend_boot(const struct checked *c, uint8_t server)
{
    bool awaits = c->w->cluster->durability != DURABILITY_ASYNC;
    const struct view_facts *facts = findings_facts(c, server);
    if (findings_survey(c, server) == NULL) return;
    recommend_for_mysql(c, server);
    judge_unused_filters(c, server);
    judge_boots_open(c, server);
    bool is_left_on = c->is_free || findings_is_managed(c, server) || c->w->cluster->acks_n > 1 || !awaits;
    if (server == c->backup || server == c->master || is_left_on) { /* For the others, see check.c. */
        struct check_finding f = {.hinders = true, .point = ADVICE(facts, "", ADVICE_ACKS, "_enabled after a start")};
        judge_boot(c, server, SETTING_ACKS, &f);
    }
    struct check_finding f = {.point = ADVICE(facts, "", ADVICE_SEMI_SYNC, "_enabled after a start")};
    if (server == c->master) judge_boot(c, server, SETTING_AWAITS_ACKS, &f);
}

/* --- accounts --- */

static const struct {
    const char *point, *why;
} accounts[SURVEY_ACCOUNTS_N] = {
    [SURVEY_PROBE] = {"probe account", "the managers read the servers with it (docs/reference/accounts.md)"},
    [SURVEY_CONTROL] = {"control account", "the managers change the servers with it (docs/reference/accounts.md)"},
    [SURVEY_REPLICATION] = {"replication account", "replicas log in to a new master with it "
                            "(docs/reference/accounts.md)"},
};

/* A closed server may have been replaced, and a statement there would be a transaction of its own. */
static bool takes_writes(const struct checked *c)
{
    const struct view_facts *master = findings_facts(c, c->master);
    return master != NULL && !master->read_only;
}

static void recommend_replay(const struct checked *c, const struct survey_login *control)
{
    struct check_finding f = {.server = c->master, .level = CHECK_YOU, .is = "not granted",
                              .point = words_for(findings_facts(c, c->master), WORD_BINLOG_REPLAY),
                              .should = "granted to the control account",
                              .why = "else a master that died under load does not return by itself"};
    if (takes_writes(c)) findings_grant(&f, f.point, "", control->name);
    c->each(c->arg, &f);
}

static void refuse_password(const struct checked *c, const struct survey_login *login)
{
    struct check_finding f = {.server = c->master, .level = CHECK_YOU, .hinders = true, .is = "too long",
                              .point = "password of the replication account",
                              .why = "no replica could be repointed with it (docs/reference/accounts.md, \"New "
                                     "passwords\")"};
    TEXT_FORMAT(f.should, "at most %u bytes", login->password_len_max);
    c->each(c->arg, &f);
}

/* Accounts replicate, so privileges are granted on the master, and a replica is named only if it differs from that. */
static bool lacks_privilege(const struct checked *c, uint8_t server, enum survey_account account)
{
    const struct survey *master = findings_survey(c, c->master);
    if (findings_survey(c, server)->logins[account].missing[0] == '\0') return false;
    if (server == c->master) return true;
    const struct survey_login *there = master != NULL ? &master->logins[account] : NULL;
    return there != NULL && there->asked && there->refusal[0] == '\0' && there->missing[0] == '\0';
}

void recommend_accounts(const struct checked *c, uint8_t server)
{
    const struct survey *survey = findings_survey(c, server);
    for (unsigned i = 0; survey != NULL && i < SURVEY_ACCOUNTS_N; i++) {
        const struct survey_login *login = &survey->logins[i];
        bool lacks = lacks_privilege(c, server, (enum survey_account)i), is_refused = login->refusal[0] != '\0';
        struct check_finding f = {.server = server, .level = lacks || is_refused ? CHECK_YOU : CHECK_OK,
                                  .hinders = true, .is_from_here = is_refused, .point = accounts[i].point,
                                  .why = accounts[i].why};
        struct text is = TEXT_ON(f.is);
        if (!login->asked) continue;
        (void)TEXT_COPY(f.should, "let in, with all its privileges");
        if (is_refused) text_addf(&is, "refused (%s)", login->refusal);
        else if (lacks) text_addf(&is, "lacks %s", login->missing);
        else text_add(&is, "let in");
        bool can_grant = server == c->master && !is_refused && takes_writes(c);
        if (lacks && server != c->master) text_add(&is, ", unlike on the master");
        if (lacks && can_grant) findings_grant(&f, login->missing, login->missing_on, login->name);
        c->each(c->arg, &f);
        if (i == SURVEY_CONTROL && server == c->master && login->lacks_replay) recommend_replay(c, login);
        if (server == c->master && login->password_len_max > 0) refuse_password(c, login);
    }
}

static void judge_password(const struct checked *c, const char *account, struct view_password password)
{
    struct check_finding f = {.server = c->master, .level = CHECK_YOU, .point = "password lifetime",
                              .should = "unlimited",
                              .why = "by default_password_lifetime, or the account's own, a day comes from which every "
                                     "failover fails"};
    struct text is = TEXT_ON(f.is), sql = TEXT_ON(f.sql);
    text_addf(&is, "the password of %s will expire", account);
    if (takes_writes(c)) text_addf(&sql, "ALTER USER %s PASSWORD EXPIRE NEVER;", account);
    if (password.expires) c->each(c->arg, &f);
    f = (struct check_finding){.server = c->master, .level = CHECK_YOU, .point = "authentication plugin",
                               .should = "caching_sha2_password",
                               .why = "MySQL 8.4 locks it out by default, and 9 always. Change it before an upgrade "
                                      "(docs/reference/accounts.md, \"Accounts that will not last\")"};
    is = TEXT_ON(f.is);
    text_addf(&is, "mysql_native_password for %s", account);
    if (password.is_native) c->each(c->arg, &f);
}

/* Each server has a default of its own, and one statement on the master serves all. */
void recommend_passwords(const struct checked *c)
{
    for (unsigned account = 0; account < SURVEY_ACCOUNTS_N; account++) {
        struct view_password any = {0};
        const char *name = "";
        for (uint8_t i = 0; i < c->w->cluster->servers_n; i++) {
            const struct survey_login *login = &c->surveys[i].logins[account];
            any.expires |= login->password.expires;
            any.is_native |= login->password.is_native;
            if (login->name[0] != '\0') name = login->name;
        }
        judge_password(c, name, any);
    }
    for (uint8_t i = 0; i < c->w->cluster->servers_n; i++) {
        judge_password(c, c->surveys[i].own_login.name, c->surveys[i].own_login.password);
    }
}

/* --- settings --- */

static uint64_t number(const char *text)
{
    uint64_t n = 0;
    (void)text_to_u64(text, &n);
    return n;
}

/* 'wanted': the value that the setting should have. */
static bool is_met(const struct server_setting *s, const char *value, const char *wanted)
{
    switch (s->rule) {
    case RULE_IS: return text_equal(value, wanted) || (text_equal(wanted, "ON") && text_equal(value, "1"));
    case RULE_AT_MOST: return number(value) <= number(wanted);
    case RULE_NOT_ZERO: return number(value) > 0;
    case RULE_GIVEN: return value[0] != '\0';
    case RULE_AS_MASTER: return text_equal(value, wanted);
    case RULE_AT_LEAST_MASTER: return number(value) >= number(wanted);
    case RULE_NONE: break;
    }
    return true;
}

/* Those that are conditions for this server, not advice (check.c). */
static bool is_condition(const struct checked *c, uint8_t server, enum setting_id setting)
{
    if (c->w->cluster->durability == DURABILITY_ASYNC) return false;
    if (setting == SETTING_RELAY_RECOVERY) return server == c->backup;
    return server == c->master && (setting == SETTING_SYNC_BINLOG || setting == SETTING_FLUSH_LOG);
}

/* By plan/repair/kind_tune.c. The heartbeats of a channel from outside are the operator's to set. */
static bool is_tuned(const struct view_facts *f, enum setting_id setting)
{
    return setting == SETTING_NET_TIMEOUT && (f->outside_n == 0 || view_is_to_tune(f));
}

static void judge_setting(const struct checked *c, uint8_t server, const struct server_setting *s)
{
    const struct survey_value *v = &c->surveys[server].settings[s->id];
    const struct survey *master = findings_survey(c, c->master);
    bool is_relative = s->rule == RULE_AS_MASTER || s->rule == RULE_AT_LEAST_MASTER;
    const char *name = setting_name(findings_facts(c, server), s->id);
    const char *address = c->w->cluster->servers[server].address;
    char host[FSM_ADDRESS_SIZE];
    uint16_t port;
    if (s->rule == RULE_NONE || !v->known || is_condition(c, server, s->id)) return;
    if (is_relative && (server == c->master || master == NULL || !master->settings[s->id].known)) return;
    const char *wanted = is_relative ? master->settings[s->id].value : setting_shown(s);
    if (s->rule == RULE_GIVEN) wanted = evidence_address(address, host, &port) ? host : "";
    struct check_finding f = {.server = server, .level = is_met(s, v->value, wanted) ? CHECK_OK : CHECK_YOU,
                              .point = name, .why = s->finding};
    (void)TEXT_COPY(f.is, v->value[0] != '\0' ? v->value : "not set");
    struct text should = TEXT_ON(f.should);
    text_add(&should, s->rule == RULE_AT_LEAST_MASTER ? "at least " : s->rule == RULE_AT_MOST ? "at most " : "");
    text_addf(&should, "%s%s", s->should != NULL ? s->should : wanted, is_relative ? ", as on the master" : "");
    if (f.level == CHECK_YOU && is_tuned(findings_facts(c, server), s->id)) f.level = CHECK_REGENT;
    if (f.level == CHECK_YOU && s->id != SETTING_LOWER_CASE) {
        findings_set(&f, name, wanted);
        bool is_of_applier = s->id == SETTING_BINLOG_FORMAT && traits_of(c->w->cluster)->applier_keeps_format;
        if (is_of_applier) findings_describe_format(c, server, &f);
        if ((s->flags & NEEDS_RESTART) != 0 || s->id == SETTING_NET_TIMEOUT) f.sql[0] = '\0';
    }
    c->each(c->arg, &f);
}

/* --- comparisons with the master --- */

static void judge_clock(const struct checked *c, uint8_t server)
{
    const struct survey *m = findings_survey(c, c->master), *s = findings_survey(c, server);
    if (server == c->master || m == NULL || s == NULL) return;
    int64_t ahead_ms = s->clock_ms - m->clock_ms, apart_ms = ahead_ms < 0 ? -ahead_ms : ahead_ms;
    struct check_finding f = {.server = server, .level = apart_ms > CLOCK_MS ? CHECK_YOU : CHECK_OK, .point = "clock",
                              .should = "that of the master, within 1 s",
                              .why = "times in rows would jump at a failover: run NTP on all hosts"};
    struct text is = TEXT_ON(f.is);
    if (apart_ms <= CLOCK_MS) text_add(&is, "that of the master");
    else text_addf(&is, "%lld s %s", (long long)(apart_ms / 1000), ahead_ms > 0 ? "ahead" : "behind");
    c->each(c->arg, &f);
}

static void judge_series(const struct checked *c, uint8_t server)
{
    const struct view_facts *m = findings_facts(c, c->master), *f = findings_facts(c, server);
    if (server == c->master || m == NULL) return;
    if (words_version(f->version) / 100 >= words_version(m->version) / 100) return; /* Only the series counts. */
    struct check_finding finding = {.server = server, .level = CHECK_YOU, .point = "version",
                                    .why = "an older server may not understand what its master sends: upgrade it"};
    (void)TEXT_COPY(finding.is, f->version);
    TEXT_FORMAT(finding.should, "at least %s, as on the master", m->version);
    c->each(c->arg, &finding);
}

/* Events are kept from running on a replica, whatever its scheduler does. */
static void judge_events(const struct checked *c, uint8_t server)
{
    const struct view_facts *m = findings_facts(c, c->master), *f = findings_facts(c, server);
    if (server == c->master || m == NULL || !m->events.known || m->events.on_n == 0 || !m->events.scheduler) return;
    struct check_finding finding = {.server = server, .level = f->events.scheduler ? CHECK_OK : CHECK_YOU,
                                    .point = "event_scheduler", .should = "ON, as on the master",
                                    .why = "as master it would run no scheduled event"};
    (void)TEXT_COPY(finding.is, f->events.scheduler ? "ON" : "OFF");
    if (!f->events.scheduler) findings_set(&finding, "event_scheduler", "1");
    c->each(c->arg, &finding);
}

void recommend_settings(const struct checked *c, uint8_t server)
{
    judge_series(c, server);
    judge_clock(c, server);
    judge_events(c, server);
    if (findings_survey(c, server) == NULL) return;
    for (unsigned i = 0; i < SETTINGS_SURVEYED_N; i++) judge_setting(c, server, setting_of((enum setting_id)i));
    recommend_appliers(c, server);
}

/* --- the cluster as a whole --- */

static void judge_tables(const struct checked *c, const struct survey_tables *tables, struct check_finding *f)
{
    const struct survey *s = findings_survey(c, c->master);
    struct text is = TEXT_ON(f->is);
    f->server = c->master;
    (void)TEXT_COPY(f->should, "none");
    if (!s->tables_known) {
        f->level = CHECK_UNKNOWN;
        f->why = "repeat with --credentials FILE of an account that can read all tables";
        text_addf(&is, "not readable for %s", s->reader[0] != '\0' ? s->reader : "this account");
    } else if (tables->n == 0) {
        text_add(&is, "none");
    } else {
        f->level = CHECK_YOU;
        text_addf(&is, "%u%s%s", tables->n, tables->first[0] != '\0' ? ", such as " : "", tables->first);
    }
    c->each(c->arg, f);
}

void recommend_tables(const struct checked *c)
{
    const struct survey *s = findings_survey(c, c->master);
    struct check_finding other = {.point = "tables that are not InnoDB",
                                  .why = "their rows may be lost in a crash, also those that were acknowledged. The "
                                         "statement blocks writes to the table while it runs"};
    struct check_finding keyless = {.point = "tables without a primary key",
                                    .why = "replicas need long to find the rows that changed: add a key"};
    struct check_finding memory = {.point = "MEMORY tables",
                                   .why = "a restart empties them on that server alone, which then logs a transaction "
                                          "of its own, and stops at the next change of a lost row. For each: "
                                          ADVICE_CONVERT_MEMORY};
    struct check_finding programs = {.point = "events and routines with a privileged definer",
                                     .why = "they still write on a read-only old master, which then needs a rebuild, "
                                            "and those rows are lost. Give them a definer without READ_ONLY ADMIN"};
    if (s == NULL) return;
    if (s->programs.n > 0) judge_tables(c, &s->programs, &programs);
    judge_tables(c, &s->memory, &memory);
    if (s->tables_known && s->other_engine.first[0] != '\0') {
        TEXT_FORMAT(other.sql, "ALTER TABLE %s ENGINE = InnoDB;", s->other_engine.first);
    }
    /* MEMORY tables are not counted there, and "none" would be wrong. */
    if (s->other_engine.n > 0 || s->memory.n == 0) judge_tables(c, &s->other_engine, &other);
    judge_tables(c, &s->keyless, &keyless);
}

static bool is_declared(const struct checked *c, uint32_t server_id)
{
    for (uint8_t i = 0; i < c->w->cluster->servers_n; i++) {
        const struct view_facts *f = findings_facts(c, i);
        if (f != NULL && f->server_id == server_id) return true;
    }
    return false;
}

void recommend_replicas(const struct checked *c)
{
    const struct survey *s = findings_survey(c, c->master);
    for (unsigned i = 0; s != NULL && i < s->replicas_n; i++) {
        const struct survey_replica *r = &s->replicas[i];
        if (is_declared(c, r->server_id)) continue;
        struct check_finding f = {.server = FSM_SERVER_NONE, .level = CHECK_YOU, .point = "replica",
                                  .should = "in the cluster file",
                                  .why = "a failover leaves out a replica that is not declared, or was not read"};
        TEXT_FORMAT(f.is, "%s:%u with server_id %u is undeclared", r->host[0] != '\0' ? r->host : "?", r->port,
                    r->server_id);
        c->each(c->arg, &f);
    }
    struct check_finding skip = {.server = FSM_SERVER_NONE, .level = CHECK_UNKNOWN, .point = "skip_slave_start",
                                 .should = "in the option file of every server", .option = "skip_slave_start = 1",
                                 .why = "the servers do not show it; please check that each has it. Until Regent "
                                        "manages them, type START SLAVE after the restart of a replica"};
    (void)TEXT_COPY(skip.is, traits_of(c->w->cluster)->hides_skip_start);
    if (s != NULL && !s->settings[SETTING_SKIP_START].known) c->each(c->arg, &skip);
}
