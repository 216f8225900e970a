/* regentd: the manager. Reads its configuration, then hands over to manager/shell.c. */
#include <errno.h>
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "cmd/regentd/join.h"
#include "cmd/regentd/options.h"
#include "cmd/regentd/test_devices.h"
#include "config/config.h"
#include "lib/base/mutant.h"
#include "lib/file.h"
#include "lib/log.h"
#include "manager/shell.h"
#include "manager/verify/worker.h"

/* As a service: regentd.service knows that a restart would be useless. Others know 1 for every failure. */
enum { EXIT_REMOVED = 3 };

static const struct option OPTION_TABLE[] = {
#define X(name, field, value, help) {#name, sizeof(value) > 1 ? required_argument : no_argument, NULL, 0},
    OPTIONS(X)
#undef X
    {NULL, 0, NULL, 0},
};

/* NULL: not given. An option without a value is "". */
struct arguments {
    const char *config, *check, *join, *token_file;
    const char *test_devices, *print, *bootstrap, *standby, *version, *man, *help;
};

/* Returns false after a usage error, which getopt or this function has reported. */
static bool read_arguments(int argc, char **argv, struct arguments *a)
{
    const char **const fields[] = {
#define X(name, field, value, help) &a->field,
        OPTIONS(X)
#undef X
    };
    for (int found, at = 0; (found = getopt_long(argc, argv, "", OPTION_TABLE, &at)) != -1;) {
        if (found != 0) return false;
        *fields[at] = optarg != NULL ? optarg : "";
    }
    if (optind < argc) {
        fprintf(stderr, "regentd: unexpected argument '%s'\n", argv[optind]);
        return false;
    }
    if ((a->token_file || a->standby || a->join) &&
        (!a->join || !a->token_file || !a->config || a->print || a->bootstrap)) {
        fputs("regentd: --join ADDR and --token-file FILE go together, with --config FILE\n", stderr);
        return false;
    }
    if (a->test_devices && (!a->config || a->print || a->bootstrap || a->join)) {
        fputs("regentd: --test-devices goes with --config FILE alone\n", stderr);
        return false;
    }
    if (a->version || a->man || a->help || (a->check && !a->config && !a->print && !a->bootstrap)) return true;
    if (a->config && !a->check && !(a->print && a->bootstrap)) return true;
    fputs("regentd: give --config FILE or --check FILE (see regentd --help)\n", stderr);
    return false;
}

static int fail(const struct err *e)
{
    fprintf(stderr, "regentd: %s\n", e->text);
    return 1;
}

static int check(const char *path)
{
    struct config config;
    struct err e = {0};
    if (config_read(&config, path, &e) != 0 || shell_check(&config, &e) != 0) return fail(&e);
    printf("%s: ok\n", path);
    return 0;
}

static int bootstrap(const struct config *config)
{
    struct err e = {0};
    if (shell_bootstrap(config, &e) != 0) return fail(&e);
    printf("%s is initialised as node %s of a group of %u\n", config->data_dir, config->node, config->group_n);
    return 0;
}

/* libuv's pool carries libraft's file operations and look-ups of names; with its default of 4 threads they would wait
 * for each other. */
static void size_pool(void)
{
    if (!getenv("UV_THREADPOOL_SIZE")) setenv("UV_THREADPOOL_SIZE", "16", 1);
}

/* For the failure harness. Other builds have no mutants, and ignore the variable. */
static bool choose_mutant(void)
{
#ifdef REGENT_MUTANTS
    const char *wanted = getenv("REGENT_MUTANT");
#define X(name, property, text) if (wanted != NULL && strcmp(wanted, #name) == 0) regent_mutant = MUTANT_##name;
    MUTANTS(X)
#undef X
    if (wanted == NULL) return true;
    fprintf(stderr, "regentd: %s mutant %s\n", regent_mutant != MUTANT_none ? "runs as" : "there is no", wanted);
    return regent_mutant != MUTANT_none;
#else
    return true;
#endif
}

/* The usual limit of 1,024 is reached with some hundred servers. The unit of systemd raises it itself. */
static void allow_more_files(void)
{
    enum { FILES_N = 65536 };
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur >= FILES_N) return;
    limit.rlim_cur = limit.rlim_max < FILES_N ? limit.rlim_max : FILES_N;
    (void)setrlimit(RLIMIT_NOFILE, &limit);
}

int main(int argc, char **argv)
{
    static struct config config;
    struct arguments a = {0};
    struct err e = {0};
    if (argc == 2 && strcmp(argv[1], WORKER_ARGUMENT) == 0) worker_main();
    if (!read_arguments(argc, argv, &a) || !choose_mutant()) return 2;
    if (a.help) {
        print_help(stdout);
        return 0;
    }
    if (a.man) {
        print_man(stdout);
        return 0;
    }
    if (a.version) {
        puts("regentd " REGENT_VERSION);
        return 0;
    }
    if (a.check) return check(a.check);
    if (config_read(&config, a.config, &e) != 0) return fail(&e);
    if (a.test_devices) return test_devices(&config);
    if (a.print) {
        config_print(&config, stdout);
        return 0;
    }
    /* Root could write there, and the service could then not start. */
    if (geteuid() == 0 && file_check_owner(config.data_dir, &e) != 0) return fail(&e);
    if (a.bootstrap) return bootstrap(&config);
    const struct join_options joining = {.addresses = a.join, .token_file = a.token_file, .standby = a.standby != NULL};
    if (a.join && join(&config, &joining, &e) != 0) return fail(&e);
    size_pool();
    allow_more_files();
    log_init((enum log_level)log_level_parse(config.log_level), config.log_journal, config.node);
    if (shell_run(&config, &e) == 0) return 0;
    log_err("regentd.failed", "text=\"%s\"", e.text);
    return e.code == -ESHUTDOWN && getenv("NOTIFY_SOCKET") != NULL ? EXIT_REMOVED : 1;
}
