/* Channel files: an operator's declaration of the channels between clusters. */
#include <string.h>

#include "config/config.h"
#include "config/types.h"
#include "fsm/channel.h"
#include "lib/schema.h"
#include "lib/yaml.h"

struct entry {
    struct fsm_channel_spec spec;
    char sink[FSM_NAME_SIZE];
};

struct channel_file {
    uint32_t timeout_ms;
    bool asks;
    uint8_t entries_n;
    struct entry entries[FSM_CHANNEL_SPECS_MAX];
};

#define NAME_OF(id, text) #text,
static const char *const positions[] = {FSM_POSITIONINGS(NAME_OF)};
#undef NAME_OF
static const char *const reactions[] = {"heal", "ask"};
static const char *const sinks[] = {"master"};

static const struct schema_type type_name = {
    .kind = SCHEMA_TEXT,
    .expected = "a name in lower case, of at most 48 letters, digits, '.', '_' and '-'",
    .check = fsm_channel_name_is_valid};
static const struct schema_type type_position = {
    .kind = SCHEMA_ENUM, .choices = positions, .choices_n = ARRAY_LEN(positions)};
static const struct schema_type type_sink = {
    .kind = SCHEMA_WORD,
    .expected = "master: any other server would have transactions that its master lacks",
    .choices = sinks,
    .choices_n = ARRAY_LEN(sinks)};
static const struct schema_type type_reaction = {.kind = SCHEMA_EITHER, .choices = reactions, .choices_n = 2};
static const struct schema_type type_timeout = {
    .kind = SCHEMA_DURATION, .min_ms = FSM_LOST_MIN_MS, .max_ms = FSM_LOST_MAX_MS};

#define ROW(owner, key, type, member, fallback)                                                                       \
    {"", key, &type, offsetof(struct owner, member), sizeof(((struct owner *)0)->member), fallback}

static const struct schema_key file_keys[] = {
    ROW(channel_file, "cluster_timeout", type_timeout, timeout_ms, "10s"),
    ROW(channel_file, "on_cluster_lost", type_reaction, asks, "heal"),
};

static const struct schema_key entry_keys[] = {
    ROW(entry, "name", type_name, spec.name, NULL),
    ROW(entry, "from", config_type_name, spec.from, NULL),
    ROW(entry, "to", config_type_name, spec.to, NULL),
    ROW(entry, "position", type_position, spec.position, "gtid"),
    ROW(entry, "source", config_type_name, spec.source, FSM_SOURCE_ACKER),
    ROW(entry, "sink", type_sink, sink, "master"),
};

static const struct schema_list entry_list = {
    .key = "channels",
    .keys = entry_keys,
    .keys_n = ARRAY_LEN(entry_keys),
    .offset = offsetof(struct channel_file, entries),
    .item_size = sizeof(struct entry),
    .count_offset = offsetof(struct channel_file, entries_n),
    .count_size = sizeof(uint8_t),
    .max = FSM_CHANNEL_SPECS_MAX,
};

static const struct schema file_schema = {.keys = file_keys, .keys_n = ARRAY_LEN(file_keys), .list = &entry_list};

/* Frees the tree of 'file'. */
static int take_channels(struct fsm_cmd_channels *to, struct yaml_file *file, struct err *e)
{
    struct channel_file read = {0};
    int rv = schema_read(&file_schema, file, &read, e);

    if (rv == 0) rv = config_check_unique(file, "channels", e);
    yaml_file_free(file);
    memset(to, 0, sizeof *to);
    for (; rv == 0 && to->specs_n < read.entries_n; to->specs_n++) {
        struct fsm_channel_spec *spec = &to->specs[to->specs_n];

        *spec = read.entries[to->specs_n].spec;
        spec->timeout_ms = read.timeout_ms;
        spec->asks = read.asks;
    }
    return rv;
}

int config_read_channels(struct fsm_cmd_channels *to, const char *path, struct err *e)
{
    struct yaml_file file;
    int rv = yaml_file_read(&file, path, e);

    return rv == 0 ? take_channels(to, &file, e) : rv;
}

int config_parse_channels(struct fsm_cmd_channels *to, const char *content, struct err *e)
{
    struct yaml_file file;
    int rv = yaml_file_parse(&file, "file", content, e);

    return rv == 0 ? take_channels(to, &file, e) : rv;
}
