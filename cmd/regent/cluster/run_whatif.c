/* `regent whatif`: asks about a file, a cluster, or all clusters page by page. */
#include <string.h>
#include <sys/stat.h>

#include "cmd/regent/render/render.h"
#include "cmd/regent/run.h"
#include "config/config.h"

/* A mistyped path must not be taken for a cluster, nor a directory for a file. */
static bool is_file(const char *argument)
{
    const char *ending = strrchr(argument, '.');
    struct stat status;
    if (ending != NULL && (text_equal(ending, ".yaml") || text_equal(ending, ".yml"))) return true;
    return strchr(argument, '/') != NULL || (stat(argument, &status) == 0 && S_ISREG(status.st_mode));
}

static enum client_code take_subject(const struct cli *cli, struct client_request *r)
{
    struct err e = {0};
    if (cli->args_n == 0 || !is_file(cli->args[0])) return take_request(cli, r);
    *r = (struct client_request){.op = CLIENT_WHATIF_FILE};
    return config_read_cluster(&r->spec, cli->args[0], &e) == 0 ? CLIENT_OK : refuse(CLIENT_FAILED, "%s", e.text);
}

static enum client_code ask_pages(const struct cli *cli, struct client_request *r, json_t *clusters)
{
    for (;;) {
        json_t *page;
        enum client_code code = ask_read(cli, r, &page);
        uint64_t next = (uint64_t)json_integer_value(json_object_get(page, "next"));
        MUST(json_array_extend(clusters, field_array(page, "clusters")) == 0);
        json_decref(page);
        if (code != CLIENT_OK || next <= r->number || next >= FSM_CLUSTERS_MAX) return code;
        r->number = next;
    }
}

enum client_code run_whatif(const struct cli *cli)
{
    const struct style s = style_stdout();
    struct client_request r;
    json_t *all = json_pack("{s:[], s:n}", "clusters", "next");
    enum client_code code = take_subject(cli, &r);
    if (code == CLIENT_OK) code = ask_pages(cli, &r, json_object_get(all, "clusters"));
    if (code == CLIENT_OK && cli->json) print_json(all);
    else if (code == CLIENT_OK) render_whatif(&s, all);
    json_decref(all);
    return code;
}
