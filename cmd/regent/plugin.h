/* regent status --check: a plugin for Nagios, Icinga and their like. */
#ifndef REGENT_CMD_PLUGIN_H
#define REGENT_CMD_PLUGIN_H

#include "cmd/regent/commands.h"

/* Prints one line, and returns the exit code of a plugin. 'parsed' is what parse_line() has returned. */
int plugin_run(const struct cli *cli, enum client_code parsed);

#endif
