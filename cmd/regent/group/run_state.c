/* `regent state export` and `import`: the declared state, for backups: clusters as their files declare them, and the
 * list of managers. The history, plans and proofs are not included: after an import each cluster is examined and
 * enrolled again. Failure modes: a file that is no export changes nothing; the result of each cluster is reported, and
 * one that cannot be declared does not stop the others (exit code of the worst). */
#include <stdlib.h>

#include "cmd/regent/cluster/declaration.h"
#include "cmd/regent/render/render.h"
#include "cmd/regent/run.h"
#include "lib/text_file.h"

enum { STATE_FORMAT = 1, EXPORT_SIZE_MAX = 16 << 20 };

enum client_code run_state_export(const struct cli *cli)
{
    struct client_answer a;
    struct asker k;
    json_t *cluster;
    size_t i;

    if (!start_asker(cli, &k)) return CLIENT_USAGE;
    json_t *status = ask_about(&k, CLIENT_STATUS, "", &a), *clusters = json_array();
    json_array_foreach(json_object_get(status, "clusters"), i, cluster) {
        json_t *declaration = ask_about(&k, CLIENT_CLUSTER_SHOW, field(cluster, "name"), &a);
        if (declaration == NULL) break;
        MUST(json_array_append_new(clusters, declaration) == 0);
    }
    json_t *group = a.code == CLIENT_OK ? ask_about(&k, CLIENT_MEMBER_LIST, "", &a) : NULL;
    asker_fini(&k);
    if (group != NULL) {
        json_t *out = json_pack("{s:i, s:o, s:O}", "regent_state", STATE_FORMAT, "group", group, "clusters", clusters);
        MUST(out != NULL);
        print_json(out);
        json_decref(out);
    }
    json_decref(status);
    json_decref(clusters);
    return print_failure(&a);
}

/* ---- import ---- */

/* Reads everything before the first request. Returns how many there are, or -1 after reporting an error. */
static int read_export(const char *path, struct fsm_cluster_spec *specs)
{
    json_error_t error;
    struct err e = {0};
    char *text;
    size_t size;
    if (text_file_read(path, EXPORT_SIZE_MAX, &text, &size, &e) != 0) {
        complain("%s", e.text);
        return -1;
    }
    json_t *root = json_loads(text, JSON_REJECT_DUPLICATES, &error);
    free(text);
    const json_t *clusters = json_object_get(root, "clusters");
    size_t n = json_array_size(clusters);
    bool good = json_integer_value(json_object_get(root, "regent_state")) == STATE_FORMAT && json_is_array(clusters) &&
                n <= FSM_CLUSTERS_MAX;
    if (root == NULL) complain("%s:%d: %s", path, error.line, error.text);
    else if (!good) complain("%s is no `regent state export` of this version", path);
    for (size_t i = 0; i < n && good; i++) {
        good = declaration_read(json_array_get(clusters, i), &specs[i]);
        if (!good) complain("%s: cluster %zu is no declaration: nothing was changed", path, i + 1);
    }
    json_decref(root);
    return good ? (int)n : -1;
}

enum client_code run_state_import(const struct cli *cli)
{
    struct fsm_cluster_spec *specs = calloc(FSM_CLUSTERS_MAX, sizeof *specs);
    enum client_code worst = CLIENT_OK;
    MUST(specs != NULL);
    int n = read_export(cli->args[0], specs);
    for (int i = 0; i < n; i++) {
        struct client_request r = {.op = CLIENT_CLUSTER_SET, .create = true};
        r.spec = specs[i];
        enum client_code code = ask_change(cli, &r);
        if (code > worst) worst = code;
        if (code == CLIENT_NO_LEADER || code == CLIENT_UNKNOWN) break;
    }
    free(specs);
    return n < 0 ? CLIENT_FAILED : worst;
}
