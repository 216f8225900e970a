/* Checks around libyaml: see the header. Lines are checked one by one, each as if no quotes were open at its beginning:
 * no value of ours spans two lines. */
#include "lib/yaml/yaml_text.h"

#include <string.h>

#include "lib/base/text.h"
#include "lib/text_file.h"
#include "lib/yaml/yaml.h"

static bool is_blank(char c)
{
    return c == ' ' || c == '\t';
}

static bool is_end(char c)
{
    return c == '\n' || c == '\0';
}

/* Where the comment of a line begins; its end when there is none. */
static char *find_comment(char *line)
{
    char quote = '\0', *s = line;

    for (; !is_end(*s); s++) {
        if (quote == '"' && *s == '\\' && !is_end(s[1])) s++;
        else if (*s == quote) quote = '\0';
        else if (quote == '\0' && (*s == '"' || *s == '\'')) quote = *s;
        else if (quote == '\0' && *s == '#' && (s == line || is_blank(s[-1]))) break;
    }
    return s;
}

/* Returns the first byte of a line that is no UTF-8, before 'end'; or NULL. */
static char *find_other_encoding(char *s, const char *end)
{
    while (s < end) {
        size_t n = text_file_utf8(s);

        if (n == 0) return s;
        s += n;
    }
    return NULL;
}

/* Replaces by tabs the bytes in a comment that libyaml refuses everywhere: control characters and other encodings. If
 * it is no comment after all, nothing is misread, because no value of ours may hold a tab. */
static void clean_comment(char *s, const char *end)
{
    while (s < end) {
        size_t n = text_file_utf8(s);
        bool is_control = (unsigned char)*s < ' ' || *s == 0x7f ||
                          (n == 2 && (unsigned char)s[0] == 0xc2 && (unsigned char)s[1] < 0xa0);

        if (n == 0 || is_control) memset(s, '\t', n == 0 ? 1 : n);
        s += n == 0 ? 1 : n;
    }
}

static int clean_line(const char *path, char *line, unsigned number, struct err *e)
{
    char *first = line + strspn(line, " \t"), *comment = find_comment(line);
    char *bad = find_other_encoding(line, comment);

    if (bad != NULL) {
        return yaml_file_error(e, path, number, "byte 0x%02x is not UTF-8, expected UTF-8 text: save the file in that "
                               "encoding", (unsigned char)*bad);
    }
    clean_comment(comment, comment + strcspn(comment, "\n"));
    if (is_end(*first) || *first == '#') memset(line, ' ', (size_t)(first - line));
    return 0;
}

int yaml_text_clean(const char *path, char *text, struct err *e)
{
    unsigned number = 1;

    for (char *line = text; line != NULL; number++) {
        char *next = strchr(line, '\n');
        int rv = clean_line(path, line, number, e);

        if (rv != 0) return rv;
        line = next == NULL ? NULL : next + 1;
    }
    return 0;
}

/* The colon that makes a key of what is before it, or the first one of a line if none does; NULL without any. */
static const char *find_colon(const char *line, bool *makes_key)
{
    const char *first = NULL;

    *makes_key = false;
    for (const char *s = line; !is_end(*s) && *s != '#'; s++) {
        if (*s != ':') continue;
        if (first == NULL) first = s;
        *makes_key = is_blank(s[1]) || is_end(s[1]);
        if (*makes_key) return s;
    }
    return first;
}

bool yaml_text_is_glued(const char *s)
{
    bool makes_key;

    return find_colon(s, &makes_key) != NULL && !makes_key;
}

/* The last line before number '*line' that is neither empty nor a comment, and its number; NULL at the first one. */
static const char *find_line_before(const char *text, unsigned *line)
{
    const char *found = NULL;
    unsigned found_at = 0;

    for (unsigned i = 1; i < *line && text != NULL; i++) {
        const char *first = text + strspn(text, " \t");

        if (!is_end(*first) && *first != '#') {
            found = first;
            found_at = i;
        }
        text = strchr(text, '\n');
        if (text != NULL) text++;
    }
    *line = found_at;
    return found;
}

bool yaml_text_explain(const char *path, const char *text, unsigned line, struct err *e)
{
    const char *before = find_line_before(text, &line), *colon, *lookalike;
    bool makes_key;

    if (before == NULL) return false;
    colon = find_colon(before, &makes_key);
    if (makes_key) return false;
    if (colon == NULL) {
        (void)yaml_file_error(e, path, line, "a line that is no \"key: value\", expected \": \" behind its key");
        return true;
    }
    lookalike = text_file_lookalike(colon + 1);
    (void)yaml_file_error(e, path, line, "%s behind \":\", expected an ordinary space (\"key: value\")",
                          lookalike == NULL ? "no space" : lookalike);
    return true;
}
