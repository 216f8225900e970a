/* The channel of a server that no plan manages at the moment: FOLLOW after a rebuild, PAUSE in maintenance. A3, A6. */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "agent/mysqld.h"
#include "agent/task.h"
#include "lib/base/text.h"
#include "lib/clock.h"
#include "lib/net/address.h"
#include "mysql/cascades.h"

enum { ASK_S = 5, CHANGE_S = 120, CONNECT_MS = 20000, POLL_US = 20000, SQL_SIZE = 2048 };

static const char *replica_word(const struct site *site)
{
    return site_has_new_words(site) ? "REPLICA" : "SLAVE";
}

/* Only when it says so itself. The login is in the clear only after one with TLS has failed. */
static bool master_lacks_tls(const struct host_order *o)
{
    const struct local_request request = {.sql = "SELECT @@have_ssl = 'YES' AS tls", .timeout_s = ASK_S};
    struct db_endpoint master = {.tls_is_demanded = true};
    MUST(address_split(o->peer_address, master.host, sizeof master.host, &master.port) == 0);
    (void)TEXT_COPY(master.user, o->user);
    (void)TEXT_COPY(master.password, o->password);
    int rv = local_run(&master, &request, NULL);
    master.tls_is_demanded = false;
    if (rv != 0) rv = local_run(&master, &request, NULL);
    explicit_bzero(&master, sizeof master);
    return rv == 0 && text_equal(local_cell("tls"), "0");
}

/* As for a former master: TLS when the server itself offers it. But since 11.4 MariaDB offers it without any option,
 * which says nothing about the rest of the cluster. */
static int add_transport(const struct task *task, const char *source, struct text *t, struct err *e)
{
    const struct site *site = task->site;
    const char *sql = site->is_mariadb ? "SELECT @@have_ssl = 'YES' AS tls" : "SELECT @@ssl_cert != '' AS tls";
    int rv = site_sql(site, sql, e);
    bool uses_tls = text_equal(local_cell("tls"), "1");
    if (uses_tls && site->is_mariadb && site_option(site, "ssl_cert") == NULL) {
        uses_tls = !master_lacks_tls(task->order);
    }
    text_addf(t, ", %s_SSL = %d", source, uses_tls);
    if (site->is_mariadb) text_add(t, ", MASTER_USE_GTID = slave_pos");
    else text_addf(t, ", %s_AUTO_POSITION = 1, %s_RETRY_COUNT = 86400, GET_%s_PUBLIC_KEY = 1", source, source, source);
    return rv;
}

int task_change_source(const struct task *task, const struct db_endpoint *mysqld, struct err *e)
{
    const struct host_order *o = task->order;
    const char *source = site_has_new_words(task->site) ? "SOURCE" : "MASTER";
    char sql[SQL_SIZE], host[FSM_ADDRESS_SIZE];
    struct text t = TEXT_ON(sql);
    uint16_t port;
    if (address_split(o->peer_address, host, sizeof host, &port) != 0)
        return task_refuse(task, e, "no master is named");
    if (o->user[0] == '\0') return err_set(e, -ENOENT, "the leader cannot read the replication account");
    text_addf(&t, "STOP %s; CHANGE %s TO %s_HOST = ", replica_word(task->site),
              site_has_new_words(task->site) ? "REPLICATION SOURCE" : "MASTER", source);
    text_add_sql(&t, host);
    text_addf(&t, ", %s_PORT = %u, %s_USER = ", source, port, source);
    text_add_sql(&t, o->user);
    text_addf(&t, ", %s_PASSWORD = ", source);
    text_add_sql(&t, o->password);
    text_addf(&t, ", %s_HEARTBEAT_PERIOD = 0.25, %s_CONNECT_RETRY = 1, %s_DELAY = %u", source, source, source,
              o->delay_s);
    int rv = add_transport(task, source, &t, e);
    MUST(!t.cut);
    if (rv == 0) rv = local_run(mysqld, &(struct local_request){.sql = sql, .timeout_s = CHANGE_S}, e);
    explicit_bzero(sql, sizeof sql);
    return rv;
}

static int await_receiver(const struct site *site, struct err *e)
{
    struct mono deadline = mono_add_ms(clock_mono(), CONNECT_MS);
    const char *column = site_has_new_words(site) ? "Replica_IO_Running" : "Slave_IO_Running";
    for (;;) {
        int rv = site_sql(site, site_has_new_words(site) ? "SHOW REPLICA STATUS" : "SHOW SLAVE STATUS", e);
        bool receives = text_equal(local_cell(column), "Yes");
        bool has_stopped = text_equal(local_cell(column), "No") && local_cell("Last_IO_Error")[0] != '\0';
        if (rv == 0 && !receives && (has_stopped || !mono_before(clock_mono(), deadline))) {
            rv = err_set(e, -EIO, "it does not receive from the master: %s", local_cell("Last_IO_Error"));
        }
        if (rv != 0 || receives) return rv;
        (void)usleep(POLL_US);
    }
}

/* With its table regent.fence it is a member, and its relay log may hold acknowledged writes. */
static int is_enrolled(const struct site *site, bool *enrolled, struct err *e)
{
    int rv = site_sql(site, "SELECT COUNT(*) AS n FROM information_schema.TABLES WHERE TABLE_SCHEMA = 'regent' AND "
                            "TABLE_NAME = 'fence'", e);
    *enrolled = !text_equal(local_cell("n"), "0");
    return rv;
}

int task_follow(struct task *task, struct err *e)
{
    char sql[32];
    bool enrolled = true;
    int rv = task_start(task, e);
    if (task->order->peer_site[0] != '\0') return rv; /* The head of a standby gets its source from a plan (R1). */
    if ((task->order->flags & JOB_RESTORES_CLUSTER) != 0) return rv; /* It is the master to come. */
    if (rv == 0) rv = is_enrolled(task->site, &enrolled, e);
    if (rv != 0 || enrolled) return rv;
    snprintf(sql, sizeof sql, "START %s", replica_word(task->site));
    rv = task_change_source(task, &task->site->login, e);
    if (rv == 0 && !task->site->is_mariadb) rv = site_sql(task->site, CASCADES_LOAD_SQL, e);
    if (rv == 0) rv = site_sql(task->site, sql, e);
    /* MariaDB does not sync a new channel, and Regent leaves a member without one to its operator. */
    if (rv == 0) rv = tree_sync(task->site->datadir, e);
    return rv != 0 ? rv : await_receiver(task->site, e);
}

int task_pause(struct task *task, struct err *e)
{
    const char *sql = site_has_new_words(task->site) ? "STOP REPLICA FOR CHANNEL ''" : "STOP SLAVE FOR CHANNEL ''";
    return site_sql(task->site, task->site->is_mariadb ? "STOP SLAVE" : sql, e);
}
