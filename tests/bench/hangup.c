/* How long mysql/conn/db.c takes to tell that the server behind an idle session has died:
 *
 *     hangup RUNS
 *
 * The time from SIGKILL to 'on_hangup' is set against that after which a thread that does nothing else sees the end of
 * a connection of its own: the earliest moment at which anybody can know. Both grow with the load of the machine, so
 * the figure is their ratio. tests/bench/group.py runs it. */
#include <stdlib.h>
#include <uv.h>

#include "mysql/conn/db.h"
#include "tests/unit/db_idle.h"
#include "tests/unit/mariadb_fixture.h"

enum { RUNS_MAX = 1000 };

/* A connection of its own, and when it ended. */
struct witness {
    int fd;
    uint64_t end_ns;
};

static uint64_t hangup_ns;
static bool is_answered;

static void on_hangup(void *arg)
{
    (void)arg;
    hangup_ns = uv_hrtime();
}

static void on_answer(void *arg, const struct db_result *result)
{
    (void)arg;
    is_answered = result->status == DB_OK;
}

static void watch_end(void *arg)
{
    struct witness *w = arg;
    char greeting[512];
    while (recv(w->fd, greeting, sizeof(greeting), 0) > 0) {}
    w->end_ns = uv_hrtime();
}

static double run_once(uv_loop_t *loop, struct mariadb_server *server, struct db_conn *conn)
{
    struct sockaddr_in to = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK),
                             .sin_port = htons(server->port)};
    struct witness witness = {.fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
    uv_thread_t thread;
    if (server->pid == 0) mariadb_boot(server);
    is_answered = false;
    if (db_query(conn, "SELECT 1", 10000, on_answer, NULL) != 0) mariadb_give_up("the connection is busy");
    while (!is_answered || !db_is_idle(conn)) uv_run(loop, UV_RUN_ONCE);
    uv_run(loop, UV_RUN_NOWAIT);
    if (connect(witness.fd, (struct sockaddr *)&to, sizeof(to)) != 0) mariadb_give_up("no second connection");
    uv_thread_create(&thread, watch_end, &witness);
    hangup_ns = 0;
    uint64_t start_ns = uv_hrtime();
    kill(server->pid, SIGKILL);
    while (hangup_ns == 0) uv_run(loop, UV_RUN_ONCE);
    uv_thread_join(&thread);
    close(witness.fd);
    mariadb_kill(server);
    return (double)(hangup_ns - start_ns) / (double)(witness.end_ns - start_ns);
}

static int compare(const void *a, const void *b)
{
    double x = *(const double *)a, y = *(const double *)b;
    return x < y ? -1 : x > y;
}

int main(int argc, char **argv)
{
    static struct mariadb_fixture fixture;
    static double ratios[RUNS_MAX];
    long runs = argc > 1 ? strtol(argv[1], NULL, 10) : 20;
    uv_loop_t loop;
    struct err e = {0};
    if (runs < 1 || runs > RUNS_MAX) mariadb_give_up("1 to %d runs", RUNS_MAX);
    db_library_init();
    uv_loop_init(&loop);
    mariadb_fixture_begin(&fixture);
    struct mariadb_server *server = mariadb_start(&fixture, NULL);
    struct db_endpoint endpoint = {.host = "127.0.0.1", .port = server->port, .user = FIXTURE_USER,
                                   .password = FIXTURE_PASSWORD, .connect_timeout_ms = 1000};
    struct db_conn *conn = db_open(&loop, &endpoint, on_hangup, NULL, &e);
    if (conn == NULL) mariadb_give_up("%s", e.text);
    for (long i = 0; i < runs; i++) ratios[i] = run_once(&loop, server, conn);
    db_close(conn, NULL, NULL);
    uv_run(&loop, UV_RUN_DEFAULT);
    mariadb_fixture_end(&fixture);
    qsort(ratios, (size_t)runs, sizeof(ratios[0]), compare);
    double median = ratios[runs / 2];
    printf("hang-up of a killed server: told after %.2f times what the kernel takes, %.2f at most; %ld runs\n",
           median, ratios[runs - 1], runs);
    return 0;
}
