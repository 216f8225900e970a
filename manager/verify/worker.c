/* The worker's process: reads its order, examines the servers, compares, repairs, and reports. worker.h. */
#include "manager/verify/worker.h"

#include <signal.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "fsm/verify.h"
#include "lib/clock.h"
#include "lib/net/address.h"
#include "manager/verify/relay.h"
#include "manager/verify/run.h"

enum { CONNECT_MS = 3000, TRIES_MAX = 3, AGENTS_MS = 4000 };

static const char *text_at(json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text != NULL ? text : "";
}

static void read_account(json_t *account, struct db_endpoint *to)
{
    *to = (struct db_endpoint){.connect_timeout_ms = CONNECT_MS, .program = "regent-verify"};
    (void)TEXT_COPY(to->user, text_at(account, "user"));
    (void)TEXT_COPY(to->tls_ca, text_at(account, "tls_ca"));
    (void)TEXT_COPY(to->tls_cert, text_at(account, "tls_cert"));
    (void)TEXT_COPY(to->tls_key, text_at(account, "tls_key"));
    to->tls_verify_host = json_is_true(json_object_get(account, "tls_verify_host"));
    json_t *bytes = json_object_get(account, "password");
    for (size_t i = 0; i < json_array_size(bytes) && i + 1 < sizeof to->password; i++)
        to->password[i] = (char)json_integer_value(json_array_get(bytes, i));
}

static void read_server(struct run *run, json_t *given)
{
    struct server *s = &run->servers[run->servers_n++];
    s->cluster = text_at(given, "cluster");
    s->declared_name = text_at(given, "name");
    s->name = run->reader != READER_NONE ? s->cluster : s->declared_name;
    s->identity = text_at(given, "identity");
    s->differed = json_is_true(json_object_get(given, "differs"));
    s->differed_in = text_at(given, "differs_in");
    read_account(json_object_get(given, "probe"), &s->endpoint);
    MUST(address_split(text_at(given, "address"), s->endpoint.host, sizeof s->endpoint.host, &s->endpoint.port) == 0);
    s->endpoint.init_sql = query_settings(run->flavour);
    session_open(&s->session, &s->endpoint, run->flavour);
    if (text_at(given, "problem")[0] != '\0') result_leave_server(run, s, text_at(given, "problem"));
}

/* The run borrows the texts of the order. */
static void read_order(struct run *run, json_t *order)
{
    json_t *servers = json_object_get(order, "servers");
    run->id = (uint64_t)json_integer_value(json_object_get(order, "id"));
    run->flavour = fsm_flavour_parse(text_at(order, "flavour"));
    run->only = text_at(order, "table");
    run->filters = text_at(order, "filters");
    run->grant_on = text_at(order, "grant_on");
    run->remedy = fsm_remedy_parse(text_at(order, "remedy"));
    run->is_by_operator = json_is_true(json_object_get(order, "by_operator"));
    run->hindrance = json_string_value(json_object_get(order, "hindrance"));
    run->channel = text_at(order, "channel");
    run->reader = (enum reader_kind)json_integer_value(json_object_get(order, "reader"));
    run->origins = json_object_get(order, "origins");
    run->left_out = json_array();
    run->notes = json_array();
    read_account(json_object_get(order, "control"), &run->control);
    read_account(json_object_get(order, "replication"), &run->replication);
    run->check = fsm_check_parse(text_at(order, "check"));
    run->is_proof = json_is_true(json_object_get(order, "proof"));
    run->is_partial = run->check == CHECK_PART;
    run->has_catalogue = json_is_true(json_object_get(order, "copy"));
    run->agents_at = mono_add_ms(clock_mono(), AGENTS_MS - json_integer_value(json_object_get(order, "led_ms")));
    MUST(json_array_size(servers) >= 1 && json_array_size(servers) <= FSM_SERVERS_MAX);
    for (size_t i = 0; i < json_array_size(servers); i++) read_server(run, json_array_get(servers, i));
    if (run->servers[0].differed && !run->is_by_operator)
        run->doubt = "the master's own data differed when it was a replica";
}

static bool is_that_server(struct server *server)
{
    struct session *s = &server->session;
    return text_equal(session_cell(s, 0, 0), server->identity) || session_fail(s, "another server answers there");
}

/* An account that may not read a table does not see it, and all would seem to be the same. */
static bool may_read(const struct session *s)
{
    return text_equal(session_cell(s, 0, 1), "1");
}

static bool turn_to_agent(struct run *run, struct server *server, const char *account)
{
    struct session *s = &server->session;
    char why[FSM_TEXT_SIZE];
    struct text text = TEXT_ON(why);
    relay_attach(s, server->cluster, server->declared_name, false);
    while (!query_ask(s, &(struct query){.kind = QUERY_ACCESS}) && relay_lacks_agent(s) &&
           mono_before(clock_mono(), run->agents_at)) run_pause_ms(100);
    if (s->is_ok && is_that_server(server) && may_read(s)) return true;
    run->is_hopeless = s->is_ok || relay_lacks_agent(s) || session_was_refused(s);
    text_add(&text, "the probe account may not read the data, ");
    if (relay_lacks_agent(s)) text_add(&text, "and no agent can; start or upgrade its agent");
    else text_addf(&text, "nor can the agent (%.80s)", s->is_ok ? "its login lacks SELECT" : s->error);
    text_addf(&text, "%s run on %s: GRANT SELECT ON *.* TO %s", relay_lacks_agent(s) ? ", or" : ";", run->grant_on,
              account);
    return session_fail(s, why);
}

static bool examine(struct run *run, struct server *server)
{
    struct session *s = &server->session;
    struct permit permit;
    for (unsigned tries_n = 1; !query_ask(s, &(struct query){.kind = QUERY_ACCESS}); tries_n++) {
        if (tries_n == TRIES_MAX) return false;
        run_pause_ms(500);
        if (!leader_ask(server, false, &permit)) return session_fail(s, permit.problem);
    }
    char account[FSM_TEXT_SIZE];
    (void)TEXT_COPY(account, session_cell(s, 0, 2));
    if (!is_that_server(server)) return false;
    if (may_read(s) && !query_is_restricted(s, "SELECT")) return true;
    return s->is_ok && turn_to_agent(run, server, account);
}

/* The server of that host would pass every comparison in its place. Only the restored backup has no network. */
static void examine_restored(struct run *run, struct server *restored)
{
    struct session *s = &restored->session;
    relay_attach(s, restored->cluster, restored->declared_name, true);
    if (!query_ask(s, &(struct query){.kind = QUERY_PRIVATE})) result_leave_server(run, restored, s->error);
    else if (!text_equal(session_cell(s, 0, 0), "1")) result_leave_server(run, restored, "another server answers");
    else if (!may_read(s)) result_leave_server(run, restored, "the agent's login lacks SELECT");
    else (void)point_await(run, restored);
}

static bool examine_all(struct run *run)
{
    struct text failure = TEXT_ON(run->failure);
    if (!examine(run, run->servers) || !point_read(run)) {
        text_addf(&failure, "%s: %s", run->servers[0].name, run->servers[0].session.error);
        return false;
    }
    if (run->is_proof) {
        examine_restored(run, &run->servers[1]);
        return true;
    }
    FOR_REPLICAS(r, run) {
        if (run->check != CHECK_ACCESS && !point_await(run, r)) continue; /* It does not replicate yet. */
        session_drop(&r->session); /* A grant that has just arrived counts from the next login. */
        if (!examine(run, r)) result_leave_server(run, r, r->session.error);
    }
    return true;
}

static void compare(struct run *run, json_t *order)
{
    uint64_t cut_job = (uint64_t)json_integer_value(json_object_get(order, "cut_job"));
    if (!examine_all(run) || run->check == CHECK_ACCESS) return;
    if (run->check != fsm_check_none && run->servers[1].is_out) return;
    if (!run->is_partial || touched_read(run, json_is_true(json_object_get(order, "undo")), cut_job)) {
        catalog_compare(run);
    } else {
        result_leave_server(run, &run->servers[1], run->servers[1].session.error);
    }
}

static void commit(const struct run *run, bool is_final)
{
    leader_write(run->check != fsm_check_none ? check_line(run) : summary_line(run, is_final));
    json_decref(leader_read());
}

[[noreturn]] void worker_main(void)
{
    static struct run run;
    bool differs = false;
    (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
    (void)prctl(PR_SET_NAME, "regent-verify");
    (void)signal(SIGPIPE, SIG_IGN);
    json_t *order = leader_read();
    read_order(&run, order);
    if (run.check == CHECK_FLUSH) check_flush(&run);
    else if (run.check == CHECK_SHUTDOWN) check_shutdown(&run);
    else compare(&run, order);
    FOR_REPLICAS(r, &run) differs |= r->differences_n > 0;
    if (differs && run.remedy == REMEDY_REPAIR) {
        commit(&run, false);
        repair_all(&run);
    }
    for (unsigned i = 0; i < run.servers_n; i++) session_drop(&run.servers[i].session);
    commit(&run, true);
    _exit(0); /* The threads of the sessions are not waited for: one may hang on a frozen server. */
}
