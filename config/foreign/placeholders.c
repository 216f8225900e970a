/* Follows the quotes of a shell command: placeholders.h. */
#include "config/foreign/placeholders.h"

#include <string.h>

#define PLAIN "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-:,/"

enum { DEPTH_MAX = 32 };

/* IN_ESCAPES is bash's $'...'. A here-document is taken to last to the end of the command. */
enum place { IN_COMMAND, IN_BACKTICKS, IN_SINGLE, IN_ESCAPES, IN_DOUBLE, IN_DOCUMENT };

struct scan {
    const char *start;
    enum place places[DEPTH_MAX + 1];
    unsigned depth;
    bool awaits_document;
};

bool placeholders_is_plain(const char *value)
{
    return value[strspn(value, PLAIN)] == '\0';
}

static bool begins(const char *s, const char *start)
{
    return strncmp(s, start, strlen(start)) == 0;
}

static size_t enter(struct scan *s, enum place place, size_t size)
{
    s->places[++s->depth] = place;
    return size;
}

static size_t leave_if(struct scan *s, bool is_end)
{
    if (is_end && s->depth > 0) s->depth--;
    return 1;
}

static size_t pass_unquoted(struct scan *s, const char *p)
{
    if (*p == '#' && (p == s->start || strchr(" \t\n;", p[-1]) != NULL)) return strcspn(p, "\n");
    if (*p == '\n' && s->awaits_document) return enter(s, IN_DOCUMENT, 1);
    if (begins(p, "<<<")) return 3;
    s->awaits_document |= begins(p, "<<");
    if (begins(p, "$'")) return enter(s, IN_ESCAPES, 2);
    if (*p == '\'') return enter(s, IN_SINGLE, 1);
    if (*p == '"') return enter(s, IN_DOUBLE, 1);
    if (*p == '(') return enter(s, IN_COMMAND, 1);
    return leave_if(s, *p == ')' && s->places[s->depth] == IN_COMMAND);
}

/* Returns the size of the token at 'p'. */
static size_t pass(struct scan *s, const char *p)
{
    enum place place = s->places[s->depth];
    if (place != IN_SINGLE && *p == '\\' && p[1] != '\0') return 2;
    if (place == IN_SINGLE || place == IN_ESCAPES) return leave_if(s, *p == '\'');
    if (begins(p, "${") || begins(p, "$$")) return 2; /* The shell's own variables. */
    if (place == IN_DOCUMENT) return 1;
    if (*p == '`') return place == IN_BACKTICKS ? leave_if(s, true) : enter(s, IN_BACKTICKS, 1);
    if (begins(p, "$(")) return enter(s, IN_COMMAND, 2);
    return place == IN_DOUBLE ? leave_if(s, *p == '"') : pass_unquoted(s, p);
}

static void put(struct text *to, enum place place, const struct placeholder *one)
{
    if (one->value[strspn(one->value, place == IN_DOCUMENT ? PLAIN " []" : PLAIN)] == '\0') {
        text_add(to, one->value);
        return;
    }
    switch (place) {
    case IN_COMMAND:
    case IN_BACKTICKS: text_addf(to, "\"${%s}\"", one->variable); break;
    case IN_SINGLE: text_addf(to, "'\"${%s}\"'", one->variable); break;
    case IN_ESCAPES: text_addf(to, "'\"${%s}\"$'", one->variable); break;
    case IN_DOUBLE:
    case IN_DOCUMENT: text_addf(to, "${%s}", one->variable); break;
    }
}

bool placeholders_fill(const char *command, const struct placeholder *list, struct text *to)
{
    struct scan s = {.start = command};
    for (const char *p = command; *p != '\0' && s.depth < DEPTH_MAX;) {
        const struct placeholder *one = list;
        while (one->name != NULL && (one->value == NULL || !begins(p, one->name))) one++;
        size_t size = one->name != NULL ? strlen(one->name) : pass(&s, p);
        if (one->name != NULL) put(to, s.places[s.depth], one);
        else text_add_bytes(to, p, size);
        p += size;
    }
    return !to->cut && s.depth < DEPTH_MAX;
}
