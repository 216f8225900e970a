/* HTTP/1.1 over a connection (lib/net/conn.h), for a server. http_parser reads it.
 *
 * Happy path: a whole request goes to the owner, which answers it now or later; then the next one is read. Failure
 * modes: a request that is malformed or too long is answered with its cause, and ends the connection; so does one that
 * is not whole within HTTP_REQUEST_MS. Loop thread only. */
#ifndef REGENT_MANAGER_HTTP_HTTP_H
#define REGENT_MANAGER_HTTP_HTTP_H

#include <http_parser.h>
#include <jansson.h>

#include "lib/net/conn.h"
#include "proto/client.h"

enum {
    HTTP_TARGET_SIZE = 2048,
    HTTP_VALUE_SIZE = 512, /* Of a header that we read. */
    HTTP_BODY_MAX = 128 << 10,
    HTTP_REQUEST_MS = 10000,
    HTTP_IDLE_MS = 75000, /* Longer than Prometheus waits between two scrapes by default. */
};

/* The headers that we read. */
#define HTTP_HEADERS(X)                                                                                               \
    X(AUTHORIZATION, "Authorization") X(CONTENT_TYPE, "Content-Type") X(EXPECT, "Expect")                             \
    X(IDEMPOTENCY_KEY, "Idempotency-Key") X(LAST_EVENT_ID, "Last-Event-ID") X(HAPROXY, "X-Haproxy-Server-State")    \
    X(ACCEPT_ENCODING, "Accept-Encoding")

enum http_header {
#define X(id, name) HEADER_##id,
    HTTP_HEADERS(X)
#undef X
    HTTP_HEADERS_N
};

struct http_request {
    enum http_method method;
    char path[HTTP_TARGET_SIZE];
    const char *query; /* Not decoded; "" when there is none. */
    char headers[HTTP_HEADERS_N][HTTP_VALUE_SIZE];
    char *body; /* NULL: empty. */
    size_t body_size;
};

struct http_response {
    enum http_status status;
    const char *type;
    const char *header; /* One more line, without its end, and never with text of users. May be NULL. */
    const char *body;
    size_t body_size;
    const char *policy; /* What a browser may load for this body. NULL: nothing. */
};

struct http;

struct http_hooks {
    void *arg;
    /* '*request' is valid until it is answered. */
    void (*request)(void *arg, struct http *http, const struct http_request *request);
    void (*closed)(void *arg, struct http *http); /* The last call. */
};

/* Takes over a connection that is ready. NULL when memory is out: it is closed then, and no hook is called. */
struct http *http_take(struct conn *conn, const struct http_hooks *hooks);
/* Borrowed. */
struct conn *http_conn(const struct http *http);

/* Answers the request. */
void http_send(struct http *http, const struct http_response *response);
/* The same with a JSON value, which is released. */
void http_send_json(struct http *http, enum http_status status, const char *header, json_t *json);
/* The same with http_failure(). */
void http_refuse(struct http *http, enum http_status status, const char *header, const char *format, ...)
    REGENT_PRINTF(4, 5);
/* The same with a code that says more than the status. */
void http_refuse_as(struct http *http, enum http_status status, enum client_refusal refusal, const char *text);
/* {"error": TEXT, "code": the usual one of that status}. */
json_t *http_failure(enum http_status status, const char *text);

/* Answers with a body that never ends, and sends a part of it. */
void http_begin_stream(struct http *http, const char *type);
void http_write(struct http *http, const char *text);

/* The parameters of a query as an object of strings. NULL, with the cause in 'e', when it is malformed. */
json_t *http_read_query(const char *query, struct err *e);

#endif
