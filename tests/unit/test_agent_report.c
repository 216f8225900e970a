/* An agent whose report does not fit into a message would never reach the leader again. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "proto/agent.h"

#define FILL(text) memset(text, 'x', sizeof(text) - 1)

static void the_longest_texts_and_lists_fit(void **state)
{
    enum { NUMBERS_SIZE = 600 }; /* For the fields that are left 0 here. */
    static struct host_report r, back;
    struct host_backup backup = {.time.us = INT64_C(1) << 51, .bytes = UINT64_C(1) << 45, .is_proven = true};
    void *data;
    size_t size;
    (void)state;
    FILL(r.cluster), FILL(r.server), FILL(r.program), FILL(r.version), FILL(r.unit), FILL(r.option_file);
    FILL(r.package_problem), FILL(r.lease_problem), FILL(r.text), FILL(r.beside_socket), FILL(r.options.text);
    FILL(r.gauges.positions.log), FILL(r.gauges.positions.source_log), FILL(r.gauges.positions.memory_table);
    FILL(r.gauges.problem), FILL(r.archive.problem), FILL(r.archive.damage), FILL(backup.name);
    FILL(r.answer.text), FILL(r.answer.outcome);
    for (; r.programs_n < HOST_PROGRAMS_MAX; r.programs_n++) FILL(r.programs[r.programs_n].name);
    r.managers_n = FSM_MEMBERS_MAX;
    for (unsigned i = 0; i < FSM_MEMBERS_MAX; i++) FILL(r.managers[i].name), FILL(r.managers[i].address);
    r.gauges.backups_n = r.archive.backups_n = HOST_BACKUPS_MAX;
    for (unsigned i = 0; i < HOST_BACKUPS_MAX; i++) r.gauges.backups[i] = r.archive.backups[i] = backup;
    assert_int_equal(agent_report_encode(&r, &data, &size), 0);
    assert_in_range(size, 0, AGENT_MESSAGE_MAX - NUMBERS_SIZE);
    assert_int_equal(agent_report_decode(&back, data, size, NULL), 0);
    assert_string_equal(back.answer.outcome, r.answer.outcome);
    free(data);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_longest_texts_and_lists_fit)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
