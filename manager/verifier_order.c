/* The orders for a worker: verifier_order.h. */
#include "manager/verifier_order.h"

#include <errno.h>
#include <string.h>

#include "fsm/verify.h"
#include "manager/credentials.h"
#include "manager/ops/report.h"
#include "plan/doubt.h"
#include "plan/verify.h"

/* Without a group of its own, the probe account is each other account too. NULL: 'e' says why. */
static json_t *read_account(const struct fsm_cluster *cluster, const char *suffix, struct err *e)
{
    struct db_endpoint a = {0};
    int rv = credentials_read_for(&a, cluster->defaults_file, cluster->group, suffix, e);
    if (rv == -ENOENT && suffix[0] != '\0') rv = credentials_read(&a, cluster->defaults_file, cluster->group, e);
    if (rv != 0) return NULL;
    json_t *password = json_array(); /* It need not be UTF-8. */
    for (const char *p = a.password; *p != '\0'; p++) MUST(json_array_append_new(password, json_integer(*p)) == 0);
    json_t *out = json_pack("{s:o, s:o, s:o, s:o, s:o, s:b}", "user", report_string(a.user), "password", password,
                            "tls_ca", report_string(a.tls_ca), "tls_cert", report_string(a.tls_cert), "tls_key",
                            report_string(a.tls_key), "tls_verify_host", a.tls_verify_host);
    explicit_bzero(&a, sizeof a);
    return out;
}

static void add_server(json_t *list, const struct fsm_server *s, const char *problem)
{
    json_t *one = json_pack("{s:s, s:s, s:o, s:s?, s:b, s:o}", "name", s->name, "address", s->address, "identity",
                            report_string(s->identity), "problem", problem, "differs", s->difference.is_found,
                            "differs_in", report_string(s->difference.table));
    MUST(json_array_append_new(list, one) == 0);
}

/* What all orders have. Takes 'servers'. */
static json_t *begin_order(const struct plan_input *input, json_t *servers, struct err *e)
{
    const struct fsm_cluster *c = &input->state->clusters[input->cluster];
    json_t *probe = read_account(c, "", e), *control = probe != NULL ? read_account(c, "-control", e) : NULL;
    if (control == NULL) {
        json_decref(probe);
        json_decref(servers);
        return NULL;
    }
    return json_pack("{s:s, s:o, s:o, s:o, s:I, s:o}", "flavour", fsm_flavour_name(c->flavour), "probe", probe,
                     "control", control, "servers", servers, "led_ms", (json_int_t)input->led_ms, "filters",
                     report_string(c->filters));
}

json_t *order_for_verification(const struct plan_input *input, struct err *e)
{
    const struct fsm_cluster *c = &input->state->clusters[input->cluster];
    json_t *servers = json_array();
    add_server(servers, &c->servers[c->master], NULL);
    for (uint8_t i = 0; i < c->servers_n; i++)
        if (i != c->master) add_server(servers, &c->servers[i], verify_problem(input, i));
    json_t *order = begin_order(input, servers, e);
    if (order == NULL) return NULL;
    bool has_policy = !c->verify.repairs && c->verify_spec.policy != REMEDY_REPORT;
    json_t *more = json_pack("{s:I, s:o, s:s, s:b, s:s?}", "id", (json_int_t)c->verify.id, "table",
                             report_string(c->verify.table), "remedy", fsm_remedy_name(verify_remedy(c)), "by_operator",
                             c->verify.repairs, "hindrance", has_policy ? verify_policy_hindrance(c) : NULL);
    MUST(json_object_update_new(order, more) == 0);
    return order;
}

json_t *order_for_check(const struct plan_input *input, uint8_t server, enum fsm_check check, struct err *e)
{
    const struct fsm_cluster *c = &input->state->clusters[input->cluster];
    const struct fsm_doubt *doubt = &c->servers[server].doubt;
    json_t *replication = check == CHECK_SHUTDOWN ? read_account(c, "-replication", e) : json_null();
    if (replication == NULL) return NULL;
    json_t *servers = json_array();
    bool compares = check != CHECK_FLUSH && check != CHECK_SHUTDOWN;
    uint8_t last = compares && server == c->master ? doubt_find_witness(input) : server;
    MUST(last != FSM_SERVER_NONE); /* doubt_check_problem() */
    if (compares) add_server(servers, &c->servers[c->master], NULL);
    add_server(servers, &c->servers[last], NULL);
    uint32_t causes = doubt->causes;
    json_t *order = begin_order(input, servers, e);
    json_t *more = json_pack("{s:s, s:b, s:b, s:I, s:o}", "check", fsm_check_name(check), "copy",
                             (causes & (DOUBT_BY_COPY | DOUBT_BY_REPEAT)) != 0, "undo", (causes & DOUBT_BY_UNDO) != 0,
                             "cut_job", (json_int_t)((causes & DOUBT_BY_CUT) != 0 ? doubt->cut_job : 0),
                             "replication", replication);
    if (order != NULL) MUST(json_object_update(order, more) == 0);
    json_decref(more);
    return order;
}
