/* Retention: archive_expire() of summary.h.
 *
 * The catalogue gives up a backup or a segment before its files are deleted. So a run that is killed leaves nothing
 * that seems whole and is not, and the next run completes it. */
#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>

#include "archive/chain.h"
#include "archive/files.h"
#include "archive/summary.h"

enum { SECOND_US = 1000000, UPLOAD_MAX_S = 2 * 86400 };

struct retention {
    const struct archive *archive;
    struct chain chain;
    struct wall now, since;
    const struct archive_backup **pins; /* Backups that stay whatever their age. */
    size_t pins_n;
    const struct archive_backup *newest;
    bool has_base; /* One of the pins is from before the kept period. */
};

/* --- what stays --- */

/* False for the data of an earlier cluster of this name. */
static bool is_ours(const struct retention *r, const struct archive_backup *b)
{
    const struct timeline *t = catalogue_timeline(r->archive, b->anchor.timeline);
    return t != NULL && text_equal(t->origin, r->chain.tip->origin);
}

static const struct archive_proof *last_passed(const struct catalogue *c, const struct archive_backup *backup)
{
    for (size_t i = 0; i < c->proofs_n; i++) {
        if (c->proofs[i].has_passed && archive_is_proof_of(&c->proofs[i], backup)) return &c->proofs[i];
    }
    return NULL;
}

static void pin(struct retention *r, const struct archive_backup *b)
{
    for (size_t i = 0; i < r->pins_n; i++) {
        if (r->pins[i] == b) return;
    }
    if (b != NULL) r->pins[r->pins_n++] = b;
}

/* Pins the newest backup before the kept period, from which the first moments of that branch are restored. Each loop
 * over the backups begins with the oldest, so that the newest of each kind remains. */
static void pin_base(struct retention *r, const struct timeline *tip)
{
    const struct catalogue *c = &r->archive->catalogue;
    const struct archive_backup *base = NULL, *sound = NULL, *unproven = NULL;
    for (size_t i = c->backups_n; i-- > 0;) {
        const struct archive_backup *b = &c->backups[i];
        if (b->time.us > r->since.us || !is_ours(r, b)) continue;
        if (tip == r->chain.tip ? !chain_has_backup(&r->chain, b) : !chain_passes_backup(r->archive, tip, b)) continue;
        if (!b->proof.faults.in_backup && !b->proof.faults.in_log) unproven = b; /* Perhaps its host has failed. */
        if (archive_has_failed_proof(b)) continue;
        base = b;
        if (!archive_is_suspect(b)) sound = b;
    }
    if (base == NULL) base = unproven;
    r->has_base |= base != NULL;
    pin(r, base); /* A suspect one may still be right. */
    pin(r, sound);
}

static void pin_backups(struct retention *r)
{
    const struct catalogue *c = &r->archive->catalogue;
    const struct archive_backup *proven = NULL, *proven_ever = NULL, *last_before = NULL;
    for (size_t i = c->backups_n; i-- > 0;) {
        const struct archive_backup *b = &c->backups[i];
        if (!is_ours(r, b)) continue;
        if (last_passed(c, b) != NULL) proven_ever = b; /* A proof also fails when a host does. */
        if (b->time.us <= r->since.us && !archive_has_failed_proof(b)) last_before = b;
        if (!chain_has_backup(&r->chain, b)) continue;
        r->newest = b;
        if (b->proof.has_passed) proven = b;
    }
    pin(r, r->newest);
    pin(r, proven);
    pin(r, proven_ever);
    pin(r, last_before); /* With it stay the segments of the period, also where no backup leads to them. */
    r->has_base = last_before != NULL;
    pin_base(r, r->chain.tip);
    /* A branch ends where the next begins, and that may be within the kept period. */
    for (const struct timeline *t = c->timelines; t < r->chain.tip; t++) {
        if (t[1].reason != ARCHIVE_CONTINUES && t[1].until.us > r->since.us) pin_base(r, t);
    }
}

static bool stays(const struct retention *r, const struct archive_backup *b)
{
    for (size_t i = 0; i < r->pins_n; i++) {
        if (r->pins[i] == b) return true;
        if (r->pins[i]->time.us >= b->time.us) continue;
        /* Only its proof tells that the older backup does not lead to the end, or is suspect. */
        if (b->proof.faults.in_log || (b->proof.faults.in_rows && r->pins[i]->may_have_wrong_rows)) return true;
    }
    return b->time.us > r->since.us || !is_ours(r, b);
}

/* The first segment that stays: the one before the first that is needed, whose header says where the chain starts. */
static uint64_t first_kept(const struct retention *r)
{
    const struct catalogue *c = &r->archive->catalogue;
    uint64_t first = r->newest->first_segment;
    if (!r->has_base) return r->chain.tip->expired; /* Earlier segments may be of the kept period. */
    for (const struct archive_backup *b = c->backups; b < c->backups + c->backups_n; b++) {
        if (is_ours(r, b) && stays(r, b)) first = MIN(first, b->first_segment);
    }
    for (const struct archive_backup *b = c->unfinished; b < c->unfinished + c->unfinished_n; b++) {
        if (is_ours(r, b)) first = MIN(first, b->first_segment);
    }
    return MAX(first - 1, r->chain.tip->expired);
}

/* Older backups go only while those that replace them are there. */
static int check_pins(const struct retention *r, struct err *e)
{
    const struct catalogue *c = &r->archive->catalogue;
    struct chain_count count = {r->newest->first_segment, r->chain.end.place.segment, 0};
    bool is_due = false;
    for (size_t i = 0; i < c->backups_n; i++) is_due |= !stays(r, &c->backups[i]);
    if (!is_due) return 0;
    int rv = 0;
    for (size_t i = 0; rv == 0 && i < r->pins_n; i++) rv = archive_check_backup(r->archive, r->pins[i], e);
    while (rv == 0 && count.last >= count.first) rv = chain_count_part(&r->chain, &count, e);
    return rv;
}

/* --- what goes --- */

static int expire_unfinished(const struct retention *r, const struct archive_backup *b, struct err *e)
{
    const struct archive_backup *complete;
    if (archive_find_backup(r->archive, b->name, &complete, e) == 0) {
        return catalogue_remove(r->archive, CATALOGUE_UNFINISHED, b->name, e);
    }
    bool may_be_uploading = b->server[0] != '\0' && (r->now.us - b->time.us) / SECOND_US < UPLOAD_MAX_S;
    return may_be_uploading ? 0 : files_remove(r->archive, b->name, e);
}

static int expire_backup(const struct retention *r, const struct archive_backup *b, struct err *e)
{
    struct archive_backup rest = {.at_least = "", .at_most = "", .manifest = ""};
    if (stays(r, b)) return 0;
    (void)TEXT_COPY(rest.name, b->name);
    /* That record lets the next run delete what this one leaves. A full store has no room for it, and needs this run
     * most. */
    bool is_noted = catalogue_put_backup(r->archive, CATALOGUE_UNFINISHED, &rest, e) == 0;
    if (catalogue_remove(r->archive, CATALOGUE_BACKUP, b->name, e) != 0) return e->code;
    if (!is_noted) (void)!catalogue_put_backup(r->archive, CATALOGUE_UNFINISHED, &rest, e);
    return files_remove(r->archive, b->name, e);
}

static int expire_proof(const struct retention *r, const struct archive_proof *proof, struct err *e)
{
    const struct catalogue *c = &r->archive->catalogue;
    const struct archive_backup *b;
    bool has_backup = archive_find_backup(r->archive, proof->backup, &b, e) == 0 && stays(r, b);
    if (has_backup && (proof->time.us == b->proof.time.us || proof == last_passed(c, b))) return 0;
    return proof == c->proofs ? 0 : catalogue_remove_proof(r->archive, proof, e);
}

/* In the folder of 'kept'. Sets '*has_more' if any segment stays there. */
static int trim_group(const struct archive *a, const struct timeline *t, uint64_t kept, bool *has_more, struct err *e)
{
    char names[GROUP_NAMES_SIZE];
    struct text text = TEXT_ON(names);
    struct group group;
    int rv = segment_list(a, t, kept, &group, e);
    if (rv != 0) return rv;
    for (uint64_t number = group.first; number < group.first + GROUP_SEGMENTS; number++) {
        if (!group.has[number - group.first]) continue;
        if (number < kept) text_addf(&text, SEGMENT_FILE "\n", number);
        else *has_more = true;
    }
    return a->store.driver->remove(&a->store, GROUP_FOLDER(t->name, kept), names, e);
}

/* By the catalogue alone: a listing that wrongly is empty must not cost a timeline. */
static bool is_needed(const struct retention *r, const struct timeline *t, uint64_t kept)
{
    const struct catalogue *c = &r->archive->catalogue;
    for (const struct timeline *child = t + 1; child <= r->chain.tip; child++) {
        if (child->parent == t && child->start >= kept) return true;
    }
    for (size_t i = 0; i < c->backups_n; i++) {
        if (text_equal(c->backups[i].anchor.timeline, t->name) && stays(r, &c->backups[i])) return true;
    }
    return t == r->chain.tip;
}

static int expire_timeline(const struct retention *r, const struct timeline *t, uint64_t kept, struct err *e)
{
    const struct store *s = &r->archive->store;
    struct groups groups;
    if (t->start >= kept || !text_equal(t->origin, r->chain.tip->origin)) return 0;
    int rv = segment_list_groups(r->archive, t, &groups, e);
    bool has_more = groups.last / GROUP_SEGMENTS > kept / GROUP_SEGMENTS;
    uint64_t end = MIN(groups.last, kept - kept % GROUP_SEGMENTS);
    for (uint64_t number = groups.first; rv == 0 && number < end; number += GROUP_SEGMENTS) {
        rv = s->driver->remove(s, GROUP_FOLDER(t->name, number), NULL, e);
    }
    if (rv == 0) rv = trim_group(r->archive, t, kept, &has_more, e);
    if (rv != 0 || has_more || is_needed(r, t, kept)) return rv;
    rv = s->driver->remove(s, TIMELINE_FOLDER(t->name), NULL, e);
    return rv != 0 ? rv : catalogue_remove(r->archive, CATALOGUE_TIMELINE, t->name, e);
}

static int expire(const struct retention *r, struct err *e)
{
    const struct catalogue *c = &r->archive->catalogue;
    uint64_t kept = first_kept(r);
    int rv = check_pins(r, e);
    for (size_t i = 0; rv == 0 && i < c->unfinished_n; i++) rv = expire_unfinished(r, &c->unfinished[i], e);
    for (size_t i = 0; rv == 0 && i < c->backups_n; i++) rv = expire_backup(r, &c->backups[i], e);
    for (size_t i = 0; rv == 0 && i < c->proofs_n; i++) rv = expire_proof(r, &c->proofs[i], e);
    if (rv == 0 && kept > r->chain.tip->expired) rv = catalogue_put_expired(r->archive, r->chain.tip, kept, e);
    for (size_t i = 0; rv == 0 && i < c->timelines_n; i++) rv = expire_timeline(r, &c->timelines[i], kept, e);
    return rv;
}

struct wall archive_clock_advance(struct archive_clock *clock, struct wall wall, struct mono mono)
{
    if (clock->wall.us != 0) wall.us = MIN(wall.us, clock->wall.us + 2 * (mono.us - clock->mono.us));
    clock->wall.us = MAX(clock->wall.us, wall.us); /* The correction of a clock that was behind is no jump. */
    clock->mono = mono;
    return wall;
}

int archive_expire(struct archive *a, struct wall now, uint64_t keep_s, struct err *e)
{
    struct retention r = {.archive = a};
    int rv = archive_refresh(a, e);
    if (rv != 0 || keep_s == 0 || catalogue_newest(a) == NULL) return rv;
    if (a->catalogue.damage.code != 0) return (*e = a->catalogue.damage).code;
    rv = chain_open(&r.chain, a, catalogue_newest(a), e);
    if (rv != 0) return rv;
    if (r.chain.beyond.code == -EBADMSG) return (*e = r.chain.beyond).code;
    r.now = now; /* The rest of an upload ages also while the archive has stopped: it may be what fills the store. */
    int64_t end_us = MIN(now.us, r.chain.end.until.us); /* An archive that has stopped does not age. */
    r.since.us = end_us - (int64_t)MIN(keep_s, UINT32_MAX) * SECOND_US;
    r.pins = calloc(a->catalogue.backups_n + 1, sizeof(const struct archive_backup *));
    if (r.pins == NULL) return err_set(e, -ENOMEM, "out of memory");
    pin_backups(&r);
    rv = r.newest != NULL ? expire(&r, e) : 0;
    free(r.pins);
    return rv;
}
