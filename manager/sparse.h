/* Copies into tables that have room for far more than they usually hold. */
#ifndef REGENT_MANAGER_SPARSE_H
#define REGENT_MANAGER_SPARSE_H

#include <stdint.h>
#include <string.h>

/* As memcpy(), but writes no page that would stay the same: one that was never written costs no memory. */
static inline void sparse_copy(void *to, const void *from, size_t size)
{
    enum { PAGE_BYTES = 4096 };
    for (size_t at = 0, n; at < size; at += n) {
        char *page = (char *)to + at;
        n = PAGE_BYTES - (uintptr_t)page % PAGE_BYTES;
        if (n > size - at) n = size - at;
        if (memcmp(page, (const char *)from + at, n) != 0) memcpy(page, (const char *)from + at, n);
    }
}

/* Exchanges two areas, and writes only the bytes that differ. */
static inline void sparse_swap(void *a, void *b, size_t size)
{
    unsigned char *x = a, *y = b;
    for (size_t at = 0; at < size; at++) {
        unsigned char was = x[at];
        if (was == y[at]) continue;
        x[at] = y[at];
        y[at] = was;
    }
}

#endif
