/* Alarms whose cause may last unseen (manager/alarms/hidden.c), first of all that for a missing virtual IP.
 * manager/alarms/alarms.c is compiled into this test. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "fsm/invariant.h"
#include "manager/alarms/alarms.c"
#include "plan/host_times.h"
#include "tests/unit/handmade.h"

static const struct host_view *heard; /* The agent of the master. */
static int64_t led_ms;

static bool give_input(void *ctx, uint8_t cluster, struct plan_input *out, const char **next)
{
    bool is_given = handmade_input(ctx, cluster, out, next);
    out->hosts[0] = heard;
    out->led_ms = led_ms;
    return is_given;
}

static void fill_world(void *arg, struct answer_world *world)
{
    *world = ((struct handmade *)arg)->world;
    world->plan_input = give_input;
}

static bool is_open_after_search(struct alarms *a)
{
    search(a, 0);
    for (unsigned i = 0; alarms_at(a, i) != NULL; i++) {
        if (alarms_at(a, i)->problem == PROBLEM_NO_VIP) return true;
    }
    return false;
}

static bool has_after_search(struct alarms *a, enum alarm_cause cause)
{
    search(a, 0);
    for (unsigned i = 0; alarms_at(a, i) != NULL; i++) {
        if (alarms_at(a, i)->cause == cause) return true;
    }
    return false;
}

static void leader_that_hears_no_agent_does_not_end_it(void **state)
{
    static struct config config;
    static struct host_view agent = {.age_ms = 60000, .report.has_vip = true};
    struct handmade *h = handmade_new();
    struct alarms *a = alarms_new(&config, NULL, &(struct serve_hooks){h, fill_world, NULL});
    (void)state;
    assert_false(is_open_after_search(a));
    heard = &agent;
    assert_true(is_open_after_search(a));
    heard = NULL;
    assert_true(is_open_after_search(a));
    heard = &agent;
    agent = (struct host_view){.is_connected = true}; /* The cluster has no virtual IP any more. */
    assert_false(is_open_after_search(a));
    alarms_free(a);
    free(h);
}

static void agent_that_cannot_take_the_address_raises_it(void **state)
{
    static struct config config;
    static struct host_view agent = {.is_connected = true, .report.has_vip = true};
    struct handmade *h = handmade_new();
    struct alarms *a = alarms_new(&config, NULL, &(struct serve_hooks){h, fill_world, NULL});
    (void)state;
    heard = &agent;
    assert_false(is_open_after_search(a)); /* It has had no order of this leader. */
    led_ms = HOST_SEARCH_MS + 1;
    assert_true(is_open_after_search(a));
    agent.report.vip_left_ms = 2000;
    assert_false(is_open_after_search(a));
    alarms_free(a);
    free(h);
}

static void new_leader_does_not_end_it_while_it_waits_for_the_agents(void **state)
{
    static struct config config;
    static struct host_view agent = {.is_connected = true, .report.has_vip = true};
    struct handmade *h = handmade_new();
    struct alarms *a = alarms_new(&config, NULL, &(struct serve_hooks){h, fill_world, NULL});
    (void)state;
    heard = &agent;
    led_ms = HOST_SEARCH_MS + 1;
    assert_true(is_open_after_search(a));
    led_ms = 0;
    assert_true(is_open_after_search(a));
    agent.report.vip_left_ms = 2000;
    assert_false(is_open_after_search(a));
    alarms_free(a);
    free(h);
}

static void store_that_cannot_be_read_ends_none_of_its_alarms(void **state)
{
    static struct config config;
    static struct host_view agent = {.is_connected = true, .report.version = "10.11.19-MariaDB"};
    struct handmade *h = handmade_new();
    struct alarms *a = alarms_new(&config, NULL, &(struct serve_hooks){h, fill_world, NULL});
    struct host_archive *archive = &agent.report.archive;
    (void)state;
    (void)TEXT_COPY(h->state.clusters[0].backup_store, "/mnt/backups");
    h->state.clusters[0].backup_every_s = 86400;
    agent.report.can_use_store = true;
    heard = &agent;
    *archive = (struct host_archive){.is_read = true, .to.us = HANDMADE_TIME, .damage = "a segment is missing"};
    assert_true(has_after_search(a, ALARM_STORE) && has_after_search(a, ALARM_BACKUP));
    *archive = (struct host_archive){.problem = "Input/output error"};
    assert_true(has_after_search(a, ALARM_STORE) && has_after_search(a, ALARM_BACKUP));
    *archive = (struct host_archive){.is_read = true, .to.us = HANDMADE_TIME, .backed_up.us = HANDMADE_TIME};
    assert_false(has_after_search(a, ALARM_STORE) || has_after_search(a, ALARM_BACKUP));
    alarms_free(a);
    free(h);
}

static void long_transaction_does_not_end_the_alarm_for_lag(void **state)
{
    static struct config config = {.alarm_lag_ms = 300000};
    struct handmade *h = handmade_new();
    struct alarms *a = alarms_new(&config, NULL, &(struct serve_hooks){h, fill_world, NULL});
    (void)state;
    heard = NULL;
    HANDMADE_FACTS(h, 3, f->channels[0].lag_ms = 3600000);
    assert_true(has_after_search(a, ALARM_LAG));
    HANDMADE_FACTS(h, 3, f->held_up_ms = 60000);
    assert_true(has_after_search(a, ALARM_SERVER) && has_after_search(a, ALARM_LAG));
    HANDMADE_FACTS(h, 3, f->channels[0].lag_ms = 0);
    assert_false(has_after_search(a, ALARM_LAG));
    alarms_free(a);
    free(h);
}

static void expired_certificate_stays_open_without_its_owner(void **state)
{
    static struct config config;
    static struct host_view agent = {.is_connected = true, .not_after_s = HANDMADE_TIME / 1000000 + 60};
    struct handmade *h = handmade_new();
    struct alarms *a = alarms_new(&config, NULL, &(struct serve_hooks){h, fill_world, NULL});
    (void)state;
    h->state.clusters[0].servers[0].agent = AGENT_KNOWN;
    heard = &agent;
    assert_true(has_after_search(a, ALARM_AGENT_CERTIFICATE));
    heard = NULL;
    assert_true(has_after_search(a, ALARM_AGENT_CERTIFICATE));
    h->state.clusters[0].servers[0].agent = AGENT_FORGOTTEN;
    assert_false(has_after_search(a, ALARM_AGENT_CERTIFICATE));

    h->state.members[0] = (struct fsm_member){.id = 2, .name = "m2", .role = MEMBER_VOTER, .want = MEMBER_VOTER};
    h->state.members_n = 1;
    h->state.members_next = 3;
    h->node.hellos[0] = (struct hello){.manager_id = 2, .not_after_s = agent.not_after_s};
    for (unsigned step = 0; step < 3; step++) { /* It is connected, refused, and connected with a new one. */
        h->node.hellos_n = step == 1 ? 0 : 1;
        if (step == 2) h->node.hellos[0].not_after_s += 400 * 86400;
        search(a, GROUP);
        assert_int_equal(has_after_search(a, ALARM_CERTIFICATE), step < 2);
    }
    alarms_free(a);
    free(h);
}

static void silent_agent_raises_an_alarm_until_it_reports_or_is_forgotten(void **state)
{
    static struct config config;
    static struct host_view agent = {.is_connected = true};
    struct handmade *h = handmade_new();
    struct alarms *a = alarms_new(&config, NULL, &(struct serve_hooks){h, fill_world, NULL});
    (void)state;
    h->state.clusters[0].servers[0].agent = AGENT_KNOWN;
    heard = &agent;
    led_ms = HOST_SEARCH_MS + 1;
    assert_false(has_after_search(a, ALARM_AGENT));
    agent.age_ms = 60000;
    assert_true(has_after_search(a, ALARM_AGENT));
    heard = NULL; /* A new leader. */
    led_ms = 0;
    assert_true(has_after_search(a, ALARM_AGENT));
    heard = &agent;
    agent.age_ms = 0;
    assert_false(has_after_search(a, ALARM_AGENT));

    heard = NULL;
    led_ms = HOST_SEARCH_MS + 1;
    assert_true(has_after_search(a, ALARM_AGENT));
    h->state.clusters[0].servers[0].agent = AGENT_FORGOTTEN;
    assert_false(has_after_search(a, ALARM_AGENT));
    h->state.clusters[0].servers[0].agent = AGENT_KNOWN;
    assert_true(has_after_search(a, ALARM_AGENT));
    h->state.clusters[0].servers[0].maintenance = true;
    assert_false(has_after_search(a, ALARM_AGENT));
    alarms_free(a);
    free(h);
}

static void it_ends_when_another_site_has_taken_over(void **state)
{
    static struct config config;
    struct handmade *h = handmade_new();
    struct alarms *a = alarms_new(&config, NULL, &(struct serve_hooks){h, fill_world, NULL});
    (void)state;
    heard = NULL;
    for (uint8_t i = 0; i < h->state.clusters[0].servers_n; i++) handmade_fails(h, i, VIEW_TIMED_OUT);
    assert_true(has_after_search(a, ALARM_NO_WRITES));
    h->state.clusters[1] = h->state.clusters[0];
    (void)TEXT_COPY(h->state.clusters[1].name, "west");
    for (unsigned i = 0; i < 2; i++) h->state.clusters[i].site = (struct fsm_site){.primary = "west", .epoch = 2};
    h->state.clusters[0].channels_n = 1;
    h->state.clusters[0].channels[0].spec = (struct fsm_channel_spec){.name = "site", .from = "west", .to = "shop"};
    h->state.version = 3;
    assert_null(fsm_cluster_invariant(&h->state, &h->state.clusters[0]));
    assert_false(has_after_search(a, ALARM_NO_WRITES));
    alarms_free(a);
    free(h);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(leader_that_hears_no_agent_does_not_end_it),
                                       cmocka_unit_test(agent_that_cannot_take_the_address_raises_it),
                                       cmocka_unit_test(new_leader_does_not_end_it_while_it_waits_for_the_agents),
                                       cmocka_unit_test(store_that_cannot_be_read_ends_none_of_its_alarms),
                                       cmocka_unit_test(long_transaction_does_not_end_the_alarm_for_lag),
                                       cmocka_unit_test(expired_certificate_stays_open_without_its_owner),
                                       cmocka_unit_test(silent_agent_raises_an_alarm_until_it_reports_or_is_forgotten),
                                       cmocka_unit_test(it_ends_when_another_site_has_taken_over)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
