/* `regent demo`: this process becomes the script deploy/demo/demo.py.
 *
 * Happy path: the script is found from the place of this program, so that a build, an installation and one that was
 * moved each run their own. Failure modes: there is no script, or no Python; the script names what else is missing. */
#include <errno.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

#include "cmd/regent/commands.h"
#include "cmd/regent/run.h"
#include "lib/base/text.h"

#define PYTHON "/usr/bin/python3" /* The system's, for which its PyMySQL is installed. */

/* When there is none, 'path' says where an installation has it. */
static bool find_script(char path[PATH_MAX])
{
    static const char *const places[] = {"/regent-demo.py", "/../libexec/regent/demo.py"};
    ssize_t n = readlink("/proc/self/exe", path, PATH_MAX - 1);
    path[n > 0 ? n : 0] = '\0';
    char *slash = strrchr(path, '/');
    if (slash == NULL) (void)text_copy(path, PATH_MAX, "/proc/self/exe");
    for (size_t i = 0; slash != NULL && i < ARRAY_LEN(places); i++) {
        if (text_copy(slash, (size_t)(PATH_MAX - (slash - path)), places[i]) && access(path, R_OK) == 0) return true;
    }
    return false;
}

enum client_code run_demo(const struct cli *cli)
{
    char script[PATH_MAX];
    if (cli->json) return refuse(CLIENT_USAGE, "`demo` does not take --json");
    if (!find_script(script)) return refuse(CLIENT_FAILED, "the demo needs %s, which is missing", script);
    const char *flavour = cli->flavour != NULL ? cli->flavour : "mariadb";
    /* -I: the user's own modules do not take the place of ours. -B: no compiled ones are left in the installation. */
    const char *argv[7 + ARRAY_LEN(cli->args)] = {PYTHON, "-IB", script, cli->keep ? "keep" : "end",
                                                  cli->dir != NULL ? cli->dir : "", flavour};
    for (unsigned i = 0; i < cli->args_n; i++) argv[6 + i] = cli->args[i];
    execv(PYTHON, (char *const *)argv);
    if (errno != ENOENT) {
        complain("cannot run " PYTHON ": %s\n", strerror(errno));
        return CLIENT_FAILED;
    }
    /* A server that is installed is not named: apt would upgrade it, and restart the one that runs on this host. */
    bool has_server = strcmp(flavour, "mariadb") != 0 || access("/usr/sbin/mariadbd", X_OK) == 0 ||
                      access("/usr/libexec/mariadbd", X_OK) == 0;
    bool has_apt = access("/etc/debian_version", F_OK) == 0;
    const char *server = has_apt ? " mariadb-server-core mariadb-client-core" : " mariadb-server";
    return refuse(CLIENT_FAILED, "the demo needs Python%s. As root:\n    %s%s",
                  has_server ? "" : " and a MariaDB server",
                  has_apt ? "apt install python3 python3-pymysql" : "dnf install python3 python3-PyMySQL",
                  has_server ? "" : server);
}
