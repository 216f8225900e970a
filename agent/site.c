/* The installed server: site.h. */
#include "agent/site.h"

#include <errno.h>
#include <fcntl.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/text.h"
#include "lib/file.h"

enum { SQL_S = 120, OPTION_FILE_MAX = 1 << 20 };

#define OWN_FILE "zz-regent.cnf"
#define PLACES_PATH(site) PATH("%s/mysqld-places", (site)->config->state_dir)

bool site_has_new_words(const struct site *site)
{
    return !site->is_mariadb && site->release >= 80026;
}

const char *site_find_program(const struct site *site)
{
    static const char *const usual[] = {"/usr/sbin/mariadbd", "/usr/libexec/mariadbd", "/usr/libexec/mysqld"};
    if (site->config->program[0] != '\0') return site->config->program;
    if (site->service.program[0] != '\0') return site->service.program;
    for (unsigned i = 0; i < ARRAY_LEN(usual); i++) {
        if (access(usual[i], X_OK) == 0) return usual[i];
    }
    return "/usr/sbin/mysqld";
}

static int read_version(struct site *s, struct err *e)
{
    char said[1024];
    (void)TEXT_COPY(s->program, site_find_program(s));
    int rv = tool_read(TOOL(s->program, "--no-defaults", "--version"), said, sizeof said, e);
    char *version = strstr(said, " Ver ");
    if (rv != 0 || version == NULL) {
        return err_set(e, -ENOENT, "%s is no database server: install the server's package, or set mysqld.program",
                       s->program);
    }
    version += strlen(" Ver ");
    version[strcspn(version, " \n")] = '\0';
    (void)TEXT_COPY(s->version, version);
    s->release = host_release(version);
    s->is_mariadb = strstr(version, "MariaDB") != NULL;
    return 0;
}

/* A host may have two servers, so the agent stays with the unit that it has found, and with the flavour of a program
 * that is configured. */
static int read_unit(struct site *s, struct err *e)
{
    static const char *const usual[] = {"mariadb.service", "mysql.service", "mysqld.service", NULL};
    const struct agent_config *c = s->config;
    const char *known = c->unit[0] != '\0' ? c->unit : s->service.is_loaded ? s->service.name : NULL;
    bool has_program = c->program[0] != '\0';
    if (c->runs_mysqld) return 0;
    if (known == NULL && has_program && s->is_mariadb) known = usual[0];
    return unit_read(&s->service, known != NULL ? (const char *const[]){known, NULL} : usual + has_program, e);
}

static int find_server(struct site *s, struct err *e)
{
    bool has_program = s->config->program[0] != '\0';
    int rv = has_program ? read_version(s, e) : 0;
    if (rv == 0) rv = read_unit(s, e);
    if (rv == 0 && !has_program) rv = read_version(s, e);
    const char *unit = s->config->unit[0] != '\0' ? s->config->unit : s->service.name;
    (void)TEXT_COPY(s->unit, unit[0] != '\0' ? unit : s->is_mariadb ? "mariadb.service" : "mysql.service");
    return rv;
}

static const char *defaults_file_of(const struct site *site)
{
    return site->config->defaults_file[0] != '\0' ? site->config->defaults_file : site->service.defaults_file;
}

/* 'own' becomes the agent's file in the last directory that 'path' includes; but one that exists is not left behind. */
static void follow_includes(const char *path, struct path *own)
{
    char *text, dir[FSM_PATH_SIZE];
    size_t size;
    if (file_read(path, OPTION_FILE_MAX, &text, &size, NULL) != 0) return;
    for (char *rest = text; rest != NULL;) {
        if (sscanf(strsep(&rest, "\n"), " !includedir %255[^\r]", dir) != 1 || dir[0] != '/') continue;
        for (size_t len = strlen(dir); len > 0 && strchr("/ \t", dir[len - 1]) != NULL;) dir[--len] = '\0';
        if (!tree_exists(own->text)) (void)path_fill(own, "%s/" OWN_FILE, dir);
    }
    free(text);
}

static int find_option_file(struct site *s, struct err *e)
{
    /* While Debian's package is replaced, its my.cnf does not include this directory. */
    const char *debian = s->is_mariadb ? "/etc/mysql/mariadb.conf.d" : "/etc/mysql/mysql.conf.d";
    const char *only = defaults_file_of(s), *last = only[0] != '\0' ? only : "/etc/my.cnf";
    char files[2 * PATH_SIZE] = "";
    struct path own = {{0}};
    (void)TEXT_COPY(own.text, s->config->option_file);
    if (own.text[0] == '\0' && s->service.group_suffix[0] != '\0') {
        return err_set(e, -ENOTSUP, "%s shares its option files with other servers, which would get the agent's "
                                    "settings: give it a --defaults-file in place of --defaults-group-suffix", s->unit);
    }
    if (own.text[0] == '\0' && only[0] != '\0') follow_includes(only, &own);
    const char *usual = PATH("%s/" OWN_FILE, debian);
    if (own.text[0] == '\0' && tree_exists(usual)) (void)TEXT_COPY(own.text, usual);
    if (own.text[0] == '\0' && only[0] == '\0') {
        if (built_in_read(&s->built_in, s->program, s->version, e) != 0) return -EPROTO;
        TEXT_FORMAT(files, "%s %s", s->built_in.option_files, s->service.extra_file);
    }
    for (char *rest = files; rest != NULL;) {
        const char *file = strsep(&rest, " ");
        if (file[0] != '/' || !tree_exists(file)) continue; /* Not ~/.my.cnf. */
        follow_includes(file, &own);
        last = file;
    }
    (void)TEXT_COPY(s->lacks_include, own.text[0] == '\0' ? last : "");
    if (own.text[0] == '\0') (void)TEXT_COPY(own.text, tree_exists(debian) ? usual : PATH("%.255s.d/" OWN_FILE, last));
    if (TEXT_COPY(s->option_file, own.text)) return 0;
    return err_set(e, -ENAMETOOLONG, "the path %s is too long: set mysqld.option_file", own.text);
}

/* From "--loose-log-bin=a b --skip-networking " to "log_bin=a b", "skip_networking". Returns their end. */
static char *split_options(char *options)
{
    const char *from = strstr(options, "\n--");
    char *to = options;
    while (from != NULL) {
        from += strlen(" --");
        const char *next = strstr(from, " --"), *end = next != NULL ? next : from + strlen(from);
        bool is_key = true;
        if (strncmp(from, "loose", 5) == 0 && (from[5] == '-' || from[5] == '_')) from += 6;
        while (end > from && (end[-1] == ' ' || end[-1] == '\n')) end--;
        for (; from < end; from++) {
            is_key &= *from != '=';
            *to++ = (char)(is_key && *from == '-' ? '_' : *from);
        }
        if (to > options && to[-1] != '\0') *to++ = '\0';
        from = next;
    }
    *to = '\0';
    return to;
}

static int read_options(struct site *s, struct err *e)
{
    struct tool t = {.words = {s->program}};
    site_add_defaults(s, &t);
    tool_add(&t, "--print-defaults");
    int rv = tool_read(&t, s->options, sizeof(s->options) - 1, e);
    if (rv == 0 && strlen(s->options) == sizeof(s->options) - 2) rv = err_set(e, -E2BIG, "they have over 64 KiB");
    if (rv != 0) s->options[0] = '\0';
    char *end = split_options(s->options);
    struct text given = text_on(end, sizeof(s->options) - 1 - (size_t)(end - s->options));
    text_addf(&given, "\n%s", s->service.options); /* The command line overrides the files. */
    (void)split_options(end);
    if (given.cut) rv = err_set(e, -E2BIG, "they have over 64 KiB");
    return rv == 0 ? 0 : err_wrap(e, rv, "cannot read the option files of mysqld");
}

static const char *find_option(const struct site *site, const char *key, const char *except)
{
    const char *found = NULL;
    size_t len = strlen(key);
    for (const char *option = site->options; *option != '\0'; option += strlen(option) + 1) {
        if (strncmp(option, key, len) != 0 || (option[len] != '=' && option[len] != '\0')) continue;
        const char *value = option + len + (option[len] == '=');
        if (except == NULL || strstr(value, except) == NULL) found = value;
    }
    return found;
}

const char *site_option(const struct site *site, const char *key)
{
    return find_option(site, key, NULL);
}

bool site_mentions(const struct site *site, const char *text)
{
    for (const char *option = site->options; *option != '\0'; option += strlen(option) + 1) {
        if (strstr(option, text) != NULL) return true;
    }
    return false;
}

bool site_path(const struct site *site, const char *key, struct path *path)
{
    const char *value = site_option(site, key);
    if (value == NULL || value[0] == '\0' || strlen(value) >= FSM_PATH_SIZE) return false;
    if (strncmp(value, "FILE:", 5) == 0) value += 5; /* As in file_key_management_filekey. */
    while (strncmp(value, "./", 2) == 0) value += 2;
    if (value[0] == '/') (void)path_fill(path, "%s", value);
    else (void)path_fill(path, "%s/%s", site->datadir, value);
    return true;
}

bool site_log_base(const struct site *site, const char *key, struct path *base)
{
    if (!site_path(site, key, base)) return false;
    /* mysqld drops an extension: MariaDB from the first dot on, MySQL from the last. */
    char *name = strrchr(base->text, '/'), *dot = site->is_mariadb ? strchr(name, '.') : strrchr(name, '.');
    if (dot != NULL) *dot = '\0';
    return true;
}

/* Nothing can be renamed out of a mount point. */
static bool is_mount_point(const char *path)
{
    struct statx own, above;
    if (statx(AT_FDCWD, path, 0, 0, &own) != 0 || statx(AT_FDCWD, PATH("%s/..", path), 0, 0, &above) != 0) return false;
    bool is_other_device = own.stx_dev_major != above.stx_dev_major || own.stx_dev_minor != above.stx_dev_minor;
    return is_other_device || (own.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
}

static int find_directories(struct site *s, struct err *e)
{
    /* By its last part, which it also has in the files of earlier releases. */
    const char *named = find_option(s, "datadir", strrchr(SITE_NO_DATADIR, '/')), *user = site_option(s, "user");
    struct stat st;
    bool has_all = named != NULL && site_option(s, "socket") != NULL;
    if (!has_all && built_in_read(&s->built_in, s->program, s->version, e) != 0) return -EPROTO;
    if (named == NULL) named = s->built_in.datadir;
    char *real = realpath(named, NULL);
    bool fits = TEXT_COPY(s->datadir, real != NULL ? real : named);
    free(real);
    for (size_t len = strlen(s->datadir); len > 0 && s->datadir[len - 1] == '/';) s->datadir[--len] = '\0';
    if (!fits || named[0] != '/' || s->datadir[0] == '\0') {
        return err_set(e, -EINVAL, "the datadir of mysqld must be an absolute path of at most 255 characters");
    }
    snprintf(s->work, sizeof(s->work), "%s%s.regent", s->datadir, is_mount_point(s->datadir) ? "/" : "");
    const char *of_unit = s->service.user[0] != '\0' ? s->service.user : "mysql";
    const struct passwd *account = getpwnam(user != NULL ? user : of_unit);
    s->owner = (struct owner){geteuid(), getegid()};
    if (geteuid() != 0) return 0;
    if (account != NULL) s->owner = (struct owner){account->pw_uid, account->pw_gid};
    if (user == NULL && stat(s->datadir, &st) == 0 && st.st_uid != 0) {
        s->owner = (struct owner){st.st_uid, st.st_gid};
    }
    return 0;
}

static int find_login(struct site *site, struct err *e)
{
    const struct agent_config *config = site->config;
    const char *socket = site_option(site, "socket");
    site->login = (struct db_endpoint){.user = "root"};
    (void)TEXT_COPY(site->login.host, socket != NULL ? socket : site->built_in.socket);
    if (config->login[0] == '\0') return 0;
    struct db_endpoint given = {0}; /* Its keys for TLS are not for a socket. */
    int rv = db_endpoint_read_client(&given, config->login, e);
    (void)TEXT_COPY(site->login.user, given.user);
    (void)TEXT_COPY(site->login.password, given.password);
    explicit_bzero(&given, sizeof given);
    return rv;
}

/* The file has the form of mysqld's --print-defaults. */
void site_note_places(const struct site *site)
{
    char buffer[3 * PATH_SIZE], *old = NULL;
    struct text t = TEXT_ON(buffer);
    const char *user = site_option(site, "user");
    size_t size;
    text_addf(&t, "\n--datadir=%s --socket=%s", site->datadir, site->login.host);
    if (user != NULL) text_addf(&t, " --user=%s", user);
    bool is_same = file_read(PLACES_PATH(site), sizeof buffer, &old, &size, NULL) == 0 && text_equal(old, buffer);
    free(old);
    if (!is_same) (void)!file_write_atomic(PLACES_PATH(site), buffer, t.len, 0600, NULL); /* Or by the next call. */
}

static bool recall_places(struct site *s)
{
    char *noted;
    size_t size;
    if (file_read(PLACES_PATH(s), sizeof(s->options) - 2, &noted, &size, NULL) != 0) return false;
    (void)TEXT_COPY(s->options, noted);
    free(noted);
    (void)split_options(s->options);
    return site_option(s, "datadir") != NULL && find_directories(s, &(struct err){0}) == 0;
}

static int read_all(struct site *site, const struct agent_config *config, bool may_recall, struct err *e)
{
    site->config = config;
    int rv = find_server(site, e);
    if (rv == 0) rv = find_option_file(site, e);
    if (rv != 0) return rv;
    rv = read_options(site, e);
    if (rv == 0) rv = find_directories(site, e);
    if (rv != 0 && may_recall && recall_places(site)) rv = 0;
    return rv != 0 ? rv : find_login(site, e);
}

int site_read(struct site *site, const struct agent_config *config, struct err *e)
{
    return read_all(site, config, false, e);
}

int site_read_or_recall(struct site *site, const struct agent_config *config, struct err *e)
{
    return read_all(site, config, true, e);
}

void site_add_program(const struct site *site, struct tool *t, const char *name)
{
    int dir_len = (int)(strrchr(site->program, '/') - site->program);
    const char *beside = PATH("%.*s/%s", dir_len, site->program, name);
    const char *above = PATH("%.*s/../bin/%s", dir_len, site->program, name);
    tool_add(t, "%s", access(beside, X_OK) == 0 ? beside : access(above, X_OK) == 0 ? above : name);
}

void site_add_defaults(const struct site *site, struct tool *t)
{
    const struct unit *u = &site->service;
    if (defaults_file_of(site)[0] != '\0') tool_add(t, "--defaults-file=%s", defaults_file_of(site));
    if (u->extra_file[0] != '\0') tool_add(t, "--defaults-extra-file=%s", u->extra_file);
    if (u->group_suffix[0] != '\0') tool_add(t, "--defaults-group-suffix=%s", u->group_suffix);
}

void site_add_login(const struct site *site, const struct db_endpoint *login, struct tool *t)
{
    /* From 11.4 on they would refuse a server without TLS, even at its socket, where no certificate is needed. */
    if (site->is_mariadb) tool_add(t, "--skip-ssl-verify-server-cert");
    tool_add(t, "--host=localhost");
    tool_add(t, "--socket=%s", login->host);
    tool_add(t, "--user=%s", login->user);
    t->password = login->password;
}

int site_sql(const struct site *site, const char *sql, struct err *e)
{
    return local_run(&site->login, &(struct local_request){.sql = sql, .timeout_s = SQL_S}, e);
}
