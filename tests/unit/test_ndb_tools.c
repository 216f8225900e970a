/* Backups through ndb_mgm (cmd/regent/ring/ndb_tools.h), with a script that answers as the real program does. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <sys/stat.h>

#include "cmd/regent/ring/ndb_tools.c"

/* Its fifth argument is: START BACKUP id WAIT COMPLETED. */
static const char script[] =
    "#!/bin/sh\n"
    "set -- $5\n"
    "echo 'Waiting for completed, this may take several minutes'\n"
    "if [ ! -e \"$NDB_HOME/refuses\" ] && mkdir \"$NDB_HOME/BACKUP-$3\" 2>/dev/null; then\n"
    "    echo \"Node 2: Backup $3 started from node 1 completed\"\n"
    "    exit 0\n"
    "fi\n"
    "echo 'Backup failed'\n"
    "echo '*  3001: Could not start backup'\n"
    "echo '*        Backup failed: file already exists: Temporary error: Temporary Resource error'\n"
    "exit 255\n";

static char home[] = "/tmp/regent-ndb-tools-XXXXXX";
static struct fsm_cluster_spec cluster;
static struct err e;

static const char *in_home(const char *name)
{
    static char path[PATH_MAX];
    (void)snprintf(path, sizeof path, "%s/%s", home, name);
    return path;
}

static int set_up(void **state)
{
    (void)state;
    if (mkdtemp(home) == NULL || mkdir(in_home("bin"), 0700) != 0) return -1;
    FILE *file = fopen(in_home("bin/ndb_mgm"), "w");
    if (file == NULL || fputs(script, file) == EOF || fclose(file) != 0) return -1;
    return chmod(in_home("bin/ndb_mgm"), 0700) | setenv("NDB_HOME", home, 1);
}

static int tear_down(void **state)
{
    (void)state;
    return subprocess_run(&(struct subprocess_options){.argv = (const char *const[]){"rm", "-r", home, NULL}}, &e);
}

/* A small cluster is saved in a fifth of a second. */
static void backups_in_a_row_get_ids_of_their_own(void **state)
{
    uint64_t ids[3];
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(ids); i++) {
        if (ndb_tools_back_up(&cluster, &ids[i], &e) != 0) fail_msg("%s", e.text);
    }
    assert_true(ids[0] < ids[1] && ids[1] < ids[2]);
}

static void a_failure_names_its_cause(void **state)
{
    uint64_t id;
    (void)state;
    assert_int_equal(mkdir(in_home("refuses"), 0700), 0);
    assert_int_equal(ndb_tools_back_up(&cluster, &id, &e), -EIO);
    assert_string_equal(e.text, "ndb_mgm has failed: Backup failed: file already exists: Temporary error: Temporary "
                                "Resource error");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(backups_in_a_row_get_ids_of_their_own),
        cmocka_unit_test(a_failure_names_its_cause),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
