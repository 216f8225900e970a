/* See question.h. Failure modes: the leader would refuse the command: nothing is asked. It is of a release that lacks
 * this dry run: --dry-run fails, and the question comes without the leader's steps. */
#include "cmd/regent/question.h"

#include <string.h>
#include <unistd.h>

#include "cmd/regent/render/render.h"

/* A script that is started at a terminal has that terminal too, but there its shell leads the process group. */
static bool is_typed_at_prompt(void)
{
    return tcgetpgrp(STDIN_FILENO) == getpid();
}

/* Returns the leader's dry run, to be released; NULL: it has given none. '*a' holds no memory. */
static json_t *ask_leader(struct asker *k, const struct client_request *request, struct client_answer *a)
{
    struct client_request r = *request;
    r.dry_run = true;
    if (r.op == CLIENT_SERVER_REJOIN || r.op == CLIENT_SERVER_REBUILD) (void)ask_between_plans(k, &r, a);
    else (void)ask_after_reading(k, &r, a);
    json_t *json = a->json != NULL ? answer_json(a) : NULL;
    client_answer_fini(a);
    return json;
}

static json_t *make_empty_dry_run(void)
{
    return json_pack("{s:b, s:s, s:[]}", "dry_run", 1, "result", fsm_code_name(FSM_OK), "steps");
}

static void add_steps(json_t *dry_run, const char *lines)
{
    for (const char *end; lines != NULL && (end = strchr(lines, '\n')) != NULL; lines = end + 1) {
        (void)json_array_append_new(json_object_get(dry_run, "steps"), json_stringn(lines, (size_t)(end - lines)));
    }
}

static void print_steps(FILE *out, json_t *dry_run)
{
    json_t *step;
    size_t i;
    json_array_foreach(json_object_get(dry_run, "steps"), i, step)
    {
        fputs("  ", out);
        put_safe(out, json_is_string(step) ? json_string_value(step) : "");
        fputc('\n', out);
    }
}

static enum client_code show(const struct cli *cli, const struct question *q)
{
    struct asker k;
    struct client_answer a = {.code = CLIENT_OK};
    if (!start_asker(cli, &k)) return CLIENT_USAGE;
    json_t *dry_run = q->request != NULL ? ask_leader(&k, q->request, &a) : make_empty_dry_run();
    asker_fini(&k);
    if (dry_run == NULL && a.code == CLIENT_FAILED && !cli->dry_run) {
        fputs("regent: the leader gives no dry run of this command, so its steps and refusals are not shown\n", stderr);
        dry_run = make_empty_dry_run();
        a.code = CLIENT_OK;
    }
    if (a.code == CLIENT_OK) add_steps(dry_run, q->more_steps);
    if (!cli->dry_run) print_steps(stderr, dry_run);
    else if (!cli->json) print_steps(stdout, dry_run);
    else if (dry_run != NULL) print_json(dry_run);
    json_decref(dry_run);
    return print_failure(&a);
}

enum client_code show_dry_run(const struct cli *cli, struct client_request *r)
{
    return show(cli, &(struct question){.request = r});
}

enum client_code question_ask(const struct cli *cli, const struct question *q)
{
    char answer[16];
    if (cli->dry_run) return show(cli, q);
    if (cli->yes || !is_typed_at_prompt()) return CLIENT_MORE;
    enum client_code code = show(cli, q);
    if (code != CLIENT_OK) return code;
    fprintf(stderr, "%s %s now? [y/N] ", q->verb, q->name);
    if (fgets(answer, sizeof answer, stdin) != NULL && (answer[0] == 'y' || answer[0] == 'Y')) return CLIENT_MORE;
    fputs("regent: nothing was done\n", stderr);
    return CLIENT_FAILED;
}
