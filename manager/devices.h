/* Powers off a server's host by its device (F4): the production version of struct ports_devices.
 *
 * Happy path: an event announces it; its commit proves that this manager still leads; `off` runs; `status` is repeated
 * until it says off. Failure modes:
 * - A program is killed after the device's time limit: UNKNOWN. It fails, or the host stays on: FAILED.
 * - `off` fails because the host is off already, as some devices have it: DONE when `status` says so in words.
 * - The manager no longer leads, or the plan has left its step: the program is killed. The manager dies or is frozen:
 *   manager/hooks/guard.h kills it. A device takes no token, so what was sent to it still acts
 *   (docs/operate/fencing.md).
 * Loop thread only. */
#ifndef REGENT_MANAGER_DEVICES_H
#define REGENT_MANAGER_DEVICES_H

#include "manager/device_checks.h"

struct devices;

/* Borrows all arguments. Never NULL. */
struct devices *devices_new(const struct config *config, const struct ports *ports, struct device_checks *checks);
/* Called once per round. */
void devices_run(struct devices *devices);
/* As in struct ports_devices. */
void devices_begin(struct devices *devices, const struct verb *verb);
enum verb_state devices_state(const struct devices *devices, uint8_t cluster, uint8_t server, struct text *result);
void devices_cancel(struct devices *devices, uint8_t cluster, uint8_t server);
/* To be called after the Raft node has ended. */
void devices_free(struct devices *devices);

#endif
