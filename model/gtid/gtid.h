/* GTID algebra for both flavours. PURE: no allocation beyond the caller's struct, no I/O.
 *
 * MariaDB: a position is a list "domain-server-seq,..."; within a domain, history is linear (gtid_strict_mode), so a
 * position contains another if, in each of its domains, it has a seq at least as great.
 * MySQL: a set of intervals per uuid and tag, "uuid:1-5:7,uuid:tag:1-3" (tags since 8.3).
 * Empty text is the empty position or set. Parsing is strict and bounded: text comes from servers.
 * Every text argument may also be a field that names a long text (lib/longtext.h). Time grows with the number of
 * domains or intervals (and its logarithm), except for sets that were written out of order. */
#ifndef REGENT_MODEL_GTID_GTID_H
#define REGENT_MODEL_GTID_GTID_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/must.h"
#include "lib/base/text.h"

enum {
    GTID_DOMAINS_MAX = 4096,
    GTID_SIDS_MAX = 1280,      /* uuid and tag pairs of one set: more than the longest text can have. */
    GTID_INTERVALS_MAX = 4096, /* Of one set, over all sids. */
    GTID_TAG_SIZE = 33,       /* Up to 32 characters. */
};

struct gtid_domain {
    uint32_t domain;
    uint32_t server;
    uint64_t seq;
};

/* Sorted by domain, one entry a domain. */
struct gtid_pos {
    uint16_t n;
    struct gtid_domain d[GTID_DOMAINS_MAX];
};

/* Returns 0; -EINVAL malformed (or a domain twice, or the name of an unknown text); -E2BIG beyond the bounds. On
 * failure '*pos' is empty. */
int gtid_pos_parse(struct gtid_pos *pos, const char *text) MUST_CHECK;
/* Writes canonical text. Returns false when it does not fit into 'size' bytes (then 'to' is cut, NUL-terminated). */
bool gtid_pos_print(const struct gtid_pos *pos, char *to, size_t size) MUST_CHECK;
/* Puts canonical text into a field of 'size' bytes, or its name. False, with the field empty: too long for both. */
bool gtid_pos_set(const struct gtid_pos *pos, char *field, size_t size) MUST_CHECK;
/* The last transaction of 'domain', or NULL. */
const struct gtid_domain *gtid_pos_last(const struct gtid_pos *pos, uint32_t domain);
/* True when 'a' contains all of 'b'. */
bool gtid_pos_contains(const struct gtid_pos *a, const struct gtid_pos *b);
/* True when 'pos' ends, in some domain, with a transaction that server 'id' wrote and 'within' does not contain. */
bool gtid_pos_has_own(const struct gtid_pos *pos, const struct gtid_pos *within, uint32_t id);
/* a := a union b. Returns -E2BIG (a unchanged) beyond the bounds. */
int gtid_pos_union(struct gtid_pos *a, const struct gtid_pos *b) MUST_CHECK;
/* Keeps of 'a' what 'b' contains too. */
void gtid_pos_intersect(struct gtid_pos *a, const struct gtid_pos *b);

struct gtid_interval {
    uint64_t first, last; /* Inclusive, 1 <= first <= last. */
};

struct gtid_sid {
    uint8_t uuid[16];
    char tag[GTID_TAG_SIZE]; /* Lower case; empty: untagged. */
    uint16_t start, n;       /* Its intervals: iv[start .. start+n). */
};

/* Sorted by (uuid, tag); intervals sorted, disjoint and not adjacent. */
struct gtid_set {
    uint16_t sids_n, iv_n;
    struct gtid_sid sids[GTID_SIDS_MAX];
    struct gtid_interval iv[GTID_INTERVALS_MAX];
};

/* Returns as gtid_pos_parse(). Intervals may come in any order; a tag holds for the intervals behind it
 * ("uuid:1-3:tag:4-5"). */
int gtid_set_parse(struct gtid_set *set, const char *text) MUST_CHECK;
/* Writes canonical text, one "uuid:tag" an item. Returns false when it does not fit into 'size' bytes (it is cut). */
bool gtid_set_print(const struct gtid_set *set, char *to, size_t size) MUST_CHECK;
/* As gtid_pos_set(). */
bool gtid_set_set(const struct gtid_set *set, char *field, size_t size) MUST_CHECK;
/* Cheaper than an assignment: most sets use a small part of their room. */
void gtid_set_copy(struct gtid_set *to, const struct gtid_set *from);
/* True when 'a' contains all of 'b'. */
bool gtid_set_contains(const struct gtid_set *a, const struct gtid_set *b);
/* a := a union b; a := a minus b. -E2BIG (a unchanged) beyond the bounds. */
int gtid_set_union(struct gtid_set *a, const struct gtid_set *b) MUST_CHECK;
int gtid_set_subtract(struct gtid_set *a, const struct gtid_set *b) MUST_CHECK;
/* True when any of its transactions has a tag. */
bool gtid_set_has_tags(const struct gtid_set *set);
/* Number of transactions; UINT64_MAX when it is greater than that. */
uint64_t gtid_set_count(const struct gtid_set *a);
/* True when it has a transaction of that server, with or without a tag. False when 'uuid' cannot be read. */
bool gtid_set_has_uuid(const struct gtid_set *set, const char *uuid);
/* Makes the set of that server's first transaction; an empty one when 'uuid' cannot be read. */
void gtid_set_first_of(struct gtid_set *set, const char *uuid);
/* Keeps only the transactions of that server that have no tag, from number 1 to the first gap. */
void gtid_set_keep_run(struct gtid_set *set, const char *uuid);
/* Removes all transactions of each server of which 'authors' has any. */
void gtid_set_drop_uuids(struct gtid_set *set, const struct gtid_set *authors);

/* --- for messages --- */

/* Appends the first intervals of the set, in about 100 characters, and how many transactions it has besides. */
void gtid_set_add_brief(const struct gtid_set *set, struct text *t);

struct gtid_brief {
    char text[512];
};

/* A position that is shown beside 'other'. Of a long set only the intervals that 'other' does not have in the same form
 * are named. Any other text stays as it is. */
struct gtid_brief gtid_brief(const char *position, const char *other);

#endif
