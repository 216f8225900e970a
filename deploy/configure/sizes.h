/* The sizes of a server, from its memory, its data and its workload. docs/start/deploy.md states the rules. */
#ifndef REGENT_DEPLOY_CONFIGURE_SIZES_H
#define REGENT_DEPLOY_CONFIGURE_SIZES_H

#include "deploy/configure/answers.h"

enum { SIZES_CONNECTION_MB = 3, SIZES_SYSTEM_MB = 512 };

/* The least of three bounds decides the size of the buffer pool. */
enum pool_bound { POOL_BY_MEMORY, POOL_BY_DATA, POOL_BY_CONNECTIONS };

struct sizes {
    uint64_t memory_mb, data_mb;
    uint64_t pool_mb;
    enum pool_bound pool_bound;
    unsigned pool_percent;
    uint64_t redo_mb;
    unsigned redo_percent;
    uint64_t connections, cached_threads, open_tables, tmp_table_mb;
    uint64_t disk_mb; /* Free space that the data directory needs. */
};

/* Of answers that were read without an error. */
struct sizes sizes_of(const struct answers *answers);

#endif
