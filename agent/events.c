/* The scheduled events of a copy: events.h. */
#include "agent/events.h"

#include <errno.h>

#include "lib/base/text.h"

enum { EVENTS_MAX = 100000, CONDITION_SIZE = 8 * VIEW_EVENTS_SIZE + 1024, SQL_SIZE = CONDITION_SIZE + 1024 };

#define IS_PARKED "status NOT IN ('ENABLED', 'DISABLED')"

static int alter_on_mysql(const struct site *site, const char *condition, const char *change, struct err *e)
{
    char sql[SQL_SIZE];
    TEXT_FORMAT(sql,
        "SET sql_log_bin = 0; SET @sql = (SELECT CONCAT('ALTER DEFINER = ', QUOTE(LEFT(DEFINER, CHAR_LENGTH(DEFINER) - "
        "CHAR_LENGTH(SUBSTRING_INDEX(DEFINER, '@', -1)) - 1)), '@', QUOTE(SUBSTRING_INDEX(DEFINER, '@', -1)), "
        "' EVENT `', REPLACE(EVENT_SCHEMA, '`', '``'), '`.`', REPLACE(EVENT_NAME, '`', '``'), '` %s') FROM "
        "information_schema.EVENTS WHERE %s LIMIT 1); SELECT @sql AS next", change, condition);
    for (unsigned i = 0; i < EVENTS_MAX; i++) {
        int rv = site_sql(site, sql, e);
        bool is_left = local_cell("next")[0] != '\0';
        char alter[2048];
        snprintf(alter, sizeof alter, "SET sql_log_bin = 0; %s", local_cell("next"));
        if (rv == 0 && is_left) rv = site_sql(site, alter, e);
        if (rv != 0 || !is_left) return rv;
    }
    return err_set(e, -E2BIG, "it has over %d scheduled events", EVENTS_MAX);
}

static int update_on_mariadb(const struct site *site, const char *condition, const char *status, struct err *e)
{
    char sql[SQL_SIZE];
    TEXT_FORMAT(sql, "SET sql_log_bin = 0; UPDATE mysql.event SET status = '%s' WHERE %s", status, condition);
    return site_sql(site, sql, e);
}

int copied_events_park(const struct site *site, struct err *e)
{
    static const char is_on[] = "status = 'ENABLED'";
    if (site->is_mariadb) return update_on_mariadb(site, is_on, "SLAVESIDE_DISABLED", e);
    return alter_on_mysql(site, is_on, site->release >= 80200 ? "DISABLE ON REPLICA" : "DISABLE ON SLAVE", e);
}

static void add_is_in(const struct site *site, const char *keys, struct text *t)
{
    text_addf(t, "(FIND_IN_SET(HEX(CRC32(CONCAT(%s))), ",
              site->is_mariadb ? "db, '.', name" : "EVENT_SCHEMA, '.', EVENT_NAME");
    text_add_sql(t, keys);
    text_add(t, ") > 0)");
}

/* The manifest does not say whether such an event was off. */
static void add_is_unlisted(const struct site *site, const struct manifest *m, struct text *t)
{
    if (text_equal(m->events_off, HOST_EVENTS_UNKNOWN)) {
        text_add(t, "TRUE");
        return;
    }
    text_addf(t, "UNIX_TIMESTAMP(%s) >= %llu", site->is_mariadb ? "modified" : "LAST_ALTERED",
              (unsigned long long)m->time_us / 1000000);
}

int copied_events_disable(const struct site *site, const struct host_order *order, const struct manifest *m,
                          struct err *e)
{
    char condition[CONDITION_SIZE];
    struct text t = TEXT_ON(condition);
    text_add(&t, IS_PARKED " AND (");
    add_is_in(site, order->events_off, &t);
    text_add(&t, " OR IF(");
    add_is_unlisted(site, m, &t);
    text_add(&t, ", NOT ");
    add_is_in(site, order->events_on, &t);
    text_add(&t, ", ");
    add_is_in(site, m->events_off, &t);
    text_add(&t, "))");
    if (site->is_mariadb) return update_on_mariadb(site, condition, "DISABLED", e);
    return alter_on_mysql(site, condition, "DISABLE", e);
}

int copied_events_count_unknown(const struct scratch *s, const struct host_order *order, uint64_t *n, struct err *e)
{
    char sql[SQL_SIZE];
    struct text t = TEXT_ON(sql);
    text_addf(&t, "SELECT COUNT(*) AS n FROM %s WHERE " IS_PARKED " AND ",
              s->site->is_mariadb ? "mysql.event" : "information_schema.EVENTS");
    add_is_unlisted(s->site, s->m, &t);
    text_add(&t, " AND NOT ");
    add_is_in(s->site, order->events_on, &t);
    text_add(&t, " AND NOT ");
    add_is_in(s->site, order->events_off, &t);
    int rv = scratch_sql(s, sql, e);
    (void)text_to_u64(local_cell("n"), n);
    return rv;
}
