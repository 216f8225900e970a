/* `regent cluster manage`: a watched cluster becomes a managed one.
 *
 * Happy path: the servers are checked in their present roles; Regent's other accounts are created, and tried on each
 * server; the leader ends the watch. Failure modes: a point blocks a failover: the cluster stays watched. The accounts
 * come after the first check, so that a cluster which is not ready is not written to. */
#include <string.h>
#include <unistd.h>

#include "cmd/regent/cluster/declaration.h"
#include "cmd/regent/cluster/findings.h"
#include "cmd/regent/follow.h"
#include "lib/clock.h"

enum { REPLICATED_MS = 10000, POLL_US = 250000 };

static enum client_code read_watched(const struct cli *cli, const char *name, struct fsm_cluster_spec *spec)
{
    struct client_answer a;
    json_t *declaration = ask_once_about(cli, CLIENT_CLUSTER_SHOW, name, &a);
    if (declaration == NULL) return print_failure(&a);
    bool is_read = declaration_read(declaration, spec);
    if (is_read) (void)declaration_take_present_roles(declaration, spec);
    json_decref(declaration);
    if (!is_read) return refuse(CLIENT_FAILED, "this program does not understand the declaration: upgrade it");
    return spec->watch_only ? CLIENT_OK : refuse(CLIENT_FAILED, "%s is managed already", name);
}

static void show(const struct cli *cli, json_t *findings)
{
    const struct style s = style_stdout();
    json_t *json = json_pack("{s:O}", "findings", findings);
    if (cli->json) print_json(json);
    else render_findings(&s, findings, "", !cli->dry_run);
    json_decref(json);
}

/* New accounts need a moment to reach the replicas, so a check with accounts is repeated. */
static enum client_code check(const struct cli *cli, const struct fsm_cluster_spec *spec, bool tries_accounts)
{
    struct mono deadline = mono_add_ms(clock_mono(), tries_accounts ? REPLICATED_MS : 0);
    struct err e = {0};
    json_t *findings = check_servers(cli, spec, tries_accounts, &e);
    while (findings_count(findings, FINDINGS_BLOCKING) > 0 && mono_before(clock_mono(), deadline)) {
        json_decref(findings);
        (void)usleep(POLL_US);
        findings = check_servers(cli, spec, tries_accounts, &e);
    }
    if (findings == NULL) return refuse(CLIENT_FAILED, "%s stays watched, and is not checked: %s", spec->name, e.text);
    bool is_blocked = findings_count(findings, FINDINGS_BLOCKING) > 0;
    if (is_blocked || cli->dry_run) show(cli, findings);
    else if (tries_accounts && !cli->confirms) check_warn_of_boot(spec, findings);
    json_decref(findings);
    if (!is_blocked) return CLIENT_OK;
    return refuse(CLIENT_REFUSED, "%s stays watched: correct the points that block a failover, and repeat the command",
                  spec->name);
}

static bool has_other_accounts(const struct fsm_cluster_spec *spec)
{
    struct db_endpoint account = {0};
    char group[FSM_NAME_SIZE + sizeof "-replication"];
    struct err e = {0};
    TEXT_FORMAT(group, "%s-replication", spec->group);
    int rv = db_endpoint_read(&account, spec->defaults_file, group, &e);
    explicit_bzero(&account, sizeof account);
    return rv == 0;
}

/* The leader's answer to 'r' is not shown, because it asks for the confirmation that follows. */
static enum client_code manage_and_confirm(const struct cli *cli, struct client_request *r)
{
    enum client_code code = follow(cli, END_AT_ONCE, r, NULL, NULL);
    if (code != CLIENT_OK) return code;
    if (!cli->json) printf("cluster %s is managed, and no other tool may change its replication\n", r->cluster);
    r->op = CLIENT_CLUSTER_CONFIRM;
    code = ask_change(cli, r);
    if (code == CLIENT_OK) return code;
    return refuse(code, "%s is managed, but a failover may need your command until: regent cluster confirm %s",
                  r->cluster, r->cluster);
}

enum client_code run_cluster_manage(const struct cli *cli)
{
    static struct fsm_cluster_spec spec;
    struct client_request r;
    enum client_code code = take_request(cli, &r);
    if (code == CLIENT_OK && cli->json && cli->credentials != NULL && !cli->dry_run) {
        return refuse(CLIENT_USAGE, "--json does not go with --credentials: run `regent cluster accounts` first");
    }
    if (code == CLIENT_OK) code = read_watched(cli, r.cluster, &spec);
    if (code == CLIENT_OK && (!cli->anyway || cli->dry_run)) code = check(cli, &spec, false);
    if (code != CLIENT_OK || cli->dry_run) return code;
    if (cli->credentials != NULL) code = create_accounts_of(cli, &spec);
    if (code == CLIENT_OK && !cli->anyway && has_other_accounts(&spec)) code = check(cli, &spec, true);
    if (code != CLIENT_OK) return code;
    return cli->confirms ? manage_and_confirm(cli, &r) : ask_change(cli, &r);
}
