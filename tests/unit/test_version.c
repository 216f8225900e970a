/* Versions of commands and snapshots, as the program of today sees them: what it refuses, and where it stops. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "fsm/apply.h"
#include "fsm/version.h"
#include "proto/command.pb-c.h"
#include "proto/convert.h"

enum { VERSION_LOG_ENTRY_MAX = 512 };

struct version_log {
    struct fsm_state state;
    uint64_t index;
    struct fsm_result result;
    int decoded; /* What the decoder returned. */
};

static struct version_log *version_log_new(void)
{
    struct version_log *l = malloc(sizeof(*l));
    memset(l, 0, sizeof(*l));
    fsm_init(&l->state);
    return l;
}

/* Takes one entry as manager/group/consensus.c does. */
static enum fsm_code version_log_entry(struct version_log *l, const void *data, size_t size)
{
    static struct fsm_command command;
    l->index++;
    l->decoded = proto_command_decode_at(&command, data, size, l->state.version, NULL);
    assert_true(l->decoded == 0 || l->decoded == -ENOTSUP);
    assert_false(fsm_command_is_beyond(&l->state, &command));
    fsm_apply(&l->state, l->index, &command, &l->result);
    assert_null(fsm_invariant(&l->state));
    return l->result.code;
}

/* A note of request 'seq', declared to need 'needs', with 'more' behind it. */
static enum fsm_code version_log_note(struct version_log *l, uint64_t seq, uint32_t needs, const char *more)
{
    struct fsm_command command = {.id = {7, seq, l->index}, .kind = CMD_EVENT, .version = needs};
    uint8_t bytes[VERSION_LOG_ENTRY_MAX];
    void *data;
    size_t size;
    strcpy(command.u.event.kind, "note");
    assert_int_equal(proto_command_encode(&command, &data, &size), 0);
    memcpy(bytes, data, size);
    memcpy(bytes + size, more, strlen(more));
    free(data);
    return version_log_entry(l, bytes, size + strlen(more));
}

/* The head of a command that only version 3 has: kind 127, its part in field 127 (a "label"). */
static enum fsm_code version_log_label(struct version_log *l, uint64_t seq, uint32_t needs, const char *label)
{
    Regent__Command__Command m = REGENT__COMMAND__COMMAND__INIT;
    uint8_t bytes[VERSION_LOG_ENTRY_MAX];
    size_t size, n = strlen(label);
    m.client = 7;
    m.seq = seq;
    m.since = l->index;
    m.kind = 127;
    m.needs = needs;
    size = regent__command__command__pack(&m, bytes);
    /* Field 127 with one field 1 of bytes. */
    const uint8_t head[] = {0xfa, 0x07, (uint8_t)(n + 2), 0x0a, (uint8_t)n};
    memcpy(bytes + size, head, sizeof(head));
    memcpy(bytes + size + sizeof(head), label, n);
    return version_log_entry(l, bytes, size + sizeof(head) + n);
}

/* A group at version 1 with managers of both versions. Every refusal is a result like any other. */
static void version_log_mixed(struct version_log *l)
{
    assert_int_equal(version_log_note(l, 1, 0, ""), FSM_OK);
    assert_int_equal(version_log_note(l, 2, 1, ""), FSM_OK);
    /* It needs version 3, whatever it is, and even if its body is nonsense for those who know version 3. */
    assert_int_equal(version_log_note(l, 3, 3, ""), FSM_UNKNOWN);
    assert_int_equal(version_log_label(l, 4, 3, "blue"), FSM_UNKNOWN);
    assert_int_equal(version_log_label(l, 5, 9, "blue"), FSM_UNKNOWN);
    assert_int_equal(version_log_note(l, 6, 3, "\xa0\x06\x01"), FSM_UNKNOWN);
    /* It says version 1 and has a kind, or a field (100), of a later one. */
    assert_int_equal(version_log_label(l, 7, 1, "blue"), FSM_UNKNOWN);
    assert_int_equal(version_log_label(l, 8, 0, "blue"), FSM_UNKNOWN);
    assert_int_equal(version_log_note(l, 9, 1, "\xa0\x06\x01"), FSM_UNKNOWN);
    /* Repeated: the first result again, by all. */
    assert_int_equal(version_log_label(l, 4, 3, "blue"), FSM_UNKNOWN);
    assert_true(l->result.repeated);
    assert_int_equal(version_log_note(l, 10, 0, ""), FSM_OK);
    assert_int_equal(l->state.version, 1);
    assert_int_equal(l->state.events_n, 3);
    assert_int_equal(l->state.dedup_n, 10);
}

static enum fsm_code version_log_raise(struct version_log *l, uint64_t seq, uint32_t from, uint32_t to)
{
    struct fsm_command command = {.id = {8, seq, l->index}, .kind = CMD_VERSION, .u.version = {from, to}};
    void *data;
    size_t size;
    assert_int_equal(proto_command_encode(&command, &data, &size), 0);
    enum fsm_code code = version_log_entry(l, data, size);
    free(data);
    return code;
}

static void a_mixed_group_refuses_what_is_newer(void **arg)
{
    struct version_log *l = version_log_new();
    (void)arg;
    version_log_mixed(l);
    free(l);
}

static void only_the_next_step_raises(void **arg)
{
    struct version_log *l = version_log_new();
    (void)arg;
    assert_int_equal(version_log_raise(l, 1, 2, 3), FSM_STALE);
    assert_int_equal(version_log_raise(l, 2, 0, 1), FSM_STALE);
    assert_int_equal(version_log_raise(l, 3, 1, 1), FSM_INVALID);
    assert_int_equal(version_log_raise(l, 4, 1, 0), FSM_INVALID);
    assert_int_equal(l->state.version, 1);
    free(l);
}

static void the_switch_to_an_unknown_version_is_beyond(void **arg)
{
    struct version_log *l = version_log_new();
    struct fsm_command command = {.id = {8, 1, 0}, .kind = CMD_VERSION, .u.version = {1, 4}};
    (void)arg;
    assert_true(fsm_command_is_beyond(&l->state, &command));
    command.u.version.from = 2; /* Refused by all, so nobody has to stop. */
    assert_false(fsm_command_is_beyond(&l->state, &command));
    command.u.version.from = 1;
    command.u.version.to = 3;
    assert_false(fsm_command_is_beyond(&l->state, &command));
    command.kind = CMD_EVENT;
    command.u.version.to = 4;
    assert_false(fsm_command_is_beyond(&l->state, &command));
    free(l);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_mixed_group_refuses_what_is_newer),
        cmocka_unit_test(only_the_next_step_raises),
        cmocka_unit_test(the_switch_to_an_unknown_version_is_beyond),
    };
    return cmocka_run_group_tests_name("version", tests, NULL, NULL);
}
