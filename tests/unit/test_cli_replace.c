/* What `regent channel replace` makes of the states of the channels, with stand-ins for the managers and the servers.
 * Real servers: tests/integ/test_ndb.py. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "cmd/regent/render/render_text.c"
#include "cmd/regent/ring/run_replace.c"

/* Of the channel from the lost cluster to its reader north: at the first question, and at the later ones. */
static const char *first_state, *later_state;
static unsigned questions_n;
static bool is_filled;

json_t *ask_once_about(const struct cli *cli, enum client_op op, const char *cluster, struct client_answer *a)
{
    (void)cli, (void)op, (void)cluster;
    a->code = CLIENT_OK;
    return json_pack("{s:[{s:s, s:s, s:[i]}, {s:s, s:s, s:[i]}, {s:s, s:s, s:[i]}],"
                     " s:[{s:s, s:s, s:s, s:s}, {s:s, s:s, s:s, s:s}]}", "clusters",
                     "name", "east", "state", fsm_absence_name(ABSENCE_LOST), "server_ids", 11,
                     "name", "west", "state", "in", "server_ids", 21,
                     "name", "north", "state", "in", "server_ids", 31, "channels",
                     "name", "east-west", "from", "east", "to", "west", "state", "cut",
                     "name", "east-north", "from", "east", "to", "north", "state",
                     questions_n++ == 0 ? first_state : later_state);
}

int sql_nodes_find(struct sql_nodes *nodes, const struct cli *cli, const char *cluster, struct err *e)
{
    (void)cli, (void)cluster, (void)e;
    nodes->spec.servers_n = 1;
    return 0;
}

int sql_nodes_query(struct sql_nodes *nodes, uint8_t server, struct query query, struct err *e)
{
    (void)nodes, (void)server, (void)query, (void)e;
    return 0;
}

int seeding_check_source(struct seeding *s)
{
    s->source.spec.servers_n = s->target.spec.servers_n = 1;
    return 0;
}

int seeding_fill(struct seeding *s)
{
    (void)s;
    is_filled = true;
    return 0;
}

#pragma GCC diagnostic ignored "-Wunused-parameter"
enum client_code seeding_check_options(const struct cli *cli) { return CLIENT_OK; }
int seeding_check_target(struct seeding *s) { return 0; }
int seeding_back_up(struct seeding *s) { return 0; }
int ndb_tools_back_up(const struct fsm_cluster_spec *cluster, uint64_t *id, struct err *e) { return 0; }
bool question_is_due(const struct cli *cli) { return false; }
bool question_confirm(const char *verb, const char *name, const char *risk) { return false; }
void print_json(json_t *json) {}
enum client_code refuse(enum client_code code, const char *format, ...) { return code; }

json_t *ask_dry_run(const struct cli *cli, enum command_end end, const struct client_request *r,
                    struct client_answer *a)
{
    a->code = CLIENT_OK;
    return NULL;
}

enum client_code follow(const struct cli *cli, enum command_end end, const struct client_request *r, FILE *out,
                        json_t **result)
{
    return CLIENT_OK;
}

static bool replaces(const char *first, const char *later, bool accept_loss)
{
    const struct cli cli = {.args = {"east"}, .from = "west", .accept_loss = accept_loss};
    first_state = first;
    later_state = later;
    questions_n = 0;
    is_filled = false;
    enum client_code code = run_channel_replace(&cli);
    assert_int_equal(code, is_filled ? CLIENT_OK : CLIENT_REFUSED);
    return is_filled;
}

static void a_reader_that_may_lack_rows_needs_accept_loss(void **state)
{
    static const char *const states[] = {"blocked", "broken",  "catching-up", "unknown",
                                         "waiting", "stopped", "leaving"};
    for (size_t i = 0; i < ARRAY_LEN(states); i++) {
        if (replaces(states[i], "cut", false) || replaces("cut", states[i], false)) fail_msg("%s", states[i]);
        assert_true(replaces(states[i], states[i], true));
    }
}

static void a_reader_that_has_settled_needs_no_option(void **state)
{
    static const char *const states[] = {"ok", "detour", "cut"};
    for (size_t i = 0; i < ARRAY_LEN(states); i++) assert_true(replaces(states[i], states[i], false));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_reader_that_may_lack_rows_needs_accept_loss),
        cmocka_unit_test(a_reader_that_has_settled_needs_no_option),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
