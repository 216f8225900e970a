/* Finds and records what a start has cut from the binary log: cut.h. */
#include "agent/cut.h"

#include <errno.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "lib/base/bytes.h"
#include "mysql/binlog/tail.h"

enum { SQL_SIZE = 2 * TAIL_BYTES_MAX + 512 };

struct cut {
    unsigned files_n; /* That have lost something. */
    struct path file; /* The copy of the last of them, */
    off_t kept, size; /* and its size on the server and in that copy. */
};

static void find_cut(const struct site *site, const char *dir, struct cut *cut)
{
    struct path base;
    glob_t saved = {0};
    *cut = (struct cut){.files_n = glob(PATH("%s/*", dir), 0, NULL, &saved) != 0};
    if (!site_log_base(site, "log_bin", &base)) (void)path_fill(&base, "%s/x", site->datadir);
    *strrchr(base.text, '/') = '\0';
    for (size_t i = 0; i < saved.gl_pathc; i++) {
        struct stat before = {0}, now = {0};
        bool has_both = stat(saved.gl_pathv[i], &before) == 0 &&
                        stat(PATH("%s%s", base.text, strrchr(saved.gl_pathv[i], '/')), &now) == 0;
        if (has_both && now.st_size >= before.st_size) continue;
        cut->files_n++;
        (void)path_fill(&cut->file, "%s", saved.gl_pathv[i]);
        cut->kept = now.st_size;
        cut->size = before.st_size;
    }
    globfree(&saved);
}

bool cut_is_found(const struct site *site, const char *dir)
{
    struct cut cut;
    find_cut(site, dir, &cut);
    return cut.files_n > 0;
}

static bool add_hex(FILE *in, off_t from, off_t size, struct text *sql)
{
    if (size < 0 || size > TAIL_BYTES_MAX || fseeko(in, from, SEEK_SET) != 0) return false;
    for (int byte; size > 0 && (byte = getc(in)) != EOF; size--) text_addf(sql, "%02X", byte);
    return size == 0;
}

/* The file's format, and then what was cut: a binary log of its own. */
static int add_events(const struct site *site, const char *dir, struct text *sql, struct err *e)
{
    uint8_t head[TAIL_MAGIC_SIZE + TAIL_EVENT_HEAD];
    struct cut cut;
    find_cut(site, dir, &cut);
    if (cut.files_n != 1 || cut.kept == 0) return err_set(e, -E2BIG, "more than the end of one file was cut");
    FILE *in = fopen(cut.file.text, "re");
    if (in == NULL) return err_errno(e, -errno, "cannot read %s", cut.file.text);
    bool has_head = fread(head, sizeof head, 1, in) == 1;
    off_t format_size = has_head ? bytes_u32(head + TAIL_MAGIC_SIZE + TAIL_EVENT_LENGTH) : 0;
    bool is_whole = has_head && add_hex(in, 0, TAIL_MAGIC_SIZE + format_size, sql) &&
                    add_hex(in, cut.kept, cut.size - cut.kept, sql);
    (void)fclose(in);
    return is_whole ? 0 : err_set(e, -E2BIG, "the end of %s is too long, or cannot be read", cut.file.text);
}

int cut_record(const struct task *task, const char *dir, struct err *e)
{
    char *buffer = malloc(SQL_SIZE);
    if (buffer == NULL) return err_set(e, -ENOMEM, "out of memory");
    struct text sql = text_on(buffer, SQL_SIZE);
    text_addf(&sql, "SET sql_log_bin = 0; CREATE TABLE IF NOT EXISTS regent.cut (id TINYINT NOT NULL PRIMARY KEY,"
                    " job BIGINT UNSIGNED NOT NULL, events LONGBLOB NOT NULL) ENGINE=InnoDB;"
                    " REPLACE INTO regent.cut VALUES (1, %llu, X'", (unsigned long long)task->order->id);
    int rv = dir != NULL ? add_events(task->site, dir, &sql, e) : 0;
    text_add(&sql, "')");
    if (rv == 0 && sql.cut) rv = err_set(e, -E2BIG, "more than 1 MiB was cut");
    if (rv == 0) rv = site_sql(task->site, buffer, e);
    free(buffer);
    return rv;
}
