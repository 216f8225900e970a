/* The command line as text: how it is read, and how it is explained. All comes from the table of operations. */
#ifndef REGENT_CMD_LINE_H
#define REGENT_CMD_LINE_H

#include "cmd/regent/commands.h"
#include "lib/base/text.h"

/* parse.c. Returns CLIENT_OK, or CLIENT_USAGE after a report. cli->command is NULL when the line names none. */
enum client_code parse_line(struct cli *cli, int argc, char **argv);

/* ---- table.c ---- */

struct command_group {
    const char *name, *first_words, *summary;
};
extern const struct command_group command_groups[];
extern const unsigned command_groups_n;

/* False for an old name, and for what only the API has. */
bool is_listed(const struct command *command);
/* True when the help lists the command in that group. */
bool is_in_group(const struct command *command, const struct command_group *group);
/* The command of exactly these words, or NULL. */
const struct command *command_named(const char *words);
/* The second word of a listed command whose first one is that of 'words'; else NULL. */
const char *second_word(const struct command *command, const char *words);
/* True when 'command' takes that option; NULL: when every command does. */
bool takes_option(const struct command *command, enum param option);
bool needs_option(const struct command *command, enum param option);
/* True when it takes any of its own. */
bool takes_options(const struct command *command);
/* What an option that it takes means to it. */
const char *option_text(const struct command *command, enum param option);
/* Appends its summary and details as sentences. */
void add_description(struct text *t, const struct command *command);
/* Append "plan show NUMBER", "regent plan show 34" and "--to SERVER". */
void add_synopsis(struct text *t, const struct command *command);
void add_example(struct text *t, const struct command *command);
void add_option(struct text *t, enum param option);
/* Appends those that it cannot run without: " --reason TEXT". */
void add_required_options(struct text *t, const struct command *command);

/* ---- guess.c ---- */

/* The word of the table for one that means the same, else 'word'. */
const char *usual_spelling(const char *word);
/* The command that the first one or two of 'n' words name, also in another spelling; '*used' says how many. Or NULL. */
const struct command *find_command(const char *const *words, unsigned n, unsigned *used);
/* Append why these words name no command, or this option is unknown to a command, and what may have been meant. */
void guess_command(struct text *t, const char *const *words, unsigned n);
void guess_option(struct text *t, const struct command *command, const char *typed);

/* ---- help.c, pages.c, completion.c ---- */

extern const char *const exit_code_texts[CLIENT_REFUSED + 1];

/* The first screen of the help. */
void print_help(FILE *out);
/* The manual page, and docs/reference/commands.md. */
void print_man(FILE *out);
void print_markdown(FILE *out);
/* False when 'shell' is not supported. */
bool print_completion(FILE *out, const char *shell);

#endif
