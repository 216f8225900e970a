/* A request and its answer on the socket of a plain session. On the loop; never blocks.
 *
 * Between two requests the client library keeps nothing of the session that these would outdate, so it can run the
 * next one. A broken session gives the library's own error number and text. */
#include "mysql/conn/db_impl.h"

#include <errmsg.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "lib/base/bytes.h"

enum {
    COMMAND_QUIT = 1,
    COMMAND_QUERY = 3,
    PACKET_BYTES_MAX = 1 << 20, /* The library sends longer requests, in several packets if need be. */
    READ_BYTES = 32 << 10,
};

struct db_job *db_job_new(const char *request)
{
    size_t length = strlen(request);
    struct db_job *job = malloc(sizeof(*job) + DB_QUERY_HEAD + length + 1);
    MUST(job != NULL);
    memset(job, 0, sizeof(*job));
    job->size = DB_QUERY_HEAD + length;
    bytes_put_u32((uint8_t *)job->packet, (uint32_t)(length + 1)); /* Its fourth byte is the packet's number, 0. */
    job->packet[DB_PACKET_HEAD] = COMMAND_QUERY;
    memcpy(job->packet + DB_QUERY_HEAD, request, length + 1);
    return job;
}

void db_job_free(struct db_job *job)
{
    if (job == NULL) return;
    db_packets_free(&job->packets);
    db_reply_free(job->reply);
    free(job);
}

bool db_exchange_can_run(const struct db_job *job)
{
    return job->size <= PACKET_BYTES_MAX && db_is_sql(db_job_text(job));
}

bool db_exchange_send(struct db_job *job, int fd)
{
    if (job->sent == job->size) return true;
    ssize_t n = send(fd, job->packet + job->sent, job->size - job->sent, MSG_DONTWAIT | MSG_NOSIGNAL);
    if (n >= 0) {
        job->sent += (size_t)n;
    } else if (errno != EAGAIN && errno != EINTR) {
        (void)shutdown(fd, SHUT_RDWR); /* The next read reports it. */
        job->sent = job->size;
    }
    return job->sent == job->size;
}

bool db_exchange_receive(struct db_job *job, int fd, unsigned reads_n)
{
    uint8_t data[READ_BYTES];
    for (unsigned i = 0; i < reads_n; i++) {
        ssize_t n = recv(fd, data, sizeof(data), MSG_DONTWAIT);
        if (n < 0 && (errno == EAGAIN || errno == EINTR)) return false;
        if (n <= 0) {
            db_result_fail(&job->reply->result, CR_SERVER_LOST, "Lost connection to server during query");
            return true;
        }
        size_t taken = db_packets_take(&job->packets, job->reply, data, (size_t)n);
        if (job->packets.awaited != DB_AWAITS_NOTHING) continue;
        /* A server that says more than the answer, or answers half a request, ends the session: the watch tells it. */
        if (taken < (size_t)n || job->sent < job->size) (void)shutdown(fd, SHUT_RDWR);
        return true;
    }
    return false;
}

void db_exchange_quit(int fd)
{
    static const uint8_t quit[] = {1, 0, 0, 0, COMMAND_QUIT};
    (void)send(fd, quit, sizeof(quit), MSG_DONTWAIT | MSG_NOSIGNAL);
    (void)shutdown(fd, SHUT_RDWR);
}
