/* The list of `regent cluster check`, beyond the conditions of an enrolment (test_plan_tables.c): what a survey adds,
 * and which statements are offered when. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "plan/check.h"
#include "plan_world.h"

enum { DB1 = 0, DB2 = 1, DB3 = 2, FOUND_MAX = 256 };

static struct world *w;
static struct survey surveys[FSM_SERVERS_MAX];
static struct check_finding found[FOUND_MAX];
static unsigned found_n;

/* A survey without anything to say. */
static void set_good(struct survey *s)
{
    static const char *const values[SETTINGS_SURVEYED_N] = {
        [SETTING_READ_ONLY] = "ON",        [SETTING_ACKS] = "OFF",           [SETTING_AWAITS_ACKS] = "OFF",
        [SETTING_SYNC_BINLOG] = "1",       [SETTING_FLUSH_LOG] = "1",
        [SETTING_BINLOG_FORMAT] = "ROW",   [SETTING_BINLOG_EXPIRE] = "3600", [SETTING_SKIP_NAME_RESOLVE] = "ON",
        [SETTING_NET_TIMEOUT] = "4",       [SETTING_KILL_CONN_TIMEOUT] = "1", [SETTING_REPORT_HOST] = "db1",
        [SETTING_DOMAIN_ID] = "0",         [SETTING_LOWER_CASE] = "0",       [SETTING_MAX_CONNECTIONS] = "100",
        [SETTING_BUFFER_POOL] = "16777216", [SETTING_HOSTNAME] = "db1",     [SETTING_GALERA] = "OFF",
        [SETTING_BINLOG_ENGINE] = "",      [SETTING_WORKERS] = "8",
    };
    *s = (struct survey){.set = true, .tables_known = true, .reader = "'a'@'%'"};
    for (unsigned i = 0; i < SETTINGS_SURVEYED_N; i++) {
        if (values[i] == NULL) continue;
        s->settings[i] = (struct survey_value){.known = true, .origin = SURVEY_ORIGIN_FILE};
        (void)TEXT_COPY(s->settings[i].value, values[i]);
    }
}

static int setup(void **state)
{
    (void)state;
    w = world_new(NULL);
    world_declare(w, 3, DURABILITY_PREFER_LOSSLESS);
    world_look(w);
    for (unsigned i = 0; i < 3; i++) set_good(&surveys[i]);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    world_free(w);
    return 0;
}

static struct view_facts *facts(uint8_t server)
{
    return &w->view->managers[w->view->self].servers[server].facts;
}

static void take(void *arg, const struct check_finding *f)
{
    (void)arg;
    assert_true(found_n < FOUND_MAX);
    assert_true(f->point[0] != '\0' && f->why[0] != '\0' && f->is[0] != '\0' && f->should[0] != '\0');
    found[found_n++] = *f;
}

static void make_list(void)
{
    struct verb_outcome outcomes[FSM_SERVERS_MAX];
    struct plan_input in;
    world_input(w, &in, outcomes);
    found_n = 0;
    check_cluster(&in, surveys, take, NULL);
}

/* Makes the list, and returns its finding that needs an operator; NULL: there is none. */
static const struct check_finding *only_need(void)
{
    const struct check_finding *one = NULL;
    make_list();
    for (unsigned i = 0; i < found_n; i++) {
        if (found[i].level != CHECK_YOU) continue;
        if (one != NULL) fail_msg("both \"%s\" and \"%s\" need an operator", one->point, found[i].point);
        one = &found[i];
    }
    return one;
}

/* Of the finding with that point, which must need an operator. */
static const struct check_finding *need(uint8_t server, const char *point)
{
    unsigned i = 0;
    make_list();
    while (i < found_n && (found[i].server != server || !text_equal(found[i].point, point))) i++;
    assert_true(i < found_n && found[i].level == CHECK_YOU);
    return &found[i];
}

static void set(uint8_t server, enum setting_id setting, const char *value)
{
    (void)TEXT_COPY(surveys[server].settings[setting].value, value);
}

static void test_settings(void **state)
{
    (void)state;
    static const struct {
        uint8_t server;
        enum setting_id setting;
        const char *value, *sql;
        bool hinders;
    } bad[] = {
        {DB1, SETTING_READ_ONLY, "OFF", "", false},
        {DB2, SETTING_ACKS, "ON", "SET GLOBAL rpl_semi_sync_slave_enabled = 1;", true},
        {DB1, SETTING_AWAITS_ACKS, "ON", "SET GLOBAL rpl_semi_sync_master_enabled = 1;", false},
        {DB3, SETTING_SYNC_BINLOG, "0", "SET GLOBAL sync_binlog = 1;", false},
        {DB2, SETTING_BINLOG_FORMAT, "MIXED", "SET GLOBAL binlog_format = ROW;", false},
        {DB1, SETTING_BINLOG_EXPIRE, "0", "SET GLOBAL binlog_expire_logs_seconds = 604800;", false},
        {DB1, SETTING_SKIP_NAME_RESOLVE, "OFF", "", false},
        {DB3, SETTING_REPORT_HOST, "", "", false},
        {DB2, SETTING_DOMAIN_ID, "7", "SET GLOBAL gtid_domain_id = 0;", false},
        {DB2, SETTING_MAX_CONNECTIONS, "50", "SET GLOBAL max_connections = 100;", false},
        {DB2, SETTING_BUFFER_POOL, "8388608", "", false},
    };
    if (only_need() != NULL) fail_msg("%s: %s", only_need()->point, only_need()->is);
    for (unsigned i = 0; i < ARRAY_LEN(bad); i++) {
        set_good(&surveys[bad[i].server]);
        set(bad[i].server, bad[i].setting, bad[i].value);
        const struct check_finding *f = only_need();
        if (f == NULL) fail_msg("%s = %s is not found", setting_name(NULL, bad[i].setting), bad[i].value);
        assert_int_equal(f->server, bad[i].server);
        assert_int_equal(f->hinders, bad[i].hinders);
        assert_string_equal(f->sql, bad[i].sql);
        assert_non_null(strstr(f->option, setting_name(NULL, bad[i].setting)));
        set_good(&surveys[bad[i].server]);
    }
}

static void set_default(uint8_t server, enum setting_id setting, const char *value)
{
    surveys[server].settings[setting] = (struct survey_value){.known = true, .origin = SURVEY_ORIGIN_DEFAULT};
    set(server, setting, value);
}

static void test_a_stopped_acker_is_started_once(void **state)
{
    (void)state;
    facts(DB2)->replica_on = false;
    assert_non_null(strstr(need(DB2, "rpl_semi_sync_slave_enabled")->sql, "STOP SLAVE IO_THREAD"));
    facts(DB2)->channels[0].io = VIEW_IO_NO;
    assert_string_equal(need(DB2, "receiver")->sql, "START SLAVE;");
    assert_string_equal(need(DB2, "rpl_semi_sync_slave_enabled")->sql, "");
}

static void test_parallel_appliers(void **state)
{
    (void)state;
    set(DB2, SETTING_WORKERS, "0");
    assert_null(only_need()); /* The operator's choice. */
    set_default(DB2, SETTING_WORKERS, "0");
    assert_false(only_need()->hinders);
    assert_string_equal(only_need()->sql,
                        "STOP SLAVE SQL_THREAD; SET GLOBAL slave_parallel_threads = 8; START SLAVE SQL_THREAD;");
    facts(DB2)->channels[0].io = VIEW_IO_NO; /* The START would discard the relay log. */
    assert_string_equal(need(DB2, "slave_parallel_threads")->sql, "");
    set_default(DB1, SETTING_WORKERS, "0");
    assert_string_equal(need(DB1, "slave_parallel_threads")->sql, "SET GLOBAL slave_parallel_threads = 8;");
}

static void test_parallel_appliers_of_older_mysql(void **state)
{
    (void)state;
    for (uint8_t i = DB1; i <= DB3; i++) (void)TEXT_COPY(facts(i)->version, "8.0.26");
    set_default(DB3, SETTING_WORKERS, "0");
    set_default(DB3, SETTING_PARALLEL_TYPE, "DATABASE");
    set_default(DB3, SETTING_COMMIT_ORDER, "OFF");
    assert_string_equal(only_need()->option, "replica_parallel_type = LOGICAL_CLOCK\n"
                                             "replica_preserve_commit_order = ON\nreplica_parallel_workers = 8");
    set(DB3, SETTING_WORKERS, "2");
    assert_null(strstr(only_need()->sql, "workers"));
    surveys[DB3].settings[SETTING_PARALLEL_TYPE].origin = SURVEY_ORIGIN_FILE; /* It rules out the commit order. */
    assert_null(only_need());
    set_default(DB1, SETTING_TRACKING, "COMMIT_ORDER");
    assert_string_equal(only_need()->option, "loose_binlog_transaction_dependency_tracking = WRITESET");
    set(DB1, SETTING_EXTRACTION, "OFF");
    assert_null(only_need());
}

/* What is set at run time hides what the files say. */
static void test_a_value_of_run_time_tells_nothing_of_a_start(void **state)
{
    (void)state;
    set(DB1, SETTING_READ_ONLY, "OFF");
    surveys[DB1].settings[SETTING_READ_ONLY].origin = SURVEY_ORIGIN_RUN_TIME;
    assert_null(only_need());
}

static void test_accounts(void **state)
{
    (void)state;
    struct survey_login *login = &surveys[DB1].logins[SURVEY_CONTROL];
    *login = (struct survey_login){.asked = true, .name = "'c'@'%'", .missing = "RELOAD, PROCESS"};
    surveys[DB2].logins[SURVEY_CONTROL] = *login; /* Granted on the master. */
    assert_string_equal(only_need()->sql, "GRANT RELOAD, PROCESS ON *.* TO 'c'@'%';");
    assert_true(only_need()->hinders);
    *login = (struct survey_login){.asked = true, .refusal = "Access denied"};
    assert_non_null(strstr(only_need()->is, "Access denied"));
    assert_string_equal(only_need()->sql, "");
}

/* A statement that would let commits wait for ever is not offered. */
static void test_no_commit_waits_for_a_missing_acker(void **state)
{
    (void)state;
    facts(DB1)->source_timeout_ms = 1000;
    assert_string_equal(only_need()->sql, "SET GLOBAL rpl_semi_sync_master_timeout = 4294967295;");
    facts(DB1)->source_clients = 0;
    facts(DB2)->replica_on = facts(DB2)->replica_enabled = false;
    make_list();
    unsigned needs_n = 0;
    for (unsigned i = 0; i < found_n; i++) {
        if (found[i].level != CHECK_YOU) continue;
        needs_n++;
        assert_true(found[i].server == DB2 || found[i].sql[0] == '\0');
    }
    assert_int_equal(needs_n, 2);
}

static void test_filters(void **state)
{
    (void)state;
    (void)TEXT_COPY(facts(DB3)->channels[0].filters, "replicate_ignore_db=a,b, IGNORE_DOMAIN_IDS=7");
    for (uint8_t m = 0; m < WORLD_MANAGERS; m++) w->view->managers[m].servers[DB3].facts = *facts(DB3);
    assert_string_equal(only_need()->sql,
                        "STOP SLAVE; SET GLOBAL replicate_ignore_db = ''; CHANGE MASTER TO IGNORE_DOMAIN_IDS = ();"
                        " START SLAVE;");
}

static void test_replicas_that_are_not_declared(void **state)
{
    (void)state;
    surveys[DB1].replicas_n = 2;
    surveys[DB1].replicas[0] = (struct survey_replica){.server_id = 2, .host = "db2", .port = 3306};
    surveys[DB1].replicas[1] = (struct survey_replica){.server_id = 9, .host = "db9", .port = 3306};
    assert_non_null(strstr(only_need()->is, "db9:3306"));
    assert_int_equal(only_need()->server, FSM_SERVER_NONE);
}

/* One server without an answer is a point; when none answers, this host may not be allowed to reach them. */
static void test_servers_without_an_answer(void **state)
{
    (void)state;
    struct view_observation *seen = w->view->managers[w->view->self].servers;
    seen[DB3].outcome = VIEW_REFUSED;
    assert_string_equal(only_need()->point, "connection");
    assert_int_equal(only_need()->server, DB3);
    seen[DB1].outcome = seen[DB2].outcome = VIEW_REFUSED;
    assert_null(only_need());
    assert_int_equal(found_n, 3);
}

/* No statement is offered that would close the master of a cluster whose file is older than its last failover. */
static void test_roles_of_an_old_file(void **state)
{
    (void)state;
    world_cluster(w)->servers[DB1].declared = ROLE_BACKUP;
    world_cluster(w)->servers[DB2].declared = ROLE_MASTER;
    const struct check_finding *f = only_need();
    assert_string_equal(f->point, "role");
    assert_int_equal(f->server, DB1);
    assert_string_equal(f->sql, "");
}

/* Regent chooses a backup where none is declared, and lets commits wait for it. */
static void test_no_declared_backup(void **state)
{
    (void)state;
    world_cluster(w)->servers[DB2].declared = ROLE_REPLICA;
    facts(DB1)->source_enabled = facts(DB1)->source_on = false;
    facts(DB2)->replica_on = facts(DB2)->replica_enabled = false;
    facts(DB1)->source_clients = 0;
    assert_null(only_need());
    world_cluster(w)->durability = DURABILITY_LOSSLESS;
    make_list();
    assert_string_equal(found[0].point, "backup");
    assert_int_equal(found[0].level, CHECK_YOU);
}

/* The same when a backup is declared and no commit waits yet. Its relay log need not be synced. */
static void test_commits_that_do_not_wait_yet(void **state)
{
    (void)state;
    facts(DB1)->source_enabled = facts(DB1)->source_on = false;
    facts(DB1)->source_clients = 0;
    facts(DB2)->replica_on = facts(DB2)->replica_enabled = false;
    assert_null(only_need());
    facts(DB2)->relay_durable = false;
    assert_null(only_need());
    facts(DB2)->mysql.drops_relay_log = true;
    assert_string_equal(only_need()->point, "relay_log_recovery");
    assert_true(only_need()->hinders);
}

/* A replica with its own writes is to be rebuilt, and is not told to acknowledge before that. */
static void test_transactions_of_its_own(void **state)
{
    (void)state;
    (void)TEXT_COPY(facts(DB2)->binlog, "0-2-101");
    assert_true(need(DB2, "transactions of its own")->hinders);
    assert_string_equal(found[0].sql, "SET GLOBAL rpl_semi_sync_master_timeout = 1000;");
    for (unsigned i = 1; i < found_n; i++) {
        assert_true(found[i].level != CHECK_YOU || text_equal(found[i].point, "transactions of its own"));
    }
    facts(DB2)->replica_on = facts(DB2)->replica_enabled = false;
    facts(DB1)->source_clients = 1;
    make_list();
    for (unsigned i = 0; i < found_n; i++) assert_string_equal(found[i].sql, "");
}

static void test_an_unfit_server_ends_the_list(void **state)
{
    (void)state;
    static const enum setting_id unfit[] = {SETTING_GALERA, SETTING_GROUP, SETTING_BINLOG_ENGINE};
    facts(DB2)->read_only = false;
    for (unsigned i = 0; i < ARRAY_LEN(unfit); i++) {
        set_good(&surveys[DB3]);
        set(DB3, unfit[i], "ON");
        assert_string_equal(only_need()->point, setting_name(NULL, unfit[i]));
        assert_true(only_need()->hinders);
    }
    facts(DB2)->read_only = true;
    world_cluster(w)->durability = DURABILITY_ASYNC;
    assert_false(only_need()->hinders);
}

static void test_status_names_what_the_backup_lacks(void **state)
{
    struct verb_outcome outcomes[FSM_SERVERS_MAX];
    struct plan_input in;
    char why[2 * FSM_TEXT_SIZE];
    struct text t = TEXT_ON(why);
    (void)state;
    world_cluster(w)->durability = DURABILITY_LOSSLESS;
    world_input(w, &in, outcomes);
    plan_report_unenrolled(&in, &t);
    assert_string_equal(why, "");
    facts(DB2)->channels[0].heartbeat_period_ms = 30000;
    plan_report_unenrolled(&in, &t);
    assert_non_null(strstr(why, "db2: its heartbeats are too rare"));
}

static void test_ring_gets_no_statements(void **state)
{
    (void)state;
    facts(DB1)->channels[facts(DB1)->channels_n++] = (struct view_channel){.source_server_id = facts(DB2)->server_id};
    assert_true(need(DB1, "source")->hinders);
    facts(DB2)->read_only = false;
    assert_string_equal(only_need()->point, "writable servers");
}

static void test_roles_are_found(void **state)
{
    (void)state;
    uint8_t master, backup;
    check_find_roles(world_cluster(w), w->view, &master, &backup);
    assert_int_equal(master, DB1);
    assert_int_equal(backup, DB2);
    facts(DB2)->replica_on = false;
    facts(DB3)->replica_on = true;
    check_find_roles(world_cluster(w), w->view, &master, &backup);
    assert_int_equal(backup, DB3);
}

/* --- MySQL --- */

static void become_mysql(const char *version)
{
    w->state->clusters[0].flavour = FLAVOUR_MYSQL;
    for (uint8_t i = 0; i < 3; i++) {
        (void)TEXT_COPY(facts(i)->version, version);
        facts(i)->executed[0] = facts(i)->binlog[0] = '\0';
    }
}

static void test_no_server_runs_ahead_to_gtid_mode(void **state)
{
    (void)state;
    become_mysql("8.4.2");
    for (uint8_t i = 0; i < 3; i++) {
        facts(i)->gtid_strict = false;
        set(i, SETTING_GTID_CONSISTENCY, "ON");
        set(i, SETTING_GTID_MODE, i == DB3 ? "OFF" : "OFF_PERMISSIVE");
    }
    assert_string_equal(need(DB1, "gtid_mode")->sql, "");
    assert_string_equal(need(DB3, "gtid_mode")->sql, "SET GLOBAL gtid_mode = OFF_PERMISSIVE;");
    for (uint8_t i = 0; i < 3; i++) set(i, SETTING_GTID_MODE, "ON_PERMISSIVE");
    assert_string_equal(need(DB1, "gtid_mode")->sql, "SET GLOBAL gtid_mode = ON;");
    facts(DB3)->channels[0].lag_ms = 5000;
    assert_string_equal(need(DB1, "gtid_mode")->sql, "");
    facts(DB3)->channels[0].lag_ms = 0;
    surveys[DB1].anonymous_n = 1;
    assert_string_equal(need(DB2, "gtid_mode")->sql, "");
    surveys[DB1].anonymous_n = 0;
    surveys[DB3].set = false;
    assert_string_equal(need(DB2, "gtid_mode")->sql, "");
}

static void test_points_of_mysql(void **state)
{
    (void)state;
    become_mysql("8.0.22");
    (void)TEXT_COPY(facts(DB2)->mysql.uuid, "same");
    (void)TEXT_COPY(facts(DB3)->mysql.uuid, "same");
    assert_true(need(DB3, "server_uuid")->hinders);
    set(DB2, SETTING_BINLOG_FORMAT, "STATEMENT");
    set(DB1, SETTING_BINLOG_FORMAT, "STATEMENT");
    assert_string_equal(need(DB1, "binlog_format")->sql, "");
    assert_non_null(strstr(need(DB2, "binlog_format")->sql, "STOP REPLICA SQL_THREAD;"));
    facts(DB2)->mysql.drops_relay_log = true;
    assert_non_null(strstr(need(DB2, "relay_log_recovery")->option, "relay_log_recovery = 0"));
    (void)TEXT_COPY(facts(DB3)->channels[0].name, "it's");
    surveys[DB3].retries_n = 10;
    assert_string_equal(need(DB3, "MASTER_RETRY_COUNT")->sql,
                        "STOP REPLICA FOR CHANNEL 'it''s'; CHANGE MASTER TO MASTER_RETRY_COUNT = 86400 FOR CHANNEL "
                        "'it''s'; START REPLICA FOR CHANNEL 'it''s';");
    facts(DB3)->channels[0].io = VIEW_IO_CONNECTING;
    assert_string_equal(need(DB3, "MASTER_RETRY_COUNT")->sql, "");
}

/* --- no line lets commits hang --- */

static void test_no_endless_wait_for_a_backup_that_is_to_restart(void **state)
{
    (void)state;
    facts(DB2)->log_replica_updates = false;
    make_list();
    assert_string_equal(found[0].sql, "SET GLOBAL rpl_semi_sync_master_timeout = 1000;");
    assert_true(found[0].hinders);
    facts(DB1)->source_timeout_ms = 1000;
    assert_string_equal(need(DB1, "rpl_semi_sync_master_timeout")->sql, "");
    assert_string_equal(need(DB1, "rpl_semi_sync_master_timeout")->option, "");
    world_cluster(w)->durability = DURABILITY_LOSSLESS;
    facts(DB1)->source_enabled = facts(DB2)->replica_on = false;
    assert_string_equal(need(DB1, "rpl_semi_sync_master_enabled")->sql, "");
}

static void test_the_last_acker_is_not_switched_off(void **state)
{
    (void)state;
    facts(DB3)->replica_on = facts(DB3)->replica_enabled = true;
    facts(DB1)->mysql.acks_n = 2;
    become_mysql("8.4.2");
    assert_non_null(strstr(need(DB3, "rpl_semi_sync_replica_enabled")->sql, "_enabled = 0;"));
    assert_string_equal(found[0].sql, "SET GLOBAL rpl_semi_sync_source_wait_for_replica_count = 1;");
    facts(DB2)->replica_on = false;
    assert_string_equal(need(DB3, "rpl_semi_sync_replica_enabled")->sql, "");
}

static void test_no_line_stops_or_starts_an_applier_in_passing(void **state)
{
    (void)state;
    (void)TEXT_COPY(facts(DB3)->binlog, "0-3-101");
    facts(DB3)->gtid_strict = false;
    assert_string_equal(need(DB3, "gtid_strict_mode")->sql, "");
    facts(DB2)->channels[0].delay_s = 3600;
    facts(DB2)->channels[0].applier = false;
    assert_string_equal(need(DB2, "MASTER_DELAY")->sql, "");
}

static void test_a_managed_cluster_is_left_to_regent(void **state)
{
    (void)state;
    for (uint8_t i = 0; i < 3; i++) surveys[i].is_managed = true;
    facts(DB2)->replica_on = facts(DB2)->replica_enabled = false;
    facts(DB3)->replica_on = facts(DB3)->replica_enabled = true;
    facts(DB1)->source_enabled = false;
    facts(DB2)->channels[0].heartbeat_period_ms = 0;
    assert_null(only_need());
    facts(DB1)->read_only = true;
    facts(DB2)->channels[0].applier = false;
    facts(DB3)->log_replica_updates = false;
    set(DB2, SETTING_ACKS, "ON");
    surveys[DB1].logins[SURVEY_CONTROL] = (struct survey_login){.asked = true, .name = "c", .missing = "RELOAD"};
    assert_true(need(DB1, "read_only")->hinders && need(DB2, "applier")->hinders);
    assert_ptr_equal(need(DB3, "maintenance"), &found[0]);
    for (unsigned i = 0; i < found_n; i++) assert_string_equal(found[i].sql, "");
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(test_settings), T(test_a_value_of_run_time_tells_nothing_of_a_start), T(test_accounts),
        T(test_a_stopped_acker_is_started_once),
        T(test_parallel_appliers), T(test_parallel_appliers_of_older_mysql),
        T(test_no_commit_waits_for_a_missing_acker), T(test_filters), T(test_replicas_that_are_not_declared),
        T(test_servers_without_an_answer), T(test_roles_are_found), T(test_roles_of_an_old_file),
        T(test_ring_gets_no_statements), T(test_status_names_what_the_backup_lacks),
        T(test_transactions_of_its_own), T(test_no_declared_backup), T(test_an_unfit_server_ends_the_list),
        T(test_commits_that_do_not_wait_yet), T(test_no_server_runs_ahead_to_gtid_mode), T(test_points_of_mysql),
        T(test_no_endless_wait_for_a_backup_that_is_to_restart), T(test_the_last_acker_is_not_switched_off),
        T(test_no_line_stops_or_starts_an_applier_in_passing), T(test_a_managed_cluster_is_left_to_regent),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
