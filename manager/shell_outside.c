/* The shell, part four: what other programs get from a manager. The API with its checks and metrics, alarms, history
 * and hooks. None of it decides: it runs after the modules that do. */
#include <errno.h>

#include "lib/log.h"
#include "lib/subprocess.h"
#include "manager/alarms/metrics.h"
#include "manager/hooks/process.h"
#include "manager/shell_private.h"

static const struct view *view_of(void *arg, uint8_t cluster)
{
    struct shell *s = arg;
    return observe_view(s->observe, cluster);
}

static void note_proxy(void *arg, uint8_t cluster, uint8_t server, bool holds)
{
    struct shell *s = arg;
    observe_note_proxy(s->observe, cluster, server, holds);
}

/* A manager that has just started has a leader before it has a state. One whose disk is full keeps its leader. */
static bool is_up_to_date(const struct raft_node_status *status)
{
    return status->leader_id != 0 && status->applied_index > 0 && !status->is_behind;
}

static void fill_checks_world(void *arg, struct checks_world *world)
{
    struct shell *s = arg;
    struct raft_node_status status;
    shell_status(s, &status);
    *world = (struct checks_world){consensus_state(s->consensus), is_up_to_date(&status), s, view_of, note_proxy};
}

static void write_metrics(void *arg, FILE *out)
{
    struct shell *s = arg;
    struct answer_world world = {0};
    shell_world(s, &world);
    metrics_write(&world, &s->tally, s->alarms, out);
}

enum gate_answer shell_gate(void *arg, const struct fsm_command *command, struct text *why)
{
    struct shell *s = arg;
    return gates_ask(s->gates, command, why);
}

json_t *shell_alarms(void *arg)
{
    struct shell *s = arg;
    return alarms_json(s->alarms);
}

json_t *shell_history(void *arg, const char *cluster, const char *server)
{
    struct shell *s = arg;
    return history_json(s->sampler.history, cluster, server, clock_wall());
}

void shell_committed(void *arg, int64_t took_us)
{
    struct shell *s = arg;
    tally_observe(&s->tally.commits, took_us);
}

int shell_check(const struct config *config, struct err *e)
{
    for (unsigned i = 0; i < config->hooks_n; i++)
        if (process_check(&config->hooks[i], e) != 0) return e->code;
    return api_check(config, e);
}

int shell_outside_start(struct shell *s, struct err *e)
{
    const struct serve_hooks serve = {s, shell_world, &s->procedures};
    s->tally.started = clock_wall();
    s->alarms = alarms_new(s->config, s->consensus, &serve);
    s->gates = gates_new(s->config, s->consensus, shell_changed, s);
    s->deliveries = deliveries_new(s->config, s->consensus, &serve);
    s->api = api_new(s->config, s->consensus, &s->net, &(struct api_hooks){serve, fill_checks_world, write_metrics});
    bool has_history = sampler_init(&s->sampler, s->config->data_dir, &(struct sampler_hooks){s, view_of, shell_hosts});
    if (!s->alarms || !s->gates || !s->deliveries || !s->api || !has_history)
        return err_set(e, -ENOMEM, "out of memory");
    for (unsigned i = 0; i < s->config->hooks_n; i++) {
        struct err missing = {0};
        /* No reason to stay out of the group. */
        if (process_check(&s->config->hooks[i], &missing) != 0) log_err("hook.missing", "text=\"%s\"", missing.text);
    }
    return api_open(s->api, e);
}

void shell_outside_run(struct shell *s, const struct raft_node_status *status)
{
    const struct fsm_state *state = consensus_state(s->consensus);
    tally_plans(&s->tally, state);
    struct mono next = api_run(s->api);
    next = mono_earlier(next, procedures_run(&s->procedures));
    if (mono_is_set(next)) s->ports.clock.wake_at(s, next);
    if (!s->stopping) peers_set_users_error(s->peers, api_users_error(s->api));
    subprocess_reap_cancelled();
    bool runs_hook = gates_run(s->gates, status->established);
    /* All other alarms need a commit before their hooks run. */
    runs_hook |= deliveries_run(s->deliveries, status->established, status->leader_id != 0 && !status->cannot_commit);
    if (runs_hook) s->ports.clock.wake_at(s, mono_add_ms(clock_mono(), PROCESS_POLL_MS));
    alarms_run(s->alarms, status->established);
    sampler_run(&s->sampler, &s->loop, state, is_up_to_date(status));
}

void shell_outside_free(struct shell *s)
{
    api_free(s->api);
    deliveries_free(s->deliveries);
    gates_free(s->gates);
    alarms_free(s->alarms);
    sampler_fini(&s->sampler);
}
