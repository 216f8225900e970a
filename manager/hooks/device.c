/* The program of a device: device.h. */
#include "manager/hooks/device.h"

#include <errno.h>
#include <string.h>

#include "lib/base/text.h"

enum { HIDDEN_MIN = 4 }; /* Shorter values, such as the 1 of lanplus=1, are in many a message by chance. */

struct option_line {
    const char *key, *value;
    size_t key_len, value_len;
};

/* Reads the option at '*at', and moves on. False at the end. */
static bool next_option(const char **at, struct option_line *o)
{
    if (**at == '\0') return false;
    o->key = *at;
    o->key_len = strcspn(o->key, "=");
    o->value = o->key + o->key_len + 1;
    o->value_len = strcspn(o->value, "\n");
    *at = o->value + o->value_len + 1;
    if (o->value_len >= 2 && o->value[0] == '"' && o->value[o->value_len - 1] == '"') { /* The programs drop them. */
        o->value++;
        o->value_len -= 2;
    }
    return true;
}

static bool is_to_hide(const struct option_line *o)
{
    return o->value_len >= HIDDEN_MIN || (o->value_len > 0 && memmem(o->key, o->key_len, "pass", 4) != NULL);
}

/* The option with the longest value that 's' begins with. A line that was cut may end in the middle of one. */
static struct option_line find_value(const char *options, const char *s, bool is_cut)
{
    struct option_line o, found = {0};
    size_t left = strlen(s);
    while (next_option(&options, &o)) {
        if (!is_to_hide(&o)) continue;
        if (is_cut && o.value_len > left) o.value_len = left;
        if (o.value_len > found.value_len && strncmp(s, o.value, o.value_len) == 0) found = o;
    }
    return found;
}

/* Programs repeat their options in errors, and which of them are secret only they know. */
static void add_without_values(struct text *t, const struct device_run *run, const char *line)
{
    bool is_cut = strlen(line) == sizeof run->process.line - 1;
    while (*line != '\0') {
        struct option_line o = find_value(run->device.options, line, is_cut);
        if (o.value_len > 0) text_addf(t, "<%.*s>", (int)o.key_len, o.key);
        else text_addf(t, "%c", *line == '"' ? '\'' : *line);
        line += o.value_len > 0 ? o.value_len : 1;
    }
}

static void take_end(struct device_run *run)
{
    struct process *p = &run->process;
    struct text result = TEXT_ON(run->result);
    guard_stop(&run->guard);
    run->says_off = p->child.exit_code == DEVICE_EXIT_OFF && text_equal(p->line, "Status: OFF");
    text_add_bytes(&result, p->result, p->status_len); /* Its line may have a password. */
    bool is_hint = strstr(p->line, "Please use '-h'") != NULL; /* It follows the error. */
    const char *line = is_hint ? p->line_before : p->line;
    if (line[0] != '\0' && run->device.program[0] != '\0') {
        text_add(&result, ": ");
        add_without_values(&result, run, line);
    }
    explicit_bzero(p->line, sizeof p->line);
    explicit_bzero(p->line_before, sizeof p->line_before);
    explicit_bzero(p->result, sizeof p->result);
}

void device_start(struct device_run *run, enum device_action action, uint32_t limit_ms)
{
    char buffer[sizeof run->device.options + 16];
    struct text input = TEXT_ON(buffer), result = TEXT_ON(run->result);
    MUST(run->process.child.pid == 0);
    run->says_off = false;
    run->process.child.exit_code = SUBPROCESS_NO_EXIT;
    if (action == DEVICE_OFF && !guard_start(&run->guard)) {
        text_addf(&result, "cannot start a process: %s", strerror(errno));
        return;
    }
    /* Without an action the programs reboot. */
    text_addf(&input, "%saction=%s", run->device.options, action == DEVICE_OFF ? "off" : "status");
    process_start_plain(&run->process, run->device.program, buffer, limit_ms, run->guard.socket);
    explicit_bzero(buffer, sizeof buffer);
    if (run->process.child.pid != 0) return;
    guard_stop(&run->guard);
    text_add(&result, run->process.result);
}

bool device_poll(struct device_run *run)
{
    if (run->process.child.pid == 0) return true;
    guard_renew(&run->guard, run->process.child.pid);
    if (!process_poll(&run->process)) return false;
    take_end(run);
    return true;
}

void device_forget(struct device_run *run)
{
    subprocess_kill(&run->process.child);
    guard_stop(&run->guard);
    explicit_bzero(&run->device, sizeof run->device);
}
