/* Reports to systemd: regentd is ready, its status, it is stopping; and the watchdog signal.
 *
 * A timer makes the next watchdog signal due and requests a round; only the end of a round sends the signal. So when
 * the loop or a round hangs, nothing is sent, and systemd restarts the process (WatchdogSec). */
#ifndef REGENT_MANAGER_SERVICE_H
#define REGENT_MANAGER_SERVICE_H

#include <uv.h>

struct service {
    uv_timer_t timer;
    void (*wake)(void *arg); /* Requests a round. */
    void *arg;
    bool is_ready, is_due;
};

/* Makes the timer's handle: 'loop' does not end before service_stop(). */
void service_init(struct service *s, uv_loop_t *loop, void (*wake)(void *arg), void *arg);
/* To be called at the end of each round. The first one makes the process ready. */
void service_turned(struct service *s);
/* Sends one line for `systemctl status`. */
void service_status(const char *text);
/* Reports that the process is stopping on purpose, and closes the handle. */
void service_stop(struct service *s);

#endif
