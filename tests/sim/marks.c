/* Which marks were reached. See marks.h.
 *
 * The linker puts the marks of all objects into one section and gives its begin and end a name; weak, for a build
 * without marks has no such section. */
#include "tests/sim/marks.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/mark.h"
#include "lib/base/must.h"

extern struct mark __start_regent_marks[] __attribute__((weak));
extern struct mark __stop_regent_marks[] __attribute__((weak));

static uint16_t reached_s[MARKS_MAX];

static int compare_names(const void *a, const void *b)
{
    const unsigned *x = a, *y = b;
    return strcmp(__start_regent_marks[*x].name, __start_regent_marks[*y].name);
}

static void sort(unsigned order[MARKS_MAX], unsigned n)
{
    for (unsigned i = 0; i < n; i++) order[i] = i;
    qsort(order, n, sizeof order[0], compare_names);
    for (unsigned i = 1; i < n; i++) MUST(compare_names(&order[i - 1], &order[i]) != 0);
}

unsigned marks_n(void)
{
    size_t bytes = (size_t)((uintptr_t)__stop_regent_marks - (uintptr_t)__start_regent_marks);
    MUST(bytes / sizeof(struct mark) <= MARKS_MAX);
    return (unsigned)(bytes / sizeof(struct mark));
}

unsigned marks_find(const char *name)
{
    unsigned i = 0;
    while (i < marks_n() && strcmp(__start_regent_marks[i].name, name) != 0) i++;
    return i;
}

bool marks_is_reached(const char *name)
{
    unsigned i = marks_find(name);
    return i < marks_n() && __start_regent_marks[i].reached_n > 0;
}

void marks_note(unsigned at_s)
{
    uint16_t noted_s = at_s < 1 ? 1 : at_s > UINT16_MAX ? UINT16_MAX : (uint16_t)at_s;
    for (unsigned i = 0; i < marks_n(); i++)
        if (__start_regent_marks[i].reached_n > 0 && reached_s[i] == 0) reached_s[i] = noted_s;
}

void marks_read(uint16_t at_s[MARKS_MAX])
{
    memcpy(at_s, reached_s, sizeof reached_s);
}

/* Seeds end in any order, so the lower seed wins among equals. */
static void add_one(struct mark_sum *sum, uint64_t seed, unsigned at_s)
{
    unsigned place = sum->seeds_n < MARKS_SOONEST_N ? (unsigned)sum->seeds_n : MARKS_SOONEST_N;
    sum->seeds_n++;
    for (; place > 0; place--) {
        unsigned other_s = sum->soonest[place - 1].at_s;
        if (other_s < at_s || (other_s == at_s && sum->soonest[place - 1].seed < seed)) break;
        if (place < MARKS_SOONEST_N) sum->soonest[place] = sum->soonest[place - 1];
    }
    if (place == MARKS_SOONEST_N) return;
    sum->soonest[place].seed = seed;
    sum->soonest[place].at_s = at_s;
}

void marks_add(struct mark_sum sums[MARKS_MAX], uint64_t seed, const uint16_t at_s[MARKS_MAX])
{
    for (unsigned i = 0; i < marks_n(); i++)
        if (at_s[i] != 0) add_one(&sums[i], seed, at_s[i]);
}

void marks_print(const struct mark_sum sums[MARKS_MAX])
{
    unsigned order[MARKS_MAX], n = marks_n(), reached_n = 0;
    sort(order, n);
    for (unsigned i = 0; i < n; i++) {
        const struct mark_sum *sum = &sums[order[i]];
        reached_n += sum->seeds_n > 0;
        printf("mark %s %llu", __start_regent_marks[order[i]].name, (unsigned long long)sum->seeds_n);
        for (unsigned k = 0; k < MARKS_SOONEST_N && k < sum->seeds_n; k++)
            printf(" %llu@%u", (unsigned long long)sum->soonest[k].seed, sum->soonest[k].at_s);
        putchar('\n');
    }
    printf("marks: %u of %u reached\n", reached_n, n);
}
