/* regent-notify: shared by its parts. */
#ifndef REGENT_CMD_NOTIFY_H
#define REGENT_CMD_NOTIFY_H

#include <curl/curl.h>

#include "lib/base/must.h"
#include "lib/json.h"

enum notify_exit { NOTIFY_SENT = 0, NOTIFY_FAILED = 1, NOTIFY_USAGE = 2, NOTIFY_NO_VETO = 3, NOTIFY_RETRY = 75 };

/* NULL: not given. */
struct notify_options {
    const char *to, *from, *server, *login_file, *attach;
    const char *url, *url_file, *header_file;
    const char *ca_file, *timeout;
    const char *config, *global, *cluster, *domain;
    bool starttls, slack, critical, test;
};

/* Prints one line to stderr, and returns 'code'. */
enum notify_exit notify_fail(enum notify_exit code, const char *format, ...) REGENT_PRINTF(2, 3);
/* "shop: critical no_writes raised", in ASCII. Static until the next call. */
const char *notify_title(json_t *message);
/* Its text, with the entry of the runbook. Static. */
const char *notify_text(json_t *message);
/* The content of a small file without the newlines at its end, to be freed. NULL after an error on stderr. */
char *notify_read(const char *path);
/* Performs the transfer. '*status' is the server's last code; 0: it has sent none. */
CURLcode notify_perform(CURL *curl, const char *url, long *status);
/* The exit code for a transfer that has failed without a refusal, with its error on stderr. */
enum notify_exit notify_explain(CURLcode code);

/* mail.c and webhook.c */
enum notify_exit notify_mail(CURL *curl, const struct notify_options *options, json_t *message);
enum notify_exit notify_webhook(CURL *curl, const struct notify_options *options, json_t *message);

#endif
