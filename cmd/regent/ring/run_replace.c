/* `regent channel replace`: an NDB cluster that is out of its ring gets the data of another one, and returns.
 *
 * Happy path: what only it has is counted, and it takes a backup; its tables are dropped, and it is seeded; the other
 * clusters learn where its log continues; it returns. They replicate on their detours all the time.
 * Failure modes: a step fails: the cluster stays out, and the command can be repeated. Its first backup is kept. */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cmd/regent/follow.h"
#include "cmd/regent/question.h"
#include "cmd/regent/render/render.h"
#include "cmd/regent/ring/ndb_tools.h"
#include "cmd/regent/ring/seeding.h"
#include "lib/json.h"
#include "mysql/replace.h"

enum { IDS_SIZE = 12 * FSM_SQL_NODE_IDS_MAX, PATIENCE_MS = 600000, PROBES_MS = 5000, POLL_MS = 200 };

struct replacing {
    struct seeding s;
    const char *name, *from;
    json_t *ring;   /* The answer of regent ring status. */
    json_t *others; /* Its keys are the clusters that get the updates of this one. */
    char ids[IDS_SIZE], source_ids[IDS_SIZE];
    struct sql_nodes other;
    struct replace_unsent unsent; /* Of the SQL node that has logged most. */
    uint64_t sent;                /* The last epoch of this cluster that the other one has. */
    uint64_t saved, seeded;       /* The backup of its old data; the epoch at which the new data begins. */
    char sql[SEED_SQL_SIZE];
};

/* Sends r->sql to the first SQL node that takes it. 'number' may be NULL. */
static int ask_any(struct replacing *r, struct sql_nodes *nodes, uint64_t *number)
{
    const struct query query = {.sql = r->sql, .read = number != NULL ? seed_number_read : NULL, .arg = number};
    int rv = -ENOENT;
    for (uint8_t i = 0; rv != 0 && i < nodes->spec.servers_n; i++) rv = sql_nodes_query(nodes, i, query, &r->s.e);
    return rv;
}

static int tell_all(struct replacing *r, struct sql_nodes *nodes, const char *sql)
{
    int rv = 0;
    nodes->patience_ms = PATIENCE_MS;
    for (uint8_t i = 0; rv == 0 && i < nodes->spec.servers_n; i++) {
        rv = sql_nodes_query(nodes, i, (struct query){.sql = sql}, &r->s.e);
    }
    return rv;
}

static int ask_applied(struct replacing *r, struct sql_nodes *nodes, const char *ids, uint64_t *epoch)
{
    struct text sql = TEXT_ON(r->sql);
    replace_write_applied_question(ids, &sql);
    return ask_any(r, nodes, epoch);
}

/* --- before anything changes --- */

static bool read_ids(const struct replacing *r, const char *cluster, char ids[IDS_SIZE])
{
    struct text t = text_on(ids, IDS_SIZE);
    json_t *id;
    size_t i;
    json_array_foreach(json_object_get(find_named(r->ring, "clusters", cluster), "server_ids"), i, id)
    {
        text_addf(&t, "%s%" JSON_INTEGER_FORMAT, i > 0 ? ", " : "", json_integer_value(id));
    }
    return t.len > 0 && !t.cut;
}

static void add_readers(struct replacing *r, const char *cluster)
{
    json_t *channel;
    size_t i;
    json_array_foreach(field_array(r->ring, "channels"), i, channel)
    {
        const char *to = field(channel, "to");
        if (!text_equal(field(channel, "from"), cluster) || text_equal(to, r->name)) continue;
        if (json_object_get(r->others, to) != NULL) continue;
        MUST(json_object_set_new(r->others, to, json_true()) == 0);
        add_readers(r, to);
    }
}

/* The copy must have a position for each channel into the cluster. */
static int check_donor(struct replacing *r)
{
    bool reads = false, reads_donor = false;
    json_t *channel;
    size_t i;
    json_array_foreach(field_array(r->ring, "channels"), i, channel)
    {
        char ids[IDS_SIZE];
        uint64_t epoch = 0;
        const char *feeder = field(channel, "from");
        if (!text_equal(field(channel, "to"), r->name)) continue;
        reads = true;
        reads_donor |= text_equal(feeder, r->from);
        if (text_equal(feeder, r->from) || !read_ids(r, feeder, ids)) continue;
        int rv = ask_applied(r, &r->s.source, ids, &epoch);
        if (rv != 0) return rv;
        if (epoch == 0) return err_set(&r->s.e, -EBUSY, "it reads %s, whose rows %s does not get", feeder, r->from);
    }
    if (reads ? reads_donor : json_object_get(r->others, r->from) != NULL) return 0;
    return err_set(&r->s.e, -EBUSY, "--from must name a cluster that %s", reads ? "it reads" : "gets its updates");
}

static int read_ring(struct replacing *r)
{
    struct client_answer a;
    json_decref(r->ring);
    r->ring = ask_once_about(r->s.cli, CLIENT_CHANNEL_LIST, "", &a);
    if (r->ring == NULL || a.code != CLIENT_OK) return err_set(&r->s.e, -EIO, "%s", a.text);
    if (!read_ids(r, r->name, r->ids) || !read_ids(r, r->from, r->source_ids)) {
        return err_set(&r->s.e, -EBUSY, "both clusters need channels, and managers of this release; regent channel "
                                        "seed fills a new cluster");
    }
    add_readers(r, r->name);
    return check_donor(r);
}

static int count_unsent(struct replacing *r)
{
    int rv = ask_applied(r, &r->s.source, r->ids, &r->sent);
    struct text sql = TEXT_ON(r->sql);
    replace_write_unsent_question(r->sent, &sql);
    for (uint8_t i = 0; rv == 0 && i < r->s.target.spec.servers_n; i++) {
        struct replace_unsent u = {0};
        const struct query query = {.sql = r->sql, .read = replace_unsent_read, .arg = &u};
        rv = sql_nodes_query(&r->s.target, i, query, &r->s.e);
        if (u.rows_n > r->unsent.rows_n) r->unsent = u;
        if (u.rows_n == 0) continue;
        SAY(&r->s, "%s has logged %" PRIu64 " row changes that %s lacks. To read them there: mysqlbinlog -v "
                   "--start-position=%" PRIu64 " %s, with the later files; they have server id %u\n",
            r->s.target.spec.servers[i].name, u.rows_n, r->from, u.offset, u.file, u.server_id);
    }
    if (rv == 0 && r->unsent.rows_n == 0) SAY(&r->s, "%s has all that %s has logged\n", r->from, r->name);
    if (rv == 0) SAY(&r->s, "rows that no SQL node of %s has logged will be only in its backup\n", r->name);
    return rv;
}

static int check_states(struct replacing *r)
{
    json_t *cluster;
    size_t i;
    json_array_foreach(field_array(r->ring, "clusters"), i, cluster)
    {
        const char *name = field(cluster, "name"), *state = field(cluster, "state");
        bool is_needed = text_equal(name, r->from) || json_object_get(r->others, name) != NULL;
        if (text_equal(name, r->name) && !text_equal(state, fsm_absence_name(ABSENCE_LOST))) {
            return err_set(&r->s.e, -EBUSY, "it is not lost to its ring: keep its applications away, stop its SQL "
                                            "nodes, run regent channel heal %s, and start them again", name);
        }
        if (is_needed && !text_equal(state, "in")) {
            return err_set(&r->s.e, -EBUSY, "%s is out of the ring too: return it first, or remove its channels", name);
        }
    }
    return 0;
}

/* Each reader gets a position behind the copy, so nothing would show afterwards which rows it lacks. */
static int check_survivors(struct replacing *r)
{
    json_t *channel;
    size_t i;
    json_array_foreach(field_array(r->ring, "channels"), i, channel)
    {
        const char *to = field(channel, "to"), *state = field(channel, "state");
        /* Any other state may hide a catch-up that has not begun, or has not ended. */
        bool is_settled = text_equal(state, "ok") || text_equal(state, "detour") || text_equal(state, "cut");
        if (is_settled || json_object_get(r->others, to) == NULL) continue;
        SAY(&r->s, "the channel %s is %s, so %s may lack rows of %s that others have\n", field(channel, "name"), state,
            to, r->name);
        if (r->s.cli->accept_loss) continue;
        return err_set(&r->s.e, -EBUSY, "%s would never get the rows that it may lack: see regent ring status. If you "
                       "replace it next: --accept-loss, first with --dry-run, since that also gives up unsent rows",
                       to);
    }
    return 0;
}

static int check(struct replacing *r)
{
    int rv = seeding_check_source(&r->s);
    if (rv == 0) rv = read_ring(r);
    if (rv == 0) rv = check_survivors(r);
    if (rv == 0) rv = count_unsent(r);
    if (rv == 0) rv = check_states(r);
    if (rv == 0) rv = seeding_check_target(&r->s);
    if (rv != 0 || r->unsent.rows_n == 0 || r->s.cli->accept_loss) return rv;
    return err_set(&r->s.e, -EBUSY, "%" PRIu64 " of its row changes would be left only in its backup and its binary "
                   "logs. regent channel return %s --policy merge sends them to its readers. If that cannot be done, "
                   "or they are not wanted: --accept-loss", r->unsent.rows_n, r->name);
}

/* --- the replacement --- */

/* What a reader lacks of the copy, it could not get from the log of the replaced cluster. */
static int await_reader(struct replacing *r, const char *reader, uint64_t due)
{
    uint64_t has = 0;
    int rv = sql_nodes_find(&r->other, r->s.cli, reader, &r->s.e);
    for (unsigned waited_ms = 0; rv == 0 && waited_ms < PATIENCE_MS; waited_ms += POLL_MS) {
        rv = ask_applied(r, &r->other, r->source_ids, &has);
        if (has == 0 || has >= due) return rv; /* 0: it does not get those updates. */
        if (waited_ms == 0) SAY(&r->s, "waiting for %s to have all that the copy has\n", reader);
        (void)usleep(POLL_MS * 1000);
    }
    return rv != 0 ? rv : err_set(&r->s.e, -ETIMEDOUT, "%s is behind the copy: see regent ring status", reader);
}

static int save(struct replacing *r)
{
    int rv = ndb_tools_back_up(&r->s.target.spec, &r->saved, &r->s.e);
    if (rv == 0) SAY(&r->s, "%s: its old data is saved as BACKUP-%" PRIu64 " on its data nodes\n", r->name, r->saved);
    return rv;
}

/* The accepted loss is that of the first count. What was written since may not even be in the backup. */
static int check_new_writes(struct replacing *r)
{
    uint64_t counted_n = r->unsent.rows_n;
    int rv = count_unsent(r);
    if (rv != 0 || r->unsent.rows_n <= counted_n) return rv;
    return err_set(&r->s.e, -EBUSY, "it has logged %" PRIu64 " more row changes since they were counted: keep its "
                   "applications away, and repeat this command", r->unsent.rows_n - counted_n);
}

static int empty(struct replacing *r)
{
    struct sql_nodes *target = &r->s.target;
    int rv = r->s.found.tables_n > 0 ? save(r) : 0;
    /* The question and the backups may have taken hours, and another operator may have returned the cluster. */
    if (rv == 0) rv = read_ring(r);
    if (rv == 0) rv = check_states(r);
    if (rv == 0) rv = check_survivors(r);
    if (rv == 0) rv = check_new_writes(r);
    if (rv == 0) rv = tell_all(r, target, replace_forget_positions);
    while (rv == 0) {
        struct text drop = TEXT_ON(r->sql);
        const struct query tables = {.sql = replace_tables_question, .read = replace_tables_read, .arg = &drop};
        rv = sql_nodes_query(target, 0, tables, &r->s.e);
        if (rv != 0 || drop.len == 0) break;
        rv = sql_nodes_query(target, 0, (struct query){.sql = r->sql}, &r->s.e);
    }
    return rv == 0 ? tell_all(r, target, replace_forget_epochs) : rv;
}

/* No channel brings a cluster its own rows, so it would never get those that an older backup lacks. */
static int check_copy(struct replacing *r)
{
    uint64_t has = 0;
    int rv = ask_applied(r, &r->s.target, r->ids, &has);
    if (rv != 0 || has >= r->sent) return rv;
    return err_set(&r->s.e, -ESTALE, "its tables now have backup %" PRIu64 ", which is older than the last rows that "
                   "%s has of it. Do not return it: run this command again without --backup", r->s.backup, r->from);
}

static int tell_reader(struct replacing *r, const char *reader)
{
    uint64_t has = 0;
    int rv = await_reader(r, reader, text_equal(reader, r->from) ? 0 : r->s.epoch);
    if (rv == 0) rv = ask_applied(r, &r->other, r->ids, &has);
    struct text sql = TEXT_ON(r->sql);
    replace_write_renumbering(r->ids, &sql);
    if (rv == 0 && has > r->seeded) rv = tell_all(r, &r->other, r->sql);
    sql = TEXT_ON(r->sql);
    replace_write_position(r->ids, r->seeded, &sql);
    return rv == 0 ? ask_any(r, &r->other, NULL) : rv;
}

static int replace(struct replacing *r)
{
    int rv = seeding_back_up(&r->s);
    if (rv == 0) rv = empty(r);
    if (rv == 0) rv = seeding_fill(&r->s);
    if (rv == 0) rv = check_copy(r);
    struct text sql = TEXT_ON(r->sql);
    replace_write_seeded_question(&sql);
    if (rv == 0) rv = ask_any(r, &r->s.target, &r->seeded);
    for (void *at = json_object_iter(r->others); rv == 0 && at != NULL; at = json_object_iter_next(r->others, at)) {
        if (!text_equal(json_object_iter_key(at), r->from)) rv = tell_reader(r, json_object_iter_key(at));
    }
    /* The donor last: a repeated command compares the copy with its position. */
    return rv == 0 && json_object_get(r->others, r->from) != NULL ? tell_reader(r, r->from) : rv;
}

/* The leader refuses until its probes show the new positions. */
static void await_leader(const struct replacing *r, const struct client_request *request)
{
    for (unsigned waited_ms = 0; waited_ms < PROBES_MS; waited_ms += POLL_MS) {
        struct client_answer a;
        json_decref(ask_dry_run(r->s.cli, END_AT_ONCE, request, &a));
        if (a.code != CLIENT_REFUSED) return;
        (void)usleep(POLL_MS * 1000);
    }
}

static enum client_code take_back(const struct replacing *r)
{
    struct client_request request = {.op = CLIENT_CHANNEL_RETURN, .policy = POLICY_MERGE};
    json_t *result = NULL;
    (void)TEXT_COPY(request.cluster, r->name);
    SAY(&r->s, "%s has the data of %s; regent channel return %s --policy merge follows\n", r->name, r->from, r->name);
    await_leader(r, &request);
    enum client_code code = follow(r->s.cli, END_OF_RING, &request, r->s.cli->json ? NULL : stdout, &result);
    json_decref(result);
    if (code != CLIENT_REFUSED && code != CLIENT_NO_LEADER) return code; /* These two say that nothing has changed. */
    return refuse(CLIENT_FAILED, "%s has its new data, but is not back in its ring: repeat only regent channel return "
                                 "%s --policy merge", r->name, r->name);
}

static enum client_code run(struct replacing *r)
{
    const struct cli *cli = r->s.cli;
    int rv = check(r);
    if (rv == 0) {
        SAY(&r->s, "%s takes a backup, drops its %u NDB tables, gets those of %s, and returns to its ring\n", r->name,
            r->s.found.tables_n, r->from);
        if (cli->dry_run) return CLIENT_OK;
        if (question_is_due(cli) && !question_confirm("Replace", r->name, "")) return CLIENT_FAILED;
        rv = replace(r);
    }
    if (rv == 0) return take_back(r);
    return refuse(rv == -EBUSY ? CLIENT_REFUSED : CLIENT_FAILED, "%s is not replaced: %s", r->name, r->s.e.text);
}

enum client_code run_channel_replace(const struct cli *cli)
{
    enum client_code code = seeding_check_options(cli);
    if (code != CLIENT_OK) return code;
    struct replacing *r = calloc(1, sizeof *r);
    MUST(r != NULL);
    r->s.cli = cli;
    r->s.replaces = true;
    r->name = cli->args[0];
    r->from = cli->from;
    r->others = json_object();
    code = run(r);
    json_t *json = json_pack("{s:s, s:s, s:b, s:I, s:I, s:I}", "cluster", r->name, "from", r->from, "dry_run",
                             (int)cli->dry_run, "unsent_rows", (json_int_t)r->unsent.rows_n, "saved_backup",
                             (json_int_t)r->saved, "backup", (json_int_t)r->s.backup);
    if (cli->json && code == CLIENT_OK) print_json(json);
    json_decref(json);
    json_decref(r->others);
    json_decref(r->ring);
    explicit_bzero(r, sizeof *r);
    free(r);
    return code;
}
