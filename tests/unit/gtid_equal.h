/* Equality of positions and of sets, member by member. The product only asks whether one contains another. */
#ifndef REGENT_TESTS_GTID_EQUAL_H
#define REGENT_TESTS_GTID_EQUAL_H

#include <string.h>

#include "model/gtid/gtid.h"

static inline bool gtid_pos_equal(const struct gtid_pos *a, const struct gtid_pos *b)
{
    if (a->n != b->n) return false;
    for (unsigned i = 0; i < a->n; i++) {
        const struct gtid_domain *x = &a->d[i];
        const struct gtid_domain *y = &b->d[i];
        if (x->domain != y->domain || x->server != y->server || x->seq != y->seq) return false;
    }
    return true;
}

static inline bool gtid_set_equal(const struct gtid_set *a, const struct gtid_set *b)
{
    if (a->sids_n != b->sids_n || a->iv_n != b->iv_n) return false;
    for (unsigned i = 0; i < a->sids_n; i++) {
        const struct gtid_sid *x = &a->sids[i], *y = &b->sids[i];
        if (memcmp(x->uuid, y->uuid, sizeof(x->uuid)) != 0 || strcmp(x->tag, y->tag) != 0 || x->n != y->n) return false;
    }
    return memcmp(a->iv, b->iv, a->iv_n * sizeof(a->iv[0])) == 0;
}

#endif
