/* Threads for work that blocks: db_pool.h. */
#include "mysql/conn/db_pool.h"

#include <mysql.h>
#include <signal.h>
#include <stdlib.h>
#include <uv.h>

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define IS_SANITIZED 1
#elif defined(__has_feature)
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
#define IS_SANITIZED 1
#endif
#endif

#ifdef IS_SANITIZED
enum { STACK_BYTES = 2 << 20 }; /* Sanitizers make frames several times larger. */
#else
enum { STACK_BYTES = 256 << 10 };
#endif

enum { IDLE_MS = 5000, KEPT_N = 4 }; /* All but so many threads end when they were idle for so long. */

struct worker {
    struct db_pool *pool;
    uv_thread_t thread;
    uv_sem_t wake;
    db_pool_fn *work, *after; /* 'work' NULL: the thread is to end. */
    void *arg;
    uint64_t idle_since_ms;
    struct worker *next; /* In 'idle' or 'ended'. */
};

struct db_pool {
    uv_async_t async; /* One for all: libuv looks at each of its kind whenever one is sent. */
    uv_timer_t timer;
    unsigned users_n, handles_n;
    struct worker *idle; /* The last to have worked comes first. */
    struct db_pool *next;
    uv_mutex_t mutex;
    struct worker *ended, **ended_tail; /* Under 'mutex'. */
};

static thread_local struct db_pool *pools; /* Of the loops that this thread runs. */

static void thread_main(void *arg)
{
    struct worker *w = arg;
    struct db_pool *pool = w->pool;
    sigset_t all;
    (void)sigfillset(&all);
    (void)pthread_sigmask(SIG_BLOCK, &all, NULL); /* The main thread handles signals. */
    (void)mysql_thread_init();
    for (uv_sem_wait(&w->wake); w->work != NULL; uv_sem_wait(&w->wake)) {
        w->work(w->arg);
        w->next = NULL;
        uv_mutex_lock(&pool->mutex);
        *pool->ended_tail = w;
        pool->ended_tail = &w->next;
        uv_mutex_unlock(&pool->mutex);
        MUST(uv_async_send(&pool->async) == 0);
    }
    mysql_thread_end();
}

static int start_worker(struct db_pool *pool)
{
    struct worker *w = calloc(1, sizeof(*w));
    MUST(w != NULL && uv_sem_init(&w->wake, 0) == 0);
    w->pool = pool;
    uv_thread_options_t options = {.flags = UV_THREAD_HAS_STACK_SIZE, .stack_size = STACK_BYTES};
    int rv = uv_thread_create_ex(&w->thread, &options, thread_main, w);
    if (rv != 0) {
        uv_sem_destroy(&w->wake);
        free(w);
        return rv;
    }
    pool->idle = w;
    return 0;
}

/* Ends the idle threads from '*first' on. They have nothing to do but that, so the wait is short. */
static void end_workers(struct worker **first)
{
    for (struct worker *w = *first; w != NULL; w = w->next) {
        w->work = NULL;
        uv_sem_post(&w->wake);
    }
    while (*first != NULL) {
        struct worker *w = *first;
        *first = w->next;
        MUST(uv_thread_join(&w->thread) == 0);
        uv_sem_destroy(&w->wake);
        free(w);
    }
}

static void on_timer(uv_timer_t *timer)
{
    struct db_pool *pool = timer->data;
    struct worker **at = &pool->idle;
    for (unsigned n = 0; *at != NULL && (n < KEPT_N || uv_now(timer->loop) - (*at)->idle_since_ms < IDLE_MS); n++) {
        at = &(*at)->next;
    }
    end_workers(at);
}

void db_pool_collect(struct db_pool *pool)
{
    uv_mutex_lock(&pool->mutex);
    struct worker *list = pool->ended;
    pool->ended = NULL;
    pool->ended_tail = &pool->ended;
    uv_mutex_unlock(&pool->mutex);
    while (list != NULL) {
        struct worker *w = list;
        list = w->next;
        w->next = pool->idle;
        w->idle_since_ms = uv_now(pool->async.loop);
        pool->idle = w;
        w->after(w->arg);
    }
}

static void on_async(uv_async_t *async)
{
    db_pool_collect(async->data);
}

int db_pool_run(struct db_pool *pool, db_pool_fn *work, db_pool_fn *after, void *arg)
{
    int rv = pool->idle != NULL ? 0 : start_worker(pool);
    if (rv != 0) return rv;
    struct worker *w = pool->idle;
    pool->idle = w->next;
    w->work = work;
    w->after = after;
    w->arg = arg;
    uv_sem_post(&w->wake);
    return 0;
}

static int pool_new(uv_loop_t *loop, struct db_pool **to)
{
    struct db_pool *pool = calloc(1, sizeof(*pool));
    MUST(pool != NULL);
    int rv = uv_async_init(loop, &pool->async, on_async);
    if (rv != 0) {
        free(pool);
        return rv;
    }
    MUST(uv_mutex_init(&pool->mutex) == 0 && uv_timer_init(loop, &pool->timer) == 0);
    MUST(uv_timer_start(&pool->timer, on_timer, IDLE_MS, IDLE_MS) == 0);
    pool->async.data = pool->timer.data = pool;
    pool->handles_n = 2;
    pool->ended_tail = &pool->ended;
    pool->next = pools;
    *to = pools = pool;
    return 0;
}

int db_pool_join(struct uv_loop_s *loop, struct db_pool **pool)
{
    *pool = pools;
    while (*pool != NULL && (*pool)->async.loop != loop) *pool = (*pool)->next;
    int rv = *pool != NULL ? 0 : pool_new(loop, pool);
    if (rv == 0) (*pool)->users_n++;
    return rv;
}

static void on_closed(uv_handle_t *handle)
{
    struct db_pool *pool = handle->data;
    if (--pool->handles_n > 0) return;
    uv_mutex_destroy(&pool->mutex);
    free(pool);
}

void db_pool_leave(struct db_pool *pool)
{
    if (--pool->users_n > 0) return;
    struct db_pool **at = &pools;
    while (*at != pool) at = &(*at)->next;
    *at = pool->next;
    end_workers(&pool->idle);
    uv_close((uv_handle_t *)&pool->async, on_closed);
    uv_close((uv_handle_t *)&pool->timer, on_closed);
}
