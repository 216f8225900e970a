/* regent channel. A change is first tried as a dry run, whose findings and steps are shown. */
#include "cmd/regent/follow.h"
#include "cmd/regent/render/render.h"
#include "cmd/regent/ring/sql_nodes.h"
#include "lib/json.h"

enum client_code run_channel_show(const struct cli *cli)
{
    const struct style style = style_stdout();
    json_t *ring;
    enum client_code code = ask_read(cli, &(struct client_request){.op = CLIENT_CHANNEL_LIST}, &ring);
    json_t *channel = find_named(ring, "channels", cli->args[0]);
    if (channel != NULL && cli->json) print_json(channel);
    else if (channel != NULL) render_channel(&style, channel);
    if (code == CLIENT_OK && channel == NULL) {
        code = refuse(CLIENT_FAILED, "there is no channel \"%s\": regent channel list", cli->args[0]);
    }
    json_decref(ring);
    return code;
}

static enum client_code check(const struct cli *cli, const struct client_request *r, bool is_last)
{
    const struct style style = style_stdout();
    struct client_answer a;
    json_t *json = ask_dry_run(cli, END_AT_ONCE, r, &a);
    if (json != NULL && cli->json && (is_last || a.code != CLIENT_OK)) print_json(json);
    if (json != NULL && !cli->json) render_ring_findings(&style, json);
    if (json != NULL && !cli->json && a.code == CLIENT_OK) render_ring_steps(&style, json, cli->dry_run);
    (void)fflush(stdout);
    json_decref(json);
    return print_failure(&a);
}

enum client_code run_channel_change(const struct cli *cli)
{
    struct client_request r;
    enum client_code code = take_request(cli, &r);
    if (code == CLIENT_OK) code = check(cli, &r, cli->dry_run);
    return code == CLIENT_OK && !cli->dry_run ? ask_change(cli, &r) : code;
}

/* A first check says which SQL nodes lack it. If that fails, the second one reports why. */
static enum client_code create_indexes(const struct cli *cli, const struct client_request *r)
{
    struct client_answer a;
    json_t *json = ask_dry_run(cli, END_AT_ONCE, r, &a);
    enum client_code code = sql_nodes_create_indexes(cli, field_array(json, "findings"));
    json_decref(json);
    return code;
}

enum client_code run_channel_check(const struct cli *cli)
{
    struct client_request r;
    enum client_code code = take_request(cli, &r);
    if (code == CLIENT_OK && cli->create_index) code = create_indexes(cli, &r);
    if (code == CLIENT_OK) code = check(cli, &r, true);
    if (code == CLIENT_OK && !cli->json) puts("The check refuses nothing.");
    return code;
}
