/* `regent state export` and `import`: all that was declared, for backups: clusters, channels, limits and the list of
 * managers. The history, plans and proofs are not included: after an import each cluster is examined and enrolled
 * again. Failure modes: a file that is no export changes nothing; the result of each part is reported, and one that
 * cannot be declared does not stop the others (exit code of the worst), so an import can be repeated. */
#include <stdlib.h>
#include <unistd.h>

#include "cmd/regent/cluster/declaration.h"
#include "cmd/regent/follow.h"
#include "cmd/regent/render/render.h"
#include "config/config.h"
#include "fsm/channel.h"
#include "fsm/doubt.h"
#include "fsm/limits.h"
#include "fsm/version.h"
#include "lib/clock.h"
#include "lib/json.h"
#include "lib/text_file.h"

enum { STATE_FORMAT = 1, EXPORT_SIZE_MAX = 16 << 20, POLL_MS = 200, VERSION_MS = 10000, REGISTER_MS = 60000 };
enum { STATE_FORMAT_WATCHED = 2 }; /* An older program refuses it, where it would import such a cluster as managed. */

/* `standby_of` does not change with the roles of the sites, but a new group needs the current primary. */
static void name_present_primary(json_t *declaration)
{
    json_t *primary = json_object_get(declaration, "primary_site");
    if (primary == NULL) return;
    if (json_equal(primary, json_object_get(declaration, "cluster"))) (void)json_object_del(declaration, "standby_of");
    else MUST(json_object_set(declaration, "standby_of", primary) == 0);
}

/* Why Regent keeps away from a cluster or a server, by its status; NULL: it does not. */
static const char *find_hold(json_t *status)
{
    const struct fsm_doubt doubt = {.state = fsm_doubt_state_parse(field(json_object_get(status, "doubt"), "state"))};
    if (fsm_server_state_parse(field(status, "state")) == SERVER_QUARANTINED) return "quarantined";
    if (flag_at(status, "differs")) return "found to differ";
    if (fsm_doubt_keeps_out(&doubt)) return "in doubt";
    if (json_is_object(json_object_get(status, "maintenance"))) return "in maintenance";
    return flag_at(status, "paused") ? "paused" : NULL;
}

/* The mark is inside of what it is about, so an operator who deletes that from the file deletes both. */
static void mark_holds(json_t *declaration, json_t *status)
{
    json_t *server;
    size_t i;
    if (find_hold(status) != NULL) set_at(declaration, "held", json_string(find_hold(status)));
    json_array_foreach(json_object_get(declaration, "servers"), i, server) {
        const char *hold = find_hold(find_named(status, "servers", field(server, "name")));
        if (hold != NULL) set_at(server, "held", json_string(hold));
    }
}

static bool export_clusters(struct asker *k, json_t *out, struct client_answer *a)
{
    json_t *status = ask_about(k, CLIENT_STATUS, "", a), *cluster;
    size_t i;
    json_array_foreach(json_object_get(status, "clusters"), i, cluster) {
        json_t *declaration = ask_about(k, CLIENT_CLUSTER_SHOW, field(cluster, "name"), a);
        if (declaration == NULL) break;
        name_present_primary(declaration);
        mark_holds(declaration, cluster);
        if (flag_at(declaration, "watch_only")) set_at(out, "regent_state", json_integer(STATE_FORMAT_WATCHED));
        MUST(json_array_append_new(json_object_get(out, "clusters"), declaration) == 0);
    }
    json_decref(status);
    return a->code == CLIENT_OK;
}

static bool is_site(json_t *out, const char *name)
{
    json_t *cluster;
    size_t i;
    json_array_foreach(json_object_get(out, "clusters"), i, cluster) {
        if (text_equal(text_at(cluster, "cluster"), name)) return json_object_get(cluster, "primary_site") != NULL;
    }
    return false;
}

/* A channel to a site is not declared: it follows from `standby_of`. */
static bool export_channels(struct asker *k, json_t *out, struct client_answer *a)
{
    json_t *ring = ask_about(k, CLIENT_CHANNEL_LIST, "", a), *channel;
    struct fsm_channel_spec spec;
    size_t i;
    json_array_foreach(json_object_get(ring, "channels"), i, channel) {
        if (text_equal(text_at(channel, "state"), "leaving") || is_site(out, text_at(channel, "to"))) continue;
        json_t *declared = config_channel_from_json(&spec, channel) ? config_channel_to_json(&spec) : NULL;
        MUST(json_array_append_new(json_object_get(out, "channels"), declared) == 0);
    }
    json_decref(ring);
    return a->code == CLIENT_OK;
}

static bool export_limits(struct asker *k, json_t *out, struct client_answer *a)
{
    json_t *answer = ask_about(k, CLIENT_LIMITS, "", a), *limits = json_object_get(out, "limits"), *limit;
    size_t i;
    json_array_foreach(json_object_get(answer, "limits"), i, limit) {
        if (flag_at(limit, "default")) continue;
        MUST(json_object_set(limits, text_at(limit, "name"), json_object_get(limit, "value")) == 0);
    }
    json_decref(answer);
    return a->code == CLIENT_OK;
}

enum client_code run_state_export(const struct cli *cli)
{
    struct client_answer a;
    struct asker k;

    if (!start_asker(cli, &k)) return CLIENT_USAGE;
    json_t *group = ask_about(&k, CLIENT_MEMBER_LIST, "", &a);
    json_t *out = json_pack("{s:i, s:o?, s:[], s:[], s:{}}", "regent_state", STATE_FORMAT, "group", group, "clusters",
                            "channels", "limits");
    bool is_whole = group != NULL && export_clusters(&k, out, &a);
    /* Version 1 has neither, and its managers may not know these requests. */
    if (is_whole && number_at(group, "group_version") > FSM_VERSION_FIRST)
        is_whole = export_channels(&k, out, &a) && export_limits(&k, out, &a);
    asker_fini(&k);
    if (is_whole) print_json(out);
    json_decref(out);
    return print_failure(&a);
}

/* ---- import ---- */

struct import {
    const struct cli *cli;
    json_t *root;
    uint64_t version;     /* Of this group. */
    struct mono deadline; /* Of what is waited for now. */
    struct client_answer read; /* How the last read of the group has ended. */
    enum client_code worst;
    bool has_lost_leader, has_changed;
};

static bool is_export(const char *path, json_t *root)
{
    json_t *clusters = json_object_get(root, "clusters"), *one;
    struct fsm_cluster_spec cluster;
    struct fsm_channel_spec channel;
    size_t i;
    uint64_t format = number_at(root, "regent_state");
    if ((format != STATE_FORMAT && format != STATE_FORMAT_WATCHED) || !json_is_array(clusters) ||
        json_array_size(clusters) > FSM_CLUSTERS_MAX) {
        complain("%s is no `regent state export` of this version", path);
        return false;
    }
    json_array_foreach(clusters, i, one) {
        if (declaration_read(one, &cluster) && number_at(one, "generation") < FSM_GENERATIONS_MAX) continue;
        complain("%s: cluster %zu is no declaration: nothing was changed", path, i + 1);
        return false;
    }
    json_array_foreach(json_object_get(root, "channels"), i, one) {
        if (config_channel_from_json(&channel, one)) continue;
        complain("%s: channel %zu is no declaration: nothing was changed", path, i + 1);
        return false;
    }
    return true;
}

/* Checks everything before the first request. NULL after reporting an error. */
static json_t *read_export(const char *path)
{
    json_error_t error;
    struct err e = {0};
    char *text;
    size_t size;
    if (text_file_read(path, EXPORT_SIZE_MAX, &text, &size, &e) != 0) {
        complain("%s", e.text);
        return NULL;
    }
    json_t *root = json_loads(text, JSON_REJECT_DUPLICATES, &error);
    free(text);
    if (root == NULL) complain("%s:%d: %s", path, error.line, error.text);
    if (root == NULL || is_export(path, root)) return root;
    json_decref(root);
    return NULL;
}

/* The new group knows nothing of why the old one kept away. */
static void warn_of_holds(json_t *cluster)
{
    const char *name = field(cluster, "cluster");
    json_t *server;
    size_t i;
    if (json_object_get(cluster, "held") != NULL) {
        fprintf(stderr, "regent: WARNING: %s was %s; now Regent changes its servers, and may fail over. If the cause "
                        "lasts: regent cluster pause %s\n", name, field(cluster, "held"), name);
    }
    json_array_foreach(json_object_get(cluster, "servers"), i, server) {
        if (json_object_get(server, "held") == NULL) continue;
        fprintf(stderr, "regent: WARNING: %s of %s was %s; now it may get readers, and become master. Until you have "
                        "checked it: regent cluster pause %s\n", field(server, "name"), name, field(server, "held"),
                name);
    }
}

static void note(struct import *x, enum client_code code)
{
    bool is_leaderless = code == CLIENT_NO_LEADER || code == CLIENT_UNKNOWN;
    if (is_leaderless || code > x->worst) x->worst = code;
    x->has_lost_leader |= is_leaderless;
}

/* True when the change is made. */
static bool change(struct import *x, const struct client_request *r)
{
    if (x->has_lost_leader) return false;
    enum client_code code = ask_change(x->cli, r);
    note(x, code);
    x->has_changed |= code == CLIENT_OK;
    return code == CLIENT_OK;
}

/* Pauses. False: the time is over. */
static bool waits_on(const struct import *x)
{
    if (x->has_lost_leader || !mono_before(clock_mono(), x->deadline)) return false;
    (void)usleep(POLL_MS * 1000);
    return true;
}

/* Asks until the number at 'key' is 'least' or more. Returns the last one, or 0 after a failure. */
static uint64_t await_number(struct import *x, enum client_op op, const char *cluster, const char *key, uint64_t least)
{
    uint64_t number;
    do {
        json_t *answer = ask_once_about(x->cli, op, cluster, &x->read);
        number = number_at(answer, key);
        json_decref(answer);
    } while (x->read.code == CLIENT_OK && number < least && waits_on(x));
    return number;
}

/* A limit that was set in this group stays. */
static void import_limits(struct import *x)
{
    json_t *limits = json_object_get(x->root, "limits"), *present = NULL;
    struct client_request r = {.op = CLIENT_LIMITS_SET};
    bool has_any = false;
    if (json_object_size(limits) == 0) return;
    note(x, ask_read(x->cli, &(struct client_request){.op = CLIENT_LIMITS}, &present));
    for (enum fsm_limit limit = 0; limit < FSM_LIMITS_N; limit++) {
        if (!flag_at(find_named(present, "limits", fsm_limit_name(limit)), "default")) continue;
        r.limits.values[limit] = (uint32_t)number_at(limits, fsm_limit_name(limit));
        has_any |= r.limits.values[limit] != 0;
    }
    json_decref(present);
    if (has_any) (void)change(x, &r);
}

static void import_clusters(struct import *x, bool are_standbys)
{
    json_t *cluster;
    size_t i;
    json_array_foreach(json_object_get(x->root, "clusters"), i, cluster) {
        struct client_request r = {.op = CLIENT_CLUSTER_SET, .create = true};
        MUST(declaration_read(cluster, &r.spec));
        if ((r.spec.standby_of[0] != '\0') != are_standbys || x->has_lost_leader) continue;
        bool has_other_roles = declaration_take_present_roles(cluster, &r.spec);
        if (x->version >= FSM_VERSION_IMPORT) {
            r.spec.former_generations_n = (uint32_t)number_at(cluster, "generation") + 1;
            r.spec.former_epoch = (uint32_t)number_at(cluster, "epoch");
        }
        if (are_standbys) (void)await_number(x, CLIENT_CLUSTER_SHOW, r.spec.standby_of, "epoch", 1);
        if (!change(x, &r)) continue;
        warn_of_holds(cluster);
        if (!has_other_roles) continue;
        fprintf(stderr, "regent: %s is declared with the roles that its servers have now. To restore those of its "
                        "file: regent cluster apply FILE\n", r.spec.name);
    }
}

/* Together if they can, since the routes of a ring depend on all its channels. They are refused until their clusters
 * are registered. */
static void add_channels(struct import *x, const struct client_request *all)
{
    struct client_request one = {.op = CLIENT_CHANNEL_SET, .channels = {.create = true, .specs_n = 1}};
    struct client_answer a;
    do {
        json_decref(ask_dry_run(x->cli, END_AT_ONCE, all, &a));
    } while (a.code != CLIENT_OK && a.refusal != REFUSAL_EXISTS && waits_on(x));
    if (a.code == CLIENT_OK) (void)change(x, all);
    for (uint8_t i = 0; a.code != CLIENT_OK && i < all->channels.specs_n; i++) {
        one.channels.specs[0] = all->channels.specs[i];
        (void)change(x, &one);
    }
    if (a.code != CLIENT_OK && a.refusal != REFUSAL_EXISTS) {
        complain("a refused channel does not survive a failover: repeat the import when all its clusters run");
    }
}

/* An operator may have deleted that server from the file, and a group before version 3 has kept the name of one that
 * was renamed or removed. Refused, the channel would end with the next failover. */
static void replace_unknown_source(const struct import *x, struct fsm_channel_spec *spec)
{
    json_t *from;
    size_t i;
    bool is_role = text_equal(spec->source, FSM_SOURCE_ACKER) || text_equal(spec->source, FSM_SOURCE_MASTER);
    if (is_role || spec->position != POSITIONING_GTID) return;
    json_array_foreach(json_object_get(x->root, "clusters"), i, from) {
        if (!text_equal(field(from, "cluster"), spec->from) || find_named(from, "servers", spec->source) != NULL)
            continue;
        fprintf(stderr, "regent: the export has no server %s in %s, so channel %s is imported with `source: acker`. To "
                        "name another: regent channel apply FILE\n", spec->source, spec->from, spec->name);
        (void)TEXT_COPY(spec->source, FSM_SOURCE_ACKER);
        return;
    }
}

static void import_channels(struct import *x)
{
    struct client_request r = {.op = CLIENT_CHANNEL_SET, .channels.create = true};
    json_t *channels = json_object_get(x->root, "channels");
    for (size_t i = 0; i < json_array_size(channels) && !x->has_lost_leader; i++) {
        struct fsm_channel_spec *spec = &r.channels.specs[r.channels.specs_n++];
        MUST(config_channel_from_json(spec, json_array_get(channels, i)));
        replace_unknown_source(x, spec);
        if (r.channels.specs_n < FSM_CHANNEL_SPECS_MAX && i + 1 < json_array_size(channels)) continue;
        add_channels(x, &r);
        r.channels.specs_n = 0;
    }
}

/* True when 'group', which is at the first version, cannot be the one that has written the export. */
static bool is_other_group(json_t *group, json_t *writer)
{
    if (number_at(writer, "group_version") > FSM_VERSION_FIRST) return true;
    /* A new group with the old names and addresses has the old id, but a shorter log. */
    if (number_at(writer, "index") > number_at(group, "index")) return true;
    return json_object_get(writer, "group") != NULL && !text_equal(text_at(writer, "group"), text_at(group, "group"));
}

/* A group that has clusters may be at the first version because it is being upgraded. It imports its own export as its
 * release did, since it has no servers to take over. */
static bool may_be_new(struct import *x)
{
    json_t *group = ask_once_about(x->cli, CLIENT_MEMBER_LIST, "", &x->read);
    bool is_other = is_other_group(group, json_object_get(x->root, "group"));
    json_decref(group);
    if (x->read.code != CLIENT_OK) return false;
    if (is_other) return true;
    json_t *status = ask_once_about(x->cli, CLIENT_STATUS, "", &x->read);
    bool is_empty = status != NULL && json_array_size(json_object_get(status, "clusters")) == 0;
    json_decref(status);
    return is_empty;
}

/* A new group leaves the first version when all its managers have reported. One of older programs never does. */
static bool lacks_manager(struct import *x)
{
    json_t *manager;
    size_t i;
    if (x->version != FSM_VERSION_FIRST || !may_be_new(x)) return false;
    json_t *versions = ask_once_about(x->cli, CLIENT_VERSION, "", &x->read);
    bool are_all_new = json_array_size(json_object_get(versions, "managers")) > 0;
    json_array_foreach(json_object_get(versions, "managers"), i, manager) {
        are_all_new &= json_integer_value(json_array_get(json_object_get(manager, "speaks"), 1)) >= FSM_VERSION_IMPORT;
    }
    json_decref(versions);
    return are_all_new;
}

/* A cluster that is declared without taking its servers over cannot be imported again, so a failed read stops all. */
static enum client_code check_group(struct import *x)
{
    /* A new group begins at the first version, and rises within seconds. */
    x->deadline = mono_add_ms(clock_mono(), VERSION_MS);
    x->version = await_number(x, CLIENT_MEMBER_LIST, "", "group_version", FSM_VERSION_IMPORT);
    if (!lacks_manager(x)) return print_failure(&x->read);
    return refuse(CLIENT_REFUSED, "a new group takes servers over only when each of its managers has run, so "
                  "nothing was imported: start all of them, or remove the missing one (regent member list)");
}

enum client_code run_state_import(const struct cli *cli)
{
    struct import x = {.cli = cli, .root = read_export(cli->args[0])};
    if (x.root == NULL) return CLIENT_FAILED;
    enum client_code code = check_group(&x);
    if (code != CLIENT_OK) {
        json_decref(x.root);
        return code;
    }
    import_limits(&x);
    import_clusters(&x, false);
    x.deadline = mono_add_ms(clock_mono(), REGISTER_MS);
    import_clusters(&x, true);
    import_channels(&x);
    json_decref(x.root);
    bool says_unchanged = x.worst == CLIENT_REFUSED || x.worst == CLIENT_NO_LEADER;
    return says_unchanged && x.has_changed ? CLIENT_FAILED : x.worst;
}
