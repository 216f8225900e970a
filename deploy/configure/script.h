/* The scripts that work on hosts over SSH. Their code is in deploy/script/; before it stand variables that say which
 * hosts, and what for. */
#ifndef REGENT_DEPLOY_CONFIGURE_SCRIPT_H
#define REGENT_DEPLOY_CONFIGURE_SCRIPT_H

#include <stdio.h>

/* Each is the text of the file with that name. */
extern const char head_sh[], deploy_sh[], add_host_sh[], ssh_sh[], upgrade_sh[];

/* Each prints an assignment in which the values stay text. */
void script_print_variable(FILE *out, const char *name, const char *value);
void script_print_list(FILE *out, const char *name, const char *const *values, unsigned values_n);

/* After the variables. 'steps': deploy_sh or add_host_sh. */
void script_print_code(FILE *out, const char *steps);

#endif
