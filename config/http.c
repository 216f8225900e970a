/* The section `http` of regentd.yaml, and the file of the API's users. */
#include "config/http.h"

#include <string.h>
#include <strings.h>

#include "config/types.h"
#include "lib/base/text.h"

struct tls_public_files config_http_files(const struct config *config)
{
    struct tls_public_files files = config->http.tls;

    if (files.cert[0] != '\0' || config->http.insecure_loopback) return files;
    (void)TEXT_COPY(files.cert, config->tls.cert);
    (void)TEXT_COPY(files.key, config->tls.key);
    return files;
}

int config_check_http(const struct config *config, const struct yaml_file *file, struct err *e)
{
    const struct config_http *h = &config->http;
    const struct {
        const char *key, *value, *needed_key, *needed;
    } needs[] = {
        {"listen", h->listen, "users", h->users},
        {"users", h->users, "listen", h->listen},
        {"cert", h->tls.cert, "key", h->tls.key},
        {"key", h->tls.key, "cert", h->tls.cert},
        {"client_crl", h->tls.client_crl, "client_ca", h->tls.client_ca},
        {"client_ca", h->tls.client_ca, "cert", h->tls.cert[0] != '\0' ? h->tls.cert : config->tls.cert},
    };

    bool has_tls = h->tls.cert[0] != '\0' || h->tls.client_ca[0] != '\0';
    if (h->insecure_loopback && (has_tls || !config_address_is_loopback(h->listen))) {
        return yaml_file_error(e, file->path, config_line_of(file, "http", "insecure_loopback"),
                               "http.insecure_loopback is true, expected only with a loopback address in http.listen, "
                               "and without http.cert and http.client_ca");
    }
    for (size_t i = 0; i < ARRAY_LEN(needs); i++) {
        if (needs[i].value[0] == '\0' || needs[i].needed[0] != '\0') continue;
        return yaml_file_error(e, file->path, config_line_of(file, "http", needs[i].key),
                               "key \"http.%s\" is missing, expected beside http.%s", needs[i].needed_key,
                               needs[i].key);
    }
    if (h->listen[0] == '\0' || config_http_files(config).cert[0] != '\0' || config_address_is_loopback(h->listen)) {
        return 0;
    }
    return yaml_file_error(e, file->path, config_line_of(file, "http", "listen"),
                           "http.listen is \"%s\", expected a loopback address, or http.cert and http.key: API tokens "
                           "must not cross a network without TLS", h->listen);
}

/* --- users --- */

static bool hash_is_right(const char *s)
{
    return strlen(s) == CONFIG_HASH_SIZE - 1 && strspn(s, "0123456789abcdef") == CONFIG_HASH_SIZE - 1;
}

static bool common_name_is_right(const char *s)
{
    return strncasecmp(s, "CN=", 3) != 0 && strncasecmp(s, "/CN=", 4) != 0;
}

static const char *const roles[] = {"viewer", "operator", "admin"};
static const struct schema_type type_role = {.kind = SCHEMA_ENUM, .choices = roles, .choices_n = ARRAY_LEN(roles)};
static const struct schema_type type_hash = {
    .kind = SCHEMA_TEXT,
    .expected = "the SHA-256 of an API token as 64 digits 0-9 and a-f, not the secret itself: `regent api token` makes "
                "both",
    .check = hash_is_right};
static const struct schema_type type_common_name = {
    .kind = SCHEMA_TEXT,
    .expected = "the common name of a certificate, at most 64 bytes, without \"CN=\"",
    .check = common_name_is_right};

#define ROW(key, type, member, fallback) SCHEMA_KEY(config_user, "", key, type, member, fallback)

static const struct schema_key user_keys[] = {
    ROW("name", config_type_name, name, NULL),
    ROW("role", type_role, role, NULL),
    ROW("token_sha256", type_hash, hash, ""),
    ROW("certificate", type_common_name, common_name, ""),
};

static const struct schema_list user_list = {
    .key = "users",
    SCHEMA_ENTRIES(user_keys, config_users, all, n),
    .may_be_empty = true, /* Removing the last user must lock that user out, not keep the old file in force. */
};

static const struct schema users_schema = {.list = &user_list};

const char *config_role_name(enum config_role role)
{
    MUST(role >= USER_VIEWER && role <= USER_ADMIN);
    return roles[role - 1];
}

enum config_role config_role_parse(const char *name)
{
    for (unsigned i = 0; i < ARRAY_LEN(roles); i++) {
        if (text_equal(roles[i], name)) return (enum config_role)(i + 1);
    }
    return config_role_none;
}

bool config_is_name(const char *name)
{
    return config_type_name.check(name);
}

static bool is_shared(const char *a, const char *b)
{
    return a[0] != '\0' && text_equal(a, b);
}

static int check_users(const struct config_users *users, const struct yaml_file *file, struct err *e)
{
    for (unsigned i = 0; i < users->n; i++) {
        const struct config_user *u = &users->all[i];
        unsigned line = yaml_node_child(yaml_node_find(file->root, "users"), i)->line;

        if (u->hash[0] == '\0' && u->common_name[0] == '\0') {
            return yaml_file_error(e, file->path, line, "user %s cannot log in, expected token_sha256 or certificate",
                                   u->name);
        }
        for (const struct config_user *other = users->all; other < u; other++) {
            if (!is_shared(u->hash, other->hash) && !is_shared(u->common_name, other->common_name)) continue;
            return yaml_file_error(e, file->path, line, "user %s has the API token or the certificate of %s, expected "
                                                        "its own", u->name, other->name);
        }
    }
    return config_check_unique(file, &user_list, e);
}

int config_read_users(struct config_users *users, const char *path, struct err *e)
{
    struct yaml_file file;
    int rv = yaml_file_read(&file, path, e);

    if (rv != 0) return rv;
    memset(users, 0, sizeof *users);
    if (file.root != NULL) rv = schema_read(&users_schema, &file, users, e); /* An empty file has no users. */
    if (rv == 0) rv = check_users(users, &file, e);
    yaml_file_free(&file);
    return rv;
}
