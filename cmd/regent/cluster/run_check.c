/* `regent cluster check`: a cluster file as the managers would understand it, the accounts of its option file, and all
 * that hinders a failover of the servers. Changes nothing, and needs no manager.
 *
 * Happy path: the servers are read from this host (survey.h) and judged (plan/check.h).
 * Failure modes: the file with the credentials is not on this host, or no server answers: then the cluster file
 * alone is checked, and a line says so. */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "cmd/regent/cluster/declaration.h"
#include "cmd/regent/cluster/findings.h"
#include "cmd/regent/run.h"
#include "config/config.h"
#include "config/types.h"
#include "lib/base/text.h"
#include "model/traits.h"
#include "plan/zones.h"

/* The suffix of the group's name, and the purpose of the account (docs/reference/accounts.md). */
static const struct kind {
    const char *suffix, *use;
    bool is_required; /* Else the first account replaces it. */
} kinds[] = {{"", "probe", true}, {"-control", "control", false}, {"-replication", "replication", true}};

/* Returns 0, also when an optional group is missing. */
static int add_account(const struct fsm_cluster_spec *spec, const struct kind *kind, json_t *list, struct err *e)
{
    static struct db_endpoint account; /* Large; holds a secret, so it is wiped. */
    char group[FSM_NAME_SIZE + 32];

    (void)snprintf(group, sizeof group, "%s%s", spec->group, kind->suffix);
    int rv = db_endpoint_read(&account, spec->defaults_file, group, e);
    json_t *json = json_pack("{s:s, s:s, s:b, s:s, s:b}", "use", kind->use, "group", group, "found", rv == 0, "user",
                             rv == 0 ? account.user : "", "has_password", rv == 0 && account.password[0] != '\0');
    MUST(json_array_append_new(list, json) == 0);
    explicit_bzero(&account, sizeof account);
    return rv == -ENOENT && !kind->is_required ? 0 : rv;
}

/* The accounts go to 'list'. A file that is missing on this host may exist on those of the managers. */
static int check_accounts(const struct fsm_cluster_spec *spec, json_t *list, struct err *e)
{
    if (access(spec->defaults_file, F_OK) != 0) return 0;
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
        int rv = add_account(spec, &kinds[i], list, e);

        if (rv != 0) return rv;
    }
    return 0;
}

/* ---- the servers ---- */

struct report {
    struct fsm_cluster_spec spec;
    bool is_found;    /* By looking around from one server: there is no file. */
    char address[FSM_ADDRESS_SIZE]; /* Of that server. */
    json_t *accounts;
    const char *why;  /* The servers were not looked at; NULL: they were. */
    json_t *findings; /* NULL: none. */
};

/* '*looked' stays NULL, and r->why says so, when this host has no account for the servers. */
static int look_at_file(const struct cli *cli, struct report *r, struct looked **looked, struct err *e)
{
    static struct db_endpoint reader; /* Holds a secret. */
    const char *own = r->spec.defaults_file, *path = cli->credentials != NULL ? cli->credentials : own;

    if (r->spec.flavour == FLAVOUR_NDB) r->why = "for NDB that is done by regent status and regent channel check";
    else if (cli->credentials == NULL && access(path, F_OK) != 0) r->why = "their credentials are not on this host";
    if (r->why != NULL) return 0;
    int rv = look_read_account(&reader, path, r->spec.group, e);
    if (rv == 0) *looked = look_at_cluster(&r->spec, &reader, access(own, R_OK) == 0);
    explicit_bzero(&reader, sizeof reader);
    return rv;
}

static void warn_of_unlisted(const struct fsm_cluster_spec *spec, const struct looked *looked)
{
    for (uint8_t i = 0; i < spec->servers_n; i++) {
        const struct survey *s = &looked->surveys[i];
        if (s->replicas_n > 0 || s->hosts_n == 0) continue;
        char hosts[FSM_TEXT_SIZE];
        struct text t = TEXT_ON(hosts);
        for (uint8_t h = 0; h < s->hosts_n; h++) text_addf(&t, "%s%s", h > 0 ? ", " : "", s->hosts[h]);
        text_mark_cut(&t);
        fprintf(stderr, "regent: WARNING: %s lists no replicas to this account, so some may be missing: only its own "
                "port was tried on the hosts that read its binary log (%s). Use an account with %s\n",
                spec->servers[i].address, hosts,
                spec->flavour == FLAVOUR_MARIADB ? "REPLICATION MASTER ADMIN" : "REPLICATION SLAVE");
    }
}

static int look_from_address(const struct cli *cli, struct report *r, struct looked **looked, struct err *e)
{
    static struct db_endpoint reader; /* Holds a secret. */
    int rv = look_read_account(&reader, cli->credentials, "regent", e);

    declaration_begin(&r->spec, cli->write);
    if (rv == 0) *looked = look_around(&r->spec, r->address, &reader, e);
    explicit_bzero(&reader, sizeof reader);
    if (*looked != NULL) warn_of_unlisted(&r->spec, *looked);
    return *looked != NULL ? 0 : e->code;
}

/* ---- output ---- */

static void print_accounts(const struct report *r)
{
    json_t *account;
    size_t i;

    if (json_array_size(r->accounts) == 0) {
        printf("# %s is not on this host: every manager's host needs it\n", r->spec.defaults_file);
    }
    json_array_foreach(r->accounts, i, account)
    {
        const char *use = field(account, "use"), *group = field(account, "group");

        if (!flag_at(account, "found")) {
            printf("# %s account: that of the probes, there is no group [%s]\n", use, group);
            continue;
        }
        printf("# %s account: group [%s], user %s, %s password\n", use, group, field(account, "user"),
               flag_at(account, "has_password") ? "with a" : "without");
    }
}

/* Redirected, it is a cluster file with the list in comments. A person is not shown the file that they have named. */
static void print_text(const struct cli *cli, const struct report *r)
{
    struct style s = style_stdout();
    bool is_redirected = !isatty(STDOUT_FILENO);
    const char *prefix = cli->write == NULL && is_redirected ? "# " : "";

    if (cli->write != NULL) {
        declaration_print_written(&r->spec, cli->write);
    } else if (is_redirected || r->is_found || r->findings == NULL) {
        config_print_cluster(&r->spec, stdout);
        print_accounts(r);
    } else if (json_array_size(r->accounts) == 0) {
        printf("Not checked: Regent's accounts. %s is not on this host.\n", r->spec.defaults_file);
    }
    if (r->why != NULL) printf("%sThe servers were not checked: %s.\n", prefix, r->why);
    if (r->findings != NULL) render_findings(&s, r->findings, prefix, false);
}

/* These need no server. Where the servers were read, they are among the findings. */
static void warn_of_rules(const struct fsm_cluster_spec *spec)
{
    static struct fsm_cluster cluster;
    struct zones_finding found[ZONES_FAULTS_N];

    declaration_apply(spec, &cluster);
    unsigned found_n = zones_check(&cluster, FSM_SERVER_NONE, found);
    for (unsigned i = 0; i < found_n; i++) fprintf(stderr, "regent: WARNING: %s %s\n", found[i].what, found[i].next);
}

static void print_as_json(const struct report *r)
{
    json_t *json = declaration_json(&r->spec);

    MUST(json_object_set(json, "accounts", r->accounts) == 0);
    MUST(json_object_set_new(json, "not_looked_at", r->why != NULL ? json_string(r->why) : json_null()) == 0);
    MUST(json_object_set_new(json, "findings", r->findings != NULL ? json_incref(r->findings) : json_array()) == 0);
    print_json(json);
    json_decref(json);
}

/* True when the argument names a server. A file of that name wins, and a mistyped one must not be taken for a host. */
static bool read_address(const struct cli *cli, char address[FSM_ADDRESS_SIZE])
{
    const char *argument = cli->args[0], *ending = strrchr(argument, '.');

    if (access(argument, F_OK) == 0) return false;
    if (ending != NULL && (text_equal(ending, ".yaml") || text_equal(ending, ".yml"))) return false;
    if (cli->credentials == NULL && !config_address_is_right(argument)) return false;
    return schema_parse_text(&ADDRESS(3306), argument, address, FSM_ADDRESS_SIZE);
}

static int look(const struct cli *cli, struct report *r, struct err *e)
{
    struct looked *looked = NULL;
    int rv = r->is_found ? 0 : config_read_cluster(&r->spec, cli->args[0], e);

    r->accounts = json_array();
    if (rv == 0 && !r->is_found) rv = check_accounts(&r->spec, r->accounts, e);
    if (rv == 0) rv = r->is_found ? look_from_address(cli, r, &looked, e) : look_at_file(cli, r, &looked, e);
    if (looked != NULL) looked_cluster(looked)->untested_version = cli->untested;
    if (looked != NULL) r->findings = findings_json(looked);
    looked_free(looked);
    return rv;
}

enum client_code run_cluster_check(const struct cli *cli)
{
    static struct report r;
    struct err e = {0};

    r.is_found = read_address(cli, r.address);
    if (r.is_found && cli->credentials == NULL) {
        return refuse(CLIENT_USAGE, "an address wants --credentials FILE, an option file with user and password in "
                      "[client]");
    }
    int rv = look(cli, &r, &e);
    if (rv == 0 && cli->write != NULL) rv = declaration_write(&r.spec, cli->write, &e);
    if (rv == 0 && cli->json) print_as_json(&r);
    else if (rv == 0) print_text(cli, &r);
    if (rv == 0 && r.findings == NULL) warn_of_rules(&r.spec);
    bool is_hindered = findings_count(r.findings, FINDINGS_BLOCKING) > 0;
    json_decref(r.findings);
    json_decref(r.accounts);
    if (rv != 0) return refuse(CLIENT_FAILED, "%s", e.text);
    if (is_hindered && cli->json) return refuse(CLIENT_REFUSED, "some findings block a failover");
    return is_hindered ? CLIENT_REFUSED : CLIENT_OK;
}

/* ---- before `cluster add` and `cluster manage` ---- */

static bool is_declared(const struct cli *cli, const struct fsm_cluster_spec *spec)
{
    struct client_answer a;

    json_decref(ask_once_about(cli, CLIENT_CLUSTER_SHOW, spec->name, &a));
    return a.code != CLIENT_FAILED; /* The request itself reports any other failure, too. */
}

/* What is true for this host alone is the managers' to judge. */
static void drop_local(json_t *findings)
{
    for (size_t i = json_array_size(findings); i-- > 0;)
        if (flag_at(json_array_get(findings, i), "from_here")) MUST(json_array_remove(findings, i) == 0);
}

json_t *check_servers(const struct cli *cli, const struct fsm_cluster_spec *spec, bool tries_accounts, struct err *e)
{
    static struct db_endpoint reader; /* Holds a secret. */
    const char *path = cli->credentials != NULL ? cli->credentials : spec->defaults_file;

    if (look_read_account(&reader, path, spec->group, e) != 0) return NULL;
    struct looked *looked = look_at_cluster(spec, &reader, tries_accounts);
    explicit_bzero(&reader, sizeof reader);
    for (uint8_t i = 0; i < spec->servers_n; i++) looked->surveys[i].is_managed = false;
    json_t *findings = findings_json(looked);
    looked_free(looked);
    return findings;
}

void check_warn_of_boot(const struct fsm_cluster_spec *spec, json_t *findings)
{
    if (!findings_need(findings, CHECK_BOOTS_OPEN)) return;
    fprintf(stderr, "regent: the master would accept writes after a restart, so failovers begin on command only. "
            "Put %s into the option file of every server (no restart is needed), then: regent cluster confirm %s\n",
            traits_of_flavour(spec->flavour)->boot_lines, spec->name);
}

bool check_before_add(const struct cli *cli, const struct fsm_cluster_spec *spec)
{
    struct report r = {.spec = *spec};
    struct looked *looked = NULL;
    struct style s = {.out = stderr};
    struct err e = {0};

    if (spec->flavour == FLAVOUR_NDB) return false; /* It has no failover. */
    if (look_at_file(cli, &r, &looked, &e) != 0) r.why = e.text;
    else if (looked != NULL && looked->read_n == 0) r.why = "none answers this host";
    /* This list is shown only for a cluster that is not declared, whatever a lost group has left on its servers. */
    for (uint8_t i = 0; looked != NULL && i < spec->servers_n; i++) looked->surveys[i].is_managed = false;
    if (r.why != NULL) fprintf(stderr, "regent: the managers examine the servers; this host does not: %s\n", r.why);
    else r.findings = findings_json(looked);
    looked_free(looked);
    drop_local(r.findings);
    unsigned n = findings_count(r.findings, FINDINGS_BLOCKING);
    /* Programs that declare clusters were never refused, and continue to work. */
    bool is_person = isatty(STDIN_FILENO) && isatty(STDOUT_FILENO), is_hindered = n > 0 && !is_declared(cli, spec);
    if (is_hindered) {
        render_findings(&s, r.findings, "", true);
        (void)refuse(CLIENT_REFUSED, "%s cannot fail over yet; `regent cluster check %s` lists all points. %s, and a "
                     "server is managed once it is ready", spec->name, cli->args[0],
                     is_person ? "It is not declared: with --anyway it is" : "It is declared all the same");
    } else {
        check_warn_of_boot(spec, r.findings);
    }
    json_decref(r.findings);
    return is_hindered && is_person;
}
