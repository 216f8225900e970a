/* `regent deploy`: this process becomes the script of the package, so that what its reader has seen is what runs. */
#include <errno.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

#include "cmd/regent/commands.h"
#include "cmd/regent/run.h"
#include "lib/base/text.h"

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
    const char *argv[] = {"bash", "--", script, "--deb", cli->deb != NULL ? cli->deb : "", "--ssh",
                          cli->ssh != NULL ? cli->ssh : "", cli->dry_run ? "--dry-run" : NULL, NULL};
    execvp(argv[0], (char *const *)argv);
    return refuse(CLIENT_FAILED, "cannot run bash: %s", strerror(errno));
}
