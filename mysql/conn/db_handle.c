/* Handles of the client library: db_handle.h.
 *
 * The library looks for caching_sha2_password and ed25519 at a path of the system that built it. Debian and `make dist`
 * both keep them beside the library. Setting MARIADB_PLUGIN_DIR would also redirect the tools that we start. */
#include "mysql/conn/db_handle.h"

#include <dlfcn.h>
#include <limits.h>
#include <mysql.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/text.h"

static char plugin_dir[PATH_MAX]; /* Empty when the library is to choose. */

static void find_plugins(void)
{
    Dl_info library;
    if (getenv("MARIADB_PLUGIN_DIR") != NULL || dladdr(mysql_get_client_info(), &library) == 0) return;
    const char *slash = strrchr(library.dli_fname, '/');
    if (slash == NULL) return;
    struct text t = text_on(plugin_dir, sizeof plugin_dir);
    text_addf(&t, "%.*s/libmariadb3/plugin", (int)(slash - library.dli_fname), library.dli_fname);
    if (access(plugin_dir, X_OK) != 0) plugin_dir[0] = '\0';
}

MYSQL *db_handle_new(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    MUST(pthread_once(&once, find_plugins) == 0);
    MYSQL *mysql = mysql_init(NULL);
    MUST(mysql != NULL);
    if (plugin_dir[0] != '\0') MUST(mysql_optionsv(mysql, MYSQL_PLUGIN_DIR, plugin_dir) == 0);
    return mysql;
}
