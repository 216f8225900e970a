/* regent, the command line: parses the arguments, then runs one command (run.c). */
#include <errno.h>
#include <inttypes.h>
#include <locale.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cmd/regent/commands.h"
#include "lib/base/text.h"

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

enum { DAYS_MAX = 36500, TIME_MAX_S = 30 * 86400 };

/* Words on the line that are no options, in their order. */
struct words {
    const char *list[10];
    unsigned n;
    uint64_t options; /* Seen, as bits. */
};

static enum client_code take_number(uint64_t *to, const char *option, const char *value, uint64_t most)
{
    if (text_to_u64(value, to) && *to != 0 && *to <= most) return CLIENT_OK;
    return usage(NULL, "--%s wants a number from 1 to %" PRIu64 ", not \"%s\"", option, most, value);
}

/* "90s", "30m", "1h", "30d" */
static enum client_code take_time(uint64_t *to_s, const char *option, const char *value)
{
    static const struct {
        char unit;
        uint64_t seconds;
    } units[] = {{'s', 1}, {'m', 60}, {'h', 3600}, {'d', 86400}};
    char number[24];
    size_t len = strlen(value);
    uint64_t n = 0;
    if (len >= 2 && len < sizeof(number)) {
        memcpy(number, value, len - 1);
        number[len - 1] = '\0';
        for (size_t i = 0; i < ARRAY_LEN(units) && *to_s == 0; i++)
            if (value[len - 1] == units[i].unit && text_to_u64(number, &n) && n <= TIME_MAX_S / units[i].seconds)
                *to_s = n * units[i].seconds;
    }
    if (*to_s > 0) return CLIENT_OK;
    return usage(NULL, "--%s wants a time like 90s, 30m, 1h or 7d, from 1s to 30d, not \"%s\"", option, value);
}

static enum client_code take_host(struct cli *cli, const char *value)
{
    if (cli->hosts_n == ARRAY_LEN(cli->hosts)) return usage(NULL, "--host: at most %u", cli->hosts_n);
    cli->hosts[cli->hosts_n++] = value;
    return CLIENT_OK;
}

static enum client_code take_policy(struct cli *cli, const char *value)
{
    static const char *const names[] = {[POLICY_HOLD] = "hold", [POLICY_MERGE] = "merge", [POLICY_DISCARD] = "discard"};
    for (cli->policy = POLICY_HOLD; cli->policy < fsm_policy_count; cli->policy++)
        if (text_equal(value, names[cli->policy])) return CLIENT_OK;
    return usage(NULL, "--policy wants hold, merge or discard, not \"%s\"", value);
}

static enum client_code take_option(struct cli *cli, enum option option, const char *value)
{
    switch (option) {
    case OPTION_FOLLOW: cli->follow = true; break;
    case OPTION_DRY_RUN: cli->dry_run = true; break;
    case OPTION_DISCARD: cli->discard = true; break;
    case OPTION_REBUILD: cli->rebuild = true; break;
    case OPTION_ACCEPT_LOSS: cli->accept_loss = true; break;
    case OPTION_YES: cli->yes = true; break;
    case OPTION_KEEP: cli->keep = true; break;
    case OPTION_JSON: cli->json = true; break;
    case OPTION_KILL_AFTER: return take_time(&cli->kill_after_s, "kill-after", value);
    case OPTION_TO: cli->to = value; break;
    case OPTION_CONNECT: cli->connect = value; break;
    case OPTION_TLS_DIR: cli->tls_dir = value; break;
    case OPTION_COMPLETION: cli->completion = value; break;
    case OPTION_DIR: cli->dir = value; break;
    case OPTION_FLAVOUR: cli->flavour = value; break;
    case OPTION_CREDENTIALS: cli->credentials = value; break;
    case OPTION_ANYWAY: cli->anyway = true; break;
    case OPTION_DROP_SCHEMA: cli->drop_schema = true; break;
    case OPTION_ONE_SERIES: cli->one_series = true; break;
    case OPTION_UNTESTED: cli->untested = true; break;
    case OPTION_GONE: cli->gone = true; break;
    case OPTION_IN_PLACE: cli->in_place = true; break;
    case OPTION_REASON: cli->reason = value; break;
    case OPTION_FROM: cli->from = value; break;
    case OPTION_DUMP: cli->dump = true; break;
    case OPTION_TABLE:
        if (cli->table != NULL) return usage(NULL, "--table is given twice: a run compares one table, or all");
        cli->table = value;
        break;
    case OPTION_REPAIR: cli->repair = true; break;
    case OPTION_CREATE_INDEX: cli->create_index = true; break;
    case OPTION_BACKUP: return take_number(&cli->backup, "backup", value, UINT32_MAX);
    case OPTION_NAME: cli->name = value; break;
    case OPTION_ALL: cli->all = true; break;
    case OPTION_MASTER: cli->master = value; break;
    case OPTION_SLAVE: cli->slave = value; break;
    case OPTION_CLUSTER: cli->cluster = value; break;
    case OPTION_MAIL: cli->mail = value; break;
    case OPTION_MAIL_FROM: cli->mail_from = value; break;
    case OPTION_MAIL_SERVER: cli->mail_server = value; break;
    case OPTION_DEB: cli->deb = value; break;
    case OPTION_SSH: cli->ssh = value; break;
    case OPTION_FOR: return take_time(&cli->for_s, "for", value);
    case OPTION_WRITE: cli->write = value; break;
    case OPTION_DATA_DIR: cli->data_dir = value; break;
    case OPTION_SQL: cli->sql = true; break;
    case OPTION_APPLY: cli->apply = true; break;
    case OPTION_SURVIVOR: cli->survivor = true; break;
    case OPTION_TTL: return take_time(&cli->ttl_s, "ttl", value);
    case OPTION_POLICY: return take_policy(cli, value);
    case OPTION_HOST: return take_host(cli, value);
    case OPTION_ID: return take_number(&cli->id, "id", value, INT64_MAX);
    case OPTION_DAYS: return take_number(&cli->days, "days", value, DAYS_MAX);
    case OPTION_LAST:
        if (!text_to_u64(value, &cli->last) || cli->last == 0)
            return usage(NULL, "--last wants a number of events, not \"%s\"", value);
        break;
    case OPTION_HELP:
    case OPTION_MAN:
    case OPTION_OPENAPI:
    case OPTIONS_N: break;
    }
    return CLIENT_OK;
}

static int find_option(const char *name, size_t len)
{
    for (int o = 0; o < OPTIONS_N; o++)
        if (strlen(option_texts[o].name) == len && strncmp(option_texts[o].name, name, len) == 0) return o;
    return -1;
}

/* One word that begins with "--". Moves '*i' on when the option's argument is the next word. */
static enum client_code parse_option(struct cli *cli, struct words *words, int argc, char **argv, int *i)
{
    const char *name = argv[*i] + 2;
    size_t len = strcspn(name, "=");
    const char *value = name[len] == '=' ? name + len + 1 : NULL;
    int o = find_option(name, len);
    if (o < 0) {
        char word[64];
        (void)text_copy(word, len < sizeof(word) ? len + 1 : sizeof(word), name);
        const char *near = nearest_option(word);
        return near != NULL ? usage(NULL, "there is no option %s; did you mean --%s?", argv[*i], near)
                            : usage(NULL, "there is no option %s", argv[*i]);
    }
    const struct option_text *t = &option_texts[o];
    if (t->argument == NULL && value != NULL) return usage(NULL, "--%s takes no value", t->name);
    if (t->argument != NULL && value == NULL) {
        if (*i + 1 >= argc) return usage(NULL, "--%s wants a value: %s", t->name, t->argument);
        value = argv[++*i];
    }
    words->options |= OPTION_SET(o);
    return take_option(cli, (enum option)o, value);
}

/* The option that a short one of the old scripts stands for; else -1. Their -h is a host, when one follows. */
static int find_short(const struct words *words, const char *word, bool has_next)
{
    static const struct {
        const char *word;
        enum option option;
    } shorts[] = {{"-a", OPTION_ALL}, {"-m", OPTION_MASTER}, {"-s", OPTION_SLAVE}, {"-h", OPTION_HOST}};
    bool is_script = words->n == 1 && strchr(words->list[0], '-') != NULL;
    for (unsigned i = 0; words->n > 0 && i < ARRAY_LEN(shorts); i++) {
        if (strcmp(word, shorts[i].word) != 0) continue;
        if (shorts[i].option == OPTION_ALL || (is_script && (has_next || shorts[i].option != OPTION_HOST)))
            return (int)shorts[i].option;
    }
    return -1;
}

static enum client_code parse_short(struct cli *cli, struct words *words, int argc, char **argv, int *i)
{
    int o = find_short(words, argv[*i], *i + 1 < argc);
    if (o < 0 && strcmp(argv[*i], "-h") != 0) return usage(NULL, "there is no option %s", argv[*i]);
    if (o < 0) o = OPTION_HELP;
    bool has_value = option_texts[o].argument != NULL;
    if (has_value && *i + 1 >= argc) return usage(NULL, "%s wants a value: %s", argv[*i], option_texts[o].argument);
    words->options |= OPTION_SET(o);
    return take_option(cli, (enum option)o, has_value ? argv[++*i] : "");
}

/* Under the name stop-repl.sh, this program is `regent stop-repl`. */
static void take_script_name(struct words *words, const char *program)
{
    static char name[32];
    const char *slash = strrchr(program, '/'), *base = slash != NULL ? slash + 1 : program;
    size_t len = strlen(base);
    if (len <= 3 || len >= sizeof name || strcmp(base + len - 3, ".sh") != 0) return;
    memcpy(name, base, len - 3);
    for (unsigned i = 0; i < commands_n && words->n == 0; i++)
        if (text_equal(commands[i].words, name)) words->list[words->n++] = name;
    if (text_equal(name, "status")) words->options |= OPTION_BIT(ALL);
}

/* How many of the words name 'command': 0 when they do not. */
static unsigned words_matched(const struct command *command, const struct words *words)
{
    const char *space = strchr(command->words, ' ');
    size_t len = space != NULL ? (size_t)(space - command->words) : strlen(command->words);
    if (words->n == 0 || strlen(words->list[0]) != len || strncmp(words->list[0], command->words, len) != 0) return 0;
    if (space == NULL) return 1;
    return words->n > 1 && strcmp(words->list[1], space + 1) == 0 ? 2 : 0;
}

/* "plan" alone, or with an unknown second word: lists the known ones. */
static bool print_family(const char *word)
{
    unsigned n = 0;
    size_t len = strlen(word);
    for (unsigned i = 0; i < commands_n; i++) {
        if (strncmp(commands[i].words, word, len) != 0 || commands[i].words[len] != ' ') continue;
        if (n++ == 0) fprintf(stderr, "regent: `%s` is followed by one of: %s", word, commands[i].words + len + 1);
        else fprintf(stderr, ", %s", commands[i].words + len + 1);
    }
    if (n > 0) fputs("\nSee `regent --help`.\n", stderr);
    return n > 0;
}

static enum client_code unknown_command(const struct words *words)
{
    if (print_family(words->list[0])) return CLIENT_USAGE;
    const char *near = nearest_command(words->list[0]);
    if (near != NULL) return usage(NULL, "there is no command \"%s\"; did you mean `regent %s`?", words->list[0], near);
    return usage(NULL, "there is no command \"%s\"", words->list[0]);
}

/* True after it has answered `regent plan --help`. A word that is a command by itself has that command's help. */
static bool help_with_family(const struct words *words)
{
    if (words->n != 1 || (words->options & OPTION_BIT(HELP)) == 0) return false;
    for (unsigned i = 0; i < commands_n; i++)
        if (words_matched(&commands[i], words) > 0) return false;
    return print_family_help(stdout, words->list[0]);
}

/* The command that the words name gets the rest of them as arguments. */
static enum client_code take_words(struct cli *cli, const struct words *words)
{
    unsigned used = 0;
    for (unsigned i = 0; i < commands_n && used == 0; i++) {
        used = words_matched(&commands[i], words);
        if (used > 0) cli->command = &commands[i];
    }
    if (used == 0) return unknown_command(words);
    const struct command *c = cli->command;
    if ((words->options & OPTION_BIT(HELP)) != 0) return CLIENT_OK;
    for (unsigned o = 0; o < OPTIONS_N; o++)
        if ((words->options & ~(OPTIONS_GLOBAL | c->options) & OPTION_SET(o)) != 0)
            return usage(c, "`%s` does not take --%s", c->words, option_texts[o].name);
    unsigned n = words->n - used;
    if (n < c->args_min) return usage(c, "`%s` wants %s", c->words, c->args);
    if (n > c->args_max) return usage(c, "`%s`: \"%s\" is one too many", c->words, words->list[used + c->args_max]);
    MUST(n <= ARRAY_LEN(cli->args));
    for (unsigned i = 0; i < n; i++) cli->args[i] = words->list[used + i];
    cli->args_n = n;
    return CLIENT_OK;
}

static enum client_code take_command(struct cli *cli, const struct words *words, bool *done)
{
    *done = help_with_family(words);
    if (*done) return CLIENT_OK;
    enum client_code code = take_words(cli, words);
    *done = code == CLIENT_OK && (words->options & OPTION_BIT(HELP)) != 0;
    if (*done) print_command_help(stdout, cli->command);
    return code;
}

/* The defaults of the options --connect and --tls-dir. */
static void take_environment(struct cli *cli)
{
    const char *connect = getenv("REGENT_CONNECT"), *tls_dir = getenv("REGENT_TLS_DIR");
    cli->connect = connect != NULL && connect[0] != '\0' ? connect : CONNECT_DEFAULT;
    cli->tls_dir = access(TLS_DIR_DEFAULT, F_OK) == 0 ? TLS_DIR_DEFAULT : "";
    if (tls_dir != NULL) cli->tls_dir = tls_dir;
}

enum client_code parse_command_line(struct cli *cli, int argc, char **argv, bool *done)
{
    struct words words = {0};
    bool only_words = false;
    *done = false;
    memset(cli, 0, sizeof(*cli));
    take_environment(cli);
    if (argc > 0) take_script_name(&words, argv[0]);
    cli->all = (words.options & OPTION_BIT(ALL)) != 0;
    for (int i = 1; i < argc; i++) {
        enum client_code code = CLIENT_OK;
        if (!only_words && strcmp(argv[i], "--") == 0) only_words = true;
        else if (!only_words && strncmp(argv[i], "--", 2) == 0) code = parse_option(cli, &words, argc, argv, &i);
        else if (!only_words && argv[i][0] == '-') code = parse_short(cli, &words, argc, argv, &i);
        else if (words.n < ARRAY_LEN(words.list)) words.list[words.n++] = argv[i];
        if (code != CLIENT_OK) return code;
    }
    if (cli->completion != NULL) {
        *done = print_completion(stdout, cli->completion);
        return *done ? CLIENT_OK : usage(NULL, "--completion knows bash and zsh, not \"%s\"", cli->completion);
    }
    if ((words.options & OPTION_BIT(OPENAPI)) != 0) {
        *done = true;
        print_openapi(stdout);
        return CLIENT_OK;
    }
    if ((words.options & OPTION_BIT(MAN)) != 0 || ((words.options & OPTION_BIT(HELP)) != 0 && words.n == 0)) {
        *done = true;
        (words.options & OPTION_BIT(MAN)) != 0 ? print_man(stdout) : print_help(stdout);
        return CLIENT_OK;
    }
    if (words.n == 0) return usage(NULL, "a command is missing; try `regent status`");
    return take_command(cli, &words, done);
}

int main(int argc, char **argv)
{
    struct cli cli;
    bool done;
    (void)setlocale(LC_CTYPE, ""); /* For the lines of trees; without it they are ASCII. */
    enum client_code code = parse_command_line(&cli, argc, argv, &done);
    MUST(code != CLIENT_OK || done || cli.command != NULL);
    if (code == CLIENT_OK && !done) code = cli.command->run(&cli);
    if (fflush(stdout) != 0 && code == CLIENT_OK) {
        fprintf(stderr, "regent: cannot write: %s\n", strerror(errno));
        code = CLIENT_FAILED;
    }
    return (int)code;
}
