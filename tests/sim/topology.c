/* Channels between the clusters of a world. See topology.h. */
#include "tests/sim/topology.h"

#include <string.h>

#include "fsm/channel.h"
#include "lib/base/text.h"
#include "tests/sim/check.h"
#include "tests/sim/site.h"

enum { DECLARE_RETRY_US = 500 * SIM_MS };

const struct site *topology_source(const struct site *site)
{
    const struct world *w = site->world;
    if (w->options.topology == TOPOLOGY_SITES && site != check_primary(w->check)) return check_primary(w->check);
    if (w->options.topology != TOPOLOGY_RING) return NULL;
    return &w->sites[(site->index + w->sites_n - 1) % w->sites_n];
}

static void fill_channel(const struct site *to, struct fsm_channel_spec *spec)
{
    struct line *line = scenario_line(to->world->scenario, "cluster", to->name);
    TEXT_FORMAT(spec->name, "to-%s", to->name);
    (void)TEXT_COPY(spec->from, topology_source(to)->name);
    (void)TEXT_COPY(spec->to, to->name);
    (void)TEXT_COPY(spec->source, draw_flag(line, "reads_master", 400000) ? FSM_SOURCE_MASTER : FSM_SOURCE_ACKER);
    spec->merges = draw_flag(line, "merges", 400000);
    spec->position = POSITIONING_GTID;
    spec->timeout_ms = (uint32_t)draw_log_number(line, "cluster_timeout_ms", FSM_LOST_MIN_MS, 30000);
}

static void declare_ring(void *arg)
{
    static struct fsm_command command;
    struct world *w = arg;
    const struct fsm_cluster *first = site_cluster(&w->sites[0]);
    if (first && first->channels_n > 0) return;
    memset(&command, 0, sizeof command);
    command.kind = CMD_CHANNELS;
    command.u.channels.create = true;
    command.u.channels.specs_n = (uint8_t)w->sites_n;
    for (unsigned i = 0; i < w->sites_n; i++) fill_channel(&w->sites[i], &command.u.channels.specs[i]);
    if (first) site_send(&w->sites[0], &command);
    sim_after(w->sim, SIM_WORLD, DECLARE_RETRY_US, declare_ring, w);
}

void topology_start(struct world *world)
{
    if (world->options.topology == TOPOLOGY_RING) declare_ring(world);
}
