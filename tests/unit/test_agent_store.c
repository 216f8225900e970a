/* The steps of a rebuild and of a restore that can do without the store end although it hangs. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#define DEAD_MOUNT "/regent-dead-mount"

static char *resolve_or_hang(const char *path, char *real)
{
    while (strncmp(path, DEAD_MOUNT, strlen(DEAD_MOUNT)) == 0) pause();
    return realpath(path, real);
}

#define realpath resolve_or_hang
#include "agent/layout.c"
#undef realpath
#include "agent/backups/stored.c"
#include "agent/bounded.c"
#include "agent/tool.c"
#include "agent/tree.c"
#include "lib/file.h"

enum { PATIENCE_S = 60, PATIENCE_MS = PATIENCE_S * 1000 };

static char dir[] = "/tmp/regent-store-XXXXXX";
static struct agent_config config = {.cluster = "shop"};
static struct site host = {.config = &config, .is_mariadb = true};

const char *site_option(const struct site *site, const char *key)
{
    (void)site, (void)key;
    return NULL;
}

/* Other parts of the included files call these. */
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wunused-parameter"
#define NOT_NEEDED(head) head { abort(); }
NOT_NEEDED(bool site_path(const struct site *site, const char *key, struct path *path))
NOT_NEEDED(bool site_log_base(const struct site *site, const char *key, struct path *base))
NOT_NEEDED(int site_sql(const struct site *site, const char *sql, struct err *e))
NOT_NEEDED(char *manifest_print_offer(const struct manifest *m, const struct losses *losses))
NOT_NEEDED(int manifest_parse_offer(struct manifest *m, struct losses *l, const char *text, size_t n, struct err *e))
NOT_NEEDED(void task_progress(const struct task *task, uint64_t done_bytes))
NOT_NEEDED(int task_refuse(const struct task *task, struct err *e, const char *format, ...))
#pragma GCC diagnostic pop

static void a_rebuild_does_not_wait_for_the_store(void **state)
{
    struct err e = {0};
    (void)state;
    assert_false(layout_has_problem(&host, DEAD_MOUNT "/regent", &e));
}

static void a_store_that_leads_into_the_data_is_refused(void **state)
{
    struct err e = {0};
    (void)state;
    assert_int_equal(file_make_dirs(PATH("%s/backups", host.datadir), 0700, &e), 0);
    assert_int_equal(symlink("data/backups", PATH("%s/link", dir)), 0);
    assert_true(layout_has_problem(&host, PATH("%s/link", dir), &e));
    assert_non_null(strstr(e.text, "link is inside its data directory"));
    assert_false(layout_has_problem(&host, dir, &e));
}

static void a_restore_is_noted_unless_the_store_hangs(void **state)
{
    static struct archive_point point = {.position = "0-1-5"};
    static struct manifest m = {.position = "0-1-5"};
    static struct host_order order = {.history_id = 7};
    const struct task task = {.site = &host, .order = &order};
    const char *record = PATH("%s/shop/catalogue/proof-1", dir);
    struct archive *a;
    struct err e = {0};
    (void)state;
    (void)TEXT_COPY(order.store, dir);
    assert_int_equal(stored_note_restore(&task, &m, PATIENCE_MS, &e), -ENODATA);
    assert_non_null(strstr(e.text, "nothing is archived"));
    assert_int_equal(stored_open(&a, &host, dir, &e), 0);
    assert_int_equal(archive_begin_timeline(a, ARCHIVE_FIRST, &point, &e), 0);
    (void)TEXT_COPY(m.timeline, archive_own_timeline(a));

    assert_int_equal(mkfifo(record, 0600), 0); /* Who opens it waits for ever. */
    assert_int_equal(stored_note_restore(&task, &m, 100, &e), -ETIMEDOUT);
    assert_int_equal(unlink(record), 0);

    assert_int_equal(stored_note_restore(&task, &m, PATIENCE_MS, &e), 0);
    assert_int_equal(archive_refresh(a, &e), 0);
    assert_int_equal(archive_find_end(a, &point, &e), 0);
    assert_int_equal(point.history_id, 7);
    archive_close(a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_restore_is_noted_unless_the_store_hangs),
        cmocka_unit_test(a_store_that_leads_into_the_data_is_refused),
        cmocka_unit_test(a_rebuild_does_not_wait_for_the_store),
    };
    MUST(mkdtemp(dir) != NULL);
    TEXT_FORMAT(host.datadir, "%s/data", dir);
    (void)alarm(PATIENCE_S);
    int failed_n = cmocka_run_group_tests(tests, NULL, NULL);
    file_remove_tree(dir);
    return failed_n;
}
