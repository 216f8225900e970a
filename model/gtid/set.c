/* MySQL's GTID sets: intervals per uuid and tag. PURE.
 *
 * A set is kept canonical at every moment: sids sorted, the intervals of a sid sorted, disjoint and not adjacent, no
 * sid without intervals. So equal sets are equal member by member, and an interval that is contained lies in one
 * interval of the other set.
 *
 * Accepted text (what servers print, and what operators write after it): sids separated by commas with optional space
 * and line ends; "uuid" then ":interval" or ":tag" parts, a tag holding for the intervals behind it (MySQL prints
 * "uuid:1-3:tag:4-5"); intervals in any order. The bounds hold at every step, not only for the end result. */
#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "lib/base/bound.h"
#include "lib/base/text.h"
#include "lib/longtext.h"
#include "model/gtid/gtid.h"
#include "model/gtid/scan.h"

enum { UUID_TEXT_LENGTH = 36, BRIEF_LENGTH = 100 };

/* The servers' own bound (a signed number); below it last + 1 cannot overflow. */
static const uint64_t NUMBER_MAX = INT64_MAX;

static int compare_names(const struct gtid_sid *a, const struct gtid_sid *b)
{
    int order = memcmp(a->uuid, b->uuid, sizeof(a->uuid));
    return order != 0 ? order : strcmp(a->tag, b->tag);
}

/* Index of the first sid that is not before 'name'. */
static unsigned find(const struct gtid_set *set, const struct gtid_sid *name)
{
    unsigned from = 0, to = set->sids_n;
    while (from < to) {
        unsigned middle = (from + to) / 2;
        if (compare_names(&set->sids[middle], name) < 0) from = middle + 1;
        else to = middle;
    }
    return from;
}

static const struct gtid_sid *find_equal(const struct gtid_set *set, const struct gtid_sid *name)
{
    unsigned i = find(set, name);
    return i < set->sids_n && compare_names(&set->sids[i], name) == 0 ? &set->sids[i] : NULL;
}

/* Index of the first interval of 'sid' that does not end before 'first' - 1; behind its last one when all do. */
static unsigned find_interval(const struct gtid_set *set, const struct gtid_sid *sid, uint64_t first)
{
    unsigned from = sid->start, to = from + sid->n;
    while (from < to) {
        unsigned middle = (from + to) / 2;
        if (set->iv[middle].last + 1 < first) from = middle + 1;
        else to = middle;
    }
    return from;
}

/* Replaces 'drop_n' intervals at 'at' of sid 'i' by 'iv'; the room must have been checked. */
static void splice(struct gtid_set *set, unsigned i, unsigned at, unsigned drop_n, struct gtid_interval iv)
{
    unsigned tail = at + drop_n;
    memmove(&set->iv[at + 1], &set->iv[tail], (set->iv_n - tail) * sizeof(set->iv[0]));
    set->iv[at] = iv;
    set->iv_n = (uint16_t)(set->iv_n + 1 - drop_n);
    set->sids[i].n = (uint16_t)(set->sids[i].n + 1 - drop_n);
    for (unsigned k = i + 1; k < set->sids_n; k++) set->sids[k].start = (uint16_t)(set->sids[k].start + 1 - drop_n);
}

/* Makes a sid without intervals at index 'i'; add() gives it its first one. */
static void insert_sid(struct gtid_set *set, unsigned i, const struct gtid_sid *name)
{
    memmove(&set->sids[i + 1], &set->sids[i], (set->sids_n - i) * sizeof(set->sids[0]));
    set->sids[i] = *name;
    set->sids[i].start = i < set->sids_n ? set->sids[i + 1].start : set->iv_n;
    set->sids[i].n = 0;
    set->sids_n++;
}

/* set := set union {name: iv}. -E2BIG leaves the set unchanged. */
static int add(struct gtid_set *set, const struct gtid_sid *name, struct gtid_interval iv)
{
    unsigned i = find(set, name);
    bool is_new = i == set->sids_n || compare_names(&set->sids[i], name) != 0;
    if (is_new) {
        if (set->sids_n == GTID_SIDS_MAX || set->iv_n == GTID_INTERVALS_MAX) return -E2BIG;
        insert_sid(set, i, name);
    }
    unsigned end = set->sids[i].start + set->sids[i].n;
    unsigned at = find_interval(set, &set->sids[i], iv.first);
    unsigned drop_n = 0; /* Intervals that 'iv' overlaps or touches are merged into it. */
    while (at + drop_n < end && set->iv[at + drop_n].first <= iv.last + 1) {
        const struct gtid_interval *old = &set->iv[at + drop_n++];
        if (old->first < iv.first) iv.first = old->first;
        if (old->last > iv.last) iv.last = old->last;
    }
    if (drop_n == 0 && set->iv_n == GTID_INTERVALS_MAX) return -E2BIG;
    splice(set, i, at, drop_n, iv);
    return 0;
}

/* -1: no digit. By a table, since every decision parses sets, and no processor predicts the digits of a UUID. */
static int hex_value(char c)
{
    static const uint8_t plus_one[UINT8_MAX + 1] = {
        ['0'] = 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, ['A'] = 11, 12, 13, 14, 15, 16, ['a'] = 11, 12, 13, 14, 15, 16};
    return plus_one[(uint8_t)c] - 1;
}

/* A NUL is neither dash nor digit, so this never reads behind the text. */
static bool scan_uuid(const char **s, uint8_t *uuid)
{
    const char *at = *s;
    for (unsigned i = 0; at - *s < UUID_TEXT_LENGTH; i++, at += 2) {
        if ((i == 4 || i == 6 || i == 8 || i == 10) && *at++ != '-') return false;
        if (hex_value(at[0]) < 0 || hex_value(at[1]) < 0) return false;
        uuid[i] = (uint8_t)(hex_value(at[0]) << 4 | hex_value(at[1]));
    }
    *s = at;
    return true;
}

static bool is_tag_start(char c)
{
    return c == '_' || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

static bool scan_tag(const char **s, char *tag)
{
    unsigned n = 0;
    for (; is_tag_start(**s) || gtid_scan_is_digit(**s); (*s)++) {
        if (BOUND(gtid_tag, n == GTID_TAG_SIZE - 1)) return false;
        char c = **s;
        tag[n++] = c >= 'A' && c <= 'Z' ? (char)(c - 'A' + 'a') : c;
    }
    /* The rest stays zero, as in every sid, so that sids can be copied and compared whole. */
    memset(tag + n, 0, GTID_TAG_SIZE - n);
    return true;
}

static bool scan_interval(const char **s, struct gtid_interval *iv)
{
    if (!gtid_scan_number(s, NUMBER_MAX, &iv->first)) return false;
    iv->last = iv->first;
    if (**s == '-') {
        (*s)++;
        if (!gtid_scan_number(s, NUMBER_MAX, &iv->last)) return false;
    }
    return iv->first >= 1 && iv->first <= iv->last;
}

/* "uuid:1-3:7:tag:4-5": everything up to the comma. */
static int scan_uuid_parts(const char **s, struct gtid_set *set)
{
    struct gtid_sid name = {0};
    if (!scan_uuid(s, name.uuid)) return -EINVAL;
    bool has_interval = false; /* Behind the uuid, and behind each tag, at least one must follow. */
    while (**s == ':') {
        (*s)++;
        if (is_tag_start(**s)) {
            bool is_after_tag = name.tag[0] != '\0' && !has_interval;
            if (is_after_tag || !scan_tag(s, name.tag)) return -EINVAL;
            has_interval = false;
            continue;
        }
        struct gtid_interval iv;
        if (!scan_interval(s, &iv)) return -EINVAL;
        int rv = add(set, &name, iv);
        if (rv != 0) return rv;
        has_interval = true;
    }
    return has_interval ? 0 : -EINVAL;
}

static int parse(struct gtid_set *set, const char *text)
{
    const char *s = gtid_scan_space(text);
    if (*s == '\0') return 0;
    for (;;) {
        int rv = scan_uuid_parts(&s, set);
        if (rv != 0) return rv;
        s = gtid_scan_space(s);
        if (*s == '\0') return 0;
        if (*s != ',') return -EINVAL;
        s = gtid_scan_space(s + 1);
    }
}

int gtid_set_parse(struct gtid_set *set, const char *text)
{
    set->sids_n = set->iv_n = 0;
    text = longtext_get(text);
    int rv = text == NULL ? -EINVAL : parse(set, text);
    if (rv != 0) set->sids_n = set->iv_n = 0;
    return rv;
}

static void print_name(struct text *t, const struct gtid_sid *sid)
{
    static const char digits[] = "0123456789abcdef";
    char uuid[UUID_TEXT_LENGTH + 1], *p = uuid;
    for (unsigned i = 0; i < sizeof(sid->uuid); i++) {
        if (i == 4 || i == 6 || i == 8 || i == 10) *p++ = '-';
        *p++ = digits[sid->uuid[i] >> 4];
        *p++ = digits[sid->uuid[i] & 15];
    }
    *p = '\0';
    text_add(t, uuid);
    if (sid->tag[0] != '\0') text_addf(t, ":%s", sid->tag);
}

static void print_interval(struct text *t, struct gtid_interval iv)
{
    text_add(t, ":");
    text_add_u64(t, iv.first, 0);
    if (iv.last == iv.first) return;
    text_add(t, "-");
    text_add_u64(t, iv.last, 0);
}

bool gtid_set_print(const struct gtid_set *set, char *to, size_t size)
{
    struct text t = text_on(to, size);
    for (unsigned i = 0; i < set->sids_n; i++) {
        const struct gtid_sid *sid = &set->sids[i];
        if (i > 0) text_add(&t, ",");
        print_name(&t, sid);
        for (unsigned k = sid->start; k < (unsigned)sid->start + sid->n; k++) print_interval(&t, set->iv[k]);
    }
    return !t.cut;
}

bool gtid_set_set(const struct gtid_set *set, char *field, size_t size)
{
    char text[LONGTEXT_MAX + 1];
    field[0] = '\0';
    return gtid_set_print(set, text, sizeof(text)) && longtext_set(field, size, text);
}

/* True when the intervals of 'a' contain those of 'b'. Both are walked once. */
static bool sid_contains(const struct gtid_interval *a, unsigned a_n, const struct gtid_interval *b, unsigned b_n)
{
    unsigned i = 0;
    for (unsigned k = 0; k < b_n; k++) {
        while (i < a_n && a[i].last < b[k].first) i++;
        if (i == a_n || a[i].first > b[k].first || a[i].last < b[k].last) return false;
    }
    return true;
}

bool gtid_set_contains(const struct gtid_set *a, const struct gtid_set *b)
{
    for (unsigned i = 0; i < b->sids_n; i++) {
        const struct gtid_sid *of_b = &b->sids[i];
        const struct gtid_sid *of_a = find_equal(a, of_b);
        if (of_a == NULL) return false;
        if (!sid_contains(&a->iv[of_a->start], of_a->n, &b->iv[of_b->start], of_b->n)) return false;
    }
    return true;
}

void gtid_set_copy(struct gtid_set *to, const struct gtid_set *from)
{
    to->sids_n = from->sids_n;
    to->iv_n = from->iv_n;
    memcpy(to->sids, from->sids, from->sids_n * sizeof(from->sids[0]));
    memcpy(to->iv, from->iv, from->iv_n * sizeof(from->iv[0]));
}

int gtid_set_union(struct gtid_set *a, const struct gtid_set *b)
{
    struct gtid_set sum;
    gtid_set_copy(&sum, a);
    for (unsigned i = 0; i < b->sids_n; i++) {
        const struct gtid_sid *sid = &b->sids[i];
        for (unsigned k = sid->start; k < (unsigned)sid->start + sid->n; k++) {
            int rv = add(&sum, sid, b->iv[k]);
            if (rv != 0) return rv;
        }
    }
    gtid_set_copy(a, &sum);
    return 0;
}

/* to := to union ({name: iv} minus the intervals b), none of which ends before 'iv'. */
static int add_rest(struct gtid_set *to, const struct gtid_sid *name, struct gtid_interval iv,
                    const struct gtid_interval *b, unsigned b_n)
{
    for (unsigned k = 0; k < b_n && iv.first <= iv.last; k++) {
        if (b[k].first > iv.last) break;
        if (b[k].first > iv.first) {
            int rv = add(to, name, (struct gtid_interval){iv.first, b[k].first - 1});
            if (rv != 0) return rv;
        }
        iv.first = b[k].last + 1;
    }
    return iv.first <= iv.last ? add(to, name, iv) : 0;
}

int gtid_set_subtract(struct gtid_set *a, const struct gtid_set *b)
{
    struct gtid_set rest;
    rest.sids_n = rest.iv_n = 0;
    for (unsigned i = 0; i < a->sids_n; i++) {
        const struct gtid_sid *sid = &a->sids[i];
        const struct gtid_sid *taken = find_equal(b, sid);
        const struct gtid_interval *holes = taken == NULL ? NULL : &b->iv[taken->start];
        unsigned holes_n = taken == NULL ? 0 : taken->n;
        for (unsigned k = sid->start; k < (unsigned)sid->start + sid->n; k++) {
            for (; holes_n > 0 && holes->last < a->iv[k].first; holes_n--) holes++;
            int rv = add_rest(&rest, sid, a->iv[k], holes, holes_n);
            if (rv != 0) return rv;
        }
    }
    gtid_set_copy(a, &rest);
    return 0;
}

bool gtid_set_has_tags(const struct gtid_set *set)
{
    for (unsigned i = 0; i < set->sids_n; i++) {
        if (set->sids[i].tag[0] != '\0') return true;
    }
    return false;
}

uint64_t gtid_set_count(const struct gtid_set *a)
{
    uint64_t sum = 0;
    for (unsigned k = 0; k < a->iv_n; k++) {
        uint64_t n = a->iv[k].last - a->iv[k].first + 1;
        if (n > UINT64_MAX - sum) return UINT64_MAX;
        sum += n;
    }
    return sum;
}

/* --- by author --- */

static bool has_uuid(const struct gtid_set *set, const uint8_t *uuid)
{
    struct gtid_sid name = {0};
    memcpy(name.uuid, uuid, sizeof(name.uuid));
    unsigned i = find(set, &name);
    return i < set->sids_n && memcmp(set->sids[i].uuid, uuid, sizeof(name.uuid)) == 0;
}

bool gtid_set_has_uuid(const struct gtid_set *set, const char *uuid)
{
    struct gtid_sid name = {0};
    return scan_uuid(&uuid, name.uuid) && has_uuid(set, name.uuid);
}

void gtid_set_first_of(struct gtid_set *set, const char *uuid)
{
    set->sids[0] = (struct gtid_sid){.n = 1};
    set->iv[0] = (struct gtid_interval){1, 1};
    set->sids_n = set->iv_n = scan_uuid(&uuid, set->sids[0].uuid);
}

void gtid_set_keep_run(struct gtid_set *set, const char *uuid)
{
    struct gtid_sid name = {.n = 1};
    const struct gtid_sid *sid = scan_uuid(&uuid, name.uuid) ? find_equal(set, &name) : NULL;
    set->sids_n = set->iv_n = sid != NULL && set->iv[sid->start].first == 1;
    if (set->sids_n == 0) return;
    set->iv[0] = set->iv[sid->start];
    set->sids[0] = name;
}

void gtid_set_drop_uuids(struct gtid_set *set, const struct gtid_set *authors)
{
    unsigned all_n = set->sids_n;
    set->sids_n = set->iv_n = 0;
    for (unsigned i = 0; i < all_n; i++) {
        struct gtid_sid sid = set->sids[i];
        if (has_uuid(authors, sid.uuid)) continue;
        memmove(&set->iv[set->iv_n], &set->iv[sid.start], sid.n * sizeof(set->iv[0]));
        sid.start = set->iv_n;
        set->iv_n = (uint16_t)(set->iv_n + sid.n);
        set->sids[set->sids_n++] = sid;
    }
}

/* --- for messages --- */

static bool has_interval(const struct gtid_set *set, const struct gtid_sid *name, struct gtid_interval iv)
{
    const struct gtid_sid *sid = find_equal(set, name);
    if (sid == NULL) return false;
    unsigned k = find_interval(set, sid, iv.first);
    return k < (unsigned)sid->start + sid->n && set->iv[k].first == iv.first && set->iv[k].last == iv.last;
}

/* 'except' may be NULL. */
static void add_brief(const struct gtid_set *set, const struct gtid_set *except, struct text *t)
{
    const struct gtid_sid *named = NULL;
    uint64_t others_n = gtid_set_count(set);
    size_t end = t->len + BRIEF_LENGTH;
    for (const struct gtid_sid *sid = set->sids; sid < set->sids + set->sids_n; sid++) {
        for (const struct gtid_interval *iv = &set->iv[sid->start]; iv < &set->iv[sid->start] + sid->n; iv++) {
            if (t->len + (named == sid ? 0 : UUID_TEXT_LENGTH) >= end) break;
            if (except != NULL && has_interval(except, sid, *iv)) continue;
            if (named != sid && named != NULL) text_add(t, ",");
            if (named != sid) print_name(t, sid);
            named = sid;
            print_interval(t, *iv);
            others_n -= iv->last - iv->first + 1;
        }
    }
    if (named == NULL) text_addf(t, "%" PRIu64 " GTIDs", others_n);
    else if (others_n > 0) text_addf(t, " and %" PRIu64 " more", others_n);
}

void gtid_set_add_brief(const struct gtid_set *set, struct text *t)
{
    add_brief(set, NULL, t);
}

struct gtid_brief gtid_brief(const char *position, const char *other)
{
    struct gtid_brief brief = {""};
    struct gtid_set set, beside;
    struct text t = TEXT_ON(brief.text);
    if (gtid_set_parse(&set, position) != 0 || set.iv_n <= 1) text_add(&t, position);
    else add_brief(&set, gtid_set_parse(&beside, other) == 0 ? &beside : NULL, &t);
    return brief;
}
