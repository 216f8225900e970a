/* Alarms and the history of a server, for people: render.h. */
#include <string.h>
#include <time.h>

#include "cmd/regent/render/render.h"

enum { HOUR_MINUTES = 60, CELL_SIZE = 32 };

void render_alarms(const struct style *s, json_t *answer)
{
    json_t *alarm;
    size_t i;
    if (json_array_size(field_array(answer, "alarms")) == 0) fputs("no alarm\n", s->out);
    json_array_foreach(field_array(answer, "alarms"), i, alarm)
    {
        fprintf(s->out, "%s  %s %s: ", short_time(field(alarm, "time")), field(alarm, "severity"), field(alarm, "id"));
        put_safe_line(s->out, "", field(alarm, "text"));
        const char *runbook = field(alarm, "runbook"); /* Older managers send none. */
        if (runbook[0] != '\0') put_safe_line(s->out, "    Runbook: " RUNBOOK_PAGE "#", runbook);
    }
    if (flag_at(answer, "stale")) fputs("Other alarms are not known without a leader.\n", s->out);
    json_int_t waiting_n = json_integer_value(json_object_get(answer, "waiting"));
    if (waiting_n > 0)
        fprintf(s->out, "The list is full, and %lld more wait%s: no hook hears of them until others are resolved. "
                "`regent status` shows all faults.\n", (long long)waiting_n, waiting_n == 1 ? "s" : "");
}

enum fold { FOLD_HIGHEST, FOLD_SUM, FOLD_LOWEST };

/* False, with "-", when the hour has no value. */
static bool fold_hour(json_t *series, long first, enum fold fold, char cell[CELL_SIZE])
{
    long long all = -1;
    for (long i = first > 0 ? first : 0; i < first + HOUR_MINUTES; i++) {
        json_t *json = json_array_get(series, (size_t)i);
        long long value = json_integer_value(json);
        if (!json_is_integer(json)) continue;
        if (all >= 0 && fold == FOLD_SUM) all += value;
        else if (all < 0 || (fold == FOLD_HIGHEST ? value > all : value < all)) all = value;
    }
    (void)snprintf(cell, CELL_SIZE, all >= 0 ? "%lld" : "-", all);
    return all >= 0;
}

void render_history(const struct style *s, json_t *history)
{
    static const struct {
        const char *key;
        enum fold fold;
    } series[] = {{"lag_ms", FOLD_HIGHEST}, {"commits", FOLD_SUM}, {"connections", FOLD_HIGHEST},
                  {"free_mb", FOLD_LOWEST}};
    struct libscols_table *table = table_new(s, (const char *const[]){"HOUR FROM (UTC)", ">MAX LAG ms", ">COMMITS",
                                                                      ">MAX CONNECTIONS", ">MIN FREE MB", NULL});
    struct tm utc = {0};
    (void)strptime(field(history, "start"), "%Y-%m-%dT%H:%M", &utc);
    time_t start = timegm(&utc);
    long minutes_n = (long)json_array_size(field_array(history, "lag_ms"));
    /* Rows begin at full hours, so the first one begins before the history. */
    for (long first = -utc.tm_min; first < minutes_n; first += HOUR_MINUTES) {
        char cells[1 + ARRAY_LEN(series)][CELL_SIZE];
        time_t from = start + (time_t)first * 60;
        bool has_values = false;
        (void)strftime(cells[0], CELL_SIZE, "%Y-%m-%d %H:%M", gmtime_r(&from, &utc));
        for (unsigned i = 0; i < ARRAY_LEN(series); i++)
            has_values |= fold_hour(field_array(history, series[i].key), first, series[i].fold, cells[i + 1]);
        if (has_values)
            table_line(table, NULL, (const char *const[]){cells[0], cells[1], cells[2], cells[3], cells[4]});
    }
    table_print(s, table, 0);
}
