/* Feeds the history from this manager's probes, and keeps it in the data directory over a restart. Loop thread only. */
#ifndef REGENT_MANAGER_ALARMS_SAMPLER_H
#define REGENT_MANAGER_ALARMS_SAMPLER_H

#include <uv.h>

#include "manager/alarms/history.h"
#include "plan/host.h"

struct sampler_hooks {
    void *arg;
    const struct view *(*view)(void *arg, uint8_t cluster);                  /* As observe_view(). */
    void (*hosts)(void *arg, uint8_t cluster, const struct host_view **hosts); /* As agents_hosts(). */
};

struct sampler {
    struct sampler_hooks hooks;
    struct history *history;
    char path[FSM_PATH_SIZE + 16];
    struct mono sample_at, save_at;
    /* While a thread writes the file. */
    uv_work_t work;
    void *bytes;
    size_t size;
};

/* Reads the file, if there is one. False when memory is out. */
bool sampler_init(struct sampler *sampler, const char *data_dir, const struct sampler_hooks *hooks);
/* Once a round. */
void sampler_run(struct sampler *sampler, uv_loop_t *loop, const struct fsm_state *state, bool has_leader);
/* Writes the file, and releases all. After the loop has ended; harmless without sampler_init(). */
void sampler_fini(struct sampler *sampler);

#endif
