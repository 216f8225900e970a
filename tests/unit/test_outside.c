/* Channels from outside of the cluster: which ones they are, what is left of a position, what operators read. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "plan/outside.h"

enum { MASTER, BACKUP, BILLING_ID = 77 };

static struct fsm_cluster cluster;
static struct view_manager seen;

static int set_up(void **arg)
{
    (void)arg;
    cluster = (struct fsm_cluster){.servers_n = 2, .epoch = 1, .master = MASTER, .backup = BACKUP};
    cluster.flavour = FLAVOUR_MARIADB;
    seen = (struct view_manager){.heard = true};
    for (uint8_t i = 0; i < 2; i++) {
        cluster.servers[i].server_id = i + 1u;
        (void)TEXT_COPY(cluster.servers[i].address, i == MASTER ? "10.0.0.1:3306" : "10.0.0.2:3306");
    }
    (void)TEXT_COPY(seen.servers[MASTER].facts.binlog, "0-1-100");
    return 0;
}

static struct view_channel channel(const char *name, const char *host, uint32_t server_id)
{
    struct view_channel ch = {.source_port = 3306, .source_server_id = server_id, .io = VIEW_IO_YES, .applier = true};
    ch.gtid = true;
    (void)TEXT_COPY(ch.name, name);
    (void)TEXT_COPY(ch.source_host, host);
    (void)TEXT_COPY(ch.received, "0-1-90,7-77-5");
    return ch;
}

/* A server with these two channels. */
static struct view_facts facts_of(uint8_t server, struct view_channel a, struct view_channel b)
{
    struct view_facts f = {.set = true, .channels_n = 2, .channels = {a, b}};
    (void)TEXT_COPY(f.executed, "0-1-100,7-77-6");
    (void)TEXT_COPY(f.binlog, "0-1-100,7-77-6");
    outside_set_apart(&cluster, &seen, server, &f);
    return f;
}

static void server_ids_tell_whose_a_channel_is(void **arg)
{
    (void)arg;
    struct view_facts f = facts_of(BACKUP, channel("billing", "10.0.9.9", BILLING_ID), channel("", "db1.lan", 1));
    assert_int_equal(f.channels_n, 1);
    assert_int_equal(f.outside_n, 1);
    assert_string_equal(f.channels[0].source_host, "db1.lan");
    assert_string_equal(f.channels[1].name, "billing");
    /* The master once more, under another name and address. */
    f = facts_of(BACKUP, channel("", "10.0.0.1", 1), channel("again", "db1.lan", 1));
    assert_int_equal(f.channels_n, 2);
    assert_int_equal(f.outside_n, 0);
}

/* After a restart no server id is known. */
static void addresses_tell_before_the_first_connection(void **arg)
{
    (void)arg;
    struct view_facts f = facts_of(BACKUP, channel("billing", "10.0.9.9", 0), channel("", "10.0.0.1", 0));
    assert_int_equal(f.outside_n, 1);
    assert_string_equal(f.channels[1].name, "billing");
    /* Neither is known to be the cluster's: none is left alone. */
    f = facts_of(BACKUP, channel("billing", "10.0.9.9", 0), channel("", "db1.lan", 0));
    assert_int_equal(f.channels_n, 2);
    /* A master needs no channel of the cluster's. */
    f = facts_of(MASTER, channel("billing", "10.0.9.9", 0), channel("old", "10.0.0.2", 0));
    assert_int_equal(f.outside_n, 1);
}

/* CHANGE MASTER keeps the id of the last source, which may have left the cluster. */
static void a_repointed_channel_is_known_by_its_address_until_it_connects(void **arg)
{
    (void)arg;
    for (enum view_io io = VIEW_IO_NO; io <= VIEW_IO_YES; io++) {
        struct view_channel own = channel("", "10.0.0.1", 9), billing = channel("billing", "10.0.9.9", BILLING_ID);
        own.io = billing.io = io;
        assert_int_equal(facts_of(BACKUP, own, billing).outside_n, io == VIEW_IO_YES ? 2 : 1);
    }
}

static void domains_from_outside_are_left_out_of_positions(void **arg)
{
    (void)arg;
    struct view_channel own = channel("", "10.0.0.1", 1), billing = channel("billing", "10.0.9.9", BILLING_ID);
    struct view_facts f = facts_of(BACKUP, own, billing);
    assert_string_equal(f.executed, "0-1-100");
    assert_string_equal(f.binlog, "0-1-100");
    assert_string_equal(f.channels[0].received, "0-1-90");
    /* On the master they are domains of the cluster; and so they are for whoever has them from it. */
    f = facts_of(MASTER, own, billing);
    assert_string_equal(f.binlog, "0-1-100,7-77-6");
    (void)TEXT_COPY(seen.servers[MASTER].facts.binlog, "0-1-100,7-77-9");
    f = facts_of(BACKUP, own, billing);
    assert_string_equal(f.executed, "0-1-100,7-77-6");
}

static void one_channel_is_as_ever(void **arg)
{
    (void)arg;
    struct view_facts f = {.set = true, .channels_n = 1, .channels = {channel("", "db1.lan", 0)}};
    (void)TEXT_COPY(f.executed, "0-1-100,7-77-6");
    outside_set_apart(&cluster, &seen, BACKUP, &f);
    assert_int_equal(f.channels_n, 1);
    assert_string_equal(f.executed, "0-1-100,7-77-6");
}

static void enrolment_refuses_what_cannot_be_kept_apart(void **arg)
{
    (void)arg;
    struct view_channel own = channel("", "10.0.0.1", 1), billing = channel("billing", "10.0.9.9", BILLING_ID);
    struct view_facts master = {.set = true};
    (void)TEXT_COPY(master.binlog, "0-1-100");
    struct view_facts f = facts_of(BACKUP, own, billing);
    assert_null(outside_problem(&f, &master));
    f.channels[1].gtid = false;
    assert_non_null(strstr(outside_problem(&f, &master), "without GTID"));
    f.channels[1].gtid = true;
    (void)TEXT_COPY(f.channels[1].received, "0-77-101");
    assert_non_null(strstr(outside_problem(&f, &master), "gtid_domain_id of its own"));
    f.channels[1].source_server_id = 0;
    assert_non_null(strstr(outside_problem(&f, &master), "has not connected yet"));
}

static void a_stopped_channel_is_told(void **arg)
{
    char told[FSM_TEXT_SIZE];
    struct text t = TEXT_ON(told);
    (void)arg;
    struct view_facts f = facts_of(BACKUP, channel("", "10.0.0.1", 1), channel("billing", "10.0.9.9", BILLING_ID));
    outside_add_trouble(&f, &t);
    assert_string_equal(told, "");
    f.channels[1].io = VIEW_IO_NO;
    outside_add_trouble(&f, &t);
    assert_non_null(strstr(told, "'billing' (from 10.0.9.9:3306)"));
}

static void what_the_others_lack_is_told(void **arg)
{
    static struct view view;
    char told[FSM_TEXT_SIZE];
    struct text t = TEXT_ON(told);
    (void)arg;
    view = (struct view){.managers_n = 1, .managers = {{.heard = true}}};
    cluster.servers_n = 3;
    (void)TEXT_COPY(cluster.servers[BACKUP].name, "db2");
    (void)TEXT_COPY(cluster.servers[2].name, "db3");
    cluster.servers[2].state = SERVER_MEMBER;
    struct view_channel billing = channel("billing", "10.0.9.9", BILLING_ID);
    (void)TEXT_COPY(billing.received, "0-1-90,7-77-5000");
    view.managers[0].servers[BACKUP].facts = facts_of(BACKUP, channel("", "10.0.0.1", 1), billing);
    struct view_facts *other = &view.managers[0].servers[2].facts;
    other->set = true;
    (void)TEXT_COPY(other->executed, "0-1-100,7-77-4900");
    outside_add_missing(&cluster, &view, BACKUP, &t);
    assert_string_equal(told, "");
    (void)TEXT_COPY(other->executed, "0-1-100");
    outside_add_missing(&cluster, &view, BACKUP, &t);
    assert_non_null(strstr(told, "db3 lacks 5000 transactions that db2 has from outside"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(server_ids_tell_whose_a_channel_is, set_up),
        cmocka_unit_test_setup(addresses_tell_before_the_first_connection, set_up),
        cmocka_unit_test_setup(a_repointed_channel_is_known_by_its_address_until_it_connects, set_up),
        cmocka_unit_test_setup(domains_from_outside_are_left_out_of_positions, set_up),
        cmocka_unit_test_setup(one_channel_is_as_ever, set_up),
        cmocka_unit_test_setup(enrolment_refuses_what_cannot_be_kept_apart, set_up),
        cmocka_unit_test_setup(a_stopped_channel_is_told, set_up),
        cmocka_unit_test_setup(what_the_others_lack_is_told, set_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
