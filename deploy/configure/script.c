/* The scripts: script.h. */
#include "deploy/configure/script.h"

/* An empty line stands before each file but the first of a script. */
const char head_sh[] = {
#embed "../script/head.sh" suffix(,)
    0};
const char ssh_sh[] = {
#embed "../script/ssh.sh" prefix('\n',) suffix(,)
    0};
static const char shared_sh[] = {
#embed "../script/remote.sh" prefix('\n',) suffix(,)
#embed "../script/steps.sh" prefix('\n',) suffix(,)
#embed "../script/packages.sh" prefix('\n',) suffix(,)
#embed "../script/host.sh" prefix('\n',) suffix(,)
#embed "../script/host_check.sh" prefix('\n',) suffix(,)
#embed "../script/host_install.sh" prefix('\n',) suffix(,)
#embed "../script/host_server.sh" prefix('\n',) suffix(,)
#embed "../script/host_regent.sh" prefix('\n',) suffix(,)
    0};
const char deploy_sh[] = {
#embed "../script/enrolment.sh" prefix('\n',) suffix(,)
#embed "../script/profile.sh" prefix('\n',) suffix(,)
#embed "../script/added_hosts.sh" prefix('\n',) suffix(,)
#embed "../script/deploy.sh" prefix('\n',) suffix(,)
    0};
const char add_host_sh[] = {
#embed "../script/add_host.sh" prefix('\n',) suffix(,)
    0};
static const char tail_sh[] = {
#embed "../script/tail.sh" prefix('\n',) suffix(,)
    0};
const char upgrade_sh[] = {
#embed "../script/packages.sh" prefix('\n',) suffix(,)
#embed "../script/upgrade.sh" prefix('\n',) suffix(,)
    0};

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
