/* What `regent upgrade` makes of the managers' JSON: its hosts, their order, and its doubts. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "cmd/regent/deploy/upgrade_health.c"
#include "cmd/regent/deploy/upgrade_hosts.c"
#include "cmd/regent/render/render_text.c"

#define MEMBER(name, host, more) "{'name':'" name "','address':'" host ":7401','role':'voter','want':'voter'," more "}"
#define FOLLOWS "'contact_ms':20,'lag':1,'match_index':9"
#define SERVER(name, host)                                                                                            \
    "{'name':'" name "','address':'" host ":3306','health':'ok','agent':{'connected':true,'age_ms':100}}"

static const char members[] = "{'leader':'m1','members':[" MEMBER("m1", "a", "'leader':true") ","
    MEMBER("m2", "b", FOLLOWS) "," MEMBER("m3", "c", FOLLOWS) "]}";
static const char status[] = "{'clusters':[{'name':'shop','state':'ok','master':'db1','lossless':true,"
    "'lease':{'state':'held'},'failover':{'possible':true},'servers':[" SERVER("db1", "alias") "," SERVER("db2", "d")
    "," SERVER("db3", "c") ",{'name':'db4','address':'e:3306','health':'ok'}]}]}";

static struct upgrade_hosts hosts;
static struct upgrade_look before, now;
static char reason[512];

static json_t *parse(const char *text)
{
    char quoted[2048];
    assert_true(TEXT_COPY(quoted, text));
    for (char *c = quoted; (c = strchr(c, '\'')) != NULL;) *c = '"';
    json_t *json = json_loads(quoted, 0, NULL);
    assert_non_null(json);
    return json;
}

static int forget(void **state)
{
    (void)state;
    json_t *all[] = {before.members, before.status, now.members, now.status};
    for (unsigned i = 0; i < 4; i++) json_decref(all[i]);
    before = now = (struct upgrade_look){0};
    return 0;
}

/* The hosts as upgrade_inspect() would leave them; "alias" is another name of b. */
static void begin(void)
{
    struct err e = {0};
    (void)forget(NULL);
    before = (struct upgrade_look){parse(members), parse(status), 9};
    now = (struct upgrade_look){parse(members), parse(status), 9};
    assert_int_equal(upgrade_find_hosts(&hosts, &now, &e), 0);
    for (struct upgrade_host *h = hosts.list; h < hosts.list + hosts.n; h++) {
        (void)TEXT_COPY(h->machine, text_equal(h->address, "alias") ? "b" : h->address);
        (void)TEXT_COPY(h->manager_unit, text_equal(h->machine, "d") ? "down" : "current");
        (void)TEXT_COPY(h->agent_unit, text_equal(h->machine, "a") ? "down" : "current");
    }
}

static const char *order(void)
{
    struct text t = TEXT_ON(reason);
    upgrade_sort_hosts(&hosts, &now);
    for (unsigned i = 0; i < hosts.n; i++) text_add(&t, hosts.list[i].address);
    return reason;
}

static void one_machine_is_visited_once_and_in_order(void **state)
{
    struct err e = {0};
    (void)state;
    begin();
    assert_int_equal(upgrade_match_hosts(&hosts, &e), 0);
    assert_string_equal(order(), "cbad");
    hosts.list[3].is_unfinished = true;
    assert_string_equal(order(), "dcba");
}

static void hosts_that_differ_from_the_group_are_refused(void **state)
{
    struct err e = {0};
    (void)state;
    begin();
    (void)TEXT_COPY(hosts.list[1].machine, "a");
    assert_int_equal(upgrade_match_hosts(&hosts, &e), -EINVAL);
    assert_non_null(strstr(e.text, "the managers m1 and m2 are both on a"));
    begin();
    (void)TEXT_COPY(hosts.list[0].agent_unit, "current");
    assert_int_equal(upgrade_match_hosts(&hosts, &e), -EINVAL);
    assert_non_null(strstr(e.text, "a runs a regent-agent that the group does not have"));
    begin();
    (void)TEXT_COPY(hosts.list[0].manager_unit, "foreign");
    assert_int_equal(upgrade_match_hosts(&hosts, &e), -EINVAL);
}

/* Changes the member, server or cluster 'name'. Returns the doubt, or "". */
static const char *doubt(const char *name, const char *change, bool is_same_judge)
{
    struct text why = TEXT_ON(reason);
    begin();
    json_t *cluster = find_named(now.status, "clusters", "shop");
    json_t *to = name[0] == 'm' ? find_named(now.members, "members", name) : find_named(cluster, "servers", name);
    assert_int_equal(json_object_update_new(to != NULL ? to : cluster, parse(change)), 0);
    bool is_well = upgrade_has_same_masters(&before, &now, &why) && upgrade_is_calm(&now, &hosts, NULL, &why) &&
                   upgrade_is_no_worse(&before, &now, is_same_judge, &why);
    assert_int_equal(is_well, why.len == 0);
    return reason;
}

static void each_doubt_is_named(void **state)
{
    static const char *const cases[][3] = {
        {"m2", "{'contact_ms':null}", "m2 does not answer"},
        {"m2", "{'contact_ms':1500}", "m2 does not answer"},
        {"m2", "{'match_index':8}", "m2 lags"},
        {"m2", "{'want':'standby'}", "m2 is joining, leaving"},
        {"db2", "{'agent':{'connected':false,'age_ms':100}}", "the agent of db2 does not report"},
        {"db2", "{'job':{'state':'running','kind':'rebuild'}}", "a job runs on db2"},
        {"db4", "{'health':'down'}", "db4 of shop is down"},
        {"shop", "{'master':'db2'}", "has changed from db1 to db2"},
        {"shop", "{'state':'stalled'}", "shop is stalled"},
        {"shop", "{'plan':{'state':'running'}}", "a plan runs"},
        {"shop", "{'verification':{'state':'running'}}", "a verification"},
        {"shop", "{'lossless':false}", "no longer lossless"},
        {"shop", "{'lease':{'state':'asked'}}", "no longer has its lease"},
        {"shop", "{'state':'degraded'}", "no longer ok"},
        {"shop", "{'failover':{'possible':false}}", "no longer fail over"},
    };
    (void)state;
    assert_string_equal(doubt("shop", "{}", true), "");
    for (unsigned i = 0; i < sizeof cases / sizeof *cases; i++) {
        if (strstr(doubt(cases[i][0], cases[i][1], true), cases[i][2]) == NULL) fail_msg("%s: %s", cases[i][1], reason);
    }
}

static void a_newer_leader_may_see_more_but_lose_nothing(void **state)
{
    (void)state;
    assert_string_equal(doubt("shop", "{'state':'degraded'}", false), "");
    assert_string_not_equal(doubt("shop", "{'lossless':false}", false), "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_machine_is_visited_once_and_in_order),
        cmocka_unit_test(hosts_that_differ_from_the_group_are_refused),
        cmocka_unit_test(each_doubt_is_named),
        cmocka_unit_test(a_newer_leader_may_see_more_but_lose_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, forget);
}
