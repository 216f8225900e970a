/* Servers that Regent cannot manage, whatever else is corrected. See findings.h. PURE. */
#include "plan/check/findings.h"

static const struct unfit {
    enum survey_setting setting;
    const char *should, *why;
    bool allows_async;
} unfit[] = {
    {SURVEY_GALERA, "OFF", "this is a node of Galera, which decides by itself who may write: Regent does not manage it",
     false},
    {SURVEY_GROUP, "not set",
     "this server is set up for Group Replication, which elects its primary by itself: Regent does not manage it",
     false},
    {SURVEY_BINLOG_ENGINE, "not set",
     "a binary log in a storage engine rules out semi-sync, so no failover is lossless: use servers without it", true},
};

static bool judge(const struct checked *c, uint8_t server, const struct unfit *u)
{
    const char *value = c->surveys[server].settings[u->setting].value;
    if (value[0] == '\0' || text_equal(value, "OFF")) return false;
    struct check_finding f = {.server = server, .level = CHECK_YOU, .point = survey_setting_name(NULL, u->setting),
                              .hinders = !u->allows_async || c->w->cluster->durability != DURABILITY_ASYNC,
                              .why = u->why};
    (void)TEXT_COPY(f.is, value);
    (void)TEXT_COPY(f.should, u->should);
    c->each(c->arg, &f);
    return f.hinders;
}

bool findings_report_unfit(const struct checked *c)
{
    bool has_any = false;
    for (uint8_t i = 0; i < c->w->cluster->servers_n; i++) {
        for (unsigned u = 0; u < ARRAY_LEN(unfit); u++) has_any |= judge(c, i, &unfit[u]);
    }
    return has_any;
}
