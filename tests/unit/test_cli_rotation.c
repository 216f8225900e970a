/* When a rotation of passwords may go on: rotation_scope.c and rotation_host.c, with a handmade leader. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "cmd/regent/cluster/declaration.c"
#include "cmd/regent/cluster/password.c"
#include "cmd/regent/cluster/rotation_host.c"
#include "cmd/regent/cluster/rotation_scope.c"
#include "cmd/regent/render/render_text.c"
#include "fsm/restore.h"
#include "tests/unit/handmade.h"

enum { DB1, DB2, DB3 };

static struct handmade *h;
static struct fsm_cluster *shop;
static struct client_answer refusal;

json_t *ask_about(struct asker *k, enum client_op op, const char *cluster, struct client_answer *a)
{
    static struct fsm_command command;
    struct client_request r = {.op = op};
    uint64_t next;
    (void)k;
    (void)TEXT_COPY(r.cluster, cluster);
    *a = (struct client_answer){0};
    assert_int_equal(answer_request(&h->world, &r, &command, a, &next), ANSWER_NOW);
    json_t *json = json_loads(a->json, 0, NULL);
    assert_non_null(json);
    client_answer_fini(a);
    return json;
}

void print_json(json_t *json)
{
    (void)json;
}

/* No server is asked. */
int rotation_check_old(json_t *order, const struct rotation_accounts *accounts, struct err *e)
{
    (void)order, (void)accounts, (void)e;
    return 0;
}

int rotation_add(json_t *order, const struct rotation_accounts *accounts, struct err *e)
{
    return rotation_check_old(order, accounts, e);
}

int rotation_discard(json_t *order, const struct rotation_accounts *accounts, struct err *e)
{
    return rotation_check_old(order, accounts, e);
}

static int setup(void **state)
{
    (void)state;
    h = handmade_new();
    h->state.version = h->node.version = 3;
    shop = &h->state.clusters[0];
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    free(h);
    return 0;
}

static bool may_rotate(void)
{
    json_t *scope = rotation_find_scope(NULL, "shop", &refusal);
    bool is_found = scope != NULL;
    json_decref(scope);
    return is_found;
}

static void assert_refused(void)
{
    assert_false(may_rotate());
    assert_int_equal(refusal.code, CLIENT_REFUSED);
    assert_non_null(strstr(refusal.text, "shop is being restored"));
}

static struct fsm_job *begin_rebuild(struct fsm_cluster *cluster, uint32_t flags)
{
    cluster->servers[DB3].job = (struct fsm_job){
        .id = 9, .token = 9, .kind = JOB_REBUILD, .step = JOB_STEP_COPY, .state = PLAN_STATE_RUNNING, .flags = flags};
    return &cluster->servers[DB3].job;
}

/* All servers still serve then. */
static void refused_while_a_restore_copies(void **state)
{
    (void)state;
    struct fsm_job *job = begin_rebuild(shop, JOB_RESTORES_CLUSTER);
    assert_refused();
    job->state = PLAN_STATE_FAILED;
    assert_true(may_rotate());
}

static void refused_until_the_restored_master_is_open(void **state)
{
    (void)state;
    shop->restore.job = 9;
    shop->restore.stage = RESTORE_OPENING;
    assert_refused();
    shop->restore.stage = fsm_restore_stage_none;
    assert_true(may_rotate());
}

static void a_rebuild_is_no_restore(void **state)
{
    (void)state;
    (void)begin_rebuild(shop, JOB_FROM_STORE);
    assert_true(may_rotate());
}

static void a_restore_counts_only_with_the_same_credentials(void **state)
{
    struct fsm_cluster *far = &h->state.clusters[1];
    (void)state;
    *far = *shop;
    (void)TEXT_COPY(far->name, "far");
    (void)begin_rebuild(far, JOB_RESTORES_CLUSTER);
    assert_false(may_rotate());
    assert_non_null(strstr(refusal.text, "far is being restored"));
    (void)TEXT_COPY(far->group, "other");
    assert_true(may_rotate());
}

/* A step on a manager's host, while the cluster "far" has its credentials at 'path' in 'directory'. */
static int run_step_beside(const char *step, const char *directory, const char *path, struct err *e)
{
    TEXT_FORMAT(h->state.clusters[1].defaults_file, "%s/%s", directory, path);
    json_t *order = rotation_find_scope(NULL, "shop", &refusal);
    assert_non_null(order);
    set_at(order, "step", json_string(step));
    set_at(order, "seed", json_string("seed"));
    assert_int_equal(read_accounts(order, &known, e), 0);
    *e = (struct err){0};
    int rv = perform(order, "seed", e);
    json_decref(order);
    return rv;
}

static bool has_old_password(void)
{
    struct db_endpoint login = {0};
    struct err e = {0};
    assert_int_equal(db_endpoint_read(&login, shop->defaults_file, shop->group, &e), 0);
    return text_equal(login.password, "old");
}

static void keeps_a_file_that_another_cluster_names_differently(void **state)
{
    static const char content[] = "[regent]\nuser = regent\npassword = old\n";
    static const char *const spellings[] = {"/my.cnf", "./my.cnf", "link.cnf", "here/my.cnf"};
    static const char *const names[] = {"my.cnf", "copy.cnf", "link.cnf", "here"};
    char directory[] = "/tmp/regent-rotation-XXXXXX", paths[ARRAY_LEN(names)][FSM_PATH_SIZE];
    struct fsm_cluster *far = &h->state.clusters[1];
    struct err e = {0};
    (void)state;
    assert_non_null(mkdtemp(directory));
    for (size_t i = 0; i < ARRAY_LEN(names); i++) TEXT_FORMAT(paths[i], "%s/%s", directory, names[i]);
    assert_int_equal(file_write_atomic(paths[0], content, strlen(content), 0600, &e), 0);
    assert_int_equal(file_write_atomic(paths[1], content, strlen(content), 0600, &e), 0);
    assert_int_equal(symlink("my.cnf", paths[2]), 0);
    assert_int_equal(symlink(".", paths[3]), 0);
    (void)TEXT_COPY(shop->defaults_file, paths[0]);
    (void)TEXT_COPY(shop->group, "regent");
    *far = *shop;
    (void)TEXT_COPY(far->name, "far");
    for (size_t i = 0; i < ARRAY_LEN(spellings); i++) {
        int rv = run_step_beside("switch", directory, spellings[i], &e);
        assert_true(has_old_password());
        assert_int_not_equal(rv, 0);
        assert_int_not_equal(run_step_beside("check", directory, spellings[i], &e), 0);
        assert_non_null(strstr(e.text, "of far"));
    }
    assert_int_equal(run_step_beside("check", directory, "my.cnf", &e), 0);
    assert_int_equal(run_step_beside("check", directory, "copy.cnf", &e), 0);
    assert_int_equal(run_step_beside("check", directory, "missing.cnf", &e), 0);
    (void)TEXT_COPY(far->group, "other");
    assert_int_equal(run_step_beside("switch", directory, "link.cnf", &e), 0);
    assert_false(has_old_password());
    for (size_t i = 0; i < ARRAY_LEN(names); i++) assert_int_equal(unlink(paths[i]), 0);
    assert_int_equal(rmdir(directory), 0);
}

static void put(const char *directory, const char *name, const char *content)
{
    char path[FSM_PATH_SIZE];
    struct err e = {0};
    TEXT_FORMAT(path, "%s/%s", directory, name);
    assert_int_equal(file_write_atomic(path, content, strlen(content), 0600, &e), 0);
}

/* "shop" has own/my.cnf in that directory. */
static void declare_two_clusters(char *directory)
{
    char own[FSM_PATH_SIZE];
    assert_non_null(mkdtemp(directory));
    TEXT_FORMAT(own, "%s/own", directory);
    assert_int_equal(mkdir(own, 0700), 0);
    put(own, "my.cnf", "[regent]\nuser = regent\npassword = old\n");
    TEXT_FORMAT(shop->defaults_file, "%s/my.cnf", own);
    (void)TEXT_COPY(shop->group, "regent");
    h->state.clusters[1] = *shop;
    (void)TEXT_COPY(h->state.clusters[1].name, "far");
}

static void keeps_a_file_that_the_file_of_another_cluster_includes(void **state)
{
    static const struct { const char *directive, *path; } includes[] = {
        {"!include", "own/my.cnf"}, {"!includedir", "own"}, {"!include", "between.cnf"}, {"!include", "missing.cnf"}};
    char directory[] = "/tmp/regent-rotation-XXXXXX", text[2 * FSM_PATH_SIZE];
    struct err e = {0};
    (void)state;
    declare_two_clusters(directory);
    TEXT_FORMAT(text, "!include %s\n", shop->defaults_file);
    put(directory, "between.cnf", text);
    for (size_t i = 0; i < ARRAY_LEN(includes); i++) {
        TEXT_FORMAT(text, "%s %s/%s\n", includes[i].directive, directory, includes[i].path);
        put(directory, "far.cnf", text);
        assert_int_not_equal(run_step_beside("check", directory, "far.cnf", &e), 0);
        assert_non_null(strstr(e.text, "of far"));
        assert_int_not_equal(run_step_beside("switch", directory, "far.cnf", &e), 0);
        assert_true(has_old_password());
    }
    TEXT_FORMAT(text, "!include %s\n[regent]\npassword = its own\n", shop->defaults_file);
    put(directory, "far.cnf", text);
    assert_int_equal(run_step_beside("switch", directory, "far.cnf", &e), 0);
    assert_false(has_old_password());
    file_remove_tree(directory);
}

/* Else the servers would get passwords that no manager ever reads. */
static void refuses_a_password_that_an_included_file_hides(void **state)
{
    char directory[] = "/tmp/regent-rotation-XXXXXX", text[2 * FSM_PATH_SIZE];
    struct err e = {0};
    (void)state;
    declare_two_clusters(directory);
    put(directory, "inner.cnf", "[regent]\npassword = inner\n");
    TEXT_FORMAT(text, "[regent]\nuser = regent\npassword = old\n!include %s/inner.cnf\n", directory);
    put(directory, "own/my.cnf", text);
    assert_int_not_equal(run_step_beside("check", directory, "missing.cnf", &e), 0);
    assert_non_null(strstr(e.text, "no !include"));
    TEXT_FORMAT(text, "!include %s/inner.cnf\n[regent]\nuser = regent\npassword = old\n", directory);
    put(directory, "own/my.cnf", text);
    assert_int_equal(run_step_beside("check", directory, "inner.cnf", &e), 0);
    file_remove_tree(directory);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(refused_while_a_restore_copies),
        TEST(refused_until_the_restored_master_is_open),
        TEST(a_rebuild_is_no_restore),
        TEST(a_restore_counts_only_with_the_same_credentials),
        TEST(keeps_a_file_that_another_cluster_names_differently),
        TEST(keeps_a_file_that_the_file_of_another_cluster_includes),
        TEST(refuses_a_password_that_an_included_file_hides),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
