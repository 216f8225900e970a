/* Fuzz: shell commands with placeholders. No value that a shell could act on enters one, and nothing else changes. */
#include "config/foreign/placeholders.h"
#include "tests/fuzz/fuzz.h"

static bool run(const uint8_t *data, size_t size)
{
    static const struct placeholder list[] = {
        {"{a}", "A", "db1"}, {"{b}", "B", "x;y"}, {"{c}", "C", ""}, {"{d}", "D", NULL}, {0}};
    char filled[1024], *command = size > 0 ? strndup((const char *)data, size) : strdup("");
    struct text t = TEXT_ON(filled);

    MUST(command != NULL);
    bool is_whole = placeholders_fill(command, list, &t);
    MUST(strchr(command, ';') != NULL || strchr(filled, ';') == NULL);
    MUST(!is_whole || strchr(command, '{') != NULL || text_equal(command, filled));
    free(command);
    return is_whole;
}

static void seed(void)
{
    fuzz_put_text("echo {a} '{b}' \"{b} $(echo '{b}' `echo {b}`)\" $'\\'{b}' ${a} {c} {d} # it's {b}");
    fuzz_put_text("(cat <<<{b}) && cat <<END\nit's {b}\nEND\\");
}

FUZZ_TARGET(placeholders, run, seed)
