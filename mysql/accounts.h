/* The accounts that Regent needs on the servers of a cluster (docs/reference/accounts.md). PURE: writes text, reads
 * results. */
#ifndef REGENT_MYSQL_ACCOUNTS_H
#define REGENT_MYSQL_ACCOUNTS_H

#include "lib/base/text.h"
#include "model/survey.h"
#include "mysql/result.h"

enum { ACCOUNTS_SQL_SIZE = 32768, ACCOUNTS_USER_SIZE = 128, ACCOUNTS_PASSWORD_SIZE = 256 };

enum { ACCOUNTS_HASH_SIZE = 42 };

struct account {
    char user[ACCOUNTS_USER_SIZE];
    char password[ACCOUNTS_PASSWORD_SIZE];
    char hash[ACCOUNTS_HASH_SIZE]; /* What MariaDB stores for the password, and gets in its place. */
    char stand_in[ACCOUNTS_PASSWORD_SIZE]; /* "", or what MariaDB's CREATE USER logs in place of the password. */
    bool is_for_one_series;        /* All servers know the privileges by the names that the master has for them. */
    bool exists;                   /* Nothing is written for it. */
};

enum { ACCOUNTS_GROUP_SIZE = 2 * FSM_NAME_SIZE + 16 };

/* The group of the credentials file that has the replication account of 'server' alone, or (NULL) the shared one. */
void accounts_replication_group(char to[ACCOUNTS_GROUP_SIZE], const char *group, const char *server);

/* The name of a new account: that of its group, shortened where the servers would refuse it. */
void accounts_name_user(enum fsm_flavour flavour, const char *group, char user[ACCOUNTS_USER_SIZE]);

/* Writes the statements that create the missing accounts with their least privileges, one per line. They are for the
 * master: its replicas get the accounts by replication. 'accounts': by enum survey_account, then the replication
 * accounts of single servers. */
void accounts_write(enum fsm_flavour flavour, const struct account *accounts, unsigned n, struct text *sql);

/* True when servers of both versions have the same names for the privileges of Regent. */
bool accounts_have_same_privileges(const char *version, const char *other);

/* Asks which accounts exist, for any host, and reads the answer into their 'exists'. Returns false when the answer does
 * not have the expected shape. */
void accounts_write_question(const struct account *accounts, unsigned n, struct text *sql);
bool accounts_read(const struct db_result *result, struct account *accounts, unsigned n);

/* Asks about the password of the session's account, which needs no privilege. The day of its last change would need
 * one. Reading returns false, and leaves '*password' as it is, when the answer is not complete. */
extern const char accounts_password_question[];
bool accounts_read_password(enum fsm_flavour flavour, const struct db_result *result, struct view_password *password);
/* By the same answer: a global privilege that a failover needs of the control or the replication account, and that the
 * session's account lacks. A static text; NULL: none is known. */
const char *accounts_find_lacking(enum fsm_flavour flavour, enum survey_account account,
                                  const struct db_result *result);

/* Asks for the session's id and the present grants of its account. The mark of an answer changes with either. */
extern const char accounts_session_question[];
uint64_t accounts_mark_session(const struct db_result *result);

/* --- for the modules of flavours --- */

struct accounts_grant {
    enum survey_account account;
    const char *privileges, *on;
};

/* Writes those of 'grants' that are for this kind of account. */
void accounts_write_grants(const struct account *account, enum survey_account kind, const struct accounts_grant *grants,
                           size_t grants_n, struct text *sql);

#endif
