/* Help, the man page, and "did you mean": all from the table of operations. */
#include <string.h>

#include "cmd/regent/commands.h"
#include "lib/base/must.h"
#include "lib/roff.h"
#include "lib/suggest.h"

static const struct {
    int code;
    const char *text;
} exit_codes[] = {
    {CLIENT_OK, "done"},
    {CLIENT_FAILED, "failed; the text says why"},
    {CLIENT_USAGE, "the command line is wrong, or a confirmation is missing"},
    {CLIENT_NO_LEADER, "no manager reached, or the managers have no leader (no quorum)"},
    {CLIENT_UNKNOWN, "outcome unknown: the request was sent, its answer was lost; see `regent events`"},
    {CLIENT_REFUSED, "refused by a safety rule; nothing was changed"},
};

bool takes_option(const struct command *command, enum param option)
{
    if (command == NULL) return params[option].is_global;
    for (enum param p = 0; option != P_none && p < PARAMS_N; p++)
        if (params[p].option == option && command_has(command, p)) return true;
    return false;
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
    if (command->args == NULL || strncmp(command->words, words, len) != 0) return NULL;
    return command->words[len] == ' ' ? command->words + len + 1 : NULL;
}

static void print_option(FILE *out, const struct parameter *o)
{
    char left[64];
    snprintf(left, sizeof(left), "--%s%s%s", o->name, o->value != NULL ? " " : "",
             o->value != NULL ? o->value : "");
    fprintf(out, "  %-18s %s\n", left, o->text);
}

static void print_synopsis(FILE *out, const struct command *c)
{
    fprintf(out, "%s%s%s", c->words, c->args[0] != '\0' ? " " : "", c->args);
    for (enum param o = 0; o < PARAMS_N; o++) {
        if (!takes_option(c, o)) continue;
        const struct parameter *t = &params[o];
        fprintf(out, " [--%s%s%s]", t->name, t->value != NULL ? " " : "", t->value != NULL ? t->value : "");
    }
}

static void print_summary(FILE *out, const struct command *command)
{
    char left[64];
    snprintf(left, sizeof(left), "%s %s", command->words, command->args);
    fprintf(out, "  %-22s %s\n", left, command->summary);
}

bool print_family_help(FILE *out, const char *word)
{
    unsigned n = 0;
    for (unsigned i = 0; i < commands_n; i++) {
        if (second_word(&commands[i], word) == NULL) continue;
        if (n++ == 0) fprintf(out, "usage: regent %s COMMAND\n\ncommands:\n", word);
        print_summary(out, &commands[i]);
    }
    if (n > 0) fprintf(out, "\n`regent %s COMMAND --help` explains one command.\n", word);
    return n > 0;
}

void print_help(FILE *out)
{
    fputs("usage: regent [--connect ADDR] [--json] COMMAND\n\n"
          "Talks to any manager (regentd) and finds the leader.\n\ncommands:\n", out);
    for (unsigned i = 0; i < commands_n; i++)
        if (commands[i].args != NULL) print_summary(out, &commands[i]);
    fputs("\noptions:\n", out);
    for (enum param o = 0; o < PARAMS_N; o++)
        if (params[o].is_global) print_option(out, &params[o]);
    fputs("\nenvironment:\n  REGENT_CONNECT     as --connect; else " CONNECT_DEFAULT "\n"
          "  REGENT_TLS_DIR     as --tls-dir; else " TLS_DIR_DEFAULT " if it is there\n"
          "  NO_COLOR           no colours\n\nexit codes:\n", out);
    for (size_t i = 0; i < ARRAY_LEN(exit_codes); i++)
        fprintf(out, "  %d  %s\n", exit_codes[i].code, exit_codes[i].text);
    fputs("\n`regent COMMAND --help` explains one command.\n", out);
}

void print_command_help(FILE *out, const struct command *command)
{
    fputs("usage: regent ", out);
    print_synopsis(out, command);
    fprintf(out, "\n\n%c%s.%s%s\n", command->summary[0] - 'a' + 'A', command->summary + 1,
            command->detail[0] != '\0' ? " " : "", command->detail);
    if (takes_options(command)) fputs("\noptions:\n", out);
    for (enum param o = 0; o < PARAMS_N; o++)
        if (takes_option(command, o)) print_option(out, &params[o]);
}

/* ---- the man page ---- */

static void roff_option(FILE *out, const struct parameter *o)
{
    fputs(".TP\n\\fB\\-\\-", out);
    roff_text(out, o->name);
    fputs("\\fR", out);
    if (o->value != NULL) fprintf(out, " \\fI%s\\fR", o->value);
    fputc('\n', out);
    roff_text(out, o->text);
    fputs(".\n", out);
}

static void roff_command(FILE *out, const struct command *c)
{
    fputs(".TP\n\\fB", out);
    roff_text(out, c->words);
    fputs("\\fR ", out);
    roff_text(out, c->args);
    fputs("\n", out);
    fputc(c->summary[0] - 'a' + 'A', out);
    roff_text(out, c->summary + 1);
    fputs(".\n", out);
    if (c->detail[0] != '\0') {
        roff_text(out, c->detail);
        fputc('\n', out);
    }
    if (!takes_options(c)) return;
    fputs(".RS\n", out);
    for (enum param o = 0; o < PARAMS_N; o++)
        if (takes_option(c, o)) roff_option(out, &params[o]);
    fputs(".RE\n", out);
}

void print_man(FILE *out)
{
    fputs(".\\\" Generated by `regent --man`.\n.TH REGENT 1 \"\" \"Regent " REGENT_VERSION "\" \"Regent\"\n"
          ".SH NAME\nregent \\- show and control the replication clusters that regentd manages\n.SH SYNOPSIS\n"
          "\\fBregent\\fR [\\fB\\-\\-connect\\fR \\fIADDR\\fR] [\\fB\\-\\-json\\fR] \\fICOMMAND\\fR\n"
          ".SH DESCRIPTION\nTalks to any manager (regentd) over TCP or a Unix socket and finds the leader. "
          "While there is none it retries for 5 seconds.\n.SH COMMANDS\n", out);
    for (unsigned i = 0; i < commands_n; i++)
        if (commands[i].args != NULL) roff_command(out, &commands[i]);
    fputs(".SH OPTIONS\n", out);
    for (enum param o = 0; o < PARAMS_N; o++)
        if (params[o].is_global) roff_option(out, &params[o]);
    fputs(".SH ENVIRONMENT\n.TP\n\\fBREGENT_CONNECT\\fR\nAs \\fB\\-\\-connect\\fR; without both: " CONNECT_DEFAULT
          ".\n.TP\n\\fBREGENT_TLS_DIR\\fR\nAs \\fB\\-\\-tls\\-dir\\fR; without both: " TLS_DIR_DEFAULT
          ", if it is there.\n.TP\n\\fBNO_COLOR\\fR\nNo colours, also on a terminal.\n.SH EXIT STATUS\n", out);
    for (size_t i = 0; i < ARRAY_LEN(exit_codes); i++) {
        fprintf(out, ".TP\n\\fB%d\\fR\n", exit_codes[i].code);
        roff_text(out, exit_codes[i].text);
        fputs(".\n", out);
    }
    fputs(".SH SEE ALSO\n\\fBregentd\\fR(8), \\fBregent\\-cluster.yaml\\fR(5)\n", out);
}

/* ---- did you mean ---- */

const char *nearest_command(const char *word)
{
    const char *names[256];
    unsigned n = 0;
    for (unsigned i = 0; i < commands_n && n < ARRAY_LEN(names); i++)
        if (commands[i].args != NULL) names[n++] = commands[i].words;
    return suggest(word, names, n);
}
