/* The scripts: script.h. */
#include "deploy/configure/script.h"

/* X(name, file in deploy/script) */
#define PARTS(X)                                                                                                      \
    X(script_remote, "remote.sh")                                                                                     \
    X(script_steps, "steps.sh")                                                                                       \
    X(script_host, "host.sh")                                                                                         \
    X(script_host_check, "host_check.sh")                                                                             \
    X(script_host_install, "host_install.sh")                                                                         \
    X(script_host_server, "host_server.sh")                                                                           \
    X(script_host_regent, "host_regent.sh")                                                                           \
    X(script_deploy, "deploy.sh")                                                                                     \
    X(script_add_host, "add_host.sh")

#define X(name, file)                                                                                                 \
    __asm__(".pushsection .rodata\n" #name ": .incbin \"deploy/script/" file "\"\n.byte 0\n.popsection");             \
    __attribute__((visibility("hidden"))) extern const char name[];
PARTS(X)
#undef X

static void print_quoted(FILE *out, const char *value)
{
    fputc('\'', out);
    for (; *value != '\0'; value++) {
        if (*value == '\'') fputs("'\\''", out);
        else fputc(*value, out);
    }
    fputc('\'', out);
}

void script_print_variable(FILE *out, const char *name, const char *value)
{
    fprintf(out, "%s=", name);
    print_quoted(out, value);
    fputc('\n', out);
}

void script_print_list(FILE *out, const char *name, const char *const *values, unsigned values_n)
{
    fprintf(out, "%s=(", name);
    for (unsigned i = 0; i < values_n; i++) {
        if (i > 0) fputc(' ', out);
        print_quoted(out, values[i]);
    }
    fputs(")\n", out);
}

void script_print_code(FILE *out, enum script script)
{
    fprintf(out, "\n%s\n%s\n%s\n%s\n%s\n%s\n%s\n%s", script_remote, script_steps, script_host, script_host_check,
            script_host_install, script_host_server, script_host_regent,
            script == SCRIPT_DEPLOY ? script_deploy : script_add_host);
    /* On a host the script is the input of bash. One that was cut off on its way does nothing. */
    fputs("\n{ main \"$@\"; exit; }\n", out);
}
