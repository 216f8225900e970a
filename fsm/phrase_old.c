/* The sentences of versions 1 and 2: see the header. All words in this file are frozen with those formats. PURE. */
#include "fsm/phrase_old.h"

#include <string.h>

#include "fsm/version.h"

/* Where they differ from today's: the wording in version 1, and in version 2. NULL: as in the next version.
 * tests/unit/test_phrase.c says when a row is missing. */
static const char *const wordings[PHRASES_N][FSM_VERSION_CODES - 1] = {
    [PHRASE_step_continues] = {"{step} goes on"},
    [PHRASE_not_lossless] = {"; not lossless: nobody acknowledges"},
    [PHRASE_interrupted] = {"the group of managers was made anew from one survivor: what this plan had done by then is "
                            "not known"},
    [PHRASE_may_hold_unacknowledged] = {"; it may hold transactions that nobody acknowledged; do not open it; rebuild "
                                        "or rejoin it"},
    [PHRASE_begins_degraded] = {"epoch {epoch} of {cluster} begins with nobody to acknowledge: a write may be lost if "
                                "{master} fails"},
    [PHRASE_forgotten] = {"epoch {epoch} of {master} is watched no longer, a newer reign needs its place: close "
                          "{master} for good; ackers: {ackers}"},
    [PHRASE_paused_by_recovery] = {"paused: the group of managers was made anew, and may not know the last master; "
                                   "compare `regent status {cluster}` with the servers, then resume it"},
    [PHRASE_recovered] = {"made anew from the log of {manager}, as generation {generation} with the group id {group}"},
};

/* The words by which the released programs decide. A group with one of them must decide alike (S4). */
static const struct mark {
    const char *begins, *contains;
} marks[PHRASES_N] = {
    [PHRASE_replaced] = {.begins = "replaced by "},
    [PHRASE_overrun] = {.begins = "it has missed failover "},
    [PHRASE_errant] = {.begins = "has errant transactions, which its master never had"},
    [PHRASE_being_rebuilt] = {.begins = "it is being rebuilt: it becomes a member when "},
    [PHRASE_for_stop] = {.begins = "stopped by regent "},
    [PHRASE_leaves_data_out] = {.contains = "leaves "},
    [PHRASE_stays_master] = {.contains = "stays master"},
    [PHRASE_held_up] = {.contains = "the freeze"},
    [PHRASE_would_mix] = {.contains = "it would also send"},
    [PHRASE_log_too_short] = {.contains = "its binary log does not reach back"},
};

/* Fields whose values have blanks. */
static const char *const lists[] = {"{ackers}", "{revoked}", "{servers}", "{managers}", "{settings}", "{statement}",
                                    "{error}", "{acker_error}", "{advice}"};

/* So much of a wording tells it from all others, where the end of a sentence was cut off. */
enum { CUT_MATCH_MIN_BYTES = 20 };

static bool begins(const char *s, const char *with)
{
    return strncmp(s, with, strlen(with)) == 0;
}

const char *phrase_old_wording(enum phrase code, uint32_t version)
{
    for (; version < FSM_VERSION_CODES; version++) {
        if (wordings[code][version - 1] != NULL) return wordings[code][version - 1];
    }
    return phrase_rows[code].wording;
}

bool phrase_old_has(const char *sentence, enum phrase code)
{
    if (marks[code].begins != NULL) return begins(sentence, marks[code].begins);
    return marks[code].contains != NULL && strstr(sentence, marks[code].contains) != NULL;
}

/* The length of the value at 's', for the field with which 'wording' begins. */
static size_t measure_value(const char *s, const char *wording)
{
    const char *next = strchr(wording, '}') + 1;
    size_t next_n = strcspn(next, "{"), n = 0;
    bool is_list = false;

    for (size_t i = 0; i < ARRAY_LEN(lists); i++) is_list |= begins(wording, lists[i]);
    for (; s[n] != '\0' && s[n] != ';'; n++) {
        if (next_n > 0 && strncmp(s + n, next, next_n) == 0) break;
        if (!is_list && (s[n] == ' ' || begins(s + n, ", ") || begins(s + n, ": "))) break;
    }
    return n;
}

/* Reads 'wording' from the rest of the sentence. Returns how many bytes of its own words were found; 0: not all. */
static size_t match(struct phrase_reader *r, enum phrase code, const char *wording)
{
    size_t found_n = 0;

    r->use = (struct phrase_use){.code = code};
    while (*wording != '\0') {
        if (*r->rest == '\0' && r->is_cut) return found_n >= CUT_MATCH_MIN_BYTES ? found_n : 0;
        if (*wording != '{') {
            if (*r->rest++ != *wording++) return 0;
            found_n++;
            continue;
        }
        size_t n = measure_value(r->rest, wording);
        unsigned place = phrase_take_field(code, &wording);
        struct text value = TEXT_ON(r->values[place]);
        text_add_bytes(&value, r->rest, n);
        r->use.values[place] = r->values[place];
        r->rest += n;
    }
    return found_n;
}

/* These have no word of their own, so they would also match a detail. They only begin an event. */
static bool is_loose(enum phrase code)
{
    return code == PHRASE_in_plan || code == PHRASE_verdict || code == PHRASE_ended || code == PHRASE_alarm ||
           code == PHRASE_alarm_in;
}

/* Takes the longest wording that fits, of those that this kind of event has. */
bool phrase_old_next(struct phrase_reader *r)
{
    const char *start = r->rest, *best_wording = "";
    enum phrase best = PHRASE_none;
    size_t best_n = 0;

    for (enum phrase code = PHRASE_none + 1; code < PHRASES_N && *start != '\0'; code++) {
        if (!begins(r->kind, phrase_rows[code].kind)) continue;
        if (is_loose(code) && (!r->is_at_start || text_equal(r->kind, OF_PLAN))) continue;
        for (uint32_t version = FSM_VERSION_FIRST; version < FSM_VERSION_CODES; version++) {
            size_t found_n = match(r, code, phrase_old_wording(code, version));

            r->rest = start;
            if (found_n <= best_n) continue;
            best = code;
            best_wording = phrase_old_wording(code, version);
            best_n = found_n;
        }
    }
    r->is_at_start = false;
    return match(r, best, best_wording) > 0;
}

/* The evidence has a line for each manager: "m1 -> db1: connection lost, no answer for 412 ms". */
static void add_probed(const char *evidence, struct text *t)
{
    static const char arrow[] = " -> ", silent[] = "no answer for ";
    char master[FSM_NAME_SIZE] = "";
    unsigned managers_n = 0, silent_n = 0;
    uint64_t least_ms = UINT64_MAX;

    for (const char *line = evidence; (line = strstr(line, arrow)) != NULL; managers_n++) {
        const char *span = strstr(line, silent);
        struct text name = TEXT_ON(master);
        uint64_t ms = 0;

        line += strlen(arrow);
        text_add_bytes(&name, line, strcspn(line, ":"));
        line += strcspn(line, "\n");
        if (span == NULL || span > line) continue;
        for (span += strlen(silent); *span >= '0' && *span <= '9'; span++) ms = 10 * ms + (uint64_t)(*span - '0');
        if (ms < least_ms) least_ms = ms;
        silent_n++;
    }
    if (managers_n == 0) return;
    PHRASE_ADD(t, FSM_VERSION_CODES, probed, master, PHRASE_NUMBER(2 * silent_n > managers_n ? least_ms : 0));
}

void phrase_old_complete(const struct fsm_event *event, struct text *t)
{
    bool is_job = text_equal(event->kind, "job.begin");

    if (!phrase_is_sentence(event->text) || !phrase_is_sentence(event->evidence)) return;
    if (is_job && strstr(event->text, ": by an operator") != NULL) PHRASE_ADD(t, FSM_VERSION_CODES, job_ordered);
    add_probed(event->evidence, t);
}
