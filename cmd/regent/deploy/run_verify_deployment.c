/* `regent verify-deployment`: tests a running cluster from the host of a manager, and reports each point.
 *
 * Happy path: one round reads the managers and the servers, and writes a row on the master; the next one finds it, and
 * all points hold. Failure mode: a point does not hold. Regent may be about to repair it, so the rounds continue for a
 * limited time, and the last one is reported. */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "cmd/regent/cluster/declaration.h"
#include "cmd/regent/deploy/checkup.h"
#include "cmd/regent/outcome.h"
#include "lib/clock.h"
#include "manager/credentials.h"
#include "mysql/flavour.h"

enum {
    PATIENCE_MS = 30000,       /* Longer than the ten seconds after which Regent changes accounts and settings. */
    ARRIVAL_MS = 2000,         /* At least, for the row. Nothing else is awaited in a paused cluster. */
    TELL_MS = 3000,
    FIRST_PAUSE_MS = 50,       /* Between two rounds; it doubles. */
    PAUSE_MAX_MS = 1000,
};

static int read_account(const struct checkup *c, struct db_endpoint *to, const char *suffix, struct err *e)
{
    return credentials_read_for(to, c->spec.defaults_file, c->spec.group, suffix, e);
}

/* A manager that was sent the accounts has only its copy, in the data directory that `regent init` chooses. */
static int read_accounts(struct checkup *c, struct err *e)
{
    credentials_init("/var/lib/regent");
    int rv = read_account(c, &c->probe, "", e);
    if (rv == 0) rv = read_account(c, &c->replication, "-replication", e);
    if (rv != 0) return rv;
    rv = read_account(c, &c->control, "-control", e);
    return rv == -ENOENT ? read_account(c, &c->control, "", e) : rv;
}

static enum client_code prepare(struct checkup *c)
{
    struct client_answer a;
    struct err e;
    json_t *declaration = ask_about(&c->asker, CLIENT_CLUSTER_SHOW, c->spec.name, &a);
    if (declaration == NULL) return print_failure(&a);
    bool is_understood = declaration_read(declaration, &c->spec);
    json_decref(declaration);
    if (!is_understood) {
        complain("this program does not understand the cluster's declaration: upgrade it");
    } else if (c->spec.flavour == FLAVOUR_NDB) {
        complain("nothing was tested: verify-deployment is not for NDB, which has no master and no "
                         "replicas. Use `regent status %s` and `regent channel check`", c->spec.name);
    } else if (c->spec.watch_only) {
        complain("nothing was tested: " FSM_ONLY_WATCHED, c->spec.name, c->spec.name);
    } else if (read_accounts(c, &e) != 0) {
        complain("nothing was tested: %s. Run this as root on the host of a manager that has the "
                         "accounts of %s", e.text, c->spec.name);
    } else {
        return CLIENT_OK;
    }
    return CLIENT_FAILED;
}

static unsigned count_failed(json_t *points)
{
    unsigned n = 0;
    for (size_t i = 0; i < json_array_size(points); i++)
        n += text_equal(field(json_array_get(points, i), "result"), "failed");
    return n;
}

/* The points of the last round; NULL, with the reason in 'a', when the managers do not answer. */
static json_t *run_rounds(struct checkup *c, struct client_answer *a)
{
    struct mono began = clock_mono(), written_at = began;
    bool has_told = false;
    for (unsigned pause_ms = FIRST_PAUSE_MS; checkup_look(c, a);) {
        if (checkup_write(c)) { /* A few times at most. */
            written_at = clock_mono();
            continue;
        }
        json_t *points = checkup_judge(c);
        int64_t waited_ms = mono_since_ms(clock_mono(), began);
        bool may_heal = waited_ms < PATIENCE_MS && !flag_at(c->cluster, "paused");
        bool may_arrive = mono_since_ms(clock_mono(), written_at) < ARRIVAL_MS;
        if (count_failed(points) == 0 || !(may_heal || may_arrive)) return points;
        json_decref(points);
        if (!has_told && may_heal && waited_ms >= TELL_MS) {
            fprintf(stderr, "regent: not all points hold yet; waiting for up to %d s\n", PATIENCE_MS / 1000);
            has_told = true;
        }
        (void)usleep(pause_ms * 1000);
        pause_ms = 2 * pause_ms < PAUSE_MAX_MS ? 2 * pause_ms : PAUSE_MAX_MS;
    }
    return NULL;
}

static void print_line(const char *result, json_t *point, const char *node, const char *text)
{
    printf("%-14s  %-11s  %s%s", result, field(point, "name"), node, node[0] != '\0' ? ": " : "");
    put_safe_line(stdout, "", text);
}

static void print_report(const struct checkup *c, json_t *points)
{
    json_t *point, *failure;
    size_t i, j;
    json_array_foreach(points, i, point)
    {
        json_t *failures = field_array(point, "failures");
        bool is_ok = text_equal(field(point, "result"), "ok");
        if (json_array_size(failures) == 0)
            print_line(is_ok ? "ok" : "not applicable", point, "", field(point, "text"));
        json_array_foreach(failures, j, failure)
        {
            print_line("FAILED", point, field(failure, "node"), field(failure, "text"));
        }
    }
    if (count_failed(points) == 0) printf("%s is verified\n", c->spec.name);
    else printf("%s is NOT verified: %u of %zu points failed\n", c->spec.name, count_failed(points),
                json_array_size(points));
}

static enum client_code verify(const struct cli *cli, struct checkup *c)
{
    struct client_answer a;
    json_t *points = run_rounds(c, &a);
    if (points == NULL) return print_failure(&a);
    bool is_ok = count_failed(points) == 0;
    json_t *report = json_pack("{s:s, s:b, s:o}", "cluster", c->spec.name, "ok", is_ok, "points", points);
    if (cli->json) print_json(report);
    else print_report(c, points);
    json_decref(report);
    if (!is_ok) outcome_keep(REFUSAL_none, "the deployment has failed a test: see \"points\"");
    return is_ok ? CLIENT_OK : CLIENT_FAILED;
}

enum client_code run_verify_deployment(const struct cli *cli)
{
    static struct checkup c; /* Large; holds secrets. */
    if (!take_name(c.spec.name, cli->args[0]) || !start_asker(cli, &c.asker)) return CLIENT_USAGE;
    enum client_code code = prepare(&c);
    if (code == CLIENT_OK) code = verify(cli, &c);
    checkup_forget(&c);
    asker_fini(&c.asker);
    explicit_bzero(&c, sizeof c);
    return code;
}
