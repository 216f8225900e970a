/* See outcome.h. */
#include "cmd/regent/outcome.h"

#include <stdlib.h>

#include "lib/json.h"
#include "manager/ops/report.h"

static struct {
    enum client_refusal refusal;
    char text[8192]; /* A path, and what is wrong with it. */
} cause;

static struct {
    FILE *real_stdout; /* NULL: nothing is held. */
    char *text;
    size_t size;
} held;

void complain_with(const char *format, va_list args)
{
    cause.refusal = REFUSAL_none;
    (void)vsnprintf(cause.text, sizeof cause.text, format, args);
    fprintf(stderr, "regent: %s\n", cause.text);
}

void complain(const char *format, ...)
{
    va_list args;
    va_start(args, format);
    complain_with(format, args);
    va_end(args);
}

enum client_code refuse(enum client_code code, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    complain_with(format, args);
    va_end(args);
    return code;
}

void outcome_keep(enum client_refusal refusal, const char *text)
{
    cause.refusal = refusal;
    (void)TEXT_COPY(cause.text, text);
}

const char *outcome_cause(void)
{
    return cause.text;
}

void outcome_hold_output(void)
{
    held.real_stdout = stdout;
    stdout = open_memstream(&held.text, &held.size); /* The GNU C library documents stdout as a variable. */
    MUST(stdout != NULL);
}

/* What the leader has said in the object stays. */
static void add_cause(json_t *object, enum client_code code)
{
    enum client_refusal refusal = client_refusal_of(&(struct client_answer){.code = code, .refusal = cause.refusal});
    const char *name = code == CLIENT_USAGE && cause.refusal == REFUSAL_none ? "usage" : client_refusal_name(refusal);
    const char *text = cause.text[0] != '\0' ? cause.text : "the command has failed; its output says why";
    if (text_at(object, "code")[0] == '\0') set_at(object, "code", json_string(name));
    if (text_at(object, "error")[0] == '\0') set_at(object, "error", report_string(text));
}

static void print_failed(enum client_code code, const char *output)
{
    json_t *printed = json_loads(output, 0, NULL);
    bool is_object = json_is_object(printed);
    json_t *object = is_object ? json_incref(printed) : json_object();
    if (!is_object) fputs(output, stderr);
    add_cause(object, code);
    (void)json_dumpf(object, stdout, is_object ? JSON_INDENT(2) : 0);
    putchar('\n');
    json_decref(object);
    json_decref(printed);
}

void outcome_print_json(enum client_code code)
{
    if (held.real_stdout != NULL) {
        MUST(fclose(stdout) == 0);
        stdout = held.real_stdout;
    }
    const char *output = held.text != NULL ? held.text : "";
    if (code == CLIENT_OK) fputs(output, stdout);
    else print_failed(code, output);
    free(held.text);
}
