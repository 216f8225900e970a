/* regentd.yaml, cluster files and channel files as structs. Shapes are fixed: keys are added, none is changed. */
#ifndef REGENT_CONFIG_CONFIG_H
#define REGENT_CONFIG_CONFIG_H

#include <stdio.h>

#include "fsm/command.h"
#include "lib/base/err.h"
#include "lib/tls/tls.h"
#include "lib/tls/tls_public.h"

enum { CONFIG_GROUP_MAX = 7, CONFIG_HOOKS_MAX = 16, CONFIG_RUN_SIZE = 512, CONFIG_RUN_WORDS_MAX = 32 };

struct config_member {
    char name[FSM_NAME_SIZE];
    char address[FSM_ADDRESS_SIZE];
};

/* An empty text: there is none. */
struct config_http {
    char listen[FSM_ADDRESS_SIZE];      /* API, metrics and checks. */
    char plain[FSM_ADDRESS_SIZE];       /* Metrics and checks, without TLS and login. */
    char agent_check[FSM_ADDRESS_SIZE]; /* HAProxy's protocol of that name. */
    struct tls_public_files tls;        /* Without 'cert': those of the manager. */
    char users[FSM_PATH_SIZE];
    char host_add[FSM_PATH_SIZE]; /* The socket of regent-host-add. */
    bool insecure_loopback; /* 'listen' has no TLS, though the managers have. */
};

enum config_point {
    POINT_PRE_FAILOVER = 1,
    POINT_POST_FAILOVER,
    POINT_PRE_SWITCHOVER,
    POINT_POST_SWITCHOVER,
    POINT_ALARM,
};

enum config_veto { VETO_NEVER = 1, VETO_AUTOMATIC, VETO_ALWAYS };

struct config_hook {
    char name[FSM_NAME_SIZE];
    enum config_point point;
    char run[CONFIG_RUN_SIZE]; /* An absolute path and arguments, with blanks between them. */
    uint32_t timeout_ms, retry_ms;
    enum config_veto veto;
    bool yields; /* manager/hooks/yield.h */
};

struct config {
    char node[FSM_NAME_SIZE];
    char listen[FSM_ADDRESS_SIZE];  /* host:port; with TLS the host may be 0.0.0.0 or [::] */
    char zone[FSM_NAME_SIZE];       /* Empty: not given. */
    char data_dir[FSM_PATH_SIZE];
    char socket[FSM_PATH_SIZE];     /* Empty: none. */
    char devices_dir[FSM_PATH_SIZE]; /* config/device.h */
    unsigned group_n;
    struct config_member group[CONFIG_GROUP_MAX]; /* First members; contains 'node'. */
    struct tls_files tls;           /* Empty 'ca': no TLS. */
    bool insecure_loopback;         /* Plaintext; only with loopback addresses. Exactly one of the two. */
    char log_level[16];             /* err, warn, info (default), debug */
    bool log_journal;
    uint32_t heartbeat_ms;          /* raft: {heartbeat: 100ms, election: 500ms} */
    uint32_t election_ms;
    struct config_http http;
    uint32_t alarm_after_ms; /* A cause has to last, or to be over, for so long. */
    uint32_t alarm_lag_ms;
    unsigned hooks_n;
    struct config_hook hooks[CONFIG_HOOKS_MAX];
};

/* Reads and checks a file. Every error is one line "FILE:LINE: what is wrong, what is expected, did you mean". */
int config_read(struct config *config, const char *path, struct err *e) MUST_CHECK;
/* Where the others reach this node: its address in 'group', else where it listens. */
const char *config_own_address(const struct config *config);
/* "pre-failover", ... */
const char *config_point_name(enum config_point point);
/* The files with which the API speaks TLS. Without 'cert' it is plaintext. */
struct tls_public_files config_http_files(const struct config *config);
/* Prints in normal form, with defaults. */
void config_print(const struct config *config, FILE *out);
/* Reads a cluster file. Defaults: durability prefer-lossless, detect {probe: 500ms, timeout: 1s}, group "regent". */
int config_read_cluster(struct fsm_cluster_spec *spec, const char *path, struct err *e) MUST_CHECK;
void config_print_cluster(const struct fsm_cluster_spec *spec, FILE *out);
/* The keys of fsm/settings.h as JSON, by the rules of lib/yaml/schema_json.h. */
struct json_t;
struct json_t *config_settings_to_json(const struct fsm_cluster *cluster, struct json_t *(*string)(const char *text));
/* The same for an entry of "servers". */
struct json_t *config_server_to_json(const struct fsm_server *server, struct json_t *(*string)(const char *text));
/* The way back, with servers and nodes. False: a text or a list is too long, or a server has no role. */
bool config_settings_from_json(struct fsm_cluster_spec *spec, const struct json_t *json) MUST_CHECK;
/* Reads a channel file; the keys at its top go into each channel. */
int config_read_channels(struct fsm_cmd_channels *channels, const char *path, struct err *e) MUST_CHECK;
/* One channel with all keys of its file as JSON, and back. False: it lacks a name or an end, or a text is too long. */
struct json_t *config_channel_to_json(const struct fsm_channel_spec *spec);
bool config_channel_from_json(struct fsm_channel_spec *spec, const struct json_t *json) MUST_CHECK;
/* As the two readers, for the content of such a file. */
int config_parse_cluster(struct fsm_cluster_spec *spec, const char *content, struct err *e) MUST_CHECK;
int config_parse_channels(struct fsm_cmd_channels *channels, const char *content, struct err *e) MUST_CHECK;

#endif
