/* Privileged accounts, and the clients that write: writers.h. PURE. */
#include "mysql/writers.h"

#include "mysql/facts.h"
#include "mysql/survey_sql.h"

enum {
    NAMED_MAX = 4,
    RECENT_S = 10,
    SHORT_MS = 500,
    LONG_MS = 2500, /* Two statements of a client that writes once a second. */
};

/* Bit 33 is READ_ONLY ADMIN. In an account that was last changed before 10.5.2, SUPER (bit 15) includes it. A grant to
 * the role PUBLIC is one to all. */
#define PRIVILEGED                                                                                                    \
    "(WITH RECURSIVE holders AS (SELECT User, Host FROM mysql.global_priv WHERE CAST(JSON_VALUE(Priv, '$.access') AS" \
    " UNSIGNED) & (1 << 33 | (IFNULL(JSON_VALUE(Priv, '$.version_id'), 0) < 100502) << 15) UNION SELECT m.User,"      \
    " m.Host FROM mysql.roles_mapping AS m JOIN holders AS h ON m.Role = h.User AND h.Host = '') SELECT User, Host,"  \
    " Priv FROM mysql.global_priv WHERE Host <> '' AND ((User, Host) IN (SELECT * FROM holders) OR ('PUBLIC', '') IN" \
    " (SELECT * FROM holders))) AS p"

/* Without the grant (1142) only root is known to be privileged. The list leaves out the local administrators that each
 * installation has, and the accounts of Regent for other clusters of a ring; a watch includes the former. */
static const char ask_accounts[] =
    "SET SESSION sql_mode = '', group_concat_max_len = 1048576, @regent_users = HEX('root'), @regent_since = (SELECT"
    " QUERY_ID FROM information_schema.PROCESSLIST WHERE ID = CONNECTION_ID());\n"
    "SELECT " SURVEY_ACCOUNT " AS privileged_asker;\n"
    "BEGIN NOT ATOMIC DECLARE EXIT HANDLER FOR 1142, 1143 BEGIN END;"
    " SELECT GROUP_CONCAT(DISTINCT HEX(User), IF(Host IN ('localhost', '127.0.0.1', '::1'), 'L', '')) INTO"
    " @regent_users FROM " PRIVILEGED ";"
    " SELECT CONCAT(QUOTE(User), '@', QUOTE(Host)) AS privileged_name, HEX(User) IN (SELECT HEX(s.USER) FROM"
    " information_schema.PROCESSLIST AS s WHERE s.USER <> " SURVEY_USER ") AS privileged_is_used FROM " PRIVILEGED
    " WHERE User NOT LIKE 'regent-%' AND NOT JSON_CONTAINS(Priv, '{\"account_locked\": true}') AND NOT (User IN"
    " ('root', 'mysql', 'debian-sys-maint') AND Host IN ('localhost', '127.0.0.1', '::1', LOWER(@@hostname)))"
    " ORDER BY 2 DESC, 1 LIMIT 1000; END";

void writers_write_accounts(struct text *sql)
{
    text_add(sql, ask_accounts);
}

bool writers_read_accounts(const struct db_result *result, bool is_control, struct view_privileged *privileged)
{
    struct db_reader asker = db_reader_of(result, "privileged_asker"), in = db_reader_of(result, "privileged_name");

    if (result->status != DB_OK || asker.set == NULL) return false;
    const char *control = is_control ? db_text(&asker, 0, "privileged_asker") : "";
    *privileged = (struct view_privileged){.is_known = in.set != NULL};
    if (in.set == NULL) (void)TEXT_COPY(privileged->denied_to, control);
    struct text names = TEXT_ON(privileged->names);
    unsigned n = 0;
    for (uint32_t r = 0; in.set != NULL && r < in.set->rows_n; r++) {
        const char *name = db_text(&in, r, "privileged_name");
        if (text_equal(name, control)) continue;
        privileged->is_used |= db_read_u32(&in, r, "privileged_is_used") != 0;
        if (n++ < NAMED_MAX) text_addf(&names, "%s%s", n > 1 ? ", " : "", name);
    }
    if (n > NAMED_MAX) text_addf(&names, " and %u more", n - NAMED_MAX);
    return true;
}

/* --- samples --- */

/* The host is that of the user's latest statement. */
#define CLIENT_COLUMNS                                                                                                \
    "SELECT USER AS client_user, HOST = 'localhost' AS client_is_local, REGEXP_REPLACE(MIN(CONCAT(LPAD(TIME, 10, 0)," \
    " HOST)), '^.{10}|:[0-9]+$', '') AS client_host, MIN(TIME) AS client_idle_s, "
#define OF_CLIENTS                                                                                                    \
    " FROM information_schema.PROCESSLIST WHERE COMMAND IN ('Sleep', 'Query', 'Execute', 'Bulk_execute') AND USER"    \
    " NOT IN ('system user', 'unauthenticated user', 'regent', " SURVEY_USER ") AND USER NOT LIKE 'regent-%'"
#define BY_CLIENT " GROUP BY 1, 2 ORDER BY client_writes DESC, client_idle_s LIMIT 16"
#define IS_AT_WRITE                                                                                                   \
    "(STATE LIKE 'Waiting for semi-sync ACK%' OR LEFT(INFO, 300) RLIKE"                                               \
    " '(?is)^([[:space:]]|/[*].*?[*]/)*+(INSERT|UPDATE|DELETE|REPLACE|LOAD)[[:space:]]')"

static const struct {
    const char *own_gtids, *clients;
} samples[] = {
    /* A statement that began before the watch is long work, which a switchover treats by itself (verbs/inspect.c). */
    {"REGEXP_REPLACE(CONCAT(@@gtid_binlog_state, ','), CONCAT('[0-9]+-(?!', @@server_id, '-)[0-9]+-[0-9]+,'), '')",
     CLIENT_COLUMNS "MAX(IF(COMMAND = 'Sleep' AND QUERY_ID > @regent_since, QUERY_ID, 0)) AS client_query,"
     " MAX(QUERY_ID > @regent_since AND " IS_AT_WRITE ") AS client_writes" OF_CLIENTS
     " AND (@regent_any OR FIND_IN_SET(HEX(USER), @regent_users) OR HOST RLIKE '^(localhost|127.0.0.1|::1)(:|$)' AND"
     " FIND_IN_SET(CONCAT(HEX(USER), 'L'), @regent_users))" BY_CLIENT},
    /* MySQL keeps the last statements of each session. */
    {"REGEXP_SUBSTR(@@GLOBAL.gtid_executed, CONCAT(@@server_uuid, '[^,]*'))",
     CLIENT_COLUMNS "MAX(" IS_AT_WRITE " OR ID IN (SELECT PROCESSLIST_ID FROM performance_schema.threads JOIN"
     " performance_schema.events_statements_history USING (THREAD_ID) WHERE ROWS_AFFECTED > 0 AND PROCESSLIST_TIME <"
     " 10)) AS client_writes" OF_CLIENTS BY_CLIENT},
};

void writers_write_sample(enum fsm_flavour flavour, bool is_any, struct text *sql)
{
    unsigned i = flavour != FLAVOUR_MARIADB;

    text_addf(sql, "SET @regent_any = %d;\nDO SLEEP(0.002);\nSELECT %s AS own_before;\n%s;\nSELECT %s AS own_after",
              is_any, samples[i].own_gtids, samples[i].clients, samples[i].own_gtids);
}

/* When there is no room, the last place is for one that writes. */
static struct writers_client *find_client(struct writers_watch *watch, const struct writers_client *seen)
{
    for (struct writers_client *c = watch->clients; c < watch->clients + watch->clients_n; c++) {
        if (c->is_local == seen->is_local && text_equal(c->user, seen->user)) return c;
    }
    if (watch->clients_n < WRITERS_CLIENTS_MAX) watch->clients_n++;
    else if (!seen->is_caught) return NULL;
    watch->clients[watch->clients_n - 1] = *seen;
    return &watch->clients[watch->clients_n - 1];
}

static void read_client(struct db_reader *in, uint32_t r, struct writers_watch *watch)
{
    struct writers_client seen = {.is_local = db_read_u32(in, r, "client_is_local") != 0};

    (void)TEXT_COPY(seen.user, db_text(in, r, "client_user"));
    (void)TEXT_COPY(seen.host, db_text(in, r, "client_host"));
    seen.idle_s = db_read_u32(in, r, "client_idle_s");
    seen.is_caught = db_read_u32(in, r, "client_writes") != 0;
    struct writers_client *c = find_client(watch, &seen);
    if (c == NULL) return;
    c->is_caught |= seen.is_caught;
    if (seen.idle_s < c->idle_s) c->idle_s = seen.idle_s;
    uint64_t query = db_read_u64(in, r, "client_query", 0);
    if (query <= c->query) return;
    c->query = query;
    if (watch->mark != watch->mark_before) c->with_n++;
    else c->without_n++;
}

bool writers_read_sample(const struct db_result *result, struct writers_watch *watch)
{
    struct db_reader before = db_reader_of(result, "own_before"), after = db_reader_of(result, "own_after");
    struct db_reader in = db_reader_of(result, "client_user");

    if (before.set == NULL || in.set == NULL || after.set == NULL) return false;
    uint64_t mark_before = facts_mark(0, db_text(&before, 0, "own_before"));
    if (watch->samples_n++ == 0) watch->first_mark = watch->mark_before = mark_before;
    /* What ended between two lists lies between the mark before the first and the mark after the second. */
    watch->mark = facts_mark(0, db_text(&after, 0, "own_after"));
    for (uint32_t r = 0; r < in.set->rows_n; r++) read_client(&in, r, watch);
    watch->mark_before = mark_before;
    return true;
}

/* --- judging --- */

uint32_t writers_watch_ms(const struct writers_watch *watch, const struct view_privileged *privileged)
{
    bool may_come = privileged->names[0] != '\0'; /* An application may connect for each request. */

    for (const struct writers_client *c = watch->clients; c < watch->clients + watch->clients_n; c++) {
        if (!c->is_local && c->idle_s < RECENT_S) return LONG_MS;
        may_come |= c->idle_s == 0;
    }
    return may_come ? SHORT_MS : 0;
}

/* A quick write falls between two samples, so it also counts when most statements end together with a transaction. On
 * a busy server those of a reader do too, and monitoring reads as root on the socket: that has to be caught. */
static bool has_written(const struct writers_client *c)
{
    bool is_local_root = c->is_local && text_equal(c->user, "root");

    return c->is_caught || (!is_local_root && c->with_n >= 2 && c->with_n > c->without_n);
}

static bool name_those(const struct writers_watch *watch, bool (*is_meant)(const struct writers_client *c),
                       struct text *t)
{
    unsigned n = 0;

    for (const struct writers_client *c = watch->clients; c < watch->clients + watch->clients_n && n < NAMED_MAX; c++) {
        if (is_meant(c)) text_addf(t, "%s%s@%s", n++ > 0 ? ", " : "", c->user, c->host);
    }
    return n > 0;
}

bool writers_name(const struct writers_watch *watch, struct text *t)
{
    return watch->mark != watch->first_mark && name_those(watch, has_written, t);
}

static bool is_recent(const struct writers_client *c)
{
    return c->idle_s < RECENT_S;
}

bool writers_name_suspects(const struct writers_watch *watch, struct text *t)
{
    return name_those(watch, has_written, t) || name_those(watch, is_recent, t);
}
