/* DONATE: serves one receiver, until the leader ends the job. The port is open only meanwhile. See copy.h. */
#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "agent/copy.h"
#include "lib/clock.h"
#include "lib/file.h"
#include "lib/log.h"
#include "model/words.h"

enum { HANDSHAKE_MS = 3000, QUIET_MS = 1000, STALLED_MS = 600000 };

/* A dump opens each table. The first opening of a MEMORY table after a start is logged, which on a replica is an errant
 * transaction. MariaDB can leave that out; MySQL logs it whatever the session says. */
static const char open_memory_tables[] =
    "SET sql_log_bin = 0, sql_mode = ''; BEGIN NOT ATOMIC FOR t IN (SELECT REPLACE(TABLE_SCHEMA, '`', '``') AS db,"
    " REPLACE(TABLE_NAME, '`', '``') AS name FROM information_schema.TABLES WHERE " WORDS_IS_READ_ONLY " AND"
    " ENGINE = 'MEMORY' AND TABLE_SCHEMA <> 'information_schema') DO"
    " EXECUTE IMMEDIATE CONCAT('DO (SELECT 1 FROM `', t.db, '`.`', t.name, '` LIMIT 1)'); END FOR; END";

static int add_dump_tool(const struct site *site, struct tool *t, struct err *e)
{
    static const char *const both[] = {"--all-databases", "--routines", "--events", "--hex-blob",
                                       "--max-allowed-packet=1G"};
    static const char *const mariadb[] = {"--master-data=1", "--gtid", "--dump-history", "--ignore-database=sys",
                                          "--ignore-database=#mysql50#lost+found"};
    bool needs_lock = false;
    int rv = losses_dump_needs_lock(site, &needs_lock, e);
    if (rv == 0 && site->is_mariadb) rv = site_sql(site, open_memory_tables, e);
    site_add_program(site, t, site->is_mariadb ? "mariadb-dump" : "mysqldump");
    tool_add(t, "--no-defaults");
    site_add_login(site, &site->login, t);
    tool_add(t, needs_lock ? "--lock-all-tables" : "--single-transaction");
    for (unsigned i = 0; i < ARRAY_LEN(both); i++) tool_add(t, "%s", both[i]);
    for (unsigned i = 0; site->is_mariadb && i < ARRAY_LEN(mariadb); i++) tool_add(t, "%s", mariadb[i]);
    if (site->is_mariadb) return rv;
    tool_add(t, "--set-gtid-purged=ON");
    /* Only with this does mysqldump before 8.0.32 read the GTIDs of its snapshot, and a later one keep its FLUSH TABLES
     * out of the donor's binary log. */
    tool_add(t, site_has_new_words(site) ? "--source-data=2" : "--master-data=2");
    return rv;
}

static int pass_on(struct task *task, struct line *line, int fd, uint64_t *bytes, struct err *e)
{
    static char body[COPY_DATA_BYTES];
    struct pollfd output = {.fd = fd, .events = POLLIN};
    task->began = clock_mono();
    for (;;) {
        bool has_output = poll(&output, 1, QUIET_MS) > 0;
        ssize_t n = has_output ? read(fd, body, sizeof body) : 0;
        if (n < 0) return err_errno(e, -errno, "reading the copy");
        if (n == 0 && has_output) return 0;
        const struct frame_header h = {.type = COPY_DATA, .body_size = (uint32_t)n, .request = *bytes};
        if (line_send(line, &h, body, e) != 0) return e->code;
        *bytes += (uint64_t)n;
        task_progress(task, *bytes);
        copy_keep_limit(task, *bytes);
    }
}

#define NOT_EMPTY(site) PATH("%s/not-empty", (site)->work)

/* For a directory without files mariadb-backup sends a db.opt, and mbstream stops at a name that begins with a dot. */
static int fill_work_dir(const struct site *site, struct err *e)
{
    return tree_exists(site->work) ? file_write_atomic(NOT_EMPTY(site), "", 0, 0600, e) : 0;
}

static int send_data(struct task *task, struct line *line, bool is_dump, struct err *e)
{
    struct tool t = {0};
    uint64_t bytes = 0;
    if (is_dump) {
        if (add_dump_tool(task->site, &t, e) != 0) return e->code;
    } else {
        if (fill_work_dir(task->site, e) != 0) return e->code;
        copy_add_backup_tool(task->site, &t);
        tool_add(&t, "--stream=xbstream");
        tool_add(&t, "--target-dir=%s", task->site->config->state_dir);
    }
    int fd = tool_start_piped(&t, false, e);
    if (fd < 0) return fd;
    line->patience_ms = STALLED_MS; /* The receiver of a dump may build an index. */
    int rv = pass_on(task, line, fd, &bytes, e);
    close(fd);
    if (rv == 0) rv = tool_wait(&t, 0, e);
    tool_kill(&t);
    (void)unlink(NOT_EMPTY(task->site));
    return rv != 0 ? rv : line_send(line, &(struct frame_header){.type = COPY_END, .request = bytes}, NULL, e);
}

static int serve(struct task *task, struct line *line, struct err *e)
{
    static struct manifest offer;
    struct losses losses;
    struct frame_header h = {0};
    if (!copy_is_peer(task, line)) return err_set(e, -EACCES, "%s is not the target of this copy", line->peer.name);
    int rv = line_receive(line, HANDSHAKE_MS, &h, NULL, e);
    if (rv == 0 && (h.type != COPY_ASK || h.request != task->order->id)) rv = err_set(e, -EPROTO, "another job");
    if (rv == 0 && !task->site->is_mariadb) rv = copy_install_clone(task->site, e);
    if (rv == 0) rv = manifest_of_server(&offer, task->site, e);
    if (rv == 0) rv = losses_find(task->site, (h.flags & COPY_FLAG_NO_DUMP) == 0, &losses, e);
    if (rv != 0) return rv;
    char *text = manifest_print_offer(&offer, &losses);
    task->result->progress.total_bytes = offer.bytes;
    rv = line_send(line, &(struct frame_header){.type = COPY_OFFER, .body_size = (uint32_t)strlen(text)}, text, e);
    free(text);
    /* A receiver that clones, or only asks, hangs up. */
    if (rv != 0 || line_receive(line, STALLED_MS, &h, NULL, e) != 0) return rv;
    if (h.type != COPY_SEND_FILES && h.type != COPY_SEND_DUMP) return err_set(e, -EPROTO, "no such way to copy");
    return send_data(task, line, h.type == COPY_SEND_DUMP, e);
}

int task_donate(struct task *task, struct err *e)
{
    int port = line_listen(task->site->config->listen, "copy.listen", e);
    while (port >= 0) {
        struct line line;
        int fd = accept4(port, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
        if (fd < 0 && errno != ECONNABORTED && errno != EINTR) return err_errno(e, -errno, "accepting the target");
        line_init(&line, HANDSHAKE_MS);
        if (fd < 0 || (line_accept(&line, task->tls, fd, e) == 0 && serve(task, &line, e) == 0)) {
            line_close(&line);
            continue;
        }
        log_limited(LOG_LEVEL_WARN, "agent.copy_failed", "text=\"%s\"", e->text);
        const struct frame_header h = {.type = COPY_ERROR, .body_size = (uint32_t)strlen(e->text)};
        if (line_is_open(&line)) (void)!line_send(&line, &h, e->text, NULL);
        line_close(&line);
    }
    return port;
}
