/* The steps by which an operator rebuilds a server from a copy of its master. See plan.h. PURE. */
#include "fsm/job.h"
#include "model/traits.h"
#include "model/words.h"
#include "plan/evidence.h"
#include "plan/plan.h"

struct donor {
    const char *name;
    char host[FSM_ADDRESS_SIZE];
    uint16_t port;
};

static void add_backup(const struct donor *d, struct text *t)
{
    text_addf(t, "2. On %s (package mariadb-backup): mariadb-backup --backup --target-dir=DIR; mariadb-backup "
                 "--prepare --target-dir=DIR\n"
                 "3. Copy DIR over; mariadb-backup --copy-back --target-dir=DIR; chown the files to mysql.\n"
                 "4. Start it with its own option file and event_scheduler=OFF. With the GTID position of "
                 "DIR/*_binlog_info and the shared replication account of the credentials file, run there "
                 "(with MASTER_SSL=0 if the servers have no TLS):\n"
                 "   SET sql_log_bin=0; DROP TABLE IF EXISTS regent.fence; RESET MASTER;\n"
                 "   SET GLOBAL gtid_binlog_state='POSITION'; SET GLOBAL gtid_slave_pos='POSITION';\n"
                 "   CHANGE MASTER TO MASTER_HOST='%s', MASTER_PORT=%u, MASTER_USER='USER', MASTER_PASSWORD='PASSWORD',"
                 " MASTER_SSL=1, MASTER_USE_GTID=slave_pos, MASTER_HEARTBEAT_PERIOD=0.25, MASTER_CONNECT_RETRY=1;"
                 " START SLAVE;\n",
              d->name, d->host, d->port);
}

/* After a plain --initialize root could do nothing: its password is expired, and super_read_only of the option file
 * forbids to change it. So root begins without a password, can log in only on that host, and gets one at once. */
static void add_clone(const struct donor *d, const struct view_facts *f, struct text *t)
{
    const char *source = words_for(f, WORD_SOURCE);
    text_addf(t, "2. Run mysqld --no-defaults --initialize-insecure --user=mysql --datadir=DIR (add your"
                 " lower_case_table_names and innodb_page_size). Start it with its option file, its old"
                 " mysqld-auto.cnf if it had one, and event_scheduler=OFF.\n"
                 "3. On %s, once: INSTALL PLUGIN clone SONAME 'mysql_clone.so'. ADMIN is an account of yours there"
                 " with BACKUP_ADMIN. On the new server, as root, which has no password until you run this:\n"
                 "   SET GLOBAL super_read_only=0; ALTER USER USER() IDENTIFIED BY 'SECRET';"
                 " INSTALL PLUGIN clone SONAME 'mysql_clone.so';\n"
                 "   SET GLOBAL clone_valid_donor_list='%s:%u'; CLONE INSTANCE FROM 'ADMIN'@'%s':%u IDENTIFIED BY"
                 " 'SECRET';\n",
              d->name, d->host, d->port, d->host, d->port);
    text_addf(t, "4. Start it again (error 3707 asks for that). USER is the shared replication account in the"
                 " credentials file. As root there, now with the password that root has on %s:\n"
                 "   SET GLOBAL super_read_only=0; SET sql_log_bin=0; DROP TABLE IF EXISTS regent.fence; SET GLOBAL"
                 " super_read_only=1;\n"
                 "   %s TO %s_HOST='%s', %s_PORT=%u, %s_USER='USER', %s_PASSWORD='PASSWORD', %s_SSL=1,"
                 " %s_AUTO_POSITION=1, %s_HEARTBEAT_PERIOD=0.25, %s_CONNECT_RETRY=1, %s_RETRY_COUNT=86400; START %s;\n",
              d->name, words_for(f, WORD_CHANGE_SOURCE), source, d->host, source, d->port, source, source, source,
              source, source, source, source, words_for(f, WORD_REPLICA));
}

void plan_report_rebuild(const struct fsm_cluster *cluster, const struct view *view, const char *server, struct text *t)
{
    if (cluster->master >= cluster->servers_n) return;
    struct donor donor = {.name = cluster->servers[cluster->master].name};
    (void)evidence_address(cluster->servers[cluster->master].address, donor.host, &donor.port);
    if (fsm_is_last_acker(cluster, fsm_server_find(cluster, server))) {
        text_addf(t, "Commits wait for %s. Stop it only when regent status shows another semi-sync replica, or add one "
                     "first: else %s.\n", server, cluster->durability == DURABILITY_LOSSLESS
                     ? "the cluster takes no writes until the copy is done" : "writes are not protected meanwhile");
    }
    text_addf(t, "1. Stop %s. Move its data directory and binary logs aside, and keep them. It needs the release "
                 "series of %s.\n", server, donor.name);
    if (!traits_of(cluster)->has_clone) add_backup(&donor, t);
    else add_clone(&donor, words_speaker(cluster, view, cluster->master), t);
    text_add(t, "Its quarantine then ends by itself.");
}
