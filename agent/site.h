/* The installed server: its version, its options, its directories. mysqld itself says which options it would get, so
 * all its rules for option files hold. */
#ifndef REGENT_AGENT_SITE_H
#define REGENT_AGENT_SITE_H

#include "agent/built_in.h"
#include "agent/tree.h"
#include "agent/unit.h"
#include "config/agent.h"
#include "mysql/conn/local.h"
#include "plan/host.h"

/* In place of the data directory, while that must not be started. Not even root can create it: a unit may
 * initialise a data directory that is missing. */
#define SITE_NO_DATADIR "/proc/nonexistent/regent-agent-is-replacing-the-data"

enum { SITE_OPTIONS_SIZE = 64 << 10 };

struct site {
    const struct agent_config *config;
    struct unit service;
    struct built_in built_in; /* Read only when it is needed. */
    char program[FSM_PATH_SIZE];
    char unit[FSM_NAME_SIZE];
    char option_file[FSM_PATH_SIZE];
    char lacks_include[FSM_PATH_SIZE]; /* The file that should include its directory, when none includes any. */
    char version[VIEW_VERSION_SIZE];
    unsigned release; /* 80033 for 8.0.33. */
    bool is_mariadb;
    bool omits_declared; /* The option file is written without the options that the cluster declares. */
    char datadir[FSM_PATH_SIZE];
    char work[FSM_PATH_SIZE + 16]; /* For copies and old data: beside datadir, or in it when it is a mount point. */
    struct owner owner;            /* Of datadir. */
    struct db_endpoint login;
    char options[SITE_OPTIONS_SIZE]; /* "key=value" each, one behind the other with its NUL; then an empty one. */
};

/* The path of mysqld, which may not exist. */
const char *site_find_program(const struct site *site);
/* Finds the server and reads its options. 'site' begins as zeros; call it again to see changes. */
int site_read(struct site *site, const struct agent_config *config, struct err *e) MUST_CHECK;
/* Stores the data directory, the socket and the user, after site_read() has succeeded. */
void site_note_places(const struct site *site);
/* As site_read(), but with those when the option files are broken. That suffices for a mysqld that runs, and for no
 * job. */
int site_read_or_recall(struct site *site, const struct agent_config *config, struct err *e) MUST_CHECK;

/* The value that counts; "" for an option without a value; NULL: no file has it. 'key' has underscores. */
const char *site_option(const struct site *site, const char *key);
/* The path that an option names; mysqld runs in the data directory. False: it names none. */
bool site_path(const struct site *site, const char *key, struct path *path);
/* True when any option has this text. */
bool site_mentions(const struct site *site, const char *text);
/* The base name of the binary or the relay logs, by the option 'key'. False: no file names them. */
bool site_log_base(const struct site *site, const char *key, struct path *base);

/* True for a MySQL that says source and replica. */
bool site_has_new_words(const struct site *site);

/* Adds a program of the server's packages: the one beside mysqld or in ../bin, else that in PATH. */
void site_add_program(const struct site *site, struct tool *t, const char *name);
/* Adds --defaults-file and its like, as far as the server has them. They must be the first options. */
void site_add_defaults(const struct site *site, struct tool *t);
/* Adds what a client needs to log in. */
void site_add_login(const struct site *site, const struct db_endpoint *login, struct tool *t);

/* Runs statements on the server, as local_run(). */
int site_sql(const struct site *site, const char *sql, struct err *e) MUST_CHECK;

#endif
