/* AppArmor and SELinux: confined.h. The kernel says what confines a process, but not what it would be allowed. */
#include "agent/confined.h"

#include <stdlib.h>
#include <string.h>
#include <sys/xattr.h>

#include "lib/base/text.h"
#include "lib/log.h"

enum { LINE_SIZE = 512, DIRS_N = 3 };

#define LABEL "security.selinux"
#define PROFILES "/etc/apparmor.d"

/* Both judge a path without its links. */
struct needs {
    struct path program, option_file, dirs[DIRS_N];
};

/* The end of 'path' may not exist yet. */
static void resolve(const char *path, struct path *to)
{
    size_t len = strlen(path);
    while (len > 1 && path[len - 1] == '/') len--;
    (void)path_fill(to, "%.*s", (int)len, path);
    for (size_t at = len; at > 0; at--) {
        char *real = at == len || path[at] == '/' ? realpath(PATH("%.*s", (int)at, path), NULL) : NULL;
        if (real == NULL) continue;
        TEXT_FORMAT(to->text, "%s%.*s", real, (int)(len - at), path + at);
        free(real);
        return;
    }
}

/* The first line that begins with 'start'. */
static bool read_line(const char *path, const char *start, char to[LINE_SIZE])
{
    FILE *file = fopen(path, "re");
    bool is_found = false;
    if (file == NULL) return false;
    while (!is_found && fgets(to, LINE_SIZE, file) != NULL) is_found = strncmp(to, start, strlen(start)) == 0;
    fclose(file);
    if (is_found) to[strcspn(to, "\n")] = '\0';
    return is_found;
}

/* --- AppArmor --- */

/* "NAME (MODE)". A profile also confines the temporary servers when it was loaded after the start of mysqld. */
static bool find_profile(const char *program, pid_t mysqld, char to[LINE_SIZE])
{
    const char *loaded = "/sys/kernel/security/apparmor/profiles";
    bool is_read = read_line(PATH("/proc/%d/attr/apparmor/current", (int)mysqld), "", to) ||
                   read_line(PATH("/proc/%d/attr/current", (int)mysqld), "", to);
    bool is_found = (is_read && strstr(to, " (") != NULL) || read_line(loaded, PATH("%.500s (", program), to) ||
                    read_line(loaded, PATH("%s (", strrchr(program, '/') + 1), to);
    return is_found && strstr(to, " (unconfined)") == NULL;
}

static void print_rule(const char *path, const char *rest, FILE *out)
{
    fputs("    \"", out);
    for (const char *c = path; *c != '\0'; c++) {
        if (strchr("\"\\*?[]{}^", *c) != NULL) fputc('\\', out);
        fputc(*c, out);
    }
    fprintf(out, "%s,\n", rest);
}

static void check_apparmor(const struct needs *n, pid_t mysqld, FILE *out)
{
    char profile[LINE_SIZE], file[LINE_SIZE];
    if (!find_profile(n->program.text, mysqld, profile)) return;
    /* Its file has the name of the profile, or that of the program with dots. */
    TEXT_FORMAT(file, "%.*s", (int)strcspn(profile, " "), profile);
    if (!tree_exists(PATH(PROFILES "/%s", file))) (void)TEXT_COPY(file, n->program.text + 1);
    for (char *c; (c = strchr(file, '/')) != NULL;) *c = '.';
    fprintf(out, "confined: by AppArmor, profile %s. Rebuilds and backups need these lines in " PROFILES "/local/%s:\n",
            profile, file);
    print_rule(n->option_file.text, "\" r", out);
    for (unsigned i = 0; i < DIRS_N; i++) {
        print_rule(n->dirs[i].text, "/\" rw", out);
        print_rule(n->dirs[i].text, "/**\" rwk", out);
    }
    fprintf(out, "  Then run: apparmor_parser -r " PROFILES "/%s\n", file);
}

/* --- SELinux --- */

/* For a shell. semanage takes no blank in a pattern. */
static void print_word(const char *path, bool is_pattern, FILE *out)
{
    fputs(" '", out);
    for (const char *c = path; *c != '\0'; c++) {
        if (is_pattern && strchr(".^$*+?()[]{}|\\", *c) != NULL) fputc('\\', out);
        if (*c == '\'') fputs("'\\''", out);
        else if (*c == ' ' && is_pattern) fputs("\\x20", out);
        else fputc(*c, out);
    }
    fputs(is_pattern ? "(/.*)?'" : "'", out);
}

static bool has_type(const char *path, const char *type)
{
    char label[LINE_SIZE] = "";
    return getxattr(path, LABEL, label, sizeof label - 1) > 0 && strstr(label, type) != NULL;
}

static void check_selinux(const struct site *site, const struct needs *n, pid_t mysqld, FILE *out)
{
    char mode[LINE_SIZE], context[LINE_SIZE];
    if (!read_line("/sys/fs/selinux/enforce", "", mode)) return;
    bool is_read = read_line(PATH("/proc/%d/attr/current", (int)mysqld), "", context);
    if (!(is_read && strstr(context, ":mysqld_t") != NULL) && !has_type(n->program.text, ":mysqld_exec_t")) return;
    fprintf(out, "confined: by SELinux, as mysqld_t (%s). Rebuilds and backups need these commands, once:\n",
            mode[0] == '1' ? "enforcing" : "permissive");
    for (unsigned i = 0; i < DIRS_N; i++) {
        if (text_equal(n->dirs[i].text, "/var/lib/mysql")) continue; /* The policy has it, and its sockets. */
        fputs("    semanage fcontext -a -t mysqld_db_t", out);
        print_word(n->dirs[i].text, true, out);
        fputc('\n', out);
    }
    if (!tree_exists(site->config->backup_dir)) {
        fprintf(out, "    install -d -m 700 -o %u -g %u", (unsigned)site->owner.uid, (unsigned)site->owner.gid);
        print_word(site->config->backup_dir, false, out);
        fputc('\n', out);
    }
    fputs("    restorecon -Ri", out);
    for (unsigned i = 0; i < DIRS_N; i++) print_word(n->dirs[i].text, false, out);
    fputc('\n', out);
}

void confined_check(const struct site *site, pid_t mysqld, FILE *out)
{
    const char *dirs[DIRS_N] = {site->datadir, site->work, site->config->backup_dir};
    struct needs n;
    resolve(site->program, &n.program);
    resolve(site->option_file, &n.option_file);
    for (unsigned i = 0; i < DIRS_N; i++) resolve(dirs[i], &n.dirs[i]);
    check_apparmor(&n, mysqld, out);
    check_selinux(site, &n, mysqld, out);
}

void confined_label(const struct site *site, const char *path)
{
    struct err e = {0};
    if (getxattr(site->datadir, LABEL, NULL, 0) <= 0 || !tree_exists(path)) return;
    if (tool_run(TOOL("chcon", "-Rh", "--reference", site->datadir, path), 0, &e) == 0) return;
    log_warn("agent.label", "text=\"SELinux may keep mysqld out of %s, see regent-agent --check: %s\"", path, e.text);
}
