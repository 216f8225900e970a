/* TLS of the simulated servers: certificates.h. */
#include "tests/tools/endpoints/certificates.h"

#include <errno.h>
#include <limits.h>
#include <openssl/x509v3.h>
#include <string.h>

#include "lib/base/text.h"

enum { VALID_S = 86400 };

static SSL_CTX *context;
static X509 *ca;
static EVP_PKEY *ca_key, *key;

static FILE *open_in(const char *dir, const char *name)
{
    char path[PATH_MAX];
    TEXT_FORMAT(path, "%s/%s", dir, name);
    FILE *file = fopen(path, "re");
    if (file != NULL) return file;
    fprintf(stderr, "endpoints: cannot read %s: %s\n", path, strerror(errno));
    exit(1);
}

static EVP_PKEY *read_key(const char *dir, const char *name)
{
    FILE *file = open_in(dir, name);
    EVP_PKEY *found = PEM_read_PrivateKey(file, NULL, NULL, NULL);
    (void)fclose(file);
    return found;
}

void certificates_open(const char *dir)
{
    FILE *file = open_in(dir, "ca.pem");
    ca = PEM_read_X509(file, NULL, NULL, NULL);
    (void)fclose(file);
    ca_key = read_key(dir, "ca.key");
    key = read_key(dir, "server.key");
    context = SSL_CTX_new(TLS_server_method());
    MUST(ca != NULL && ca_key != NULL && key != NULL && context != NULL);
    MUST(SSL_CTX_add1_chain_cert(context, ca) == 1); /* A real server sends its ssl_ca along. */
    /* OpenSSL's default. A system may prefer P-384, which one thread cannot compute for a thousand servers. */
    MUST(SSL_CTX_set1_groups_list(context, "X25519") == 1);
    SSL_CTX_set_read_ahead(context, 1);
    SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS);
}

X509 *certificates_issue(const char *address)
{
    static long serial;
    char name[64];
    TEXT_FORMAT(name, "IP:%s", address);
    X509 *x = X509_new();
    X509_EXTENSION *names = X509V3_EXT_conf_nid(NULL, NULL, NID_subject_alt_name, name);
    MUST(x != NULL && names != NULL && X509_set_version(x, X509_VERSION_3) && X509_add_ext(x, names, -1));
    X509_EXTENSION_free(names);
    MUST(X509_NAME_add_entry_by_txt(X509_get_subject_name(x), "CN", MBSTRING_ASC, (const uint8_t *)address, -1, -1, 0));
    MUST(ASN1_INTEGER_set(X509_get_serialNumber(x), ++serial) && X509_set_issuer_name(x, X509_get_subject_name(ca)));
    MUST(X509_gmtime_adj(X509_getm_notBefore(x), 0) && X509_gmtime_adj(X509_getm_notAfter(x), VALID_S));
    MUST(X509_set_pubkey(x, key) && X509_sign(x, ca_key, EVP_sha256()));
    return x;
}

SSL *certificates_accept(int fd, X509 *certificate)
{
    SSL *ssl = SSL_new(context);
    MUST(ssl != NULL && SSL_set_fd(ssl, fd) && SSL_use_certificate(ssl, certificate) && SSL_use_PrivateKey(ssl, key));
    SSL_set_accept_state(ssl);
    return ssl;
}
