/* What donor, receiver and backups share: copy.h. */
#include "agent/copy.h"

#include <errno.h>
#include <unistd.h>

#include "lib/base/text.h"
#include "lib/clock.h"
#include "lib/file.h"

bool copy_is_peer(const struct task *task, const struct line *line)
{
    const struct host_order *o = task->order;
    const char *cluster = o->peer_site[0] != '\0' ? o->peer_site : task->site->config->cluster;
    return host_is_named(line->peer.name, cluster, o->peer);
}

void copy_keep_limit(const struct task *task, uint64_t bytes)
{
    uint64_t limit = config_agent_limit(task->site->config);
    int64_t early_ms = limit >= 1000 ? (int64_t)(bytes / (limit / 1000)) - mono_since_ms(clock_mono(), task->began) : 0;
    if (early_ms > 0) (void)usleep((useconds_t)early_ms * 1000);
}

int copy_receive(struct task *task, struct line *line, enum copy_frame ask, int fd, struct err *e)
{
    static char body[COPY_DATA_BYTES];
    uint64_t bytes = 0;
    int rv = line_send(line, &(struct frame_header){.type = (uint16_t)ask}, NULL, e);
    task->began = clock_mono();
    while (rv == 0) {
        struct frame_header h = {.body_size = sizeof body};
        rv = line_receive(line, COPY_SILENT_MS, &h, body, e);
        if (rv != 0) break;
        if (h.type == COPY_ERROR) return err_set(e, -EIO, "on %s: %.*s", task->order->peer, (int)h.body_size, body);
        if (h.request != bytes || (h.type != COPY_DATA && h.type != COPY_END)) {
            return err_set(e, -EPROTO, "the stream of %s has a gap", task->order->peer);
        }
        if (h.type == COPY_END) return 0;
        int cause = file_write_all(fd, body, h.body_size);
        if (cause != 0) return err_errno(e, cause, "writing the copy");
        bytes += h.body_size;
        task_progress(task, bytes);
        copy_keep_limit(task, bytes);
    }
    return err_wrap(e, rv == -EPIPE ? -ECONNRESET : rv, "the donor %s was lost", task->order->peer);
}

void copy_add_backup_tool(const struct site *site, struct tool *t)
{
    site_add_program(site, t, "mariadb-backup");
    /* An option file may tell it to leave tables out. It asks the server where the files are. */
    tool_add(t, "--no-defaults");
    tool_add(t, "--backup");
    tool_add(t, "--datadir=%s", site->datadir);
    site_add_login(site, &site->login, t);
}

int copy_prepare(const struct site *site, const char *dir, const struct owner *owner, struct err *e)
{
    struct tool t = {.owner = owner};
    site_add_program(site, &t, "mariadb-backup");
    tool_add(&t, "--prepare");
    tool_add(&t, "--use-memory=256M");
    tool_add(&t, "--target-dir=%s", dir);
    return tool_run(&t, 0, e);
}

int copy_install_clone(const struct site *site, struct err *e)
{
    int rv = site_sql(site, "SELECT COUNT(*) AS n, @@super_read_only AS closed FROM information_schema.PLUGINS WHERE "
                            "PLUGIN_NAME = 'clone'", e);
    bool has = !text_equal(local_cell("n"), "0"), is_closed = text_equal(local_cell("closed"), "1");
    if (rv != 0 || has) return rv;
    /* read_only stays on meanwhile. */
    rv = site_sql(site, is_closed ? "SET sql_log_bin = 0; SET GLOBAL super_read_only = 0; INSTALL PLUGIN clone SONAME "
                                    "'mysql_clone.so'"
                                  : "SET sql_log_bin = 0; INSTALL PLUGIN clone SONAME 'mysql_clone.so'", e);
    /* Not if the server was promoted in this moment: that would close it. */
    if (is_closed) (void)!site_sql(site, "SET GLOBAL super_read_only = @@global.read_only", NULL);
    return rv == 0 ? 0 : err_wrap(e, rv, "the clone plugin was not installed");
}
