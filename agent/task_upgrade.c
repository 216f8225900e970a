/* The START that follows an operator's program, which may have installed a newer server. */
#include "agent/lifted.h"
#include "agent/program.h"
#include "agent/task.h"

/* It does nothing when the data is of this version. What it logged would be errant transactions. */
static int run_upgrade(const struct site *site, struct err *e)
{
    struct tool t = {0};
    site_add_program(site, &t, "mariadb-upgrade");
    tool_add(&t, "--no-defaults");
    site_add_login(site, &site->login, &t);
    tool_add(&t, "--skip-write-binlog");
    return tool_run(&t, site->config->programs_timeout_s, e);
}

/* Under limits of time and rows mariadb-upgrade fails, or silently skips tables, and it has no option to lift them for
 * its own sessions. */
static int upgrade_tables(const struct site *site, struct err *e)
{
    int rv = lifted_begin(site, e);
    if (rv == 0) rv = run_upgrade(site, e);
    int restored = lifted_end(site, rv == 0 ? e : NULL);
    return rv != 0 ? rv : restored;
}

/* MySQL upgrades its tables itself. But 8.4 leaves this plugin off, and applications would find that out only after the
 * switchover, when there is no way back. */
static int check_accounts(const struct task *task, struct err *e)
{
    int rv = site_sql(task->site,
                      "SELECT CONCAT(user, '@', host) AS account FROM mysql.user "
                      "WHERE plugin = 'mysql_native_password' AND account_locked = 'N' AND NOT EXISTS ("
                      "SELECT 1 FROM information_schema.plugins "
                      "WHERE plugin_name = 'mysql_native_password' AND plugin_status = 'ACTIVE') LIMIT 1", e);
    if (rv != 0 || local_cell("account")[0] == '\0') return rv;
    return task_refuse(task, e, "%.80s cannot log in to %s, which has mysql_native_password off: add "
                                "loose_mysql_native_password = ON to the option files of all servers",
                       local_cell("account"), task->site->version);
}

int task_upgrade(struct task *task, struct err *e)
{
    int rv = task_start(task, e);
    if (rv != 0) return rv;
    rv = task->site->is_mariadb ? upgrade_tables(task->site, e) : check_accounts(task, e);
    return rv != 0 ? rv : program_note_checked(task->site->config, e);
}
