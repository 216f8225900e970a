/* Near misses. Another spelling of a command is understood; anything less certain is only suggested. */
#include <string.h>

#include "cmd/regent/line/line.h"
#include "lib/suggest.h"

enum { WORDS_SIZE = 64, COMMANDS_MAX = 256 };

/* Words of other tools, for which the most similar command would be the wrong one. */
static const struct {
    const char *typed, *meant;
} hints[] = {
    {"promote", "switchover"},     {"takeover", "switchover"}, {"reinit", "server rebuild"},
    {"unpause", "cluster resume"}, {"alerts", "alarm list"},   {"logs", "events"},
};

const char *usual_spelling(const char *word)
{
    if (text_equal(word, "enroll")) return "register";
    if (text_equal(word, "manager")) return "member";
    return word;
}

static const struct command *command_of_two(const char *first, const char *second)
{
    char words[WORDS_SIZE];
    TEXT_FORMAT(words, "%s %s", usual_spelling(first), usual_spelling(second));
    return command_named(words);
}

/* `alarms` is `alarm list`. */
static const struct command *list_of_plural(const char *word)
{
    char singular[WORDS_SIZE];
    size_t len = strlen(word);
    if (len == 0 || word[len - 1] != 's') return NULL;
    TEXT_FORMAT(singular, "%.*s", (int)len - 1, word);
    return command_of_two(singular, "list");
}

const struct command *find_command(const char *const *words, unsigned n, unsigned *used)
{
    if (n == 0 || strchr(words[0], ' ') != NULL) return NULL;
    /* `verify show` alone compares a cluster that is named show. */
    const char *first = n > 2 && text_equal(words[0], "verify") ? "verification" : words[0];
    const struct command *c = n > 1 ? command_of_two(first, words[1]) : NULL;
    *used = c != NULL ? 2 : 1;
    if (c == NULL) c = command_named(words[0]);
    return c != NULL ? c : list_of_plural(words[0]);
}

/* "plan" alone, or with an unknown second word. False when no command begins with 'first'. */
static bool add_family(struct text *t, const char *first)
{
    unsigned n = 0;
    for (const struct command *c = commands; c < commands + commands_n; c++) {
        const char *second = second_word(c, usual_spelling(first));
        if (second == NULL) continue;
        if (n++ == 0) text_addf(t, "`%s` is followed by one of: %s", first, second);
        else text_addf(t, ", %s", second);
    }
    return n > 0;
}

/* `pause` lacks its first word. False when no command ends with 'word'. */
static bool add_completed(struct text *t, const char *word)
{
    unsigned n = 0;
    for (const struct command *c = commands; c < commands + commands_n; c++) {
        const char *second = second_word(c, c->words);
        if (second == NULL || !text_equal(second, usual_spelling(word))) continue;
        text_addf(t, "%s `regent %s`", n++ == 0 ? "; did you mean" : " or", c->words);
    }
    if (n > 0) text_add(t, "?");
    return n > 0;
}

static const char *most_similar(const char *const *words, unsigned n)
{
    const char *names[COMMANDS_MAX];
    char both[WORDS_SIZE];
    unsigned names_n = 0;
    for (unsigned i = 0; i < commands_n && names_n < ARRAY_LEN(names); i++)
        if (is_listed(&commands[i])) names[names_n++] = commands[i].words;
    TEXT_FORMAT(both, "%s %s", words[0], n > 1 ? words[1] : "");
    const char *near = n > 1 ? suggest(both, names, names_n) : NULL;
    return near != NULL ? near : suggest(words[0], names, names_n);
}

void guess_command(struct text *t, const char *const *words, unsigned n)
{
    const char *meant = NULL;
    if (strchr(words[0], ' ') == NULL && add_family(t, words[0])) return;
    text_addf(t, "there is no command \"%s\"", words[0]);
    for (size_t i = 0; i < ARRAY_LEN(hints); i++)
        if (text_equal(hints[i].typed, words[0])) meant = hints[i].meant;
    if (meant == NULL && add_completed(t, words[0])) return;
    if (meant == NULL) meant = most_similar(words, n);
    if (meant != NULL) text_addf(t, "; did you mean `regent %s`?", meant);
}

void guess_option(struct text *t, const struct command *command, const char *typed)
{
    const char *names[PARAMS_N];
    unsigned n = 0, listed_n = 0;
    for (enum param o = 0; o < PARAMS_N; o++)
        if (takes_option(command, o) || params[o].is_global) names[n++] = params[o].name;
    /* No option overrides all rules: each names the one risk that it accepts. */
    const char *near = text_equal(typed, "force") ? NULL : suggest(typed, names, n);
    text_addf(t, "there is no option --%s", typed);
    if (near != NULL) text_addf(t, "; did you mean --%s?", near);
    for (enum param o = 0; near == NULL && o < PARAMS_N; o++) {
        if (!takes_option(command, o)) continue;
        if (listed_n++ == 0) text_addf(t, "; `%s` takes --%s", command->words, params[o].name);
        else text_addf(t, ", --%s", params[o].name);
    }
}
