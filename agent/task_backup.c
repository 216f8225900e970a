/* Backups: BACKUP_DIR/NAME has the file manifest and the directory data, on which a mysqld can start. A backup gets its
 * name when it is complete. In a cluster with a store it is moved there instead. */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "agent/backups/keyring.h"
#include "agent/backups/stored.h"
#include "agent/copy.h"
#include "lib/base/text.h"

enum { POLL_US = 200000, END_POLLS_MAX = 150 };

struct watch {
    const struct task *task;
    const char *dir;
};

static void note_size(void *arg)
{
    const struct watch *w = arg;
    task_progress(w->task, tree_bytes(w->dir, true));
}

static int take_mariadb(const struct task *task, struct manifest *m, const char *dir, struct err *e)
{
    struct tool t = {0};
    copy_add_backup_tool(task->site, &t);
    tool_add(&t, "--target-dir=%s", dir);
    int rv = tool_start(&t, e);
    for (; rv == 0 && !subprocess_poll(&t.process); (void)usleep(POLL_US)) note_size(&(struct watch){task, dir});
    if (rv == 0) rv = tool_wait(&t, 0, e);
    if (rv == 0) rv = copy_prepare(task->site, dir, NULL, e);
    return rv != 0 ? rv : manifest_read_position(m, dir, e);
}

static int take_mysql(const struct task *task, struct manifest *m, const char *dir, struct err *e)
{
    char sql[2 * PATH_SIZE + 64];
    struct text t = TEXT_ON(sql);
    struct watch watch = {task, dir};
    text_add(&t, "CLONE LOCAL DATA DIRECTORY = ");
    text_add_sql(&t, dir);
    int rv = copy_install_clone(task->site, e);
    if (rv == 0) rv = local_run(&task->site->login, &(struct local_request){sql, 0, note_size, &watch}, e);
    /* A clone has the state of its end, and tells its GTIDs only to a server that starts on it. */
    return rv != 0 ? rv : manifest_read_executed(m, task->site, e);
}

int task_end_clone(const struct site *site, struct err *e)
{
    char find[FSM_TEXT_SIZE + 2 * FSM_NAME_SIZE], end[FSM_NAME_SIZE];
    if (site->is_mariadb) return 0;
    TEXT_FORMAT(find, "SELECT MIN(ID) AS id FROM information_schema.PROCESSLIST WHERE INFO LIKE "
                      "'CLONE LOCAL %%/.partial-%s-%s/data%%'", site->config->cluster, site->config->server);
    for (unsigned i = 0; i < END_POLLS_MAX; i++) {
        int rv = site_sql(site, find, e);
        if (rv != 0 || local_cell("id")[0] == '\0') return rv;
        TEXT_FORMAT(end, "KILL %s", local_cell("id"));
        (void)!site_sql(site, end, NULL); /* It may just have ended. */
        (void)usleep(POLL_US);
    }
    return err_set(e, -EBUSY, "the CLONE of an earlier backup does not end: see SHOW PROCESSLIST");
}

/* The name goes into a path. */
static int check_name(const struct task *task, struct err *e)
{
    const char *name = task->order->backup;
    if (name[0] != '\0' && name[0] != '.' && strchr(name, '/') == NULL) return 0;
    return task_refuse(task, e, "no such name of a backup");
}

static int check_losses(const struct task *task, struct err *e)
{
    struct losses losses;
    int rv = losses_find(task->site, false, &losses, e);
    return rv != 0 || losses.of_files[0] == '\0' ? rv : task_refuse(task, e, "%s", losses.of_files);
}

/* Copies the server's data into PARTIAL/data. */
static int take(const struct task *task, struct manifest *m, const char *partial, struct err *e)
{
    const struct site *site = task->site;
    const char *all = site->config->backup_dir, *data = PATH("%s/data", partial);
    int rv = tree_make(all, &site->owner, e);
    if (rv == 0) rv = task_end_clone(site, e);
    if (rv == 0) rv = tree_remove(partial, e);
    if (rv == 0) rv = manifest_of_server(m, site, e);
    if (rv == 0) rv = check_losses(task, e);
    if (rv == 0) rv = task_check_space(task, all, m->bytes, 0, e);
    if (rv == 0) rv = tree_make(partial, &site->owner, e);
    m->job = task->order->id;
    (void)TEXT_COPY(m->events_off, task->order->events_off);
    task->result->progress.total_bytes = m->bytes;
    if (rv == 0) rv = site->is_mariadb ? take_mariadb(task, m, data, e) : take_mysql(task, m, data, e);
    m->bytes = tree_bytes(data, false);
    return rv;
}

static int back_up_on_host(struct task *task, struct manifest *m, const char *partial, struct err *e)
{
    const char *done = PATH("%s/%s", task->site->config->backup_dir, task->order->backup);
    const char *data = PATH("%s/data", partial);
    task_say(task, "%s", done);
    if (manifest_read(m, PATH("%s/manifest", done), NULL) == 0 && m->job == task->order->id) return 0;
    if (tree_exists(done)) return task_refuse(task, e, "%s exists", done);
    int rv = take(task, m, partial, e);
    if (rv == 0) rv = tree_checksum(data, &m->checksum, e);
    if (rv == 0) rv = tree_sync(data, e);
    if (rv == 0) rv = manifest_write(m, PATH("%s/manifest", partial), e);
    if (rv == 0 && rename(partial, done) != 0) rv = err_errno(e, -errno, "cannot create %s", done);
    return rv != 0 ? rv : tree_sync(done, e);
}

static int back_up_to_store(struct task *task, struct manifest *m, const char *partial, struct err *e)
{
    static struct stored_upload upload;
    const struct host_order *order = task->order;
    const struct archive_backup *done;
    task_say(task, "%s in %s", order->backup, order->store);
    int rv = stored_open(&upload.archive, task->site, order->store, e);
    if (rv != 0) return rv;
    if (archive_find_backup(upload.archive, order->backup, &done, e) == 0) {
        if (done->job != order->id) rv = task_refuse(task, e, "the store has a backup %s already", order->backup);
    } else {
        rv = keyring_check_server(task, e);
        if (rv == 0) rv = stored_await_archive(task, &upload, e);
        if (rv == 0) rv = take(task, m, partial, e);
        if (rv == 0) rv = manifest_read_filters(m, task->site, e);
        if (rv == 0) rv = stored_put(task, &upload, m, PATH("%s/data", partial), e);
    }
    archive_close(upload.archive);
    return rv;
}

int task_backup(struct task *task, struct err *e)
{
    static struct manifest m;
    const struct agent_config *config = task->site->config;
    const char *partial = PATH("%s/.partial-%s-%s", config->backup_dir, config->cluster, config->server);
    bool has_store = task->order->store[0] != '\0';
    if (check_name(task, e) != 0) return e->code;
    int rv = has_store ? back_up_to_store(task, &m, partial, e) : back_up_on_host(task, &m, partial, e);
    (void)!tree_remove(partial, NULL);
    return rv;
}

/* --- restoring one --- */

static bool is_in_store(const struct task *task)
{
    const struct host_order *order = task->order;
    return order->store[0] != '\0' && !tree_exists(PATH("%s/%s", task->site->config->backup_dir, order->backup));
}

/* A store that does not answer is worth another try; a backup that is missing or damaged is not. */
static int close_store(const struct task *task, struct archive *a, int rv, struct err *e)
{
    archive_close(a);
    return rv == -ENOENT || rv == -EBADMSG ? task_refuse(task, e, "%s", PATH("%s", e->text)) : rv;
}

static int find_in_store(const struct task *task, struct manifest *m, struct text *warning, struct err *e)
{
    const struct archive_backup *backup = NULL;
    struct archive *a;
    int rv = stored_open(&a, task->site, task->order->store, e);
    if (rv == 0) rv = archive_find_backup(a, task->order->backup, &backup, e);
    /* The master cannot tell: on MariaDB it uses those GTIDs again. */
    if (rv == 0 && (task->order->flags & JOB_RESTORES_CLUSTER) == 0 && archive_has_left_backup(a, backup)) {
        rv = err_set(e, -EBADMSG, "%s has transactions that the cluster has since given up, in a restore or a "
                     "failover, or lacked when its archive began again: use another backup, or regent server rebuild",
                     backup->name);
    }
    if (rv == 0) rv = archive_check_backup(a, backup, e);
    if (rv == 0) rv = stored_read_manifest(backup, m, e);
    if (rv == 0 && warning != NULL && archive_is_suspect(backup)) {
        text_add(warning, "\n");
        archive_add_suspicion(backup, warning);
        text_mark_cut(warning);
    }
    return close_store(task, a, rv, e);
}

static int restore_from_store(struct task *task, const char *to, struct err *e)
{
    const struct archive_backup *backup = NULL;
    struct archive *a;
    int rv = stored_open(&a, task->site, task->order->store, e);
    if (rv == 0) rv = archive_find_backup(a, task->order->backup, &backup, e);
    if (rv == 0) rv = stored_fetch(task, a, backup, to, e);
    return close_store(task, a, rv, e);
}

int copy_find_backup(const struct task *task, struct manifest *m, struct text *warning, struct err *e)
{
    const struct agent_config *config = task->site->config;
    const char *dir = PATH("%s/%s", config->backup_dir, task->order->backup);
    struct err why = {0};
    if (check_name(task, e) != 0) return e->code;
    if (is_in_store(task)) return find_in_store(task, m, warning, e);
    if (!tree_exists(dir)) return task_refuse(task, e, "its host has no backup %s: copy it there", dir);
    if (manifest_read(m, PATH("%s/manifest", dir), &why) != 0) return task_refuse(task, e, "%s", why.text);
    if (text_equal(m->cluster, config->cluster)) return 0;
    return task_refuse(task, e, "%s is a backup of the cluster %s", dir, m->cluster);
}

#define DATA_OF(task) PATH("%s/%s/data", (task)->site->config->backup_dir, (task)->order->backup)

static int compare_checksum(const struct task *task, const struct manifest *m, const char *dir, struct err *e)
{
    uint64_t checksum = 0;
    int rv = tree_checksum(dir, &checksum, e);
    if (rv != 0 || checksum == m->checksum) return rv;
    return task_refuse(task, e, "%s has changed since the backup was taken: its checksum differs", DATA_OF(task));
}

int copy_check_backup(const struct task *task, const struct manifest *m, struct err *e)
{
    return is_in_store(task) ? 0 : compare_checksum(task, m, DATA_OF(task), e);
}

int copy_restore(struct task *task, const struct manifest *m, const char *to, struct err *e)
{
    if (is_in_store(task)) return restore_from_store(task, to, e);
    int rv = tree_copy(DATA_OF(task), to, &task->site->owner, e);
    return rv != 0 ? rv : compare_checksum(task, m, to, e);
}
