/* regent-notify, a ready hook: sends the message on its stdin as a mail, or to a webhook. It tries once; exit code 75
 * asks the manager for a retry. Or it gives the message to the scripts of orchestrator or MHA: adapter.h. */
#include <getopt.h>
#include <stdarg.h>
#include <unistd.h>

#include "cmd/regent-notify/adapter.h"
#include "lib/text_file.h"

enum { TIMEOUT_S = 8, TIMEOUT_MAX_S = 3600 }; /* Within the default timeout of a hook. */
enum { TEXT_MAX = 4096, FILE_MAX = 16 << 10 };

static const char HELP[] =
    "Usage: regent-notify mail --to ADDRESS[,ADDRESS...] --from ADDRESS [OPTION...]\n"
    "       regent-notify webhook --url URL | --url-file FILE [OPTION...]\n"
    "       regent-notify orchestrator | mha --config FILE [OPTION...]\n"
    "Sends the message that a manager of Regent gives to a hook. See docs/operate/hooks.md.\n\n"
    "mail:\n"
    "  --server URL        smtp://HOST[:PORT] or smtps://HOST[:PORT]; default smtp://localhost\n"
    "  --starttls          require TLS with smtp://\n"
    "  --login-file FILE   one line USER:PASSWORD; requires TLS\n"
    "  --attach FILE       send this file along\n"
    "webhook:\n"
    "  --url-file FILE     for a URL that is a secret\n"
    "  --header-file FILE  headers, one a line, such as Authorization: Bearer ...\n"
    "  --slack             send only {\"text\": ...}, as Slack and Mattermost want it\n"
    "mail and webhook:\n"
    "  --ca-file FILE      trust this CA instead of those of the system\n"
    "  --critical          pass over alarms that are warnings\n"
    "  --timeout SECONDS   for the whole transfer; default 8. Keep the hook's timeout 2 s above it\n"
    "  --test              send a test message, and read none\n"
    "orchestrator and mha run the scripts of that program (docs/start/migrate.md):\n"
    "  --config FILE       its configuration; for MHA also a directory with a CLUSTER.cnf for each cluster\n"
    "  --cluster NAMES     only for these clusters, with commas\n"
    "  --global FILE       the global file of MHA; default /etc/masterha_default.cnf\n"
    "  --domain NAME       orchestrator's {failureClusterDomain}\n"
    "  --test              read the configuration, look for its scripts, and run nothing\n\n"
    "Exit codes: 0 sent, 1 refused for good or a script failed, 2 wrong command line or configuration,\n"
    "3 a script failed that stops no move, 75 try again later.\n";

static char transfer_error[CURL_ERROR_SIZE];

enum notify_exit notify_fail(enum notify_exit code, const char *format, ...)
{
    va_list args;
    fputs("regent-notify: ", stderr);
    va_start(args, format);
    vfprintf(stderr, format, args);
    va_end(args);
    fputc('\n', stderr);
    return code;
}

/* Appends the values of those keys that the message has. */
static void add_values(struct text *t, json_t *message, const char *const *keys, const char *between)
{
    size_t begun = t->len;
    for (; *keys != NULL; keys++) {
        const char *word = text_at(message, *keys);
        if (word[0] != '\0') text_addf(t, "%s%s", t->len > begun ? between : "", word);
    }
}

const char *notify_title(json_t *message)
{
    static char title[200];
    struct text t = TEXT_ON(title);
    const char *severity = text_at(message, "severity");
    const char *about = text_at(message, "title")[0] != '\0' ? "title" : "cause"; /* Older managers send no title. */
    if (text_equal(text_at(message, "state"), "resolved")) text_add(&t, "RESOLVED ");
    else if (severity[0] != '\0') text_add(&t, text_equal(severity, "critical") ? "CRITICAL " : "WARNING ");
    size_t begun = t.len;
    add_values(&t, message, (const char *const[]){"cluster", "server", "channel", "manager", NULL}, "/");
    if (t.len > begun) text_add(&t, ": ");
    add_values(&t, message, (const char *const[]){about, "kind", "result", NULL}, " ");
    text_mark_cut(&t);
    for (char *p = title; *p != '\0'; p++)
        if (*p < ' ' || *p > '~' || *p == '=') *p = '?'; /* "=?" would begin an encoded word in a mail. */
    return title;
}

const char *notify_text(json_t *message)
{
    static char text[TEXT_MAX];
    struct text t = TEXT_ON(text);
    const char *runbook = text_at(message, "runbook");
    bool is_over = text_equal(text_at(message, "state"), "resolved");
    if (is_over) text_add(&t, "This is over, and there is nothing to do. It was:\r\n");
    text_add(&t, text_at(message, "text"));
    if (!is_over && runbook[0] != '\0') text_addf(&t, "\r\nRunbook: docs/operate/runbook.md#%s", runbook);
    text_mark_cut(&t);
    return text;
}

char *notify_read(const char *path)
{
    struct err e = {0};
    char *text;
    size_t size;
    if (text_file_read(path, FILE_MAX, &text, &size, &e) != 0) {
        (void)notify_fail(NOTIFY_FAILED, "%s", e.text);
        return NULL;
    }
    while (size > 0 && text[size - 1] == '\n') text[--size] = '\0';
    return text;
}

CURLcode notify_perform(CURL *curl, const char *url, long *status)
{
    CURLcode code = curl_easy_setopt(curl, CURLOPT_URL, url);
    if (code == CURLE_OK) code = curl_easy_perform(curl);
    *status = 0;
    (void)curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, status);
    return code;
}

enum notify_exit notify_explain(CURLcode code)
{
    bool is_lasting = code == CURLE_UNSUPPORTED_PROTOCOL || code == CURLE_URL_MALFORMAT ||
                      code == CURLE_USE_SSL_FAILED || code == CURLE_PEER_FAILED_VERIFICATION ||
                      code == CURLE_SSL_CACERT_BADFILE;
    return notify_fail(is_lasting ? NOTIFY_FAILED : NOTIFY_RETRY, "%s",
                       transfer_error[0] != '\0' ? transfer_error : curl_easy_strerror(code));
}

/* False after an error of getopt. */
static bool read_options(int argc, char **argv, struct notify_options *o)
{
    const struct {
        const char *name, **text;
        bool *flag;
    } known[] = {
        {"to", &o->to, NULL},           {"from", &o->from, NULL},
        {"server", &o->server, NULL},   {"login-file", &o->login_file, NULL},
        {"url", &o->url, NULL},         {"url-file", &o->url_file, NULL},
        {"ca-file", &o->ca_file, NULL}, {"header-file", &o->header_file, NULL},
        {"slack", NULL, &o->slack},     {"starttls", NULL, &o->starttls},
        {"test", NULL, &o->test},       {"critical", NULL, &o->critical},
        {"attach", &o->attach, NULL},   {"config", &o->config, NULL},
        {"global", &o->global, NULL},   {"cluster", &o->cluster, NULL},
        {"domain", &o->domain, NULL},   {"timeout", &o->timeout, NULL},
    };
    struct option table[ARRAY_LEN(known) + 1] = {0};
    int at = 0, c;
    for (unsigned i = 0; i < ARRAY_LEN(known); i++)
        table[i] = (struct option){known[i].name, known[i].text != NULL ? required_argument : no_argument, NULL, 0};
    while ((c = getopt_long(argc, argv, "", table, &at)) == 0) {
        if (known[at].flag != NULL) *known[at].flag = true;
        else if (*known[at].text != NULL) return notify_fail(NOTIFY_USAGE, "--%s is given twice", known[at].name) == 0;
        else *known[at].text = optarg;
    }
    return c == -1;
}

static json_t *read_message(const struct notify_options *o)
{
    if (o->test) return json_pack("{s:s, s:s}", "kind", "test", "text", "This is a test of regent-notify.");
    json_t *message = isatty(STDIN_FILENO) ? NULL : json_loadf(stdin, 0, NULL);
    if (json_is_object(message)) return message;
    json_decref(message);
    return NULL;
}

static enum notify_exit send_message(bool is_mail, const struct notify_options *o, json_t *message)
{
    uint64_t timeout_s = TIMEOUT_S;
    if (o->timeout != NULL && (!text_to_u64(o->timeout, &timeout_s) || timeout_s == 0 || timeout_s > TIMEOUT_MAX_S))
        return notify_fail(NOTIFY_USAGE, "--timeout wants seconds, from 1 to %d", TIMEOUT_MAX_S);
    if (o->critical && text_equal(text_at(message, "severity"), "warning")) return NOTIFY_SENT;
    CURL *curl = curl_easy_init();
    if (curl == NULL) return notify_fail(NOTIFY_RETRY, "libcurl does not start");
    (void)curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, transfer_error);
    (void)curl_easy_setopt(curl, CURLOPT_TIMEOUT, (long)timeout_s);
#if CURL_AT_LEAST_VERSION(7, 87, 0)
    /* Else it waits for a silent name server after its timeout, and the hook is killed without a retry. */
    (void)curl_easy_setopt(curl, CURLOPT_QUICK_EXIT, 1L);
#endif
    (void)curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, is_mail ? "smtp,smtps" : "http,https");
    if (o->ca_file != NULL) (void)curl_easy_setopt(curl, CURLOPT_CAINFO, o->ca_file);
    if (o->ca_file != NULL) (void)curl_easy_setopt(curl, CURLOPT_CAPATH, NULL);
    enum notify_exit code = is_mail ? notify_mail(curl, o, message) : notify_webhook(curl, o, message);
    curl_easy_cleanup(curl);
    curl_global_cleanup();
    return code;
}

static bool has_wrong_option(const struct notify_options *o, const char *way, bool sends)
{
    bool has_mail_option = o->to || o->from || o->server || o->login_file || o->starttls || o->attach;
    if (has_mail_option && !text_equal(way, "mail")) return true;
    if ((o->url || o->url_file || o->header_file || o->slack) && !text_equal(way, "webhook")) return true;
    if ((o->global && !text_equal(way, "mha")) || (o->domain && !text_equal(way, "orchestrator"))) return true;
    return sends ? o->config || o->cluster : o->ca_file || o->critical || o->timeout;
}

int main(int argc, char **argv)
{
    struct notify_options o = {0};
    for (int i = 1; i < argc; i++)
        if (text_equal(argv[i], "--help")) return fputs(HELP, stdout) < 0;
    if (!read_options(argc, argv, &o)) return NOTIFY_USAGE;
    const char *way = optind == argc - 1 ? argv[optind] : "";
    bool is_mail = text_equal(way, "mail"), is_mha = text_equal(way, "mha");
    bool sends = is_mail || text_equal(way, "webhook");
    if (!sends && !is_mha && !text_equal(way, "orchestrator")) {
        return (int)notify_fail(NOTIFY_USAGE, "give one of mail and webhook, or of orchestrator and mha, and options: "
                                "see regent-notify --help");
    }
    if (has_wrong_option(&o, way, sends))
        return (int)notify_fail(NOTIFY_USAGE, "an option is not for %s: see regent-notify --help", way);
    json_t *message = read_message(&o);
    if (message == NULL) return (int)notify_fail(NOTIFY_USAGE, "stdin has no message of a manager: try --test");
    enum foreign_tool tool = is_mha ? FOREIGN_MHA : FOREIGN_ORCHESTRATOR;
    enum notify_exit code = sends ? send_message(is_mail, &o, message) : notify_adapt(tool, &o, message);
    json_decref(message);
    return (int)code;
}
