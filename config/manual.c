/* See manual.h. The texts are Markdown, with code and links only. */
#include "config/manual.h"

#include <ctype.h>
#include <string.h>

#include "config/types.h"

enum { CELL_SIZE = 160 };

static const char intro[] =
    "All are YAML. The [answers for a deployment](../start/deploy.md) and the [limits of a "
    "group](limits.md#limits-that-you-can-set) have their own pages.";

static const char channel_files[] =
    "Each declares channels between clusters, for `regent channel check`, `add` and `apply`. "
    "[Example](../operate/channels.md#declare).";

static const char *const rules[] = {
    "A file is checked whole before it is used. Unknown or repeated keys, anchors, tags and more than 64 KiB are "
    "refused, with the line. UTF-8, UTF-16 and any line ends are read.",
    "A name has at most 63 letters, digits, `.`, `_` and `-`, and begins with a letter or digit. A path is absolute. "
    "A duration has a unit: `500ms`, `1.5s`, `2m`, `1h`, `7d`.",
    "`host[:3306]` is an address and its default port. IPv6 needs brackets and quotes: `\"[::1]:3306\"`.",
    "A boolean is `true`, `yes`, `on` or their opposites. Case does not matter in booleans and choices. `flavor` "
    "means `flavour`, `primary` and `source` mean `master`, `slave` means `replica`.",
};

static const char *const credentials[] = {
    "[Accounts](accounts.md) stand in MySQL option files of mode 0600, with `user`, `password` (or `pass`), "
    "`ssl-ca`, `ssl-cert`, `ssl-key` and `ssl-verify-server-cert`.",
    "For `--credentials` and `mysqld.login`, `[client]` is read alone if it names a user; else all groups that the "
    "`mariadb` client reads, such as `[mysql]`. Those may also have the password that `[client]` lacks.",
    "`!include` and `!includedir` take absolute paths: at most 64, 4 deep. These must belong to root, the reader or "
    "the including file's owner, and not be world-writable.",
};

static const struct file {
    const char *heading, *man_name, *summary, *example;
    const struct schema *schema;
    const char *about;
} files[] = {
    {"regentd.yaml", "regentd.yaml", "configuration of a manager of Regent", "regentd", &config_manager_schema,
     "Configures one manager. `regentd --check FILE` checks it; `--print-config` shows all defaults."},
    {"agent.yaml", "regent-agent.yaml", "configuration of an agent of Regent", "agent", &config_agent_schema,
     "`/etc/regent/agent.yaml` configures one [agent](../operate/agent.md). `regent-agent --check` checks it. "
     "Restart the agent after a change."},
    {"Cluster files", "regent-cluster.yaml", "declaration of a cluster for Regent", "cluster", &config_cluster_schema,
     "Each declares one cluster, for `regent cluster check`, `add` and `apply`. After a failover the roles differ "
     "from the file; `regent switchover CLUSTER --to SERVER` moves the master back."},
};

/* --- the rows of a file --- */

struct row {
    char key[CELL_SIZE], value[CELL_SIZE], fallback[CELL_SIZE];
    bool is_required;
    const char *about;
};

typedef void print_row_fn(const struct row *row, FILE *out);

static void add_duration(struct text *t, uint64_t ms)
{
    char text[16];

    if (ms == 0 || ms % 1000 != 0) schema_print_duration((uint32_t)ms, text);
    else schema_print_seconds((uint32_t)(ms / 1000), text);
    text_add(t, text);
}

static void add_values(struct text *t, const struct schema_type *type)
{
    switch (type->kind) {
    case SCHEMA_TEXT:
        if (type->port != 0) text_addf(t, "`host[:%u]`", type->port);
        else text_add(t, type->noun != NULL ? type->noun : "text");
        break;
    case SCHEMA_DURATION:
        add_duration(t, type->min_ms);
        text_add(t, " to ");
        add_duration(t, type->max_ms);
        break;
    case SCHEMA_SECONDS:
        add_duration(t, type->min * UINT64_C(1000));
        text_add(t, " to ");
        add_duration(t, type->max * UINT64_C(1000));
        break;
    case SCHEMA_BOOL: text_add(t, "boolean"); break;
    case SCHEMA_NUMBER: text_addf(t, "1 to %u", type->max); break;
    case SCHEMA_OMITTED: text_add(t, "list of "); break;
    case SCHEMA_PAIRS: text_add(t, "map"); break;
    case SCHEMA_WORD:
    case SCHEMA_ENUM:
    case SCHEMA_EITHER: break;
    }
    for (unsigned i = 0; i < type->choices_n; i++) text_addf(t, "%s`%s`", i > 0 ? ", " : "", type->choices[i]);
}

static struct row describe_key(const char *section, const struct schema_key *key)
{
    struct row row = {.about = key->about, .is_required = key->fallback == NULL};
    struct text value = TEXT_ON(row.value), fallback = TEXT_ON(row.fallback);

    TEXT_FORMAT(row.key, "%s%s%s", section, section[0] != '\0' ? "." : "", key->key);
    add_values(&value, key->type);
    MUST(key->about != NULL && !value.cut);
    if (key->fallback == NULL) return row;
    if (key->fallback[0] != '\0') text_addf(&fallback, "`%s`", key->fallback);
    else if (key->type->kind == SCHEMA_BOOL) text_add(&fallback, "`false`");
    else if (key->type->kind == SCHEMA_EITHER) text_addf(&fallback, "`%s`", key->type->choices[0]);
    else if (key->type->kind == SCHEMA_OMITTED) text_add(&fallback, "all");
    return row;
}

static void print_rows(const struct schema *schema, print_row_fn *print, FILE *out)
{
    for (unsigned i = 0; i < schema->keys_n; i++) {
        struct row row = describe_key(schema->keys[i].section, &schema->keys[i]);

        print(&row, out);
    }
    for (const struct schema_list *list = schema->list; list != NULL; list = list->next) {
        struct row row = {.about = list->about, .is_required = !list->optional};

        (void)TEXT_COPY(row.key, list->key);
        TEXT_FORMAT(row.value, "list, at most %u", list->max);
        print(&row, out);
        for (unsigned i = 0; i < list->keys_n; i++) {
            row = describe_key(list->key, &list->keys[i]);
            print(&row, out);
        }
    }
}

/* --- Markdown --- */

static void print_table_row(const struct row *row, FILE *out)
{
    fprintf(out, "| `%s` | %s | %s | %s |\n", row->key, row->value, row->is_required ? "required" : row->fallback,
            row->about);
}

static void print_table(const struct schema *schema, FILE *out)
{
    fputs("| key | value | default | meaning |\n|---|---|---|---|\n", out);
    print_rows(schema, print_table_row, out);
}

void config_print_markdown(FILE *out)
{
    fprintf(out, "# Configuration files\n\n<!-- Generated by `make docs`: see config/manual.c. -->\n\n%s\n\n", intro);
    for (size_t i = 0; i < ARRAY_LEN(rules); i++) fprintf(out, "* %s\n", rules[i]);
    for (const struct file *f = files; f < files + ARRAY_LEN(files); f++) {
        fprintf(out, "\n## %s\n\n%s [Example](../%s.yaml.example).\n\n", f->heading, f->about, f->example);
        print_table(f->schema, out);
    }
    fprintf(out, "\n## Channel files\n\n%s\n\n", channel_files);
    print_table(&config_channels_schema, out);
    fputs("\n## Credentials\n", out);
    for (size_t i = 0; i < ARRAY_LEN(credentials); i++) fprintf(out, "\n%s\n", credentials[i]);
}

/* --- roff --- */

/* Code becomes bold, and a minus can be copied. Of a link in Markdown only the text stays. */
static void print_roff(const char *before, const char *text, bool has_links, FILE *out)
{
    bool is_code = false;

    fputs(before, out);
    for (const char *c = text; *c != '\0'; c++) {
        bool may_link = has_links && !is_code;

        if ((c == text || c[-1] == '\n') && (*c == '.' || *c == '\'')) fputs("\\&", out);
        if (*c == '`') fputs((is_code = !is_code) ? "\\fB" : "\\fR", out);
        else if (*c == '-') fputs("\\-", out);
        else if (*c == '\\') fputs("\\e", out);
        else if (may_link && *c == ']' && strchr(c, ')') != NULL) c = strchr(c, ')');
        else if (!may_link || *c != '[') fputc(*c, out);
    }
}

static void print_man_row(const struct row *row, FILE *out)
{
    fprintf(out, "\n.TP\n\\fB%s\\fR", row->key);
    print_roff("\n", row->about, true, out);
    print_roff("\n.br\nValue: ", row->value, false, out);
    if (row->fallback[0] != '\0') print_roff("; default: ", row->fallback, false, out);
    fputs(row->is_required ? "; required." : ".", out);
}

static void print_man(const struct file *f, const char *example, FILE *out)
{
    fputs(".TH ", out);
    for (const char *c = f->man_name; *c != '\0'; c++) fputc(toupper((unsigned char)*c), out);
    fputs(" 5 \"\" \"Regent " REGENT_VERSION "\" \"Regent\"", out);
    print_roff("\n.SH NAME\n", f->man_name, false, out);
    print_roff(" \\- ", f->summary, false, out);
    print_roff("\n.SH DESCRIPTION\n", f->about, true, out);
    for (size_t i = 0; i < ARRAY_LEN(rules); i++) print_roff("\n.PP\n", rules[i], true, out);
    fputs("\n.SH KEYS", out);
    print_rows(f->schema, print_man_row, out);
    fputs("\n.SH CREDENTIALS", out);
    for (size_t i = 0; i < ARRAY_LEN(credentials); i++) print_roff("\n", credentials[i], true, out);
    print_roff("\n.SH EXAMPLE\n.nf\n", example, false, out);
    fputs(".fi\n.SH SEE ALSO\n\\fBregentd\\fR(8), \\fBregent\\fR(1)\n", out);
}

bool config_print_man(const char *name, const char *example, FILE *out)
{
    for (size_t i = 0; i < ARRAY_LEN(files); i++) {
        if (!text_equal(files[i].man_name, name)) continue;
        print_man(&files[i], example, out);
        return true;
    }
    return false;
}
