/* Events and reasons as codes (fsm/phrase.h), and the sentences of versions 1 and 2. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "fsm/internal.h"
#include "fsm/phrase_old.h"
#include "fsm/version.h"
#include "manager/ops/report.h"

#define FROZEN "tests/unit/phrases.frozen"
#define RECORDED "web/test/recorded/three-clusters.jsonl"

static char stored[FSM_TEXT_SIZE];

static const char *store(enum phrase code, uint32_t version)
{
    static const char *const values[PHRASE_FIELDS_MAX] = {"a", "b:1", "c.d", "0-1-2,1-1-3", "e"};
    struct phrase_use use = {.code = code};
    struct text t = TEXT_ON(stored);
    char name[FSM_NAME_SIZE];
    for (unsigned i = 0; phrase_field_name(code, i, name)[0] != '\0'; i++) use.values[i] = values[i];
    phrase_add(&t, version, &use);
    return stored;
}

/* The file is never renewed. After a rewording, put the former wording into fsm/phrase_old.c. */
static void what_is_stored_never_changes(void **arg)
{
    json_t *all = json_load_file(FROZEN, 0, NULL);
    size_t found_n = 0;
    (void)arg;
    assert_non_null(all);
    for (enum phrase code = PHRASE_none + 1; code < PHRASES_N; code++) {
        const char *kind, *fields, *second, *first;
        json_t *row = json_object_get(all, phrase_rows[code].code);
        if (row == NULL) continue;
        assert_int_equal(json_unpack(row, "[sss]", &kind, &fields, &second), 0);
        first = json_array_size(row) > 3 ? json_string_value(json_array_get(row, 3)) : second;
        assert_string_equal(phrase_rows[code].kind, kind);
        assert_string_equal(phrase_rows[code].fields, fields);
        assert_string_equal(phrase_old_wording(code, 1), first);
        assert_string_equal(phrase_old_wording(code, 2), second);
        found_n++;
    }
    assert_int_equal(found_n, json_object_size(all));
    assert_string_equal(store(PHRASE_replaced, FSM_VERSION_CODES), "\036replaced\037a\037b:1\035");
    json_decref(all);
}

static void each_phrase_is_read_back_in_each_version(void **arg)
{
    (void)arg;
    for (enum phrase code = PHRASE_none + 1; code < PHRASES_N; code++) {
        char shown[FSM_TEXT_SIZE], again[FSM_TEXT_SIZE];
        (void)TEXT_COPY(shown, store(code, PHRASE_AS_SHOWN));
        assert_string_equal(PHRASE_SHOWN(store(code, FSM_VERSION_CODES)), shown);
        assert_true(phrase_has(stored, code));
        assert_false(phrase_has(stored, code - 1));
        bool has_words = strlen(shown) > 1;
        for (uint32_t version = has_words ? 1 : FSM_VERSION_CODES; version <= FSM_VERSION_CODES; version++) {
            struct phrase_reader r;
            struct text t = TEXT_ON(again);
            phrase_read(&r, phrase_rows[code].kind, store(code, version));
            if (!phrase_next(&r)) fail_msg("not read: %s", stored);
            assert_string_equal(phrase_rows[r.use.code].code, phrase_rows[code].code);
            assert_string_equal(r.rest, "");
            phrase_add(&t, PHRASE_AS_SHOWN, &r.use);
            assert_string_equal(again, shown);
        }
    }
}

static void older_groups_decide_by_what_is_written_for_them(void **arg)
{
    const enum phrase codes[] = {PHRASE_replaced, PHRASE_overrun, PHRASE_errant, PHRASE_being_rebuilt,
                                 PHRASE_leaves_data_out, PHRASE_stays_master, PHRASE_none_attaches,
                                 PHRASE_master_is_back, PHRASE_candidate_is_slow, PHRASE_not_fetched,
                                 PHRASE_skipped_own, PHRASE_binlog_failed, PHRASE_has_discarded, PHRASE_no_account,
                                 PHRASE_positions_contradict, PHRASE_master_is_apart, PHRASE_holder_unfit,
                                 PHRASE_cannot_fetch};
    (void)arg;
    for (size_t i = 0; i < ARRAY_LEN(codes); i++) {
        for (size_t k = 0; k < ARRAY_LEN(codes); k++)
            assert_int_equal(phrase_has(store(codes[i], 2), codes[k]), i == k);
    }
    assert_string_equal(PHRASE_FIELD(OF_QUARANTINE, store(PHRASE_overrun, 2), "token"), "a");
    assert_string_equal(phrase_detail(OF_PLAN, "a1 cannot read b2: it would also send 3"), "it would also send 3");
    assert_string_equal(phrase_detail("alarm.open", "warning lag shop/db2: it is late: 9 s"), "it is late: 9 s");
}

static void values_and_details_make_no_codes(void **arg)
{
    struct text t = TEXT_ON(stored);
    (void)arg;
    PHRASE_ADD(&t, FSM_VERSION_CODES, quarantined, "a\035\036errant\035");
    text_add(&t, "replaced by \036replaced\035");
    assert_false(phrase_has(stored, PHRASE_errant));
    assert_false(phrase_has(stored, PHRASE_replaced));
}

static void a_message_that_was_cut_shows_its_beginning(void **arg)
{
    struct text t = TEXT_ON(stored);
    (void)arg;
    PHRASE_ADD(&t, FSM_VERSION_CODES, quarantined, "db1");
    PHRASE_ADD(&t, FSM_VERSION_CODES, replaced, "db2", "7");
    const char *whole = PHRASE_SHOWN(stored);
    for (size_t n = t.len; n > strlen("\036quarantined\037db1"); n--) {
        stored[n] = '\0';
        const char *shown = PHRASE_SHOWN(stored);
        assert_memory_equal(shown, whole, strlen(shown));
    }
    assert_string_equal(PHRASE_SHOWN("\036of_tomorrow\037x\035: y"), "[unknown phrase]: y");

    t = TEXT_ON(stored);
    text_addf(&t, "failover 9: revoke is done, apply begins; candidate %0160d", 0);
    PHRASE_ADD(&t, 2, not_proven);
    assert_true(t.cut);
    assert_string_equal(phrase_detail("plan.step", stored), "");
}

static void codes_take_no_room_from_the_detail_of_an_event(void **arg)
{
    static struct fsm_state state;
    static const struct fsm_command command;
    struct fsm_apply a = {.state = &state, .command = &command};
    (void)arg;
    memset(stored, 'x', sizeof stored - 1);
    for (state.version = 2; state.version <= FSM_VERSION_CODES; state.version++) {
        FSM_RECORD(&a, NULL, job_begins, "rebuild", "db1");
        FSM_SAY(&a, job_ordered);
        fsm_say_why(&a, stored);
    }
    assert_int_equal(strlen(state.events[0].text), FSM_TEXT_SIZE - 1);
    assert_memory_equal(PHRASE_SHOWN(state.events[1].text), state.events[0].text, FSM_TEXT_SIZE - 1);
}

/* A group of version 2 has written these. The tests of the dashboard read their codes. */
static void recorded_sentences_are_translated(void **arg)
{
    static struct fsm_state state;
    FILE *file = fopen(RECORDED, "r");
    unsigned n = 0;
    (void)arg;
    assert_non_null(file);
    for (json_t *line; (line = json_loadf(file, JSON_DISABLE_EOF_CHECK, NULL)) != NULL; n++) {
        static const char *const keys[] = {"text", "evidence", "codes", "fields"};
        struct fsm_event event = {0};
        (void)TEXT_COPY(event.kind, json_string_value(json_object_get(line, "kind")));
        (void)TEXT_COPY(event.text, json_string_value(json_object_get(line, "text")));
        (void)TEXT_COPY(event.evidence, json_string_value(json_object_get(line, "evidence")));
        json_t *made = report_event(&state, &event);
        for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
            if (!json_equal(json_object_get(made, keys[i]), json_object_get(line, keys[i])))
                fail_msg("%s of %s", keys[i], json_dumps(made, 0));
        }
        json_decref(made);
        json_decref(line);
    }
    assert_int_equal(n, 248);
    fclose(file);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_is_stored_never_changes),
        cmocka_unit_test(each_phrase_is_read_back_in_each_version),
        cmocka_unit_test(older_groups_decide_by_what_is_written_for_them),
        cmocka_unit_test(values_and_details_make_no_codes),
        cmocka_unit_test(a_message_that_was_cut_shows_its_beginning),
        cmocka_unit_test(codes_take_no_room_from_the_detail_of_an_event),
        cmocka_unit_test(recorded_sentences_are_translated),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
