/* How a command fails. Its cause goes to stderr, and is kept: with --json, main() then prints exactly one object with
 * "code" and "error", whichever command it was and wherever it failed. */
#ifndef REGENT_CMD_OUTCOME_H
#define REGENT_CMD_OUTCOME_H

#include <stdarg.h>

#include "proto/client.h"

/* Print the cause of a failure to stderr, as a line behind "regent: ", and keep it. refuse() returns 'code'. */
void complain(const char *format, ...) REGENT_PRINTF(1, 2);
void complain_with(const char *format, va_list args) REGENT_PRINTF(1, 0);
enum client_code refuse(enum client_code code, const char *format, ...) REGENT_PRINTF(2, 3);

/* Keeps a cause that is shown in another way. With REFUSAL_none, "code" follows from the exit code. */
void outcome_keep(enum client_refusal refusal, const char *text);
/* The last cause, or "". */
const char *outcome_cause(void);

/* Holds back what is printed to stdout from now on. */
void outcome_hold_output(void);
/* Prints what was held back. After a failure, an object gets "code" and "error"; anything else goes to stderr, and an
 * object of one line takes its place. */
void outcome_print_json(enum client_code code);

#endif
