/* The table of operations: what each row must keep to, and the requests that rows make. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "manager/http/routes.h"

static void rows_are_safe(void **state)
{
    (void)state;
    for (const struct command *c = commands; c < commands + commands_n; c++) {
        if (c->op == CLIENT_none) continue;
        if (command_has(c, P_DRY_RUN) && !client_op_is(c->op, OP_DRY_RUN))
            fail_msg("the dry run of `%s` would be carried out", c->words);
        if (c->role == USER_VIEWER && client_op_is(c->op, OP_CHANGES | OP_FOR_LEADER))
            fail_msg("a viewer could change something by `%s`", c->words);
        if (c->role != config_role_none && client_op_is(c->op, OP_SECRET))
            fail_msg("`%s` would take a secret through the API", c->words);
    }
}

static const struct client_request *request_of(const char *path, const char *body)
{
    static struct route_order order;
    struct err e = {0};
    json_t *given = json_loads(body, 0, NULL);
    if (route_read(route_find(path), given, &order, &e) != 0) fail_msg("%s", e.text);
    json_decref(given);
    return &order.request;
}

#define DB3 "{\"cluster\": \"shop\", \"server\": \"db3\", "
#define CHANNELS "{\"file\": \"channels: [{name: c, from: a, to: b}]\"}"

static void one_key_means_what_its_row_says(void **state)
{
    (void)state;
    const struct client_request *r = request_of("/v1/server/remove", DB3 "\"anyway\": true, \"gone\": false}");
    assert_int_equal(r->leaving, FSM_LEAVE_ASKED | FSM_LEAVE_ANYWAY);
    assert_true(r->act == SERVER_ACT_LEAVE && !r->anyway);
    r = request_of("/v1/server/rebuild", DB3 "\"discard\": true, \"dump\": true}");
    assert_int_equal(r->job.flags, JOB_DISCARDS | JOB_BY_DUMP);
    assert_true(client_request_rebuilds(r) && !r->accept_loss);
    assert_true(request_of("/v1/server/rejoin", DB3 "\"discard\": true}")->accept_loss);
}

static void row_gives_what_no_parameter_does(void **state)
{
    (void)state;
    assert_int_equal(request_of("/v1/maintenance/on", DB3 "\"reason\": \"x\"}")->for_s, 3600);
    assert_int_equal(request_of("/v1/maintenance/on", DB3 "\"reason\": \"x\", \"for\": \"2m\"}")->for_s, 120);
    assert_true(request_of("/v1/channel/add", CHANNELS)->channels.create);
    assert_false(request_of("/v1/channel/apply", CHANNELS)->channels.create);
    assert_null(route_find("/v1/cluster/remove"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rows_are_safe),
        cmocka_unit_test(one_key_means_what_its_row_says),
        cmocka_unit_test(row_gives_what_no_parameter_does),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
