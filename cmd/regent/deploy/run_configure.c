/* `regent configure`: from questions or an answers file to a deployment package.
 *
 * Happy path: the package is written beside the directory that was asked for, and gets its name when it is whole.
 * Failure modes: the directory exists, and is left alone, for its files may have been edited; the mail is not sent, and
 * the package stays. */
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cmd/regent/deploy/wizard.h"
#include "cmd/regent/program.h"
#include "cmd/regent/run.h"
#include "deploy/configure/package.h"
#include "lib/base/text.h"
#include "lib/file.h"

static int write_files(const struct package *package, const char *dir, struct err *e)
{
    int rv = 0;
    for (const struct package_file *f = package->files; rv == 0 && f < package->files + package->files_n; f++) {
        char path[PATH_MAX];
        TEXT_FORMAT(path, "%s/%s", dir, f->name);
        char *slash = strrchr(path, '/');
        *slash = '\0';
        rv = file_make_dirs(path, 0755, e);
        *slash = '/';
        if (rv == 0) rv = file_write_atomic(path, f->text, f->size, f->is_program ? 0755 : 0644, e);
    }
    return rv;
}

static int write_package(const struct package *package, const char *dir, struct err *e)
{
    char work[PATH_MAX - PACKAGE_NAME_SIZE];
    struct text t = TEXT_ON(work);
    text_addf(&t, "%s.XXXXXX", dir);
    if (t.cut || mkdtemp(work) == NULL) return err_errno(e, t.cut ? -ENAMETOOLONG : -errno, "cannot write %s", dir);
    int rv = write_files(package, work, e);
    if (rv == 0 && (chmod(work, 0755) != 0 || rename(work, dir) != 0)) {
        bool exists = errno == ENOTEMPTY || errno == EEXIST || errno == ENOTDIR;
        rv = exists ? err_set(e, -EEXIST, "%s exists, and may have your changes: remove it, or name another "
                                          "directory with --dir", dir)
                    : err_errno(e, -errno, "cannot write %s", dir);
    }
    if (rv != 0) file_remove_tree(work);
    return rv;
}

/* By regent-notify, which has the code for mails. It says itself why one is not sent. */
static int send_archive(const struct cli *cli, const char *path, const char *message, struct err *e)
{
    char notify[PATH_MAX], first[FSM_PATH_SIZE];
    (void)TEXT_COPY(first, cli->mail);
    first[strcspn(first, ",")] = '\0';
    program_find("regent-notify", notify);
    const char *argv[] = {notify, "mail", "--attach", path, "--to", cli->mail,
                          "--from", cli->mail_from != NULL ? cli->mail_from : first,
                          "--server", cli->mail_server != NULL ? cli->mail_server : "smtp://localhost", NULL};
    int code = subprocess_run(&(struct subprocess_options){.argv = argv, .input = message}, e);
    return code <= 0 ? code : err_set(e, -EIO, "see --mail, --mail-from and --mail-server");
}

static int mail_package(const struct cli *cli, const struct package *package, const char *cluster, struct err *e)
{
    char dir[] = "/tmp/regent-XXXXXX", path[sizeof dir + PACKAGE_NAME_SIZE + 16];
    size_t size;
    if (mkdtemp(dir) == NULL) return err_errno(e, -errno, "%s", dir);
    (void)snprintf(path, sizeof path, "%s/%s.tar.gz", dir, package->name);
    void *archive = package_archive(package, &size);
    json_t *json = json_pack("{s:s, s:s, s:s}", "cluster", cluster, "kind", "deployment package", "text",
                             package->files[0].text);
    char *message = json_dumps(json, 0);
    MUST(message != NULL);
    int rv = file_write_atomic(path, archive, size, 0600, e);
    if (rv == 0) rv = send_archive(cli, path, message, e);
    file_remove_tree(dir);
    free(message);
    json_decref(json);
    free(archive);
    return rv;
}

static int take_answers(const struct cli *cli, struct answers *answers, struct err *e)
{
    if (cli->mail == NULL && (cli->mail_from != NULL || cli->mail_server != NULL)) {
        return err_set(e, -EINVAL, "--mail-from and --mail-server are for a mail: add --mail ADDRESS");
    }
    if (cli->args_n > 0) return answers_read(answers, cli->args[0], e);
    if (isatty(STDIN_FILENO)) return wizard_ask(answers, e);
    return err_set(e, -EINVAL, "`configure` asks its questions at a terminal; without one, name an answers file");
}

static void print_result(const struct cli *cli, const struct package *package, const char *dir)
{
    if (!cli->json) {
        const char *quote = strchr(dir, ' ') != NULL ? "\"" : "";
        printf("%s has the deployment package, without secrets; its README.txt lists the files. Next:\n\n"
               "    regent deploy %s%s%s --package FILE\n", dir, quote, dir, quote);
        return;
    }
    json_t *files = json_array(), *json = json_pack("{s:s?, s:o}", "dir", dir, "files", files);
    for (unsigned i = 0; i < package->files_n; i++) {
        MUST(json_array_append_new(files, json_string(package->files[i].name)) == 0);
    }
    if (json != NULL) print_json(json);
    json_decref(json);
}

enum client_code run_configure(const struct cli *cli)
{
    static struct answers answers;
    static struct package package;
    char dir[PATH_MAX];
    struct err e = {0};
    int rv = take_answers(cli, &answers, &e);
    if (rv == 0) {
        package_make(&package, &answers);
        (void)TEXT_COPY(dir, cli->dir != NULL ? cli->dir : package.name);
        for (size_t len = strlen(dir); len > 1 && dir[len - 1] == '/';) dir[--len] = '\0';
        rv = write_package(&package, dir, &e);
    }
    if (rv == 0) print_result(cli, &package, dir);
    if (rv == 0 && cli->mail != NULL) {
        rv = mail_package(cli, &package, answers.cluster, &e);
        if (rv != 0) (void)err_wrap(&e, rv, "the package is written, but not mailed");
        else if (!cli->json) printf("\nIt was mailed to %s.\n", cli->mail);
    }
    package_free(&package);
    return exit_code_of(rv, &e);
}
