/* regent failover, switchover and adopt, also of sites: show what would be done, and ask, before the plan begins. */
#include <unistd.h>

#include "cmd/regent/follow.h"
#include "cmd/regent/question.h"
#include "cmd/regent/render/render.h"

static void print_details(json_t *dry)
{
    json_t *item;
    size_t i;
    json_array_foreach(field_array(dry, "candidates"), i, item)
    {
        if (i == 0) puts("\ncandidates:");
        printf("  %s  %s: ", json_is_integer(json_object_get(item, "rank")) ? field(item, "rank") : "-",
               field(item, "server"));
        put_safe_line(stdout, "", field(item, "reason"));
    }
    json_array_foreach(field_array(dry, "sql"), i, item)
    {
        json_t *statements = field_array(item, "statements");
        printf("\non %s:%s\n", field(item, "server"), json_array_size(statements) == 0 ? " nothing" : "");
        print_lines(stdout, "  ", statements);
    }
}

/* Requests a description of the plan and prints it to 'out' (as JSON to stdout with --dry-run --json). 'r' then names
 * the epoch that was described: the master may change while the operator reads. */
static enum client_code dry_run(const struct cli *cli, struct client_request *r, FILE *out)
{
    struct client_answer a;
    json_t *json = ask_dry_run(cli, END_AT_ONCE, r, &a);
    if (json != NULL && cli->json && cli->dry_run) print_json(json);
    else if (json != NULL) print_lines(out, "  ", field_array(json, "steps"));
    if (json != NULL && !cli->json && cli->dry_run) print_details(json);
    r->number = (uint64_t)json_integer_value(json_object_get(json, "epoch"));
    json_decref(json);
    return print_failure(&a);
}

enum client_code run_move(const struct cli *cli)
{
    struct client_request r;
    enum client_code code = take_request(cli, &r);
    if (code != CLIENT_OK) return code;
    bool is_of_site = r.op == CLIENT_SITE_SWITCHOVER || r.op == CLIENT_SITE_FAILOVER;
    if (is_of_site && r.cluster[0] == '\0') return refuse(CLIENT_USAGE, "name the standby site with --to");
    if (cli->dry_run) return dry_run(cli, &r, stdout);
    if (!cli->yes && !isatty(STDIN_FILENO)) {
        return refuse(CLIENT_USAGE, "no terminal to ask for confirmation: add --yes, or look first with --dry-run");
    }
    bool names_loss = r.op == CLIENT_SITE_FAILOVER || (r.op == CLIENT_ADOPT && r.accept_loss);
    if (!cli->yes || names_loss) code = dry_run(cli, &r, stderr);
    if (code != CLIENT_OK) return code;
    const char *risk = cli->accept_loss || names_loss ? ", and accept that acknowledged writes may be lost" : "";
    const char *verb = is_of_site ? "Move the writes to site" : "Replace the master of";
    if (!cli->yes && !question_confirm(verb, r.cluster, risk)) return CLIENT_FAILED;
    return ask_change(cli, &r);
}
