/* Bounded text: see the header. The one place where pure code meets printf. */
#include "lib/base/text.h"

#include <stdarg.h>
#include <stdckdint.h>
#include <stdio.h>
#include <string.h>

struct text text_on(char *base, size_t size)
{
    MUST(base != NULL);
    MUST(size >= 1);
    base[0] = '\0';
    return (struct text){.base = base, .size = size};
}

void text_add_bytes(struct text *t, const char *from, size_t n)
{
    size_t room = t->size - 1 - t->len;

    if (n > room) {
        t->cut = true;
        n = room;
    }
    memcpy(t->base + t->len, from, n);
    t->len += n;
    t->base[t->len] = '\0';
}

void text_addf(struct text *t, const char *format, ...)
{
    size_t room = t->size - t->len; /* With the NUL. */
    va_list args;
    int n;

    MUST(t->len < t->size);
    va_start(args, format);
    n = vsnprintf(t->base + t->len, room, format, args);
    va_end(args);
    MUST(n >= 0);
    if ((size_t)n >= room) {
        t->cut = true;
        t->len = t->size - 1;
        return;
    }
    t->len += (size_t)n;
}

void text_format(char *array, size_t size, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    int n = vsnprintf(array, size, format, args);
    va_end(args);
    MUST(n >= 0);
}

void text_add(struct text *t, const char *s)
{
    MUST(t->len < t->size);
    text_add_bytes(t, s, strlen(s));
}

void text_add_u64(struct text *t, uint64_t n, unsigned digits)
{
    char base[20];
    size_t at = sizeof(base);

    MUST(t->len < t->size && digits <= sizeof(base));
    do {
        base[--at] = (char)('0' + n % 10);
        n /= 10;
    } while (n > 0 || sizeof(base) - at < digits);
    text_add_bytes(t, base + at, sizeof(base) - at);
}

void text_add_sql(struct text *t, const char *s)
{
    text_add(t, "'");
    for (; *s != '\0'; s++) {
        if (*s == '\'' || *s == '\\') text_add_bytes(t, s, 1);
        text_add_bytes(t, s, 1);
    }
    text_add(t, "'");
}

bool text_copy(char *to, size_t size, const char *s)
{
    size_t n = strlen(s);
    bool fits = n < size;

    MUST(size >= 1);
    if (!fits) n = size - 1;
    memmove(to, s, n);
    to[n] = '\0';
    return fits;
}

void text_mark_cut(struct text *t)
{
    static const char mark[] = "...";

    if (!t->cut || t->len < strlen(mark)) return;
    size_t at = t->len - strlen(mark);
    while (at > 0 && (t->base[at] & 0xc0) == 0x80) at--; /* Half a character of UTF-8 would be left. */
    memcpy(t->base + at, mark, sizeof(mark));
    t->len = at + strlen(mark);
}

void text_copy_marked(char *to, size_t size, const char *s)
{
    if (!text_copy(to, size, s)) text_mark_cut(&(struct text){.base = to, .size = size, .len = size - 1, .cut = true});
}

bool text_equal(const char *a, const char *b)
{
    return strcmp(a, b) == 0;
}

bool text_to_u64(const char *s, uint64_t *out)
{
    uint64_t value = 0;

    if (*s == '\0') return false;
    for (; *s != '\0'; s++) {
        if (*s < '0' || *s > '9') return false;
        if (ckd_mul(&value, value, 10u)) return false;
        if (ckd_add(&value, value, (uint64_t)(*s - '0'))) return false;
    }
    *out = value;
    return true;
}
