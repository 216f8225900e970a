/* Large buffers of which each thread with a loop needs its own. As thread-local arrays they would be part of every
 * thread, and a manager may have one for each session with a server. */
#ifndef REGENT_THREAD_BUFFER_H
#define REGENT_THREAD_BUFFER_H

#include <stddef.h>
#include <stdint.h>

/* Returns '*own', a thread-local pointer, which gets 'size' bytes at the first call. They end with the thread. */
uint8_t *thread_buffer(uint8_t **own, size_t size);

#endif
