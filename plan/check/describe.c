/* How the conditions of plan/due/admit.h are shown: what is, what should be, why, and the statements that lead there.
 * See findings.h. PURE.
 *
 * A statement is given only where it is safe as things are: no commit comes to wait for a missing acker, no replica
 * begins at a wrong position, and one with transactions of its own does not acknowledge. */
#include <string.h>

#include "model/advice.h"
#include "model/position.h"
#include "plan/check/findings.h"
#include "plan/errant.h"
#include "plan/evidence.h"
#include "plan/rules/filter.h"
#include "plan/rules/proof.h"

/* What a function that describes a condition may look at. */
struct subject {
    const struct checked *c;
    const struct traits *traits;
    uint8_t server;
    const struct view_facts *f;
    const struct view_channel *ch; /* From the master; NULL: there is none. */
    const struct survey *survey;   /* NULL: there is none. */
    const char *problem;           /* NULL: the condition is met. */
};

/* Fills is, should, sql and option; those of the table are there already. */
typedef void describe_fn(const struct subject *t, struct check_finding *f);

/* --- statements on a channel --- */

/* MariaDB names a channel behind the head of a statement, MySQL at its end. The default channel needs no name, except
 * beside others on MySQL, where the statement would act on all. */
static void end_on_channel(struct text *t, const struct view_facts *f, const struct view_channel *ch, const char *tail)
{
    bool is_last = words_for_channel(f)[0] != '\0';
    bool is_named = ch != NULL && (ch->name[0] != '\0' || (is_last && f->channels_n + f->outside_n > 1));
    if (is_last && tail[0] != '\0') text_addf(t, " %s", tail);
    if (is_named) {
        text_add(t, is_last ? " FOR CHANNEL " : " ");
        text_add_sql(t, ch->name);
    }
    if (!is_last && tail[0] != '\0') text_addf(t, " %s", tail);
    text_add(t, ";");
}

/* "STOP SLAVE 'name' IO_THREAD;" of "STOP" and "IO_THREAD". */
static void add_on_channel(struct text *t, const struct view_facts *f, const struct view_channel *ch, const char *verb,
                           const char *tail)
{
    text_addf(t, "%s%s %s", t->len > 0 ? " " : "", verb, words_for(f, WORD_REPLICA));
    end_on_channel(t, f, ch, tail);
}

static void add_change(struct text *t, const struct view_facts *f, const struct view_channel *ch, const char *setting)
{
    char tail[CHECK_TEXT_SIZE];
    TEXT_FORMAT(tail, "TO %s", setting);
    text_addf(t, " %s", words_for(f, WORD_CHANGE_SOURCE));
    end_on_channel(t, f, ch, tail);
}

void findings_change_channel(const struct view_facts *facts, const struct view_channel *ch, const char *setting,
                             struct check_finding *f)
{
    struct text t = TEXT_ON(f->sql);
    add_on_channel(&t, facts, ch, "STOP", "");
    add_change(&t, facts, ch, setting);
    add_on_channel(&t, facts, ch, "START", "");
}

/* The flag takes effect when the receiver starts. */
static void set_acks(const struct subject *t, const char *value, struct check_finding *f)
{
    struct text sql = TEXT_ON(f->sql);
    text_addf(&sql, "SET GLOBAL %s = %s;", words_for(t->f, WORD_REPLICA_ENABLED), value);
    if (t->ch == NULL) return;
    add_on_channel(&sql, t->f, t->ch, "STOP", "IO_THREAD");
    add_on_channel(&sql, t->f, t->ch, "START", "IO_THREAD");
}

/* --- conditions that need more than fixed texts --- */

bool findings_has_own(const struct checked *c, uint8_t server)
{
    const struct view_facts *m = findings_facts(c, c->master), *f = findings_facts(c, server);
    if (m != NULL && !traits_of(c->w->cluster)->has_gtid_domains) return errant_check(c->w, server, c->master, NULL);
    return m != NULL && position_is_own(c->w->cluster->flavour, f->binlog, m->binlog, f->server_id);
}

static void put(char to[CHECK_TEXT_SIZE], const char *text)
{
    (void)text_copy(to, CHECK_TEXT_SIZE, text);
}

static void describe_gtid_strict(const struct subject *t, struct check_finding *f)
{
    if (!t->traits->has_gtid_domains) {
        findings_describe_gtid_mode(t->c, t->server, f);
    } else if (t->problem != NULL && t->server != t->c->master && findings_has_own(t->c, t->server)) {
        findings_withhold(f, "its SQL thread would stop at the transactions of its own: see to those first");
    }
}

static void describe_plugins(const struct subject *t, struct check_finding *f)
{
    findings_describe_plugins(t->c, t->server, f);
}

static void describe_closed(const struct subject *t, struct check_finding *f)
{
    f->point = t->problem != NULL ? words_for(t->f, WORD_READ_ONLY) : f->point;
    if (t->problem != NULL) findings_set(f, f->point, "1");
}

static void describe_relay_log(const struct subject *t, struct check_finding *f)
{
    if (!t->f->mysql.drops_relay_log) return;
    f->point = setting_name(t->f, SETTING_RELAY_RECOVERY);
    f->why = "else a restart discards what this server acknowledged; restart it after the change";
    put(f->is, "ON");
    put(f->should, "OFF");
    findings_correct(f, t->f, SETTING_RELAY_RECOVERY);
}

static void describe_version(const struct subject *t, struct check_finding *f)
{
    TEXT_FORMAT(f->is, "%s%s", t->f->version, t->f->untested ? " (untested)" : "");
    put(f->should, t->traits->tested_versions);
    if (!t->f->untested) return;
    f->why = "Regent was never run with this version, so a failover may fail or lose writes. `cluster add` takes it "
             "with --untested-version: try a failover on a copy first";
}

/* For a master it is advice (plan/due/admit.c). */
static void describe_log_updates(const struct subject *t, struct check_finding *f)
{
    if (t->f->log_replica_updates || t->problem != NULL) return;
    findings_correct(f, t->f, SETTING_LOG_UPDATES);
    f->level = CHECK_YOU;
    f->why = "the master needs it from its next start on, to resume or to become a replica. No restart is needed now";
    put(f->is, "OFF");
}

static void describe_unlogged(const struct subject *t, struct check_finding *f)
{
    if (t->f->unlogged.filters[0] != '\0') put(f->is, t->f->unlogged.filters);
    else if (t->f->unlogged.denied && t->f->binlog_on) f->level = CHECK_UNKNOWN;
    if (f->level != CHECK_UNKNOWN) return;
    put(f->is, "not readable for this account");
    f->why = "this account may not read it";
    if (t->survey == NULL || t->survey->reader[0] == '\0') return;
    findings_grant(f, words_for(t->f, WORD_BINLOG_MONITOR), "", t->survey->reader);
}

/* A closed master is opened only when no other server takes writes. */
static void describe_open(const struct subject *t, struct check_finding *f)
{
    for (uint8_t i = 0; i < t->c->w->cluster->servers_n; i++) {
        const struct view_facts *other = findings_facts(t->c, i);
        if (i != t->server && (other == NULL || !other->read_only)) f->sql[0] = '\0';
    }
    if (t->f->channels_n > 0) f->sql[0] = '\0';
}

static void add_source(struct text *t, const struct view_facts *f)
{
    for (uint8_t i = 0; i < f->channels_n && i < VIEW_CHANNELS_MAX; i++) {
        text_addf(t, "%s%s:%u", t->len > 0 ? ", " : "", f->channels[i].source_host, f->channels[i].source_port);
    }
}

static void describe_no_source(const struct subject *t, struct check_finding *f)
{
    if (t->problem == NULL) return;
    const struct view_channel *ch = &t->f->channels[0];
    struct text is = TEXT_ON(f->is);
    add_source(&is, t->f);
    bool is_over = t->f->channels_n == 1 && ch->io == VIEW_IO_NO && !ch->applier &&
                   position_contains(t->c->w->cluster->flavour, t->f->binlog, ch->received);
    if (!is_over || t->f->read_only) return;
    struct text sql = TEXT_ON(f->sql);
    add_on_channel(&sql, t->f, ch, "STOP", "");
    add_on_channel(&sql, t->f, ch, "RESET", "ALL");
}

/* True when it replicates by GTID from another replica of the master, and has nothing that the master lacks. */
static bool is_of_chain(const struct subject *t)
{
    const struct fsm_cluster *cluster = t->c->w->cluster;
    const struct view_channel *ch = &t->f->channels[0];
    if (t->f->channels_n != 1 || !ch->gtid || t->f->executed[0] == '\0') return false;
    if (findings_has_own(t->c, t->server)) return false;
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        const struct view_facts *other = findings_facts(t->c, i);
        if (i == t->server || other == NULL) continue;
        if (evidence_channel(t->f, cluster->servers[i].address, other->server_id) == ch) return true;
    }
    return false;
}

/* User and password of the channel stay, its heartbeats would not. */
static void repoint(const struct subject *t, struct check_finding *f)
{
    char host[FSM_ADDRESS_SIZE], change[CHECK_TEXT_SIZE];
    struct text to = TEXT_ON(change);
    uint16_t port;
    if (!evidence_address(t->c->w->cluster->servers[t->c->master].address, host, &port)) return;
    text_addf(&to, "%s_HOST = ", words_for(t->f, WORD_SOURCE));
    text_add_sql(&to, host);
    text_addf(&to, ", %s_PORT = %u, %s, %s = 0.25", words_for(t->f, WORD_SOURCE), port, words_for(t->f, WORD_USE_GTID),
              words_for(t->f, WORD_HEARTBEAT));
    findings_change_channel(t->f, &t->f->channels[0], change, f);
}

static void describe_source(const struct subject *t, struct check_finding *f)
{
    struct text is = TEXT_ON(f->is);
    put(f->should, t->c->w->cluster->servers[t->c->master].address);
    add_source(&is, t->f);
    if (is.len == 0) put(f->is, "no server");
    if (t->problem != NULL && is_of_chain(t)) repoint(t, f);
}

static void describe_channels(const struct subject *t, struct check_finding *f)
{
    struct text is = TEXT_ON(f->is);
    add_source(&is, t->f);
}

/* Without a position of its own it would begin with the master's first transaction. */
static void describe_gtid(const struct subject *t, struct check_finding *f)
{
    const struct view_facts *m = findings_facts(t->c, t->c->master);
    bool is_ready = t->f->executed[0] != '\0';
    if (!t->traits->has_gtid_domains) {
        put(f->is, t->problem != NULL ? "0" : "1");
        put(f->should, "1");
        is_ready = m != NULL && m->gtid_strict && t->f->gtid_strict && (is_ready || m->executed[0] == '\0');
    }
    if (t->problem != NULL && is_ready) findings_change_channel(t->f, t->ch, words_for(t->f, WORD_USE_GTID), f);
}

static void describe_heartbeat(const struct subject *t, struct check_finding *f)
{
    uint32_t most_ms = t->c->w->cluster->timeout_ms / 4, period_ms = t->ch != NULL ? t->ch->heartbeat_period_ms : 0;
    struct text is = TEXT_ON(f->is), should = TEXT_ON(f->should);
    text_addf(&is, "%u.%03u s", period_ms / 1000, period_ms % 1000);
    text_addf(&should, "at most %u.%03u s", most_ms / 1000, most_ms % 1000);
    if (t->problem == NULL) return;
    findings_change_channel(t->f, t->ch, ADVICE(t->f, "", ADVICE_SOURCE, "_HEARTBEAT_PERIOD = 0.25"), f);
}

/* A thread that was stopped without an error is started; one with an error needs its cause repaired first. */
static void describe_thread(const struct subject *t, uint32_t number, bool is_stopped, struct check_finding *f)
{
    if (t->problem == NULL) return;
    struct text is = TEXT_ON(f->is);
    text_add(&is, is_stopped ? "stopped" : "connecting");
    if (number != 0) text_addf(&is, ", error %u: %s", number, t->ch->error);
    if (number != 0 || !is_stopped) return;
    f->why = "a stopped replica cannot be promoted. Start it, unless it was stopped to keep data that the master has "
             "lost";
    struct text sql = TEXT_ON(f->sql);
    add_on_channel(&sql, t->f, t->ch, "START", "");
}

static void describe_receiver(const struct subject *t, struct check_finding *f)
{
    if (t->ch != NULL) describe_thread(t, t->ch->io_errno, t->ch->io == VIEW_IO_NO, f);
}

static void describe_applier(const struct subject *t, struct check_finding *f)
{
    if (t->ch != NULL) describe_thread(t, t->ch->sql_errno, true, f);
}

static void describe_problem(const struct subject *t, struct check_finding *f)
{
    if (t->problem != NULL) put(f->is, t->problem);
}

static void describe_server_id(const struct subject *t, struct check_finding *f)
{
    uint32_t free_id = 1;
    TEXT_FORMAT(f->is, "%u", t->f->server_id);
    if (t->problem == NULL) return;
    for (uint8_t i = 0; i < t->c->w->cluster->servers_n; i++) {
        const struct view_facts *other = findings_facts(t->c, i);
        bool is_higher = other != NULL && other->server_id >= free_id && other->server_id < UINT32_MAX;
        if (is_higher) free_id = other->server_id + 1;
    }
    char number[24];
    struct text id = TEXT_ON(number), sql = TEXT_ON(f->sql);
    text_add_u64(&id, (uint64_t)free_id + t->server, 0); /* Different ones for several servers at once. */
    add_on_channel(&sql, t->f, t->ch, "STOP", "");
    text_addf(&sql, " SET GLOBAL server_id = %s;", number);
    add_on_channel(&sql, t->f, t->ch, "START", "");
    findings_add_option(f, "server_id", number);
}

/* Without an acker that stays attached these would let commits wait for ever. */
static void describe_wait(const struct subject *t, struct check_finding *f)
{
    if (t->problem == NULL || t->c->is_free || t->c->is_managed || findings_may_wait(t->c)) return;
    findings_withhold(f, "not yet, because commits could hang. Run the check again when the backup master needs "
                         "nothing more");
}

static void describe_timeout(const struct subject *t, struct check_finding *f)
{
    struct text is = TEXT_ON(f->is);
    text_add_u64(&is, t->f->source_timeout_ms, 0);
    describe_wait(t, f);
}

static void describe_ackers(const struct subject *t, struct check_finding *f)
{
    struct text is = TEXT_ON(f->is);
    text_add_u64(&is, t->f->source_clients, 0);
}

static void describe_durable(const struct subject *t, struct check_finding *f)
{
    if (t->problem == NULL) return;
    findings_correct(f, t->f, SETTING_SYNC_BINLOG);
    findings_correct(f, t->f, SETTING_FLUSH_LOG);
    if (t->survey == NULL) return;
    TEXT_FORMAT(f->is, "%s and %s", t->survey->settings[SETTING_SYNC_BINLOG].value,
                t->survey->settings[SETTING_FLUSH_LOG].value);
}

/* A server with transactions of its own would acknowledge what it never received. */
static void describe_acknowledges(const struct subject *t, struct check_finding *f)
{
    if (t->problem == NULL) return;
    /* Its start is enough. A second one right after that can deadlock MariaDB's master
     * (docs/operate/rare-failures.md). */
    if (t->f->replica_enabled && t->ch != NULL && t->ch->io == VIEW_IO_NO) {
        put(f->is, "ON, but not in force until its IO thread is started");
        return;
    }
    put(f->is, t->f->replica_enabled ? "ON, but not in force since its IO thread started" : "OFF");
    if (!findings_has_own(t->c, t->server)) set_acks(t, "1", f);
}

static void describe_delay(const struct subject *t, struct check_finding *f)
{
    TEXT_FORMAT(f->is, "%u s", t->f->channels[0].delay_s);
    if (t->problem != NULL) findings_change_channel(t->f, t->ch, ADVICE(t->f, "", ADVICE_SOURCE, "_DELAY = 0"), f);
}

/* Settings that leave data out, and how each is taken back while replication is stopped. */
static const struct filter {
    const char *name, *value;
    bool is_of_channel; /* Changed by CHANGE MASTER. */
} filters[] = {
    {"replicate_do_db", "''", false},         {"replicate_ignore_db", "''", false},
    {"replicate_do_table", "''", false},      {"replicate_ignore_table", "''", false},
    {"replicate_wild_do_table", "''", false}, {"replicate_wild_ignore_table", "''", false},
    {"replicate_rewrite_db", "''", false},    {"replicate_events_marked_for_skip", "REPLICATE", false},
    {"sql_slave_skip_counter", "0", false},   {"DO_DOMAIN_IDS", "()", true},
    {"IGNORE_DOMAIN_IDS", "()", true},        {"IGNORE_SERVER_IDS", "()", true},
    {"sql_replica_skip_counter", "0", false},
};

static bool names(const char *list, const char *name)
{
    size_t length = strlen(name);
    for (const char *p = list; (p = strstr(p, name)) != NULL; p += length) {
        if (p[length] == '=' && (p == list || p[-1] == ' ')) return true;
    }
    return false;
}

static void add_unfilter(struct text *sql, const struct subject *t, const struct filter *filter)
{
    char setting[64];
    TEXT_FORMAT(setting, "%s = %s", filter->name, filter->value);
    if (filter->is_of_channel) {
        add_change(sql, t->f, t->ch, setting);
    } else if (t->traits->has_filter_statement && text_equal(filter->value, "''")) {
        text_addf(sql, " CHANGE REPLICATION FILTER %s = ()", filter->name);
        end_on_channel(sql, t->f, t->ch, "");
    } else {
        text_addf(sql, " SET GLOBAL %s;", setting);
    }
}

static void describe_filter(const struct subject *t, struct check_finding *f)
{
    struct text is = TEXT_ON(f->is), sql = TEXT_ON(f->sql);
    if (t->problem == NULL) {
        text_add(&is, t->c->w->cluster->filters[0] != '\0' ? "none but those declared" : "none");
        return;
    }
    (void)filter_list(t->c->w->cluster, t->server, t->f, &is);
    add_on_channel(&sql, t->f, t->ch, "STOP", "");
    size_t empty = sql.len;
    for (unsigned i = 0; i < ARRAY_LEN(filters); i++) {
        if (names(f->is, filters[i].name)) add_unfilter(&sql, t, &filters[i]);
    }
    if (sql.len == empty) f->sql[0] = '\0'; /* slave_skip_errors, binlog_do_db: fixed until a restart. */
    else add_on_channel(&sql, t->f, t->ch, "START", "");
    put(f->option, "remove these settings, if they are there");
}

/* --- the table --- */

/* How a condition is shown, in MariaDB's words. */
static const struct shown {
    const char *point, *is_met, *is_not, *should, *why;
    enum setting_id setting; /* Without a point: the texts and the value are those of this setting. */
    const char *set[2]; /* A setting and its value, which can be set at run time. */
    const char *option; /* A line for the option file, for one that cannot. */
    describe_fn *describe;
    bool only_problems; /* Not worth a line while all is well. */
} shown[ADMIT_POINTS_N] = {
    [ADMIT_VERSION] = {.point = "version", .describe = describe_version, .why = "Regent is tested with these"},
    [ADMIT_BINLOG] = {.setting = SETTING_LOG_BIN, .is_not = "OFF"},
    [ADMIT_GTID_STRICT] = {.setting = SETTING_GTID_STRICT, .is_not = "OFF", .describe = describe_gtid_strict},
    [ADMIT_PLUGINS] = {.point = "semi-sync plugins", .is_not = "not both loaded", .should = "both loaded",
                       .describe = describe_plugins, .only_problems = true,
                       .why = "each server may become master or semi-sync replica. No restart is needed"},
    [ADMIT_OWNER] = {.point = "owner", .should = "one cluster", .describe = describe_problem, .only_problems = true,
                     .why = "two clusters that manage one server would each undo what the other does"},
    [ADMIT_UNLOGGED] = {.point = "binlog filter", .is_met = "none", .should = "none", .describe = describe_unlogged,
                        .option = "remove these settings",
                        .why = "data that is left out of the binary log reaches no replica: remove the setting, "
                               "restart the server, and rebuild the replicas. If it is intended, declare it under "
                               "`filters` in the cluster file"},
    [ADMIT_OPEN] = {.point = "read_only", .is_met = "OFF", .is_not = "ON", .should = "OFF", .describe = describe_open,
                    .set = {"read_only", "0"},
                    .why = "a master accepts writes. If this server is not the master, correct the roles"},
    [ADMIT_NO_SOURCE] = {.point = "source", .is_met = "none", .should = "none", .describe = describe_no_source,
                         .why = "the master replicates from no server of its cluster. If it is a replica now, correct "
                                "the roles"},
    [ADMIT_WRITES] = {.point = "writes", .should = "its own", .describe = describe_problem, .only_problems = true,
                      .why = "a master has written something itself"},
    [ADMIT_LOG_UPDATES] = {.setting = SETTING_LOG_UPDATES, .is_not = "OFF", .describe = describe_log_updates},
    [ADMIT_SOURCE] = {.point = "source", .describe = describe_source,
                      .why = "only a replica of this master has its rows: make it one (docs/reference/servers.md), or "
                             "remove it "
                             "from the cluster file"},
    [ADMIT_CHANNELS] = {.point = "channels", .should = "one, from the master", .describe = describe_channels,
                        .only_problems = true, .why = "Regent repoints one channel: drop the others"},
    [ADMIT_GTID] = {.point = "MASTER_USE_GTID", .is_met = "slave_pos", .is_not = "no", .should = "slave_pos",
                    .describe = describe_gtid, .why = "only with GTID does a replica find its place in another master"},
    [ADMIT_HEARTBEAT] = {.point = "MASTER_HEARTBEAT_PERIOD", .describe = describe_heartbeat,
                         .why = "replicas notice a silent master by missing heartbeats"},
    [ADMIT_RECEIVER] = {.point = CHECK_IO_THREAD, .is_met = "connected", .should = "connected",
                        .describe = describe_receiver,
                        .why = "a replica that does not receive lacks what its master commits"},
    [ADMIT_APPLIER] = {.point = CHECK_SQL_THREAD, .is_met = "runs", .should = "runs", .describe = describe_applier,
                       .why = "a replica can be promoted when it has executed what it received"},
    [ADMIT_OUTSIDE] = {.point = "other channel", .should = "with GTID, from a known source, in a domain of its own",
                       .describe = describe_problem, .only_problems = true,
                       .why = "it continues when this server becomes master"},
    [ADMIT_CLOSED] = {.point = "read_only", .is_met = "ON", .is_not = "OFF", .should = "ON",
                      .describe = describe_closed,
                      .why = "writes on a replica are missing on all other servers. Look for such writes, too"},
    [ADMIT_SERVER_ID] = {.point = "server_id", .should = "a number that no other server has",
                         .describe = describe_server_id,
                         .why = "servers skip transactions that carry their own server_id"},
    [ADMIT_UUID] = {.point = "server_uuid", .is_not = "that of another server", .should = "its own",
                    .only_problems = true,
                    .why = "both would give the same GTIDs to different transactions: delete auto.cnf in its data "
                           "directory, and restart it"},
    [ADMIT_IDENTITY] = {.point = "regent.fence", .should = "its own",
                        .describe = describe_problem, .only_problems = true,
                        .why = "the data directory is a copy, and Regent cannot distinguish the two servers"},
    [ADMIT_SOURCE_ON] = {.point = "rpl_semi_sync_master_enabled", .is_met = "ON", .is_not = "OFF", .should = "ON",
                         .describe = describe_wait,
                         .why = "without acknowledgements it is not known whether a replica has all writes of a dead "
                                "master. The statement switches it on when a replica is attached for it"},
    [ADMIT_FALLEN_BACK] = {.point = "semi-sync", .should = "in force",
                           .describe = describe_problem, .only_problems = true,
                           .why = "the master answers its clients without an acknowledgement"},
    [ADMIT_WAIT_POINT] = {.setting = SETTING_WAIT_POINT, .is_not = "AFTER_COMMIT"},
    [ADMIT_WAIT_ALONE] = {.setting = SETTING_WAIT_ALONE, .is_not = "OFF", .describe = describe_wait},
    [ADMIT_TIMEOUT] = {.setting = SETTING_WAIT_TIMEOUT, .describe = describe_timeout},
    [ADMIT_NO_ACKER] = {.point = CHECK_ACKERS, .should = "1", .describe = describe_ackers, .only_problems = true,
                        .why = "no replica acknowledges what the master commits"},
    [ADMIT_ACKERS] = {.point = CHECK_ACKERS, .should = "1", .describe = describe_ackers, .only_problems = true,
                      .why = "an acknowledgement shows only that one of them has the write: only the backup master may "
                             "be attached for semi-sync"},
    [ADMIT_DURABLE] = {.point = "sync_binlog, innodb_flush_log_at_trx_commit", .is_met = "1 and 1",
                       .is_not = "not 1 and 1", .should = "1 and 1", .describe = describe_durable,
                       .why = "else a power failure takes commits that were answered with OK"},
    [ADMIT_ACKNOWLEDGES] = {.point = "rpl_semi_sync_slave_enabled", .is_met = "ON", .should = "ON",
                            .describe = describe_acknowledges,
                            .why = "the backup master acknowledges what the master commits"},
    [ADMIT_DELAY] = {.point = "MASTER_DELAY", .should = "0 s", .describe = describe_delay, .only_problems = true,
                     .why = "a delayed backup master would be promoted only after its delay"},
    [ADMIT_RELAY_DURABLE] = {.point = "sync_relay_log", .is_not = "not 1", .should = "1", .only_problems = true,
                             .set = {"sync_relay_log", "1"}, .describe = describe_relay_log,
                             .why = "a semi-sync replica needs it until all managers are upgraded"},
    [ADMIT_FILTER] = {.point = "replication filter", .should = "none", .describe = describe_filter,
                      .why = "it lacks the rows that were left out so far: rebuild it from a copy of the master, "
                             "unless there were none. A filter that all servers are meant to have belongs under "
                             "`filters` in the cluster file"},
};

/* Semi-sync is switched on only where a replica is attached for it at that moment: else all commits would wait. */
static void switch_on(const struct subject *t, struct check_finding *f)
{
    TEXT_FORMAT(f->sql, "SET GLOBAL %s = (SELECT VARIABLE_VALUE > %u FROM %s WHERE VARIABLE_NAME = '%s');", f->point,
                findings_acks_n(t->c) - 1, t->traits->status_table, words_for(t->f, WORD_SOURCE_CLIENTS));
}

static bool restarts_channel(enum admit_point point)
{
    return admit_parts(point) == ADMIT_OF_CHANNEL || point == ADMIT_SERVER_ID || point == ADMIT_DELAY ||
           point == ADMIT_FILTER;
}

static bool is_stopped_by_hand(const struct view_facts *f)
{
    const struct view_channel *ch = &f->channels[0];
    return f->channels_n > 0 && ((!ch->applier && ch->sql_errno == 0) || (ch->io == VIEW_IO_NO && ch->io_errno == 0));
}

static struct shown find_shown(enum admit_point point)
{
    struct shown s = shown[point];
    if (s.point != NULL) return s;
    const struct server_setting *setting = setting_of(s.setting);
    s.point = setting->name;
    s.is_met = setting_shown(setting);
    s.should = setting->should != NULL ? setting->should : s.is_met;
    s.why = setting->finding;
    return s;
}

static void fill(const struct subject *t, enum admit_point point, struct check_finding *f)
{
    const struct shown row = find_shown(point), *s = &row;
    const char *is = t->problem != NULL ? s->is_not : s->is_met;
    f->point = words_rename(t->f, s->point);
    f->why = s->why;
    put(f->is, is != NULL ? is : "");
    put(f->should, s->should != NULL ? s->should : "");
    if (t->problem != NULL && shown[point].point == NULL) findings_correct(f, t->f, s->setting);
    if (t->problem != NULL && s->set[0] != NULL) findings_set(f, words_rename(t->f, s->set[0]), s->set[1]);
    if (t->problem != NULL && s->option != NULL) put(f->option, s->option);
    if (t->problem != NULL && point == ADMIT_SOURCE_ON) switch_on(t, f);
    if (point == ADMIT_OPEN) f->option[0] = '\0'; /* A3: it boots closed. */
    if (s->describe != NULL) s->describe(t, f);
    if (restarts_channel(point) && is_stopped_by_hand(t->f)) f->sql[0] = '\0'; /* Its own line starts it. */
}

static struct subject subject_of(const struct checked *c, uint8_t server)
{
    struct subject t = {.c = c, .server = server, .f = findings_facts(c, server), .survey = findings_survey(c, server)};
    t.traits = traits_of(c->w->cluster);
    t.ch = admit_channel(c->w, server, c->master);
    return t;
}

bool findings_describe(const struct checked *c, uint8_t server, enum admit_point point, struct check_finding *f)
{
    struct subject t = subject_of(c, server);
    t.problem = admit_problem(c->w, point, server, c->master);
    bool is_of_replica = (admit_parts(point) & ~(unsigned)(ADMIT_OF_REPLICA | ADMIT_OF_CHANNEL)) == 0;
    bool is_about_channel = is_of_replica && shown[point].describe != NULL &&
                            point != ADMIT_SOURCE && point != ADMIT_SERVER_ID;
    if (t.problem == NULL && (shown[point].only_problems || (t.ch == NULL && is_about_channel))) return false;
    *f = (struct check_finding){.server = server, .level = t.problem != NULL ? CHECK_YOU : CHECK_OK};
    fill(&t, point, f);
    return true;
}

void findings_describe_stranger(const struct checked *c, uint8_t server, struct check_finding *f)
{
    struct subject t = subject_of(c, server);
    bool is_one = proof_may_acknowledge(c->w, t.f, c->master);
    *f = (struct check_finding){.server = server, .level = is_one ? CHECK_YOU : CHECK_OK,
                                .point = words_for(t.f, WORD_REPLICA_ENABLED), .should = "OFF",
                                .why = "only the backup master may acknowledge: else it is not known which server has "
                                       "a write"};
    put(f->is, is_one ? "ON" : "OFF");
    if (!is_one) return;
    set_acks(&t, "0", f);
    if (c->is_free || findings_is_managed(c, server)) return;
    if (c->surveys[server].settings[SETTING_ACKS].origin == SURVEY_ORIGIN_FILE) findings_add_option(f, f->point, "0");
    if (findings_may_drop_ackers(c)) return;
    findings_withhold(f, "not yet, because commits may wait for it. Run the check again when the backup master "
                         "acknowledges");
}
