/* The options of regentd: its --help and its manual page are made from this table. */
#ifndef REGENT_CMD_REGENTD_OPTIONS_H
#define REGENT_CMD_REGENTD_OPTIONS_H

#include <stdio.h>

/* X(long name, its field in struct arguments, value's name or "", help) */
#define OPTIONS(X)                                                                                                    \
    X(config, config, "FILE", "run the manager of this configuration in the foreground")                              \
    X(check, check, "FILE", "check a configuration file and exit")                                                    \
    X(test-devices, test_devices, "", "with --config: ask each fence device for its status, and exit")                \
    X(print-config, print, "", "with --config: print it in normal form, with defaults, and exit")                     \
    X(bootstrap, bootstrap, "", "with --config: initialise the empty data directory of this first manager and exit")  \
    X(join, join, "ADDR", "with --config: join the group of the managers at ADDR[,ADDR...], then run")                \
    X(token-file, token_file, "FILE", "with --join: the join token that `regent token create` printed")               \
    X(non-voter, standby, "", "with --join: get the log, but stay without a vote")                                    \
    X(standby, standby, "", "the older name of --non-voter")                                                          \
    X(version, version, "", "print the version and exit")                                                             \
    X(man, man, "", "print the manual page (roff) and exit")                                                          \
    X(help, help, "", "print this help and exit")

/* For people at a terminal. */
void print_help(FILE *out);
/* For man: roff. */
void print_man(FILE *out);

#endif
