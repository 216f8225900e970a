/* One session of the client library: options, connect, and why a connect failed. In a thread of the pool; blocks.
 *
 * The reason of a failed connect comes from db_greeting.c, which explains why the library's own error does not do. */
#include "mysql/conn/db_impl.h"

#include <errmsg.h>
#include <errno.h>
#include <fcntl.h>
#include <malloc.h>
#include <mysql.h>
#include <mysqld_error.h>
#include <netinet/tcp.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/base/text.h"
#include "mysql/conn/db_handle.h"

enum {
    PACKET_BYTES_MAX = 16 << 20, /* Largest packet accepted from a server. */
    BUFFER_BYTES = 2048,         /* Of the library for packets, at first. Most sessions use it only to log in. */
    BROKEN_MIN_MS = 500,         /* Pause after the first broken handshake; doubles, */
    BROKEN_MAX_MS = 300000,      /* up to this. */
};

enum { SECURE_TRANSPORT_REQUIRED = 3159 }; /* Error of a server with require_secure_transport. */

/* Plugins that do not send the password in clear text; dialog and mysql_clear_password would. */
static const char *const AUTH_PLUGINS = "mysql_native_password,client_ed25519,caching_sha2_password,parsec";

void db_library_init(void)
{
    MUST(mysql_library_init(0, NULL, NULL) == 0);
    /* The library keeps this for the process, so it is set before there are threads. */
    MYSQL *any = mysql_init(NULL);
    MUST(any != NULL && mysql_optionsv(any, MYSQL_OPT_NET_BUFFER_LENGTH, &(size_t){BUFFER_BYTES}) == 0);
    mysql_close(any);
    /* Threads may be many: glibc's default of 8 malloc arenas per core would cost more memory than they do. */
    (void)mallopt(M_ARENA_MAX, 2);
    /* Tables for a cluster have room for all its possible servers. In pages of their own the unused part costs nothing;
     * left to itself, glibc soon takes them from the heap, and fills them with zeros. */
    (void)mallopt(M_MMAP_THRESHOLD, 64 << 10);
    (void)mallopt(M_TRIM_THRESHOLD, 1 << 20);
}

void db_library_end(void)
{
    mysql_library_end();
}

static void set(MYSQL *mysql, enum mysql_option option, const void *value)
{
    MUST(mysql_optionsv(mysql, option, value) == 0);
}

/* Since 3.4 the library checks either both CA and host name, or nothing [measured with 3.4 of Debian 13]. */
static bool library_checks_host_with_ca(void)
{
    return mysql_get_client_version() >= 30400;
}

/* Sets each option explicitly, since the library's defaults changed between 3.3 and 3.4. A configured CA is always
 * checked: where the library cannot check it alone, the host name is checked as well. */
static void set_tls(MYSQL *mysql, const struct db_endpoint *endpoint, bool is_stranger)
{
    my_bool is_wanted = db_asks_for_tls(endpoint) && !is_stranger;
    bool has_ca = is_wanted && endpoint->tls_ca[0] != '\0';
    my_bool must_verify_host = has_ca && (endpoint->tls_verify_host || library_checks_host_with_ca());
    my_bool is_enforced = is_wanted || (endpoint->tls_is_demanded && !is_stranger);
    set(mysql, MYSQL_OPT_SSL_ENFORCE, &is_enforced);
    set(mysql, MYSQL_OPT_SSL_VERIFY_SERVER_CERT, &must_verify_host);
    if (!is_wanted) return;
    if (has_ca) set(mysql, MYSQL_OPT_SSL_CA, endpoint->tls_ca);
    if (endpoint->tls_cert[0] != '\0') set(mysql, MYSQL_OPT_SSL_CERT, endpoint->tls_cert);
    if (endpoint->tls_key[0] != '\0') set(mysql, MYSQL_OPT_SSL_KEY, endpoint->tls_key);
}

/* Sets no read or write timeout: they would end long statements, and each request has a deadline of its own. The
 * connect timeout limits only the lookup of the host's address: db_greeting.c does the other waits. */
static void set_options(MYSQL *mysql, const struct db_endpoint *endpoint, bool is_stranger)
{
    /* With a port, "localhost" is a host, not a unix socket. */
    unsigned protocol = endpoint->port != 0 ? MYSQL_PROTOCOL_TCP : MYSQL_PROTOCOL_SOCKET;
    unsigned timeout_s = (endpoint->connect_timeout_ms + 999) / 1000;
    if (timeout_s == 0) timeout_s = 1;
    unsigned off = 0;
    my_bool no = 0;
    size_t packet_bytes = PACKET_BYTES_MAX;
    set(mysql, MYSQL_OPT_PROTOCOL, &protocol);
    set(mysql, MYSQL_OPT_CONNECT_TIMEOUT, &timeout_s);
    set(mysql, MYSQL_OPT_LOCAL_INFILE, &off);
    set(mysql, MYSQL_OPT_RECONNECT, &no);
    set(mysql, MYSQL_OPT_MAX_ALLOWED_PACKET, &packet_bytes);
    set(mysql, MYSQL_SET_CHARSET_NAME, "utf8mb4");
    if (endpoint->port != 0) set(mysql, MARIADB_OPT_RESTRICTED_AUTH, AUTH_PLUGINS); /* A socket has no eavesdropper. */
    if (endpoint->program[0] != '\0') {
        MUST(mysql_optionsv(mysql, MYSQL_OPT_CONNECT_ATTR_ADD, "program_name", endpoint->program) == 0);
    }
    set_tls(mysql, endpoint, is_stranger);
}

/* Status of a connect that the client library ended. A server that sent something is alive, also when it then closed
 * the connection or agrees on no TLS or plugin: an alarm, not a dead server. If the connection was only accepted, the
 * other side may be a firewall or a proxy. */
static enum db_status status_of(const struct db_greeting *greeting)
{
    if (greeting->is_heard) return DB_ERROR;
    if (greeting->error == ECONNREFUSED) return DB_REFUSED;
    return greeting->error == ETIMEDOUT ? DB_TIMED_OUT : DB_UNREACHABLE;
}

/* Replaces the server's own text, which advises a FLUSH that is logged: on a replica, a transaction of its own. */
static const char blocked[] = "this manager's host is blocked (max_connect_errors): run FLUSH LOCAL HOSTS there, on "
                              "MySQL TRUNCATE performance_schema.host_cache";

static void say_why(struct db_result *result, const struct db_greeting *greeting, const char *of_library)
{
    const struct db_endpoint *endpoint = &greeting->conn->endpoint;
    char reason[128];
    struct text t = TEXT_ON(result->error);
    if (endpoint->port == 0) text_addf(&t, "connect to %s: ", endpoint->host);
    else text_addf(&t, "connect to %s:%u: ", endpoint->host, endpoint->port);
    if (greeting->code != 0) {
        text_add(&t, greeting->code == ER_HOST_IS_BLOCKED ? blocked : greeting->text);
    } else if (greeting->lacks_tls) {
        text_add(&t, "the credentials ask for TLS and the server offers none, so Regent does not log in: give the "
                     "server a certificate");
    } else if (greeting->is_accepted && !greeting->is_heard) {
        text_add(&t, "the connection was accepted, and no server answered");
    } else if (greeting->error != 0 && !greeting->is_accepted) {
        text_add(&t, strerror_r(greeting->error, reason, sizeof(reason)));
    } else {
        text_add(&t, of_library);
    }
}

void db_note_no_files(struct db_result *result)
{
    result->status = DB_CANCELED;
    result->code = DB_NO_FILES;
    (void)TEXT_COPY(result->error, "this process or its host has too many open files");
}

/* The library keeps no errno, and without a descriptor the lookup of a name or the reading of a CA fails in other
 * words. So a failure that did not come from the network or the server is tested with a socket of our own. */
static bool lacks_files(const struct db_greeting *greeting, unsigned code)
{
    if (code == CR_IPSOCK_ERROR || code == CR_SOCKET_CREATE_ERROR) return true;
    bool is_tls = code == CR_SSL_CONNECTION_ERROR && greeting->code == 0;
    if (greeting->error != 0 || (greeting->is_accepted && !is_tls)) return false;
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0) return errno == EMFILE || errno == ENFILE;
    (void)close(fd);
    return false;
}

static void why_failed(struct db_result *result, const struct db_greeting *greeting, MYSQL *mysql)
{
    if (lacks_files(greeting, mysql_errno(mysql))) {
        db_note_no_files(result);
        return;
    }
    result->code = greeting->code != 0 ? greeting->code : mysql_errno(mysql);
    if (greeting->lacks_tls) result->code = CR_SSL_CONNECTION_ERROR;
    result->status = db_is_client_error(result->code) ? status_of(greeting) : DB_ERROR;
    say_why(result, greeting, mysql_error(mysql));
}

/* Returns NULL when the login failed, with the reason in 'result'. 'is_stranger': logs in without TLS and password,
 * under a name that no account has. The server refuses that with an error, so it does not count a broken handshake. */
static MYSQL *log_in(struct db_conn *conn, bool is_stranger, struct db_greeting *greeting, struct db_result *result)
{
    const struct db_endpoint *endpoint = &conn->endpoint;
    const char *user = is_stranger ? "regent-is-there" : endpoint->user;
    const char *password = is_stranger ? "" : endpoint->password;
    unsigned long flags = CLIENT_MULTI_STATEMENTS | CLIENT_MULTI_RESULTS;
    MYSQL *mysql = db_handle_new();
    set_options(mysql, endpoint, is_stranger);
    db_greeting_begin(greeting, conn, mysql);
    greeting->needs_tls = db_asks_for_tls(endpoint) && !is_stranger;
    const char *path = endpoint->port == 0 ? endpoint->host : NULL, *host = path != NULL ? "localhost" : endpoint->host;
    MYSQL *is_up = mysql_real_connect(mysql, host, user, password, NULL, endpoint->port, path, flags);
    db_greeting_end();
    if (is_up != NULL) return mysql;
    why_failed(result, greeting, mysql);
    mysql_close(mysql);
    return NULL;
}

/* --- broken handshakes --- */

/* The server is alive, but the handshake fails, for example because another CA signed its certificate. The server
 * counts each such connect as an error of this host, and blocks the host after max_connect_errors in a row. So logins
 * are retried ever more rarely; in between, look_in() only checks whether the server is there. */
static void note_broken(struct db_conn *conn, const struct db_result *result)
{
    struct db_broken *broken = &conn->broken;
    /* A fence kills all clients, also a login under way. A pause after that would hide a sound server. */
    if (result->code == CR_SERVER_LOST && !broken->was_lost && broken->pause_ms == 0) {
        broken->was_lost = true;
        return;
    }
    broken->pause_ms = broken->pause_ms == 0 ? BROKEN_MIN_MS : broken->pause_ms * 2;
    if (broken->pause_ms > BROKEN_MAX_MS) broken->pause_ms = BROKEN_MAX_MS;
    broken->until_ns = uv_hrtime() + broken->pause_ms * 1000000;
    broken->code = result->code;
    (void)TEXT_COPY(broken->error, result->error);
}

static void look_in(struct db_conn *conn, struct db_result *result)
{
    struct db_greeting greeting;
    MYSQL *mysql = log_in(conn, true, &greeting, result);
    if (mysql != NULL) mysql_close(mysql);
    if (result->status == DB_CANCELED) return;
    if (greeting.is_heard && greeting.code == 0) {
        result->status = DB_ERROR;
        result->code = conn->broken.code;
        (void)TEXT_COPY(result->error, conn->broken.error);
    } else {
        /* The server is gone, or refuses every client: when it is back, its handshake may be repaired. */
        conn->broken = (struct db_broken){0};
    }
}

/* A hung statement may be waited for without a limit (hung_max), so the loss of its host must end the session. */
static void keep_alive(int fd)
{
    int on = 1, idle_s = 10, interval_s = 5, probes_n = 3;
    (void)setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof(on));
    (void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle_s, sizeof(idle_s));
    (void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &interval_s, sizeof(interval_s));
    (void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPCNT, &probes_n, sizeof(probes_n));
}

/* A later library may agree with the server on packets that db_packets.c does not know. */
static bool has_known_packets(const MYSQL *mysql)
{
    const unsigned long no_eof = 1ul << 24, optional_names = 1ul << 25, zstd = 1ul << 26, attributes = 1ul << 27;
    unsigned long agreed = mysql->client_flag & mysql->server_capabilities;
    if ((agreed & (CLIENT_COMPRESS | no_eof | optional_names | zstd | attributes)) != 0) return false;
    return (agreed & CLIENT_PROTOCOL_41) != 0;
}

bool db_session_connect(struct db_session *session, struct db_conn *conn, struct db_result *result)
{
    struct db_greeting greeting;
    if (uv_hrtime() < conn->broken.until_ns) {
        look_in(conn, result);
        return false;
    }
    MYSQL *mysql = log_in(conn, false, &greeting, result);
    if (mysql == NULL && result->code == SECURE_TRANSPORT_REQUIRED && !conn->endpoint.tls_is_demanded) {
        conn->endpoint.tls_is_demanded = true;
        *result = (struct db_result){0};
        mysql = log_in(conn, false, &greeting, result);
    }
    if (mysql == NULL && result->status == DB_CANCELED) return false;
    if (mysql == NULL) conn->endpoint.tls_is_demanded = false; /* The server may come back without TLS. */
    bool is_broken = mysql == NULL && greeting.is_heard && db_is_client_error(result->code);
    if (is_broken) note_broken(conn, result);
    else conn->broken = (struct db_broken){0};
    if (mysql == NULL) return false;
    *session = (struct db_session){.mysql = mysql, .endpoint = &conn->endpoint, .fresh = true};
    bool has_tls = mysql_get_ssl_cipher(mysql) != NULL;
    if (has_tls) session->tls = db_tls_share(mysql);
    session->is_direct = has_known_packets(mysql) && (!has_tls || session->tls != NULL);
    keep_alive(db_session_fd(session));
    /* The library does not set this flag, and child processes must not inherit the session. */
    (void)fcntl(db_session_fd(session), F_SETFD, FD_CLOEXEC);
    return true;
}

MYSQL *db_session_second(const struct db_session *session, const char *user, const char *password, unsigned timeout_s)
{
    const struct db_endpoint *endpoint = session->endpoint;
    MYSQL *mysql = db_handle_new();
    set_options(mysql, endpoint, false);
    set(mysql, MYSQL_OPT_READ_TIMEOUT, &timeout_s);
    if (db_asks_for_tls(endpoint)) db_greeting_demand_tls(mysql);
    (void)mysql_real_connect(mysql, endpoint->host, user, password, NULL, endpoint->port, NULL, 0);
    db_greeting_end();
    return mysql;
}

int db_session_fd(const struct db_session *session)
{
    return session->mysql == NULL ? -1 : (int)mysql_get_socket(session->mysql);
}

/* The library holds 20 kB for each session. It always says goodbye, so it gets a socket that leads nowhere. */
void db_session_lighten(struct db_session *session)
{
    int nowhere = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (nowhere < 0) return;
    if (dup3(nowhere, db_session_fd(session), O_CLOEXEC) >= 0) {
        if (session->tls != NULL) db_tls_mute(session->tls);
        mysql_close(session->mysql);
        session->mysql = NULL;
        if (session->tls != NULL) db_tls_resume(session->tls);
    }
    (void)close(nowhere);
}

void db_session_close(struct db_session *session)
{
    if (session->mysql != NULL) mysql_close(session->mysql);
    db_tls_free(session->tls);
    *session = (struct db_session){0};
}
