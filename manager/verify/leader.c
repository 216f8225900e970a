/* The worker's side of its talk with the leader: worker.h. */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/clock.h"
#include "manager/verify/run.h"
#include "manager/verify/worker.h"

enum { PROGRESS_MS = 500 };

json_t *leader_read(void)
{
    static char line[WORKER_LINE_SIZE];
    json_t *json = fgets(line, sizeof line, stdin) != NULL ? json_loads(line, 0, NULL) : NULL;
    if (json == NULL) _exit(1);
    return json;
}

void leader_write(json_t *line)
{
    char *text = json_dumps(line, JSON_COMPACT);
    MUST(text != NULL);
    if (dprintf(STDIN_FILENO, "%s\n", text) < 0) _exit(1);
    free(text);
    json_decref(line);
}

bool leader_ask(const struct server *server, bool repairs, struct permit *permit)
{
    json_int_t token, term;
    const char *problem;
    leader_write(json_pack("{s:s, s:s, s:b}", "ask", server->declared_name, "cluster", server->cluster,
                           "repairs", repairs));
    json_t *answer = leader_read();
    MUST(json_unpack(answer, "{s:s, s:I, s:I}", "problem", &problem, "token", &token, "term", &term) == 0);
    *permit = (struct permit){.token = (uint64_t)token, .term = (uint64_t)term};
    (void)TEXT_COPY(permit->problem, problem);
    json_decref(answer);
    return permit->problem[0] == '\0';
}

void leader_progress(const char *format, ...)
{
    static struct mono told_at;
    char text[FSM_TEXT_SIZE];
    va_list args;
    if (mono_is_set(told_at) && mono_since_ms(clock_mono(), told_at) < PROGRESS_MS) return;
    told_at = clock_mono();
    va_start(args, format);
    (void)vsnprintf(text, sizeof text, format, args);
    va_end(args);
    leader_write(json_pack("{s:o}", "progress", leader_string(text)));
}

/* A text that was cut may end inside a character. */
json_t *leader_string(const char *text)
{
    char clean[2 * TABLE_NAME_SIZE];
    (void)TEXT_COPY(clean, text);
    json_t *json = json_string(clean);
    for (size_t i = strlen(clean); json == NULL && i-- > 0;) {
        if ((clean[i] & 0x80) == 0) continue;
        clean[i] = '?';
        json = json_string(clean);
    }
    MUST(json != NULL);
    return json;
}
