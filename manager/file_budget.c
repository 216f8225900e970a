/* The division of a manager's open files: file_budget.h. PURE. */
#include "manager/file_budget.h"

enum {
    OWN_FILES = 256,   /* For the log, peers, clients, hooks and option files. */
    SESSION_FILES = 2, /* The socket and its duplicate (mysql/conn/db_impl.h). */
    PROBED_FILES = SESSION_FILES + 1, /* With the connection of the server's agent. */
    SERVER_FILES = PROBED_FILES + 1,  /* With its share of the control sessions. */
    URGENT_SESSIONS = 64,
};

static unsigned smaller(unsigned a, unsigned b)
{
    return a < b ? a : b;
}

struct file_budget file_budget_of(const struct fsm_state *state, unsigned limit)
{
    struct file_budget b = {0};
    unsigned room = limit - smaller(limit / 2, OWN_FILES);
    for (unsigned c = 0; c < fsm_places_end(state); c++) {
        if (state->clusters[c].used) b.servers_n += state->clusters[c].servers_n;
        if (b.servers_n * SERVER_FILES > room) continue;
        b.probed_n = b.servers_n;
        b.probed_end = c + 1;
    }
    b.need = OWN_FILES + b.servers_n * SERVER_FILES;
    b.urgent_max = (room - b.probed_n * PROBED_FILES) / SESSION_FILES;
    b.ordinary_max = b.urgent_max - smaller(b.urgent_max / 2, URGENT_SESSIONS);
    return b;
}
