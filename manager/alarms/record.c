/* Events of the leader's own: record.h. */
#include "manager/alarms/record.h"

#include <errno.h>
#include <stdlib.h>

#include "lib/clock.h"
#include "lib/log.h"

enum { HOLD_MS = 1000 };
enum { RECORDS_MAX = 2048 }; /* One for each run of a hook that can wait. */

struct record {
    struct records *owner;
    struct record *next;
    uint64_t term;
    enum { RECORD_DUE, RECORD_PROPOSED, RECORD_DONE } stage;
    struct fsm_cmd_event event;
};

bool record_event(struct consensus *consensus, const struct fsm_cmd_event *event, port_proposed_fn *done, void *arg)
{
    const struct fsm_state *state = consensus_state(consensus);
    struct fsm_command *command = calloc(1, sizeof *command);
    if (command == NULL) return false;
    command->kind = CMD_EVENT;
    command->id = (struct fsm_request_id){.client = clock_random(), .seq = 1, .since = state->index};
    command->time = clock_wall();
    command->u.event = *event;
    if (fsm_cluster_find(state, event->cluster) == NULL) command->u.event.cluster[0] = '\0';
    bool is_proposed = consensus_propose(consensus, command, done, arg) == 0;
    free(command);
    return is_proposed;
}

static void on_record_ended(void *arg, int status, const struct fsm_result *result)
{
    struct record *r = arg;
    (void)result; /* What the state has refused it would refuse again. */
    r->stage = status == 0 ? RECORD_DONE : RECORD_DUE;
    if (status != 0) r->owner->held_until = mono_add_ms(clock_mono(), HOLD_MS);
}

void records_run(struct records *records, struct consensus *consensus)
{
    uint64_t term = 0;
    bool leads = consensus_is_established(consensus, &term);
    for (struct record **at = &records->first, *r; (r = *at) != NULL;) {
        if (r->stage == RECORD_DONE || (r->stage == RECORD_DUE && (!leads || term != r->term))) {
            *at = r->next;
            free(r);
            continue;
        }
        at = &r->next;
        if (r->stage != RECORD_DUE || mono_before(clock_mono(), records->held_until)) continue;
        r->stage = RECORD_PROPOSED;
        if (!record_event(consensus, &r->event, on_record_ended, r)) on_record_ended(r, -EAGAIN, NULL);
    }
}

void records_add(struct records *records, struct consensus *consensus, const struct fsm_cmd_event *event)
{
    struct record **end = &records->first;
    unsigned n = 0;
    for (; *end != NULL; end = &(*end)->next) n++;
    /* The newest is left out: the next leader then repeats the last runs of a hook, and not only an older one. */
    *end = n < RECORDS_MAX ? malloc(sizeof **end) : NULL;
    if (*end == NULL) {
        log_limited(LOG_LEVEL_ERR, "hook.unrecorded", "kind=%s text=\"%u events of hooks wait to be committed, so this "
                    "one is only in this log: see regent status\"", event->kind, n);
        return;
    }
    **end = (struct record){.owner = records, .event = *event};
    (void)consensus_is_established(consensus, &(*end)->term);
    records_run(records, consensus);
}

void records_free(struct records *records)
{
    for (struct record *r; (r = records->first) != NULL; free(r)) records->first = r->next;
}
