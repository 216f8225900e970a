/* A window of maintenance in words: maintenance.h. */
#include <time.h>

#include "manager/ops/maintenance.h"
#include "plan/maintenance.h"
#include "plan/temporary.h"

static void add_end(const struct fsm_window *window, struct text *text)
{
    time_t until_s = (time_t)(window->until.us / 1000000);
    struct tm tm;
    char until[40];
    MUST(gmtime_r(&until_s, &tm) != NULL && strftime(until, sizeof(until), "%Y-%m-%d %H:%M:%S", &tm) > 0);
    text_addf(text, "maintenance until %s UTC (%s)", until, window->reason);
}

static void add_wait(const struct report_cluster *c, uint8_t server, struct text *text)
{
    const char *wait = maintenance_wait(c->state, fsm_cluster_index(c->state, c->cluster), c->view, server);
    text_addf(text, ": %s", wait != NULL ? wait : "the leader reads it again when no plan runs");
}

const char *report_window(const struct report_cluster *c, uint8_t server, struct text *text)
{
    bool is_whole = server >= FSM_SERVERS_MAX;
    const struct fsm_window *window = is_whole ? &c->cluster->window : &c->cluster->servers[server].window;
    if (window->phase == fsm_window_phase_none) return NULL;
    if (window->phase == WINDOW_RETURNING) {
        text_add(text, "not back from maintenance yet");
        add_wait(c, server, text);
        return "returning";
    }
    bool is_in_place = server == c->cluster->master && window->is_in_place;
    if (window->phase == WINDOW_ASKED && !is_in_place) {
        text_add(text, "not ready for its ");
        add_end(window, text);
        text_add(text, ", so do not stop it");
        add_wait(c, server, text);
        return "preparing";
    }
    text_add(text, "in ");
    add_end(window, text);
    if (is_whole) text_add(text, ": no failover and no repair begins; commits wait for a stopped semi-sync replica");
    else if (is_in_place) text_add(text, ": no writes while it is down; Regent makes it writable after a restart");
    else text_add(text, ": Regent does not change it and never chooses it");
    if (temporary_count(c->cluster, c->view, server) > 0) {
        text_add(text, "; but ");
        temporary_describe(c->cluster, c->view, server, text);
    }
    return "on";
}
