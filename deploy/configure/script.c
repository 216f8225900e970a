/* The scripts: script.h. */
#include "deploy/configure/script.h"

#define TEXT_OF(name) ".incbin \"deploy/script/" #name ".sh\"\n"
#define PART(name) ".ascii \"\\n\"\n" TEXT_OF(name)
#define EMBED(name, parts) __asm__(".pushsection .rodata\n.globl " #name "\n" #name ": " parts ".byte 0\n.popsection")

extern const char shared_sh[], tail_sh[];

EMBED(head_sh, TEXT_OF(head));
EMBED(ssh_sh, PART(ssh));
EMBED(shared_sh, PART(remote) PART(steps) PART(packages) PART(host) PART(host_check) PART(host_install)
                     PART(host_server) PART(host_regent));
EMBED(deploy_sh, PART(enrolment) PART(profile) PART(added_hosts) PART(deploy));
EMBED(add_host_sh, PART(add_host));
EMBED(tail_sh, PART(tail));
EMBED(upgrade_sh, PART(packages) PART(upgrade));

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

void script_print_code(FILE *out, const char *steps)
{
    fprintf(out, "%s%s%s%s", ssh_sh, shared_sh, steps, tail_sh);
}
