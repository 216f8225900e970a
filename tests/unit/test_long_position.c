/* Positions of a thousand domains, from the algebra to what managers send and store. A reader that knew none of the
 * texts before (longtext_sweep()) understands the same. */
#include "tests/unit/fsm_fixture.h"

#include <errno.h>
#include <stdio.h>

#include "fsm/version.h"
#include "lib/longtext.h"
#include "model/gtid/gtid.h"
#include "proto/convert.h"
#include "tests/unit/gtid_equal.h"

enum { DOMAINS_N = 1100 };

/* DOMAINS_N domains out of order, with the greatest numbers that there are; 'ahead' has one transaction more. */
static const char *many_domains(unsigned ahead)
{
    static char text[LONGTEXT_MAX + 64];
    size_t at = 0;
    for (unsigned i = 0; i < DOMAINS_N; i++) {
        unsigned domain = i * 7 % DOMAINS_N;
        at += (size_t)sprintf(text + at, "%s%u-4294967295-%llu", i == 0 ? "" : ",", 4294960000u + domain,
                              (unsigned long long)UINT64_MAX - (domain != ahead));
    }
    assert_true(at <= LONGTEXT_MAX);
    return text;
}

static void a_thousand_domains_are_compared(void **arg)
{
    static struct gtid_pos a, b, sum;
    static char printed[LONGTEXT_MAX + 1];
    (void)arg;
    assert_int_equal(gtid_pos_parse(&a, many_domains(5)), 0);
    assert_int_equal(gtid_pos_parse(&b, many_domains(900)), 0);
    assert_int_equal(a.n, DOMAINS_N);
    assert_false(gtid_pos_contains(&a, &b) || gtid_pos_contains(&b, &a));
    sum = a;
    assert_int_equal(gtid_pos_union(&sum, &b), 0);
    assert_true(gtid_pos_contains(&sum, &a) && gtid_pos_contains(&sum, &b));
    assert_int_equal(sum.n, DOMAINS_N);
    assert_true(gtid_pos_has_own(&a, &b, UINT32_MAX) && !gtid_pos_has_own(&a, &sum, UINT32_MAX));
    assert_true(gtid_pos_last(&a, 4294960005u)->seq == UINT64_MAX && gtid_pos_last(&b, 4294960005u)->seq < UINT64_MAX);
    assert_null(gtid_pos_last(&a, 17));
    assert_true(gtid_pos_print(&sum, printed, sizeof printed));
    assert_int_equal(gtid_pos_parse(&b, printed), 0);
    assert_true(gtid_pos_equal(&b, &sum));
}

static void raise_version(struct fixture *x)
{
    x->command.kind = CMD_VERSION;
    x->command.u.version = (struct fsm_cmd_version){1, FSM_VERSION_LONG_TEXTS};
    fixture_ok(x);
}

static void commands_bring_their_texts(void **arg)
{
    struct fixture *x = *arg;
    static struct fsm_command back;
    struct err e = {0};
    void *data;
    size_t size;
    fixture_enrolled(x);
    fixture_failover(x, DB2, DB3);
    struct fsm_cmd_plan_step *c = fixture_revoke(x, DB2, DB3);
    assert_int_equal(fsm_command_needs(&x->command), FSM_VERSION_FIRST);
    assert_true(LONGTEXT_SET(c->target, many_domains(1)));
    assert_true(LONGTEXT_SET(c->found[DB2].received, many_domains(1)));
    assert_true(LONGTEXT_SET(c->found[DB2].executed, many_domains(2)));
    assert_int_equal(fsm_command_needs(&x->command), FSM_VERSION_LONG_TEXTS);
    assert_int_equal(proto_command_encode(&x->command, &data, &size), 0);
    assert_true(size < 2 * LONGTEXT_MAX + 4096); /* Each text once. */
    longtext_sweep();
    assert_null(longtext_get(c->target));
    assert_int_equal(proto_command_decode_at(&back, data, size, FSM_VERSION_FIRST, &e), -ENOTSUP);
    assert_null(longtext_get(c->target));
    if (proto_command_decode(&back, data, size, &e) != 0) fail_msg("%s", e.text);
    assert_string_equal(back.u.plan_step.target, c->target);
    assert_string_equal(longtext_get(back.u.plan_step.found[DB2].received), many_domains(1));
    assert_string_equal(longtext_get(back.u.plan_step.found[DB2].executed), many_domains(2));
    free(data);
    longtext_sweep();
    assert_int_equal(proto_command_encode(&x->command, &data, &size), -ENOENT); /* Never a name alone. */
}

static void a_group_of_version_1_refuses_them(void **arg)
{
    struct fixture *x = *arg;
    fixture_enrolled(x);
    assert_true(LONGTEXT_SET(fixture_proof(x, true)->since, many_domains(1)));
    fixture_refused(x, FSM_UNKNOWN, "needs version 2");
    raise_version(x);
    assert_true(LONGTEXT_SET(fixture_proof(x, true)->since, many_domains(1)));
    fixture_ok(x);
}

/* Reads back what a snapshot of x->state says, knowing no text; checks that it is the same. */
static void check_snapshot(struct fixture *x)
{
    struct err e = {0};
    void *data;
    size_t size;
    assert_int_equal(proto_snapshot_encode(x->state, &data, &size), 0);
    longtext_sweep();
    if (proto_snapshot_decode(x->before, data, size, &e) != 0) fail_msg("%s", e.text);
    assert_true(memcmp(x->before, x->state, sizeof *x->state) == 0);
    free(data);
}

static void snapshots_bring_what_is_still_needed(void **arg)
{
    struct fixture *x = *arg;
    fixture_enrolled(x);
    raise_version(x);
    assert_true(LONGTEXT_SET(fixture_proof(x, true)->since, many_domains(1)));
    fixture_ok(x);
    fixture_failover(x, DB2, DB3);
    struct fsm_cmd_plan_step *c = fixture_revoke(x, DB2, DB3);
    assert_true(LONGTEXT_SET(c->target, many_domains(2)));
    assert_true(LONGTEXT_SET(c->found[DB2].received, many_domains(3)));
    fixture_ok(x);
    const struct fsm_plan *plan = fixture_plan(x);
    check_snapshot(x);
    assert_string_equal(longtext_get(plan->ended_reigns[0].since), many_domains(1));
    assert_string_equal(longtext_get(plan->target), many_domains(2));
    assert_string_equal(longtext_get(plan->found[DB2].received), many_domains(3));
    fixture_end(x, PLAN_STATE_FAILED);
    fixture_ok(x);
    check_snapshot(x);
    assert_string_equal(longtext_get(fixture_shop(x)->reigns[0].since), many_domains(1));
    assert_string_equal(longtext_get(plan->target), many_domains(2));
    assert_null(longtext_get(plan->found[DB2].received)); /* It ended: the name is left. */
}

static void observations_bring_their_texts(void **arg)
{
    struct proto_observation *o = calloc(1, sizeof *o), *back = calloc(1, sizeof *back);
    struct view_facts *f = &o->servers[0].facts;
    struct err e = {0};
    void *data;
    size_t size;
    (void)arg;
    o->servers_n = 1;
    (void)TEXT_COPY(o->names[0], "db1");
    f->set = true;
    f->channels_n = 1;
    assert_true(LONGTEXT_SET(f->executed, many_domains(1)));
    assert_true(LONGTEXT_SET(f->binlog, many_domains(1)));
    assert_true(LONGTEXT_SET(f->channels[0].received, many_domains(2)));
    assert_int_equal(proto_observation_encode(o, &data, &size), 0);
    longtext_sweep();
    if (proto_observation_decode(back, data, size, &e) != 0) fail_msg("%s", e.text);
    assert_memory_equal(back, o, sizeof *o);
    assert_string_equal(longtext_get(f->binlog), many_domains(1));
    assert_string_equal(longtext_get(f->channels[0].received), many_domains(2));
    free(data);
    free(o);
    free(back);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_thousand_domains_are_compared),
        FSM_TEST(commands_bring_their_texts),
        FSM_TEST(a_group_of_version_1_refuses_them),
        FSM_TEST(snapshots_bring_what_is_still_needed),
        cmocka_unit_test(observations_bring_their_texts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
