/* `regent deploy`: this process becomes the script of the package, so that what its reader has seen is what runs. */
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cmd/regent/commands.h"
#include "cmd/regent/run.h"
#include "deploy/configure/script.h"
#include "lib/base/text.h"
#include "lib/file.h"

enum { SCRIPT_SIZE_MAX = 1 << 20 };

/* Such a script still works, but without what was corrected since. */
static void warn_of_other_release(const char *package, const char *script)
{
    char *text = NULL;
    size_t size = 0;
    struct err e = {0};
    if (file_read(script, SCRIPT_SIZE_MAX, &text, &size, &e) != 0) return;
    if (memmem(text, size, deploy_sh, strlen(deploy_sh)) == NULL) {
        fprintf(stderr, "regent: %s is not of this release. That of 0.1.0 skips hosts that came by `host add`, and "
                        "leaves no profile. To replace it: regent configure %s/answers.yaml --dir NEW && "
                        "cp NEW/deploy.sh %s\n", script, package, package);
    }
    free(text);
}

enum client_code run_deploy(const struct cli *cli)
{
    const char *package = cli->args[0];
    char script[PATH_MAX];
    TEXT_FORMAT(script, "%s/deploy.sh", package);
    if (cli->json) return refuse(CLIENT_USAGE, "`deploy` does not take --json; `verify-deployment` does");
    if (access(script, R_OK) != 0) {
        const char *advice = errno != ENOTDIR                    ? "`regent configure` writes one"
                             : strstr(package, ".tar.gz") != NULL ? "unpack it first, with tar -xf"
                                                                  : "`regent configure ANSWERS` writes one";
        return refuse(CLIENT_USAGE, "%s is no directory of a deployment package (%s: %s): %s",
                      package, script, strerror(errno), advice);
    }
    warn_of_other_release(package, script);
    const char *argv[] = {"bash", "--", script, "--deb", cli->package != NULL ? cli->package : "", "--ssh",
                          cli->ssh != NULL ? cli->ssh : "", cli->dry_run ? "--dry-run" : NULL, NULL};
    execvp(argv[0], (char *const *)argv);
    return refuse(CLIENT_FAILED, "cannot run bash: %s", strerror(errno));
}
