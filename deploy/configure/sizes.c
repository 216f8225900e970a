/* The sizes of a server: sizes.h. */
#include "deploy/configure/sizes.h"

enum { GB = 1024, CHUNK_MB = 128 }; /* MySQL rounds its buffer pool up to whole chunks. */

static uint64_t clamp(uint64_t value, uint64_t least, uint64_t most)
{
    return value < least ? least : value > most ? most : value;
}

static void size_pool(struct sizes *s)
{
    s->pool_percent = s->memory_mb <= 2 * GB ? 50 : s->memory_mb <= 8 * GB ? 60 : s->memory_mb <= 64 * GB ? 70 : 75;
    const uint64_t chunks[] = {
        [POOL_BY_MEMORY] = s->memory_mb * s->pool_percent / 100 / CHUNK_MB,
        [POOL_BY_DATA] = (s->data_mb * 12 / 10 + CHUNK_MB - 1) / CHUNK_MB,
        [POOL_BY_CONNECTIONS] = (s->memory_mb - SIZES_SYSTEM_MB - s->connections * SIZES_CONNECTION_MB) / CHUNK_MB,
    };
    for (enum pool_bound bound = POOL_BY_MEMORY; bound <= POOL_BY_CONNECTIONS; bound++) {
        if (chunks[bound] < chunks[s->pool_bound]) s->pool_bound = bound;
    }
    s->pool_mb = chunks[s->pool_bound] * CHUNK_MB;
}

struct sizes sizes_of(const struct answers *answers)
{
    static const unsigned redo_percents[] = {
        [WORKLOAD_READ_MOSTLY] = 12, [WORKLOAD_MIXED] = 25, [WORKLOAD_WRITE_HEAVY] = 50};
    struct sizes s = {.memory_mb = answers_size_mb(answers->memory)};
    s.data_mb = answers_size_mb(answers->database_size);
    s.connections = clamp(100 * (s.memory_mb / (2 * GB)), 100, 2000);
    s.cached_threads = clamp(s.connections / 4, 16, 256);
    s.open_tables = clamp(2 * s.connections, 2000, 4000);
    s.tmp_table_mb = s.memory_mb <= 8 * GB ? 16 : s.memory_mb <= 64 * GB ? 32 : 64;
    size_pool(&s);
    s.redo_percent = redo_percents[answers->workload];
    s.redo_mb = clamp(s.pool_mb * s.redo_percent / 100, 64, 16 * GB);
    s.disk_mb = s.data_mb * 12 / 10 + s.redo_mb + GB;
    return s;
}
