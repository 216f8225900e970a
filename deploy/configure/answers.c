/* The answers file: answers.h. */
#include "deploy/configure/answers.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "config/types.h"
#include "fsm/fencing.h"
#include "lib/base/text.h"
#include "lib/tls/pki.h"

enum { MEMORY_MIN_MB = 1024, MEMORY_MAX_MB = 64 << 20, SIZE_MAX_MB = 1 << 30 };
enum { REGENT_PORT_FIRST = 7401, REGENT_PORT_LAST = 7406 };

#define DIGITS "0123456789"
#define LETTERS_DIGITS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ" DIGITS

/* --- single values --- */

uint64_t answers_size_mb(const char *text)
{
    static const char units[] = "MGT";
    size_t whole_n = strspn(text, DIGITS);
    if (whole_n == 0 || whole_n > 9) return 0;
    uint64_t hundredths = strtoull(text, NULL, 10) * 100;
    const char *p = text + whole_n;
    if (*p == '.' && isdigit((unsigned char)p[1])) {
        hundredths += 10 * (uint64_t)(*++p - '0');
        if (isdigit((unsigned char)*++p)) hundredths += (uint64_t)(*p++ - '0');
    }
    p += *p == ' ';
    const char *unit = *p != '\0' ? strchr(units, toupper((unsigned char)*p)) : NULL;
    if (unit == NULL || (p[1] != '\0' && strcasecmp(p + 1, "B") != 0 && strcasecmp(p + 1, "iB") != 0)) return 0;
    uint64_t size_mb = (hundredths << (10 * (unit - units))) / 100;
    return size_mb <= SIZE_MAX_MB ? size_mb : 0;
}

bool answers_is_ip(const char *address)
{
    struct in6_addr binary;
    return inet_pton(AF_INET, address, &binary) == 1 || inet_pton(AF_INET6, address, &binary) == 1;
}

static bool size_is_right(const char *s)
{
    return answers_size_mb(s) > 0;
}

static bool memory_is_right(const char *s)
{
    return answers_size_mb(s) >= MEMORY_MIN_MB && answers_size_mb(s) <= MEMORY_MAX_MB;
}

static bool cluster_is_right(const char *s)
{
    return config_type_name.check(s) && strlen(s) <= ANSWERS_NAME_MAX;
}

/* It goes into /etc/hosts, and a manager's certificate lies beside operator.crt and ca.crt. */
static bool name_is_right(const char *s)
{
    bool is_taken = strcasecmp(s, "localhost") == 0 || text_equal(s, "operator") || text_equal(s, "ca");
    return pki_host_is_valid(s) && strpbrk(s, ".:") == NULL && strlen(s) <= ANSWERS_NAME_MAX && !is_taken;
}

static bool address_is_right(const char *s)
{
    char with_port[FSM_ADDRESS_SIZE];
    struct text t = TEXT_ON(with_port);
    text_addf(&t, strchr(s, ':') != NULL ? "[%s]:65535" : "%s:65535", s);
    if (t.cut || !pki_host_is_valid(s) || text_equal(s, "0.0.0.0") || text_equal(s, "::")) return false;
    return !config_address_is_loopback(with_port);
}

static bool version_is_right(const char *s)
{
    size_t major_n = strspn(s, DIGITS), minor_n = s[major_n] == '.' ? strspn(s + major_n + 1, DIGITS) : 0;
    return major_n >= 1 && major_n <= 2 && minor_n >= 1 && minor_n <= 2 && s[major_n + 1 + minor_n] == '\0';
}

/* "10.11.6-MariaDB" is of the series 10.11. The release within it is that of the hosts, or of server_tree. */
static void keep_series(const struct schema_type *type, const char *typed, struct text *to)
{
    const char *first = strchr(typed, '.'), *second = first != NULL ? strchr(first + 1, '.') : NULL;
    bool has_release = second != NULL && isdigit((unsigned char)second[1]);
    (void)type;
    text_add_bytes(to, typed, has_release ? (size_t)(second - typed) : strlen(typed));
}

static bool port_is_right(const char *s)
{
    uint64_t port;
    if (!text_to_u64(s, &port) || s[0] == '0' || port < 1024 || port > UINT16_MAX) return false;
    return port < REGENT_PORT_FIRST || port > REGENT_PORT_LAST;
}

/* The units of the servers may not write below these, or the directory is emptied at a boot. */
static bool data_dir_is_right(const char *s)
{
    static const char *const closed[] = {"/home", "/root", "/usr", "/etc", "/boot", "/tmp", "/run", "/var/tmp"};
    if (!config_type_path.check(s) || s[strspn(s, LETTERS_DIGITS "/._-")] != '\0') return false;
    if (s[strlen(s) - 1] == '/' || strstr(s, "//") != NULL || strstr(s, "/.") != NULL) return false;
    for (size_t i = 0; i < ARRAY_LEN(closed); i++) {
        size_t len = strlen(closed[i]);
        if (strncmp(s, closed[i], len) == 0 && (s[len] == '/' || s[len] == '\0')) return false;
    }
    return true;
}

static const char *const flavours[] = {"mariadb", "mysql"};
static const char *const workloads[] = {"read-mostly", "mixed", "write-heavy"};
static const char *const durabilities[] = {"lossless", "prefer-lossless", "async"};
static const char *const roles[] = {"master", "backup", "replica", "manager"};

#define TEXT_TYPE(function, text) {.kind = SCHEMA_TEXT, .expected = (text), .check = (function)}
#define CHOICE_TYPE(how, list) {.kind = (how), .choices = (list), .choices_n = ARRAY_LEN(list)}

const struct schema_type answers_type_cluster = TEXT_TYPE(
    cluster_is_right, "at most 31 letters, digits, \".\", \"_\" and \"-\", with a letter or digit first");
const struct schema_type answers_type_name = TEXT_TYPE(
    name_is_right, "a short host name like db1: at most 31 letters, digits and \"-\"; not localhost, operator or ca");
const struct schema_type answers_type_address = TEXT_TYPE(
    address_is_right, "an IP address or a name in DNS at which the other hosts reach it, without a port");
const struct schema_type answers_type_flavour = CHOICE_TYPE(SCHEMA_EITHER, flavours);
const struct schema_type answers_type_version = {
    .kind = SCHEMA_TEXT, .expected = "two numbers, like 10.11 or 8.4", .check = version_is_right,
    .normalise = keep_series};
const struct schema_type answers_type_size = TEXT_TYPE(size_is_right, "a size with its unit, like 500MB or 1.5TB");
const struct schema_type answers_type_memory = TEXT_TYPE(memory_is_right, "1GB to 64TB with its unit, like 16GB");
const struct schema_type answers_type_workload = CHOICE_TYPE(SCHEMA_ENUM, workloads);
static const struct schema_type type_durability = CHOICE_TYPE(SCHEMA_WORD, durabilities);
static const struct schema_type type_role = {
    .kind = SCHEMA_ENUM, .choices = roles, .choices_n = ARRAY_LEN(roles), .aliases = config_role_aliases};
static const struct schema_type type_port = TEXT_TYPE(port_is_right, "1024 to 65535, but not Regent's 7401 to 7406");
static const struct schema_type type_data_dir = TEXT_TYPE(
    data_dir_is_right, "an absolute path like /srv/mysql, of letters, digits, \".\", \"_\" and \"-\", without a \"/\" "
                       "at its end, and not below /home, /root, /usr, /etc, /boot, /run or a tmp");

static bool tree_is_right(const char *s)
{
    return config_type_path.check(s);
}

const struct schema_type answers_type_tree = TEXT_TYPE(tree_is_right, "the absolute path of a directory");

int answers_take_host(struct answers_host *host, const char *word, const char *usual_name, struct err *e)
{
    const char *equals = strchr(word, '='), *address = equals != NULL ? equals + 1 : word;
    struct text name = TEXT_ON(host->name);
    if (!address_is_right(address) || !TEXT_COPY(host->address, address)) {
        return err_set(e, -EINVAL, "\"%.100s\" is wrong, expected %s", address, answers_type_address.expected);
    }
    if (equals == NULL && answers_is_ip(address)) text_add(&name, usual_name);
    else text_addf(&name, "%.*s", (int)strcspn(word, equals != NULL ? "=" : "."), word);
    if (name_is_right(host->name)) return 0;
    return err_set(e, -EINVAL, "the name \"%s\" is wrong, expected %s", host->name, answers_type_name.expected);
}

/* --- the file --- */

#define ROW(owner, key, type, member, fallback) SCHEMA_KEY(owner, "", key, type, member, fallback)

static const struct schema_key keys[] = {
    ROW(answers, "cluster", answers_type_cluster, cluster, NULL),
    ROW(answers, "flavour", answers_type_flavour, is_mysql, NULL),
    ROW(answers, "version", answers_type_version, version, NULL),
    ROW(answers, "server_tree", answers_type_tree, server_tree, ""),
    ROW(answers, "database_size", answers_type_size, database_size, NULL),
    ROW(answers, "memory", answers_type_memory, memory, NULL),
    ROW(answers, "workload", answers_type_workload, workload, "mixed"),
    ROW(answers, "durability", type_durability, durability, "prefer-lossless"),
    ROW(answers, "port", type_port, port, "3306"),
    ROW(answers, "data_dir", type_data_dir, data_dir, "/var/lib/mysql"),
    /* The rest goes as it is into the cluster file, or into those of the agents. */
    SCHEMA_KEY(answers, "", "replicas_from", EITHER("master", "backup"), replicas_from_backup, ""),
    SCHEMA_KEY(answers, "", "ackers_in", EITHER("any", "other-zone"), ackers_in_other_zone, ""),
    SCHEMA_KEY(answers, "vip", "address", config_type_vip, vip_address, ""),
    SCHEMA_KEY(answers, "vip", "interface", config_type_interface, vip_interface, ""),
    SCHEMA_KEY(answers, "fence", "lease", DURATION(FSM_LEASE_MIN_MS, FSM_LEASE_MAX_MS), fence.lease_ms, ""),
    SCHEMA_KEY(answers, "fence", "lease_mode", EITHER("failsafe", "strict"), fence.is_strict, ""),
    SCHEMA_KEY(answers, "fence", "assume_no_pause", config_type_bool, fence.assumes_no_pause, ""),
    SCHEMA_KEY(answers, "backups", "store", config_type_store, backup_store, ""),
    SCHEMA_KEY(answers, "backups", "every", SECONDS(0, FSM_BACKUP_PERIOD_MAX_S), backup_every_s, "1d"),
    SCHEMA_KEY(answers, "backups", "keep", SECONDS(1, FSM_BACKUP_PERIOD_MAX_S), backup_keep_s, "14d"),
    SCHEMA_KEY(answers, "backups", "prove", SECONDS(0, FSM_BACKUP_PERIOD_MAX_S), backup_prove_s, "7d"),
};

static const struct schema_key host_keys[] = {
    ROW(answers_host, "name", answers_type_name, name, NULL),
    ROW(answers_host, "address", answers_type_address, address, NULL),
    ROW(answers_host, "role", type_role, role, NULL),
    ROW(answers_host, "manager", config_type_bool, has_manager, "false"),
    ROW(answers_host, "zone", config_type_name, zone, ""),
};

static const struct schema_list host_list = {
    .key = "hosts",
    SCHEMA_ENTRIES(host_keys, answers, hosts, hosts_n),
};

static const struct schema schema = {.keys = keys, .keys_n = ARRAY_LEN(keys), .list = &host_list};

#define REFUSE(key, ...) yaml_file_error(e, file->path, config_line_of(file, "", key), __VA_ARGS__)

bool answers_has_known_version(const struct answers *answers)
{
    const char *v = answers->version;
    if (!answers->is_mysql) return text_equal(v, "10.11") || text_equal(v, "11.8");
    return text_equal(v, "8.0") || text_equal(v, "8.4") || strncmp(v, "9.", 2) == 0;
}

static int check_product(const struct answers *a, const struct yaml_file *file, struct err *e)
{
    if (!answers_has_known_version(a)) {
        return REFUSE("version", "version is %s, expected %s", a->version,
                      a->is_mysql ? "8.0, 8.4 or 9.x for mysql" : "10.11 or 11.8 for mariadb");
    }
    if (a->is_mysql && a->server_tree[0] == '\0') {
        return REFUSE("flavour", "server_tree is missing, expected the directory of an unpacked MySQL on the machine "
                                 "that deploys: not each system has a package of it");
    }
    if (a->is_mysql || a->server_tree[0] == '\0') return 0;
    return REFUSE("server_tree", "server_tree is for mysql, expected none: mariadb is installed by apt or dnf");
}

static bool is_same_address(const char *a, const char *b)
{
    struct in6_addr x, y;
    if (inet_pton(AF_INET6, a, &x) != 1 || inet_pton(AF_INET6, b, &y) != 1) return strcasecmp(a, b) == 0;
    return memcmp(&x, &y, sizeof x) == 0;
}

static int check_host(const struct answers *a, unsigned i, const struct yaml_file *file, struct err *e)
{
    const struct answers_host *h = &a->hosts[i];
    unsigned line = yaml_node_child(yaml_node_find(file->root, "hosts"), i)->line;
    for (const struct answers_host *other = a->hosts; other < h; other++) {
        bool has_same_role = h->role == other->role && h->role <= HOST_BACKUP;
        const char *what = strcasecmp(h->name, other->name) == 0          ? "name"
                           : is_same_address(h->address, other->address) ? "address"
                           : has_same_role                               ? "role" : NULL;
        if (what == NULL) continue;
        return yaml_file_error(e, file->path, line, "%s has the %s of %s, expected another one", h->name, what,
                               other->name);
    }
    return 0;
}

static int check_hosts(struct answers *a, const struct yaml_file *file, struct err *e)
{
    unsigned managers_n = 0, servers_n = 0;
    for (unsigned i = 0; i < a->hosts_n; i++) {
        struct answers_host *h = &a->hosts[i];
        int rv = check_host(a, i, file, e);
        if (rv != 0) return rv;
        h->has_manager |= h->role == HOST_MANAGER;
        managers_n += h->has_manager;
        servers_n += h->role != HOST_MANAGER;
    }
    for (enum answers_role role = HOST_MASTER; role <= HOST_BACKUP; role++) {
        if (answers_find(a, role) != NULL) continue;
        return REFUSE("hosts", "no host has the role %s, expected one", roles[role - 1]);
    }
    if (servers_n > FSM_SERVERS_MAX) {
        return REFUSE("hosts", "%u hosts have a server, expected at most %d", servers_n, FSM_SERVERS_MAX);
    }
    if (managers_n >= 3 && managers_n <= CONFIG_GROUP_MAX && managers_n % 2 == 1) return 0;
    return REFUSE("hosts", "the number of managers is %u, expected 3, 5 or 7, so that a majority survives the loss of "
                           "a host: give hosts \"manager: true\", or add one with the role manager", managers_n);
}

static int check_vip(const struct answers *a, const struct yaml_file *file, struct err *e)
{
    if (yaml_node_find(file->root, "vip") == NULL) return 0;
    if (a->vip_address[0] == '\0') {
        return REFUSE("vip", "vip.address is missing, expected %s", config_type_vip.expected);
    }
    for (const struct answers_host *h = a->hosts; h < a->hosts + a->hosts_n; h++) {
        if (!text_equal(h->address, a->vip_address)) continue;
        return REFUSE("vip", "vip.address is the address of %s, expected a free one", h->name);
    }
    return 0;
}

static bool is_backup_in_other_zone(const struct answers *a)
{
    const struct answers_host *master = answers_find(a, HOST_MASTER), *backup = answers_find(a, HOST_BACKUP);
    MUST(master != NULL && backup != NULL); /* By check_hosts(). */
    return master->zone[0] != '\0' && backup->zone[0] != '\0' && !text_equal(master->zone, backup->zone);
}

/* The managers would tell only at the end of the deployment. */
static int check_cluster_keys(const struct answers *a, const struct yaml_file *file, struct err *e)
{
    const char *fence = fsm_fence_policy_problem(&a->fence);
    if (fence != NULL) return REFUSE("fence", "%s", fence);
    if (a->backup_store[0] == '\0' && yaml_node_find(file->root, "backups") != NULL) {
        return REFUSE("backups", "backups.store is missing, expected %s", config_type_store.expected);
    }
    if (a->ackers_in_other_zone && text_equal(a->durability, "async")) {
        return REFUSE("ackers_in", "ackers_in is other-zone, but with durability async no commit waits for a replica");
    }
    if (!a->ackers_in_other_zone || is_backup_in_other_zone(a)) return 0;
    return REFUSE("ackers_in", "ackers_in is other-zone, expected a zone for the master, and another for the backup");
}

static int take(struct answers *a, struct yaml_file *file, struct err *e)
{
    memset(a, 0, sizeof *a);
    int rv = schema_read(&schema, file, a, e);
    if (rv == 0) rv = check_product(a, file, e);
    if (rv == 0) rv = check_hosts(a, file, e);
    if (rv == 0) rv = check_vip(a, file, e);
    if (rv == 0) rv = check_cluster_keys(a, file, e);
    yaml_file_free(file);
    return rv;
}

int answers_read(struct answers *answers, const char *path, struct err *e)
{
    struct yaml_file file;
    int rv = yaml_file_read(&file, path, e);
    return rv != 0 ? rv : take(answers, &file, e);
}

int answers_parse(struct answers *answers, const char *name, const char *content, struct err *e)
{
    struct yaml_file file;
    int rv = yaml_file_parse(&file, name, content, e);
    return rv != 0 ? rv : take(answers, &file, e);
}

void answers_print(const struct answers *answers, FILE *out)
{
    schema_print(&schema, answers, out);
}

void answers_print_line(const struct answers *answers, const char *name, FILE *out)
{
    struct schema part = {0};
    for (const struct schema_key *key = keys; key < keys + ARRAY_LEN(keys); key++) {
        if (!text_equal(key->section[0] != '\0' ? key->section : key->key, name)) continue;
        if (part.keys_n++ == 0) part.keys = key;
    }
    MUST(part.keys_n > 0);
    schema_print(&part, answers, out);
}

const char *answers_role_name(enum answers_role role)
{
    return roles[role - 1];
}

const char *answers_workload_name(enum answers_workload workload)
{
    return workloads[workload - 1];
}

const struct answers_host *answers_find(const struct answers *answers, enum answers_role role)
{
    for (unsigned i = 0; i < answers->hosts_n; i++) {
        if (answers->hosts[i].role == role) return &answers->hosts[i];
    }
    return NULL;
}
