/* Facts that `regent cluster check` reads beyond a probe (model/view.h): settings and where they come from, its
 * replicas, its tables, what the accounts of Regent may do there. PURE data.
 *
 * Filled by mysql/survey.h, judged by plan/check.h. Nothing of it is replicated or sent to other managers. */
#ifndef REGENT_MODEL_SURVEY_H
#define REGENT_MODEL_SURVEY_H

#include "model/settings.h"

enum {
    SURVEY_VALUE_SIZE = 64,
    SURVEY_FILE_SIZE = 160,
    SURVEY_TABLE_SIZE = 160,
    SURVEY_REPLICAS_MAX = 32,
};

/* Where a value comes from. DEFAULT: built in; RUN_TIME: SET GLOBAL, which hides what the files say. */
enum survey_origin {
    SURVEY_ORIGIN_DEFAULT,
    SURVEY_ORIGIN_FILE,
    SURVEY_ORIGIN_COMMAND_LINE,
    SURVEY_ORIGIN_RUN_TIME,
};

struct survey_value {
    bool known;
    char value[SURVEY_VALUE_SIZE];
    enum survey_origin origin;
    char file[SURVEY_FILE_SIZE]; /* The option file; "": none, or the account may not know it. */
    char persisted[SURVEY_VALUE_SIZE]; /* By SET PERSIST, for the next start; "": none. */
};

/* A server that registered as a replica, by its report_host and report_port. */
struct survey_replica {
    uint32_t server_id;
    char host[FSM_ADDRESS_SIZE]; /* "": it does not say. */
    uint16_t port;
};

/* Tables of one kind: how many, and the first by name, as `schema`.`table` for SQL ("": its name is too
 * long). */
struct survey_tables {
    uint32_t n;
    char first[SURVEY_TABLE_SIZE];
};

/* The accounts of the credentials file that all servers share. */
enum survey_account { SURVEY_PROBE, SURVEY_CONTROL, SURVEY_REPLICATION, SURVEY_ACCOUNTS_N };

struct survey_login {
    bool asked;                  /* False: nothing is known. */
    char refusal[VIEW_ERROR_SIZE]; /* "": it was let in. */
    char name[FSM_NAME_SIZE * 2];  /* As SQL writes it: 'regent'@'%'. */
    char missing[VIEW_ERROR_SIZE]; /* Privileges that it lacks: "RELOAD, PROCESS". */
    char missing_on[SURVEY_TABLE_SIZE]; /* Where it lacks them; "": *.*. */
    unsigned password_len_max;     /* Its password is longer than this, so no channel takes it; 0: it fits. */
    bool lacks_replay;             /* It may not replay row events, which only the undoing of a tail needs. */
    struct view_password password;
};

struct survey {
    bool set;
    char reader[FSM_NAME_SIZE * 2]; /* The account that asks, as SQL writes it; "": not known. This and the next also
                                       when nothing else could be read. */
    char reader_missing[VIEW_ERROR_SIZE]; /* Privileges that it lacks for a probe. */
    char reader_missing_on[SURVEY_TABLE_SIZE];
    struct survey_value settings[SETTINGS_SURVEYED_N];
    int64_t clock_ms; /* Its clock minus that of the host that asked. */
    uint32_t anonymous_n; /* MySQL: transactions without a GTID that run now. */
    char admin_client[VIEW_USER_SIZE]; /* MySQL: a user at work in a schema whom read_only does not stop. */
    char applier_account[VIEW_USER_SIZE]; /* MySQL: PRIVILEGE_CHECKS_USER of a channel. */
    char filters[VIEW_FILTERS_SIZE];      /* The replication filters that a new channel would get. */
    uint32_t retries_n;   /* MySQL: attempts of its only receiver to connect; 0: no limit, or not known. */
    bool is_managed;      /* It was enrolled, and no `cluster remove` has released it. */
    struct view_privileged privileged;
    uint8_t replicas_n;
    struct survey_replica replicas[SURVEY_REPLICAS_MAX];
    uint8_t hosts_n; /* Hosts that receive its binary log now. */
    char hosts[SURVEY_REPLICAS_MAX][FSM_ADDRESS_SIZE];
    bool tables_known; /* The account sees all tables, and the answer came in time. */
    struct survey_tables other_engine, keyless; /* Not InnoDB; without a primary key. */
    struct survey_tables memory;                /* Its 'first' has as many names as fit, not for SQL. */
    struct survey_tables programs;              /* MariaDB: events and routines that read_only does not stop. */
    struct survey_login logins[SURVEY_ACCOUNTS_N];
    struct survey_login own_login; /* The replication account of this server alone. */
};

#endif
