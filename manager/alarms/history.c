/* The history of servers: history.h. */
#include "manager/alarms/history.h"

#include <stdlib.h>
#include <string.h>

#include "lib/clock.h"
#include "manager/ops/report.h"

enum { SERVERS_MAX = FSM_CLUSTERS_MAX * FSM_SERVERS_MAX, MINUTE_US = 60000000, GAP_US = 10000000 };
enum series { SERIES_LAG, SERIES_COMMITS, SERIES_CONNECTIONS, SERIES_FREE, SERIES_N };

#define UNKNOWN UINT32_MAX

[[gnu::nonstring]] static const char MAGIC[16] = "regent-history-1";

/* As in the file, which never leaves its host. */
struct stored {
    char cluster[FSM_NAME_SIZE], server[FSM_NAME_SIZE];
    int64_t newest; /* Minutes since 1970. */
    uint32_t values[HISTORY_MINUTES][SERIES_N];
};

struct server {
    struct stored stored;
    int64_t transactions; /* At the last sample that had them, */
    struct wall counted;  /* and when. */
};

struct history {
    struct server *all[SERVERS_MAX];
    unsigned all_n;
    unsigned sampled; /* The last one that got a sample: they come in the same order each time. */
};

struct history *history_new(void)
{
    return calloc(1, sizeof(struct history));
}

void history_free(struct history *h)
{
    for (unsigned i = 0; h != NULL && i < h->all_n; i++) free(h->all[i]);
    free(h);
}

/* Its place; h->all_n when there is none. */
static unsigned find_place(const struct history *h, const char *cluster, const char *server)
{
    for (unsigned n = 1; n <= h->all_n; n++) {
        unsigned i = (h->sampled + n) % h->all_n;
        const struct stored *s = &h->all[i]->stored;
        if (text_equal(s->server, server) && text_equal(s->cluster, cluster)) return i;
    }
    return h->all_n;
}

static struct server *find(const struct history *h, const char *cluster, const char *server)
{
    unsigned i = find_place(h, cluster, server);
    return i < h->all_n ? h->all[i] : NULL;
}

static struct server *add_server(struct history *h)
{
    struct server *s = h->all_n < SERVERS_MAX ? calloc(1, sizeof *s) : NULL;
    if (s != NULL) h->all[h->all_n++] = s;
    return s;
}

/* Clears the minutes between the newest and this one, whichever way the clock has moved. */
static uint32_t *enter_minute(struct stored *s, int64_t minute)
{
    int64_t from = minute < s->newest ? minute : s->newest, n = llabs(minute - s->newest);
    for (int64_t i = 1; i <= n && i <= HISTORY_MINUTES; i++)
        memset(s->values[(from + i) % HISTORY_MINUTES], 0xff, sizeof s->values[0]);
    s->newest = minute;
    return s->values[minute % HISTORY_MINUTES];
}

static uint32_t bounded(int64_t value)
{
    return value < UNKNOWN ? (uint32_t)value : UNKNOWN - 1;
}

static void keep_highest(uint32_t *kept, int64_t value)
{
    if (value >= 0 && (*kept == UNKNOWN || value > *kept)) *kept = bounded(value);
}

/* What a server has executed while it was not seen belongs to no minute. */
static void count_commits(struct server *s, uint32_t *kept, struct wall now, int64_t transactions)
{
    if (transactions < 0) return;
    bool follows = s->counted.us != 0 && llabs(now.us - s->counted.us) < GAP_US && transactions >= s->transactions;
    if (follows) *kept = bounded((*kept == UNKNOWN ? 0 : *kept) + (int64_t)bounded(transactions - s->transactions));
    s->transactions = transactions;
    s->counted = now;
}

void history_add(struct history *h, const char *cluster, const char *server, struct wall now,
                 const struct history_sample *sample)
{
    if (now.us / MINUTE_US < HISTORY_MINUTES) return; /* The clock is not set yet. */
    h->sampled = find_place(h, cluster, server);
    struct server *s = h->sampled < h->all_n ? h->all[h->sampled] : add_server(h);
    if (s == NULL) return;
    (void)TEXT_COPY(s->stored.cluster, cluster);
    (void)TEXT_COPY(s->stored.server, server);
    uint32_t *values = enter_minute(&s->stored, now.us / MINUTE_US);
    keep_highest(&values[SERIES_LAG], sample->lag_ms);
    keep_highest(&values[SERIES_CONNECTIONS], sample->connections);
    count_commits(s, &values[SERIES_COMMITS], now, sample->transactions);
    if (sample->free_bytes >= 0 && sample->free_bytes / 1000000 < values[SERIES_FREE])
        values[SERIES_FREE] = bounded(sample->free_bytes / 1000000);
}

void history_sweep(struct history *h, const struct fsm_state *state)
{
    for (unsigned i = h->all_n; i-- > 0;) {
        const struct fsm_cluster *c = fsm_cluster_find(state, h->all[i]->stored.cluster);
        if (c != NULL && fsm_server_find(c, h->all[i]->stored.server) != FSM_SERVER_NONE) continue;
        free(h->all[i]);
        h->all[i] = h->all[--h->all_n];
    }
}

static uint32_t value_at(const struct server *s, int64_t minute, enum series series)
{
    if (s == NULL || minute < 0 || minute > s->stored.newest || minute <= s->stored.newest - HISTORY_MINUTES)
        return UNKNOWN;
    return s->stored.values[minute % HISTORY_MINUTES][series];
}

json_t *history_json(const struct history *h, const char *cluster, const char *server, struct wall now)
{
    static const char *const names[SERIES_N] = {"lag_ms", "commits", "connections", "free_mb"};
    const struct server *s = find(h, cluster, server);
    int64_t first = now.us / MINUTE_US - HISTORY_MINUTES + 1;
    char start[32];
    clock_print((struct wall){first * MINUTE_US}, start);
    json_t *out = json_pack("{s:o, s:o, s:s, s:i}", "cluster", report_string(cluster), "server", report_string(server),
                            "start", start, "step_s", MINUTE_US / 1000000);
    for (enum series series = 0; series < SERIES_N; series++) {
        json_t *list = json_array();
        for (int64_t minute = first; minute < first + HISTORY_MINUTES; minute++) {
            uint32_t value = value_at(s, minute, series);
            MUST(json_array_append_new(list, value != UNKNOWN ? json_integer(value) : json_null()) == 0);
        }
        MUST(json_object_set_new(out, names[series], list) == 0);
    }
    return out;
}

/* --- the file --- */

size_t history_file_max(void)
{
    return sizeof MAGIC + SERVERS_MAX * sizeof(struct stored);
}

void *history_pack(const struct history *h, size_t *size)
{
    *size = sizeof MAGIC + h->all_n * sizeof(struct stored);
    char *data = h->all_n > 0 ? malloc(*size) : NULL;
    if (data == NULL) return NULL;
    memcpy(data, MAGIC, sizeof MAGIC);
    for (unsigned i = 0; i < h->all_n; i++)
        memcpy(data + sizeof MAGIC + i * sizeof(struct stored), &h->all[i]->stored, sizeof(struct stored));
    return data;
}

bool history_unpack(struct history *h, const void *data, size_t size)
{
    if (size < sizeof MAGIC || memcmp(data, MAGIC, sizeof MAGIC) != 0) return false;
    if ((size - sizeof MAGIC) % sizeof(struct stored) != 0) return false;
    for (size_t at = sizeof MAGIC; at < size; at += sizeof(struct stored)) {
        struct server *s = add_server(h);
        if (s == NULL) return false;
        memcpy(&s->stored, (const char *)data + at, sizeof s->stored);
        s->stored.cluster[FSM_NAME_SIZE - 1] = s->stored.server[FSM_NAME_SIZE - 1] = '\0';
        if (s->stored.newest < 0 || s->stored.newest > INT64_MAX / MINUTE_US) s->stored.newest = 0;
    }
    return true;
}
