/* Names, addresses and paths in our configuration files. */
#include "config/types.h"

#include <arpa/inet.h>
#include <string.h>
#include <strings.h>

#include "config/config.h"
#include "lib/base/text.h"
#include "lib/net/address.h"
#include "lib/tls/tls_identity.h"

enum {
    SOCKET_PATH_MAX = 107, /* sun_path of unix(7), without its NUL. */
    HOST_SIZE = FSM_ADDRESS_SIZE,
};

bool config_address_is_right(const char *address)
{
    char host[HOST_SIZE];
    uint16_t port;

    return strlen(address) < FSM_ADDRESS_SIZE && address_split(address, host, sizeof host, &port) == 0;
}

/* "plain: off" means no host of that name. */
static bool is_no_host(const char *typed)
{
    bool flag;

    return schema_parse_bool(typed, &flag) || strcasecmp(typed, "none") == 0 || strcasecmp(typed, "null") == 0;
}

void config_add_port(const struct schema_type *type, const char *typed, struct text *to)
{
    text_add(to, typed);
    if (!config_address_is_right(typed) && !is_no_host(typed)) text_addf(to, ":%u", type->port);
}

static bool path_is_right(const char *s)
{
    if (s[0] != '/' || strlen(s) >= FSM_PATH_SIZE) return false;
    for (; *s != '\0'; s++) {
        if ((unsigned char)*s < 0x20 || *s == 0x7f) return false;
    }
    return true;
}

static bool socket_is_right(const char *s)
{
    return path_is_right(s) && strlen(s) <= SOCKET_PATH_MAX;
}

const struct schema_type config_type_name = {
    .kind = SCHEMA_TEXT,
    .noun = "name",
    .expected = "a name of at most 63 letters, digits, \".\", \"_\" and \"-\" that begins with a letter or digit",
    .check = tls_name_is_valid, /* No name looks like an option or a path. */
};
const struct schema_type config_type_path = {
    .kind = SCHEMA_TEXT,
    .noun = "path",
    .expected = "an absolute path of at most 255 characters",
    .check = path_is_right,
};
const struct schema_type config_type_socket = {
    .kind = SCHEMA_TEXT,
    .noun = "path",
    .expected = "an absolute path of at most 107 characters (the kernel's limit for a socket)",
    .check = socket_is_right,
};
const struct schema_type config_type_bool = {.kind = SCHEMA_BOOL};

const struct schema_alias config_role_aliases[] = {
    {"primary", "master"}, {"source", "master"}, {"backup master", "backup"}, {"backup-master", "backup"},
    {"slave", "replica"},  {"secondary", "replica"}, {NULL, NULL}};

static const struct schema_alias log_aliases[] = {{"error", "err"}, {"warning", "warn"}, {NULL, NULL}};
static const char *const log_levels[] = {"err", "warn", "info", "debug"};
const struct schema_type config_type_log_level = {
    .kind = SCHEMA_WORD, .choices = log_levels, .choices_n = ARRAY_LEN(log_levels), .aliases = log_aliases};

const struct schema_key config_member_keys[] = {
    SCHEMA_KEY(config_member, "", "name", config_type_name, name, NULL, "A manager."),
    SCHEMA_KEY(config_member, "", "address", ADDRESS(7401), address, NULL, "Where it is reached."),
};

bool config_address_equal(const char *a, const char *b)
{
    char host_a[HOST_SIZE], host_b[HOST_SIZE];
    struct in6_addr v6_a, v6_b;
    uint16_t port_a, port_b;

    if (address_split(a, host_a, sizeof host_a, &port_a) != 0) return false;
    if (address_split(b, host_b, sizeof host_b, &port_b) != 0) return false;
    if (port_a != port_b) return false;
    if (strcasecmp(host_a, host_b) == 0) return true;
    if (inet_pton(AF_INET6, host_a, &v6_a) != 1 || inet_pton(AF_INET6, host_b, &v6_b) != 1) return false;
    return memcmp(&v6_a, &v6_b, sizeof v6_a) == 0;
}

bool config_address_is_loopback(const char *address)
{
    char host[HOST_SIZE];
    struct in6_addr v6;
    struct in_addr v4;
    uint16_t port;

    if (address_split(address, host, sizeof host, &port) != 0) return false;
    if (strcasecmp(host, "localhost") == 0) return true;
    if (inet_pton(AF_INET, host, &v4) == 1) return ntohl(v4.s_addr) >> 24 == 127;
    return inet_pton(AF_INET6, host, &v6) == 1 && memcmp(&v6, &in6addr_loopback, sizeof v6) == 0;
}

bool config_share_host(const char *a, const char *b)
{
    char host_a[HOST_SIZE], host_b[HOST_SIZE];
    uint16_t port;

    if (address_split(a, host_a, sizeof host_a, &port) != 0) return false;
    if (address_split(b, host_b, sizeof host_b, &port) != 0) return false;
    return text_equal(host_a, host_b) && !config_address_is_loopback(a);
}

static int refuse_repeated(const struct yaml_file *file, const char *what, const struct yaml_node *node,
                           const struct yaml_node *before, struct err *e)
{
    return yaml_file_error(e, file->path, node->line,
                           "%s \"%s\" is used twice, expected another one (first on line %u)", what, node->text,
                           before->line);
}

/* Either may be typed without its port. */
static bool is_same_address(const struct schema_list *list, const char *typed_a, const char *typed_b)
{
    char a[FSM_ADDRESS_SIZE], b[FSM_ADDRESS_SIZE];

    for (const struct schema_key *key = list->keys; key < list->keys + list->keys_n; key++) {
        if (!text_equal(key->key, "address")) continue;
        return schema_parse_text(key->type, typed_a, a, sizeof a) &&
               schema_parse_text(key->type, typed_b, b, sizeof b) && config_address_equal(a, b);
    }
    return false;
}

int config_check_unique(const struct yaml_file *file, const struct schema_list *list, struct err *e)
{
    const struct yaml_node *items = yaml_node_find(file->root, list->key);

    if (items == NULL) return 0;
    for (const struct yaml_node *a = items->first; a != NULL; a = a->next) {
        const struct yaml_node *name = yaml_node_find(a, "name"), *address = yaml_node_find(a, "address");

        for (const struct yaml_node *b = items->first; b != a; b = b->next) {
            const struct yaml_node *name_b = yaml_node_find(b, "name"), *address_b = yaml_node_find(b, "address");

            if (text_equal(name->text, name_b->text)) return refuse_repeated(file, "name", name, name_b, e);
            if (address == NULL || !is_same_address(list, address->text, address_b->text)) continue;
            return refuse_repeated(file, "address", address, address_b, e);
        }
    }
    return 0;
}

unsigned config_line_of(const struct yaml_file *file, const char *section, const char *key)
{
    const struct yaml_node *map = file->root, *node;

    if (section != NULL && section[0] != '\0') {
        map = yaml_node_find(file->root, section);
        if (map == NULL) return file->root->line;
    }
    node = yaml_node_find(map, key);
    if (node != NULL) return node->line;
    return map->key_line != 0 ? map->key_line : map->line;
}

const struct schema_type config_type_probe = {.kind = SCHEMA_DURATION, .min_ms = 20, .max_ms = 60000};
/* Not below 1 s: followers hear a heartbeat each 250 ms, and silence is judged by four of them
 * (docs/internals/design.md). */
const struct schema_type config_type_timeout = {.kind = SCHEMA_DURATION, .min_ms = 1000, .max_ms = 600000};
