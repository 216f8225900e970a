/* TLS for programs of others, such as browsers and curl: any server certificate, and optional client certificates.
 * The rules among managers, agents and operators are in lib/tls/tls.h. Loop thread only. */
#ifndef REGENT_TLS_PUBLIC_H
#define REGENT_TLS_PUBLIC_H

#include "lib/tls/tls.h"

enum { TLS_COMMON_NAME_SIZE = 65 };

/* PEM files. Without 'client_ca' no client is asked for a certificate; 'client_crl' may be empty too. */
struct tls_public_files {
    char cert[TLS_PATH_SIZE], key[TLS_PATH_SIZE], client_ca[TLS_PATH_SIZE], client_crl[TLS_PATH_SIZE];
};

struct tls_public;

/* Reads the files. NULL, with 'e' filled, when one cannot be used. Else tls_public_close(); NULL is fine there. */
struct tls_public *tls_public_open(const struct tls_public_files *files, struct err *e) MUST_CHECK;
void tls_public_close(struct tls_public *t);

/* Reads the files again if one has changed. Returns 1 then, 0 when none has; or negative errno, and the old ones stay
 * in force. */
int tls_public_refresh(struct tls_public *t, struct err *e) MUST_CHECK;

/* As tls_accept_new() and tls_why(). */
SSL *tls_public_accept_new(struct tls_public *t) MUST_CHECK;
void tls_public_why(SSL *ssl, struct err *e);

/* The common name of the client's certificate. False when it has shown none, or that has expired meanwhile. */
bool tls_public_client(SSL *ssl, char name[TLS_COMMON_NAME_SIZE]);

#endif
