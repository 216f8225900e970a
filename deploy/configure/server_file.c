/* The option file of a database server: files.h. docs/servers.md has the longer reasons. */
#include <inttypes.h>

#include "deploy/configure/files.h"
#include "lib/base/text.h"

/* NULL: the flavour does not need the line. */
struct setting {
    const char *mariadb, *mysql, *why;
};

#define BOTH(line) line, line

static const struct setting starts[] = {
    {BOTH("read_only = 1"), "a master that comes back must not accept writes beside its successor"},
    {NULL, "super_read_only = 1", "nor from administrators"},
    {"skip_slave_start = 1", "skip_replica_start = 1", "a replica must not reconnect to a master that was replaced"},
};

static const struct setting durables[] = {
    {BOTH("sync_binlog = 1"), "a commit is in the binary log on disk before its client gets OK"},
    {BOTH("innodb_flush_log_at_trx_commit = 1"), "and in InnoDB's log"},
    {NULL, "relay_log_recovery = 0", "else a restart discards what it has acknowledged"},
    {NULL, "plugin_load_add = semisync_source.so", "any server may become master"},
    {NULL, "plugin_load_add = semisync_replica.so", "or acker"},
    {"rpl_semi_sync_master_wait_point = AFTER_SYNC", NULL, "no session sees a row that a failover could remove"},
    {"rpl_semi_sync_master_timeout = 4294967295", "loose_rpl_semi_sync_source_timeout = 4294967295",
     "the master never stops waiting for its acker by itself"},
    {"rpl_semi_sync_master_wait_no_slave = 1", NULL, "also while none is attached"},
};

static const struct setting replication[] = {
    {BOTH("log_bin = binlog"), "the replicas receive from it; the name does not depend on the host's"},
    {BOTH("relay_log = relay"), "likewise"},
    {"log_slave_updates = 1", NULL, "a promoted replica has the history that the others need"},
    {BOTH("binlog_expire_logs_seconds = 604800"), "a replica that was away for up to 7 days needs no new copy"},
    {"binlog_format = ROW", NULL, "statements may give other rows on another server"},
    {"gtid_strict_mode = 1", "gtid_mode = ON", "positions can be compared between servers"},
    {NULL, "enforce_gtid_consistency = ON", "gtid_mode requires it"},
    {"slave_net_timeout = 4", "replica_net_timeout = 4", "a receiver leaves a silent master soon"},
    {"rpl_semi_sync_slave_kill_conn_timeout = 1", NULL, "leaving a frozen master takes this long"},
};

static const struct setting appliers[] = {
    {"slave_parallel_threads = 8", "replica_parallel_workers = 8", "one applier falls behind a busy master"},
    {"slave_parallel_mode = optimistic", "replica_preserve_commit_order = ON", "they commit in the master's order"},
};

static const struct setting access_to[] = {
    {BOTH("bind_address = *"), "managers, replicas and clients reach it; firewall.txt has the ports"},
    {BOTH("skip_name_resolve = 1"), "no login waits for a name server; accounts name addresses"},
    {NULL, "socket = /run/mysqld/mysqld.sock", "where the agent and the client look for it"},
    {NULL, "plugin_load_add = auth_socket.so", "root of the host logs in without a password, and no other user"},
    {NULL, "mysqlx = OFF", "one open port less"},
    {NULL, "secure_file_priv = NULL", "SQL reads and writes no files of the host"},
};

static void print_settings(const struct answers *a, const struct setting *settings, size_t settings_n, FILE *out)
{
    for (size_t i = 0; i < settings_n; i++) {
        const char *line = a->is_mysql ? settings[i].mysql : settings[i].mariadb;
        if (line != NULL) files_print_line(out, settings[i].why, "%s", line);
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
    fputs("\n# Sizes. They are the same for master, backup and replicas, since each may become master.\n", out);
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
    files_print_line(out, "the master lists its replicas by this", "report_host = %s", host->address);
    files_print_line(out, "from the answers", "port = %s", a->port);
    files_print_line(out, "from the answers", "datadir = %s", a->data_dir);
    print_settings(a, access_to, ARRAY_LEN(access_to), out);
    print_sizes(a, out);
    fputs("\n# Every start is closed and silent: only Regent opens a server.\n", out);
    print_settings(a, starts, ARRAY_LEN(starts), out);
    fputs("\n# A power failure loses nothing that was acknowledged.\n", out);
    print_settings(a, durables, ARRAY_LEN(durables), out);
    fputs("\n# Any server can become master.\n", out);
    print_settings(a, replication, ARRAY_LEN(replication), out);
    fputs("\n# The backup keeps up: a failover waits for its backlog.\n", out);
    print_settings(a, appliers, ARRAY_LEN(appliers), out);
    if (a->is_mysql && text_equal(a->version, "8.0")) {
        files_print_line(out, "changes of different rows are applied in parallel, as always from 8.4 on",
                         "loose_binlog_transaction_dependency_tracking = WRITESET");
    }
}
