/* Look-ups in the table of operations: line.h. */
#include <ctype.h>
#include <string.h>

#include "cmd/regent/line/line.h"

const struct command_group command_groups[] = {
#define GROUP(...) {__VA_ARGS__},
#include "proto/operations.h"
};
const unsigned command_groups_n = ARRAY_LEN(command_groups);

bool is_listed(const struct command *command)
{
    return command->args != NULL && command->new_words == NULL;
}

bool is_in_group(const struct command *command, const struct command_group *group)
{
    char all[256], first[64];
    TEXT_FORMAT(all, " %s ", group->first_words);
    TEXT_FORMAT(first, " %.*s ", (int)strcspn(command->words, " "), command->words);
    return is_listed(command) && strstr(all, first) != NULL;
}

const struct command *command_named(const char *words)
{
    for (const struct command *c = commands; c < commands + commands_n; c++)
        if (c->args != NULL && text_equal(c->words, words)) return c;
    return NULL;
}

bool takes_option(const struct command *command, enum param option)
{
    if (command == NULL) return params[option].is_global;
    for (enum param p = 0; option != P_none && p < PARAMS_N; p++)
        if (params[p].option == option && command_has(command, p)) return true;
    return false;
}

bool needs_option(const struct command *command, enum param option)
{
    return command_needs(command, option) || (option == P_TO && command_needs(command, P_TO_SITE));
}

bool takes_options(const struct command *command)
{
    for (enum param p = 0; p < PARAMS_N; p++)
        if (params[p].option != P_none && command_has(command, p)) return true;
    return false;
}

const char *second_word(const struct command *command, const char *words)
{
    size_t len = strcspn(words, " ");
    if (!is_listed(command) || strncmp(command->words, words, len) != 0) return NULL;
    return command->words[len] == ' ' ? command->words + len + 1 : NULL;
}

const char *option_text(const struct command *command, enum param option)
{
    for (enum param p = 0; command != NULL && p < PARAMS_N; p++)
        if (params[p].option == option && command_has(command, p)) return command_param_text(command, p);
    return params[option].text;
}

void add_description(struct text *t, const struct command *command)
{
    if (command->new_words != NULL) text_addf(t, "The older name of `%s`. ", command->new_words);
    text_addf(t, "%c%s.", toupper(command->summary[0]), command->summary + 1);
    if (command->detail[0] != '\0') text_addf(t, " %s", command->detail);
}

void add_synopsis(struct text *t, const struct command *command)
{
    text_add(t, command->words);
    if (command->args[0] != '\0') text_addf(t, " %s", command->args);
}

void add_example(struct text *t, const struct command *command)
{
    text_addf(t, "regent %s", command->words);
    if (command->example != NULL) text_addf(t, " %s", command->example);
}

void add_option(struct text *t, enum param option)
{
    text_addf(t, "--%s", params[option].name);
    if (params[option].value != NULL) text_addf(t, " %s", params[option].value);
}

void add_required_options(struct text *t, const struct command *command)
{
    for (enum param o = 0; o < PARAMS_N; o++) {
        if (!takes_option(command, o) || !needs_option(command, o)) continue;
        text_add(t, " ");
        add_option(t, o);
    }
}
