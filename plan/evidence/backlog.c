/* The time that a backlog needs: backlog.h. PURE. */
#include "plan/backlog.h"

#include "lib/base/text.h"
#include "model/position.h"
#include "model/traits.h"

enum {
    FADE_MS = 3000,    /* Samples of this age count about half. */
    VALID_MS = 600000, /* An older speed may be that of another workload. */
    PAUSE_MS = 900,
    IN_FLIGHT_N = 100, /* A probe may find so much on a replica that keeps up. */
    IN_FLIGHT_BYTES = 256 * 1024,
};

static const struct backlog_mark *last_mark(const struct backlog_meter *m)
{
    return &m->marks[m->marks_n - 1];
}

static void drop_mark(struct backlog_meter *m, unsigned i)
{
    memmove(&m->marks[i], &m->marks[i + 1], (--m->marks_n - i) * sizeof m->marks[0]);
}

/* The mark whose neighbours are closest in time. */
static unsigned find_densest(const struct backlog_meter *m)
{
    unsigned best = 1;
    for (unsigned i = 2; i + 1 < m->marks_n; i++) {
        if (m->marks[i + 1].at.us - m->marks[i - 1].at.us < m->marks[best + 1].at.us - m->marks[best - 1].at.us)
            best = i;
    }
    return best;
}

static void add_mark(struct backlog_meter *m, double received, struct mono now)
{
    if (m->marks_n > 0 && received <= last_mark(m)->transactions) return;
    if (m->marks_n == BACKLOG_MARKS_MAX) drop_mark(m, find_densest(m));
    m->marks[m->marks_n++] = (struct backlog_mark){now, received, m->received_bytes};
}

/* The end of a file that the source has left is not known, and not counted. */
static void count_bytes(struct backlog_meter *m, const struct view_channel *was, const struct view_channel *is)
{
    uint64_t from = text_equal(was->source_log, is->source_log) ? was->source_log_pos : 0;
    if (was->source_log[0] != '\0' && is->source_log_pos > from)
        m->received_bytes += (double)(is->source_log_pos - from);
}

/* Drops the marks that the applier has passed, and returns its place between the next two. */
static struct backlog_mark locate_applier(struct backlog_meter *m, double executed, struct mono now)
{
    while (m->marks_n > 1 && m->marks[1].transactions <= executed) drop_mark(m, 0);
    const struct backlog_mark *a = &m->marks[0], *b = &m->marks[1];
    struct backlog_mark place = {now, executed, executed >= a->transactions ? a->bytes : -1};
    if (m->marks_n > 1 && executed > a->transactions)
        place.bytes += (b->bytes - a->bytes) * (executed - a->transactions) / (b->transactions - a->transactions);
    return place;
}

static void add_sample(struct backlog_speed *s, const struct backlog_mark *from, const struct backlog_mark *to)
{
    double kept = mono_is_set(s->at) ? (double)FADE_MS / (double)(FADE_MS + mono_since_ms(to->at, s->at)) : 0;
    double ms = (double)mono_since_ms(to->at, from->at);
    bool has_size = from->bytes >= 0 && to->bytes > from->bytes;
    s->transactions = s->transactions * kept + to->transactions - from->transactions;
    s->ms = s->ms * kept + ms;
    s->bytes = s->bytes * kept + (has_size ? to->bytes - from->bytes : 0);
    s->bytes_ms = s->bytes_ms * kept + (has_size ? ms : 0);
    s->at = to->at;
}

/* One pause is a lock or an unusual transaction, and says nothing about the rest. Pauses that recur are the workload.
 * Returns whether this one counts. */
static bool end_pause(struct backlog_meter *m, struct mono now)
{
    int64_t pause_ms = mono_since_ms(now, m->applier.at);
    bool recurs = mono_is_set(m->resumed_at) && mono_since_ms(m->applier.at, m->resumed_at) <= pause_ms;
    m->usual_pause_ms = recurs ? pause_ms : 0;
    m->resumed_at = now;
    return recurs;
}

/* 'is_behind': it has not finished what it had at the previous probe, so it was never idle in between. */
static void measure(struct backlog_meter *m, const struct backlog_mark *place, bool has_run, bool is_behind)
{
    bool has_moved = place->transactions > m->applier.transactions;
    if (has_run && is_behind && !has_moved) {
        m->is_paused = mono_since_ms(place->at, m->applier.at) >= PAUSE_MS;
        return;
    }
    if (has_run && has_moved && (!m->is_paused || end_pause(m, place->at)))
        add_sample(is_behind ? &m->full : &m->light, &m->applier, place);
    if (!is_behind) m->usual_pause_ms = 0;
    m->is_paused = false;
    m->applier = *place;
}

static bool is_valid(const struct backlog_speed *s, struct mono now)
{
    return mono_is_set(s->at) && mono_since_ms(now, s->at) < VALID_MS;
}

/* It is out of date when the applier has since kept up with more. */
static bool knows_full_speed(const struct backlog_meter *m, struct mono now)
{
    if (!is_valid(&m->full, now)) return false;
    if (!is_valid(&m->light, now) || mono_before(m->light.at, m->full.at)) return true;
    return m->full.transactions * m->light.ms >= m->light.transactions * m->full.ms;
}

static int64_t bounded_ms(double ms)
{
    return ms < (double)VIEW_UNBOUNDED_MS ? (int64_t)ms : VIEW_UNBOUNDED_MS;
}

/* A transaction costs a fixed time and a time per byte. Whatever their shares are, the backlog needs between what its
 * count and what its size suggest. 'bytes' 0: not known. */
static void apply_speed(const struct backlog_speed *s, double bytes, struct view_backlog *b)
{
    int64_t by_count_ms = bounded_ms((double)b->transactions_n * s->ms / s->transactions);
    int64_t by_size_ms = bytes > 0 && s->bytes > 0 ? bounded_ms(bytes * s->bytes_ms / s->bytes) : by_count_ms;
    b->least_ms = by_count_ms < by_size_ms ? by_count_ms : by_size_ms;
    b->most_ms = by_count_ms < by_size_ms ? by_size_ms : by_count_ms;
}

static void estimate(const struct backlog_meter *m, bool is_behind, struct mono now, struct view_backlog *b)
{
    bool saw_arrival = m->applier.bytes >= 0;
    double bytes = saw_arrival ? last_mark(m)->bytes - m->applier.bytes : 0;
    b->age_ms = mono_since_ms(now, m->marks[saw_arrival && m->marks_n > 1].at);
    b->most_ms = VIEW_UNBOUNDED_MS;
    if (!is_behind && b->transactions_n <= IN_FLIGHT_N && bytes <= (double)IN_FLIGHT_BYTES) {
        b->most_ms = 0;
    } else if (m->is_paused && mono_since_ms(now, m->applier.at) > 2 * m->usual_pause_ms) {
        b->basis = BASIS_STALLED;
    } else if (knows_full_speed(m, now)) {
        apply_speed(&m->full, bytes, b);
    } else {
        if (is_valid(&m->light, now)) apply_speed(&m->light, bytes, b);
        b->least_ms = 0;
        b->basis = BASIS_UNMEASURED;
    }
}

void backlog_note(struct backlog_meter *m, enum fsm_flavour flavour, const struct view_facts *was,
                  struct view_facts *is, struct mono now)
{
    const struct view_channel *before = &was->channels[0], *ch = &is->channels[0];
    struct view_backlog *b = &is->backlog;
    *b = (struct view_backlog){0};
    if (traits_of_flavour(flavour)->has_sql_nodes || is->channels_n == 0) {
        m->marks_n = 0;
        return;
    }
    /* Most probes find nothing new, and need not parse a position. */
    bool is_unmoved = m->marks_n > 0 && text_equal(was->executed, is->executed);
    double executed = is_unmoved ? m->applier.transactions : (double)position_lacks(flavour, "", is->executed);
    bool is_unchanged = is_unmoved && text_equal(before->received, ch->received);
    if (is_unchanged) b->transactions_n = was->backlog.transactions_n;
    else b->transactions_n = position_lacks(flavour, is->executed, ch->received);
    double received = executed + (double)b->transactions_n;

    bool continues = m->marks_n > 0 && was->started_s == is->started_s &&
                     before->source_server_id == ch->source_server_id && executed >= m->applier.transactions &&
                     received >= last_mark(m)->transactions;
    bool is_behind = !continues || executed < last_mark(m)->transactions;
    if (continues) count_bytes(m, before, ch);
    else m->marks_n = 0;
    add_mark(m, received, now);
    struct backlog_mark place = locate_applier(m, executed, now);
    measure(m, &place, continues && before->applier && ch->applier && ch->delay_s == 0, is_behind);
    if (b->transactions_n > 0) estimate(m, is_behind, now, b);
}
