/* Reads an account from one group of a MySQL option file ("my.cnf").
 *
 * The syntax is that of the servers: "[group]", "key = value" with or without quotes, escapes \b \t \n \r \\ \s, and
 * \" \' inside quotes, comments with # or ; at the start of a line and with # behind a value, dash and underscore alike
 * in keys, "loose-" before keys that a client may not know; a later value of a key replaces an earlier one.
 * Two rules are stricter. An !include that cannot be followed, or that a stranger could change, is an error. So is an
 * unknown key in the group: otherwise a misspelt "password" would show only as a refused login. Keys by which clients
 * find servers (PASSED_OVER) are ignored: the addresses are in the cluster file. */
#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/text.h"
#include "lib/file.h"
#include "lib/log.h"
#include "lib/text_file.h"
#include "lib/yaml/schema.h"
#include "mysql/conn/db.h"

enum {
    FILE_BYTES_MAX = 64 << 10,
    KEY_SIZE = 64,
    INCLUDE_DEPTH_MAX = 4,
    INCLUDES_MAX = 64,
};

/* Where in one file the reader is. */
struct place {
    const char *path;
    unsigned line;       /* From 1. */
    unsigned depth;      /* Of !include. */
    struct stat file;
    const char *group;   /* That of the current line, if it is one that is read. */
};

struct reader {
    struct db_endpoint *to;
    const char *group;
    bool as_client; /* All CLIENT_GROUPS are read in its place. */
    struct err *e;
    struct place at;
    unsigned includes_n;
    struct stat *password_file;     /* Gets the file of each password that is read; may be NULL. */
    char last_group[ERR_TEXT_SIZE]; /* "PATH:LINE: group [NAME]" of the last one that was read; empty: none yet. */
    struct text others;             /* Names of the other groups, for an error. */
};

/* What the programs mariadb and mysql read. */
static const char *const CLIENT_GROUPS[] = {"client", "client-server", "client-mariadb", "mysql", "mariadb-client"};
static const char *const PASSED_OVER[] = {"host", "port", "socket", "protocol", "database", "default-character-set"};

/* Reads the whole file into malloc'd memory with a NUL behind. */
static int read_file(struct place *at, char **data, size_t *size, struct err *e)
{
    const char *path = at->path;
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK); /* Non-blocking: 'path' may name a FIFO. */
    if (fd < 0) {
        int error = errno;
        (void)err_errno(e, -error, "%s", path);
        if (error == EACCES || error == ENOENT || error == EMFILE || error == ENFILE) return -error;
        if (e != NULL) e->code = -EINVAL;
        return -EINVAL;
    }
    struct stat st;
    MUST(fstat(fd, &st) == 0);
    if (!S_ISREG(st.st_mode) || st.st_size > FILE_BYTES_MAX) {
        (void)close(fd);
        return err_set(e, -EINVAL, "%s: not a regular file of at most %d bytes", path, FILE_BYTES_MAX);
    }
    at->file = st;
    *data = malloc(FILE_BYTES_MAX + 1);
    MUST(*data != NULL);
    ssize_t n = file_read_all(fd, *data, FILE_BYTES_MAX);
    *size = n > 0 ? (size_t)n : 0;
    (void)close(fd);
    (*data)[*size] = '\0';
    return 0;
}

static int fail(const struct reader *r, const char *what, const char *key)
{
    return err_set(r->e, -EINVAL, "%s:%u: %s%s%s", r->at.path, r->at.line, what, key[0] == '\0' ? "" : " ", key);
}

static char *trim(char *s)
{
    while (isspace((unsigned char)*s)) s++;
    char *end = s + strlen(s);
    while (end > s && isspace((unsigned char)end[-1])) end--;
    *end = '\0';
    return s;
}

/* Cuts a comment behind a value: a # outside of quotes. */
static void cut_comment(char *s)
{
    char quote = '\0';
    for (; *s != '\0'; s++) {
        if (*s == '\\' && s[1] != '\0') {
            s++;
        } else if (quote == '\0' && (*s == '"' || *s == '\'')) {
            quote = *s;
        } else if (*s == quote) {
            quote = '\0';
        } else if (*s == '#' && quote == '\0') {
            *s = '\0';
            return;
        }
    }
}

/* The character that a backslash and 'c' stand for; NUL when they are no escape. */
static char unescaped(char c)
{
    switch (c) {
    case 'b': return '\b';
    case 't': return '\t';
    case 'n': return '\n';
    case 'r': return '\r';
    case 's': return ' ';
    case '\\':
    case '"':
    case '\'': return c;
    default: return '\0';
    }
}

static void unescape(char *s)
{
    char *to = s;
    for (; *s != '\0'; s++) {
        char c = *s == '\\' ? unescaped(s[1]) : '\0';
        if (c != '\0') s++;
        *to++ = c != '\0' ? c : *s;
    }
    *to = '\0';
}

/* Finds the quote that closes a value; 's' is behind the opening quote. Returns NULL when the quote is not closed, or
 * text follows it. In 'it's' the last quote closes the value, as for the servers' own clients. */
static char *find_closing(char *s, char quote)
{
    char *end = s;
    while (*end != '\0' && *end != quote) end += *end == '\\' && end[1] != '\0' ? 2 : 1;
    if (*end == '\0') return NULL;
    char *last = end + strlen(end) - 1;
    return *last == quote && (last == end || last[-1] != '\\') ? last : NULL;
}

/* Removes quotes and escapes from the value of 'key', in place. Returns NULL, with the error set, for a bad value. */
static char *read_value(const struct reader *r, const char *key, char *raw)
{
    cut_comment(raw);
    char *value = trim(raw);
    char quote = value[0];
    if (quote == '"' || quote == '\'') {
        char *end = find_closing(++value, quote);
        if (end == NULL) {
            (void)fail(r, "a quote is not closed, or text follows it, for key", key);
            return NULL;
        }
        *end = '\0';
    } else if (text_file_wrapping(value) != NULL) {
        (void)err_set(r->e, -EINVAL, "%s:%u: %s around the value of %s: type it again, or put plain quotes around all "
                      "of it if it belongs to the value", r->at.path, r->at.line, text_file_wrapping(value), key);
        return NULL;
    }
    unescape(value);
    return value;
}

/* A text key and its place in the endpoint. */
struct field {
    const char *key;
    size_t offset, size;
};

#define FIELD(key, member) {key, offsetof(struct db_endpoint, member), sizeof(((struct db_endpoint *)0)->member)}

static const struct field FIELDS[] = {
    FIELD("user", user),     FIELD("password", password), FIELD("ssl-ca", tls_ca),
    FIELD("ssl-cert", tls_cert), FIELD("ssl-key", tls_key),
};

static bool is_passed_over(const char *key)
{
    for (size_t i = 0; i < ARRAY_LEN(PASSED_OVER); i++) {
        if (text_equal(key, PASSED_OVER[i])) return true;
    }
    return false;
}

/* The groups of the interactive client have its own keys, such as "prompt". A demand for TLS is never ignored. */
static bool is_for_terminal(const struct reader *r, const char *key)
{
    if (!r->as_client || strncmp(key, "ssl", 3) == 0 || strncmp(key, "tls", 3) == 0) return false;
    if (strncasecmp(key, "pas", 3) == 0) return false; /* A misspelt password. */
    return strcasecmp(r->at.group, "mysql") == 0 || strcasecmp(r->at.group, "mariadb-client") == 0;
}

static int store(const struct reader *r, const char *key, const char *value)
{
    if (text_equal(key, "pass")) key = "password";
    if (text_equal(key, "password") && r->password_file != NULL) *r->password_file = r->at.file;
    if (text_equal(key, "password") && (r->at.file.st_mode & (S_IRGRP | S_IROTH)) != 0) {
        log_limited(LOG_LEVEL_WARN, "credentials.mode", "file=%s text=\"other users than the owner can read the "
                    "password: chmod 600\"", r->at.path);
    }
    for (size_t i = 0; i < ARRAY_LEN(FIELDS); i++) {
        if (!text_equal(key, FIELDS[i].key)) continue;
        if (value == NULL) return fail(r, "a value is expected for key", key);
        if (text_copy((char *)r->to + FIELDS[i].offset, FIELDS[i].size, value)) return 0;
        return fail(r, "the value is too long for key", key);
    }
    if (text_equal(key, "ssl-verify-server-cert")) {
        if (schema_parse_bool(value == NULL ? "1" : value, &r->to->tls_verify_host)) return 0;
        return fail(r, "on or off is expected for key", key);
    }
    if (is_passed_over(key) || is_for_terminal(r, key)) return 0;
    return err_set(r->e, -EINVAL, "%s:%u: unknown key %s in group [%s]; expected: user, password, ssl-ca, ssl-cert, "
                   "ssl-key, ssl-verify-server-cert", r->at.path, r->at.line, key, r->at.group);
}

/* Reads the key of a line in the form that FIELDS has: with dashes, without "loose-". */
static int read_key(const struct reader *r, char *line, char key[KEY_SIZE])
{
    const char *name = trim(line);
    if (text_file_wrapping(name) != NULL) {
        return fail(r, "expected ordinary spaces and quotes around a key, and there is", text_file_wrapping(name));
    }
    if (strncmp(name, "loose", 5) == 0 && (name[5] == '-' || name[5] == '_')) name += 6;
    if (!text_copy(key, KEY_SIZE, name) || key[0] == '\0') return fail(r, "\"key = value\" is expected", "");
    for (char *c = key; *c != '\0'; c++) {
        if (*c == '_') *c = '-';
        if (!isalnum((unsigned char)*c) && *c != '-') {
            return fail(r, "\"key = value\" is expected, with a key of letters, digits and dashes", "");
        }
    }
    return 0;
}

static int read_pair(const struct reader *r, char *line)
{
    char *value = line;
    (void)strsep(&value, "=");
    if (value == NULL) cut_comment(line);
    char key[KEY_SIZE];
    int rv = read_key(r, line, key);
    if (rv != 0) return rv;
    if (value != NULL) {
        value = read_value(r, key, value);
        if (value == NULL) return -EINVAL;
    }
    return store(r, key, value);
}

static bool is_wanted(const struct reader *r, const char *group)
{
    for (size_t i = 0; r->as_client && i < ARRAY_LEN(CLIENT_GROUPS); i++) {
        if (strcasecmp(group, CLIENT_GROUPS[i]) == 0) return true;
    }
    return text_equal(group, r->group);
}

static int read_group(struct reader *r, char *line)
{
    char *end = strchr(line, ']');
    if (end == NULL) return fail(r, "\"]\" is expected behind the name of a group", "");
    *end = '\0';
    const char *name = trim(line + 1);
    r->at.group = is_wanted(r, name) ? name : NULL;
    if (r->at.group != NULL) TEXT_FORMAT(r->last_group, "%s:%u: group [%s]", r->at.path, r->at.line, name);
    else text_addf(&r->others, "%s[%s]", r->others.len == 0 ? "" : ", ", name);
    return 0;
}

static int read_lines(struct reader *r);

/* Never -ENOENT: callers take that for a missing group, and would continue with another account. */
static int fail_to_include(const struct reader *r, const char *path, int error)
{
    int code = error == EACCES || error == EMFILE || error == ENFILE ? -error : -EINVAL;
    return err_set(r->e, code, "%s:%u: cannot include %s: %s", r->at.path, r->at.line, path, strerror(error));
}

/* A user that can change what is included chooses the account, and the CA that is trusted. */
static int check_included(struct reader *r, const char *path, mode_t type)
{
    struct stat st;
    if (r->at.depth == INCLUDE_DEPTH_MAX) return fail(r, "includes are nested too deeply, or in a circle, at", path);
    if (++r->includes_n > INCLUDES_MAX) return fail(r, "too many files are included, at", path);
    if (path[0] != '/') return fail(r, "an absolute path is expected in place of", path);
    if (stat(path, &st) != 0) return fail_to_include(r, path, errno);
    if ((st.st_mode & S_IFMT) != type) return fail(r, "!include takes a file, !includedir a directory, not", path);
    if ((st.st_mode & S_IWOTH) != 0) return fail(r, "every user may change what is included: chmod o-w", path);
    if (st.st_uid == 0 || st.st_uid == geteuid() || st.st_uid == r->at.file.st_uid) return 0;
    return fail(r, "root or the owner of this file is expected to own", path);
}

static int include_file(struct reader *r, const char *path)
{
    int rv = check_included(r, path, S_IFREG);
    if (rv != 0) return rv;
    const struct place outer = r->at;
    r->at = (struct place){.path = path, .depth = outer.depth + 1};
    rv = read_lines(r);
    r->at = outer;
    return rv == -ENOENT ? fail_to_include(r, path, ENOENT) : rv;
}

static int is_option_file(const struct dirent *entry)
{
    const char *ending = strrchr(entry->d_name, '.');
    return ending != NULL && text_equal(ending, ".cnf");
}

static int include_directory(struct reader *r, const char *directory)
{
    struct dirent **entries;
    int rv = check_included(r, directory, S_IFDIR);
    if (rv != 0) return rv;
    int n = scandir(directory, &entries, is_option_file, alphasort);
    if (n < 0) return fail_to_include(r, directory, errno);
    for (int i = 0; i < n; i++) {
        char path[PATH_MAX + NAME_MAX + 1];
        TEXT_FORMAT(path, "%s/%s", directory, entries[i]->d_name);
        if (rv == 0) rv = include_file(r, path);
        free(entries[i]);
    }
    free(entries);
    return rv;
}

static int read_directive(struct reader *r, char *line)
{
    const char *word = strsep(&line, " \t");
    if (line != NULL && text_equal(word, "!include")) return include_file(r, trim(line));
    if (line != NULL && text_equal(word, "!includedir")) return include_directory(r, trim(line));
    return fail(r, "\"!include FILE\" or \"!includedir DIRECTORY\" is expected", "");
}

static int read_line(struct reader *r, char *raw)
{
    char *line = trim(raw);
    if (line[0] == '\0' || line[0] == '#' || line[0] == ';') return 0;
    if (line[0] == '!') return read_directive(r, line);
    if (line[0] == '[') return read_group(r, line);
    if (text_file_lookalike(line) != NULL && strchr(line, '[') != NULL) {
        return fail(r, "expected \"[\" at the start of the line, and there is", text_file_lookalike(line));
    }
    return r->at.group != NULL ? read_pair(r, line) : 0;
}

static int read_lines(struct reader *r)
{
    char *data = NULL;
    size_t size = 0;
    int rv = read_file(&r->at, &data, &size, r->e);
    if (rv == 0) rv = text_file_decode(r->at.path, &data, &size, r->e);
    if (rv != 0) return rv;
    MUST(data != NULL);
    for (char *rest = data; rv == 0 && rest != NULL;) {
        r->at.line++;
        rv = read_line(r, strsep(&rest, "\n"));
    }
    explicit_bzero(data, size);
    free(data);
    return rv;
}

static int read_account(struct db_endpoint *to, const char *path, const char *group, bool as_client, struct err *e)
{
    struct db_endpoint whole = *to;
    whole.user[0] = whole.password[0] = whole.tls_ca[0] = whole.tls_cert[0] = whole.tls_key[0] = '\0';
    whole.tls_verify_host = true; /* Unless the file says off. No effect without ssl-ca. */
    char others[160];
    struct reader r = {.to = &whole, .group = group, .as_client = as_client, .e = e, .at = {.path = path},
                       .others = TEXT_ON(others)};
    int rv = read_lines(&r);
    if (rv == 0 && r.last_group[0] == '\0') {
        rv = err_set(e, -ENOENT, "%s: there is no group [%s]%s%s", path, group,
                     r.others.len == 0 ? " and no other" : ", only ", others);
    }
    if (rv == 0 && whole.user[0] == '\0') rv = err_set(e, -EINVAL, "%s has no key user", r.last_group);
    if (rv == 0) *to = whole;
    explicit_bzero(&whole, sizeof(whole));
    return rv;
}

int db_endpoint_read(struct db_endpoint *to, const char *path, const char *group, struct err *e)
{
    return read_account(to, path, group, false, e);
}

int db_password_is_from(const char *path, const char *group, const char *file, struct err *e)
{
    struct db_endpoint account = {0};
    struct stat found = {0}, wanted;
    char others[160];
    struct reader r = {.to = &account, .group = group, .e = e, .at = {.path = path}, .password_file = &found,
                       .others = TEXT_ON(others)};
    if (stat(file, &wanted) != 0) return err_errno(e, -errno, "%s", file);
    int rv = read_lines(&r);
    explicit_bzero(&account, sizeof(account));
    return rv != 0 ? rv : found.st_dev == wanted.st_dev && found.st_ino == wanted.st_ino;
}

int db_endpoint_read_client(struct db_endpoint *to, const char *path, struct err *e)
{
    if (read_account(to, path, "client", false, NULL) != 0) return read_account(to, path, "client", true, e);
    if (to->password[0] != '\0') return 0;
    struct db_endpoint all = *to;
    bool is_same_user = read_account(&all, path, "client", true, NULL) == 0 && text_equal(all.user, to->user);
    if (is_same_user) (void)TEXT_COPY(to->password, all.password);
    explicit_bzero(&all, sizeof(all));
    return 0;
}
