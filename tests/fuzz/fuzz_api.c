/* Fuzz: the parameters of the API, as "PATH?QUERY" or "PATH BODY". What is taken must be a request that the leader
 * decodes, unless each manager answers that route by itself. */
#include "manager/http/http.h"
#include "manager/http/routes.h"
#include "tests/fuzz/fuzz.h"

static void check_request(const struct client_request *request)
{
    static struct client_request again;
    void *data;
    size_t size;

    MUST(client_request_encode(request, &data, &size) == 0);
    MUST(client_request_decode(&again, data, size, NULL) == 0);
    MUST(again.op == request->op && again.dry_run == request->dry_run);
    free(data);
}

static bool run(const uint8_t *data, size_t size)
{
    static struct route_order order;
    char text[HTTP_TARGET_SIZE];
    struct err e = {0};

    if (size >= sizeof(text)) return false;
    memcpy(text, data, size);
    text[size] = '\0';
    char *rest = text + strcspn(text, "? "), mark = *rest;
    if (mark != '\0') *rest++ = '\0';
    const struct command *route = route_find(text);
    json_t *given = mark == ' ' ? json_loads(rest, 0, NULL) : http_read_query(rest, &e);
    bool is_read = route != NULL && json_is_object(given);
    bool is_taken = is_read && route_read(route, given, &order, &e) == 0;
    json_decref(given);
    if (is_taken && route->op == CLIENT_none) MUST(order.request.op == CLIENT_none);
    else if (is_taken) check_request(&order.request);
    else MUST(!is_read || e.text[0] != '\0');
    return is_taken;
}

static void seed(void)
{
    fuzz_put_text("/v1/status");
    fuzz_put_text("/v1/host/progress");
    fuzz_put_text("/v1/events?cluster=sh%6fp&since=12&follow=false");
    fuzz_put_text("/v1/switchover {\"cluster\": \"shop\", \"to\": \"db2\", \"kill_after\": \"30s\", \"epoch\": 3}");
    fuzz_put_text("/v1/maintenance/on {\"cluster\": \"shop\", \"reason\": \"kernel\", \"for\": \"2h\"}");
    fuzz_put_text("/v1/server/rebuild {\"cluster\": \"shop\", \"server\": \"db3\", \"from\": \"db2\", \"dump\": true}");
    fuzz_put_text("/v1/server/remove {\"cluster\": \"shop\", \"server\": \"db3\", \"gone\": true}");
    fuzz_put_text("/v1/channel/return {\"cluster\": \"east\", \"policy\": \"merge\"}");
    fuzz_put_text("/v1/channel/add {\"file\": \"channels: [{name: a-b, from: a, to: b}]\"}");
    fuzz_put_text("/v1/member/demote {\"member\": \"m2\"}");
}

FUZZ_TARGET(api, run, seed)
