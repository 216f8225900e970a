/* regent, the command line: parses the arguments, then runs one command (run.c). */
#include <errno.h>
#include <inttypes.h>
#include <locale.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cmd/regent/run.h"
#include "lib/base/text.h"
#include "lib/options.h"

static enum client_code usage(const struct command *command, const char *format, ...) REGENT_PRINTF(2, 3);

static enum client_code usage(const struct command *command, const char *format, ...)
{
    va_list args;
    fputs("regent: ", stderr);
    va_start(args, format);
    vfprintf(stderr, format, args);
    va_end(args);
    fprintf(stderr, "\nSee `regent %s%s--help`.\n", command != NULL ? command->words : "", command != NULL ? " " : "");
    return CLIENT_USAGE;
}

/* Words on the line that are no options, in their order. */
struct words {
    const char *list[10];
    unsigned n;
};

/* Sets the field of an option. */
static void store(struct cli *cli, enum param p, const char *value, uint64_t number)
{
#define STORE_FLAG(field) cli->field = true
#define STORE_NAME(field) cli->field = value
#define STORE_TEXT(field) cli->field = value
#define STORE_HOSTS(field) cli->field[cli->hosts_n++] = value
#define STORE_NUMBER(field) cli->field = number
#define STORE_TIME(field) cli->field = number
#define STORE_POLICY(field) cli->field = (enum fsm_policy)number
#define OPTION(id, type, field, ...) if (p == P_##id) STORE_##type(field);
#include "proto/parameters.h"
    cli->given[p] = value != NULL ? value : "true";
}

static enum client_code take_option(struct cli *cli, enum param p, const char *value)
{
    const struct parameter *o = &params[p];
    uint64_t number = 0;
    if (o->type == TYPE_TIME && cli->given[p] != NULL) return CLIENT_OK; /* The first time counts. */
    bool is_parsed = value != NULL && param_parse(o->type, value, &number);
    if (p == P_LAST && (!is_parsed || number == 0))
        return usage(NULL, "--last wants a number of events, not \"%s\"", value);
    if (o->type == TYPE_NUMBER && (!is_parsed || number == 0 || number > o->most))
        return usage(NULL, "--%s wants a number from 1 to %" PRIu64 ", not \"%s\"", o->name, o->most, value);
    if ((o->type == TYPE_TIME || o->type == TYPE_POLICY) && !is_parsed)
        return usage(NULL, "--%s wants %s, not \"%s\"", o->name, param_expected(o->type), value);
    if (p == P_HOST && cli->hosts_n == ARRAY_LEN(cli->hosts)) return usage(NULL, "--host: at most %u", cli->hosts_n);
    if (p == P_TABLE && cli->table != NULL)
        return usage(NULL, "--table is given twice: a run compares one table, or all");
    store(cli, p, value, number);
    return CLIENT_OK;
}

/* The short options are those of the old scripts, and follow the command. Their -h is a host, when one follows. */
static const char *letters_after(const struct words *words, bool has_next)
{
    if (words->n == 0) return "h";
    if (words->n > 1 || strchr(words->list[0], '-') == NULL) return "ah";
    return has_next ? "am:s:h:" : "am:s:h";
}

static enum param option_of(int found, bool has_value)
{
    switch (found) {
    case 'a': return P_ALL_HOSTS;
    case 'm': return P_MASTER;
    case 's': return P_SLAVE;
    case 'h': return has_value ? P_HOST : P_HELP;
    default: return (enum param)(found - OPTIONS_FIRST);
    }
}

static enum client_code take_line(struct cli *cli, struct words *words, int argc, char **argv)
{
    static const struct option known[] = {
#define OPTION(id, type, field, name, ...) {name, TYPE_##type != TYPE_FLAG, NULL, OPTIONS_FIRST + P_##id},
#include "proto/parameters.h"
        {0}};
    struct options o = {.argc = argc, .argv = argv, .known = known};
    struct err e = {0};
    enum client_code code = CLIENT_OK;
    while (code == CLIENT_OK) {
        o.letters = letters_after(words, optind + 1 < argc);
        int found = options_next(&o, &e);
        if (found == OPTIONS_END) break;
        if (found == OPTIONS_UNKNOWN) code = usage(NULL, "%s", e.text);
        else if (found == OPTIONS_NO_VALUE) code = usage(NULL, "%s: %s", e.text, params[option_of(optopt, true)].value);
        else if (found != OPTIONS_WORD) code = take_option(cli, option_of(found, o.value != NULL), o.value);
        else if (words->n < ARRAY_LEN(words->list)) words->list[words->n++] = o.value;
    }
    return code;
}

/* Under the name stop-repl.sh, this program is `regent stop-repl`. */
static void take_script_name(struct cli *cli, struct words *words, const char *program)
{
    static char name[32];
    const char *slash = strrchr(program, '/'), *base = slash != NULL ? slash + 1 : program;
    size_t len = strlen(base);
    if (len <= 3 || len >= sizeof name || strcmp(base + len - 3, ".sh") != 0) return;
    memcpy(name, base, len - 3);
    for (unsigned i = 0; i < commands_n && words->n == 0; i++)
        if (text_equal(commands[i].words, name)) words->list[words->n++] = name;
    if (text_equal(name, "status")) store(cli, P_ALL_HOSTS, NULL, 0);
}

/* How many of the words name 'command': 0 when they do not. */
static unsigned words_matched(const struct command *command, const struct words *words)
{
    if (command->args == NULL || strchr(words->list[0], ' ') != NULL) return 0;
    if (text_equal(command->words, words->list[0])) return 1;
    const char *second = second_word(command, words->list[0]);
    return second != NULL && words->n > 1 && text_equal(words->list[1], second) ? 2 : 0;
}

/* "plan" alone, or with an unknown second word: lists the known ones. */
static bool print_family(const char *word)
{
    unsigned n = 0;
    for (unsigned i = 0; i < commands_n; i++) {
        const char *second = second_word(&commands[i], word);
        if (second == NULL) continue;
        if (n++ == 0) fprintf(stderr, "regent: `%s` is followed by one of: %s", word, second);
        else fprintf(stderr, ", %s", second);
    }
    if (n > 0) fputs("\nSee `regent --help`.\n", stderr);
    return n > 0;
}

static enum client_code unknown_command(const struct words *words)
{
    if (strchr(words->list[0], ' ') == NULL && print_family(words->list[0])) return CLIENT_USAGE;
    const char *near = nearest_command(words->list[0]);
    if (near != NULL) return usage(NULL, "there is no command \"%s\"; did you mean `regent %s`?", words->list[0], near);
    return usage(NULL, "there is no command \"%s\"", words->list[0]);
}

/* Counts the words of c->args: those in brackets are optional, and of "A | B C" the last choice is the longest. */
static void count_args(const struct command *c, unsigned *least, unsigned *most)
{
    int depth = 0;
    bool is_needed = false;
    *least = *most = 0;
    for (const char *at = c->args; *at != '\0'; at++) {
        if (*at == '[') depth++;
        else if (*at == ']') depth--;
        else if (*at != ' ' && depth == 0) is_needed = true;
        if (at[1] != ' ' && at[1] != '\0') continue;
        *least += is_needed;
        *most = *at == '|' ? 0 : *most + 1;
        is_needed = false;
    }
    if (c->args_max != 0) *most = c->args_max;
}

static enum client_code take_args(struct cli *cli, const char *const *args, unsigned n)
{
    const struct command *c = cli->command;
    unsigned least, most;
    for (enum param o = 0; o < PARAMS_N; o++)
        if (cli->given[o] != NULL && !params[o].is_global && !takes_option(c, o))
            return usage(c, "`%s` does not take --%s", c->words, params[o].name);
    count_args(c, &least, &most);
    if (n < least) return usage(c, "`%s` wants %s", c->words, c->args);
    if (n > most) return usage(c, "`%s`: \"%s\" is one too many", c->words, args[most]);
    MUST(n <= ARRAY_LEN(cli->args));
    for (unsigned i = 0; i < n; i++) cli->args[i] = args[i];
    cli->args_n = n;
    return CLIENT_OK;
}

/* The command that the words name gets the rest of them as arguments. */
static enum client_code run_words(struct cli *cli, const struct words *words)
{
    unsigned used = 0;
    for (unsigned i = 0; i < commands_n && used == 0; i++) {
        used = words_matched(&commands[i], words);
        if (used > 0) cli->command = &commands[i];
    }
    if (used == 0 && cli->help && words->n == 1 && print_family_help(stdout, words->list[0])) return CLIENT_OK;
    if (used == 0) return unknown_command(words);
    if (cli->help) {
        print_command_help(stdout, cli->command);
        return CLIENT_OK;
    }
    enum client_code code = take_args(cli, words->list + used, words->n - used);
    return code == CLIENT_OK ? run_command(cli) : code;
}

/* The defaults of the options --connect and --tls-dir. */
static void take_environment(struct cli *cli)
{
    const char *connect = getenv("REGENT_CONNECT"), *tls_dir = getenv("REGENT_TLS_DIR");
    cli->connect = connect != NULL && connect[0] != '\0' ? connect : CONNECT_DEFAULT;
    cli->tls_dir = access(TLS_DIR_DEFAULT, F_OK) == 0 ? TLS_DIR_DEFAULT : "";
    if (tls_dir != NULL) cli->tls_dir = tls_dir;
}

static enum client_code run_line(int argc, char **argv)
{
    struct cli cli = {0};
    struct words words = {0};
    take_environment(&cli);
    if (argc > 0) take_script_name(&cli, &words, argv[0]);
    if (take_line(&cli, &words, argc, argv) != CLIENT_OK) return CLIENT_USAGE;
    if (cli.completion != NULL) {
        if (print_completion(stdout, cli.completion)) return CLIENT_OK;
        return usage(NULL, "--completion knows bash and zsh, not \"%s\"", cli.completion);
    }
    if (cli.openapi) print_openapi(stdout);
    else if (cli.man) print_man(stdout);
    else if (words.n > 0) return run_words(&cli, &words);
    else if (cli.help) print_help(stdout);
    else return usage(NULL, "a command is missing; try `regent status`");
    return CLIENT_OK;
}

int main(int argc, char **argv)
{
    (void)setlocale(LC_CTYPE, ""); /* For the lines of trees; without it they are ASCII. */
    enum client_code code = run_line(argc, argv);
    if (fflush(stdout) != 0 && code == CLIENT_OK) {
        fprintf(stderr, "regent: cannot write: %s\n", strerror(errno));
        code = CLIENT_FAILED;
    }
    return (int)code;
}
