/* A request never gets the answer to one that was dropped before it (mysql/conn/db.c): the connection's thread may be
 * preempted between storing a reply and waking the loop. Its work is that of this test, which stops there. */
#include <semaphore.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "lib/base/text.h"
#include "mysql/conn/db_impl.h"

static sem_t may_wake, is_stored;
static struct db_conn *conn;
static char answers[2][64];

void db_thread_work(void *arg)
{
    const struct db_job *job = ((struct db_conn *)arg)->running;

    (void)TEXT_COPY(job->reply->result.error, db_job_text(job));
    if (!text_equal(db_job_text(job), "SELECT 1")) return;
    sem_post(&is_stored);
    sem_wait(&may_wake);
}

static void take_second(void *arg, const struct db_result *result)
{
    (void)TEXT_COPY(answers[1], result->error);
    db_close(conn, NULL, NULL);
    uv_close(arg, NULL);
}

static void ask_again(uv_timer_t *timer)
{
    assert_int_equal(db_query(conn, "SELECT 2", 5000, take_second, timer), 0);
    sem_post(&may_wake);
}

static void take_first(void *arg, const struct db_result *result)
{
    (void)TEXT_COPY(answers[0], result->error);
    assert_int_equal(uv_timer_start(arg, ask_again, 1, 0), 0);
}

static void an_answer_belongs_to_its_request(void **state)
{
    static uv_timer_t timer;
    struct db_endpoint endpoint = {.connect_timeout_ms = 1000};
    struct err e = {0};

    (void)state;
    sem_init(&may_wake, 0, 0);
    sem_init(&is_stored, 0, 0);
    uv_timer_init(uv_default_loop(), &timer);
    conn = db_open(uv_default_loop(), &endpoint, NULL, NULL, &e);
    assert_non_null(conn);
    assert_int_equal(db_query(conn, "SELECT 1", 5000, take_first, &timer), 0);
    sem_wait(&is_stored);
    db_drop(conn);
    (void)uv_run(uv_default_loop(), UV_RUN_DEFAULT);
    assert_string_equal(answers[0], "canceled");
    assert_string_equal(answers[1], "SELECT 2");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(an_answer_belongs_to_its_request)};

    return cmocka_run_group_tests_name("db_stale", tests, NULL, NULL);
}
