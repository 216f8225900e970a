/* The command line of `regent`, as proto/operations.h and proto/parameters.h describe it. */
#ifndef REGENT_CMD_COMMANDS_H
#define REGENT_CMD_COMMANDS_H

#include <jansson.h>
#include <stdint.h>
#include <stdio.h>

#include "manager/ops/commands.h"

#define CONNECT_DEFAULT "/run/regent/regentd.sock"
#define TLS_DIR_DEFAULT "/etc/regent/tls"

/* The parsed command line. Points into argv. */
struct cli {
    const struct command *command;
    const char *args[33];
    unsigned args_n;
    const char *given[PARAMS_N]; /* The options as they were typed; a flag is "true". */
    bool help, man, openapi, version, check;
    const char *connect; /* --connect, else REGENT_CONNECT, else CONNECT_DEFAULT */
    const char *tls_dir; /* --tls-dir, else REGENT_TLS_DIR, else TLS_DIR_DEFAULT if it is there, else "" */
    const char *completion; /* A shell; NULL: not asked for. */
    const char *to;
    uint64_t kill_after_s; /* 0: not given. */
    bool keep;
    const char *flavour;
    bool gone;
    bool in_place;
    const char *program;
    bool returns;
    const char *reason; /* NULL: not given. */
    uint64_t for_s;     /* 0: not given. */
    uint64_t last; /* 0: all */
    const char *dir;       /* NULL: not given, as with the next ones. */
    const char *data_dir;
    const char *credentials, *write, *config, *global;
    bool rotate;
    const char *hosts[16]; /* Each perhaps several, with commas. */
    unsigned hosts_n;
    uint64_t id, days, within_days, backup;
    uint64_t ttl_s; /* 0: not given. */
    bool discard, rebuild;
    const char *from, *name, *master, *slave, *cluster;
    bool dump, all, create_index;
    const char *table, *channel;
    const char *zone, *promote;
    bool repair;
    const char *to_time, *before_gtid, *beside;
    bool remove;
    const char *since, *until;
    bool ddl;
    const char *mail, *mail_from, *mail_server, *package, *ssh;
    enum fsm_policy policy;
    bool verbose;
    bool json, follow, dry_run, accept_loss, yes, survivor, anyway, sql, apply, one_series, untested, drop_schema;
    bool is_down, watch_only, confirms;
};

struct style;
typedef enum client_code command_fn(const struct cli *cli);
typedef void show_fn(const struct style *s, json_t *answer);

#define PLAIN
#define SHOW(function) show_fn function;
#define RUN(function) command_fn function;
#define COMMAND(client, ...) client
#include "proto/operations.h"
command_fn run_host_status; /* status --all */

/* openapi.c */
void print_openapi(FILE *out);
/* schemas.c */
void print_schemas(FILE *out);

#endif
