/* The scripts that work on hosts over SSH. Their code is in deploy/script/; before it stand variables that say which
 * hosts, and what for. */
#ifndef REGENT_DEPLOY_CONFIGURE_SCRIPT_H
#define REGENT_DEPLOY_CONFIGURE_SCRIPT_H

#include <stdio.h>

enum script { SCRIPT_DEPLOY, SCRIPT_ADD_HOST };

/* Each prints an assignment in which the values stay text. */
void script_print_variable(FILE *out, const char *name, const char *value);
void script_print_list(FILE *out, const char *name, const char *const *values, unsigned values_n);

/* After the variables. */
void script_print_code(FILE *out, enum script script);

#endif
