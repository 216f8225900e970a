/* regentd --test-devices */
#ifndef REGENT_CMD_REGENTD_TEST_DEVICES_H
#define REGENT_CMD_REGENTD_TEST_DEVICES_H

#include "config/config.h"

/* Asks each device of this manager for its status, and prints a line for each. Returns the exit code: 0 when all say
 * on. */
int test_devices(const struct config *config);

#endif
