/* `regent deploy`: this process becomes the script of the package, so that what its reader has seen is what runs. */
#include <errno.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

#include "cmd/regent/commands.h"
#include "lib/base/text.h"

enum client_code run_deploy(const struct cli *cli)
{
    const char *package = cli->args[0];
    char script[PATH_MAX];
    struct text t = TEXT_ON(script);
    text_addf(&t, "%s/deploy.sh", package);
    if (cli->json) {
        fputs("regent: `deploy` does not take --json; `verify-deployment` does\n", stderr);
        return CLIENT_USAGE;
    }
    if (access(script, R_OK) != 0) {
        const char *advice = errno != ENOTDIR                    ? "`regent configure` writes one"
                             : strstr(package, ".tar.gz") != NULL ? "unpack it first, with tar -xf"
                                                                  : "`regent configure ANSWERS` writes one";
        fprintf(stderr, "regent: %s is no directory of a deployment package (%s: %s): %s\n", package, script,
                strerror(errno), advice);
        return CLIENT_USAGE;
    }
    const char *argv[] = {"bash", "--", script, "--deb", cli->deb != NULL ? cli->deb : "", "--ssh",
                          cli->ssh != NULL ? cli->ssh : "", cli->dry_run ? "--dry-run" : NULL, NULL};
    execvp(argv[0], (char *const *)argv);
    fprintf(stderr, "regent: cannot run bash: %s\n", strerror(errno));
    return CLIENT_FAILED;
}
