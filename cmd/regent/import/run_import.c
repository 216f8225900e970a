/* The command line of `regent cluster import`: import.h. */
#include <string.h>

#include "cmd/regent/cluster/declaration.h"
#include "cmd/regent/import/import.h"
#include "cmd/regent/run.h"
#include "config/config.h"
#include "config/types.h"

/* 0: it is never promoted. Among equals the one stays that the state of the servers has suggested. */
static unsigned rank_as_backup(const struct fsm_server_spec *s)
{
    if (s->role == ROLE_MASTER || s->promote == PROMOTION_NEVER) return 0;
    return (s->promote == PROMOTION_PREFER ? 6u : s->promote == PROMOTION_LAST ? 2u : 4u) + (s->role == ROLE_BACKUP);
}

static void choose_backup(struct import *im)
{
    struct fsm_server_spec *all = im->spec.servers, *best = NULL;
    const struct fsm_server_spec *master = all;
    unsigned best_rank = 0;
    while (master->role != ROLE_MASTER) master++;
    for (uint8_t i = 0; i < im->spec.servers_n; i++) {
        bool is_barred = im->spec.failover_to_same_zone && !text_equal(all[i].zone, master->zone);
        unsigned rank = is_barred || fsm_set_has(im->unread, i) ? 0 : rank_as_backup(&all[i]);
        if (all[i].role == ROLE_BACKUP) all[i].role = ROLE_REPLICA;
        if (rank <= best_rank) continue;
        best = &all[i];
        best_rank = rank;
    }
    if (best != NULL) best->role = ROLE_BACKUP;
    else import_warn(im, "No replica could be promoted: check the servers and their rules.");
}

static enum client_code check_line(const struct cli *cli, enum foreign_tool tool, char address[FSM_ADDRESS_SIZE])
{
    if (cli->cluster != NULL && !config_type_name.check(cli->cluster))
        return refuse(CLIENT_USAGE, "--cluster must be %s", config_type_name.expected);
    if (tool == FOREIGN_MHA) {
        if (cli->args_n == 1) return CLIENT_OK;
        return refuse(CLIENT_USAGE, "MHA's file names its servers, so give no address; its global file goes behind "
                      "--global");
    }
    if (cli->args_n == 1 || cli->credentials == NULL) {
        return refuse(CLIENT_USAGE, "orchestrator's file names no servers. Give any server of the cluster, and an "
                      "option file with a login: regent cluster import %s HOST:PORT --credentials FILE", cli->args[0]);
    }
    if (schema_parse_text(&ADDRESS(3306), cli->args[1], address, FSM_ADDRESS_SIZE)) return CLIENT_OK;
    return refuse(CLIENT_USAGE, "\"%s\" is no address: expected HOST:PORT", cli->args[1]);
}

static int translate(const struct cli *cli, struct import *im, const char *address, struct err *e)
{
    static struct db_endpoint reader; /* Holds a secret. */
    bool is_mha = im->file.tool == FOREIGN_MHA;
    declaration_begin(&im->spec, cli->write == NULL && is_mha ? im->path : cli->write);
    im->is_named = cli->cluster != NULL;
    if (im->is_named) (void)TEXT_COPY(im->spec.name, cli->cluster);
    im->reader = cli->credentials != NULL ? &reader : NULL;
    int rv = cli->credentials != NULL ? look_read_account(&reader, cli->credentials, "regent", e) : 0;
    if (rv == 0) rv = is_mha ? import_mha(im, e) : import_orchestrator(im, address, e);
    explicit_bzero(&reader, sizeof reader);
    if (rv != 0) return rv;
    choose_backup(im);
    return cli->write != NULL ? declaration_write(&im->spec, cli->write, e) : 0;
}

static void print_result(const struct cli *cli, struct import *im)
{
    json_t *report = import_report(im);
    if (cli->json) print_json(report);
    else if (cli->write != NULL) declaration_print_written(&im->spec, cli->write);
    else config_print_cluster(&im->spec, stdout);
    if (!cli->json && cli->write != NULL) printf("The cluster is named %s; --cluster gives another.\n", im->spec.name);
    if (!cli->json) import_print(report, cli->write != NULL ? "" : "# ");
    json_decref(report);
}

enum client_code run_cluster_import(const struct cli *cli)
{
    static struct import im;
    char address[FSM_ADDRESS_SIZE] = "";
    struct err e = {0};
    im.path = cli->args[0];
    im.warnings = json_array();
    enum client_code code = CLIENT_OK;
    if (foreign_read(&im.file, im.path, cli->global, &e) != 0) code = refuse(CLIENT_FAILED, "%s", e.text);
    if (code == CLIENT_OK) code = check_line(cli, im.file.tool, address);
    if (code == CLIENT_OK && translate(cli, &im, address, &e) != 0) code = refuse(CLIENT_FAILED, "%s", e.text);
    if (code == CLIENT_OK) print_result(cli, &im);
    json_decref(im.warnings);
    foreign_free(&im.file);
    return code;
}
