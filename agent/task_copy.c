/* COPY: fills WORK/new, from a donor or from a backup. WORK/manifest says that it is complete. The server is not
 * touched. See copy.h. */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "agent/backups/replay.h"
#include "agent/confined.h"
#include "agent/copy.h"
#include "agent/layout.h"
#include "agent/restore.h"
#include "agent/role.h"
#include "lib/base/text.h"
#include "lib/clock.h"
#include "lib/net/address.h"

enum { DIAL_MS = 3000, DIALING_MS = 10000, REDIAL_US = 50000 };

/* The donor gets its order at the same time, and may not listen yet. */
static int dial(const struct task *task, struct line *line, struct err *e)
{
    struct mono deadline = mono_add_ms(clock_mono(), DIALING_MS);
    char host[FSM_ADDRESS_SIZE];
    uint16_t port;
    if (address_split(task->order->peer_address, host, sizeof host, &port) != 0)
        return task_refuse(task, e, "no donor");
    const char *address = PATH(strchr(host, ':') != NULL ? "[%s]:%u" : "%s:%u", host, task->order->peer_port);
    while (line_dial(line, task->tls, address, FRAME_COPY, e) != 0) {
        if (!mono_before(clock_mono(), deadline)) {
            return err_wrap(e, e->code, "the agent of %s cannot be reached (its copy.listen, a firewall)",
                            task->order->peer);
        }
        (void)usleep(REDIAL_US);
    }
    line->patience_ms = COPY_SILENT_MS;
    if (copy_is_peer(task, line)) return 0;
    return err_set(e, -EACCES, "%s is the agent %s, not that of %s", address, line->peer.name, task->order->peer);
}

/* Returns its size, or negative errno. */
static int get_offer(const struct task *task, struct line *line, uint16_t flags, char body[MANIFEST_SIZE],
                     struct err *e)
{
    struct frame_header h = {.body_size = MANIFEST_SIZE};
    int rv = dial(task, line, e);
    if (rv != 0) return rv;
    rv = line_send(line, &(struct frame_header){.type = COPY_ASK, .flags = flags, .request = task->order->id}, NULL, e);
    if (rv == 0) rv = line_receive(line, COPY_SILENT_MS, &h, body, e);
    if (rv != 0) return err_wrap(e, rv, "the donor %s was lost", task->order->peer);
    if (h.type == COPY_ERROR) return err_set(e, -EIO, "on %s: %.*s", task->order->peer, (int)h.body_size, body);
    return (int)h.body_size;
}

static int ask_donor(const struct task *task, struct line *line, struct manifest *m, struct losses *losses,
                     struct err *e)
{
    static char body[MANIFEST_SIZE];
    for (bool is_dump = (task->order->flags & JOB_BY_DUMP) != 0;; is_dump = true) {
        int size = get_offer(task, line, is_dump ? 0 : COPY_FLAG_NO_DUMP, body, e);
        int rv = size < 0 ? size : manifest_parse_offer(m, losses, body, (size_t)size, e);
        if (rv != 0 || is_dump || manifest_fits(m, task->site)) return rv;
        line_close(line); /* Its version needs a dump after all. */
    }
}

static int check_tool(const struct task *task, const char *name, struct err *e)
{
    struct tool t = {0};
    site_add_program(task->site, &t, name);
    tool_add(&t, "--version");
    if (tool_run(&t, 10, e) != -ENOEXEC) return 0;
    return task_refuse(task, e, "%s is not installed on its host: install it, also on the donor", name);
}

static int check_method(const struct task *task, const struct manifest *m, const struct losses *losses, struct err *e)
{
    const char *lost = m->is_dump ? losses->of_dump : losses->of_files;
    if (m->is_dump && (task->order->flags & JOB_BY_OPERATOR) == 0) {
        return task_refuse(task, e, "the data is of version %s, and Regent makes a dump only on command: regent server "
                                    "rebuild", m->version);
    }
    return lost[0] != '\0' ? task_refuse(task, e, "%s", lost) : 0;
}

static int check_version(const struct task *task, const struct manifest *m, struct err *e)
{
    const struct site *site = task->site;
    bool may_dump = task->order->backup[0] == '\0';
    if (may_dump ? host_release(m->version) / 100 <= site->release / 100 : manifest_can_be_restored(m, site)) return 0;
    return task_refuse(task, e, "the data is of version %s, and this host has %s: install that version", m->version,
                       site->version);
}

static int prepare_host(struct task *task, struct err *e)
{
    struct site *site = task->site;
    if (layout_has_problem(site, task->order->store, e)) return task_refuse(task, e, "%s", PATH("%s", e->text));
    int rv = task_check_aside(task, e);
    if (rv == 0) rv = tree_make(site->datadir, &site->owner, e);
    if (rv == 0) rv = tree_make(site->work, &site->owner, e);
    if (rv == 0) confined_label(site, site->work);
    if (rv == 0) rv = tree_remove(PATH("%s/manifest", site->work), e);
    if (rv == 0) rv = tree_remove(PATH("%s/new", site->work), e);
    /* The agent may still be removing the copy of the last try, whose room this one needs. */
    if (rv == 0) (void)!tree_remove(PATH("%s/new.gone", site->work), NULL);
    if (rv == 0 && role_has_problem(site, false, e)) rv = task_refuse(task, e, "%s", PATH("%s", e->text));
    return rv;
}

/* Gets the manifest, and checks all that can be checked before the first byte. */
static int begin(struct task *task, struct line *line, struct manifest *m, uint64_t freed_bytes, struct err *e)
{
    struct site *site = task->site;
    bool is_restore = task->order->backup[0] != '\0';
    struct losses losses = {0};
    int rv = prepare_host(task, e);
    if (rv == 0) rv = is_restore ? copy_find_backup(task, m, NULL, e) : ask_donor(task, line, m, &losses, e);
    if (rv == 0) rv = check_version(task, m, e);
    /* After a discard it is too late: task_foresee() has asked. */
    bool is_discarded = (task->order->flags & JOB_DISCARDS) != 0 && task->order->step != JOB_STEP_RUN;
    if (rv == 0 && is_restore && !is_discarded) rv = restore_check(task, m, e);
    if (rv != 0) return rv;
    m->job = task->order->id;
    m->is_dump = !is_restore && ((task->order->flags & JOB_BY_DUMP) != 0 || !manifest_fits(m, site));
    if (check_method(task, m, &losses, e) != 0) return e->code;
    if (site->is_mariadb && !is_restore) rv = check_tool(task, m->is_dump ? "mariadb-install-db" : "mariadb-backup", e);
    return rv != 0 ? rv : task_check_space(task, site->work, m->bytes, freed_bytes, e);
}

int task_foresee(struct task *task, struct err *e)
{
    static struct manifest m;
    struct line line;
    line_init(&line, DIAL_MS);
    int rv = begin(task, &line, &m, 1 + task_discardable_bytes(task), e);
    line_close(&line);
    if (rv == 0) rv = task_try_keep(task, e);
    return rv == 0 && task->order->backup[0] != '\0' ? copy_check_backup(task, &m, e) : rv;
}

int task_try_restore(struct task *task, struct err *e)
{
    static struct manifest m;
    struct site *site = task->site;
    int rv = site_read(site, site->config, e);
    if (rv != 0) return rv;
    bool is_from_store = (task->order->flags & JOB_FROM_STORE) != 0;
    bool is_beside = is_from_store && (task->order->flags & JOB_RESTORES_CLUSTER) == 0;
    bool has_role = task->order->flavour != fsm_flavour_none; /* Else its option file comes with its first job. */
    const char *store = task->order->store;
    if (!is_beside && (layout_has_problem(site, store, e) || (has_role && role_has_problem(site, false, e)))) {
        return task_refuse(task, e, "%s", PATH("%s", e->text));
    }
    if (is_from_store) return replay_try(task, e);
    uint64_t freed_bytes = (task->order->flags & JOB_DISCARDS) != 0 ? 1 + task_discardable_bytes(task) : 0;
    struct text warning = TEXT_ON(task->result->text);
    rv = copy_find_backup(task, &m, &warning, e);
    if (rv == 0) rv = check_version(task, &m, e);
    if (rv == 0) rv = restore_check(task, &m, e);
    if (rv == 0 && tree_exists(site->datadir)) rv = task_check_space(task, site->datadir, m.bytes, freed_bytes, e);
    if ((task->order->flags & JOB_RESTORES_CLUSTER) != 0) return rv; /* It need not catch up. */
    if (rv != 0 || restore_can_check(task, &m)) return rv;
    return err_set(e, -ENODATA, "its manifest has no GTIDs, so that shows only when the server starts on it");
}

static int receive_files(struct task *task, struct line *line, struct manifest *m, const char *to, struct err *e)
{
    const struct site *site = task->site;
    struct tool t = {.owner = &site->owner};
    site_add_program(site, &t, "mbstream");
    tool_add(&t, "--extract");
    tool_add(&t, "--directory=%s", to);
    int rv = tree_make(to, &site->owner, e), fd = rv == 0 ? tool_start_piped(&t, true, e) : rv;
    if (fd < 0) return fd;
    rv = copy_receive(task, line, COPY_SEND_FILES, fd, e);
    close(fd);
    if (rv == 0 || rv == -EPIPE) rv = tool_wait(&t, 0, e) != 0 ? -EIO : rv;
    if (rv == -EPIPE) { /* Its exit code is 0 then. */
        rv = err_set(e, -EIO, "mbstream has stopped early, as it does for a hidden directory without files: remove "
                              "those from the data directory of %s", task->order->peer);
    }
    tool_kill(&t);
    if (rv == 0) task_end_phase(task, "transfer");
    if (rv == 0) rv = copy_prepare(site, to, &site->owner, e);
    if (rv == 0) task_end_phase(task, "prepare");
    return rv != 0 ? rv : manifest_read_position(m, to, e);
}

static int receive_and_sync(struct task *task, struct line *line, struct manifest *m, const char *to, struct err *e)
{
    struct tree_syncer syncer;
    if (tree_begin_syncing(&syncer, task->site->work, e) != 0) return e->code;
    int rv = receive_files(task, line, m, to, e), synced = tree_end_syncing(&syncer, rv == 0 ? e : NULL);
    return rv != 0 ? rv : synced;
}

static int fill(struct task *task, struct line *line, struct manifest *m, const char *to, struct err *e)
{
    if (task->order->backup[0] != '\0') {
        int rv = copy_restore(task, m, to, e);
        if (rv == 0) task_end_phase(task, "fetch");
        return rv != 0 ? rv : restore_check_again(task, m, e);
    }
    if (m->is_dump) return copy_dump(task, line, m, to, e);
    if (task->site->is_mariadb) return receive_and_sync(task, line, m, to, e);
    line_close(line);
    return copy_clone(task, m, to, e);
}

static int copy(struct task *task, struct manifest *m, const char *to, struct err *e)
{
    struct line line;
    line_init(&line, DIAL_MS);
    int rv = begin(task, &line, m, 0, e);
    if (rv == 0) task_end_phase(task, "check");
    task->result->progress.total_bytes = m->bytes;
    if (rv == 0) rv = fill(task, &line, m, to, e);
    line_close(&line);
    return rv;
}

static int replay(struct task *task, struct manifest *m, const char *to, struct err *e)
{
    static struct replay r;
    int rv = prepare_host(task, e);
    if (rv == 0) rv = replay_copy(task, &r, to, e);
    *m = r.manifest;
    m->job = task->order->id;
    return rv;
}

int task_copy(struct task *task, struct err *e)
{
    static struct manifest m;
    const char *to = PATH("%s/new", task->site->work), *manifest = PATH("%s/manifest", task->site->work);
    struct text cause = TEXT_ON(task->result->text); /* For the event: the next step takes the relay log away. */
    local_add_missing_row(&task->site->login, site_has_new_words(task->site), &cause);
    if (manifest_read(&m, manifest, NULL) == 0 && m.job == task->order->id) return 0;
    int rv = (task->order->flags & JOB_FROM_STORE) != 0 ? replay(task, &m, to, e) : copy(task, &m, to, e);
    if (rv == 0) rv = tree_remove(PATH("%s/.regent", to), e); /* The donor's. */
    if (rv == 0) rv = tree_sync(to, e);
    if (rv == 0) task_end_phase(task, "sync");
    return rv != 0 ? rv : manifest_write(&m, manifest, e);
}
