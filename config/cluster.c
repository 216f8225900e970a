/* Cluster files: an operator's declaration of one cluster. */
#include <errno.h>
#include <string.h>

#include "config/cluster_ndb.h"
#include "config/config.h"
#include "config/types.h"
#include "fsm/fencing.h"
#include "fsm/filters.h"
#include "fsm/verify.h"
#include "lib/base/text.h"
#include "lib/yaml/schema.h"
#include "lib/yaml/yaml.h"

#define NAME_OF(id, text) #text,
static const char *const flavours[] = {FSM_FLAVOURS(NAME_OF)};
static const char *const durabilities[] = {FSM_DURABILITIES(NAME_OF)};
static const char *const roles[] = {FSM_ROLES(NAME_OF)};
#undef NAME_OF
static const char *const sources[] = {"master", "backup"};
static const char *const remedies[] = {FSM_REMEDY_NAMES};
static const char *const counts[FSM_ACKS_MAX] = {"1", "2", "3", "4", "5", "6", "7"};

static const struct schema_type type_flavour = {
    .kind = SCHEMA_ENUM, .choices = flavours, .choices_n = ARRAY_LEN(flavours)};
static const struct schema_type type_durability = {
    .kind = SCHEMA_ENUM, .choices = durabilities, .choices_n = ARRAY_LEN(durabilities)};
static const struct schema_type type_role = {.kind = SCHEMA_ENUM, .choices = roles, .choices_n = ROLE_REPLICA};
static const struct schema_type type_acks = {
    .kind = SCHEMA_ENUM, .expected = "a number from 1 to 7", .choices = counts, .choices_n = ARRAY_LEN(counts)};
static const struct schema_type type_source = {.kind = SCHEMA_EITHER, .choices = sources, .choices_n = 2};
static const struct schema_type type_every = {.kind = SCHEMA_DURATION, .max_ms = FSM_VERIFY_EVERY_MAX_MS};
static const struct schema_type type_remedy = {
    .kind = SCHEMA_ENUM, .choices = remedies, .choices_n = ARRAY_LEN(remedies)};
static const struct schema_type type_write_timeout = {
    .kind = SCHEMA_DURATION, .min_ms = FSM_WRITE_TIMEOUT_MIN_MS, .max_ms = FSM_WRITE_TIMEOUT_MAX_MS};
static const struct schema_type type_budget = {
    .kind = SCHEMA_DURATION, .min_ms = FSM_BUDGET_MIN_MS, .max_ms = FSM_BUDGET_MAX_MS};
static const struct schema_type type_refused = {
    .kind = SCHEMA_DURATION, .min_ms = FSM_REFUSED_MIN_MS, .max_ms = 600000};

static const char *const lease_modes[] = {"failsafe", "strict"};
static const struct schema_type type_lease_mode = {.kind = SCHEMA_EITHER, .choices = lease_modes, .choices_n = 2};
static const struct schema_type type_lease = {
    .kind = SCHEMA_DURATION, .min_ms = FSM_LEASE_MIN_MS, .max_ms = FSM_LEASE_MAX_MS};
static const struct schema_type type_layers = {.kind = SCHEMA_OMITTED, .choices = fsm_fence_layers,
                                               .choices_n = FSM_LAYERS_N,
                                               .expected = "some of [acks, lease, device] (closed always suffices)"};

/* A probe cuts what is longer. */
static bool fits_one_line(const char *filters)
{
    for (const char *p = filters; *p != '\0'; p++) {
        if ((unsigned char)*p < ' ') return false;
    }
    return strlen(filters) < FSM_FILTERS_SIZE - 1;
}

static const struct schema_type type_filters = {
    .kind = SCHEMA_TEXT, .check = fits_one_line,
    .expected = "one line of at most 158 characters, like \"binlog_ignore_db=cache,scratch\""};

/* section, key, type, destination, default (NULL: required) */
#define SPEC_KEYS(X)                                                                                                  \
    X("", "cluster", config_type_name, name, NULL)                                                                    \
    X("", "flavour", type_flavour, flavour, NULL)                                                                     \
    X("", "durability", type_durability, durability, "prefer-lossless")                                               \
    X("", "ackers", type_acks, acks_n, "1")                                                                           \
    X("", "replicas_from", type_source, replicas_from_backup, "master")                                               \
    X("", "allow_unfenced", config_type_bool, allow_unfenced, "false")                                                \
    X("", "filters", type_filters, filters, "")                                                                       \
    X("", "failover_budget", type_budget, failover_budget_ms, "")                                                     \
    X("credentials", "defaults_file", config_type_path, defaults_file, NULL)                                          \
    X("credentials", "group", config_type_name, group, "regent")                                                      \
    X("detect", "probe", config_type_probe, probe_ms, "500ms")                                                        \
    X("detect", "timeout", config_type_timeout, timeout_ms, "1s")                                                     \
    X("detect", "write_timeout", type_write_timeout, write_timeout_ms, "30s")                                         \
    X("detect", "refused", type_refused, refused_ms, "")                                                              \
    X("fence", "suffice", type_layers, fence.ruled_out, "")                                                           \
    X("fence", "lease", type_lease, fence.lease_ms, "")                                                               \
    X("fence", "lease_mode", type_lease_mode, fence.is_strict, "")                                                    \
    X("fence", "assume_no_pause", config_type_bool, fence.assumes_no_pause, "")                                       \
    X("verify", "every", type_every, verify.every_ms, "0s")                                                           \
    X("verify", "policy", type_remedy, verify.policy, "report")

#define SERVER_KEYS(X)                                                                                                \
    X("", "name", config_type_name, name, NULL)                                                                       \
    X("", "address", config_type_address, address, NULL)                                                              \
    X("", "role", type_role, role, NULL)                                                                              \
    X("", "device", config_type_name, device, "")

#define AT(member) offsetof(struct fsm_cluster_spec, member)
#define SIZE_OF(member) sizeof(((struct fsm_cluster_spec *)0)->member)
#define SPEC_ROW(section, key, type, member, fallback) {section, key, &type, AT(member), SIZE_OF(member), fallback},
#define SERVER_ROW(section, key, type, member, fallback)                                                              \
    {section, key, &type, AT(servers[0].member) - AT(servers[0]), SIZE_OF(servers[0].member), fallback},

static const struct schema_key spec_keys[] = {SPEC_KEYS(SPEC_ROW)};
static const struct schema_key server_keys[] = {SERVER_KEYS(SERVER_ROW)};

static const struct schema_list servers_list = {
    .key = "servers",
    .keys = server_keys,
    .keys_n = ARRAY_LEN(server_keys),
    .offset = AT(servers),
    .item_size = SIZE_OF(servers[0]),
    .count_offset = AT(servers_n),
    .count_size = sizeof(uint8_t),
    .max = FSM_SERVERS_MAX,
};

static const struct schema spec_schema = {.keys = spec_keys, .keys_n = ARRAY_LEN(spec_keys), .list = &servers_list};

static unsigned role_line(const struct yaml_node *servers, int i)
{
    return yaml_node_find(yaml_node_child(servers, (unsigned)i), "role")->line;
}

/* Counts the servers of a role; the second one is refused. */
static int check_single(const struct fsm_cluster_spec *s, const struct yaml_file *file, enum fsm_role role,
                        struct err *e)
{
    const struct yaml_node *items = yaml_node_find(file->root, "servers");
    int first = -1;

    for (int i = 0; i < s->servers_n; i++) {
        if (s->servers[i].role != role) continue;
        if (first < 0) {
            first = i;
            continue;
        }
        return yaml_file_error(e, file->path, role_line(items, i),
                               "server \"%s\" is a second %s, expected one (\"%s\" on line %u)", s->servers[i].name,
                               roles[role - 1], s->servers[first].name, role_line(items, first));
    }
    if (role != ROLE_MASTER || first >= 0) return 0;
    return yaml_file_error(e, file->path, config_line_of(file, NULL, "servers"),
                           "no server has the role master, expected exactly one (the server that accepts writes now)");
}

static int check_detect(const struct fsm_cluster_spec *s, const struct yaml_file *file, struct err *e)
{
    char probe[16], timeout[16];

    schema_print_duration(s->timeout_ms, timeout);
    if (s->refused_ms > s->timeout_ms) {
        return yaml_file_error(e, file->path, config_line_of(file, "detect", "refused"),
                               "detect.refused is longer than detect.timeout (%s), after which the master counts as "
                               "silent: raise that too", timeout);
    }
    if (s->timeout_ms >= 2 * s->probe_ms) return 0;
    schema_print_duration(s->probe_ms, probe);
    return yaml_file_error(e, file->path, config_line_of(file, "detect", "timeout"),
                           "detect.timeout is %s, expected at least twice detect.probe (%s): one lost answer must not "
                           "count as silence", timeout, probe);
}

/* The two settings contradict each other, and an operator may rely on either. */
static int check_unfenced(const struct fsm_cluster_spec *s, const struct yaml_file *file, struct err *e)
{
    if (!s->allow_unfenced || s->durability != DURABILITY_LOSSLESS) return 0;
    return yaml_file_error(e, file->path, config_line_of(file, NULL, "allow_unfenced"),
                           "allow_unfenced is true, and durability is lossless, expected one of them: a lossless "
                           "cluster never continues where a write may be lost");
}

static int check_acks(const struct fsm_cluster_spec *s, const struct yaml_file *file, struct err *e)
{
    const char *expected = fsm_spec_acks_problem(s);

    if (expected == NULL) return 0;
    return yaml_file_error(e, file->path, config_line_of(file, NULL, "ackers"), "ackers is %u, expected %s", s->acks_n,
                           expected);
}

static int check_fence(const struct fsm_cluster_spec *s, const struct yaml_file *file, struct err *e)
{
    const char *problem = fsm_fence_policy_problem(&s->fence);

    return problem == NULL ? 0 : yaml_file_error(e, file->path, config_line_of(file, NULL, "fence"), "%s", problem);
}

static int check_filters(const struct fsm_cluster_spec *s, const struct yaml_file *file, struct err *e)
{
    const char *expected = fsm_filters_problem(s->filters, s->flavour, s->replicas_from_backup);

    if (expected == NULL) return 0;
    return yaml_file_error(e, file->path, config_line_of(file, NULL, "filters"), "filters: expected %s", expected);
}

/* Frees the tree of 'file'. */
static int take_cluster(struct fsm_cluster_spec *to, struct yaml_file *file, struct err *e)
{
    int rv;

    memset(to, 0, sizeof *to); /* Padding too: equal files give equal bytes. */
    rv = config_is_ndb(file) ? config_take_ndb(to, file, e) : schema_read(&spec_schema, file, to, e);
    if (rv == 0) rv = config_check_unique(file, "servers", e);
    if (rv == 0 && to->flavour != FLAVOUR_NDB) rv = check_single(to, file, ROLE_MASTER, e);
    if (rv == 0) rv = check_single(to, file, ROLE_BACKUP, e);
    if (rv == 0) rv = check_detect(to, file, e);
    if (rv == 0) rv = check_unfenced(to, file, e);
    if (rv == 0) rv = check_acks(to, file, e);
    if (rv == 0) rv = check_fence(to, file, e);
    if (rv == 0) rv = check_filters(to, file, e);
    if (to->acks_n == 1) to->acks_n = 0;
    if (to->verify.policy > 0) to->verify.policy--; /* The schema counts from 1. */
    if (to->write_timeout_ms == FSM_WRITE_TIMEOUT_MS) to->write_timeout_ms = 0;
    yaml_file_free(file);
    return rv;
}

int config_read_cluster(struct fsm_cluster_spec *to, const char *path, struct err *e)
{
    struct yaml_file file;
    int rv = yaml_file_read(&file, path, e);

    return rv == 0 ? take_cluster(to, &file, e) : rv;
}

int config_parse_cluster(struct fsm_cluster_spec *to, const char *content, struct err *e)
{
    struct yaml_file file;
    int rv = yaml_file_parse(&file, "file", content, e);

    return rv == 0 ? take_cluster(to, &file, e) : rv;
}

void config_print_cluster(const struct fsm_cluster_spec *from, FILE *out)
{
    struct fsm_cluster_spec shown = *from;

    shown.acks_n = fsm_acks(from->acks_n);
    shown.verify.policy++;
    shown.write_timeout_ms = fsm_write_timeout_ms(from->write_timeout_ms);
    if (from->flavour == FLAVOUR_NDB) config_print_ndb(from, out);
    else schema_print(&spec_schema, &shown, out);
}
