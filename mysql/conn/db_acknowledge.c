/* Performs an acknowledgement in the name of an acker: mysql/acknowledge.h. In a thread of the pool; blocks.
 *
 * Happy path: the session changes to the replication account, declares itself a semi-sync replica, and requests the
 * binary log from the position on. As soon as the master begins to send, it has taken the acknowledgement, and the
 * session ends. Failure modes: the account may not log in from this host (the error is reported); the master refuses
 * the request itself: its answer is not read, and the caller sees that the commits still wait.
 *
 * A session that stays acknowledges nothing more, but the master counts it. If the real acker attaches meanwhile, a
 * probe may see one acker too many: the proof of the reign is then withdrawn, and given again afterwards. */
#include <mysql.h>
#include <poll.h>

#include "lib/base/text.h"
#include "mysql/acknowledge.h"
#include "mysql/conn/db_dump.h"
#include "mysql/conn/db_impl.h"

enum {
    ANSWER_MS = 1000, /* For the first event. */
    STAY_MS = 200,    /* Long enough for another thread of a busy master to get a processor. */
};

/* Heartbeats (period in nanoseconds) let the master notice soon that the session is gone. Until then it counts the
 * session as an acker. */
static const char settings[] = "SET @master_binlog_checksum = 'NONE', @mariadb_slave_capability = 4,"
                               " @master_heartbeat_period = 20000000, @rpl_semi_sync_slave = 1,"
                               " @source_binlog_checksum = 'NONE', @rpl_semi_sync_replica = 1";

/* MySQL counts one ack for each server id. It knows real replicas by their UUIDs, so none is ended for an equal id. */
static void acknowledge_as_several(const struct db_session *session, const struct acknowledge *a,
                                   struct db_result *result)
{
    for (uint32_t i = 0; i < a->replicas_n && result->status == DB_OK; i++) {
        MYSQL *mysql = db_session_second(session, a->user, a->password, ANSWER_MS / 1000);
        bool is_taken = mysql_errno(mysql) == 0 && mysql_query(mysql, settings) == 0 &&
                        db_ask_for_log(mysql, a->log, a->pos, UINT32_MAX - i) &&
                        mysql_net_read_packet(mysql) != packet_error;
        if (!is_taken) {
            result->status = DB_ERROR;
            result->code = mysql_errno(mysql);
            (void)TEXT_COPY(result->error, mysql_error(mysql));
        }
        mysql_close(mysql);
    }
}

void db_session_acknowledge(struct db_session *session, const struct acknowledge *a, struct db_reply *reply)
{
    if (a->replicas_n > 0) {
        acknowledge_as_several(session, a, &reply->result);
        return;
    }
    MYSQL *mysql = session->mysql;
    struct pollfd answer = {.fd = db_session_fd(session), .events = POLLIN};
    bool is_sent = mysql_change_user(mysql, a->user, a->password, NULL) == 0 && mysql_query(mysql, settings) == 0 &&
                   (a->stays ? db_follow_log(mysql, a->log, a->pos) : db_ask_for_log(mysql, a->log, a->pos, 0));
    reply->result.session_lost = true; /* The session has changed its account: it is useless for other requests. */
    if (is_sent && poll(&answer, 1, ANSWER_MS) == 1) {
        if (a->stays) (void)poll(NULL, 0, STAY_MS);
        return;
    }
    reply->result.code = mysql_errno(mysql);
    reply->result.status = is_sent ? DB_TIMED_OUT : DB_ERROR;
    (void)TEXT_COPY(reply->result.error, is_sent ? "the master does not answer the replication account"
                                                 : mysql_error(mysql));
}
