/* START: mysqld starts with the option file of its role. S5.
 *
 * A replaced MariaDB master may start as a replica: its crash recovery then cuts the binary log at the first
 * transaction that the engine has not committed. The files are copied before that. The cut also takes transactions that
 * were acknowledged, and that a replica would skip as its own; so they are fetched from the new master under another
 * server_id, up to where that one began. If any of this fails, the server runs as after a plain start, and plan REJOIN
 * judges what it has. */
#include <errno.h>
#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "agent/cut.h"
#include "agent/mysqld.h"
#include "agent/options/kept.h"
#include "agent/role.h"
#include "agent/task.h"
#include "lib/base/text.h"
#include "lib/log.h"

enum { LOGS_SAVED = 2, FETCH_S = 60, SQL_SIZE = 4 * FSM_GTID_SIZE };

static int try_start(const struct task *task, const char *once, struct err *e)
{
    int rv = role_place(task->site, task->order->is_master, once, e);
    if (rv == 0 && role_has_problem(task->site, false, e)) rv = e->code;
    if (rv == 0) rv = mysqld_start(task->site, e);
    if (once != NULL && role_place(task->site, task->order->is_master, NULL, rv == 0 ? e : NULL) != 0) return -EIO;
    return rv;
}

/* A new version may refuse a declared value, and `cluster set` can take that away only while all servers run. The job
 * fails all the same, so that a rolling restart halts. 'e' has why the start with them has failed. */
static int start_without_declared(const struct task *task, const char *once, struct err *e)
{
    struct err other = {0};
    task->site->omits_declared = true;
    bool runs = try_start(task, once, &other) == 0;
    task->site->omits_declared = false;
    if (runs) kept_note_omitted(task->site);
    (void)!role_place(task->site, task->order->is_master, NULL, &other); /* The loop places it again. */
    return runs ? err_wrap(e, -EINVAL, "it runs, but was started without the declared options; with them") : -EIO;
}

/* Options on trial must not keep a server down, whether or not a leader is there to take them back. */
static int start_with(const struct task *task, const char *once, struct err *e)
{
    int rv = try_start(task, once, e);
    if (rv != 0 && kept_take_back(task->site, e->text)) rv = try_start(task, once, e);
    bool is_down = rv != 0 && mysqld_find(task->site).pid == 0;
    return is_down && kept_has_lines(task->site) ? start_without_declared(task, once, e) : rv;
}

/* The names of the logs without their numbers. Where no option gives that, they are named after the host, and those of
 * an earlier name may still be there. */
static void find_log_base(const struct site *site, struct path *base)
{
    glob_t indexes = {0};
    time_t newest = 0;
    if (site_log_base(site, "log_bin", base)) return;
    (void)path_fill(base, "%s/*-bin", site->datadir);
    (void)glob(PATH("%s.index", base->text), 0, NULL, &indexes);
    for (size_t i = 0; i < indexes.gl_pathc; i++) {
        const char *index = indexes.gl_pathv[i];
        struct stat file;
        if (strstr(strrchr(index, '/'), "relay") != NULL || stat(index, &file) != 0 || file.st_mtime < newest) continue;
        newest = file.st_mtime;
        (void)path_fill(base, "%.*s", (int)(strrchr(index, '.') - index), index);
    }
    globfree(&indexes);
}

static int compare_numbered(const void *a, const void *b)
{
    return strverscmp(*(char *const *)a, *(char *const *)b);
}

/* Recovery begins at the last checkpoint, which is in the last file, or for a moment after a rotation in the one
 * before. */
static int save_logs(const struct site *site, const char *dir, struct err *e)
{
    struct path base;
    glob_t logs = {0};
    if (tree_exists(dir)) return 0;
    find_log_base(site, &base);
    const char *partial = PATH("%s.new", dir);
    int rv = tree_make(partial, &site->owner, e);
    if (rv == 0 && glob(PATH("%s.[0-9]*[0-9]", base.text), 0, NULL, &logs) != 0) {
        rv = err_set(e, -ENOENT, "there are no binary logs at %s", base.text);
    }
    if (rv == 0) qsort(logs.gl_pathv, logs.gl_pathc, sizeof logs.gl_pathv[0], compare_numbered);
    for (size_t i = logs.gl_pathc, n = 0; rv == 0 && i > 0 && n < LOGS_SAVED; i--) {
        const char *log = logs.gl_pathv[i - 1];
        if (strstr(strrchr(log, '/'), "relay") != NULL) continue;
        rv = tree_copy(log, PATH("%s%s", partial, strrchr(log, '/')), &site->owner, e);
        n++;
    }
    globfree(&logs);
    if (rv == 0) rv = tree_sync(partial, e);
    if (rv == 0 && rename(partial, dir) != 0) rv = err_errno(e, -errno, "cannot create %s", dir);
    if (rv != 0) (void)!tree_remove(partial, NULL);
    return rv != 0 ? rv : tree_sync(dir, e);
}

static int fetch_own(const struct task *task, struct err *e)
{
    char sql[SQL_SIZE], target[2 * FSM_GTID_SIZE + 3];
    struct text t = TEXT_ON(target);
    text_add_sql(&t, task->order->target);
    snprintf(sql, sizeof sql, "STOP SLAVE; SET GLOBAL gtid_slave_pos = @@gtid_binlog_pos; "
                              "SELECT MASTER_GTID_WAIT(%s, 0) AS lacks", target);
    int rv = site_sql(task->site, sql, e);
    bool lacks = !text_equal(local_cell("lacks"), "0");
    if (rv != 0 || !lacks) return rv;
    rv = task_change_source(task, &task->site->login, e);
    t = TEXT_ON(sql);
    text_addf(&t, "SET GLOBAL server_id = %u; START SLAVE UNTIL master_gtid_pos = %s; DO MASTER_GTID_WAIT(%s, %d)",
              (unsigned)(UINT32_MAX - task->order->id % 65536), target, target, FETCH_S);
    return rv != 0 ? rv : site_sql(task->site, sql, e);
}

static int drop_tail(const struct task *task, struct err *e)
{
    struct site *site = task->site;
    const char *dir = PATH("%s/tail-%llu", site->config->state_dir, (unsigned long long)task->order->id);
    const char *id = site_option(site, "server_id");
    char restore[128];
    struct err problem = {0};
    snprintf(restore, sizeof restore, "STOP SLAVE; RESET SLAVE ALL; SET GLOBAL server_id = %lu",
             id != NULL ? strtoul(id, NULL, 10) : 1);
    bool runs = mysqld_find(site).pid != 0;
    if (runs && !tree_exists(dir)) return start_with(task, NULL, e);
    int rv = save_logs(site, dir, &problem);
    if (rv == 0) rv = start_with(task, "init_rpl_role = SLAVE\n", &problem);
    if (rv != 0 && start_with(task, NULL, e) != 0) return e->code;
    if (rv != 0) log_warn("agent.tail_kept", "text=\"%s\"", problem.text);
    bool was_cut = tree_exists(dir) && cut_is_found(site, dir);
    /* Without that record the leader compares all tables. */
    if (cut_record(task, was_cut ? dir : NULL, &problem) != 0) {
        log_warn("agent.cut_not_recorded", "text=\"%s\"", problem.text);
    }
    if (!was_cut) return tree_remove(dir, e);
    if (fetch_own(task, &problem) != 0) log_warn("agent.fetch_failed", "text=\"%s\"", problem.text);
    task_say(task, "it has rolled back unfinished commits, for which no client got OK; its old binary log is in %s",
             dir);
    return site_sql(site, restore, e);
}

int task_start(struct task *task, struct err *e)
{
    if (role_is_blocked(task->site)) return task_refuse(task, e, "its data is incomplete: regent server rebuild");
    return (task->order->flags & JOB_DROPS_TAIL) != 0 ? drop_tail(task, e) : start_with(task, NULL, e);
}
