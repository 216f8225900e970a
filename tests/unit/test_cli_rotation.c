/* When a rotation of passwords may go on: rotation_scope.c, with the answers of a handmade leader. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "cmd/regent/cluster/declaration.c"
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

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(refused_while_a_restore_copies),
        TEST(refused_until_the_restored_master_is_open),
        TEST(a_rebuild_is_no_restore),
        TEST(a_restore_counts_only_with_the_same_credentials),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
