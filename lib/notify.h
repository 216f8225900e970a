/* Reports our status to systemd: sd_notify(3), without its library. Does nothing where NOTIFY_SOCKET is not set. */
#ifndef REGENT_NOTIFY_H
#define REGENT_NOTIFY_H

#include <stdint.h>

/* Sends "READY=1" or the like; several are separated by line ends. Never waits. Returns 0, or -errno when it was not
 * sent. */
int notify_send(const char *state);
/* How often "WATCHDOG=1" is expected at least, in ms; 0: it is not. */
uint64_t notify_watchdog_ms(void);

#endif
