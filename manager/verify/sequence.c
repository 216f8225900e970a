/* Compares one of MariaDB's sequences: run.h.
 *
 * Its row cannot be locked, and needs no lock: it only moves on. A replica that is ahead of the master leaves a gap
 * once it is promoted, as a restart does. One that is behind would hand out numbers a second time. */
#include "manager/verify/run.h"

enum { LOOKS_N = 3, PAUSE_MS = 100, NUMBER_SIZE = 32 };

struct reading {
    char settings[FSM_TEXT_SIZE];
    char next[NUMBER_SIZE], cycles[NUMBER_SIZE];
    bool is_behind; /* The other reading. */
};

static bool read_sequence(struct run *run, struct server *server, const struct table *t, const struct reading *other,
                          struct reading *to)
{
    struct session *s = &server->session;
    const struct query q = {.kind = QUERY_SEQUENCE, .t = t, .next = other->next, .cycles = other->cycles};
    if (!query_ask(s, &q)) return run_blame(run, server);
    (void)TEXT_COPY(to->settings, session_cell(s, 0, 0));
    (void)TEXT_COPY(to->next, session_cell(s, 0, 1));
    (void)TEXT_COPY(to->cycles, session_cell(s, 0, 2));
    to->is_behind = text_equal(session_cell(s, 0, 3), "1");
    return true;
}

/* Several looks, because an ALTER SEQUENCE may come between the two readings. */
static bool compare_with(struct run *run, const struct table *t, struct server *replica)
{
    static const struct reading none = {.next = "0", .cycles = "0"};
    struct reading ours, theirs;
    char buffer[2 * FSM_TEXT_SIZE];
    struct text text = TEXT_ON(buffer);
    for (unsigned i = 0; i < LOOKS_N; i++) {
        run_pause_ms(i * PAUSE_MS);
        if (!read_sequence(run, run->servers, t, &none, &ours)) return false;
        if (!point_exchange(run, replica)) return replica->is_out;
        if (!read_sequence(run, replica, t, &ours, &theirs)) return false;
        if (text_equal(ours.settings, theirs.settings) && !theirs.is_behind) return true;
    }
    bool is_alike = text_equal(ours.settings, theirs.settings);
    if (is_alike) text_addf(&text, "its next value is %s, %s's is %s", theirs.next, run_source_name(run), ours.next);
    else text_addf(&text, "%s, %s has %s", theirs.settings, run_source_name(run), ours.settings);
    enum difference_kind kind = is_alike ? DIFFERENCE_CONTENT : DIFFERENCE_DEFINITION;
    result_add(run, replica, (struct difference){.table = t, .kind = kind}, buffer);
    return true;
}

bool sequence_compare(struct run *run, const struct table *t)
{
    FOR_REPLICAS(r, run) if (r->is_in_table && !compare_with(run, t, r)) return false;
    return true;
}
