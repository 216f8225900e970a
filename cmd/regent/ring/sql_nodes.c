/* Statements from the command line to the SQL nodes of NDB: sql_nodes.h. */
#include "cmd/regent/outcome.h"
#include "cmd/regent/ring/sql_nodes.h"

#include <errno.h>
#include <string.h>

#include "cmd/regent/cluster/declaration.h"
#include "cmd/regent/render/render.h"
#include "lib/net/address.h"
#include "mysql/seed.h"
#include "plan/channels.h"

enum { INDEX_MS = 3600000 };

static int read_account(struct sql_nodes *nodes, const struct cli *cli, struct err *e)
{
    char control[FSM_NAME_SIZE + 32];
    struct text name = TEXT_ON(control);
    struct err first = {0};
    if (cli->credentials != NULL) return db_endpoint_read_client(&nodes->account, cli->credentials, e);
    text_addf(&name, "%s-control", nodes->spec.group);
    if (db_endpoint_read(&nodes->account, nodes->spec.defaults_file, control, &first) == 0) return 0;
    return err_set(e, first.code, "%s; --credentials FILE gives another account, in [client]", first.text);
}

int sql_nodes_find(struct sql_nodes *nodes, const struct cli *cli, const char *cluster, struct err *e)
{
    struct client_answer a;
    json_t *declaration = ask_once_about(cli, CLIENT_CLUSTER_SHOW, cluster, &a);
    bool is_read = declaration != NULL && declaration_read(declaration, &nodes->spec);
    json_decref(declaration);
    if (declaration == NULL) return err_set(e, -ENOENT, "%s", a.text);
    if (!is_read || nodes->spec.flavour != FLAVOUR_NDB) return err_set(e, -EINVAL, "%s is no NDB cluster", cluster);
    return read_account(nodes, cli, e);
}

int sql_nodes_query(struct sql_nodes *nodes, uint8_t server, struct query query, struct err *e)
{
    struct db_endpoint *to = &nodes->account;
    struct err cause = {0};
    query.flavour = FLAVOUR_NDB;
    query.endpoint = to;
    query.patience_ms = nodes->patience_ms;
    if (address_split(nodes->spec.servers[server].address, to->host, sizeof to->host, &to->port) != 0) {
        return err_set(e, -EINVAL, "%s is no address", nodes->spec.servers[server].address);
    }
    if (query_run(&query, &cause) == 0) return 0;
    return err_set(e, cause.code, "%s: %s", nodes->spec.servers[server].name, cause.text);
}

static int create_index(struct sql_nodes *nodes, uint8_t server, FILE *out, struct err *e)
{
    uint64_t before_us = 0, after_us = 0;
    const struct query before = {.sql = seed_lookup_question, .read = seed_number_read, .arg = &before_us};
    const struct query after = {.sql = seed_lookup_question, .read = seed_number_read, .arg = &after_us};
    const struct query create = {.sql = "SET sql_log_bin = 0; " RING_CREATE_INDEX};
    nodes->patience_ms = INDEX_MS;
    int rv = sql_nodes_query(nodes, server, before, e);
    if (rv == 0) rv = sql_nodes_query(nodes, server, create, e);
    if (rv == 0) rv = sql_nodes_query(nodes, server, after, e);
    if (rv != 0) return rv;
    fprintf(out, "%s of %s: the index is created; the search for a position took %.2f ms before, and %.2f ms now\n",
            nodes->spec.servers[server].name, nodes->spec.name, (double)before_us / 1000, (double)after_us / 1000);
    return 0;
}

enum client_code sql_nodes_create_indexes(const struct cli *cli, json_t *findings)
{
    static struct sql_nodes nodes;
    enum client_code code = CLIENT_OK;
    json_t *finding;
    size_t i;
    json_array_foreach(findings, i, finding)
    {
        struct err e = {0};
        if (!text_equal(field(finding, "point"), RING_NO_INDEX)) continue;
        int rv = sql_nodes_find(&nodes, cli, field(finding, "cluster"), &e);
        for (uint8_t s = 0; rv == 0 && s < nodes.spec.servers_n; s++) {
            if (!text_equal(nodes.spec.servers[s].name, field(finding, "server"))) continue;
            rv = create_index(&nodes, s, cli->json ? stderr : stdout, &e);
        }
        if (rv != 0) complain("no index is created: %s", e.text);
        if (rv != 0) code = CLIENT_FAILED;
    }
    explicit_bzero(&nodes.account, sizeof nodes.account);
    return code;
}
