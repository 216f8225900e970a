/* Answers the leader's search of the archive (proto/search.h), in a process of its own. */
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "agent/agent_private.h"
#include "agent/backups/find.h"
#include "proto/agent.h"

static void send_page(struct agent *a, size_t size)
{
    const struct frame_header h = {.body_size = (uint32_t)size, .type = AGENT_FRAME_PAGE, .request = a->search};
    struct err e = {0};
    if (line_is_open(&a->line) && line_send(&a->line, &h, a->shared->page, &e) != 0) line_close(&a->line);
}

[[noreturn]] static void work(struct agent *a, const struct frame_header *call, const void *body)
{
    struct binlog_search search;
    struct err e = {0};
    (void)alarm(2 * SEARCH_PAGE_MS / 1000); /* The leader has given up long before. */
    if (agent_search_decode(&search, body, call->body_size, &e) != 0) _exit(1);
    find_page(&a->site, a->order.store, &search, a->shared->page);
    _exit(0);
}

void search_start(struct agent *a, const struct frame_header *call, const void *body)
{
    if (a->searcher != 0) (void)kill(-a->searcher, SIGKILL); /* No wait: it may hang in the store. */
    a->search = call->request;
    pid_t pid = agent_fork(a);
    if (pid == 0) work(a, call, body);
    a->searcher = pid > 0 ? pid : 0;
    if (pid < 0) send_page(a, 0);
}

void search_ended(struct agent *a, int status)
{
    a->searcher = 0;
    send_page(a, status == 0 ? strlen(a->shared->page) : 0);
}
