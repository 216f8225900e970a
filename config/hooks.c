/* The list `hooks` of regentd.yaml. */
#include <string.h>

#include "config/config.h"
#include "config/types.h"

/* Characters that mean something to a shell are refused, so that no operator believes that one reads the line. */
static bool run_is_right(const char *s)
{
    unsigned words_n = 0;

    for (const char *p = s; *p != '\0'; p++) {
        if ((unsigned char)*p < 0x20 || strchr("|;<>$`\"'\\", *p) != NULL) return false;
        words_n += *p != ' ' && (p == s || p[-1] == ' ');
    }
    return s[0] == '/' && words_n <= CONFIG_RUN_WORDS_MAX && strstr(s, " &") == NULL;
}

static const char *const points[] = {"pre-failover", "post-failover", "pre-switchover", "post-switchover", "alarm"};
static const char *const vetoes[] = {"never", "automatic", "always"};

static const struct schema_type type_point = {.kind = SCHEMA_ENUM, .choices = points, .choices_n = ARRAY_LEN(points)};
static const struct schema_type type_veto = {.kind = SCHEMA_ENUM, .choices = vetoes, .choices_n = ARRAY_LEN(vetoes)};
static const struct schema_type type_run = {
    .kind = SCHEMA_TEXT,
    .expected = "the absolute path of a program and its arguments, at most 32 words and 511 bytes. No shell reads "
                "them: put quotes, variables and pipes into a script",
    .check = run_is_right};

#define ROW(key, type, member, ...) SCHEMA_KEY(config_hook, "", key, type, member, __VA_ARGS__)

static const struct schema_key hook_keys[] = {
    ROW("name", config_type_name, name, NULL, "Shown in events."),
    ROW("at", type_point, point, NULL, "When it runs."),
    ROW("run", type_run, run, NULL, "An absolute path and arguments; no shell."),
    ROW("timeout", DURATION(100, 600000), timeout_ms, "10s", "Then it is killed."),
    ROW("retry", DURATION(0, 86400000), retry_ms, "60m", "How long it is repeated after exit code 75."),
    ROW("veto", type_veto, veto, "never", "What exit code 1 of a `pre-` hook stops."),
    ROW("yields", config_type_bool, yields, "false", "A later move kills this `post-` hook, which then runs again."),
};

const struct schema_list config_hook_list = {
    .key = "hooks",
    .about = "[Programs](../operate/hooks.md) that the leader runs.",
    SCHEMA_ENTRIES(hook_keys, config, hooks, hooks_n),
    .optional = true,
    .may_be_empty = true,
};

const char *config_point_name(enum config_point point)
{
    MUST(point >= POINT_PRE_FAILOVER && point <= POINT_ALARM);
    return points[point - 1];
}

int config_check_hooks(const struct config *config, const struct yaml_file *file, struct err *e)
{
    for (unsigned i = 0; i < config->hooks_n; i++) {
        const struct config_hook *hook = &config->hooks[i];
        unsigned line = yaml_node_child(yaml_node_find(file->root, "hooks"), i)->line;

        if (hook->yields && hook->point != POINT_POST_FAILOVER && hook->point != POINT_POST_SWITCHOVER) {
            return yaml_file_error(e, file->path, line, "hook %s yields at %s, expected only at post-failover or "
                                   "post-switchover", hook->name, config_point_name(hook->point));
        }
        if (hook->veto == VETO_NEVER || hook->point == POINT_PRE_FAILOVER) continue;
        if (hook->point != POINT_PRE_SWITCHOVER) {
            return yaml_file_error(e, file->path, line, "hook %s has a veto at %s, expected only at pre-failover or "
                                   "pre-switchover", hook->name, config_point_name(hook->point));
        }
        if (hook->veto == VETO_AUTOMATIC) {
            return yaml_file_error(e, file->path, line, "hook %s has the veto \"automatic\", expected always or never: "
                                   "only an operator begins a switchover", hook->name);
        }
    }
    return config_check_unique(file, &config_hook_list, e);
}
