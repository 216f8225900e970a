/* Declared filters: filters.h. PURE. */
#include "fsm/filters.h"

#include <string.h>

#include "lib/base/text.h"

/* Only those that name their data. What a skipped error or an ignored domain leaves out is not known. */
enum setting { LOG_DO, LOG_IGNORE, DO_DB, IGNORE_DB, DO_TABLE, IGNORE_TABLE, WILD_DO, WILD_IGNORE, OTHER };

static const char *const settings[OTHER] = {
    "binlog_do_db=",       "binlog_ignore_db=",       "replicate_do_db=",         "replicate_ignore_db=",
    "replicate_do_table=", "replicate_ignore_table=", "replicate_wild_do_table=", "replicate_wild_ignore_table=",
};

/* One value of one setting, and a place in a list of filters. */
struct rule {
    const char *rest;
    enum setting setting;
    char value[FSM_FILTERS_SIZE];
};

#define FOR_RULES(r, list) for (struct rule r = {.rest = (list), .setting = OTHER}; read_rule(&r);)

static bool read_rule(struct rule *r)
{
    const char *p = r->rest + strspn(r->rest, ", ");
    size_t name_n = strcspn(p, ",=");
    struct text value = TEXT_ON(r->value);

    if (*p == '\0') return false;
    if (p[name_n] == '=') {
        r->setting = LOG_DO;
        while (r->setting < OTHER && strncmp(p, settings[r->setting], name_n + 1) != 0) r->setting++;
        p += name_n + 1;
    }
    r->rest = p + strcspn(p, ",");
    text_addf(&value, "%.*s", (int)(r->rest - p), p);
    return true;
}

static bool is_of_log(enum setting setting)
{
    return setting == LOG_DO || setting == LOG_IGNORE;
}

/* With a 'value' of NULL: any. */
static bool has_rule(const char *list, enum setting setting, const char *value)
{
    FOR_RULES(r, list) {
        if (r.setting == setting && (value == NULL || text_equal(r.value, value))) return true;
    }
    return false;
}

bool fsm_filters_allow(const char *declared, const char *found)
{
    bool is_log = false;

    if (found[0] == '\0') return true;
    if (strlen(found) >= FSM_FILTERS_SIZE - 1) return false; /* It may be cut. */
    FOR_RULES(r, found) {
        if (!has_rule(declared, r.setting, r.value)) return false;
        is_log = is_of_log(r.setting);
    }
    FOR_RULES(r, declared) {
        if (is_of_log(r.setting) == is_log && !has_rule(found, r.setting, r.value)) return false;
    }
    return true;
}

bool fsm_filters_leave_gaps(const char *declared, enum fsm_flavour flavour)
{
    FOR_RULES(r, declared) {
        if (flavour == FLAVOUR_MARIADB && !is_of_log(r.setting)) return true;
    }
    return false;
}

/* As SQL's LIKE. */
static bool is_like(const char *name, const char *pattern)
{
    const char *retry_pattern = NULL, *retry_name = name;

    while (*name != '\0') {
        bool is_escaped = pattern[0] == '\\' && pattern[1] != '\0';
        if (*pattern == '%') {
            retry_pattern = ++pattern;
            retry_name = name;
        } else if (*pattern == '_' || pattern[is_escaped] == *name) {
            pattern += 1 + is_escaped;
            name++;
        } else if (retry_pattern != NULL) {
            pattern = retry_pattern;
            name = ++retry_name;
        } else {
            return false;
        }
    }
    return pattern[strspn(pattern, "%")] == '\0';
}

static bool has_pattern(const char *list, enum setting setting, const char *name)
{
    FOR_RULES(r, list) {
        if (r.setting == setting && is_like(name, r.value)) return true;
    }
    return false;
}

static bool table_rules_leave_out(const char *declared, const char *name)
{
    if (has_rule(declared, DO_TABLE, name)) return false;
    if (has_rule(declared, IGNORE_TABLE, name)) return true;
    if (has_pattern(declared, WILD_DO, name)) return false;
    if (has_pattern(declared, WILD_IGNORE, name)) return true;
    return has_rule(declared, DO_TABLE, NULL) || has_rule(declared, WILD_DO, NULL);
}

bool fsm_filters_leave_out_accounts(const char *declared)
{
    return table_rules_leave_out(declared, "mysql.user");
}

/* In the order in which the servers try the rules. */
bool fsm_filters_leave_out(const char *declared, const char *schema, const char *table)
{
    char name[2 * FSM_TEXT_SIZE];

    TEXT_FORMAT(name, "%s.%s", schema, table);
    bool is_logged = has_rule(declared, LOG_DO, NULL) ? has_rule(declared, LOG_DO, schema)
                                                      : !has_rule(declared, LOG_IGNORE, schema);
    bool is_applied = has_rule(declared, DO_DB, NULL) ? has_rule(declared, DO_DB, schema)
                                                      : !has_rule(declared, IGNORE_DB, schema);
    return !is_logged || !is_applied || table_rules_leave_out(declared, name);
}

const char *fsm_filters_problem(const char *declared, enum fsm_flavour flavour, bool is_chained)
{
    FOR_RULES(r, declared) {
        if (flavour == FLAVOUR_NDB) return "none for NDB";
        if (r.setting == OTHER || r.value[0] == '\0' || strchr(r.value, '=') != NULL) {
            return "SETTING=NAME,NAME with commas between, of binlog_do_db, binlog_ignore_db, or replicate_ settings "
                   "that do or ignore a db or table";
        }
        if (r.setting >= DO_TABLE && strchr(r.value, '.') == NULL) return "tables as DATABASE.TABLE";
    }
    if (is_chained && fsm_filters_leave_gaps(declared, flavour)) {
        return "binlog_ settings, or replicas_from: master: with MariaDB's replicate_ filters the replicas of a backup "
               "master do not reach the master's position";
    }
    if (!fsm_filters_leave_out(declared, "regent", "reign")) return NULL;
    return "filters that let the schema regent through, where each failover writes a row: add it to a do list, or take "
           "it off an ignore list, here and on the servers";
}
