/* Reads the files of orchestrator and MHA: file.h. */
#include "config/foreign/file.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "lib/text_file.h"

#define MHA_GLOBAL "/etc/masterha_default.cnf"
#define LIST(...) ((const char *const[]){__VA_ARGS__, NULL})

enum { FILE_MAX = 256 << 10 };

const char *foreign_tool_name(enum foreign_tool tool)
{
    return tool == FOREIGN_MHA ? "mha" : "orchestrator";
}

const char *const *foreign_script_keys(enum foreign_tool tool)
{
    static const char *const of_mha[] = {"master_ip_failover_script", "master_ip_online_change_script", "report_script",
                                         "shutdown_script", NULL};
    static const char *const of_orchestrator[] = {
        "PreGracefulTakeoverProcesses", "OnFailureDetectionProcesses", "PreFailoverProcesses",
        "PostMasterFailoverProcesses", "PostFailoverProcesses", "PostGracefulTakeoverProcesses",
        "PostUnsuccessfulFailoverProcesses", NULL};
    return tool == FOREIGN_MHA ? of_mha : of_orchestrator;
}

static bool is_among(const char *name, const char *const *names)
{
    while (*names != NULL && strcasecmp(name, *names) != 0) names++;
    return *names != NULL;
}

static bool is_word(const char *s, const char *more)
{
    for (const char *p = s; *p != '\0'; p++)
        if ((*p & 0x80) != 0 || (!isalnum((unsigned char)*p) && strchr(more, *p) == NULL)) return false;
    return s[0] != '\0';
}

static bool is_name(const char *s, const char *more)
{
    return is_word(s, more) && strlen(s) < FOREIGN_NAME_SIZE;
}

/* Takes the value of 'key'. */
static int add_key(struct foreign *f, const struct foreign_key *key, struct err *e)
{
    if (f->keys_n == FOREIGN_KEYS_MAX) {
        json_decref(key->value);
        return err_set(e, -E2BIG, "more than %d keys", FOREIGN_KEYS_MAX);
    }
    f->keys[f->keys_n++] = *key;
    return 0;
}

/* --- orchestrator --- */

static bool is_list_of_texts(json_t *value)
{
    for (size_t i = 0; i < json_array_size(value); i++)
        if (!json_is_string(json_array_get(value, i))) return false;
    return json_is_array(value);
}

/* What the value should be instead; NULL: it is right, or Regent does not read it. */
static const char *expected_json(const char *name, json_t *value)
{
    if (json_is_null(value)) return NULL;
    if (is_among(name, foreign_script_keys(FOREIGN_ORCHESTRATOR)) ||
        is_among(name, LIST("PromotionIgnoreHostnameFilters", "DiscoveryIgnoreHostnameFilters",
                            "DiscoveryIgnoreReplicaHostnameFilters")))
        return is_list_of_texts(value) ? NULL : "a list of strings";
    if (is_among(name, LIST("PreventCrossDataCenterMasterFailover", "PreventCrossRegionMasterFailover")))
        return json_is_boolean(value) ? NULL : "true or false, without quotes";
    if (is_among(name, LIST("ClusterNameToAlias"))) return json_is_object(value) ? NULL : "an object";
    bool is_text = is_among(name, LIST("DataCenterPattern", "RegionPattern", "DetectDataCenterQuery",
                                       "DetectRegionQuery", "DetectPromotionRuleQuery", "DetectClusterAliasQuery",
                                       "DetectClusterDomainQuery", "DetectInstanceAliasQuery", "ProcessesShellCommand",
                                       "MySQLHostnameResolveMethod"));
    return is_text && !json_is_string(value) ? "a string" : NULL;
}

static int read_json(struct foreign *f, const char *path, const char *text, struct err *e)
{
    json_error_t error;
    json_t *all = json_loads(text, 0, &error), *value;
    const char *name;
    int rv = 0;
    if (all == NULL) {
        char *quote = strstr(error.text, " near '");
        if (quote != NULL) *quote = '\0';
        return err_set(e, -EINVAL, "%s:%d: wrong JSON at column %d: %s", path, error.line, error.column, error.text);
    }
    json_object_foreach(all, name, value)
    {
        struct foreign_key key = {.value = json_incref(value)};
        const char *expected = expected_json(name, value);
        /* JSON has no comments, so people write them as keys, old passwords included. */
        if (is_name(name, "#/_-.")) (void)TEXT_COPY(key.name, name);
        else TEXT_FORMAT(key.name, "(key %u)", f->keys_n + 1);
        rv = add_key(f, &key, e);
        if (rv == 0 && expected != NULL) rv = err_set(e, -EINVAL, "%s must be %s", name, expected);
        if (rv != 0) break;
    }
    json_decref(all);
    return rv == 0 ? 0 : err_wrap(e, rv, "%s", path);
}

/* --- MHA --- */

static char *trim(char *s)
{
    size_t n = strlen(s);
    while (n > 0 && isspace((unsigned char)s[n - 1])) s[--n] = '\0';
    return s + strspn(s, " \t");
}

/* Behind a value only " ; " begins a comment: a # belongs to the value. */
static char *without_comment(char *line)
{
    line = trim(line);
    if (line[0] == '#' || line[0] == ';') line[0] = '\0';
    for (char *p = strchr(line, ';'); p != NULL; p = strchr(p + 1, ';')) {
        if (!isspace((unsigned char)p[-1]) || !isspace((unsigned char)p[1])) continue;
        *p = '\0';
        break;
    }
    return trim(line);
}

/* MHA drops a last quote even without a first one. */
static const char *without_quotes(char *value)
{
    size_t n = strlen(value);
    if (n == 0 || strchr("'\"", value[n - 1]) == NULL) return value;
    value[n - 1] = '\0';
    return value + (value[0] == '\'' || value[0] == '"');
}

static const char *expected_text(const char *name, const char *value)
{
    uint64_t n = 0;
    bool is_number = text_to_u64(value, &n);
    if (is_among(name, LIST("port", "ssh_port")))
        return is_number && value[0] != '0' && n <= UINT16_MAX ? NULL : "a number from 1 to 65535";
    if (is_among(name, LIST("candidate_master", "no_master"))) return is_number ? NULL : "0 or 1";
    bool is_host = is_among(name, LIST("hostname", "ip", "ssh_host"));
    return is_host && !is_word(value, "._-:") ? "the name or the IP address of a host" : NULL;
}

static int begin_section(struct foreign *f, struct foreign_key *key, const char *name, struct err *e)
{
    bool is_server = strncmp(name, "server", strlen("server")) == 0 && is_name(name, "._-:");
    bool is_binlog = strncmp(name, "binlog", strlen("binlog")) == 0 && is_name(name, "._-:");
    if (!is_server && !is_binlog && !text_equal(name, MHA_DEFAULTS))
        return err_set(e, -EINVAL, "expected a section of MHA: [server default], [server1] or [binlog1]");
    (void)TEXT_COPY(key->section, name);
    if (!is_server || key->is_global) return 0;
    for (unsigned i = 0; i < f->servers_n; i++)
        if (text_equal(f->servers[i], name)) return 0;
    if (f->servers_n == FOREIGN_SECTIONS_MAX) return err_set(e, -E2BIG, "more than %d servers", FOREIGN_SECTIONS_MAX);
    (void)text_copy(f->servers[f->servers_n++], FOREIGN_NAME_SIZE, name);
    return 0;
}

static int read_line(struct foreign *f, struct foreign_key *key, char *line, struct err *e)
{
    size_t n = strlen(line);
    if (n == 0) return 0;
    if (line[0] == '[' && line[n - 1] == ']') {
        line[n - 1] = '\0';
        return begin_section(f, key, trim(line + 1), e);
    }
    if (key->section[0] == '\0')
        return err_set(e, -EINVAL, "expected the { of orchestrator's JSON, or a section of MHA like [server default]");
    const char *name = trim(strsep(&line, "="));
    if (line == NULL || !is_name(name, "_-")) return err_set(e, -EINVAL, "expected KEY=VALUE or [SECTION]");
    const char *value = without_quotes(trim(line)), *expected = expected_text(name, value);
    const char *wrapping = text_file_wrapping(value);
    if (wrapping != NULL) return err_set(e, -EINVAL, "the value of %s has %s: type it again", name, wrapping);
    if (expected != NULL) {
        return err_set(e, -EINVAL, "%s must be %s%s", name, expected,
                       strchr(value, '#') != NULL ? "; a comment with # needs a line of its own" : "");
    }
    (void)TEXT_COPY(key->name, name);
    key->value = json_string_nocheck(value);
    return add_key(f, key, e);
}

/* 'key' has the section in which the text begins. */
static int read_lines(struct foreign *f, const char *path, char *text, struct foreign_key *key, struct err *e)
{
    for (unsigned line = 1; text != NULL; line++) {
        int rv = read_line(f, key, without_comment(strsep(&text, "\n")), e);
        if (rv != 0) return err_wrap(e, rv, "%s:%u", path, line);
    }
    return 0;
}

int foreign_add_defaults(struct foreign *f, char *text, struct err *e)
{
    return read_lines(f, "the output of init_conf_load_script", text, &(struct foreign_key){.section = MHA_DEFAULTS},
                      e);
}

static int compare_sections(const void *a, const void *b)
{
    return strverscmp(a, b);
}

static int read_mha(struct foreign *f, const char *path, char *text, struct err *e)
{
    char *global = NULL;
    size_t size;
    f->tool = FOREIGN_MHA;
    if (f->global == NULL && access(MHA_GLOBAL, F_OK) == 0) f->global = MHA_GLOBAL;
    int rv = f->global != NULL ? text_file_read(f->global, FILE_MAX, &global, &size, e) : 0;
    if (rv != 0) return rv;
    rv = read_lines(f, f->global, global, &(struct foreign_key){.is_global = true}, e);
    free(global);
    if (rv == 0) rv = read_lines(f, path, text, &(struct foreign_key){0}, e);
    if (rv != 0) return rv;
    if (f->servers_n == 0) {
        return err_set(e, -EINVAL, "%s has no section like [server1]: name MHA's file of one application, and its "
                       "global file with --global", path);
    }
    qsort(f->servers, f->servers_n, sizeof f->servers[0], compare_sections);
    for (unsigned i = 0; i < f->servers_n; i++) {
        if (foreign_find(f, f->servers[i], "hostname") == NULL)
            return err_set(e, -EINVAL, "%s: [%s] has no hostname", path, f->servers[i]);
    }
    return 0;
}

/* --- both --- */

int foreign_read(struct foreign *f, const char *path, const char *global, struct err *e)
{
    char *text;
    size_t size;
    f->tool = FOREIGN_ORCHESTRATOR;
    f->global = global;
    f->keys_n = f->servers_n = 0;
    int rv = text_file_read(path, FILE_MAX, &text, &size, e);
    if (rv != 0) return rv;
    char first = text[strspn(text, " \t\n")];
    if (first == '\0') rv = err_set(e, -EINVAL, "%s is empty", path);
    else if (first != '{') rv = read_mha(f, path, text, e);
    else if (global != NULL) rv = err_set(e, -EINVAL, "%s is orchestrator's, and --global is only for MHA", path);
    else rv = read_json(f, path, text, e);
    free(text);
    return rv;
}

void foreign_free(struct foreign *f)
{
    while (f->keys_n > 0) json_decref(f->keys[--f->keys_n].value);
}

/* The last one wins in both programs, and orchestrator ignores the case. */
static const struct foreign_key *find_in(const struct foreign *f, const char *section, const char *name)
{
    for (unsigned i = f->keys_n; i-- > 0;) {
        const struct foreign_key *key = &f->keys[i];
        if (key->is_global && !text_equal(section, MHA_DEFAULTS)) continue;
        if (text_equal(key->section, section) && strcasecmp(key->name, name) == 0) return key;
    }
    return NULL;
}

const struct foreign_key *foreign_find(const struct foreign *f, const char *section, const char *name)
{
    const struct foreign_key *own = find_in(f, section, name);
    if (own != NULL || is_among(name, LIST("hostname", "ip", "ssh_host", "candidate_master", "no_master"))) return own;
    return find_in(f, MHA_DEFAULTS, name);
}

const char *foreign_text(const struct foreign *f, const char *section, const char *name, const char *otherwise)
{
    const struct foreign_key *key = foreign_find(f, section, name);
    return key != NULL && json_string_length(key->value) > 0 ? json_string_value(key->value) : otherwise;
}
