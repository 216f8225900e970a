/* Manifests: manifest.h. */
#include "agent/manifest.h"

#include <errno.h>
#include <glob.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/text.h"
#include "lib/clock.h"
#include "lib/file.h"
#include "plan/host_versions.h"

/* Texts go into statements, options and command lines, so they have no other characters. */
#define PLAIN "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-+~,;"

#define NUMBER(name) {#name, offsetof(struct manifest, name), 0}
#define TEXT(name) {#name, offsetof(struct manifest, name), sizeof(((struct manifest *)0)->name)}

static const struct field {
    const char *name;
    size_t offset, text_size; /* 0: a number. */
} fields[] = {
    NUMBER(job),       TEXT(cluster),  TEXT(version),     NUMBER(bytes),            NUMBER(time_us),
    NUMBER(checksum),  NUMBER(is_dump), NUMBER(page_size), NUMBER(lower_case_names), TEXT(charset),
    TEXT(collation),   TEXT(plugins),  TEXT(option_plugins), TEXT(position),
};

/* A refusal that was cut may end inside a character. */
static void add_refusal(json_t *json, const char *key, const char *refusal)
{
    json_t *text = NULL;
    for (size_t len = strlen(refusal); len > 0 && text == NULL; len--) text = json_stringn(refusal, len);
    if (text != NULL) (void)json_object_set_new(json, key, text);
}

char *manifest_print_offer(const struct manifest *m, const struct losses *losses)
{
    json_t *json = json_object();
    add_refusal(json, "files_lose", losses->of_files);
    add_refusal(json, "dump_loses", losses->of_dump);
    for (unsigned i = 0; i < ARRAY_LEN(fields); i++) {
        const char *at = (const char *)m + fields[i].offset;
        json_int_t number = 0;
        if (fields[i].text_size == 0) memcpy(&number, at, sizeof number);
        (void)json_object_set_new(json, fields[i].name, fields[i].text_size ? json_string(at) : json_integer(number));
    }
    if (m->gtid_executed[0] != '\0') (void)json_object_set_new(json, "gtid_executed", json_string(m->gtid_executed));
    if (m->events_off[0] != '\0') (void)json_object_set_new(json, "events_off", json_string(m->events_off));
    if (m->filters[0] != '\0') (void)json_object_set_new(json, "filters", json_string(m->filters));
    if (m->timeline[0] != '\0') (void)json_object_set_new(json, "timeline", json_string(m->timeline));
    char *text = json_dumps(json, JSON_INDENT(2));
    json_decref(json);
    MUST(text != NULL);
    return text;
}

static bool take_field(struct manifest *m, const struct field *f, json_t *value)
{
    json_int_t number = json_integer_value(value);
    const char *text = json_string_value(value);
    if (f->text_size == 0) memcpy((char *)m + f->offset, &number, sizeof number);
    if (f->text_size == 0) return json_is_integer(value) && number >= 0 && number < (json_int_t)1 << 61;
    return text != NULL && text[strspn(text, PLAIN)] == '\0' && text_copy((char *)m + f->offset, f->text_size, text);
}

static bool take_executed(struct manifest *m, const char *text)
{
    if (text != NULL && text[strspn(text, PLAIN ":")] == '\0' && TEXT_COPY(m->gtid_executed, text)) return true;
    m->gtid_executed[0] = '\0';
    return false;
}

int manifest_parse_offer(struct manifest *m, struct losses *losses, const char *text, size_t size, struct err *e)
{
    json_t *json = json_loadb(text, size, 0, NULL);
    const char *of_files = json_string_value(json_object_get(json, "files_lose"));
    const char *of_dump = json_string_value(json_object_get(json, "dump_loses"));
    int rv = 0;
    (void)TEXT_COPY(losses->of_files, of_files != NULL ? of_files : "");
    (void)TEXT_COPY(losses->of_dump, of_dump != NULL ? of_dump : "");
    memset(m, 0, sizeof(*m));
    for (unsigned i = 0; rv == 0 && i < ARRAY_LEN(fields); i++) {
        if (take_field(m, &fields[i], json_object_get(json, fields[i].name))) continue;
        rv = err_set(e, -EINVAL, "the manifest has no valid \"%s\"", fields[i].name);
    }
    (void)take_field(m, &(struct field)TEXT(timeline), json_object_get(json, "timeline"));
    (void)take_field(m, &(struct field)TEXT(events_off), json_object_get(json, "events_off"));
    const char *filters = json_string_value(json_object_get(json, "filters"));
    if (filters != NULL) (void)TEXT_COPY(m->filters, filters);
    json_t *executed = json_object_get(json, "gtid_executed");
    if (rv == 0 && executed != NULL && !take_executed(m, json_string_value(executed))) {
        rv = err_set(e, -EINVAL, "the manifest has no valid \"gtid_executed\"");
    }
    json_decref(json);
    return rv;
}

int manifest_write(const struct manifest *m, const char *path, struct err *e)
{
    char *text = manifest_print_offer(m, &(struct losses){0});
    int rv = file_write_atomic(path, text, strlen(text), 0644, e);
    free(text);
    return rv;
}

int manifest_read(struct manifest *m, const char *path, struct err *e)
{
    char *text;
    size_t size;
    int rv = file_read(path, MANIFEST_SIZE, &text, &size, e);
    if (rv != 0) return rv;
    rv = manifest_parse_offer(m, &(struct losses){0}, text, size, e);
    free(text);
    return rv == 0 ? 0 : err_wrap(e, rv, "%s", path);
}

/* mariadb-backup puts such a table into the data directory, and keeps the link: mysqld then finds two files, and opens
 * neither. MySQL's CLONE keeps the path, and fails where that file exists. */
static int check_linked_tables(const struct site *site, struct err *e)
{
    glob_t links = {0};
    int rv = 0;
    if (site->is_mariadb && glob(PATH("%s/*/*.isl", site->datadir), 0, NULL, &links) == 0) {
        rv = err_set(e, -ENOTSUP, "a table with DATA DIRECTORY cannot be copied (%.120s): create it again without that "
                                  "clause, or copy the server by hand", links.gl_pathv[0] + strlen(site->datadir) + 1);
    }
    globfree(&links);
    return rv;
}

int manifest_of_server(struct manifest *m, const struct site *site, struct err *e)
{
#define LIBRARIES "(SELECT GROUP_CONCAT(DISTINCT PLUGIN_LIBRARY SEPARATOR ';') FROM information_schema.PLUGINS"
    static const char sql[] =
        "SELECT VERSION() AS version, @@innodb_page_size AS page_size, @@lower_case_table_names AS lower_case, "
        "@@global.character_set_server AS charset, @@global.collation_server AS collation_name, " LIBRARIES ") AS "
        "plugins, " LIBRARIES " WHERE PLUGIN_LIBRARY LIKE 'semisync%' AND CAST(PLUGIN_NAME AS BINARY) NOT IN (SELECT "
        "CAST(name AS BINARY) FROM mysql.plugin)) AS option_plugins";
    int rv = site_sql(site, sql, e);
    memset(m, 0, sizeof(*m));
    (void)TEXT_COPY(m->cluster, site->config->cluster);
    (void)TEXT_COPY(m->version, local_cell("version"));
    (void)text_to_u64(local_cell("page_size"), &m->page_size);
    (void)text_to_u64(local_cell("lower_case"), &m->lower_case_names);
    (void)TEXT_COPY(m->charset, local_cell("charset"));
    (void)TEXT_COPY(m->collation, local_cell("collation_name"));
    (void)TEXT_COPY(m->plugins, local_cell("plugins"));
    (void)TEXT_COPY(m->option_plugins, local_cell("option_plugins"));
    m->version[strspn(m->version, PLAIN)] = '\0';
    m->time_us = (uint64_t)clock_wall().us;
    m->bytes = tree_bytes(site->datadir, true);
    return rv != 0 ? rv : check_linked_tables(site, e);
}

int manifest_read_position(struct manifest *m, const char *dir, struct err *e)
{
    const char *newer = PATH("%s/mariadb_backup_binlog_info", dir), *older = PATH("%s/xtrabackup_binlog_info", dir);
    char *text;
    size_t size;
    int rv = file_read(tree_exists(newer) ? newer : older, MANIFEST_SIZE, &text, &size, e);
    if (rv != 0) return err_wrap(e, rv, "the copy has no GTID position");
    char *position = strrchr(text, '\t'); /* Behind file and offset. */
    if (position != NULL) position[1 + strspn(position + 1, "0123456789-,")] = '\0';
    if (position == NULL || strchr(position, '-') == NULL || !TEXT_COPY(m->position, position + 1)) {
        rv = err_set(e, -EINVAL, "the copy has no GTID position");
    } else if (strlen(m->position) >= LOSSES_BACKUP_POSITION_MAX) {
        rv = err_set(e, -EINVAL, "mariadb-backup has cut the GTID position of the copy: delete unused domains");
    }
    free(text);
    return rv;
}

int manifest_read_executed(struct manifest *m, const struct site *site, struct err *e)
{
    int rv = site_sql(site, "SELECT REPLACE(@@global.gtid_executed, '\\n', '') AS executed LIMIT 1", e);
    (void)take_executed(m, local_cell("executed")); /* A set that is too long is no reason to have no backup. */
    return rv;
}

int manifest_read_filters(struct manifest *m, const struct site *site, struct err *e)
{
    static const char *const keys[] = {"replicate_do_db", "replicate_do_table", "replicate_wild_do_table",
                                       "replicate_ignore_db", "replicate_ignore_table", "replicate_wild_ignore_table"};
    struct text t = TEXT_ON(m->filters);
    if (site_sql(site, site_has_new_words(site) ? "SHOW REPLICA STATUS" : "SHOW SLAVE STATUS", e) != 0) return e->code;
    if (local_cell("Channel_Name")[0] != '\0') return 0; /* The cluster's channel has no name, and would come first. */
    for (unsigned i = 0; i < ARRAY_LEN(keys); i++) {
        for (const char *name = local_cell(keys[i]); *name != '\0'; name += strspn(name, ",")) {
            int len = (int)strcspn(name, ",");
            text_addf(&t, "%s = \"%.*s\"\n", keys[i], len, name);
            name += len;
        }
    }
    return t.cut ? err_set(e, -E2BIG, "it has too many replication filters") : 0;
}

bool manifest_fits(const struct manifest *m, const struct site *site)
{
    return host_files_fit(site->is_mariadb, host_release(m->version), site->release);
}

bool manifest_can_be_restored(const struct manifest *m, const struct site *site)
{
    return host_can_restore(!site->is_mariadb, host_release(m->version), site->release);
}
