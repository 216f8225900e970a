/* TLS of the simulated servers. Each has a certificate for its own address, so that clients can check the name. */
#ifndef REGENT_ENDPOINTS_CERTIFICATES_H
#define REGENT_ENDPOINTS_CERTIFICATES_H

#include <openssl/ssl.h>

/* Reads ca.pem, ca.key and server.key in 'dir' (tests/lib/server_tls.py), or ends the program. */
void certificates_open(const char *dir);
X509 *certificates_issue(const char *address);
/* The first SSL_read() begins the handshake. */
SSL *certificates_accept(int fd, X509 *certificate);

#endif
