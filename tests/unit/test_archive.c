/* archive/ on a directory, and through rclone. A transaction is a line with its GTID; each takes one second. */
#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cmocka.h>

#include "archive/catalogue.h"
#include "archive/log.h"
#include "archive/record.h"
#include "archive/summary.h"
#include "archive/target.h"
#include "lib/file.h"

#define TEXT STORE_PATH
#define AT(seconds) ((struct wall){(int64_t)(seconds) * 1000000})
#define OK(call) expect((call), 0, "", __LINE__)
#define FAILS(call, code, words) expect((call), (code), (words), __LINE__)
#define RESTORE(...) restore((struct archive_target){__VA_ARGS__})
#define RESTORES(expected, ...) (OK(RESTORE(__VA_ARGS__)), assert_string_equal(restored, (expected)))
#define SH(...) OK(shell(TEXT(__VA_ARGS__)))
#define SEGMENT(number) "log/*/*/*0" #number ".segment"
#define FLIP(file, at) SH("f=$(echo %s); printf '~' | dd of=$f bs=1 seek=$((%s)) conv=notrunc status=none", file, at)
#define NEAR_END "$(stat -c %s $f) - 2"

static char dir[64], store[128], restored[64 << 10];
static bool is_remote;
static struct archive *a;
static struct archive_point point;
static struct archive_route route;
static struct archive_summary summary;
static struct err e;

static struct {
    unsigned now_s, epoch, sequence;
    char position[64];
} cluster;

static void expect(int rv, int code, const char *words, int line)
{
    if (rv != code || strstr(e.text, words) == NULL) fail_msg("line %d: %d, \"%s\"", line, rv, e.text);
}

/* In the cluster's folder. */
static int shell(const char *script)
{
    const char *argv[] = {"sh", "-ec", TEXT("cd %s/store/shop; %s", dir, script), NULL};
    return subprocess_run(&(struct subprocess_options){.argv = argv}, &e);
}

static int open_store(struct archive **archive, const char *name)
{
    return archive_open(archive, &(struct archive_options){name, "shop", FLAVOUR_MARIADB, TEXT("%s/scratch", dir)}, &e);
}

/* --- what the agents do --- */

static void begin(enum archive_reason reason)
{
    if (reason == ARCHIVE_CONTINUES) OK(archive_find_end(a, &point, &e));
    else point.epoch = point.history_id = ++cluster.epoch;
    if (reason != ARCHIVE_CONTINUES && reason != ARCHIVE_BRANCH) point.until = AT(cluster.now_s += 10);
    OK(archive_begin_timeline(a, reason, &point, &e));
    (void)TEXT_COPY(cluster.position, point.position);
    cluster.sequence = (unsigned)strtoul(strrchr(point.position, '-') + 1, NULL, 10);
}

static void begin_at(enum archive_reason reason, const char *position)
{
    (void)TEXT_COPY(point.position, position);
    if (reason == ARCHIVE_RESTORE) OK(archive_find_position(a, route.span.last.timeline, position, &point.place, &e));
    begin(reason);
}

/* One segment. The server's id is the epoch. */
static int append(struct archive *archive, unsigned transactions_n)
{
    struct archive_segment s = {.epoch = cluster.epoch, .start = TEXT("%s", cluster.position), .end = cluster.position,
                                .fd = memfd_create("spool", MFD_CLOEXEC), .until = AT(cluster.now_s += transactions_n)};
    s.offset = (uint64_t)dprintf(s.fd, "sealed before\n");
    while (transactions_n-- > 0) {
        TEXT_FORMAT(cluster.position, "0-%u-%u", cluster.epoch, ++cluster.sequence);
        s.bytes += (uint64_t)dprintf(s.fd, "%s\n", cluster.position);
    }
    dprintf(s.fd, "not sealed\n");
    int rv = archive_append(archive, &s, &e);
    close(s.fd);
    return rv;
}

static void commit(unsigned segments_n)
{
    while (segments_n-- > 0) OK(append(a, 1));
}

/* 'before': the archive's end as the copy began; NULL: the copy has taken no time. */
static int back_up_at(const char *name, const char *position, const struct archive_point *before)
{
    struct archive_backup b = {.server = "db2", .time = AT(cluster.now_s), .at_least = position, .at_most = position,
                               .manifest = "{\n}"};
    (void)TEXT_COPY(b.name, name);
    int rv = archive_anchor_backup(a, &b, before, &e);
    return rv != 0 ? rv : archive_put_backup(a, &b, &(struct archive_files){.dir = TEXT("%s/data", dir)}, &e);
}

/* For a case that only needs one to be there: past rclone, since the files are the same. */
static void back_up(const char *name)
{
    struct archive *tested = a;
    OK(open_store(&a, TEXT("%s/store", dir)));
    OK(back_up_at(name, cluster.position, NULL));
    archive_close(a);
    a = tested;
}

static void prove(const char *name, bool has_passed)
{
    struct archive_proof proof = {.time = AT(++cluster.now_s), .has_passed = has_passed, .text = "cut in \xc3"};
    (void)TEXT_COPY(proof.backup, name);
    OK(archive_put_proof(a, &proof, &e));
}

static void fail_proof(const char *name, struct archive_faults faults)
{
    struct archive_proof proof = {.time = AT(++cluster.now_s), .faults = faults};
    (void)TEXT_COPY(proof.backup, name);
    OK(archive_put_proof(a, &proof, &e));
}

static int64_t recoverable_from_us(void)
{
    OK(archive_summarise(a, NULL, &summary, &e));
    return summary.from.us;
}

static int take_segment(void *text, const struct archive_segment *segment, struct err *error)
{
    char lines[256] = "", *rest;
    (void)error;
    assert_int_equal(file_read_all(segment->fd, lines, sizeof lines - 1), segment->bytes);
    for (char *gtid = strtok_r(lines, "\n", &rest); gtid != NULL; gtid = strtok_r(NULL, "\n", &rest)) {
        if (position_contains(FLAVOUR_MARIADB, route.backup->at_least, gtid)) continue;
        if (segment->limit == NULL || position_contains(FLAVOUR_MARIADB, segment->limit, gtid)) {
            text_addf(text, " %s", gtid);
        }
    }
    return 0;
}

/* 'restored' gets the backup's name, and what the whole span adds. */
static int restore(struct archive_target target)
{
    struct text t = TEXT_ON(restored);
    int rv = archive_refresh(a, &e);
    if (rv == 0) rv = archive_resolve(a, &target, &route, &e);
    if (rv != 0) return rv;
    text_add(&t, route.backup->name);
    return archive_read(a, &route.span, take_segment, &t, &e);
}

static int fetch(const char *name)
{
    const struct archive_backup *b = NULL;
    file_remove_tree(TEXT("%s/fetched", dir));
    int rv = archive_refresh(a, &e);
    if (rv == 0) rv = archive_find_backup(a, name, &b, &e);
    return rv != 0 ? rv : archive_fetch_backup(a, b, &(struct archive_files){.dir = TEXT("%s/fetched", dir)}, &e);
}

static int expire(unsigned keep_s)
{
    return archive_expire(a, AT(cluster.now_s), keep_s, &e);
}

#define HAS_BACKUPS(names) SH("test \"$(echo $(ls backups))\" = '%s'", names)

/* It leaves the backup "a" at 0-1-0 and second 10. */
static int set_up(void **state)
{
    (void)state;
    /* In memory: each backup syncs the whole file system. */
    TEXT_FORMAT(dir, "%s/regent-archive-XXXXXX", access("/dev/shm", W_OK) == 0 ? "/dev/shm" : "/tmp");
    assert_non_null(mkdtemp(dir));
    TEXT_FORMAT(store, "%s%s/store", is_remote ? "vault:" : "", dir);
    OK(file_make_dirs(TEXT("%s/store/shop", dir), 0700, &e));
    SH("cd ../..; rmdir store/shop; mkdir -p data/empty 'data/#a b;c'; seq 99999 >data/ibdata1; : >'data/#a b;c/ d';"
       "printf '[vault]\\ntype = local\\n' >rclone.conf");
    OK(setenv("RCLONE_CONFIG", TEXT("%s/rclone.conf", dir), 1));
    memset(&cluster, 0, sizeof cluster);
    OK(open_store(&a, store));
    FAILS(archive_find_end(a, &point, &e), -ENODATA, "nothing is archived");
    begin_at(ARCHIVE_FIRST, "0-1-0");
    back_up("a");
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    archive_close(a);
    file_remove_tree(dir);
    return 0;
}

#define TEST(name) static void name([[maybe_unused]] void **state)

/* --- targets --- */

TEST(what_is_stored_comes_back)
{
    OK(back_up_at("b", cluster.position, NULL));
    commit(2);
    RESTORES("b 0-1-1 0-1-2", .backup = "b");
    OK(fetch("b"));
    SH("cd ../..; diff -r data fetched; test -z \"$(find fetched -perm /077)\"");
}

TEST(a_backup_without_a_deleted_domain_is_refused)
{
    struct archive_segment s = {.epoch = cluster.epoch, .start = "0-1-0", .end = "0-1-0,7-1-1", .bytes = 1,
                                .fd = open("/dev/zero", O_RDONLY), .until = AT(++cluster.now_s)};
    OK(archive_append(a, &s, &e));
    OK(back_up_at("lagging", "0-1-0", NULL));
    s.start = s.end;
    s.end = "0-1-1,7-1-1";
    s.until = AT(cluster.now_s += 7200);
    OK(archive_append(a, &s, &e));
    close(s.fd);
    FAILS(back_up_at("b", "0-1-1", NULL), -ERANGE, "lacks a GTID domain");
}

TEST(a_backup_has_no_proof_of_an_earlier_one_with_its_name)
{
    const struct archive_backup *b;
    prove("a", true);
    SH("rm -r backups/a catalogue/backup-a");
    commit(1);
    back_up("a");
    OK(archive_refresh(a, &e));
    OK(archive_find_backup(a, "a", &b, &e));
    assert_false(b->proof.has_passed);
}

TEST(a_clock_that_was_ahead_hides_no_segment)
{
    commit(1);
    OK(archive_note_idle(a, AT(7200), &e));
    commit(3);
    RESTORES("a 0-1-1 0-1-2 0-1-3 0-1-4", .time = AT(14));
}

TEST(a_target_takes_the_newest_backup_before_it)
{
    commit(2);
    back_up("b");
    begin(ARCHIVE_CONTINUES);
    commit(2);
    OK(archive_note_idle(a, AT(20), &e));
    RESTORES("a", .time = AT(10));
    RESTORES("a 0-1-1", .time = AT(11));
    RESTORES("b 0-1-3 0-1-4", .time = AT(20));
    RESTORES("a 0-1-1 0-1-2", .before_gtid = "0-1-2");
    RESTORES("a 0-1-1 0-1-2 0-1-3 0-1-4", .after = {AT(12), false});
    FAILS(RESTORE(.time = AT(9)), -ERANGE, "recoverable from 1970-01-01 00:00:10 UTC to 1970-01-01 00:00:20");
    FAILS(RESTORE(.time = AT(21)), -EAGAIN, "ends at 1970-01-01 00:00:20");
    FAILS(RESTORE(.time = AT(11), .backup = "b"), -ERANGE, "does not lead");
    FAILS(RESTORE(.before_gtid = "0-1-5"), -EAGAIN, "it ends at 0-1-4");
    FAILS(RESTORE(.before_gtid = "0-1-0"), -ERANGE, "before the start");
    FAILS(RESTORE(.before_gtid = "5"), -ERANGE, "no GTID");
    prove("b", false);
    RESTORES("a 0-1-1 0-1-2 0-1-3", .time = AT(13));
    RESTORES("b 0-1-3 0-1-4", .after = {AT(10), false}); /* The sound one was damaged. */
    FAILS(RESTORE(.after = {AT(12), true}), -ERANGE, "no backup");
    OK(RESTORE(.backup = "b"));
    OK(RESTORE(.takes_failed = true));
    assert_string_equal(route.warning, "the proof of the backup b has failed: cut in ");
    prove("a", false);
    OK(RESTORE(.after = {AT(12), true}));
    assert_string_equal(route.warning, "a had failed its last proof");
}

TEST(wrong_rows_make_the_unproven_backups_of_their_server_suspect)
{
    for (const char *name = "bcd"; *name != '\0'; name++) {
        commit(1);
        back_up(TEXT("%c", *name));
    }
    prove("d", false);
    RESTORES("c 0-1-3", .backup = NULL);
    fail_proof("d", (struct archive_faults){.in_rows = true});
    prove("d", false);
    OK(RESTORE(.backup = "b"));
    assert_string_equal(route.warning, "b may have wrong rows: a later backup of db2 has them");
    prove("b", true);
    RESTORES("b 0-1-2 0-1-3", .backup = NULL);
    assert_string_equal(route.warning, "");

    /* Another server's backup is not suspect, and clears none. */
    struct archive_backup other = {.name = "e", .server = "db3", .time = AT(cluster.now_s), .at_least = "0-1-3",
                                   .at_most = "0-1-3", .manifest = ""};
    commit(1);
    OK(archive_anchor_backup(a, &other, NULL, &e));
    OK(archive_put_backup(a, &other, &(struct archive_files){.dir = TEXT("%s/data", dir)}, &e));
    back_up("f");
    fail_proof("f", (struct archive_faults){.in_rows = true});
    RESTORES("e 0-1-4", .backup = NULL);
    prove("e", true);
    RESTORES("b 0-1-2 0-1-3", .time = AT(13));
    commit(1);
    OK(expire((unsigned)cluster.now_s - 13));
    HAS_BACKUPS("b c d e f");
}

TEST(late_segments_of_a_deposed_archiver_do_not_count)
{
    struct archive *deposed = a;
    commit(1);
    OK(open_store(&a, store));
    begin(ARCHIVE_CONTINUES);
    OK(append(deposed, 3));
    archive_close(deposed);
    FAILS(append(a, 1), -EINVAL, "starts at 0-1-4, but the archive ends at 0-1-1");
    begin(ARCHIVE_CONTINUES);
    cluster.epoch++;
    commit(1);
    RESTORES("a 0-1-1 0-2-2", .backup = NULL);
}

TEST(a_restore_within_a_segment_can_be_redone)
{
    OK(append(a, 4));
    back_up("b");
    OK(RESTORE(.before_gtid = "0-1-3"));
    begin_at(ARCHIVE_RESTORE, "0-1-2");
    commit(1);
    OK(archive_begin_timeline(a, ARCHIVE_RESTORE, &point, &e)); /* A step of a job may be repeated. */
    RESTORES("a 0-1-1 0-1-2 0-2-3", .backup = NULL);
    begin_at(ARCHIVE_RESTORE, "0-1-1");
    RESTORES("a 0-1-1", .backup = NULL);
    FAILS(RESTORE(.time = AT(20)), -ERANGE, "nothing is archived between");
    FAILS(archive_find_position(a, NULL, "0-1-4", &point.place, &e), -ERANGE, "beyond the end");
    RESTORES("a 0-1-1 0-1-2 0-1-3 0-1-4", .before_gtid = "0-1-4");
    RESTORES("b", .time = AT(14));
    begin_at(ARCHIVE_RESTORE, "0-1-4");
    commit(1);
    RESTORES("b 0-4-5", .backup = NULL);
}

TEST(a_gap_needs_a_new_backup)
{
    commit(1);
    begin_at(ARCHIVE_GAP, "0-1-7");
    commit(1);
    OK(expire(1));
    OK(archive_summarise(a, NULL, &summary, &e));
    assert_true(summary.has_gap && summary.from.us == 0);
    FAILS(RESTORE(.backup = NULL), -ERANGE, "--to-time '1970-01-01 00:00:11 UTC'");
    RESTORES("a 0-1-1", .time = AT(11));
    struct archive_extent extent;
    OK(archive_find_since(a, (struct archive_period){AT(1), AT(11)}, 0, &extent, &e));
    assert_int_equal(extent.to.us, AT(11).us);
    OK(archive_find_since(a, (struct archive_period){AT(1), AT(22)}, 0, &extent, &e));
    assert_int_equal(extent.to.us, AT(22).us);
    FAILS(back_up_at("b", "0-1-6", NULL), -ERANGE, "older than the archive's start");
    OK(archive_find_end(a, &point, &e));
    FAILS(archive_rewind(a, "0-1-6", &point, &e), -ERANGE, "before the start");
    back_up("b");
    OK(archive_summarise(a, NULL, &summary, &e));
    assert_true(!summary.has_gap && summary.from.us == AT(22).us);
}

static bool has_name(const void *name, const struct archive_backup *backup)
{
    return text_equal(backup->name, name);
}

TEST(an_outdated_backup_does_not_count_and_opens_no_gap)
{
    const struct archive_filter filter = {has_name, "b"};
    begin_at(ARCHIVE_GAP, "0-1-7");
    commit(1);
    back_up("b");
    prove("b", true);
    OK(archive_summarise(a, &filter, &summary, &e));
    assert_true(!summary.has_gap && summary.from.us == 0 && summary.backup_time.us == 0);
    commit(1);
    back_up("c");
    OK(archive_summarise(a, &filter, &summary, &e));
    assert_true(summary.from.us == AT(cluster.now_s).us && summary.passed.time.us == 0);
}

TEST(a_new_cluster_neither_hides_nor_expires_the_old_one)
{
    commit(2);
    begin_at(ARCHIVE_FIRST, "0-2-0");
    commit(5);
    RESTORES("a 0-1-1 0-1-2", .backup = NULL);
    assert_non_null(strstr(route.warning, "earlier cluster"));
    back_up("b");
    prove("b", true);
    commit(1);
    OK(expire(1));
    RESTORES("b 0-2-6", .backup = NULL);
    assert_non_null(strstr(route.warning, "--to-time '1970-01-01 00:00:12 UTC'"));
    RESTORES("a 0-1-1 0-1-2", .time = AT(12));
    prove("b", false);
    RESTORES("b 0-2-6", .backup = NULL);
    assert_non_null(strstr(route.warning, "00:00:12 UTC'; the proof of the backup b has failed"));
}

/* --- backups --- */

static const struct archive_point *end_now(void)
{
    OK(archive_find_end(a, &point, &e));
    return &point;
}

TEST(a_backup_with_an_undone_tail_never_counts)
{
    const struct archive_point before = *end_now();
    FAILS(back_up_at("b", "0-1-1", &before), -EAGAIN, "the archive only at 0-1-0");
    cluster.epoch++;
    OK(append(a, 2));
    FAILS(back_up_at("b", "0-1-1", &before), -ERANGE, "the master has changed");
    FAILS(back_up_at("a", "0-2-2", NULL), -EEXIST, "has a backup a");
    FAILS(back_up_at("..", "0-2-2", NULL), -EINVAL, "cannot be named");
    cluster.now_s++;
    FAILS(back_up_at("b", "0-2-2", NULL), -EAGAIN, "the backup's time");
}

TEST(nor_does_one_that_spans_a_discard)
{
    const struct archive_point before = *end_now();
    point.branches_n++;
    OK(archive_begin_timeline(a, ARCHIVE_BRANCH, &point, &e));
    OK(append(a, 2));
    FAILS(back_up_at("b", "0-1-1", &before), -ERANGE, "transactions were undone");
}

TEST(nor_one_in_the_archive_of_another_cluster)
{
    const struct archive_point before = *end_now();
    point.history_id++;
    OK(archive_begin_timeline(a, ARCHIVE_FIRST, &point, &e));
    OK(append(a, 2));
    FAILS(back_up_at("b", "0-1-1", &before), -ERANGE, "other data");
}

static bool has_left(const char *name)
{
    const struct archive_backup *b;
    OK(archive_refresh(a, &e));
    OK(archive_find_backup(a, name, &b, &e));
    return archive_has_left_backup(a, b);
}

TEST(a_backup_that_was_given_up_stays_so_after_a_gap)
{
    commit(4);
    back_up("b");
    OK(RESTORE(.time = AT(11)));
    begin_at(ARCHIVE_RESTORE, "0-1-1");
    assert_true(has_left("b"));
    begin_at(ARCHIVE_GAP, "0-1-3");
    assert_true(has_left("b"));
    assert_false(has_left("a"));
}

/* The two branches have the same numbers, so the position of the second restore seems to contain the backup. */
TEST(a_backup_between_two_restores_is_given_up_by_the_second)
{
    commit(4);
    OK(RESTORE(.time = AT(11)));
    begin_at(ARCHIVE_RESTORE, "0-1-1");
    back_up("b");
    commit(3);
    begin(ARCHIVE_CONTINUES);
    back_up("c");
    assert_false(has_left("c"));
    OK(RESTORE(.time = AT(14)));
    begin_at(ARCHIVE_RESTORE, "0-1-4");
    assert_true(has_left("c"));
    assert_false(has_left("b"));
}

/* After a restore from a named backup, or one that the store did not take, the archive begins again. */
TEST(a_backup_beyond_a_new_beginning_was_given_up)
{
    commit(1);
    back_up("b");
    commit(3);
    back_up("c");
    begin_at(ARCHIVE_FIRST, "0-1-1");
    commit(5);
    assert_true(has_left("c"));
    assert_false(has_left("b"));
    back_up("d");
    assert_false(has_left("d"));
    OK(RESTORE(.time = AT(14)));
    begin_at(ARCHIVE_RESTORE, "0-1-4");
    assert_false(has_left("c"));
    assert_true(has_left("d"));
    begin_at(ARCHIVE_FIRST, "0-1-1");
    begin_at(ARCHIVE_FIRST, "0-1-4"); /* That went too far back, and is redone. */
    assert_false(has_left("c"));
}

#define UUID "3e11fa47-71ca-11e1-9e33-c80aa9429562"

/* It may have begun on a replica that lagged, and the master's GTIDs show what was given up. */
TEST(on_mysql_a_new_beginning_gives_up_no_backup)
{
    struct timeline timelines[] = {{.name = "1", .reason = ARCHIVE_FIRST, .position = UUID ":1"},
                                   {.name = "2", .reason = ARCHIVE_FIRST, .position = UUID ":1-5"}};
    const struct archive mysql = {.flavour = FLAVOUR_MYSQL, .catalogue = {.timelines = timelines, .timelines_n = 2}};
    const struct archive_backup b = {.anchor.timeline = "1", .at_least = UUID ":1-9"};
    assert_false(archive_has_left_backup(&mysql, &b));
    timelines[1].reason = ARCHIVE_RESTORE;
    assert_true(archive_has_left_backup(&mysql, &b));
}

static void die(void *arg, uint64_t done_bytes)
{
    (void)arg, (void)done_bytes;
    _exit(0);
}

static void die_in_upload(const char *name, const char *server)
{
    struct archive_backup b = {.time = AT(cluster.now_s), .at_least = "", .at_most = "", .manifest = ""};
    (void)TEXT_COPY(b.name, name);
    (void)TEXT_COPY(b.server, server);
    pid_t pid = subprocess_fork(SUBPROCESS_PLAIN);
    if (pid == 0) _exit(archive_put_backup(a, &b, &(struct archive_files){TEXT("%s/data", dir), NULL, die, NULL}, &e));
    assert_true(subprocess_reap(pid, SUBPROCESS_FOREVER, NULL));
    SH("mkdir -p backups/%s/data; echo half >backups/%s/data/ibdata1", name, name);
}

TEST(the_rest_of_an_upload_is_deleted)
{
    die_in_upload("b", "db2");
    die_in_upload("c", "db3");
    FAILS(fetch("b"), -ENOENT, "has no backup b");
    commit(2);
    OK(expire(1));
    HAS_BACKUPS("a b c");
    FAILS(back_up_at("c", "0-1-2", NULL), -EEXIST, "db3 has begun");
    SH("ln -s ibdata1 ../../data/link");
    FAILS(back_up_at("d", "0-1-2", NULL), -ENOTSUP, "link is no regular file");
    HAS_BACKUPS("a c");
    cluster.now_s += 3 * 86400; /* The archive has stopped, as in a full store. */
    OK(expire(1));
    HAS_BACKUPS("a");
    SH("! ls catalogue | grep unfinished");
}

/* --- damage --- */

TEST(damage_in_a_backup_is_named)
{
    FLIP("backups/a/data/ibdata1", "300000");
    FAILS(fetch("a"), -EBADMSG, "shop/backups/a/data/ibdata1 is damaged: its checksum");
    SH("truncate -s 9 backups/a/data/ibdata1");
    FAILS(fetch("a"), -EBADMSG, "ibdata1 is damaged: its size");
    SH("rm backups/a/data/ibdata1");
    FAILS(fetch("a"), -EBADMSG, "ibdata1 is missing");
    SH("sed -i /ibdata1/d backups/a/list");
    FAILS(fetch("a"), -EBADMSG, "a/list is damaged");
    FLIP("catalogue/backup-a", "40");
    FAILS(fetch("a"), -EBADMSG, "backup-a is damaged");
    FAILS(RESTORE(.backup = NULL), -EBADMSG, "backup-a is damaged");
}

static void check_two_backups(void)
{
    OK(archive_refresh(a, &e));
    archive_check_next_backup(a);
    archive_check_next_backup(a);
    OK(archive_summarise(a, NULL, &summary, &e));
}

TEST(a_backup_that_lacks_a_file_is_not_recoverable)
{
    commit(1);
    back_up("b");
    prove("b", true);
    SH("mv backups/b/data/ibdata1 .");
    check_two_backups();
    assert_true(text_equal(summary.backup, "a") && summary.passed.time.us == 0);
    assert_non_null(strstr(summary.damage, "b/data/ibdata1 is missing"));
    SH("mv ibdata1 backups/b/data; rm -r backups/a");
    check_two_backups();
    assert_true(summary.from.us == AT(11).us && summary.passed.time.us != 0 && summary.damage[0] == '\0');
}

TEST(the_range_does_not_start_at_a_backup_with_a_fault)
{
    commit(1);
    prove("a", false);
    assert_int_equal(recoverable_from_us(), AT(10).us);
    fail_proof("a", (struct archive_faults){.in_backup = true});
    prove("a", false);
    assert_int_equal(recoverable_from_us(), 0);
    assert_true(!summary.has_gap && summary.backup_time.us == AT(10).us); /* No backup becomes due. */
    prove("a", true);
    assert_int_equal(recoverable_from_us(), AT(10).us);
    commit(1);
    back_up("b");
    fail_proof("b", (struct archive_faults){.in_backup = true});
    assert_int_equal(recoverable_from_us(), AT(10).us);
}

TEST(the_range_does_not_cross_a_damaged_segment)
{
    commit(1);
    back_up("b");
    commit(1);
    fail_proof("b", (struct archive_faults){.in_log = true});
    fail_proof("b", (struct archive_faults){.in_backup = true});
    assert_int_equal(recoverable_from_us(), 0);
    commit(1);
    back_up("c");
    prove("c", true);
    commit(1);
    assert_int_equal(recoverable_from_us(), AT(15).us);
    FAILS(RESTORE(.time = AT(9)), -ERANGE, "the oldest is from 1970-01-01 00:00:10");
    OK(expire(4));
    assert_int_equal(recoverable_from_us(), AT(15).us);
    OK(expire(1));
    HAS_BACKUPS("c");
}

TEST(the_start_of_the_range_is_reached_as_it_is_printed)
{
    struct archive_backup b = {.name = "b", .time = {AT(10).us + 161500}, .at_least = "0-1-0", .at_most = "0-1-0",
                               .manifest = ""};
    commit(1);
    OK(archive_anchor_backup(a, &b, NULL, &e));
    OK(archive_put_backup(a, &b, &(struct archive_files){.dir = TEXT("%s/data", dir)}, &e));
    SH("rm catalogue/backup-%s", "a");
    OK(RESTORE(.time = {recoverable_from_us() / 1000 * 1000}));
}

TEST(a_list_cannot_name_a_file_outside)
{
    static const char list[] = "00000000 0 ../outside/\n";
    const struct archive_backup b = {.name = "a", .list_checksum = record_checksum(list, strlen(list))};
    SH("printf '%s' >backups/a/list", list);
    FAILS(archive_fetch_backup(a, &b, &(struct archive_files){.dir = TEXT("%s/fetched", dir)}, &e), -EBADMSG, "a line");
}

TEST(a_damaged_segment_stops_only_what_needs_it)
{
    commit(6);
    prove("a", true);
    commit(1);
    FLIP(SEGMENT(5), NEAR_END);
    FAILS(RESTORE(.backup = NULL), -EBADMSG, "05.segment is damaged: its checksum");
    SH("cp " SEGMENT(1) " " SEGMENT(4));
    FAILS(RESTORE(.backup = NULL), -EBADMSG, "04.segment is damaged: it has the content of another");
    FLIP(SEGMENT(3), "40");
    FAILS(RESTORE(.time = AT(13)), -EBADMSG, "03.segment is damaged");
    RESTORES("a 0-1-1 0-1-2", .time = AT(12));
    SH("rm " SEGMENT(2));
    FAILS(archive_read(a, &route.span, take_segment, &(struct text){restored, 99, 0, false}, &e), -EBADMSG, "missing");
    FAILS(archive_resolve(a, &(struct archive_target){0}, &route, &e), -EBADMSG, "02.segment is missing");
    OK(archive_summarise(a, NULL, &summary, &e));
    assert_true(summary.has_gap && strstr(summary.damage, "02.segment is missing") != NULL);
    back_up("b");
    OK(archive_summarise(a, NULL, &summary, &e));
    assert_true(!summary.has_gap && summary.damage[0] == '\0' && summary.from.us == AT(18).us);
    assert_int_equal(summary.passed.time.us, 0); /* The proven backup does not lead here. */
}

TEST(a_short_last_segment_is_named_and_archived_again)
{
    commit(2);
    SH("truncate -s -1 " SEGMENT(2));
    if (is_remote) {
        SH("echo damaged >catalogue/proof-1"); /* One warning does not hide the other. */
        RESTORES("a 0-1-1", .backup = NULL);
        assert_non_null(strstr(route.warning, "02.segment is half-written"));
        SH("rm catalogue/proof-1");
    } else {
        FAILS(RESTORE(.backup = NULL), -EBADMSG, "02.segment is damaged: it is cut short");
    }
    OK(archive_note_idle(a, AT(12), &e));
    SH("rm " SEGMENT(2));
    FAILS(RESTORE(.backup = NULL), -EBADMSG, "02.segment is missing");
    FAILS(expire(1), -EBADMSG, "02.segment");
    begin(ARCHIVE_CONTINUES);
    commit(1);
    RESTORES("a 0-1-1 0-1-2", .backup = NULL);
}

/* A busy cluster writes no file "idle". A copy of its store that was broken off looks like this. */
TEST(a_backup_tells_of_lost_last_segments)
{
    commit(3);
    back_up("b");
    SH("mkdir away; mv " SEGMENT(2) " " SEGMENT(3) " away");
    FAILS(RESTORE(.backup = NULL), -EBADMSG, "02.segment is missing");
    RESTORES("a 0-1-1", .time = AT(11));
    OK(archive_summarise(a, NULL, &summary, &e));
    assert_non_null(strstr(summary.damage, "02.segment is missing"));
    begin(ARCHIVE_CONTINUES);
    commit(2);
    RESTORES("a 0-1-1 0-1-2 0-1-3", .backup = NULL);
}

TEST(a_timeline_has_a_spare_record)
{
    static const char newer[] = "{\"format\":2}";
    commit(1);
    begin(ARCHIVE_CONTINUES);
    FLIP("catalogue/timeline-00000001*", "40");
    RESTORES("a 0-1-1", .backup = NULL);
    assert_non_null(strstr(route.warning, "timeline-00000001"));
    SH("rm log/00000001*/timeline");
    FAILS(archive_refresh(a, &e), -EBADMSG, "so is its spare");
    SH("rm catalogue/timeline-00000001*");
    FAILS(expire(1), -EBADMSG, "is missing");
    SH("echo 'regent-archive %08x %s' >catalogue/proof-1", (unsigned)record_checksum(newer, strlen(newer)), newer);
    FAILS(archive_refresh(a, &e), -EPROTO, "newer Regent");
}

TEST(a_lost_record_does_not_end_the_archive_early)
{
    commit(1);
    begin(ARCHIVE_CONTINUES);
    SH("mv catalogue/timeline-00000002* kept"); /* As when its archiver has written only the spare. */
    RESTORES("a 0-1-1", .backup = NULL);
    commit(1);
    FAILS(RESTORE(.backup = NULL), -EBADMSG, "is missing: copy");
    RESTORES("a 0-1-1", .time = AT(11));
    SH("t=$(cd log; echo 00000002*); cp log/$t/timeline catalogue/timeline-$t");
    RESTORES("a 0-1-1 0-1-2", .backup = NULL);
}

TEST(a_store_that_is_gone_is_not_empty)
{
    struct archive *other;
    const char *words = is_remote ? "didn't find section" : "/store";
    SH("cd ../..; mv store away; : >rclone.conf");
    FAILS(expire(1), is_remote ? -EIO : -ENOENT, words);
    FAILS(append(a, 1), is_remote ? -EIO : -ENOENT, words);
    FAILS(open_store(&other, store), is_remote ? -EIO : -ENOTDIR, words);
    FAILS(open_store(&other, "vault,option=1:path"), -EINVAL, "neither");
    FAILS(open_store(&other, "relative/path"), -EINVAL, "neither");
    const char *path = TEXT("%s", getenv("PATH"));
    OK(setenv("PATH", dir, 1));
    int rv = open_store(&other, "vault:path");
    OK(setenv("PATH", path, 1));
    FAILS(rv, -ENOEXEC, "needs rclone");
}

/* --- retention --- */

TEST(the_newest_proven_backup_stays_with_its_segments)
{
    struct archive_extent extent;
    for (const char *name = "bcde"; *name != '\0'; name++) {
        commit(1);
        begin(ARCHIVE_CONTINUES);
        back_up(TEXT("%c", *name));
    }
    prove("a", true);
    prove("c", true);
    prove("d", false);
    commit(1);
    OK(archive_expire(a, AT(999999), 100, &e)); /* A clock that is wrong. */
    HAS_BACKUPS("a b c d e");
    OK(expire(1));
    HAS_BACKUPS("c e");
    SH("test ! -e log/00000001*");
    RESTORES("c 0-1-3 0-1-4 0-1-5", .backup = "c");
    OK(archive_summarise(a, NULL, &summary, &e));
    assert_true(summary.damage[0] == '\0' && summary.from.us == AT(12).us && text_equal(summary.passed.backup, "c"));
    OK(archive_find_since(a, (struct archive_period){.since = AT(1)}, 4, &extent, &e));
    assert_true(extent.span.first == 4 && extent.span.last.segment == 5);
    OK(archive_find_since(a, (struct archive_period){.since = AT(1)}, 0, &extent, &e));
    assert_true(extent.span.first == 3 && extent.from.us == AT(12).us);
    prove("c", false);
    OK(expire(1));
    HAS_BACKUPS("c e");
    prove("e", true);
    OK(expire(1));
    HAS_BACKUPS("e");
    FAILS(archive_read(a, &(struct archive_span){1, extent.span.last}, take_segment, NULL, &e), -ERANGE, "no longer");
}

TEST(the_only_base_stays_when_its_proof_fails_for_the_host)
{
    prove("a", false);
    commit(5);
    back_up("b");
    commit(1);
    OK(expire(3));
    HAS_BACKUPS("a b");
    fail_proof("a", (struct archive_faults){.in_backup = true});
    OK(expire(3));
    HAS_BACKUPS("b");
}

TEST(nor_does_a_later_gap_cost_that_base)
{
    prove("a", false);
    commit(5);
    begin_at(ARCHIVE_GAP, "0-1-7");
    back_up("b");
    commit(1);
    OK(expire(13));
    HAS_BACKUPS("a b");
    RESTORES("a 0-1-1 0-1-2 0-1-3 0-1-4", .time = AT(15));
}

TEST(a_branch_that_was_given_up_keeps_its_base)
{
    commit(2);
    back_up("b");
    commit(2);
    OK(RESTORE(.time = AT(11)));
    begin_at(ARCHIVE_RESTORE, "0-1-1");
    commit(1);
    OK(RESTORE(.time = AT(14)));
    begin_at(ARCHIVE_RESTORE, "0-1-4");
    commit(1);
    OK(expire(23));
    RESTORES("a 0-1-1 0-2-2", .time = AT(25));
    commit(23);
    OK(expire(23));
    HAS_BACKUPS("b");
}

TEST(nothing_expires_on_a_doubt)
{
    commit(2);
    back_up("b");
    commit(2);
    SH("echo >catalogue/proof-1");
    FAILS(expire(1), -EBADMSG, "proof-1 is damaged");
    SH("rm catalogue/proof-1; mv backups/b/data/ibdata1 .");
    FAILS(expire(1), -EBADMSG, "ibdata1 is missing");
    SH("mv ibdata1 backups/b/data; rm " SEGMENT(3));
    FAILS(expire(1), -EBADMSG, "03.segment is missing");
    RESTORES("a 0-1-1", .time = AT(11));
}

/* --- a long history --- */

enum { SECONDS_MAX = 4000, KEEP_S = 150 };

/* Each second in which a transaction was committed, with that of the one before it on its branch. */
static struct second {
    char gtid[32];
    unsigned before_s;
} seconds[SECONDS_MAX];

static void check_second(unsigned s)
{
    OK(RESTORE(.time = AT(s)));
    for (char *gtid; (gtid = strrchr(restored, ' ')) != NULL; s = seconds[s].before_s) {
        assert_string_equal(gtid + 1, seconds[s].gtid);
        *gtid = '\0';
    }
    assert_string_equal(route.backup->at_most, seconds[s].gtid);
}

TEST(each_kept_second_survives_branches_and_retention)
{
    unsigned seed = 1, last_s = 10, restores_n = 0;
    (void)TEXT_COPY(seconds[last_s].gtid, cluster.position);
    while (cluster.sequence < 1300) { /* Until a whole folder has expired. */
        unsigned chance = (unsigned)rand_r(&seed) % 200, s = cluster.now_s - (unsigned)rand_r(&seed) % KEEP_S;
        bool has_second = s < SECONDS_MAX && seconds[s].gtid[0] != '\0';
        commit(1);
        assert_true(cluster.now_s < SECONDS_MAX);
        (void)TEXT_COPY(seconds[cluster.now_s].gtid, cluster.position);
        seconds[cluster.now_s].before_s = last_s;
        last_s = cluster.now_s;
        if (has_second && chance < 40) check_second(s);
        if (has_second && chance == 0) {
            begin_at(ARCHIVE_RESTORE, seconds[last_s = s].gtid);
            restores_n++;
        } else if (chance < 4) {
            OK(archive_find_end(a, &point, &e));
            OK(archive_rewind(a, seconds[last_s = seconds[last_s].before_s].gtid, &point, &e));
            begin(ARCHIVE_BRANCH);
        } else if (chance < 8) {
            begin(ARCHIVE_CONTINUES);
        } else if (chance < 12) {
            back_up(TEXT("at-%u", last_s));
        } else if (chance < 20) {
            OK(expire(KEEP_S));
        }
    }
    assert_true(restores_n > 1);
    SH("test -z \"$(find log -name 0000000)\"");
}

static void retention_follows_a_jump_of_the_clock_slowly(void **state)
{
    struct archive_clock clock = {0};
    const struct {
        int64_t passed_s, wall_s, wanted_s;
    } steps[] = {{1, 100, 100}, {11, 110, 110}, {21, 900, 130}, {31, 910, 150}, {41, 140, 140}, {51, 150, 150},
                 {61, 5, 5},     {71, 170, 170}};
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(steps); i++) {
        struct mono mono = {steps[i].passed_s * 1000000};
        assert_int_equal(archive_clock_advance(&clock, AT(steps[i].wall_s), mono).us, AT(steps[i].wanted_s).us);
    }
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest brief[] = {CASE(what_is_stored_comes_back)};
    const struct CMUnitTest history[] = {CASE(each_kept_second_survives_branches_and_retention)};
    const struct CMUnitTest tests[] = {
        CASE(what_is_stored_comes_back),
        CASE(a_clock_that_was_ahead_hides_no_segment),
        cmocka_unit_test(retention_follows_a_jump_of_the_clock_slowly),
        CASE(a_target_takes_the_newest_backup_before_it),
        CASE(wrong_rows_make_the_unproven_backups_of_their_server_suspect),
        CASE(late_segments_of_a_deposed_archiver_do_not_count),
        CASE(a_restore_within_a_segment_can_be_redone),
        CASE(a_gap_needs_a_new_backup),
        CASE(an_outdated_backup_does_not_count_and_opens_no_gap),
        CASE(a_new_cluster_neither_hides_nor_expires_the_old_one),
        CASE(a_backup_with_an_undone_tail_never_counts),
        CASE(nor_does_one_that_spans_a_discard),
        CASE(nor_one_in_the_archive_of_another_cluster),
        CASE(a_backup_that_was_given_up_stays_so_after_a_gap),
        CASE(a_backup_between_two_restores_is_given_up_by_the_second),
        CASE(a_backup_beyond_a_new_beginning_was_given_up),
        cmocka_unit_test(on_mysql_a_new_beginning_gives_up_no_backup),
        CASE(the_rest_of_an_upload_is_deleted),
        CASE(damage_in_a_backup_is_named),
        CASE(a_backup_that_lacks_a_file_is_not_recoverable),
        CASE(the_range_does_not_start_at_a_backup_with_a_fault),
        CASE(the_range_does_not_cross_a_damaged_segment),
        CASE(the_start_of_the_range_is_reached_as_it_is_printed),
        CASE(a_list_cannot_name_a_file_outside),
        CASE(a_damaged_segment_stops_only_what_needs_it),
        CASE(a_short_last_segment_is_named_and_archived_again),
        CASE(a_backup_tells_of_lost_last_segments),
        CASE(a_timeline_has_a_spare_record),
        CASE(a_lost_record_does_not_end_the_archive_early),
        CASE(a_store_that_is_gone_is_not_empty),
        CASE(the_newest_proven_backup_stays_with_its_segments),
        CASE(the_only_base_stays_when_its_proof_fails_for_the_host),
        CASE(nor_does_a_later_gap_cost_that_base),
        CASE(a_branch_that_was_given_up_keeps_its_base),
        CASE(nothing_expires_on_a_doubt),
        CASE(a_backup_without_a_deleted_domain_is_refused),
        CASE(a_backup_has_no_proof_of_an_earlier_one_with_its_name),
    };
    int failed_n = cmocka_run_group_tests(tests, NULL, NULL) + cmocka_run_group_tests(history, NULL, NULL);
    is_remote = true; /* Each start of rclone takes a tenth of a second. */
    if (getenv("REGENT_TEST_FULL") == NULL) return failed_n + cmocka_run_group_tests(brief, NULL, NULL);
    return failed_n + cmocka_run_group_tests(tests, NULL, NULL);
}
