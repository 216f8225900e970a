/* SWAP, DISCARD and CLEAN: the only steps that touch a server's data. S5, S8.
 *
 * A data directory is often a mount point, so its entries are moved one by one. All that time its start is blocked
 * (agent/role.h). The first start on the copy has no network: the copy still has the identity and the scheduled events
 * of its donor. When that start fails, the old data comes back. */
#include <errno.h>
#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agent/backups/stored.h"
#include "agent/confined.h"
#include "agent/events.h"
#include "agent/gauges.h"
#include "agent/layout.h"
#include "agent/manifest.h"
#include "agent/mysqld.h"
#include "agent/passwords.h"
#include "agent/restore.h"
#include "agent/role.h"
#include "agent/task.h"
#include "lib/base/text.h"
#include "lib/file.h"
#include "lib/log.h"
#include "lib/net/address.h"

#define OF_JOB(task, name) PATH("%s/" name "-%llu", (task)->site->work, (unsigned long long)(task)->order->id)
#define OLD(task) OF_JOB(task, "old")
#define OLD_LOGS(task) PATH("regent-old-%llu", (unsigned long long)(task)->order->id)
/* Files that tell a repeated step how far it has come. */
#define WHOLE(task) OF_JOB(task, "whole")   /* The old data was complete. It has the options that the host had then. */
#define MOVED(task) OF_JOB(task, "moved")   /* The data directory has none of the old data. */
#define FAILED(task) OF_JOB(task, "failed") /* The old data is to come back. It has the reason. */
/* Holds room on the disk while the copy comes in. Even the removal of the copy begins with some writes. */
#define SPARE(task) PATH("%s/spare", (task)->site->work)

enum { SPARE_BYTES = 4 << 20 };
/* So long a restored cluster waits for its store. On a remote that is up to forty runs of rclone. */
enum { DIRECTORY_STORE_MS = 30000, REMOTE_STORE_MS = 180000 };

static bool restores_cluster(const struct task *task)
{
    return (task->order->flags & JOB_RESTORES_CLUSTER) != 0;
}

/* A new group of managers numbers its jobs from the beginning again. A retry has another number. */
int task_check_aside(const struct task *task, struct err *e)
{
    struct path found;
    if (tree_exists(OLD(task))) (void)path_fill(&found, "%s", OLD(task));
    else if (!layout_find_logs(task->site, OLD_LOGS(task), &found)) return 0;
    return err_set(e, -EEXIST, "%s is from an earlier job with the same number, and stays: try again", found.text);
}

static int move_aside(const struct task *task, struct err *e)
{
    struct site *site = task->site;
    int rv = role_is_blocked(site) ? 0 : role_save_lines(site, WHOLE(task), e);
    if (rv == 0) rv = role_block(site, e);
    if (rv == 0) rv = mysqld_kill(site, e);
    if (rv != 0 || tree_exists(MOVED(task))) return rv;
    rv = layout_keep_own(site, PATH("%s/kept", site->work), e);
    if (rv == 0) rv = tree_make(OLD(task), &site->owner, e);
    if (rv == 0) rv = tree_move(site->datadir, "*", OLD(task), e);
    if (rv == 0) rv = layout_move_logs(site, OLD_LOGS(task), e);
    if (rv == 0) rv = tree_sync(site->work, e);
    return rv != 0 ? rv : file_write_atomic(MOVED(task), "", 0, 0600, e);
}

static int remove_old(const struct task *task, struct err *e)
{
    int rv = tree_remove(WHOLE(task), e);
    if (rv == 0) rv = tree_remove(OLD(task), e);
    return rv != 0 ? rv : layout_remove_logs(task->site, OLD_LOGS(task), e);
}

/* After a step that failed before it moved anything, the server may start again. */
static void unblock_if_untouched(const struct task *task)
{
    bool is_untouched = tree_exists(WHOLE(task)) && !tree_exists(OLD(task)) && !tree_exists(MOVED(task));
    if (is_untouched) (void)!role_unblock(task->site, NULL);
}

/* A discard frees room only after it has killed mysqld, and has written two directories and the host's own files. */
int task_try_keep(struct task *task, struct err *e)
{
    const struct site *site = task->site;
    const char *trial = PATH("%s/trial", site->work);
    struct err why = {0};
    if (role_is_blocked(site)) return 0; /* An earlier try has ended mysqld. */
    int rv = layout_keep_own(site, PATH("%s/kept", trial), &why);
    (void)!tree_remove(trial, NULL);
    if (rv == 0) return 0;
    const char *reason = strrchr(why.text, ':'); /* The paths before it would fill the text. */
    return task_refuse(task, e, "its data stays, because --discard cannot save the host's own files in %.100s%s: make "
                                "a little room there, and repeat the command",
                       site->work, reason != NULL ? reason : "");
}

int task_discard(struct task *task, struct err *e)
{
    if (task_try_keep(task, e) != 0) return e->code; /* The disk may have filled since task_foresee(). */
    int rv = move_aside(task, e);
    if (rv != 0) unblock_if_untouched(task);
    return rv != 0 ? rv : remove_old(task, e);
}

/* --- the copy comes in --- */

static int move_in(const struct site *site, struct err *e)
{
    const char *dirs[] = {PATH("%s/new", site->work), PATH("%s/kept", site->work)};
    int rv = 0;
    for (unsigned i = 0; rv == 0 && i < ARRAY_LEN(dirs); i++) {
        confined_label(site, dirs[i]);
        if (tree_exists(dirs[i])) rv = tree_move(dirs[i], "*", site->datadir, e);
        if (rv == 0) rv = tree_remove(dirs[i], e);
    }
    if (rv == 0) rv = layout_make_directories(site, e);
    return rv != 0 ? rv : tree_sync(site->datadir, e);
}

static bool is_loopback(const char *host)
{
    return strchr(host, ',') == NULL &&
           (strncmp(host, "127.", 4) == 0 || text_equal(host, "localhost") || text_equal(host, "::1"));
}

/* A failover waits for the backlog of its candidate. The settings depend on each other, so none is added if the
 * operator has set one. "loose": the lines outlast an upgrade to a version without that name. */
static void add_appliers(const struct site *site, struct text *t)
{
    const char *replica = site_has_new_words(site) ? "replica" : "slave";
    if (site_mentions(site, "slave_parallel_") || site_mentions(site, "replica_parallel_")) return;
    if (site_mentions(site, "_preserve_commit_order") || site_option(site, "ndbcluster") != NULL) return;
    if (site->is_mariadb) {
        text_add(t, "slave_parallel_threads = 8\n");
        return;
    }
    if (site->release < 80027) {
        text_addf(t, "loose_%s_parallel_type = LOGICAL_CLOCK\nloose_%s_preserve_commit_order = ON\n", replica, replica);
    }
    text_addf(t, "loose_%s_parallel_workers = 8\n", replica);
    if (site_mentions(site, "_dependency_tracking") || site_mentions(site, "_write_set_extraction")) return;
    if (site->release < 80400) text_add(t, "loose_binlog_transaction_dependency_tracking = WRITESET\n");
}

/* A host with nothing but the server's package lacks these. */
static int complete_options(const struct task *task, const struct manifest *m, struct err *e)
{
    const struct site *site = task->site;
    const char *bound = site_option(site, "bind_address"), *id = site_option(site, "server_id");
    char lines[2048], host[FSM_ADDRESS_SIZE], number[16];
    struct text t = TEXT_ON(lines);
    uint16_t port;
    snprintf(number, sizeof number, "%u", task->order->server_id);
    if (id == NULL || !text_equal(id, number)) text_addf(&t, "server_id = %s\n", number);
    if (site->is_mariadb && site_option(site, "log_bin") == NULL) text_add(&t, "log_bin = binlog\n");
    if (site->is_mariadb && site_option(site, "binlog_format") == NULL) text_add(&t, "binlog_format = ROW\n");
    if (site_option(site, "relay_log") == NULL) text_add(&t, "relay_log = relay\n");
    if (address_split(task->order->address, host, sizeof host, &port) == 0) {
        bool is_hidden = bound != NULL && is_loopback(bound) && !is_loopback(host);
        bool has_vip = site->config->vip_address[0] != '\0'; /* It is not there when mysqld starts. */
        if (is_hidden && has_vip) text_add(&t, "bind_address = *\n");
        if (is_hidden && !has_vip) text_addf(&t, "bind_address = %s,%s\n", bound, host);
        if (site_option(site, "report_host") == NULL) text_addf(&t, "report_host = %s\n", host);
    }
    if (m->option_plugins[0] != '\0' && !site_mentions(site, "semisync_")) {
        text_addf(&t, "plugin_load_add = \"%s\"\n", m->option_plugins);
    }
    if (m->lower_case_names != 0 && site_option(site, "lower_case_table_names") == NULL) {
        text_addf(&t, "lower_case_table_names = %llu\n", (unsigned long long)m->lower_case_names);
    }
    if (m->page_size != 16384 && site_option(site, "innodb_page_size") == NULL) {
        text_addf(&t, "innodb_page_size = %llu\n", (unsigned long long)m->page_size);
    }
    add_appliers(site, &t);
    return role_add_lines(site, lines, e);
}

static int make_own(const struct task *task, const struct manifest *m, struct err *e)
{
    const struct site *site = task->site;
    static char sql[2 * MANIFEST_POSITION_SIZE + 512];
    struct text t = TEXT_ON(sql);
    if (!site->is_mariadb) text_add(&t, "SET GLOBAL super_read_only = 0; ");
    text_addf(&t, "SET sql_log_bin = 0; DROP TABLE IF EXISTS regent.fence; RESET %s ALL",
              site_has_new_words(site) ? "REPLICA" : "SLAVE");
    if (site->is_mariadb) {
        text_addf(&t, "; RESET MASTER; SET GLOBAL gtid_binlog_state = '%s'; SET GLOBAL gtid_slave_pos = '%s'",
                  m->position, m->position);
    }
    int rv = site_sql(site, sql, e);
    if (rv == 0) passwords_restore(site, task->order->accounts);
    if (rv == 0 && restores_cluster(task)) rv = copied_events_disable(site, task->order, m, e);
    return rv != 0 ? rv : copied_events_park(site, e);
}

static int upgrade_mariadb(const struct site *site, struct err *e)
{
    struct tool t = {0};
    site_add_program(site, &t, "mariadb-upgrade");
    tool_add(&t, "--no-defaults");
    site_add_login(site, &site->login, &t);
    tool_add(&t, "--force");
    tool_add(&t, "--upgrade-system-tables");
    return tool_run(&t, 0, e);
}

/* mariadb-backup also copies the prepared transactions of parallel appliers that wait for an earlier commit, and mysqld
 * does not start with them. They come after the position of the copy, so replication brings them again. */
static int start_after_rollback(struct site *site, const char *once, struct err *e)
{
    int rv = role_place(site, false, PATH("%stc_heuristic_recover = ROLLBACK\n", once), e);
    if (rv != 0) return rv;
    (void)!mysqld_start(site, NULL); /* With that option it always ends with an error. */
    rv = role_place(site, false, once, e);
    return rv != 0 ? rv : mysqld_start(site, e);
}

static int start_copy(struct site *site, const struct manifest *m, const char *once, struct err *e)
{
    if (!site->is_mariadb || m->is_dump) return mysqld_start(site, e);
    return mysqld_start(site, NULL) == 0 ? 0 : start_after_rollback(site, once, e);
}

static int start_hidden(const struct task *task, const struct manifest *m, struct err *e)
{
    struct site *site = task->site;
    bool is_older = m->is_dump && !manifest_fits(m, site); /* The dump has brought its system tables. */
    const char *once = PATH("skip_networking\nevent_scheduler = OFF\n%s",
                            is_older && !site->is_mariadb ? "upgrade = FORCE\n" : "");
    int rv = complete_options(task, m, e);
    if (rv == 0) rv = role_place(site, false, once, e);
    if (rv == 0) rv = start_copy(site, m, once, e);
    if (rv == 0 && is_older && site->is_mariadb) rv = upgrade_mariadb(site, e);
    if (rv == 0) rv = restore_check_started(task, e);
    if (rv == 0) rv = make_own(task, m, e);
    if (rv == 0) rv = mysqld_stop(site, e);
    if (rv == 0) return role_unblock(site, e);
    (void)!role_block(site, NULL);
    (void)!mysqld_kill(site, NULL);
    return rv;
}

/* --- the old data comes back --- */

static int hold_room(const struct task *task, struct err *e)
{
    if (tree_exists(SPARE(task))) return 0;
    char *zeros = calloc(1, SPARE_BYTES);
    if (zeros == NULL) return err_set(e, -ENOMEM, "out of memory");
    int rv = file_write_atomic(SPARE(task), zeros, SPARE_BYTES, 0600, e);
    free(zeros);
    return rv;
}

static int remove_copy(const struct task *task, struct err *e)
{
    static const char logs[] = "regent-failed";
    const struct site *site = task->site;
    const char *copy = PATH("%s/new", site->work);
    int rv = tree_remove(copy, e);
    if (rv == 0) rv = tree_remove(PATH("%s/kept", site->work), e);
    if (rv != 0 || !tree_exists(MOVED(task))) return rv;
    rv = tree_make(copy, &site->owner, e);
    if (rv == 0) rv = tree_move(site->datadir, "*", copy, e);
    if (rv == 0) rv = layout_move_logs(site, logs, e);
    if (rv == 0) rv = layout_remove_logs(site, logs, e);
    if (rv == 0) rv = tree_remove(copy, e);
    if (rv == 0) rv = tree_sync(site->work, e);
    if (rv == 0) rv = tree_remove(MOVED(task), e);
    return rv != 0 ? rv : tree_sync(site->work, e);
}

static int put_back(const struct task *task, struct err *e)
{
    struct site *site = task->site;
    int rv = role_block(site, e);
    if (rv == 0) rv = mysqld_kill(site, e);
    if (rv == 0) rv = remove_copy(task, e);
    if (rv == 0 && tree_exists(OLD(task))) rv = tree_move(OLD(task), "*", site->datadir, e);
    if (rv == 0) rv = layout_return_logs(site, OLD_LOGS(task), e);
    if (rv == 0) rv = tree_sync(site->datadir, e);
    if (rv == 0) rv = role_restore_lines(site, WHOLE(task), e);
    if (rv == 0) rv = role_unblock(site, e);
    if (rv == 0) rv = tree_remove(PATH("%s/manifest", site->work), e);
    if (rv == 0) rv = tree_remove(FAILED(task), e);
    if (rv == 0) rv = tree_remove(WHOLE(task), e);
    (void)rmdir(OLD(task));
    (void)rmdir(site->work); /* Unless it has older data. */
    return rv;
}

/* The server starts closed and silent, and stays quarantined. */
static int give_up(const struct task *task, struct err *e)
{
    const struct site *site = task->site;
    struct err then = {0};
    char *why;
    size_t size;
    if (file_read(FAILED(task), ERR_TEXT_SIZE, &why, &size, e) != 0) return e->code;
    int rv = put_back(task, &then);
    if (rv != 0 && (tree_exists(OLD(task)) || tree_exists(MOVED(task)))) {
        (void)task_refuse(task, e, "the old data is still in %.100s: %s", OLD(task), then.text);
    } else if (rv != 0) {
        (void)task_refuse(task, e, "the old data is back, but is not started; rebuild again when this is corrected: %s",
                          then.text);
    } else {
        bool runs = gauges_has_data(site->datadir) && mysqld_start(site, NULL) == 0;
        (void)task_refuse(task, e, "the old data is back%s, because the copy did not work: %s",
                          runs ? " and runs" : "", why);
    }
    free(why);
    return e->code;
}

/* A store that is full or hangs must not keep the cluster down. Without this record the archive begins again, with a
 * new backup. */
static void branch_archive(const struct task *task, const struct manifest *m)
{
    struct err e = {0};
    int64_t limit_ms = task->order->store[0] == '/' ? DIRECTORY_STORE_MS : REMOTE_STORE_MS;
    if (stored_note_restore(task, m, limit_ms, &e) != 0) log_warn("agent.restore_not_archived", "text=\"%s\"", e.text);
}

int task_swap(struct task *task, struct err *e)
{
    static struct manifest m;
    const struct site *site = task->site;
    if (tree_exists(FAILED(task))) return give_up(task, e);
    if (manifest_read(&m, PATH("%s/manifest", site->work), e) != 0 || m.job != task->order->id) {
        return err_set(e, -ENOENT, "the copy in %s is gone", site->work);
    }
    int rv = hold_room(task, e);
    if (rv == 0) rv = move_aside(task, e);
    if (rv == 0) rv = move_in(site, e);
    if (rv == 0) rv = start_hidden(task, &m, e);
    (void)unlink(SPARE(task));
    if (rv == 0 && restores_cluster(task) && m.timeline[0] != '\0') branch_archive(task, &m);
    if (rv != 0) unblock_if_untouched(task);
    if (rv == 0 || !tree_exists(OLD(task))) return rv;
    bool comes_back = tree_exists(WHOLE(task)) &&
                      file_write_atomic(FAILED(task), e->text, strlen(e->text), 0600, NULL) == 0;
    if (comes_back) return give_up(task, e);
    return task_refuse(task, e, "%s; the old data is in %s", PATH("%.160s", e->text), OLD(task));
}

/* After a job that failed behind its swap, this job's old data was only that copy. */
static void say_earlier_data(struct task *task)
{
    glob_t all = {0};
    (void)glob(PATH("%s/old-*", task->site->work), 0, NULL, &all);
    for (size_t i = 0; i < all.gl_pathc; i++) {
        if (text_equal(all.gl_pathv[i], OLD(task))) continue;
        task_say(task, "%s; earlier data is in %s", PATH("%s", task->result->text), all.gl_pathv[i]);
        break;
    }
    globfree(&all);
}

int task_clean(struct task *task, struct err *e)
{
    const struct site *site = task->site;
    bool keeps_all = (task->order->flags & JOB_KEEPS_ALL) != 0;
    if (keeps_all) (void)rmdir(OLD(task)); /* If it is empty. Logs outside of it stay even then. */
    bool has_old = keeps_all ? tree_exists(OLD(task)) : gauges_has_data(OLD(task));
    bool keeps = (task->order->flags & JOB_KEEPS_OLD) != 0 && has_old;
    /* S5: after the loss of its data volume, its logs on another one may be all that has its last commits. */
    struct path logs;
    bool keeps_logs = (task->order->flags & JOB_KEEPS_OLD) != 0 && layout_find_logs(site, OLD_LOGS(task), &logs);
    int rv = keeps || keeps_all ? 0 : keeps_logs ? tree_remove(OLD(task), e) : remove_old(task, e);
    if (rv == 0) rv = tree_remove(PATH("%s/manifest", site->work), e);
    if (rv == 0) rv = tree_remove(MOVED(task), e);
    if (rv == 0) rv = tree_remove(WHOLE(task), e);
    (void)rmdir(site->work); /* Unless it has old data. */
    if (keeps_all && keeps) task_say(task, "its old data stays in %s until you delete it", OLD(task));
    else if (restores_cluster(task)) task_say(task, "it has the restored data");
    else if (keeps)
        task_say(task, "its old data may have transactions of its own, or the copy was not compared in full: it stays "
                       "in %s until you delete it", OLD(task));
    else if (has_old) task_say(task, "it replicates, and its old data is deleted");
    else if (keeps_logs) task_say(task, "it replicates; its old logs stay in %s until you delete them", logs.text);
    else task_say(task, "it replicates");
    say_earlier_data(task);
    return rv;
}
