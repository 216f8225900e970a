/* Channel files: an operator's declaration of the channels between clusters. */
#include <string.h>

#include "config/config.h"
#include "config/types.h"
#include "fsm/channel.h"
#include "fsm/verify.h"
#include "lib/yaml/schema_json.h"
#include "lib/yaml/yaml.h"

struct channel_file {
    struct fsm_channel_spec all; /* The keys at its top. It comes first, so their rows fit a single channel too. */
    uint8_t entries_n;
    struct fsm_channel_spec entries[FSM_CHANNEL_SPECS_MAX];
};

static const struct schema_type type_name = {
    .kind = SCHEMA_TEXT,
    .noun = "name",
    .expected = "a name in lower case, of at most 48 letters, digits, '.', '_' and '-'",
    .check = fsm_channel_name_is_valid};

#define ROW(key, type, member, fallback, about) SCHEMA_KEY(fsm_channel_spec, "", key, type, member, fallback, about)

static const struct schema_key file_keys[] = {
    ROW("cluster_timeout", DURATION(FSM_LOST_MIN_MS, FSM_LOST_MAX_MS), timeout_ms, "10s",
        "Time without contact until a cluster counts as [lost](../operate/channels.md#a-cluster-is-lost)."),
    ROW("on_cluster_lost", EITHER("heal", "ask"), asks, "heal",
        "`ask`: the ring is closed only after `regent channel heal`."),
    ROW("on_cluster_back", EITHER("ask", "merge"), merges, "ask",
        "`merge`: a lost cluster [returns](../operate/channels.md#the-cluster-returns) by itself, and sends on what "
        "it had not sent. That may cause conflicts."),
    SCHEMA_KEY(fsm_channel_spec, "verify", "every", DURATION(0, FSM_VERIFY_EVERY_MAX_MS), verify_every_ms, "0s",
               "Time between [comparisons](../operate/verify.md#between-clusters) of both ends; `0s`: on command "
               "only."),
};

static const struct schema_key entry_keys[] = {
    ROW("name", type_name, name, NULL, "Its name in commands: in lower case, of at most 48 characters."),
    ROW("from", config_type_name, from, NULL, "The cluster that is read."),
    ROW("to", config_type_name, to, NULL, "The cluster that reads."),
    ROW("position", ONE_OF(FSM_POSITIONINGS), position, "gtid", "`epoch` between [NDB clusters](../operate/ndb.md)."),
    ROW("source", config_type_name, source, "",
        "The [server that is read](../operate/channels.md#declare): `acker` (if unset), `master` or its name. NDB: "
        "`any` (if unset) or the preferred SQL node."),
    ROW("sink", config_type_name, sink, "",
        "The server that reads: always `master`. NDB: `any` (if unset) or the preferred SQL node."),
};

static const struct schema_list entry_list = {
    .key = "channels",
    .about = "Each goes one way. The keys above hold for all of them.",
    SCHEMA_ENTRIES(entry_keys, channel_file, entries, entries_n),
};

static const struct schema entry_schema = {.keys = entry_keys, .keys_n = ARRAY_LEN(entry_keys)};
const struct schema config_channels_schema = {
    .keys = file_keys, .keys_n = ARRAY_LEN(file_keys), .list = &entry_list};

/* The defaults of both ends depend on the position. */
static int settle_ends(struct fsm_channel_spec *spec, const struct yaml_file *file, unsigned at, struct err *e)
{
    bool is_ndb = spec->position == POSITIONING_EPOCH;

    if (spec->source[0] == '\0') (void)TEXT_COPY(spec->source, is_ndb ? FSM_END_ANY : FSM_SOURCE_ACKER);
    if (is_ndb && spec->sink[0] == '\0') (void)TEXT_COPY(spec->sink, FSM_END_ANY);
    if (!is_ndb && text_equal(spec->sink, "master")) memset(spec->sink, 0, sizeof spec->sink);
    if (is_ndb || spec->sink[0] == '\0') return 0;
    const struct yaml_node *sink = yaml_node_find(yaml_node_child(yaml_node_find(file->root, "channels"), at), "sink");
    return yaml_file_error(e, file->path, sink->line, "sink is \"%s\", expected master: any other server would have "
                           "transactions that its master lacks (NDB needs position: epoch)", spec->sink);
}

/* Frees the tree of 'file'. */
static int take_channels(struct fsm_cmd_channels *to, struct yaml_file *file, struct err *e)
{
    struct channel_file read = {0};
    int rv = schema_read(&config_channels_schema, file, &read, e);

    if (rv == 0) rv = config_check_unique(file, &entry_list, e);
    for (uint8_t i = 0; rv == 0 && i < read.entries_n; i++) rv = settle_ends(&read.entries[i], file, i, e);
    yaml_file_free(file);
    memset(to, 0, sizeof *to);
    for (; rv == 0 && to->specs_n < read.entries_n; to->specs_n++) {
        struct fsm_channel_spec *spec = &to->specs[to->specs_n];

        *spec = read.entries[to->specs_n];
        spec->timeout_ms = read.all.timeout_ms;
        spec->verify_every_ms = read.all.verify_every_ms;
        spec->asks = read.all.asks;
        spec->merges = read.all.merges;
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

json_t *config_channel_to_json(const struct fsm_channel_spec *spec)
{
    json_t *json = schema_to_json(&entry_schema, spec, json_string);

    MUST(json_object_update_new(json, schema_to_json(&config_channels_schema, spec, json_string)) == 0);
    return json;
}

bool config_channel_from_json(struct fsm_channel_spec *to, const json_t *json)
{
    memset(to, 0, sizeof *to);
    if (!schema_from_json(&entry_schema, json, to)) return false;
    if (!schema_from_json(&config_channels_schema, json, to)) return false;
    if (to->position != POSITIONING_EPOCH && text_equal(to->sink, "master")) memset(to->sink, 0, sizeof to->sink);
    return to->name[0] != '\0' && to->from[0] != '\0' && to->to[0] != '\0';
}
