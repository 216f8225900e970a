/* Connections to all servers at once. See survey.h.
 *
 * Happy path: one connection a server asks the probe, the survey, the tables of an open server, and the account's own
 * name; one more for each account of the credentials file tries to log in. An answer that does not come ends its
 * connection at its deadline, and after PATIENCE_MS nothing more is asked. */
#include "cmd/regent/survey.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/regent/cluster/declaration.h"
#include "cmd/regent/query.h"
#include "fsm/version.h"
#include "lib/base/text.h"
#include "lib/clock.h"
#include "manager/credentials.h"
#include "mysql/flavour.h"
#include "mysql/probe.h"
#include "mysql/survey.h"
#include "mysql/writers.h"
#include "plan/outside.h"

enum { CONNECT_MS = 3000, ANSWER_MS = 8000, PATIENCE_MS = 20000 };

enum question {
    ASK_NOTHING, ASK_PROBE, ASK_SURVEY, ASK_TABLES, ASK_NAME, ASK_MANAGED, ASK_LOGIN, ASK_PASSWORD, ASK_PRIVILEGED
};

/* One connection. */
struct task {
    struct looked *l;
    uint8_t server;
    enum question question;
    enum survey_account account; /* Of ASK_LOGIN. */
    struct survey_login *login;  /* Where its answers go. */
    struct db_endpoint endpoint;
    struct mono deadline;
    int64_t asked_wall_ms;
};

enum { TASKS_MAX = FSM_SERVERS_MAX * (2 + SURVEY_ACCOUNTS_N) };

struct tasks {
    struct task list[TASKS_MAX];
    struct talk talks[TASKS_MAX];
    unsigned n;
};

static const char *const suffixes[SURVEY_ACCOUNTS_N] = {"", "-control", "-replication"};

struct fsm_cluster *looked_cluster(const struct looked *looked)
{
    return &looked->state->clusters[0];
}

struct view_observation *looked_server(const struct looked *looked, uint8_t server)
{
    return &looked->view->managers[0].servers[server];
}

static void ask(struct task *t, enum question question, struct text *sql)
{
    enum fsm_flavour flavour = looked_cluster(t->l)->flavour;
    if (!mono_before(clock_mono(), t->deadline)) return;
    t->question = question;
    if (question == ASK_PROBE) probe_write_binlog(flavour, sql);
    if (question == ASK_SURVEY) survey_write(flavour, &looked_server(t->l, t->server)->facts, sql);
    if (question == ASK_TABLES) survey_write_tables(flavour, sql);
    if (question == ASK_NAME) survey_write_login(flavour, SURVEY_PROBE, sql);
    if (question == ASK_MANAGED) text_add(sql, survey_managed_question);
    if (question == ASK_LOGIN) survey_write_login(flavour, t->account, sql);
    if (question == ASK_PASSWORD) text_add(sql, accounts_password_question);
    if (question == ASK_PRIVILEGED && flavour == FLAVOUR_MARIADB) writers_write_accounts(sql);
    t->asked_wall_ms = clock_wall().us / 1000;
}

/* Its clock minus ours, when half of the time passed before it answered. */
static void take_survey(struct task *t, const struct db_result *result)
{
    struct view_observation *o = looked_server(t->l, t->server);
    struct survey *survey = &t->l->surveys[t->server];
    struct text error = TEXT_ON(o->error);
    if (survey_read(result, &o->facts, survey, &error)) {
        survey->clock_ms -= (t->asked_wall_ms + clock_wall().us / 1000) / 2;
    }
}

static void take_probe(struct task *t, const struct db_result *result)
{
    struct view_observation *o = looked_server(t->l, t->server);
    struct text error = TEXT_ON(o->error);
    o->outcome = probe_read(looked_cluster(t->l)->flavour, result, &o->facts, &error);
    o->age_ms = o->ok_age_ms = o->alive_age_ms = 0;
    t->l->surveys[t->server].is_managed = o->facts.identity[0] != '\0';
}

static void take_login(struct task *t, const struct db_result *result)
{
    struct survey_login *login = t->login;
    MUST(login != NULL); /* Only such a task asks ASK_LOGIN. */
    struct text refusal = TEXT_ON(login->refusal);
    login->asked = result->status == DB_OK || probe_failure(result, &refusal) == VIEW_LOGIN_REFUSED;
    if (result->status == DB_OK) survey_read_login(result, login);
    if (!login->asked) login->refusal[0] = '\0'; /* The reader's connection tells that. */
}

static void take_name(struct task *t, const struct db_result *result)
{
    struct survey_login login = {0};
    if (result->status == DB_OK) survey_read_login(result, &login);
    (void)TEXT_COPY(t->l->surveys[t->server].reader, login.name);
    (void)TEXT_COPY(t->l->surveys[t->server].reader_missing, login.missing);
    (void)TEXT_COPY(t->l->surveys[t->server].reader_missing_on, login.missing_on);
}

static void take_privileged(struct task *t, const struct db_result *result)
{
    struct view_privileged read, *kept = &t->l->surveys[t->server].privileged;
    bool is_control = t->account == SURVEY_CONTROL;
    if (!writers_read_accounts(result, is_control, &read)) return;
    /* The reader's answer is the better one: it does not take the reader's own session for an application's. */
    if (is_control ? !kept->is_known : read.is_known) *kept = read;
}

/* Returns the next question. */
static enum question take_answer(struct task *t, const struct db_result *result)
{
    const struct view_observation *o = looked_server(t->l, t->server);
    struct survey *survey = &t->l->surveys[t->server];

    switch (t->question) {
    case ASK_PROBE:
        take_probe(t, result);
        if (o->outcome == VIEW_OK) return ASK_SURVEY;
        /* A living session that answers with an error may lack a privilege. */
        return result->status == DB_ERROR && result->sets_n > 0 ? ASK_NAME : ASK_NOTHING;
    case ASK_SURVEY:
        take_survey(t, result);
        return o->facts.read_only ? ASK_NAME : ASK_TABLES;
    case ASK_TABLES:
        survey_read_tables(result, survey);
        return ASK_NAME;
    case ASK_NAME:
        take_name(t, result);
        return survey->is_managed ? ASK_MANAGED : ASK_PRIVILEGED;
    case ASK_MANAGED:
        survey_read_managed(result, survey);
        return ASK_PRIVILEGED;
    case ASK_LOGIN:
        take_login(t, result);
        return result->status == DB_OK ? ASK_PASSWORD : ASK_NOTHING;
    case ASK_PASSWORD:
        (void)accounts_read_password(looked_cluster(t->l)->flavour, result, &t->login->password);
        /* The reader and the control account both ask, since either may lack the grant. */
        return t->account == SURVEY_CONTROL ? ASK_PRIVILEGED : ASK_NOTHING;
    case ASK_PRIVILEGED: take_privileged(t, result); break;
    case ASK_NOTHING: break;
    }
    return ASK_NOTHING;
}

/* The next question, or the end of the connection. */
static void answered(void *arg, unsigned step, const struct db_result *result, struct text *sql)
{
    struct task *t = arg;
    enum question next = t->login != NULL ? ASK_LOGIN : ASK_PROBE;

    if (step > 0) next = take_answer(t, result);
    if (step == 0 || !result->session_lost) ask(t, next, sql);
}

/* 'login': for an account of the credentials file; NULL for the reader. */
static void begin(struct tasks *tasks, struct looked *l, uint8_t server, const struct db_endpoint *account,
                  struct survey_login *login)
{
    struct task *t = &tasks->list[tasks->n];
    MUST(tasks->n < TASKS_MAX);
    *t = (struct task){.l = l, .server = server, .login = login, .endpoint = *account};
    t->endpoint.connect_timeout_ms = CONNECT_MS;
    t->deadline = mono_add_ms(clock_mono(), PATIENCE_MS);
    tasks->talks[tasks->n++] = (struct talk){&t->endpoint, looked_cluster(l)->servers[server].address, answered, t};
    t->account = SURVEY_REPLICATION; /* Also the server's own. */
    for (unsigned i = 0; i < SURVEY_ACCOUNTS_N; i++) {
        if (login == &l->surveys[server].logins[i]) t->account = (enum survey_account)i;
    }
}

static void begin_logins(struct tasks *tasks, struct looked *l, uint8_t server)
{
    const struct fsm_cluster *c = looked_cluster(l);
    for (unsigned i = 0; i < SURVEY_ACCOUNTS_N; i++) {
        struct db_endpoint account = {0};
        enum survey_account kind = (enum survey_account)i;
        struct err e = {0};
        /* Without a group of its own the probe account controls, too. */
        int rv = credentials_read_for(&account, c->defaults_file, c->group, suffixes[i], &e);
        if (rv != 0 && kind == SURVEY_CONTROL) rv = db_endpoint_read(&account, c->defaults_file, c->group, &e);
        unsigned most = flavour_find(c->flavour)->channel_password_len_max;
        bool is_long = kind == SURVEY_REPLICATION && strlen(account.password) > most;
        if (is_long) l->surveys[server].logins[i].password_len_max = most;
        if (rv == 0) begin(tasks, l, server, &account, &l->surveys[server].logins[i]);
        explicit_bzero(&account, sizeof account);
    }
}

static void begin_own_login(struct tasks *tasks, struct looked *l, uint8_t server)
{
    const struct fsm_cluster *c = looked_cluster(l);
    struct db_endpoint account = {0};
    char group[ACCOUNTS_GROUP_SIZE];
    struct err e = {0};
    accounts_replication_group(group, c->group, c->servers[server].name);
    int rv = db_endpoint_read(&account, c->defaults_file, group, &e);
    if (rv == 0) begin(tasks, l, server, &account, &l->surveys[server].own_login);
    explicit_bzero(&account, sizeof account);
}

void looked_read(struct looked *l, uint8_t first, const struct db_endpoint *reader, bool has_accounts)
{
    struct tasks *tasks = calloc(1, sizeof *tasks);
    MUST(tasks != NULL);
    for (uint8_t i = first; i < looked_cluster(l)->servers_n; i++) {
        begin(tasks, l, i, reader, NULL);
        if (has_accounts) begin_logins(tasks, l, i);
        if (has_accounts) begin_own_login(tasks, l, i);
    }
    talks_run(looked_cluster(l)->flavour, tasks->talks, tasks->n, ANSWER_MS);
    explicit_bzero(tasks, sizeof *tasks);
    free(tasks);
}

void looked_finish(struct looked *l)
{
    for (uint8_t i = 0; i < looked_cluster(l)->servers_n; i++) {
        l->read_n += looked_server(l, i)->outcome == VIEW_OK;
        outside_set_apart(looked_cluster(l), &l->view->managers[0], i, &looked_server(l, i)->facts);
    }
}

struct looked *looked_new(const struct fsm_cluster_spec *spec)
{
    struct looked *l = calloc(1, sizeof *l);
    MUST(l != NULL);
    l->state = calloc(1, sizeof *l->state);
    l->view = calloc(1, sizeof *l->view);
    MUST(l->state != NULL && l->view != NULL);
    l->state->version = FSM_VERSION_MAX;
    l->view->managers_n = 1;
    l->view->managers[0].heard = true;
    declaration_apply(spec, looked_cluster(l));
    return l;
}

void looked_free(struct looked *looked)
{
    if (looked == NULL) return;
    free(looked->state);
    free(looked->view);
    free(looked);
}

struct looked *look_at_cluster(const struct fsm_cluster_spec *spec, const struct db_endpoint *reader, bool has_accounts)
{
    struct looked *l = looked_new(spec);
    looked_read(l, 0, reader, has_accounts);
    looked_finish(l);
    return l;
}

int look_read_account(struct db_endpoint *reader, const char *path, const char *group, struct err *e)
{
    struct err first = {0};
    int rv = db_endpoint_read(reader, path, group, &first);

    if (rv == -ENOENT) rv = db_endpoint_read_client(reader, path, e);
    else if (rv != 0) *e = first;
    return rv;
}
