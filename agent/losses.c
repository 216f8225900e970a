/* Asks a server what a copy of it would lose: losses.h. No question opens a table: the first opening of a MEMORY table
 * after a start is a logged write. */
#include "agent/losses.h"

#include "lib/base/text.h"
#include "model/words.h"
#include "mysql/binlog/zoned.h"

enum { SQL_SIZE = 2048, NAMES_SIZE = 100, GROWTH_CHARS = 64 };

#define OF_USERS "TABLE_SCHEMA NOT IN ('mysql', 'sys', 'performance_schema', 'information_schema')"
/* Their rows are elsewhere, or end with each restart. */
#define NOT_STORED "'MEMORY', 'BLACKHOLE', 'FEDERATED', 'SPIDER', 'SPHINX', 'OQGRAPH', 'S3'"
#define TABLES_BUT(engines)                                                                                           \
    "SELECT TABLE_SCHEMA, TABLE_NAME FROM information_schema.TABLES WHERE " OF_USERS " AND ENGINE NOT IN (" engines   \
    ", " NOT_STORED ")"

const char losses_not_innodb[] = TABLES_BUT("'InnoDB'");
static const char in_memory[] =
    "SELECT TABLE_SCHEMA, TABLE_NAME FROM information_schema.TABLES WHERE " OF_USERS " AND ENGINE = 'MEMORY'";
static const char not_backed_up[] =
    TABLES_BUT("'InnoDB', 'MyISAM', 'MRG_MyISAM', 'Aria', 'CSV', 'ARCHIVE', 'ROCKSDB'");
/* A FLOAT is printed with six digits, unless it has a number of decimals. Views have columns, too. */
static const char with_float[] =
    "SELECT TABLE_SCHEMA, TABLE_NAME FROM (SELECT DISTINCT TABLE_SCHEMA, TABLE_NAME FROM information_schema.COLUMNS"
    " WHERE " OF_USERS " AND DATA_TYPE = 'float' AND NUMERIC_SCALE IS NULL) AS floats JOIN (SELECT DISTINCT"
    " TABLE_SCHEMA, TABLE_NAME FROM information_schema.TABLES WHERE " OF_USERS " AND TABLE_TYPE <> 'VIEW') AS stores"
    " USING (TABLE_SCHEMA, TABLE_NAME)";

/* The first names of the tables that 'select' finds, and how many more there are; empty: none. */
static int name_tables(const struct site *site, const char *select, char names[NAMES_SIZE], struct err *e)
{
    char sql[SQL_SIZE];
    struct text t = TEXT_ON(sql), out = text_on(names, NAMES_SIZE);
    uint64_t tables_n = 0;
    text_addf(&t, "SELECT COUNT(*) AS n, MIN(name) AS first, MAX(name) AS last FROM (SELECT CONCAT(TABLE_SCHEMA, '.',"
                  " TABLE_NAME) AS name FROM (%s) AS found) AS named", select);
    MUST(!t.cut);
    int rv = site_sql(site, sql, e);
    (void)text_to_u64(local_cell("n"), &tables_n);
    if (tables_n > 0) text_addf(&out, "%.36s", local_cell("first"));
    if (tables_n > 1) text_addf(&out, ", %.36s", local_cell("last"));
    if (tables_n > 2) text_addf(&out, " and %llu more", (unsigned long long)(tables_n - 2));
    return rv;
}

static int is_true(const struct site *site, const char *condition, bool *is_so, struct err *e)
{
    int rv = site_sql(site, PATH("SELECT %s AS is_so", condition), e);
    *is_so = text_equal(local_cell("is_so"), "1");
    return rv;
}

/* The position may grow until the tool reads it. */
static int find_cut(const struct site *site, const char *tool, int most_chars, struct text *why, struct err *e)
{
    bool is_cut = false;
    if (!site->is_mariadb || why->len > 0) return 0;
    int rv = is_true(site, PATH("LENGTH(@@gtid_current_pos) > %d", most_chars - GROWTH_CHARS), &is_cut, e);
    if (is_cut) {
        text_addf(why, "%s would cut the GTID position, which is near or over %d characters: delete the domains that "
                       "are no longer used, or copy the server by hand", tool, most_chars);
    }
    return rv;
}

static int find_of_files(const struct site *site, struct text *why, struct err *e)
{
    const char *tool = site->is_mariadb ? "mariadb-backup" : "CLONE";
    char names[NAMES_SIZE];
    int rv = name_tables(site, site->is_mariadb ? not_backed_up : losses_not_innodb, names, e);
    if (names[0] != '\0') {
        text_addf(why, "%s would leave out the rows of %s, for their engine: convert them to InnoDB; a rebuild also "
                       "has --dump", tool, names);
    }
    return rv != 0 ? rv : find_cut(site, tool, LOSSES_BACKUP_POSITION_MAX, why, e);
}

static int find_of_dump(const struct site *site, struct text *why, struct err *e)
{
    static const char by_files[] = "copy the files of a server of the same series";
    char floats[NAMES_SIZE] = "", zoned[NAMES_SIZE] = "", unlocked[NAMES_SIZE] = "", logged[NAMES_SIZE] = "";
    char select[SQL_SIZE];
    struct text t = TEXT_ON(select);
    bool is_open = false, is_limited = false;
    zoned_add_select(OF_USERS, !site->is_mariadb, &t);
    int rv = name_tables(site, with_float, floats, e);
    if (rv == 0) rv = name_tables(site, select, zoned, e);
    if (rv == 0) rv = is_true(site, "NOT " WORDS_IS_READ_ONLY, &is_open, e);
    if (rv == 0 && is_open) rv = name_tables(site, losses_not_innodb, unlocked, e);
    if (rv == 0 && !is_open && !site->is_mariadb) rv = name_tables(site, in_memory, logged, e);
    if (rv == 0) rv = is_true(site, "@@GLOBAL.sql_select_limit < 18446744073709551615", &is_limited, e);
    if (is_limited) {
        text_addf(why, "a dump would lack the rows beyond sql_select_limit: set that to DEFAULT, or %s", by_files);
    } else if (floats[0] != '\0') {
        text_addf(why, "a dump would round the FLOAT values of %s: %s", floats, by_files);
    } else if (zoned[0] != '\0') {
        text_addf(why, "a dump would compute the generated columns of %s in another time zone: %s", zoned, by_files);
    } else if (unlocked[0] != '\0') {
        text_addf(why, "a dump of %s needs a lock that would stop the master's writes: convert them to InnoDB, or "
                       "choose by --from a replica without semi-sync", unlocked);
    } else if (logged[0] != '\0') {
        text_addf(why, "a dump would open the MEMORY tables %s, which a replica may log as an errant transaction: "
                       "choose the master by --from", logged);
    }
    return rv != 0 ? rv : find_cut(site, "mariadb-dump", LOSSES_DUMP_POSITION_MAX, why, e);
}

int losses_find(const struct site *site, bool may_dump, struct losses *losses, struct err *e)
{
    struct text of_files = TEXT_ON(losses->of_files), of_dump = TEXT_ON(losses->of_dump);
    int rv = find_of_files(site, &of_files, e);
    struct err problem = {0};
    /* These questions read every column of the catalogue. A copy of files does not depend on them. */
    if (rv == 0 && may_dump && find_of_dump(site, &of_dump, &problem) != 0 && of_dump.len == 0) {
        text_addf(&of_dump, "it is not known what a dump would lose: %s", problem.text);
    }
    return rv;
}

int losses_dump_needs_lock(const struct site *site, bool *needs_lock, struct err *e)
{
    char names[NAMES_SIZE];
    int rv = name_tables(site, losses_not_innodb, names, e);
    *needs_lock = names[0] != '\0';
    return rv;
}
