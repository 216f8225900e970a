/* break-invariant CLUSTER DATA_DIR...: gives stopped managers the same snapshot, in which the proof of that cluster
 * knows the incarnation of no acker. A leader of version 0.1.0 could leave that state. Their logs must be whole. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "fsm/apply.h"
#include "lib/base/text.h"
#include "lib/file.h"
#include "manager/group/replay.h"
#include "proto/convert.h"
#include "raft/log_internal.h"

enum { META_HEADER_SIZE = 32 };

/* The format: raft/log_snapshot.c. The first entry of a log has the members of the group. */
static void write_meta(const struct log_image *image, const char *path)
{
    const struct log_entry *members = log_entry_at(image, 1);
    MUST(members != NULL && members->kind == LOG_ENTRY_CHANGE);
    uint8_t *meta = malloc(META_HEADER_SIZE + members->size);
    MUST(meta != NULL);
    bytes_put_u64(meta, LOG_FORMAT);
    bytes_put_u64(meta + 16, members->index);
    bytes_put_u64(meta + 24, members->size);
    memcpy(meta + META_HEADER_SIZE, members->data, members->size);
    bytes_put_u64(meta + 8, log_crc(0, meta + 16, 16 + members->size));
    MUST(file_write_atomic(path, meta, META_HEADER_SIZE + members->size, 0600, NULL) == 0);
    free(meta);
}

static void write_snapshot(const struct log_image *image, const char *data_dir, uint64_t index, const char *name)
{
    struct fsm_state *state = calloc(1, sizeof(*state));
    char path[1024];
    struct text t = TEXT_ON(path);
    void *data;
    size_t size;
    MUST(state != NULL && replay_to(image, REPLAY_EMPTY, index, state, NULL) == 0);
    struct fsm_cluster *cluster = &state->clusters[fsm_cluster_index(state, fsm_cluster_find(state, name))];
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        if (i != cluster->master) cluster->reigns[0].started_s[i] = 0;
    }
    MUST(fsm_invariant(state) != NULL && proto_snapshot_encode(state, &data, &size) == 0);
    text_addf(&t, "%s/raft/snapshot-%llu-%llu-1", data_dir, (unsigned long long)log_term_at(image, index),
              (unsigned long long)index);
    MUST(file_write_atomic(path, data, size, 0600, NULL) == 0);
    text_add(&t, ".meta");
    write_meta(image, path);
    free(data);
    free(state);
}

int main(int argc, char **argv)
{
    struct log_image *images[FSM_MEMBERS_MAX] = {0};
    uint64_t index = UINT64_MAX; /* The last one that all have. */
    int managers_n = argc - 2;
    if (managers_n < 1 || managers_n > FSM_MEMBERS_MAX) {
        fprintf(stderr, "usage: break-invariant CLUSTER DATA_DIR...\n");
        return 2;
    }
    for (int i = 0; i < managers_n; i++) {
        MUST(log_read(argv[i + 2], &images[i], NULL) == 0);
        if (log_last_index(images[i]) < index) index = log_last_index(images[i]);
    }
    for (int i = 0; i < managers_n; i++) {
        write_snapshot(images[i], argv[i + 2], index, argv[1]);
        log_image_free(images[i]);
    }
    return 0;
}
