/* The process of a hook or a device: process.h. */
#include "manager/hooks/process.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/text.h"
#include "lib/log.h"
#include "lib/yaml/schema.h"

enum { INHERITED_MAX = 12, INHERITED_SIZE = 4096 };
enum { VARIABLES_MAX = 41 + INHERITED_MAX, VARIABLES_SIZE = 16384 + INHERITED_MAX * INHERITED_SIZE };

struct words {
    char text[CONFIG_RUN_SIZE];
    const char *all[CONFIG_RUN_WORDS_MAX + 1];
};

struct variables {
    char text[VARIABLES_SIZE];
    size_t used;
    const char *all[VARIABLES_MAX + 1];
    unsigned n;
};

static void split(const char *run, struct words *w)
{
    char *rest = NULL;
    *w = (struct words){0};
    (void)TEXT_COPY(w->text, run);
    for (unsigned i = 0; i < CONFIG_RUN_WORDS_MAX; i++) w->all[i] = strtok_r(i == 0 ? w->text : NULL, " ", &rest);
}

int process_check(const struct config_hook *hook, struct err *e)
{
    struct words w;
    split(hook->run, &w);
    return subprocess_check(w.text, false, e) == 0 ? 0 : err_wrap(e, e->code, "hook %s", hook->name);
}

/* --- starting --- */

static void add_variable(struct variables *v, const char *prefix, const char *key, const char *value)
{
    struct text t = text_on(v->text + v->used, sizeof v->text - v->used);
    text_addf(&t, "%s%s=%s", prefix, key, value);
    MUST(!t.cut && v->n < VARIABLES_MAX && t.len + 1 < t.size); /* Each text of a message has its limit. */
    for (char *p = t.base; prefix[0] != '\0' && *p != '='; p++) *p = (char)toupper((unsigned char)*p);
    v->all[v->n++] = t.base;
    v->used += t.len + 1;
}

/* Of the manager's own variables only a few are passed on: with NOTIFY_SOCKET a hook could speak for it. */
static void fill_variables(struct variables *v, json_t *message)
{
    static const char *const kept[INHERITED_MAX] = {"PATH", "HOME", "LANG", "TZ",
                                                    "https_proxy", "http_proxy", "all_proxy", "no_proxy",
                                                    "HTTPS_PROXY", "HTTP_PROXY", "ALL_PROXY", "NO_PROXY"};
    const char *key;
    json_t *value;
    for (unsigned i = 0; i < ARRAY_LEN(kept); i++) {
        const char *own = getenv(kept[i]);
        if (own == NULL) continue;
        if (strlen(own) < INHERITED_SIZE) add_variable(v, "", kept[i], own);
        else log_limited(LOG_LEVEL_WARN, "hook.variable", "text=\"%s is longer than %d bytes, so hooks and devices do "
                         "not get it: shorten it\"", kept[i], INHERITED_SIZE - 1);
    }
    json_object_foreach(message, key, value)
    {
        char *text = json_is_string(value) || json_is_null(value) ? NULL : json_dumps(value, JSON_ENCODE_ANY);
        add_variable(v, "REGENT_", key, text != NULL ? text : json_is_string(value) ? json_string_value(value) : "");
        free(text);
    }
}

static void keep_last_lines(void *arg, const char *buffer, size_t n)
{
    struct process *p = arg;
    size_t len = strlen(p->line);
    for (size_t i = 0; i < n; i++) {
        bool is_end = buffer[i] == '\n' || buffer[i] == '\r';
        if (p->is_line_over && !is_end) {
            memcpy(p->line_before, p->line, len);
            p->line_before[len] = '\0';
            len = 0;
        }
        p->is_line_over = is_end;
        if (!is_end && len < sizeof p->line - 1) p->line[len++] = (unsigned char)buffer[i] < ' ' ? ' ' : buffer[i];
    }
    p->line[len] = '\0';
}

/* 'message' goes into its environment, and may be NULL. */
static void start(struct process *p, const struct words *words, const char *input, json_t *message, int pid_socket)
{
    struct variables variables = {0};
    char *line = NULL;
    int rv = ENOMEM;
    fill_variables(&variables, message);
    if (input != NULL && asprintf(&line, "%s\n", input) > 0) {
        const struct subprocess_options options = {
            .argv = words->all, .environment = variables.all, .input = line, .on_output = keep_last_lines, .arg = p,
            .limit_ms = p->timeout_ms > 0 ? p->timeout_ms : 1, .closes_other_fds = true, .has_own_group = true,
            .pid_socket = pid_socket};
        rv = -subprocess_start(&p->child, &options, NULL);
        explicit_bzero(line, strlen(line));
        free(line);
    }
    if (rv == 0) return;
    bool is_script = rv == ENOEXEC || (rv == ENOENT && access(words->text, F_OK) == 0);
    TEXT_FORMAT(p->result, "cannot execute %s: %s", words->text, is_script ? SUBPROCESS_NO_SCRIPT : strerror(rv));
    p->status_len = strlen(p->result);
}

void process_start(struct process *p, const struct config_hook *hook, json_t *message, int pid_socket)
{
    struct words words;
    char *input = json_dumps(message, JSON_COMPACT);
    *p = (struct process){.child.exit_code = SUBPROCESS_NO_EXIT, .timeout_ms = hook->timeout_ms};
    split(hook->run, &words);
    start(p, &words, input, message, pid_socket);
    free(input);
}

void process_start_plain(struct process *p, const char *program, const char *input, uint32_t timeout_ms, int pid_socket)
{
    struct words words = {.all = {words.text}};
    *p = (struct process){.child.exit_code = SUBPROCESS_NO_EXIT, .timeout_ms = timeout_ms};
    (void)TEXT_COPY(words.text, program);
    start(p, &words, input, NULL, pid_socket);
}

/* --- ending --- */

bool process_poll(struct process *p)
{
    char limit[16];
    if (p->child.pid == 0) return true;
    if (!subprocess_poll(&p->child)) return false;
    struct text result = TEXT_ON(p->result);
    schema_print_duration(p->timeout_ms, limit);
    if (p->child.exit_code != SUBPROCESS_NO_EXIT) text_addf(&result, "exit code %d", p->child.exit_code);
    else if (p->child.is_late) text_addf(&result, "killed after its timeout of %s", limit);
    else text_addf(&result, "ended by signal %d", p->child.signal);
    p->status_len = result.len;
    if (p->line[0] != '\0') text_addf(&result, ": %s", p->line);
    return true;
}
