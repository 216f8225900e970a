/* Checks the devices, which only a failover needs: every manager asks each for its status, which changes nothing.
 *
 * Happy path: at once after a device was declared, and then once a minute; the result goes with the server's
 * observation to the leader (view_observation.device). Failure modes: the file or the program fails (asked again after
 * some seconds); the device says off while its server runs (it is that of another host, and stays unusable until it
 * says on). Many devices serve one session at a time, so none is asked while a failover revokes. Loop thread only. */
#ifndef REGENT_MANAGER_DEVICE_CHECKS_H
#define REGENT_MANAGER_DEVICE_CHECKS_H

#include "config/config.h"
#include "manager/observe.h"

struct device_checks;

/* Borrows all arguments. Never NULL. */
struct device_checks *device_checks_new(const struct config *config, const struct ports *ports,
                                        struct observe *observe);
/* Called once per round. */
void device_checks_run(struct device_checks *checks);
/* A power-off has failed. That stays the device's error for long enough that another manager can take the lead. */
void device_checks_note_failure(struct device_checks *checks, uint8_t cluster, uint8_t server, const char *error);
/* Kills the programs that run. */
void device_checks_free(struct device_checks *checks);

#endif
