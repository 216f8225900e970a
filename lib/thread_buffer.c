/* Buffers of a thread: thread_buffer.h. */
#include "lib/thread_buffer.h"

#include <pthread.h>
#include <stdlib.h>

#include "lib/base/must.h"

struct buffer {
    struct buffer *older;
    uint8_t bytes[];
};

static pthread_key_t newest;

static void free_all(void *arg)
{
    for (struct buffer *buffer = arg, *older; buffer != NULL; buffer = older) {
        older = buffer->older;
        free(buffer);
    }
}

static void make_key(void)
{
    MUST(pthread_key_create(&newest, free_all) == 0);
}

uint8_t *thread_buffer(uint8_t **own, size_t size)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    if (*own != NULL) return *own;
    MUST(pthread_once(&once, make_key) == 0);
    struct buffer *buffer = malloc(sizeof *buffer + size);
    MUST(buffer != NULL);
    buffer->older = pthread_getspecific(newest);
    MUST(pthread_setspecific(newest, buffer) == 0);
    return *own = buffer->bytes;
}
