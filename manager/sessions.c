/* Sessions with database servers: sessions.h. */
#include "manager/sessions.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "fsm/kind.h"
#include "lib/base/mark.h"
#include "lib/base/text.h"
#include "lib/clock.h"
#include "lib/log.h"
#include "lib/net/address.h"
#include "manager/credentials.h"
#include "manager/file_budget.h"
#include "mysql/conn/db.h"
#include "mysql/flavour.h"

enum {
    SESSIONS_REREAD_MS = 2000,   /* Shortest time between two reads of the option file after refused logins. */
    SESSIONS_ACCOUNT_MS = 10000, /* How long a replication account is used before it is read again. */
    HUNG_PROBES_MAX = 3,         /* Hung probe sessions per manager and server: a server has few connections. */
    PLAN_IDLE_MS = 2000,         /* After this a session of a running plan may be closed to make room. */
    SEARCH_MS = 20,              /* Pause after a search for an idle session that found none. */
    FILES_WARN_MS = 60000,
};

struct link {
    struct sessions *owner;
    uint8_t cluster, server;
    enum port_session session;
    struct db_conn *conn;
    struct mono opened_at;
    bool refused;   /* The login was refused: read the option file again. */
    bool limited;   /* The server limits the probe account: probes use the control account. */
    bool lacked_files; /* The system had no descriptor for the last request. */
    unsigned asked_n;  /* Requests that have not ended. */
    struct mono answered_at;
    port_answer_fn *done;
    void *arg;
};

struct cluster_links {
    uint64_t version;
    struct link links[FSM_SERVERS_MAX][PORT_SESSIONS_N];
    struct db_endpoint account; /* The replication account. */
    struct mono account_at;
    struct account own[FSM_SERVERS_MAX]; /* Those of single servers. */
    struct mono own_at;
    unsigned claim_n; /* Sessions set aside for its plan that replaces the master. */
};

struct sessions {
    struct uv_loop_s *loop;
    struct sessions_hooks hooks;
    struct cluster_links *clusters[FSM_CLUSTERS_MAX];
    unsigned closing_n; /* Connections that have not ended yet. */
    unsigned files_max; /* 0: no limit. */
    struct file_budget budget;
    uint64_t budget_index; /* Of the state that it was made for. */
    unsigned controls_n;   /* Connections other than probes. */
    unsigned claimed_n;    /* The sum of all claim_n. */
    struct mono search_at;
    struct log_limit files_log;
    bool stopping;
    void (*closed)(void *arg);
    void *closed_arg;
};

struct sessions *sessions_new(struct uv_loop_s *loop, const struct sessions_hooks *hooks)
{
    struct sessions *s = calloc(1, sizeof *s);
    if (!s) return NULL;
    s->loop = loop;
    s->hooks = *hooks;
    s->files_log = (struct log_limit){.burst = 1, .per_ms = FILES_WARN_MS};
    return s;
}

void sessions_limit_files(struct sessions *sessions, unsigned files_max)
{
    sessions->files_max = files_max;
    sessions->budget_index = UINT64_MAX;
}

/* --- closing ---------------------------------------------------------------------------------------------------- */

static void sessions_end(struct sessions *s)
{
    if (!s->stopping || s->closing_n > 0) return;
    for (uint8_t c = 0; c < FSM_CLUSTERS_MAX; c++) {
        if (s->clusters[c]) explicit_bzero(s->clusters[c], sizeof *s->clusters[c]);
        free(s->clusters[c]);
    }
    s->closed(s->closed_arg);
    free(s);
}

static void conn_closed(void *arg)
{
    struct sessions *s = arg;
    MUST(s->closing_n > 0);
    s->closing_n--;
    sessions_end(s);
}

static void link_close(struct link *l)
{
    if (!l->conn) return;
    struct db_conn *conn = l->conn;
    l->conn = NULL;
    l->refused = false;
    if (l->session != PORT_PROBE) l->owner->controls_n--;
    l->owner->closing_n++;
    db_close(conn, conn_closed, l->owner);
}

void sessions_stop(struct sessions *sessions, void (*closed)(void *arg), void *arg)
{
    sessions->stopping = true;
    sessions->closed = closed;
    sessions->closed_arg = arg;
    for (uint8_t c = 0; c < FSM_CLUSTERS_MAX; c++) {
        if (!sessions->clusters[c]) continue;
        for (uint8_t i = 0; i < FSM_SERVERS_MAX; i++)
            for (int k = 0; k < PORT_SESSIONS_N; k++) link_close(&sessions->clusters[c]->links[i][k]);
    }
    sessions_end(sessions);
}

/* --- open files ------------------------------------------------------------------------------------------------- */

static void warn_of_files(struct sessions *s, const char *what)
{
    if (!log_limit_pass(&s->files_log, "files.short")) return;
    log_warn("files.short", "limit=%u need=%u servers=%u probed=%u text=\"%s: raise the limit of open files to 65536 "
             "(LimitNOFILE in the unit of regentd, or ulimit -n), and restart this manager\"", s->files_max,
             s->budget.need, s->budget.servers_n, s->budget.probed_n, what);
}

static bool is_urgent(const struct fsm_state *state, uint8_t c)
{
    const struct fsm_plan *plan = fsm_plan_running(state, c);
    return plan != NULL && fsm_plan_moves_writes(plan);
}

/* Also closes the sessions that the new budget does not count: of removed clusters, and probes beyond it. */
static void follow_budget(struct sessions *s, const struct fsm_state *state)
{
    if (s->budget_index == state->index) return;
    s->budget_index = state->index;
    s->budget = file_budget_of(state, s->files_max);
    for (uint8_t c = 0; c < FSM_CLUSTERS_MAX; c++) {
        if (s->clusters[c] && s->clusters[c]->claim_n > 0 && !is_urgent(state, c)) {
            s->claimed_n -= s->clusters[c]->claim_n;
            s->clusters[c]->claim_n = 0;
        }
        bool is_removed = !state->clusters[c].used;
        if (!s->clusters[c] || (!is_removed && c < s->budget.probed_end)) continue;
        for (uint8_t i = 0; i < FSM_SERVERS_MAX; i++)
            for (int k = 0; k < PORT_SESSIONS_N; k++)
                if (is_removed || k == PORT_PROBE) link_close(&s->clusters[c]->links[i][k]);
    }
}

/* False while a plan that replaces a master must wait for others. It gets room for all its sessions or for none: plans
 * that each held some would wait for each other. */
static bool claim(struct sessions *s, const struct fsm_state *state, uint8_t c)
{
    unsigned wanted_n = 2u * state->clusters[c].servers_n; /* PORT_CONTROL and PORT_REIGN. */
    if (s->clusters[c]->claim_n > 0 || !is_urgent(state, c)) return true;
    if (s->claimed_n > 0 && s->claimed_n + wanted_n > s->budget.urgent_max) return false;
    s->clusters[c]->claim_n = wanted_n;
    s->claimed_n += wanted_n;
    return true;
}

/* The session that has been idle longest, apart from probes and those that a plan is using. NULL: none. */
static struct link *find_idle(struct sessions *s, const struct fsm_state *state, struct mono now, bool has_priority)
{
    struct link *oldest = NULL;
    for (uint8_t c = 0; c < FSM_CLUSTERS_MAX; c++) {
        if (!s->clusters[c] || s->clusters[c]->claim_n > 0) continue;
        int64_t idle_ms = state->clusters[c].plan != 0 && !has_priority ? PLAN_IDLE_MS : 0;
        for (uint8_t i = 0; i < FSM_SERVERS_MAX; i++)
            for (int k = PORT_PROBE + 1; k < PORT_SESSIONS_N; k++) {
                struct link *l = &s->clusters[c]->links[i][k];
                if (!l->conn || l->asked_n > 0 || mono_since_ms(now, l->answered_at) < idle_ms) continue;
                if (!oldest || mono_before(l->answered_at, oldest->answered_at)) oldest = l;
            }
    }
    return oldest;
}

static void close_idle(struct link *l)
{
    link_close(l);
    l->owner->hooks.hangup(l->owner->hooks.arg, l->cluster, l->server, l->session); /* Its lock is gone. */
}

/* A session under TLS takes 43 kB. Between plans a large group keeps those that spare a failover its logins, which are
 * the replicas'. */
static void close_idle_at_master(struct sessions *s, const struct fsm_state *state, uint8_t c)
{
    const struct fsm_cluster *cluster = &state->clusters[c];
    if (state->last_block == 0 || cluster->plan != 0 || cluster->master >= cluster->servers_n) return;
    struct link *l = &s->clusters[c]->links[cluster->master][PORT_CONTROL];
    if (l->conn && l->asked_n == 0 && mono_since_ms(clock_mono(), l->answered_at) >= PLAN_IDLE_MS) close_idle(l);
}

/* True when one more session other than a probe may be opened for this cluster. */
static bool make_room(struct sessions *s, const struct fsm_state *state, uint8_t c)
{
    bool has_priority = s->clusters[c]->claim_n > 0;
    struct mono now = clock_mono();
    while (s->controls_n >= (has_priority ? s->budget.urgent_max : s->budget.ordinary_max)) {
        if (!has_priority && mono_is_set(s->search_at) && mono_before(now, s->search_at)) return false;
        struct link *idle = find_idle(s, state, now, has_priority);
        if (!idle) {
            s->search_at = mono_add_ms(now, SEARCH_MS);
            return false;
        }
        close_idle(idle);
    }
    return true;
}

bool sessions_has_room(const struct sessions *sessions, uint8_t cluster, uint8_t server)
{
    const struct cluster_links *cl = sessions->clusters[cluster];
    if (cl && cl->links[server][PORT_CONTROL].conn) return true;
    return sessions->files_max == 0 || sessions->controls_n < sessions->budget.ordinary_max;
}

/* A probe is refused with -ENOENT, which makes its server unknown. Other requests wait for room: -EBUSY. */
static int check_files(struct link *l, char *error)
{
    struct sessions *s = l->owner;
    const struct fsm_state *state = s->hooks.state(s->hooks.arg);
    if (s->files_max == 0) return 0;
    follow_budget(s, state);
    if (l->session != PORT_PROBE) {
        if (claim(s, state, l->cluster) && (l->conn || make_room(s, state, l->cluster))) return 0;
        if (s->budget.probed_n == s->budget.servers_n) warn_of_files(s, "plans wait for sessions with their servers");
        return -EBUSY;
    }
    close_idle_at_master(s, state, l->cluster);
    bool is_beyond = l->cluster >= s->budget.probed_end;
    if (!is_beyond && !l->lacked_files) return 0;
    l->lacked_files = false;
    if (is_beyond)
        warn_of_files(s, "the declared servers need more open files than this manager may have, so it does not probe "
                         "the last clusters, and they cannot fail over");
    struct text cause = text_on(error, VIEW_ERROR_SIZE);
    text_addf(&cause, "not probed: this manager is short of open files (limit %u, its servers need %u): raise "
              "LimitNOFILE", s->files_max, s->budget.need);
    return -ENOENT;
}

/* --- opening ---------------------------------------------------------------------------------------------------- */

static struct cluster_links *cluster_links_of(struct sessions *s, uint8_t c)
{
    if (s->clusters[c]) return s->clusters[c];
    struct cluster_links *cl = calloc(1, sizeof *cl);
    if (!cl) return NULL;
    for (uint8_t i = 0; i < FSM_SERVERS_MAX; i++)
        for (int k = 0; k < PORT_SESSIONS_N; k++)
            cl->links[i][k] = (struct link){.owner = s, .cluster = c, .server = i, .session = (enum port_session)k};
    s->clusters[c] = cl;
    return cl;
}

static void follow_declaration(struct cluster_links *cl, const struct fsm_cluster *declared)
{
    if (cl->version == declared->version) return;
    cl->version = declared->version;
    cl->account_at = cl->own_at = MONO_NEVER;
    for (uint8_t i = 0; i < FSM_SERVERS_MAX; i++)
        for (int k = 0; k < PORT_SESSIONS_N; k++) {
            link_close(&cl->links[i][k]);
            cl->links[i][k].limited = false;
        }
}

/* Reads the account of a kind of session from its own group, or, unless 'required', from the cluster's group. */
static int read_account(struct db_endpoint *to, const struct fsm_cluster *cluster, const char *suffix, bool required,
                        struct err *e)
{
    int rc = credentials_read_for(to, cluster->defaults_file, cluster->group, suffix, e);
    if (rc == -ENOENT && !required) rc = credentials_read_for(to, cluster->defaults_file, cluster->group, "", e);
    if (rc != 0)
        log_limited(LOG_LEVEL_ERR, "credentials.unreadable", "cluster=%s text=\"%s: this manager cannot log in to the"
                    " cluster's servers until that is corrected\"", cluster->name, e->text);
    return rc;
}

bool sessions_reads_account(const char *defaults_file, const char *group, struct err *e)
{
    struct db_endpoint unwanted = {0};
    int rc = credentials_read(&unwanted, defaults_file, group, e);
    explicit_bzero(&unwanted, sizeof unwanted);
    return rc == 0;
}

static void on_hangup(void *arg)
{
    struct link *l = arg;
    l->owner->hooks.hangup(l->owner->hooks.arg, l->cluster, l->server, l->session);
}

static bool is_for_probes(const struct link *l)
{
    return l->session == PORT_PROBE || l->session == PORT_KNOCK;
}

static int read_login(struct db_endpoint *to, const struct link *l, const struct fsm_cluster *cluster, struct err *e)
{
    bool is_probe = is_for_probes(l) && (!l->limited || cluster->watch_only);
    return read_account(to, cluster, is_probe ? "" : "-control", false, e);
}

static int link_open(struct link *l, const struct fsm_cluster *cluster, char *error)
{
    struct db_endpoint endpoint = {0};
    struct err e;
    if (read_login(&endpoint, l, cluster, &e) != 0) {
        struct text cause = text_on(error, VIEW_ERROR_SIZE);
        text_add(&cause, e.text);
        return -ENOENT;
    }
    const char *address = cluster->servers[l->server].address;
    int rc = address_split(address, endpoint.host, sizeof endpoint.host, &endpoint.port);
    MUST(rc == 0); /* Checked when the cluster was declared. */
    endpoint.connect_timeout_ms = cluster->timeout_ms;
    const struct flavour *flavour = flavour_find(cluster->flavour);
    if (flavour) endpoint.init_sql = flavour->session_settings;
    endpoint.is_light = l->session == PORT_PROBE;
    if (l->session == PORT_PROBE) endpoint.hung_max = HUNG_PROBES_MAX;
    TEXT_COPY(endpoint.program, is_for_probes(l) ? "regent-probe" : "regent-control");
    l->conn = db_open(l->owner->loop, &endpoint, on_hangup, l, &e);
    l->opened_at = clock_mono();
    explicit_bzero(&endpoint, sizeof endpoint);
    if (l->conn && l->session != PORT_PROBE) l->owner->controls_n++;
    if (l->conn) return 0;
    log_limited(LOG_LEVEL_ERR, "session.failed", "cluster=%s server=%s text=\"%s\"", cluster->name,
                cluster->servers[l->server].name, e.text);
    return -EBUSY;
}

/* True for a failed init_connect (1184), max_user_connections (1203) and other limits of an account (1226). None of
 * them applies to the control account, which has CONNECTION ADMIN. */
static bool is_limit(unsigned code)
{
    return code == 1184 || code == 1203 || code == 1226;
}

static void note_login(struct link *l, const struct db_result *result)
{
    const struct fsm_state *state = l->owner->hooks.state(l->owner->hooks.arg);
    const struct fsm_cluster *cluster = &state->clusters[l->cluster];
    l->lacked_files = result->status == DB_CANCELED && result->code == DB_NO_FILES;
    if (l->lacked_files)
        warn_of_files(l->owner, "this process or its host has too many open files, so servers cannot be reached");
    else if (result->status == DB_CANCELED && result->code != 0)
        log_limited(LOG_LEVEL_ERR, "session.failed", "cluster=%s server=%s text=\"%s\"", cluster->name,
                    cluster->servers[l->server].name, result->error);
    if (result->status != DB_ERROR || !result->session_lost) return;
    log_limited(LOG_LEVEL_WARN, "login.failed", "cluster=%s server=%s code=%u text=\"%s\"", cluster->name,
                cluster->servers[l->server].name, result->code, result->error);
    if (result->code == 1045) l->refused = true;
    if (l->session == PORT_PROBE && is_limit(result->code) && !l->limited) l->refused = l->limited = true;
}

static void answered(void *arg, const struct db_result *result)
{
    struct link *l = arg;
    port_answer_fn *done = l->done;
    l->asked_n--;
    if (l->owner->files_max != 0) l->answered_at = clock_mono();
    note_login(l, result);
    done(l->arg, result);
}

int sessions_query(struct sessions *sessions, const struct port_request *request)
{
    MUST(request->cluster < FSM_CLUSTERS_MAX && request->server < FSM_SERVERS_MAX);
    const struct fsm_cluster *declared = &sessions->hooks.state(sessions->hooks.arg)->clusters[request->cluster];
    struct cluster_links *cl = cluster_links_of(sessions, request->cluster);
    if (!cl || sessions->stopping || !declared->used || request->server >= declared->servers_n) return -EBUSY;
    follow_declaration(cl, declared);
    struct link *l = &cl->links[request->server][request->session];
    if (declared->watch_only && !is_for_probes(l)) return -EBUSY; /* W1 */
    if (l->refused && mono_since_ms(clock_mono(), l->opened_at) >= SESSIONS_REREAD_MS) {
        MARK(session_reads_account_again);
        link_close(l);
    }
    int rc = check_files(l, request->error);
    /* The request on a connection that was just closed has still to end, and may be another caller's. */
    if (rc == 0 && l->asked_n > 0) rc = -EBUSY;
    if (rc == 0 && !l->conn) rc = link_open(l, declared, request->error);
    if (rc != 0) return rc;
    if (db_query(l->conn, request->sql, request->deadline_ms, answered, l) != 0) return -EBUSY;
    l->done = request->done;
    l->arg = request->arg;
    l->asked_n++;
    return 0;
}

void sessions_drop(struct sessions *sessions, uint8_t cluster, uint8_t server, enum port_session session)
{
    MUST(cluster < FSM_CLUSTERS_MAX && server < FSM_SERVERS_MAX);
    struct cluster_links *cl = sessions->clusters[cluster];
    if (cl && cl->links[server][session].conn) db_drop(cl->links[server][session].conn);
}

static int link_reload(struct link *l, const struct fsm_cluster *cluster, struct err *e)
{
    struct db_endpoint login = {0};
    if (!l->conn) return 0;
    int rc = read_login(&login, l, cluster, e);
    if (rc == 0 && !db_set_password(l->conn, login.password))
        rc = err_set(e, -EBUSY, "its session with %s is busy", cluster->servers[l->server].name);
    explicit_bzero(&login, sizeof login);
    return rc;
}

int sessions_reload(struct sessions *sessions, uint8_t cluster, struct err *e)
{
    const struct fsm_cluster *declared = &sessions->hooks.state(sessions->hooks.arg)->clusters[cluster];
    struct cluster_links *cl = sessions->clusters[cluster];
    int rc = 0;
    if (!cl) return 0;
    cl->account_at = cl->own_at = MONO_NEVER;
    for (uint8_t i = 0; i < declared->servers_n; i++)
        for (int k = 0; k < PORT_SESSIONS_N && rc == 0; k++) rc = link_reload(&cl->links[i][k], declared, e);
    return rc;
}

bool sessions_replication_account(struct sessions *sessions, uint8_t cluster, const char **user, const char **password)
{
    MUST(cluster < FSM_CLUSTERS_MAX);
    const struct fsm_cluster *declared = &sessions->hooks.state(sessions->hooks.arg)->clusters[cluster];
    struct cluster_links *cl = cluster_links_of(sessions, cluster);
    if (!cl) return false;
    follow_declaration(cl, declared);
    struct mono now = clock_mono();
    if (!mono_is_set(cl->account_at) || mono_since_ms(now, cl->account_at) > SESSIONS_ACCOUNT_MS) {
        /* Running verbs borrow the account, so it is only replaced by one that was read completely. */
        struct db_endpoint fresh = {0};
        struct err e;
        int rc = read_account(&fresh, declared, "-replication", true, &e);
        if (rc == 0) cl->account = fresh;
        explicit_bzero(&fresh, sizeof fresh);
        if (rc != 0) return false;
        cl->account_at = now;
    }
    *user = cl->account.user;
    *password = cl->account.password;
    return true;
}

/* Leaves the user empty when the option file has no such group. */
static void read_optional(struct account *to, const struct fsm_cluster *cluster, const char *server)
{
    char group[ACCOUNTS_GROUP_SIZE];
    struct db_endpoint found = {0};
    struct err e = {0};
    accounts_replication_group(group, cluster->group, server);
    bool is_there = credentials_read(&found, cluster->defaults_file, group, &e) == 0;
    (void)TEXT_COPY(to->user, is_there ? found.user : "");
    (void)TEXT_COPY(to->password, is_there ? found.password : "");
    explicit_bzero(&found, sizeof found);
}

/* An account that two groups name belongs to no server alone: its lock would shut out the other one too. */
static void read_own_accounts(struct account *own, const struct fsm_cluster *cluster)
{
    struct account shared;
    fsm_set doubled = 0;
    read_optional(&shared, cluster, NULL);
    explicit_bzero(own, FSM_SERVERS_MAX * sizeof *own);
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        read_optional(&own[i], cluster, cluster->servers[i].name);
        if (text_equal(own[i].user, shared.user)) doubled |= FSM_BIT(i);
        for (uint8_t k = 0; k < i; k++)
            if (text_equal(own[i].user, own[k].user)) doubled |= FSM_BIT(i) | FSM_BIT(k);
    }
    for (uint8_t i = 0; i < cluster->servers_n; i++)
        if (fsm_set_has(doubled, i)) explicit_bzero(&own[i], sizeof own[i]);
    explicit_bzero(&shared, sizeof shared);
}

const struct account *sessions_own_accounts(struct sessions *sessions, uint8_t cluster)
{
    MUST(cluster < FSM_CLUSTERS_MAX);
    const struct fsm_cluster *declared = &sessions->hooks.state(sessions->hooks.arg)->clusters[cluster];
    struct cluster_links *cl = cluster_links_of(sessions, cluster);
    if (!cl) return NULL;
    follow_declaration(cl, declared);
    struct mono now = clock_mono();
    if (!mono_is_set(cl->own_at) || mono_since_ms(now, cl->own_at) > SESSIONS_ACCOUNT_MS) {
        read_own_accounts(cl->own, declared);
        cl->own_at = now;
    }
    return cl->own;
}
