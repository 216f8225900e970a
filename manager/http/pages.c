/* The files of the dashboard: pages.h. */
#include "manager/http/pages.h"

#include <stdlib.h>
#include <string.h>
#define ZLIB_CONST
#include <zlib.h>

#include "lib/base/text.h"

static const unsigned char html[] = {
#embed "../../web/dist/index.html"
};
static const unsigned char script[] = {
#embed "../../web/dist/app.js"
};
static const unsigned char style[] = {
#embed "../../web/dist/app.css"
};
static const unsigned char icon[] = {
#embed "../../web/dist/icon.svg"
};
static const unsigned char manual[] = {
#embed <manual.txt> /* The Makefile makes it. */
};

static const struct page {
    const char *path, *type;
    const unsigned char *bytes;
    size_t size;
} all[] = {
    {"/", "text/html; charset=utf-8", html, sizeof html},
    {"/app.js", "text/javascript; charset=utf-8", script, sizeof script},
    {"/app.css", "text/css; charset=utf-8", style, sizeof style},
    {"/icon.svg", "image/svg+xml", icon, sizeof icon},
    {"/manual.txt", "text/plain; charset=utf-8", manual, sizeof manual},
};
static_assert(ARRAY_LEN(all) == PAGES_N, "one buffer for each file");

/* No inline code, no other site, no frame around it, and no text that the browser would parse as markup. */
static const char POLICY[] = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; "
                             "connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
                             "require-trusted-types-for 'script'";

/* NULL when memory is out. */
static unsigned char *pack(const struct page *page, size_t *size)
{
    enum { GZIP_WINDOW_BITS = 15 + 16, MEMORY_LEVEL = 8 };
    z_stream z = {.next_in = page->bytes, .avail_in = (uInt)page->size};
    if (deflateInit2(&z, Z_DEFAULT_COMPRESSION, Z_DEFLATED, GZIP_WINDOW_BITS, MEMORY_LEVEL, Z_DEFAULT_STRATEGY) != Z_OK)
        return NULL;
    z.avail_out = (uInt)deflateBound(&z, z.avail_in);
    unsigned char *packed = z.next_out = malloc(z.avail_out);
    if (packed != NULL) MUST(deflate(&z, Z_FINISH) == Z_STREAM_END);
    *size = z.total_out;
    (void)deflateEnd(&z);
    return packed;
}

static bool takes_gzip(const struct http_request *r)
{
    const char *named = strstr(r->headers[HEADER_ACCEPT_ENCODING], "gzip");
    if (named == NULL) return false;
    const char *rest = named + strlen("gzip"), *weight = memchr(rest, '=', strcspn(rest, ","));
    return weight == NULL || strtod(weight + 1, NULL) > 0;
}

bool pages_answer(struct pages *pages, struct http *http, const struct http_request *r)
{
    unsigned i = 0;
    while (i < PAGES_N && !text_equal(all[i].path, r->path)) i++;
    if (i == PAGES_N) return false;
    if (r->method != HTTP_GET && r->method != HTTP_HEAD) {
        http_refuse(http, HTTP_STATUS_METHOD_NOT_ALLOWED, "Allow: GET, HEAD", "%s wants GET", r->path);
        return true;
    }
    struct http_response response = {.status = HTTP_STATUS_OK, .type = all[i].type, .body = (const char *)all[i].bytes,
                                     .body_size = all[i].size, .policy = POLICY};
    if (takes_gzip(r) && pages->packed[i].data == NULL) pages->packed[i].data = pack(&all[i], &pages->packed[i].size);
    if (takes_gzip(r) && pages->packed[i].data != NULL) {
        response.header = "Content-Encoding: gzip";
        response.body = (const char *)pages->packed[i].data;
        response.body_size = pages->packed[i].size;
    }
    http_send(http, &response);
    return true;
}

void pages_fini(struct pages *pages)
{
    for (unsigned i = 0; i < PAGES_N; i++) free(pages->packed[i].data);
}
