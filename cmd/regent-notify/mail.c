/* A message as a mail, by SMTP: the sandbox of a manager lets no sendmail gain its rights. Text of users and servers
 * is in the body only. */
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "cmd/regent-notify/notify.h"
#include "lib/clock.h"

enum { ADDRESSES_SIZE = 512, LINE_SIZE = 1024, REPLY_SIZE = 160, BODY_SIZE = 16 << 10 };

static bool is_address(const char *s)
{
    for (const char *p = s; *p != '\0'; p++)
        if (*p <= ' ' || *p > '~' || strchr("<>,;\"()", *p) != NULL) return false;
    return strchr(s, '@') != NULL && strlen(s) < ADDRESSES_SIZE;
}

/* NULL when one is no address. */
static struct curl_slist *split_recipients(const char *list)
{
    char copy[ADDRESSES_SIZE], *rest = copy;
    struct curl_slist *all = NULL;
    bool is_right = TEXT_COPY(copy, list);
    for (const char *one; is_right && (one = strsep(&rest, ",")) != NULL;) {
        one += strspn(one, " ");
        is_right = is_address(one);
        if (is_right) all = curl_slist_append(all, one);
    }
    if (!is_right) curl_slist_free_all(all);
    return is_right ? all : NULL;
}

static struct curl_slist *make_headers(const struct notify_options *o, json_t *message)
{
    char line[LINE_SIZE];
    time_t now = (time_t)(clock_wall().us / 1000000);
    struct tm utc;
    MUST(strftime(line, sizeof line, "Date: %a, %d %b %Y %H:%M:%S +0000", gmtime_r(&now, &utc)) > 0);
    struct curl_slist *all = curl_slist_append(NULL, line);
    (void)snprintf(line, sizeof line, "From: Regent <%s>", o->from);
    all = curl_slist_append(all, line);
    (void)snprintf(line, sizeof line, "To: %s", o->to);
    all = curl_slist_append(all, line);
    (void)snprintf(line, sizeof line, "Subject: [Regent] %s", notify_title(message));
    all = curl_slist_append(all, line);
    (void)snprintf(line, sizeof line, "Message-ID: <%016llx%s>", (unsigned long long)clock_random(),
                   strrchr(o->from, '@'));
    all = curl_slist_append(all, line);
    return curl_slist_append(all, "Auto-Submitted: auto-generated");
}

static curl_mime *make_body(CURL *curl, json_t *message)
{
    static char buffer[BODY_SIZE];
    struct text t = TEXT_ON(buffer);
    const char *key;
    json_t *value;
    text_addf(&t, "%s\r\n\r\n", notify_text(message));
    json_object_foreach(message, key, value)
    {
        char *other = json_is_string(value) ? NULL : json_dumps(value, JSON_ENCODE_ANY);
        if (!json_is_null(value) && !text_equal(key, "text"))
            text_addf(&t, "%s: %s\r\n", key, other != NULL ? other : text_at(message, key));
        free(other);
    }
    text_mark_cut(&t);
    curl_mime *body = curl_mime_init(curl);
    curl_mimepart *part = curl_mime_addpart(body);
    (void)curl_mime_data(part, buffer, CURL_ZERO_TERMINATED);
    (void)curl_mime_type(part, "text/plain; charset=utf-8");
    (void)curl_mime_encoder(part, "quoted-printable");
    return body;
}

static enum notify_exit attach(curl_mime *body, const char *path)
{
    curl_mimepart *part = curl_mime_addpart(body);
    if (curl_mime_filedata(part, path) != CURLE_OK) return notify_fail(NOTIFY_FAILED, "cannot read %s", path);
    (void)curl_mime_encoder(part, "base64");
    return NOTIFY_SENT;
}

static enum notify_exit log_in(CURL *curl, const char *path)
{
    char *login = notify_read(path);
    if (login == NULL) return NOTIFY_FAILED;
    bool is_right = strchr(login, ':') != NULL && strchr(login, '\n') == NULL;
    if (is_right) (void)curl_easy_setopt(curl, CURLOPT_USERPWD, login);
    free(login);
    return is_right ? NOTIFY_SENT : notify_fail(NOTIFY_FAILED, "%s must have one line, USER:PASSWORD", path);
}

/* Keeps the first refusal among the server's replies, but prefers a temporary one: that is worth a retry. */
static size_t note_reply(char *data, size_t size, size_t n, void *refusal) /* NOLINT: libcurl gives the signature. */
{
    char *kept = refusal;
    size_t len = 0;
    if (size * n == 0 || (data[0] != '4' && data[0] != '5')) return size * n;
    if (kept[0] == '4' || kept[0] == data[0]) return size * n;
    for (; len < size * n && len < REPLY_SIZE - 1 && data[len] >= ' '; len++) kept[len] = data[len];
    kept[len] = '\0';
    return size * n;
}

static enum notify_exit transfer(CURL *curl, const struct notify_options *o)
{
    const char *server = o->server != NULL ? o->server : "smtp://localhost";
    static char refusal[REPLY_SIZE];
    long status;
    if (strncmp(server, "smtp://", 7) != 0 && strncmp(server, "smtps://", 8) != 0)
        return notify_fail(NOTIFY_USAGE, "--server wants smtp://HOST[:PORT] or smtps://HOST[:PORT]");
    if (o->login_file != NULL && log_in(curl, o->login_file) != NOTIFY_SENT) return NOTIFY_FAILED;
    if (o->login_file != NULL || o->starttls) (void)curl_easy_setopt(curl, CURLOPT_USE_SSL, (long)CURLUSESSL_ALL);
    (void)curl_easy_setopt(curl, CURLOPT_MAIL_FROM, o->from);
    (void)curl_easy_setopt(curl, CURLOPT_MAIL_RCPT_ALLLOWFAILS, 1L); /* A colleague who has left must not stop it. */
    (void)curl_easy_setopt(curl, CURLOPT_HEADERFUNCTION, note_reply);
    (void)curl_easy_setopt(curl, CURLOPT_HEADERDATA, (void *)refusal);
    CURLcode code = notify_perform(curl, server, &status);
    if (refusal[0] == '\0' || code == CURLE_OPERATION_TIMEDOUT)
        return code == CURLE_OK ? NOTIFY_SENT : notify_explain(code);
    /* A retry would repeat the mail for those that have it. */
    if (code == CURLE_OK) return notify_fail(NOTIFY_FAILED, "the mail is sent, but not to all: %s", refusal);
    return notify_fail(refusal[0] == '4' ? NOTIFY_RETRY : NOTIFY_FAILED, "the mail server refuses: %s", refusal);
}

enum notify_exit notify_mail(CURL *curl, const struct notify_options *o, json_t *message)
{
    if (o->from == NULL || !is_address(o->from))
        return notify_fail(NOTIFY_USAGE, "mail wants --from and one address, like regent@example.com");
    struct curl_slist *recipients = o->to != NULL ? split_recipients(o->to) : NULL;
    if (recipients == NULL)
        return notify_fail(NOTIFY_USAGE,
                           "mail wants --to and addresses like dba@example.com, with commas between them");
    struct curl_slist *headers = make_headers(o, message);
    curl_mime *body = make_body(curl, message);
    (void)curl_easy_setopt(curl, CURLOPT_MAIL_RCPT, recipients);
    (void)curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers);
    (void)curl_easy_setopt(curl, CURLOPT_MIMEPOST, body);
    enum notify_exit code = o->attach != NULL ? attach(body, o->attach) : NOTIFY_SENT;
    if (code == NOTIFY_SENT) code = transfer(curl, o);
    curl_mime_free(body);
    curl_slist_free_all(headers);
    curl_slist_free_all(recipients);
    return code;
}
