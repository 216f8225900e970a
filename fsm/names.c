/* Names and texts of the result codes of fsm/command.h. PURE. */
#include "fsm/command.h"
#include "lib/base/text.h"

static const char *pick(const char *const *names, size_t n, int value)
{
    return value >= 0 && (size_t)value < n ? names[value] : "?";
}

const char *fsm_code_text(enum fsm_code code)
{
    static const char *const texts[] = {
#define X(id, text) text,
        FSM_CODES(X)
#undef X
    };
    return pick(texts, ARRAY_LEN(texts), (int)code);
}

const char *fsm_code_name(enum fsm_code code)
{
    switch (code) {
    case FSM_OK: return "ok";
    case FSM_NOT_FOUND: return "not_found";
    case FSM_EXISTS: return "exists";
    case FSM_INVALID: return "invalid";
    case FSM_BUSY: return "busy";
    case FSM_STALE: return "stale";
    case FSM_FULL: return "full";
    case FSM_UNSAFE: return "unsafe";
    case FSM_UNKNOWN: return "unknown";
    case FSM_EXPIRED: return "expired";
    case FSM_CODES_N: break;
    }
    return "?";
}
