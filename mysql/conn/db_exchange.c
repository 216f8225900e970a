/* A request and its answer on the socket of a direct session. On the loop; never blocks.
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
    free(job->records);
    free(job);
}

bool db_exchange_can_run(const struct db_job *job)
{
    return job->size <= PACKET_BYTES_MAX && db_is_sql(db_job_text(job));
}

/* The next read reports it. */
static bool fail_to_send(struct db_job *job, int fd)
{
    (void)shutdown(fd, SHUT_RDWR);
    job->sent = job->size;
    return true;
}

bool db_exchange_send(const struct db_conn *conn)
{
    struct db_job *job = conn->running;
    struct ssl_st *tls = conn->session.tls;
    if (job->sent == job->size) return true;
    if (tls != NULL && job->records == NULL) job->records = db_tls_encrypt(tls, job->packet, &job->size);
    const char *bytes = tls != NULL ? job->records : job->packet;
    if (bytes == NULL) return fail_to_send(job, conn->fd);
    ssize_t n = send(conn->fd, bytes + job->sent, job->size - job->sent, MSG_DONTWAIT | MSG_NOSIGNAL);
    if (n < 0 && errno != EAGAIN && errno != EINTR) return fail_to_send(job, conn->fd);
    if (n > 0) job->sent += (size_t)n;
    return job->sent == job->size;
}

/* False: the server says more than the answer. */
static bool take(void *arg, const uint8_t *data, size_t size)
{
    struct db_job *job = arg;
    return job->packets.awaited != DB_AWAITS_NOTHING && db_packets_take(&job->packets, job->reply, data, size) == size;
}

bool db_exchange_receive(const struct db_conn *conn, unsigned reads_n)
{
    struct db_job *job = conn->running;
    struct ssl_st *tls = conn->session.tls;
    uint8_t data[READ_BYTES];
    for (unsigned i = 0; i < reads_n; i++) {
        ssize_t n = recv(conn->fd, data, sizeof(data), MSG_DONTWAIT);
        if (n < 0 && (errno == EAGAIN || errno == EINTR)) return false;
        size_t size = (size_t)n;
        bool lives = n > 0 && (tls != NULL ? db_tls_decrypt(tls, data, size, take, job) : take(job, data, size));
        if (job->packets.awaited == DB_AWAITS_NOTHING) {
            /* More than the answer, or an answer to half a request, ends the session: the watch tells it. */
            if (!lives || job->sent < job->size) (void)shutdown(conn->fd, SHUT_RDWR);
            return true;
        }
        if (lives) continue;
        db_result_fail(&job->reply->result, CR_SERVER_LOST, "Lost connection to server during query");
        return true;
    }
    return false;
}

void db_exchange_quit(const struct db_session *session, int fd)
{
    static const char quit[] = {1, 0, 0, 0, COMMAND_QUIT};
    size_t size = sizeof(quit);
    char *records = session->tls != NULL ? db_tls_encrypt(session->tls, quit, &size) : NULL;
    const char *bytes = session->tls != NULL ? records : quit;
    if (bytes != NULL) (void)send(fd, bytes, size, MSG_DONTWAIT | MSG_NOSIGNAL);
    free(records);
    (void)shutdown(fd, SHUT_RDWR);
    if (session->tls != NULL) db_tls_mute(session->tls);
}
