/* regent help, for a terminal of 80 columns. */
#include <string.h>

#include "cmd/regent/line/line.h"
#include "cmd/regent/outcome.h"

enum { COLUMNS = 79, SUMMARY_COLUMN = 34, OPTION_COLUMN = 22, GROUP_COLUMN = 12 };

const char *const exit_code_texts[] = {
    [CLIENT_OK] = "done",
    [CLIENT_FAILED] = "failed; the text says why",
    [CLIENT_USAGE] = "the command line is wrong, or a confirmation is missing",
    [CLIENT_NO_LEADER] = "no manager reached, or the managers have no leader (no quorum)",
    [CLIENT_UNKNOWN] = "the outcome is unknown, or the work continues; see `regent events` before you repeat it",
    [CLIENT_REFUSED] = "refused by a safety rule; nothing was changed",
};

/* The cursor is at 'column', where further lines begin too. */
static void print_wrapped(FILE *out, int column, const char *text)
{
    int at = column;
    while (*text != '\0') {
        int len = (int)strcspn(text, " ");
        if (at > column && at + 1 + len > COLUMNS) {
            fprintf(out, "\n%*s", column, "");
            at = column;
        }
        at += fprintf(out, "%s%.*s", at > column ? " " : "", len, text);
        text += len;
        text += strspn(text, " ");
    }
    fputc('\n', out);
}

static void print_item(FILE *out, const char *name, int column, const char *text)
{
    if ((int)strlen(name) + 4 > column) fprintf(out, "  %s\n%*s", name, column, "");
    else fprintf(out, "  %-*s", column - 2, name);
    print_wrapped(out, column, text);
}

static void print_summary(FILE *out, const struct command *command)
{
    char name[COLUMNS];
    struct text t = TEXT_ON(name);
    add_synopsis(&t, command);
    print_item(out, name, SUMMARY_COLUMN, command->summary);
}

static void print_options(const struct command *command)
{
    for (enum param o = 0; o < PARAMS_N; o++) {
        char name[COLUMNS];
        struct text t = TEXT_ON(name);
        if (!takes_option(command, o)) continue;
        add_option(&t, o);
        print_item(stdout, name, OPTION_COLUMN, option_text(command, o));
    }
}

void print_help(FILE *out)
{
    fputs("usage: regent [--connect ADDR] [--tls-dir DIR] [--json] COMMAND [--help]\n"
          "       regent --version | --man | --openapi | --completion SHELL\n\nEvery day:\n", out);
    for (const struct command *c = commands; c < commands + commands_n; c++)
        if (c->is_everyday) print_summary(out, c);
    fputs("More, by `regent help GROUP`, `regent help COMMAND` or `regent help all`:\n", out);
    for (unsigned i = 0; i < command_groups_n; i++)
        print_item(out, command_groups[i].name, GROUP_COLUMN, command_groups[i].summary);
    fputs("Runbook: docs/operate/runbook.md   Glossary: docs/start/concepts.md#glossary\n", out);
}

static void print_command_help(const struct command *command)
{
    char line[1024];
    struct text t = TEXT_ON(line);
    add_synopsis(&t, command);
    add_required_options(&t, command);
    printf("usage: regent %s%s\n\n", line, takes_options(command) ? " [OPTIONS]" : "");
    t = TEXT_ON(line);
    add_description(&t, command);
    print_wrapped(stdout, 0, line);
    if (takes_options(command)) puts("\nOptions:");
    print_options(command);
    t = TEXT_ON(line);
    add_example(&t, command);
    printf("\nExample:\n  %s\n", line);
}

static void print_group(const struct command_group *group)
{
    printf("%s: %s\n", group->name, group->summary);
    for (const struct command *c = commands; c < commands + commands_n; c++)
        if (is_in_group(c, group)) print_summary(stdout, c);
    putchar('\n');
}

static void print_all(void)
{
    for (unsigned i = 0; i < command_groups_n; i++) print_group(&command_groups[i]);
    puts("Options of all commands:");
    print_options(NULL);
    puts("\nEnvironment:");
    print_item(stdout, "REGENT_CONNECT", OPTION_COLUMN, "as --connect; else " CONNECT_DEFAULT);
    print_item(stdout, "REGENT_TLS_DIR", OPTION_COLUMN, "as --tls-dir; else " TLS_DIR_DEFAULT " if it is there");
    print_item(stdout, "REGENT_PROFILE", OPTION_COLUMN,
               "both, and --ssh, as deploy has left them in ~/.config/regent/NAME; else the profile default");
    print_item(stdout, "NO_COLOR", OPTION_COLUMN, "no colours");
    puts("\nExit codes:");
    for (size_t i = 0; i < ARRAY_LEN(exit_code_texts); i++)
        print_wrapped(stdout, printf("  %zu  ", i), exit_code_texts[i]);
    puts("\nThe pages of docs/ are in the dashboard, and in /usr/share/doc/regent.");
}

/* Lists the group of this name, or the commands that begin with it. False when there are none. */
static bool print_list(const char *word)
{
    bool is_found = false;
    for (const struct command *c = commands; c < commands + commands_n; c++) {
        if (second_word(c, word) == NULL) continue;
        if (!is_found) printf("usage: regent %s COMMAND\n\n", word);
        print_summary(stdout, c);
        is_found = true;
    }
    if (is_found) putchar('\n');
    for (unsigned i = 0; i < command_groups_n; i++) {
        if (!text_equal(command_groups[i].name, word)) continue;
        print_group(&command_groups[i]);
        is_found = true;
    }
    if (is_found) puts("`regent help COMMAND` explains one command, with an example.");
    return is_found;
}

static enum client_code print_topic(const char *const *words, unsigned n)
{
    char why[512];
    struct text t = TEXT_ON(why);
    unsigned used;
    if (n == 1 && print_list(usual_spelling(words[0]))) return CLIENT_OK;
    const struct command *command = find_command(words, n, &used);
    if (command == NULL) {
        guess_command(&t, words, n);
        return refuse(CLIENT_USAGE, "%s", why);
    }
    print_command_help(command);
    return CLIENT_OK;
}

enum client_code run_help(const struct cli *cli)
{
    if (cli->args_n == 0) print_help(stdout);
    else if (text_equal(cli->args[0], "all")) print_all();
    else if (text_equal(cli->args[0], "markdown")) print_markdown(stdout);
    else return print_topic(cli->args, cli->args_n);
    return CLIENT_OK;
}
