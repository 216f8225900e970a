/* How a copy becomes a backup in the store: backup.h. */
#include "archive/backup.h"

#include <errno.h>

#include "archive/chain.h"
#include "archive/files.h"

static int find_anchor(const struct chain *c, struct archive_backup *backup, const struct archive_point *before,
                       struct err *e)
{
    struct archive_point point;
    uint64_t number = 0;
    int rv = chain_search(c, (struct chain_goal){.contains = backup->at_most}, &number, e);
    if (rv == 0) rv = chain_point(c, number, &point, e);
    if (rv != 0) return rv;
    /* The copy may end with transactions that a failover has undone, and whose numbers were used again. */
    if (point.epoch > before->epoch || position_conflicts(c->archive->flavour, point.position, backup->at_most)) {
        return err_set(e, -ERANGE, "the master has changed before the end of the backup was archived");
    }
    /* A discard does the same within an epoch. */
    if (point.history_id == before->history_id && point.branches_n > before->branches_n) {
        return err_set(e, -ERANGE, "transactions were undone before the end of the backup was archived");
    }
    backup->anchor = point.place;
    return 0;
}

/* MariaDB: an operator has deleted a domain from its server. A restore would execute those transactions again. */
static int check_domains(const struct chain *c, const struct archive_backup *backup, struct err *e)
{
    const int64_t lag_max_us = INT64_C(3600) * 1000000; /* Within this, the domain may just be new. */
    struct archive_point point;
    if (backup->first_segment > c->end.place.segment) return 0;
    int rv = chain_point(c, backup->first_segment, &point, e);
    if (rv != 0 || backup->time.us - point.until.us < lag_max_us) return rv;
    if (!position_lacks_domain(c->archive->flavour, backup->at_most, point.position)) return 0;
    return err_set(e, -ERANGE, "the backup (%s) lacks a GTID domain that the archive has (%s): delete that domain on "
                   "all servers, or on none", POSITION_PAIR(backup->at_most, point.position));
}

int archive_anchor_backup(struct archive *a, struct archive_backup *backup, const struct archive_point *before,
                          struct err *e)
{
    struct chain c;
    int rv = archive_refresh(a, e);
    if (rv == 0) rv = chain_open(&c, a, catalogue_newest(a), e);
    if (rv != 0) return rv == -ENODATA ? (e->code = -EAGAIN) : rv;
    if (before == NULL) before = &c.end;
    if (c.end.history_id != before->history_id) return err_set(e, -ERANGE, "the archive has begun with other data");
    /* An archive that has stopped may be of earlier data, with the same GTIDs. */
    if (c.end.until.us < backup->time.us) return err_set(e, -EAGAIN, "the archive has not reached the backup's time");
    if (!position_contains(a->flavour, c.end.position, backup->at_most)) {
        bool has_branched = c.end.epoch > before->epoch || c.end.branches_n > before->branches_n;
        return err_set(e, has_branched ? -ERANGE : -EAGAIN, "the backup is at %s, and the archive only at %s",
                       POSITION_PAIR(backup->at_most, c.end.position));
    }
    rv = chain_search(&c, (struct chain_goal){.exceeds = backup->at_least}, &backup->first_segment, e);
    if (rv != 0) return rv;
    if (backup->first_segment <= c.start) return err_set(e, -ERANGE, "the backup is older than the archive's start");
    rv = check_domains(&c, backup, e);
    return rv != 0 ? rv : find_anchor(&c, backup, before, e);
}

/* A gap hides transactions, but not that the cluster has gone back before it. */
static const struct timeline *timeline_before(const struct archive *a, const struct timeline *t)
{
    return t->reason == ARCHIVE_GAP && t > a->catalogue.timelines ? t - 1 : t->parent;
}

/* A first timeline counts too: it follows a restore from a named backup, and one that the store has not taken. */
bool archive_has_left_backup(const struct archive *a, const struct archive_backup *backup)
{
    const struct timeline *own = catalogue_timeline(a, backup->anchor.timeline);
    const struct timeline *t = catalogue_newest(a);
    for (; own != NULL && t != NULL && t > own; t = timeline_before(a, t)) {
        if (t->reason == ARCHIVE_CONTINUES || t->reason == ARCHIVE_GAP) continue;
        /* A first timeline may only have begun on a replica that lagged. On MySQL the master can tell. */
        if (t->reason == ARCHIVE_FIRST && a->flavour != FLAVOUR_MARIADB) continue;
        if (!position_contains(a->flavour, t->position, backup->at_least)) return true;
    }
    /* A restore that was redone leaves out the branch of the first one, whatever numbers that has reached. */
    for (; own != NULL && t != NULL && own > t; own = timeline_before(a, own)) {
        if (own->reason == ARCHIVE_RESTORE && !position_contains(a->flavour, own->position, backup->at_least))
            return true;
    }
    return false;
}

/* A server takes one backup at a time, so its earlier uploads have ended. */
static int remove_leftovers(const struct archive *a, const struct archive_backup *backup, struct err *e)
{
    int rv = 0;
    for (size_t i = 0; rv == 0 && i < a->catalogue.unfinished_n; i++) {
        const struct archive_backup *left = &a->catalogue.unfinished[i], *complete;
        if (archive_find_backup(a, left->name, &complete, e) != -ENOENT) continue;
        if (text_equal(left->server, backup->server)) {
            rv = files_remove(a, left->name, e);
        } else if (text_equal(left->name, backup->name)) {
            rv = err_set(e, -EEXIST, "%s has begun to store a backup %s", left->server, left->name);
        }
    }
    return rv;
}

int archive_put_backup(struct archive *a, const struct archive_backup *backup, const struct archive_files *from,
                       struct err *e)
{
    struct archive_backup stored = *backup;
    const struct archive_backup *other;
    struct err ignored;
    if (!catalogue_is_name(backup->name)) return err_set(e, -EINVAL, "a backup cannot be named \"%s\"", backup->name);
    int rv = archive_refresh(a, e);
    if (rv != 0) return rv;
    if (archive_find_backup(a, backup->name, &other, e) != -ENOENT) {
        return err_set(e, -EEXIST, "the store has a backup %s already", backup->name);
    }
    rv = remove_leftovers(a, backup, e);
    if (rv == 0) rv = catalogue_put_backup(a, CATALOGUE_UNFINISHED, backup, e);
    if (rv != 0) return rv;
    rv = files_put(a, &stored, from, e);
    if (rv != 0) (void)!files_remove(a, backup->name, &ignored); /* A full store would stop the archiver too. */
    if (rv == 0) rv = catalogue_put_backup(a, CATALOGUE_BACKUP, &stored, e);
    return rv != 0 ? rv : catalogue_remove(a, CATALOGUE_UNFINISHED, backup->name, e);
}

void archive_add_suspicion(const struct archive_backup *backup, struct text *t)
{
    MUST(archive_is_suspect(backup));
    if (archive_has_failed_proof(backup)) {
        text_addf(t, "the proof of the backup %s has failed: %s", backup->name, backup->proof.text);
    } else {
        text_addf(t, "%s may have wrong rows: a later backup of %s has them", backup->name, backup->server);
    }
}
