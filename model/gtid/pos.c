/* MariaDB's positions: one (server, seq) a domain. PURE.
 *
 * A domain that is absent counts as seq 0: nothing of it was seen. Old clusters have hundreds of domains, so an entry
 * is searched by halves, and two positions are walked side by side. */
#include "model/gtid/gtid.h"

#include <errno.h>
#include <stdlib.h>

#include "lib/base/text.h"
#include "lib/longtext.h"
#include "model/gtid/scan.h"

static int compare_domains(const void *a, const void *b)
{
    const struct gtid_domain *x = a, *y = b;
    return x->domain < y->domain ? -1 : x->domain > y->domain;
}

const struct gtid_domain *gtid_pos_last(const struct gtid_pos *pos, uint32_t domain)
{
    return bsearch(&(struct gtid_domain){.domain = domain}, pos->d, pos->n, sizeof(pos->d[0]), compare_domains);
}

/* "domain-server-seq" */
static bool scan_entry(const char **s, struct gtid_domain *entry)
{
    uint64_t domain = 0;
    uint64_t server = 0;
    if (!gtid_scan_number(s, UINT32_MAX, &domain) || *(*s)++ != '-') return false;
    if (!gtid_scan_number(s, UINT32_MAX, &server) || *(*s)++ != '-') return false;
    entry->domain = (uint32_t)domain;
    entry->server = (uint32_t)server;
    return gtid_scan_number(s, UINT64_MAX, &entry->seq);
}

/* In the order of the text, which need not be that of the domains. */
static int scan(struct gtid_pos *pos, const char *text)
{
    const char *s = gtid_scan_space(text);
    if (*s == '\0') return 0;
    for (;;) {
        if (pos->n == GTID_DOMAINS_MAX) return -E2BIG;
        if (!scan_entry(&s, &pos->d[pos->n++])) return -EINVAL;
        s = gtid_scan_space(s);
        if (*s == '\0') return 0;
        if (*s != ',') return -EINVAL;
        s = gtid_scan_space(s + 1);
    }
}

/* False when a domain is there twice. */
static bool sort(struct gtid_pos *pos)
{
    bool is_sorted = true;
    for (unsigned i = 1; i < pos->n; i++) is_sorted = is_sorted && pos->d[i - 1].domain <= pos->d[i].domain;
    if (!is_sorted) qsort(pos->d, pos->n, sizeof(pos->d[0]), compare_domains);
    for (unsigned i = 1; i < pos->n; i++) {
        if (pos->d[i - 1].domain == pos->d[i].domain) return false;
    }
    return true;
}

int gtid_pos_parse(struct gtid_pos *pos, const char *text)
{
    pos->n = 0;
    text = longtext_get(text);
    if (text == NULL) return -EINVAL;
    int rv = scan(pos, text);
    if (rv == 0 && !sort(pos)) rv = -EINVAL;
    if (rv != 0) pos->n = 0;
    return rv;
}

bool gtid_pos_print(const struct gtid_pos *pos, char *to, size_t size)
{
    struct text t = text_on(to, size);
    for (unsigned i = 0; i < pos->n; i++) {
        const struct gtid_domain *d = &pos->d[i];
        if (i > 0) text_add(&t, ",");
        text_add_u64(&t, d->domain, 0);
        text_add(&t, "-");
        text_add_u64(&t, d->server, 0);
        text_add(&t, "-");
        text_add_u64(&t, d->seq, 0);
    }
    return !t.cut;
}

bool gtid_pos_set(const struct gtid_pos *pos, char *field, size_t size)
{
    char text[LONGTEXT_MAX + 1];
    field[0] = '\0';
    return gtid_pos_print(pos, text, sizeof(text)) && longtext_set(field, size, text);
}

bool gtid_pos_contains(const struct gtid_pos *a, const struct gtid_pos *b)
{
    unsigned j = 0;
    for (unsigned i = 0; i < b->n; i++) {
        while (j < a->n && a->d[j].domain < b->d[i].domain) j++;
        bool is_there = j < a->n && a->d[j].domain == b->d[i].domain;
        if ((is_there ? a->d[j].seq : 0) < b->d[i].seq) return false;
    }
    return true;
}

bool gtid_pos_has_own(const struct gtid_pos *pos, const struct gtid_pos *within, uint32_t id)
{
    for (unsigned i = 0; i < pos->n; i++) {
        if (pos->d[i].server != id) continue;
        const struct gtid_domain *last = gtid_pos_last(within, pos->d[i].domain);
        if ((last != NULL ? last->seq : 0) < pos->d[i].seq) return true;
    }
    return false;
}

/* How many domains both have together. */
static unsigned count_union(const struct gtid_pos *a, const struct gtid_pos *b)
{
    unsigned n = 0;
    for (unsigned i = 0, j = 0; i < a->n || j < b->n; n++) {
        bool is_a = j == b->n || (i < a->n && a->d[i].domain <= b->d[j].domain);
        bool is_b = i == a->n || (j < b->n && b->d[j].domain <= a->d[i].domain);
        i += is_a;
        j += is_b;
    }
    return n;
}

int gtid_pos_union(struct gtid_pos *a, const struct gtid_pos *b)
{
    unsigned n = count_union(a, b), i = a->n, j = b->n;
    if (n > GTID_DOMAINS_MAX) return -E2BIG;
    a->n = (uint16_t)n;
    while (n > 0) { /* From the end, where 'a' has room. */
        bool is_a = j == 0 || (i > 0 && a->d[i - 1].domain >= b->d[j - 1].domain);
        bool is_b = i == 0 || (j > 0 && b->d[j - 1].domain >= a->d[i - 1].domain);
        struct gtid_domain entry = is_a ? a->d[i - 1] : b->d[j - 1];
        if (is_a && is_b && entry.seq < b->d[j - 1].seq) entry = b->d[j - 1];
        a->d[--n] = entry;
        i -= is_a;
        j -= is_b;
    }
    return 0;
}

void gtid_pos_intersect(struct gtid_pos *a, const struct gtid_pos *b)
{
    uint16_t n = 0;
    for (uint16_t i = 0; i < a->n; i++) {
        const struct gtid_domain *other = gtid_pos_last(b, a->d[i].domain);
        if (other != NULL) a->d[n++] = other->seq < a->d[i].seq ? *other : a->d[i];
    }
    a->n = n;
}
