/* Why a request has failed, as a code: client.h. */
#include <jansson.h>
#include <string.h>

#include "lib/base/text.h"
#include "proto/client.h"

static const char *const names[REFUSALS_N] = {
    [REFUSAL_none] = "",
#define X(id, name) [REFUSAL_##id] = name,
    CLIENT_REFUSALS(X)
#undef X
};

const char *client_refusal_name(enum client_refusal refusal)
{
    return names[refusal];
}

enum client_refusal client_refusal_named(const char *name)
{
    for (enum client_refusal r = 0; name != NULL && r < REFUSALS_N; r++)
        if (text_equal(names[r], name)) return r;
    return REFUSAL_none;
}

enum client_refusal client_refusal_of(const struct client_answer *a)
{
    switch (a->code) {
    case CLIENT_OK:
    case CLIENT_MORE:
    case CLIENT_REDIRECT: return REFUSAL_none;
    case CLIENT_USAGE: return REFUSAL_UNKNOWN;
    case CLIENT_NO_LEADER: return REFUSAL_NO_LEADER;
    case CLIENT_UNKNOWN: return REFUSAL_OUTCOME_UNKNOWN;
    case CLIENT_EXPIRED: return REFUSAL_EXPIRED;
    case CLIENT_FAILED:
    case CLIENT_REFUSED: break;
    }
    if (a->refusal != REFUSAL_none) return a->refusal;
    json_t *json = a->json != NULL ? json_loads(a->json, 0, NULL) : NULL;
    enum client_refusal of_result = client_refusal_named(json_string_value(json_object_get(json, "result")));
    json_decref(json);
    if (of_result != REFUSAL_none) return of_result;
    return a->code == CLIENT_REFUSED ? REFUSAL_UNSAFE : REFUSAL_FAILED;
}

enum client_refusal client_refusal_of_old_text(const char *text)
{
    if (strstr(text, "no cluster \"") != NULL) return REFUSAL_NO_CLUSTER;
    if (strstr(text, "has no server \"") != NULL) return REFUSAL_NO_SERVER;
    if (strstr(text, "has no member \"") != NULL) return REFUSAL_NO_MEMBER;
    return strstr(text, "no plan ") != NULL ? REFUSAL_NO_PLAN : REFUSAL_none;
}
