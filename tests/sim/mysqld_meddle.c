/* What people and its surroundings do to a simulated server. See mysqld.h, FACTS.md. */
#include "tests/sim/mysqld_private.h"

void mysqld_end_sessions(struct mysqld *m, const char *user)
{
    if (sim_process(m->sim, m->node) != SIM_RUNNING) return;
    for (struct session *s = m->sessions, *next; s; s = next) {
        next = s->next;
        if (user ? text_equal(s->user, user) : s->account != ACCOUNT_CLIENT) session_kill(s, KILL_SESSION);
    }
}

void mysqld_delay_names(struct mysqld *m, int64_t for_us)
{
    m->names_at_us = sim_now_us(m->sim) + for_us;
}

void mysqld_filter_channels(struct mysqld *m)
{
    m->file.filters_channels = m->now.filters_channels = true;
}

bool mysqld_has_filter(const struct mysqld *m)
{
    return m->now.filters_binlog || (m->now.filters_channels && m->channels[DEFAULT].exists);
}

void mysqld_store_token(struct mysqld *m, uint64_t token)
{
    if (m->has_fence_row) m->fence.token = token;
}

void mysqld_drop_fence(struct mysqld *m)
{
    m->fence = (struct mysqld_fence){0};
    m->has_fence = m->has_term = m->has_fence_row = false;
}

void mysqld_drop_reigns(struct mysqld *m)
{
    m->log.reigns_n = 0;
}

static void on_remove_channel(void *arg)
{
    struct mysqld *m = arg;
    struct channel *c = &m->channels[DEFAULT];
    if (replica_stop(c, true, true)) (void)replica_reset_all(c);
    else mysqld_remove_channel(m);
}

void mysqld_remove_channel(struct mysqld *m)
{
    if (mysqld_is_up(m)) (void)sim_after(m->sim, m->node, 10 * SIM_MS, on_remove_channel, m);
}

static void on_start_applier(void *arg)
{
    struct mysqld *m = arg;
    (void)replica_start_threads(&m->channels[DEFAULT], false, true);
}

static void on_start_both(void *arg)
{
    struct mysqld *m = arg;
    (void)replica_start_threads(&m->channels[DEFAULT], true, true);
}

void mysqld_start_applier(struct mysqld *m, bool with_receiver)
{
    if (!mysqld_is_up(m)) return;
    (void)sim_after(m->sim, m->node, 10 * SIM_MS, with_receiver ? on_start_both : on_start_applier, m);
}

static void on_start_link_appliers(void *arg)
{
    struct mysqld *m = arg;
    for (struct channel *c = &m->channels[DEFAULT + 1]; c < m->channels + CHANNELS_MAX; c++) {
        if (c->exists && !c->sql && c->sql_errno == 1062) (void)replica_start_threads(c, c->io == IO_NO, true);
    }
}

void mysqld_start_link_appliers(struct mysqld *m)
{
    for (const struct channel *c = &m->channels[DEFAULT + 1]; c < m->channels + CHANNELS_MAX; c++) {
        if (!c->exists || c->sql_errno != 1062 || !mysqld_is_up(m)) continue;
        (void)sim_after(m->sim, m->node, 10 * SIM_MS, on_start_link_appliers, m);
    }
}

void mysqld_allow_more_connections(struct mysqld *m)
{
    m->now.max_connections = m->file.max_connections + m->file.max_connections / 2;
}

void mysqld_open(struct mysqld *m)
{
    m->read_only = m->super_read_only = false;
}
