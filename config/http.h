/* The file of the API's users as a struct. */
#ifndef REGENT_CONFIG_HTTP_H
#define REGENT_CONFIG_HTTP_H

#include "config/config.h"

enum { CONFIG_USERS_MAX = 256, CONFIG_HASH_SIZE = 65 };

/* Each includes the ones before it. */
enum config_role { config_role_none = 0, USER_VIEWER, USER_OPERATOR, USER_ADMIN };

struct config_user {
    char name[FSM_NAME_SIZE];
    enum config_role role;
    char hash[CONFIG_HASH_SIZE];            /* SHA-256 of its token, hexadecimal; empty: it has none. */
    char common_name[TLS_COMMON_NAME_SIZE]; /* Of its certificate; likewise. */
};

struct config_users {
    unsigned n;
    struct config_user all[CONFIG_USERS_MAX];
};

/* Reads and checks a file, as config_read(). */
int config_read_users(struct config_users *users, const char *path, struct err *e) MUST_CHECK;
/* "viewer", ...; and back, with config_role_none for another text. */
const char *config_role_name(enum config_role role);
enum config_role config_role_parse(const char *name);
/* True for a text that files accept as a name. */
bool config_is_name(const char *name);

#endif
