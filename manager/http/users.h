/* The users of the API: finds the one that makes a request. The file is read again when it changes. */
#ifndef REGENT_MANAGER_HTTP_USERS_H
#define REGENT_MANAGER_HTTP_USERS_H

#include "config/http.h"
#include "lib/file.h"

struct users {
    const char *path; /* Borrowed. */
    struct file_look look;
    struct config_users list;
    struct err error; /* Of the last reading. */
};

/* What a client has shown; an empty text: nothing. The token is kept as its hash. */
struct login {
    char hash[CONFIG_HASH_SIZE];
    char common_name[TLS_COMMON_NAME_SIZE];
};

/* Reads the file if it has changed, or could not be read; then returns 1, else 0. An error is returned once for each
 * change, and the old users stay. */
int users_refresh(struct users *users, struct err *e) MUST_CHECK;
/* The SHA-256 of a token, as the file has it. */
void users_hash(const char *token, char hash[CONFIG_HASH_SIZE]);
/* Borrowed until the next refresh; NULL: there is none. A token outranks a certificate, also a wrong one. */
const struct config_user *users_find(const struct users *users, const struct login *login);

#endif
