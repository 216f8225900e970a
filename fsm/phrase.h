/* Events and reasons as codes with fields, and the one place where they become sentences. PURE.
 *
 * A *message* is some phrases of fsm/phrases.h, and then a *detail*: free text, such as the error of a server or the
 * words of an operator, which is only ever shown. It is stored in a field for text, without the wording of its phrases:
 * print it with PHRASE_SHOWN(), and ask it with phrase_has() and phrase_field(). Before FSM_VERSION_CODES a message is
 * a sentence; all functions here take those too (fsm/phrase_old.c). */
#ifndef REGENT_FSM_PHRASE_H
#define REGENT_FSM_PHRASE_H

#include "fsm/state.h"
#include "lib/base/text.h"

/* For the parameter 'kind', where a message is not the text of an event. */
#define OF_QUARANTINE "server.quarantined"
#define OF_PLAN "plan.failed"
#define OF_EVIDENCE "evidence"

enum phrase {
    PHRASE_none,
#define PHRASE(code, ...) PHRASE_##code,
#include "fsm/phrases.h"
#undef PHRASE
    PHRASES_N
};

/* A byte for the code and for each field, so that the compiler counts the values of PHRASE_OF(). */
#define PHRASE(code, kind, wording, ...) struct phrase_shape_##code { char code_, ##__VA_ARGS__; };
#include "fsm/phrases.h"
#undef PHRASE

struct phrase_row {
    const char *code, *kind, *wording;
    const char *fields; /* "server, epoch" */
};
extern const struct phrase_row phrase_rows[PHRASES_N];

enum {
    PHRASE_FIELDS_MAX = 5,
    PHRASE_SHOWN_SIZE = FSM_EVIDENCE_SIZE,
    PHRASE_AS_SHOWN = 0, /* In place of a version: today's words, for a text that is not stored. */
};

struct phrase_use {
    enum phrase code;
    const char *values[PHRASE_FIELDS_MAX]; /* In the order of its fields; the rest is NULL. */
};

#define PHRASE_FITS(id, ...)                                                                                          \
    (sizeof((const char *[]){"", __VA_ARGS__}) / sizeof(char *) == sizeof(struct phrase_shape_##id))
#define PHRASE_OF(id, ...)                                                                                            \
    (&(struct phrase_use[PHRASE_FITS(id, __VA_ARGS__) ? 1 : -1]){{PHRASE_##id, {__VA_ARGS__}}}[0])

/* A number as a value. Like PHRASE_OF() and PHRASE_SHOWN() it lives until the end of its block. */
#define PHRASE_NUMBER(n) phrase_number((char[21]){""}, (n))
const char *phrase_number(char buffer[21], uint64_t n);

/* Appends a phrase as a group of that format version stores it. Other text in 't' is the detail, so it comes last. */
void phrase_add(struct text *t, uint32_t version, const struct phrase_use *use);
#define PHRASE_ADD(t, version, ...) phrase_add((t), (version), PHRASE_OF(__VA_ARGS__))
/* Appends a detail whose first byte may come from a server or a user, so that it is not read as a phrase. */
void phrase_add_detail(struct text *t, uint32_t version, const char *detail);

/* The sentence of a message. */
const char *phrase_show(const char *message, char buffer[PHRASE_SHOWN_SIZE]);
#define PHRASE_SHOWN(message) phrase_show((message), (char[PHRASE_SHOWN_SIZE]){""})

/* The same for a place under the heading of its plan: without kind, token, step and verdict. */
const char *phrase_summary(const char *kind, const char *message, char buffer[PHRASE_SHOWN_SIZE]);

/* False for a text that begins with a code. A user's words must not. */
bool phrase_is_sentence(const char *message);
/* For decisions. In a sentence it finds only the codes that have a mark in fsm/phrase_old.c. */
bool phrase_has(const char *message, enum phrase code);

struct phrase_reader {
    const char *kind;
    const char *rest; /* After the last phrase: the detail. */
    bool is_sentence;
    bool is_cut;           /* It fills its field. */
    const char *cut_value; /* The one of 'values' in which it ends; or NULL. */
    bool is_at_start;
    struct phrase_use use; /* The phrase that was read. A message that was cut may lack its last values. */
    char values[PHRASE_FIELDS_MAX][FSM_TEXT_SIZE];
};

/* Reads a message of an event of that kind, one phrase at each phrase_next(). Borrows both. */
void phrase_read(struct phrase_reader *r, const char *kind, const char *message);
bool phrase_next(struct phrase_reader *r);

/* The name of a field of that phrase; "" behind the last. */
const char *phrase_field_name(enum phrase code, unsigned place, char buffer[FSM_NAME_SIZE]);
/* The first value with that name, or "". */
const char *phrase_field(const char *kind, const char *message, const char *name, char buffer[FSM_TEXT_SIZE]);
#define PHRASE_FIELD(kind, message, name) phrase_field((kind), (message), (name), (char[FSM_TEXT_SIZE]){""})
#define EVENT_FIELD(event, name) PHRASE_FIELD((event)->kind, (event)->text, (name))
/* Points into 'message'. */
const char *phrase_detail(const char *kind, const char *message);

#endif
