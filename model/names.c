/* Names and texts of the enums of views and verbs, each from its one list. PURE. */
#include "model/verb.h"

const char *view_outcome_text(enum view_outcome outcome)
{
    static const char *const texts[] = {
#define X(id, text) text,
        VIEW_OUTCOMES(X)
#undef X
    };
    return (size_t)outcome < ARRAY_LEN(texts) ? texts[outcome] : "?";
}

const char *verb_name(enum verb_kind kind)
{
    static const char *const names[] = {
        "none",
#define X(id, name) #name,
        VERB_KINDS(X)
#undef X
    };
    return (size_t)kind < ARRAY_LEN(names) ? names[kind] : "?";
}
