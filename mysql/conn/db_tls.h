/* The TLS of a session that the client library has established, for use by the loop. Private to mysql/.
 *
 * The library makes the handshake and all checks of the server. Afterwards its OpenSSL object encrypts and decrypts in
 * memory here, so nothing blocks. Between these calls the library can still use it. */
#ifndef REGENT_MYSQL_CONN_DB_TLS_H
#define REGENT_MYSQL_CONN_DB_TLS_H

#include <stddef.h>
#include <stdint.h>

struct ssl_st;
struct st_mysql;

/* After a login with TLS. NULL: the library does not use our OpenSSL. */
struct ssl_st *db_tls_share(struct st_mysql *mysql);
/* NULL is accepted. */
void db_tls_free(struct ssl_st *tls);

/* Returns the records for these bytes, which the caller sends and frees, and their size. NULL: TLS has failed. */
char *db_tls_encrypt(struct ssl_st *tls, const void *plain, size_t *size);

/* False: it wants no more. */
typedef bool db_tls_take_fn(void *arg, const uint8_t *plain, size_t size);
/* Takes any piece of what the server has sent. False: the session is over, by TLS or by 'take'. */
bool db_tls_decrypt(struct ssl_st *tls, const uint8_t *data, size_t size, db_tls_take_fn *take, void *arg);

/* Before mysql_close(), which then sends nothing. */
void db_tls_mute(struct ssl_st *tls);
/* After that, for a session that lives on without the library. */
void db_tls_resume(struct ssl_st *tls);

#endif
