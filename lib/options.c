/* See options.h. */
#include "lib/options.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/text.h"
#include "lib/suggest.h"

enum { KNOWN_MAX = 128 };

/* Refuses what getopt_long() would guess: an abbreviation, or several letters in one word. */
static int check_spelling(const struct options *o, struct err *e)
{
    const char *names[KNOWN_MAX];
    char name[64];
    unsigned n = 0;
    if (o->word[1] != '-') return strlen(o->word) == 2 ? 0 : err_set(e, -EINVAL, "there is no option %s", o->word);
    snprintf(name, sizeof name, "%.*s", (int)strcspn(o->word + 2, "="), o->word + 2);
    for (; o->known[n].name != NULL; n++) {
        MUST(n < KNOWN_MAX);
        names[n] = o->known[n].name;
        if (text_equal(names[n], name)) return 0;
    }
    const char *near = suggest(name, names, n);
    if (near != NULL) return err_set(e, -EINVAL, "there is no option %s; did you mean --%s?", o->word, near);
    return err_set(e, -EINVAL, "there is no option %s", o->word);
}

int options_next(struct options *o, struct err *e)
{
    char letters[32];
    if (!o->has_only_words && optind < o->argc && text_equal(o->argv[optind], "--")) {
        o->has_only_words = true;
        optind++;
    }
    if (optind >= o->argc) return OPTIONS_END;
    o->word = o->value = o->argv[optind];
    if (o->has_only_words || o->word[0] != '-') {
        optind++;
        return OPTIONS_WORD;
    }
    if (check_spelling(o, e) != 0) return OPTIONS_UNKNOWN;
    snprintf(letters, sizeof letters, "+:%s", o->letters != NULL ? o->letters : "");
    int found = getopt_long(o->argc, o->argv, letters, o->known, &o->index);
    o->value = optarg;
    if (found == OPTIONS_NO_VALUE) (void)err_set(e, -EINVAL, "%s wants a value", o->word);
    if (found != OPTIONS_UNKNOWN) return found;
    if (o->word[1] == '-') (void)err_set(e, -EINVAL, "%.*s takes no value", (int)strcspn(o->word, "="), o->word);
    else (void)err_set(e, -EINVAL, "there is no option %s", o->word);
    return found;
}
