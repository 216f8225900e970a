/* Privileged accounts, and the clients that write: writers.h. PURE. */
#include "mysql/writers.h"

#include "model/words.h"
#include "mysql/facts.h"
#include "mysql/survey_sql.h"

enum {
    NAMED_MAX = 4,
    OTHERS = WRITERS_CLIENTS_MAX, /* Their place in a list. */
    UNSEEN,                       /* Beside the places: a session that no list has shown. */
    UNSEEN_LISTS = 8,
    RECENT_S = 10,
    SHORT_MS = 500,
    PASSING_MS = 6000, /* One write of a client that connects every five seconds. */
    LONG_MS = 9000,    /* A hook's consent must outlast it (manager/hooks/gates.c). */
};

/* Bit 33 is READ_ONLY ADMIN. In an account that was last changed before 10.11, SUPER (bit 15) includes it, also
 * after an upgrade (measured). A grant to the role PUBLIC is one to all. */
#define PRIVILEGED                                                                                                    \
    "(WITH RECURSIVE holders AS (SELECT User, Host FROM mysql.global_priv WHERE CAST(JSON_VALUE(Priv, '$.access') AS" \
    " UNSIGNED) & (1 << 33 | (IFNULL(JSON_VALUE(Priv, '$.version_id'), 0) < 101100) << 15) UNION SELECT m.User,"      \
    " m.Host FROM mysql.roles_mapping AS m JOIN holders AS h ON m.Role = h.User AND h.Host = '') SELECT User, Host,"  \
    " Priv FROM mysql.global_priv WHERE Host <> '' AND ((User, Host) IN (SELECT * FROM holders) OR ('PUBLIC', '') IN" \
    " (SELECT * FROM holders))) AS p"

/* Changes with each logged write of a user, if userstat is on. */
#define USER_BYTES "CONCAT(HEX(USER), ':', BINLOG_BYTES_WRITTEN)"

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
    " REGEXP_REPLACE(MIN(CONCAT(LPAD(TIME, 10, 0), HOST)), '^.{10}|:[0-9]+$', '') AS client_host, MIN(TIME) AS"       \
    " client_idle_s, "
#define IS_CLIENT                                                                                                     \
    "COMMAND NOT IN ('Connect', 'Daemon', 'Binlog Dump', 'Binlog Dump GTID') AND USER NOT IN ('system user',"         \
    " 'unauthenticated user', 'regent', " SURVEY_USER ") AND USER NOT LIKE 'regent-%'"
#define IS_WATCHED                                                                                                    \
    "(" IS_CLIENT " AND (@regent_any OR FIND_IN_SET(HEX(USER), @regent_users) OR FIND_IN_SET(CONCAT(HEX(USER), 'L')," \
    " @regent_users) AND HOST RLIKE '^(localhost|127.0.0.1|::1)(:|$)'))"
#define MAY_WRITE                                                                                                     \
    "(ID <> CONNECTION_ID() AND COMMAND NOT IN ('Daemon', 'Binlog Dump') AND USER NOT IN ('system user',"             \
    " 'unauthenticated user') AND (USER <> 'regent' OR USER = " SURVEY_USER ") AND (NOT " WORDS_IS_READ_ONLY          \
    " OR " IS_WATCHED "))"
/* A commit that waits for its acker has its GTID already. */
#define IS_RUNNING "(COMMAND <> 'Sleep' AND IFNULL(STATE, '') NOT LIKE 'Waiting for semi-sync ACK%')"
#define IS_AT_WRITE                                                                                                   \
    "(STATE LIKE 'Waiting for semi-sync ACK%' OR LEFT(INFO, 300) RLIKE"                                               \
    " '(?is)^([[:space:]]|/[*].*?[*]/)*+(INSERT|UPDATE|DELETE|REPLACE|LOAD)[[:space:]]')"
/* Within a trigger a session shows the definer, with the port of the client. read_only stops that client, so only the
 * account that commits counts. */
#define MAY_BE_TRIGGER                                                                                                \
    "(HOST RLIKE '^localhost:|%' AND IFNULL(STATE, '') NOT RLIKE '^(Commit|Waiting for semi-sync ACK)')"

static const struct {
    const char *pause, *own_gtids, *clients, *counters;
} samples[] = {
    /* The position moves before a commit waits for the disk and its acker, so a list at that moment shows the writer.
     * The row without a user has all sessions that are not watched. A statement that began before the watch is long
     * work, which a switchover treats by itself (verbs/inspect.c). */
    {"BEGIN NOT ATOMIC DECLARE until_at DATETIME(6) DEFAULT SYSDATE(6) + INTERVAL 0.02 SECOND; DECLARE n INT DEFAULT 0;"
     " WHILE @@gtid_binlog_pos = @regent_position AND n < 200 AND SYSDATE(6) < until_at DO SET n = n + 1 +"
     " SLEEP(0.0001); END WHILE; SET @regent_position = @@gtid_binlog_pos",
     "REGEXP_REPLACE(CONCAT(@@gtid_binlog_state, ','), CONCAT('[0-9]+-(?!', @@server_id, '-)[0-9]+-[0-9]+,'), '')",
     "SELECT IF(" IS_WATCHED ", USER, '') AS client_user, HOST = 'localhost' AND " IS_WATCHED " AS client_is_local,"
     CLIENT_COLUMNS "MAX(QUERY_ID > @regent_since AND " IS_AT_WRITE " AND NOT " MAY_BE_TRIGGER ") AS client_writes,"
     " BIT_XOR(IF(" MAY_WRITE ", CRC32(MD5(CONCAT_WS(' ', ID, QUERY_ID, " IS_RUNNING "))), 0)) AS client_state,"
     " MAX(" IS_RUNNING " AND " MAY_WRITE ") AS client_runs, COUNT(*) AS sessions_n,"
     " SUM(USER = 'unauthenticated user') AS nameless_n, MAX(IF(USER = 'unauthenticated user', 0, ID)) AS newest,"
     " SUM(USER <> 'unauthenticated user' AND ID > @regent_newest) AS new_n FROM information_schema.PROCESSLIST"
     " GROUP BY 1, 2 ORDER BY MAX(ID = CONNECTION_ID()) DESC, client_writes DESC, client_idle_s LIMIT 18",
     ";\nSHOW GLOBAL STATUS LIKE 'Connections';\n"
     "IF @@userstat THEN SET @regent_bytes = IFNULL(@regent_bytes, (SELECT IFNULL(GROUP_CONCAT(" USER_BYTES "), '')"
     " FROM information_schema.USER_STATISTICS)); SELECT USER AS counted_user FROM information_schema.USER_STATISTICS"
     " WHERE BINLOG_BYTES_WRITTEN > 0 AND NOT FIND_IN_SET(" USER_BYTES ", @regent_bytes) AND (@regent_any OR"
     " FIND_IN_SET(HEX(USER), @regent_users)) AND USER NOT IN ('#mysql_system#', " SURVEY_USER ") AND USER NOT LIKE"
     " 'regent-%' LIMIT 4; END IF; END"},
    /* MySQL keeps the last statements of each session. */
    {"DO SLEEP(0.002)", "REGEXP_SUBSTR(@@GLOBAL.gtid_executed, CONCAT(@@server_uuid, '[^,]*'))",
     "SELECT USER AS client_user, HOST = 'localhost' AS client_is_local," CLIENT_COLUMNS "MAX(" IS_AT_WRITE " OR ID IN"
     " (SELECT PROCESSLIST_ID FROM performance_schema.threads JOIN performance_schema.events_statements_history USING"
     " (THREAD_ID) WHERE ROWS_AFFECTED > 0 AND PROCESSLIST_TIME < 10)) AS client_writes FROM"
     " information_schema.PROCESSLIST WHERE " IS_CLIENT " GROUP BY 1, 2 ORDER BY client_writes DESC, client_idle_s"
     " LIMIT 16",
     ""},
};

void writers_write_sample(enum fsm_flavour flavour, bool is_any, const struct writers_watch *watch, struct text *sql)
{
    unsigned i = flavour != FLAVOUR_MARIADB;

    text_addf(sql, "SET @regent_any = %d, @regent_newest = %llu;\n", is_any, (unsigned long long)watch->list.newest);
    text_addf(sql, "%s;\nSELECT %s AS own_before;\n%s;\nSELECT %s AS own_after%s", samples[i].pause,
              samples[i].own_gtids, samples[i].clients, samples[i].own_gtids, samples[i].counters);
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

/* Returns its place in a list. */
static unsigned read_client(struct db_reader *in, uint32_t r, struct writers_watch *watch)
{
    struct writers_client seen = {.is_local = db_read_u32(in, r, "client_is_local") != 0};

    (void)TEXT_COPY(seen.user, db_text(in, r, "client_user"));
    (void)TEXT_COPY(seen.host, db_text(in, r, "client_host"));
    seen.idle_s = db_read_u32(in, r, "client_idle_s");
    seen.is_caught = db_read_u32(in, r, "client_writes") != 0;
    struct writers_client *c = seen.user[0] != '\0' ? find_client(watch, &seen) : NULL;
    if (c == NULL) return OTHERS;
    c->is_caught |= seen.is_caught;
    if (seen.idle_s < c->idle_s) c->idle_s = seen.idle_s;
    return (unsigned)(c - watch->clients);
}

/* A connection is counted before it is listed, so one that no list has shown may still be to write. */
static void count_unseen(const struct writers_list *was, uint64_t new_n, struct writers_list *is)
{
    uint64_t due_n = is->logins_n + (was->calm_n < UNSEEN_LISTS ? was->unseen_n : 0), seen_n = was->logins_n + new_n;

    is->unseen_n = due_n > seen_n ? due_n - seen_n : 0;
    is->calm_n = is->logins_n == was->logins_n ? was->calm_n + 1 : 0;
}

static struct writers_list read_list(const struct db_result *result, struct writers_watch *watch)
{
    struct db_reader in = db_reader_of(result, "client_user"), connections = db_reader_of(result, "Value");
    struct writers_list list = {.newest = watch->list.newest};
    uint64_t new_n = 0;

    list.logins_n = list.ended_n = db_read_u64(&connections, 0, "Value", 0);
    for (uint32_t r = 0; r < in.set->rows_n; r++) {
        unsigned place = read_client(&in, r, watch);
        list.states[place] ^= db_read_u32(&in, r, "client_state");
        if (db_read_u32(&in, r, "client_runs") != 0) list.running |= 1u << place;
        list.ended_n -= db_read_u32(&in, r, "sessions_n");
        list.logins_n -= db_read_u32(&in, r, "nameless_n");
        uint64_t newest = db_read_u64(&in, r, "newest", 0);
        if (newest > list.newest) list.newest = newest;
        new_n += db_read_u32(&in, r, "new_n");
    }
    if (watch->samples_n > 0) count_unseen(&watch->list, new_n, &list);
    return list;
}

static void read_counted(const struct db_result *result, struct writers_watch *watch)
{
    struct db_reader in = db_reader_of(result, "counted_user");

    for (uint32_t r = 0; in.set != NULL && r < in.set->rows_n; r++) {
        struct writers_client seen = {.host = "%", .is_caught = true};
        (void)TEXT_COPY(seen.user, db_text(&in, r, "counted_user"));
        struct writers_client *c = find_client(watch, &seen);
        if (c != NULL) c->is_caught = true;
    }
}

/* Those that may have run a statement between two lists. */
static uint32_t find_workers(const struct writers_list *was, const struct writers_list *is)
{
    uint32_t workers = is->running;

    for (unsigned i = 0; i <= OTHERS; i++) {
        if (is->states[i] != was->states[i]) workers |= 1u << i;
    }
    if (is->unseen_n > 0) workers |= 1u << UNSEEN;
    return workers;
}

static void note_transaction(struct writers_watch *watch, uint32_t workers)
{
    for (unsigned i = 0; i < watch->clients_n; i++) watch->clients[i].was_alone |= workers == 1u << i;
    watch->has_missed |= workers == 1u << UNSEEN;
}

bool writers_read_sample(const struct db_result *result, struct writers_watch *watch)
{
    struct db_reader before = db_reader_of(result, "own_before"), after = db_reader_of(result, "own_after");

    if (result->status != DB_OK || result->cut) return false;
    if (before.set == NULL || db_reader_of(result, "client_user").set == NULL || after.set == NULL) return false;
    uint64_t mark_before = facts_mark(0, db_text(&before, 0, "own_before"));
    const struct writers_list list = read_list(result, watch);
    uint32_t workers = watch->samples_n > 0 ? find_workers(&watch->list, &list) : 1u << OTHERS;
    if (watch->samples_n++ == 0) watch->first_mark = watch->mark = mark_before;
    if (watch->is_pending) note_transaction(watch, watch->worked | workers);
    if (mark_before != watch->mark) note_transaction(watch, workers);
    read_counted(result, watch);
    watch->mark = facts_mark(0, db_text(&after, 0, "own_after"));
    watch->is_pending = watch->mark != mark_before;
    watch->worked = workers;
    watch->list = list;
    return true;
}

/* --- judging --- */

void writers_note(const struct writers_watch *watch, struct mono now, struct view_activity *past)
{
    bool is_first = watch->samples_n == 1; /* The session of the watch before has ended too. */

    if (watch->mark != past->mark) past->written_at = now;
    if (watch->list.ended_n != past->ended_n + is_first) past->ended_at = now;
    past->mark = watch->mark;
    past->ended_n = watch->list.ended_n;
}

/* Monitoring and operators use it all day. */
static bool is_local_root(const struct writers_client *c)
{
    return c->is_local && text_equal(c->user, "root");
}

static bool is_recent(const struct writers_client *c)
{
    return c->idle_s < RECENT_S;
}

static bool was_lately(struct mono at, struct mono began_at)
{
    return mono_is_set(at) && mono_before(began_at, mono_add_ms(at, LONG_MS));
}

uint32_t writers_watch_ms(const struct writers_watch *watch, const struct view_writers *known, struct mono began_at)
{
    bool has_accounts = known->privileged.names[0] != '\0', is_at_work = false;
    bool is_written = was_lately(known->activity.written_at, began_at);

    for (const struct writers_client *c = watch->clients; c < watch->clients + watch->clients_n; c++) {
        if (is_written && is_recent(c) && !is_local_root(c)) return LONG_MS;
        is_at_work |= c->idle_s == 0;
    }
    if (has_accounts && watch->has_missed) return LONG_MS;
    if (has_accounts && is_written && was_lately(known->activity.ended_at, began_at)) return PASSING_MS;
    return has_accounts || is_at_work ? SHORT_MS : 0;
}

static bool has_written(const struct writers_client *c)
{
    return c->is_caught || (c->was_alone && !is_local_root(c));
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

bool writers_name_suspects(const struct writers_watch *watch, struct text *t)
{
    return name_those(watch, has_written, t) || name_those(watch, is_recent, t);
}
