/* The words that differ between flavours and versions (model/words.c). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "lib/base/text.h"
#include "model/advice.h"

static struct view_facts *server(const char *version)
{
    static struct view_facts facts;
    facts = (struct view_facts){.set = true};
    (void)TEXT_COPY(facts.version, version);
    return &facts;
}

static void a_version_is_three_numbers(void **state)
{
    (void)state;
    assert_int_equal(words_version("8.0.22"), 80022);
    assert_int_equal(words_version("8.4.3-3ubuntu0.1-log"), 80403);
    assert_int_equal(words_version("10.11.19-MariaDB"), 101119);
    static const char *const bad[] = {"", "8", "8.0", "8.0.", "8..1", "v8.0.1", "8.0.99999999999"};
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) assert_int_equal(words_version(bad[i]), 0);
}

static void a_word_changes_with_its_version(void **state)
{
    (void)state;
    assert_string_equal(words_for(server("8.0.21"), WORD_REPLICA), "SLAVE");
    assert_string_equal(words_for(server("8.0.22"), WORD_REPLICA), "REPLICA");
    assert_string_equal(words_for(server("8.0.22"), WORD_CHANGE_SOURCE), "CHANGE MASTER");
    assert_string_equal(words_for(server("8.0.23"), WORD_CHANGE_SOURCE), "CHANGE REPLICATION SOURCE");
    assert_string_equal(words_for(server("8.0.43"), WORD_RESET_BINLOGS), "RESET MASTER");
    assert_string_equal(words_for(server("8.4.0"), WORD_RESET_BINLOGS), "RESET BINARY LOGS AND GTIDS");
    assert_string_equal(words_for(server("11.8.2-MariaDB-log"), WORD_REPLICA), "SLAVE");
    assert_string_equal(words_for(server(""), WORD_READ_ONLY), "read_only");
}

static void each_plugin_names_its_own_settings(void **state)
{
    (void)state;
    struct view_facts *facts = server("8.0.33");
    facts->mysql.has_master_plugin = true;
    assert_string_equal(words_for(facts, WORD_SOURCE_ENABLED), "rpl_semi_sync_master_enabled");
    assert_string_equal(words_for(facts, WORD_REPLICA_ENABLED), "rpl_semi_sync_replica_enabled");
    assert_string_equal(words_for(facts, WORD_NET_TIMEOUT), "replica_net_timeout");
    facts->mysql.has_slave_plugin = true;
    assert_string_equal(words_for(facts, WORD_REPLICA_ENABLED), "rpl_semi_sync_slave_enabled");
}

static void advice_mixes_an_older_plugin_with_newer_statements(void **state)
{
    (void)state;
    struct view_facts *facts = server("8.4.3");
    facts->mysql.has_slave_plugin = true;
    assert_string_equal(ADVICE_END_ACKS(facts, "", ""),
                        "SET GLOBAL rpl_semi_sync_slave_enabled = 0, STOP REPLICA, START REPLICA there");
    assert_string_equal(ADVICE(server("8.0.22"), "", ADVICE_CHANGE("DELAY = 0", ", "), ""),
                        "STOP SLAVE, CHANGE MASTER TO MASTER_DELAY = 0, START SLAVE");
}

static void an_unread_server_has_the_words_of_its_cluster(void **state)
{
    (void)state;
    static struct fsm_cluster cluster = {.flavour = FLAVOUR_MYSQL, .servers_n = 3};
    static struct view view;
    assert_string_equal(words_for(words_speaker(&cluster, &view, 2), WORD_REPLICA), "REPLICA");
    view.managers[0].servers[1].facts = *server("8.0.19");
    assert_string_equal(words_for(words_speaker(&cluster, &view, 2), WORD_REPLICA), "SLAVE");
    view.managers[0].servers[2].facts = *server("8.0.33");
    assert_string_equal(words_for(words_speaker(&cluster, &view, 2), WORD_REPLICA), "REPLICA");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_version_is_three_numbers),
        cmocka_unit_test(a_word_changes_with_its_version),
        cmocka_unit_test(each_plugin_names_its_own_settings),
        cmocka_unit_test(advice_mixes_an_older_plugin_with_newer_statements),
        cmocka_unit_test(an_unread_server_has_the_words_of_its_cluster),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
