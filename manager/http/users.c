/* The users of the API: users.h. */
#include "manager/http/users.h"

#include <errno.h>
#include <openssl/sha.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/text.h"

int users_refresh(struct users *users, struct err *e)
{
    bool has_changed = file_has_changed(users->path, &users->look);
    if (!has_changed && users->error.code == 0) return 0;
    struct config_users *list = malloc(sizeof *list);
    int rv = list != NULL ? config_read_users(list, users->path, e) : err_errno(e, -ENOMEM, "%s", users->path);
    if (rv == 0) users->list = *list;
    free(list);
    users->error = rv == 0 ? (struct err){0} : *e;
    if (rv == 0) return 1;
    return has_changed ? rv : 0;
}

void users_hash(const char *token, char hash[CONFIG_HASH_SIZE])
{
    unsigned char digest[SHA256_DIGEST_LENGTH];
    struct text t = text_on(hash, CONFIG_HASH_SIZE);
    MUST(SHA256((const unsigned char *)token, strlen(token), digest) != NULL);
    for (unsigned i = 0; i < sizeof digest; i++) text_addf(&t, "%02x", digest[i]);
}

/* The time of comparing two hashes tells nothing about a token. */
const struct config_user *users_find(const struct users *users, const struct login *login)
{
    if (login->hash[0] == '\0' && login->common_name[0] == '\0') return NULL;
    for (const struct config_user *u = users->list.all; u < users->list.all + users->list.n; u++) {
        if (login->hash[0] != '\0' ? text_equal(u->hash, login->hash) : text_equal(u->common_name, login->common_name))
            return u;
    }
    return NULL;
}
