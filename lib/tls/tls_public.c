/* TLS for programs of others: tls_public.h. */
#include "lib/tls/tls_public.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <openssl/err.h>

#include "lib/base/text.h"
#include "lib/file.h"
#include "lib/tls/tls_private.h"

enum { FILES_N = 4, CERT_LIST_MAX = 32 << 10 };

struct tls_public {
    struct tls_public_files files;
    struct file_look looks[FILES_N];
    SSL_CTX *context;
};

static int refuse(const char *path, const char *expected, struct err *e)
{
    if (access(path, R_OK) != 0) return err_errno(e, -errno, "cannot read %s", path);
    return err_set(e, -EINVAL, "%s is not %s (%s)", path, expected, tls__queue_text());
}

static int trust_clients(SSL_CTX *ctx, const struct tls_public_files *files, struct err *e)
{
    X509_STORE *store = SSL_CTX_get_cert_store(ctx);
    if (X509_STORE_load_file(store, files->client_ca) != 1) return refuse(files->client_ca, "a CA in PEM", e);
    SSL_CTX_set_client_CA_list(ctx, SSL_load_client_CA_file(files->client_ca)); /* Browsers offer no others. */
    /* A list of revocations stays in force beyond its date, as among the managers. */
    SSL_CTX_set_verify(ctx, SSL_VERIFY_PEER, tls__pass_crl_date);
    (void)X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN);
    if (files->client_crl[0] == '\0') return 0;
    X509_LOOKUP *lookup = X509_STORE_add_lookup(store, X509_LOOKUP_file());
    if (lookup == NULL || X509_load_crl_file(lookup, files->client_crl, X509_FILETYPE_PEM) <= 0)
        return refuse(files->client_crl, "a list of revoked certificates in PEM", e);
    (void)X509_STORE_set_flags(store, X509_V_FLAG_CRL_CHECK);
    return 0;
}

static int set_up(SSL_CTX *ctx, const struct tls_public_files *files, struct err *e)
{
    static char no_passphrase[] = ""; /* Else OpenSSL asks on the terminal. */
    (void)SSL_CTX_set_min_proto_version(ctx, TLS1_2_VERSION);
    (void)SSL_CTX_set_cipher_list(ctx, "ECDHE+AESGCM:ECDHE+CHACHA20");
    /* A resumed session would keep a certificate that was revoked since. */
    (void)SSL_CTX_set_options(ctx, SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION);
    (void)SSL_CTX_set_session_cache_mode(ctx, SSL_SESS_CACHE_OFF);
    (void)SSL_CTX_set_num_tickets(ctx, 0);
    (void)SSL_CTX_set_mode(ctx, SSL_MODE_RELEASE_BUFFERS);
    SSL_CTX_set_max_cert_list(ctx, CERT_LIST_MAX);
    SSL_CTX_set_default_passwd_cb_userdata(ctx, no_passphrase);
    if (SSL_CTX_use_certificate_chain_file(ctx, files->cert) != 1)
        return refuse(files->cert, "a certificate in PEM", e);
    if (SSL_CTX_use_PrivateKey_file(ctx, files->key, SSL_FILETYPE_PEM) != 1 || SSL_CTX_check_private_key(ctx) != 1)
        return refuse(files->key, "the key of that certificate, in PEM and without a passphrase", e);
    return files->client_ca[0] != '\0' ? trust_clients(ctx, files, e) : 0;
}

static bool look_again(struct tls_public *t)
{
    const char *paths[FILES_N] = {t->files.cert, t->files.key, t->files.client_ca, t->files.client_crl};
    bool has_changed = false;
    for (unsigned i = 0; i < FILES_N; i++) has_changed |= file_has_changed(paths[i], &t->looks[i]);
    return has_changed;
}

static int load(struct tls_public *t, struct err *e)
{
    ERR_clear_error();
    SSL_CTX *ctx = SSL_CTX_new(TLS_server_method());
    int rv = ctx != NULL ? set_up(ctx, &t->files, e) : err_errno(e, -ENOMEM, "TLS");
    ERR_clear_error();
    SSL_CTX_free(rv == 0 ? t->context : ctx);
    if (rv == 0) t->context = ctx;
    return rv;
}

struct tls_public *tls_public_open(const struct tls_public_files *files, struct err *e)
{
    struct tls_public *t = calloc(1, sizeof *t);
    if (t == NULL) {
        (void)err_errno(e, -ENOMEM, "TLS");
        return NULL;
    }
    t->files = *files;
    (void)look_again(t);
    if (load(t, e) == 0) return t;
    free(t);
    return NULL;
}

void tls_public_close(struct tls_public *t)
{
    if (t != NULL) SSL_CTX_free(t->context);
    free(t);
}

int tls_public_refresh(struct tls_public *t, struct err *e)
{
    if (!look_again(t)) return 0;
    int rv = load(t, e);
    return rv == 0 ? 1 : rv;
}

SSL *tls_public_accept_new(struct tls_public *t)
{
    SSL *ssl = SSL_new(t->context);
    if (ssl != NULL) SSL_set_accept_state(ssl);
    return ssl;
}

void tls_public_why(SSL *ssl, struct err *e)
{
    long result = SSL_get_verify_result(ssl);
    int reason = ERR_GET_REASON(ERR_peek_error());
    if (result != X509_V_OK) (void)err_set(e, -EACCES, "its certificate: %s", X509_verify_cert_error_string(result));
    else if (reason == SSL_R_HTTP_REQUEST) (void)err_set(e, -EPROTO, "it uses http:// on a port for https://");
    else (void)err_set(e, -EPROTO, "TLS: %s", tls__queue_text());
    ERR_clear_error();
}

bool tls_public_client(SSL *ssl, char name[TLS_COMMON_NAME_SIZE])
{
    X509 *cert = SSL_get0_peer_certificate(ssl);
    if (cert == NULL || SSL_get_verify_result(ssl) != X509_V_OK) return false;
    if (X509_cmp_current_time(X509_get0_notAfter(cert)) <= 0) return false;
    const X509_NAME *subject = X509_get_subject_name(cert);
    int at = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
    if (at < 0 || X509_NAME_get_index_by_NID(subject, NID_commonName, at) >= 0) return false;
    unsigned char *text = NULL;
    int len = ASN1_STRING_to_UTF8(&text, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at)));
    bool is_whole = len > 0 && strlen((char *)text) == (size_t)len &&
                    text_copy(name, TLS_COMMON_NAME_SIZE, (char *)text);
    OPENSSL_free(text);
    return is_whole;
}
