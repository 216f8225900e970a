/* regent failover and switchover: show what would be done, ask for confirmation, begin the plan and follow it.
 * regent server rejoin begins and follows its plan likewise.
 *
 * Failure modes: the answer to the request is lost -> repeated under its id (ask.c); the leader dies while the plan
 * runs -> the next leader continues it and is asked; no manager answers any more -> exit code 4, because the plan may
 * continue.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cmd/regent/render/render.h"
#include "cmd/regent/run.h"
#include "lib/clock.h"

enum { FOLLOW_MS = 120000, POLL_US = 50000 };

static void print_lines(FILE *out, json_t *lines, const char *indent)
{
    json_t *line;
    size_t i;
    json_array_foreach(lines, i, line)
    {
        if (!json_is_string(line)) continue;
        fputs(indent, out);
        put_safe(out, json_string_value(line));
        fputc('\n', out);
    }
}

static void print_details(json_t *dry)
{
    json_t *item;
    size_t i;
    json_array_foreach(field_array(dry, "candidates"), i, item)
    {
        if (i == 0) puts("\ncandidates:");
        printf("  %s  %s: ", json_is_integer(json_object_get(item, "rank")) ? field(item, "rank") : "-",
               field(item, "server"));
        put_safe(stdout, field(item, "reason"));
        putchar('\n');
    }
    json_array_foreach(field_array(dry, "sql"), i, item)
    {
        json_t *statements = field_array(item, "statements");
        printf("\non %s:%s\n", field(item, "server"), json_array_size(statements) == 0 ? " nothing" : "");
        print_lines(stdout, statements, "  ");
    }
}

/* Requests a description of the plan and prints it to 'out' (as JSON to stdout with --dry-run --json). 'r' then names
 * the epoch that was described: the master may change while the operator reads. */
static enum client_code dry_run(const struct cli *cli, struct asker *k, struct client_request *r, FILE *out)
{
    struct client_request dry = *r;
    struct client_answer a;
    dry.dry_run = true;
    (void)ask_between_plans(k, &dry, &a);
    json_t *json = a.json != NULL ? answer_json(&a) : NULL;
    if (json != NULL && cli->json && cli->dry_run) print_json(json);
    else if (json != NULL) print_lines(out, field_array(json, "steps"), "  ");
    if (json != NULL && !cli->json && cli->dry_run) print_details(json);
    r->number = (uint64_t)json_integer_value(json_object_get(json, "epoch"));
    json_decref(json);
    enum client_code code = print_failure(&a);
    client_answer_fini(&a);
    return code;
}

/* Asks on the terminal. True when the answer begins with y. */
static bool confirm(const struct cli *cli)
{
    char answer[16] = "";
    fprintf(stderr, "Replace the master of %s now%s? [y/N] ", cli->args[0],
            cli->accept_loss ? ", and accept that acknowledged writes may be lost" : "");
    if (fgets(answer, sizeof(answer), stdin) == NULL) return false;
    return answer[0] == 'y' || answer[0] == 'Y';
}

/* Prints the steps of the plan from number '*shown' on. */
static void print_progress(json_t *plan, size_t *shown)
{
    json_t *steps = field_array(plan, "steps");
    for (; *shown < json_array_size(steps); (*shown)++) {
        json_t *step = json_array_get(steps, *shown);
        printf("%s  %s\n", short_time(field(step, "at")), field(step, "step"));
    }
    (void)fflush(stdout);
}

static enum client_code print_end(const struct cli *cli, json_t *plan)
{
    const char *state = field(plan, "state");
    bool finished = strcmp(state, "finished") == 0;
    if (cli->json && cli->is_nested && finished) return CLIENT_OK;
    if (cli->json && !cli->is_nested) print_json(plan);
    else if (finished && strcmp(field(plan, "kind"), "rejoin") == 0)
        printf("%s is a member again, and replicates from %s\n", field(plan, "from"), field(plan, "to"));
    else if (finished)
        printf("%s is master of %s, epoch %s, after %s ms\n", field(plan, "to"), field(plan, "cluster"),
               field(plan, "epoch"), field(plan, "took_ms"));
    if (finished) {
        print_lines(stderr, field_array(plan, "details"), "regent: ");
        return CLIENT_OK;
    }
    bool is_undone = field_is_true(plan, "undone");
    if (is_undone) fputs("regent: no switchover: ", stderr);
    else fprintf(stderr, "regent: plan %s %s at step %s: ", field(plan, "token"), state, field(plan, "step"));
    put_safe(stderr, field(plan, "reason"));
    fputc('\n', stderr);
    print_lines(stderr, field_array(plan, "details"), "  ");
    return is_undone ? CLIENT_REFUSED : CLIENT_FAILED;
}

/* Checks the plan once. Returns CLIENT_MORE while it runs. */
static enum client_code look(const struct cli *cli, struct asker *k, uint64_t token, size_t *shown)
{
    struct client_request r = {.op = CLIENT_PLAN_SHOW, .number = token};
    struct client_answer a;
    enum client_code code = asker_ask(k, &r, false, &a);
    json_t *plan = code == CLIENT_OK ? answer_json(&a) : NULL;
    if (code != CLIENT_OK) (void)print_failure(&a);
    client_answer_fini(&a);
    if (plan == NULL) return CLIENT_UNKNOWN;
    if (!cli->json) print_progress(plan, shown);
    code = strcmp(field(plan, "state"), "running") == 0 ? CLIENT_MORE : print_end(cli, plan);
    json_decref(plan);
    return code;
}

static enum client_code follow_plan(const struct cli *cli, struct asker *k, uint64_t token)
{
    struct mono end = mono_add_ms(clock_mono(), FOLLOW_MS + (int64_t)cli->kill_after_s * 4000); /* Four steps wait. */
    size_t shown = 0;
    enum client_code code = CLIENT_MORE;
    while (code == CLIENT_MORE && mono_before(clock_mono(), end)) {
        code = look(cli, k, token, &shown);
        if (code == CLIENT_MORE) (void)usleep(POLL_US);
    }
    if (code != CLIENT_MORE && code != CLIENT_UNKNOWN) return code;
    fprintf(stderr, "regent: plan %" PRIu64 " has not ended yet, as far as is known: `regent plan show %" PRIu64 "`\n",
            token, token);
    return CLIENT_UNKNOWN;
}

/* Sends the request; on success gives the plan's token. */
static enum client_code begin(const struct cli *cli, struct asker *k, struct client_request *r, uint64_t *token)
{
    struct client_answer a;
    enum client_code code = ask_between_plans(k, r, &a);
    json_t *json = code == CLIENT_OK ? answer_json(&a) : NULL;
    *token = (uint64_t)json_integer_value(json_object_get(json, "token"));
    print_warning(json);
    json_decref(json);
    if (code == CLIENT_OK && !cli->json) printf("%s\n", a.text);
    code = print_failure(&a);
    client_answer_fini(&a);
    if (code == CLIENT_OK && *token == 0) {
        fputs("regent: the manager did not name the plan; see `regent plan list`\n", stderr);
        code = CLIENT_UNKNOWN;
    }
    return code;
}

static enum client_code failover(const struct cli *cli, struct asker *k, struct client_request *r)
{
    uint64_t token;
    if (cli->dry_run) return dry_run(cli, k, r, stdout);
    if (!cli->yes || (r->op == CLIENT_ADOPT && r->accept_loss)) { /* The description names the loss. */
        enum client_code code = dry_run(cli, k, r, stderr);
        if (code != CLIENT_OK) return code;
        if (!cli->yes && !confirm(cli)) {
            fputs("regent: nothing was done\n", stderr);
            return CLIENT_FAILED;
        }
    }
    enum client_code code = begin(cli, k, r, &token);
    return code == CLIENT_OK ? follow_plan(cli, k, token) : code;
}

static enum client_code move_master(const struct cli *cli, enum client_op op)
{
    struct client_request r = {.op = op, .accept_loss = cli->accept_loss, .kill_after_s = (uint32_t)cli->kill_after_s};
    struct asker k;
    r.anyway = cli->anyway;
    if (!take_name(r.cluster, cli->args[0]) || !take_name(r.server, cli->to)) return CLIENT_USAGE;
    /* An unset variable of a script must not choose a server. For a failover it has always meant the backup. */
    if (cli->to != NULL && r.server[0] == '\0' && op != CLIENT_FAILOVER) {
        fputs("regent: the name of the server is empty\n", stderr);
        return CLIENT_USAGE;
    }
    if (!cli->yes && !cli->dry_run && !isatty(STDIN_FILENO)) {
        fputs("regent: no terminal to ask for confirmation: add --yes, or look first with --dry-run\n", stderr);
        return CLIENT_USAGE;
    }
    if (!start_asker(cli, &k)) return CLIENT_USAGE;
    enum client_code code = failover(cli, &k, &r);
    asker_fini(&k);
    return code;
}

enum client_code run_failover(const struct cli *cli)
{
    return move_master(cli, CLIENT_FAILOVER);
}

enum client_code run_switchover(const struct cli *cli)
{
    return move_master(cli, CLIENT_SWITCHOVER);
}

enum client_code switch_over(const struct cli *cli, const char *cluster)
{
    struct cli confirmed = *cli;
    confirmed.args[0] = cluster;
    confirmed.yes = confirmed.is_nested = true;
    return run_switchover(&confirmed);
}

enum client_code run_adopt(const struct cli *cli)
{
    struct cli named = *cli;
    if (cli->args_n > 1) named.to = cli->args[1];
    return move_master(&named, CLIENT_ADOPT);
}

enum client_code run_server_rejoin(const struct cli *cli)
{
    struct client_request r = {.op = cli->rebuild ? CLIENT_SERVER_REBUILD : CLIENT_SERVER_REJOIN,
                               .accept_loss = cli->discard};
    struct asker k;
    uint64_t token;
    if (!take_name(r.cluster, cli->args[0]) || !take_name(r.server, cli->args[1])) return CLIENT_USAGE;
    if (cli->discard && cli->rebuild) {
        fputs("regent: give either --discard or --rebuild\n", stderr);
        return CLIENT_USAGE;
    }
    if (cli->dry_run) return show_dry_run(cli, &r);
    if (cli->rebuild) return ask_change(cli, &r);
    if (!start_asker(cli, &k)) return CLIENT_USAGE;
    enum client_code code = begin(cli, &k, &r, &token);
    if (code == CLIENT_OK) code = follow_plan(cli, &k, token);
    asker_fini(&k);
    return code;
}
