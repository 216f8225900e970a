/* A set of clusters, by their places in the state. PURE. It is small, and passed by value. */
#ifndef REGENT_FSM_RING_SET_H
#define REGENT_FSM_RING_SET_H

#include <stdint.h>

enum { RING_WORDS_N = 4, RING_WORD_BITS = 64 };

typedef struct ring_set {
    uint64_t words[RING_WORDS_N];
} ring_set;

#define RING_NONE ((uint8_t)0xff) /* No cluster; it is in no set. */
#define RING_EMPTY ((ring_set){{0}})

/* Declares 'place', and gives it each member in rising order. 'set' is evaluated for each of them. */
#define RING_EACH(place, set) \
    for (uint8_t place = ring_first(set); place != RING_NONE; place = ring_first_from((set), place + 1u))

static inline bool ring_has(ring_set set, uint8_t cluster)
{
    return (set.words[cluster / RING_WORD_BITS] >> cluster % RING_WORD_BITS & 1) != 0;
}

static inline void ring_add(ring_set *set, uint8_t cluster)
{
    if (cluster != RING_NONE) set->words[cluster / RING_WORD_BITS] |= UINT64_C(1) << cluster % RING_WORD_BITS;
}

static inline ring_set ring_one(uint8_t cluster)
{
    ring_set set = RING_EMPTY;
    ring_add(&set, cluster);
    return set;
}

static inline ring_set ring_union(ring_set a, ring_set b)
{
    for (unsigned i = 0; i < RING_WORDS_N; i++) a.words[i] |= b.words[i];
    return a;
}

static inline ring_set ring_common(ring_set a, ring_set b)
{
    for (unsigned i = 0; i < RING_WORDS_N; i++) a.words[i] &= b.words[i];
    return a;
}

static inline ring_set ring_minus(ring_set a, ring_set b)
{
    for (unsigned i = 0; i < RING_WORDS_N; i++) a.words[i] &= ~b.words[i];
    return a;
}

static inline ring_set ring_without(ring_set set, uint8_t cluster)
{
    return ring_minus(set, ring_one(cluster));
}

/* The first member at that place or behind it, or RING_NONE. */
static inline uint8_t ring_first_from(ring_set set, unsigned place)
{
    for (; place < RING_NONE; place += RING_WORD_BITS - place % RING_WORD_BITS) {
        uint64_t rest = set.words[place / RING_WORD_BITS] >> place % RING_WORD_BITS;
        if (rest != 0) return (uint8_t)(place + (unsigned)__builtin_ctzll(rest));
    }
    return RING_NONE;
}

static inline uint8_t ring_first(ring_set set)
{
    return ring_first_from(set, 0);
}

static inline bool ring_is_empty(ring_set set)
{
    return ring_first(set) == RING_NONE;
}

static inline bool ring_overlap(ring_set a, ring_set b)
{
    return !ring_is_empty(ring_common(a, b));
}

/* True when every member of 'part' is in 'set'. */
static inline bool ring_contains(ring_set set, ring_set part)
{
    return ring_is_empty(ring_minus(part, set));
}

static inline bool ring_equal(ring_set a, ring_set b)
{
    return ring_contains(a, b) && ring_contains(b, a);
}

static inline unsigned ring_count(ring_set set)
{
    unsigned n = 0;
    RING_EACH(place, set) n++;
    return n;
}

#endif
