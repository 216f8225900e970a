/* /throttle: throttle.h. */
#include "manager/http/throttle.h"

#include <errno.h>

#include "lib/yaml/schema.h"
#include "manager/ops/report.h"

static int read_parameters(json_t *given, const struct fsm_state *state, uint8_t *place, uint64_t *lag_max_ms,
                           struct err *e)
{
    const char *name = json_string_value(json_object_get(given, "cluster"));
    const char *lag = json_string_value(json_object_get(given, "lag"));
    if (name == NULL || json_object_size(given) != (lag != NULL ? 2u : 1u))
        return err_set(e, -EINVAL, "/throttle wants ?cluster=NAME, and takes no other parameter than lag");
    const struct fsm_cluster *cluster = fsm_cluster_find(state, name);
    if (cluster == NULL) return err_set(e, -ENOENT, "no cluster \"%.64s\"", name);
    if (cluster->flavour == FLAVOUR_NDB) return err_set(e, -EINVAL, "an NDB cluster has no replicas to wait for");
    *place = fsm_cluster_index(state, cluster);
    *lag_max_ms = fsm_failover_budget_ms(cluster->failover_budget_ms);
    if (lag != NULL && !schema_parse_duration(lag, lag_max_ms))
        return err_set(e, -EINVAL, "lag wants a time with its unit, like 10s or 2m, not \"%.40s\"", lag);
    return 0;
}

static void answer(const struct checks_world *w, struct http *http, const char *query)
{
    uint8_t place = 0;
    struct err e = {0};
    uint64_t lag_max_ms = 0;
    json_t *given = http_read_query(query, &e);
    int rv = given != NULL ? read_parameters(given, w->state, &place, &lag_max_ms, &e) : -EINVAL;
    json_decref(given);
    if (rv != 0) {
        if (rv == -ENOENT) http_refuse_as(http, HTTP_STATUS_NOT_FOUND, REFUSAL_NO_CLUSTER, e.text);
        else http_refuse(http, HTTP_STATUS_BAD_REQUEST, NULL, "%s", e.text);
        return;
    }
    bool is_needed;
    json_t *json = report_throttle(w->state, place, w->view(w->ctx, place), (int64_t)lag_max_ms, &is_needed);
    MUST(json_object_set_new(json, "stale", json_boolean(!w->has_leader)) == 0);
    if (is_needed) http_send_json(http, HTTP_STATUS_TOO_MANY_REQUESTS, "Retry-After: 1", json);
    else http_send_json(http, HTTP_STATUS_OK, NULL, json);
}

bool throttle_answer(const struct checks_world *w, struct http *http, const struct http_request *r)
{
    if (!text_equal(r->path, "/throttle")) return false;
    if (r->method == HTTP_GET || r->method == HTTP_HEAD) answer(w, http, r->query);
    else http_refuse(http, HTTP_STATUS_METHOD_NOT_ALLOWED, "Allow: GET, HEAD", "/throttle wants GET");
    return true;
}
