/* A message as a POST. The URL may be a secret, so no error names it. */
#include <stdlib.h>
#include <string.h>

#include "cmd/regent-notify/notify.h"

enum { TEXT_SIZE = 16 << 10 };

/* A chat would take <!channel> and @all for calls to everybody, and <url|word> for a link. */
static void add_escaped(struct text *t, const char *s)
{
    for (; *s != '\0'; s++) {
        if (*s == '&') text_add(t, "&amp;");
        else if (*s == '<') text_add(t, "&lt;");
        else if (*s == '>') text_add(t, "&gt;");
        else if (*s == '@') text_add(t, "@\u200b");
        else text_addf(t, "%c", *s == '`' ? '\'' : *s);
    }
}

/* To be freed. */
static char *make_body(json_t *message, bool is_for_chat)
{
    static char buffer[TEXT_SIZE];
    struct text t = TEXT_ON(buffer);
    if (!is_for_chat) return json_dumps(message, JSON_COMPACT);
    add_escaped(&t, notify_title(message));
    text_add(&t, "\n```\n");
    add_escaped(&t, notify_text(message));
    text_add(&t, "\n```");
    json_t *json = json_pack("{s:s}", "text", buffer);
    char *body = json_dumps(json, JSON_COMPACT);
    json_decref(json);
    return body;
}

static bool add_headers(struct curl_slist **all, const char *path)
{
    char *text = notify_read(path), *rest = text;
    bool is_right = text != NULL;
    for (const char *line; is_right && (line = strsep(&rest, "\n")) != NULL;) {
        is_right = line[0] == '\0' || (line[0] != ':' && line[strcspn(line, ": ")] == ':');
        if (!is_right) (void)notify_fail(NOTIFY_FAILED, "%s must have lines like Authorization: Bearer ...", path);
        else if (line[0] != '\0') *all = curl_slist_append(*all, line);
    }
    free(text);
    return is_right;
}

static size_t discard(char *data, size_t size, size_t n, void *arg) /* NOLINT: libcurl gives the signature. */
{
    (void)data;
    (void)arg;
    return size * n;
}

static enum notify_exit post(CURL *curl, const char *url, const char *body)
{
    long status;
    if (strncmp(url, "https://", 8) != 0 && strncmp(url, "http://", 7) != 0)
        return notify_fail(NOTIFY_USAGE, "the URL must begin with https:// or http://");
    (void)curl_easy_setopt(curl, CURLOPT_POSTFIELDS, body);
    (void)curl_easy_setopt(curl, CURLOPT_USERAGENT, "regent/" REGENT_VERSION);
    (void)curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, discard);
    CURLcode code = notify_perform(curl, url, &status);
    if (code != CURLE_OK) return notify_explain(code);
    if (status / 100 == 2) return NOTIFY_SENT;
    bool may_pass = status >= 500 || status == 408 || status == 429;
    return notify_fail(may_pass ? NOTIFY_RETRY : NOTIFY_FAILED, "the webhook answers with status %ld%s", status,
                       status / 100 == 3 ? ": a redirect is not followed, so give the final URL" : "");
}

enum notify_exit notify_webhook(CURL *curl, const struct notify_options *o, json_t *message)
{
    if ((o->url == NULL) == (o->url_file == NULL))
        return notify_fail(NOTIFY_USAGE, "webhook wants either --url or --url-file");
    char *url = o->url != NULL ? strdup(o->url) : notify_read(o->url_file), *body = make_body(message, o->slack);
    struct curl_slist *headers = curl_slist_append(NULL, "Content-Type: application/json");
    enum notify_exit code = NOTIFY_FAILED;
    if (body == NULL) (void)notify_fail(NOTIFY_FAILED, "the message is too long");
    if (url != NULL && body != NULL && (o->header_file == NULL || add_headers(&headers, o->header_file))) {
        (void)curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers);
        code = post(curl, url, body);
    }
    curl_slist_free_all(headers);
    free(body);
    free(url);
    return code;
}
