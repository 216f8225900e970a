/* See lifted.h. The note names a process of mysqld, and has the statement that gives it its limits back. */
#include "agent/lifted.h"

#include <stdlib.h>
#include <string.h>

#include "agent/mysqld.h"
#include "lib/base/text.h"
#include "lib/file.h"

#define SET_LIMITS "SET GLOBAL max_statement_time = %s, GLOBAL sql_select_limit = %s, GLOBAL max_join_size = %s"
#define NOTE_PATH(site) PATH("%s/lifted", (site)->config->state_dir)

enum { NOTE_SIZE = 512 };

static void add_process(const struct site *site, struct text *t)
{
    char boot[MYSQLD_BOOT_SIZE];
    mysqld_name_boot(boot);
    text_addf(t, "%llu %s\n", (unsigned long long)mysqld_find(site).started, boot);
}

bool lifted_is_noted(const struct site *site)
{
    return tree_exists(NOTE_PATH(site));
}

int lifted_begin(const struct site *site, struct err *e)
{
    char note[NOTE_SIZE];
    struct text t = TEXT_ON(note);
    int rv = lifted_end(site, e); /* Else a repeated job would note the lifted values. */
    if (rv != 0) return rv;
    add_process(site, &t);
    rv = site_sql(site, "SELECT @@GLOBAL.max_statement_time AS time, @@GLOBAL.sql_select_limit AS rows_n, "
                        "@@GLOBAL.max_join_size AS joined_n", e);
    if (rv != 0) return rv;
    text_addf(&t, SET_LIMITS, local_cell("time"), local_cell("rows_n"), local_cell("joined_n"));
    rv = file_write_atomic(NOTE_PATH(site), note, t.len, 0600, e);
    return rv != 0 ? rv : site_sql(site, PATH(SET_LIMITS, "DEFAULT", "DEFAULT", "DEFAULT"), e);
}

int lifted_end(const struct site *site, struct err *e)
{
    char process[NOTE_SIZE], *note;
    struct text t = TEXT_ON(process);
    size_t size;
    if (!lifted_is_noted(site)) return 0;
    int rv = file_read(NOTE_PATH(site), NOTE_SIZE, &note, &size, e);
    if (rv != 0) return rv;
    add_process(site, &t);
    /* A later process has the values of the option files, which may have been changed. */
    if (strncmp(note, process, t.len) == 0) rv = site_sql(site, note + t.len, e);
    free(note);
    return rv != 0 ? rv : tree_remove(NOTE_PATH(site), e);
}
