/* `regent cluster apply`: shows the managers' answer, with the differences that they did not carry out
 * (manager/ops/not_done.c). */
#include "cmd/regent/render/render.h"
#include "cmd/regent/run.h"

enum client_code apply_declaration(const struct cli *cli, struct client_request *r)
{
    struct asker k;
    struct client_answer a;
    if (cli->json) return ask_change(cli, r);
    if (!start_asker(cli, &k)) return CLIENT_USAGE;
    if (ask_between_plans(&k, r, &a) == CLIENT_OK) puts(a.text);
    asker_fini(&k);
    enum client_code code = print_failure(&a);
    json_t *json = a.json != NULL ? answer_json(&a) : NULL, *item;
    size_t i;
    json_array_foreach(json_object_get(json, "not_done"), i, item)
    {
        printf("not carried out: %s\n    %s\n", field(item, "difference"), field(item, "command"));
    }
    json_decref(json);
    client_answer_fini(&a);
    return code;
}
