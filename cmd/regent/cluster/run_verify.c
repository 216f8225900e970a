/* regent verify, and regent verification. The leader does the work, and continues when the command is interrupted. */
#include <unistd.h>

#include "cmd/regent/render/render.h"
#include "cmd/regent/run.h"
#include "lib/clock.h"

enum { POLL_US = 200000, PROGRESS_MS = 5000, NO_LEADER_MS = 30000 };

static void show(const struct cli *cli, json_t *answer)
{
    const struct style s = style_stdout();
    if (cli->json) print_json(answer);
    else render_verification(&s, answer);
}

static enum client_code code_of(const char *state)
{
    if (text_equal(state, "same") || text_equal(state, "repaired")) return CLIENT_OK;
    return text_equal(state, "incomplete") ? CLIENT_UNKNOWN : CLIENT_FAILED;
}

struct following {
    const struct cli *cli;
    struct asker asker;
    json_int_t id;
    struct mono shown_at, answered_at;
};

/* CLIENT_MORE while it runs. */
static enum client_code judge(struct following *f, json_t *answer)
{
    json_t *v = json_object_get(answer, "verification");
    if (json_integer_value(json_object_get(v, "id")) != f->id) {
        fputs("regent: the verification has ended, and another one has begun: `regent events` has its result\n",
              stderr);
        return CLIENT_UNKNOWN;
    }
    if (!text_equal(field(v, "state"), "running")) {
        show(f->cli, answer);
        return code_of(field(v, "state"));
    }
    if (f->cli->json || mono_since_ms(clock_mono(), f->shown_at) < PROGRESS_MS) return CLIENT_MORE;
    f->shown_at = clock_mono();
    fputs("regent: the verification ", stderr);
    put_safe(stderr, field(v, "text"));
    fputc('\n', stderr);
    return CLIENT_MORE;
}

static enum client_code look(struct following *f)
{
    struct client_answer a;
    json_t *answer = ask_about(&f->asker, CLIENT_VERIFY_SHOW, f->cli->args[0], &a);
    if (answer == NULL) {
        bool may_come = a.code == CLIENT_NO_LEADER || a.code == CLIENT_UNKNOWN;
        if (may_come && mono_since_ms(clock_mono(), f->answered_at) < NO_LEADER_MS) return CLIENT_MORE;
        return a.code == CLIENT_OK ? CLIENT_FAILED : print_failure(&a);
    }
    f->answered_at = clock_mono();
    enum client_code code = judge(f, answer);
    json_decref(answer);
    return code;
}

enum client_code run_verify(const struct cli *cli)
{
    struct client_request r = {.op = CLIENT_VERIFY, .repairs = cli->repair};
    struct following f = {.cli = cli};
    struct client_answer a;
    if (cli->table != NULL && (cli->table[0] == '\0' || !TEXT_COPY(r.text, cli->table))) {
        fprintf(stderr, "regent: --table wants DATABASE.TABLE, of at most %zu bytes\n", sizeof r.text - 1);
        return CLIENT_USAGE;
    }
    if (!take_name(r.cluster, cli->args[0]) || !start_asker(cli, &f.asker)) return CLIENT_USAGE;
    json_t *begun = asker_ask(&f.asker, &r, false, &a) == CLIENT_OK ? answer_json(&a) : NULL;
    enum client_code code = a.code == CLIENT_OK ? CLIENT_MORE : print_failure(&a);
    f.id = json_integer_value(json_object_get(begun, "token"));
    f.shown_at = f.answered_at = clock_mono();
    json_decref(begun);
    client_answer_fini(&a);
    while (code == CLIENT_MORE && (code = look(&f)) == CLIENT_MORE) (void)usleep(POLL_US);
    asker_fini(&f.asker);
    return code;
}

enum client_code run_verification_show(const struct cli *cli)
{
    char cluster[FSM_NAME_SIZE];
    struct client_answer a;
    struct asker k;
    if (!take_name(cluster, cli->args[0]) || !start_asker(cli, &k)) return CLIENT_USAGE;
    json_t *answer = ask_about(&k, CLIENT_VERIFY_SHOW, cluster, &a);
    asker_fini(&k);
    if (answer == NULL) return a.code == CLIENT_OK ? CLIENT_FAILED : print_failure(&a);
    show(cli, answer);
    json_decref(answer);
    return CLIENT_OK;
}

enum client_code run_verification_cancel(const struct cli *cli)
{
    struct client_request r = {.op = CLIENT_VERIFY_CANCEL};
    return take_name(r.cluster, cli->args[0]) ? ask_change(cli, &r) : CLIENT_USAGE;
}
