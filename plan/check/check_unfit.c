/* Servers that Regent cannot manage, whatever else is corrected. See findings.h. PURE. */
#include "plan/check/findings.h"

static bool judge(const struct checked *c, uint8_t server, enum setting_id id, bool hinders)
{
    const struct server_setting *s = setting_of(id);
    const char *value = c->surveys[server].settings[id].value;
    if (value[0] == '\0' || text_equal(value, "OFF")) return false;
    struct check_finding f = {.server = server, .level = CHECK_YOU, .point = s->name, .hinders = hinders,
                              .why = s->finding};
    (void)TEXT_COPY(f.is, value);
    (void)TEXT_COPY(f.should, s->should);
    c->each(c->arg, &f);
    return f.hinders;
}

bool findings_report_unfit(const struct checked *c)
{
    bool has_any = false;
    for (uint8_t i = 0; i < c->w->cluster->servers_n; i++) {
        has_any |= judge(c, i, SETTING_GALERA, true);
        has_any |= judge(c, i, SETTING_GROUP, true);
        has_any |= judge(c, i, SETTING_BINLOG_ENGINE, c->w->cluster->durability != DURABILITY_ASYNC);
    }
    return has_any;
}
