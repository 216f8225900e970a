/* Text files that people write: see the header. */
#include "lib/text_file.h"

#include <errno.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/text.h"
#include "lib/file.h"

static const char BOM[] = "\xef\xbb\xbf"; /* U+FEFF in UTF-8. */

enum encoding { ENCODING_UTF8, ENCODING_UTF16_LE, ENCODING_UTF16_BE };

/* UTF-16 has a byte-order mark, or is recognised by its NULs: our text is mostly ASCII. */
static enum encoding encoding_of(const char *data, size_t size)
{
    size_t even_n = 0, odd_n = 0;

    if (size >= 2 && memcmp(data, "\xff\xfe", 2) == 0) return ENCODING_UTF16_LE;
    if (size >= 2 && memcmp(data, "\xfe\xff", 2) == 0) return ENCODING_UTF16_BE;
    for (size_t i = 0; i < size; i++) {
        if (data[i] != '\0') continue;
        if (i % 2 == 0) even_n++;
        else odd_n++;
    }
    if (odd_n > size / 4 && even_n == 0) return ENCODING_UTF16_LE;
    if (even_n > size / 4 && odd_n == 0) return ENCODING_UTF16_BE;
    return ENCODING_UTF8;
}

static char *put_utf8(char *to, uint32_t c)
{
    if (c < 0x80) {
        *to++ = (char)c;
    } else if (c < 0x800) {
        *to++ = (char)(0xc0 | c >> 6);
        *to++ = (char)(0x80 | (c & 0x3f));
    } else if (c < 0x10000) {
        *to++ = (char)(0xe0 | c >> 12);
        *to++ = (char)(0x80 | (c >> 6 & 0x3f));
        *to++ = (char)(0x80 | (c & 0x3f));
    } else {
        *to++ = (char)(0xf0 | c >> 18);
        *to++ = (char)(0x80 | (c >> 12 & 0x3f));
        *to++ = (char)(0x80 | (c >> 6 & 0x3f));
        *to++ = (char)(0x80 | (c & 0x3f));
    }
    return to;
}

static uint32_t unit_at(const char *data, size_t i, enum encoding encoding)
{
    uint32_t first = (unsigned char)data[i], second = (unsigned char)data[i + 1];

    return encoding == ENCODING_UTF16_LE ? second << 8 | first : first << 8 | second;
}

/* Writes UTF-16 as UTF-8 to 'to', which has room for 3 bytes a unit. Returns its end. Halves of pairs that stand alone
 * become U+FFFD, as in every editor. */
static char *convert_utf16(char *to, const char *data, size_t size, enum encoding encoding)
{
    for (size_t i = 0; i + 1 < size; i += 2) {
        uint32_t c = unit_at(data, i, encoding);
        uint32_t next = i + 3 < size ? unit_at(data, i + 2, encoding) : 0;

        if (c >= 0xd800 && c < 0xdc00 && next >= 0xdc00 && next < 0xe000) {
            c = 0x10000 + ((c - 0xd800) << 10 | (next - 0xdc00));
            i += 2;
        } else if (c >= 0xd800 && c < 0xe000) {
            c = 0xfffd;
        }
        to = put_utf8(to, c);
    }
    return to;
}

/* Takes out, in place, byte-order marks at the beginning of lines (files that were joined have some in the middle) and
 * makes '\n' of each line end. Returns the new size. */
static size_t clean(char *data, size_t size)
{
    size_t to = 0;

    for (size_t i = 0; i < size; i++) {
        if ((to == 0 || data[to - 1] == '\n') && size - i >= 3 && memcmp(data + i, BOM, 3) == 0) {
            i += 2;
            continue;
        }
        if (data[i] == '\r' && i + 1 < size && data[i + 1] == '\n') continue;
        data[to++] = data[i] == '\r' ? '\n' : data[i];
    }
    data[to] = '\0';
    return to;
}

static void wipe(char **data, size_t size)
{
    explicit_bzero(*data, size);
    free(*data);
    *data = NULL;
}

/* A NUL ends strings, so nothing behind it would be seen. */
static int refuse_nul(const char *path, const char *data, struct err *e)
{
    unsigned line = 1;

    for (const char *c = data; *c != '\0'; c++) line += *c == '\n';
    return err_set(e, -EINVAL, "%s:%u: a NUL character, expected text: save the file as UTF-8", path, line);
}

int text_file_decode(const char *path, char **data, size_t *size, struct err *e)
{
    enum encoding encoding = encoding_of(*data, *size);

    if (encoding != ENCODING_UTF8) {
        size_t room = *size / 2 * 3 + 1;
        char *text = malloc(room), *end;

        if (text == NULL) {
            wipe(data, *size);
            return err_errno(e, -ENOMEM, "read %s", path);
        }
        end = convert_utf16(text, *data, *size, encoding);
        *end = '\0';
        wipe(data, *size);
        *data = text;
        *size = (size_t)(end - text);
    }
    *size = clean(*data, *size);
    if (strlen(*data) == *size) return 0;
    (void)refuse_nul(path, *data, e);
    wipe(data, *size);
    return -EINVAL;
}

int text_file_read(const char *path, size_t max, char **data, size_t *size, struct err *e)
{
    int rv = file_read(path, max, data, size, e);

    return rv == 0 ? text_file_decode(path, data, size, e) : rv;
}

size_t text_file_utf8(const char *s)
{
    static const struct {
        unsigned char mask, lead;
        uint32_t least; /* A longer form than is needed is none. */
    } forms[] = {{0x80, 0x00, 0}, {0xe0, 0xc0, 0x80}, {0xf0, 0xe0, 0x800}, {0xf8, 0xf0, 0x10000}};
    unsigned char first = (unsigned char)s[0];

    for (size_t n = 1; n <= ARRAY_LEN(forms); n++) {
        uint32_t c = first & (unsigned char)~forms[n - 1].mask;

        if ((first & forms[n - 1].mask) != forms[n - 1].lead) continue;
        for (size_t i = 1; i < n; i++) {
            if (((unsigned char)s[i] & 0xc0) != 0x80) return 0;
            c = c << 6 | ((unsigned char)s[i] & 0x3f);
        }
        return c < forms[n - 1].least || (c >= 0xd800 && c < 0xe000) || c > 0x10ffff ? 0 : n;
    }
    return 0;
}

static const struct lookalike {
    const char *utf8, *name;
    bool is_quote;
} lookalikes[] = {
    {"\xc2\xa0", "a no-break space (U+00A0)", false},
    {"\xe2\x80\xaf", "a narrow no-break space (U+202F)", false},
    {"\xe2\x80\x8b", "a zero-width space (U+200B)", false},
    {"\xe3\x80\x80", "a wide space (U+3000)", false},
    {"\xe2\x80\x9c", "a typographic quote (\xe2\x80\x9c)", true},
    {"\xe2\x80\x9d", "a typographic quote (\xe2\x80\x9d)", true},
    {"\xe2\x80\x9e", "a typographic quote (\xe2\x80\x9e)", true},
    {"\xe2\x80\x98", "a typographic quote (\xe2\x80\x98)", true},
    {"\xe2\x80\x99", "a typographic quote (\xe2\x80\x99)", true},
    {"\xe2\x80\x9a", "a typographic quote (\xe2\x80\x9a)", true},
    {"\xc2\xab", "a typographic quote (\xc2\xab)", true},
    {"\xc2\xbb", "a typographic quote (\xc2\xbb)", true},
};

static const struct lookalike *find_lookalike(const char *s)
{
    for (size_t i = 0; i < ARRAY_LEN(lookalikes); i++) {
        if (strncmp(s, lookalikes[i].utf8, strlen(lookalikes[i].utf8)) == 0) return &lookalikes[i];
    }
    return NULL;
}

const char *text_file_lookalike(const char *s)
{
    const struct lookalike *found = find_lookalike(s);

    return found == NULL ? NULL : found->name;
}

const char *text_file_wrapping(const char *value)
{
    const struct lookalike *first = find_lookalike(value), *last;
    const char *end = value + strlen(value);

    while (end > value && ((unsigned char)*--end & 0xc0) == 0x80) continue; /* To the last character's first byte. */
    last = find_lookalike(end);
    if (first != NULL && !first->is_quote) return first->name;
    if (last != NULL && !last->is_quote) return last->name;
    return first != NULL && last != NULL && end > value ? first->name : NULL;
}
