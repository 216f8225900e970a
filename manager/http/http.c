/* HTTP for a server: http.h. */
#include "manager/http/http.h"

#include <ctype.h>
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "lib/base/text.h"
#include "manager/ops/report.h"

enum { NAME_SIZE = 32, HEAD_SIZE = 1024, LINGER_MS = 2000 };

enum phase {
    PHASE_IDLE,
    PHASE_READING,
    PHASE_ANSWERING,
    PHASE_OVER, /* No request is read any more. */
};

struct http {
    struct conn *conn;
    struct http_hooks hooks;
    http_parser parser;
    enum phase phase;
    bool is_last;     /* The connection ends with this answer. */
    bool is_chunked;  /* Of a stream. */
    bool is_in_value; /* The parser delivers names and values in pieces. */
    char name[NAME_SIZE];
    enum http_header header; /* The one that is being read; HTTP_HEADERS_N: another one. */
    enum http_status refusal;
    const char *why; /* Of the refusal. */
    struct http_request request;
};

static const char *const header_names[HTTP_HEADERS_N] = {
#define X(id, name) name,
    HTTP_HEADERS(X)
#undef X
};

/* --- writing --- */

static void send_text(struct http *h, const char *text)
{
    (void)!conn_write(h->conn, text, strlen(text)); /* A failure closes the connection. */
}

static void add_head(const struct http *h, const struct http_response *r, struct text *head)
{
    text_addf(head, "HTTP/1.1 %d %s\r\nContent-Type: %s\r\nConnection: %s\r\n", (int)r->status,
              http_status_str(r->status), r->type, h->is_last ? "close" : "keep-alive");
    text_addf(head, "Cache-Control: no-store\r\nX-Content-Type-Options: nosniff\r\nContent-Security-Policy: %s\r\n",
              r->policy != NULL ? r->policy : "default-src 'none'; frame-ancestors 'none'");
    if (r->header != NULL) text_addf(head, "%s\r\n", r->header);
}

static void forget_request(struct http *h)
{
    free(h->request.body);
    explicit_bzero(&h->request, sizeof h->request); /* It has a token. */
}

void http_send(struct http *h, const struct http_response *r)
{
    char buffer[HEAD_SIZE];
    struct text head = TEXT_ON(buffer);
    size_t size = h->request.method == HTTP_OPTIONS ? 0 : r->body_size;
    bool is_whole = h->phase == PHASE_ANSWERING;
    add_head(h, r, &head);
    text_addf(&head, "Content-Length: %zu\r\n\r\n", size);
    MUST(!head.cut);
    const struct iovec parts[] = {{buffer, head.len}, {(void *)r->body, h->request.method == HTTP_HEAD ? 0 : size}};
    (void)!conn_writev(h->conn, parts, 2);
    forget_request(h);
    h->phase = h->is_last ? PHASE_OVER : PHASE_IDLE;
    /* Closing while the client still sends would reset the connection, and take the answer with it. */
    conn_set_deadline(h->conn, is_whole ? HTTP_IDLE_MS : LINGER_MS, CONN_NOT_REFUSED, "it was idle");
    if (h->is_last && is_whole) conn_finish(h->conn, "it was answered");
}

void http_send_json(struct http *h, enum http_status status, const char *header, json_t *json)
{
    char *text = json_dumps(json, JSON_COMPACT);
    MUST(text != NULL);
    json_decref(json);
    size_t len = strlen(text);
    text[len] = '\n';
    http_send(h, &(struct http_response){status, "application/json", header, text, len + 1, NULL});
    free(text);
}

static const char *code_of(enum http_status status)
{
    if (status == HTTP_STATUS_UNAUTHORIZED) return "unauthorized";
    if (status == HTTP_STATUS_FORBIDDEN) return "forbidden";
    if (status == HTTP_STATUS_NOT_FOUND) return "not_found";
    if (status == HTTP_STATUS_CONFLICT) return "busy";
    if (status == HTTP_STATUS_TOO_MANY_REQUESTS) return "too_many_requests";
    return status < HTTP_STATUS_INTERNAL_SERVER_ERROR ? "bad_request" : "failed";
}

json_t *http_failure(enum http_status status, const char *text)
{
    return json_pack("{s:o, s:s}", "error", report_string(text), "code", code_of(status));
}

void http_refuse_as(struct http *h, enum http_status status, enum client_refusal refusal, const char *text)
{
    json_t *json = json_object();
    report_add_failure(json, refusal, text);
    http_send_json(h, status, NULL, json);
}

void http_refuse(struct http *h, enum http_status status, const char *header, const char *format, ...)
{
    char text[1024];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(text, sizeof text, format, args);
    va_end(args);
    http_send_json(h, status, header, http_failure(status, text));
}

void http_begin_stream(struct http *h, const char *type)
{
    char buffer[HEAD_SIZE];
    struct text head = TEXT_ON(buffer);
    h->is_last = true;
    h->is_chunked = h->parser.http_major == 1 && h->parser.http_minor >= 1;
    /* The header keeps nginx from holding the events back. */
    add_head(h, &(struct http_response){.status = HTTP_STATUS_OK, .type = type, .header = "X-Accel-Buffering: no"},
             &head);
    text_add(&head, h->is_chunked ? "Transfer-Encoding: chunked\r\n\r\n" : "\r\n");
    send_text(h, buffer);
    forget_request(h);
    h->phase = PHASE_OVER;
}

void http_write(struct http *h, const char *text)
{
    char size[24], end[] = "\r\n";
    MUST(text[0] != '\0'); /* An empty chunk would end the stream. */
    int len = snprintf(size, sizeof size, "%zx\r\n", strlen(text));
    const struct iovec parts[] = {{size, (size_t)len}, {(void *)text, strlen(text)}, {end, 2}};
    if (h->is_chunked) (void)!conn_writev(h->conn, parts, 3);
    else send_text(h, text);
}

/* --- reading --- */

static int stop(struct http *h, enum http_status status, const char *why)
{
    h->refusal = status;
    h->why = why;
    return -1;
}

static bool append(char *to, size_t size, const char *at, size_t len)
{
    size_t used = strlen(to);
    if (len >= size - used) return false;
    memcpy(to + used, at, len);
    to[used + len] = '\0';
    return true;
}

static int on_begin(http_parser *p)
{
    struct http *h = p->data;
    h->phase = PHASE_READING;
    h->is_in_value = true;
    conn_set_deadline(h->conn, HTTP_REQUEST_MS, CONN_REFUSED_DEADLINE, "its request came too slowly");
    return 0;
}

static int on_url(http_parser *p, const char *at, size_t len)
{
    struct http *h = p->data;
    if (append(h->request.path, sizeof h->request.path, at, len)) return 0;
    return stop(h, HTTP_STATUS_URI_TOO_LONG, "the URL has more than 2047 bytes");
}

static int on_name(http_parser *p, const char *at, size_t len)
{
    struct http *h = p->data;
    if (h->is_in_value) h->name[0] = '\0';
    h->is_in_value = false;
    if (!append(h->name, sizeof h->name, at, len)) (void)TEXT_COPY(h->name, "?");
    return 0;
}

static int on_value(http_parser *p, const char *at, size_t len)
{
    struct http *h = p->data;
    if (!h->is_in_value) {
        h->header = 0;
        while (h->header < HTTP_HEADERS_N && strcasecmp(h->name, header_names[h->header]) != 0) h->header++;
        if (h->header < HTTP_HEADERS_N) h->request.headers[h->header][0] = '\0'; /* The last of its name counts. */
    }
    h->is_in_value = true;
    if (h->header == HTTP_HEADERS_N || append(h->request.headers[h->header], HTTP_VALUE_SIZE, at, len)) return 0;
    return stop(h, HTTP_STATUS_REQUEST_HEADER_FIELDS_TOO_LARGE, "a header has more than 511 bytes");
}

static const char TOO_LARGE[] = "the body has more than 128 KiB";

static int on_head(http_parser *p)
{
    struct http *h = p->data;
    if ((p->flags & F_CONTENTLENGTH) != 0 && p->content_length > HTTP_BODY_MAX)
        return stop(h, HTTP_STATUS_PAYLOAD_TOO_LARGE, TOO_LARGE);
    if (strcasecmp(h->request.headers[HEADER_EXPECT], "100-continue") == 0)
        send_text(h, "HTTP/1.1 100 Continue\r\n\r\n");
    p->upgrade = 0; /* curl --http2 asks for one, and may be answered as if it had not. */
    return 0;
}

static int on_body(http_parser *p, const char *at, size_t len)
{
    struct http *h = p->data;
    struct http_request *r = &h->request;
    if (len > HTTP_BODY_MAX - r->body_size) return stop(h, HTTP_STATUS_PAYLOAD_TOO_LARGE, TOO_LARGE);
    if (r->body == NULL) r->body = malloc(HTTP_BODY_MAX);
    if (r->body == NULL) return stop(h, HTTP_STATUS_SERVICE_UNAVAILABLE, "out of memory");
    memcpy(r->body + r->body_size, at, len);
    r->body_size += len;
    return 0;
}

static int on_complete(http_parser *p)
{
    struct http *h = p->data;
    h->phase = PHASE_ANSWERING;
    h->is_last = http_should_keep_alive(p) == 0;
    http_parser_pause(p, 1);
    return 0;
}

static void deliver(struct http *h)
{
    struct http_request *r = &h->request;
    char *mark = strchr(r->path, '?');
    if (mark != NULL) *mark = '\0';
    r->query = mark != NULL ? mark + 1 : "";
    r->method = (enum http_method)h->parser.method;
    for (unsigned i = 0; i < HTTP_HEADERS_N; i++) {
        for (size_t n = strlen(r->headers[i]); n > 0 && isblank((unsigned char)r->headers[i][n - 1]); n--)
            r->headers[i][n - 1] = '\0';
    }
    http_parser_pause(&h->parser, 0);
    conn_set_deadline(h->conn, 0, CONN_NOT_REFUSED, "");
    h->hooks.request(h->hooks.arg, h, r);
}

static void refuse_malformed(struct http *h, bool is_tls)
{
    h->is_last = true;
    if (h->why != NULL) http_refuse(h, h->refusal, NULL, "%s", h->why);
    else if (is_tls) http_refuse(h, HTTP_STATUS_BAD_REQUEST, NULL, "this port has no TLS: use http://");
    else http_refuse(h, HTTP_STATUS_BAD_REQUEST, NULL, "this is no HTTP request: %s",
                     http_errno_description(HTTP_PARSER_ERRNO(&h->parser)));
}

static void on_bytes(void *arg, struct conn *conn, const uint8_t *data, size_t size)
{
    enum { TLS_HANDSHAKE = 22 };
    static const http_parser_settings settings = {
        .on_message_begin = on_begin, .on_url = on_url, .on_header_field = on_name, .on_header_value = on_value,
        .on_headers_complete = on_head, .on_body = on_body, .on_message_complete = on_complete};
    struct http *h = arg;
    (void)conn;
    /* A request that comes before the last answer is dropped, which "Connection: close" tells the client: else one
     * packet full of requests could keep the loop for long. */
    if (h->phase == PHASE_ANSWERING) h->is_last = true;
    if (h->phase != PHASE_IDLE && h->phase != PHASE_READING) return;
    size_t done = http_parser_execute(&h->parser, &settings, (const char *)data, size);
    if (h->phase == PHASE_ANSWERING) {
        h->is_last |= done < size;
        deliver(h);
    } else if (HTTP_PARSER_ERRNO(&h->parser) != HPE_OK) {
        refuse_malformed(h, data[0] == TLS_HANDSHAKE);
    }
}

static void on_closed(void *arg, struct conn *conn, const char *why)
{
    struct http *h = arg;
    (void)conn;
    (void)why;
    h->hooks.closed(h->hooks.arg, h);
    forget_request(h);
    free(h);
}

struct http *http_take(struct conn *conn, const struct http_hooks *hooks)
{
    struct http *h = calloc(1, sizeof *h);
    if (h == NULL) {
        conn_close(conn, "out of memory");
        return NULL;
    }
    h->conn = conn;
    h->hooks = *hooks;
    http_parser_init(&h->parser, HTTP_REQUEST);
    h->parser.data = h;
    conn_set_hooks(conn, &(struct conn_hooks){.arg = h, .bytes = on_bytes, .closed = on_closed});
    conn_set_deadline(conn, HTTP_IDLE_MS, CONN_NOT_REFUSED, "it was idle");
    return h;
}

struct conn *http_conn(const struct http *h)
{
    return h->conn;
}

/* --- queries --- */

/* False for a broken escape, or one of NUL. */
static bool decode(const char *from, size_t len, char *to)
{
    for (size_t i = 0; i < len; i++, to++) {
        *to = from[i] == '+' ? ' ' : from[i];
        if (from[i] != '%') continue;
        if (len - i < 3 || !isxdigit((unsigned char)from[i + 1]) || !isxdigit((unsigned char)from[i + 2])) return false;
        *to = (char)strtol((char[]){from[i + 1], from[i + 2], '\0'}, NULL, 16);
        if (*to == '\0') return false;
        i += 2;
    }
    *to = '\0';
    return true;
}

static int read_pair(json_t *to, const char *pair, size_t len, struct err *e)
{
    char name[HTTP_TARGET_SIZE], value[HTTP_TARGET_SIZE] = "";
    size_t name_len = strcspn(pair, "=&");
    MUST(len < HTTP_TARGET_SIZE);
    if (!decode(pair, name_len, name) || (name_len < len && !decode(pair + name_len + 1, len - name_len - 1, value)))
        return err_set(e, -EINVAL, "the query has a wrong %%-escape");
    if (json_object_get(to, name) != NULL) return err_set(e, -EINVAL, "the query has \"%.60s\" twice", name);
    if (json_object_set_new(to, name, json_string(value)) == 0) return 0;
    return err_set(e, -EINVAL, "the query is not UTF-8");
}

json_t *http_read_query(const char *query, struct err *e)
{
    json_t *all = json_object();
    while (*query != '\0') {
        size_t len = strcspn(query, "&");
        if (len > 0 && read_pair(all, query, len, e) != 0) {
            json_decref(all);
            return NULL;
        }
        query += len + (query[len] == '&');
    }
    return all;
}
