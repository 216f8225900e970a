/* What an agent does to a simulated server's data. See mysqld.h. */
#include <stdlib.h>
#include <string.h>

#include "tests/sim/mysqld_private.h"

struct mysqld_copy {
    size_t n;
    bool has_reign;
    struct mysqld_trx all[];
};

struct mysqld_copy *mysqld_copy_new(const struct mysqld *donor)
{
    struct mysqld_copy *copy = calloc(1, sizeof *copy + donor->log.n * sizeof copy->all[0]);
    MUST(copy);
    copy->has_reign = donor->has_reign;
    for (size_t i = 0; i < donor->log.n && (donor->log.e[i].t.flags & F_ENGINE); i++)
        copy->all[copy->n++] = donor->log.e[i].t;
    return copy;
}

void mysqld_copy_free(struct mysqld_copy *copy)
{
    free(copy);
}

void mysqld_take_copy(struct mysqld *m, const struct mysqld_copy *copy)
{
    uint32_t file_n = m->log.file_n;
    sim_kill(m->sim, m->node);
    log_free(&m->log);
    for (unsigned i = 0; i < CHANNELS_MAX; i++) replica_forget(&m->channels[i]);
    m->log.file_n = file_n;
    for (size_t i = 0; i < copy->n; i++) {
        struct mysqld_trx t = copy->all[i];
        t.flags = (uint8_t)((t.flags & (F_LOST | F_UNDONE | F_NO_GTID)) | F_APPLIED | F_ENGINE);
        (void)log_append(&m->log, &t, 0);
    }
    m->log.purged_n = m->log.synced_n = m->flushed_n = m->log.n; /* A copy has no binary logs. */
    mysqld_drop_fence(m);
    m->has_reign = copy->has_reign;
    m->undone_after = m->undone_until = (struct pos){0};
    m->break_code = 0;
}

static void start_threads(void *arg)
{
    (void)replica_start_threads(arg, true, true);
}

void mysqld_follow_copy(struct mysqld *m, const struct mysqld *source)
{
    struct channel *c = &m->channels[DEFAULT];
    if (c->exists && c->io != IO_NO) { /* Another source: a restart stops the threads, and the leader asks again. */
        if (c->source != source->node) sim_kill(m->sim, m->node);
        return;
    }
    if (c->exists && c->sql) {
        sim_kill(m->sim, m->node);
        return;
    }
    free(c->relay.e);
    mysqld_declare_channel(m, source);
    sim_run_as(m->sim, m->node, start_threads, c);
}

void mysqld_drop_tail(struct mysqld *m, const char *target)
{
    size_t n = m->log.n;
    while (n > m->log.purged_n && !mysqld_is_within(m, target, &m->log.e[n - 1].t)) {
        if (m->log.e[--n].t.flags & F_ENGINE) return; /* Recovery does not cut what the engine has committed. */
    }
    log_truncate(&m->log, n);
}
