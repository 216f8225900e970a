/* A data directory from the store: replay.h. */
#include "agent/backups/replay.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "agent/backups/keyring.h"
#include "agent/backups/relay.h"
#include "agent/backups/stored.h"
#include "agent/confined.h"
#include "agent/events.h"
#include "archive/target.h"
#include "lib/clock.h"
#include "mysql/cascades.h"

enum {
    LAG_MS = 8000, /* So long the archive may take to reach a target that has only just passed. */
    POLL_US = 500000,
    RECENT_MS = 600000, /* An archive that ends later may still be written, with lag or by another clock. */
    WATCH_MS = 6000,    /* Its writer has then had three rounds. */
};

struct run {
    struct task *task;
    struct replay *result;
    struct archive *archive;
    struct archive_route route;
    struct excerpt excerpt;
    struct err damage; /* Of a preferred backup, which was passed over. */
    struct wall damaged_time, backup_time; /* Of that one, and of the one that is used. */
    uint64_t unknown_events_n;
    bool has_memory_tables, has_prepared, has_uncloned;
    bool is_dry;       /* Then a warning gets a second line, which the leader labels. */
};

static enum fsm_flavour flavour_of(const struct run *x)
{
    return x->task->site->is_mariadb ? FLAVOUR_MARIADB : FLAVOUR_MYSQL;
}

static int begin_excerpt(struct run *x, const char *start, struct err *e)
{
    if (excerpt_begin(&x->excerpt, flavour_of(x), start, &x->task->order->restore_to)) return 0;
    return err_set(e, -ERANGE, "the position of the backup %s cannot be read", x->result->backup);
}

/* --- before the first byte --- */

static int resolve(struct run *x, struct archive_rank after, struct err *e)
{
    const struct fsm_target *to = &x->task->order->restore_to;
    const struct archive_target target = {.time = to->time, .before_gtid = to->before_gtid, .after = after,
                                          .takes_failed = x->task->order->kind == JOB_PROVE};
    struct mono deadline = mono_add_ms(clock_mono(), LAG_MS);
    bool is_future = (to->time.us - clock_wall().us) / 1000 > LAG_MS;
    for (;;) {
        int rv = archive_resolve(x->archive, &target, &x->route, e);
        if (rv != -EAGAIN) return rv;
        if (is_future) (void)err_wrap(e, rv, "--to-time is in the future (a time without a zone is in UTC)");
        if (is_future || !mono_before(clock_mono(), deadline)) return e->code = -ERANGE;
        (void)usleep(POLL_US);
        if (archive_refresh(x->archive, e) != 0) return e->code;
    }
}

/* A restore begins the archive's newest timeline. One that rehearses a total loss on spare hosts would so take the
 * archive from the real cluster, and in time delete its backups. */
static int check_store_is_free(struct run *x, struct err *e)
{
    static struct archive_point end;
    struct mono deadline = mono_add_ms(clock_mono(), WATCH_MS);
    struct err ignored; /* resolve() names what is wrong with the store. */
    if (archive_find_end(x->archive, &end, &ignored) != 0 || end.history_id == x->task->order->history_id) return 0;
    struct wall first = end.until;
    while ((clock_wall().us - first.us) / 1000 < RECENT_MS && mono_before(clock_mono(), deadline)) {
        (void)usleep(POLL_US);
        if (archive_refresh(x->archive, e) != 0 || archive_find_end(x->archive, &end, e) != 0) return e->code;
        if (end.until.us == first.us) continue;
        return task_refuse(x->task, e, "another cluster of this name still writes to the store, and would lose its "
                                       "archive: restore from a copy of the store");
    }
    return 0;
}

static int check_gtid_is_met(const struct run *x, struct err *e)
{
    const char *gtid = x->task->order->restore_to.before_gtid;
    if (gtid[0] == '\0' || x->excerpt.is_stopped) return 0;
    return err_set(e, -ERANGE, "the archive has no transaction %s after the backup %s: see regent binlog find", gtid,
                   x->result->backup);
}

/* The route knows only the number of a GTID of MariaDB, and another server may have written that. */
static int find_gtid(struct run *x, struct err *e)
{
    const struct archive_span last = {x->route.span.last.segment, x->route.span.last};
    if (x->task->order->restore_to.before_gtid[0] == '\0') return 0;
    int rv = begin_excerpt(x, "", e);
    if (rv == 0) rv = relay_write(&(struct relay){.excerpt = &x->excerpt}, x->archive, &last, e);
    return rv != 0 ? rv : check_gtid_is_met(x, e);
}

static int check_space(const struct run *x, struct err *e)
{
    const struct site *site = x->task->site;
    struct path disk;
    (void)path_fill(&disk, "%s", site->work);
    if (!tree_exists(disk.text)) strrchr(disk.text, '/')[1] = '\0';
    return task_check_space(x->task, disk.text, x->route.backup->bytes + x->route.log_bytes, 0, e);
}

static struct archive_rank rank_of(const struct archive_backup *backup)
{
    return (struct archive_rank){backup->time, archive_is_suspect(backup)};
}

static int find_backup(struct run *x, struct archive_rank after, struct err *e)
{
    int rv = resolve(x, after, e);
    if (rv != 0) return rv;
    (void)TEXT_COPY(x->result->backup, x->route.backup->name);
    x->backup_time = x->route.backup->time;
    return stored_read_manifest(x->route.backup, &x->result->manifest, e);
}

/* During an upgrade, or after one that was given up, the newest backups may be too new for this host. After one, the
 * only backup that is new enough may be suspect. */
static int find_fitting_version(struct run *x, struct err *e)
{
    const struct site *site = x->task->site;
    const struct manifest *m = &x->result->manifest;
    char refusal[2 * FSM_TEXT_SIZE];
    TEXT_FORMAT(refusal, "the backup %s is of version %s, on which the %s of this host cannot start: use a host with "
                         "that version", x->result->backup, m->version, site->version);
    while (!manifest_can_be_restored(m, site)) {
        int rv = x->task->order->kind != JOB_PROVE ? find_backup(x, rank_of(x->route.backup), e) : -ERANGE;
        if (rv != 0) return rv == -ERANGE ? task_refuse(x->task, e, "%s", refusal) : rv;
    }
    return 0;
}

static int choose(struct run *x, struct archive_rank after, struct err *e)
{
    int rv = find_backup(x, after, e);
    if (rv == 0) rv = find_fitting_version(x, e);
    if (rv == 0) rv = find_gtid(x, e);
    return rv != 0 ? rv : check_space(x, e);
}

/* --- the backup --- */

static void note_damage(struct run *x, const struct err *e)
{
    x->damage = *e;
    x->damaged_time = x->backup_time;
}

/* Another backup leads to the same data. Only a proof is about one backup. 'data': NULL in a dry run. */
static int fetch(struct run *x, const char *data, struct err *e)
{
    struct err unreadable = {0};
    bool was_final = x->task->result->is_final;
    for (;;) {
        int rv = data != NULL ? stored_fetch(x->task, x->archive, x->route.backup, data, e)
                              : archive_check_backup(x->archive, x->route.backup, e);
        bool is_damaged = rv == -EBADMSG || rv == -EIO; /* A bad sector, or any damage on an encrypted remote. */
        if (!is_damaged || x->task->order->kind == JOB_PROVE) return rv;
        if (x->damage.code == 0) note_damage(x, e);
        if (rv == -EIO) unreadable = *e;
        if (data != NULL && tree_remove(data, e) != 0) return e->code;
        if (choose(x, rank_of(x->route.backup), e) != 0) break;
    }
    /* The store may only have been out of reach, so the job can be tried again. */
    if (unreadable.code != 0) x->task->result->is_final = was_final;
    *e = unreadable.code != 0 ? unreadable : x->damage;
    return e->code;
}

/* --- rolling forward --- */

/* Into local_cell("position"). */
static int read_position(const struct scratch *s, struct err *e)
{
    return scratch_sql(s, s->site->is_mariadb ? "SELECT @@global.gtid_slave_pos AS position"
                                              : "SELECT REPLACE(@@global.gtid_executed, '\\n', '') AS position", e);
}

static int start(struct run *x, struct err *e)
{
    static char sql[MANIFEST_POSITION_SIZE + 64];
    struct scratch *s = &x->result->scratch;
    TEXT_FORMAT(sql, "SET GLOBAL gtid_slave_pos = '%s'", s->m->position);
    int rv = scratch_start_restored(s, e);
    if (rv == 0) rv = keyring_check_restored(x->task, s, e);
    if (rv == 0) rv = relay_reset(s, e);
    if (rv == 0) rv = relay_allow_for_memory_tables(s, &x->has_memory_tables, e);
    if (rv == 0) rv = scratch_sql(s, s->site->is_mariadb ? sql : CASCADES_LOAD_SQL, e);
    if (rv == 0) rv = read_position(s, e);
    return rv != 0 ? rv : begin_excerpt(x, local_cell("position"), e);
}

static int check_excerpt(struct run *x, struct err *e)
{
    if (x->excerpt.is_stopped || excerpt_has(&x->excerpt, x->route.end)) return check_gtid_is_met(x, e);
    return err_set(e, -EBADMSG, "the segments of %s lack transactions that their positions name",
                   x->route.span.last.timeline);
}

/* The server must have executed exactly the chosen transactions. */
static int take_position(struct run *x, struct err *e)
{
    struct manifest *m = &x->result->manifest;
    bool is_mariadb = x->task->site->is_mariadb;
    char *wanted = is_mariadb ? m->position : m->gtid_executed;
    if (!excerpt_print(&x->excerpt, wanted, is_mariadb ? sizeof(m->position) : sizeof(m->gtid_executed))) {
        return err_set(e, -ERANGE, "the GTID position of the target is too long");
    }
    if (read_position(&x->result->scratch, e) != 0) return e->code;
    const char *found = local_cell("position");
    if (position_contains(flavour_of(x), found, wanted) && position_contains(flavour_of(x), wanted, found)) return 0;
    return err_set(e, -ENOTRECOVERABLE, "the restored data ends at %s instead of %s", POSITION_PAIR(found, wanted));
}

/* What the operator has to see to once the cluster runs on this data. */
static int find_leftovers(struct run *x, struct err *e)
{
    const struct scratch *s = &x->result->scratch;
    if (scratch_sql(s, "XA RECOVER", e) != 0) return e->code;
    x->has_prepared = local_cell("formatID")[0] != '\0';
    if (!s->site->is_mariadb) {
        if (scratch_sql(s, PATH("%s LIMIT 1", losses_not_innodb), e) != 0) return e->code;
        x->has_uncloned = local_cell("TABLE_NAME")[0] != '\0';
    }
    return copied_events_count_unknown(s, x->task->order, &x->unknown_events_n, e);
}

static int roll_forward(struct run *x, struct err *e)
{
    struct relay relay = {.scratch = &x->result->scratch, .excerpt = &x->excerpt};
    int rv = start(x, e);
    if (rv == 0) task_end_phase(x->task, "start");
    if (rv == 0) rv = relay_write(&relay, x->archive, &x->route.span, e);
    if (rv == 0) rv = check_excerpt(x, e);
    if (rv == 0) task_end_phase(x->task, "relay");
    if (rv == 0) rv = relay_apply(&relay, x->task, e);
    if (rv == 0) task_end_phase(x->task, "apply");
    if (rv == -ENOTRECOVERABLE) return err_wrap(e, rv, "an archived transaction fails on %s", x->result->backup);
    if (rv == 0 && (x->task->order->flags & JOB_RESTORES_CLUSTER) != 0) rv = find_leftovers(x, e);
    return rv != 0 ? rv : take_position(x, e);
}

/* --- the whole --- */

static void say_outcome(const struct run *x)
{
    const char *gtid = x->task->order->restore_to.before_gtid;
    struct text t = TEXT_ON(x->task->result->text);
    char time[32];
    clock_print(gtid[0] != '\0' ? x->excerpt.stop_time : x->route.until, time);
    text_addf(&t, "the data is as of %.19sZ", time);
    if (gtid[0] != '\0') text_addf(&t, ", just before %s", gtid);
    text_addf(&t, ", from the backup %s", x->result->backup);
    /* They may have been changed since, and the archive does not show that. */
    if (x->result->manifest.filters[0] != '\0') text_add(&t, ", without what the backup's filters leave out");
    const char *which = x->damaged_time.us < x->backup_time.us ? "an older" : "a newer";
    if (x->damage.code != 0) text_addf(&t, " (%s one was skipped: %s)", which, x->damage.text);
    if (x->route.warning[0] != '\0') text_addf(&t, "%s%s", x->is_dry ? "\n" : "; ", x->route.warning);
    if (x->unknown_events_n > 0) text_add(&t, "; events of unknown state are off: see SHOW EVENTS");
    if (x->has_prepared) text_add(&t, "; transactions are prepared: see XA RECOVER");
    if (x->has_uncloned) text_add(&t, "; the rebuilds need all tables in InnoDB");
    if (x->has_memory_tables) text_add(&t, "; MEMORY tables have lost their rows");
    text_mark_cut(&t);
}

static int begin(struct run *x, struct task *task, struct replay *result, struct err *e)
{
    memset(x, 0, sizeof(*x));
    x->task = task;
    x->result = result;
    result->backup[0] = '\0';
    result->faults = (struct archive_faults){0};
    int rv = stored_open(&x->archive, task->site, task->order->store, e);
    if (rv == 0 && (task->order->flags & JOB_RESTORES_CLUSTER) != 0) rv = check_store_is_free(x, e);
    return rv != 0 ? rv : choose(x, (struct archive_rank){0}, e);
}

static int end(struct run *x, int rv)
{
    if (rv == 0) say_outcome(x);
    x->task->result->is_final |= rv == -ERANGE || rv == -EBADMSG || rv == -ENOTRECOVERABLE;
    archive_close(x->archive);
    return rv;
}

int replay_try(struct task *task, struct err *e)
{
    static struct run x;
    static struct replay r;
    int rv = begin(&x, task, &r, e);
    x.is_dry = true;
    return end(&x, rv != 0 ? rv : fetch(&x, NULL, e));
}

static int remove_all(struct scratch *s, struct err *e)
{
    scratch_remove(s);
    return tree_remove(s->data.text, e);
}

static int make_data(struct run *x, struct err *e)
{
    const struct scratch *s = &x->result->scratch;
    int rv = tree_make(s->site->work, &s->site->owner, e);
    if (rv == 0) confined_label(s->site, s->site->work);
    if (rv == 0) rv = tree_make(s->dir.text, &s->site->owner, e);
    if (rv == 0) rv = fetch(x, s->data.text, e);
    x->result->faults.in_backup = rv == -EBADMSG;
    if (rv != 0) return rv;
    task_end_phase(x->task, "fetch");
    rv = roll_forward(x, e);
    bool is_unfit = rv == -ENOTRECOVERABLE; /* A transaction fails on it. */
    x->result->faults = (struct archive_faults){.in_backup = is_unfit, .in_log = rv == -EBADMSG, .in_rows = is_unfit};
    return rv;
}

/* The failure in 'e' may be that of one backup: a temporary table was open during it, or its server had other rows.
 * Only one more is tried, because the fault may as well be in the log, and each try takes longer. */
static int try_other_backup(struct run *x, struct err *e)
{
    note_damage(x, e);
    int rv = remove_all(&x->result->scratch, e);
    if (rv == 0) rv = choose(x, rank_of(x->route.backup), e);
    if (rv == 0) rv = make_data(x, e);
    if (rv == 0) return 0;
    *e = x->damage;
    return e->code;
}

int replay_run(struct task *task, struct replay *r, const char *dir, const char *data, struct err *e)
{
    static struct run x;
    scratch_init(&r->scratch, task->site, &r->manifest, dir, data);
    if (remove_all(&r->scratch, e) != 0) return e->code;
    int rv = begin(&x, task, r, e);
    if (rv == 0) rv = make_data(&x, e);
    if (rv == -ENOTRECOVERABLE && task->order->kind != JOB_PROVE) rv = try_other_backup(&x, e);
    if (rv != 0) (void)!remove_all(&r->scratch, NULL);
    (void)TEXT_COPY(r->manifest.timeline, x.route.span.last.timeline);
    return end(&x, rv);
}

int replay_copy(struct task *task, struct replay *r, const char *data, struct err *e)
{
    int rv = replay_run(task, r, PATH("%s/scratch", task->site->work), data, e);
    if (rv == 0) rv = scratch_stop(&r->scratch, e);
    if (rv == 0) task_end_phase(task, "stop");
    scratch_remove(&r->scratch);
    return rv;
}
