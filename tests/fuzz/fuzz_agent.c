/* Fuzz: what agents and the leader tell each other. The same bytes are read as each of their messages. */
#include "proto/agent.h"
#include "tests/fuzz/fuzz.h"

static bool run_report(const uint8_t *data, size_t size)
{
    static struct host_report r, again;
    struct err e = {0};
    void *bytes;
    size_t n;

    if (agent_report_decode(&r, data, size, &e) != 0) {
        MUST(e.text[0] != '\0' && fuzz_is_zero(&r, sizeof(r)));
        return false;
    }
    MUST(FUZZ_IS_TEXT(r.cluster) && FUZZ_IS_TEXT(r.server) && FUZZ_IS_TEXT(r.version) && FUZZ_IS_TEXT(r.text));
    MUST(FUZZ_IS_TEXT(r.gauges.problem) && r.gauges.backups_n <= HOST_BACKUPS_MAX && r.state < fsm_plan_state_count);
    MUST(agent_report_encode(&r, &bytes, &n) == 0 && agent_report_decode(&again, bytes, n, NULL) == 0);
    MUST(memcmp(&r, &again, sizeof(r)) == 0);
    free(bytes);
    return true;
}

static bool run_order(const uint8_t *data, size_t size)
{
    static struct host_order o, again;
    struct err e = {0};
    void *bytes;
    size_t n;

    if (agent_order_decode(&o, data, size, &e) != 0) {
        MUST(e.text[0] != '\0' && fuzz_is_zero(&o, sizeof(o)));
        return false;
    }
    MUST(FUZZ_IS_TEXT(o.peer) && FUZZ_IS_TEXT(o.backup) && FUZZ_IS_TEXT(o.target) && FUZZ_IS_TEXT(o.password));
    MUST(o.kind < fsm_job_kind_count && o.step < fsm_job_step_count);
    MUST(agent_order_encode(&o, &bytes, &n) == 0 && agent_order_decode(&again, bytes, n, NULL) == 0);
    MUST(memcmp(&o, &again, sizeof(o)) == 0);
    free(bytes);
    return true;
}

static bool run_lease_request(const uint8_t *data, size_t size)
{
    static struct host_lease_request r, again;
    struct err e = {0};
    void *bytes;
    size_t n;

    if (agent_lease_request_decode(&r, data, size, &e) != 0) {
        MUST(e.text[0] != '\0' && fuzz_is_zero(&r, sizeof(r)));
        return false;
    }
    MUST(FUZZ_IS_TEXT(r.cluster) && FUZZ_IS_TEXT(r.server));
    MUST(agent_lease_request_encode(&r, &bytes, &n) == 0 && agent_lease_request_decode(&again, bytes, n, NULL) == 0);
    MUST(memcmp(&r, &again, sizeof(r)) == 0);
    free(bytes);
    return true;
}

static bool run_lease(const uint8_t *data, size_t size)
{
    static struct host_lease lease, again;
    struct err e = {0};
    void *bytes;
    size_t n;

    if (agent_lease_decode(&lease, data, size, &e) != 0) {
        MUST(e.text[0] != '\0' && fuzz_is_zero(&lease, sizeof(lease)));
        return false;
    }
    MUST(FUZZ_IS_TEXT(lease.leader) && lease.confirmers_n <= FSM_SERVERS_MAX && lease.length_ms <= FSM_LEASE_MAX_MS);
    MUST(lease.verdict != HOST_LEASE_GRANTED || (lease.token != 0 && lease.length_ms >= FSM_LEASE_MIN_MS));
    MUST(agent_lease_encode(&lease, &bytes, &n) == 0 && agent_lease_decode(&again, bytes, n, NULL) == 0);
    MUST(memcmp(&lease, &again, sizeof(lease)) == 0);
    free(bytes);
    return true;
}

static bool run(const uint8_t *data, size_t size)
{
    bool is_report = run_report(data, size), is_order = run_order(data, size);
    bool is_request = run_lease_request(data, size);
    return run_lease(data, size) || is_report || is_order || is_request;
}

static void seed(void)
{
    static const struct host_report r = {
        .cluster = "shop", .server = "db3", .version = "10.11.19-MariaDB", .is_running = true, .token = 9,
        .state = PLAN_STATE_RUNNING, .progress = {.done_bytes = 1, .total_bytes = 2, .left_s = 3},
        .gauges = {.free_bytes = 5, .positions = {.log = "binlog.000001", .log_pos = 4}, .backups_n = 1,
                   .backups = {{.name = "monday"}}}};
    static const struct host_order o = {
        .flavour = FLAVOUR_MARIADB, .token = 9, .id = 7, .kind = JOB_REBUILD, .step = JOB_STEP_COPY, .peer = "db4",
        .peer_address = "db4:3306", .peer_port = 7402, .needs_account = true, .user = "repl", .password = "secret"};
    static const struct host_lease lease = {.verdict = HOST_LEASE_GRANTED, .token = 9, .length_ms = 5000,
                                            .confirmers_n = 1, .confirmers = {{"db2", "db2:7406"}}};
    void *bytes;
    size_t n;

    MUST(agent_lease_encode(&lease, &bytes, &n) == 0);
    fuzz_put_owned(bytes, n);
    MUST(agent_lease_request_encode(&(struct host_lease_request){"shop", "db1", 9}, &bytes, &n) == 0);
    fuzz_put_owned(bytes, n);
    MUST(agent_report_encode(&r, &bytes, &n) == 0);
    fuzz_put_owned(bytes, n);
    MUST(agent_order_encode(&o, &bytes, &n) == 0);
    fuzz_put_owned(bytes, n);
}

FUZZ_TARGET(agent, run, seed)
