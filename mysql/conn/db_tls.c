/* The client library's TLS, on the loop: db_tls.h.
 *
 * The library has no call that returns its OpenSSL object, but its interface for plugins (ma_pvio.h) shows it. */
#include "mysql/conn/db_tls.h"

#include <mysql.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/must.h"

#include <ma_pvio.h> /* After mysql.h. */

/* The beginning of MARIADB_TLS. Its header, ma_tls.h, needs one that Debian 13 does not install. */
struct library_tls {
    void *data;
    MARIADB_PVIO *io;
    SSL *tls;
};

/* Takes the place of OpenSSL's function in this program. Without a CA of its own, the library calls it for each login,
 * and has no option against that. It would read all CAs of the system, which takes 80 ms with OpenSSL 3.0, also within
 * a failover. Regent never trusts those: it checks a server by ssl-ca, or not at all. */
int SSL_CTX_set_default_verify_paths(SSL_CTX *ctx)
{
    (void)ctx;
    return 1;
}

static bool uses_our_openssl(MYSQL *mysql)
{
    const char *name = NULL;
    if (mariadb_get_infov(mysql, MARIADB_TLS_LIBRARY, &name) != 0 || name == NULL || name[0] == '\0') return false;
    return strncmp(name, OpenSSL_version(OPENSSL_VERSION), strlen(name)) == 0; /* It may leave out the date. */
}

static void forget_issuers(STACK_OF(X509) *chain)
{
    while (sk_X509_num(chain) > 1) X509_free(sk_X509_pop(chain));
}

/* The library reads the CAs again for each session. No handshake follows, and an empty store trusts no server. */
static void forget_handshake(SSL *tls)
{
    X509_STORE *empty = X509_STORE_new();
    MUST(empty != NULL);
    (void)SSL_set_options(tls, SSL_OP_NO_RENEGOTIATION);
    SSL_CTX_set_cert_store(SSL_get_SSL_CTX(tls), empty);
    forget_issuers(SSL_get_peer_cert_chain(tls));
    forget_issuers(SSL_get0_verified_chain(tls));
}

/* 57 kB in all. The library can read without its cache, and OpenSSL holds a whole record anyway. */
static void free_buffers(MARIADB_PVIO *io, SSL *tls)
{
    (void)SSL_set_mode(tls, SSL_MODE_RELEASE_BUFFERS);
    MUST(mysql_optionsv(io->mysql, MYSQL_OPT_CONNECT_ATTR_RESET, NULL) == 0);
    if (io->cache == NULL || io->cache_pos != io->cache + io->cache_size) return;
    free(io->cache);
    io->cache = io->cache_pos = NULL;
    io->cache_size = 0;
}

SSL *db_tls_share(MYSQL *mysql)
{
    MARIADB_PVIO *io = mysql->net.pvio;
    const struct library_tls *inner = io->ctls;
    /* The pointers back show that the library has these structures. */
    if (!uses_our_openssl(mysql) || io->mysql != mysql || inner == NULL || inner->io != io) return NULL;
    SSL *tls = inner->tls;
    MUST(SSL_up_ref(tls) == 1);
    SSL_set_read_ahead(tls, 0); /* No whole record may wait in a buffer. */
    forget_handshake(tls);
    free_buffers(io, tls);
    return tls;
}

void db_tls_free(SSL *tls)
{
    if (tls == NULL) return;
    SSL_free(tls);
    ERR_clear_error(); /* Of a muted goodbye. */
}

/* Returns the library's socket, if any, for leave_memory(). That also frees 'memory'. */
static BIO *enter_memory(SSL *tls, BIO *memory)
{
    BIO *socket = SSL_get_rbio(tls);
    MUST(memory != NULL && (socket == NULL || BIO_up_ref(socket) == 1));
    SSL_set_bio(tls, memory, memory);
    return socket;
}

static void leave_memory(SSL *tls, BIO *socket)
{
    SSL_set_bio(tls, socket, socket);
    if (ERR_peek_error() != 0) ERR_clear_error(); /* The managers' own TLS shares this thread's errors. */
}

char *db_tls_encrypt(SSL *tls, const void *plain, size_t *size)
{
    BIO *out = BIO_new(BIO_s_mem()), *socket = enter_memory(tls, out);
    char *records = NULL;
    size_t written = 0;
    if (SSL_write_ex(tls, plain, *size, &written) == 1 && written == *size) {
        records = malloc(BIO_ctrl_pending(out));
        MUST(records != NULL && BIO_read_ex(out, records, BIO_ctrl_pending(out), size) == 1);
    }
    leave_memory(tls, socket);
    return records;
}

/* 'in' is read-only, so an alert that OpenSSL would answer with ends the session. */
bool db_tls_decrypt(SSL *tls, const uint8_t *data, size_t size, db_tls_take_fn *take, void *arg)
{
    uint8_t plain[SSL3_RT_MAX_PLAIN_LENGTH];
    BIO *in = BIO_new_mem_buf(data, (int)size), *socket = enter_memory(tls, in);
    (void)BIO_set_mem_eof_return(in, -1);
    bool lives = true;
    while (lives && (BIO_ctrl_pending(in) > 0 || SSL_pending(tls) > 0)) {
        if (ERR_peek_error() != 0) ERR_clear_error();
        int n = SSL_read(tls, plain, sizeof(plain));
        lives = n > 0 ? take(arg, plain, (size_t)n) : SSL_get_error(tls, n) == SSL_ERROR_WANT_READ;
    }
    leave_memory(tls, socket);
    return lives;
}

void db_tls_mute(SSL *tls)
{
    SSL_set_shutdown(tls, SSL_SENT_SHUTDOWN | SSL_RECEIVED_SHUTDOWN);
}

void db_tls_resume(SSL *tls)
{
    SSL_set_shutdown(tls, 0);
    SSL_set_bio(tls, NULL, NULL);
    (void)SSL_set_app_data(tls, NULL); /* It was the library's handle. */
    ERR_clear_error();
}
