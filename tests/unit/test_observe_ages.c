/* Ages of what was seen (manager/observe_view.c): what a verdict rests on is as old as it is, whoever saw it (S6). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "fake_ports.h"
#include "manager/observe.h"
#include "mysql/commits.h"
#include "probe_answer.h"

static struct fake *f;
static struct observe *o;

static void changed(void *arg, uint8_t cluster)
{
    (void)arg;
    (void)cluster;
}

static int setup(void **state)
{
    (void)state;
    f = fake_new();
    o = observe_new(&f->ports, changed, NULL);
    return o ? 0 : -1;
}

static int teardown(void **state)
{
    (void)state;
    observe_free(o);
    fake_free(f);
    return 0;
}

static const struct view_observation *seen(uint8_t manager, uint8_t server)
{
    return &observe_view(o, 0)->managers[manager].servers[server];
}

/* Manager 2 tells that db1 fails for 700 ms, and that it has never read db2. */
static void be_told(void)
{
    static struct proto_observation t;
    const struct fsm_cluster *declared = &f->state->clusters[0];
    memset(&t, 0, sizeof t);
    TEXT_COPY(t.cluster, declared->name);
    t.declaration = declared->version;
    t.manager_id = 2;
    t.servers_n = declared->servers_n;
    for (uint8_t i = 0; i < t.servers_n; i++) TEXT_COPY(t.names[i], declared->servers[i].name);
    t.servers[0] = (struct view_observation){
        .outcome = VIEW_TIMED_OUT, .age_ms = 5, .ok_age_ms = 900, .alive_age_ms = 800, .failing_ms = 700};
    t.servers[1] = (struct view_observation){
        .outcome = VIEW_LOGIN_REFUSED, .age_ms = 6, .ok_age_ms = -1, .alive_age_ms = 6};
    t.servers[2] = (struct view_observation){.age_ms = -1, .ok_age_ms = -1, .alive_age_ms = -1};
    observe_receive(o, &t);
}

static void all_that_another_told_grows_old(void **state)
{
    (void)state;
    observe_run(o);
    be_told();
    for (int64_t by_ms = 0; by_ms <= 600; by_ms += 300) {
        assert_int_equal(seen(1, 0)->age_ms, 5 + by_ms);
        assert_int_equal(seen(1, 0)->ok_age_ms, 900 + by_ms);
        assert_int_equal(seen(1, 0)->alive_age_ms, 800 + by_ms);
        assert_int_equal(seen(1, 0)->failing_ms, 700 + by_ms);
        assert_int_equal(seen(1, 1)->alive_age_ms, 6 + by_ms);
        assert_int_equal(seen(1, 1)->ok_age_ms, -1); /* Never stays never. */
        assert_int_equal(seen(1, 1)->failing_ms, 0);
        assert_int_equal(seen(1, 2)->age_ms, -1);
        fake_pass(f, 300);
    }
}

/* Read; then it answers, and does not let us in; then nothing. */
static void what_was_seen_here_grows_old(void **state)
{
    struct answer_server s = answer_replica();
    struct db_result answer;
    (void)state;
    answer_make(&s, &answer);
    observe_run(o);
    assert_true(fake_fail(f, 1, PORT_PROBE, answer));
    assert_int_equal(seen(0, 1)->ok_age_ms, 0);
    fake_pass(f, 500);
    observe_run(o);
    assert_true(fake_fail(f, 1, PORT_PROBE, FAKE_FULL));
    assert_int_equal(seen(0, 1)->ok_age_ms, 500);
    assert_int_equal(seen(0, 1)->alive_age_ms, 0);
    fake_pass(f, 500);
    observe_run(o);
    assert_true(fake_fail(f, 1, PORT_PROBE, FAKE_REFUSED));
    fake_pass(f, 3);
    assert_int_equal(seen(0, 1)->ok_age_ms, 1003);
    assert_int_equal(seen(0, 1)->alive_age_ms, 503);
    assert_int_equal(seen(0, 1)->age_ms, 3);
}

static const struct view_trail *probe_after(int64_t ms, struct answer_server *s, const char *received)
{
    struct db_result answer;
    fake_pass(f, ms);
    observe_run(o);
    s->channels[0].received = received;
    answer_make(s, &answer);
    assert_true(fake_fail(f, 1, PORT_PROBE, answer));
    return &observe_view(o, 0)->trails[1];
}

static void earlier_positions_are_kept_while_nothing_else_changes(void **state)
{
    struct answer_server s = answer_replica();
    (void)state;
    assert_int_equal(probe_after(0, &s, "0-1-100")->n, 0);
    assert_int_equal(probe_after(500, &s, "0-1-200")->n, 1);
    assert_int_equal(probe_after(500, &s, "0-1-300")->n, 2);
    const struct view_trail *trail = probe_after(500, &s, "0-1-400");
    assert_string_equal(trail->earlier[0].received, "0-1-300");
    assert_string_equal(trail->earlier[1].received, "0-1-200");
    assert_int_equal(trail->earlier[1].age_ms, 1000);
    assert_int_equal(trail->earlier[1].asked_ms, 1001);
    assert_int_equal(trail->steady_ms, 1500);

    const char **cells[] = {&s.uptime, &s.token, &s.clients, &s.source_enabled, &s.timeout, &s.channels[0].server_id};
    for (size_t i = 0; i < ARRAY_LEN(cells); i++) {
        *cells[i] = cells[i] == &s.source_enabled ? "1" : "7";
        assert_int_equal(probe_after(500, &s, "0-1-400")->n, 0);
        assert_int_equal(probe_after(500, &s, "0-1-400")->steady_ms, 500);
    }
    fake_pass(f, 500);
    observe_run(o);
    assert_true(fake_fail(f, 1, PORT_PROBE, FAKE_FULL));
    assert_int_equal(probe_after(500, &s, "0-1-400")->n, 0);
}

static const char *voters; /* Their ids, in the order of the list. This manager is 3. */

static uint8_t list_voters(void *ctx, struct port_manager *out, uint8_t max, uint8_t *self)
{
    uint8_t n = 0;
    (void)ctx;
    for (; n < max && voters[n] != '\0'; n++) {
        out[n].id = (uint64_t)(voters[n] - '0');
        TEXT_FORMAT(out[n].name, "m%c", voters[n]);
        if (out[n].id == 3) *self = n;
    }
    return n;
}

static void set_voters(const char *ids)
{
    voters = ids;
    f->ports.peers.managers = list_voters;
    observe_run(o);
}

static void read_master_at(const char *binlog)
{
    struct answer_server s = answer_replica();
    struct db_result answer;
    s.binlog = binlog;
    answer_make(&s, &answer);
    fake_pass(f, 1000);
    observe_run(o);
    assert_true(fake_fail(f, 0, PORT_PROBE, answer));
}

/* With the age of a newer probe, an old position of the master would make its replicas seem ahead of it. */
static void own_facts_move_when_a_voter_goes_and_returns(void **state)
{
    (void)state;
    set_voters("123");
    read_master_at("0-1-5");
    set_voters("13");
    assert_int_equal(seen(1, 0)->outcome, VIEW_OK);
    assert_string_equal(seen(1, 0)->facts.binlog, "0-1-5");
    read_master_at("0-1-9");
    set_voters("123");
    assert_string_equal(seen(2, 0)->facts.binlog, "0-1-9");
    assert_int_equal(seen(1, 0)->outcome, VIEW_NONE);
    assert_false(seen(1, 0)->facts.set);
}

static void a_report_moves_with_its_manager_and_ends_with_it(void **state)
{
    static const struct {
        const char *voters;
        int place; /* Of manager 2; -1: its report is gone. */
    } lists[] = {{"23", 0}, {"4523", 2}, {"324", 1}, {"34", -1}, {"324", -1}, {"342", -1}};
    (void)state;
    set_voters("123");
    be_told();
    fake_pass(f, 300);
    for (size_t i = 0; i < ARRAY_LEN(lists); i++) {
        set_voters(lists[i].voters);
        for (uint8_t m = 0; voters[m] != '\0'; m++) {
            assert_int_equal(seen(m, 0)->outcome, m == lists[i].place ? VIEW_TIMED_OUT : VIEW_NONE);
            assert_int_equal(seen(m, 0)->age_ms, m == lists[i].place ? 305 : -1);
        }
    }
}

static struct innodb {
    const char *pending_n, *written, *flushed, *period_s, *row_locks_n;
} innodb;

static void add_syncs(struct db_result *answer)
{
    static const char *const names[] = {"sync_name", "sync_value", "period_s"};
    static const char *cells[12];
    const char *const now[] = {"INNODB_DATA_PENDING_FSYNCS",    innodb.pending_n,   innodb.period_s,
                               "INNODB_LSN_CURRENT",            innodb.written,     innodb.period_s,
                               "INNODB_LSN_FLUSHED",            innodb.flushed,     innodb.period_s,
                               "INNODB_ROW_LOCK_CURRENT_WAITS", innodb.row_locks_n, innodb.period_s};
    memcpy(cells, now, sizeof cells);
    answer_add(answer, names, ARRAY_LEN(names), cells, 4);
}

/* Answers the master's next probe, a second later. Its process list has one session; 'state' NULL: no list. */
static int64_t stuck_ms(const char *binlog, const char *state, const char *time_s)
{
    static const char *const names[] = {"State", "Time", "Command"};
    const char *const cells[] = {state, time_s, "Query"};
    struct answer_server s = answer_replica();
    struct db_result answer;
    s.read_only = "0";
    s.channels_n = 0;
    s.binlog = binlog;
    answer_make(&s, &answer);
    if (innodb.period_s != NULL) add_syncs(&answer);
    if (state != NULL) answer_add(&answer, names, ARRAY_LEN(names), cells, 1);
    fake_pass(f, 1000);
    observe_run(o);
    assert_true(fake_fail(f, 0, PORT_PROBE, answer));
    return seen(0, 0)->facts.commits.stuck_ms;
}

static void a_cut_process_list_names_no_holder(void **state)
{
    static const char *const names[] = {"Id", "State", "Time", "Command"};
    static const char *const cells[] = {"7", "", "50", "Sleep", "8", "Waiting for backup lock", "20", "Query"};
    struct answer_server s = answer_replica();
    struct view_commits commits;
    struct db_result answer;
    (void)state;
    answer_make(&s, &answer);
    answer_add(&answer, names, ARRAY_LEN(names), cells, 2);
    assert_true(commits_read(&answer, &commits) && commits.holder[0] == '7');
    answer.cut = true;
    assert_true(commits_read(&answer, &commits) && commits.locked_n == 1 && commits.holder[0] == '\0');
}

static void commit_is_stuck_only_as_long_as_it_was_seen(void **state)
{
    (void)state;
    assert_int_equal(stuck_ms("0-1-5", "Waiting for backup lock", "98"), 0);
    assert_int_equal(stuck_ms("0-1-5", "Waiting for backup lock", "99"), 0);
    assert_int_equal(stuck_ms("0-1-5", "Commit", "100"), 0);
    assert_int_equal(stuck_ms("0-1-5", "Commit", "101"), 1000);
    assert_int_equal(stuck_ms("0-1-5", NULL, NULL), 1000); /* It may have ended, and left an idle master. */
    assert_int_equal(stuck_ms("0-1-5", "Commit", "103"), 3000);
    assert_int_equal(stuck_ms("0-1-6", "Commit", "104"), 0); /* A slow disk. */
    assert_int_equal(stuck_ms("0-1-6", "Commit", "0"), 0);   /* Another session each time. */
}

static int64_t stuck_after_ms(unsigned lists_n, const char *state, struct innodb counters)
{
    int64_t ms = 0;
    innodb = counters;
    for (unsigned i = 0; i < lists_n; i++) ms = stuck_ms("0-1-5", state, "100");
    innodb = (struct innodb){0};
    return ms;
}

static void write_is_stuck_only_behind_a_sync_that_hangs(void **state)
{
    (void)state;
    assert_int_equal(stuck_after_ms(9, "Update", (struct innodb){"0", "10", "10", "1", "0"}), 0); /* Only long. */
    assert_int_equal(stuck_after_ms(9, "Update", (struct innodb){"0", "99", "10", "1", "0"}), 3000);
    assert_int_equal(stuck_after_ms(6, "Update", (struct innodb){"0", "99", "11", "1", "0"}), 0); /* A slow disk. */
    assert_int_equal(stuck_after_ms(9, "Update", (struct innodb){"0", "99", "12", "60", "0"}), 0); /* None is due. */
    assert_int_equal(stuck_after_ms(9, "Update", (struct innodb){"0", "99", "13", "1", "1"}), 0); /* A row lock. */
    assert_int_equal(stuck_after_ms(9, "Sending data", (struct innodb){"1", "99", "14", "1", "0"}), 0);
    assert_int_equal(stuck_after_ms(9, "updating", (struct innodb){"1", "0", "0", "1", "0"}), 3000);
}

/* The STOP of a failed plan waits for a receiver whose disk is full. When it ends, that stop is still the plan's. */
static void a_receiver_that_receives_nothing_has_not_resumed(void **state)
{
    struct answer_server s = answer_replica();
    struct db_result answer;
    (void)state;
    f->state->index = 100; /* The plan of its token is over. */
    for (unsigned i = 0; i <= 20; i++) {
        if (i == 20) s.channels[0].heartbeats = "8";
        answer_make(&s, &answer);
        observe_run(o);
        assert_true(fake_fail(f, 1, PORT_PROBE, answer));
        assert_int_equal(seen(0, 1)->facts.has_resumed, i == 20);
        fake_pass(f, 1000);
    }
}

static bool has_resumed_after_unseen_maintenance(void **state, uint32_t probe_ms, int64_t unread_ms)
{
    struct answer_server s = answer_replica();
    struct db_result answer;
    a_receiver_that_receives_nothing_has_not_resumed(state);
    f->state->clusters[0].servers[1].window.phase = WINDOW_RETURNING;
    f->state->clusters[0].probe_ms = probe_ms;
    fake_pass(f, unread_ms);
    answer_make(&s, &answer);
    observe_run(o);
    assert_true(fake_fail(f, 1, PORT_PROBE, answer));
    return seen(0, 1)->facts.has_resumed;
}

/* What an operator has stopped during a maintenance is started again, also if no probe fell into it. */
static void a_maintenance_between_two_probes_explains_a_stop(void **state)
{
    assert_false(has_resumed_after_unseen_maintenance(state, 500, 0));
}

static void also_when_probes_are_rare(void **state)
{
    assert_false(has_resumed_after_unseen_maintenance(state, 10000, 10000));
}

/* It may have replicated for long since. */
static void but_not_when_the_server_was_not_read_for_a_while(void **state)
{
    assert_true(has_resumed_after_unseen_maintenance(state, 500, 60000));
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(all_that_another_told_grows_old),
        T(what_was_seen_here_grows_old),
        T(earlier_positions_are_kept_while_nothing_else_changes),
        T(own_facts_move_when_a_voter_goes_and_returns),
        T(a_report_moves_with_its_manager_and_ends_with_it),
        T(a_cut_process_list_names_no_holder),
        T(commit_is_stuck_only_as_long_as_it_was_seen),
        T(write_is_stuck_only_behind_a_sync_that_hangs),
        T(a_receiver_that_receives_nothing_has_not_resumed),
        T(a_maintenance_between_two_probes_explains_a_stop),
        T(also_when_probes_are_rare),
        T(but_not_when_the_server_was_not_read_for_a_while),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
