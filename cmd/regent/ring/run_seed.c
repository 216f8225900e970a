/* `regent channel seed`: an empty NDB cluster gets the data of another one, and the epoch at which a channel continues.
 *
 * Happy path: both clusters are checked; the source takes a backup; ndb_restore loads metadata, data, indexes and
 * epoch; each SQL node finds the tables; the positions are recorded last, so a cluster without them is not taken for a
 * copy. Failure modes: the files of the backup are on other hosts: the command ends, and continues with --backup; a
 * step fails: the source is unchanged, and the new cluster has to be emptied again. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cmd/regent/ring/ndb_tools.h"
#include "cmd/regent/ring/seeding.h"
#include "cmd/regent/run.h"
#include "lib/clock.h"

enum { PATIENCE_MS = 600000, POLL_US = 100000 };

static int survey(struct seeding *s, struct sql_nodes *nodes, uint8_t server, struct seed_survey *to)
{
    struct query query = {.sql = seed_survey_question, .read = seed_survey_read, .arg = to};
    return sql_nodes_query(nodes, server, query, &s->e);
}

static int send_sql(struct seeding *s, struct sql_nodes *nodes, uint8_t server, const char *sql)
{
    return sql_nodes_query(nodes, server, (struct query){.sql = sql}, &s->e);
}

/* --- before anything changes --- */

static int find_donor(struct seeding *s)
{
    int rv = survey(s, &s->source, 0, &s->offered);
    while (rv != 0 && s->donor + 1 < s->source.spec.servers_n) rv = survey(s, &s->source, ++s->donor, &s->offered);
    if (rv != 0 || s->offered.started_n == s->offered.data_nodes_n) return rv;
    return err_set(&s->e, -EBUSY, "only %u of the %u data nodes of %s run: start them all", s->offered.started_n,
                   s->offered.data_nodes_n, s->source.spec.name);
}

int seeding_check_target(struct seeding *s)
{
    for (uint8_t i = 0; i < s->target.spec.servers_n; i++) {
        int rv = survey(s, &s->target, i, &s->found);
        if (rv != 0) return rv;
        if (s->found.checks_metadata) s->checking |= FSM_BIT(i);
        if (s->found.tables_n > 0 && !s->replaces) {
            return err_set(&s->e, -EBUSY, "%s has %u NDB tables, and only an empty cluster is seeded: if they are not "
                           "needed, drop them, with sql_log_bin = 0", s->target.spec.name, s->found.tables_n);
        }
        if (!s->found.can_send) {
            return err_set(&s->e, -EBUSY, "%s needs ndb_log_bin = ON and gtid_mode = OFF first: its binary log has to "
                           "begin with the seeding", s->target.spec.servers[i].name);
        }
        if (!s->found.has_link) continue;
        return err_set(&s->e, -EBUSY, "%s has a link, which would apply rows during the restore: regent channel remove "
                       "it, or RESET REPLICA ALL there", s->target.spec.servers[i].name);
    }
    return s->replaces ? 0 : send_sql(s, &s->target, 0, "SELECT 1 FROM regent.pulse"); /* It is a member. */
}

int seeding_check_source(struct seeding *s)
{
    int rv = sql_nodes_find(&s->target, s->cli, s->cli->args[0], &s->e);
    if (rv == 0) rv = sql_nodes_find(&s->source, s->cli, s->cli->from, &s->e);
    if (rv == 0 && access(s->cli->dir, R_OK | X_OK) != 0) rv = err_errno(&s->e, -errno, "--dir %s", s->cli->dir);
    if (rv == 0) rv = ndb_tools_check(&s->source.spec, &s->target.spec, &s->e);
    return rv == 0 ? find_donor(s) : rv;
}

/* --- the backup --- */

static int find_part(struct seeding *s, unsigned at, struct ndb_part *part)
{
    struct err missing = {0};
    *part = (struct ndb_part){.backup = s->backup, .node = s->offered.data_nodes[at]};
    if (ndb_tools_find(part, s->cli->dir, &missing) == 0) return 0;
    return err_set(&s->e, -ENOENT, "%s: copy the directory BACKUP-%llu from the host of each data node of %s there, "
                   "then run this command again with --backup %llu", missing.text, (unsigned long long)s->backup,
                   s->source.spec.name, (unsigned long long)s->backup);
}

/* The pulse puts an epoch right before the backup, so that the channel repeats no statement that came earlier. */
int seeding_back_up(struct seeding *s)
{
    struct ndb_part part;
    int rv = 0;
    s->backup = s->cli->backup;
    if (s->backup == 0) {
        SAY(s, "%s: START BACKUP\n", s->source.spec.name);
        rv = send_sql(s, &s->source, s->donor, seed_pulse);
        if (rv == 0) rv = ndb_tools_back_up(&s->source.spec, &s->backup, &s->e);
        if (rv == 0) SAY(s, "%s: backup %llu is complete\n", s->source.spec.name, (unsigned long long)s->backup);
    }
    for (unsigned i = 0; rv == 0 && i < s->offered.data_nodes_n; i++) rv = find_part(s, i, &part);
    return rv;
}

/* --- the restore --- */

static int restore_part(struct seeding *s, unsigned at, const char *what, const char *const *options)
{
    struct ndb_part part;
    int rv = find_part(s, at, &part);
    if (rv == 0) SAY(s, "%s: ndb_restore, %s, from data node %u\n", s->target.spec.name, what, part.node);
    return rv == 0 ? ndb_tools_restore(&s->target.spec, &part, options, &s->e) : rv;
}

static int restore(struct seeding *s)
{
    static const char *const meta[] = {"--restore-meta", "--disable-indexes", NULL};
    static const char *const data[] = {"--restore-data", "--disable-indexes", "--with-apply-status", NULL};
    static const char *const indexes[] = {"--rebuild-indexes", NULL}, *const epoch[] = {"--restore-epoch", NULL};
    int rv = send_sql(s, &s->target, 0, s->offered.create);
    if (rv == 0) rv = restore_part(s, 0, "metadata", meta);
    for (unsigned i = 0; rv == 0 && i < s->offered.data_nodes_n; i++) rv = restore_part(s, i, "data", data);
    if (rv == 0) rv = restore_part(s, 0, "indexes", indexes);
    return rv == 0 ? restore_part(s, 0, "epoch", epoch) : rv;
}

/* An SQL node must not take a table before it has its indexes. */
static int set_checking(struct seeding *s, const char *sql)
{
    int rv = 0;
    for (uint8_t i = 0; rv == 0 && i < s->target.spec.servers_n; i++) {
        if (fsm_set_has(s->checking, i)) rv = send_sql(s, &s->target, i, sql);
    }
    return rv;
}

/* An SQL node logs no change of a table that it has not found. */
static int discover(struct seeding *s, uint8_t server)
{
    const char *name = s->target.spec.servers[server].name;
    struct mono began = clock_mono();
    int rv = send_sql(s, &s->target, server, "SET GLOBAL ndb_metadata_sync = ON");
    for (s->found.is_syncing = true; rv == 0 && s->found.is_syncing;) {
        if (mono_since_ms(clock_mono(), began) > PATIENCE_MS) break;
        (void)usleep(POLL_US);
        rv = survey(s, &s->target, server, &s->found);
    }
    if (rv == 0) rv = send_sql(s, &s->target, server, s->offered.show);
    if (rv == 0) rv = survey(s, &s->target, server, &s->found);
    if (rv == 0) SAY(s, "%s: SHOW TABLES finds %u of %u\n", name, s->found.known_n, s->found.tables_n);
    if (rv != 0 || s->found.known_n >= s->found.tables_n) return rv;
    return err_set(&s->e, -EIO, "%s does not find all tables: see its error log", name);
}

static int record_positions(struct seeding *s)
{
    char sql[2048];
    struct text t = TEXT_ON(sql);
    struct query query = {.sql = seed_restored_question, .read = seed_number_read, .arg = &s->epoch};
    int rv = sql_nodes_query(&s->target, 0, query, &s->e);
    seed_write_logged_question(s->epoch, &t);
    query.sql = sql;
    if (rv == 0) rv = sql_nodes_query(&s->source, s->donor, query, &s->e);
    if (rv == 0 && s->epoch == 0) {
        return err_set(&s->e, -EIO, "the binary log of %s does not reach back to backup %llu",
                       s->source.spec.servers[s->donor].name, (unsigned long long)s->backup);
    }
    t = TEXT_ON(sql);
    seed_write_positions(s->offered.server_id, s->epoch, &t);
    return rv == 0 ? send_sql(s, &s->target, 0, sql) : rv;
}

int seeding_fill(struct seeding *s)
{
    s->target.patience_ms = PATIENCE_MS;
    int rv = set_checking(s, "SET GLOBAL ndb_metadata_check = OFF");
    if (rv == 0) rv = restore(s);
    for (uint8_t i = 0; rv == 0 && i < s->target.spec.servers_n; i++) rv = discover(s, i);
    if (rv == 0) rv = record_positions(s);
    struct err first = s->e;
    if (set_checking(s, "SET GLOBAL ndb_metadata_check = ON") != 0) {
        fprintf(stderr, "regent: ndb_metadata_check may still be off: %s\n", s->e.text);
    }
    if (rv == 0) return 0;
    if (s->replaces) return err_set(&s->e, -EIO, "%s. Its data is incomplete: run this command again", first.text);
    return err_set(&s->e, -EIO, "%s. Drop the tables of %s, with sql_log_bin = 0, before you try again with --backup "
                   "%llu", first.text, s->target.spec.name, (unsigned long long)s->backup);
}

static void print_result(const struct seeding *s)
{
    const char *name = s->target.spec.name, *from = s->source.spec.name;
    char epoch[FSM_NAME_SIZE];
    (void)snprintf(epoch, sizeof epoch, "%u/%u", (unsigned)(s->epoch >> 32), (unsigned)(s->epoch & UINT32_MAX));
    json_t *json = json_pack("{s:s, s:s, s:I, s:s, s:I}", "cluster", name, "from", from, "backup",
                             (json_int_t)s->backup, "epoch", epoch, "tables", (json_int_t)s->found.tables_n);
    if (s->cli->json) print_json(json);
    else printf("%s has the NDB tables of %s as of its epoch %s. Next: regent channel add FILE\n", name, from, epoch);
    json_decref(json);
}

enum client_code seeding_check_options(const struct cli *cli)
{
    if (cli->from == NULL || cli->dir == NULL || cli->credentials == NULL || text_equal(cli->from, cli->args[0])) {
        return refuse(CLIENT_USAGE, "`%s` wants --from with another cluster, --dir with the backups of "
                      "that cluster, and --credentials with an administrator of both in [client]", cli->command->words);
    }
    return CLIENT_OK;
}

enum client_code run_channel_seed(const struct cli *cli)
{
    if (seeding_check_options(cli) != CLIENT_OK) return CLIENT_USAGE;
    struct seeding *s = calloc(1, sizeof *s);
    MUST(s != NULL);
    s->cli = cli;
    int rv = seeding_check_source(s);
    if (rv == 0) rv = seeding_check_target(s);
    if (rv == 0) rv = seeding_back_up(s);
    if (rv == 0) rv = seeding_fill(s);
    if (rv == 0) print_result(s);
    else complain("%s is not seeded: %s", cli->args[0], s->e.text);
    explicit_bzero(s, sizeof *s);
    free(s);
    return rv == 0 ? CLIENT_OK : rv == -EBUSY ? CLIENT_REFUSED : CLIENT_FAILED;
}
