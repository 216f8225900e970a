/* Streams of events: events.h. */
#include "manager/http/events.h"

#include <stdlib.h>
#include <string.h>

#include "lib/clock.h"
#include "manager/ops/report.h"

enum {
    BUDGET = 256,
    QUIET_MS = 15000,      /* Proxies end a connection that is silent for longer. */
    PIECE_SIZE = 32 << 10, /* Of one stream in one pass; more than the longest event. */
};

void events_begin(struct events_pass *pass, const struct fsm_state *state, const char *leader)
{
    *pass = (struct events_pass){.state = state, .leader = leader, .budget = BUDGET};
}

void events_end(struct events_pass *pass)
{
    for (unsigned i = 0; i < EVENTS_KEPT; i++) free(pass->texts[i]);
}

static const struct fsm_event *event_at(const struct events_pass *pass, uint64_t number)
{
    return fsm_event_at(pass->state, number);
}

static bool is_wanted(const struct events_stream *s, const struct fsm_event *event)
{
    return event->index >= s->from_index && (s->cluster[0] == '\0' || text_equal(s->cluster, event->cluster));
}

/* NULL: the budget is spent. JSON has no newline, so no text of users can end the event. */
static const char *text_of(struct events_pass *pass, uint64_t number)
{
    unsigned slot = number % EVENTS_KEPT;
    if (pass->texts[slot] != NULL && pass->numbers[slot] == number) return pass->texts[slot];
    if (pass->budget == 0) return NULL;
    pass->budget--;
    json_t *json = report_event(pass->state, event_at(pass, number));
    free(pass->texts[slot]);
    pass->texts[slot] = json_dumps(json, JSON_COMPACT);
    pass->numbers[slot] = number;
    json_decref(json);
    return pass->texts[slot];
}

/* A client resumes behind the last id, so only the last event of an index has one. */
static bool ends_index(const struct events_pass *pass, const struct events_stream *s)
{
    for (uint64_t i = s->next + 1; i < pass->state->events_n; i++) {
        if (event_at(pass, i)->index != event_at(pass, s->next)->index) break;
        if (is_wanted(s, event_at(pass, i))) return false;
    }
    return true;
}

static void add_events(struct events_pass *pass, struct events_stream *s, struct text *t)
{
    uint64_t end = pass->state->events_n, first = fsm_events_first(pass->state);
    if (s->next < first) {
        if (event_at(pass, first)->index > s->from_index && s->from_index > 0) text_add(t, "event: gap\ndata: {}\n\n");
        s->next = first;
    }
    for (; s->next < end; s->next++) {
        const struct fsm_event *event = event_at(pass, s->next);
        if (!is_wanted(s, event)) continue;
        const char *text = text_of(pass, s->next);
        if (text == NULL || t->len + strlen(text) + 64 > t->size) return;
        if (ends_index(pass, s)) text_addf(t, "id: %llu\n", (unsigned long long)event->index);
        text_addf(t, "data: %s\n\n", text);
        s->from_index = event->index;
    }
}

void events_send(struct events_pass *pass, struct events_stream *s, struct http *http)
{
    char piece[PIECE_SIZE];
    struct text t = TEXT_ON(piece);
    struct mono now = clock_mono();
    if (conn_is_full(http_conn(http))) return;
    if (!mono_is_set(s->written_at) || !text_equal(s->leader, pass->leader)) {
        json_t *json =
            json_pack("{s:o}", "leader", pass->leader[0] != '\0' ? report_string(pass->leader) : json_null());
        char *text = json_dumps(json, JSON_COMPACT);
        MUST(text != NULL);
        text_addf(&t, "event: leader\ndata: %s\n\n", text);
        (void)TEXT_COPY(s->leader, pass->leader);
        free(text);
        json_decref(json);
    }
    add_events(pass, s, &t);
    if (t.len == 0 && mono_since_ms(now, s->written_at) >= QUIET_MS) text_add(&t, ":\n\n");
    if (t.len > 0) {
        http_write(http, piece);
        s->written_at = now;
    }
}
