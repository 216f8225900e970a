/* Chains of timelines: chain.h. */
#include "archive/chain.h"

#include <errno.h>
#include <sys/param.h>

enum { DAMAGED_IN_A_ROW_MAX = 16 };

const struct timeline *chain_root(const struct timeline *tip)
{
    while (tip->parent != NULL) tip = tip->parent;
    return tip;
}

static uint64_t start_of(const struct timeline *tip)
{
    return MAX(chain_root(tip)->start, tip->expired);
}

/* The segment that a backup is anchored in was whole once. While a cluster is busy, nothing else tells of it. */
static void note_lost_end(struct chain *c)
{
    const struct archive_backup *b;
    for (size_t i = 0; c->beyond.code != -EBADMSG && (b = archive_backup_at(c->archive, i)) != NULL; i++) {
        if (!text_equal(b->anchor.timeline, c->tip->name) || b->anchor.segment <= c->end.place.segment) continue;
        (void)store_blame(&c->archive->store, SEGMENT_NAME(c->tip->name, c->end.place.segment + 1),
                          "missing or cut short", &c->beyond);
    }
}

int chain_open(struct chain *c, const struct archive *a, const struct timeline *tip, struct err *e)
{
    if (tip == NULL) {
        (void)err_set(e, -ENODATA, "nothing is archived in %s", a->store.root.text);
        return -ENODATA;
    }
    c->archive = a;
    c->tip = tip;
    c->start = start_of(tip);
    int rv = segment_find_last(a, tip, &c->end, &c->beyond, e);
    if (rv == 0) note_lost_end(c);
    return rv;
}

struct chain_part chain_part_of(const struct archive *a, const struct timeline *tip, uint64_t number)
{
    uint64_t first = number - number % GROUP_SEGMENTS;
    struct chain_part part = {tip, first, first + GROUP_SEGMENTS - 1, NULL};
    for (; part.timeline != NULL && number <= part.timeline->start; part.timeline = part.timeline->parent) {
        const struct timeline *child = part.timeline;
        part.last = MIN(part.last, child->start);
        if (child->reason == ARCHIVE_CONTINUES) continue;
        if (part.limit == NULL || position_contains(a->flavour, part.limit, child->position)) {
            part.limit = child->position;
        }
    }
    if (part.timeline != NULL) part.first = MAX(first, part.timeline->start + 1);
    return part;
}

int chain_point(const struct chain *c, uint64_t number, struct archive_point *point, struct err *e)
{
    const struct timeline *t = c->tip;
    while (number < t->start && t->parent != NULL) t = t->parent;
    if (number != c->end.place.segment) return segment_point(c->archive, t, number, point, e);
    *point = c->end;
    return 0;
}

bool chain_has_backup(const struct chain *c, const struct archive_backup *backup)
{
    if (backup->anchor.segment > c->end.place.segment) return false; /* Its segments are lost. */
    return chain_passes_backup(c->archive, c->tip, backup);
}

bool chain_passes_backup(const struct archive *a, const struct timeline *tip, const struct archive_backup *backup)
{
    if (backup->first_segment <= start_of(tip)) return false; /* Its segments have expired. */
    for (const struct timeline *t = tip; t != NULL; t = t->parent) {
        if (text_equal(t->name, backup->anchor.timeline)) return true;
        if (t->start < backup->anchor.segment) return false; /* The chain has turned off before it, */
        if (t->reason == ARCHIVE_CONTINUES) continue;
        if (!position_contains(a->flavour, t->position, backup->at_most)) return false; /* or within it. */
    }
    return false;
}

static bool meets(const struct chain *c, const struct archive_point *point, struct chain_goal goal)
{
    if (goal.contains != NULL) return position_contains(c->archive->flavour, point->position, goal.contains);
    if (goal.exceeds != NULL) return !position_contains(c->archive->flavour, goal.exceeds, point->position);
    return point->until.us >= goal.time.us;
}

/* The next segment answers for a damaged one, so that damage far from the goal does no harm. A search then ends at the
 * damaged one only if the goal may lie in it. */
static int probe(const struct chain *c, uint64_t number, struct archive_point *point, struct err *e)
{
    int rv = -EBADMSG;
    for (unsigned i = 0; rv == -EBADMSG && i < DAMAGED_IN_A_ROW_MAX; i++) rv = chain_point(c, number + i, point, e);
    return rv;
}

/* Backwards in growing steps, then by halves: most goals are near the end. */
int chain_search(const struct chain *c, struct chain_goal goal, uint64_t *number, struct err *e)
{
    struct archive_point point;
    uint64_t low = c->start, high = c->end.place.segment + 1;
    for (uint64_t step = 1; low < high; step *= 4) {
        step = MIN(step, (high - low + 1) / 2);
        int rv = probe(c, high - step, &point, e);
        if (rv != 0) return rv;
        if (meets(c, &point, goal)) high -= step;
        else low = high - step + 1;
    }
    *number = high;
    return 0;
}

int chain_count_part(const struct chain *c, struct chain_count *count, struct err *e)
{
    struct chain_part part = chain_part_of(c->archive, c->tip, count->last);
    struct group group;
    MUST(part.timeline != NULL);
    int rv = segment_list(c->archive, part.timeline, count->last, &group, e);
    for (; rv == 0 && count->last >= MAX(part.first, count->first); count->last--) {
        if (!group.has[count->last - group.first]) {
            return store_blame(&c->archive->store, SEGMENT_NAME(part.timeline->name, count->last), "missing", e);
        }
        count->bytes += group.bytes[count->last - group.first];
    }
    return rv;
}
