/* The options of regentd: its --help and its manual page are made from this table. */
#ifndef REGENT_CMD_REGENTD_OPTIONS_H
#define REGENT_CMD_REGENTD_OPTIONS_H

#include <getopt.h>
#include <stdio.h>

/* X(long name, takes a value, value's name, help) */
#define OPTIONS(X)                                                                                                    \
    X(config, required_argument, "FILE", "run the manager of this configuration in the foreground")                   \
    X(check, required_argument, "FILE", "check a configuration file and exit")                                        \
    X(test-devices, no_argument, "", "with --config: ask each fence device for its status, and exit")                 \
    X(print-config, no_argument, "", "with --config: print it in normal form, with defaults, and exit")               \
    X(bootstrap, no_argument, "", "with --config: initialise the empty data directory of this first member and exit") \
    X(join, required_argument, "ADDR", "with --config: join the group of the managers at ADDR[,ADDR...], then run")   \
    X(token-file, required_argument, "FILE", "with --join: the token that `regent token create` printed")             \
    X(standby, no_argument, "", "with --join: get the log, but stay without a vote")                                  \
    X(version, no_argument, "", "print the version and exit")                                                         \
    X(man, no_argument, "", "print the manual page (roff) and exit")                                                  \
    X(help, no_argument, "", "print this help and exit")

/* For people at a terminal. */
void print_help(FILE *out);
/* For man: roff. */
void print_man(FILE *out);

#endif
