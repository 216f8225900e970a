/* Advice on parallel appliers: a failover takes as long as the backlog of its candidate. See findings.h. PURE.
 *
 * Only built-in defaults are advised against. Every server gets the advice, since each may change its role. */
#include "model/words.h"
#include "plan/check/findings.h"

static bool differs(const struct survey_value *all, enum setting_id id)
{
    return all[id].known && !text_equal(all[id].value, setting_of(id)->value);
}

static bool is_chosen(const struct survey_value *v)
{
    return v->origin != SURVEY_ORIGIN_DEFAULT || v->persisted[0] != '\0';
}

/* The settings need a stopped applier. Its receiver keeps running: so commits are acknowledged, and MariaDB keeps the
 * relay log. */
static bool may_restart_applier(const struct view_facts *f)
{
    if (f->channels_n != 1 || f->outside_n > 0 || f->channels[0].name[0] != '\0') return false; /* It is not named. */
    if (f->temporary_n > 0) return false; /* They belong to the applier that runs. */
    return f->channels[0].applier && f->channels[0].io == VIEW_IO_YES; /* What is stopped stays so. */
}

static void add_restart(const struct view_facts *facts, struct check_finding *f)
{
    const char *replica = words_for(facts, WORD_REPLICA);
    char settings[CHECK_SQL_SIZE];
    (void)TEXT_COPY(settings, f->sql);
    struct text sql = TEXT_ON(f->sql);
    if (!may_restart_applier(facts)) return;
    text_addf(&sql, "STOP %s SQL_THREAD; %s START %s SQL_THREAD;", replica, settings, replica);
}

static void judge_workers(const struct checked *c, uint8_t server)
{
    const struct view_facts *facts = findings_facts(c, server);
    const struct survey_value *all = c->surveys[server].settings, *workers = &all[SETTING_WORKERS];
    const struct survey_value *type = &all[SETTING_PARALLEL_TYPE], *order = &all[SETTING_COMMIT_ORDER];
    bool is_serial = text_equal(workers->value, "0") || text_equal(workers->value, "1");
    bool lacks_type = differs(all, SETTING_PARALLEL_TYPE), lacks_order = differs(all, SETTING_COMMIT_ORDER);
    struct check_finding f = {.server = server, .point = words_for(facts, WORD_WORKERS),
                              .should = "several, in commit order", .why = setting_of(SETTING_WORKERS)->finding};
    if (!workers->known || (is_serial && is_chosen(workers))) return;
    if ((lacks_type && is_chosen(type)) || (lacks_order && is_chosen(order))) return;
    TEXT_FORMAT(f.is, "%s%s", workers->value, !is_serial && lacks_order ? ", in any order" : "");
    if (!is_serial && lacks_order) f.why = setting_of(SETTING_COMMIT_ORDER)->finding;
    /* In this order an applier can start after each line. */
    if (lacks_type) findings_correct(&f, facts, SETTING_PARALLEL_TYPE);
    if (lacks_order) findings_correct(&f, facts, SETTING_COMMIT_ORDER);
    if (is_serial) findings_correct(&f, facts, SETTING_WORKERS);
    f.level = f.option[0] != '\0' ? CHECK_YOU : CHECK_OK;
    bool is_replica = server != c->master || facts->channels_n + facts->outside_n > 0;
    if (f.level == CHECK_YOU && is_replica) add_restart(facts, &f);
    c->each(c->arg, &f);
}

/* MySQL before 8.4; later versions always track rows. */
static void judge_tracking(const struct checked *c, uint8_t server)
{
    const struct survey_value *all = c->surveys[server].settings, *tracking = &all[SETTING_TRACKING];
    const struct server_setting *s = setting_of(SETTING_TRACKING);
    struct check_finding f = {.server = server, .level = CHECK_YOU, .point = s->name, .why = s->finding};
    if (!differs(all, s->id) || is_chosen(tracking)) return;
    if (text_equal(all[SETTING_EXTRACTION].value, "OFF")) return; /* The server would not start with both. */
    (void)TEXT_COPY(f.is, tracking->value);
    (void)TEXT_COPY(f.should, s->value);
    struct text sql = TEXT_ON(f.sql), option = TEXT_ON(f.option);
    text_addf(&sql, "SET GLOBAL %s = %s;", s->name, s->value);
    text_addf(&option, "%s%s = %s", setting_prefix(s, true), s->name, s->value);
    c->each(c->arg, &f);
}

void recommend_appliers(const struct checked *c, uint8_t server)
{
    judge_workers(c, server);
    judge_tracking(c, server);
}
