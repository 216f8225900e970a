/* Whether MariaDB may have been restarted before it wrote a tail, by the events that it sends
 * (mysql/binlog/tail_copy.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

#include "lib/base/bytes.h"
#include "mysql/binlog/tail_copy.h"
#include "mysql/binlog/tail_event.h"

enum { EVENT_SIZE = 100, FORMAT_STARTED = TAIL_EVENT_HEAD + 52, FLAG_ARTIFICIAL = 0x20 };

static struct tail_copy tail;

/* Two GTIDs: of the server itself, whose id is 0, and of another one. */
static void fill_list(uint8_t *body, char letter)
{
    enum { OWN_SEQ = 12, OTHER_ID = 24, OTHER_SEQ = 28 };
    body[0] = 2;
    body[OWN_SEQ] = letter == 'A' ? 6 : 5;
    body[OTHER_ID] = 7;
    body[OTHER_SEQ] = letter == 'O' ? 9 : 8;
}

/* A letter an event: Format, the Started server's format, the List of a file, an Artificial list, one in which
 * only Other servers have advanced, Checkpoint, Gtid. The orders in the tests are those of MariaDB 10.11 and 11.8. */
static const char *doubt_after(const char *letters)
{
    static const uint8_t types[] = {['F'] = TAIL_FORMAT,    ['S'] = TAIL_FORMAT,     ['L'] = TAIL_GTID_LIST,
                                    ['A'] = TAIL_GTID_LIST, ['C'] = TAIL_CHECKPOINT, ['G'] = TAIL_GTID,
                                    ['O'] = TAIL_GTID_LIST};

    tail_copy_begin(&tail, false);
    for (const char *letter = letters; *letter != '\0'; letter++) {
        uint8_t event[EVENT_SIZE] = {0};
        event[TAIL_EVENT_TYPE] = types[(uint8_t)*letter];
        event[TAIL_EVENT_FLAGS] = *letter == 'A' || *letter == 'O' ? FLAG_ARTIFICIAL : 0;
        event[TAIL_EVENT_HEAD] = (uint8_t)(tail.transactions + 11); /* The number of a GTID. */
        if (event[TAIL_EVENT_TYPE] == TAIL_GTID_LIST) fill_list(event + TAIL_EVENT_HEAD, *letter);
        event[FORMAT_STARTED] = *letter == 'S';
        bytes_put_u32(event + TAIL_EVENT_LENGTH, sizeof(event));
        tail_copy_add(&tail, event, sizeof(event));
    }
    assert_true(tail.transactions > 0);
    return tail.doubt;
}

static void a_tail_in_the_file_of_the_transaction_before_it_was_not_answered(void **state)
{
    (void)state;
    assert_null(doubt_after("FLCAGSLC"));
    assert_null(doubt_after("FLCACGSLC")); /* A second checkpoint follows a rotation a moment later. */
    assert_null(doubt_after("FACAGSLC"));  /* With a GTID index, from the beginning of the file, */
    assert_null(doubt_after("FAGSLC"));    /* and from its middle. */
    assert_null(doubt_after("FAGFLCGSLC"));
    assert_null(doubt_after("SLCOAGSLC")); /* In a ring, where its own transactions have come back to it. */
}

static void a_tail_that_begins_a_file_may_follow_a_restart(void **state)
{
    static const char *const orders[] = {"SLCGSLC", "FLCGCSLC", "FACGSLC", "FACCGSLC", "FCGSLC", "FAGSLCG",
                                         "SLCASLCG", "SLCGAG", "SACG", "SLCOG", "FLCASLCOG"};

    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(orders); i++) {
        const char *doubt = doubt_after(orders[i]);
        if (doubt == NULL || strstr(doubt, "after a restart") == NULL) fail_msg("%s raises no such doubt", orders[i]);
    }
}

static void a_dump_that_ends_early_is_no_whole_tail(void **state)
{
    static struct gtid_pos after, until;

    (void)state;
    assert_int_equal(gtid_pos_parse(&after, "0-1-10,1-2-7"), 0);
    assert_int_equal(gtid_pos_parse(&until, "0-1-12,1-2-5"), 0);
    (void)doubt_after("FAGG");
    assert_true(tail_copy_reaches(&tail, &after, &until));
    (void)doubt_after("FAG");
    assert_false(tail_copy_reaches(&tail, &after, &until));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_tail_in_the_file_of_the_transaction_before_it_was_not_answered),
        cmocka_unit_test(a_tail_that_begins_a_file_may_follow_a_restart),
        cmocka_unit_test(a_dump_that_ends_early_is_no_whole_tail),
    };

    return cmocka_run_group_tests_name("tail_copy", tests, NULL, NULL);
}
