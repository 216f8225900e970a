/* The option file of a database server: files.h. */
#include <inttypes.h>

#include "deploy/configure/files.h"
#include "lib/base/text.h"
#include "model/settings.h"
#include "model/words.h"

static void print_settings(const struct answers *a, enum setting_part part, FILE *out)
{
    for (const struct server_setting *s = server_settings; s->name != NULL; s++) {
        if (s->part != part || !setting_is_written(s, a->is_mysql)) continue;
        if ((s->flags & GONE_IN_MYSQL_84) != 0 && !text_equal(a->version, "8.0")) continue;
        const char *name = a->is_mysql ? words_rename_for_mysql(s->name, true) : s->name;
        files_print_line(out, s->why, "%s%s = %s", setting_prefix(s, a->is_mysql), name, s->value);
    }
}

static void print_pool(const struct answers *a, const struct sizes *s, FILE *out)
{
    char why[160];
    struct text t = TEXT_ON(why);
    switch (s->pool_bound) {
    case POOL_BY_MEMORY: text_addf(&t, "%u %% of %s of memory", s->pool_percent, a->memory); break;
    case POOL_BY_DATA: text_addf(&t, "%s of data and 20 %%: all of it fits", a->database_size); break;
    case POOL_BY_CONNECTIONS:
        text_addf(&t, "%s less %d MB for the system and %d MB a connection", a->memory, SIZES_SYSTEM_MB,
                  SIZES_CONNECTION_MB);
        break;
    }
    text_add(&t, ", in steps of 128 MB");
    files_print_line(out, why, "innodb_buffer_pool_size = %" PRIu64 "M", s->pool_mb);
    t = TEXT_ON(why);
    text_addf(&t, "%u %% of the pool for a %s workload, within 64 MB and 16 GB", s->redo_percent,
              answers_workload_name(a->workload));
    files_print_line(out, why, "%s = %" PRIu64 "M", a->is_mysql ? "innodb_redo_log_capacity" : "innodb_log_file_size",
                     s->redo_mb);
}

static void print_sizes(const struct answers *a, FILE *out)
{
    const struct sizes s = sizes_of(a);
    fputs("\n# Sizes. They are the same for all servers, since each may become master.\n", out);
    print_pool(a, &s, out);
    files_print_line(out, "100 for each 2 GB of memory, within 100 and 2000", "max_connections = %" PRIu64,
                     s.connections);
    files_print_line(out, "a quarter of them, at most 256", "thread_cache_size = %" PRIu64, s.cached_threads);
    files_print_line(out, "two tables a connection, at least 2000", "table_open_cache = %" PRIu64, s.open_tables);
    files_print_line(out, "16 MB up to 8 GB of memory, 32 MB up to 64 GB, else 64 MB", "tmp_table_size = %" PRIu64 "M",
                     s.tmp_table_mb);
    files_print_line(out, "the smaller of the two counts", "max_heap_table_size = %" PRIu64 "M", s.tmp_table_mb);
}

void files_print_server(const struct answers *a, const struct answers_host *host, FILE *out)
{
    fprintf(out, "# %s of the cluster %s, which begins as %s %s. Regent sets what belongs to a role at run time.\n"
                 "[mysqld]\n", host->name, a->cluster, host->role == HOST_REPLICA ? "a" : "the",
            answers_role_name(host->role));
    files_print_line(out, "its place in the answers; no two servers have the same", "server_id = %u",
                     (unsigned)(host - a->hosts) + 1);
    files_print_line(out, setting_of(SETTING_REPORT_HOST)->why, "report_host = %s", host->address);
    files_print_line(out, "from the answers", "port = %s", a->port);
    files_print_line(out, "from the answers", "datadir = %s", a->data_dir);
    print_settings(a, PART_ACCESS, out);
    print_sizes(a, out);
    fputs("\n# It starts read-only and without replication: only Regent makes it writable.\n", out);
    print_settings(a, PART_START, out);
    fputs("\n# A power failure loses nothing that was acknowledged.\n", out);
    print_settings(a, PART_DURABLE, out);
    fputs("\n# Any server can become master.\n", out);
    print_settings(a, PART_REPLICATION, out);
    fputs("\n# The backup master keeps up: a failover waits for its backlog.\n", out);
    print_settings(a, PART_APPLIERS, out);
}
