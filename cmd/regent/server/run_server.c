/* regent server enrol, remove, rename, move and trust.
 *
 * An operator has often changed the server a moment before. So a request states its age, and is repeated until the
 * leader has a younger reading, and no plan is in the way. remove then waits until the server is deleted; if that takes
 * too long it ends with exit code 4, and the removal continues. */
#include <unistd.h>

#include "cmd/regent/question.h"
#include "cmd/regent/render/render.h"
#include "cmd/regent/run.h"
#include "lib/base/text.h"
#include "lib/clock.h"

enum { PATIENCE_MS = 30000, POLL_US = 100000 };

static bool is_busy(const struct client_answer *a)
{
    json_t *json = a->json != NULL ? json_loads(a->json, 0, NULL) : NULL;
    bool busy = json != NULL && text_equal(field(json, "result"), fsm_code_name(FSM_BUSY));
    json_decref(json);
    return busy;
}

enum client_code ask_after_reading(struct asker *k, struct client_request *r, struct client_answer *a)
{
    struct mono began = clock_mono();
    for (;;) {
        r->number = (uint64_t)mono_since_ms(clock_mono(), began) + 1;
        (void)asker_ask(k, r, false, a);
        if (!is_busy(a) || r->number > PATIENCE_MS) return a->code;
        client_answer_fini(a);
        (void)usleep(POLL_US);
    }
}

static enum client_code ask_patiently(const struct cli *cli, struct asker *k, struct client_request *r)
{
    struct client_answer a;
    (void)ask_after_reading(k, r, &a);
    json_t *json = cli->json && a.json != NULL ? answer_json(&a) : NULL;
    if (json != NULL) print_json(json);
    json_decref(json);
    if (a.code == CLIENT_OK && !cli->json) printf("%s\n", a.text);
    (void)fflush(stdout);
    enum client_code code = print_failure(&a);
    client_answer_fini(&a);
    return code;
}

/* True when the leader's status no longer lists the server. Otherwise 'why' gets the reason. */
static bool is_removed(struct asker *k, const struct client_request *r, struct text why)
{
    struct client_request status = {.op = CLIENT_STATUS};
    struct client_answer a;
    size_t i;
    (void)TEXT_COPY(status.cluster, r->cluster);
    json_t *server, *json = asker_ask(k, &status, false, &a) == CLIENT_OK ? answer_json(&a) : NULL;
    json_t *servers = json_object_get(json_array_get(json_object_get(json, "clusters"), 0), "servers");
    bool is_listed = servers == NULL;
    text_add(&why, a.text);
    json_array_foreach(servers, i, server)
    {
        if (!text_equal(field(server, "name"), r->server)) continue;
        is_listed = true;
        text_add(&why, field(server, "reason"));
    }
    json_decref(json);
    client_answer_fini(&a);
    return !is_listed;
}

static enum client_code await_removal(const struct cli *cli, struct asker *k, const struct client_request *r)
{
    char why[1024];
    struct mono began = clock_mono();
    while (!is_removed(k, r, TEXT_ON(why))) {
        if (mono_since_ms(clock_mono(), began) > PATIENCE_MS) {
            fprintf(stderr, "regent: %s is not removed yet, so do not stop it; see `regent status`: %s\n", r->server,
                    why);
            return CLIENT_UNKNOWN;
        }
        (void)usleep(POLL_US);
    }
    if (cli->json) return CLIENT_OK;
    printf("%s is removed. %s\n", r->server,
           cli->gone ? "It must never run again as it is: it could acknowledge or accept writes unnoticed."
                     : "It may be stopped now; Regent does not end its replication.");
    return CLIENT_OK;
}

static enum client_code run(const struct cli *cli, struct client_request *r)
{
    struct asker k;
    if (!take_name(r->cluster, cli->args[0]) || !take_name(r->server, cli->args[1])) return CLIENT_USAGE;
    if (cli->args_n > 2 && !TEXT_COPY(r->text, cli->args[2])) {
        fprintf(stderr, "regent: \"%.40s...\" is too long\n", cli->args[2]);
        return CLIENT_USAGE;
    }
    const struct question removal = {.request = r, .verb = "Remove", .name = r->server};
    enum client_code code = r->act == SERVER_ACT_LEAVE ? question_ask(cli, &removal) : CLIENT_MORE;
    if (code != CLIENT_MORE) return code;
    if (!start_asker(cli, &k)) return CLIENT_USAGE;
    code = ask_patiently(cli, &k, r);
    if (code == CLIENT_OK && r->act == SERVER_ACT_LEAVE) code = await_removal(cli, &k, r);
    asker_fini(&k);
    return code;
}

enum client_code run_server_trust(const struct cli *cli)
{
    return run(cli, &(struct client_request){.op = CLIENT_SERVER_TRUST});
}

enum client_code run_server_enrol(const struct cli *cli)
{
    return run(cli, &(struct client_request){.op = CLIENT_SERVER_CHANGE, .act = SERVER_ACT_ENROL});
}

enum client_code run_server_rename(const struct cli *cli)
{
    return run(cli, &(struct client_request){.op = CLIENT_SERVER_CHANGE, .act = SERVER_ACT_RENAME});
}

enum client_code run_server_move(const struct cli *cli)
{
    return run(cli, &(struct client_request){.op = CLIENT_SERVER_CHANGE, .act = SERVER_ACT_MOVE});
}

enum client_code run_server_remove(const struct cli *cli)
{
    struct client_request r = {.op = CLIENT_SERVER_CHANGE, .act = SERVER_ACT_LEAVE, .leaving = FSM_LEAVE_ASKED};
    if (cli->gone) r.leaving |= FSM_LEAVE_GONE;
    if (cli->anyway) r.leaving |= FSM_LEAVE_ANYWAY;
    return run(cli, &r);
}
