/* Measuring the host: gauges.h. */
#include "agent/gauges.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "agent/manifest.h"
#include "agent/memory_table.h"
#include "lib/base/text.h"
#include "lib/clock.h"

void gauges_read_disk(const struct site *site, struct host_gauges *g)
{
    static const char page[4096] = {1};
    struct statvfs disk;
    if (statvfs(site->datadir, &disk) != 0) return;
    g->free_bytes = (uint64_t)disk.f_bavail * disk.f_frsize;
    g->disk_bytes = (uint64_t)disk.f_blocks * disk.f_frsize;
    int fd = open(site->datadir, O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);
    struct mono began = clock_mono();
    bool is_written = fd >= 0 && write(fd, page, sizeof page) > 0 && fdatasync(fd) == 0;
    g->sync_us = is_written ? (uint64_t)(clock_mono().us - began.us) : 0;
    if (fd >= 0) close(fd);
}

static bool is_database(int dir, const char *name)
{
    static const char *const own[] = {"mysql", "sys", "performance_schema", "lost+found"};
    struct stat st;
    for (unsigned i = 0; i < ARRAY_LEN(own); i++) {
        if (text_equal(name, own[i])) return false;
    }
    return name[0] != '.' && name[0] != '#' && fstatat(dir, name, &st, 0) == 0 && S_ISDIR(st.st_mode);
}

bool gauges_has_data(const char *path)
{
    DIR *dir = opendir(path);
    bool has = false;
    if (dir == NULL) return errno != ENOENT; /* S5: what cannot be read may be data. */
    for (const struct dirent *entry; !has && (entry = readdir(dir)) != NULL;) {
        /* Some packages create an empty database test. */
        has = is_database(dirfd(dir), entry->d_name) &&
              (!text_equal(entry->d_name, "test") || tree_bytes(PATH("%s/test", path), false) > 1024);
    }
    closedir(dir);
    return has;
}

static void add_backup(struct host_gauges *g, const struct host_backup *backup)
{
    uint32_t at = g->backups_n;
    if (g->backups_n < HOST_BACKUPS_MAX) g->backups_n++;
    for (; at > 0 && g->backups[at - 1].time.us < backup->time.us; at--) {
        if (at < HOST_BACKUPS_MAX) g->backups[at] = g->backups[at - 1];
    }
    if (at < HOST_BACKUPS_MAX) g->backups[at] = *backup;
}

void gauges_read_files(const struct site *site, struct host_gauges *g)
{
    static struct manifest m;
    DIR *dir = opendir(site->config->backup_dir);
    g->has_data = gauges_has_data(site->datadir);
    g->is_empty = !g->has_data && (access(site->datadir, R_OK | X_OK) == 0 || errno == ENOENT);
    g->data_bytes = tree_bytes(site->datadir, true);
    g->backups_n = 0;
    if (dir == NULL) return;
    for (const struct dirent *entry; (entry = readdir(dir)) != NULL;) {
        struct host_backup backup = {0};
        if (entry->d_name[0] == '.' || !TEXT_COPY(backup.name, entry->d_name)) continue;
        if (manifest_read(&m, PATH("%s/%s/manifest", site->config->backup_dir, backup.name), NULL) != 0) continue;
        backup.time.us = (int64_t)m.time_us;
        backup.bytes = m.bytes;
        if (text_equal(m.cluster, site->config->cluster)) add_backup(g, &backup);
    }
    closedir(dir);
}

void gauges_read_positions(const struct site *site, struct host_positions *p)
{
    bool is_new = site_has_new_words(site), has_new_show = !site->is_mariadb && site->release >= 80200;
    struct local_request ask = {.sql = has_new_show ? "SHOW BINARY LOG STATUS" : "SHOW MASTER STATUS", .timeout_s = 2};
    memset(p, 0, sizeof(*p));
    if (local_run(&site->login, &ask, NULL) == 0) {
        (void)TEXT_COPY(p->log, local_cell("File"));
        (void)text_to_u64(local_cell("Position"), &p->log_pos);
    }
    ask.sql = is_new ? "SHOW REPLICA STATUS" : "SHOW SLAVE STATUS";
    if (local_run(&site->login, &ask, NULL) == 0) {
        (void)TEXT_COPY(p->source_log, local_cell(is_new ? "Source_Log_File" : "Master_Log_File"));
        (void)text_to_u64(local_cell(is_new ? "Read_Source_Log_Pos" : "Read_Master_Log_Pos"), &p->received_pos);
        (void)text_to_u64(local_cell(is_new ? "Exec_Source_Log_Pos" : "Exec_Master_Log_Pos"), &p->executed_pos);
        if (!text_equal(local_cell("Last_SQL_Errno"), "0")) memory_table_find(site, p);
    }
}
