/* regent channel ... and regent ring status.
 *
 * A change is first tried as a dry run, whose findings and steps are shown. Then the command waits for its effect; if
 * that takes too long it ends with exit code 4, and the managers continue. */
#include <string.h>
#include <unistd.h>

#include "cmd/regent/render/render.h"
#include "cmd/regent/ring/sql_nodes.h"
#include "cmd/regent/run.h"
#include "config/config.h"
#include "lib/base/text.h"
#include "lib/clock.h"

enum { PATIENCE_MS = 30000, POLL_US = 50000 };

static json_t *find_named(json_t *ring, const char *list, const char *name)
{
    json_t *item;
    size_t i;
    json_array_foreach(field_array(ring, list), i, item)
    {
        if (text_equal(field(item, "name"), name)) return item;
    }
    return NULL;
}

/* --- reading --- */

/* 'name': only that channel. */
static enum client_code show(const struct cli *cli, void (*render)(const struct style *, json_t *), const char *name)
{
    struct client_request r = {.op = CLIENT_CHANNEL_LIST};
    struct client_answer a;
    struct asker k;
    struct style style = style_stdout();
    if (!start_asker(cli, &k)) return CLIENT_USAGE;
    (void)asker_ask(&k, &r, true, &a);
    asker_fini(&k);
    json_t *ring = a.json != NULL ? answer_json(&a) : NULL;
    json_t *shown = name != NULL ? find_named(ring, "channels", name) : ring;
    if (shown != NULL && cli->json) print_json(shown);
    else if (shown != NULL) render(&style, shown);
    (void)fflush(stdout);
    enum client_code code = print_failure(&a);
    if (code == CLIENT_OK && shown == NULL) {
        if (ring != NULL) fprintf(stderr, "regent: there is no channel \"%s\": regent channel list\n", name);
        code = CLIENT_FAILED;
    }
    json_decref(ring);
    client_answer_fini(&a);
    return code;
}

enum client_code run_channel_list(const struct cli *cli)
{
    return show(cli, render_channels, NULL);
}

enum client_code run_channel_show(const struct cli *cli)
{
    return show(cli, render_channel, cli->args[0]);
}

enum client_code run_ring_status(const struct cli *cli)
{
    return show(cli, render_ring, NULL);
}

/* --- waiting for the effect --- */

enum effect { EFFECT_PENDING, EFFECT_FAILED, EFFECT_DONE };

static bool is_in(json_t *item, const char *const *states)
{
    for (; *states != NULL; states++) {
        if (text_equal(field(item, "state"), *states)) return true;
    }
    return false;
}

static bool is_concerned(const struct client_request *r, json_t *channel)
{
    for (uint8_t i = 0; r->op == CLIENT_CHANNEL_SET && i < r->channels.specs_n; i++) {
        if (text_equal(field(channel, "name"), r->channels.specs[i].name)) return true;
    }
    return r->op == CLIENT_CHANNEL_HEAL && text_equal(field(channel, "from"), r->cluster);
}

/* '*cause' gets the cluster or the channel that is not as it should be. */
static enum effect judge_effect(const struct client_request *r, json_t *ring, json_t **cause)
{
    static const char *const settled[] = {"ok", "detour", "cut", NULL}, *const failed[] = {"broken", "blocked", NULL};
    json_t *channel;
    size_t i;
    if (r->op == CLIENT_CHANNEL_REMOVE) {
        *cause = find_named(ring, "channels", r->server);
        return *cause != NULL ? EFFECT_PENDING : EFFECT_DONE;
    }
    *cause = find_named(ring, "clusters", r->cluster);
    if (r->op == CLIENT_CHANNEL_RETURN && *cause != NULL && !text_equal(field(*cause, "state"), "in")) {
        return text_equal(field(*cause, "state"), "lost") ? EFFECT_FAILED : EFFECT_PENDING;
    }
    json_array_foreach(field_array(ring, "channels"), i, channel)
    {
        *cause = channel;
        if (!is_concerned(r, channel) || is_in(channel, settled)) continue;
        return is_in(channel, failed) ? EFFECT_FAILED : EFFECT_PENDING;
    }
    return EFFECT_DONE;
}

static enum client_code await_effect(const struct cli *cli, struct asker *k, const struct client_request *r)
{
    enum { FAILED_MS = 5000 }; /* A probe may show an error from before the change, or one that a retry ends. */
    int64_t well_ms = 0;
    struct style style = style_stdout();
    for (struct mono began = clock_mono();; (void)usleep(POLL_US)) {
        struct client_answer a;
        json_t *cause = NULL, *ring = ask_about(k, CLIENT_CHANNEL_LIST, "", &a);
        enum effect effect = a.code == CLIENT_OK && ring != NULL ? judge_effect(r, ring, &cause) : EFFECT_PENDING;
        int64_t waited_ms = mono_since_ms(clock_mono(), began);
        if (effect != EFFECT_FAILED) well_ms = waited_ms;
        bool is_over = effect == EFFECT_DONE || waited_ms > PATIENCE_MS || waited_ms - well_ms > FAILED_MS;
        if (effect == EFFECT_DONE && !cli->json) render_channels(&style, ring);
        if (is_over && effect != EFFECT_DONE) {
            fprintf(stderr, "regent: %s; see `regent ring status`: %s: ",
                    effect == EFFECT_FAILED ? "that is recorded, but does not work" : "the managers are not done yet",
                    field(cause, "name"));
            put_safe(stderr, cause != NULL ? field(cause, "problem") : a.text);
            fputc('\n', stderr);
        }
        json_decref(ring);
        if (is_over)
            return effect == EFFECT_DONE ? CLIENT_OK : effect == EFFECT_FAILED ? CLIENT_FAILED : CLIENT_UNKNOWN;
    }
}

/* --- changing --- */

static enum client_code ask(const struct cli *cli, struct asker *k, struct client_request *r, bool is_last)
{
    struct style style = style_stdout();
    struct client_answer a;
    (void)ask_after_reading(k, r, &a);
    json_t *json = a.json != NULL ? answer_json(&a) : NULL;
    if (json != NULL && cli->json && (is_last || a.code != CLIENT_OK)) print_json(json);
    if (json != NULL && !cli->json) render_ring_findings(&style, json);
    if (json != NULL && !cli->json && a.code == CLIENT_OK) render_ring_steps(&style, json, cli->dry_run);
    if (!cli->json && a.code == CLIENT_OK && !r->dry_run) printf("%s\n", a.text);
    (void)fflush(stdout);
    enum client_code code = print_failure(&a);
    json_decref(json);
    client_answer_fini(&a);
    return code;
}

static enum client_code change(const struct cli *cli, struct client_request *r)
{
    struct asker k;
    bool is_dry = cli->dry_run || r->dry_run;
    if (!start_asker(cli, &k)) return CLIENT_USAGE;
    r->anyway = cli->anyway;
    r->accept_loss = cli->accept_loss;
    r->dry_run = true;
    enum client_code code = ask(cli, &k, r, is_dry);
    r->dry_run = false;
    if (code == CLIENT_OK && !is_dry) code = ask(cli, &k, r, true);
    if (code == CLIENT_OK && !is_dry) code = await_effect(cli, &k, r);
    asker_fini(&k);
    return code;
}

/* A first check says which SQL nodes lack it. If that fails, the second one reports why. */
static enum client_code create_indexes(const struct cli *cli, struct client_request *r)
{
    struct client_answer a;
    struct asker k;
    if (!start_asker(cli, &k)) return CLIENT_USAGE;
    (void)ask_after_reading(&k, r, &a);
    asker_fini(&k);
    json_t *json = a.json != NULL ? answer_json(&a) : NULL;
    enum client_code code = sql_nodes_create_indexes(cli, field_array(json, "findings"));
    json_decref(json);
    client_answer_fini(&a);
    return code;
}

static enum client_code declare(const struct cli *cli, bool create, bool is_check)
{
    struct client_request r = {.op = CLIENT_CHANNEL_SET, .dry_run = is_check};
    struct err e = {0};
    if (cli->args_n > 0 && config_read_channels(&r.channels, cli->args[0], &e) != 0) {
        fprintf(stderr, "regent: %s\n", e.text);
        return CLIENT_FAILED;
    }
    r.channels.create = create;
    enum client_code code = cli->create_index ? create_indexes(cli, &r) : CLIENT_OK;
    if (code == CLIENT_OK) code = change(cli, &r);
    if (code == CLIENT_OK && is_check && !cli->json) puts("The check refuses nothing.");
    return code;
}

enum client_code run_channel_add(const struct cli *cli)
{
    return declare(cli, true, false);
}

enum client_code run_channel_apply(const struct cli *cli)
{
    return declare(cli, false, false);
}

enum client_code run_channel_check(const struct cli *cli)
{
    return declare(cli, false, true);
}

enum client_code run_channel_remove(const struct cli *cli)
{
    struct client_request r = {.op = CLIENT_CHANNEL_REMOVE};
    return take_name(r.server, cli->args[0]) ? change(cli, &r) : CLIENT_USAGE;
}

enum client_code run_channel_heal(const struct cli *cli)
{
    struct client_request r = {.op = CLIENT_CHANNEL_HEAL};
    return take_name(r.cluster, cli->args[0]) ? change(cli, &r) : CLIENT_USAGE;
}

enum client_code run_channel_return(const struct cli *cli)
{
    struct client_request r = {.op = CLIENT_CHANNEL_RETURN, .policy = cli->policy};
    return take_name(r.cluster, cli->args[0]) ? change(cli, &r) : CLIENT_USAGE;
}
