/* Fuzz: what agents and the leader tell each other. The same bytes are read as a report, and as an order. */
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

static bool run(const uint8_t *data, size_t size)
{
    bool is_report = run_report(data, size);
    return run_order(data, size) || is_report;
}

static void seed(void)
{
    static const struct host_report r = {
        .cluster = "shop", .server = "db3", .version = "10.11.19-MariaDB", .is_running = true, .token = 9,
        .state = PLAN_STATE_RUNNING, .progress = {1, 2, 3},
        .gauges = {.free_bytes = 5, .positions = {"binlog.000001", 4}, .backups_n = 1, .backups = {{"monday"}}}};
    static const struct host_order o = {
        .flavour = FLAVOUR_MARIADB, .token = 9, .id = 7, .kind = JOB_REBUILD, .step = JOB_STEP_COPY, .peer = "db4",
        .peer_address = "db4:3306", .peer_port = 7402, .needs_account = true, .user = "repl", .password = "secret"};
    void *bytes;
    size_t n;

    MUST(agent_report_encode(&r, &bytes, &n) == 0);
    fuzz_put_owned(bytes, n);
    MUST(agent_order_encode(&o, &bytes, &n) == 0);
    fuzz_put_owned(bytes, n);
}

FUZZ_TARGET(agent, run, seed)
