/* The deployment package as JSON: configure.h. */
#include "manager/http/configure.h"

#include <openssl/evp.h>
#include <stdlib.h>

#include "deploy/configure/package.h"
#include "manager/ops/report.h"

/* With the line, a form knows at which of its fields the mistake is. */
static void refuse(struct http *http, const struct err *e)
{
    json_t *json = http_failure(HTTP_STATUS_BAD_REQUEST, e->text);
    MUST(json_object_set_new(json, "reason", report_string(e->text + e->reason_at)) == 0);
    if (e->line != 0) MUST(json_object_set_new(json, "line", json_integer(e->line)) == 0);
    http_send_json(http, HTTP_STATUS_BAD_REQUEST, NULL, json);
}

static json_t *list_files(const struct package *package)
{
    json_t *files = json_array();
    for (const struct package_file *f = package->files; f < package->files + package->files_n; f++)
        MUST(json_array_append_new(files, json_pack("{s:s, s:o}", "name", f->name, "text",
                                                    report_string(f->text))) == 0);
    return files;
}

static json_t *encode_archive(const struct package *package)
{
    size_t size;
    unsigned char *archive = package_archive(package, &size), *base64 = malloc((size + 2) / 3 * 4 + 1);
    MUST(base64 != NULL);
    (void)EVP_EncodeBlock(base64, archive, (int)size);
    json_t *json = json_string((const char *)base64);
    free(base64);
    free(archive);
    return json;
}

void configure_answer(struct http *http, const char *file)
{
    static struct answers answers;
    static struct package package;
    struct err e = {0};
    if (answers_parse(&answers, "answers", file, &e) != 0) {
        refuse(http, &e);
        return;
    }
    package_make(&package, &answers);
    http_send_json(http, HTTP_STATUS_OK, NULL,
                   json_pack("{s:s, s:o, s:o}", "name", package.name, "files", list_files(&package), "archive",
                             encode_archive(&package)));
    package_free(&package);
}
