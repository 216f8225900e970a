/* Samples for the history, and its file: sampler.h. */
#include "manager/alarms/sampler.h"

#include <stdlib.h>

#include "lib/base/text.h"
#include "lib/clock.h"
#include "lib/file.h"
#include "lib/log.h"
#include "model/position.h"
#include "plan/evidence.h"

enum { SAMPLE_MS = 1000, SAVE_MS = 600000 };

bool sampler_init(struct sampler *s, const char *data_dir, const struct sampler_hooks *hooks)
{
    struct err e = {.text = "it is damaged, or of another version"};
    char *data = NULL;
    size_t size;
    *s = (struct sampler){.hooks = *hooks, .history = history_new(), .save_at = mono_add_ms(clock_mono(), SAVE_MS)};
    if (s->history == NULL) return false;
    (void)snprintf(s->path, sizeof s->path, "%s/history", data_dir);
    if (file_look_at(s->path).changed_ns == 0) return true;
    if (file_read(s->path, history_file_max(), &data, &size, &e) != 0 || !history_unpack(s->history, data, size))
        log_warn("history.read", "file=%s text=\"%s; the history of the servers begins again\"", s->path, e.text);
    free(data);
    return true;
}

static void sample_cluster(struct sampler *s, const struct fsm_cluster *c, uint8_t slot)
{
    const struct host_view *hosts[FSM_SERVERS_MAX] = {0};
    const struct view *view = s->hooks.view(s->hooks.arg, slot);
    s->hooks.hosts(s->hooks.arg, slot, hosts);
    for (uint8_t i = 0; view != NULL && i < c->servers_n; i++) {
        const struct view_facts *f = &evidence_self(view, i)->facts;
        struct history_sample sample = {-1, -1, -1, -1};
        if (evidence_reached(c, view, i)) {
            uint64_t transactions = position_lacks(c->flavour, "", f->executed);
            sample.lag_ms = i == c->master ? 0 : f->channels_n > 0 ? f->channels[0].lag_ms : -1;
            sample.connections = f->sessions_n;
            sample.transactions = transactions <= INT64_MAX ? (int64_t)transactions : -1;
        }
        if (hosts[i] != NULL && hosts[i]->is_connected && hosts[i]->report.gauges.disk_bytes > 0)
            sample.free_bytes = (int64_t)hosts[i]->report.gauges.free_bytes;
        history_add(s->history, c->name, c->servers[i].name, clock_wall(), &sample);
    }
}

/* On any thread. */
static void save(uv_work_t *work)
{
    const struct sampler *s = work->data;
    struct err e = {0};
    if (file_write_atomic(s->path, s->bytes, s->size, 0600, &e) != 0)
        log_warn("history.write", "text=\"%s; a restart loses the history of the servers\"", e.text);
}

static void saved(uv_work_t *work, int status)
{
    struct sampler *s = work->data;
    (void)status;
    free(s->bytes);
    s->bytes = NULL;
}

void sampler_run(struct sampler *s, uv_loop_t *loop, const struct fsm_state *state, bool has_leader)
{
    struct mono now = clock_mono();
    if (mono_before(now, s->sample_at)) return;
    s->sample_at = mono_add_ms(now, SAMPLE_MS);
    for (uint8_t i = 0; i < FSM_CLUSTERS_MAX; i++)
        if (state->clusters[i].used) sample_cluster(s, &state->clusters[i], i);
    if (mono_before(now, s->save_at) || s->bytes != NULL) return;
    s->save_at = mono_add_ms(now, SAVE_MS);
    if (has_leader) history_sweep(s->history, state); /* Without one the state may lack clusters. */
    s->bytes = history_pack(s->history, &s->size);
    s->work.data = s;
    if (s->bytes != NULL) MUST(uv_queue_work(loop, &s->work, save, saved) == 0);
}

void sampler_fini(struct sampler *s)
{
    if (s->history == NULL) return;
    s->bytes = history_pack(s->history, &s->size);
    s->work.data = s;
    if (s->bytes != NULL) save(&s->work);
    saved(&s->work, 0);
    history_free(s->history);
}
