/* Events: the bounded history that operators read, and the texts in it. PURE. */
#include <string.h>

#include "fsm/internal.h"
#include "fsm/version.h"

void fsm_text_set(char *to, size_t size, const char *s)
{
    size_t used;

    text_copy(to, size, s);
    used = strlen(to);
    memset(to + used, 0, size - used);
}

void fsm_event_add(struct fsm_apply *a, const struct fsm_cluster *cluster, const char *kind)
{
    struct fsm_event *event = &a->state->events[fsm_event_slot(a->state, a->state->events_n)];

    memset(event, 0, sizeof(*event));
    event->index = a->index;
    event->time = a->command->time;
    FSM_TEXT_SET(event->by, a->command->by);
    if (cluster != NULL) {
        FSM_TEXT_SET(event->cluster, cluster->name);
        event->epoch = cluster->epoch;
    }
    FSM_TEXT_SET(event->kind, kind);
    a->event = text_on(event->text, a->state->version < FSM_VERSION_CODES ? FSM_TEXT_SIZE : FSM_EVENT_SIZE);
    a->state->events_n++;
}

void fsm_record(struct fsm_apply *a, const struct fsm_cluster *cluster, const struct phrase_use *use)
{
    fsm_event_add(a, cluster, phrase_rows[use->code].kind);
    fsm_say(a, use);
}

void fsm_say(struct fsm_apply *a, const struct phrase_use *use)
{
    phrase_add(&a->event, a->state->version, use);
}

void fsm_say_why(struct fsm_apply *a, const char *reason)
{
    if (reason[0] != '\0') FSM_SAY(a, why);
    phrase_add_detail(&a->event, a->state->version, reason);
}

void fsm_say_evidence(struct fsm_apply *a, const char *evidence)
{
    FSM_TEXT_SET(a->state->events[fsm_event_slot(a->state, a->state->events_n - 1)].evidence, evidence);
}

uint64_t fsm_events_from(const struct fsm_state *state, uint64_t index)
{
    uint64_t low = fsm_events_first(state), high = state->events_n;

    while (low < high) {
        uint64_t middle = low + (high - low) / 2;

        if (fsm_event_at(state, middle)->index < index) low = middle + 1;
        else high = middle;
    }
    return low;
}

static void reverse(struct fsm_event *events, uint32_t n)
{
    for (uint32_t i = 0; i < n / 2; i++) {
        struct fsm_event held;

        memcpy(&held, &events[i], sizeof(held));
        memcpy(&events[i], &events[n - 1 - i], sizeof(held));
        memcpy(&events[n - 1 - i], &held, sizeof(held));
    }
}

/* The oldest event that stays gets the first slot, so that only slots are written that were in use. */
void fsm_events_resize(struct fsm_state *state, uint32_t room)
{
    uint32_t used_n = (uint32_t)(state->events_n - fsm_events_first(state));
    uint32_t kept_n = used_n < room ? used_n : room;
    uint32_t oldest = fsm_event_slot(state, state->events_n - kept_n);

    if (room == fsm_events_room(state)) return;
    if (oldest != 0) { /* Three reversals turn the ring without a second one. */
        reverse(state->events, oldest);
        reverse(state->events + oldest, used_n - oldest);
        reverse(state->events, used_n);
    }
    memset(state->events + kept_n, 0, (used_n - kept_n) * sizeof(state->events[0]));
    state->events_base = state->events_n - kept_n;
    state->events_room = room != FSM_EVENTS_MIN ? room : 0;
}

const char *fsm_server_name(const struct fsm_cluster *cluster, uint8_t server)
{
    return server < cluster->servers_n ? cluster->servers[server].name : "(none)";
}

const char *fsm_names(const struct fsm_apply *a, const struct fsm_cluster *cluster, fsm_set servers,
                      char buffer[FSM_TEXT_SIZE])
{
    struct text t = text_on(buffer, FSM_TEXT_SIZE);

    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        if (fsm_set_has(servers, i)) text_addf(&t, "%s%s", t.len > 0 ? ", " : "", cluster->servers[i].name);
    }
    if (t.len == 0) text_add(&t, a->state->version < 2 ? "nobody" : "none"); /* Version 1 has stored that word. */
    return buffer;
}

void fsm_quarantine(struct fsm_apply *a, struct fsm_cluster *cluster, uint8_t server, const char *reason)
{
    struct fsm_server *s = &cluster->servers[server];

    s->state = SERVER_QUARANTINED;
    s->is_judged = false;
    FSM_TEXT_SET(s->reason, reason);
    FSM_RECORD(a, cluster, quarantined, s->name);
    text_add(&a->event, reason);
}

void fsm_quarantine_set(struct fsm_apply *a, struct fsm_cluster *cluster, fsm_set servers, const char *reason)
{
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        if (fsm_set_has(servers, i)) fsm_quarantine(a, cluster, i, reason);
    }
}
